//! `/redirects`: where the storefront sends visitors of addresses that have no page.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint},
    forms::{Form, RuleReader, routes},
    kinds::Redirect,
    response::{
        page::PageView,
        problem::ApiResult,
        schema::{about, string},
        typed::Json,
    },
    shared::redirects::redirect_target,
};
use agora_domain::{Document, document::ListKey, people::Permission};

const ALL: &str = "/api/v2/redirects";
const ONE: &str = "/api/v2/redirects/{redirect_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, ALL, "createRedirect")
            .needs(Permission::SettingsWrite)
            .about("Creates a redirect for an address at which the storefront has no page."),
        Endpoint::get(ALL, Access::Shop, "listRedirects", list)
            .needs(Permission::SettingsRead)
            .about("Lists redirects, newest first.")
            .reads(&["limit", "cursor", "q"])
            .describes(|name| (name == "q").then(|| about(string(), "A part of either address."))),
        documents::read::<Redirect>(ONE, "getRedirect").needs(Permission::SettingsRead).about("Returns a redirect."),
        routes::patch(&FORM, ONE, "changeRedirect")
            .needs(Permission::SettingsWrite)
            .about("Changes the target of a redirect, if `If-Match` names its version."),
        documents::delete::<Redirect>(ONE, "deleteRedirect")
            .needs(Permission::SettingsWrite)
            .about("Deletes a redirect."),
    ]
}

static FORM: Form<Redirect> = Form::new(checked);

fn checked(Redirect { from, to }: Redirect, reader: &mut RuleReader<'_>) -> ApiResult<Redirect> {
    let (redirect, rows) = (Redirect::new(&from, &to), reader.rows);
    reader.report(redirect.faults_among(&|from: &str| redirect_target(rows, from))?);
    Ok(redirect)
}

async fn list(call: Call) -> ApiResult<Json<PageView<DocumentView<Redirect>>>> {
    let text = call.query()?.get("q").unwrap_or_default().trim().to_lowercase();
    let show = |_: &ReadView, document: &Document| {
        let redirect: Redirect = document.read()?;
        let is_wanted = redirect.from.contains(&text) || redirect.to.to_lowercase().contains(&text);
        Ok(is_wanted.then(|| DocumentView::with(redirect, document, document.index)))
    };
    documents::sorted_page_of::<Redirect, _>(&call, ListKey::ALL, true, show).await
}
