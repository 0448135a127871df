//! Random lives of orders across subjects, in shops whose rules change in between.
//!
//! `steps` has the actions, and what a buyer may gain by one and its reversal. `laws` has what holds after
//! each of them. With `AGORA_LONG=1` there are 150,000 steps, in 2,500 shops. `AGORA_SEED=100..200` runs
//! some shops, and `AGORA_SEED=7` one, with all its requests in the output.
//!
//! Seeds from 10,000 are shops with a tax policy, whose buyers `markets` draws.
//! In every third shop, each order has a SKU in two lines, one of them engraved for a surcharge.
//!
//! Some seeds also open the shop of `limits`, in which staff and agents meet the defaults of the setup.

mod cards;
mod laws;
mod limits;
mod markets;
mod old_order;
mod reports;
mod rewards;
mod steps;

use std::{cell::Cell, collections::BTreeSet, panic::catch_unwind};

use agora_actors::OrderFilter;
use agora_api_base::response::schema::merge;
use agora_domain::{AccountId, Order, id::PrefixedId};

use super::*;
use crate::tests::{agents::commissions::reviewer, invoices::electronic::with_vies, provider_bench::pausable_world};

/// Each shop has one life for each, and one with gift cards. Only the mock has disputes.
const PAYMENT_METHODS: [&str; 5] = ["balance", "mock", "cash_on_delivery", "bank_transfer", "mock"];
const STEPS_PER_LIFE: u64 = 10;
/// The difference between the lamp's price and its price for agents who buy two. No other SKU has one.
const LAMP_CREDIT_MINOR: i64 = 4_000;
/// Growth points from which a buyer has the level `GOLD`. No purchase earns as many.
const GOLD_POINTS: u64 = 1_000_000;

/// One in this number of shops ends with a reading of its reports, which needs a thread.
const SHOPS_PER_READING: u64 = 10;
/// One in this number of seeds tries the limits, which needs hashes of passwords.
const SEEDS_PER_TRIAL: u64 = 20;

static SEEDS: LazyLock<Vec<u64>> = LazyLock::new(|| {
    let is_long = std::env::var("AGORA_LONG").is_ok_and(|value| value == "1");
    let shops = if is_long { 100_000 / (PAYMENT_METHODS.len() as u64 * STEPS_PER_LIFE) } else { 8 };
    let Ok(given) = std::env::var("AGORA_SEED") else {
        return (0..shops).chain(markets::FIRST_SEED..markets::FIRST_SEED + shops / 4).collect();
    };

    let mut bounds = given.split("..").map(|bound| bound.parse::<u64>().unwrap());
    let first = bounds.next().unwrap();
    (first..bounds.next().unwrap_or(first + 1)).collect()
});

fn is_one_shop() -> bool {
    SEEDS.len() == 1
}

struct Dice(Cell<u64>);

impl Dice {
    fn below(&self, limit: usize) -> usize {
        self.0.set(self.0.get().wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407));
        (self.0.get() >> 33) as usize % limit
    }

    fn pick<T: Clone>(&self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }
}

/// Two variants of one product, which buyers exchange for each other.
type SkuPair = [String; 2];

struct RandomShop {
    bench: Bench,
    dice: Dice,
    seed: u64,
    /// They have the reduced rate, and their prices change.
    teas: SkuPair,
    /// They cost 30.00 and 35.00, or both 20.00 while their sale runs.
    shirts: SkuPair,
    /// Both cost 100.00, and the first has a price for agents.
    lamps: SkuPair,
    /// The second category of these three products.
    category: String,
    /// A category with a promotion. Like the level `GOLD`, it has members only during an edit.
    clearance: String,
    agent: String,
    /// The only channel for withdrawals, and the key that approves them.
    channel: &'static str,
    reviewer: String,
    /// The present time for returns, and for confirming a receipt.
    days: Cell<i64>,
    shipping_method: String,
    /// Paths of the rules that change.
    shipping_template: String,
    offers: Vec<String>,
    engraving: Option<String>,
}

/// One purchase.
struct Life {
    buyer: AccountId,
    agent: String,
    buyer_is_agent: bool,
    agreed_days: i64,
}

impl RandomShop {
    async fn open(bench: Bench, seed: u64) -> Self {
        bench.offer_all_methods().await;
        let create = async |path: &str, body: Value| rules::create(&bench, &format!("/api/v2/{path}"), body).await;
        let put = async |path: &str, body: Value| change(&bench, Method::PUT, &format!("/api/v2/{path}"), body).await;

        let has_cheques = !seed.is_multiple_of(2) && bench.state.shop.cluster().journal().feature_level() >= 9;
        if has_cheques {
            create("payment-methods", json!({"label": "Cheque"})).await;
            let methods =
                json!({"payment_methods": ["balance", "mock", "cash_on_delivery", "bank_transfer", "manual_1"]});
            change(&bench, Method::PATCH, "/api/v2/config/checkout", methods).await;
        }
        put("config/tax", markets::tax_settings(seed, 190_000)).await;
        let calculation = ["LINE_ITEM_LEVEL", "RATE_LEVEL", "UNIT_PRICE_LEVEL"][seed as usize % 3];
        let trade = json!({"prices_include_tax": seed.is_multiple_of(2), "tax_calculation": calculation});
        put("config/trade", merge([trade, markets::home(seed)])).await;
        let issue_when = ["PAID", "SHIPPED"][seed as usize / 2 % 2];
        let seller = json!({"enabled": true, "issue_when": issue_when, "seller_name": "Tee", "seller_address": "Weg 1", "vat_id": "DE123456789"});
        put("config/invoices", seller).await;
        put("config/commission", commission_rates(1_000)).await;
        grant_days(&bench, 20).await;
        // Only with the last one does the mock's money earn, so that disputes cause debts.
        let channel = ["bank_transfer", "wallet", "mock"][(seed + seed / 3) as usize % 3];
        let agents =
            json!({"release_after_returns": true, "debts_set_off": true, "withdrawals": {"channels": [channel]}});
        change(&bench, Method::PATCH, "/api/v2/config/agents", agents).await;

        let (_, first_category) = create("categories", json!({"name": "Home"})).await;
        let (_, category) = create("categories", json!({"name": "Gifts"})).await;
        let pair = async |title: &str, class: &str, prices: [i64; 2]| -> SkuPair {
            let variants = prices.iter().zip(["S", "L"]).map(|(minor, size)| {
                json!({"code": format!("{title}-{size}"), "options": [size], "price": money(*minor), "on_hand": 9_999})
            });
            let variants = Vec::from_iter(variants);
            let product = json!({
                "title": title, "status": "ACTIVE", "tax_class": class, "options": ["Size"], "variants": variants,
                "category_ids": [first_category, category],
            });
            let product = bench.write(post("/api/v2/products", product)).await.expect(201);
            [0_usize, 1].map(|at| text(&product["variants"][at]["sku_id"]))
        };
        let teas = pair("TEA", "reduced", [1_299, 2_337]).await;
        let shirts = pair("SHIRT", "standard", [3_000, 3_500]).await;
        let lamps = pair("LAMP", "standard", [10_000, 10_000]).await;

        let mut offers = Vec::new();
        let price =
            |sku: &str, units: u32, minor: i64| json!({"sku_id": sku, "min_quantity": units, "price_minor": minor});
        let sale_prices = [price(&shirts[0], 1, 2_000), price(&shirts[1], 1, 2_000)];
        let agent_prices = [price(&lamps[0], 1, 6_500), price(&lamps[0], 2, 10_000 - LAMP_CREDIT_MINOR)];
        for (list, prices) in [
            (json!({"code": "SALE", "name": "Sale"}), sale_prices),
            (json!({"code": "AGENTS", "name": "Agents", "agent_tiers": ["A"]}), agent_prices),
        ] {
            let (path, id) = create("price-lists", list).await;
            offers.push(path);
            put(&format!("price-lists/{id}/prices"), json!({"prices": prices})).await;
        }

        let mut gifts = vec![json!({"sku_id": bench.sku("CUP", 499, 9_999).await, "quantity": 1})];
        if seed % 8 == 7 {
            let variant = json!({"code": "BOOK", "options": ["S"], "price": money(1_070), "on_hand": 9_999});
            let book = json!({
                "title": "Book", "status": "ACTIVE", "tax_class": "reduced", "options": ["Size"], "variants": [variant],
            });
            let book = bench.write(post("/api/v2/products", book)).await.expect(201);
            gifts.push(json!({"sku_id": book["variants"][0]["sku_id"], "quantity": 1}));
        }
        let (gift, _) =
            create("promotions", json!({"code": "CUP", "type": "GIFT", "gifts": gifts, "min_quantity": 4})).await;
        let (percent, _) = create("promotions", rules::promotion(json!({"off_bps": 700}))).await;
        let (coupon, id) = create("promotions", rules::promotion(json!({"code": "CODE", "needs_coupon": true}))).await;
        create(
            "coupons/batches",
            json!({"code": "CODE", "promotion_id": id, "public": true, "return_on_refund": true}),
        )
        .await;

        let (_, clearance) = create("categories", json!({"name": "Clearance"})).await;
        create("promotions", rules::promotion(json!({"code": "CLEAR", "scope": {"category_ids": [clearance]}}))).await;
        create("promotions", rules::promotion(json!({"code": "GOLD", "customer_levels": ["GOLD"]}))).await;

        let template = merge([json!({"code": "POST", "by": "QUANTITY", "tax_like_goods": true}), fee(524)]);
        let (shipping_template, id) = create("shipping-templates", template).await;
        let (_, shipping_method) = create("shipping-methods", json!({"code": "POST", "template_id": id})).await;
        let agent = new_agent(&bench, &bench.account(0).await).await;
        let reviewer = reviewer(&bench, "withdrawals:approve").await;
        offers.extend([gift, percent, coupon]);
        let mut engraving = None;
        if seed % 3 == 2 {
            let field = json!({
                "on": "line", "key": "engraving", "type": "text", "label": "Engraving", "access": "BUYER",
                "surcharge": {"CNY": "333 + 50 * (value|length)"},
            });
            engraving = Some(create("fields", field).await.0);
        }
        Self {
            bench,
            dice: Dice(Cell::new(seed)),
            seed,
            teas,
            shirts,
            lamps,
            category,
            clearance,
            agent,
            channel,
            reviewer,
            days: Cell::new(20),
            shipping_method,
            shipping_template,
            offers,
            engraving,
        }
    }

    fn below(&self, limit: usize) -> usize {
        self.dice.below(limit)
    }

    fn pick<T: Clone>(&self, values: &[T]) -> T {
        self.dice.pick(values)
    }

    fn rows(&self) -> ReadView {
        self.bench.state.shop.read_local().unwrap()
    }

    /// Returns a buyer's only purchase: the first order, then its replacements and additions.
    fn orders(&self, buyer: AccountId) -> Vec<Order> {
        self.rows().orders(OrderFilter { account: Some(buyer), status: None }, None, false, 100).unwrap().0.items
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
    }

    async fn attempt(&self, path: &str, body: Value) -> Option<Value> {
        attempt(&self.bench, SHOP_KEY, path, body).await
    }
}

/// Returns `None` if a rule of the shop refuses the request.
async fn attempt(bench: &Bench, token: &str, path: &str, body: Value) -> Option<Value> {
    let got = bench.write(sign_in::with(post(&format!("/api/v2/{path}"), body.clone()), token)).await;
    let answer = got.json();
    if is_one_shop() {
        println!("{path} {body}: {} {}", got.status, answer["detail"].as_str().unwrap_or_default());
    }
    assert!(got.status < 300 || matches!(got.status, 402 | 409 | 422), "{answer}");
    (got.status < 300).then_some(answer)
}

async fn change(bench: &Bench, method: Method, path: &str, body: Value) {
    if is_one_shop() {
        println!("{path} {body}");
    }
    bench.write(ask(method, path).json(&body).header("if-match", "*")).await.expect(200);
}

/// Sets the times that buyers have, and as many growth points for each yuan.
async fn grant_days(bench: &Bench, days: i64) {
    let span = format!("{days}d");
    let times = json!({"return_window": span, "return_within": span});
    let levels = json!({"growth_per_unit": days, "levels": gold_from(GOLD_POINTS)});
    change(bench, Method::PATCH, "/api/v2/config/levels", levels).await;
    change(bench, Method::PATCH, "/api/v2/config/aftersales", times).await;
    change(bench, Method::PATCH, "/api/v2/config/checkout", json!({"confirm_overtime": span})).await;
}

async fn new_agent(bench: &Bench, account: &str) -> String {
    text(&bench.write(post("/api/v2/agents", json!({"customer_id": account, "tier": "A"}))).await.expect(201)["id"])
}

fn time_of(value: &Value) -> Option<i64> {
    serde_json::from_value::<Timestamp>(value.clone()).ok().map(Timestamp::ms)
}

fn gold_from(points: u64) -> Value {
    json!([{"code": "GOLD", "name": "Gold", "min_growth": points}])
}

fn tax_rates(standard_ppm: u32) -> Value {
    let class = |code: &str, ppm: u32| json!({"code": code, "rates": [{"rate_ppm": ppm}]});
    json!({"classes": [class("standard", standard_ppm), class("reduced", 70_000)]})
}

fn commission_rates(rate_bps: u32) -> Value {
    json!({"levels": [{"level": 1, "rate_bps": rate_bps}], "self_purchase": "CREDIT"})
}

fn fee(minor: i64) -> Value {
    json!({"zones": [{"regions": ["*"], "first_fee_minor": minor}]})
}

/// Returns the money that the buyer has paid and not received back.
fn spent_minor(orders: &[Order]) -> i64 {
    orders.iter().map(Order::refundable_minor).sum()
}

/// Returns the actions that the shop has granted.
async fn live(seed: u64) -> BTreeSet<steps::Action> {
    let (bench, old_buyer) = if seed % 8 == 5 && seed < markets::FIRST_SEED {
        let (bench, buyer) = Box::pin(old_order::upgraded_shop()).await;
        (bench, Some(buyer))
    } else {
        (Bench::in_world(with_vies(ApiConfig::default()), pausable_world()).await, None)
    };
    let shop = RandomShop::open(bench, seed).await;
    let mut reported = laws::ReportedSales::default();
    let mut granted = BTreeSet::<steps::Action>::new();
    for (place, method) in PAYMENT_METHODS.into_iter().chain(["gift_card"]).enumerate() {
        let has_cards = method == "gift_card";
        let life = match old_buyer {
            Some(buyer) if place == 0 => shop.resume(buyer).await,
            _ if has_cards => Box::pin(shop.place_with_cards()).await,
            _ => shop.place(method, None).await,
        };
        for _ in 0..STEPS_PER_LIFE {
            if has_cards {
                Box::pin(shop.card_step(&life)).await;
            }
            let action = Box::pin(shop.step(&life, &granted)).await;
            granted.extend(action);
            // The mock provider reports, and invoices are issued.
            sleep(Duration::from_millis(if method == "mock" || has_cards { 300 } else { 150 })).await;
            shop.check_laws(&life, &mut reported);
        }
    }
    if seed >= markets::FIRST_SEED {
        Box::pin(shop.check_electronic_invoices()).await;
    }
    if seed.is_multiple_of(SHOPS_PER_READING) {
        shop.check_reports(&reported).await;
        Box::pin(shop.misbook_and_undo()).await;
    }
    granted
}

/// The jobs of a shop end with its runtime.
fn runtime(is_paused: bool) -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().start_paused(is_paused).build().unwrap()
}

#[test]
fn the_books_agree_and_nobody_is_ahead_after_every_step() {
    let mut granted = BTreeSet::new();
    let mut failed = Vec::new();
    for seed in SEEDS.clone() {
        let lived = catch_unwind(|| {
            if seed % SEEDS_PER_TRIAL == 1 && seed < markets::FIRST_SEED {
                runtime(false).block_on(Box::pin(limits::try_limits(seed)));
            }
            runtime(true).block_on(Box::pin(live(seed)))
        });
        if lived.is_err() {
            println!("AGORA_SEED={seed} has failed");
            failed.push(seed);
        }
        granted.extend(lived.unwrap_or_default());
    }

    assert!(failed.is_empty(), "these seeds have failed: {failed:?}");
    assert!(is_one_shop() || granted == steps::all_actions(), "only these were ever granted: {granted:?}");
}
