//! Promise: what a cell says about goods reaches the request that creates them, or is reported.

use agora_files::{
    ImportAnswers, ProblemCode, ReadFile,
    export::{ProductFile, ProductLayout},
    read_bytes,
};
use agora_tables::TableFormat;
use serde_json::{Value, json};

fn read(bytes: impl AsRef<[u8]>) -> ReadFile {
    let answers = ImportAnswers { currency: Some("CNY".parse().unwrap()), ..ImportAnswers::default() };
    read_bytes(bytes.as_ref(), &answers).unwrap()
}

fn sample(name: &str) -> ReadFile {
    read(std::fs::read(format!("{}/tests/files/cells/{name}.csv", env!("CARGO_MANIFEST_DIR"))).unwrap())
}

fn codes(file: &ReadFile) -> Vec<(u64, ProblemCode)> {
    file.problems.kept.iter().map(|problem| (problem.row, problem.code)).collect()
}

/// Returns a field of the request of each product, with null for a default.
fn products(file: &ReadFile, field: &str) -> Value {
    file.catalogue.products().map(|product| product.request(&[]).body[field].clone()).collect()
}

/// Returns a field of each variant in the requests, with null for a default.
fn variants(file: &ReadFile, field: &str) -> Value {
    let lists = products(file, "variants");
    let all = lists.as_array().unwrap().iter().flat_map(|list| list.as_array().unwrap());
    all.map(|variant| variant[field].clone()).collect()
}

fn prices(file: &ReadFile) -> Vec<String> {
    file.catalogue.variants().map(|variant| variant.price.0.to_string()).collect()
}

#[test]
fn uncounted_stock_and_backorders_arrive_from_every_format() {
    for file in [
        sample("shopify-not-tracked"),
        read(
            "Type,SKU,Name,In stock?,Stock,Backorders allowed?,Regular price\n\
             simple,A,A,1,,0,5\n\
             simple,B,B,0,0,notify,5\n\
             simple,C,C,0,,0,5\n",
        ),
        read(
            "Type,SKU,Name,In stock?,Stock,Backorders allowed?,Regular price\n\
             simple,A,A,,,,5\n\
             simple,B,B,backorder,,0,5\n\
             simple,C,C,1,0,0,5\n",
        ),
        read(
            "sku,product_type,name,price,qty,manage_stock,use_config_manage_stock,allow_backorders\n\
             A,simple,A,5,0,0,0,0\n\
             B,simple,B,5,0,1,0,2\n\
             C,simple,C,5,0,0,1,0\n",
        ),
        read(
            "Product Handle,Product Title,Variant Sku,Variant Price CNY,Variant Manage Inventory,Variant Allow Backorder\n\
             a,A,A,5,FALSCH,\n\
             b,B,B,5,true,WAHR\n\
             c,C,C,5,,\n",
        ),
        read("id,title,price,availability\nA,A,5 CNY,in stock\nB,B,5 CNY,preorder\nC,C,5 CNY,out_of_stock\n"),
    ] {
        assert_eq!(variants(&file, "counts_stock"), json!([false, null, null]), "{}", file.format);
        assert_eq!(variants(&file, "can_backorder"), json!([null, true, null]), "{}", file.format);
        assert_eq!(codes(&file), []);
    }
}

#[test]
fn stock_that_cannot_be_read_is_not_unlimited() {
    let file = read("Type,SKU,Name,In stock?,Stock,Regular price\nsimple,A,A,NULL,outofstock,5\nsimple,B,B,maybe,,5\n");
    assert_eq!(variants(&file, "counts_stock"), json!([null, null]));
    assert_eq!(
        codes(&file),
        [(2, ProblemCode::InvalidNumber), (2, ProblemCode::UnknownWord), (3, ProblemCode::UnknownWord)]
    );
}

const GOODS: &str = "\
Type,SKU,Name,Published,Visibility in catalog,Tax status,Tax class,In stock?,Stock,Regular price,Images,Parent,Attribute 1 name,Attribute 1 value(s),Attribute 2 name,Attribute 2 value(s)
\"simple, downloadable, virtual\",SONG,Song,1,hidden,none,,1,,3,,,,,,
variable,CAP,Cap,1,visible,taxable,reduced-rate,1,,,https://a.example/cap.png,,Colour,\"Red, Blue\",Size,\"S, M\"
variation,CAP-R,,1,visible,taxable,parent,1,,9,https://a.example/red.png,CAP,Colour,Red,Size,
variation,CAP-RM,,0,visible,taxable,parent,backorder,,8,,CAP,Colour,Red,Size,M
variation,CAP-B,,1,visible,taxable,parent,1,,9,,CAP,Colour,Blue,Size,
";

#[test]
fn a_woocommerce_shop_without_counted_stock_arrives_buyable() {
    let file = read(GOODS);
    assert_eq!(variants(&file, "code"), json!(["SONG", "CAP-RM", "CAP-R-s", "CAP-B-s", "CAP-B-m"]));
    assert_eq!(variants(&file, "counts_stock"), json!([false, null, false, false, false]));
    assert_eq!(variants(&file, "needs_shipping"), json!([false, null, null, null, null]));
    assert_eq!(products(&file, "hidden"), json!([true, null]));
    assert_eq!(products(&file, "tax_class"), json!(["zero-rate", "reduced-rate"]));
    let cap = &file.catalogue.products[1].unpack();
    assert_eq!((cap.pictures.len(), cap.variants[1].picture.as_ref()), (2, cap.pictures.last()));
    assert_eq!(
        codes(&file),
        [(2, ProblemCode::NotSupported), (4, ProblemCode::AnyOption), (6, ProblemCode::AnyOption)]
    );
}

#[test]
fn the_export_keeps_how_goods_are_sold() {
    let mut file = read(GOODS);
    file.catalogue.products[1].open().hidden_categories = vec!["Staff > Hats, old".to_owned()];
    for format in [TableFormat::Csv { has_mark: true }, TableFormat::Xlsx] {
        let mut bytes = Vec::new();
        let mut export = ProductFile::begin(&mut bytes, format, ProductLayout::Agora).unwrap();
        file.catalogue.products().for_each(|product| export.write(&product).unwrap());
        export.finish().unwrap();
        let again = read(bytes);
        assert_eq!((again.catalogue.products.len(), codes(&again), again.ignored_columns.len()), (2, vec![], 0));
        for (old, new) in file.catalogue.products().zip(again.catalogue.products()) {
            assert_eq!((old.request(&[]), &old.hidden_categories), (new.request(&[]), &new.hidden_categories));
        }
        assert!(file.catalogue.variants().zip(again.catalogue.variants()).all(|(old, new)| old.picture == new.picture));
    }
}

#[test]
fn shopify_goods_keep_their_shipping_tax_and_visibility() {
    let file = read(
        "Handle,Title,Status,Published,Variant SKU,Variant Price,Variant Requires Shipping,Variant Taxable\n\
         a,A,unlisted,TRUE,A,5,FALSE,FALSE\n\
         b,B,active,TRUE,B,5,TRUE,TRUE\n",
    );
    assert_eq!(
        (products(&file, "status"), products(&file, "hidden")),
        (json!(["ACTIVE", "ACTIVE"]), json!([true, null]))
    );
    assert_eq!(products(&file, "tax_class"), json!(["zero-rate", null]));
    assert_eq!(variants(&file, "needs_shipping"), json!([false, null]));
}

#[test]
fn shopify_variants_keep_their_pictures() {
    let file = read(
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Image Src,Variant Image\n\
         a,A,Size,S,S,5,https://a.example/1,\n\
         a,,,M,M,5,,https://a.example/2\n",
    );
    let product = &file.catalogue.products[0].unpack();
    assert_eq!(product.pictures, ["https://a.example/1", "https://a.example/2"]);
    assert_eq!((&product.variants[0].picture, product.variants[1].picture.as_ref()), (&None, product.pictures.last()));
}

#[test]
fn shopify_types_are_the_categories_of_a_file_without_others() {
    for (cells, expected, problems) in [
        ("Cups,Home > Cups,", "Cups", 1),
        (",Home > Cups,", "Home > Cups", 1),
        ("Cups,,Kitchen", "Kitchen", 0),
        (",Uncategorized,", "", 0),
    ] {
        let file =
            read(format!("Handle,Title,Variant SKU,Variant Price,Type,Product Category,Categories\na,A,A,5,{cells}\n"));
        assert_eq!(file.catalogue.products[0].unpack().categories.concat(), expected);
        assert_eq!(codes(&file), vec![(2, ProblemCode::TypeAsCategory); problems]);
    }
}

#[test]
fn variations_inherit_their_weight_and_can_be_switched_off() {
    let file = sample("woocommerce-variations");
    assert_eq!(variants(&file, "sellable"), json!([null, false, null]));
    assert_eq!(variants(&file, "weight_g"), json!([400, 400, 500]));
    // The variations of a draft are exported as drafts, although they are switched on.
    let draft = read(
        "Type,SKU,Name,Published,Regular price,Parent\nvariable,A,A,'-1,,\nvariation,A-1,,'-1,5,A\nvariable,B,B,1,,\n",
    );
    assert_eq!((variants(&draft, "sellable"), products(&draft, "status")), (json!([null]), json!(["DRAFT"])));
    assert_eq!(codes(&draft), [(4, ProblemCode::MissingPrice)]);
}

#[test]
fn a_sale_has_its_days_or_is_left_out() {
    let file = sample("woocommerce-chinese-sale");
    assert_eq!(
        file.catalogue.products[0].unpack().variants[0].sale.as_ref().unwrap().until.as_deref(),
        Some("2025-11-11")
    );
    let file = read("Type,SKU,Name,Fim da promoção,Sale price,Regular price\nsimple,A,A,2025-11-11 0:00:00,4,5\n");
    assert_eq!(
        (&file.catalogue.products[0].unpack().variants[0].sale, codes(&file)),
        (&None, vec![(2, ProblemCode::InvalidDate)])
    );
}

#[test]
fn a_currency_that_is_not_understood_never_becomes_the_default() {
    assert_eq!(prices(&sample("currency-words")), ["100.00 CNY", "100.00 EUR"]);
    let file = read("SKU,Name,Price,Currency\nA,A,5,Taler\nB,B,5,$\nC,C,$5,\nD,D,5,美元\nE,E,5,Euro\nF,F,5,XYZ\n");
    assert_eq!(prices(&file), ["5.00 USD", "5.00 EUR"]);
    assert_eq!(file.problems.errors, 4);
    assert_eq!(prices(&sample("price-with-a-dash")), ["12.00 CNY", "9.90 CNY"]);
}

#[test]
fn texts_arrive_as_the_previous_shop_showed_them() {
    let file = sample("woocommerce-html");
    assert_eq!(products(&file, "title")[0], "Salt & pepper mill");
    assert_eq!(file.catalogue.products[0].unpack().categories, ["Kitchen & Table"]);
    let texts = json!([
        "**Küchenmühle** für große Körner\n\nCafé size\nHand wash",
        "| Size | Length |\n| --- | --- |\n| 1 | 85 |\n| 2 | 95 |"
    ]);
    assert_eq!(products(&file, "description"), texts);
    let text = products(&sample("control-character"), "description")[0].as_str().unwrap().to_owned();
    assert!(text.ends_with("bell.") && !text.contains(char::is_control), "{text:?}");
}

#[test]
fn a_tax_class_that_the_shop_lacks_is_reported() {
    let mut file = sample("woocommerce-tax-class");
    assert_eq!(products(&file, "tax_class"), json!(["reduced-rate"]));
    file.catalogue.check_tax_classes(&mut file.problems, |class| class != "reduced-rate");
    assert_eq!(codes(&file), []);
    file.catalogue.check_tax_classes(&mut file.problems, |_| true);
    assert_eq!(codes(&file), [(2, ProblemCode::UnknownTaxClass)]);
}

#[test]
fn the_unit_in_a_cell_counts_before_that_of_its_column() {
    assert_eq!(variants(&sample("weight-with-unit"), "weight_g"), json!([500, 5_000]));
    let file = read("SKU,Name,Price,Weight (kg)\nA,A,5.00,1.5 LBS.\nB,B,5,2 stone\nC,C,5,5000\nD,D,5,250克\n");
    assert_eq!(variants(&file, "weight_g"), json!([680, null, null, 250]));
    assert_eq!(codes(&file), [(3, ProblemCode::InvalidNumber), (4, ProblemCode::InvalidNumber)]);
}

#[test]
fn categories_and_tags_without_room_are_named() {
    let file = sample("eight-categories");
    assert_eq!(
        (file.catalogue.products[0].unpack().categories.len(), file.problems.kept[0].value.as_str()),
        (6, "Christmas, Birthday")
    );
    let tags: Vec<String> = (0..=50).map(|number| format!("t{number}")).collect();
    let file = read(format!("SKU,Name,Price,Tags\nA,A,5,\"t0,{}\"\n", tags.join(",")));
    assert_eq!((codes(&file), file.problems.kept[0].value.as_str()), (vec![(2, ProblemCode::TooManyValues)], "t50"));
}

#[test]
fn a_status_is_understood_or_reported() {
    assert_eq!(products(&sample("status-words"), "status"), json!(["ACTIVE", "ACTIVE", "ACTIVE"]));
    assert_eq!(products(&sample("woocommerce-saved-by-a-script"), "status"), json!(["ACTIVE"]));
    let file = read("SKU,Name,Price,Status\nA,A,5,soon\n");
    assert_eq!((products(&file, "status"), codes(&file)), (json!(["DRAFT"]), vec![(2, ProblemCode::UnknownWord)]));
}

#[test]
fn variants_with_like_codes_get_different_ones() {
    let file = sample("shopify-codes");
    let found: Vec<String> = file.catalogue.variants().map(|variant| variant.sku_code).collect();
    assert_eq!(found, ["battery-a", "battery-a-a87e05", "TEE", "TEE-235475"]);
    assert_eq!((file.problems.errors, file.problems.warnings), (0, 3));
}

#[test]
fn stock_is_counted_unless_a_column_says_otherwise() {
    for table in [
        "Handle,Title,Variant SKU,Variant Price\na,A,A,5\n",
        "Handle,Title,Variant SKU,Variant Price,Variant Inventory Qty\na,A,A,5,\n",
        "Type,SKU,Name,Regular price\nsimple,A,A,5\n",
        "Type,SKU,Name,In stock?,Estoque,Regular price\nsimple,A,A,1,3,5\n",
        "Type,SKU,Name,Em estoque?,Stock,Regular price\nsimple,A,A,0,,5\n",
        "id,title,price,item_group_id\nA,A,5 CNY,\n",
        "id,title,price,availability\nA,A,5 CNY,\n",
    ] {
        let file = read(table);
        assert_eq!((variants(&file, "counts_stock"), codes(&file)), (json!([null]), vec![]), "{table}");
    }
}

#[test]
fn long_options_are_not_copied_without_bound() {
    let sizes: Vec<String> = (0..50).map(|size| size.to_string()).collect();
    let (sizes, long) = (sizes.join(","), "x".repeat(30_000));
    let mut table = "Type,SKU,Name,In stock?,Stock,Regular price,Parent,Attribute 1 name,Attribute 1 value(s),\
                     Attribute 2 name,Attribute 2 value(s)\n"
        .to_owned();
    table.extend((0..50).map(|at| {
        format!("variable,P{at},P,1,,,,Size,\"{sizes}\",,\nvariation,V{at},,1,,5,P{at},Size,,Text,{long}\n")
    }));
    let file = read(table);
    let sizes = [0, 49].map(|at| file.catalogue.products[at].unpack().variants.len());
    assert_eq!(sizes, [50, 1]);
}
