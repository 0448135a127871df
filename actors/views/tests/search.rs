//! Promise: buyers find what they type. The products and queries are in `search.txt`.

use agora_actors::StoredEntity;
use agora_domain::{
    Currency, Document, SkuId, Uid,
    catalogue::{Category, Product},
    document::{DocumentBody, DocumentId},
};
use agora_views::{
    Closeness, FeedView, ShopTables,
    products::{ProductQuery, ProductSorting},
};
use serde_json::{Value, json};

/// Id, name and parent.
const CATEGORIES: [(u128, &str, Option<u128>); 3] = [(1, "Home", None), (2, "Kitchen", Some(1)), (3, "服装", None)];

fn document(kind: u16, id: u128, body: &Value) -> StoredEntity {
    let (id, body) = (Uid(id), body.to_string().into());
    let document =
        Document { kind, id, body, keys: vec![], due: None, version: 1, index: 1, created_ms: 0, updated_ms: 0 };
    StoredEntity::Document(document)
}

fn category_id(id: u128) -> String {
    DocumentId::<Category>::from(Uid(id)).to_string()
}

fn add_product(tables: &mut ShopTables, id: u64, fields: &[&str]) {
    let field = |at: usize| fields.get(at).copied().filter(|field| !field.is_empty());
    let sku = json!({
        "id": id, "terms": {"code": field(1), "name": "", "sellable": true, "price": {"minor": 100, "currency": Currency::CNY}},
        "on_hand_units": 1, "reserved_units": 0, "received_units": 0, "adjusted_units": 0, "shipped_units": 0,
        "version": 1, "stock_version": 0, "index": 1, "created_ms": 0, "updated_ms": 0,
    });
    tables.load(StoredEntity::Sku(serde_json::from_value(sku).unwrap()));
    let categories = CATEGORIES.iter().filter(|(_, name, _)| field(4) == Some(*name));
    let product = json!({
        "title": field(0), "slug": "x", "status": "ACTIVE", "tags": [], "attributes": {}, "options": [], "media": [],
        "description": field(5).unwrap_or_default().replace("LONG", &"filler ".repeat(1_000)), "external_id": null,
        "category_ids": categories.map(|(id, ..)| category_id(*id)).collect::<Vec<_>>(),
        "variants": [{"sku_id": SkuId(Uid(id.into())).to_string(), "barcode": field(2), "options": Vec::from_iter(field(3))}],
    });
    tables.load(document(Product::KIND.number, id.into(), &product));
}

/// Returns the tables, and each query with the title of its product.
fn shop() -> (ShopTables, Vec<(&'static str, &'static str)>) {
    let (mut tables, mut queries, mut title) = (ShopTables::default(), Vec::new(), "");
    let lines = include_str!("search.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    for (id, line) in (10..).zip(lines) {
        if line.starts_with(' ') {
            queries.extend(line.split(';').map(|query| (query.trim(), title)));
        } else {
            let fields: Vec<&str> = line.split('|').map(str::trim).collect();
            title = fields[0];
            add_product(&mut tables, id, &fields);
        }
    }
    for (id, name, parent) in CATEGORIES {
        let body = json!({"name": name, "parent_id": parent.map(category_id), "status": "ACTIVE", "schedule": []});
        tables.load(document(Category::KIND.number, id, &body));
    }
    (tables, queries)
}

fn first<'a>(tables: &'a ShopTables, text: &str) -> Option<(&'a str, Closeness)> {
    let query =
        ProductQuery { text: text.into(), category: None, price_minor: i64::MIN..=i64::MAX, is_available: false };
    let (page, _, closeness) = tables.products.search(&query, (ProductSorting::Relevance, true), None, 1, &[]);
    Some((tables.products.get(Uid(*page.ids.first()?))?.title.as_str(), closeness))
}

#[test]
fn each_query_finds_its_product_first() {
    let (tables, queries) = shop();
    assert!(queries.len() >= 60);
    let mut wrong = Vec::new();
    for (query, title) in queries {
        let closeness = match query.chars().next() {
            Some('~') => Closeness::Corrected,
            Some('?') => Closeness::Partial,
            _ => Closeness::Exact,
        };
        let found = first(&tables, query.trim_start_matches(['~', '?']));
        if found != Some((title, closeness)) {
            wrong.push(format!("{query} finds {found:?} instead of {title}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn punctuation_unknown_words_and_wrong_numbers_find_nothing() {
    let (tables, _) = shop();
    for text in ["???", "-", "\u{200b}", "unicorn", "a unicorn", "2000000000016", "HP-999Z", "冰箱"] {
        assert_eq!(first(&tables, text), None, "{text}");
    }
}
