//! The law of undone imports: no unit is for sale that does not exist, and no card pays an imported balance.
//!
//! The shop has a real clock, because imports need threads.

use super::*;

/// Number of orders, cancellations and receipts after the undo.
const STEPS: usize = 8;
const CARD_CODE: &str = "AAAA-BBBB-1111";

pub(super) async fn sell_and_undo(seed: u64) {
    let dice = Dice(Cell::new(seed));
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let buyer = bench.account(0).await;
    let mut real_units = 1 + dice.below(10) as u64;
    let tea = bench.sku("TEA", 1_000, real_units).await;
    let cup = bench.sku("CUP", 500, 2).await;
    let place = async |sku: &str, units: usize| {
        let placed = attempt(&bench, SHOP_KEY, "orders", order(&buyer, &[(sku, units as u64)])).await;
        placed.map(|order| text(&order["order_no"]))
    };
    let pay_by_card = async || {
        let path = format!("orders/{}/gift-cards", place(&cup, 1).await.unwrap());
        attempt(&bench, SHOP_KEY, &path, json!({"code": CARD_CODE})).await
    };

    let cards = bench.import("", format!("Gift card code,Balance,Currency\n{CARD_CODE},2500.00,CNY\n")).await;
    pay_by_card().await.unwrap();
    bench.undo(&imports::path(&cards)).await;
    assert_eq!(pay_by_card().await, None, "a card pays after the undo of its import");

    let stock = bench.import("?mode=changes", "SKU,Stock\nTEA,100\n").await;
    let mut orders = Vec::new();
    for _ in 0..3 {
        orders.extend(place(&tea, 5 + dice.below(10)).await);
    }
    bench.undo(&imports::path(&stock)).await;

    // The first step is a cancellation, which frees units that do not exist.
    for step in (0..STEPS).map(|number| dice.below(3).min(number)) {
        match step {
            0 if !orders.is_empty() => {
                let number = orders.remove(dice.below(orders.len()));
                attempt(&bench, SHOP_KEY, &format!("orders/{number}/cancel"), json!({})).await.unwrap();
            }
            1 => {
                let units = 1 + dice.below(5) as u64;
                bench.receive(&[(&tea, units)]).await.expect(200);
                real_units += units;
            }
            _ => orders.extend(place(&tea, 1 + dice.below(5)).await),
        }

        let (_, reserved, available) = bench.stock(&tea).await;
        assert!(available <= real_units.saturating_sub(reserved), "{available} for sale, {real_units} exist");
        bench.assert_books_agree();
    }
}
