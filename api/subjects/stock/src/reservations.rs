//! `/stock/reservations`: holding units for a short time, before there is an order.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, sorted_page_of},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid},
    prometheus::MetricsPage,
    request::{
        checked_body::{ValidFields, apply},
        inputs::{GivenId, Label, Ranged},
        parameters,
    },
    response::{
        page::PageView,
        problem::ApiResult,
        typed::{Created, Json},
    },
    shared::items::GivenItems,
    state::ApiState,
};
use agora_domain::{
    Command, SkuId,
    command::CODE_CHARS_MAX,
    document::{DocumentId, ListKey},
    id::PrefixedId,
    people::Permission,
    sku::LocationId,
    stock::{NewReservation, Reservation, ReservationRequest, ReservationStatus},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

const PATH: &str = "/api/v2/stock/reservations";
const ONE: &str = "/api/v2/stock/reservations/{reservation_id}";
/// Maximum time for which one request holds units, in seconds.
const TTL_S_MAX: i64 = 1_800;
const TTL_S_DEFAULT: u32 = 900;
/// Maximum number of held reservations that the metrics count.
const COUNTED_MAX: usize = 100_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createReservation", create)
            .needs(Permission::StockWrite)
            .about("Holds units for an owner, in place of the owner's previous reservation."),
        Endpoint::get(PATH, Access::Shop, "listReservations", list)
            .needs(Permission::StockRead)
            .about("Lists reservations, newest first.")
            .reads(&["status_in", "owner", "sku_id", "limit", "cursor"])
            .describes(parameter),
        documents::read::<Reservation>(ONE, "getReservation")
            .needs(Permission::StockRead)
            .about("Returns a reservation."),
        Endpoint::write(Method::DELETE, ONE, "releaseReservation", release)
            .needs(Permission::StockWrite)
            .about("Releases the units of a reservation."),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/reservations/{reservation_id}/extend",
            "extendReservation",
            extend,
        )
        .needs(Permission::StockWrite)
        .about("Holds the units for at least `ttl_s` seconds from now."),
        Endpoint::write(
            Method::POST,
            "/api/v2/stock/reservations/{reservation_id}/commit",
            "commitReservation",
            commit,
        )
        .needs(Permission::StockWrite)
        .about("Deducts the units from the stock, because they were sold without an order."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&ReservationStatus::ALL.map(ReservationStatus::as_str)),
        "owner" => parameters::like("till-1", "Selects by `owner`."),
        _ => return None,
    })
}

#[apply(ValidFields)]
#[errors_first(owner, lines, location_id)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewReservation")]
struct ReservationBody {
    owner: Label<CODE_CHARS_MAX>,
    lines: GivenItems,
    /// Seconds for which the units are held. Default: 900.
    #[schemars(extend("default" = TTL_S_DEFAULT))]
    ttl_s: Option<Ranged<u32, 1, TTL_S_MAX>>,
    #[schemars(extend("default" = true))]
    supersede_own: Option<bool>,
    /// Default: the units are allocated like those of an order.
    location_id: Option<GivenId<LocationId>>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ReservationExtension {
    /// The units are held for at least this many seconds from now. Default: 900.
    #[schemars(extend("default" = TTL_S_DEFAULT))]
    ttl_s: Option<Ranged<u32, 1, TTL_S_MAX>>,
}

async fn create(call: Call, Valid(given): Valid<ReservationBody>) -> ApiResult<Created<DocumentView<Reservation>>> {
    let new = NewReservation {
        owner: given.owner,
        supersede_own: given.supersede_own.unwrap_or(true),
        lines: given.lines,
        location: given.location_id,
        ttl_s: given.ttl_s.unwrap_or(TTL_S_DEFAULT),
    };
    let written = call.write(Command::Reservation(ReservationRequest::Create(Box::new(new)))).await?;
    documents::created(&written, PATH)
}

async fn extend(
    call: Call,
    id: DocumentId<Reservation>,
    Valid(given): OptionalValid<ReservationExtension>,
) -> ApiResult<Json<DocumentView<Reservation>>> {
    let ttl_s = given.ttl_s.unwrap_or(TTL_S_DEFAULT);
    step(&call, ReservationRequest::Extend { reservation: id.uid(), ttl_s }).await
}

async fn commit(call: Call, id: DocumentId<Reservation>, _: NoBody) -> ApiResult<Json<DocumentView<Reservation>>> {
    step(&call, ReservationRequest::Commit { reservation: id.uid(), by: call.principal().public_name() }).await
}

async fn release(call: Call, id: DocumentId<Reservation>) -> ApiResult<Json<DocumentView<Reservation>>> {
    step(&call, ReservationRequest::Release { reservation: id.uid(), by: call.principal().public_name() }).await
}

async fn step(call: &Call, request: ReservationRequest) -> ApiResult<Json<DocumentView<Reservation>>> {
    documents::shown(&call.write(Command::Reservation(request)).await?)
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<Reservation>>>> {
    let query = call.query()?;
    let statuses = query.read_choices("status_in", &ReservationStatus::ALL, ReservationStatus::as_str)?;
    let sku = query.read_given("sku_id", "the id of a SKU", |text| SkuId::parse_prefixed(text).ok())?;
    let key = match (query.given("owner"), statuses.as_slice()) {
        (Some(owner), _) => Reservation::of_owner(owner),
        (None, [status]) => Reservation::with_status(*status),
        (None, _) => ListKey::ALL,
    };
    sorted_page_of::<Reservation, _>(&call, key, true, |_, document| {
        let reservation: Reservation = document.read()?;
        let is_selected = (statuses.is_empty() || statuses.contains(&reservation.status))
            && sku.is_none_or(|sku| reservation.contains(sku));
        Ok(is_selected.then(|| DocumentView::with(reservation, document, document.index)))
    })
    .await
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let Ok(view) = api.shop.read_local() else { return };
    let now_ms = api.shop.cluster().journal().log_time_ms();
    let held = view.document_ids::<Reservation>(Reservation::HELD, None, true).take(COUNTED_MAX).count();
    page.gauge("agora_reservations_active", "Reservations that hold units.", held as u64);
    let mut overdue =
        view.document_ids_between::<Reservation>(Reservation::expiring_at(0), Reservation::expiring_at(now_ms));
    let oldest = overdue.next().and_then(|id| view.content::<Reservation>(id.ok()?).ok()?);
    let delay_s = oldest.map_or(0, |oldest| now_ms.abs_diff(oldest.expires_at.ms()) / 1_000);
    page.gauge(
        "agora_reservation_expiry_delay_seconds",
        "Longest time by which a held reservation is overdue.",
        delay_s,
    );
}
