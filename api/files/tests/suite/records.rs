//! Customers, past orders and tracking numbers.

use agora_files::{
    DateOrder, ImportAnswers, ImportKind, ImportedOrder, ProblemCode as Code, QuestionId, ReadFile, TableMode,
    read_bytes,
};
use serde_json::json;

use crate::containers::{archive, sample};

pub const WOOCOMMERCE: &str = "\
Order Number,Order Status,Order Date,First Name (Billing),Last Name (Billing),Address 1&2 (Billing),Country Code (Billing),Email (Billing),\
Cart Discount Amount,Order Shipping Amount,Order Refund Amount,Order Total Amount,Order Total Tax Amount,SKU,Item Name,Quantity (- Refund),Item Cost
71,Completed,2026-07-01 12:00,Ada,One,Street 1,DE,ada@example.com,0,5,-2,35.70,5.70,A,Cup,2,10
72,wc-on-hold,2026-01-01 12:00,Bo,Two,Street 2,FR,bo@example,1,0,0,10,0,B,Pot,3,3.33
71,Completed,2026-07-01 12:00,Ada,One,Street 1,DE,ada@example.com,0,5,-2,35.70,5.70,,Tip,1,5
";
pub const GERMAN: &str = "Bestellungen 2026\n\nBestellnummer;Datum;Kunde;Artikel;Menge;Einzelpreis;Gesamt (€);Status;Land\n\
    A-1;3.4.2026 14:00;Ada;Tasse;2;1.009,50;2.019,00;versendet;Österreich\n";
pub const PARCELS: &str = "Order - Number,Shipment - Tracking Number,Shipment - Carrier\n1,1z 999-aa1,UPS\n2,9.4E+21,USPS\n\
    3,\"9,40011E+21\",USPS\n4,9400111899223100000000,USPS\n5,'00340434161094042557,DHL\n1,1Z999AA1,UPS\n6,A1; B2,sf; ems\n7,,\n,C3,\n8,A1,\n";

fn answers() -> ImportAnswers {
    let (currency, time_zone) = (Some("EUR".parse().unwrap()), Some("Europe/Berlin".to_owned()));
    ImportAnswers { currency, time_zone, ..ImportAnswers::default() }
}

pub fn read(bytes: impl AsRef<[u8]>) -> ReadFile {
    read_bytes(bytes.as_ref(), &answers()).unwrap()
}

pub fn problems(file: &ReadFile) -> Vec<(u64, &str, Code)> {
    file.problems.kept.iter().map(|problem| (problem.row, problem.column.as_str(), problem.code)).collect()
}

pub fn open(file: &ReadFile) -> Vec<QuestionId> {
    file.questions.iter().filter(|question| question.is_open).map(|question| question.id).collect()
}

/// Returns each order with its subtotal, discount, shipping, tax, total and refund, and its lines.
fn orders(file: &ReadFile) -> Vec<String> {
    let short = |order: &ImportedOrder| {
        let amounts = [order.subtotal, order.discount, order.shipping, order.tax, order.total, order.refunded];
        let lines = order.lines.iter().map(|line| {
            format!(" {}x{}@{}", line.quantity, line.sku_code.as_ref().unwrap_or(&line.title), line.unit_price.0.minor)
        });
        let (amounts, lines) = (amounts.map(|amount| amount.0.minor), lines.collect::<String>());
        format!("{} {:.16} {:?} {amounts:?}{lines}", order.number, order.created_at.to_string(), order.status)
    };
    file.catalogue.orders.iter().map(short).collect()
}

fn parcels_of(order: &ImportedOrder) -> Vec<String> {
    order.parcels.iter().map(|parcel| format!("{} {}", parcel.carrier, parcel.tracking_no)).collect()
}

#[test]
fn payment_and_shipment_keep_their_own_statuses() {
    for (words, expected) in [
        ("CLOSED,UNPAID,", "Unpaid Unknown"),
        ("completed,unpaid,", "Unpaid Shipped"),
        ("completed,,unfulfilled", "Paid Unshipped"),
        ("PARTIALLY_SHIPPED,PAID,", "Paid PartiallyShipped"),
        (",partially_paid,partial", "PartiallyPaid PartiallyShipped"),
        (",paid,fulfilled", "Paid Shipped"),
        (",,", "Paid Shipped"),
    ] {
        let file = read(format!("Order,Date,Total,Status,Payment Status,Shipping Status\n1,2026-01-01,5,{words}\n"));
        let order = &file.catalogue.orders[0];
        assert_eq!(format!("{:?} {:?}", order.payment_status, order.shipping_status), expected, "{words}");
        assert_eq!(problems(&file), [], "{words}");
    }
}

#[test]
fn further_rows_of_an_order_add_parcels_and_report_other_values() {
    let file = read(
        "Order,Date,Item,Price,Total,Tax,Email,Carrier,Tracking Number\n\
         1,,Lid,1,,,b@example.com,GLS,E5\n\
         1,2026-01-01,Cup,5,12,1,a@example.com,DHL; DHL; UPS,A1; B2; C3\n\
         1,2026-01-01,Pot,4,12,2,A@example.com,DPD,D4\n\
         1,2026-01-01,Mat,1,12,0,,DPD,D4\n",
    );
    assert_eq!(parcels_of(&file.catalogue.orders[0]), ["DHL A1", "DHL B2", "UPS C3", "GLS E5", "DPD D4"]);
    assert_eq!(problems(&file), [(2, "Email", Code::CellDiffers), (4, "Tax", Code::CellDiffers)]);
}

#[test]
fn items_in_one_cell_each_are_read() {
    let file = read(
        "order_id,order_number,order_date,status,discount_total,order_total,order_currency,customer_email,billing_email,\
         line_item_1,line_item_2,line_item_3\n\
         7,W7,2026-01-01 12:00:00,completed,1.00,12.00,USD,,a@example.com,\
         name:Cup|product_id:3|sku:A|quantity:2|total:9.00|sub_total:10.00|meta:size:S,\
         name:Pot | red|product_id:4|sku:|quantity:1|total:3.00|sub_total:3.00,giftcard-name:X|used_balance:0\n",
    );
    assert_eq!(orders(&file), ["W7 2026-01-01T11:00 Completed [1300, 100, 0, 0, 1200, 0] 2xA@500 1xPot | red@300"]);
    assert_eq!((file.format, problems(&file)), ("woocommerce_orders", vec![(2, "line_item_3", Code::NotSupported)]));
    assert_eq!(file.catalogue.orders[0].email.as_deref(), Some("a@example.com"));
    assert_eq!(file.ignored_columns, ["customer_email"]);
}

#[test]
fn warnings_leave_room_for_errors() {
    let rows: Vec<String> = (1..=1_001).map(|number| format!("{number},2026-01-01,5,lost\n")).collect();
    let file = read(format!("Order,Date,Total,Status\n{}X,soon,5,paid\n", rows.concat()));
    assert_eq!((problems(&file).len(), problems(&file).pop()), (1_001, Some((1_003, "Date", Code::InvalidDate))));
}

#[test]
fn shopify_orders_have_their_fields_on_one_row() {
    let text = String::from_utf8(sample("shopify-orders.csv")).unwrap();
    let mut sorted: Vec<&str> = text.lines().collect();
    sorted.swap(2, 3);
    assert_eq!(read(sorted.join("\n")).catalogue.orders[0].total.0.minor, 6280);
    let file = read(archive(&[("orders.csv", &text)]));
    assert_eq!((file.kind, file.format, open(&file)), (ImportKind::Orders, "shopify_orders", vec![]));
    assert_eq!(
        orders(&file),
        [
            "#1001 2026-02-20T02:00 Shipped [6280, 500, 500, 0, 6280, 0] 2xLS-BL-S@1990 1x000458@2300",
            "#1002 2026-02-20T03:30 Paid [3000, 0, 0, 240, 3240, 1000] 1xWS-1@3000",
            "#1003 2026-02-20T04:00 Created [4000, 0, 490, 0, 4490, 0] 3xNP-1@1250 1xGift wrapping@250",
            "#1004 2026-02-20T04:45 Cancelled [9900, 0, 0, 0, 9900, 0] 1xWB-1@9900",
        ]
    );
    assert_eq!(problems(&file), [(2, "Name", Code::OrphanRow)]);
    let report = serde_json::to_value(file.report(4)).unwrap();
    let listed = &report["orders"];
    assert_eq!((&listed[0]["external_id"], &listed[3]["email"]), (&json!("5990000001001"), &json!("ana@example.com")));
    assert_eq!(listed[0]["shipping_address"]["postal_code"], "01067");
    assert_eq!(listed[1]["note"], "Ring twice,\nthen leave it with \"Frau M.\"");
    assert_eq!(listed[2]["phone"], "+4900000000");
    assert_eq!(report["counts"]["order_lines"], 6);
    let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    assert_eq!(report["totals"], json!([{"orders": 4, "total": euros(23_910), "refunded": euros(1_000)}]));
    assert!(file.ignored_columns.contains(&"Risk Level".to_owned()));
}

#[test]
fn repeated_totals_are_not_added_up() {
    let file = read(WOOCOMMERCE);
    assert_eq!(
        orders(&file),
        [
            "71 2026-07-01T10:00 Completed [2500, 0, 500, 570, 3570, 200] 2xA@1000 1xTip@500",
            "72 2026-01-01T11:00 Created [999, 0, 0, 0, 1000, 0] 3xB@333",
        ]
    );
    assert_eq!((file.format, file.catalogue.orders[0].name.as_str()), ("woocommerce_orders", "Ada One"));
    assert_eq!(
        problems(&file),
        [(3, "Email (Billing)", Code::InvalidEmail), (3, "Order Total Amount", Code::TotalDiffers)]
    );
    assert_eq!(open(&read_bytes(WOOCOMMERCE.as_bytes(), &ImportAnswers::default()).unwrap()), [QuestionId::Currency]);
}

#[test]
fn agora_reads_its_own_orders_and_customers() {
    let line = json!({
        "order_no": "20260101", "created_at": "2026-01-01 12:00:00", "status": "DELIVERED", "customer_id": "acc_1", "customer": "Ada",
        "sku_code": "A", "name": "Cup", "quantity": 2, "unit_price": 600, "line_total": 1200, "order_total": 1100, "currency": "JPY",
        "line_discount": 100, "order_tax": 100, "payment_status": "PAID", "recipient": "Bo", "phone": "030 1234567", "country": "JP",
        "customer_email": "ada@example.com", "carriers": "dhl; dhl", "tracking_numbers": "A1; B2",
    });
    let file = read(line.to_string());
    assert_eq!(orders(&file), ["20260101 2026-01-01T11:00 Shipped [1200, 100, 0, 100, 1100, 0] 2xA@600"]);
    let order = &file.catalogue.orders[0];
    assert_eq!((file.format, order.is_tax_included, problems(&file)), ("agora_orders", true, vec![]));
    assert_eq!(parcels_of(order), ["dhl A1", "dhl B2"]);
    assert_eq!(order.shipping_address.as_ref().unwrap().name, "Bo");
    let parcels = ImportAnswers { mode: Some(TableMode::Tracking), ..answers() };
    assert_eq!(read_bytes(line.to_string().as_bytes(), &parcels).unwrap().catalogue.parcels.len(), 2);

    let file = read(
        "customer_id,name,spent,wallet,last_order_at,email,phone\nacc_1,Ada,0,5,,ada@example.com,\nacc_2,Bo,0,0,,b***@example.com,\n",
    );
    let expected = vec![(2, "wallet", Code::WalletNotCredited), (3, "email", Code::InvalidEmail)];
    assert_eq!((file.format, problems(&file)), ("agora_customers", expected));
    assert_eq!(file.ignored_columns, ["spent", "wallet", "last_order_at"]);
}

#[test]
fn tables_of_orders_in_five_languages_are_not_taken_for_products() {
    for table in [
        GERMAN,
        "Order ID,Date,Product,Qty,Price,Status\nA-1,2026-04-03T12:00Z,Tasse,2,\"1,009.50\",shipped\n",
        "N° de commande;Date;Produit;Quantité;Prix;Statut\nA-1;3 avril 2026 14:00;Tasse;2;1 009,50;Expédiée\n",
        "Pedido;Fecha;Producto;Cantidad;Precio;Estado\nA-1;2026/04/03 14:00;Tasse;2;1009,50;Enviado\n",
        "订单号,下单时间,商品名称,数量,单价,订单状态\nA-1,2026年4月3日 14:00,Tasse,2,1009.50,已发货\n",
    ] {
        let file = read(table);
        assert_eq!(
            orders(&file),
            ["A-1 2026-04-03T12:00 Shipped [201900, 0, 0, 0, 201900, 0] 2xTasse@100950"],
            "{table}"
        );
        assert_eq!((problems(&file), open(&file)), (vec![], vec![]), "{table}");
    }
    let without_date = read("Order Number,Item Name,SKU,Price\n1,Cup,A,5\n");
    assert_eq!((without_date.kind, open(&without_date)), (ImportKind::Orders, vec![QuestionId::Map]));
    for catalogue in
        ["Bestellnummer,Artikel,Preis\n1,Tasse,5\n", "Name,Phone,Email\n\nName,Price,Email\nCup,5,a@example.com\n"]
    {
        assert_eq!(read(catalogue).catalogue.products.len(), 1, "{catalogue}");
    }
}

#[test]
fn the_order_of_day_and_month_is_proved_or_asked() {
    let table = |second: &str| format!("Order,Date,Total\n1,3/4/2026 1:00 PM,5\n2,{second},5\n");
    let day = |file: &ReadFile| file.catalogue.orders[0].created_at.to_string()[..10].to_owned();
    for (second, first) in [("13/4/2026", "2026-04-03"), ("4/13/2026", "2026-03-04")] {
        let file = read(table(second));
        assert_eq!((day(&file).as_str(), open(&file)), (first, vec![]));
    }
    for unclear in [table("5/6/2026"), table("26/03/04"), table("13/4/2026") + "3,4/13/2026,5\n"] {
        assert_eq!(open(&read(unclear)), [QuestionId::Dates]);
    }
    let american = ImportAnswers { dates: Some(DateOrder::MonthFirst), ..answers() };
    let file = read_bytes(table("5/6/2026").as_bytes(), &american).unwrap();
    assert_eq!((day(&file).as_str(), open(&file)), ("2026-03-04", vec![]));
    assert_eq!(file.questions.last().unwrap().options[0].preview, "3/4/2026 1:00 PM is 3 April 2026");
}

#[test]
fn an_order_is_imported_whole_or_not_at_all() {
    let file = read(
        "Order,Date,Item,Qty,Price,Total,Status\n\
         1,2026-01-01,Cup,1,5,9,\n1,2026-01-01,Pot,1,-8.0E-5,9,\n\
         2,2026-01-01,Cup,1,5,7,\n2,2026-01-01,Pot,1,5,8,\n\
         3,2026-01-01,Cup,1,5,10,\n3,2026-01-01,Pot,1,#N/A,10,\n\
         4,soon,Cup,1,5,5,\n2.19E+26,2026-01-01,Cup,1,5,5,\n\
         5,2026-01-01,Cup,1,5,6,lost\n\
         6,2026-01-01,Cup,2,5,10,\n6,2026-01-01,Pot,1,\"6,795.00\",\"6,795.00\",\n\
         7,2026-01-01,Cup,1,5,10,\n7,2026-01-02,Cup,1,5,10,\nTotal,,,,,99,\n",
    );
    assert_eq!(
        orders(&file),
        [
            "5 2025-12-31T23:00 Created [500, 0, 0, 0, 600, 0] 1xCup@500",
            "6 2025-12-31T23:00 Completed [680500, 0, 0, 0, 680500, 0] 2xCup@500 1xPot@679500"
        ]
    );
    #[rustfmt::skip]
    assert_eq!(problems(&file), [
        (2, "Order", Code::OrphanRow), (3, "Price", Code::InvalidAmount), (4, "Order", Code::OrphanRow), (5, "Total", Code::DuplicateOrder),
        (6, "Order", Code::OrphanRow), (7, "Price", Code::CellError), (8, "Date", Code::InvalidDate), (9, "Order", Code::CodeDamaged),
        (10, "Status", Code::UnknownWord), (10, "Total", Code::TotalDiffers), (13, "Order", Code::OrphanRow),
        (14, "Date", Code::DuplicateOrder), (15, "Order", Code::NotSupported),
    ]);
}

#[test]
fn customers_of_programs_and_of_plain_tables_are_read() {
    let file = read(sample("shopify-customers.csv"));
    let customer = &file.catalogue.customers[0];
    assert_eq!((file.format, problems(&file), open(&file)), ("shopify_customers", vec![], vec![]));
    assert_eq!((customer.external_id.as_str(), customer.addresses[0].postal_code.as_str()), ("7001", "01067"));
    assert_eq!((customer.accepts_marketing, customer.accepts_sms_marketing), (Some(true), Some(false)));
    for (format, table) in [
        (
            "shopify_customers",
            "First Name,Last Name,Email,Accepts Marketing,City,Country,Country Code,Tax Exempt\nAda,One,A@example.com,,Bonn,Germany,DE,no",
        ),
        (
            "woocommerce_customers",
            "Name,Username,Last Active,Sign Up,Email,Country / Region,City\nAda One,ada,,2026-01-01T10:00:00,a@example.com,DE,Bonn",
        ),
        (
            "wordpress_users",
            "user_login,user_pass,user_email,display_name,first_name,last_name,billing_city,billing_country\nada,x,a@example.com,ada,Ada,One,Bonn,DE",
        ),
        (
            "spreadsheet",
            "E-Mail,info@example.com\nVorname,Name,E-Mail,Ort,Land\nAda,One,a@example.com,Bonn,Deutschland",
        ),
        ("spreadsheet", "Prénom;Nom;Courriel;Ville;Pays\nAda;One;Ada <a@example.com>;Bonn;Allemagne"),
        ("spreadsheet", "Nombre;Apellidos;Correo electrónico;Ciudad;País\nAda;One;a@example.com;Bonn;DEU"),
        ("spreadsheet", "姓名,邮箱,城市,国家\nAda One,ａ＠example.com,Bonn,德国"),
    ] {
        let file = read(table);
        assert_eq!((file.format, problems(&file), open(&file)), (format, vec![], vec![]), "{table}");
        let customer = &file.catalogue.customers[0];
        assert_eq!(
            (customer.name.as_str(), customer.email.as_deref(), customer.accepts_marketing),
            ("Ada One", Some("a@example.com"), None)
        );
        assert_eq!((customer.addresses[0].city.as_str(), customer.addresses[0].country.as_str()), ("Bonn", "DE"));
    }
    assert_eq!(read("Vorname,Name,Mail\nAda,Adams,a@example.com\n").catalogue.customers[0].name, "Ada Adams");
    assert_eq!(read("名,姓,邮箱\n三,张,a@example.com\n").catalogue.customers[0].name, "张三");
    assert_eq!(open(&read("Name,list_price,Email\nCup,5,a@example.com\n")), [QuestionId::Mode]);
    assert_eq!(read("Email\na@example.com\n").catalogue.customers.len(), 1);
}

#[test]
fn doubtful_customers_are_reported_and_never_gain_consent() {
    let file = read(
        "Email,Phone,Newsletter,Zip,Country\na@example.com,,yes,1067,DE\nA@Example.com,,no,,\nb@gmail..com,,yes,,\n\
         ,030 1234567,maybe,,Atlantis\n,030-1234567,yes,,\n,4.91701E+11,yes,,\n",
    );
    let consent: Vec<_> = file.catalogue.customers.iter().map(|customer| customer.accepts_marketing).collect();
    assert_eq!(consent, [Some(false), None]);
    #[rustfmt::skip]
    assert_eq!(problems(&file), [
        (2, "Zip", Code::CodeDamaged), (3, "Email", Code::DuplicateCustomer), (4, "Email", Code::InvalidEmail),
        (5, "Country", Code::UnknownCountry), (5, "Newsletter", Code::UnknownWord), (6, "Phone", Code::DuplicateCustomer),
        (7, "Phone", Code::CodeDamaged), (7, "Email", Code::MissingValue),
    ]);
}

#[test]
fn tracking_numbers_are_exact_or_rejected() {
    let file = read(PARCELS);
    let parcels = file.catalogue.parcels.iter();
    let parcels: Vec<_> = parcels
        .map(|parcel| {
            format!("{} {} {}", parcel.order_no, parcel.carrier.as_deref().unwrap_or("-"), parcel.tracking_no)
        })
        .collect();
    assert_eq!(parcels, ["1 UPS 1Z999AA1", "5 DHL 00340434161094042557", "6 sf A1", "6 ems B2", "8 - A1"]);
    let codes: Vec<_> = problems(&file).into_iter().map(|(row, _, code)| (row, code)).collect();
    #[rustfmt::skip]
    assert_eq!(codes, [
        (3, Code::CodeDamaged), (4, Code::CodeDamaged), (5, Code::CodeDamaged), (7, Code::DuplicateParcel), (9, Code::MissingValue),
        (10, Code::MissingValue), (11, Code::DuplicateParcel),
    ]);
    for header in
        ["订单号,物流单号", "お客様管理番号,伝票番号", "order_id,tracking_number", "Bestellnummer,Sendungsnummer"]
    {
        assert_eq!(read(format!("{header}\n1,A1\n")).catalogue.parcels.len(), 1, "{header}");
    }
    assert_eq!(open(&read("Order ID,Date,Amount,Tracking Number\n1,2026-01-01,5,A1\n")), [QuestionId::Mode]);
}

#[test]
fn the_carrier_is_found_by_the_name_of_its_column_or_proposed_by_its_values() {
    let table = |name: &str, value: &str| format!("Bestellnummer;Sendungsnummer;Lager;{name}\n1;A1;Nord;{value}\n");
    let carrier = |file: &ReadFile| file.catalogue.parcels[0].carrier.clone();
    for name in ["Versanddienst", "Shipping carrier", "Société de transport", "Mensajería", "承运商", "配送業者"]
    {
        let file = read(table(name, "Blitz"));
        assert_eq!((carrier(&file).as_deref(), open(&file)), (Some("Blitz"), vec![]), "{name}");
    }
    for value in ["UPS", "DHL Paket", "顺丰", "Royal Mail"] {
        let file = read(table("Womit", value));
        assert_eq!((carrier(&file).as_deref(), open(&file)), (Some(value), vec![QuestionId::Map]), "{value}");
    }
    let file = read(table("Womit", "Karton"));
    assert_eq!((carrier(&file), open(&file)), (None, vec![]));
    let refused = ImportAnswers { map: Some("4=ignore".parse().unwrap()), ..answers() };
    let file = read_bytes(table("Womit", "UPS").as_bytes(), &refused).unwrap();
    assert_eq!((carrier(&file), open(&file)), (None, vec![]));
}

#[test]
fn columns_of_records_are_proposed_and_assigned() {
    for (table, map, kind) in [
        ("who,main_email\nAda,a@example.com\n", "1=ignore,2=email", ImportKind::Customers),
        ("shop_order,parcel_tracking\n1,A1\n", "1=order_no,2=tracking_no", ImportKind::Tracking),
        ("shop_order,order_placed_date,gross_total\n1,2026-01-01,5\n", "1=order_no,2=date,3=total", ImportKind::Orders),
        ("Order,Date,Item,Total\n1,2026-01-01,Cup,5\n", "1=order_no,2=date,3=title,4=line_total", ImportKind::Orders),
    ] {
        let file = read(table);
        assert_eq!((file.kind, open(&file), file.questions[0].answer.as_str()), (kind, vec![QuestionId::Map], map));
        let file =
            read_bytes(table.as_bytes(), &ImportAnswers { map: Some(map.parse().unwrap()), ..answers() }).unwrap();
        let count = file.catalogue.customers.len() + file.catalogue.orders.len() + file.catalogue.parcels.len();
        assert_eq!((file.kind, open(&file), problems(&file), count), (kind, vec![], vec![], 1), "{table}");
    }
}

#[test]
fn too_many_records_are_refused() {
    let table = format!("Email,Name\n{}", "a,b\n".repeat(200_001));
    let error = read_bytes(table.as_bytes(), &answers()).unwrap_err().to_string();
    assert!(error.contains("more than 200000 rows"), "{error}");
}

#[test]
fn an_item_without_a_number_belongs_to_the_order_directly_above() {
    let file = read(
        "Order number,Date,Item,Quantity,Price\n1,2026-03-04,Mug,1,5\n,,Cup,2,3\n,,Lid,1,1\n,,,,\n,,Far,1,1\n\
         2,2026-03-05,Pot,1,5\n,,Pan,1,#REF!\n3,2026-03-06,Jar,1,5\n,,Total,,22\n",
    );
    let totals: Vec<_> = file.catalogue.orders.iter().map(|order| (&*order.number, order.total.0.minor)).collect();
    assert_eq!(totals, [("1", 1_200), ("3", 500)]);
    let rows: Vec<_> = problems(&file).into_iter().map(|(row, _, code)| (row, code)).collect();
    let missing = Code::MissingValue;
    assert_eq!(
        rows,
        [(3, Code::OrderContinued), (6, missing), (7, Code::OrphanRow), (8, Code::CellError), (10, missing)]
    );
}

#[test]
fn orders_of_squarespace_and_etsy_keep_their_refund_tax_and_address() {
    let file = read(
        "Order ID,Financial Status,Amount Refunded,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price\n\
         12,PAID,7,20,2026-01-02 10:00:00 -0500,2,Coat,10\n13,nicht bezahlt,0,10,2026-01-02 10:00:00 -0500,1,Hat,10\n",
    );
    assert_eq!((file.catalogue.orders[0].refunded.0.minor, problems(&file)), (700, vec![]));
    let file = read(
        "Sale Date,Item Name,Quantity,Price,Order Shipping,Order Sales Tax,Item Total,Currency,Date Shipped,Ship Name,Ship Address1,\
         Ship City,Ship Zipcode,Ship Country,Order ID\n\
         03/14/26,Ring,2,10.00,3.00,1.50,20.00,USD,03/15/2026,Al Bo,1 Main St,Austin,73301,United States,300\n",
    );
    assert_eq!((open(&file), file.ignored_columns.len()), (vec![], 0));
    let order = &file.catalogue.orders[0];
    assert_eq!((order.total.0.minor, &*order.shipping_address.as_ref().unwrap().postal_code), (2_450, "73301"));
}

#[test]
fn contacts_of_wix_keep_their_address_and_consent() {
    let file = read(
        "First Name,Last Name,Email 1,Phone 1,Address 1 - Street,Address 1 - City,Address 1 - Zip,Address 1 - Country,\
         Email subscriber status\nAl,Bo,al@example.com,,1 Main St,Austin,73301,United States,Subscribed\n\
         Cy,Do,cy@example.com,,,,,,Unsubscribed\nEd,Fu,ed@example.com,,,,,,Never subscribed\n",
    );
    assert_eq!((open(&file), problems(&file), file.ignored_columns.len()), (vec![], vec![], 0));
    let consents: Vec<_> = file.catalogue.customers.iter().map(|customer| customer.accepts_marketing).collect();
    assert_eq!(consents, [Some(true), Some(false), Some(false)]);
    assert_eq!(file.catalogue.customers[0].addresses[0].city, "Austin");
    assert_eq!(
        read("E-Mail;Newsletter\nal@example.com;abgemeldet\n").catalogue.customers[0].accepts_marketing,
        Some(false)
    );
}

#[test]
fn a_sum_or_the_item_of_another_buyer_does_not_join_the_order_above() {
    let start = "Order number,Date,Email,Item,Quantity,Price\n1,2026-03-04,a@example.com,Mug,1,5\n";
    let total = |file: &ReadFile| file.catalogue.orders[0].total.0.minor;
    for row in [",,,Grand total,1,5", ",,,Subtotal,,5", ",,,Sous-total,1,5", ",,b@example.com,Cup,1,7"] {
        let file = read(format!("{start}{row}\n"));
        assert_eq!((total(&file), problems(&file)), (500, vec![(3, "Order number", Code::MissingValue)]), "{row}");
    }
    assert_eq!(total(&read(format!("{start},,a@example.com,Cup,1,7\n"))), 1_200);
}

#[test]
fn the_english_via_is_no_street() {
    let file = read("Order number,Date,Total,Address,City,Ship Via\n1,2026-03-04,5,1 Main St,Austin,UPS\n");
    assert_eq!(file.catalogue.orders[0].shipping_address.as_ref().unwrap().line1, "1 Main St");
    assert_eq!(read("Email,Name,Via\na@example.com,Al,Instagram\n").ignored_columns, ["Via"]);
}
