//! Records a verified callback about a reversal. It may arrive before the shop knows of the capture,
//! and may lack the shop's number or the amount, so the provider is queried for what is missing.

use agora_actors::Consistency;
use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_connectors::{PaymentProvider, ProviderCall, ProviderPayment};
use agora_domain::payments::{Payment, PaymentReport, ReversalReport};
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
        let report = self.query(self.provider.complete_reversal(&request, report, self.now_ms)).await?;
        let has_news = record_reversals(self.api, document.id, capture, vec![report], self.deadline).await?;
        Ok(if has_news { "accepted" } else { "repeated" })
    }

    async fn stored(&self, name: &str) -> ApiResult<Option<StoredPayment>> {
        let view = self.api.shop.read(Consistency::Linearizable, None, self.deadline).await?;
        match view.document_by_code::<Payment>(name)? {
            Some(document) => StoredPayment::of(document).map(Some),
            None => name.parse().map_or(Ok(None), |id| StoredPayment::find(&view, id)),
        }
    }

    async fn query<T>(&self, call: ProviderCall<'_, T>) -> ApiResult<T> {
        let silent = |_| Problem::new(Code::ProviderUnavailable, "the provider has not responded in time");
        let result = timeout_at(self.deadline, call).await.map_err(silent)?;
        result.map_err(|error| Problem::new(Code::ProviderError, error.to_string()))
    }
}
