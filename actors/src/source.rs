//! Connects the hosts to their node: loads entities from its rows, and ends the reign if an entity
//! contradicts its row.

use std::sync::{Arc, OnceLock};

use agora_apply::schema;
use agora_domain::{Claim, Entity, Kind, SkuId, Uid, catalogue::PRODUCT_SKUS};
use agora_raft::{Exec, RaftNode, StartError};
use agora_storage::{Keyspace, rows::Rows};

use crate::{
    host::{ColdRows, Hosted, Load, Wrong},
    hosts::HostSet,
    ids::claim_id,
    machine::ShopMachine,
};

/// The rows from which hosts load entities. They are set later, because the node starts after its
/// hosts.
#[derive(Default)]
pub(crate) struct RowSource {
    raft: OnceLock<RaftNode<ShopMachine>>,
}

impl RowSource {
    pub(crate) fn set(&self, raft: RaftNode<ShopMachine>) {
        let _ = self.raft.set(raft);
    }

    /// Starts hosts that read their entities here.
    pub(crate) async fn hosts<E: Hosted>(
        self: &Arc<Self>,
        count: usize,
        residents_max: usize,
        cold: Option<Arc<dyn ColdRows>>,
    ) -> Result<HostSet<E>, StartError> {
        let started = HostSet::start_with(count, residents_max, self.load(), cold, self.wrong()).await;
        started.map_err(|error| StartError::Other(format!("cannot start the actors: {error}")))
    }

    fn wrong(self: &Arc<Self>) -> Wrong {
        let source = Arc::clone(self);
        Arc::new(move || {
            if let Some(raft) = source.raft.get() {
                raft.journal().end_reign("an entity in memory disagreed with its rows");
            }
        })
    }

    /// Returns `None` in a simulation, which has no other threads.
    pub(crate) fn cold<E: Entity>(self: &Arc<Self>, exec: Exec) -> Option<Arc<dyn ColdRows>> {
        (exec == Exec::Threads).then(|| Arc::new(RowsOfKind { source: Arc::clone(self), kind: E::KIND }) as _)
    }

    fn load<E: Entity>(self: &Arc<Self>) -> Load<E> {
        let source = Arc::clone(self);
        Arc::new(move |id| {
            let raft =
                source.raft.get().ok_or_else(|| agora_storage::Error::corrupt("read before the node was open"))?;
            let rows: Arc<dyn Rows> = raft.rows();
            schema::load_at(rows.as_ref(), id)
        })
    }
}

struct RowsOfKind {
    source: Arc<RowSource>,
    kind: Kind,
}

impl ColdRows for RowsOfKind {
    fn is_cold(&self, id: u128) -> bool {
        let key = schema::entity(self.kind, id);
        self.source.raft.get().is_some_and(|raft| !raft.rows().is_in_memory(Keyspace::Entity, &key))
    }

    fn warm(&self, id: u128) {
        let Some(rows) = self.source.raft.get().map(RaftNode::rows) else { return };
        let _ = rows.get(Keyspace::Entity, &schema::entity(self.kind, id));
        if self.kind == Kind::Sku {
            // An order reads the product next, see `items`.
            let claim = claim_id(PRODUCT_SKUS, &SkuId(Uid(id)).to_string());
            if let Ok(Some(claim)) = schema::load::<Claim>(rows.as_ref(), claim.0.0) {
                let _ = rows.get(Keyspace::Entity, &schema::entity(Kind::Document, claim.owner.0));
            }
        }
    }
}
