//! The answer of VIES, the EU's register of VAT ids, or of HMRC's, about one id.
//!
//! The latest check of an id is found by a hash of its encrypted form, and is removed after 30 days.
//! An order keeps a copy of the check with which it was placed, as the evidence for its tax.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, DocumentRequest, Due, ListKey, PersonalData, TERMS_LEVEL},
    id::{OrderId, Uid},
    people::{AuditTopic, Permission},
    time::{DAY_MS, Timestamp},
};

/// Time for which a valid result counts while VIES gives no other.
const VALID_MS: i64 = 30 * DAY_MS;
/// Minimum time between two requests that buyers cause for one id.
const PAUSE_MS: i64 = 60_000;
/// Words that two names can share without being those of one business.
const COMMON_WORDS: &str = "aps bvba company eood eurl gmbh kft lda limited ltd ood oyj sarl sas sasu sia spa spółka \
    sprl srl uab llp plc group holdings services trading the and und van der des les";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum VatResult {
    Valid,
    Invalid,
    Unavailable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum VatFollowUp {
    Retry,
    Review,
    Name,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VatCheck {
    /// The order whose buyer has given the id. Null for a check before an order.
    pub order_id: Option<String>,
    /// Encrypted, and only in the copy of an order.
    pub vat_id: Option<String>,
    /// [`Self::code_of`], unless it is the copy of an order.
    pub code: Option<String>,
    /// The state that has issued the id, with `XI` for Northern Ireland.
    pub country: String,
    /// `UNAVAILABLE` if VIES has given no answer about the id.
    pub result: VatResult,
    /// The time of the result.
    pub checked_at: Timestamp,
    /// The time of the latest request, which is later if an earlier result counts during an outage.
    pub asked_at: Timestamp,
    /// The receipt of VIES. It gives one if the invoice settings have the shop's own VAT id.
    pub consultation_number: Option<String>,
    /// `RETRY` while the shop repeats the request; `REVIEW` while staff must decide about the order's tax;
    /// `NAME` while they must check a tax-free order whose buyer has another name than the holder of the id.
    pub follow_up: Option<VatFollowUp>,
    /// The evidence with which staff have confirmed the id. Null for buyers, and if the result is that of VIES.
    pub confirmed_by_hand: Option<String>,
    /// [`Self::marks_of`] the registered name, unless it is the copy of an order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub name_marks: Vec<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VatCheckAction {
    /// Ends the follow-up, and the order keeps its tax.
    Dismiss,
}

impl VatCheck {
    /// The list of the checks with any follow-up.
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };
    pub const TO_REVIEW: ListKey = ListKey { list: 2, value: 0 };

    pub fn code_of(concealed_id: &str) -> String {
        Uid::hash_of(concealed_id.as_bytes()).to_string()
    }

    pub fn id_of(order: OrderId) -> Uid {
        Uid::hash_of(format!("vat_check:{order}").as_bytes())
    }

    /// Returns a hash of each word of a name. They are too short to tell the name, and differ for each id.
    /// Vowels and accented letters are left out, so that Müller equals MUELLER.
    pub fn marks_of(&self, name: &str) -> Vec<u16> {
        let name = name.to_lowercase();
        let is_distinctive = |word: &str| word.chars().count() > 2 && !COMMON_WORDS.split(' ').any(|one| one == word);
        let words = name.split(|sign: char| !sign.is_alphanumeric()).filter(|word| is_distinctive(word));

        let varies = |sign: char| "aeiou".contains(sign) || ('ß'..='ž').contains(&sign);
        let salt = self.code.as_deref().unwrap_or_default();
        words.map(|word| Uid::hash_of(format!("{salt}{}", word.replace(varies, "")).as_bytes()).0 as u16).collect()
    }

    /// Whether VIES has disclosed a name, and that shares no word with the buyer's names.
    pub fn has_other_holder(&self, names: &str) -> bool {
        !self.name_marks.is_empty() && !self.marks_of(names).iter().any(|mark| self.name_marks.contains(mark))
    }

    pub fn is_valid_at(&self, now_ms: i64) -> bool {
        self.result == VatResult::Valid && now_ms < self.checked_at.ms() + VALID_MS
    }

    /// Whether a sale can use it without another request.
    pub fn is_fresh(&self, now_ms: i64) -> bool {
        let is_confirmed_today = self.result == VatResult::Valid && now_ms < self.checked_at.ms() + DAY_MS;
        is_confirmed_today || now_ms < self.asked_at.ms() + PAUSE_MS
    }

    /// Returns the check that counts from now on. An outage does not replace a valid result.
    #[must_use]
    pub fn after(self, earlier: Option<Self>) -> Self {
        let asked_at = self.asked_at;
        let kept = earlier.filter(|old| self.result == VatResult::Unavailable && old.is_valid_at(asked_at.ms()));
        kept.map_or(self, |kept| Self { asked_at, ..kept })
    }

    /// Returns the request that stores it as the check of an order. A new one replaces version 0.
    pub fn put_for(self, order: OrderId, version: u64) -> DocumentRequest {
        let copy = Self { order_id: Some(order.to_string()), code: None, name_marks: Vec::new(), ..self };
        DocumentRequest::put(Self::id_of(order), &copy).if_version(version)
    }
}

impl DocumentBody for VatCheck {
    const KIND: DocumentKind = DocumentKind {
        number: 215,
        name: "vat_check",
        id_prefix: "vck_",
        event_prefix: "billing.vat_check",
        event_verbs: &["created", "changed", "dismissed", "deleted"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData {
            owners: "order_id",
            texts: "confirmed_by_hand",
            nulls: "vat_id follow_up",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &["vat_id", "code", "name_marks"];
    const ENCRYPTED: &'static [&'static str] = &["/vat_id"];
    const IS_BOOKKEEPING: bool = true;
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = VatCheckAction;

    fn perform(self, _: VatCheckAction) -> Result<(Self, &'static str), CodedRefusal> {
        // The verb `dismissed` tells the buyer that no tax is refunded.
        let verb = if self.follow_up == Some(VatFollowUp::Name) { "changed" } else { "dismissed" };
        Ok((Self { follow_up: None, ..self }, verb))
    }

    fn due(&self) -> Option<Due> {
        self.order_id.is_none().then(|| Due::timer(self.checked_at.ms() + VALID_MS))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        match self.follow_up {
            Some(VatFollowUp::Review | VatFollowUp::Name) => vec![ListKey::ALL, Self::OPEN, Self::TO_REVIEW],
            Some(VatFollowUp::Retry) => vec![ListKey::ALL, Self::OPEN],
            None => Vec::from_iter(self.order_id.is_some().then_some(ListKey::ALL)),
        }
    }

    fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::{VatResult::*, *};

    fn check(result: VatResult, day: i64) -> VatCheck {
        let at = Timestamp::clamped(day * DAY_MS);
        VatCheck {
            order_id: None,
            vat_id: None,
            code: None,
            country: "FR".into(),
            result,
            checked_at: at,
            asked_at: at,
            consultation_number: None,
            follow_up: None,
            confirmed_by_hand: None,
            name_marks: Vec::new(),
        }
    }

    #[test]
    fn a_valid_result_outlasts_outages_for_30_days_but_no_denial() {
        let confirmed = check(Valid, 0);
        assert!(confirmed.is_fresh(DAY_MS - 1) && !confirmed.is_fresh(DAY_MS));
        assert!(!check(Invalid, 0).is_fresh(PAUSE_MS));
        assert_eq!(check(Invalid, 1).after(Some(confirmed.clone())).result, Invalid);

        let kept = check(Unavailable, 29).after(Some(confirmed));
        assert!(kept.is_valid_at(29 * DAY_MS));
        assert_eq!(check(Unavailable, 30).after(Some(kept)).result, Unavailable);
    }
}
