//! The certificates, times and time limits of UnionPay.

use agora_connectors::{CallbackRefusal, ProviderError, ProviderNotice, key_faults};
use agora_domain::payments::{PaymentReport, PaymentScene, RefundReport};
use agora_fake_providers::Brand;
use http::HeaderMap;
use jiff::civil::date;
use serde_json::Value;

use crate::setup::{DAY_MS, NOW_MS, Setup, changed_keys, fen, method, payment, refund};

/// shima-park/unionpay#1: callbacks failed after UnionPay had replaced a certificate that the shop had stored.
#[test]
fn a_callback_of_the_real_gateway_is_verified_by_its_authority() {
    let recorded: Value = serde_json::from_str(include_str!("unionpay.json")).unwrap();
    let body = recorded["callback"].as_str().unwrap();
    let keys = [("merchant_id", "777290058167151"), ("ca_certificates", recorded["authority"].as_str().unwrap())];
    let setup = Setup::with_keys(Brand::Unionpay, keys);
    let verify =
        |setup: &Setup, body: &str, now_ms| setup.provider.verify_callback(&HeaderMap::new(), body.as_bytes(), now_ms);

    let paid_ms = 1_662_614_526_000;
    let report = PaymentReport::Paid { transaction_id: "782209081322060674028".into(), amount: fen(1), paid_ms };
    let paid = ProviderNotice::Payment { pay_no: "yansongda20220908132206".into(), report, app_id: None };
    assert_eq!(verify(&setup, body, paid_ms), Ok(paid));

    assert_eq!(verify(&setup, &body.replace("txnAmt=1", "txnAmt=2"), paid_ms), Err(CallbackRefusal::Signature));
    // binarywang/WxJava#111: fields that the program did not know were left out of the signature.
    assert_eq!(verify(&setup, &format!("{body}&unknown=1"), paid_ms), Err(CallbackRefusal::Signature));
    assert_eq!(verify(&Setup::new(Brand::Unionpay), body, paid_ms), Err(CallbackRefusal::UnknownKey));
    assert_eq!(verify(&setup, body, NOW_MS + 365 * DAY_MS), Err(CallbackRefusal::UnknownKey), "it has expired");
}

/// lokielse/omnipay-unionpay#21: queries had a valid signature, and purchases did not.
#[tokio::test]
async fn a_payment_is_closed_only_after_its_time_limit() {
    let setup = Setup::new(Brand::Unionpay);
    let payment = setup.open(payment(PaymentScene::Page)).await;

    assert_eq!(setup.provider.close(&payment, NOW_MS + 16 * 60_000).await, Ok(PaymentReport::StillOpen));
    assert_eq!(setup.provider.close(&payment, NOW_MS + 21 * 60_000).await, Ok(PaymentReport::Closed));
}

/// lokielse/omnipay-unionpay#22: a refund lacked the id of its payment, and then failed as a repetition.
#[tokio::test]
async fn a_repeated_refund_keeps_its_time_and_succeeds() {
    let setup = Setup::new(Brand::Unionpay);
    let refund = refund(&setup.paid().await, "R1", 100);

    for now_ms in [NOW_MS, NOW_MS + 60_000] {
        assert!(matches!(setup.provider.refund(&refund, now_ms).await, Ok(RefundReport::Succeeded { .. })));
    }
    assert_eq!(setup.fake.refunded_minor(&refund.payment.pay_no), 100);
}

/// lokielse/omnipay-unionpay#36: every request failed with a wrong signature, and nothing named the cause.
#[tokio::test]
async fn a_certificate_that_unionpay_does_not_accept_is_named() {
    let fake = Setup::new(Brand::Unionpay).fake;
    let expired = fake.expired_keys();
    let change = [("merchant_certificate", expired["merchant_certificate"].as_str())];

    let faults = key_faults(method(Brand::Unionpay), &changed_keys(&fake, change), NOW_MS);
    assert!(faults[0].message.to_string().starts_with("expired on 2020"), "{faults:?}");
    let checked = Setup::with_keys(Brand::Unionpay, change).provider.check_keys(NOW_MS).await;
    assert!(matches!(checked, Err(ProviderError::Keys(text)) if text.contains("merchant_certificate")));
}

#[test]
fn the_merchants_certificate_is_no_authority() {
    let fake = Setup::new(Brand::Unionpay).fake;
    let keys = changed_keys(&fake, [("ca_certificates", fake.keys()["merchant_certificate"].as_str())]);
    assert_eq!(key_faults(method(Brand::Unionpay), &keys, NOW_MS)[0].field, "ca_certificates");
}

#[tokio::test]
async fn a_day_does_not_get_the_file_of_the_next_year() {
    let setup = Setup::new(Brand::Unionpay);
    setup.paid().await;
    assert!(matches!(setup.provider.day_file(date(2024, 1, 1), NOW_MS).await, Err(ProviderError::Refused(_))));
}
