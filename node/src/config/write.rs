//! Writes a configuration file: every key with its comment, unit and default from the table of
//! keys.

mod edit;

use std::fmt::Write as _;

pub use self::edit::with_keys;
use super::{
    Address, MemberConfig,
    keys::{self, Key, Rule, SECTIONS},
};

/// The values of a new configuration file. All other keys are written with their default.
pub struct Draft {
    /// Lines for the top of the file, without `#`.
    pub header: String,
    pub node_id: u64,
    pub data_dir: String,
    pub cluster: String,
    /// 32 hex digits.
    pub lineage: String,
    /// The cluster's first members.
    pub members: Vec<MemberConfig>,
    /// Address to listen on for clients.
    pub http_listen: Address,
    /// Address to listen on for other nodes.
    pub peer_listen: Address,
    /// Bearer key of the shop.
    pub shop_key: String,
    /// Bearer key of cluster administration.
    pub admin_key: String,
    /// 64 hex digits.
    pub peer_secret: String,
    /// Section, name and value of keys that do not have their default.
    pub changed: Vec<(&'static str, &'static str, toml::Value)>,
}

impl Draft {
    /// Returns the text of the file.
    pub fn render(&self) -> String {
        let mut out = String::new();
        for line in self.header.lines() {
            comment(&mut out, line);
        }
        for (section, about) in SECTIONS {
            out.push('\n');
            comment(&mut out, about);
            if *section == "cluster.members" {
                self.members(&mut out);
                continue;
            }
            let _ = writeln!(out, "[{section}]");
            for key in keys::all().filter(|key| key.section == *section) {
                comment(&mut out, &explained(key));
                let _ = writeln!(out, "{} = {}", key.name, self.value(key));
            }
        }
        out
    }

    /// Returns a file with only the required and the changed keys, so that shared values apply.
    pub fn render_short(&self) -> String {
        let is_given = |key: &&Key| {
            let is_required = matches!(key.rule, Rule::NumberGiven { .. } | Rule::TextGiven | Rule::Secret);
            is_required || self.changed.iter().any(|(section, name, _)| (*section, *name) == (key.section, key.name))
        };

        let mut out = String::new();
        self.header.lines().for_each(|line| comment(&mut out, line));
        for (section, _) in SECTIONS {
            let given = keys::all().filter(|key| key.section == *section).filter(is_given);
            if *section == "cluster.members" {
                out.push('\n');
                self.members(&mut out);
            } else if given.clone().next().is_some() {
                let _ = writeln!(out, "\n[{section}]");
                out.extend(given.map(|key| format!("{} = {}\n", key.name, self.value(key))));
            }
        }
        out
    }

    fn members(&self, out: &mut String) {
        for key in keys::all().filter(|key| key.section == "cluster.members") {
            comment(out, &format!("{}: {}", key.name, explained(key)));
        }
        for member in &self.members {
            let _ = writeln!(out, "[[cluster.members]]\nid = {}", member.id);
            let _ = writeln!(
                out,
                "peer = {}\nhttp = {}",
                quoted(&member.peer.to_string()),
                quoted(&member.http.to_string())
            );
        }
    }

    fn value(&self, key: &Key) -> String {
        if let Some((_, _, value)) =
            self.changed.iter().find(|(section, name, _)| (*section, *name) == (key.section, key.name))
        {
            return value.to_string();
        }
        match (key.section, key.name) {
            ("node", "id") => self.node_id.to_string(),
            ("node", "data_dir") => quoted(&self.data_dir),
            ("cluster", "name") => quoted(&self.cluster),
            ("cluster", "lineage") => quoted(&self.lineage),
            ("http", "listen") => quoted(&self.http_listen.to_string()),
            ("peer", "listen") => quoted(&self.peer_listen.to_string()),
            ("keys", "shop") => quoted(&self.shop_key),
            ("keys", "admin") => quoted(&self.admin_key),
            ("keys", "peer") => quoted(&self.peer_secret),
            _ => match key.rule {
                Rule::Number { default, .. } => default.to_string(),
                Rule::Choice { default, .. } | Rule::Text { default } => quoted(default),
                Rule::OptionalSecret => quoted(""),
                Rule::Flag => "false".to_owned(),
                Rule::NumberGiven { .. } | Rule::TextGiven | Rule::Secret => {
                    unreachable!("{}.{} has no default and is not in a draft", key.section, key.name)
                }
            },
        }
    }
}

/// Returns the comment of a key: description, unit and default.
fn explained(key: &Key) -> String {
    match key.rule {
        Rule::Number { default, min, max } => {
            format!("{} Unit: {}; default: {default}; from {min} to {max}.", key.about, key.unit)
        }
        Rule::Choice { default, allowed } => {
            format!("{} One of: {}; default: {default}.", key.about, allowed.join(", "))
        }
        Rule::Flag => format!("{} Default: false.", key.about),
        Rule::Text { default } => format!("{} Default: {default:?}.", key.about),
        Rule::OptionalSecret => format!("{} Default: \"\".", key.about),
        Rule::NumberGiven { .. } | Rule::TextGiven | Rule::Secret => format!("{} No default.", key.about),
    }
}

fn comment(out: &mut String, text: &str) {
    /// Maximum length of a comment line, in bytes.
    const WIDTH: usize = 110;
    let mut line = String::from("#");
    for word in text.split_whitespace() {
        if line.len() + 1 + word.len() > WIDTH {
            out.push_str(&line);
            out.push('\n');
            line = String::from("#");
        }
        line.push(' ');
        line.push_str(word);
    }
    out.push_str(&line);
    out.push('\n');
}

fn quoted(text: &str) -> String {
    toml::Value::String(text.to_owned()).to_string()
}
