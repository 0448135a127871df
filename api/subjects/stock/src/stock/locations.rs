//! `/locations`: the places where stock is kept.

use std::cmp::Reverse;

use agora_api_base::{
    access::auth::Access,
    documents::{self, FieldChanges},
    endpoint::{Call, Endpoint},
    request::{
        check::Check,
        fields::{Whole, nullable, present},
        headers::Reading,
    },
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{body, code, label, list, location_id, object, of, or_null, string, text},
    },
};
use agora_domain::{
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    document::ListKey,
    people::Permission,
    sku::LocationId,
    stock::{LOCATION_CODE_CHARS_MAX, Location},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::location_fields::{NewLocationPlace, check_place, check_priority};

const PATH: &str = "/api/v2/locations";
const ONE: &str = "/api/v2/locations/{location_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        documents::create(PATH, "createLocation", NewLocation::into_body)
            .needs(Permission::StockWrite)
            .about("Creates a location. No other location may have the same code.")
            .takes("NewLocation")
            .makes("Location"),
        documents::list::<Location>(PATH, "listLocations", |_| Ok(ListKey::ALL))
            .needs(Permission::StockRead)
            .about("Lists all but the default location, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("LocationPage"),
        documents::read::<Location>(ONE, "getLocation")
            .needs(Permission::StockRead)
            .about("Returns a location.")
            .gives("Location"),
        documents::patch::<Location, _>(ONE, "changeLocation", LocationPatch::into_changes)
            .needs(Permission::StockWrite)
            .about("Changes a location, if `If-Match` names its version.")
            .takes("LocationPatch")
            .gives("Location"),
        documents::delete::<Location>(ONE, "deleteLocation")
            .needs(Permission::StockWrite)
            .about("Deletes a location that never had stock, if `If-Match` names its version, and frees its code."),
        Endpoint::get("/api/v2/stock/locations", Access::Shop, "listStockLocations", list_all)
            .needs(Permission::StockRead)
            .about("Lists all locations, also the default one, in order of priority.")
            .gives("StockLocations"),
    ]
}

pub fn schemas() -> Value {
    let mut patch = body([
        ("code?", code(LOCATION_CODE_CHARS_MAX)),
        ("name?", label(NAME_CHARS_MAX)),
        ("address?", text(TEXT_CHARS_MAX)),
        ("priority?", of("LocationPriority")),
        ("place?", or_null(of("NewLocationPlace"))),
    ]);
    patch["minProperties"] = 1.into();
    let fields = [
        ("code", string()),
        ("name", string()),
        ("address", string()),
        ("priority?", of("LocationPriority")),
        ("place?", of("LocationPlace")),
    ];
    json!({
        "NewLocation": body([
            ("code", code(LOCATION_CODE_CHARS_MAX)),
            ("name", label(NAME_CHARS_MAX)),
            ("address?", text(TEXT_CHARS_MAX)),
            ("priority?", of("LocationPriority")),
            ("place?", or_null(of("NewLocationPlace"))),
        ]),
        "LocationPatch": patch,
        "Location": documents::schema::<Location>(object(fields.clone())),
        "StockLocation": object(fields.into_iter().chain([("id", location_id())])),
        "StockLocations": object([("data", list("StockLocation"))]),
        "LocationPage": page::schema("Location"),
    })
}

/// `POST /locations`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct NewLocation {
    code: String,
    name: String,
    #[serde(default, deserialize_with = "present")]
    address: Option<String>,
    priority: Option<Whole>,
    place: Option<NewLocationPlace>,
}

/// `PATCH /locations/{location_id}`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct LocationPatch {
    #[serde(default, deserialize_with = "present")]
    code: Option<String>,
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    address: Option<String>,
    #[serde(default, deserialize_with = "present")]
    priority: Option<Whole>,
    #[serde(default, deserialize_with = "nullable")]
    place: Option<Option<NewLocationPlace>>,
}

impl NewLocation {
    /// # Errors
    /// 400 with all errors of the body.
    fn into_body(self) -> ApiResult<Location> {
        let mut check = Check::default();
        let code = check.code(format_args!("/code"), &self.code, LOCATION_CODE_CHARS_MAX);
        let name = check.label(format_args!("/name"), &self.name, NAME_CHARS_MAX);
        let address = check.text(format_args!("/address"), self.address);
        let priority = self.priority.and_then(|priority| check_priority(&mut check, "", priority)).unwrap_or(0);
        let place = check_place(&mut check, "", self.place);
        let parts = code.zip(name).zip(address);
        check.done(parts.map(|((code, name), address)| Location { code, name, address, priority, place }))
    }
}

impl LocationPatch {
    /// # Errors
    /// 400 with all errors of the body.
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let (mut check, mut changes) = (Check::default(), FieldChanges::default());
        changes.set("code", self.code.map(|code| check.code(format_args!("/code"), &code, LOCATION_CODE_CHARS_MAX)));
        changes.set("name", self.name.map(|name| check.label(format_args!("/name"), &name, NAME_CHARS_MAX)));
        changes.set("address", self.address.map(|address| check.text(format_args!("/address"), Some(address))));
        changes.set("priority", self.priority.map(|priority| check_priority(&mut check, "", priority)));
        changes.set("place", self.place.map(|place| check_place(&mut check, "", place)));
        changes.done(check)
    }
}

#[derive(Serialize)]
struct StockLocationView {
    id: LocationId,
    #[serde(flatten)]
    location: Location,
}

async fn list_all(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let rules = call.api.shop.rules()?;
    let ids = [LocationId::DEFAULT].into_iter().chain(rules.locations.keys().copied());
    let mut data: Vec<_> = ids.filter_map(|id| Some(StockLocationView { id, location: rules.location(id)? })).collect();
    data.sort_by_key(|one| Reverse(one.location.priority));
    Ok(Reply::json(Success::Ok, &json!({"data": data})).read(view.index(), view.staleness()))
}
