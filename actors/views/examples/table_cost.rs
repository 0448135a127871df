//! Measures lists, reports and search on the tables of a large shop: 1,000,000 orders, and 100,000
//! products, SKUs and customers.
//!
//! `cargo run --release -p agora-views --example table_cost`

use std::{
    hint::black_box,
    sync::Arc,
    time::{Duration, Instant},
};

use agora_actors::StoredEntity;
use agora_domain::{
    Account, AccountId, AccountKind, Currency, Document, Money, Order, OrderId, OrderStatus, Sku, SkuId, Uid,
    order::{Cause, Line, Step},
};
use agora_views::{
    FeedView, OrderQuery, ShopTables,
    customers::CustomerSorting,
    products::{Facet, ProductQuery, ProductSorting},
    skus::{SkuScope, SkuSorting},
};
use serde_json::json;

const ORDERS: u64 = 1_000_000;
const OTHERS: u64 = 100_000;
const NOW_MS: i64 = 1_790_000_000_000;
const MONTH_MS: i64 = 30 * 24 * 3_600 * 1_000;
const WORDS: [&str; 12] =
    ["green", "tea", "cup", "龙井", "乌龙茶", "jasmine", "teapot", "glass", "紫砂壶", "white", "gift", "box"];
const PLACES: [&str; 8] = ["Hangzhou", "Fuding", "Yunnan", "Taiwan", "Anxi", "Huangshan", "Suzhou", "Uji"];

fn words(number: u64, count: u64) -> String {
    let word = |at: u64| WORDS[(number.wrapping_mul(at * 7 + 3) >> 3) as usize % WORDS.len()];
    (1..=count).map(word).collect::<Vec<_>>().join(" ")
}

fn sku(number: u64) -> Sku {
    let fields = json!({
        "id": Uid(u128::from(number)).0, "terms": {
            "code": format!("SKU-{number}"), "name": words(number, 3), "sellable": true,
            "price": {"minor": 1_000 + number % 9_000, "currency": Currency::CNY},
        },
        "on_hand_units": number % 50, "reserved_units": 0, "received_units": 0, "adjusted_units": 0, "shipped_units": 0,
        "version": 1, "stock_version": 0, "index": 1, "created_ms": 0, "updated_ms": 0,
    });
    serde_json::from_value(fields).expect("a SKU")
}

/// Returns one of 50,000 invented words.
fn rare_word(number: u64) -> String {
    let digits = (number.wrapping_mul(7_919) % 50_000).to_string();
    digits
        .bytes()
        .map(|digit| ["ba", "de", "fi", "go", "ku", "la", "me", "ni", "po", "ru"][usize::from(digit - b'0')])
        .collect()
}

fn product(number: u64) -> Document {
    let rare: Vec<String> = (0..40).map(|at| rare_word(number * 41 + at)).collect();
    let description = format!("{} {}", words(number + 1, 20), rare.join(" "));
    let body = json!({
        "title": format!("{} {number}", words(number, 3)), "slug": format!("product-{number}"),
        "description": description, "status": "ACTIVE", "tags": [WORDS[number as usize % WORDS.len()]],
        "category_ids": [], "options": [], "media": [], "external_id": null,
        "attributes": {"Origin": PLACES[number as usize % PLACES.len()]},
        "variants": [{"sku_id": SkuId(Uid(number.into())).to_string(), "options": [], "barcode": format!("2{number:012}")}],
    });
    let body = Arc::from(body.to_string());
    let id = Uid(u128::from(number) + 1);
    Document { kind: 4, id, body, keys: vec![], due: None, version: 1, index: 1, created_ms: 0, updated_ms: 0 }
}

fn account(number: u64) -> Account {
    Account {
        id: AccountId(Uid(number.into())),
        kind: AccountKind::Customer,
        name: format!("{} {number}", PLACES[number as usize % PLACES.len()]),
        wallets: Default::default(),
        version: 1,
        index: 1,
        created_ms: 0,
    }
}

fn order(number: u64) -> Order {
    let at_ms = NOW_MS - MONTH_MS + number as i64 * (MONTH_MS / ORDERS as i64);
    let id = OrderId(Uid::new(at_ms, 1, number));
    let total = Money::new((number % 500 + 1) as i64 * 100, Currency::CNY);
    let line = |sku: u64| Line {
        sku: SkuId(Uid((sku % OTHERS).into())),
        code: String::new(),
        name: String::new(),
        quantity: 1,
        unit_price: total,
        total,
    };
    let way = [OrderStatus::Created, OrderStatus::Paid, OrderStatus::Shipped, OrderStatus::Completed];
    let step = |status| Step { status, at_ms, index: number, cause: Cause::Request, note: String::new() };
    Order {
        id,
        account: AccountId(Uid((number * 31 % OTHERS).into())),
        lines: [line(number * 7), line(number * 13 + 1)].into(),
        total,
        held: false,
        expire_ms: 0,
        note: String::new(),
        steps: way.into_iter().take(number as usize % 4 + 1).map(step).collect(),
        parts: Vec::new(),
    }
}

/// Prints the median and the longest time of some calls.
fn measure<T>(name: &str, call: impl Fn() -> T) {
    let mut times: Vec<Duration> = (0..15)
        .map(|_| {
            let began = Instant::now();
            black_box(call());
            began.elapsed()
        })
        .collect();
    times.sort_unstable();
    println!("{name:<58} {:>9.2?} median {:>9.2?} longest", times[times.len() / 2], times[times.len() - 1]);
}

/// Returns the resident memory of this process; 0 on systems other than Linux.
fn resident_mb() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let kb =
        status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.split_whitespace().next()?.parse::<u64>().ok());
    kb.unwrap_or(0) / 1_024
}

/// Prints the percentiles of searches of all kinds, including second tries.
fn measure_search(tables: &ShopTables) {
    let texts = (0..100).flat_map(|round| {
        let (number, word) = (round * 997, rare_word(round));
        let (code, barcode) = (format!("sku{number}"), format!("2{number:012}"));
        let loose = [format!("{word}x"), format!("green {word} unknown"), "乌龙茶紫砂壶".into(), "gift boxes".into()];
        [words(number, 1), words(number, 3), "g".into(), code, barcode, word].into_iter().chain(loose)
    });
    let time = |text: String| {
        let query = ProductQuery { text, category: None, price_minor: i64::MIN..=i64::MAX, is_available: false };
        let began = Instant::now();
        black_box(tables.products.search(&query, (ProductSorting::Relevance, true), None, 50, &[]));
        began.elapsed()
    };
    let mut times: Vec<Duration> = texts.map(time).collect();
    times.sort_unstable();
    let [p50, p95, longest] = [50, 95, 100].map(|percent| times[(times.len() - 1) * percent / 100]);
    println!("{} searches: p50 {p50:.1?}, p95 {p95:.1?}, longest {longest:.1?}", times.len());
}

fn main() {
    let mut tables = ShopTables::default();
    // The times include making the entities, as a node has to read them.
    let report =
        |name: &str, began: Instant| println!("{name}: built in {:.1?}, {} MB in all", began.elapsed(), resident_mb());
    let began = Instant::now();
    (0..OTHERS).for_each(|number| tables.load(StoredEntity::Sku(sku(number))));
    (0..OTHERS).for_each(|number| tables.load(StoredEntity::Document(product(number))));
    report("SKUs and products", began);
    measure_search(&tables);
    let began = Instant::now();
    (0..OTHERS).for_each(|number| tables.load(StoredEntity::Account(account(number))));
    (0..ORDERS).for_each(|number| tables.load(StoredEntity::Order(order(number))));
    report("customers and orders", began);

    let all = OrderQuery::default;
    let find = |query: &OrderQuery| (tables.orders.find(query, true, 51), tables.orders.count_matches(query));
    let text = |text: &str| OrderQuery { text: Some(tables.order_text(text, true, true)), ..all() };
    let number = order(77).id.number();
    measure("orders: status and amount, with count", || {
        find(&OrderQuery { statuses: vec![OrderStatus::Paid], total_minor: 49_000..=60_000, ..all() })
    });
    measure("orders: nothing matches", || find(&OrderQuery { total_minor: 1..=2, ..all() }));
    measure("orders: end of the number", || find(&text(&number[20..])));
    measure("orders: name of customers and SKUs", || find(&text("uji 9")));
    measure("orders: SKU code", || find(&text("SKU-4711")));
    measure("customers by amount spent", || {
        tables.customers.page(&|_, _| true, (CustomerSorting::Spent(Currency::CNY), true), None, 50)
    });
    measure("stock by name", || tables.skus.page(SkuScope::All, &|_, _| true, (SkuSorting::Name, false), None, 50));

    let price_minor = i64::MIN..=i64::MAX;
    let products = |text: &str, facets: &[Facet]| {
        let query =
            ProductQuery { text: text.into(), category: None, price_minor: price_minor.clone(), is_available: false };
        tables.products.search(&query, (ProductSorting::Relevance, true), None, 50, facets)
    };
    for text in ["", "g", "green te", "龙井", "product 4711", "jasmine uji 99"] {
        measure(&format!("products: {text:?}"), || products(text, &[]));
    }
    measure("products: \"tea\" with facets", || products("tea", &[Facet::Category, Facet::Tag, Facet::Attributes]));
}
