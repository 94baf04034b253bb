//! Draws the pictures in sight. The others aren't in memory, because a picture needs much more of it than its file.

use super::{
    Depths,
    depth::Depth,
    footprint::Footprint,
    picture_loader::{PictureLoader, WHOLE_PX},
    sprite::Sprite,
    uncommitted::Uncommitted,
};
use crate::editor::SeenBoard;
use crate::{
    board::{Board, Crop, Drawn, ElementId, FileFields, Record},
    drawing::{bounds, clip},
    editor::{Shown, View},
    formats::shown_part,
};
use bevy::{
    asset::LoadState,
    prelude::*,
    window::{PrimaryWindow, RequestRedraw},
};
use bevy_quorum::{blobs::BlobId, prelude::*};
use std::collections::BTreeMap;

/// No further pictures are loaded while those in sight have more pixels than this. Each pixel takes four bytes.
const PIXELS_MAX: f32 = 64e6;
/// With more pictures in sight, each is loaded only as large as the screen shows it.
const WHOLE_PICTURES_MAX: usize = 15;

/// The sprite of a picture in sight. It stays the same when the room commits the picture.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SpriteOf {
    id: ElementId,
    /// Somebody else could take the ID of a waiting picture for another one.
    file: BlobId,
    /// A picture is in sight twice while somebody drags a copy out of it.
    is_copy: bool,
}

/// The part of its file that a picture shows, as shares of the width and height. Reading it takes too long for each frame.
#[derive(Component, Clone)]
pub struct Part(Rect, Option<FileFields>, Option<Crop>);

impl Part {
    fn of(record: &Record) -> Self {
        Self(shown_part(record), record.fields.clone(), record.extras.crop)
    }
}

/// The pixels of a picture, which gets its [`Sprite`] once they are loaded.
#[derive(Component)]
pub struct Pixels {
    /// See [`PictureLoader::size_for`].
    size: usize,
    image: Handle<Image>,
}

pub fn draw_pictures(
    sprites: Query<(&SpriteOf, (Entity, &Part, &Pixels, Option<(&Sprite, &Transform)>))>,
    rooms: Query<&Room>,
    (view, window): (Res<View>, Single<&Window, With<PrimaryWindow>>),
    (board, shown, uncommitted): (SeenBoard, Res<Shown>, Res<Uncommitted>),
    (assets, images): (Res<AssetServer>, Res<Assets<Image>>),
    mut depths: ResMut<Depths>,
    mut commands: Commands,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let sight = Rect::from_corners(view.corner, view.to_board(window.size()));
    let downloads = rooms.iter().flat_map(Room::downloads).map(|(blob, _)| blob).collect::<Vec<_>>();
    let mut sprites: BTreeMap<_, _> = sprites.iter().collect();
    let (mut pixels, mut is_loading) = (0.0, false);
    let pictures = in_sight(sight, &board, &shown);
    let is_crowded = pictures.len() > WHOLE_PICTURES_MAX;
    for (of @ SpriteOf { id, .. }, record) in pictures {
        let Some(file) = &record.file else { continue };
        let side_px = |part: Rect| match is_crowded {
            true => {
                ((record.drawn.area.px().size() / part.size()).max_element() * view.zoom * window.scale_factor()) as u32
            }
            false => WHOLE_PX,
        };
        let load = |side_px| Pixels {
            size: PictureLoader::size_for(side_px),
            image: assets.load(PictureLoader::path(file, side_px)),
        };
        let may_load = !is_loading && pixels < PIXELS_MAX && !downloads.contains(&file.id());
        let Some((entity, part, Pixels { size, image: latest }, old)) = sprites.remove(&of) else {
            if may_load {
                let part = Part::of(record);
                commands.spawn((of, load(side_px(part.0)), part, Footprint::NOWHERE));
                is_loading = true;
            }
            continue;
        };
        if !images.contains(latest) {
            is_loading |= !matches!(assets.load_state(latest), LoadState::Failed(_));
        } else if *size != PictureLoader::size_for(side_px(part.0)) && !is_loading {
            commands.entity(entity).insert(load(side_px(part.0)));
            is_loading = true;
        }
        // The sprite keeps its pixels until those of another size have arrived.
        let mut handles = [Some(latest), old.and_then(|(sprite, _)| sprite.image.as_ref())].into_iter().flatten();
        let Some((handle, image)) = handles.find_map(|handle| Some((handle, images.get(handle)?))) else { continue };
        pixels += image.size_f32().element_product();
        let depth = uncommitted.pictures.get(&id).copied().unwrap_or_else(|| depths.of((record.level, id)));
        let mut visible = part.0;
        // The fields come in a later command than the picture.
        if part.1 != record.fields || part.2 != record.extras.crop {
            let part = Part::of(record);
            visible = part.0;
            commands.entity(entity).insert(part);
        }
        let sprite = Sprite { part: visible, ..Sprite::from_image(handle.clone()) };
        let (new, place, footprint) = placed(sprite, &record.drawn, depth);
        if old != Some((&new, &place)) {
            commands.entity(entity).insert((place, footprint)).insert_if_neq(new);
        }
    }
    sprites.into_values().for_each(|(entity, ..)| commands.entity(entity).despawn());
    if is_loading {
        // Nothing else wakes the window when the picture is decoded.
        redraw.write(RequestRedraw);
    }
}

/// Returns the pictures in a part of the board, from bottom to top.
fn in_sight<'a>(sight: Rect, board: &'a Board, shown: &'a Shown) -> Vec<(SpriteOf, &'a Record)> {
    let pictures = shown.pictures(board).filter(|(_, record)| !sight.intersect(record.drawn.area.bounds()).is_empty());
    let mut pictures: Vec<_> = pictures.collect();
    pictures.sort_by_key(|(id, record)| (record.level, *id));
    let mut previous = None;
    let sprites = pictures.into_iter().filter_map(|(id, record)| {
        Some((SpriteOf { id, file: record.file.as_ref()?.id(), is_copy: previous.replace(id) == Some(id) }, record))
    });
    sprites.collect()
}

/// Gives a sprite the place, size and opacity of its element, and crops it to its frame.
fn placed(sprite: Sprite, drawn: &Drawn, depth: Depth) -> (Sprite, Transform, Footprint) {
    let (Drawn { area, look, .. }, visible) = (drawn, clip::visible_area(drawn));
    let (middle, (from, to)) = (area.turn_point(visible.center()), area.corners());
    // A negative scale mirrors the picture.
    let place = Transform::from_xyz(middle.x, -middle.y, depth.0)
        .with_rotation(Quat::from_rotation_z(-area.angle()))
        .with_scale(((to - from).signum() * visible.size()).extend(1.0));
    let share = |at: Vec2| sprite.part.min + (at - from) / (to - from) * sprite.part.size();
    let part = Rect::from_corners(share(visible.min), share(visible.max));
    let color = sprite.color.with_alpha(look.opacity());
    let footprint = Footprint { area: bounds(drawn), triangles: 2 };
    (Sprite { part, color, ..sprite }, place, footprint)
}
