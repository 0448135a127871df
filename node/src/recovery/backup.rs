//! `agora backup …` and its older name `agora snapshot …`: backups of a running node, over HTTP.
//!
//! [`crate::recovery::restore`] contains the restore command, which works on the files of a stopped node.

use std::{path::Path, time::Duration};

use agora_api::{BackupConfig, BackupPlace, backups_view, open_library};
use agora_client::{
    Answer,
    table::{self, Column, figures, grouped, words},
};
use anyhow::{Context, bail, ensure};
use http::Method;
use serde_json::{Value, json};

use crate::{
    cli::{ClusterAccess, OnlineCommand, SnapshotCommand},
    config::Config,
    on_one_thread,
    operation::{
        access::{TIMEOUT, connect},
        export,
    },
    recovery::{
        backup_texts::{drill_text, schedule_text, status_text},
        opened_backup,
    },
    setup::init,
    terminal::output::{counted, list, show, text},
};

/// Timeout for writing or verifying a backup. A large shop takes minutes, a slow target may take
/// hours.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(12 * 60 * 60);
/// Path of the backups in the HTTP API.
const PATH: &str = "/api/v2/cluster/backups";

/// Returns the reason why no backup can be written to `dir`, or `None` if one can. The directory
/// may not exist yet: the first backup creates it.
pub fn why_not_writable(dir: &Path) -> Option<String> {
    let dir = std::path::absolute(dir).unwrap_or_else(|_| dir.to_owned());
    let existing = dir.ancestors().find(|above| above.exists())?;
    if !existing.is_dir() {
        return Some(format!("{} is not a directory", existing.display()));
    }
    let access = rustix::fs::access(existing, rustix::fs::Access::WRITE_OK | rustix::fs::Access::EXEC_OK);
    access.err().map(|error| format!("{}: {}", existing.display(), std::io::Error::from(error)))
}

/// Runs `agora backup …`, except `restore`.
pub fn run(command: &OnlineCommand) -> anyhow::Result<()> {
    let config = |access: &ClusterAccess| access.config.as_deref().map(Config::load).transpose();
    match command {
        OnlineCommand::List { dir, offline, access } if dir.is_some() || *offline => {
            let mut settings = opened_backup::settings(config(access)?.as_ref())?;
            if let Some(dir) = dir {
                ensure!(dir.is_dir(), "{} is not a directory", dir.display());
                settings = BackupConfig { dir: Some(dir.clone()), place: BackupPlace::Directory, ..settings };
            }
            show(access, &local(backups_view(&open_library(&settings).list()?)), backups_text)
        }
        OnlineCommand::Verify { backup, access } if backup.contains('/') => {
            let source = opened_backup::source(backup, config(access)?.as_ref())?;
            let rows = source.verify(&|| Ok(())).with_context(|| format!("backup {backup}"))?;
            let (name, header) = (backup.rsplit('/').next(), source.header());
            let digest = format!("{:032x}", header.state.digest);
            let found = json!({"name": name, "ok": true, "index": header.index, "rows": rows, "digest": digest});
            show(access, &local(found), verified_text)
        }
        _ => on_one_thread(request(command)),
    }
}

/// A node may have backups of its own, so requests for them are only sent to the first node.
async fn request(command: &OnlineCommand) -> anyhow::Result<()> {
    match command {
        OnlineCommand::Create { keep, access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.patient().first_only();
            let body = keep.map_or_else(|| json!({}), |keep| json!({"keep": keep}));
            let answer = client.post(PATH, &init::random_hex(16)?, &body).await?;
            show(access, &answer, created_text)
        }
        OnlineCommand::List { access, .. } => {
            let answer = connect(access, TIMEOUT)?.first_only().get(PATH).await?;
            show(access, &answer, backups_text)
        }
        OnlineCommand::Status { access } => {
            let answer = connect(access, TIMEOUT)?.patient().get("/api/v2/cluster/backup-status").await?;
            show(access, &answer, status_text)?;
            let is_good = list(&answer.body, "failures").is_empty() && answer.body["last_drill"]["ok"] != false;
            ensure!(is_good, "the backups need attention");
            Ok(())
        }
        OnlineCommand::Schedule { every_hours, hour, keep_days, drill_every_days, access } => {
            let body = json!({
                "every_hours": every_hours, "hour": hour, "keep_days": keep_days, "drill_every_days": drill_every_days,
            });
            let (client, path) = (connect(access, TIMEOUT)?.patient(), "/api/v2/cluster/backup-schedule");
            let answer = match every_hours.or(*hour).or(*keep_days).or(*drill_every_days) {
                Some(_) => client.send(Method::PUT, path, None, Some(&body)).await?.success()?,
                None => client.get(path).await?,
            };
            show(access, &answer, |schedule| schedule_text(schedule) + "\n")
        }
        OnlineCommand::Drill { access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.patient().first_only();
            let answer = client.post("/api/v2/cluster/backup-drills", &init::random_hex(16)?, &json!({})).await?;
            show(access, &answer, drill_text)?;
            ensure!(answer.body["ok"] == true, "the drill has failed");
            Ok(())
        }
        OnlineCommand::Download { backup, output, ignore_feed_archive, access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.first_only();
            let query = if *ignore_feed_archive { "?ignore_feed_archive=true" } else { "" };
            let bytes = export::save(&client, &format!("{PATH}/{backup}/download{query}"), output).await?;
            let saved = local(json!({"file": output.display().to_string(), "bytes": bytes}));
            let note =
                "it has no write after that backup: `agora backup list` shows its time, `create` makes a new one";
            show(access, &saved, |_| format!("{} written, {} bytes\n{note}\n", output.display(), grouped(bytes)))
        }
        OnlineCommand::Verify { backup, access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.patient().first_only();
            let answer = client.post(&format!("{PATH}/{backup}/verify"), &init::random_hex(16)?, &json!({})).await?;
            if answer.body["ok"] != true {
                bail!("backup {backup} cannot be used: {}", text(&answer.body, "problem"));
            }
            show(access, &answer, verified_text)
        }
        OnlineCommand::Delete { backup, access } => {
            let client = connect(access, TIMEOUT)?.first_only();
            let answer = client.send(Method::DELETE, &format!("{PATH}/{backup}"), None, None).await?.success()?;
            show(access, &answer, backups_text)
        }
    }
}

/// Wraps the content of a local directory like the response of a node.
fn local(body: Value) -> Answer {
    Answer { status: 200, raw: body.to_string().into(), body }
}

fn created_text(made: &Value) -> String {
    let deleted = list(made, "deleted").len();
    let old = if deleted == 0 { String::new() } else { format!("; old ones deleted: {deleted}") };
    let mut lack = match made["missing_pictures"].as_u64() {
        Some(0) => String::new(),
        Some(count) => format!("it lacks {} that no node could supply\n", counted(count, "picture")),
        None => "it is not encrypted and has no pictures: set backup.key\n".to_owned(),
    };
    if let Some(count) = made["missing_segments"].as_u64() {
        lack = format!("{lack}it lacks {} of archived events: put feed/ back\n", counted(count, "segment"));
    }
    format!("backup {}: {} bytes, index {}{old}\n{lack}", text(made, "name"), text(made, "bytes"), text(made, "index"))
}

fn verified_text(found: &Value) -> String {
    let rows = found["rows"].as_u64().map_or_else(String::new, grouped);
    format!("backup {} is complete: {rows} rows, digest {}\n", text(found, "name"), text(found, "digest"))
}

fn backups_text(answer: &Value) -> String {
    const COLUMNS: [Column; 5] =
        [words("NAME"), words("CREATED"), figures("INDEX"), figures("BYTES"), words("LINEAGE OR PROBLEM")];
    let row = |one: &Value| {
        let about = if one["problem"].is_null() { text(one, "lineage") } else { text(one, "problem") };
        vec![text(one, "name"), text(one, "created_at"), text(one, "index"), text(one, "bytes"), about]
    };
    let rows: Vec<Vec<String>> = list(answer, "data").iter().map(row).collect();
    if rows.is_empty() {
        return "no backups; agora backup create makes one\n".to_owned();
    }
    table::render(&COLUMNS, &rows)
}

/// Runs `agora snapshot …`.
pub async fn snapshot(command: &SnapshotCommand) -> anyhow::Result<()> {
    match command {
        SnapshotCommand::Create { access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.patient();
            let key = init::random_hex(16)?;
            let answer = client.post("/api/v2/cluster/snapshots", &key, &json!({})).await?;
            show(access, &answer, |answer| snapshots_text(&json!({"data": [answer]})))
        }
        SnapshotCommand::List { access } => {
            let answer = connect(access, TIMEOUT)?.get("/api/v2/cluster/snapshots").await?;
            show(access, &answer, snapshots_text)
        }
    }
}

fn snapshots_text(answer: &Value) -> String {
    const COLUMNS: [Column; 4] = [words("NAME"), figures("INDEX"), figures("TERM"), figures("BYTES")];
    let rows: Vec<Vec<String>> = list(answer, "data")
        .iter()
        .map(|one| vec![text(one, "name"), text(one, "index"), text(one, "term"), text(one, "bytes")])
        .collect();
    if rows.is_empty() {
        return "no snapshots; agora snapshot create makes one\n".to_owned();
    }
    table::render(&COLUMNS, &rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_snapshots_say_how_to_make_one() {
        assert!(snapshots_text(&json!({"data": []})).starts_with("no snapshots"));
    }

    #[test]
    fn a_place_for_backups_that_cannot_be_made_is_named() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(why_not_writable(&dir.path().join("backups/daily")), None, "it is created with the first one");
        let file = dir.path().join("notes.txt");
        std::fs::write(&file, "").unwrap();
        assert_eq!(why_not_writable(&file.join("daily")), Some(format!("{} is not a directory", file.display())));
    }

    #[test]
    fn a_damaged_backup_is_listed_with_its_problem() {
        let listed = json!({"data": [
            {"name": "a", "bytes": 1_000, "index": 7, "created_at": "2026-12-17T22:00:00.000Z", "lineage": "0a"},
            {"name": "b", "bytes": 2, "problem": "ends too early"},
        ]});
        let expected = "\
NAME  CREATED                   INDEX  BYTES  LINEAGE OR PROBLEM
a     2026-12-17T22:00:00.000Z      7  1 000  0a
b     -                             -      2  ends too early
";
        assert_eq!(backups_text(&listed), expected);
    }
}
