//! `/reports/drops`: episodes of unusually few orders or successful payments. `job` writes them.

mod job;
mod rule;

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, path_id},
    endpoint::{Call, Endpoint},
    kinds::SalesDrop,
    request::{headers::Reading, parameters::switch},
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{document::ListKey, people::Permission};

pub use self::job::{check_drops, start};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reports/drops", Access::Shop, "listSalesDrops", list)
            .needs(Permission::ReportsRead)
            .about("Lists the unusual drops of orders and of payment success, newest first.")
            .reads(&["open", "limit", "cursor"])
            .describes(|name| (name == "open").then(|| switch("Selects those that have not ended."))),
        Endpoint::get("/api/v2/reports/drops/{sales_drop_id}", Access::Shop, "getSalesDrop", read)
            .needs(Permission::ReportsRead)
            .about("Returns an unusual drop."),
    ]
}

fn require_whole_shop(call: &Call) -> ApiResult<()> {
    let detail = "drops concern the whole shop, so a client with a report scope cannot read them";
    if call.report_scope().is_some() { Err(Problem::new(Code::Forbidden, detail)) } else { Ok(()) }
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<SalesDrop>>>> {
    require_whole_shop(&call)?;
    let key = if call.query()?.read_switch("open", "open drops")? { SalesDrop::OPEN } else { ListKey::ALL };
    documents::sorted_page_of::<SalesDrop, _>(&call, key, true, |_, document| {
        DocumentView::<SalesDrop>::new(document, document.index).map(Some)
    })
    .await
}

async fn read(call: Call) -> ApiResult<Json<DocumentView<SalesDrop>>> {
    require_whole_shop(&call)?;
    let id = path_id::<SalesDrop>(&call)?;
    let rows = call.view(Reading::One).await?;
    let document = documents::find(&rows, id)?;
    let body = DocumentView::<SalesDrop>::new(&document, document.index)?;
    Ok(Json::new(&body).read(&rows))
}
