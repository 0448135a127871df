//! What an undo leaves of a job, and why.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::{OrderId, SkuId, Uid};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ConflictReason {
    Changed,
    Ordered,
    InUse,
    Counted,
    Sold,
    Shipped,
    OptedOut,
    Refused,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct UndoConflict {
    /// The kind of the object, such as `product`, `sku`, `customer` or `order`.
    pub kind: String,
    pub id: String,
    /// Its present title, name, code or number.
    ///
    /// It is never stored, so that an erasure need not find it.
    pub name: Option<String>,
    /// `CHANGED`: it was edited since. `ORDERED`: it has orders. `IN_USE`:
    /// something else needs it. `COUNTED`: its stock was set since. `SOLD`: some of the added units are no
    /// longer free, and are taken back later. `SHIPPED`: the order only loses its tracking number. `OPTED_OUT`: the file has
    /// withdrawn a consent to marketing, which stays so. `REFUSED`: see `code`. New goods that stay go off
    /// sale, unless their prices were changed since. A gift card that stays is disabled, unless it was adjusted since.
    pub reason: ConflictReason,
    /// The fields that keep a later value. Empty if the object stays as a whole.
    pub fields: BTreeSet<String>,
    /// The error with which the shop has refused the earlier state.
    pub code: Option<String>,
}

impl UndoConflict {
    pub fn named(self, view: &ReadView) -> ApiResult<Self> {
        let id: Uid = self.id.rsplit('_').next().unwrap_or_default().parse().map_err(Problem::storage)?;
        let name = if self.kind == "order" {
            Some(view.short_number(OrderId(id))?)
        } else if let Some(sku) = view.sku(SkuId(id))? {
            Some(sku.terms.code.clone())
        } else {
            let content: Value =
                view.document_of_any_kind(id)?.and_then(|found| found.body.parse().ok()).unwrap_or_default();
            ["number", "title", "name", "last_characters"]
                .into_iter()
                .find_map(|field| content[field].as_str())
                .map(str::to_owned)
        };
        Ok(Self { name, ..self })
    }
}
