//! The file of redirects.

use std::io;

use agora_api_base::{
    endpoint::Call,
    kinds::Redirect,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
    },
};
use agora_domain::{document::ListKey, id::PrefixedId};
use agora_tables::{TableColumn, TableWriter};

use crate::former_addresses::former_addresses;

const COLUMNS: &[TableColumn] = &[TableColumn::text("Redirect from"), TableColumn::text("Redirect to")];

/// `GET /exports/redirects`
pub async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let rows = call.view(Reading::Many).await?;
    download(&call, rows, "redirects", format, move |rows, output| {
        let mut file = TableWriter::begin(output, format, "Redirects", COLUMNS)?;
        for id in rows.document_ids::<Redirect>(ListKey::ALL, None, false) {
            let redirect = rows.content::<Redirect>(id.map_err(io::Error::other)?.uid()).map_err(io::Error::other)?;
            if let Some(Redirect { from, to }) = redirect {
                file.row(&[from, to])?;
            }
        }
        for (from, to) in former_addresses(rows)? {
            file.row(&[from, to])?;
        }
        file.finish()
    })
    .await
}
