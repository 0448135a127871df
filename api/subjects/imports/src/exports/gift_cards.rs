//! The file of gift cards, in the columns that an import reads. It has no codes: the next shop sends new ones.

use std::io;

use agora_api_base::{
    access::misuse::WatchedClient,
    endpoint::Call,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
    },
};
use agora_domain::{
    Order, buyers::Customer, document::ListKey, id::PrefixedId, order::GiftCardObstacle, payments::GiftCard,
};
use agora_tables::{TableColumn, TableWriter};
use serde_json::json;

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("id"),
    TableColumn::code("last_characters"),
    TableColumn::number("balance"),
    TableColumn::code("currency"),
    TableColumn::code("expires_at"),
    TableColumn::text("email"),
    TableColumn::code("disabled"),
    TableColumn::code("obstacle"),
    TableColumn::text("note"),
];

/// `GET /exports/gift-cards`
pub async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let rows = call.view(Reading::Many).await?;
    let rules = call.api.shop.rules()?;
    let now_ms = call.api.shop.now_ms();
    let caller = call.caller;
    let reader = WatchedClient::new(&call.api, caller.principal);

    download(&call, rows, "gift-cards", format, move |rows, output| {
        let mut file = TableWriter::begin(output, format, "Gift cards", COLUMNS)?;
        for id in rows.document_ids::<GiftCard>(ListKey::ALL, None, false) {
            let id = id.map_err(io::Error::other)?;
            let Some(stored) = rows.gift_card(id.uid()).map_err(io::Error::other)? else { continue };
            let order = stored.card.order_id.map_or(Ok(None), |order| rows.order(order)).map_err(io::Error::other)?;

            let holder = order.as_ref().map_or(stored.id, |order| order.account.0);
            let email = match order {
                Some(_) => rows.content::<Customer>(holder).map_err(io::Error::other)?.and_then(|buyer| buyer.email),
                None => stored.card.email.clone(),
            };
            // An import would send the new code to a masked address.
            let email = email.filter(|email| caller.shown_email(email.clone()) == *email);
            if email.is_some() {
                reader.count_buyer(holder);
            }

            // The next shop lacks the order, so test money and disputed money would become spendable there.
            let is_test = order.as_ref().is_some_and(Order::is_test);
            let obstacle = rows.gift_card_obstacle(&stored, &rules.checkout, now_ms).map_err(io::Error::other)?;
            let obstacle = obstacle.or(is_test.then_some(GiftCardObstacle::Test));
            let is_disabled = !matches!(obstacle, None | Some(GiftCardObstacle::Empty | GiftCardObstacle::Expired));

            file.row::<&str>(&[
                &id.to_string(),
                &stored.card.last_characters,
                &stored.balance.major().to_string(),
                stored.balance.currency.as_str(),
                &stored.card.expires_at.map(|at| at.to_string()).unwrap_or_default(),
                &email.unwrap_or_default(),
                if is_disabled { "yes" } else { "no" },
                json!(obstacle).as_str().unwrap_or_default(),
                &stored.card.note,
            ])?;
        }
        file.finish()
    })
    .await
}
