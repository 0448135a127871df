//! Promise: a cell that could mean something else is read rightly, asked about or reported.

use agora_files::{ColumnField, ColumnMap, ImportAnswers, ProblemCode as Code, QuestionId, ReadFile, read_bytes};

use crate::containers::{archive, rows, workbook_parts};

fn read(bytes: impl AsRef<[u8]>) -> ReadFile {
    let answers = ImportAnswers { currency: Some("EUR".parse().unwrap()), ..ImportAnswers::default() };
    read_bytes(bytes.as_ref(), &answers).unwrap()
}

fn codes(file: &ReadFile) -> Vec<(u64, Code)> {
    file.problems.kept.iter().map(|problem| (problem.row, problem.code)).collect()
}

fn prices(file: &ReadFile) -> Vec<String> {
    file.catalogue.variants().map(|variant| variant.price.0.to_string()).collect()
}

fn stock(file: &ReadFile) -> Vec<u64> {
    file.catalogue.stock.iter().map(|row| row.quantity).collect()
}

/// Returns whether even a shop that is not set up waits for the meaning of the columns.
fn asks(file: &mut ReadFile) -> bool {
    file.accept_usual_columns();
    file.questions.iter().any(|question| question.id == QuestionId::Map && question.is_open)
}

#[test]
fn a_zero_in_place_of_a_result_is_a_problem() {
    let sheet = rows(&[
        "SKU|Stock",
        "A|<c><f>10+2</f><v>0</v></c>",
        "B|<c><f t='array' ref='B3:B4'>X1:X2</f><v>0</v></c>",
        "C|<c><v>0</v></c>",
        "D|<c><v>0</v></c>",
        "E|<c><f>1+2</f><v>3</v></c>",
    ]);
    for (calculation, has_chain, errors) in [
        ("fullCalcOnLoad='1'", false, 3),
        ("calcMode='manual' calcOnSave='0'", false, 3),
        ("fullCalcOnLoad='1'", true, 0),
        ("iterateCount='100'", false, 0),
    ] {
        let mut parts = workbook_parts(&[("name='One'", sheet.as_str())], "");
        parts[1].1.extend(["<calcPr ", calculation, "/>"]);
        parts.extend(has_chain.then(|| ("xl/calcChain.xml", String::new())));
        let file = read(archive(&parts));
        assert_eq!(stock(&file), [0, 0, 0, 0, 3][errors..], "{calculation}");
        assert_eq!(codes(&file), [2, 3, 4].map(|row| (row, Code::CellError))[..errors]);
    }
}

#[test]
fn the_currency_of_a_number_format_counts() {
    for (format, expected) in [
        (r"#,##0.00\ [$zł-415]", Ok("50.00 PLN")),
        (r#"0 "zł""#, Ok("50.00 PLN")),
        (r#"General "Kč""#, Ok("50.00 CZK")),
        (r"0.00\ [$kr-41D]", Ok("50.00 SEK")),
        (r"[$R$-416]\ 0.00", Ok("50.00 BRL")),
        (r#"0 "USD""#, Ok("50.00 USD")),
        (r#"0.00 "netto""#, Ok("50.00 EUR")),
        (r#"0 "kr.""#, Err(Code::UnknownCurrency)),
        (r#"0.00 "Taler""#, Err(Code::InvalidAmount)),
    ] {
        let sheet = rows(&["SKU|Name|Price", "A|Cup|<c s='2'><v>50</v></c>"]);
        let mut parts = workbook_parts(&[("name='One'", sheet.as_str())], "");
        parts[3].1 = parts[3].1.replace("000000", format);
        let file = read(archive(&parts));
        assert_eq!(prices(&file).first().map(String::as_str), expected.ok(), "{format}");
        assert_eq!(codes(&file).first().map(|(_, code)| *code), expected.err(), "{format}");
    }
}

#[test]
fn an_unknown_addition_to_a_column_is_a_question() {
    for name in
        ["价格（万元）", "Price (p)", "Price (thousands)", "Price (1000 EUR)", "Preis (pro 100 Stück)", "Price [p]"]
    {
        let mut file = read(format!("SKU;Name;{name}\nA;Tea;25\n"));
        assert!(asks(&mut file), "{name}");
        assert_eq!(codes(&file), [(1, Code::UnknownWord)], "{name}");
    }
    for name in ["Stock (cases)", "库存（箱）", "库存【箱】", "Weight (stone)", "Gewicht (100 g)"] {
        assert!(asks(&mut read(format!("SKU;Name;Price;{name}\nA;Tea;25;2\n"))), "{name}");
    }
    for names in
        ["Price (incl. 19 % VAT);Stock (pcs)", "单价（元/件）;库存（件）", "Preis (EUR, brutto);Gewicht (in kg)"]
    {
        let mut file = read(format!("SKU;Name;{names}\nA;Tea;25;2\n"));
        assert!(!asks(&mut file) && codes(&file).is_empty() && file.ignored_columns.is_empty(), "{names}");
    }
}

#[test]
fn a_remark_in_the_name_of_a_column_stops_only_a_shop_that_is_set_up() {
    for name in ["Price (RRP)", "Price (B2C)", "Price (2026)", "Preis (19%)", "售价（含运费）"] {
        let mut file = read(format!("SKU;Name;{name}\nA;Tea;25\n"));
        assert!(file.has_open_questions() && !asks(&mut file), "{name}");
        assert_eq!(prices(&file), ["25.00 EUR"], "{name}");
        assert_eq!(codes(&file), [(1, Code::UnknownWord)], "{name}");
    }
    assert_eq!(prices(&read("SKU;Name;Price (per ft)\nA;Rope;25\n")), ["25.00 EUR"]);
    for name in ["Stock (min)", "Menge (ml)", "Units (per box)", "Weight (shipping)"] {
        let mut file = read(format!("SKU;Name;Price;{name}\nA;Tea;25;2\n"));
        assert!(!asks(&mut file), "{name}");
        assert_eq!(file.ignored_columns, [name]);
    }
}

#[test]
fn a_stock_with_a_remark_counts_unless_there_is_a_plain_one() {
    for name in ["Stock (available)", "Bestand (verfügbar)", "Stock (pcs)"] {
        let file = read(format!("SKU;{name}\nA;2\n"));
        assert!(!file.has_open_questions() && codes(&file).is_empty(), "{name}");
        assert_eq!(stock(&file), [2], "{name}");
        assert_eq!(stock(&read(format!("SKU;{name};Stock\nA;2;3\n"))), [3], "{name}");
    }
}

#[test]
fn goods_and_translations_begin_no_other_table() {
    for rows in [
        "SKU;Name;Price;Category\nA;Lager (0.5 l);€5;Lager",
        "SKU;Name;Price;Category\nA;Lager;5 €;Lager",
        "SKU;Name;Price;Stock\n货号;名称;价格（欧元）;库存（件）\nA;a;5;1",
        "SKU;Name;Price\nArt.;Bezeichnung;Preis\nA;a;5",
        "SKU;Name;Price (EUR)\nA;a;5\nSKU;Name;Price",
    ] {
        assert_eq!(prices(&read(format!("{rows}\nB;b;6\n"))), ["5.00 EUR", "6.00 EUR"], "{rows}");
    }
}

#[test]
fn a_column_of_locations_is_known_by_its_name_or_by_its_cells() {
    for name in ["仓库名称", "Filiale", "Warehouse name", "Magasin", "Sucursal"] {
        let file = read(format!("SKU;{name};Stock\nA;North;7\n"));
        assert_eq!(file.catalogue.stock[0].location.as_deref(), Some("North"), "{name}");
    }
    let mut file = read("SKU;Wo;Stock\nA;North;7\n");
    file.ask_for_location_column(|name| name == "South");
    assert!(!asks(&mut file));
    file.ask_for_location_column(|name| name == "North");
    assert!(asks(&mut file));
    assert_eq!(file.table.unwrap().columns[1].field, ColumnField::Location);
}

#[test]
fn rows_below_a_header_with_other_columns_are_rejected() {
    let first = "SKU,Name,Price,Stock";
    for second in ["SKU,Name,Stock,Price", "货号,名称,库存,价格", "SKU,Name,Cost,Stock", "SKU,Name,Price (USD),Stock"]
    {
        let file = read(format!("{first}\nA,a,5,20\n{second}\nB,b,30,7\n{first}\nC,c,6,1\n"));
        assert_eq!(prices(&file), ["5.00 EUR", "6.00 EUR"], "{second}");
        assert_eq!(codes(&file), [(3, Code::NotSupported), (4, Code::NotSupported)]);
    }
    assert_eq!(prices(&read(format!("{first}\n货号,名称,价格,库存\nA,a,5,20\n"))), ["5.00 EUR"]);
}

#[test]
fn a_house_number_joins_its_street() {
    for (names, cells, expected) in [
        ("Straße;Hausnummer;Land", "Hauptstr.;12;Deutschland", "Hauptstr. 12"),
        ("Straße;Nr.;Land", "Hauptstr. 12;12;DE", "Hauptstr. 12"),
        ("Street;House number;Country", "Main St;12;US", "12 Main St"),
        ("Street;Number;Country", "Damrak;12;NL", "Damrak 12"),
        ("Calle;Número;País", "Calle Mayor;12;ES", "Calle Mayor 12"),
        ("N°;Rue;Ville", "12;rue Neuve;Lyon", "12 rue Neuve"),
        ("地址;门牌号;国家", "文三路;12号;CN", "文三路12号"),
        ("Nr.;Ort;Straße", "1;Bonn;Hauptstr. 12", "Hauptstr. 12"),
    ] {
        let file = read(format!("E-Mail;{names}\nj@example.de;{cells}\n"));
        assert_eq!(file.catalogue.customers[0].addresses[0].line1, expected, "{names}");
    }
}

#[test]
fn a_new_stock_with_a_plus_is_rejected() {
    let file = read("SKU,Stock\nA,+5\nB,＋5\nC,'+5\nD,5\n");
    assert_eq!(stock(&file), [5]);
    assert_eq!(codes(&file), [2, 3, 4].map(|row| (row, Code::InvalidNumber)));
}

#[test]
fn a_price_with_two_currencies_is_rejected() {
    for table in [
        "SKU,Name,Price,Currency\nA,a,5 USD,EUR\n",
        "SKU,Price,Currency\nA,£5,EUR\n",
        "SKU,Name,Price (EUR)\nA,a,5 USD\n",
        "SKU,Name,Price (USD),Currency\nA,a,5,EUR\n",
        "SKU,Name,Price ($),Currency\nA,a,5,EUR\n",
    ] {
        assert_eq!(codes(&read(table)), [(2, Code::UnknownCurrency)], "{table}");
    }
    assert_eq!(prices(&read("SKU,Name,Price,Currency\nA,a,$5,USD\nB,b,5 USD,\n")), ["5.00 USD", "5.00 USD"]);
}

#[test]
fn a_condition_of_prices_is_a_question_and_a_warning() {
    for (column, value) in [("Min qty", "100"), ("Gültig ab", "2030-01-01"), ("会员等级", "金卡")] {
        let text = format!("sku,price,{column}\nA,5.00,\nB,4.00,{value}\n");
        let mut file = read(&text);
        assert!(file.questions.iter().any(|question| question.id == QuestionId::Map && question.is_open));
        assert!(!asks(&mut file));
        assert_eq!(codes(&file), [(1, Code::PriceCondition)]);
        let answers = ImportAnswers {
            map: file.table.map(|table| table.map()),
            currency: file.terms.currency,
            ..ImportAnswers::default()
        };
        let answered = read_bytes(text.as_bytes(), &answers).unwrap();
        assert!(answered.questions.iter().all(|question| !question.is_open));
        assert_eq!(codes(&answered), [(1, Code::PriceCondition)]);
    }
    assert_eq!(codes(&read("sku,price,min qty\nA,5.00,1\n")), []);
}

#[test]
fn a_new_price_of_zero_is_a_warning() {
    let file = read("sku,price\nA,0\nB,\nC,1\n");
    assert_eq!((file.catalogue.prices.len(), codes(&file)), (2, vec![(2, Code::ZeroPrice)]));
}

#[test]
fn a_stock_can_name_pieces_but_no_other_unit() {
    let file = read("sku;stock\nA;3 Stk.\nB;20件\nC;4 PCS\nD;5 boxes\nE;pcs\n");
    assert_eq!(stock(&file), [3, 20, 4]);
    assert_eq!(codes(&file), [(5, Code::InvalidNumber), (6, Code::InvalidNumber)]);
    let file = read("sku;stock\nA;2.000 Stk.\n");
    assert!(file.questions.iter().any(|question| question.id == QuestionId::Decimal && question.is_open));
}

#[test]
fn a_column_of_weights_is_read_if_all_its_cells_have_a_unit() {
    for (last, expected) in [("1.5KG", [Some(907), None, Some(1_500)]), ("1.5", [None; 3])] {
        let file = read(format!("sku,name,price,Peso\nA,Cup,1,2 lb\nB,Pot,1,\nC,Pan,1,{last}\n"));
        assert_eq!(file.catalogue.variants().map(|variant| variant.weight_g).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn the_null_of_a_database_is_an_empty_cell() {
    let file = read("sku,name,price,ean,description\nA,Null,1,NULL,\\N\nB,NULL,1,NULL,\n");
    let product = &file.catalogue.products[0].unpack();
    assert_eq!((&*product.title, &*product.description, &product.variants[0].barcode), ("Null", "", &None));
    assert_eq!(codes(&file), [(2, Code::NullCell), (3, Code::MissingTitle)]);
}

#[test]
fn a_column_with_a_decomposed_accent_is_recognised() {
    assert_eq!(prices(&read("Artikelnummer;Name;Preis;Wa\u{308}hrung\nA;Tasse;5;CHF\n")), ["5.00 CHF"]);
}

#[test]
fn a_column_of_yes_and_no_is_a_status() {
    for [column, on, off] in [["Aktiv", "ja", "nein"], ["Visible", "yes", "no"], ["Statut", "En ligne", "Hors ligne"]] {
        let file = read(format!("sku,name,price,{column}\nA,Cup,1,{on}\nB,Pot,1,{off}\n"));
        let statuses: Vec<_> = file.catalogue.products().map(|product| product.status.name()).collect();
        assert_eq!((statuses, codes(&file)), (vec!["ACTIVE", "DRAFT"], vec![]));
    }
}

#[test]
fn a_gift_card_of_shopify_is_sold_as_one() {
    let file = read(
        "Handle,Title,Variant SKU,Variant Price,Gift Card,Status\ng,Gift,G,10,TRUE,active\nc,Cup,C,5,FALSE,active\n",
    );
    let statuses: Vec<_> = file.catalogue.products().map(|product| product.status.name()).collect();
    assert_eq!((statuses, codes(&file)), (vec!["ACTIVE", "ACTIVE"], vec![(2, Code::GiftCard)]));
    assert!(file.catalogue.variants().map(|variant| variant.is_gift_card).eq([true, false]));
}

/// From Shopware 10603, Dolibarr 12826 and Open Food Network 10461.
#[test]
fn numbers_that_other_shops_have_misread_are_exact_or_rejected() {
    let file = read("sku,stock\nA,many\nB,4\n");
    assert_eq!((stock(&file), codes(&file)), (vec![4], vec![(2, Code::InvalidNumber)]));
    let file = read("sku,name,price\nA,Cup,\"1,250.50\"\nB,Pot,0.12\nC,Pan,\"0,34\"\n");
    assert_eq!(prices(&file), ["1250.50 EUR", "0.12 EUR"]);
    assert_eq!(codes(&file), [(4, Code::InvalidAmount)]);
}

fn sales(file: &ReadFile) -> Vec<Option<String>> {
    file.catalogue.variants().map(|variant| variant.sale.as_ref().map(|sale| sale.price.0.to_string())).collect()
}

#[test]
fn a_plain_table_has_sale_prices() {
    for names in
        ["Price,Sale price", "Regular price,sale_price", "Preis,Aktionspreis (EUR)", "原价,促销价", "Prix,Prix promo"]
    {
        let file = read(format!("sku,name,{names}\nA,Cup,5,4\nB,Pot,5,\nC,Pan,5,0\nD,Jar,5,5\nE,Lid,5,6\n"));
        assert_eq!(sales(&file), [Some("4.00 EUR".to_owned()), None, None, None, None], "{names}");
        assert_eq!(codes(&file), [(6, Code::InvalidSalePrice)]);
    }
    let file = read("sku,name,price,currency,sale price,sale ends\nA,Cup,500,JPY,400,31.12.2030\nB,Pot,5,USD,4,soon\n");
    assert_eq!((sales(&file), codes(&file)), (vec![Some("400 JPY".to_owned()), None], vec![(3, Code::InvalidDate)]));
    assert_eq!(
        file.catalogue.products[0].unpack().variants[0].sale.as_ref().unwrap().until.as_deref(),
        Some("2030-12-31")
    );
}

#[test]
fn a_sale_price_that_may_mean_something_else_is_a_question() {
    for text in ["sku,name,cost,sale price\nA,Cup,2,5\n", "sku,name,price,sale price,on sale\nA,Cup,5,4,no\n"] {
        let file = read(text);
        assert_eq!((prices(&file), sales(&file)), (vec!["5.00 EUR".to_owned()], vec![None]));
        assert!(file.questions.iter().any(|question| question.id == QuestionId::Map && question.is_open));
    }
}

#[test]
fn a_weight_has_the_unit_of_its_row_or_column() {
    let weights = |file: &ReadFile| file.catalogue.variants().map(|variant| variant.weight_g).collect::<Vec<_>>();
    for unit in ["Weight unit", "Unit"] {
        let file = read(format!("sku,name,price,Weight,{unit}\nA,a,5,2,LB\nB,b,5,3,\nC,c,5,8,fl oz\nD,d,5,1,斤\n"));
        assert_eq!(weights(&file), [Some(907), None, None, Some(500)]);
        assert_eq!(codes(&file), [(3, Code::InvalidNumber), (4, Code::InvalidNumber)]);
    }
    assert_eq!(weights(&read("货号,品名,价格,重量(斤)\nA,米,5,2.5\n")), [Some(1_250)]);
    assert_eq!(weights(&read("sku,name,price,Weight (g),Weight unit\nA,a,5,200,kg\n")), [Some(200)]);
}

#[test]
fn an_ignored_column_that_changes_the_meaning_of_others_is_reported() {
    for (start, harmless, other) in [
        ("sku,price,Preiseinheit\nA,4,", "1", "100"),
        ("sku,name,price,unit\nA,Screw,4,", "kg", "100 pcs"),
        ("sku,name,price,Discount %\nA,Cup,10,", "0", "20"),
        ("sku,name,price,Active,Visible\nA,Cup,10,yes,", "yes", "no"),
        ("sku,qty,type\nA,5,", "simple", "OUT"),
        ("Order number,Date,Item,Price,Discount (%)\n1,2026-03-04,Mug,50,", "0", "10"),
        ("Email,Newsletter,Unsubscribed\na@example.com,yes,", "no", "yes"),
    ] {
        assert_eq!(codes(&read(format!("{start}{harmless}\n"))), []);
        assert_eq!(codes(&read(format!("{start}{other}\n"))), [(1, Code::ColumnMatters)], "{start}");
    }
}

#[test]
fn a_word_in_place_of_a_value_is_not_imported() {
    let file = read("sku,name,price,ean\nA,a,5,0\nB,b,5,N/A\nC,c,5,4006381333931.0\nD,〃,5,\n");
    let variants: Vec<_> = file.catalogue.variants().collect();
    let barcodes: Vec<_> = variants.iter().map(|variant| variant.barcode.as_deref()).collect();
    assert_eq!((barcodes, codes(&file)), (vec![None, None, Some("4006381333931")], vec![(5, Code::DittoMark)]));
    let file = read("Order number,Carrier,Tracking number\n1001,DHL,Pending\n");
    assert_eq!((file.catalogue.parcels.len(), codes(&file)), (0, vec![(2, Code::MissingValue)]));
}

#[test]
fn a_unit_of_sale_is_not_that_of_the_weight() {
    let weights = |file: &ReadFile| file.catalogue.variants().map(|variant| variant.weight_g).collect::<Vec<_>>();
    let file = read("sku,name,price,Weight,Unit\nA,Cheese,5,250,kg\nB,Pot,5,300,pcs\n");
    assert_eq!((weights(&file), codes(&file)), (vec![None, None], vec![]));
    let file = read("sku,name,price,Weight,Unit\nA,Screw,5,2 g,100 pcs\n");
    assert_eq!((weights(&file), codes(&file)), (vec![Some(2)], vec![(1, Code::ColumnMatters)]));
}

#[test]
fn an_assignment_for_weights_with_units_makes_no_grams_of_later_numbers() {
    let with = |weight: &str, map: ColumnMap| {
        let answers = ImportAnswers { map: Some(map), currency: "EUR".parse().ok(), ..ImportAnswers::default() };
        let file = read_bytes(format!("sku,name,price,Weight\nA,Cup,5,{weight}\n").as_bytes(), &answers).unwrap();
        (file.catalogue.products[0].unpack().variants[0].weight_g, file.table.unwrap().map())
    };
    for given in ["1=sku", "4=weight_g"] {
        let (weight, remembered) = with("2 kg", given.parse().unwrap());
        assert_eq!((weight, with("2", remembered).0), (Some(2_000), None));
    }
    let (weight, remembered) = with("2", "4=weight_g".parse().unwrap());
    assert_eq!((weight, with("3", remembered).0), (Some(2), Some(3)));
}

#[test]
fn a_sale_price_keeps_days_with_short_names_and_needs_the_sign_of_its_currency() {
    for names in ["From,To", "Start,End", "Startdatum,Enddatum", "开始时间,结束时间"] {
        let file = read(format!("sku,name,price,Sale price,{names}\nA,Cup,5,4,2030-01-01,2030-02-01\n"));
        let sale = file.catalogue.products[0].unpack().variants[0].sale.clone().unwrap();
        assert_eq!((sale.from.as_deref(), sale.until.as_deref()), (Some("2030-01-01"), Some("2030-02-01")));
    }
    let file = read("sku,name,price,Sale price\nA,Cup,5,$4\n");
    assert_eq!((sales(&file), codes(&file)), (vec![None], vec![(2, Code::InvalidSalePrice)]));
}
