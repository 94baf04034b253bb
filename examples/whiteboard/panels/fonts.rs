//! The fonts: Inter for the panels and texts, Patrick Hand for texts that look written by hand, and Noto Emoji for the
//! emoji that people put into their names and texts.
//!
//! `fonts/OFL.txt` has their licence. All are cut down to the letters that people are likely to need, because every page
//! has to load them. With fontTools:
//!
//! ```text
//! pyftsubset Inter-Regular.ttf --layout-features=kern,mark,mkmk,ccmp,locl --no-hinting --drop-tables+=STAT,gasp \
//!     --unicodes=20-7E,A0-24F,300-304,306-30C,323,370-3FF,400-45F,490-491,1E00-1EFF,2010-2027,2030-203A,20AC,2190-2193,2212,221E,25A1,25CB,25CF,FFFD
//!
//! pyftsubset PatrickHand-Regular.ttf --layout-features=kern --no-hinting --drop-tables+=STAT,gasp,DSIG \
//!     --unicodes=20-7E,A0-24F,2010-2027,2030-203A,20AC,2212
//! ```

use bevy_egui::egui::{FontData, FontDefinitions, FontFamily};
use std::{collections::BTreeMap, sync::Arc};

pub static INTER: &[u8] = include_bytes!("../fonts/Inter-Regular.ttf");
pub static PATRICK_HAND: &[u8] = include_bytes!("../fonts/PatrickHand-Regular.ttf");
pub static EMOJI: &[u8] = include_bytes!("../fonts/NotoEmoji-Regular.ttf");

/// The name of the family for texts that look written by hand.
pub const HANDWRITING: &str = "Patrick Hand";
/// The fonts by their names.
pub static FILES: [(&str, &[u8]); 3] = [("Inter", INTER), ("Noto Emoji", EMOJI), (HANDWRITING, PATRICK_HAND)];

/// Links also use the proportional font.
pub fn fonts() -> FontDefinitions {
    let names = ["Inter", "Noto Emoji"].map(str::to_owned).to_vec();
    let handwriting = [&[HANDWRITING.to_owned()], &names[..]].concat();
    let data = FILES.map(|(name, bytes)| (name.to_owned(), Arc::new(FontData::from_static(bytes))));
    let families = [FontFamily::Proportional, FontFamily::Monospace].map(|family| (family, names.clone()));
    let mut families = BTreeMap::from(families);
    families.insert(FontFamily::Name(HANDWRITING.into()), handwriting);
    FontDefinitions { font_data: BTreeMap::from(data), families }
}
