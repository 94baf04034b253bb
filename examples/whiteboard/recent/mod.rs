//! The boards that this person has opened. Each has a card with names and a small picture, so that they find it again.

mod last_view;
#[cfg(not(target_arch = "wasm32"))]
mod on_disk;

#[cfg(target_arch = "wasm32")]
pub mod in_browser;

#[cfg(target_arch = "wasm32")]
use in_browser as store;
#[cfg(not(target_arch = "wasm32"))]
use on_disk as store;
#[cfg(not(target_arch = "wasm32"))]
pub use on_disk::{BoardFolder, card, last_opened};
pub use store::{Here, delete, list, place};

use crate::{
    board::{Board, Kind, Rgb, ShapeKind, Stroke, Title, Version, sheets::Sheet},
    drawing::font_size,
    editor::{CanvasSystems, Open, People, ToolSystems, View, loading::Loading, saving},
};
use bevy::prelude::*;
use bevy_quorum::{
    feed::WatchLink,
    prelude::*,
    saved::SaveStatus,
    wire::{ClusterId, InvitationError, OutdatedLink},
};
use serde::{Deserialize, Serialize};
use std::{borrow::Cow, time::Duration};
use web_time::{Instant, SystemTime};

/// How often the card of the open board is updated. Opening the list updates it, too.
const INTERVAL: Duration = Duration::from_secs(10);
/// So does a view that has rested for this long.
const VIEW_REST: Duration = Duration::from_secs(1);
/// The maximum number of names on a card.
const NAMES_MAX: usize = 3;
/// The maximum length of a title. Longer ones wouldn't fit on a card.
const TITLE_LETTERS_MAX: usize = 60;
/// A small picture shows this many of the latest strokes, with this many points each.
const LINES_MAX: usize = 120;
const POINTS_MAX: usize = 12;
/// The number of a stroke's points among which those are chosen.
const SAMPLES_MAX: usize = 64;

/// Returns the board that a link leads to. A link of the first release still finds a board that is stored here.
pub fn board_of(link: &str) -> Result<ClusterId, InvitationError> {
    if WatchLink::is_in(link) {
        // Watchers store nothing, so all broadcasts can have the same id.
        return link.parse::<WatchLink>().map(|_| ClusterId(default()));
    }
    link.parse::<OutdatedLink>().map(|link| link.cluster()).or_else(|_| Ok(link.parse::<Invitation>()?.cluster))
}

/// Whether the browser hasn't promised to keep this site's data.
#[derive(Resource, Default)]
pub struct MayBeDeleted(pub bool);

impl MayBeDeleted {
    pub const WARNING: &str =
        "This browser may delete your boards, for example when space runs out. Save important ones to files.";
}

/// A request to open another board.
#[derive(Message, Clone, Debug)]
pub struct OpenBoard(pub String);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Card {
    /// The board's folder, or on a page its link.
    pub place: String,
    /// The board's name, or else what its largest text says.
    #[serde(default)]
    pub title: Option<String>,
    /// Some of the other people.
    pub people: Vec<String>,
    /// Whether one of them is a member. A duplicate remembers only their names.
    #[serde(default)]
    pub is_shared: bool,
    #[serde(default)]
    pub is_saved_online: bool,
    /// When the board was last open, in seconds since 1970.
    pub opened: u64,
    pub lines: Vec<Line>,
    /// The opposite corners of pages and pictures, in the coordinates of the lines.
    #[serde(default)]
    pub pages: Vec<[(u8, u8); 2]>,
    #[serde(default)]
    pub view: Option<last_view::LastView>,
}

/// A stroke in the small picture. Its coordinates are fractions of the picture's longer side, in steps of 1/255.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Line {
    pub color: Rgb,
    pub points: Vec<(u8, u8)>,
}

/// Keeps the card of the open board up to date.
pub struct BoardsPlugin;

impl Plugin for BoardsPlugin {
    fn build(&self, app: &mut App) {
        // The tools open the list before the canvas is drawn, and its panel reads the cards in the same frame.
        app.add_message::<OpenBoard>()
            .init_resource::<MayBeDeleted>()
            .add_systems(Update, last_view::restore.after(ToolSystems::Choose).before(ToolSystems::Act))
            .add_systems(Update, remember.after(CanvasSystems::Draw));
    }
}

fn remember(
    rooms: Query<&Room>,
    save_status: Query<&SaveStatus>,
    (here, titles): (store::Here, Query<&Title>),
    (board, people, loading, open): (Res<Board>, Res<People>, Res<Loading>, Res<Open>),
    mut saved: Local<Option<(String, Option<Title>, Version, Instant)>>,
    view: Res<View>,
    mut moved_at: Local<Option<Instant>>,
    mut closings: MessageReader<bevy::window::WindowCloseRequested>,
) {
    let Some(room) = rooms.iter().next().filter(|room| loading.is_done() && !room.is_watcher()) else { return };
    let Some(place) = store::place(room, &here) else { return };
    let (name, opens_list) = (titles.iter().next(), open.is_changed() && *open == Open::Boards);
    let is_current = saved.as_ref().is_some_and(|(known, known_name, version, when)| {
        (known, known_name.as_ref()) == (&place, name) && (*version == board.version() || when.elapsed() < INTERVAL)
    });
    if view.is_changed() {
        *moved_at = Some(Instant::now());
    }
    let is_closing = closings.read().count() > 0;
    let has_moved = moved_at.take_if(|time| is_closing || time.elapsed() >= VIEW_REST).is_some();
    // Nobody looks for an empty board without a name.
    if is_current && !opens_list && !has_moved || board.is_empty() && name.is_none() {
        return;
    }
    let mut names = people.names_without(room.status().node);
    names.truncate(NAMES_MAX);
    let (lines, pages) = small_picture(&lines(&board), &pages(&board));
    let card = Card {
        place: place.clone(),
        is_saved_online: save_status.iter().copied().any(saving::is_on),
        is_shared: !names.is_empty() && room.status().voters.len() + room.status().learners.len() > 1,
        people: names,
        opened: now(),
        view: Some((*view).into()),
        title: name.map(|name| name.0.clone()).or_else(|| title(&board)),
        lines,
        pages,
    };
    if let Err(error) = store::save(&card) {
        warn!("can't add this board to the list of boards: {error}");
    }
    *saved = Some((place, name.cloned(), board.version(), Instant::now()));
}

fn now() -> u64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |time| time.as_secs())
}

/// Returns the name of the first document, or else the first line of the largest text.
fn title(board: &Board) -> Option<String> {
    let mut documents = board.shown().filter(|(_, record)| record.drawn.sheet.is_some());
    let document =
        documents.find_map(|(_, sheet)| Some(Sheet::split_name(sheet.drawn.name()).1).filter(|name| !name.is_empty()));
    let texts = board.shown().filter_map(|(_, record)| Some((font_size(&record.drawn)?, record.drawn.text.as_ref()?)));
    let largest = || Some(texts.reduce(|a, b| if b.0 > a.0 { b } else { a })?.1.as_str());
    Some(document.or_else(largest)?.trim().lines().next()?.chars().take(TITLE_LETTERS_MAX).collect())
}

/// Returns the areas of the latest pages and pictures.
fn pages(board: &Board) -> Vec<Rect> {
    let sheets = board.shown().filter(|(_, record)| record.drawn.sheet.is_some());
    let areas: Vec<Rect> = board.pictures().chain(sheets).map(|(_, record)| record.drawn.area.bounds()).collect();
    areas[areas.len().saturating_sub(LINES_MAX)..].to_vec()
}

/// Returns the lines of the latest elements, except for texts and pages.
fn lines(board: &Board) -> Vec<Cow<'_, Stroke>> {
    let drawn = board.shown().map(|(_, record)| &record.drawn);
    let drawn: Vec<_> =
        drawn.filter(|drawn| drawn.kind != Kind::Shape(ShapeKind::Text) && drawn.sheet.is_none()).collect();
    drawn[drawn.len().saturating_sub(LINES_MAX)..].iter().map(|drawn| drawn.turned_line()).collect()
}

/// Simplifies strokes, and fits them into one picture with the pages.
fn small_picture(strokes: &[Cow<'_, Stroke>], pages: &[Rect]) -> (Vec<Line>, Vec<[(u8, u8); 2]>) {
    let points = strokes.iter().flat_map(|stroke| stroke.points()).map(Vec2::from);
    let Some(area) =
        points.map(|point| Rect::from_corners(point, point)).chain(pages.iter().copied()).reduce(|a, b| a.union(b))
    else {
        return default();
    };
    let scale = 255.0 / area.size().max_element().max(1.0);
    let small = |point: Vec2| {
        let point = (point - area.min) * scale;
        (point.x.round() as u8, point.y.round() as u8)
    };
    let line =
        |stroke: &Stroke| Line { color: stroke.color(), points: corners(stroke).into_iter().map(small).collect() };
    (
        strokes.iter().map(|stroke| line(stroke)).collect(),
        pages.iter().map(|page| [page.min, page.max].map(small)).collect(),
    )
}

/// Returns the points that matter most for a stroke's shape, with Visvalingam's algorithm.
fn corners(stroke: &Stroke) -> Vec<Vec2> {
    let step = stroke.grid().len().div_ceil(SAMPLES_MAX - 1).max(1);
    let mut points: Vec<_> = stroke.points().step_by(step).chain(stroke.points().last()).map(Vec2::from).collect();
    while points.len() > POINTS_MAX {
        let areas = points.windows(3).map(|three| (three[0] - three[1]).perp_dot(three[2] - three[1]).abs());
        let flattest = (1..).zip(areas).min_by(|a, b| a.1.total_cmp(&b.1));
        points.remove(flattest.expect("there are more than two points").0);
    }
    points
}

impl Card {
    /// Returns the board's name or largest text, or who else is there.
    pub fn title(&self) -> String {
        if let Some(title) = &self.title {
            return title.clone();
        }
        match &self.people[..] {
            [] => "Only you".to_owned(),
            [one] => format!("With {one}"),
            [others @ .., last] => format!("With {} and {last}", others.join(", ")),
        }
    }

    /// Returns when the board was last open.
    pub fn age(&self) -> String {
        match now().saturating_sub(self.opened) / (24 * 60 * 60) {
            0 => "in the last 24 hours".to_owned(),
            1 => "1 day ago".to_owned(),
            days => format!("{days} days ago"),
        }
    }
}

pub fn newest_first(mut cards: Vec<Card>) -> Vec<Card> {
    cards.sort_by(|a, b| b.opened.cmp(&a.opened).then_with(|| a.place.cmp(&b.place)));
    cards
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_small_picture_shows_the_whole_drawing_in_its_colors() {
        assert!(small_picture(&[], &[]).0.is_empty());
        let long = (0..=500).map(|x| (x as f32 * 2.0 - 300.0, 0.0));
        let strokes = [Stroke::new([9, 0, 0], 2.0, long), Stroke::new([0, 9, 0], 2.0, [(0.0, 500.0)])];
        let strokes = strokes.map(Result::unwrap);
        let (lines, _) = small_picture(&strokes.map(Cow::Owned), &[]);
        assert!(lines[0].points.len() <= POINTS_MAX + 1, "{}", lines[0].points.len());
        assert_eq!((lines[0].points[0], *lines[0].points.last().unwrap()), ((0, 0), (255, 0)));
        assert_eq!((lines[1].color, lines[1].points[0]), ([0, 9, 0], (77, 128)));
    }

    #[test]
    fn the_title_names_the_others() {
        let title = |people: &[&str]| {
            Card { people: people.iter().map(|name| (*name).to_owned()).collect(), ..Card::default() }.title()
        };
        assert_eq!(title(&[]), "Only you");
        assert_eq!(title(&["Ada"]), "With Ada");
        assert_eq!(title(&["Ada", "Bob", "Cy"]), "With Ada, Bob and Cy");
    }
}
