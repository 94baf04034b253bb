//! What an element looks like, computed from its original and from what people changed about it.

use super::{
    Area, Bends, Connection, Content, ElementId, FillStyle, Head, Holds, Ink, Look, Picture, Pressure, Route, Shape,
    ShapeKind, Stroke, StrokeError, codec,
    cost::{COST_MAX, fill_cost, line_cost},
    sheets::Sheet,
    stroke::{COORDINATE_MAX, Point, STEPS_PER_PX},
    text::LINE_HEIGHT,
};
use bevy::math::{Rect, Vec2};
use bevy_quorum::{prelude::NodeId, raft::LogIndex};
use std::{borrow::Cow, sync::Arc};

/// How far a head that isn't part of the line reaches from its end, in board pixels.
const HEAD_PX: f32 = 20.0;
/// How much larger than [`Content::size_at_most`] a text can be in Excalidraw's fonts.
const EXCALIDRAW_SIZE: f32 = 1.15;
/// The approximate number of vertices of hatching.
const HATCHING_COST: u64 = 1_500;

/// What an element was when it was added.
#[derive(Clone, Copy)]
pub enum Origin<'a> {
    Ink(&'a Ink),
    Shape(&'a Shape),
    Picture(&'a Picture),
}

impl<'a> Origin<'a> {
    /// Returns the one component that the element has.
    pub fn of(components: (Option<&'a Ink>, Option<&'a Shape>, Option<&'a Picture>)) -> Option<Self> {
        match components {
            (Some(ink), ..) => Some(Self::Ink(ink)),
            (_, Some(shape), _) => Some(Self::Shape(shape)),
            (.., Some(picture)) => Some(Self::Picture(picture)),
            _ => None,
        }
    }

    pub fn author(self) -> NodeId {
        match self {
            Self::Ink(ink) => ink.author,
            Self::Shape(shape) => shape.author,
            Self::Picture(picture) => picture.author,
        }
    }

    /// Returns the log index of the command that added the element.
    pub fn index(self) -> LogIndex {
        match self {
            Self::Ink(ink) => ink.index,
            Self::Shape(shape) => shape.index,
            Self::Picture(picture) => picture.index,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    Stroke,
    Shape(ShapeKind),
    Picture,
}

impl Kind {
    /// Returns the name that scripts see.
    pub fn name(self) -> &'static str {
        match self {
            Self::Stroke => "stroke",
            Self::Shape(ShapeKind::Rectangle) => "rectangle",
            Self::Shape(ShapeKind::Ellipse) => "ellipse",
            Self::Shape(ShapeKind::Diamond) => "diamond",
            Self::Shape(ShapeKind::Line) => "line",
            Self::Shape(ShapeKind::Arrow) => "arrow",
            Self::Shape(ShapeKind::Text) => "text",
            Self::Shape(ShapeKind::Frame) => "frame",
            Self::Shape(ShapeKind::Polygon) => "polygon",
            Self::Picture => "picture",
        }
    }
}

/// What people can change about an element's appearance. Strokes and pictures lack what nobody has changed.
#[derive(Clone, Copy, Default)]
pub struct Appearance<'a> {
    pub area: Option<Area>,
    pub look: Option<Look>,
    pub text: Option<&'a Content>,
    pub connection: Option<&'a Connection>,
}

/// An element as it appears on the board.
#[derive(Clone, Debug, PartialEq)]
pub struct Drawn {
    pub kind: Kind,
    pub area: Area,
    pub look: Look,
    /// The element's line before its area is turned. Those of pictures and texts aren't drawn.
    pub line: Arc<Stroke>,
    /// What a text says, the label of a shape or a line, or the name of a frame.
    pub text: Option<Content>,
    /// The bends and heads of a line or an arrow, unless it is a plain one, or the corners of a polygon.
    pub route: Option<Box<Route>>,
    /// The shapes that the ends of a line are bound to.
    pub holds: Holds,
    /// How far the label of a line is from its middle, in board pixels.
    pub label_offset: Vec2,
    /// The frame that hides what sticks out of it, and its area if something does.
    pub frame: Option<ElementId>,
    pub clip: Option<Area>,
    /// What makes a frame the page of a document.
    pub sheet: Option<Sheet>,
    /// The sheet that the element is pinned to.
    pub lies_on: Option<ElementId>,
}

impl Drawn {
    /// Applies what people changed to the original.
    pub fn new(origin: Origin, changed: Appearance) -> Result<Self, StrokeError> {
        let Appearance { area, look, text, connection } = changed;
        match origin {
            Origin::Ink(ink) => {
                // The command's handler has checked the stroke.
                let mut line = codec::decode_trusted(&ink.encoded)?;
                if let Some(look) = look {
                    line = line.with_look(&look)?;
                }
                let mut drawn = Self::stroke(line).with_opacity(look.map_or(100, |look| look.opacity));
                if let Some(area) = area {
                    drawn = drawn.placed(area)?;
                }
                Ok(drawn)
            }
            Origin::Shape(Shape { kind, route, .. }) => {
                let (area, look) = area.zip(look).ok_or(StrokeError::Malformed("a shape without a place"))?;
                let Connection { holds, route: changed, label_offset: (x, y), .. } =
                    connection.cloned().unwrap_or_default();
                let drawn = Self::shape(*kind, area, look, text.cloned())?.along(changed.or_else(|| route.clone()))?;
                Ok(Self { holds, label_offset: Vec2::new(x.into(), y.into()) / STEPS_PER_PX, ..drawn })
            }
            Origin::Picture(picture) => Self::picture(area.unwrap_or(picture.area), look.unwrap_or(Look::PICTURE)),
        }
    }

    pub fn shape(kind: ShapeKind, area: Area, look: Look, text: Option<Content>) -> Result<Self, StrokeError> {
        if text.is_none() && kind == ShapeKind::Text {
            return Err(StrokeError::Malformed("a text without letters"));
        }
        let look = Look { fill: look.fill.filter(|_| kind.is_closed()), ..look };
        Ok(Self { text, ..Self::plain(Kind::Shape(kind), area, look, outline(kind, area, &look, None)?) })
    }

    fn plain(kind: Kind, area: Area, look: Look, line: Stroke) -> Self {
        let (text, route, holds, label_offset, frame, clip) = Default::default();
        Self {
            kind,
            area,
            look,
            line: Arc::new(line),
            text,
            route,
            holds,
            label_offset,
            frame,
            clip,
            sheet: None,
            lies_on: None,
        }
    }

    /// Returns the same line or polygon with a route, if there is one.
    pub fn along(self, route: Option<Box<Route>>) -> Result<Self, StrokeError> {
        let Some(route) = route else { return Ok(self) };
        if !(self.is_line() || self.kind == Kind::Shape(ShapeKind::Polygon)) || !route.is_valid() {
            return Err(StrokeError::Malformed("an invalid route, or a route without a line"));
        }
        let area = self.area;
        Self { route: Some(route), ..self }.placed(area)
    }

    pub fn picture(area: Area, look: Look) -> Result<Self, StrokeError> {
        Ok(Self::plain(Kind::Picture, area, look, frame(area)?))
    }

    /// Returns an opaque stroke that isn't on the board yet.
    pub fn stroke(line: Stroke) -> Self {
        let look = Look::plain(line.color(), line.width_steps());
        Self::plain(Kind::Stroke, Area::around(line.grid()), look, line)
    }

    /// Returns the same element with another opacity, in percent.
    pub fn with_opacity(self, opacity: u8) -> Self {
        Self { look: Look { opacity, ..self.look }, ..self }
    }

    /// Returns the approximate number of vertices that the element takes.
    pub fn cost(&self) -> u64 {
        self.outline_cost() + self.text.as_ref().map_or(0, Content::cost) * self.look.shown_typeface().cost_factor()
    }

    /// Returns the same without text.
    fn outline_cost(&self) -> u64 {
        match self.kind {
            Kind::Picture => Picture::COST.into(),
            Kind::Shape(ShapeKind::Text) => 0,
            Kind::Stroke => self.line.cost(),
            Kind::Shape(_) => {
                let inside = self.look.fill.map_or(0, |_| fill_cost(self.line.grid()));
                let is_hatched = self.look.fill.is_some() && self.look.fill_style != FillStyle::Solid;
                line_cost(&self.line, self.look.line, self.look.is_sketchy)
                    + inside
                    + HATCHING_COST * u64::from(is_hatched)
            }
        }
    }

    /// Returns whether the board accepts the element. Texts and pictures have a maximum size instead.
    pub fn is_affordable(&self) -> bool {
        self.kind == Kind::Picture || self.outline_cost() <= COST_MAX
    }

    /// Returns the same element in another place, or with another size.
    pub fn placed(&self, area: Area) -> Result<Self, StrokeError> {
        let line = match self.kind {
            Kind::Stroke => self.line.moved(self.area, area)?,
            Kind::Shape(kind) => outline(kind, area, &self.look, self.route.as_deref())?,
            Kind::Picture => frame(area)?,
        };
        Ok(Self { area, line: Arc::new(line), ..self.clone() })
    }

    /// Returns the same element with other colours or another width.
    pub fn styled(&self, look: Look) -> Result<Self, StrokeError> {
        match self.kind {
            Kind::Shape(kind) => {
                Self { look: Look { fill: look.fill.filter(|_| kind.is_closed()), ..look }, ..self.clone() }
                    .placed(self.area)
            }
            Kind::Stroke => Ok(Self { look, line: Arc::new(self.line.with_look(&look)?), ..self.clone() }),
            Kind::Picture => Ok(Self { look, ..self.clone() }),
        }
    }

    /// Returns the points of the element's line as they lie on the board, in pixels.
    pub fn points(&self) -> impl Iterator<Item = Vec2> + '_ {
        self.line.points().map(|point| self.area.turn_point(point.into()))
    }

    /// Returns the element's line as it lies on the board. What lies beyond the board's edge is moved there.
    pub fn turned_line(&self) -> Cow<'_, Stroke> {
        if self.area.turn == 0 {
            return Cow::Borrowed(&*self.line);
        }
        let edge = COORDINATE_MAX as f32 / STEPS_PER_PX;
        let points = self.points().map(|point| point.clamp(Vec2::splat(-edge), Vec2::splat(edge)));
        let pressures = self.line.pressures().iter().copied().chain(std::iter::repeat(Pressure::EVEN));
        let presses = points.map(|point| (point.x, point.y)).zip(pressures);
        let line = Stroke::pressed(self.line.color(), self.line.width(), presses);
        Cow::Owned(line.expect("a turned stroke is a stroke"))
    }

    /// Returns a rectangle around the element, with the width of its line and space for a frame's name.
    pub fn bounds(&self) -> Rect {
        let name = if self.is_frame() && self.text.is_some() { LINE_HEIGHT * self.look.text_px() } else { 0.0 };
        // Heads and bends reach beyond the area.
        let beyond = (self.kind == Kind::Shape(ShapeKind::Arrow) || self.route.is_some()).then(|| self.points());
        let mut bounds = beyond.into_iter().flatten().fold(self.area.bounds(), |all, point| all.union_point(point));
        for (head, end) in self.heads().into_iter().zip(self.area.ends()) {
            if !matches!(head, Head::None | Head::Arrow) {
                bounds =
                    bounds.union(Rect::from_center_half_size(end, Vec2::splat(HEAD_PX + 2.0 * self.look.width_px())));
            }
        }
        if let Some(label) = self.text.as_ref().filter(|_| self.is_line()) {
            let mut size = label.size_at_most() * self.look.text_px();
            if self.look.shown_typeface().is_excalidraws() {
                let (whole, width) = (size * EXCALIDRAW_SIZE, self.label_width_max());
                // Of two broken lines in a row, one is at least half full.
                size =
                    if whole.x <= width { whole } else { Vec2::new(width, whole.y * (2.0 * whole.x / width).ceil()) };
            }
            bounds = bounds.union(Rect::from_center_size(self.label_center(), size));
        }
        bounds.inflate(self.line.reach() + name)
    }

    /// Returns the rectangle around the element's area, and around the bends of a line.
    pub fn extent(&self) -> Rect {
        let bends = (self.is_line() && self.route.is_some()).then(|| self.corners());
        bends.into_iter().flatten().fold(self.area.bounds(), |all, bend| all.union_point(bend))
    }

    /// Returns at which width the label of a line breaks, in board pixels.
    pub fn label_width_max(&self) -> f32 {
        match self.look.shown_typeface().is_excalidraws() {
            true => (0.7 * self.extent().width()).max(11.0 * self.look.text_px()),
            false => f32::INFINITY,
        }
    }

    /// Returns what an arrow has at its start and at its tip.
    pub fn heads(&self) -> [Head; 2] {
        match self.kind {
            Kind::Shape(kind) => heads(kind, &self.look, self.route.as_deref()),
            _ => [Head::None; 2],
        }
    }

    pub fn bends(&self) -> Bends {
        self.look.bends.or(self.route.as_ref().map(|route| route.bends)).unwrap_or(Bends::Sharp)
    }

    /// Returns the route of a line, with the bends that somebody has chosen.
    pub fn route_or_straight(&self) -> Cow<'_, Route> {
        chosen_route(self.area, &self.look, self.route.as_deref())
    }

    /// Returns the ends and bends of a line, or the corners of a polygon, as they lie on the board. There are at least two.
    pub fn corners(&self) -> Vec<Vec2> {
        let route = self.route_or_straight();
        let is_polygon = self.kind == Kind::Shape(ShapeKind::Polygon);
        let points = if is_polygon { route.corners_in(self.area) } else { route.points_in(self.area) };
        points.into_iter().map(|point| self.area.turn_point(point.px().into())).collect()
    }

    /// Returns where the middle of a line's label lies on the board, in pixels.
    pub fn label_center(&self) -> Vec2 {
        self.middle_in(self.area) + self.label_offset
    }

    /// Returns the same element for copies of the shapes and the frame that it names. Those without a copy are dropped.
    pub fn renumbered(mut self, copy: impl Fn(ElementId) -> Option<ElementId>) -> Self {
        self.holds = self.holds.map(|hold| Some(super::Hold { shape: copy(hold?.shape)?, ..hold? }));
        self.lies_on = self.lies_on.and_then(&copy);
        self.frame = self.frame.and_then(copy);
        self
    }

    /// Returns the elements on which this one's appearance depends.
    pub fn leaders(&self) -> impl Iterator<Item = ElementId> + use<> {
        self.holds.into_iter().flatten().map(|hold| hold.shape).chain(self.frame).chain(self.lies_on)
    }

    /// Returns where the label of an arrow belongs if the arrow has this area, in pixels.
    pub fn middle_in(&self, area: Area) -> Vec2 {
        if self.route.is_none() {
            return area.px().center();
        }
        area.turn_point(self.route_or_straight().middle_in(area).px().into())
    }

    /// Returns whether this is a line or an arrow.
    pub fn is_line(&self) -> bool {
        matches!(self.kind, Kind::Shape(kind) if kind.is_line())
    }

    /// Returns whether this is a stroke with the highlighter's width and opacity.
    pub fn is_highlight(&self) -> bool {
        let Look { width, opacity, .. } = Look::highlighter(self.look.color);
        self.kind == Kind::Stroke && self.look.width == width && self.look.opacity == opacity
    }

    pub fn is_frame(&self) -> bool {
        self.kind == Kind::Shape(ShapeKind::Frame)
    }

    /// Returns what to call a frame.
    pub fn name(&self) -> &str {
        self.text.as_ref().map_or("Unnamed", Content::as_str)
    }

    /// Returns whether people can write in the element.
    pub fn can_have_text(&self) -> bool {
        matches!(self.kind, Kind::Shape(_))
    }

    /// Returns the same element with another text. Returns `None` if it can't say that.
    pub fn saying(&self, text: Option<Content>) -> Option<Self> {
        let Kind::Shape(kind) = self.kind else { return None };
        (text.is_some() || kind != ShapeKind::Text).then(|| Self { text, ..self.clone() })
    }

    /// Returns whether the whole area belongs to the element, and not only its line.
    pub fn is_solid(&self) -> bool {
        matches!(self.kind, Kind::Picture | Kind::Shape(ShapeKind::Text))
    }
}

/// The thinnest line around the area of a picture.
fn frame(area: Area) -> Result<Stroke, StrokeError> {
    if !Picture::is_valid_area(area) {
        return Err(StrokeError::Malformed("a picture that is too small or too large"));
    }
    let Area { x, y, width, height, .. } = area;
    let corners = [(x, y), (x + width, y), (x + width, y + height), (x, y + height), (x, y)];
    Stroke::from_grid([0; 3], 1, corners.map(|(x, y)| Point { x, y }).into(), Vec::new())
}

fn heads(kind: ShapeKind, look: &Look, route: Option<&Route>) -> [Head; 2] {
    let [start, tip] =
        route.map_or([false, true], |route| route.heads).map(|has| if has { Head::Arrow } else { Head::None });
    if kind == ShapeKind::Arrow {
        [look.start_head.unwrap_or(start), look.end_head.unwrap_or(tip)]
    } else {
        [Head::None; 2]
    }
}

fn chosen_route<'a>(area: Area, look: &Look, route: Option<&'a Route>) -> Cow<'a, Route> {
    let straight = || {
        let points = vec![Point { x: area.x, y: area.y }, Point { x: area.x + area.width, y: area.y + area.height }];
        Cow::Owned(Route { points, bends: Bends::Sharp, heads: [false, true], gaps_px: [0; 2] })
    };
    let mut route = route.map_or_else(straight, Cow::Borrowed);
    if let Some(bends) = look.bends.filter(|bends| *bends != route.bends) {
        route.to_mut().bends = bends;
    }
    route
}

/// Returns the line that draws a shape. Of an arrow's heads, it has only the usual open ones.
fn outline(kind: ShapeKind, area: Area, look: &Look, route: Option<&Route>) -> Result<Stroke, StrokeError> {
    let is_plain = route.is_none() && (look.start_head, look.end_head, look.bends) == (None, None, None);
    match kind {
        ShapeKind::Polygon if route.is_some() => chosen_route(area, look, route).closed_outline(area, look),
        ShapeKind::Line | ShapeKind::Arrow if !is_plain => {
            let heads = heads(kind, look, route).map(|head| head == Head::Arrow);
            Route { heads, ..chosen_route(area, look, route).into_owned() }.outline(area, look)
        }
        _ => kind.outline(area, look),
    }
}
