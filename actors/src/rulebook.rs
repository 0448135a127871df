//! The lock that puts orders and changes of rules into one sequence.
//!
//! An order holds the shared lock, a change of a rule the exclusive one, each until its transaction
//! is in the journal. The next request then waits until that change is applied, and reads the rules.
//! The lock is fair, so a rush of orders cannot keep a change waiting.
//!
//! Invariant: an order is priced by the rules that are in force at its place in the log.
//!
//! No lock is held on behalf of a transaction in the journal, so none has to be released when an
//! epoch ends. Each epoch has a lock of its own, and so never waits for the requests of an earlier
//! one. A request takes the lock before any grant.

use std::{ops::Deref, sync::Arc};

use parking_lot::Mutex;
use tokio::sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard, RwLock};

use crate::rules::ShopRules;

#[derive(Default)]
pub(crate) enum RulesState {
    /// The epoch has not read the rules yet.
    #[default]
    Unread,
    InForce(Arc<ShopRules>),
    /// A change is in the journal. It is applied when [`crate::rules::AppliedRules::changes`] has
    /// passed this number.
    Changing(u64),
}

#[derive(Default)]
pub(crate) struct EpochRules {
    pub(crate) state: Arc<RwLock<RulesState>>,
    /// Held by the one request that reads the rules. If all of them queued for the exclusive lock,
    /// each would wait for the whole decision of the one before.
    pub(crate) reading: tokio::sync::Mutex<()>,
}

/// The latest epoch, and its lock.
#[derive(Default)]
pub(crate) struct Rulebook(Mutex<(u64, Arc<EpochRules>)>);

impl Rulebook {
    /// Returns the lock of an epoch, or `None` if the epoch is over.
    pub(crate) fn of(&self, reign: u64) -> Option<Arc<EpochRules>> {
        let mut latest = self.0.lock();
        if reign > latest.0 {
            *latest = (reign, Arc::default());
        }
        (reign == latest.0).then(|| Arc::clone(&latest.1))
    }
}

/// The rules in force. They do not change as long as this value exists.
pub(crate) struct LockedRules(OwnedRwLockReadGuard<RulesState, ShopRules>);

impl LockedRules {
    /// Returns `None`, and releases the lock, if the rules must be read first.
    pub(crate) fn new(state: OwnedRwLockReadGuard<RulesState>) -> Option<Self> {
        let rules = OwnedRwLockReadGuard::try_map(state, |state| match state {
            RulesState::InForce(rules) => Some(rules.as_ref()),
            RulesState::Unread | RulesState::Changing(_) => None,
        });
        rules.ok().map(Self)
    }
}

impl Deref for LockedRules {
    type Target = ShopRules;

    fn deref(&self) -> &ShopRules {
        &self.0
    }
}

/// The lock that a transaction holds with its grants.
pub(crate) enum RulesGrant {
    Use(LockedRules),
    Change {
        state: OwnedRwLockWriteGuard<RulesState>,
        /// Number of changes that were applied before this one.
        changes: u64,
    },
}

impl From<LockedRules> for RulesGrant {
    fn from(rules: LockedRules) -> Self {
        Self::Use(rules)
    }
}

impl RulesGrant {
    /// Releases the lock. Called when the transaction is in the journal.
    pub(crate) fn keep(self) {
        match self {
            Self::Use(rules) => drop(rules),
            Self::Change { mut state, changes } => *state = RulesState::Changing(changes),
        }
    }
}
