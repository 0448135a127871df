//! When refunds and credits need approval. There is always exactly one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, GUARDS_LEVEL, NoAction, PAYMENTS_LEVEL, RefusalCode,
        TERMS_LEVEL,
    },
    order::{Order, OrderRefund, PaymentMethod},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RefundSettings {
    /// The sum of an order's refunds above which a second person must approve, in minor units; null
    /// for no limit.
    ///
    /// It limits the sum, so that splitting a refund does not avoid the approval.
    pub approval_above_minor: Option<i64>,
    /// Whether money from test keys cannot be refunded to a wallet.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub test_money_blocked: bool,
    /// Whether withdrawals by WeChat have WeChat Pay's default limits, unless the account has
    /// `transfer_limits`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub wechat_payouts_limited: bool,
    /// What one person or key can credit to wallets in a day (UTC) without approval, in minor
    /// units; null for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub wallet_approval_above_minor: Option<i64>,
    /// Whether owners, and nobody else, can approve their own requests.
    ///
    /// See [`super::ApprovalRules`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub four_eyes: bool,
    /// What one person or key can waive in manual orders in a day (UTC), in minor units; null for
    /// no limit. Owners have none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub waived_daily_limit_minor: Option<i64>,
    /// What one member of staff can refund in a day (UTC) without approval, in minor units; null
    /// for no limit. Owners and keys have none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("nullable" = true))]
    pub refunds_daily_limit_minor: Option<i64>,
    /// Whether the gift cards of an order count against `wallet_approval_above_minor` of the key that
    /// confirms its cash or transfer. Without that amount, only an owner confirms it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub card_sales_limited: bool,
}

impl RefundSettings {
    /// # Errors
    /// The refund would turn test money into the balance of a wallet.
    pub fn check_test_money(&self, order: &Order, refund: &OrderRefund) -> Result<(), CodedRefusal> {
        let mut to_wallet = refund
            .payouts
            .iter()
            .filter(|payout| matches!(payout.method, PaymentMethod::Balance | PaymentMethod::GiftCard));
        if self.test_money_blocked && to_wallet.any(|payout| payout.payment.is_some_and(|id| order.is_test_payment(id)))
        {
            let detail = "money from test keys cannot be refunded to a wallet: refund to the original payment";
            let details = json!({"provider": PaymentMethod::Balance});
            return Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details));
        }
        Ok(())
    }
}

impl DocumentBody for RefundSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 29,
        name: "refund_settings",
        id_prefix: "rfs_",
        event_prefix: "shop.refunds",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Money,
        level: PAYMENTS_LEVEL,
        additions: &[
            ("test_money_blocked", AUDIT_LEVEL),
            ("wechat_payouts_limited", TERMS_LEVEL),
            ("wallet_approval_above_minor", AUDIT_LEVEL),
            ("four_eyes", AUDIT_LEVEL),
            ("waived_daily_limit_minor", TERMS_LEVEL),
            ("refunds_daily_limit_minor", TERMS_LEVEL),
            ("card_sales_limited", GUARDS_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
