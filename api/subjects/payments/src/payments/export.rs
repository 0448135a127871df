//! `GET /exports/payments`: one row per attempt.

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
use agora_domain::{Money, id::PrefixedId, payments::Payment};
use agora_tables::{TableColumn, TableWriter};

use super::{list::PaymentSelection, view::StoredPayment};

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("pay_no"),
    TableColumn::code("created_at"),
    TableColumn::code("paid_at"),
    TableColumn::code("status"),
    TableColumn::code("order_no"),
    TableColumn::code("customer_id"),
    TableColumn::code("provider"),
    TableColumn::code("transaction_id"),
    TableColumn::number("amount"),
    TableColumn::number("refunded"),
    TableColumn::number("rounding"),
    TableColumn::code("currency"),
    TableColumn::code("surplus"),
    TableColumn::code("test"),
    TableColumn::text("failure_reason"),
    TableColumn::code("short_no"),
];

pub async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let selection = PaymentSelection::read(&call).await?;
    let rows = call.view(Reading::Many).await?;
    download(&call, rows, "payments", format, move |rows, output| {
        let numbering = rows.order_numbering().map_err(io::Error::other)?;
        let mut file = TableWriter::begin(output, format, "Payments", COLUMNS)?;
        let zone = &selection.period.zone;
        for id in rows.document_ids::<Payment>(selection.key, None, false) {
            let stored = StoredPayment::find(rows, id.map_err(io::Error::other)?.uid())?;
            let Some(StoredPayment { document, payment }) = stored.filter(|stored| selection.has(stored)) else {
                continue;
            };
            let money = |minor| Money::new(minor, payment.currency).major().to_string();
            file.row(&[
                document.id.to_string(),
                zone.local_text(document.created_ms),
                payment.paid_at.map(|at| zone.local_text(at.ms())).unwrap_or_default(),
                payment.status.as_str().to_owned(),
                payment.order_id.number(),
                payment.customer_id.to_string(),
                payment.provider.as_str().to_owned(),
                payment.transaction_id.clone().unwrap_or_default(),
                money(payment.amount_minor),
                money(payment.refunded_minor),
                money(payment.rounding_minor),
                payment.currency.to_string(),
                payment.surplus.to_string(),
                payment.is_test().to_string(),
                payment.failure_reason.clone().unwrap_or_default(),
                numbering.number_of(payment.order_id),
            ])?;
        }
        file.finish()
    })
    .await
}
