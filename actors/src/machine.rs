//! Applies log entries to the rows, then sends their changes to the entities in memory.
//!
//! Runs on the apply thread. The changes are sent before any client receives its answer, so the
//! client's next request finds every entity at least as new as that answer.

use std::sync::Arc;

use agora_apply::{ApplyFailure, EntryResult, Machine, TransactionResult};
use agora_raft::{Applied, Apply, ApplyError, Committed, Payload, StateDigest};
use agora_storage::{LogPosition, rows::Rows};

use crate::{
    external::lane::CallLanes, grant::Feed, hosts::Hosts, metrics::ShopCounters, settings::SettingsInForce,
    stock_signals::StockSignals,
};

/// The replicated state machine of a shop.
pub struct ShopMachine {
    /// This node's id. Full answers are built only for entries proposed by this node, because
    /// clients wait for them where they were proposed.
    node: u64,
    machine: Machine,
    hosts: Arc<Hosts>,
    counters: Arc<ShopCounters>,
    settings: Arc<SettingsInForce>,
    pub(crate) lanes: Arc<CallLanes>,
    pub(crate) stock: Arc<StockSignals>,
}

impl ShopMachine {
    /// Creates a state machine. The first call of [`Apply::reset`] opens it.
    pub fn new(node: u64, hosts: Arc<Hosts>, counters: Arc<ShopCounters>, settings: Arc<SettingsInForce>) -> Self {
        Self {
            node,
            machine: Machine::default(),
            hosts,
            counters,
            settings,
            lanes: Arc::default(),
            stock: Arc::default(),
        }
    }
}

fn stop(error: ApplyFailure) -> ApplyError {
    ApplyError::new(error)
}

impl Apply for ShopMachine {
    type Outcome = TransactionResult;

    fn feature_level(&self) -> u32 {
        agora_apply::FEATURE_LEVEL
    }

    fn apply(&mut self, rows: &Arc<dyn Rows>, entry: Committed<'_>) -> Result<Applied<TransactionResult>, ApplyError> {
        let position = LogPosition { index: entry.index, term: entry.term };
        let rows = rows.as_ref();
        let result = match entry.payload {
            Payload::Blank => self.machine.apply_blank(rows, position),
            Payload::Membership(bytes) => self.machine.apply_membership(rows, position, bytes),
            Payload::Entry(bytes) => {
                let node = self.node;
                self.machine.apply_for(rows, position, bytes, |header| header.node == node)
            }
        };
        let EntryResult { results, changes, rewritten, at, entry_reign, state } = result.map_err(stop)?;
        self.counters.applied(&results, &changes);
        self.settings.applied(&changes);
        self.lanes.applied(at, &changes);
        self.hosts.rules.applied(at.index, &changes);
        let mut ends_reign = false;
        for result in &results {
            match result {
                TransactionResult::Impossible(reason) => {
                    ends_reign = true;
                    tracing::error!(
                        event = "transaction_impossible",
                        index = at.index,
                        reason,
                        "a decided transaction cannot be applied; ending the reign"
                    );
                }
                // The entities that granted this transaction never receive its events, so what they
                // reserved would be missing for the rest of the reign. Within one reign, the table
                // of pending idempotency keys prevents this case.
                TransactionResult::Replayed { .. } | TransactionResult::KeyReused => ends_reign = true,
                TransactionResult::Applied(_) | TransactionResult::Fenced => {}
            }
        }
        self.hosts.watches.applied(&changes);
        self.stock.applied(&mut self.machine, rows, at.index, &changes).map_err(stop)?;
        for entity in rewritten {
            self.hosts.rewritten(entity);
        }
        self.hosts.applied(Feed { reign: entry_reign, at, changes });
        let digest = StateDigest { chain_head: state.chain_head, digest: state.digest };
        Ok(Applied { outcomes: results, reign: state.reign, state: digest, ends_reign })
    }

    fn reset(&mut self, rows: &Arc<dyn Rows>) -> Result<(), ApplyError> {
        self.machine = Machine::open(rows.as_ref()).map_err(stop)?;
        self.settings.load(rows.as_ref()).map_err(ApplyError::new)?;
        self.hosts.rules.replaced(rows.view().map_err(ApplyError::new)?.applied());
        self.stock.reset(rows.as_ref());
        Ok(())
    }

    fn installed(&mut self) {
        self.hosts.watches.replaced();
    }
}
