//! Sets and removes keys in the text of an existing file.

use anyhow::{Context, anyhow};

/// `None` removes a key with its comment. Other comments stay, unless a changed key is not on one
/// line of its own.
pub fn with_keys(text: &str, changes: &[(&str, Option<toml::Value>)]) -> anyhow::Result<String> {
    // The parser's message would quote a line, which may have a secret.
    let mut table: toml::Table = text.parse().map_err(|_| anyhow!("the file is not TOML: run `agora config check`"))?;
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();

    for (key, value) in changes {
        let (section, name) = key.split_once('.').with_context(|| format!("{key} names no section"))?;
        let keys = table.entry(section).or_insert_with(|| toml::Table::new().into());
        let keys = keys.as_table_mut().with_context(|| format!("{section} is not a section"))?;
        let (head, line) = find(&lines, section, name);

        if let Some(value) = value {
            keys.insert(name.to_owned(), value.clone());
            let new = format!("{name} = {value}");
            match (head, line) {
                (_, Some(line)) => lines[line] = new,
                (Some(head), None) => lines.insert(head + 1, new),
                (None, None) => lines.extend([String::new(), format!("[{section}]"), new]),
            }
        } else {
            keys.remove(name);
            remove_with_comment(&mut lines, line);
            if keys.is_empty() {
                table.remove(section);
                remove_with_comment(&mut lines, head);
            }
        }
    }

    lines.dedup_by(|line, previous| line.is_empty() && previous.is_empty());
    let edited = lines.join("\n") + "\n";
    let is_exact = edited.parse().is_ok_and(|parsed: toml::Table| parsed == table);
    Ok(if is_exact { edited } else { table.to_string() })
}

/// Returns the positions of a section's head, and of a key in it.
fn find(lines: &[String], section: &str, name: &str) -> (Option<usize>, Option<usize>) {
    let title = format!("[{section}]");
    let Some(head) = lines.iter().position(|line| line.trim_start().starts_with(&title)) else { return (None, None) };

    let mut body = lines[head + 1..].iter().take_while(|line| !line.trim_start().starts_with('['));
    let offset = body.position(|line| line.split_once('=').is_some_and(|(key, _)| key.trim() == name));
    (Some(head), offset.map(|offset| head + 1 + offset))
}

fn remove_with_comment(lines: &mut Vec<String>, line: Option<usize>) {
    let Some(line) = line else { return };
    let comments = lines[..line].iter().rev().take_while(|above| above.starts_with('#')).count();
    lines.drain(line - comments..=line);
}
