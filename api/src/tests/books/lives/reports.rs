//! At the end of a shop's lives, its reports show the sales that the laws have followed, and the
//! nightly check finds amounts that only the ledger or only the invoices have.

use agora_api_base::documents::own_writes::{accepted, write_once};
use agora_domain::{
    Command, SkuId,
    document::{DocumentOperation, DocumentRequest},
    invoices::{Invoice, InvoiceType},
};
use tokio::time::Instant;

use super::{laws::ReportedSales, *};

const ALWAYS: &str = "from=2025-01-01&to=2054-01-01";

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
        assert_eq!(minor(&week["figures"]["revenue"]), reported.all.total_sales(), "the live revenue");

        assert_eq!(self.violated_rules().await, [""; 0]);
    }

    /// Adds a random amount to the revenue and to an order's invoices, as faulty flows would.
    pub(super) async fn misbook_and_undo(&self) {
        let buyer = self.bench.account(10_000).await;
        let placed = self.bench.place(&buyer, &[(&self.teas[0], 1)]).await.expect(201);
        let number = text(&placed["order_no"]);
        self.attempt(&format!("orders/{number}/pay"), json!({"provider": "balance"})).await.unwrap();
        self.attempt(&format!("orders/{number}/ship"), json!({})).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        let order = self.orders(OrderId::parse_prefixed(&text(&placed["id"])).unwrap()).remove(0);
        let (_, issued) = self.rows().latest::<Invoice>(Invoice::of_order(order.id)).unwrap().unwrap();

        let stray_minor = self.pick(&[1, 99, 333]);
        let stray =
            Invoice { gross_minor: stray_minor, tax_minor: stray_minor, order_version: order.version(), ..issued };
        self.store(&stray).await;
        book_revenue(&self.bench, stray_minor).await;
        let expected = ["INVOICE_TAX", "INVOICE_TOTAL", "REPORTED_SALES", "REVENUE"];
        assert_eq!(self.violated_rules().await, expected, "the check compares invoices, ledger and reports");

        self.store(&Invoice { kind: InvoiceType::CreditNote, ..stray }).await;
        book_revenue(&self.bench, -stray_minor).await;
    }

    async fn store(&self, paper: &Invoice) {
        let operation = DocumentOperation::Create(json!(paper).to_string());
        let request = DocumentRequest { kind: Invoice::KIND.number, id: None, if_version: None, operation };
        let write = write_once(&self.bench.state, Command::Documents(vec![request]));
        let answer = self.bench.state.shop.submit(write, Instant::now() + Duration::from_secs(30)).await.unwrap();
        assert!(accepted(answer).is_ok());
    }

    /// Runs the nightly check, and returns the rules of its differences in alphabetical order.
    async fn violated_rules(&self) -> Vec<String> {
        // By the paused clock, a check hardly waits for the facts.
        for _ in 0..20 {
            let result = check(&self.bench).await["result"].take();
            if result["reports_compared"] == true {
                let differences = result["differences"].as_array().unwrap();
                let mut rules: Vec<_> = differences.iter().map(|one| text(&one["rule"])).collect();
                rules.sort_unstable();
                return rules;
            }
        }
        panic!("no check has compared the reports");
    }
}
