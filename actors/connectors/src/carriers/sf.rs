//! SF Express: waybills and labels for parcels within China, and queries for their routes.
//!
//! Its callbacks are not used, because their usual form has no signature.

use std::sync::atomic::AtomicUsize;

use agora_domain::{
    Currency,
    fulfilment::{CarrierResult, ReplacedWaybill, TrackingEvent, TrackingNo, TrackingStatus},
    time::Timestamp,
};
use reqwest::Url;
use serde_json::{Value, json};

use super::{
    interface::{CarrierClient, TrackedParcel, WaybillRequest},
    sf_contact::contact,
    sf_gateway::{NO_PERMISSION, SfGateway, declined, gateway_error},
};
use crate::{
    exchange::{Declined, Exchanged, send, unexpected_response},
    formats::parse_china_time,
    keys::{KeyField, KeyReader},
    provider::{ProviderCall, ProviderError, ProviderUrls},
};

pub const SF_URL: &str = "https://bspgw.sf-express.com";
const STANDARD_EXPRESS: u16 = 2;
const DUPLICATE_ORDER: &str = "8016";
const CANCELLED_ALREADY: [&str; 2] = ["8037", "8253"];
const SYSTEM_ERROR: &str = "S0003";
const PRINT_SERVICE: &str = "COM_RECE_CLOUD_PRINT_WAYBILLS";
const LABELS_BYTES_MAX: usize = 16 << 20;
/// The route code for a parcel that is forwarded to another address of the recipient.
const FORWARDED: &str = "99";

pub struct SfExpress {
    gateway: SfGateway,
    /// The account that pays the freight and receives collected cash.
    monthly_card: Option<String>,
    express_type: u16,
    label_template: String,
}

impl SfExpress {
    pub const FIELDS: &[KeyField] = &[
        KeyField::public("partner_id"),
        KeyField::secret("check_word"),
        KeyField::secret("monthly_card").optional(),
        KeyField::public("express_type").optional(),
        KeyField::public("label_template").optional(),
    ];

    pub fn read(reader: &mut KeyReader<'_>, urls: ProviderUrls) -> Option<Self> {
        let (partner_id, check_word) = (reader.word("partner_id"), reader.word("check_word"));
        let express_type =
            reader.parse("express_type", "expected the number of a product, such as 2", |text| text.parse().ok());
        let (monthly_card, template) = (reader.digits("monthly_card"), reader.prefixed("label_template", &["fm_"]));
        let (partner_id, check_word, url) = (partner_id?, check_word?, urls.of("/std/service"));
        Some(Self {
            monthly_card,
            express_type: express_type.unwrap_or(STANDARD_EXPRESS),
            label_template: template.unwrap_or_else(|| format!("fm_150_standard_{partner_id}")),
            gateway: SfGateway { client: urls.client.get(), url, partner_id, check_word, method: AtomicUsize::new(0) },
        })
    }

    /// Calls a service for orders or routes, and returns its `msgData`.
    async fn call(&self, service: &str, mut data: Value, now_ms: i64) -> Exchanged<Value> {
        data["language"] = "zh-CN".into();
        let inner =
            self.gateway.call(service, &data, now_ms).await?.map_err(|refusal| gateway_error(service, &refusal))?;
        if is_success(&inner) {
            return Ok(Ok(inner["msgData"].clone()));
        }
        let refusal = declined(&inner["errorCode"], &inner["errorMsg"]);
        if refusal.code == SYSTEM_ERROR {
            Err(ProviderError::Unavailable(refusal.to_string()))
        } else {
            Ok(Err(refusal))
        }
    }

    /// Downloads a file of the print service, but from no other host than those of SF Express.
    async fn download(&self, file: &Value) -> Result<Vec<u8>, ProviderError> {
        let is_own = |url: &Url| {
            let is_sf = url.scheme() == "https" && url.domain().is_some_and(|host| host.ends_with(".sf-express.com"));
            is_sf || Url::parse(&self.gateway.url).is_ok_and(|gateway| gateway.origin() == url.origin())
        };
        let url = Url::parse(text(&file["url"])).ok().filter(is_own).ok_or_else(unexpected_response)?;
        let request = self.gateway.client.get(url).header("x-auth-token", text(&file["token"]));
        let response = send(request, LABELS_BYTES_MAX).await?;
        if !response.status.is_success() || !response.body.starts_with(b"%PDF-") {
            return Err(ProviderError::Refused(format!("the labels are no PDF: HTTP {}", response.status)));
        }
        Ok(response.body)
    }

    async fn routes(&self, number: &str, phone_end: &str, now_ms: i64) -> Exchanged<Value> {
        let data = json!({"trackingType": 1, "methodType": 1, "trackingNumber": [number], "checkPhoneNo": phone_end});
        self.call("EXP_RECE_SEARCH_ROUTES", data, now_ms).await
    }

    fn order(&self, request: &WaybillRequest) -> Result<Value, &'static str> {
        if request.recipient.country != "CN" {
            return Err("waybills are issued only within China: book the parcel at SF Express and enter its number");
        }
        let goods = request.goods.iter().map(|(name, count)| json!({"name": format!("{name:.40}"), "count": count}));
        let mut order = json!({
            "orderId": request.shipment_id,
            "contactInfoList": [contact(1, &request.sender), contact(2, &request.recipient)],
            "cargoDetails": goods.collect::<Value>(),
            "expressTypeId": self.express_type,
            "monthlyCard": self.monthly_card,
            // The sender pays.
            "payMethod": 1,
            "isReturnRoutelabel": 1,
            // The number begins with SF and has 15 characters.
            "isUnifiedWaybillNo": 1,
        });
        if let Some(amount) = request.cash_on_delivery {
            let card = self.monthly_card.as_ref().filter(|_| amount.currency == Currency::CNY);
            let card = card.ok_or("cash on delivery needs an order in CNY and the monthly_card of the account")?;
            order["serviceList"] = json!([{"name": "COD", "value": amount.major().to_string(), "value1": card}]);
        }
        Ok(order)
    }
}

impl CarrierClient for SfExpress {
    fn order_waybill<'a>(&'a self, request: &'a WaybillRequest, now_ms: i64) -> ProviderCall<'a, CarrierResult> {
        Box::pin(async move {
            let order = self.order(request).map_err(|reason| ProviderError::Refused(reason.into()))?;
            let issued = match self.call("EXP_RECE_CREATE_ORDER", order, now_ms).await? {
                Err(refusal) if refusal.code == DUPLICATE_ORDER => {
                    let search = json!({"orderId": request.shipment_id, "searchType": "1"});
                    self.call("EXP_RECE_SEARCH_ORDER_RESP", search, now_ms).await??
                }
                result => result.map_err(|refusal| order_error(&refusal))?,
            };
            // 3 means that SF Express does not serve the address.
            let is_served = issued["filterResult"] != 3 && issued["filterResult"] != "3";
            let number = text(&issued["waybillNoInfoList"][0]["waybillNo"]).parse().ok().filter(|_| is_served);
            let refusal = || ProviderError::Refused("SF Express has issued no waybill for these addresses".into());
            Ok(CarrierResult::Waybill {
                tracking_no: number.ok_or_else(refusal)?,
                routing_code: text(&issued["routeLabelInfo"][0]["routeLabelData"]["destRouteLabel"]).to_owned(),
            })
        })
    }

    fn cancel_waybill<'a>(&'a self, shipment_id: &'a str, _: &'a ReplacedWaybill, now_ms: i64) -> ProviderCall<'a, ()> {
        Box::pin(async move {
            // The type 2 cancels, and the status 2 is a success.
            match self.call("EXP_RECE_UPDATE_ORDER", json!({"orderId": shipment_id, "dealType": 2}), now_ms).await? {
                Ok(result) if result["resStatus"] == 2 || result["resStatus"] == "2" => Ok(()),
                Ok(_) => Err(ProviderError::Refused("the order does not match its waybill".into())),
                Err(refusal) if CANCELLED_ALREADY.contains(&refusal.code.as_str()) => Ok(()),
                Err(refusal) => Err(ProviderError::Refused(refusal.to_string())),
            }
        })
    }

    fn labels<'a>(&'a self, waybills: &'a [TrackingNo], now_ms: i64) -> ProviderCall<'a, Option<Vec<u8>>> {
        Box::pin(async move {
            let request = json!({
                "templateCode": self.label_template,
                "version": "2.0",
                "fileType": "pdf",
                "sync": true,
                "documents": waybills.iter().map(|number| json!({"masterWaybillNo": number})).collect::<Value>(),
                "extJson": {"mergePdf": true, "mergeType": "all"},
            });
            let printed = match self.gateway.call(PRINT_SERVICE, &request, now_ms).await? {
                Err(refusal) if refusal.code == NO_PERMISSION => return Ok(None),
                result => result.map_err(|refusal| gateway_error(PRINT_SERVICE, &refusal))?,
            };
            if !is_success(&printed) {
                let (template, reason) = (&self.label_template, text(&printed["errorMessage"]));
                return Err(ProviderError::Refused(format!("SF Express cannot print with {template}: {reason:.200}")));
            }
            match printed["obj"]["files"].as_array().map(Vec::as_slice) {
                Some([file]) => self.download(file).await.map(Some),
                _ => Err(unexpected_response()),
            }
        })
    }

    fn query<'a>(&'a self, parcel: TrackedParcel<'a>, now_ms: i64) -> ProviderCall<'a, Vec<TrackingEvent>> {
        Box::pin(async move {
            let number = parcel.tracking_no.as_str();
            let found = self.routes(number, &parcel.phone_end(), now_ms).await??;
            let own = items(&found["routeResps"]).find(|waybill| waybill["mailNo"] == number);
            Ok(own.map(|waybill| events(&waybill["routes"])).unwrap_or_default())
        })
    }

    fn check_keys(&self, now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async move { self.routes("SF0000000000000", "0000", now_ms).await.map(drop) })
    }
}

fn is_success(response: &Value) -> bool {
    response["success"] == true || response["success"] == "true"
}

/// Returns the error for a refused order, with what staff can do about it.
fn order_error(refusal: &Declined) -> ProviderError {
    let advice = match refusal.code.as_str() {
        "6126" | "8114" | "8119" => "check monthly_card, and bind it to the application at SF Express: ",
        "8196" => "check the phone numbers of the recipient and of the location: ",
        "8057" | "8179" | "20036" => "set express_type to a product of your contract: ",
        _ => "",
    };
    ProviderError::Refused(format!("{advice}{refusal}"))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Two codes depend on those before: 648 is a return unless the parcel is forwarded, and after a
/// return it is the sender who signs.
fn events(routes: &Value) -> Vec<TrackingEvent> {
    let timed = |route| Some((Timestamp::from_ms(parse_china_time(text(Value::get(route, "acceptTime")?))?)?, route));
    let mut routes: Vec<_> = items(routes).filter_map(timed).collect();
    routes.sort_by_key(|(at, _)| *at);
    let (mut events, mut is_forwarded, mut is_returning) = (Vec::new(), false, false);
    for (at, route) in routes {
        let code = text(route.get("opCode").unwrap_or(&route["opcode"]));
        let status = match code {
            "647" => TrackingStatus::Created,
            "43" | "50" | "51" | "54" | "129" | "655" => TrackingStatus::PickedUp,
            "14" | "15" | "16" | "17" | "604" | "606" | "612" | "613" | "614" | "619" | "620" | "623" => {
                TrackingStatus::Customs
            }
            // 125 and 678 are parcels that wait in a locker or at a station.
            "44" | "125" | "204" | "678" => TrackingStatus::OutForDelivery,
            // Customs have detained the parcel with 18, and quarantine with 621.
            "18" | "33" | "70" | "621" | "934" => TrackingStatus::Exception,
            // 128 is the pickup from a locker; 658, 679 and 935 are deliveries by partners.
            "80" | "128" | "658" | "679" | "935" => match is_returning {
                true => TrackingStatus::Returned,
                false => TrackingStatus::Delivered,
            },
            "631" => TrackingStatus::Returning,
            "648" if !is_forwarded => TrackingStatus::Returning,
            // Closes the waybill, whatever has happened to the parcel.
            "8000" => continue,
            _ => TrackingStatus::InTransit,
        };
        is_forwarded |= code == FORWARDED;
        is_returning |= status == TrackingStatus::Returning;
        events.push(TrackingEvent::new(at, status, code, text(&route["remark"]), text(&route["acceptAddress"])));
    }
    events
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_after_a_return_is_no_delivery() {
        for (first, expected) in [("70", TrackingStatus::Returned), (FORWARDED, TrackingStatus::Delivered)] {
            let routes = [(4, "8000"), (3, "80"), (1, first), (2, "648")]
                .map(|(day, code)| json!({"acceptTime": format!("2026-01-0{day} 08:00:00"), "opCode": code}));
            assert_eq!(events(&json!(routes)).pop().unwrap().status, expected);
        }
    }
}
