//! Mailboxes, former guests and resets of the password.

use super::*;

#[test]
fn quoting_makes_no_other_mailbox() {
    for email in [r#""leak"@gmail.com"#, r#""l\eak"@gmail.com"#, r#""l.eak\+1"@googlemail.com"#] {
        assert_eq!(Customer::mailbox(email), "leak@gmail.com", "{email}");
    }
    assert_eq!(Customer::mailbox(r#""l.eak"@example.com"#), "l.eak@example.com");
}

#[test]
fn a_change_of_level_or_status_has_the_form_of_release_0_7() {
    let released = r#"{"manage":{"level":"GOLD","status":null}}"#;
    let action: CustomerAction = serde_json::from_str(released).unwrap();
    assert_eq!(serde_json::to_string(&action).unwrap(), released);
}

#[test]
fn the_guests_of_the_latest_addresses_are_kept_once_each() {
    let guest = |id, ms| FormerGuest { account_id: AccountId(Uid(id)), last_order_at: Timestamp::clamped(ms) };
    let mut customer = Customer::with_email(AccountId(Uid(1)), "ada@example.com", "", Some("own".into()));
    for kept in [Some(guest(2, 1)), Some(guest(3, 2)), Some(guest(4, 3)), Some(guest(4, 4)), None] {
        customer.new_email = Some("ada@example.org".into());
        let change = CustomerAction::ChangeEmail { kept, revoked_index: None, staff_email_index: None };
        customer = customer.perform(change).unwrap().0;
    }
    assert_eq!(customer.former_guests, [guest(4, 4), guest(3, 2), guest(2, 1)]);
}

#[test]
fn a_reset_by_staff_lasts_until_the_next_reset() {
    let by = |by: &str| Some(PasswordReset { by: by.into(), at: Timestamp::clamped(0) });
    let reset = |by_staff| CustomerAction::ResetPassword { password_hash: "a".into(), by_staff };
    let mut customer = Customer::with_email(AccountId(Uid(1)), "ada@example.com", "", Some("own".into()));
    for (action, expected) in [
        (reset(by("stf_1")), by("stf_1")),
        (CustomerAction::SetPassword { password_hash: "b".into() }, by("stf_1")),
        (reset(by("stf_2")), by("stf_2")),
        (reset(None), None),
    ] {
        customer = customer.perform(action).unwrap().0;
        assert_eq!(customer.password_reset, expected);
    }
}
