//! Faults that other shops have had with exports and erasures.

use base64::{Engine, engine::general_purpose::STANDARD};

use super::*;

async fn customer<'a>(bench: &'a Bench, sections: &[&str]) -> Marked<'a> {
    let [mut ada, _] = Marked::pair(bench).await;
    ada.play(&[["register"].as_slice(), sections].concat()).await;
    ada
}

async fn erase_own(person: &mut Marked<'_>) {
    person.send(r#"me POST /me/erase {"current_password":"a long password"} => 202"#).await;
    erase_after(person.bench, 0).await;
}

/// Report: opengento/magento2-gdpr#94 (the orders keep the data).
#[tokio::test(flavor = "multi_thread")]
async fn an_own_erasure_reaches_the_orders() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &["buy", "deliver"]).await;
    erase_own(&mut ada).await;
    assert_eq!(ada.rows(), NONE);
}

/// Report: opengento/magento2-gdpr#2 (the customer stays signed in).
#[tokio::test(flavor = "multi_thread")]
async fn sessions_on_all_devices_end_before_the_job_runs() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &[]).await;
    let sign_in = r#"nobody POST /auth/customer/login {"email":"{m}@example.com","password":"a long password"}"#;
    ada.send(&format!("{sign_in} => 200 tablet=/access_token")).await;
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    for request in ["me GET /me/profile -", "tablet GET /me/export -", sign_in] {
        ada.send(&format!("{request} => 401")).await;
    }
}

/// Report: PrestaShop/PrestaShop#34265 (the log of exports and erasures has the name).
#[tokio::test(flavor = "multi_thread")]
async fn the_history_keeps_the_export_and_the_erasure_without_the_name() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &[]).await;
    ada.send("me GET /me/export - => 200").await;
    erase_own(&mut ada).await;
    let feed = ada.send("shop GET /changes?after=0&limit=1000 - => 200").await;
    assert!(feed.contains("personal-data-acc_") && feed.contains("buyers.customer.erased"), "{feed}");
    assert_eq!(ada.rows(), NONE);
    let chain = bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200);
    let books = bench.state.shop.read_local().unwrap().check_books().unwrap().checked;
    assert!(books.rewritten_entries > 0 && chain["rewritten"] == books.rewritten_entries, "{chain}");
}

/// Report: smartstore/Smartstore#1098 (nothing tells the customer of pending orders).
#[tokio::test(flavor = "multi_thread")]
async fn an_open_order_stops_an_erasure_until_it_is_cancelled() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &["buy"]).await;
    ada.play(&["open business"]).await;
    ada.send("me GET /me/profile - => 200 /name={m}").await;
    ada.send("me POST /orders/{order}/cancel {} => 200").await;
    erase_own(&mut ada).await;
}

/// Reports: nopSolutions/nopCommerce#2338 (the address stays taken) and #4127 (the old account is found).
#[tokio::test(flavor = "multi_thread")]
async fn a_new_account_with_the_address_survives_the_erasure_of_the_old_one() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &[]).await;
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    ada.play(&["register"]).await;
    erase_after(&bench, 0).await;
    ada.send(r#"nobody POST /auth/customer/login {"email":"{m}@example.com","password":"a long password"} => 200 me=/access_token"#).await;
    ada.send("me GET /me/profile - => 200 /email={m}@example.com").await;
}

/// Reports: PrestaShop/PrestaShop#17311 (the order cannot be opened) and #38581 (nor refunded).
#[tokio::test(flavor = "multi_thread")]
async fn the_order_of_an_erased_customer_is_read_and_refunded() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &["buy", "deliver"]).await;
    erase_own(&mut ada).await;
    ada.send("shop GET /orders/{order} - => 200 /status=COMPLETED").await;
    ada.send(r#"shop POST /refunds {"order_no":"{order}","lines":[{"line_id":1,"quantity":1}]} => 201 refund=/id"#)
        .await;
    ada.send(r#"shop POST /refunds/{refund}/confirm {"reference":"R1"} => 200 /status=SUCCEEDED"#).await;
}

/// Report: woocommerce/woocommerce#20877 (it fails for an order with another user's address).
#[tokio::test(flavor = "multi_thread")]
async fn erasing_a_guest_leaves_the_customer_with_the_same_address() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &["guest"]).await;
    ada.send("shop POST /customers/{guest_account}/erase {} => 202").await;
    erase_after(&bench, 0).await;
    assert!(!ada.send("shop GET /orders/{guest_order} - => 200").await.contains("quixotula"));
    ada.send("me GET /me/profile - => 200 /email={m}@example.com /name={m}").await;
}

/// Report: woocommerce/woocommerce-admin#3810 (a table for reports keeps the customer).
#[tokio::test(flavor = "multi_thread")]
async fn the_search_forgets_an_erased_customer() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &[]).await;
    ada.wait("shop GET /customers?q={m} - => 200", true, "acc_").await;
    erase_own(&mut ada).await;
    ada.wait("shop GET /customers?q={m} - => 200", false, "acc_").await;
}

/// Reports: bagisto/bagisto#4702 (signs in a name), TycheSoftwares/woocommerce-abandoned-cart#352 (no data).
#[tokio::test(flavor = "multi_thread")]
async fn a_customer_with_only_an_odd_name_is_exported() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &[]).await;
    let name = r#"李 "]}, \0 <b> =$1"#;
    ada.send(&format!("me PATCH /me/profile {} => 200", json!({"name": name}))).await;
    let file: Value = serde_json::from_str(&ada.send("me GET /me/export - => 200").await).unwrap();
    assert_eq!(json!([file["accounts"][0]["name"], file["orders"], file["photos"]]), json!([name, [], []]));
}

/// Report: PrestaShop/PrestaShop#23311 (the export lacks invoices).
#[tokio::test(flavor = "multi_thread")]
async fn the_export_has_invoices_coupons_and_the_bytes_of_photos() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &["buy", "deliver", "belongings"]).await;
    ada.send("me GET /me/export - => 200 /orders/0/invoices/0/name={m} /accounts/0/coupons/0/code={coupon} bytes=/photos/0/base64").await;
    assert_eq!(blake3::hash(&STANDARD.decode(&ada.values["bytes"]).unwrap()).to_string(), ada.values["photo"]);
    let of_staff = ada.send("shop GET /customers/{account}/export - => 200 /accounts/0/coupons/0/batch=NEW").await;
    assert!(!of_staff.contains(&ada.values["coupon"]));
}

/// Report: vendurehq/vendure#3049 (buyers could read private fields).
#[tokio::test(flavor = "multi_thread")]
async fn own_fields_are_exported_by_their_access_and_all_erased() {
    let bench = Bench::without_jobs().await;
    let mut ada = customer(&bench, &[]).await;
    for request in [
        r#"shop POST /fields {"on":"customer","key":"pet","type":"text","label":"Pet","access":"BUYER"} => 201"#,
        r#"shop POST /fields {"on":"customer","key":"risk","type":"text","label":"Risk"} => 201"#,
        r#"shop POST /fields {"on":"order","key":"door","type":"text","label":"Door","access":"BUYER"} => 201"#,
        r#"me PATCH /carts/{cart} {"fields":{"door":"bell of {m}"}} => 200"#,
        r#"me PATCH /me/profile {"fields":{"pet":"cat of {m}"}} => 200"#,
        r#"shop PATCH /customers/{account} {"fields":{"risk":"debts of {m}"}} => 200"#,
    ] {
        ada.send(request).await;
    }

    let own = ada.send("me GET /me/export - => 200").await;
    assert!(own.contains("cat of") && own.contains("bell of") && !own.contains("debts of"), "{own}");
    assert!(ada.send("shop GET /customers/{account}/export - => 200").await.contains("debts of"));

    erase_own(&mut ada).await;
    assert_eq!(ada.rows(), NONE);
}
