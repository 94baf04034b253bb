//! The small buttons on the board that open a link or a comment.

use super::{
    controls,
    icons::{self, Icon},
};
use crate::{drawing::theme::Tokens, editor::Notice, formats::Link, platform::open_link};
use bevy_egui::egui::{Area, Context, CursorIcon, Id, Order, Rect, Response, Sense, Vec2, vec2};

pub const BADGE_PX: f32 = 22.0;
/// The maximum number of badges in the window.
const BADGES_MAX: usize = 100;

/// The badges of one frame.
pub struct Badges<'a> {
    pub context: &'a Context,
    pub tokens: &'a Tokens,
    /// The part of the window in which the board can be seen.
    pub sight: Rect,
    count: usize,
}

impl<'a> Badges<'a> {
    pub fn new(context: &'a Context, tokens: &'a Tokens, sight: Rect) -> Self {
        Self { context, tokens, sight, count: 0 }
    }

    /// Returns where the badge of an area goes. The corner itself has a handle while an element is selected.
    pub fn place_beside(area: Rect) -> Rect {
        Rect::from_min_size(area.right_top() + vec2(0.5, -1.0) * BADGE_PX, Vec2::splat(BADGE_PX))
    }

    /// Returns `None` if there are too many, or a panel is in the way.
    pub fn show(&mut self, place: Rect, icon: Icon, label: &str) -> Option<Response> {
        let id = |number: usize| Id::new(("badge", number));
        // A badge would cover the panels that are older than it.
        let is_under_panel = |at| {
            let layer = self.context.layer_id_at(at).filter(|layer| layer.order == Order::Middle);
            layer.is_some_and(|layer| (0..BADGES_MAX).all(|number| id(number) != layer.id))
        };
        if self.count == BADGES_MAX || [place.expand(1.0).min, place.expand(1.0).max].into_iter().any(is_under_panel) {
            return None;
        }
        let badge = Area::new(id(self.count)).order(Order::Middle).fixed_pos(place.min).constrain(false).fade_in(false);
        self.count += 1;
        let shown = badge.show(self.context, |ui| {
            let (rect, response) = ui.allocate_exact_size(place.size(), Sense::click());
            ui.painter().rect_filled(rect, 6.0, self.tokens.selected);
            icons::paint(ui.painter(), rect.center(), icon, self.tokens.accent);
            controls::name(&response, label);
            response.on_hover_cursor(CursorIcon::PointingHand)
        });
        Some(shown.inner)
    }
}

pub fn open(link: &Link, notice: &mut Notice) {
    let target = link.target().ok_or_else(|| "it isn't a web page or a mail address".to_owned());
    if let Err(reason) = target.and_then(|target| open_link(&target)) {
        notice.show(format!("This link can't be opened: {reason}"));
    }
}
