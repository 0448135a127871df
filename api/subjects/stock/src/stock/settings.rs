//! `/config/stock`: how orders are allocated to locations, and the default location.

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        inputs::{FreeText, Omittable},
    },
    response::problem::ApiResult,
};
use agora_domain::{
    command::NAME_CHARS_MAX,
    people::Permission,
    stock::{AllocationStrategy, StockSettings},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::location_fields::{LocationPriority, NewLocationPlace};

const PATH: &str = "/api/v2/config/stock";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        only_document::read::<StockSettings>(PATH, "getStockSettings")
            .needs(Permission::SettingsRead)
            .about("Returns how orders are allocated to locations, and the default location."),
        only_document::patch::<StockSettings, _>(PATH, "changeStockSettings", StockSettingsPatch::into_changes)
            .needs(Permission::SettingsWrite)
            .about("Changes the allocation of later orders, or the default location."),
    ]
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct StockSettingsPatch {
    strategy: Omittable<AllocationStrategy>,
    allow_split: Omittable<bool>,
    opening_stock_needs_permission: Omittable<bool>,
    requests_need_confirmation: Omittable<bool>,
    default_location: Omittable<DefaultLocationPatch>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
struct DefaultLocationPatch {
    #[schemars(length(max = NAME_CHARS_MAX))]
    name: Omittable<String>,
    address: Omittable<FreeText>,
    priority: Omittable<LocationPriority>,
    place: Omittable<Option<NewLocationPlace>>,
}

impl StockSettingsPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes.set("strategy", self.strategy.0);
        changes.set("allow_split", self.allow_split.0);
        changes.set("opening_stock_needs_permission", self.opening_stock_needs_permission.0);
        changes.set("requests_need_confirmation", self.requests_need_confirmation.0);
        changes.set("default_location", self.default_location.0.map(|given| given.into_changes(&mut check)));
        changes.done(check)
    }
}

impl DefaultLocationPatch {
    fn into_changes(self, check: &mut Check) -> FieldChanges {
        let (at, mut changes) = ("/default_location", FieldChanges::default());
        match self.name.0.as_deref() {
            Some("") => changes.reset("name"),
            name => changes.set("name", name.map(|name| check.label(format_args!("{at}/name"), name, NAME_CHARS_MAX))),
        }
        changes.set("address", check.value(format_args!("{at}/address"), self.address));
        changes.set("priority", check.value(format_args!("{at}/priority"), self.priority));
        changes.set("place", check.value(format_args!("{at}/place"), self.place));
        changes
    }
}
