//! `agora backup …` and its older name `agora snapshot …`: backups of a running node, over HTTP.
//!
//! [`crate::recovery::restore`] contains the restore command, which works on the files of a stopped node.

use std::{path::Path, time::Duration};

use agora_api::{
    BackupConfig, BackupPlace, open_library,
    responses::{BackupCheck, BackupDrill, BackupList, BackupStatus, BackupView, SnapshotList, SnapshotView},
};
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
    terminal::output::{counted, or_dash, show, typed},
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
            show(access, &local(json!(BackupList::of(&open_library(&settings).list()?))), backups_text)
        }
        OnlineCommand::Verify { backup, access } if backup.contains('/') => {
            let source = opened_backup::source(backup, config(access)?.as_ref())?;
            let rows = source.verify(&|| Ok(())).with_context(|| format!("backup {backup}"))?;
            let name = backup.rsplit('/').next().unwrap_or_default().to_owned();
            let found = BackupCheck::passed(name, source.header().index, rows, source.header().state.digest);
            show(access, &local(json!(found)), verified_text)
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
            let status: BackupStatus = typed(&answer.body)?;
            let passes_checks = status.findings.iter().all(|finding| finding.level != "error");
            let is_good = passes_checks && status.failures.is_empty() && status.last_drill.is_none_or(|drill| drill.ok);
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
            ensure!(typed::<BackupDrill>(&answer.body)?.ok, "the drill has failed");
            Ok(())
        }
        OnlineCommand::Download { backup, output, ignore_feed_archive, access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.first_only();
            let query = if *ignore_feed_archive { "?ignore_feed_archive=true" } else { "" };
            let bytes = export::save(&client, &format!("{PATH}/{backup}/download{query}"), output).await?;
            let saved = local(json!({"file": output.display().to_string(), "bytes": bytes}));
            let note =
                "it has no write after that backup: `agora backup list` shows its time, `create` makes a new one";
            show(access, &saved, |_: &Value| {
                format!("{} written, {} bytes\n{note}\n", output.display(), grouped(bytes))
            })
        }
        OnlineCommand::Verify { backup, access } => {
            let client = connect(access, BACKUP_TIMEOUT)?.patient().first_only();
            let answer = client.post(&format!("{PATH}/{backup}/verify"), &init::random_hex(16)?, &json!({})).await?;
            let found: BackupCheck = typed(&answer.body)?;
            if !found.ok {
                bail!("backup {backup} cannot be used: {}", or_dash(found.problem));
            }
            show(access, &answer, verified_text)
        }
        OnlineCommand::RecoveryFile { output, access } => super::file::save(output, access).await,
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

fn created_text(made: &BackupView) -> String {
    let deleted = made.deleted.as_ref().map_or(0, Vec::len);
    let old = if deleted == 0 { String::new() } else { format!("; old ones deleted: {deleted}") };
    let mut lack = match made.manifest.as_ref().map(|manifest| manifest.missing_pictures) {
        Some(0) => String::new(),
        Some(count) => format!("it lacks {} that no node could supply\n", counted(count, "picture")),
        None => "it is not encrypted and has no pictures: set backup.key\n".to_owned(),
    };
    if let Some(count) = made.manifest.as_ref().and_then(|manifest| manifest.missing_segments) {
        lack = format!("{lack}it lacks {} of archived events: put feed/ back\n", counted(count, "segment"));
    }
    format!("backup {}: {} bytes, index {}{old}\n{lack}", made.name, grouped(made.bytes), index_text(made))
}

fn index_text(backup: &BackupView) -> String {
    or_dash(backup.header.as_ref().map(|header| grouped(header.index)))
}

fn verified_text(found: &BackupCheck) -> String {
    let rows = found.rows.map_or_else(String::new, grouped);
    let digest = or_dash(found.digest.as_ref().map(|digest| &digest.0));
    format!("backup {} is complete: {rows} rows, digest {digest}\n", found.name)
}

fn backups_text(answer: &BackupList) -> String {
    const COLUMNS: [Column; 5] =
        [words("NAME"), words("CREATED"), figures("INDEX"), figures("BYTES"), words("LINEAGE OR PROBLEM")];
    let row = |one: &BackupView| {
        let header = one.header.as_ref();
        let created = or_dash(header.map(|header| header.created_at));
        let about = or_dash(one.problem.as_ref().or(header.map(|header| &header.lineage.0)));
        vec![one.name.clone(), created, index_text(one), grouped(one.bytes), about]
    };
    let rows: Vec<Vec<String>> = answer.data.iter().map(row).collect();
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
            show(access, &answer, |made| snapshots_text(std::slice::from_ref(made)))
        }
        SnapshotCommand::List { access } => {
            let answer = connect(access, TIMEOUT)?.get("/api/v2/cluster/snapshots").await?;
            show(access, &answer, |list: &SnapshotList| snapshots_text(&list.data))
        }
    }
}

fn snapshots_text(snapshots: &[SnapshotView]) -> String {
    const COLUMNS: [Column; 4] = [words("NAME"), figures("INDEX"), figures("TERM"), figures("BYTES")];
    let rows: Vec<Vec<String>> = snapshots
        .iter()
        .map(|one| vec![one.name.clone(), grouped(one.index), grouped(one.term), grouped(one.bytes)])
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
        assert!(snapshots_text(&[]).starts_with("no snapshots"));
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
            {"name": "a", "bytes": 1_000, "index": 7, "created_at": "2026-12-17T22:00:00.000Z", "lineage": "0a",
             "term": 1, "digest": "0b"},
            {"name": "b", "bytes": 2, "problem": "ends too early"},
        ]});
        let expected = "\
NAME  CREATED                   INDEX  BYTES  LINEAGE OR PROBLEM
a     2026-12-17T22:00:00.000Z      7  1 000  0a
b     -                             -      2  ends too early
";
        assert_eq!(backups_text(&typed(&listed).unwrap()), expected);
    }
}
