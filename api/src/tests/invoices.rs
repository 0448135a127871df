//! Invoices and credit notes: their numbers, their amounts, and who gets them.

mod agreement;
mod corrections;
pub(super) mod electronic;

use std::time::Duration;

use agora_api_base::response::schema::merge;
use agora_domain::{
    Answer, Command, OrderId,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    invoices::{BillingDetails, InvoiceCounter, OrderBilling},
};

use super::{
    rules::{check_invalid, create},
    sign_in::with,
    *,
};

const INVOICES: &str = "/api/v2/invoices";

/// A shop with a book at 10.70 and 7 %, beans at 11.90 and 19 %, and shipping at 4.52 that is taxed like them.
struct Seller {
    bench: Bench,
    purchase: Value,
}

fn put(path: &str, body: Value) -> Ask {
    ask(Method::PUT, path).json(&body).header("if-match", "*")
}

fn settings(fields: Value) -> Ask {
    let seller = json!({"enabled": true, "seller_name": "Tee GmbH", "seller_address": "Weg 1\n80331 München"});
    put("/api/v2/config/invoices", merge([seller, json!({"yearly": false}), fields]))
}

fn rates(standard_ppm: u32) -> Ask {
    let class = |code: &str, ppm: u32| json!({"code": code, "rates": [{"rate_ppm": ppm}]});
    put("/api/v2/config/tax", json!({"classes": [class("standard", standard_ppm), class("reduced", 70_000)]}))
}

/// Returns the rate, the tax and the gross amount of each rate.
fn by_rate(paper: &Value) -> Value {
    let row = |rate: &Value| json!([rate["tax_rate_ppm"], rate["tax_minor"], rate["gross_minor"]]);
    paper["rates"].as_array().unwrap().iter().map(row).collect()
}

fn numbers(papers: &[Value]) -> Vec<String> {
    papers.iter().map(|paper| text(&paper["number"])).collect()
}

impl Seller {
    async fn start() -> Self {
        Self::on(Bench::start().await).await
    }

    async fn on(bench: Bench) -> Self {
        bench.write(rates(190_000)).await.expect(200);
        let mut lines = Vec::new();
        for (code, price, class) in [("BOOK", 1_070, "reduced"), ("BEANS", 1_190, "standard")] {
            let variant = json!({"code": code, "price": money(price), "on_hand": 100, "weight_g": 1});
            let product = json!({"title": code, "status": "ACTIVE", "tax_class": class, "variants": [variant]});
            let product = bench.write(post("/api/v2/products", product)).await.expect(201);
            lines.push(json!({"sku_id": product["variants"][0]["sku_id"], "quantity": 2}));
        }
        let zones = json!([{"regions": ["*"], "first_fee_minor": 452}]);
        let template = json!({"code": "POST", "by": "WEIGHT", "tax_like_goods": true, "zones": zones});
        let (_, id) = create(&bench, "/api/v2/shipping-templates", template).await;
        let (_, id) = create(&bench, "/api/v2/shipping-methods", json!({"code": "POST", "template_id": id})).await;
        let purchase = json!({"user_id": bench.account(1_000_000).await, "items": lines, "shipping_method_id": id});
        Self { bench, purchase }
    }

    async fn place(&self, fields: Value) -> String {
        let body = merge([self.purchase.clone(), fields]);
        text(&self.bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"])
    }

    /// Places an order of 100 lines at 1.00 with long names.
    async fn place_largest(&self) -> String {
        let variants = Vec::from_iter((0..100).map(
            |n| json!({"code": format!("{n:064}"), "options": [n.to_string()], "price": money(100), "on_hand": 1}),
        ));
        let product = json!({"title": "茶".repeat(190), "status": "ACTIVE", "options": ["n"], "variants": variants});
        let product = self.bench.write(post("/api/v2/products", product)).await.expect(201);
        let skus = Vec::from_iter(product["variants"].as_array().unwrap().iter().map(|one| text(&one["sku_id"])));
        let lines = Vec::from_iter(skus.iter().map(|sku| (sku.as_str(), 1)));
        let order = self.bench.place(&self.bench.account(10_000).await, &lines).await.expect(201);
        text(&order["order_no"])
    }

    async fn pretend_restore(&self) {
        let operation = DocumentOperation::Patch(json!({"lineage": format!("{:032x}", 6)}).to_string());
        let (kind, id) = (InvoiceCounter::KIND.number, Some(InvoiceCounter::KIND.only_id()));
        let command = Command::Document(DocumentRequest { kind, id, if_version: None, operation });
        let request = agora_api_base::documents::own_writes::write_once(&self.bench.state, command);
        self.bench.state.shop.submit(request, tokio::time::Instant::now() + Duration::from_secs(30)).await.unwrap();
    }

    async fn step(&self, no: &str, name: &str, body: Value) {
        self.bench.write(post(&format!("/api/v2/orders/{no}/{name}"), body)).await.expect(200);
    }

    async fn buy(&self, fields: Value) -> String {
        let no = self.place(fields).await;
        self.step(&no, "pay", json!({"provider": "balance"})).await;
        no
    }

    async fn refund(&self, no: &str, fields: Value) -> Value {
        self.bench.write(post("/api/v2/refunds", merge([json!({"order_no": no}), fields]))).await.expect(201)
    }

    async fn issue(&self, no: &str) -> Got {
        self.bench.write(post(INVOICES, json!({"order_no": no}))).await
    }

    /// Waits until an order has this number of documents, and returns them, oldest first.
    async fn papers(&self, no: &str, count: usize) -> Vec<Value> {
        for _ in 0..3_000 {
            let page = self.bench.send(get(&format!("{INVOICES}?order_no={no}"))).await.expect(200);
            let papers = page["data"].as_array().unwrap();
            if papers.len() >= count {
                assert_eq!(papers.len(), count, "{page}");
                return papers.iter().rev().cloned().collect();
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        panic!("{no} never had {count} documents");
    }

    async fn assert_books_equal(&self, papers: &[Value]) {
        let sum = |field: &str| -> i64 {
            let sign = |paper: &Value| if paper["type"] == "INVOICE" { 1 } else { -1 };
            papers.iter().map(|paper| sign(paper) * paper[field].as_i64().unwrap()).sum()
        };
        let books = self.bench.books().await;
        let credit = |account: &str| -books[account].as_i64().unwrap_or(0);
        let net = credit("sales_revenue") + credit("shipping_income");
        assert_eq!((sum("net_minor"), sum("tax_minor")), (net, credit("tax_payable")), "{books}");
    }
}

/// Credit notes with today's rate: PrestaShop/PrestaShop#12174 and #41315. Without the tax of shipping:
/// #9645. With a wrong tax after a partial refund: #32762.
#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_less_its_credit_notes_equals_the_ledger_after_every_refund() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let no = shop.buy(json!({})).await;
    let invoice = shop.papers(&no, 1).await.remove(0);
    assert_eq!(by_rate(&invoice), json!([[70_000, 154, 2_354], [190_000, 418, 2_618]]));
    assert_eq!((&invoice["lines"][0]["unit_price_minor"], &invoice["supplied_on"]), (&json!(1_000), &Value::Null));
    shop.bench.write(rates(250_000)).await.expect(200);
    // Credit notes do not depend on the switch.
    shop.bench.write(put("/api/v2/config/invoices", json!({"yearly": false}))).await.expect(200);

    let units = json!({"lines": [{"line_id": 2, "quantity": 1}]});
    for (count, scope) in (2..).zip([units, json!({"shipping": true}), json!({"amount": money(333)})]) {
        let refund = shop.refund(&no, scope).await;
        let papers = shop.papers(&no, count).await;
        let note = &papers[count - 1];
        assert_eq!((&note["refund_id"], &note["gross_minor"]), (&refund["id"], &refund["amount"]["amount"]));
        assert_eq!(note["corrects"]["number"], "INV-00001");
        shop.assert_books_equal(&papers).await;
    }
    shop.step(&no, "cancel", json!({})).await;
    let papers = shop.papers(&no, 5).await;
    assert_eq!(numbers(&papers), ["INV-00001", "CR-00001", "CR-00002", "CR-00003", "CR-00004"]);
    assert_eq!(by_rate(&papers[1]), json!([[190_000, 190, 1_190]]));
    assert_eq!(by_rate(&papers[2]), json!([[70_000, 14, 214], [190_000, 38, 238]]));
    assert_eq!((&papers[0]["cancelled_by"], &papers[0]["rates"]), (&json!("CR-00004"), &invoice["rates"]));
    shop.assert_books_equal(&papers).await;

    let file = shop.bench.send(get("/api/v2/exports/invoices?type=CREDIT_NOTE&number=cr-00001&bom=0")).await;
    let file = String::from_utf8_lossy(&file.body);
    assert!(file.contains(",short_no,order_no,"), "{file}");
    assert!(file.lines().count() == 2 && file.ends_with(",19,-10.00,-1.90,-11.90,CNY,\r\n"), "{file}");
    let archive = shop.bench.send(get("/api/v2/exports/invoice-pdfs?type=CREDIT_NOTE")).await.body;
    let has = |name: &str| String::from_utf8_lossy(&archive).contains(name);
    assert!(archive.starts_with(b"PK") && has("CR-00001.pdf") && has("CR-00004.pdf") && !has("INV-00001.pdf"));
    shop.bench.send(get(&format!("{INVOICES}?issued_gte=yesterday"))).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_price_of_a_kept_gift_stays_on_the_invoice() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let gifts = json!([{"sku_id": shop.bench.sku("CUP", 119, 9).await, "quantity": 1}]);
    let gift = json!({"code": "CUP", "type": "GIFT", "min_minor": 4_000, "gifts": gifts});
    create(&shop.bench, "/api/v2/promotions", gift).await;
    let no = shop.buy(json!({})).await;
    let refund = shop.refund(&no, json!({"lines": [{"line_id": 2, "quantity": 2}]})).await;
    let papers = shop.papers(&no, 2).await;
    assert_eq!((&refund["withheld"], &papers[1]["lines"][1]["type"]), (&money(119), &json!("WITHHELD")));
    shop.assert_books_equal(&papers).await;
}

/// Unpaid orders that used numbers: nopSolutions/nopCommerce#2556. One invoice for two orders at
/// once: baselbers/woocommerce-pdf-invoices#52.
#[tokio::test(flavor = "multi_thread")]
async fn only_due_orders_use_a_number_and_racing_requests_share_one() {
    let shop = Seller::start().await;
    let earlier = shop.buy(json!({})).await;
    assert_eq!(shop.issue(&earlier).await.problem(409, "INVALID_TRANSITION")["details"]["reason"], "DISABLED");
    shop.bench.write(settings(json!({"first_invoice_number": 41}))).await.expect(200);
    shop.refund(&earlier, json!({"amount": money(100)})).await;
    let (unpaid, cancelled) = (shop.place(json!({})).await, shop.place(json!({})).await);
    shop.step(&cancelled, "cancel", json!({})).await;
    let paid = shop.buy(json!({})).await;
    assert_eq!(numbers(&shop.papers(&paid, 1).await), ["INV-00041"]);
    shop.issue(&cancelled).await.problem(409, "INVALID_TRANSITION");

    let (first, second, other) = tokio::join!(shop.issue(&earlier), shop.issue(&earlier), shop.issue(&unpaid));
    let both = [first.expect(200), other.expect(200)];
    assert_eq!((&second.expect(200)["id"], &both[0]["gross_minor"]), (&both[0]["id"], &json!(4_872)));
    let mut used = numbers(&both);
    used.sort();
    assert_eq!(used, ["INV-00042", "INV-00043"]);

    shop.step(&unpaid, "lines:edit", json!({"items": [shop.purchase["items"][0]]})).await;
    let papers = shop.papers(&unpaid, 3).await;
    assert_eq!(numbers(&papers[1..]), ["CR-00001", "INV-00044"]);
    assert_eq!(papers[2]["gross_minor"], 2_140 + 452);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_that_has_passed_a_new_trigger_is_invoiced_at_its_next_step() {
    let shop = Seller::start().await;
    let earlier = shop.buy(json!({})).await;
    shop.bench.write(settings(json!({"issue_when": "SHIPPED"}))).await.expect(200);
    let (paid, shipped) = (shop.buy(json!({})).await, shop.buy(json!({})).await);
    shop.step(&shipped, "ship", json!({})).await;
    shop.papers(&shipped, 1).await;
    shop.bench.write(settings(json!({"issue_when": "PAID"}))).await.expect(200);
    shop.step(&earlier, "ship", json!({})).await;
    shop.step(&paid, "ship", json!({})).await;
    assert_eq!(numbers(&shop.papers(&paid, 1).await), ["INV-00002"]);
    shop.papers(&earlier, 0).await;
}

/// Addresses that changed on issued invoices, and then could not be corrected:
/// PrestaShop/PrestaShop#3032.
#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_address_is_corrected_by_a_credit_note_and_a_new_invoice() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({"issue_when": "SHIPPED"}))).await.expect(200);
    let billing = |line1: &str| json!({"company": "Büro AG", "address": {"country": "DE", "line1": line1}});
    let wrong = merge([shop.purchase.clone(), json!({"billing": {"vat_id": "DE123"}})]);
    check_invalid(&shop.bench.write(post("/api/v2/orders", wrong)).await, "/billing/vat_id");
    let no = shop.buy(json!({"billing": billing("Weg 1")})).await;
    let path = format!("/api/v2/orders/{no}/billing");
    assert_eq!(shop.bench.send(get(&path)).await.expect(200)["details"]["company"], "Büro AG");
    let seen = format!("\"v{}\"", shop.bench.send(get(&path)).await.expect(200)["version"]);
    let edit = |line1: &str| ask(Method::PUT, &path).json(&billing(line1)).header("if-match", &seen);
    shop.bench.write(edit("Weg 2")).await.expect(200);
    shop.bench.write(edit("Weg 9")).await.problem(412, "VERSION_MISMATCH");
    let misspelt = json!({"company": "Büro AG", "address": {"country": "DE", "line1": "Weg 2", "postal_code": "12"}});
    check_invalid(&shop.bench.write(put(&path, misspelt)).await, "/address/postal_code");
    shop.step(&no, "ship", json!({})).await;
    let first = shop.papers(&no, 1).await.remove(0);
    assert!(first["supplied_on"].is_string() && first["buyer"]["address_lines"][0] == "Weg 2", "{first}");
    let pdf = get(&format!("{INVOICES}/{}/pdf", text(&first["id"])));
    let printed = shop.bench.send(pdf.clone()).await.body;
    shop.bench.write(put(&path, billing("Weg 3"))).await.problem(409, "INVALID_TRANSITION");

    shop.bench.write(settings(json!({"issue_when": "SHIPPED", "seller_name": "Tee AG"}))).await.expect(200);
    let correct =
        |line1: &str| post(&format!("{INVOICES}/{}/correct", text(&first["id"])), json!({"billing": billing(line1)}));
    for _ in 0..2 {
        assert_eq!(shop.bench.write(correct("Weg 3")).await.expect(200)["number"], "INV-00002");
    }
    shop.bench.write(correct("Weg 4")).await.problem(409, "INVALID_TRANSITION");
    let papers = shop.papers(&no, 3).await;
    assert_eq!((&papers[1]["buyer"], &papers[1]["seller"]), (&first["buyer"], &first["seller"]));
    assert_eq!(
        (&papers[2]["buyer"]["address_lines"][0], &papers[2]["seller"]["name"]),
        (&json!("Weg 3"), &json!("Tee AG"))
    );
    shop.assert_books_equal(&papers).await;
    assert!(printed.starts_with(b"%PDF") && shop.bench.send(pdf).await.body == printed);
}

/// Guests who could not download: PrestaShop/PrestaShop#25086. Chinese names that were garbled:
/// wpovernight/woocommerce-pdf-invoices-packing-slips#75.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_gets_the_own_invoice_and_requests_a_fapiao_after_the_order() {
    let shop = Seller { bench: Bench::start().await, purchase: Value::Null };
    let bench = &shop.bench;
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["mock"]}))).await.expect(200);
    bench.write(settings(json!({"collects_fapiao": true}))).await.expect(200);
    let tea = bench.sku("TEA", 1_000, 10).await;
    let mut orders = Vec::new();
    for email in ["ada@example.com", "bob@example.com"] {
        let cart =
            bench.send(post("/api/v2/carts", json!({})).without("authorization").key(&email[..3])).await.expect(201);
        let (path, token) = (format!("/api/v2/carts/{}", text(&cart["id"])), text(&cart["token"]));
        let line = ask(Method::PUT, &format!("{path}/lines/{tea}")).json(&json!({"quantity": 1}));
        bench.write(with(line, &token)).await.expect(200);
        let body = json!({"email": email, "payment_provider": "mock", "billing": {"company": "西湖茶业"}});
        orders.push(bench.write(with(post(&format!("{path}/checkout"), body), &token)).await.expect(201));
    }
    let (no, own, other) =
        (text(&orders[0]["order_no"]), text(&orders[0]["order_token"]), text(&orders[1]["order_token"]));
    let invoice = shop.issue(&no).await.expect(200);
    assert_eq!(invoice["buyer"]["company"], "西湖茶业");
    let (one, billing) = (format!("{INVOICES}/{}", text(&invoice["id"])), format!("/api/v2/orders/{no}/billing"));
    for path in [format!("{one}/pdf"), format!("{INVOICES}?order_no={no}"), one.clone(), billing.clone()] {
        assert_eq!(bench.send(with(get(&path), &own)).await.status, 200, "{path}");
        bench.send(with(get(&path), &other)).await.problem(404, "NOT_FOUND");
    }
    let key = post("/api/v2/api-keys", json!({"name": "books", "permissions": ["payments:read"]}));
    let key = text(&bench.write(key).await.expect(201)["secret"]);
    assert_eq!(bench.send(with(get(&one), &key)).await.expect(200).get("buyer"), None);
    bench.send(with(get(&format!("{one}/pdf")), &key)).await.problem(403, "FORBIDDEN");
    bench.send(with(get(&format!("{one}/xml")), &key)).await.problem(403, "FORBIDDEN");
    bench.send(with(get(&format!("{one}/xml")), &other)).await.problem(404, "NOT_FOUND");
    bench.send(with(get("/api/v2/exports/invoice-pdfs"), &key)).await.problem(403, "FORBIDDEN");

    let request = async |fields: Value| {
        let title = json!({"holder": "COMPANY", "title": "西湖茶业", "tax_no": "91350100m000100y43"});
        bench.write(with(put(&billing, json!({"company": "西湖茶业", "fapiao": merge([title, fields])})), &own)).await
    };
    check_invalid(&request(json!({"tax_no": "91350100M000100Y44"})).await, "/fapiao/tax_no");
    request(json!({"kind": "SPECIAL"})).await.problem(400, "VALIDATION_FAILED");
    request(json!({})).await.expect(200);
    let file = bench.send(get("/api/v2/exports/fapiao-requests")).await;
    let file = String::from_utf8_lossy(&file.body);
    assert!(
        file.contains(",发票抬头,纳税人识别号,") && file.contains(",普票,企业,西湖茶业,91350100M000100Y43,"),
        "{file}"
    );
    let (_, password) = bench.staff("support@example.com", "SUPPORT").await;
    let (support, _) = bench.sign_in("support@example.com", &password).await;
    for path in ["/api/v2/exports/fapiao-requests", "/api/v2/fapiao-requests", &one, &billing] {
        let shown = bench.send(with(get(path), &support)).await;
        assert!(shown.status == 200 && !String::from_utf8_lossy(&shown.body).contains("西湖"), "{path}");
    }
    let record = post(&format!("/api/v2/fapiao-requests/{no}/number"), json!({"fapiao_no": "2633"}));
    assert_eq!(bench.write(record).await.expect(200)["fapiao_gross_minor"], 1_000);
    for (status, count) in [("REQUESTED", 0), ("ISSUED", 1)] {
        let page = bench.send(get(&format!("/api/v2/fapiao-requests?status={status}"))).await.expect(200);
        assert_eq!(page["data"].as_array().unwrap().len(), count);
    }
    request(json!({"title": "别家"})).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_correction_changes_the_title_of_a_fapiao_until_it_is_issued() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({"issue_when": "MANUAL"}))).await.expect(200);
    let titled = |title: &str| json!({"billing": {"fapiao": {"holder": "PERSON", "title": title}}});
    let no = shop.buy(titled("李四")).await;
    let correct = async |invoice: &Value, body: Value| {
        shop.bench.write(post(&format!("{INVOICES}/{}/correct", text(&invoice["id"])), body)).await
    };
    let first = shop.issue(&no).await.expect(200);
    let second = correct(&first, titled("张三")).await.expect(200);
    assert_eq!(correct(&first, titled("张三")).await.expect(200)["id"], second["id"]);
    correct(&first, titled("王五")).await.problem(409, "INVALID_TRANSITION");
    let record = post(&format!("/api/v2/fapiao-requests/{no}/number"), json!({"fapiao_no": "2633"}));
    shop.bench.write(record).await.expect(200);
    let problem = correct(&second, titled("王五")).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(problem["details"]["reason"], "FAPIAO_ISSUED");
    correct(&second, json!({"billing": {"company": "Büro AG"}})).await.expect(200);
    let billing = shop.bench.send(get(&format!("/api/v2/orders/{no}/billing"))).await.expect(200);
    assert_eq!(billing["details"]["fapiao"]["title"], "张三");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fapiao_is_due_after_the_payment_and_again_after_a_refund() {
    let shop = Seller::start().await;
    let no = shop.place(json!({"billing": {"fapiao": {"holder": "PERSON", "title": "李四"}}})).await;
    let due = async |status: &str| {
        let page = shop.bench.send(get(&format!("/api/v2/fapiao-requests?status={status}&due=1"))).await.expect(200);
        page["data"].as_array().unwrap().len()
    };
    assert_eq!(due("REQUESTED").await, 0);
    shop.step(&no, "pay", json!({"provider": "balance"})).await;
    assert_eq!(due("REQUESTED").await, 1);
    let record = post(&format!("/api/v2/fapiao-requests/{no}/number"), json!({"fapiao_no": "2633"}));
    shop.bench.write(record).await.expect(200);
    assert_eq!(due("ISSUED").await, 0);
    shop.refund(&no, json!({"lines": [{"line_id": 2, "quantity": 1}]})).await;
    assert_eq!(due("ISSUED").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_largest_order_fits_into_an_invoice_of_several_pages() {
    let shop = Seller { bench: Bench::start().await, purchase: Value::Null };
    let no = shop.place_largest().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let invoice = shop.issue(&no).await.expect(200);
    let pdf = shop.bench.send(get(&format!("{INVOICES}/{}/pdf", text(&invoice["id"])))).await.body;
    assert!(String::from_utf8_lossy(&pdf).matches("/MediaBox").count() > 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn pending_credit_notes_that_exceed_a_log_entry_are_all_issued() {
    let shop = Seller { bench: Bench::start().await, purchase: Value::Null };
    let no = shop.place_largest().await;
    shop.pretend_restore().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    shop.step(&no, "pay", json!({"provider": "balance"})).await;
    for _ in 0..30 {
        shop.refund(&no, json!({"amount": money(100)})).await;
    }
    shop.bench.write(post("/api/v2/invoices/counter/resume", json!({"last_numbers": []}))).await.expect(200);
    let has_all = |counter: &Value| counter["last_numbers"] == json!(["INV-00001", "CR-00030"]);
    shop.bench.until("/api/v2/invoices/counter", has_all).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_shop_issues_nothing_until_the_last_numbers_are_stated() {
    let shop = Seller { bench: Bench::without_jobs().await, purchase: Value::Null };
    let bench = &shop.bench;
    check_invalid(&bench.write(settings(json!({"invoice_prefix": "R1"}))).await, "/invoice_prefix");
    check_invalid(&bench.write(settings(json!({"seller_address": null}))).await, "/seller_address");
    bench.write(settings(json!({}))).await.expect(200);
    let order = bench.place(&bench.account(100).await, &[(&bench.sku("TEA", 100, 1).await, 1)]).await.expect(201);
    let resume = |number: &str| post("/api/v2/invoices/counter/resume", json!({"last_numbers": [number]}));
    bench.write(resume("INV-00057")).await.problem(409, "INVALID_TRANSITION");

    shop.pretend_restore().await;
    let no = text(&order["order_no"]);
    assert_eq!(shop.issue(&no).await.problem(409, "INVALID_TRANSITION")["details"]["reason"], "RESTORED");
    check_invalid(&bench.write(resume("IMV-00057")).await, "/last_numbers/0");
    assert_eq!(bench.write(resume("INV-00057")).await.expect(200)["is_held"], false);
    assert_eq!(shop.issue(&no).await.expect(200)["number"], "INV-00058");
}

#[tokio::test(flavor = "multi_thread")]
async fn billing_data_that_was_checked_before_the_invoice_is_not_stored_after_it() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let no = shop.buy(json!({})).await;
    let invoice = shop.papers(&no, 1).await.remove(0);
    let details = BillingDetails { company: Some("Büro AG".to_owned()), ..BillingDetails::default() };
    let late = OrderBilling::new(OrderId::parse_number_or_id(&no).unwrap(), details).put(0);
    let request = agora_api_base::documents::own_writes::write_once(&shop.bench.state, Command::Document(late));
    let deadline = tokio::time::Instant::now() + Duration::from_secs(30);
    assert!(matches!(shop.bench.state.shop.submit(request, deadline).await.unwrap().answer, Answer::Refused(_)));
    assert_eq!(shop.issue("1001").await.expect(200)["id"], invoice["id"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_bills_its_surcharge_to_the_same_company_and_credits_a_lower_price() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let no = shop.buy(json!({"billing": {"company": "Büro AG", "vat_id": "DE123456789"}})).await;
    shop.step(&no, "ship", json!({})).await;
    let mut surcharges = Vec::new();
    for (line_id, code, price) in [(1, "DEAR", 1_284), (2, "CHEAP", 595)] {
        let line = json!({"line_id": line_id, "quantity": 1, "exchange_sku_id": shop.bench.sku(code, price, 1).await});
        let case = json!({"order_no": no, "type": "EXCHANGE", "lines": [line], "reason": "Too small"});
        let case = text(&shop.bench.write(post("/api/v2/aftersales", case)).await.expect(201)["id"]);
        let step = async |name: &str, body: Value| {
            shop.bench.write(post(&format!("/api/v2/aftersales/{case}/{name}"), body)).await.expect(200)
        };
        step("approve", json!({})).await;
        step("receive", json!({})).await;
        let replacement = text(&step("inspect", json!({"disposition": "GOOD"})).await["replacement_order_no"]);
        if code == "DEAR" {
            shop.step(&replacement, "pay", json!({"provider": "balance"})).await;
            surcharges = shop.papers(&replacement, 1).await;
        }
        step("ship-replacement", json!({"carrier": "manual"})).await;
    }
    let papers = [shop.papers(&no, 2).await, surcharges].concat();
    assert_eq!(by_rate(&papers[1]), json!([[190_000, 95, 595]]));
    assert_eq!((by_rate(&papers[2]), &papers[2]["buyer"]), (json!([[70_000, 14, 214]]), &papers[0]["buyer"]));
    shop.assert_books_equal(&papers).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_unit_that_is_removed_before_cash_on_delivery_is_credited() {
    let shop = Seller::start().await;
    shop.bench.offer_all_methods().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let address = json!({"country": "CN", "name": "Ada", "line1": "Lake Road 1"});
    let no = shop.place(json!({"payment_provider": "cash_on_delivery", "address": address})).await;
    shop.issue(&no).await.expect(200);
    shop.step(&no, "lines:remove", json!({"lines": [{"line_id": 2, "quantity": 1}]})).await;
    shop.step(&no, "ship", json!({})).await;
    shop.step(&no, "confirm-payment", json!({"provider": "cash_on_delivery"})).await;
    let papers = shop.papers(&no, 2).await;
    assert_eq!(by_rate(&papers[1]), json!([[190_000, 190, 1_190]]));
    shop.assert_books_equal(&papers).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dispute_that_is_lost_before_the_shipment_is_credited_and_invoiced_again_when_it_is_won() {
    let shop = Seller::start().await;
    let bench = &shop.bench;
    bench.offer_all_methods().await;
    bench.write(settings(json!({}))).await.expect(200);
    let no = shop.place(json!({})).await;
    let payment = post("/api/v2/payments?wait=30s", json!({"order_no": no, "provider": "mock"}));
    let path = format!("/api/v2/payments/{}/reversals", text(&bench.write(payment).await.expect(201)["pay_no"]));
    bench.until(&format!("/api/v2/orders/{no}"), |order| order["status"] == "PAID").await;
    shop.issue(&no).await.expect(200);
    for status in ["LOST", "WON"] {
        let report = json!({"provider_ref": "dispute", "status": status, "amount": money(2_000)});
        bench.write(post(&path, report)).await.expect(200);
    }
    let papers = shop.papers(&no, 4).await;
    let amounts = Vec::from_iter(papers.iter().map(|paper| paper["gross_minor"].as_i64().unwrap()));
    assert_eq!(amounts, [4_972, 2_000, 2_972, 4_972]);
    shop.assert_books_equal(&papers).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_company_of_the_billing_data_is_the_buyer() {
    let shop = Seller::start().await;
    shop.bench.write(settings(json!({}))).await.expect(200);
    let office = json!({"name": "Ada", "company": "Büro AG", "country": "DE", "line1": "Weg 1"});
    for (fields, expected) in [
        (json!({"address": office}), json!([null, "Büro AG"])),
        (json!({"address": office, "billing": {"company": "Büro AG"}}), json!(["Büro AG", "Weg 1"])),
        (json!({"billing": {"address": office}}), json!(["Büro AG", "Weg 1"])),
    ] {
        let no = shop.buy(fields).await;
        let buyer = shop.papers(&no, 1).await.remove(0)["buyer"].take();
        assert_eq!(json!([buyer["company"], buyer["address_lines"][0]]), expected);
    }
}
