//! Output that appears only if a test fails, for tests in `libtest_mimic`, which doesn't capture output.

use std::thread;

/// Prints its text if a panic drops it.
pub struct OnFailure(pub String);

impl Drop for OnFailure {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("{}", self.0);
        }
    }
}
