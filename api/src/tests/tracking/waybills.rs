//! Waybills of JD Logistics and Cainiao, through Kuaidi100.

use agora_api_fulfilment::carriers::label_copy::LabelCopy;
use agora_domain::document::ListKey;

use super::*;
use crate::tests::rules::check_fields;

const EXPIRED: &str = "链接已过期";

impl Depot {
    fn kept_label(&self) -> String {
        self.bench.state.shop.read_local().unwrap().latest::<LabelCopy>(ListKey::ALL).unwrap().unwrap().1.data
    }

    /// Returns a new shipment when its waybill has been issued.
    async fn issued(&self, carrier: &str) -> String {
        let id = self.ship(&self.order().await, carrier, None).await;
        self.settled(&id).await;
        id
    }

    async fn carrier_labels(&self, ids: &str) -> Got {
        self.read(&format!("shipments/labels?layout=carrier&ids={ids}")).await
    }
}

/// Automattic/woocommerce-services#2010: a label that was bought must be printable again.
#[tokio::test]
async fn a_lost_response_and_reprints_buy_one_waybill_which_is_tracked() {
    for (service, carrier, expected) in [
        ("jd", "京东", json!({"kuaidicom": "jd", "tempId": "jd130", "collection": 10.5})),
        ("cainiao", "zto", json!({"kuaidicom": "zhongtong", "net": "cainiao", "tbNet": "西湖一部,57101"})),
    ] {
        let (depot, _) = Depot::with(service).await;
        depot.fake.parcels().responses_to_lose = 1;
        let id = depot.issued(carrier).await;

        let label = printed(&depot.carrier_labels(&id).await);
        assert!(label.contains("/DCTDecode") && label.contains("/MediaBox [0 0 215.4"), "76 mm wide");
        assert_eq!(printed(&depot.post(&id, "label", json!({})).await), label);

        let orders = depot.fake.parcels().waybills.orders.clone();
        let [order] = &orders[..] else { panic!("{orders:?}") };
        check_fields(order, expected);
        assert!(order["recMan"]["mobile"] == "13800001234" && order["sendMan"]["tel"] == "057188886666", "{order}");

        depot.fake.scan("KD0000000001", "301");
        depot.post(&id, "tracking", json!({})).await.expect(200);
        depot.until(&id, |tracking| tracking["status"] == "DELIVERED").await;
        let feed = depot.read("changes?after=0&limit=1000").await.expect(200).to_string();
        assert!(feed.contains("KD0000000001") && !feed.contains("getImage") && !feed.contains("Fake"));
    }
}

/// Automattic/woocommerce-services#944: the second label of an order had the id of the first.
#[tokio::test]
async fn each_parcel_has_its_own_waybill_and_page() {
    let (depot, _) = Depot::with("jd").await;
    let order_no = depot.order().await;
    let first = depot.ship(&order_no, "jd", None).await;
    let both = format!("{first},{}", depot.ship(&order_no, "jd", None).await);
    assert!(printed(&depot.carrier_labels(&both).await).contains("/Count 2"));
    assert_eq!(depot.fake.parcels().waybills.orders.len(), 2);
}

#[tokio::test]
async fn a_pdf_is_printed_alone_and_an_error_page_is_not_kept() {
    let (depot, _) = Depot::with("jd").await;
    let first = depot.issued("jd").await;
    let both = format!("{first},{}", depot.issued("jd").await);

    depot.fake.parcels().waybills.label = Some(EXPIRED);
    depot.carrier_labels(&both).await.problem(502, "PROVIDER_ERROR");
    assert_eq!(depot.read(&format!("shipments/{first}/label")).await.header("x-replaced-labels"), Some("1"));

    depot.fake.parcels().waybills.label = Some("%PDF-1.4");
    assert_eq!(depot.carrier_labels(&both).await.expect(409)["details"]["groups"][0], json!([first]));
    assert_eq!(printed(&depot.carrier_labels(&first).await), "%PDF-1.4");
}

/// woocommerce/woocommerce-android#3845: a reprint was offered for a label that had expired.
#[tokio::test]
async fn a_label_outlives_its_link_and_its_account_until_the_buyer_is_erased() {
    let (depot, account) = Depot::with("jd").await;
    let order_no = depot.order().await;
    let parcel = json!({"order_no": order_no, "carrier": "jd"});
    let parcel = depot.bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
    let id = text(&parcel["id"]);
    let label = printed(&depot.carrier_labels(&id).await);

    depot.fake.parcels().waybills.label = Some(EXPIRED);
    depot.bench.write(patch(&account, 1, json!({"status": "DISABLED"}))).await.expect(200);
    assert_eq!(printed(&depot.carrier_labels(&id).await), label);
    assert!(!depot.read("changes?limit=1000").await.expect(200).to_string().contains(&depot.kept_label()));

    let step = |name: &str, body: Value| depot.bench.write(post(&format!("/api/v2/orders/{order_no}/{name}"), body));
    step("confirm-payment", json!({"provider": "cash_on_delivery"})).await.expect(200);
    let order = step("confirm-receipt", json!({})).await;
    let erase = post(&format!("/api/v2/customers/{}/erase", text(&order.expect(200)["user_id"])), json!({}));
    let path = format!("/api/v2/erasures/{}", text(&depot.bench.write(erase).await.expect(202)["id"]));
    depot.bench.until(&path, |erasure| erasure["status"] != "RUNNING").await;
    assert!(!printed(&depot.carrier_labels(&id).await).contains("/DCTDecode"));
    assert_eq!(depot.kept_label(), "");
}

/// allegro/allegro-api#9488 and #10615: the text of the goods was too long for the label.
/// Automattic/woocommerce-services#1278: goods without a weight got no label.
#[tokio::test]
async fn goods_with_a_long_name_and_no_weight_get_a_waybill() {
    let (mut depot, _) = Depot::with("jd").await;
    depot.sku = depot.bench.sku("WEST-LAKE-DRAGON-WELL-TEA", 1_050, 2).await;
    depot.issued("jd").await;

    let order = depot.fake.parcels().waybills.orders[0].clone();
    assert_eq!(order["cargo"], "goods WEST-LAKE-DRAG");
    assert_eq!(order.get("weight"), None);
}

/// pemoulton/ShippingHub#16 and #61: a label could not be cancelled, or not after it was printed.
#[tokio::test]
async fn a_printed_waybill_is_cancelled_also_after_a_lost_response() {
    let (depot, _) = Depot::with("cainiao").await;
    let id = depot.issued("yto").await;
    printed(&depot.carrier_labels(&id).await);

    depot.post(&id, "void", json!({})).await.expect(200);
    depot.fake.parcels().responses_to_lose = 1;
    depot.post(&id, "tracking", json!({})).await.expect(200);
    depot.until(&id, |tracking| tracking["replaced_waybill"]["status"] == "CANCELLED").await;
    assert_eq!(depot.fake.parcels().waybills.cancelled, ["KD0000000001"]);
    assert_eq!(depot.fake.parcels().waybills.orders.len(), 1);

    // postnl/postnl-magento2#94: after a correction, the stored label was printed again.
    assert!(!printed(&depot.carrier_labels(&id).await).contains("/DCTDecode"));
}

/// Automattic/woocommerce-services#1135: the purchase of a label could not be repeated after an error.
#[tokio::test]
async fn a_refused_waybill_is_ordered_again_after_the_account_is_corrected() {
    let (depot, account) = Depot::with("jd").await;
    depot.bench.write(patch(&account, 1, json!({"keys": {"partner_id": "OTHER"}}))).await.expect(200);
    let id = depot.ship(&depot.order().await, "jd", None).await;
    assert!(text(&depot.carrier_labels(&id).await.expect(502)["detail"]).contains("30005"));

    depot.bench.write(patch(&account, 2, json!({"keys": FakeCarriers::keys("jd")}))).await.expect(200);
    assert!(printed(&depot.post(&id, "label", json!({})).await).contains("/DCTDecode"));
}

#[tokio::test]
async fn an_account_is_checked_and_serves_only_its_carriers() {
    let (depot, account) = Depot::with("cainiao").await;
    let known = depot.read("carriers").await.expect(200);
    let issuing = known["data"].as_array().unwrap().iter().filter(|one| one["issues_waybills"] == true);
    assert_eq!(Vec::from_iter(issuing.map(|one| text(&one["code"]))), ["zto", "yto"]);

    for wrong in ["zto", "van t1", "zto t1\n中通 t2", "zto t1 yto t2"] {
        depot.bench.write(patch(&account, 1, json!({"keys": {"carriers": wrong}}))).await.expect(400);
    }

    let check = || depot.bench.send(post(&format!("{account}/check"), json!({})));
    check().await.expect(200);
    depot.bench.write(patch(&account, 1, json!({"keys": {"secret": "wrong"}}))).await.expect(200);
    check().await.problem(502, "PROVIDER_ERROR");
    assert!(depot.fake.parcels().waybills.orders.is_empty());
}

#[tokio::test]
async fn a_label_is_not_downloaded_from_another_server() {
    let (depot, _) = Depot::with("jd").await;
    let other = FakeCarriers::start();
    depot.fake.parcels().file_origin = Some(other.url());

    let refused = depot.carrier_labels(&depot.issued("jd").await).await.expect(502);
    assert!(text(&refused["detail"]).contains("not at Kuaidi100"), "{refused}");
}
