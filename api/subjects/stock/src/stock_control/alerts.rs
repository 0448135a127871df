//! `/stock/alerts` and `/config/stock-alerts`: low, empty and refilled stock.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, FieldChanges, json_text, only_document, path_id},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{Nothing, parse_or_empty},
        check::Check,
        fields::{Whole, nullable, present},
    },
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{about, body, count, id, maybe_count, maybe_whole, object, of, one_of, or_null, string, whole},
    },
};
use agora_domain::{
    SkuId,
    document::{DocumentOperation, ListKey},
    id::PrefixedId,
    people::Permission,
    sku::QUANTITY_UNITS_MAX,
    stock::{AlertAction, AlertSettings, AlertStatus, StockAlert},
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

const SETTINGS: &str = "/api/v2/config/stock-alerts";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/stock/alerts", Access::Shop, "listStockAlerts", list)
            .needs(Permission::StockRead)
            .about("Lists the alerts of low, empty and refilled stock, newest first.")
            .reads(&["status", "sku_id", "limit", "cursor"])
            .describes(parameter)
            .gives("StockAlertPage"),
        documents::read::<StockAlert>("/api/v2/stock/alerts/{stock_alert_id}", "getStockAlert")
            .needs(Permission::StockRead)
            .about("Returns a stock alert.")
            .gives("StockAlert"),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/alerts/{stock_alert_id}/ack",
            "acknowledgeStockAlert",
            acknowledge,
        )
        .needs(Permission::StockWrite)
        .about("Records who has seen an open alert. Any other alert is returned unchanged.")
        .may_take("Nothing")
        .gives("StockAlert"),
        only_document::read::<AlertSettings>(SETTINGS, "getAlertSettings")
            .needs(Permission::StockRead)
            .about("Returns the shop's threshold for stock alerts.")
            .gives("AlertSettings"),
        only_document::patch::<AlertSettings, _>(SETTINGS, "changeAlertSettings", AlertSettingsPatch::into_changes)
            .needs(Permission::StockWrite)
            .about("Sets the shop's threshold for stock alerts. `null` removes it.")
            .takes("AlertSettingsPatch")
            .gives("AlertSettings"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status").then(|| about(of("StockAlertStatus"), "Selects by status."))
}

pub fn schemas() -> Value {
    let units_max = i64::from(QUANTITY_UNITS_MAX);
    json!({
        "StockAlert": documents::schema::<StockAlert>(object([
            ("sku_id", id(SkuId::PREFIX)),
            ("sku_code", string()),
            ("name", string()),
            ("type", one_of(&["LOW", "OUT", "BACK"])),
            ("status", of("StockAlertStatus")),
            ("available", count()),
            ("threshold", count()),
            ("stock_index", count()),
            ("acknowledged_by", or_null(string())),
        ])),
        "StockAlertStatus": one_of(&["OPEN", "ACKNOWLEDGED", "CLOSED"]),
        "StockAlertPage": page::schema("StockAlert"),
        "AlertSettings": only_document::schema(object([("low_threshold", maybe_count()), ("hysteresis", count())])),
        "AlertSettingsPatch": body([("low_threshold?", maybe_whole(0, units_max)), ("hysteresis?", whole(0, units_max))]),
    })
}

async fn list(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let named = |name: &str| serde_json::from_value::<AlertStatus>(name.into()).ok();
    let status = query.read_given("status", "OPEN, ACKNOWLEDGED or CLOSED", named)?;
    let sku = query.read_given("sku_id", "a SKU id such as sku_01…", |text| SkuId::parse_prefixed(text).ok())?;
    let key = sku.map(StockAlert::of).or(status.map(AlertStatus::list)).unwrap_or(ListKey::ALL);
    documents::sorted_page::<StockAlert, _>(&call, key, true, |_, document| {
        let alert: StockAlert = document.read()?;
        let is_selected = status.is_none_or(|status| status == alert.status);
        Ok(is_selected.then(|| DocumentView::with(alert, document, document.index)))
    })
    .await
}

async fn acknowledge(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<StockAlert>(&call)?;
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let action = AlertAction::Acknowledge { by: call.principal().public_name() };
    let written = documents::change(&call, id, None, DocumentOperation::Perform(json_text(&action))).await?;
    documents::show_written::<StockAlert>(&written, written_document(&written)?, Success::Ok)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AlertSettingsPatch {
    #[serde(default, deserialize_with = "nullable")]
    low_threshold: Option<Option<Whole>>,
    #[serde(default, deserialize_with = "present")]
    hysteresis: Option<Whole>,
}

impl AlertSettingsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        for (name, given) in [("low_threshold", self.low_threshold), ("hysteresis", self.hysteresis.map(Some))] {
            changes.set(
                name,
                given.map(|units| check.whole(format_args!("/{name}"), units?, 0, QUANTITY_UNITS_MAX.into())),
            );
        }
        changes.done(check)
    }
}
