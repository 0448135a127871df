//! Prints the time and the memory that a real node needs for the reports of a year, and checks their sums.
//!
//! The arguments are the numbers of orders and of products. The node is the program `agora` of the same
//! profile. Its products are created through the API. Placing the orders would take hours, so their facts
//! are written into its directory while it is stopped. Each has two lines and shipping. All products and
//! regions sell equally, which is the worst case for roll-ups.

use std::{
    env,
    error::Error,
    fs,
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    ops::ControlFlow,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use agora_domain::{
    id::{AccountId, PrefixedId, SkuId, Uid},
    money::Currency,
    time::DAY_MS,
};
use agora_facts::{FactArchive, FactLimits, FactRow, FactSums, LineKeys, OrderKeys, SalesChannel};
use serde_json::{Value, json};

type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

const YEAR: &str = "from=2025-01-01&to=2025-12-31";
/// That of a new shop.
const ZONE: &str = "Asia/Shanghai";
/// 2025-01-01 in [`ZONE`].
const START_MS: i64 = 1_735_660_800_000;
const END_MS: i64 = START_MS + 365 * DAY_MS;
/// The first one is that of the analyst.
const REGIONS: &str = "ZJ AH BJ CQ FJ GD GS GX GZ HA HB HE HI HL HN JL JS JX LN NM NX QH SC SD SH SN SX TJ XJ YN";
const CATEGORIES: usize = 200;
/// Number of products that are created at the same time.
const WRITERS: usize = 16;
/// Time for the work that a node does in the background after its start.
const SETTLING: Duration = Duration::from_secs(20);

struct YearShop {
    port: u16,
    key: String,
    node: Child,
}

impl Drop for YearShop {
    fn drop(&mut self) {
        let _ = self.node.kill().and_then(|()| self.node.wait());
    }
}

impl YearShop {
    fn start(program: &Path, config: &Path, port: u16) -> Outcome<Self> {
        let text = fs::read_to_string(config)?;
        let key = text.split('"').find(|word| word.starts_with("sk_live_")).ok_or("no shop key")?.to_owned();
        let log = fs::File::create(config.with_extension("log"))?;
        let mut command = Command::new(program);
        command.args(["start", "--exit-with-stdin", "--config"]).arg(config);
        let node = command.stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log).spawn()?;
        let shop = Self { port, key, node };
        shop.until("/readyz", |_| true)?;
        Ok(shop)
    }

    /// Returns the body of a success response. A request with a body is a write.
    fn send(&self, key: &str, path: &str, write: Option<(&str, &Value)>) -> Outcome<String> {
        let (method, name, body) =
            write.map_or(("GET", "", String::new()), |(name, body)| ("POST", name, body.to_string()));
        let mut request = format!("{method} {path} HTTP/1.0\r\nhost: localhost\r\nauthorization: Bearer {key}\r\n");
        if write.is_some() {
            request += &format!("idempotency-key: year-{name}\r\ncontent-type: application/json\r\n");
        }
        request += &format!("content-length: {}\r\n\r\n{body}", body.len());
        let (mut socket, mut response) = (TcpStream::connect(("127.0.0.1", self.port))?, String::new());
        socket.write_all(request.as_bytes())?;
        socket.read_to_string(&mut response)?;
        let (head, body) = response.split_once("\r\n\r\n").ok_or("no response")?;
        if head.starts_with("HTTP/1.0 2") { Ok(body.to_owned()) } else { Err(format!("{path}: {body}").into()) }
    }

    fn until(&self, path: &str, is_met: fn(&Value) -> bool) -> Outcome<Value> {
        retry(|| {
            let body: Value = serde_json::from_str(&self.send(&self.key, path, None)?).unwrap_or_default();
            if is_met(&body) { Ok(body) } else { Err(format!("{path} stays {body}").into()) }
        })
    }

    fn create(&self, list: &str, name: &str, body: &Value) -> Outcome<Value> {
        let created = retry(|| self.send(&self.key, &format!("/api/v2/{list}"), Some((name, body))))?;
        Ok(serde_json::from_str(&created)?)
    }

    /// Waits until the facts are built, and returns a report.
    fn built(&self) -> Outcome<Value> {
        self.until("/api/v2/reports/sales?metrics=units", |report| report["building"] == false)
    }

    /// Returns the SKUs.
    fn create_products(&self, count: usize) -> Outcome<Vec<SkuId>> {
        let mut categories = Vec::new();
        for name in (0..CATEGORIES).map(|number| format!("C{number}")) {
            categories.push(self.create("categories", &name, &json!({"name": name}))?["id"].take());
        }
        let create = |number: usize| -> Outcome<SkuId> {
            let name = format!("P{number}");
            let product = json!({
                "title": name, "description": "Picked in spring. ".repeat(30), "status": "ACTIVE",
                "category_ids": [categories[number % CATEGORIES]],
                "variants": [{"code": name, "price": {"amount": 100, "currency": "CNY"}}],
            });
            let created = self.create("products", &name, &product)?;
            let id = created["variants"][0]["sku_id"].as_str().and_then(|id| id.strip_prefix(SkuId::PREFIX));
            Ok(SkuId(id.and_then(|id| id.parse::<Uid>().ok()).ok_or("no SKU")?))
        };
        let share = |first: usize| (first..count).step_by(WRITERS).map(&create).collect::<Outcome<Vec<SkuId>>>();
        let share = &share;
        thread::scope(|scope| -> Outcome<Vec<SkuId>> {
            let writers: Vec<_> = (0..WRITERS).map(|first| scope.spawn(move || share(first))).collect();
            let mut skus = Vec::new();
            for writer in writers {
                skus.extend(writer.join().map_err(|_| "a writer has panicked")??);
            }
            Ok(skus)
        })
    }

    fn memory_mb(&self, field: &str) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.node.id())).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix(field)).unwrap_or_default();
        line.trim().trim_end_matches(" kB").parse::<u64>().unwrap_or(0) / 1_000
    }

    /// Requests a report twice, prints a line, and returns the report.
    fn measure(&self, name: &str, key: &str, query: &str) -> Outcome<Value> {
        // Resets the node's peak to its present size.
        let _ = fs::write(format!("/proc/{}/clear_refs", self.node.id()), "5");
        let (before_mb, mut seconds, mut body) = (self.memory_mb("VmRSS:"), [0.0_f64; 2], String::new());
        for taken in &mut seconds {
            let began = Instant::now();
            body = self.send(key, &format!("/api/v2/reports/{query}"), None)?;
            *taken = began.elapsed().as_secs_f64();
        }
        let ([first, again], peak_mb) = (seconds, self.memory_mb("VmHWM:"));
        println!("{name:<34}{first:>8.2} s{again:>8.2} s{before_mb:>8} MB{peak_mb:>8} MB");
        Ok(serde_json::from_str(&body)?)
    }
}

/// Tries for about two minutes.
fn retry<T>(attempt: impl Fn() -> Outcome<T>) -> Outcome<T> {
    for _ in 0..600 {
        if let Ok(result) = attempt() {
            return Ok(result);
        }
        thread::sleep(Duration::from_millis(200));
    }
    attempt()
}

fn net_sales(list: &Value) -> i64 {
    list.as_array().into_iter().flatten().filter_map(|row| row["figures"]["net_sales"]["amount"].as_i64()).sum()
}

fn main() -> Outcome<()> {
    let number = |at: usize, default: u64| env::args().nth(at).map_or(Ok(default), |text| text.parse::<u64>());
    let (orders, products) = (number(1, 1_000_000)?, number(2, 100_000)? as usize);
    let program = env::current_exe()?.ancestors().nth(2).ok_or("no directory of the build")?.join("agora");
    let (dir, began) = (tempfile::tempdir()?, Instant::now());
    let free = [TcpListener::bind("127.0.0.1:0")?, TcpListener::bind("127.0.0.1:0")?];
    let (port, peer_port) = (free[0].local_addr()?.port(), free[1].local_addr()?.port());
    drop(free);
    let mut init = Command::new(&program);
    init.args(format!("init --nodes 1 --http-port {port} --peer-port {peer_port} --dir").split(' ')).arg(dir.path());
    let output = init.output().map_err(|error| format!("cannot run {}: {error}", program.display()))?;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let config = dir.path().join("n1.toml");
    let shop = YearShop::start(&program, &config, port)?;
    let skus = shop.create_products(products)?;
    let analyst = json!({"name": "BI", "permissions": ["reports:read"], "report_scope": {"regions": ["CN-ZJ"]}});
    let analyst = shop.create("api-keys", "analyst", &analyst)?["secret"].as_str().ok_or("no key")?.to_owned();
    let head = shop.built()?;
    assert_eq!(head["time_zone"], ZONE);
    let index = head["as_of_index"].as_u64().ok_or("no log index")?;
    drop(shop);
    println!("{products} products in {CATEGORIES} categories, after {:.0?}", began.elapsed());

    let facts = fs::read_dir(dir.path().join("data/n1/reports"))?.next().ok_or("no directory of facts")??.path();
    fs::remove_dir_all(&facts)?;
    let (of_shop, of_region) = fill(facts.clone(), orders, &skus, index)?;
    let bytes: u64 = fs::read_dir(facts)?.flatten().flat_map(|file| file.metadata()).map(|file| file.len()).sum();
    println!("{orders} orders in files of {} MB, after {:.0?}", bytes / 1_000_000, began.elapsed());

    let shop = YearShop::start(&program, &config, port)?;
    shop.built()?;
    thread::sleep(SETTLING);
    println!("{:<34}{:>10}{:>10}{:>11}{:>11}", "report", "first", "again", "node", "its peak");
    let mut cell = String::new();
    for (name, is_scoped, query) in [
        ("totals by day", false, "interval=day"),
        ("category", false, "dim=category"),
        ("product", false, "dim=product"),
        ("SKU", false, "dim=sku"),
        ("region", false, "dim=region"),
        ("category by month", false, "dim=category&interval=month"),
        ("category by day", false, "dim=category&interval=day&limit=10"),
        ("scope of a region: by day", true, "interval=day"),
        ("scope of a region: product", true, "dim=product"),
        ("category and region", false, "dim=category,region"),
        ("product and region", false, "dim=product,region"),
        ("product and provider", false, "dim=product,provider"),
        ("product and promotion", false, "dim=product,promotion"),
        ("SKU and agent", false, "dim=sku,agent"),
        ("category and promotion", false, "dim=category,promotion"),
        ("product by day", false, "dim=product&interval=day&limit=10"),
        ("product and region by day", false, "dim=product,region&interval=day&limit=10"),
    ] {
        let (key, expected) = if is_scoped { (&analyst, of_region) } else { (&shop.key, of_shop) };
        let report = shop.measure(name, key, &format!("sales?{YEAR}&{query}"))?;
        assert_eq!(net_sales(&report["totals"]), expected, "{name}");
        assert!(!query.contains("dim=") || net_sales(&report["rows"]) == expected, "the rows of {name}");
        if name == "category" {
            cell = report["rows"][0]["cell"].as_str().ok_or("no cell")?.to_owned();
        }
    }
    let drilled = shop.measure("drill: products of a category", &shop.key, &format!("drill?cell={cell}"))?;
    assert!(net_sales(&drilled["rows"]) > 0, "{drilled}");
    let drilled = shop.measure("drill: its orders", &shop.key, &format!("drill?cell={cell}&level=orders"))?;
    assert!(net_sales(&drilled["orders"]) > 0, "{drilled}");
    for (name, query) in [
        ("customers by month", format!("{YEAR}&interval=month")),
        ("customers of a month", "from=2025-03-01&to=2025-03-31".to_owned()),
    ] {
        let report = shop.measure(name, &shop.key, &format!("customers?{query}"))?;
        println!("  returning customers: {}", report["totals"]["returning_customers"]);
    }
    Ok(())
}

/// Writes the facts of the log up to `entries`. Returns the net sales of the shop and of the first region.
fn fill(dir: PathBuf, orders: u64, skus: &[SkuId], entries: u64) -> Outcome<(i64, i64)> {
    let archive = FactArchive::open(Some(dir), Some(ZONE), FactLimits::default());
    let providers = ["stripe", "wechat", "alipay"].map(Arc::<str>::from);
    let regions: Vec<Arc<str>> = REGIONS.split(' ').map(|code| format!("CN-{code}").into()).collect();
    let (mut of_shop, mut of_region, mut seed) = (0, 0, 1_u64);
    let mut below = |limit: u64| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (seed >> 33) % limit
    };
    for index in 1..=entries {
        let (mut rows, mut time_ms) = (Vec::new(), START_MS);
        for number in (index - 1) * orders / entries..index * orders / entries {
            time_ms = START_MS + (i128::from(number) * i128::from(END_MS - START_MS) / i128::from(orders)) as i64;
            let region = below(regions.len() as u64) as usize;
            let order_keys = OrderKeys {
                currency: Some(Currency::CNY),
                channel: if below(10) == 0 { SalesChannel::Api } else { SalesChannel::Cart },
                provider: Some(providers[below(3) as usize].clone()),
                region: Some(regions[region].clone()),
                agent: (below(20) == 0).then(|| Uid(below(100).into())),
                is_returning: below(2) == 0,
                is_unknown_buyer: false,
                is_test: false,
            };
            let (order, account) = (Some(Uid::new(time_ms, 1, number)), Some(AccountId(Uid(below(orders).into()))));
            for line in 0..3 {
                let (is_shipping, price) = (line == 2, 100 + below(10_000) as i64);
                let goods = FactSums { lines: 1, units: 1, gross_sales: price, tax: price / 10, ..FactSums::default() };
                let mut sums = if is_shipping { FactSums { shipping: 800, ..FactSums::default() } } else { goods };
                sums.count = i64::from(line == 0);
                let promotions = (below(5) == 0).then(|| Uid(below(5).into())).into_iter().collect();
                of_shop += sums.net_sales();
                of_region += if region == 0 { sums.net_sales() } else { 0 };
                rows.push(FactRow {
                    time_ms,
                    index,
                    order,
                    account,
                    line: Some(line),
                    sku: (!is_shipping).then(|| skus[below(skus.len() as u64) as usize]),
                    order_keys: order_keys.clone(),
                    line_keys: LineKeys { is_shipping, tax_ppm: Some(100_000), promotions, ..LineKeys::default() },
                    sums,
                    ..FactRow::default()
                });
            }
        }
        // So many events make files of the last rows too.
        let (events, time_ms) = if index == entries { (usize::MAX, END_MS) } else { (0, time_ms) };
        archive.append(rows, events, index, time_ms)?;
        archive.save().map_err(|(error, _)| error)?;
    }
    archive.roll_up(&mut |_| if archive.save().is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) });
    archive.save().map_err(|(error, _)| error)?;
    Ok((of_shop, of_region))
}
