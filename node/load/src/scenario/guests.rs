//! `agora bench checkout` and `agora bench shop`: guests who browse and buy, without the shop's key.
//!
//! Each guest has a new e-mail address. The generator acts as their proxy and names a network address
//! for each, so the limits per address stay on.

use std::rc::Rc;

use anyhow::ensure;

use self::GuestStep::{Capture, Cart, Category, Choices, Home, Line, Order, Payment, Product, Search};
use super::{
    Prepared, number_after,
    orders::placed,
    storefront::{BenchShop, SHIPPING_MINOR, TEAS, ask_each_node, discounted_minor},
    text_after,
};
use crate::{
    args::{CheckoutArgs, GuestArgs},
    dice::Dice,
    engine::{Script, Verdict},
    ground::Ground,
    recorder::Count,
    request::Request,
};

/// In the order of [`OPS`].
#[derive(Clone, Copy, PartialEq)]
enum GuestStep {
    Cart,
    Line,
    Choices,
    Order,
    Payment,
    Capture,
    Home,
    Category,
    Search,
    Product,
}

const OPS: &[&str] =
    &["cart", "line", "delivery", "order", "payment", "capture", "home", "category", "search", "product"];
const WRITES: &[usize] = &[0, 1, 2, 3, 4];
const CHECKOUT: &[GuestStep] = &[Cart, Line, Line, Choices, Order, Payment, Capture];
const ADDRESS: &str =
    r#"{"name":"Ada Li","country":"CN","region":"CN-33","city":"Hangzhou","line1":"1 Longjing Road"}"#;

/// Returns the requests of a visit, for a number below 100.
fn visit(percentile: usize) -> &'static [GuestStep] {
    match percentile {
        0..50 => &[Home, Category, Product],
        50..80 => &[Search, Product],
        80..90 => &[Category, Product, Cart, Line],
        _ => &[Search, Product, Cart, Line, Line, Choices, Order, Payment, Capture],
    }
}

pub async fn checkout(args: &CheckoutArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    let (ends, rate) = (args.units.is_some(), ground.load.rate);
    ensure!(!ends || ground.load.warmup.unwrap_or(0) == 0, "with --units every buyer counts: leave out --warmup");
    let shop = Rc::new(BenchShop::open(&args.guests, args.units, ground).await?);
    let scripts = scripts(&shop, |_| CHECKOUT, ground);
    Ok((Prepared { unit: "checkout", ops: &OPS[..Home as usize], writes: WRITES, scripts, rate, ends }, shop))
}

pub async fn shop(args: &GuestArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    let shop = Rc::new(BenchShop::open(args, None, ground).await?);
    // The first search waits for the node's index.
    ask_each_node(ground, "/api/v2/search/products?sort=price").await?;
    let scripts = scripts(&shop, visit, ground);
    Ok((Prepared { unit: "visit", ops: OPS, writes: WRITES, scripts, rate: args.load.rate, ends: false }, shop))
}

fn scripts(shop: &Rc<BenchShop>, plan: fn(usize) -> &'static [GuestStep], ground: &Ground) -> Vec<Box<dyn Script>> {
    let script = |number| Box::new(GuestLine::new(Rc::clone(shop), plan, number, ground.seed)) as Box<dyn Script>;
    (0..ground.load.connections).map(script).collect()
}

/// One guest after the other. A guest counts after the last request.
struct GuestLine {
    shop: Rc<BenchShop>,
    plan: fn(usize) -> &'static [GuestStep],
    dice: Dice,
    connection: usize,
    guests: u64,
    guest: GuestProgress,
}

#[derive(Default)]
struct GuestProgress {
    /// Requests without a response so far.
    steps: &'static [GuestStep],
    network: String,
    products: [usize; 2],
    lines: usize,
    /// Id of the cart, then the number of the order, then that of the payment.
    id: String,
    authorization: Option<String>,
    cart_version: u64,
}

impl GuestLine {
    fn new(shop: Rc<BenchShop>, plan: fn(usize) -> &'static [GuestStep], connection: usize, seed: u64) -> Self {
        let dice = Dice::new(seed.wrapping_add(connection as u64));
        Self { shop, plan, dice, connection, guests: 0, guest: GuestProgress::default() }
    }

    fn arrive(&mut self) {
        let (dice, count) = (&mut self.dice, self.shop.skus.len());
        let first = if self.shop.scarce_units.is_some() { 0 } else { dice.below(count) };
        self.guests += 1;
        self.guest = GuestProgress {
            steps: (self.plan)(dice.below(100)),
            // RFC 2544 reserves this range for benchmarks.
            network: format!("198.18.{}.{}", dice.below(256), dice.below(256)),
            products: [first, (first + 1 + dice.below(count - 1)) % count],
            ..GuestProgress::default()
        };
    }

    /// Begins the request of a step, and returns its body.
    fn begin(&self, step: GuestStep, request: &mut Request) -> String {
        let (shop, GuestProgress { id, products, lines, cart_version, .. }) = (&self.shop, &self.guest);
        match step {
            Cart => request.write("POST", &["/api/v2/carts"]),
            Line => request.write("PUT", &["/api/v2/carts/", id, "/lines/", &shop.skus[products[*lines]]]),
            Choices => request.write("PATCH", &["/api/v2/carts/", id]),
            Order => request.write("POST", &["/api/v2/carts/", id, "/checkout"]),
            Payment => request.write("POST", &["/api/v2/payments"]),
            Capture => request.begin("GET", &["/api/v2/payments/", id, "?wait=25s"]),
            Home => request.begin("GET", &["/"]),
            Category => request.begin("GET", &[&shop.categories[products[0] % shop.categories.len()]]),
            Search => request.begin("GET", &["/search?q=", TEAS[products[0] % TEAS.len()], "+tea"]),
            Product => request.begin("GET", &["/p/tea-", &products[0].to_string()]),
        };
        match step {
            Cart => "{}".to_owned(),
            Line => r#"{"quantity":1}"#.to_owned(),
            Choices => format!(
                r#"{{"email":"guest-{}-{}@example.com","shipping_method_id":"{}",
                "destination":{{"country":"CN","region":"CN-33"}}}}"#,
                self.connection, self.guests, shop.shipping_method
            ),
            // The total is not taken from the quote, so a shop that skips a rule rejects the order.
            Order => format!(
                r#"{{"cart_version":{cart_version},"address":{ADDRESS},"payment_provider":"mock",
                "expected_total":{{"amount":{},"currency":"CNY"}}}}"#,
                products.map(discounted_minor).iter().sum::<i64>() + SHIPPING_MINOR
            ),
            Payment => format!(r#"{{"order_no":"{id}","provider":"mock"}}"#),
            Capture => String::new(),
            Home | Category | Search | Product => {
                request.header("Accept-Encoding", "gzip");
                String::new()
            }
        }
    }

    /// Takes what later requests need from a success response. Returns `None` if it is missing.
    fn accept(&mut self, step: GuestStep, body: &[u8]) -> Option<()> {
        let guest = &mut self.guest;
        let text = |name: &[u8]| text_after(body, name).map(str::to_owned);
        let bearer = |name: &[u8]| text_after(body, name).map(|token| format!("Bearer {token}"));
        match step {
            Cart => (guest.id, guest.authorization) = (text(b"\"id\":\"")?, Some(bearer(b"\"token\":\"")?)),
            Line => guest.lines += 1,
            Choices => guest.cart_version = number_after(body, b"\"version\":")?,
            Order => {
                guest.id = text(b"\"order_no\":\"")?;
                guest.authorization = Some(bearer(b"\"order_token\":\"")?);
            }
            Payment => guest.id = text(b"\"pay_no\":\"")?,
            Capture if text(b"\"status\":\"")? != "CAPTURED" => return None,
            Capture => self.shop.paid.borrow_mut().add(guest.products, 1),
            Home | Category | Search | Product => {}
        }
        Some(())
    }
}

impl Script for GuestLine {
    fn next(&mut self, request: &mut Request) -> Option<usize> {
        if self.guest.steps.is_empty() {
            if self.shop.scarce_units.is_some() && self.guests > 0 {
                return None;
            }
            self.arrive();
        }
        let step = self.guest.steps[0];
        let body = self.begin(step, request.without_shop_key());
        request.header("X-Forwarded-For", &self.guest.network).body().extend_from_slice(body.as_bytes());
        if let Some(authorization) = &self.guest.authorization {
            request.header("Authorization", authorization);
        }
        if step == Order {
            self.shop.ordered.borrow_mut().add(self.guest.products, 1);
        }
        Some(step as usize)
    }

    fn answered(&mut self, status: u16, body: &[u8]) -> Verdict {
        let (&step, rest) = std::mem::take(&mut self.guest.steps).split_first().expect("a request was sent");
        if step == Order && (400..500).contains(&status) {
            self.shop.ordered.borrow_mut().add(self.guest.products, -1);
            return Verdict::end(placed(status, body));
        }
        if !matches!(status, 200 | 201) || self.accept(step, body).is_none() {
            return Verdict::end(Count::ERROR);
        }
        self.guest.steps = rest;
        if rest.is_empty() { Verdict::end(Count::DONE) } else { Verdict::then(Count::NOTHING) }
    }

    fn broken(&mut self) {
        self.guest.steps = &[];
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::RefCell, collections::BTreeSet};

    use super::*;
    use crate::scenario::storefront::SalesTally;

    const SUCCESS: &[u8] = br#"{"id":"c","token":"ct","version":4,"order_no":"o","order_token":"ot","pay_no":"p"}"#;

    fn line_of(connection: usize) -> GuestLine {
        let paid = RefCell::new(SalesTally(vec![0; 2]));
        let (skus, categories, shipping_method) = (vec!["a".into(), "b".into()], Vec::new(), "m".into());
        let shop = BenchShop { skus, categories, shipping_method, scarce_units: None, ordered: paid.clone(), paid };
        GuestLine::new(Rc::new(shop), |_| CHECKOUT, connection, 1)
    }

    /// Gives a response after some `successes`. Returns its count, and the numbers of possible and paid orders.
    fn after(successes: usize, status: u16, body: &str) -> (Count, i64, i64) {
        let mut line = line_of(0);
        let mut request = Request::new(&["127.0.0.1:1".parse().unwrap()], "key", "r", 0);
        for _ in 0..successes {
            line.next(&mut request);
            assert_eq!(line.answered(200, SUCCESS), Verdict::then(Count::NOTHING));
        }
        line.next(&mut request);
        let verdict = line.answered(status, body.as_bytes());
        assert_eq!((verdict.more, line.next(&mut request)), (false, Some(Cart as usize)));
        assert!(!String::from_utf8_lossy(request.bytes()).contains("Bearer"), "a new guest has no key or token");
        (verdict.count, line.shop.ordered.borrow().orders(), line.shop.paid.borrow().orders())
    }

    #[test]
    fn a_checkout_counts_only_when_its_payment_is_captured() {
        assert_eq!(after(6, 200, r#"{"status":"CAPTURED"}"#), (Count::DONE, 1, 1));
        assert_eq!(after(6, 200, r#"{"status":"PENDING"}"#), (Count::ERROR, 1, 0));
        assert_eq!(after(4, 409, "INVENTORY_SHORTAGE"), (Count::REFUSED, 0, 0));
        assert_eq!(after(4, 409, "PRICE_CHANGED"), (Count::ERROR, 0, 0));
        assert_eq!(after(4, 504, ""), (Count::ERROR, 1, 0));
    }

    /// patibandlavenkatamanideep/memoryops-ai#147: a benchmark published the latency of a rate limiter.
    #[test]
    fn a_rate_limit_or_a_redirect_is_an_error_at_every_step() {
        for (successes, status) in (0..CHECKOUT.len()).flat_map(|successes| [(successes, 429), (successes, 302)]) {
            assert_eq!(after(successes, status, "").0, Count::ERROR);
        }
    }

    /// processone/tsung#102: virtual users drew the same random values.
    #[test]
    fn connections_do_not_repeat_the_guests_of_others() {
        let mut networks = BTreeSet::new();
        for mut line in (0..50).map(line_of) {
            for _ in 0..20 {
                line.arrive();
                networks.insert(line.guest.network.clone());
            }
        }
        assert!(networks.len() > 950, "1,000 guests have {} addresses", networks.len());
    }
}
