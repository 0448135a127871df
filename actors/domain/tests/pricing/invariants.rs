//! Properties of all bills: for 3,000 random baskets, or 120,000 with `AGORA_LONG=1`.

use std::collections::BTreeSet;

use agora_domain::{
    Rejection, Uid,
    id::PrefixedId,
    pricing::{Availability, Basket, Bill, BillLine, CouponBatch, Priced, PricingRules, PromotionType, price},
};
use serde_json::{Value, json};

use super::{random::Dice, setup::Setup};

const BASKETS_PER_SHOP: u64 = 6;

/// Names the seed when an assertion fails.
struct Seed(u64);

impl Drop for Seed {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("seed {}, rules {}", self.0, Dice::new(self.0).rules());
        }
    }
}

#[test]
fn random_baskets_satisfy_all_invariants() {
    let baskets = if std::env::var("AGORA_LONG").is_ok_and(|value| value == "1") { 120_000 } else { 3_000 };
    let (mut bills, mut types) = (0, BTreeSet::new());
    for seed in (0..baskets / BASKETS_PER_SHOP).map(Seed) {
        let mut dice = Dice::new(seed.0);
        let mut setup = Setup::new(&dice.rules());
        for _ in 0..BASKETS_PER_SHOP {
            let basket = setup.basket(&dice.input());
            let priced = match setup.price(&basket) {
                Err(Rejection::LimitExceeded { .. }) => continue,
                result => result.unwrap(),
            };
            amounts_add_up(&priced.bill);
            limits_hold(&setup, &priced);
            promotions_do_not_stack_unless_allowed(&setup, &priced.bill);
            coupons_are_explained_and_cost_nothing(&setup, &basket, &priced);
            types.extend(priced.bill.promotions.iter().map(|applied| applied.kind as usize));
            bills += 1;
        }
    }
    assert!(bills * 6 >= baskets * 5, "only {bills} of {baskets} baskets were priced");
    assert_eq!(types.len(), PromotionType::NAMES.len());
}

/// Does not rely on [`Bill::check`].
fn amounts_add_up(bill: &Bill) {
    let added = |tax| if bill.settings.prices_include_tax { 0 } else { tax };
    for line in &bill.lines {
        assert_eq!(line.total_minor - line.discount_minor() + added(line.tax_minor), line.payable_minor);
        assert!(line.payable_minor >= 0 && line.unit_price_minor <= line.list_price_minor);
    }
    let total = bill.items_minor() - bill.discount_minor() + bill.shipping_minor() + added(bill.tax_minor());
    assert_eq!(bill.grand_total().minor, total);
    let on_shipping = bill.shipping.as_ref().map_or(0, |shipping| shipping.discount_minor);
    assert_eq!(bill.promotions.iter().map(|one| one.amount_minor).sum::<i64>(), bill.discount_minor() + on_shipping);
}

fn limits_hold(setup: &Setup, Priced { bill, quota_uses, .. }: &Priced) {
    let purchased = || bill.lines.iter().filter(|line| !line.gift);
    let total: i64 = purchased().map(|line| line.total_minor).sum();
    let discount: i64 = purchased().map(BillLine::discount_minor).sum();
    assert!(i128::from(discount) * 10_000 <= i128::from(total) * i128::from(bill.settings.max_total_discount_bps));
    assert!(discount < total || total == 0 || bill.settings.allow_free_orders);
    assert!(quota_uses.iter().all(|needed| setup.used(needed.quota) + needed.amount <= needed.limit));
    for applied in bill.promotions.iter().filter(|applied| !applied.is_flash_sale) {
        let rule = &setup.rules.promotions[&applied.id];
        assert!([rule.off_max_minor, rule.budget_minor].iter().flatten().all(|max| applied.amount_minor <= *max));
    }
    let gifts = || bill.lines.iter().filter(|line| line.gift);
    for gift in gifts() {
        let units: u64 = gifts().filter(|line| line.sku == gift.sku).map(|line| u64::from(line.quantity)).sum();
        assert!(units <= setup.gift(gift.sku, &[]).unwrap().1);
    }
}

fn promotions_do_not_stack_unless_allowed(setup: &Setup, bill: &Bill) {
    for line_id in 1..=bill.lines.len() as u32 {
        let on_line = || bill.promotions.iter().filter(|applied| applied.line_ids.contains(&line_id));
        let rules = || on_line().filter_map(|applied| setup.rules.promotions.get(&applied.id));
        assert!(on_line().count() == 1 || rules().all(|rule| !rule.exclusive));
        assert!(rules().filter(|rule| rule.stack_group.is_some()).count() <= 1);
    }
}

fn coupons_are_explained_and_cost_nothing(setup: &Setup, basket: &Basket, priced: &Priced) {
    let rejected = priced.rejected.iter().filter(|rule| rule.coupon_code.is_some()).count();
    assert_eq!(priced.coupons.len() + rejected, basket.coupons.len());
    if setup.rules.promotions.values().all(|rule| !rule.goes_first)
        && let Ok(without) = setup.price(&Basket { coupons: Vec::new(), ..basket.clone() })
    {
        assert!(priced.bill.grand_total() <= without.bill.grand_total());
        assert!(priced.bill.promotions.starts_with(&without.bill.promotions));
    }
}

#[test]
fn the_order_in_which_rules_were_created_does_not_matter() {
    for seed in (0..200).map(Seed) {
        let mut dice = Dice::new(seed.0);
        let mut setup = Setup::new(&dice.rules());
        let basket = setup.basket(&dice.input());
        setup.used.clear();
        let mut reversed = setup.rules.clone();
        reversed.promotions = reversed.promotions.into_iter().map(|(id, rule)| (Uid(!id.0), rule)).collect();
        for batch in reversed.batches.values_mut() {
            *batch = CouponBatch { promotion_id: Uid(!batch.promotion_id.uid().0).into(), ..(**batch).clone() }.into();
        }
        let shown = |priced: Priced| (priced.bill.lines, priced.bill.shipping, json!(priced.rejected));
        assert_eq!(price(&PricingRules::new(reversed), &basket, &setup).map(shown), setup.price(&basket).map(shown));
    }
}

#[test]
fn buy_x_get_y_agrees_with_a_search_over_all_choices_of_units() {
    const BUY: i64 = 1;
    const GET: i64 = 2;
    for seed in 0..300 {
        let mut dice = Dice::new(seed);
        let (x, y) = (dice.up_to(3) as usize, dice.up_to(2) as usize);
        // Name, price, quantity, and the scopes as bits.
        let lines = ["a", "b", "c"].map(|name| (name, dice.up_to(9), dice.up_to(3), dice.up_to(3)));
        let units: Vec<_> = lines.iter().flat_map(|line| vec![(line.1, line.3); line.2 as usize]).collect();
        let choices = (0..1 << units.len()).filter_map(|chosen: u32| {
            let (free, paid): (Vec<usize>, Vec<usize>) = (0..units.len()).partition(|at| chosen >> at & 1 == 1);
            let count = |part: &[usize], scope| part.iter().filter(|at| units[**at].1 & scope != 0i64).count();
            let times = free.len() / y;
            let is_valid = free.len() == times * y && count(&free, GET) == free.len() && count(&paid, BUY) >= times * x;
            is_valid.then(|| (times, -free.iter().map(|at| units[*at].0).sum::<i64>()))
        });
        let outside =
            |scope: i64| lines.iter().filter(|line| line.3 & scope == 0).map(|line| line.0).collect::<Value>();
        let mut setup = Setup::new(&json!({
            "skus": lines.map(|line| json!({"id": line.0, "price": line.1})),
            "promotions": [{
                "code": "FREE", "type": "BUY_X_GET_Y", "buy_quantity": x, "get_quantity": y,
                "scope": {"except_sku_ids": outside(BUY)}, "get_scope": {"except_sku_ids": outside(GET)},
            }],
        }));
        let items = lines.map(|line| json!({"sku_id": line.0, "quantity": line.2}));
        let basket = setup.basket(&json!({"basket": {"items": items}}));
        assert_eq!(setup.price(&basket).unwrap().bill.discount_minor(), -choices.max().unwrap().1, "seed {seed}");
    }
}
