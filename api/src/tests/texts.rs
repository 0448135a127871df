//! Formatted descriptions and translations, from the request or the imported file to the buyer.

use agora_media::download::DownloadRules;
use image::ImageFormat;

use super::{
    console::load,
    samples::{encoded, two_colours},
    sign_in::with,
    *,
};

const PRODUCTS: &str = "/api/v2/products";

async fn create(bench: &Bench, path: &str, body: Value) -> Value {
    bench.write(post(path, body)).await.expect(201)
}

async fn read(bench: &Bench, path: &str) -> Value {
    bench.send(get(&format!("/api/v2/{path}")).header("accept-language", "zh")).await.expect(200)
}

#[track_caller]
fn shows(got: &Got, parts: &[&str]) {
    let html = String::from_utf8_lossy(&got.body);
    assert_eq!((got.status, html.matches("<h1").count()), (200, 1), "{html}");
    for part in parts {
        assert!(html.contains(part), "{part} is missing in {html}");
    }
}

async fn open(bench: &Bench, path: &str, language: &str) -> Got {
    load(bench, Method::GET, path, &[("accept-language", language)]).await
}

/// Returns the ids of a category and of a product in it, and the product's first SKU.
async fn shirt(bench: &Bench) -> (String, String, String) {
    let category = text(&create(bench, "/api/v2/categories", json!({"name": "Clothes"})).await["id"]);
    let variant = |colour: &str| json!({"code": colour, "price": money(900), "on_hand": 9, "options": [colour]});
    let body = json!({
        "title": "Shirt", "description": "Linen", "status": "ACTIVE", "category_ids": [category],
        "options": ["Colour"], "variants": [variant("Red"), variant("Blue")],
    });
    let product = create(bench, PRODUCTS, body).await;
    super::front_ends::settle(bench).await;
    (category, text(&product["id"]), text(&product["variants"][0]["sku_id"]))
}

fn translate(object: &str, version: u64, body: &Value) -> Ask {
    let path = format!("/api/v2/translations/{object}/zh-CN");
    ask(Method::PUT, &path).json(body).header("if-match", &format!("\"v{version}\""))
}

fn chinese() -> Value {
    let options = json!([{"option": "Colour", "text": "颜色"}, {"option": "Colour", "value": "Red", "text": "红色"}]);
    json!({"name": "衬衫", "description": "**面料：**亚麻", "options": options})
}

// saleor/saleor#1845, woocommerce/woocommerce#22565, magento/magento2#2295
#[tokio::test(flavor = "multi_thread")]
async fn markdown_is_formatted_for_buyers_and_plain_for_search_engines() {
    let bench = Bench::start().await;
    let description = "# Care\n**Cold** <script>";
    let product =
        create(&bench, PRODUCTS, json!({"title": "Tea", "status": "ACTIVE", "description": description})).await;
    assert_eq!(product.get("description_format"), None);
    shows(
        &open(&bench, "/p/tea", "en").await,
        &["class=\"description\" dir=\"auto\"># Care\n**Cold** &lt;script&gt;<"],
    );

    let path = format!("{PRODUCTS}/{}", text(&product["id"]));
    bench.write(patch(&path, 1, json!({"description_format": "MARKDOWN"}))).await.expect(200);
    let html = "<h2>Care</h2><p><strong>Cold</strong> &lt;script&gt;</p>";
    let meta = "name=\"description\" content=\"Care Cold &lt;script&gt;\"";
    shows(&open(&bench, "/p/tea", "en").await, &[html, meta, "\"description\":\"Care\\nCold "]);
    let shown = read(&bench, "storefront/products/tea").await;
    assert_eq!(json!([shown["description"], shown["description_html"]]), json!(["Care\nCold <script>", html]));

    for bad in ["[a](javascript:a)", "![a](https://other.example/a.png)"] {
        let change = patch(&path, 2, json!({"description": bad, "description_format": "MARKDOWN"}));
        let problem = bench.write(change).await.problem(400, "VALIDATION_FAILED");
        bench.write(patch(&path, 2, json!({"description": bad}))).await.problem(400, "VALIDATION_FAILED");
        let preview = bench.send(post("/api/v2/markdown/preview", json!({"text": bad}))).await.expect(200);
        assert_eq!((&preview["html"], &preview["fault"]), (&json!("<p>a</p>"), &problem["errors"][0]["message"]));
    }
}

// PrestaShop/PrestaShop#2203
#[tokio::test(flavor = "multi_thread")]
async fn a_category_has_a_text_and_a_picture_and_takes_its_translations_with_it() {
    let bench = Bench::start().await;
    let body = json!({"name": "Tea", "description": "*Fresh*", "picture": {"hash": "ab".repeat(32), "alt": "Leaves"}});
    let id = text(&create(&bench, "/api/v2/categories", body).await["id"]);
    let (page, path) = (format!("/c/tea-{}", &id[4..]), format!("/api/v2/categories/{id}"));
    shows(&open(&bench, &page, "en").await, &["<em>Fresh</em>", "alt=\"Leaves\"", "content=\"Fresh\""]);
    bench.write(patch(&path, 1, json!({"description": "[a](b)"}))).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(bench.write(patch(&path, 1, json!({"picture": null}))).await.expect(200).get("picture"), None);

    bench.write(translate(&id, 0, &json!({"name": "茶", "description": "*新鲜*"}))).await.expect(200);
    shows(&open(&bench, &page, "zh").await, &[">茶</h1>", "<em>新鲜</em>"]);
    assert_eq!(read(&bench, "storefront/categories").await["data"][0]["description_html"], "<p><em>新鲜</em></p>");
    bench.write(ask(Method::DELETE, &path).header("if-match", "*")).await.expect(200);
    let rows = bench.state.shop.read_local().unwrap();
    assert!(!rows.has_translations(agora_domain::shop::ShopLanguage::CHINESE).unwrap());
    bench.write(translate(&id, 0, &json!({"name": "茶"}))).await.problem(404, "NOT_FOUND");
}

// Sylius/ShopApiPlugin#87, vendurehq/vendure#538, Shopify/hydrogen#1419, shopware/shopware#10714
#[tokio::test(flavor = "multi_thread")]
async fn buyers_see_and_find_translations_and_else_the_original() {
    let bench = Bench::start().await;
    let (category, product, _) = shirt(&bench).await;
    bench.write(translate(&product, 0, &chinese())).await.expect(200);
    bench.write(translate(&category, 0, &json!({"name": "服装"}))).await.expect(200);
    let parts = [">衬衫</h1>", "<strong>面料：</strong>亚麻", ">颜色<", ">红色<", ">Blue<", ">服装<"];
    shows(&open(&bench, "/p/shirt", "zh").await, &parts);
    shows(&open(&bench, "/p/shirt", "en").await, &[">Shirt</h1>", ">Red<", ">Clothes<"]);
    shows(&open(&bench, "/", "zh").await, &[">衬衫</b>"]);
    for words in ["%E8%A1%AC%E8%A1%AB", "%E6%9C%8D%E8%A3%85", "shirt"] {
        let path = format!("/api/v2/storefront/products?q={words}");
        bench.until(&path, |page| page["data"][0]["slug"] == "shirt").await;
    }

    let path = format!("/api/v2/translations/{product}/zh-CN");
    bench.write(ask(Method::DELETE, &path).header("if-match", "\"v1\"")).await.expect(200);
    assert_eq!(read(&bench, "storefront/products/shirt").await["title"], "Shirt");
    bench.until("/api/v2/storefront/products?q=%E8%A1%AC%E8%A1%AB", |page| page["data"] == json!([])).await;
    bench.write(translate(&product, 0, &chinese())).await.expect(200);
    assert_eq!(read(&bench, "storefront/products/shirt").await["options"], json!(["颜色"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_translation_knows_whether_it_needs_work() {
    let bench = Bench::start().await;
    let (_, product, _) = shirt(&bench).await;
    let path = format!("translations/{product}/zh-CN");
    let status = async || text(&read(&bench, &path).await["status"]);
    assert_eq!(status().await, "MISSING");
    bench.write(translate(&product, 0, &json!({"name": "衬衫"}))).await.expect(200);
    assert_eq!(status().await, "INCOMPLETE");
    bench.write(translate(&product, 0, &chinese())).await.problem(412, "VERSION_MISMATCH");
    let same = json!({"options": [{"option": "Colour", "value": "Red", "text": "Blue"}]});
    for bad in [same, json!({"name": ""}), json!({"description": "[a](javascript:a)"})] {
        bench.write(translate(&product, 1, &bad)).await.problem(400, "VALIDATION_FAILED");
    }
    bench.write(translate(&product, 1, &chinese())).await.expect(200);
    let seen = read(&bench, &path).await;
    assert_eq!(seen["status"], "CURRENT");
    assert_eq!(seen["original"]["options"], json!([{"name": "Colour", "values": ["Red", "Blue"]}]));

    // The original changes while somebody translates it.
    bench.write(patch(&format!("{PRODUCTS}/{product}"), 1, json!({"description": "Cotton"}))).await.expect(200);
    bench.write(translate(&product, 2, &seen)).await.expect(200);
    let listed = json!([{"object_id": product, "name": "Shirt", "translated_name": "衬衫", "status": "OUTDATED"}]);
    assert_eq!(read(&bench, "translations/zh-CN?status=MISSING,OUTDATED").await["data"], listed);
    assert_eq!(read(&bench, "translations/zh-CN?object=category&status=CURRENT").await["data"], json!([]));
    bench.write(translate(&product, 3, &chinese())).await.expect(200);
    assert_eq!(status().await, "CURRENT");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_has_the_translations_but_not_those_of_a_former_title() {
    let bench = Bench::start().await;
    let (_, product, _) = shirt(&bench).await;
    bench.write(translate(&product, 0, &chinese())).await.expect(200);
    for (body, name, status) in
        [(json!({}), json!("衬衫"), "CURRENT"), (json!({"title": "Coat"}), Value::Null, "OUTDATED")]
    {
        let copy = text(&create(&bench, &format!("{PRODUCTS}/{product}/duplicate"), body).await["id"]);
        let shown = read(&bench, &format!("translations/{copy}/zh-CN")).await;
        assert_eq!(json!([shown["name"], shown["status"], shown["options"][1]["text"]]), json!([name, status, "红色"]));
    }
}

// samnabi/shopkit#220
#[tokio::test(flavor = "multi_thread")]
async fn cart_and_order_follow_the_language_of_the_buyer() {
    let bench = Bench::start().await;
    let (_, product, sku) = shirt(&bench).await;
    bench.write(translate(&product, 0, &chinese())).await.expect(200);
    let buyer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let buyer = bench.send(post("/api/v2/auth/register", buyer).without("authorization")).await.expect(201);
    let send = async |ask: Ask, language: &str| {
        bench.write(with(ask, &text(&buyer["access_token"])).header("accept-language", language)).await.json()
    };
    let cart = send(post("/api/v2/carts", json!({})), "zh").await;
    let path = format!("/api/v2/carts/{}", text(&cart["id"]));
    let cart = send(ask(Method::PUT, &format!("{path}/lines/{sku}")).json(&json!({"quantity": 1})), "zh").await;
    assert_eq!([&cart["lines"][0]["name"], &cart["quote"]["lines"][0]["name"]], ["衬衫, 红色"; 2], "{cart}");
    assert_eq!(send(get(&path), "en").await["lines"][0]["name"], "Shirt, Red");

    let order = bench.place(&text(&cart["user_id"]), &[(&sku, 1)]).await.expect(201);
    let path = format!("orders/{}", text(&order["order_no"]));
    let name = async || send(get(&format!("/api/v2/{path}")), "zh").await["lines"][0]["name"].clone();
    assert_eq!(name().await, "衬衫, 红色");
    assert_eq!(read(&bench, &path).await["lines"][0]["name"], "Shirt, Red");
    bench.write(patch(&format!("{PRODUCTS}/{product}"), 1, json!({"title": "Coat"}))).await.expect(200);
    assert_eq!(name().await, "Shirt, Red");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_embedded_picture_is_reported_also_without_downloads() {
    let bench = Bench::start().await;
    let html = "\"<h2>Care</h2><img src='data:image/png;base64,AAAA'>\"";
    let file = format!("Handle,Title,Body (HTML),Variant SKU,Variant Price\ntea,Tea,{html},T-1,9.90\n");
    let import = bench.import("?currency=CNY&pictures=false", file).await;
    assert_eq!(bench.problems(&import).await[0]["code"], "NOT_SUPPORTED");
    assert_eq!(text(&read(&bench, "products/tea").await["description"]).trim(), "## Care");
}

// woocommerce/woocommerce#22280
#[tokio::test(flavor = "multi_thread")]
async fn imported_html_keeps_structure_and_pictures_also_in_exports() {
    let picture = encoded(two_colours(30, 20), ImageFormat::Png);
    let shown = axum::routing::get(move || std::future::ready(picture.clone()));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/tea.png", shown)).await });
    let downloads = DownloadRules { ports: vec![port], private_networks: true };
    let media = crate::MediaConfig { downloads, ..crate::MediaConfig::default() };
    let bench = Bench::with(ApiConfig { media, ..ApiConfig::default() }).await;

    let old = format!("http://127.0.0.1:{port}");
    let html = format!("<h2>Care</h2><ul><li>Cold</ul><img src='{old}/tea.png' alt=Tea><p><img src='{old}/cup.png'>");
    let file = format!("Handle,Title,Body (HTML),Variant SKU,Variant Price\ntea,Tea,{html},T-1,9.90\n");
    let import = bench.import("?currency=CNY&pictures=true", file).await;
    assert_eq!(bench.problems(&import).await[0]["code"], "PICTURE_MISSING");
    let product = read(&bench, "products/tea").await;
    let description = text(&product["description"]);
    assert!(description.starts_with("## Care\n\n- Cold\n\n![Tea](/media/"), "{description}");
    assert!(description.ends_with(&format!("\n\n[cup.png]({old}/cup.png)")), "{description}");
    assert_eq!(json!([product["description_format"], product["media"]]), json!(["MARKDOWN", []]));

    for (query, parts) in [
        ("", ["- Cold\n\n![Tea](http://shop.example/media/", ",MARKDOWN,"]),
        ("?format=shopify", ["<h2>Care</h2><ul><li>Cold</li></ul>", "<img src=\"\"http://shop.example/media/"]),
    ] {
        let got = bench.send(get(&format!("/api/v2/exports/products{query}")).header("host", "shop.example")).await;
        let file = String::from_utf8_lossy(&got.body);
        assert!(parts.iter().all(|part| file.contains(part)), "{file}");
    }
}
