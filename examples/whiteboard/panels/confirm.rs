//! The dialogs that ask before somebody is removed, the board's links are replaced, or a copy of the board is deleted.

use super::{
    icons::Icon,
    member_action::report,
    participants::Participants,
    widgets::{self, fact},
};
use crate::{
    drawing::theme::Theme,
    editor::{Command, Notice, Open},
};
use bevy::prelude::*;
use bevy_egui::EguiContexts;
use bevy_quorum::raft::NodeId;

/// What a dialog asks.
struct Question {
    title: &'static str,
    text: String,
    consequence: &'static str,
    button: &'static str,
    /// What is open afterwards.
    next: Command,
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    participants: Participants,
    mut notice: ResMut<Notice>,
    mut commands: MessageWriter<Command>,
) -> Result {
    let question = match *open {
        Open::Remove(node) => removal(&participants, node),
        Open::RenewLinks => renewal(),
        Open::StopSaving => end_of_saving(),
        Open::DeleteCopy(_) => deletion(),
        _ => return Ok(()),
    };
    let tokens = theme.tokens();
    let mut answer = None;
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, question.title, 430.0, |ui| {
        ui.label(question.text);
        ui.add_space(8.0);
        fact(ui, tokens, Icon::Alert, question.consequence);
        ui.add_space(10.0);
        answer = widgets::confirmation(ui, tokens, question.button);
    });
    if let (Some(true), Some(room)) = (answer, participants.room()) {
        let requested = match *open {
            Open::Remove(node) => participants.nodes_of(node).into_iter().try_for_each(|node| room.remove(node)),
            Open::DeleteCopy(number) => {
                room.copies().iter().filter(|copy| copy.number() == number).for_each(|copy| room.delete_copy(copy));
                Ok(())
            }
            Open::StopSaving => room.set_saved(false),
            _ => room.renew_invitation(),
        };
        report(requested, room, &mut notice);
    }
    if answer.is_some() || !stays {
        commands.write(question.next);
    }
    Ok(())
}

fn removal(participants: &Participants, node: NodeId) -> Question {
    let people = participants.list();
    let person = people.iter().find(|person| person.opens == Open::Person(node));
    let name = person.map_or("this person", |person| &person.name);
    Question {
        title: "Remove from the board",
        text: format!("Do you want to remove {name}? Everything that they have drawn stays."),
        consequence: "The old links stop working. To come back, they need a new one.",
        button: "Remove",
        next: Command::Close,
    }
}

fn renewal() -> Question {
    Question {
        title: "Renew the links",
        text: "Everybody who is on the board stays, even if they are away.".to_owned(),
        consequence: "The old links stop working. Send the new ones to people who should join.",
        button: "Renew the links",
        next: Command::Toggle(Open::Share),
    }
}

fn end_of_saving() -> Question {
    Question {
        title: "Stop saving online",
        text: "The board stays on this device, and on those of the people who have opened it.".to_owned(),
        consequence: "The server deletes its copy. The links then work only while somebody has the board open.",
        button: "Delete the online copy",
        next: Command::Toggle(Open::Share),
    }
}

fn deletion() -> Question {
    Question {
        title: "Delete the copy",
        text: "Only this device has the copy. The board itself stays as it is.".to_owned(),
        consequence: "Work that only the copy has will be lost. You can't undo that.",
        button: "Delete it for good",
        next: Command::Close,
    }
}
