//! A running shop that gets a bucket, another key for it, and another bucket.

use agora_api_base::config::{BackupConfig, BackupPlace};
use agora_api_cluster::backups::{backups_in_force, set_backups, try_bucket};
use agora_fake_providers::FakeBucket;
use http::Method;

use super::{
    backups::{archived, shop},
    sign_in::with,
    *,
};
use crate::{S3Settings, TargetRules};

fn settings(fake: &FakeBucket) -> S3Settings {
    let [bucket, region, prefix, key_id, secret] = ["safe", "test", "shop", "first", "secret"].map(str::to_owned);
    let endpoint = Some(fake.url().to_owned());
    S3Settings { bucket, endpoint, region, prefix, key_id, secret, ..S3Settings::default() }
}

/// Takes the steps of the endpoint, which needs a node with a file.
async fn connect(bench: &Bench, bucket: S3Settings) -> Result<(), String> {
    let config = BackupConfig { place: BackupPlace::Bucket(Box::new(bucket)), ..backups_in_force(&bench.state) };
    try_bucket(&bench.state, config.clone()).await.map_err(|problem| problem.detail.into_owned())?;
    set_backups(&bench.state, config);
    Ok(())
}

async fn refused(bench: &Bench, bucket: S3Settings, words: &str) {
    let detail = connect(bench, bucket).await.unwrap_err();
    assert!(detail.contains(words), "{detail}");
}

async fn wait_for_status(bench: &Bench, words: &str) {
    for _ in 0..1_200 {
        if bench.send(get("/api/v2/cluster/backup-status")).await.expect(200).to_string().contains(words) {
            return;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    panic!("the status never has {words}");
}

/// cloudnative-pg/plugin-barman-cloud #405: another bucket and key had no effect on a running cluster.
#[tokio::test(flavor = "multi_thread")]
async fn the_history_follows_the_shop_also_from_a_bucket_that_is_down_at_first() {
    let dir = tempfile::tempdir().unwrap();
    let bench = shop(dir.path(), BackupPlace::Directory, vec![[1; 32]]).await;
    let first_index = archived(&bench).await;
    let [first, second] = [(); 2].map(|()| FakeBucket::start("safe", true));

    connect(&bench, settings(&first)).await.unwrap();
    wait_for_status(&bench, r#""is_moving":false"#).await;
    connect(&bench, S3Settings { key_id: "second".to_owned(), ..settings(&first) }).await.unwrap();
    wait_for_status(&bench, r#""key_id":"second""#).await;

    first.deny(Some("state"));
    connect(&bench, settings(&second)).await.unwrap();
    archived(&bench).await;
    wait_for_status(&bench, "cannot copy the former store").await;
    first.deny(None);
    wait_for_status(&bench, r#""is_moving":false"#).await;

    assert!(first.last_header("authorization").unwrap().contains("Credential=second/"));
    assert_eq!(second.files().keys().filter(|name| name.contains("/backups/")).count(), 3);
    bench.send(get(&format!("/api/v2/cluster/restore-plan?to={first_index}"))).await.expect(200);
}

/// duplicati/duplicati #3588 and eduardolat/pgbackweb #97: the test of a bucket passed, and every backup
/// failed. railwayapp-templates/postgres-ssl #47: a new cluster was given the bucket of another.
#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_that_would_not_work_is_refused_and_stays_empty() {
    let dirs = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let bench = shop(dirs[0].path(), BackupPlace::Node, vec![[1; 32]]).await;
    let fake = FakeBucket::start("safe", true);

    let guard = Some(TargetRules { private_networks: false, section: "backup" });
    for host in ["127.0.0.1", "localhost"] {
        let endpoint = Some(fake.url().replace("127.0.0.1", host));
        refused(&bench, S3Settings { endpoint, guard, ..settings(&fake) }, "private network").await;
    }
    assert_eq!(fake.last_header("host"), None);

    refused(&bench, S3Settings { bucket: "typo".to_owned(), ..settings(&fake) }, "correct the name").await;
    let unlisted = FakeBucket::start("safe", false);
    refused(&bench, settings(&unlisted), "s3:ListBucket").await;
    fake.deny(Some("shop"));
    refused(&bench, settings(&fake), "s3:PutObject").await;
    fake.deny(None);
    assert!(fake.files().is_empty() && unlisted.files().is_empty());

    let other = shop(dirs[1].path(), BackupPlace::Bucket(Box::new(settings(&fake))), vec![[1; 32]]).await;
    other.staff("ada@example.com", "OWNER").await;
    archived(&other).await;
    refused(&bench, settings(&fake), "another shop").await;
    connect(&bench, S3Settings { prefix: "shop2".to_owned(), ..settings(&fake) }).await.unwrap();
    archived(&bench).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_connects_a_bucket_and_gets_all_errors_at_once() {
    let bench = Bench::start().await;
    let body = json!({"endpoint": "localhost", "region": "x", "bucket": "a/b", "prefix": "..", "key_id": " k ", "secret": " "});
    let put = || ask(Method::PUT, "/api/v2/cluster/backup-bucket").json(&body);
    let put_as = async |email: &str, role: &str| {
        let (_, password) = bench.staff(email, role).await;
        let (token, _) = bench.sign_in(email, &password).await;
        bench.send(with(put(), &token)).await
    };

    bench.send(put()).await.problem(403, "FORBIDDEN");
    let invalid = put_as("owner@example.com", "OWNER").await.expect(400);
    put_as("manager@example.com", "MANAGER").await.problem(403, "FORBIDDEN");
    assert_eq!(invalid["errors"].as_array().unwrap().len(), 4, "{invalid}");
}
