//! Draws what isn't committed yet, each element as its own mesh: the one under this person's pen, those waiting to be
//! committed, and those that somebody is drawing or dragging.

use super::paint::{Setting, blending, paint};
use super::{
    Depths,
    depth::{Depth, is_new},
    footprint::Footprint,
    ink::{InkMesh, Inks},
    layers::PenLayer,
};
use crate::editor::SeenBoard;
use crate::{
    board::{self, Area, Board, ElementId, Record},
    drawing::{detail::Detail, fonts, paper::Paper, theme::PENDING_OPACITY},
    editor::{NewShape, PenTip, People, Shown, View, Writing},
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::Room;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long an element waits to be committed before it is drawn fainter, if somebody is here who can't see it yet.
pub const PENDING_GRACE: Duration = Duration::from_millis(400);

/// The uncommitted elements on screen.
#[derive(Resource, Default)]
pub struct Uncommitted {
    meshes: BTreeMap<ElementId, Drawn>,
    /// Where the pictures lie among the others. They have sprites instead of meshes.
    pub pictures: BTreeMap<ElementId, Depth>,
}

struct Drawn {
    entity: Entity,
    look: Look,
    footprint: Footprint,
}

/// Everything that determines what an element looks like. It is redrawn only if its look changes.
#[derive(Clone, PartialEq)]
struct Look {
    drawn: board::Drawn,
    opacity: f32,
    depth: Depth,
    setting: Setting,
    /// The number of fonts that have arrived.
    fonts: usize,
}

pub fn draw_uncommitted(
    mut commands: Commands,
    (mut uncommitted, mut depths): (ResMut<Uncommitted>, ResMut<Depths>),
    mut meshes: ResMut<Assets<Mesh>>,
    (board, shown, people): (SeenBoard, Res<Shown>, Res<People>),
    (tip, shape, writing): (Res<PenTip>, Res<NewShape>, Res<Writing>),
    (view, inks, paper, pen_layer): (Res<View>, Res<Inks>, Res<Paper>, Option<Res<PenLayer>>),
    rooms: Query<&Room>,
    window: Single<&Window, With<PrimaryWindow>>,
) {
    let is_alone = rooms.iter().all(|room| room.status().peers.is_empty());
    let setting = Setting { detail: Detail::of(view.zoom * window.scale_factor()), background: paper.background };
    let mut looks = Looks { looks: Vec::new(), setting, fonts: fonts::loaded(), new: 0 };
    uncommitted.pictures = looks.add_shown(&shown, is_alone, &mut depths);
    let tip = if pen_layer.is_some() { &PenTip(None) } else { &*tip };
    if !board.is_past() {
        looks.add_new(&board, &people, (tip, &shape, &writing));
    }
    let kept: BTreeSet<ElementId> = looks.looks.iter().map(|(id, _)| *id).collect();
    uncommitted.meshes.retain(|id, drawn| {
        let keep = kept.contains(id);
        if !keep {
            commands.entity(drawn.entity).despawn();
        }
        keep
    });
    for (id, look) in looks.looks {
        match uncommitted.meshes.get_mut(&id) {
            Some(drawn) if drawn.look == look => {}
            Some(drawn) if look.is_moved(&drawn.look) => {
                drawn.footprint = drawn.footprint.moved(look.mesh().origin - drawn.look.mesh().origin);
                commands.entity(drawn.entity).insert((look.mesh().place(look.depth), drawn.footprint));
                drawn.look = look;
            }
            drawn => {
                let mut mesh = look.mesh();
                paint(&mut mesh, &look.drawn, look.opacity, look.depth, look.setting);
                let (place, ink) = (mesh.place(look.depth), inks.get(blending(&look.drawn, look.opacity)));
                let footprint = mesh.footprint();
                // Bevy logs an error for each empty mesh.
                let mesh = if mesh.is_empty() { Mesh2d::default() } else { Mesh2d(meshes.add(mesh.finish())) };
                let entity = drawn.map_or_else(|| commands.spawn_empty().id(), |drawn| drawn.entity);
                commands.entity(entity).insert((mesh, ink, place, footprint));
                uncommitted.meshes.insert(id, Drawn { entity, look, footprint });
            }
        }
    }
}

struct Looks {
    looks: Vec<(ElementId, Look)>,
    setting: Setting,
    fonts: usize,
    /// The number of elements that aren't in the stack yet.
    new: usize,
}

impl Looks {
    /// Adds the elements that are waiting to be committed or that somebody is dragging. Returns the pictures' depths.
    fn add_shown(&mut self, shown: &Shown, is_alone: bool, depths: &mut Depths) -> BTreeMap<ElementId, Depth> {
        let waiting = shown.preview.shown.iter().filter(|(id, _)| shown.shows_draft(**id));
        let waiting = waiting.map(|(id, (record, since))| {
            let waits_long = since.elapsed() >= PENDING_GRACE && !is_alone;
            (*id, record, shown.opacity(*id).min(if waits_long { PENDING_OPACITY } else { 1.0 }))
        });
        let moving = shown.moving.iter().map(|(id, record)| (*id, record, 1.0));
        let mut all: Vec<(ElementId, &Record, f32)> = waiting.chain(moving).collect();
        all.sort_unstable_by_key(|(id, record, _)| (record.level, *id));
        let mut pictures = BTreeMap::new();
        for (id, record, opacity) in all {
            let depth = if is_new(record.level) { self.next_depth() } else { depths.of((record.level, id)) };
            if record.is_picture() {
                pictures.insert(id, depth);
            } else {
                self.add(id, record.drawn.clone(), opacity, depth);
            }
        }
        pictures
    }

    /// Adds the elements that people are drawing, on top of everything else.
    fn add_new(&mut self, board: &Board, people: &People, (tip, shape, writing): (&PenTip, &NewShape, &Writing)) {
        let live = people.live_strokes().filter(|live| board.get(live.id).is_none());
        let live = live.filter_map(|live| Some((live.id, live.stroke()?, live.opacity)));
        let pen = tip.0.iter().filter_map(|drawing| Some((drawing.id, drawing.to_pointer()?, drawing.look.opacity)));
        let strokes =
            live.chain(pen).map(|(id, stroke, opacity)| (id, board::Drawn::stroke(stroke).with_opacity(opacity)));
        let shape = shape.0.iter().map(|shape| (shape.id, shape.drawn.clone()));
        let texts = people.texts().filter(|text| board.get(text.id).is_none());
        let texts = texts.filter_map(|text| Some((text.id, text.drawn()?)));
        let notes = writing.0.iter().filter_map(|draft| Some((draft.id, draft.sheet()?)));
        for (id, drawn) in strokes.chain(shape).chain(texts).chain(notes) {
            let depth = self.next_depth();
            self.add(id, drawn, 1.0, depth);
        }
    }

    fn next_depth(&mut self) -> Depth {
        self.new += 1;
        Depth::new_element(self.new)
    }

    fn add(&mut self, id: ElementId, drawn: board::Drawn, opacity: f32, depth: Depth) {
        self.looks.push((id, Look { drawn, opacity, depth, setting: self.setting, fonts: self.fonts }));
    }
}

impl Look {
    /// Returns an empty mesh at the element's corner.
    fn mesh(&self) -> InkMesh {
        InkMesh::at(self.drawn.area.corners().0)
    }

    /// Returns whether only the element's place differs, so that its mesh can stay.
    fn is_moved(&self, before: &Self) -> bool {
        let (new, old) = (&self.drawn, &before.drawn);
        let by = (new.area.x - old.area.x, new.area.y - old.area.y);
        (self.opacity, self.depth, self.setting) == (before.opacity, before.depth, before.setting)
            && self.fonts == before.fonts
            && (new.area.width, new.area.height, new.area.turn) == (old.area.width, old.area.height, old.area.turn)
            && (new.kind, new.look, &new.text) == (old.kind, old.look, &old.text)
            && new.line.grid().len() == old.line.grid().len()
            && new.line.grid().iter().zip(old.line.grid()).all(|(new, old)| (new.x - old.x, new.y - old.y) == by)
            && new.clip == old.clip.map(|clip| Area { x: clip.x + by.0, y: clip.y + by.1, ..clip })
    }
}
