//! The latest commands of a room, and the rejected ones.

use super::Names;
use bevy_egui::egui;
use bevy_quorum::{inspect::LoggedCommand, prelude::LogIndex};
use std::collections::BTreeMap;

/// The number of commands that each list keeps.
const KEPT: usize = 200;
const LISTS: [(&str, fn(&LoggedCommand) -> bool); 3] = [
    ("The game's commands", |command| !command.name.contains(':')),
    ("Rejected", |command| command.rejection.is_some()),
    ("The whole log", |_| true),
];

/// The lists, and which one is shown. Several players report the same command.
#[derive(Default)]
pub struct Log {
    lists: [BTreeMap<LogIndex, LoggedCommand>; LISTS.len()],
    shown: usize,
}

impl Log {
    pub fn add(&mut self, commands: &[LoggedCommand]) {
        for (list, (_, belongs)) in self.lists.iter_mut().zip(LISTS) {
            list.extend(commands.iter().filter(|command| belongs(command)).map(|it| (it.index, it.clone())));
            while list.len() > KEPT {
                list.pop_first();
            }
        }
    }

    /// Shows the newest commands first.
    pub fn show(&mut self, ui: &mut egui::Ui, name: Names) {
        ui.horizontal(|ui| {
            (0..).zip(LISTS).for_each(|(list, (title, _))| _ = ui.selectable_value(&mut self.shown, list, title));
        });
        let (list, height) = (&self.lists[self.shown], ui.spacing().interact_size.y);
        let area = egui::ScrollArea::vertical().id_salt("log").auto_shrink(false).min_scrolled_height(140.0);
        area.show_rows(ui, height, list.len(), |ui, rows| {
            for command in list.values().rev().skip(rows.start).take(rows.len()) {
                ui.horizontal(|ui| {
                    ui.weak(format!("{} in term {}", command.index, command.term));
                    ui.label(name(command.author));
                    ui.label(&command.name);
                    let reason = command.rejection.as_ref().map(|reason| egui::RichText::new(reason.to_string()));
                    reason
                        .into_iter()
                        .for_each(|it| _ = ui.add(egui::Label::new(it.color(ui.visuals().warn_fg_color)).truncate()));
                });
            }
        });
    }
}
