//! W2: orders of several SKUs, which are placed completely or not at all. They overlap, are sent
//! alone and in batches, and sometimes name missing SKUs.

use agora_history::{Basket, Op};

use super::{Task, UNKNOWN_SKU};

/// Number of orders in a batch.
const BATCH: u64 = 6;

pub(super) async fn run(mut task: Task) {
    while task.next().await {
        match task.client.rng().below(100) {
            0..50 => {
                let basket = some_basket(&mut task);
                task.place(basket).await;
            }
            50..65 => {
                let count = task.client.rng().between(2, BATCH);
                let baskets = (0..count).map(|_| some_basket(&mut task)).collect();
                task.place_many(baskets).await;
            }
            65..68 => {
                let shop = task.shop.clone();
                let Some(goods) = task.client.rng().pick(&shop.wide).cloned() else { continue };
                task.write(Op::Receive { lines: vec![(goods.id, 30)] }).await;
            }
            _ => task.move_some_order().await,
        }
    }
}

/// Returns an order of two to five SKUs, sometimes with an unknown SKU, an unknown buyer, or too
/// many units.
fn some_basket(task: &mut Task) -> Basket {
    let account = task.some_account();
    let hold = task.percent(25);
    let goods = task.shop.wide.clone();
    let mut basket = task.basket(account, &goods, 5, 4, hold);
    match task.client.rng().below(200) {
        0 => basket.items.push((UNKNOWN_SKU.to_owned(), 1)),
        1 => basket.account = "acc_00000000000000000000000001".to_owned(),
        2..6 => basket.items.iter_mut().for_each(|(_, quantity)| *quantity = 100_000),
        _ => {}
    }
    basket
}
