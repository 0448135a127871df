//! `/flash-sales`: limited units at a lower price, and the queues for them.

use agora_actors::ReadView;
use agora_api_base::{
    access::permissions::OpenTo,
    documents::{
        self,
        forms::{
            form::{FieldType, FormField, currency, flag, name, optional, required, status},
            reader::{Form, without_faults},
            routes,
            write::customer_of,
        },
        path_id,
    },
    endpoint::{Call, Endpoint, written_document},
    request::body::parse_or_empty,
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{body, count, id, object, string, time},
    },
    shared::queue_tokens::seal_queue_token,
};
use agora_domain::{
    AccountId, Command, Uid, document::DocumentBody, id::PrefixedId, people::Permission, pricing::FlashSale,
    purchase::QueuePass, quota::QuotaKey, rule_request::RuleRequest, shop::QueuePlace,
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/flash-sales";
const ONE: &str = "/api/v2/flash-sales/{flash_sale_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createFlashSale")
            .needs(Permission::PromotionsWrite)
            .about("Creates a flash sale.")
            .takes("NewFlashSale")
            .makes("FlashSale"),
        routes::list(&FORM, PATH, "listFlashSales", Some(usage))
            .needs(Permission::PromotionsRead)
            .about("Lists flash sales with their sold units, oldest first.")
            .gives("FlashSalePage"),
        documents::read::<FlashSale>(ONE, "getFlashSale")
            .needs(Permission::PromotionsRead)
            .about("Returns a flash sale.")
            .gives("FlashSale"),
        routes::patch(&FORM, ONE, "changeFlashSale")
            .needs(Permission::PromotionsWrite)
            .about("Changes, pauses or resumes a flash sale, if `If-Match` names its version.")
            .takes("FlashSalePatch")
            .gives("FlashSale"),
        documents::delete::<FlashSale>(ONE, "deleteFlashSale")
            .needs(Permission::PromotionsWrite)
            .about("Deletes a flash sale that was never used."),
        routes::usage("/api/v2/flash-sales/{flash_sale_id}/usage", "getFlashSaleUsage", usage)
            .needs(Permission::PromotionsRead)
            .about("Returns the sold and the remaining units of a flash sale. Unpaid orders count.")
            .gives("FlashSaleUsage"),
        Endpoint::write(Method::POST, "/api/v2/flash-sales/{flash_sale_id}/queue-token", "joinQueue", join_queue)
            .needs(Permission::OrdersWrite)
            .open_to(OpenTo::Customers)
            .for_one_account()
            .about("Returns the token for a customer's place in the queue. Asking again returns the same place.")
            .may_take("NewQueueToken")
            .gives("QueueToken"),
    ]
}

pub fn schemas() -> Value {
    let mut all = routes::schemas(&FORM, "FlashSale", Some(object([("sold", count()), ("left", count())])));
    all["NewQueueToken"] = body([("customer_id?", id(AccountId::PREFIX))]);
    all["QueueToken"] = object([
        ("token", string()),
        ("flash_sale_id", id(FlashSale::KIND.id_prefix)),
        ("customer_id", id(AccountId::PREFIX)),
        ("admitted_at", time()),
        ("expires_at", time()),
        ("wait_ms", count()),
    ]);
    all
}

const FORM: Form<FlashSale> = Form::new(fields, without_faults);

fn fields() -> Vec<FormField> {
    vec![
        required("code", FieldType::Code),
        name(),
        required("sku_id", FieldType::SKU).fixed(),
        required("price_minor", FieldType::PRICE),
        currency(),
        required("quota", FieldType::COUNT),
        optional("per_user_cap", FieldType::COUNT),
        optional("starts_at", FieldType::Start),
        optional("ends_at", FieldType::End),
        flag("queue"),
        optional("admissions_per_second", FieldType::Whole(1..=100_000)),
        status(),
        optional("released_on_cancel", FieldType::Flag),
    ]
}

fn usage(rows: &ReadView, id: Uid, sale: &FlashSale) -> ApiResult<Value> {
    let sold = rows.quota_used(QuotaKey::Uses(id))?;
    Ok(json!({"sold": sold, "left": sale.quota.saturating_sub(sold)}))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct QueueTokenBody {
    customer_id: Option<String>,
}

async fn join_queue(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<FlashSale>(&call)?;
    let given: QueueTokenBody = parse_or_empty(&call.body().await?)?;
    let (flash_sale, customer) = (id.uid(), customer_of(&call, given.customer_id.as_deref())?);
    let written = call.write(Command::Rule(RuleRequest::JoinQueue { flash_sale, customer })).await?;
    let place: QueuePlace = written_document(&written)?.read()?;
    let (from_ms, until_ms) = (place.admitted_at.ms(), place.expires_at.ms());
    let body = json!({
        "token": seal_queue_token(&call.api, QueuePass { flash_sale, account: customer, from_ms, until_ms }),
        "flash_sale_id": id,
        "customer_id": customer.to_string(),
        "admitted_at": place.admitted_at,
        "expires_at": place.expires_at,
        // The client's own clock may be wrong.
        "wait_ms": (from_ms - call.api.shop.wall_ms()).max(0),
    });
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}
