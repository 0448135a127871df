//! The names of the kinds of accounts.

use agora_domain::account::AccountKind;

pub const ACCOUNT_KINDS: [&str; 2] = [account_kind(AccountKind::Customer), account_kind(AccountKind::House)];

/// The name of an account kind in requests and responses.
pub const fn account_kind(kind: AccountKind) -> &'static str {
    match kind {
        AccountKind::Customer => "customer",
        AccountKind::House => "house",
        AccountKind::GiftCard => "gift_card",
    }
}
