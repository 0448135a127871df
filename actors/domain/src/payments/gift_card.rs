//! A gift card. Its money is in the wallet of an [`crate::Account`] with the same id, so it is spent
//! and posted like any other balance.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{
        CodedRefusal, DocumentBody, DocumentKind, GUARDS_LEVEL, ListKey, PersonalData, RefusalCode, TERMS_LEVEL,
    },
    id::{OrderId, Uid},
    json_text::{money_object, optional_id},
    money::Money,
    people::{AuditTopic, Permission},
    time::Timestamp,
    typed::plain_code,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum GiftCardSource {
    Sold,
    Issued,
    Imported,
    Refund,
}

/// Money that anybody with its code can spend in the shop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftCard {
    /// How the card was created.
    pub source: GiftCardSource,
    /// Its first balance.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    /// The last four characters of the code. Empty for a moment after a sale or a refund.
    pub last_characters: String,
    /// The last four characters of the code that an import has replaced, which the holder knows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_characters: Option<String>,
    /// A keyed hash, by which a code finds its card.
    pub code_hash: Option<String>,
    /// The encrypted code. It is not kept for a card that was imported with its code.
    pub sealed_code: Option<String>,
    /// Identifies an imported card apart from its code, so that a second import skips it.
    pub import_hash: Option<String>,
    /// A disabled card keeps its balance, and pays nothing.
    pub disabled: bool,
    /// The first instant at which it pays nothing; null for never.
    pub expires_at: Option<Timestamp>,
    /// The order that has sold it, or was refunded to it. Its buyer receives the code.
    #[serde(with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// The line of the order that has sold it.
    pub line_id: Option<u32>,
    /// The part of `amount` whose sale was refunded or charged back, in minor units.
    pub revoked_minor: i64,
    /// The part of `revoked_minor` that was spent already, and is the shop's loss. Such a card pays nothing.
    pub lost_minor: i64,
    /// The address that receives the code of an issued or imported card.
    pub email: Option<String>,
    /// A remark that buyers never see.
    pub note: String,
    /// The number of times that staff have sent the code again.
    pub resends: u32,
    /// Whether its code has not been sent, because staff have changed the buyer's address. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withheld: bool,
    /// The sum of the corrections by staff, in minor units.
    pub adjusted_minor: i64,
}

/// A new code, in the forms that a card stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedGiftCode {
    pub last_characters: String,
    pub hash: String,
    pub sealed: Option<String>,
}

/// Only the flow of gift cards may perform the actions that move money.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GiftCardAction {
    /// Gives a card its code, unless it has one.
    Activate(SealedGiftCode),
    Adjust {
        amount_minor: i64,
        reason: String,
    },
    Resend,
    SetWithheld(bool),
    Extend(Timestamp),
    /// Adds to the fields of these names. A won dispute adds negative amounts.
    Revoke {
        revoked_minor: i64,
        lost_minor: i64,
    },
}

impl GiftCard {
    /// Maximum number of cards that one order sells. Each is a document and an e-mail.
    pub const PER_ORDER_MAX: usize = 100;
    pub const CODE_CHARS_MAX: usize = 100;
    pub const NOTE_CHARS_MAX: usize = 500;
    pub const WITHOUT_CODE: ListKey = ListKey { list: 1, value: 0 };
    /// The cards whose buyer waits for a withheld code.
    pub const WITHHELD: ListKey = ListKey { list: 5, value: 0 };

    /// Returns a code as it is compared: its letters and digits, in upper case.
    pub fn normal_code(typed: &str) -> String {
        plain_code(typed).to_uppercase().chars().filter(|sign| sign.is_alphanumeric()).collect()
    }

    /// Returns the part of a code that staff see.
    pub fn ending_of(typed: &str) -> String {
        let code = Self::normal_code(typed);
        code.chars().skip(code.chars().count().saturating_sub(4)).collect()
    }

    /// Returns a card without a code.
    pub fn new(source: GiftCardSource, amount: Money) -> Self {
        Self {
            source,
            amount,
            last_characters: String::new(),
            former_characters: None,
            code_hash: None,
            sealed_code: None,
            import_hash: None,
            disabled: false,
            expires_at: None,
            order_id: None,
            line_id: None,
            revoked_minor: 0,
            lost_minor: 0,
            email: None,
            note: String::new(),
            resends: 0,
            withheld: false,
            adjusted_minor: 0,
        }
    }

    pub fn with_code(self, code: SealedGiftCode) -> Self {
        Self { last_characters: code.last_characters, code_hash: Some(code.hash), sealed_code: code.sealed, ..self }
    }

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: 2, value: order.0.0 }
    }

    pub fn ending_in(last_characters: &str) -> ListKey {
        ListKey { list: 3, value: Uid::hash_of(last_characters.as_bytes()).0 }
    }

    pub fn imported_as(import_hash: &str) -> ListKey {
        ListKey { list: 4, value: Uid::hash_of(import_hash.as_bytes()).0 }
    }

    pub fn is_expired(&self, now_ms: i64) -> bool {
        self.expires_at.is_some_and(|at| at.ms() <= now_ms)
    }

    /// Returns the money that the shop still has for the sale of this card.
    pub fn paid_minor(&self) -> i64 {
        self.amount.minor - self.revoked_minor
    }

    pub fn can_be_sent(&self) -> bool {
        !self.disabled && self.sealed_code.is_some() && (self.email.is_some() || self.order_id.is_some())
    }
}

impl DocumentBody for GiftCard {
    const KIND: DocumentKind = DocumentKind {
        number: 179,
        name: "gift_card",
        id_prefix: "gft_",
        event_prefix: "wallet.gift_card",
        event_verbs: &["created", "activated", "changed", "adjusted", "resent", "deleted"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Money,
        level: TERMS_LEVEL,
        additions: &[("withheld", GUARDS_LEVEL), ("set_withheld", GUARDS_LEVEL)],
        personal_data: Some(&PersonalData {
            owners: "order_id",
            email: Some("email"),
            texts: "note",
            nulls: "email",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["code_hash", "sealed_code", "import_hash"];
    const ENCRYPTED: &'static [&'static str] = &["/sealed_code"];
    type Action = GiftCardAction;

    fn perform(mut self, action: GiftCardAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            GiftCardAction::Activate(_) if self.code_hash.is_some() => (self, "activated"),
            GiftCardAction::Activate(code) => (self.with_code(code), "activated"),
            GiftCardAction::Adjust { amount_minor, .. } => {
                (Self { adjusted_minor: self.adjusted_minor.saturating_add(amount_minor), ..self }, "adjusted")
            }
            GiftCardAction::Resend if self.can_be_sent() => {
                (Self { resends: self.resends.saturating_add(1), withheld: false, ..self }, "resent")
            }
            GiftCardAction::Resend => {
                let detail = "the gift card is disabled or has no recipient: issue another one instead";
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
            }
            GiftCardAction::SetWithheld(withheld) => (Self { withheld, ..self }, "changed"),
            GiftCardAction::Extend(until) => (Self { expires_at: Some(until), ..self }, "changed"),
            GiftCardAction::Revoke { revoked_minor, lost_minor } => {
                self.revoked_minor += revoked_minor;
                self.lost_minor += lost_minor;
                (self, "changed")
            }
        })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let by_code =
            if self.code_hash.is_some() { Self::ending_in(&self.last_characters) } else { Self::WITHOUT_CODE };
        let by_import = self.import_hash.as_deref().map(Self::imported_as);
        let by_former_code = self.former_characters.as_deref().map(Self::ending_in).filter(|key| *key != by_code);
        let is_awaited = self.withheld && !self.disabled && self.paid_minor() > 0;
        let optional =
            [self.order_id.map(Self::of_order), by_import, by_former_code, is_awaited.then_some(Self::WITHHELD)];
        [ListKey::ALL, by_code].into_iter().chain(optional.into_iter().flatten()).collect()
    }

    fn code(&self) -> Option<&str> {
        self.code_hash.as_deref()
    }
}
