//! The keyring: its steps, what survives them, and what a retired key can no longer do.

use std::{ops::Bound, sync::Mutex, time::Duration};

use agora_api_base::{
    access::{
        identity::identify,
        mail_links, tickets,
        tokens::{AccessToken, Audience, RefreshToken, TokenKeys},
    },
    keyring::key_id,
    kinds::{Addressee, Notification, NotificationChannel, Scene},
    vault::KeyVault,
};
use agora_domain::{
    document::{DocumentId, all_kinds},
    id::PrefixedId,
    people::Staff,
    time::DAY_MS,
};

use super::{
    mailbox::Mailbox,
    reconciliations::shiftable_world,
    sign_in::{cookie, with, with_cookie},
    *,
};
use crate::{ConfiguredKeys, Keyring};

const KEYS: &str = "/api/v2/cluster/keys";
const REFRESH: &str = "/api/v2/auth/refresh";
const ADA: &str = "ada@example.com";
const VAT_ID: &str = "DE123456789";
const OLD: &str = "first-key";
const NEW: &str = "second-key";

/// A shop whose configuration can be edited.
struct KeyedShop {
    bench: Bench,
    file: Arc<Mutex<ConfiguredKeys>>,
}

impl KeyedShop {
    async fn start() -> Self {
        Self::in_world(shiftable_world().0).await
    }

    async fn in_world(world: World) -> Self {
        let keys =
            ConfiguredKeys { shop: vec![SHOP_KEY.into()], admin: vec![ADMIN_KEY.into()], peer: vec![OLD.into()] };
        let file = Arc::new(Mutex::new(keys));
        let read = Arc::clone(&file);
        let config = ApiConfig {
            keyring: Keyring::of(OLD),
            read_keys: Some(Arc::new(move || Ok(read.lock().unwrap().clone()))),
            webhooks_reach_private_networks: true,
            ..Mailbox::config()
        };
        Self { bench: Bench::in_world(config, world).await, file }
    }

    /// Starts another API on the same rows, as after a restore with a new configuration.
    fn reopen(&mut self, key: &str, inheritance: &str) {
        self.configure(&[key]);
        let config =
            ApiConfig { keyring: Keyring::new(vec![key.into()], inheritance), ..self.bench.state.config.clone() };
        self.bench.state = without_jobs(self.bench.state.shop.clone(), config);
        (agora_api_cluster::SUBJECT.start)(&self.bench.state);
        self.bench.router = router(self.bench.state.clone());
    }

    fn configure(&self, peer: &[&str]) {
        self.file.lock().unwrap().peer = peer.iter().map(|key| (*key).to_owned()).collect();
    }

    async fn step(&self, name: &str, body: Value) -> Got {
        self.bench.send(post(&format!("{KEYS}/{name}"), body)).await
    }

    async fn refuses(&self, name: &str, body: Value, advice: &str) {
        let problem = self.step(name, body).await.problem(409, "KEY_CHANGE_BLOCKED");
        assert!(text(&problem["detail"]).contains(advice), "{problem}");
    }

    async fn settled(&self) -> Value {
        self.bench.until(KEYS, |keyring| keyring["secrets"]["pending"] == 0).await
    }

    async fn change(&self, from: &str, to: &str) {
        self.configure(&[from, to]);
        self.step("install", json!({})).await.expect(200);
        self.step("use", named(to)).await.expect(200);
        self.configure(&[to]);
        self.settled().await;
        self.step("retire", named(from)).await.expect(200);
        // Log time may lag behind the clock by a moment.
        let (shop, retired_ms) = (&self.bench.state.shop, self.bench.state.shop.wall_ms());
        while shop.cluster().journal().log_time_ms() <= retired_ms + 50 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Returns the request of a guest for a new order, with a token of `key`.
    async fn guest_link(&self, code: &str, key: &str) -> Ask {
        let (sku, account) = (self.bench.sku(code, 100, 1).await, self.bench.account(100).await);
        let number = text(&self.bench.place(&account, &[(&sku, 1)]).await.expect(201)["order_no"]);
        with(
            get(&format!("/api/v2/orders/{number}")),
            &TokenKeys::new(&Keyring::of(key)).orders.token(number.parse().unwrap()),
        )
    }

    fn documents(&self) -> String {
        let view = self.bench.state.shop.read_local().unwrap();
        all_kinds()
            .flat_map(|rules| view.page_of_kind(&rules.kind, None, 100).unwrap().items)
            .map(|one| one.body.to_string())
            .collect()
    }

    fn opens_channel(&self, key: &str) -> bool {
        let document = self.bench.state.shop.read_local().unwrap().document_by_code::<NotificationChannel>("EMAIL");
        let channel: NotificationChannel = document.unwrap().unwrap().read().unwrap();
        KeyVault::new(&Keyring::of(key)).decrypt(&channel.encrypted_keys).is_some()
    }
}

fn named(key: &str) -> Value {
    json!({"key_id": key_id(key)})
}

/// Returns the number of texts in all rows that a keyring decrypts.
fn texts_opened_by(bench: &Bench, keyring: &Keyring) -> usize {
    let (view, vault) = (bench.rows_with_archive(), KeyVault::new(keyring));
    let mut count = 0;
    for keyspace in view.keyspaces() {
        for row in view.scan(keyspace, Bound::Unbounded, Bound::Unbounded, false) {
            count += String::from_utf8_lossy(&row.unwrap().1).split('"').filter_map(|text| vault.renewed(text)).count();
        }
    }
    count
}

/// Replaces the default key of a shop and revokes it at once. Checks that it then opens nothing.
pub async fn change_key(bench: &Bench) {
    let (keyring, old) = (&bench.state.config.keyring, Keyring::of(""));
    let before = texts_opened_by(bench, &old);
    for (keys, step, body) in [
        (&["", NEW][..], "install", json!({})),
        (&["", NEW], "use", named(NEW)),
        (&[NEW], "retire", json!({"key_id": key_id(""), "revoke": true})),
    ] {
        keyring.configure(keys.iter().map(|key| (*key).to_owned()).collect()).unwrap();
        bench.send(post(&format!("{KEYS}/{step}"), body)).await.expect(200);
    }
    bench.until(KEYS, |keyring| keyring["history_pending"] == false).await;
    assert_eq!(texts_opened_by(bench, &old), 0);
    assert!(before > 0 && texts_opened_by(bench, &Keyring::of(NEW)) >= before);
    assert_eq!(bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200)["ok"], true);
}

/// AGWA/git-crypt#61: a new key must not break the history. More entries than fit into one rewrite.
#[tokio::test(flavor = "multi_thread")]
async fn a_retired_key_opens_no_earlier_version_of_a_deleted_secret() {
    let bench = Bench::start().await;
    let provider = json!({"name": "Office", "issuer": "https://id.test", "client_id": "a", "client_secret": "0"});
    let id = text(&bench.write(post("/api/v2/identity-providers", provider)).await.expect(201)["id"]);
    let path = format!("/api/v2/identity-providers/{id}");
    for version in 1..=110_u64 {
        bench.write(patch(&path, version, json!({"client_secret": version.to_string()}))).await.expect(200);
    }
    bench.write(ask(Method::DELETE, &path).header("if-match", "*")).await.expect(200);
    let trail = async || bench.send(get(&format!("/api/v2/audit?object={id}"))).await.expect(200)["data"].take();
    let before = trail().await;
    change_key(&bench).await;
    assert_eq!(trail().await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retired_key_opens_nothing_in_the_archive_of_the_feed() {
    let bench = Bench::start().await;
    for name in ["a", "b"] {
        let issuer = format!("https://{name}.test");
        let provider = json!({"name": name, "issuer": issuer, "client_id": name, "client_secret": "0"});
        bench.write(post("/api/v2/identity-providers", provider)).await.expect(201);
        bench.archive_feed().await;
    }
    change_key(&bench).await;
}

/// mosamlife/wpmgr#215: a key that was simply replaced locked everybody out.
#[tokio::test(flavor = "multi_thread")]
async fn a_step_is_refused_until_it_is_safe() {
    let shop = KeyedShop::start().await;
    shop.refuses("install", json!({}), "keys.next_peer").await;
    shop.refuses("retire", named(OLD), "is in use").await;
    for wrong in [&[NEW][..], &[NEW, OLD]] {
        shop.configure(wrong);
        shop.refuses("install", json!({}), "keep it as keys.peer").await;
    }
    shop.configure(&[OLD, NEW]);
    shop.refuses("use", named(NEW), "agora keys install").await;
    let installed = shop.step("install", json!({})).await.expect(200);
    assert_eq!(installed["next_step"], format!("run `agora keys use {}`", key_id(NEW)));
    assert_eq!(shop.step("install", json!({})).await.expect(200)["keys"], installed["keys"]);
    shop.configure(&[OLD]);
    shop.refuses("use", named(NEW), "not in the configuration of node 1").await;
    assert_eq!(shop.step("retire", named(NEW)).await.expect(200)["next_step"], Value::Null);
    shop.change(OLD, NEW).await;
    shop.configure(&[OLD, NEW]);
    shop.refuses("use", named(OLD), "cannot be used again").await;
    shop.refuses("retire", named(OLD), "still in the configuration of node 1").await;
    shop.step("cipher", json!({"cipher": "DES"})).await.expect(400);
}

/// camlworks/dream#432, rapidpro/ureport#1366: a change of the key ended all sessions.
#[tokio::test(flavor = "multi_thread")]
async fn a_retired_key_keeps_its_sessions_and_links_and_makes_no_new_ones() {
    let shop = KeyedShop::start().await;
    let bench = &shop.bench;
    let (_, password) = bench.staff(ADA, "OWNER").await;
    let ((token, signed_in), link) = (bench.sign_in(ADA, &password).await, shop.guest_link("A", OLD).await);
    shop.change(OLD, NEW).await;
    shop.change(NEW, "third-key").await;
    bench.send(link.clone()).await.expect(200);
    bench.send(with(get("/api/v2/me"), &token)).await.expect(200);
    for _tab in 0..2 {
        bench.send(with_cookie(REFRESH, &cookie(&signed_in))).await.expect(200);
    }

    bench.send(shop.guest_link("B", OLD).await).await.expect(401);
    let (later, _) = bench.sign_in(ADA, &password).await;
    let [before, after] = [&token, &later].map(|one| bench.state.tokens.of(Audience::Staff).access(one).unwrap());
    let retired = TokenKeys::new(&Keyring::of(OLD));
    let retired = retired.of(Audience::Staff);
    for made in
        [AccessToken { session: after.session, ..before }, AccessToken { expires_s: u64::from(u32::MAX), ..before }]
    {
        bench.send(with(get("/api/v2/me"), &retired.access_text(made))).await.expect(401);
    }
    for (of, generation) in [(before, 1), (after, 0)] {
        let made = retired.refresh_text(RefreshToken { session: of.session, index: of.index, generation });
        bench.send(with_cookie(REFRESH, &format!("agora_session={made}"))).await.expect(401);
    }

    shop.step("retire", json!({"key_id": key_id(OLD), "revoke": true})).await.expect(200);
    bench.send(link).await.expect(401);
    bench.send(with(get("/api/v2/me"), &later)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_to_unsubscribe_outlasts_its_key() {
    let shop = KeyedShop::start().await;
    let bench = &shop.bench;
    bench.write(patch("/api/v2/settings", 1, json!({"public_url": "https://shop.example"}))).await.expect(200);
    let ada =
        text(&bench.write(post("/api/v2/customers", json!({"name": "Ada", "email": ADA}))).await.expect(201)["id"]);
    let consent = ask(Method::PATCH, &format!("/api/v2/customers/{ada}")).json(&json!({"accepts_marketing": true}));
    bench.write(consent).await.expect(200);
    let file = bench.send(get("/api/v2/exports/subscribers?format=ndjson")).await;
    let row: Value = serde_json::from_slice(&file.body).unwrap();

    shop.change(OLD, NEW).await;
    let path = text(&row["unsubscribe_url"]).replace("https://shop.example", "");
    bench.send(ask(Method::POST, &path).without("authorization")).await.expect(202);
    assert_eq!(bench.send(get("/api/v2/subscribers")).await.expect(200)["data"][0]["status"], "UNSUBSCRIBED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retired_key_keeps_the_link_of_a_postdated_order() {
    let (world, clock) = shiftable_world();
    let shop = KeyedShop::in_world(world).await;
    clock.leap(&shop.bench, 40 * DAY_MS).await;
    let link = shop.guest_link("A", OLD).await;
    shop.bench.return_time(&clock, 40 * DAY_MS).await;

    shop.change(OLD, NEW).await;
    shop.bench.send(link).await.expect(200);
    shop.bench.send(shop.guest_link("B", OLD).await).await.expect(401);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retired_key_resets_only_passwords_that_were_requested() {
    let (shop, mut mailbox) = (KeyedShop::start().await, Mailbox::start());
    let (bench, api) = (&shop.bench, &shop.bench.state);
    mailbox.connect(bench).await;
    bench.write(patch("/api/v2/settings", 1, json!({"public_url": "https://shop.example"}))).await.expect(200);
    let staff = [bench.staff(ADA, "OWNER").await, bench.staff("bob@example.com", "OWNER").await];
    bench.send(post("/api/v2/auth/password-reset", json!({"email": ADA}))).await.expect(202);
    mailbox.next_mail().await;
    let [requested, unrequested] = staff.map(|(id, _)| {
        let to = Addressee::Staff(DocumentId::<Staff>::parse_prefixed(&id).unwrap().uid());
        let link = mail_links::link(
            api,
            &api.shop.read_local().unwrap(),
            &Notification::to_mailbox(Scene::PasswordReset, to, 7, 0),
        );
        post("/api/v2/auth/password-reset/check", json!({"token": link.unwrap().unwrap().split_once('=').unwrap().1}))
    });
    bench.send(unrequested.clone()).await.expect(200);
    shop.change(OLD, NEW).await;
    bench.send(requested).await.expect(200);
    bench.send(unrequested).await.expect(410);
}

/// chobbledotcom/tickets#119, davidmerfield/blot#1856: stored secrets kept the old key.
#[tokio::test(flavor = "multi_thread")]
async fn secrets_and_tax_numbers_are_encrypted_again_and_retries_keep_their_responses() {
    let (shop, mailbox) = (KeyedShop::start().await, Mailbox::start());
    let bench = &shop.bench;
    let mut purchase = order(&bench.account(100).await, &[(&bench.sku("A", 100, 1).await, 1)]);
    let fapiao = json!({"holder": "COMPANY", "title": "茶馆", "tax_no": "91350100M000100Y43", "bank_account": "6222020200112233"});
    purchase["billing"] = json!({"company": "Büro AG", "vat_id": VAT_ID, "fapiao": fapiao});
    let receiver = format!("http://127.0.0.1:{}/", mailbox.server.port);
    let mut answered = Vec::new();
    for (path, body) in [
        ("orders", purchase.clone()),
        ("staff", json!({"email": ADA, "name": "Ada", "role": "OWNER"})),
        ("api-keys", json!({"name": "ERP", "permissions": ["orders:read"]})),
        ("webhooks", json!({"url": receiver, "types": ["catalog.category.deleted"]})),
        ("notification-channels", mailbox.channel()),
    ] {
        let request = post(&format!("/api/v2/{path}"), body).key("once");
        answered.push((bench.send(request.clone()).await.expect(201), request));
    }
    let put = |path: &str, body: &Value| ask(Method::PUT, path).json(body).header("if-match", "*");
    let (number, seller) = (
        text(&answered[0].0["order_no"]),
        json!({"enabled": true, "seller_name": "Tee GmbH", "seller_address": "Weg 1"}),
    );
    bench.write(put("/api/v2/config/invoices", &seller)).await.expect(200);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    let invoice = bench.write(post("/api/v2/invoices", json!({"order_no": number}))).await.expect(200);
    let before = shop.documents();

    shop.change(OLD, NEW).await;
    bench.until(KEYS, |keyring| keyring["history_pending"] == false).await;
    assert_eq!((texts_opened_by(bench, &Keyring::of(OLD)), shop.opens_channel(NEW)), (0, true));
    shop.step("cipher", json!({"cipher": "SM4_GCM"})).await.expect(200);
    assert_eq!(
        shop.settled().await["secrets"],
        json!({"stored": 6, "pending": 0, "unreadable": 0, "unreadable_in": []})
    );
    let after = shop.documents();
    assert_eq!(after.matches("\"sm4:").count(), 7, "six secrets and the earlier key");
    for plain in [OLD, NEW, VAT_ID, "91350100M000100Y43", "6222020200112233"] {
        assert!(!before.contains(plain) && !after.contains(plain), "{plain}");
    }
    let invoice = bench.send(get(&format!("/api/v2/invoices/{}", text(&invoice["id"])))).await.expect(200);
    assert_eq!(invoice["buyer"]["vat_id"], VAT_ID);
    // An invoiced order accepts only the billing data that it has.
    let billing = bench.write(put(&format!("/api/v2/orders/{number}/billing"), &purchase["billing"])).await.expect(200);
    assert_eq!(billing["details"]["fapiao"]["tax_no"], fapiao["tax_no"]);
    for (answer, request) in answered {
        assert_eq!(bench.send(request).await.expect(201), answer);
    }
    purchase["billing"]["vat_id"] = "DE123456780".into();
    bench.send(post("/api/v2/orders", purchase).key("once")).await.problem(422, "IDEMPOTENCY_KEY_REUSED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_shop_changes_to_the_key_of_its_configuration() {
    for was_changed in [false, true] {
        let (mut shop, mailbox) = (KeyedShop::start().await, Mailbox::start());
        mailbox.connect(&shop.bench).await;
        let link = shop.guest_link("A", OLD).await;
        if was_changed {
            shop.change(OLD, NEW).await;
        }
        shop.reopen("fresh", &Keyring::inheritance("fresh", &shop.bench.state.config.keyring.export()));
        shop.bench.send(link.clone()).await.expect(200);
        shop.bench.until(KEYS, |_| shop.opens_channel("fresh")).await;
        // A node that joins later inherits nothing.
        shop.reopen("fresh", "");
        shop.bench.send(link).await.expect(200);
    }
}

/// The shop has only the hash of such a code, so it cannot compute another.
#[tokio::test(flavor = "multi_thread")]
async fn an_imported_gift_card_pays_after_its_key_is_revoked() {
    let mut shop = KeyedShop::start().await;
    shop.bench.import("", "Gift card code,Balance,Currency\nAAAA-BBBB-1111,25.00,CNY\n").await;
    let sku = shop.bench.sku("TEA", 100, 1).await;
    let order = shop.bench.place(&shop.bench.account(100).await, &[(&sku, 1)]).await.expect(201);

    shop.change(OLD, NEW).await;
    shop.step("retire", json!({"key_id": key_id(OLD), "revoke": true})).await.expect(200);
    shop.reopen(NEW, "");
    let path = format!("/api/v2/orders/{}/gift-cards", text(&order["order_no"]));
    assert_eq!(shop.bench.write(post(&path, json!({"code": "AAAA-BBBB-1111"}))).await.expect(200)["status"], "PAID");
}

/// go-gitea/gitea#16832, autonnel/autonnel#15, mastodon/mastodon#10607: nothing named what a lost key had encrypted.
#[tokio::test(flavor = "multi_thread")]
async fn the_secrets_of_a_lost_key_are_named_and_return_with_it() {
    let (mut shop, mailbox) = (KeyedShop::start().await, Mailbox::start());
    let channel = mailbox.connect(&shop.bench).await;
    shop.change(OLD, NEW).await;
    shop.reopen("fresh", "");
    assert_eq!(shop.settled().await["secrets"]["unreadable_in"], json!([channel["id"]]));
    shop.bench.send(get(&format!("/api/v2/notification-channels/{}", text(&channel["id"])))).await.expect(200);
    let metrics = String::from_utf8(shop.bench.send(get("/metrics")).await.body.to_vec()).unwrap();
    for line in ["agora_key_missing 1", "agora_secrets_unreadable 1", "agora_secret_read_failures_total 1"] {
        assert!(metrics.lines().any(|one| one == line), "{line}");
    }
    shop.step("install", json!({})).await.expect(200);
    shop.step("use", named("fresh")).await.expect(200);
    shop.configure(&["fresh", NEW]);
    shop.step("reload", json!({})).await.expect(200);
    shop.bench.until(KEYS, |_| shop.opens_channel("fresh")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cursors_and_idempotency_keys_outlive_a_shop_key_and_its_sockets_do_not() {
    let shop = KeyedShop::start().await;
    let (bench, api) = (&shop.bench, &shop.bench.state);
    let create = post("/api/v2/categories", json!({"name": "Tea"})).key("once");
    let created = bench.send(create.clone()).await.expect(201);
    bench.write(post("/api/v2/categories", json!({"name": "Cups"}))).await.expect(201);
    let page = bench.send(get("/api/v2/categories?limit=1")).await.expect(200);
    let next = get(&format!("/api/v2/categories?limit=1&cursor={}", text(&page["next_cursor"])));
    let headers = HeaderMap::from_iter([(http::header::AUTHORIZATION, format!("Bearer {SHOP_KEY}").parse().unwrap())]);
    let caller = identify(api, &headers).await.unwrap();
    for (keys, status) in [(vec![SHOP_KEY.into(), "next".into()], 200), (vec!["next".into()], 401)] {
        shop.file.lock().unwrap().shop = keys;
        let advice = shop.step("reload", json!({})).await.expect(200)["next_step"].to_string();
        assert_eq!(advice.contains("empty keys.next_shop"), status == 200, "{advice}");
        bench.send(next.clone()).await.expect(status);
        bench.send(with(next.clone(), "next")).await.expect(200);
        assert_eq!(bench.send(with(create.clone(), "next")).await.expect(201), created);
        assert_eq!(tickets::recheck(api, &api.shop.read_local().unwrap(), caller).is_ok(), status == 200);
        assert_eq!(
            tickets::redeem(api, &tickets::issue(api, caller, api.shop.now_s()).unwrap()).await.is_ok(),
            status == 200
        );
    }
}
