//! Commissions of priced orders: the worked examples, the steps that they leave out, and random orders.

use std::sync::Arc;

use agora_domain::{
    OrderCommand, ShippingDetails, Uid,
    agents::CommissionSettings,
    buyers::CustomerLevels,
    order::{AgentCredit, LevelAgent, LineUnits, OrderAgents, Part, PaymentMethod, RefundScope, Removal},
    pricing::{Bill, TierUse},
};
use serde_json::{Value, json};

use super::{
    cases::{each, of_kind, short},
    random::Dice,
    refunds::{Sale, random_scope, scope_of},
    setup::{Setup, id, merged, read},
};

/// Prices the basket of an example. Returns its bill and the part with its agents.
fn priced(input: &Value) -> (Bill, Part) {
    let settings: CommissionSettings = read(&input["rules"]["commission"]);
    let mut setup = Setup::new(&input["rules"]);
    let mut basket = setup.basket(input);
    basket.buyer.tier_use = settings.tier_use();
    let priced = setup.price(&basket).unwrap();
    let chain = each(&input["agents"]);
    let rates = settings.rates(chain.iter().map(|agent| (agent["inactive"] != true, agent["tier"].as_str())));
    let level =
        |(agent, rate_bps): (&Value, u32)| LevelAgent { agent: id(&agent["agent_id"]), rate_bps, commission: Uid(9) };
    let prices = Some(priced.agent_prices).filter(|prices| !prices.is_empty());
    let agents = OrderAgents {
        levels: chain.iter().zip(rates).map(level).collect(),
        credit: prices.map(|prices| AgentCredit { agent: id(&input["customer"]["id"]), commission: Uid(8), prices }),
        without_tax: settings.without_tax,
        freeze_days: settings.freeze_days,
    };
    (priced.bill, Part::Agents(Arc::new(agents)))
}

/// As in the shop, an order that no rule has affected has no bill.
fn sale(bill: &Bill, agents: Part, methods: &[PaymentMethod]) -> Sale {
    let stored = Some(bill).filter(|bill| !bill.is_plain()).map(|bill| Part::Bill(bill.clone().into()));
    Sale::with_parts(bill, stored.into_iter().chain([agents]).collect(), methods)
}

/// Returns an order of tea at 100.00, with which one agent earns 10 %.
fn tea(quantity: u32, rules: &Value, methods: &[PaymentMethod]) -> Sale {
    let rules = merged(json!({"skus": [{"id": "tea", "price": 10_000}], "commission": {}}), rules);
    let basket = json!({"items": [{"sku_id": "tea", "quantity": quantity}]});
    let (bill, agents) = priced(&json!({"rules": rules, "basket": basket, "agents": [{"agent_id": "D"}]}));
    sale(&bill, agents, methods)
}

/// Returns `earned` and `amount` of each level.
fn amounts(sale: &Sale) -> Vec<(i64, i64)> {
    sale.order.commissions().iter().map(|one| (one.earned.minor, one.amount.minor)).collect()
}

#[test]
fn commissions_are_as_in_the_examples() {
    for case in of_kind("commission") {
        let input = &case["input"];
        let (bill, agents) = priced(input);
        let mut sale = sale(&bill, agents, &[PaymentMethod::Balance]);
        let (paid, mut after) = (sale.order.commissions(), Vec::new());
        for given in each(&input["returns"]) {
            sale.refund(scope_of(given, &bill)).unwrap();
            after.push(sale.order.commissions());
        }
        let names = each(&input["agents"]).iter().map(|agent| &agent["agent_id"]).chain(input["customer"].get("id"));
        let shown = paid.iter().enumerate().map(|(at, one)| {
            let name = names.clone().find(|name| id(name) == one.agent);
            let lines = one.lines.iter().map(|line| json!({"line_id": line.line_id, "amount": line.amount.minor}));
            let amounts = if after.is_empty() {
                json!({"lines": Value::from_iter(lines), "amount": one.amount.minor})
            } else {
                json!({"after_refunds": Value::from_iter(after.iter().map(|levels| levels[at].amount.minor))})
            };
            let level =
                json!({"level": one.level, "agent_id": name, "rate_bps": one.rate_bps, "earned": one.earned.minor});
            merged(level, &amounts)
        });
        let result = json!({"commissions": Value::from_iter(shown)});
        assert_eq!(short(&result), case["expect"], "{}: {}", case["name"], case["why"]);
    }
}

#[test]
fn an_order_earns_only_once_it_is_paid_in_full() {
    assert_eq!(amounts(&tea(1, &json!({}), &[])), []);
    let presale = json!({"promotions": [{
        "code": "SOON", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 2_000,
        "balance_starts_at": "2026-04-01T00:00:00.000Z", "balance_ends_at": "2026-04-04T00:00:00.000Z",
    }]});
    assert_eq!(amounts(&tea(1, &presale, &[PaymentMethod::Balance])), []);
    assert_eq!(amounts(&tea(1, &presale, &[PaymentMethod::Balance; 2])), [(900, 900)]);
}

#[test]
fn a_cancelled_wallet_order_earns_nothing_although_it_has_no_refund() {
    let mut sale = tea(1, &json!({}), &[PaymentMethod::Balance]);
    sale.run(&OrderCommand::Cancel { reason: String::new() }).unwrap();
    assert_eq!((sale.order.refunds().count(), amounts(&sale)), (0, vec![(1_000, 0)]));
}

#[test]
fn units_that_were_removed_before_the_payment_never_earn() {
    let (mut sale, levels) = (tea(3, &json!({}), &[]), CustomerLevels::default());
    sale.run(&OrderCommand::PayOnDelivery { expected_total: None }).unwrap();
    let removal = Box::new(Removal { lines: vec![LineUnits { line_id: 1, quantity: 1 }], ..Removal::default() });
    sale.run(&OrderCommand::Remove { removal, policies: Arc::default(), levels: levels.clone() }).unwrap();
    sale.run(&OrderCommand::Pay { payment: PaymentMethod::CashOnDelivery.into(), now_ms: 0, levels }).unwrap();
    assert_eq!(amounts(&sale), [(2_000, 2_000)]);
}

/// opencart/opencart#7703: a chargeback left the commission with the affiliate.
#[test]
fn a_lost_dispute_takes_the_commission_and_a_won_one_restores_it() {
    for (amount_minor, left_minor) in [(4_000, 600), (10_000, 0)] {
        let (mut sale, refund) = (tea(1, &json!({}), &[PaymentMethod::Stripe]), Uid(50));
        let details = ShippingDetails::default();
        sale.run(&OrderCommand::Ship { details, overtimes: None, closes_plain: false }).unwrap();
        sale.run(&OrderCommand::Reverse { refund, payment: Uid(3), amount_minor, records_unsold: false }).unwrap();
        assert_eq!(amounts(&sale), [(1_000, left_minor)]);
        let new_ids = [Uid(51), Uid(52)];
        sale.run(&OrderCommand::UndoRefund { refund, lost_minor: 0, new_ids, approval_above_minor: None }).unwrap();
        assert_eq!(amounts(&sale), [(1_000, 1_000)]);
    }
}

#[test]
fn a_restock_has_the_prices_of_the_tier_and_only_the_promotions_that_name_it() {
    let mut setup = Setup::new(&json!({
        "skus": [{"id": "tea", "price": 10_000}],
        "price_lists": [{"code": "AGENTS", "agent_tiers": ["A"], "prices": [{"sku_id": "tea", "price_minor": 6_000}]}],
        "promotions": [
            {"code": "ALL", "type": "FIXED", "off_minor": 1_000},
            {"code": "TIER", "type": "FIXED", "off_minor": 100, "agent_tiers": ["A"]},
        ],
    }));
    let items = json!([{"sku_id": "tea", "quantity": 1}]);
    let mut basket = setup.basket(&json!({"basket": {"items": items}, "customer": {"id": "E", "agent_tier": "A"}}));
    for (tier_use, total_minor) in [(TierUse::Prices, 4_900), (TierUse::Credit, 8_900), (TierUse::Restock, 5_900)] {
        basket.buyer.tier_use = tier_use;
        assert_eq!(setup.price(&basket).unwrap().bill.grand_total().minor, total_minor, "{tier_use:?}");
    }
}

#[test]
fn random_refunds_never_raise_the_sum_of_commissions_above_what_is_left() {
    let mut earning = 0;
    for seed in 0..300 {
        let mut dice = Dice::new(seed);
        let mut setup = Setup::new(&dice.rules());
        let basket = setup.basket(&dice.input());
        let Ok(bill) = setup.price(&basket).map(|priced| priced.bill) else { continue };
        let prices = bill.lines.iter().filter(|line| !line.gift).map(|line| (line.sku, line.unit_price_minor / 2));
        let agents = OrderAgents {
            levels: [6_000, 4_000].map(|rate_bps| LevelAgent { agent: Uid(5), rate_bps, commission: Uid(6) }).into(),
            credit: dice.one_in(2).then(|| AgentCredit { agent: Uid(7), commission: Uid(8), prices: prices.collect() }),
            without_tax: dice.one_in(2),
            freeze_days: 7,
        };
        let parts = vec![Part::Bill(bill.clone().into()), Part::Agents(agents.into())];
        let mut sale = Sale::with_parts(&bill, parts, &[PaymentMethod::Balance; 2]);
        let paid = amounts(&sale);
        earning += usize::from(!paid.is_empty());
        for steps_left in (0..4).rev() {
            sale.refund(if steps_left == 0 { RefundScope::Rest } else { random_scope(&mut dice, &bill) }).ok();
            let now = amounts(&sale);
            assert!(now.iter().map(|one| one.0).eq(paid.iter().map(|one| one.0)), "seed {seed}");
            assert!(now.iter().all(|(earned, amount)| (0..=*earned).contains(amount)), "seed {seed}");
            assert!(now.iter().map(|one| one.1).sum::<i64>() <= sale.order.refundable_minor(), "seed {seed}");
        }
    }
    assert!(earning > 100, "only {earning} orders have earned");
}
