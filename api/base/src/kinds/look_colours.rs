//! The three colours that a merchant chooses, and all others, which follow from them.
//!
//! Contrast is that of WCAG 2.2: <https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio>. Ratios are in
//! hundredths, rounded down.

use std::fmt;

use agora_domain::{ErrorText, check::Check, form};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Minimum contrast of text (WCAG 1.4.3).
const TEXT_RATIO: u64 = 450;
/// Minimum contrast of a button with the page (WCAG 1.4.11).
const BUTTON_RATIO: u64 = 300;
/// Minimum contrast of the main text (WCAG 1.4.6). It leaves room for hints and shaded areas.
const MAIN_TEXT_RATIO: u64 = 700;

/// The unit of light, which is a fraction from 0 to 1.
const ONE: u128 = 10_000_000;

/// The light of each value of a channel in sRGB.
static LIGHT: [u64; 256] = {
    let (mut table, mut value) = ([0; 256], 0);
    while value < 256 {
        let part = value as u128 * ONE / 255;
        // The power 2.4 is the square times its fifth root, which is found bit by bit.
        let square = ((part * 1_000 + 55 * ONE) / 1_055).pow(2) / ONE;
        let (mut root, mut bit) = (0_u128, 1_u128 << 23);
        while bit > 0 {
            if (root + bit).pow(5) <= square * ONE.pow(4) {
                root += bit;
            }
            bit /= 2;
        }
        table[value] = (if value <= 10 { part * 100 / 1_292 } else { square * root / ONE }) as u64;
        value += 1;
    }
    table
};

/// A colour in sRGB, as `0xrrggbb`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Colour(u32);

impl Colour {
    const BLACK: Self = Self(0);
    const WHITE: Self = Self(0xff_ffff);
    /// The backgrounds of a shop without a look.
    const DAY: Self = Self(0xfa_f8f4);
    const NIGHT: Self = Self(0x14_1311);

    /// Reads `#rrggbb`.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.strip_prefix('#').filter(|digits| digits.len() == 6 && !digits.starts_with('+'))?;
        u32::from_str_radix(digits, 16).ok().map(Self)
    }

    fn channels(self) -> [u32; 3] {
        [self.0 >> 16, (self.0 >> 8) & 0xff, self.0 & 0xff]
    }

    /// Returns a ratio from 100 to 2,100.
    pub fn contrast(self, other: Self) -> u64 {
        let [one, other] = [self, other].map(|colour| {
            let [red, green, blue] = colour.channels().map(|channel| LIGHT[channel as usize]);
            2_126 * red + 7_152 * green + 722 * blue + 500 * LIGHT[255]
        });
        100 * one.max(other) / one.min(other)
    }

    /// Returns black or white, whichever is easier to read on this colour. It has at least 4.58:1.
    pub fn text(self) -> Self {
        if self.contrast(Self::WHITE) >= self.contrast(Self::BLACK) { Self::WHITE } else { Self::BLACK }
    }

    pub fn is_dark(self) -> bool {
        self.text() == Self::WHITE
    }

    fn mixed(self, other: Self, percent: u32) -> Self {
        let pairs = self.channels().into_iter().zip(other.channels());
        Self(pairs.fold(0, |sum, (own, added)| (sum << 8) | ((own * (100 - percent) + added * percent + 50) / 100)))
    }

    /// Returns the nearest shade of this colour that has the `ratio` on a surface, or else black or
    /// white.
    fn readable(self, surface: Self, ratio: u64) -> Self {
        let end = surface.text();
        (0..100).map(|percent| self.mixed(end, percent)).find(|shade| shade.contrast(surface) >= ratio).unwrap_or(end)
    }
}

impl fmt::Display for Colour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{:06x}", self.0)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct LookColours {
    /// Of buttons and links. It needs a contrast of 3:1 with the background.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("#9a3f1c"))]
    pub accent: Option<String>,
    /// Of all pages. Black or white text needs a contrast of 7:1 on it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("#f7f0e3"))]
    pub background: Option<String>,
    /// Of header and footer, also in dark mode. Default: the background.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("#23392c"))]
    pub header: Option<String>,
    /// Whether the shop keeps its colours in a browser's dark mode.
    pub light_only: bool,
}

impl LookColours {
    pub fn accent(&self) -> Option<Colour> {
        self.accent.as_deref().and_then(Colour::parse)
    }

    pub fn background(&self) -> Colour {
        self.background.as_deref().and_then(Colour::parse).unwrap_or(Colour::DAY)
    }

    pub fn header(&self) -> Option<Colour> {
        self.header.as_deref().and_then(Colour::parse)
    }

    /// Returns the background for browsers in dark mode.
    pub fn night(&self) -> Colour {
        let day = self.background();
        if self.light_only || day.is_dark() {
            day
        } else {
            Colour::NIGHT.mixed(self.accent().unwrap_or(Colour::NIGHT), 6)
        }
    }

    pub(super) fn check(&self, check: &mut Check) {
        for (name, given) in [("accent", &self.accent), ("background", &self.background), ("header", &self.header)] {
            let is_valid = given.as_deref().is_none_or(|text| Colour::parse(text).is_some());
            check.require(is_valid, format_args!("/colours/{name}"), "must be a colour such as #1d53c0");
        }
        let background = self.background();
        let accent = self.accent().map(|accent| ("accent", accent, "the background", background, BUTTON_RATIO));
        let page = ("background", background, "its text", background.text(), MAIN_TEXT_RATIO);
        for (name, colour, other_name, other, needed) in [page].into_iter().chain(accent) {
            let ratio = colour.contrast(other);
            if ratio < needed {
                let ratio = format!("{}.{:02}", ratio / 100, ratio % 100);
                let (needed, nearest) = (needed / 100, colour.readable(other, needed));
                let message = ErrorText::new(
                    "has a contrast of {ratio}:1 with {other}, and needs {needed}:1: \
                     the nearest colour that passes is {nearest}",
                )
                .with("ratio", ratio)
                .with("other", other_name)
                .with("needed", needed)
                .with("nearest", nearest);
                check.wrong(format_args!("/colours/{name}"), "INVALID", message);
            }
        }
    }
}

/// The colours of an area, under the names of the style sheet's tokens. Each text colour is readable on
/// each surface.
#[derive(Clone, Debug)]
pub struct Palette(pub [(&'static str, Colour); 19]);

impl Palette {
    /// Without an accent, buttons and links have the colour of the text.
    pub fn new(ground: Colour, accent: Option<Colour>) -> Self {
        let (end, is_dark) = (ground.text(), ground.is_dark());
        // On a medium tone, a surface that is any closer to the text would make it unreadable.
        let shade = if ground.contrast(end) >= MAIN_TEXT_RATIO { end } else { end.text() };
        let [paper, paper_2, paper_3] = if is_dark {
            [4, 6, 10].map(|percent| ground.mixed(shade, percent))
        } else {
            [ground.mixed(Colour::WHITE, 70), ground.mixed(Colour::WHITE, 35), ground.mixed(shade, 5)]
        };
        let hardest = if shade == end { paper_3 } else { ground };
        let text = |colour: Colour| colour.readable(paper, TEXT_RATIO).readable(hardest, TEXT_RATIO);
        let signal = |day: u32, night: u32| text(Colour(if is_dark { night } else { day }));
        let ink = end.mixed(ground, 10).readable(hardest, MAIN_TEXT_RATIO);
        // Black would turn grey in the dark, and a grey button seems disabled.
        let is_kept = |accent: &Colour| !is_dark || accent.channels().into_iter().any(|channel| channel > 0x30);
        let accent = accent.filter(is_kept).unwrap_or(ink);
        let solid = if is_dark { text(accent) } else { accent.readable(ground, BUTTON_RATIO) };
        let (link, tinted) = (text(accent), paper.mixed(solid, 8));
        let soft = if link.contrast(tinted) >= TEXT_RATIO { tinted } else { paper };
        let faded = solid.mixed(solid.text(), 14);
        let hover =
            if faded.contrast(solid.text()) >= TEXT_RATIO { faded } else { solid.mixed(solid.text().text(), 14) };
        Self([
            ("store", ground),
            ("ground", ground),
            ("paper", paper),
            ("paper-2", paper_2),
            ("paper-3", paper_3),
            ("ink", ink),
            ("ink-2", text(end.mixed(ground, 32))),
            ("ink-3", text(end.mixed(ground, 42))),
            ("accent", link),
            ("accent-strong", link.mixed(end, 25)),
            ("good", signal(0x22_693a, 0x7f_cf97)),
            ("warn", signal(0x85_5300, 0xec_b95a)),
            ("bad", signal(0xb0_2a1e, 0xff_9a8d)),
            ("solid", solid),
            ("solid-hover", hover),
            ("on-solid", solid.text()),
            ("accent-soft", soft),
            ("line", ground.mixed(end, 11)),
            ("line-2", ground.mixed(end, 24)),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples() -> impl Iterator<Item = Colour> {
        (0..125).map(|number| Colour(((number / 25 * 63) << 16) | ((number / 5 % 5 * 63) << 8) | (number % 5 * 63)))
    }

    #[test]
    fn contrast_is_that_of_wcag() {
        assert_eq!(Colour::BLACK.contrast(Colour::WHITE), 2_100);
        assert_eq!(Colour(0x76_7676).contrast(Colour::WHITE), 454);
    }

    #[test]
    fn black_buttons_have_the_colour_of_text_in_the_dark() {
        assert_eq!(Palette::new(Colour::NIGHT, Some(Colour(0x11_1111))).0, Palette::new(Colour::NIGHT, None).0);
    }

    // woocommerce/woocommerce#43603
    #[test]
    fn derived_texts_are_readable_on_every_ground() {
        let accents = [None, Some(Colour::WHITE), Some(Colour(0xe6_0012)), Some(Colour(0x00_0080))];
        for (ground, accent) in samples().flat_map(|ground| accents.map(|accent| (ground, accent))) {
            let Palette(tokens) = Palette::new(ground, accent);
            for (texts, surfaces) in [(5..13, 0..5), (15..16, 13..15)] {
                for (name, text) in &tokens[texts] {
                    for (under, surface) in &tokens[surfaces.clone()] {
                        assert!(text.contrast(*surface) >= TEXT_RATIO, "{name} on {under} of {ground}, {accent:?}");
                    }
                }
            }
        }
    }
}
