//! `GET /stock/movements`: the events that have changed stock.

use agora_actors::{Movement, ReadView};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters, query::Query},
    response::{
        page::PageView,
        problem::ApiResult,
        text::{Text, Trace},
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::{
        actor_view::{ActorNames, ActorView},
        settings::settings_in,
    },
};
use agora_domain::{
    Change, OrderId, SkuEvent, SkuId,
    id::PrefixedId,
    people::Permission,
    sku::{LocationId, StockHolder, StockMovement},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::events::{MOVEMENT_TYPES, MovementParticulars, StockHolderView, types_of};

/// Number of movements that a request with filters reads before it returns a shorter page.
const MOVEMENTS_READ_MAX: usize = 2_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/stock/movements", Access::Shop, "listMovements", movements)
            .needs(Permission::StockRead)
            .about("Lists the stock movements of one SKU or of all SKUs, by default the oldest first.")
            .reads(&["sku_id", "location_id", "order_no", "type_in", "created_gte", "sort", "limit", "cursor"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "type_in" => parameters::choices(&MOVEMENT_TYPES, "Selects by type."),
        "sort" => parameters::sorting(&["time", "-time"]),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Movement")]
struct MovementView {
    sku_id: Text<SkuId>,
    #[serde(rename = "type")]
    #[schemars(extend("enum" = MOVEMENT_TYPES))]
    kind: &'static str,
    /// The change of `on_hand`, or of `reserved` for reservations and releases.
    delta: i64,
    /// The SKU's totals before the movement.
    pre: FiguresView,
    /// The SKU's totals after the movement.
    post: FiguresView,
    #[serde(flatten)]
    particulars: MovementParticulars,
    #[serde(flatten)]
    actor: ActorView,
    /// The number of movements.
    version: u64,
    trace_id: Text<Trace>,
    time: Time,
    log_index: u64,
    /// Its position among the events of the log entry.
    sub: u32,
}

/// The totals of all locations. The feed does not know the safety stock, so it counts as available.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Figures")]
struct FiguresView {
    /// Intact units, including reserved ones.
    on_hand: u64,
    /// Units that orders, reservations and transfers hold.
    reserved: u64,
    /// `on_hand` less `reserved`.
    available: u64,
}

impl FiguresView {
    fn new(on_hand: u64, reserved: u64) -> Self {
        Self { on_hand, reserved, available: on_hand.saturating_sub(reserved) }
    }
}

struct MovementFilter {
    sku: Option<SkuId>,
    types: Vec<&'static str>,
    location: Option<LocationId>,
    order: Option<OrderId>,
    newest_first: bool,
}

impl MovementFilter {
    fn read(call: &Call, query: &Query<'_>) -> ApiResult<Self> {
        Ok(Self {
            sku: query.read_given("sku_id", "a SKU id such as sku_01…", |text| SkuId::parse_prefixed(text).ok())?,
            types: query.read_choices("type_in", &MOVEMENT_TYPES, |name| name)?,
            location: query.location()?,
            order: call.order_in_query()?,
            newest_first: query.read_sorting([("time", false), ("-time", true)])?,
        })
    }

    /// Returns the name to which cursors are bound. Filters that are not used do not change it, so
    /// that cursors stay valid during an upgrade.
    fn list_name(&self) -> String {
        let Self { sku, types, location, order, newest_first } = self;
        let mut name = sku.map_or_else(|| "movements".to_owned(), |sku| format!("movements of {sku}"));
        name.extend((*newest_first || !types.is_empty()).then(|| format!(" {newest_first} {types:?}")));
        name.extend((location.is_some() || order.is_some()).then(|| format!(" {location:?} {order:?}")));
        name
    }

    fn matches(&self, sku: SkuId, movement: &StockMovement) -> bool {
        self.sku.is_none_or(|wanted| wanted == sku)
            && self.location.is_none_or(|wanted| wanted == movement.location)
            && (self.types.is_empty() || self.types.contains(&types_of(movement.kind).0))
    }
}

/// Returns `None` for an event that did not change stock or does not match.
fn view(movement: &Movement, filter: &MovementFilter, names: &mut ActorNames<'_>) -> Option<ApiResult<MovementView>> {
    let Change::Sku(sku, event) = &movement.fact.change else { return None };
    let (stock, moved) = (movement.fact.stock?, event.movement().filter(|moved| filter.matches(*sku, moved))?);
    let mut particulars = MovementParticulars::default();
    match (event, moved.holder) {
        (SkuEvent::Moved(_), _) => particulars = MovementParticulars::of(&moved),
        (_, Some(StockHolder::Order(order))) => {
            particulars.holder = Some(StockHolderView::OrderNumber { order_no: Text(order.0) });
        }
        _ => particulars.reason = Some(moved.reason.clone()),
    }

    // Before feature level 8, only some movements name their actor, as text.
    let named = moved.actor.parse().ok();
    let effect = moved.effect();
    Some(names.view(movement.fact.origin.map(|origin| origin.actor).or(named)).map(|actor| MovementView {
        sku_id: Text(*sku),
        kind: types_of(moved.kind).0,
        delta: if effect.on_hand == 0 { effect.reserved } else { effect.on_hand },
        pre: FiguresView::new(stock.on_hand_pre, stock.reserved_pre),
        post: FiguresView::new(stock.on_hand_post, stock.reserved_post),
        particulars,
        actor,
        version: movement.fact.version,
        trace_id: Text(Trace(movement.fact.trace)),
        time: Time(movement.time_ms),
        log_index: movement.index,
        sub: movement.sub,
    }))
}

/// Returns the log index at which `created_gte` begins.
fn first_index(call: &Call, query: &Query<'_>, rows: &ReadView) -> ApiResult<u64> {
    let zone = ShopZone::named(settings_in(rows, &call.api.shop)?.time_zone.as_deref());
    let period = query
        .read_given("created_gte", "a date such as 2026-11-20, or a time in RFC 3339", |text| zone.period(text))?;
    period.map_or(Ok(0), |(first_ms, _)| Ok(rows.index_at(first_ms - 1)? + 1))
}

async fn movements(call: Call) -> ApiResult<Json<PageView<MovementView>>> {
    let query = call.query()?;
    let limit = query.limit()?;
    let filter = MovementFilter::read(&call, &query)?;
    let list = filter.list_name();
    let cursor = call.cursor(&query, &list)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    // A position in the feed is a log index and the number of the event in its entry, which is
    // below 2^32.
    let mut after = cursor.map(|cursor| ((cursor.after >> 32) as u64, cursor.after as u32));
    let first_index = first_index(&call, &query, &rows)?;
    if !filter.newest_first {
        after = after.max(Some((first_index, 0)));
    }
    let mut names = ActorNames::new(&rows, call.caller);
    let (mut data, mut left, mut more) = (Vec::new(), MOVEMENTS_READ_MAX, true);
    while more && data.len() < limit && left > 0 {
        let room = limit - data.len();
        let page = match filter.order {
            Some(order) => rows.order_movements(order, filter.newest_first, after, room),
            None if filter.newest_first => rows.latest_movements(filter.sku, after, room),
            None => rows.movements(filter.sku, after, room),
        };
        let (page, last) = page?;
        (more, after) = (page.more, last.or(after));
        // A short page means that the rows had to be searched for movements, which costs more than
        // reading them.
        left = if page.items.len() < room { 0 } else { left.saturating_sub(room) };
        more &= after.is_none_or(|(index, _)| index >= first_index);
        for movement in page.items.iter().filter(|one| one.index >= first_index) {
            data.extend(view(movement, &filter, &mut names).transpose()?);
        }
    }
    let last = after.filter(|_| more).map(|(index, sub)| u128::from(index) << 32 | u128::from(sub));
    let body = PageView {
        has_more: more,
        next_cursor: last.map(|after| call.api.cursors.seal(&list, Cursor { after, index: rows.index() })),
        data,
        as_of_index: rows.index(),
    };
    Ok(Json::new(&body).read(&rows))
}
