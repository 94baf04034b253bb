//! Draws the pictures in sight. The others aren't in memory, because a picture needs much more of it than its file.

use super::{Depths, depth::Depth, footprint::Footprint, picture_loader::PictureLoader, uncommitted::Uncommitted};
use crate::editor::SeenBoard;
use crate::{
    board::{Board, Drawn, ElementId, Record},
    editor::{Shown, View},
    formats::visible_part,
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

/// The sprite of a picture in sight. It stays the same when the room commits the picture.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SpriteOf {
    id: ElementId,
    /// Somebody else could take the ID of a waiting picture for another one.
    file: BlobId,
    /// A picture is in sight twice while somebody drags a copy out of it.
    is_copy: bool,
}

pub fn draw_pictures(
    sprites: Query<(Entity, &SpriteOf, &Sprite, &Transform)>,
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
    let mut sprites: BTreeMap<_, _> =
        sprites.iter().map(|(entity, of, sprite, place)| (*of, (entity, sprite, place))).collect();
    let (mut pixels, mut is_loading) = (0.0, false);
    for (of @ SpriteOf { id, .. }, record) in in_sight(sight, &board, &shown) {
        let Some((entity, old, old_place)) = sprites.remove(&of) else {
            let may_load = !is_loading && pixels < PIXELS_MAX;
            if let Some(file) = record.file.as_ref().filter(|file| may_load && !downloads.contains(&file.id())) {
                let image = assets.load(PictureLoader::path(file));
                commands.spawn((of, Sprite::from_image(image), Footprint::NOWHERE));
                is_loading = true;
            }
            continue;
        };
        let Some(image) = images.get(&old.image) else {
            is_loading |= !matches!(assets.load_state(&old.image), LoadState::Failed(_));
            continue;
        };
        pixels += image.size_f32().element_product();
        let depth = uncommitted.pictures.get(&id).copied().unwrap_or_else(|| depths.of((record.level, id)));
        let rect = old.rect.or_else(|| Some(pixels_of(visible_part(record.fields.as_ref()?)?, image)));
        let (new, place, footprint) = placed(Sprite { rect, ..old.clone() }, &record.drawn, depth);
        if (new.custom_size, new.color, new.rect, place) != (old.custom_size, old.color, old.rect, *old_place) {
            commands.entity(entity).insert((new, place, footprint));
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

/// Gives a sprite the place, size and opacity of its element.
fn placed(sprite: Sprite, Drawn { area, look, .. }: &Drawn, depth: Depth) -> (Sprite, Transform, Footprint) {
    // A negative scale mirrors the picture.
    let side = |length: i32| if length < 0 { -1.0 } else { 1.0 };
    let place = Transform::from_xyz(area.px().center().x, -area.px().center().y, depth.0)
        .with_rotation(Quat::from_rotation_z(-area.angle()))
        .with_scale(Vec3::new(side(area.width), side(area.height), 1.0));
    let sprite =
        Sprite { custom_size: Some(area.px().size()), color: Color::WHITE.with_alpha(look.opacity()), ..sprite };
    (sprite, place, Footprint { area: area.bounds(), triangles: 2 })
}

/// Returns a part of an image in pixels. It is given as shares of the image's width and height.
fn pixels_of(part: Rect, image: &Image) -> Rect {
    Rect::from_corners(part.min * image.size_f32(), part.max * image.size_f32())
}
