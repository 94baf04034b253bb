//! An element on the board, with what commands can change about it.

#[cfg(test)]
use super::Stroke;
use super::{
    Appearance, Area, Binding, Connection, Content, Drawn, ElementId, Extras, FileFields, Groups, Ink, Layer, Level,
    Look, Mark, Picture, Placement, Route, Shape, Style, Text, Ties,
    drawn::{Kind, Origin},
    element::{Aspect, Property},
    sheets::{Pin, Pinning, Sheet},
    stored,
};
use bevy::ecs::query::ROQueryItem;
use bevy_quorum::{prelude::Blob, raft::LogIndex};

/// The components of an element.
pub type Components = (
    &'static ElementId,
    (Option<&'static Ink>, Option<&'static Shape>, Option<&'static Picture>),
    &'static Mark,
    (Option<&'static Placement>, Option<&'static Style>, Option<&'static Layer>, Option<&'static Text>),
    (Option<&'static Binding>, Option<&'static Blob>, Option<&'static FileFields>, Option<&'static Connection>),
    (Option<&'static Extras>, Option<&'static Sheet>, Option<&'static Pinning>),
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
    pub groups: Groups,
    /// The file of a picture, or the document of a sheet.
    pub file: Option<Blob>,
    /// What only an Excalidraw file needs.
    pub fields: Option<FileFields>,
    pub extras: Extras,
    /// What commands have stored about a line. [`Self::drawn`] has its ends where its shapes are.
    line: Option<Box<StoredLine>>,
    pinned: Option<Box<Pinned>>,
    writers: Writers,
    /// The number of the element's last change.
    pub(super) changed: u64,
    pub(super) hash: blake3::Hash,
}

#[derive(Clone, Debug)]
struct StoredLine {
    area: Area,
    /// The route with which it was added.
    route: Option<Box<Route>>,
    connection: Option<Connection>,
}

/// What commands have stored about an element on a sheet. [`Record::drawn`] has it where the sheet is.
#[derive(Clone, Debug)]
struct Pinned {
    pin: Pin,
    drawn: Drawn,
}

/// The last commands to change each property.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Writers {
    placed: LogIndex,
    styled: [LogIndex; Look::PARTS],
    layered: LogIndex,
    written: LogIndex,
    tied: [LogIndex; 3],
    pinned: LogIndex,
    /// An undo restores the writers, but leaves these two components, which count for the hash.
    has_placement_and_style: [bool; 2],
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
    pub connection: Option<&'a Connection>,
    pub extras: Option<&'a Extras>,
    pub sheet: Option<Sheet>,
    pub pinning: Pinning,
}

impl<'a> Parts<'a> {
    pub fn of(components: ROQueryItem<'a, '_, Components>) -> Option<Self> {
        let (id, originals, mark, (placement, style, layer, text), (binding, file, fields, connection), rest) =
            components;
        let (extras, sheet, pinning) = rest;
        let origin = Origin::of(originals)?;
        let (placement, style, layer, binding) = (placement.copied(), style.copied(), layer.copied(), binding.copied());
        Some(Self {
            id: *id,
            origin,
            mark: *mark,
            placement,
            style,
            layer,
            text,
            binding,
            file,
            fields,
            connection,
            extras,
            sheet: sheet.copied(),
            pinning: pinning.copied().unwrap_or_default(),
        })
    }

    /// Returns an element as it is added, without the optional parts.
    pub fn new(id: ElementId, origin: Origin<'a>) -> Self {
        let mark = Mark { shown: true, writer: origin.index() };
        let (placement, style, layer, text, binding, file, fields, connection, extras) = Default::default();
        Self {
            id,
            origin,
            mark,
            placement,
            style,
            layer,
            text,
            binding,
            file,
            fields,
            connection,
            extras,
            sheet: None,
            pinning: Pinning::default(),
        }
    }

    /// Hashes what commands have stored. Properties that an element doesn't use add nothing, so a stored board keeps its
    /// digest.
    fn hash(&self, drawn: &Drawn) -> blake3::Hash {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&self.id.0.to_le_bytes()).update(&self.origin.author().0.to_le_bytes());
        let (area, whole) = (self.placement.map(|placement| placement.area), self.style.map(|style| style.look));
        let (look, binding) = (whole.map(stored::Look::from), self.binding.unwrap_or_default());
        let mut parts = Vec::new();
        if area.is_some() || look.is_some() {
            parts.push(format!("{area:?} {look:?} {:?}", drawn.text));
        }
        parts.extend(drawn.route.as_ref().map(|route| format!("{route:?}")));
        parts.extend(Some(binding.ties()).filter(|ties| *ties != Ties::default()).map(|ties| format!("{ties:?}")));
        let more = (
            whole.filter(|_| whole != look.map(Look::from)),
            binding.groups.as_slice().get(1..).filter(|inner| !inner.is_empty()),
            drawn.frame,
            drawn.holds,
        );
        parts.extend((more != Default::default()).then(|| format!("{more:?}")));
        parts.extend(self.extras.into_iter().flat_map(Extras::chosen).map(|extra| format!("{extra:?}")));
        parts.extend(self.sheet.map(|sheet| format!("{sheet:?}")));
        parts.extend(self.pinning.pin.map(|pin| format!("{pin:?}")));
        parts.extend(self.file.map(|file| file.id().to_string()));
        // No separators are needed: a stroke's encoding marks its own end.
        match self.origin {
            Origin::Ink(ink) => drop(hasher.update(&ink.encoded)),
            Origin::Shape(shape) => drop(hasher.update(format!("{:?}", shape.kind).as_bytes())),
            Origin::Picture(picture) => parts.push(format!("{:?}", picture.area)),
        }
        hasher.update(parts.concat().as_bytes()).finalize()
    }

    fn writers(&self) -> Writers {
        let added = self.origin.index();
        Writers {
            placed: self.placement.map_or(added, |placement| placement.writer),
            styled: self.style.map(|style| style.writers).unwrap_or_default(),
            layered: self.layer.map_or(added, |layer| layer.writer),
            written: self.text.map_or(added, |text| text.writer),
            tied: self.binding.unwrap_or_default().writers,
            pinned: self.pinning.writer,
            has_placement_and_style: [self.placement.is_some(), self.style.is_some()],
        }
    }
}

impl Record {
    /// Returns `None` if the element can't be drawn.
    pub(super) fn new(parts: &Parts) -> Option<Self> {
        let Parts { origin, mark, placement, style, layer, text, binding, file, fields, connection, .. } = parts;
        let (area, look) = (placement.map(|placement| placement.area), style.map(|style| style.look));
        let text = text.and_then(|text| text.content.as_ref());
        let binding = binding.unwrap_or_default();
        let drawn = Drawn::new(*origin, Appearance { area, look, text, connection: *connection }).ok()?;
        let drawn = Drawn { frame: binding.frame, sheet: parts.sheet, ..drawn };
        let level = layer.map_or(Level::new(origin.index()), |layer| layer.level);
        let line = match origin {
            Origin::Shape(shape) if shape.kind.is_line() => Some(Box::new(StoredLine {
                area: drawn.area,
                route: shape.route.clone(),
                connection: connection.cloned(),
            })),
            _ => None,
        };
        let (file, fields, writers, hash) = (file.cloned(), fields.cloned(), parts.writers(), parts.hash(&drawn));
        let (ties, groups, extras) = (binding.ties(), binding.groups, parts.extras.cloned().unwrap_or_default());
        let mut record = Self {
            drawn,
            level,
            ties,
            groups,
            file,
            fields,
            extras,
            line,
            pinned: None,
            mark: *mark,
            writers,
            changed: 0,
            hash,
        };
        record.pin(parts.pinning.pin);
        Some(record)
    }

    fn pin(&mut self, pin: Option<Pin>) {
        // Sheets that followed each other could form a cycle.
        let pin = pin.filter(|_| self.drawn.sheet.is_none());
        self.drawn.lies_on = pin.map(|pin| pin.sheet);
        self.pinned = pin.map(|pin| Box::new(Pinned { pin, drawn: self.drawn.clone() }));
    }

    #[cfg(test)]
    pub fn of_stroke(stroke: &Stroke) -> Self {
        let ink = Ink::new(bevy_quorum::prelude::NodeId(1), LogIndex(1), stroke);
        Self::new(&Parts::new(ElementId(1), Origin::Ink(&ink))).expect("a stroke can be drawn")
    }

    /// Returns whether only the mark differs, if anything.
    pub(super) fn has_same_look(&self, parts: &Parts) -> bool {
        // Adopting a line doesn't change its writers. And on two branches, the same index stands for different commands.
        let text = parts.text.and_then(|text| text.content.as_ref());
        let has = |property: Property| self.property(property.aspect()).is_some_and(|(own, _)| own == property);
        self.writers == parts.writers()
            && self.drawn.text.as_ref() == text
            && parts.placement.is_none_or(|it| has(Property::Area(it.area)))
            && parts.style.is_none_or(|it| it.look == self.drawn.look)
            && parts.binding.unwrap_or_default() == self.binding()
            && parts.pinning.pin == self.pinned.as_ref().map(|it| it.pin)
            && self.drawn.sheet == parts.sheet
            && self.file.as_ref() == parts.file
            && self.extras == parts.extras.cloned().unwrap_or_default()
            && self.line.as_ref().is_none_or(|line| line.connection.as_ref() == parts.connection)
    }

    pub fn mark(&self) -> Mark {
        self.mark
    }

    pub(super) fn set_mark(&mut self, mark: Mark) {
        self.mark = mark;
    }

    /// Returns whether this is a line of a stored board that nobody has [adopted](super::Adopt).
    pub fn needs_adoption(&self) -> bool {
        self.is_shown() && self.line.as_ref().is_some_and(|line| line.connection.is_none())
    }

    /// Returns how the element looks beside the shapes, the frame and the sheet that `find` returns.
    pub fn aimed<'a>(&self, find: impl Fn(ElementId) -> Option<&'a Self>) -> Drawn {
        let mut drawn = self.stored().unwrap_or_else(|| self.without_sheet().clone());
        if let Some(Pinned { pin, .. }) = self.pinned.as_deref() {
            let sheet = find(pin.sheet).filter(|sheet| sheet.drawn.sheet.is_some());
            let area = pin.area_on(sheet.map_or(pin.seen, |sheet| sheet.drawn.area)).filter(|area| *area != drawn.area);
            drawn = area.and_then(|area| drawn.placed(area).ok()).filter(Drawn::is_affordable).unwrap_or(drawn);
        }
        // An end stays at an erased shape, but an erased frame hides nothing.
        drawn.aim(|id| find(id).map(|other| &other.drawn));
        drawn.clip.take_if(|_| !drawn.frame.and_then(&find).is_some_and(Self::is_shown));
        drawn
    }

    fn without_sheet(&self) -> &Drawn {
        self.pinned.as_ref().map_or(&self.drawn, |pinned| &pinned.drawn)
    }

    /// Returns a line as commands have stored it, or `None` if that is how it is drawn.
    fn stored(&self) -> Option<Drawn> {
        let line = self.line.as_ref()?;
        let route = line.connection.as_ref().and_then(|it| it.route.as_ref()).or(line.route.as_ref());
        let drawn = self.without_sheet();
        let is_same = line.area == drawn.area && route == drawn.route.as_ref();
        (!is_same).then(|| Drawn { route: route.cloned(), ..drawn.clone() }.placed(line.area).ok())?
    }

    /// Returns the element as it would look somewhere else. Returns `None` if it can't be drawn there.
    pub fn placed(&self, area: Area) -> Option<Self> {
        let line = self.line.clone().map(|line| Box::new(StoredLine { area, ..*line }));
        Some(Self { drawn: self.drawn.placed(area).ok()?, line, pinned: None, ..self.clone() })
    }

    /// Returns the element with another text, in the area that it needs. Returns `None` if it can't say that.
    pub fn rewritten(&self, text: Option<Content>, area: Area) -> Option<Self> {
        let drawn = self.drawn.saying(text)?;
        let drawn = if drawn.is_line() { drawn } else { drawn.placed(area).ok()? };
        let mut record = Self { drawn, ..self.clone() };
        // Only a line keeps its stored area.
        record.pin(self.pinned.as_ref().map(|pinned| pinned.pin).filter(|_| self.drawn.is_line()));
        Some(record)
    }

    /// Returns `false` if the element is erased.
    pub fn is_shown(&self) -> bool {
        self.mark.shown
    }

    pub fn is_picture(&self) -> bool {
        self.drawn.kind == Kind::Picture
    }

    /// Returns a property, and the command that last changed it. Strokes and pictures have no [`Aspect::Text`].
    pub fn property(&self, aspect: Aspect) -> Option<(Property, LogIndex)> {
        let Writers { placed, styled, layered, written, .. } = self.writers;
        Some(match aspect {
            Aspect::Shown => (Property::Shown(self.mark.shown), self.mark.writer),
            Aspect::Area => {
                (Property::Area(self.line.as_ref().map_or(self.without_sheet().area, |line| line.area)), placed)
            }
            Aspect::Look | Aspect::LookPart(_) => Style { look: self.drawn.look, writers: styled }.property(aspect)?,
            Aspect::Level => (Property::Level(self.level), layered),
            Aspect::Ties | Aspect::Group | Aspect::Groups | Aspect::Locked | Aspect::Frame => {
                self.binding().property(aspect)
            }
            Aspect::Hold(_) | Aspect::Route => {
                self.line.as_ref()?.connection.clone().unwrap_or_default().property(aspect)
            }
            Aspect::Link | Aspect::Crop => self.extras.property(aspect),
            Aspect::Pin => {
                (Property::Pin(self.pinned.as_ref().map(|pinned| Box::new(pinned.pin))), self.writers.pinned)
            }
            Aspect::Text if self.drawn.can_have_text() => (Property::Text(self.drawn.text.clone()), written),
            Aspect::Text | Aspect::Background => return None,
        })
    }

    fn binding(&self) -> Binding {
        Binding {
            groups: self.groups,
            is_locked: self.ties.is_locked,
            frame: self.drawn.frame,
            writers: self.writers.tied,
        }
    }

    /// Changes a property in a preview. Changes that can't be drawn have no effect, because the room will reject them.
    /// The caller [aims](Self::aimed) the element afterwards.
    pub fn set(&mut self, property: Property, writer: LogIndex) {
        let mut pin = self.pinned.take().map(|pinned| {
            self.drawn = pinned.drawn;
            pinned.pin
        });
        if let Property::Pin(new) = &property {
            pin = new.as_deref().copied();
        }
        self.set_stored(property, writer);
        self.pin(pin);
    }

    fn set_stored(&mut self, property: Property, writer: LogIndex) {
        let binding = self.binding();
        let Writers { placed, styled, layered, written, tied, pinned, .. } = &mut self.writers;
        match property {
            Property::Shown(shown) => self.mark = Mark { shown, writer },
            Property::Area(area) => {
                if let Ok(drawn) = self.drawn.placed(area) {
                    (self.drawn, *placed) = (drawn, writer);
                    self.line.iter_mut().for_each(|line| line.area = area);
                }
            }
            Property::Look(_) | Property::LookPart(_) => {
                let Style { look, writers } = Style { look: self.drawn.look, writers: *styled }.with(&property, writer);
                if let Ok(drawn) = self.drawn.styled(look) {
                    (self.drawn, *styled) = (drawn, writers);
                }
            }
            Property::Level(level) => (self.level, *layered) = (level, writer),
            Property::Ties(_) | Property::Group(_) | Property::Groups(_) | Property::Locked(_) | Property::Frame(_) => {
                let binding = binding.with(&property, writer);
                (self.ties, self.groups, self.drawn.frame, *tied) =
                    (binding.ties(), binding.groups, binding.frame, binding.writers);
            }
            Property::Hold(..) | Property::Route(_) => {
                let Some(line) = &mut self.line else { return };
                let connection = line.connection.take().unwrap_or_default().with(&property, writer);
                self.drawn.holds = connection.holds;
                line.connection = Some(connection);
            }
            Property::Link(_) | Property::Crop(_) => self.extras.set(property, writer),
            Property::Pin(_) => *pinned = writer,
            Property::Background(_) => {}
            Property::Text(text) => {
                if let Some(drawn) = self.drawn.saying(text) {
                    (self.drawn, *written) = (drawn, writer);
                }
            }
        }
    }
}
