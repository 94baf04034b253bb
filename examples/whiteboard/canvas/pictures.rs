//! Draws the pictures in sight. The others aren't in memory, because a picture needs much more of it than its file.

use super::{
    Depths, Shown, View,
    depth::{Depth, is_new},
    footprint::Footprint,
    picture_loader::PictureLoader,
};
use crate::{
    board::{Board, Drawn, ElementId, FileFields, Picture},
    files::visible_part,
};
use bevy::{
    asset::LoadState,
    prelude::*,
    window::{PrimaryWindow, RequestRedraw},
};
use bevy_quorum::prelude::*;

/// No further pictures are loaded while those in sight have more pixels than this. Each pixel takes four bytes.
const PIXELS_MAX: f32 = 64e6;

/// The last part is there while the picture is in sight.
type Parts = (
    Entity,
    &'static ElementId,
    &'static Blob,
    Option<&'static FileFields>,
    Option<(&'static Sprite, &'static Transform)>,
);

pub fn draw_pictures(
    pictures: Query<Parts, With<Picture>>,
    rooms: Query<&Room>,
    (view, window): (Res<View>, Single<&Window, With<PrimaryWindow>>),
    (board, shown): (Res<Board>, Res<Shown>),
    (assets, images): (Res<AssetServer>, Res<Assets<Image>>),
    mut depths: ResMut<Depths>,
    mut commands: Commands,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    if pictures.is_empty() {
        return;
    }
    let sight = Rect::from_corners(view.corner, view.to_board(window.size()));
    let downloads = rooms.iter().flat_map(Room::downloads).map(|(blob, _)| blob).collect::<Vec<_>>();
    let record = |id: &ElementId| shown.get(&board, *id);
    let mut pictures: Vec<_> = pictures.iter().collect();
    pictures.sort_by_key(|(_, id, ..)| record(id).map(|record| (record.level, **id)));
    let (mut pixels, mut is_loading) = (0.0, false);
    for (entity, id, file, fields, sprite) in pictures {
        let record = record(id).filter(|record| !sight.intersect(record.drawn.area.bounds()).is_empty());
        match (sprite, record) {
            (Some(_), None) => drop(commands.entity(entity).remove::<(Sprite, Transform, Footprint)>()),
            (Some((old, old_place)), Some(record)) => {
                let Some(image) = images.get(&old.image) else {
                    is_loading |= !matches!(assets.load_state(&old.image), LoadState::Failed(_));
                    continue;
                };
                pixels += image.size_f32().element_product();
                let depth = if is_new(record.level) { Depth::new_element(0) } else { depths.of((record.level, *id)) };
                let rect = old.rect.or_else(|| Some(pixels_of(visible_part(fields?)?, image)));
                let (new, place, footprint) = placed(Sprite { rect, ..old.clone() }, &record.drawn, depth);
                if (new.custom_size, new.color, new.rect, place) != (old.custom_size, old.color, old.rect, *old_place) {
                    commands.entity(entity).insert((new, place, footprint));
                }
            }
            (None, Some(_)) if !is_loading && pixels < PIXELS_MAX && !downloads.contains(&file.id()) => {
                let image = assets.load(PictureLoader::path(file));
                commands.entity(entity).insert((Sprite::from_image(image), Footprint::NOWHERE));
                is_loading = true;
            }
            (None, _) => {}
        }
    }
    if is_loading {
        // Nothing else wakes the window when the picture is decoded.
        redraw.write(RequestRedraw);
    }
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
