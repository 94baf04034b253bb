//! Draws a part of a page, and finds out what is missing from it.

use crate::{
    annotations,
    messages::{Answer, Drawing, Gap},
    notes,
    open::Refusal,
    text,
};
use bytes::Bytes;
use hayro::{
    RenderCache, RenderSettings,
    hayro_interpret::{InterpreterSettings, InterpreterWarning, TransformExt, font::FontData},
    hayro_syntax::{Pdf, page::Page},
    kurbo::Affine,
    vello_cpu::{Pixmap, RasterizerSettings, RenderContext, Resources, TargetInit, color::palette::css::WHITE},
};
use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
};

/// A page that takes more space as PNG probably has photos.
const PNG_BYTES_MAX: usize = 500_000;
const JPEG_QUALITY: u8 = 80;

struct Pixels(Pixmap);

impl AsRef<[u8]> for Pixels {
    fn as_ref(&self) -> &[u8] {
        self.0.data_as_u8_slice()
    }
}

pub fn draw(document: &Pdf, drawing: &Drawing) -> Result<Answer, Refusal> {
    let page = crate::page(document, drawing.page)?;
    let lacks_fonts = Arc::new(AtomicBool::new(false));
    let (sender, warnings) = mpsc::channel();
    let fallback_font = drawing.fallback_font.clone().map(|font| Arc::new(font) as FontData);
    let noted = lacks_fonts.clone();
    let settings = InterpreterSettings {
        font_resolver: Arc::new(move |query| {
            noted.store(true, Ordering::Relaxed);
            Some(text::resolve_font(query, fallback_font.as_ref()))
        }),
        warning_sink: Arc::new(move |warning| _ = sender.send(warning)),
        ..Default::default()
    };
    let picture = render(page, drawing.size, to_pixels(page, drawing), &settings);

    let mut gaps: BTreeSet<_> = warnings.try_iter().filter_map(gap_of).collect();
    gaps.extend(annotations::has_undrawable(page).then_some(Gap::Mark));
    if lacks_fonts.load(Ordering::Relaxed) {
        let reading = text::read(page);
        if drawing.fallback_font.is_none() && !reading.fallback_letters.is_empty() {
            return Ok(Answer::NeedsFont(reading.fallback_letters));
        }
        gaps.extend(reading.lacks_letters.then_some(Gap::Letters));
    }

    let bytes = if drawing.is_packed {
        pack(&picture).ok_or(Refusal::damaged_page(drawing.page))?.into()
    } else {
        Bytes::from_owner(Pixels(picture))
    };
    Ok(Answer::Picture { bytes, gaps, notes: notes::read(document, page) })
}

fn to_pixels(page: &Page, drawing: &Drawing) -> Affine {
    let (page_width, page_height) = page.render_dimensions();
    let [left, top] = drawing.corner.map(f64::from);
    let [width, height] = drawing.page_size.map(f64::from);
    Affine::translate((-left, -top))
        * Affine::scale_non_uniform(width / f64::from(page_width), height / f64::from(page_height))
        * page.initial_transform(true).to_kurbo()
}

pub fn render(page: &Page, size: [u16; 2], transform: Affine, settings: &InterpreterSettings) -> Pixmap {
    let mut context = RenderContext::new(size[0], size[1]);
    hayro::render_into(page, &RenderCache::new(), settings, &RenderSettings::default(), &mut context, transform);
    context.flush();
    let mut picture = Pixmap::new(context.width(), context.height());
    let on_paper = RasterizerSettings { target_init: TargetInit::Clear(WHITE), ..Default::default() };
    context.render_with(&mut picture, &mut Resources::default(), on_paper);
    picture
}

fn gap_of(warning: InterpreterWarning) -> Option<Gap> {
    match warning {
        InterpreterWarning::UnsupportedFont => Some(Gap::Letters),
        // An empty checkbox causes this too. `annotations` knows which ones matter.
        InterpreterWarning::UnresolvedAnnotationAppearance => None,
        _ => Some(Gap::Picture),
    }
}

/// Returns a PNG or JPEG file with an opaque picture.
fn pack(picture: &Pixmap) -> Option<Vec<u8>> {
    let pixels: Vec<[u8; 3]> = picture.data().iter().map(|pixel| [pixel.r, pixel.g, pixel.b]).collect();
    let mut exact = Vec::new();
    let mut encoder = png::Encoder::new(&mut exact, picture.width().into(), picture.height().into());
    encoder.set_color(png::ColorType::Rgb);
    encoder.set_deflate_compression(png::DeflateCompression::Level(2));
    // Letters repeat exactly, and a filter would hide that from the compression.
    encoder.set_filter(png::Filter::NoFilter);
    encoder.write_header().ok()?.write_image_data(pixels.as_flattened()).ok()?;
    if exact.len() <= PNG_BYTES_MAX {
        return Some(exact);
    }
    let mut photo = Vec::new();
    let encoder = jpeg_encoder::Encoder::new(&mut photo, JPEG_QUALITY);
    encoder.encode(pixels.as_flattened(), picture.width(), picture.height(), jpeg_encoder::ColorType::Rgb).ok()?;
    Some(if photo.len() < exact.len() { photo } else { exact })
}
