//! `/config/root-files`, and the files themselves. A closed shop serves them too, because its domain is
//! verified before it opens.

pub mod kind;

use agora_api_base::{
    access::auth::Access,
    documents::forms::{
        form::{FieldType, FormField, required},
        reader::{Form, without_faults},
        replace,
    },
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{problem::ApiResult, reply::Reply},
    state::ApiState,
    web,
};
use agora_domain::{document::DocumentBody, people::Permission};
use axum::response::Response;
use http::{Method, StatusCode};
use serde_json::{Value, json};

use self::kind::RootFiles;
use crate::{rows::StoreRows, visit::Visit};

const PATH: &str = "/api/v2/config/root-files";
const FORM: Form<RootFiles> = Form::new(fields, without_faults);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getRootFiles", read)
            .needs(Permission::SettingsRead)
            .about("Returns the files by which services such as WeChat verify the shop's domain.")
            .gives("RootFiles"),
        Endpoint::write(Method::PUT, PATH, "replaceRootFiles", put)
            .needs(Permission::SettingsWrite)
            .about("Sets all files that verify the shop's domain, if `If-Match` names their version.")
            .versioned()
            .takes("NewRootFiles")
            .gives("RootFiles"),
    ]
}

pub fn schemas() -> Value {
    replace::schemas::<RootFiles>("RootFiles", &fields())
}

fn fields() -> Vec<FormField> {
    let file = vec![
        required("name", FieldType::Line("MP_verify_a1B2c3.txt"))
            .about("Letters, digits, `-` and `_`, followed by `.txt`, `.html` or `.xml`."),
        required("text", FieldType::Text("a1B2c3")).about("The content, of at most 2,000 bytes."),
    ];
    let files = required("files", FieldType::Object(file).list()).items(0..=RootFiles::FILES_MAX);
    vec![files.about("Each is served to everybody at `/{name}`, as plain text.")]
}

async fn read(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    replace::show_stored::<RootFiles>(&rows, RootFiles::KIND.only_id(), json!({}))
}

async fn put(call: Call) -> ApiResult<Reply> {
    replace::put(&FORM, call, RootFiles::KIND.only_id(), |_| Ok(())).await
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
