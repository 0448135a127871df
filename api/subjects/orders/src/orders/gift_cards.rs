//! `/orders/{order_no}/gift-cards`: pays an order with a card, and shows the cards that its buyer has received.

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::{Call, Endpoint, JsonBody},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
    shared::gift_codes::{GiftCardBalance, GiftCardCode, card_of_code, revealed_code, unconfirmed_buyer},
};
use agora_domain::{Command, OrderId, id::PrefixedId, order::OrderAction, people::Permission};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::{replies::shown, views::OrderView};

const PATH: &str = "/api/v2/orders/{order_no}/gift-cards";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "payOrderWithGiftCard", pay)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoPayToken)
            .about("Pays as much as a gift card allows. Another card or any method pays the remaining `amount_due`."),
        Endpoint::get(PATH, Access::Shop, "listOrderGiftCards", list)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Lists the gift cards that an order has sold, or was refunded to."),
    ]
}

async fn pay(
    call: Call,
    order: OrderId,
    JsonBody(given): JsonBody<GiftCardCode>,
) -> ApiResult<Json<OrderView<'static>>> {
    let card = card_of_code(&call, given, Some(order)).await?.1.id;
    call.check_order(order).await?;

    let written = call.write(Command::OrderAction { order, action: OrderAction::PayByCard(card) }).await?;
    shown(&call, &written)
}

#[derive(Serialize, JsonSchema)]
struct OrderGiftCards {
    /// The cards, oldest first.
    data: Vec<GiftCardBalance>,
}

async fn list(call: Call, order: OrderId) -> ApiResult<Json<OrderGiftCards>> {
    call.check_order(order).await?;
    let view = call.view(Reading::One).await?;
    view.order(order)?.ok_or_else(|| Problem::not_found(OrderId::KIND, order.number()))?;

    let is_own =
        call.caller.is_buyer() && !call.caller.hides_gift_codes && unconfirmed_buyer(&view, Some(order))?.is_none();
    let sees_codes = !call.caller.may_be_staff && (is_own || call.may(Permission::WalletsWrite));

    let mut data = Vec::new();
    for stored in view.gift_cards_of(order)? {
        let mut shown = GiftCardBalance::of(&call.api, &view, &stored)?;
        if sees_codes {
            shown.code = revealed_code(&call.api, &stored.card);
        }
        data.push(shown);
    }
    Ok(Json::new(&OrderGiftCards { data }).read(&view))
}
