//! The handle with which a test plays the buyer and makes a provider fail.

use std::{collections::BTreeMap, sync::Arc};

use jiff::{Timestamp, tz::Offset};
use parking_lot::Mutex;
use serde_json::json;

use crate::{
    alipay::{self, Alipay},
    faults::{Forgery, Outage, Quirk, RefundMode},
    keys::{MERCHANT, PLATFORM},
    paypal::{self, Paypal},
    protocol::{Callback, Form, Protocol, Request, Response, response},
    records::{CHINA, DASHBOARD, Records, Trade, TradeStatus, TransferBill, local_time},
    server::Server,
    stripe::{self, Stripe},
    unionpay::{self, Unionpay},
    wechat::{MERCHANT_ID, MERCHANT_SERIAL, PLATFORM_SERIAL, Wechat, transfer_callback},
};

/// Time for which the QR codes of WeChat Pay and Alipay can be scanned, in seconds.
const CODE_LIFETIME_S: i64 = 2 * 3_600;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Brand {
    Wechat,
    Alipay,
    Stripe,
    Paypal,
    Unionpay,
}

impl Brand {
    pub const ALL: [Brand; 5] = [Brand::Wechat, Brand::Alipay, Brand::Stripe, Brand::Paypal, Brand::Unionpay];
    /// Those whose callbacks or queries show a refund in the dashboard. UnionPay has it only in its file.
    pub const REPORTING_REFUNDS: [Brand; 4] = [Brand::Wechat, Brand::Alipay, Brand::Stripe, Brand::Paypal];

    pub fn name(self) -> &'static str {
        match self {
            Brand::Wechat => "wechat",
            Brand::Alipay => "alipay",
            Brand::Stripe => "stripe",
            Brand::Paypal => "paypal",
            Brand::Unionpay => "unionpay",
        }
    }

    pub fn is_chinese(self) -> bool {
        matches!(self, Brand::Wechat | Brand::Alipay | Brand::Unionpay)
    }

    /// Returns a scene in which the provider knows a payment as soon as it is created.
    pub fn scene(self) -> &'static str {
        match self {
            Brand::Wechat | Brand::Alipay => "NATIVE",
            Brand::Stripe => "CARD",
            Brand::Paypal => "PAGE",
            Brand::Unionpay => "APP",
        }
    }

    fn protocol(self) -> &'static dyn Protocol {
        match self {
            Brand::Wechat => &Wechat,
            Brand::Alipay => &Alipay,
            Brand::Stripe => &Stripe,
            Brand::Paypal => &Paypal,
            Brand::Unionpay => &Unionpay,
        }
    }
}

/// A running provider with one merchant. Methods panic if a test names an unknown trade or refund.
pub struct FakeProvider {
    brand: Brand,
    records: Arc<Mutex<Records>>,
    server: Server,
}

impl FakeProvider {
    pub fn start(brand: Brand) -> FakeProvider {
        let records = Arc::<Mutex<Records>>::default();
        let shared = records.clone();
        let server = Server::start(move |request| respond(brand, &mut shared.lock(), &request));
        records.lock().url = server.url.clone();
        FakeProvider { brand, records, server }
    }

    pub fn url(&self) -> String {
        self.server.url.clone()
    }

    /// Returns the merchant's ids and keys by the name of their field in the shop.
    pub fn keys(&self) -> BTreeMap<String, String> {
        self.keys_with([])
    }

    /// Returns Alipay's keys for [`Quirk::Certificates`].
    pub fn certificate_keys(&self) -> BTreeMap<String, String> {
        let root = PLATFORM.certificate("Root", 300, 2099);
        self.keys_with([
            ("app_certificate", MERCHANT.certificate("App", 100, 2099)),
            ("alipay_public_key", PLATFORM.certificate("Alipay", 200, 2099) + &root),
            ("alipay_root_certificate", root),
        ])
    }

    /// Returns keys of WeChat Pay whose certificates have expired.
    pub fn expired_keys(&self) -> BTreeMap<String, String> {
        self.keys_with([
            ("merchant_certificate", MERCHANT.certificate(MERCHANT_ID, MERCHANT_SERIAL, 2020)),
            ("platform_certificates", PLATFORM.certificate("platform", PLATFORM_SERIAL, 2020)),
        ])
    }

    /// Returns well-formed keys that do not belong together.
    pub fn mismatched_keys(&self) -> BTreeMap<String, String> {
        self.keys_with([match self.brand {
            Brand::Wechat | Brand::Unionpay => ("merchant_private_key", PLATFORM.private_pem()),
            Brand::Alipay => ("alipay_public_key", MERCHANT.public_pem()),
            Brand::Stripe => ("publishable_key", "pk_live_fake".into()),
            Brand::Paypal => ("client_secret", paypal::CLIENT_ID.into()),
        }])
    }

    fn keys_with(&self, changes: impl IntoIterator<Item = (&'static str, String)>) -> BTreeMap<String, String> {
        self.brand.protocol().keys().into_iter().chain(changes).map(|(name, value)| (name.into(), value)).collect()
    }

    /// Sets the provider's clock, which continues from there.
    pub fn set_clock(&self, now_ms: i64) {
        self.records.lock().clock_offset_ms = now_ms - Timestamp::now().as_millisecond();
    }

    pub fn set_outage(&self, outage: Option<Outage>) {
        self.records.lock().outage = outage;
    }

    /// Lets only the lists of disputes and refunds fail, with `ErrorPage` or `Silence`.
    pub fn set_search_outage(&self, outage: Option<Outage>) {
        self.records.lock().search_outage = outage;
    }

    /// Sets the webhook as a merchant does in the dashboard. Until then, Stripe's key may not list any.
    pub fn set_webhook(&self, url: &str, events: &[&str]) {
        let mut records = self.records.lock();
        records.webhook_url = Some(url.to_owned());
        records.webhook_events = events.iter().map(|name| (*name).to_owned()).collect();
    }

    pub fn webhook_events(&self) -> Vec<String> {
        self.records.lock().webhook_events.clone()
    }

    pub fn add_quirk(&self, quirk: Quirk) {
        self.records.lock().quirks.push(quirk);
    }

    pub fn remove_quirk(&self, quirk: Quirk) {
        self.records.lock().quirks.retain(|other| *other != quirk);
    }

    /// Lets WeChat Pay answer the next request for a transfer with an error, such as 500 `SYSTEM_ERROR`.
    pub fn refuse_next_transfer(&self, status: u16, code: &'static str) {
        self.records.lock().next_transfer_error = Some((status, code));
    }

    /// Plays the payee of a transfer, and returns the callback. With a reason, the transfer fails.
    pub fn confirm_transfer(&self, package: &str, fail_reason: Option<&'static str>) -> Callback {
        confirm_transfer(&mut self.records.lock(), package, fail_reason).expect("a transfer that awaits its payee")
    }

    /// Returns the subscribe messages that Alipay has accepted.
    pub fn messages(&self) -> Vec<serde_json::Value> {
        self.records.lock().messages.clone()
    }

    pub fn transfers(&self) -> Vec<TransferBill> {
        self.records.lock().transfers.values().cloned().collect()
    }

    /// Pays a trade by its QR code, unless that has expired.
    pub fn scan(&self, code_url: &str) -> Option<Callback> {
        let mut records = self.records.lock();
        let trade = records.trades.values().find(|trade| code_url.ends_with(&trade.pay_no))?.clone();
        (records.now_s() < trade.opened_s + CODE_LIFETIME_S).then(|| pay(self.brand, &mut records, &trade.pay_no))?
    }

    pub fn set_refunds(&self, mode: RefundMode) {
        self.records.lock().refund_mode = mode;
    }

    /// Opens a payment link or an app's order string. Only then do Alipay and UnionPay learn of the trade; the
    /// other providers know it already.
    pub fn visit(&self, link: &str) {
        if self.brand == Brand::Unionpay {
            unionpay::visit(&mut self.records.lock(), link);
        }
        if self.brand == Brand::Alipay {
            let query = link.split_once('?').map_or(link, |(_, query)| query);
            alipay::route(&mut self.records.lock(), &Form::of(&Request::new(query.into()))).expect("a valid link");
        }
    }

    /// Pays a trade and returns its callback. For a paid trade, it signs the callback again.
    pub fn pay(&self, pay_no: &str) -> Callback {
        self.try_pay(pay_no).expect("a trade that can be paid")
    }

    /// Plays the buyer at PayPal, which moves no money. [`Self::pay`] also plays the shop's capture.
    pub fn approve(&self, pay_no: &str) -> Callback {
        approve(&mut self.records.lock(), pay_no).expect("a known trade")
    }

    /// Returns the genuine callback of another order at PayPal that has the number and the amount of a trade.
    pub fn pay_twin(&self, pay_no: &str) -> Callback {
        let records = self.records.lock();
        let twin = Trade { status: TradeStatus::Paid, transaction_id: "TWIN".into(), ..records.trades[pay_no].clone() };
        Paypal.payment_callback(&records, &twin, None)
    }

    /// Pays a trade, unless it is unknown or closed.
    pub fn try_pay(&self, pay_no: &str) -> Option<Callback> {
        pay(self.brand, &mut self.records.lock(), pay_no)
    }

    /// Collects another amount than the shop requested.
    pub fn pay_amount(&self, pay_no: &str, amount_minor: i64) -> Callback {
        self.records.lock().trades.get_mut(pay_no).expect("a known trade").amount_minor = amount_minor;
        self.pay(pay_no)
    }

    /// Returns a genuine callback from the time before the trade was paid.
    pub fn unpaid_callback(&self, pay_no: &str) -> Callback {
        let records = self.records.lock();
        let trade = Trade { status: TradeStatus::Open, is_debiting: false, ..records.trades[pay_no].clone() };
        self.brand.protocol().payment_callback(&records, &trade, None)
    }

    /// Returns a defective callback which claims that the trade is paid. The trade does not change.
    pub fn forged(&self, pay_no: &str, forgery: Forgery) -> Callback {
        let records = self.records.lock();
        let mut trade = Trade { status: TradeStatus::Paid, paid_s: records.now_s(), ..records.trades[pay_no].clone() };
        match forgery {
            Forgery::OtherAmount => trade.amount_minor += 1,
            Forgery::OtherCurrency => trade.currency = "HKD".into(),
            Forgery::UnknownPayment => trade.pay_no = "1".repeat(pay_no.len()),
            _ => {}
        }
        let mut callback = self.brand.protocol().payment_callback(&records, &trade, Some(forgery));
        if forgery == Forgery::FlippedByte {
            // A digit stays a digit, so the body is still well-formed.
            *callback.body.iter_mut().rfind(|byte| byte.is_ascii_digit()).expect("a digit") ^= 1;
        }
        callback
    }

    /// Returns whether the provider stops repeating a callback after this response.
    pub fn is_accepted(&self, status: u16, body: &[u8]) -> bool {
        match self.brand {
            Brand::Wechat => status == 200 || status == 204,
            Brand::Alipay => status == 200 && body == b"success",
            Brand::Unionpay => status == 200,
            Brand::Stripe | Brand::Paypal => (200..300).contains(&status),
        }
    }

    /// Finishes a refund and returns its callback. Alipay has one only for a partial success.
    pub fn finish_refund(&self, refund_no: &str, succeeds: bool) -> Option<Callback> {
        let mut records = self.records.lock();
        let refund = records.refunds.iter_mut().find(|refund| refund.refund_no == refund_no).expect("a known refund");
        refund.result = if succeeds { RefundMode::Succeed } else { RefundMode::Refuse };
        self.brand.protocol().refund_callback(&records, records.refund(refund_no)?)
    }

    /// Refunds as a merchant does in the dashboard. Returns a number for [`Self::finish_refund`], and
    /// the callback if the provider sends one.
    pub fn refund_in_dashboard(&self, pay_no: &str, amount_minor: i64) -> (String, Option<Callback>) {
        let mut records = self.records.lock();
        let refund_no = format!("{DASHBOARD}{}", records.refunds.len());
        let id_prefix = if self.brand == Brand::Stripe { "re_" } else { "5030" };
        let refund = records.add_refund(id_prefix, pay_no, &refund_no, amount_minor).expect("money that is left");
        (refund_no, self.brand.protocol().refund_callback(&records, &refund))
    }

    /// Refunds a trade at Stripe as another program would, with a `refund_no` in the metadata.
    pub fn refund_with_number(&self, pay_no: &str, refund_no: &str, amount_minor: i64) {
        self.records.lock().add_refund("re_", pay_no, refund_no, amount_minor).expect("money that is left");
    }

    /// Returns the event `charge.refunded` of a trade at Stripe.
    pub fn charge_refunded(&self, pay_no: &str) -> Callback {
        let records = self.records.lock();
        stripe::charge_refunded_event(&records, &records.trades[pay_no])
    }

    /// Gives the dispute of a trade a status of Stripe such as `needs_response`, and returns the event.
    pub fn dispute(&self, pay_no: &str, status: &str) -> Callback {
        let mut records = self.records.lock();
        let is_new = records.dispute(pay_no).is_none();
        let dispute = records.set_dispute(pay_no, status);
        if self.brand == Brand::Paypal {
            return paypal::dispute_event(&records, &dispute);
        }
        stripe::dispute_event(&records, &dispute, is_new)
    }

    /// Begins a direct debit at Stripe, or lets it fail. [`Self::pay`] completes it.
    pub fn set_debit(&self, pay_no: &str, is_debiting: bool) -> Callback {
        let mut records = self.records.lock();
        records.trades.get_mut(pay_no).expect("a known trade").is_debiting = is_debiting;
        self.brand.protocol().payment_callback(&records, &records.trades[pay_no], None)
    }

    /// Returns the money that the provider has for the merchant, before its fees.
    pub fn balance_minor(&self) -> i64 {
        self.records.lock().movements().map(|row| row.amount_minor).sum()
    }

    pub fn trade(&self, pay_no: &str) -> Option<Trade> {
        self.records.lock().trades.get(pay_no).cloned()
    }

    /// Returns the address for callbacks that came with the trade. Stripe takes none.
    pub fn notify_url(&self, pay_no: &str) -> Option<String> {
        self.trade(pay_no)?.notify_url
    }

    /// Returns the sum of a trade's refunds, including those in progress.
    pub fn refunded_minor(&self, pay_no: &str) -> i64 {
        self.records.lock().refunded_minor(pay_no)
    }

    /// Returns the number of API requests received.
    pub fn requests(&self) -> u64 {
        self.records.lock().requests
    }

    /// Returns the date in the time zone of the provider's daily files.
    pub fn today(&self) -> String {
        today(self.brand, &self.records.lock())
    }

    /// Returns the file of a day such as `2026-02-20`, even if the day is not over.
    pub fn day_file(&self, date: &str) -> Vec<u8> {
        self.brand.protocol().day_file(&self.records.lock(), date)
    }
}

fn today(brand: Brand, records: &Records) -> String {
    let zone = match brand {
        Brand::Wechat | Brand::Alipay => CHINA,
        Brand::Stripe | Brand::Paypal => Offset::UTC,
        Brand::Unionpay => unionpay::SETTLEMENT,
    };
    local_time(records.now_s(), zone)[..10].to_owned()
}

fn pay(brand: Brand, records: &mut Records, pay_no: &str) -> Option<Callback> {
    let now_s = records.now_s();
    let trade = records.trades.get_mut(pay_no).filter(|trade| trade.status != TradeStatus::Closed)?;
    if trade.status == TradeStatus::Open {
        (trade.status, trade.paid_s) = (TradeStatus::Paid, now_s);
    }
    Some(brand.protocol().payment_callback(records, &records.trades[pay_no], None))
}

fn approve(records: &mut Records, pay_no: &str) -> Option<Callback> {
    records.trades.get_mut(pay_no)?.is_approved = true;
    Some(Paypal.payment_callback(records, &records.trades[pay_no], None))
}

fn confirm_transfer(records: &mut Records, package: &str, fail_reason: Option<&'static str>) -> Option<Callback> {
    let mut open = records.transfers.values_mut().filter(|bill| bill.state == "WAIT_USER_CONFIRM");
    let bill = open.find(|bill| bill.package() == package)?;
    (bill.state, bill.fail_reason) = (if fail_reason.is_some() { "FAIL" } else { "SUCCESS" }, fail_reason);
    let number = bill.request["out_bill_no"].as_str().unwrap_or_default().to_owned();
    Some(transfer_callback(records, &number))
}

fn respond(brand: Brand, records: &mut Records, request: &Request) -> Option<Response> {
    if let Some(path) = request.uri().path().strip_prefix("/fake/") {
        return Some(respond_to_test(brand, records, path));
    }
    records.requests += 1;
    let error_page = response(502, "text/html", "<html><h1>502 Bad Gateway</h1></html>");
    let is_reversal = |part| matches!(part, "disputes" | "refunds");
    let is_search = request.method() == "GET" && request.uri().path().split('/').any(is_reversal);
    match records.outage.or(records.search_outage.filter(|_| is_search)) {
        Some(Outage::Silence) => None,
        Some(Outage::ErrorPage) => Some(error_page),
        Some(Outage::LostResponse) => {
            brand.protocol().respond(records, request);
            Some(error_page)
        }
        _ => Some(brand.protocol().respond(records, request)),
    }
}

fn respond_to_test(brand: Brand, records: &mut Records, path: &str) -> Response {
    if path == "day-file" {
        return response(200, "application/octet-stream", brand.protocol().day_file(records, &today(brand, records)));
    }
    let callback = match path.split_once('/') {
        Some(("pay", pay_no)) => pay(brand, records, pay_no),
        Some(("approve", pay_no)) => approve(records, pay_no),
        Some(("confirm-transfer", package)) => confirm_transfer(records, package, None),
        _ => return response(200, "text/html", "<h1>Cashier</h1>"),
    };
    let Some(Callback { headers, body }) = callback else {
        return response(404, "text/plain", "the trade or transfer is unknown or closed");
    };
    let callback = json!({"headers": BTreeMap::from_iter(headers), "body": String::from_utf8_lossy(&body)});
    response(200, "application/json", callback.to_string())
}
