//! Decodes and converts pictures in the native program. The functions are `async` to match those of pages.

use super::{Header, PHOTO_SIDE_MAX, PictureError, QUALITY, SIDE_MAX, check_shared, damaged};
use image::{DynamicImage, ImageBuffer, ImageFormat, Pixel, RgbImage, RgbaImage, imageops, metadata::Orientation};
use jpeg_encoder::ColorType;
use std::io::Cursor;
use zune_jpeg::{
    JpegDecoder, JpegScale,
    zune_core::{bytestream::ZCursor, colorspace::ColorSpace, options::DecoderOptions},
};

/// Returns an upright JPEG or PNG file without metadata.
pub(super) async fn convert(file: &[u8], header: &Header, side_max: u32) -> Result<Vec<u8>, PictureError> {
    let picture = match header.format {
        ImageFormat::Jpeg => upright_photo(file)?,
        ImageFormat::WebP => decode_webp(file)?,
        ImageFormat::Gif => decode_gif(file, header)?.into(),
        _ => image::load_from_memory(file).map_err(damaged)?,
    };
    let mut file = Cursor::new(Vec::new());
    if header.is_photo {
        let photo = scaled_down(picture.into_rgb8(), side_max);
        let encoder = jpeg_encoder::Encoder::new(&mut file, QUALITY);
        encoder.encode(&photo, photo.width() as u16, photo.height() as u16, ColorType::Rgb).map_err(damaged)?;
    } else {
        scaled_down(picture.into_rgba8(), side_max).write_to(&mut file, ImageFormat::Png).map_err(damaged)?;
    }
    Ok(file.into_inner())
}

/// Decodes a picture on the board.
pub async fn decode(file: &[u8]) -> Result<RgbaImage, PictureError> {
    if super::is_svg(file) {
        return super::svg_native::draw(file);
    }
    if check_shared(file)? == ImageFormat::Png {
        return Ok(image::load_from_memory(file).map_err(damaged)?.into_rgba8());
    }
    let options = DecoderOptions::default().set_max_width(SIDE_MAX as usize).set_max_height(SIDE_MAX as usize);
    let options = options.jpeg_set_out_colorspace(ColorSpace::RGBA);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(file), options);
    let pixels = decoder.decode().map_err(damaged)?;
    let (width, height) = decoder.dimensions().unwrap_or_default();
    RgbaImage::from_raw(width as u32, height as u32, pixels).ok_or_else(|| damaged("it is incomplete"))
}

/// Makes a picture smaller if one of its sides is too long.
fn scaled_down<P: Pixel<Subpixel = u8> + 'static>(
    picture: ImageBuffer<P, Vec<u8>>,
    side_max: u32,
) -> ImageBuffer<P, Vec<u8>> {
    let side = picture.width().max(picture.height());
    if side <= side_max {
        return picture;
    }
    let scaled = |length: u32| (u64::from(length) * u64::from(side_max) / u64::from(side)).max(1) as u32;
    imageops::thumbnail(&picture, scaled(picture.width()), scaled(picture.height()))
}

fn upright_photo(file: &[u8]) -> Result<DynamicImage, PictureError> {
    let options = DecoderOptions::default().jpeg_set_out_colorspace(ColorSpace::RGB);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(file), options);
    decoder.decode_headers().map_err(damaged)?;
    let orientation = decoder.exif().and_then(|exif| Orientation::from_exif_chunk(exif));
    let (pixels, (width, height)) = decode_smaller(&mut decoder)?;
    let picture = RgbImage::from_raw(width as u32, height as u32, pixels).ok_or_else(|| damaged("it is incomplete"))?;
    let mut picture = DynamicImage::from(picture);
    picture.apply_orientation(orientation.unwrap_or(Orientation::NoTransforms));
    Ok(picture)
}

/// Decodes about as many pixels as a photo may have. That takes less time than scaling it down afterwards.
fn decode_smaller(decoder: &mut JpegDecoder<ZCursor<&[u8]>>) -> Result<(Vec<u8>, (usize, usize)), PictureError> {
    let is_enough = |(width, height): &(usize, usize)| *width.max(height) >= PHOTO_SIDE_MAX as usize * 3 / 4;
    for scale in [JpegScale::Eighth, JpegScale::Quarter, JpegScale::Half] {
        if let Some(size) = decoder.scaled_dimensions(scale).filter(is_enough) {
            let mut pixels = vec![0; decoder.scaled_output_buffer_size(scale).unwrap_or_default()];
            decoder.decode_scaled_into(scale, &mut pixels).map_err(damaged)?;
            return Ok((pixels, size));
        }
    }
    let pixels = decoder.decode().map_err(damaged)?;
    Ok((pixels, decoder.dimensions().unwrap_or_default()))
}

/// Takes the first picture of an animation.
fn decode_webp(file: &[u8]) -> Result<DynamicImage, PictureError> {
    let mut decoder = image_webp::WebPDecoder::new(Cursor::new(file)).map_err(damaged)?;
    let (width, height) = decoder.dimensions();
    let mut pixels = vec![0; decoder.output_buffer_size().unwrap_or_default()];
    decoder.read_image(&mut pixels).map_err(damaged)?;
    let picture = if decoder.has_alpha() {
        RgbaImage::from_raw(width, height, pixels).map(DynamicImage::from)
    } else {
        RgbImage::from_raw(width, height, pixels).map(DynamicImage::from)
    };
    picture.ok_or_else(|| damaged("it is incomplete"))
}

/// Takes the first picture of an animation.
fn decode_gif(file: &[u8], header: &Header) -> Result<RgbaImage, PictureError> {
    let mut options = gif::DecodeOptions::new();
    options.set_color_output(gif::ColorOutput::RGBA);
    let mut decoder = options.read_info(file).map_err(damaged)?;
    let mut picture = RgbaImage::new(header.size.x, header.size.y);
    let frame = decoder.read_next_frame().map_err(damaged)?.ok_or_else(|| damaged("it is empty"))?;
    let (left, top) = (frame.left.into(), frame.top.into());
    let frame = RgbaImage::from_raw(frame.width.into(), frame.height.into(), frame.buffer.to_vec());
    imageops::replace(&mut picture, &frame.ok_or_else(|| damaged("it is incomplete"))?, left, top);
    Ok(picture)
}
