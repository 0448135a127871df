//! At the end of a shop's lives, its reports show the sales that the laws have followed.

use agora_domain::SkuId;

use super::{laws::ReportedSales, *};

const ALWAYS: &str = "from=2025-01-01&to=2054-01-01";

fn minor(amount: &Value) -> i64 {
    amount["amount"].as_i64().unwrap_or(0)
}

impl RandomShop {
    /// Waits in real time, because the thread of the facts does not follow the paused clock.
    async fn report(&self, path: &str) -> Value {
        let index = self.rows().index();
        for _ in 0..1_000 {
            let report = self.bench.send(get(&format!("/api/v2/reports/{path}"))).await.json();
            if report["building"] != true && report["as_of_index"].as_u64() >= Some(index) {
                return report;
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        panic!("{path} stays behind {index}");
    }

    pub(super) async fn check_reports(&self, reported: &ReportedSales) {
        let id = |sku: &String| SkuId::parse_prefixed(sku).unwrap();
        let lamp = self.rows().product_of(id(&self.lamps[0])).unwrap().unwrap();
        let successor = json!({"variants": [{"code": "LAMP-M", "options": ["M"], "price": money(9_000)}]});
        change(&self.bench, Method::PATCH, &format!("/api/v2/products/{lamp}"), successor).await;

        let skus = [&self.teas, &self.shirts, &self.lamps].into_iter().flatten();
        let net_minor: i64 = skus.filter_map(|sku| reported.net_by_sku.get(&id(sku))).sum();
        let narrowed = self.report(&format!("sales?{ALWAYS}&category={}", self.category)).await;
        assert_eq!(minor(&narrowed["totals"][0]["figures"]["net_sales"]), net_minor, "the sales of a category");

        let tax = self.report(&format!("tax?{ALWAYS}")).await;
        let invoiced = &tax["invoices"]["totals"][0];
        let gap_minor = minor(&invoiced["paid_uninvoiced"]["tax"]) - minor(&invoiced["invoiced_unpaid"]["tax"]);
        assert_eq!(minor(&invoiced["tax"]) + gap_minor, reported.all.tax, "the invoiced tax with its gaps");

        self.bench.wait_for_tables();
        let week = self.report("live?span=week").await;
        let last_s = week["at"].as_array().unwrap().last().and_then(Value::as_i64).unwrap();
        // The span follows the real clock, and the paused one may have passed midnight.
        if self.rows().state().log_time_ms < (last_s + week["step_s"].as_i64().unwrap()) * 1_000 {
            assert_eq!(minor(&week["figures"]["revenue"]), reported.all.total_sales(), "the live revenue");
        }

        // By the paused clock, a check hardly waits for the facts.
        for _ in 0..20 {
            let result = check(&self.bench).await["result"].take();
            assert_eq!(result["difference_count"], 0, "{result}");
            if result["reports_compared"] == true {
                return;
            }
        }
        panic!("no check has compared the reports");
    }
}
