//! `/cluster/config`: the configuration of the node that responds, and its reload. Both work without
//! a majority.

pub(crate) mod findings;
mod proxies;

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    config::ApiConfig,
    endpoint::{Call, Endpoint, NoBody},
    parts::Part,
    prometheus::MetricsPage,
    response::{
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::{ErrorText, form, people::Permission};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::findings::ConfigFinding;
use self::findings::ConfigFindingView;
pub use self::proxies::ProxyFault;
use crate::{backups::store_findings, shared_settings};

pub const SUBJECT: Subject =
    Subject { chapter: Chapter { title: "Operation", tags: &[] }, start, write_metrics, ..Subject::of(endpoints) };

/// Maximum number of attempts to read current rows for the checks after a start.
const START_ATTEMPTS_MAX: usize = 60;

/// The configuration file of a running node.
pub trait ConfigFile: Send + Sync {
    /// Returns the values in force.
    fn values(&self) -> Vec<ConfigValue>;
    /// Checks the values and the host, which may block.
    fn findings(&self) -> Vec<ConfigFinding>;
    fn last_reload(&self) -> ReloadOutcome;
    /// Reads the file again, which may block.
    fn reload(&self, api: &ApiState) -> ReloadOutcome;
}

#[derive(Clone, Debug, Default)]
pub struct ReloadOutcome {
    pub applied: Vec<String>,
    pub needs_restart: Vec<String>,
    pub warnings: Vec<String>,
    /// If there are any, nothing was changed.
    pub problems: Vec<String>,
}

/// Empty in a simulated node, which has no file.
struct AttachedFile(OnceLock<Arc<dyn ConfigFile>>);

impl Part for AttachedFile {
    fn new(_: &ApiConfig) -> Self {
        Self(OnceLock::new())
    }
}

pub fn attach_config(api: &ApiState, file: Arc<dyn ConfigFile>) {
    api.part::<AttachedFile>().0.get_or_init(|| file);
}

fn from_file<T: Default>(api: &ApiState, get: impl FnOnce(&dyn ConfigFile) -> T) -> T {
    api.part::<AttachedFile>().0.get().map(|file| get(file.as_ref())).unwrap_or_default()
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/config", Access::Admin, "getNodeConfiguration", show)
            .needs(Permission::ClusterRead)
            .about("Returns this node's configuration without secrets, and the checks for production that fail."),
        Endpoint::act(Method::POST, "/api/v2/cluster/config/reload", "reloadNodeConfiguration", reload)
            .needs(Permission::ClusterWrite)
            .about("Makes this node read its configuration again. A file with a problem changes nothing."),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct NodeConfiguration {
    /// The node that has responded.
    pub node: u64,
    /// With `production`, the node refuses weak settings and the mock provider.
    #[schemars(extend("enum" = ["standard", "production"]))]
    pub profile: String,
    /// The values in force.
    pub values: Vec<ConfigValue>,
    /// The keys that the last reload has found changed, and that apply only after a restart.
    pub needs_restart: Vec<String>,
    /// Why the last reload was refused. Empty after one that has succeeded.
    pub reload_problems: Vec<String>,
    /// The checks for production that fail, whatever the profile.
    pub findings: Vec<ConfigFindingView>,
}

/// One key of the configuration.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ConfigValue {
    /// Section and name, such as `log.level`.
    pub key: String,
    /// As text. Secrets, e-mail addresses and addresses with credentials are `(hidden)`.
    pub value: String,
    /// `secret_file` and `command` are secrets that the file only names. `shared` is a setting of the
    /// whole shop, and `inherited` one of the node that has invited this one.
    #[schemars(extend("enum" = ["default", "file", "environment", "secret_file", "command", "shared", "inherited"]))]
    pub source: String,
    /// Whether the value is never shown.
    pub secret: bool,
    /// Whether a reload applies a change.
    pub reloadable: bool,
    /// Whether the key belongs to the whole shop, so that `agora config set` can change it.
    pub shareable: bool,
    /// Whether this node's file or environment replaces a different shared value.
    pub overrides_shared: bool,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ConfigReload {
    /// The node that has responded.
    pub node: u64,
    /// The keys whose new values are now in force.
    #[schemars(transform = form::example("log.level"))]
    pub applied: Vec<String>,
    /// The keys that the last reload has found changed, and that apply only after a restart.
    #[schemars(transform = form::example("storage.cache_bytes"))]
    pub needs_restart: Vec<String>,
    /// Valid values that are probably mistakes.
    pub warnings: Vec<String>,
}

async fn show(call: Call) -> ApiResult<Json<NodeConfiguration>> {
    let api = call.api.clone();
    let of_store = store_findings(&api).await;
    let notice = shared_settings::notice(&api).map(|text| ConfigFinding::new(ConfigFinding::SHARED_DIFFERS, text));
    let of_keys = crate::keys::exposed_key_finding(&api);
    let of_failover = crate::failover::finding(&api);
    let body = call.api.shop.run_blocking(move || {
        let (last, is_production) = (from_file(&api, |file| file.last_reload()), api.config.is_production);
        let findings =
            [from_file(&api, |file| file.findings()), proxies::findings(&api), findings::of_shop(&api), of_store]
                .concat();
        NodeConfiguration {
            node: api.node,
            profile: if is_production { "production" } else { "standard" }.to_owned(),
            values: from_file(&api, |file| file.values()),
            needs_restart: last.needs_restart,
            reload_problems: last.problems,
            findings: Vec::from_iter(
                findings
                    .iter()
                    .chain(&notice)
                    .chain(&of_keys)
                    .chain(&of_failover)
                    .map(|finding| finding.view(is_production)),
            ),
        }
    });
    let body = body.await.map_err(Problem::storage)?;
    Ok(Json::new(&body))
}

async fn reload(call: Call, _: NoBody) -> ApiResult<Json<ConfigReload>> {
    let proposed = shared_settings::proposals(&call.api).await;

    let api = call.api.clone();
    let outcome = call.api.shop.run_blocking(move || from_file(&api, |file| file.reload(&api))).await;
    let ReloadOutcome { applied, needs_restart, mut warnings, problems } = outcome.map_err(Problem::storage)?;
    if !problems.is_empty() {
        let message = ErrorText::new("node {node} keeps its configuration: {problems}")
            .with("node", call.api.node)
            .with("problems", problems.join("; "));
        return Err(Problem::invalid(FieldError::body("", "INVALID", message)));
    }

    warnings.extend(shared_settings::commit_proposals(&call.api, &proposed).await);
    let body = ConfigReload { node: call.api.node, applied, needs_restart, warnings };
    Ok(Json::new(&body))
}

fn start(api: &ApiState) {
    if api.config.is_production {
        tokio::spawn(log_findings(api.clone()));
    }
}

async fn log_findings(api: ApiState) {
    for _ in 0..START_ATTEMPTS_MAX {
        if read(&api, Consistency::Linearizable, None).await.is_ok() {
            break;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    findings::of_shop(&api).iter().for_each(ConfigFinding::log);
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let last = from_file(api, |file| file.last_reload());
    let has_failed = !last.problems.is_empty();
    page.gauge(
        "agora_config_reload_failed",
        "1 if the last reload of the configuration was refused.",
        has_failed.into(),
    );
    let help = "Changed keys of the configuration that apply only after a restart.";
    page.gauge("agora_config_restart_needed", help, last.needs_restart.len() as u64);
}
