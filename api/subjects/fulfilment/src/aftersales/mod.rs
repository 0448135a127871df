//! `/aftersales`: refunds without goods, returns, exchanges and claims.

mod bodies;
mod photos;
mod reads;
mod returnable;
mod settings;
mod step_bodies;
mod views;
mod writes;

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::Endpoint,
    request::parameters,
};
use agora_api_pictures::order_photos;
use agora_domain::{
    aftersales::{CaseStatus, CaseStep, CaseType},
    people::Permission,
};
use http::Method;
use serde_json::Value;

use self::{
    step_bodies::{
        AppealBody, CaseDecision, CaseNote, CaseRejection, InspectionBody, ReplacementParcel, ReturnParcelBody,
    },
    views::PATH,
    writes::step,
};

pub fn endpoints() -> Vec<Endpoint> {
    let mut all = vec![
        Endpoint::get("/api/v2/orders/{order_no}/returnable", Access::Shop, "getReturnable", returnable::respond)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Returns the units of an order that can be in a new after-sales case, and what they are worth."),
        Endpoint::write(Method::POST, "/api/v2/aftersales/photos", "uploadCasePhoto", photos::upload)
            .needs(Permission::AftersalesWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Stores a photo for a case of an order, scaled down and without metadata. The body is the picture.")
            .reads(&["order_no"])
            .describes(order_photos::parameter)
            .takes_file(),
        Endpoint::write(Method::POST, PATH, "createAftersale", writes::open)
            .needs(Permission::AftersalesWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Requests a refund, a return, an exchange or a compensation, or previews the request.")
            .reads(&["dry_run"]),
        Endpoint::get(PATH, Access::Shop, "listAftersales", reads::list)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Lists after-sales cases. Buyers see their own.")
            .reads(&[
                "order_no",
                "status_in",
                "type_in",
                "flagged",
                "overdue",
                "unpaid",
                "due",
                "sort",
                "limit",
                "cursor",
            ])
            .describes(list_parameter),
        Endpoint::get("/api/v2/aftersales/{aftersale_id}", Access::Shop, "getAftersale", reads::one)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Returns an after-sales case with its history."),
    ];
    all.extend(steps().into_iter().chain(settings::endpoints()));
    all
}

fn list_parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&CaseStatus::ALL.map(CaseStatus::as_str)),
        "type_in" => parameters::choices(&CaseType::ALL.map(CaseType::as_str), "Selects by type."),
        "flagged" => parameters::switch("1 selects cases with `flags`. Ignored for buyers."),
        "overdue" => parameters::switch("1 selects returns whose parcel is later than `expected_by`."),
        "due" => parameters::switch("1 selects withdrawals whose time to refund is over, or ends within two days."),
        "unpaid" => parameters::switch("1 selects inspected exchanges whose surcharge is not paid."),
        "sort" => parameters::sorting(&["-created_at", "created_at"]),
        _ => return None,
    })
}

fn steps() -> [Endpoint; 10] {
    [
        step("/api/v2/aftersales/{aftersale_id}/approve", "approveAftersale", |body| {
            CaseDecision::read(body, CaseStep::Approve)
        })
        .needs(Permission::AftersalesWrite)
        .about("Approves a request: refunds it, or waits for the goods. An exchange reserves its replacement.")
        .reads(&["dry_run"]),
        step("/api/v2/aftersales/{aftersale_id}/reject", "rejectAftersale", CaseRejection::read)
            .needs(Permission::AftersalesWrite)
            .about("Rejects a request, or inspected goods, which then leave the stock again."),
        step("/api/v2/aftersales/{aftersale_id}/appeal", "appealAftersale", AppealBody::read)
            .needs(Permission::AftersalesWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Requests a rejected case again. This is possible once."),
        step("/api/v2/aftersales/{aftersale_id}/cancel", "cancelAftersale", |body| {
            CaseNote::read(body, CaseStep::Cancel)
        })
        .needs(Permission::AftersalesWrite)
        .open_to(OpenTo::AlsoOrderToken)
        .about("Withdraws a request before any goods are sent."),
        step("/api/v2/aftersales/{aftersale_id}/buyer-ship", "sendReturn", ReturnParcelBody::read)
            .needs(Permission::AftersalesWrite)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Records that the buyer has sent the goods."),
        step("/api/v2/aftersales/{aftersale_id}/receive", "receiveReturn", |body| {
            CaseNote::read(body, CaseStep::Receive)
        })
        .needs(Permission::ShipmentsWrite)
        .about("Records that the returned goods have arrived. They are not in stock yet."),
        step("/api/v2/aftersales/{aftersale_id}/inspect", "inspectReturn", InspectionBody::read)
            .needs(Permission::ShipmentsWrite)
            .about("Counts returned units as good, damaged or lost, and adds them to the stock."),
        step("/api/v2/aftersales/{aftersale_id}/refund", "refundAftersale", |body| {
            CaseDecision::read(body, CaseStep::Refund)
        })
        .needs(Permission::AftersalesWrite)
        .about("Refunds inspected goods, also instead of exchanging them, or retries a failed refund.")
        .reads(&["dry_run"]),
        step("/api/v2/aftersales/{aftersale_id}/ship-replacement", "shipReplacement", ReplacementParcel::read)
            .needs(Permission::ShipmentsWrite)
            .about("Ships the replacement for inspected goods, and refunds a lower price.")
            .reads(&["dry_run"]),
        step("/api/v2/aftersales/{aftersale_id}/close", "closeAftersale", |body| CaseNote::read(body, CaseStep::Close))
            .needs(Permission::AftersalesWrite)
            .about("Closes a finished case, or one whose goods will not arrive."),
    ]
}
