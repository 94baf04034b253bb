//! What the panel offers, and in which order.

use super::{Panel, arrange::ACTIONS, buttons, samples::Sample};
use crate::{
    board::{Align, Bends, FillStyle, Head, LineStyle, LookChange, STEPS_PER_PX, Typeface, steps},
    drawing::theme::{OPACITIES, PALETTE, QUICK_COLORS, WIDTHS},
    editor::{Command, Open, Question, Tool},
    panels::{
        controls, toolbar,
        widgets::{self, ButtonState},
    },
    tools::TEXT_SIZES,
};
use bevy_egui::egui::Ui;

/// The most buttons in a row.
const COLUMNS: usize = 6;

const LINES: [(LineStyle, &str); 3] =
    [(LineStyle::Solid, "Solid"), (LineStyle::Dashed, "Dashed"), (LineStyle::Dotted, "Dotted")];
const TYPEFACES: [(Typeface, &str); 3] =
    [(Typeface::Sans, "Plain"), (Typeface::Hand, "Handwriting"), (Typeface::Mono, "Fixed width")];
const FILL_STYLES: [(FillStyle, &str); 4] = [
    (FillStyle::Solid, "Solid"),
    (FillStyle::Hachure, "Hatched"),
    (FillStyle::CrossHatch, "Cross-hatched"),
    (FillStyle::Zigzag, "Zigzag"),
];
const ACROSS: [(Align, &str); 3] = [(Align::Start, "Left"), (Align::Middle, "Centre"), (Align::End, "Right")];
const DOWN: [(Align, &str); 3] = [(Align::Start, "Top"), (Align::Middle, "Middle"), (Align::End, "Bottom")];
const BENDS: [(Bends, &str); 3] = [(Bends::Sharp, "Straight"), (Bends::Curved, "Curved"), (Bends::Elbows, "Elbow")];
const HEADS: [(Head, &str); 12] = [
    (Head::None, "None"),
    (Head::Arrow, "Arrow"),
    (Head::Triangle, "Triangle"),
    (Head::HollowTriangle, "Hollow triangle"),
    (Head::Dot, "Dot"),
    (Head::Circle, "Circle"),
    (Head::Diamond, "Diamond"),
    (Head::HollowDiamond, "Hollow diamond"),
    (Head::Bar, "Bar"),
    (Head::One, "One"),
    (Head::Many, "Many"),
    (Head::OneOrMany, "One or many"),
];

/// A button: what it changes, and its name.
type Offer = (LookChange, &'static str);

fn offers<T: Copy>(values: &[(T, &'static str)], change: impl Fn(T) -> LookChange) -> Vec<Offer> {
    values.iter().map(|&(value, name)| (change(value), name)).collect()
}

impl Panel {
    /// Shows what people need most often, in six buttons.
    pub(super) fn phone_row(&mut self, ui: &mut Ui) {
        controls::section(ui, None);
        if let Tool::Shape(chosen) = self.tool {
            for (kind, face) in toolbar::shapes() {
                let state = if kind == chosen { ButtonState::Selected } else { ButtonState::Enabled };
                if widgets::icon_button(ui, self.theme.tokens(), face, state) {
                    self.command = Some(Command::Take(Tool::Shape(kind)));
                }
            }
            return self.more(ui, 0);
        }
        let actions = if self.choices.selected > 0 { &ACTIONS[ACTIONS.len() - 2..] } else { &[] };
        let colors = QUICK_COLORS - actions.len();
        self.colors(ui, colors, colors);
        self.actions(ui, actions);
        self.more(ui, colors);
    }

    pub(super) fn usual_sections(&mut self, ui: &mut Ui) {
        if self.choices.offers(LookChange::Color([0; 3])) {
            self.heading(ui, "Colour");
            ui.horizontal_top(|ui| {
                self.colors(ui, QUICK_COLORS, if self.shows_all { PALETTE.len() } else { QUICK_COLORS });
                if !widgets::is_phone(ui.ctx()) {
                    self.more(ui, QUICK_COLORS);
                }
            });
        }
        if self.choices.offers(LookChange::Fill(None)) {
            self.heading(ui, "Fill");
            self.fills(ui);
        }
        self.section(ui, "Width", offers(&WIDTHS, |width| LookChange::Width(steps(width))));
        let switches =
            [(LookChange::SharpCorners(true), "Sharp corners"), (LookChange::Sketchy(true), "Drawn by hand")];
        self.section(ui, "Line", [offers(&LINES, LookChange::Line), switches.into()].concat());
        self.section(ui, "Text", offers(&TEXT_SIZES, |size| LookChange::TextSize(steps(size))));
        if !self.has_line() {
            self.rows(ui, &typefaces());
        }
        self.section(ui, "Opacity", offers(&OPACITIES, LookChange::Opacity));
    }

    pub(super) fn arranging_sections(&mut self, ui: &mut Ui) {
        if self.choices.selected > 1 {
            self.heading(ui, "Align");
            self.alignments(ui);
        }
        if self.choices.selected > 0 {
            self.heading(ui, "Actions");
            ui.horizontal(|ui| {
                ui.spacing_mut().item_spacing.x = 0.0;
                self.actions(ui, &ACTIONS);
            });
        }
    }

    pub(super) fn further_sections(&mut self, ui: &mut Ui) {
        if self.choices.has_frame {
            self.heading(ui, "Frame");
            let draw = |painter: &_, rect, ink| Sample::new(painter, rect, ink).clipping();
            if buttons::small_button(ui, self.theme.tokens(), self.clips, "Hide what sticks out", draw) {
                self.command = Some(Command::Clip(!self.clips));
            }
        }
        self.section(ui, "Fill style", offers(&FILL_STYLES, LookChange::FillStyle));
        self.section(ui, "Bends", offers(&BENDS, |bends| LookChange::Bends(Some(bends))));
        self.section(ui, "Head at the end", offers(&HEADS, |head| LookChange::EndHead(Some(head))));
        self.section(ui, "Head at the start", offers(&HEADS, |head| LookChange::StartHead(Some(head))));
        if self.has_line() {
            self.section(ui, "Font", typefaces());
        }
        let across = offers(&ACROSS, |align| LookChange::TextAlign(Some(align)));
        self.section(ui, "Text alignment", [across, offers(&DOWN, LookChange::VerticalAlign)].concat());
        if self.choices.offers(LookChange::LabelColor(None)) {
            self.heading(ui, "Label colour");
            self.label_colors(ui);
        }
        if self.shows_all {
            self.heading(ui, "Background of the board");
            self.backgrounds(ui);
            self.typed_colors(ui);
        }
    }

    fn typed_colors(&mut self, ui: &mut Ui) {
        controls::section(ui, None);
        let questions = [(LookChange::Color([0; 3]), Question::Color), (LookChange::Fill(None), Question::Fill)];
        ui.horizontal(|ui| {
            for (change, question) in questions {
                let command = Command::Toggle(Open::Ask(question));
                if self.choices.offers(change)
                    && widgets::secondary_button(ui, self.theme.tokens(), command.label()).clicked()
                {
                    self.command = Some(command);
                }
            }
        });
    }

    /// Returns whether a shape's line can be styled. Then its label comes second.
    fn has_line(&self) -> bool {
        self.choices.offers(LookChange::Line(LineStyle::Solid))
    }

    fn heading(&self, ui: &mut Ui, text: &str) {
        buttons::heading(ui, self.theme.tokens(), text);
    }

    /// Shows buttons under a heading, if any of them makes a difference.
    fn section(&mut self, ui: &mut Ui, heading: &str, offers: Vec<Offer>) {
        if offers.iter().any(|(change, _)| self.choices.offers(*change)) {
            self.heading(ui, heading);
            self.rows(ui, &offers);
        }
    }

    fn rows(&mut self, ui: &mut Ui, offers: &[Offer]) {
        let offers: Vec<_> = offers.iter().filter(|(change, _)| self.choices.offers(*change)).collect();
        for row in offers.chunks(COLUMNS) {
            ui.horizontal(|ui| row.iter().for_each(|offer| self.button(ui, **offer)));
        }
    }

    fn button(&mut self, ui: &mut Ui, (change, name): Offer) {
        let (tokens, is_chosen) = (self.theme.tokens(), self.choices.is_chosen(change));
        let color = self.choices.color().map_or(tokens.text, |color| self.theme.swatch(color));
        let draw = |painter: &_, rect, ink| Sample::new(painter, rect, ink).of(change, color);
        if buttons::small_button(ui, tokens, is_chosen, name, draw) {
            self.command = Some(match change {
                LookChange::SharpCorners(_) => Command::Look(LookChange::SharpCorners(!is_chosen)),
                LookChange::Sketchy(_) => Command::Look(LookChange::Sketchy(!is_chosen)),
                LookChange::TextSize(size) => Command::TextSize(f32::from(size) / STEPS_PER_PX),
                LookChange::Typeface(Some(kind)) => Command::Look(LookChange::Typeface(Some(match kind {
                    Typeface::Hand => Typeface::Excalifont,
                    Typeface::Mono => Typeface::Cascadia,
                    _ => Typeface::Nunito,
                }))),
                _ => Command::Look(change),
            });
        }
    }
}

fn typefaces() -> Vec<Offer> {
    offers(&TYPEFACES, |typeface| LookChange::Typeface(Some(typeface)))
}
