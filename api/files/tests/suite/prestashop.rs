//! Promise: the products of `PrestaShop` keep their discounts, and all their combinations arrive.
//! Numbers such as #12321 are reports in prestashop/prestashop.

use agora_files::{ProblemCode as Code, ReadFile, Visibility};

use crate::{
    containers::archive,
    platforms::{codes, read, variants},
};

const NET: &str = "Price tax excluded";
const DISCOUNT: &str =
    "On sale (0/1);Discount amount;Discount percent;Discount from (yyyy-mm-dd);Discount to (yyyy-mm-dd)";

/// `columns` are those after the reference.
fn table(columns: &str, rows: &str) -> String {
    format!("Product ID;Active (0/1);Name *;Reference #;{columns}\n{rows}\n")
}

fn alone(columns: &str, rows: &str) -> ReadFile {
    read(&table(columns, rows), "prestashop_products")
}

fn paired(products: &str, combinations: &str) -> ReadFile {
    let combinations = format!(
        "Product ID*;Attribute (Name:Type:Position)*;Value (Value:Position)*;Reference;Impact on price;Quantity;\
         Supplier reference\n{combinations}\n"
    );
    read(&archive(&[("products.csv", products), ("combinations.csv", &combinations)]), "prestashop_products")
}

fn cap_and_hat(combinations: &str) -> ReadFile {
    paired(&table(NET, "1;1;Cap;C;10\n2;1;Hat;H;20"), combinations)
}

/// Returns the rows and codes of the problems in columns whose names begin with `name`.
fn problems_in(file: &ReadFile, name: &str) -> Vec<(u64, Code)> {
    let found = file.problems.kept.iter().filter(|problem| problem.column.starts_with(name));
    found.map(|problem| (problem.row, problem.code)).collect()
}

#[test]
fn products_are_active_only_with_their_tax_and_their_combinations() {
    let statuses = |file: &ReadFile| -> Vec<bool> {
        file.catalogue.products().map(|product| product.status == Visibility::Active).collect()
    };
    let rows = "1;1;A;A;10;1;both\n2;0;B;B;10;1;both\n3;1;C;C;10;0;both\n4;1;D;D;10;1;none";
    let columns = |price: &str| format!("{price};Available for order (0 = No, 1 = Yes);Visibility");
    let with = |price: &str| paired(&table(&columns(price), rows), "1;Size:select:0;S:0;S;0;1;");
    assert_eq!(statuses(&with("Price tax included")), [true, false, false, false]);
    assert_eq!(statuses(&alone(&columns("Price tax included"), rows)), [false; 4]);
    let net = with(NET);
    assert_eq!(statuses(&net), [false; 4]);
    assert_eq!(problems_in(&net, NET), [(2, Code::NetPrices)]);
}

/// #30859, #12867
#[test]
fn discounts_become_sale_prices_with_their_days() {
    let file = alone(
        &format!("Price tax included;{DISCOUNT}"),
        "1;1;A;A;20;0;;12,5;2030-01-01;2030-01-31 23:59:59\n\
         2;1;B;B;20;1;2,50;;0000-00-00 00:00:00;0000-00-00\n\
         3;1;C;C;20;0;0;0;;\n\
         4;1;D;D;20;1;3;50 %;;\n\
         5;1;E;E;20;1;;;;",
    );
    assert_eq!(
        variants(&file),
        ["A [] 2000 0 sale 1750", "B [] 2000 0 sale 1750", "C [] 2000 0", "D [] 2000 0 sale 1700", "E [] 2000 0"]
    );
    let sales: Vec<_> = file.catalogue.variants().filter_map(|variant| variant.sale).collect();
    let days: Vec<_> = sales.iter().map(|sale| (sale.from.as_deref(), sale.until.as_deref())).collect();
    assert_eq!(days, [(Some("2030-01-01"), Some("2030-01-31")), (None, None), (None, None)]);
    assert_eq!(codes(&file)[2..], [(5, Code::NotSupported), (6, Code::NotSupported)]);
    assert_eq!(file.ignored_columns, ["Active (0/1)"]);
}

#[test]
fn a_doubtful_discount_is_reported_and_the_product_keeps_its_price() {
    for (discount, code) in [
        (";101;;", Code::InvalidAmount),
        (";100;;", Code::InvalidAmount),
        ("-2;;;", Code::InvalidAmount),
        ("21;;;", Code::InvalidAmount),
        ("some;10;;", Code::InvalidAmount),
        (";10;;3/4/2030", Code::InvalidDate),
        (";10;2030-02-01;2030-01-01", Code::InvalidDate),
    ] {
        let file = alone(&format!("Price tax included;{DISCOUNT}"), &format!("1;1;A;A;20;1;{discount}"));
        assert_eq!(variants(&file), ["A [] 2000 0"], "{discount}");
        assert_eq!(problems_in(&file, "Discount"), [(2, code)], "{discount}");
    }
}

#[test]
fn combinations_get_the_discount_of_their_product_without_its_tax() {
    for (cells, expected, warnings) in [
        (";1;;10;;", [900, 1351], 0),
        ("12.0048;1;1.20;;;", [900, 1401], 0),
        (";1;1.20;10;;", [900, 1351], 1),
        (";1;1.20;;;", [880, 1381], 1),
    ] {
        let products = table(&format!("{NET};Price tax included;{DISCOUNT}"), &format!("1;1;Cap;C;10.004;{cells}"));
        let file = paired(&products, "1;Size:select:0;S:0;S;0;1;\n1;Size:select:0;L:1;L;5.004;1;");
        let sales: Vec<_> = file.catalogue.variants().map(|one| one.sale.as_ref().unwrap().price.0.minor).collect();
        assert_eq!((sales, problems_in(&file, "Discount").len()), (expected.to_vec(), warnings), "{cells}");
    }
}

/// #12321
#[test]
fn combinations_with_a_shared_or_no_reference_get_stable_codes() {
    let hats = "2;Size:select:0;S:0;X;0;3;\n2;Size:select:0;L:1;X;0;4;\n2;Size:select:0;M:2;;0;5;";
    let file = cap_and_hat(&format!("1;Size:select:0;S:0;X;0;1;\n{hats}"));
    let found = variants(&file);
    assert_eq!((found.len(), &*found[0], &*found[3], file.problems.errors), (4, "X [S] 1000 1", "2-m [M] 2000 5", 0));
    let warnings = file.problems.kept.iter().filter(|problem| problem.code == Code::DuplicateSku);
    let messages: Vec<_> = warnings.map(|problem| problem.message.clone()).collect();
    let renamed = &file.catalogue.products[1].unpack().variants[..2];
    let expected = renamed.iter().map(|variant| format!("row 5 has the same SKU: {} is used", variant.sku_code));
    assert_eq!(messages, expected.collect::<Vec<_>>());
    let later = cap_and_hat(&format!("1;Size:select:0;S:0;X;0;1;\n1;Size:select:0;L:1;X;0;2;\n{hats}"));
    assert_eq!(variants(&later)[2..], found[1..]);
}

#[test]
fn a_repeated_row_is_no_second_product_or_variant() {
    let file = alone(NET, "1;1;Cap;X;10\n2;1;Hat;X;20\n1;1;Cap;X;10\n2;1;Hat;X;20");
    assert_eq!((file.catalogue.products.len(), file.problems.errors), (2, 2));
    let file = cap_and_hat("1;Size:select:0;S:0;X;0;1;\n2;Size:select:0;S:0;X;0;1;\n2;Size:select:0;S:0;X;0;1;");
    assert_eq!((variants(&file).len(), file.problems.errors), (2, 1));
}

/// #25722, #17604, #41146
#[test]
fn values_keep_their_signs_and_their_attributes() {
    for (names, values, expected) in [
        ("Size:select:0|Bore:select:1|Length:select:2", "000:0|1,4:1|284,5:2", "000/1,4/284,5"),
        ("Ratio:select:0,Mark:select:1", "16:9:0,a===b:1", "16:9/a===b"),
        ("Kind:select:0|Supply:select:1", "Smart|~20..40/=20..60 V", "Smart/~20..40/=20..60 V"),
    ] {
        let file = cap_and_hat(&format!("1;{names};{values};X;0;1;"));
        assert_eq!(variants(&file)[0], format!("X [{expected}] 1000 1"));
    }
}

/// #18816, #33916, #37612, #17470
#[test]
fn every_combination_has_its_stock_and_price_or_is_reported() {
    let file = cap_and_hat(
        "1;Size:select:0;S:0;CS;0;7;SUP-1\n2;Size:select:0;S:0;HS;1.5;8;SUP-1\n1;Size:select:0;L:1;CL;2;9;\n2;;;HL;3;1;",
    );
    assert_eq!(variants(&file), ["CS [S] 1000 7", "CL [L] 1200 9", "HS [S] 2150 8"]);
    assert_eq!(problems_in(&file, "Combinations"), [(8, Code::MissingValue)]);
}

/// #9764, #12789, #34967
#[test]
fn columns_of_other_versions_are_found_by_name() {
    let file = read(
        "ID;Active (0/1);Name*;Price tax excluded;Price tax included;Cost price;Discount percent;Discount to (yyy-mm-dd);\
         Reference #;Delivery time of in-stock products:;Quantity\n1;1;Cap;10;12;4;25;2030-01-31;C;3 days;6\n",
        "prestashop_products",
    );
    assert_eq!(variants(&file), ["C [] 1200 6 sale 900"]);
    assert_eq!(
        file.catalogue.products[0].unpack().variants[0].sale.as_ref().unwrap().until.as_deref(),
        Some("2030-01-31")
    );
}
