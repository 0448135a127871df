//! Guests are erased after `guest_days`, unless the shop or a customer still needs them.

use agora_api_people::privacy::OldGuests;

use super::*;

const SET_TIME: &str = r#"shop PUT /config/privacy {"guest_days":30} => 200"#;
const CANCEL: &str = "shop POST /orders/{order}/cancel {} => 200";

async fn sweep_after(bench: &Bench, days: i64) {
    OldGuests::default().close(&bench.state, bench.state.shop.wall_ms() + days * DAY_MS).await.unwrap();
    erase_after(bench, days).await;
}

async fn is_erased_after(guest: &mut Marked<'_>, days: i64) -> bool {
    sweep_after(guest.bench, days).await;
    guest.send("shop GET /customers/{guest_account} - => 200").await.contains("erased_at")
}

/// shopware #4186: guests were kept permanently.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_leaves_no_row_after_the_time_that_the_merchant_has_set() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.play(&["guest order"]).await;
    ada.send(CANCEL).await;
    assert!(!is_erased_after(&mut ada, 4_000).await);

    ada.send(r#"shop PUT /config/privacy {"guest_days":29} => 400"#).await;
    ada.send(SET_TIME).await;
    assert!(!is_erased_after(&mut ada, 29).await);
    assert!(is_erased_after(&mut ada, 32).await);
    assert_eq!(ada.rows(), NONE);
    ada.send("shop GET /erasures - => 200 /data/0/status=COMPLETED /data/0/requested_by=timer").await;
    ada.play(&["guest order"]).await;
}

/// woocommerce-admin #4946: a guest must stay while another of its orders needs it.
#[tokio::test(flavor = "multi_thread")]
async fn an_open_order_the_time_for_returns_and_a_block_keep_a_guest() {
    let bench = Bench::without_jobs().await;
    let [mut ada, mut bob] = Marked::pair(&bench).await;
    ada.send(SET_TIME).await;
    ada.send(r#"shop PATCH /config/aftersales {"return_window":"60d"} => 200"#).await;
    ada.play(&["guest", "guest order"]).await;
    bob.play(&["guest"]).await;
    bob.send(r#"shop PATCH /customers/{guest_account} {"status":"DISABLED"} => 200"#).await;
    assert!(!is_erased_after(&mut ada, 100).await);

    ada.play(&["deliver"]).await;
    assert!(!is_erased_after(&mut ada, 59).await);
    assert!(is_erased_after(&mut ada, 61).await);
    assert!(!is_erased_after(&mut bob, 100).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_account_a_cart_and_a_past_order_with_the_same_address_stay() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.send(SET_TIME).await;
    ada.play(&["guest", "abandon", "register"]).await;

    assert!(is_erased_after(&mut ada, 32).await);
    ada.send("me GET /me/profile - => 200 /name={m}").await;
    ada.send("guest GET /carts/{left} - => 200 /email={m}@example.com").await;
    ada.send("shop GET /past-orders/{past} - => 200 /name={m}").await;
}

/// shopware #1903: the guests of checkouts that had placed no order stayed.
#[tokio::test(flavor = "multi_thread")]
async fn one_run_erases_many_guests_also_without_orders() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.send(SET_TIME).await;
    for number in 0..120 {
        let email = format!("quixotula{number}@example.com");
        let guest =
            BuyerRequest::Register { email, name: "quixotula".into(), phone: String::new(), password_hash: None };
        let deadline = tokio::time::Instant::now() + Duration::from_secs(30);
        accepted(bench.state.shop.submit(write_once(&bench.state, Command::Buyer(guest)), deadline).await.unwrap())
            .unwrap();
    }

    sweep_after(&bench, 32).await;
    assert_eq!(ada.rows(), NONE);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_client_that_may_erase_sets_or_shortens_the_time() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.send(r#"shop POST /api-keys {"name":"Tool","permissions":["settings:write"]} => 201 tool=/secret"#).await;
    let key = ada.values["tool"].clone();
    let set = |days: u32| {
        let request = ask(Method::PUT, "/api/v2/config/privacy").json(&json!({"guest_days": days}));
        with(request.header("if-match", "*"), &key)
    };
    bench.write(set(730)).await.problem(403, "FORBIDDEN");

    ada.send(SET_TIME).await;
    for (days, status) in [(30, 200), (60, 200), (59, 403)] {
        bench.write(set(days)).await.expect(status);
    }
}
