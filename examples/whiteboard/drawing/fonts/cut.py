"""Cuts the Noto Sans fonts down to `fetched/`, and writes copies without outlines to `metrics/`.

Usage: python3 cut.py FOLDER, with fontTools installed. The folder holds the `*_400Regular.ttf` files of the npm packages
@expo-google-fonts/noto-sans-sc, -kr and -arabic 0.4.3, -devanagari and -thai 0.4.2, and -hebrew 0.4.1.
"""

import shutil
import sys
from pathlib import Path

from fontTools.subset import Options, Subsetter, parse_unicodes
from fontTools.ttLib import TTFont


def unicodes(ranges):
    return set(parse_unicodes(ranges))


def standard(encoding, first, last):
    """Returns the letters in a range of a national character set."""
    texts = (code.to_bytes(2, "big").decode(encoding, "replace") for code in range(first, last + 1))
    return {ord(text) for text in texts if len(text) == 1} - {0xFFFD}


def cut(name, source, letters, is_shaped):
    font = TTFont(Path(sys.argv[1], f"NotoSans{source}_400Regular.ttf"), recalcTimestamp=False)
    options = Options(hinting=False)
    options.drop_tables += ["STAT", "gasp", "BASE", "vhea", "vmtx"] + ([] if is_shaped else ["GSUB", "GPOS", "GDEF"])
    subsetter = Subsetter(options)
    subsetter.populate(unicodes=letters | unicodes("20,200C-200D" if is_shaped else ""))
    subsetter.subset(font)
    font.save(Path(__file__).parent / "fetched" / f"NotoSans{name}.ttf")
    del font["glyf"], font["loca"]
    # Only outlines need the side bearings, which don't compress well.
    font["hmtx"].metrics = {glyph: (advance, 0) for glyph, (advance, _) in font["hmtx"].metrics.items()}
    font.save(Path(__file__).parent / "metrics" / f"NotoSans{name}.ttf")


# The first levels of GB 2312 and JIS X 0208, with kana, bopomofo, punctuation and full-width forms.
common = standard("gb2312", 0xB0A1, 0xD7FE) | standard("euc_jp", 0xB0A1, 0xCFFE)
common |= unicodes("203B,3000-3029,3030,3041-312F,FF01-FF9F,FFE0-FFE6")
# Their second levels, and the first level of Big5.
more = standard("gb2312", 0xD8A1, 0xF7FE) | standard("euc_jp", 0xD0A1, 0xF4FE) | standard("big5", 0xA440, 0xC67E)

cut("Han", "SC", common, is_shaped=False)
cut("HanExtra", "SC", more - common, is_shaped=False)
cut("Hangul", "KR", unicodes("20A9,3131-3163,AC00-D7A3"), is_shaped=False)
# Without the ornaments for the Quran, which take many vertices.
cut("Arabic", "Arabic", unicodes("609-60D,61B,61F-6D5,6EE-6FF"), is_shaped=True)
cut("Hebrew", "Hebrew", unicodes("5B0-5F4,20AA"), is_shaped=True)
cut("Devanagari", "Devanagari", unicodes("900-97F,20B9"), is_shaped=True)
cut("Thai", "Thai", unicodes("E01-E5B"), is_shaped=True)

# Sites publish that folder, so it needs the licence, too.
shutil.copy(Path(__file__).parent / "OFL.txt", Path(__file__).parent / "fetched")
