//! Waybills of JD Logistics and of Cainiao, through Kuaidi100 (电子面单 V2).
//!
//! With `reorder: false`, an order that is repeated within 48 hours returns the first waybill.

use agora_domain::{
    Currency, ErrorText,
    address::Address,
    fulfilment::{
        CarrierCode, CarrierResult, CarrierService, ReplacedWaybill, TrackingEvent, WaybillContract, WaybillIssuer,
    },
};
use reqwest::Url;
use serde_json::{Value, json};

use super::{
    interface::{CarrierClient, TrackedParcel, WaybillRequest},
    kuaidi100::{Kuaidi100, company, signature},
    sf_contact::{domestic_phone, place_text, with_company},
};
use crate::{
    exchange::{Declined, Exchanged, RESPONSE_BYTES_MAX, post_form, send, unexpected_response},
    keys::{KeyField, KeyReader},
    provider::{ProviderCall, ProviderError, ProviderUrls},
};

/// The fields of the keys that are passed on to the carrier, with their names at Kuaidi100.
const PARTNER_FIELDS: [(&str, &str); 4] = [
    ("partner_id", "partnerId"),
    ("partner_key", "partnerKey"),
    ("partner_secret", "partnerSecret"),
    ("express_type", "expType"),
];

pub struct KuaidiWaybills {
    service: CarrierService,
    account: Kuaidi100,
    secret: String,
    /// The parameters that identify the merchant at the carrier.
    partner: Vec<(&'static str, String)>,
    contracts: Vec<WaybillContract>,
}

impl KuaidiWaybills {
    pub const JD_FIELDS: &[KeyField] = &[
        KeyField::public("customer"),
        KeyField::secret("key"),
        KeyField::secret("secret"),
        KeyField::public("partner_id"),
        KeyField::secret("partner_key").optional(),
        KeyField::secret("partner_secret").optional(),
        KeyField::public("express_type").optional(),
        KeyField::public("label_template"),
    ];
    pub const CAINIAO_FIELDS: &[KeyField] = &[
        KeyField::public("customer"),
        KeyField::secret("key"),
        KeyField::secret("secret"),
        KeyField::public("partner_id"),
        KeyField::secret("partner_key"),
        KeyField::public("carriers"),
    ];

    pub fn read(service: CarrierService, reader: &mut KeyReader<'_>, urls: ProviderUrls) -> Option<Self> {
        let account = Kuaidi100::read(reader, urls);
        let secret = reader.word("secret");
        let given = PARTNER_FIELDS.iter().filter_map(|(field, name)| Some((*name, reader.text(field)?.to_owned())));
        let mut partner = Vec::from_iter(given);

        let contracts = if service == CarrierService::Cainiao {
            partner.push(("net", "cainiao".into()));
            let expected = ErrorText::new("expected one line for each carrier, such as: {example}")
                .with("example", "zto TEMPLATE, or: zto TEMPLATE BRANCH,NUMBER");
            reader.parse("carriers", expected, WaybillContract::parse_all)?
        } else {
            WaybillContract::parse_all(&format!("jd {}", reader.word("label_template")?))?
        };
        Some(Self { service, account: account?, secret: secret?, partner, contracts })
    }

    /// Returns the `data` of the response.
    async fn call(&self, method: &str, param: Value, now_ms: i64) -> Exchanged<Value> {
        let Kuaidi100 { client, urls, key, .. } = &self.account;
        let param = param.to_string();
        let time = now_ms.to_string();
        let sign = signature(&[&param, &time, key, &self.secret]);
        let form = [("method", method), ("key", key), ("t", &time), ("sign", &sign), ("param", &param)];
        let response: Value = post_form(client, urls.of("/label/order").replace("//poll.", "//api."), &form).await?;

        // A waybill counts under any code, because it is paid for.
        if response["code"] == 200 || !text(&response["data"]["kuaidinum"]).is_empty() {
            return Ok(Ok(response["data"].clone()));
        }

        let declined = Declined { code: response["code"].to_string(), message: text(&response["message"]).into() };
        match response["code"].as_i64() {
            None | Some(-1) => Err(ProviderError::Unavailable(declined.to_string())),
            Some(30002..=30004) => Err(ProviderError::Keys(format!(
                "check key, secret and the balance of waybills at Kuaidi100: {declined}"
            ))),
            _ => Ok(Err(declined)),
        }
    }

    /// Adds the carrier and the merchant's account there, and removes empty parameters.
    fn for_carrier(&self, carrier: &CarrierCode, mut param: Value) -> Value {
        param["kuaidicom"] = company(carrier).into();
        if let Value::Object(fields) = &mut param {
            fields.extend(self.partner.iter().map(|(name, value)| ((*name).to_owned(), json!(value))));
            fields.retain(|_, value| !value.is_null() && value.as_str() != Some(""));
        }
        param
    }

    fn order(&self, request: &WaybillRequest) -> Result<Value, &'static str> {
        let contract = self.contracts.iter().find(|contract| contract.carrier == request.carrier);
        let contract = contract.ok_or("the account no longer lists this carrier: add it and order the label again")?;
        if request.recipient.country != "CN" {
            return Err("waybills are issued only within China: book the parcel by hand and enter its number");
        }
        if request.cash_on_delivery.is_some_and(|amount| amount.currency != Currency::CNY) {
            return Err("cash on delivery needs an order in CNY");
        }

        let order = json!({
            "orderId": request.shipment_id,
            "reorder": false,
            "printType": "IMAGE",
            "tempId": contract.template,
            "tbNet": contract.branch,
            "sendMan": contact(&request.sender),
            "recMan": contact(&request.recipient),
            "cargo": request.goods.first().map(|(name, _)| format!("{name:.20}")),
            // The number of boxes.
            "count": 1,
            "weight": (request.weight_g > 0).then_some(request.weight_g as f64 / 1_000.0),
            "payType": "SHIPPER",
            "collection": request.cash_on_delivery.map(|amount| amount.minor as f64 / 100.0),
            "needDesensitization": true,
        });
        Ok(self.for_carrier(&request.carrier, order))
    }

    /// Returns a link if it leads to Kuaidi100, which states its own with `http://`.
    fn own_link(&self, link: &str) -> Option<Url> {
        let mut url = Url::parse(link).ok()?;
        if url.domain().is_some_and(|host| host.ends_with(".kuaidi100.com")) {
            url.set_scheme("https").ok()?;
            return Some(url);
        }
        (Url::parse(&self.account.urls.base_url).ok()?.origin() == url.origin()).then_some(url)
    }
}

impl CarrierClient for KuaidiWaybills {
    fn order_waybill<'a>(&'a self, request: &'a WaybillRequest, now_ms: i64) -> ProviderCall<'a, CarrierResult> {
        Box::pin(async move {
            let order = self.order(request).map_err(|reason| ProviderError::Refused(reason.into()))?;
            let issued = self.call("order", order, now_ms).await??;

            let order_ref = format!("{:.100}", text(&issued["kdComOrderNum"]));
            Ok(CarrierResult::LinkedWaybill {
                tracking_no: text(&issued["kuaidinum"]).parse().map_err(|_| unexpected_response())?,
                routing_code: text(&issued["bulkpen"]).into(),
                issuer: Box::new(WaybillIssuer { service: self.service, carrier: request.carrier.clone(), order_ref }),
                label_url: format!("{:.1000}", text(&issued["label"])),
            })
        })
    }

    fn cancel_waybill<'a>(&'a self, _: &'a str, waybill: &'a ReplacedWaybill, now_ms: i64) -> ProviderCall<'a, ()> {
        Box::pin(async move {
            let issuer = waybill
                .ordered_from
                .as_ref()
                .ok_or_else(|| ProviderError::Refused("another service has issued it".into()))?;
            let param = json!({"kuaidinum": waybill.tracking_no, "orderId": issuer.order_ref, "reason": "面单作废"});

            match self.call("cancel", self.for_carrier(&issuer.carrier, param), now_ms).await? {
                // All errors of carriers have one code, so only the text shows that it is cancelled already.
                Err(declined) if !declined.message.contains("已取消") => Err(declined.into()),
                _ => Ok(()),
            }
        })
    }

    fn linked_label<'a>(&'a self, link: &'a str) -> ProviderCall<'a, Vec<u8>> {
        Box::pin(async move {
            let foreign = || ProviderError::Refused(format!("the label is not at Kuaidi100: open {link:?} yourself"));
            let url = self.own_link(link).ok_or_else(foreign)?;

            let response = send(self.account.client.get(url), RESPONSE_BYTES_MAX).await?;
            if !response.status.is_success() {
                return Err(ProviderError::Refused(format!(
                    "Kuaidi100 no longer has the label: HTTP {}",
                    response.status
                )));
            }
            Ok(response.body)
        })
    }

    fn query<'a>(&'a self, parcel: TrackedParcel<'a>, now_ms: i64) -> ProviderCall<'a, Vec<TrackingEvent>> {
        self.account.query(parcel, now_ms)
    }

    fn check_keys(&self, now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async move {
            self.account.check_keys(now_ms).await?;
            self.call("printOld", json!({"taskId": "KEYCHECK"}), now_ms).await.map(drop)
        })
    }
}

fn contact(address: &Address) -> Value {
    let phone = domestic_phone(&address.phone);
    let kind = if phone.starts_with('1') { "mobile" } else { "tel" };
    with_company(json!({"name": address.name, kind: phone, "printAddr": place_text(address)}), address)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
