//! A server that behaves like WeChat's management of a mini program's shipments. It also issues tickets for pages.

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};

use crate::{
    protocol::{Form, Request, Response, response, text},
    server::Server,
};

const OPENID: &str = "oBUYER";
/// The ticket in the example of WeChat's manual for the JS-SDK.
const TICKET: &str = "sM4AOVdWfPE4DxkXGEs8VMCPGGVi4C3VM0P37wVUCFvkVAy_90u5h9nbSlYy3-Sl-HhTdfl2fzFy1AOcHKP7qg";

pub struct FakeOrderShipping {
    server: Server,
    books: Arc<Mutex<ShippingBooks>>,
}

#[derive(Default)]
pub struct ShippingBooks {
    /// The accepted reports of each payment that WeChat knows, by its transaction id.
    pub trades: BTreeMap<String, Vec<Value>>,
    /// The declarations of presales, oldest first.
    pub presales: Vec<Value>,
    /// The requests to remind a buyer of the receipt, with those that were refused.
    pub reminders: Vec<Value>,
    /// The error code for the next report.
    pub next_error: Option<i64>,
    /// Whether the next report is processed, and then a proxy responds with 502.
    pub loses_response: bool,
    /// Increase it to let the token expire.
    pub token_serial: u32,
    pub issued_tickets: u32,
}

impl FakeOrderShipping {
    pub const APP_SECRET: &str = "0123456789abcdef0123456789abcdef";

    pub fn start() -> Self {
        let books = Arc::new(Mutex::new(ShippingBooks::default()));
        let shared = Arc::clone(&books);
        Self { server: Server::start(move |request| Some(shared.lock().respond(&request))), books }
    }

    pub fn url(&self) -> String {
        self.server.url.clone()
    }

    pub fn books(&self) -> MutexGuard<'_, ShippingBooks> {
        self.books.lock()
    }
}

impl ShippingBooks {
    fn respond(&mut self, request: &Request) -> Response {
        let body: Value = serde_json::from_str(request.body()).unwrap_or_default();
        let token = format!("token-{}", self.token_serial);
        let result = match request.uri().path() {
            "/cgi-bin/stable_token" if body["secret"] != FakeOrderShipping::APP_SECRET => Err(40_125),
            "/cgi-bin/stable_token" => Ok(json!({"access_token": token, "expires_in": 7_200})),
            _ if Form::of(request).get("access_token") != token => Err(42_001),
            "/cgi-bin/express/delivery/open_msg/get_delivery_list" => {
                let list = [("DHL", "DHL"), ("ANE", "安能物流"), ("YD", "韵达速递")];
                let list = list.map(|(id, name)| json!({"delivery_id": id, "delivery_name": name}));
                Ok(json!({"errcode": 0, "count": list.len(), "delivery_list": list}))
            }
            "/cgi-bin/ticket/getticket" if Form::of(request).get("type") == "jsapi" => {
                self.issued_tickets += 1;
                Ok(json!({"errcode": 0, "errmsg": "ok", "ticket": TICKET, "expires_in": 7_200}))
            }
            "/wxa/sec/order/get_order" => self.order(text(&body["transaction_id"])),
            "/wxa/sec/order/opspecialorder" => {
                self.presales.push(body);
                Ok(json!({"errcode": 0, "errmsg": "ok"}))
            }
            "/wxa/sec/order/notify_confirm_receive" => {
                let is_used = self.reminders.iter().any(|earlier| earlier["transaction_id"] == body["transaction_id"]);
                self.reminders.push(body);
                if is_used { Err(10_060_030) } else { Ok(json!({"errcode": 0, "errmsg": "ok"})) }
            }
            "/wxa/sec/order/upload_shipping_info" => {
                let result = self.upload(body);
                if std::mem::take(&mut self.loses_response) {
                    return response(502, "text/html", "<h1>502 Bad Gateway</h1>");
                }
                result
            }
            _ => return response(404, "text/plain", ""),
        };
        let body = result.unwrap_or_else(|code| json!({"errcode": code, "errmsg": "请求失败"}));
        response(200, "application/json", body.to_string())
    }

    fn order(&self, transaction_id: &str) -> Result<Value, i64> {
        let last = self.trades.get(transaction_id).ok_or(10_060_001_i64)?.last();
        let shipping = last.map_or(json!({"shipping_list": []}), |report| {
            json!({
                "delivery_mode": report["delivery_mode"],
                "logistics_type": report["logistics_type"],
                "finish_shipping": is_complete(report),
                "shipping_list": report["shipping_list"],
            })
        });
        let state = if last.is_some_and(is_complete) { 2 } else { 1 };
        Ok(json!({"errcode": 0, "order": {"openid": OPENID, "order_state": state, "shipping": shipping}}))
    }

    fn upload(&mut self, report: Value) -> Result<Value, i64> {
        if let Some(code) = self.next_error.take().or_else(|| fault(&report)) {
            return Err(code);
        }
        let earlier = self.trades.get_mut(text(&report["order_key"]["transaction_id"])).ok_or(10_060_001_i64)?;
        let is_equal = |last: &Value| {
            ["logistics_type", "is_all_delivered", "shipping_list"].iter().all(|field| last[field] == report[field])
        };
        match earlier.iter().filter(|report| is_complete(report)).count() {
            _ if earlier.last().is_some_and(is_equal) => return Err(10_060_023),
            0 => {}
            1 if is_complete(&report) => {}
            1 => return Err(10_060_002),
            _ => return Err(10_060_003),
        }
        earlier.push(report);
        Ok(json!({"errcode": 0, "errmsg": "ok"}))
    }
}

fn is_complete(report: &Value) -> bool {
    report["delivery_mode"] == 1 || report["is_all_delivered"] == true
}

/// Returns the code of the first rule that a report breaks.
fn fault(report: &Value) -> Option<i64> {
    let list = report["shipping_list"].as_array().map_or(&[][..], Vec::as_slice);
    let (is_express, is_split) = (report["logistics_type"] == 1, report["delivery_mode"] == 2);
    let lacks = |field: &str| list.iter().any(|parcel| text(&parcel[field]).is_empty());
    let lacks_mask = |parcel: &Value| parcel["express_company"] == "SF" && !parcel["contact"].to_string().contains('*');
    let rules = [
        (report["order_key"]["order_number_type"] != 2, 268_485_194),
        (!(1..=4).contains(&report["logistics_type"].as_i64().unwrap_or(0)), 10_060_005),
        (!is_split && report["delivery_mode"] != 1, 268_485_224),
        (is_split && !is_express, 10_060_006),
        (is_split && !report["is_all_delivered"].is_boolean(), 10_060_007),
        (!is_split && list.len() != 1, 268_485_228),
        (list.len() > 15, 10_060_024),
        (lacks("item_desc"), 10_060_008),
        (list.iter().any(|parcel| text(&parcel["item_desc"]).chars().count() > 120), 10_060_009),
        (is_express && lacks("tracking_no"), 268_485_226),
        (is_express && lacks("express_company"), 268_485_227),
        (list.iter().any(lacks_mask), 10_060_014),
        (text(&report["upload_time"]).parse::<Timestamp>().is_err(), 268_485_216),
        (report["payer"]["openid"] != OPENID, 10_060_031),
    ];
    rules.into_iter().find(|(is_broken, _)| *is_broken).map(|(_, code)| code)
}
