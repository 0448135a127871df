//! The layouts of a label and of a packing slip. Neither shows prices, and a label names no goods.

use std::{collections::BTreeSet, path::PathBuf};

use agora_domain::{Money, address::Address, fields::FieldEntry, fulfilment::Tracking, shop::ShopLanguage};
use agora_language::{Language, Languages, TextArea::Papers};
use harfrust::Script;

use super::{
    font_files::{FontFiles, Style, han_forms},
    sheets::{PaperSize, Sheets},
    standard_fonts::Font::{Latin, LatinBold},
};

/// 100 × 150 mm, the usual size for thermal printers.
const LABEL: PaperSize = PaperSize { width: 283.5, height: 425.2, margin: 14.0 };
const A4: PaperSize = PaperSize { width: 595.3, height: 841.9, margin: 50.0 };
const LETTER: PaperSize = PaperSize { width: 612.0, height: 792.0, margin: 50.0 };
/// Maximum number of damaged faces that one batch skips before it is printed without font files. The
/// faces of a collection fail one after the other.
const DAMAGED_FACES_MAX: usize = 20;

/// Everything that is printed about one parcel.
pub struct ParcelPapers {
    pub order_no: String,
    pub short_no: String,
    /// Position among the parcels of its order, from 1.
    pub position: usize,
    pub date: String,
    pub tracking: Tracking,
    /// The country that the parcel leaves from, which a sender in free text lacks. Empty if unknown.
    pub origin: String,
    pub sender: Address,
    pub recipient: Address,
    pub lines: Vec<PackedLine>,
    pub cash_on_delivery: Option<Money>,
    /// The buyer's note.
    pub note: String,
    /// The order's own fields. Only those that the buyer sees are printed.
    pub fields: Vec<FieldEntry>,
}

#[derive(Default)]
pub struct PrintedPapers {
    pub pdf: Vec<u8>,
    /// The numbers of the orders whose papers have `?` in place of characters that no font has.
    pub incomplete_orders: BTreeSet<String>,
    /// The packages of Debian and Ubuntu with fonts that would have been embedded.
    pub missing_packages: BTreeSet<&'static str>,
    /// The files with faces that could not be embedded. Later papers do not try these faces again.
    pub damaged_fonts: BTreeSet<PathBuf>,
}

pub struct PackedLine {
    pub code: String,
    pub name: String,
    pub quantity: u32,
    pub fields: Vec<FieldEntry>,
}

impl ParcelPapers {
    /// The short number of an order from before release 0.8 has a sign that Code 128 lacks.
    fn number(&self) -> &str {
        if self.short_no.is_ascii() { &self.short_no } else { &self.order_no }
    }

    fn reference(&self, language: &Language) -> String {
        let [order, parcel] = [language.text(Papers, "Order"), language.text(Papers, "Parcel")];
        format!("{order} {}\n{parcel} {} · {}", self.number(), self.position, language.local_day(&self.date))
    }

    fn carrier<'a>(&'a self, language: &'a Language) -> &'a str {
        match self.tracking.carrier.name(language.id == ShopLanguage::CHINESE) {
            "manual" if self.recipient.line1.is_empty() => language.text(Papers, "Collected in person"),
            "manual" => language.text(Papers, "Shop delivery"),
            name => name,
        }
    }

    fn amount_text(&self, amount: Money, language: &Language) -> String {
        // The languages of release 0.8 keep its signs, which differ from the storefront's in some countries.
        let decimal = match language.id.tag() {
            "de" | "fr" if !["CH", "LI"].contains(&self.origin.as_str()) => ',',
            "es" if self.origin == "ES" => ',',
            _ if language.id.released_position().is_some() => '.',
            _ => language.facts.amounts(&self.origin).decimal,
        };
        amount.to_string().replace('.', &decimal.to_string())
    }

    fn tracking_no(&self) -> Option<&str> {
        self.tracking.tracking_no.as_ref().map(|number| number.as_str())
    }
}

/// Returns the paper of the office printers in a country.
pub fn office_paper(country: &str) -> PaperSize {
    if ["US", "CA", "MX"].contains(&country) { LETTER } else { A4 }
}

/// Returns one page per parcel. Without a tracking number, the barcode is that of the order.
pub fn labels(parcels: &[ParcelPapers], language: &Language, fonts: &FontFiles) -> PrintedPapers {
    print(parcels, language, fonts, LABEL, label)
}

/// Each parcel begins a new page.
pub fn packing_slips(parcels: &[ParcelPapers], language: &Language, fonts: &FontFiles) -> PrintedPapers {
    print(parcels, language, fonts, office_paper(parcels.first().map_or("", |parcel| &parcel.origin)), packing_slip)
}

fn print(
    parcels: &[ParcelPapers],
    language: &Language,
    fonts: &FontFiles,
    size: PaperSize,
    layout: fn(&mut Sheets, &ParcelPapers, &Language),
) -> PrintedPapers {
    print_pages(language, fonts, size, &|sheets, language| {
        let mut incomplete_orders = BTreeSet::new();
        for parcel in parcels {
            sheets.begin_parcel(&parcel.recipient.country);
            layout(sheets, parcel, language);
            incomplete_orders.extend(
                sheets
                    .note_gaps(language.text(Papers, "? = not printable. Copy it from the order."))
                    .then(|| parcel.order_no.clone()),
            );
        }
        incomplete_orders
    })
}

/// `draw` returns [`PrintedPapers::incomplete_orders`]. It runs again after a font turns out to be damaged.
pub(super) fn print_pages(
    language: &Language,
    fonts: &FontFiles,
    size: PaperSize,
    draw: &dyn Fn(&mut Sheets, &Language) -> BTreeSet<String>,
) -> PrintedPapers {
    let with = |fonts: &FontFiles| -> Result<PrintedPapers, PathBuf> {
        let mut sheets = Sheets::new(size, fonts);
        let mut language = language;
        // None of the standard fonts is for Japanese.
        if language.id == ShopLanguage::JAPANESE && !has_japanese(language, fonts) {
            language = Languages::built_in().get(ShopLanguage::ENGLISH);
            sheets.missing_packages.extend(fonts.missing_package(Script::HAN));
        }
        let incomplete_orders = draw(&mut sheets, language);
        let missing_packages = std::mem::take(&mut sheets.missing_packages);
        let pdf = sheets.finish().map_err(|face| {
            face.mark_damaged();
            face.path.to_owned()
        })?;
        Ok(PrintedPapers { pdf, incomplete_orders, missing_packages, damaged_fonts: BTreeSet::new() })
    };
    let mut damaged_fonts = BTreeSet::new();
    for _ in 0..DAMAGED_FACES_MAX {
        match with(fonts) {
            Ok(papers) => return PrintedPapers { damaged_fonts, ..papers },
            Err(path) => damaged_fonts.insert(path),
        };
    }
    let papers = with(&FontFiles::default()).expect("only font files can fail");
    // Without the font files, installed packages would be reported as missing.
    PrintedPapers { damaged_fonts, missing_packages: BTreeSet::new(), ..papers }
}

fn has_japanese(japanese: &Language, fonts: &FontFiles) -> bool {
    let characters: Vec<char> =
        ["Packing slip", "To"].iter().flat_map(|word| japanese.text(Papers, word).chars()).collect();
    fonts.find(&characters, Script::HAN, Style { is_bold: false, han_forms: han_forms("JP") }).is_some()
}

fn label(sheets: &mut Sheets, parcel: &ParcelPapers, language: &Language) {
    let number = parcel.tracking_no().unwrap_or(&parcel.order_no);
    // The carrier has the names and numbers of its own waybills.
    let shown = |address: &Address, other: &str| match parcel.tracking.waybill() {
        Some(_) => address_text(&masked(address), &address.lines_seen_from(other)),
        None => address_text(address, &address.lines_seen_from(other)),
    };
    sheets.fitted_text(parcel.carrier(language), LatinBold, 18.0, 24.0);
    sheets.rule();
    sheets.barcode(number, 52.0);
    sheets.fitted_text(number, LatinBold, 13.0, 17.0);
    sheets.fitted_text(&parcel.tracking.routing_code, LatinBold, 22.0, 29.0);
    sheets.rule();
    sheets.text(&language.text(Papers, "To").to_uppercase(), Latin, 8.0);
    sheets.fitted_text(&shown(&parcel.recipient, &parcel.origin), LatinBold, 14.0, 112.0);
    sheets.rule();
    sheets.text(&language.text(Papers, "From").to_uppercase(), Latin, 8.0);
    sheets.fitted_text(&shown(&parcel.sender, &parcel.recipient.country), Latin, 9.0, 50.0);
    sheets.rule();
    if let Some(amount) = parcel.cash_on_delivery {
        let amount = parcel.amount_text(amount, language);
        sheets.fitted_text(&format!("{} {amount}", language.text(Papers, "Cash on delivery")), LatinBold, 14.0, 19.0);
    }
    sheets.text(&parcel.reference(language), Latin, 9.0);
}

fn packing_slip(sheets: &mut Sheets, parcel: &ParcelPapers, language: &Language) {
    let table_head = |sheets: &mut Sheets| {
        sheets.skip(20.0);
        sheets.row(&columns(language.text(Papers, "Quantity"), language.text(Papers, "Item"), "SKU"), LatinBold, 9.0);
    };
    let reference = parcel.reference(language);
    // A slip that is printed before shipping names the shop only because no carrier is known yet.
    let name = Some(parcel.carrier(language)).filter(|name| *name != language.text(Papers, "Shop delivery"));
    let carrier = format!("{}\n{}", name.unwrap_or(""), parcel.tracking_no().unwrap_or(""));
    sheets.text(&parcel.sender.name, Latin, 12.0);
    sheets.text(language.text(Papers, "Packing slip"), LatinBold, 22.0);
    sheets.skip(10.0);
    sheets.barcode(parcel.number(), 28.0);
    sheets.row(&[(&reference, 0.55), (&carrier, 0.45)], Latin, 10.0);
    sheets.skip(20.0);
    let (to, from) = (&parcel.recipient, &parcel.sender);
    let heading = if to.name.is_empty() && to.line1.is_empty() { "" } else { language.text(Papers, "To") };
    sheets.row(&[(heading, 0.55), (language.text(Papers, "From"), 0.45)], LatinBold, 9.0);
    let recipient = address_text(to, &language.address_lines(to, &parcel.origin));
    let sender = address_text(from, &language.address_lines(from, &to.country));
    sheets.row(&[(&recipient, 0.55), (&sender, 0.45)], Latin, 10.0);
    table_head(sheets);
    for line in &parcel.lines {
        let quantity = line.quantity.to_string();
        let cells = columns(&quantity, &line.name, &line.code);
        if !sheets.has_room(&cells, 10.0) {
            sheets.begin_page();
            sheets.text(&reference, Latin, 10.0);
            table_head(sheets);
        }
        sheets.rule();
        sheets.row(&cells, Latin, 10.0);
        own_fields(sheets, &language.printed_fields(&line.fields), &reference);
    }
    let total: u64 = parcel.lines.iter().map(|line| u64::from(line.quantity)).sum();
    sheets.rule();
    sheets.row(&columns(&total.to_string(), language.text(Papers, "Total in this parcel"), ""), LatinBold, 10.0);
    own_fields(sheets, &language.printed_fields(&parcel.fields), &reference);
    if !parcel.note.trim().is_empty() {
        let note =
            format!("{}\n{}", language.text(Papers, "Buyer's note"), Vec::from_iter(parcel.note.lines()).join(" "));
        sheets.skip(20.0);
        if !sheets.has_room(&[(&note, 1.0)], 11.0) {
            sheets.begin_page();
            sheets.text(&reference, Latin, 10.0);
        }
        sheets.text(&note, LatinBold, 11.0);
    }
}

pub(super) fn own_fields(sheets: &mut Sheets, texts: &[String], reference: &str) {
    for text in texts {
        let cells = [("", 0.12), (text.as_str(), 0.88)];
        if !sheets.has_room(&cells, 10.0) {
            sheets.begin_page();
            sheets.text(reference, Latin, 10.0);
        }
        sheets.row(&cells, LatinBold, 10.0);
    }
}

pub(super) fn columns<'a>(quantity: &'a str, name: &'a str, code: &'a str) -> [(&'a str, f32); 3] {
    [(quantity, 0.12), (name, 0.58), (code, 0.3)]
}

/// Keeps the first character of the name and the last four digits of the phone number.
fn masked(address: &Address) -> Address {
    let digits = address.phone.replace(|letter: char| !letter.is_ascii_digit(), "");
    let phone = format!("*******{}", &digits[digits.len().saturating_sub(4)..]);
    Address { name: format!("{:.1}*", address.name), phone, ..address.clone() }
}

fn address_text(address: &Address, place: &[String]) -> String {
    [address.name.clone(), place.join("\n"), address.phone.clone()].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn papers_have_the_short_number_and_the_local_date() {
        let parcel = ParcelPapers {
            order_no: "01maq7ftyx0000000100000075".into(),
            short_no: "TEA-1042".into(),
            position: 1,
            date: "2026-01-02".into(),
            tracking: Tracking::new("dhl".parse().unwrap(), None, &[], 0),
            origin: String::new(),
            sender: Address::default(),
            note: String::new(),
            fields: Vec::new(),
            recipient: Address::default(),
            lines: Vec::new(),
            cash_on_delivery: None,
        };
        let expected = "Bestellung TEA-1042\nPaket 1 · 02.01.2026";
        assert_eq!(parcel.reference(agora_texts::install().get(ShopLanguage::GERMAN)), expected);
    }
}
