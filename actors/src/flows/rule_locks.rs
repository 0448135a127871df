//! How flows read and lock the rules; [`crate::rulebook`] explains why.

use std::sync::Arc;

use crate::{
    checkout::{Checkout, FlowResult, Halt, Undecided},
    flows::document_grants::{failed, journal_applied},
    rulebook::{EpochRules, LockedRules, RulesGrant, RulesState},
    rules::ShopRules,
};

impl Checkout<'_> {
    /// Returns the rules without a lock. They may change before the transaction is in the journal.
    pub(super) fn applied_rules(&self) -> FlowResult<Arc<ShopRules>> {
        Ok(self.hosts.rules.get(self.rows.as_ref())?)
    }

    /// Takes the shared lock. The request must not hold any grants.
    pub(super) async fn lock_rules(&self) -> FlowResult<LockedRules> {
        let epoch = self.epoch_rules()?;
        if let Some(rules) = LockedRules::new(Arc::clone(&epoch.state).read_owned().await) {
            return Ok(rules);
        }
        let _turn = epoch.reading.lock().await;
        if let Some(rules) = LockedRules::new(Arc::clone(&epoch.state).read_owned().await) {
            return Ok(rules);
        }
        let mut state = Arc::clone(&epoch.state).write_owned().await;
        self.last_change_applied(&state).await?;
        *state = RulesState::InForce(self.applied_rules()?);
        LockedRules::new(state.downgrade()).ok_or_else(|| failed("the rules were read and are not in force".into()))
    }

    /// Takes the exclusive lock. All earlier changes of rules are then in the rows. The request must
    /// not hold any grants.
    pub(super) async fn change_rules(&self) -> FlowResult<RulesGrant> {
        let state = Arc::clone(&self.epoch_rules()?.state).write_owned().await;
        self.last_change_applied(&state).await?;
        Ok(RulesGrant::Change { state, changes: self.hosts.rules.changes() })
    }

    fn epoch_rules(&self) -> FlowResult<Arc<EpochRules>> {
        self.hosts.rulebook.of(self.reign).ok_or(Halt::Undecided(Undecided::Stale))
    }

    async fn last_change_applied(&self, state: &RulesState) -> FlowResult<()> {
        match state {
            RulesState::Changing(before) if self.hosts.rules.changes() == *before => journal_applied(self).await,
            _ => Ok(()),
        }
    }
}
