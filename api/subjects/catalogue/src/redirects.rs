//! `/redirects`: where the storefront sends visitors of addresses that have no page.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{
        self, DocumentView,
        forms::{
            form::{FieldType, FormField, required},
            reader::{Form, RuleReader},
            routes,
        },
    },
    endpoint::{Call, Endpoint},
    kinds::Redirect,
    response::{
        problem::ApiResult,
        reply::Reply,
        schema::{about, string},
    },
    shared::redirects::redirect_target,
};
use agora_domain::{Document, document::ListKey, people::Permission};
use serde_json::Value;

const ALL: &str = "/api/v2/redirects";
const ONE: &str = "/api/v2/redirects/{redirect_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, ALL, "createRedirect")
            .needs(Permission::SettingsWrite)
            .about("Creates a redirect for an address at which the storefront has no page.")
            .takes("NewRedirect")
            .makes("Redirect"),
        Endpoint::get(ALL, Access::Shop, "listRedirects", list)
            .needs(Permission::SettingsRead)
            .about("Lists redirects, newest first.")
            .reads(&["limit", "cursor", "q"])
            .describes(|name| (name == "q").then(|| about(string(), "A part of either address.")))
            .gives("RedirectPage"),
        documents::read::<Redirect>(ONE, "getRedirect")
            .needs(Permission::SettingsRead)
            .about("Returns a redirect.")
            .gives("Redirect"),
        routes::patch(&FORM, ONE, "changeRedirect")
            .needs(Permission::SettingsWrite)
            .about("Changes the target of a redirect, if `If-Match` names its version.")
            .takes("RedirectPatch")
            .gives("Redirect"),
        documents::delete::<Redirect>(ONE, "deleteRedirect")
            .needs(Permission::SettingsWrite)
            .about("Deletes a redirect."),
    ]
}

pub fn schemas() -> Value {
    routes::schemas(&FORM, "Redirect", None)
}

const FORM: Form<Redirect> = Form::new(fields, checked);

fn fields() -> Vec<FormField> {
    vec![
        required("from", FieldType::Text("/pages/contact")).fixed().about(
            "The old address, of up to 1,000 characters. It is stored decoded, in lower case, and without host and \
             trailing slash. It cannot be changed.",
        ),
        required("to", FieldType::Text("/p/green-tea"))
            .about("A path of the shop or a complete HTTP or HTTPS address, of up to 1,000 characters."),
    ]
}

fn checked(Redirect { from, to }: Redirect, reader: &mut RuleReader<'_>) -> ApiResult<Redirect> {
    let (redirect, rows) = (Redirect::new(&from, &to), reader.rows);
    reader.report(redirect.faults_among(&|from: &str| redirect_target(rows, from))?);
    Ok(redirect)
}

async fn list(call: Call) -> ApiResult<Reply> {
    let text = call.query()?.get("q").unwrap_or_default().trim().to_lowercase();
    let show = |_: &ReadView, document: &Document| {
        let redirect: Redirect = document.read()?;
        let is_wanted = redirect.from.contains(&text) || redirect.to.to_lowercase().contains(&text);
        Ok(is_wanted.then(|| DocumentView::with(redirect, document, document.index)))
    };
    documents::sorted_page::<Redirect, _>(&call, ListKey::ALL, true, show).await
}
