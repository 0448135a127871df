//! Runs all worked examples.

use agora_domain::{
    AccountId, OrderId, Rejection, Uid,
    catalogue::{PriceQuery, price_candidates},
    document::DocumentBody,
    pricing::{Availability, Basket, Coupon, CouponAction, CouponUse, Priced, RejectionReason},
    time::Timestamp,
};
use serde_json::{Value, json};

use super::{
    cases::{each, of_kind, short},
    setup::{Setup, batch_id, id, merged, ms, text},
};

#[track_caller]
fn check(setup: &Setup, case: &Value, result: &Value) {
    assert_eq!(short(result), setup.resolve(&case["expect"]), "{}: {}", case["name"], case["why"]);
}

#[test]
fn unit_prices_are_as_in_the_examples() {
    for case in of_kind("price") {
        let mut input = case["input"].clone();
        input["basket"] = json!({"items": [{"sku_id": "tea", "quantity": input["quantity"]}]});
        let mut setup = Setup::new(&input["rules"]);
        let Basket { currency, lines, buyer, now_ms, .. } = setup.basket(&input);
        let (article, quantity) = &lines[0];
        let query = PriceQuery {
            sku: article.sku,
            own_price: article.own_price,
            currency,
            quantity: *quantity,
            customer_level: buyer.level.as_deref(),
            agent_tier: buyer.agent_tier.as_deref(),
            at_ms: now_ms,
        };
        let candidates = price_candidates(&query, setup.rules.price_lists.values().map(|list| &**list));
        let shown = candidates.iter().map(|one| {
            json!({
                "price_list": one.price_list, "min_quantity": one.min_quantity,
                "price": one.price.minor, "why": one.why,
            })
        });
        check(&setup, &case, &json!({"candidates": Value::from_iter(shown)}));
    }
}

#[test]
fn bills_are_as_in_the_examples() {
    for case in of_kind("quote") {
        let mut setup = Setup::new(&case["input"]["rules"]);
        let basket = Basket { is_simulation: true, ..setup.basket(&case["input"]) };
        let result = match setup.price(&basket) {
            Ok(priced) => shown(&priced),
            Err(Rejection::Coded(refusal)) => {
                let details: Value = serde_json::from_str(&refusal.details).unwrap();
                json!({"error": refusal.code, "sku_id": details["sku_id"], "reason": details["reason"]})
            }
            Err(other) => json!({"error": other.to_string()}),
        };
        check(&setup, &case, &result);
    }
}

fn shown(Priced { bill, rejected, .. }: &Priced) -> Value {
    let lines = bill.lines.iter().zip(1..).map(|(line, line_id)| {
        let discounts = line
            .discounts
            .iter()
            .map(|one| json!({"code": bill.promotions[one.promotion as usize].code, "amount": one.amount_minor}));
        json!({
            "line_id": line_id, "sku_id": line.sku.to_string(), "quantity": line.quantity, "gift": line.gift,
            "list_price": line.list_price_minor, "unit_price": line.unit_price_minor, "price_list": line.price_list,
            "total": line.total_minor, "discount": line.discount_minor(), "discounts": Value::from_iter(discounts),
            "tax_rate_ppm": line.tax_rate_ppm, "tax": line.tax_minor, "payable": line.payable_minor,
        })
    });
    let promotions = bill.promotions.iter().map(|one| {
        json!({
            "code": one.code, "type": one.kind, "coupon_code": one.coupon_code, "line_ids": one.line_ids,
            "amount": one.amount_minor, "capped": one.capped, "gift_line_ids": one.gift_line_ids, "keep": one.keep,
        })
    });
    let shipping = bill.shipping.as_ref().map(|one| {
        json!({
            "fee": one.fee_minor, "discount": one.discount_minor,
            "tax_rate_ppm": one.tax_rate_ppm, "tax": one.tax_minor, "payable": one.payable_minor,
        })
    });
    let payments = bill.presale.map(|presale| {
        let [from, until] = [presale.balance_from_ms, presale.balance_until_ms].map(Timestamp::from_ms);
        json!([
            {"kind": "DEPOSIT", "amount": presale.deposit_minor},
            {"kind": "BALANCE", "amount": presale.balance_minor, "from": from, "until": until},
        ])
    });
    json!({
        "currency": bill.currency.as_str(), "lines": Value::from_iter(lines), "shipping": shipping,
        "promotions": Value::from_iter(promotions), "rejected": rejected, "payments": payments,
        "totals": {
            "items": bill.items_minor(), "discount": bill.discount_minor(), "shipping": bill.shipping_minor(),
            "tax": bill.tax_minor(), "grand_total": bill.grand_total().minor,
        },
    })
}

#[test]
fn coupons_change_as_in_the_examples() {
    for case in of_kind("coupons") {
        let batch = merged(json!({"promotion_id": "TEN"}), &case["input"]["batch"]);
        let mut setup = Setup::new(&json!({
            "skus": [{"id": "tea", "price": 100}],
            "promotions": [{"code": "TEN", "type": "FIXED", "off_minor": 10, "needs_coupon": true}],
            "coupon_batches": [batch],
        }));
        let results = each(&case["input"]["events"]).iter().map(|event| match play(&mut setup, &batch, event) {
            Ok(at) => json!({"coupon": at + 1, "status": setup.coupons[at].1.status_at(ms(text(&event["at"])))}),
            Err(reason) => json!({"error": reason}),
        });
        let results = Value::from_iter(results);
        check(&setup, &case, &json!({"events": results}));
    }
}

/// Returns the position of the coupon that an event changes, which is also its id.
fn play(setup: &mut Setup, batch: &Value, event: &Value) -> Result<usize, RejectionReason> {
    let order = || OrderId(id(&event["order"]));
    let held = || setup.coupons.iter().position(|(_, coupon)| coupon.order_no == Some(order().number())).unwrap();
    let (at, action) = match text(&event["do"]) {
        "claim" => return claim(setup, batch_id(&batch["code"]), event),
        "cancel" => (held(), CouponAction::Unlock),
        "pay" => (held(), CouponAction::Redeem),
        "refund" => (held(), CouponAction::Return),
        _ => {
            let code = if batch["public"] == true { text(&batch["code"]) } else { &setup.coupons[0].1.code };
            let basket = json!({"items": [{"sku_id": "tea", "quantity": 1}], "coupon_codes": [code]});
            let basket =
                setup.basket(&json!({"basket": basket, "customer": {"id": event["customer"]}, "now": event["at"]}));
            let priced = setup.price(&basket).unwrap();
            let at = match priced.coupons[..] {
                [CouponUse::Stored(id)] => id.0 as usize,
                [CouponUse::Claimed { batch }] => claim(setup, batch, event).unwrap(),
                _ => return Err(priced.rejected[0].reason),
            };
            (at, CouponAction::Lock { order: order(), customer: basket.buyer.account.unwrap() })
        }
    };
    (setup.coupons[at].1, _) = setup.coupons[at].1.clone().perform(action).unwrap();
    Ok(at)
}

fn claim(setup: &mut Setup, batch_id: Uid, event: &Value) -> Result<usize, RejectionReason> {
    let (customer, now_ms) = (AccountId(id(&event["customer"])), ms(text(&event["at"])));
    let (batch, at) = (&setup.rules.batches[&batch_id], setup.coupons.len());
    batch.check_claim(batch_id, Some(customer), now_ms, |quota| setup.used(quota))?;
    for needed in batch.claim_uses(batch_id, customer) {
        *setup.used.entry(needed.quota).or_default() += needed.amount;
    }
    let code = Coupon::code_from(&batch.code, at as u128);
    setup.coupons.push((Uid(at as u128), Coupon::claimed(batch_id, batch, "TEN", code, Some(customer), now_ms)));
    Ok(at)
}
