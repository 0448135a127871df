//! Decides whether the responses that clients received under attack keep the promises.
//!
//! Each checker reads a [`RunData`] and nothing else, shares no code with the product, and is itself tested with
//! histories that are known to be wrong. C14 and C15 read the feed and what real servers have received instead, so
//! they are not in [`all`].
//!
//! Only C1 knows what a shop is: its `model` has the rules of prices, stock, money and orders. The others see ids, versions,
//! indexes, keys and digests, so a new rule of the shop changes none of them.
//!
//! Reports and recorded histories name checkers by number, so a number is never reused: C2, C4, C5
//! and C7 are free because C1 covers them.

use std::collections::BTreeMap;

use agora_history::RunData;
use serde::{Deserialize, Serialize};

pub mod c01_model;
mod c03_cycles;
pub mod c06_one_effect;
mod c08_sessions;
pub mod c09_digest;
pub mod c10_majority;
pub mod c10_recovery;
pub mod c11_coverage;
mod c12_no_fault;
mod c13_api_keys;
pub mod c14_webhooks;
pub mod c15_notifications;
mod cycles;
mod feed;
mod model;
mod report;
mod shown;
#[doc(hidden)]
pub mod testing;

/// A broken promise, described so that a person can find it in the history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The problem, with the figures.
    pub what: String,
    pub ops: Vec<u64>,
    pub index: Option<u64>,
}

/// The result of one checker for a run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Checked {
    /// `C1`, `C3` …
    pub checker: String,
    /// What the checker tests, in a few words.
    pub promise: String,
    /// Number of operations, events or entities checked.
    pub checked: u64,
    /// Number of these that could not be decided within the checker's limits.
    pub undecided: u64,
    /// Broken promises; at most [`FINDINGS_MAX`], the first ones.
    pub findings: Vec<Finding>,
    /// Other figures for the report, by name.
    pub figures: BTreeMap<String, f64>,
}

impl Checked {
    /// Returns a message if some cases were undecided. They do not count as correct.
    pub fn unsure(&self) -> Option<String> {
        (self.undecided > 0)
            .then(|| format!("{} of {} could not be decided within the checker's limits", self.undecided, self.checked))
    }
}

/// Maximum number of findings that one checker lists.
pub const FINDINGS_MAX: usize = 20;

pub type Checker = fn(&RunData) -> Checked;

pub fn all() -> Vec<Checker> {
    vec![
        c01_model::check,
        c03_cycles::check,
        c06_one_effect::check,
        c08_sessions::check,
        c09_digest::check,
        c10_recovery::check,
        c11_coverage::check,
        c12_no_fault::check,
        c13_api_keys::check,
    ]
}
