//! `agora config`: checks, shows and reloads the configuration of a node.

use std::{env, fs};

use agora_api::{
    BackupPlace, ConfigFinding,
    responses::{ConfigReload, ConfigValue, NodeConfiguration},
};
use agora_client::table::{self, words};
use anyhow::{Context, ensure};
use serde_json::{Value, json};

use crate::{
    cli::{ClusterAccess, ConfigCheckArgs, ConfigCommand},
    config::{
        Config, ConfigError,
        operation::{PRODUCTION, PROFILES},
        previous,
        values::{is_default, masked},
    },
    operation::{
        access::{TIMEOUT, connect, resolve_admin},
        reloading::{self, remarks},
        shared_settings,
    },
    recovery::store_probe::store_fault,
    running::guard::{HostFacts, InspectedFile, weak_settings},
    terminal::{
        output::{print, typed},
        stderr,
    },
};

const PATH: &str = "/api/v2/cluster/config";
/// Variables of the systems that Agora replaces, each with the reason why it is ignored.
const FORMER_VARIABLES: [(&str, &str); 7] = [
    ("DB_PASSWORD", "there is no separate database"),
    ("JWT_SECRET", "tokens are signed with keys.peer"),
    ("ADMIN_JWT_SECRET", "tokens are signed with keys.peer"),
    ("CORS_ORIGINS", "the sites are in http.cors_origins"),
    ("ENABLE_DEBUG_ROUTES", "there are no such routes"),
    ("ENABLE_TEST_ROUTES", "there are no such routes"),
    ("ENABLE_X_OPENID_AUTH", "no header replaces a sign-in"),
];

pub async fn run(command: &ConfigCommand) -> anyhow::Result<()> {
    match command {
        ConfigCommand::Check(args) => check(args).await,
        ConfigCommand::Show { running, changed, access } => show(access, *running, *changed).await,
        ConfigCommand::Reload(access) => reload(access).await,
        ConfigCommand::Set { settings, node } => shared_settings::set(node.file()?, settings).await,
        ConfigCommand::Unset { keys, node } => shared_settings::unset(node.file()?, keys).await,
        ConfigCommand::Share(node) => shared_settings::share(node.file()?).await,
    }
}

/// Only the first node is asked, because another one would answer with its own configuration.
async fn of_running_node(access: &ClusterAccess) -> anyhow::Result<Value> {
    let client = connect(access, TIMEOUT)?.first_only();
    Ok(client.get(PATH).await?.body)
}

async fn check(args: &ConfigCheckArgs) -> anyhow::Result<()> {
    let path = args.access.config.as_deref().context("no file to check: give --config n1.toml")?;
    let file = InspectedFile::read(path);
    let mut is_production = args.profile.as_deref().map_or(file.is_production(), |profile| profile == PRODUCTION);
    let mut problems = file.loaded.as_ref().err().cloned().unwrap_or_default();
    if let Some(release) = &args.release {
        let table: toml::Table = fs::read_to_string(path).unwrap_or_default().parse().unwrap_or_default();
        problems.extend(previous::problems(release, &table, &file.values));
    }
    let mut findings =
        Vec::from_iter(problems.into_iter().map(|problem| ConfigFinding::new(ConfigFinding::FILE, problem)));
    if args.running && file.loaded.is_ok() {
        let node: NodeConfiguration = typed(&of_running_node(&args.access).await?)?;
        is_production |= args.profile.is_none() && node.profile == PRODUCTION;
        findings.extend(node.findings.into_iter().map(|one| ConfigFinding::new(&one.check, one.message)));
    } else if is_production {
        findings.extend(file.host().iter().flat_map(HostFacts::findings));
    }
    if is_production {
        let weak = weak_settings(&file.values);
        findings.retain(|finding| !weak.contains(finding));
        findings.extend(weak);
    }
    let advice = file.loaded.iter().flat_map(|(config, _)| advice(config, is_production));
    findings.extend(advice.map(|message| ConfigFinding::new(ConfigFinding::ADVICE, message)));

    let profile = PROFILES[usize::from(is_production)];
    let views = Vec::from_iter(findings.iter().map(|finding| finding.view(is_production)));
    let (errors, warnings): (Vec<_>, Vec<_>) =
        findings.into_iter().partition(|finding| finding.is_error(is_production));
    if args.access.json {
        print(&format!("{}\n", json!({"ok": errors.is_empty(), "profile": profile, "findings": views})))?;
    } else {
        for warning in warnings {
            print(&format!("warning: {}\n", warning.message))?;
        }
        if errors.is_empty() {
            let rest = if is_production && !args.running { "; --running also checks the shop's data" } else { "" };
            print(&format!("{} is valid for the profile {profile}{rest}\n", path.display()))?;
        }
    }
    let problems = Vec::from_iter(errors.into_iter().map(|error| error.message));
    if problems.is_empty() { Ok(()) } else { Err(ConfigError::new(path, problems).into()) }
}

/// Returns the findings about a file that its running node cannot report, without secrets.
pub fn findings_of_file(file: &InspectedFile) -> Vec<String> {
    let mut found = match &file.loaded {
        Ok((config, _)) => config.warnings.clone(),
        Err(problems) => Vec::from_iter(problems.iter().map(|problem| masked(problem))),
    };
    if file.is_production() {
        found.extend(weak_settings(&file.values).into_iter().map(|weak| weak.message));
    }
    found
}

fn advice(config: &Config, is_production: bool) -> Vec<String> {
    let former = FORMER_VARIABLES.iter().filter(|(name, _)| env::var_os(name).is_some());
    let mut advice = config.warnings.clone();
    advice.extend(former.map(|(name, reason)| format!("{name} (environment) is not needed: {reason}")));
    if is_production && matches!(config.backup.place, BackupPlace::Node) {
        advice.push("backup.store is node, so no backup is made by itself: choose directory or s3".to_owned());
    }
    advice.extend(store_fault(config));
    advice
}

async fn show(access: &ClusterAccess, is_running: bool, only_changed: bool) -> anyhow::Result<()> {
    let mut shown = match &access.config {
        Some(path) if !is_running && access.endpoints.is_empty() => {
            let config = Config::load(path)?;
            config.shared_faults.iter().for_each(|fault| stderr::say(&format!("warning: {fault}")));
            json!({"values": config.values.shown()})
        }
        _ => of_running_node(access).await?,
    };
    // The JSON itself is filtered, so that `--json` keeps the fields of a later release.
    if only_changed && let Some(values) = shown["values"].as_array_mut() {
        let is_plain = |one: ConfigValue| is_default(&one.key, &one.value) && !one.overrides_shared;
        values.retain(|value| !typed(value).is_ok_and(is_plain));
    }
    if access.json {
        return print(&format!("{shown}\n")).map(drop);
    }

    let node: NodeConfiguration = typed(&shown)?;
    let row = |one: ConfigValue| {
        let otherwise = if one.key.starts_with("keys.") { "keys reload" } else { "restart" };
        let change = if one.reloadable { "reload" } else { otherwise };
        vec![one.key, one.source, change.to_owned(), one.value.replace('\n', " ")]
    };
    let overriding = Vec::from_iter(node.values.iter().filter(|one| one.overrides_shared).map(|one| one.key.clone()));
    let rows = Vec::from_iter(node.values.into_iter().map(row));
    let text = table::render(&["KEY", "SOURCE", "CHANGED BY", "VALUE"].map(words), &rows)
        + &remarks("overrides the shared value", &overriding)
        + &remarks("needs a restart", &node.needs_restart)
        + &remarks("the last reload was refused", &node.reload_problems);
    print(&text).map(drop)
}

fn reload_text(reload: &ConfigReload) -> String {
    format!("node {} has read its file\n", reload.node) + &reloading::outcome_text(reload)
}

async fn reload(access: &ClusterAccess) -> anyhow::Result<()> {
    let (mut endpoints, key) = resolve_admin(access)?;
    if access.endpoints.is_empty() && env::var("AGORA_ENDPOINTS").unwrap_or_default().trim().is_empty() {
        endpoints.truncate(1);
    }
    let mut failures = Vec::new();
    for endpoint in endpoints {
        let answer = reloading::request(endpoint, &key).await;
        let shown = match answer.and_then(|answer| answer.success()) {
            Ok(answer) if access.json => format!("{}\n", answer.body),
            Ok(answer) => reload_text(&typed(&answer.body)?),
            Err(error) => {
                failures.push(format!("{error:#}"));
                continue;
            }
        };
        print(&shown)?;
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}
