//! Converts transforms between the world, parents and platforms.

use super::{
    Mine, StreamSystems,
    stream::Registered,
    track::{Streamable, Track},
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;

/// The longest chain of parents and platforms. A longer one counts as a cycle.
const DEPTH_MAX: usize = 32;

/// Streams an entity's `Transform` relative to another shared entity, so that the other players see it stay on a moving
/// platform.
///
/// Insert this component on an entity that is [`Mine`] while it stands on the platform, and remove it when the entity
/// steps off. It affects only what is sent: your systems read and write the `Transform` as before.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq)]
pub struct RelativeTo(pub Entity);

/// What a value is relative to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Anchor {
    World,
    Parent(Entity),
    /// Its scale doesn't count. That may differ between apps, and would magnify the steps in which places are packed.
    Platform(Entity),
}

impl Anchor {
    #[inline]
    pub fn of(parent: Option<Entity>) -> Self {
        parent.map_or(Self::World, Self::Parent)
    }

    #[inline]
    pub fn entity(self) -> Option<Entity> {
        match self {
            Self::World => None,
            Self::Parent(entity) | Self::Platform(entity) => Some(entity),
        }
    }
}

/// The geometry of a type whose values are places.
pub(super) struct Space<T> {
    /// Both take a frame, and then a value that is relative to it, or that should be.
    pub out_of: fn(&T, &T) -> T,
    pub into: fn(&T, &T) -> Option<T>,
    pub distance: fn(&T, &T) -> f32,
    /// How much two values differ in position or rotation. Every platform computes exactly the same.
    pub difference: fn(&T, &T) -> f32,
    pub unscaled: fn(&T) -> T,
}

impl<T> Clone for Space<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Space<T> {}

pub(super) type Poses<'w, 's, T> = Query<'w, 's, (&'static T, Option<&'static ChildOf>)>;

impl<T: Streamable> Space<T> {
    /// Makes a value that is relative to one anchor relative to another.
    pub fn convert(&self, value: &T, from: Anchor, to: Anchor, poses: &Poses<T>) -> Option<T> {
        if from == to {
            return Some(value.clone());
        }
        let value =
            if from == Anchor::World { value.clone() } else { (self.out_of)(&self.in_world(from, poses)?, value) };
        if to == Anchor::World { Some(value) } else { (self.into)(&self.in_world(to, poses)?, &value) }
    }

    fn in_world(&self, anchor: Anchor, poses: &Poses<T>) -> Option<T> {
        let family =
            std::iter::successors(poses.get(anchor.entity()?).ok(), |(_, parent)| poses.get((*parent)?.0).ok());
        let family = family.take(DEPTH_MAX).map(|(pose, _)| pose.clone());
        let pose = family.reduce(|value, parent| (self.out_of)(&parent, &value))?;
        Some(if matches!(anchor, Anchor::Platform(_)) { (self.unscaled)(&pose) } else { pose })
    }
}

pub(super) fn add_systems<T: Streamable>(app: &mut App) {
    // This app's own platforms move later in the frame.
    app.add_systems(PreUpdate, place::<T>.in_set(StreamSystems::Place))
        .add_systems(PostUpdate, place::<T>.in_set(StreamSystems::Place));
    #[cfg(feature = "transform")]
    app.configure_sets(PostUpdate, StreamSystems::Place.before(bevy_transform::TransformSystems::Propagate));
}

/// Shows the copies whose samples are relative to something else than their parent, platforms before their riders.
fn place<T: Streamable>(
    stream: Res<Registered<T>>,
    mut tracks: Query<(Entity, &mut Track<T>), Without<Mine>>,
    mut poses: Query<(&'static mut T, Option<&'static ChildOf>)>,
) {
    let (stream, Some(space)) = (&stream.0, stream.0.space) else { return };
    let riders = tracks.iter().filter(|(_, track)| track.needs_placing);
    let supports = |copy: Entity| {
        let span = tracks.get(copy).ok().and_then(|(_, track)| track.timeline.span());
        let parent = poses.get(copy).ok().and_then(|(_, parent)| Some(parent?.0));
        [span.and_then(|(from, _)| from.frame.entity()), span.and_then(|(_, to)| to?.0.frame.entity()), parent]
    };
    let mut riders: Vec<_> = riders.filter_map(|(copy, _)| Some((depth(copy, supports)?, copy))).collect();
    riders.sort_unstable();
    for (_, copy) in riders {
        let Some(((_, mut track), (_, parent))) = tracks.get_mut(copy).ok().zip(poses.get(copy).ok()) else { continue };
        let parent = Anchor::of(parent.map(ChildOf::parent));
        // A parent that isn't shared is this app's world.
        let world = if track.parent.is_none() { parent } else { Anchor::World };
        let local = |frame| if frame == Anchor::World { world } else { frame };
        if track.place(stream, |value, frame| space.convert(value, local(frame), parent, &poses.as_readonly())) {
            poses.get_mut(copy).into_iter().for_each(|(mut value, _)| track.restore(stream, &mut value));
        }
    }
}

/// Returns the length of the longest chain on which a copy depends, or `None` if there is a cycle.
fn depth(copy: Entity, supports: impl Fn(Entity) -> [Option<Entity>; 3]) -> Option<usize> {
    let mut layer = vec![copy];
    (0..DEPTH_MAX).find(|_| {
        layer = layer.iter().flat_map(|copy| supports(*copy)).flatten().collect();
        layer.sort_unstable();
        layer.dedup();
        layer.is_empty()
    })
}
