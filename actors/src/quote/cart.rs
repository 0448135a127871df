//! Prices a cart as far as possible. A problem that would reject an order does not prevent that the
//! cart is shown and corrected.

use std::sync::Arc;

use agora_domain::{
    Money, Rejection,
    address::Address,
    buyers::{Cart, CartBilling, CartLine},
    fields::{FieldOwner, FieldValues},
    id::PrefixedId,
    invoices::BillingDetails,
    pricing::{PromotionType, TaxDeduction},
    purchase::{Destination, Purchase, PurchaseExtras, TaxedBy},
};
use agora_storage::Result;

use super::{Quote, QuoteOptions, Supply};
use crate::rules::ShopRules;

pub struct CartQuote {
    /// Contains only the lines that are for sale.
    pub purchase: Purchase,
    /// Without shipping if the chosen method does not deliver.
    pub quote: Option<Quote>,
    /// The reason why the quote or its shipping is missing.
    pub obstacle: Option<Rejection>,
}

/// Returns the purchase of everything in a cart.
pub fn purchase_of(cart: &Cart) -> Purchase {
    let details = |CartBilling { address, vat_id }| BillingDetails {
        address: address.map(Address::from),
        vat_id,
        ..BillingDetails::default()
    };
    Purchase {
        account: cart.account(),
        items: cart.lines.iter().map(|line| (line.sku_id, line.quantity)).collect(),
        coupon_codes: cart.coupon_codes.clone(),
        extras: extras_of(cart.fields.clone(), &cart.lines),
        destination: cart.destination.clone().map(Address::from).map(Box::new).map(Destination::Address),
        taxed_by: cart.billing.clone().map(details).map(TaxedBy::from),
        shipping_method: cart.shipping_method_id.map(PrefixedId::uid),
        ..Purchase::default()
    }
}

pub fn extras_of(fields: FieldValues, lines: &[CartLine]) -> Option<Arc<PurchaseExtras>> {
    let has_values = |line: &CartLine| !line.fields.is_empty();
    let listed = if lines.iter().any(has_values) { lines } else { &[] };
    PurchaseExtras::of(fields, listed.iter().map(|line| has_values(line).then(|| line.fields.clone())).collect())
}

impl ShopRules {
    /// Returns the values of a cart, without those that its buyer can no longer see and remove.
    pub fn cart_values(&self, cart: &Cart) -> FieldValues {
        let open = self.open_fields(FieldOwner::Order, true).into_iter();
        open.filter_map(|field| Some((field.key.clone(), cart.fields.get(&field.key)?.clone()))).collect()
    }
}

impl CartQuote {
    pub(crate) fn new(supply: &Supply<'_>, cart: &Cart, options: &QuoteOptions) -> Result<Self> {
        let quote_of = |purchase: &Purchase| supply.preview(purchase, options, false);

        let mut purchase = purchase_of(cart);
        if let (None, Some(email)) = (purchase.account, &cart.email) {
            purchase.account = supply.view.guest_with(email)?;
        }
        let mut for_sale = Vec::with_capacity(cart.lines.len());
        for line in &cart.lines {
            if let Some(found) = supply.sku(line.sku_id)?
                && supply.view.is_for_sale(&found, options.for_visitor)?
            {
                for_sale.push(line.clone());
            }
        }
        purchase.items = for_sale.iter().map(|line| (line.sku_id, line.quantity)).collect();
        purchase.extras = extras_of(supply.rules.cart_values(cart), &for_sale);
        if purchase.items.is_empty() {
            return Ok(Self { purchase, quote: None, obstacle: None });
        }
        let (mut quote, obstacle) = match quote_of(&purchase)? {
            Ok(quote) => (Some(quote), None),
            Err(obstacle) => {
                purchase.shipping_method = None;
                (quote_of(&purchase)?.ok(), Some(obstacle))
            }
        };
        // Anybody can enter an e-mail address, so warnings must not tell what its guests have bought.
        if let Some(quote) = quote.as_mut().filter(|quote| cart.account().is_none() && !quote.exceeded.is_empty()) {
            let anonymous = quote_of(&Purchase { account: None, ..purchase.clone() })?;
            quote.exceeded = anonymous.map(|quote| quote.exceeded).unwrap_or_default();
        }
        Ok(Self { purchase, quote, obstacle })
    }

    /// Returns the position of a line in the quote, or `None` if it is not for sale.
    pub fn position(&self, line: &CartLine) -> Option<usize> {
        let mut items = self.purchase.items.iter().enumerate();
        items.position(|(at, (sku, _))| *sku == line.sku_id && *self.purchase.values_at(at) == line.fields)
    }

    /// Returns the price of one unit as a product page shows it: after price lists, member prices and
    /// flash sales, before other discounts.
    pub fn unit_price(&self, line: &CartLine) -> Option<Money> {
        let paid = self.paid_unit_price(line)?;
        let Some(stated) = self.deduction(line) else { return Some(paid) };
        let is_regular = stated.net_minor(stated.price_minor) == paid.minor;
        Some(Money::new(if is_regular { stated.price_minor } else { stated.gross_minor(paid.minor) }, paid.currency))
    }

    /// Returns the [`Self::unit_price`] if it makes this buyer pay another amount than an earlier one.
    pub fn changed_unit_price(&self, line: &CartLine, seen: Money) -> Option<Money> {
        let seen_minor = self.deduction(line).map_or(seen.minor, |deduction| deduction.net_minor(seen.minor));
        self.unit_price(line).filter(|_| self.paid_unit_price(line) != Some(Money::new(seen_minor, seen.currency)))
    }

    fn deduction(&self, line: &CartLine) -> Option<TaxDeduction> {
        let priced = &self.quote.as_ref()?.priced;
        priced.tax.as_ref()?.deduction(self.position(line)?)
    }

    /// Returns the [`Self::unit_price`] without a home tax that this buyer does not owe.
    pub fn paid_unit_price(&self, line: &CartLine) -> Option<Money> {
        let bill = &self.quote.as_ref()?.priced.bill;
        let line = bill.lines.get(self.position(line)?)?;
        let sets_price = |at: u32| {
            bill.promotions.get(at as usize).is_some_and(|applied| applied.kind == PromotionType::MemberPrice)
        };
        let off_minor: i64 =
            line.discounts.iter().filter(|off| sets_price(off.promotion)).map(|off| off.amount_minor).sum();
        Some(Money::new((line.total_minor - off_minor).checked_div(line.quantity.into())?, bill.currency))
    }
}
