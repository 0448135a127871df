//! The reasons of tax on invoices, their XML, and their e-mail.
//!
//! With `AGORA_INVOICE_DIR`, each document is also saved there, for `api/papers/tests/en16931.sh`.

use image::ImageFormat;

use super::*;
use crate::tests::{
    mailbox::Mailbox,
    samples::{encoded, two_colours},
};

const VALID_ID: &str = "FR12345678901";

pub fn with_vies(mut config: ApiConfig) -> ApiConfig {
    config.services.vies = "mock".into();
    config
}

/// Takes a country or a region with a postcode, such as `US-NY 10001`.
pub fn address_in(place: &str) -> Value {
    let (region, postcode) = place.split_once(' ').unwrap();
    let address =
        json!({"name": "Ada", "country": &region[..2], "postal_code": postcode, "city": "Town", "line1": "Road 1"});
    if region.len() > 2 { merge([address, json!({"region": region})]) } else { address }
}

async fn file(bench: &Bench, paper: &Value, extension: &str, shop: &str) -> String {
    let got = bench.send(get(&format!("{INVOICES}/{}/{extension}", text(&paper["id"])))).await;
    assert_eq!(got.status, 200, "{paper}");
    if let Ok(folder) = std::env::var("AGORA_INVOICE_DIR") {
        std::fs::write(format!("{folder}/{shop}-{}.{extension}", text(&paper["number"])), &got.body).unwrap();
    }
    String::from_utf8_lossy(&got.body).into_owned()
}

/// Returns the XML after comparing its amounts, because the official rules tolerate a whole euro. Lines that did not
/// add up: stephanstapel/ZUGFeRD-csharp#178. Totals that did not: TeXhackse/LaTeX-ZUGFeRD#17.
pub async fn checked_xml(bench: &Bench, paper: &Value, shop: &str) -> String {
    let xml = file(bench, paper, "xml", shop).await;
    let sum = |name: &str| -> i64 {
        let start = format!("<ram:{name}");
        let values = xml.split(&start).skip(1).map(|rest| rest.split(['>', '<']).nth(1).unwrap());
        values.map(|value| value.replace('.', "").parse::<i64>().unwrap()).sum()
    };

    let [net, tax, gross] = ["net_minor", "tax_minor", "gross_minor"].map(|name| paper[name].as_i64().unwrap());
    // The lines and their sum have the same element.
    let names = ["LineTotalAmount", "BasisAmount", "CalculatedAmount", "TaxTotalAmount", "GrandTotalAmount"];
    assert_eq!(names.map(sum), [2 * net, net, tax, tax, gross], "{xml}");
    xml
}

/// `expected` has texts between `|`. One that begins with `!` must be absent.
#[track_caller]
fn assert_has(content: &str, expected: &str) {
    for part in expected.split('|') {
        let is_met = part.strip_prefix('!').map_or_else(|| content.contains(part), |other| !content.contains(other));
        assert!(is_met, "{part} in {content}");
    }
}

fn business(vat_id: &str) -> Value {
    json!({"company": "Tea & <Cups>", "vat_id": vat_id})
}

/// A shop with the file of its country, in English, and with products at 15.99 that are named after their tax classes.
struct NationalSeller {
    shop: Seller,
    skus: Vec<(&'static str, Value)>,
    place: &'static str,
}

impl NationalSeller {
    async fn start(place: &'static str, currency: &str, classes: &[&'static str], numbers: Value) -> Self {
        let bench = Bench::with(with_vies(Mailbox::config())).await;
        bench.set_up_in(place).await;
        let english = json!({"language": "en", "public_url": "https://shop.example"});
        bench.write(ask(Method::PATCH, "/api/v2/settings").json(&english).header("if-match", "*")).await.expect(200);
        bench.offer_all_methods().await;
        bench.write(settings(numbers)).await.expect(200);

        let mut skus = Vec::new();
        for class in classes {
            let variant = json!({"code": class, "price": {"amount": 1_599, "currency": currency}, "on_hand": 100});
            let product = json!({"title": class, "status": "ACTIVE", "tax_class": class, "variants": [variant]});
            let product = bench.write(post("/api/v2/products", product)).await.expect(201);
            skus.push((*class, product["variants"][0]["sku_id"].clone()));
        }

        let buyer = post("/api/v2/customers", json!({"name": "Ada", "email": "ada@example.com"}));
        let buyer = bench.write(buyer).await.expect(201);
        let purchase = json!({"user_id": buyer["id"], "payment_provider": "bank_transfer"});
        Self { shop: Seller { bench, purchase }, skus, place }
    }

    async fn german() -> Self {
        Self::start("DE", "EUR", &["standard", "digital"], json!({"vat_id": "DE123456789"})).await
    }

    /// Returns a paid order of two units of each class.
    async fn buy(&self, place: &str, classes: &str, billing: Value) -> String {
        let chosen = self.skus.iter().filter(|(class, _)| classes.contains(class));
        let items = Vec::from_iter(chosen.map(|(_, sku)| json!({"sku_id": sku, "quantity": 2})));
        let no = self.shop.place(json!({"items": items, "address": address_in(place), "billing": billing})).await;
        self.shop.step(&no, "confirm-payment", json!({"provider": "bank_transfer"})).await;
        no
    }

    async fn invoice(&self, place: &str, classes: &str, billing: Value) -> Value {
        let no = self.buy(place, classes, billing).await;
        self.shop.step(&no, "ship", json!({})).await;
        self.shop.papers(&no, 1).await.remove(0)
    }

    async fn credit_one_unit(&self, invoice: &Value, count: usize) -> Value {
        let no = text(&invoice["order_no"]);
        self.shop.refund(&no, json!({"lines": [{"line_id": 1, "quantity": 1}]})).await;
        self.shop.papers(&no, count).await.remove(count - 1)
    }

    async fn check(&self, paper: &Value, in_pdf: &str, in_xml: &str) {
        assert_has(&file(&self.shop.bench, paper, "pdf", self.place).await, in_pdf);
        assert_has(&checked_xml(&self.shop.bench, paper, self.place).await, in_xml);
    }

    async fn check_no_xml(&self, paper: &Value, reason: &str) {
        let got = self.shop.bench.send(get(&format!("{INVOICES}/{}/xml", text(&paper["id"])))).await;
        assert_eq!(got.problem(409, "INVALID_TRANSITION")["details"]["reason"], reason);
        assert_eq!(paper["xml_obstacle"], reason);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_says_why_it_has_no_tax() {
    let seller = NationalSeller::german().await;
    let bench = &seller.shop.bench;
    check_invalid(&bench.write(settings(json!({}))).await, "/vat_id");
    bench.write(settings(json!({"vat_id": "de 123 456 789", "exemption_note": "Own note"}))).await.expect(200);

    for (place, classes, billing, in_pdf, in_xml) in [
        // No PDF without a logo: akaunting/akaunting#154. A tax without its currency: ZUGFeRD/ZUV#38.
        (
            "DE 10115",
            "standard",
            Value::Null,
            "Gross price|(15.99)|!/Logo",
            "\"EUR\">5.11<|PostcodeCode>80331<|>DE123456789<",
        ),
        // The note for an invalid id: shopware/shopware#5715.
        (
            "FR 75001",
            "standard",
            business("FR00000000000"),
            "Net price|(13.435)|!Community",
            "Tea &amp; &lt;Cups&gt;|!VATEX",
        ),
        // No note: shopware/shopware#3266. No code in the breakdown: alyf-de/eu_einvoice#237.
        (
            "FR 75001",
            "standard digital",
            business(VALID_ID),
            "Community|Reverse charge",
            "VATEX-EU-IC|VATEX-EU-AE|Occurrence",
        ),
        ("CH 8001", "standard", Value::Null, "Tax-exempt export|!Own note", "VATEX-EU-G"),
        ("CH 8001", "digital", Value::Null, "Not taxable", "VATEX-EU-O|!\"VA\"|!RateApplicablePercent"),
        ("CH 8001", "standard digital", Value::Null, "export|Not taxable", "VATEX-EU-G|>E<|Not taxable|!>O<"),
    ] {
        seller.check(&seller.invoice(place, classes, billing).await, in_pdf, in_xml).await;
    }
    let table = bench.send(get("/api/v2/exports/invoices")).await;
    assert_has(&String::from_utf8_lossy(&table.body), "26.88,EUR,K\r|26.88,EUR,AE\r");

    // No reason: ZUGFeRD/mustangproject#752. No identifier: Dolibarr/dolibarr-community-modules#560.
    bench.write(settings(json!({"tax_no": "143/123/45678"}))).await.expect(200);
    let taxed = seller.invoice("FR 75001", "standard", business(VALID_ID)).await;
    assert_eq!(taxed["lines"][0]["tax_category"], "S", "a seller without a VAT id makes no intra-community supply");
    bench.change_tax_policy(json!({"small_business": true})).await;
    let invoice = seller.invoice("DE 10115", "standard", Value::Null).await;
    seller.check(&invoice, "143/123/45678", "CategoryCode>E<|§ 19 UStG|<ram:ID>143/|\"FC\">143/").await;
    seller.check_no_xml(&seller.invoice("CH 8001", "standard", Value::Null).await, "SELLER_INCOMPLETE").await;

    let export = seller.invoice("CH 8001", "standard", json!({"company": "Tee AG"})).await;
    let tasks = async || bench.send(get(&format!("{INVOICES}?lacks_xml=1"))).await.expect(200)["data"].take();
    assert_eq!(numbers(tasks().await.as_array().unwrap()), [text(&export["number"])]);

    let save = async |fields: Value| bench.write(settings(merge([json!({"vat_id": "DE123456789"}), fields]))).await;
    let parts = json!({"seller_street": "Hof 2, links", "seller_postal_code": "20095"});
    check_invalid(&save(parts.clone()).await, "/seller_city");
    let printed = save(merge([parts, json!({"seller_city": "Hamburg"})])).await.expect(200)["seller_address"].take();
    assert_eq!(save(json!({"seller_address": printed})).await.expect(200)["seller_city"], "Hamburg");

    let correction = post(&format!("{INVOICES}/{}/correct", text(&export["id"])), json!({}));
    let corrected = bench.write(correction).await.expect(200);
    seller
        .check(
            &corrected,
            "20095 Hamburg|to correct its details",
            "is replaced|LineOne>Hof 2, links<|CityName>Hamburg<",
        )
        .await;
    assert_eq!(tasks().await, json!([]));
    assert_eq!(save(json!({})).await.expect(200)["seller_city"], Value::Null, "a new text ends the old parts");

    bench.change_tax_policy(json!({"destination_from": "2021-07-01T00:00:00Z"})).await;
    let abroad = seller.invoice("AT 1010", "standard", Value::Null).await;
    seller.check(&abroad, "Place of tax: AT", "Place of tax: AT").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_and_its_credit_note_state_their_tax_in_the_national_currency() {
    let seller = NationalSeller::start("DE", "USD", &["standard"], json!({"vat_id": "DE123456789"})).await;
    let seller = NationalSeller { place: "converted", ..seller };
    let rate =
        |day: &str, ppb: i64| json!({"starts_on": day, "currency": "USD", "tax_currency": "EUR", "rate_ppb": ppb});
    let save = async |rates: Value| {
        seller.shop.bench.write(settings(json!({"vat_id": "DE123456789", "exchange_rates": rates}))).await
    };

    check_invalid(&save(json!([rate("2001-31-01", 1)])).await, "/exchange_rates/0/starts_on");
    let british = merge([rate("2001-03-01", 1), json!({"tax_currency": "GBP"})]);
    let rates = json!([rate("2001-02-01", 920_000_000), rate("2001-01-01", 1), rate("2999-01-01", 1), british]);
    save(rates).await.expect(200);
    // A released client keeps the rates.
    save(Value::Null).await.expect(200);
    let invoice = seller.invoice("DE 10115", "standard", Value::Null).await;
    save(json!([])).await.expect(200);

    // A refund in a foreign currency needs an approval.
    let no = text(&invoice["order_no"]);
    let refund = seller.shop.refund(&no, json!({"lines": [{"line_id": 1, "quantity": 1}]})).await;
    let approval = post(&format!("/api/v2/refunds/{}/approve", text(&refund["id"])), json!({}));
    seller.shop.bench.write(approval).await.expect(200);
    let credit_note = seller.shop.papers(&no, 2).await.remove(1);

    for (paper, extension, expected) in [
        (&invoice, "pdf", "4.70 EUR|1 USD = 0.92 EUR"),
        (&invoice, "xml", "TaxCurrencyCode>EUR<|\"USD\">5.11<|\"EUR\">4.70<"),
        (&credit_note, "pdf", ": -2.3|1 USD = 0.92 EUR"),
    ] {
        assert_has(&file(&seller.shop.bench, paper, extension, seller.place).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_in_a_foreign_currency_warns_until_it_has_a_rate() {
    let seller = NationalSeller::start("DE", "USD", &["digital"], json!({"vat_id": "DE123456789"})).await;
    let bench = &seller.shop.bench;
    let warnings = async || bench.send(get("/api/v2/warnings")).await.expect(200).to_string();
    let today = text(&seller.invoice("DE 10115", "digital", Value::Null).await["issued_on"]);
    assert_has(&warnings().await, "NO_EXCHANGE_RATE|invoices in USD");

    for (day, national, expected) in [
        ("2999-01-01", "EUR", "NO_EXCHANGE_RATE"),
        ("2001-01-01", "EUR", "NO_EXCHANGE_RATE"),
        (today.as_str(), "GBP", "NO_EXCHANGE_RATE"),
        (today.as_str(), "EUR", "!NO_EXCHANGE_RATE"),
    ] {
        let rate = json!({"starts_on": day, "currency": "USD", "tax_currency": national, "rate_ppb": 920_000_000});
        bench.write(settings(json!({"vat_id": "DE123456789", "exchange_rates": [rate]}))).await.expect(200);
        assert_has(&warnings().await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_supply_to_a_business_abroad_is_invoiced_at_shipping_and_mailed_with_logo_and_xml() {
    let seller = NationalSeller { place: "mailed", ..NationalSeller::german().await };
    let shop = &seller.shop;
    let mut mailbox = Mailbox::start();
    let channel = merge([mailbox.channel(), json!({"scenes": ["invoice.issued"]})]);
    create(&shop.bench, "/api/v2/notification-channels", channel).await;
    let logo = ask(Method::POST, "/api/v2/files?name=logo.png").bytes(encoded(two_colours(30, 10), ImageFormat::Png));
    let logo = shop.bench.write(logo).await.expect(201);
    shop.bench.write(put("/api/v2/config/look", json!({"logo": logo["hash"]}))).await.expect(200);

    let no = seller.buy("FR 75001", "standard", business(VALID_ID)).await;
    seller.buy("DE 10115", "standard", Value::Null).await;
    let mail = mailbox.next_mail().await;
    assert_has(&format!("{} {}", mail.recipient, mail.text), "ada@example.com|Invoice INV-00001|31.98");
    assert_eq!(Vec::from_iter(mail.attachments.keys()), ["INV-00001.pdf"]);
    assert_has(&mail.attachments["INV-00001.pdf"], "%PDF|/Logo Do|/Width 30|/Height 10");
    shop.papers(&no, 0).await;

    let other_id = shop.bench.write(put(&format!("/api/v2/orders/{no}/billing"), business("FR00000000000"))).await;
    assert_eq!(other_id.problem(409, "INVALID_TRANSITION")["details"]["reason"], "VAT_ID_USED");
    let early = shop.issue(&no).await.expect(200);
    seller.check(&early, "payment in advance", "BillingSpecifiedPeriod|!Occurrence").await;
    shop.step(&no, "ship", json!({})).await;
    let correction = post(&format!("{INVOICES}/{}/correct", text(&early["id"])), json!({}));
    let invoice = shop.bench.write(correction).await.expect(200);
    seller.check(&invoice, "INV-00002 is replaced", "Occurrence|!BillingSpecifiedPeriod").await;

    shop.bench.write(put("/api/v2/config/look", json!({}))).await.expect(200);
    let deletion = ask(Method::DELETE, &format!("/api/v2/files/{}", text(&logo["id"])));
    shop.bench.write(deletion).await.problem(409, "IN_USE");
    let note = seller.credit_one_unit(&invoice, 4).await;
    seller.check(&note, "/Logo Do|Community|(-13.44)", "TypeCode>381<|IssuerAssignedID>INV-00003<|!>-").await;

    let mut names = Vec::new();
    for _ in 0..4 {
        let mail = mailbox.next_mail().await;
        let is_replacement = ["CR-00001.pdf", "INV-00003.pdf"].iter().any(|name| mail.attachments.contains_key(*name));
        assert_eq!(mail.text.contains("INV-00002 is replaced"), is_replacement, "{}", mail.text);
        names.extend(mail.attachments.into_keys());
    }
    names.sort();
    let files = ["CR-00001", "CR-00002", "INV-00002", "INV-00003"].map(|number| format!("{number}.pdf {number}.xml"));
    assert_eq!(names.join(" "), files.join(" "));
    let archive = shop.bench.send(get("/api/v2/exports/invoice-pdfs?xml=1")).await;
    assert_has(&String::from_utf8_lossy(&archive.body), "INV-00003.xml|INV-00002.pdf|INV-00002.xml");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_has_the_terms_and_the_taxes_of_its_country() {
    // A country before the registration number: odoo/odoo#177144.
    let japan = NationalSeller::start("JP", "JPY", &["standard", "reduced"], json!({"vat_id": "T1234567890123"})).await;
    let invoice = japan.invoice("JP-13 100-0001", "standard reduced", Value::Null).await;
    japan.check(&invoice, "Registration number: T1234567890123|Reduced tax rate", "\"FC\">T1234567890123<").await;
    let export = japan.invoice("DE 10115", "standard", Value::Null).await;
    japan.check(&export, "(JAPAN)", ">E<|Tax-exempt export|!VATEX").await;

    let britain = NationalSeller::start("GB", "GBP", &["standard"], json!({"vat_id": "GB123456782"})).await;
    britain.check(&britain.invoice("DE 10115", "standard", Value::Null).await, "Zero-rated export", ">G<").await;

    let fapiao = json!({"fapiao": {"holder": "COMPANY", "title": "Tea Ltd", "tax_no": "110108123456789"}});
    assert_eq!(britain.invoice("DE 10115", "standard", fapiao).await["buyer"]["company"], "Tea Ltd");

    // The title was missing: ExoFi-Labs/Megabooks#1. It was used without GST: odoo/odoo#219818.
    let australia = NationalSeller::start("AU", "AUD", &["standard"], json!({"tax_no": "51 824 753 556"})).await;
    for (small_business, in_pdf) in [(false, "Tax invoice|ABN: 51|(GST)"), (true, "!Tax invoice")] {
        australia.shop.bench.change_tax_policy(json!({"small_business": small_business})).await;
        australia.check(&australia.invoice("AU-NSW 2060", "standard", Value::Null).await, in_pdf, "AUD").await;
    }

    let quebec = NationalSeller::start("CA-QC", "CAD", &["standard"], json!({"tax_no": "123456789RT0001"})).await;
    let invoice = quebec.invoice("CA-QC H3Z 2Y7", "standard", Value::Null).await;
    quebec.check(&invoice, "of which GST 5 %|(1.60)|of which QST 9.975 %|(3.19)|GST + QST|!14.975 %", ">14.975<").await;
    let notes = [quebec.credit_one_unit(&invoice, 2).await, quebec.credit_one_unit(&invoice, 3).await];
    let credited = |at: usize| -> i64 {
        notes.iter().map(|note| note["details"]["components"][at]["tax_minor"].as_i64().unwrap()).sum()
    };
    assert_eq!([credited(0), credited(1)], [160, 319]);
}
