//! The objectives with their error budgets, for operators.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    response::{problem::ApiResult, time::Time, typed::Json},
};
use agora_domain::people::Permission;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    board::{ServiceBoard, ServiceState, maintenance_periods},
    deployments::Deployment,
    history::WINDOW_MS,
    jobs,
    periods::PeriodSet,
    reliability::{DeploymentRates, Reliability},
    services::{BackgroundWork, OBJECTIVES, ShopService},
    status::{ServiceOutage, good_share},
};

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/cluster/objectives", Access::Admin, "getObjectives", show)
        .needs(Permission::ClusterRead)
        .about("Returns the objectives of the cluster's services with their budgets for the last 30 days.")
}

#[derive(Serialize, JsonSchema)]
struct Objectives {
    /// The time 30 days ago, or that of the first measurement if it is later.
    measured_since: Time,
    updated_at: Time,
    /// All services, beginning with the whole shop.
    services: Vec<ServiceObjectives>,
    /// The objectives of the work that no request waits for.
    work: Vec<WorkObjective>,
    /// The latest 50 outages of 30 days, newest first. The public list omits those that ended
    /// within 10 seconds.
    outages: Vec<ServiceOutage>,
    /// The failures of the last 30 days, with MTBF and MTTR.
    reliability: Reliability,
    /// How the deployments of the last 30 days have ended.
    deployment_rates: DeploymentRates,
    /// The releases that the voters have run, newest first, also those before the 30 days.
    deployments: Vec<Deployment>,
}

#[derive(Serialize, JsonSchema)]
struct ServiceObjectives {
    name: ShopService,
    status: ServiceState,
    /// Time without an outage, responses below status 500, responses within 500 ms, and responses
    /// within 1 s.
    objectives: Vec<ErrorBudget>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct WorkObjective {
    name: BackgroundWork,
    /// Its `errors` are what was given up after all retries.
    objective: ErrorBudget,
}

/// Amounts are seconds for `availability`, and requests, calls or events otherwise.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Objective")]
pub struct ErrorBudget {
    #[schemars(extend("enum" = OBJECTIVES))]
    pub name: &'static str,
    /// The share that must be good, from 0 to 1.
    pub target: f64,
    /// The share that was good; null if nothing was measured.
    pub achieved: Option<f64>,
    /// The measured amount.
    pub total: f64,
    /// The amount that was down, failed or slow.
    pub bad: f64,
    /// The bad amount that the target allows: of 30 whole days, or of the measured requests.
    pub budget: f64,
    /// The unused share of the budget; negative if the objective is missed.
    pub budget_remaining: f64,
}

impl ErrorBudget {
    /// The budget is a share of `base`.
    fn new(name: &'static str, target: f64, [bad, total, base]: [f64; 3]) -> Self {
        // Targets have four decimals.
        let budget = ((1.0 - target) * 1e4).round() * base / 1e4;
        let budget_remaining = good_share(bad, budget).unwrap_or(1.0);
        Self { name, target, achieved: good_share(bad, total), total, bad, budget, budget_remaining }
    }
}

pub fn budgets(board: &ServiceBoard, service: ShopService, maintenance: &PeriodSet) -> [ErrorBudget; 4] {
    let window = board.history.window(board.last.at_ms);
    let down_ms = board.history.outages(service, &window, maintenance).ms_within(&window);
    let requests = board.history.requests(service, &window);
    let of_requests = |bad: u64, total: u64| [bad, total, total].map(|count| count as f64);
    // A new shop has the downtime of a whole window, or its first restart would spend the budget.
    let amounts = [
        [down_ms, window.end - window.start, WINDOW_MS].map(|ms| ms as f64 / 1e3),
        of_requests(requests.failed, requests.all),
        of_requests(requests.slow[0], requests.timed),
        of_requests(requests.slow[1], requests.timed),
    ];
    std::array::from_fn(|at| ErrorBudget::new(OBJECTIVES[at], service.targets()[at], amounts[at]))
}

pub fn work_budget(board: &ServiceBoard, work: BackgroundWork) -> ErrorBudget {
    let done = board.history.work(work, &board.history.window(board.last.at_ms));
    ErrorBudget::new("errors", work.target(), [done.failed, done.all, done.all].map(|count| count as f64))
}

async fn show(call: Call) -> ApiResult<Json<Objectives>> {
    jobs::exchange(&call.api).await;
    let maintenance = maintenance_periods(&call.api);
    let board = ServiceBoard::of(&call.api).lock();
    let window = board.history.window(board.last.at_ms);
    let services = ShopService::ALL.map(|service| ServiceObjectives {
        name: service,
        status: board.state(service),
        objectives: budgets(&board, service, &maintenance).into(),
    });
    let body = Objectives {
        measured_since: Time(window.start),
        updated_at: Time(window.end),
        services: services.into(),
        work: BackgroundWork::ALL.map(|name| WorkObjective { name, objective: work_budget(&board, name) }).into(),
        outages: ServiceOutage::latest(&board, &maintenance, 0),
        reliability: Reliability::of(&board, &maintenance),
        deployment_rates: DeploymentRates::of(&board, &maintenance),
        deployments: board.history.releases.deployments(),
    };
    Ok(Json::new(&body))
}
