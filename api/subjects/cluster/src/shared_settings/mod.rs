//! The keys of the configuration that belong to the whole shop, in one document.
//!
//! A node needs them before its rows are open, so it keeps a cache. Commands on its host write
//! proposals into that cache, and the node commits them. The leader also records the values that only
//! its file has, for restores; no node applies those.
//!
//! Deliberately absent: an endpoint that sets any key. The address of a provider or the key of
//! backups would give a cluster administrator the shop's money and customers.

mod exchange;
mod host;
mod jobs;
mod overrides;
mod stored;

pub use self::{
    exchange::{change, check, commit_proposals, proposals},
    host::{
        CachedSettings, SettingsHost, SharedChanges, SharedValues, announce_reload, in_force, keep_former_keys, notice,
        watch,
    },
    jobs::{attach, wait_for_level},
    stored::{SharedSettings, VALUES_BYTES_MAX, of_rows},
};
