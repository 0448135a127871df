//! `/flash-sales`: limited units at a lower price, and the queues for them.

use agora_actors::ReadView;
use agora_api_base::{
    access::permissions::OpenTo,
    documents,
    endpoint::{Call, Endpoint, OptionalBody, written_document},
    forms::{Form, routes, without_faults},
    request::inputs::GivenId,
    response::{problem::ApiResult, text::Text, typed::Json},
    shared::queue_tokens::seal_queue_token,
};
use agora_domain::{
    AccountId, Command, Uid, document::DocumentId, id::PrefixedId, people::Permission, pricing::FlashSale,
    purchase::QueuePass, quota::QuotaKey, rule_request::RuleRequest, shop::QueuePlace, time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    coupons::customer_of,
    lists::{self, ListedUsage},
};

const PATH: &str = "/api/v2/flash-sales";
const ONE: &str = "/api/v2/flash-sales/{flash_sale_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createFlashSale")
            .needs(Permission::PromotionsWrite)
            .about("Creates a flash sale."),
        lists::list(PATH, "listFlashSales", Some(usage))
            .needs(Permission::PromotionsRead)
            .about("Lists flash sales with their sold units, oldest first."),
        documents::read::<FlashSale>(ONE, "getFlashSale")
            .needs(Permission::PromotionsRead)
            .about("Returns a flash sale.")
            .returns_also::<ListedUsage<FlashSaleUsage>>(),
        routes::patch(&FORM, ONE, "changeFlashSale")
            .needs(Permission::PromotionsWrite)
            .about("Changes, pauses or resumes a flash sale, if `If-Match` names its version."),
        documents::delete::<FlashSale>(ONE, "deleteFlashSale")
            .needs(Permission::PromotionsWrite)
            .about("Deletes a flash sale that was never used."),
        lists::usage("/api/v2/flash-sales/{flash_sale_id}/usage", "getFlashSaleUsage", usage)
            .needs(Permission::PromotionsRead)
            .about("Returns the sold and the remaining units of a flash sale. Unpaid orders count."),
        Endpoint::write(Method::POST, "/api/v2/flash-sales/{flash_sale_id}/queue-token", "joinQueue", join_queue)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Returns the token for a customer's place in the queue. Asking again returns the same place."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct FlashSaleUsage {
    /// Units of the quota. Those of an order that ends unpaid return.
    sold: u64,
    /// Units of the quota. Those of an order that ends unpaid return.
    left: u64,
}

static FORM: Form<FlashSale> = Form::new(without_faults);

fn usage(rows: &ReadView, id: Uid, sale: &FlashSale) -> ApiResult<FlashSaleUsage> {
    let sold = rows.quota_used(QuotaKey::Uses(id))?;
    Ok(FlashSaleUsage { sold, left: sale.quota.saturating_sub(sold) })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewQueueToken {
    /// Required unless a customer sends the request.
    customer_id: Option<GivenId<AccountId>>,
}

#[derive(Serialize, JsonSchema)]
struct QueueToken {
    /// For `queue_tokens` of the order. It reserves no units.
    token: String,
    flash_sale_id: DocumentId<FlashSale>,
    customer_id: Text<AccountId>,
    /// The token is valid from this time on.
    admitted_at: Timestamp,
    expires_at: Timestamp,
    /// The time until `admitted_at`, in milliseconds.
    wait_ms: u64,
}

async fn join_queue(
    call: Call,
    id: DocumentId<FlashSale>,
    OptionalBody(given): OptionalBody<NewQueueToken>,
) -> ApiResult<Json<QueueToken>> {
    let flash_sale = id.uid();
    let customer = customer_of(&call, given.customer_id)?;
    let written = call.write(Command::Rule(RuleRequest::JoinQueue { flash_sale, customer })).await?;
    let place: QueuePlace = written_document(&written)?.read()?;
    let (from_ms, until_ms) = (place.admitted_at.ms(), place.expires_at.ms());
    let body = QueueToken {
        token: seal_queue_token(&call.api, QueuePass { flash_sale, account: customer, from_ms, until_ms }),
        flash_sale_id: id,
        customer_id: Text(customer),
        admitted_at: place.admitted_at,
        expires_at: place.expires_at,
        // The client's own clock may be wrong.
        wait_ms: (from_ms - call.api.shop.now_ms()).max(0).unsigned_abs(),
    };
    Ok(Json::new(&body).written(&written))
}
