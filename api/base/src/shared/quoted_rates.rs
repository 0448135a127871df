//! Fetches the answers of apps before a quote, which finds them in the node's cache.

use agora_actors::{BoxFuture, QuoteOptions, ReadView};
use agora_domain::{buyers::Cart, pricing::RateQuestion, purchase::Purchase};

use super::rate_calls::answers;
use crate::{endpoint::Call, response::problem::ApiResult};

enum QuotedGoods {
    Cart(Box<Cart>),
    Purchase { purchase: Box<Purchase>, is_restock: bool },
}

impl Call {
    /// Returns `view`, or a newer one after a wait: a view keeps old rows from being freed.
    ///
    /// # Errors
    /// Storage errors.
    pub async fn fetch_cart_rates(&self, cart: &Cart, view: ReadView) -> ApiResult<ReadView> {
        // A copy of a shop can read carts, but must contact nobody.
        let may_ask = cart.destination.is_some() && self.api.shop.has_rate_apps() && !self.api.config.backups.is_copy;
        if !may_ask || cart.check_orderable(true).is_err() {
            return Ok(view);
        }

        drop(view);
        fetch(self, cart.lines.len(), QuotedGoods::Cart(Box::new(cart.clone()))).await;
        Ok(self.api.shop.read_local()?)
    }

    pub async fn fetch_rates(&self, purchase: &Purchase, is_restock: bool) {
        if purchase.destination.is_some() && self.api.shop.has_rate_apps() {
            let goods = QuotedGoods::Purchase { purchase: Box::new(purchase.clone()), is_restock };
            fetch(self, purchase.items.len(), goods).await;
        }
    }
}

/// After an error, the quote shows the shop's own rates, and says so. An order then asks again.
fn fetch(call: &Call, lines: usize, goods: QuotedGoods) -> BoxFuture<'_, ()> {
    Box::pin(async move {
        if let Ok(questions) = call.price_basket(lines, move |call| questions(call, goods)).await {
            answers(&call.api, call.network, questions).await.ok();
        }
    })
}

fn questions(call: &Call, goods: QuotedGoods) -> ApiResult<Vec<RateQuestion>> {
    let shop = &call.api.shop;
    let view = shop.read_local()?;
    let options = QuoteOptions { now_ms: shop.now_ms(), simulation: None, for_visitor: call.caller.is_buyer() };
    let (purchase, is_restock) = match goods {
        QuotedGoods::Cart(cart) => (shop.quote_cart(&view, &cart, options.for_visitor)?.purchase, false),
        QuotedGoods::Purchase { purchase, is_restock } => (*purchase, is_restock),
    };
    Ok(shop.rate_questions(&view, purchase, &options, is_restock)?)
}
