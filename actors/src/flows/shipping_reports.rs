//! Makes the report of an order's shipment to WeChat due, in the transaction that changes its parcels,
//! delivers it, or pays a presale.
//!
//! Only a step of the order creates reports. It holds the order's grant, so the rows contain all
//! earlier ones. A shop that reports no shipments reads no row here.

use agora_domain::{
    Order, OrderId, OrderStatus, Uid,
    fulfilment::{ShippingReport, ShippingReportAction},
    id::PrefixedId,
    order::PaymentMethod,
    payments::{Payment, PaymentScene},
};
use agora_storage::Result;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::documents::{all_written, create, perform},
    read::ReadView,
    rules::ShopRules,
};

/// Whether a step changes what WeChat may have to know. It reads no row.
pub(super) fn concerns_wechat(before: &Order, after: &Order) -> bool {
    let progress = |order: &Order| (order.parcels().count(), order.receipt_sources().count());
    let becomes = |is_so: fn(OrderStatus) -> bool| is_so(after.status()) && !is_so(before.status());
    (after.was_shipped() || after.presale().is_some())
        && after.receipts().any(|(_, receipt)| receipt.method == PaymentMethod::Wechat)
        && (progress(before) != progress(after)
            || becomes(|status| status.is_shipped())
            || becomes(|status| status == OrderStatus::Delivered))
}

/// Revises the reports of an order, and creates those that its payments lack.
pub(super) async fn report_step(checkout: &Checkout<'_>, order: &Order, decided: &mut Decided) -> FlowResult<()> {
    let rules = checkout.applied_rules()?;
    if !rules.reports_shipments() || has_report(decided, order.id)? {
        return Ok(());
    }
    let reported: Vec<Uid> = if order.was_shipped() {
        revise(checkout, order.id, decided).await?
    } else {
        // Each payment of a presale is declared only once.
        reports_of(&checkout.view()?, order.id)?.into_iter().map(|(_, payment)| payment).collect()
    };
    let payments: Vec<Uid> = order.receipt_sources().map(|source| source.payment).collect();
    for payment in payments.into_iter().filter(|payment| !reported.contains(payment)) {
        let Some(app_id) = reporting_app(&checkout.view()?, &rules, payment)? else { continue };
        let report = ShippingReport::new(order.id, payment.into(), app_id, checkout.now_ms);
        create(checkout, checkout.ids.next(checkout.now_ms, checkout.reign), &report, decided).await?;
    }
    Ok(())
}

/// Makes the existing reports of an order due. Returns their payments.
pub(super) async fn revise(checkout: &Checkout<'_>, order: OrderId, decided: &mut Decided) -> FlowResult<Vec<Uid>> {
    if !checkout.applied_rules()?.reports_shipments() {
        return Ok(Vec::new());
    }
    let reports = reports_of(&checkout.view()?, order)?;
    let action = ShippingReportAction::Revise { now_ms: checkout.now_ms };
    let mut payments = Vec::new();
    for (id, payment) in reports {
        perform::<ShippingReport>(checkout, id, &action, decided).await?;
        payments.push(payment);
    }
    Ok(payments)
}

/// A transaction can have several steps of an order, but can change a document only once.
fn has_report(decided: &Decided, order: OrderId) -> FlowResult<bool> {
    Ok(all_written::<ShippingReport>(decided)?.iter().any(|(_, report)| report.order_id == order))
}

/// Returns the id of each report with that of its payment.
fn reports_of(view: &ReadView, order: OrderId) -> Result<Vec<(Uid, Uid)>> {
    let mut reports = Vec::new();
    for id in view.document_ids::<ShippingReport>(ShippingReport::of_order(order), None, false) {
        let id = id?.uid();
        reports.extend(view.content::<ShippingReport>(id)?.map(|report| (id, report.payment_id.uid())));
    }
    Ok(reports)
}

/// Returns the mini program of a payment, if its shipments are reported.
fn reporting_app(view: &ReadView, rules: &ShopRules, payment: Uid) -> Result<Option<String>> {
    let payment = view.content::<Payment>(payment)?.filter(|payment| payment.scene == PaymentScene::Jsapi);
    let Some(Payment { provider_account_id: Some(account), app_id, .. }) = payment else { return Ok(None) };
    let Some(account) = rules.provider_accounts.get(&account.uid()) else { return Ok(None) };
    let app_id = app_id.or_else(|| account.app_ids().next().map(str::to_owned));
    Ok(app_id.filter(|app_id| account.options.shipping_app_ids.contains(app_id)))
}
