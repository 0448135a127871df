//! The list of resources, from which the router, the OpenAPI document and the metrics are built.

use agora_actors::Shop;
use serde_json::Value;

use crate::{
    accounts, addresses, aftersales, api_keys, audit, backups, bill_views, body, buyers, carriers, categories, changes,
    cluster,
    config::ApiConfig,
    console, cors, customers, documents,
    endpoint::{self, Endpoint},
    exports, files, health, imports, items, lanes, ledger, media, metrics, money, openapi, order_status, orders,
    payments,
    permissions::AccessRules,
    postal_address, price_lists, prices, problem, product_list, product_search, products, providers, quotes,
    reconciliations, refunds, reports, reservations, reversals, rules, schema, search, sessions, settings, setup,
    shipments, sign_in, simulator, skus, staff,
    state::ApiState,
    stock, stock_control, storefront, transfers, upgrade, wallet_credits, wallets, warning_list, warnings,
};

type Resource = (fn() -> Vec<Endpoint>, fn() -> Value);

/// All resources except the OpenAPI document, which describes them.
const RESOURCES: &[Resource] = &[
    (skus::endpoints, skus::schemas),
    (stock::endpoints, stock::schemas),
    (reservations::endpoints, reservations::schemas),
    (transfers::endpoints, transfers::schemas),
    (stock_control::endpoints, stock_control::schemas),
    (accounts::endpoints, accounts::schemas),
    (customers::endpoints, customers::schemas),
    (buyers::endpoints, buyers::schemas),
    (wallets::endpoints, wallets::schemas),
    (wallet_credits::endpoints, wallet_credits::schemas),
    (orders::place::endpoints, orders::place::schemas),
    (orders::endpoints, orders::schemas),
    (payments::endpoints, payments::schemas),
    (refunds::endpoints, refunds::schemas),
    (reversals::endpoints, reversals::schemas),
    (shipments::endpoints, shipments::schemas),
    (aftersales::endpoints, aftersales::schemas),
    (providers::endpoints, providers::schemas),
    (carriers::endpoints, carriers::schemas),
    (lanes::endpoints, lanes::schemas),
    (reconciliations::endpoints, reconciliations::schemas),
    (ledger::endpoints, ledger::schemas),
    (reports::endpoints, reports::schemas),
    (warning_list::endpoints, warning_list::schemas),
    (search::endpoints, search::schemas),
    (product_search::endpoints, product_search::schemas),
    (products::endpoints, products::schemas),
    (product_list::endpoints, product_list::schemas),
    (price_lists::endpoints, price_lists::schemas),
    (prices::endpoints, prices::schemas),
    (quotes::endpoints, quotes::schemas),
    (simulator::endpoints, simulator::schemas),
    (rules::endpoints, rules::schemas),
    (categories::endpoints, categories::schemas),
    (settings::endpoints, settings::schemas),
    (setup::endpoints, setup::schemas),
    (files::endpoints, files::schemas),
    (imports::endpoints, imports::schemas),
    (exports::endpoints, exports::schemas),
    (sign_in::endpoints, sign_in::schemas),
    (staff::endpoints, staff::schemas),
    (sessions::endpoints, sessions::schemas),
    (api_keys::endpoints, api_keys::schemas),
    (changes::endpoints, changes::schemas),
    (audit::endpoints, audit::schemas),
    (cluster::endpoints, cluster::schemas),
    (addresses::endpoints, addresses::schemas),
    (backups::endpoints, backups::schemas),
    (upgrade::endpoints, upgrade::schemas),
    (health::endpoints, health::schemas),
    (metrics::endpoints, metrics::schemas),
];

/// Schemas that are used by several resources.
const SHARED_SCHEMAS: &[fn() -> Value] = &[
    bill_views::schemas,
    body::schemas,
    documents::schemas,
    items::schemas,
    money::schemas,
    order_status::schemas,
    postal_address::schemas,
    problem::schemas,
];

/// Returns the table of all endpoints.
pub fn endpoints() -> Vec<Endpoint> {
    let mut all: Vec<Endpoint> = RESOURCES.iter().flat_map(|(endpoints, _)| endpoints()).collect();
    all.extend(openapi::endpoints(document));
    all
}

pub fn document() -> Value {
    openapi::document(&endpoints(), &warnings::declare(schema::merge(schema_groups())))
}

fn schema_groups() -> impl Iterator<Item = Value> {
    let schemas = RESOURCES.iter().map(|(_, schemas)| schemas).chain(SHARED_SCHEMAS);
    schemas.map(|schemas| schemas())
}

/// Returns a router for all endpoints, the pictures, the console and the storefront.
pub fn router(state: ApiState) -> axum::Router {
    let endpoints = endpoints();
    let api = endpoint::router(&endpoints, &state);
    let api = match cors::layer(&state.config.cors_origins) {
        Some(layer) => api.layer(layer),
        None => api,
    };
    let console = console::router(&state, endpoints.len());
    let storefront = storefront::router(&state, endpoints.len() + 1);
    let media = media::router(&state, endpoints.len() + 1 + storefront::routes().count());
    api.merge(media).merge(console).merge(storefront)
}

impl ApiState {
    /// Creates the state of the API for a shop, and starts its lanes.
    ///
    /// # Panics
    /// When a key is empty or both keys are the same: a node must not start without access control.
    pub fn new(shop: Shop, config: ApiConfig) -> Self {
        let endpoints = endpoints().into_iter().map(|one| (one.method, one.path, one.rules));
        let pages = [console::ROUTE].into_iter().chain(storefront::routes()).chain(media::ROUTES);
        let pages = pages.map(|(method, path)| (method.parse().expect("a method"), path, AccessRules::default()));
        let state = Self::with_endpoints(shop, config, endpoints.chain(pages).collect());
        lanes::start(&state);
        state
    }
}

#[cfg(test)]
mod tests {
    use crate::auth::Access;

    #[test]
    fn every_endpoint_for_keys_declares_its_permission() {
        for endpoint in super::endpoints() {
            let is_for_keys = matches!(endpoint.access, Access::Shop | Access::Visitor | Access::Admin);
            assert_eq!(endpoint.rules.permission.is_some(), is_for_keys, "{} {}", endpoint.method, endpoint.path);
        }
    }

    #[test]
    fn no_two_resources_define_the_same_schema() {
        let mut names = std::collections::BTreeSet::new();
        for group in super::schema_groups() {
            for name in group.as_object().unwrap().keys() {
                assert!(names.insert(name.clone()), "{name} is defined twice");
            }
        }
    }
}
