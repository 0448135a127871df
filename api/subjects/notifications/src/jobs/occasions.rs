//! What an event announces, whoever is to hear of it.

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    kinds::{Enquiry, Notification, NotificationStatus, OpsProblem, Scene, Sink, Webhook, WebhookFault},
    response::problem::ApiResult,
};
use agora_api_feed::events::event_id;
use agora_domain::{
    Change, DocumentEvent, Order, OrderEvent, OrderId, OrderStatus, Uid,
    aftersales::{Aftersale, CaseStatus, OrderRevocation, RevocationStatus},
    agents::Withdrawal,
    automations::AutomationRun,
    buyers::VatCheck,
    calls::DEAD_LETTERS,
    document::{DocumentBody, DocumentId, DocumentRules, ListKey, state::parse_body},
    fulfilment::{Shipment, ShippingReport},
    id::PrefixedId,
    messages::Medium,
    order::Part,
    payments::{Payment, Reconciliation, ReconciliationStatus, Refund, RefundCause, Reversal},
    time::Timestamp,
};

use super::{buyer_changes, delivery::Occasion};
use crate::{
    agents::{self, credits::CreditPeriods},
    automations,
    consumers::{confirming_step, is_bank_transfer, receipt},
    demands::awaits_transfer,
    gift_cards,
    invoices::announcement,
    missed::READ_MAX,
    remarks::{NEW_NUMBER, replaces_total},
};

const REFUND_SUCCEEDED: &str = "payment.refund.succeeded";
const MINUTE_MS: i64 = 60_000;
/// An order with less time to pay gets no reminder.
const REMINDED_FROM_MS: i64 = 10 * MINUTE_MS;
/// A reminder leaves a third of the time to pay, but no more than this.
const REMINDER_LEAD_MS_MAX: i64 = 24 * 60 * MINUTE_MS;
/// Time that a carrier has to issue a parcel's number before the buyer hears of the parcel.
const WAYBILL_WAIT_MS: i64 = MINUTE_MS;
/// Shortest time between two alerts about the same problem.
const ALERT_PAUSE_MS: i64 = 60 * MINUTE_MS;
/// Time after which staff hear that a message cannot be sent.
pub(super) const OVERDUE_MS: i64 = 15 * MINUTE_MS;

/// Number of failures after which staff hear of an e-mail. They take at most 31 seconds.
const MAIL_FAILURES_ALERTED: u32 = 6;
/// Number of failures after which staff hear of another message. They outlast the limits per minute
/// of robots and of SMS.
const FAILURES_ALERTED: u32 = 9;

/// `alerts` has the lists of the alerts that `view` does not contain yet.
pub(super) fn occasions(
    view: &ReadView,
    item: &FeedItem,
    lineage: u128,
    alerts: &mut Vec<ListKey>,
    credits: &mut CreditPeriods,
) -> ApiResult<Vec<Occasion>> {
    let draft = |scene| Notification {
        event_id: Some(event_id(item.index, item.sub)),
        ..Notification::new(scene, Medium::Inbox, lineage, item.time_ms)
    };
    let mut all = Vec::from_iter(buyer_changes::occasion(view, item, &draft)?);
    let message = match &item.fact.change {
        Change::Order(id, event) => {
            let Some(order) = view.order(*id)? else { return Ok(Vec::new()) };
            all.extend(of_order(view, item, event, order, &draft)?);
            return Ok(all);
        }
        Change::Document(id, event) if event.kind() == Aftersale::KIND.number => {
            all.extend(of_case(*id, event, item.fact.version, &draft)?);
            return Ok(all);
        }
        Change::Document(id, event) if event.kind() == OrderRevocation::KIND.number => {
            of_revocation(view, *id, event, &draft, &mut all)?
        }
        Change::Document(id, event) if event.kind() == AutomationRun::KIND.number => {
            let messages = automations::messages(view, *id, event, &draft)?;
            return Ok(messages.into_iter().map(|message| Occasion { message, yields_to: None }).collect());
        }
        Change::Document(id, event) => match of_document(view, *id, event, item.time_ms, &draft)? {
            None => agents::message(view, item, event, credits, &draft)?,
            message @ Some(_) => message,
        },
        Change::Sku(..) | Change::Account(..) | Change::Claim(..) | Change::Quota(..) => None,
    };
    let Some(message) = message else { return Ok(all) };
    if let Some((problem, about)) = message.problem.zip(message.about_id.as_deref()) {
        let list = Notification::alerts_about(problem, about);
        let returns = view.time_returns()?;
        let last_ms = view.latest::<Notification>(list)?.map(|(id, last)| last.send_at.ms().min(returns.id_ms(id)));
        if alerts.contains(&list) || last_ms.is_some_and(|last_ms| item.time_ms - last_ms < ALERT_PAUSE_MS) {
            return Ok(all);
        }
        alerts.push(list);
    }
    all.push(Occasion { message, yields_to: None });
    Ok(all)
}

/// Adds the e-mail to the consumer to `all`, and returns the alert for staff.
fn of_revocation(
    view: &ReadView,
    id: Uid,
    event: &DocumentEvent,
    draft: &dyn Fn(Scene) -> Notification,
    all: &mut Vec<Occasion>,
) -> ApiResult<Option<Notification>> {
    let DocumentEvent::Written { event_type, body, .. } = event else { return Ok(None) };
    let statement: OrderRevocation = parse_body(id, body)?;
    let is_new = event_type == "aftersale.revocation.created";
    let is_task = statement.status == RevocationStatus::Open && (is_new || !statement.needs_confirmation);
    let order_id = statement.order_id;

    if (is_new && statement.receipt_language.is_some()) || statement.reply.is_some() {
        let scene = if is_new { Scene::RevocationReceived } else { Scene::RevocationDeclined };
        let about_id = Some(DocumentId::<OrderRevocation>::from(id).to_string());
        let mail = receipt(view, statement, Notification { about_id, ..draft(scene) })?;
        all.extend(mail.map(|message| Occasion { message, yields_to: None }));
    }

    // Anybody can send statements without an order, so these share one alert.
    let about_id = order_id.map_or_else(|| OrderRevocation::KIND.name.to_owned(), |order| order.to_string());
    let alert = Notification { order_id, ..draft(Scene::OpsAlert).alerting(OpsProblem::RevocationOpen, about_id) };
    Ok(is_task.then_some(alert))
}

fn of_order(
    view: &ReadView,
    item: &FeedItem,
    event: &OrderEvent,
    order: Order,
    draft: &dyn Fn(Scene) -> Notification,
) -> ApiResult<Vec<Occasion>> {
    let waits_still = order.status().awaits_payment();
    let order = order.at_version(item.fact.version);
    let (step, status) = (order.steps.len(), order.status());
    let before = order.steps.iter().rev().nth(1).map(|step| step.status);
    let confirmed = confirming_step(&order);
    let occasion = |scene: Scene| {
        let customer_id = (scene != Scene::OrderNew).then_some(order.account);
        let order_version = Some(item.fact.version);
        let message = Notification { customer_id, order_id: Some(order.id), order_version, ..draft(scene) };
        Occasion { message, yields_to: None }
    };
    let later = |scene, ms: i64| {
        let mut occasion = occasion(scene);
        occasion.message.send_at = Timestamp::clamped(ms);
        occasion
    };
    let reminder = |from_ms: i64, until_ms: i64| {
        let time_to_pay_ms = until_ms - from_ms;
        let mut planned = later(Scene::OrderReminder, until_ms - (time_to_pay_ms / 3).min(REMINDER_LEAD_MS_MAX));
        planned.message.order_version = None;
        (time_to_pay_ms >= REMINDED_FROM_MS).then_some(planned)
    };
    let chose_transfer_before = (1..step).any(|earlier| order.parts_of(earlier).any(is_bank_transfer));
    let payment = if event.completes_payment() && order.payable().minor > 0 && !status.is_cancelled() {
        Some(Scene::OrderPaid)
    } else {
        (event.parts().iter().any(is_bank_transfer) && !chose_transfer_before && order.amount_due().is_some())
            .then_some(Scene::OrderBankDetails)
    };
    let mut all = Vec::new();
    // The messages of its case announce a replacement.
    if confirmed == Some(step) && order.replaces().is_none() {
        all.extend([Occasion { yields_to: payment, ..occasion(Scene::OrderConfirmed) }, occasion(Scene::OrderNew)]);
    }
    // The carrier will ask for another amount than the first confirmation states.
    if matches!(event.parts(), [Part::Reconfirmed]) {
        all.push(occasion(Scene::OrderConfirmed));
    }
    let has_new_total = matches!(event.parts(), [Part::PartialReceipt(_), Part::PaidByCard(_), ..])
        || order.parts_of(step).any(|part| replaces_total(&order, part));
    if let Some(own) = order.payment_method().filter(|method| method.is_own() && awaits_transfer(&order)) {
        // The text of the bank details would be wrong, so a confirmation has the method's instructions.
        let chosen = (1..=step).find(|at| order.parts_of(*at).any(|part| *part == Part::PaymentMethod(own)));
        if (has_new_total || chosen == Some(step)) && all.is_empty() {
            all.push(occasion(Scene::OrderConfirmed));
        }
    } else if has_new_total && chose_transfer_before && awaits_transfer(&order) {
        all.push(occasion(Scene::OrderBankDetails));
    }
    all.extend(payment.map(occasion));
    // One reminder serves a deposit and a balance with the same deadline.
    let has_one_deadline =
        order.presale().is_some_and(|presale| presale.balance_until_ms - order.expire_ms < MINUTE_MS);
    let is_replacement = order.replaces().is_some();
    if event.is_placement() && waits_still && (order.adds_to().is_some() || is_replacement) {
        // The buyer has seen no checkout, and needs the link to pay at once.
        all.push(occasion(Scene::PaymentLink));
    }
    if event.is_placement() && (waits_still || has_one_deadline) && !is_replacement {
        all.extend(reminder(order.created_ms(), order.expire_ms));
    }
    let opens_balance = status == OrderStatus::AwaitingBalance && before != Some(status);
    let balance_until_ms = order.pay_until_ms().filter(|until_ms| opens_balance && *until_ms > item.time_ms);
    all.extend(balance_until_ms.filter(|_| !has_one_deadline).and_then(|until_ms| reminder(item.time_ms, until_ms)));
    let mut has_parcel = false;
    for parcel in event.parts().iter().filter_map(Part::as_parcel) {
        let awaits_number = view.content::<Shipment>(parcel.shipment)?.is_some_and(|Shipment { tracking, .. }| {
            tracking.tracking_no.is_none() && tracking.calls.next_at.is_some()
        });
        let mut shipped = later(Scene::OrderShipped, item.time_ms + if awaits_number { WAYBILL_WAIT_MS } else { 0 });
        shipped.message.about_id = Some(DocumentId::<Shipment>::from(parcel.shipment).to_string());
        all.push(shipped);
        has_parcel = true;
    }
    let scene = match (before, status) {
        (Some(OrderStatus::Paid | OrderStatus::Confirmed), OrderStatus::Shipped) if !has_parcel => {
            (!order.sells_only_gift_cards()).then_some(Scene::OrderShipped)
        }
        (Some(OrderStatus::Shipped | OrderStatus::Delivered), OrderStatus::Completed) => Some(Scene::OrderCompleted),
        (Some(OrderStatus::DepositPaid), OrderStatus::AwaitingBalance) => {
            balance_until_ms.map(|_| Scene::OrderReminder)
        }
        _ => (event.is_cancellation() && confirmed.is_some()).then_some(Scene::OrderCancelled),
    };
    all.extend(scene.map(occasion));
    Ok(all)
}

fn of_document(
    view: &ReadView,
    id: Uid,
    event: &DocumentEvent,
    time_ms: i64,
    draft: &dyn Fn(Scene) -> Notification,
) -> ApiResult<Option<Notification>> {
    let DocumentEvent::Written { kind, event_type, body, keys, .. } = event else { return Ok(None) };
    let Some(rules) = DocumentRules::find(*kind) else { return Ok(None) };
    let about = |scene| Notification { about_id: Some(rules.id_text(id)), ..draft(scene) };
    let alert = |problem, about_id| Some(draft(Scene::OpsAlert).alerting(problem, about_id));
    // An outage can make thousands of dead letters, so their alert is about the kind.
    if [Payment::KIND, Refund::KIND, Shipment::KIND, ShippingReport::KIND, Withdrawal::KIND].contains(&rules.kind)
        && keys.contains(&DEAD_LETTERS)
        && event_type != REFUND_SUCCEEDED
    {
        return Ok(alert(OpsProblem::DeadLetter, rules.kind.name.to_owned()));
    }
    Ok(match event_type.as_str() {
        REFUND_SUCCEEDED => {
            let refund: Refund = parse_body(id, body)?;
            let (customer_id, order_id) = (Some(refund.customer_id), Some(refund.order_id));
            let debt_minor: i64 = refund.payouts.iter().map(|payout| payout.debt_minor).sum();
            let pays_only_debt = debt_minor > 0 && debt_minor == refund.amount.minor;
            (refund.cause != RefundCause::Chargeback && !pays_only_debt).then(|| Notification {
                customer_id,
                order_id,
                ..about(Scene::RefundSucceeded)
            })
        }
        "wallet.gift_card.created" | "wallet.gift_card.activated" | "wallet.gift_card.resent" => {
            gift_cards::announcement(view, &parse_body(id, body)?, about(Scene::GiftCardIssued))?
        }
        "billing.invoice.issued" | "billing.invoice.credited" => {
            Some(announcement(&parse_body(id, body)?, about(Scene::InvoiceIssued)))
        }
        "billing.vat_check.dismissed" => {
            let order_id =
                parse_body::<VatCheck>(id, body)?.order_id.and_then(|text| OrderId::parse_prefixed(&text).ok());
            let order = order_id.map_or(Ok(None), |order| view.order(order))?;
            order.map(|order| Notification { customer_id: Some(order.account), order_id, ..draft(Scene::VatKept) })
        }
        "fulfilment.shipment.corrected" => of_correction(view, &parse_body(id, body)?, about(Scene::OrderShipped))?,
        "inventory.stock.low" | "inventory.stock.out" => Some(about(Scene::StockLow)),
        "payment.reversal.disputed" | "payment.reversal.inquired" => {
            let order_id = Some(parse_body::<Reversal>(id, body)?.order_id);
            Some(Notification { order_id, ..about(Scene::DisputeOpened) })
        }
        // Enquiries share the alert of the oldest open one, so that spam causes one message an hour.
        "buyers.enquiry.created" => {
            let oldest = view.document_ids::<Enquiry>(Enquiry::OPEN, None, false).next().transpose()?;
            oldest.and_then(|oldest| alert(OpsProblem::EnquiryOpen, oldest.to_string()))
        }
        "shop.status_update.created" => Some(about(Scene::OpsStatus)),
        "catalog.import.failed" => alert(OpsProblem::ImportFailed, rules.id_text(id)),
        "payment.books_check.differed" => alert(OpsProblem::BooksDiffer, rules.id_text(id)),
        "payment.books_check.failed" => alert(OpsProblem::BooksCheckFailed, rules.id_text(id)),
        "shop.certificate.failing" => alert(OpsProblem::CertificateFailing, rules.id_text(id)),
        "buyers.sms_count.low" => alert(OpsProblem::SmsCodesLow, rules.id_text(id)),
        "buyers.sms_count.exhausted" => alert(OpsProblem::SmsCodesExhausted, rules.id_text(id)),
        // The list of paused work shows these. Their alerts would arrive only after the resumption.
        "shop.sink.disabled" if parse_body::<Sink>(id, body)?.disabled_reason == Some(WebhookFault::Restored) => None,
        "shop.webhook.disabled" if parse_body::<Webhook>(id, body)?.disabled_reason == Some(WebhookFault::Restored) => {
            None
        }
        "shop.sink.failing" => alert(OpsProblem::SinkFailing, rules.id_text(id)),
        "shop.sink.disabled" => alert(OpsProblem::SinkDisabled, rules.id_text(id)),
        "shop.report_export.failing" => alert(OpsProblem::ReportExportFailing, rules.id_text(id)),
        "shop.sales_drop.began" => alert(OpsProblem::SalesDropped, rules.id_text(id)),
        "shop.webhook.failing" => alert(OpsProblem::WebhookFailing, rules.id_text(id)),
        "shop.webhook.disabled" => alert(OpsProblem::WebhookDisabled, rules.id_text(id)),
        "payment.reconciliation.created" | "payment.reconciliation.changed" => {
            let run: Reconciliation = parse_body(id, body)?;
            let has_given_up =
                run.status == ReconciliationStatus::AwaitingFile && run.next_at.is_none() && run.last_error.is_some();
            let has_failed = run.status == ReconciliationStatus::Failed || has_given_up;
            if has_failed { alert(OpsProblem::ReconciliationFailed, rules.id_text(id)) } else { None }
        }
        "notifications.notification.delayed" | "notifications.notification.failed" => {
            let stuck: Notification = parse_body(id, body)?;
            let is_overdue = stuck.status == NotificationStatus::Pending && time_ms - stuck.send_at.ms() >= OVERDUE_MS;
            let alerted = if stuck.medium == Medium::Email { MAIL_FAILURES_ALERTED } else { FAILURES_ALERTED };
            let keeps_failing = stuck.calls.count >= alerted;
            // An alert that fails must not cause another one.
            if stuck.scene != Scene::OpsAlert && (is_overdue || keeps_failing) {
                let channel = stuck.channel_id.unwrap_or_else(|| stuck.medium.as_str().to_owned());
                alert(OpsProblem::ChannelFailing, channel)
            } else {
                None
            }
        }
        _ => None,
    })
}

/// A buyer who still waits for a parcel needs its new number. A voided parcel has none.
fn of_correction(view: &ReadView, shipment: &Shipment, draft: Notification) -> ApiResult<Option<Notification>> {
    // A message that waits for the waybill will have the number.
    for id in view.document_ids::<Notification>(Notification::of_order(shipment.order_id), None, true).take(READ_MAX) {
        let earlier = view.content::<Notification>(id?.uid())?;
        if earlier.is_some_and(|earlier| earlier.about_id == draft.about_id && earlier.send_at > draft.send_at) {
            return Ok(None);
        }
    }

    // The wrong number may have reported a delivery.
    let is_awaited = view.order(shipment.order_id)?.is_some_and(|order| {
        order.status().holds_stock() || matches!(order.status(), OrderStatus::Shipped | OrderStatus::Delivered)
    });

    Ok((is_awaited && shipment.tracking.tracking_no.is_some()).then(|| Notification {
        customer_id: Some(shipment.customer_id),
        order_id: Some(shipment.order_id),
        detail: Some(NEW_NUMBER.to_owned()),
        ..draft
    }))
}

fn of_case(
    id: Uid,
    event: &DocumentEvent,
    version: u64,
    draft: &dyn Fn(Scene) -> Notification,
) -> ApiResult<Vec<Occasion>> {
    let DocumentEvent::Written { event_type, body, .. } = event else { return Ok(Vec::new()) };
    let case: Aftersale = parse_body(id, body)?;
    let about = |scene| Notification {
        order_id: Some(case.order_id),
        about_id: Some(DocumentId::<Aftersale>::from(id).to_string()),
        ..draft(scene)
    };

    let mut messages = Vec::new();
    if event_type != "aftersale.case.changed" && is_news(&case) {
        let detail = Some(case.history.len().to_string());
        messages.push(Notification { customer_id: Some(case.customer_id), detail, ..about(Scene::AftersaleUpdated) });
    }
    let is_appeal = event_type == "aftersale.case.requested";
    if version == 1 || is_appeal {
        messages.push(about(Scene::AftersaleRequested));
    }
    Ok(messages.into_iter().map(|message| Occasion { message, yields_to: None }).collect())
}

/// Whether the buyer has to hear of the new status of a case. Refunds and parcels have their own messages.
fn is_news(case: &Aftersale) -> bool {
    let before = case.history.iter().rev().nth(1).map(|entry| entry.status);
    match case.status {
        CaseStatus::Requested
        | CaseStatus::AwaitingReturn
        | CaseStatus::Received
        | CaseStatus::Rejected
        | CaseStatus::Cancelled => true,
        // The buyer has just heard that the goods have arrived.
        CaseStatus::Refunding if before == Some(CaseStatus::Inspected) => {
            case.history.last().is_some_and(|entry| !entry.note.is_empty())
        }
        CaseStatus::Refunding => before != Some(CaseStatus::RefundFailed),
        CaseStatus::Closed => before == Some(CaseStatus::AwaitingReturn),
        CaseStatus::Approved
        | CaseStatus::ReplacementReserved
        | CaseStatus::InTransit
        | CaseStatus::Inspected
        | CaseStatus::RefundFailed
        | CaseStatus::Refunded
        | CaseStatus::ReplacementShipped => false,
    }
}
