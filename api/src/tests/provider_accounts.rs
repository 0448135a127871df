//! `/payment-providers`: keys are checked when they are saved, and secrets never come back.

use std::time::Duration;

use agora_actors::WriteRequest;
use agora_connectors::key_fields;
use agora_domain::{
    Command, KeyRef,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    payments::ProviderAccount,
    people::{Actor, Requester},
};
use agora_fake_providers::{Brand, Outage};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{
    Got, get, patch, post,
    provider_bench::{ProviderBench, new_account},
    text,
};

const PATH: &str = "/api/v2/payment-providers";

impl ProviderBench {
    async fn change_account(&self, version: u64, changes: Value) -> Got {
        self.write(patch(&format!("{PATH}/{}", self.account_id), version, changes)).await
    }

    async fn check_account(&self) -> Got {
        self.send(post(&format!("{PATH}/{}/check", self.account_id), json!({}))).await
    }

    /// Has the same effect as replacing the secret of the nodes.
    pub async fn make_keys_unreadable(&self) {
        let operation = DocumentOperation::Patch(json!({"encrypted_keys": "A".repeat(64)}).to_string());
        let request = DocumentRequest {
            kind: ProviderAccount::KIND.number,
            id: Some(self.account_uid().uid()),
            if_version: None,
            operation,
        };
        let write = WriteRequest {
            key: KeyRef { hash: 1, fingerprint: 1 },
            trace: 0,
            requester: Requester::of(Actor::Shop),
            command: Command::Document(request),
        };
        self.state.shop.submit(write, Instant::now() + Duration::from_secs(60)).await.unwrap();
    }

    fn account_uid(&self) -> DocumentId<ProviderAccount> {
        DocumentId::parse_prefixed(&self.account_id).unwrap()
    }
}

#[track_caller]
fn faulty_fields(got: &Got) -> Vec<String> {
    got.expect(400)["errors"].as_array().unwrap().iter().map(|error| text(&error["pointer"])).collect()
}

#[tokio::test]
async fn secrets_are_in_no_response_event_or_row() {
    for brand in Brand::ALL {
        let shop = ProviderBench::start(brand).await;
        let checked = shop.check_account().await.expect(200);
        assert_eq!(checked["unproven"].as_array().unwrap().contains(&json!("PRODUCTS")), brand.is_chinese());
        let keys = shop.fake.keys();
        let row = shop.state.shop.read_local().unwrap().document(shop.account_uid()).unwrap().unwrap();
        let account: ProviderAccount = row.read().unwrap();
        let shown = json!([
            shop.change_account(1, json!({"keys": keys})).await.expect(200),
            shop.change_account(1, json!({"keys": keys})).await.expect(412),
            shop.change_account(2, json!({"keys": json!(keys).to_string()})).await.expect(400),
            shop.send(get(PATH)).await.expect(200),
            shop.send(get("/api/v2/changes?after=0")).await.expect(200),
        ]);
        assert_eq!(shown[0]["callback_url"], format!("https://shop.example{}", shop.callback_path));
        let shown = shown.to_string();
        assert!(shown.contains("payment.provider_account.created") && !shown.contains(&account.encrypted_keys));
        for field in key_fields(account.provider).iter().filter(|field| field.is_secret) {
            let Some(secret) = keys.get(field.name) else { continue };
            let line = secret.lines().max_by_key(|line| line.len()).unwrap();
            assert!(!shown.contains(line) && !row.body.contains(line), "{}", field.name);
        }
    }
}

#[tokio::test]
async fn faulty_keys_are_reported_by_name() {
    let shop = ProviderBench::start(Brand::Wechat).await;
    for keys in [shop.fake.mismatched_keys(), shop.fake.expired_keys(), Default::default()] {
        let fields = faulty_fields(&shop.write(post(PATH, new_account(Brand::Wechat, json!(keys)))).await);
        assert!(fields.iter().all(|field| field.starts_with("/keys/")), "{fields:?}");
    }
    for (changes, field) in [
        (json!({"keys": {"api_v3_key": "short"}}), "/keys/api_v3_key"),
        (json!({"keys": {"api_v3_key": null}}), "/keys/api_v3_key"),
        (json!({"keys": {"merchant_id": "1234567890"}}), "/keys/merchant_id"),
        (json!({"keys": {"public_key": "A".repeat(20_000)}}), "/keys/public_key"),
        (json!({"keys": {"mchid": "1"}}), "/keys"),
        (json!({"public_url": "http://shop.example"}), "/public_url"),
        (json!({"public_url": "https://shop.example/?a"}), "/public_url"),
        (json!({}), ""),
    ] {
        assert_eq!(faulty_fields(&shop.change_account(1, changes).await), [field]);
    }
    shop.fake.set_outage(Some(Outage::ErrorPage));
    shop.check_account().await.problem(502, "PROVIDER_UNAVAILABLE");
}

#[tokio::test]
async fn a_provider_has_one_active_account() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let second = post(PATH, new_account(Brand::Stripe, json!(shop.fake.keys())));
    shop.write(second.clone()).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    shop.change_account(1, json!({"status": "DISABLED"})).await.expect(200);
    let created = shop.write(second.clone().key("second")).await.expect(201);
    assert_eq!(shop.write(second.key("second")).await.expect(201), created);
    shop.change_account(2, json!({"status": "ACTIVE"})).await.problem(409, "DUPLICATE_EXTERNAL_ID");
}

#[tokio::test]
async fn a_changed_key_is_used_by_the_next_call() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let wrong = patch(&format!("{PATH}/{}", shop.account_id), 1, json!({"keys": {"secret_key": "sk_test_revoked"}}))
        .key("wrong");
    shop.write(wrong.clone()).await.expect(200);
    shop.check_account().await.problem(502, "PROVIDER_ERROR");
    shop.change_account(2, json!({"name": "Cards", "keys": shop.fake.keys()})).await.expect(200);
    assert_eq!(shop.write(wrong).await.expect(200)["version"], 2, "a retry has no second effect");
    shop.check_account().await.expect(200);
}

#[tokio::test]
async fn unreadable_secrets_are_reported_and_can_be_entered_again() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    shop.make_keys_unreadable().await;
    assert_eq!(shop.send(get(PATH)).await.expect(200)["data"][0]["keys_status"], "UNREADABLE");
    shop.check_account().await.problem(502, "PROVIDER_UNAVAILABLE");
    assert_eq!(
        faulty_fields(&shop.change_account(2, json!({"keys": {}})).await),
        ["/keys/secret_key", "/keys/webhook_secret"]
    );
    assert_eq!(shop.change_account(2, json!({"keys": shop.fake.keys()})).await.expect(200)["keys_status"], "OK");
}
