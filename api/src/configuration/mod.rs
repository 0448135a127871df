//! `/cluster/config`: the configuration of the node that responds, and its reload. Both work without
//! a majority.

mod findings;

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    config::ApiConfig,
    endpoint::{Call, Endpoint},
    parts::Part,
    prometheus::MetricsPage,
    request::body::{Nothing, parse_or_empty},
    response::{
        descriptions::described,
        problem::{ApiResult, FieldError, Problem, Success},
        reply::Reply,
        schema::{boolean, count, list, object, one_of, string},
    },
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::people::Permission;
pub use findings::ConfigFinding;
use http::Method;
use serde_json::{Value, json};

pub const SUBJECT: Subject = Subject {
    chapter: Chapter { title: "Operation", tags: &[] },
    start,
    write_metrics,
    ..Subject::new(endpoints, schemas)
};

/// Maximum number of attempts to read current rows for the checks after a start.
const START_ATTEMPTS_MAX: usize = 60;

/// The configuration file of a running node.
pub trait ConfigFile: Send + Sync {
    /// Returns the values in force, each as a `ConfigValue`.
    fn values(&self) -> Vec<Value>;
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
            .about("Returns this node's configuration without secrets, and the checks for production that fail.")
            .gives("NodeConfiguration"),
        Endpoint::act(Method::POST, "/api/v2/cluster/config/reload", "reloadNodeConfiguration", reload)
            .needs(Permission::ClusterWrite)
            .about("Makes this node read its configuration again. A file with a problem changes nothing.")
            .may_take("Nothing")
            .gives("ConfigReload"),
    ]
}

fn schemas() -> Value {
    let texts = || json!({"type": "array", "items": string()});
    let keys = |example: &str| json!({"type": "array", "items": {"type": "string", "examples": [example]}});
    let schemas = json!({
        "NodeConfiguration": object([
            ("node", count()),
            ("profile", one_of(&["standard", "production"])),
            ("values", list("ConfigValue")),
            ("needs_restart", texts()),
            ("reload_problems", texts()),
            ("findings", list("ConfigFinding")),
        ]),
        "ConfigValue": object([
            ("key", string()),
            ("value", string()),
            ("source", one_of(&["default", "file", "environment", "secret_file", "command"])),
            ("secret", boolean()),
            ("reloadable", boolean()),
        ]),
        "ConfigFinding": object([("check", string()), ("level", one_of(&["error", "warning"])), ("message", string())]),
        "ConfigReload": object([
            ("node", count()),
            ("applied", keys("log.level")),
            ("needs_restart", keys("storage.cache_bytes")),
            ("warnings", texts()),
        ]),
    });
    described(schemas, include_str!("descriptions.txt"))
}

async fn show(call: Call) -> ApiResult<Reply> {
    let api = call.api.clone();
    let body = call.api.shop.run_blocking(move || {
        let (last, is_production) = (from_file(&api, |file| file.last_reload()), api.config.is_production);
        let findings = [from_file(&api, |file| file.findings()), findings::of_shop(&api)].concat();
        json!({
            "node": api.node,
            "profile": if is_production { "production" } else { "standard" },
            "values": from_file(&api, |file| file.values()),
            "needs_restart": last.needs_restart,
            "reload_problems": last.problems,
            "findings": Vec::from_iter(findings.iter().map(|finding| finding.view(is_production))),
        })
    });
    let body = body.await.map_err(Problem::storage)?;
    Ok(Reply::json(Success::Ok, &body))
}

async fn reload(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    let api = call.api.clone();
    let outcome = call.api.shop.run_blocking(move || from_file(&api, |file| file.reload(&api))).await;
    let ReloadOutcome { applied, needs_restart, warnings, problems } = outcome.map_err(Problem::storage)?;
    if !problems.is_empty() {
        let detail = format!("node {} keeps its configuration: {}", call.api.node, problems.join("; "));
        return Err(Problem::invalid(FieldError::body("", "INVALID", detail)));
    }
    let body = json!({"node": call.api.node, "applied": applied, "needs_restart": needs_restart, "warnings": warnings});
    Ok(Reply::json(Success::Ok, &body))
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
