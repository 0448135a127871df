//! The objectives with their error budgets, for operators.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{list, object, of, one_of, or_null, time},
        time::Time,
    },
};
use agora_domain::people::Permission;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    board::{ServiceBoard, maintenance_periods},
    history::WINDOW_MS,
    jobs,
    periods::PeriodSet,
    services::{OBJECTIVES, ShopService},
    status::{ServiceOutage, good_share},
};

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/cluster/objectives", Access::Admin, "getObjectives", show)
        .needs(Permission::ClusterRead)
        .about("Returns the objectives of the cluster's services with their budgets for the last 30 days.")
        .gives("Objectives")
}

pub fn schemas() -> Value {
    let number = || json!({"type": "number"});
    json!({
        "Objectives": object([
            ("measured_since", time()),
            ("updated_at", time()),
            ("services", list("ServiceObjectives")),
            ("outages", list("Outage")),
        ]),
        "ServiceObjectives": object([
            ("name", of("ServiceName")),
            ("status", of("ServiceState")),
            ("objectives", list("Objective")),
        ]),
        "Objective": object([
            ("name", one_of(&OBJECTIVES)),
            ("target", number()),
            ("achieved", or_null(number())),
            ("total", number()),
            ("bad", number()),
            ("budget", number()),
            ("budget_remaining", number()),
        ]),
    })
}

/// Amounts are seconds for availability, and requests otherwise.
#[derive(Debug, Serialize)]
pub struct ErrorBudget {
    pub name: &'static str,
    pub target: f64,
    pub achieved: Option<f64>,
    pub total: f64,
    pub bad: f64,
    pub budget: f64,
    pub budget_remaining: f64,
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
    std::array::from_fn(|at| {
        let ([bad, total, base], target) = (amounts[at], service.targets()[at]);
        // Targets have four decimals.
        let budget = ((1.0 - target) * 1e4).round() * base / 1e4;
        let budget_remaining = good_share(bad, budget).unwrap_or(1.0);
        ErrorBudget {
            name: OBJECTIVES[at],
            target,
            achieved: good_share(bad, total),
            total,
            bad,
            budget,
            budget_remaining,
        }
    })
}

async fn show(call: Call) -> ApiResult<Reply> {
    jobs::exchange(&call.api).await;
    let maintenance = maintenance_periods(&call.api);
    let board = ServiceBoard::of(&call.api).lock();
    let window = board.history.window(board.last.at_ms);
    let services = ShopService::ALL.map(|service| {
        json!({"name": service, "status": board.state(service), "objectives": budgets(&board, service, &maintenance)})
    });
    let body = json!({
        "measured_since": Time(window.start),
        "updated_at": Time(window.end),
        "services": services,
        "outages": ServiceOutage::latest(&board, &maintenance, 0),
    });
    Ok(Reply::json(Success::Ok, &body))
}
