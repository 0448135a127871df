//! `POST /visits`, which counts visitors without a cookie, and `/config/visits`, which turns that off.

pub mod count;
pub mod settings;
pub mod sketch;
pub mod tally;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    forms::{Form, replace},
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{document::DocumentBody, people::Permission};
use http::{Method, header::USER_AGENT};
use schemars::JsonSchema;
use serde::Serialize;

use self::settings::VisitSettings;

const SETTINGS: &str = "/api/v2/config/visits";
/// Parts of the user agents of programs, in lower case. Most crawlers name their web page.
const PROGRAMS: [&str; 12] = [
    "bot",
    "crawl",
    "spider",
    "://",
    "headless",
    "lighthouse",
    "googleother",
    "google-",
    "pingdom",
    "curl/",
    "wget/",
    "python",
];
/// A make of phones.
const NO_PROGRAM: &str = "cubot";

static FORM: Form<VisitSettings> = Form::plain();

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/visits", "countVisit", visit)
            .requires(Access::Public)
            .about("Counts a page view and its visitor. Sets no cookie, and stores no address."),
        replace::read::<VisitSettings>(SETTINGS, "getVisitSettings")
            .needs(Permission::SettingsRead)
            .about("Returns whether visits are counted."),
        replace::write(&FORM, SETTINGS, "replaceVisitSettings")
            .needs(Permission::SettingsWrite)
            .about("Turns the counting of visits on or off."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct CountedVisit {
    /// False for a bot, in a closed shop, and if counting is turned off.
    counted: bool,
}

fn is_program(agent: &str) -> bool {
    let agent = agent.to_ascii_lowercase().replace(NO_PROGRAM, "");
    agent.is_empty() || PROGRAMS.iter().any(|part| agent.contains(part))
}

async fn visit(call: Call) -> ApiResult<Json<CountedVisit>> {
    let api = &call.api;
    let agent = call.headers.get(USER_AGENT).map(|agent| String::from_utf8_lossy(agent.as_bytes())).unwrap_or_default();
    let settings: VisitSettings = api.shop.read_local()?.content(VisitSettings::KIND.only_id())?.unwrap_or_default();
    let counted = settings.enabled && !is_program(&agent) && api.shop.rules()?.opening.is_open();
    if counted {
        let network = api.limits.client_network(&call.headers, &call.extensions);
        api.limits.count_page_view(network)?;
        let address = network.map(|network| network.to_string()).unwrap_or_default();
        tally::count_visit(api, &api.tokens.mark(&format!("visitor:{address} {agent}"), 0));
    }
    Ok(Json::new(&CountedVisit { counted }))
}
