//! Other people's cursors, with their names, where they are writing, and everybody's laser pointers.

use super::{icons, participants::Palette};
use crate::{
    drawing::theme::Theme,
    editor::{Laser, People, SeenBoard, Trail, View},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Color32, FontId, Id, LayerId, Order, Painter, Pos2, Rect, pos2, vec2},
};
use bevy_quorum::prelude::*;

/// The width of a laser pointer's trail at its tip.
const TRAIL_PX: f32 = 6.0;
/// How far above an element the name of its writer begins.
pub const ABOVE_PX: f32 = 26.0;

pub fn show(
    mut contexts: EguiContexts,
    rooms: Query<&Room>,
    (people, laser): (Res<People>, Res<Laser>),
    (view, theme, board): (Res<View>, Res<Theme>, SeenBoard),
) -> Result {
    let context = contexts.ctx_mut()?;
    // People point at the present.
    let Some(room) = rooms.iter().next().filter(|_| !board.is_past()) else { return Ok(()) };
    let palette = Palette::new(&people, room);
    let painter = context.layer_painter(LayerId::new(Order::Background, Id::new("cursors")));
    trail(&painter, &view, &laser.0, theme.tokens().error);
    for (node, corner) in people.writers() {
        let (corner, text) = (view.to_screen(corner), format!("{} is writing", people.name(node)));
        label(&painter, pos2(corner.x, corner.y - ABOVE_PX), text, palette.of(node), 1.0);
    }
    // A writer's cursor usually rests on the text, and would hide it.
    for (node, person, position) in people.cursors().filter(|(node, ..)| people.writers().all(|it| it.0 != *node)) {
        let color = palette.of(node);
        trail(&painter, &view, &person.laser, color);
        let position = view.to_screen(position);
        let tip = pos2(position.x, position.y);
        icons::pointer(&painter, tip, color);
        let opacity = person.label_opacity();
        if opacity > 0.0 {
            label(&painter, tip + vec2(14.0, 18.0), people.name(node), color, opacity);
        }
    }
    Ok(())
}

/// Paints a name on a coloured background.
pub fn label(painter: &Painter, corner: Pos2, text: String, color: Color32, opacity: f32) {
    let text = painter.layout_no_wrap(text, FontId::proportional(12.0), Color32::WHITE.gamma_multiply(opacity));
    painter.rect_filled(Rect::from_min_size(corner, text.size() + vec2(14.0, 6.0)), 6.0, color.gamma_multiply(opacity));
    painter.galley(corner + vec2(7.0, 3.0), text, Color32::WHITE);
}

/// Draws the trail of a laser pointer, which becomes thinner and fainter.
fn trail(painter: &Painter, view: &View, trail: &Trail, color: Color32) {
    let on_screen = |at: Vec2| {
        let at = view.to_screen(at);
        pos2(at.x, at.y)
    };
    let points: Vec<_> = trail.points().map(|(at, strength)| (on_screen(at), strength)).collect();
    for ends in points.windows(2) {
        let ((from, _), (to, strength)) = (ends[0], ends[1]);
        painter.line_segment([from, to], (TRAIL_PX * strength, color));
        painter.circle_filled(to, TRAIL_PX * strength / 2.0, color);
    }
}
