//! Carrying out the log: commands, the room's own inputs, loaded saves, and work from other branches.

pub(super) mod carried;
pub(super) mod carry_out;
pub(super) mod fingerprint;
pub(super) mod inputs;
pub(super) mod lasting_ids;
pub(super) mod load;
pub(super) mod presence;
pub(super) mod work;
