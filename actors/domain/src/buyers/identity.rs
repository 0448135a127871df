//! A proven telephone number or WeChat user, with which a customer signs in.
//!
//! Identities are added and removed only together with a change of their number in [`super::Customer`].
//! So the customer's version also protects the list of its identities.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, PersonalData},
    id::{AccountId, as_text},
    people::{AuditTopic, Permission},
};

/// Maximum number of identities of a customer.
pub const IDENTITIES_MAX: usize = 50;

const BY_CUSTOMER: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum IdentityKind {
    Phone,
    Wechat,
    /// The id that a user has in all apps of one merchant. It joins the user's openids.
    WechatUnion,
}

/// An identity before it has an owner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProvenIdentity {
    pub kind: IdentityKind,
    /// Only an openid has one.
    pub app_id: Option<String>,
    /// A number in the form of E.164, an openid or a unionid.
    pub subject: String,
}

impl ProvenIdentity {
    pub fn code(&self) -> String {
        match self.kind {
            IdentityKind::Phone => format!("phone:{}", self.subject),
            IdentityKind::Wechat => format!("wechat:{}:{}", self.app_id.as_deref().unwrap_or_default(), self.subject),
            IdentityKind::WechatUnion => format!("wechat-union:{}", self.subject),
        }
    }

    pub fn owned_by(&self, customer_id: AccountId) -> CustomerIdentity {
        let Self { kind, app_id, subject } = self.clone();
        CustomerIdentity { customer_id, kind, app_id, subject, code: self.code() }
    }

    /// Returns the telephone number among some identities.
    pub fn phone_in(identities: &[Self]) -> Option<String> {
        identities.iter().find(|one| one.kind == IdentityKind::Phone).map(|one| one.subject.clone())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerIdentity {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    /// `WECHAT_UNION` joins a user's apps.
    pub kind: IdentityKind,
    /// Null unless the kind is `WECHAT`.
    pub app_id: Option<String>,
    /// [`ProvenIdentity::subject`]
    pub subject: String,
    code: String,
}

impl CustomerIdentity {
    pub fn of_customer(customer: AccountId) -> ListKey {
        ListKey { list: BY_CUSTOMER, value: customer.0.0 }
    }

    /// Whether a customer cannot have both: one has one number, one unionid, and one openid per app.
    pub fn is_alternative_to(&self, other: &ProvenIdentity) -> bool {
        self.kind == other.kind && self.app_id == other.app_id
    }
}

impl DocumentBody for CustomerIdentity {
    const KIND: DocumentKind = DocumentKind {
        number: 70,
        name: "identity",
        id_prefix: "idn_",
        event_prefix: "buyers.identity",
        event_verbs: &["created", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "customer_id",
            is_removed: true,
            emptied: "subject code",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["subject", "code"];
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![Self::of_customer(self.customer_id)]
    }

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
