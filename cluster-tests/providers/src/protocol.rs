//! The part of a server that differs between providers, and the messages that it exchanges.

use std::collections::BTreeMap;

use http::header::CONTENT_TYPE;
use serde_json::Value;

use crate::{
    faults::Forgery,
    records::{Records, Trade, TradeRefund},
};

pub type Request = http::Request<String>;
pub type Response = http::Response<Vec<u8>>;

pub trait Protocol: Sync {
    /// Returns the values that a merchant enters in the shop, by the name of their field.
    fn keys(&self) -> Vec<(&'static str, String)>;
    fn respond(&self, records: &mut Records, request: &Request) -> Response;
    fn payment_callback(&self, records: &Records, trade: &Trade, forgery: Option<Forgery>) -> Callback;
    fn refund_callback(&self, records: &Records, refund: &TradeRefund) -> Option<Callback>;
    fn day_file(&self, records: &Records, date: &str) -> Vec<u8>;
}

/// A request that a provider would post to the shop.
#[derive(Clone, Debug)]
pub struct Callback {
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl Callback {
    pub(crate) fn new(content_type: &str, mut headers: Vec<(&str, String)>, body: String) -> Callback {
        headers.push(("content-type", content_type.to_owned()));
        Callback {
            headers: headers.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
            body: body.into(),
        }
    }
}

/// The parameters of a query or form.
#[derive(Default)]
pub struct Form(pub BTreeMap<String, String>);

impl Form {
    pub fn of(request: &Request) -> Form {
        let parts = [request.uri().query().unwrap_or_default(), request.body()];
        Form(parts.iter().flat_map(|part| form_urlencoded::parse(part.as_bytes()).into_owned()).collect())
    }

    /// Returns an empty text for a missing parameter.
    pub fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.0.insert(name.to_owned(), value.into());
    }
}

pub fn header<'a>(request: &'a Request, name: &str) -> &'a str {
    request.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn response(status: u16, content_type: &str, body: impl Into<Vec<u8>>) -> Response {
    http::Response::builder()
        .status(status)
        .header(CONTENT_TYPE, content_type)
        .body(body.into())
        .expect("a valid status")
}
