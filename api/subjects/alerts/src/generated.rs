//! Tests that the rule file for Prometheus and the runbooks equal the table. `AGORA_RECORD=1` writes them.

use std::{env, fs, path::PathBuf};

use agora_domain::shop::ShopLanguage;
use agora_texts::install;
use serde_json::json;

use crate::{
    board::KEEP_MS,
    rules::{AlertRule, RULES},
};

const SOURCE: &str = "Generated from api/subjects/alerts/src/rules.txt and api/texts/en/alerts.json.";

fn in_deploy(path: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../deploy").join(path)
}

fn check(path: &str, text: &str) {
    if env::var_os("AGORA_RECORD").is_some() {
        fs::write(in_deploy(path), text).unwrap();
    }
    let is_equal = fs::read_to_string(in_deploy(path)).unwrap() == text;
    assert!(is_equal, "deploy/{path} differs from rules.txt: run this test with AGORA_RECORD=1");
}

#[test]
fn the_rule_file_equals_the_table() {
    let mut text = format!("# {SOURCE}\ngroups:\n- name: agora-alerts\n  rules:\n");
    for rule in RULES.iter().filter(|rule| rule.condition != "never") {
        let mut condition = rule.condition.to_owned();
        let runbook = rule.runbook(install().get(ShopLanguage::ENGLISH));
        if !rule.is_per_node {
            condition = format!("max without (instance) ({condition})");
        }
        if rule.is_expected_in_maintenance {
            // The last value outlasts nodes that are stopped for the maintenance.
            condition =
                format!("({condition}) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1");
        }
        let yields = rule.yields_to.map(|other| format!(", yields_to: {other}")).unwrap_or_default();
        let lines = [
            format!("  - alert: {}", rule.name),
            format!("expr: '{condition}'"),
            format!("for: {}", rule.wait),
            format!("keep_firing_for: {}s", KEEP_MS / 1_000),
            format!("labels: {{severity: {:?}{yields}}}", rule.level),
            "annotations:".to_owned(),
            format!("  summary: {}", json!(runbook.title)),
            format!(
                "  description: {}",
                json!(format!("Probable cause: {} {}", runbook.cause, runbook.steps.join(" ")))
            ),
            format!("  runbook_url: '{{{{ $externalLabels.shop_url }}}}{}'\n", rule.runbook_path()),
        ];
        text += &lines.join("\n    ");
    }
    check("monitoring/alerts.yml", &text);
}

#[test]
fn the_runbooks_equal_the_table() {
    let mut text = format!(
        "<!-- {SOURCE} -->\n# Runbooks\n\nOne for each [alert](alerts.md), the most urgent first. \
         [`alerts.yml`](../monitoring/alerts.yml) has the exact conditions.\n"
    );
    for rule in RULES.iter() {
        let runbook = rule.runbook(install().get(ShopLanguage::ENGLISH));
        let wait = if rule.wait.ms == 0 { String::new() } else { format!(", after {}", rule.wait) };
        let more = rule.manual.map(|page| format!(" [More]({page})")).unwrap_or_default();
        text += &format!("\n## {}\n\n**{}** ({:?}{wait}).\n", rule.name, runbook.title, rule.level);
        text += &format!("Probable cause: {}{more}\n\n", runbook.cause);
        for (at, step) in runbook.steps.iter().enumerate() {
            text += &format!("{}. {step}\n", at + 1);
        }
    }
    check("docs/runbooks.md", &text);
}

#[test]
fn every_rule_has_steps_in_both_languages_and_names_only_what_exists() {
    let alertmanager = fs::read_to_string(in_deploy("monitoring/alertmanager.yml")).unwrap();
    for rule in RULES.iter() {
        let [english, chinese] =
            [ShopLanguage::ENGLISH, ShopLanguage::CHINESE].map(|id| rule.runbook(install().get(id)));
        assert!(english.title != chinese.title && english.cause != chinese.cause, "{}", rule.name);
        assert!(
            !english.steps.is_empty() && english.steps.iter().all(|step| !chinese.steps.contains(step)),
            "{}",
            rule.name
        );
        if let Some(other) = rule.yields_to {
            assert!(AlertRule::find(other).unwrap().level <= rule.level, "{}", rule.name);
            assert!(alertmanager.contains(&format!("[yields_to={other}]")), "add {other} to alertmanager.yml");
        }
        let Some(manual) = rule.manual else { continue };
        let (page, heading) = manual.split_once('#').unwrap_or((manual, ""));
        let text = fs::read_to_string(in_deploy("docs").join(page)).unwrap_or_default();
        assert!(text.to_lowercase().contains(&format!("# {}", heading.replace('-', " "))), "there is no {manual}");
    }
}
