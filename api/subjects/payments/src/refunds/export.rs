//! `GET /exports/refunds`: one row per refund.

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
use agora_domain::payments::{Payout, Refund, RefundStatus};
use agora_tables::{TableColumn, TableWriter};
use serde_json::json;

use super::reads::RefundSelection;

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("refund_id"),
    TableColumn::code("created_at"),
    TableColumn::code("paid_at"),
    TableColumn::code("status"),
    TableColumn::code("cause"),
    TableColumn::code("order_no"),
    TableColumn::code("customer_id"),
    TableColumn::number("amount"),
    TableColumn::number("tax"),
    TableColumn::number("shipping"),
    TableColumn::code("currency"),
    TableColumn::code("providers"),
    TableColumn::code("payout_amounts"),
    TableColumn::code("provider_refs"),
    TableColumn::text("reason"),
    TableColumn::code("short_no"),
    TableColumn::number("to_pay"),
];

/// Returns a cell with one value for each payout.
fn of_payouts(refund: &Refund, value: impl Fn(&Payout) -> String) -> String {
    refund.payouts.iter().map(value).collect::<Vec<_>>().join("; ")
}

pub async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let (selection, masks) = (RefundSelection::read(&call)?, call.code_masks()?);
    let rows = call.view(Reading::Many).await?;
    download(&call, rows, "refunds", format, move |rows, output| {
        let numbering = rows.order_numbering().map_err(io::Error::other)?;
        let mut file = TableWriter::begin(output, format, "Refunds", COLUMNS)?;
        let zone = &selection.period.zone;
        for id in rows.document_ids::<Refund>(selection.key, None, false) {
            let id = id.map_err(io::Error::other)?;
            let Some(document) = rows.document(id).map_err(io::Error::other)? else { continue };
            let refund: Refund = document.read().map_err(io::Error::other)?;
            if !selection.has(&document, &refund) {
                continue;
            }
            let paid_ms = refund.payouts.iter().filter_map(|payout| Some(payout.succeeded_at?.ms())).max();
            let paid_ms = paid_ms.filter(|_| refund.status == RefundStatus::Succeeded);
            let reason = masks.as_ref().map_or(Ok(None), |masks| masks.of_text(&refund.reason))?;
            let to_pay = refund.to_pay().map(|due| due.major().to_string());
            file.row(&[
                id.to_string(),
                zone.local_text(document.created_ms),
                paid_ms.map(|at| zone.local_text(at)).unwrap_or_default(),
                refund.status.as_str().to_owned(),
                json!(refund.cause).as_str().unwrap_or_default().to_owned(),
                refund.order_id.number(),
                refund.customer_id.to_string(),
                refund.amount.major().to_string(),
                refund.tax.major().to_string(),
                refund.shipping.amount.major().to_string(),
                refund.amount.currency.to_string(),
                of_payouts(&refund, |payout| payout.provider.as_str().to_owned()),
                of_payouts(&refund, |payout| payout.amount.major().to_string()),
                of_payouts(&refund, |payout| payout.provider_ref.clone().unwrap_or_default()),
                reason.unwrap_or(refund.reason),
                numbering.number_of(refund.order_id),
                to_pay.unwrap_or_default(),
            ])?;
        }
        file.finish()
    })
    .await
}
