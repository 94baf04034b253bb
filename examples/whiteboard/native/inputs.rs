//! Reads the files that the command line names, before any board is opened.

use super::{cli::Arguments, errors::Failure, export::Gaps};
use crate::{
    board::Stroke,
    editor::Opened,
    formats::{self, Contents, FILE_BYTES_MAX, OpenError, Scene},
    transfer::{
        draw_queue::DrawQueue,
        pictures::{self, PictureQueue},
    },
};
use std::path::{Path, PathBuf};

const ONLY_A_PICTURE: &str = "a picture without a drawing inside; add it with --paste";

pub struct Inputs {
    pub elements: DrawQueue,
    pub pictures: PictureQueue,
    pub opened: Opened,
    /// What the board can't show or keep of the opened file.
    pub warning: Option<String>,
    pub gaps: Gaps,
}

impl Inputs {
    pub fn read(args: &Arguments) -> Result<Self, Failure> {
        let draw = |path: &PathBuf| strokes(path).map_err(|error| Failure::DrawFile { path: path.clone(), error });
        let paste =
            |path: &PathBuf| pictures::read(path).map_err(|error| Failure::Picture { path: path.clone(), error });
        let open = |path: &PathBuf| scene(path).map_err(|error| Failure::Scene { path: path.clone(), error });
        let mut elements = DrawQueue::of_strokes(args.draw.as_ref().map(draw).transpose()?.unwrap_or_default());
        let pictures = args.paste.iter().map(paste).collect::<Result<_, _>>()?;
        let scene = args.open.as_ref().map(open).transpose()?.unwrap_or_default();
        let (opened, warning) = (Opened(scene.bounds()), scene.warning());
        if let Some((path, warning)) = args.open.as_ref().zip(warning.as_ref()) {
            eprintln!("whiteboard: {}: {warning}", path.display());
        }
        let gaps = scene.losses.iter().filter(|(loss, _)| loss.is_gap()).map(|(loss, count)| loss.sentence(*count));
        let gaps = Gaps(gaps.collect());
        elements.add_scene(scene);
        Ok(Self { elements, pictures, opened, warning, gaps })
    }
}

fn scene(path: &Path) -> Result<Scene, OpenError> {
    match formats::open(&formats::read_file(path, FILE_BYTES_MAX)?)? {
        Contents::Scene(scene) => Ok(scene),
        Contents::Strokes(strokes) => Ok(Scene::from_iter(strokes)),
        Contents::Picture => Err(OpenError::OtherKind(ONLY_A_PICTURE)),
    }
}

fn strokes(path: &Path) -> Result<Vec<Stroke>, OpenError> {
    match formats::open(&formats::read_file(path, FILE_BYTES_MAX)?)? {
        Contents::Strokes(strokes) => Ok(strokes),
        Contents::Scene(_) => Err(OpenError::OtherKind("a drawing, not a list of strokes; add it with --open")),
        Contents::Picture => Err(OpenError::OtherKind(ONLY_A_PICTURE)),
    }
}
