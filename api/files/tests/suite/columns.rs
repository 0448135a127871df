//! Promise: every column of a plain table is imported, asked about or named, and the user's
//! assignment decides.

use agora_files::{ImportAnswers, ImportKind, ProblemCode, ReadFile, TableMode, read_bytes};

fn answers(map: &str) -> ImportAnswers {
    let map = (!map.is_empty()).then(|| map.parse().unwrap());
    ImportAnswers { currency: Some("EUR".parse().unwrap()), map, ..ImportAnswers::default() }
}

fn read(table: &str, map: &str) -> ReadFile {
    read_bytes(table.as_bytes(), &answers(map)).unwrap()
}

/// Returns the open questions with their proposals.
fn open(file: &ReadFile) -> Vec<String> {
    let open = file.questions.iter().filter(|question| question.is_open);
    open.map(|question| format!("{} {}", question.id.name(), question.answer)).collect()
}

fn prices(file: &ReadFile) -> Vec<i64> {
    file.catalogue.variants().map(|variant| variant.price.0.minor).collect()
}

fn stock(file: &ReadFile) -> Vec<u64> {
    file.catalogue.stock.iter().map(|row| row.quantity).collect()
}

/// securo-finance/securo#206, beamworks/react-csv-importer#29
#[test]
fn unknown_columns_get_proposals_and_samples() {
    let table = "\"name\",\"default_code\",\"list_price\"\n\"Frame\",\"M1000\",85.25\n";
    let file = read(table, "");
    assert_eq!(open(&file), ["map 1=title,2=sku,3=price"]);
    assert_eq!(file.table.unwrap().columns[1].samples, ["M1000"]);
    let file = read(table, "default_code=sku,3=price");
    assert_eq!((open(&file).len(), prices(&file)), (0, vec![8_525]));

    let table = "Hinnasto;;\nNimi;Tunnus;Hinta\nMuki;K-1;9,90\n";
    let file = read(table, "");
    assert_eq!(open(&file), ["map 1=ignore,2=ignore,3=ignore"]);
    assert_eq!((file.header_row, file.ignored_columns.len(), prices(&file).len()), (Some(2), 3, 0));
    assert_eq!(prices(&read(table, "nimi=title,tunnus=sku,hinta=price")), [990]);
}

/// objectstack-ai/objectstack#2807, buckets/application#460
#[test]
fn two_candidates_for_one_field_are_a_question() {
    for header in ["Name,SKU,Price,Price", "Name,SKU,Price (net),Price (gross)", "SKU,Price,Stock,New stock"] {
        let file = read(&format!("{header}\nA,1,2,3\n"), "");
        assert!(open(&file).iter().any(|question| question.starts_with("map")), "{header}");
    }
    assert_eq!(open(&read("Name,Name,Price\nA,B,3\n", "")).len(), 1);
    let file = read("Name,Price,Price\nTea,2,3\n", "3=price");
    assert_eq!((open(&file).len(), prices(&file)), (0, vec![300]));
    for table in ["SKU,Stock,Units\nA,5,pcs\n", "SKU,Stock,Qty\nA,5,5\n", "SKU,Code,Price EUR,Price USD\nA,B,1,2\n"] {
        assert!(open(&read(table, "")).is_empty(), "{table}");
    }
    let file = read("SKU;Lager;Bestand\nA;Nord;5\n", "");
    assert_eq!(file.catalogue.stock[0].location.as_deref(), Some("Nord"));
}

#[test]
fn an_assignment_that_does_not_fit_is_refused() {
    for (map, cause) in [
        ("Cost=price", "not a column"),
        ("Price=price", "several columns"),
        ("2=price,3=price", "same field"),
        ("1=sku,Name=title", "twice"),
    ] {
        let error = read_bytes(b"Name,Price,Price\nTea,2,3\n", &answers(map)).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

/// specify/specify6#710
#[test]
fn purchase_prices_do_not_go_on_sale() {
    let file = read("SKU,Name,Price (purchase),Price (retail)\nL-1,Desk lamp,12.40,39.00\n", "");
    assert_eq!((open(&file).len(), prices(&file)), (0, vec![3_900]));
    assert_eq!(file.ignored_columns, ["Price (purchase)"]);
    assert_eq!(open(&read("SKU;Name;Preis (EK);Bestand\nL-1;Lampe;12,40;5\n", "")).len(), 1);
}

/// woocommerce/woocommerce#28970
#[test]
fn prices_in_cents_are_not_a_hundred_times_too_high() {
    for name in ["Price (cents)", "Preis (Cent)", "价格（分）", "price_cents"] {
        assert_eq!(prices(&read(&format!("SKU,Name,{name}\nP-1,Pen,1990\n"), "")), [1_990], "{name}");
    }
}

/// jasp-stats/jasp-desktop#403, shadowmax31/crypto_log#11
#[test]
fn marks_of_thousands_in_stock_are_not_dropped() {
    let file = read("Artikelnummer;Bestand\nS-4;2.000\nS-5;850\nS-6;12.000\n", "");
    assert_eq!(open(&file), ["decimal comma"]);
    assert_eq!(stock(&file), [2_000, 850, 12_000]);
    for table in ["SKU,Stock\nA,\"2,000\"\n", "SKU;Bestand;Preis\nA;2.000;9,90\n"] {
        let file = read(table, "");
        assert_eq!((open(&file).len(), stock(&file)), (0, vec![2_000]), "{table}");
    }
    let mixed = read("SKU,Stock,Price\nA,2.000,9.90\nB,850,9.90\n", "");
    assert_eq!(mixed.problems.kept[0].code, ProblemCode::InvalidNumber);
}

#[test]
fn a_model_joins_only_rows_with_the_same_name() {
    let file = read("SKU,Name,Model,Price\nC-1,Case,Phone 15,29\nF-1,Foil,Phone 15,9\nK-1,Cable,Phone 15,12\n", "");
    assert_eq!(file.catalogue.products.len(), 3);
    assert_eq!(file.ignored_columns, ["Model"]);
    let file = read("SKU,Name,Model,Size,Price\nS-1,Shirt S,X1,S,9\nS-2,Shirt M,X1,M,9\n", "");
    assert_eq!((file.catalogue.products.len(), file.problems.warnings), (1, 0));
    let file = read("SKU,Name,Parent,Size,Price\nS-1,Shirt,X,S,9\nS-2,,X,M,9\nS-3,Hat,X,L,9\n", "");
    assert_eq!((prices(&file).len(), file.problems.kept[0].row), (3, 4));
}

/// openfoodfacts/openfoodfacts-server#12556, magento/magento2#40822
#[test]
fn a_mode_names_the_columns_that_it_does_not_import() {
    let changes = ImportAnswers { mode: Some(TableMode::Changes), ..answers("") };
    let file = read_bytes(b"SKU,Name,Stock,Price,Status,Remark\nC-1,Cup,40,8.50,draft,x\n", &changes).unwrap();
    assert_eq!((file.kind, stock(&file), file.catalogue.prices.len()), (ImportKind::Stock, vec![40], 1));
    assert_eq!(file.ignored_columns, ["Name", "Status", "Remark"]);
    assert_eq!(open(&read_bytes(b"Name,Price\nCup,8\n", &changes).unwrap()).len(), 1, "changes need a SKU");
    assert!(read_bytes(b"Handle,Title,Variant SKU,Variant Price\ntea,Tea,T-1,9.90\n", &changes).is_err());
}

#[test]
fn only_a_choice_among_usual_columns_is_accepted_without_an_answer() {
    for (header, questions) in [
        ("Name,SKU,Price,Retail price", 0),
        ("SKU,Price,Stock,Qty", 0),
        ("SKU,Price,Stock,New stock", 1),
        ("SKU,Name,Preis (EK),Stock", 1),
        ("name,default_code,list_price,x", 1),
    ] {
        let mut file = read(&format!("{header}\nA,1,2,3\n"), "");
        file.accept_usual_columns();
        assert_eq!(open(&file).iter().filter(|question| question.starts_with("map")).count(), questions, "{header}");
    }
}

#[test]
fn a_further_location_of_a_sku_has_the_same_name() {
    let rows = "A,Mug,5,North,1\nA,Plate,5,South,2\nA,Mug,6,East,4\nA,,,West,8\nA,Mug,dear,Depot,16\n";
    let file = read(&format!("SKU,Name,Price,Warehouse,Stock\n{rows}"), "");
    let problems: Vec<_> = file.problems.kept.iter().map(|problem| (problem.row, problem.code)).collect();
    assert_eq!(
        problems,
        [(3, ProblemCode::DuplicateSku), (4, ProblemCode::DuplicateSku), (6, ProblemCode::InvalidAmount)]
    );
    assert_eq!(file.catalogue.products[0].unpack().variants[0].on_hand, Some(13));
}

#[test]
fn sums_and_figures_of_stock_are_no_locations() {
    let file = read("SKU,Stock: North,库存：合计,Bestand: Summe,Stock: Incoming\nA,1,2,3,4\n", "");
    assert_eq!((stock(&file), file.ignored_columns.len()), (vec![1], 3));
}

#[test]
fn a_faulty_row_of_an_inventory_leaves_the_opening_stock_of_the_others() {
    let rows = "a,,A,Shop,7,\nb,,B,Shop,many,\nc,,C,Shop,#N/A,\nd,,D,Shop,1,,more\n";
    let file = read(&format!("Handle,Option1 Value,SKU,Location,On hand (current),On hand (new)\n{rows}"), "");
    assert_eq!((stock(&file), file.catalogue.is_opening_stock, file.problems.errors), (vec![7], true, 3));
}
