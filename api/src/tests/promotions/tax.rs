//! The tax of the shipping fee, and tax that is rounded once for each rate.

use super::*;

/// Returns a shop with a standard, a reduced and a tax-free class.
async fn shop_with_rates(standard_ppm: u32, reduced_ppm: u32, trade: Value) -> Merchant {
    let shop = Merchant::start().await;
    let class = |code: &str, ppm: u32| json!({"code": code, "rates": [{"rate_ppm": ppm}]});
    let classes = [class("standard", standard_ppm), class("reduced", reduced_ppm), class("free", 0)];
    shop.change(Method::PUT, "/api/v2/config/tax", json!({"classes": classes})).await.expect(200);
    shop.change(Method::PUT, "/api/v2/config/trade", trade).await.expect(200);
    shop
}

fn flat_fee(minor: i64) -> Value {
    json!({"tax_like_goods": true, "zones": [{"regions": ["*"], "first_fee_minor": minor}]})
}

fn fee_tax(bill: &Value) -> (i64, u64) {
    (minor(&bill["shipping"]["tax"]), bill["shipping"]["tax_rate_ppm"].as_u64().unwrap())
}

#[tokio::test]
async fn shipping_has_the_rates_of_the_goods_in_proportion_to_them() {
    let shop = shop_with_rates(190_000, 70_000, json!({"prices_include_tax": false})).await;
    let by_post = shop.shipping(flat_fee(600)).await;
    let book = shop.product("BOOK", 1_000, 1, "reduced").await;
    let beans = shop.product("BEANS", 2_000, 1, "standard").await;
    let stamp = shop.product("STAMP", 1_000, 1, "free").await;
    let sample = shop.product("SAMPLE", 0, 1, "reduced").await;
    let tax = async |lines: Items<'_>| fee_tax(&shop.quote(lines, by_post.clone()).await);
    assert_eq!(tax(&[(&book, 1)]).await, (42, 70_000));
    assert_eq!(tax(&[(&stamp, 1)]).await, (0, 0));
    assert_eq!(tax(&[(&sample, 1)]).await, (42, 70_000));
    assert_eq!(tax(&[(&book, 1), (&beans, 1)]).await, (14 + 76, 150_000));
    // Neither a free item nor its rate counts.
    shop.promotion(one_free(json!({"scope": only(&beans), "get_scope": only(&book)}))).await;
    let order = shop.buy(&[(&book, 1), (&beans, 1)], by_post.clone()).await;
    assert_eq!((fee_tax(&order), of_lines(&order, "tax")), ((114, 190_000), vec![0, 380]));
}

#[tokio::test]
async fn a_fee_that_includes_tax_is_split_by_the_net_prices_of_the_goods() {
    let shop = shop_with_rates(200_000, 100_000, json!({})).await;
    let by_post = shop.shipping(flat_fee(1_150)).await;
    let (low, high) = (shop.product("A", 1_100, 1, "reduced").await, shop.product("B", 1_200, 1, "standard").await);
    assert_eq!(fee_tax(&shop.quote(&[(&low, 1), (&high, 1)], by_post).await), (150, 150_000));
}

#[tokio::test]
async fn tax_can_be_rounded_once_for_each_rate() {
    let trade = json!({"prices_include_tax": false, "tax_calculation": "RATE_LEVEL"});
    let shop = shop_with_rates(100_000, 80_000, trade).await;
    let mut skus = Vec::new();
    for (code, class) in
        ["A", "B", "C", "D", "E", "F", "G"].into_iter().zip(["standard"; 5].iter().chain(&["reduced"; 2]))
    {
        skus.push(shop.product(code, 104, 1, class).await);
    }
    let lines: Vec<(&str, u64)> = skus.iter().map(|sku| (sku.as_str(), 1)).collect();
    let order = shop.buy(&lines, json!({})).await;
    assert_eq!(of_lines(&order, "tax"), [11, 11, 10, 10, 10, 9, 8]);
    assert_eq!(shop.refund(&order, 1, 1).await, (115, 0));
    // The fee is part of the sum of its rate.
    let quote = shop.quote(&lines[..1], shop.shipping(flat_fee(54)).await).await;
    assert_eq!(minor(&quote["totals"]["tax"]), 16);
}

#[tokio::test]
async fn a_kept_gift_or_free_item_is_withheld_with_the_tax_that_is_added_to_its_price() {
    for is_gift in [true, false] {
        let shop = shop_with_rates(190_000, 70_000, json!({"prices_include_tax": false})).await;
        let beans = shop.product("BEANS", 10_000, 1, "standard").await;
        let book = shop.product("BOOK", 2_000, 1, "reduced").await;
        let order = if is_gift {
            shop.promotion(json!({"type": "GIFT", "gifts": [{"sku_id": book, "quantity": 1}]})).await;
            shop.buy(&[(&beans, 1)], json!({})).await
        } else {
            shop.promotion(one_free(json!({"scope": only(&beans), "get_scope": only(&book)}))).await;
            shop.buy(&[(&beans, 1), (&book, 1)], json!({})).await
        };
        assert_eq!(shop.refund(&order, 1, 1).await, (11_900 - 2_140, 2_140));
        assert_eq!(shop.refund(&order, 2, 1).await, (2_140, -2_140));
    }
}

#[tokio::test]
async fn the_tax_in_withheld_money_is_payable_until_the_gift_returns() {
    for (prices_include_tax, beans_minor, book_minor) in [(false, 10_000, 2_000), (true, 11_900, 2_140)] {
        let shop = shop_with_rates(190_000, 70_000, json!({"prices_include_tax": prices_include_tax})).await;
        let beans = shop.product("BEANS", beans_minor, 1, "standard").await;
        let book = shop.product("BOOK", book_minor, 1, "reduced").await;
        shop.promotion(json!({"type": "GIFT", "gifts": [{"sku_id": book, "quantity": 1}]})).await;
        let order = shop.buy(&[(&beans, 1)], json!({})).await;
        shop.refund(&order, 1, 1).await;
        assert_eq!(shop.bench.books().await, json!({"sales_revenue": -2_000, "tax_payable": -140}));
        shop.refund(&order, 2, 1).await;
        assert_eq!(shop.bench.books().await, json!({}));
    }
}
