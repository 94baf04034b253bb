//! Left, or next to the tools on a phone: the look of what this person draws or has selected.

use super::{
    choices::Choices,
    icons::Icon,
    toolbar,
    widgets::{self, ButtonState, Face},
};
use crate::{
    board::{Board, LineStyle, LookChange, Rgb, steps},
    drawing::{
        fonts::HANDWRITING,
        theme::{FILLS, OPACITIES, PALETTE, QUICK_COLORS, QUICK_FILLS, Theme, Tokens, WIDTHS},
    },
    editor::{Alignment, Command, Direction, Open, Screen, Selection, Shown, Tool, Toolbox, Writing},
    tools::TEXT_SIZES,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{
        Align2, Color32, Context, FontFamily, FontId, Grid, Painter, Rect, RichText, Sense, Stroke, Ui, Vec2, vec2,
    },
};

const ID: &str = "properties";
const SWATCH_PX: f32 = 28.0;
/// The buttons for selected elements.
const ACTIONS: [(Command, Face); 6] = [
    (Command::Restack(Direction::Bottom), Face { icon: Icon::Bottom, label: "Send to back", keys: "Ctrl Shift [" }),
    (Command::Restack(Direction::Down), Face { icon: Icon::Down, label: "Send backward", keys: "Ctrl [" }),
    (Command::Restack(Direction::Up), Face { icon: Icon::Up, label: "Bring forward", keys: "Ctrl ]" }),
    (Command::Restack(Direction::Top), Face { icon: Icon::Top, label: "Bring to front", keys: "Ctrl Shift ]" }),
    (Command::Duplicate, Face { icon: Icon::Copy, label: "Duplicate", keys: "Ctrl D" }),
    (Command::Delete, Face { icon: Icon::Bin, label: "Delete", keys: "Delete" }),
];
/// The buttons for several selected elements.
const ALIGNMENTS: [(Alignment, &str, &str); 8] = [
    (Alignment::Left, "Align left", "Ctrl Shift ←"),
    (Alignment::Center, "Center horizontally", ""),
    (Alignment::Right, "Align right", "Ctrl Shift →"),
    (Alignment::SpreadAcross, "Distribute horizontally", ""),
    (Alignment::Top, "Align top", "Ctrl Shift ↑"),
    (Alignment::Middle, "Center vertically", ""),
    (Alignment::Bottom, "Align bottom", "Ctrl Shift ↓"),
    (Alignment::SpreadDown, "Distribute vertically", ""),
];
const LINES: [(LineStyle, &str); 3] =
    [(LineStyle::Solid, "Solid"), (LineStyle::Dashed, "Dashed"), (LineStyle::Dotted, "Dotted")];

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, open, selection): (Res<Theme>, Res<Toolbox>, Res<Open>, Res<Selection>),
    (board, shown, writing): (Res<Board>, Res<Shown>, Res<Writing>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let selected = selection.ids().iter().filter_map(|id| shown.get(&board, *id));
    let choices = match &writing.0 {
        Some(draft) => Some(Choices::of_draft(draft)),
        None if toolbox.tool == Tool::Select => Choices::of_selected(selected),
        None => Choices::of_tool(&toolbox),
    };
    let Some(choices) = choices.filter(|_| !toolbox.only_watches) else { return Ok(()) };
    let context = contexts.ctx_mut()?;
    let panel = &mut Panel { theme: *theme, tool: toolbox.tool, choices, commands: &mut commands };
    let shows_all = *open == Open::Palette;
    let screen = Screen::of(context);
    // The rows of other panels between this one and its edge. There is always one more at the opposite edge.
    let (edge, rows) = match screen {
        Screen::Desktop => (Align2::LEFT_TOP, 1.0),
        Screen::Phone => (Align2::CENTER_BOTTOM, 1.0),
        Screen::Sideways => (Align2::RIGHT_BOTTOM, 0.0),
    };
    let frame = widgets::frame(theme.tokens());
    let frame = if screen == Screen::Desktop { frame.inner_margin(9) } else { frame };
    let status_rows = if screen == Screen::Phone && shows_all { 1.0 } else { 0.0 };
    let others = 2.0 * widgets::MARGIN_PX + (rows + 1.0 + status_rows) * screen.row_px();
    let height = context.content_rect().height() - others - frame.total_margin().sum().y;
    let inward = -edge.to_sign() * vec2(widgets::MARGIN_PX, widgets::MARGIN_PX + rows * screen.row_px());
    widgets::area(ID, edge, inward).show(context, |ui| {
        frame.show(ui, |ui| {
            widgets::scrolling(ui, height, |ui| match screen {
                Screen::Desktop => panel.sections(ui, shows_all),
                Screen::Phone | Screen::Sideways => panel.rows(ui, shows_all),
            });
        });
    });
    Ok(())
}

/// Returns where the panel is, if it is shown.
pub fn properties_area(context: &Context) -> Option<Rect> {
    let layer = widgets::area(ID, Align2::LEFT_TOP, Vec2::ZERO).layer();
    context.memory(|memory| memory.area_rect(layer.id).filter(|_| memory.areas().is_visible(&layer)))
}

struct Panel<'a, 'w> {
    theme: Theme,
    tool: Tool,
    choices: Choices,
    commands: &'a mut MessageWriter<'w, Command>,
}

impl Panel<'_, '_> {
    /// The layout for phones.
    fn rows(&mut self, ui: &mut Ui, shows_all: bool) {
        if let Tool::Shape(chosen) = self.tool {
            ui.horizontal(|ui| {
                for (kind, face) in toolbar::shapes() {
                    let state = if kind == chosen { ButtonState::Selected } else { ButtonState::Enabled };
                    if widgets::icon_button(ui, self.theme.tokens(), face, state) {
                        self.commands.write(Command::Take(Tool::Shape(kind)));
                    }
                }
            });
        }
        self.colors(ui, QUICK_COLORS, if shows_all { PALETTE.len() } else { QUICK_COLORS });
        ui.horizontal(|ui| {
            if self.choices.parts.has_line {
                self.widths(ui);
            } else if self.choices.parts.has_text {
                self.text_sizes(ui);
            }
            self.more(ui, shows_all);
        });
        if self.choices.parts.has_inside {
            self.fills(ui, shows_all);
        }
        if shows_all {
            // Small phones have no space for both in one row.
            if self.choices.parts.has_line && self.choices.parts.has_text {
                ui.horizontal(|ui| self.text_sizes(ui));
            }
            ui.horizontal(|ui| self.opacities(ui));
            if self.choices.parts.has_line_style {
                ui.horizontal(|ui| self.line_styles(ui));
            } else if self.choices.parts.has_text {
                ui.horizontal(|ui| self.fonts(ui));
            }
            if self.choices.selected > 1 {
                self.alignments(ui);
            }
        }
        if self.choices.selected > 0 {
            ui.horizontal(|ui| self.actions(ui, &ACTIONS));
        }
    }

    fn sections(&mut self, ui: &mut Ui, shows_all: bool) {
        let tokens = self.theme.tokens();
        heading(ui, tokens, "Colour");
        let count = if shows_all { PALETTE.len() } else { QUICK_COLORS };
        ui.horizontal_top(|ui| {
            self.colors(ui, QUICK_COLORS, count);
            self.more(ui, shows_all);
        });
        let parts = self.choices.parts;
        if parts.has_inside {
            heading(ui, tokens, "Fill");
            self.fills(ui, shows_all);
        }
        if parts.has_line {
            heading(ui, tokens, "Width");
            ui.horizontal(|ui| self.widths(ui));
        }
        if parts.has_line_style {
            heading(ui, tokens, "Line");
            ui.horizontal(|ui| self.line_styles(ui));
        }
        if parts.has_text {
            heading(ui, tokens, "Text");
            ui.horizontal(|ui| self.text_sizes(ui));
            if !parts.has_line_style {
                ui.horizontal(|ui| self.fonts(ui));
            }
        }
        heading(ui, tokens, "Opacity");
        ui.horizontal(|ui| self.opacities(ui));
        if self.choices.selected > 1 {
            heading(ui, tokens, "Align");
            self.alignments(ui);
        }
        if self.choices.selected > 0 {
            heading(ui, tokens, "Actions");
            ui.horizontal(|ui| {
                ui.spacing_mut().item_spacing.x = 0.0;
                self.actions(ui, &ACTIONS);
            });
        }
    }

    fn more(&mut self, ui: &mut Ui, shows_all: bool) {
        let is_hidden = |color: &Rgb| PALETTE[..QUICK_COLORS].iter().all(|(quick, _)| quick != color);
        let hidden = self.choices.color.filter(is_hidden).map(|color| self.theme.swatch(color));
        if more(ui, self.theme.tokens(), shows_all, hidden) {
            self.commands.write(Command::Toggle(Open::Palette));
        }
    }

    fn colors(&mut self, ui: &mut Ui, columns: usize, count: usize) {
        Grid::new(("palette", columns)).min_col_width(SWATCH_PX).spacing(Vec2::splat(4.0)).show(ui, |ui| {
            for (index, (color, name)) in PALETTE.iter().enumerate().take(count) {
                let is_chosen = self.choices.color == Some(*color);
                if swatch(ui, self.theme.tokens(), self.theme.swatch(*color), is_chosen, name) {
                    self.commands.write(Command::Look(LookChange::Color(*color)));
                }
                if (index + 1) % columns == 0 {
                    ui.end_row();
                }
            }
        });
    }

    fn fills(&mut self, ui: &mut Ui, shows_all: bool) {
        let (columns, count) = (QUICK_FILLS + 1, if shows_all { FILLS.len() } else { QUICK_FILLS });
        Grid::new("fills").min_col_width(SWATCH_PX).spacing(Vec2::splat(4.0)).show(ui, |ui| {
            let fills = FILLS[..count].iter().map(|(color, name)| (Some(*color), *name));
            for (index, (fill, name)) in [(None, "No fill")].into_iter().chain(fills).enumerate() {
                let color = fill.map_or(self.theme.tokens().panel, |color| self.theme.fill_swatch(color));
                if swatch(ui, self.theme.tokens(), color, self.choices.fill == Some(fill), name) {
                    self.commands.write(Command::Look(LookChange::Fill(fill)));
                }
                if (index + 1) % columns == 0 {
                    ui.end_row();
                }
            }
        });
    }

    fn widths(&mut self, ui: &mut Ui) {
        for (width, name) in WIDTHS {
            let line = |painter: &Painter, rect: Rect, ink| {
                let (half, width) = (vec2(8.0, 0.0), width.min(7.0));
                painter.line_segment([rect.center() - half, rect.center() + half], Stroke::new(width, ink));
                for end in [rect.center() - half, rect.center() + half] {
                    painter.circle_filled(end, width / 2.0, ink);
                }
            };
            if small_button(ui, self.theme.tokens(), self.choices.has_width(width), name, line) {
                self.commands.write(Command::Look(LookChange::Width(steps(width))));
            }
        }
    }

    fn line_styles(&mut self, ui: &mut Ui) {
        let tokens = self.theme.tokens();
        for (style, name) in LINES {
            let line = |painter: &Painter, rect: Rect, ink| {
                let (dash, gap) = match style {
                    LineStyle::Solid => (18.0, 1.0),
                    LineStyle::Dashed => (4.5, 2.25),
                    LineStyle::Dotted => (1.8, 2.25),
                };
                let mut from = rect.center() - vec2(9.0, 0.0);
                while from.x + dash <= rect.center().x + 9.1 {
                    painter.line_segment([from, from + vec2(dash, 0.0)], Stroke::new(1.8, ink));
                    from.x += dash + gap;
                }
            };
            if small_button(ui, tokens, self.choices.line == Some(style), name, line) {
                self.commands.write(Command::Look(LookChange::Line(style)));
            }
        }
        if self.choices.parts.has_corners {
            let is_sharp = self.choices.has_sharp_corners == Some(true);
            let corner = |painter: &Painter, rect: Rect, ink| {
                let at = |x: f32, y: f32| rect.center() + vec2(x, y);
                painter.line(vec![at(-5.5, 6.0), at(-5.5, -5.0), at(6.5, -5.0)], Stroke::new(1.8, ink));
            };
            if small_button(ui, tokens, is_sharp, "Sharp corners", corner) {
                self.commands.write(Command::Look(LookChange::SharpCorners(!is_sharp)));
            }
        }
        let is_sketchy = self.choices.is_sketchy == Some(true);
        let wave = |painter: &Painter, rect: Rect, ink| {
            let point = |step: i32| {
                let x = step as f32 * 1.5;
                rect.center() + vec2(x, (x * 0.75).sin() * (3.4 - x.abs() / 4.0))
            };
            painter.line((-6..=6).map(point).collect(), Stroke::new(1.8, ink));
        };
        if small_button(ui, tokens, is_sketchy, "Drawn by hand", wave) {
            self.commands.write(Command::Look(LookChange::Sketchy(!is_sketchy)));
        }
    }

    fn opacities(&mut self, ui: &mut Ui) {
        let color = self.choices.color.map_or(self.theme.tokens().text, |color| self.theme.swatch(color));
        for (opacity, name) in OPACITIES {
            let disc = |painter: &Painter, rect: Rect, _| {
                painter.circle(rect.center(), 8.0, color.gamma_multiply(f32::from(opacity) / 100.0), (1.0, color));
            };
            if small_button(ui, self.theme.tokens(), self.choices.opacity == Some(opacity), name, disc) {
                self.commands.write(Command::Look(LookChange::Opacity(opacity)));
            }
        }
    }

    fn text_sizes(&mut self, ui: &mut Ui) {
        for (index, (size, name)) in TEXT_SIZES.into_iter().enumerate() {
            let letter = |painter: &Painter, rect: Rect, ink| {
                let font = FontId::proportional(11.0 + 2.5 * index as f32);
                painter.text(rect.center(), Align2::CENTER_CENTER, "A", font, ink);
            };
            if small_button(ui, self.theme.tokens(), self.choices.text_size == Some(size), name, letter) {
                self.commands.write(Command::TextSize(size));
            }
        }
    }

    fn fonts(&mut self, ui: &mut Ui) {
        let families = [FontFamily::Proportional, FontFamily::Name(HANDWRITING.into())];
        for (family, (is_sketchy, name)) in families.into_iter().zip([(false, "Plain"), (true, "Handwriting")]) {
            let letters = |painter: &Painter, rect: Rect, ink| {
                painter.text(rect.center(), Align2::CENTER_CENTER, "Aa", FontId::new(15.0, family), ink);
            };
            if small_button(ui, self.theme.tokens(), self.choices.is_sketchy == Some(is_sketchy), name, letters) {
                self.commands.write(Command::Look(LookChange::Sketchy(is_sketchy)));
            }
        }
    }

    fn alignments(&mut self, ui: &mut Ui) {
        for row in ALIGNMENTS.chunks(4) {
            ui.horizontal(|ui| {
                for &(alignment, label, keys) in row {
                    let face = Face { icon: Icon::Align(alignment), label, keys };
                    if widgets::icon_button(ui, self.theme.tokens(), face, ButtonState::Enabled) {
                        self.commands.write(Command::Align(alignment));
                    }
                }
            });
        }
    }

    fn actions(&mut self, ui: &mut Ui, actions: &[(Command, Face)]) {
        for (command, face) in actions {
            if widgets::icon_button(ui, self.theme.tokens(), *face, ButtonState::Enabled) {
                self.commands.write(*command);
            }
        }
    }
}

/// Returns the size of a button with this height, or a larger one for fingers.
fn target(ui: &Ui, height: f32) -> Vec2 {
    if widgets::is_phone(ui.ctx()) { Vec2::splat(widgets::TOUCH_PX) } else { vec2(SWATCH_PX, height) }
}

fn heading(ui: &mut Ui, tokens: &Tokens, text: &str) {
    ui.label(RichText::new(text).size(10.5).color(tokens.weak_text));
}

fn swatch(ui: &mut Ui, tokens: &Tokens, color: Color32, is_selected: bool, name: &str) -> bool {
    let (rect, response) = ui.allocate_exact_size(target(ui, SWATCH_PX), Sense::click());
    let growth = ui.ctx().animate_bool_with_time(response.id, response.hovered() || is_selected, 0.12);
    // The border shows colours that are close to the panel's.
    ui.painter().circle(rect.center(), 8.5 + growth * 1.2, color, Stroke::new(1.0, tokens.border));
    if is_selected {
        ui.painter().circle_stroke(rect.center(), 12.5, Stroke::new(1.8, tokens.accent));
    }
    widgets::tooltip(tokens, &response, name, "");
    response.clicked()
}

/// Shows the button that switches between all colours and only the quick ones. It takes on the chosen colour if that is
/// hidden.
fn more(ui: &mut Ui, tokens: &Tokens, shows_all: bool, hidden: Option<Color32>) -> bool {
    let (rect, response) = ui.allocate_exact_size(target(ui, SWATCH_PX), Sense::click());
    let ink = if response.hovered() { tokens.text } else { tokens.weak_text };
    if let Some(color) = hidden.filter(|_| !shows_all) {
        ui.painter().circle_filled(rect.center(), 7.0, color);
        ui.painter().circle_stroke(rect.center(), 9.8, Stroke::new(1.6, tokens.accent));
    } else {
        let direction = if shows_all { -1.0 } else { 1.0 };
        let corner = |x: f32, y: f32| rect.center() + vec2(x, y * direction);
        let arrow = vec![corner(-4.0, -2.0), corner(0.0, 2.5), corner(4.0, -2.0)];
        ui.painter().line(arrow, Stroke::new(1.6, ink));
    }
    widgets::tooltip(tokens, &response, if shows_all { "Fewer colours" } else { "More colours" }, "");
    response.clicked()
}

/// Shows a button with a small drawing. Returns whether it was clicked.
fn small_button(
    ui: &mut Ui,
    tokens: &Tokens,
    is_selected: bool,
    name: &str,
    draw: impl FnOnce(&Painter, Rect, Color32),
) -> bool {
    let (rect, response) = ui.allocate_exact_size(target(ui, 26.0), Sense::click());
    let fill = match is_selected {
        true => tokens.selected,
        false if response.hovered() => tokens.hover,
        false => Color32::TRANSPARENT,
    };
    ui.painter().rect_filled(rect, 7.0, fill);
    draw(ui.painter(), rect, if is_selected { tokens.accent } else { tokens.text });
    widgets::tooltip(tokens, &response, name, "");
    response.clicked()
}
