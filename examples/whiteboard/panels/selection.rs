//! The box around the selected elements, and the path that selects more.

use crate::{
    board::Board,
    drawing::theme::Theme,
    editor::{
        Guide, HANDLES, Selection, SelectionFrame, Shown, Tool, Toolbox, View, crop,
        line_handles::{LineHandle, selected_line},
    },
    tools::{TURN_HANDLE, TURN_HANDLE_PX},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Id, LayerId, Order, Painter, Pos2, Shape, Stroke, StrokeKind, pos2},
};

/// The distance between the selected elements and their box.
const GAP_PX: f32 = 4.0;
const HANDLE_PX: f32 = 8.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, selection): (Res<Theme>, Res<Toolbox>, Res<Selection>),
    (board, shown, view): (Res<Board>, Res<Shown>, Res<View>),
) -> Result {
    if toolbox.only_watches || toolbox.tool != Tool::Select {
        return Ok(());
    }
    let context = contexts.ctx_mut()?;
    let painter = context.layer_painter(LayerId::new(Order::Background, Id::new("selection")));
    let tokens = theme.tokens();
    let line = Stroke::new(1.2, tokens.accent);
    let on_screen = |at: Vec2| {
        let at = view.to_screen(at);
        pos2(at.x, at.y)
    };
    let outline = |frame: SelectionFrame, gap: f32, line: Stroke| {
        let corners = frame.corners(gap / view.zoom).map(on_screen).to_vec();
        painter.add(Shape::closed_line(corners, line));
    };
    let selected = || selection.ids().iter().filter_map(|id| shown.get(&board, *id));
    if selection.ids().len() > 1 {
        let frames = selected().filter_map(|record| SelectionFrame::around([record]));
        frames.for_each(|frame| outline(frame, 0.0, Stroke::new(1.0, tokens.accent)));
    }
    if let Some((_, drawn)) = selected_line(&selection, &board, &shown) {
        for (handle, at) in LineHandle::all(drawn, view.zoom) {
            match handle {
                LineHandle::Middle(_) => {
                    painter.circle_filled(on_screen(at), HANDLE_PX / 2.0, tokens.accent.gamma_multiply(0.6))
                }
                _ => painter.circle(on_screen(at), HANDLE_PX / 2.0 + 1.0, tokens.canvas, line),
            };
        }
    } else if let Some(picture) = selection.cropped().and_then(|id| shown.get(&board, id))
        && let Some(frame) = selection.frame(&board, &shown)
    {
        painter.add(Shape::closed_line(crop::whole_outline(picture).map(on_screen).into(), (1.0, tokens.weak_text)));
        outline(frame, 0.0, line);
        for handle in HANDLES {
            painter.rect_filled(
                bevy_egui::egui::Rect::from_pos(on_screen(frame.at(handle, 0.0))).expand(0.7 * HANDLE_PX),
                0.0,
                tokens.accent,
            );
        }
    } else if let Some(frame) = selection.frame(&board, &shown) {
        outline(frame, GAP_PX, line);
        for handle in HANDLES {
            painter.circle(on_screen(frame.at(handle, GAP_PX / view.zoom)), HANDLE_PX / 2.0, tokens.canvas, line);
        }
        let turn = on_screen(frame.at(TURN_HANDLE, TURN_HANDLE_PX / view.zoom));
        painter.circle(turn, HANDLE_PX / 2.0, tokens.accent, line);
    }
    for Guide(from, to) in &selection.guides {
        painter.line_segment([on_screen(*from), on_screen(*to)], (1.0, tokens.warning));
    }
    lasso(&painter, &selection.lasso.iter().map(|at| on_screen(*at)).collect::<Vec<_>>(), line);
    Ok(())
}

fn lasso(painter: &Painter, path: &[Pos2], line: Stroke) {
    match path {
        [from, to] => {
            let frame = bevy_egui::egui::Rect::from_two_pos(*from, *to);
            painter.rect(frame, 0.0, line.color.gamma_multiply(0.08), line, StrokeKind::Middle);
        }
        _ => _ = painter.add(Shape::closed_line(path.to_vec(), line)),
    }
}
