//! A coupon: one customer's right to use a promotion once.
//!
//! Invariant: at most one order holds a coupon, and its owner never changes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    coupon_batch::{COUPON_KIND, COUPONS_BY_BATCH, CouponBatch},
    status::RuleWindow,
};
use crate::{
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, GUARDS_LEVEL, ListKey, PersonalData,
        RefusalCode, SELLING_LEVEL, TERMS_LEVEL,
    },
    id::{AccountId, OrderId, PrefixedId, Uid, as_text},
    json_text::optional_id,
    people::{AuditTopic, Permission},
    pricing::reason::RejectionReason,
    quota::QuotaKey,
    time::Timestamp,
    typed::plain_code,
};

const BY_CUSTOMER: u8 = 2;
const BY_CUSTOMER_AND_BATCH: u8 = 3;
/// Number of random characters in a code, of 5 bits each.
const RANDOM_CHARS: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum CouponStatus {
    Available,
    /// An unpaid order uses it.
    Locked,
    Redeemed,
    /// Never stored, see [`Coupon::status_at`].
    Expired,
    Revoked,
    /// The order that claimed it has ended without a sale. It no longer counts towards `total_max`.
    Released,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Coupon {
    /// What the buyer enters. One without an owner is shortened for staff without `promotions:write`.
    pub code: String,
    pub batch_id: DocumentId<CouponBatch>,
    /// The code of its batch.
    pub batch: String,
    /// The code of the promotion that it activates.
    pub promotion: String,
    /// Its owner; null for a printed code that was not used yet.
    #[serde(default, with = "optional_id")]
    #[schemars(with = "Option<AccountId>")]
    pub customer_id: Option<AccountId>,
    pub status: CouponStatus,
    /// The time in which a coupon can be used.
    pub starts_at: Option<Timestamp>,
    /// The time in which a coupon can be used.
    pub ends_at: Option<Timestamp>,
    /// The order that has locked or redeemed it.
    pub order_no: Option<String>,
    /// Whether a coupon is available again when its order is refunded in full.
    pub return_on_refund: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revoke_reason: Option<String>,
    /// Whether it exists only for the order that has claimed it, and is released with it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub provisional: bool,
    /// Whether it counts towards `total_max` only through the order that uses it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deferred: bool,
    /// With `four_eyes`: the member of staff who has printed it, and besides owners alone reads its
    /// unused code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub printed_by: Option<String>,
    /// The order for which an automation has given it. While that is cancelled or fully refunded, an unused
    /// coupon is `REVOKED`.
    #[serde(default, with = "optional_id", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<OrderId>")]
    pub reward_for: Option<OrderId>,
    /// Whether the goods that are left of that order miss the automation's condition. An unused coupon is then
    /// `REVOKED` too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unearned: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CouponAction {
    /// An order that uses it is placed. Pricing has checked the validity window.
    Lock {
        #[serde(with = "as_text")]
        order: OrderId,
        #[serde(with = "as_text")]
        customer: AccountId,
    },
    /// An order that uses it is placed and paid at once.
    Spend {
        #[serde(with = "as_text")]
        order: OrderId,
        #[serde(with = "as_text")]
        customer: AccountId,
    },
    /// Its order ends unpaid.
    Unlock,
    /// Its order is paid.
    Redeem,
    /// Its order is refunded in full. Without [`Coupon::return_on_refund`], nothing changes.
    Return,
    /// Its paid order is cancelled before any shipment.
    Cancel,
    /// All goods of its order have come back unpaid, or those that it made free were cancelled with the others.
    Restore,
    Revoke {
        reason: String,
    },
    /// It becomes the reward for another order.
    Reassign {
        #[serde(with = "as_text")]
        order: OrderId,
        ends_at: Option<Timestamp>,
    },
    /// The order that it rewards has stopped earning it, or earns it again.
    Judge {
        is_earned: bool,
    },
}

impl Coupon {
    /// Returns a new coupon of a batch.
    pub fn claimed(
        batch_id: Uid,
        batch: &CouponBatch,
        promotion_code: &str,
        code: String,
        owner: Option<AccountId>,
        now_ms: i64,
    ) -> Self {
        Self {
            code,
            batch_id: batch_id.into(),
            batch: batch.code.clone(),
            promotion: promotion_code.to_owned(),
            customer_id: owner,
            status: CouponStatus::Available,
            starts_at: batch.starts_at,
            ends_at: Self::end_of_new(batch, now_ms),
            order_no: None,
            return_on_refund: batch.return_on_refund,
            revoke_reason: None,
            provisional: false,
            deferred: false,
            printed_by: None,
            reward_for: None,
            unearned: false,
        }
    }

    /// Returns the end of a coupon that is issued now.
    pub fn end_of_new(batch: &CouponBatch, now_ms: i64) -> Option<Timestamp> {
        let own_end = batch.valid_for.and_then(|span| Timestamp::from_ms(now_ms.saturating_add_unsigned(span.ms)));
        own_end.into_iter().chain(batch.ends_at).min()
    }

    /// Returns a code that somebody has typed in the form in which codes are compared.
    pub fn normal_code(typed: &str) -> String {
        plain_code(typed).to_ascii_uppercase()
    }

    /// Returns the code of the claimed coupon `id`. It need not be secret, because only its owner can
    /// use it.
    pub fn claimed_code(batch_code: &str, id: Uid) -> String {
        Self::code_from(batch_code, Uid::hash_of(&id.0.to_be_bytes()).0)
    }

    /// Returns a code such as `NEW50-7K3F9Q2M`, from the lowest 40 bits of `random`.
    pub fn code_from(batch_code: &str, random: u128) -> String {
        let text = Uid(random).to_string().to_ascii_uppercase();
        format!("{batch_code}-{}", &text[text.len() - RANDOM_CHARS..])
    }

    /// Whether its code was printed, and so is secret.
    pub fn is_printed(&self) -> bool {
        !Self::is_public_or_claimed(&self.code, &self.batch)
    }

    /// Whether a word ends like a printed code.
    pub fn has_printed_form(word: &str) -> bool {
        let mut parts = word.rsplit('-').map(str::len);
        parts.next() == Some(RANDOM_CHARS) && parts.next() == Some(RANDOM_CHARS) && parts.next().is_some()
    }

    /// Returns the harmless beginning of an entered code that no coupon has, unless all of it is
    /// harmless. A printed code can be mistyped in any way, so only short and `known` codes are.
    pub fn masked_code<'a>(entered: &str, known: impl Iterator<Item = &'a str>) -> Option<String> {
        let starts: Vec<&str> = known.filter(|code| entered.starts_with(code)).collect();
        let is_short = entered.chars().filter(|one| one.is_alphanumeric()).count() < RANDOM_CHARS;
        if is_short || starts.iter().any(|start| Self::is_public_or_claimed(entered, start)) {
            return None;
        }
        Some(starts.iter().max_by_key(|start| start.len()).map_or_else(|| "…".to_owned(), |start| format!("{start}-…")))
    }

    fn is_public_or_claimed(code: &str, batch_code: &str) -> bool {
        let rest = code.strip_prefix(batch_code);
        rest.is_some_and(|rest| rest.is_empty() || (rest.starts_with('-') && rest.len() == 1 + RANDOM_CHARS))
    }

    /// Returns the coupon with the end that its batch gives it now. This is not stored, so that one write
    /// extends any number of coupons.
    #[must_use]
    pub fn extended_by(self, batch: Option<&CouponBatch>) -> Self {
        let Some(until) = batch.and_then(|batch| batch.extended_until) else { return self };
        Self { ends_at: self.ends_at.map(|end| end.max(until)), ..self }
    }

    /// Returns the status that readers see. No timer expires a coupon.
    pub fn status_at(&self, now_ms: i64) -> CouponStatus {
        let has_ended = self.ends_at.is_some_and(|end| now_ms >= end.ms());
        if self.status == CouponStatus::Available && has_ended { CouponStatus::Expired } else { self.status }
    }

    /// Checks that a buyer can use it in an order.
    pub(crate) fn check_use(&self, buyer: Option<AccountId>, now_ms: i64) -> Result<(), RejectionReason> {
        self.check_available(buyer)?;
        RuleWindow(self.starts_at, self.ends_at).check(now_ms)
    }

    fn check_available(&self, buyer: Option<AccountId>) -> Result<(), RejectionReason> {
        match self.status {
            _ if self.customer_id.is_some() && self.customer_id != buyer => Err(RejectionReason::Unknown),
            CouponStatus::Available => Ok(()),
            CouponStatus::Locked => Err(RejectionReason::CouponLocked),
            CouponStatus::Redeemed => Err(RejectionReason::CouponRedeemed),
            CouponStatus::Expired => Err(RejectionReason::Ended),
            CouponStatus::Revoked => Err(RejectionReason::CouponRevoked),
            CouponStatus::Released => Err(RejectionReason::Unknown),
        }
    }

    /// Returns the refusal of a request for a coupon or a batch.
    pub fn unavailable(code: &str, reason: RejectionReason) -> CodedRefusal {
        let is_limit = matches!(reason, RejectionReason::CustomerLimit | RejectionReason::UsesExhausted);
        Self::refusal(if is_limit { RefusalCode::CouponExhausted } else { RefusalCode::CouponInvalid }, code, reason)
    }

    fn refusal(refusal: RefusalCode, code: &str, reason: RejectionReason) -> CodedRefusal {
        let coupon = json!({"code": code, "reason": reason});
        let details =
            if refusal == RefusalCode::CouponExhausted { coupon } else { json!({"invalid_coupons": [coupon]}) };
        CodedRefusal::new(refusal, format!("coupon {code} is not available: {}", reason.as_str()), &details)
    }

    pub fn of_batch(batch: Uid) -> ListKey {
        ListKey { list: COUPONS_BY_BATCH, value: batch.0 }
    }

    pub fn of_customer(customer: AccountId) -> ListKey {
        ListKey { list: BY_CUSTOMER, value: customer.uid().0 }
    }

    pub fn of_customer_in_batch(customer: AccountId, batch: Uid) -> ListKey {
        ListKey { list: BY_CUSTOMER_AND_BATCH, value: QuotaKey::CustomerUses(batch, customer).id().0 }
    }
}

impl DocumentBody for Coupon {
    const KIND: DocumentKind = DocumentKind {
        number: COUPON_KIND,
        name: "coupon",
        id_prefix: "cpn_",
        event_prefix: "marketing.coupon",
        event_verbs: &[
            "created",
            "locked",
            "unlocked",
            "redeemed",
            "returned",
            "revoked",
            "released",
            "reassigned",
            "judged",
        ],
        read_permission: Permission::PromotionsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[
            ("provisional", AUDIT_LEVEL),
            ("deferred", AUDIT_LEVEL),
            ("printed_by", AUDIT_LEVEL),
            ("reward_for", TERMS_LEVEL),
            ("unearned", GUARDS_LEVEL),
            ("judge", GUARDS_LEVEL),
        ],
        personal_data: Some(&PersonalData { owners: "customer_id", texts: "revoke_reason", ..PersonalData::EMPTY }),
    };
    type Action = CouponAction;

    fn perform(self, action: CouponAction) -> Result<(Self, &'static str), CodedRefusal> {
        use CouponStatus::{Available, Locked, Redeemed, Released, Revoked};
        Ok(match (self.status, action) {
            // Its order has changed since the purchase was priced.
            (_, CouponAction::Lock { .. }) if self.unearned => {
                return Err(Self::unavailable(&self.code, RejectionReason::CouponRevoked));
            }
            // A late payment revives the order.
            (Released, CouponAction::Lock { order, .. }) if self.order_no == Some(order.number()) => {
                (Self { status: Locked, ..self }, "locked")
            }
            (_, CouponAction::Lock { order, customer }) => {
                self.check_available(Some(customer)).map_err(|why| Self::unavailable(&self.code, why))?;
                (Self { status: Locked, customer_id: Some(customer), order_no: Some(order.number()), ..self }, "locked")
            }
            (_, CouponAction::Spend { order, customer }) => {
                let (locked, _) = self.perform(CouponAction::Lock { order, customer })?;
                locked.perform(CouponAction::Redeem)?
            }
            (status, CouponAction::Revoke { reason }) => {
                let code = if status == Locked { RefusalCode::CouponLocked } else { RefusalCode::CouponInvalid };
                self.check_available(self.customer_id).map_err(|why| Self::refusal(code, &self.code, why))?;
                (Self { status: Revoked, revoke_reason: Some(reason), ..self }, "revoked")
            }
            (_, CouponAction::Reassign { order, ends_at }) => {
                (Self { reward_for: Some(order), unearned: false, ends_at, ..self }, "reassigned")
            }
            (Available, CouponAction::Judge { is_earned: false }) => (Self { unearned: true, ..self }, "revoked"),
            (_, CouponAction::Judge { is_earned }) => (Self { unearned: !is_earned, ..self }, "judged"),
            (Locked, CouponAction::Unlock) | (Redeemed, CouponAction::Cancel | CouponAction::Restore)
                if self.provisional =>
            {
                (Self { status: Released, ..self }, "released")
            }
            (Locked, CouponAction::Unlock) => (Self { status: Available, order_no: None, ..self }, "unlocked"),
            (Locked, CouponAction::Redeem) => (Self { status: Redeemed, ..self }, "redeemed"),
            (Redeemed, CouponAction::Return | CouponAction::Cancel) if !self.return_on_refund => (self, "returned"),
            (Redeemed, CouponAction::Cancel | CouponAction::Restore) => {
                (Self { status: Available, order_no: None, ..self }, "returned")
            }
            // The sale has made its claim final.
            (Redeemed, CouponAction::Return) => {
                (Self { status: Available, order_no: None, provisional: false, deferred: false, ..self }, "returned")
            }
            (
                status,
                action @ (CouponAction::Unlock
                | CouponAction::Redeem
                | CouponAction::Return
                | CouponAction::Cancel
                | CouponAction::Restore),
            ) => {
                let detail = format!("coupon {} is {} and does not allow {}", self.code, json!(status), json!(action));
                let details = json!({"code": self.code, "status": status});
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details));
            }
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let batch = self.batch_id.uid();
        let mut keys = vec![ListKey::ALL, Self::of_batch(batch)];
        if let Some(customer) = self.customer_id.filter(|_| self.status != CouponStatus::Released) {
            keys.extend([Self::of_customer(customer), Self::of_customer_in_batch(customer, batch)]);
        }
        keys
    }

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }
}
