//! `/vat-checks` and `/orders/{order_no}/vat-check`: what VIES or HMRC says about the VAT ids of buyers.

pub mod follow_up;

use std::fmt;

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity, permissions::OpenTo},
    documents,
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid},
    request::{
        checked_body::{Check, Unchecked, ValidFields, apply},
        inputs::Label,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    shared::vat_checks::ForeignVatId,
};
use agora_domain::{
    OrderId,
    buyers::{VatCheck, VatCheckAction, VatResult},
    document::DocumentRequest,
    id::PrefixedId,
    invoices::vat_id,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::follow_up::CheckedOrder;

const CHECKS: &str = "/api/v2/vat-checks";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, CHECKS, "checkVatId", check_id)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::AlsoCartToken)
            .requires(Access::Shop)
            .about("Returns whether a VAT id counts as valid for an order now. It may wait five seconds for VIES."),
        documents::list::<VatCheck>(CHECKS, "listVatChecks", |_| Ok(VatCheck::TO_REVIEW))
            .needs(Permission::OrdersRead)
            .about(
                "Lists the checks about which staff must decide: VIES has answered late, never, or with another name.",
            ),
        Endpoint::act(Method::POST, "/api/v2/orders/{order_no}/vat-check", "checkOrderVatId", check_order)
            .needs(Permission::OrdersWrite)
            .or_needs(&[Permission::PaymentsWrite])
            .requires(Access::Shop)
            .about("Asks VIES or HMRC about the VAT id in an order's billing data. It changes no tax."),
        Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/vat-check/dismiss", "dismissVatCheck", dismiss)
            .needs(Permission::OrdersWrite)
            .or_needs(&[Permission::PaymentsWrite])
            .about(
                "Ends the follow-up of an order's VAT id. If the order was taxed, the buyer is told that this stays.",
            ),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct VatQuestion {
    /// With the prefix of its country. Spaces, dots and hyphens are ignored.
    #[schemars(extend("examples" = ["ATU12345678"]))]
    vat_id: String,
}

impl Unchecked for VatQuestion {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        let plain = vat_id(&self.vat_id);
        check.require(
            plain.is_some(),
            format_args!("{at}/vat_id"),
            "must be a VAT id with its country, such as DE123456789",
        );
        plain
    }
}

#[apply(ValidFields)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderVatQuestion {
    /// Records the id as valid without asking VIES. It names the evidence, such as a letter of the tax office.
    /// Needs `payments:write`.
    confirmed_by_hand: Option<Label<200>>,
}

#[derive(Default, Serialize, JsonSchema)]
struct VatAnswer {
    /// Null for an id that cannot change the tax: it is of no other member state, or the shop issues invoices
    /// without a VAT id of its own.
    result: Option<VatResult>,
    /// The registered name and address, if VIES discloses them. Only for the id of an order, and for clients
    /// that see contact data.
    holder: Option<String>,
}

async fn check_id(call: Call, Valid(plain): Valid<VatQuestion>) -> ApiResult<Json<VatAnswer>> {
    let mut answer = VatAnswer::default();
    if let Some(id) = ForeignVatId::new(&call.api, &plain) {
        answer.result = Some(id.current(&call).await?.result);
    }
    Ok(Json::new(&answer))
}

async fn check_order(
    call: Call,
    order: OrderId,
    Valid(given): OptionalValid<OrderVatQuestion>,
) -> ApiResult<Json<VatAnswer>> {
    let confirmed_by_hand = given.confirmed_by_hand;
    if confirmed_by_hand.is_some() && !call.may(Permission::PaymentsWrite) {
        return Err(Problem::new(Code::Forbidden, "a confirmation by hand needs the permission payments:write"));
    }

    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let found = CheckedOrder::read(&call.api, &view, order)?;
    let found = found.ok_or_else(|| Problem::not_found(OrderId::KIND, order.number()))?;
    drop(view);

    let Some(id) = &found.vat_id else { return Ok(Json::new(&VatAnswer::default())) };
    let (check, holder) = if confirmed_by_hand.is_some() {
        (VatCheck { result: VatResult::Valid, confirmed_by_hand, ..id.unanswered(&call.api) }, None)
    } else {
        id.ask(&call.api, ForeignVatId::wait_of(&call)).await
    };
    let answer = VatAnswer { result: Some(check.result), holder: holder.filter(|_| call.caller.sees_contacts) };
    let reply = Json::new(&answer);

    let Some(request) = found.record(&call.api, check) else { return Ok(reply) };
    let written = call.write_once(request).await?;
    Ok(reply.written(&written))
}

async fn dismiss(call: Call, order: OrderId, _: NoBody) -> ApiResult<Json<documents::DocumentView<VatCheck>>> {
    let request = DocumentRequest::perform::<VatCheck>(VatCheck::id_of(order), &VatCheckAction::Dismiss);
    documents::shown(&call.write(request).await?)
}
