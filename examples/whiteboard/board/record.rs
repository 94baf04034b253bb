//! An element on the board, with what commands can change about it.

#[cfg(test)]
use super::Stroke;
use super::{
    Appearance, Area, Binding, Content, Drawn, ElementId, FileFields, Ink, Layer, Level, Look, Mark, Picture,
    Placement, Shape, Style, Text, Ties,
    drawn::{Kind, Origin},
    element::{Aspect, Property},
};
use bevy::ecs::query::ROQueryItem;
use bevy_quorum::{prelude::Blob, raft::LogIndex};

/// The components of an element.
pub type Components = (
    &'static ElementId,
    (Option<&'static Ink>, Option<&'static Shape>, Option<&'static Picture>),
    &'static Mark,
    (Option<&'static Placement>, Option<&'static Style>, Option<&'static Layer>, Option<&'static Text>),
    (Option<&'static Binding>, Option<&'static Blob>, Option<&'static FileFields>),
);

/// The place of a drawn element in the stack. Of two elements on the same level, the one with the lower id is below.
pub type Rank = (Level, ElementId);

#[derive(Clone, Debug)]
pub struct Record {
    pub drawn: Drawn,
    pub level: Level,
    mark: Mark,
    /// What the element is tied to.
    pub ties: Ties,
    /// The file of a picture.
    pub file: Option<Blob>,
    /// What only an Excalidraw file needs.
    pub fields: Option<FileFields>,
    writers: Writers,
    /// The number of the element's last change.
    pub(super) changed: u64,
    pub(super) hash: blake3::Hash,
}

/// The last commands to change each property.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Writers {
    placed: LogIndex,
    styled: [LogIndex; Look::PARTS],
    layered: LogIndex,
    written: LogIndex,
    tied: [LogIndex; 2],
}

/// Borrowed [`Components`].
#[derive(Clone, Copy)]
pub struct Parts<'a> {
    pub id: ElementId,
    pub origin: Origin<'a>,
    pub mark: Mark,
    pub placement: Option<Placement>,
    pub style: Option<Style>,
    pub layer: Option<Layer>,
    pub text: Option<&'a Text>,
    pub binding: Option<Binding>,
    pub file: Option<&'a Blob>,
    pub fields: Option<&'a FileFields>,
}

impl<'a> Parts<'a> {
    pub fn of(components: ROQueryItem<'a, '_, Components>) -> Option<Self> {
        let (id, originals, mark, (placement, style, layer, text), (binding, file, fields)) = components;
        let origin = Origin::of(originals)?;
        let (placement, style, layer, binding) = (placement.copied(), style.copied(), layer.copied(), binding.copied());
        Some(Self { id: *id, origin, mark: *mark, placement, style, layer, text, binding, file, fields })
    }

    /// Returns an element as it is added, without the optional parts.
    pub fn new(id: ElementId, origin: Origin<'a>) -> Self {
        let mark = Mark { shown: true, writer: origin.index() };
        let (placement, style, layer, text, binding, file, fields) = Default::default();
        Self { id, origin, mark, placement, style, layer, text, binding, file, fields }
    }

    fn writers(&self) -> Writers {
        let added = self.origin.index();
        Writers {
            placed: self.placement.map_or(added, |placement| placement.writer),
            styled: self.style.map(|style| style.writers).unwrap_or_default(),
            layered: self.layer.map_or(added, |layer| layer.writer),
            written: self.text.map_or(added, |text| text.writer),
            tied: self.binding.unwrap_or_default().writers,
        }
    }
}

impl Record {
    /// Returns `None` if the element can't be drawn.
    pub(super) fn new(parts: &Parts) -> Option<Self> {
        let Parts { id, origin, mark, placement, style, layer, text, binding, file, fields } = parts;
        let (area, look) = (placement.map(|placement| placement.area), style.map(|style| style.look));
        let text = text.and_then(|text| text.content.as_ref());
        let drawn = Drawn::new(*origin, Appearance { area, look, text }).ok()?;
        let level = layer.map_or(Level::new(origin.index()), |layer| layer.level);
        let mut hasher = blake3::Hasher::new();
        hasher.update(&id.0.to_le_bytes()).update(&origin.author().0.to_le_bytes());
        match origin {
            // No separators are needed: the encoding marks its own end, and the other parts have fixed lengths.
            Origin::Ink(ink) => drop(hasher.update(&ink.encoded)),
            Origin::Shape(shape) => drop(hasher.update(format!("{:?}", shape.kind).as_bytes())),
            Origin::Picture(_) => {}
        }
        if area.is_some() || look.is_some() {
            hasher.update(format!("{area:?} {look:?} {text:?}").as_bytes());
        }
        if let Some(route) = &drawn.route {
            hasher.update(format!("{route:?}").as_bytes());
        }
        let ties = binding.map(|binding| binding.ties).unwrap_or_default();
        if ties != Ties::default() {
            hasher.update(format!("{ties:?}").as_bytes());
        }
        let (file, fields, writers) = (file.cloned(), fields.cloned(), parts.writers());
        Some(Self { drawn, level, ties, file, fields, mark: *mark, writers, changed: 0, hash: hasher.finalize() })
    }

    #[cfg(test)]
    pub fn of_stroke(stroke: &Stroke) -> Self {
        let ink = Ink::new(bevy_quorum::prelude::NodeId(1), LogIndex(1), stroke);
        Self::new(&Parts::new(ElementId(1), Origin::Ink(&ink))).expect("a stroke can be drawn")
    }

    /// Returns whether only the mark differs, if anything.
    pub(super) fn has_same_look(&self, parts: &Parts) -> bool {
        self.writers == parts.writers()
    }

    pub fn mark(&self) -> Mark {
        self.mark
    }

    pub(super) fn set_mark(&mut self, mark: Mark) {
        self.mark = mark;
    }

    /// Returns the element as it would look somewhere else. Returns `None` if it can't be drawn there.
    pub fn placed(&self, area: Area) -> Option<Self> {
        Some(Self { drawn: self.drawn.placed(area).ok()?, ..self.clone() })
    }

    /// Returns the element with another text, in the area that it needs. Returns `None` if it can't say that.
    pub fn rewritten(&self, text: Option<Content>, area: Area) -> Option<Self> {
        let drawn = self.drawn.saying(text)?.placed(area).ok()?;
        Some(Self { drawn, ..self.clone() })
    }

    /// Returns `false` if the element is erased.
    pub fn is_shown(&self) -> bool {
        self.mark.shown
    }

    pub fn is_picture(&self) -> bool {
        self.drawn.kind == Kind::Picture
    }

    /// Returns a property, and the command that last changed it. Lines, strokes and pictures have no [`Aspect::Text`].
    pub fn property(&self, aspect: Aspect) -> Option<(Property, LogIndex)> {
        let Writers { placed, styled, layered, written, tied } = self.writers;
        Some(match aspect {
            Aspect::Shown => (Property::Shown(self.mark.shown), self.mark.writer),
            Aspect::Area => (Property::Area(self.drawn.area), placed),
            Aspect::Look | Aspect::LookPart(_) => Style { look: self.drawn.look, writers: styled }.property(aspect)?,
            Aspect::Level => (Property::Level(self.level), layered),
            Aspect::Ties | Aspect::Group | Aspect::Locked => {
                Binding { ties: self.ties, writers: tied }.property(aspect)
            }
            Aspect::Text if self.drawn.can_have_text() => (Property::Text(self.drawn.text.clone()), written),
            Aspect::Text => return None,
        })
    }

    /// Changes a property in a preview. Changes that can't be drawn have no effect, because the room will reject them.
    pub fn set(&mut self, property: Property, writer: LogIndex) {
        let Writers { placed, styled, layered, written, tied } = &mut self.writers;
        match property {
            Property::Shown(shown) => self.mark = Mark { shown, writer },
            Property::Area(area) => {
                if let Ok(drawn) = self.drawn.placed(area) {
                    (self.drawn, *placed) = (drawn, writer);
                }
            }
            Property::Look(_) | Property::LookPart(_) => {
                let Style { look, writers } = Style { look: self.drawn.look, writers: *styled }.with(&property, writer);
                if let Ok(drawn) = self.drawn.styled(look) {
                    (self.drawn, *styled) = (drawn, writers);
                }
            }
            Property::Level(level) => (self.level, *layered) = (level, writer),
            Property::Ties(_) | Property::Group(_) | Property::Locked(_) => {
                let Binding { ties, writers } = Binding { ties: self.ties, writers: *tied }.with(&property, writer);
                (self.ties, *tied) = (ties, writers);
            }
            Property::Text(text) => {
                if let Some(drawn) = self.drawn.saying(text) {
                    (self.drawn, *written) = (drawn, writer);
                }
            }
        }
    }
}
