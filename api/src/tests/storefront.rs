//! The pages for buyers: content, languages, addresses, and texts of users that stay text.

mod categories;
mod filters;
mod imported;
mod own_fields;

use http::Method;
use serde_json::{Value, json};

use super::{Bench, Got, console::load, money, patch, post, text};

const ENGLISH: (&str, &str) = ("accept-language", "en-GB, en;q=0.9");
const HOST: (&str, &str) = ("host", "shop.example");

pub async fn open(bench: &Bench, path: &str) -> Got {
    load(bench, Method::GET, path, &[ENGLISH, HOST]).await
}

/// Returns the text of a page, after checking what all pages have in common.
#[track_caller]
pub fn page(got: &Got, status: u16) -> String {
    let html = String::from_utf8(got.body.to_vec()).unwrap();
    assert_eq!((got.status, got.header("content-type")), (status, Some("text/html; charset=utf-8")), "{html}");
    // The tests of WeChat's apps check which page may load its script.
    let wechat_script = " https://res.wx.qq.com/open/js/jweixin-1.6.0.js";
    let policy = got.header("content-security-policy").unwrap().replace(wechat_script, "");
    assert!(policy.contains("script-src 'self';") && !policy.contains("unsafe"), "{policy}");
    assert!(policy.ends_with("; frame-src weixin: weixinping: weixinpreinject:"), "{policy}");
    assert!(html.starts_with("<!DOCTYPE html><html lang=\""), "{html}");
    assert_eq!(html.matches("<h1").count(), 1, "{html}");
    assert!(!html.contains(" style=") && !html.contains(" onclick="), "{html}");
    for script in html.split("<script").skip(1) {
        let is_data = script.starts_with(" type=\"application/ld+json\">");
        assert!(is_data || script.starts_with(" type=\"module\" src=\"/assets/shop.js?v="), "{script}");
    }
    html
}

/// Creates a published product with one variant per price and stock.
pub async fn product(bench: &Bench, title: &str, variants: &[(i64, u64)], more: Value) -> Value {
    let code: String = title.chars().take(40).collect();
    let variants = variants.iter().enumerate().map(|(number, (price, on_hand))| {
        let options = if variants.len() > 1 { vec![format!("{} g", (number + 1) * 50)] } else { vec![] };
        json!({"code": format!("{code}-{number}"), "price": money(*price), "on_hand": on_hand, "options": options})
    });
    let variants: Vec<Value> = variants.collect();
    let mut body = json!({"title": title, "status": "ACTIVE", "variants": variants});
    if variants.len() > 1 {
        body["options"] = json!(["Weight"]);
    }
    for (name, value) in more.as_object().unwrap() {
        body[name] = value.clone();
    }
    bench.write(post("/api/v2/products", body)).await.expect(201)
}

async fn category(bench: &Bench, name: &str, parent: Option<&str>, status: &str) -> String {
    let body = json!({"name": name, "parent_id": parent, "status": status});
    text(&bench.write(post("/api/v2/categories", body)).await.expect(201)["id"])
}

#[track_caller]
fn contains(html: &str, parts: &[&str]) {
    for part in parts {
        assert!(html.contains(part), "{part} is missing in {html}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_see_active_products_with_price_and_stock() {
    let bench = Bench::start().await;
    contains(&page(&open(&bench, "/").await, 200), &["<title>Agora</title>", "There are no products here yet"]);

    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    let green = category(&bench, "Green tea", Some(&tea), "ACTIVE").await;
    let sale = category(&bench, "Secret sale", None, "HIDDEN").await;
    let below_sale = category(&bench, "Below the sale", Some(&sale), "ACTIVE").await;
    let more = json!({
        "category_ids": [sale, green], "description": "Picked by hand.\n\nBefore the rains.", "attributes": {"Origin": "Hangzhou"},
        "media": [{"hash": "ab".repeat(32), "alt": "Leaves in a bowl"}, {"hash": "cd".repeat(32)}],
    });
    product(&bench, "Longjing", &[(6_800, 0), (12_800, 2)], more).await;
    product(&bench, "Cup", &[(990, 500)], json!({})).await;
    product(&bench, "Whisk", &[(990, 0)], json!({"category_ids": [below_sale]})).await;
    product(&bench, "Unfinished", &[(1, 1)], json!({"status": "DRAFT"})).await;

    let home = page(&open(&bench, "/").await, 200);
    let longjing = "<b dir=\"auto\">Longjing</b><span class=\"price\">¥128.00</span>";
    contains(
        &home,
        &[longjing, ">2 left<", ">Sold out<", "¥9.90", "alt=\"Leaves in a bowl\" width=\"480\" height=\"480\""],
    );
    assert!(!home.contains("Unfinished") && !home.contains("Secret sale"), "{home}");

    let shown = page(&open(&bench, "/p/longjing").await, 200);
    contains(
        &shown,
        &[
            "<title>Longjing · Agora</title>",
            "<meta name=\"description\" content=\"Picked by hand. Before the rains.\">",
            "<link rel=\"canonical\" href=\"http://shop.example/p/longjing\">",
            "<meta property=\"og:type\" content=\"product\">",
            "¥128.00",
            "2 left",
            "Hangzhou",
            "Picked by hand.\n\nBefore the rains.",
            "width=\"1200\" height=\"1200\"",
            ">Green tea</a>",
        ],
    );
    assert!(!shown.contains("Secret sale"), "{shown}");
    let subject = shown.split("application/ld+json\">").nth(1).unwrap().split("</script>").next().unwrap();
    let subject: Value = serde_json::from_str(subject).unwrap();
    assert_eq!((&subject["@type"], &subject["name"]), (&json!("Product"), &json!("Longjing")));
    let offers = json!({
        "@type": "Offer", "priceCurrency": "CNY", "price": "128.00",
        "availability": "https://schema.org/InStock",
    });
    assert_eq!(subject["offers"], offers);

    let other = shown.split("id=\"option-0-0\"").nth(1).unwrap().split("href=\"").nth(1).unwrap();
    let other = page(&open(&bench, other.split('"').next().unwrap()).await, 200);
    contains(&other, &["<p class=\"price\">¥68.00</p>", "Sold out", "href=\"http://shop.example/p/longjing?lang=en\""]);
    page(&open(&bench, "/p/longjing?sku=sku_none&picture=99").await, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_are_found_under_one_address_that_survives_renaming() {
    let bench = Bench::start().await;
    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    let hidden = category(&bench, "Hidden", None, "HIDDEN").await;
    let below = category(&bench, "Below", Some(&hidden), "ACTIVE").await;
    let green = category(&bench, "绿茶", Some(&tea), "ACTIVE").await;
    let more = json!({"category_ids": [green]});
    let longjing = product(&bench, "Longjing tea", &[(6_800, 1)], more).await;

    let id = tea.trim_start_matches("cat_");
    let moved = async |path: &str| {
        let got = open(&bench, path).await;
        assert_eq!(got.status, 301, "{path}");
        got.header("location").unwrap().to_owned()
    };
    let address = format!("/c/tea-{id}");
    contains(&page(&open(&bench, &address).await, 200), &["Longjing tea", "aria-current=\"page\"", ">绿茶</a>"]);
    for other in [format!("/c/{tea}"), format!("/c/{id}"), format!("/c/Coffee-{id}")] {
        assert_eq!(moved(&other).await, address);
    }
    bench.write(patch(&format!("/api/v2/categories/{tea}"), 1, json!({"name": "All teas"}))).await.expect(200);
    assert_eq!(moved(&format!("{address}?lang=zh&ad=1")).await, format!("/c/all-teas-{id}?lang=zh&ad=1"));

    for other in ["/p/Longjing%20Tea", "/p/longjing_tea", &format!("/p/{}", text(&longjing["id"]))] {
        assert_eq!(moved(other).await, "/p/longjing-tea");
    }
    for missing in [
        "/p/longjing",
        "/p/%ff",
        "/p/prd_1",
        "/c/tea",
        &format!("/c/{hidden}"),
        &format!("/c/{below}"),
        "/imprint",
        "/p/%3Cscript%3Ealert(1)%3C%2Fscript%3E",
    ] {
        let html = page(&open(&bench, missing).await, 404);
        contains(&html, &["This page does not exist", "See all products", "Longjing tea", "content=\"noindex\""]);
    }
    contains(&page(&open(&bench, "/p/green-longjing").await, 404), &["/search?q=green%20longjing"]);

    let path = format!("/api/v2/products/{}", text(&longjing["id"]));
    for (version, slug) in [(1, "dragon-well"), (2, "longjing"), (3, "dragon-well")] {
        bench.write(patch(&path, version, json!({"slug": slug}))).await.expect(200);
        assert_eq!(moved("/p/longjing-tea").await, format!("/p/{slug}"));
    }
    assert_eq!(moved("/p/longjing?lang=zh").await, "/p/dragon-well?lang=zh");
    // Another product can have the former slug.
    product(&bench, "Longjing", &[(100, 1)], json!({})).await;
    page(&open(&bench, "/p/longjing").await, 200);

    bench.write(post(&format!("{path}/archive"), json!({}))).await.expect(200);
    page(&open(&bench, "/p/longjing-tea").await, 404);
    page(&open(&bench, "/p/dragon-well").await, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn texts_of_users_stay_text() {
    let bench = Bench::start().await;
    let name = "<script>alert(1)</script> & \"x\"";
    bench.write(patch("/api/v2/settings", 1, json!({"name": name}))).await.expect(200);
    let tea = category(&bench, "<b>T</b>", None, "ACTIVE").await;
    let more = json!({
        "description": "</script><img src=x onerror=alert(1)>", "category_ids": [tea], "attributes": {"<i>": "</dl>"},
        "media": [{"hash": "ab".repeat(32), "alt": "\"><script>"}],
    });
    product(&bench, "<img src=x>", &[(1, 1)], more).await;
    product(&bench, "شاي أخضر 🍵", &[(1, 1)], json!({})).await;
    product(&bench, &"茶".repeat(200), &[(1, 1)], json!({})).await;
    let found = format!("/search?q={}", "%22%3E%3Cscript%3E");
    for path in ["/", "/p/img-src-x", &found, "/nothing", &format!("/c/b-t-b-{}", tea.trim_start_matches("cat_"))] {
        let got = open(&bench, path).await;
        let html = page(&got, if path == "/nothing" { 404 } else { 200 });
        for tag in ["<script>", "<img src=x", "<b>T", "<i>", "onerror=alert(1)>"] {
            assert!(!html.contains(tag), "{path}: {tag} in {html}");
        }
        contains(&html, &["&lt;script&gt;alert(1)&lt;/script&gt; &amp; &quot;x&quot;"]);
    }
    contains(
        &page(&open(&bench, "/").await, 200),
        &["<b dir=\"auto\">شاي أخضر 🍵</b>", "<span>ش</span>", "<span>茶</span>"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_are_in_the_language_of_the_browser_or_of_the_address() {
    let bench = Bench::start().await;
    product(&bench, "Cup", &[(990, 0)], json!({})).await;
    let chinese = load(&bench, Method::GET, "/", &[("accept-language", "zh-CN")]).await;
    assert_eq!(
        (chinese.header("content-language"), chinese.header("vary")),
        (Some("zh-CN"), Some("accept-encoding, accept-language, authorization, cookie"))
    );
    contains(&page(&chinese, 200), &["<html lang=\"zh-CN\">", "已售罄", "href=\"/?lang=en\"", "href=\"/p/cup\""]);
    // A change of the language stays on the page: magento/magento2#11963, PrestaShop/PrestaShop#34483.
    for (path, link) in [("/search?q=cup", "/search?q=cup&amp;lang=en"), ("/p/cup", "/p/cup?lang=en")] {
        let traditional = load(&bench, Method::GET, path, &[("accept-language", "zh-TW,en;q=0.9")]).await;
        contains(&page(&traditional, 200), &["<html lang=\"zh-CN\">", &format!("href=\"{link}\"")]);
    }
    let english = load(&bench, Method::GET, "/?lang=en", &[("accept-language", "zh-CN")]).await;
    contains(
        &page(&english, 200),
        &[
            "<html lang=\"en\">",
            "Sold out",
            "href=\"/?lang=zh\"",
            "href=\"/p/cup?lang=en\"",
            "name=\"lang\" value=\"en\"",
        ],
    );
}

async fn language_for(bench: &Bench, path: &str, headers: &[(&str, &str)]) -> String {
    load(bench, Method::GET, path, headers).await.header("content-language").unwrap().to_owned()
}

async fn change_settings(bench: &Bench, path: &str, changes: Value) -> Got {
    let version = bench.send(super::get(path)).await.expect(200)["version"].as_u64().unwrap();
    bench.write(patch(path, version, changes)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn without_the_setting_only_a_shop_in_china_falls_back_to_chinese() {
    let bench = Bench::start().await;
    assert_eq!(language_for(&bench, "/", &[]).await, "zh-CN");
    for (country, language) in [("DE", "de"), ("MX", "es"), ("JP", "ja"), ("NL", "en"), ("TW", "en")] {
        change_settings(&bench, "/api/v2/config/trade", json!({"country": country})).await.expect(200);
        assert_eq!(language_for(&bench, "/checkout", &[]).await, language);
        assert_eq!(language_for(&bench, "/", &[("accept-language", "it")]).await, language);
        assert_eq!(language_for(&bench, "/", &[("accept-language", "zh")]).await, "zh-CN");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_setup_takes_the_language_of_the_country_unless_another_was_chosen() {
    let bench = Bench::start().await;
    for (country, given, expected) in
        [("DE", None, "de"), ("ES", None, "es"), ("CH", Some("fr"), "fr"), ("CH", None, "fr")]
    {
        let mut setup = json!({"country": country, "currency": "EUR", "time_zone": "Europe/Berlin"});
        if let Some(language) = given {
            setup["language"] = language.into();
        }
        assert_eq!(bench.write(post("/api/v2/setup", setup)).await.expect(200)["language"], expected);
        assert_eq!(language_for(&bench, "/", &[("accept-language", "zh")]).await, expected);
        assert_eq!(language_for(&bench, "/", &[ENGLISH]).await, "en");
    }
    let too_long = format!("/search?q={}", "a".repeat(9_000));
    contains(&page(&load(&bench, Method::GET, &too_long, &[]).await, 414), &["Cette adresse est trop longue"]);
    let refused = load(&bench, Method::GET, "/api/v2/orders", &[("accept-language", "fr")]).await;
    let refused: Value = serde_json::from_slice(&refused.body).unwrap();
    assert_eq!(refused["message"], "A valid bearer key is required");
    for wrong in [json!({"language": "sv"}), json!({"further_languages": ["en", "German"]})] {
        assert_eq!(change_settings(&bench, "/api/v2/settings", wrong).await.status, 400);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_choice_of_language_is_remembered_while_the_shop_offers_it() {
    let bench = Bench::start().await;
    product(&bench, "Cup", &[(123_450, 1), (200_000, 1)], json!({})).await;
    let languages = json!({"language": "de", "further_languages": ["ja", "en", "ja"]});
    let changed = change_settings(&bench, "/api/v2/settings", languages).await.expect(200);
    assert_eq!(changed["further_languages"], json!(["en", "ja"]));
    let german = page(&load(&bench, Method::GET, "/", &[]).await, 200);
    contains(&german, &["Warenkorb", "<small>ab </small>1.234,50\u{a0}¥", ">日本語</a>", ">English</a>"]);

    let chosen = open(&bench, "/?lang=ja").await;
    assert_eq!(chosen.header("cache-control"), Some("private, no-cache"));
    let cookie = format!("other=1; {}", chosen.header("set-cookie").unwrap().split(';').next().unwrap());
    let headers = [ENGLISH, ("cookie", cookie.as_str())];
    assert_eq!(language_for(&bench, "/", &headers).await, "ja");
    assert_eq!(language_for(&bench, "/?lang=de", &headers).await, "de");
    assert_eq!(load(&bench, Method::GET, "/?lang=ja", &headers).await.header("set-cookie"), None);

    change_settings(&bench, "/api/v2/settings", json!({"further_languages": []})).await.expect(200);
    let only = page(&load(&bench, Method::GET, "/?lang=ja", &headers).await, 200);
    assert!(only.contains("<html lang=\"de\">") && !only.contains("hreflang") && !only.contains("?lang="), "{only}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sitemap_canonical_addresses_and_alternates_agree() {
    let bench = Bench::start().await;
    product(&bench, "Cup", &[(990, 5)], json!({})).await;
    for (further, versions) in [(json!(["en", "fr"]), 4), (json!([]), 1)] {
        change_settings(&bench, "/api/v2/settings", json!({"further_languages": further})).await.expect(200);
        let sitemap = String::from_utf8(open(&bench, "/sitemap.xml").await.body.to_vec()).unwrap();
        let listed = sitemap.split("<loc>").filter_map(|part| Some(part.split_once("</loc>")?.0));
        let listed: Vec<&str> = listed.filter(|address| address.contains("/p/cup")).collect();
        assert_eq!(listed.len(), versions, "{sitemap}");
        for address in &listed {
            let html = page(&open(&bench, address.trim_start_matches("http://shop.example")).await, 200);
            contains(&html, &[&format!("<link rel=\"canonical\" href=\"{address}\">")]);
            let links = html.split("<link rel=\"alternate\"").skip(1);
            let alternates: Vec<&str> = links.filter_map(|link| link.split('"').nth(3)).collect();
            assert_eq!(alternates, if versions > 1 { listed.clone() } else { Vec::new() });
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn products_are_found_by_their_words() {
    let bench = Bench::start().await;
    product(&bench, "西湖龙井 Longjing tea", &[(990, 5)], json!({})).await;
    product(&bench, "Cup", &[(990, 5)], json!({})).await;
    contains(
        &page(&open(&bench, "/search?q=longj").await, 200),
        &["1 product<", "Longjing tea", "value=\"longj\"", "noindex"],
    );
    assert!(!page(&open(&bench, "/search?q=%E9%BE%99%E4%BA%95").await, 200).contains(">Cup<"));
    contains(&page(&open(&bench, "/search?q=").await, 200), &["2 products", "All products"]);
    contains(&page(&open(&bench, "/search?q=lonjing").await, 200), &["1 product", "Nothing matches exactly"]);
    contains(&page(&open(&bench, "/search?q=%3F%3F%3F").await, 200), &["No products found"]);
    contains(&page(&open(&bench, "/search?q=coffee").await, 200), &["No products found"]);
    page(&open(&bench, &format!("/search?q={}", "a".repeat(3_000))).await, 200);
    contains(
        &page(&open(&bench, &format!("/search?q={}", "a".repeat(9_000))).await, 414),
        &["This address is too long"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn long_lists_continue_on_other_pages() {
    let bench = Bench::start().await;
    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    for number in 0..25 {
        product(&bench, &format!("Tea {number}"), &[(990, 5)], json!({"category_ids": [tea]})).await;
    }
    for path in ["/".to_owned(), format!("/c/tea-{}", tea.trim_start_matches("cat_")), "/search?q=tea".to_owned()] {
        let first = page(&open(&bench, &path).await, 200);
        assert_eq!(first.matches("<a class=\"tile\"").count(), 24, "{path}");
        let next = first.split("rel=\"next\" href=\"").nth(1).unwrap().split('"').next().unwrap().replace("&amp;", "&");
        let second = page(&open(&bench, &next).await, 200);
        assert_eq!(second.matches("<a class=\"tile\"").count(), 1, "{next}");
        assert!(second.contains(">Tea 0<") && !second.contains("rel=\"next\""), "{second}");
    }
}

/// Returns the titles of a list, and the address of its next page.
async fn listed_titles(bench: &Bench, path: &str) -> (Vec<String>, Option<String>) {
    let html = page(&open(bench, path).await, 200);
    let tiles = html.split("<a class=\"tile\"").skip(1);
    let titles = tiles.map(|tile| tile.split_once("<b dir=\"auto\">").unwrap().1.split_once('<').unwrap().0.to_owned());
    let next = html.split_once("rel=\"next\" href=\"").map(|(_, rest)| rest.split_once('"').unwrap().0);
    (titles.collect(), next.map(|address| address.replace("&amp;", "&")))
}

/// Waits until the tables of the search contain the product.
async fn wait_for_search(bench: &Bench, product: &Value) {
    let index = product["log_index"].as_u64().unwrap();
    bench.until("/api/v2/search/products?limit=1", |page| page["as_of_index"].as_u64() >= Some(index)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn lists_are_sorted_and_filtered_by_what_a_guest_can_buy() {
    let bench = Bench::start().await;
    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    let green = category(&bench, "Green", Some(&tea), "ACTIVE").await;
    let secret = category(&bench, "Secret", Some(&tea), "HIDDEN").await;
    let half = json!({"code": "HALF", "type": "PERCENT", "off_bps": 5_000, "scope": {"category_ids": [green]}});
    bench.write(post("/api/v2/promotions", half)).await.expect(201);
    product(&bench, "Tea A", &[(2_000, 5)], json!({"category_ids": [tea]})).await;
    product(&bench, "Tea B", &[(3_000, 5)], json!({"category_ids": [green]})).await;
    product(&bench, "Tea C", &[(1_800, 0)], json!({"category_ids": [tea]})).await;
    let last = product(&bench, "Cup", &[(100, 5)], json!({"category_ids": [secret]})).await;
    wait_for_search(&bench, &last).await;

    let address = format!("/c/tea-{}", tea.trim_start_matches("cat_"));
    for (query, expected) in [
        ("sort=price", "Tea B, Tea C, Tea A"),
        ("sort=-price", "Tea A, Tea C, Tea B"),
        ("sort=-price&available=1", "Tea A, Tea B"),
        ("available=1&after_price=7", "Tea B, Tea A"),
        ("sort=up&available=yes&after=x&after_price=x", "Tea C, Tea B, Tea A"),
    ] {
        let path = format!("{address}?{query}");
        assert_eq!(listed_titles(&bench, &path).await.0.join(", "), expected, "{query}");
        if !query.contains("after=") {
            let canonical = format!("<link rel=\"canonical\" href=\"http://shop.example{address}\">");
            contains(&page(&open(&bench, &path).await, 200), &[&canonical]);
        }
    }
    assert_eq!(listed_titles(&bench, "/search?sort=price&available=1").await.0, ["Cup", "Tea B", "Tea A"]);
    contains(
        &page(&open(&bench, "/search?q=tea&sort=price&available=1").await, 200),
        &["href=\"/search?q=tea&amp;sort=-price&amp;available=1\"", "href=\"/search?q=tea&amp;sort=price\""],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sorted_list_continues_in_its_order_and_with_its_filter() {
    let bench = Bench::start().await;
    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    for number in 0..25 {
        product(&bench, &format!("Tea {number}"), &[(1_000 + number, 5)], json!({"category_ids": [tea]})).await;
    }
    let sold_out = product(&bench, "Tea tin", &[(9_000, 0)], json!({"category_ids": [tea]})).await;
    wait_for_search(&bench, &sold_out).await;
    for list in [format!("/c/tea-{}?", tea.trim_start_matches("cat_")), "/search?q=tea&".to_owned()] {
        let (first, next) = listed_titles(&bench, &format!("{list}sort=price&available=1")).await;
        assert_eq!(first, (0..24).map(|number| format!("Tea {number}")).collect::<Vec<_>>());
        let next = next.unwrap();
        assert!(next.ends_with("&after_price=1023"), "{next}");
        assert_eq!(listed_titles(&bench, &next).await, (vec!["Tea 24".to_owned()], None));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reload_is_cheap_and_the_first_load_small() {
    let bench = Bench::start().await;
    for number in 0..24 {
        product(&bench, &format!("Tea {number}"), &[(990, 5)], json!({"description": "Picked by hand."})).await;
    }
    let gzip = ("accept-encoding", "gzip");
    let home = load(&bench, Method::GET, "/", &[ENGLISH, gzip]).await;
    assert_eq!(
        (home.status, home.header("content-encoding"), home.header("cache-control")),
        (200, Some("gzip"), Some("public, max-age=5"))
    );
    let tag = home.header("etag").unwrap();
    let again = load(&bench, Method::GET, "/", &[ENGLISH, gzip, ("if-none-match", tag)]).await;
    assert_eq!((again.status, again.body.len()), (304, 0));

    let html = page(&open(&bench, "/").await, 200);
    let (mut bytes, mut files) = (home.body.len(), 0);
    for address in html.split('"').filter(|part| part.starts_with("/assets/")) {
        let file = load(&bench, Method::GET, address, &[gzip]).await;
        assert_eq!(file.status, 200, "{address}");
        assert!(file.header("cache-control").unwrap().starts_with("public, max-age="), "{address}");
        bytes += file.body.len();
        files += 1;
    }
    assert_eq!(files, 5, "icon, typeface, two style sheets and a script");
    assert!(bytes < 60_000, "{bytes} bytes");
    assert_eq!(
        load(&bench, Method::GET, "/assets/shop.css?v=old", &[]).await.header("cache-control"),
        Some("no-cache")
    );
    assert_eq!(load(&bench, Method::GET, "/assets/app.js", &[]).await.status, 404);
    for method in [Method::POST, Method::DELETE] {
        let refused = load(&bench, method, "/", &[]).await;
        assert_eq!((refused.status, refused.header("allow")), (405, Some("GET, HEAD")));
    }
    assert_eq!(load(&bench, Method::HEAD, "/", &[]).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn search_engines_find_all_pages() {
    let bench = Bench::start().await;
    let tea = category(&bench, "Tea", None, "ACTIVE").await;
    category(&bench, "Hidden", None, "HIDDEN").await;
    product(&bench, "绿茶", &[(990, 5)], json!({})).await;
    let robots = open(&bench, "/robots.txt").await;
    let rules = String::from_utf8(robots.body.to_vec()).unwrap();
    contains(&rules, &["User-agent: *\n", "Disallow: /api/\n", "Sitemap: http://shop.example/sitemap.xml\n"]);
    let sitemap = open(&bench, "/sitemap.xml").await;
    assert_eq!((sitemap.status, sitemap.header("content-type")), (200, Some("application/xml")));
    let sitemap = String::from_utf8(sitemap.body.to_vec()).unwrap();
    let category = format!("<loc>http://shop.example/c/tea-{}</loc>", tea.trim_start_matches("cat_"));
    contains(&sitemap, &["<?xml ", "<loc>http://shop.example/</loc>", &category]);
    contains(&sitemap, &["<url><loc>http://shop.example/p/%E7%BB%BF%E8%8C%B6</loc><lastmod>20"]);
    assert!(!sitemap.contains("hidden"), "{sitemap}");
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_show_the_price_for_guests_and_disclose_no_other_offers() {
    let bench = Bench::start().await;
    product(&bench, "Pot", &[(10_000, 50)], json!({})).await;
    let cup = product(&bench, "Cup", &[(2_000, 50), (3_000, 50)], json!({})).await;
    for promotion in [
        json!({"code": "TENTH", "name": "<b>A tenth off", "type": "PERCENT", "off_bps": 1_000}),
        json!({"code": "ONCE", "type": "FIXED", "off_minor": 500, "min_minor": 5_000}),
        json!({"code": "SECRET-1", "type": "PERCENT", "off_bps": 5_000, "starts_at": "2099-01-01"}),
        json!({"code": "SECRET-2", "type": "PERCENT", "off_bps": 5_000, "needs_coupon": true}),
        json!({"code": "SECRET-3", "type": "PERCENT", "off_bps": 5_000, "customer_levels": ["GOLD"]}),
    ] {
        bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    }
    let sku = text(&cup["variants"][1]["sku_id"]);
    let sale = json!({"code": "FLASH", "sku_id": sku, "price_minor": 1_000, "quota": 2});
    bench.write(post("/api/v2/flash-sales", sale)).await.expect(201);

    contains(&page(&open(&bench, "/").await, 200), &[">Sale<", "¥90.00 <s>", ">Flash sale<", "¥9.00 <s>"]);
    let pot = page(&open(&bench, "/p/pot").await, 200);
    contains(&pot, &["¥90.00 <s>", "¥100.00</s>", "&lt;b&gt;A tenth off", ">ONCE<", "\"price\":\"90.00\""]);
    assert!(!pot.contains("SECRET"), "{pot}");
    contains(&page(&open(&bench, "/p/cup").await, 200), &["Flash sale: 2 left at this price", ">ONCE<"]);

    bench.place(&bench.account(10_000).await, &[(&sku, 2)]).await.expect(201);
    let home = page(&open(&bench, "/").await, 200);
    assert!(home.contains("¥18.00 <s>") && !home.contains("Flash sale"), "{home}");
}

#[tokio::test(flavor = "multi_thread")]
async fn modules_for_buying_are_cached_only_under_their_own_version() {
    let bench = Bench::start().await;
    for path in ["/cart", "/checkout", "/o/any", "/account", "/agent"] {
        let html = page(&open(&bench, path).await, 200);
        contains(&html, &["content=\"noindex\"", "Turn on JavaScript"]);
        let module = html.split("data-module=\"").nth(1).unwrap().split('"').next().unwrap();
        assert!(open(&bench, module).await.header("cache-control").unwrap().contains("immutable"), "{module}");
    }
    assert_eq!(open(&bench, "/assets/old/storefront/buying/cart.js").await.header("cache-control"), Some("no-cache"));
    assert_eq!(open(&bench, "/assets/old/console/app.js").await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_public_checkout_offers_no_cart() {
    let bench = Bench::start().await;
    product(&bench, "Pot", &[(10_000, 50)], json!({})).await;
    contains(&page(&open(&bench, "/p/pot").await, 200), &["href=\"/cart\"", "add-to-cart.js"]);
    bench.write(patch("/api/v2/config/checkout", 1, json!({"public_checkout": false}))).await.expect(200);
    let html = page(&open(&bench, "/p/pot").await, 200);
    assert!(html.contains("¥100.00") && !html.contains("cart"), "{html}");
}
