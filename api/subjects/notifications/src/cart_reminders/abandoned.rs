//! Decides whether the buyer of a cart may be reminded of it.

use agora_actors::ReadView;
use agora_api_base::{response::problem::ApiResult, shared::buyers::mail_consent::MailConsent, state::ApiState};
use agora_domain::{
    Document,
    buyers::{Cart, Customer, CustomerStatus},
};

use crate::restock::rows::orderable_units;

pub(super) struct AbandonedCart {
    pub cart: Cart,
    pub consent: MailConsent,
}

impl AbandonedCart {
    pub fn of(api: &ApiState, view: &ReadView, document: &Document) -> ApiResult<Option<Self>> {
        let cart: Cart = document.read()?;
        if !cart.awaits_checkout() {
            return Ok(None);
        }
        let email = match cart.account() {
            Some(account) => {
                let owner = view.content::<Customer>(account.0)?;
                owner.filter(|owner| owner.accepts_marketing != Some(false)).and_then(|owner| owner.email)
            }
            None => cart.email.clone(),
        };
        let Some(email) = email else { return Ok(None) };

        let consent = MailConsent::of(view, &email)?;
        let is_blocked = consent.accounts.iter().any(|account| account.status == CustomerStatus::Disabled);
        if !consent.is_confirmed() || is_blocked {
            return Ok(None);
        }

        let has_ordered_since = !consent.orders_since(view, document.updated_ms)?.is_empty();
        if has_ordered_since || !has_goods(api, view, &cart)? {
            return Ok(None);
        }
        Ok(Some(Self { cart, consent }))
    }
}

/// False also while the shop is closed.
fn has_goods(api: &ApiState, view: &ReadView, cart: &Cart) -> ApiResult<bool> {
    for line in &cart.lines {
        if orderable_units(api, view, line.sku_id)?.is_some_and(|units| units > 0) {
            return Ok(true);
        }
    }
    Ok(false)
}
