//! `/locations`: the places where stock is kept.

use std::cmp::Reverse;

use agora_api_base::{
    access::auth::Access,
    documents::{self},
    endpoint::{Call, Endpoint},
    request::{
        checked_body::{Checked, Patch, ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, Label, Omittable, UpperCode},
    },
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    command::NAME_CHARS_MAX,
    document::ListKey,
    people::Permission,
    sku::LocationId,
    stock::{LOCATION_CODE_CHARS_MAX, Location},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::location_fields::{LocationPriority, NewLocationPlace};

const PATH: &str = "/api/v2/locations";
const ONE: &str = "/api/v2/locations/{location_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        documents::create::<Location, NewLocation>(PATH, "createLocation", new_location)
            .needs(Permission::StockWrite)
            .about("Creates a location. No other location may have the same code."),
        documents::list::<Location>(PATH, "listLocations", |_| Ok(ListKey::ALL))
            .needs(Permission::StockRead)
            .about("Lists all but the default location, oldest first."),
        documents::read::<Location>(ONE, "getLocation").needs(Permission::StockRead).about("Returns a location."),
        documents::patch::<Location, LocationPatch>(ONE, "changeLocation")
            .needs(Permission::StockWrite)
            .about("Changes a location, if `If-Match` names its version."),
        documents::delete::<Location>(ONE, "deleteLocation")
            .needs(Permission::StockWrite)
            .about("Deletes a location that never had stock, if `If-Match` names its version, and frees its code."),
        Endpoint::get("/api/v2/stock/locations", Access::Shop, "listStockLocations", list_all)
            .needs(Permission::StockRead)
            .about("Lists all locations, also the default one, in order of priority."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewLocation {
    code: UpperCode<LOCATION_CODE_CHARS_MAX>,
    name: Label<NAME_CHARS_MAX>,
    #[serde(default)]
    address: Omittable<FreeText>,
    priority: Option<LocationPriority>,
    place: Option<NewLocationPlace>,
}

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct LocationPatch {
    code: Omittable<UpperCode<LOCATION_CODE_CHARS_MAX>>,
    name: Omittable<Label<NAME_CHARS_MAX>>,
    address: Omittable<FreeText>,
    priority: Omittable<LocationPriority>,
    place: Omittable<Option<NewLocationPlace>>,
}

fn new_location(given: Checked<NewLocation>) -> Location {
    Location {
        code: given.code,
        name: given.name,
        address: given.address.unwrap_or_default(),
        priority: given.priority.unwrap_or(0),
        place: given.place,
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StockLocation")]
struct StockLocationView {
    id: LocationId,
    #[serde(flatten)]
    location: Location,
}

#[derive(Serialize, JsonSchema)]
struct StockLocations {
    data: Vec<StockLocationView>,
}

async fn list_all(call: Call) -> ApiResult<Json<StockLocations>> {
    let view = call.view(Reading::One).await?;
    let rules = call.api.shop.rules()?;
    let ids = [LocationId::DEFAULT].into_iter().chain(rules.locations.keys().copied());
    let mut data: Vec<_> = ids.filter_map(|id| Some(StockLocationView { id, location: rules.location(id)? })).collect();
    data.sort_by_key(|one| Reverse(one.location.priority));
    Ok(Json::new(&StockLocations { data }).read(&view))
}
