//! What an element looks like, computed from its original and from what people changed about it.

use super::{
    Area, Content, Ink, Look, Picture, Pressure, Route, Shape, ShapeKind, Stroke, StrokeError, codec,
    cost::{COST_MAX, fill_cost, line_cost},
    stroke::{COORDINATE_MAX, Point, STEPS_PER_PX},
    text::LINE_HEIGHT,
};
use bevy::math::{Rect, Vec2};
use bevy_quorum::{prelude::NodeId, raft::LogIndex};
use std::{borrow::Cow, sync::Arc};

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
}

/// An element as it appears on the board.
#[derive(Clone, Debug, PartialEq)]
pub struct Drawn {
    pub kind: Kind,
    pub area: Area,
    pub look: Look,
    /// The element's line before its area is turned. Those of pictures and texts aren't drawn.
    pub line: Arc<Stroke>,
    /// What a text says, what is written inside a shape, or the name of a frame.
    pub text: Option<Content>,
    /// The bends and heads of an arrow, unless it is a plain one.
    pub route: Option<Box<Route>>,
}

impl Drawn {
    /// Applies what people changed to the original.
    pub fn new(origin: Origin, changed: Appearance) -> Result<Self, StrokeError> {
        let Appearance { area, look, text } = changed;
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
                Self::shape(*kind, area, look, text.cloned())?.along(route.clone())
            }
            Origin::Picture(picture) => Self::picture(area.unwrap_or(picture.area), look.unwrap_or(Look::PICTURE)),
        }
    }

    pub fn shape(kind: ShapeKind, area: Area, look: Look, text: Option<Content>) -> Result<Self, StrokeError> {
        if text.is_some() && !kind.can_have_text() || text.is_none() && kind == ShapeKind::Text {
            return Err(StrokeError::Malformed("a line with text, or a text without any"));
        }
        let look = Look { fill: look.fill.filter(|_| kind.is_closed()), ..look };
        Ok(Self { kind: Kind::Shape(kind), area, look, line: Arc::new(kind.outline(area, &look)?), text, route: None })
    }

    /// Returns the same arrow with a route, if there is one.
    pub fn along(self, route: Option<Box<Route>>) -> Result<Self, StrokeError> {
        let Some(route) = route else { return Ok(self) };
        if self.kind != Kind::Shape(ShapeKind::Arrow) || !route.is_valid() {
            return Err(StrokeError::Malformed("an invalid route, or a route without an arrow"));
        }
        Ok(Self { line: Arc::new(route.outline(self.area, &self.look)?), route: Some(route), ..self })
    }

    pub fn picture(area: Area, look: Look) -> Result<Self, StrokeError> {
        Ok(Self { kind: Kind::Picture, area, look, line: Arc::new(frame(area)?), text: None, route: None })
    }

    /// Returns an opaque stroke that isn't on the board yet.
    pub fn stroke(line: Stroke) -> Self {
        let look = Look::plain(line.color(), line.width_steps());
        Self {
            kind: Kind::Stroke,
            area: Area::around(line.grid()),
            look,
            line: Arc::new(line),
            text: None,
            route: None,
        }
    }

    /// Returns the same element with another opacity, in percent.
    pub fn with_opacity(self, opacity: u8) -> Self {
        Self { look: Look { opacity, ..self.look }, ..self }
    }

    /// Returns the approximate number of vertices that the element takes.
    pub fn cost(&self) -> u64 {
        self.outline_cost() + self.text.as_ref().map_or(0, Content::cost)
    }

    /// Returns the same without text.
    fn outline_cost(&self) -> u64 {
        match self.kind {
            Kind::Picture => Picture::COST,
            Kind::Shape(ShapeKind::Text) => 0,
            Kind::Stroke => self.line.cost(),
            Kind::Shape(_) => {
                let inside = self.look.fill.map_or(0, |_| fill_cost(self.line.grid()));
                line_cost(&self.line, self.look.line, self.look.is_sketchy) + inside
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
            Kind::Shape(kind) => match &self.route {
                Some(route) => route.outline(area, &self.look)?,
                None => kind.outline(area, &self.look)?,
            },
            Kind::Picture => frame(area)?,
        };
        Ok(Self { area, line: Arc::new(line), ..self.clone() })
    }

    /// Returns the same element with other colours or another width.
    pub fn styled(&self, look: Look) -> Result<Self, StrokeError> {
        match self.kind {
            Kind::Shape(kind) => Self::shape(kind, self.area, look, self.text.clone())?.along(self.route.clone()),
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
        // An arrow's heads and bends reach beyond its area.
        let arrow = (self.kind == Kind::Shape(ShapeKind::Arrow)).then(|| self.points()).into_iter().flatten();
        arrow.fold(self.area.bounds(), |bounds, point| bounds.union_point(point)).inflate(self.line.reach() + name)
    }

    /// Returns where the label of an arrow belongs if the arrow has this area, in pixels.
    pub fn middle_in(&self, area: Area) -> Vec2 {
        self.route.as_ref().map_or(area.px().center(), |route| area.turn_point(route.middle_in(area).px().into()))
    }

    /// Returns whether this is a line or an arrow.
    pub fn is_line(&self) -> bool {
        matches!(self.kind, Kind::Shape(kind) if kind.is_line())
    }

    pub fn is_frame(&self) -> bool {
        self.kind == Kind::Shape(ShapeKind::Frame)
    }

    /// Returns whether people can write in the element.
    pub fn can_have_text(&self) -> bool {
        matches!(self.kind, Kind::Shape(kind) if kind.can_have_text())
    }

    /// Returns the same element with another text. Returns `None` if it can't say that.
    pub fn saying(&self, text: Option<Content>) -> Option<Self> {
        let Kind::Shape(kind) = self.kind else { return None };
        Self::shape(kind, self.area, self.look, text).ok()?.along(self.route.clone()).ok()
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
