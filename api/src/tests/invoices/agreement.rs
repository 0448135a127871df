//! Invoices, the ledger and the reports have the same figures, or name the orders in which they differ.

use std::collections::BTreeMap;

use agora_domain::{
    invoices::{Invoice, InvoiceSettings, InvoiceTrigger},
    order::{Part, PaymentMethod},
    time::DAY_MS,
};

use super::*;
use crate::tests::{reconciliations::shiftable_world, rules::check_fields};

impl Seller {
    async fn invoicing(issue_when: &str) -> Self {
        let shop = Self::start().await;
        shop.bench.offer_all_methods().await;
        shop.bench.write(settings(json!({"issue_when": issue_when}))).await.expect(200);
        shop
    }

    /// Returns the number of a paid order, and the path at which its provider reports disputes.
    pub(super) async fn pay_disputable(&self) -> (String, String) {
        let no = self.place(json!({})).await;
        let payment = post("/api/v2/payments?wait=30s", json!({"order_no": no, "provider": "mock"}));
        let path =
            format!("/api/v2/payments/{}/reversals", text(&self.bench.write(payment).await.expect(201)["pay_no"]));
        self.bench.until(&format!("/api/v2/orders/{no}"), |order| order["status"] == "PAID").await;
        (no, path)
    }

    async fn ship_disputable(&self) -> (String, String) {
        let (no, path) = self.pay_disputable().await;
        self.step(&no, "ship", json!({})).await;
        (no, path)
    }

    async fn ship_one_book(&self, no: &str) {
        let parcel = json!({"order_no": no, "carrier": "manual", "lines": [{"line_id": 1, "quantity": 1}]});
        self.bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
    }

    /// Returns the amount of the invoice that would be due on shipment, if the money were real.
    fn due_minor(&self, no: &str) -> Option<i64> {
        let view = self.bench.state.shop.read_local().unwrap();
        let mut order = view.order(OrderId::parse_number_or_id(no).unwrap()).unwrap().unwrap();
        order.parts.retain(|(_, part)| !matches!(part, Part::TestPayment(_)));
        for (_, part) in &mut order.parts {
            if let Part::Receipt(receipt) = part {
                receipt.method = PaymentMethod::Stripe;
            }
        }

        let settings =
            InvoiceSettings { enabled: true, issue_when: InvoiceTrigger::Shipped, ..InvoiceSettings::default() };
        let chargebacks = view.chargebacks(&order).unwrap();
        let version = settings.due_version(&order, &chargebacks, 0)?;
        Some(order.at_version(version).charges(&chargebacks).iter().map(|line| line.gross_minor).sum())
    }

    /// Reads the tax report when it has all earlier writes.
    async fn tax_report(&self, query: &str) -> Value {
        let index = self.bench.state.shop.read_local().unwrap().index();
        let has_all = |report: &Value| report["building"] == false && report["as_of_index"].as_u64() >= Some(index);
        self.bench.until(&format!("/api/v2/reports/tax?{query}"), has_all).await
    }

    async fn assert_all_agree(&self, papers: &[Value]) {
        self.assert_books_equal(papers).await;

        let mut left = BTreeMap::<String, [i64; 2]>::new();
        for paper in papers {
            let sign = if paper["type"] == "INVOICE" { 1 } else { -1 };
            for rate in paper["rates"].as_array().unwrap() {
                let sums = left.entry(rate["tax_rate_ppm"].to_string()).or_default();
                sums[0] += sign * rate["net_minor"].as_i64().unwrap();
                sums[1] += sign * rate["tax_minor"].as_i64().unwrap();
            }
        }
        for row in self.tax_report("dim=tax_rate").await["rows"].as_array().unwrap() {
            let sums = left.entry(text(&row["keys"][0]["id"])).or_default();
            sums[0] -= row["figures"]["taxable"]["amount"].as_i64().unwrap();
            sums[1] -= row["figures"]["tax"]["amount"].as_i64().unwrap();
        }
        assert!(left.values().all(|sums| *sums == [0, 0]), "invoiced less reported: {left:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_dispute_over_shipped_goods_leaves_the_invoice_valid() {
    let shop = Seller::invoicing("MANUAL").await;
    let (no, path) = shop.ship_disputable().await;
    let invoice = shop.issue(&no).await.expect(200);

    for status in ["LOST", "WON"] {
        shop.bench.write(post(&path, json!({"provider_ref": "dispute", "status": status}))).await.expect(200);
        assert_eq!(shop.issue(&no).await.expect(200)["id"], invoice["id"]);
        shop.assert_all_agree(&shop.papers(&no, 1).await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_dispute_between_two_parcels_credits_the_units_that_never_leave() {
    let shop = Seller::invoicing("MANUAL").await;
    let (no, path) = shop.pay_disputable().await;
    shop.issue(&no).await.expect(200);
    shop.ship_one_book(&no).await;

    shop.bench.write(post(&path, json!({"provider_ref": "dispute", "status": "LOST"}))).await.expect(200);
    let papers = shop.papers(&no, 2).await;
    assert_eq!(by_rate(&papers[1]), json!([[70_000, 70, 1_070], [190_000, 380, 2_380]]));
    assert_eq!(shop.bench.books().await["chargebacks"], 1_070 + 452);
    shop.assert_all_agree(&papers).await;

    shop.bench.write(post(&path, json!({"provider_ref": "dispute", "status": "WON"}))).await.expect(200);
    assert!(shop.bench.books().await["chargebacks"].is_null());
    assert_eq!(shop.issue(&no).await.expect(200)["id"], papers[0]["id"]);
    shop.assert_all_agree(&shop.papers(&no, 2).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_won_dispute_needs_no_document_for_units_that_were_refunded_since_the_loss() {
    for (minor, quantity) in [(2_486, 2), (2_000, 1), (2_000, 2), (1_000, 1), (333, 1)] {
        let shop = Seller::invoicing("MANUAL").await;
        let (no, path) = shop.pay_disputable().await;
        let report =
            |status: &str| post(&path, json!({"provider_ref": "dp", "status": status, "amount": money(minor)}));
        let invoice = shop.issue(&no).await.expect(200);
        shop.ship_one_book(&no).await;
        shop.bench.write(report("LOST")).await.expect(200);
        shop.refund(&no, json!({"lines": [{"line_id": 2, "quantity": quantity}]})).await;

        shop.bench.write(report("WON")).await.expect(200);
        assert_eq!(shop.issue(&no).await.expect(200)["id"], invoice["id"]);
        shop.assert_all_agree(&shop.papers(&no, 2).await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_goods_that_leave_date_the_supply() {
    let (world, clock) = shiftable_world();
    let shop = Seller::on(Bench::in_world(ApiConfig::default(), world).await).await;
    shop.bench.offer_all_methods().await;
    shop.bench.write(settings(json!({"issue_when": "MANUAL"}))).await.expect(200);
    let mut orders = Vec::new();
    for _ in 0..5 {
        let (no, path) = shop.pay_disputable().await;
        shop.ship_one_book(&no).await;
        orders.push((no, path));
    }
    let [open, refunded, held, ended, shipped] = orders.try_into().unwrap();
    let day = async |no: &str, field: &str| shop.issue(no).await.expect(200)[field].take();
    assert!(day(&open.0, "supplied_on").await.is_null());
    let first_day = text(&day(&open.0, "issued_on").await);

    clock.leap(&shop.bench, 2 * DAY_MS).await;
    shop.ship_one_book(&refunded.0).await;
    shop.step(&shipped.0, "ship", json!({})).await;

    clock.leap(&shop.bench, 2 * DAY_MS).await;
    for (path, minor) in [(&held.1, 2_486), (&ended.1, 4_972)] {
        let lost = json!({"provider_ref": "dp", "status": "LOST", "amount": money(minor)});
        shop.bench.write(post(path, lost)).await.expect(200);
    }
    shop.refund(&refunded.0, json!({"lines": [{"line_id": 2, "quantity": 2}]})).await;
    shop.refund(&held.0, json!({"lines": [{"line_id": 1, "quantity": 1}, {"line_id": 2, "quantity": 2}]})).await;

    // The days are two apart, so their order holds across a midnight.
    for (no, is_later) in [(&held.0, false), (&ended.0, false), (&refunded.0, true), (&shipped.0, true)] {
        let [supplied_on, issued_on] = [text(&day(no, "supplied_on").await), text(&day(no, "issued_on").await)];
        assert!(supplied_on < issued_on && (supplied_on > first_day) == is_later, "{no}: {supplied_on}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn units_that_are_cancelled_after_a_lost_dispute_are_credited_with_their_share_of_it() {
    let shop = Seller::invoicing("MANUAL").await;
    let (no, path) = shop.pay_disputable().await;
    let report = |status: &str| post(&path, json!({"provider_ref": "dp", "status": status, "amount": money(2_486)}));
    shop.issue(&no).await.expect(200);
    shop.ship_one_book(&no).await;
    shop.bench.write(report("LOST")).await.expect(200);

    for count in [2, 3] {
        let refund = shop.refund(&no, json!({"lines": [{"line_id": 2, "quantity": 1}]})).await;
        let papers = shop.papers(&no, count).await;
        let note = &papers[count - 1];
        assert_eq!((by_rate(note), &note["refund_id"]), (json!([[190_000, 190, 1_190]]), &refund["id"]));
        check_fields(&note["lines"][0], json!({"quantity": 1, "discount_minor": 0}));
        shop.assert_all_agree(&papers).await;
    }
    assert_eq!(shop.bench.books().await["chargebacks"], 1_070 + 226);

    shop.refund(&no, json!({"amount": money(1_070 + 226)})).await;
    shop.bench.until(&format!("/api/v2/orders/{no}"), |order| order["status"] == "REFUNDED").await;
    let papers = shop.papers(&no, 4).await;
    check_fields(&papers[3]["lines"][0], json!({"line_id": 1, "quantity": 1, "gross_minor": 1_070 + 535}));
    assert_eq!(shop.bench.books().await["chargebacks"], 535 + 226);
    shop.assert_all_agree(&papers).await;

    shop.bench.write(report("WON")).await.expect(200);
    shop.issue(&no).await.expect(200);
    assert!(shop.bench.books().await["chargebacks"].is_null());
    let papers = shop.bench.send(get(&format!("{INVOICES}?order_no={no}"))).await.expect(200);
    shop.assert_all_agree(papers["data"].as_array().unwrap()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partial_win_between_two_parcels_leaves_the_unshipped_units_unsold() {
    let shop = Seller::invoicing("MANUAL").await;
    let (no, path) = shop.pay_disputable().await;
    shop.issue(&no).await.expect(200);
    shop.ship_one_book(&no).await;
    shop.bench.write(post(&path, json!({"provider_ref": "dp", "status": "LOST"}))).await.expect(200);

    let win = json!({"provider_ref": "dp", "status": "WON", "amount": money(2_486)});
    shop.bench.write(post(&path, win)).await.expect(200);
    assert_eq!(shop.bench.books().await["chargebacks"], 535 + 226);
    shop.issue(&no).await.expect(200);
    shop.assert_all_agree(&shop.papers(&no, 2).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_who_returns_everything_around_a_partial_win_gets_all_the_money_back() {
    let shop = Seller::invoicing("MANUAL").await;
    for (shipped_lines, won_minor) in [0, 1, 2].into_iter().flat_map(|lines| [1, 333, 999].map(|won| (lines, won))) {
        let (no, path) = shop.pay_disputable().await;
        for line_id in 1..=shipped_lines {
            let parcel = json!({"order_no": no, "carrier": "manual", "lines": [{"line_id": line_id, "quantity": 2}]});
            shop.bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
        }

        for (status, minor, line_id) in [("LOST", 1_001, 2), ("WON", won_minor, 1)] {
            let report = json!({"provider_ref": "dp", "status": status, "amount": money(minor)});
            shop.bench.write(post(&path, report)).await.expect(200);
            shop.refund(&no, json!({"lines": [{"line_id": line_id, "quantity": 2}], "shipping": line_id == 1})).await;
        }

        let order = shop.bench.send(get(&format!("/api/v2/orders/{no}"))).await.expect(200);
        let returned = order["refunds"].as_array().unwrap().iter().map(|one| one["amount"]["amount"].as_i64().unwrap());
        assert_eq!(returned.sum::<i64>(), 4_972, "{shipped_lines} lines shipped, {won_minor} won");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_dispute_between_two_parcels_makes_the_invoice_of_the_first_due() {
    let shop = Seller::invoicing("SHIPPED").await;
    let (no, path) = shop.pay_disputable().await;
    shop.ship_one_book(&no).await;
    assert_eq!(shop.due_minor(&no), None);

    shop.bench.write(post(&path, json!({"provider_ref": "dispute", "status": "LOST"}))).await.expect(200);
    assert_eq!(shop.due_minor(&no), Some(1_070 + 452));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_dispute_that_ends_the_order_leaves_only_the_first_parcel_to_invoice() {
    let shop = Seller::invoicing("SHIPPED").await;
    let (no, path) = shop.pay_disputable().await;
    shop.ship_one_book(&no).await;

    for reference in ["first", "second"] {
        let report = json!({"provider_ref": reference, "status": "LOST", "amount": money(2_486)});
        shop.bench.write(post(&path, report)).await.expect(200);
    }
    assert_eq!(shop.due_minor(&no), Some(1_070 + 452));
    assert_eq!(shop.bench.books().await["chargebacks"], 1_070 + 452);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_note_leaves_the_postings_of_a_dispute_from_before_the_upgrade() {
    let shop = Seller::on(Bench::at_level(agora_domain::AUDIT_LEVEL).await).await;
    shop.bench.offer_all_methods().await;
    let (no, path) = shop.pay_disputable().await;
    shop.ship_one_book(&no).await;
    shop.bench.write(post(&path, json!({"provider_ref": "dp", "status": "LOST"}))).await.expect(200);
    let lost = shop.bench.books().await;

    shop.bench.state.shop.cluster().finish_upgrade().await.unwrap();
    shop.step(&no, "notes", json!({"text": "Called the buyer"})).await;
    assert_eq!(shop.bench.books().await, lost);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dispute_that_was_lost_before_the_upgrade_keeps_its_postings_until_it_is_won() {
    let shop = Seller::on(Bench::at_level(agora_domain::AUDIT_LEVEL).await).await;
    shop.bench.offer_all_methods().await;
    let (_, path) = shop.pay_disputable().await;
    let report = |status: &str| post(&path, json!({"provider_ref": "dp", "status": status, "amount": money(2_000)}));
    let paid = shop.bench.books().await;

    shop.bench.write(report("LOST")).await.expect(200);
    assert_eq!(shop.bench.books().await["sales_revenue"], paid["sales_revenue"]);
    shop.bench.state.shop.cluster().finish_upgrade().await.unwrap();
    assert_eq!(books::check(&shop.bench).await["status"], "MATCHED");

    shop.bench.write(report("WON")).await.expect(200);
    assert_eq!(shop.bench.books().await, paid);
}

/// Credit notes that round otherwise than their invoice: PrestaShop/PrestaShop#23821 and #16879,
/// getlago/lago-api#2643. One rate for a fee that has several: PrestaShop/PrestaShop#42163.
#[tokio::test(flavor = "multi_thread")]
async fn small_refunds_divide_the_fee_alike_in_credit_notes_and_the_report() {
    let shop = Seller::invoicing("PAID").await;
    let no = shop.buy(json!({})).await;
    for count in 2..10 {
        shop.refund(&no, json!({"amount": money(99)})).await;
        shop.assert_all_agree(&shop.papers(&no, count).await).await;
    }
    shop.refund(&no, json!({"all": true})).await;
    shop.assert_all_agree(&shop.papers(&no, 10).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_invoice_has_the_parts_of_the_fee_that_were_taxed() {
    let shop = Seller::invoicing("PAID").await;
    shop.bench.write(put("/api/v2/config/trade", json!({"prices_include_tax": false}))).await.expect(200);
    let papers = shop.papers(&shop.buy(json!({})).await, 1).await;
    // The fee of 4.52 is 2.14 at 7 % and 2.38 at 19 %.
    assert_eq!(by_rate(&papers[0]), json!([[70_000, 150 + 15, 2_290 + 229], [190_000, 452 + 45, 2_832 + 283]]));
    shop.assert_all_agree(&papers).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_gifts_have_their_own_rates_and_count_for_their_skus() {
    let shop = Seller::invoicing("PAID").await;
    let book = text(&shop.purchase["items"][0]["sku_id"]);
    let cup = shop.bench.sku("CUP", 119, 9).await;
    let gift = json!({"code": "TWO", "type": "GIFT", "gifts": items(&[(&book, 1), (&cup, 1)])});
    create(&shop.bench, "/api/v2/promotions", gift).await;
    let no = shop.buy(json!({"items": [shop.purchase["items"][1]]})).await;

    shop.refund(&no, json!({"lines": [{"line_id": 1, "quantity": 2}]})).await;
    let papers = shop.papers(&no, 2).await;
    assert_eq!(by_rate(&papers[1]), json!([[70_000, -70, -1_070], [190_000, 380 - 19, 2_380 - 119]]));
    shop.assert_all_agree(&papers).await;
    assert_eq!(shop.tax_report(&format!("sku={cup}")).await["totals"][0]["figures"]["total_sales"], money(119));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_that_keeps_only_its_fee_is_closed_and_invoiced_and_can_still_be_cancelled() {
    let shop = Seller::invoicing("SHIPPED").await;
    let no = shop.buy(json!({"items": [shop.purchase["items"][1]]})).await;
    let path = format!("/api/v2/orders/{no}");
    shop.refund(&no, json!({"lines": [{"line_id": 1, "quantity": 2}]})).await;
    assert_eq!(shop.bench.send(get(&path)).await.expect(200)["status"], "CLOSED");
    assert_eq!(shop.bench.send(get("/api/v2/reports/tasks")).await.expect(200)["to_ship"], 0);
    shop.bench.write(post(&format!("{path}/ship"), json!({}))).await.problem(409, "INVALID_TRANSITION");

    let papers = shop.papers(&no, 1).await;
    assert_eq!((by_rate(&papers[0]), &papers[0]["supplied_on"]), (json!([[190_000, 72, 452]]), &Value::Null));
    shop.assert_all_agree(&papers).await;

    shop.step(&no, "cancel", json!({})).await;
    assert_eq!(shop.bench.books().await, json!({}));
    shop.assert_all_agree(&shop.papers(&no, 2).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_tax_of_a_kept_gift_is_booked_also_for_an_order_of_release_0_7() {
    let bench = reversals::upgrading::upgrading_shop(agora_fake_providers::Brand::Stripe).await;
    bench.write(rates(190_000)).await.expect(200);
    let tea = bench.sku("TEA", 1_190, 9).await;
    let gifts = items(&[(&bench.sku("CUP", 119, 9).await, 1)]);
    create(&bench, "/api/v2/promotions", json!({"code": "CUP", "type": "GIFT", "gifts": gifts})).await;
    let buyer = bench.account(9_000).await;
    let step = async |no: &str, name: &str, body: Value| {
        bench.write(post(&format!("/api/v2/orders/{no}/{name}"), body)).await.expect(200);
    };
    let mut orders = Vec::new();
    for _ in 0..2 {
        let no = text(&bench.place(&buyer, &[(&tea, 1)]).await.expect(201)["order_no"]);
        step(&no, "pay", json!({"provider": "balance"})).await;
        step(&no, "ship", json!({})).await;
        orders.push(no);
    }
    let refund = |no: &str| post("/api/v2/refunds", json!({"order_no": no, "lines": [{"line_id": 1, "quantity": 1}]}));

    bench.write(refund(&orders[0])).await.expect(201);
    bench.state.shop.cluster().finish_upgrade().await.unwrap();
    bench.write(refund(&orders[1])).await.expect(201);
    assert_eq!(bench.books().await, json!({"sales_revenue": -219, "tax_payable": -19}));

    step(&orders[0], "confirm-receipt", json!({})).await;
    assert_eq!(bench.books().await, json!({"sales_revenue": -200, "tax_payable": -38}));
    let has_one_rate = |report: &Value| {
        let figures = &report["totals"][0]["figures"];
        figures["tax"] == money(38) && figures["taxable"] == money(200)
    };
    bench.until("/api/v2/reports/tax?from=2025-01-01&to=2054-01-01&tax_rate=190000", has_one_rate).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_tax_report_and_the_check_name_unpaid_invoices_and_uninvoiced_sales() {
    let shop = Seller::invoicing("SHIPPED").await;
    let waiting = shop.buy(json!({"items": [shop.purchase["items"][1]]})).await;
    let address = json!({"country": "CN", "name": "Ada", "line1": "Lake Road 1"});
    let unpaid = shop.place(json!({"payment_provider": "cash_on_delivery", "address": address})).await;
    shop.step(&unpaid, "ship", json!({})).await;
    shop.step(&unpaid, "close", json!({})).await;
    shop.papers(&unpaid, 1).await;

    let report = shop.tax_report("").await;
    let invoiced = &report["invoices"]["totals"][0];
    assert_eq!((&report["totals"][0]["figures"]["tax"], &invoiced["tax"]), (&money(452), &money(572)));
    for (gap, no, reason, tax) in
        [("invoiced_unpaid", &unpaid, "UNPAID", 572), ("paid_uninvoiced", &waiting, "NO_INVOICE", 452)]
    {
        rules::check_fields(&invoiced[gap], json!({"count": 1, "tax": money(tax)}));
        rules::check_fields(&invoiced[gap]["orders"][0], json!({"order_no": no, "reason": reason}));
    }
    assert_eq!(shop.tax_report("from=2020-01-01&to=2020-12-31").await["invoices"]["totals"], json!([]));

    // The waiting order is now due, and would get its invoice only with its next step.
    shop.bench.write(settings(json!({"issue_when": "PAID"}))).await.expect(200);
    let check = books::check(&shop.bench).await;
    assert_eq!(check["status"], "MATCHED");
    let open = &check["result"]["open_invoices"]["orders"];
    rules::check_fields(&open[0], json!({"rule": "INVOICE_MISSING", "found": 0, "expected": 2_832}));
    rules::check_fields(&open[1], json!({"rule": "INVOICE_UNPAID", "found": 4_972, "expected": 0}));
}

#[tokio::test(flavor = "multi_thread")]
async fn during_an_upgrade_nothing_new_is_stored_and_the_figures_agree() {
    let shop = Seller::on(Bench::at_level(agora_domain::AUDIT_LEVEL).await).await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let no = shop.buy(json!({})).await;
    for count in 2..6 {
        shop.refund(&no, json!({"amount": money(99)})).await;
        shop.assert_all_agree(&shop.papers(&no, count).await).await;
    }
    shop.refund(&no, json!({"lines": [{"line_id": 1, "quantity": 2}, {"line_id": 2, "quantity": 2}]})).await;
    let close = || post(&format!("/api/v2/orders/{no}/close"), json!({}));
    shop.bench.write(close()).await.problem(409, "INVALID_TRANSITION");

    let id = OrderId::parse_number_or_id(&no).unwrap();
    let order = shop.bench.state.shop.read_local().unwrap().order(id).unwrap().unwrap();
    assert!(order.parts.iter().all(|(_, part)| !matches!(part, Part::FeeParts(_))));
    shop.issue(&shop.place(json!({})).await).await.expect(200);
    let result = books::check(&shop.bench).await["result"].take();
    assert!(result["open_invoices"].is_null() && result["reports_compared"].is_null(), "{result}");

    shop.bench.state.shop.cluster().finish_upgrade().await.unwrap();
    assert_eq!(shop.bench.write(close()).await.expect(200)["status"], "CLOSED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dispute_that_was_credited_before_the_upgrade_is_listed_and_invoiced_again() {
    let shop = Seller::on(Bench::at_level(agora_domain::AUDIT_LEVEL).await).await;
    shop.bench.offer_all_methods().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let (no, reversals) = shop.ship_disputable().await;
    shop.issue(&no).await.expect(200);
    let lost = json!({"provider_ref": "dispute", "status": "LOST", "amount": money(2_000)});
    shop.bench.write(post(&reversals, lost)).await.expect(200);
    shop.papers(&no, 2).await;

    shop.bench.state.shop.cluster().finish_upgrade().await.unwrap();
    let result = books::check(&shop.bench).await["result"].take();
    assert_eq!(result["difference_count"], 0);
    rules::check_fields(&result["open_invoices"]["orders"][0], json!({"rule": "INVOICE_MISSING", "found": 2_972}));
    assert_eq!(shop.issue(&no).await.expect(200)["gross_minor"], 4_972);
    shop.assert_all_agree(&shop.papers(&no, 4).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_that_a_refund_overtakes_gets_its_credit_note() {
    let shop = Seller::invoicing("MANUAL").await;
    let overtaken = shop.buy(json!({})).await;
    let twin = shop.buy(json!({})).await;
    shop.issue(&twin).await.expect(200);
    for no in [&overtaken, &twin] {
        shop.refund(no, json!({"amount": money(99)})).await;
    }
    shop.papers(&twin, 2).await;

    // The job has passed both refunds. The twin's invoice is the one that a request has decided before them.
    let id = |no: &str| OrderId::parse_number_or_id(no).unwrap();
    let view = shop.bench.state.shop.read_local().unwrap();
    let first = view.document_ids::<Invoice>(Invoice::of_order(id(&twin)), None, false).next().unwrap().unwrap();
    let decided: Invoice = view.document(first).unwrap().unwrap().read().unwrap();
    let late = Invoice { order_id: id(&overtaken), number: "LATE-1".to_owned(), ..decided };

    let operation = DocumentOperation::Create(json!(late).to_string());
    let request = DocumentRequest { kind: Invoice::KIND.number, id: None, if_version: None, operation };
    let write = agora_api_base::documents::own_writes::write_once(&shop.bench.state, Command::Documents(vec![request]));
    shop.bench.state.shop.submit(write, tokio::time::Instant::now() + Duration::from_secs(30)).await.unwrap();
    assert_eq!(shop.papers(&overtaken, 2).await[1]["gross_minor"], 99);
}

#[tokio::test(start_paused = true)]
async fn the_check_names_the_orders_that_wait_for_a_stopped_invoicer() {
    let shop = Seller::on(Bench::with_paused_clock().await).await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    shop.papers(&shop.buy(json!({})).await, 1).await;
    shop.pretend_restore().await;
    shop.buy(json!({})).await;
    assert!(books::check(&shop.bench).await["result"]["open_invoices"].is_null());

    provider_bench::pass_minutes(11).await;
    assert_eq!(books::check(&shop.bench).await["result"]["open_invoices"]["orders"][0]["rule"], "INVOICE_MISSING");
}
