//! A member of staff, who signs in with an e-mail address and a password, or at an identity provider.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    audit_topic::AuditTopic,
    own_account,
    permission::{Permission, Permissions},
    report_scope::{ReportScope, effective},
    role::Role,
};
use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DOCUMENTS_LEVEL, DocumentBody, DocumentKind, ListKey},
    id::{AccountId, Uid},
};

/// Maximum length of an e-mail address, in characters.
pub const EMAIL_CHARS_MAX: usize = 254;

const BY_IDENTITY: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum StaffStatus {
    Active,
    /// Cannot sign in. All sessions have ended.
    Disabled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Staff {
    /// For signing in. Unique, regardless of case.
    pub email: String,
    pub name: String,
    pub role: Role,
    pub status: StaffStatus,
    /// Argon2id, as a PHC string. Empty with `needs_password`.
    pub password_hash: String,
    /// Raised to end all sessions: a session is valid as long as it has the same number.
    pub sign_in_epoch: u32,
    /// Restricts the access to the data of this one account.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "own_account")]
    #[schemars(with = "Option<AccountId>")]
    pub account_id: Option<AccountId>,
    /// True for an invited member who has no password yet; otherwise absent.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_password: bool,
    /// Restricts reports to a part of the sales. Only for the role `ANALYST`, and for keys with
    /// `reports:read` and at most `catalog:read` and `settings:read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report_scope: Option<ReportScope>,
    /// True if the member signs in with one-time passwords.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_second_factor: bool,
    /// The member's linked accounts at identity providers, at most one for each issuer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub identities: Vec<StaffIdentity>,
    /// Whether the member was created as the first owner, or with that owner's address. It outlasts a
    /// change of the address, so that the password of the configuration cannot make the owner again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_first_owner: bool,
}

/// An account at an identity provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffIdentity {
    /// The provider's address, below which it has `/.well-known/openid-configuration`.
    pub issuer: String,
    /// The provider's id of the account.
    pub subject: String,
}

impl StaffIdentity {
    /// Returns the key of the list that has the member who signs in with this account.
    pub fn list_key(&self) -> ListKey {
        ListKey { list: BY_IDENTITY, value: Uid::hash_of(format!("{} {}", self.issuer, self.subject).as_bytes()).0 }
    }
}

impl Staff {
    /// Maximum number of linked accounts at identity providers.
    pub const IDENTITIES_MAX: usize = 10;

    /// The list of the members with [`Self::is_first_owner`].
    pub const FIRST_OWNERS: ListKey = ListKey { list: 2, value: 0 };

    /// Whether the member has accepted the invitation neither with a password nor at a provider.
    pub fn is_invited(&self) -> bool {
        self.needs_password && self.identities.is_empty()
    }

    /// Returns what the member may do.
    pub fn granted(&self) -> Permissions {
        effective(self.role.permissions(), self.report_scope.as_ref())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StaffAction {
    /// Replaces the password, and ends all sessions. It also unlinks all identities, because a thief of
    /// the old password may have linked one.
    SetPassword { password_hash: String },
    /// Ends all sessions.
    SignOut,
    /// Ends all sessions. The same transaction writes the `SecondFactor`.
    AddSecondFactor,
    /// Ends all sessions. The same transaction removes the `SecondFactor`.
    RemoveSecondFactor,
    /// Replaces the identity of the same issuer, or the oldest of too many. It ends an invitation.
    Link(StaffIdentity),
    /// Removes all identities, and ends all sessions.
    Unlink,
}

/// Returns an e-mail address as it is compared: in lower case. Strictly, the part before the `@`
/// may be case-sensitive, but no common provider treats it so, and people write it either way.
pub fn email_key(email: &str) -> String {
    email.to_lowercase()
}

impl DocumentBody for Staff {
    const KIND: DocumentKind = DocumentKind {
        number: 6,
        name: "staff",
        id_prefix: "stf_",
        event_prefix: "people.staff",
        event_verbs: &[
            "created",
            "changed",
            "password_changed",
            "signed_out",
            "second_factor_added",
            "second_factor_removed",
            "linked",
            "unlinked",
        ],
        read_permission: Permission::StaffRead,
        audit_topic: AuditTopic::Access,
        level: DOCUMENTS_LEVEL,
        additions: &[
            ("account_id", own_account::OWN_ACCOUNT_LEVEL),
            ("needs_password", AUDIT_LEVEL),
            ("role=ANALYST", AUDIT_LEVEL),
            ("report_scope", AUDIT_LEVEL),
            ("has_second_factor", AUDIT_LEVEL),
            ("identities", AUDIT_LEVEL),
            ("is_first_owner", AUDIT_LEVEL),
            ("add_second_factor", AUDIT_LEVEL),
            ("remove_second_factor", AUDIT_LEVEL),
            ("link", AUDIT_LEVEL),
            ("unlink", AUDIT_LEVEL),
        ],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["password_hash", "sign_in_epoch", "is_first_owner"];
    type Action = StaffAction;

    fn perform(mut self, action: StaffAction) -> Result<(Self, &'static str), CodedRefusal> {
        if self.is_invited() || !matches!(action, StaffAction::Link(_)) {
            self.sign_in_epoch = self.sign_in_epoch.wrapping_add(1);
        }
        match action {
            StaffAction::SetPassword { password_hash } => {
                Ok((Self { password_hash, needs_password: false, identities: Vec::new(), ..self }, "password_changed"))
            }
            StaffAction::SignOut => Ok((self, "signed_out")),
            StaffAction::AddSecondFactor => Ok((Self { has_second_factor: true, ..self }, "second_factor_added")),
            StaffAction::RemoveSecondFactor => Ok((Self { has_second_factor: false, ..self }, "second_factor_removed")),
            StaffAction::Link(identity) => {
                self.identities.retain(|other| other.issuer != identity.issuer);
                self.identities.insert(0, identity);
                self.identities.truncate(Self::IDENTITIES_MAX);
                Ok((self, "linked"))
            }
            StaffAction::Unlink => Ok((Self { identities: Vec::new(), ..self }, "unlinked")),
        }
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let identities = self.identities.iter().map(StaffIdentity::list_key);
        identities.chain([ListKey::ALL]).chain(self.is_first_owner.then_some(Self::FIRST_OWNERS)).collect()
    }

    fn code(&self) -> Option<&str> {
        Some(&self.email)
    }
}
