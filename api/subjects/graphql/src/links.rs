//! The fields that read: each names its REST operation, whose other parameters become its arguments.

use agora_api_base::{components::SchemaSet, documents::remove_fields};
use agora_api_feed::events::EventView;
use agora_domain::OrderStatus;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

pub const QUERY: &str = "Query";
pub const SUBSCRIPTION: &str = "Subscription";
/// The parameter that a field passes on to the fields below it.
pub const AS_OF: &str = "as_of";

/// Other names of parameters, and one that a relation replaces.
pub const OMITTED_PARAMETERS: [&str; 3] = ["user_id", "type", "expand"];
/// Type, REST name and GraphQL name of a field whose own name a relation takes.
pub const RENAMED: [(&str, &str, &str); 1] = [("Customer", "orders", "orderCount")];

pub struct GraphLink {
    /// The type that has the field.
    pub owner: &'static str,
    pub name: &'static str,
    pub operation: &'static str,
    /// The parameter that receives the owner's field `key`. Both are empty for a root field.
    pub parameter: &'static str,
    pub key: &'static str,
    /// The `aggregate` that an event must have.
    pub aggregate: Option<&'static str>,
    /// The list that takes `parameter` instead. `operation` then reads its first item.
    pub finder: Option<&'static str>,
}

const fn link(
    owner: &'static str,
    name: &'static str,
    operation: &'static str,
    parameter: &'static str,
    key: &'static str,
) -> GraphLink {
    GraphLink { owner, name, operation, parameter, key, aggregate: None, finder: None }
}

const fn root(name: &'static str, operation: &'static str) -> GraphLink {
    link(QUERY, name, operation, "", "")
}

const fn of_sku(owner: &'static str, name: &'static str, operation: &'static str) -> GraphLink {
    link(owner, name, operation, "sku_id", "sku_id")
}

const fn events(owner: &'static str) -> GraphLink {
    link(owner, "events", "listEvents", "object", "id")
}

const fn of_event(
    aggregate: &'static str,
    name: &'static str,
    operation: &'static str,
    parameter: &'static str,
) -> GraphLink {
    GraphLink { aggregate: Some(aggregate), ..link("Event", name, operation, parameter, "aggregate_id") }
}

pub const LINKS: &[GraphLink] = &[
    root("order", "getOrder"),
    root("orders", "listOrders"),
    root("customer", "getCustomer"),
    root("customers", "listCustomers"),
    root("product", "getProduct"),
    root("products", "listProducts"),
    root("category", "getCategory"),
    root("categories", "listCategories"),
    root("sku", "getSku"),
    root("skuByCode", "getSkuByCode"),
    root("skus", "listSkus"),
    root("stock", "getStock"),
    root("stockLevels", "listStock"),
    root("movements", "listMovements"),
    root("locations", "listLocations"),
    root("event", "getEvent"),
    root("events", "listEvents"),
    root("storefrontShop", "getStorefrontShop"),
    root("storefrontCategories", "listStorefrontCategories"),
    root("storefrontProduct", "getStorefrontProduct"),
    root("storefrontProducts", "listStorefrontProducts"),
    root("storefrontVariants", "listStorefrontVariants"),
    root("storefrontFields", "listStorefrontFields"),
    root("storefrontPage", "getStorefrontPage"),
    root("storefrontPages", "listStorefrontPages"),
    link("StorefrontTile", "product", "getStorefrontProduct", "slug", "slug"),
    link("StorefrontCategory", "products", "listStorefrontProducts", "category", "id"),
    link("Order", "customer", "getCustomer", "account_id", "user_id"),
    link("Order", "movements", "listMovements", "order_no", "order_no"),
    events("Order"),
    of_sku("OrderLine", "sku", "getSku"),
    link("Customer", "orders", "listOrders", "customer_id", "id"),
    events("Customer"),
    events("Product"),
    of_sku("ProductVariant", "sku", "getSku"),
    link("Category", "parent", "getCategory", "category_id", "parent_id"),
    link("Category", "children", "listCategories", "parent_id", "id"),
    link("Category", "products", "listProducts", "category_id", "id"),
    GraphLink { finder: Some("listProducts"), ..link("Sku", "product", "getProduct", "sku_id", "id") },
    link("Sku", "stock", "getStock", "sku_id", "id"),
    link("Sku", "movements", "listMovements", "sku_id", "id"),
    link("Sku", "orders", "listOrders", "sku_id", "id"),
    events("Sku"),
    of_sku("Stock", "sku", "getSku"),
    of_sku("StockLevel", "sku", "getSku"),
    link("StockLevel", "product", "getProduct", "product_id", "product_id"),
    of_sku("Movement", "sku", "getSku"),
    link("Movement", "order", "getOrder", "order_no", "order_no"),
    of_event("order", "order", "getOrder", "order_no"),
    of_event("sku", "sku", "getSku", "sku_id"),
    of_event("product", "product", "getProduct", "product_id"),
    of_event("account", "customer", "getCustomer", "account_id"),
    link("OrderUpdate", "order", "getOrder", "order_no", "order_no"),
];

/// A field of subscriptions.
pub struct GraphTopic {
    pub name: &'static str,
    pub about: &'static str,
    /// The name and the description of the argument that selects its updates.
    pub filter: (&'static str, &'static str),
    /// The name and the schema of its updates.
    pub update: (&'static str, Value),
}

pub const EVENTS: &str = "events";

// The updates of both topics, from the frames of the feed.
#[derive(Serialize, JsonSchema)]
pub struct GraphUpdate<'a> {
    /// The first update is `ready`. After `gap`, read again what you show: updates were lost.
    #[schemars(with = "String")]
    pub kind: &'a Value,
    /// The log index of the change.
    #[schemars(with = "Option<u64>")]
    pub index: &'a Value,
    /// The `resumeAfter` of a subscription that continues after this update.
    #[schemars(with = "u64")]
    pub resume_after: &'a Value,
    /// In `ready` and `gap`: send it together with `resumeAfter`.
    #[schemars(with = "Option<String>")]
    pub lineage: &'a Value,
    #[schemars(with = "Option<EventView>")]
    pub event: &'a Value,
    #[schemars(with = "Option<String>")]
    pub order_no: &'a Value,
    /// Present if it is new.
    #[schemars(with = "Option<OrderStatus>")]
    pub status: &'a Value,
}

fn update_schema(kinds: &[&str], omitted_fields: &[&str]) -> Value {
    let mut schema = SchemaSet::of_responses().add(GraphUpdate::json_schema);
    schema["properties"]["kind"]["enum"] = [&["ready", "gap"], kinds].concat().into();
    if let Ok(schema) = (&mut schema).try_into() {
        remove_fields(schema, omitted_fields);
    }
    schema
}

pub fn topics() -> [GraphTopic; 2] {
    [
        GraphTopic {
            name: EVENTS,
            about: "The events of the change feed. Needs `changes:read`.",
            filter: ("types", "Event types or prefixes such as `order.*`, separated by commas. Default: `*`."),
            update: ("EventUpdate", update_schema(&["event"], &["order_no", "status"])),
        },
        GraphTopic {
            name: "orderUpdates",
            about: "Changes of the orders that the client may read, and of their payments, refunds and shipments.",
            filter: ("customerId", "Selects the orders of one account."),
            update: ("OrderUpdate", update_schema(&["order_status_updated", "order_changed"], &["event"])),
        },
    ]
}
