//! Pages of one size that are filled from top to bottom. All lengths are in points.

use barcoders::sym::code128::Code128;
use pdf_writer::{Content, Pdf, Rect, Ref, Str};

use super::fonts::{Font, is_printable, runs, wrap};

/// Distance between lines, as a multiple of the font size.
const LEADING: f32 = 1.3;
/// One dot of a thermal printer with 203 dpi. Bars of whole dots keep their proportions.
const DOT: f32 = 72.0 / 203.0;
/// Maximum width of the narrowest bar, in dots.
const BAR_DOTS_MAX: f32 = 4.0;
/// Space that scanners need on each side of a barcode, in narrowest bars.
const QUIET_BARS: f32 = 10.0;
/// Font size below which a text is not reduced.
const FONT_SIZE_MIN: f32 = 4.0;

pub struct PaperSize {
    pub width: f32,
    pub height: f32,
    pub margin: f32,
}

pub struct Sheets {
    size: PaperSize,
    pages: Vec<Content>,
    /// Distance of the next element from the bottom of the page.
    y: f32,
    /// Whether a character was replaced since the last [`Self::note_gaps`].
    has_gaps: bool,
}

impl Sheets {
    pub fn new(size: PaperSize) -> Self {
        Self { size, pages: Vec::new(), y: 0.0, has_gaps: false }
    }

    pub fn begin_page(&mut self) {
        self.pages.push(Content::new());
        self.y = self.size.height - self.size.margin;
    }

    pub fn skip(&mut self, height: f32) {
        self.y -= height;
    }

    pub fn text(&mut self, text: &str, font: Font, size: f32) {
        self.row(&[(text, 1.0)], font, size);
    }

    /// Reduces the size of a text until it is no higher than `height`.
    pub fn fitted_text(&mut self, text: &str, font: Font, mut size: f32, height: f32) {
        while size > FONT_SIZE_MIN && self.row_height(&[(text, 1.0)], size) > height {
            size -= 1.0;
        }
        self.text(text, font, size);
    }

    /// Writes texts side by side, each with its share of the width.
    pub fn row(&mut self, cells: &[(&str, f32)], font: Font, size: f32) {
        let mut x = self.size.margin;
        for &(text, share) in cells {
            let mut y = self.y - size;
            for line in self.lines(text, share, size) {
                self.has_gaps |= !line.chars().all(is_printable);
                let page = self.page().begin_text().next_line(x, y);
                for (font, bytes) in runs(&line, font) {
                    page.set_font(font.name(), size).show(Str(&bytes));
                }
                page.end_text();
                y -= size * LEADING;
            }
            x += share * self.width();
        }
        self.skip(self.row_height(cells, size));
    }

    /// Ends the pages of a parcel. If they lack characters, writes `note` into the bottom margin and
    /// returns true.
    pub fn note_gaps(&mut self, note: &str) -> bool {
        let has_gaps = std::mem::take(&mut self.has_gaps);
        if has_gaps {
            self.y = self.size.margin;
            self.text(note, Font::LatinBold, 7.0);
        }
        has_gaps
    }

    pub fn has_room(&self, cells: &[(&str, f32)], size: f32) -> bool {
        self.y - self.row_height(cells, size) >= self.size.margin
    }

    pub fn rule(&mut self) {
        let (x, y, width) = (self.size.margin, self.y, self.width());
        self.page().rect(x, y - 5.0, width, 2.0 * DOT).fill_nonzero();
        self.skip(10.0);
    }

    /// Draws ASCII letters and digits as Code 128.
    pub fn barcode(&mut self, text: &str, height: f32) {
        let bars = code128(text);
        let dots = (self.size.width / (bars.len() as f32 + 2.0 * QUIET_BARS) / DOT).floor().min(BAR_DOTS_MAX);
        self.skip(height);
        let (mut x, y) = ((self.size.margin / DOT).round().max(QUIET_BARS * dots) * DOT, self.y);
        for run in bars.chunk_by(PartialEq::eq) {
            let width = run.len() as f32 * dots * DOT;
            if run[0] == 1 {
                self.page().rect(x, y, width, height);
            }
            x += width;
        }
        self.page().fill_nonzero();
        self.skip(3.0);
    }

    pub fn finish(self) -> Vec<u8> {
        let (mut pdf, mut next_id) = (Pdf::new(), Ref::new(1));
        let tree = next_id.bump();
        pdf.catalog(next_id.bump()).pages(tree);
        let fonts = Font::ALL.map(|font| (font.name(), font.write(&mut pdf, &mut next_id)));
        let (paper, mut ids) = (Rect::new(0.0, 0.0, self.size.width, self.size.height), Vec::new());
        for content in self.pages {
            let (id, stream) = (next_id.bump(), next_id.bump());
            pdf.page(id).parent(tree).media_box(paper).contents(stream).resources().fonts().pairs(fonts);
            pdf.stream(stream, &content.finish());
            ids.push(id);
        }
        pdf.pages(tree).count(ids.len() as i32).kids(ids);
        pdf.finish()
    }

    fn page(&mut self) -> &mut Content {
        self.pages.last_mut().expect("every layout begins a page first")
    }

    fn width(&self) -> f32 {
        self.size.width - 2.0 * self.size.margin
    }

    /// Half a character stays free towards the next cell.
    fn lines(&self, text: &str, share: f32, size: f32) -> Vec<String> {
        wrap(text, share * self.width() / size - 0.5)
    }

    fn row_height(&self, cells: &[(&str, f32)], size: f32) -> f32 {
        let lines = cells.iter().map(|(text, share)| self.lines(text, *share, size).len()).max();
        lines.unwrap_or(0) as f32 * size * LEADING
    }
}

/// Returns 1 for black and 0 for white. The digits at the end take half the space in code set C.
fn code128(text: &str) -> Vec<u8> {
    let digits = text.bytes().rev().take_while(u8::is_ascii_digit).count();
    let (single, pairs) = text.split_at(text.len() - digits / 2 * 2);
    let parts = [('Ɓ', single), ('Ć', pairs)].into_iter().filter(|(_, part)| !part.is_empty());
    let data: String = parts.map(|(code_set, part)| format!("{code_set}{part}")).collect();
    Code128::new(data).map(|code| code.encode()).unwrap_or_default()
}
