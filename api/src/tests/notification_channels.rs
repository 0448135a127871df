//! `/notification-channels`. The protocols of the services are tested in `agora-connectors`.

use agora_api_base::{documents::own_writes::write_once, kinds::NotificationChannel};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
};
use agora_fake_providers::{FakeMailServer, FakeMessageServices};

use super::{
    mailbox::{Mailbox, STAFF_ADDRESS},
    sign_in::with,
    *,
};

const PATH: &str = "/api/v2/notification-channels";

fn path_of(channel: &Value) -> String {
    format!("{PATH}/{}", text(&channel["id"]))
}

fn change(path: &str, body: Value) -> Ask {
    ask(Method::PATCH, path).json(&body).header("if-match", "*")
}

fn delete(path: &str) -> Ask {
    ask(Method::DELETE, path).header("if-match", "*")
}

fn check(path: &str) -> Ask {
    post(&format!("{path}/check"), json!({}))
}

fn pointers(got: &Got) -> Vec<String> {
    got.expect(400)["errors"].as_array().unwrap().iter().map(|error| text(&error["pointer"])).collect()
}

/// enhancedchannelmanager #380: the test did not use the stored password. panopticon #513: it ignored
/// the sender.
#[tokio::test(flavor = "multi_thread")]
async fn a_channel_is_created_tested_changed_and_deleted_without_showing_its_secret() {
    let (bench, mut mailbox) = (Bench::with(Mailbox::config()).await, Mailbox::start());
    let channel = mailbox.connect(&bench).await;
    let path = path_of(&channel);
    assert_eq!((&channel["medium"], &channel["secret_fields"]), (&json!("EMAIL"), &json!(["password"])));
    assert!(channel["scenes"].as_array().unwrap().contains(&json!("order.new")) && channel["paused"] == false);

    let problem = bench.write(patch(&path, 1, json!({"settings": null}))).await.expect(400);
    assert_eq!(problem["errors"][0]["pointer"], "/settings");

    let fields = json!({"scenes": ["order.paid", "auth.password_reset"], "settings": {"from_name": "Tea"}});
    let first = bench.write(patch(&path, 1, fields.clone()).key("once")).await.expect(200);
    assert_eq!(first["scenes"], json!(["order.paid"]));
    assert_eq!(bench.write(patch(&path, 1, fields).key("once")).await.expect(200), first);
    assert_eq!(bench.send(check(&path)).await.expect(200)["receipt"], "250 2.0.0 Ok: queued");
    let mail = mailbox.next_mail().await;
    assert_eq!((mail.recipient.as_str(), mail.headers["from"].as_str()), (STAFF_ADDRESS, "Tea <shop@example.com>"));

    let stale = bench.write(patch(&path, 1, json!({"name": "Old"}))).await.expect(412).to_string();
    assert!(!stale.contains("encrypted_keys"), "{stale}");
    for read in [PATH, path.as_str(), "/api/v2/changes"] {
        let shown = bench.send(get(read)).await.expect(200).to_string();
        assert!(!shown.contains("ss: w") && !shown.contains("encrypted_keys"), "{shown}");
    }
    bench.write(change(&path, json!({"settings": {"password": "wrong"}}))).await.expect(200);
    let problem = bench.send(check(&path)).await.problem(502, "PROVIDER_ERROR");
    assert!(text(&problem["detail"]).ends_with("username and password: 535 5.7.8 Wrong password"), "{problem}");
    assert_eq!(problem["details"]["reason"], "PASSWORD_REFUSED");
    bench.write(delete(&path)).await.expect(200);
    bench.send(get(&path)).await.expect(404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_message_has_the_language_of_the_shop() {
    let (bench, mut mailbox) = (Bench::with(Mailbox::config()).await, Mailbox::start());
    bench.write(change("/api/v2/settings", json!({"name": "Tee", "language": "de"}))).await.expect(200);
    bench.send(check(&path_of(&mailbox.connect(&bench).await))).await.expect(200);
    let mail = mailbox.next_mail().await;
    assert_eq!((mail.subject.as_str(), mail.text.trim()), ("Tee: Testnachricht", "Dieser Kanal funktioniert."));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_owner_gets_the_mails_for_staff_unless_the_channel_says_otherwise() {
    let bench = Bench::start().await;
    bench.staff("manager@example.com", "MANAGER").await;
    bench.staff("owner@example.com", "OWNER").await;

    let settings = json!({"host": "smtp.example.com", "from_address": "shop@example.com"});
    let mut body = json!({"service": "SMTP", "name": "Mail", "status": "DISABLED", "settings": settings});
    let channel = bench.write(post(PATH, body.clone())).await.expect(201);
    assert_eq!(channel["staff_recipients"], json!(["owner@example.com"]));

    body["staff_recipients"] = json!([]);
    assert_eq!(bench.write(post(PATH, body)).await.expect(201)["staff_recipients"], json!([]));
}

/// PostHog #82238 and keycloak #49242: another host received the stored password.
#[tokio::test(flavor = "multi_thread")]
async fn another_destination_needs_the_secrets_again() {
    let (bench, old, mut new) = (Bench::with(Mailbox::config()).await, Mailbox::start(), Mailbox::start());
    let path = path_of(&old.connect(&bench).await);
    for settings in [json!({"host": "localhost"}), json!({"port": new.server.port}), json!({"security": "TLS"})] {
        assert_eq!(pointers(&bench.write(change(&path, json!({"settings": settings}))).await), ["/settings/password"]);
    }
    let settings = json!({"port": new.server.port, "password": FakeMailServer::PASSWORD});
    bench.write(change(&path, json!({"settings": settings}))).await.expect(200);
    bench.send(check(&path)).await.expect(200);
    assert_eq!(new.next_mail().await.recipient, STAFF_ADDRESS);

    let fake = FakeMessageServices::start();
    let robot = json!({"service": "DINGTALK", "name": "Group", "settings": fake.settings("DINGTALK")});
    let robot = bench.write(post(PATH, robot)).await.expect(201);
    assert_eq!((&robot["settings"], &robot["secret_fields"]), (&json!({}), &json!(["secret", "url"])));
    bench.send(check(&path_of(&robot))).await.expect(200);
    let moved = change(&path_of(&robot), json!({"settings": {"url": fake.url()}}));
    assert_eq!(pointers(&bench.write(moved).await), ["/settings/secret"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_owners_choose_the_mail_server() {
    let (bench, mailbox) = (Bench::with(Mailbox::config()).await, Mailbox::start());
    let path = path_of(&mailbox.connect(&bench).await);
    let (_, password) = bench.staff("manager@example.com", "MANAGER").await;
    let (manager, _) = bench.sign_in("manager@example.com", &password).await;
    let resume = post(&format!("{path}/resume"), json!({}));
    for request in [post(PATH, mailbox.channel()), change(&path, json!({"status": "DISABLED"})), delete(&path), resume]
    {
        bench.write(with(request, &manager)).await.problem(403, "FORBIDDEN");
    }
    let sms = json!({"service": "PREVIEW", "medium": "SMS", "name": "SMS", "staff_recipients": ["138 0000 0000"]});
    let sms = bench.write(with(post(PATH, sms), &manager)).await.expect(201);
    assert_eq!(sms["staff_recipients"], json!(["13800000000"]));
    bench.send(with(check(&path_of(&sms)), &manager)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_have_one_active_channel_per_medium_and_staff_many() {
    let (bench, fake) = (Bench::with(Mailbox::config()).await, FakeMessageServices::start());
    let preview = |status: &str| post(PATH, json!({"service": "PREVIEW", "name": "Mail", "status": status}));
    let first = path_of(&bench.write(preview("ACTIVE")).await.expect(201));
    bench.write(preview("ACTIVE")).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    let second = path_of(&bench.write(preview("DISABLED")).await.expect(201));
    bench.write(change(&second, json!({"status": "ACTIVE"}))).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    bench.write(delete(&first)).await.expect(200);
    bench.write(change(&second, json!({"status": "ACTIVE"}))).await.expect(200);
    let slack = || post(PATH, json!({"service": "SLACK", "name": "Chat", "settings": fake.settings("SLACK")}));
    for _ in 1..NotificationChannel::CHANNELS_MAX {
        bench.write(slack()).await.expect(201);
    }
    bench.write(slack()).await.problem(409, "LIMIT_EXCEEDED");
}

/// regluit #1238: a copy of the production database could send mail to real users.
#[tokio::test(flavor = "multi_thread")]
async fn a_channel_of_another_lineage_sends_nothing_until_it_is_resumed() {
    let (bench, mut mailbox) = (Bench::with(Mailbox::config()).await, Mailbox::start());
    let channel = mailbox.connect(&bench).await;
    let (path, id) =
        (path_of(&channel), DocumentId::<NotificationChannel>::parse_prefixed(&text(&channel["id"])).unwrap());
    let operation = DocumentOperation::Patch(json!({"lineage": NotificationChannel::lineage_text(6)}).to_string());
    let request =
        DocumentRequest { kind: NotificationChannel::KIND.number, id: Some(id.uid()), if_version: None, operation };
    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(30);
    bench.state.shop.submit(write_once(&bench.state, Command::Document(request)), deadline).await.unwrap();
    let active = || agora_api_notifications::channels::active(&bench.state, &bench.state.shop.read_local().unwrap());

    assert_eq!(bench.write(change(&path, json!({"status": "ACTIVE"}))).await.expect(200)["paused"], true);
    assert!(text(&bench.send(check(&path)).await.expect(502)["detail"]).contains("resume"));
    assert_eq!((active().unwrap().len(), mailbox.server.sign_ins()), (0, 0));

    assert_eq!(bench.write(post(&format!("{path}/resume"), json!({}))).await.expect(200)["paused"], false);
    bench.send(check(&path)).await.expect(200);
    assert_eq!(active().unwrap().len(), 1);
    assert_eq!(mailbox.next_mail().await.recipient, STAFF_ADDRESS);
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_channels_are_refused_with_the_field() {
    let bench = Bench::start().await;
    let smtp = |name: &str, value: Value| {
        let mut settings = json!({"host": "smtp.example.com", "from_address": "shop@example.com"});
        settings[name] = value;
        json!({"service": "SMTP", "settings": settings})
    };
    let slack = |url: &str| json!({"service": "SLACK", "settings": {"url": url}});
    let slack_with = |name: &str, value: Value| {
        let mut body = slack("https://chat.example/a");
        body[name] = value;
        body
    };
    for (mut body, pointer) in [
        (json!({"service": "PREVIEW"}), "/service"),
        (smtp("host", json!("127.0.0.1")), "/settings/host"),
        (smtp("host", json!("smtp.example.com:587")), "/settings/host"),
        (smtp("port", json!(65_536)), "/settings/port"),
        (smtp("security", json!("NONE")), "/settings/security"),
        (smtp("username", json!("shop")), "/settings/password"),
        (smtp("password", json!(123_456)), "/settings/password"),
        (smtp("from_address", json!("Tea <shop@example.com>")), "/settings/from_address"),
        (smtp("from_name", json!("Tea\r\nBcc: eve@example.com")), "/settings/from_name"),
        (smtp("hots", json!("a")), "/settings/hots"),
        (slack("http://chat.example/a"), "/settings/url"),
        (slack("https://127.0.0.1/a"), "/settings/url"),
        (slack_with("medium", json!("SMS")), "/medium"),
        (slack_with("scenes", json!(["order.new", "auth.password_reset"])), "/scenes/1"),
        (slack_with("staff_recipients", json!(["ada@example.com"])), "/staff_recipients"),
    ] {
        body["name"] = json!("Wrong");
        assert_eq!(pointers(&bench.write(post(PATH, body.clone())).await), [pointer], "{body}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn aliyun_gets_values_that_fit_and_its_tests_report_what_the_carrier_did() {
    let fake = FakeMessageServices::start();
    let mut config = Mailbox::config();
    config.services.aliyun_sms = fake.url();
    let bench = Bench::with(config).await;
    let phone = "13800000000";
    let body =
        json!({"service": "ALIYUN", "name": "SMS", "staff_recipients": [phone], "settings": fake.settings("ALIYUN")});
    let channel = bench.write(post(PATH, body)).await.expect(201);
    let template = |scene: &str, value: &str| {
        json!({
            "scene": scene, "medium": "SMS", "language": "en", "body": value,
            "provider_template_id": "SMS_1", "parameters": {"value": value},
        })
    };
    let last_value = || {
        let sent = fake.deliveries().accepted.pop().unwrap();
        text(&serde_json::from_str::<Value>(&text(&sent["TemplateParam"])).unwrap()["value"])
    };

    bench.write(post("/api/v2/notification-templates", template("ops.alert", "{{title}}"))).await.expect(201);
    let alert = || post("/api/v2/cluster/alerts/test", json!({}));
    assert_eq!(bench.send(alert()).await.expect(200)["receivers"][0]["last_error"], Value::Null);
    let title = last_value();
    assert!(title.starts_with("[P2] ") && title.chars().count() == 35, "{title}");

    let draft = template("order.paid", "{{order_date}}");
    let body = json!({"channel_id": channel["id"], "recipient": phone, "template": draft});
    let sent = bench.send(post("/api/v2/notification-templates/test-send", body)).await.expect(200);
    assert_eq!(sent["delivered"], true);
    let time = last_value();
    assert!(time.starts_with("2026-11-20 ") && time.ends_with(":30"), "{time}");

    let draft = template("order.bank_details", "Please transfer the money to this account: {{bank_details}}");
    let body = json!({"channel_id": channel["id"], "recipient": phone, "template": draft});
    let refused = bench.send(post("/api/v2/notification-templates/test-send", body)).await.expect(502);
    assert!(text(&refused["detail"]).contains("PARAM_LENGTH_LIMIT"), "{refused}");

    fake.deliveries().carrier_error = Some("UNDELIV");
    let check = post(&format!("{}/check", path_of(&channel)), json!({"template_id": "SMS_1"}));
    assert!(text(&bench.send(check).await.expect(502)["detail"]).ends_with("UNDELIV"));
    assert!(text(&bench.send(alert()).await.expect(200)["receivers"][0]["last_error"]).ends_with("UNDELIV"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_application_signs_in_with_a_token_and_keeps_to_its_connections() {
    let bench = Bench::with(Mailbox::config()).await;
    let mailbox = Mailbox::start();
    let entra = FakeMessageServices::start();
    let path = path_of(&mailbox.connect(&bench).await);
    let set = |settings: Value| change(&path, json!({"settings": settings}));
    assert_eq!(pointers(&bench.write(set(json!({"connections": 0}))).await), ["/settings/connections"]);

    let mut settings = entra.settings("SMTP");
    settings["password"] = Value::Null;
    settings["connections"] = json!(1);
    assert_eq!(bench.write(set(settings)).await.expect(200)["secret_fields"], json!(["client_secret"]));
    let test = async || bench.send(check(&path)).await.expect(200);
    tokio::join!(test(), test(), test());
    assert_eq!((mailbox.server.mails.len(), mailbox.server.sign_ins()), (3, 1));

    assert_eq!(pointers(&bench.write(set(json!({"token_url": entra.url()}))).await), ["/settings/client_secret"]);
    bench.write(set(json!({"client_secret": "expired"}))).await.expect(200);
    assert!(text(&bench.send(check(&path)).await.expect(502)["detail"]).ends_with("no token: invalid_client"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_channel_has_nothing_new_until_the_upgrade_is_finished() {
    let bench = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    let settings = json!({"host": "smtp.example.com", "from_address": "shop@example.com"});
    let body = json!({"service": "SMTP", "name": "Mail", "status": "DISABLED", "settings": settings});
    let channel = bench.write(post(PATH, body)).await.expect(201);
    assert!(!channel["scenes"].to_string().contains("aftersale.requested"));

    for new in [json!({"scenes": ["aftersale.requested"]}), json!({"settings": {"connections": "2"}})] {
        bench.write(change(&path_of(&channel), new)).await.problem(503, "UPGRADING");
    }
}
