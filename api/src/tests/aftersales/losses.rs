//! The report of losses: the outcome of a purchase, whatever its steps were.

use std::time::Duration;

use super::*;

const LOSSES: &str = "/api/v2/reports/losses";
const RETURN: &str = "approve receive inspect refund";

/// Reads the report when it contains all earlier writes.
async fn report(bench: &Bench, query: &str) -> Value {
    let index = bench.state.shop.read_local().unwrap().index();
    bench.until(&format!("{LOSSES}?{query}"), |report| report["as_of_index"].as_u64() >= Some(index)).await
}

fn amounts(row: &Value) -> [i64; 4] {
    ["goods", "discount", "paid", "loss"].map(|name| row[name]["amount"].as_i64().unwrap())
}

/// Returns goods, discount, paid and loss of a purchase, if it is listed.
pub(super) async fn listed(bought: &Bought<'_>) -> Option<[i64; 4]> {
    let report = report(bought.bench, "").await;
    report["data"].as_array().unwrap().iter().find(|row| row["order_no"] == bought.order_no).map(amounts)
}

async fn promote(bench: &Bench, promotion: Value) {
    bench.write(post("/api/v2/promotions", merge([json!({"code": "OFFER"}), promotion]))).await.expect(201);
}

/// Returns a paid order of one line.
async fn paid<'a>(bench: &'a Bench, sku: &str, quantity: u64) -> Bought<'a> {
    let buyer = bench.account(100_000).await;
    let order_no = text(&bench.place(&buyer, &[(sku, quantity)]).await.expect(201)["order_no"]);
    let bought = Bought { bench, sku: sku.to_owned(), buyer, order_no };
    bought.pay().await;
    bought
}

async fn shipped_with<'a>(bench: &'a Bench, fields: &Value) -> Bought<'a> {
    let bought = Bought::unpaid(bench, 1_000, fields.clone()).await;
    bought.pay().await;
    bought.ship().await;
    bought
}

async fn on_delivery(bench: &Bench) -> Bought<'_> {
    let bought = Bought::unpaid(bench, 1_000, json!({"payment_provider": "cash_on_delivery"})).await;
    bought.ship().await;
    bought
}

async fn inspected<'a>(bought: &Bought<'a>, kind: &str, lines: Value, disposition: &str) -> Case<'a> {
    let case = bought.open(kind, json!({"lines": lines})).await;
    case.walk("approve receive").await;
    case.step("inspect", json!({"disposition": disposition})).await.expect(200);
    case
}

/// Exchanges one unit of a line, and returns the shipped replacement.
async fn replace<'a>(bought: &Bought<'a>, line_id: u32, sku: &str, disposition: &str) -> Bought<'a> {
    let lines = json!([{"line_id": line_id, "quantity": 1, "exchange_sku_id": sku}]);
    let case = inspected(bought, "EXCHANGE", lines, disposition).await;
    let shown = case.read().await;
    let replacement = bought.replacement(&shown);
    if shown["surcharge"] != money(0) {
        replacement.pay().await;
    }
    case.walk("ship-replacement").await;
    replacement
}

pub(super) async fn set_price(bench: &Bench, sku: &str, minor: i64) {
    let change = ask(Method::PATCH, &format!("/api/v2/skus/{sku}")).json(&json!({"price": money(minor)}));
    bench.write(change.header("if-match", "*")).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn untouched_cancelled_and_properly_returned_orders_are_no_loss() {
    let bench = Bench::start().await;
    promote(&bench, json!({"type": "PERCENT", "off_bps": 1_000})).await;
    Bought::shipped(&bench).await;
    let cancelled = paid(&bench, &bench.sku("HAT", 1_000, 9).await, 2).await;
    cancelled.refund(json!({"all": true})).await.expect(201);
    Bought::shipped(&bench).await.refund(json!({"all": true, "restock": true})).await.expect(201);
    Bought::shipped(&bench).await.open("RETURN_REFUND", json!({"lines": units(2)})).await.walk(RETURN).await;
    for steps in ["", "reject", "approve receive inspect", "approve receive inspect reject"] {
        Bought::shipped(&bench).await.open("RETURN_REFUND", json!({})).await.walk(steps).await;
    }
    check_fields(&report(&bench, "").await, json!({"data": [], "totals": [], "complete": true, "has_more": false}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_is_lost_or_damaged_is_a_loss_once_it_is_refunded() {
    let bench = Bench::start().await;
    for disposition in ["LOST", "DAMAGED"] {
        let bought = Bought::shipped(&bench).await;
        let case = inspected(&bought, "RETURN_REFUND", units(1), disposition).await;
        assert_eq!(listed(&bought).await, None);
        case.walk("refund").await;
        assert_eq!(listed(&bought).await, Some([2_000, 0, 1_000, 1_000]));
        bought.return_one().await;
        assert_eq!(listed(&bought).await, Some([1_000, 0, 0, 1_000]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn claims_and_refunds_without_a_return_add_up() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    bought.open("CLAIM", json!({"amount": money(200)})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([2_000, 0, 1_800, 200]));
    bought.refund(json!({"amount": money(100)})).await.expect(201);
    assert_eq!(listed(&bought).await, Some([2_000, 0, 1_700, 300]));
    bought.refund(json!({"lines": units(1)})).await.expect(201);
    assert_eq!(listed(&bought).await, Some([2_000, 0, 850, 1_150]));
    bought.refund(json!({"all": true})).await.expect(201);
    assert_eq!(listed(&bought).await, Some([2_000, 0, 0, 2_000]));
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_that_a_rejection_has_sent_back_are_gone() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    inspected(&bought, "RETURN_REFUND", units(1), "GOOD").await.walk("reject").await;
    bought.open("REFUND_ONLY", json!({})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([2_000, 0, 1_000, 1_000]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_that_stays_after_its_goods_is_listed_unless_its_price_was_charged() {
    for (gift_is_kept, value_minor, expected) in [
        (true, 1, Some([300, 300, 0, 0])),
        (true, 400, Some([400, 400, 0, 0])),
        (false, 250, Some([300, 50, 250, 0])),
        (false, 300, None),
    ] {
        let bench = Bench::start().await;
        let gifts = json!([{"sku_id": bench.sku("CUP", 300, 5).await, "quantity": 1, "value_minor": value_minor}]);
        promote(&bench, json!({"type": "GIFT", "min_minor": 2_000, "gifts": gifts, "gift_is_kept": gift_is_kept}))
            .await;
        let bought = Bought::shipped(&bench).await;
        bought.open("RETURN_REFUND", json!({"lines": units(2)})).await.walk(RETURN).await;
        assert_eq!(listed(&bought).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_that_is_replaced_without_coming_back_is_a_loss() {
    let bench = Bench::start().await;
    let cup = bench.sku("CUP", 300, 5).await;
    promote(&bench, json!({"type": "GIFT", "gifts": items(&[(&cup, 1)])})).await;
    let bought = Bought::shipped(&bench).await;
    let replacement = replace(&bought, 2, &cup, "GOOD").await;
    assert_eq!(listed(&bought).await, None);
    replace(&replacement, 1, &cup, "LOST").await;
    assert_eq!(listed(&bought).await, Some([2_600, 300, 2_000, 300]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_that_stays_after_a_return_is_listed_without_a_loss() {
    let bench = Bench::start().await;
    promote(&bench, json!({"type": "FIXED", "off_minor": 800, "min_minor": 2_500})).await;
    let bought = paid(&bench, &bench.sku("HAT", 1_000, 9).await, 3).await;
    bought.ship().await;
    for expected in [Some([2_000, 534, 1_466, 0]), Some([1_000, 267, 733, 0]), None] {
        bought.return_one().await;
        assert_eq!(listed(&bought).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_that_stays_after_a_cancellation_counts_as_its_units_are_shipped() {
    let bench = Bench::start().await;
    promote(&bench, json!({"type": "FIXED", "off_minor": 800, "min_minor": 4_000})).await;
    let bought = paid(&bench, &bench.sku("HAT", 1_000, 9).await, 4).await;
    bought.refund(json!({"lines": units(1)})).await.expect(201);
    assert_eq!(listed(&bought).await, None);
    let parcel = json!({"order_no": bought.order_no, "carrier": "manual", "lines": units(2)});
    bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
    assert_eq!(listed(&bought).await, Some([2_000, 400, 1_600, 0]));
    // One of these two units was never shipped.
    bought.refund(json!({"lines": units(2), "restock": true})).await.expect(201);
    assert_eq!(listed(&bought).await, Some([1_000, 200, 800, 0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_price_of_a_larger_quantity_counts_as_a_discount() {
    let bench = Bench::start().await;
    let hat = bench.sku("HAT", 1_000, 9).await;
    let list = json!({"code": "BULK", "name": "Bulk", "currency": "CNY"});
    let list = text(&bench.write(post("/api/v2/price-lists", list)).await.expect(201)["id"]);
    let prices = json!({"prices": [{"sku_id": hat, "min_quantity": 3, "price_minor": 600}]});
    let prices = ask(Method::PUT, &format!("/api/v2/price-lists/{list}/prices")).json(&prices);
    bench.write(prices.header("if-match", "*")).await.expect(200);
    let bought = paid(&bench, &hat, 3).await;
    bought.ship().await;
    bought.refund(json!({"lines": units(2), "restock": true})).await.expect(201);
    assert_eq!(listed(&bought).await, Some([1_000, 400, 600, 0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chain_of_exchanges_is_one_purchase() {
    let bench = Bench::start().await;
    promote(&bench, json!({"type": "PERCENT", "off_bps": 5_000})).await;
    let (coat, pin) = (bench.sku("COAT", 1_500, 9).await, bench.sku("PIN", 300, 9).await);
    let bought = Bought::shipped(&bench).await;
    let dearer = replace(&bought, 1, &coat, "GOOD").await;
    assert_eq!(listed(&bought).await, Some([2_500, 1_000, 1_500, 0]));
    let cheaper = replace(&dearer, 1, &pin, "GOOD").await;
    assert_eq!(listed(&bought).await, Some([1_300, 600, 700, 0]));
    let last = replace(&cheaper, 1, &pin, "DAMAGED").await;
    assert_eq!(listed(&bought).await, Some([1_600, 600, 700, 300]));
    last.open("CLAIM", json!({})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([1_600, 600, 500, 500]));
    assert_eq!(words(&report(&bench, "").await["data"], "order_no"), bought.order_no);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacement_counts_at_the_price_that_it_had_then() {
    let bench = Bench::start().await;
    let gold = bench.sku("GOLD", 9_000, 9).await;
    let (honest, favoured) = (Bought::shipped(&bench).await, Bought::shipped(&bench).await);
    replace(&honest, 1, &gold, "GOOD").await;
    // An exchange between equal prices is free.
    set_price(&bench, &favoured.sku, 9_000).await;
    replace(&favoured, 1, &gold, "GOOD").await;
    set_price(&bench, &gold, 12_000).await;
    assert_eq!([listed(&honest).await, listed(&favoured).await], [None, Some([10_000, 0, 2_000, 8_000])]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rounding_of_an_exchanged_unit_is_no_loss() {
    let bench = Bench::start().await;
    promote(&bench, json!({"type": "FIXED", "off_minor": 800})).await;
    let bought = paid(&bench, &bench.sku("HAT", 1_000, 9).await, 3).await;
    bought.ship().await;
    assert_eq!(bought.return_one().await, money(734));
    replace(&bought, 1, &bought.sku, "GOOD").await;
    assert_eq!(listed(&bought).await, Some([2_000, 534, 1_466, 0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn cash_on_delivery_is_a_loss_only_if_neither_cash_nor_goods_arrive() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    for (disposition, expected) in [("GOOD", None), ("LOST", Some([2_000, 0, 0, 2_000]))] {
        let refused = on_delivery(&bench).await;
        let case = inspected(&refused, "RETURN_REFUND", units(2), disposition).await;
        assert_eq!((case.read().await["waived"].clone(), listed(&refused).await), (money(2_000), expected));
    }
    let collecting = on_delivery(&bench).await;
    collecting.open("RETURN_REFUND", json!({})).await.walk("approve receive inspect close").await;
    assert_eq!(listed(&collecting).await, None);

    let unpaid = on_delivery(&bench).await;
    unpaid.step("close", json!({})).await.expect(200);
    assert_eq!(listed(&unpaid).await, Some([2_000, 0, 0, 2_000]));
    for (minor, expected) in [(1_500, Some([2_000, 0, 1_500, 500])), (500, None)] {
        let cash = json!({"provider": "cash_on_delivery", "amount": money(minor)});
        unpaid.step("confirm-payment", cash).await.expect(200);
        assert_eq!(listed(&unpaid).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dispute_is_a_loss_while_it_is_lost_also_after_an_exchange() {
    let bench = Bench::start().await;
    for is_exchanged in [false, true] {
        let (bought, path) = super::reversals::paid_online(&bench).await;
        if is_exchanged {
            replace(&bought, 1, &bought.sku, "GOOD").await;
        }
        for (status, expected) in [("OPEN", None), ("LOST", Some([2_000, 0, 0, 2_000])), ("WON", None)] {
            bench.write(super::reversals::dispute(&path, status)).await.expect(200);
            assert_eq!(listed(&bought).await, expected, "{status} {is_exchanged}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chargeback_without_a_shipment_loses_what_was_refunded_before() {
    let bench = Bench::start().await;
    for (is_refunded, expected) in [(false, None), (true, Some([0, 0, -2_000, 2_000]))] {
        let (bought, path) = super::reversals::unshipped_online(&bench).await;
        if is_refunded {
            bought.step("cancel", json!({})).await.expect(200);
            bench.until(&bought.path(), |order| order["status"] == "CANCELLED").await;
        }
        bench.write(super::reversals::dispute(&path, "LOST")).await.expect(200);
        assert_eq!(listed(&bought).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tax_counts_once_and_shipping_not_at_all() {
    for (prices_include_tax, unit) in [(true, 1_000), (false, 1_130)] {
        let bench = Bench::start().await;
        configure(&bench, "trade", json!({"prices_include_tax": prices_include_tax})).await;
        let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
        bench.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
        let zone = json!({"regions": ["*"], "first": 9, "first_fee_minor": 50});
        let template = json!({"code": "FLAT", "by": "QUANTITY", "zones": [zone]});
        let template = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201);
        let method = json!({"code": "POST", "template_id": template["id"]});
        let method = bench.write(post("/api/v2/shipping-methods", method)).await.expect(201);
        let delivery = json!({"address": {"country": "CN"}, "shipping_method_id": method["id"]});
        for (refund, expected) in [
            (json!({"all": true, "restock": true}), None),
            (json!({"lines": units(2), "restock": true}), None),
            (json!({"lines": units(1), "shipping": true, "restock": true}), None),
            (json!({"lines": units(1)}), Some([2 * unit, 0, unit, unit])),
            (json!({"all": true}), Some([2 * unit, 0, 0, 2 * unit])),
        ] {
            let bought = shipped_with(&bench, &delivery).await;
            bought.refund(refund.clone()).await.expect(201);
            assert_eq!(listed(&bought).await, expected, "{refund}");
        }
        let exchanged = shipped_with(&bench, &delivery).await;
        replace(&exchanged, 1, &bench.sku("DOUBLE", 2_000, 1).await, "DAMAGED").await;
        assert_eq!(listed(&exchanged).await, Some([4 * unit, 0, 3 * unit, unit]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_counts_as_itself() {
    let bench = Bench::start().await;
    let (cup, set) = (bench.sku("CUP", 100, 10).await, bench.sku("SET", 250, 0).await);
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&json!({"bundle": items(&[(&cup, 3)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    let bought = paid(&bench, &set, 3).await;
    bought.ship().await;
    bought.return_one().await;
    for restock in [true, false] {
        bought.refund(json!({"lines": units(1), "restock": restock})).await.expect(201);
    }
    assert_eq!(listed(&bought).await, Some([250, 0, 0, 250]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_purchase_is_in_the_period_of_its_last_change_only() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    let replacement = replace(&bought, 1, &bought.sku, "LOST").await;
    let changed_at = async || text(&report(&bench, "").await["data"][0]["changed_at"]);
    let first = changed_at().await;
    tokio::time::sleep(Duration::from_millis(20)).await;
    bought.step("confirm-receipt", json!({})).await.expect(200);
    assert_eq!(changed_at().await, first);
    replacement.open("CLAIM", json!({})).await.walk("approve").await;
    let last = changed_at().await;
    assert!(last > first);
    for (period, count) in [
        (format!("from={first}&to={last}"), 0),
        (format!("from={last}"), 1),
        (format!("from={last}&to={first}"), 0),
        ("to=2020-01-31".to_owned(), 0),
    ] {
        assert_eq!(report(&bench, &period).await["data"].as_array().unwrap().len(), count, "{period}");
    }
    configure(&bench, "trade", json!({"time_zone": "Asia/Kathmandu"})).await;
    let days = json!({"from": "2020-01-01T18:15:00.000Z", "to": "2020-01-31T18:15:00.000Z"});
    check_fields(&report(&bench, "to=2020-01-31").await, days);
    bench.send(get(&format!("{LOSSES}?from=yesterday"))).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_page_has_the_totals_of_the_period_in_each_currency() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (buyer, mut expected) = (bench.account(0).await, Vec::new());
    for (currency, amount) in [("USD", 700), ("CNY", 1_000), ("CNY", 500)] {
        let sku =
            json!({"sku_code": format!("T{amount}"), "name": "Tea", "price": {"amount": amount, "currency": currency}});
        let sku = text(&bench.write(post("/api/v2/skus", sku)).await.expect(201)["id"]);
        bench.receive(&[(&sku, 1)]).await.expect(200);
        let order_no = text(&bench.place(&buyer, &[(&sku, 1)]).await.expect(201)["order_no"]);
        let bought = Bought { bench: &bench, sku, buyer: buyer.clone(), order_no };
        bought.step("confirm-payment", json!({"provider": "bank_transfer"})).await.expect(200);
        bought.ship().await;
        bought.refund(json!({"all": true})).await.expect(201);
        expected.insert(0, bought.order_no);
    }
    let first = report(&bench, "limit=2").await;
    let cursor = text(&first["next_cursor"]);
    let second = report(&bench, &format!("limit=2&cursor={cursor}")).await;
    assert_eq!([&first, &second].map(|page| words(&page["data"], "order_no")).join(" "), expected.join(" "));
    check_fields(&second, json!({"has_more": false, "next_cursor": null, "totals": first["totals"]}));
    let [yuan, dollars] = [&first["totals"][0], &first["totals"][1]];
    check_fields(yuan, json!({"currency": "CNY", "purchases": 2, "with_loss": 2, "loss": money(1_500)}));
    check_fields(dollars, json!({"purchases": 1, "loss": {"amount": 700, "currency": "USD"}}));
    bench.send(get(&format!("{LOSSES}?from=2020-01-01&cursor={cursor}"))).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn losses_need_the_permission_for_payments_and_names_that_for_customers() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    bought.refund(json!({"amount": money(1)})).await.expect(201);
    check_fields(&report(&bench, "").await["data"][0], json!({"customer_id": bought.buyer, "customer_name": "Ada"}));
    let read = async |permission: &str| bench.send(with(get(LOSSES), &key_with(&bench, &[permission]).await)).await;
    read("orders:read").await.problem(403, "FORBIDDEN");
    let row = read("payments:read").await.expect(200)["data"][0].take();
    assert_eq!((amounts(&row), row.get("customer_name")), ([2_000, 0, 1_999, 1], None));
    bench.send(get(LOSSES).without("authorization")).await.expect(401);
}

#[tokio::test(flavor = "multi_thread")]
async fn money_that_was_withheld_for_a_gift_hides_no_later_loss() {
    let bench = Bench::start().await;
    let gifts = items(&[(&bench.sku("CUP", 300, 9).await, 1)]);
    promote(&bench, json!({"type": "GIFT", "min_minor": 2_000, "gifts": gifts})).await;
    let bought = Bought::shipped(&bench).await;
    assert_eq!((bought.return_one().await, listed(&bought).await), (money(700), None));
    bought.open("CLAIM", json!({"amount": money(200)})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([1_300, 0, 1_100, 200]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_that_is_claimed_before_or_after_its_goods_go_back_is_a_loss() {
    let bench = Bench::start().await;
    let gifts = items(&[(&bench.sku("CUP", 300, 9).await, 1)]);
    promote(&bench, json!({"type": "GIFT", "min_minor": 2_000, "gifts": gifts})).await;
    let gift = json!({"line_id": 2, "quantity": 1});
    let bought = Bought::shipped(&bench).await;
    bought.return_one().await;
    bought.open("REFUND_ONLY", json!({"lines": [gift]})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([1_300, 0, 1_000, 300]));

    let bought = Bought::shipped(&bench).await;
    bought.open("REFUND_ONLY", json!({"lines": [units(1)[0], gift]})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([2_300, 300, 1_000, 1_000]));
    bought.return_one().await;
    assert_eq!(listed(&bought).await, Some([1_300, 0, 0, 1_300]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_that_an_exchange_moves_to_another_sku_is_listed() {
    let bench = Bench::start().await;
    let (old, new) = (bench.sku("OLD", 1_000, 9).await, bench.sku("NEW", 1_000, 9).await);
    promote(&bench, json!({"type": "PERCENT", "off_bps": 7_000, "scope": {"sku_ids": [old]}})).await;
    for (sku, expected) in [(&old, None), (&new, Some([1_000, 700, 300, 0]))] {
        let bought = paid(&bench, &old, 1).await;
        bought.ship().await;
        replace(&bought, 1, sku, "GOOD").await;
        assert_eq!(listed(&bought).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_free_exchange_after_a_fall_of_prices_keeps_the_price_that_was_paid() {
    let bench = Bench::start().await;
    let bought = Bought::shipped(&bench).await;
    set_price(&bench, &bought.sku, 500).await;
    let twin = replace(&bought, 1, &bench.sku("TWIN", 500, 9).await, "GOOD").await;
    let last = replace(&twin, 1, &bench.sku("USUAL", 1_000, 9).await, "GOOD").await;
    assert_eq!((bench.books().await, listed(&bought).await), (json!({"sales_revenue": -2_000}), None));
    last.open("CLAIM", json!({"amount": money(400)})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([2_000, 0, 1_600, 400]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_fall_before_the_approval_of_an_exchange_hides_no_claim() {
    let bench = Bench::start().await;
    let (bought, cap) = (Bought::shipped(&bench).await, bench.sku("CAP", 900, 9).await);
    let case = bought.open("EXCHANGE", json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": cap}]})).await;
    set_price(&bench, &cap, 400).await;
    let replacement = bought.replacement(&case.walk("approve receive inspect ship-replacement").await);
    assert_eq!(listed(&bought).await, None);
    replacement.open("CLAIM", json!({"amount": money(400)})).await.walk("approve").await;
    assert_eq!(listed(&bought).await, Some([1_900, 0, 1_500, 400]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_that_replaces_another_sku_is_worth_its_components() {
    let bench = Bench::start().await;
    let (gold, set) = (bench.sku("GOLD", 3_000, 10).await, bench.sku("SET", 1_000, 0).await);
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&json!({"bundle": items(&[(&gold, 3)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    let bought = Bought::shipped(&bench).await;
    let bundle = replace(&bought, 1, &set, "GOOD").await;
    set_price(&bench, &gold, 1).await;
    assert_eq!(listed(&bought).await, Some([10_000, 8_000, 2_000, 0]));
    replace(&bundle, 1, &bought.sku, "LOST").await;
    assert_eq!(listed(&bought).await, Some([11_000, 0, 2_000, 9_000]));
}
