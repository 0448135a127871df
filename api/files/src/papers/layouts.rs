//! The layouts of a label and of a packing slip. Neither shows prices, and a label names no goods.

use std::collections::BTreeSet;

use agora_domain::{Money, address::Address, fulfilment::Tracking};

use super::{
    fonts::Font::{Latin, LatinBold},
    sheets::{PaperSize, Sheets},
};

/// 100 × 150 mm, the usual size for thermal printers.
const LABEL: PaperSize = PaperSize { width: 283.5, height: 425.2, margin: 14.0 };
const A4: PaperSize = PaperSize { width: 595.3, height: 841.9, margin: 50.0 };

/// Everything that is printed about one parcel.
pub struct ParcelPapers {
    pub order_no: String,
    /// Position among the parcels of its order, from 1.
    pub position: usize,
    pub date: String,
    pub tracking: Tracking,
    pub sender: Address,
    pub recipient: Address,
    pub lines: Vec<PackedLine>,
    pub cash_on_delivery: Option<Money>,
}

pub struct PrintedPapers {
    pub pdf: Vec<u8>,
    /// The numbers of the orders whose papers have `?` in place of characters that no font has.
    pub incomplete_orders: BTreeSet<String>,
}

pub struct PackedLine {
    pub code: String,
    pub name: String,
    pub quantity: u32,
}

impl ParcelPapers {
    fn reference(&self, in_chinese: bool) -> String {
        let [order, parcel] = if in_chinese { ["订单", "包裹"] } else { ["Order", "Parcel"] };
        format!("{order} {}\n{parcel} {} · {}", self.order_no, self.position, self.date)
    }

    fn carrier(&self, in_chinese: bool) -> &str {
        match self.tracking.carrier.name(in_chinese) {
            "manual" if in_chinese => "商家配送",
            "manual" => "Shop delivery",
            name => name,
        }
    }

    fn tracking_no(&self) -> Option<&str> {
        self.tracking.tracking_no.as_ref().map(|number| number.as_str())
    }
}

/// Returns one page per parcel. Without a tracking number, the barcode is that of the order.
pub fn labels(parcels: &[ParcelPapers], in_chinese: bool) -> PrintedPapers {
    let word = |english, chinese| if in_chinese { chinese } else { english };
    let (mut sheets, mut incomplete_orders) = (Sheets::new(LABEL), BTreeSet::new());
    for parcel in parcels {
        let number = parcel.tracking_no().unwrap_or(&parcel.order_no);
        // The carrier has the names and numbers of its own waybills.
        let shown = |address, other| match parcel.tracking.waybill() {
            Some(_) => address_text(&masked(address), other),
            None => address_text(address, other),
        };
        sheets.begin_page();
        sheets.fitted_text(parcel.carrier(in_chinese), LatinBold, 18.0, 24.0);
        sheets.rule();
        sheets.barcode(number, 52.0);
        sheets.fitted_text(number, LatinBold, 13.0, 17.0);
        sheets.fitted_text(&parcel.tracking.routing_code, LatinBold, 22.0, 29.0);
        sheets.rule();
        sheets.text(word("TO", "收件人"), Latin, 8.0);
        sheets.fitted_text(&shown(&parcel.recipient, &parcel.sender), LatinBold, 14.0, 112.0);
        sheets.rule();
        sheets.text(word("FROM", "寄件人"), Latin, 8.0);
        sheets.fitted_text(&shown(&parcel.sender, &parcel.recipient), Latin, 9.0, 50.0);
        sheets.rule();
        if let Some(amount) = parcel.cash_on_delivery {
            sheets.fitted_text(&format!("{} {amount}", word("Cash on delivery", "代收货款")), LatinBold, 14.0, 19.0);
        }
        sheets.text(&parcel.reference(in_chinese), Latin, 9.0);
        incomplete_orders.extend(sheets.note_gaps(gaps_note(in_chinese)).then(|| parcel.order_no.clone()));
    }
    PrintedPapers { pdf: sheets.finish(), incomplete_orders }
}

/// Each parcel begins a new page.
pub fn packing_slips(parcels: &[ParcelPapers], in_chinese: bool) -> PrintedPapers {
    let word = |english, chinese| if in_chinese { chinese } else { english };
    let table_head = |sheets: &mut Sheets| {
        sheets.skip(20.0);
        sheets.row(&columns(word("Quantity", "数量"), word("Item", "商品"), "SKU"), LatinBold, 9.0);
    };
    let (mut sheets, mut incomplete_orders) = (Sheets::new(A4), BTreeSet::new());
    for parcel in parcels {
        let reference = parcel.reference(in_chinese);
        let carrier = format!("{}\n{}", parcel.carrier(in_chinese), parcel.tracking_no().unwrap_or(""));
        sheets.begin_page();
        sheets.text(word("Packing slip", "装箱单"), LatinBold, 22.0);
        sheets.skip(10.0);
        sheets.barcode(&parcel.order_no, 28.0);
        sheets.row(&[(&reference, 0.55), (&carrier, 0.45)], Latin, 10.0);
        sheets.skip(20.0);
        sheets.row(&[(word("To", "收件人"), 0.55), (word("From", "寄件人"), 0.45)], LatinBold, 9.0);
        let (to, from) = (&parcel.recipient, &parcel.sender);
        sheets.row(&[(&address_text(to, from), 0.55), (&address_text(from, to), 0.45)], Latin, 10.0);
        table_head(&mut sheets);
        for line in &parcel.lines {
            let quantity = line.quantity.to_string();
            let cells = columns(&quantity, &line.name, &line.code);
            if !sheets.has_room(&cells, 10.0) {
                sheets.begin_page();
                sheets.text(&reference, Latin, 10.0);
                table_head(&mut sheets);
            }
            sheets.rule();
            sheets.row(&cells, Latin, 10.0);
        }
        let total: u64 = parcel.lines.iter().map(|line| u64::from(line.quantity)).sum();
        sheets.rule();
        sheets.row(&columns(&total.to_string(), word("Total in this parcel", "本包裹合计"), ""), LatinBold, 10.0);
        incomplete_orders.extend(sheets.note_gaps(gaps_note(in_chinese)).then(|| parcel.order_no.clone()));
    }
    PrintedPapers { pdf: sheets.finish(), incomplete_orders }
}

fn gaps_note(in_chinese: bool) -> &'static str {
    if in_chinese {
        "? 处的字符无法打印，请对照订单补写。"
    } else {
        "? = not printable. Copy it from the order."
    }
}

fn columns<'a>(quantity: &'a str, name: &'a str, code: &'a str) -> [(&'a str, f32); 3] {
    [(quantity, 0.12), (name, 0.58), (code, 0.3)]
}

/// Keeps the first character of the name and the last four digits of the phone number.
fn masked(address: &Address) -> Address {
    let digits = address.phone.replace(|letter: char| !letter.is_ascii_digit(), "");
    let phone = format!("*******{}", &digits[digits.len().saturating_sub(4)..]);
    Address { name: format!("{:.1}*", address.name), phone, ..address.clone() }
}

fn address_text(address: &Address, other: &Address) -> String {
    [address.name.clone(), address.lines_seen_from(&other.country).join("\n"), address.phone.clone()].join("\n")
}
