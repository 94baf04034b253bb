//! The panels that float over the board, with one file per panel.

mod arrow_targets;
mod ask;
mod ask_name;
mod avatars;
mod badges;
mod boards;
mod bring_back;
#[cfg(target_arch = "wasm32")]
pub mod browser;
mod commands;
mod confirm;
mod continue_board;
pub mod controls;
mod cursors;
mod curtain;
mod documents;
mod drop_hint;
mod export;
#[cfg(not(target_arch = "wasm32"))]
mod failure;
mod fonts;
mod help;
mod icons;
mod join;
mod join_notice;
mod kept_copy;
mod library;
mod line_field;
mod links;
mod member_action;
mod menu;
mod missing_files;
mod name;
mod new_links;
mod not_open_yet;
mod notice;
mod numbers;
mod page_notes;
mod page_thumbnails;
mod participants;
mod people;
mod properties;
mod results;
mod saving;
mod search;
mod selection;
#[cfg(not(target_arch = "wasm32"))]
mod shaped_field;
mod share;
mod slide_thumbnails;
mod slides;
mod status;
mod status_text;
mod together;
mod toolbar;
#[cfg(not(target_arch = "wasm32"))]
mod typing;
mod unsaved;
mod watching;
mod way_back;
mod welcome;
mod widgets;
#[cfg(not(target_arch = "wasm32"))]
mod writing;
mod zoom_undo;

#[cfg(not(target_arch = "wasm32"))]
pub use new_links::UPGRADED;
pub use properties::properties_area;
#[cfg(target_arch = "wasm32")]
pub use status_text::uninvited;

use crate::editor::{Notice, Open, free_area};
#[cfg(target_arch = "wasm32")]
use crate::panels::browser::{failure, writing};
use crate::{
    drawing::theme::Theme,
    editor::{Command, Motion, Pointer},
};
use bevy::prelude::*;
use bevy_egui::{EguiContext, EguiContexts, EguiPreUpdateSet, EguiPrimaryContextPass, egui};
use widgets::Screen;

/// Whether this person has hidden the panels, to see more of the board.
#[derive(Resource, Default)]
struct Hidden(bool);

/// The systems that show the usual panels.
#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
struct PanelSystems;

pub struct PanelsPlugin;

impl Plugin for PanelsPlugin {
    fn build(&self, app: &mut App) {
        #[cfg(target_arch = "wasm32")]
        app.init_resource::<writing::OpenField>()
            .add_systems(PreUpdate, (writing::read, writing::keep_in_sight).chain());
        #[cfg(not(target_arch = "wasm32"))]
        app.add_plugins(typing::TypingPlugin).init_resource::<crate::editor::sharing::NewBoardHost>();
        app.add_plugins(together::plugin)
            .init_resource::<Open>()
            .init_resource::<Hidden>()
            .init_resource::<crate::editor::leaving::Leaving>()
            .init_resource::<crate::editor::sharing::Sharing>()
            .add_observer(new_links::announce_upgrade)
            .add_systems(
                PreUpdate,
                (set_up_contexts, fonts::add_fetched)
                    .chain()
                    .after(EguiPreUpdateSet::InitContexts)
                    .before(EguiPreUpdateSet::BeginPass),
            )
            .add_systems(
                EguiPrimaryContextPass,
                (
                    (apply_theme, close_when_drawing, switch_panels),
                    (
                        (missing_files::show, links::show).chain().run_if(is_present),
                        curtain::show,
                        arrow_targets::show,
                        selection::show,
                        cursors::show,
                    )
                        .chain(),
                    welcome::show.run_if(are_shown).run_if(is_present),
                    (
                        menu::show_button,
                        (toolbar::show, watching::show).run_if(is_present),
                        properties::show,
                        zoom_undo::show,
                    )
                        .run_if(are_shown),
                    (avatars::show, status::show).run_if(are_shown),
                    (numbers::show.run_if(is_present), bring_back::show),
                    (
                        way_back::show.run_if(is_present),
                        drop_hint::show,
                        join_notice::update,
                        new_links::update,
                        notice::show,
                    ),
                    // Closes its text field before another panel opens one.
                    (ask_name::show, writing::show).chain(),
                    (people::show, boards::show, share::show, help::show, export::show, menu::show),
                    (search::show, commands::show, library::show, ask::show, join::show, documents::show, slides::show),
                    (confirm::show, continue_board::show, kept_copy::show, not_open_yet::show, failure::show),
                    unsaved::show,
                )
                    .chain()
                    .in_set(PanelSystems),
            );
    }
}

fn switch_panels(mut commands: MessageReader<Command>, mut hidden: ResMut<Hidden>, mut notice: ResMut<Notice>) {
    for _ in commands.read().filter(|command| **command == Command::SwitchPanels) {
        hidden.0 = !hidden.0;
        if hidden.0 {
            notice.show("Press Alt Z to see the panels again");
        }
    }
}

/// The time-lapse has a bar of its own.
fn is_present(board: crate::editor::SeenBoard) -> bool {
    !board.is_past()
}

/// A slideshow has the tools that it needs in its own bar.
fn are_shown(hidden: Res<Hidden>, show: Res<crate::editor::slides::Slideshow>) -> bool {
    !hidden.0 && show.0.is_none()
}

/// Returns where the [`free_area`] ends at the moment. On a phone, the properties can be much taller than usual.
pub fn free_bottom(context: &egui::Context) -> f32 {
    let window = context.content_rect();
    let free = free_area(Vec2::new(window.width(), window.height()));
    let properties = properties_area(context).filter(|_| Screen::of(context) == Screen::Phone);
    properties.map_or(free.max.y, |area| (area.top() - widgets::PANEL_GAP_PX).min(free.max.y))
}

/// Floating panels without a backdrop close when the person continues drawing.
fn close_when_drawing(pointer: Res<Pointer>, mut open: ResMut<Open>) {
    let pressed = pointer.motions.iter().any(|(_, motion, _)| matches!(motion, Motion::Press(_)));
    if pressed && !open.covers_board() && *open != Open::Slides {
        open.set_if_neq(Open::Nothing);
    }
}

fn set_up_contexts(mut contexts: Query<&mut EguiContext, Added<EguiContext>>) {
    contexts.iter_mut().for_each(|mut context| set_up(context.get_mut()));
}

fn set_up(context: &egui::Context) {
    context.set_fonts(fonts::fonts());
    // Ctrl + and Ctrl − zoom the board.
    context.options_mut(|options| options.zoom_with_keyboard = false);
    if cfg!(target_arch = "wasm32") {
        // Running fonts' hinting programs would delay a page's first frame.
        context.all_styles_mut(|style| style.visuals.text_options.font_hinting = false);
    }
}

fn apply_theme(mut contexts: EguiContexts, theme: Res<Theme>, mut applied: Local<Option<Theme>>) -> Result {
    if *applied == Some(*theme) {
        return Ok(());
    }
    let context = contexts.ctx_mut()?;
    let tokens = theme.tokens();
    let kind = match *theme {
        Theme::Light => egui::Theme::Light,
        Theme::Dark => egui::Theme::Dark,
    };
    context.set_theme(kind);
    context.style_mut_of(kind, |style| widgets::apply_theme(style, tokens));
    *applied = Some(*theme);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_egui::egui::{Event, Key, Modifiers, RawInput};

    fn zoom_factor_after_ctrl_plus(context: &egui::Context) -> f32 {
        let modifiers = Modifiers::COMMAND | Modifiers::CTRL;
        let press = Event::Key { key: Key::Plus, physical_key: None, pressed: true, repeat: false, modifiers };
        let events = vec![Event::ModifiersChanged(modifiers), press];
        for events in [events, Vec::new()] {
            context.run_ui(RawInput { events, ..default() }, |_| {}).textures_delta.clear();
        }
        context.zoom_factor()
    }

    #[test]
    fn the_zoom_keys_leave_the_size_of_the_panels_alone() {
        let context = egui::Context::default();
        assert!(zoom_factor_after_ctrl_plus(&context) > 1.0, "egui zooms by default");
        let context = egui::Context::default();
        set_up(&context);
        assert_eq!(zoom_factor_after_ctrl_plus(&context), 1.0);
    }

    #[test]
    fn every_window_has_a_free_area() {
        for window in [Vec2::new(1280.0, 800.0), Vec2::new(390.0, 844.0), Vec2::new(40.0, 30.0)] {
            let free = free_area(window);
            assert!(free.width() >= 1.0 && free.height() >= 1.0, "{free:?}");
        }
    }
}
