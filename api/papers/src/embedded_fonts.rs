//! Converts text to the glyphs of a font file, and embeds those that a PDF uses.

use std::collections::{BTreeMap, BTreeSet};

use harfrust::{Buffer, BufferFlags, Direction, GlyphId, Script, ShapeOptions, ShaperFont, Tag};
use miniz_oxide::deflate::compress_to_vec_zlib;
use pdf_writer::{
    Content, Filter, Name, Pdf, Rect, Ref, Str, TextStr,
    types::{CidFontType, FontFlags, SystemInfo, UnicodeCmap},
};
use read_fonts::FontRef;
use subsetter::GlyphRemapper;

use super::font_files::LoadedFace;

/// Lengths in PDF fonts are thousandths of the font size.
const UNITS: u16 = 1_000;
const IDENTITY: SystemInfo = SystemInfo { registry: Str(b"Adobe"), ordering: Str(b"Identity"), supplement: 0 };

/// The part of a face that one PDF uses.
pub struct EmbeddedFont<'a> {
    pub face: LoadedFace<'a>,
    /// Its name in the pages.
    pub key: String,
    /// `None` unless the face is intact.
    shaper: Option<ShaperFont<'a, 'a>>,
    glyphs: GlyphRemapper,
    /// What viewers copy and search for, by the number of a glyph in the subset.
    texts: BTreeMap<u16, String>,
}

/// Glyphs that together show some characters.
pub struct Cluster {
    glyphs: Vec<PlacedGlyph>,
    /// The characters, if they are not those of the glyphs one after the other.
    actual_text: Option<String>,
}

struct PlacedGlyph {
    number: u16,
    width: i32,
    advance: i32,
    right: i32,
    up: i32,
}

impl Cluster {
    pub fn width_em(&self) -> f32 {
        self.glyphs.iter().map(|glyph| glyph.advance as f32).sum::<f32>() / f32::from(UNITS)
    }

    fn is_plain(&self) -> bool {
        self.actual_text.is_none() && self.glyphs.iter().all(|glyph| glyph.up == 0)
    }
}

impl<'a> EmbeddedFont<'a> {
    pub fn new(face: LoadedFace<'a>, position: usize) -> Self {
        let shaper = face.is_intact().then(|| ShaperFont::new(face.font).with_scale(UNITS.into()));
        Self { face, key: format!("F{position}"), shaper, glyphs: GlyphRemapper::new(), texts: BTreeMap::new() }
    }

    /// Returns the glyphs from left to right, or `None` if the face fails to show the text.
    pub fn shape(&mut self, text: &str, script: Script, is_right_to_left: bool) -> Option<Vec<Cluster>> {
        let shaper = self.shaper.as_ref()?;
        let mut buffer = Buffer::new();
        buffer.push_str(text);
        buffer.set_script(Some(script));
        buffer.set_direction(if is_right_to_left { Direction::RightToLeft } else { Direction::LeftToRight });
        buffer.set_flags(BufferFlags::REMOVE_DEFAULT_IGNORABLES);
        harfrust::shape(shaper, &mut buffer, ShapeOptions::new()).ok()?;
        let shaped: Vec<_> = buffer.glyph_infos().iter().zip(buffer.glyph_positions()).collect();
        let starts: BTreeSet<usize> = shaped.iter().map(|(info, _)| info.cluster as usize).collect();
        let mut clusters = Vec::new();
        for cluster in shaped.chunk_by(|a, b| a.0.cluster == b.0.cluster) {
            let start = cluster[0].0.cluster as usize;
            let text = text.get(start..starts.range(start + 1..).next().copied().unwrap_or(text.len()))?;
            let (mut glyphs, mut copied) = (Vec::new(), String::new());
            for (info, place) in cluster {
                let id = GlyphId::new(info.glyph_id);
                let number = self.glyphs.remap(u16::try_from(info.glyph_id).ok().filter(|id| *id != 0)?);
                let own = text.chars().find(|c| shaper.nominal_glyph(u32::from(*c)) == Some(id));
                let own = own.filter(|_| cluster.len() > 1);
                copied += self.texts.entry(number).or_insert_with(|| own.map_or_else(|| text.into(), String::from));
                let width = shaper.glyph_h_advance(id);
                let (advance, right, up) = (place.x_advance, place.x_offset, place.y_offset);
                glyphs.push(PlacedGlyph { number, width, advance, right, up });
            }
            clusters.push(Cluster { glyphs, actual_text: (copied != text).then(|| text.to_owned()) });
        }
        Some(clusters)
    }

    /// Writes the objects of the font, and returns the id of the first. `None` if its file is damaged.
    pub fn write(&self, pdf: &mut Pdf, next_id: &mut Ref) -> Option<Ref> {
        let shaper = self.shaper.as_ref()?;
        let subset = subsetter::subset(self.face.file, self.face.index(), &self.glyphs).ok()?;
        let compact = FontRef::new(&subset).ok()?.table_data(Tag::new(b"CFF ")).map(|table| table.as_bytes());
        // Different subsets of a font need different names, which begin with six capital letters.
        let hash = xxhash_rust::xxh3::xxh3_64(&subset).to_le_bytes();
        let prefix: String = hash[..6].iter().map(|byte| char::from(b'A' + byte % 26)).collect();
        let name = format!("{prefix}+{}", self.face.name());
        let name = Name(name.as_bytes());
        let [id, glyphs, descriptor, texts, file] = [(); 5].map(|()| next_id.bump());
        pdf.type0_font(id)
            .base_font(name)
            .encoding_predefined(Name(b"Identity-H"))
            .descendant_font(glyphs)
            .to_unicode(texts);
        {
            let mut font = pdf.cid_font(glyphs);
            font.base_font(name).system_info(IDENTITY).font_descriptor(descriptor);
            match compact {
                Some(_) => font.subtype(CidFontType::Type0),
                None => font.subtype(CidFontType::Type2).cid_to_gid_map_predefined(Name(b"Identity")),
            };
            let widths = self.glyphs.remapped_gids().map(|id| shaper.glyph_h_advance(id.into()) as f32);
            font.widths().consecutive(0, widths);
        }
        pdf.font_descriptor(descriptor)
            .name(name)
            .flags(FontFlags::SYMBOLIC)
            .bbox(Rect::new(-1_000.0, -600.0, 3_000.0, 1_400.0))
            .italic_angle(0.0)
            .ascent(880.0)
            .descent(-250.0)
            .cap_height(720.0)
            .stem_v(80.0)
            .pair(Name(if compact.is_some() { b"FontFile3" } else { b"FontFile2" }), file);
        let mut map = UnicodeCmap::new(Name(b"Custom"), IDENTITY);
        for (number, text) in &self.texts {
            map.pair_with_multiple(*number, text.chars());
        }
        pdf.cmap(texts, &map.finish());
        let packed = compress_to_vec_zlib(compact.unwrap_or(&subset), 6);
        let mut stream = pdf.stream(file, &packed);
        stream.filter(Filter::FlateDecode);
        match compact {
            Some(_) => stream.pair(Name(b"Subtype"), Name(b"CIDFontType0C")),
            None => stream.pair(Name(b"Length1"), i32::try_from(subset.len()).ok()?),
        };
        Some(id)
    }
}

/// Shows glyphs of the current font, which has this size.
pub fn show(page: &mut Content, clusters: &[Cluster], size: f32) {
    for group in clusters.chunk_by(|a, b| a.is_plain() && b.is_plain()) {
        let actual_text = group[0].actual_text.as_deref();
        if let Some(text) = actual_text {
            page.begin_marked_content_with_properties(Name(b"Span")).properties().actual_text(TextStr(text));
        }
        let glyphs: Vec<_> = group.iter().flat_map(|cluster| &cluster.glyphs).collect();
        for level in glyphs.chunk_by(|a, b| a.up == b.up) {
            let mut operation = page.set_rise(level[0].up as f32 * size / f32::from(UNITS)).show_positioned();
            let (mut items, mut back) = (operation.items(), 0);
            for glyph in level {
                if back != glyph.right {
                    items.adjust(back as f32 - glyph.right as f32);
                }
                items.show(Str(&glyph.number.to_be_bytes()));
                back = glyph.right.saturating_add(glyph.width).saturating_sub(glyph.advance);
            }
            if back != 0 {
                items.adjust(back as f32);
            }
        }
        if actual_text.is_some() {
            page.end_marked_content();
        }
    }
    page.set_rise(0.0);
}

#[cfg(test)]
mod tests {
    use super::{
        super::font_files::{FontFiles, Style},
        *,
    };

    /// yajra/laravel-datatables#3185, kayalshri/tableExport.jquery.plugin#76
    #[test]
    fn arabic_letters_are_joined_from_right_to_left() {
        let fonts = FontFiles::new(vec![concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fonts").into()]);
        let face = fonts.find(&['م'], Script::ARABIC, Style { is_bold: false, han_forms: "CJKsc" }).unwrap();
        let mut font = EmbeddedFont::new(face, 0);
        let clusters = font.shape("محمد", Script::ARABIC, true).unwrap();
        let numbers: Vec<u16> = clusters.iter().map(|cluster| cluster.glyphs[0].number).collect();
        assert_eq!(numbers.iter().map(|number| &*font.texts[number]).collect::<Vec<_>>(), ["د", "م", "ح", "م"]);
        assert_ne!(numbers[1], numbers[3], "a letter has another form at the beginning of a word");
    }
}
