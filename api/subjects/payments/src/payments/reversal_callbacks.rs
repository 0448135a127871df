//! Records a verified callback about a reversal. It may arrive before the shop knows of the capture,
//! and may lack the shop's number or the amount, so the provider is queried for what is missing.

use agora_actors::Consistency;
use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_connectors::{PaymentProvider, ProviderCall, ProviderPayment};
use agora_domain::{
    order::PaymentMethod,
    payments::{Payment, PaymentReport, ReversalReport},
};
use tokio::time::{Instant, timeout_at};

use super::view::StoredPayment;
use crate::reversals::record_reversals;

pub struct ReversalCallback<'a> {
    pub api: &'a ApiState,
    pub provider: &'a dyn PaymentProvider,
    pub now_ms: i64,
    pub deadline: Instant,
}

impl ReversalCallback<'_> {
    /// Returns the payment with a `pay_no` or transaction id, unless another system has made it.
    pub async fn find_payment(&self, name: &str) -> ApiResult<Option<StoredPayment>> {
        if let Some(stored) = self.stored(name).await? {
            return Ok(Some(stored));
        }
        match self.query(self.provider.pay_no_of(name)).await? {
            Some(pay_no) => self.stored(&pay_no).await,
            None => Ok(None),
        }
    }

    /// Returns the `result` in the metrics.
    pub async fn record(&self, stored: StoredPayment, report: ReversalReport) -> ApiResult<&'static str> {
        let StoredPayment { document, payment } = stored;
        let request = ProviderPayment::new(document.id, &payment);
        let mut capture = None;
        if !payment.status.is_captured() {
            match self.query(self.provider.query(&request, self.now_ms)).await? {
                // Money of another amount is never booked, so its return is not either.
                PaymentReport::Paid { amount, .. } if amount != payment.collected() => return Ok("ignored"),
                paid @ PaymentReport::Paid { .. } => capture = Some(paid),
                _ => return Err(Problem::new(Code::ProviderError, "the provider does not confirm the payment yet")),
            }
        }
        let reports = if payment.provider == PaymentMethod::Paypal {
            self.all_reversals(request, capture.as_ref(), &report.provider_ref).await?
        } else {
            vec![self.query(self.provider.complete_reversal(&request, report, self.now_ms)).await?]
        };
        let has_news = record_reversals(self.api, document.id, capture, reports, self.deadline).await?;
        Ok(if has_news { "accepted" } else { "repeated" })
    }

    /// Returns the state of the order that the shop has created at PayPal. Anybody who knows the public client id
    /// can create another one with the shop's number and their own payee, and its events are genuine.
    pub async fn own_report(&self, stored: &StoredPayment) -> ApiResult<PaymentReport> {
        let request = ProviderPayment::new(stored.document.id, &stored.payment);
        match self.query(self.provider.query(&request, self.now_ms)).await? {
            PaymentReport::StillOpen | PaymentReport::Closed => {
                Err(Problem::new(Code::ProviderError, "the provider does not confirm the payment yet"))
            }
            report => Ok(report),
        }
    }

    /// Fails until the provider lists the `named` one, so that it repeats its callback.
    async fn all_reversals(
        &self,
        mut request: ProviderPayment,
        capture: Option<&PaymentReport>,
        named: &str,
    ) -> ApiResult<Vec<ReversalReport>> {
        if let Some(PaymentReport::Paid { transaction_id, .. }) = capture {
            request.transaction_id = Some(transaction_id.clone());
        }

        let reports = self.query(self.provider.reversals(&request, self.now_ms)).await?;
        if reports.iter().all(|report| report.provider_ref != named) {
            return Err(Problem::new(Code::ProviderError, format!("the provider does not list {named} yet")));
        }
        Ok(reports)
    }

    async fn stored(&self, name: &str) -> ApiResult<Option<StoredPayment>> {
        let view = self.api.shop.read(Consistency::Linearizable, None, self.deadline).await?;
        match view.document_by_code::<Payment>(name)? {
            Some(document) => StoredPayment::of(document).map(Some),
            None => name.parse().map_or(Ok(None), |id| StoredPayment::find(&view, id)),
        }
    }

    pub async fn query<T>(&self, call: ProviderCall<'_, T>) -> ApiResult<T> {
        let silent = |_| Problem::new(Code::ProviderUnavailable, "the provider has not responded in time");
        let result = timeout_at(self.deadline, call).await.map_err(silent)?;
        result.map_err(|error| Problem::new(Code::ProviderError, error.to_string()))
    }
}
