//! `GET /exports/ledger`: one row per leg of a posting.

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
    Money, OrderId,
    agents::Agent,
    document::{DocumentId, DocumentRules},
    ledger::LedgerAccount,
};
use agora_tables::{TableColumn, TableWriter};

use super::{chart, entries::PostingSelection};

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("posting_id"),
    TableColumn::code("time"),
    TableColumn::code("account"),
    TableColumn::code("account_type"),
    TableColumn::number("debit"),
    TableColumn::number("credit"),
    TableColumn::code("currency"),
    TableColumn::code("order_no"),
    TableColumn::code("customer_id"),
    TableColumn::code("documents"),
    TableColumn::code("actor"),
    TableColumn::code("agent_id"),
    TableColumn::code("short_no"),
];

pub async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let selection = PostingSelection::read(&call)?;
    let rows = call.view(Reading::Many).await?;
    download(&call, rows, "ledger", format, move |rows, output| {
        let numbering = rows.order_numbering().map_err(std::io::Error::other)?;
        let mut file = TableWriter::begin(output, format, "Ledger", COLUMNS)?;
        for placed in selection.candidates(rows, u64::MAX)? {
            let Some(((index, position), posting)) = selection.select(rows, placed?)? else { continue };
            let documents =
                posting.documents.iter().filter_map(|(kind, id)| Some(DocumentRules::find(*kind)?.id_text(*id)));
            let documents = documents.collect::<Vec<_>>().join("; ");
            for leg in &posting.legs {
                let (account, kind) = chart::describe(leg.account);
                let side = |minor: i64| Money::new(minor.max(0), leg.amount.currency).major().to_string();
                file.row(&[
                    format!("{index}.{position}"),
                    selection.period.zone.local_text(posting.time_ms),
                    account,
                    kind.to_owned(),
                    side(leg.amount.minor),
                    side(-leg.amount.minor),
                    leg.amount.currency.to_string(),
                    posting.order.map(OrderId::number).unwrap_or_default(),
                    if let LedgerAccount::Wallet(holder) = leg.account { holder.to_string() } else { String::new() },
                    documents.clone(),
                    posting.actor.map(|actor| actor.to_string()).unwrap_or_default(),
                    leg.account.agent().map(|id| DocumentId::<Agent>::from(id).to_string()).unwrap_or_default(),
                    posting.order.map(|order| numbering.number_of(order)).unwrap_or_default(),
                ])?;
            }
        }
        file.finish()
    })
    .await
}
