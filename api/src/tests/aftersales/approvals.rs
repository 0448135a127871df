//! Who may approve a case or a refund alone in a shop that is set up.

use super::*;
use crate::tests::audit::amount;

#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_approves_a_case_that_they_have_opened() {
    let bench = Bench::start().await;
    configure(&bench, "aftersales", json!({"auto_approve_types": ["CLAIM"]})).await;
    let (support, manager) = (bench.signed_in_as("SUPPORT").await, bench.signed_in_as("MANAGER").await);
    let owner = bench.signed_in_as("OWNER").await;
    bench.set_up().await;
    for (opener, approver) in [(&support, &manager), (&manager, &support), (&owner, &owner)] {
        let bought = Bought::shipped(&bench).await;
        let kind = if opener == approver { "RETURN_REFUND" } else { "CLAIM" };
        let opened = bench.write(with(bought.request(kind, json!({})), opener)).await.expect(201);
        assert_eq!(opened["status"], "REQUESTED");
        let approval = Case::of(&bench, &opened).request("approve");
        let offers = |case: &Value| case["allowed_actions"].as_array().unwrap().contains(&json!("approve"));
        for reader in [opener, approver] {
            let read = bench.send(with(get(&Case::of(&bench, &opened).path), reader)).await.expect(200);
            assert_eq!((offers(&opened), offers(&read)), (opener == approver, reader == approver));
        }
        if opener != approver {
            bench.write(with(approval.clone(), opener)).await.problem(403, "FOUR_EYES_REQUIRED");
        }
        bench.write(with(approval, approver)).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_approves_their_own_refund() {
    let bench = Bench::start().await;
    bench.set_up().await;
    configure(&bench, "refunds", json!({"approval_above_minor": 0})).await;
    for (role, status) in [("FINANCE", 403), ("OWNER", 200)] {
        let (person, bought) = (bench.signed_in_as(role).await, Bought::shipped(&bench).await);
        let request = post("/api/v2/refunds", json!({"order_no": bought.order_no, "amount": money(100)}));
        let refund = text(&bench.write(with(request, &person)).await.expect(201)["id"]);
        bench.write(with(post(&format!("/api/v2/refunds/{refund}/approve"), json!({})), &person)).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn support_cannot_exceed_its_daily_limit_with_many_orders() {
    let bench = Bench::in_world(ApiConfig::default(), crate::tests::reconciliations::world_at_dawn().0).await;
    configure(&bench, "aftersales", json!({"support_daily_limit_minor": 2_500})).await;
    let support = key_with(&bench, &["aftersales:write"]).await;
    let mut cases = Vec::new();
    for _ in 0..4 {
        cases.push(Bought::shipped(&bench).await.open("CLAIM", json!({})).await);
    }
    let results = join_all(cases.iter().map(|case| bench.write(with(case.request("approve"), &support)))).await;
    let refused: Vec<_> = cases.iter().zip(&results).filter(|(_, got)| got.status != 200).collect();
    assert_eq!(refused.len(), 2, "{results:?}");
    refused[0].1.problem(409, "LIMIT_EXCEEDED");
    refused[0].0.walk("approve").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_amount_in_another_currency_exceeds_the_limits() {
    let bench = Bench::start().await;
    let (bought, support) = (Bought::shipped(&bench).await, key_with(&bench, &["aftersales:write"]).await);
    let indonesia = json!({"country": "ID", "currency": "IDR", "time_zone": "Asia/Jakarta"});
    bench.write(post("/api/v2/setup", indonesia)).await.expect(200);
    configure(&bench, "refunds", json!({"approval_above_minor": 100_000_000})).await;
    let case = bought.open("CLAIM", json!({})).await;
    bench.write(with(case.request("approve"), &support)).await.problem(403, "FORBIDDEN");
    case.walk("cancel").await;
    assert_eq!(bought.refund(json!({"amount": money(1)})).await.expect(201)["status"], "REQUESTED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transfer_that_never_came_does_not_become_a_balance_without_approval() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    bench.set_up().await;
    let finance = bench.signed_in_as("FINANCE").await;
    let bought = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "bank_transfer"})).await;
    let receipt = post(&format!("{}/confirm-payment", bought.path()), json!({"provider": "bank_transfer"}));
    bench.write(with(receipt, &finance)).await.expect(200);
    let refund = post("/api/v2/refunds", json!({"order_no": bought.order_no, "all": true, "to": "WALLET"}));
    assert_eq!(bench.write(with(refund, &finance)).await.expect(201)["status"], "REQUESTED");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_do_not_refund_alone_what_they_have_recorded_as_received() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    bench.set_up().await;
    let (finance, manager) = (bench.signed_in_as("FINANCE").await, bench.signed_in_as("MANAGER").await);
    for (requester, waits) in [(&manager, false), (&finance, true)] {
        let bought = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "bank_transfer"})).await;
        let receipt = post(&format!("{}/confirm-payment", bought.path()), json!({"provider": "bank_transfer"}));
        bench.write(with(receipt, &finance)).await.expect(200);
        for path in ["/api/v2/refunds?dry_run=true", "/api/v2/refunds"] {
            let request = post(path, json!({"order_no": bought.order_no, "all": true}));
            assert_eq!(bench.write(with(request, requester)).await.expect(201)["status"] == "REQUESTED", waits);
        }
        let tasks = bench.send(get("/api/v2/reports/tasks")).await.expect(200);
        assert_eq!(tasks["refunds_to_approve"], json!(waits.then_some(1)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_that_do_not_come_back_are_in_the_audit_trail_of_money_with_their_value() {
    let bench = Bench::start().await;
    for (disposition, is_listed) in [("GOOD", false), ("LOST", true), ("DAMAGED", true)] {
        let bought = Bought::shipped(&bench).await;
        let lines = json!([{"line_id": 1, "quantity": 1, "exchange_sku_id": bought.sku}]);
        let case = bought.open("EXCHANGE", json!({"lines": lines})).await;
        case.walk("approve receive").await;
        case.step("inspect", json!({"disposition": disposition})).await.expect(200);
        let expected = is_listed.then(|| json!({"kind": disposition, "amount": money(1_000)}));
        assert_eq!(bench.latest_amounts("money").await, Vec::from_iter(expected));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_confirms_the_payout_of_a_receipt_that_they_have_recorded() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (finance, owner) = (bench.signed_in_as("FINANCE").await, bench.signed_in_as("OWNER").await);
    for (is_set_up, recorder, payer) in
        [(false, &finance, &finance), (true, &finance, &owner), (true, &owner, &owner), (true, &owner, &finance)]
    {
        configure(&bench, "refunds", json!({"four_eyes": is_set_up})).await;
        for is_cancelled in [true, false] {
            let bought = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "bank_transfer"})).await;
            let receipt = post(&format!("{}/confirm-payment", bought.path()), json!({"provider": "bank_transfer"}));
            bench.write(with(receipt, recorder)).await.expect(200);
            let path = if is_cancelled {
                bought.step("cancel", json!({})).await.expect(200);
                format!("{}/confirm-refund", bought.path())
            } else {
                format!(
                    "/api/v2/refunds/{}/confirm",
                    text(&bought.refund(json!({"all": true})).await.expect(201)["id"])
                )
            };
            if recorder == &finance && is_set_up {
                let refusal =
                    bench.write(with(post(&path, json!({})), recorder)).await.problem(409, "INVALID_TRANSITION");
                assert!(refusal.to_string().contains("another person must confirm"), "{refusal}");
            }
            bench.write(with(post(&path, json!({})), payer)).await.expect(200);
            assert_eq!(bench.latest_amounts("money").await, [json!({"kind": "PAID_BACK", "amount": money(2_000)})]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_does_not_offer_its_confirmation_to_the_person_who_recorded_the_receipt() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    bench.set_up().await;
    let (finance, owner) = (bench.signed_in_as("FINANCE").await, bench.signed_in_as("OWNER").await);
    let bought = Bought::unpaid(&bench, 1_000, json!({"payment_provider": "bank_transfer"})).await;
    let receipt = post(&format!("{}/confirm-payment", bought.path()), json!({"provider": "bank_transfer"}));
    bench.write(with(receipt, &finance)).await.expect(200);
    let path = format!("/api/v2/refunds/{}", text(&bought.refund(json!({"all": true})).await.expect(201)["id"]));
    for (reader, expected) in [(&finance, json!([[], true])), (&owner, json!([["confirm"], null]))] {
        let refund = bench.send(with(get(&path), reader)).await.expect(200);
        assert_eq!(json!([refund["allowed_actions"], refund["own_receipt"]]), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_staff_end_before_its_parcel_is_entered_shows_its_value() {
    for end in ["close", "cancel"] {
        let bench = Bench::start().await;
        let support = bench.signed_in_as("SUPPORT").await;
        bench.set_up().await;
        let case = Bought::shipped(&bench).await.open("RETURN_REFUND", json!({})).await;
        case.walk("approve").await;
        bench.write(with(case.request(end), &support)).await.expect(200);
        assert_eq!(bench.latest_amounts("money").await, [amount("NOT_REFUNDED", 1_000)], "{end}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_that_ends_without_a_refund_shows_its_value_and_keeps_its_appeal() {
    let bench = Bench::start().await;
    let support = bench.signed_in_as("SUPPORT").await;
    bench.set_up().await;
    for (steps, end) in [("approve buyer-ship", "close"), ("approve receive inspect", "reject")] {
        let case = Bought::shipped(&bench).await.open("RETURN_REFUND", json!({})).await;
        case.walk(steps).await;
        let ended = bench.write(with(case.request(end), &support)).await.expect(200);
        assert_eq!(bench.latest_amounts("money").await, [amount("NOT_REFUNDED", 1_000)], "{end}");
        if end == "reject" {
            assert_eq!(ended["allowed_actions"], json!(["appeal"]));
            bench.write(with(case.request("close"), &support)).await.problem(409, "INVALID_TRANSITION");
            case.walk("appeal reject").await;
            bench.write(with(case.request("close"), &support)).await.expect(200);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_approval_of_an_exchange_for_cheaper_goods_shows_its_refund() {
    let bench = Bench::start().await;
    let cheap = bench.sku("CHEAP", 600, 9).await;
    let lines = json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": cheap}]});
    Bought::shipped(&bench).await.open("EXCHANGE", lines).await.walk("approve").await;
    assert!(bench.latest_amounts("orders").await.contains(&amount("TO_REFUND", 400)));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_for_a_bundle_shows_the_price_of_its_components() {
    let bench = Bench::start().await;
    let (camera, set) = (bench.sku("CAMERA", 5_000, 9).await, bench.sku("SET", 1_000, 0).await);
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy"));
    let policy = policy.json(&json!({"bundle": items(&[(&camera, 2)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    let lines = json!({"lines": [{"line_id": 1, "quantity": 1, "exchange_sku_id": set}]});
    let case = Bought::shipped(&bench).await.open("EXCHANGE", lines).await;
    case.walk("approve receive inspect ship-replacement").await;
    assert_eq!(bench.latest_amounts("money").await, [amount("REPLACED", 10_000)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_above_the_limit_needs_a_second_person_and_shows_its_value() {
    let bench = Bench::start().await;
    let (manager, warehouse) = (bench.signed_in_as("MANAGER").await, bench.signed_in_as("WAREHOUSE").await);
    bench.set_up().await;
    for (limit, status) in [(1_000, 200), (999, 409)] {
        configure(&bench, "refunds", json!({"approval_above_minor": limit})).await;
        let case = Bought::shipped(&bench).await.open("EXCHANGE", json!({})).await;
        for step in ["approve", "receive"] {
            bench.write(with(case.request(step), &manager)).await.expect(200);
        }
        bench.write(with(case.request("inspect"), &manager)).await.expect(status);
        if status == 409 {
            bench.write(with(case.request("inspect"), &warehouse)).await.expect(200);
        }
        bench.write(with(case.request("ship-replacement"), &manager)).await.expect(200);
        assert_eq!(bench.latest_amounts("money").await, [amount("REPLACED", 1_000)]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_that_restocks_shows_the_worth_of_the_goods() {
    let bench = Bench::start().await;
    Bought::shipped(&bench).await.refund(json!({"lines": units(2), "restock": true})).await.expect(201);
    assert!(bench.latest_amounts("money").await.contains(&amount("RESTOCKED", 2_000)));
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_cannot_use_up_the_appeal_of_a_buyer_alone() {
    let bench = Bench::start().await;
    let (support, manager) = (bench.signed_in_as("SUPPORT").await, bench.signed_in_as("MANAGER").await);
    bench.set_up().await;
    let case = Bought::shipped(&bench).await.open("RETURN_REFUND", json!({})).await;
    for (step, status) in [("reject", 200), ("appeal", 200), ("reject", 409), ("cancel", 409)] {
        bench.write(with(case.request(step), &support)).await.expect(status);
    }
    bench.write(with(case.request("reject"), &manager)).await.expect(200);
}

async fn appealed_against<'a>(bench: &'a Bench, person: &str) -> Case<'a> {
    let case = Bought::shipped(bench).await.open("RETURN_REFUND", json!({})).await;
    bench.write(with(case.request("reject"), person)).await.expect(200);
    case.walk("appeal").await;
    case
}

#[tokio::test(flavor = "multi_thread")]
async fn an_appeal_ends_unpaid_only_after_a_second_person_has_seen_it() {
    let bench = Bench::start().await;
    let (support, manager) = (bench.signed_in_as("SUPPORT").await, bench.signed_in_as("MANAGER").await);
    let owner = bench.signed_in_as("OWNER").await;
    bench.write(with(appealed_against(&bench, &support).await.request("cancel"), &support)).await.expect(200);
    bench.set_up().await;
    bench.write(with(appealed_against(&bench, &support).await.request("cancel"), &owner)).await.expect(200);
    for (way, end, allowed) in [("", "reject", "approve"), ("approve", "close", "buyer-ship")] {
        let case = appealed_against(&bench, &support).await;
        case.walk(way).await;
        check_fields(
            &bench.send(with(get(&case.path), &support)).await.expect(200),
            json!({"allowed_actions": [allowed], "obstacles": ["OWN_REJECTION_OR_APPEAL", "APPEALED"]}),
        );
        for (step, person) in [("cancel", &support), ("cancel", &manager), (end, &support)] {
            bench.write(with(case.request(step), person)).await.problem(409, "INVALID_TRANSITION");
        }
        bench.write(with(case.request(end), &manager)).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_limit_for_exchanges_counts_goods_before_discounts_and_earlier_exchanges() {
    let bench = Bench::start().await;
    let manager = bench.signed_in_as("MANAGER").await;
    let promotion = json!({"code": "GIFT", "type": "FIXED", "off_minor": 1_900});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    bench.set_up().await;
    configure(&bench, "refunds", json!({"approval_above_minor": 1_500})).await;
    let exchange = async |bought: &Bought<'_>, is_allowed: bool| {
        let case = bought.open("EXCHANGE", json!({})).await;
        bench.write(with(case.request("approve"), &manager)).await.expect(200);
        let received = bench.write(with(case.request("receive"), &manager)).await.expect(200);
        assert_eq!(received["lines"][0]["value"], money(50));
        assert_eq!(received["allowed_actions"] == json!(["inspect"]), is_allowed);
        assert_eq!(received["obstacles"], json!((!is_allowed).then_some(["OWN_APPROVAL"])));
        bench.write(with(case.request("inspect"), &manager)).await.expect(if is_allowed { 200 } else { 409 });
        case.walk(if is_allowed { "ship-replacement" } else { "inspect ship-replacement" }).await
    };
    let bought = Bought::shipped(&bench).await;
    exchange(&bought, true).await;
    exchange(&bought, false).await;
    let bought = Bought::shipped(&bench).await;
    let first = exchange(&bought, true).await;
    assert_eq!(bench.latest_amounts("money").await, [amount("REPLACED", 1_000)]);
    exchange(&bought.replacement(&first), false).await;
}
