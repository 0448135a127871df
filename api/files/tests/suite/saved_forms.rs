//! Promise: however a spreadsheet has saved a file, it has the same contents, or the preview says that
//! something is open.

use agora_files::{DecimalMark, ImportAnswers, ReadFile, read_bytes};

/// Five formats with `|` between their cells. `PRICE`, `SALE` and `DAY` are written in several ways.
const TABLES: [&str; 5] = [
    "Handle|Title|Variant SKU|Variant Price|Variant Inventory Qty\n\
     a|Grüner Tee; groß, süß|0017|PRICE|12\nb|Crème brûlée|B|SALE|3",
    "Type|SKU|Name|Regular price|Sale price|Date sale price ends|In stock?|Stock\n\
     simple|0017|Grüner Tee; groß, süß|PRICE|SALE|DAY|1|12\nsimple|B|Crème brûlée|SALE|||1|3",
    "sku|product_type|attribute_set_code|name|price|special_price|special_price_to_date|qty\n\
     0017|simple|Default|Grüner Tee; groß, süß|PRICE|SALE|DAY|12\nB|simple|Default|Crème brûlée|SALE|||3",
    "Product id|Title|Option 1 value|SKU|Price|Currency|Stock\n\
     a|Grüner Tee; groß, süß||0017|PRICE|EUR|12\nb|Crème brûlée||B|SALE|EUR|3",
    "Artikelnummer|Bezeichnung|Preis|Bestand\n0017|Grüner Tee; groß, süß|PRICE|12\nB|Crème brûlée|SALE|3",
];
const ENCODINGS: [&str; 5] = ["utf-8", "utf-8 with a mark", "utf-16le", "windows-1252", "gb18030"];
const PRICES: [([&str; 2], DecimalMark); 5] = [
    (["1299.50", "9.90"], DecimalMark::Point),
    (["1,299.50", "9.9"], DecimalMark::Point),
    (["1299,50", "9,90"], DecimalMark::Comma),
    (["1.299,50", "9,9"], DecimalMark::Comma),
    (["1 299,50", "9,90"], DecimalMark::Comma),
];
const DAYS: [&str; 5] = ["2026-12-31", "31.12.2026", "12/31/2026", "31/12/2026", "2026/12/31"];
const TITLES: [&str; 2] = ["", "Price list 2026\r\nAs of 31.12.2026\r\n\r\n"];

fn written(table: &str, separator: &str, [price, sale]: [&str; 2], day: &str) -> String {
    let cell = |cell: &str| {
        let cell = cell.replace("PRICE", price).replace("SALE", sale).replace("DAY", day);
        if cell.contains(separator) { format!("\"{cell}\"") } else { cell }
    };
    table.lines().map(|line| line.split('|').map(cell).collect::<Vec<_>>().join(separator) + "\r\n").collect()
}

fn encoded(text: &str, encoding: &str) -> Vec<u8> {
    match encoding {
        "utf-8 with a mark" => format!("\u{feff}{text}").into_bytes(),
        "utf-16le" => format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        name => encoding_rs::Encoding::for_label(name.as_bytes()).unwrap().encode(text).0.into_owned(),
    }
}

fn contents(file: &ReadFile) -> String {
    let requests: Vec<_> = file.catalogue.products().map(|product| product.request(&[]).body).collect();
    let sales: Vec<_> = file.catalogue.variants().map(|variant| variant.sale).collect();
    format!("{} {requests:?} {sales:?}", file.format)
}

#[test]
fn no_encoding_separator_decimal_mark_date_or_title_row_is_misread() {
    let answers = ImportAnswers { currency: Some("EUR".parse().unwrap()), ..ImportAnswers::default() };
    for table in TABLES {
        let plain = read_bytes(written(table, ",", PRICES[0].0, DAYS[0]).as_bytes(), &answers).unwrap();
        let prices: Vec<i64> = plain.catalogue.variants().map(|variant| variant.price.0.minor).collect();
        assert_eq!(prices, [129_950, 990], "{table}");
        assert_eq!(plain.catalogue.variants().any(|variant| variant.sale.is_some()), table.contains("DAY"), "{table}");
        let expected = contents(&plain);
        for (separator, title) in [",", ";", "\t"].into_iter().flat_map(|one| TITLES.map(|title| (one, title))) {
            for ((prices, mark), day) in PRICES.into_iter().zip(DAYS) {
                let text = title.to_owned() + &written(table, separator, prices, day);
                for encoding in ENCODINGS {
                    let bytes = encoded(&text, encoding);
                    let mut file = read_bytes(&bytes, &answers).unwrap();
                    if file.has_open_questions() {
                        let encoding = Some(encoding.split(' ').next().unwrap().parse().unwrap());
                        file = read_bytes(&bytes, &ImportAnswers { encoding, decimal: Some(mark), ..answers.clone() })
                            .unwrap();
                    }
                    assert_eq!(contents(&file), expected, "{encoding}: {text}");
                }
            }
        }
    }
}
