//! Templates of messages, and the address in their links.

use super::{mailbox::Mailbox, sign_in::with, *};

const TEMPLATES: &str = "/api/v2/notification-templates";
const PREVIEW: &str = "/api/v2/notification-templates/preview";
const TEST_SEND: &str = "/api/v2/notification-templates/test-send";
const SETTINGS: &str = "/api/v2/settings";

fn place(scene: &str, medium: &str, language: &str) -> Value {
    json!({"scene": scene, "medium": medium, "language": language})
}

fn draft(scene: &str, medium: &str, texts: Value) -> Value {
    agora_api_base::response::schema::merge([place(scene, medium, "en"), texts])
}

async fn preview(bench: &Bench, body: Value) -> Value {
    bench.send(post(PREVIEW, body)).await.expect(200)
}

async fn set_public_url(bench: &Bench, url: Value) -> Got {
    bench.write(ask(Method::PATCH, SETTINGS).header("if-match", "*").json(&json!({"public_url": url}))).await
}

/// PrestaShop/PrestaShop#32843: an edited text was not the one that was sent.
#[tokio::test(flavor = "multi_thread")]
async fn a_template_replaces_its_default_until_it_is_deleted() {
    let bench = Bench::start().await;
    let subject =
        async |language: &str| text(&preview(&bench, place("order.paid", "EMAIL", language)).await["subject"]);
    let (english, german) = (subject("en").await, subject("de").await);
    let own = |subject: &str| draft("order.paid", "EMAIL", json!({"subject": subject, "body": "Thanks\r\n{{ name }}"}));
    assert_eq!(preview(&bench, own("{{amount}} paid")).await["subject"], "¥110.00 paid");
    assert_eq!(subject("en").await, english);

    let created = bench.write(post(TEMPLATES, own("Paid"))).await.expect(201);
    bench.write(post(TEMPLATES, own("Twice"))).await.expect(409);
    assert_eq!((subject("en").await, subject("de").await), ("Paid".to_owned(), german));
    let path = format!("{TEMPLATES}/{}", text(&created["id"]));
    let versioned = |method: Method, version: u64| ask(method, &path).header("if-match", &format!("\"v{version}\""));
    bench.write(versioned(Method::PUT, 1).json(&own("Received"))).await.expect(200);
    bench.write(versioned(Method::PUT, 1).json(&own("Late"))).await.problem(412, "VERSION_MISMATCH");
    assert_eq!(bench.send(get(&path)).await.expect(200)["body"], "Thanks\n{{ name }}");

    let query = format!("{TEMPLATES}?language=en&scene=order.paid");
    let listed = bench.send(get(&query).header("consistency", "leader")).await.expect(200);
    let mail = &listed["data"][0];
    assert_eq!(mail["template"]["subject"], "Received");
    assert_eq!(mail["default"]["subject"], "Your order {{order_no}} is paid");
    assert_eq!(mail["variables"][0], json!({"name": "shop_name", "sample": "Agora"}));

    bench.write(versioned(Method::DELETE, 2)).await.expect(200);
    assert_eq!(subject("en").await, english);
    bench.write(versioned(Method::PUT, 0).json(&own("Back"))).await.problem(404, "NOT_FOUND");
    assert_eq!(bench.send(get(TEMPLATES)).await.expect(200)["data"].as_array().unwrap().len(), 156);
    bench.send(get(&format!("{TEMPLATES}?language=sv"))).await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn faulty_templates_are_rejected_with_advice() {
    let bench = Bench::start().await;
    let mail =
        |scene: &str, subject: &str, body: &str| draft(scene, "EMAIL", json!({"subject": subject, "body": body}));
    let sms = |scene: &str, body: &str| draft(scene, "SMS", json!({"body": body}));
    let wechat =
        |fields: Value| draft("order.paid", "WECHAT", json!({"provider_template_id": "T", "parameters": fields}));
    for (body, pointer, advice) in [
        (mail("order.paid", "Hi", "{{carrier}}"), "/body", "carrier: use one of shop_name, name, amount"),
        (mail("order.paid", "{{name", "Hi"), "/subject", "unclosed braces: write {{variable}} with one of shop_name"),
        (mail("order.paid", "Hi\r\nBcc: a@example.com", "Hi"), "/subject", "one line"),
        (mail("order.paid", "Hi", " "), "/body", "empty"),
        (mail("auth.password_reset", "{{link}}", "Hi"), "/subject", "as a button"),
        (mail("auth.password_reset", "Hi", "{{link}}"), "/body", "as a button"),
        (mail("auth.password_reset", "Hi", "Paste it at https://other.example"), "/body", "no web address"),
        (sms("auth.password_reset", "Hi"), "/medium", "EMAIL"),
        (sms("auth.code", "Tap other.example/{{code}}"), "/body", "no web address"),
        (sms("order.paid", "https://other.example/?{{link}}"), "/body", "on each side"),
        (
            wechat(json!({"thing1": "{{order_no}} is paid and will be shipped"})),
            "/parameters/thing1",
            "1 to 20 characters",
        ),
        (wechat(json!({"amount1": "{{name}}"})), "/parameters/amount1", "an amount"),
        (wechat(json!({"title": "Paid"})), "/parameters/title", "WeChat's kinds"),
        (wechat(json!({"thing1": "{{link}}"})), "/parameters/thing1", "unknown variable"),
    ] {
        for path in [PREVIEW, TEMPLATES] {
            let problem = bench.write(post(path, body.clone())).await.expect(400);
            let error = &problem["errors"][0];
            assert!(error["pointer"] == pointer && text(&error["message"]).contains(advice), "{problem}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_providers_template_serves_the_languages_without_one() {
    let bench = Bench::start().await;
    let chinese = || place("order.paid", "WECHAT", "zh-CN");
    bench.send(post(PREVIEW, chinese())).await.expect(400);
    let texts = json!({"provider_template_id": "T", "parameters": {"amount1": "{{amount}}"}});
    bench.write(post(TEMPLATES, draft("order.paid", "WECHAT", texts))).await.expect(201);
    let shown = preview(&bench, chinese()).await;
    assert_eq!((&shown["provider_template_id"], &shown["parameters"]), (&json!("T"), &json!({"amount1": "¥110.00"})));
}

/// Sylius/Sylius#19204 and ltb-project/self-service-password#755: links came from the header `Host`.
#[tokio::test(flavor = "multi_thread")]
async fn links_begin_with_the_public_url() {
    let bench = Bench::with(Mailbox::config()).await;
    let mailbox = Mailbox::start();
    let is_warned = async || {
        let listed = bench.send(get("/api/v2/warnings").header("consistency", "leader")).await.expect(200);
        listed["data"].as_array().unwrap().iter().any(|warning| warning["code"] == "NO_PUBLIC_URL")
    };
    assert!(!is_warned().await);
    mailbox.connect(&bench).await;
    assert!(is_warned().await);
    for wrong in ["", "tea.example", "http://tea.example", "https://tea.example/shop", "https://a@tea.example"] {
        assert_eq!(set_public_url(&bench, json!(wrong)).await.expect(400)["errors"][0]["pointer"], "/public_url");
    }
    let changed = set_public_url(&bench, json!("https://Tea.example/")).await.expect(200);
    assert_eq!(changed["public_url"], "https://tea.example");
    assert!(!is_warned().await);
    let request = post(PREVIEW, place("auth.password_reset", "EMAIL", "en")).header("host", "other.example");
    let shown = bench.send(request).await.expect(200).to_string();
    assert!(shown.contains("https://tea.example/account") && !shown.contains("other.example"), "{shown}");

    let mut setup = json!({"country": "DE", "currency": "EUR", "time_zone": "Europe/Berlin"});
    assert_eq!(
        bench.write(post("/api/v2/setup", setup.clone())).await.expect(200)["public_url"],
        "https://tea.example"
    );
    setup["public_url"] = json!("https://tee.example");
    assert_eq!(bench.write(post("/api/v2/setup", setup)).await.expect(200)["public_url"], "https://tee.example");
    assert!(text(&preview(&bench, place("order.paid", "SMS", "de")).await["text"]).contains("110,00\u{a0}€"));
    set_public_url(&bench, Value::Null).await.expect(200);
    assert!(is_warned().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_mail_goes_only_to_staff_and_says_that_it_is_a_test() {
    let bench = Bench::with(Mailbox::config()).await;
    let mut mailbox = Mailbox::start();
    let channel = mailbox.connect(&bench).await;
    let (_, password) = bench.staff("ada@example.com", "SUPPORT").await;
    let test = |recipient: &str, template: Value| {
        post(TEST_SEND, json!({"channel_id": channel["id"], "recipient": recipient, "template": template}))
    };
    let mail = || draft("order.shipped", "EMAIL", json!({"subject": "With {{carrier}}", "body": "Soon"}));
    for (request, pointer) in [
        (test("stranger@example.com", mail()), "/recipient"),
        (test("ada@example.com", place("order.shipped", "SMS", "en")), "/channel_id"),
        (test("ada@example.com", draft("order.shipped", "EMAIL", json!({"body": "Soon"}))), "/template/subject"),
    ] {
        assert_eq!(bench.send(request).await.expect(400)["errors"][0]["pointer"], pointer);
    }
    let (reader, _) = bench.sign_in("ada@example.com", &password).await;
    bench.send(with(test("ada@example.com", mail()), &reader)).await.problem(403, "FORBIDDEN");

    bench.send(test("Ada@example.com", mail())).await.expect(200);
    let received = mailbox.next_mail().await;
    assert_eq!((received.recipient.as_str(), received.subject.as_str()), ("ada@example.com", "[Test] With DHL"));
    assert!(received.text.contains("1234567890") && received.html.contains("1234567890"));
}
