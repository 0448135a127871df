//! The way of a browser to UnionPay and back, and the times of refunds there.

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::BackupChange,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    time::Timestamp,
};
use agora_fake_providers::{Brand, Outage, RefundMode};
use agora_raft::Clock;

use super::*;
use crate::tests::{provider_bench::ProviderBench, reconciliations::world_at_dawn};

#[track_caller]
fn html(got: &Got) -> String {
    assert_eq!(got.status, 200, "{got:?}");
    String::from_utf8_lossy(&got.body).into_owned()
}

/// jialeo/payment#2: UnionPay rejected a form that lacked the address for callbacks.
#[tokio::test]
async fn only_the_link_of_an_open_attempt_leads_to_unionpay_and_the_buyer_returns() {
    let shop = ProviderBench::start(Brand::Unionpay).await;
    let sale = Sale::of(&shop, 1_000).await;
    let attempt =
        sale.start_with(json!({"provider": "unionpay", "return_url": "https://front.example/?a=1;2&b"})).await;
    let pay_no = text(&attempt["pay_no"]);
    let link = text(&attempt["action"]["url"]).replace("https://shop.example", "");
    let browse = async |request: Ask| shop.send(request.without("authorization")).await;

    let opened = browse(get(&link)).await;
    assert!(html(&opened).contains(&format!(r#"name="backUrl" value="https://shop.example{}""#, shop.callback_path)));
    let changed = browse(get(&link.replace("txnAmt%3D1000", "txnAmt%3D1"))).await;
    assert!(html(&changed).contains(r#""0;url=/""#) && changed.header("set-cookie").is_none());

    shop.fake.visit(&link);
    let paid = shop.fake.pay(&pay_no);
    let page = format!("{}/{pay_no}", shop.callback_path);
    assert!(html(&browse(ask(Method::POST, &page).bytes(paid.body.clone())).await).contains(&pay_no));
    assert_eq!(sale.status().await, "PAYING");

    shop.deliver(&paid).await.expect(200);
    let (cookie, attributes) = opened.header("set-cookie").unwrap().split_once(';').unwrap();
    assert!(attributes.contains("Secure"));
    for path in [page, link] {
        assert!(
            html(&browse(get(&path).header("cookie", cookie)).await).contains("url=https://front.example/?a=1;2&amp;b")
        );
    }
}

#[tokio::test]
async fn a_refund_gets_a_new_time_only_with_a_new_number() {
    let (world, clock) = world_at_dawn();
    let shop = ProviderBench::in_world(Brand::Unionpay, world).await;
    let skip = |ms| {
        clock.skip(ms);
        shop.fake.set_clock(clock.wall_ms());
    };
    skip(0);
    let sale = Sale::of(&shop, 1_000).await;
    let pay_no = sale.start("unionpay").await;
    shop.deliver(&shop.fake.pay(&pay_no)).await.expect(200);

    shop.fake.set_refunds(RefundMode::Refuse);
    let path = refund(&sale, json!({"amount": money(300)})).await;
    shop.until(&path, |refund| refund["status"] == "FAILED").await;

    skip(2 * 86_400_000);
    shop.fake.set_refunds(RefundMode::Succeed);
    shop.fake.set_outage(Some(Outage::LostResponse));
    shop.write(post(&format!("{path}/retry"), json!({}))).await.expect(200);
    shop.until(&path, |refund| refund["calls"]["last_error"].is_string()).await;

    skip(60_000);
    shop.fake.set_outage(None);
    shop.until(&path, |refund| refund["status"] == "SUCCEEDED").await;
    assert_eq!(shop.fake.refunded_minor(&pay_no), 300);
}

#[tokio::test]
async fn a_refund_from_before_a_restore_is_sent_only_after_staff_have_checked_it() {
    let shop = ProviderBench::start(Brand::Unionpay).await;
    let sale = Sale::of(&shop, 1_000).await;
    let pay_no = sale.start("unionpay").await;
    shop.deliver(&shop.fake.pay(&pay_no)).await.expect(200);
    shop.fake.set_refunds(RefundMode::Refuse);
    let old = refund(&sale, json!({"amount": money(300)})).await;
    shop.until(&old, |refund| refund["status"] == "FAILED").await;

    let restore = BackupChange { restored_state_at: Some(Timestamp::from_s(1)), ..BackupChange::default() };
    let operation = DocumentOperation::Create(json!(restore).to_string());
    let request = DocumentRequest { kind: BackupChange::KIND.number, id: None, if_version: None, operation };
    let write = write_once(&shop.state, Command::Document(request));
    assert!(accepted(shop.state.shop.submit(write, Instant::now() + Duration::from_secs(30)).await.unwrap()).is_ok());

    shop.fake.set_refunds(RefundMode::Succeed);
    shop.write(post(&format!("{old}/retry"), json!({}))).await.expect(200);
    let held = shop.until(&old, |refund| refund["calls"]["last_error"].is_string()).await;
    assert_eq!(held["allowed_actions"], json!(["retry", "confirm"]));
    assert_eq!(shop.fake.refunded_minor(&pay_no), 0);

    shop.write(post(&format!("{old}/retry"), json!({}))).await.expect(200);
    shop.until(&old, |refund| refund["status"] == "SUCCEEDED").await;
    let new = refund(&sale, json!({"amount": money(200)})).await;
    shop.until(&new, |refund| refund["status"] == "SUCCEEDED").await;
    assert_eq!(shop.fake.refunded_minor(&pay_no), 500);
}
