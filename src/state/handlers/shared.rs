//! How handlers read and change shared entities.

use super::recorder::{Entities, Lending, Lent};
use crate::state::{Reject, SharedData, SharedFilter, SharedId, execution::lasting_ids::Ages};
use bevy_ecs::{
    prelude::*,
    query::{QueryItem, ROQueryItem},
    system::SystemParam,
};
use std::vec;

/// A handler's replacement for Bevy's [`Query`]. It reads and changes the components of shared entities. Only the
/// handlers of commands can use this system parameter.
///
/// `D` and `F` are the data and the filter, as in a `Query`, but they may contain only
/// [replicated](crate::replicate::QuorumAppExt::replicate) components. `Shared` finds entities by their [`SharedId`].
/// It iterates in the order in which the entities were spawned, and yields each entity's id together with its
/// components.
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Health(u32);
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Immune;
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Poison { target: SharedId }
/// #[derive(Serialize, Deserialize, Portable)]
/// struct HealAll;
///
/// fn poison(poison: In<Decided<Poison>>, mut healths: Shared<&mut Health, Without<Immune>>) -> Result<(), Reject> {
///     let mut health = healths.get_mut(poison.target).or_reject("the target can't be poisoned")?;
///     health.0 = health.0.saturating_sub(10);
///     Ok(())
/// }
///
/// fn heal_all(_: In<Decided<HealAll>>, mut healths: Shared<&mut Health>) -> Result<(), Reject> {
///     for (_id, mut health) in &mut healths {
///         health.0 = 100;
///     }
///     Ok(())
/// }
///
/// App::new()
///     .add_plugins(QuorumPlugins)
///     .replicate::<Health>()
///     .replicate::<Immune>()
///     .add_command(poison)
///     .add_command(heal_all);
/// ```
#[derive(SystemParam)]
pub struct Shared<'w, 's, D: SharedData + 'static, F: SharedFilter + 'static = ()> {
    query: Query<'w, 's, (Entity, &'static SharedId, D), F>,
    entities: Res<'w, Entities>,
    ages: Res<'w, Ages>,
    lending: Deferred<'s, Lending>,
}

/// The error of [`Shared::get`] and [`Shared::get_mut`]: no shared entity has this id, or the entity doesn't match the
/// query. In a handler, `?` turns this error into a [`Reject`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the entity {0} no longer exists, or lacks these components")]
pub struct NotShared(pub SharedId);

/// Lets a handler reject a command for an entity that is gone with `?`.
impl From<NotShared> for Reject {
    fn from(missing: NotShared) -> Self {
        Self::because(missing.to_string())
    }
}

/// The error of [`Shared::single`] and [`Shared::single_mut`]: no entity matches the query, or several do. In a
/// handler, `?` turns this error into a [`Reject`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{count} entities match, but the handler needs exactly one")]
#[non_exhaustive]
pub struct NotSingle {
    /// The number of entities that match.
    pub count: usize,
}

impl From<NotSingle> for Reject {
    fn from(error: NotSingle) -> Self {
        Self::because(error.to_string())
    }
}

impl<'w, 's, D: SharedData + 'static, F: SharedFilter + 'static> Shared<'w, 's, D, F> {
    /// Returns an entity's components.
    ///
    /// # Errors
    /// Returns an error if the entity doesn't exist or doesn't match the query.
    pub fn get(&self, id: SharedId) -> Result<ROQueryItem<'_, 's, D>, NotShared> {
        let entity = self.entities.0.get(&id).ok_or(NotShared(id))?;
        self.query.get(*entity).map(|(_, _, item)| item).map_err(|_| NotShared(id))
    }

    /// Returns mutable access to an entity's components.
    ///
    /// # Errors
    /// Returns an error if the entity doesn't exist or doesn't match the query.
    pub fn get_mut(&mut self, id: SharedId) -> Result<QueryItem<'_, 's, D>, NotShared> {
        let entity = *self.entities.0.get(&id).ok_or(NotShared(id))?;
        self.lending.0.push(Lent { id, entity, types: D::lent });
        self.query.get_mut(entity).map(|(_, _, item)| item).map_err(|_| NotShared(id))
    }

    /// Returns whether an entity exists and matches the query.
    pub fn contains(&self, id: SharedId) -> bool {
        self.get(id).is_ok()
    }

    /// Returns whether no entity matches the query.
    pub fn is_empty(&self) -> bool {
        self.query.is_empty()
    }

    /// Returns the id and the components of the only entity that matches the query.
    ///
    /// # Errors
    /// Returns an error if no entity matches, or if more than one does.
    pub fn single(&self) -> Result<(SharedId, ROQueryItem<'_, 's, D>), NotSingle> {
        only(self.iter())
    }

    /// Returns the id of the only entity that matches the query, with mutable access to its components.
    ///
    /// # Errors
    /// Returns an error if no entity matches, or if more than one does.
    pub fn single_mut(&mut self) -> Result<(SharedId, QueryItem<'_, 's, D>), NotSingle> {
        only(self.iter_mut())
    }

    /// Iterates over the ids and the components of all matching entities, in the order in which they were spawned. You
    /// can also write `for (id, item) in &query`.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (SharedId, ROQueryItem<'_, 's, D>)> {
        self.into_iter()
    }

    /// Iterates over the ids of all matching entities, with mutable access to their components, in the order in which
    /// they were spawned. You can also write `for (id, item) in &mut query`.
    pub fn iter_mut(&mut self) -> impl ExactSizeIterator<Item = (SharedId, QueryItem<'_, 's, D>)> {
        self.into_iter()
    }

    /// Visits every pair of matching entities once, with mutable access to both. Call `fetch_next` on the result until
    /// it returns `None`. In each pair, the entity that was spawned earlier comes first.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # #[derive(Component, serde::Serialize, serde::Deserialize)]
    /// # struct Ball { x: i32, speed: i32 }
    /// fn collide(_: In<Decided<Tick>>, mut balls: Shared<&mut Ball>) -> Result<(), Reject> {
    ///     let mut pairs = balls.iter_combinations_mut();
    ///     while let Some([(_, mut one), (_, mut other)]) = pairs.fetch_next() {
    ///         if one.x == other.x {
    ///             std::mem::swap(&mut one.speed, &mut other.speed);
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    pub fn iter_combinations_mut(&mut self) -> Combinations<'_, 'w, 's, D, F> {
        let mut entities: Vec<_> = self.query.iter().map(|(entity, id, _)| (*id, entity)).collect();
        self.ages.sort(&mut entities, |(id, _)| *id);
        self.lending.0.extend(entities.iter().map(|&(id, entity)| Lent { id, entity, types: D::lent }));
        Combinations { shared: self, entities, next: (0, 1) }
    }
}

fn only<T>(mut items: impl ExactSizeIterator<Item = T>) -> Result<T, NotSingle> {
    let count = items.len();
    items.next().filter(|_| count == 1).ok_or(NotSingle { count })
}

impl<'a, 's, D: SharedData + 'static, F: SharedFilter + 'static> IntoIterator for &'a Shared<'_, 's, D, F> {
    type Item = (SharedId, ROQueryItem<'a, 's, D>);
    type IntoIter = vec::IntoIter<Self::Item>;

    fn into_iter(self) -> Self::IntoIter {
        let mut items: Vec<_> = self.query.iter().map(|(_, id, item)| (*id, item)).collect();
        self.ages.sort(&mut items, |(id, _)| *id);
        items.into_iter()
    }
}

impl<'a, 's, D: SharedData + 'static, F: SharedFilter + 'static> IntoIterator for &'a mut Shared<'_, 's, D, F> {
    type Item = (SharedId, QueryItem<'a, 's, D>);
    type IntoIter = vec::IntoIter<Self::Item>;

    fn into_iter(self) -> Self::IntoIter {
        let mut items: Vec<_> = Vec::new();
        for (entity, id, item) in &mut self.query {
            self.lending.0.push(Lent { id: *id, entity, types: D::lent });
            items.push((*id, item));
        }
        self.ages.sort(&mut items, |(id, _)| *id);
        items.into_iter()
    }
}

/// The pairs of a query's entities. See [`Shared::iter_combinations_mut`].
pub struct Combinations<'a, 'w, 's, D: SharedData + 'static, F: SharedFilter + 'static> {
    shared: &'a mut Shared<'w, 's, D, F>,
    entities: Vec<(SharedId, Entity)>,
    next: (usize, usize),
}

impl<'s, D: SharedData + 'static, F: SharedFilter + 'static> Combinations<'_, '_, 's, D, F> {
    /// Returns the next pair, with the entity that was spawned first in front.
    pub fn fetch_next(&mut self) -> Option<[(SharedId, QueryItem<'_, 's, D>); 2]> {
        let (first, second) = self.next;
        let pair = [self.entities.get(first)?.1, self.entities.get(second)?.1];
        self.next = if second + 1 < self.entities.len() { (first, second + 1) } else { (first + 1, first + 2) };
        Some(self.shared.query.get_many_mut(pair).ok()?.map(|(_, id, item)| (*id, item)))
    }
}
