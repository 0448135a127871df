//! WeChat's management of a mini program's shipments (订单发货管理).
//!
//! WeChat accepts only one correction of a completed shipment. So each report begins with a query,
//! and is omitted if WeChat has all of it, from an earlier call or from staff. A report lists the
//! earlier parcels too, because WeChat does not document whether it adds to its list or replaces it.

use std::collections::BTreeSet;

use agora_domain::{
    fulfilment::{CarrierCode, Handover, ManifestParcel, ShippingManifest},
    time::DAY_MS,
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{message::SendFailure, wechat_app::WechatAppClient};
use crate::{exchange::ProviderResponse, formats::china_time};

/// WeChat's limits for the parcels of a payment, and for the description of one.
const PARCELS_MAX: usize = 15;
const DESCRIPTION_CHARS_MAX: usize = 120;
const UNIFIED: u8 = 1;
const SPLIT: u8 = 2;
/// The last `order_state` before the buyer confirms the receipt or gets the money back.
const SHIPPED: u8 = 2;
/// The code for a report that equals the previous one.
const UNCHANGED: i64 = 10_060_023;
/// The range of a presale's time from payment to shipment that WeChat accepts. It needs no declaration
/// of a shorter one.
const PRESALE_MS_MIN: i64 = 15 * DAY_MS;
const PRESALE_MS_MAX: i64 = 329 * DAY_MS;
/// WeChat's ids of common carriers. Others are found in its list.
const CARRIER_IDS: [(&str, &str); 10] = [
    ("sf", "SF"),
    ("zto", "ZTO"),
    ("yto", "YTO"),
    ("sto", "STO"),
    ("yunda", "YD"),
    ("jt", "JTSD"),
    ("jd", "JD"),
    ("deppon", "DBL"),
    ("china_post", "YZPY"),
    ("ems", "EMS"),
];

#[derive(Deserialize)]
struct TradeReply {
    order: ManagedTrade,
}

#[derive(Deserialize)]
struct ManagedTrade {
    openid: String,
    order_state: u8,
    #[serde(default)]
    shipping: RecordedShipping,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RecordedShipping {
    delivery_mode: u8,
    finish_shipping: bool,
    shipping_list: Vec<RecordedParcel>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RecordedParcel {
    tracking_no: String,
    express_company: String,
}

#[derive(Deserialize)]
struct DeliveryList {
    delivery_list: Vec<ListedCarrier>,
}

#[derive(Deserialize)]
struct ListedCarrier {
    delivery_id: String,
    delivery_name: String,
}

impl WechatAppClient {
    /// WeChat takes a part of an order only as parcels of carriers.
    pub fn takes_report(manifest: &ShippingManifest) -> bool {
        manifest.is_complete || !manifest.parcels.is_empty()
    }

    pub fn takes_presale(paid_ms: i64, ships_ms: i64) -> bool {
        ships_ms - paid_ms > PRESALE_MS_MIN
    }

    /// Brings WeChat's record of a payment up to date. Repeating the call has no further effect.
    ///
    /// # Errors
    /// The reason, in words for staff.
    pub async fn report_shipping(
        &self,
        transaction_id: &str,
        manifest: &ShippingManifest,
        now_ms: i64,
    ) -> Result<(), SendFailure> {
        if !Self::takes_report(manifest) {
            return Ok(());
        }
        let query = json!({"transaction_id": transaction_id});
        let TradeReply { order } = self.call_shipping("/wxa/sec/order/get_order", &query, now_ms).await?.json()?;
        let recorded = &order.shipping;
        if order.order_state > SHIPPED || (recorded.finish_shipping && !manifest.is_complete) {
            return Ok(());
        }
        let list = match self.parcel_list(manifest, now_ms).await {
            // Staff have reported it in the mini program's console.
            Err(SendFailure::Final(_)) if recorded.finish_shipping => return Ok(()),
            list => list?,
        };
        if recorded.finish_shipping == manifest.is_complete && recorded.has_all(&list) {
            return Ok(());
        }
        let is_split = !list.is_empty() && (list.len() > 1 || !manifest.is_complete || recorded.delivery_mode == SPLIT);
        let without_parcel = || vec![json!({"item_desc": description(&manifest.goods)})];
        let (logistics_type, list) = match manifest.handover {
            _ if !list.is_empty() => (1, list),
            Handover::OwnDelivery => (2, without_parcel()),
            Handover::Virtual => (3, without_parcel()),
            Handover::PickUp => (4, without_parcel()),
        };
        let mut body = json!({
            "order_key": {"order_number_type": 2, "transaction_id": transaction_id},
            "logistics_type": logistics_type,
            "delivery_mode": if is_split { SPLIT } else { UNIFIED },
            "shipping_list": list,
            "upload_time": format!("{:.3}+08:00", china_time(now_ms)),
            "payer": {"openid": order.openid},
        });
        if is_split {
            body["is_all_delivered"] = json!(manifest.is_complete);
        }
        self.call_shipping("/wxa/sec/order/upload_shipping_info", &body, now_ms).await.map(drop)
    }

    /// Declares that the goods of a payment leave late (特殊发货报备). WeChat shows the time to the buyer.
    ///
    /// # Errors
    /// The reason, in words for staff.
    pub async fn declare_presale(
        &self,
        transaction_id: &str,
        paid_ms: i64,
        ships_ms: i64,
        now_ms: i64,
    ) -> Result<(), SendFailure> {
        if !Self::takes_presale(paid_ms, ships_ms) {
            return Ok(());
        }
        // The query has a code for a payment that WeChat does not know yet.
        let query = json!({"transaction_id": transaction_id});
        let TradeReply { order } = self.call_shipping("/wxa/sec/order/get_order", &query, now_ms).await?.json()?;
        if order.order_state >= SHIPPED {
            return Ok(());
        }

        let delay_to = ships_ms.min(paid_ms + PRESALE_MS_MAX) / 1_000;
        let body = json!({"order_id": transaction_id, "type": 1, "delay_to": delay_to});
        self.call_shipping("/wxa/sec/order/opspecialorder", &body, now_ms).await.map(drop)
    }

    /// Lets WeChat ask the buyer to confirm the receipt, which releases the money earlier.
    ///
    /// # Errors
    /// The call should be repeated. A refusal is no error: WeChat reminds only once, and settles anyway.
    pub async fn remind_of_receipt(
        &self,
        transaction_id: &str,
        delivered_ms: i64,
        now_ms: i64,
    ) -> Result<(), SendFailure> {
        let body = json!({"transaction_id": transaction_id, "received_time": delivered_ms / 1_000});
        match self.call_shipping("/wxa/sec/order/notify_confirm_receive", &body, now_ms).await {
            Ok(_) | Err(SendFailure::Final(_)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    async fn parcel_list(&self, manifest: &ShippingManifest, now_ms: i64) -> Result<Vec<Value>, SendFailure> {
        let (mut list, mut listed) = (Vec::new(), Vec::new());
        for parcel in manifest.parcels.iter().take(PARCELS_MAX) {
            let ManifestParcel { carrier: Some(carrier), tracking_no: Some(number), goods } = parcel else {
                return Err(needs_staff("a parcel lacks its carrier or its tracking number"));
            };
            let common = CARRIER_IDS.iter().find(|(code, _)| *code == carrier.as_str()).map(|(_, id)| *id);
            if common.is_none() && listed.is_empty() {
                let path = "/cgi-bin/express/delivery/open_msg/get_delivery_list";
                listed = self.call_shipping(path, &json!({}), now_ms).await?.json::<DeliveryList>()?.delivery_list;
            }
            let id = common.or_else(|| listed_id(&listed, carrier));
            let id = id.ok_or_else(|| needs_staff(&format!("WeChat does not know the carrier {carrier}")))?;
            let mut item =
                json!({"tracking_no": number.as_str(), "express_company": id, "item_desc": description(goods)});
            if id == "SF" {
                let contact = masked(&manifest.phone);
                let contact = contact.ok_or_else(|| needs_staff("SF Express needs the recipient's phone number"))?;
                item["contact"] = json!({"receiver_contact": contact});
            }
            list.push(item);
        }
        Ok(list)
    }

    async fn call_shipping(&self, path: &str, body: &Value, now_ms: i64) -> Result<ProviderResponse, SendFailure> {
        let (response, reply) = self.post(path, body, now_ms).await?;
        match reply.errcode {
            0 | UNCHANGED => Ok(response),
            // WeChat learns of a payment some time after the shop does.
            10_060_001 => Err(SendFailure::Temporary(format!("WeChat does not know the payment: {reply}").into())),
            code if [-1, 45_009, 10_060_012, 10_060_019].contains(&code) || Self::STALE_TOKEN.contains(&code) => {
                Err(SendFailure::Outage(format!("WeChat accepts no shipments: {reply}").into()))
            }
            _ => Err(SendFailure::Final(format!("WeChat has refused the shipment: {reply}").into())),
        }
    }
}

impl RecordedShipping {
    fn has_all(&self, list: &[Value]) -> bool {
        let parcels = self.shipping_list.iter();
        let known: BTreeSet<_> = parcels.map(|one| (Some(&*one.express_company), Some(&*one.tracking_no))).collect();
        list.iter().all(|item| known.contains(&(item["express_company"].as_str(), item["tracking_no"].as_str())))
    }
}

fn listed_id<'a>(listed: &'a [ListedCarrier], carrier: &CarrierCode) -> Option<&'a str> {
    let by_name = listed.iter().find(|one| carrier.has_name(&one.delivery_name));
    let found = by_name.or_else(|| listed.iter().find(|one| one.delivery_id.eq_ignore_ascii_case(carrier.as_str())));
    found.map(|one| one.delivery_id.as_str())
}

fn needs_staff(problem: &str) -> SendFailure {
    SendFailure::Final(format!("{problem}: correct the parcel, or report it in the mini program's console").into())
}

/// The length is counted in UTF-16, so that it also holds if an emoji counts twice.
fn description(goods: &[(String, u32)]) -> String {
    let text = goods.iter().map(|(name, quantity)| format!("{name}*{quantity}")).collect::<Vec<_>>().join(";");
    let mut length = 0;
    let fits = |letter: &char| {
        length += letter.len_utf16();
        length <= DESCRIPTION_CHARS_MAX
    };
    text.chars().take_while(fits).collect()
}

/// WeChat requires a mask that leaves the last four digits.
fn masked(phone: &str) -> Option<String> {
    let digits: String = phone.chars().filter(char::is_ascii_digit).collect();
    Some(format!("****{}", digits.get(digits.len().checked_sub(4)?..)?))
}
