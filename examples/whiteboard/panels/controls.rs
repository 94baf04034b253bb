//! Tells tests where the controls are, so that they can click them by name.

use crate::editor::{Notice, Writing};
use bevy::{input::mouse::MouseButtonInput, prelude::*, window::RequestRedraw};
use bevy_egui::{
    EguiContexts, EguiPostUpdateSet,
    egui::{Context, Id, LayerId, Response, Ui},
};
use serde::Serialize;

/// The number of frames until input has had all of its effects on the panels and on the status.
const SETTLE_FRAMES: u32 = 4;

/// What the window offers. The resource changes only when its contents do.
#[derive(Resource, Clone, Default, PartialEq, Serialize)]
pub struct Controls {
    /// The name and the centre of each control that can be clicked. Later ones lie on top.
    targets: Vec<(String, [i32; 2])>,
    /// The number of handled clicks with mouse buttons that have no meaning. A test sends one to learn when the window has
    /// handled all earlier input.
    pings: usize,
    is_writing: bool,
    notice: Option<String>,
    /// What the status line and other changing labels say.
    texts: Vec<String>,
}

impl Controls {
    pub fn json(&self) -> String {
        serde_json::to_string(self).expect("strings and numbers can be written as JSON")
    }
}

/// The controls of this frame. Without the plugin, egui's memory doesn't have this, and naming them costs nothing.
#[derive(Clone, Default)]
struct Named {
    targets: Vec<(String, [i32; 2])>,
    section: Option<(LayerId, String)>,
    texts: Vec<String>,
}

/// Keeps [`Controls`] up to date.
pub fn plugin(app: &mut App) {
    app.init_resource::<Controls>().add_systems(PostUpdate, (collect, count_pings).after(EguiPostUpdateSet::EndPass));
}

/// Gives a control a name.
pub(super) fn name(control: &Response, name: &str) {
    if name.is_empty() || !control.enabled() || !control.sense.senses_click() || !control.interact_rect.is_positive() {
        return;
    }
    change(&control.ctx, |named| {
        let name = match &named.section {
            Some((layer, heading)) if *layer == control.layer_id => format!("{heading}/{name}"),
            _ => name.to_owned(),
        };
        let center = control.interact_rect.center();
        named.targets.push((name, [center.x as i32, center.y as i32]));
    });
}

/// Lets tests read a text that is shown in this frame.
pub(super) fn text(context: &Context, text: &str) {
    change(context, |named| named.texts.push(text.to_owned()));
}

/// Puts a heading before the names of the following controls in this panel, as in `Line/Solid`.
pub(super) fn section(ui: &Ui, heading: Option<&str>) {
    change(ui.ctx(), |named| named.section = heading.map(|heading| (ui.layer_id(), heading.to_owned())));
}

fn change(context: &Context, change: impl FnOnce(&mut Named)) {
    context.data_mut(|data| data.get_temp_mut_or_default::<Option<Named>>(Id::NULL).as_mut().map(change));
}

fn collect(mut contexts: EguiContexts, writing: Res<Writing>, notice: Res<Notice>, mut controls: ResMut<Controls>) {
    let Ok(context) = contexts.ctx_mut() else { return };
    let named = context.data_mut(|data| data.get_temp_mut_or_default::<Option<Named>>(Id::NULL).replace(default()));
    let (pings, notice) = (controls.pings, notice.text.as_ref().map(|(text, _)| text.clone()));
    let Named { targets, texts, .. } = named.unwrap_or_default();
    controls.set_if_neq(Controls { targets, pings, is_writing: writing.0.is_some(), notice, texts });
}

fn count_pings(
    mut buttons: MessageReader<MouseButtonInput>,
    mut frames_left: Local<Vec<u32>>,
    mut controls: ResMut<Controls>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let pings = buttons.read().filter(|it| matches!(it.button, MouseButton::Other(_)) && it.state.is_pressed());
    frames_left.extend(pings.map(|_| SETTLE_FRAMES));
    frames_left.retain_mut(|frames| {
        redraw.write(RequestRedraw);
        *frames -= 1;
        if *frames == 0 {
            controls.pings += 1;
        }
        *frames > 0
    });
}
