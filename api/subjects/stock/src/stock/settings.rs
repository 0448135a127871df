//! `/config/stock`: how orders are allocated to locations, and the default location.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        fields::{Whole, nullable, present},
    },
    response::{
        problem::ApiResult,
        schema::{body, boolean, object, of, one_of, or_null, string, text},
    },
};
use agora_domain::{
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    people::Permission,
    stock::{AllocationStrategy, StockSettings},
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::location_fields::{NewLocationPlace, check_place, check_priority};

const PATH: &str = "/api/v2/config/stock";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<StockSettings>(PATH, "getStockSettings")
            .needs(Permission::SettingsRead)
            .about("Returns how orders are allocated to locations, and the default location.")
            .gives("StockSettings"),
        only_document::patch::<StockSettings, _>(PATH, "changeStockSettings", StockSettingsPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes the allocation of later orders, or the default location.")
            .takes("StockSettingsPatch")
            .gives("StockSettings"),
    ]
}

pub fn schemas() -> Value {
    let strategy = || one_of(&["PRIORITY", "NEAREST", "MOST_STOCK"]);
    json!({
        "StockSettings": only_document::schema(object([
            ("strategy", strategy()),
            ("allow_split", boolean()),
            ("opening_stock_needs_permission?", boolean()),
            ("requests_need_confirmation?", boolean()),
            ("default_location", object([
                ("name", string()),
                ("address", string()),
                ("priority", of("LocationPriority")),
                ("place", or_null(of("LocationPlace"))),
            ])),
        ])),
        "StockSettingsPatch": body([
            ("strategy?", strategy()),
            ("allow_split?", boolean()),
            ("opening_stock_needs_permission?", boolean()),
            ("requests_need_confirmation?", boolean()),
            ("default_location?", body([
                ("name?", text(NAME_CHARS_MAX)),
                ("address?", text(TEXT_CHARS_MAX)),
                ("priority?", of("LocationPriority")),
                ("place?", or_null(of("NewLocationPlace"))),
            ])),
        ]),
    })
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct StockSettingsPatch {
    #[serde(default, deserialize_with = "present")]
    strategy: Option<AllocationStrategy>,
    #[serde(default, deserialize_with = "present")]
    allow_split: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    opening_stock_needs_permission: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    requests_need_confirmation: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    default_location: Option<DefaultLocationPatch>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct DefaultLocationPatch {
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    address: Option<String>,
    #[serde(default, deserialize_with = "present")]
    priority: Option<Whole>,
    #[serde(default, deserialize_with = "nullable")]
    place: Option<Option<NewLocationPlace>>,
}

impl StockSettingsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes.set("strategy", self.strategy);
        changes.set("allow_split", self.allow_split);
        changes.set("opening_stock_needs_permission", self.opening_stock_needs_permission);
        changes.set("requests_need_confirmation", self.requests_need_confirmation);
        changes.set("default_location", self.default_location.map(|given| given.into_changes(&mut check)));
        changes.done(check)
    }
}

impl DefaultLocationPatch {
    fn into_changes(self, check: &mut Check) -> FieldChanges {
        let (at, mut changes) = ("/default_location", FieldChanges::default());
        match self.name.as_deref() {
            Some("") => changes.reset("name"),
            name => changes.set("name", name.map(|name| check.label(format_args!("{at}/name"), name, NAME_CHARS_MAX))),
        }
        changes.set("address", self.address.map(|address| check.text(format_args!("{at}/address"), Some(address))));
        changes.set("priority", self.priority.map(|priority| check_priority(check, at, priority)));
        changes.set("place", self.place.map(|place| check_place(check, at, place)));
        changes
    }
}
