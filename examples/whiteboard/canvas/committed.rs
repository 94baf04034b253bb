//! Draws the committed strokes, shapes and texts that are in sight. Each batch of them has a mesh, which is built for the
//! present zoom, a few in each frame.

use super::paint::{Setting, blending, paint};
use super::{
    Depths,
    batches::{Batch, BatchKey, BatchMesh, Batches, Member, Region},
    depth::is_new,
    ink::{InkMesh, Inks},
};
use crate::editor::SeenBoard;
use crate::{
    board::{Board, Drawn, ElementId, Rank, Rgb, Version},
    drawing::{bounds, detail::Detail, hit, letters::Font, paper::Paper},
    editor::{Shown, View},
};
use bevy::{
    prelude::*,
    window::{PrimaryWindow, RequestRedraw},
};
use std::{collections::BTreeSet, time::Duration};
use web_time::Instant;

/// How long a frame may build meshes.
const BUDGET: Duration = Duration::from_millis(4);
/// While the view rests, a slow window may spend this share of a frame on them, up to the [`SLOW_BUDGET`].
const SLOW_SHARE: f32 = 0.75;
const SLOW_BUDGET: Duration = Duration::from_millis(100);
/// How long it may show changes that somebody has just made, so that nothing flickers when an element is dragged.
const URGENT_BUDGET: Duration = Duration::from_millis(12);
/// More changes at a time aren't urgent: the board is loading, or somebody has changed very much.
const URGENT_MAX: usize = 16;
/// How far around the window meshes are built, as a share of its size.
const MARGIN: f32 = 0.5;
/// Meshes out of sight are dropped, oldest first, while all of them have more corners than this. Each takes 20 bytes.
const CORNERS_MAX: usize = 2_000_000;
/// No further meshes are built outside the window while all of them have more corners than this.
const CORNERS_FULL: usize = 1_000_000;

/// Above this many corners in sight, the board is drawn one level less exactly. There are about as many triangles, and
/// zooming out adds some before the coarser meshes are ready.
const CORNERS_EXACT_MAX: usize = 800_000;
/// Above this many, the board is drawn as coarsely as necessary, so that nobody can fill the memory of other people's
/// graphics cards.
const CORNERS_IN_SIGHT_MAX: usize = 4_000_000;

/// A part of the board that is too crowded to be drawn exactly.
struct Crowd {
    sight: Rect,
    /// The level that the zoom needs, and the one that is affordable.
    wanted: Detail,
    affordable: Detail,
}

impl Crowd {
    /// Returns `false` once the window shows another part of the board, or less than half as much of it.
    fn is_still_in(&self, sight: Rect) -> bool {
        let [before, now] = [self.sight, sight].map(|area| area.size().element_product());
        self.sight.contains(sight.center()) && 2.0 * now > before
    }
}

/// The committed elements on screen, and the state of everything their meshes show.
#[derive(Resource, Default)]
pub struct Committed {
    batches: Batches,
    version: Version,
    /// The number of fonts that have arrived.
    fonts: usize,
    background: Option<Rgb>,
    hidden: BTreeSet<ElementId>,
    erasing: BTreeSet<ElementId>,
    frame: u64,
    crowd: Option<Crowd>,
    /// Whether the last frame had more to build than it had time for.
    is_behind: bool,
}

/// Updates the meshes when the board, the preview, the eraser or the view changes.
pub fn draw_committed(
    mut commands: Commands,
    (mut committed, mut depths): (ResMut<Committed>, ResMut<Depths>),
    mut meshes: ResMut<Assets<Mesh>>,
    (board, shown, view, inks, paper): (SeenBoard, Res<Shown>, Res<View>, Res<Inks>, Res<Paper>),
    window: Single<&Window, With<PrimaryWindow>>,
    time: Res<Time<Real>>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    committed.frame += 1;
    committed.follow_board(&board, &shown, &mut depths);
    committed.follow_background(paper.background);
    let sight = Rect::from_corners(view.corner, view.to_board(window.size()));
    let detail = committed.affordable(Detail::of(view.zoom * window.scale_factor()), sight);
    let frame = committed.frame;
    let began = Instant::now();
    // A window that isn't behind may have slept since the last frame.
    let may_be_slow = committed.is_behind && !view.is_changed();
    let usual = if may_be_slow { time.delta().mul_f32(SLOW_SHARE).clamp(BUDGET, SLOW_BUDGET) } else { BUDGET };
    let mut done = 0;
    let jobs = committed.jobs(sight, detail);
    for (urgency, key) in &jobs {
        let budget = if *urgency == Urgency::Now { usual.max(URGENT_BUDGET) } else { usual };
        // The next mesh probably takes as long as the others.
        if done > 0 && began.elapsed() + began.elapsed() / done as u32 > budget {
            break;
        }
        done += 1;
        let Some(batch) = committed.batches.all.get_mut(key) else { continue };
        let mesh = batch.paint(key.0, &board, &shown, &mut depths, Setting { detail, background: paper.background });
        let corners = mesh.len();
        let mut entity = batch.mesh.take().and_then(|old| old.entity);
        if mesh.is_empty() {
            // Bevy logs an error for each empty mesh.
            entity.take().into_iter().for_each(|entity| commands.entity(entity).despawn());
        } else {
            let place = mesh.place(batch.bottom(|rank| depths.of(rank)));
            let bundle = (mesh.footprint(), Mesh2d(meshes.add(mesh.finish())), inks.get(key.0.blending()), place);
            entity = Some(match entity {
                Some(entity) => commands.entity(entity).insert(bundle).id(),
                None => commands.spawn(bundle).id(),
            });
        }
        batch.mesh = Some(BatchMesh { entity, detail, corners, seen: frame });
        if batch.elements.is_empty() {
            committed.batches.all.remove(key);
        }
    }
    committed.drop_unseen(&mut commands);
    committed.is_behind = done < jobs.len();
    if committed.is_behind {
        redraw.write(RequestRedraw);
    }
}

/// How soon a mesh has to be built.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// It has changed in this frame.
    Now,
    /// Nothing is shown yet.
    Missing,
    Outdated,
    /// The zoom has changed.
    OtherDetail,
    /// Just outside the window.
    Near,
}

impl Committed {
    /// Puts the elements that changed since the last call into their batches.
    fn follow_board(&mut self, board: &Board, shown: &Shown, depths: &mut Depths) {
        let mut changed: BTreeSet<Rank> = BTreeSet::new();
        match board.changed_since(self.version) {
            Some(since) => changed.extend(since),
            None => {
                changed.extend(self.batches.ranks());
                changed.extend(board.shown().map(|(id, record)| (record.level, id)));
            }
        }
        if std::mem::replace(&mut self.fonts, crate::drawing::fonts::loaded()) != self.fonts {
            let may_fetch = |drawn: &Drawn| drawn.text.iter().any(|it| Font::of(&drawn.look).may_fetch(it.as_str()));
            let texts = board.shown().filter(|(_, record)| may_fetch(&record.drawn));
            changed.extend(texts.map(|(id, record)| (record.level, id)));
        }
        let hidden = self.hidden.symmetric_difference(&shown.hidden);
        let marked = hidden.chain(self.erasing.symmetric_difference(&shown.erasing));
        changed.extend(marked.filter_map(|id| Some((board.get(*id)?.level, *id))));
        if std::mem::replace(&mut self.version, board.version()) != board.version() {
            changed.extend(self.batches.split_at(board.dividers()));
        }
        if self.hidden != shown.hidden {
            self.hidden.clone_from(&shown.hidden);
        }
        if self.erasing != shown.erasing {
            self.erasing.clone_from(&shown.erasing);
        }
        let is_urgent = changed.len() <= URGENT_MAX;
        for (_, id) in changed {
            let record = board.get(id).filter(|record| record.is_shown() && !record.is_picture() && shown.shows(id));
            match record {
                Some(record) => {
                    let rank = (record.level, id);
                    depths.of(rank);
                    let (area, cost) = (bounds(&record.drawn), record.drawn.cost());
                    let member = Member { rank, area, cost, blending: blending(&record.drawn, shown.opacity(id)) };
                    self.batches.put(member, self.frame, is_urgent);
                }
                None => self.batches.remove(id, self.frame, is_urgent),
            }
        }
        for id in std::mem::take(&mut depths.moved) {
            self.batches.outdate(id, self.frame);
        }
        if depths.len() > 2 * board.len() + 1_000 {
            depths.retain(|rank| is_new(rank.0) || board.get(rank.1).is_some_and(|record| record.level == rank.0));
        }
    }

    /// Faint ink is mixed with the background.
    fn follow_background(&mut self, background: Option<Rgb>) {
        if std::mem::replace(&mut self.background, background) != background {
            self.batches.all.values_mut().for_each(|batch| batch.outdate(self.frame, false));
        }
    }

    /// Returns how exactly the batches in sight can be drawn.
    fn affordable(&mut self, wanted: Detail, sight: Rect) -> Detail {
        let crowd = self.crowd.take().filter(|crowd| crowd.wanted == wanted && crowd.is_still_in(sight));
        let detail = crowd.as_ref().map_or(wanted, |crowd| crowd.affordable);
        let batches = self.batches.all.values().filter(|batch| batch.area.is_some_and(|it| hit::overlap(it, sight)));
        let corners = batches.filter_map(|batch| batch.mesh.as_ref()).map(|mesh| match mesh.detail {
            own if own == detail => mesh.corners,
            // Without this estimate, zooming in would build meshes only to replace them again.
            own if Some(own) == detail.coarser() => 2 * mesh.corners,
            _ => 0,
        });
        let is_crowded =
            corners.sum::<usize>() > if detail == wanted { CORNERS_EXACT_MAX } else { CORNERS_IN_SIGHT_MAX };
        let affordable = detail.coarser().filter(|_| is_crowded).unwrap_or(detail);
        let sight = crowd.map_or(sight, |crowd| crowd.sight);
        self.crowd = (affordable != wanted).then_some(Crowd { sight, wanted, affordable });
        affordable
    }

    /// Returns the batches whose meshes have to be built, the most urgent ones first.
    fn jobs(&mut self, sight: Rect, detail: Detail) -> Vec<(Urgency, BatchKey)> {
        let near = Rect::from_center_size(sight.center(), sight.size() * (1.0 + 2.0 * MARGIN));
        let is_full = self.corners() > CORNERS_FULL;
        let mut jobs = Vec::new();
        for (key, batch) in &mut self.batches.all {
            let is_in = |part| batch.area.is_some_and(|area| hit::overlap(area, part));
            let is_in_sight = is_in(sight);
            if let Some(mesh) = batch.mesh.as_mut().filter(|_| is_in_sight) {
                mesh.seen = self.frame;
            }
            let is_outdated = batch.outdated_since.is_some();
            let is_done = !is_outdated && batch.mesh.as_ref().is_some_and(|mesh| mesh.detail == detail);
            let urgency = match &batch.mesh {
                _ if is_done => continue,
                _ if batch.elements.is_empty() => Urgency::Now,
                _ if is_in_sight && batch.urgent_in == Some(self.frame) => Urgency::Now,
                None if is_in_sight => Urgency::Missing,
                Some(_) if is_in_sight && is_outdated => Urgency::Outdated,
                Some(_) if is_in_sight => Urgency::OtherDetail,
                _ if !is_full && is_in(near) => Urgency::Near,
                _ => continue,
            };
            jobs.push((urgency, batch.outdated_since, *key));
        }
        jobs.sort_unstable();
        jobs.into_iter().map(|(urgency, _, key)| (urgency, key)).collect()
    }

    /// Returns the number of corners of all meshes.
    fn corners(&self) -> usize {
        self.batches.all.values().filter_map(|batch| batch.mesh.as_ref()).map(|mesh| mesh.corners).sum()
    }

    /// Limits the memory that meshes take.
    fn drop_unseen(&mut self, commands: &mut Commands) {
        let mut total = self.corners();
        if total <= CORNERS_MAX {
            return;
        }
        let unseen = self.batches.all.values_mut().filter_map(|batch| {
            let seen = batch.mesh.as_ref()?.seen;
            (seen < self.frame).then_some((seen, batch))
        });
        let mut unseen: Vec<_> = unseen.collect();
        unseen.sort_unstable_by_key(|(seen, _)| *seen);
        for (_, batch) in unseen {
            if let Some(mesh) = batch.mesh.take_if(|_| total > CORNERS_MAX) {
                total -= mesh.corners;
                mesh.entity.into_iter().for_each(|entity| commands.entity(entity).despawn());
            }
        }
    }
}

impl Batch {
    fn paint(
        &mut self,
        region: Region,
        board: &Board,
        shown: &Shown,
        depths: &mut Depths,
        setting: Setting,
    ) -> InkMesh {
        (self.outdated_since, self.area) = (None, None);
        let mut mesh = InkMesh::at(region.origin());
        let mut add = |(level, id): &Rank| {
            let Some(record) = board.get(*id) else { return };
            let area = bounds(&record.drawn);
            self.area = Some(self.area.map_or(area, |all| all.union(area)));
            paint(&mut mesh, &record.drawn, shown.opacity(*id), depths.of((*level, *id)), setting);
        };
        if region.is_translucent() {
            self.elements.keys().for_each(&mut add);
        } else {
            // What lies on top is drawn first, and what it covers not at all.
            self.elements.keys().rev().for_each(&mut add);
        }
        mesh
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowded_place_is_drawn_less_exactly_until_somebody_looks_elsewhere() {
        let (wanted, sight) = (Detail::of(1.0), Rect::new(0.0, 0.0, 100.0, 100.0));
        let mut committed = Committed::default();
        let mut affordable = |shown: Detail, corners, sight| {
            let mesh = BatchMesh { entity: None, detail: shown, corners, seen: committed.frame };
            let batch = committed.batches.all.entry((Region::Cell(0, 0), 0)).or_default();
            (batch.area, batch.mesh) = (Some(Rect::new(0.0, 0.0, 100.0, 100.0)), Some(mesh));
            committed.affordable(wanted, sight)
        };
        assert_eq!(affordable(wanted, CORNERS_EXACT_MAX, sight), wanted);
        let coarser = affordable(wanted, CORNERS_EXACT_MAX + 1, sight);
        assert!(coarser < wanted);
        assert_eq!(affordable(coarser, CORNERS_IN_SIGHT_MAX, sight), coarser);
        assert_eq!(affordable(wanted, CORNERS_IN_SIGHT_MAX + 1, sight), coarser, "its meshes aren't ready yet");
        assert!(affordable(coarser, CORNERS_IN_SIGHT_MAX + 1, sight) < coarser);
        assert_eq!(affordable(coarser, CORNERS_EXACT_MAX, Rect::new(500.0, 0.0, 600.0, 100.0)), wanted);
        assert_eq!(affordable(coarser, CORNERS_EXACT_MAX / 2 + 1, sight), coarser, "finer meshes would be too large");
        assert_eq!(affordable(coarser, 9, sight.inflate(-10.0)), coarser);
        assert_eq!(affordable(coarser, 9, sight.inflate(-20.0)), wanted, "half as much is in sight");
    }
}
