//! `/config/commission`: the rates of commissions.

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::json_text,
    endpoint::{Call, Endpoint, written_document},
    forms::{
        Form, NewBody, RuleWrite,
        replace::{self, ReplacedView},
        without_faults,
    },
    request::headers::Reading,
    response::{problem::ApiResult, reply::Reply},
};
use agora_domain::{
    Command,
    agents::CommissionSettings,
    document::{DocumentBody, DocumentOperation},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/commission";
/// The rates of the first two levels in per cent, which only responses have.
const PERCENTAGES: [&str; 2] = ["direct_rate", "indirect_rate"];
static FORM: Form<CommissionSettings> = Form::new(without_faults);

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getCommissionSettings", read)
            .needs(Permission::SettingsRead)
            .or_needs(&[Permission::AgentsRead])
            .open_to(OpenTo::Customers)
            .about("Returns the rates of commissions.")
            .returns::<ReplacedView<CommissionSettings, CommissionPercentages>>(),
        Endpoint::write(Method::PUT, PATH, "replaceCommissionSettings", put)
            .needs(Permission::SettingsWrite)
            .about("Replaces the rates for new orders, if `If-Match` names their version.")
            .versioned()
            .body::<NewBody<CommissionSettings>>()
            .returns::<ReplacedView<CommissionSettings, CommissionPercentages>>(),
    ]
}

#[derive(Serialize, JsonSchema)]
struct CommissionPercentages {
    /// The rate of level 1 in per cent, for display.
    #[schemars(with = "f64")]
    direct_rate: Value,
    /// The rate of level 2 in per cent, for display; 0 without that level.
    #[schemars(with = "f64")]
    indirect_rate: Value,
}

/// A whole percentage has no fraction, because clients print the number as it is.
fn percentages(settings: &CommissionSettings) -> CommissionPercentages {
    let percent = |at: usize| match settings.levels.get(at).map_or(0, |level| level.rate_bps) {
        bps if bps % 100 == 0 => json!(bps / 100),
        bps => json!(f64::from(bps) / 100.0),
    };
    CommissionPercentages { direct_rate: percent(0), indirect_rate: percent(1) }
}

async fn read(call: Call) -> ApiResult<Reply> {
    let (rows, id) = (call.view(Reading::One).await?, CommissionSettings::KIND.only_id());
    let settings = rows.content::<CommissionSettings>(id)?.unwrap_or_default();
    replace::show_stored::<CommissionSettings>(&rows, id, percentages(&settings))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    let mut write = replace::receive(&mut call, CommissionSettings::KIND.only_id()).await?;
    if let Value::Object(given) = &mut write.given {
        given.retain(|name, _| !PERCENTAGES.contains(&name.as_str()));
    }
    let command = |write: &RuleWrite| {
        let operation = DocumentOperation::Put(json_text(&write.content(&FORM)?));
        write.request::<CommissionSettings>(operation).map(Command::Document)
    };
    let written = write.submit(&call, command).await?;
    let settings = written_document(&written)?.read::<CommissionSettings>()?;
    replace::show_written::<CommissionSettings>(&written, percentages(&settings))
}
