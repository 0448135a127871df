//! The endpoints for staff. None of them changes what a buyer has written.

use agora_api_base::{
    access::auth::Access,
    documents::{find, path_id, sorted_page_of, write_expected},
    endpoint::{Call, Endpoint, JsonBody, NoBody, Valid},
    forms::{Form, replace},
    request::{
        checked_body::{ValidFields, apply},
        headers::{Expected, Reading},
        inputs::FreeText,
    },
    response::{
        page::PageView,
        problem::ApiResult,
        schema::{about, id, one_of, whole},
        typed::Json,
    },
};
use agora_domain::{
    catalogue::Product,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
    reviews::{Review, ReviewAction, ReviewRejectionReason, ReviewSettings, ReviewStatus},
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::view::{ONE, PATH, ReviewView, show_written};

const SETTINGS: &str = "/api/v2/settings/reviews";

static FORM: Form<ReviewSettings> = Form::plain();

pub fn endpoints() -> Vec<Endpoint> {
    let action = |endpoint: Endpoint| endpoint.needs(Permission::CatalogWrite);
    vec![
        Endpoint::get(PATH, Access::Shop, "listReviews", list)
            .needs(Permission::CatalogRead)
            .about("Lists the reviews of all statuses, newest first.")
            .reads(&["status", "product_id", "rating", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get(ONE, Access::Shop, "getReview", one).needs(Permission::CatalogRead).about("Returns a review."),
        action(Endpoint::write(Method::POST, "/api/v2/reviews/{review_id}/publish", "publishReview", publish))
            .about("Publishes a review, unless its author has changed it since it was read."),
        action(Endpoint::write(Method::POST, "/api/v2/reviews/{review_id}/reject", "rejectReview", reject))
            .about("Hides a review. Its author sees the reason, and can correct it."),
        action(Endpoint::write(Method::POST, "/api/v2/reviews/{review_id}/reply", "replyToReview", reply))
            .about("Sets the shop's public reply to a review."),
        replace::read::<ReviewSettings>(SETTINGS, "getReviewSettings")
            .needs(Permission::SettingsRead)
            .about("Returns whether the shop has reviews, and their rules."),
        replace::write(&FORM, SETTINGS, "replaceReviewSettings")
            .needs(Permission::SettingsWrite)
            .about("Turns reviews on or off, and sets their rules."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status" => about(one_of(&ReviewStatus::ALL.map(ReviewStatus::as_str)), "Selects by status."),
        "product_id" => about(id(Product::KIND.id_prefix), "Selects the reviews of a product."),
        "rating" => about(whole(1, Review::STARS_MAX.into()), "Selects by the number of stars."),
        _ => return None,
    })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ReviewRejection {
    reason: ReviewRejectionReason,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ReviewReply {
    /// An empty text removes the reply.
    text: FreeText<{ Review::TEXT_CHARS_MAX }>,
}

async fn list(call: Call) -> ApiResult<Json<PageView<ReviewView>>> {
    call.check_whole_shop("reviews")?;
    let query = call.query()?;
    let status = query.read_choice("status", &ReviewStatus::ALL, ReviewStatus::as_str)?;
    let product = query.read_given("product_id", "a product id such as prd_01…", |text| {
        DocumentId::<Product>::parse_prefixed(text).ok()
    })?;
    let rating = query.read_given("rating", "a whole number from 1 to 5", |text| {
        text.parse::<u8>().ok().filter(|stars| (1..=Review::STARS_MAX).contains(stars))
    })?;

    let key = product.map(Review::of_product).or(status.map(Review::with_status)).unwrap_or(ListKey::ALL);
    sorted_page_of::<Review, _>(&call, key, true, |rows, document| {
        let review: Review = document.read()?;
        let is_selected =
            status.is_none_or(|status| status == review.status) && rating.is_none_or(|stars| stars == review.rating);
        is_selected.then(|| ReviewView::new(&call, rows, document)).transpose()
    })
    .await
}

async fn one(call: Call) -> ApiResult<Json<ReviewView>> {
    call.check_whole_shop("reviews")?;
    let id = path_id::<Review>(&call)?;
    let rows = call.view(Reading::One).await?;
    let document = find(&rows, id)?;
    Ok(Json::new(&ReviewView::new(&call, &rows, &document)?).version(document.version).read(&rows))
}

async fn publish(call: Call, expected: Expected, _: NoBody) -> ApiResult<Json<ReviewView>> {
    perform(&call, Some(&expected), ReviewAction::Publish).await
}

async fn reject(call: Call, JsonBody(given): JsonBody<ReviewRejection>) -> ApiResult<Json<ReviewView>> {
    perform(&call, None, ReviewAction::Reject(given.reason)).await
}

async fn reply(call: Call, Valid(given): Valid<ReviewReply>) -> ApiResult<Json<ReviewView>> {
    perform(&call, None, ReviewAction::Reply(given.text.trim().to_owned())).await
}

async fn perform(call: &Call, expected: Option<&Expected>, action: ReviewAction) -> ApiResult<Json<ReviewView>> {
    let request = DocumentRequest::perform::<Review>(path_id::<Review>(call)?.uid(), &action);
    show_written(call, &write_expected(call, None, request, expected).await?)
}
