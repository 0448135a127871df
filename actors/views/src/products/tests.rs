//! Tests of the table of products.

use std::{fs, path::Path, sync::Arc, time::Instant};

use agora_actors::FeedItem;
use agora_domain::{
    Change, Currency, Money, SkuEvent, SkuTerms,
    fact::{Fact, StockMove},
};
use serde_json::json;

use super::*;

fn sku_event(skus: &mut SkuTable, id: u128, event: SkuEvent, on_hand_post: u64) {
    let stock = StockMove { on_hand_pre: 0, on_hand_post, reserved_pre: 0, reserved_post: 0 };
    let id = SkuId(Uid(id));
    let fact = Fact { trace: 0, origin: None, version: 1, change: Change::Sku(id, event.clone()), stock: Some(stock) };
    skus.fold(id, &event, &FeedItem { index: 1, sub: 1, time_ms: 0, prev_head: [0; 32], fact });
}

fn skus() -> SkuTable {
    let mut skus = SkuTable::default();
    for (id, code, minor, on_hand) in [(1, "LJ-50", 4_900, 0), (2, "LJ-100", 8_900, 3), (3, "CUP-1", 2_000, 0)] {
        let price = Money::new(minor, Currency::CNY);
        let terms = Arc::new(SkuTerms { code: code.into(), name: code.into(), price, sellable: true });
        sku_event(&mut skus, id, SkuEvent::Created { terms, id: SkuId(Uid(id)) }, on_hand);
    }
    skus
}

fn category(id: u128) -> String {
    DocumentId::<Category>::from(Uid(id)).to_string()
}

fn product(title: &str, status: &str, category_id: u128, tag: &str, skus: &[u128]) -> String {
    let variants: Vec<_> =
        skus.iter().map(|sku| json!({"sku_id": SkuId(Uid(*sku)).to_string(), "options": []})).collect();
    let fields = json!({
        "title": title, "slug": "x", "description": "Picked by hand", "status": status, "tags": [tag],
        "category_ids": [category(category_id)], "attributes": {"Origin": "Hangzhou"}, "variants": variants, "options": [],
        "media": [{"hash": "ab", "alt": ""}], "external_id": null,
    });
    fields.to_string()
}

fn table() -> ProductTable {
    let (skus, mut table) = (skus(), ProductTable::default());
    // Cups are a category below tableware.
    table.write_category(Uid(11), &category_body(None));
    table.write_category(Uid(12), &category_body(Some(11)));
    table.write(Uid(21), &product("西湖龙井 Longjing tea", "ACTIVE", 10, "green", &[1, 2]), 5, &skus);
    table.write(Uid(22), &product("Tea cup", "ACTIVE", 12, "new", &[3]), 3, &skus);
    table.write(Uid(23), &product("Old tea", "ARCHIVED", 10, "green", &[]), 4, &skus);
    for (id, minor, units) in [(21, 8_900, 3), (22, 2_000, 0)] {
        let listing =
            ProductListing { price: Some(Money::new(minor, Currency::CNY)), units, ..ProductListing::default() };
        table.get(Uid(id)).unwrap().listing.set(listing, 1);
    }
    table
}

fn category_body(parent: Option<u128>) -> String {
    json!({"name": "x", "parent_id": parent.map(category), "status": "ACTIVE", "schedule": []}).to_string()
}

fn all() -> ProductQuery {
    ProductQuery { text: String::new(), category: None, price_minor: i64::MIN..=i64::MAX, is_available: false }
}

#[track_caller]
fn check(query: &ProductQuery, sorting: ProductSorting, descending: bool, expected: &[u128]) {
    let (page, ..) = table().search(query, (sorting, descending), None, 10, &[]);
    assert_eq!(page.ids, expected, "{query:?}");
}

#[test]
fn active_products_are_found_by_all_conditions() {
    let text = |text: &str| ProductQuery { text: text.into(), ..all() };
    let best = ProductSorting::Relevance;
    check(&all(), best, true, &[22, 21]);
    check(&text("tea"), best, true, &[22, 21]);
    check(&text("龙井"), best, true, &[21]);
    check(&text("lj-100"), best, true, &[21]);
    check(&text("hang pick lon"), best, true, &[21]);
    check(&text("coffee"), best, true, &[]);
    check(&ProductQuery { category: Some(Uid(11)), ..all() }, best, true, &[22]);
    check(&ProductQuery { is_available: true, ..all() }, best, true, &[21]);
    check(&ProductQuery { price_minor: 2_000..=4_000, ..all() }, best, true, &[22]);
    check(&all(), ProductSorting::Price, false, &[22, 21]);
    check(&all(), ProductSorting::Price, true, &[21, 22]);
    check(&all(), ProductSorting::Title, false, &[22, 21]);
}

#[test]
fn staff_list_products_of_every_status() {
    let (skus, table) = (skus(), table());
    let all = ProductFilter::default;
    let (created, changed, title) =
        ((ProductSorting::Created, false), (ProductSorting::LastChanged, true), (ProductSorting::Title, false));
    for (filter, sorting, expected) in [
        (all(), created, vec![21, 22, 23]),
        (all(), changed, vec![21, 23, 22]),
        (all(), title, vec![23, 22, 21]),
        (ProductFilter { statuses: vec![ProductStatus::Archived], ..all() }, created, vec![23]),
        (ProductFilter { category: Some(Uid(11).into()), ..all() }, created, vec![22]),
        (ProductFilter { sku: Some(SkuId(Uid(2))), ..all() }, created, vec![21]),
        (ProductFilter { sku: Some(SkuId(Uid(9))), ..all() }, created, vec![]),
        (ProductFilter { text: Some("j-10".into()), ..all() }, created, vec![21]),
        (ProductFilter { text: Some("ree".into()), ..all() }, created, vec![21, 23]),
        (ProductFilter { is_low: true, text: Some("cup".into()), ..all() }, created, vec![22]),
    ] {
        let mut seen = Vec::new();
        loop {
            let page = table.page(&filter, sorting, seen.last().map(|id| Uid(*id)), 2, &skus);
            assert_eq!(page.count, expected.len(), "{filter:?}");
            seen.extend(page.ids);
            if !page.more {
                break;
            }
        }
        assert_eq!(seen, expected, "{filter:?} {sorting:?}");
    }
    let (mut table, deleted) = (table, Uid(22));
    table.delete(deleted);
    assert_eq!(table.page(&all(), created, Some(deleted), 9, &skus).ids, [23], "after a deleted product");
}

#[test]
fn facets_count_all_found_products() {
    let (page, facets, _) = table().search(
        &all(),
        (ProductSorting::Created, true),
        None,
        1,
        &[Facet::Category, Facet::Tag, Facet::Attributes],
    );
    assert_eq!((page.ids, page.more, page.count), (vec![22], true, 2));
    let values: Vec<_> = facets.iter().map(|facet| (facet.attribute.as_deref(), facet.values.clone())).collect();
    let one = |value: &str| (value.to_owned(), 1);
    assert_eq!(
        values,
        [
            (None, vec![one(&category(10)), one(&category(12))]),
            (None, vec![one("green"), one("new")]),
            (Some("Origin"), vec![("Hangzhou".to_owned(), 2)]),
        ]
    );
}

#[test]
fn a_changed_product_is_only_found_by_its_new_text() {
    let (skus, mut table) = (skus(), table());
    table.write(Uid(21), &product("Biluochun", "ACTIVE", 10, "green", &[1]), 9, &skus);
    let found = |table: &ProductTable, text: &str| table.find(text, 9).map(|one| one.id.0).collect::<Vec<_>>();
    assert_eq!((found(&table, "longjing"), found(&table, "lj-100")), (vec![], vec![]));
    assert_eq!(found(&table, "bilu"), [21]);
    assert!(table.of_sku(SkuId(Uid(2))).is_none());
    table.change_stock(SkuId(Uid(1)), 0, 7);
    assert_eq!(table.get(Uid(21)).map(|one| one.available_units), Some(7));
    table.delete(Uid(21));
    assert!(found(&table, "bilu").is_empty() && table.get(Uid(21)).is_none());
}

#[test]
fn a_product_is_found_by_its_present_external_id() {
    let (skus, mut table) = (skus(), table());
    for (id, external_id) in [(23, "17"), (22, "17"), (21, "17"), (22, "18")] {
        let body = product("Tea", "ARCHIVED", 10, "green", &[]).replace("null", &format!("\"{external_id}\""));
        table.write(Uid(id), &body, 6, &skus);
    }
    let found = |external_id: &str| table.with_external_id(external_id).map(|id| id.0).collect::<Vec<_>>();
    assert_eq!([found("17"), found("18"), found("1")], [vec![21, 23], vec![22], vec![]]);
}

fn reopened(table: &ProductTable, dir: &Path) -> agora_storage::Result<ProductTable> {
    ProductTable::open(dir, table.saved.lock().as_ref().unwrap(), &skus())
}

/// rnewson/couchdb-lucene#179: the first query after each restart built the index again.
#[test]
fn a_table_from_its_file_finds_the_same_products() {
    let dir = tempfile::tempdir().unwrap();
    let mut table = table();
    table.write(Uid(22), &product("Glass mug", "ACTIVE", 12, "new", &[3]), 6, &skus());
    table.save(dir.path());

    let opened = reopened(&table, dir.path()).unwrap();
    assert_eq!(opened, table);
    for text in ["tea", "mugs", "龙井", "lj-100", "picked", "x"] {
        assert!(opened.matching(text).eq(table.matching(text)), "{text}");
    }
}

/// antflydb/antfly#309: the cost grew with all data instead of the changes.
#[test]
fn the_file_is_written_again_only_after_many_changes() {
    let dir = tempfile::tempdir().unwrap();
    let mut table = table();
    table.save(dir.path());
    fs::write(dir.path().join("products"), "damaged").unwrap();

    for id in 0..=file::CHANGED_MAX {
        table.note_change(1, Uid(id as u128), Instant::now());
        table.take_save_request(Instant::now() + file::CALM);
        table.save(dir.path());
        assert_eq!(reopened(&table, dir.path()).is_ok(), id == file::CHANGED_MAX);
    }
}

#[test]
fn an_outdated_file_requests_one_savepoint_when_the_changes_have_ended() {
    let began = Instant::now();
    let mut table = table();
    table.note_change(1, Uid(21), began);

    let later = Instant::now() + file::CALM;
    assert_eq!([began, later, later].map(|now| table.take_save_request(now)), [false, true, false]);
}

#[test]
fn continuing_changes_postpone_the_file_for_a_limited_time() {
    let dir = tempfile::tempdir().unwrap();
    let began = Instant::now();
    let mut table = table();

    for half in 0..=2 {
        let now = began + file::POSTPONED_MAX / 2 * half;
        table.note_change(1, Uid(21), now);
        assert_eq!(table.take_save_request(now), half == 2);
        table.save(dir.path());
        assert_eq!(dir.path().join("products").exists(), half == 2);
    }
}

#[test]
fn a_file_with_too_many_deleted_products_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let skus = skus();
    let body = product("Tea", "ACTIVE", 10, "green", &[]);
    let mut table = table();

    for (count, is_used) in [(file::DELETED_MAX, true), (1, false)] {
        for _ in 0..count {
            table.write(Uid(99), &body, 6, &skus);
            table.delete(Uid(99));
        }
        *table.saved.get_mut() = None;
        table.save(dir.path());
        assert_eq!(reopened(&table, dir.path()).is_ok(), is_used);
    }
}

/// orientechnologies/orientdb#1086: changes after a restart left old values in the index.
/// meilisearch/meilisearch#1809: a deleted document was found, also in place of a new one with its id.
#[test]
fn former_texts_are_not_found_after_restarts() {
    let dir = tempfile::tempdir().unwrap();
    let titles = ["Kettle", "Saucer", "Whisk"];
    let mut table = table();

    for title in titles {
        table.delete(Uid(22));
        for id in [21, 22] {
            table.write(Uid(id), &product(title, "ACTIVE", 10, "green", &[]), 6, &skus());
        }
        *table.saved.get_mut() = None;
        table.save(dir.path());
        table = reopened(&table, dir.path()).unwrap();

        for text in titles {
            assert_eq!(table.matching(text).count(), if text == title { 2 } else { 0 }, "{text} after {title}");
        }
    }
}

/// rmcrackan/Libation#1951, vshulcz/deja-vu#33: a truncated index was never rebuilt.
/// vshulcz/deja-vu#601: a missing one counted as empty. rohitg00/agentmemory#1179: a stale one was loaded.
#[test]
fn a_truncated_stale_or_missing_file_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("products");
    table().save(dir.path());
    let stale = fs::read(&path).unwrap();

    let mut table = table();
    table.delete(Uid(22));
    table.save(dir.path());
    let whole = fs::read(&path).unwrap();

    for bytes in [&whole[..], &whole[..whole.len() - 1], &[], &stale] {
        fs::write(&path, bytes).unwrap();
        assert_eq!(reopened(&table, dir.path()).is_ok(), bytes == whole);
    }
    fs::remove_file(path).unwrap();
    assert!(reopened(&table, dir.path()).is_err());
}

#[test]
fn a_moved_sku_has_its_new_product_also_if_that_is_written_first() {
    let mut table = table();
    table.write(Uid(21), &product("Tea set", "ACTIVE", 10, "green", &[1, 2, 3]), 7, &skus());
    table.delete(Uid(22));
    assert_eq!(table.of_sku(SkuId(Uid(3))).unwrap().0.id, Uid(21));
}
