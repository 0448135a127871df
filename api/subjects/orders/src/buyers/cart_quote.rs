//! The SKUs and prices of a cart, as the client of a request may see them.

use agora_actors::{CartQuote, ReadView, purchase_of};
use agora_api_base::{
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};
use agora_api_pricing::quotes::{ShippingOptionView, shipping_options};
use agora_domain::{
    Sku, SkuId,
    buyers::{Cart, CartChoice, CartLine, CartStatus},
    id::PrefixedId,
    purchase::Purchase,
};
use serde_json::{Value, json};

/// The prices of a cart in one view. A change that needs them before its write keeps them for its response.
pub struct CartPrices {
    pub view: ReadView,
    pub priced: CartQuote,
    /// The methods that deliver to the cart's destination, the cheapest first.
    pub deliveries: Vec<ShippingOptionView>,
    /// With `email`, all that a quote reads of a cart.
    contents: Purchase,
    email: Option<String>,
}

impl CartPrices {
    pub fn new(call: &Call, view: ReadView, cart: &Cart) -> ApiResult<Self> {
        let priced = quote_cart(call, &view, cart)?;
        let deliveries = deliveries(call, &view, &priced)?;
        Ok(Self { view, priced, deliveries, contents: purchase_of(cart), email: cart.email.clone() })
    }

    pub fn apply_to(&self, cart: &Cart) -> bool {
        cart.status == CartStatus::Open && self.email == cart.email && self.contents == purchase_of(cart)
    }

    /// Rejects a line whose values an order would reject.
    pub fn check_values(&self, line: &CartLine) -> ApiResult<()> {
        let Some((quote, position)) = self.priced.quote.as_ref().zip(self.priced.position(line)) else { return Ok(()) };
        for refusal in quote.exceeded.iter().filter(|refusal| refusal.code == Code::FieldInvalid.as_str()) {
            if serde_json::from_str::<Value>(&refusal.details).is_ok_and(|details| details["item"] == json!(position)) {
                return Err(Box::new(Problem::from(refusal)));
            }
        }
        Ok(())
    }

    /// Gives the priced cart the cheapest method. Returns `None` if its own delivers, or none does.
    pub fn choose_cheapest(&mut self, call: &Call, cart: &mut Cart) -> ApiResult<Option<CartChoice>> {
        let is_available = self.deliveries.iter().any(|one| Some(one.shipping_method_id) == cart.shipping_method_id);
        let Some(cheapest) = self.deliveries.first().filter(|_| !is_available) else { return Ok(None) };

        cart.shipping_method_id = Some(cheapest.shipping_method_id);
        self.priced = quote_cart(call, &self.view, cart)?;
        self.contents = purchase_of(cart);
        Ok(Some(CartChoice::ShippingMethod(cart.shipping_method_id)))
    }
}

pub fn find_sku(view: &ReadView, id: SkuId) -> ApiResult<Sku> {
    view.sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))
}

pub fn is_for_sale(call: &Call, view: &ReadView, sku: &Sku) -> ApiResult<bool> {
    view.is_for_sale(sku, call.caller.is_buyer()).map_err(Problem::storage)
}

fn quote_cart(call: &Call, view: &ReadView, cart: &Cart) -> ApiResult<CartQuote> {
    call.api.shop.quote_cart(view, cart, call.caller.is_buyer()).map_err(Problem::storage)
}

fn deliveries(call: &Call, view: &ReadView, priced: &CartQuote) -> ApiResult<Vec<ShippingOptionView>> {
    let quote = priced.quote.as_ref();
    if quote.is_none() || priced.purchase.destination.is_none() {
        return Ok(Vec::new());
    }
    Ok(shipping_options(call, view, &priced.purchase, quote)?.unwrap_or_default())
}
