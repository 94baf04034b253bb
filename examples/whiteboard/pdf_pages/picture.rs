//! Packs pixels as a picture for a new document.

use lopdf::{Document, Object, ObjectId, Stream, dictionary};

/// The picture has been a JPEG file before, so little more may be lost.
const JPEG_QUALITY: u8 = 90;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Samples {
    Exact,
    Photo,
    /// Only the opacity counts. The page supplies the paint.
    Stencil,
}

#[derive(PartialEq, Eq, Hash)]
pub struct NewPicture {
    width: usize,
    height: usize,
    kind: Samples,
    is_grey: bool,
    /// A JPEG file for a photo, and otherwise a zlib stream.
    colors: Vec<u8>,
    /// A zlib stream, unless the picture is opaque.
    opacities: Option<Vec<u8>>,
}

impl NewPicture {
    /// The pixels aren't multiplied by their opacity.
    pub fn new(pixels: &[[u8; 4]], width: usize, mut kind: Samples) -> Self {
        let height = pixels.len() / width;
        if kind == Samples::Stencil {
            let byte =
                |eight: &[[u8; 4]]| eight.iter().zip(0..).map(|(it, bit)| u8::from(it[3] < 128) << (7 - bit)).sum();
            let bits: Vec<u8> = pixels.chunks(width).flat_map(|row| row.chunks(8).map(byte)).collect();
            return Self { width, height, kind, is_grey: true, colors: deflate(&bits), opacities: None };
        }
        let is_grey = pixels.iter().all(|[red, green, blue, _]| red == green && red == blue);
        let samples: Vec<u8> = pixels.iter().flat_map(|pixel| &pixel[..if is_grey { 1 } else { 3 }]).copied().collect();
        let photo = if kind == Samples::Photo { jpeg(&samples, width, height, is_grey) } else { None };
        if photo.is_none() {
            kind = Samples::Exact;
        }
        let opacities: Vec<u8> = pixels.iter().map(|pixel| pixel[3]).collect();
        let opacities = opacities.iter().any(|opacity| *opacity < u8::MAX).then(|| deflate(&opacities));
        Self { width, height, kind, is_grey, colors: photo.unwrap_or_else(|| deflate(&samples)), opacities }
    }

    pub fn add_to(&self, document: &mut Document) -> ObjectId {
        let filter = if self.kind == Samples::Photo { "DCTDecode" } else { "FlateDecode" };
        let mut picture = self.stream(&self.colors, filter, self.is_grey);
        if self.kind == Samples::Stencil {
            picture.dict.remove(b"ColorSpace");
            picture.dict.extend(&dictionary! { "ImageMask" => true, "BitsPerComponent" => 1 });
        }
        if let Some(opacities) = &self.opacities {
            picture.dict.set("SMask", Object::from(document.add_object(self.stream(opacities, "FlateDecode", true))));
        }
        document.add_object(picture)
    }

    fn stream(&self, packed: &[u8], filter: &str, is_grey: bool) -> Stream {
        let entries = dictionary! {
            "Type" => "XObject",
            "Subtype" => "Image",
            "Width" => self.width as i64,
            "Height" => self.height as i64,
            "ColorSpace" => if is_grey { "DeviceGray" } else { "DeviceRGB" },
            "BitsPerComponent" => 8,
            "Filter" => filter,
        };
        Stream::new(entries, packed.to_vec())
    }
}

/// Returns `None` if the picture is too large for that format.
fn jpeg(samples: &[u8], width: usize, height: usize, is_grey: bool) -> Option<Vec<u8>> {
    let mut file = Vec::new();
    let color_type = if is_grey { jpeg_encoder::ColorType::Luma } else { jpeg_encoder::ColorType::Rgb };
    let encoder = jpeg_encoder::Encoder::new(&mut file, JPEG_QUALITY);
    encoder.encode(samples, width.try_into().ok()?, height.try_into().ok()?, color_type).ok()?;
    Some(file)
}

fn deflate(bytes: &[u8]) -> Vec<u8> {
    let mut packed = Vec::new();
    let mut encoder = flate2::bufread::ZlibEncoder::new(bytes, flate2::Compression::default());
    std::io::copy(&mut encoder, &mut packed).expect("writing to memory can't fail");
    packed
}
