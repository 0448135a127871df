//! `/skus/{sku_id}/proof`: where all units of a SKU are, now or at an earlier log index.

use agora_actors::{ReadView, read::PAGE_MAX, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        problem::{ApiResult, FieldError, Problem},
        schema::{about, count},
        text::Text,
        typed::Json,
    },
};
use agora_domain::{Change, ErrorText, Sku, SkuId, fact::Fact, id::PrefixedId, people::Permission};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// Maximum number of movements that are undone to reach an earlier index.
const UNDONE_MAX: usize = 20_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/skus/{sku_id}/proof", Access::Shop, "getStockProof", read)
            .needs(Permission::StockRead)
            .about("Shows that received + adjusted = shipped + damaged + in_transit + on_hand at a log index.")
            .reads(&["index"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "index").then(|| about(count(), "The log index of the figures. Default: the latest."))
}

#[derive(Serialize, JsonSchema)]
struct StockProof {
    sku_id: Text<SkuId>,
    /// The log index of the figures.
    index: u64,
    /// The number of movements.
    movements: i128,
    /// All units ever received, including returns.
    received: i128,
    /// The sum of adjustments, counts, losses and write-offs.
    adjusted: i128,
    /// All units ever shipped.
    shipped: i128,
    /// Units that are kept apart until they are restored or written off.
    damaged: i128,
    /// Units that have left one location and not reached the other.
    in_transit: i128,
    /// Intact units, including reserved ones.
    on_hand: i128,
    /// Units that orders, reservations and transfers hold.
    reserved: i128,
    /// Whether `received` + `adjusted` = `shipped` + `damaged` + `in_transit` + `on_hand`, and `reserved` ≤
    /// `on_hand`.
    conserved: bool,
}

async fn read(call: Call, id: SkuId) -> ApiResult<Json<StockProof>> {
    let index = call.query()?.read_given("index", "a log index such as 120331", |text| text.parse().ok())?;
    let view = call.view(Reading::One).await?;
    let sku = view.sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))?;
    let (latest, staleness) = (view.index(), view.staleness());
    let index = index.unwrap_or(latest);
    if index > latest {
        return Err(invalid_index(ErrorText::new("index must be at most {max}, the latest one").with("max", latest)));
    }
    let proof = spawn_blocking(move || prove(&view, &sku, index)).await.map_err(Problem::storage)??;
    Ok(Json::new(&proof).read_at(latest, staleness))
}

fn invalid_index(message: ErrorText) -> Box<Problem> {
    Problem::invalid(FieldError::parameter("index", "OUT_OF_RANGE", message))
}

fn prove(view: &ReadView, sku: &Sku, index: u64) -> ApiResult<StockProof> {
    let mut proof = StockProof::of(sku, index);
    let (mut before, mut undone, mut has_later) = (None, 0, index < sku.index);
    while has_later {
        let (page, last) = view.latest_of_sku(sku.id, index, before, PAGE_MAX)?;
        for later in &page.items {
            if undone == UNDONE_MAX {
                let message = ErrorText::new("index must be at least {min}, which is {count} movements ago");
                return Err(invalid_index(message.with("min", later.index).with("count", UNDONE_MAX)));
            }
            proof.undo(&later.fact);
            undone += 1;
        }
        (before, has_later) = (last, page.more && last.is_some_and(|(last, _)| last > index));
    }
    let accounted = proof.shipped + proof.damaged + proof.in_transit + proof.on_hand;
    Ok(StockProof {
        conserved: proof.received + proof.adjusted == accounted && proof.reserved <= proof.on_hand,
        ..proof
    })
}

impl StockProof {
    fn of(sku: &Sku, index: u64) -> Self {
        let locations = sku.locations();
        Self {
            sku_id: Text(sku.id),
            index,
            movements: sku.stock_version.into(),
            received: sku.received_units.into(),
            adjusted: sku.adjusted_units.into(),
            shipped: sku.shipped_units.into(),
            damaged: locations.iter().map(|stock| i128::from(stock.damaged)).sum(),
            in_transit: locations.in_transit.into(),
            on_hand: sku.on_hand_units.into(),
            reserved: sku.reserved_units.into(),
            conserved: false,
        }
    }

    /// Takes the units on hand from the record of that time. If they were calculated like the other
    /// figures, the result would always add up.
    fn undo(&mut self, fact: &Fact) {
        let (Change::Sku(_, event), Some(recorded)) = (&fact.change, fact.stock) else { return };
        let effect = event.movement().map(|movement| movement.effect()).unwrap_or_default();
        (self.on_hand, self.reserved) = (recorded.on_hand_pre.into(), recorded.reserved_pre.into());
        self.movements -= 1;
        self.received -= i128::from(effect.received);
        self.adjusted -= i128::from(effect.adjusted);
        self.shipped -= i128::from(effect.shipped);
        self.damaged -= i128::from(effect.damaged);
        self.in_transit -= i128::from(effect.in_transit);
    }
}
