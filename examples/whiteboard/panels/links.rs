//! The badges of elements with links. A click on a badge opens its link, or goes to the element that it names.

use super::{
    icons::{self, Icon},
    widgets,
};
use crate::{
    board::{Board, ElementId, Extras, FileFields},
    drawing::{self, theme::Theme},
    editor::{Notice, Shown, View, free_area},
    formats::{Link, fields_of, had_id},
    platform::open_link,
    tools::fit,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, Area, CursorIcon, FontId, Id, LayerId, Order, Sense, text::LayoutJob, vec2},
};
use std::collections::BTreeMap;

const BADGE_PX: f32 = 22.0;
/// The maximum number of badges in the window.
const BADGES_MAX: usize = 100;

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut view, board, shown): (Res<Theme>, ResMut<View>, Res<Board>, Res<Shown>),
    changed: Query<&ElementId, Or<(Changed<FileFields>, Changed<Extras>)>>,
    mut links: Local<BTreeMap<ElementId, Link>>,
    mut notice: ResMut<Notice>,
) -> Result {
    for id in &changed {
        links.remove(id);
        links.extend(board.get(*id).and_then(fields_of).and_then(|fields| Some((*id, Link::of(&fields)?))));
    }
    if board.is_changed() {
        links.retain(|id, _| board.get(*id).is_some());
    }
    let (context, tokens) = (&*contexts.ctx_mut()?, theme.tokens());
    let window = context.content_rect();
    let seen = *view;
    let in_sight = links.iter().filter_map(|(id, link)| {
        let area = seen.area_on_screen(drawing::bounds(&shown.get(&board, *id)?.drawn));
        (window.intersects(area) && area.size().max_elem() >= BADGE_PX).then_some((link, area))
    });
    let id = |number: usize| Id::new(("link", number));
    let is_under_panel = |at| {
        let layer = context.layer_id_at(at).filter(|layer| layer.order == Order::Middle);
        layer.is_some_and(|layer| (0..BADGES_MAX).all(|number| id(number) != layer.id))
    };
    for (number, (link, area)) in in_sight.take(BADGES_MAX).enumerate() {
        // The corner itself has a handle while the element is selected.
        let corner = area.right_top() + vec2(0.5, -1.0) * BADGE_PX;
        // A badge would otherwise cover the panels that are older than it.
        if [-1.0, BADGE_PX + 1.0].into_iter().any(|by| is_under_panel(corner + vec2(by, by))) {
            continue;
        }
        let badge = Area::new(id(number)).order(Order::Middle).fixed_pos(corner).constrain(false);
        badge.fade_in(false).show(context, |ui| {
            let (rect, response) = ui.allocate_exact_size(egui::Vec2::splat(BADGE_PX), Sense::click());
            ui.painter().rect_filled(rect, 6.0, tokens.selected);
            icons::paint(ui.painter(), rect.center(), Icon::Link, tokens.accent);
            super::controls::name(&response, "Open the link");
            if link.is_embedded {
                let font = FontId::proportional(widgets::TEXT_PX);
                let text = LayoutJob::simple_singleline(link.address.clone(), font, tokens.weak_text);
                let text = widgets::shortened(ui, text, area.width() - widgets::PANEL_GAP_PX);
                let painter = context.layer_painter(LayerId::background());
                painter.galley(area.center() - text.size() / 2.0, text, tokens.weak_text);
            }
            if response.on_hover_cursor(CursorIcon::PointingHand).on_hover_text(&link.address).clicked() {
                if let Some(area) = link.element().and_then(|id| area_of(id, &board, &shown)) {
                    *view = fit(&[area], free_area(Vec2::new(window.width(), window.height())));
                    return;
                }
                let target = link.target().ok_or_else(|| "it isn't a web page or a mail address".to_owned());
                if let Err(reason) = target.and_then(|target| open_link(&target)) {
                    notice.show(format!("This link can't be opened: {reason}"));
                }
            }
        });
    }
    Ok(())
}

fn area_of(id: &str, board: &Board, shown: &Shown) -> Option<Rect> {
    let named =
        shown.unsorted(board).filter(|(_, record)| record.fields.as_ref().is_some_and(|fields| had_id(fields, id)));
    named.map(|(_, record)| record.drawn.bounds()).reduce(|all, area| all.union(area))
}
