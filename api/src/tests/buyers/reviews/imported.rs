//! Reviews from the files of other shops, and their export.

use agora_media::download::DownloadRules;

use super::*;
use crate::tests::imports::{self, counts, preview};

const JUDGE_ME: &str = "\u{feff}title,body,rating,review_date,source,curated,reviewer_name,reviewer_email,product_id,\
    product_handle,reply,reply_date,picture_urls,ip_address,location\r\n\
    Good,\"Mild,\r\nsweet <3\",5,2025-03-02 10:12:00 UTC,email,ok,First,first@example.com,701,tea,Thanks,,,,\r\n\
    ,Unchecked,3,2025-03-03 10:12:00 UTC,web,not-yet,Second,,701,tea,,,,,\r\n\
    ,Junk,1,2025-03-04 10:12:00 UTC,web,spam,Third,,701,tea,,,,,\r\n\
    ,Too many,10,2025-03-05 10:12:00 UTC,web,ok,Fourth,,701,tea,,,,,\r\n\
    ,Elsewhere,4,2025-03-06 10:12:00 UTC,web,ok,Fifth,,702,coffee,,,,,\r\n";

#[tokio::test(flavor = "multi_thread")]
async fn imported_reviews_arrive_once_unverified_and_an_undo_leaves_those_of_buyers() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    let report = bench.send(preview("", JUDGE_ME)).await.expect(200);
    check_fields(&report, json!({"kind": "REVIEWS", "format": "judgeme_reviews"}));
    assert_eq!(column(&report["issues"], "code"), json!(["REVIEW_HIDDEN", "INVALID_NUMBER", "UNKNOWN_PRODUCT"]));

    let import = bench.import("", JUDGE_ME).await;
    assert_eq!(counts(&import), [2, 0, 0, 1]);
    assert_eq!(counts(&bench.import("", JUDGE_ME).await), [0, 0, 2, 1]);
    let expected = json!({"text": "Mild,\nsweet <3", "is_verified": false, "reply": "Thanks", "written_at": "2025-03-02T10:12:00.000Z"});
    check_fields(&shop.public(PUBLISHED).await["data"][0], expected);
    let html = shop.html("/p/tea").await;
    assert!(html.contains("We have not checked") && !html.contains("Verified purchase"), "{html}");
    assert!(!bench.send(get(REVIEWS)).await.expect(200).to_string().contains("@example.com"));

    shop.review(&shop.shipped("first").await, json!({"rating": 2})).await.expect(201);
    assert_eq!(shop.rating().await, json!([3.5, 2]));
    assert_eq!(bench.undo(&imports::path(&import)).await, json!({}));
    assert_eq!(shop.rating().await, json!([2.0, 1]));
    assert_eq!(counts(&bench.import("", JUDGE_ME).await), [2, 0, 0, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_imported_review_is_exported_and_erased_with_the_customer_of_its_address() {
    let shop = ReviewedShop::start().await;
    let bench = &shop.bench;
    bench.import("", JUDGE_ME).await;
    let customer = format!("/api/v2/customers/{}", Shopper::customer(bench, "first@example.com").await.1);
    let export = bench.send(get(&format!("{customer}/export"))).await.expect(200);
    assert_eq!(column(&export["accounts"][0]["imported_reviews"], "title"), json!(["Good"]));

    bench.write(post(&format!("{customer}/erase"), json!({}))).await.expect(202);
    erase_due(&bench.state, bench.state.shop.wall_ms()).await.unwrap();
    assert_eq!(column(&bench.send(get(REVIEWS)).await.expect(200)["data"], "text"), json!(["Unchecked"]));
    assert_eq!(shop.rating().await, json!([null, null]));
}

#[tokio::test(flavor = "multi_thread")]
async fn wordpress_comments_find_their_products_and_their_reviews() {
    let shop = ReviewedShop::start().await;
    let file = "comment_ID;comment_post_ID;product_SKU;comment_author;comment_date;comment_content;comment_approved;\
        comment_parent;rating;verified;user_id\n\
        13;48;;Visitor;9/4/2016 6:29;Nonsense;1;11;;;0\n\
        12;48;;Shop;9/3/2016 6:29;Thank you;1;11;;;1\n\
        11;48;PARENT;First;9/2/2016 6:29;<p>Very <b>good</b></p>;1;0;4,0;1;0\n\
        10;99;Tea-1;second@example.com;8/31/2016 6:13;Fine;1;0;5;1;0\n";
    assert_eq!(counts(&shop.bench.import("", file).await), [2, 0, 0, 0]);

    let found = shop.public(PUBLISHED).await;
    check_fields(
        &found["data"][0],
        json!({"rating": 4, "text": "Very good", "reply": "Thank you", "is_verified": false}),
    );
    check_fields(&found["data"][1], json!({"rating": 5, "author_name": ""}));
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_of_reviews_follow_their_dates_and_not_their_rows() {
    let shop = ReviewedShop::start().await;
    let mut file =
        "product_handle,state,rating,title,author,email,location,body,reply,created_at,replied_at\n".to_owned();
    for day in [15, 21, 10, 18, 12, 20, 11, 19, 13, 17, 14, 16] {
        file += &format!("tea,published,{},{day},,,,,,2023-06-{day} 10:00:00 -0400,\n", 1 + day % 5);
    }
    assert_eq!(counts(&shop.bench.import("", file).await), [12, 0, 0, 0]);

    let first = shop.public(PUBLISHED).await;
    assert_eq!(first["data"][0]["title"], "21");
    assert_eq!(first["rating"]["by_stars"], json!([3, 3, 2, 2, 2]));
    let second = shop.public(&format!("{PUBLISHED}?cursor={}", text(&first["next_cursor"]))).await;
    assert_eq!(json!([column(&second["data"], "title"), second["has_more"]]), json!([["11", "10"], false]));
    assert_eq!(column(&shop.public(&format!("{PUBLISHED}?only=5")).await["data"], "title"), json!(["19", "14"]));
    assert!(shop.html("/p/tea").await.contains("reviews_from=10#reviews"));
}

#[tokio::test(flavor = "multi_thread")]
async fn exported_reviews_arrive_in_another_shop_with_their_photos_and_never_twice() {
    let old = ReviewedShop::start().await;
    old.bench.write(patch("/api/v2/config/aftersales", 1, json!({"private_photos": true}))).await.expect(200);
    for name in ["first", "second"] {
        old.review(&old.shipped(name).await, json!({})).await.expect(201);
    }
    old.set(json!({"needs_approval": true})).await;
    let bought = old.shipped("third").await;
    let photo = old.photo(&bought, 4).await.expect(201);
    let fields = json!({"rating": 2, "title": "=1+1", "text": "Mild,\n\"甜\"", "author_name": "007", "pictures": [photo["hash"]]});
    let pending = old.review(&bought, fields).await.expect(201);
    old.bench.write(moderation(&pending, "reply", json!({"text": "Sorry"}))).await.expect(200);

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let router = old.bench.router.clone();
    let server = tokio::spawn(async move { axum::serve(listener, router).await });
    let downloads = DownloadRules { ports: vec![port], private_networks: true };
    let media = crate::MediaConfig { downloads, ..crate::MediaConfig::default() };
    let new = ReviewedShop::of(Bench::with(ApiConfig { media, ..Mailbox::config() }).await).await;

    for (format, created) in [("csv", 3), ("xlsx", 0)] {
        let export = get(&format!("/api/v2/exports/reviews?format={format}"));
        let file = old.bench.send(export.header("host", &format!("127.0.0.1:{port}"))).await.body.to_vec();
        assert_eq!(counts(&new.bench.import("?pictures=true", file.clone()).await), [created, 0, 3 - created, 0]);
        assert_eq!(counts(&old.bench.import("", file).await), [0, 0, 3, 0]);
    }
    server.abort();

    assert_eq!(new.rating().await, json!([5.0, 2]));
    let moved = new.bench.send(get(&format!("{REVIEWS}?status=PENDING"))).await.expect(200)["data"][0].take();
    for field in ["rating", "title", "text", "author_name"] {
        assert_eq!(moved[field], pending[field]);
    }
    check_fields(&moved, json!({"reply": "Sorry", "is_verified": false}));
    let picture = text(&moved["picture_urls"][0]);
    assert_eq!(open(&new.bench, &picture).await.status, 200);

    let author = Shopper::customer(&new.bench, "third@example.com").await.1;
    new.bench.write(post(&format!("/api/v2/customers/{author}/erase"), json!({}))).await.expect(202);
    erase_due(&new.bench.state, new.bench.state.shop.wall_ms()).await.unwrap();
    assert_eq!(open(&new.bench, &picture).await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_has_addresses_only_for_readers_of_customers() {
    let shop = ReviewedShop::start().await;
    shop.bench.import("", JUDGE_ME).await;
    let (_, password) = shop.bench.staff("eve@example.com", "ANALYST").await;
    let (token, _) = shop.bench.sign_in("eve@example.com", &password).await;

    let file = shop.bench.send(with(get("/api/v2/exports/reviews"), &token)).await;
    let file = String::from_utf8_lossy(&file.body);
    assert!(file.contains("Unchecked") && !file.contains('@'), "{file}");
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_rows_show_reviewers_only_to_readers_of_customers() {
    let shop = ReviewedShop::start().await;
    let import = shop.bench.import("", JUDGE_ME.replace("Fifth,,", "Fifth,fifth@example.com,")).await;

    let rows = get(&format!("{}/failed-rows", imports::path(&import)));
    assert_eq!(shop.bench.send(rows.clone()).await.status, 200);
    shop.bench.send(with(rows, &shop.bench.signed_in_as("CATALOG").await)).await.problem(403, "FORBIDDEN");
}
