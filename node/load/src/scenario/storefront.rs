//! The shop in which guests buy: its products and rules, and the check of its stock and money.
//!
//! It uses only requests that release 0.7 has, unless an option asks for more.

use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
    rc::Rc,
};

use agora_client::Client;
use anyhow::{Context, ensure};
use serde_json::{Value, json};

use super::{agents::booked, guest_mail::GuestMail, pages::create, payments::offer_mock};
use crate::{
    args::GuestArgs,
    goods::{SETUP_TIMEOUT, Task, run_all},
    ground::Ground,
};

pub const SHIPPING_MINOR: i64 = 1_200;
/// Words in the titles of products.
pub const TEAS: [&str; 7] = ["green", "black", "white", "oolong", "jasmine", "matcha", "chai"];
const CATEGORIES: usize = 8;
const RECENTLY_PAID_MAX: usize = 256;
const PRODUCTS_MAX: usize = 100_000;
/// Units of each product, which is the most that a new product can have.
pub const UNITS: u64 = 1_000_000;

pub struct BenchShop {
    /// The SKU of each product.
    pub skus: Vec<String>,
    /// Paths of the pages of the categories.
    pub categories: Vec<String>,
    pub shipping_method: String,
    /// Units of the first product, if all buyers compete for it.
    pub scarce_units: Option<u64>,
    /// Orders that were sent and not rejected. Their outcome may be unknown.
    pub ordered: RefCell<SalesTally>,
    /// Orders whose buyers have read that they are paid.
    pub paid: RefCell<SalesTally>,
    /// Numbers and products of the newest paid orders. A soak removes those that it refunds or
    /// checks.
    pub recently_paid: RefCell<VecDeque<(String, [usize; 2])>>,
    pub mail: Option<Rc<GuestMail>>,
    /// Number of frames for which guests wait, or have waited in vain.
    pub missing_frames: Cell<u64>,
}

/// Units by product.
#[derive(Clone)]
pub struct SalesTally(pub Vec<i64>);

impl SalesTally {
    pub fn add(&mut self, products: [usize; 2], units: i64) {
        products.into_iter().for_each(|product| self.0[product] += units);
    }

    pub fn orders(&self) -> i64 {
        self.0.iter().sum::<i64>() / 2
    }

    /// Returns what these sales credit to each account of the ledger. Prices and fee include 20 % of tax.
    fn credits(&self) -> [(&'static str, i64); 3] {
        let goods: i64 = self.0.iter().enumerate().map(|(product, units)| units * discounted_minor(product)).sum();
        let shipping = self.orders() * SHIPPING_MINOR;
        [
            ("sales_revenue", goods / 6 * 5),
            ("tax_payable", (goods + shipping) / 6),
            ("shipping_income", shipping / 6 * 5),
        ]
    }
}

/// Neither discount nor tax is rounded with these prices, and totals end in 00, which the mock provider pays.
fn price_minor(product: usize) -> i64 {
    1_000 * (1 + product as i64 % 10)
}

pub fn discounted_minor(product: usize) -> i64 {
    price_minor(product) * 9 / 10
}

impl BenchShop {
    pub async fn open(args: &GuestArgs, scarce_units: Option<u64>, ground: &Ground) -> anyhow::Result<BenchShop> {
        ground.require_empty_shop()?;
        ensure!((2..=PRODUCTS_MAX).contains(&args.skus), "--skus {}: give 2 to {PRODUCTS_MAX}", args.skus);
        let first_units = scarce_units.unwrap_or(UNITS);
        ensure!((1..=UNITS).contains(&first_units), "--units {first_units}: give 1 to {UNITS}");
        let (shop, cluster) = (ground.shop()?, &ground.cluster);
        let shipping_method = configure(args, &shop, ground).await?;
        ground.console.progress(&format!("creating {} products …", args.skus));
        let mut categories = Vec::new();
        for number in 0..CATEGORIES {
            let category = json!({"name": format!("Range {number}")});
            categories.push(create(&shop, "categories", &format!("category-{number}"), category).await?);
        }
        let product = |number: usize| Task {
            path: "/api/v2/products".to_owned(),
            key: format!("product-{number}"),
            body: json!({
                "title": format!("Fine {} tea {number}", TEAS[number % TEAS.len()]),
                "slug": format!("tea-{number}"),
                "status": "ACTIVE",
                "description": "Whole leaves of the spring harvest, in a tin of 100 grams.",
                "category_ids": [categories[number % CATEGORIES]],
                "variants": [{
                    "code": format!("TEA-{number}"),
                    "price": {"amount": price_minor(number), "currency": "CNY"},
                    "on_hand": if number == 0 { first_units } else { UNITS },
                }],
            }),
        };
        let products = run_all(&cluster.endpoints, &cluster.shop_key, (0..args.skus).map(product).collect()).await?;
        let skus = products.iter().map(|product| product.body["variants"][0]["sku_id"].as_str().map(str::to_owned));
        let skus: Vec<String> = skus.collect::<Option<_>>().context("a product has no SKU")?;
        // After a linearizable read, a node has all products and rules.
        ask_each_node(ground, &format!("/api/v2/skus/{}", skus[0])).await?;
        let page = |(number, id): (usize, &String)| format!("/c/range-{number}-{}", id.trim_start_matches("cat_"));
        let categories = categories.iter().enumerate().map(page).collect();
        let paid = RefCell::new(SalesTally(vec![0; skus.len()]));
        Ok(BenchShop {
            skus,
            categories,
            shipping_method,
            scarce_units,
            ordered: paid.clone(),
            paid,
            recently_paid: RefCell::default(),
            mail: None,
            missing_frames: Cell::new(0),
        })
    }

    pub fn note_paid(&self, order_no: &str, products: [usize; 2]) {
        self.paid.borrow_mut().add(products, 1);
        let mut recent = self.recently_paid.borrow_mut();
        recent.push_front((order_no.to_owned(), products));
        recent.truncate(RECENTLY_PAID_MAX);
    }

    /// Compares the stock of every product and the ledger with the responses to the buyers.
    pub async fn verify(&self, ground: &Ground) -> anyhow::Result<Vec<(String, String)>> {
        // Late buyers may still be at work, so the lower bound is taken first and the upper bound last.
        let (shop, paid, mut stocks) = (ground.shop()?, self.paid.borrow().clone(), Vec::new());
        for sku in &self.skus {
            stocks.push(shop.get(&format!("/api/v2/skus/{sku}/stock")).await?.body);
        }
        let ledger = shop.get("/api/v2/ledger/trial-balance").await?.body;
        let ordered = self.ordered.borrow().clone();
        judge(&stocks, &ledger, self.scarce_units.unwrap_or(UNITS), [&paid, &ordered])?;
        let result = format!("agree with {} paid and {} unknown", paid.orders(), ordered.orders() - paid.orders());
        let mut remarks = vec![("stock and money".to_owned(), result)];
        if let Some(units) = self.scarce_units {
            let (sold, left) = (paid.orders(), &stocks[0]["available"]);
            remarks.push(("sold".to_owned(), format!("{sold} of {units} units; {left} are left")));
        }
        if let Some(mail) = &self.mail {
            remarks.push(mail.verify().await?);
        }
        ensure!(self.missing_frames.get() == 0, "{} frames have not reached their guests", self.missing_frames.get());
        Ok(remarks)
    }
}

pub async fn ask_each_node(ground: &Ground, path: &str) -> anyhow::Result<()> {
    for endpoint in &ground.cluster.endpoints {
        Client::new(vec![endpoint.clone()], Some(&ground.cluster.shop_key), SETUP_TIMEOUT)?.get(path).await?;
    }
    Ok(())
}

/// Returns the id of the shipping method.
async fn configure(args: &GuestArgs, shop: &Client, ground: &Ground) -> anyhow::Result<String> {
    if let Some(keep) = &args.retention {
        let (admin, rule) = (ground.admin(SETUP_TIMEOUT)?, json!({"keep": keep}));
        admin.put("/api/v2/cluster/feed-retention", "retention", &rule).await.context("--retention")?;
    }
    if args.sm4 {
        let choice = json!({"cipher": "SM4_GCM"});
        ground.admin(SETUP_TIMEOUT)?.post("/api/v2/cluster/keys/cipher", "cipher", &choice).await.context("--sm4")?;
    }
    if args.protections {
        let setup = json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai"});
        shop.post("/api/v2/setup", "setup", &setup).await.context("--protections")?;
    }
    offer_mock(ground).await?;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 200_000}]}]});
    shop.put("/api/v2/config/tax", "tax", &tax).await?;
    create(shop, "promotions", "promotion", json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000})).await?;
    let zones = json!([{"regions": ["CN"], "first": 1, "first_fee_minor": SHIPPING_MINOR}]);
    let template = json!({"code": "POST", "by": "QUANTITY", "zones": zones});
    let template = create(shop, "shipping-templates", "template", template).await?;
    create(shop, "shipping-methods", "method", json!({"code": "POST", "name": "Post", "template_id": template})).await
}

/// The shop must have at least the `paid` orders, and at most the `ordered` ones. Without errors, both are equal.
fn judge(stocks: &[Value], ledger: &Value, first_units: u64, [paid, ordered]: [&SalesTally; 2]) -> anyhow::Result<()> {
    for (product, stock) in stocks.iter().enumerate() {
        let (units, sold) = (if product == 0 { first_units } else { UNITS }, paid.0[product]..=ordered.0[product]);
        let is_right = |(reserved, available)| reserved + available == units && sold.contains(&(reserved as i64));
        ensure!(
            stock["reserved"].as_u64().zip(stock["available"].as_u64()).is_some_and(is_right),
            "buyers have {sold:?} of the {units} units of product {product}, but its stock is {stock}"
        );
    }
    ensure!(ledger["balanced"] == true, "the ledger is not balanced: {ledger}");
    for ((account, least), (_, most)) in paid.credits().into_iter().zip(ordered.credits()) {
        let credit = -booked(ledger, account);
        ensure!((least..=most).contains(&credit), "{account} has {credit}, but buyers have paid {least} to {most}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Judges a shop with two units of the first product. `tax` is its credit for each of the `booked` orders.
    fn agrees(reserved: i64, booked: i64, tax: i64, [paid, ordered]: [i64; 2]) -> bool {
        let stocks = [2, 1_000_000].map(|units| json!({"reserved": reserved, "available": units - reserved}));
        let accounts = [("sales_revenue", 2_250), ("tax_payable", tax), ("shipping_income", 1_000)]
            .map(|(account, each)| json!({"account": account, "balance": -each * booked}));
        let ledger = json!({"balanced": true, "accounts": accounts});
        judge(&stocks, &ledger, 2, [&SalesTally(vec![paid; 2]), &SalesTally(vec![ordered; 2])]).is_ok()
    }

    #[test]
    fn stock_and_money_must_match_the_responses_to_buyers() {
        assert!(agrees(2, 2, 650, [2, 2]));
        assert!(agrees(2, 1, 650, [1, 2]), "a response was lost");
        assert!(!agrees(3, 3, 650, [3, 3]), "oversold");
        assert!(!agrees(1, 2, 650, [2, 2]), "an order has no stock");
        assert!(!agrees(2, 1, 650, [1, 1]), "stock has no order");
        assert!(!agrees(2, 1, 650, [2, 2]), "a payment is lost");
        assert!(!agrees(1, 2, 650, [1, 1]), "credited twice");
        assert!(!agrees(2, 2, 0, [2, 2]), "no tax was calculated");
    }
}
