//! The catalogue of texts, and uploaded languages. Comments name other shops' reports of each fault.

mod built_in;
mod error_keys;

use agora_api_base::documents::own_writes::write_once;
use agora_domain::{
    AUDIT_LEVEL, Command,
    catalogue::Translation,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    shop::{GeneralSettings, LanguageFile, ShopLanguage},
};
use agora_language::TextArea;
use agora_storage::codec;

use super::{
    console::load,
    mailbox::Mailbox,
    sign_in::with,
    storefront::{open, page, product},
    *,
};

const PRODUCTS: &str = "{n} product|{n} products";

/// Returns a language that is not built in, and takes nothing from the built-in `pl`.
fn polish(texts: Value) -> Value {
    let is_few = |n: &u32| matches!(n % 10, 2..=4) && !matches!(n % 100, 12..=14);
    let (few, many): (Vec<u32>, Vec<u32>) = (0..200).filter(|n| *n != 1).partition(is_few);
    let formats = json!({
        "group": " ", "grouped_digits_min": 5, "decimal": ",", "symbol": "AFTER",
        "time": "%d.%m.%Y, %H:%M", "colon": ": ", "comma": ", ",
    });
    let plurals = json!({"one": [1], "few": few, "many": many});
    json!({"tag": "pl-PL", "name": "polski", "parent": null, "formats": formats, "plurals": plurals, "texts": texts})
}

fn other(tag: &str, parent: Option<&str>, texts: Value) -> Value {
    let mut file = polish(texts);
    file["tag"] = json!(tag);
    file["parent"] = json!(parent);
    file
}

fn put(path: &str, body: Value) -> Ask {
    ask(Method::PUT, &format!("/api/v2{path}")).json(&body).header("if-match", "*")
}

fn change(path: &str, body: Value) -> Ask {
    ask(Method::PATCH, &format!("/api/v2{path}")).json(&body).header("if-match", "*")
}

fn upload(file: Value) -> Ask {
    put(&format!("/languages/{}", text(&file["tag"])), file).without("if-match")
}

fn remove(tag: &str) -> Ask {
    ask(Method::DELETE, &format!("/api/v2/languages/{tag}"))
}

fn offer(tags: &[&str]) -> Ask {
    change("/settings", json!({"further_languages": tags}))
}

async fn store_unchecked(bench: &Bench, file: &LanguageFile) {
    let request = DocumentRequest {
        kind: LanguageFile::KIND.number,
        id: Some(LanguageFile::id_of(file.tag)),
        if_version: None,
        operation: DocumentOperation::Put(json!(file).to_string()),
    };
    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(30);
    bench.state.shop.submit(write_once(&bench.state, Command::Document(request)), deadline).await.unwrap();
}

async fn html(bench: &Bench, path: &str) -> String {
    page(&open(bench, path).await, 200)
}

async fn file(bench: &Bench, request: Ask) -> String {
    String::from_utf8_lossy(&bench.send(request).await.body).into_owned()
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in {text}");
    }
}

#[test]
fn released_languages_keep_their_bytes_and_others_follow_them() {
    for (position, tag) in (0..).zip(["en", "zh-CN", "de", "fr", "es", "ja"]) {
        let language = ShopLanguage::parse(tag).unwrap();
        assert_eq!(json!(language), tag);
        assert_eq!(codec::encode(&language), [position]);
        assert_eq!(codec::decode::<ShopLanguage>(&[position]).unwrap(), language);
        assert_eq!(Translation::listed(language).value, u128::from(position));
    }
    for tag in ["pl", "zh-TW", "fil", "es-419", "sr-Latn-RS", "de-CH-1996"] {
        let language = ShopLanguage::parse(tag).unwrap();
        let bytes = [&[6, tag.len() as u8], tag.as_bytes()].concat();
        assert_eq!(json!(language), language.code());
        assert_eq!(codec::encode(&language), bytes);
        assert_eq!(codec::decode::<ShopLanguage>(&bytes).unwrap(), language);
    }
    for tag in ["", "zh", "PL", "pt_BR", "pt-br", "pl-", "元", "de-1996-1996", "de-aaaaaaaa-bbbbbbbb-cccccccc-dddddddd"]
    {
        assert_eq!(ShopLanguage::parse(tag), None, "{tag}");
    }
}

#[test]
fn a_tag_finds_its_nearest_language() {
    let choices = ["zh-TW", "de-LU", "pt-BR", "de", "zh-CN"].map(|tag| ShopLanguage::parse(tag).unwrap());
    for (wanted, expected) in [
        ("zh", "zh-CN"),
        ("zh-HK", "zh-TW"),
        ("zh-Hans-HK", "zh-CN"),
        ("DE_lu", "de-LU"),
        ("de-AT", "de"),
        ("pt", "pt-BR"),
    ] {
        assert_eq!(ShopLanguage::nearest(wanted, choices.into_iter()).unwrap().tag(), expected, "{wanted}");
    }
}

/// PrestaShop/PrestaShop#9944
#[test]
fn the_number_chooses_the_form_by_the_rule_of_the_language() {
    for (tag, count, expected) in [
        ("en", 0, "0 products"),
        ("de", 1, "1 Produkt"),
        ("de", 0, "0 Produkte"),
        ("fr", 0, "0 produit"),
        ("fr", 2, "2 produits"),
        ("ja", 1, "1件の商品"),
        ("pl", 1, "1 produkt"),
        ("pl", 12, "12 produktów"),
        ("pl", 22, "22 produkty"),
        ("pt-PT", 0, "0 produtos"),
    ] {
        let language = agora_texts::install().get(ShopLanguage::parse(tag).unwrap());
        assert_eq!(language.fill(TextArea::Storefront, PRODUCTS, &[("n", &count)]), expected);
    }
}

#[test]
fn values_are_not_read_as_placeholders_or_forms() {
    let english = agora_texts::install().get(ShopLanguage::ENGLISH);
    assert_eq!(english.fill(TextArea::Storefront, "{a} at {b}", &[("a", &"{b}|"), ("b", &"x")]), "{b}| at x");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_request_for_chinese_or_for_no_language_gets_chinese() {
    let bench = Bench::start().await;
    bench.write(upload(polish(json!({"errors": {"Not found": "Nie znaleziono"}})))).await.expect(200);

    assert_eq!(bench.send(get("/api/v2/orders/x")).await.json()["message"], "未找到");
    for (expected, headers) in [
        ("未找到", &["", "*", "元", "zh-CN, en", "ko, zh-SG", "ja, zh-CN;q=0.9"][..]),
        ("Not found", &["fr", "ja", "ko", "ko, *", "en-GB;q=0.9, zh", "fr, EN;q=0.5", "ko, zh;q=0", "zh;q=0"]),
        ("找不到", &["ko, zh-TW", "zh-HK", "zh-MO", "zh-Hant"]),
        ("Nicht gefunden", &["de", "de-CH, en"]),
        ("Nie znaleziono", &["pl-PL", "ko, PL-pl;q=0.5"]),
    ] {
        for wanted in headers {
            let problem = bench.send(get("/api/v2/orders/x").header("accept-language", wanted)).await.json();
            assert_eq!(problem["message"], expected, "{wanted}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_built_in_language_is_a_valid_upload_and_has_whole_areas() {
    let bench = Bench::start().await;
    for language in bench.send(get("/api/v2/languages")).await.expect(200)["data"].as_array().unwrap() {
        let mut file =
            bench.send(get(&format!("/api/v2/languages/{}/template", text(&language["tag"])))).await.expect(200);
        file["tag"] = "qaa".into();
        assert_eq!(bench.write(upload(file)).await.expect(200)["ignored"], json!([]));

        for area in language["progress"].as_array().unwrap() {
            let is_whole = area["translated"] == area["total"] || area["translated"] == 0;
            assert!(is_whole || language["parent"].is_string(), "{} {area}", language["tag"]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_faulty_file_is_explained_and_nothing_is_stored() {
    let bench = Bench::start().await;
    let code = "Your code is {{code}}. It works for 5 minutes. Do not share it.";
    for (at, name, value, message) in [
        // shopware/shopware#8758
        ("/texts/storefront", PRODUCTS, json!({"one": "1", "few": "{n}", "many": ""}), "the plural forms many"),
        ("/texts/storefront", PRODUCTS, json!({"one": "1", "few": "a|{n}", "many": "{n}"}), "no | in a plural form"),
        // PrestaShop/PrestaShop#16168
        ("/texts/storefront", PRODUCTS, json!("{liczba} szt."), "exactly the placeholders {n}"),
        ("/texts/storefront", "Cart", json!({"one": "Koszyk"}), "must be one text"),
        ("/texts/storefront", "Cart", json!(["Koszyk"]), "must be one text"),
        ("/texts/storefront", "Cart", json!(7), "expected a text"),
        ("/texts/storefront", "Cart", json!("a\nb"), "one line"),
        ("/texts/messages", "Hello {{name}},", json!("{{link}}"), "exactly the placeholders {{name}}"),
        ("/texts/messages", "Hello {{name}},", json!("{{name}"), "unclosed braces"),
        ("/texts/messages", "Reset your password", json!("www.shop.example"), "no web address"),
        ("/texts/messages", code, json!("shop.example/{{code}}"), "no web address"),
        ("/texts/papers", "Invoice", json!("ż".repeat(121)), "at most 120 characters"),
        ("/texts", "shop", json!({}), "one of the areas"),
        // PrestaShop/PrestaShop#41385
        ("/formats", "time", json!("%d.%m. %"), "must have % only"),
        // medusajs/medusa#10417
        ("", "tag", json!("ptBR"), "a language tag"),
        ("", "tag", json!("cs"), "a language tag"),
        ("", "parent", json!("pl-PL"), "another language"),
        ("", "parent", json!("cs"), "another language"),
    ] {
        let mut file = polish(json!({"storefront": {}, "messages": {}, "papers": {}}));
        file.pointer_mut(at).unwrap()[name] = value;
        let problem = bench.write(put("/languages/pl-PL", file)).await.expect(400);
        assert_eq!(problem["errors"][0]["pointer"], format!("{at}/{name}"));
        assert_has(&text(&problem["errors"][0]["message"]), &[message]);
    }
    bench.send(get("/api/v2/languages/ptBR/template")).await.expect(404);
    bench.write(remove("pl-PL")).await.expect(404);

    // osCommerce/oscommerce2#564
    let good = polish(json!({"storefront": {"A former text": "Dawny"}}));
    bench.write(upload(good.clone()).bytes(*b"{\"name\": \"produkt\xf3w\"}")).await.problem(400, "MALFORMED_JSON");
    let marked = upload(good.clone()).bytes(format!("\u{feff}{good}")).key("twice");
    for _ in 0..2 {
        assert_eq!(
            bench.write(marked.clone()).await.expect(200)["ignored"],
            json!(["/texts/storefront/A former text"])
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn uploads_are_limited_and_stay_out_of_the_audit_trail() {
    let bench = Bench::start().await;
    let large = |count: usize| {
        let keys = agora_language::Languages::keys(TextArea::Console).into_iter().filter(|key| !key.contains('{'));
        upload(polish(json!({"console": Value::from_iter(keys.take(count).map(|key| (key, "ż".repeat(1_000))))})))
    };
    for count in [1_000, 1_001, 1_002, 1_010] {
        bench.write(large(count)).await.expect(200);
    }
    bench.write(large(1_100)).await.expect(413);

    let trail = file(&bench, get("/api/v2/audit")).await;
    assert!(trail.contains("content.language.changed") && !trail.contains('ż'));
    assert_has(&trail, &["\"has_more\":true"]);

    for number in 1..LanguageFile::COUNT_MAX {
        bench.write(upload(other(&format!("pl-{number:03}"), None, json!({})))).await.expect(200);
    }
    bench.write(upload(other("cs", None, json!({})))).await.problem(409, "LIMIT_EXCEEDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn large_uploads_shorten_pages_of_the_feed_and_none_is_skipped() {
    let bench = Bench::start().await;
    for count in 900..913 {
        let keys = agora_language::Languages::keys(TextArea::Console).into_iter().filter(|key| !key.contains('{'));
        let texts = Value::from_iter(keys.take(count).map(|key| (key, "ż".repeat(1_000))));
        bench.write(upload(polish(json!({"console": texts})))).await.expect(200);
    }

    let mut after = json!(0);
    for expected in [3, 3, 3, 3, 1, 0] {
        let page = bench.send(get(&format!("/api/v2/changes?after={after}"))).await.expect(200);
        let events = page["data"].as_array().unwrap().iter();
        assert_eq!(events.filter(|event| text(&event["type"]).starts_with("content.language.")).count(), expected);
        after = page["next_after"].clone();
    }

    let filtered = bench.send(get("/api/v2/changes?types=order.paid")).await.expect(200);
    assert!(filtered["next_after"].as_u64() < filtered["head_index"].as_u64(), "{filtered}");

    let mut cursor = String::new();
    for expected in [3, 3, 3, 3, 1] {
        let page = bench.send(get(&format!("/api/v2/events?types=content.language.*{cursor}"))).await.expect(200);
        assert_eq!(page["data"].as_array().unwrap().len(), expected);
        cursor = format!("&cursor={}", page["next_cursor"].as_str().unwrap_or_default());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_language_is_accepted_only_in_retries() {
    let bench = Bench::start().await;
    bench.write(upload(polish(json!({})))).await.expect(200);
    let first = bench.write(offer(&["pl-PL"]).key("offer")).await.expect(200);
    bench.write(offer(&[])).await.expect(200);
    bench.write(remove("pl-PL")).await.expect(200);

    assert_eq!(bench.write(offer(&["pl-PL"]).key("offer")).await.expect(200), first);
    bench.write(offer(&["pl-PL"])).await.expect(400);

    // This request passed the API's check before the removal.
    let kind = GeneralSettings::KIND;
    let operation = DocumentOperation::Patch(json!({"further_languages": ["pl-PL"]}).to_string());
    let request = DocumentRequest { kind: kind.number, id: Some(kind.only_id()), if_version: None, operation };
    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(30);
    let result = bench.state.shop.submit(write_once(&bench.state, Command::Document(request)), deadline).await;
    assert_has(&format!("{result:?}"), &["language pl-PL does not exist"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_setup_is_replayed_after_its_language_is_removed() {
    let bench = Bench::start().await;
    let setup = |language: &str| {
        let body = json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai", "language": language});
        post("/api/v2/setup", body)
    };
    bench.write(upload(polish(json!({})))).await.expect(200);
    let first = bench.write(setup("pl-PL").key("setup")).await.expect(200);
    bench.write(setup("en")).await.expect(200);
    bench.write(remove("pl-PL")).await.expect(200);

    assert_eq!(bench.write(setup("pl-PL").key("setup")).await.expect(200), first);
    bench.write(setup("pl-PL")).await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_upload_of_the_demo_is_current_also_as_windows_saves_it() {
    let bench = Bench::start().await;
    let clean = include_str!("../../../node/src/demo/en-GB.json");
    for saved in [clean.to_owned(), format!("\u{feff}{}", clean.replace('\n', "\r\n"))] {
        let request = upload(json!({"tag": "en-GB"})).bytes(saved);
        assert_eq!(bench.write(request).await.expect(200)["ignored"], json!([]));
    }
    bench.write(offer(&["en-GB"])).await.expect(200);
    assert_has(&html(&bench, "/cart?lang=en-GB").await, &["Basket"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_tag_waits_for_the_end_of_the_upgrade() {
    let bench = Bench::at_level(AUDIT_LEVEL).await;
    bench.write(upload(polish(json!({})))).await.problem(503, "UPGRADING");
    bench.write(offer(&["pl-PL"])).await.expect(400);
    bench.write(offer(&["de"])).await.expect(200);
}

/// medusajs/medusa#11808, shopware/shopware#8758
#[tokio::test(flavor = "multi_thread")]
async fn a_page_has_each_plural_form() {
    let bench = Bench::start().await;
    let forms = json!({"one": "Ostatnia sztuka", "few": "{n} sztuki", "many": "{n} sztuk", "other": ""});
    bench.write(upload(polish(json!({"storefront": {"{n} left": forms}})))).await.expect(200);
    bench.write(offer(&["pl-PL"])).await.expect(200);

    for (units, expected) in [(1, "Ostatnia sztuka<"), (2, "2 sztuki<"), (5, "5 sztuk<")] {
        product(&bench, &format!("tea{units}"), &[(100, units)], json!({})).await;
        assert_has(&html(&bench, &format!("/p/tea{units}?lang=pl-PL")).await, &[expected]);
    }
    let language = Arc::clone(bench.state.languages().get(ShopLanguage::parse("pl-PL").unwrap()));
    assert_eq!(
        [201, 322].map(|n| language.fill(TextArea::Storefront, "{n} left", &[("n", &n)])),
        ["201 sztuk", "322 sztuki"]
    );
}

/// opencart/opencart#2028, magento/magento2#8735
#[tokio::test(flavor = "multi_thread")]
async fn gaps_follow_the_parent_at_once_in_pages_scripts_and_mails() {
    let bench = Bench::start().await;
    bench.write(upload(other("de-LU", Some("de"), json!({})))).await.expect(200);
    bench.write(offer(&["de", "de-LU"])).await.expect(200);
    let draft = json!({"scene": "order.paid", "medium": "EMAIL", "language": "de-LU"});
    assert_has(&file(&bench, post("/api/v2/notification-templates/preview", draft)).await, &["Zwischensumme"]);

    let before = html(&bench, "/cart?lang=de-LU").await;
    assert_has(&before, &["<html lang=\"de-LU\"", "Warenkorb", "/?lang=de-LU"]);
    let version = before.split("data-texts=\"").nth(1).unwrap().split('"').next().unwrap();
    let path = format!("/assets/0/console/texts/de-LU/storefront.json?{version}");
    let script = open(&bench, &path).await;
    assert_has(script.header("cache-control").unwrap(), &["immutable"]);
    assert_eq!(script.json()["language"]["plain_order_button"], true);
    let cached = [("if-none-match", script.header("etag").unwrap())];
    assert_eq!(load(&bench, Method::GET, &path, &cached).await.status, 304);

    bench.write(upload(other("de", None, json!({"storefront": {"Cart": "Kuerf"}})))).await.expect(200);
    let after = html(&bench, "/cart?lang=de-LU").await;
    assert!(after.contains("Kuerf") && !after.contains(version));
    let script = load(&bench, Method::GET, &path, &cached).await;
    assert_eq!(script.expect(200)["texts"]["Cart"], "Kuerf");
    assert_eq!(script.header("cache-control"), Some("no-cache"));

    bench.write(remove("de")).await.expect(200);
    assert_eq!(html(&bench, "/cart?lang=de-LU").await, before);
    bench.write(put("/words/de-LU", json!({"texts": {"Cart": "Tut"}}))).await.expect(200);
    assert_has(&html(&bench, "/cart?lang=de-LU").await, &[">Tut<"]);

    bench.write(offer(&[])).await.expect(200);
    bench.write(upload(other("lb", Some("de-LU"), json!({})))).await.expect(200);
    bench.write(remove("de-LU")).await.problem(409, "IN_USE");
    for unknown in ["pl-PL/storefront", "de/shop"] {
        assert_eq!(open(&bench, &format!("/console/texts/{unknown}.json")).await.status, 404);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_new_shop_gets_its_files_in_its_own_language() {
    let report = || get("/api/v2/reports/sales?format=csv");
    let setup = |language: &str| {
        post("/api/v2/setup", json!({"country": "DE", "currency": "EUR", "time_zone": "UTC", "language": language}))
    };
    let old = Bench::at_level(AUDIT_LEVEL).await;
    let new = Bench::start().await;
    for (bench, heading) in [(&old, "净销售额"), (&new, "Nettoumsatz")] {
        bench.write(setup("de")).await.expect(200);
        bench.until("/api/v2/reports/sales", |report| report["building"] == false).await;
        assert_has(&file(bench, report()).await, &[heading]);
        assert_has(&file(bench, report().header("accept-language", "de")).await, &["Nettoumsatz"]);
        assert_has(&file(bench, report().header("accept-language", "fr, en")).await, &["Net sales"]);
    }

    new.write(setup("pl-PL")).await.expect(400);
    new.write(upload(polish(json!({"reports": {"Net sales": "=Sprzedaż, netto"}})))).await.expect(200);
    new.write(setup("pl-PL")).await.expect(200);
    assert_has(&file(&new, report()).await, &[",\"'=Sprzedaż, netto\","]);
    assert_has(&file(&new, get("/api/v2/exports/stock")).await, &[&file(&old, get("/api/v2/exports/stock")).await]);

    new.write(change("/settings", json!({"files_in_own_language": null}))).await.expect(200);
    new.write(setup("pl-PL")).await.expect(200);
    assert_has(&file(&new, report()).await, &["净销售额"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_merchants_own_texts_need_a_language_and_outlast_it() {
    let bench = Bench::start().await;
    let look = || put("/config/look", json!({"footer_text": {"default": "Welcome", "pl-PL": "Witamy"}}));
    let about = json!({"title": "About", "status": "PUBLISHED", "translations": {"pl-PL": {"title": "O nas"}}});
    assert_eq!(bench.write(look()).await.expect(400)["errors"][0]["pointer"], "/footer_text/pl-PL");
    bench.write(post("/api/v2/pages", about.clone())).await.problem(400, "UNKNOWN_FIELD");

    bench.write(upload(polish(json!({})))).await.expect(200);
    bench.write(look()).await.expect(200);
    let id = text(&bench.write(post("/api/v2/pages", about)).await.expect(201)["id"]);

    bench.write(remove("pl-PL")).await.expect(200);
    bench.write(look()).await.expect(200);
    bench.write(change(&format!("/pages/{id}"), json!({"translations": {"de": {"title": "Wir"}}}))).await.expect(200);

    bench.write(upload(polish(json!({})))).await.expect(200);
    bench.write(offer(&["pl-PL"])).await.expect(200);
    assert_has(&html(&bench, "/pages/about?lang=pl-PL").await, &["O nas", "Witamy"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_orders_in_polish_and_the_invoice_outlasts_language_and_buyer() {
    let bench = Bench::with(Mailbox::config()).await;
    let mut mailbox = Mailbox::start();
    mailbox.connect(&bench).await;
    // PrestaShop/PrestaShop#7279 and #41385
    let markup = "<b>100%</b> &amp; %s";
    let escaped = "&lt;b&gt;100%&lt;/b&gt; &amp;amp; %s";
    let texts = json!({
        "storefront": {"Language": "Język", "Cart": markup},
        "messages": {"Your order {{order_no}} is paid": "Opłacono {{order_no}}", "Payment received": markup},
        "papers": {"Invoice": "Faktura"},
        "errors": {"to be shipped": "do wysyłki"},
    });
    let tea = product(&bench, "Tea", &[(1_250, 10)], json!({})).await;
    for request in [
        upload(polish(texts)),
        offer(&["pl-PL"]),
        put(&format!("/translations/{}/pl-PL", text(&tea["id"])), json!({"name": "Herbata"})),
        change("/config/checkout", json!({"payment_methods": ["bank_transfer"], "bank_details": "Bank 1"})),
        put("/config/invoices", json!({"enabled": true, "seller_name": "Tea", "seller_address": "Weg 1"})),
    ] {
        bench.write(request).await.expect(200);
    }

    let shown = page(&load(&bench, Method::GET, "/p/tea", &[("accept-language", "pl-PL")]).await, 200);
    assert_has(&shown, &["<html lang=\"pl-PL\"", "Herbata", "Język", "12,50\u{a0}¥", escaped, "Skip to content"]);

    let cart = bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let as_buyer = |request: Ask, token: &Value| {
        with(request.without("if-match"), &text(token)).header("accept-language", "pl-PL")
    };
    let path = format!("/carts/{}", text(&cart["id"]));
    let line = put(&format!("{path}/lines/{}", text(&tea["variants"][0]["sku_id"])), json!({"quantity": 1}));
    bench.write(as_buyer(line, &cart["token"])).await.expect(200);
    let checkout = post(
        &format!("/api/v2{path}/checkout"),
        json!({"email": "ada@example.com", "payment_provider": "bank_transfer"}),
    );
    let order = bench.write(as_buyer(checkout, &cart["token"])).await.expect(201);
    let step = |name: &str, body: Value| post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body);
    let confirmation = step("confirm-payment", json!({"provider": "bank_transfer"}));
    let paid = bench.write(confirmation.header("accept-language", "pl-PL")).await.expect(200);
    assert_eq!(paid["status_text"], "do wysyłki");

    let mut mail = mailbox.next_mail().await;
    while !mail.subject.starts_with("Opłacono") {
        mail = mailbox.next_mail().await;
    }
    assert_has(&mail.text, &[markup, "Herbata", "Subtotal: 12,50\u{a0}¥"]);
    assert_has(&mail.html, &[escaped, "lang=\"pl-PL\""]);

    let invoices = bench.until("/api/v2/invoices", |page| page["data"][0]["language"] == "pl-PL").await;
    let pdf = get(&format!("/api/v2/invoices/{}/pdf", text(&invoices["data"][0]["id"])));
    let issued = bench.send(pdf.clone()).await.body;
    assert_has(&String::from_utf8_lossy(&issued), &["Faktura", "12,50"]);
    assert_eq!(invoices["data"][0].get("wording"), None);
    for tag in ["pl-PL", "en"] {
        bench.write(upload(other(tag, None, json!({"papers": {"Net": "Gross"}})))).await.expect(200);
        assert_eq!(bench.send(pdf.clone()).await.body, issued);
    }
    assert!(bench.state.languages().invoice_wording(ShopLanguage::ENGLISH).is_some());
    assert_eq!(bench.state.languages().invoice_wording(ShopLanguage::GERMAN), None);

    assert_eq!(bench.write(remove("pl-PL")).await.problem(409, "IN_USE")["details"]["reason"], "LANGUAGE");
    bench.write(offer(&[])).await.expect(200);
    bench.write(remove("pl-PL")).await.expect(200);
    assert_eq!(bench.send(pdf.clone()).await.body, issued);
    let log = bench.send(get("/api/v2/notifications")).await.expect(200);
    for message in log["data"].as_array().unwrap() {
        bench.send(get(&format!("/api/v2/notifications/{}", text(&message["id"])))).await.expect(200);
    }

    for name in ["ship", "confirm-receipt"] {
        bench.write(step(name, json!({}))).await.expect(200);
    }
    let customer = format!("/api/v2/customers/{}", text(&order["user_id"]));
    bench.write(post(&format!("{customer}/erase"), json!({}))).await.expect(202);
    bench.until("/api/v2/erasures", |page| page["data"][0]["status"] != "RUNNING").await;
    assert!(!file(&bench, get(&customer)).await.contains("ada@example.com"));
    assert_has(&file(&bench, pdf).await, &["Faktura"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_client_that_may_change_staff_uploads_a_language() {
    let bench = Bench::start().await;
    let key = post("/api/v2/api-keys", json!({"name": "Tool", "permissions": ["settings:write"]}));
    let key = text(&bench.write(key).await.expect(201)["secret"]);

    bench.write(with(upload(polish(json!({}))), &key)).await.problem(403, "FORBIDDEN");
    bench.write(upload(polish(json!({})))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_words_of_an_uploaded_language_need_its_exact_tag() {
    let bench = Bench::start().await;
    bench.write(upload(other("pt-BR", None, json!({})))).await.expect(200);
    for (tag, status) in [("pt-BR", 200), ("pt-AO", 404), ("de-AT", 200), ("zh", 200)] {
        bench.write(put(&format!("/words/{tag}"), json!({"texts": {"Cart": "Cesto"}}))).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreadable_upload_hides_no_other() {
    let bench = Bench::start().await;
    let damaged = LanguageFile { tag: ShopLanguage::GERMAN, name: None, parent: None, content: "{".to_owned() };
    bench.write(offer(&[])).await.expect(200);
    store_unchecked(&bench, &damaged).await;

    bench.write(upload(polish(json!({})))).await.expect(200);
    bench.write(offer(&["pl-PL"])).await.expect(200);
    bench.write(remove("de")).await.expect(200);
}
