//! The law of honest prices: nobody has goods for less than their quote, unless staff have agreed or have a task.
//!
//! The prices are quotes from before the order, so the law shares no calculation with the shortfalls.
//! Replacements and additions have one unit, so no part of them is taken back. `cases` and `edits` have their laws.

use std::collections::BTreeMap;

use agora_domain::{
    OrderStatus,
    aftersales::{Shortfall, ShortfallStatus},
    order::{Part, RefundShares},
};

use super::*;

/// The quotes of all subsets of a basket. Gift cards are not among its lines.
#[derive(Default)]
pub(super) struct HonestPrices {
    skus: Vec<String>,
    /// The total and the SKUs of the gifts, by the units of each line.
    subsets: BTreeMap<Vec<u64>, (i64, Vec<String>)>,
    /// The price of a gift that is bought.
    gifts: BTreeMap<String, i64>,
}

impl HonestPrices {
    /// Takes the body of `POST /orders`.
    pub(super) async fn quote(bench: &Bench, order: &Value) -> Self {
        let quote =
            async |fields: Value| bench.send(post("/api/v2/quotes", merge([order.clone(), fields]))).await.expect(200);
        let basket = order["items"].as_array().unwrap();
        let mut prices = Self { skus: basket.iter().map(|line| text(&line["sku_id"])).collect(), ..Self::default() };

        let billed = quote(json!({})).await["shipping"].take();
        for units in subsets_of(basket).into_iter().skip(1) {
            let lines = basket.iter().zip(&units).filter(|(_, units)| **units > 0);
            let lines = Vec::from_iter(lines.map(|(line, units)| merge([line.clone(), json!({"quantity": units})])));
            let quoted = quote(json!({"items": lines})).await;

            let gifts = quoted["lines"].as_array().unwrap().iter().filter(|line| line["gift"] == true);
            let gifts = Vec::from_iter(gifts.map(|line| text(&line["sku_id"])));
            prices.gifts.extend(gifts.iter().map(|sku| (sku.clone(), 0)));

            // The tax of a fee follows the goods. A fee that is the same without tax stays as it was billed.
            let fee = &quoted["shipping"];
            let is_same_fee = ["fee", "discount"].iter().all(|name| fee[name] == billed[name]);
            let retaxed_minor = if is_same_fee { minor(&fee["payable"]) - minor(&billed["payable"]) } else { 0 };
            prices.subsets.insert(units, (minor(&quoted["totals"]["grand_total"]) - retaxed_minor.max(0), gifts));
        }

        for (sku, price_minor) in &mut prices.gifts {
            let bought = quote(json!({"items": items(&[(sku, 1)]), "coupon_codes": []})).await;
            *price_minor = minor(&bought["lines"][0]["payable"]);
        }
        prices
    }

    fn of_kept_goods_minor(&self, order: &Order) -> i64 {
        let mut kept = order.lines.iter().map(|line| line.sku.to_string()).zip(kept_units(order));
        let (skus, units): (Vec<_>, Vec<_>) = kept.by_ref().take(self.skus.len()).unzip();
        assert_eq!(skus, self.skus, "the order has other lines than its basket");

        let nothing = (0, Vec::new());
        let (total_minor, earned) = if units.iter().any(|units| *units > 0) { &self.subsets[&units] } else { &nothing };
        let unearned = kept.filter(|(sku, _)| !earned.contains(sku));
        let gifts = unearned.filter_map(|(sku, units)| Some(self.gifts.get(&sku)? * units as i64));
        total_minor + gifts.sum::<i64>()
    }
}

/// Returns the units of each line in every subset, the empty one first.
fn subsets_of(basket: &[Value]) -> Vec<Vec<u64>> {
    let Some((last, others)) = basket.split_last() else { return vec![Vec::new()] };
    let extend =
        |subset: Vec<u64>| (0..=last["quantity"].as_u64().unwrap()).map(move |units| [&subset[..], &[units]].concat());
    subsets_of(others).into_iter().flat_map(extend).collect()
}

/// Returns the units of each line that the buyer has or is to get. Held ones count, so tasks need the right amount.
pub(super) fn kept_units(order: &Order) -> Vec<u64> {
    let has_ended = order.status().is_cancelled();
    order.line_progress().iter().map(|line| u64::from(line.kept + if has_ended { 0 } else { line.unshipped })).collect()
}

pub(super) fn open_shortfalls(view: &ReadView, order: &Order) -> Vec<(DocumentId<Shortfall>, Shortfall)> {
    let all = documents::<Shortfall>(view, Shortfall::of_order(order.id));
    all.into_iter().filter(|(_, shortfall)| matches!(shortfall.status, ShortfallStatus::Open)).collect()
}

/// Returns the money that the shop has received or is owed for goods and shipping.
fn charged_minor(order: &Order) -> i64 {
    if order.status().is_cancelled() {
        return 0;
    }
    let due_minor = order.amount_due().map_or(0, |due| due.minor);
    order.received_minor().unwrap_or(0) + due_minor - order.refunded_minor() - cards::sold_minor(order)
}

/// Returns the money that staff have given away without units, or that a dispute has taken. That is its own task.
fn given_away_minor(view: &ReadView, order: &Order) -> i64 {
    let actors = view.actors_of(order).unwrap();
    let without_units = |shares: &RefundShares| {
        let lines = shares.lines.iter().filter(|line| line.quantity == 0 && !order.is_gift_card(line.line_id));
        let paid_out_minor = (-shares.withheld_minor).max(0);
        lines.map(|line| line.share.amount_minor).sum::<i64>() + shares.shipping.amount_minor + paid_out_minor
    };

    let by_shop = order.parts.iter().filter(|(step, _)| !actors[*step as usize - 1].is_some_and(|one| one.is_buyer()));
    let amounts = by_shop.map(|(_, part)| match part {
        Part::Refund(refund) if !order.is_undone(refund.id) => without_units(&refund.shares),
        Part::Reduction(reduction) => without_units(&reduction.shares),
        _ => 0,
    });
    amounts.sum()
}

impl RandomShop {
    /// Returns the amount by which an order is above its honest price. Each promotion rounds each line by a minor unit.
    fn margin_minor(&self, view: &ReadView, life: &Life, order: &Order) -> Result<i64, String> {
        let prices = match &life.reward {
            Some(reward) if !rewards::is_earned(view, &reward.code) => &reward.prices_without,
            _ => &life.prices,
        };
        // Units that come back after a chargeback get no refund, so their lines still count them.
        let has_goods = order.has_goods_with_buyer() || order.line_progress().iter().any(|line| line.unshipped > 0);
        let honest = if has_goods { prices.of_kept_goods_minor(order) } else { 0 };

        let charged = charged_minor(order);
        let given = given_away_minor(view, order);
        let accepted = order.accepted_minor();
        let tasks: i64 = open_shortfalls(view, order).iter().filter_map(|(_, one)| Some(one.amount?.minor)).sum();
        let rounding = order.lines.len() * order.bill().map_or(1, |bill| bill.promotions.len().max(1));
        let margin = charged + given + accepted + tasks + rounding as i64 - honest;
        if margin >= 0 {
            return Ok(margin);
        }

        let units = kept_units(order);
        let left = format!("{charged} charged, {given} given away, {accepted} accepted and {tasks} in tasks");
        Err(format!("{} keeps the units {units:?}, which cost {honest}, for {left}", order.id))
    }

    /// Returns the first violation among the lives that began with one purchase.
    pub(super) fn check_honest_prices(&self, lives: &[Life]) -> Result<(), String> {
        let view = self.rows();
        let mut spenders = Vec::new();
        let mut margins_minor = 0;
        for life in lives {
            let order = view.order(life.first).unwrap().unwrap();
            let margin_minor = self.margin_minor(&view, life, &order)?;
            rewards::check_unspent(&view, life.buyer)?;
            if order.paying_cards().next().is_some() {
                margins_minor += margin_minor;
                spenders.push(order);
            }
        }

        let orders = lives.iter().flat_map(|life| self.orders(life.first));
        let unpaid_minor: i64 = orders.map(|order| self.unpaid_card_value_minor(&view, &order, &spenders)).sum();
        if unpaid_minor > margins_minor {
            return Err(format!("{unpaid_minor} of gift cards is not paid, and only {margins_minor} is accounted for"));
        }
        Ok(())
    }
}

pub(super) fn assert_shortfall_holds(view: &ReadView, order: &Order) {
    let can_leave = OrderStatus::TO_SHIP.contains(&order.status());
    assert!(!can_leave || open_shortfalls(view, order).is_empty(), "{} can leave with an open shortfall", order.id);
}

#[test]
fn withdrawals_spent_rewards_and_disputed_cards_each_break_the_law_unless_shortfalls_are_held() {
    let scripts: [(u64, u64, &[Action]); 3] = [
        (2, 0, &[Action::Pay, Action::RevokePaidUnit]),
        (3, 0, &[Action::Pay, Action::SpendReward, Action::Cancel]),
        (1, 1, &[Action::Pay, Action::SpendCard, Action::DisputeSpentCard]),
    ];

    for is_held in [false, true] {
        runtime(true).block_on(Box::pin(async {
            let shop = RandomShop::open(paused_bench().await, 0).await;
            change(&shop.bench, Method::PATCH, "/api/v2/config/aftersales", json!({"shortfalls_held": is_held})).await;

            for (candles, cards, script) in scripts {
                let candles = vec![json!({"sku_id": shop.candle, "quantity": candles})];
                let mut lives = vec![Box::pin(shop.place("mock", candles, cards)).await];
                for action in script {
                    assert_eq!(shop.check_honest_prices(&lives), Ok(()), "before {action:?}");
                    let order = shop.orders(lives[0].first).remove(0);
                    assert!(Box::pin(shop.take(*action, &mut lives, 0, &order)).await, "{action:?} was refused");
                }

                let verdict = shop.check_honest_prices(&lives);
                assert_eq!(verdict.is_ok(), is_held, "{script:?}: {verdict:?}");
            }
        }));
    }
}
