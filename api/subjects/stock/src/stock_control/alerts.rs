//! `/stock/alerts` and `/config/stock-alerts`: low, empty and refilled stock.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, only_document},
    endpoint::{Call, Endpoint, NoBody},
    request::{
        checked_body::{Patch, apply},
        inputs::Omittable,
    },
    response::{
        page::PageView,
        problem::ApiResult,
        schema::{about, of},
        typed::Json,
    },
};
use agora_domain::{
    SkuId,
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
    stock::{AlertAction, AlertSettings, AlertStatus, StockAlert},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::GivenUnits;

const SETTINGS: &str = "/api/v2/config/stock-alerts";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/stock/alerts", Access::Shop, "listStockAlerts", list)
            .packed()
            .needs(Permission::StockRead)
            .about("Lists the alerts of low, empty and refilled stock, newest first.")
            .reads(&["status", "sku_id", "limit", "cursor"])
            .describes(parameter),
        documents::read::<StockAlert>("/api/v2/stock/alerts/{stock_alert_id}", "getStockAlert")
            .needs(Permission::StockRead)
            .about("Returns a stock alert."),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/alerts/{stock_alert_id}/ack",
            "acknowledgeStockAlert",
            acknowledge,
        )
        .needs(Permission::StockWrite)
        .about("Records who has seen an open alert. Any other alert is returned unchanged."),
        only_document::read::<AlertSettings>(SETTINGS, "getAlertSettings")
            .needs(Permission::StockRead)
            .about("Returns the shop's threshold for stock alerts."),
        only_document::patch::<AlertSettings, AlertSettingsPatch>(SETTINGS, "changeAlertSettings")
            .needs(Permission::StockWrite)
            .about("Sets the shop's threshold for stock alerts. `null` removes it."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status").then(|| about(of("StockAlertStatus"), "Selects by status."))
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<StockAlert>>>> {
    let query = call.query()?;
    let named = |name: &str| serde_json::from_value::<AlertStatus>(name.into()).ok();
    let status = query.read_given("status", "OPEN, ACKNOWLEDGED or CLOSED", named)?;
    let sku = query.read_given("sku_id", "a SKU id such as sku_01…", |text| SkuId::parse_prefixed(text).ok())?;
    let key = sku.map(StockAlert::of).or(status.map(AlertStatus::list)).unwrap_or(ListKey::ALL);
    documents::sorted_page_of::<StockAlert, _>(&call, key, true, |_, document| {
        let alert: StockAlert = document.read()?;
        let is_selected = status.is_none_or(|status| status == alert.status);
        Ok(is_selected.then(|| DocumentView::with(alert, document, document.index)))
    })
    .await
}

async fn acknowledge(call: Call, id: DocumentId<StockAlert>, _: NoBody) -> ApiResult<Json<DocumentView<StockAlert>>> {
    let action = AlertAction::Acknowledge { by: call.principal().public_name() };
    documents::shown(&call.write(DocumentRequest::perform::<StockAlert>(id.uid(), &action)).await?)
}

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct AlertSettingsPatch {
    low_threshold: Omittable<Option<GivenUnits>>,
    hysteresis: Omittable<GivenUnits>,
}
