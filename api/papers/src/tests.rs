//! Labels and packing slips, with the few glyphs in `tests/fonts` as the fonts of the node.

use std::{fs, path::Path, sync::Arc, thread};

use agora_domain::{Money, address::Address, fulfilment::Tracking, shop::ShopLanguage};
use agora_texts::install;

use crate::{FontFiles, PackedLine, ParcelPapers, PrintedPapers, labels, packing_slips};

const FONTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fonts");

fn fonts() -> FontFiles {
    FontFiles::new(vec!["/no/such/directory".into(), FONTS.into()])
}

fn parcel(name: &str, country: &str) -> [ParcelPapers; 1] {
    let address = |name: &str, line1: &str, country: &str| Address {
        name: name.into(),
        line1: line1.into(),
        country: country.into(),
        ..Address::default()
    };
    [ParcelPapers {
        order_no: "1001".into(),
        short_no: "T-1001".into(),
        position: 1,
        date: "2026-01-02".into(),
        tracking: Tracking::new("dhl".parse().unwrap(), None, &[], 0),
        origin: "DE".into(),
        sender: address("Teehaus", "Marktplatz 1", "DE"),
        recipient: address(name, "1 Lake Road", country),
        lines: vec![PackedLine { code: "TEA".into(), name: "Tea".into(), quantity: 2, fields: Vec::new() }],
        cash_on_delivery: None,
        note: String::new(),
        fields: Vec::new(),
    }]
}

fn has(papers: &PrintedPapers, part: &str) -> bool {
    String::from_utf8_lossy(&papers.pdf).contains(part)
}

fn label(name: &str, fonts: &FontFiles) -> PrintedPapers {
    labels(&parcel(name, "US"), install().get(ShopLanguage::ENGLISH), fonts)
}

#[test]
fn only_a_parcel_for_abroad_names_its_country() {
    for (origin, is_named) in [("DE", false), ("AT", true), ("", true)] {
        let [parcel] = parcel("Ada", "DE");
        let parcels = [ParcelPapers { origin: origin.into(), sender: Address::default(), ..parcel }];
        for (print, name) in [labels, packing_slips].into_iter().zip(["GERMANY", "DEUTSCHLAND"]) {
            let papers = print(&parcels, install().get(ShopLanguage::GERMAN), &FontFiles::default());
            assert_eq!(has(&papers, name), is_named, "{origin}");
        }
    }
}

#[test]
fn a_slip_has_the_paper_of_its_country() {
    for (origin, size) in [("DE", "595.3 841.9]"), ("US", "612 792]")] {
        let [parcel] = parcel("Ada", origin);
        let parcels = [ParcelPapers { origin: origin.into(), ..parcel }];
        assert!(
            has(&packing_slips(&parcels, install().get(ShopLanguage::ENGLISH), &FontFiles::default()), size),
            "{origin}"
        );
    }
}

#[test]
fn cash_on_delivery_has_the_local_decimal_mark() {
    for (language, origin, expected) in [
        (install().get(ShopLanguage::GERMAN), "DE", "95,90"),
        (install().get(ShopLanguage::GERMAN), "CH", "95.90"),
        (install().get(ShopLanguage::FRENCH), "LI", "95.90"),
        (install().get(ShopLanguage::SPANISH), "AR", "95.90"),
        (install().get(ShopLanguage::SPANISH), "ES", "95,90"),
        (install().get(ShopLanguage::ENGLISH), "DE", "95.90"),
    ] {
        let [parcel] = parcel("Ada", "DE");
        let cash_on_delivery = Some(Money::new(9_590, "EUR".parse().unwrap()));
        let parcels = [ParcelPapers { origin: origin.into(), cash_on_delivery, ..parcel }];
        assert!(has(&labels(&parcels, language, &FontFiles::default()), expected), "{origin}");
    }
}

/// magento/magento2#9666, PrestaShop/PrestaShop#13258, Knawat/dropshipping-woocommerce#11, sivann/itdb#12
#[test]
fn every_script_is_embedded_and_can_be_copied_or_its_package_is_named() {
    let fonts = fonts();
    for (name, face, package) in [
        ("ถนนสุขุมวิท", "Thai", "core"),
        ("ភ្នំពេញ", "Khmer", "core"),
        ("محمد", "Arabic", "core"),
        ("\u{202b}הרצל\u{202c}", "Hebrew", "core"),
        ("दिल्ली", "Devanagari", "core"),
        ("Київ", "", "core"),
        ("Łódź Nguyễn", "", "core"),
        ("𠮷田・直", "CJKsc", "cjk"),
        ("서울", "CJKsc", "cjk"),
    ] {
        let papers = label(name, &fonts);
        assert!(papers.incomplete_orders.is_empty() && papers.missing_packages.is_empty(), "{name}");
        assert!(has(&papers, &format!("+NotoSans{face}-Regular")) && papers.pdf.len() < 12_000, "{name}");
        let letter = name.chars().find(|c| c.is_alphabetic()).unwrap().to_string();
        let copied = letter.encode_utf16().map(|unit| format!("{unit:04X}")).collect::<Vec<_>>().concat();
        assert!(has(&papers, &format!("> <{copied}")), "{name}");
        let missing = label(name, &FontFiles::default()).missing_packages;
        assert_eq!(Vec::from_iter(missing), [format!("fonts-noto-{package}")]);
    }
}

#[test]
fn western_text_embeds_nothing_and_a_character_without_a_font_is_reported() {
    let plain = label("Zoë Müller\u{200b}", &fonts());
    assert!(!has(&plain, "/FontFile") && plain.incomplete_orders.is_empty());
    let gap = label("Łódź 🍵", &fonts());
    assert!(has(&gap, "not printable") && gap.incomplete_orders.contains("1001") && gap.missing_packages.is_empty());
}

#[test]
fn chinese_characters_have_the_forms_of_the_recipients_country() {
    for (country, face) in [("JP", "+NotoSansCJKjp"), ("CN", "+NotoSansCJKsc")] {
        let papers = labels(&parcel("直", country), install().get(ShopLanguage::ENGLISH), &fonts());
        assert!(has(&papers, face) && has(&papers, "/CIDFontType0C"), "{country}");
    }
}

/// edisonneza/jspdf-invoice-template#20
#[test]
fn a_slip_has_the_sender_and_the_language_that_the_fonts_can_print() {
    let (parcel, none) = (parcel("Ada", "JP"), FontFiles::default());
    let german = packing_slips(&parcel, install().get(ShopLanguage::GERMAN), &none);
    assert!(["Lieferschein", "Absender", "Teehaus", "Marktplatz 1"].iter().all(|text| has(&german, text)));
    assert!(!has(&packing_slips(&parcel, install().get(ShopLanguage::JAPANESE), &fonts()), "Packing slip"));
    let english = packing_slips(&parcel, install().get(ShopLanguage::JAPANESE), &none);
    assert!(has(&english, "Packing slip") && english.missing_packages.contains("fonts-noto-cjk"));
}

#[test]
fn a_font_that_is_damaged_or_cannot_join_letters_is_not_used() {
    let whole = fs::read(Path::new(FONTS).join("arabic.ttf")).unwrap();
    let without = |tables: &[&[u8; 4]]| {
        let mut file = whole.clone();
        for table in tables {
            let at = file.windows(4).position(|tag| tag == *table).unwrap();
            file[at + 3] += 1;
        }
        file
    };
    for file in [Vec::new(), whole[..whole.len() / 2].to_vec(), without(&[b"GSUB", b"GPOS"]), without(&[b"loca"])] {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("font.TTF"), file).unwrap();
        let papers = label("محمد", &FontFiles::new(vec![directory.path().into()]));
        assert!(papers.incomplete_orders.contains("1001") && !has(&papers, "/FontFile"));
    }
}

/// Returns a directory with copies of a font that fail only when they are embedded.
fn damaged_copies(name: &str, count: usize) -> tempfile::TempDir {
    let mut file = fs::read(Path::new(FONTS).join(name)).unwrap();
    let at = file.windows(4).position(|tag| tag == b"loca").unwrap();
    file[at + 3] += 1;
    let directory = tempfile::tempdir().unwrap();
    for number in 0..count {
        fs::write(directory.path().join(format!("{number}.ttf")), &file).unwrap();
    }
    directory
}

#[test]
fn a_damaged_font_is_reported_once_and_the_next_one_is_used() {
    let directory = damaged_copies("arabic.ttf", 1);
    let fonts = FontFiles::new(vec![directory.path().into(), FONTS.into()]);
    let [first, second] = [(); 2].map(|()| label("محمد ถนน", &fonts));
    assert!(has(&first, "+NotoSansArabic") && has(&first, "+NotoSansThai"));
    assert!(first.incomplete_orders.is_empty() && first.missing_packages.is_empty());
    assert_eq!(Vec::from_iter(first.damaged_fonts), [directory.path().join("0.ttf")]);
    assert!(second.damaged_fonts.is_empty() && second.pdf == first.pdf);
}

#[test]
fn a_font_with_wrong_numbers_is_replaced() {
    let whole = fs::read(Path::new(FONTS).join("arabic.ttf")).unwrap();
    let record = |tag: &[u8; 4]| whole.windows(4).position(|one| one == tag).unwrap();
    let number = |at: usize| u32::from_be_bytes(whole[at..at + 4].try_into().unwrap());
    let start = |tag| number(record(tag) + 8) as usize;
    let mut flipped = whole.clone();
    flipped[start(b"glyf") + 4] ^= 1;
    // The end of the first name overflows 16 bits, and the checksum is right.
    let (mut overflowing, offset, sum) = (whole.clone(), start(b"name") + 16, record(b"name") + 4);
    overflowing[offset..offset + 2].fill(0xff);
    overflowing[sum..sum + 4].copy_from_slice(&number(sum).wrapping_add(0xffff_0000).to_be_bytes());
    for file in [flipped, overflowing] {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("font.ttf"), file).unwrap();
        let papers = label("محمد", &FontFiles::new(vec![directory.path().into(), FONTS.into()]));
        assert!(papers.incomplete_orders.is_empty() && has(&papers, "+NotoSansArabic"));
        assert_eq!(Vec::from_iter(papers.damaged_fonts), [directory.path().join("font.ttf")]);
    }
}

#[test]
fn a_batch_skips_a_limited_number_of_damaged_fonts_and_names_no_installed_package() {
    let directory = damaged_copies("european.ttf", 21);
    let fonts = FontFiles::new(vec![directory.path().into()]);
    for damaged in [20, 1, 0] {
        let papers = label("Київ", &fonts);
        assert_eq!(papers.damaged_fonts.len(), damaged);
        assert!(has(&papers, "Teehaus") && papers.missing_packages.is_empty());
    }
}

#[test]
fn a_font_is_read_once_for_all_threads() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("thai.ttf");
    fs::copy(Path::new(FONTS).join("thai.ttf"), &file).unwrap();
    let fonts = FontFiles::new(vec![directory.path().into()]);
    let first = label("ถนน", &fonts);
    fs::remove_file(file).unwrap();
    let fonts = Arc::new(fonts);
    let second = thread::spawn(move || label("ถนน", &fonts)).join().unwrap();
    assert!(has(&first, "/FontFile2") && second.pdf == first.pdf);
}
