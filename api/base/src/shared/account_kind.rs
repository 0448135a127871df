//! The names of the kinds of accounts.

use agora_domain::account::AccountKind;

/// The name of an account kind in requests and responses.
pub fn account_kind(kind: AccountKind) -> &'static str {
    match kind {
        AccountKind::Customer => "customer",
        AccountKind::House => "house",
    }
}
