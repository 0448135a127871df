//! Checks the requests of customers and guests before they are sent to the leader.
//!
//! The leader applies [`agora_domain::shop::VisitorRules`] together with the order. The checks here
//! give the responses that are not stored: 400, 403 and 429.

use agora_actors::{Consistency, OrderFilter, ReadView, WriteError};
use agora_domain::{
    AccountId, OrderId, OrderStatus,
    address::Address,
    buyers::Customer,
    document::AUDIT_LEVEL,
    order::PaymentMethod,
    pricing::Coupon,
    purchase::{Destination, Purchase},
    shop::{DeliveryGap, ShippedGoods, UNPAID_ORDERS_MAX, too_many_unpaid},
};

use super::cart_access::check_not_disabled;
use crate::{
    access::{auth::Principal, identity::read},
    endpoint::Call,
    request::check::Check,
    response::problem::{ApiResult, Code, Problem},
    shared::postal_address::check_postal_rules,
};

/// Number of a buyer's newest orders among which the unpaid ones are counted.
const COUNTED_ORDERS: usize = 100;

impl Call {
    /// Checks that the client may place an order.
    ///
    /// # Errors
    /// 404 for another customer's account, and those of the other checks in this module.
    pub async fn check_purchase(&self, purchase: &Purchase) -> ApiResult<()> {
        purchase.account.map_or(Ok(()), |account| self.check_account(account))?;
        let Some(account) = purchase.account.filter(|_| self.caller.is_buyer()) else { return Ok(()) };
        let view = read(&self.api, Consistency::Linearizable, None).await?;
        if self.is_retry(&view)? {
            return Ok(());
        }
        self.check_public()?;
        self.check_delivery(&view, purchase)?;
        self.check_unpaid(&view, account)?;
        self.pace_pricing(purchase.items.len()).await?;
        self.check_guesses(&purchase.coupon_codes).await
    }

    /// Checks that the field `address` is enough for a parcel, and for its tax and shipping fee.
    ///
    /// # Errors
    /// 400 if it is not, unless the request was decided under earlier rules.
    pub async fn check_address(&self, address: &Address) -> ApiResult<()> {
        let rules = self.api.shop.rules()?;
        let mut check = Check::default();
        check_delivery_gaps(&mut check, rules.for_visitors().address_gaps(address));
        if rules.is_set_up && !check.has_errors() {
            check_postal_rules(&mut check, address);
        }
        if !check.has_errors() || self.is_retry(&read(&self.api, Consistency::Linearizable, None).await?)? {
            return Ok(());
        }
        Ok(check.done(Some(()))?)
    }

    /// # Errors
    /// 403 for a buyer, if the shop takes orders only from its own programs and staff, or is not open.
    pub fn check_public(&self) -> ApiResult<()> {
        if self.caller.is_buyer() && !self.api.shop.rules()?.checkout.public_checkout {
            return Err(Problem::new(
                Code::Forbidden,
                "this shop does not take orders from visitors: contact the shop",
            ));
        }
        self.check_open()
    }

    /// Counts a buyer's unpaid orders until the upgrade to [`AUDIT_LEVEL`] is finished, from which on
    /// the leader does it. Orders in flight are not counted.
    ///
    /// # Errors
    /// 409 at [`UNPAID_ORDERS_MAX`].
    pub fn check_unpaid(&self, view: &ReadView, account: AccountId) -> ApiResult<()> {
        if !self.caller.is_buyer() || view.state().feature_level >= AUDIT_LEVEL {
            return Ok(());
        }
        let filter = OrderFilter { account: Some(account), status: None };
        let (newest, _) = view.orders(filter, None, true, COUNTED_ORDERS)?;
        let statuses = newest.items.iter().map(|order| order.status());
        let unpaid = statuses
            .filter(|status| matches!(status, OrderStatus::Created | OrderStatus::Paying | OrderStatus::Confirmed))
            .count() as u64;
        if unpaid < UNPAID_ORDERS_MAX {
            return Ok(());
        }
        Err(WriteError::TooManyUnpaid(too_many_unpaid(unpaid, UNPAID_ORDERS_MAX, false)).into())
    }

    /// Checks that a buyer does not avoid the shipping fee or a tax by omitting something.
    ///
    /// # Errors
    /// 400 if the shop needs a shipping method or a part of the address that is missing.
    pub fn check_delivery(&self, view: &ReadView, purchase: &Purchase) -> ApiResult<()> {
        if !self.caller.is_buyer() {
            return Ok(());
        }
        let rules = self.api.shop.rules()?;
        let address = match &purchase.destination {
            None => None,
            Some(Destination::Address(address)) => Some(Address::clone(address)),
            Some(Destination::Saved(id)) => {
                let account = purchase.account.unwrap_or(AccountId::NOBODY);
                let customer = view.content::<Customer>(account.0)?;
                let address = customer.and_then(|customer| customer.address(id).cloned());
                Some(address.ok_or_else(|| Problem::not_found("address", id))?)
            }
        };
        // Only the leader knows the gifts.
        let mut shipped = ShippedGoods::Nothing;
        let skus = purchase.items.iter().map(|(sku, _)| *sku);
        let components = skus.clone().filter_map(|sku| rules.policies.get(&sku)).flat_map(|policy| &policy.bundle);
        for sku in skus.chain(components.map(|component| component.sku_id)) {
            if !view.handling_of(sku)?.needs_no_shipping {
                shipped = ShippedGoods::Purchased;
                break;
            }
        }
        let mut check = Check::default();
        check_delivery_gaps(
            &mut check,
            rules.for_visitors().shipping(shipped).delivery_gaps(purchase.shipping_method.is_some(), address.as_ref()),
        );
        // Without a street, the address only selects the tax.
        if let Some(address) = address.filter(|to| rules.is_set_up && !to.line1.is_empty() && !check.has_errors()) {
            check_postal_rules(&mut check, &address);
        }
        Ok(check.done(Some(()))?)
    }

    /// Counts a write without a key, or a read that takes as much work. Other writes and quotes are
    /// counted before their handlers run.
    pub fn count_write(&self) -> ApiResult<()> {
        self.api.limits.count_write(self.principal(), self.network)
    }

    pub fn count_revocation(&self) -> ApiResult<()> {
        self.api.limits.count_revocation(self.network)
    }

    pub fn count_restock_request(&self) -> ApiResult<()> {
        self.api.limits.count_restock_request(self.network)
    }

    /// Counts the coupon codes of a buyer that do not exist.
    ///
    /// # Errors
    /// 429 after too many of them, also for right codes: otherwise the response would still tell
    /// which are right.
    pub async fn check_guesses(&self, codes: &[String]) -> ApiResult<()> {
        if codes.is_empty() || !self.caller.is_buyer() {
            return Ok(());
        }
        let view = read(&self.api, Consistency::Local, None).await?;
        let rules = self.api.shop.rules()?;
        let mut unknown = 0;
        for code in codes.iter().map(|code| Coupon::normal_code(code)) {
            let exists = rules.pricing.batch(&code).is_some() || view.document_by_code::<Coupon>(&code)?.is_some();
            unknown += u64::from(!exists);
        }
        self.api.limits.count_guesses(self.principal(), self.network, unknown)
    }

    /// Checks that a guest's order, whose token cannot be revoked, does not get goods shipped unpaid
    /// after staff have disabled the guest.
    ///
    /// # Errors
    /// 403 if they have.
    pub async fn check_guest_enabled(&self, order: OrderId) -> ApiResult<()> {
        if !self.acts_as_guest(order)? {
            return Ok(());
        }
        let view = read(&self.api, Consistency::Linearizable, None).await?;
        let account = view.order(order)?.map_or(AccountId::NOBODY, |order| order.account);
        let guest = view.content::<Customer>(account.0)?;
        guest.and_then(|guest| guest.email).map_or(Ok(()), |email| check_not_disabled(&view, &email))
    }

    /// Call it after [`Self::check_order`], which brings the order into this node's rows.
    fn acts_as_guest(&self, order: OrderId) -> ApiResult<bool> {
        if self.caller.guests.accounts().next().is_none() {
            return Ok(self.principal() == Principal::GuestOrder(order));
        }
        Ok(self.api.shop.read_local()?.order(order)?.is_some_and(|found| self.is_guest_of(order, found.account)))
    }

    /// Checks like [`Self::check_payment`], for an order that exists.
    ///
    /// # Errors
    /// 409 if the wallet is to pay for the order of a guest.
    pub fn check_order_payment(&self, order: OrderId, method: PaymentMethod) -> ApiResult<()> {
        self.check_payment(method)?;
        if method == PaymentMethod::Balance && self.acts_as_guest(order)? {
            let detail = "the order was placed as a guest, so it has no wallet: choose another payment method";
            return Err(Problem::new(Code::PaymentMethodUnavailable, detail));
        }
        Ok(())
    }

    /// Checks that a guest does not use the wallet, which all guests with one e-mail address share.
    /// The leader checks whether the shop offers the method.
    ///
    /// # Errors
    /// 409 if a guest does.
    pub fn check_payment(&self, method: PaymentMethod) -> ApiResult<()> {
        let is_guest = matches!(self.principal(), Principal::GuestCart(_) | Principal::GuestOrder(_));
        if is_guest && method == PaymentMethod::Balance {
            let detail = "guests have no wallet: sign in, or choose another payment method";
            return Err(Problem::new(Code::PaymentMethodUnavailable, detail));
        }
        Ok(())
    }
}

fn check_delivery_gaps(check: &mut Check, gaps: Vec<DeliveryGap>) {
    for gap in gaps {
        let at = gap.pointer();
        if gap == DeliveryGap::Country {
            check.wrong(at, "INVALID", "must be a country code such as CN");
        } else {
            check.wrong(at, "REQUIRED", "is required for the delivery");
        }
    }
}
