//! Reports of random facts are compared with plain sums of their rows.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    ops::ControlFlow,
    sync::Arc,
    time::Duration,
};

use agora_api_base::config::ApiConfig;
use agora_domain::{
    Currency, SkuId, Uid,
    agents::Agent,
    document::DocumentBody,
    id::PrefixedId,
    pricing::{CouponBatch, Promotion},
    time::DAY_MS,
};
use agora_facts::{FactArchive, FactKind, FactLimits, FactRow, FactStore, SalesChannel};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::sales::{drill, each, figure, report};
use crate::tests::{Bench, get, money, post, rules::create, sign_in::with, text};

const RANGE: &str = "from=2025-01-01T00:00:00Z&to=2025-01-04T00:00:00Z";
const START_MS: i64 = 1_735_689_600_000;
const DIMENSIONS: [&str; 12] = [
    "category",
    "product",
    "sku",
    "promotion",
    "coupon_batch",
    "agent",
    "provider",
    "region",
    "channel",
    "customer_type",
    "tax_rate",
    "tax_status",
];

struct Dice(u64);

impl Dice {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % limit
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())].clone()
    }

    fn ids(&mut self) -> Vec<Uid> {
        (1..4).filter(|_| self.below(3) == 0).map(Uid).collect()
    }

    fn row(&mut self, skus: &[SkuId]) -> FactRow {
        let mut row = FactRow { kind: self.pick(&[FactKind::Sale, FactKind::Return]), ..FactRow::default() };
        row.time_ms = START_MS + self.below(3 * DAY_MS as usize) as i64;
        row.sku = (self.below(4) > 0).then(|| self.pick(skus));
        row.sums.gross_sales = self.below(100_000) as i64;
        row.sums.returns = self.below(50_000) as i64;

        row.order_keys.currency = self.pick(&["CNY", "JPY"]).parse().ok();
        row.order_keys.channel = self.pick(&[SalesChannel::Cart, SalesChannel::Imported]);
        row.order_keys.provider = self.pick(&[None, Some("mock"), Some("stripe")]).map(Arc::from);
        row.order_keys.region = self.pick(&[None, Some("CN-ZJ"), Some("DE")]).map(Arc::from);
        row.order_keys.agent = self.ids().pop();
        row.order_keys.is_returning = self.below(2) == 0;
        row.order_keys.is_unknown_buyer = self.below(5) == 0;

        row.line_keys.is_shipping = row.sku.is_none() && self.below(2) == 0;
        row.line_keys.tax_ppm = self.pick(&[None, Some(0), Some(70_000), Some(190_000)]);
        row.line_keys.promotions = self.ids();
        row.line_keys.coupon_batches = self.ids();
        row
    }
}

/// A shop whose facts are written by the test.
struct FilledShop {
    bench: Bench,
    home: TempDir,
    /// The category and the product of each SKU.
    places: BTreeMap<SkuId, (String, String)>,
}

impl FilledShop {
    async fn start() -> Self {
        let home = TempDir::new().unwrap();
        let bench = Bench::with(ApiConfig { reports_dir: Some(home.path().join("own")), ..ApiConfig::default() }).await;
        let mut places = BTreeMap::new();
        for name in ["Tea", "Cup"] {
            let (_, category) = create(&bench, "/api/v2/categories", json!({"name": name})).await;
            for code in (0..3).map(|number| format!("{name}{number}")) {
                let variant = json!({"code": code, "price": money(100)});
                let product = json!({"title": code, "category_ids": [category], "variants": [variant]});
                let product = bench.write(post("/api/v2/products", product)).await.expect(201);
                let sku = SkuId::parse_prefixed(&text(&product["variants"][0]["sku_id"])).unwrap();
                places.insert(sku, (category.clone(), text(&product["id"])));
            }
        }
        Self { bench, home, places }
    }

    /// Must precede the first report.
    async fn fill(&self, rows: &[FactRow]) {
        // Another store shows the name of the directory.
        let other = self.home.path().join("other");
        let store = FactStore::new(self.bench.state.shop.clone(), Some(other.clone()), FactLimits::default());
        store.reach(1, Duration::from_secs(60)).await;
        let name = fs::read_dir(other).unwrap().next().unwrap().unwrap().file_name();

        let limits = FactLimits { segment_rows: 1, roll_up_rows: 10, ..FactLimits::default() };
        let archive = FactArchive::open(Some(self.home.path().join("own").join(name)), None, limits);
        for (index, rows) in (1..).zip(rows.chunks(rows.len().div_ceil(3))) {
            let rows = rows.iter().map(|row| FactRow { index, ..row.clone() }).collect();
            archive.append(rows, 1, index, START_MS + 2 * DAY_MS).unwrap();
        }
        archive.roll_up(&mut |_| ControlFlow::Continue(()));
        archive.save().unwrap();
    }

    /// Returns the keys of a row as the API writes them.
    fn keys(&self, dimension: &str, row: &FactRow) -> Vec<String> {
        let FactRow { order_keys: order, line_keys: line, .. } = row;
        let place = row.sku.and_then(|sku| self.places.get(&sku));
        let ids = |prefix: &str, ids: &[Uid]| ids.iter().map(|id| format!("{prefix}{id}")).collect();
        let word = |word: Option<&str>| word.into_iter().map(str::to_owned).collect();
        let keys: Vec<String> = match dimension {
            "category" => word(place.map(|place| &*place.0)),
            "product" => word(place.map(|place| &*place.1)),
            "sku" => row.sku.iter().map(SkuId::to_string).collect(),
            "promotion" => ids(Promotion::KIND.id_prefix, &line.promotions),
            "coupon_batch" => ids(CouponBatch::KIND.id_prefix, &line.coupon_batches),
            "agent" => ids(Agent::KIND.id_prefix, order.agent.as_slice()),
            "provider" => word(order.provider.as_deref()),
            "region" => word(order.region.as_deref()),
            "channel" => vec![format!("{:?}", order.channel).to_lowercase()],
            "customer_type" if order.is_unknown_buyer => Vec::new(),
            "customer_type" => word(Some(if order.is_returning { "returning" } else { "new" })),
            "tax_rate" => line.tax_ppm.iter().map(u32::to_string).collect(),
            _ => word(line.tax_ppm.map(|ppm| if ppm > 0 { "taxed" } else { "untaxed" })),
        };
        let is_fee = line.is_shipping && DIMENSIONS[..4].contains(&dimension);
        if keys.is_empty() { word(Some(if is_fee { "shipping" } else { "none" })) } else { keys }
    }

    fn groups(&self, dimensions: &[&str], row: &FactRow) -> Vec<String> {
        dimensions.iter().fold(vec![row.order_keys.currency.unwrap().to_string()], |groups, dimension| {
            let keys = self.keys(dimension, row);
            groups.iter().flat_map(|group| keys.iter().map(move |key| format!("{group} {key}"))).collect()
        })
    }

    /// Checks the totals and the rows of a report, and returns the facts of its rests.
    fn check<'a>(&self, shown: &Value, dimensions: &[&str], rows: &[&'a FactRow], query: &str) -> Vec<&'a FactRow> {
        let name = |row: &Value| {
            let start = format!("{}{}", text(&row["currency"]), if row["rest"] == true { " rest" } else { "" });
            each(&row["keys"]).iter().fold(start, |name, key| format!("{name} {}", text(&key["id"])))
        };
        let cells = each(&shown["rows"]).iter().chain(each(&shown["totals"]));
        let listed: BTreeMap<_, _> = cells.map(|row| (name(row), figure(row, "net_sales"))).collect();

        let mut expected = BTreeMap::from([(name(&shown["totals"][0]), 0)]);
        let mut of_rests = Vec::new();
        for &row in rows {
            let currency = row.order_keys.currency.unwrap().to_string();
            let rest = format!("{currency} rest");
            let cell_of = |group: String| if listed.contains_key(&group) { group } else { rest.clone() };
            let cells: BTreeSet<_> = self.groups(dimensions, row).into_iter().map(cell_of).chain([currency]).collect();
            of_rests.extend(cells.contains(&rest).then_some(row));
            for cell in cells {
                *expected.entry(cell).or_default() += row.sums.net_sales();
            }
        }
        assert_eq!(listed, expected, "{query}");
        of_rests
    }

    async fn with_random_rows(dice: &mut Dice) -> (Self, Vec<FactRow>) {
        let shop = Self::start().await;
        let skus: Vec<_> = shop.places.keys().copied().chain([1, 2].map(|id| SkuId(Uid(id)))).collect();
        let rows: Vec<_> = (0..300).map(|_| dice.row(&skus)).collect();
        shop.fill(&rows).await;
        (shop, rows)
    }
}

/// Reports: apache/datafusion#781 and ClickHouse/ClickHouse#49280 (rows without a key join another group or
/// get lost), apache/lucene#611 (a row with two values counts twice in the total), apache/druid#2255 (a filter
/// on such values), apache/druid#1825 (the result depends on the order of the dimensions).
#[tokio::test(flavor = "multi_thread")]
async fn all_pairs_of_dimensions_and_the_drills_of_their_rests_equal_plain_sums() {
    let mut dice = Dice(1);
    let (shop, all) = FilledShop::with_random_rows(&mut dice).await;
    for pair in DIMENSIONS.into_iter().flat_map(|first| DIMENSIONS.map(|second| [first, second])) {
        let dimensions = if pair[0] == pair[1] { &pair[..1] } else { &pair };
        let mut query = format!("dim={}&limit={}", dimensions.join(","), dice.pick(&[1, 4, 50]));
        let mut rows: Vec<_> = all.iter().collect();
        for dimension in DIMENSIONS {
            if dice.below(10) == 0 {
                let keys = shop.keys(dimension, &dice.pick(&all));
                query = format!("{query}&{dimension}={}", keys.join(","));
                rows.retain(|row| shop.keys(dimension, row).iter().any(|key| keys.contains(key)));
            }
        }
        if dice.below(3) == 0 {
            query += "&exclude_mock=true";
            rows.retain(|row| row.order_keys.provider.as_deref() != Some("mock"));
        }

        let shown = report(&shop.bench, &format!("sales?{RANGE}&metrics=net_sales&{query}")).await;
        let mut of_rest = shop.check(&shown, dimensions, &rows, &query);

        let Some(rest) = each(&shown["rows"]).iter().find(|row| row["rest"] == true) else { continue };
        let level = dice.pick(&DIMENSIONS[..3]);
        let drilled = drill(&shop.bench, rest, &format!("&metrics=net_sales&level={level}")).await;
        of_rest.retain(|row| rest["currency"] == row.order_keys.currency.unwrap().as_str());
        shop.check(&drilled, &[level], &of_rest, &format!("the rest of {query}"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sales_of_customers_and_coupons_in_the_scope_of_a_category_equal_plain_sums() {
    let (shop, mut rows) = FilledShop::with_random_rows(&mut Dice(2)).await;
    let (category, _) = shop.places.values().next().unwrap();
    let key = json!({"name": "BI", "permissions": ["reports:read"], "report_scope": {"category_ids": [category]}});
    let key = text(&shop.bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    report(&shop.bench, "sales").await;
    rows.retain(|row| row.order_keys.currency == Some(Currency::CNY) && shop.keys("category", row).contains(category));

    for (path, name, dimension, prefix) in [
        ("customers", "new_net_sales", "customer_type", "new"),
        ("customers", "returning_net_sales", "customer_type", "returning"),
        ("coupons", "net_sales", "coupon_batch", CouponBatch::KIND.id_prefix),
    ] {
        let ask = with(get(&format!("/api/v2/reports/{path}?{RANGE}&currency=CNY")), &key);
        let shown = shop.bench.send(ask).await.expect(200);
        let own = rows.iter().filter(|row| shop.keys(dimension, row)[0].starts_with(prefix));
        assert_eq!(shown["totals"][name], json!([money(own.map(|row| row.sums.net_sales()).sum())]), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_scan_for_the_periods_of_the_first_groups_equals_plain_sums() {
    let mut dice = Dice(3);
    let shop = FilledShop::start().await;
    let skus: Vec<_> = (1..5_000).map(|id| SkuId(Uid(id))).collect();
    let known: Vec<_> = shop.places.keys().copied().collect();
    let all: Vec<_> = (0..4_000).map(|at| dice.row(if at < 50 { &known } else { &skus })).collect();
    shop.fill(&all).await;

    // So many groups times days do not fit into the first scan.
    let year = "from=2024-07-01&to=2025-06-30&interval=day&metrics=net_sales&limit=6";
    for (dimensions, filter, keys) in [
        (["sku", "promotion"], "region", "DE,none"),
        (["region", "sku"], "provider", "stripe,none"),
        (["sku", "agent"], "product", "none"),
    ] {
        let query = format!("dim={}&{filter}={keys}", dimensions.join(","));
        let rows: Vec<_> = all.iter().filter(|row| keys.contains(&shop.keys(filter, row)[0])).collect();
        let shown = report(&shop.bench, &format!("sales?{year}&{query}")).await;
        shop.check(&shown, &dimensions, &rows, &query);
    }
}

/// Reports: apache/druid#10519 and opensearch-project/OpenSearch#20324 (the first groups of many have wrong sums).
#[tokio::test(flavor = "multi_thread")]
async fn the_first_of_more_groups_than_fit_into_a_report_is_exact() {
    let sale = |sku: u128, promotions: Vec<Uid>, gross_sales: i64| {
        let mut row = FactRow { time_ms: START_MS + 2 * DAY_MS, sku: Some(SkuId(Uid(sku))), ..FactRow::default() };
        row.order_keys.currency = Some(Currency::CNY);
        row.line_keys.promotions = promotions;
        row.sums.gross_sales = gross_sales;
        row
    };
    let mut rows: Vec<_> = (0..700).map(|sku| sale(sku, (1..=600).map(Uid).collect(), 10)).collect();
    // The best group is the best of no file.
    for at in [0, 350, 700] {
        rows.insert(at, sale(999, vec![Uid(5)], 4));
    }
    let shop = FilledShop::start().await;
    shop.fill(&rows).await;

    let shown = report(&shop.bench, &format!("sales?{RANGE}&metrics=net_sales&dim=sku,promotion&limit=1")).await;
    let sums: Vec<_> = each(&shown["rows"]).iter().map(|row| figure(row, "net_sales")).collect();
    assert_eq!(sums, [12, 7_000]);
}
