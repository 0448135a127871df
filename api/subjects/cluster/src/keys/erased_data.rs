//! Decides when a node rewrites its files because they have the data of an erased customer.
//!
//! Time is divided into periods of `storage.rewrite_after_ms`, in which the members have evenly spaced
//! turns. A node uses its first turn after an erasure, and so at most one in a period.

use std::{
    fs,
    path::PathBuf,
    time::{Duration, Instant},
};

use agora_api_base::{pacer::Pacer, state::ApiState};
use agora_domain::{document::ListKey, privacy::Erasure};
use agora_storage::{Result, codec, replace_file};
use serde::{Deserialize, Serialize};

/// The name begins like the log's, so the file is moved with it.
const FILE: &str = "log.erased";
const FILE_VERSION: u8 = 1;
/// Maximum interval between reads of all erasures. An old one continues when a dispute period ends or
/// an invoice expires.
const SEARCH_INTERVAL_MAX: Duration = Duration::from_secs(3_600);

#[derive(Default, Serialize, Deserialize)]
struct ErasureMark {
    /// The log index at which the last complete rewrite began.
    rewritten_index: u64,
    /// When the node first saw a later step of an erasure.
    since_ms: Option<i64>,
}

pub struct ErasedData {
    path: PathBuf,
    mark: ErasureMark,
    searched: Option<Instant>,
}

impl ErasedData {
    /// A lost file costs one more rewrite.
    pub fn load(api: &ApiState) -> Self {
        let path = api.config.backups.data_dir.join(FILE);
        let mark = codec::unframe(FILE_VERSION, &fs::read(&path).unwrap_or_default()).unwrap_or_default();
        Self { path, mark, searched: None }
    }

    /// Returns the time of the next rewrite, if one is needed. It blocks.
    pub fn due_ms(&mut self, api: &ApiState, period_ms: u64) -> Result<Option<i64>> {
        if period_ms == 0 {
            return Ok(None);
        }

        let now_ms = api.shop.now_ms();
        let begins_now = match self.mark.since_ms {
            // The clock may have been turned back.
            Some(since_ms) => since_ms > now_ms,
            None => self.finds_erasure(api, Duration::from_millis(period_ms))?,
        };
        if begins_now {
            self.save(ErasureMark { since_ms: Some(now_ms), ..self.mark })?;
        }

        let Some(since_ms) = self.mark.since_ms else { return Ok(None) };
        let members = Vec::from_iter(api.status().members.iter().map(|member| member.id));
        Ok(Some(next_turn_ms(since_ms, period_ms as i64, api.node, &members)))
    }

    /// Records the end of a rewrite that began at this log index.
    pub fn rewritten(&mut self, index: u64) -> Result<()> {
        self.searched = None;
        self.save(ErasureMark { rewritten_index: index, since_ms: None })
    }

    /// Between two searches, it reads only the newest erasure.
    fn finds_erasure(&mut self, api: &ApiState, period: Duration) -> Result<bool> {
        let Ok(view) = api.shop.read_local() else { return Ok(false) };
        let is_search = self.searched.is_none_or(|at| at.elapsed() >= period.min(SEARCH_INTERVAL_MAX));
        let reads_max = if is_search { usize::MAX } else { 1 };

        let pacer = Pacer::new(&api.shop);
        for id in view.document_ids::<Erasure>(ListKey::ALL, None, true).take(reads_max) {
            if view.document(id?)?.is_some_and(|erasure| erasure.index > self.mark.rewritten_index) {
                return Ok(true);
            }
            pacer.rest();
        }

        if is_search {
            self.searched = Some(Instant::now());
        }
        Ok(false)
    }

    fn save(&mut self, mark: ErasureMark) -> Result<()> {
        replace_file(&self.path, &codec::frame(FILE_VERSION, &mark))?;
        self.mark = mark;
        Ok(())
    }
}

fn next_turn_ms(since_ms: i64, period_ms: i64, node: u64, members: &[u64]) -> i64 {
    let rank = members.iter().filter(|member| **member < node).count() as i64;
    let offset_ms = period_ms * rank / members.len().max(1) as i64;
    since_ms + (offset_ms - since_ms).rem_euclid(period_ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_take_turns_within_one_period_after_an_erasure() {
        let members = [6, 1, 11];
        let turns = |since_ms| members.map(|node| next_turn_ms(since_ms, 600, node, &members));

        assert_eq!(turns(6_000), [6_200, 6_000, 6_400]);
        assert_eq!(turns(6_001), [6_200, 6_600, 6_400]);
        assert_eq!(turns(6_599), [6_800, 6_600, 7_000]);
    }
}
