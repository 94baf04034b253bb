//! What a click selects among nested groups. A person is inside a group while only a part of it is selected.

use super::{Selection, Shown};
use crate::board::{Board, ElementId, Groups};
use std::collections::BTreeSet;

/// Returns the groups that this person is inside, from the outermost inwards.
pub fn entered(selection: &Selection, board: &Board, shown: &Shown) -> Groups {
    let selected = selection.ids().iter().filter_map(|id| Some(shown.get(board, *id)?.groups));
    let Some(around) = selected.reduce(common).filter(|around| around.outermost().is_some()) else {
        return Groups::default();
    };
    let others = shown.unsorted(board).filter(|(id, it)| !it.ties.is_locked && !selection.ids().contains(id));
    others.map(|(_, it)| common(around, it.groups)).max_by_key(|groups| groups.as_slice().len()).unwrap_or_default()
}

/// Returns what a click on an element selects: its outermost group that this person isn't inside, or only itself.
pub fn clicked(id: ElementId, selection: &Selection, board: &Board, shown: &Shown) -> BTreeSet<ElementId> {
    let own = shown.get(board, id).map(|record| record.groups).unwrap_or_default();
    let depth = common(own, entered(selection, board, shown)).as_slice().len();
    own.at(depth).map_or_else(|| [id].into(), |group| members(group, board, shown))
}

/// Returns what a double click selects: the next smaller part with this element. Returns `None` if there is none.
pub fn inner_part(id: ElementId, selection: &Selection, board: &Board, shown: &Shown) -> Option<BTreeSet<ElementId>> {
    let whole = clicked(id, selection, board, shown);
    let groups = shown.get(board, id)?.groups.as_slice().iter().map(|group| members(*group, board, shown));
    let is_unlocked = |id: &ElementId| shown.get(board, *id).is_some_and(|record| !record.ties.is_locked);
    groups.chain([[id].into()]).find(|part| whole.difference(part).any(is_unlocked))
}

fn members(group: u64, board: &Board, shown: &Shown) -> BTreeSet<ElementId> {
    shown.unsorted(board).filter(|(_, it)| it.groups.as_slice().contains(&group)).map(|(id, _)| id).collect()
}

fn common(one: Groups, other: Groups) -> Groups {
    one.as_slice().iter().zip(other.as_slice()).map_while(|(one, other)| (one == other).then_some(*one)).collect()
}
