//! The layout of a picking list: what to fetch at each location, and for which orders.

use std::collections::BTreeSet;

use agora_domain::fields::FieldEntry;
use agora_language::{Language, TextArea::Papers};

use super::{
    font_files::FontFiles,
    layouts::{PrintedPapers, columns, office_paper, own_fields, print_pages},
    sheets::Sheets,
    standard_fonts::Font::{Latin, LatinBold},
};

pub struct PickingList {
    pub date: String,
    /// The shop's country, which selects the forms of Chinese characters.
    pub country: String,
    /// The name and the lines of each location. There is at least one.
    pub locations: Vec<(String, Vec<PickedLine>)>,
    /// The short numbers of the selected orders that have no line.
    pub omitted: Vec<String>,
}

pub struct PickedLine {
    pub code: String,
    pub name: String,
    /// Such as `Size: L, Colour: Red`.
    pub options: String,
    /// The short number and the units of each order.
    pub orders: Vec<(String, u64)>,
    /// Those among them that were ordered without stock, and are not reserved.
    pub awaited: Vec<(String, u64)>,
    /// The values of own fields. Each label begins with the order and its units.
    pub fields: Vec<FieldEntry>,
}

/// Each location begins a new page.
pub fn picking_list(list: &PickingList, language: &Language, fonts: &FontFiles) -> PrintedPapers {
    print_pages(language, fonts, office_paper(&list.country), &|sheets, language| {
        for (name, lines) in &list.locations {
            sheets.begin_parcel(&list.country);
            location(sheets, list, name, lines, language);
            sheets.note_gaps(language.text(Papers, "? = not printable. Copy it from the order."));
        }
        BTreeSet::new()
    })
}

fn listed(orders: &[(String, u64)]) -> String {
    Vec::from_iter(orders.iter().map(|(number, units)| format!("{number} ({units})"))).join(", ")
}

fn location(sheets: &mut Sheets, list: &PickingList, name: &str, lines: &[PickedLine], language: &Language) {
    let day = language.local_day(&list.date);
    let subtitle = if name.is_empty() { day } else { format!("{name} · {day}") };
    let head = |sheets: &mut Sheets| {
        sheets.text(&subtitle, Latin, 12.0);
        sheets.skip(20.0);
        sheets.row(&columns(language.text(Papers, "Quantity"), language.text(Papers, "Item"), "SKU"), LatinBold, 9.0);
    };
    sheets.text(language.text(Papers, "Picking list"), LatinBold, 22.0);
    if !list.omitted.is_empty() {
        sheets.text(
            &format!("{}: {}", language.text(Papers, "Nothing to ship"), list.omitted.join(", ")),
            LatinBold,
            10.0,
        );
    }
    head(sheets);
    for line in lines {
        let quantity = line.orders.iter().map(|(_, units)| units).sum::<u64>().to_string();
        let mut item = vec![line.name.clone(), line.options.clone(), listed(&line.orders)];
        if !line.awaited.is_empty() {
            item.push(format!("{}: {}", language.text(Papers, "Backorder"), listed(&line.awaited)));
        }
        let item = item.join("\n");
        let cells = columns(&quantity, &item, &line.code);
        if !sheets.has_room(&cells, 10.0) {
            sheets.begin_page();
            head(sheets);
        }
        sheets.rule();
        sheets.row(&cells, Latin, 10.0);
        own_fields(sheets, &language.printed_fields(&line.fields), &subtitle);
    }
}
