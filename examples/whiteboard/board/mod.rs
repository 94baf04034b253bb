//! The board's data: strokes, the commands that change them, and the whispers that are never logged. Nothing here
//! draws, so peers without a window run it too.

mod area;
mod changes;
mod codec;
mod commands;
mod cost;
mod drafts;
mod drawn;
mod editor;
mod edits;
mod element;
mod file_fields;
pub mod history;
mod kept_texts;
mod pages;
pub mod path;
mod permission;
mod person;
mod picture;
mod pressure;
mod preview;
mod record;
mod rice;
mod route;
mod shape;
pub mod simplify;
mod state;
mod stroke;
mod text;
pub mod together;
mod undo;
mod upgrade;
mod whispers;

pub use area::Area;
pub use changes::Version;
pub use commands::{AddShape, AddStroke, Redo, Undo};
pub use cost::{DASHES_MAX, SKETCH_POINTS_MAX};
pub use drafts::Drafts;
pub use drawn::{Appearance, Drawn, Kind};
pub use editor::Ink;
pub use edits::{Change, End, LookChange, Place, PlaceEnd, Restack, Revise, Rewrite, StackPosition};
pub use element::{Binding, ElementId, Layer, Level, LineStyle, Look, Mark, Placement, Style, Ties};
pub use file_fields::{FIELDS_BYTES_MAX, FileFields, KeepFields};
pub use permission::may_draw;
#[cfg(any(test, target_arch = "wasm32"))]
pub use person::BrowserSecret;
#[cfg(all(test, feature = "playtest"))]
pub use person::Introduce;
#[cfg(not(target_arch = "wasm32"))]
pub use person::recall_my_name;
pub use person::{BrowserId, Member, MyPerson, Myself, NAME_BYTES_MAX, Person, PersonName, WasAsked, introduce_myself};
pub use picture::{AddPicture, Picture};
pub use pressure::Pressure;
pub use preview::Preview;
pub use record::{Rank, Record};
pub use route::{Bends, GAP_MAX_PX, Route};
pub use shape::{Shape, ShapeKind, shaft};
pub use state::Board;
#[cfg(test)]
pub use stroke::COORDINATE_MAX;
pub use stroke::{Point, Rgb, STEPS_PER_PX, Stroke, StrokeError, steps};
pub use text::{Content, LINE_HEIGHT, TEXT_BYTES_MAX, Text};
pub use whispers::{Cursor, DRAGGED_PART_MAX, Dragged, LivePiece, LiveStroke, LiveText, PIECE_POINTS_MAX};

use bevy::prelude::*;
use bevy_quorum::prelude::*;
use drawn::Origin;
use editor::{Artist, Totals};
use undo::Timeline;

/// Shares the elements of the [`Board`], tracks this person's [`Drafts`], and announces [`Myself`] to the other peers.
pub struct BoardPlugin;

impl Plugin for BoardPlugin {
    fn build(&self, app: &mut App) {
        state::follow_entities(app);
        together::plugin(app);
        app.replicate::<ElementId>()
            .replicate::<Ink>()
            .replicate::<Shape>()
            .replicate::<Picture>()
            .replicate::<Blob>()
            .replicate::<Placement>()
            .replicate::<Style>()
            .replicate::<Layer>()
            .replicate::<Text>()
            .replicate::<Binding>()
            .replicate::<FileFields>()
            .replicate::<Mark>()
            .replicate::<history::Chapter>()
            .replicate::<Artist>()
            .replicate::<pages::PageId>()
            .replicate::<pages::Page>()
            .replicate::<Timeline>()
            .replicate::<person::Member>()
            .replicate::<Person>()
            .replicate_resource::<Totals>()
            .add_command(commands::add_stroke)
            .add_command(commands::add_shape)
            .add_command(commands::add_picture)
            .add_command(commands::edit::<Revise>)
            .add_command(commands::edit::<Place>)
            .add_command(commands::edit::<PlaceEnd>)
            .add_command(commands::edit::<Restack>)
            .add_command(commands::edit::<Rewrite>)
            .add_command(commands::keep_fields)
            .add_command(commands::undo)
            .add_command(commands::redo)
            .add_command(person::introduce)
            .add_command(history::keep)
            .add_command(upgrade::upgrade)
            .init_resource::<Drafts>()
            .add_whisper::<Cursor>()
            .add_whisper::<LivePiece>()
            .add_whisper::<Dragged>()
            .add_whisper::<LiveText>()
            .add_whisper::<Person>()
            .add_systems(Update, person::announce.run_if(resource_exists::<Myself>))
            .add_observer(drafts::forget_settled)
            .add_observer(drafts::restore_stroke)
            .add_observer(drafts::restore_shape)
            .add_observer(drafts::restore_picture)
            .add_observer(drafts::restore_fields)
            .add_observer(drafts::restore_edit::<Revise>)
            .add_observer(drafts::restore_edit::<Place>)
            .add_observer(drafts::restore_edit::<PlaceEnd>)
            .add_observer(drafts::restore_edit::<Restack>)
            .add_observer(drafts::restore_rewrite)
            .add_observer(drafts::restore_undo)
            .add_observer(drafts::restore_redo);
    }
}
