//! Discounts that a buyer would keep by dividing a request into cases, or through a quantity price.

use super::*;

/// Returns a shipped order of four units at 1,000.
async fn four_of<'a>(bench: &'a Bench, sku: &str) -> Bought<'a> {
    let buyer = bench.account(100_000).await;
    let order_no = text(&bench.place(&buyer, &[(sku, 4)]).await.expect(201)["order_no"]);
    let bought = Bought { bench, sku: sku.to_owned(), buyer, order_no };
    bought.pay().await;
    bought.ship().await;
    bought
}

/// Returns a SKU at 1,000 in a shop that gives a discount from 2,500.
async fn discounted_sku(bench: &Bench) -> String {
    configure(bench, "aftersales", json!({"flag_cases_per_month": 100})).await;
    let rule = json!({"code": "BIG", "type": "FIXED", "off_minor": 800, "min_minor": 2_500});
    bench.write(post("/api/v2/promotions", rule)).await.expect(201);
    bench.sku("HAT", 1_000, 99).await
}

/// Returns a paid order whose shipping fee comes from a new template.
async fn by_post<'a>(bench: &'a Bench, template: Value, lines: &[(&str, u64)]) -> Bought<'a> {
    let template = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201);
    let method = json!({"code": "POST", "template_id": template["id"]});
    let method = bench.write(post("/api/v2/shipping-methods", method)).await.expect(201);
    let buyer = bench.account(100_000).await;
    let delivery = json!({"address": {"country": "CN"}, "shipping_method_id": method["id"]});
    let request = merge([order(&buyer, lines), delivery]);
    let order_no = text(&bench.write(post("/api/v2/orders", request)).await.expect(201)["order_no"]);
    let bought = Bought { bench, sku: lines[0].0.to_owned(), buyer, order_no };
    bought.pay().await;
    bought
}

async fn is_flagged(case: &Case<'_>) -> bool {
    case.read().await["flags"].as_array().unwrap().contains(&json!("THRESHOLD_LOST"))
}

fn exchange_for(sku: &str) -> Value {
    json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": sku}]})
}

#[tokio::test(flavor = "multi_thread")]
async fn cases_that_lose_a_threshold_together_are_flagged_whether_open_or_settled() {
    let bench = Bench::start().await;
    let (hat, pin) = (discounted_sku(&bench).await, bench.sku("PIN", 100, 99).await);
    for (kind, fields, steps) in [
        ("RETURN_REFUND", json!({}), "approve receive inspect refund"),
        ("REFUND_ONLY", json!({}), "approve"),
        ("CLAIM", json!({"amount": money(600)}), "approve"),
        ("EXCHANGE", exchange_for(&pin), "approve receive inspect ship-replacement"),
    ] {
        for steps in ["", steps] {
            let bought = four_of(&bench, &hat).await;
            let first = bought.open(kind, fields.clone()).await;
            first.walk(steps).await;
            assert!(!is_flagged(&first).await, "{kind} {steps}");
            let second = bought.open(kind, fields.clone()).await;
            assert_eq!(
                [is_flagged(&first).await, is_flagged(&second).await],
                [steps.is_empty(), true],
                "{kind} {steps}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn withdrawing_or_appealing_a_case_hides_no_lost_threshold() {
    let bench = Bench::start().await;
    let hat = discounted_sku(&bench).await;
    let bought = four_of(&bench, &hat).await;
    let rejected = bought.open("REFUND_ONLY", json!({})).await;
    rejected.walk("reject").await;
    let second = bought.open("RETURN_REFUND", json!({})).await;
    assert!(!is_flagged(&second).await);
    rejected.walk("appeal").await;
    assert!(is_flagged(&rejected).await && is_flagged(&second).await);

    // The buyer keeps nothing only as long as the first case is not withdrawn.
    let bought = four_of(&bench, &hat).await;
    bought.open("REFUND_ONLY", json!({"lines": units(2)})).await;
    assert!(is_flagged(&bought.open("REFUND_ONLY", json!({"lines": units(2)})).await).await);
    let bought = four_of(&bench, &hat).await;
    bought.return_one().await;
    assert!(!is_flagged(&bought.open("RETURN_REFUND", json!({"lines": units(3)})).await).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cases_of_different_replacements_count_together() {
    let bench = Bench::start().await;
    let (bought, mut replacements) = (four_of(&bench, &discounted_sku(&bench).await).await, Vec::new());
    for _ in 0..2 {
        let exchange = bought.open("EXCHANGE", json!({})).await;
        replacements.push(bought.replacement(&exchange.walk("approve receive inspect ship-replacement").await));
        assert!(!is_flagged(&exchange).await);
    }
    for (replacement, expected) in replacements.iter().zip([false, true]) {
        assert_eq!(is_flagged(&replacement.open("RETURN_REFUND", json!({})).await).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_that_exchanges_and_returns_lose_together_is_flagged() {
    let bench = Bench::start().await;
    let (hat, pin) = (bench.sku("HAT", 1_000, 99).await, bench.sku("PIN", 100, 99).await);
    let gifts = items(&[(&bench.sku("MUG", 1_500, 9).await, 1)]);
    let gift = json!({"code": "MUG", "type": "GIFT", "min_minor": 3_000, "gifts": gifts});
    bench.write(post("/api/v2/promotions", gift)).await.expect(201);
    for (kind, fields) in [("EXCHANGE", exchange_for(&pin)), ("RETURN_REFUND", json!({}))] {
        let bought = four_of(&bench, &hat).await;
        assert!(!is_flagged(&bought.open("EXCHANGE", exchange_for(&pin)).await).await);
        assert!(is_flagged(&bought.open(kind, fields).await).await, "{kind}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_below_the_quantity_of_a_price_is_flagged() {
    let bench = Bench::start().await;
    let hat = bench.sku("HAT", 1_000, 99).await;
    let list = json!({"code": "BULK", "name": "Bulk", "currency": "CNY"});
    let list = text(&bench.write(post("/api/v2/price-lists", list)).await.expect(201)["id"]);
    let price = |quantity, minor| json!({"sku_id": hat, "min_quantity": quantity, "price_minor": minor});
    let prices = ask(Method::PUT, &format!("/api/v2/price-lists/{list}/prices"))
        .json(&json!({"prices": [price(1, 900), price(3, 500)]}));
    bench.write(prices.header("if-match", "*")).await.expect(200);
    for (returned, expected) in [(1, false), (2, true), (4, false)] {
        let case = four_of(&bench, &hat).await.open("REFUND_ONLY", json!({"lines": units(returned)})).await;
        assert_eq!((is_flagged(&case).await, &case.read().await["amount"]), (expected, &money(500 * returned)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn free_shipping_and_gifts_are_lost_behind_a_sale_or_with_the_only_item_that_earns_them() {
    for (offer, price, lines) in [("PERCENT", 8_000, 2), ("FREE_SHIPPING", 1_000, 2), ("GIFT", 1_000, 1)] {
        let bench = Bench::start().await;
        let (hat, cap) = (bench.sku("HAT", price, 9).await, bench.sku("CAP", price, 9).await);
        let rule = match offer {
            "PERCENT" => json!({"off_bps": 5_000}),
            "FREE_SHIPPING" => json!({"scope": {"sku_ids": [hat]}}),
            _ => json!({"gift_is_kept": true, "gifts": items(&[(&cap, 1)])}),
        };
        bench
            .write(post("/api/v2/promotions", merge([json!({"code": "OFFER", "type": offer}), rule])))
            .await
            .expect(201);
        let zone = json!({"regions": ["*"], "first": 9, "first_fee_minor": 500, "free_over_minor": 7_000});
        let template = json!({"code": "FLAT", "by": "QUANTITY", "zones": [zone]});
        let bought = by_post(&bench, template, &[(hat.as_str(), 1), (cap.as_str(), 1)][..lines]).await;
        assert!(is_flagged(&bought.open("REFUND_ONLY", json!({})).await).await, "{offer}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_that_is_kept_alone_earns_no_free_shipping() {
    for is_promotion in [false, true] {
        for (kind, is_shipped) in [("REFUND_ONLY", false), ("RETURN_REFUND", true)] {
            let bench = Bench::start().await;
            let (tea, cup) = (bench.sku("TEA", 2_000, 9).await, bench.sku("CUP", 1_500, 9).await);
            let gift = json!({"code": "CUP", "type": "GIFT", "min_minor": 8_000, "gifts": items(&[(&cup, 1)])});
            bench.write(post("/api/v2/promotions", gift)).await.expect(201);
            let mut zone = json!({"regions": ["*"], "first": 9, "first_fee_minor": 590});
            if is_promotion {
                let free = json!({"code": "FREE", "type": "FREE_SHIPPING", "min_minor": 5_000});
                bench.write(post("/api/v2/promotions", free)).await.expect(201);
            } else {
                zone["free_over_minor"] = json!(5_000);
            }
            let template = json!({"code": "FLAT", "by": "QUANTITY", "zones": [zone]});
            let bought = by_post(&bench, template, &[(tea.as_str(), 4)]).await;
            if is_shipped {
                bought.ship().await;
            }
            let teas = bought.open(kind, json!({"lines": units(4)})).await;
            assert!(is_flagged(&teas).await, "{kind} {is_promotion}");
            teas.walk("cancel").await;
            let all = json!({"lines": [{"line_id": 1, "quantity": 4}, {"line_id": 2, "quantity": 1}]});
            assert!(!is_flagged(&bought.open(kind, all).await).await, "{kind} {is_promotion}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_free_unit_that_an_exchange_and_a_return_lose_together_is_flagged() {
    let bench = Bench::start().await;
    let (hat, pin) = (bench.sku("HAT", 1_000, 99).await, bench.sku("PIN", 100, 99).await);
    let offer = json!({
        "code": "TWO", "type": "BUY_X_GET_Y", "buy_quantity": 2, "get_quantity": 1, "allocation": "GET_LINES",
    });
    bench.write(post("/api/v2/promotions", offer)).await.expect(201);
    let bought = four_of(&bench, &hat).await;
    let exchange = bought.open("EXCHANGE", exchange_for(&pin)).await;
    assert_eq!(exchange.walk("approve receive inspect ship-replacement").await["flags"], json!([]));
    assert!(is_flagged(&bought.open("RETURN_REFUND", json!({})).await).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_that_can_be_withdrawn_hides_no_lost_threshold() {
    let bench = Bench::start().await;
    let bought = four_of(&bench, &discounted_sku(&bench).await).await;
    bought.open("CLAIM", json!({"amount": money(600)})).await;
    assert!(is_flagged(&bought.open("RETURN_REFUND", json!({"lines": units(3)})).await).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_is_flagged_unless_both_skus_have_the_price_without_a_limit() {
    for offer in ["PERCENT", "MEMBER_PRICE", "flash sale", "price list", "quantity price"] {
        let bench = Bench::start().await;
        let (small, large) = (bench.sku("S", 1_000, 99).await, bench.sku("L", 1_000, 99).await);
        let regular = bench.sku("REGULAR", 1_000, 99).await;
        let create =
            async |path: &str, body: Value| bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201);
        let prices = [&small, &large].map(|sku| json!({"sku_id": sku, "price_minor": 300}));
        match offer {
            "PERCENT" => {
                let scope = json!({"sku_ids": [small, large]});
                create("promotions", json!({"code": "SALE", "type": offer, "off_bps": 7_000, "scope": scope})).await;
            }
            "MEMBER_PRICE" => {
                create("promotions", json!({"code": "SALE", "type": offer, "prices": prices})).await;
            }
            "flash sale" => {
                for (code, price) in ["SMALL", "LARGE"].into_iter().zip(prices) {
                    create("flash-sales", merge([json!({"code": code, "quota": 50}), price])).await;
                }
            }
            _ => {
                let list = create("price-lists", json!({"code": "SALE", "name": "Sale", "currency": "CNY"})).await;
                let min_quantity = if offer == "quantity price" { 4 } else { 1 };
                let prices = prices.map(|price| merge([json!({"min_quantity": min_quantity}), price]));
                let path = format!("/api/v2/price-lists/{}/prices", text(&list["id"]));
                let request = ask(Method::PUT, &path).json(&json!({"prices": prices}));
                bench.write(request.header("if-match", "*")).await.expect(200);
            }
        }
        let bought = four_of(&bench, &small).await;
        let has_limit = matches!(offer, "flash sale" | "quantity price");
        for (sku, expected) in [(&regular, true), (&large, has_limit), (&small, false)] {
            assert_eq!(is_flagged(&bought.open("EXCHANGE", exchange_for(sku)).await).await, expected, "{offer}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_of_the_item_that_earned_a_benefit_is_flagged_if_it_leaves_the_scope() {
    for offer in ["BUY_X_GET_Y", "GIFT", "FREE_SHIPPING"] {
        let bench = Bench::start().await;
        let (small, large) = (bench.sku("S", 1_000, 9).await, bench.sku("L", 1_000, 9).await);
        let (regular, cup) = (bench.sku("REGULAR", 1_000, 9).await, bench.sku("CUP", 900, 9).await);
        let terms = match offer {
            "BUY_X_GET_Y" => json!({
                "buy_quantity": 1, "get_quantity": 1, "allocation": "GET_LINES", "get_scope": {"sku_ids": [cup]},
            }),
            "GIFT" => json!({"gifts": items(&[(&bench.sku("MUG", 600, 9).await, 1)])}),
            _ => json!({}),
        };
        let rule = json!({"code": "OFFER", "type": offer, "scope": {"sku_ids": [small, large]}});
        bench.write(post("/api/v2/promotions", merge([rule, terms]))).await.expect(201);
        let zone = json!({"regions": ["*"], "first": 9, "first_fee_minor": 500});
        let template = json!({"code": "FLAT", "by": "QUANTITY", "zones": [zone]});
        let bought = by_post(&bench, template, &[(small.as_str(), 2), (cup.as_str(), 2)]).await;
        bought.ship().await;
        for (sku, expected) in [(&large, false), (&regular, true)] {
            assert_eq!(is_flagged(&bought.open("EXCHANGE", exchange_for(sku)).await).await, expected, "{offer}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_at_the_same_list_price_refunds_nothing_and_is_not_flagged() {
    let bench = Bench::start().await;
    let (hat, cap) = (bench.sku("HAT", 1_000, 99).await, bench.sku("CAP", 400, 99).await);
    let list = json!({"code": "SALE", "name": "Sale", "currency": "CNY"});
    let list = text(&bench.write(post("/api/v2/price-lists", list)).await.expect(201)["id"]);
    let prices = [&hat, &cap].map(|sku| json!({"sku_id": sku, "price_minor": 300}));
    let prices = ask(Method::PUT, &format!("/api/v2/price-lists/{list}/prices")).json(&json!({"prices": prices}));
    bench.write(prices.header("if-match", "*")).await.expect(200);
    let case = four_of(&bench, &hat).await.open("EXCHANGE", exchange_for(&cap)).await;
    assert_eq!(case.read().await["amount"], money(0));
    assert!(!is_flagged(&case).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_exchange_for_a_dearer_item_hides_no_lost_threshold() {
    let bench = Bench::start().await;
    let (hat, pin) = (discounted_sku(&bench).await, bench.sku("PIN", 100, 99).await);
    let bought = four_of(&bench, &hat).await;
    let cheaper = bought.open("EXCHANGE", exchange_for(&pin)).await;
    let replacement = bought.replacement(&cheaper.walk("approve receive inspect ship-replacement").await);
    assert!(!is_flagged(&replacement.open("EXCHANGE", exchange_for(&hat)).await).await);
    assert!(is_flagged(&bought.open("RETURN_REFUND", json!({})).await).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn exchanges_that_would_have_raised_the_shipping_fee_are_flagged() {
    for (free_over, flags) in [(9_000, json!(["HIGHER_SHIPPING"])), (2_000, json!([]))] {
        let bench = Bench::start().await;
        let variant = |code: &str, weight_g: u32| json!({"code": code, "price": money(1_000), "on_hand": 9, "options": [code], "weight_g": weight_g});
        let variants = [variant("S", 100), variant("L", 600)];
        let product = json!({"title": "Pot", "status": "ACTIVE", "options": ["Size"], "variants": variants});
        let product = bench.write(post("/api/v2/products", product)).await.expect(201);
        let [light, heavy] = [0, 1].map(|at| text(&product["variants"][at]["sku_id"]));
        let zone = json!({
            "regions": ["*"], "first": 1_000, "first_fee_minor": 500, "step": 1_000, "step_fee_minor": 500,
            "free_over_minor": free_over,
        });
        let template = json!({"code": "KILO", "by": "WEIGHT", "zones": [zone]});
        let bought = by_post(&bench, template, &[(light.as_str(), 2)]).await;
        bought.ship().await;
        for flags in [json!([]), flags] {
            assert_eq!(bought.open("EXCHANGE", exchange_for(&heavy)).await.read().await["flags"], flags);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn exchanges_of_downloads_for_parcels_are_flagged_unless_these_are_delivered_for_free() {
    let higher = json!(["HIGHER_SHIPPING"]);
    for (served, fee_minor, is_mixed, flags) in [
        ("CN", 500, false, &higher),
        ("CN", 500, true, &higher),
        ("DE", 0, false, &higher),
        ("CN", 0, false, &json!([])),
    ] {
        let bench = Bench::start().await;
        let variant = |code: &str, is_sent: bool| json!({"code": code, "price": money(1_000), "on_hand": 9, "options": [code], "needs_shipping": is_sent});
        let variants = [variant("EBOOK", false), variant("PAPER", true)];
        let product = json!({"title": "Book", "status": "ACTIVE", "options": ["Form"], "variants": variants});
        let product = bench.write(post("/api/v2/products", product)).await.expect(201);
        let [ebook, paper] = [0, 1].map(|at| text(&product["variants"][at]["sku_id"]));
        let zone = json!({"regions": [served], "first": 1, "first_fee_minor": fee_minor, "step": 1, "step_fee_minor": fee_minor});
        let template = json!({"code": "EACH", "by": "QUANTITY", "zones": [zone]});
        let lines = [(ebook.as_str(), 1), (paper.as_str(), 1)];
        let bought = by_post(&bench, template, &lines[..=usize::from(is_mixed)]).await;
        bought.ship().await;
        let case = bought.open("EXCHANGE", exchange_for(&paper)).await;
        assert_eq!(&case.read().await["flags"], flags, "{served} {fee_minor} {is_mixed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn prices_that_change_after_an_exchange_hide_no_lost_threshold() {
    for is_fall in [true, false] {
        let bench = Bench::start().await;
        let (hat, pin) = (discounted_sku(&bench).await, bench.sku("PIN", 100, 99).await);
        let bought = four_of(&bench, &hat).await;
        bought.open("EXCHANGE", exchange_for(&pin)).await.walk("approve receive inspect ship-replacement").await;
        let (sku, minor) = if is_fall { (&hat, 100) } else { (&pin, 1_000) };
        losses::set_price(&bench, sku, minor).await;
        assert!(is_flagged(&bought.open("RETURN_REFUND", json!({})).await).await, "{is_fall}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_is_judged_by_its_threshold_at_the_sale() {
    for min_minor in [1, 3_500, 9_000] {
        let bench = Bench::start().await;
        let bought = four_of(&bench, &discounted_sku(&bench).await).await;
        change_only_rule(&bench, "promotions", json!({"min_minor": min_minor})).await;
        for expected in [false, true] {
            assert_eq!(is_flagged(&bought.open("RETURN_REFUND", json!({})).await).await, expected, "{min_minor}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn returns_are_judged_by_the_terms_of_the_sale_while_the_archive_is_down() {
    let bench = Bench::start().await;
    let bought = four_of(&bench, &discounted_sku(&bench).await).await;
    change_only_rule(&bench, "promotions", json!({"min_minor": 1})).await;
    for expected in [false, true] {
        bench.archive_feed().await.fail();
        assert_eq!(is_flagged(&bought.open("RETURN_REFUND", json!({})).await).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn free_shipping_is_judged_by_its_threshold_at_the_sale() {
    let bench = Bench::start().await;
    let hat = bench.sku("HAT", 1_000, 9).await;
    let zones = |minor: i64| json!([{"regions": ["*"], "first": 9, "first_fee_minor": 500, "free_over_minor": minor}]);
    let template = json!({"code": "FLAT", "by": "QUANTITY", "zones": zones(2_000)});
    let bought = by_post(&bench, template, &[(hat.as_str(), 3)]).await;
    change_only_rule(&bench, "shipping-templates", json!({"zones": zones(9_000)})).await;
    for expected in [false, true] {
        assert_eq!(is_flagged(&bought.open("REFUND_ONLY", json!({})).await).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quantity_price_is_judged_by_its_list_at_the_sale() {
    let bench = Bench::start().await;
    let hat = bench.sku("HAT", 1_000, 99).await;
    let list = json!({"code": "BULK", "name": "Bulk", "currency": "CNY"});
    let list = text(&bench.write(post("/api/v2/price-lists", list)).await.expect(201)["id"]);
    let set_quantity = async |quantity: u32| {
        let prices = json!({"prices": [{"sku_id": hat, "min_quantity": quantity, "price_minor": 500}]});
        let request = ask(Method::PUT, &format!("/api/v2/price-lists/{list}/prices")).json(&prices);
        bench.write(request.header("if-match", "*")).await.expect(200);
    };
    set_quantity(3).await;
    let bought = four_of(&bench, &hat).await;
    set_quantity(9).await;
    for expected in [false, true] {
        assert_eq!(is_flagged(&bought.open("RETURN_REFUND", json!({})).await).await, expected);
    }
}
