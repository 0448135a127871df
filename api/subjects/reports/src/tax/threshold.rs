//! Compares the sales to consumers in other member states with the EU's threshold, for *Today* and for an alert.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Duration,
};

use agora_api_base::{
    config::ApiConfig,
    parts::Part,
    prometheus::MetricsPage,
    response::{money::MoneyView, problem::ApiResult},
    state::ApiState,
};
use agora_domain::{
    Currency, Money,
    pricing::{RuleSet, TaxPolicy, TaxReason},
};
use agora_facts::{FactDetail, FactRow, FactSeries};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{facts::fact_store, period::CALCULATIONS, reading::FactReading};

/// The part of the threshold from which it is near, in percent.
const NEAR_PERCENT: i128 = 80;
/// Interval between two comparisons for the alert.
const INTERVAL: Duration = Duration::from_secs(900);

/// The sales without tax to consumers in other member states, in the shop's currency.
#[derive(Serialize, JsonSchema)]
pub struct TaxThreshold {
    /// `NEAR` from 80 % in this year. `EXCEEDED` above 100 % in this year or the last.
    #[schemars(extend("enum" = ["BELOW", "NEAR", "EXCEEDED"]))]
    status: &'static str,
    /// The policy's `threshold_minor`.
    limit: MoneyView,
    /// The sales of this calendar year.
    this_year: MoneyView,
    /// The sales of the calendar year before.
    last_year: MoneyView,
    /// The sales of this year in other currencies. They do not count for `status`, for lack of exchange rates.
    unconverted: Vec<MoneyView>,
}

struct ThresholdExceeded(AtomicBool);

impl Part for ThresholdExceeded {
    fn new(_: &ApiConfig) -> Self {
        Self(AtomicBool::new(false))
    }
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let is_exceeded = api.part::<ThresholdExceeded>().0.load(Relaxed) && api.leader() == Some(api.node);
    let help = "1 on the leader while sales at the home rate exceed the EU's threshold.";
    page.gauge("agora_tax_threshold_exceeded", help, is_exceeded.into());
}

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_job("tax_threshold", move |_| {
        let api = state.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState) -> ApiResult<()> {
    api.part::<ThresholdExceeded>().0.store(false, Relaxed);
    loop {
        tokio::time::sleep(INTERVAL).await;
        check_tax_threshold(api).await?;
    }
}

/// Sets the metric of the alert.
///
/// # Errors
/// The facts or the rows cannot be read.
pub async fn check_tax_threshold(api: &ApiState) -> ApiResult<()> {
    let rules = api.shop.rules()?;
    let mut is_exceeded = false;
    if limit_at(rules.pricing.set(), api.shop.now_ms()).is_some() {
        let Some(progress) = fact_store(api).progress() else { return Ok(()) };
        let permit = CALCULATIONS.take(api).await;
        let reading = FactReading::of_shop(api, api.shop.read_local()?, progress)?;
        let read = move |reading: &FactReading| threshold(reading, rules.pricing.set());
        is_exceeded = reading.run(permit, read).await?.0.is_some_and(|found| found.status == "EXCEEDED");
    }

    api.part::<ThresholdExceeded>().0.store(is_exceeded, Relaxed);
    Ok(())
}

/// Returns the policy and its threshold, unless the shop charges the rates of destinations.
fn limit_at(set: &RuleSet, now_ms: i64) -> Option<(&TaxPolicy, i64)> {
    let policy: &TaxPolicy = set.tax.policy.as_ref()?;
    let has_home_rates = policy.destination_from.is_none_or(|from| now_ms < from.ms());
    Some((policy, policy.threshold_minor.filter(|_| has_home_rates)?))
}

pub fn threshold(reading: &FactReading, set: &RuleSet) -> ApiResult<Option<TaxThreshold>> {
    let Some((policy, limit_minor)) = limit_at(set, reading.now_ms) else { return Ok(None) };

    let is_other_member = |place: &str| {
        !place.starts_with(set.trade.country.as_str())
            && policy.members.iter().any(|one| place.starts_with(one.as_str()))
    };
    // Without a recorded reason, a business cannot be told from a consumer.
    let counts = |row: &FactRow| match row.line_keys.tax_reason {
        Some(TaxReason::HomeRate) => true,
        None | Some(TaxReason::Unrecorded | TaxReason::NoRate | TaxReason::Destination | TaxReason::SmallBusiness) => {
            row.line_keys.tax_place.as_deref().or(row.order_keys.region.as_deref()).is_some_and(is_other_member)
        }
        Some(_) => false,
    };

    let month: i32 = reading.zone.written(reading.now_ms, "%m").parse().unwrap_or(1);
    let years = [-12, 0, 12].map(|months| reading.zone.month_start(reading.now_ms, months + 1 - month));
    let mut sums = BTreeMap::<Currency, [i64; 2]>::new();
    reading.scan_all(FactSeries::Sales, &years, FactDetail::Keys, &mut |year, row| {
        if let Some(currency) = row.order_keys.currency.filter(|_| !row.order_keys.is_test && counts(row)) {
            let sum = &mut sums.entry(currency).or_default()[year];
            *sum = sum.saturating_add(row.sums.net_sales()).saturating_add(row.sums.shipping);
        }
        Ok(())
    })?;

    let [last_minor, this_minor] = sums.remove(&set.currency).unwrap_or_default();
    let others = sums.into_iter().map(|(currency, [_, minor])| Money::new(minor, currency));
    let status = if last_minor.max(this_minor) > limit_minor {
        "EXCEEDED"
    } else if i128::from(this_minor) * 100 >= i128::from(limit_minor) * NEAR_PERCENT {
        "NEAR"
    } else {
        "BELOW"
    };
    let money = |minor: i64| MoneyView::from(Money::new(minor, set.currency));
    Ok(Some(TaxThreshold {
        status,
        limit: money(limit_minor),
        this_year: money(this_minor),
        last_year: money(last_minor),
        unconverted: others.filter(|sum| sum.minor > 0).map(MoneyView::from).collect(),
    }))
}
