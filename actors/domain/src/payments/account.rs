//! The merchant's account at a payment provider.
//!
//! An account is never removed, because refunds and late callbacks of its payments need its keys.

use crate::{
    document::{AUDIT_LEVEL, DocumentKind, PAYMENTS_LEVEL},
    external_account::{ExternalAccount, ExternalService},
    order::PaymentMethod,
    people::{AuditTopic, Permission},
};

pub type ProviderAccount = ExternalAccount<PaymentMethod>;

impl ProviderAccount {
    /// Only Stripe's keys show this. Alipay's sandbox is a setting of the nodes.
    pub fn has_test_keys(&self) -> bool {
        self.ids.get("publishable_key").is_some_and(|key| key.starts_with("pk_test_"))
    }
}

impl ExternalService for PaymentMethod {
    const ACCOUNT_KIND: DocumentKind = DocumentKind {
        number: 30,
        name: "provider_account",
        id_prefix: "pva_",
        event_prefix: "payment.provider_account",
        event_verbs: &["created", "changed"],
        read_permission: Permission::PaymentsRead,
        audit_topic: AuditTopic::Money,
        level: PAYMENTS_LEVEL,
        additions: &[("options", AUDIT_LEVEL)],
    };

    fn name(self) -> &'static str {
        self.as_str()
    }
}
