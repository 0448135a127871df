//! `agora bench rehearsal`: rehearses flash sales on three nodes, then lets the same buyers buy them there.

use agora_api::responses::RehearsalReport;
use agora_client::{
    Client,
    table::{figures, render, words},
};
use agora_load::{
    Cluster,
    rush::{self, RushPlan},
};
use anyhow::{Context, anyhow, ensure};
use serde_json::{Value, json};

use super::cluster::OwnCluster;
use crate::{
    cli::RehearsalBenchArgs,
    operation::access::TIMEOUT,
    rehearsal,
    running::limits,
    terminal::{
        output::{print, text, typed},
        signals::Signals,
        stderr,
    },
};

type ReadFigure = fn(&RehearsalReport) -> Option<u64>;

const SECONDS: u64 = 600;
/// The compared figures, and the functions that read them.
const FIGURES: [(&str, ReadFigure); 6] = [
    ("sold_out_ms", |report| report.sold_out_ms),
    ("p50_us", |report| Some(report.latency.first()?.p50_us)),
    ("p99_us", |report| Some(report.latency.first()?.p99_us)),
    ("paid", |report| Some(report.paid)),
    ("discount_minor", |report| report.discount.amount.try_into().ok()),
    ("revenue_minor", |report| report.revenue.amount.try_into().ok()),
];

pub async fn run(args: &RehearsalBenchArgs) -> anyhow::Result<()> {
    ensure!(args.buyers >= args.units, "--buyers {} cannot buy {} units: give more", args.buyers, args.units);
    limits::raise_open_files(args.at_once.min(args.buyers));
    let mut signals = Signals::receive()?;
    let mut own = OwnCluster::start(&[("limits", "proxies", "127.0.0.1".into())], None, None).await?;
    let (shop_key, admin_key) = (own.shop_key.clone(), Some(own.admin_key.clone()));
    let cluster =
        Cluster { endpoints: own.endpoints(), shop_key, admin_key, pids: own.pids(), book: None, mock_key: None };
    let rounds = tokio::select! {
        rounds = measure(args, &cluster) => rounds,
        broken = own.broken() => Err(anyhow!(broken)),
        _ = signals.stop() => Err(anyhow!("interrupted")),
    };
    own.stop().await;
    compare(&rounds?, args.json)
}

/// Returns the rehearsed and the real report of each round.
async fn measure(args: &RehearsalBenchArgs, cluster: &Cluster) -> anyhow::Result<Vec<[Value; 2]>> {
    let shop = Client::new(cluster.endpoints.clone(), Some(&cluster.shop_key), TIMEOUT)?;
    shop.patch("/api/v2/config/checkout", "methods", "*", &json!({"payment_methods": ["mock"]})).await?.success()?;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
    shop.put("/api/v2/config/tax", "tax", &tax).await?;
    let parcel = json!({"name": "Parcel", "fee_minor": 800, "regions": ["CN"]});
    let method = shop.post("/api/v2/shipping-methods/flat", "parcel", &parcel).await?.id()?;
    let mut rounds = Vec::new();
    for round in 1..=args.rounds {
        let plan = create_sale(&shop, args, &format!("SALE-{round}"), &method).await?;
        let request = json!({"buyers": args.buyers, "at_once": args.at_once, "seconds": SECONDS});
        let (finished, _) = rehearsal::command::complete(&shop, &plan.sale_id, &request).await?;
        let rehearsed = finished.report;
        let real = rush::run(&plan, cluster, &drop).await?;

        let first = json!(typed::<RehearsalReport>(&rehearsed)?.sold_out_ms);
        let second = json!(typed::<RehearsalReport>(&real)?.sold_out_ms);
        stderr::say(&format!("round {round}: sold out after {first} ms in the rehearsal, {second} ms in the shop"));
        rounds.push([rehearsed, real]);
    }
    Ok(rounds)
}

/// Creates a product, its sale, and a promotion whose budget is enough for half of the units.
async fn create_sale(shop: &Client, args: &RehearsalBenchArgs, code: &str, method: &str) -> anyhow::Result<RushPlan> {
    let create =
        async |kind: &str, body: Value| shop.post(&format!("/api/v2/{kind}"), &format!("{kind}-{code}"), &body).await;
    let variant = json!({"code": code, "price": {"amount": 10_000, "currency": "CNY"}, "on_hand": 2 * args.units});
    let product = create("products", json!({"title": code, "status": "ACTIVE", "variants": [variant]})).await?;
    let sku_id = text(&product.body["variants"][0], "sku_id");
    let promotion = json!({
        "code": format!("WITH-{code}"), "type": "FIXED", "off_minor": 500, "scope": {"sku_ids": [sku_id]},
        "budget_minor": 500 * args.units.div_ceil(2),
    });
    create("promotions", promotion).await?;
    let sale = json!({"code": code, "sku_id": sku_id, "price_minor": 6_000, "quota": args.units, "per_user_cap": 1});
    let address =
        json!({"name": "Buyer", "country": "CN", "region": "CN-33", "city": "Test", "line1": "1 Test Street"});
    Ok(RushPlan {
        sale_id: create("flash-sales", sale).await?.id()?,
        sale_code: code.to_owned(),
        sku_id,
        currency: "CNY".to_owned(),
        units: args.units,
        has_queue: false,
        has_customers: false,
        delivery: json!({"address": address, "shipping_method_id": method}),
        buyers: args.buyers,
        at_once: args.at_once.min(args.buyers),
        duration_ms_max: SECONDS * 1_000,
    })
}

fn compare(rounds: &[[Value; 2]], is_json: bool) -> anyhow::Result<()> {
    let (mut rows, mut all) = (Vec::new(), json!({"rounds": rounds}));
    for (name, read) in FIGURES {
        let median = |side: usize| -> anyhow::Result<u64> {
            let figure = |report: &Value| read(&typed(report)?).context(format!("no {name} in {report}"));
            let mut values = rounds.iter().map(|round| figure(&round[side])).collect::<Result<Vec<_>, _>>()?;
            values.sort_unstable();
            Ok(values[values.len() / 2])
        };
        let (rehearsed, real) = (median(0)?, median(1)?);
        let percent = (rehearsed as f64 - real as f64) * 100.0 / real.max(1) as f64;
        all[name] = json!({"rehearsed": rehearsed, "real": real, "difference_percent": percent});
        rows.push(vec![name.to_owned(), rehearsed.to_string(), real.to_string(), format!("{percent:+.1} %")]);
    }
    let columns = [words("median"), figures("rehearsed"), figures("real"), figures("difference")];
    print(&if is_json { format!("{all}\n") } else { render(&columns, &rows) }).map(drop)
}
