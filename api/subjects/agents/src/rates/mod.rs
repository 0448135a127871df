//! `/config/commission`: the rates of commissions.

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::{Call, Endpoint, SentBody, written_document},
    forms::{
        Form, NewBody,
        replace::{self, ReplacedView},
        without_faults,
    },
    request::headers::{Expected, Reading},
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{agents::CommissionSettings, document::DocumentBody, people::Permission};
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
            .about("Returns the rates of commissions."),
        Endpoint::write(Method::PUT, PATH, "replaceCommissionSettings", put)
            .needs(Permission::SettingsWrite)
            .about("Replaces the rates for new orders, if `If-Match` names their version."),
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

async fn read(call: Call) -> ApiResult<Json<ReplacedView<CommissionSettings, CommissionPercentages>>> {
    let (rows, id) = (call.view(Reading::One).await?, CommissionSettings::KIND.only_id());
    let settings = rows.content::<CommissionSettings>(id)?.unwrap_or_default();
    replace::stored(&rows, id, percentages(&settings))
}

async fn put(
    call: Call,
    expected: Expected,
    sent: SentBody<NewBody<CommissionSettings>>,
) -> ApiResult<Json<ReplacedView<CommissionSettings, CommissionPercentages>>> {
    let mut write = replace::begin(&call, CommissionSettings::KIND.only_id(), expected, &sent).await?;
    if let Value::Object(given) = &mut write.given {
        given.retain(|name, _| !PERCENTAGES.contains(&name.as_str()));
    }
    let written = write.submit(&call, |write| write.replace_with(&write.content(&FORM)?)).await?;
    let settings = written_document(&written)?.read::<CommissionSettings>()?;
    replace::written(&written, percentages(&settings))
}
