//! The badges of elements with links. A click on a badge opens its link, or goes to the element that it names.

use super::{
    badges::{self, BADGE_PX, Badges},
    icons::Icon,
    page_notes::PageNotes,
    widgets,
};
use crate::{
    board::{Board, ElementId, Extras, FileFields},
    drawing::{self, theme::Theme},
    editor::{Notice, Shown, View, free_area, slides::Curtain},
    formats::{Link, fields_of, had_id},
    tools::{fit, fit_page},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{FontId, LayerId, text::LayoutJob},
};
use std::collections::BTreeMap;

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut view, board, shown): (Res<Theme>, ResMut<View>, Res<Board>, Res<Shown>),
    changed: Query<&ElementId, Or<(Changed<FileFields>, Changed<Extras>)>>,
    mut links: Local<BTreeMap<ElementId, Link>>,
    mut notice: ResMut<Notice>,
    curtain: Res<Curtain>,
    mut page_notes: PageNotes,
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
    let free = free_area(Vec2::new(window.width(), window.height()));
    let sight = curtain.0.map_or(window, |slide| window.intersect(seen.area_on_screen(slide)));
    let in_sight = links.iter().filter_map(|(id, link)| {
        let area = seen.area_on_screen(drawing::bounds(&shown.get(&board, *id)?.drawn));
        (sight.intersects(area) && area.size().max_elem() >= BADGE_PX).then_some((link, area))
    });
    let mut badges = Badges::new(context, tokens, sight);
    for (link, area) in in_sight {
        let Some(badge) = badges.show(Badges::place_beside(area), Icon::Link, "Open the link") else { continue };
        if link.is_embedded {
            let font = FontId::proportional(widgets::TEXT_PX);
            let text = LayoutJob::simple_singleline(link.address.clone(), font, tokens.weak_text);
            let text = widgets::shortened_in(context, text, area.width() - widgets::PANEL_GAP_PX);
            let painter = context.layer_painter(LayerId::background());
            painter.galley(area.center() - text.size() / 2.0, text, tokens.weak_text);
        }
        if badge.on_hover_text(&link.address).clicked() {
            match link.element().and_then(|id| area_of(id, &board, &shown)) {
                Some(area) => *view = fit(&[area], free),
                None => badges::open(link, &mut notice),
            }
        }
    }
    if let Some(page) = page_notes.show(&mut badges, seen, &board, &shown, &mut notice).filter(|_| curtain.0.is_none())
    {
        *view = fit_page(page, free);
    }
    Ok(())
}

fn area_of(id: &str, board: &Board, shown: &Shown) -> Option<Rect> {
    let named =
        shown.unsorted(board).filter(|(_, record)| record.fields.as_ref().is_some_and(|fields| had_id(fields, id)));
    named.map(|(_, record)| record.drawn.bounds()).reduce(|all, area| all.union(area))
}
