//! A buyer's request for one e-mail when a SKU can be ordered again.

use agora_domain::{
    buyers::Customer,
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, DocumentRequest, Due, ListKey, ListLimit, PersonalData,
        TERMS_LEVEL,
    },
    id::{SkuId, Uid, as_text},
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
    time::{DAY_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Time for which an ended request still counts for its mailbox, in milliseconds. Its e-mail is sent
/// or dropped by then.
const KEPT_MS: i64 = 2 * DAY_MS;

const BY_WAITING_SKU: u8 = 1;
const BY_MAILBOX: u8 = 2;
const BY_TOKEN: u8 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RestockStatus {
    Waiting,
    /// Its e-mail was created.
    Notified,
    Withdrawn,
    /// Waits for the owner of the mailbox, and is no demand until then.
    Unconfirmed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RestockRequest {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    pub email: String,
    /// The language of the e-mail.
    pub language: ShopLanguage,
    pub status: RestockStatus,
    pub expires_at: Timestamp,
    /// When its e-mail was created, or it was withdrawn.
    pub ended_at: Option<Timestamp>,
    /// See [`Self::hash_of_token`]. Without it, only the owner of the mailbox can withdraw the request.
    pub token_hash: Option<String>,
    /// The same for all requests of one mailbox for one SKU, of which only one may wait.
    pub code: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestockAction {
    Notify {
        at: Timestamp,
    },
    Withdraw {
        at: Timestamp,
    },
    /// Its e-mail was not sent, so it waits in its old place.
    Reopen,
    Confirm {
        at: Timestamp,
    },
}

impl RestockRequest {
    /// Time after which a request expires, in milliseconds.
    pub const LIFETIME_MS: i64 = 180 * DAY_MS;
    /// Time after which an unconfirmed request expires, in milliseconds.
    pub const UNCONFIRMED_MS: i64 = 2 * DAY_MS;
    /// Maximum number of requests of one mailbox, with those that have just ended. It limits the writes
    /// and the e-mails that a stranger can cause.
    pub const PER_MAILBOX_MAX: usize = 20;

    pub fn is_open(&self) -> bool {
        matches!(self.status, RestockStatus::Waiting | RestockStatus::Unconfirmed)
    }

    pub fn waiting_for(sku: SkuId) -> ListKey {
        ListKey { list: BY_WAITING_SKU, value: sku.0.0 }
    }

    /// Returns the range of the lists of waiting requests, for the SKUs after this one.
    pub fn waiting_after(sku: Option<SkuId>) -> (ListKey, ListKey) {
        let value = sku.map_or(0, |sku| sku.0.0.saturating_add(1));
        (ListKey { list: BY_WAITING_SKU, value }, ListKey { list: BY_WAITING_SKU + 1, value: 0 })
    }

    /// `mailbox` is a [`Customer::mailbox_id`].
    pub fn of_mailbox(mailbox: Uid) -> ListKey {
        ListKey { list: BY_MAILBOX, value: mailbox.0 }
    }

    pub fn hash_of_token(token: &str) -> String {
        Uid::hash_of(token.as_bytes()).to_string()
    }

    pub fn with_token(token_hash: &str) -> ListKey {
        ListKey { list: BY_TOKEN, value: Uid::hash_of(token_hash.as_bytes()).0 }
    }
}

impl RestockAction {
    /// Returns the request that performs it.
    pub fn on(self, id: Uid, if_version: Option<u64>) -> DocumentRequest {
        DocumentRequest::perform::<RestockRequest>(id, &self).if_version(if_version)
    }
}

impl DocumentBody for RestockRequest {
    const KIND: DocumentKind = DocumentKind {
        number: 59,
        name: "restock_request",
        id_prefix: "rsr_",
        event_prefix: "notifications.restock_request",
        event_verbs: &["created", "confirmed", "notified", "withdrawn", "reopened", "deleted"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[("status=UNCONFIRMED", TERMS_LEVEL), ("confirm", TERMS_LEVEL)],
        personal_data: Some(&PersonalData {
            email: Some("email"),
            is_removed: true,
            emptied: "email code",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["email", "token_hash", "code"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    const LIMIT: Option<ListLimit> =
        Some(ListLimit { list: BY_MAILBOX, count_max: Self::PER_MAILBOX_MAX, what: "the requests of this address" });
    type Action = RestockAction;

    fn perform(self, action: RestockAction) -> Result<(Self, &'static str), CodedRefusal> {
        let (status, ended_at, verb) = match action {
            RestockAction::Notify { at } => (RestockStatus::Notified, Some(at), "notified"),
            RestockAction::Withdraw { at } => (RestockStatus::Withdrawn, Some(at), "withdrawn"),
            RestockAction::Reopen => (RestockStatus::Waiting, None, "reopened"),
            RestockAction::Confirm { at } if self.status == RestockStatus::Unconfirmed => {
                let expires_at = Timestamp::clamped(at.ms() + Self::LIFETIME_MS);
                return Ok((Self { status: RestockStatus::Waiting, expires_at, ..self }, "confirmed"));
            }
            RestockAction::Confirm { .. } => return Ok((self, "confirmed")),
        };
        Ok((if self.status == RestockStatus::Withdrawn { self } else { Self { status, ended_at, ..self } }, verb))
    }

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.ended_at.map_or(self.expires_at.ms(), |at| at.ms() + KEPT_MS)))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![Self::of_mailbox(Customer::mailbox_id(&self.email))];
        keys.extend((self.status == RestockStatus::Waiting).then(|| Self::waiting_for(self.sku_id)));
        keys.extend(self.token_hash.as_deref().map(Self::with_token));
        keys
    }

    fn code(&self) -> Option<&str> {
        self.is_open().then_some(self.code.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reopened_request_keeps_its_expiry_and_a_withdrawn_one_never_waits_again() {
        let waiting = RestockRequest {
            sku_id: SkuId(Uid(1)),
            email: "ada@example.com".into(),
            language: ShopLanguage::ENGLISH,
            status: RestockStatus::Waiting,
            expires_at: Timestamp::clamped(RestockRequest::LIFETIME_MS),
            ended_at: None,
            token_hash: None,
            code: "a".into(),
        };
        let after = |request: &RestockRequest, action| request.clone().perform(action).unwrap().0;
        let at = Timestamp::clamped(1_000);
        assert_eq!(waiting.due(), Some(Due::timer(180 * DAY_MS)));
        let notified = after(&waiting, RestockAction::Notify { at });
        assert_eq!((notified.due(), notified.code()), (Some(Due::timer(1_000 + 2 * DAY_MS)), None));
        assert_eq!(after(&notified, RestockAction::Reopen), waiting);
        let withdrawn = after(&notified, RestockAction::Withdraw { at });
        assert_eq!(after(&withdrawn, RestockAction::Reopen), withdrawn);
    }
}
