//! Encrypts the secrets in the feed and in stored responses again, so that a retired key opens nothing
//! in a later copy of the rows.
//!
//! It runs after the retirement and after the pass over the documents. Until then, new events can
//! still have texts of the old key.

use std::sync::Arc;

use agora_actors::ReadView;
use agora_api_base::{
    documents::row_steps::{EVENTS_AT_ONCE, StepResult, run},
    kinds::KeyStage,
    response::problem::ApiResult,
    state::ApiState,
    vault::KeyVault,
};
use agora_domain::{
    Change, Command, DocumentEvent, document::DocumentRules, feed_cursor::FeedCursor, transaction::StoredAnswer,
};
use agora_storage::Result;

use super::{fields::renewed_body, members::StoredSecrets};

/// Number of events after which the position is stored for the next leader.
const UNSTORED_EVENTS_MAX: usize = 1_000_000;

pub struct SecretSweep {
    vault: KeyVault,
    /// Each retirement has its own. It is stored beyond `retired_index` only when all work is done.
    cursor: FeedCursor,
    retired_index: u64,
    last_index: u64,
    unstored_events: usize,
    next_outcome: (u32, u128),
}

impl SecretSweep {
    /// Returns the work that is left after the latest retirement.
    pub fn unfinished(api: &ApiState) -> ApiResult<Option<Self>> {
        let (keys, view) = (api.config.keyring.keys(), api.shop.read_local()?);
        let retired = keys.state().keys.iter().filter(|key| key.status >= KeyStage::Retired);
        let Some(retired_index) = retired.map(|key| key.since_index).max() else { return Ok(None) };
        let consumer = format!("secrets:{retired_index}");
        let after = view.content::<FeedCursor>(FeedCursor::id_of(&consumer))?.map_or(0, |cursor| cursor.after);
        Ok((after <= retired_index).then(|| Self {
            vault: KeyVault::new(&api.config.keyring),
            cursor: FeedCursor::new(consumer, after),
            retired_index,
            last_index: view.index(),
            unstored_events: 0,
            next_outcome: (0, 0),
        }))
    }

    pub async fn finish(self, api: &ApiState) -> ApiResult<()> {
        let sweep = run(api, self, Self::renew_feed).await?.0;
        let sweep = run(api, sweep, Self::renew_outcomes).await?.0;
        run(api, sweep, |sweep, _| Ok((Some(sweep.store()), true))).await?;
        tracing::info!(event = "history_encrypted", "retired keys open no secret in the rows any more");
        Ok(())
    }

    fn renew_feed(&mut self, view: &ReadView) -> StepResult {
        if self.unstored_events >= UNSTORED_EVENTS_MAX && self.cursor.after <= self.retired_index {
            return Ok((Some(self.store()), false));
        }
        let (mut plan, mut items) = (view.plan_rewrite(), view.feed_to_rewrite(self.cursor.after, EVENTS_AT_ONCE)?);
        for entry in items.chunk_by_mut(|a, b| a.index == b.index) {
            let (index, mut is_old) = (entry[0].index, false);
            self.unstored_events += entry.len();
            for item in entry {
                is_old |= self.renew_event(&mut item.fact.change)?;
            }
            if is_old && !plan.add_entry(index, &|change, _| self.renew_event(change).map(|_| false))? {
                break;
            }
            self.cursor.after = index;
        }
        Ok((plan.into_command()?, items.is_empty() || self.cursor.after >= self.last_index))
    }

    fn renew_outcomes(&mut self, view: &ReadView) -> StepResult {
        let mut plan = view.plan_rewrite();
        let next = plan.add_outcomes(self.next_outcome, &|answer| {
            let StoredAnswer::Document(document) = answer else { return Ok(()) };
            self.renew(document.kind, &mut document.body).map(drop)
        })?;
        self.next_outcome = next.unwrap_or_default();
        Ok((plan.into_command()?, next.is_none()))
    }

    fn store(&mut self) -> Command {
        self.unstored_events = 0;
        Command::Document(self.cursor.put(None))
    }

    fn renew_event(&self, change: &mut Change) -> Result<bool> {
        let Change::Document(_, event) = change else { return Ok(false) };
        let DocumentEvent::Written { kind, body, .. } = event.as_mut() else { return Ok(false) };
        self.renew(*kind, body)
    }

    /// Returns whether the content has changed.
    fn renew(&self, kind: u16, body: &mut Arc<str>) -> Result<bool> {
        let Some(rules) = DocumentRules::find(kind).filter(|rules| !rules.encrypted.is_empty()) else {
            return Ok(false);
        };
        let Some(new) = renewed_body(&self.vault, rules, body, &mut StoredSecrets::default())? else {
            return Ok(false);
        };
        *body = new.into();
        Ok(true)
    }
}
