//! Behaviour of providers that only some merchants meet, or only on some days.

use agora_connectors::{CallbackRefusal, DayFile, PaymentFailure, ProviderError, ProviderPayment};
use agora_domain::payments::{PaymentReport, PaymentScene};
use agora_fake_providers::{Brand, Forgery, Outage, Quirk};
use jiff::civil::date;

use crate::setup::{NOW_MS, Setup, fen, payment};

#[tokio::test]
async fn outage_is_reported_with_code_message_and_request_id() {
    for (brand, expected) in [
        (Brand::Wechat, "HTTP 429 Too Many Requests: FREQUENCY_LIMITED: 请求失败 (request 08E61-0)"),
        (Brand::Stripe, "HTTP 429 Too Many Requests: rate_limit: rate limit (request req_1)"),
    ] {
        let setup = Setup::new(brand);
        setup.fake.set_outage(Some(Outage::Busy));
        let result = setup.provider.create(&setup.payment(), NOW_MS).await;
        assert_eq!(result, Err(ProviderError::Unavailable(expected.into())));
    }
}

#[tokio::test]
async fn refusal_of_the_shops_request_is_not_called_a_declined_payment() {
    let small = ProviderPayment { amount: fen(1), ..payment(PaymentScene::Page) };
    for (brand, payment, expected) in [
        (Brand::Wechat, payment(PaymentScene::H5), PaymentFailure::NotAccepted),
        (Brand::Stripe, small, PaymentFailure::AmountTooSmall),
    ] {
        let setup = Setup::new(brand);
        setup.fake.add_quirk(Quirk::WithoutH5);
        let Ok(PaymentReport::Failed { reason }) = setup.provider.create(&payment, NOW_MS).await else { panic!() };
        assert_eq!((PaymentFailure::of(&reason), reason.contains("(request ")), (expected, true), "{reason}");
    }
}

#[tokio::test]
async fn platform_certificates_are_downloaded_when_they_are_missing_or_replaced() {
    let without = ["public_key", "public_key_id", "platform_certificates"].map(|field| (field, ""));
    let setup = Setup::with_keys(Brand::Wechat, without);
    assert_eq!(setup.provider.check_keys(NOW_MS).await, Ok(()));
    setup.fake.add_quirk(Quirk::NewCertificate);
    let created = setup.provider.create(&setup.payment(), NOW_MS + 60_000).await;
    assert!(matches!(created, Ok(PaymentReport::Opened { .. })), "{created:?}");
    setup.reported(&setup.fake.pay(&setup.payment().pay_no)).await;

    let setup = Setup::with_keys(Brand::Wechat, without.into_iter().chain([("api_v3_key", &*"0".repeat(32))]));
    let result = setup.provider.check_keys(NOW_MS).await;
    assert!(matches!(&result, Err(ProviderError::Keys(text)) if text.contains("api_v3_key")), "{result:?}");
}

#[tokio::test]
async fn callbacks_with_unknown_keys_cause_one_download_a_minute() {
    let setup = Setup::new(Brand::Wechat);
    let forged = setup.fake.forged(&setup.open(setup.payment()).await.pay_no, Forgery::UnknownKey);
    let before = setup.fake.requests();
    for after_ms in [0, 1, 59_999, 60_000] {
        setup.provider.refresh_keys(NOW_MS + after_ms).await.unwrap();
        assert_eq!(setup.verify(&forged), Err(CallbackRefusal::UnknownKey));
    }
    assert_eq!(setup.fake.requests() - before, 2);
}

#[tokio::test]
async fn response_that_alipay_signed_before_escaping_it_is_believed() {
    let setup = Setup::new(Brand::Alipay);
    setup.fake.add_quirk(Quirk::SignsUnescaped);
    setup.open(setup.payment()).await;
}

#[tokio::test]
async fn daily_file_of_alipay_needs_no_plain_http() {
    let setup = Setup::new(Brand::Alipay);
    setup.fake.add_quirk(Quirk::PlainHttpBlocked);
    setup.paid().await;
    assert!(matches!(setup.provider.day_file(date(2025, 1, 1), NOW_MS).await, Ok(DayFile::Content(_))));
}
