//! A coupon batch: who can get coupons for a promotion, how many, and for how long.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    promotion::{BATCH_KIND, Promotion},
    status::RuleWindow,
};
use crate::{
    check::{Check, CheckedRule},
    document::{
        DocumentBody, DocumentId, DocumentKind, DocumentList, DocumentReference, ListKey, NoAction, SELLING_LEVEL,
        TERMS_LEVEL,
    },
    form,
    id::{AccountId, PrefixedId, Uid},
    people::{AuditTopic, Permission},
    pricing::reason::RejectionReason,
    quota::{QuotaKey, QuotaUse},
    time::{TimeSpan, Timestamp},
};

/// Maximum number of codes that are generated with a batch.
pub const PRINTED_COUPONS_MAX: u32 = 1_000;
const VALID_FOR_MIN: TimeSpan = TimeSpan { ms: 1_000 };
const VALID_FOR_MAX: TimeSpan = TimeSpan { ms: 3_650 * 24 * 60 * 60 * 1_000 };

pub(super) const COUPON_KIND: u16 = 14;
/// The list of the coupons of a batch. The value is the id of the batch.
pub(super) const COUPONS_BY_BATCH: u8 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CouponBatch {
    /// Unique, and cannot be changed. Buyers enter that of a public batch.
    #[schemars(transform = form::code, transform = form::fixed)]
    pub code: String,
    /// A promotion with `needs_coupon`. Cannot be changed.
    #[schemars(transform = form::fixed)]
    pub promotion_id: DocumentId<Promotion>,
    /// Whether any customer can claim a coupon with the code of the batch.
    #[serde(default)]
    pub public: bool,
    /// The number of codes without an owner that are created with the batch.
    #[serde(default)]
    #[schemars(range(max = PRINTED_COUPONS_MAX), transform = form::fixed)]
    pub print: u32,
    /// The maximum number of coupons, including printed ones; null for no limit.
    ///
    /// All that were ever claimed count, except released and unused deferred ones.
    #[schemars(transform = form::count)]
    pub total_max: Option<u64>,
    /// The maximum number of claims of one customer; null for no limit.
    ///
    /// Stored content has no default, because a merge patch removes the field to set it to `null`.
    #[schemars(transform = form::count, transform = form::preset(1))]
    pub per_customer_max: Option<u64>,
    /// The time in which coupons can be claimed.
    pub claim_starts_at: Option<Timestamp>,
    /// The time in which coupons can be claimed.
    #[schemars(transform = form::end)]
    pub claim_ends_at: Option<Timestamp>,
    /// The time in which a coupon can be used.
    pub starts_at: Option<Timestamp>,
    /// The time in which a coupon can be used.
    #[schemars(transform = form::end)]
    pub ends_at: Option<Timestamp>,
    /// The time after its claim at which a coupon expires, unless the batch ends earlier.
    #[schemars(transform = form::duration)]
    pub valid_for: Option<TimeSpan>,
    /// Whether a coupon is available again when its order is refunded in full.
    #[serde(default)]
    pub return_on_refund: bool,
    /// Coupons that would expire earlier, or have expired, are valid until then. Not after `ends_at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::end)]
    pub extended_until: Option<Timestamp>,
    /// Whether `/storefront/coupons`, and so the mini program, offers a public batch to all buyers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub listed: bool,
}

impl CouponBatch {
    /// Returns the quotas that a claim uses, the customer's first.
    pub fn claim_uses(&self, id: Uid, customer: AccountId) -> Vec<QuotaUse> {
        let limit = self.per_customer_max.unwrap_or(u64::MAX);
        vec![QuotaUse { quota: QuotaKey::CustomerUses(id, customer), amount: 1, limit }, self.total_use(id)]
    }

    /// Returns one coupon's use of [`Self::total_max`].
    pub fn total_use(&self, id: Uid) -> QuotaUse {
        QuotaUse { quota: QuotaKey::Uses(id), amount: 1, limit: self.total_max.unwrap_or(u64::MAX) }
    }

    /// Checks that a coupon can be claimed. An unknown customer counts as one who has none yet.
    ///
    /// # Errors
    /// It is too early or too late, or a limit is reached.
    pub fn check_claim(
        &self,
        id: Uid,
        customer: Option<AccountId>,
        now_ms: i64,
        used: impl Fn(QuotaKey) -> u64,
    ) -> Result<(), RejectionReason> {
        RuleWindow(self.claim_starts_at, self.claim_ends_at).check(now_ms)?;
        RuleWindow(None, self.ends_at).check(now_ms)?;
        let own = || customer.map_or(0, |customer| used(QuotaKey::CustomerUses(id, customer)));
        if self.per_customer_max.is_some_and(|limit| own() >= limit) {
            return Err(RejectionReason::CustomerLimit);
        }
        if self.total_max.is_some_and(|limit| used(QuotaKey::Uses(id)) >= limit) {
            return Err(RejectionReason::UsesExhausted);
        }
        Ok(())
    }
}

impl CheckedRule for CouponBatch {
    fn check_rules(&self, check: &mut Check) {
        check.code("/code", &self.code);
        check.range("/print", Some(self.print), 0, PRINTED_COUPONS_MAX);
        check.require(!self.public || self.print == 0, "/print", "must be 0 for a public batch");
        check.require(
            self.total_max.is_none_or(|max| u64::from(self.print) <= max),
            "/print",
            "must not exceed total_max",
        );
        check.window("/", RuleWindow(self.starts_at, self.ends_at));
        check.window("/claim_", RuleWindow(self.claim_starts_at, self.claim_ends_at));
        check.require(
            !RuleWindow(self.claim_starts_at, self.ends_at).is_empty(),
            "/claim_starts_at",
            "must be before ends_at",
        );
        check.range("/valid_for", self.valid_for, VALID_FOR_MIN, VALID_FOR_MAX);
        let outlasts_batch = self.extended_until.zip(self.ends_at).is_some_and(|(until, end)| until > end);
        check.require(!outlasts_batch, "/extended_until", "must be before or at ends_at");
    }
}

impl DocumentBody for CouponBatch {
    const KIND: DocumentKind = DocumentKind {
        number: BATCH_KIND,
        name: "coupon_batch",
        id_prefix: "cpb_",
        event_prefix: "marketing.coupon_batch",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::PromotionsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[("extended_until", TERMS_LEVEL), ("listed", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, Promotion::batches_of(self.promotion_id.uid())]
    }

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }

    fn references(&self) -> Vec<DocumentReference> {
        vec![DocumentReference { kind: Promotion::KIND.number, id: self.promotion_id.uid() }]
    }

    fn referrers(id: Uid) -> Vec<DocumentList> {
        vec![DocumentList { kind: COUPON_KIND, key: ListKey { list: COUPONS_BY_BATCH, value: id.0 } }]
    }
}
