//! The window, with all visible parts of the whiteboard. It sleeps while nothing happens.

use super::screenshot::{Picture, PicturePlugin};
use crate::platform::{set_full_screen, waker};
use crate::time_lapse;
use crate::transfer;
use crate::{
    board::Title,
    canvas::CanvasPlugin,
    drawing::theme::Theme,
    editor::{
        CanvasSystems, NewShape, PenTip, People, Pointer, Toolbox, Writing, loading::LoadingPlugin, slides::Slideshow,
    },
    panels::PanelsPlugin,
    presence::PresencePlugin,
    recent::BoardsPlugin,
    tools::ToolsPlugin,
    transfer::{
        draw_queue,
        dropped_files::{DroppedFilesPlugin, DroppedFilesSystems},
        library::keep_library,
    },
};
use bevy::{
    prelude::*,
    time::TimeSystems,
    window::{PresentMode, PrimaryWindow, RequestRedraw, WindowEvent, WindowResolution, WindowThemeChanged},
    winit::{UpdateMode, WinitSettings},
};
use bevy_egui::{EguiInput, EguiPlugin, EguiPreUpdateSet, egui::Event, input::EguiWantsInput};
use bevy_quorum::prelude::*;
use std::time::Duration;

/// The initial size of the window, and the size of pictures with `board_only`, in pixels.
pub const SIZE_PX: (u32, u32) = (1280, 800);
/// The time per frame for applying other people's strokes. A window that was hidden for a long time catches up in a few
/// slow frames instead of many smooth ones.
const APPLY_BUDGET: Duration = Duration::from_millis(12);
/// The time per frame for a board that is loading. Each further frame would only delay the board.
const LOADING_BUDGET: Duration = Duration::from_millis(200);
/// The most time per frame while somebody adds a large file. On pages, longer frames could delay consensus until the leader changes.
const BACKLOG_BUDGET_MAX: Duration = Duration::from_millis(80);
/// How often the window updates when nothing wakes it.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);
/// The number of frames that panels need for a new layout after input or news.
const LAYOUT_FRAMES: u32 = 4;
/// The same if only their text changes, because new letters appear one frame late.
const TEXT_FRAMES: u32 = 1;

/// The engine and everything people see. Another plugin provides the board itself.
///
/// `board_only` shows the board in light colours, at 100 % with its origin in the top left corner, and without the
/// grid, panels, cursors or input.
#[derive(Clone, Debug, Default)]
pub struct WindowPlugin {
    pub board_only: bool,
    /// A picture to take before the app exits.
    pub picture: Option<Picture>,
}

impl Plugin for WindowPlugin {
    fn build(&self, app: &mut App) {
        let window = Window {
            title: "Whiteboard".into(),
            name: Some("whiteboard".into()),
            resolution: self.resolution(),
            resizable: !self.board_only,
            present_mode: PresentMode::AutoVsync,
            canvas: Some("#board".into()),
            fit_canvas_to_parent: !self.board_only,
            prevent_default_event_handling: false,
            ..default()
        };
        app.add_plugins(BlobAssetPlugin);
        super::engine::add_engine(app, window);
        app.insert_resource(WinitSettings { focused_mode: idle(), unfocused_mode: idle() })
            // Nothing has a parent, so looking for unchanged hierarchies would only take time.
            .insert_resource(StaticTransformOptimizations::Disabled)
            .init_resource::<Theme>()
            .add_plugins(crate::editor::NoticePlugin)
            .insert_resource(ApplyBudget(APPLY_BUDGET))
            .add_plugins(CanvasPlugin {
                board_only: self.board_only,
                always_smooth: self.picture.is_some() && !self.board_only,
            });
        app.add_systems(First, choose_budget.after(TimeSystems));
        app.insert_resource(AppWaker::new(waker(app)));
        if self.board_only {
            app.init_resource::<Toolbox>()
                .init_resource::<Pointer>()
                .init_resource::<PenTip>()
                .init_resource::<NewShape>()
                .init_resource::<Writing>()
                .init_resource::<People>();
        } else {
            app.add_plugins((EguiPlugin::default(), ToolsPlugin, PresencePlugin, DroppedFilesPlugin))
                .add_plugins((LoadingPlugin, BoardsPlugin, PanelsPlugin, time_lapse::plugin))
                .add_systems(Startup, apply_window_theme)
                .add_systems(
                    PreUpdate,
                    drop_needless_events.after(EguiPreUpdateSet::ProcessInput).before(EguiPreUpdateSet::BeginPass),
                )
                .add_systems(Update, follow_window_theme.before(CanvasSystems::Draw))
                .add_systems(Update, (settle, transfer::request.after(CanvasSystems::Draw), transfer::download))
                .add_systems(Update, (keep_library.after(DroppedFilesSystems), show_title, fill_screen));
            #[cfg(target_arch = "wasm32")]
            app.add_systems(PreUpdate, pass_on_escape);
        }
        if let Some(picture) = &self.picture {
            app.add_plugins(PicturePlugin { picture: picture.clone(), board_only: self.board_only });
        }
    }
}

impl WindowPlugin {
    /// Pictures with `board_only` must not depend on the screen.
    fn resolution(&self) -> WindowResolution {
        // The usual size could exceed a phone's largest texture, even if only for the first frame.
        #[cfg(target_arch = "wasm32")]
        if let Some(size) = crate::platform::browser::document::canvas_size().filter(|_| !self.board_only) {
            return size.into();
        }
        let resolution = WindowResolution::new(SIZE_PX.0, SIZE_PX.1);
        if self.board_only { resolution.with_scale_factor_override(1.0) } else { resolution }
    }
}

/// Chooses how much of a frame the room's commands may take.
fn choose_budget(rooms: Query<&Room>, time: Res<Time<Real>>, mut budget: ResMut<ApplyBudget>) {
    budget.0 = if rooms.iter().any(|room| !room.is_caught_up()) {
        LOADING_BUDGET
    } else if rooms.iter().any(draw_queue::is_backed_up) {
        // The last frame's commands count, too. So this approaches the time that everything else takes.
        (time.delta() / 2).clamp(APPLY_BUDGET, BACKLOG_BUDGET_MAX)
    } else {
        APPLY_BUDGET
    };
}

fn show_title(titles: Query<&Title>, mut window: Single<&mut Window, With<PrimaryWindow>>) {
    let title =
        titles.iter().next().map_or_else(|| "Whiteboard".to_owned(), |title| format!("{} – Whiteboard", title.0));
    if window.title != title {
        #[cfg(target_arch = "wasm32")]
        crate::platform::browser::document::document().inspect(|page| page.set_title(&title));
        window.title = title;
    }
}

fn fill_screen(show: Res<Slideshow>, mut window: Single<&mut Window, With<PrimaryWindow>>, mut is_full: Local<bool>) {
    if *is_full != show.0.is_some() {
        *is_full = show.0.is_some();
        set_full_screen(&mut window, *is_full);
    }
}

/// Browsers use the Escape key to leave the full screen, and don't pass it on.
#[cfg(target_arch = "wasm32")]
fn pass_on_escape(
    show: Res<Slideshow>,
    mut commands: MessageWriter<crate::editor::Command>,
    mut was_full: Local<bool>,
) {
    let is_full = crate::platform::is_full_screen();
    if *was_full && !is_full {
        commands.write(crate::editor::Command::Close);
    }
    *was_full = is_full && show.0.is_some();
}

fn idle() -> UpdateMode {
    UpdateMode::reactive_low_power(IDLE_INTERVAL)
}

fn apply_window_theme(window: Single<&Window, With<PrimaryWindow>>, mut theme: ResMut<Theme>) {
    if let Some(preferred) = window.window_theme {
        *theme = preferred.into();
    }
}

fn follow_window_theme(mut changes: MessageReader<WindowThemeChanged>, mut theme: ResMut<Theme>) {
    if let Some(changed) = changes.read().last() {
        *theme = changed.theme.into();
    }
}

/// Keeps the wheel from egui while it moves the board. Otherwise, egui would request several more frames after each turn.
fn drop_needless_events(mut inputs: Query<&mut EguiInput>, wants: Res<EguiWantsInput>) {
    for mut input in &mut inputs {
        input.events.retain(|event| !matches!(event, Event::MouseWheel { .. }) || wants.is_pointer_over_area());
    }
}

/// Returns whether the panels may look different. The log position doesn't count, because it changes with every stroke
/// drawn by other people.
fn affects_panels(before: &RoomStatus, now: &RoomStatus) -> bool {
    let RoomStatus { commit, applied, last, snapshot, log_bytes, .. } = *before;
    let own_changes = (before.pending > 0) != (now.pending > 0);
    own_changes
        || *before != RoomStatus { commit, applied, last, snapshot, log_bytes, pending: before.pending, ..now.clone() }
}

/// Keeps the window awake while panels update their layout. For tooltips and animations, egui does that itself.
fn settle(
    mut events: MessageReader<WindowEvent>,
    rooms: Query<&Room>,
    mut shown: Local<RoomStatus>,
    mut frames: Local<u32>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let needed = events.read().map(|event| match event {
        WindowEvent::RequestRedraw(_) => 0,
        // Only the text of a panel can change, such as the zoom.
        WindowEvent::CursorMoved(_) | WindowEvent::MouseMotion(_) | WindowEvent::MouseWheel(_) => TEXT_FRAMES,
        _ => LAYOUT_FRAMES,
    });
    *frames = needed.fold(*frames, u32::max);
    if let Some(room) = rooms.iter().next().filter(|room| *room.status() != *shown) {
        if affects_panels(&shown, room.status()) {
            *frames = LAYOUT_FRAMES;
        }
        shown.clone_from(room.status());
    }
    if *frames > 0 {
        *frames -= 1;
        redraw.write(RequestRedraw);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::raft::{LogIndex, NodeId};

    #[test]
    fn panels_change_with_people_and_own_strokes_but_not_with_other_peoples_strokes() {
        let before = RoomStatus { leader: Some(NodeId(1)), pending: 1, ..RoomStatus::default() };
        let later = RoomStatus { commit: LogIndex(7), applied: LogIndex(6), last: LogIndex(8), ..before.clone() };
        assert!(!affects_panels(&before, &later));
        assert!(!affects_panels(&before, &RoomStatus { pending: 2, log_bytes: 900, ..later.clone() }));
        assert!(affects_panels(&before, &RoomStatus { pending: 0, ..later.clone() }));
        assert!(affects_panels(&before, &RoomStatus { peers: vec![NodeId(2)], ..later.clone() }));
        assert!(affects_panels(&before, &RoomStatus { leader: None, ..later }));
    }
}
