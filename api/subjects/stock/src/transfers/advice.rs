//! Transfers that follow restock advice: each piece of advice makes only one.
//!
//! A request finds an earlier transfer in the SKU's movements. Requests that are in flight together
//! share an idempotency key instead.

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, FieldError, Problem};
use agora_domain::{
    Change, Document, KeyRef, SkuId, Uid,
    sku::{LocationId, MoveKind, StockHolder},
    stock::Transfer,
};

const MOVEMENTS_PER_PAGE: usize = 100;
/// Maximum number of pages of movements since the advice. With more, it is outdated.
const PAGES_MAX: usize = 20;

#[derive(Clone, Copy)]
pub struct AdvisedTransfer {
    pub sku: SkuId,
    pub from: Option<LocationId>,
    pub to: LocationId,
    /// The advice has counted all movements of the SKU up to this log index.
    pub index: u64,
}

impl AdvisedTransfer {
    /// Returns a transfer of the SKU between the same places that the advice has not counted.
    pub fn later_transfer(self, view: &ReadView) -> ApiResult<Option<Document>> {
        let mut before = None;
        for _ in 0..PAGES_MAX {
            let (page, last) = view.latest_of_sku(self.sku, self.index, before, MOVEMENTS_PER_PAGE)?;
            for item in &page.items {
                if let Change::Sku(_, event) = &item.fact.change
                    && let Some(movement) = event.movement()
                    && (movement.kind, movement.location) == (MoveKind::Expected, self.to)
                    && let Some(StockHolder::Transfer(id)) = movement.holder
                    && let Some(document) = view.document::<Transfer>(id.into())?
                    && document.read::<Transfer>()?.from_location_id == self.from
                {
                    return Ok(Some(document));
                }
            }
            if !page.more {
                return Ok(None);
            }
            before = last;
        }
        let message = "the stock has changed too often since this advice: read it again";
        Err(Problem::invalid(FieldError::body("/advised_at_index", "INVALID", message)))
    }

    /// Returns the key of all requests with this advice. It has no client, and ignores their content.
    pub fn shared_key(self) -> KeyRef {
        let Self { sku, from, to, index } = self;
        let from = from.map(|location| location.to_string()).unwrap_or_default();
        let hash = Uid::hash_of(format!("advised transfer:{sku}:{from}:{to}:{index}").as_bytes()).0;
        KeyRef { hash, fingerprint: hash }
    }
}
