//! Asks apps for shipping fees and tax rates. A wrong or late answer counts as a failure, never as a rate of 0.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};

use agora_actors::{BoxFuture, WriteError, WriteRequest, Written};
use agora_connectors::{ProviderError, read_answer};
use agora_domain::{
    Command, Uid,
    app::AppCapability,
    pricing::{AppTaxRates, RateAnswer, RateAnswers, RateQuestion, RatedGoods, ServiceRates},
};
use futures_util::future::join_all;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use super::app_clients::app_client;
use crate::{
    config::ApiConfig, parts::Part, prometheus::MetricsPage, response::problem::ApiResult, slots::WorkSlots,
    state::ApiState,
};

/// Maximum time for an answer. Rating services ask several carriers in turn.
const CALL_TIMEOUT: Duration = Duration::from_secs(4);
/// Maximum number of concurrent calls for one request.
const CALLS_MAX: usize = 20;
/// Limits the concurrent calls of a node. The wait for a slot is part of [`CALL_TIMEOUT`].
const CALL_SLOTS: WorkSlots = WorkSlots::new(128);
/// Maximum number of times that a write is sent again. The second is needed if the shop changes meanwhile.
const ROUNDS_MAX: usize = 3;
/// Maximum number of calls that the buyers at one address cause in an hour.
const PER_HOUR_MAX: u64 = 600;
/// Number of outages in a row after which an app is left alone for [`PAUSE_MS`].
const OUTAGES_MAX: u32 = 5;
const PAUSE_MS: i64 = 30_000;

#[derive(Default)]
struct RateCalls {
    answers: AtomicU64,
    failures: AtomicU64,
    /// The number of outages in a row and the time of the last attempt, by app and by whether it is about tax.
    outages: Mutex<BTreeMap<(Uid, bool), (u32, i64)>>,
}

impl Part for RateCalls {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl RateCalls {
    /// After a pause, one call tests the app while the others still fail at once.
    fn admits(&self, service: (Uid, bool), now_ms: i64) -> bool {
        let mut outages = self.outages.lock();
        let (count, last_ms) = outages.entry(service).or_default();
        let is_admitted = *count < OUTAGES_MAX || now_ms - *last_ms >= PAUSE_MS;
        if is_admitted {
            *last_ms = now_ms;
        }
        is_admitted
    }

    fn record(&self, service: (Uid, bool), is_outage: bool) {
        let mut outages = self.outages.lock();
        let (count, _) = outages.entry(service).or_default();
        *count = if is_outage { count.saturating_add(1) } else { 0 };
    }
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let RateCalls { answers, failures, .. } = api.part::<RateCalls>();
    page.counter("agora_rate_app_answers_total", "Fees and tax rates that apps have given.", answers.load(Relaxed));
    page.counter("agora_rate_app_failures_total", "Calls for fees or tax without an answer.", failures.load(Relaxed));
}

/// # Errors
/// The answer is malformed, or does not fit the goods.
pub fn read_rates(is_about_tax: bool, goods: &RatedGoods, answer: &Value) -> Result<RateAnswer, ProviderError> {
    let wrong = |fault: String| Err(ProviderError::Refused(fault));
    if is_about_tax {
        let rates: AppTaxRates = read_answer(answer)?;
        rates.fault(goods).map_or(Ok(RateAnswer::Tax(rates)), wrong)
    } else {
        let rates: ServiceRates = read_answer(answer)?;
        rates.fault(goods).map_or(Ok(RateAnswer::Shipping(rates)), wrong)
    }
}

async fn call(api: &ApiState, question: &RateQuestion) -> Result<RateAnswer, ProviderError> {
    let (name, capability) = if question.is_about_tax {
        ("tax.rates", AppCapability::Tax)
    } else {
        ("shipping.rates", AppCapability::ShippingRates)
    };
    let found = api.shop.read_local().ok().and_then(|view| app_client(api, &view, question.app).ok());
    let Some((_, client)) = found.filter(|(app, _)| app.offers(capability)) else {
        return Err(ProviderError::Refused("the app is disabled, or its secret cannot be read".into()));
    };

    let calling = async {
        let _slot = CALL_SLOTS.take(api).await;
        client.call(name, json!(question.goods), api.shop.wall_ms()).await
    };
    let answer = timeout(CALL_TIMEOUT, calling).await;
    let answer = answer.map_err(|_| ProviderError::Unavailable(format!("no answer within {CALL_TIMEOUT:?}")))??;
    read_rates(question.is_about_tax, &question.goods, &answer)
}

async fn ask(api: &ApiState, question: &RateQuestion) -> RateAnswer {
    let calls = api.part::<RateCalls>();
    let service = (question.app, question.is_about_tax);
    if !calls.admits(service, api.shop.now_ms()) {
        return RateAnswer::Failed;
    }

    let result = call(api, question).await;
    // The mistyped addresses of one buyer must not switch the app off for all.
    let is_outage = matches!(result, Err(ProviderError::Unavailable(_) | ProviderError::Keys(_)));
    calls.record(service, is_outage);
    let counter = if result.is_ok() { &calls.answers } else { &calls.failures };
    counter.fetch_add(1, Relaxed);
    result.unwrap_or_else(|_| {
        // The app's message may quote the address.
        tracing::warn!(app = %question.app, is_outage, "an app has given no rates; its setting on_failure applies");
        RateAnswer::Failed
    })
}

async fn find_or_ask(
    api: &ApiState,
    network: Option<IpAddr>,
    key: Uid,
    question: &RateQuestion,
) -> ApiResult<RateAnswer> {
    if let Some(known) = api.shop.agreed_rate(key, None).await {
        return Ok(known);
    }

    api.limits.count_rate_call(network, PER_HOUR_MAX)?;
    let received = ask(api, question).await;
    Ok(api.shop.agreed_rate(key, Some(received)).await.unwrap_or(RateAnswer::Failed))
}

/// Returns an answer to each question, from the cache or from the app.
///
/// # Errors
/// 429 for a buyer who has caused too many calls. A fallback would let that buyer choose the cheaper fee.
pub(super) async fn answers(
    api: &ApiState,
    network: Option<IpAddr>,
    questions: Vec<RateQuestion>,
) -> ApiResult<RateAnswers> {
    let distinct = BTreeMap::from_iter(questions.into_iter().map(|question| (question.key(), question)));
    let distinct = Vec::from_iter(distinct);

    let mut known = RateAnswers::new();
    for some in distinct.chunks(CALLS_MAX) {
        let calls: Vec<_> = some.iter().map(|(key, question)| find_or_ask(api, network, *key, question)).collect();
        let answered = join_all(calls).await;
        for ((key, _), answer) in some.iter().zip(answered) {
            known.insert(*key, answer?);
        }
    }
    Ok(known)
}

/// Submits a write, and again with the answers to the leader's questions. They are no part of the fingerprint, so
/// a retry gets the stored outcome whatever the app would answer by then.
pub(crate) fn submit(
    api: &ApiState,
    network: Option<IpAddr>,
    request: WriteRequest,
    mut deadline: Instant,
) -> BoxFuture<'_, ApiResult<Written>> {
    Box::pin(async move {
        let mut known = RateAnswers::new();
        let mut result = api.shop.submit(request.clone(), deadline).await;
        for _ in 0..ROUNDS_MAX {
            let Err(WriteError::NeedsRates(questions)) = &mut result else { break };
            let began = Instant::now();
            known.extend(answers(api, network, std::mem::take(questions)).await?);
            deadline += began.elapsed();

            let command = Command::Rated { command: Box::new(request.command.clone()), answers: known.clone() };
            result = api.shop.submit(WriteRequest { command, ..request }, deadline).await;
        }
        Ok(result?)
    })
}
