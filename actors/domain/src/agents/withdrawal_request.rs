//! Requests for withdrawals, and what a provider reports about their payouts.
//!
//! Both travel as requests for documents, which the flow of withdrawals completes.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{agent::Agent, withdrawal_rules::WithdrawalChannel};
use crate::{document::DocumentId, json_text::money_object, money::Money, payments::ProviderAccount};

/// The content of the request that creates a withdrawal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewWithdrawal {
    pub agent_id: DocumentId<Agent>,
    /// Above 0.
    #[serde(with = "money_object")]
    pub amount: Money,
    pub channel: WithdrawalChannel,
    pub account: Option<PayeeAccount>,
    pub encrypted_account: Option<String>,
    pub provider_account_id: Option<DocumentId<ProviderAccount>>,
    /// The day in the shop's time zone, such as `2026-11-20`.
    pub day: String,
}

/// The account that receives a payout.
///
/// Documents contain it only masked or encrypted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayeeAccount {
    /// The number at the bank, or the login at Alipay. For WeChat, the shop fills in the openid.
    pub number: String,
    /// The holder of the account.
    pub name: Option<String>,
    /// The name of the bank.
    pub bank: Option<String>,
    /// The WeChat app to which the openid belongs.
    pub app_id: Option<String>,
}

impl PayeeAccount {
    /// Returns the fields in the form that `KeyVault` encrypts.
    pub fn into_fields(self) -> BTreeMap<String, String> {
        let fields = [("number", Some(self.number)), ("name", self.name), ("bank", self.bank), ("app_id", self.app_id)];
        fields.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
    }

    /// The reverse of [`Self::into_fields`].
    pub fn from_fields(mut fields: BTreeMap<String, String>) -> Option<Self> {
        let number = fields.remove("number")?;
        Some(Self { number, name: fields.remove("name"), bank: fields.remove("bank"), app_id: fields.remove("app_id") })
    }

    /// Returns the number without the spaces and hyphens that group it.
    fn compact_number(&self) -> String {
        self.number.replace([' ', '-'], "")
    }

    /// Whether a bank can have this number. One that begins like an IBAN must pass the check of ISO 13616.
    pub fn has_bank_number(&self) -> bool {
        let number = self.compact_number();
        let Some(digits) = number.chars().map(|one| one.to_digit(36)).collect::<Option<Vec<u32>>>() else {
            return false;
        };
        if !matches!(digits.as_slice(), [10..=35, 10..=35, 0..=9, 0..=9, ..]) {
            return digits.iter().any(|digit| *digit < 10);
        }
        let append = |rest: u32, digit: &u32| (if *digit < 10 { rest * 10 + digit } else { rest * 100 + digit }) % 97;
        (15..=34).contains(&digits.len()) && digits[4..].iter().chain(&digits[..4]).fold(0, append) == 1
    }

    /// Keeps the last four characters of the number, but at most a third, and the last one of the name.
    #[must_use]
    pub fn masked(&self) -> Self {
        let end = |text: &str, shown: usize| {
            let hidden = text.chars().count() - shown;
            format!("****{}", text.chars().skip(hidden).collect::<String>())
        };
        let number = self.compact_number();
        Self {
            number: end(&number, (number.chars().count() / 3).min(4)),
            name: self.name.as_deref().map(|name| end(name, usize::from(name.chars().count() > 1))),
            ..self.clone()
        }
    }
}

/// The action in a request for a withdrawal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WithdrawalStep {
    Approve,
    /// States that the account is the agent's own.
    ConfirmAccount,
    Reject {
        reason: String,
    },
    Cancel,
    MarkPaid {
        reference: String,
    },
    MarkFailed {
        reason: String,
    },
    /// Pays a failed withdrawal again, or makes the next call of an unsettled one now.
    Retry,
    /// A report about another number than the present one changes nothing.
    Report {
        payout_no: String,
        report: PayoutReport,
    },
}

/// The result of a call to the provider, or its callback.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PayoutReport {
    /// The provider has accepted the transfer. It is queried soon.
    Processing {
        provider_ref: Option<String>,
    },
    /// The payee must confirm. `action` has the parameters for the payee's device. If it is empty,
    /// as after a query, the stored one is kept.
    AwaitsConfirmation {
        provider_ref: Option<String>,
        action: BTreeMap<String, String>,
    },
    Paid {
        provider_ref: Option<String>,
    },
    /// It is certain that no money has moved or will move under this number.
    Failed {
        reason: String,
    },
    /// The result is unknown, so the call is repeated with the same number.
    CallFailed {
        error: String,
    },
    /// No call was made, because `ReadView::are_payouts_held`: the shop was restored.
    Postponed,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mask_never_shows_most_of_a_number_or_a_whole_name() {
        for (number, name, masked) in [
            ("6222020200112233445", "张三", ["****3445", "****三"]),
            ("12345", "张", ["****5", "****"]),
            ("DE89 3704 0044 0532 0130 00", "Eva", ["****3000", "****a"]),
        ] {
            let account = PayeeAccount { number: number.into(), name: Some(name.into()), ..PayeeAccount::default() };
            assert_eq!([account.masked().number, account.masked().name.unwrap()], masked);
            assert_eq!(PayeeAccount::from_fields(account.clone().into_fields()), Some(account));
        }
    }

    #[test]
    fn a_bank_number_has_digits_and_an_iban_passes_its_check() {
        let is_valid =
            |number: &str| PayeeAccount { number: number.into(), ..PayeeAccount::default() }.has_bank_number();
        for number in ["DE89 3704 0044 0532 0130 00", "gb29nwbk60161331926819", "6222020200112233445", "12-3456 A"] {
            assert!(is_valid(number), "{number}");
        }
        for number in ["DE89 3704 0044 0532 0130 0", "DE88370400440532013000", "DE36", "my bank", "12/34", "１２", "-"]
        {
            assert!(!is_valid(number), "{number}");
        }
    }
}
