//! The board as this person sees it: the committed elements, with their own drafts and everybody's drags applied on top.

use super::SeenBoard;
use super::{People, Writing, elbows};
use crate::drawing::paper::Paper;
use crate::{
    board::{Area, Board, Content, Drafts, Drawn, ElementId, Preview, Record, Rgb, Version},
    drawing::theme::ERASING_OPACITY,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::OnceLock,
};

/// The difference between the committed board and what this person sees.
#[derive(Resource, Default)]
pub struct Shown {
    pub preview: Preview,
    /// Elements that the eraser has touched. They are erased when it is lifted.
    pub erasing: BTreeSet<ElementId>,
    /// Where this person is dragging elements to.
    pub dragging: BTreeMap<ElementId, Area>,
    /// The line whose end or bend this person is dragging, as it would be then.
    pub reshaping: Option<(ElementId, Drawn)>,
    /// How far this person's latest drag has moved all its elements, in board pixels.
    pub moved_by: Vec2,
    /// Whether this person is dragging copies, so that the originals stay visible.
    pub is_copying: bool,
    /// Everything that somebody is dragging, and the shapes in which somebody is writing, as they look now.
    pub moving: BTreeMap<ElementId, Record>,
    /// The elements of the board that aren't visible as they are.
    pub hidden: BTreeSet<ElementId>,
    computed_for: Option<(Version, u64, NodeId)>,
    obstacles: OnceLock<Vec<(ElementId, Rect)>>,
    moved_to: BTreeMap<ElementId, Area>,
    reshaped: Option<(ElementId, Drawn)>,
    /// What somebody is writing in which element, and the area that it needs. This person's own text is in a text field
    /// instead.
    rewritten: BTreeMap<ElementId, (Option<Content>, Option<Area>)>,
}

impl Shown {
    /// Returns whether a committed element is visible as it is on the board.
    pub fn shows(&self, id: ElementId) -> bool {
        !self.hidden.contains(&id)
    }

    /// Returns whether an element of the preview is visible as it is there.
    pub fn shows_draft(&self, id: ElementId) -> bool {
        !self.moving.contains_key(&id) && !self.rewritten.contains_key(&id)
    }

    /// Returns how opaque an element of the board is, from zero to one.
    pub fn opacity(&self, id: ElementId) -> f32 {
        if self.erasing.contains(&id) { ERASING_OPACITY } else { 1.0 }
    }

    /// Returns an element as this person sees it, or `None` if it isn't visible.
    pub fn get<'a>(&'a self, board: &'a Board, id: ElementId) -> Option<&'a Record> {
        self.moving.get(&id).or_else(|| self.settled(board, id))
    }

    /// Returns an element as it is without anybody's drag.
    pub fn settled<'a>(&'a self, board: &'a Board, id: ElementId) -> Option<&'a Record> {
        let is_visible = |record: &&Record| record.is_shown() && !self.preview.hidden.contains(&id);
        let draft = self.preview.shown.get(&id).map(|(record, _)| record);
        draft.or_else(|| board.get(id).filter(is_visible))
    }

    /// Returns what an element says.
    pub fn text<'a>(&'a self, board: &'a Board, id: ElementId) -> Option<&'a Content> {
        self.settled(board, id)?.drawn.text.as_ref()
    }

    /// Returns the colour behind the drawing, if somebody has chosen one.
    pub fn background(&self, board: &Board) -> Option<Rgb> {
        self.preview.background.unwrap_or(board.background())
    }

    /// Puts all dragged elements back until the next update.
    pub fn forget_drags(&mut self) {
        self.moving.clear();
        self.hidden.clone_from(&self.preview.hidden);
        self.computed_for = None;
    }

    /// Returns everything that this person sees, from bottom to top.
    pub fn elements<'a>(&'a self, board: &'a Board) -> Vec<(ElementId, &'a Record)> {
        let mut elements: Vec<_> = self.unsorted(board).collect();
        elements.sort_by_key(|(id, record)| (record.level, *id));
        elements
    }

    /// Returns the same in any order, for searches that can stop early.
    pub fn unsorted<'a>(&'a self, board: &'a Board) -> impl Iterator<Item = (ElementId, &'a Record)> {
        self.with_changes(board.pictures().chain(board.shown()))
    }

    /// Returns the pictures that this person sees, in any order.
    pub fn pictures<'a>(&'a self, board: &'a Board) -> impl Iterator<Item = (ElementId, &'a Record)> {
        self.with_changes(board.pictures()).filter(|(_, record)| record.is_picture())
    }

    /// Returns the paper at a point of the board. Pages and pictures have the light one.
    pub fn paper_at(&self, board: &Board, point: Vec2, paper: Paper) -> Paper {
        let mut areas = self.sheets(board).chain(self.pictures(board)).map(|(_, record)| record.drawn.area);
        if areas.any(|area| area.px().contains(area.turn_back(point))) { paper.light() } else { paper }
    }

    /// Returns the sheets that this person sees, in any order.
    pub fn sheets<'a>(&'a self, board: &'a Board) -> impl Iterator<Item = (ElementId, &'a Record)> {
        self.with_changes(board.sheets()).filter(|(_, record)| record.drawn.sheet.is_some())
    }

    /// Returns what elbow arrows go round, without anybody's drag. The frames of a drag share the result.
    pub fn obstacles(&self, board: &Board) -> &[(ElementId, Rect)] {
        self.obstacles.get_or_init(|| {
            let committed = board.pictures().chain(board.shown()).filter(|(id, _)| !self.preview.hidden.contains(id));
            let all = committed.chain(self.preview.shown.iter().map(|(id, (record, _))| (*id, record)));
            all.filter_map(|(id, record)| Some((id, elbows::obstacle(record)?))).collect()
        })
    }

    /// Lets lines and clipped elements follow what is being dragged. Copies have no effect on the board yet.
    fn aim_moving(&mut self, board: &Board, copied: &BTreeSet<ElementId>) {
        let moving = || self.moving.keys().copied().filter(|id| !copied.contains(id));
        let drafts =
            self.preview.shown.iter().filter(|(_, (it, _))| it.drawn.leaders().any(|id| self.moving.contains_key(&id)));
        let ids: BTreeSet<_> =
            moving().flat_map(|id| board.followers(id)).chain(drafts.map(|(id, _)| *id)).chain(moving()).collect();
        let find = |id| {
            self.moving
                .get(&id)
                .filter(|_| !copied.contains(&id))
                .or_else(|| self.settled(board, id))
                .or_else(|| board.get(id))
        };
        let aimed = ids.difference(copied).filter_map(|id| {
            let (mut record, settled) = (self.get(board, *id)?.clone(), self.settled(board, *id)?.drawn.area);
            if let Some((_, line)) = self.reshaping.as_ref().filter(|(reshaped, _)| reshaped == id) {
                record.drawn = line.clone();
                record.drawn.aim(|id| find(id).map(|other| &other.drawn));
                return Some((*id, record));
            }
            // A line whose size changes has a dragged end, which may be leaving its shape.
            let Area { width, height, .. } = record.drawn.area;
            let is_stretched = record.drawn.is_line() && (width, height) != (settled.width, settled.height);
            let aimed = (record.drawn.leaders().next().is_some() && !is_stretched).then(|| record.aimed(find))?;
            (std::mem::replace(&mut record.drawn, aimed) != record.drawn).then_some((*id, record))
        });
        let aimed: Vec<_> = aimed.collect();
        self.moving.extend(aimed);
    }

    /// Shows the ways that the elbow arrows of dragged shapes will take.
    fn add_detours(&mut self, board: &Board, dragged: &BTreeMap<ElementId, Area>) {
        let follows = |line: &Drawn| line.holds.iter().flatten().any(|hold| dragged.contains_key(&hold.shape));
        let lines = self
            .moving
            .iter()
            .filter(|(id, it)| !dragged.contains_key(id) && elbows::is_elbow(&it.drawn) && follows(&it.drawn));
        let shapes = elbows::Shapes::new(board, self).near(lines.clone().map(|(_, line)| &line.drawn));
        let detours = lines.take(elbows::ARROWS_MAX).filter_map(|(id, line)| Some((*id, shapes.detour(&line.drawn)?)));
        for (id, detour) in detours.collect::<Vec<_>>() {
            self.moving.entry(id).and_modify(|line| line.drawn = detour);
        }
    }

    fn with_changes<'a>(
        &'a self,
        committed: impl Iterator<Item = (ElementId, &'a Record)>,
    ) -> impl Iterator<Item = (ElementId, &'a Record)> {
        let committed = committed.filter(|(id, _)| self.shows(*id));
        let drafts = self.preview.shown.iter().map(|(id, (record, _))| (*id, record));
        let drafts = drafts.filter(|(id, _)| !self.moving.contains_key(id));
        let moving = self.moving.iter().map(|(id, record)| (*id, record));
        committed.chain(drafts).chain(moving)
    }
}

/// Recomputes the preview when the board, the drafts, or somebody's drag changes.
pub fn update_shown(
    (board, drafts, people, writing): (SeenBoard, Res<Drafts>, Res<People>, Res<Writing>),
    rooms: Query<&Room>,
    mut shown: ResMut<Shown>,
) {
    if board.is_past() {
        *shown = Shown::default();
        return;
    }
    let me = rooms.iter().find_map(|room| room.status().node).unwrap_or(NodeId(0));
    let current = (board.version(), drafts.version(), me);
    let is_outdated = shown.computed_for != Some(current);
    if is_outdated {
        shown.preview = drafts.preview(&board, me);
        shown.computed_for = Some(current);
        shown.obstacles.take();
    }
    let mut moved_to = people.dragged();
    moved_to.extend(&shown.dragging);
    let own = writing.0.iter().map(|draft| (draft.id, (None, draft.new_area())));
    let others = people.texts().filter_map(|text| Some((text.id, text.drawn()?)));
    let others = others.map(|(id, drawn)| (id, (drawn.text.clone(), drawn.text.map(|_| drawn.area))));
    let rewritten: BTreeMap<_, _> = others.chain(own).collect();
    if is_outdated || shown.moved_to != moved_to || shown.rewritten != rewritten || shown.reshaped != shown.reshaping {
        let moving = moved_to.iter().filter_map(|(id, area)| Some((*id, shown.settled(&board, *id)?.placed(*area)?)));
        let mut moving: BTreeMap<_, _> = moving.collect();
        moving.retain(|id, record| shown.dragging.contains_key(id) || record.drawn.is_affordable());
        for (id, (text, area)) in &rewritten {
            let Some(record) = moving.get(id).or_else(|| shown.settled(&board, *id)) else { continue };
            moving
                .extend(record.rewritten(text.clone(), area.unwrap_or(record.drawn.area)).map(|record| (*id, record)));
        }
        shown.moving = moving;
        shown.reshaped = shown.reshaping.clone();
        let copied: BTreeSet<_> =
            people.copied().chain(shown.dragging.keys().filter(|_| shown.is_copying)).copied().collect();
        shown.aim_moving(&board, &copied);
        // A sheet moves shapes, and those move their arrows.
        if shown.moving.values().any(|record| record.drawn.sheet.is_some()) {
            shown.aim_moving(&board, &copied);
        }
        let moved = shown.moving.keys().filter(|id| !copied.contains(id));
        shown.hidden = shown.preview.hidden.iter().chain(moved).chain(rewritten.keys()).copied().collect();
        shown.add_detours(&board, &moved_to);
        shown.rewritten = rewritten;
        shown.moved_to = moved_to;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        board::{AddShape, BoardPlugin, LiveText, Look, ShapeKind},
        presence::PresencePlugin,
    };
    use bevy::ecs::system::RunSystemOnce;
    use bevy_quorum::playtest::Rehearsal;

    #[test]
    fn a_text_grows_while_somebody_else_changes_it() {
        let (id, kind, look) = (ElementId(1), ShapeKind::Text, Look::plain([0; 3], 16));
        let area = |width| Area::between(Vec2::ZERO, Vec2::new(width, 25.0)).unwrap();
        let mut rehearsal = Rehearsal::new(|app| _ = app.add_plugins(BoardPlugin));
        let add = AddShape {
            id,
            continued: false,
            kind,
            area: area(20.0),
            look,
            text: Content::tidied("Hi"),
            route: None,
            holds: None,
        };
        rehearsal.play(NodeId(1), &add).unwrap();
        let mut app = App::new();
        app.insert_resource(rehearsal.app().world().resource::<Board>().clone())
            .init_resource::<Drafts>()
            .init_resource::<Writing>()
            .init_resource::<Shown>()
            .add_plugins(PresencePlugin);
        let (room, from, permission) = (app.world_mut().spawn_empty().id(), NodeId(2), Permission::Editor);
        let value = LiveText { id, kind, area: area(150.0), look, text: Content::tidied("Hi everybody"), ended: false };
        app.world_mut().trigger(Whispered { room, from, permission, value });
        app.world_mut().run_system_once(update_shown).unwrap();
        let seen = &app.world().resource::<Shown>().moving[&id].drawn;
        assert_eq!((seen.area, &seen.text), (area(150.0), &Content::tidied("Hi everybody")));
    }
}
