//! The feeds for Google and Meta, and the products that lack data for them.

use std::{collections::BTreeSet, io::Read};

use flate2::read::GzDecoder;

use super::{
    console::load,
    reconciliations::shiftable_world,
    rules::{create, delete, promotion},
    samples::{turned, two_colours},
    storefront::{page, product},
    *,
};

struct FeedingShop {
    bench: Bench,
    picture: Value,
}

/// Returns the texts of all elements with a name.
fn values<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    let start = format!("<g:{name}>");
    let end = format!("</g:{name}>");
    xml.lines().filter_map(|line| line.strip_prefix(&start)?.strip_suffix(&end)).collect()
}

/// Returns the hash of a new picture that is displayed with this size.
async fn upload(bench: &Bench, width: u32, height: u32) -> Value {
    let upload = ask(Method::POST, "/api/v2/files").bytes(turned(&two_colours(height, width)));
    bench.write(upload).await.expect(201)["hash"].take()
}

impl FeedingShop {
    async fn start() -> Self {
        let bench = Bench::start().await;
        let settings = json!({"public_url": "https://shop.example", "language": "en", "further_languages": ["de"]});
        bench.write(ask(Method::PATCH, "/api/v2/settings").json(&settings).header("if-match", "*")).await.expect(200);
        let picture = upload(&bench, 500, 500).await;
        Self { bench, picture }
    }

    /// Returns the missing data of each product that lacks any, by its title.
    async fn gaps(&self, path: &str) -> Value {
        let gaps = self.bench.send(get(&format!("{path}/gaps"))).await.expect(200);
        gaps["data"].as_array().unwrap().iter().map(|one| (text(&one["title"]), one["missing"].clone())).collect()
    }

    async fn product(&self, title: &str, variants: &[(i64, u64)], mut more: Value) -> Value {
        more["media"] = json!([{"hash": self.picture, "alt": ""}]);
        product(&self.bench, title, variants, more).await
    }

    /// Returns the path of a new feed in the API, and that of its file.
    async fn feed(&self, body: Value) -> (String, String) {
        let (path, id) = create(&self.bench, "/api/v2/product-feeds", body).await;
        (path, format!("/product-feeds/{id}.xml"))
    }

    async fn fetch(&self, file: &str) -> String {
        let got = load(&self.bench, Method::GET, file, &[]).await;
        let xml = String::from_utf8(got.body.to_vec()).unwrap();
        assert!(xml.starts_with("<?xml") && xml.ends_with("</rss>\n"), "{xml}");
        xml
    }
}

/// facebook/facebook-for-woocommerce#965 and #11, facebookarchive/Facebook-For-OpenCart#607: one of a sale's
/// two prices was missing. facebook/facebook-for-woocommerce#2008, Shopify/dawn#3647 and
/// woocommerce/woocommerce#30799: the page of a variant had another price.
/// facebookarchive/facebook-for-magento2#94: an invalid price. vitalybaev/php-google-merchant-feed#1: the
/// wrong word for stock.
#[tokio::test(flavor = "multi_thread")]
async fn each_variant_has_the_price_and_the_stock_of_the_page_that_it_links_to() {
    let shop = FeedingShop::start().await;
    let tea = shop.product("Tea", &[(1_000, 5), (200_000, 0)], json!({"options": ["Size"]})).await;
    let (_, google) = shop.feed(json!({"service": "GOOGLE"})).await;
    assert_eq!(values(&shop.fetch(&google).await, "sale_price"), [""; 0]);

    create(&shop.bench, "/api/v2/promotions", promotion(json!({}))).await;
    create(&shop.bench, "/api/v2/promotions", promotion(json!({"code": "SECRET", "needs_coupon": true}))).await;
    let xml = shop.fetch(&google).await;
    assert_eq!(values(&xml, "price"), ["10.00 CNY", "2000.00 CNY"]);
    assert_eq!(values(&xml, "sale_price"), ["9.00 CNY", "1800.00 CNY"]);
    assert_eq!(values(&xml, "availability"), ["in_stock", "out_of_stock"]);
    assert_eq!(values(&xml, "item_group_id"), [tea["id"].as_str().unwrap(); 2]);

    let link = values(&xml, "link")[1].strip_prefix("https://shop.example").unwrap().replace("&amp;", "&");
    let html = page(&load(&shop.bench, Method::GET, &link, &[]).await, 200);
    assert!(html.contains(r#""price":"1800.00""#) && html.contains("OutOfStock"), "{html}");

    let translation = ask(Method::PUT, &format!("/api/v2/translations/{}/de", text(&tea["id"])));
    shop.bench.write(translation.json(&json!({"name": "Tee"})).header("if-match", "*")).await.expect(200);
    let xml = shop.fetch(&shop.feed(json!({"service": "META", "language": "de"})).await.1).await;
    assert_eq!(values(&xml, "title"), ["Tee, 50 g", "Tee, 100 g"]);
    assert_eq!(values(&xml, "size"), ["50 g", "100 g"]);
    assert_eq!(values(&xml, "availability"), ["in stock", "out of stock"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_price_of_a_flash_sale_leaves_the_feed_with_its_last_unit() {
    let shop = FeedingShop::start().await;
    let bench = &shop.bench;
    let sku = text(&shop.product("Tea", &[(1_000, 5); 2], json!({})).await["variants"][1]["sku_id"]);
    create(bench, "/api/v2/flash-sales", json!({"code": "FLASH", "sku_id": sku, "price_minor": 100, "quota": 1})).await;
    let (_, file) = shop.feed(json!({"service": "GOOGLE"})).await;
    assert_eq!(values(&shop.fetch(&file).await, "sale_price"), ["1.00 CNY"]);

    bench.place(&bench.account(100).await, &[(&sku, 1)]).await.expect(201);
    let xml = shop.fetch(&file).await;
    assert_eq!(values(&xml, "sale_price"), [""; 0]);
    assert_eq!(values(&xml, "price"), ["10.00 CNY"; 2]);
}

/// facebook/facebook-for-woocommerce#692: the merchant learned of missing data only from the service.
/// umbraco/Umbraco.Commerce.Issues#842: one product made the whole file invalid.
#[tokio::test(flavor = "multi_thread")]
async fn missing_data_is_listed_and_no_text_becomes_markup() {
    let shop = FeedingShop::start().await;
    let awaited = |barcode: &str| json!([{"code": barcode, "price": money(100), "barcode": barcode, "can_backorder": true, "content": "2 m2"}]);
    let complete = json!({
        "description": "]]> \u{ffff}\n<b>", "attributes": {"Vendor": "A & B"}, "extra_delivery_days": 9,
        "variants": awaited("4006381333931"),
    });
    shop.product("Mat", &[], complete).await;
    shop.product("Rug", &[], json!({"variants": awaited("4006381333932")})).await;
    shop.product("Own", &[(100, 1)], json!({"description": "Ours."})).await;
    product(&shop.bench, "Bare", &[(100, 1)], json!({"description": "No.", "attributes": {"Brand": "C"}})).await;
    shop.product("Hidden", &[(100, 1)], json!({"hidden": true})).await;
    shop.product("Draft", &[(100, 1)], json!({"status": "DRAFT"})).await;

    let (path, file) = shop.feed(json!({"service": "GOOGLE", "own_brand": "Leaf"})).await;
    let xml = shop.fetch(&file).await;
    assert_eq!(values(&xml, "description"), ["Ours.", "Rug", "]]&gt;   &lt;b&gt;"]);
    assert_eq!(values(&xml, "brand"), ["Leaf", "Leaf", "A &amp; B"]);
    assert_eq!(values(&xml, "availability"), ["in_stock", "out_of_stock", "backorder"]);
    assert_eq!(values(&xml, "gtin"), ["4006381333931"]);
    assert_eq!(values(&xml, "identifier_exists"), ["no"]);
    assert_eq!(values(&xml, "unit_pricing_measure"), ["2 sqm"; 2]);

    let gaps = shop.bench.send(get(&format!("{path}/gaps"))).await.expect(200);
    let missing = Value::from_iter(gaps["data"].as_array().unwrap().iter().map(|one| one["missing"].clone()));
    assert_eq!(missing, json!([["PICTURE", "BARCODE"], ["DESCRIPTION", "VALID_BARCODE", "DELIVERY_DATE"]]));
    assert_eq!(gaps["items"], 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_linked_picture_keeps_500_pixels_or_is_reported() {
    let shop = FeedingShop::start().await;
    let mut links = Vec::new();
    for (title, width, height, suffix) in
        [("Small", 600, 499, "/1200"), ("Wide", 1_300, 500, ""), ("Fit", 1_202, 500, "/1200")]
    {
        let hash = upload(&shop.bench, width, height).await;
        product(&shop.bench, title, &[(100, 1)], json!({"description": "A.", "media": [{"hash": hash, "alt": ""}]}))
            .await;
        links.insert(0, format!("https://shop.example/media/{}{suffix}", text(&hash)));
    }

    for service in ["GOOGLE", "META"] {
        let (path, file) = shop.feed(json!({"service": service, "own_brand": "Leaf"})).await;
        assert_eq!(values(&shop.fetch(&file).await, "image_link"), links);
        assert_eq!(shop.gaps(&path).await, json!({"Small": ["LARGE_PICTURE"]}));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_item_links_its_main_picture_and_the_next_ten() {
    let shop = FeedingShop::start().await;
    let mut hashes = Vec::new();
    for width in 10..23 {
        hashes.push(text(&upload(&shop.bench, width, 10).await));
    }
    let media = Vec::from_iter(hashes.iter().map(|hash| json!({"hash": hash, "alt": ""})));
    product(&shop.bench, "Tea", &[(100, 1)], json!({"description": "A.", "media": media})).await;

    let (_, file) = shop.feed(json!({"service": "GOOGLE"})).await;
    let links = Vec::from_iter(hashes.iter().map(|hash| format!("https://shop.example/media/{hash}/1200")));
    assert_eq!(values(&shop.fetch(&file).await, "additional_image_link"), links[1..11]);
}

#[tokio::test(flavor = "multi_thread")]
async fn properties_get_their_fixed_english_values_and_unknown_ones_are_reported() {
    let shop = FeedingShop::start().await;
    for (title, attributes) in [
        ("Book", json!({"Genre": "Roman", "Estado": "Bahia"})),
        ("Odd", json!({"Gender": "Alle", "age_group": "all ages", "Zustand": "gut"})),
        ("Chinese", json!({"性别": "男", "年龄段": "儿童", "成色": "全新"})),
        ("French", json!({"Genre": "Mixte", "Tranche d’âge": "Nourrisson", "État": "Reconditionné"})),
        ("German", json!({"Gender": "Damen", "Age group": "Erwachsene", "Zustand": "gebraucht"})),
    ] {
        shop.product(title, &[(100, 1)], json!({"description": "A.", "attributes": attributes})).await;
    }

    let (google, file) = shop.feed(json!({"service": "GOOGLE", "own_brand": "Leaf"})).await;
    let xml = shop.fetch(&file).await;
    assert_eq!(values(&xml, "gender"), ["female", "unisex", "male", "Alle"]);
    assert_eq!(values(&xml, "age_group"), ["adult", "infant", "kids", "all ages"]);
    assert_eq!(values(&xml, "condition"), ["used", "refurbished", "new", "gut", "new"]);
    assert_eq!(shop.gaps(&google).await, json!({"Odd": ["VALID_GENDER", "VALID_AGE_GROUP", "VALID_CONDITION"]}));

    let (meta, _) = shop.feed(json!({"service": "META", "own_brand": "Leaf"})).await;
    assert_eq!(shop.gaps(&meta).await, json!({"Odd": ["VALID_GENDER", "VALID_CONDITION"]}));
}

/// lightspeedretail/webstore#515: clothing was sent without gender and age group.
#[tokio::test(flavor = "multi_thread")]
async fn clothing_needs_four_properties_for_google() {
    let shop = FeedingShop::start().await;
    for (title, attributes) in [
        ("Dress", json!({"Google product category": "2271"})),
        ("Boot", json!({"Google product category": "Apparel & Accessories > Shoes", "Farbe": "Rot", "Größe": "42"})),
        ("Shirt", json!({"Size": "XL", "Gender": "men"})),
        ("Coat", json!({"Size": "M", "Gender": "men", "Age group": "adult", "Colour": "Red"})),
        ("Leash", json!({"Size": "M", "Google product category": "Animals & Pet Supplies"})),
        ("Tea", json!({"Size": "50 g"})),
    ] {
        shop.product(title, &[(100, 1)], json!({"description": "A.", "attributes": attributes})).await;
    }

    let (google, _) = shop.feed(json!({"service": "GOOGLE", "own_brand": "Leaf"})).await;
    let expected = json!({
        "Dress": ["GENDER", "AGE_GROUP", "COLOR", "SIZE"],
        "Boot": ["GENDER", "AGE_GROUP"],
        "Shirt": ["AGE_GROUP", "COLOR"],
    });
    assert_eq!(shop.gaps(&google).await, expected);

    let (meta, _) = shop.feed(json!({"service": "META", "own_brand": "Leaf"})).await;
    assert_eq!(shop.gaps(&meta).await, json!({}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_feed_of_several_parts_is_whole_and_a_closed_shop_has_none() {
    let shop = FeedingShop::start().await;
    for title in ["A", "B", "C"] {
        shop.product(title, &[(100, 1); 100], json!({})).await;
    }
    let (path, file) = shop.feed(json!({"service": "META"})).await;
    let xml = shop.fetch(&file).await;
    assert_eq!([values(&xml, "id").len(), BTreeSet::from_iter(values(&xml, "id")).len()], [300; 2]);

    let packed = load(&shop.bench, Method::GET, &file, &[("accept-encoding", "gzip")]).await;
    let mut unpacked = String::new();
    GzDecoder::new(&packed.body[..]).read_to_string(&mut unpacked).unwrap();
    assert_eq!(unpacked, xml);

    shop.bench.write(delete(&path)).await.expect(200);
    assert_eq!(load(&shop.bench, Method::GET, &file, &[]).await.status, 404);
    let (_, file) = shop.feed(json!({"service": "META"})).await;
    let close = ask(Method::PATCH, "/api/v2/config/opening").json(&json!({"mode": "PASSWORD", "password": "tea"}));
    shop.bench.write(close.header("if-match", "*")).await.expect(200);
    assert_eq!(load(&shop.bench, Method::GET, &file, &[]).await.status, 403);
}

/// bluevisiontec/GoogleShoppingApi#38, woocommerce/woocommerce#7895: Google showed prices without tax.
#[tokio::test(flavor = "multi_thread")]
async fn net_prices_get_their_tax_in_the_feed_and_on_the_page_except_in_north_america() {
    let shop = FeedingShop::start().await;
    let configure = async |name: &str, body: Value| {
        let request = ask(Method::PUT, &format!("/api/v2/config/{name}")).json(&body);
        shop.bench.write(request.header("if-match", "*")).await.expect(200);
    };
    let tea = async || page(&load(&shop.bench, Method::GET, "/p/tea", &[]).await, 200);
    let classes = json!([{"code": "standard", "rates": [{"rate_ppm": 190_000}]}, {"code": "free"}]);
    configure("tax", json!({"classes": classes})).await;
    shop.product("Book", &[(1_000, 5)], json!({"tax_class": "free"})).await;
    shop.product("Tea", &[(1_050, 5); 2], json!({})).await;
    create(&shop.bench, "/api/v2/promotions", promotion(json!({}))).await;
    configure("trade", json!({"country": "DE", "prices_include_tax": false})).await;
    assert!(!tea().await.contains("incl. tax"));

    let (_, file) = shop.feed(json!({"service": "GOOGLE"})).await;
    assert!(tea().await.contains("11.25 incl. tax"));
    for (country, is_included, regular, sale) in
        [("DE", false, "12.50", "11.25"), ("DE", true, "10.50", "9.45"), ("US", false, "10.50", "9.45")]
    {
        configure("trade", json!({"country": country, "prices_include_tax": is_included})).await;
        let xml = shop.fetch(&file).await;
        assert_eq!(values(&xml, "price"), [regular, regular, "10.00"].map(|amount| format!("{amount} CNY")));
        assert_eq!(values(&xml, "sale_price"), [sale, sale, "9.00"].map(|amount| format!("{amount} CNY")));

        let link = values(&xml, "link")[0].strip_prefix("https://shop.example").unwrap().replace("&amp;", "&");
        let linked = page(&load(&shop.bench, Method::GET, &link, &[]).await, 200);
        assert!(linked.contains(&format!(r#""price":"{sale}""#)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_one_network_nor_slow_clients_keep_a_service_from_its_feed() {
    let (world, clock) = shiftable_world();
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    let (_, id) = create(&bench, "/api/v2/product-feeds", json!({"service": "META"})).await;
    let begin = async |host: u8| {
        let request =
            Request::get(format!("/product-feeds/{id}.xml")).extension(PeerAddress([203, 0, 113, host].into()));
        bench.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
    };

    let mut unread = Vec::new();
    for host in [1; 16].into_iter().chain(2..=16) {
        unread.push(begin(host).await);
    }
    assert_eq!(begin(17).await.status(), 503);
    clock.skip(6_000);
    assert_eq!(begin(17).await.status(), 200);

    let mut whole = 0;
    for response in unread {
        assert_eq!(response.status(), 200);
        whole += usize::from(response.into_body().collect().await.is_ok());
    }
    assert_eq!(whole, 15);
}
