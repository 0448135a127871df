//! `agora bench checkout`, `storefront`, `shop` and `soak`: guests who browse and buy, without the
//! shop's key.
//!
//! Each guest has a new e-mail address. The generator acts as their proxy and names a network address
//! for each, so the limits per address stay on.

use std::{collections::BTreeMap, rc::Rc, time::Duration};

use agora_client::http_port::HttpPort;
use anyhow::{Context, ensure};
use futures_util::future::LocalBoxFuture;
use tokio::time::timeout;

use super::{
    Prepared,
    guest_mail::GuestMail,
    guest_socket::GuestSocket,
    number_after,
    orders::placed,
    sequences::{GuestStep, OPS, WRITES, sequence},
    storefront::{BenchShop, SHIPPING_MINOR, TEAS, ask_each_node, discounted_minor},
    text_after,
};
use crate::{
    args::{BrowserSequence, CheckoutArgs, GuestArgs, StorefrontArgs},
    dice::Dice,
    engine::{Script, Verdict},
    ground::Ground,
    recorder::Count,
    report::Report,
    request::Request,
    response,
};

/// Time after which a frame counts as missing.
const FRAME_TIMEOUT: Duration = Duration::from_secs(30);
/// The shop counts only the visits of browsers.
const BROWSER: &str = "Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0.0.0 Safari/537.36";

/// Returns the name of a guest's sequence, for a number below 100.
type GuestPlan = fn(usize) -> &'static str;

fn visit(percentile: usize) -> &'static str {
    match percentile {
        0..50 => "browse",
        50..80 => "search",
        80..90 => "abandon",
        _ => "search and buy",
    }
}

pub async fn checkout(args: &CheckoutArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    let (ends, rate) = (args.units.is_some(), ground.load.rate);
    ensure!(!ends || ground.load.warmup.unwrap_or(0) == 0, "with --units every buyer counts: leave out --warmup");
    let shop = Rc::new(BenchShop::open(&args.guests, args.units, ground).await?);
    let plan: GuestPlan = if args.fewest { |_| "fewest" } else { |_| "checkout" };
    let scripts = scripts(&shop, plan, ground).await?;
    Ok((Prepared { unit: "checkout", ops: OPS, writes: WRITES, scripts, rate, ends }, shop))
}

pub async fn storefront(args: &StorefrontArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    // In a closed loop, mails can fall behind. Those of a warm-up would then count as the cost of other buyers.
    let rate = ground.load.rate;
    let ends = rate.is_none();
    ensure!(!ends || ground.load.warmup.unwrap_or(0) == 0, "without --rate every buyer counts: leave out --warmup");

    let shop = BenchShop::open(&args.guests, None, ground).await?;
    let shop = Rc::new(BenchShop { mail: Some(GuestMail::start(ground).await?), ..shop });
    await_search(ground).await?;
    ground.console.progress(&format!("the storefront is at http://{}", ground.cluster.endpoints[0]));

    let plan: GuestPlan = match args.sequence {
        BrowserSequence::Current => |_| "storefront",
        BrowserSequence::Release08 => |_| "storefront 0.8",
    };
    let scripts = scripts(&shop, plan, ground).await?;
    Ok((Prepared { unit: "checkout", ops: OPS, writes: WRITES, scripts, rate, ends }, shop))
}

pub async fn shop(args: &GuestArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    with_pages(args, visit, "visit", ground).await
}

/// Every guest buys, and half of them read pages or search first.
pub async fn soak(args: &GuestArgs, ground: &Ground) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    let plan: GuestPlan = |percentile| ["checkout", "fewest", "search and buy", "browse and buy"][percentile % 4];
    with_pages(args, plan, "checkout", ground).await
}

async fn with_pages(
    args: &GuestArgs,
    plan: GuestPlan,
    unit: &'static str,
    ground: &Ground,
) -> anyhow::Result<(Prepared, Rc<BenchShop>)> {
    let shop = Rc::new(BenchShop::open(args, None, ground).await?);
    await_search(ground).await?;
    let scripts = scripts(&shop, plan, ground).await?;
    Ok((Prepared { unit, ops: OPS, writes: WRITES, scripts, rate: args.load.rate, ends: false }, shop))
}

/// The first search waits for the node's index.
async fn await_search(ground: &Ground) -> anyhow::Result<()> {
    ask_each_node(ground, "/api/v2/search/products?sort=price").await
}

async fn scripts(shop: &Rc<BenchShop>, plan: GuestPlan, ground: &Ground) -> anyhow::Result<Vec<Box<dyn Script>>> {
    let nodes = ground.targets().await?.into_iter().cycle().take(ground.load.connections);
    let script =
        |(number, node)| Box::new(GuestLine::new(Rc::clone(shop), plan, node, number, ground.seed)) as Box<dyn Script>;
    Ok(nodes.enumerate().map(script).collect())
}

/// Removes the steps that no guest took, and says when guests were rejected.
pub fn complete(report: &mut Report) {
    report.operations.retain(|op| op.per_second > 0.0 || op.refused + op.errors > 0);
    if report.refused > 0 {
        let at_start: u64 = report.operations.iter().filter(|op| op.name == "cart").map(|op| op.refused).sum();
        report.remarks.push(("refused a cart".to_owned(), at_start.to_string()));
        report.remarks.push(("refused at another step".to_owned(), (report.refused - at_start).to_string()));
    }
}

/// One guest after the other. A guest counts after the last request.
struct GuestLine {
    shop: Rc<BenchShop>,
    plan: GuestPlan,
    /// The node of the guests' sockets.
    node: HttpPort,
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
    /// The values of the variables in the steps.
    values: BTreeMap<&'static str, String>,
    socket: Option<GuestSocket>,
}

impl GuestProgress {
    fn fill(&self, template: &str) -> String {
        let mut parts = template.split('$');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = part.split_at(part.bytes().take_while(u8::is_ascii_alphanumeric).count());
            text.extend([self.values[name].as_str(), rest]);
        }
        text
    }
}

impl GuestLine {
    fn new(shop: Rc<BenchShop>, plan: GuestPlan, node: HttpPort, connection: usize, seed: u64) -> Self {
        let dice = Dice::new(seed.wrapping_add(connection as u64));
        Self { shop, plan, node, dice, connection, guests: 0, guest: GuestProgress::default() }
    }

    fn arrive(&mut self) {
        let shop = &self.shop;
        let dice = &mut self.dice;
        let count = shop.skus.len();
        let first = if shop.scarce_units.is_some() { 0 } else { dice.below(count) };
        let second = (first + 1 + dice.below(count - 1)) % count;
        self.guests += 1;

        let values = BTreeMap::from([
            ("sku1", shop.skus[first].clone()),
            ("sku2", shop.skus[second].clone()),
            ("slug1", format!("tea-{first}")),
            ("slug2", format!("tea-{second}")),
            ("category", shop.categories[first % shop.categories.len()].clone()),
            ("word", TEAS[first % TEAS.len()].to_owned()),
            ("method", shop.shipping_method.clone()),
            ("email", format!("guest-{}-{}@example.com", self.connection, self.guests)),
            ("origin", format!("http://{}", self.node)),
            // The total is not taken from the quote, so a shop that skips a rule rejects the order.
            ("total", (discounted_minor(first) + discounted_minor(second) + SHIPPING_MINOR).to_string()),
        ]);
        self.guest = GuestProgress {
            steps: sequence((self.plan)(dice.below(100))),
            // RFC 2544 reserves this range for benchmarks.
            network: format!("198.18.{}.{}", dice.below(256), dice.below(256)),
            products: [first, second],
            values,
            socket: None,
        };
    }

    fn write(&self, step: &GuestStep, request: &mut Request) {
        let guest = &self.guest;
        let path = guest.fill(step.target);
        if WRITES.contains(&step.op) {
            request.write(step.method, &[&path]).body().extend_from_slice(guest.fill(step.body).as_bytes());
        } else {
            request.begin(step.method, &[&path]);
        }

        request.header("X-Forwarded-For", &guest.network);
        for (name, value) in &step.headers {
            request.header(name, &guest.fill(value));
        }
        if !path.starts_with("/api/") {
            request.header("Accept-Encoding", "gzip");
        } else if step.name() == "visit" {
            request.header("User-Agent", BROWSER);
        } else if guest.values.contains_key("token") {
            request.header("Authorization", &guest.fill("Bearer $token"));
        }
    }

    /// Takes what later requests need from a success response. Returns `None` if it is missing.
    fn accept(&mut self, step: &GuestStep, body: &[u8]) -> Option<()> {
        let values = &mut self.guest.values;
        let text = |name: &[u8]| text_after(body, name).map(str::to_owned);
        let number = |name: &[u8]| number_after(body, name).map(|number| number.to_string());
        match step.name() {
            "cart" => values.extend([
                ("cart", text(b"\"id\":\"")?),
                ("token", text(b"\"token\":\"")?),
                ("version", number(b"\"version\":")?),
            ]),
            "delivery" => values.extend([("version", number(b"\"version\":")?)]),
            "order" => {
                values.extend([
                    ("order", text(b"\"order_no\":\"")?),
                    ("token", text(b"\"order_token\":\"")?),
                    ("index", number(b"\"log_index\":")?),
                ]);
                if let Some(mail) = &self.shop.mail {
                    mail.note_order_of(&values["email"]);
                }
            }
            "ticket" => values.extend([("ticket", text(b"\"ticket\":\"")?)]),
            "payment" => values.extend([("payment", text(b"\"pay_no\":\"")?)]),
            "capture" if text(b"\"status\":\"")? != "CAPTURED" => return None,
            "capture" => {
                self.shop.note_paid(&values["order"], self.guest.products);
                if let Some(mail) = &self.shop.mail {
                    mail.expect_for(&values["email"]);
                }
            }
            _ => {}
        }
        Some(())
    }

    fn judge(&mut self, step: &GuestStep, status: u16, body: &[u8]) -> Count {
        let is_busy = status == 503 && response::count(body, b"\"applied\":\"unknown\"") == 0;
        let is_order_rejected = step.name() == "order" && (is_busy || (400..500).contains(&status));
        if is_order_rejected {
            self.shop.ordered.borrow_mut().add(self.guest.products, -1);
        }

        match status {
            _ if is_busy => Count::REFUSED,
            _ if is_order_rejected => placed(status, body),
            200 | 201 if self.accept(step, body).is_some() => Count::DONE,
            _ => Count::ERROR,
        }
    }

    /// Opens the socket, or waits for a frame on it.
    async fn listen(&mut self, step: &GuestStep) -> anyhow::Result<()> {
        let guest = &mut self.guest;
        let mut wanted = step.target;
        if step.name() == "socket" {
            guest.socket = Some(GuestSocket::open(&self.node, &guest.fill(step.target), &guest.network).await?);
            wanted = "ready";
        }

        // The frame stays missing if the wait fails or never ends.
        let missing = &self.shop.missing_frames;
        missing.set(missing.get() + 1);
        let index = guest.socket.as_mut().context("no socket is open")?.wait_for(wanted).await?;
        missing.set(missing.get() - 1);
        guest.values.insert("index", index.to_string());
        Ok(())
    }
}

impl Script for GuestLine {
    fn prepare(&mut self) -> Option<LocalBoxFuture<'_, anyhow::Result<()>>> {
        let (step, rest) =
            self.guest.steps.split_first().filter(|(step, _)| matches!(step.name(), "socket" | "frame"))?;
        self.guest.steps = rest;
        Some(Box::pin(async move { timeout(FRAME_TIMEOUT, self.listen(step)).await.context("no frame in time")? }))
    }

    fn next(&mut self, request: &mut Request) -> Option<usize> {
        if self.guest.steps.is_empty() {
            if self.shop.scarce_units.is_some() && self.guests > 0 {
                return None;
            }
            self.arrive();
        }
        let step = &self.guest.steps[0];
        self.write(step, request.without_shop_key());
        if step.name() == "order" {
            self.shop.ordered.borrow_mut().add(self.guest.products, 1);
        }
        Some(step.op)
    }

    fn answered(&mut self, status: u16, body: &[u8]) -> Verdict {
        let (step, rest) = self.guest.steps.split_first().expect("a request was sent");
        let count = self.judge(step, status, body);
        if count != Count::DONE || rest.is_empty() {
            self.guest = GuestProgress::default();
            return Verdict::end(count);
        }

        self.guest.steps = rest;
        Verdict::then(Count::NOTHING)
    }

    fn broken(&mut self) {
        self.guest = GuestProgress::default();
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::RefCell, collections::BTreeSet};

    use super::*;
    use crate::scenario::storefront::SalesTally;

    const SUCCESS: &[u8] =
        br#"{"id":"c","token":"ct","version":4,"order_no":"o","order_token":"ot","pay_no":"p","log_index":7}"#;

    fn line_of(connection: usize) -> GuestLine {
        let paid = RefCell::new(SalesTally(vec![0; 2]));
        let skus = vec!["a".into(), "b".into()];
        let categories = vec!["/c".into()];
        let shipping_method = "m".into();
        let shop = BenchShop {
            skus,
            categories,
            shipping_method,
            scarce_units: None,
            ordered: paid.clone(),
            paid,
            recently_paid: RefCell::default(),
            mail: None,
            missing_frames: 0.into(),
        };
        GuestLine::new(Rc::new(shop), |_| "checkout", "127.0.0.1:1".parse().unwrap(), connection, 1)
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
        assert_eq!((verdict.more, line.next(&mut request)), (false, Some(0)));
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

    #[test]
    fn a_busy_shop_refuses_a_guest_unless_the_outcome_is_unknown() {
        assert_eq!(after(0, 503, r#"{"applied":false}"#), (Count::REFUSED, 0, 0));
        assert_eq!(after(4, 503, r#"{"applied":false}"#), (Count::REFUSED, 0, 0));
        assert_eq!(after(5, 503, r#"{"applied":false}"#), (Count::REFUSED, 1, 0));
        assert_eq!(after(4, 503, r#"{"applied":"unknown"}"#), (Count::ERROR, 1, 0));
    }

    /// patibandlavenkatamanideep/memoryops-ai#147: a benchmark published the latency of a rate limiter.
    #[test]
    fn a_rate_limit_or_a_redirect_is_an_error_at_every_step() {
        for (successes, status) in
            (0..sequence("checkout").len()).flat_map(|successes| [(successes, 429), (successes, 302)])
        {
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
