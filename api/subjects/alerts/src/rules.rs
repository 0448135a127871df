//! Reads the table of alerts, whose header describes its fields.

use std::sync::LazyLock;

use agora_api_base::kinds::AlertLevel;
use agora_domain::time::TimeSpan;
use agora_language::{Language, TextArea::Alerts};

/// The most urgent rules are first.
pub static RULES: LazyLock<Vec<AlertRule>> = LazyLock::new(|| {
    let mut rules: Vec<AlertRule> = include_str!("rules.txt").split("\n[").skip(1).map(AlertRule::read).collect();
    rules.sort_by_key(|rule| rule.level);
    rules
});
pub static RULE_NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| RULES.iter().map(|rule| rule.name).collect());

pub struct AlertRule {
    pub name: &'static str,
    pub level: AlertLevel,
    pub condition: &'static str,
    pub wait: TimeSpan,
    pub unit: Option<&'static str>,
    pub is_per_node: bool,
    pub is_expected_in_maintenance: bool,
    pub outlasts_restart: bool,
    pub yields_to: Option<&'static str>,
    pub manual: Option<&'static str>,
}

pub struct Runbook<'a> {
    pub title: &'a str,
    pub cause: &'a str,
    pub steps: Vec<&'a str>,
}

impl AlertRule {
    fn read(section: &'static str) -> Self {
        let field = |start: &str| section.lines().find_map(|line| line.strip_prefix(start));
        let (name, head) = section.lines().next().and_then(|line| line.split_once("] ")).expect("a rule has a head");
        let words: Vec<&'static str> = head.split(' ').collect();
        let option = |start: &str| words.iter().copied().find_map(|word| word.strip_prefix(start));
        Self {
            name,
            level: serde_json::from_value(words[0].into()).expect("a rule has a level"),
            condition: field("when: ").expect("a rule has a condition"),
            wait: option("for=").map_or(TimeSpan { ms: 0 }, |text| text.parse().expect("`for` is a duration")),
            unit: option("unit="),
            is_per_node: words.contains(&"per-node"),
            is_expected_in_maintenance: words.contains(&"maintenance"),
            outlasts_restart: words.contains(&"lasting"),
            yields_to: option("yields="),
            manual: option("see="),
        }
    }

    pub fn find(name: &str) -> Option<&'static Self> {
        RULES.iter().find(|rule| rule.name == name)
    }

    pub fn runbook<'a>(&self, language: &'a Language) -> Runbook<'a> {
        Runbook {
            title: language.named(Alerts, self.name, "title"),
            cause: language.named(Alerts, self.name, "cause"),
            steps: language.paragraphs(Alerts, self.name, "steps"),
        }
    }

    pub fn runbook_path(&self) -> String {
        format!("/console/#/alerts/{}", self.name)
    }
}
