//! The memory limits of decoders.

use allocation_counter::measure;

/// The memory that a decoder may allocate for a claimed length alone. serde trusts lengths up to one mebibyte, and
/// entries are moved once.
const TRUSTED_BYTES: u64 = 2 * 1024 * 1024;
/// How much larger than its encoding a value may be in memory. The smallest entry has four bytes.
const GROWTH_MAX: u64 = 256;

/// Calls `read` and panics if it allocates more memory than `bytes` justify.
pub fn within_bounds<T>(bytes: &[u8], read: impl FnOnce(&[u8]) -> T) -> T {
    let mut value = None;
    let allocated = measure(|| value = Some(read(bytes))).bytes_max;
    let limit = TRUSTED_BYTES + GROWTH_MAX * bytes.len() as u64;
    assert!(allocated <= limit, "{} bytes allocate {allocated}, more than {limit}", bytes.len());
    value.expect("`measure` calls the closure")
}
