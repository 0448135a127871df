//! The payment methods that a buyer can choose for an order.
//!
//! Cash on delivery and bank transfers are restricted, because such an order holds its stock for
//! days without a payment.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{checkout::CheckoutSettings, visitors::SHORT_HOLD_MS};
use crate::{
    document::{CodedRefusal, RefusalCode},
    json_text::money_object,
    money::{Currency, Money},
    order::PaymentMethod,
    pricing::{Bill, CheckoutRule},
};

/// The facts of an order that decide how it can be paid.
#[derive(Clone, Copy, Debug)]
pub struct PaymentCase<'a> {
    pub total: Money,
    /// The next payment of an order that is placed. A new order must be able to make all of them.
    pub due: Option<Money>,
    pub bill: Option<&'a Bill>,
    pub shop_currency: Currency,
    pub is_shop_set_up: bool,
    /// Whether a customer or a guest chooses, and not the shop's staff or programs.
    pub is_visitor: bool,
    /// Whether unpaid orders would hold too much of a SKU, if this one had long to pay.
    pub exceeds_unpaid_share: bool,
    /// Whether the buyer would pay twice with any method but cash on delivery.
    pub carrier_collects: bool,
    /// The checkout rules that the order matches.
    pub broken_rules: &'a [Arc<CheckoutRule>],
}

impl PaymentCase<'_> {
    pub fn rule_against(&self, method: PaymentMethod) -> Option<&CheckoutRule> {
        self.broken_rules.iter().map(Arc::as_ref).find(|rule| rule.payment_methods.contains(&method))
    }

    /// Returns the amounts that a provider would collect. Only a presale has a second one above 0.
    fn payments(&self) -> [Money; 2] {
        let first = self.due.or(self.bill.map(Bill::due_first)).unwrap_or(self.total);
        let rest_minor = if self.due.is_some() { 0 } else { self.total.minor - first.minor };
        [first, Money::new(rest_minor, first.currency)]
    }
}

/// The reasons against a payment method, in order of precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MethodObstacle {
    NotOffered,
    CheckoutRule,
    Presale,
    FlashSale,
    Currency,
    TotalAbove(Money),
    UnpaidStock,
    BelowMinimum(Money),
    /// See [`crate::order::Order::carrier_collects`].
    CarrierCollects,
}

impl MethodObstacle {
    /// Returns the fields by which programs and pages explain it.
    pub fn details(self, method: PaymentMethod) -> Value {
        let mut details = json!({"provider": method, "reason": self.reason()});
        match self {
            Self::TotalAbove(max) => details["max"] = money_object::value(max),
            Self::BelowMinimum(minimum) => details["minimum"] = money_object::value(minimum),
            _ => {}
        }
        details
    }

    pub fn reason(self) -> &'static str {
        match self {
            Self::NotOffered => "NOT_OFFERED",
            Self::CheckoutRule => "CHECKOUT_RULE",
            Self::Presale => "PRESALE",
            Self::FlashSale => "FLASH_SALE",
            Self::Currency => "CURRENCY",
            Self::TotalAbove(_) => "TOTAL_ABOVE",
            Self::UnpaidStock => "UNPAID_STOCK",
            Self::CarrierCollects => "CARRIER_COLLECTS",
            Self::BelowMinimum(_) => "BELOW_MINIMUM",
        }
    }

    fn text(self, total: Money) -> String {
        match self {
            Self::NotOffered => "by this shop".into(),
            Self::CheckoutRule => "for this order".into(),
            Self::Presale => "for a presale".into(),
            Self::FlashSale => "for a flash sale".into(),
            Self::Currency => format!("in {}", total.currency),
            Self::TotalAbove(max) => format!("for {total}, only up to {max}"),
            Self::UnpaidStock => "for so many units, because unpaid orders may hold only a part of the stock".into(),
            Self::CarrierCollects => "for a parcel whose carrier collects the money".into(),
            Self::BelowMinimum(minimum) => format!("for a payment below {minimum}"),
        }
    }
}

impl CheckoutSettings {
    /// Checks that a buyer can choose a payment method for an order.
    ///
    /// # Errors
    /// The shop does not offer it, or not for this order.
    pub fn check_method(&self, method: PaymentMethod, case: &PaymentCase<'_>) -> Result<(), CodedRefusal> {
        self.obstacle(method, case).map_or(Ok(()), |obstacle| Err(self.method_refusal(method, obstacle, case)))
    }

    /// Returns the refusal of a method, which names the methods that are accepted instead.
    pub fn method_refusal(
        &self,
        method: PaymentMethod,
        obstacle: MethodObstacle,
        case: &PaymentCase<'_>,
    ) -> CodedRefusal {
        let others = self.payment_methods.iter().filter(|other| self.obstacle(**other, case).is_none());
        let others: Vec<&str> = others.map(|other| other.as_str()).collect();
        let advice = if others.is_empty() { "ask the shop".to_owned() } else { format!("use {}", others.join(" or ")) };
        let detail = format!("{} is not accepted {}: {advice}", method.as_str(), obstacle.text(case.total));
        let mut details = obstacle.details(method);
        details["payment_methods"] = others.into();
        if let Some(rule) = case.rule_against(method) {
            details["message"] = json!(rule.message);
            details["translations"] = json!(rule.translated_messages());
        }
        CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details)
    }

    /// Returns why a method is not accepted.
    pub fn obstacle(&self, method: PaymentMethod, case: &PaymentCase<'_>) -> Option<MethodObstacle> {
        let PaymentCase { total, bill, .. } = *case;
        let has_flash_sale = || bill.is_some_and(|bill| bill.promotions.iter().any(|applied| applied.is_flash_sale));
        let above = |max| (total.minor > max).then(|| MethodObstacle::TotalAbove(Money::new(max, total.currency)));
        let unpaid_stock = case.exceeds_unpaid_share.then_some(MethodObstacle::UnpaidStock);
        match method {
            _ if !self.payment_methods.contains(&method) => Some(MethodObstacle::NotOffered),
            _ if case.rule_against(method).is_some() => Some(MethodObstacle::CheckoutRule),
            _ if case.carrier_collects && method != PaymentMethod::CashOnDelivery => {
                Some(MethodObstacle::CarrierCollects)
            }
            PaymentMethod::CashOnDelivery if bill.is_some_and(|bill| bill.presale.is_some()) => {
                Some(MethodObstacle::Presale)
            }
            PaymentMethod::CashOnDelivery if has_flash_sale() => Some(MethodObstacle::FlashSale),
            PaymentMethod::CashOnDelivery => {
                self.cash_max_minor(case).map_or(Some(MethodObstacle::Currency), above).or(unpaid_stock)
            }
            // A transfer arrives after such an order has expired, when its units may be sold.
            PaymentMethod::BankTransfer | PaymentMethod::Manual(_)
                if case.is_visitor && case.is_shop_set_up && has_flash_sale() && self.accepts_online(case) =>
            {
                Some(MethodObstacle::FlashSale)
            }
            PaymentMethod::BankTransfer | PaymentMethod::Manual(_) if case.is_visitor => {
                let max = self.bank_transfer_max_minor.filter(|_| total.currency == case.shop_currency);
                let is_long = self.bank_transfer_overtime.ms > SHORT_HOLD_MS && !has_flash_sale();
                max.and_then(above).or(unpaid_stock.filter(|_| is_long))
            }
            _ => case.payments().into_iter().find_map(|amount| method.cannot_collect(amount)),
        }
    }

    fn accepts_online(&self, case: &PaymentCase<'_>) -> bool {
        self.payment_methods.iter().any(|method| method.lane().is_some() && self.obstacle(*method, case).is_none())
    }

    fn cash_max_minor(&self, case: &PaymentCase<'_>) -> Option<i64> {
        if case.total.currency == case.shop_currency {
            return Some(self.cash_on_delivery_max_minor);
        }
        let listed = self.cash_on_delivery_max.get(case.total.currency.as_str()).copied();
        listed.or((!self.cash_on_delivery_listed_only).then_some(self.cash_on_delivery_max_minor))
    }
}
