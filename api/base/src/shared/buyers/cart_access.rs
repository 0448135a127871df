//! Finds the cart of a request, and the account for which it is priced and ordered.

use agora_actors::{Consistency, ReadView};
use agora_domain::{
    Document, Uid,
    buyers::{Cart, Customer, CustomerStatus, Registration},
    document::DocumentBody,
};

use crate::{
    access::{auth::Principal, identity::read},
    documents::path_id,
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};

pub struct StoredCart {
    pub id: Uid,
    pub version: u64,
    pub cart: Cart,
}

impl StoredCart {
    pub fn new(document: &Document) -> ApiResult<Self> {
        Ok(Self { id: document.id, version: document.version, cart: document.read()? })
    }

    /// Returns the cart in the path.
    ///
    /// # Errors
    /// 404, also for the cart of another buyer.
    pub fn in_view(call: &Call, view: &ReadView) -> ApiResult<Self> {
        let id = path_id::<Cart>(call)?;
        let stored = view.document(id)?.as_ref().map(Self::new).transpose()?;
        let is_own = |stored: &Self| match stored.cart.account() {
            Some(account) => call.caller.may_use(account),
            None => call.caller.account.is_none() || call.principal() == Principal::GuestCart(stored.id),
        };
        stored.filter(is_own).ok_or_else(|| Problem::not_found(Cart::KIND.name, id.to_string()))
    }

    /// Returns the latest version of the cart in the path, and the view that contains it.
    pub async fn latest(call: &Call) -> ApiResult<(Self, ReadView)> {
        let view = read(&call.api, Consistency::Linearizable, None).await?;
        Ok((Self::in_view(call, &view)?, view))
    }
}

/// # Errors
/// 403 if staff have disabled the guest or the registered customer with an e-mail address or, in a
/// shop that is set up, with any spelling of its [`Customer::mailbox`].
pub fn check_not_disabled(view: &ReadView, email: &str) -> ApiResult<()> {
    let mut accounts = Vec::new();
    let mut spellings = vec![email.to_owned()];
    if view.is_set_up()? {
        spellings.push(Customer::mailbox(email));
        spellings.dedup();
        accounts.extend(view.latest::<Customer>(Customer::disabled_like(email))?.map(|(_, account)| account));
    }
    for spelling in &spellings {
        for registration in [Registration::Guest, Registration::Registered] {
            accounts.extend(customer_with(view, registration, spelling)?);
        }
    }

    if accounts.iter().any(|account| account.status == CustomerStatus::Disabled) {
        return Err(Problem::new(Code::Forbidden, "this e-mail address is blocked: contact the shop"));
    }
    Ok(())
}

pub(super) fn customer_with(view: &ReadView, registration: Registration, email: &str) -> ApiResult<Option<Customer>> {
    let document = view.document_by_code::<Customer>(&registration.code(email))?;
    document.map(|document| document.read().map_err(Problem::storage)).transpose()
}
