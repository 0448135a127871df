//! Links from outside: pages instead of JSON, addresses of other shops, and the merchant's redirects.

use http::Method;
use serde_json::{Value, json};

use super::{Bench, Got, ask, console::load, get, money, patch, post, text};

const REDIRECTS: &str = "/api/v2/redirects";

async fn open(bench: &Bench, path: &str) -> Got {
    load(bench, Method::GET, path, &[("accept", "text/html,*/*;q=0.8"), ("host", "shop.example")]).await
}

async fn check_moves(bench: &Bench, moves: &[(&str, &str)]) {
    for (from, to) in moves {
        let got = open(bench, from).await;
        assert_eq!((got.status, got.header("location")), (301, Some(*to)), "{from}");
    }
}

async fn check_missing(bench: &Bench, paths: &[&str]) {
    for path in paths {
        let got = open(bench, path).await;
        assert_eq!((got.status, got.header("content-type")), (404, Some("text/html; charset=utf-8")), "{path}");
    }
}

/// Returns the product's path in the API.
async fn product(bench: &Bench, title: &str) -> String {
    let body = json!({"title": title, "status": "ACTIVE", "variants": [{"code": title, "price": money(100)}]});
    format!("/api/v2/products/{}", text(&bench.write(post("/api/v2/products", body)).await.expect(201)["id"]))
}

async fn add(bench: &Bench, from: &str, to: &str) -> Got {
    bench.write(post(REDIRECTS, json!({"from": from, "to": to}))).await
}

async fn import(bench: &Bench, file: impl Into<Vec<u8>>) -> Got {
    bench.send(ask(Method::POST, "/api/v2/redirects/import").bytes(file)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn browsers_get_pages_and_programs_their_errors() {
    let bench = Bench::start().await;
    check_missing(&bench, &["/blogs/news/x", "/p/", "/p/none/", "/media/logo.png", "/assets/a.js", "/console/x"]).await;
    // labstack/echo#1771, apostrophecms/apostrophe#1956, CrowCpp/Crow#1240
    check_missing(&bench, &["//other.example/", "/%5Cother.example/", "/%2f%2fother.example%2f"]).await;
    assert_eq!(load(&bench, Method::GET, "/blogs/news", &[]).await.status, 404);
    assert_eq!(load(&bench, Method::POST, "/cart/add", &[("accept", "text/html")]).await.status, 404);

    assert_eq!(open(&bench, "/api/v2/nothing").await.json()["code"], "UNAUTHENTICATED");
    assert_eq!(load(&bench, Method::POST, "/v2/orders", &[]).await.json()["code"], "UNAUTHENTICATED");
    assert_eq!(load(&bench, Method::GET, "/media/none", &[]).await.json()["code"], "NOT_FOUND");
    bench.send(get("/v2/orders")).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn former_addresses_lead_to_their_pages_with_all_parameters() {
    let bench = Bench::start().await;
    let shirt = product(&bench, "Shirt").await;
    bench.write(patch(&shirt, 1, json!({"slug": "linen-shirt"}))).await.expect(200);
    product(&bench, "茶").await;
    let mut pages = Vec::new();
    for name in ["Men", "Women"] {
        let parent = bench.write(post("/api/v2/categories", json!({"name": name}))).await.expect(201);
        let body = json!({"name": "T-shirts", "parent_id": parent["id"]});
        let id = text(&bench.write(post("/api/v2/categories", body)).await.expect(201)["id"]);
        pages.push(format!("/c/t-shirts-{}", id.trim_start_matches("cat_")));
    }
    let moves = [
        // PrestaShop/PrestaShop#30821
        ("/p/shirt?sku=1&utm_source=letter&a[b]=1", "/p/linen-shirt?sku=1&utm_source=letter&a[b]=1"),
        ("/p/linen-shirt/", "/p/linen-shirt"),
        ("/cart/", "/cart"),
        ("//cart", "/cart"),
        ("/o/A1/", "/o/A1"),
        // laravel/laravel#3481
        ("/search/?q=a%C3%A7%0D%0A", "/search?q=a%C3%A7%0D%0A"),
        ("/products/shirt?variant=7", "/p/linen-shirt?variant=7"),
        ("/en-gb/collections/sale/products/linen-shirt", "/p/linen-shirt"),
        ("/product/%e8%8c%b6/", "/p/%E8%8C%B6"),
        ("/shop/men/shirt/", "/p/linen-shirt"),
        ("/collections/all", "/"),
        ("/shop/", "/"),
        ("/my-account/orders/", "/account"),
        ("/product-category/men/t-shirts/", pages[0].as_str()),
        ("/product-category/women/tshirts/page/2/", pages[1].as_str()),
        ("/produkt/shirt/", "/p/linen-shirt"),
        ("/fr/produit/shirt/", "/p/linen-shirt"),
        ("/producto/shirt/", "/p/linen-shirt"),
        ("/produkt-kategorie/men/t-shirts/", pages[0].as_str()),
        ("/categorie-produit/women/t-shirts/", pages[1].as_str()),
        ("/categoria-producto/women/t-shirts/", pages[1].as_str()),
        ("/tienda/", "/"),
        ("/warenkorb/", "/cart"),
        ("/kasse/", "/checkout"),
        ("/mein-konto/orders/", "/account"),
        ("/linen-shirt.html", "/p/linen-shirt"),
        ("/women/t-shirts.html", pages[1].as_str()),
    ];
    check_moves(&bench, &moves).await;
    assert!(open(&bench, "/collections/women").await.header("location").unwrap().starts_with("/c/women-"));
    check_missing(&bench, &["/products/none", "/collections/none", "/produkt/none", "/none.html"]).await;
}

/// woocommerce/woocommerce#32300, statamic/cms#8524, magento/magento2#25698
#[tokio::test(flavor = "multi_thread")]
async fn former_addresses_without_apostrophes_lead_to_names_with_them() {
    let bench = Bench::start().await;
    let summer = product(&bench, "L'été").await;
    for title in ["Men’s T-shirt", "Col·lecció 1,5 l", "Green tea", "It's", "Its"] {
        product(&bench, title).await;
    }
    // A page waits only briefly for the tables.
    super::search::found(&bench, "search/products", "tea", "title").await;
    let moves = [
        ("/products/lete", "/p/l-%C3%A9t%C3%A9"),
        ("/products/l-ete", "/p/l-%C3%A9t%C3%A9"),
        ("/lete.html", "/p/l-%C3%A9t%C3%A9"),
        ("/product/mens-t-shirt/", "/p/men-s-t-shirt"),
        ("/product/colleccio-15-l/", "/p/col-lecci%C3%B3-1-5-l"),
        ("/products/its", "/p/its"),
    ];
    check_moves(&bench, &moves).await;
    bench.write(post(&format!("{summer}/archive"), json!({}))).await.expect(200);
    check_missing(&bench, &["/products/lete", "/products/greentea", "/products/mens"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn former_addresses_without_accents_lead_to_names_with_them() {
    let bench = Bench::start().await;
    let knife = product(&bench, "Käsemesser").await;
    for title in ["Crème brûlée Schale", "Süßholz", "Bär", "Bar"] {
        product(&bench, title).await;
    }
    let mut pages = Vec::new();
    for (name, slug) in [("Café", "caf%C3%A9"), ("Küche", "k%C3%BCche"), ("Säge", "s%C3%A4ge"), ("Sage", "sage")] {
        let id = text(&bench.write(post("/api/v2/categories", json!({"name": name}))).await.expect(201)["id"]);
        pages.push(format!("/c/{slug}-{}", id.trim_start_matches("cat_")));
    }
    // A page waits only briefly for the tables.
    super::search::found(&bench, "search/products", "bar", "title").await;
    let moves = [
        ("/product/creme-brulee-schale/", "/p/cr%C3%A8me-br%C3%BBl%C3%A9e-schale"),
        ("/produkt/kaesemesser/", "/p/k%C3%A4semesser"),
        ("/product/kasemesser/", "/p/k%C3%A4semesser"),
        ("/shop/suessholz/", "/p/s%C3%BC%C3%9Fholz"),
        ("/product/bar/", "/p/bar"),
        ("/product/baer/", "/p/b%C3%A4r"),
        ("/product-category/cafe/", pages[0].as_str()),
        ("/collections/cafe", pages[0].as_str()),
        ("/produkt-kategorie/kueche/", pages[1].as_str()),
        ("/collections/saege", pages[2].as_str()),
        ("/collections/sage", pages[3].as_str()),
    ];
    check_moves(&bench, &moves).await;
    bench.write(post(&format!("{knife}/archive"), json!({}))).await.expect(200);
    check_missing(&bench, &["/product/kasemesser/", "/product/creme/"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redirect_applies_to_every_spelling_of_an_address_without_a_page() {
    let bench = Bench::start().await;
    let belt = product(&bench, "Belt").await;
    let about = add(&bench, "https://old.example/Über-uns/", "https://blog.example/über?a=1#team").await.expect(201);
    assert_eq!(about["from"], "/über-uns");
    for (from, to) in [("/index.php?id=7&c=1", "/products/belt"), ("/?p=12", "/cart"), ("/p/belt", "/search?q=belt")] {
        add(&bench, from, to).await.expect(201);
    }
    let moves = [
        // Shopify/hydrogen#2090, emdash-cms/emdash#3275
        ("/%C3%BCber-uns/?a=2&b=3", "https://blog.example/%C3%BCber?a=1&b=3#team"),
        // johngodley/redirection#1530
        ("/index.php?c=1&id=7&gclid=x", "/p/belt?gclid=x"),
        ("/?p=12", "/cart"),
    ];
    check_moves(&bench, &moves).await;
    check_missing(&bench, &["/index.php?id=8"]).await;
    assert_eq!((open(&bench, "/p/belt").await.status, open(&bench, "/?p=13").await.status), (200, 200));
    bench.write(post(&format!("{belt}/archive"), json!({}))).await.expect(200);
    check_moves(&bench, &[("/p/belt", "/search?q=belt")]).await;

    let path = format!("{REDIRECTS}/{}", text(&about["id"]));
    bench.write(patch(&path, 1, json!({"to": "/"}))).await.expect(200);
    check_moves(&bench, &[("/%C3%BCber-uns", "/")]).await;
    let found = bench.send(get(&format!("{REDIRECTS}?q=UNS"))).await.expect(200);
    assert_eq!((found["data"].as_array().unwrap().len(), &found["data"][0]["id"]), (1, &about["id"]));
    bench.write(ask(Method::DELETE, &path).header("if-match", "*")).await.expect(200);
    check_missing(&bench, &["/%C3%BCber-uns"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn redirects_form_no_loops_and_have_only_web_addresses() {
    let bench = Bench::start().await;
    add(&bench, "/a", "/b").await.expect(201);
    add(&bench, "/A/", "/c").await.expect(409);
    for (from, to, pointer) in [
        ("/b", "/a/", "/to"),
        ("/c", "/c?x=1", "/to"),
        ("/c", "//other.example", "/to"),
        ("/c", "javascript:alert(1)", "/to"),
        ("/c", "/d\r\nset-cookie: a=1", "/to"),
        ("/", "/d", "/from"),
        ("/api/v2/orders", "/d", "/from"),
    ] {
        assert_eq!(add(&bench, from, to).await.expect(400)["errors"][0]["pointer"], pointer, "{from} {to}");
    }
    // Only a visit shows that this host is the shop's own.
    add(&bench, "/b", "https://shop.example/a").await.expect(201);
    check_missing(&bench, &["/a", "/b"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_of_redirects_reports_each_row_that_it_skips() {
    let bench = Bench::start().await;
    let summary = |result: Value| {
        let problems = result["problems"].as_array().unwrap().iter().map(|one| json!([one["row"], one["code"]]));
        json!([result["created"], result["changed"], result["unchanged"], problems.collect::<Value>()])
    };
    // The blank row is johngodley/redirection#3495.
    let file =
        "\u{feff}Redirect from,Redirect to\r\n/a,/b\r\n,\r\n/b,/a\r\n/A/,/c\r\n/d,\r\n/e,1,/f\r\n\"/g,1\",/cart\r\n";
    let problems = json!([[4, "INVALID"], [5, "DUPLICATE"], [6, "INVALID"], [7, "TOO_MANY_CELLS"]]);
    assert_eq!(summary(import(&bench, file).await.expect(200)), json!([2, 0, 0, problems]));
    assert_eq!(summary(import(&bench, file).await.expect(200)), json!([0, 0, 2, problems]));
    assert_eq!(summary(import(&bench, "/a;/search\n/h,2;/a\n").await.expect(200)), json!([1, 1, 0, []]));
    let reversed = import(&bench, "Target\tHits\tSource\n/cart\t3\t/i\n").await.expect(200);
    assert_eq!(reversed["ignored_columns"], json!(["Hits"]));
    check_moves(&bench, &[("/g,1", "/cart"), ("/h,2", "/search"), ("/i", "/cart")]).await;

    // nystudio107/craft-retour#15
    let many: Vec<String> = (0..70).map(|number| format!("/old/{number},/")).collect();
    assert_eq!(summary(import(&bench, many.join("\n")).await.expect(200)), json!([70, 0, 0, []]));
    import(&bench, "/a,/b\n".repeat(10_001)).await.expect(400);
    import(&bench, "PK\u{3}\u{4}").await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_of_redirects_asks_for_an_uncertain_encoding() {
    let bench = Bench::start().await;
    let file = b"Redirect from;Redirect to\r\n/\xdcber-uns;/cart\r\n".as_slice();
    let asked = import(&bench, file).await.expect(400);
    assert_eq!(asked["errors"][0]["parameter"], "encoding");
    assert!(["windows-1252", "/Über-uns"].iter().all(|part| text(&asked["detail"]).contains(part)), "{asked}");
    let read_as = |name: &str| ask(Method::POST, &format!("/api/v2/redirects/import?encoding={name}")).bytes(file);
    bench.send(read_as("klingon")).await.expect(400);
    assert_eq!(bench.send(read_as("utf-8")).await.expect(200)["problems"][0]["code"], "TEXT_DAMAGED");
    assert_eq!(bench.send(read_as("windows-1252")).await.expect(200)["created"], 1);
    check_moves(&bench, &[("/%C3%9Cber-uns", "/cart")]).await;
}
