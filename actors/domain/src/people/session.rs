//! A session of a member of staff: from signing in until signing out, or until it has not been used
//! for [`SESSION_MS`].
//!
//! A session is continued with a refresh token, which names the session and its generation. Each
//! token can be used once: using it begins the next generation. If an older token is used, somebody
//! has a copy of it, and the session is revoked. The exception is [`REFRESH_AGAIN_MS`]: two tabs of
//! a browser, or a request whose response was lost, may send the same token twice.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    audit_topic::AuditTopic,
    permission::Permission,
    staff::{Staff, StaffStatus},
};
use crate::{
    document::{
        CodedRefusal, DOCUMENTS_LEVEL, DocumentBody, DocumentId, DocumentKind, DocumentReference, Due, ListKey,
    },
    id::{PrefixedId, Uid},
    time::Timestamp,
};

/// Time after which a session that is not used ends, in milliseconds: 30 days.
pub const SESSION_MS: i64 = 30 * 24 * 60 * 60 * 1_000;
/// Time after a refresh for which the previous refresh token is still accepted, in milliseconds.
pub const REFRESH_AGAIN_MS: i64 = 60_000;

/// The list of the sessions of one person.
const BY_PERSON: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum SessionStatus {
    Active,
    /// An old refresh token was used.
    Revoked,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Session {
    pub staff_id: DocumentId<Staff>,
    pub status: SessionStatus,
    /// [`Staff::sign_in_epoch`] when the session began.
    pub sign_in_epoch: u32,
    /// Number of refreshes.
    pub generation: u32,
    /// When it last got an access token.
    pub refreshed_at: Timestamp,
    /// When the session ends and is removed, unless it is refreshed.
    pub expires_at: Timestamp,
    /// The browser or program, as it describes itself.
    pub client: String,
}

/// Why a session can no longer be used, although its document still exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SessionEnd {
    /// An old refresh token was used, so somebody has a copy of it.
    CopyUsed,
    /// The member of staff is disabled.
    StaffDisabled,
    /// The member of staff has signed out everywhere, got a new password, or was disabled for some
    /// time.
    AllEnded,
}

impl SessionEnd {
    pub const ALL: [Self; 3] = [Self::CopyUsed, Self::StaffDisabled, Self::AllEnded];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::CopyUsed => "COPY_USED",
            Self::StaffDisabled => "STAFF_DISABLED",
            Self::AllEnded => "ALL_ENDED",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SessionAction {
    /// Uses the refresh token of `generation`.
    Refresh { generation: u32, now: Timestamp },
}

/// The fields that sessions of staff and of customers have in common, see [`Session`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct SessionState {
    pub status: SessionStatus,
    pub sign_in_epoch: u32,
    pub generation: u32,
    pub refreshed_at: Timestamp,
    pub expires_at: Timestamp,
    pub client: String,
}

/// A kind of documents that are sessions.
pub trait SessionDocument: DocumentBody<Action = SessionAction> {
    fn new(person: Uid, state: SessionState) -> Self;

    /// Returns the id of the person who has signed in, and the other fields.
    fn into_parts(self) -> (Uid, SessionState);

    /// Returns the key of the list of all sessions of a person.
    fn of(person: Uid) -> ListKey {
        ListKey { list: BY_PERSON, value: person.0 }
    }

    /// Uses a refresh token. Returns the session and the last part of the event type.
    fn refresh(self, action: SessionAction) -> (Self, &'static str) {
        let SessionAction::Refresh { generation, now } = action;
        let (person, state) = self.into_parts();
        let is_repeated = generation.checked_add(1) == Some(state.generation)
            && now.ms() <= state.refreshed_at.ms().saturating_add(REFRESH_AGAIN_MS);
        let (state, verb) = match state.status {
            SessionStatus::Active if is_repeated => (state, "refreshed"),
            SessionStatus::Active if generation == state.generation => {
                let (generation, expires_at) = (generation.saturating_add(1), Session::expiry(now));
                (SessionState { generation, refreshed_at: now, expires_at, ..state }, "refreshed")
            }
            _ => (SessionState { status: SessionStatus::Revoked, ..state }, "revoked"),
        };
        (Self::new(person, state), verb)
    }
}

impl SessionDocument for Session {
    fn new(person: Uid, state: SessionState) -> Self {
        let SessionState { status, sign_in_epoch, generation, refreshed_at, expires_at, client } = state;
        Self { staff_id: person.into(), status, sign_in_epoch, generation, refreshed_at, expires_at, client }
    }

    fn into_parts(self) -> (Uid, SessionState) {
        let Self { staff_id, status, sign_in_epoch, generation, refreshed_at, expires_at, client } = self;
        (staff_id.uid(), SessionState { status, sign_in_epoch, generation, refreshed_at, expires_at, client })
    }
}

impl Session {
    /// Returns why the session has ended. `staff` is its member of staff.
    pub fn end(&self, staff: &Staff) -> Option<SessionEnd> {
        if self.status == SessionStatus::Revoked {
            Some(SessionEnd::CopyUsed)
        } else if staff.status == StaffStatus::Disabled {
            Some(SessionEnd::StaffDisabled)
        } else {
            (self.sign_in_epoch != staff.sign_in_epoch).then_some(SessionEnd::AllEnded)
        }
    }

    /// Returns the time at which a session ends that is used `now`.
    pub fn expiry(now: Timestamp) -> Timestamp {
        Timestamp::from_ms(now.ms().saturating_add(SESSION_MS)).unwrap_or(now)
    }
}

impl DocumentBody for Session {
    const KIND: DocumentKind = DocumentKind {
        number: 8,
        name: "session",
        id_prefix: "ses_",
        event_prefix: "people.session",
        event_verbs: &["created", "refreshed", "revoked", "deleted"],
        read_permission: Permission::StaffRead,
        audit_topic: AuditTopic::SignIns,
        level: DOCUMENTS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["sign_in_epoch", "generation"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = SessionAction;

    fn perform(self, action: SessionAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(self.refresh(action))
    }

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.expires_at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Self::of(self.staff_id.uid())]
    }

    fn references(&self) -> Vec<DocumentReference> {
        vec![DocumentReference { kind: Staff::KIND.number, id: self.staff_id.uid() }]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE_MS: i64 = 60_000;

    fn at(minute: i64) -> Timestamp {
        Timestamp::from_ms(minute * MINUTE_MS).unwrap()
    }

    fn refreshed(session: &Session, generation: u32, minute: i64) -> (SessionStatus, u32) {
        let (next, _) = session.clone().perform(SessionAction::Refresh { generation, now: at(minute) }).unwrap();
        (next.status, next.generation)
    }

    #[test]
    fn a_refresh_token_is_used_once_or_twice_at_the_same_time() {
        let session = Session {
            staff_id: Uid(1).into(),
            status: SessionStatus::Active,
            sign_in_epoch: 0,
            generation: 5,
            refreshed_at: at(10),
            expires_at: Session::expiry(at(10)),
            client: String::new(),
        };
        assert_eq!(refreshed(&session, 5, 25), (SessionStatus::Active, 6));
        assert_eq!(refreshed(&session, 4, 11), (SessionStatus::Active, 5), "sent twice");
        assert_eq!(refreshed(&session, 4, 12), (SessionStatus::Revoked, 5), "an old copy");
        assert_eq!(refreshed(&session, 3, 10), (SessionStatus::Revoked, 5));
        assert_eq!(refreshed(&session, 6, 10), (SessionStatus::Revoked, 5));
        let revoked = Session { status: SessionStatus::Revoked, ..session };
        assert_eq!(refreshed(&revoked, 5, 11), (SessionStatus::Revoked, 5));
    }
}
