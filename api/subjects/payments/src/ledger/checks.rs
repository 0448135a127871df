//! `/ledger/checks`: checks of the books. The leader's job gives them their results.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, NoBody},
    kinds::BooksCheck,
    prometheus::MetricsPage,
    response::{
        page::PageView,
        problem::ApiResult,
        typed::{Accepted, Json},
    },
};
use agora_domain::{document::ListKey, people::Permission};
use http::Method;

const PATH: &str = "/api/v2/ledger/checks";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "startBooksCheck", start)
            .needs(Permission::PaymentsWrite)
            .about("Starts to compare all orders with stock, payments, coupons, commissions, invoices, reports and the ledger."),
        Endpoint::get(PATH, Access::Shop, "listBooksChecks", list)
            .needs(Permission::PaymentsRead)
            .about("Lists the nightly and the requested checks of the books, newest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<BooksCheck>("/api/v2/ledger/checks/{books_check_id}", "getBooksCheck")
            .needs(Permission::PaymentsRead)
            .about("Returns a check of the books with its differences."),
    ]
}

pub fn write_metrics(view: &ReadView, page: &mut MetricsPage) {
    if let Ok(Some((id, BooksCheck { result: Some(result), .. }))) = view.latest::<BooksCheck>(BooksCheck::FINISHED) {
        page.gauge("agora_books_differences", "Differences in the latest check of the books.", result.difference_count);
        let help = "Start of the latest check of the books that has a result, since the Unix epoch.";
        page.gauge("agora_books_check_timestamp_seconds", help, id.time_ms().unsigned_abs() / 1_000);
    }
}

async fn start(call: Call, _: NoBody) -> ApiResult<Accepted<DocumentView<BooksCheck>>> {
    let written = call.write(BooksCheck::creation(Some(call.principal().public_name()))).await?;
    Ok(documents::shown(&written)?.at(documents::location::<BooksCheck>(&written, PATH)?))
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<BooksCheck>>>> {
    documents::sorted_page_of::<BooksCheck, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::<BooksCheck>::new(document, document.index).map(Some)
    })
    .await
}
