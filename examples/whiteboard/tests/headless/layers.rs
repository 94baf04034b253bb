//! The whiteboard's folders are layers: a folder imports only from those below it.

use crate::sources::upward_imports;
use std::path::Path;

/// From the bottom up. Folders in one row don't import each other.
const LAYERS: [&[&str]; 9] = [
    &["board", "platform"],
    &["drawing"],
    &["formats"],
    &["editor"],
    &["transfer"],
    &["canvas", "presence", "recent", "time_lapse", "tools"],
    &["panels"],
    &["app"],
    &["native", "web"],
];

#[test]
fn imports_point_only_downwards() {
    assert_eq!(upward_imports(Path::new(env!("CARGO_MANIFEST_DIR")), &LAYERS), [""; 0]);
}
