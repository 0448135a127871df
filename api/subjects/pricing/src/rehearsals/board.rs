//! The rehearsals of one node. They are only in its memory, so that they write nothing to the shop.

use std::sync::Arc;

use agora_api_base::{config::ApiConfig, parts::Part};
use agora_domain::{document::DocumentId, form, id::id_pattern, pricing::FlashSale, time::Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::watch;

use super::report::RehearsalReport;

/// Maximum number of rehearsals that a node remembers.
const KEPT_MAX: usize = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RehearsalRequest {
    pub flash_sale_id: DocumentId<FlashSale>,
    /// Virtual buyers, who want one unit each. By default 1,000.
    pub buyers: u64,
    /// Buyers who act at the same time. By default 100, and never more than `buyers`.
    pub at_once: u64,
    /// Time after which the buyers stop, unless the sale is shorter. By default 120.
    pub seconds: u64,
    /// A quota to rehearse with, for which the copy gets enough stock. By default, what is left of
    /// both.
    pub units: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RehearsalStatus {
    Running,
    Finished,
    Stopped,
    ShopBusy,
    NoRoom,
    Failed,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Rehearsal {
    #[schemars(extend("pattern" = id_pattern("rhs_")))]
    pub id: String,
    #[serde(flatten)]
    pub request: RehearsalRequest,
    /// The node on whose host the copy runs. Its restart discards the rehearsal.
    pub node: u64,
    pub created_at: Timestamp,
    /// `SHOP_BUSY` and `NO_ROOM`: abandoned because real buyers had to wait, or because memory or disk
    /// space was short.
    pub status: RehearsalStatus,
    /// The reason for the status `FAILED`.
    pub error: Option<String>,
    /// Whether real buyers came and were given priority, so that the times may be too long.
    pub yielded: bool,
    /// What the copy needed to sell now: a started or resumed sale, a published product, an open shop,
    /// more stock.
    #[schemars(transform = form::choice(&["STARTED", "RESUMED", "PUBLISHED", "OPEN", "RESTOCKED"]))]
    pub assumptions: Vec<String>,
    /// Preliminary unless the status is `FINISHED`. `null` while the copy starts.
    #[schemars(with = "Option<RehearsalReport>")]
    pub report: Value,
}

/// The reply to each is the list of the node's rehearsals.
#[derive(Serialize, Deserialize)]
pub(super) enum RehearsalQuery {
    List,
    Start(Box<Rehearsal>),
    Stop(DocumentId<FlashSale>),
}

/// Newest first. Invariant: only the first can be running.
#[derive(Clone, Default)]
pub struct RehearsalBoard(Arc<watch::Sender<Vec<Rehearsal>>>);

impl Part for RehearsalBoard {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl Rehearsal {
    pub(super) fn is_running(&self) -> bool {
        self.status == RehearsalStatus::Running
    }
}

impl RehearsalBoard {
    /// Waits for a rehearsal that is to be run.
    pub async fn next(&self) -> Rehearsal {
        let mut all = self.0.subscribe();
        let found = all.wait_for(|all| all.first().is_some_and(Rehearsal::is_running)).await;
        found.expect("the board has the sender")[0].clone()
    }

    /// Changes a rehearsal. Returns false if it is no longer running.
    pub fn update(&self, id: &str, change: impl FnOnce(&mut Rehearsal)) -> bool {
        self.0.send_if_modified(|all| {
            all.first_mut().filter(|one| one.id == id && one.is_running()).map(change).is_some()
        })
    }

    pub(super) fn answer(&self, query: &[u8]) -> Option<Vec<u8>> {
        let query = serde_json::from_slice(query).ok()?;
        self.0.send_modify(|all| match query {
            RehearsalQuery::List => {}
            RehearsalQuery::Start(new) => {
                if !all.iter().any(|one| one.is_running() || one.id == new.id) {
                    all.insert(0, *new);
                    all.truncate(KEPT_MAX);
                }
            }
            RehearsalQuery::Stop(sale) => {
                if let Some(one) = all.first_mut().filter(|one| one.is_running() && one.request.flash_sale_id == sale) {
                    one.status = RehearsalStatus::Stopped;
                }
            }
        });
        serde_json::to_vec(&*self.0.borrow()).ok()
    }
}
