//! The board's data: strokes, the commands that change them, and the whispers that are never logged. Nothing here
//! draws, so peers without a window run it too.

mod aim;
pub mod apart;
mod append;
mod area;
mod changes;
mod codec;
mod commands;
mod connection;
mod cost;
mod drafts;
mod drawn;
mod earlier_steps;
mod editor;
mod edits;
mod element;
mod extras;
mod file_fields;
pub mod history;
mod kept_texts;
mod look;
pub mod own_past;
mod pages;
pub mod path;
mod permission;
mod person;
mod picture;
mod pressure;
mod preview;
mod recall;
mod record;
mod rice;
mod route;
mod shape;
mod shared_elements;
pub mod sheets;
pub mod simplify;
mod state;
mod steps;
mod stored;
mod stroke;
mod text;
mod ties;
mod title;
pub mod together;
pub mod trimmed;
mod undo;
mod upgrade;
mod whispers;
mod withhold;

pub use append::Append;
pub use area::Area;
pub use changes::Version;
pub use commands::{AddShape, AddStroke, Reapply, Redo, Revert, Undo};
pub use connection::{Adopt, AdoptedLabel, Connection, Hold, Holds};
pub use cost::{DASHES_MAX, SKETCH_POINTS_MAX, dash_vertices_max};
pub use drafts::Drafts;
pub use drawn::{Appearance, Drawn, Kind};
pub use editor::Ink;
pub use edits::{Assign, Change, End, Place, PlaceEnd, Reroute, Restack, Revise, Rewrite, StackPosition};
pub use element::{Background, ElementId, Layer, Level, Mark, Placement, Property};
pub use extras::{ADDRESS_BYTES_MAX, Crop, Extras};
pub use file_fields::{FIELDS_BYTES_MAX, FileFields, KeepFields, MoreFields};
pub use look::{Align, FillStyle, Head, LineStyle, Look, LookChange, Style, Typeface};
pub use permission::{may_draw, may_manage};
#[cfg(any(test, target_arch = "wasm32"))]
pub use person::BrowserSecret;
pub use person::Introduce;
#[cfg(not(target_arch = "wasm32"))]
pub use person::recall_my_name;
pub use person::{BrowserId, Member, MyPerson, Myself, NAME_BYTES_MAX, Person, PersonName, WasAsked, introduce_myself};
pub use picture::{AddPicture, Picture, PlacePicture, PutPicture};
pub use pressure::Pressure;
pub use preview::Preview;
pub use record::{Rank, Record};
#[cfg(test)]
pub use route::GAP_MAX_PX;
pub use route::{Bends, ROUTE_POINTS_MAX, Route};
pub use shape::{Shape, ShapeKind, shaft};
pub use state::Board;
#[cfg(test)]
pub use stroke::COORDINATE_MAX;
pub use stroke::{Point, Rgb, STEPS_PER_PX, Stroke, StrokeError, steps};
#[cfg(target_arch = "wasm32")]
pub use text::TAB;
pub use text::{Content, LINE_HEIGHT, TEXT_BYTES_MAX, Text};
pub use ties::{Binding, GROUPS_MAX, Groups, Ties};
pub use title::{Rename, TITLE_BYTES_MAX, Title};
pub use whispers::{Cursor, DRAGGED_PART_MAX, Dragged, LivePiece, LiveStroke, LiveText, PIECE_POINTS_MAX};
pub use withhold::Privacy;
#[cfg(test)]
pub use {connection::Remains, recall::Recall, steps::ContinueStep, undo::UNDO_MAX, withhold::GiveHistory};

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
        drafts::follow_proposals(app);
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
            .replicate::<Connection>()
            .replicate::<connection::Remains>()
            .replicate::<Extras>()
            .replicate::<sheets::Sheet>()
            .replicate::<sheets::Pinning>()
            .replicate::<Title>()
            .replicate::<Background>()
            .replicate::<Mark>()
            .replicate::<history::Chapter>()
            .replicate::<history::EarlierChapter>()
            .replicate::<trimmed::Trimmed>()
            .replicate::<recall::Recalling>()
            .replicate::<Artist>()
            .replicate::<pages::PageId>()
            .replicate::<pages::Page>()
            .replicate::<Timeline>()
            .replicate::<steps::FirstEdit>()
            .replicate::<person::Member>()
            .replicate::<Person>()
            .replicate_resource::<Totals>()
            .replicate_resource::<Privacy>()
            .add_command(commands::add_stroke)
            .add_command(commands::add_shape)
            .add_command(commands::add_picture)
            .add_command(commands::edit::<Revise>)
            .add_command(commands::edit::<Place>)
            .add_command(commands::edit::<PlaceEnd>)
            .add_command(commands::edit::<Restack>)
            .add_command(commands::edit::<Rewrite>)
            .add_command(commands::keep_fields)
            .add_command(commands::edit::<Assign>)
            .add_command(commands::edit::<Append>)
            .add_command(commands::edit::<Reroute>)
            .add_command(commands::put_picture)
            .add_command(commands::place_picture)
            .add_command(commands::add_sheets)
            .add_command(commands::edit::<sheets::EditSheets>)
            .add_command(commands::more_fields)
            .add_command(commands::adopt)
            .add_command(commands::revert)
            .add_command(commands::reapply)
            .add_command(apart::take_back)
            .add_command(apart::spare_text)
            .add_command(commands::edit::<apart::EraseSeen>)
            .add_command(commands::undo)
            .add_command(commands::redo)
            .add_command(person::introduce)
            .add_command(title::rename)
            .add_command(history::keep)
            .add_command(history::keep_earlier)
            .add_command(withhold::withhold)
            .add_command(withhold::give_history)
            .add_command(trimmed::offer)
            .add_command(trimmed::crop)
            .add_command(recall::recall)
            .add_command(steps::continue_step)
            .add_command(|_: In<Decided<history::AnnounceRestore>>| Ok(()))
            .add_command(upgrade::upgrade)
            .add_whisper::<Cursor>()
            .add_whisper::<LivePiece>()
            .add_whisper::<Dragged>()
            .add_whisper::<LiveText>()
            .add_whisper::<Person>()
            .init_resource::<own_past::OwnPast>()
            .add_systems(PreUpdate, own_past::follow.after(QuorumSystems::Apply))
            .add_systems(Update, person::announce.run_if(resource_exists::<Myself>));
    }
}
