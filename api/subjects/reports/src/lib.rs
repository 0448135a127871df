//! Figures, tasks, warnings and the search across all subjects.

mod books_checks;
mod busy_figures;
mod cohorts;
mod discounts;
mod drops;
mod facts;
mod losses;
mod modules;
mod parquet;
mod period;
mod planning;
mod range;
mod reading;
mod reports;
mod sales;
mod search;
mod shortfalls;
mod spending;
mod tax;
mod underpriced;
mod unvalued;
mod visits;
mod warning_list;

use agora_api_base::{
    endpoint::Endpoint,
    prometheus::MetricsPage,
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::document::DocumentRules;

pub use self::{
    drops::check_drops,
    parquet::{
        report_export::{ReportExport, ReportExportAction},
        upload_facts,
    },
    tax::threshold::check_tax_threshold,
};

pub const SUBJECT: Subject =
    Subject { kinds: KINDS, start, write_metrics, paused: parquet::paused, chapter: CHAPTER, ..Subject::of(endpoints) };

static KINDS: &[DocumentRules] = &[
    DocumentRules::of::<visits::count::VisitCount>(),
    DocumentRules::of::<visits::settings::VisitSettings>(),
    DocumentRules::of::<parquet::report_export::ReportExport>(),
];

fn start(api: &ApiState) {
    facts::start(api);
    books_checks::start(api);
    drops::start(api);
    parquet::start(api);
    tax::threshold::start(api);
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    cohorts::write_metrics(api, page);
    parquet::write_metrics(api, page);
    planning::write_metrics(api, page);
    tax::threshold::write_metrics(api, page);
}

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[
        ("search", "Search", "Finds products for buyers, and anything for staff."),
        ("reports", "Reports", "Sales figures, losses, discounts and open tasks."),
        ("warnings", "Warnings", "What is allowed, but probably a mistake."),
        ("visits", "Visits", "Counts visitors without a cookie."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    let figures = [
        reports::endpoints(),
        sales::endpoints(),
        sales::agent::endpoints(),
        tax::endpoints(),
        losses::endpoints(),
        discounts::endpoints(),
        spending::endpoints(),
        planning::endpoints(),
        drops::endpoints(),
        cohorts::endpoints(),
    ];
    let others = [warning_list::endpoints(), search::endpoints(), visits::endpoints(), parquet::endpoints()];
    figures.into_iter().flatten().map(Endpoint::packed).chain(others.into_iter().flatten()).collect()
}
