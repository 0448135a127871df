//! `/config/root-files`, and the files themselves. A closed shop serves them too, because its domain is
//! verified before it opens.

pub mod kind;

use agora_api_base::{
    endpoint::Endpoint,
    forms::{Form, replace, without_faults},
    response::problem::ApiResult,
    state::ApiState,
    web,
};
use agora_domain::{document::DocumentBody, people::Permission};
use axum::response::Response;
use http::StatusCode;

use self::kind::RootFiles;
use crate::{rows::StoreRows, visit::Visit};

const PATH: &str = "/api/v2/config/root-files";
static FORM: Form<RootFiles> = Form::new(without_faults);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        replace::read::<RootFiles>(PATH, "getRootFiles")
            .needs(Permission::SettingsRead)
            .about("Returns the files by which services such as WeChat verify the shop's domain."),
        replace::write(&FORM, PATH, "replaceRootFiles")
            .needs(Permission::SettingsWrite)
            .about("Sets all files that verify the shop's domain, if `If-Match` names their version."),
    ]
}

/// Returns the file that a visit asks for, if there is one. As plain text, it runs no script on the
/// shop's origin.
pub async fn serve(api: &ApiState, visit: &Visit) -> ApiResult<Option<Response>> {
    let Some(name) = visit.path().strip_prefix('/').filter(|name| RootFiles::is_name(name)) else { return Ok(None) };

    let rows = StoreRows::recent_view(api).await?;
    let stored: RootFiles = rows.content(RootFiles::KIND.only_id())?.unwrap_or_default();
    let file = stored.files.into_iter().find(|file| file.name == name);
    Ok(file.map(|file| web::serve_text(&visit.headers, StatusCode::OK, "text/plain; charset=utf-8", file.text)))
}
