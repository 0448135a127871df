//! The refunds and disputes of one capture as reports of reversals.
//!
//! PayPal can pay a lost dispute as a refund, and no field relates the two. So every refund is reported as one,
//! and a dispute loses only what the refunds of its time have not paid.
//!
//! Invariant: refunds and losses together never exceed the capture.

use std::ops::Range;

use agora_domain::{
    Money,
    payments::{ReversalReport, ReversalStatus},
};
use serde_json::Value;

use super::messages::{has_failed, money, refund_no, text, time_ms};

/// Time after the end of a dispute in which a refund still counts as its payment, in milliseconds.
const SETTLEMENT_MS: i64 = 10 * 60_000;

/// Disputes come first, so that a loss which has turned out to be a refund is undone before that is booked.
pub fn reversal_reports(captured: Money, refunds: &[Value], disputes: &[Value]) -> Option<Vec<ReversalReport>> {
    let refunds: Vec<ReversalReport> = refunds.iter().map(of_refund).collect::<Option<_>>()?;
    let mut left_minor = captured.minor - refunded_minor(&refunds, &(0..i64::MAX));

    let mut reports = Vec::new();
    for dispute in disputes {
        reports.push(of_dispute(dispute, captured, &refunds, &mut left_minor)?);
    }
    reports.extend(refunds);
    Some(reports)
}

fn refunded_minor(refunds: &[ReversalReport], period_ms: &Range<i64>) -> i64 {
    let of_period = refunds.iter().filter(|refund| period_ms.contains(&refund.withdrawn_ms.unwrap_or(0)));
    let paid = of_period.filter(|refund| refund.status.is_paid_back()).filter_map(|refund| refund.amount);
    paid.map(|amount| amount.minor).fold(0, i64::saturating_add)
}

fn of_refund(refund: &Value) -> Option<ReversalReport> {
    let status = if has_failed(refund) { ReversalStatus::Failed } else { ReversalStatus::Refunded };
    Some(ReversalReport {
        withdrawn_ms: time_ms(&refund["create_time"]),
        refund_no: refund_no(refund),
        ..ReversalReport::new(refund["id"].as_str()?, status, Some(money(&refund["amount"])?))
    })
}

/// Subtracts its loss from `left_minor`.
fn of_dispute(
    dispute: &Value,
    captured: Money,
    refunds: &[ReversalReport],
    left_minor: &mut i64,
) -> Option<ReversalReport> {
    let in_currency = |amount: &Value| money(amount).filter(|amount| amount.currency == captured.currency);
    let amount = in_currency(&dispute["dispute_amount"]).unwrap_or(captured);
    let opened_ms = time_ms(&dispute["create_time"])?;
    let changed_ms = time_ms(&dispute["update_time"]).unwrap_or(opened_ms);

    let outcome = &dispute["dispute_outcome"];
    let awarded_minor = in_currency(&outcome["amount_refunded"]).unwrap_or(amount).minor;
    let settled_minor = refunded_minor(refunds, &(opened_ms..changed_ms + SETTLEMENT_MS));
    let lost_minor = (awarded_minor - settled_minor).min(*left_minor).clamp(0, amount.minor);

    let is_inquiry = dispute["dispute_life_cycle_stage"] == "INQUIRY";
    let code = if dispute["status"] == "RESOLVED" { text(&outcome["outcome_code"]) } else { "" };
    let status =
        match code {
            "RESOLVED_BUYER_FAVOUR" | "ACCEPTED" => ReversalStatus::Lost,
            // With a payout, PayPal compensates the buyer from its own money.
            "RESOLVED_SELLER_FAVOUR" | "RESOLVED_WITH_PAYOUT" | "CANCELED_BY_BUYER" | "DENIED" | "NONE" => {
                if is_inquiry { ReversalStatus::Dismissed } else { ReversalStatus::Won }
            }
            _ if is_inquiry => ReversalStatus::Inquiry,
            _ => ReversalStatus::Open,
        };

    let mut report = ReversalReport {
        reason: text(&dispute["reason"]).to_owned(),
        withdrawn_ms: Some(opened_ms),
        returned_ms: Some(changed_ms),
        respond_by_ms: time_ms(&dispute["seller_response_due_date"]),
        ..ReversalReport::new(dispute["dispute_id"].as_str()?, status, Some(amount))
    };
    if status == ReversalStatus::Lost {
        report.won_minor = amount.minor - lost_minor;
        *left_minor -= lost_minor;
    }
    Some(report)
}
