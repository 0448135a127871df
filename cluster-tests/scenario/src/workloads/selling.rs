//! W10: few customers order with coupons, directly and through carts, while the prices and limits
//! of the rules change.
//!
//! Limits are always set close to what is used, so that buyers compete for the last uses during the
//! whole run. Several clients act for each customer, like the tabs of a browser. The rules cover only
//! SKUs that no other workload orders.

use std::sync::{Mutex, MutexGuard, PoisonError};

use agora_history::{Answer, Basket, Batch, Level, Op, Promotion, Reply, Rule};

use super::{
    Task,
    shop::{Goods, create, customer, receive},
};
use crate::{
    client::{Client, Misbehaviour, is_definite},
    rng::Rng,
};

const SKUS: usize = 3;
const CUSTOMERS: i64 = 3;
/// Units of each SKU and balance of each customer; more than a run needs.
const UNITS: u32 = 1_000_000;
const BALANCE: i64 = 1_000_000_000;
/// Code of each promotion, whether it is a percentage, and whether it needs a coupon.
const PROMOTIONS: [(&str, bool, bool); 4] =
    [("A", false, false), ("B", true, false), ("C", false, true), ("D", true, true)];
/// Number of claimed coupons that clients remember.
const COUPONS_MAX: usize = 6;

/// The SKUs, customers and rules of this workload.
#[derive(Debug, Default)]
pub struct Offers {
    goods: Vec<Goods>,
    customers: Vec<String>,
    batch_codes: Vec<String>,
    known: Mutex<Known>,
}

#[derive(Debug, Default)]
struct Known {
    rules: Vec<KnownRule>,
    /// Owner and code, the newest first.
    coupons: Vec<(String, String)>,
}

#[derive(Clone, Debug)]
struct KnownRule {
    id: String,
    version: u64,
    terms: Rule,
}

impl Offers {
    /// Creates the SKUs, customers and rules.
    ///
    /// # Errors
    /// The first request that failed.
    pub async fn open(client: &mut Client, seed: u64) -> Result<Offers, String> {
        let mut offers = Offers::default();
        for number in 0..SKUS {
            offers.goods.push(create(client, format!("offer-{seed:x}-{number}")).await?);
        }
        let skus: Vec<String> = offers.goods.iter().map(|goods| goods.id.clone()).collect();
        receive(client, skus.iter().map(|sku| (sku.clone(), UNITS)).collect()).await?;
        for number in 0..CUSTOMERS {
            offers.customers.push(customer(client, format!("bargain hunter {number}"), BALANCE).await?);
        }
        for (letter, is_percent, needs_coupon) in PROMOTIONS {
            let code = format!("{letter}{seed:X}");
            let bare =
                Promotion { code: code.clone(), skus: skus.clone(), is_percent, needs_coupon, ..Promotion::default() };
            let terms = Rule::Promotion(redrawn(bare, 0, 0, client.rng()).into());
            let promotion = offers.add_rule(client, None, terms).await?;
            if needs_coupon {
                offers.batch_codes.push(code.clone());
                offers
                    .add_rule(client, None, Rule::Batch(Batch { code, promotion, total_max: 8, per_customer_max: 3 }))
                    .await?;
            }
        }
        offers.add_rule(client, skus.first().cloned(), Rule::PurchaseCap(3)).await?;
        Ok(offers)
    }

    /// Returns the id of the new rule. `sku` is that of a purchase limit.
    async fn add_rule(&self, client: &mut Client, sku: Option<String>, terms: Rule) -> Result<String, String> {
        let op = match sku.clone() {
            Some(rule) => Op::ChangeRule { rule, expected_version: 0, terms: terms.clone() },
            None => Op::CreateRule(terms.clone()),
        };
        match client.write(op).await {
            Reply::Yes { answer: Answer::Rule { id, version }, .. } => {
                let id = sku.unwrap_or(id);
                self.known().rules.push(KnownRule { id: id.clone(), version, terms });
                Ok(id)
            }
            other => Err(format!("a rule could not be created: {other:?}")),
        }
    }

    /// Repeats a change of a rule and then an order until each is decided, which shows that no lock
    /// was left behind. Then reads the usage of every promotion, for C1.
    pub async fn probe(&self, client: &mut Client) {
        let rules = self.known().rules.clone();
        let Some(KnownRule { id, version, terms }) = rules.first().cloned() else { return };
        // The order is refused, so that the run need not wait until it expires.
        let items = vec![(self.goods[0].id.clone(), 1)];
        let basket = Basket { account: self.customers[0].clone(), items, coupon: Some("NONE".to_owned()), hold: false };
        for op in [Op::ChangeRule { rule: id, expected_version: version, terms }, Op::Place(basket)] {
            while !is_definite(&client.write(op.clone()).await) {}
        }
        for rule in rules.into_iter().filter(|rule| matches!(rule.terms, Rule::Promotion(_))) {
            client.read_surely(Op::ReadUsage { promotion: rule.id }).await;
        }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns a customer and the code to enter: none, that of a batch, or that of a claimed coupon,
    /// which is sometimes another customer's.
    fn some_buyer(&self, rng: &mut Rng) -> (String, Option<String>) {
        let customer = rng.pick(&self.customers).cloned().unwrap_or_default();
        match (rng.below(20), rng.pick(&self.known().coupons).cloned()) {
            (0..4, Some((owner, code))) => (owner, Some(code)),
            (4, Some((_, code))) => (customer, Some(code)),
            (0..12, _) => (customer, rng.pick(&self.batch_codes).cloned()),
            _ => (customer, None),
        }
    }
}

fn between(rng: &mut Rng, low: i64, high: i64) -> i64 {
    low + rng.below(high.abs_diff(low) + 1) as i64
}

/// Returns a promotion with another discount, and with limits near its usage, sometimes below it.
/// All discounts together stay below the lowest price, so that none is capped.
fn redrawn(promotion: Promotion, uses: i64, spent: i64, rng: &mut Rng) -> Promotion {
    let (off, typical) =
        if promotion.is_percent { (between(rng, 5, 20) * 100, 250) } else { (between(rng, 5, 20), 12) };
    let sometimes = |value: i64, per_mille, rng: &mut Rng| rng.per_mille(per_mille).then_some(value);
    Promotion {
        off,
        total_min: sometimes(between(rng, 1, 3_000), 300, rng),
        is_paused: rng.per_mille(100),
        uses_max: sometimes((uses + between(rng, -1, 10)).max(1), 700, rng),
        // Always limited, because the shop counts the uses of a customer only then.
        uses_per_customer_max: Some(uses / CUSTOMERS + between(rng, 1, 8)),
        budget: sometimes((spent + typical * between(rng, -1, 10)).max(1), 700, rng),
        ..promotion
    }
}

pub(super) async fn run(task: Task) {
    // A repeated request finds other rules or a closed cart, and must still get its first result.
    let mut task = task.misbehaving(Misbehaviour {
        drop_every: 10,
        abandon_per_mille: 100,
        repeat_per_mille: 100,
        alter_per_mille: 0,
    });
    let shop = task.shop.clone();
    let offers = &shop.offers;
    while task.next().await {
        let (account, coupon) = offers.some_buyer(task.client.rng());
        match task.client.rng().below(100) {
            0..42 => {
                let hold = task.percent(25);
                let basket = task.basket(account, &offers.goods, 2, 2, hold);
                task.place(Basket { coupon, ..basket }).await;
            }
            42..57 => use_cart(&mut task, offers, account, coupon).await,
            57..62 => claim(&mut task, offers, account).await,
            62..75 => change_rule(&mut task, offers).await,
            75..77 => change_price(&mut task, offers).await,
            _ => task.move_some_order().await,
        }
    }
}

async fn read(task: &mut Task, op: Op) -> Option<Answer> {
    let node = task.client.some_node();
    match task.read(op, Level::Linearizable, None, node).await.reply {
        Reply::Yes { answer, .. } => Some(answer),
        _ => None,
    }
}

async fn use_cart(task: &mut Task, offers: &Offers, account: String, coupon: Option<String>) {
    let Some(Answer::Cart(mut seen)) = read(task, Op::OpenCart { account }).await else { return };
    let rng = task.client.rng();
    let (cart, quantity) = (seen.id.clone(), rng.below(4) as u32);
    let line =
        rng.pick(&offers.goods).map(|goods| Op::SetCartLine { cart: cart.clone(), sku: goods.id.clone(), quantity });
    let coupon = (coupon != seen.coupon).then(|| Op::SetCartCoupon { cart: cart.clone(), coupon });
    for change in line.into_iter().chain(coupon) {
        if let Reply::Yes { answer: Answer::Cart(changed), .. } = task.write(change).await {
            seen = changed;
        }
    }
    // Other tabs use the cart during the pause.
    if task.next().await {
        let expected_version = task.percent(70).then_some(seen.version);
        task.write(Op::CheckOut { cart, expected_version }).await;
    }
}

async fn claim(task: &mut Task, offers: &Offers, account: String) {
    let Some(batch) = task.client.rng().pick(&offers.batch_codes).cloned() else { return };
    let reply = task.write(Op::ClaimCoupon { batch, account: account.clone() }).await;
    if let Reply::Yes { answer: Answer::Coupon(code), .. } = reply {
        let mut known = offers.known();
        known.coupons.insert(0, (account, code));
        known.coupons.truncate(COUPONS_MAX);
    }
}

async fn change_rule(task: &mut Task, offers: &Offers) {
    let Some(KnownRule { id, version, terms }) = task.client.rng().pick(&offers.known().rules).cloned() else { return };
    let terms = match terms {
        Rule::Promotion(promotion) => {
            let Some(Answer::Usage { uses, spent }) = read(task, Op::ReadUsage { promotion: id.clone() }).await else {
                return;
            };
            Rule::Promotion(redrawn(*promotion, uses, spent, task.client.rng()).into())
        }
        Rule::Batch(batch) => {
            let total_max = batch.total_max + between(task.client.rng(), 0, 4);
            Rule::Batch(Batch { total_max, per_customer_max: total_max / CUSTOMERS + 1, ..batch })
        }
        Rule::PurchaseCap(cap) => Rule::PurchaseCap((cap + between(task.client.rng(), -1, 3)).max(1)),
    };
    let version =
        match task.write(Op::ChangeRule { rule: id.clone(), expected_version: version, terms: terms.clone() }).await {
            Reply::Yes { answer: Answer::Rule { version, .. }, .. } => version,
            Reply::Refused { refusal, .. } => refusal.versions.map_or(version, |(_, current)| current),
            _ => return,
        };
    if let Some(known) = offers.known().rules.iter_mut().find(|known| known.id == id && known.version < version) {
        (known.version, known.terms) = (version, terms);
    }
}

async fn change_price(task: &mut Task, offers: &Offers) {
    let Some(goods) = task.client.rng().pick(&offers.goods) else { return };
    let Some(Answer::Sku(sku)) = read(task, Op::ReadSku { sku: goods.id.clone() }).await else { return };
    let price = Some(between(task.client.rng(), 100, 2_000));
    task.write(Op::ChangeSku { sku: sku.id, expected_version: sku.version, price, sellable: None }).await;
}
