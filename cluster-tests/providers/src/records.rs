//! The state of one provider: its trades and refunds, with the rules that all providers share.

use std::collections::BTreeMap;

use jiff::{Timestamp, tz::Offset};
use serde_json::Value;

use crate::faults::{Outage, Quirk, RefundMode};

pub const CHINA: Offset = Offset::constant(8);
/// The beginning of the numbers of refunds that were made in a dashboard. Stripe does not show them.
pub const DASHBOARD: &str = "DASHBOARD";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TradeStatus {
    #[default]
    Open,
    Paid,
    Closed,
}

/// A payment as the provider knows it.
#[derive(Clone, Debug, Default)]
pub struct Trade {
    pub pay_no: String,
    pub transaction_id: String,
    pub status: TradeStatus,
    pub amount_minor: i64,
    /// In capital letters.
    pub currency: String,
    /// The buyer's address for WeChat Pay's H5.
    pub client_ip: Option<String>,
    /// The months of Alipay's 花呗分期, and the percentage of its fee that the merchant pays.
    pub huabei: Option<(String, String)>,
    /// The AppID at WeChat Pay, and the payer of its JSAPI.
    pub app_id: String,
    pub openid: Option<String>,
    /// The place of the delivery at PayPal.
    pub address: Option<Value>,
    /// Whether PayPal would let the merchant capture it.
    pub(crate) is_approved: bool,
    pub(crate) opened_s: i64,
    pub(crate) paid_s: i64,
    pub(crate) scene: String,
    pub(crate) notify_url: Option<String>,
    /// Whether the buyer's bank is processing a direct debit for the open trade.
    pub(crate) is_debiting: bool,
}

#[derive(Clone, Debug)]
pub struct TradeRefund {
    pub refund_no: String,
    pub id: String,
    pub pay_no: String,
    pub amount_minor: i64,
    pub result: RefundMode,
    pub at_s: i64,
}

/// A transfer as WeChat Pay knows it.
#[derive(Clone, Debug)]
pub struct TransferBill {
    /// WeChat Pay's name of it, such as `WAIT_USER_CONFIRM`.
    pub state: &'static str,
    /// The merchant's request, with the name decrypted.
    pub request: Value,
    pub(crate) fail_reason: Option<&'static str>,
    pub(crate) created_s: i64,
}

/// A dispute at Stripe or PayPal. A trade has at most one.
#[derive(Clone, Debug)]
pub struct TradeDispute {
    pub id: String,
    pub pay_no: String,
    /// Stripe's name of it.
    pub status: String,
    pub amount_minor: i64,
    pub at_s: i64,
    /// Time and amount of the withdrawal, which is negative, and of the return.
    pub moved: Vec<(i64, i64)>,
}

/// A row of a daily file. Amount and fee are negative for a refund.
pub struct Movement<'a> {
    pub trade: &'a Trade,
    pub refund: Option<&'a TradeRefund>,
    pub dispute: Option<&'a TradeDispute>,
    pub at_s: i64,
    pub amount_minor: i64,
}

impl Movement<'_> {
    /// Returns 0.6 % of the amount, rounded. A dispute costs 15.00, also if it is won.
    pub fn fee_minor(&self) -> i64 {
        if self.dispute.is_some() {
            return if self.amount_minor < 0 { 1_500 } else { 0 };
        }
        (self.amount_minor * 6 + self.amount_minor.signum() * 500) / 1000
    }
}

#[derive(Default)]
pub struct Records {
    pub url: String,
    /// The address that the merchant has registered at PayPal or Stripe.
    pub webhook_url: Option<String>,
    pub webhook_events: Vec<String>,
    pub clock_offset_ms: i64,
    pub outage: Option<Outage>,
    /// It affects only the requests that read disputes or refunds.
    pub search_outage: Option<Outage>,
    pub quirks: Vec<Quirk>,
    pub refund_mode: RefundMode,
    pub requests: u64,
    /// By the merchant's payment number.
    pub trades: BTreeMap<String, Trade>,
    /// The `txnTime` of each number at UnionPay.
    pub request_times: BTreeMap<String, String>,
    pub refunds: Vec<TradeRefund>,
    pub disputes: Vec<TradeDispute>,
    /// By the merchant's number.
    pub transfers: BTreeMap<String, TransferBill>,
    pub next_transfer_error: Option<(u16, &'static str)>,
    /// The codes with which users have signed in to a mini program.
    pub used_codes: Vec<String>,
    /// The subscribe messages that Alipay has accepted.
    pub messages: Vec<Value>,
    /// Request body, status and response by idempotency key.
    pub responses: BTreeMap<String, (String, u16, Value)>,
}

impl Records {
    pub fn now_s(&self) -> i64 {
        (Timestamp::now().as_millisecond() + self.clock_offset_ms) / 1000
    }

    /// Returns the trade with the number of `trade`, which is added if there is none.
    pub fn open(&mut self, id_prefix: &str, trade: Trade) -> Trade {
        let (transaction_id, opened_s) = (self.new_id(id_prefix), self.now_s());
        self.trades.entry(trade.pay_no.clone()).or_insert(Trade { transaction_id, opened_s, ..trade }).clone()
    }

    /// Closes a trade if it is open, and returns its earlier status.
    pub fn close(&mut self, pay_no: &str) -> Option<TradeStatus> {
        let trade = self.trades.get_mut(pay_no)?;
        let before = trade.status;
        if before == TradeStatus::Open {
            trade.status = TradeStatus::Closed;
        }
        Some(before)
    }

    pub fn refund(&self, refund_no: &str) -> Option<&TradeRefund> {
        self.refunds.iter().find(|refund| refund.refund_no == refund_no)
    }

    /// Adds a refund, also under a number that was used before. Returns `None` if it is refused.
    pub fn add_refund(
        &mut self,
        id_prefix: &str,
        pay_no: &str,
        refund_no: &str,
        amount_minor: i64,
    ) -> Option<TradeRefund> {
        let trade = self.trades.get(pay_no).filter(|trade| trade.status == TradeStatus::Paid)?;
        let left_minor = trade.amount_minor - self.refunded_minor(pay_no)
            + self.dispute(pay_no).iter().flat_map(|dispute| &dispute.moved).map(|(_, minor)| minor).sum::<i64>();
        if self.refund_mode == RefundMode::Refuse || !(1..=left_minor).contains(&amount_minor) {
            return None;
        }
        self.refunds.push(TradeRefund {
            refund_no: refund_no.to_owned(),
            id: self.new_id(id_prefix),
            pay_no: pay_no.to_owned(),
            amount_minor,
            result: self.refund_mode,
            at_s: self.now_s(),
        });
        self.refunds.last().cloned()
    }

    pub fn dispute(&self, pay_no: &str) -> Option<&TradeDispute> {
        self.disputes.iter().find(|dispute| dispute.pay_no == pay_no)
    }

    /// Opens or advances the dispute of a trade. Only an inquiry withdraws no money.
    pub fn set_dispute(&mut self, pay_no: &str, status: &str) -> TradeDispute {
        let (at_s, trade) = (self.now_s(), &self.trades[pay_no]);
        let (id, amount_minor) = (trade.transaction_id.replace("pi_", "du_"), trade.amount_minor);
        let new =
            TradeDispute { id, pay_no: pay_no.into(), status: String::new(), amount_minor, at_s, moved: Vec::new() };
        let mut dispute = self.dispute(pay_no).cloned().unwrap_or(new);
        dispute.status = status.into();
        if !status.starts_with("warning_") && dispute.moved.is_empty() {
            dispute.moved.push((at_s, -amount_minor));
        }
        if ["won", "charge_refunded"].contains(&status) && dispute.moved.len() == 1 {
            dispute.moved.push((at_s, amount_minor));
        }
        // The dispute of a payment that was partly refunded returns that part when it is lost.
        let refunded_minor = self.refunded_minor(pay_no);
        if status == "lost" && dispute.moved.len() == 1 && refunded_minor > 0 {
            dispute.moved.push((at_s, refunded_minor));
        }
        self.disputes.retain(|other| other.pay_no != pay_no);
        self.disputes.push(dispute.clone());
        dispute
    }

    pub fn refunded_minor(&self, pay_no: &str) -> i64 {
        self.debited().filter(|refund| refund.pay_no == pay_no).map(|refund| refund.amount_minor).sum()
    }

    pub fn movements(&self) -> impl Iterator<Item = Movement<'_>> {
        let paid = self.trades.values().filter(|trade| trade.status == TradeStatus::Paid);
        let payments = paid.map(|trade| Movement {
            trade,
            refund: None,
            dispute: None,
            at_s: trade.paid_s,
            amount_minor: trade.amount_minor,
        });
        let disputes = self.disputes.iter().flat_map(|dispute| {
            let trade = &self.trades[&dispute.pay_no];
            let moved = dispute.moved.iter();
            moved.map(move |&(at_s, amount_minor)| Movement {
                trade,
                refund: None,
                dispute: Some(dispute),
                at_s,
                amount_minor,
            })
        });
        payments.chain(disputes).chain(self.debited().map(|refund| Movement {
            dispute: None,
            trade: &self.trades[&refund.pay_no],
            refund: Some(refund),
            at_s: refund.at_s,
            amount_minor: -refund.amount_minor,
        }))
    }

    pub fn day(&self, date: &str, zone: Offset) -> Vec<Movement<'_>> {
        self.movements().filter(|row| local_time(row.at_s, zone).starts_with(date)).collect()
    }

    fn debited(&self) -> impl Iterator<Item = &TradeRefund> {
        self.refunds.iter().filter(|refund| refund.result != RefundMode::Refuse)
    }

    fn new_id(&self, prefix: &str) -> String {
        format!("{prefix}{:014}{:010}", Timestamp::now().as_millisecond(), self.trades.len() + self.refunds.len())
    }
}

/// Formats a time like `2026-02-20 09:15:02`.
pub fn local_time(at_s: i64, zone: Offset) -> String {
    zone.to_datetime(Timestamp::from_second(at_s).expect("a time")).strftime("%F %T").to_string()
}

/// Formats an amount with two decimals.
pub fn major(minor: i64) -> String {
    format!("{}{}.{:02}", if minor < 0 { "-" } else { "" }, minor.abs() / 100, minor.abs() % 100)
}
