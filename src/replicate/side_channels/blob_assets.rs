//! Loads blobs as Bevy's assets.

use crate::{
    mutex::lock,
    replicate::RoomHandle,
    room::{BlobReply, BlobRequest, Request},
    wire::BlobId,
};
use bevy_app::prelude::*;
use bevy_asset::{
    AssetApp,
    io::{AssetReader, AssetReaderError, AssetSourceBuilder, PathStream, Reader, VecReader},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    future::poll_fn,
    io,
    path::Path,
    sync::{Arc, Mutex},
    task::{Poll, Waker},
};

/// The maximum width and height of a picture in pixels. Bevy decodes pictures of any size, although a kilobyte is
/// enough for one that needs more memory than anybody has, and exits if a graphics card can't handle one.
const PICTURE_SIDE_MAX: usize = 4_096;

/// Lets Bevy's `AssetServer` load [blobs](crate::state::Blob), with `blob.to_string()` as the asset's path. Add this
/// plugin before `DefaultPlugins`.
///
/// Pictures that are wider or higher than 4,096 pixels aren't loaded, because some graphics cards can't show them.
///
/// Needs the feature `assets`.
///
/// ```no_run
/// use bevy::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn show(added: On<Add<Blob>>, pictures: Query<&Blob>, assets: Res<AssetServer>, mut commands: Commands) -> Result {
///     let picture = assets.load(pictures.get(added.entity)?.to_string());
///     commands.entity(added.entity).insert(Sprite::from_image(picture));
///     Ok(())
/// }
///
/// App::new()
///     .add_plugins((BlobAssetPlugin, DefaultPlugins, QuorumPlugins))
///     .replicate::<Blob>()
///     .add_observer(show)
///     .run();
/// ```
pub struct BlobAssetPlugin;

impl Plugin for BlobAssetPlugin {
    /// # Panics
    /// Panics if Bevy's `AssetPlugin` has been added before, because it would ignore this source.
    fn build(&self, app: &mut App) {
        assert!(
            app.world().get_resource::<bevy_asset::AssetServer>().is_none(),
            "add `BlobAssetPlugin` before `DefaultPlugins`: app.add_plugins((BlobAssetPlugin, DefaultPlugins, …))"
        );
        let rooms = OpenRooms::default();
        app.insert_resource(rooms.clone());
        app.register_asset_source("blob", AssetSourceBuilder::new(move || Box::new(BlobReader(rooms.clone()))));
    }
}

/// The rooms whose blobs can be loaded.
#[derive(Resource, Clone, Default)]
pub(in crate::replicate) struct OpenRooms(Arc<Mutex<Vec<RoomHandle>>>);

impl OpenRooms {
    pub fn add(&self, room: RoomHandle) {
        self.forget_closed();
        lock(&self.0).push(room);
    }

    pub fn forget_closed(&self) {
        lock(&self.0).retain(|room| !room.is_closed());
    }
}

struct BlobReader(OpenRooms);

impl BlobReader {
    /// Waits for a blob from any room. Returns `None` if all rooms are closed before it arrives.
    async fn load(&self, blob: BlobId) -> Option<Bytes> {
        let answer = Arc::new(Mutex::new(Answer::default()));
        for room in lock(&self.0.0).iter() {
            let asked = Asked(answer.clone());
            lock(&answer).waiting += 1;
            let reply = BlobReply::Other(Box::new(move |bytes| lock(&asked.0).bytes = Some(bytes)));
            room.request(Request::Blob(BlobRequest::Load { blob, reply }));
        }
        poll_fn(|context| {
            let mut answer = lock(&answer);
            answer.waker = Some(context.waker().clone());
            match answer.bytes.take() {
                Some(bytes) => Poll::Ready(Some(bytes)),
                None if answer.waiting == 0 => Poll::Ready(None),
                None => Poll::Pending,
            }
        })
        .await
    }
}

/// The answer of several rooms.
#[derive(Default)]
struct Answer {
    bytes: Option<Bytes>,
    /// The number of rooms that may still answer.
    waiting: usize,
    waker: Option<Waker>,
}

/// A room that was asked. It is dropped once the room has answered or ended.
struct Asked(Arc<Mutex<Answer>>);

impl Drop for Asked {
    fn drop(&mut self) {
        let mut answer = lock(&self.0);
        answer.waiting -= 1;
        let waker = answer.waker.clone();
        drop(answer);
        waker.into_iter().for_each(Waker::wake);
    }
}

impl AssetReader for BlobReader {
    async fn read<'a>(&'a self, path: &'a Path) -> Result<impl Reader + 'a, AssetReaderError> {
        let not_found = || AssetReaderError::NotFound(path.to_owned());
        let id = path.file_stem().and_then(|name| name.to_str()?.parse().ok()).ok_or_else(not_found)?;
        let bytes = self.load(id).await.ok_or_else(not_found)?;
        let side = longest_side(&bytes);
        if side > PICTURE_SIDE_MAX {
            let reason = format!("this picture has a side of {side} pixels, but the limit is {PICTURE_SIDE_MAX}");
            return Err(io::Error::other(reason).into());
        }
        Ok(VecReader::new(bytes.into()))
    }

    async fn read_meta<'a>(&'a self, path: &'a Path) -> Result<impl Reader + 'a, AssetReaderError> {
        Err::<VecReader, _>(AssetReaderError::NotFound(path.to_owned()))
    }

    async fn read_directory<'a>(&'a self, path: &'a Path) -> Result<Box<PathStream>, AssetReaderError> {
        Err(AssetReaderError::NotFound(path.to_owned()))
    }

    async fn is_directory<'a>(&'a self, _: &'a Path) -> Result<bool, AssetReaderError> {
        Ok(false)
    }
}

/// Returns the longer side of a picture in pixels, or zero if the file isn't one.
fn longest_side(file: &[u8]) -> usize {
    if let Some(segments) = file.strip_prefix(b"\xff\xd8") {
        return longest_jpeg_side(segments);
    }
    let side = imagesize::blob_size(file).map_or(0, |size| size.width.max(size.height));
    side.max(longest_gif_frame_side(file).unwrap_or(0))
}

/// A GIF's first frame is decoded completely, even if it is larger than the picture.
fn longest_gif_frame_side(file: &[u8]) -> Option<usize> {
    let flags = file.strip_prefix(b"GIF")?.get(7)?;
    let palette_bytes = if flags & 0x80 == 0 { 0 } else { 6 << (flags & 7) };
    let mut rest = file.get(13 + palette_bytes..)?;
    while let [b'!', _, blocks @ ..] = rest {
        rest = blocks;
        while let length @ 1.. = *rest.split_off_first()? {
            rest = rest.get(usize::from(length)..)?;
        }
    }
    let (sides, _) = rest.strip_prefix(b",")?.get(4..8)?.as_chunks();
    sides.iter().map(|side| u16::from_le_bytes(*side).into()).max()
}

/// Decoders skip stray bytes between a JPEG file's segments. `imagesize` doesn't, so they could hide the size from it.
fn longest_jpeg_side(mut rest: &[u8]) -> usize {
    let number =
        |bytes: &[u8], at: usize| bytes.iter().skip(at).take(2).fold(0, |sum, byte| sum << 8 | usize::from(*byte));
    let (mut side, mut trusts_lengths) = (0, true);
    while let Some(start) = rest.windows(2).position(|marker| matches!(marker, [0xff, 1..=0xfe])) {
        let segment = &rest[start..];
        match segment[1] {
            // The pixels begin.
            0xda if trusts_lengths => break,
            // Decoders disagree about whether these markers have a length, so any later frame header may count.
            ..0xc0 | 0xd0..=0xd9 => trusts_lengths = false,
            // Tables.
            0xc4 | 0xc8 | 0xcc => {}
            0xc0..=0xcf => side = side.max(number(segment, 5)).max(number(segment, 7)),
            _ => {}
        }
        let length = if trusts_lengths { number(segment, 2) } else { 0 };
        rest = segment.get(2 + length..).unwrap_or_default();
    }
    side
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The header of a frame with 8,192 × 8 pixels.
    const FRAME: &[u8] = b"\xff\xc0\0\x0b\x08\0\x08\x20\0\x01\x01\x11\0";

    #[test]
    fn stray_bytes_do_not_hide_the_size_of_a_photo() {
        for stray in [&b""[..], b"\xff", b"junk", b"\xff\xd0", b"\xff\x01\xff\xda"] {
            assert_eq!(longest_side(&[b"\xff\xd8", stray, FRAME].concat()), 8_192, "{stray:?}");
        }
    }

    #[test]
    fn a_small_gif_does_not_hide_a_large_frame() {
        let (one_pixel, palette, comment) = (&b"GIF89a\x01\0\x01\0\x80\0\0"[..], b",,,,,,", b"!\xfe\x02,,\0");
        assert_eq!(longest_side(&[one_pixel, palette, comment, b",\0\0\0\0\x08\0\0\x20\0"].concat()), 8_192);
    }

    #[test]
    fn the_contents_of_a_comment_are_not_a_size() {
        assert_eq!(longest_side(&[b"\xff\xd8\xff\xfe\0\x0f", FRAME].concat()), 0);
    }
}
