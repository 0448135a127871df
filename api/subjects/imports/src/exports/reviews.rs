//! The file of reviews, in the columns that an import reads.

use std::io;

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Caller, misuse::WatchedClient},
    endpoint::Call,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
    },
    web::shop_address,
};
use agora_api_pictures::photo_links::PhotoLinks;
use agora_domain::{
    buyers::Customer,
    catalogue::Product,
    document::ListKey,
    id::PrefixedId,
    people::Permission,
    reviews::{Review, ReviewStatus},
};
use agora_tables::{TableColumn, TableWriter};

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("id"),
    TableColumn::code("product_handle"),
    TableColumn::text("product_title"),
    TableColumn::number("rating"),
    TableColumn::text("title"),
    TableColumn::text("text"),
    TableColumn::text("author"),
    TableColumn::text("email"),
    TableColumn::code("date"),
    TableColumn::code("status"),
    TableColumn::code("verified"),
    TableColumn::text("reply"),
    TableColumn::text("picture_urls"),
];

/// `GET /exports/reviews`
pub async fn export(call: Call) -> ApiResult<Reply> {
    call.check_whole_shop("reviews")?;
    let format = table_format(&call.query()?)?;
    let rows = call.view(Reading::Many).await?;
    let caller = call.caller;
    let reader = WatchedClient::new(&call.api, caller.principal);

    let address = shop_address(&call.headers).unwrap_or_default();
    let links = PhotoLinks::of(&call.api);
    let url_of = move |review: &Review, hash: &str| match review.status {
        ReviewStatus::Published => format!("{address}/media/{hash}"),
        ReviewStatus::Pending | ReviewStatus::Rejected => format!("{address}{}", links.link(hash, review.customer_id)),
    };

    download(&call, rows, "reviews", format, move |rows, output| {
        let mut file = TableWriter::begin(output, format, "Reviews", COLUMNS)?;
        for id in rows.document_ids::<Review>(ListKey::ALL, None, false) {
            let id = id.map_err(io::Error::other)?;
            let Some(review) = rows.content::<Review>(id.uid()).map_err(io::Error::other)? else { continue };
            let product = rows.content::<Product>(review.product_id.uid()).map_err(io::Error::other)?;
            let urls = Vec::from_iter(review.pictures.iter().map(|hash| url_of(&review, hash)));

            let email = email_of(rows, caller, &review)?;
            if email.is_some() {
                reader.count_buyer(review.customer_id.map_or(id.uid(), |buyer| buyer.0));
            }

            file.row::<&str>(&[
                &id.to_string(),
                product.as_ref().map_or("", |product| product.slug.as_str()),
                product.as_ref().map_or("", |product| product.title.as_str()),
                &review.rating.to_string(),
                &review.title,
                &review.text,
                &review.author_name,
                &email.unwrap_or_default(),
                &review.written_at.to_string(),
                review.status.as_str(),
                if review.is_verified() { "yes" } else { "no" },
                &review.reply,
                &urls.join(" "),
            ])?;
        }
        file.finish()
    })
    .await
}

/// Returns the address by which an erasure in the next shop finds a review, if the client may read all of it.
fn email_of(rows: &ReadView, caller: Caller, review: &Review) -> io::Result<Option<String>> {
    let email = match review.customer_id {
        Some(buyer) => rows.content::<Customer>(buyer.0).map_err(io::Error::other)?.and_then(|buyer| buyer.email),
        None => review.email.clone(),
    };
    let reads_customers = caller.permissions.has(Permission::CustomersRead);
    Ok(email.filter(|email| reads_customers && caller.shown_email(email.clone()) == *email))
}
