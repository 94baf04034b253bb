"""Cuts fonts down to `fetched/`, and writes copies without outlines to `metrics/`.

Usage: python3 cut.py FOLDER, with fontTools and brotli installed. The folder holds the `*_400Regular.ttf` files of the npm packages
@expo-google-fonts/noto-sans-sc, -kr and -arabic 0.4.3, -devanagari and -thai 0.4.2, and -hebrew 0.4.1. It also holds
`JetBrainsMono-Regular.ttf` and `Symbola_hint.ttf` from Debian's fonts-jetbrains-mono 2.242 and fonts-symbola 2.60.
For Excalidraw's fonts, it holds Excalifont, Virgil, Cascadia and Comic Shanns from @excalidraw/excalidraw 0.18.1, and the files of
@expo-google-fonts/nunito 0.4.2 and /lilita-one 0.4.1, and of Debian's fonts-liberation2 2.1.5.
Signs come from @expo-google-fonts/noto-sans and -math 0.4.2.
Fonts whose source isn't in the folder stay as they are.
"""

import shutil
import sys
from io import BytesIO
from pathlib import Path

from fontTools.merge import Merger
from fontTools.subset import Options, Subsetter, parse_unicodes
from fontTools.ttLib import TTFont


def unicodes(ranges):
    return set(parse_unicodes(ranges))


def standard(encoding, first, last):
    """Returns the letters in a range of a national character set."""
    texts = (code.to_bytes(2, "big").decode(encoding, "replace") for code in range(first, last + 1))
    return {ord(text) for text in texts if len(text) == 1} - {0xFFFD}


def points(font, letter):
    """Returns the number of points in a letter's outline."""
    glyphs = font["glyf"]
    return len(glyphs[font.getBestCmap().get(letter, ".notdef")].getCoordinates(glyphs)[0])


def is_affordable(font, letter):
    """Returns whether a letter takes no more vertices than `Content::cost` allows."""
    is_emoji = 0x2600 <= letter <= 0x2BFF or letter >= 0x1F300
    return points(font, letter) <= (800 if is_emoji else 110)


def noto_sans(name, source, letters, is_shaped):
    cut(f"NotoSans{name}", f"NotoSans{source}_400Regular.ttf", letters, is_shaped)


def cut(name, source, letters, is_shaped=False, keeps=lambda font, letter: True):
    if not Path(sys.argv[1], source).exists():
        return
    font = TTFont(Path(sys.argv[1], source), recalcTimestamp=False)
    letters = {letter for letter in letters if keeps(font, letter)}
    options = Options(hinting=False)
    options.drop_tables += ["STAT", "gasp", "BASE", "vhea", "vmtx"] + ([] if is_shaped else ["GSUB", "GPOS", "GDEF"])
    subsetter = Subsetter(options)
    subsetter.populate(unicodes=letters | unicodes("20,200C-200D" if is_shaped else ""))
    subsetter.subset(font)
    save(name, font)


def joined(parts: list[Path]) -> TTFont:
    """Returns one font with the letters of several files."""
    files = [BytesIO() for _ in parts]
    for part, file in zip(parts, files):
        font = TTFont(part, recalcTimestamp=False)
        font.flavor = None
        font.save(file)
    if len(files) > 1:
        Merger().merge(files).save(file := BytesIO())
    return TTFont(file, recalcTimestamp=False)


def cut_with_kerning(name: str, pattern: str, features: str = "kern liga calt", is_fetched: bool = True) -> None:
    """Cuts one of Excalidraw's fonts. It gets another name, because some licences reserve theirs for the original."""
    parts = sorted(Path(sys.argv[1]).glob(pattern))
    if not parts:
        return
    font = joined(parts)
    options = Options(hinting=False, layout_features=features.split())
    options.drop_tables += ["STAT", "gasp"]
    subsetter = Subsetter(options)
    letters = unicodes("20-7E,A0-17F,1A0-1B0,218-21B,384-3CE,400-45F,490-491,1E9E-1EF9,2010-203A,20AC,2122,2190-22FF,2500-25A0")
    subsetter.populate(unicodes={letter for letter in letters if points(font, letter) <= 220})
    subsetter.subset(font)
    for record in font["name"].names:
        if record.nameID in (1, 3, 4, 6):
            record.string = name
    if is_fetched:
        save(name, font)
    else:
        font.save(Path(__file__).parent / f"{name}.ttf")


def save(name: str, font: TTFont) -> None:
    font.save(Path(__file__).parent / "fetched" / f"{name}.ttf")
    del font["glyf"], font["loca"]
    # Only outlines need the side bearings, which don't compress well.
    font["hmtx"].metrics = {glyph: (advance, 0) for glyph, (advance, _) in font["hmtx"].metrics.items()}
    font.save(Path(__file__).parent / "metrics" / f"{name}.ttf")


# The first levels of GB 2312 and JIS X 0208, with kana, bopomofo, Roman numerals, punctuation and full-width forms.
common = standard("gb2312", 0xB0A1, 0xD7FE) | standard("euc_jp", 0xB0A1, 0xCFFE)
common |= unicodes("203B,2160-217B,3000-3029,3030,3041-312F,FF01-FF9F,FFE0-FFE6")
# Their second levels, and the first level of Big5.
more = standard("gb2312", 0xD8A1, 0xF7FE) | standard("euc_jp", 0xD0A1, 0xF4FE) | standard("big5", 0xA440, 0xC67E)

noto_sans("Han", "SC", common, is_shaped=False)
noto_sans("HanExtra", "SC", more - common, is_shaped=False)
noto_sans("Hangul", "KR", unicodes("20A9,3131-3163,AC00-D7A3"), is_shaped=False)
# Without the ornaments for the Quran, which take many vertices.
noto_sans("Arabic", "Arabic", unicodes("609-60D,61B,61F-6D5,6EE-6FF"), is_shaped=True)
noto_sans("Hebrew", "Hebrew", unicodes("5B0-5F4,20AA"), is_shaped=True)
noto_sans("Devanagari", "Devanagari", unicodes("900-97F,20B9"), is_shaped=True)
noto_sans("Thai", "Thai", unicodes("E01-E5B"), is_shaped=True)

# Latin, Greek and Cyrillic, with the arrows and box drawings of diagrams in plain text.
code = unicodes("20-7E,A0-17F,384-3CE,400-45F,490-491,2010-2027,20AC,2190-2195,2212,2260-2265,2500-25A0")
cut("JetBrainsMono", "JetBrainsMono-Regular.ttf", code, keeps=is_affordable)
# Arrows, mathematics, technical signs, shapes, dingbats and emoji.
symbols = unicodes("2116,2122,2139,2190-22FF,2300-232B,23CE-23FF,2460-2473,2500-27BF,27F5-27FF,2934-2935,2B05-2B55")
symbols |= unicodes("1F300-1F64F,1F680-1F6FF,1F910-1F9FF")
cut("Symbola", "Symbola_hint.ttf", symbols, keeps=is_affordable)
# Phonetics, ancient Greek, more Cyrillic, raised and lowered letters, currencies, units and fractions.
signs = unicodes("250-36F,460-52F,1D2C-1D6A,1D9C-1DBF,1F00-1FFF,2000-200A,202F-205F,2070-20BF,2100-218F,2C7C")
cut("NotoSansSigns", "NotoSans_400Regular.ttf", signs, keeps=is_affordable)
# Vectors, brackets, further operators, and bold, italic, script and double-struck letters.
maths = unicodes("20D0-20E1,2100-214F,2200-22FF,239B-23B7,27C0-27EF,2980-29BF,2A00-2A8C,1D400-1D4CF,1D538-1D56B,1D6E2-1D71B,1D7D8-1D7E1")
cut("NotoSansMath", "NotoSansMath_400Regular.ttf", maths, keeps=is_affordable)

cut_with_kerning("BoardPlain", "Nunito_500Medium.ttf", is_fetched=False)
cut_with_kerning("BoardHand", "Excalifont-*.woff2")
cut_with_kerning("BoardSketch", "Virgil-*.woff2")
cut_with_kerning("BoardComic", "ComicShanns-*.woff2")
cut_with_kerning("BoardCode", "CascadiaCode-*.woff2", features="")
cut_with_kerning("BoardGrotesque", "LiberationSans-Regular.ttf")
cut_with_kerning("BoardHeading", "LilitaOne_400Regular.ttf")

# This one is already cut, and only needs its copy without outlines.
save("NotoEmoji", TTFont(Path(__file__).parent / "fetched" / "NotoEmoji.ttf", recalcTimestamp=False))

# Sites publish that folder, so it needs the licences, too.
for licence in ["OFL.txt", "Symbola.txt", "BoardComic.txt"]:
    shutil.copy(Path(__file__).parent / licence, Path(__file__).parent / "fetched")
