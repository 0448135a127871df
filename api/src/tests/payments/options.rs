//! The options of an account: its scenes, Alipay's monthly payments and its product for QR codes.

use agora_fake_providers::{Brand, Quirk};

use super::*;
use crate::tests::{provider_bench::ProviderBench, rules::check_invalid};

pub(super) async fn set_options(shop: &ProviderBench, options: Value) -> Got {
    let path = format!("/api/v2/payment-providers/{}", shop.account_id);
    shop.write(ask(Method::PATCH, &path).json(&json!({"options": options})).header("if-match", "*")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scene_that_is_not_enabled_is_refused_without_a_call() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    set_options(&shop, json!([])).await.expect(200);
    for (options, pointer) in [
        (json!({"scenes": []}), "/options/scenes"),
        (json!({"scenes": ["CARD"]}), "/options/scenes"),
        (json!({"huabei": [{"months": 3}]}), "/options/huabei"),
        (json!({"order_codes": true}), "/options/order_codes"),
    ] {
        check_invalid(&set_options(&shop, options).await, pointer);
    }
    set_options(&shop, json!({"scenes": ["NATIVE"]})).await.expect(200);
    let sale = Sale::of(&shop, 1_000).await;
    let h5 = sale.request(json!({"provider": "wechat", "scene": "H5", "payer": {"client_ip": "192.0.2.1"}}));
    assert_eq!(shop.write(h5).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"]["scenes"], json!(["NATIVE"]));
    assert_eq!(shop.fake.requests(), 0);
    assert_eq!(sale.start_with(json!({"provider": "wechat"})).await["status"], "PENDING");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_pays_in_the_months_that_the_merchant_offers() {
    let shop = ProviderBench::start(Brand::Alipay).await;
    check_invalid(&set_options(&shop, json!({"huabei": [{"months": 4}]})).await, "/options/huabei/0/months");
    let twice = json!({"huabei": [{"months": 3}, {"months": 3}]});
    check_invalid(&set_options(&shop, twice).await, "/options/huabei/1/months");
    let plans = json!([{"months": 3, "interest_free": true}, {"months": 6}, {"months": 12, "min_minor": 60_001}]);
    set_options(&shop, json!({"huabei": plans})).await.expect(200);
    let sale = Sale::of(&shop, 60_000).await;
    let request = |provider, months| shop.write(sale.request(json!({"provider": provider, "huabei_months": months})));
    check_invalid(&request("mock", 3).await, "/huabei_months");
    check_invalid(&request("alipay", 5).await, "/huabei_months");
    let refused = request("alipay", 12).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    assert_eq!(refused["details"]["huabei_months"], json!([3, 6]));

    let mut pay_no = String::new();
    for (months, seller_percent) in [(6, "0"), (3, "100")] {
        let attempt = request("alipay", months).await.expect(201);
        assert_eq!(attempt["huabei"]["months"], months);
        shop.fake.visit(&text(&attempt["action"]["url"]));
        pay_no = text(&attempt["pay_no"]);
        assert_eq!(shop.fake.trade(&pay_no).unwrap().huabei, Some((months.to_string(), seller_percent.into())));
    }
    assert_eq!(sale.start_with(json!({"provider": "alipay"})).await.get("huabei"), None);
    shop.deliver(&shop.fake.pay(&pay_no)).await;
    assert_eq!((sale.status().await, collected(&shop).await), ("PAID".into(), 60_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn codes_of_alipay_use_the_product_of_the_merchant() {
    let shop = ProviderBench::start(Brand::Alipay).await;
    shop.fake.add_quirk(Quirk::OrderCodes);
    let sale = Sale::of(&shop, 1_000).await;
    assert_eq!(payment(&shop, &sale.start("alipay").await).await["failure_code"], "NOT_ACCEPTED");
    set_options(&shop, json!({"order_codes": true})).await.expect(200);
    assert_eq!(payment(&shop, &sale.start("alipay").await).await["status"], "PENDING");
}

/// vendurehq/vendure#2840: a change of one field of an object erased its other fields.
#[tokio::test(flavor = "multi_thread")]
async fn a_patch_keeps_the_options_that_it_omits() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    set_options(&shop, json!({"app_ids": ["wx2"], "shipping_app_ids": ["wx2"]})).await.expect(200);

    let account = set_options(&shop, json!({"scenes": ["JSAPI"]})).await.expect(200);
    assert_eq!(account["options"], json!({"scenes": ["JSAPI"], "app_ids": ["wx2"], "shipping_app_ids": ["wx2"]}));
    assert_eq!(kept_options(&account), ["app_ids", "shipping_app_ids"]);

    let account = set_options(&shop, json!({"scenes": null, "shipping_app_ids": null})).await.expect(200);
    assert_eq!(account["options"], json!({"app_ids": ["wx2"]}));
}

fn kept_options(account: &Value) -> Vec<String> {
    let warnings = account["warnings"].as_array().into_iter().flatten();
    warnings.filter(|one| one["code"] == "OPTION_KEPT").map(|one| text(&one["value"])).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_options_warn_of_those_that_release_0_8_would_remove() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    let path = format!("/api/v2/payment-providers/{}", shop.account_id);
    let change =
        async |body: Value| shop.write(ask(Method::PATCH, &path).json(&body).header("if-match", "*")).await.expect(200);
    let limits = json!({"max_minor": 30_000, "daily_limit_minor": 300_000});
    let options = json!({"scenes": ["JSAPI"], "transfer_limits": limits});
    assert_eq!(change(json!({"options": options})).await.get("warnings"), None);
    assert_eq!(change(json!({"name": "Shop"})).await.get("warnings"), None);

    let account = change(json!({"options": {}})).await;
    assert_eq!(account["options"], options);
    assert_eq!(kept_options(&account), ["scenes"]);
}
