//! Checks for clients that may only use the data of one account. To them, the accounts and the orders
//! of others do not exist.

use agora_actors::Consistency;
use agora_domain::{AccountId, ErrorText, Order, OrderId, id::PrefixedId};

use crate::{
    access::{auth::Principal, identity::read},
    endpoint::Call,
    request::check::Check,
    response::problem::{ApiResult, Problem},
};

impl Call {
    /// Returns the path parameter `account_id`.
    ///
    /// # Errors
    /// 404 for an invalid id, and for an account that the client may not use.
    pub fn account_id(&self) -> ApiResult<AccountId> {
        let id = self.id::<AccountId>("account_id")?;
        self.check_account(id)?;
        Ok(id)
    }

    /// # Errors
    /// 404 for an account that the client may not use.
    pub fn check_account(&self, id: AccountId) -> ApiResult<()> {
        if self.caller.may_use(id) { Ok(()) } else { Err(Problem::not_found(AccountId::KIND, id.to_string())) }
    }

    /// Returns an order that was read, unless the client may not use it.
    pub fn own_order(&self, order: Option<Order>) -> Option<Order> {
        order.filter(|order| self.may_use_order(order.id, order.account))
    }

    /// Whether the client may use an order of this account, with its payments and refunds.
    pub fn may_use_order(&self, order: OrderId, account: AccountId) -> bool {
        self.caller.may_use(account) || self.is_guest_of(order, account)
    }

    /// Whether the client has the rights of the guest who has placed an order of this account.
    pub fn is_guest_of(&self, order: OrderId, account: AccountId) -> bool {
        self.principal() == Principal::GuestOrder(order) || self.caller.guests.has(order, account)
    }

    /// Reads the account to which a key or a member of staff is to be restricted.
    ///
    /// # Errors
    /// 400 if it does not exist.
    pub async fn read_own_account(&self, check: &mut Check, text: &str) -> ApiResult<Option<AccountId>> {
        let Some(id) = check.id::<AccountId>(format_args!("/account_id"), text) else { return Ok(None) };
        let rows = read(&self.api, Consistency::Linearizable, None).await?;
        if rows.account(id)?.is_none() {
            check.wrong(
                format_args!("/account_id"),
                "NOT_FOUND",
                ErrorText::new("is not an account: {id}").with("id", id),
            );
        }
        Ok(Some(id))
    }

    /// Checks that the client may change an order.
    ///
    /// # Errors
    /// 404 if it may not.
    pub async fn check_order(&self, id: OrderId) -> ApiResult<()> {
        if self.caller.account.is_none() {
            return Ok(());
        }
        // The account of an order never changes, so any copy of the order will do.
        let mut order = read(&self.api, Consistency::Local, None).await?.order(id)?;
        if order.is_none() {
            order = read(&self.api, Consistency::Linearizable, None).await?.order(id)?;
        }
        self.own_order(order).map(|_| ()).ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))
    }
}
