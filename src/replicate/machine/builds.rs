//! Finds the members whose builds hold back this build's commands, and lets a leader forget those that are long gone.

use super::{Entrance, Machine};
use crate::{
    raft::{NodeId, Permission},
    room::{Request, StateError, Summary},
    state::{ForgetBuilds, RetireBuilds, seal},
};
use std::collections::BTreeSet;

/// What this process knows about the other members.
#[derive(Default)]
pub(super) struct Acquaintances {
    /// Those that have been in the room with it.
    met: BTreeSet<NodeId>,
    /// The absent ones that it has dealt with.
    settled: BTreeSet<NodeId>,
    /// Whether it has proposed to retire the builds of earlier releases.
    has_retired: bool,
}

impl Machine {
    pub(super) fn summary(&self) -> Summary {
        let store = self.state.store();
        let own = self.state.registry().build();
        let others = store.current_builds().filter(|(member, _)| Some(*member) != self.horizon.node);
        let others = Vec::from_iter(others.map(|(_, other)| &other.build));
        let mut too_new = Vec::from_iter(others.iter().flat_map(|other| own.newer_than(other)));
        // The room rejects every version of such a command, until the player with the older build has updated.
        too_new.extend(own.without_common_version(&others).into_iter().map(|name| (name, 0..=u16::MAX)));
        let has_director = self.state.registry().handles(crate::wire::POST);
        Summary { applied: self.applied, tally: store.work.tally.clone(), too_new, has_director }
    }

    /// Keeps this newcomer out of a public room if it would disable a command that all players there have.
    pub(super) fn check_build_for_strangers(&self) -> Result<(), StateError> {
        let store = self.state.store();
        let is_public = self.handle.as_ref().is_some_and(|handle| handle.shared().view(|view| view.is_public));
        if !is_public || self.has_moved || self.horizon.node.is_none_or(|own| store.builds.contains_key(&own)) {
            return Ok(());
        }
        let present = || store.present.iter().filter_map(|player| store.builds.get(player)).map(|member| &member.build);
        let mut lacking = present().take(1).flat_map(|other| other.newer_than(self.state.registry().build()));
        match lacking.find(|(command, versions)| present().all(|other| other.understands(command, *versions.end()))) {
            Some((command, _)) => Err(StateError::Outdated { command }),
            None => Ok(()),
        }
    }

    /// A stored room may name builds of earlier releases, even as this player's own. This doesn't wait for a leader, so that
    /// it precedes whatever the player does alone. Those commands would otherwise be rejected.
    pub(super) fn retire_builds(&mut self) {
        let has_retired_builds = || self.state.store().current_builds().any(|(_, member)| member.build.is_retired());
        if !self.acquaintances.has_retired && has_retired_builds() {
            self.acquaintances.has_retired = true;
            self.request(Request::Announce(seal(&RetireBuilds).expect("it has no fields")));
        }
    }

    /// An absent member's build counts for ten minutes of log time, which stands still while the room is closed. So this
    /// forgets it at once if the member left before this process began, may no longer edit, or would be turned away with it.
    pub(super) fn forget_old_builds(&mut self) {
        let store = self.state.store();
        let Some((handle, own)) = self.handle.as_ref().zip(self.horizon.node) else { return };
        let Acquaintances { met, settled, .. } = &mut self.acquaintances;
        if self.entrance == Entrance::Inside && !store.present.is_subset(met) {
            met.extend(&store.present);
        }
        settled.retain(|member| store.builds.get(member).is_some_and(|build| build.left.is_some()));

        let mut forgotten = BTreeSet::new();
        for (member, absent) in store.current_builds().filter(|(member, it)| it.left.is_some() && *member != own) {
            if settled.contains(&member) || self.entrance == Entrance::CatchingUp {
                continue;
            }
            if handle.shared().view(|view| view.status.leader != Some(own)) || !store.others_know_saves(own) {
                break;
            }
            let build = self.state.registry().build();
            let may_edit = handle.shared().permission_of(member).is_some_and(Permission::may_edit);
            let may_return = met.contains(&member) && may_edit && build.conflict(&absent.build).is_none();
            if may_return {
                continue;
            }
            settled.insert(member);
            let holds_back = build.newer_than(&absent.build).next().is_some()
                || !build.without_common_version(&[&absent.build]).is_empty();
            forgotten.extend(holds_back.then_some(member));
        }
        if !forgotten.is_empty() {
            self.request(Request::Announce(seal(&ForgetBuilds(forgotten)).expect("it contains only numbers")));
        }
    }
}
