//! The smoke test of one node.
//!
//! A test order in the live shop would take stock and a number, and every report, webhook and book
//! would have to omit it. So a [`buyer`] orders and pays in a [`branch`], with the same code and data.
//! What a branch cannot show is tested live: that the cluster commits a write, and that reports follow.

mod branch;
mod buyer;
mod steps;

use std::{sync::Arc, time::Duration};

use agora_api_base::{
    access::auth::{Caller, Principal},
    documents::own_writes::write_once,
    endpoint::{Call, Endpoint, JsonBody, disk_guard::check_room},
    request::{
        body::{Nothing, parse},
        headers::Reading,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    slots::WorkSlots,
};
use agora_api_providers::registry::is_connected;
use agora_domain::{
    Command, OrderId, Uid,
    order::PaymentMethod,
    people::{Permission, Role},
};
use http::Method;
use serde_json::Value;
use tokio::time::Instant;

use self::{
    branch::Assemble,
    steps::{BRANCH, LIVE, SmokeSteps, require},
};
pub use self::{
    buyer::invented_deliveries,
    steps::{SmokeStep, SmokeTest},
};

/// Maximum time for the reports to reach the rows.
const REPORT_TIMEOUT: Duration = Duration::from_secs(20);

/// Taken during a test.
const TURN: WorkSlots = WorkSlots::new(1);

pub fn endpoint(assemble: Assemble) -> Endpoint {
    Endpoint::act(Method::POST, "/api/v2/cluster/smoke", "runSmokeTest", move |call: Call, _: JsonBody<Nothing>| {
        run(call, assemble)
    })
    .needs(Permission::ClusterWrite)
    .about("Commits a write and reads a report, then signs in, orders and pays in a discarded branch of the shop.")
}

async fn run(mut call: Call, assemble: Assemble) -> ApiResult<Json<SmokeTest>> {
    let turn = TURN.try_take(&call.api).ok_or_else(|| {
        Problem::new(Code::RateLimited, "this node is running another smoke test").after(Duration::from_secs(5))
    })?;
    let (mut steps, api) = (SmokeSteps::begin(), call.api.clone());
    if steps.add("commit", LIVE, commit(&call).await) {
        steps.add("report", LIVE, report(&mut call).await);
        steps.add("methods", LIVE, payment_methods(&call));
        let buying = tokio::task::spawn_blocking(move || {
            // Held until the branch is closed, also if the client has disconnected.
            let _turn = turn;
            let ran = branch::run(&api, assemble, async |api, router| buyer::buy(api, router, &mut steps).await);
            if let Err(problem) = ran {
                steps.add("branch", BRANCH, Err(problem));
            }
            steps
        });
        steps = buying.await.map_err(Problem::storage)?;
    }
    Ok(Json::new(&SmokeTest { node: call.api.node, passed: steps.passed, steps: steps.steps }))
}

/// Cancels an order that cannot exist. The refusal takes the path of every write, but has no event.
async fn commit(call: &Call) -> ApiResult<String> {
    check_room(&call.api)?;
    let command = Command::CancelOrder { order: OrderId(Uid(0)), reason: String::new() };
    let request = write_once(&call.api, command);
    let key_hash = request.key.hash;
    let index = call.api.shop.submit(request, call.deadline).await?.index;
    let rows = call.view_from(Reading::One, index).await?;
    require(rows.outcome(key_hash)?.is_some(), "this node's rows lack the outcome of a committed write")?;
    Ok(format!(
        "the leader decided a write without an effect, a majority stored it as entry {index}, this node applied it"
    ))
}

/// The buyer in the branch has a wallet, and would not notice that real ones cannot pay.
fn payment_methods(call: &Call) -> ApiResult<String> {
    let (rules, rows, mut usable) = (call.api.shop.rules()?, call.api.shop.read_local()?, Vec::new());
    for &method in &rules.checkout.payment_methods {
        if is_connected(&call.api, &rows, method)? {
            usable.push(method.as_str());
        }
    }
    require(!usable.is_empty(), "buyers cannot pay: offer a payment method, and connect its provider")?;
    // No failure, because some shops sell only against prepaid credit.
    let remark = if usable == [PaymentMethod::Balance.as_str()] { " alone, so guests cannot pay" } else { "" };
    Ok(format!("buyers are offered {}{remark}; no provider was called", usable.join(", ")))
}

/// Reads with the rights of the shop, so the result must contain no figure.
async fn report(call: &mut Call) -> ApiResult<String> {
    let mut reports = (agora_api_reports::SUBJECT.endpoints)().into_iter();
    let sales = Arc::new(reports.find(|one| one.operation == "getSalesReport").expect("the sales report"));
    call.caller = Caller { principal: Principal::Shop, permissions: Role::Owner.permissions(), ..call.caller };
    let (rows, deadline) = (Arc::new(call.api.shop.read_local()?), Instant::now() + REPORT_TIMEOUT);
    loop {
        let mut reply = call.read_through(&sales, &[], &rows).await?;
        let report: Value = parse(&reply.take_body().await?)?;
        if report["building"] == false && report["as_of_index"].as_u64() >= Some(rows.index()) {
            return Ok(format!("the sales report is complete up to entry {}", report["as_of_index"]));
        }
        require(Instant::now() < deadline, "the sales report is still being built, or lags: repeat the test later")?;
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}
