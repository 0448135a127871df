//! Reports of a mini program's shipments to WeChat.

use agora_connectors::{MessageNetwork, SendFailure, WechatAppClient};
use agora_domain::fulfilment::{Handover, ManifestParcel, ShippingManifest};
use agora_fake_providers::FakeOrderShipping;
use serde_json::{Value, json};

use crate::setup::NOW_MS;

struct MiniProgram {
    fake: FakeOrderShipping,
    client: WechatAppClient,
}

impl MiniProgram {
    fn with_payment() -> Self {
        let fake = FakeOrderShipping::start();
        fake.books().trades.insert("T1".into(), Vec::new());
        let network = MessageNetwork { wechat_url: fake.url(), ..MessageNetwork::default() };
        Self { client: WechatAppClient::new("wx1".into(), FakeOrderShipping::APP_SECRET.into(), &network), fake }
    }

    async fn report(&self, manifest: &ShippingManifest) -> Result<(), SendFailure> {
        self.client.report_shipping("T1", manifest, NOW_MS).await
    }

    fn reports(&self) -> Vec<Value> {
        self.fake.books().trades["T1"].clone()
    }
}

fn manifest(parcels: &[(&str, &str)]) -> ShippingManifest {
    let goods = vec![("茶🍵".repeat(100), 2)];
    let parcel = |(carrier, number): &(&str, &str)| ManifestParcel {
        carrier: carrier.parse().ok(),
        tracking_no: number.parse().ok(),
        goods: goods.clone(),
    };
    let parcels = parcels.iter().map(parcel).collect();
    ShippingManifest {
        parcels,
        handover: Handover::PickUp,
        goods,
        is_complete: true,
        phone: "+86 138 0000 1234".into(),
    }
}

/// github.com/gongfuxiang/shopxo/pull/73: carriers have WeChat's codes, and SF Express needs a phone number.
#[tokio::test]
async fn parcels_have_the_codes_of_their_carriers_and_only_sf_a_contact() {
    let app = MiniProgram::with_payment();
    app.report(&manifest(&[("顺丰", "SF1"), ("yunda", "2"), ("安能", "3"), ("dhl", "4")])).await.unwrap();
    let list = app.reports()[0]["shipping_list"].as_array().unwrap().clone();
    assert_eq!(
        Vec::from_iter(list.iter().map(|one| one["express_company"].as_str().unwrap())),
        ["SF", "YD", "ANE", "DHL"]
    );
    assert_eq!((&list[0]["contact"], list[1].get("contact")), (&json!({"receiver_contact": "****1234"}), None));
}

/// github.com/binarywang/WxJava/issues/3052: the money stays frozen without a report, also if nothing is sent.
#[tokio::test]
async fn goods_without_a_carrier_are_reported_once_all_have_left() {
    for (handover, logistics_type) in [(Handover::OwnDelivery, 2), (Handover::Virtual, 3), (Handover::PickUp, 4)] {
        let app = MiniProgram::with_payment();
        for (is_complete, reports) in [(false, 0), (true, 1), (true, 1)] {
            app.report(&ShippingManifest { handover, is_complete, ..manifest(&[]) }).await.unwrap();
            assert_eq!(app.reports().len(), reports);
        }
        assert_eq!(app.reports()[0]["logistics_type"], logistics_type);
    }
}

#[tokio::test]
async fn a_repeated_report_does_not_use_up_the_only_correction() {
    let app = MiniProgram::with_payment();
    app.fake.books().loses_response = true;
    assert!(matches!(app.report(&manifest(&[("zto", "1")])).await, Err(SendFailure::Outage(_))));
    app.fake.books().token_serial += 1;
    for number in ["1", "2", "2"] {
        app.report(&manifest(&[("zto", number)])).await.unwrap();
    }
    let third = app.report(&manifest(&[("zto", "3")])).await;
    assert!(matches!(&third, Err(SendFailure::Final(reason)) if reason.text.contains("10060003")), "{third:?}");
    assert_eq!(app.reports().len(), 2);
}

#[tokio::test]
async fn only_failures_that_can_pass_are_repeated() {
    let app = MiniProgram::with_payment();
    let parcel = manifest(&[("zto", "1")]);
    assert!(matches!(app.client.report_shipping("T2", &parcel, NOW_MS).await, Err(SendFailure::Temporary(_))));
    app.fake.books().next_error = Some(10_060_012);
    assert!(matches!(app.report(&parcel).await, Err(SendFailure::Outage(_))));
    let without_phone = ShippingManifest { phone: String::new(), ..manifest(&[("sf", "1")]) };
    for faulty in [manifest(&[("zto", "")]), manifest(&[("", "1")]), manifest(&[("pigeon", "1")]), without_phone] {
        assert!(matches!(app.report(&faulty).await, Err(SendFailure::Final(_))), "{faulty:?}");
    }
    assert!(app.reports().is_empty());
}
