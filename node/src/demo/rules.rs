//! How the demo shop sells: payment, shipping, tax, levels and promotions.
//!
//! Tax and promotions name the demo's own products, so that a SKU which somebody adds, as in the
//! tour, costs exactly its price. So does a single tin of tea, the first order in the README.

use std::collections::BTreeMap;

use agora_client::Client;
use anyhow::Context;
use serde_json::{Value, json};

/// Tax class of teaware and gifts.
pub const TAX_CLASS: &str = "ware";
/// Code of the SKU in the flash sale.
const FLASH_SKU: &str = "GLS-1";
/// Code of the SKU in the presale, which cannot be ordered together with others.
pub const PRESALE_SKU: &str = "WHC-1";

/// Creates a rule in a collection such as `promotions`. Returns its id.
async fn create(client: &Client, collection: &str, rule: &Value) -> anyhow::Result<String> {
    let code = rule["code"].as_str().context("a rule has no code")?;
    let key = format!("demo-{}-{code}", collection.replace('/', "-"));
    client.post(&format!("/api/v2/{collection}"), &key, rule).await?.id()
}

/// Creates a promotion with the options that the console presets for all types here. Returns its id.
async fn create_promotion(client: &Client, mut promotion: Value) -> anyhow::Result<String> {
    promotion["released_on_cancel"] = true.into();
    promotion["except_components"] = true.into();
    create(client, "promotions", &promotion).await
}

pub async fn configure(client: &Client) -> anyhow::Result<()> {
    let checkout = json!({
        "payment_methods": ["mock", "balance", "cash_on_delivery", "bank_transfer", "manual_1"],
        "bank_details": "Example Bank, account 0000 0000 0000\nThis is a demo: do not transfer any money.",
    });
    client.patch("/api/v2/config/checkout", "demo-checkout", "*", &checkout).await?.success()?;
    // The app is disabled, so the demo calls no server.
    let app = json!({"name": "Example Pay", "url": "https://localhost:8787/", "capabilities": ["PAYMENTS", "STATEMENTS"], "status": "DISABLED"});
    let app_id = client.post("/api/v2/apps", "demo-payment-app", &app).await?.id()?;
    create(client, "payment-methods", &json!({"code": "app_1", "label": "Example Pay", "app_id": app_id})).await?;
    let cheque = json!({
        "code": "manual_1", "label": "Cheque", "instructions": "Send it to 1 Tea Street. This is a demo: send nothing.",
        "translations": {"zh-CN": {"label": "支票", "instructions": "请寄至茶街 1 号。这是演示店铺，请勿寄送。"}},
    });
    create(client, "payment-methods", &cheque).await?;
    let levels = json!({"levels": [
        {"code": "SILVER", "name": "Silver", "min_growth": 500},
        {"code": "GOLD", "name": "Gold", "min_growth": 5_000},
    ]});
    client.patch("/api/v2/config/levels", "demo-levels", "*", &levels).await?.success()?;
    // The policy gives each line the reason of its tax. China's file would tax the standard class too.
    let tax = json!({"policy": {"deduct_tax": false}, "classes": [
        {"code": "standard", "rates": [{"country": "CN", "rate_ppm": 0}]},
        {"code": TAX_CLASS, "rates": [{"country": "CN", "rate_ppm": 130_000}]},
    ]});
    client.put("/api/v2/config/tax", "demo-tax", &tax).await?;
    let duties = json!({"withdrawal": {"days": 7, "return_days": 7, "exceptions_need_confirmation": true}});
    client.put("/api/v2/config/consumer-rules", "demo-consumer-rules", &duties).await?;

    // It is disabled, so the demo calls no server.
    let app = json!({
        "name": "EasyPost", "url": "https://localhost:8790/", "capabilities": ["SHIPPING_RATES", "LABELS"],
        "carriers": ["usps"], "status": "DISABLED",
    });
    client.post("/api/v2/apps", "demo-shipping-app", &app).await?;

    let rules = [
        json!({"reject_if": "cart.weight_g > 500000", "message": "For more than 500 kg, please ask us for an offer."}),
        json!({
            "reject_if": "'refused-parcel' in customer.tags", "payment_methods": ["cash_on_delivery"],
            "message": "After a refused parcel, please pay in advance.",
        }),
    ];
    for (row, rule) in rules.iter().enumerate() {
        client.post("/api/v2/checkout-rules", &format!("demo-checkout-rule-{row}"), rule).await?.id()?;
    }

    let days = |min: u16, max: u16| json!({"min": min, "max": max});
    let standard = json!([
        {"regions": ["CN"], "first": 1, "first_fee_minor": 1_200, "free_over_minor": 19_900, "delivery_days": days(2, 4)},
        {"regions": ["NZ"], "postcodes": ["8942"], "first_fee_minor": 19_000, "delivery_days": days(15, 25)},
        {"regions": ["*"], "first": 3, "first_fee_minor": 9_000, "step": 1, "step_fee_minor": 1_500},
    ]);
    let express = json!([{"regions": ["CN"], "first": 1, "first_fee_minor": 2_500, "delivery_days": days(1, 2)}]);
    for (code, name, zones) in [("STANDARD", "Standard delivery", standard), ("EXPRESS", "Express delivery", express)] {
        let template = json!({"code": code, "by": "QUANTITY", "zones": zones});
        let template = create(client, "shipping-templates", &template).await?;
        create(client, "shipping-methods", &json!({"code": code, "name": name, "template_id": template})).await?;
    }

    let english = json!({"names": {"RESELLER": "Reseller", "DISTRIBUTOR": "Distributor"}});
    client.put("/api/v2/words/en/names", "demo-names-en", &english).await?;
    let chinese = json!({"names": {
        "Standard delivery": "标准配送", "Express delivery": "加急配送", "Silver": "银卡", "Gold": "金卡",
        "RESELLER": "分销商", "DISTRIBUTOR": "总代理", "¥50 off every ¥500": "每满 ¥500 减 ¥50",
        "15% off gifts": "礼品 85 折", "5% off teaware for members": "会员茶具 95 折", "Welcome coupon": "新人券",
        "Teaware, three for two": "茶具买二送一", "Two glasses for ¥59": "两只玻璃杯 ¥59",
        "¥100 deposit counts as ¥150": "定金 ¥100 抵 ¥150",
    }});
    client.put("/api/v2/words/zh-CN/names", "demo-names-zh", &chinese).await?;
    Ok(())
}

/// `categories` has the ids by name.
pub async fn create_promotions(client: &Client, categories: &BTreeMap<&str, String>) -> anyhow::Result<()> {
    let all = json!({"category_ids": categories.values().collect::<Vec<_>>()});
    let only = |name: &str| json!({"category_ids": [categories.get(name)]});
    let automatic = [
        json!({
            "code": "SPEND-MORE", "name": "¥50 off every ¥500", "type": "THRESHOLD_OFF", "scope": all,
            "tiers": [{"min_minor": 50_000, "off_minor": 5_000}], "repeat": true,
        }),
        json!({"code": "GIFTS", "name": "15% off gifts", "type": "PERCENT", "scope": only("Gifts"), "off_bps": 1_500}),
        json!({
            "code": "MEMBERS", "name": "5% off teaware for members", "type": "PERCENT", "scope": only("Teaware"),
            "off_bps": 500, "customer_levels": ["SILVER", "GOLD"],
        }),
    ];
    for promotion in automatic {
        create_promotion(client, promotion).await?;
    }
    let with_code = [
        json!({
            "code": "WELCOME", "name": "Welcome coupon", "type": "FIXED", "scope": all, "off_minor": 2_000,
            "min_minor": 10_000, "needs_coupon": true,
        }),
        json!({
            "code": "3FOR2", "name": "Teaware, three for two", "type": "BUY_X_GET_Y", "scope": only("Teaware"),
            "buy_quantity": 2, "get_quantity": 1, "get_off_bps": 10_000, "allocation": "GET_LINES",
            "unit_min_minor": 100, "needs_coupon": true,
        }),
    ];
    for promotion in with_code {
        let code = promotion["code"].clone();
        let id = create_promotion(client, promotion).await?;
        let batch = json!({"code": code, "promotion_id": id, "public": true, "listed": true});
        create(client, "coupons/batches", &batch).await?;
    }
    Ok(())
}

/// `skus` has codes and ids. The sale has no end, so that it still runs after a restart.
pub async fn create_flash_sale(client: &Client, skus: &[(String, String)]) -> anyhow::Result<()> {
    let (_, sku) = skus.iter().find(|(code, _)| code == FLASH_SKU).context("the flash sale has no SKU")?;
    let sale = json!({
        "code": "GLASSES", "name": "Two glasses for ¥59", "sku_id": sku, "price_minor": 5_900, "quota": 50,
        "per_user_cap": 2, "released_on_cancel": true,
    });
    create(client, "flash-sales", &sale).await?;
    Ok(())
}

/// `skus` has codes and ids. The balance is due at once, so that a visitor can try both payments.
pub async fn create_presale(client: &Client, skus: &[(String, String)]) -> anyhow::Result<()> {
    let (_, sku) = skus.iter().find(|(code, _)| code == PRESALE_SKU).context("the presale has no SKU")?;
    let presale = json!({
        "code": "WHITE-CAKE", "name": "¥100 deposit counts as ¥150", "type": "PRESALE", "scope": {"sku_ids": [sku]},
        "deposit_minor": 10_000, "worth_minor": 15_000,
        "balance_starts_at": "2026-01-01T02:00:00Z", "balance_ends_at": "2035-12-31T12:00:00Z",
    });
    create(client, "promotions", &presale).await?;
    Ok(())
}
