//! The text of a recovery file, who gets it, and when the shop wants a new one.

use agora_domain::time::Timestamp;

use super::{sign_in::with, *};
use crate::{NodeRecovery, RecoveryFile};

const PATH: &str = "/api/v2/cluster/recovery-file";
const SECRET: &str = "secret/of+the bucket 密";

fn file_with(key: &str, value: &str) -> RecoveryFile {
    let values = [("backup.store", "s3"), ("backup.bucket", "tea"), ("backup.secret", SECRET), (key, value)];
    RecoveryFile(values.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect())
}

/// restic/restic#4850: UTF-16 gave another key. ente/ente#2325 and authpass/authpass#3: line ends did.
#[test]
fn a_recovery_file_reads_the_same_however_it_was_kept() {
    let file = file_with("backup.prefix", "a");
    let text = file.text(Timestamp::clamped(0));

    for line_end in ["\n", "\r\n", "", " ", "\u{a0}\u{200b}\n> "] {
        let kept = format!("\u{feff}My note: “{}”", text.trim().replace('\n', line_end).replace("--", "—"));
        let wide = |encode: fn(u16) -> [u8; 2]| Vec::from_iter(kept.encode_utf16().flat_map(encode));
        for bytes in [kept.as_bytes(), &wide(u16::to_le_bytes), &wide(u16::to_be_bytes)] {
            assert!(RecoveryFile::read(bytes) == Ok(file.clone()), "{line_end:?}");
        }
    }
}

/// cryptomator/cryptomator#1163: a recovery silently gave a wrong key.
#[test]
fn a_damaged_recovery_file_never_gives_other_values() {
    let file = file_with("backup.prefix", "a");
    let text = file.text(Timestamp::clamped(0)).into_bytes();

    for at in 0..text.len() {
        let mut altered = text.clone();
        altered[at] ^= 1;
        for bytes in [&altered[..], &text[..at]] {
            assert!(RecoveryFile::read(bytes).ok().is_none_or(|read| read == file), "{at}");
        }
    }
    assert!(RecoveryFile::read(&text.repeat(2)).is_err_and(|problem| problem.contains("several")));
}

/// home-assistant/supervisor#6450: the saved kit did not open later backups, and nothing had said so.
#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_saves_the_recovery_file_and_a_change_outdates_it() {
    let dir = tempfile::tempdir().unwrap();
    let bench = Bench::with(backups::config(dir.path(), crate::BackupPlace::Node, Vec::new())).await;
    let configure = |key, value| bench.state.part::<NodeRecovery>().file.send_replace(Some(file_with(key, value)));
    let read = async |path: &str| bench.send(get(&format!("/api/v2/{path}"))).await.expect(200);
    let save_as = async |email: &str, role: &str| {
        let (_, password) = bench.staff(email, role).await;
        let (token, _) = bench.sign_in(email, &password).await;
        bench.send(with(post(PATH, json!({})), &token)).await
    };
    let is_done = async || {
        let step = json!({"code": "RECOVERY_FILE", "is_required": false, "is_done": true});
        read("setup/checklist").await["steps"].as_array().unwrap().contains(&step)
    };

    configure("backup.old_keys", "1");
    save_as("eve@example.com", "FINANCE").await.problem(403, "FORBIDDEN");
    bench.send(ask(Method::PUT, PATH).json(&json!({"fingerprint": "0"}))).await.problem(409, "BACKUP_REFUSED");
    assert_eq!(read("cluster/backup-status").await["findings"][0]["level"], "warning");
    assert!(!is_done().await);

    let got = save_as("ada@example.com", "OWNER").await;
    let saved = RecoveryFile::read(text(&got.expect(200)["text"]).as_bytes()).unwrap();
    let trail = read("audit?topic_in=settings").await.to_string();
    assert_eq!(got.header("cache-control"), Some("no-store"));
    assert!(trail.contains(&saved.fingerprint()) && !trail.contains(SECRET), "{trail}");

    configure("backup.old_keys", "2");
    assert!(is_done().await);

    for key in ["backup.key", "backup.bucket", "backup.secret", "outbound.ca"] {
        configure(key, "other");
        assert_eq!(read("cluster/recovery-file").await["status"], "OUTDATED");
    }
    assert_eq!(read("reports/tasks").await["recovery_file_outdated"], true);
    assert_eq!(read("cluster/backup-status").await["findings"][0]["level"], "error");
    assert!(!is_done().await);
}
