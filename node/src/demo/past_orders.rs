//! The last 90 days of the demo shop and the earlier hours of today, as orders that its former shop has taken.
//!
//! The demo's own orders cannot be backdated, so all are placed at its start. To make that an ordinary
//! day, the last days have a rush at the same time, as after a daily live stream.

use std::ops::Range;

use agora_client::{Answer, Client};
use agora_load::Dice;
use anyhow::Context;
use futures_util::future::try_join_all;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    CURRENCY,
    goods::{self, DemoOffer},
    sales::CUSTOMERS,
};

/// Number of requests in flight.
pub const CLIENTS: usize = 32;
const SEED: u64 = 29;
const DAYS: usize = 90;
const DAY_S: usize = 86_400;
/// Of the default time zone.
const OFFSET_S: usize = 8 * 3_600;
/// The days on which the coupon was advertised.
const CAMPAIGN: Range<usize> = 66..71;
/// Number of days in which the daily rush, and the other orders with it, have grown to today's size.
const GROWTH_DAYS: usize = 6;
/// Orders in yesterday's rush. About as many of the demo's own orders are paid.
const RUSH_ORDERS: usize = 44;
/// Other orders of yesterday and of the whole of today.
const BUSY_DAY_ORDERS: usize = 90;
/// Orders from Sunday to Saturday, before that growth.
const WEEKDAYS: [usize; 7] = [23, 15, 15, 16, 16, 19, 24];
const HOURS: [usize; 24] = [2, 1, 0, 0, 0, 0, 1, 2, 4, 6, 8, 8, 9, 8, 6, 6, 6, 6, 7, 10, 13, 14, 10, 5];
/// Region, city and weight.
const PLACES: [(&str, &str, usize); 8] = [
    ("CN-31", "Shanghai", 24),
    ("CN-33", "Hangzhou", 18),
    ("CN-44", "Guangzhou", 16),
    ("CN-11", "Beijing", 14),
    ("CN-32", "Nanjing", 11),
    ("CN-51", "Chengdu", 9),
    ("CN-35", "Xiamen", 5),
    ("CN-42", "Wuhan", 3),
];
/// Codes and weights of the SKUs that sell best.
const POPULAR: [(&str, usize); 8] = [
    ("DAY-1", 36),
    ("GRN-2", 30),
    ("BLK-2", 24),
    ("JAS-1", 20),
    ("ROC-1", 18),
    ("SET-1", 14),
    ("BOX-1", 12),
    ("GAI-1", 10),
];
/// Each pair of these is one buyer.
const FAMILY_NAMES: [&str; 14] =
    ["Wang", "Zhang", "Liu", "Chen", "Yang", "Huang", "Zhao", "Wu", "Zhou", "Xu", "Sun", "Ma", "Zhu", "Guo"];
const GIVEN_NAMES: [&str; 15] =
    ["Fang", "Min", "Jing", "Yan", "Tao", "Jun", "Na", "Chao", "Ping", "Hui", "Xin", "Yu", "Bo", "Ning", "Qi"];
const BUYERS: usize = FAMILY_NAMES.len() * GIVEN_NAMES.len();
/// Number of [`CUSTOMERS`] that have also bought in the former shop.
const REGULARS: usize = 8;

/// The customers of the former shop.
pub struct FormerBuyers {
    pub ids: Vec<String>,
    /// The time of their creation, in seconds from 1970. A start that is continued later must send the same
    /// orders under its keys.
    now_s: usize,
}

/// The times of an order, in seconds from 1970.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PastSale {
    placed_s: usize,
    paid_s: usize,
    is_campaign: bool,
}

pub fn name_of(buyer: usize) -> String {
    format!("{} {}", FAMILY_NAMES[buyer % FAMILY_NAMES.len()], GIVEN_NAMES[buyer % GIVEN_NAMES.len()])
}

pub async fn create_buyers(clients: &[Client]) -> anyhow::Result<FormerBuyers> {
    let buyer = |at: usize| json!({"name": name_of(at), "email": format!("buyer{}@example.com", at + 1)});
    let created = post_all(clients, "customers", &(0..BUYERS).map(buyer).collect::<Vec<_>>()).await?;
    let time: Timestamp = created[0].body["created_at"].as_str().context("the response contains no time")?.parse()?;
    let now_s = usize::try_from(time.as_second())?;
    Ok(FormerBuyers { ids: created.iter().map(Answer::id).collect::<anyhow::Result<_>>()?, now_s })
}

/// The SKUs and the coupon must exist. `customers` has the ids of [`CUSTOMERS`].
pub async fn create(clients: &[Client], buyers: &FormerBuyers, customers: &[String]) -> anyhow::Result<()> {
    post_all(clients, "past-orders", &orders(buyers, customers)).await.map(|_| ())
}

async fn post_all(clients: &[Client], collection: &str, bodies: &[Value]) -> anyhow::Result<Vec<Answer>> {
    let (path, mut answers) = (format!("/api/v2/{collection}"), Vec::new());
    for round in bodies.chunks(clients.len()) {
        let keys: Vec<_> =
            (0..round.len()).map(|at| format!("demo-past-{collection}-{}", answers.len() + at)).collect();
        let posts = clients.iter().zip(&keys).zip(round).map(|((client, key), body)| client.post(&path, key, body));
        answers.extend(try_join_all(posts).await?);
    }
    Ok(answers)
}

/// Returns a position, each as often as its weight says.
fn weighted(dice: &mut Dice, weights: &[usize]) -> usize {
    let (drawn, mut sum) = (dice.below(weights.iter().sum()), 0_usize);
    let is_reached = |weight: &usize| {
        sum += weight;
        drawn < sum
    };
    weights.iter().position(is_reached).unwrap_or(0)
}

/// Returns the times of all orders that were paid by `now_s`, the oldest first.
fn times(dice: &mut Dice, now_s: usize) -> Vec<PastSale> {
    let today = (now_s + OFFSET_S) / DAY_S;
    let mut times = Vec::new();
    for (at, day) in (today - DAYS..=today).enumerate() {
        let is_campaign = CAMPAIGN.contains(&at);
        let percent = 70 + at / 5 + dice.below(30) + if is_campaign { 80 } else { 0 };
        // 1970 began on a Thursday.
        let usual = (WEEKDAYS[(day + 4) % 7] * percent + 50) / 100;
        let grown_days = (at + 1).saturating_sub(DAYS - GROWTH_DAYS).min(GROWTH_DAYS);
        for _ in 0..usual.max(BUSY_DAY_ORDERS * grown_days / GROWTH_DAYS) {
            let placed_s = day * DAY_S - OFFSET_S + weighted(dice, &HOURS) * 3_600 + dice.below(3_600);
            times.push(PastSale { placed_s, paid_s: placed_s + dice.below(900), is_campaign });
        }

        let rush = if day == today { 0 } else { RUSH_ORDERS * grown_days / GROWTH_DAYS };
        for _ in 0..rush {
            let paid_s = now_s - (today - day) * DAY_S - dice.below(now_s % 3_600 + 1);
            times.push(PastSale { placed_s: paid_s - dice.below(300), paid_s, is_campaign });
        }
    }

    times.retain(|sale| sale.paid_s <= now_s);
    times.sort_unstable();
    times
}

fn orders(buyers: &FormerBuyers, customers: &[String]) -> Vec<Value> {
    let (mut dice, offers) = (Dice::new(SEED), goods::offers());
    let times = times(&mut dice, buyers.now_s);
    let mut people: Vec<_> = (0..REGULARS).map(|at| (&customers[at], CUSTOMERS[at].to_owned(), PLACES[0])).collect();
    let mut orders = Vec::new();
    for (at, sale) in times.iter().copied().enumerate() {
        let next = people.len() - REGULARS;
        let is_new = next * times.len() < (at + 1) * buyers.ids.len();
        if is_new {
            people.push((&buyers.ids[next], name_of(next), PLACES[weighted(&mut dice, &PLACES.map(|place| place.2))]));
        }
        let person = if is_new { people.len() - 1 } else { dice.below(people.len()) };
        let (id, name, (region, city, _)) = &people[person];
        let coupon_percent = if sale.is_campaign { 70 } else { 60 * usize::from(is_new) };
        let mut order = basket(&mut dice, &offers, coupon_percent);
        order["number"] = format!("#{}", 5_001 + at).into();
        order["customer_id"] = json!(id);
        order["name"] = json!(name);
        let street = format!("{} Example Street", person + 1);
        order["shipping_address"] =
            json!({"name": name, "country": "CN", "region": region, "city": city, "line1": street});
        add_steps(&mut dice, &mut order, sale, buyers.now_s);
        orders.push(order);
    }
    orders
}

/// Returns an order with its lines, priced with the shop's standard delivery, tax and welcome coupon.
fn basket(dice: &mut Dice, offers: &[DemoOffer], coupon_percent: usize) -> Value {
    let weight = |offer: &DemoOffer| {
        let popular = POPULAR.iter().find(|(code, _)| *code == offer.code);
        popular.map_or(if offer.price < 30_000 { 4 } else { 1 }, |(_, weight)| *weight)
    };
    let mut weights: Vec<usize> = offers.iter().map(weight).collect();
    let (mut lines, mut goods, mut taxed) = (Vec::new(), 0_i64, 0_i64);
    for _ in 0..=weighted(dice, &[4, 4, 2]) {
        let (at, quantity) = (weighted(dice, &weights), [1_i64, 2, 3][weighted(dice, &[5, 3, 2])]);
        let DemoOffer { code, name, price, is_taxed } = &offers[at];
        weights[at] = 0;
        lines.push(json!({"name": name, "sku_code": code, "quantity": quantity, "unit_price_minor": price}));
        goods += quantity * price;
        taxed += quantity * price * i64::from(*is_taxed);
    }
    let coupon = (goods >= 10_000 && dice.below(100) < coupon_percent).then_some("WELCOME");
    let (discount, shipping) = (2_000 * i64::from(coupon.is_some()), 1_200 * i64::from(goods < 19_900));
    let tax = taxed * (goods - discount) / goods * 13 / 113;
    json!({
        "source": "former-shop", "lines": lines, "currency": CURRENCY, "coupon_codes": Vec::from_iter(coupon),
        "discount_minor": discount, "shipping_minor": shipping, "tax_minor": tax,
        "total_minor": goods - discount + shipping,
    })
}

/// Adds the payment, the shipment and a refund. No time is after `end_s`.
fn add_steps(dice: &mut Dice, order: &mut Value, PastSale { placed_s, paid_s, .. }: PastSale, end_s: usize) {
    let time = |second: usize| {
        let time = i64::try_from(second).ok().and_then(|second| Timestamp::from_second(second).ok());
        json!(time.filter(|_| second <= end_s).map(|time| time.to_string()))
    };
    order["placed_at"] = time(placed_s);
    order["payment_method"] = ["Alipay", "WeChat", "Bank transfer"][weighted(dice, &[10, 9, 1])].into();
    let status = ["PAID", "UNPAID", "PARTIALLY_REFUNDED", "REFUNDED"][weighted(dice, &[87, 7, 3, 3])];
    order["payment_status"] = status.into();
    if status == "UNPAID" {
        order["shipping_status"] = "UNSHIPPED".into();
        order["cancelled"] = true.into();
        return;
    }
    let hours = [2, 8, 20, 44][weighted(dice, &[4, 8, 5, 1])];
    order["paid_at"] = time(paid_s);
    order["shipping_status"] = "SHIPPED".into();
    order["shipped_at"] = time(paid_s + hours * 3_600 + dice.below(8 * 3_600));
    order["refunded_minor"] = match status {
        "REFUNDED" => order["total_minor"].clone(),
        "PARTIALLY_REFUNDED" => 2_000.into(),
        _ => 0.into(),
    };
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_buyer_orders_between_ninety_days_ago_and_now() {
        let ids = |prefix: &str, count: usize| (0..count).map(|at| format!("{prefix}{at}")).collect::<Vec<_>>();
        for today in 20_000..20_007 {
            let now_s = today * DAY_S + 4 * 3_600;
            let orders = orders(&FormerBuyers { ids: ids("b", BUYERS), now_s }, &ids("c", REGULARS));
            assert!((1_850..2_150).contains(&orders.len()), "{}", orders.len());
            let texts = |field: &str| orders.iter().filter_map(|order| order[field].as_str()).collect::<BTreeSet<_>>();
            assert_eq!(texts("customer_id").iter().filter(|id| id.starts_with('b')).count(), BUYERS);
            let second = |time: &str| time.parse::<Timestamp>().unwrap().as_second() as usize;
            let day = |time: &str| (second(time) + OFFSET_S) / DAY_S;
            assert_eq!(
                texts("placed_at").into_iter().map(day).collect::<BTreeSet<_>>(),
                BTreeSet::from_iter(today - DAYS..=today)
            );
            assert!(texts("paid_at").into_iter().chain(texts("shipped_at")).all(|time| second(time) <= now_s));
        }
    }

    #[test]
    fn today_with_the_own_orders_resembles_yesterday_at_any_time_of_day() {
        for minute in (0..7 * 24 * 60).step_by(97) {
            let now_s = 20_000 * DAY_S - OFFSET_S + minute * 60;
            let midnight_s = now_s - (now_s + OFFSET_S) % DAY_S;
            let sales = times(&mut Dice::new(SEED), now_s);
            let paid_so_far = |ago_s: usize| {
                sales.iter().filter(|sale| (midnight_s..=now_s).contains(&(sale.paid_s + ago_s))).count()
            };

            let percent = 100 * (paid_so_far(0) + RUSH_ORDERS) / paid_so_far(DAY_S);
            assert!((70..140).contains(&percent), "{percent} % at minute {minute}");
        }
    }
}
