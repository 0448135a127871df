//! The rows that follow from a shop's feed. Every test also compares them with the ledger at every
//! log index, and derives each entry again with empty caches.

use std::time::Duration;

use agora_api_base::{
    documents::own_writes::write_once,
    response::{schema::merge, time::Time},
};
use agora_domain::{
    AccountId, Command,
    buyers::{Customer, CustomerAction},
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    id::PrefixedId,
};
use agora_facts::{FactDeriver, FactKind, FactRow, FactSeries, FactSums, SalesChannel};
use http::Method;
use serde_json::{Value, json};

use crate::tests::{
    Bench, Got, ask, get, items, money, order, patch, post,
    provider_bench::pass_minutes,
    rules::{create, delete, promotion},
    sign_in::with,
    text,
};

/// A shop with 25 % tax, tea at 1,250 and a buyer with a full wallet.
struct Books {
    bench: Bench,
    tea: String,
    buyer: String,
    /// The rows that a deriver has made right after each request, and its position.
    live: tokio::sync::Mutex<(FactDeriver, u64, Vec<FactRow>)>,
}

impl Books {
    async fn open() -> Self {
        let bench = Bench::with_paused_clock().await;
        bench.offer_all_methods().await;
        let (tea, buyer) = (bench.sku("TEA", 1_250, 10_000).await, bench.account(10_000_000).await);
        let books = Self { bench, tea, buyer, live: tokio::sync::Mutex::default() };
        books.configure("tax", json!({"classes": [{"code": "standard", "rates": [{"rate_ppm": 250_000}]}]})).await;
        books
    }

    async fn configure(&self, name: &str, body: Value) {
        let put = ask(Method::PUT, &format!("/api/v2/config/{name}")).json(&body).header("if-match", "*");
        self.bench.write(put).await.expect(200);
    }

    async fn post(&self, path: &str, body: Value) -> Got {
        let got = self.bench.write(post(&format!("/api/v2/{path}"), body)).await;
        self.follow().await;
        got
    }

    async fn follow(&self) -> (u64, Vec<FactRow>) {
        let (deriver, index, rows) = &mut *self.live.lock().await;
        let view = self.bench.state.shop.read_local().unwrap();
        for entry in view.feed_between(*index, u64::MAX).unwrap().chunk_by(|a, b| a.index == b.index) {
            deriver.derive(entry, &view, rows).unwrap();
        }
        *index = view.index();
        (*index, rows.clone())
    }

    /// Returns the fields of an order that is shipped for 500.
    async fn by_post(&self) -> Value {
        let zones = json!([{"regions": ["*"], "first_fee_minor": 500}]);
        let template = json!({"code": "POST", "by": "QUANTITY", "tax_like_goods": true, "zones": zones});
        let (_, id) = create(&self.bench, "/api/v2/shipping-templates", template).await;
        let (_, id) = create(&self.bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": id})).await;
        json!({"shipping_method_id": id})
    }

    /// Creates the public code `CODE` for 10 % off, which a full refund returns.
    async fn coupon(&self) -> String {
        let offer = promotion(json!({"code": "CODE", "needs_coupon": true}));
        let (_, id) = create(&self.bench, "/api/v2/promotions", offer).await;
        let batch = json!({"code": "CODE", "promotion_id": id, "public": true, "return_on_refund": true});
        create(&self.bench, "/api/v2/coupons/batches", batch).await.0
    }

    async fn place(&self, quantity: u64, fields: Value) -> String {
        let body = merge([order(&self.buyer, &[(&self.tea, quantity)]), fields]);
        text(&self.post("orders", body).await.expect(201)["order_no"])
    }

    async fn step(&self, order_no: &str, name: &str, body: Value) -> Got {
        self.post(&format!("orders/{order_no}/{name}"), body).await
    }

    async fn buy(&self, quantity: u64, fields: Value) -> String {
        let order_no = self.place(quantity, fields).await;
        self.step(&order_no, "pay", json!({"provider": "balance"})).await.expect(200);
        order_no
    }

    /// Returns the guest's account.
    async fn buy_as_guest(&self, email: &str) -> String {
        let cart = self.bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
        let path = format!("/api/v2/carts/{}", text(&cart["id"]));
        let token = text(&cart["token"]);
        let line = ask(Method::PUT, &format!("{path}/lines/{}", self.tea)).json(&json!({"quantity": 1}));
        self.bench.write(with(line, &token)).await.expect(200);
        let body = json!({"email": email, "payment_provider": "mock"});
        let placed = self.bench.write(with(post(&format!("{path}/checkout"), body), &token)).await.expect(201);
        let order_no = text(&placed["order_no"]);
        self.post("payments", json!({"order_no": order_no, "provider": "mock"})).await.expect(201);
        let path = format!("/api/v2/orders/{order_no}");
        text(&self.bench.until(&path, |order| order["status"] == "PAID").await["user_id"])
    }

    async fn refund(&self, order_no: &str, fields: Value) -> Got {
        self.post("refunds", merge([json!({"order_no": order_no}), fields])).await
    }

    /// Returns the number of the attempt, once it has ended in this status.
    async fn attempt(&self, order_no: &str, status: &str) -> String {
        let payment = self.post("payments?wait=30s", json!({"order_no": order_no, "provider": "mock"})).await;
        let pay_no = text(&payment.expect(201)["pay_no"]);
        self.bench.until(&format!("/api/v2/payments/{pay_no}"), |payment| payment["status"] == status).await;
        pay_no
    }

    async fn import(&self, number: u32, fields: Value) -> String {
        let order = json!({
            "source": "old", "number": number.to_string(), "placed_at": format!("2021-03-{number:02}T10:00:00Z"),
            "customer_id": self.buyer, "currency": "CNY", "payment_status": "PAID", "total_minor": number * 100,
        });
        format!(
            "/api/v2/past-orders/{}",
            text(&self.post("past-orders", merge([order, fields])).await.expect(201)["id"])
        )
    }

    /// Returns all rows, after checking them.
    async fn rows(&self) -> Vec<FactRow> {
        let (last, live) = self.follow().await;
        let view = self.bench.state.shop.read_local().unwrap();
        let feed = view.feed_between(0, u64::MAX).unwrap();
        let (mut late, mut from_start) = (Vec::new(), (FactDeriver::default(), Vec::new()));
        for entry in feed.chunk_by(|a, b| a.index == b.index).take_while(|entry| entry[0].index <= last) {
            FactDeriver::default().derive(entry, &view, &mut late).unwrap();
            from_start.0.derive(entry, &view, &mut from_start.1).unwrap();
            let index = entry[0].index;
            if view.postings(index..=index).next().is_none() && late.last().is_none_or(|row| row.index < index) {
                continue;
            }
            let ledger = self.bench.send(get(&format!("/api/v2/ledger/accounts?as_of={index}"))).await.expect(200);
            let credit = |name: &str| {
                let account = ledger["data"].as_array().unwrap().iter().find(|account| account["account"] == name);
                account.map_or(0, |account| -account["balance"].as_i64().unwrap())
            };
            let sums = sales(&late, |row| row.order_keys.channel != SalesChannel::Imported);
            let booked = ["sales_revenue", "shipping_income", "tax_payable"].map(credit);
            assert_eq!([sums.net_sales(), sums.shipping, sums.tax], booked, "{entry:?}");
        }
        assert_eq!(late, live);
        assert_eq!(from_start.1, live);
        live
    }

    /// Returns gross sales, discounts, returns, shipping and tax.
    async fn amounts(&self) -> [i64; 5] {
        let sums = sales(&self.rows().await, |_| true);
        [sums.gross_sales, sums.discounts, sums.returns, sums.shipping, sums.tax]
    }
}

fn sales(rows: &[FactRow], is_wanted: impl Fn(&FactRow) -> bool) -> FactSums {
    let mut sums = FactSums::default();
    for row in rows.iter().filter(|row| row.kind.series() == FactSeries::Sales && is_wanted(row)) {
        sums.add(&row.sums);
    }
    sums
}

fn counts<const N: usize>(rows: &[FactRow], kinds: [FactKind; N]) -> [i64; N] {
    kinds.map(|kind| rows.iter().filter(|row| row.kind == kind).map(|row| row.sums.count).sum())
}

fn one_unit() -> Value {
    json!({"lines": [{"line_id": 1, "quantity": 1}]})
}

/// Reports: woocommerce/woocommerce#14402 (a return with its tax), #64035 and woocommerce-admin#4757
/// (shipping in returns), #5766 (subtracted twice), #7328 (tax stays), woocommerce#32837 (the product's
/// sales stay).
#[tokio::test(start_paused = true)]
async fn refunds_take_back_goods_shipping_and_tax_separately() {
    let books = Books::open().await;
    create(&books.bench, "/api/v2/promotions", promotion(json!({}))).await;
    let order_no = books.buy(2, books.by_post().await).await;
    assert_eq!(books.amounts().await, [2_000, 200, 0, 400, 550]);
    books.refund(&order_no, one_unit()).await.expect(201);
    assert_eq!(books.amounts().await, [2_000, 200, 900, 400, 325]);
    books.refund(&order_no, json!({"all": true})).await.expect(201);
    assert_eq!(books.amounts().await, [2_000, 200, 1_800, 0, 0]);
    let tea = sales(&books.rows().await, |row| row.sku.is_some() && row.line_keys.promotions.len() == 1);
    assert_eq!([tea.count, tea.units, tea.returned_units, tea.net_sales(), tea.tax], [1, 2, 2, 0, 0]);
}

/// Reports: woocommerce/woocommerce-admin#3100 (removed items are sold), Agilo/medusa-analytics-plugin#26
/// (cancelled orders are revenue).
#[tokio::test(start_paused = true)]
async fn only_what_is_paid_is_sold() {
    let books = Books::open().await;
    let (edited, unpaid) = (books.place(3, json!({})).await, books.place(5, json!({})).await);
    books.step(&unpaid, "cancel", json!({})).await.expect(200);
    books.step(&edited, "lines:edit", json!({"items": items(&[(&books.tea, 1)])})).await.expect(200);
    assert_eq!(books.amounts().await, [0; 5]);
    books.step(&edited, "pay", json!({"provider": "balance"})).await.expect(200);
    books.step(&edited, "cancel", json!({})).await.expect(200);
    assert_eq!(books.amounts().await, [1_000, 0, 1_000, 0, 0]);
    let placed = books.rows().await.into_iter().filter(|row| row.kind == FactKind::Placed);
    assert_eq!(placed.map(|row| row.sums.amount).collect::<Vec<_>>(), [3_750, 6_250]);
}

/// Report: woocommerce/woocommerce-admin#6383 (a discount by staff is missing).
#[tokio::test(start_paused = true)]
async fn the_discount_of_a_manual_order_counts_as_a_promotion() {
    let books = Books::open().await;
    let body =
        json!({"order": order(&books.buyer, &[(&books.tea, 1)]), "discount": {"off_minor": 250, "reason": "Dent"}});
    let order_no = text(&books.post("orders/manual", body).await.expect(201)["order_no"]);
    books.attempt(&order_no, "CAPTURED").await;
    let rows = books.rows().await;
    let sold =
        sales(&rows, |row| row.order_keys.channel == SalesChannel::Manual && row.line_keys.promotions.len() == 1);
    assert_eq!([sold.gross_sales, sold.discounts], [1_000, 200]);
}

#[tokio::test(start_paused = true)]
async fn cash_is_sold_when_it_arrives_and_without_removed_units() {
    use FactKind::{BeganPayment, Completed, Delivered, Dispatched, Paid, Shipped};
    let books = Books::open().await;
    let order_no = books.place(3, json!({"payment_provider": "cash_on_delivery"})).await;
    books.step(&order_no, "lines:remove", one_unit()).await.expect(200);
    pass_minutes(2).await;
    books.step(&order_no, "ship", json!({})).await.expect(200);
    assert_eq!(counts(&books.rows().await, [BeganPayment, Shipped, Paid]), [1, 1, 0]);
    books.step(&order_no, "deliver", json!({})).await.expect(200);
    books.step(&order_no, "confirm-payment", json!({"provider": "cash_on_delivery"})).await.expect(200);
    books.step(&order_no, "confirm-receipt", json!({})).await.expect(200);
    let rows = books.rows().await;
    assert_eq!(counts(&rows, [BeganPayment, Paid, Shipped, Dispatched, Delivered, Completed]), [1; 6]);
    assert!(rows.iter().any(|row| row.kind == Dispatched && row.minutes >= Some(1)));
    let sold = sales(&rows, |row| row.order_keys.provider.as_deref() == Some("cash_on_delivery"));
    assert_eq!([sold.units, sold.gross_sales, sold.returned_units], [2, 2_000, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_kept_gift_lowers_the_returns() {
    let books = Books::open().await;
    let gifts = items(&[(&books.bench.sku("CUP", 500, 5).await, 1)]);
    create(&books.bench, "/api/v2/promotions", json!({"code": "CUP", "type": "GIFT", "gifts": gifts})).await;
    let order_no = books.buy(1, json!({})).await;
    books.refund(&order_no, one_unit()).await.expect(201);
    let rows = books.rows().await;
    assert_eq!(sales(&rows, |row| row.kind == FactKind::GiftWithheld && row.sku.is_some()).total_sales(), 500);
    assert_eq!(sales(&rows, |_| true).total_sales(), 500);
    assert_eq!(sales(&rows, |row| row.line_keys.tax_ppm.is_none()).total_sales(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_lost_dispute_is_a_return_only_of_unshipped_goods() {
    for (is_shipped, returns, tax) in [(false, 1_000, 250), (true, 0, 500)] {
        let books = Books::open().await;
        let order_no = books.place(2, json!({})).await;
        let path = format!("payments/{}/reversals", books.attempt(&order_no, "CAPTURED").await);
        if is_shipped {
            books.step(&order_no, "ship", json!({})).await.expect(200);
        }
        for (status, returns, tax) in [("LOST", returns, tax), ("WON", 0, 500)] {
            let report = json!({"provider_ref": "dispute", "status": status, "amount": money(1_250)});
            books.post(&path, report).await.expect(200);
            assert_eq!(books.amounts().await, [2_000, 0, returns, 0, tax]);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_replacement_is_no_order_and_has_no_units() {
    let books = Books::open().await;
    let order_no = books.buy(1, json!({})).await;
    books.step(&order_no, "ship", json!({})).await.expect(200);
    let case = merge([json!({"order_no": order_no, "type": "EXCHANGE", "reason": "Dent"}), one_unit()]);
    let id = text(&books.post("aftersales", case).await.expect(201)["id"]);
    for (name, body) in [("approve", json!({})), ("receive", json!({})), ("inspect", json!({"disposition": "GOOD"}))] {
        books.post(&format!("aftersales/{id}/{name}"), body).await.expect(200);
    }
    let rows = books.rows().await;
    let sold = sales(&rows, |_| true);
    assert_eq!([sold.count, sold.units, sold.net_sales()], [1, 1, 1_000]);
    assert_eq!(counts(&rows, [FactKind::Placed, FactKind::Paid]), [1, 1]);
}

#[tokio::test(start_paused = true)]
async fn a_restock_of_an_agent_is_sold_once_in_its_own_channel() {
    let books = Books::open().await;
    let agent = text(&books.post("agents", json!({"customer_id": books.buyer})).await.expect(201)["id"]);
    let restock = books.post(&format!("agents/{agent}/restocks"), json!({"items": items(&[(&books.tea, 3)])})).await;
    let order_no = text(&restock.expect(201)["order_no"]);
    for (name, body) in [("pay", json!({"provider": "balance"})), ("ship", json!({})), ("confirm-receipt", json!({}))] {
        books.step(&order_no, name, body).await.expect(200);
    }
    books.refund(&order_no, one_unit()).await.expect(201);
    assert_eq!(books.amounts().await, [3_000, 0, 1_000, 0, 500]);
    let sold = sales(&books.rows().await, |row| row.order_keys.channel == SalesChannel::Restock);
    assert_eq!([sold.count, sold.units, sold.returned_units, sold.net_sales()], [1, 3, 1, 2_000]);
}

#[tokio::test(start_paused = true)]
async fn a_payment_after_the_expiry_is_sold_when_it_arrives() {
    let books = Books::open().await;
    books.bench.write(patch("/api/v2/settings", 1, json!({"normal_order_overtime": "10s"}))).await.expect(200);
    // The mock provider collects an amount that ends in 03 after the expiry.
    let pot = books.bench.sku("POT", 1_003, 1).await;
    let order_no = text(&books.post("orders", order(&books.buyer, &[(&pot, 1)])).await.expect(201)["order_no"]);
    let payment = format!("/api/v2/payments/{}", books.attempt(&order_no, "CAPTURED").await);
    assert_eq!(books.bench.send(get(&payment)).await.expect(200)["late"], true);
    assert_eq!(books.amounts().await, [802, 0, 0, 0, 201]);
    let rows = books.rows().await;
    assert_eq!(counts(&rows, [FactKind::Placed, FactKind::Paid, FactKind::Sale]), [1; 3]);
    let time_ms = |kind: FactKind| rows.iter().find(|row| row.kind == kind).unwrap().time_ms;
    assert!(time_ms(FactKind::Sale) >= time_ms(FactKind::Placed) + 10_000);
}

#[tokio::test(start_paused = true)]
async fn a_surplus_payment_is_no_sale_and_its_refund_no_return() {
    for (step, body, amounts) in
        [("cancel", json!({}), [0; 5]), ("pay", json!({"provider": "balance"}), [805, 0, 0, 0, 201])]
    {
        let books = Books::open().await;
        // The mock provider collects an amount that ends in 06 without a callback.
        let pot = books.bench.sku("POT", 1_006, 1).await;
        let order_no = text(&books.post("orders", order(&books.buyer, &[(&pot, 1)])).await.expect(201)["order_no"]);
        let payment = books.post("payments?wait=30s", json!({"order_no": order_no, "provider": "mock"})).await;
        let path = format!("/api/v2/payments/{}", text(&payment.expect(201)["pay_no"]));
        books.step(&order_no, step, body).await.expect(200);
        assert_eq!(books.bench.until(&path, |payment| payment["status"] == "REFUNDED").await["surplus"], true);
        assert_eq!(books.amounts().await, amounts);
    }
}

#[tokio::test(start_paused = true)]
async fn a_kept_deposit_is_other_income_before_and_after_the_balance() {
    for (kinds, amounts) in [(&["DEPOSIT"][..], [0; 5]), (&["DEPOSIT", "BALANCE"][..], [1_000, 0, 1_000, 0, 0])] {
        let books = Books::open().await;
        let now_ms = books.bench.state.shop.wall_ms();
        let presale = json!({
            "code": "PRE", "type": "PRESALE", "deposit_minor": 250, "worth_minor": 250, "missed": "FORFEIT_ALWAYS",
            "balance_starts_at": Time(now_ms - 60_000), "balance_ends_at": Time(now_ms + 3_600_000),
        });
        create(&books.bench, "/api/v2/promotions", presale).await;
        let order_no = books.place(1, json!({})).await;
        for kind in kinds {
            books.step(&order_no, "pay", json!({"provider": "balance", "kind": kind})).await.expect(200);
        }
        books.step(&order_no, "cancel", json!({})).await.expect(200);
        assert_eq!(books.bench.books().await, json!({"forfeited_deposits": -250}));
        assert_eq!(books.amounts().await, amounts);
    }
}

/// A paused clock would pass the deadline of the registration while its password is hashed.
#[tokio::test]
async fn a_cart_begins_once_and_its_order_keeps_the_channel() {
    use FactKind::{AttemptCaptured, CartBegun, CartCheckedOut, CartMerged, Registered};
    let books = Books::open().await;
    let send = async |request, token: &str| books.bench.write(with(request, token)).await;
    let fill = async |cart: &Value, token: &str, quantity: u32| {
        let line = format!("/api/v2/carts/{}/lines/{}", text(&cart["id"]), books.tea);
        send(ask(Method::PUT, &line).json(&json!({"quantity": quantity})), token).await.expect(200);
    };
    let guest = books.bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    for quantity in [1, 0, 2] {
        fill(&guest, &text(&guest["token"]), quantity).await;
    }
    let sign_up = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let session = books.bench.send(post("/api/v2/auth/register", sign_up).without("authorization")).await.expect(201);
    let token = text(&session["access_token"]);
    let path =
        format!("/api/v2/carts/{}", text(&send(post("/api/v2/carts", json!({})), &token).await.expect(201)["id"]));
    send(post(&format!("{path}/merge"), json!({"cart_token": guest["token"]})), &token).await.expect(200);
    let placed = send(post(&format!("{path}/checkout"), json!({"payment_provider": "mock"})), &token).await.expect(201);
    books.attempt(&text(&placed["order_no"]), "CAPTURED").await;
    let rows = books.rows().await;
    assert_eq!(counts(&rows, [CartBegun, CartMerged, CartCheckedOut, Registered, AttemptCaptured]), [2, 1, 1, 1, 1]);
    assert_eq!(sales(&rows, |row| row.order_keys.channel == SalesChannel::Cart).units, 2);
}

#[tokio::test(start_paused = true)]
async fn a_returned_coupon_counts_as_redeemed_once() {
    let books = Books::open().await;
    books.coupon().await;
    let claim = books.post("coupons/claim", json!({"code": "CODE", "customer_id": books.buyer})).await.expect(201);
    for _ in 0..2 {
        let order_no = books.buy(1, json!({"coupon_codes": [claim["code"]]})).await;
        books.refund(&order_no, json!({"all": true})).await.expect(201);
    }
    let rows = books.rows().await;
    assert_eq!(counts(&rows, [FactKind::CouponIssued, FactKind::CouponRedeemed]), [1, 1]);
    let sold = sales(&rows, |row| row.line_keys.coupon_batches.len() == 1);
    assert_eq!([sold.count, sold.discounts], [2, 200]);
}

/// Report: woocommerce/woocommerce#48955 (negative sales after deleting refunded orders).
#[tokio::test(start_paused = true)]
async fn a_past_order_has_its_stated_totals_until_it_is_deleted() {
    let books = Books::open().await;
    let batch = books.coupon().await;
    let line =
        |code: &str, price: i64| json!({"name": code, "sku_code": code, "quantity": 2, "unit_price_minor": price});
    let fields = json!({
        "lines": [line("TEA", 300), line("CUP", 100)], "discount_minor": 80, "shipping_minor": 100, "tax_minor": 180,
        "total_minor": 1_000, "refunded_minor": 500, "coupon_codes": ["code"], "payment_method": "Bank transfer",
        "shipped_at": "2021-03-01T11:30:00Z", "shipping_address": {"country": "DE", "region": "Berlin"},
    });
    let path = books.import(1, fields).await;
    books.bench.sku("CUP", 100, 0).await;
    books.bench.write(delete(&batch)).await.expect(200);
    assert_eq!(books.amounts().await, [800, 80, 360, 50, 90]);
    let rows = books.rows().await;
    let (first, keys) = (&rows[0], &rows[0].order_keys);
    assert_eq!((keys.provider.as_deref(), keys.region.as_deref()), (Some("bank_transfer"), Some("DE")));
    assert_eq!([first.line_keys.coupon_batches.len(), first.line_keys.promotions.len()], [1, 1]);
    assert_eq!((first.time_ms, sales(&rows, |row| row.sku.is_some()).gross_sales), (1_614_592_800_000, 600));
    assert!(rows.iter().any(|row| row.kind == FactKind::Dispatched && row.minutes == Some(90)));

    books.bench.write(delete(&path)).await.expect(200);
    let all = books.rows().await;
    assert_eq!(all.len(), 2 * rows.len());
    for (row, reversed) in rows.iter().zip(&all[rows.len()..]) {
        let mut sums = row.sums;
        sums.add(&reversed.sums);
        assert_eq!(sums, FactSums::default());
        assert_eq!(FactRow { index: row.index, sums: row.sums, ..reversed.clone() }, *row);
    }
}

/// Reports: woocommerce/woocommerce#67659 (the order of the import decides), woocommerce-admin#4410 (the
/// second order is not returning).
#[tokio::test(start_paused = true)]
async fn only_the_earliest_sale_of_a_buyer_is_new() {
    for numbers in [[1, 2, 3], [3, 2, 1], [2, 3, 1]] {
        let books = Books::open().await;
        let check = async |net_sales: i64| {
            let rows = books.rows().await;
            let new = sales(&rows, |row| !row.order_keys.is_returning);
            assert_eq!([new.count, new.new_customers, new.net_sales()], [1, 1, net_sales]);
            assert_eq!(sales(&rows, |_| true).new_customers, 1);
        };
        let (placed_first, paid_first) = (books.place(5, json!({})).await, books.buy(2, json!({})).await);
        books.step(&placed_first, "pay", json!({"provider": "balance"})).await.expect(200);
        books.refund(&paid_first, one_unit()).await.expect(201);
        check(1_000).await;
        let mut imported = Vec::new();
        for number in numbers {
            imported.push((number, books.import(number, json!({})).await));
        }
        imported.sort();
        for (number, path) in imported {
            check(i64::from(number) * 100).await;
            books.bench.write(delete(&path)).await.expect(200);
        }
        check(1_000).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_guest_with_the_address_of_an_earlier_past_order_is_returning() {
    let books = Books::open().await;
    // Returns the numbers of the guests' first sales and later sales.
    let counted = async || {
        let rows = books.rows().await;
        let own = sales(&rows, |row| row.order_keys.channel != SalesChannel::Imported);
        let returning =
            sales(&rows, |row| row.order_keys.channel != SalesChannel::Imported && row.order_keys.is_returning);
        [own.new_customers, returning.count]
    };
    books.import(1, json!({"email": "Cy@example.com"})).await;
    books.import(2, json!({"email": "di@example.com", "payment_status": "UNPAID"})).await;
    books.buy_as_guest("cy@example.com").await;
    assert_eq!(counted().await, [0, 1]);
    let di = books.buy_as_guest("di@example.com").await;
    assert_eq!(counted().await, [1, 1]);

    let later_import = books.import(3, json!({"email": "di@example.com"})).await;
    assert_eq!(counted().await, [0, 2]);
    books.bench.write(delete(&later_import)).await.expect(200);
    assert_eq!(counted().await, [1, 1]);
    books.import(4, json!({"email": "di@example.com"})).await;
    books.post(&format!("customers/{di}/email"), json!({"email": "ed@example.com"})).await.expect(200);
    assert_eq!(counted().await, [1, 1]);
}

#[tokio::test]
async fn a_guest_and_a_customer_with_one_address_are_one_buyer_whichever_buys_first() {
    let books = Books::open().await;
    let guest = books.buy_as_guest("cy@example.com").await;
    let mut customer = String::new();
    for email in ["cy@example.com", "unproven@example.com", "di@example.com"] {
        let new = post("/api/v2/auth/register", json!({"email": email, "password": "a long password", "name": "Bo"}));
        customer = text(&books.bench.send(new.without("authorization")).await.expect(201)["customer"]["id"]);
        books.attempt(&books.place(1, json!({"user_id": customer})).await, "CAPTURED").await;
    }

    let id = Some(AccountId::parse_prefixed(&customer).unwrap().0);
    let operation = DocumentOperation::Perform(json!(CustomerAction::VerifyEmail).to_string());
    let verify = Command::Document(DocumentRequest { kind: Customer::KIND.number, id, if_version: None, operation });
    let deadline = tokio::time::Instant::now() + Duration::from_secs(30);
    books.bench.state.shop.submit(write_once(&books.bench.state, verify), deadline).await.unwrap();
    books.buy_as_guest("di@example.com").await;
    books.buy_as_guest("unproven@example.com").await;

    let rows = books.rows().await;
    assert_eq!(sales(&rows, |_| true).new_customers, 4);
    for buyer in [guest, customer] {
        let own = sales(&rows, |row| row.account.is_some_and(|account| account.to_string() == buyer));
        assert_eq!([own.count, own.new_customers], [2, 1]);
    }
}

#[tokio::test(start_paused = true)]
async fn an_addition_adds_units_to_the_channel_of_its_order_and_is_no_further_order() {
    let books = Books::open().await;
    let first = books.buy(1, json!({})).await;
    let added = books.step(&first, "lines:add", json!({"items": items(&[(&books.tea, 2)])})).await.json();
    books.step(&text(&added["order_no"]), "pay", json!({"provider": "balance"})).await.expect(200);

    let rows = books.rows().await;
    let sums = sales(&rows, |row| row.order_keys.channel == SalesChannel::Api);
    assert_eq!([sums.count, sums.units, sums.net_sales()], [1, 3, 3_000]);
    assert_eq!(counts(&rows, [FactKind::Placed, FactKind::Paid]), [1, 1]);
}

struct Dice(u64);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % limit
    }

    fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }
}

/// Requests a step, whether or not the order allows it.
async fn random_step(books: &Books, dice: &mut Dice, order_no: &str, skus: &[String]) {
    let (amount, to) = (money(dice.pick(&[1, 333, 1_000])), dice.pick(&["ORIGINAL", "WALLET"]));
    let provider = dice.pick(&["cash_on_delivery", "bank_transfer"]);
    let newest = async |resource: &str, field: &str| {
        let page = books.bench.send(get(&format!("/api/v2/{resource}?order_no={order_no}"))).await.expect(200);
        page["data"][0][field].as_str().map(|id| format!("{resource}/{id}"))
    };
    let own = |name: &str| Some(format!("orders/{order_no}/{name}"));
    let top = |name: &str| Some(name.to_owned());
    let of_order = |fields: Value| merge([json!({"order_no": order_no}), fields]);
    let (path, body) = match dice.below(18) {
        0 => (own("pay"), json!({"provider": "balance"})),
        1..=3 => (top("payments?wait=30s"), of_order(json!({"provider": "mock"}))),
        4 => (own("confirm-payment"), json!({"provider": provider})),
        5 => (own("confirm-payment"), json!({"provider": provider, "amount": amount, "reference": dice.0.to_string()})),
        6 => (own("lines:edit"), json!({"items": items(&[(&dice.pick(skus), 2)])})),
        7 => (own("lines:remove"), one_unit()),
        8 | 9 => (own("ship"), json!({})),
        10 => (own(dice.pick(&["cancel", "close", "release", "confirm-receipt", "confirm-refund"])), json!({})),
        11 => (top("refunds"), of_order(merge([one_unit(), json!({"to": to})]))),
        12 => (top("refunds"), of_order(dice.pick(&[json!({"amount": amount}), json!({"all": true})]))),
        13 => (newest("refunds", "id").await.map(|path| path + "/confirm"), json!({})),
        14..=16 => {
            let status = dice.pick(&["LOST", "LOST", "WON", "OPEN", "REFUNDED", "FAILED"]);
            let name = if matches!(status, "REFUNDED" | "FAILED") { "refund" } else { "dispute" };
            let report = json!({"provider_ref": name, "status": status, "amount": dice.pick(&[amount, Value::Null])});
            (newest("payments", "pay_no").await.map(|path| path + "/reversals"), report)
        }
        _ => {
            let case = json!({"type": dice.pick(&["RETURN_REFUND", "EXCHANGE"]), "reason": "Dent"});
            let opened = books.post("aftersales", of_order(merge([case, one_unit()]))).await.json();
            let Some(id) = opened["id"].as_str() else { return };
            for (name, body) in
                [("approve", json!({})), ("receive", json!({})), ("inspect", json!({"disposition": "GOOD"}))]
            {
                books.post(&format!("aftersales/{id}/{name}"), body).await;
            }
            (Some(format!("aftersales/{id}/refund")), json!({}))
        }
    };
    if let Some(path) = path {
        books.post(&path, body).await;
    }
}

/// With `AGORA_LONG=1`, there are 100 seeds.
#[tokio::test(start_paused = true)]
async fn random_steps_equal_the_ledger_wherever_the_reader_begins() {
    let seeds = if std::env::var("AGORA_LONG").is_ok_and(|value| value == "1") { 100 } else { 2 };
    for seed in 0..seeds {
        let (books, mut dice) = (Books::open().await, Dice(seed));
        books.configure("trade", json!({"prices_include_tax": seed % 2 == 0})).await;
        let skus = [books.tea.clone(), books.bench.sku("POT", 3_337, 10_000).await];
        let gifts = items(&[(&books.bench.sku("CUP", 499, 10_000).await, 1)]);
        let gift = json!({"code": "CUP", "type": "GIFT", "gifts": gifts, "min_quantity": 3});
        create(&books.bench, "/api/v2/promotions", gift).await;
        books.coupon().await;
        let by_post = books.by_post().await;
        for number in 0..16 {
            if number == 12 {
                let presale = json!({
                    "code": "PRE", "type": "PRESALE", "deposit_minor": 200, "worth_minor": 300,
                    "missed": dice.pick(&["FORFEIT_ALWAYS", "REFUND"]),
                    "balance_starts_at": Time(books.bench.state.shop.wall_ms() - 60_000), "balance_ends_at": Time(books.bench.state.shop.wall_ms() + 3_600_000),
                });
                create(&books.bench, "/api/v2/promotions", presale).await;
            }
            let lines = [(skus[0].as_str(), dice.pick(&[1, 2, 3])), (skus[1].as_str(), 1)];
            let choices = json!({
                "payment_provider": dice.pick(&["mock", "mock", "balance", "cash_on_delivery", "bank_transfer"]),
                "coupon_codes": dice.pick(&[json!([]), json!([]), json!(["CODE"])]),
            });
            let body = merge([order(&books.buyer, &lines[..=dice.below(2)]), choices, by_post.clone()]);
            let placed = books.post("orders", body).await.json();
            let Some(order_no) = placed["order_no"].as_str() else { continue };
            for _ in 0..10 {
                random_step(&books, &mut dice, order_no, &skus).await;
                // The paused clock lets the mock provider report.
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
        assert!(sales(&books.rows().await, |_| true).count > 0, "seed {seed}");
    }
}
