//! The layout of an invoice or a credit note. It uses nothing but the document and the node's fonts.
//!
//! All texts but the English and Chinese ones were translated by a language model. The German credit
//! note is no "Gutschrift", which § 14 UStG reserves for self-billing, and the Chinese invoice no 发票.

use std::{
    collections::BTreeSet,
    io::{self, Write},
};

use agora_domain::{
    Currency, Money,
    invoices::{Invoice, InvoiceLine, InvoiceLineType, InvoiceParty, InvoiceType},
    shop::ShopLanguage,
};
use agora_tables::ArchiveWriter;

use super::{
    font_files::FontFiles,
    layouts::{office_paper, print_pages},
    sheets::Sheets,
    standard_fonts::Font::{self, Latin, LatinBold},
    words::{ITEM, ORDER, QUANTITY, local_day},
};

/// A text in the order of [`ShopLanguage::ALL`].
type InvoiceWord = [&'static str; ShopLanguage::ALL.len()];

const INVOICE: InvoiceWord = ["Invoice", "账单", "Rechnung", "Facture", "Factura", "請求書"];
const CREDIT_NOTE: InvoiceWord =
    ["Credit note", "贷项通知单", "Rechnungskorrektur", "Avoir", "Factura rectificativa", "返還請求書"];
const CORRECTS: InvoiceWord = [
    "Corrects invoice",
    "更正账单",
    "Korrigiert Rechnung",
    "Corrige la facture",
    "Rectifica la factura",
    "訂正する請求書",
];
const CANCELS: InvoiceWord =
    ["Cancels invoice", "冲销账单", "Storniert Rechnung", "Annule la facture", "Anula la factura", "取り消す請求書"];
const ISSUED: InvoiceWord =
    ["Date of issue", "开具日期", "Ausstellungsdatum", "Date d’émission", "Fecha de expedición", "発行日"];
const SUPPLIED: InvoiceWord =
    ["Date of supply", "发货日期", "Lieferdatum", "Date de livraison", "Fecha de la operación", "取引日"];
const NOT_SUPPLIED: InvoiceWord =
    ["not yet known", "待定", "steht noch nicht fest", "pas encore connue", "aún no se conoce", "未定"];
/// An invoice for a prepayment says so, and has the day of its receipt: § 14 (4) no. 6 and (5) UStG.
const PREPAID: InvoiceWord = [
    "not yet supplied; this invoice is for a payment in advance",
    "尚未发货，本账单为预付款账单",
    "noch nicht geliefert; Rechnung über eine Vorauszahlung",
    "pas encore livré ; facture d’un paiement anticipé",
    "aún no entregado; factura de un pago anticipado",
    "未出荷（前払いの請求書）",
];
const PAID: InvoiceWord =
    ["Payment received", "收款日期", "Zahlung erhalten am", "Paiement reçu le", "Pago recibido el", "入金日"];
const SELLER: InvoiceWord = ["Seller", "销售方", "Verkäufer", "Vendeur", "Vendedor", "発行者"];
const BUYER: InvoiceWord = ["Bill to", "购买方", "Rechnungsempfänger", "Client", "Cliente", "請求先"];
const TAX_NO: InvoiceWord = ["Tax number", "税号", "Steuernummer", "N° fiscal", "NIF", "登録番号"];
const VAT_ID: InvoiceWord = ["VAT ID", "增值税号", "USt-IdNr.", "N° de TVA", "NIF-IVA", "VAT 番号"];
const UNIT_PRICE: InvoiceWord = ["Net price", "不含税单价", "Nettopreis", "Prix HT", "Precio neto", "単価(税抜)"];
const DISCOUNT: InvoiceWord = ["Discount", "折扣", "Rabatt", "Remise", "Descuento", "値引"];
const RATE: InvoiceWord = ["Tax rate", "税率", "USt.-Satz", "Taux", "Tipo", "税率"];
const NET: InvoiceWord = ["Net", "不含税金额", "Netto", "Total HT", "Base", "税抜金額"];
const TAX: InvoiceWord = ["Tax", "税额", "USt.", "TVA", "IVA", "消費税"];
const GROSS: InvoiceWord = ["Gross", "价税合计", "Brutto", "Total TTC", "Total", "税込金額"];
const SUM: InvoiceWord = ["All rates", "合计", "Summe", "Somme", "Suma", "計"];
const TOTAL: InvoiceWord = ["Total", "总金额", "Gesamtbetrag", "Total TTC", "Importe total", "合計金額"];
const SHIPPING: InvoiceWord = ["Shipping", "运费", "Versand", "Livraison", "Envío", "送料"];
const WITHHELD: InvoiceWord = [
    "Free items that were kept",
    "未退回的赠品",
    "Behaltene Gratisartikel",
    "Articles offerts conservés",
    "Artículos gratuitos conservados",
    "返品されていない特典商品",
];
const NO_FAPIAO: &str = "本单据不是税务发票。 This document is not a Chinese tax invoice (fapiao).";

/// The font size of everything but the headings and the total.
const SIZE: f32 = 9.0;
const TOTAL_SIZE: f32 = 12.0;
/// The share of the width that the first column of a table has.
const NAME_SHARE: f32 = 0.38;
/// The shares of the width at which the columns of figures end.
const FIGURE_ENDS: [f32; 5] = [0.47, 0.61, 0.73, 0.86, 1.0];

pub fn invoice_pdf(invoice: &Invoice, fonts: &FontFiles) -> Vec<u8> {
    let papers = print_pages(invoice.language, fonts, office_paper(&invoice.seller.country), &|sheets, language| {
        let mut layout = InvoiceLayout { sheets, invoice, language };
        layout.head();
        layout.lines();
        layout.totals();
        let title = layout.title();
        layout.sheets.number_pages(&title, 8.0);
        BTreeSet::new()
    });
    papers.pdf
}

/// No number has a `+`, so two documents never get the same name.
pub fn invoice_file_name(invoice: &Invoice) -> String {
    format!("{}.pdf", invoice.number.replace('/', "+"))
}

/// Writes a ZIP archive with one PDF for each document.
///
/// # Errors
/// A document or the output fails, or the archive would have more than 65,535 files.
pub fn invoice_archive(
    invoices: impl Iterator<Item = io::Result<Invoice>>,
    fonts: &FontFiles,
    output: impl Write,
) -> io::Result<()> {
    let mut archive = ArchiveWriter::new(output);
    for (count, invoice) in invoices.enumerate() {
        if count == usize::from(u16::MAX) {
            return Err(io::Error::other("the archive has too many files: select a shorter period"));
        }
        let invoice = invoice?;
        archive.begin(&invoice_file_name(&invoice))?;
        archive.write(&invoice_pdf(&invoice, fonts))?;
    }
    archive.finish()
}

/// Takes a number such as `-1234.50`. Other currencies than the euro keep the point, as in Switzerland and Mexico.
fn local_number(text: &str, language: ShopLanguage, is_euro: bool) -> String {
    let (thousands, point) = match language {
        ShopLanguage::English | ShopLanguage::Chinese | ShopLanguage::Japanese => (",", "."),
        ShopLanguage::German | ShopLanguage::Spanish if is_euro => (".", ","),
        ShopLanguage::French if is_euro => (" ", ","),
        ShopLanguage::German | ShopLanguage::French | ShopLanguage::Spanish => (" ", "."),
    };
    let (first, end) = (usize::from(text.starts_with('-')), text.find('.').unwrap_or(text.len()));
    let mut written = text.replace('.', point);
    for at in (first + 1..end).rev().skip(2).step_by(3) {
        written.insert_str(at, thousands);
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
    language: ShopLanguage,
}

impl InvoiceLayout<'_, '_> {
    fn say(&self, word: InvoiceWord) -> &'static str {
        word[self.language as usize]
    }

    fn title(&self) -> String {
        let word = if self.invoice.kind == InvoiceType::Invoice { INVOICE } else { CREDIT_NOTE };
        format!("{} {}", self.say(word), self.invoice.number)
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
        let percent = format!("{}.{:04}", ppm / 10_000, ppm % 10_000);
        format!("{} %", self.decimal(percent.trim_end_matches('0').trim_end_matches('.')))
    }

    fn party(&self, party: &InvoiceParty) -> String {
        let names = party.company.iter().chain([&party.name]).chain(&party.address_lines).cloned();
        let ids = [(TAX_NO, &party.tax_no), (VAT_ID, &party.vat_id)];
        let ids = ids.into_iter().filter_map(|(word, id)| Some(format!("{}: {}", self.say(word), id.as_ref()?)));
        names.chain(ids).collect::<Vec<_>>().join("\n")
    }

    fn head(&mut self) {
        let (invoice, language) = (self.invoice, self.language);
        let corrected = invoice.corrects.as_ref().map(|of| {
            let word = if of.is_cancelled { CANCELS } else { CORRECTS };
            (self.say(word), format!("{} ({})", of.number, local_day(&of.issued_on, language)))
        });
        let pending = if invoice.paid_on.is_some() { PREPAID } else { NOT_SUPPLIED };
        let pending = (invoice.kind == InvoiceType::Invoice).then(|| self.say(pending).to_owned());
        let supplied = invoice.supplied_on.as_ref().map(|day| local_day(day, language));
        let facts = [
            corrected,
            Some((self.say(ISSUED), local_day(&invoice.issued_on, language))),
            supplied.or(pending).map(|day| (self.say(SUPPLIED), day)),
            invoice.paid_on.as_ref().map(|day| (self.say(PAID), local_day(day, language))),
            Some((ORDER.of(self.language), invoice.order_number.clone())),
        ];
        let (title, buyer, seller) = (self.title(), self.party(&invoice.buyer), self.party(&invoice.seller));
        let headings = [(self.say(BUYER), 0.55), (self.say(SELLER), 0.45)];
        let sheets = &mut *self.sheets;
        sheets.begin_parcel(&invoice.buyer.country);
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
        let (invoice, language) = (self.invoice, self.language);
        let headings = [QUANTITY.of(language), self.say(UNIT_PRICE), self.say(DISCOUNT), self.say(RATE), self.say(NET)];
        for (at, line) in invoice.lines.iter().enumerate() {
            let name = match line.kind {
                InvoiceLineType::Item => format!("{}\n{}", line.name, line.sku_code),
                InvoiceLineType::Shipping => format!("{}: {}", self.say(SHIPPING), line.name),
                InvoiceLineType::Withheld => self.say(WITHHELD).to_owned(),
            };
            if self.make_room(&name, NAME_SHARE) || at == 0 {
                self.sheets.skip(20.0);
                self.table_row(ITEM.of(language), headings, LatinBold);
                self.sheets.rule();
            } else {
                self.sheets.grey_rule();
            }
            let figures = self.figures(line);
            self.table_row(&name, figures.each_ref().map(String::as_str), Latin);
        }
    }

    fn figures(&self, line: &InvoiceLine) -> [String; 5] {
        let of_units = |text: String| if line.quantity == 0 { String::new() } else { text };
        [
            of_units(line.quantity.to_string()),
            of_units(self.decimal(&unit_price(line, self.invoice.currency))),
            if line.discount_minor > 0 { of_units(self.amount(line.discount_minor)) } else { String::new() },
            self.rate(line.tax_rate_ppm),
            self.signed(line.gross_minor - line.tax_minor),
        ]
    }

    fn totals(&mut self) {
        let invoice = self.invoice;
        // The table stays together. Its heading, its sum and the spaces take nine lines.
        self.make_room(&"-\n".repeat(invoice.rates.len() + 9), 1.0);
        self.sheets.rule();
        self.sheets.skip(10.0);
        self.table_row(self.say(RATE), ["", "", self.say(NET), self.say(TAX), self.say(GROSS)], LatinBold);
        for rate in &invoice.rates {
            let [net, tax, gross] = [rate.net_minor, rate.tax_minor, rate.gross_minor].map(|minor| self.signed(minor));
            self.table_row(&self.rate(rate.tax_rate_ppm), ["", "", &net, &tax, &gross], Latin);
        }
        self.sheets.grey_rule();
        let [net, tax, gross] =
            [invoice.net_minor, invoice.tax_minor, invoice.gross_minor].map(|minor| self.signed(minor));
        self.table_row(self.say(SUM), ["", "", &net, &tax, &gross], Latin);
        self.sheets.rule();
        let total = self.say(TOTAL);
        self.sheets.figure(&format!("{gross} {}", invoice.currency), 1.0, LatinBold, TOTAL_SIZE);
        self.sheets.text(total, LatinBold, TOTAL_SIZE);
        let is_chinese = invoice.seller.country == "CN" || invoice.language == ShopLanguage::Chinese;
        let notes = [invoice.exemption_note.as_deref(), is_chinese.then_some(NO_FAPIAO), invoice.footer.as_deref()];
        for note in notes.into_iter().flatten() {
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
            };
            assert_eq!(unit_price(&line, currency.parse().unwrap()), expected);
        }
    }

    #[test]
    fn amounts_and_days_are_written_as_their_readers_do() {
        use ShopLanguage::{English, French, German};
        assert_eq!(local_number("-1234567.50", German, true), "-1.234.567,50");
        assert_eq!(local_number("-123.50", French, true), "-123,50");
        assert_eq!(local_number("1234.50", German, false), "1 234.50");
        assert_eq!(local_number("1000", English, false), "1,000");
        assert_eq!([German, French].map(|language| local_day("2026-11-20", language)), ["20.11.2026", "20/11/2026"]);
    }
}
