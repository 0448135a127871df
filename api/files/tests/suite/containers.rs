//! Promise: workbooks are read as their cells show, archives are unpacked, everything else is called
//! by its name, and no file ends the process.

use std::{
    collections::BTreeSet,
    io::{Cursor, Write},
};

use agora_files::{ImportAnswers, ProblemCode, ReadFile, TextEncoding, pick_rows, read_bytes, read_redirects};
use flate2::{Compression, write::GzEncoder};
use zip::{CompressionMethod, ZipWriter, write::SimpleFileOptions};

const TABLE: &str = "SKU,Name,Price\nA,Cup,5.50\n";
const LINES: &str = "{\"sku\":\"007\",\"name\":\"Cup\",\"price\":5.50}\n\n{\"price\":7,\"name\":\"Jug\",\"sku\":12345678901234567890123,\"x\":null}\n";
const HEADER: &str = "SKU|Name|Price";
/// Number of threads that read changed files.
const READERS: u64 = 4;

pub fn sample(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/tests/files/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Makes a ZIP64 archive without compression.
pub fn archive<T: AsRef<[u8]>>(parts: &[(&str, T)]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::STORE).large_file(true);
    for (name, content) in parts {
        archive.start_file(*name, options).unwrap();
        archive.write_all(content.as_ref()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn gzip(content: impl AsRef<[u8]>) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(content.as_ref()).unwrap();
    packed.finish().unwrap()
}

/// Returns the XML of rows whose cells are divided by `|`. A cell that is no XML is a text.
pub fn rows(rows: &[&str]) -> String {
    let cell = |cell: &str| {
        if cell.starts_with('<') { cell.to_owned() } else { format!("<c t='inlineStr'><is><t>{cell}</t></is></c>") }
    };
    rows.iter().map(|row| format!("<row>{}</row>", row.split('|').map(cell).collect::<String>())).collect()
}

/// Returns the files of a workbook that counts days from 1904. Style 1 is a day, style 2 has six digits.
pub fn workbook_parts(sheets: &[(&str, &str)], shared: &str) -> Vec<(&'static str, String)> {
    let mut parts = Vec::new();
    let (mut listed, mut targets) = (String::new(), String::new());
    for (path, (attributes, xml)) in ["xl/a.xml", "xl/b.xml", "xl/c.xml", "xl/d.xml"].into_iter().zip(sheets) {
        listed += &format!("<sheet {attributes} rel:id='{path}'/>");
        targets += &format!("<ns0:Relationship Id='{path}' Target='/{path}'/>");
        parts.push((path, (*xml).to_owned()));
    }
    let styles =
        "<numFmt numFmtId='164' formatCode='000000'/><cellXfs><xf/><xf numFmtId='14'/><xf numFmtId='164'/></cellXfs>";
    parts.extend([
        ("xl\\workbook.xml", format!("<workbookPr date1904='1'/>{listed}<sheet name='Module1' rel:id=''/>")),
        ("xl/_rels/workbook.xml.rels", targets),
        ("xl/styles.xml", styles.to_owned()),
        ("xl/sharedStrings.xml", format!("<sst><si><t>{shared}</t></si></sst>")),
    ]);
    parts
}

fn workbook(sheet: &str, shared: &str) -> Vec<u8> {
    archive(&workbook_parts(&[("name='One'", sheet)], shared))
}

fn read(bytes: &[u8]) -> ReadFile {
    read_bytes(bytes, &ImportAnswers { currency: Some("CNY".parse().unwrap()), ..ImportAnswers::default() }).unwrap()
}

#[track_caller]
fn check(bytes: &[u8], variants: &[&str], problems: &[(u64, ProblemCode)]) -> ReadFile {
    let file = read(bytes);
    let found: Vec<_> = file.catalogue.variants().map(|one| format!("{} {}", one.sku_code, one.price.0)).collect();
    assert_eq!(found, variants.iter().map(|variant| format!("{variant} CNY")).collect::<Vec<_>>());
    assert_eq!(file.problems.kept.iter().map(|problem| (problem.row, problem.code)).collect::<Vec<_>>(), problems);
    file
}

#[track_caller]
fn check_refused(bytes: &[u8], cause: &str) {
    let error = read_bytes(bytes, &ImportAnswers::default()).map(|file| file.rows).unwrap_err().to_string();
    assert!(error.contains(cause), "{error}");
}

fn cells(bytes: &[u8], row: u64) -> Vec<String> {
    let mut picked = pick_rows(&|| Ok(Box::new(bytes)), TextEncoding::UTF_8, &BTreeSet::from([row])).unwrap();
    picked.rows.remove(&row).unwrap()
}

#[test]
fn every_sheet_is_imported_or_named() {
    assert_eq!(read(&sample("three-sheets.xlsx")).catalogue.products.len(), 6);
    let sheets = [
        ("name='Old' state='hidden'", rows(&[HEADER, "X|Old|1"])),
        ("name='Cups'", rows(&[HEADER, "A|Cup|5"])),
        ("name='Notes'", rows(&["Call the supplier"])),
        ("name='Jugs'", rows(&["Our jugs", "price|SKU|Name", "7|B|Jug", "dear|C|Pot"])),
    ];
    let bytes = archive(&workbook_parts(&sheets.each_ref().map(|(name, xml)| (*name, xml.as_str())), ""));
    let left_out = (1, ProblemCode::SheetLeftOut);
    let problems = [left_out, left_out, (3, ProblemCode::SheetJoined), (6, ProblemCode::InvalidAmount)];
    let file = check(&bytes, &["A 5.00", "B 7.00"], &problems);
    let named: Vec<_> = file.problems.kept.iter().map(|problem| (problem.value.as_str(), problem.line)).collect();
    assert_eq!(named, [("Old", 1), ("Notes", 1), ("Jugs", 1), ("dear", 4)]);
    assert_eq!(cells(&bytes, 6), ["C", "Pot", "dear"]);
}

#[test]
fn cells_are_read_as_they_show() {
    let zeros = cells(&sample("zeros-by-format.xlsx"), 2);
    assert!(["000458", "012345678905"].iter().all(|code| zeros.iter().any(|cell| cell == code)), "{zeros:?}");
    let prices = ["F-1 9.90", "F-2 19.90", "F-3 11.90"];
    check(&sample("prices-by-formula.xlsx"), &prices, &[(2, ProblemCode::RoundedByFormat)]);
    let japanese = "<c t='inlineStr'><is><t>茶</t><rPh><t>チャ</t></rPh></is></c>";
    let row = format!("<c s='2'><v>458</v></c>|{japanese}|5|<c s='1'><v>44935</v></c>");
    assert_eq!(cells(&workbook(&rows(&[HEADER, &row]), ""), 2), ["000458", "茶", "5", "2027-01-10"]);
}

#[test]
fn a_formula_without_a_result_is_a_problem() {
    check(&sample("error-cells.xlsx"), &[], &[(3, ProblemCode::CellError)]);
    check(&workbook(&rows(&[HEADER, "A|Cup|<c><f>1+1</f><v/></c>"]), ""), &[], &[(2, ProblemCode::CellError)]);
    check(b"SKU,Name,Price,Margin\nA,#REF!,5,\nB,Jug,7,#DIV/0!\n", &["B 7.00"], &[(2, ProblemCode::CellError)]);
}

#[test]
fn merged_and_hidden_cells_are_imported() {
    let socks = read(&sample("merged-cells.xlsx"));
    let products: Vec<_> = socks.catalogue.products().map(|one| (one.title, one.variants.len())).collect();
    assert_eq!((products, socks.problems.errors), (vec![("Wool sock".to_owned(), 3)], 0));
    let table = rows(&["Prices", HEADER, "A|Cup|5", "B|Jug|99"])
        .replace("<row><c t='inlineStr'><is><t>B", "<row hidden='1'><c t='inlineStr'><is><t>B");
    let merged = "<mergeCell ref='A1:C1'/><mergeCell ref='C3:C4'/><mergeCell ref='F3:F1048576'/>";
    let bytes = workbook(&format!("<col min='1' max='1' hidden='1'/>{table}{merged}"), "");
    let problems = [(1, ProblemCode::HiddenCells), (3, ProblemCode::MergedNumber), (4, ProblemCode::HiddenCells)];
    check(&bytes, &["A 5.00", "B 5.00"], &problems);
}

#[test]
fn an_archive_with_one_table_is_imported() {
    assert!(!read(&sample("csv-in-a-zip.zip")).catalogue.products.is_empty());
    let sheet = workbook(&rows(&[HEADER, "A|Cup|5.50"]), "");
    let of_a_mac = archive(&[("a.csv", TABLE), ("__MACOSX/._a.csv", ""), (".DS_Store", "")]);
    for bytes in [gzip(TABLE), gzip(&sheet), archive(&[("a.xlsx", &sheet)]), of_a_mac] {
        check(&bytes, &["A 5.50"], &[]);
    }
    check(&archive(&[("cup.jpg", ""), ("a.CSV", TABLE)]), &["A 5.50"], &[(1, ProblemCode::FileLeftOut)]);
    check_refused(&archive(&[("a.csv", TABLE), ("b.csv", TABLE)]), "several tables (a.csv, b.csv)");
    check_refused(&gzip(gzip(TABLE)), "an archive in an archive");
    check_refused(gzip(TABLE).split_last().unwrap().1, "incomplete or damaged");
    let mut changed = archive(&[("a.csv", TABLE)]);
    let price = changed.windows(4).position(|bytes| bytes == b"5.50").unwrap();
    changed[price] = b'1';
    check_refused(&changed, "incomplete or damaged");
}

#[test]
fn lines_of_json_are_a_table() {
    let file = check(LINES.as_bytes(), &["007 5.50", "12345678901234567890123 7.00"], &[]);
    assert_eq!((file.rows, file.header_row, file.ignored_columns), (2, None, vec!["x".to_owned()]));
    check_refused(format!("{LINES}{{\"sku\":[1]}}").as_bytes(), "line 4 is not one JSON object");
}

#[test]
fn other_files_are_called_by_their_names() {
    let wide_page: Vec<u8> = "\u{feff}<meta charset=x><table>".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (bytes, name) in [
        (sample("excel-2003.xml"), "Excel 2003 XML"),
        (archive(&[("mimetype", "application/vnd.oasis.opendocument.spreadsheet")]), "ODS"),
        (archive(&[("word/document.xml", "")]), "Word"),
        (archive(&[("Index/Document.iwa", "")]), "Numbers"),
        (archive(&[("xl/workbook.bin", "")]), "XLSB"),
        (archive(&[("a.pdf", "%PDF-1.7")]), "a PDF"),
        (archive(&[("a.jpg", ""), ("b.jpg", "")]), "without a CSV or XLSX"),
        (wide_page, "web page"),
        (b"<?xml version='1.0'?><products><product/></products>".into(), "no product feed"),
        (b"{\n\"products\": []}".into(), "is JSON"),
        (b"[{}]".into(), "is JSON"),
        (b"\x89PNG\r\n".into(), "picture"),
        (b"7z\xbc\xaf\x27\x1c".into(), "7z"),
        (b"Rar!\x1a\x07\0".into(), "RAR"),
    ] {
        check_refused(&bytes, name);
    }
}

#[test]
fn a_file_past_a_limit_is_refused() {
    let (long, cell) = ("x".repeat(1 << 20), "<c t='s'><v>0</v></c>");
    let merged = format!("<row>{cell}</row>{}<mergeCell ref='A1:A999'/>", rows(&["|1"; 200]));
    let mut claiming = sample("csv-in-a-zip.zip");
    let entry = claiming.windows(4).rposition(|bytes| bytes == b"PK\x01\x02").unwrap();
    claiming[entry + 27] = 0x7f;
    for (bytes, cause) in [
        (sample("one-text-in-many-cells.xlsx"), "MiB of text"),
        (workbook(&format!("<row>{}</row>", cell.repeat(4_000)), &long), "row 1 contains more than 4 MiB"),
        (workbook(&format!("<row>{cell}</row>").repeat(4_000), &long), "more than 128 MiB of text"),
        (workbook(&merged, &long), "more than 128 MiB of text"),
        (workbook("<row><c r='XFD1'><v>1</v></c></row>", ""), "4096 columns"),
        (workbook(&"<row><c r='FAA'><v>1</v></c></row>".repeat(40_000), ""), "more than 128 MiB of text"),
        (workbook("<row r='4000000000'/>", ""), "2000000 rows"),
        (workbook(&"<a>".repeat(400_000), ""), "nested too deeply"),
        (format!("<rss><item><![CDATA[{}", "<".repeat(5 << 20)).into(), "too long"),
        (format!("<rss><item><title>{}", format!("{long}&amp;").repeat(5)).into(), "more than 4 MiB"),
        (format!("{TABLE}{}", "x,".repeat(5_000)).into(), "4096 columns"),
        (format!("{TABLE}{}", "\n".repeat(4_000_000)).into(), "4000000 lines"),
        (format!("{{\"a\":{}", "[".repeat(1 << 20)).into(), "is JSON"),
        (gzip(&long).repeat(257), "larger than 256 MiB"),
        (claiming, "larger than 256 MiB"),
        ([b"PK\x03\x04".as_slice(), &b"PK\x01\x02".repeat(70_000)].concat(), "65535 files"),
    ] {
        check_refused(&bytes, cause);
    }
}

#[test]
fn what_rows_repeat_of_a_header_or_a_product_is_limited() {
    let long = "x".repeat(500_000);
    let file = read(format!("SKU,Stock: {long}\nA,1\n").as_bytes());
    assert!(file.catalogue.stock[0].location.as_ref().unwrap().len() < 500);

    let numbered = |count: usize, text: &dyn Fn(usize) -> String| (0..count).map(text).collect::<String>();
    let wide = |start: &str, name: &str, row: &str, count: usize| {
        let names = numbered(1_000, &|at| format!(",{}", name.replace('#', &at.to_string())));
        let rows = numbered(count, &|at| format!("{}{}\n", row.replace('#', &at.to_string()), ",1".repeat(1_000)));
        format!("{start}{names}\n{rows}")
    };
    let name = "x".repeat(350);
    for table in [
        wide("SKU", "Stock: L#", "A#", 500),
        wide("SKU,Name,Price", &format!("Stock: {name}#"), "A#,Cup,5", 400),
        wide("Handle,Option1 Value,SKU,COO", "L#", &format!("{long},,A#,CN"), 1),
        wide("Handle,Title,Variant Price", &format!("{name}# (product.metafields.a.b)"), "a#,Cup,5", 400),
        format!("title,price,num,skuProps,propAlias\nCup,5,1,{},1:2:{long}\n", "5:1:A:1:2;".repeat(300)),
        format!(
            "sku,product_type,configurable_variations,configurable_variation_labels\nA,configurable,\"sku=B{}\",a={long}\n",
            ",a=1".repeat(300)
        ),
    ] {
        check_refused(table.as_bytes(), "take more than 128 MiB");
    }
}

/// Small files of the formats that have no sample.
const SEEDS: [(&str, &str); 16] = [
    (
        "magento_products",
        "sku,store_view_code,product_type,name,price,special_price,qty,configurable_variations,configurable_variation_labels\n\
         S,,simple,Tee S,10.50,9,3,,\nT,,configurable,Tee,,,,\"sku=S,size=S|sku=M,size=M\",size=Size\nS,de,simple,,11,,,,\n",
    ),
    ("magento_stock", "sku,source_code,quantity\nS,north,9\n"),
    ("magento_prices", "sku,tier_price_customer_group,tier_price_qty,tier_price\nS,Trade,10,8.50\n"),
    (
        "medusa_products",
        "Product Handle,Product Title,Variant Sku,Option 1 Name,Option 1 Value,Price EUR,Price Asia [USD]\n\
         tea,Tea,S,size,small,10.50,9\ntea,Tea,L,size,large,20,\n",
    ),
    (
        "taobao_products",
        "title,price,num,skuProps,propAlias\n衬衫,99,15,99.00:5:A:1:2;3:4;109:10::1:5;3:4;,1:2:绿;1:5:蓝\n",
    ),
    (
        "wix_products",
        "handleId,fieldType,name,productImageUrl,collection,sku,price,surcharge,visible,discountMode,discountValue,inventory,\
         productOptionName1,productOptionType1,productOptionDescription1\n\
         a,Product,Cap,a.png,Hats;New,,20.0,,true,PERCENT,10.0,InStock,Colour,COLOR,#ff0000:Red;blue:Blue\n\
         a,Variant,,,,R,,-2.0,true,,,4,,,#ff0000:Red\nb,Product,Mat,,,M,9.0,,true,AMOUNT,1.5,3,Size,DROP_DOWN,S;M\n",
    ),
    (
        "squarespace_products",
        "Product ID [Non Editable],Product Type [Non Editable],Product URL,Title,SKU,Option Name 1,Option Value 1,Price,\
         Sale Price,On Sale,Stock,Categories,Visible,Hosted Image URLs\n\
         p,PHYSICAL,coat,Coat,S,Size,S,95.00,70.00,Yes,2,/wear/coats,Yes,\n,,,,M,Size,M,95.00,0.00,No,Unlimited,,,\n",
    ),
    (
        "etsy_listings",
        "TITLE,PRICE,CURRENCY_CODE,QUANTITY,TAGS,MATERIALS,IMAGE1,VARIATION 1 NAME,VARIATION 1 VALUES,VARIATION 2 NAME,\
         VARIATION 2 VALUES,SKU\nBowl,26.5,USD,7,new_year,Clay,,Diam&egrave;tre,\"S,M\",Colour,Red,\"B2,B1\"\n",
    ),
    (
        "bigcommerce_products",
        "Item,ID,Name,Type,SKU,Options,Inventory Tracking,Current Stock,Price,Sale Price,Categories,Is Visible,\
         Internal Image URL (Export),Image is Thumbnail,Image Sort Order\n\
         Product,1,Towel,physical,T,,variant,9,49.00,40.00,23,TRUE,,,\n\
         Variant,1,,,S,Type=Radio|Name=Size|Value=SType=Swatch|Name=Colour|Value=Red[#f00],,4,,,,,,,\n\
         Image,1,,,,,,,,,,,https://a.example/1,TRUE,0\n",
    ),
    (
        "prestashop_products",
        "Product ID;Image;Name;Reference;Category;Price (tax excl.);Price (tax incl.);Quantity\n1;;Mug;M;Home;11.90;14.28;30\n",
    ),
    (
        "prestashop_products",
        "ID;Active (0/1);Name;Price tax excluded;Reference #;Combinations: Product ID;\
         Combinations: Attribute (Name:Type:Position);Combinations: Value (Value:Position);Combinations: Impact on price\n\
         1;1;Rope;8.264463;R\n;;;;;1;Length:select:0,Colour:color:1;1,5 m:0,Red:1;-2.5\n",
    ),
    (
        "shopify_inventory",
        "Handle,Option1 Value,SKU,Location,On hand (current),On hand (new)\na,S,A,North,7,\na,S,A,South,3,\n",
    ),
    (
        "agora_products",
        "Product id,Title,Categories,Attributes,Option 1 value,SKU,Price,Currency,Stock,Stock by location,Limit per customer,\
         Bundle,Category schedule,Row type\na,Set,A > B,x=y,,A,5.00,EUR,9,\"N=7, S=1\",2,B=2,,\nb,Cup,,,,B,1.00,EUR,3,,,,,sku\n\
         c,,A,,,,,,,,,,2090-11-10T16:00:00.000Z=HIDDEN,category\n",
    ),
    (
        "agora_prices",
        "SKU,Price list,Minimum quantity,Price,Exported price,Currency,Customer levels,Ends at,List status,SKU id\n\
         A,GOLD,10,4.00,4.50,EUR,VIP,2090-01-01,ACTIVE,sku_00000000000000000000000001\n,NEXT,,,,EUR,,,PAUSED,\n",
    ),
    ("agora_stock", "SKU,Stock,Exported stock\nA,9,7\n"),
    ("spreadsheet", "SKU,Name,Price,Size,Stock: North,Stock at South\nA,Cup,5.50,S,1,2\nB,Cup,6,M,3,\n"),
];

/// Changes files by a sequence of numbers that is the same in each run.
struct Mutations(u64);

impl Mutations {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % end.max(1)
    }

    fn apply(&mut self, bytes: &[u8]) -> Vec<u8> {
        const PIECES: [&str; 12] =
            ["\"", "<", "\n", ",", "-", "0", ".", "e308", "4294967295", "18446744073709551615", "茶", "\0"];
        let mut bytes = bytes.to_vec();
        for _ in 0..=self.below(4) {
            let at = self.below(bytes.len());
            let end = (at + self.below(40)).min(bytes.len());
            match self.below(5) {
                0 => drop(bytes.drain(at..end)),
                1 => drop(bytes.splice(at..at, bytes[at..end].to_vec())),
                2 => drop(bytes.splice(at..at, PIECES[self.below(PIECES.len())].bytes())),
                3 => bytes[at..end].iter_mut().take(4).for_each(|byte| *byte = 0xff),
                _ => bytes[at..end].iter_mut().take(1).for_each(|byte| *byte = self.below(256) as u8),
            }
        }
        bytes
    }
}

#[test]
fn no_changed_file_causes_a_panic() {
    std::thread::scope(|scope| {
        for reader in 0..READERS {
            scope.spawn(move || read_changed_files(reader));
        }
    });
}

/// Makes the same changes for every reader, and reads those of this reader's rounds.
fn read_changed_files(reader: u64) {
    let names = [
        "shopify-products.csv",
        "woocommerce-products-german.csv",
        "google-merchant-feed.xml",
        "merged-cells.xlsx",
        "csv-in-a-zip.zip",
        "shopify-orders.csv",
        "shopify-customers.csv",
    ];
    let mut files = names.map(sample).to_vec();
    files.extend([crate::records::WOOCOMMERCE, crate::records::GERMAN, crate::records::PARCELS].map(Vec::from));
    for (format, table) in SEEDS {
        assert_eq!(read(table.as_bytes()).format, format);
        files.push(table.into());
    }
    let redirects: [Vec<u8>; 3] = [
        "Redirect from,Redirect to\n/a,/b?c=1\n\"/茶,1\",https://a.example/\n".into(),
        "{\"from\":\"/a\",\"to\":\"/b\"}\n".into(),
        workbook(&rows(&["from|to", "/a|/b"]), ""),
    ];
    files.extend([LINES.into(), gzip(TABLE), archive(&[("a.csv", TABLE)])]);
    files.push(archive(&crate::platforms::PRESTASHOP));
    let row = "<c r='A2' s='2'><v>458</v></c>|<c t='s'><v>0</v></c>|<c s='2'><v>1.5</v></c>|<c s='1'><v>44935</v></c>";
    let sheet = format!("<col min='1' max='2' hidden='1'/>{}<mergeCell ref='B2:B3'/>", rows(&[HEADER, row, "B||7"]));
    let parts = workbook_parts(&[("name='A'", &sheet), ("name='B'", &sheet)], "Cup");
    let mut mutations = Mutations(25);
    for round in 0..1_500_u64 {
        let changed_files: Vec<_> = files.iter().map(|file| mutations.apply(file)).collect();
        let changed_redirects = redirects.each_ref().map(|file| mutations.apply(file));
        if round % READERS != reader {
            continue;
        }

        // A checksum hides most changes of an archive from the readers of its files.
        let workbooks = (0..parts.len()).map(|changed| {
            let mut parts: Vec<_> = parts.iter().map(|(name, xml)| (*name, xml.as_bytes().to_vec())).collect();
            parts[changed].1 = Mutations(round * 7 + changed as u64).apply(&parts[changed].1);
            archive(&parts)
        });
        for bytes in changed_files.into_iter().chain(workbooks) {
            let _ = read_bytes(&bytes, &ImportAnswers::default());
        }
        for file in &changed_redirects {
            let _ = read_redirects(file, None);
        }
    }
}
