//! Promise: with `four_eyes`, a file that a member of staff has uploaded moves no money by their
//! word.

use super::{
    files::{compare, differences, office},
    *,
};
use crate::tests::{audit::amount, sign_in::with};

const HEADER: &str = "id,created_utc,currency,gross,fee,net,type,source_id,pay_no (metadata),payment_intent_id\n";

/// Returns the token of a member of staff in a shop with `four_eyes`.
async fn finance(shop: &Bench) -> String {
    let four_eyes = ask(Method::PATCH, "/api/v2/config/refunds").json(&json!({"four_eyes": true}));
    shop.write(four_eyes.header("if-match", "*")).await.expect(200);
    shop.signed_in_as("FINANCE").await
}

async fn upload(shop: &Bench, path: &str, file: impl Into<Vec<u8>>, token: &str) -> Value {
    shop.write(with(ask(Method::POST, &format!("{path}/file")).bytes(file), token)).await.expect(200)
}

/// Returns a file with a refund of the whole sale on a day.
async fn invented_refund(sale: &Sale<'_>, day: &Value) -> String {
    let payment = sale.shop.send(get(&format!("/api/v2/payments/{}", sale.pay_no))).await.expect(200);
    let (date, intent) = (text(&day["date"]), text(&payment["transaction_id"]));
    format!("{HEADER}txn_1,{date} 01:00,cny,-50.00,0.00,-50.00,refund,re_x1,,{intent}\n")
}

async fn bookings(shop: &Bench, path: &str) -> Vec<String> {
    let found = differences(shop, path).await.into_iter();
    found.filter(|(action, _)| action == "BOOK_REFUND").map(|(_, resolve)| resolve).collect()
}

#[tokio::test]
async fn staff_cannot_book_a_row_that_only_their_upload_has() {
    let shop = office(Brand::Stripe).await;
    let (sale, finance) = (Sale::paid(&shop, Brand::Stripe).await, finance(&shop).await);
    let (path, day) = compare(&shop, "stripe", "date", "today").await;
    upload(&shop, &path, invented_refund(&sale, &day).await, &finance).await;
    let resolve = bookings(&shop, &path).await.remove(0);
    let book = post(&resolve, json!({"book": true}));
    shop.write(with(book.clone(), &finance)).await.problem(409, "INVALID_TRANSITION");

    shop.write(with(post(&resolve, json!({"note": "Later"})), &finance)).await.expect(200);
    shop.write(with(book.clone(), &finance)).await.problem(409, "INVALID_TRANSITION");

    // After the provider's own file, nobody can.
    let day = compare(&shop, "stripe", "date", "today").await.1;
    assert!(day.get("uploaded_by").is_none() && day["resolved_differences"] == 0, "{day}");
    shop.write(book).await.expect(404);
    assert_eq!(sale.state().await, "PAID 0");
}

#[tokio::test]
async fn accepted_differences_leave_room_for_an_open_one() {
    let shop = office(Brand::Stripe).await;
    let (sale, finance) = (Sale::paid(&shop, Brand::Stripe).await, finance(&shop).await);
    let (path, day) = compare(&shop, "stripe", "date", "today").await;
    let row = invented_refund(&sale, &day).await.replace(HEADER, "");
    let rows = (0..201).map(|n| row.replace("txn_1", &format!("txn_{n}")).replace("re_x1", &format!("re_x{n}")));
    let file = [HEADER.to_owned(), rows.collect()].concat();
    assert_eq!(upload(&shop, &path, file.clone(), &finance).await["open_differences"], 200);
    let page = shop.send(get(&format!("{path}/differences?limit=200"))).await.expect(200);
    for one in page["data"].as_array().unwrap() {
        let resolve = post(&format!("{path}/differences/{}/resolve", text(&one["id"])), json!({"note": "Known"}));
        shop.write(resolve).await.expect(200);
    }
    let day = upload(&shop, &path, file, &finance).await;
    assert!(day["resolved_differences"] == 200 && day["unlisted_differences"] == 0, "{day}");

    shop.fake.refund_in_dashboard(&sale.pay_no, 1_000);
    let day = compare(&shop, "stripe", "date", "today").await.1;
    assert!(day["open_differences"] == 1 && day["resolved_differences"] == 0, "{day}");
    shop.write(post(&bookings(&shop, &path).await[0], json!({"book": true}))).await.expect(200);
    assert_eq!(sale.state().await, "ON_HOLD 1000");
}

#[tokio::test]
async fn staff_book_an_uploaded_row_after_the_provider_has_confirmed_it() {
    let shop = office(Brand::Stripe).await;
    let (sale, finance) = (Sale::paid(&shop, Brand::Stripe).await, finance(&shop).await);
    let (path, _) = compare(&shop, "stripe", "date", "today").await;
    shop.fake.refund_in_dashboard(&sale.pay_no, 1_000);
    upload(&shop, &path, shop.fake.day_file(&shop.fake.today()), &finance).await;
    let book = with(post(&bookings(&shop, &path).await[0], json!({"book": true})), &finance);
    shop.write(book.clone()).await.problem(409, "INVALID_TRANSITION");
    compare(&shop, "stripe", "date", "today").await;
    shop.write(book).await.expect(200);
    assert_eq!(sale.state().await, "ON_HOLD 1000");
}

#[tokio::test]
async fn an_uploaded_day_waits_for_a_download_or_a_second_person() {
    let shop = office(Brand::Stripe).await;
    let finance = finance(&shop).await;
    let (path, day) = compare(&shop, "stripe", "date", "yesterday").await;
    let file = format!("{HEADER}txn_1,{} 10:00,cny,-900.00,0.00,-900.00,fee,,,\n", text(&day["date"]));
    let day = upload(&shop, &path, file.clone(), &finance).await;
    assert!(day["status"] == "UNCONFIRMED" && day["can_close"] == false, "{day}");
    assert_eq!(shop.latest_amounts("money").await, [amount("FEES", 90_000)]);
    let close = post(&format!("{path}/close"), json!({}));
    shop.write(with(close.clone(), &finance)).await.problem(409, "INVALID_TRANSITION");

    assert_eq!(compare(&shop, "stripe", "date", "yesterday").await.1["status"], "MATCHED");
    assert_eq!(shop.books().await, json!({}));
    upload(&shop, &path, file, &finance).await;
    assert_eq!(shop.write(close).await.expect(200)["status"], "CLOSED");
}

#[tokio::test]
async fn a_refund_before_the_day_of_its_payment_cannot_be_booked() {
    let shop = office(Brand::Stripe).await;
    let (sale, owner) = (Sale::paid(&shop, Brand::Stripe).await, shop.signed_in_as("OWNER").await);
    let (path, day) = compare(&shop, "stripe", "date", "yesterday").await;
    assert_eq!(upload(&shop, &path, invented_refund(&sale, &day).await, &owner).await["open_differences"], 1);
    assert!(bookings(&shop, &path).await.is_empty());
}

#[tokio::test]
async fn a_late_file_does_not_erase_the_differences_of_an_upload() {
    let shop = office(Brand::Stripe).await;
    let (sale, finance) = (Sale::paid(&shop, Brand::Stripe).await, finance(&shop).await);
    let (path, day) = compare(&shop, "stripe", "date", "yesterday").await;
    assert_eq!(upload(&shop, &path, invented_refund(&sale, &day).await, &finance).await["open_differences"], 1);
    let day = compare(&shop, "stripe", "date", "yesterday").await.1;
    assert!(day["last_error"].is_string() && day["status"] != "MATCHED", "{day}");
    assert_eq!(differences(&shop, &path).await.len(), 1);
}
