//! The layout of an invoice or a credit note. It uses nothing but the document, its logo, the built-in
//! texts and the node's fonts.

use std::collections::BTreeSet;

use agora_domain::{
    Currency, Money,
    country::Country,
    invoices::{Invoice, InvoiceLine, InvoiceLineType, InvoiceParty, InvoiceType},
    pricing::TaxCategory,
    shop::ShopLanguage,
};
use agora_language::{Language, TextArea::Papers};

use super::{
    font_files::FontFiles,
    invoice_notes::{exemption, language_of, line_name, percent, remarks},
    jpeg::JpegPicture,
    layouts::{office_paper, print_pages},
    sheets::Sheets,
    standard_fonts::Font::{self, Latin, LatinBold},
};

const NO_FAPIAO: &str = "本单据不是税务发票。 This document is not a Chinese tax invoice (fapiao).";

/// The font size of everything but the headings and the total.
const SIZE: f32 = 9.0;
const TOTAL_SIZE: f32 = 12.0;
/// The share of the width that the first column of a table has.
const NAME_SHARE: f32 = 0.38;
/// The shares of the width at which the columns of figures end.
const FIGURE_ENDS: [f32; 5] = [0.47, 0.61, 0.73, 0.86, 1.0];

/// `logo` is a thumbnail of the picture that the document names, or empty.
pub fn invoice_pdf(invoice: &Invoice, logo: &[u8], fonts: &FontFiles) -> Vec<u8> {
    let language = language_of(invoice);
    let papers = print_pages(&language, fonts, office_paper(&invoice.seller.country), &|sheets, language| {
        let mut layout = InvoiceLayout { sheets, invoice, language, footnotes: Vec::new() };
        layout.head(logo);
        layout.lines();
        layout.totals();
        layout.notes();
        let title = layout.title();
        layout.sheets.number_pages(&title, 8.0);
        BTreeSet::new()
    });
    papers.pdf
}

/// No number has a `+`, so two documents never get the same name.
pub fn invoice_file_name(invoice: &Invoice, extension: &str) -> String {
    format!("{}.{extension}", invoice.number.replace('/', "+"))
}

/// Takes a number such as `-1234.50`. Some languages keep the point beside other currencies than the euro,
/// as in Switzerland and Mexico.
fn local_number(text: &str, language: &Language, is_euro: bool) -> String {
    let formats = &language.facts.formats;
    let (thousands, point) = match formats.group {
        _ if language.facts.point_without_euro && !is_euro => (' ', '.'),
        // The standard fonts have no narrow space.
        group if group.is_whitespace() => (' ', formats.decimal),
        group => (group, formats.decimal),
    };
    let (first, end) = (usize::from(text.starts_with('-')), text.find('.').unwrap_or(text.len()));
    let mut written = text.replace('.', &point.to_string());
    for at in (first + 1..end).rev().skip(2).step_by(3) {
        written.insert(at, thousands);
    }
    written
}

/// Returns the net price with the decimals that the line needs to multiply. The stored one is rounded if
/// prices include tax.
fn unit_price(line: &InvoiceLine, currency: Currency) -> String {
    let major = |minor: i64| Money::new(minor, currency).major().to_string();
    let (sum, quantity) = (line.gross_minor - line.tax_minor + line.discount_minor.max(0), line.quantity);
    // Rounding does not explain a larger difference.
    if quantity < 1 || sum < 0 || (sum - line.unit_price_minor * quantity).abs() > quantity + 1 {
        return major(line.unit_price_minor);
    }
    let places = quantity.to_string().len();
    let further =
        format!("{:0places$}", (sum % quantity * 10_i64.pow(quantity.ilog10() + 1) + quantity / 2) / quantity);
    let point = if currency.exponent() == 0 && sum % quantity != 0 { "." } else { "" };
    format!("{}{point}{}", major(sum / quantity), further.trim_end_matches('0'))
}

struct InvoiceLayout<'a, 'fonts> {
    sheets: &'a mut Sheets<'fonts>,
    invoice: &'a Invoice,
    language: &'a Language,
    footnotes: Vec<String>,
}

impl<'a> InvoiceLayout<'a, '_> {
    fn say(&self, key: &'static str) -> &'a str {
        let national = self.invoice.terms().and_then(|terms| terms.words.get(key));
        self.language.text(Papers, national.map_or(key, String::as_str))
    }

    fn title(&self) -> String {
        let taxed_title = self.invoice.terms().and_then(|terms| terms.taxed_title.as_deref());
        let word = match self.invoice.kind {
            InvoiceType::Invoice => taxed_title.filter(|_| self.invoice.tax_minor > 0).unwrap_or(self.say("Invoice")),
            InvoiceType::CreditNote => self.say("Credit note"),
        };
        format!("{word} {}", self.invoice.number)
    }

    fn decimal(&self, text: &str) -> String {
        local_number(text, self.language, self.invoice.currency.as_str() == "EUR")
    }

    fn amount(&self, minor: i64) -> String {
        self.decimal(&Money::new(minor, self.invoice.currency).major().to_string())
    }

    /// Returns an amount that counts towards the total. Those of a credit note are negative.
    fn signed(&self, minor: i64) -> String {
        self.amount(if self.invoice.kind == InvoiceType::Invoice { minor } else { -minor })
    }

    fn rate(&self, ppm: u32) -> String {
        format!("{} %", self.decimal(&percent(ppm)))
    }

    /// Returns a rate with the number of the footnote that explains it, if it needs one.
    fn marked_rate(&mut self, category: TaxCategory, ppm: u32) -> String {
        let terms = self.invoice.terms();
        if let [federal, provincial] = self.invoice.components()
            && terms.is_some_and(|terms| terms.separates_rates)
            && ppm == federal.rate_ppm + provincial.rate_ppm
        {
            return format!("{} + {}", federal.name, provincial.name);
        }

        let is_reduced = terms.is_some_and(|terms| (1..terms.reduced_below_ppm).contains(&ppm));
        let reduction = is_reduced.then(|| self.say("Reduced tax rate").to_owned());
        let Some(note) = reduction.or_else(|| exemption(self.invoice, category, self.language)) else {
            return self.rate(ppm);
        };

        let at = self.footnotes.iter().position(|known| *known == note).unwrap_or(self.footnotes.len());
        if at == self.footnotes.len() {
            self.footnotes.push(note);
        }
        format!("{} ({})", self.rate(ppm), at + 1)
    }

    fn party(&self, party: &InvoiceParty) -> String {
        let names = party.company.iter().chain([&party.name]).chain(&party.address_lines).cloned();
        let ids = [("Tax number", &party.tax_no), ("VAT ID", &party.vat_id)];
        let ids = ids.into_iter().filter_map(|(word, id)| Some(format!("{}: {}", self.say(word), id.as_ref()?)));
        names.chain(ids).collect::<Vec<_>>().join("\n")
    }

    /// A buyer abroad also reads the seller's country, except on a document of release 0.8.
    fn seller(&self) -> InvoiceParty {
        let Invoice { seller, buyer, details, .. } = self.invoice;
        let is_abroad = details.is_some() && !buyer.country.is_empty() && buyer.country != seller.country;
        let typed = seller.address_lines.concat().to_uppercase();
        let has_english_name = Country::of(&seller.country).is_some_and(|country| typed.contains(&country.name));
        let country = self.language.country_name(&seller.country).filter(|_| is_abroad && !has_english_name);

        let mut seller = seller.clone();
        seller.address_lines.extend(country.filter(|name| !typed.contains(name)));
        seller
    }

    fn head(&mut self, logo: &[u8]) {
        let (invoice, language) = (self.invoice, self.language);
        let corrected = invoice.corrects.as_ref().map(|of| {
            let word = if of.is_cancelled { "Cancels invoice" } else { "Corrects invoice" };
            (self.say(word), format!("{} ({})", of.number, language.local_day(&of.issued_on)))
        });
        // An invoice for a prepayment says so, and has the day of its receipt: § 14 (4) no. 6 and (5) UStG.
        let pending = if invoice.paid_on.is_some() {
            "not yet supplied; this invoice is for a payment in advance"
        } else {
            "not yet known"
        };
        let pending = (invoice.kind == InvoiceType::Invoice).then(|| self.say(pending).to_owned());
        let supplied = invoice.supplied_on.as_ref().map(|day| language.local_day(day));
        let facts = [
            corrected,
            Some((self.say("Date of issue"), language.local_day(&invoice.issued_on))),
            supplied.or(pending).map(|day| (self.say("Date of supply"), day)),
            invoice.paid_on.as_ref().map(|day| (self.say("Payment received"), language.local_day(day))),
            Some((self.say("Order"), invoice.order_number.clone())),
        ];
        let title = self.title();
        let buyer = self.party(&invoice.buyer);
        let seller = self.party(&self.seller());
        let headings = [(self.say("Bill to"), 0.55), (self.say("Seller"), 0.45)];
        let sheets = &mut *self.sheets;
        sheets.begin_parcel(&invoice.buyer.country);
        if let Some(logo) = JpegPicture::read(logo) {
            sheets.logo(logo, 150.0, 48.0);
            sheets.skip(8.0);
        }
        sheets.fitted_text(&invoice.seller.name, LatinBold, 16.0, 42.0);
        sheets.rule();
        sheets.skip(24.0);
        sheets.row(&headings, LatinBold, SIZE);
        sheets.row(&[(&buyer, 0.55), (&seller, 0.45)], Latin, SIZE);
        sheets.skip(30.0);
        sheets.fitted_text(&title, LatinBold, 16.0, 22.0);
        sheets.skip(6.0);
        for (name, value) in facts.into_iter().flatten() {
            sheets.row(&[(name, 0.25), (&value, 0.75)], Latin, SIZE);
        }
    }

    /// Begins a page unless a text fits on this one, and returns whether it did.
    fn make_room(&mut self, text: &str, share: f32) -> bool {
        let is_full = !self.sheets.has_room(&[(text, share)], SIZE);
        if is_full {
            self.sheets.begin_page();
        }
        is_full
    }

    fn table_row(&mut self, name: &str, figures: [&str; 5], font: Font) {
        for (figure, end) in figures.into_iter().zip(FIGURE_ENDS) {
            self.sheets.figure(figure, end, font, SIZE);
        }
        // An empty text has no height.
        self.sheets.row(&[(if name.trim().is_empty() { "-" } else { name }, NAME_SHARE)], font, SIZE);
    }

    fn lines(&mut self) {
        let invoice = self.invoice;
        let [price, sum] = if invoice.has_gross_lines() { ["Gross price", "Gross"] } else { ["Net price", "Net"] };
        let headings = ["Quantity", price, "Discount", "Tax rate", sum].map(|word| self.say(word));
        for (at, line) in invoice.lines.iter().enumerate() {
            let mut name = line_name(line, self.language);
            if line.kind == InvoiceLineType::Item {
                name = format!("{name}\n{}", line.sku_code);
            }
            if self.make_room(&name, NAME_SHARE) || at == 0 {
                self.sheets.skip(20.0);
                self.table_row(self.say("Item"), headings, LatinBold);
                self.sheets.rule();
            } else {
                self.sheets.grey_rule();
            }
            let figures = self.figures(line);
            self.table_row(&name, figures.each_ref().map(String::as_str), Latin);
        }
    }

    fn figures(&mut self, line: &InvoiceLine) -> [String; 5] {
        let (price, discount_minor) = match line.gross_price_minor {
            Some(minor) => (self.amount(minor), minor * line.quantity - line.gross_minor),
            None => (self.decimal(&unit_price(line, self.invoice.currency)), line.discount_minor),
        };
        let excluded_minor = if self.invoice.has_gross_lines() { 0 } else { line.tax_minor };

        let of_units = |text: String| if line.quantity == 0 { String::new() } else { text };
        [
            of_units(line.quantity.to_string()),
            of_units(price),
            if discount_minor > 0 { of_units(self.amount(discount_minor)) } else { String::new() },
            self.marked_rate(line.category(), line.tax_rate_ppm),
            self.signed(line.gross_minor - excluded_minor),
        ]
    }

    fn totals(&mut self) {
        let invoice = self.invoice;
        let breakdown = invoice.breakdown();
        // The table stays together. Its heading, its sum and the spaces take nine lines.
        self.make_room(&"-\n".repeat(breakdown.len() + invoice.components().len() + 9), 1.0);
        self.sheets.rule();
        self.sheets.skip(10.0);
        self.table_row(self.say("Tax rate"), ["", "", self.say("Net"), self.say("Tax"), self.say("Gross")], LatinBold);
        for (category, rate) in breakdown {
            let [net, tax, gross] = [rate.net_minor, rate.tax_minor, rate.gross_minor].map(|minor| self.signed(minor));
            let name = self.marked_rate(category, rate.tax_rate_ppm);
            self.table_row(&name, ["", "", &net, &tax, &gross], Latin);
        }
        self.sheets.grey_rule();
        let [net, tax, gross] =
            [invoice.net_minor, invoice.tax_minor, invoice.gross_minor].map(|minor| self.signed(minor));
        self.table_row(self.say("All rates"), ["", "", &net, &tax, &gross], Latin);
        for part in invoice.components() {
            let tax = format!("{} {}", part.name, self.rate(part.rate_ppm));
            let name = self.language.fill(Papers, "of which {tax}", &[("tax", &tax)]);
            self.table_row(&name, ["", "", "", &self.signed(part.tax_minor), ""], Latin);
        }
        self.sheets.rule();
        let total = self.say("Total");
        self.sheets.figure(&format!("{gross} {}", invoice.currency), 1.0, LatinBold, TOTAL_SIZE);
        self.sheets.text(total, LatinBold, TOTAL_SIZE);
    }

    fn national_tax(&self) -> Option<String> {
        let (rate, tax) = self.invoice.national_tax()?;
        let signed = Money::new(tax.minor * self.invoice.kind.sign(), tax.currency);
        let amount = self.decimal(&signed.major().to_string());

        let conversion = format!("1 {} = {} {}", rate.currency, self.decimal(&rate.decimal()), tax.currency);
        Some(format!("{}: {amount} {} ({conversion})", self.say("Tax"), tax.currency))
    }

    fn notes(&mut self) {
        let invoice = self.invoice;
        let mut footnotes =
            Vec::from_iter(self.footnotes.iter().zip(1..).map(|(note, number)| format!("({number}) {note}")));
        footnotes.extend(self.national_tax());
        footnotes.extend(remarks(invoice, self.language));

        let is_chinese = invoice.seller.country == "CN" || invoice.language == ShopLanguage::CHINESE;
        let notes = [invoice.exemption_note.as_deref(), is_chinese.then_some(NO_FAPIAO), invoice.footer.as_deref()];
        for note in footnotes.iter().map(String::as_str).chain(notes.into_iter().flatten()) {
            self.sheets.skip(14.0);
            self.make_room(note, 1.0);
            self.sheets.text(note, Latin, SIZE);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_price_multiplies_to_its_line() {
        for (currency, quantity, unit_price_minor, discount_minor, net_minor, expected) in [
            ("EUR", 2, 4_193, 0, 8_387, "41.935"),
            ("EUR", 3, 4_193, 1_000, 11_580, "41.933"),
            ("EUR", 2, 1_000, 0, 2_000, "10.00"),
            ("EUR", 99, 84, 0, 8_319, "0.8403"),
            ("EUR", 1, 1_000, 0, 400, "10.00"),
            ("JPY", 2, 91, 0, 181, "90.5"),
        ] {
            let line = InvoiceLine {
                kind: InvoiceLineType::Item,
                line_id: 1,
                sku_code: String::new(),
                name: String::new(),
                quantity,
                unit_price_minor,
                discount_minor,
                tax_rate_ppm: 0,
                tax_minor: 0,
                gross_minor: net_minor,
                tax_category: None,
                tax_reason: None,
                gross_price_minor: None,
                fields_text: None,
            };
            assert_eq!(unit_price(&line, currency.parse().unwrap()), expected);
        }
    }

    #[test]
    fn amounts_and_days_are_written_as_their_readers_do() {
        let [english, french, german] = [ShopLanguage::ENGLISH, ShopLanguage::FRENCH, ShopLanguage::GERMAN]
            .map(|id| agora_texts::install().get(id));
        assert_eq!(local_number("-1234567.50", german, true), "-1.234.567,50");
        assert_eq!(local_number("-123.50", french, true), "-123,50");
        assert_eq!(local_number("1234.50", german, false), "1 234.50");
        assert_eq!(local_number("1000", english, false), "1,000");
        assert_eq!([german, french].map(|language| language.local_day("2026-11-20")), ["20.11.2026", "20/11/2026"]);
    }
}
