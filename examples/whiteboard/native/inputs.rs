//! Reads the files that the command line names, before any board is opened.

use super::{cli::Arguments, errors::Failure, export::Gaps};
use crate::{
    board::Stroke,
    editor::Opened,
    formats::{
        self, Contents, FILE_BYTES_MAX, OpenError, Scene,
        pdf::{Document, DocumentFile, Reader, page_warning},
    },
    platform::pdf_worker::{PdfError, messages::Drawing},
    transfer::{
        documents::DocumentQuestion,
        draw_queue::DrawQueue,
        pictures::{self, PictureQueue},
    },
};
use std::path::{Path, PathBuf};

const ONLY_A_PICTURE: &str = "a picture without a drawing inside; add it with --paste";

/// The size at which a page is drawn only to find out what it lacks.
const TRIAL_PX: u16 = 32;

pub struct Inputs {
    pub elements: DrawQueue,
    pub pictures: PictureQueue,
    pub opened: Opened,
    /// What the board can't show or keep of the opened file.
    pub warning: Option<String>,
    pub gaps: Gaps,
    /// A file for the window's panel of shapes.
    pub library: Option<Vec<u8>>,
}

impl Inputs {
    pub fn read(args: &Arguments) -> Result<Self, Failure> {
        let draw = |path: &PathBuf| strokes(path).map_err(|error| Failure::DrawFile { path: path.clone(), error });
        let paste =
            |path: &PathBuf| pictures::read(path).map_err(|error| Failure::Picture { path: path.clone(), error });
        let mut elements = DrawQueue::of_strokes(args.draw.as_ref().map(draw).transpose()?.unwrap_or_default());
        let pictures = args.paste.iter().map(paste).collect::<Result<_, _>>()?;
        let open = |path: &PathBuf| {
            scene(path, args, &mut elements).map_err(|error| Failure::Scene { path: path.clone(), error })
        };
        let (scene, library) = args.open.as_ref().map(open).transpose()?.unwrap_or_default();
        let (opened, warning) = (Opened(scene.bounds().filter(|_| !scene.is_document)), scene.warning());
        if let Some((path, warning)) = args.open.as_ref().zip(warning.as_ref()) {
            eprintln!("whiteboard: {}: {warning}", path.display());
        }
        let gaps = scene.losses.iter().filter(|(loss, _)| loss.is_gap()).map(|(loss, count)| loss.sentence(*count));
        let gaps = Gaps(gaps.collect());
        elements.add_scene(scene);
        Ok(Self { elements, pictures, opened, warning, gaps, library })
    }
}

/// Returns what goes onto the board, and what goes into the library. Scripts get a library's shapes side by side.
fn scene(path: &Path, args: &Arguments, queue: &mut DrawQueue) -> Result<(Scene, Option<Vec<u8>>), OpenError> {
    let file = formats::read_file(path, FILE_BYTES_MAX)?;
    let scene = match formats::open(&file) {
        Ok(Contents::Pdf) => bevy::tasks::block_on(pages(path, file, args, queue))?,
        Ok(_) if args.pages.is_some() => return Err(OpenError::OtherKind("not a PDF document; leave out --pages")),
        Ok(Contents::Library(_)) if !args.headless && !args.is_for_script() => {
            return Ok((Scene::default(), Some(file)));
        }
        Ok(Contents::Library(_)) => formats::read(&file)?,
        Err(OpenError::Library(_)) if args.headless || args.is_for_script() => formats::read(&file)?,
        Ok(Contents::Scene(scene)) => scene,
        Ok(Contents::Strokes(strokes)) => Scene::from_iter(strokes),

        Ok(Contents::Picture) => return Err(OpenError::OtherKind(ONLY_A_PICTURE)),
        Err(error) => return Err(error),
    };
    Ok((scene, None))
}

/// Returns no pages if the window first has to ask for their password.
async fn pages(path: &Path, file: Vec<u8>, args: &Arguments, queue: &mut DrawQueue) -> Result<Scene, OpenError> {
    let can_ask = !args.headless && !args.is_for_script();
    let file = DocumentFile {
        name: path.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        contents: file.into(),
        password: String::new(),
        pages: Some(args.pages.clone().unwrap_or_else(|| "1-".to_owned())),
    };
    let pages = match Document::open(file.clone()).await {
        Err(OpenError::Pdf(PdfError::NeedsPassword)) if can_ask => {
            queue.documents.ask(DocumentQuestion::Password(file));
            return Ok(Scene::default());
        }
        document => document?.take_listed(file.pages.as_deref()).await?,
    };
    let scene = if args.page_pictures {
        pages.without_comments().await?
    } else {
        if let Some(remark) = pages.remark() {
            eprintln!("whiteboard: {}: {remark}. With --page-pictures, they stay here.", path.display());
        }
        pages.into_scene()
    };
    // A window reports what a page lacks when it shows that page.
    if !can_ask {
        let mut reader = Reader::default();
        for (page, item) in (0..).zip(&scene.items) {
            let Some(file) = &item.document else { continue };
            let trial = Drawing { page, page_size: [TRIAL_PX.into(); 2], size: [TRIAL_PX; 2], ..Drawing::default() };
            if let Some(warning) = page_warning(item.drawn.name(), &reader.draw(file, trial).await) {
                eprintln!("whiteboard: {}: {warning}.", path.display());
            }
        }
    }
    Ok(scene)
}

fn strokes(path: &Path) -> Result<Vec<Stroke>, OpenError> {
    match formats::open(&formats::read_file(path, FILE_BYTES_MAX)?)? {
        Contents::Strokes(strokes) => Ok(strokes),
        Contents::Scene(_) | Contents::Library(_) | Contents::Pdf => {
            Err(OpenError::OtherKind("a drawing, not a list of strokes; add it with --open"))
        }
        Contents::Picture => Err(OpenError::OtherKind(ONLY_A_PICTURE)),
    }
}
