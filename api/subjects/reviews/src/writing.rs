//! The endpoints for buyers. No key and no member of staff can write in a buyer's name.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read, permissions::OpenTo},
    documents::{self, path_id},
    endpoint::{Call, Endpoint, Handler, SentBody},
    request::{
        checked_body::{Checked, ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, GivenId, GivenOrder, GivenPictureHash, List, Ranged},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        typed::{Created, Json},
    },
    shared::buyers::language::accepted_language,
};
use agora_api_pictures::order_photos::{self, OrderPhoto};
use agora_domain::{
    Order, OrderId,
    catalogue::Product,
    document::{DocumentBody, DocumentId, DocumentRequest},
    id::PrefixedId,
    media::MediaFile,
    people::Permission,
    reviews::Review,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::view::{ONE, PATH, ReviewView, show_written};

/// Number of an order's photos from which only its after-sales cases get further ones.
const PHOTOS_MAX: usize = MediaFile::PER_ORDER_MAX - 10;

pub fn endpoints() -> Vec<Endpoint> {
    let mut delete = documents::delete::<Review>(ONE, "deleteReview");
    delete.wrap(check_removal);

    let by_buyer = |endpoint: Endpoint| {
        let endpoint = endpoint.needs(Permission::CatalogWrite).open_to(OpenTo::AlsoOrderToken);
        endpoint.may_fail_with(&[Code::NotFound, Code::InvalidTransition])
    };
    vec![
        Endpoint::get("/api/v2/orders/{order_no}/reviewable", Access::Shop, "getReviewable", reviewable)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .about("Returns the products of an order that its buyer can review, and the reviews so far."),
        by_buyer(Endpoint::write(Method::POST, PATH, "writeReview", write))
            .about("Writes a review, or replaces that of the same order and product. Needs the buyer's own token."),
        by_buyer(Endpoint::write(Method::POST, "/api/v2/reviews/photos", "uploadReviewPhoto", upload))
            .about("Stores a buyer's photo for a review, scaled down and without metadata. The body is the picture.")
            .reads(&["order_no"])
            .describes(order_photos::parameter)
            .takes_file(),
        by_buyer(delete).about("Deletes a review: buyers their own, and staff an imported one."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewReview {
    order_no: GivenOrder,
    product_id: GivenId<DocumentId<Product>>,
    rating: Ranged<u8, 1, { Review::STARS_MAX as i64 }>,
    title: Option<FreeText<{ Review::TITLE_CHARS_MAX }>>,
    text: Option<FreeText<{ Review::TEXT_CHARS_MAX }>>,
    author_name: Option<FreeText<{ Review::AUTHOR_CHARS_MAX }>>,
    /// Hashes from `POST /reviews/photos`.
    pictures: Option<List<GivenPictureHash, { Review::PICTURES_MAX }>>,
}

#[derive(Serialize, JsonSchema)]
struct Reviewable {
    /// The end of the time to write or change a review. Null if it is over, or the shop has no reviews.
    until: Option<Timestamp>,
    /// Those with a review of this order, and those that can get one now.
    products: Vec<ReviewableProduct>,
}

#[derive(Serialize, JsonSchema)]
struct ReviewableProduct {
    product_id: DocumentId<Product>,
    title: String,
    /// Null until the buyer has written one.
    review: Option<ReviewView>,
}

fn own_order(call: &Call, rows: &ReadView, id: OrderId) -> ApiResult<Order> {
    let order = rows.order(id)?.filter(|order| call.may_use_order(id, order.account));
    order.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))
}

/// Returns the latest rows, and an order of the buyer who has sent the request.
async fn order_of_author(call: &Call, id: OrderId) -> ApiResult<(ReadView, Order)> {
    let rows = read(&call.api, Consistency::Linearizable, None).await?;
    let order = own_order(call, &rows, id)?;
    if !call.caller.is_buyer() {
        let detail = "only the buyer writes a review: send the customer's or the order's token";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    Ok((rows, order))
}

async fn reviewable(call: Call, id: OrderId) -> ApiResult<Json<Reviewable>> {
    let rows = call.view(Reading::One).await?;
    let order = own_order(&call, &rows, id)?;
    let settings = rows.review_settings()?;
    let until = settings.is_open(&order, call.api.shop.now_ms()).then(|| settings.deadline(&order));

    let language = accepted_language(&call)?.unwrap_or(call.api.shop.rules()?.languages.own);
    let mut products = Vec::new();
    for product_id in rows.reviewable_products(&order)? {
        let review = match rows.review_by_buyer(&order, product_id)? {
            Some(stored) if stored.keys.contains(&Review::of_order(id)) => {
                Some(ReviewView::new(&call, &rows, &stored)?)
            }
            None if until.is_some() => None,
            _ => continue,
        };
        let Some(mut product) = rows.content::<Product>(product_id.uid())? else { continue };
        if let Some(translation) = rows.translation(product_id.uid(), language)? {
            translation.apply(&mut product);
        }
        products.push(ReviewableProduct { product_id, title: product.title, review });
    }
    Ok(Json::new(&Reviewable { until, products }).read(&rows))
}

async fn write(call: Call, sent: SentBody<NewReview>) -> ApiResult<Created<ReviewView>> {
    let given = sent.valid()?;
    let order = given.order_no;
    let review = review_of(given, Timestamp::clamped(call.api.shop.now_ms()));
    order_of_author(&call, order).await?;

    let written = call.write_under(call.key_of_content(sent.bytes())?, DocumentRequest::create(&review)).await?;
    Ok(show_written(&call, &written)?.at(documents::location::<Review>(&written, PATH)?))
}

fn review_of(given: Checked<NewReview>, now: Timestamp) -> Review {
    let one_line = |text: Option<String>| Vec::from_iter(text.unwrap_or_default().split_whitespace()).join(" ");
    Review {
        order_id: Some(given.order_no),
        title: one_line(given.title),
        text: given.text.unwrap_or_default().trim().to_owned(),
        author_name: one_line(given.author_name),
        pictures: given.pictures.unwrap_or_default(),
        ..Review::new(given.product_id, given.rating, now)
    }
}

async fn upload(call: Call) -> ApiResult<Created<OrderPhoto>> {
    let id = order_photos::order_of(&call)?;
    let (rows, order) = order_of_author(&call, id).await?;
    if !rows.review_settings()?.is_open(&order, call.api.shop.now_ms()) || order.reviewable_skus().is_empty() {
        return Err(Problem::new(Code::InvalidTransition, "this order has nothing that can be reviewed now"));
    }

    drop(rows);
    order_photos::upload(call, id, PHOTOS_MAX).await
}

/// A rejection leaves its reason and can be taken back. A deletion by staff would not, and one by the
/// author would let the same text past the moderation.
async fn check_removal(call: Call, delete: Handler) -> ApiResult<Reply> {
    let id = path_id::<Review>(&call)?;
    let rows = read(&call.api, Consistency::Linearizable, None).await?;
    if let Some(review) = rows.content::<Review>(id.uid())? {
        let is_own =
            review.order_id.zip(review.customer_id).is_some_and(|(order, buyer)| call.may_use_order(order, buyer));
        let refuse = |detail: &'static str| Err(Problem::new(Code::InvalidTransition, detail));
        match call.caller.is_buyer() {
            true if !is_own => return Err(Problem::not_found(Review::KIND.name, id.to_string())),
            true if review.rejection_reason.is_some() => {
                return refuse("a rejected review is not shown: it can only be corrected");
            }
            false if review.is_verified() => {
                return refuse("only its author deletes a buyer's review: reject it instead");
            }
            _ => {}
        }
    } else if call.caller.is_buyer() && !call.is_retry(&rows)? {
        return Err(Problem::not_found(Review::KIND.name, id.to_string()));
    }

    drop(rows);
    delete(call).await
}
