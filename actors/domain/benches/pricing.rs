//! Time to price one order with 50 active promotions, two full price lists, tax and shipping:
//! `cargo bench -p agora-domain`. The argument is the number of lines.

use std::sync::Arc;

use agora_domain::{
    Currency, Money, SkuId, Uid,
    catalogue::LIST_PRICES_MAX,
    pricing::{Article, ArticleFacts, Availability, Basket, PricingRules, RuleSet, price},
    quota::QuotaKey,
    shop::Rounding,
};
use divan::{Bencher, black_box};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

const PROMOTIONS: u128 = 50;
const CATEGORIES: u128 = 10;
const POST: Uid = Uid(1);

fn main() {
    divan::main();
}

/// Each promotion covers one of ten categories.
#[divan::bench(args = [1, 3, 10], sample_count = 2_000)]
fn some_promotions_apply(bencher: Bencher, lines: u128) {
    let rules = rules(|number| json!({"category_ids": [format!("cat_{}", Uid(number % CATEGORIES))]}));
    measure(bencher, &rules, lines, lines * PROMOTIONS / CATEGORIES);
}

/// The worst case: every promotion applies to every line.
#[divan::bench(args = [1, 3, 10], sample_count = 2_000)]
fn all_promotions_apply(bencher: Bencher, lines: u128) {
    measure(bencher, &rules(|_| json!({})), lines, PROMOTIONS);
}

fn measure(bencher: Bencher, rules: &PricingRules, lines: u128, applied: u128) {
    let lines = (0..lines).map(|number| (article(SkuId(Uid(number))), 3)).collect();
    let basket = Basket { shipping_method: Some(POST), ..Basket::new(Currency::CNY, lines, 0) };
    assert_eq!(price(rules, &basket, &Plenty).unwrap().bill.promotions.len() as u128, applied);
    bencher.bench(|| drop(black_box(price(rules, black_box(&basket), &Plenty))));
}

fn article(sku: SkuId) -> Article {
    let facts = ArticleFacts { categories: vec![Uid(sku.0.0 % CATEGORIES)], weight_g: 250, ..ArticleFacts::default() };
    Article { sku, own_price: Money::new(19_900, Currency::CNY), facts: Arc::new(facts), entries: Vec::new() }
}

struct Plenty;

impl Availability for Plenty {
    fn used(&self, _: QuotaKey) -> u64 {
        0
    }

    fn gift(&self, sku: SkuId, _: &[(SkuId, u32)]) -> Option<(Article, u64)> {
        Some((article(sku), u64::MAX))
    }
}

fn read<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn rules(scope: fn(u128) -> Value) -> PricingRules {
    let sku = |number| SkuId(Uid(number)).to_string();
    let mut set = RuleSet::new(Currency::CNY, Rounding::HalfEven);
    for number in 0..PROMOTIONS {
        let mut rule = match number % 9 {
            0 | 1 => json!({"type": "PERCENT", "off_bps": 100, "budget_minor": 1_000_000}),
            2 | 3 => json!({"type": "FIXED", "off_minor": 50, "each": true, "uses_per_customer_max": 5}),
            4 | 5 => json!({"type": "THRESHOLD_OFF", "tiers": [{"min_minor": 10_000, "off_minor": 100}]}),
            6 | 7 => json!({"type": "BUY_X_GET_Y", "buy_quantity": 2, "get_quantity": 1, "get_off_bps": 500}),
            _ => json!({"type": "GIFT", "gifts": [{"sku_id": sku(number), "quantity": 1}]}),
        };
        rule["code"] = format!("SALE{number}").into();
        rule["name"] = "Autumn sale".into();
        rule["currency"] = "CNY".into();
        rule["scope"] = scope(number);
        set.promotions.insert(Uid(number), read(rule));
    }
    for from in [1, 10] {
        let entry = |number| json!({"sku_id": sku(number), "min_quantity": from, "price_minor": 15_000 + number});
        let list = json!({
            "code": format!("FROM{from}"), "name": "List", "currency": "CNY", "status": "ACTIVE", "customer_levels": [],
            "agent_tiers": [], "prices": Value::from_iter((0..LIST_PRICES_MAX as u128).map(entry)),
        });
        set.price_lists.insert(Uid(from), read(list));
    }
    set.tax = read(json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]}));
    let zone = json!({"regions": ["*"], "first": 1_000, "first_fee_minor": 1_000, "step": 500, "step_fee_minor": 400});
    let template = json!({"code": "POST", "by": "WEIGHT", "currency": "CNY", "zones": [zone]});
    set.shipping_templates.insert(POST, read(template));
    let method = json!({"code": "POST", "name": "Post", "template_id": format!("stp_{POST}")});
    set.shipping_methods.insert(POST, read(method));
    PricingRules::new(set)
}
