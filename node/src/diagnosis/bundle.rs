//! `agora support-bundle`: the state of all nodes in one file that can be sent to others.
//!
//! It reads no data of the shop. Of each response it keeps the numbers, the flags and the listed texts,
//! so a new text is private by default. The nodes have masked their log and configuration themselves.

use std::env::consts::{ARCH, OS};

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use super::{
    doctor,
    survey::{ALERTS, CONFIG, Survey},
};
use crate::{
    cli::BundleArgs,
    config::Config,
    logs,
    setup::init::write_new,
    terminal::{output::print, stderr},
};

/// The name of each part, its path, and its fields whose texts are kept.
const PARTS: [(&str, &str, &str); 7] = [
    ("status", "/api/v2/cluster/status", "lineage role health http peer version digest chain_head state"),
    ("upgrade", "/api/v2/cluster/upgrade", "version health"),
    ("alerts", ALERTS, "rule level since"),
    ("config", CONFIG, "profile key value source needs_restart check level"),
    ("backups", "/api/v2/cluster/backup-status", "store work archived_at last_backup_at next_backup_at finished_at"),
    ("log", "/api/v2/cluster/log", "lines"),
    ("metrics", "/metrics", "metrics"),
];

pub async fn run(args: &BundleArgs) -> anyhow::Result<()> {
    let now = jiff::Timestamp::now();
    let path =
        args.output.clone().unwrap_or_else(|| now.strftime("agora-support-%Y%m%d-%H%M%S.json").to_string().into());
    ensure!(!path.exists(), "{} exists: name a new file with --output", path.display());
    let config = args.access.config.as_deref().map(Config::load);
    let survey = match Survey::take(&args.access, None).await {
        Err(error) if config.is_some() => {
            stderr::say(&format!("agora: {error:#}"));
            Survey::default()
        }
        survey => survey?,
    };
    let mut missing: Vec<String> = survey.missing.keys().map(|id| format!("node {id}")).collect();
    let mut nodes = json!({});
    for (id, node) in &survey.nodes {
        for (name, route, kept) in PARTS {
            match node.get(route).await {
                Ok(body) => nodes[id.to_string()][name] = only_texts(name, body, kept),
                Err(_) => missing.push(format!("{name} of node {id}")),
            }
        }
    }
    match config {
        Some(Ok(config)) if !survey.nodes.contains_key(&config.node_id) => {
            let lines = logs::last_lines_of_file(&config);
            let values = config.values.shown();
            nodes[config.node_id.to_string()] = json!({"config": {"values": values}, "log": {"lines": lines}});
        }
        Some(Err(error)) if error.values.0.is_empty() => return Err(error.into()),
        // An invalid value may be a secret in a wrong line.
        Some(Err(error)) => {
            let keys = error.values.0.iter().map(|value| value.key.as_str());
            let named = Vec::from_iter(keys.filter(|key| error.keys().any(|wrong| wrong == *key)));
            nodes["invalid_file"] = json!({"problems": error.problems().len(), "keys": named});
        }
        _ => {}
    }
    let findings = if survey.nodes.is_empty() {
        missing.push("all running nodes".to_owned());
        Vec::new()
    } else {
        doctor::examine(&survey).await
    };
    let bundle = json!({
        "created_at": now.to_string(),
        "program": format!("agora {} for {OS} on {ARCH}", env!("CARGO_PKG_VERSION")),
        "missing": missing,
        "doctor": only_texts("doctor", json!(findings), "level check"),
        "nodes": nodes,
    });
    write_new(&[(path.clone(), format!("{bundle:#}\n"))]).context("name another file with --output")?;
    let text = if args.access.json {
        json!({"file": path.display().to_string(), "missing": missing}).to_string()
    } else {
        let lacks = if missing.is_empty() { String::new() } else { format!("\nno response: {}", missing.join(", ")) };
        format!("wrote {}; it names your hosts, and has the totals of orders and revenue{lacks}", path.display())
    };
    print(&(text + "\n")).map(drop)
}

/// Replaces the texts of all fields that `kept` does not name.
fn only_texts(field: &str, value: Value, kept: &str) -> Value {
    match value {
        Value::String(_) if !kept.split(' ').any(|name| name == field) => "(omitted)".into(),
        Value::Array(items) => items.into_iter().map(|item| only_texts(field, item, kept)).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(name, one)| (name.clone(), only_texts(&name, one, kept))).collect()
        }
        other => other,
    }
}
