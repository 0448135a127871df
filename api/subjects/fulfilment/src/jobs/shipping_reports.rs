//! Turns shipping reports that are due into calls to WeChat.

use std::{future::pending, time::Duration};

use agora_actors::{
    JobResult,
    external::{CallFailure, CallRefusal, CallResult, Connector, LaneConfig},
};
use agora_api_base::{response::problem::ApiResult, shared::wechat_apps::wechat_apps, state::ApiState};
use agora_connectors::{SendFailure, WechatAppClient};
use agora_domain::{
    Command, Document, Order, OrderStatus,
    document::ListKey,
    fulfilment::{ShippingManifest, ShippingReport, ShippingReportAction, ShippingResult},
    id::PrefixedId,
    payments::Payment,
    time::DAY_MS,
};
use futures_util::future::BoxFuture;

const LANE: LaneConfig = LaneConfig {
    number: ShippingReport::LANE,
    name: ShippingReport::LANE_NAME,
    calls_max: 8,
    timeout: Duration::from_secs(15),
};
/// Interval between checks for the first report.
const FIRST_REPORT_PAUSE: Duration = Duration::from_secs(1);
/// Time from the deadline of a presale's balance to the shipment that is declared for it.
const PRESALE_HANDLING_MS: i64 = 7 * DAY_MS;

/// Starts the lane once the shop has a report, so that other shops neither see nor run it.
pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_node_job("lane of shipping reports", move || start_when_used(state.clone()));
}

async fn start_when_used(api: ApiState) -> JobResult {
    let has_report = || {
        let view = api.shop.read_local();
        view.is_ok_and(|view| view.document_ids::<ShippingReport>(ListKey::ALL, None, false).next().is_some())
    };
    while !has_report() {
        api.shop.cluster().pause(FIRST_REPORT_PAUSE).await;
    }
    api.shop.start_lane(LANE, ShippingReporter { api: api.clone() });
    // A job that returns is started again.
    pending().await
}

struct ShippingReporter {
    api: ApiState,
}

impl Connector for ShippingReporter {
    fn run<'a>(&'a self, document: &'a Document, now_ms: i64) -> BoxFuture<'a, Result<CallResult, CallFailure>> {
        Box::pin(async move {
            let report: ShippingReport = document.read().map_err(CallFailure::single)?;
            let Some(result) = self.call(&report, now_ms).await? else {
                return Ok(CallResult::Skipped(record(document, &report, ShippingResult::Current, now_ms)));
            };
            let command = record(document, &report, result.clone(), now_ms);
            let ShippingResult::Refused(reason) = result else { return Ok(CallResult::Answered(command)) };
            Ok(CallResult::Refused(CallRefusal {
                reason,
                cause: None,
                party: document.id,
                command: Some(command),
                can_wait: true,
            }))
        })
    }

    fn failed(&self, document: &Document, failure: CallFailure, now_ms: i64) -> Option<Command> {
        let report: ShippingReport = document.read().ok()?;
        let counts = !failure.is_outage || report.calls.counts_outage(now_ms);
        counts.then(|| record(document, &report, ShippingResult::CallFailed(failure.message), now_ms))
    }
}

impl ShippingReporter {
    /// Returns `None` if no request was needed.
    async fn call(&self, report: &ShippingReport, now_ms: i64) -> Result<Option<ShippingResult>, CallFailure> {
        let read = || -> ApiResult<_> {
            let apps = wechat_apps(&self.api, &self.api.shop.read_local()?)?;
            Ok((apps.into_iter().find(|app| app.app_id == report.app_id), self.shipped(report)?))
        };
        let (app, shipped) = read().map_err(|problem| CallFailure::single(problem.detail))?;
        let trade = shipped.ok_or_else(|| CallFailure::single("the order has no captured payment"))?;
        let Some(app) = app else {
            let reason = format!("the shop has no secret of {}: add the app to the settings of sign-in", report.app_id);
            return Ok(Some(ShippingResult::Refused(reason)));
        };
        match trade.report(&app.client, now_ms).await {
            Ok(()) => Ok(trade.needs_request().then_some(ShippingResult::Current)),
            Err(SendFailure::Final(reason)) => Ok(Some(ShippingResult::Refused(reason.text))),
            Err(SendFailure::Temporary(message)) => Err(CallFailure::single(message)),
            Err(SendFailure::Outage(message)) => Err(CallFailure::outage(message)),
        }
    }

    fn shipped(&self, report: &ShippingReport) -> ApiResult<Option<ReportedTrade>> {
        let (view, rules) = (self.api.shop.read_local()?, self.api.shop.rules()?);
        let Some(payment) = view.content::<Payment>(report.payment_id.uid())? else { return Ok(None) };
        let paid_ms = payment.paid_at.unwrap_or(report.revised_at).ms();
        let Some((transaction_id, order)) = payment.transaction_id.zip(view.order(report.order_id)?) else {
            return Ok(None);
        };
        let manifest = view.shipping_manifest(&order, rules.pricing.set())?;
        Ok(Some(ReportedTrade { transaction_id, paid_ms, order, manifest }))
    }
}

/// A payment at WeChat, and its goods.
struct ReportedTrade {
    transaction_id: String,
    paid_ms: i64,
    order: Order,
    manifest: ShippingManifest,
}

impl ReportedTrade {
    fn presale_ships_ms(&self) -> Option<i64> {
        let awaits_goods = !self.order.was_shipped() && !self.order.status().is_cancelled();
        let presale = self.order.presale().filter(|_| awaits_goods)?;
        Some(presale.balance_until_ms.saturating_add(PRESALE_HANDLING_MS))
    }

    fn needs_request(&self) -> bool {
        match self.presale_ships_ms() {
            Some(ships_ms) => WechatAppClient::takes_presale(self.paid_ms, ships_ms),
            None => WechatAppClient::takes_report(&self.manifest),
        }
    }

    async fn report(&self, client: &WechatAppClient, now_ms: i64) -> Result<(), SendFailure> {
        let Self { transaction_id, paid_ms, order, manifest } = self;
        if let Some(ships_ms) = self.presale_ships_ms() {
            return client.declare_presale(transaction_id, *paid_ms, ships_ms, now_ms).await;
        }

        client.report_shipping(transaction_id, manifest, now_ms).await?;

        // WeChat reminds only of parcels that a carrier has brought.
        let awaits_confirmation = order.status() == OrderStatus::Delivered && !manifest.parcels.is_empty();
        match order.delivered_ms().filter(|_| awaits_confirmation) {
            Some(delivered_ms) => client.remind_of_receipt(transaction_id, delivered_ms, now_ms).await,
            None => Ok(()),
        }
    }
}

fn record(document: &Document, report: &ShippingReport, result: ShippingResult, now_ms: i64) -> Command {
    let id = document.id.into();
    Command::Document(ShippingReportAction::Record { id, revision: report.revision, result, now_ms }.request(id))
}
