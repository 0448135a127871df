//! Promise: a table is read as what it is, with all its facts, and a row with an error changes nothing.

use agora_files::{
    ImportAnswers, ImportKind, ImportedStatus, ProblemCode as Code, QuestionId, ReadFile, Visibility, read_bytes,
};

use crate::{
    containers::{archive, rows, workbook_parts},
    platforms::{codes, variants},
    records::{open, read},
};

fn answered(bytes: impl AsRef<[u8]>, answers: ImportAnswers) -> ReadFile {
    read_bytes(bytes.as_ref(), &ImportAnswers { currency: "EUR".parse().ok(), ..answers }).unwrap()
}

#[test]
fn each_market_with_prices_has_a_question_about_its_currency() {
    let table = "Handle,Title,Variant SKU,Variant Price,Price / Sweden,Price / East Asia,Price / Mars\nring,Ring,R,80.00,949.00,12000,\n";
    assert_eq!(open(&read(table)), [QuestionId::Markets; 2]);

    let file = answered(
        table,
        ImportAnswers { markets: "sweden=sek,East Asia=JPY".parse().unwrap(), ..ImportAnswers::default() },
    );
    let prices = Vec::from_iter(file.catalogue.prices.iter().map(|price| price.price.0.to_string()));
    assert_eq!(prices, ["949.00 SEK", "12000 JPY"]);
    assert_eq!(open(&file), []);
}

#[test]
fn a_catalogue_with_a_date_and_a_position_is_not_taken_for_orders() {
    let file = read(
        "Product Name,Date,Product categories,Stock Status,Regular Price,Sale Price,Sku,Price,Manage Stock,Stock,Order\n\
         Pot,2025-03-14,Garden,instock,12.00,,POT,12.00,yes,8,1\n\
         Can,2025-04-15,Garden,instock,30.00,24.00,CAN,24.00,no,,2\n\
         Hoe,2025-04-15,Garden,outofstock,9.00,,HOE,9.00,no,5,3\n",
    );
    assert_eq!(open(&file), [QuestionId::Mode]);
    assert_eq!(variants(&file), ["POT [] 1200 8", "CAN [] 3000 uncounted sale 2400", "HOE [] 900 0"]);
    assert!(file.catalogue.products().all(|product| product.categories == ["Garden"]));
}

#[test]
fn the_list_of_a_till_has_products_with_costs() {
    let file = read("Item Number,Item Name,Average Unit Cost,Regular Price,MSRP,Qty\n101,Pot,5.10,12.00,14.00,8\n");
    assert_eq!(variants(&file), ["101 [] 1200 8 was 1400"]);

    let chinese =
        read("名称（必填）,条码,进货价（必填）,销售价（必填）,净含量\n茶,691,5.1,12,250g\n茶,692,5.0975,13,\n");
    assert_eq!(variants(&chinese), ["茶 [] 1200 0", "茶-692 [] 1300 0"]);
    assert_eq!(chinese.catalogue.variants().next().unwrap().content.as_deref(), Some("250 g"));
    for file in [file, chinese] {
        assert_eq!((file.kind, open(&file)), (ImportKind::Products, vec![]));
        assert!(file.catalogue.variants().all(|variant| variant.cost.unwrap().0.minor == 510));
    }
}

/// thirtybees/thirtybees#372, woocommerce/woocommerce#35281
#[test]
fn the_days_of_a_sale_are_read_like_other_dates() {
    let table = |days: &str| format!("SKU,Name,Price,Sale price,Sale from,Sale until\nA,Mug,12.50,9.90,{days}\n");
    let start = |file: ReadFile| file.catalogue.products[0].unpack().variants.remove(0).sale.and_then(|sale| sale.from);
    for days in ["04/03/2030,25/03/2030", "03/04/2030,03/25/2030", "4 Mar 2030,25 Mar 2030", "2030年3月4日,"] {
        assert_eq!(start(read(table(days))).as_deref(), Some("2030-03-04"), "{days}");
    }

    let unclear = table("04/03/2030,05/03/2030");
    assert_eq!((open(&read(&unclear)), start(read(&unclear))), (vec![QuestionId::Dates], None));
    let file = answered(unclear, ImportAnswers { dates: "mdy".parse().ok(), ..ImportAnswers::default() });
    assert_eq!(start(file).as_deref(), Some("2030-04-03"));
}

/// nopSolutions/nopCommerce#1037, Dolibarr/dolibarr#12826
#[test]
fn texts_in_a_workbook_have_a_decimal_mark_of_their_own() {
    let sheet =
        rows(&["Artikelnummer|Bezeichnung|Preis", "A|Sofa|1.290", "<c><v>1.5</v></c>|Kissen|<c><v>19.9</v></c>"]);
    let bytes = archive(&workbook_parts(&[("name='One'", sheet.as_str())], ""));
    assert_eq!(open(&read(&bytes)), [QuestionId::Decimal]);

    let file = answered(bytes, ImportAnswers { decimal: "comma".parse().ok(), ..ImportAnswers::default() });
    assert_eq!(variants(&file), ["A [] 129000 0", "1.5 [] 1990 0"]);
}

/// openfoodfoundation/openfoodnetwork#9978
#[test]
fn nothing_of_a_row_with_an_error_is_imported() {
    for table in [
        "SKU,Stock,Price\nA,5,dear\nB,many,5\n",
        "SKU,Stock: North,Stock: South\nA,5,many\n",
        "Handle,Title,Variant SKU,Variant Price,Price / A,Price / B\na,A,A,5,6,dear\n",
        "Handle,Title,Option1 Value,Variant SKU,Variant Price\na,A,S,S,dear\na,,M,M,5\n",
        "title,price,num,skuProps\nCup,5,1,5:1:A:1:2;dear:1:B:1:3;\n",
    ] {
        let ReadFile { catalogue, problems, rows, .. } = read(table);
        assert_eq!(catalogue.products.len() + catalogue.stock.len() + catalogue.prices.len(), 0, "{table}");
        assert_eq!(problems.failed_rows.len() as u64, rows, "{table}");
    }
}

#[test]
fn an_option_names_the_columns_that_it_leaves_out() {
    let changes = ImportAnswers { mode: "changes".parse().ok(), ..ImportAnswers::default() };
    let mapped = ImportAnswers { map: "3=sku,4=price".parse().ok(), ..ImportAnswers::default() };
    let mut unasked = read("SKU,Name,Price,Retail price\nA,Cup,5,6\n");
    unasked.accept_usual_columns();
    for file in [
        unasked,
        answered("SKU,Name,Price,Sale price\nA,Cup,5,4\n", changes),
        answered("Handle,Title,Variant SKU,Variant Price,Variant Inventory Qty\na,A,A,5,7\n", mapped),
    ] {
        assert_eq!(codes(&file), [(1, Code::ColumnSkipped)]);
    }
}

/// smartstore/Smartstore#1326, PrestaShop/PrestaShop#2764
#[test]
fn a_repeated_customer_adds_only_a_new_address() {
    let file = read(
        "email,firstname,_address_street\na@example.com,A,Weg 1\nb@example.com,B,\na@example.com,A,Ring 2\na@example.com,A,Weg 1\n",
    );
    assert!(file.catalogue.customers.iter().map(|customer| customer.addresses.len()).eq([2, 0]));
    assert_eq!(codes(&file), [(5, Code::DuplicateCustomer)]);
}

/// Yoast/wordpress-seo#6364
#[test]
fn the_meta_columns_of_woocommerce_arrive() {
    let file = read(
        "Type,SKU,Name,Regular price,Meta: _yoast_wpseo_title,Meta: _yoast_wpseo_metadesc,Meta: shelf,Meta: _edit_lock\n\
         simple,A,Cup,5,%%title%% %%sep%%,A blue cup,B7,1\n",
    );
    let product = file.catalogue.products[0].unpack();
    assert_eq!(["seo_title", "seo_description"].map(|name| product.plain_field(name)), ["", "A blue cup"]);
    assert!(product.field_cells.values().eq(["B7"]) && product.field_cells.keys().eq(file.catalogue.fields.keys()));
    assert_eq!(file.ignored_columns, ["Meta: _edit_lock"]);
}

#[test]
fn a_required_option_of_magento_is_asked_for_or_stops_the_sale() {
    let file = read(
        "sku,product_type,name,price,custom_options\n\
         A,simple,A,5,\"name=Wood,type=radio,required=1,option_title=Oak|name=Wood,type=radio,option_title=Ash\"\n\
         B,simple,B,5,\"name=Photo,type=file,required=1\"\n",
    );
    let (field, _) = &file.catalogue.fields[&file.catalogue.products[0].unpack().tags[0]];
    assert!(field.required && field.choices == ["Oak", "Ash"] && field.faults().is_empty());
    assert!(file.catalogue.products().map(|product| product.status).eq([Visibility::Active, Visibility::Draft]));
}

#[test]
fn orders_of_tmall_keep_their_totals_and_can_be_unpaid() {
    let file = read(
        "订单编号,总金额,买家实际支付金额,订单创建时间,订单付款时间,退款金额\n1,50.0,0.0,2020-02-21,,0.0\n2,30.0,10.0,2020-02-21,2020-02-22,20.0\n",
    );
    let orders = Vec::from_iter(
        file.catalogue.orders.iter().map(|order| (order.status, order.total.0.minor, order.refunded.0.minor)),
    );
    assert_eq!(orders, [(ImportedStatus::Created, 5_000, 0), (ImportedStatus::Completed, 3_000, 2_000)]);
}

#[test]
fn orders_of_webtoffee_keep_their_refunds_and_coupons() {
    let file = read(
        "order_number,order_date,order_total,refund_items,coupon_items,line_item_1\n\
         7,2026-01-02,9.00,amount:2.00|reason:;amount:1.50|reason:,code:ten|amount:1.00,name:Cup|product_id:7|quantity:1|total:9.00\n",
    );
    let order = &file.catalogue.orders[0];
    assert_eq!((order.refunded.0.minor, order.coupons.concat().as_str()), (350, "ten"));
}

#[test]
fn fees_of_webtoffee_are_lines_and_negative_ones_are_discounts() {
    for separator in ["||", ";"] {
        let fees = format!("name:Wrapping|total:2.00|tax:0.00{separator}name:Prepaid|total:-0.50|tax:0.00");
        let file = read(format!(
            "order_number,order_date,order_total,fee_items,line_item_1\n\
             7,2026-01-02,10.50,{fees},name:Cup|product_id:7|quantity:1|total:9.00\n"
        ));

        let order = &file.catalogue.orders[0];
        let lines = Vec::from_iter(order.lines.iter().map(|line| (line.title.as_str(), line.total.0.minor)));
        assert_eq!(lines, [("Cup", 900), ("Wrapping", 200), ("Prepaid", 0)]);
        assert_eq!((order.discount.0.minor, codes(&file)), (50, vec![]));
    }
}

#[test]
fn a_list_of_stock_changes_no_prices_by_its_regular_ones() {
    let file = read("SKU,Stock,Regular price\nA,7,6\n");
    assert_eq!([file.catalogue.stock.len(), file.catalogue.prices.len()], [1, 0]);
    assert_eq!(codes(&file), [(1, Code::ColumnSkipped)]);

    assert_eq!(open(&read("SKU,Price,Regular price\nA,5,6\n")), []);
    assert_eq!(read("SKU,Regular price\nA,6\n").catalogue.prices.len(), 1);
}

#[test]
fn a_status_that_may_not_mean_blocked_is_reported() {
    let file = read("Email,Name,Status\na@example.com,A,Inactive\nb@example.com,B,banned\nc@example.com,C,active\n");
    assert!(file.catalogue.customers.iter().map(|customer| customer.is_disabled).eq([true, true, false]));
    assert_eq!(codes(&file), [(2, Code::CustomerBlocked)]);
}

#[test]
fn no_gift_card_is_refilled_revived_or_lost_without_a_problem() {
    for (table, code) in [
        ("Code,Initial value,Amount left\nAAAA-BBBB,50,5\n", Code::MissingValue),
        ("Gift card code,Balance,Disabled\nAAAA-BBBB,5,yes\n", Code::CardUnusable),
        ("Gift card code,Balance,Deactivated\nAAAA-BBBB,5,2025-03-01\n", Code::CardUnusable),
        ("Last characters,Balance,Email\nab12,5,ada@@example\n", Code::CardCodeMissing),
        ("Gift card code,Balance,Email\n1.23457E+15,5,ada@example.com\n", Code::CodeDamaged),
    ] {
        let file = read(table);
        assert!(codes(&file).contains(&(2, code)), "{table}");
        assert_eq!(file.catalogue.gift_cards, [], "{table}");
    }
}

#[test]
fn a_gift_card_is_the_same_after_a_spreadsheet_has_saved_it() {
    let [original, saved, other] = ["561234567890,0123", "5.61235E+11,123", "561234567891,0124"].map(|cells| {
        let mut file = read(format!("Id,Last characters,Balance,Email\n{cells},5,ada@example.com\n"));
        file.catalogue.gift_cards.remove(0).identity
    });
    assert_eq!(original, saved);
    assert_ne!(original, other);
}

#[test]
fn wholly_masked_gift_cards_of_one_buyer_differ_by_their_ids() {
    let file = read("Id,Masked code,Balance,Email\n1,XXXX-XXXX,5,ada@example.com\n2,XXXX-XXXX,7,ada@example.com\n");
    assert!(file.catalogue.gift_cards.iter().map(|card| card.balance.0.minor).eq([500, 700]));
}

#[test]
fn columns_of_reviews_and_gift_cards_can_have_blanks_or_underscores() {
    let reviews = read("Product Handle,Rating,Body,Reviewer Name,Review Date\ntea,4,Good,Ada,2024-03-25\n");
    assert_eq!(reviews.catalogue.reviews[0].handle, "tea");
    assert!(reviews.ignored_columns.is_empty());

    let cards = read("code,initial_value,current_balance\nAAAA-BBBB,50,5\n");
    assert_eq!(cards.catalogue.gift_cards[0].balance.0.minor, 500);
}
