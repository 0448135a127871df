//! The reports on what buyers do: coupons, payments, fulfilment, visitors and customers.

mod definitions;
mod figures;
mod metrics;
mod report;
mod schemas;
mod sums;
mod today;
mod views;
mod waiting;

use agora_api_base::endpoint::Endpoint;

use self::{definitions::REPORTS, schemas::StepReportSchema};
pub use self::{
    metrics::write_metrics,
    today::{buyers_today, today_schema},
};

pub fn endpoints() -> Vec<Endpoint> {
    let all: [Endpoint; REPORTS.len()] =
        [endpoint::<0>(), endpoint::<1>(), endpoint::<2>(), endpoint::<3>(), endpoint::<4>()];
    all.into()
}

fn endpoint<const AT: usize>() -> Endpoint {
    REPORTS[AT].endpoint::<StepReportSchema<AT>>()
}
