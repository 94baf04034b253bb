//! Puts the links and crops that people have chosen among an element's kept fields. Files and copies find them there.

use super::kept::{VALUES, visible_part};
use crate::{
    board::{ADDRESS_BYTES_MAX, Crop, FIELDS_BYTES_MAX, FileFields, Record},
    formats::{
        json::{self, Object},
        picture_file,
    },
};
use bevy::math::Rect;

/// The fields of a crop. They alternate between both axes.
const CROP: [&str; 6] = ["x", "y", "width", "height", "naturalWidth", "naturalHeight"];

/// Returns the fields that an element would have if its file had given it its extras.
pub fn fields_of(Record { fields, extras, .. }: &Record) -> Option<FileFields> {
    let link = extras.link.as_deref().map(|link| ("link", json::to_json(Some(link).filter(|link| !link.is_empty()))));
    let crop = extras.crop.map(|Crop([x, y, width, height])| {
        ("crop", crop([x, y, width, height, Crop::STEPS, Crop::STEPS].map(f64::from)))
    });
    link.into_iter().chain(crop).fold(fields.clone(), |fields, (name, value)| {
        with_value(fields.as_ref().map_or("", FileFields::as_str), name, value).try_into().ok().or(fields)
    })
}

/// Fails if an element's fields are too full for any link and crop.
pub fn check_space_for_extras(record: &Record) -> Result<(), &'static str> {
    // Escapes can double a link's length.
    let needed = record.fields.as_ref().map_or(0, |fields| fields.as_str().len()) + 3 * ADDRESS_BYTES_MAX;
    (needed <= FIELDS_BYTES_MAX).then_some(()).ok_or("its file has given it too much other data")
}

/// Returns which part of its file a picture shows, as shares of the width and height.
pub fn shown_part(picture: &Record) -> Rect {
    fields_of(picture).as_ref().and_then(visible_part).unwrap_or(Rect::new(0.0, 0.0, 1.0, 1.0))
}

/// Returns the fields for a picture whose file has only what its crop has shown.
pub fn without_crop(fields: &FileFields) -> Option<FileFields> {
    with_value(fields.as_str(), "crop", "null".to_owned()).try_into().ok()
}

/// Excalidraw needs a crop in the pixels of the picture's file, which the board doesn't know.
pub fn measure_crop(element: &mut Object, file: &[u8]) {
    let (steps, given) = (f64::from(Crop::STEPS), CROP.map(|name| element.object("crop").number(name).unwrap_or(0.0)));
    if given[4..] == [steps; 2]
        && let Some(size) = picture_file::size(file)
    {
        element.set_json("crop", crop(std::array::from_fn(|at| given[at] * f64::from(size[at % 2]) / steps)));
    }
}

fn crop(numbers: [f64; 6]) -> String {
    let mut crop = Object::default();
    CROP.into_iter().zip(numbers).for_each(|(name, number)| crop.set(name, number));
    crop.to_json()
}

pub fn with_value(fields: &str, name: &str, value: String) -> String {
    if let Ok([element, label @ ..]) = json::list(fields, 2).as_deref() {
        // The fields have the `earlier` form.
        let mut element = Object::parse(element).unwrap_or_default();
        element.set_json(name, format!("[{value}]"));
        return format!("[{}]", [&[&*element.to_json()], label].concat().join(","));
    }
    let mut kept = Object::parse(fields).unwrap_or_default();
    let mut values = kept.object(VALUES);
    values.set_json(name, value);
    let values = values.to_json();
    kept.set_json(VALUES, values);
    kept.to_json()
}
