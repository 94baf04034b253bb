//! Keeps an entity in its place when it loses its owner, although the log has only an older checkpoint.

use super::{
    Owner, Streams, announce,
    show::SharedParent,
    stream::StreamOf,
    track::{Shown, Streamable, Track},
};
use crate::{
    replicate::{Room, SharedIn},
    state::{Cause, OwnerCommand, Parked, SharedId},
};
use bevy_ecs::{entity_disabling::Disabled, prelude::*};

/// How many seconds the others leave the former owner to commit its last value, before they commit what they show.
const PATIENCE: f64 = 1.5;

pub(super) fn review<T: Streamable>(
    of: StreamOf<T>,
    rooms: Query<(Entity, &Room, &Streams)>,
    mut unowned: Populated<
        (Entity, &SharedId, &SharedIn, &mut T, &mut Track<T>, SharedParent, Option<&Parked>),
        (Without<Owner>, Allow<Disabled>),
    >,
    mut commands: Commands,
) {
    let (stream, number, key) = of.get();
    for (entity, room, streams) in &rooms {
        let mut values = Vec::new();
        for (copy, id, _, value, mut track, parent, parked) in unowned.iter_mut().filter(|it| it.2.0 == entity) {
            let shown = &mut Shown { value, parent: parent.get(), is_mine: false };
            if parked.is_some_and(|parked| parked.0.contains(&key)) && track.owner.is_some() {
                let (first, mut packed) = (streams.now + if track.has_sent { 0.0 } else { PATIENCE }, Vec::new());
                track.news = None;
                // After a change of its parent, the value is converted later in this frame.
                if streams.now >= *track.closing_due.get_or_insert(first) && track.parent == shown.parent {
                    track.closing_due = Some(streams.now + PATIENCE);
                    values.extend(stream.packing.pack(&shown.value, &mut packed).then(|| (*id, packed.into())));
                }
            } else if track.owner.take().is_some() || track.news.is_some() || track.parent != shown.parent {
                match track.news {
                    None | Some(Cause::Owner) if track.parent == shown.parent => track.fade_to_committed(shown),
                    _ => {
                        let committed = track.committed.clone();
                        track.write(committed, shown);
                        track.jump_to_committed();
                    }
                }
            } else if track.is_settled() && !stream.is_between_ticks {
                commands.entity(copy).try_remove::<Track<T>>();
            }
        }
        let layout = of.registry.stream_layouts()[number];
        announce::in_parts(room, &values, &|values| OwnerCommand::Close { layout, values: values.to_vec() });
    }
}
