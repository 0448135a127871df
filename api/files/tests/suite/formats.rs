//! Promise: every format of the page README.md is recognised and read, in every encoding and with
//! every delimiter, and what Agora exports comes back unchanged.

use agora_files::{
    ImportAnswers, ImportKind, PriceAudience, PriceTag, ProblemCode, ReadFile,
    export::{PriceFile, PriceRow, ProductFile, ProductLayout, StockFile, StockRow},
    read_bytes,
};
use agora_tables::TableFormat;

use crate::containers::archive;

fn read(bytes: impl AsRef<[u8]>) -> ReadFile {
    read_bytes(bytes.as_ref(), &ImportAnswers::default()).unwrap()
}

fn answers(currency: &str) -> ImportAnswers {
    ImportAnswers { currency: Some(currency.parse().unwrap()), ..ImportAnswers::default() }
}

/// Returns the products of a file in short: title, status, then code, options, price and stock of
/// each variant.
fn short(file: &ReadFile) -> Vec<String> {
    let variant = |variant: &agora_files::ImportedVariant| {
        let PriceTag(price) = variant.price;
        let stock = variant.on_hand.map_or("?".to_owned(), |units| units.to_string());
        format!("{} [{}] {price} x{stock}", variant.sku_code, variant.options.join("/"))
    };
    let products = file.catalogue.products();
    products
        .map(|product| {
            let variants: Vec<String> = product.variants.iter().map(variant).collect();
            format!("{} ({}): {}", product.title, product.status.name(), variants.join("; "))
        })
        .collect()
}

fn codes(file: &ReadFile) -> Vec<(u64, ProblemCode)> {
    file.problems.kept.iter().map(|problem| (problem.row, problem.code)).collect()
}

#[track_caller]
fn check(file: &ReadFile, format: &str, products: &[&str], problems: &[(u64, ProblemCode)]) {
    assert_eq!(file.format, format);
    assert_eq!(short(file), products);
    assert_eq!(codes(file), problems, "{:#?}", file.problems.kept);
}

#[test]
fn shopify_files_with_new_column_names_are_read() {
    let table = "\
Title,URL handle,Description,Status,SKU,Option1 name,Option1 value,Price,Compare-at price,Inventory quantity,Weight value (grams),Price / Europe
,tea,,,T-200,,200 g,17.00,,4,200,15.50
Green tea,tea,<p>Fresh</p>,Active,T-100,Size,100 g,9.50,12.00,7,100,
Orphan row,,,,,,,1.00,,,,
,ghost,,,G-1,,,5.00,,,,
";
    let file = read_bytes(table.as_bytes(), &answers("USD")).unwrap();
    let expected = "Green tea (ACTIVE): T-200 [200 g] 17.00 USD x4; T-100 [100 g] 9.50 USD x7";
    check(&file, "shopify_products", &[expected], &[(4, ProblemCode::OrphanRow), (5, ProblemCode::OrphanRow)]);
    let market = &file.catalogue.prices[0];
    assert_eq!(
        (market.sku_code.as_str(), market.price.0.minor, market.list.as_deref()),
        ("T-200", 1_550, Some("Europe"))
    );
}

#[test]
fn all_layouts_of_a_shopify_inventory_are_read() {
    let by_location = "\
Handle,Title,Option1 Name,Option1 Value,SKU,HS Code,COO,Shop,Warehouse 2
tea,Tea,Size,100 g,T-100,,CN,5,not stocked
tea,Tea,Size,200 g,,,CN,2,3
";
    let file = read(by_location);
    assert_eq!((file.kind, file.format), (ImportKind::Stock, "shopify_inventory"));
    let targets: Vec<(&str, u64)> =
        file.catalogue.stock_targets().iter().map(|target| (target.first.sku_code.as_str(), target.quantity)).collect();
    assert_eq!(targets, [("T-100", 5), ("tea-200-g", 5)]);
    let by_row = "\
Handle,Title,Option1 Name,Option1 Value,SKU,HS Code,COO,Location,Incoming,Unavailable,Committed,Available,On hand
tea,Tea,Title,Default Title,T-1,,,Shop,0,0,2,3,5
";
    let file = read(by_row);
    let row = &file.catalogue.stock[0];
    assert_eq!((row.quantity, row.location.as_deref(), row.options.len()), (5, Some("Shop"), 0));
}

#[test]
fn woocommerce_variations_without_codes_get_stable_ones() {
    let table = "\
Type,SKU,Name,Published,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s),Attribute 2 name,Attribute 2 value(s)
variation,,,1,20,6,IDEA,Color,Black,Size,M
variable,IDEA,Ship your idea,1,,,,Color,\"Black, Green\",Size,\"M, L\"
variation,,,1,20,parent,IDEA,Color,Green,Size,
grouped,,Set,1,,,,,,,
";
    let file = read_bytes(table.as_bytes(), &answers("EUR")).unwrap();
    let expected = "Ship your idea (ACTIVE): idea-black-m [Black/M] 20.00 EUR x6; idea-green [Green/] 20.00 EUR x?";
    let problems = [
        (2, ProblemCode::MissingSku),
        (4, ProblemCode::MissingSku),
        (4, ProblemCode::NotSupported),
        (4, ProblemCode::AnyOption),
        (5, ProblemCode::NotSupported),
    ];
    check(&file, "woocommerce_products", &[expected], &problems);
}

/// Some programs write every number with a decimal point, others with wide digits.
#[test]
fn numbers_that_programs_have_rewritten_are_understood() {
    let table = "\
ID,Type,SKU,Name,Published,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)
102.0,variable,,Tee,1,,,,Size,
103.0,variation,,,1,１２.５０,６,id:102,Size,M
";
    let file = read_bytes(table.as_bytes(), &answers("EUR")).unwrap();
    check(&file, "woocommerce_products", &["Tee (ACTIVE): wc-103 [M] 12.50 EUR x6"], &[(3, ProblemCode::MissingSku)]);
    assert_eq!(file.catalogue.products[0].unpack().external_id, "102");
    // A row with nothing but a note is as good as empty.
    let noted = read("SKU,Name,Price EUR,Remark\nA-1,Tea,9,new\n,,,checked by the shop\n");
    assert_eq!((noted.catalogue.products.len(), codes(&noted)), (1, vec![]));
    let inventory = "Handle,Title,Option1 Name,Option1 Value,SKU,COO,Shop\ntea,Tea,,,T-1,CN,5\nTotal,,,,,,5\n";
    let file = read(inventory);
    assert_eq!((file.catalogue.stock.len(), codes(&file)), (1, vec![(3, ProblemCode::NotSupported)]));
}

#[test]
fn magento_variants_find_their_product() {
    let table = "\
sku,store_view_code,product_type,categories,name,product_online,visibility,price,url_key,additional_attributes,qty,configurable_variations,configurable_variation_labels
TEE-S,,simple,,Tee S,1,Not Visible Individually,10,tee-s,\"size=\"\"S\"\"\",12,,
TEE,,configurable,\"Default Category/Wear,Default Category/Wear/Tees\",Tee,1,\"Catalog, Search\",,tee,,,\"sku=TEE-S,size=S|sku=TEE-M,size=M\",size=Size
TEE-M,,simple,,Tee M,1,Not Visible Individually,12.500000,tee-m,size=M,3.0000,,
TEE-M,de_de,simple,,,,,11.00,,,,,
CUP,,simple,Default Category/Home,Cup,2,\"Catalog, Search\",5,cup,,0,,
";
    let file = read_bytes(table.as_bytes(), &answers("USD")).unwrap();
    let products = ["Tee (ACTIVE): TEE-S [S] 10.00 USD x12; TEE-M [M] 12.50 USD x3", "Cup (DRAFT): CUP [] 5.00 USD x0"];
    check(&file, "magento_products", &products, &[(5, ProblemCode::StoreViewPrice)]);
    let tee = &file.catalogue.products[0].unpack();
    assert_eq!(
        (tee.options.as_slice(), tee.categories.as_slice()),
        (&["Size".to_owned()][..], &["Wear".to_owned(), "Wear > Tees".to_owned()][..])
    );
    assert_eq!(file.catalogue.prices[0].list.as_deref(), Some("de_de"));
    assert_eq!(read("sku,source_code,status,quantity\nCUP,default,1,99\n").catalogue.stock[0].quantity, 99);
}

#[test]
fn magento_prices_that_not_everybody_gets_are_named() {
    let table = "\
sku,store_view_code,product_type,name,price,special_price,tier_prices
BAG,,simple,Bag,120,56,\"qty=5,price=51|qty=15,price=3\"
BAG,de_de,simple,,98,69,
BAG,en_us,simple,,120,56,
BAG,fr_fr,simple,Sac,,,
BAG,it_it,simple,,,50,
";
    let file = read_bytes(table.as_bytes(), &answers("USD")).unwrap();
    let problems = [(2, ProblemCode::TierPrices), (3, ProblemCode::StoreViewPrice), (6, ProblemCode::StoreViewPrice)];
    check(&file, "magento_products", &["Bag (ACTIVE): BAG [] 120.00 USD x?"], &problems);
    let parts = [
        "They are qty=5, price=51; qty=15, price=3",
        "BAG has the price 98.00 USD and the special price 69.00 USD in the store view de_de.",
        "BAG has the special price 50.00 USD in the store view it_it.",
    ];
    for (problem, part) in file.problems.kept.iter().zip(parts) {
        assert!(problem.message.contains(part), "{}", problem.message);
    }
}

#[test]
fn medusa_prices_are_in_the_chosen_currency() {
    let table = "\
Product Id;Product Handle;Product Title;Product Status;Variant Sku;Variant Option 1 Name;Variant Option 1 Value;Variant Price EUR;Variant Price Asia [USD];Variant Price USD
prod_1;tea;Tea;published;T-S;size;small;10;9;12.5
prod_1;tea;Tea;published;T-L;size;large;20;;
";
    let file = read_bytes(table.as_bytes(), &answers("USD")).unwrap();
    check(&file, "medusa_products", &["Tea (ACTIVE): T-S [small] 12.50 USD x?"], &[(3, ProblemCode::MissingPrice)]);
    let lists: Vec<&str> = file.catalogue.prices.iter().filter_map(|price| price.list.as_deref()).collect();
    assert_eq!(lists, ["EUR", "Asia"]);
    let file = read(table);
    assert_eq!(short(&file), ["Tea (ACTIVE): T-S [small] 10.00 EUR x?; T-L [large] 20.00 EUR x?"]);
    assert!(file.has_open_questions());
}

#[test]
fn old_medusa_files_ask_whether_prices_are_in_cents() {
    let table = "Product Variant ID,SKU,Price USD, Price JPY\nv1,T-1,1950,300\nv2,,5,5\n";
    let file = read(table);
    assert!(file.questions.iter().any(|question| question.id.name() == "unit" && question.is_open));
    let answers = ImportAnswers { unit: Some("minor".parse().unwrap()), ..answers("USD") };
    let file = read_bytes(table.as_bytes(), &answers).unwrap();
    let prices: Vec<i64> = file.catalogue.prices.iter().map(|price| price.price.0.minor).collect();
    assert_eq!((prices, codes(&file)), (vec![1_950, 300], vec![(3, ProblemCode::MissingSku)]));
    assert!(!file.has_open_questions());
}

#[test]
fn a_taobao_data_pack_is_read() {
    let text = "version 1.00\r\ntitle\tprice\tnum\touter_id\tdescription\tskuProps\tpropAlias\tpicture\r\n\
                宝贝名称\t宝贝价格\t宝贝数量\t商家编码\t宝贝描述\t销售属性组合\t销售属性别名\t新图片\r\n\
                棉麻衬衫\t99.00\t15\tCS\t<p>好</p>\t99.00:5:CS-1:1627207:3232483;20509:28314;109.00:10::1627207:3232484;20509:28314;\t\
                1627207:3232483:军绿;1627207:3232484:天蓝;20509:28314:S;\ta1:1:0:|https://img.example.com/1.jpg;\r\n\
                马克杯\t19.5\t3\tMUG\t\t\t\t\r\n";
    let bytes: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let file = read(bytes);
    let products = [
        "棉麻衬衫 (DRAFT): CS-1 [军绿/S] 99.00 CNY x5; 棉麻衬衫-天蓝-s [天蓝/S] 109.00 CNY x10",
        "马克杯 (DRAFT): MUG [] 19.50 CNY x3",
    ];
    check(&file, "taobao_products", &products, &[(4, ProblemCode::MissingSku)]);
    assert_eq!(file.catalogue.products[0].unpack().options, ["颜色", "尺码"]);
    assert_eq!(file.catalogue.products[0].unpack().pictures, ["https://img.example.com/1.jpg"]);
    assert!(!file.has_open_questions());
}

#[test]
fn tables_in_five_languages_are_read() {
    for table in [
        "SKU,Name,Price (EUR),Stock\nA-1,Tea,9.90,3\n",
        "Preisliste 2026;;;\n;;;\nArtikelnummer;Bezeichnung;Preis in €;Lagerbestand\nA-1;Tea;9,90;3\n",
        "Référence\tDésignation\tPrix TTC\tQuantité\nA-1\tTea\t9,90 €\t3\n",
        "Código|Nombre|PVP|Existencias\nA-1|Tea|€ 9,90|3\n",
    ] {
        let file = read(table);
        check(&file, "spreadsheet", &["Tea (DRAFT): A-1 [] 9.90 EUR x3"], &[]);
        assert!(!file.has_open_questions(), "{table}: {:?}", file.questions);
    }
    let file = read("商品名称,货号,售价,库存,颜色\n龙井,A-1,19.90元,3,绿\n龙井,A-2,29.90元,,白\n合计,,49.80,3,\n");
    let products = ["龙井 (DRAFT): A-1 [绿] 19.90 CNY x3; A-2 [白] 29.90 CNY x?"];
    check(&file, "spreadsheet", &products, &[(4, ProblemCode::NotSupported)]);
}

#[test]
fn a_table_without_names_changes_stock_and_prices() {
    let file = read("SKU;Menge;Preis EUR\nA-1;5,0;9,90\nA-2;;\nA-3;2,5;\nA-1;6;\n;7;\nA-4;-1;\n");
    assert_eq!((file.kind, file.catalogue.stock.len(), file.catalogue.prices.len()), (ImportKind::Stock, 1, 1));
    assert_eq!((file.catalogue.stock[0].quantity, file.catalogue.unchanged), (5, 1));
    let problems = [
        (4, ProblemCode::InvalidNumber),
        (5, ProblemCode::DuplicateSku),
        (6, ProblemCode::MissingSku),
        (7, ProblemCode::NegativeStock),
    ];
    assert_eq!(codes(&file), problems);
}

#[test]
fn a_sku_at_several_locations_has_the_first_of_its_prices() {
    let file = read("SKU;Lagerort;Menge;Preis EUR\nA-1;Laden;5;9,90\nA-1;Messe;2;8,90\nA-1;Depot;1;9,90\n");
    assert_eq!((file.catalogue.stock.len(), file.catalogue.prices.len()), (3, 1));
    assert_eq!((file.catalogue.prices[0].price.0.minor, codes(&file)), (990, vec![(3, ProblemCode::DuplicateSku)]));
}

#[test]
fn rows_that_do_not_fit_are_reported() {
    let file = read("SKU,Name,Price\nA-1,Tea,green,9.90\nA-2,Cup,5,,\n\n,,\nSKU,Name,Price\nA-3,\"Pot\nlarge\",7\n");
    assert_eq!(codes(&file), [(2, ProblemCode::TooManyCells)]);
    let last = &file.catalogue.products[1].unpack();
    assert_eq!((last.title.as_str(), last.row, last.line, file.rows), ("Pot large", 7, 7, 4));
}

#[test]
fn files_with_other_contents_are_refused_with_a_hint() {
    for (bytes, cause) in [
        (&b""[..], "empty"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1", "old Excel file"),
        (b"%PDF-1.7", "PDF"),
        (b"<!DOCTYPE html><html>", "web page"),
        (b"Date,Order #,Status,Customer,Product(s),Items sold,Net Sales\n", "with a plugin"),
        ("交易时间,交易类型,交易对方,商品,收/支,金额(元)\n".as_bytes(), "payment statement"),
        (b"just some text\nand more\n", "no header row found"),
        (b"SKU,Name,Price\nA,\"Tea,5\n", "line 2: a quotation mark opens a cell that is never closed"),
        (b"PK\x03\x04nothing", "incomplete or damaged"),
    ] {
        let error = read_bytes(bytes, &ImportAnswers::default()).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_workbook_is_read_from_its_first_sheet_with_products() {
    let sheet = |rows: &str| format!("<worksheet><sheetData>{rows}</sheetData></worksheet>");
    let notes = sheet("<row r='1'><c r='A1' t='inlineStr'><is><t>Notes</t></is></c></row>");
    let products = sheet(
        "<row r='2'><c r='A2' t='s'><v>0</v></c><c r='B2' t='s'><v>1</v></c><c r='D2' t='s'><v>2</v></c></row>\
         <row r='3'><c r='A3' t='s'><v>3</v></c><c r='B3' t='inlineStr'><is><t>Green tea</t></is></c><c r='D3'><v>19.989999999999998</v></c></row>\
         <row r='7'><c r='A7'><v>9521234000013</v></c><c r='B7' t='str'><v>Cup</v></c><c r='D7' t='s'><v>4</v></c></row>",
    );
    let bytes = archive(&[
        (
            "xl/workbook.xml",
            "<workbook><sheets><sheet name='Notes' r:id='r1'/><sheet name='Old' state='hidden' r:id='r9'/><sheet name='List' r:id='r2'/></sheets></workbook>",
        ),
        (
            "xl/_rels/workbook.xml.rels",
            "<Relationships><Relationship Id='r2' Target='worksheets/sheet2.xml'/><Relationship Id='r1' Target='/xl/worksheets/sheet1.xml'/></Relationships>",
        ),
        (
            "xl/sharedStrings.xml",
            "<sst><si><t>SKU</t></si><si><r><t>Product </t></r><r><t>name</t></r></si><si><t>Price</t></si><si><t>000458</t></si><si><t>12,50</t></si></sst>",
        ),
        ("xl/worksheets/sheet1.xml", &notes),
        ("xl/worksheets/sheet2.xml", &products),
    ]);
    let file = read_bytes(&bytes, &answers("EUR")).unwrap();
    let problems = [(1, ProblemCode::SheetLeftOut)];
    check(
        &file,
        "spreadsheet",
        &["Green tea (DRAFT): 000458 [] 19.99 EUR x?", "Cup (DRAFT): 9521234000013 [] 12.50 EUR x?"],
        &problems,
    );
    assert_eq!((file.header_row, file.delimiter, file.rows), (Some(2), None, 2));
}

/// Exports products in every format, and reads them again.
fn exported(file: &ReadFile, layout: ProductLayout) -> Vec<(TableFormat, Vec<u8>)> {
    [TableFormat::Csv { has_mark: true }, TableFormat::Csv { has_mark: false }, TableFormat::Xlsx, TableFormat::Ndjson]
        .map(|format| {
            let mut bytes = Vec::new();
            let mut export = ProductFile::begin(&mut bytes, format, layout).unwrap();
            file.catalogue.products().for_each(|product| export.write(&product).unwrap());
            export.finish().unwrap();
            (format, bytes)
        })
        .into()
}

const DIFFICULT: &str = "\
Handle,Title,Body (HTML),Tags,Status,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Barcode,Variant Grams,Variant Price,Variant Inventory Qty,Vendor
tea,=Green tea,\"Fresh, \"\"spring\"\"
picking\",\"-10%, new\",archived,Size,100 g,Tin,red,000458,0017,100,1299.50,7,\"Mill, Sons\"
tea,,,,,,+200 g,,blue,-5,,,3,,
cup,'90s cup,,,draft,Title,Default Title,,,@CUP,,,0.50,0,
";

#[test]
fn exported_products_come_back_unchanged() {
    let mut file = read_bytes(DIFFICULT.as_bytes(), &answers("EUR")).unwrap();
    assert_eq!(codes(&file), []);
    for (format, bytes) in exported(&file, ProductLayout::Agora) {
        let text = String::from_utf8_lossy(&bytes);
        match format {
            TableFormat::Csv { has_mark } => {
                assert_eq!(text.starts_with('\u{feff}'), has_mark);
                assert!(
                    text.contains(",'=Green tea,") && text.contains(",'-5,") && !text.contains(",=Green"),
                    "{text}"
                );
            }
            TableFormat::Xlsx => assert!(bytes.starts_with(b"PK")),
            TableFormat::Ndjson => assert!(text.contains(":\"=Green tea\","), "{text}"),
        }
        let mut again = read(&bytes);
        assert_eq!((again.format, codes(&again), again.has_open_questions()), ("agora_products", vec![], false));
        // Rows and lines belong to the file, and only Agora's descriptions have no HTML.
        for (old, new) in file.catalogue.products.iter_mut().zip(&mut again.catalogue.products) {
            let [old, new] = [old, new].map(agora_files::CompactProduct::open);
            (old.row, old.line, old.is_plain_text) = (new.row, new.line, new.is_plain_text);
            for (old, new) in old.variants.iter_mut().zip(&new.variants) {
                (old.row, old.line, old.is_tracked) = (new.row, new.line, new.is_tracked);
            }
        }
        assert_eq!(again.catalogue.products, file.catalogue.products, "{text}");
    }
}

#[test]
fn products_in_the_form_of_shopify_have_the_same_variants() {
    let mut file = read_bytes(DIFFICULT.as_bytes(), &answers("EUR")).unwrap();
    let tea = file.catalogue.products[0].open();
    (tea.is_plain_text, tea.description) = (true, "2 < 3 &amp;\nnew".to_owned());
    tea.pictures = ["1", "2", "3"].map(|name| format!("https://shop.example/{name}.jpg")).into();
    let currency = Some("EUR".parse().unwrap());
    for (format, bytes) in exported(&file, ProductLayout::Shopify { currency }) {
        let again = read_bytes(&bytes, &answers("EUR")).unwrap();
        let header_rows = u64::from(!matches!(format, TableFormat::Ndjson));
        check(
            &again,
            "shopify_products",
            &short(&file).iter().map(String::as_str).collect::<Vec<_>>(),
            &[(header_rows + 2, ProblemCode::MissingStock)],
        );
        let old = file.catalogue.products[0].unpack();
        let new = again.catalogue.products[0].unpack();
        assert_eq!((&new.title, &new.pictures, &new.attributes), (&old.title, &old.pictures, &old.attributes));
        assert_eq!(new.request(&[]).body["description"], old.description);
    }
    let usd = Some("USD".parse().unwrap());
    let (_, bytes) = exported(&file, ProductLayout::Shopify { currency: usd }).remove(0);
    assert!(!String::from_utf8(bytes).unwrap().contains("1299.50"), "a price has another currency in this file");
}

#[test]
fn only_edited_rows_of_exported_stock_and_prices_change_something() {
    for format in [TableFormat::Csv { has_mark: true }, TableFormat::Xlsx, TableFormat::Ndjson] {
        let mut bytes = Vec::new();
        let mut export = StockFile::begin(&mut bytes, format).unwrap();
        for sku_code in ["-5", "'0017", "A-1"] {
            export.write(&StockRow { sku_code, name: "=Tea", on_hand: 7, reserved: 2 }).unwrap();
        }
        export.finish().unwrap();
        let stock = read(&bytes);
        assert_eq!((stock.format, stock.catalogue.stock.len(), stock.catalogue.unchanged), ("agora_stock", 0, 3));

        let mut bytes = Vec::new();
        let mut export = PriceFile::begin(&mut bytes, format).unwrap();
        let price = agora_domain::Money::new(1_250, agora_domain::Currency::CNY);
        for list in [None, Some(("GOLD", 1)), Some(("GOLD", 10))] {
            export.write(&PriceRow { sku_code: "A-1", name: "Tea", list, price }).unwrap();
        }
        export.finish().unwrap();
        let prices = read(&bytes);
        assert_eq!((prices.format, prices.catalogue.prices.len(), prices.catalogue.unchanged), ("agora_prices", 0, 3));
        assert_eq!((codes(&prices), prices.has_open_questions()), (vec![], false));
    }
    let stock = read("SKU,Name,Stock,Exported stock,Reserved,Available\r\n'-5,Tea,9,7,2,5\r\n'0017,Tea,3,,0,3\r\n");
    let rows: Vec<_> =
        stock.catalogue.stock.iter().map(|row| (&*row.sku_code, row.quantity, row.expected_quantity)).collect();
    assert_eq!(rows, [("-5", 9, Some(7)), ("'0017", 3, None)]);
    let prices = read(
        "SKU,Name,Price list,Minimum quantity,Price,Exported price,Currency\nA-1,Tea,,,12,12.50,EUR\nA-1,Tea,GOLD,10,9,10,EUR\n",
    );
    assert_eq!(prices.catalogue.prices[0].list, None);
    let lists = prices.catalogue.price_lists();
    assert_eq!((lists.len(), lists[0].prices[0].min_quantity, lists[0].prices[0].price_minor), (1, 10, 900));
    assert_eq!(lists[0].terms.audience, PriceAudience::List("GOLD".to_owned()));
}

/// Returns the price lists of a file, such as `IMPORT-SALE-EUR A-1 from 1: 900`.
fn lists(file: &ReadFile) -> Vec<String> {
    let mut lines = Vec::new();
    for list in file.catalogue.price_lists() {
        let changes = list.changes(|_| None, |_| Some(agora_domain::SkuId(agora_domain::Uid(1))));
        let body = &changes[0].create.as_ref().unwrap().body;
        let levels = body["customer_levels"].as_array().unwrap().iter().filter_map(|level| level.as_str());
        let dates = ["starts_at", "ends_at"].map(|name| body[name].as_str().unwrap_or("-"));
        for price in &list.prices {
            let (code, levels) = (&changes[0].code, levels.clone().collect::<Vec<_>>().join(","));
            let dates = dates.join(" ");
            lines.push(format!(
                "{code} [{levels}] {dates}: {} from {} {}",
                price.sku_code, price.min_quantity, price.price_minor
            ));
        }
    }
    lines
}

#[test]
fn unused_quantities_are_named_and_crossed_out_prices_imported() {
    let table = "\
Handle,Title,Variant SKU,Variant Price,Variant Compare At Price,Variant Inventory Tracker,Variant Inventory Qty
tea,Tea,A-1,9,12,shopify,5
cup,Cup,A-2,9,,,0
pot,Pot,A-3,9,,,6
can,Can,A-4,9,,,1
";
    let file = read_bytes(table.as_bytes(), &answers("EUR")).unwrap();
    assert_eq!(codes(&file), [(4, ProblemCode::UncountedStock)]);
    assert!(file.problems.kept[0].message.contains("(2 in this file)"));
    assert!(file.ignored_columns.is_empty());
    assert_eq!(file.catalogue.products[0].unpack().request_body(&[])["variants"][0]["compare_at_minor"], 1_200);
}

#[test]
fn sale_prices_and_prices_for_markets_become_price_lists() {
    let shopify =
        "Handle,Title,Variant SKU,Variant Price,Variant Compare At Price,Price / South America\ntea,Tea,A-1,9,12,8\n";
    let file = read_bytes(shopify.as_bytes(), &answers("EUR")).unwrap();
    assert_eq!(lists(&file), ["IMPORT-SOUTH-AMERICA-EUR [SOUTH-AMERICA] - -: A-1 from 1 800"]);

    let woocommerce = "\
ID,Type,SKU,Name,Regular price,Sale price,Date sale price starts,Date sale price ends
1,simple,A-1,Tea,10,9,2026-11-01,2026-11-30 23:59:59
2,simple,A-2,Cup,10,8,,
3,simple,A-3,Pot,10,7,,3/4/2026
4,simple,A-4,Can,10,12,,
";
    let file = read_bytes(woocommerce.as_bytes(), &answers("EUR")).unwrap();
    let expected = [
        "IMPORT-SALE-EUR [] - -: A-2 from 1 800",
        "IMPORT-SALE-EUR-20261101-TO20261130 [] 2026-11-01 2026-11-30: A-1 from 1 900",
    ];
    assert_eq!((lists(&file), codes(&file)), (expected.map(str::to_owned).into(), vec![(4, ProblemCode::InvalidDate)]));

    let tiers = "\
sku,tier_price_website,tier_price_customer_group,tier_price_qty,tier_price,tier_price_value_type
A-1,All Websites,ALL GROUPS,10,9,Fixed
A-1,All Websites,Wholesale,1,8,Fixed
";
    let file = read_bytes(tiers.as_bytes(), &answers("EUR")).unwrap();
    let expected = ["IMPORT-EUR [] - -: A-1 from 10 900", "IMPORT-WHOLESALE-EUR [WHOLESALE] - -: A-1 from 1 800"];
    assert_eq!(lists(&file), expected);

    let views = "sku,store_view_code,price,special_price,special_price_to_date\nA-1,,10,9,12/31/26\nA-1,de,11,,\n";
    let file = read_bytes(views.as_bytes(), &answers("EUR")).unwrap();
    let expected =
        ["IMPORT-SALE-EUR-TO20261231 [] - 2026-12-31: A-1 from 1 900", "IMPORT-DE-EUR [DE] - -: A-1 from 1 1100"];
    assert_eq!(lists(&file), expected);
    assert_eq!(file.catalogue.prices.iter().filter(|price| price.list.is_none()).count(), 1);

    let medusa = "Product Id,Product Handle,Product Title,Variant Sku,Variant Price EUR,Variant Price Asia [USD],Variant Price USD\n\
                  p,tea,Tea,A-1,10,9,12\n";
    let file = read_bytes(medusa.as_bytes(), &answers("EUR")).unwrap();
    assert_eq!(lists(&file), ["IMPORT-USD [] - -: A-1 from 1 1200", "IMPORT-ASIA-USD [ASIA] - -: A-1 from 1 900"]);

    let feed = "id\ttitle\tprice\tsale_price\tsale_price_effective_date\tavailability\n\
                A-1\tTea\t10 EUR\t9 EUR\t2026-11-01T00:00+01:00/2026-11-30T23:59+01:00\tin_stock\n";
    assert_eq!(lists(&read(feed)), ["IMPORT-SALE-EUR-20261101-TO20261130 [] 2026-11-01 2026-11-30: A-1 from 1 900"]);
}

#[test]
fn requests_contain_no_html_and_have_stable_keys() {
    let table = "Handle,Title,Body (HTML),Status,Variant SKU,Variant Price,Variant Inventory Qty\ntea,Tea,<p>A &amp; B</p><p>C</p>,active,T-1,9.50,7\n";
    let request = |currency: &str| {
        read_bytes(table.as_bytes(), &answers(currency)).unwrap().catalogue.products[0].unpack().request(&[])
    };
    let body = request("EUR").body;
    assert_eq!(
        (&body["description"], &body["status"], &body["slug"]),
        (&"A & B\n\nC".into(), &"ACTIVE".into(), &"tea".into())
    );
    assert_eq!(body["variants"][0]["price"], serde_json::json!({"amount": 950, "currency": "EUR"}));
    assert_eq!(body["variants"][0]["on_hand"], 7);
    assert_eq!(request("EUR").key, request("EUR").key);
    assert_ne!(request("EUR").key, request("USD").key);
}

/// A large file needs memory for its products only, and is read in seconds.
#[test]
fn a_hundred_thousand_variants_are_read() {
    use std::io::Read as _;
    let header = "Handle,Title,Body (HTML),Variant SKU,Variant Price,Option1 Name,Option1 Value\n".to_owned();
    let row = |number: usize| match number % 10 {
        0 => format!("p{0},Product {0},<p>Text</p>,S-{number},9.90,Size,0\n", number / 10),
        size => format!("p{},,,S-{number},9.90,,{size}\n", number / 10),
    };
    let open = || -> std::io::Result<Box<dyn std::io::Read>> {
        let rows = (0..100_000).map(row).map(|row| std::io::Cursor::new(row.into_bytes()));
        Ok(Box::new(Chain {
            parts: Box::new(std::iter::once(std::io::Cursor::new(header.clone().into_bytes())).chain(rows)),
            part: None,
        }))
    };
    struct Chain {
        parts: Box<dyn Iterator<Item = std::io::Cursor<Vec<u8>>>>,
        part: Option<std::io::Cursor<Vec<u8>>>,
    }
    impl std::io::Read for Chain {
        fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
            loop {
                if let Some(part) = &mut self.part {
                    let read = part.read(buffer)?;
                    if read > 0 {
                        return Ok(read);
                    }
                }
                self.part = self.parts.next();
                if self.part.is_none() {
                    return Ok(0);
                }
            }
        }
    }
    let mut first = String::new();
    open().unwrap().take(200).read_to_string(&mut first).unwrap();
    assert!(first.contains("p0,Product 0"));
    let file = agora_files::read(&open, &answers("EUR")).unwrap();
    assert_eq!(
        (file.catalogue.products.len(), file.catalogue.variants().count(), file.rows),
        (10_000, 100_000, 100_000)
    );
    assert_eq!(file.problems.errors + file.problems.warnings, 0);
}
