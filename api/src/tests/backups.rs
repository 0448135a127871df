//! Backups with a key, as files of a node and in a store with a schedule.

use std::{fs, path::Path};

use agora_api_base::config::{BackupConfig, BackupPlace};
use http::Method;

use super::*;

const BACKUPS: &str = "/api/v2/cluster/backups";

pub(super) async fn shop(dir: &Path, place: BackupPlace, keys: Vec<[u8; 32]>) -> Bench {
    Bench::with(config(dir, place, keys)).await
}

pub(super) fn config(dir: &Path, place: BackupPlace, keys: Vec<[u8; 32]>) -> ApiConfig {
    let (data_dir, dir) = (dir.to_owned(), Some(dir.to_owned()));
    let backups = BackupConfig { dir, place, keys, data_dir, archive_interval_ms: 100, ..BackupConfig::default() };
    ApiConfig { backups, ..ApiConfig::default() }
}

/// Waits until everything that is applied can be restored, and returns its index.
pub(super) async fn archived(bench: &Bench) -> u64 {
    let status = bench.send(get("/api/v2/cluster/status")).await.expect(200);
    let index = status["applied_index"].as_u64().unwrap();
    for _ in 0..1_200 {
        let status = bench.send(get("/api/v2/cluster/backup-status")).await.expect(200);
        if let Some(archived) = status["archived_index"].as_u64().filter(|archived| *archived >= index) {
            return archived;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    panic!("index {index} is not archived");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_with_a_store_backs_itself_up_and_passes_its_drill() {
    let dir = tempfile::tempdir().unwrap();
    let bench = shop(dir.path(), BackupPlace::Directory, vec![[1; 32]]).await;
    archived(&bench).await;
    let (sku, account) = (bench.sku("A", 1, 9).await, bench.account(0).await);
    let before = archived(&bench).await;
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let after = archived(&bench).await;
    let plan = |to: &str| get(&format!("/api/v2/cluster/restore-plan?to={to}"));
    assert_eq!(bench.send(plan(&before.to_string())).await.expect(200)["lost"]["orders"], 1);
    bench.send(plan("2001-01-01T00:00Z")).await.problem(409, "BACKUP_REFUSED");
    bench.send(plan("yesterday")).await.problem(400, "VALIDATION_FAILED");
    let drill = bench.send(post("/api/v2/cluster/backup-drills", json!({}))).await.expect(200);
    assert!(drill["ok"] == true && drill["index"].as_u64() >= Some(after), "{drill}");
    assert_eq!(bench.send(get("/api/v2/cluster/backup-status")).await.expect(200)["last_good_drill"], drill);
    let made = bench.send(post(BACKUPS, json!({"keep": 1}))).await.expect(201);
    assert_eq!(made["deleted"], json!([]), "a count deletes no scheduled backup");
    bench.send(ask(Method::DELETE, &format!("{BACKUPS}/{}", text(&made["name"])))).await.expect(200);
    for (keep_days, status) in [(7, 200), (7, 200), (0, 400)] {
        let change = json!({"keep_days": keep_days, "hour": 2});
        bench.send(ask(Method::PUT, "/api/v2/cluster/backup-schedule").json(&change)).await.expect(status);
    }
    let trail = bench.send(get("/api/v2/audit?topic_in=settings")).await.expect(200);
    let change = |at: usize| &trail["data"][at]["changes"][0]["after"];
    assert_eq!(change(0)["schedule_changes"], json!(["keep_days: 30 → 7"]), "{trail}");
    assert_eq!(change(1)["deleted_backups"], json!([made["name"]]), "{trail}");
    assert_eq!(trail["data"][0]["actor"], "shop");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_with_1500_old_snapshots_takes_another_backup() {
    let dir = tempfile::tempdir().unwrap();
    let old = shop(dir.path(), BackupPlace::Node, Vec::new()).await;
    let name = text(&old.send(post(BACKUPS, json!({}))).await.expect(201)["name"]);
    for number in 1..1_500 {
        fs::hard_link(dir.path().join(&name), dir.path().join(format!("snapshot-{number}"))).unwrap();
    }
    fs::rename(dir.path().join(&name), dir.path().join("snapshot-0")).unwrap();
    for bench in [old, shop(dir.path(), BackupPlace::Node, vec![[1; 32]]).await] {
        let made = bench.send(ask(Method::POST, "/api/v2/cluster/snapshots")).await.expect(201);
        let path = format!("{BACKUPS}/{}", text(&made["name"]));
        assert_eq!(bench.send(ask(Method::POST, &format!("{path}/verify"))).await.expect(200)["ok"], true);
        let left = bench.send(ask(Method::DELETE, &path)).await.expect(200);
        assert_eq!(left["data"].as_array().unwrap().len(), 1_500);
        bench.send(get(&format!("{BACKUPS}/snapshot-0/download"))).await.problem(409, "BACKUP_REFUSED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_whose_rows_are_deleted_is_not_restorable_and_is_followed_by_a_new_one() {
    let dir = tempfile::tempdir().unwrap();
    let bench = shop(dir.path(), BackupPlace::Directory, vec![[1; 32]]).await;
    let status_with = async |check: &str| {
        feed_retention::until(&bench, "cluster/backup-status", |status| status["findings"][0]["check"] == check).await
    };
    archived(&bench).await;
    assert_eq!(status_with("backup_disk").await["findings"][0]["level"], "warning");

    // A link that leads nowhere also keeps the next backup from being written.
    let rows = dir.path().join("rows");
    fs::remove_dir_all(&rows).unwrap();
    std::os::unix::fs::symlink("nowhere", &rows).unwrap();
    let lost = status_with("backup_lost").await;
    assert_eq!(lost["findings"][0]["level"], "error");
    assert!(["archived_at", "restorable_from", "last_backup_at"].iter().all(|name| lost[name].is_null()), "{lost}");

    fs::remove_file(&rows).unwrap();
    assert!(status_with("backup_history").await["archived_at"].is_string());
    let listed = bench.send(get(BACKUPS)).await.expect(200);
    assert!(listed["data"][0]["problem"].is_string() && listed["data"][1]["problem"].is_null(), "{listed}");
}
