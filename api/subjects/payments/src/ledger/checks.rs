//! `/ledger/checks`: checks of the books. The leader's job gives them their results.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, written_document},
    kinds::BooksCheck,
    prometheus::MetricsPage,
    request::body::{Nothing, parse_or_empty},
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{self, boolean, count, currency, integer, object, one_of, or_null, string},
    },
};
use agora_domain::{
    Command,
    books::BooksRule,
    document::{DocumentId, ListKey},
    people::Permission,
};
use http::Method;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/ledger/checks";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "startBooksCheck", start)
            .needs(Permission::PaymentsWrite)
            .about("Starts to compare all orders with stock, payments, coupons, commissions, invoices, reports and the ledger.")
            .may_take("Nothing")
            .accepts("BooksCheck"),
        Endpoint::get(PATH, Access::Shop, "listBooksChecks", list)
            .needs(Permission::PaymentsRead)
            .about("Lists the nightly and the requested checks of the books, newest first.")
            .reads(&["limit", "cursor"])
            .gives("BooksCheckPage"),
        documents::read::<BooksCheck>("/api/v2/ledger/checks/{books_check_id}", "getBooksCheck")
            .needs(Permission::PaymentsRead)
            .about("Returns a check of the books with its differences.")
            .gives("BooksCheck"),
    ]
}

pub fn schemas() -> Value {
    let counts = [
        "orders",
        "skus",
        "payments",
        "refunds",
        "coupons",
        "commissions",
        "ledger_accounts",
        "audit_entries",
        "rewritten_entries",
    ];
    json!({
        "BooksCheck": documents::schema::<BooksCheck>(object([
            ("status", one_of(&["RUNNING", "MATCHED", "DIFFERENCES", "FAILED"])),
            ("started_by", or_null(string())),
            ("result", or_null(schema::of("BooksResult"))),
            ("error", or_null(string())),
        ])),
        "BooksResult": object([
            ("as_of_index", count()),
            ("checked", object(counts.map(|name| (name, count())))),
            ("difference_count", count()),
            ("differences", schema::list("BooksDifference")),
            ("open_invoices?", object([("count", count()), ("orders", schema::list("BooksDifference"))])),
            ("reports_compared?", boolean()),
        ]),
        "BooksDifference": object([
            ("area", one_of(&["AUDIT_CHAIN", "STOCK", "PAYMENTS", "COUPONS", "COMMISSIONS", "LEDGER", "INVOICES", "REPORTS"])),
            ("rule", json!({"type": "string", "enum": BooksRule::ALL})),
            ("subject", or_null(string())),
            ("related", or_null(string())),
            ("currency", or_null(currency())),
            ("found", or_null(integer())),
            ("expected", or_null(integer())),
        ]),
        "BooksCheckPage": page::schema("BooksCheck"),
    })
}

pub fn write_metrics(view: &ReadView, page: &mut MetricsPage) {
    if let Ok(Some((id, BooksCheck { result: Some(result), .. }))) = view.latest::<BooksCheck>(BooksCheck::FINISHED) {
        page.gauge("agora_books_differences", "Differences in the latest check of the books.", result.difference_count);
        let help = "Start of the latest check of the books that has a result, since the Unix epoch.";
        page.gauge("agora_books_check_timestamp_seconds", help, id.time_ms().unsigned_abs() / 1_000);
    }
}

async fn start(mut call: Call) -> ApiResult<Reply> {
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let written = call.write(Command::Document(BooksCheck::creation(Some(call.principal().public_name())))).await?;
    let document = written_document(&written)?;
    let location = format!("{PATH}/{}", DocumentId::<BooksCheck>::from(document.id));
    Ok(documents::show_written::<BooksCheck>(&written, document, Success::Accepted)?.at(location))
}

async fn list(call: Call) -> ApiResult<Reply> {
    documents::sorted_page::<BooksCheck, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::<BooksCheck>::new(document, document.index).map(Some)
    })
    .await
}
