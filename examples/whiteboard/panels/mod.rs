//! The panels that float over the board, with one file per panel.

mod arrow_targets;
mod ask_name;
mod avatars;
mod boards;
mod bring_back;
mod choices;
mod confirm;
mod continue_board;
mod cursors;
mod drop_hint;
#[cfg(not(target_arch = "wasm32"))]
mod failure;
mod fonts;
mod help;
mod icons;
mod join_notice;
mod member_action;
mod menu;
mod name;
mod new_links;
mod not_open_yet;
mod notice;
mod numbers;
mod participants;
mod people;
mod properties;
mod selection;
#[cfg(not(target_arch = "wasm32"))]
mod shaped_field;
mod share;
mod status;
mod status_text;
mod toolbar;
#[cfg(not(target_arch = "wasm32"))]
mod typing;
mod watching;
mod way_back;
mod welcome;
mod widgets;
#[cfg(not(target_arch = "wasm32"))]
mod writing;
mod zoom_undo;

#[cfg(not(target_arch = "wasm32"))]
pub use new_links::UPGRADED;
#[cfg(target_arch = "wasm32")]
pub use notice::Clip;
pub use notice::Notice;
pub use properties::properties_area;
#[cfg(target_arch = "wasm32")]
pub use status_text::uninvited;

#[cfg(target_arch = "wasm32")]
use crate::page::{failure, writing};
use crate::{
    theme::Theme,
    tools::{Command, Motion, Pointer},
};
use bevy::prelude::*;
use bevy_egui::{EguiContext, EguiContexts, EguiPreUpdateSet, EguiPrimaryContextPass, egui};
use bevy_quorum::raft::NodeId;
use widgets::Screen;

/// The open dialog. There is never more than one.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Open {
    #[default]
    Nothing,
    Share,
    Help,
    /// The details behind the status line.
    Status,
    Palette,
    /// The menu for the selected elements, or for the board.
    Menu,
    /// The menu in the corner.
    MainMenu,
    /// The list of this person's boards.
    Boards,
    /// The list of everybody on the board.
    People,
    /// What somebody may do, and how to change that.
    Person(NodeId),
    /// Asks whether to remove somebody.
    Remove(NodeId),
    /// Asks whether to replace the board's links.
    RenewLinks,
    /// Asks whether to continue without the people who are missing.
    Continue,
    /// Says that nobody, or too few people, have the board open.
    NotOpenYet,
}

impl Open {
    /// Returns whether this dialog dims the board and takes all clicks.
    pub fn covers_board(self) -> bool {
        !matches!(
            self,
            Self::Nothing | Self::Status | Self::Palette | Self::People | Self::Person(_) | Self::Menu | Self::MainMenu
        )
    }
}

/// Whether this person has hidden the panels, to see more of the board.
#[derive(Resource, Default)]
struct Hidden(bool);

pub struct PanelsPlugin;

impl Plugin for PanelsPlugin {
    fn build(&self, app: &mut App) {
        #[cfg(target_arch = "wasm32")]
        app.init_resource::<writing::OpenField>()
            .add_systems(PreUpdate, (writing::read, writing::keep_in_sight).chain());
        #[cfg(not(target_arch = "wasm32"))]
        app.add_plugins(typing::TypingPlugin);
        app.init_resource::<Open>()
            .init_resource::<Hidden>()
            .init_resource::<crate::sharing::Sharing>()
            .init_resource::<notice::Notice>()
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
                    (arrow_targets::show, selection::show, cursors::show).chain(),
                    welcome::show.run_if(are_shown),
                    (menu::show_button, toolbar::show, watching::show, properties::show, zoom_undo::show)
                        .run_if(are_shown),
                    (avatars::show, status::show).run_if(are_shown),
                    (numbers::show, bring_back::show),
                    (way_back::show, drop_hint::show, join_notice::update, new_links::update, notice::show),
                    // Closes its text field before another panel opens one.
                    (ask_name::show, writing::show).chain(),
                    (people::show, boards::show, share::show, help::show, menu::show),
                    (confirm::show, continue_board::show, not_open_yet::show, failure::show),
                )
                    .chain(),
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

fn are_shown(hidden: Res<Hidden>) -> bool {
    !hidden.0
}

/// Returns the part of the window that no panel covers.
pub fn free_area(window: Vec2) -> Rect {
    let screen = Screen::of_size(window.x, window.y);
    let row = screen.row_px();
    let (top_left, bottom_right) = match screen {
        Screen::Desktop => (Vec2::new(properties::WIDTH_PX, row), Vec2::new(0.0, row)),
        Screen::Phone => (Vec2::new(0.0, 2.0 * row), Vec2::new(0.0, 2.8 * row)),
        Screen::Sideways => (Vec2::new(0.0, row), Vec2::new(properties::SIDEWAYS_WIDTH_PX, row)),
    };
    let margin = Vec2::splat(widgets::MARGIN_PX);
    let corner = top_left + margin;
    Rect::from_corners(corner, (window - bottom_right - margin).max(corner + Vec2::ONE))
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
    if pressed && !open.covers_board() {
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
