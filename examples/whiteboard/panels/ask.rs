//! The dialogs that ask for one line of text: a name, a link or a colour.

use super::{
    icons::Icon,
    line_field::{LineField, Purpose},
    widgets,
};
use crate::{
    board::{
        ADDRESS_BYTES_MAX, Assign, Board, Drafts, ElementId, LookChange, Property, Record, Rename, TITLE_BYTES_MAX,
        Title,
    },
    drawing::theme::Theme,
    editor::{Command, Locked, Notice, Open, Question, Selection, Shown, with_contents},
    formats::{self, Format, Link, library::NAME_BYTES_MAX},
    transfer::{Reason, Save, library::OwnLibrary},
};
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_egui::{EguiContexts, egui::Key};
use bevy_quorum::prelude::*;
use std::error::Error;

const COLOR_BYTES_MAX: usize = 80;
const COLORS: &str = "For example #1971c2, teal or rgb(25 113 194).";
#[cfg(not(target_arch = "wasm32"))]
const HOST: &str =
    "People anywhere can join boards at a host, and it can save them. Leave it empty for boards on your own network.";

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut open, mut notice, waker): (Res<Theme>, ResMut<Open>, ResMut<Notice>, Option<Res<AppWaker>>),
    (mut field, mut problem): (Local<LineField>, Local<Option<String>>),
    mut subject: Subject,
) -> Result {
    let Open::Ask(question) = *open else {
        field.hide();
        *problem = None;
        return Ok(());
    };
    let Ok(present) = subject.present(question).map_err(|reason| notice.show(reason)) else {
        *open = Open::Nothing;
        return Ok(());
    };
    let (label, length_max, hint) = match question {
        Question::BoardName => ("Name of the board", TITLE_BYTES_MAX, "Everybody on the board sees it."),
        // One more letter than fits, so that a longer address is refused instead of cut.
        Question::Link => {
            ("Link", ADDRESS_BYTES_MAX + 1, "A web page or a mail address. Leave it empty to remove the link.")
        }
        Question::Color => ("Colour", COLOR_BYTES_MAX, COLORS),
        Question::Fill => ("Fill", COLOR_BYTES_MAX, COLORS),
        Question::ShapeName => ("Name in your library", NAME_BYTES_MAX, "Only you see your library."),
        #[cfg(not(target_arch = "wasm32"))]
        Question::Host => ("Host for new boards", ADDRESS_BYTES_MAX, HOST),
    };
    let (tokens, mut typed, mut answer) = (theme.tokens(), String::new(), None);
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, label, 400.0, |ui| {
        ui.spacing_mut().item_spacing.y = 8.0;
        typed = field.show(ui, tokens, Purpose { label, length_max, holds_focus: true }, &present, waker.as_deref());
        ui.small(hint);
        problem.iter().for_each(|problem| widgets::fact(ui, tokens, Icon::Alert, problem));
        answer = widgets::confirmation(ui, tokens, "Done");
    });
    let is_confirmed = answer == Some(true) || field.key == Some(Key::Enter);
    if is_confirmed {
        *problem = subject.apply(question, typed.trim()).err().map(|error| error.to_string());
    }
    if is_confirmed && problem.is_none() || !stays || answer == Some(false) || field.key == Some(Key::Escape) {
        *open = Open::Nothing;
    }
    Ok(())
}

/// What the answers change.
#[derive(SystemParam)]
pub struct Subject<'w, 's> {
    room: Single<'w, 's, &'static Room>,
    titles: Query<'w, 's, &'static Title>,
    board: Res<'w, Board>,
    shown: Res<'w, Shown>,
    selection: Res<'w, Selection>,
    drafts: ResMut<'w, Drafts>,
    library: ResMut<'w, OwnLibrary>,
    commands: MessageWriter<'w, Command>,
    saves: MessageWriter<'w, Save>,
    #[cfg(not(target_arch = "wasm32"))]
    host: ResMut<'w, crate::editor::sharing::NewBoardHost>,
}

impl Subject<'_, '_> {
    /// Returns the present value, or why it can't be changed.
    fn present(&self, question: Question) -> Result<String, &'static str> {
        let value = match question {
            Question::ShapeName if self.selection.is_empty() => {
                return Err("Select what you want in your library first");
            }
            Question::BoardName => self.titles.iter().next().map(|title| title.0.clone()),
            Question::Link => formats::fields_of(self.linked()?.1).as_ref().and_then(Link::of).map(|link| link.address),
            Question::Color | Question::Fill | Question::ShapeName => None,
            #[cfg(not(target_arch = "wasm32"))]
            Question::Host => self.host.0.clone(),
        };
        Ok(value.unwrap_or_default())
    }

    fn apply(&mut self, question: Question, typed: &str) -> Result<(), Box<dyn Error>> {
        let color = formats::typed_color(typed).ok_or("That isn't a colour.");
        match question {
            Question::BoardName if typed.len() > TITLE_BYTES_MAX => return Err("That name is too long.".into()),
            Question::BoardName => _ = self.room.propose(&Rename(typed.to_owned()))?,
            Question::Link => {
                let address = Link::typed(typed).map(|link| link.address).or(typed.is_empty().then(String::new));
                let address = address.ok_or(format!(
                    "A link begins with https://, http:// or mailto:, and has at most {ADDRESS_BYTES_MAX} bytes."
                ))?;
                formats::check_space_for_extras(self.linked()?.1)
                    .map_err(|reason| format!("This element can't get a link: {reason}."))?;
                let (id, properties) = (self.linked()?.0, vec![Property::Link(Some(address.into()))]);
                self.drafts.edit(&self.room, [Assign { id, properties, continued: false }])?;
            }
            Question::Color | Question::Fill => {
                _ = self.commands.write(Command::Look(match (question, color?) {
                    (Question::Fill, (_, 0)) => LookChange::Fill(None),
                    (Question::Fill, (color, u8::MAX)) => LookChange::Fill(Some(color)),
                    (_, (color, u8::MAX)) => LookChange::Color(color),
                    _ => return Err("Type an opaque colour, and then choose an opacity.".into()),
                }))
            }
            #[cfg(not(target_arch = "wasm32"))]
            Question::Host => {
                *self.host = crate::editor::sharing::NewBoardHost::typed(typed)?;
                self.commands.write(Command::Toggle(Open::Boards));
            }
            Question::ShapeName => {
                self.library.next_name = typed.to_owned();
                let only = with_contents(self.selection.ids(), Locked::Included, &self.board, &self.shown);
                self.saves.write(Save { format: Format::Excalidraw, reason: Reason::Library, only });
            }
        }
        Ok(())
    }

    fn linked(&self) -> Result<(ElementId, &Record), &'static str> {
        let only = self.selection.ids().first().filter(|_| self.selection.ids().len() == 1);
        let element = only.and_then(|id| Some((*id, self.shown.settled(&self.board, *id)?)));
        element
            .filter(|(_, record)| !record.ties.is_locked)
            .ok_or("Select one element that isn't locked to give it a link")
    }
}
