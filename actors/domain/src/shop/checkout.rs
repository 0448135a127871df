//! How buyers can pay, and the deadlines of orders. There is always exactly one such document.

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    document::{
        CodedRefusal, DocumentBody, DocumentKind, ListKey, NoAction, PAYMENTS_LEVEL, RefusalCode, SELLING_LEVEL,
    },
    money::Money,
    order::{Overtimes, PaymentMethod},
    pricing::Bill,
    time::TimeSpan,
};

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CheckoutSettings {
    /// The methods that buyers can choose, in the order in which they are offered.
    pub payment_methods: Vec<PaymentMethod>,
    /// Maximum total for cash on delivery, in minor units of the order's currency.
    pub cash_on_delivery_max_minor: i64,
    /// Free text that tells buyers where to send a bank transfer.
    pub bank_details: String,
    /// Time to pay an order with units of a flash sale.
    pub flash_order_overtime: TimeSpan,
    /// Time to pay by bank transfer.
    pub bank_transfer_overtime: TimeSpan,
    /// Time from the shipment after which an order counts as received.
    pub confirm_overtime: TimeSpan,
    /// Time after which a completed order is closed. `None` means 7 days, but never for plain
    /// orders, whose clients may not know the status `CLOSED`.
    pub finish_overtime: Option<TimeSpan>,
    /// Whether visitors can register and order, and not only the shop's own programs and staff.
    pub public_checkout: bool,
}

impl Default for CheckoutSettings {
    fn default() -> Self {
        Self {
            payment_methods: vec![PaymentMethod::Balance],
            cash_on_delivery_max_minor: 200_000,
            bank_details: String::new(),
            flash_order_overtime: TimeSpan { ms: 5 * MINUTE_MS },
            bank_transfer_overtime: TimeSpan { ms: 3 * DAY_MS },
            confirm_overtime: TimeSpan { ms: 10 * DAY_MS },
            finish_overtime: None,
            public_checkout: true,
        }
    }
}

impl CheckoutSettings {
    /// Checks that a buyer can choose a payment method for an order.
    ///
    /// # Errors
    /// The shop does not offer it, or not for this order.
    pub fn check_method(&self, method: PaymentMethod, total: Money, bill: Option<&Bill>) -> Result<(), CodedRefusal> {
        let Some(obstacle) = self.obstacle(method, total, bill) else { return Ok(()) };
        let others = self.payment_methods.iter().filter(|other| self.obstacle(**other, total, bill).is_none());
        let others: Vec<&str> = others.map(|other| other.as_str()).collect();
        let advice = if others.is_empty() { "ask the shop".to_owned() } else { format!("use {}", others.join(" or ")) };
        let detail = format!("{} is not accepted {obstacle}: {advice}", method.as_str());
        let details = json!({"provider": method, "payment_methods": others});
        Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details))
    }

    /// Returns why a method is not accepted. Cash on delivery is restricted, because such an order
    /// blocks its stock without a payment and never expires.
    fn obstacle(&self, method: PaymentMethod, total: Money, bill: Option<&Bill>) -> Option<String> {
        let max = Money::new(self.cash_on_delivery_max_minor, total.currency);
        match bill {
            _ if !self.payment_methods.contains(&method) => Some("by this shop".into()),
            _ if method != PaymentMethod::CashOnDelivery => None,
            Some(bill) if bill.presale.is_some() => Some("for a presale".into()),
            Some(bill) if bill.promotions.iter().any(|applied| applied.is_flash_sale) => {
                Some("for a flash sale".into())
            }
            _ => (total.minor > max.minor).then(|| format!("for {total}, only up to {max}")),
        }
    }

    /// Returns the time after which a new order expires unpaid. A flash sale comes first, so that a
    /// bank transfer cannot block its units for days.
    pub fn time_to_pay_ms(&self, normal_ms: u64, method: Option<PaymentMethod>, has_flash_sale: bool) -> u64 {
        match method {
            _ if has_flash_sale => self.flash_order_overtime.ms.min(normal_ms),
            Some(PaymentMethod::BankTransfer) => self.bank_transfer_overtime.ms,
            _ => normal_ms,
        }
    }

    /// Returns the times for an order that is shipped now.
    pub fn overtimes(&self) -> Overtimes {
        Overtimes {
            confirm_ms: self.confirm_overtime.ms,
            finish_ms: self.finish_overtime.map_or(7 * DAY_MS, |span| span.ms),
        }
    }
}

impl DocumentBody for CheckoutSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 21,
        name: "checkout_settings",
        id_prefix: "cko_",
        event_prefix: "shop.checkout",
        event_verbs: &["changed"],
        level: SELLING_LEVEL,
        additions: &[
            ("payment_methods=wechat", PAYMENTS_LEVEL),
            ("payment_methods=alipay", PAYMENTS_LEVEL),
            ("payment_methods=stripe", PAYMENTS_LEVEL),
        ],
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn perform(self, action: NoAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {}
    }

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
