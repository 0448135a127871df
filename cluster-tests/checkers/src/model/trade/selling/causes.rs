//! The exact events of rules, coupons and carts that a request must cause.

use agora_history::Op;

use super::{Purchase, Selling};
use crate::model::{
    Place,
    trade::facts::{Cart, Coupon, CouponStatus, Fact, Status, number_of},
};

impl<'a> Selling<'a> {
    /// Returns the one event of a request that places no order, in the state at `place`.
    pub fn of_request(&self, request: &'a Op, happened: &[Fact<'a>], place: Place) -> Result<Fact<'a>, String> {
        match (request, happened) {
            (Op::CreateRule(_), [Fact::Rule { id, .. }]) if self.version(id, place) == 0 => {
                Ok(Fact::Rule { id, version: 1 })
            }
            (Op::ChangeRule { rule, expected_version, .. }, [Fact::Rule { id, .. }])
                if number_of(id) == number_of(rule) =>
            {
                match self.version(rule, place) {
                    current if current == *expected_version => Ok(Fact::Rule { id, version: current + 1 }),
                    current => Err(format!("version {expected_version} was expected, current is {current}")),
                }
            }
            (Op::ClaimCoupon { batch, account }, [Fact::Coupon(new)]) if !self.coupons.contains_key(new.code) => {
                Ok(Fact::Coupon(Coupon { code: new.code, batch, owner: account, status: CouponStatus::Available }))
            }
            (Op::OpenCart { account }, [Fact::Cart(new)]) => match self.open_carts.get(account.as_str()) {
                Some(open) => Err(format!("the account has the open cart {open}")),
                None => Ok(Fact::Cart(Cart { id: new.id, account, is_open: true, version: 1, ..Cart::default() })),
            },
            (Op::SetCartLine { cart, .. } | Op::SetCartCoupon { cart, .. }, _) => {
                let cart = self.cart(cart, place).filter(|cart| cart.is_open).ok_or("the cart is not open")?;
                Ok(Fact::Cart(Cart { version: cart.version + 1, ..changed(cart, request) }))
            }
            _ => Err("it changes none of these objects".to_owned()),
        }
    }

    /// Returns what a checkout at `place` orders, and the event that closes its cart; or the reason
    /// in the API why it cannot be ordered.
    pub fn of_checkout(
        &self,
        cart: &str,
        expected_version: Option<u64>,
        place: Place,
    ) -> Result<(Purchase<'a>, Fact<'a>), &'static str> {
        match self.cart(cart, place).ok_or("NOT_FOUND")? {
            cart if !cart.is_open => Err("CHECKED_OUT"),
            cart if expected_version.is_some_and(|expected| expected != cart.version) => Err("CHANGED"),
            cart if cart.items.is_empty() => Err("EMPTY"),
            cart => Ok((
                Purchase { account: cart.account, items: cart.items.clone(), coupon: cart.coupon, hold: false },
                Fact::Cart(Cart { is_open: false, version: cart.version + 1, ..cart }),
            )),
        }
    }

    /// Returns the event that locks the coupon of a new order. For the code of a batch, `happened`
    /// shows which coupon that is.
    pub fn of_order(&self, purchase: &Purchase<'a>, order: &'a str, happened: &[Fact<'a>]) -> Option<Fact<'a>> {
        let entered = purchase.coupon?;
        let chosen = happened.iter().find_map(|fact| match fact {
            Fact::Coupon(coupon) => Some(coupon.code),
            _ => None,
        });
        let (code, batch) = match self.coupons.get(entered).and_then(|past| past.now()) {
            Some(coupon) => (entered, coupon.batch),
            None => (chosen.unwrap_or_default(), entered),
        };
        Some(Fact::Coupon(Coupon {
            code,
            batch,
            owner: purchase.account,
            status: CouponStatus::Locked(number_of(order)),
        }))
    }

    /// Returns the event of an order's coupon when the order changes its status.
    pub fn of_step(&self, order: &'a str, from: Status, to: Status) -> Option<Fact<'a>> {
        let coupon = self.coupons.get(self.locked.get(number_of(order))?)?.now()?;
        let status = match (from, to) {
            (Status::Created, Status::Paid) => CouponStatus::Redeemed(number_of(order)),
            (Status::Created, _) => CouponStatus::Available,
            _ => return None,
        };
        Some(Fact::Coupon(Coupon { status, ..coupon }))
    }
}

/// Returns a cart with the line or the coupon that a request sets.
pub(super) fn changed<'a>(mut cart: Cart<'a>, request: &'a Op) -> Cart<'a> {
    match request {
        Op::SetCartLine { sku, quantity, .. } => {
            cart.items.insert(sku, i64::from(*quantity));
            cart.items.retain(|_, quantity| *quantity > 0);
        }
        Op::SetCartCoupon { coupon, .. } => cart.coupon = coupon.as_deref(),
        _ => {}
    }
    cart
}
