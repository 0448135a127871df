//! The one-time passwords and recovery codes of a member of staff.
//!
//! Any node compares a code, but only [`SecondFactor::perform`] accepts it. So a code works once, and
//! wrong ones are counted for the whole cluster before their sender learns anything.

use agora_domain::{
    Backoff,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, RefusalCode},
    id::{PrefixedId, Uid},
    people::{AuditTopic, Permission, Staff},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// Number of consecutive wrong codes after which the next one has to wait.
const FREE_FAILURES: u32 = 5;
/// The longest pause is 17 hours, so a year of guessing succeeds with a chance of 1 in 600.
const PAUSE_MS: Backoff<i64> = Backoff { first: 60_000, max: 1_024 * 60_000 };
const BY_STAFF: u8 = 1;

/// Exists exactly while [`Staff::has_second_factor`] is true.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct SecondFactor {
    pub staff_id: DocumentId<Staff>,
    pub encrypted_seed: String,
    /// Of the unused recovery codes. No key is part of them, so they outlast every key.
    pub recovery_hashes: Vec<String>,
    /// The time step of the last accepted code.
    pub used_step: u64,
    /// Number of wrong codes since the last right one.
    pub failures: u32,
    pub paused_until_ms: i64,
}

/// What a node has recognised in a typed code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FactorProof {
    Step(u64),
    RecoveryHash(String),
    Nothing,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SecondFactorAction {
    /// The code was accepted if `failures` is 0 afterwards.
    Try {
        proof: FactorProof,
        now_ms: i64,
    },
    ReplaceRecoveryCodes {
        hashes: Vec<String>,
    },
}

impl SecondFactor {
    /// Returns the key of the list that has the second factor of a member.
    pub fn of(staff: Uid) -> ListKey {
        ListKey { list: BY_STAFF, value: staff.0 }
    }

    /// Whether a try has to wait. Recovery codes cannot be guessed and never wait, so that a thief of
    /// the password cannot lock the member out.
    pub fn is_paused(&self, proof: &FactorProof, now_ms: i64) -> bool {
        now_ms < self.paused_until_ms && !matches!(proof, FactorProof::RecoveryHash(_))
    }

    fn try_code(mut self, proof: FactorProof, now_ms: i64) -> (Self, &'static str) {
        let verb = match proof {
            FactorProof::Step(step) if step > self.used_step => {
                self.used_step = step;
                "accepted"
            }
            FactorProof::RecoveryHash(hash) if self.recovery_hashes.contains(&hash) => {
                self.recovery_hashes.retain(|other| *other != hash);
                "recovery_code_used"
            }
            _ => {
                self.failures = self.failures.saturating_add(1);
                if let Some(doublings) = self.failures.checked_sub(FREE_FAILURES) {
                    self.paused_until_ms = now_ms.saturating_add(PAUSE_MS.nth(doublings));
                }
                return (self, "rejected");
            }
        };
        (Self { failures: 0, paused_until_ms: 0, ..self }, verb)
    }
}

impl DocumentBody for SecondFactor {
    const KIND: DocumentKind = DocumentKind {
        number: 105,
        name: "second_factor",
        id_prefix: "mfa_",
        event_prefix: "people.second_factor",
        event_verbs: &[
            "created",
            "changed",
            "accepted",
            "rejected",
            "recovery_code_used",
            "recovery_codes_replaced",
            "deleted",
        ],
        read_permission: Permission::StaffRead,
        audit_topic: AuditTopic::SignIns,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["encrypted_seed", "recovery_hashes", "used_step", "paused_until_ms"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_seed"];
    type Action = SecondFactorAction;

    fn perform(self, action: SecondFactorAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {
            SecondFactorAction::Try { proof, now_ms } if self.is_paused(&proof, now_ms) => {
                Err(CodedRefusal::new(RefusalCode::InvalidTransition, "too many wrong codes".to_owned(), &json!({})))
            }
            SecondFactorAction::Try { proof, now_ms } => Ok(self.try_code(proof, now_ms)),
            SecondFactorAction::ReplaceRecoveryCodes { hashes } => {
                Ok((Self { recovery_hashes: hashes, ..self }, "recovery_codes_replaced"))
            }
        }
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Self::of(self.staff_id.uid())]
    }
}
