//! The order of slides and of search results.

use bevy::math::Rect;

/// Sorts things into rows from the top, and each row from the left. A row has everything that begins above the middle of
/// its highest member.
pub fn in_reading_order<T>(things: impl IntoIterator<Item = (T, Rect)>) -> Vec<(T, Rect)> {
    let mut things: Vec<_> = things.into_iter().collect();
    things.sort_by(|a, b| a.1.min.y.total_cmp(&b.1.min.y));
    let mut start = 0;
    while let Some(middle) = things.get(start).map(|(_, area)| area.center().y) {
        let end = things.partition_point(|(_, area)| area.min.y < middle).max(start + 1);
        things[start..end].sort_by(|a, b| a.1.min.x.total_cmp(&b.1.min.x));
        start = end;
    }
    things
}
