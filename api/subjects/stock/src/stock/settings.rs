//! `/config/stock`: how orders are allocated to locations, and the default location.

use std::fmt;

use agora_api_base::{
    documents::{FieldChanges, only_document},
    endpoint::Endpoint,
    request::{
        check::Check,
        checked_body::{Patch, apply},
        inputs::{FreeText, Omittable, Plain, Unchecked},
    },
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
        only_document::patch::<StockSettings, StockSettingsPatch>(PATH, "changeStockSettings")
            .needs(Permission::SettingsWrite)
            .about("Changes the allocation of later orders, or the default location."),
    ]
}

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct StockSettingsPatch {
    strategy: Omittable<Plain<AllocationStrategy>>,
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

/// Unlike a derived patch, this one may be empty.
impl Unchecked for DefaultLocationPatch {
    type Valid = FieldChanges;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<FieldChanges> {
        let mut changes = FieldChanges::default();
        match self.name.0.as_deref() {
            Some("") => changes.reset("name"),
            name => changes.set("name", name.map(|name| check.label(format_args!("{at}/name"), name, NAME_CHARS_MAX))),
        }
        changes.read(check, at, "address", self.address);
        changes.read(check, at, "priority", self.priority);
        changes.read(check, at, "place", self.place);
        Some(changes)
    }
}
