//! Recognizes orders that an agent has probably placed for their own benefit, such as a guest's
//! order with the agent's own invite code.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    address::Address,
    buyers::{Customer, CustomerIdentity, IdentityKind},
    people::email_key,
    typed::plain_code,
};

/// Minimum number of digits of a telephone number that is compared. Shorter ones are placeholders.
const PHONE_DIGITS_MIN: usize = 7;

/// Data that a buyer has in common with the agent. `DISPUTED_CARD`: a gift card with disputed money has paid the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum CommissionFlag {
    OwnPhone,
    OwnAddress,
    OwnEmail,
    OwnPayer,
    DisputedCard,
}

impl CommissionFlag {
    /// Compares a buyer, the address of an order and the openids of its payers with the profile, the
    /// address book and the identities of an agent, and with the addresses to which the agent has ordered.
    pub fn find(
        (agent, identities): (&Customer, &[CustomerIdentity]),
        ordered_to: &[&Address],
        buyer: Option<&Customer>,
        address: Option<&Address>,
        openids: &[String],
    ) -> Vec<Self> {
        let proven = |kind: IdentityKind| identities.iter().filter(move |one| one.kind == kind).map(|one| &one.subject);
        let own_addresses = || agent.addresses.iter().map(|saved| &saved.address).chain(ordered_to.iter().copied());
        let own_phones =
            || own_addresses().map(|own| &own.phone).chain([&agent.phone]).chain(proven(IdentityKind::Phone));
        let mut phones = address.map(|address| &address.phone).into_iter().chain(buyer.map(|buyer| &buyer.phone));
        let mailbox = |customer: &Customer| customer.email.as_deref().map(|email| Customer::mailbox(&email_key(email)));
        let matches = [
            (Self::OwnPhone, phones.any(|phone| own_phones().any(|own| is_same_phone(own, phone)))),
            (Self::OwnAddress, address.is_some_and(|address| own_addresses().any(|own| is_same_place(own, address)))),
            (Self::OwnEmail, buyer.and_then(mailbox).is_some_and(|theirs| mailbox(agent) == Some(theirs))),
            (
                Self::OwnPayer,
                proven(IdentityKind::Wechat).chain(proven(IdentityKind::Alipay)).any(|own| openids.contains(own)),
            ),
        ];
        matches.into_iter().filter_map(|(flag, is_same)| is_same.then_some(flag)).collect()
    }
}

/// Either number may lack the code of its country.
fn is_same_phone(one: &str, other: &str) -> bool {
    let digits = [one, other].map(|phone| plain_code(phone).replace(|sign: char| !sign.is_ascii_digit(), ""));
    let [one, other] = digits.each_ref().map(|digits| digits.trim_start_matches('0'));
    one.len().min(other.len()) >= PHONE_DIGITS_MIN && (one.ends_with(other) || other.ends_with(one))
}

/// Ignores the recipient, case, spaces and punctuation.
fn is_same_place(one: &Address, other: &Address) -> bool {
    let letters = |text: &str| plain_code(text).to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "");
    let is_same = |one: &str, other: &str| !letters(one).is_empty() && letters(one) == letters(other);
    let street = |address: &Address| format!("{}{}", address.line1, address.line2);
    one.country == other.country
        && is_same(&street(one), &street(other))
        && (letters(&one.city) == letters(&other.city) || is_same(&one.postal_code, &other.postal_code))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        buyers::ProvenIdentity,
        id::{AccountId, Uid},
    };

    #[test]
    fn the_number_with_which_an_agent_signs_in_is_compared() {
        let account = AccountId(Uid(1));
        let agent = Customer::with_identities(account, &[], None);
        let number = ProvenIdentity { kind: IdentityKind::Phone, app_id: None, subject: "+8613800138000".into() };
        let identities = [number.owned_by(account)];
        for (phone, flags) in [("13800138000", vec![CommissionFlag::OwnPhone]), ("13900139000", Vec::new())] {
            let address = Address { phone: phone.into(), ..Address::default() };
            assert_eq!(CommissionFlag::find((&agent, &identities), &[], None, Some(&address), &[]), flags);
        }
    }

    #[test]
    fn a_phone_number_matches_in_any_spelling_and_a_missing_one_never() {
        assert!(is_same_phone("+86 138-0013-8000", "１３８００１３８０００"));
        assert!(is_same_phone("030 1234567", "0049 30 1234567"));
        for (one, other) in [("13800138000", "13900138000"), ("", ""), ("8000", "13800138000")] {
            assert!(!is_same_phone(one, other), "{one} {other}");
        }
    }

    #[test]
    fn an_address_matches_in_any_spelling_but_not_that_of_a_neighbour() {
        let at = |city: &str, line1: &str, line2: &str| Address {
            city: city.into(),
            line1: line1.into(),
            line2: line2.into(),
            ..Address::default()
        };
        let home = at("Hangzhou", "1 Tea Road", "Flat 2");
        assert!(is_same_place(&home, &at("HANGZHOU", "1 tea road, flat 2", "")));
        assert!(!is_same_place(&home, &at("Hangzhou", "1 Tea Road", "Flat 3")));
        assert!(!is_same_place(&home, &at("Suzhou", "1 Tea Road", "Flat 2")));
        assert!(!is_same_place(&at("Hangzhou", "", ""), &at("Hangzhou", "", "")));
    }
}
