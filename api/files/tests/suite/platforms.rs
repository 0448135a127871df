//! Promise: the exports of Wix, Squarespace, Etsy, `BigCommerce` and `PrestaShop` arrive as they were sold,
//! and what they leave open is reported.

use std::fmt::Write;

use agora_files::{ImportAnswers, ProblemCode, ReadFile, Visibility, read_bytes};

use crate::containers::{archive, rows, workbook_parts};

pub fn read(text: &(impl AsRef<[u8]> + ?Sized), format: &str) -> ReadFile {
    let answers = ImportAnswers { currency: Some("EUR".parse().unwrap()), ..ImportAnswers::default() };
    let file = read_bytes(text.as_ref(), &answers).unwrap();
    assert_eq!(file.format, format);
    file
}

pub fn codes(file: &ReadFile) -> Vec<(u64, ProblemCode)> {
    file.problems.kept.iter().map(|problem| (problem.row, problem.code)).collect()
}

/// Returns code, options, price, units and what is unusual of each variant.
pub fn variants(file: &ReadFile) -> Vec<String> {
    let all = file.catalogue.variants().map(|variant| {
        let units = if variant.is_tracked { variant.on_hand.unwrap_or(0).to_string() } else { "uncounted".to_owned() };
        let mut text =
            format!("{} [{}] {} {units}", variant.sku_code, variant.options.join("/"), variant.price.0.minor);
        for (name, price) in [("sale", variant.sale.as_ref().map(|sale| sale.price)), ("was", variant.compare_at)] {
            if let Some(price) = price {
                write!(text, " {name} {}", price.0.minor).unwrap();
            }
        }
        let marks = [
            (" off", !variant.sellable),
            (" unshipped", !variant.needs_shipping),
            (" backorder", variant.can_backorder),
        ];
        text.extend(marks.iter().filter(|(_, is_set)| *is_set).map(|(mark, _)| *mark));
        text
    });
    all.collect()
}

#[test]
fn squarespace_variants_follow_their_product() {
    let file = read(
        "Product ID [Non Editable],Product Type [Non Editable],Product URL,Title,SKU,Option Name 1,Option Value 1,\
         Price,Sale Price,On Sale,Stock,Categories,Visible,Hosted Image URLs\n\
         ,,,,LOST,Size,L,5.00,0.00,No,1,,,\n\
         p1,PHYSICAL,rain-coat,Rain coat,COAT-S,Size,S,95.00,70.00,No,2,\"/wear/coats, /new\",Yes,https://a.example/1 https://a.example/2\n\
         ,,,,COAT-M,Size,M,95.00,80.00,Yes,3,,,\n\
         p2,SERVICE,waxing,Waxing,WAX,,,20.00,0.00,No,Unlimited,,No,\n",
        "squarespace_products",
    );
    assert_eq!(
        variants(&file),
        ["COAT-S [S] 9500 2", "COAT-M [M] 9500 3 sale 8000", "WAX [] 2000 uncounted unshipped"]
    );
    let [coat, waxing] = &file.catalogue.products().collect::<Vec<_>>()[..] else { panic!() };
    assert_eq!((coat.status, waxing.status, coat.pictures.len()), (Visibility::Active, Visibility::Draft, 2));
    assert_eq!(coat.options, ["Size"]);
    assert_eq!(coat.categories, ["wear > coats", "new"]);
    assert_eq!(codes(&file), [(2, ProblemCode::OrphanRow)]);
}

#[test]
fn wix_variants_have_surcharges_and_the_discount_of_their_product() {
    let file = read(
        "handleId,fieldType,name,productImageUrl,collection,sku,price,surcharge,visible,discountMode,discountValue,\
         inventory,productOptionName1,productOptionType1,productOptionDescription1,customTextField1\n\
         a,Variant,,,,CAP-R,,-2.0,true,,,4,,,#ff0000:Red,\n\
         a,Product,Cap,1_a~mv2.png,Hats;New,,20.0,,true,PERCENT,10.0,InStock,Colour,COLOR,#ff0000:Red;blue:Blue,\n\
         b,Product,Mat,,,MAT,9.0,,false,AMOUNT,1.5,InStock,Ratio,DROP_DOWN,1:2;2:3,Your name\n\
         a,Variant,,,,CAP-B,,5.0,false,,,OutOfStock,,,blue:Blue,\n\
         a,Variant,,,,CAP-G,,-21.0,true,,,1,,,green:Green,\n",
        "wix_products",
    );
    assert_eq!(
        variants(&file),
        [
            "CAP-R [Red] 1800 4 sale 1620",
            "CAP-B [Blue] 2500 0 sale 2250 off",
            "MAT-1-2 [1:2] 900 uncounted sale 750",
            "MAT-2-3 [2:3] 900 uncounted sale 750"
        ]
    );
    let [cap, mat] = &file.catalogue.products().collect::<Vec<_>>()[..] else { panic!() };
    assert_eq!((cap.status, mat.status), (Visibility::Active, Visibility::Draft));
    assert_eq!(cap.pictures, ["https://static.wixstatic.com/media/1_a~mv2.png"]);
    assert_eq!(cap.categories, ["Hats", "New"]);
    assert_eq!(codes(&file), [(4, ProblemCode::MissingSku), (6, ProblemCode::InvalidAmount)]);
}

#[test]
fn the_new_catalogue_of_wix_has_rows_for_pictures() {
    let file = read(
        "handle,fieldType,name,visible,media,price,strikethroughPrice,inventory,preOrderEnabled,sku,\
         productOptionName1,productOptionType1,productOptionChoices1\n\
         a,PRODUCT,Bag,TRUE,,,,,,,Colour,SWATCH_CHOICES,#000000:black;#ffffff:white\n\
         a,VARIANT,,TRUE,,20,25,IN_STOCK,,BAG-B,Colour,SWATCH_CHOICES,black\n\
         a,VARIANT,,TRUE,,22,,0,TRUE,BAG-W,Colour,SWATCH_CHOICES,white\n\
         a,MEDIA,,,https://a.example/bag.png,,,,,,,,\n",
        "wix_products",
    );
    assert_eq!(variants(&file), ["BAG-B [black] 2000 uncounted was 2500", "BAG-W [white] 2200 0 backorder"]);
    assert_eq!(file.catalogue.products[0].unpack().pictures, ["https://a.example/bag.png"]);
    assert_eq!(codes(&file), []);
}

const ETSY: &str = "TITLE,PRICE,CURRENCY_CODE,QUANTITY,TAGS,MATERIALS,IMAGE1,VARIATION 1 NAME,VARIATION 1 VALUES,\
                    VARIATION 2 NAME,VARIATION 2 VALUES,SKU";

#[test]
fn etsy_does_not_say_which_variation_has_the_stock_and_the_sku() {
    let french = "TITRE,PRIX,CODE_DEVISE,QUANTITÉ,TAGS,MATÉRIAUX,IMAGE 1,NOM VARIATION 1,VALEURS VARIATION 1,\
                  NOM VARIATION 2,VALEURS VARIATION 2,RÉFÉRENCE";
    for header in [ETSY, french] {
        let rows = "Bowl,26.5,USD,7,new_year,Clay,https://a.example/1,Diam&egrave;tre,\"S,M\",Colour,Red,\"B2,B1\"\n\
                    Bowl,8,USD,3,,,,,,,,ONE\n";
        let file = read(&format!("{header}\n{rows}"), "etsy_listings");
        assert_eq!(variants(&file), ["bowl-s-red [S/Red] 2650 0", "bowl-m-red [M/Red] 2650 0", "ONE [] 800 3"]);
        let [first, second] = &file.catalogue.products().collect::<Vec<_>>()[..] else { panic!() };
        assert_ne!(first.external_id, second.external_id);
        assert_eq!(first.options, ["Diamètre", "Colour"]);
        assert_eq!((&*first.tags[0], first.pictures.len()), ("new year", 1));
        assert_eq!(first.variants[0].price.0.currency.as_str(), "USD");
        let expected =
            [ProblemCode::NotSupported, ProblemCode::CodeChanged, ProblemCode::MissingSku, ProblemCode::NotSupported];
        assert_eq!(codes(&file), expected.map(|code| (2, code)));
    }
}

#[test]
fn listings_may_share_a_sku() {
    let file = read(&format!("{ETSY}\nBowl,8,USD,3,,,,,,,,CLAY\nCup,5,USD,2,,,,,,,,CLAY\n"), "etsy_listings");
    assert!(variants(&file)[1].starts_with("CLAY-"));
    assert!(codes(&file).contains(&(3, ProblemCode::DuplicateSku)) && file.problems.errors == 0);
}

#[test]
fn combinations_of_choices_are_limited() {
    let values = (0..1_000).map(|number| number.to_string()).collect::<Vec<_>>().join(",");
    let file = read(&format!("{ETSY}\nRing,5,USD,0,,,,A,\"{values}\",B,\"{values}\",R\n"), "etsy_listings");
    assert_eq!(variants(&file).len(), 250);
    assert!(codes(&file).contains(&(2, ProblemCode::TextTooLong)));
}

#[test]
fn bigcommerce_variants_inherit_prices_but_not_units() {
    let file = read(
        "Item,ID,Name,Type,SKU,Options,Inventory Tracking,Current Stock,Price,Sale Price,Categories,Is Visible,\
         Internal Image URL (Export),Image is Thumbnail,Image Sort Order\n\
         Product,1,Towel,physical,T,,variant,9,49.00,40.00,23;18,TRUE,,,\n\
         Variant,1,,,T-S,Type=Rectangle|Name=Size|Value=SType=Swatch|Name=Colour|Value=Grey[#cccccc],,4,,,,,,,\n\
         Variant,2,,,T-L,Type=Swatch|Name=Colour|Value=Red[#ff0000]Type=Rectangle|Name=Size|Value=L,,5,59.00,,,,,,\n\
         Image,1,,,,,,,,,,,https://a.example/2,FALSE,0\n\
         Image,2,,,,,,,,,,,https://a.example/1,TRUE,1\n\
         Product,2,Guide,digital,G,,none,0,5.00,0.00,23,FALSE,,,\n\
         Product,3,Cup,physical,C,,product,6,7.00,0.00,,TRUE,,,\n\
         Variant,3,,,C-S,Type=Radio|Name=Size|Value=S,,0,,,,,,,\n\
         Variant,4,,,C-L,Type=Radio|Name=Size|Value=L,,0,,,,,,,\n",
        "bigcommerce_products",
    );
    assert_eq!(
        variants(&file),
        [
            "T-S [S/Grey] 4900 4 sale 4000",
            "T-L [L/Red] 5900 5",
            "G [] 500 uncounted unshipped",
            "C-S [S] 700 0",
            "C-L [L] 700 0"
        ]
    );
    assert_eq!(file.catalogue.products[0].unpack().pictures, ["https://a.example/1", "https://a.example/2"]);
    assert_eq!(codes(&file), [2, 4, 8].map(|row| (row, ProblemCode::NotSupported)));
}

/// prestashop/prestashop#41313
#[test]
fn the_status_of_prestashop_activates_nothing() {
    let file = read(
        "\"Product ID\";Image;Name;Reference;Category;\"Price (tax excl.)\";\"Price (tax incl.)\";Quantity;Status;Position\n\
         1;https://a.example/1.jpg;Mug;MUG;Home;11.900000;14.28;30;0;\n\
         2;;Print;PRINT;Art;29.000000;34.8;0;1;\n",
        "prestashop_products",
    );
    assert_eq!(variants(&file), ["MUG [] 1428 30", "PRINT [] 3480 0"]);
    assert!(file.catalogue.products().all(|product| product.status == Visibility::Draft));
    assert_eq!(codes(&file), [(2, ProblemCode::MissingVariants), (2, ProblemCode::NotSupported)]);
}

#[test]
fn the_import_layout_of_prestashop_says_that_combinations_are_missing() {
    let file = read(
        "Product ID;Active (0/1);Name *;Categories (x,y,z...);Price tax excluded;Reference #;EAN13;Quantity;Description\n\
         1;1;Mug;Home,Gifts;11.90;MUG;4006381333931;30;<p>Large</p>\n",
        "prestashop_products",
    );
    assert_eq!(variants(&file), ["MUG [] 1190 30"]);
    assert_eq!(file.catalogue.products[0].unpack().categories, ["Home", "Gifts"]);
    assert_eq!(codes(&file), [(2, ProblemCode::MissingVariants), (2, ProblemCode::NetPrices)]);
}

#[test]
fn prestashop_ids_become_no_categories_and_its_prices_are_shown_rounded() {
    let file = read(
        "Product ID;Active (0/1);Name *;Categories (x,y,z...);Price tax excluded;Reference #\n\
         1;1;Basin;13,Bath;306.476074;BASIN\n",
        "prestashop_products",
    );
    assert_eq!(file.catalogue.products[0].unpack().categories, ["Bath"]);
    assert!(file.problems.kept.iter().any(|problem| problem.value == "13,Bath"));
    let choices = || file.questions.iter().flat_map(|question| &question.options);
    let preview = |code: &str| choices().find(|choice| choice.value == code).unwrap().preview.clone();
    assert_eq!(preview("EUR"), "306.476074 is rounded to 306.48 EUR");
    assert_eq!(preview("JPY"), "306.476074 is rounded to 306 JPY");
}

pub const PRESTASHOP: [(&str, &str); 2] = [
    (
        "combinations.csv",
        "Product ID*;Attribute (Name:Type:Position)*;Value (Value:Position)*;Reference;Impact on price;Quantity;\
         Image position\n\
         1;Length:select:0, Colour:color:1;1,5 m:0, Red:1;ROPE-R;0;4;2\n\
         9;Size:select:0;S:0;LOST;0;1;\n\
         1;Colour:color:1~~Length:select:0;Blue:0~~3 m:1;ROPE-B;-1.004;5;\n\
         1;Length:select:0,Colour:color:1;5 m:2;HALF;0;1;\n\
         1;Length:select:0,Colour:color:1;5 m:2,Red:1;FREE;-9;1;\n",
    ),
    (
        "products.csv",
        "ID,Active (0/1),Name *,Price tax excluded,Reference #,Quantity,\"Image URLs (x,y,z...)\"\n\
         1,1,Rope,8.267,ROPE,9,\"https://a.example/1,https://a.example/2\"\n\
         2,1,Hook,2.50,HOOK,7,\n",
    ),
];

#[test]
fn prestashop_combinations_are_read_with_their_products() {
    let file = read(&archive(&PRESTASHOP), "prestashop_products");
    assert_eq!(variants(&file), ["ROPE-R [1,5 m/Red] 827 4", "ROPE-B [3 m/Blue] 726 5", "HOOK [] 250 7"]);
    let rope = &file.catalogue.products[0].unpack();
    assert_eq!(rope.options, ["Length", "Colour"]);
    assert_eq!(rope.variants[0].picture.as_deref(), Some("https://a.example/2"));
    assert_eq!(
        codes(&file),
        [
            (1, ProblemCode::SheetJoined),
            (2, ProblemCode::NetPrices),
            (2, ProblemCode::AmountTooPrecise),
            (4, ProblemCode::SheetJoined),
            (6, ProblemCode::OrphanRow),
            (8, ProblemCode::MissingValue),
            (9, ProblemCode::InvalidAmount)
        ]
    );
    let error = read_bytes(PRESTASHOP[0].1.as_bytes(), &ImportAnswers::default()).unwrap_err().to_string();
    assert!(error.contains("one ZIP file with the CSV file of the products"), "{error}");
}

/// prestashop/prestashop#25746, prestashop/prestashop#25733
#[test]
fn an_impact_without_tax_is_never_added_to_a_price_with_tax() {
    let combinations = rows(&[
        "Id del Producto|Atributo (Nombre:Tipo:Posicion)*|Valor (Valor:Posicion)*|Referencia|Impacto en el precio",
        "1|Talla:select:0|S:0|CAP-S|0",
        "1|Talla:select:0|L:1|CAP-L|5",
    ]);
    let with = |products: &[&str]| {
        let products = rows(products);
        let sheets = [("name='Sizes'", combinations.as_str()), ("name='Caps'", products.as_str())];
        read(&archive(&workbook_parts(&sheets, "")), "prestashop_products")
    };
    let both =
        with(&["Product ID|Image|Name|Reference|Category|Price (tax excl.)|Price (tax incl.)", "1||Cap|C|Hats|10|12"]);
    assert_eq!(variants(&both), ["CAP-S [S] 1000 0", "CAP-L [L] 1500 0"]);
    let gross = with(&["ID|Active (0/1)|Name|Reference #|Price tax included", "1|1|Cap|C|12"]);
    assert_eq!(variants(&gross), ["CAP-S [S] 1200 0"]);
    assert_eq!(
        codes(&gross),
        [(2, ProblemCode::NotSupported), (3, ProblemCode::SheetJoined), (5, ProblemCode::InvalidAmount)]
    );
}
