//! W14: the provider reports refunds from its dashboard and disputes, while staff ship and refund the
//! same orders. Other orders are for cash on delivery: units are removed, and the cash arrives in parts.
//! Half of these have a SKU in two lines, one of them with a surcharge.
//!
//! A client plans the requests about one order and shuffles most of them. Other clients send them
//! too, under their own keys. So reports arrive in any order, and several times.
//!
//! C1 judges such a run by a model of the books, which knows only the requests of this workload.

use agora_history::{Answer, Basket, BooksOp, Op, Order, RefundScope, Reply, ReversalStatus};

use super::{
    Task,
    providers::offer_mock,
    recent::Recent,
    shop::{create_at, receive},
};
use crate::{
    client::{Client, Misbehaviour},
    rng::Rng,
};

/// The mock provider collects every total of these. With one unit at 110 a refund fails once, and
/// with one at 111 it never reaches the buyer.
const PRICES: [i64; 4] = [700, 300, 110, 111];
/// Units of each SKU; more than a run needs.
const UNITS: u32 = 1_000_000;
/// The reports about one refund or dispute.
const COURSES: [&[ReversalStatus]; 7] = {
    use ReversalStatus::{Dismissed, Failed, Inquiry, Lost, Open, Refunded, Won};
    [&[Refunded], &[Refunded], &[Refunded, Failed], &[Inquiry, Dismissed], &[Open], &[Open, Lost], &[Open, Lost, Won]]
};

/// The SKUs of this workload, and the requests that its clients share.
#[derive(Debug, Default)]
pub struct Books {
    skus: Vec<String>,
    rivals: Recent<Op>,
}

impl Books {
    /// Offers the payment methods and creates the SKUs.
    ///
    /// # Errors
    /// The first request that failed.
    pub async fn open(client: &mut Client, seed: u64) -> Result<Books, String> {
        offer_mock(client).await?;
        let offered = client.write(BooksOp::OfferEngraving.into()).await;
        if !matches!(offered, Reply::Yes { .. }) {
            return Err(format!("the own field could not be created: {offered:?}"));
        }

        let mut skus = Vec::new();
        for price in PRICES {
            skus.push(create_at(client, format!("books-{seed:x}-{price}"), price).await?.id);
        }
        receive(client, skus.iter().map(|sku| (sku.clone(), UNITS)).collect()).await?;
        Ok(Books { skus, ..Books::default() })
    }

    fn some_items(&self, rng: &mut Rng) -> Vec<(String, u32)> {
        let (dear, cheap) = self.skus.split_at(2);
        let skus = [(rng.pick(dear).cloned(), rng.between(1, 3) as u32), (rng.pick(cheap).cloned(), 1)];
        skus.into_iter().filter_map(|(sku, units)| Some((sku?, units))).collect()
    }
}

pub(super) async fn run(task: Task) {
    let mut task = task.misbehaving(Misbehaviour {
        drop_every: 10,
        abandon_per_mille: 100,
        repeat_per_mille: 100,
        alter_per_mille: 0,
    });
    let shop = task.shop.clone();
    while task.next().await {
        let (account, items) = (task.some_account(), shop.books.some_items(task.client.rng()));
        let planned = match task.percent(55) {
            true => pay_online(&mut task, Basket { account, items, ..Basket::default() }).await,
            false => {
                let engraved = task.percent(50).then(|| (items[0].0.clone(), 2));
                let items = items.into_iter().chain(engraved).collect();
                order_for_cash(&mut task, BooksOp::PlaceForCash { account, items }).await
            }
        };
        let mut requests = planned.unwrap_or_default();
        if task.percent(70) {
            task.client.rng().shuffle(&mut requests);
        }
        for request in requests {
            shop.books.rivals.add(request.clone());
            if !task.next().await {
                return;
            }
            let is_rivalled = task.percent(30);
            let rival = shop.books.rivals.pick(task.client.rng()).filter(|_| is_rivalled);
            for request in rival.into_iter().chain([request]) {
                send(&mut task, request).await;
            }
        }
    }
}

async fn send(task: &mut Task, request: Op) {
    if let Reply::Yes { answer: Answer::Refund(refund), .. } = task.write(request).await {
        task.shop.books.rivals.add(Op::RetryRefund { refund: refund.id });
    }
}

/// Places an order and starts its payment. Returns the requests that follow.
async fn pay_online(task: &mut Task, basket: Basket) -> Option<Vec<Op>> {
    let Order { id, total, .. } = task.place(basket).await?;
    let started = task.write(Op::StartPayment { order: id.clone(), scene: "APP".to_owned() }).await;
    let Reply::Yes { answer: Answer::Payment(payment), .. } = started else { return None };
    let (rng, order) = (task.client.rng(), || id.clone());
    // Few amounts, so that a reversal often equals a refund of the shop.
    let amounts = [100, total / 2, total];
    let mut requests = Vec::new();
    if rng.per_mille(600) {
        let scope = *rng.pick(&[RefundScope::Amount(100), RefundScope::Units { line: 1, quantity: 1 }])?;
        requests.push(Op::Refund { order: order(), scope, restock: false });
    }
    for number in 0..rng.between(1, 2) {
        let (amount, reference) = (*rng.pick(&amounts)?, format!("reversal {number}"));
        for &status in *rng.pick(&COURSES)? {
            let (payment, reference) = (payment.id.clone(), reference.clone());
            requests.push(BooksOp::Reverse { payment, reference, amount, status }.into());
        }
    }
    requests.extend([BooksOp::Release { order: order() }.into(), Op::Ship { order: order() }]);
    requests.extend(rng.per_mille(300).then(|| Op::Cancel { order: order() }));
    Some(requests)
}

/// Places an order with cash on delivery. Returns the requests that follow.
async fn order_for_cash(task: &mut Task, placing: BooksOp) -> Option<Vec<Op>> {
    let Reply::Yes { answer: Answer::Order(Order { id, total, lines, .. }), .. } = task.write(placing.into()).await
    else {
        return None;
    };
    let (rng, order) = (task.client.rng(), || id.clone());
    let line = rng.between(1, lines.len() as u64) as usize;
    let removal = BooksOp::Remove { order: order(), line, quantity: 1 };
    let (part, rest) = (rng.between(1, total.unsigned_abs() - 1) as i64, total - lines[line - 1].unit_price);
    // The last two complete the payment without and with the removal.
    let receipts = [part, total - part, rest - part].into_iter().filter(|amount| *amount > 0).zip(1..);
    let receive = |(amount, number)| BooksOp::ReceiveCash { order: order(), reference: format!("TX-{number}"), amount };
    let mut requests: Vec<Op> = [removal].into_iter().chain(receipts.map(receive)).map(Op::from).collect();
    requests.push(Op::Ship { order: order() });
    requests.extend(rng.per_mille(200).then(|| Op::Cancel { order: order() }));
    Some(requests)
}
