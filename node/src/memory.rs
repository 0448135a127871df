//! The memory that a node may use, and the sizes that follow from it.
//!
//! The default sizes suit a budget of 1 GB, and shrink together in a smaller one. `agora init`
//! writes every default into the file, so only another value counts as the operator's choice.

use std::{path::Path, sync::LazyLock};

use crate::config::{
    Config,
    keys::{self, MIB, Rule},
};

/// Smallest budget with the default sizes, in bytes. The kernel of a host with 1 GB leaves this
/// much.
const FULL_BYTES: u64 = 900 * MIB;
/// Below this budget the sizes shrink no further, in bytes.
const SMALLEST_BYTES: u64 = FULL_BYTES / 4;

/// The memory that a node should stay within, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryBudget(u64);

impl MemoryBudget {
    pub fn of(config: &Config) -> Self {
        static HOST_BYTES: LazyLock<Option<f64>> = LazyLock::new(|| agora_api::memory_limit(Path::new("/")));
        match config.memory_bytes {
            0 => Self(HOST_BYTES.map_or(u64::MAX, |bytes| bytes as u64)),
            given => Self(given),
        }
    }

    /// Returns the part of a default size that fits.
    pub fn shrunk(self, default: u64) -> u64 {
        default * self.0.clamp(SMALLEST_BYTES, FULL_BYTES) / FULL_BYTES
    }

    /// Returns the size to use for a key with this value.
    pub fn fitted(self, key: &str, value: u64) -> u64 {
        match keys::named(key).map(|key| key.rule) {
            Some(Rule::Number { default, .. }) if default == value => self.shrunk(value),
            _ => value,
        }
    }

    /// Whether the process uses more than two thirds of the budget.
    pub fn is_tight(self) -> bool {
        agora_api::resident_bytes().is_some_and(|bytes| bytes as u64 > self.0 / 3 * 2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_shrink_with_the_budget_and_chosen_sizes_stay() {
        let cache = |budget: u64, configured: u64| MemoryBudget(budget).fitted("storage.cache_bytes", configured * MIB);
        assert_eq!([u64::MAX, 1_000_000_000, 450 * MIB, 1].map(|budget| cache(budget, 64) / MIB), [64, 64, 32, 16]);
        assert_eq!(cache(450 * MIB, 100), 100 * MIB);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_budget_is_tight_only_near_what_the_process_uses() {
        assert!(MemoryBudget(MIB).is_tight());
        assert!(!MemoryBudget(u64::MAX).is_tight());
    }
}
