//! The lines and choices that a request gives a cart.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::identity::read,
    endpoint::Call,
    request::{
        check::Check,
        inputs::{BuyerEmail, GivenId, List, Omittable},
    },
    response::problem::{ApiResult, Problem},
    shared::{
        billing::BillingBody,
        gift_codes::hide_card_codes,
        items::{GivenItems, ValuedItems, check_items},
        postal_address::AddressBody,
        purchase_body::{CouponCodes, check_coupon_codes},
        vat_checks::verify,
    },
    vault::KeyVault,
};
use agora_domain::{
    AccountId, Rejection, SkuId,
    agents::Agent,
    buyers::{Cart, CartArea, CartBilling, CartChoice, CartLine},
    document::{DocumentId, TERMS_LEVEL},
    fields::{FieldOwner, FieldValues, GivenValues},
    pricing::{Coupon, ShippingMethod},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    cart_freshness::{accepted_age, recent_view},
    cart_quote::{CartPrices, find_sku, is_for_sale},
};

/// A guest's cart can begin with lines and choices. An account's takes only `invite_code`, unless it is `separate`.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCart {
    /// For staff and programs: returns this account's open cart, and creates it if necessary.
    pub user_id: Option<GivenId<AccountId>>,
    /// An agent's code for the cart. An invalid one is left out.
    pub invite_code: Option<String>,
    /// For an account: creates a cart for one purchase, such as "buy now", and leaves its open cart as it is.
    #[serde(default)]
    pub separate: bool,
    /// All must be for sale, or no cart is created.
    lines: Option<GivenItems>,
    #[schemars(with = "Option<CouponCodes>")]
    coupon_codes: Option<Vec<String>>,
    destination: Option<AddressBody>,
    shipping_method_id: Option<GivenId<DocumentId<ShippingMethod>>>,
    /// Selects the cheapest of the cart's `shipping_methods`, unless the selected one is among them.
    #[serde(default)]
    cheapest_shipping: bool,
    /// That of a guest.
    email: Option<String>,
}

/// The valid lines and choices of a [`NewCart`].
#[derive(Default, PartialEq)]
pub struct CartContents {
    lines: ValuedItems,
    choices: Vec<CartChoice>,
    cheapest_shipping: bool,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CartPatch {
    #[schemars(with = "Option<CouponCodes>")]
    coupon_codes: Omittable<Option<Vec<String>>>,
    destination: Omittable<Option<AddressBody>>,
    shipping_method_id: Omittable<Option<GivenId<DocumentId<ShippingMethod>>>>,
    /// Selects the cheapest of the cart's `shipping_methods`, unless the selected one is among them.
    pub cheapest_shipping: bool,
    /// That of a guest.
    email: Omittable<Option<String>>,
    invite_code: Omittable<Option<String>>,
    /// Its place and VAT id decide the tax that the cart shows. The checkout needs its own `billing`.
    billing: Omittable<Option<BillingBody>>,
    /// The SKUs whose `withdrawal_exception` the buyer has confirmed. The order keeps them.
    confirmed_exceptions: Omittable<List<GivenId<SkuId>, 100>>,
    /// The values of the order's own fields that change. Null removes one.
    pub fields: Option<GivenValues>,
}

impl CartPatch {
    /// A rejection also lists the errors that `check` has already.
    pub fn into_choices(self, mut check: Check) -> ApiResult<Vec<CartChoice>> {
        let mut choices = Vec::new();
        if let Some(typed) = self.coupon_codes.0 {
            let codes = check_coupon_codes(&mut check, "", typed.unwrap_or_default());
            choices.push(CartChoice::CouponCodes(codes.iter().map(|code| Coupon::normal_code(code)).collect()));
        }
        if let Some(given) = self.destination.0 {
            let address = given.and_then(|given| check.read("/destination", given));
            choices.push(CartChoice::Destination(address.map(CartArea::from)));
        }
        if let Some(id) = self.shipping_method_id.0 {
            choices.push(CartChoice::ShippingMethod(check.value("/shipping_method_id", id)));
        }
        if let Some(email) = self.email.0 {
            choices.push(CartChoice::Email(email.and_then(|email| check.read("/email", BuyerEmail(email)))));
        }
        if let Some(typed) = self.invite_code.0 {
            choices.push(CartChoice::InviteCode(typed.as_deref().map(Agent::normal_code)));
        }
        if let Some(given) = self.billing.0 {
            let details = given.map(BillingBody::for_quote).transpose()?;
            let billing =
                details.map(|one| CartBilling { address: one.address.map(CartArea::from), vat_id: one.vat_id });
            choices.push(CartChoice::Billing(billing));
        }
        if let Some(given) = self.confirmed_exceptions.0 {
            let skus: Vec<SkuId> = check.value("/confirmed_exceptions", given);
            choices.push(CartChoice::ConfirmedExceptions(skus.iter().map(ToString::to_string).collect()));
        }
        Ok(check.done(Some(choices))?)
    }
}

/// Drops postcodes and billing data that no price of the shop depends on. Has a VAT id verified, and encrypts it.
pub async fn prepare_choices(call: &Call, choices: &mut Vec<CartChoice>) -> ApiResult<()> {
    let rules = call.api.shop.rules()?;
    let set = rules.pricing.set();
    let has_policy = set.tax.policy.is_some();
    let has_postcode_zones =
        set.shipping_templates.values().any(|template| template.zones.iter().any(|zone| !zone.postcodes.is_empty()));

    choices.retain(|choice| has_policy || !matches!(choice, CartChoice::Billing(_)));
    for choice in choices {
        let area = match choice {
            CartChoice::Destination(_) if set.has_rate_apps() => continue,
            CartChoice::Destination(area) | CartChoice::Billing(Some(CartBilling { address: area, .. })) => {
                area.as_mut()
            }
            _ => None,
        };
        if let Some(area) = area {
            area.city = None;
            area.line1 = None;
        }

        match choice {
            CartChoice::Destination(Some(area))
                if !has_policy && !has_postcode_zones && !rules.conditions.reads_postcode =>
            {
                area.postal_code = None
            }
            CartChoice::ConfirmedExceptions(_) | CartChoice::Fields(..) => call.require_level(TERMS_LEVEL)?,
            CartChoice::Billing(Some(billing)) => {
                Box::pin(verify(call, billing.vat_id.as_deref())).await;
                KeyVault::new(&call.api.config.keyring).conceal(&mut billing.vat_id);
            }
            _ => {}
        }
    }
    Ok(())
}

/// Applies a change to the values of a cart or of its line. A cart has only the fields that buyers fill in.
pub fn changed_values(
    call: &Call,
    at: &str,
    on: FieldOwner,
    given: &GivenValues,
    stored: &FieldValues,
) -> ApiResult<FieldValues> {
    let mut check = Check::default();
    let values = call.api.shop.rules()?.fields.merge(&mut check, at, on, true, given, stored);
    Ok(check.done(Some(values))?)
}

impl NewCart {
    pub fn into_contents(self, mut check: Check) -> ApiResult<CartContents> {
        let lines = self
            .lines
            .and_then(|lines| check_items(&mut check, format_args!("/lines"), &lines.0, false))
            .unwrap_or_default();

        let patch = CartPatch {
            coupon_codes: Omittable(self.coupon_codes.map(Some)),
            destination: Omittable(self.destination.map(Some)),
            shipping_method_id: Omittable(self.shipping_method_id.map(Some)),
            email: Omittable(self.email.map(Some)),
            ..CartPatch::default()
        };
        Ok(CartContents { lines, choices: patch.into_choices(check)?, cheapest_shipping: self.cheapest_shipping })
    }
}

impl CartContents {
    /// Fills and prices a new cart.
    pub async fn fill(mut self, call: &Call, mut cart: Cart) -> ApiResult<(Cart, CartPrices)> {
        prepare_choices(call, &mut self.choices).await?;
        let (lines, view) = self.read_lines(call).await?;
        for line in lines {
            cart.replace_line(None, Some(line));
        }
        cart.check_size().map_err(|refusal| Box::new(Problem::from(&refusal)))?;
        for choice in self.choices {
            cart.choose(choice);
        }
        check_codes(call, &mut cart.coupon_codes, &[]).await?;

        let view = call.fetch_cart_rates(&cart, view).await?;
        let pricing = call.price_basket(cart.lines.len(), move |call| {
            let mut prices = CartPrices::new(call, view, &cart)?;
            for line in &mut cart.lines {
                line.seen_price = prices.priced.unit_price(line).map_or(line.seen_price, Into::into);
            }
            if self.cheapest_shipping {
                prices.choose_cheapest(call, &mut cart)?;
            }
            Ok((cart, prices))
        });
        pricing.await
    }

    async fn read_lines(&self, call: &Call) -> ApiResult<(Vec<CartLine>, ReadView)> {
        if self.lines.0.is_empty() {
            return Ok((Vec::new(), call.api.shop.read_local()?));
        }

        if let Some(age) = accepted_age(call)
            && let Some(view) = recent_view(call, age).await
            && let Ok(lines) = self.lines_in(call, &view)
        {
            return Ok((lines, view));
        }

        let view = read(&call.api, Consistency::Linearizable, None).await?;
        Ok((self.lines_in(call, &view)?, view))
    }

    fn lines_in(&self, call: &Call, view: &ReadView) -> ApiResult<Vec<CartLine>> {
        let mut lines = Vec::new();
        let mut withdrawn = Vec::new();
        let (items, values) = &self.lines;
        for (row, &(sku_id, quantity)) in items.iter().enumerate() {
            let mut fields = FieldValues::new();
            if let Some(Some(given)) = values.get(row) {
                fields =
                    changed_values(call, &format!("/lines/{row}/fields"), FieldOwner::Line, &given.into(), &fields)?;
            }

            let sku = find_sku(view, sku_id)?;
            if is_for_sale(call, view, &sku)? {
                lines.push(CartLine { sku_id, quantity, seen_price: sku.terms.price.into(), fields });
            } else {
                withdrawn.push(sku_id);
            }
        }

        if withdrawn.is_empty() { Ok(lines) } else { Err(Box::new(Problem::from(&Rejection::NotSellable(withdrawn)))) }
    }
}

/// Prepares the coupon codes that replace the `present` ones, and counts the guesses among them.
pub async fn check_codes(call: &Call, codes: &mut Vec<String>, present: &[String]) -> ApiResult<()> {
    if let Some(masks) = call.code_masks()? {
        masks.unmask(codes, present)?;
    }
    remove_repeats(codes);

    let added: Vec<String> = codes.iter().filter(|code| !present.contains(code)).cloned().collect();
    call.check_guesses(&added).await?;

    hide_card_codes(call, codes)?;
    remove_repeats(codes);
    Ok(())
}

pub fn remove_repeats(codes: &mut Vec<String>) {
    let mut seen = BTreeSet::new();
    codes.retain(|code| seen.insert(code.clone()));
}
