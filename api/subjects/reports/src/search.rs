//! `/search`: finds orders, products, SKUs and customers by a part of their number, code or name.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::{Access, Caller},
    endpoint::{Call, Endpoint},
    integrators::products_with,
    request::{headers::Reading, parameters},
    response::{problem::ApiResult, typed::Json},
    shared::past_orders::PastOrderFilter,
};
use agora_domain::{
    AccountId, Document, OrderId, SkuId, Uid, annotation::AnnotatedKind, buyers::PastOrder, catalogue::Product,
    document::DocumentId, fulfilment::Shipment, payments::Refund, people::Permission,
};
use agora_views::{
    OrderQuery, ShopTables, customers::CustomerEntry, products::ProductEntry, skus::SkuEntry, text::folded,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/search", Access::Shop, "search", search).needs(Permission::SettingsRead)
            .about(
                "Finds orders, products, SKUs and customers by a part of their number, code or name, as far as the client may \
                 read them. It also finds past orders.",
            )
            .reads(&["q", "limit"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "q").then(|| parameters::search("A part of a number, a code or a name, or a whole external id."))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SearchResults")]
struct SearchResultsView {
    data: Vec<SearchResultView>,
    as_of_index: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SearchResult")]
struct SearchResultView {
    #[schemars(extend("enum" = ["order", "product", "sku", "customer", "past_order"]))]
    kind: &'static str,
    id: String,
    /// The number of an order, or a name.
    title: String,
    /// The name of an order's customer or a past order's recipient, or the code of a SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<String>,
}

fn orders(
    tables: &ShopTables,
    text: &str,
    limit: usize,
    has_names: bool,
    sees_contacts: bool,
) -> Vec<SearchResultView> {
    let text = tables.own_order_text(text, has_names, sees_contacts);
    let found = tables.orders.find(&OrderQuery { text: Some(text), ..OrderQuery::default() }, true, limit);
    let customer = |id: OrderId| {
        let order = tables.orders.get(id).filter(|_| has_names)?;
        Some(tables.customers.get(order.account)?.name.to_string())
    };
    found
        .into_iter()
        .map(|id| SearchResultView { kind: "order", id: id.to_string(), title: id.number(), note: customer(id) })
        .collect()
}

fn past_orders(rows: &ReadView, caller: Caller, text: &str, limit: usize) -> ApiResult<Vec<SearchResultView>> {
    let view = |(document, order): (Document, PastOrder)| {
        let note =
            order.addresses().map(|address| &address.name).chain([&order.name]).find(|name| !name.is_empty()).cloned();
        let id = DocumentId::<PastOrder>::from(document.id).to_string();
        SearchResultView { kind: "past_order", id, title: order.number, note }
    };
    let found = PastOrderFilter::new(caller, None, Some(text)).find(rows, None, limit)?;
    Ok(found.orders.into_iter().map(view).collect())
}

fn products(tables: &ShopTables, text: &str, limit: usize) -> Vec<SearchResultView> {
    let view = |product: &ProductEntry| SearchResultView {
        kind: "product",
        id: product.id_text(),
        title: product.title.clone(),
        note: product
            .variants
            .first()
            .and_then(|variant| tables.skus.get(variant.sku))
            .map(|sku| sku.terms.code.clone()),
    };
    tables.products.find(text, limit).map(view).collect()
}

/// Finds SKUs, first those with exactly this code or barcode. Those of a product are not found by their
/// name, because the product has it.
fn skus(tables: &ShopTables, text: &str, limit: usize) -> Vec<SearchResultView> {
    let scanned = tables.products.skus_with_barcode(text);
    let mut others = Vec::new();
    let exact = tables.skus.select(|id, sku| {
        let is_exact = sku.code() == text || scanned.contains(&id);
        if !is_exact
            && others.len() < limit
            && sku.contains(text)
            && (tables.products.of_sku(id).is_none() || sku.code_contains(text))
        {
            others.push((id, sku.clone()));
        }
        is_exact.then(|| (id, sku.clone()))
    });
    let exact: Vec<_> = exact.take(limit).collect();
    let found = exact.into_iter().chain(others);
    let view = |(id, sku): (SkuId, SkuEntry)| SearchResultView {
        kind: "sku",
        id: id.to_string(),
        title: sku.terms.name.clone(),
        note: Some(sku.terms.code.clone()),
    };
    found.take(limit).map(view).collect()
}

fn customers(tables: &ShopTables, text: &str, limit: usize, sees_contacts: bool) -> Vec<SearchResultView> {
    // A number finds the order itself, which names its customer.
    let text = tables.customer_text(text, false, sees_contacts);
    let found = tables.customers.select(|id, customer| text.matches(id, customer).then(|| (id, customer.clone())));
    let view = |(id, customer): (AccountId, CustomerEntry)| SearchResultView {
        kind: "customer",
        id: id.to_string(),
        title: customer.name.to_string(),
        note: None,
    };
    found.take(limit).map(view).collect()
}

/// Finds what has exactly this external id. A shipment or a refund is shown as its order.
fn by_external_id(rows: &ReadView, call: &Call, text: &str, products: &[Uid]) -> ApiResult<Vec<SearchResultView>> {
    let order = |id: OrderId| call.may(Permission::OrdersRead).then(|| ("order", id.to_string(), id.number()));
    let mut results: Vec<SearchResultView> = Vec::new();
    let mut objects: Vec<(AnnotatedKind, Uid)> = Vec::new();
    for kind in AnnotatedKind::ALL.into_iter().filter(|kind| call.may(kind.read_permission())) {
        if kind == AnnotatedKind::Product {
            objects.extend(products.iter().map(|id| (kind, *id)));
        } else {
            objects.extend(rows.by_external_id(kind, text)?.map(|id| (kind, id)));
        }
    }
    for (kind, id) in objects {
        let titled = |title: String| (kind.as_str(), kind.id_text(id), title);
        let found = match kind {
            AnnotatedKind::Order => order(OrderId(id)),
            AnnotatedKind::Customer => rows.customer_name(AccountId(id))?.map(titled),
            AnnotatedKind::Product => rows.content::<Product>(id)?.map(|product| titled(product.title)),
            AnnotatedKind::Sku => rows.sku(SkuId(id))?.map(|sku| titled(sku.terms.name.clone())),
            AnnotatedKind::Shipment => rows.content::<Shipment>(id)?.and_then(|parcel| order(parcel.order_id)),
            AnnotatedKind::Refund => rows.content::<Refund>(id)?.and_then(|refund| order(refund.order_id)),
        };
        let found = found.filter(|(_, id, _)| results.iter().all(|known| known.id != *id));
        results.extend(found.map(|(kind, id, title)| SearchResultView {
            kind,
            id,
            title,
            note: Some(text.to_owned()),
        }));
    }
    Ok(results)
}

/// Takes results from all groups in turn, so that no kind hides the others.
fn share(groups: [Vec<SearchResultView>; 5], limit: usize) -> Vec<SearchResultView> {
    let mut left = limit;
    let mut taken = [0; 5];
    while left > 0 {
        let before = left;
        for (taken, group) in taken.iter_mut().zip(&groups) {
            if left > 0 && *taken < group.len() {
                *taken += 1;
                left -= 1;
            }
        }
        if left == before {
            break;
        }
    }
    groups.into_iter().zip(taken).flat_map(|(group, taken)| group.into_iter().take(taken)).collect()
}

async fn search(call: Call) -> ApiResult<Json<SearchResultsView>> {
    let query = call.query()?;
    let (limit, text) = (query.limit()?, query.search_text()?);
    let rows = call.view(Reading::Many).await?;
    let (permissions, sees_contacts) = (call.caller.permissions, call.caller.sees_contacts);
    let past = match &text {
        Some(text) if permissions.has(Permission::CustomersRead) => past_orders(&rows, call.caller, text, limit)?,
        _ => Vec::new(),
    };
    let external_id = text.as_ref().map(|text| text.trim().to_owned());
    let read = move |tables: &ShopTables| {
        let Some(text) = text else { return Vec::new() };
        let folded = folded(&text);
        let groups = [
            if permissions.has(Permission::OrdersRead) {
                orders(tables, &text, limit, permissions.has(Permission::CustomersRead), sees_contacts)
            } else {
                Vec::new()
            },
            past,
            if permissions.has(Permission::CatalogRead) { products(tables, &text, limit) } else { Vec::new() },
            if permissions.has(Permission::CatalogRead) { skus(tables, &folded, limit) } else { Vec::new() },
            if permissions.has(Permission::CustomersRead) {
                customers(tables, &text, limit, sees_contacts)
            } else {
                Vec::new()
            },
        ];
        share(groups, limit)
    };
    let (others, as_of_index) = call.tables(0, read).await?;
    let mut data = Vec::new();
    if let Some(external_id) = external_id {
        let products = products_with(&call, 0, &external_id).await?;
        data = by_external_id(&rows, &call, &external_id, &products)?;
    }
    data.retain(|exact| others.iter().all(|other| other.id != exact.id));
    data.extend(others);
    data.truncate(limit);
    Ok(Json::new(&SearchResultsView { data, as_of_index }).read_at(as_of_index, rows.staleness()))
}
