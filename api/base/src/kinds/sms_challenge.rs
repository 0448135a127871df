//! The latest code that was sent to a telephone number, and the times of the day's earlier ones.
//!
//! It has neither the number nor the code. The nodes derive the code from `nonce` with their key.

use agora_domain::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, Due, ListKey, RefusalCode, TERMS_LEVEL},
    people::{AuditTopic, Permission},
    time::{DAY_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// Maximum number of tries of one code that anybody can use.
const TRIES_MAX: u8 = 5;
/// Further tries for the client that has requested the code, so that strangers cannot use up all.
const RESERVED_TRIES: u8 = 2;
/// One in this many of a number's codes is reserved for browsers that have signed in with it.
const RESERVED_ONE_IN: u32 = 5;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SmsChallenge {
    /// A keyed hash of the number.
    number_hash: String,
    pub nonce: String,
    /// When the latest code was requested.
    sent_at: Timestamp,
    /// Oldest first.
    earlier: Vec<Timestamp>,
    /// The number of tries of that code.
    tries: u8,
    /// Whether the right code was entered.
    is_used: bool,
    /// Keyed hashes of the networks that have requested the day's codes, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    networks: Vec<u32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SmsChallengeAction {
    /// Allows one comparison.
    Try {
        nonce: String,
        now_ms: i64,
        is_requester: bool,
    },
    Use {
        nonce: String,
    },
}

impl SmsChallenge {
    /// Lifetime of a code, in milliseconds.
    pub const VALID_MS: i64 = 5 * 60_000;
    /// Minimum time between two codes for one number, in milliseconds.
    pub const PAUSE_MS: i64 = 60_000;

    pub fn new(number_hash: String, nonce: String, now_ms: i64, previous: Option<&Self>) -> Self {
        let earlier = previous.map(|previous| previous.recent(now_ms)).unwrap_or_default();
        Self {
            number_hash,
            nonce,
            sent_at: Timestamp::clamped(now_ms),
            earlier,
            tries: 0,
            is_used: false,
            networks: Vec::new(),
        }
    }

    /// Returns a new challenge with the network of its requester, and those of the earlier codes.
    #[must_use]
    pub fn requested_from(self, network: u32, previous: Option<&Self>) -> Self {
        let earlier = previous.into_iter().flat_map(|one| one.networks.iter().copied()).take(self.earlier.len());
        Self { networks: [network].into_iter().chain(earlier).collect(), ..self }
    }

    /// Returns the number's daily limit for a browser that has never signed in with it. Beyond half of
    /// the codes, each network gets only one, so a stranger leaves some for the owner's new device.
    pub fn share_of(&self, network: u32, per_day: u32) -> u32 {
        if self.networks.contains(&network) { per_day.div_ceil(2) } else { per_day - per_day / RESERVED_ONE_IN }
    }

    /// Whether its code can still be tried.
    pub fn is_open(&self, now_ms: i64, is_requester: bool) -> bool {
        let tries_max = if is_requester { TRIES_MAX + RESERVED_TRIES } else { TRIES_MAX };
        !self.is_used && self.tries < tries_max && now_ms < self.sent_at.ms() + Self::VALID_MS
    }

    /// Returns the time until the number may get another code, or 0.
    pub fn wait_ms(&self, now_ms: i64, per_day: u32) -> i64 {
        let recent = self.recent(now_ms);
        let blocking = recent.len().checked_sub(per_day as usize).and_then(|at| recent.get(at));
        let from_ms = blocking.map_or(0, |sent| sent.ms() + DAY_MS).max(self.sent_at.ms() + Self::PAUSE_MS);
        (from_ms - now_ms).max(0)
    }

    fn recent(&self, now_ms: i64) -> Vec<Timestamp> {
        self.earlier.iter().copied().chain([self.sent_at]).filter(|sent| now_ms - sent.ms() < DAY_MS).collect()
    }
}

impl DocumentBody for SmsChallenge {
    const KIND: DocumentKind = DocumentKind {
        number: 71,
        name: "sms_challenge",
        id_prefix: "smc_",
        event_prefix: "buyers.sms_challenge",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[("networks", TERMS_LEVEL)],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["number_hash", "nonce", "earlier", "networks"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = SmsChallengeAction;

    fn perform(self, action: SmsChallengeAction) -> Result<(Self, &'static str), CodedRefusal> {
        let next = match action {
            SmsChallengeAction::Try { nonce, now_ms, is_requester } => (nonce == self.nonce
                && self.is_open(now_ms, is_requester))
            .then(|| Self { tries: self.tries + 1, ..self }),
            SmsChallengeAction::Use { nonce } => {
                (nonce == self.nonce && !self.is_used).then_some(Self { is_used: true, ..self })
            }
        };
        let closed = || CodedRefusal::new(RefusalCode::InvalidTransition, "the code is no longer valid", &json!({}));
        Ok((next.ok_or_else(closed)?, "changed"))
    }

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.sent_at.ms() + DAY_MS))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }

    fn code(&self) -> Option<&str> {
        Some(&self.number_hash)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(now_ms: i64, previous: Option<&SmsChallenge>) -> SmsChallenge {
        SmsChallenge::new("hash".into(), now_ms.to_string(), now_ms, previous)
    }

    #[test]
    fn a_code_lasts_five_minutes_and_until_the_next_one() {
        let first = sent(0, None);
        assert!(first.is_open(299_999, true) && !first.is_open(300_000, true));
        let second = sent(60_000, Some(&first));
        let late = SmsChallengeAction::Try { nonce: "0".into(), now_ms: 60_000, is_requester: true };
        assert!(second.clone().perform(late).is_err());
        assert!(second.perform(SmsChallengeAction::Use { nonce: "0".into() }).is_err());
    }

    #[test]
    fn a_number_waits_a_minute_and_after_its_limit_until_the_oldest_code_is_a_day_old() {
        let first = sent(0, None);
        assert_eq!([first.wait_ms(1_000, 2), first.wait_ms(60_000, 2)], [59_000, 0]);
        let second = sent(60_000, Some(&first));
        assert_eq!([second.wait_ms(120_000, 2), second.wait_ms(DAY_MS, 2)], [DAY_MS - 120_000, 0]);
        assert_eq!(sent(DAY_MS, Some(&second)).earlier, [Timestamp::clamped(60_000)]);
    }
}
