//! A key with which a program uses the API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    audit_topic::AuditTopic,
    own_account,
    permission::{Permission, Permissions},
    report_scope::{ReportScope, effective},
    staff::Staff,
};
use crate::{
    document::{
        AUDIT_LEVEL, DOCUMENTS_LEVEL, DocumentBody, DocumentId, DocumentKind, FULFILMENT_LEVEL, NoAction,
        PAYMENTS_LEVEL, SELLING_LEVEL, TERMS_LEVEL,
    },
    id::AccountId,
    time::Timestamp,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ApiKey {
    pub name: String,
    pub permissions: Vec<Permission>,
    /// Without it, the key never expires.
    pub expires_at: Option<Timestamp>,
    /// The member of staff; null if it was created with the shop's key.
    pub created_by: Option<DocumentId<Staff>>,
    /// The last characters of the secret, to tell keys apart.
    pub hint: String,
    /// BLAKE3 hash of the secret, as hex digits. The secret is random, so a fast hash is enough.
    pub secret_hash: String,
    /// Restricts the access to the data of this one account.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "own_account")]
    #[schemars(with = "Option<AccountId>")]
    pub account_id: Option<AccountId>,
    /// Restricts reports to a part of the sales. Only for the role `ANALYST`, and for keys with
    /// `reports:read` and at most `catalog:read` and `settings:read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report_scope: Option<ReportScope>,
}

impl ApiKey {
    /// Returns what the key may do.
    pub fn granted(&self) -> Permissions {
        effective(Permissions::of(&self.permissions).with_implied(), self.report_scope.as_ref())
    }
}

impl DocumentBody for ApiKey {
    const KIND: DocumentKind = DocumentKind {
        number: 7,
        name: "api_key",
        id_prefix: "key_",
        event_prefix: "people.api_key",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::ApiKeysRead,
        audit_topic: AuditTopic::Access,
        level: DOCUMENTS_LEVEL,
        additions: &[
            ("account_id", own_account::OWN_ACCOUNT_LEVEL),
            ("permissions=promotions:read", SELLING_LEVEL),
            ("permissions=promotions:write", SELLING_LEVEL),
            ("permissions=payments:read", PAYMENTS_LEVEL),
            ("permissions=payments:write", PAYMENTS_LEVEL),
            ("permissions=refunds:write", PAYMENTS_LEVEL),
            ("permissions=refunds:approve", PAYMENTS_LEVEL),
            ("permissions=providers:write", PAYMENTS_LEVEL),
            ("permissions=aftersales:write", FULFILMENT_LEVEL),
            ("permissions=audit:read", AUDIT_LEVEL),
            ("permissions=webhooks:read", AUDIT_LEVEL),
            ("permissions=webhooks:write", AUDIT_LEVEL),
            ("permissions=notifications:read", AUDIT_LEVEL),
            ("permissions=notifications:write", AUDIT_LEVEL),
            ("permissions=agents:read", AUDIT_LEVEL),
            ("permissions=agents:write", AUDIT_LEVEL),
            ("permissions=withdrawals:approve", AUDIT_LEVEL),
            ("permissions=reports:read", AUDIT_LEVEL),
            ("permissions=themes:write", TERMS_LEVEL),
            ("permissions=payments:confirm", TERMS_LEVEL),
            ("report_scope", AUDIT_LEVEL),
        ],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["secret_hash"];
    type Action = NoAction;
}
