//! PayPal's approval and capture, its rules for orders, and the rights of its apps.

use agora_connectors::{DayFile, ProviderError, ProviderPayment};
use agora_domain::{
    address::Address,
    payments::{PaymentReport, RefundReport},
};
use agora_fake_providers::{Brand, Forgery, Quirk};
use jiff::civil::date;

use crate::setup::{DAY_MS, NOTIFY_URL, NOW_MS, Setup, fen, paid_amount, refund};

async fn collect(setup: &Setup, payment: &ProviderPayment, now_ms: i64) -> Result<PaymentReport, ProviderError> {
    Ok(setup.provider.collect(payment, now_ms).await?.report)
}

/// umbraco/Umbraco.Commerce.Issues#395: a capture without a response was shown as a failure.
#[tokio::test]
async fn only_collecting_captures_and_lost_responses_move_money_once() {
    let setup = Setup::new(Brand::Paypal);
    let Setup { fake, provider, .. } = &setup;
    fake.add_quirk(Quirk::LosesResponsesToWrites);
    assert!(provider.create(&setup.payment(), NOW_MS).await.is_err());
    fake.remove_quirk(Quirk::LosesResponsesToWrites);
    let mut payment = setup.open(setup.payment()).await;
    assert_eq!(collect(&setup, &payment, NOW_MS).await, Ok(PaymentReport::StillOpen));

    fake.approve(&payment.pay_no);
    let dearer = ProviderPayment { amount: fen(9_901), ..payment.clone() };
    assert!(matches!(collect(&setup, &dearer, NOW_MS).await, Ok(PaymentReport::Failed { .. })));
    assert_eq!(provider.query(&payment, NOW_MS).await, Ok(PaymentReport::StillOpen));
    assert_eq!(provider.close(&payment, NOW_MS).await, Ok(PaymentReport::StillOpen));
    assert_eq!(provider.close(&payment, NOW_MS + DAY_MS).await, Ok(PaymentReport::Closed));
    assert_eq!(fake.balance_minor(), 0);

    fake.add_quirk(Quirk::LosesResponsesToWrites);
    assert!(collect(&setup, &payment, NOW_MS).await.is_err());
    assert_eq!(paid_amount(&collect(&setup, &payment, NOW_MS).await.unwrap()), Some(payment.amount));

    payment.transaction_id = Some(fake.trade(&payment.pay_no).unwrap().transaction_id);
    let refund = refund(&payment, "R1", 110);
    assert!(provider.refund(&refund, NOW_MS).await.is_err());
    assert!(matches!(provider.refund(&refund, NOW_MS).await, Ok(RefundReport::Succeeded { .. })));
    assert_eq!(fake.balance_minor(), 9_790);
}

/// woocommerce/woocommerce-gateway-paypal-express-checkout#586: an incomplete address was sent.
#[tokio::test]
async fn a_refused_address_is_left_out_and_a_discarded_order_is_closed() {
    for postal_code in ["10001", ""] {
        let setup = Setup::new(Brand::Paypal);
        let address = Address {
            country: "US".into(),
            region: Some("US-NY".into()),
            postal_code: postal_code.into(),
            ..Address::default()
        };
        let payment = setup.open(ProviderPayment { address: Some(address), ..setup.payment() }).await;
        let sent = setup.fake.trade(&payment.pay_no).unwrap().address.unwrap_or_default();
        assert_eq!(sent["admin_area_1"] == "NY", !postal_code.is_empty());

        setup.fake.set_clock(NOW_MS + DAY_MS);
        assert_eq!(collect(&setup, &payment, NOW_MS + DAY_MS).await, Ok(PaymentReport::Closed));
    }
}

#[tokio::test]
async fn a_day_waits_for_its_last_hours_and_a_missing_right_stops_no_payment() {
    let setup = Setup::new(Brand::Paypal);
    let payment = setup.paid().await;
    setup.fake.add_quirk(Quirk::SlowReports);
    assert_eq!(setup.provider.day_file(date(2024, 12, 31), NOW_MS).await, Ok(DayFile::NotReady));
    assert_eq!(setup.provider.day_file(date(2024, 12, 30), NOW_MS).await, Ok(DayFile::Empty));

    setup.fake.add_quirk(Quirk::OnlyPayments);
    assert_eq!(setup.provider.reversals(&payment, NOW_MS).await, Ok(Vec::new()));
    let checked = setup.provider.check_keys(NOW_MS).await;
    assert!(matches!(checked, Err(ProviderError::Keys(text)) if text.contains("Customer disputes")));
    assert_eq!(setup.provider.disputed_since(NOW_MS, NOW_MS).await, Ok(Vec::new()));
    assert!(setup.provider.webhook_fault(NOW_MS).await.unwrap().unwrap().contains("nine hours"));
}

/// airbytehq/airbyte#85062: the beginning of the list was older than PayPal allows.
#[tokio::test]
async fn changed_disputes_are_listed_over_pages_and_as_far_back_as_allowed() {
    let setup = Setup::new(Brand::Paypal);
    let mut captures = Vec::new();
    for number in 0..5 {
        let payment = setup.open(ProviderPayment { pay_no: format!("PAYMENT{number}"), ..setup.payment() }).await;
        setup.fake.pay(&payment.pay_no);
        setup.fake.dispute(&payment.pay_no, "needs_response");
        captures.push(setup.fake.trade(&payment.pay_no).unwrap().transaction_id);
    }

    let mut listed = setup.provider.disputed_since(NOW_MS - 400 * DAY_MS, NOW_MS).await.unwrap();
    listed.sort();
    assert_eq!(listed, captures);
    assert_eq!(setup.provider.disputed_since(NOW_MS + DAY_MS, NOW_MS + DAY_MS).await, Ok(Vec::new()));
}

/// woocommerce/woocommerce-paypal-payments#630: an event was removed from the webhook, and orders waited for it.
#[tokio::test]
async fn a_webhook_gets_the_events_that_it_lacks_and_keeps_the_others() {
    let new = Setup::new(Brand::Paypal);
    new.provider.check_keys(NOW_MS).await.unwrap();
    let mut expected = new.fake.webhook_events();
    assert!(expected.contains(&"PAYMENT.CAPTURE.DECLINED".into()));
    expected.push("INVOICING.INVOICE.PAID".into());
    expected.sort();

    for (event, expected) in [("INVOICING.INVOICE.PAID", expected), ("*", vec!["*".into()])] {
        let setup = Setup::new(Brand::Paypal);
        setup.fake.set_webhook(NOTIFY_URL, &[event]);
        assert_eq!(setup.provider.webhook_fault(NOW_MS).await, Ok(None));
        assert_eq!(setup.fake.webhook_events(), expected);
    }
}

#[tokio::test]
async fn forged_events_cause_a_limited_number_of_calls() {
    let setup = Setup::new(Brand::Paypal);
    let forged = setup.fake.forged(&setup.paid().await.pay_no, Forgery::UnknownKey);
    let headers = forged.headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect();

    let before = setup.fake.requests();
    for now_ms in [NOW_MS; 60].into_iter().chain([NOW_MS + 10_000]) {
        assert!(!matches!(setup.provider.read_callback(&headers, &forged.body, now_ms).await, Ok(Ok(_))));
    }
    assert_eq!(setup.fake.requests() - before, 51);
}

// angelleye/paypal-woocommerce#792, opencart/opencart#711
#[tokio::test]
async fn the_second_line_and_the_company_reach_paypal() {
    let setup = Setup::new(Brand::Paypal);
    let [country, postal_code, line2, company] = ["US", "10001", "Floor 3", "Tea Inc"].map(str::to_owned);
    let address = Address { country, region: Some("US-NY".into()), postal_code, line2, company, ..Address::default() };

    let payment = setup.open(ProviderPayment { address: Some(address), ..setup.payment() }).await;
    assert_eq!(setup.fake.trade(&payment.pay_no).unwrap().address.unwrap()["address_line_2"], "Floor 3 Tea Inc");
}
