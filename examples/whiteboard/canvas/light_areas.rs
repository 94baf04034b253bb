//! Keeps the light theme on pages and pictures. Their colours never change, so the colours of what is written on them mustn't.

use super::{
    depth::Depth,
    footprint::Footprint,
    ink::{Ink, Inks, LIGHT_AREAS_MAX},
    sprite::Sprite,
};
use crate::{
    board::{Drawn, ElementId},
    drawing::{clip, hit, paper::Paper, theme::Theme},
    editor::{SeenBoard, Shown, View},
};
use bevy::{prelude::*, window::PrimaryWindow};
use std::collections::BTreeMap;

/// The cache draws this far beyond the window, in its pixels.
const MARGIN_PX: f32 = 512.0;

/// The light paper behind a picture, which may be transparent. A sheet has its own, so its entity only tells the cache when ink
/// changes its colour there.
#[derive(Component)]
pub struct LightArea(ElementId);

pub fn follow_theme(
    board: SeenBoard,
    shown: Res<Shown>,
    (view, paper, window): (Res<View>, Res<Paper>, Single<&Window, With<PrimaryWindow>>),
    (inks, mut materials): (Res<Inks>, ResMut<Assets<Ink>>),
    entities: Query<(Entity, &LightArea, &Transform)>,
    mut commands: Commands,
) {
    let is_dark = paper.ink_theme() == Theme::Dark;
    let sight = view.sight(window.size());
    let mut near: Vec<(ElementId, &Drawn)> = Vec::new();
    if is_dark {
        let all = shown.sheets(&board).chain(shown.pictures(&board)).map(|(id, record)| (id, &record.drawn));
        near.extend(all.filter(|(_, drawn)| hit::overlap(sight.inflate(MARGIN_PX / view.zoom), drawn.area.bounds())));
    }
    if near.len() > LIGHT_AREAS_MAX {
        let distance = |drawn: &Drawn| drawn.area.px().center().distance(sight.center());
        near.sort_by(|(_, one), (_, other)| distance(one).total_cmp(&distance(other)));
        near.truncate(LIGHT_AREAS_MAX);
    }

    let mut unused: BTreeMap<_, Vec<_>> = BTreeMap::new();
    // A picture is there twice while somebody drags a copy out of it.
    entities.iter().for_each(|(entity, area, place)| unused.entry(area.0).or_default().push((entity, *place)));
    let mut areas = Vec::new();
    for (id, drawn) in near {
        let visible = clip::visible_area(drawn);
        let middle = drawn.area.turn_point(visible.center());
        areas.push((Rect::from_center_size(middle, visible.size()), drawn.area.angle()));
        let place = Transform::from_xyz(middle.x, -middle.y, Depth::BEHIND_PICTURES.0)
            .with_rotation(Quat::from_rotation_z(-drawn.area.angle()))
            .with_scale(visible.size().extend(1.0));
        let footprint = Footprint { area: drawn.area.bounds(), triangles: 2 };
        match unused.get_mut(&id).filter(|_| !paper.is_changed()).and_then(Vec::pop) {
            Some((_, old)) if old == place => {}
            Some((entity, _)) => _ = commands.entity(entity).insert((place, footprint)),
            None => {
                let sprite = Sprite::from_color(paper.light().color());
                commands.spawn((LightArea(id), place, footprint)).insert_if(sprite, || drawn.sheet.is_none());
            }
        }
    }
    unused.into_values().flatten().for_each(|(entity, _)| commands.entity(entity).despawn());
    inks.set_theme(is_dark, &areas, &mut materials);
}
