//! Following, selections and the time-lapse, in real windows.

pub const TESTS: &[(&str, fn())] = &[];
