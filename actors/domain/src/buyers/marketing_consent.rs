//! A customer's consents to marketing.
//!
//! Invariant: a consent ends with the e-mail address or the telephone number for which it was given.
//! A refusal stays.

use super::{customer::Customer, moved_customer::MovedCustomer};
use crate::people::email_key;

impl Customer {
    pub(super) fn set_email(&mut self, email: &str) {
        let email = email_key(email);
        let is_replaced = self.email.as_ref().is_some_and(|earlier| *earlier != email);
        if is_replaced && self.accepts_marketing == Some(true) {
            self.accepts_marketing = None;
        }
        self.email = Some(email);
    }

    /// Whether the consent to SMS was given for another number.
    pub fn loses_sms_consent_with(&self, phone: &str) -> bool {
        self.accepts_sms_marketing == Some(true) && is_other_number(&self.phone, phone)
    }

    pub(super) fn set_phone(&mut self, phone: String) {
        if self.loses_sms_consent_with(&phone) {
            self.accepts_sms_marketing = None;
        }
        self.phone = phone;
    }

    /// Takes another shop's refusals, and its consents unless the customer has decided or moved since.
    pub(super) fn take_consents(&mut self, moved: &MovedCustomer) {
        let consent = |own: Option<bool>, given: Option<bool>, is_for_other: bool| {
            if given == Some(false) { given } else { own.or(given.filter(|_| !is_for_other)) }
        };
        let has_other_email = moved.email.as_deref().is_some_and(|email| self.email != Some(email_key(email)));
        let has_other_phone = is_other_number(&moved.phone, &self.phone);

        let given = &moved.details;
        self.accepts_marketing = consent(self.accepts_marketing, given.accepts_marketing, has_other_email);
        self.accepts_sms_marketing = consent(self.accepts_sms_marketing, given.accepts_sms_marketing, has_other_phone);
    }
}

/// Spelling and calling code do not count, and a first number replaces none.
fn is_other_number(old: &str, new: &str) -> bool {
    let digits =
        |text: &str| String::from_iter(text.chars().filter(char::is_ascii_digit).skip_while(|one| *one == '0'));
    let old = digits(old);
    let new = digits(new);
    !new.ends_with(&old) && (new.is_empty() || !old.ends_with(&new))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        buyers::CustomerAction,
        document::DocumentBody,
        id::{AccountId, Uid},
    };

    #[test]
    fn a_consent_ends_with_its_address_or_number_and_a_refusal_stays() {
        let set_email = CustomerAction::SetEmail {
            email: "bo@example.com".into(),
            kept: None,
            by_staff: None,
            revoked_index: None,
            staff_email_index: None,
        };
        let change_email = CustomerAction::ChangeEmail { kept: None, revoked_index: None, staff_email_index: None };
        let link = |phone: &str| CustomerAction::Link { count: 1, phone: Some(phone.into()) };

        for choice in [Some(true), Some(false)] {
            let mut ada =
                Customer::with_email(AccountId(Uid(1)), "ada@example.com", "0170 1234567", Some("own".into()));
            ada.accepts_marketing = choice;
            ada.accepts_sms_marketing = choice;
            ada.new_email = Some("ada@example.org".into());

            let ended = choice.filter(|accepts| !accepts);
            for (action, expected) in [
                (set_email.clone(), [ended, choice]),
                (change_email.clone(), [ended, choice]),
                (link("+491701234567"), [choice, choice]),
                (link("+491707654321"), [choice, ended]),
            ] {
                let after = ada.clone().perform(action.clone()).unwrap().0;
                assert_eq!([after.accepts_marketing, after.accepts_sms_marketing], expected, "{action:?}");
            }
            assert_eq!(ada.adopted("ada@example.org", None).accepts_marketing, ended);
        }
    }
}
