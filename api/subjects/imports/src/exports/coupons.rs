//! Files of printed coupon codes.

use std::io;

use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
    },
};
use agora_domain::{
    Uid,
    document::ListKey,
    id::PrefixedId,
    pricing::{Coupon, CouponBatch, CouponStatus},
};
use agora_tables::{TableColumn, TableWriter};

const COLUMNS: &[TableColumn] = &[TableColumn::code("code"), TableColumn::text("note")];
/// The note beside a masked code. Its row remains, so that nobody takes the file for complete.
const HIDDEN: &str = "hidden: ask an owner for this code";

/// `GET /exports/coupons`
pub async fn export(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let format = table_format(&query)?;
    let rows = call.view(Reading::Many).await?;
    let key = match query.given("batch") {
        Some(code) => {
            let batch = rows.document_by_code::<CouponBatch>(&Coupon::normal_code(code))?;
            // An unknown batch selects an empty list.
            Coupon::of_batch(batch.map_or(Uid(0), |batch| batch.id))
        }
        None => ListKey::ALL,
    };
    let masks = call.code_masks()?;
    let now_ms = call.api.shop.now_ms();
    let rules = call.api.shop.rules()?;
    download(&call, rows, "coupons", format, move |rows, output| {
        let mut file = TableWriter::begin(output, format, "Coupons", COLUMNS)?;
        let is_unused =
            |coupon: &Coupon| coupon.customer_id.is_none() && coupon.status_at(now_ms) == CouponStatus::Available;
        for id in rows.document_ids::<Coupon>(key, None, false) {
            let coupon = rows.content::<Coupon>(id.map_err(io::Error::other)?.uid()).map_err(io::Error::other)?;
            let Some(coupon) = coupon.map(|coupon| rules.extended(coupon)).filter(is_unused) else { continue };
            match masks.as_ref().map_or(Ok(None), |masks| masks.of_coupon(&coupon))? {
                Some(mask) => file.row(&[mask.as_str(), HIDDEN])?,
                None => file.row(&[coupon.code.as_str(), ""])?,
            }
        }
        file.finish()
    })
    .await
}
