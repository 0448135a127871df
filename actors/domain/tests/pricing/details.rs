//! Flash sales, conflicts, and edge cases of the calculation.

use agora_domain::{
    Rejection,
    pricing::{Bill, Priced, PricingRules, conflicts},
};
use serde_json::{Value, json};

use super::setup::{Setup, merged, ms};

/// Prices two teas of 100 each. The shop also has one cup of 20, and ships within China for 10.
fn two_teas(rules: &Value, basket: &Value) -> Result<Priced, Rejection> {
    let template = json!({"by": "QUANTITY", "zones": [{"regions": ["CN"], "first": 1, "first_fee_minor": 10}]});
    let shop = json!({
        "skus": [{"id": "tea", "price": 100}, {"id": "cup", "price": 20, "available": 1}],
        "shipping_methods": [{"id": "post", "template": template}],
    });
    let mut setup = Setup::new(&merged(shop, rules));
    let basket = merged(json!({"items": [{"sku_id": "tea", "quantity": 2}]}), basket);
    let basket = setup.basket(&json!({"basket": basket, "customer": {"id": "buyer"}}));
    setup.price(&basket)
}

#[track_caller]
fn check(rules: &Value, basket: &Value, total: i64, reasons: &[&str]) -> Priced {
    let priced = two_teas(rules, basket).unwrap();
    let rejected: Vec<&str> = priced.rejected.iter().map(|rule| rule.reason.as_str()).collect();
    assert_eq!((priced.bill.grand_total().minor, &rejected[..]), (total, reasons));
    priced
}

#[test]
fn a_flash_sale_counts_units_and_checks_its_queue_last() {
    let sale = |quota, cap| {
        let limits = json!({"quota": quota, "per_user_cap": cap, "queue": true});
        json!({"flash_sales": [merged(json!({"code": "NOON", "sku_id": "tea", "price_minor": 60}), &limits)]})
    };
    check(&sale(1, 2), &json!({}), 200, &["USES_EXHAUSTED"]);
    check(&sale(5, 1), &json!({}), 200, &["CUSTOMER_LIMIT"]);
    assert_eq!(check(&sale(5, 2), &json!({}), 200, &["QUEUE_REQUIRED"]).quota_uses, []);
    let priced = check(&sale(5, 2), &json!({"admitted": ["NOON"]}), 120, &[]);
    assert!(priced.has_flash_sale);
    assert_eq!(priced.quota_uses.iter().map(|one| (one.amount, one.limit)).collect::<Vec<_>>(), [(2, 5), (2, 2)]);
}

#[test]
fn only_the_cheapest_available_flash_sale_counts_a_unit() {
    let sale = |code, price, quota| json!({"code": code, "sku_id": "tea", "price_minor": price, "quota": quota});
    let rules = json!({"flash_sales": [sale("A", 60, 9), sale("B", 50, 9), sale("C", 40, 0)]});
    assert_eq!(check(&rules, &json!({}), 100, &["USES_EXHAUSTED", "NO_EFFECT"]).quota_uses.len(), 1);
}

#[test]
fn an_unknown_tax_class_has_the_standard_rate() {
    for (class, total) in [("standrad", 220), ("exempt", 200)] {
        let rules = json!({
            "skus": [{"id": "tea", "price": 100, "tax_class": class}],
            "tax_classes": [{"code": "standard", "rates": [{"rate_ppm": 100_000}]}, {"code": "exempt"}],
            "settings": {"prices_include_tax": false},
        });
        check(&rules, &json!({}), total, &[]);
    }
}

#[test]
fn buyers_learn_nothing_of_future_sales_or_private_codes() {
    let rules = json!({
        "promotions": [
            {"code": "SOON", "type": "FIXED", "off_minor": 5, "starts_at": "2026-04-01"},
            {"code": "VIP", "type": "FIXED", "off_minor": 5, "needs_coupon": true},
        ],
        "coupon_batches": [{"code": "PRIVATE", "promotion_id": "VIP"}],
    });
    assert!(check(&rules, &json!({"coupon_codes": ["VIP", "PRIVATE"]}), 200, &["UNKNOWN"; 2]).bill.is_plain());
}

#[test]
fn rules_have_no_effect_outside_their_windows_or_without_their_coupons() {
    let setup = Setup::new(&json!({"promotions": [
        {"code": "MAY", "type": "FIXED", "off_minor": 5, "starts_at": "2026-05-01", "ends_at": "2026-05-31"},
        {"code": "VIP", "type": "FIXED", "off_minor": 5, "needs_coupon": true},
    ]}));
    let (rules, start, end) = (PricingRules::new(setup.rules), ms("2026-04-30T16:00:00Z"), ms("2026-05-31T16:00:00Z"));
    assert_eq!([start - 1, start, end - 1, end].map(|at| rules.have_no_effect_at(at)), [true, false, false, true]);
}

#[test]
fn the_code_of_a_batch_uses_the_coupon_that_expires_first() {
    let coupon =
        |code, end: Option<&str>| json!({"batch": "TEN", "customer_id": "buyer", "code": code, "ends_at": end});
    let mut rules = json!({
        "promotions": [{"code": "TEN", "type": "FIXED", "off_minor": 10, "needs_coupon": true}],
        "coupon_batches": [{"code": "TEN", "promotion_id": "TEN", "public": true}],
        "coupons": [coupon("NEVER", None), coupon("MAY", Some("2026-05-01")), coupon("PAST", Some("2026-01-01"))],
    });
    let priced = check(&rules, &json!({"coupon_codes": ["TEN", "MAY"]}), 190, &["COUPON_REPEATED"]);
    assert_eq!(priced.bill.promotions[0].coupon_code.as_deref(), Some("MAY"));
    rules["promotions"][0]["status"] = "PAUSED".into();
    check(&rules, &json!({"coupon_codes": ["TEN"]}), 200, &["INACTIVE"]);
}

#[test]
fn the_last_unit_is_the_gift_of_one_promotion_only() {
    let gift = |code, sku| json!({"code": code, "type": "GIFT", "gifts": [{"sku_id": sku, "quantity": 1}]});
    let rules = json!({"promotions": [gift("A", "cup"), gift("B", "cup"), gift("C", "missing")]});
    assert_eq!(check(&rules, &json!({}), 200, &["GIFT_OUT_OF_STOCK"; 2]).bill.lines.len(), 2);
}

#[test]
fn shipping_is_taxed_after_its_discount_and_needs_a_zone() {
    let rules = json!({
        "promotions": [{"code": "POST", "type": "FREE_SHIPPING", "off_max_minor": 4}],
        "tax_classes": [{"code": "standard", "rates": [{"rate_ppm": 500_000}]}],
        "settings": {"prices_include_tax": false},
    });
    check(&rules, &json!({"shipping_method_id": "post"}), 309, &[]);
    check(&rules, &json!({}), 300, &["NO_EFFECT"]);
    let abroad = two_teas(&rules, &json!({"shipping_method_id": "post", "address": {"country": "US"}}));
    assert_eq!(abroad.unwrap_err().to_string(), "shipping method POST does not deliver to US: choose another method");
}

#[test]
fn both_codes_of_a_chinese_region_have_the_same_fee_and_tax() {
    for (in_rules, in_address) in [("CN-54", "CN-XZ"), ("CN-XZ", "CN-54")] {
        let zones = json!([{"regions": ["*"], "first_fee_minor": 0}, {"regions": [in_rules], "first_fee_minor": 30}]);
        let rules = json!({
            "shipping_methods": [{"id": "post", "template": {"by": "QUANTITY", "zones": zones}}],
            "tax_classes": [{"code": "standard", "rates": [{"region": in_rules, "rate_ppm": 100_000}]}],
            "settings": {"prices_include_tax": false},
        });
        let address = json!({"country": "CN", "region": in_address});
        check(&rules, &json!({"shipping_method_id": "post", "address": address}), 253, &[]);
    }
}

#[test]
fn one_presale_applies_even_without_a_discount_while_its_balance_can_be_paid() {
    let presale = |code, end| {
        json!({
            "code": code, "type": "PRESALE", "deposit_minor": 150, "worth_minor": 150,
            "balance_starts_at": "2026-03-01", "balance_ends_at": end,
        })
    };
    let rules = json!({"promotions": [presale("A", "2026-04-01"), presale("B", "2026-04-01")]});
    let payments = check(&rules, &json!({}), 200, &["STACK_GROUP"]).bill.presale.unwrap();
    assert_eq!((payments.deposit_minor, payments.balance_minor), (200, 0));
    assert!(check(&json!({"promotions": [presale("A", "2026-03-02")]}), &json!({}), 200, &[]).bill.is_plain());
}

#[test]
fn a_bill_that_does_not_add_up_is_impossible() {
    let rules = json!({"promotions": [{"code": "TEN", "type": "FIXED", "off_minor": 10}]});
    let bill = check(&rules, &json!({"shipping_method_id": "post"}), 200, &[]).bill;
    let damages: [fn(&mut Bill); 7] = [
        |bill| bill.lines[0].payable_minor -= 1,
        |bill| bill.lines[0].unit_price_minor = i64::MAX,
        |bill| bill.lines[0].tax_minor = i64::MIN,
        |bill| bill.lines[0].discounts[0].promotion = 1,
        |bill| bill.promotions[0].amount_minor += 1,
        |bill| bill.promotions[0].line_ids.push(2),
        |bill| bill.shipping.as_mut().unwrap().discount_minor = 1,
    ];
    for damage in damages {
        let mut damaged = bill.clone();
        damage(&mut damaged);
        assert!(damaged.check().is_err(), "{damaged:?}");
    }
}

#[test]
fn promotions_conflict_only_if_nothing_but_their_codes_orders_them() {
    let on_food = json!({
        "code": "A", "type": "FIXED", "off_minor": 5, "stack_group": "sale", "ends_at": "2026-03-31",
        "scope": {"category_ids": ["food"]},
    });
    for (other, count) in [
        (json!({}), 1),
        (json!({"scope": {"category_ids": ["teas"]}}), 1),
        (json!({"scope": {"sku_ids": ["tea"]}}), 1),
        (json!({"scope": {"sku_ids": ["cup"]}}), 0),
        (json!({"scope": {"except_category_ids": ["food"]}}), 0),
        (json!({"priority": 1}), 0),
        (json!({"stage": "ITEM"}), 0),
        (json!({"needs_coupon": true}), 0),
        (json!({"stack_group": "sale"}), 0),
        (json!({"exclusive": true}), 0),
        (json!({"currency": "USD"}), 0),
        (json!({"status": "PAUSED"}), 0),
        (json!({"starts_at": "2026-03-31"}), 1),
        (json!({"starts_at": "2026-04-01"}), 0),
    ] {
        let setup = Setup::new(&json!({
            "skus": [{"id": "tea", "price": 1, "category_ids": ["teas"]}, {"id": "cup", "price": 1}],
            "categories": [{"id": "teas", "parent_id": "food"}],
            "promotions": [on_food, merged(json!({"code": "B", "type": "FIXED", "off_minor": 5}), &other)],
        }));
        let found = conflicts(&PricingRules::new(setup.rules.clone()), &setup, ms("2026-03-15T04:00:00Z"));
        assert_eq!(found.len(), count, "{other}");
    }
}
