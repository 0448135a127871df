//! Export and erasure of personal data. `files/personal-data.txt` has the requests that leave it.

mod bug_reports;
mod old_guests;

use std::{collections::BTreeMap, ops::Bound, time::Duration};

use agora_api_base::documents::own_writes::{accepted, write_once};
use agora_api_people::privacy::{clear_old_carts, erase_due};
use agora_apply::chain_check::verify_chain;
use agora_domain::{
    AccountId, Command,
    buyers::{BuyerRequest, IdentityKind, ProvenIdentity},
    media::MediaFile,
    time::DAY_MS,
};
use agora_storage::{Keyspace, StateHeader, codec, meta, row_hash};

use super::*;
use crate::tests::{
    mailbox::Mailbox,
    samples::{turned, two_colours},
    savepoints::{ListFiles, check_tables},
};

const REQUESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/files/personal-data.txt");
const WHOLE_LIFE: [&str; 10] =
    ["abandon", "guest", "register", "buy", "open business", "account", "restock", "mail", "deliver", "after sales"];

/// A person whose texts, telephone number and network address no other row has.
struct Marked<'a> {
    bench: &'a Bench,
    number: u8,
    values: BTreeMap<String, String>,
}

impl<'a> Marked<'a> {
    async fn pair(bench: &'a Bench) -> [Self; 2] {
        let mut shop = Self { bench, number: 0, values: BTreeMap::new() };
        shop.play(&["shop"]).await;
        [(1, "quixotula"), (2, "zuzulbert")].map(|(number, mark)| {
            let phone = format!("1380013877{number}");
            let address =
                json!({"name": mark, "phone": phone, "country": "CN", "region": "CN-33", "city": mark, "line1": mark,
                    "company": mark});
            let own =
                [("m", mark.to_owned()), ("n", number.to_string()), ("phone", phone), ("address", address.to_string())];
            let values = shop.values.clone().into_iter().chain(own.map(|(name, value)| (name.to_owned(), value)));
            Self { bench, number, values: values.collect() }
        })
    }

    /// Sends one line of the file, and returns the response.
    async fn send(&mut self, line: &str) -> String {
        let line =
            self.values.iter().fold(line.to_owned(), |line, (name, value)| line.replace(&format!("{{{name}}}"), value));
        let (request, expected) = line.split_once(" => ").unwrap();
        let [sender, method, path, body] = request.splitn(4, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let request = ask(method.parse().unwrap(), &format!("/api/v2{path}"));
        let request = match body {
            "-" => request,
            "photo" => request.bytes(turned(&two_colours(4 * u32::from(self.number), 4))),
            body => request.json(&serde_json::from_str(body).expect(&line)),
        };
        let at_home =
            |request: Ask| request.from(&format!("203.0.113.{}", self.number)).header("user-agent", &self.values["m"]);
        let request = match sender {
            "shop" if matches!(method, "GET" | "POST") => request,
            "shop" => request.header("if-match", "*"),
            "stale" => request.header("if-match", "\"v9\""),
            "nobody" => at_home(request.without("authorization")),
            token => at_home(with(request, &self.values[token])),
        };
        let got = self.bench.write(request).await;
        let (response, mut expected) = (String::from_utf8_lossy(&got.body).into_owned(), expected.split(' '));
        assert_eq!(got.status.to_string(), expected.next().unwrap(), "{line}: {response}");
        let field = |pointer| text(got.json().pointer(pointer).unwrap_or_else(|| panic!("{line}: {response}")));
        for (left, right) in expected.filter_map(|pair| pair.split_once('=')) {
            if left.starts_with('/') {
                assert_eq!(field(left), right, "{line}");
            } else {
                self.values.insert(left.to_owned(), field(right));
            }
        }
        response
    }

    async fn play(&mut self, sections: &[&str]) -> String {
        let (file, mut responses) = (std::fs::read_to_string(REQUESTS).unwrap(), String::new());
        for section in sections {
            let lines = file.split_once(&format!("[{section}]\n")).unwrap().1.lines();
            for line in lines.take_while(|line| !line.is_empty()).filter(|line| !line.starts_with('#')) {
                responses += &self.send(line).await;
            }
        }
        responses
    }

    /// Repeats a request until its response has a text or, without `has`, until it lacks it.
    async fn wait(&mut self, line: &str, has: bool, wanted: &str) {
        for _ in 0..1_200 {
            if self.send(line).await.contains(wanted) == has {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("{line}: {}", self.send(line).await);
    }

    fn rows(&self) -> Vec<String> {
        rows_with(
            self.bench,
            &[self.values["m"].as_bytes(), self.values["phone"].as_bytes(), &[0, 203, 0, 113, self.number]],
        )
    }
}

/// Returns the rows of all keyspaces that have one of the marks. Also checks digest and audit chain.
pub(super) fn rows_with(bench: &Bench, marks: &[&[u8]]) -> Vec<String> {
    let view = bench.state.shop.cluster().rows().view().unwrap();
    let (mut found, mut digest) = (Vec::new(), 0_u128);
    for keyspace in view.keyspaces() {
        for (key, value) in view.scan(keyspace, Bound::Unbounded, Bound::Unbounded, false).map(Result::unwrap) {
            if keyspace != Keyspace::Meta {
                digest = digest.wrapping_add(row_hash(keyspace, &key, &value));
            }
            let row = [key, value].concat();
            if marks.iter().any(|mark| row.windows(mark.len()).any(|part| part.eq_ignore_ascii_case(mark))) {
                found.push(format!("{keyspace:?} {}", String::from_utf8_lossy(&row)));
            }
        }
    }
    let state: StateHeader = codec::decode(&view.get(Keyspace::Meta, meta::STATE).unwrap().unwrap()).unwrap();
    assert_eq!((digest, verify_chain(view.as_ref()).unwrap().first_changed), (state.digest, None));
    found
}

const NONE: [&str; 0] = [];

async fn erase_after(bench: &Bench, days: i64) {
    erase_due(&bench.state, bench.state.shop.wall_ms() + days * DAY_MS).await.unwrap();
}

async fn erase_with_interruptions(ada: &mut Marked<'_>) {
    let bench = ada.bench;
    let (shop, mut runs) = (&bench.state.shop, 0);
    while ada.send("shop GET /erasures - => 200").await.contains("RUNNING") {
        let mut applied = shop.feed_wake();
        applied.mark_unchanged();
        // Like a leader that is lost after each write.
        tokio::select! {
            _ = erase_due(&bench.state, shop.wall_ms()) => {}
            _ = applied.changed() => {}
        }
        runs += 1;
        assert!(runs < 200);
    }
    assert!(runs > 1);
}

pub(super) async fn import_customers(bench: &Bench, rows: &str) -> Value {
    bench
        .import("", format!("First Name,Last Name,Email,Accepts Email Marketing,Total Spent,Total Orders\n{rows}"))
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn no_row_has_the_data_of_an_erased_customer_and_another_one_keeps_all() {
    let files = ListFiles::default();
    let bench = Bench::with(files.added_to(Mailbox::config())).await;
    let [mut ada, mut bob] = Marked::pair(&bench).await;
    ada.play(&["channel"]).await;
    // At the same time, so that they share log entries.
    tokio::join!(ada.play(&WHOLE_LIFE), bob.play(&WHOLE_LIFE));
    import_customers(&bench, "A,quixotula,quixotula@example.com,no,0,0\n").await;
    let note = || {
        post(&format!("/api/v2/customers/{}/notes", ada.values["account"]), json!({"text": "quixotula"})).key("once")
    };
    let (first, retry) = (bench.write(note()).await.expect(201), note());
    for person in [&mut ada, &mut bob] {
        person.wait("shop GET /invoices?order_no={order} - => 200", true, "CREDIT_NOTE").await;
        person.wait("shop GET /notifications - => 200", false, "PENDING").await;
        person.wait("shop GET /orders?q={m} - => 200", true, "ord_").await;
    }
    let own = ada
        .send("me GET /me/export - => 200 /orders/0/addresses/0/phone={phone} /orders/0/cases/0/evidence/0={photo}")
        .await;
    assert!(["internal", "argon2", "zuzulbert"].iter().all(|hidden| !own.contains(hidden)), "{own}");
    assert!(ada.send("shop GET /customers/{account}/export - => 200").await.contains("internal quixotula"));
    let rows = || bench.state.shop.read_local().unwrap();
    let (ledger, of_bob) = (rows().ledger().unwrap(), bob.rows().len());
    ada.values.insert("index".to_owned(), rows().index().to_string());
    files.wait_for("quixotula", true).await;

    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    ada.wait("shop GET /erasures - => 200", false, "RUNNING").await;
    let (invoices, others): (Vec<_>, Vec<_>) = ada.rows().into_iter().partition(|row| row.contains("\"seller\""));
    assert_eq!(others, NONE);
    assert!(!invoices.is_empty());
    ada.send(r#"shop PUT /config/privacy {"invoice_years":0} => 200"#).await;
    ada.wait("shop GET /erasures - => 200", false, "\"invoice_year\":2").await;

    assert!(!ada.play(&["erased", "read"]).await.contains("quixotula"));
    assert_eq!(ada.rows(), NONE);
    assert_eq!(rows_with(&bench, &[b"\"data\":\""]), rows_with(&bench, &[b"\"data\":\"\""]), "the file of the import");
    let replayed = bench.write(retry).await.expect(201);
    assert_eq!((&replayed["id"], &replayed["text"]), (&first["id"], &json!("(erased)")));
    for search in ["orders?q={m}", "orders?q={phone}", "orders?tag={m}", "customers?q={m}", "past-orders?q={m}"] {
        ada.wait(&format!("shop GET /{search} - => 200"), true, "\"data\":[]").await;
    }
    for (mark, is_kept) in [("quixotula", false), (&ada.values["phone"], false), ("zuzulbert", true)] {
        files.wait_for(mark, is_kept).await;
    }
    check_tables(&bench, &bench.state.tables).await;
    for (person, is_removed) in [(&ada, true), (&bob, false)] {
        let photo = rows().document_by_code::<MediaFile>(&person.values["photo"]).unwrap().unwrap();
        assert_eq!(photo.read::<MediaFile>().unwrap().is_removed(), is_removed);
    }
    assert_eq!(rows().ledger().unwrap(), ledger);
    assert!(bob.rows().len() >= of_bob);
    ada.play(&["register"]).await;
    assert!(!ada.send("me GET /me/orders - => 200").await.contains("ord_"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_who_registers_with_an_address_neither_reads_nor_erases_the_orders_of_its_guest() {
    let bench = Bench::with(Mailbox::config()).await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.play(&["channel", "abandon", "restock", "register"]).await;
    let visitor = ada.values["guest"].clone();
    ada.values.insert("visitor".to_owned(), visitor);
    ada.play(&["guest"]).await;
    assert!(!ada.send("me GET /me/export - => 200").await.contains(&ada.values["phone"]));
    ada.send("me POST /me/erase {} => 400").await;
    ada.send(r#"me POST /me/erase {"current_password":"a wrong password"} => 400"#).await;
    ada.send("me POST /customers/{guest_account}/erase {} => 403").await;
    ada.send(r#"me POST /me/erase {"current_password":"a long password"} => 202"#).await;
    ada.wait("shop GET /erasures - => 200", false, "RUNNING").await;
    for kept in ["orders/{guest_order}", "past-orders/{past}"] {
        assert!(ada.send(&format!("shop GET /{kept} - => 200")).await.contains("quixotula"));
    }
    ada.send("visitor GET /carts/{left} - => 200 /email={m}@example.com").await;
    assert!(ada.rows().iter().any(|row| row.starts_with("Entity") && row.contains("WAITING")), "the restock request");
    ada.send("shop POST /customers/{guest_account}/erase {} => 202").await;
    ada.wait("shop GET /erasures - => 200", false, "RUNNING").await;
    assert_eq!(ada.rows(), NONE);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_erasure_is_continued_and_an_invoice_loses_its_buyer_in_time() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.play(&["abandon", "guest", "register", "buy", "deliver"]).await;
    ada.send(r#"shop POST /invoices {"order_no":"{order}"} => 200"#).await;
    // More entries than one rewrite takes.
    for at in 0..120 {
        ada.send(&format!(r#"shop PATCH /orders/{{order}}/annotation {{"metadata":{{"a":"{{m}} {at}"}}}} => 200"#))
            .await;
    }
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    erase_with_interruptions(&mut ada).await;
    erase_after(&bench, 10 * 365).await;
    assert!(ada.send("shop GET /invoices - => 200").await.contains("quixotula"));
    erase_after(&bench, 11 * 366).await;
    assert_eq!(ada.rows(), NONE);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_waits_for_an_order_that_was_placed_meanwhile_and_frees_identities() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    let phone = ProvenIdentity { kind: IdentityKind::Phone, app_id: None, subject: ada.values["phone"].clone() };
    let sign_up = async || {
        let command =
            Command::Buyer(BuyerRequest::SignUp { name: "quixotula".into(), identities: vec![phone.clone()] });
        let deadline = tokio::time::Instant::now() + Duration::from_secs(30);
        let written = bench.state.shop.submit(write_once(&bench.state, command), deadline).await.unwrap();
        AccountId(agora_api_base::endpoint::written_document(&accepted(written).unwrap()).unwrap().id)
    };
    ada.values.insert("account".to_owned(), sign_up().await.to_string());
    let request = || post(&format!("/api/v2/customers/{}/erase", ada.values["account"]), json!({})).key("erase");
    let (first, retry) = (bench.write(request()).await.expect(202), request());
    ada.play(&["late order"]).await;
    assert_eq!(bench.write(retry).await.expect(202), first);
    erase_after(&bench, 0).await;
    assert!(ada.send("shop POST /orders/{order}/cancel {} => 200").await.contains("quixotula"));
    ada.wait("shop GET /erasures - => 200", true, "RUNNING").await;
    erase_after(&bench, 0).await;
    assert_eq!(ada.rows(), NONE);
    sign_up().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_abandoned_cart_loses_its_address_by_itself_and_keeps_its_lines() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.play(&["abandon"]).await;
    ada.send(r#"shop PUT /config/privacy {"cart_days":7} => 200"#).await;
    for (days, is_kept) in [(6, true), (8, false)] {
        clear_old_carts(&bench.state, bench.state.shop.wall_ms() + days * DAY_MS).await.unwrap();
        let cart = ada.send("guest GET /carts/{left} - => 200 /lines/0/sku_id={sku}").await;
        assert_eq!(cart.contains("quixotula"), is_kept);
        // Stored responses expire before the shortest time.
        assert_eq!(rows_with(&bench, &[b"quixotula"]).iter().any(|row| !row.starts_with("Outcomes")), is_kept);
    }
    assert!(!ada.send(r#"guest PUT /carts/{left}/lines/{sku} {"quantity":2} => 200"#).await.contains("quixotula"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_reaches_the_archive_of_the_feed_despite_a_failed_read() {
    let bench = Bench::without_jobs().await;
    let [mut ada, mut bob] = Marked::pair(&bench).await;
    for scene in ["abandon", "register"] {
        ada.play(&[scene]).await;
        bob.play(&[scene]).await;
        bench.archive_feed().await;
    }
    assert!(bench.feed_has("quixotula"));
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    bench.archive_feed().await.fails_once.store(true, std::sync::atomic::Ordering::Relaxed);
    erase_due(&bench.state, bench.state.shop.wall_ms()).await.unwrap();
    assert_eq!(["quixotula", "zuzulbert"].map(|name| bench.feed_has(name)), [false, true]);
    assert_eq!(ada.rows(), NONE);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_finds_the_rows_whose_events_are_lost() {
    let bench = Bench::without_jobs().await;
    let [mut ada, mut bob] = Marked::pair(&bench).await;
    ada.play(&["abandon", "guest", "register", "buy", "deliver"]).await;
    bob.play(&["abandon", "register"]).await;
    bench.lose_feed().await;
    let of_bob = bob.rows();
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    erase_after(&bench, 0).await;
    assert_eq!(ada.rows(), NONE);
    assert_eq!(bob.rows(), of_bob);
}

#[tokio::test(flavor = "multi_thread")]
async fn old_carts_lose_their_contacts_in_the_archive_with_one_new_segment() {
    let bench = Bench::without_jobs().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.play(&["abandon"]).await;
    let store = bench.archive_feed().await;
    for (days, expected) in [(29, (true, 1)), (31, (false, 2)), (32, (false, 2))] {
        clear_old_carts(&bench.state, bench.state.shop.wall_ms() + days * DAY_MS).await.unwrap();
        assert_eq!((bench.feed_has("quixotula"), store.count()), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_removes_only_the_imports_that_name_the_person() {
    let bench = Bench::start().await;
    let [mut ada, _] = Marked::pair(&bench).await;
    ada.play(&["register"]).await;
    let own = import_customers(&bench, "C,D,c@example.com,no,0,0\nA,QUIXOTULA,no address,no,0,0\n").await;
    let other = import_customers(&bench, "C,D,c@example.com,no,0,0\nB,zuzulbert,zuzulbert at home,no,0,0\n").await;
    let failed_rows = async |import: &Value| {
        bench.send(get(&format!("/api/v2/imports/{}/failed-rows", text(&import["id"])))).await.status
    };
    assert_eq!(failed_rows(&own).await, 200);
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    ada.wait("shop GET /erasures - => 200", false, "RUNNING").await;
    assert_eq!(failed_rows(&own).await, 404);
    assert!(bench.problems(&own).await.is_empty());

    // The sweep passes the other import while its problems are still listed.
    clear_old_carts(&bench.state, bench.state.shop.wall_ms() + 31 * DAY_MS).await.unwrap();
    assert!(rows_with(&bench, &[b"zuzulbert"]).iter().all(|row| !row.starts_with("Feed")));
    assert_eq!(failed_rows(&other).await, 200);
    assert!(json!(bench.problems(&other).await).to_string().contains("zuzulbert at home"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_erasure_leaves_the_owner_of_a_mistyped_address() {
    let bench = Bench::without_jobs().await;
    let [mut ada, mut bob] = Marked::pair(&bench).await;
    bob.play(&["guest"]).await;
    ada.send(r#"shop POST /customers {"name":"{m}","email":"zuzulbert@example.com"} => 201 account=/id"#).await;
    ada.send(r#"shop POST /customers/{account}/email {"email":"{m}@example.com"} => 200"#).await;
    // With the correction, these fill one rewrite.
    for at in 0..99 {
        ada.send(&format!(r#"shop PATCH /customers/{{account}} {{"note":"{at}"}} => 200"#)).await;
    }
    ada.send("shop POST /customers/{account}/erase {} => 202").await;
    erase_with_interruptions(&mut ada).await;
    assert_eq!(ada.rows(), NONE);
    bob.send("shop GET /past-orders/{past} - => 200 /name={m}").await;
}
