//! Converts requests of clients to HTTP, and HTTP responses to replies.
//!
//! The reply decides which conclusions checkers may draw, so the conversion is strict:
//!
//! | response | reply |
//! |---|---|
//! | valid 2xx | yes |
//! | 4xx with `X-Log-Index` | refused: the refusal is an entry of the log |
//! | `applied: "unknown"` with any status | unknown |
//! | 4xx without an index, 5xx with `applied: false` | not done |
//! | a connection that could not be opened | not done |
//! | anything else: no or a partial response, a 5xx without `applied`, an invalid 2xx | unknown |
//!
//! `IDEMPOTENCY_IN_FLIGHT` and `IDEMPOTENCY_KEY_REUSED` are not done, because this attempt had no
//! effect. The effect of an earlier attempt under the key is in the reply to that attempt.

mod agents;
mod books;
mod payments;
mod selling;
mod warehouse;

use std::collections::BTreeMap;

use agora_history::{
    Account, AgentOp, Answer, ApiKey, Basket, BooksOp, Category, CategoryPage, FeedPage, Item, Level, Op, Order,
    OrderLine, Refusal, Reply, ScheduledStatus, Settings, Shortage, Sku, Stock, WarehouseOp,
};
use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

use self::payments::{number, refund_body};
pub use self::{
    agents::{read_agent_assets, read_agent_stock},
    payments::{read_payment, read_refund},
    warehouse::read_shelves,
};
use crate::{
    cluster::{HttpRequest, HttpResponse, SendError},
    recorder::{Answered, Intent},
};

pub const CURRENCY: &str = "CNY";

fn money(minor: i64) -> Value {
    json!({"amount": minor, "currency": CURRENCY})
}

fn items(lines: &[(String, u32)]) -> Value {
    lines.iter().map(|(sku, quantity)| json!({"sku_id": sku, "quantity": quantity})).collect()
}

fn basket(basket: &Basket) -> Value {
    let mut body = json!({"user_id": basket.account, "items": items(&basket.items)});
    if let Some(code) = &basket.coupon {
        body["coupon_codes"] = json!([code]);
    }
    if basket.hold {
        body["payment_provider"] = json!("balance");
    }
    body
}

/// Returns the method, the path below `/api/v2`, and the body.
fn shape(op: &Op) -> (Method, String, Option<Value>) {
    let post = |path: String, body: Value| (Method::POST, path, Some(body));
    let get = |path: String| (Method::GET, path, None);
    match op {
        Op::CreateSku { code, price, sellable } => post(
            "/skus".to_owned(),
            json!({"sku_code": code, "name": format!("goods {code}"), "price": money(*price), "sellable": sellable}),
        ),
        Op::ChangeSku { sku, price, sellable, .. } => {
            let mut body = json!({});
            if let Some(price) = price {
                body["price"] = money(*price);
            }
            if let Some(sellable) = sellable {
                body["sellable"] = json!(sellable);
            }
            (Method::PATCH, format!("/skus/{sku}"), Some(body))
        }
        Op::Receive { lines } => {
            post("/stock/receive".to_owned(), json!({"lines": items(lines), "reason": "delivery"}))
        }
        Op::AdjustStock { sku, delta } => {
            post("/stock/adjust".to_owned(), json!({"sku_id": sku, "delta": delta, "reason": "count"}))
        }
        Op::CreateAccount { name } => post("/accounts".to_owned(), json!({"name": name, "kind": "customer"})),
        Op::AdjustWallet { account, amount } => {
            post(format!("/wallets/{account}/adjust"), json!({"amount": money(*amount), "reason": "by hand"}))
        }
        Op::Place(order) => post("/orders".to_owned(), basket(order)),
        Op::PlaceBatch(orders) => {
            let orders: Vec<Value> = orders.iter().map(basket).collect();
            post("/orders/batch".to_owned(), json!({"orders": orders}))
        }
        Op::Pay { order } => post(format!("/orders/{order}/pay"), json!({"provider": "balance"})),
        Op::Cancel { order } => post(format!("/orders/{order}/cancel"), json!({"reason": "changed my mind"})),
        Op::Ship { order } => post(format!("/orders/{order}/ship"), json!({"carrier": "mule"})),
        Op::Confirm { order } => post(format!("/orders/{order}/confirm-receipt"), json!({})),
        Op::CreateCategory { name, parent, schedule } => {
            post("/categories".to_owned(), json!({"name": name, "parent_id": parent, "schedule": schedule}))
        }
        Op::ChangeCategory { category, name, schedule, .. } => {
            let mut body = json!({});
            if let Some(name) = name {
                body["name"] = json!(name);
            }
            if let Some(schedule) = schedule {
                body["schedule"] = json!(schedule);
            }
            (Method::PATCH, format!("/categories/{category}"), Some(body))
        }
        Op::MoveCategory { category, parent } => {
            post(format!("/categories/{category}/move"), json!({"parent_id": parent}))
        }
        Op::RemoveCategory { category, .. } => (Method::DELETE, format!("/categories/{category}"), None),
        Op::ChangeSettings { name, .. } => (Method::PATCH, "/settings".to_owned(), Some(json!({"name": name}))),
        Op::CreateApiKey { name } => {
            let permissions = ["stock:read", "stock:write", "customers:read", "wallets:write"];
            post("/api-keys".to_owned(), json!({"name": name, "permissions": permissions}))
        }
        Op::DeleteApiKey { api_key } => (Method::DELETE, format!("/api-keys/{api_key}"), None),
        Op::CreateRule(terms) => selling::write_rule(None, terms),
        Op::ChangeRule { rule, terms, .. } => selling::write_rule(Some(rule), terms),
        Op::ClaimCoupon { batch, account } => {
            post("/coupons/claim".to_owned(), json!({"code": batch, "customer_id": account}))
        }
        Op::OpenCart { account } => post("/carts".to_owned(), json!({"user_id": account})),
        Op::SetCartLine { cart, sku, quantity } => {
            (Method::PUT, format!("/carts/{cart}/lines/{sku}"), Some(json!({"quantity": quantity})))
        }
        Op::SetCartCoupon { cart, coupon } => {
            (Method::PATCH, format!("/carts/{cart}"), Some(json!({"coupon_codes": coupon.as_slice()})))
        }
        Op::CheckOut { cart, expected_version } => {
            post(format!("/carts/{cart}/checkout"), json!({"cart_version": expected_version}))
        }
        Op::OfferMock => (
            Method::PATCH,
            "/config/checkout".to_owned(),
            Some(json!({"payment_methods": ["balance", "mock", "cash_on_delivery"]})),
        ),
        // A request that waits for the provider returns a later state than that of its own entry.
        Op::StartPayment { order, scene } => {
            post("/payments?wait=0s".to_owned(), json!({"order_no": number(order), "provider": "mock", "scene": scene}))
        }
        Op::QueryPayment { payment } => post(format!("/payments/{}/query?wait=0s", number(payment)), json!({})),
        Op::ClosePayment { payment } => post(format!("/payments/{}/close", number(payment)), json!({})),
        Op::Refund { order, scope, restock } => post("/refunds".to_owned(), refund_body(order, *scope, *restock)),
        Op::RetryRefund { refund } => post(format!("/refunds/{refund}/retry"), json!({})),
        Op::Warehouse(request) => warehouse::shape(request),
        Op::Books(request) => {
            let (path, body) = books::shape(request);
            post(path, body)
        }
        Op::Agents(request) => agents::shape(request),
        Op::ReadStockCheck { check } => get(format!("/stock/checks/{check}")),
        Op::ReadPayment { payment } => get(format!("/payments/{}", number(payment))),
        Op::ReadRefund { refund } => get(format!("/refunds/{refund}")),
        Op::ReadUsage { promotion } => get(format!("/promotions/{promotion}/usage")),
        Op::ReadSku { sku } => get(format!("/skus/{sku}")),
        Op::ReadStock { sku } | Op::ReadShelves { sku } => get(format!("/skus/{sku}/stock")),
        Op::ReadOrder { order } => get(format!("/orders/{order}")),
        Op::ReadWallet { account } => get(format!("/wallets/{account}?currency={CURRENCY}")),
        Op::ReadKey { key } => get(format!("/orders/by-idempotency-key/{key}")),
        Op::ReadLedger => get("/ledger/trial-balance".to_owned()),
        Op::ReadFeed { after, limit } => get(format!("/changes?after={after}&limit={limit}")),
        Op::ReadCategory { category } => get(format!("/categories/{category}")),
        Op::ReadCategories { parent: None } => get("/categories?limit=200".to_owned()),
        Op::ReadCategories { parent: Some(parent) } => get(format!("/categories?limit=200&parent_id={parent}")),
        Op::ReadSettings => get("/settings".to_owned()),
    }
}

/// Returns the version for `If-Match`.
fn expected_version(op: &Op) -> Option<u64> {
    match op {
        Op::ChangeSku { expected_version, .. }
        | Op::ChangeCategory { expected_version, .. }
        | Op::RemoveCategory { expected_version, .. }
        | Op::ChangeRule { expected_version, .. }
        | Op::ChangeSettings { expected_version, .. } => Some(*expected_version),
        Op::OfferMock | Op::DeleteApiKey { .. } => Some(1),
        Op::Warehouse(WarehouseOp::PreferMostStock | WarehouseOp::WatchStock) => Some(1),
        Op::Agents(AgentOp::SetRates { .. } | AgentOp::SetFee { .. } | AgentOp::LimitRefunds { .. }) => Some(1),
        Op::Warehouse(WarehouseOp::CalculateSafety { .. }) => Some(0),
        _ => None,
    }
}

/// Returns the HTTP request, with the shop's key unless the intent has another.
pub fn request(intent: &Intent, shop_key: &str) -> HttpRequest {
    let (method, path, body) = shape(&intent.request);
    let bearer = intent.api_key.as_ref().map_or(shop_key, |api_key| &api_key.secret);
    let mut headers = vec![
        ("authorization".to_owned(), format!("Bearer {bearer}")),
        ("traceparent".to_owned(), format!("00-{}-{:016x}-01", intent.trace, intent.op.max(1))),
    ];
    let mut add = |name: &str, value: String| headers.push((name.to_owned(), value));
    if let Some(key) = &intent.key {
        add("idempotency-key", key.clone());
    }
    if let Some(version) = expected_version(&intent.request) {
        add("if-match", format!("\"v{version}\""));
    }
    if let Some(level) = intent.level {
        let word = match level {
            Level::Linearizable => "linearizable",
            Level::Leader => "leader",
            Level::Bounded => "bounded",
            Level::Local => "local",
        };
        add("consistency", word.to_owned());
    }
    if let Some(index) = intent.min_index {
        add("min-index", index.to_string());
    }
    let body = body.map_or_else(Bytes::new, |body| {
        add("content-type", "application/json".to_owned());
        Bytes::from(body.to_string())
    });
    HttpRequest { method, path: format!("/api/v2{path}"), headers, body }
}

/// Converts a response, or its absence, to the result of an attempt.
pub fn read_reply(op: &Op, answer: &Result<HttpResponse, SendError>) -> Answered {
    let nothing = Answered::nothing_but;
    let response = match answer {
        Ok(response) => response,
        Err(SendError::NotSent(_)) => {
            return nothing(Reply::NotDone { status: 0, code: "NOT_SENT".to_owned() });
        }
        Err(SendError::Lost(why)) => return nothing(Reply::Unknown { status: None, why: format!("lost: {why}") }),
        Err(SendError::TimedOut) => return nothing(Reply::Unknown { status: None, why: "timed out".to_owned() }),
    };
    let number = |name: &str| header(response, name).and_then(|text| text.parse::<u64>().ok());
    let index = number("x-log-index");
    let reply = read_response(op, response, index);
    let body_hash = match &reply {
        // A cart is returned with a current quote, also in a replayed response.
        Reply::Yes { answer: Answer::Cart(cart), .. } => Some(fingerprint(json!(cart).to_string().as_bytes())),
        Reply::Yes { .. } | Reply::Refused { .. } => Some(fingerprint(&response.body)),
        Reply::NotDone { .. } | Reply::Unknown { .. } => None,
    };
    Answered {
        reply,
        index,
        staleness_ms: number("x-staleness-ms"),
        leader: number("x-leader"),
        replayed: header(response, "idempotent-replayed") == Some("true"),
        body_hash,
    }
}

fn read_response(op: &Op, response: &HttpResponse, index: Option<u64>) -> Reply {
    let status = response.status;
    let body: Option<Value> = serde_json::from_slice(&response.body).ok();
    if (200..300).contains(&status) {
        return match body.as_ref().and_then(|body| read_answer(op, body)) {
            Some(answer) => Reply::Yes { status, answer },
            None => {
                let start = String::from_utf8_lossy(&response.body[..response.body.len().min(200)]).into_owned();
                Reply::Unknown { status: Some(status), why: format!("invalid response: {start}") }
            }
        };
    }
    let Some(body) = body else {
        return Reply::Unknown { status: Some(status), why: "no problem document".to_owned() };
    };
    let code = body["code"].as_str().unwrap_or("?").to_owned();
    let is_no = body["applied"] == false;
    match status {
        400..500 if is_no && index.is_some() => Reply::Refused { status, refusal: read_refusal(&body) },
        400.. if is_no => Reply::NotDone { status, code },
        _ => Reply::Unknown { status: Some(status), why: code },
    }
}

fn header<'a>(response: &'a HttpResponse, name: &str) -> Option<&'a str> {
    response.headers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

/// FNV-1a over the bytes.
pub fn fingerprint(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3))
}

fn read_answer(op: &Op, body: &Value) -> Option<Answer> {
    Some(match op {
        Op::CreateSku { .. } | Op::ChangeSku { .. } | Op::ReadSku { .. } => Answer::Sku(read_sku(body)?),
        Op::Receive { .. } => Answer::Stocks(list(&body["lines"], read_stock)?),
        Op::AdjustStock { .. } | Op::ReadStock { .. } => Answer::Stocks(vec![read_stock(body)?]),
        Op::CreateAccount { .. } => Answer::Account(read_account(body)?),
        Op::AdjustWallet { .. } | Op::ReadWallet { .. } => Answer::Account(read_wallet(body)?),
        Op::Place(_)
        | Op::CheckOut { .. }
        | Op::Pay { .. }
        | Op::Cancel { .. }
        | Op::Ship { .. }
        | Op::Confirm { .. }
        | Op::ReadOrder { .. }
        | Op::ReadKey { .. } => Answer::Order(read_order(body)?),
        Op::PlaceBatch(_) => Answer::Orders(list(&body["results"], |item| {
            if item["order"].is_object() {
                return read_order(&item["order"]).map(Item::Order);
            }
            item["problem"].is_object().then(|| Item::Refused(read_refusal(&item["problem"])))
        })?),
        Op::ReadLedger => {
            let (debits, credits) = read_totals(body)?;
            Answer::Ledger { debits, credits }
        }
        Op::ReadFeed { .. } => Answer::Feed(FeedPage {
            places: list(&body["data"], |event| {
                Some((event["index"].as_u64()?, u32::try_from(event["sub"].as_u64()?).ok()?))
            })?,
            head_index: body["head_index"].as_u64()?,
            next_after: body["next_after"].as_u64()?,
        }),
        Op::CreateCategory { .. } | Op::ChangeCategory { .. } | Op::MoveCategory { .. } | Op::ReadCategory { .. } => {
            Answer::Category(read_category(body)?)
        }
        Op::CreateApiKey { .. } => read_api_key(body)?,
        Op::RemoveCategory { .. } | Op::DeleteApiKey { .. } => {
            Answer::Removed(text(&body["id"]).filter(|_| body["deleted"] == true)?)
        }
        Op::ReadCategories { .. } => Answer::Categories(CategoryPage {
            categories: list(&body["data"], read_category)?,
            has_more: body["has_more"].as_bool()?,
        }),
        Op::ChangeSettings { .. } | Op::ReadSettings => Answer::Settings(read_settings(body)?),
        Op::CreateRule(_) | Op::ChangeRule { .. } => {
            Answer::Rule { id: text(&body["id"])?, version: body["version"].as_u64()? }
        }
        Op::ClaimCoupon { .. } => Answer::Coupon(text(&body["code"])?),
        Op::OpenCart { .. } | Op::SetCartLine { .. } | Op::SetCartCoupon { .. } => {
            Answer::Cart(selling::read_cart(body)?)
        }
        Op::OfferMock => Answer::MockOffered,
        Op::StartPayment { .. } | Op::QueryPayment { .. } | Op::ClosePayment { .. } | Op::ReadPayment { .. } => {
            Answer::Payment(read_payment(body)?)
        }
        Op::Refund { .. } | Op::RetryRefund { .. } | Op::ReadRefund { .. } => Answer::Refund(read_refund(body)?),
        Op::Warehouse(_) | Op::ReadStockCheck { .. } | Op::Books(BooksOp::Reverse { .. } | BooksOp::OfferEngraving) => {
            warehouse::read_answer(body)?
        }
        Op::Books(_) => Answer::Order(read_order(body)?),
        Op::Agents(request) => agents::read_answer(request, body)?,
        Op::ReadShelves { .. } => Answer::Shelves(read_shelves(body)?),
        Op::ReadUsage { .. } => {
            Answer::Usage { uses: body["uses"].as_i64()?, spent: body["spent"]["amount"].as_i64()? }
        }
    })
}

fn list<T>(value: &Value, read: impl Fn(&Value) -> Option<T>) -> Option<Vec<T>> {
    value.as_array()?.iter().map(read).collect()
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

fn read_api_key(body: &Value) -> Option<Answer> {
    Some(Answer::ApiKey(ApiKey { id: text(&body["id"])?, secret: text(&body["secret"])? }))
}

/// Reads the terms of a SKU.
pub fn read_sku(body: &Value) -> Option<Sku> {
    Some(Sku {
        id: text(&body["id"])?,
        code: text(&body["sku_code"])?,
        price: body["price"]["amount"].as_i64()?,
        sellable: body["sellable"].as_bool()?,
        version: body["version"].as_u64()?,
    })
}

/// Reads the stock of a SKU.
pub fn read_stock(body: &Value) -> Option<Stock> {
    Some(Stock {
        sku: text(&body["sku_id"])?,
        on_hand: body["on_hand"].as_u64()?,
        reserved: body["reserved"].as_u64()?,
        available: body["available"].as_u64()?,
        version: body["version"].as_u64()?,
    })
}

/// Reads an account as returned by `/accounts`. Without a wallet it has no money.
pub fn read_account(body: &Value) -> Option<Account> {
    let wallets = body["wallets"].as_array()?;
    let (balance, held) = match wallets.iter().find(|wallet| wallet["currency"] == CURRENCY) {
        Some(wallet) => (wallet["balance"]["amount"].as_i64()?, wallet["held"]["amount"].as_i64()?),
        None => (0, 0),
    };
    Some(Account { id: text(&body["id"])?, balance, held, version: body["version"].as_u64()? })
}

/// Reads an account as returned by `/wallets`.
fn read_wallet(body: &Value) -> Option<Account> {
    Some(Account {
        id: text(&body["account_id"])?,
        balance: body["balance"]["amount"].as_i64()?,
        held: body["held"]["amount"].as_i64()?,
        version: body["version"].as_u64()?,
    })
}

pub fn read_order(body: &Value) -> Option<Order> {
    // Release 0.8 omits what is due for a plain order.
    let unpaid_total = body["totals"]["grand_total"]["amount"].as_i64().filter(|_| body["status"] == "CREATED");
    Some(Order {
        id: text(&body["id"])?,
        account: text(&body["user_id"])?,
        status: text(&body["status"])?,
        total: body["totals"]["grand_total"]["amount"].as_i64()?,
        due: body["amount_due"]["amount"].as_i64().or(unpaid_total).filter(|due| *due != 0),
        lines: list(&body["lines"], |line| {
            Some(OrderLine {
                sku: text(&line["sku_id"])?,
                quantity: u32::try_from(line["quantity"].as_u64()?).ok()?,
                unit_price: line["unit_price"]["amount"].as_i64()?,
            })
        })?,
        version: body["version"].as_u64()?,
        no_change: body["no_change"] == true,
        steps: list(&body["history"], |step| Some((text(&step["status"])?, step["log_index"].as_u64()?)))?,
    })
}

pub fn read_category(body: &Value) -> Option<Category> {
    Some(Category {
        id: text(&body["id"])?,
        name: text(&body["name"])?,
        parent: text(&body["parent_id"]),
        status: text(&body["status"])?,
        schedule: list(&body["schedule"], |next| {
            Some(ScheduledStatus { at: text(&next["at"])?, status: text(&next["status"])? })
        })?,
        version: body["version"].as_u64()?,
        created_at: text(&body["created_at"])?,
        updated_at: text(&body["updated_at"])?,
    })
}

pub fn read_settings(body: &Value) -> Option<Settings> {
    Some(Settings { name: text(&body["name"])?, version: body["version"].as_u64()? })
}

/// Reads the debits and credits of a trial balance.
pub fn read_totals(body: &Value) -> Option<(i64, i64)> {
    let totals = body["totals"].as_array()?;
    match totals.iter().find(|total| total["currency"] == CURRENCY) {
        Some(total) => Some((total["debit"].as_i64()?, total["credit"].as_i64()?)),
        None => Some((0, 0)),
    }
}

/// Reads the balance of each account in a trial balance.
pub fn read_balances(body: &Value) -> Option<BTreeMap<String, i64>> {
    let rows = list(&body["accounts"], |row| Some((text(&row["account"])?, row["balance"].as_i64()?)))?;
    Some(rows.into_iter().collect())
}

/// Reads a refusal with the compared values.
pub fn read_refusal(problem: &Value) -> Refusal {
    let details = &problem["details"];
    let shortage = |short: &Value| {
        Some(Shortage {
            sku: text(&short["sku_id"])?,
            requested: short["requested"].as_u64()?,
            available: short["available"].as_u64()?,
        })
    };
    let amount = |name: &str| details[name]["amount"].as_i64();
    Refusal {
        code: problem["code"].as_str().unwrap_or("?").to_owned(),
        shortages: list(&details["shortages"], shortage).unwrap_or_else(|| shortage(details).into_iter().collect()),
        money: amount("requested").zip(amount("available")),
        transition: text(&details["status"]).zip(text(&details["requested"])),
        versions: details["expected_version"].as_u64().zip(details["current_version"].as_u64()),
        used_by: text(&details["used_by"]),
        reason: text(&details["reason"]).or_else(|| text(&details["invalid_coupons"][0]["reason"])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(status: u16, headers: &[(&str, &str)], body: Value) -> Result<HttpResponse, SendError> {
        let headers = headers.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Ok(HttpResponse { status, headers, body: Bytes::from(body.to_string()) })
    }

    fn word(answered: &Answered) -> &'static str {
        match answered.reply {
            Reply::Yes { .. } => "yes",
            Reply::Refused { .. } => "refused",
            Reply::NotDone { .. } => "not done",
            Reply::Unknown { .. } => "unknown",
        }
    }

    #[test]
    fn only_explicit_failures_are_not_done() {
        let op = Op::Pay { order: "ord_1".to_owned() };
        let index: &[(&str, &str)] = &[("X-Log-Index", "7")];
        for (expected, answer) in [
            ("not done", Err(SendError::NotSent("refused".to_owned()))),
            ("unknown", Err(SendError::Lost("reset".to_owned()))),
            ("unknown", Err(SendError::TimedOut)),
            ("refused", response(409, index, json!({"code": "INVALID_TRANSITION", "applied": false}))),
            ("refused", response(404, index, json!({"code": "NOT_FOUND", "applied": false}))),
            ("not done", response(404, &[], json!({"code": "NOT_FOUND", "applied": false}))),
            ("not done", response(422, &[], json!({"code": "IDEMPOTENCY_KEY_REUSED", "applied": false}))),
            ("not done", response(503, &[], json!({"code": "NO_LEADER", "applied": false}))),
            ("unknown", response(504, &[], json!({"code": "OUTCOME_UNKNOWN", "applied": "unknown"}))),
            ("unknown", response(503, &[], json!({"code": "OVERLOADED"}))),
            ("unknown", response(502, &[], json!("bad gateway"))),
            ("unknown", response(200, index, json!({"id": "ord_1"}))),
            ("unknown", response(302, &[], json!({}))),
        ] {
            assert_eq!(word(&read_reply(&op, &answer)), expected, "{answer:?}");
        }
    }

    #[test]
    fn a_refusal_contains_the_compared_values() {
        let refusal = read_refusal(&json!({"code": "INVENTORY_SHORTAGE", "details": {
            "shortages": [{"sku_id": "sku_1", "requested": 6, "available": 4, "location_id": null}],
            "invalid_coupons": []}}));
        assert_eq!(refusal.shortages, [Shortage { sku: "sku_1".to_owned(), requested: 6, available: 4 }]);
        let refusal = read_refusal(&json!({"code": "INSUFFICIENT_BALANCE", "details": {
            "requested": money(9), "available": money(-2)}}));
        assert_eq!(refusal.money, Some((9, -2)));
        let refusal = read_refusal(&json!({"code": "INVALID_TRANSITION", "details": {
            "order_no": "1", "status": "PAID", "requested": "COMPLETED", "allowed_transitions": []}}));
        assert_eq!(refusal.transition, Some(("PAID".to_owned(), "COMPLETED".to_owned())));
        let refusal = read_refusal(&json!({"code": "VERSION_MISMATCH", "details": {
            "expected_version": 1, "current_version": 3, "current": {}}}));
        assert_eq!(refusal.versions, Some((1, 3)));
        let refusal = read_refusal(&json!({"code": "IN_USE", "details": {
            "kind": "category", "id": "cat_1", "used_by": "cat_2"}}));
        assert_eq!(refusal.used_by.as_deref(), Some("cat_2"));
    }
}
