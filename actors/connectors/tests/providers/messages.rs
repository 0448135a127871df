//! SMS, WeChat's messages and chat robots.

use agora_connectors::{MessageClient, MessageNetwork, OutgoingMessage, ProviderKeys, SendFailure};
use agora_domain::messages::ChannelService::{self, Aliyun, Dingtalk, Slack, Webhook, Wechat, Wecom};
use agora_fake_providers::FakeMessageServices;
use serde_json::{Value, json};

use crate::setup::NOW_MS;

fn client(fake: &FakeMessageServices, service: ChannelService, change: Option<(&str, String)>) -> MessageClient {
    let mut keys: ProviderKeys = serde_json::from_value(fake.settings(service.as_str())).unwrap();
    keys.0.extend(change.map(|(name, value)| (name.to_owned(), value)));
    let (aliyun_url, wechat_url) = (fake.url(), fake.url());
    let network = MessageNetwork { aliyun_url, wechat_url, private_networks: true, ..MessageNetwork::default() };
    MessageClient::new(service, &keys, &network).unwrap()
}

fn message(text: &str) -> OutgoingMessage {
    OutgoingMessage {
        recipient: "+86 138-0000-0000".into(),
        id: "ntf_1".into(),
        text: text.into(),
        template_id: Some("T1".into()),
        parameters: [("thing1".to_owned(), text.to_owned())].into(),
        ..OutgoingMessage::default()
    }
}

async fn delivered(service: ChannelService, text: &str) -> Value {
    let fake = FakeMessageServices::start();
    client(&fake, service, None).send(&message(text), NOW_MS).await.unwrap();
    let mut deliveries = fake.deliveries();
    deliveries.accepted.remove(0)
}

#[tokio::test]
async fn each_service_accepts_the_signature_and_gets_its_own_form() {
    let text = "绿茶 & 1+1*";
    let parameters = json!({"thing1": text});
    assert_eq!(
        delivered(Aliyun, text).await,
        json!({
            "PhoneNumbers": "8613800000000", "SignName": "三山 茶", "TemplateCode": "T1",
            "TemplateParam": parameters.to_string(),
        })
    );
    assert_eq!(
        delivered(Webhook, text).await,
        json!({"id": "ntf_1", "to": "+8613800000000", "text": text, "template_id": "T1", "parameters": parameters})
    );
    let wechat = delivered(Wechat, text).await;
    assert_eq!((&wechat["data"], &wechat["page"]), (&json!({"thing1": {"value": text}}), &json!("pages/orders/index")));
    assert_eq!(delivered(Dingtalk, text).await, json!({"msgtype": "text", "text": {"content": text}}));
}

/// WeChat, DingTalk and WeCom report it with status 200.
#[tokio::test]
async fn a_wrong_secret_is_an_outage_with_the_words_of_the_service() {
    let fake = FakeMessageServices::start();
    for (service, field, value, expected) in [
        (Aliyun, "access_key_secret", "wrong".to_owned(), "SignatureDoesNotMatch"),
        (Webhook, "secret", format!("whsec_{}", "A".repeat(32)), "HTTP 401"),
        (Wechat, "app_secret", "wrong".to_owned(), "40125: invalid appsecret"),
        (Dingtalk, "secret", "wrong".to_owned(), "310000: sign not match"),
        (Wecom, "url", format!("{}/cgi-bin/webhook/send?key=wrong", fake.url()), "93000"),
        (Slack, "url", format!("{}/services/wrong", fake.url()), "no_service"),
    ] {
        let result = client(&fake, service, Some((field, value))).send(&message("a"), NOW_MS).await;
        let is_expected = |text: &str| text.contains(expected) && !text.contains("wrong");
        assert!(matches!(&result, Err(SendFailure::Outage(reason)) if is_expected(&reason.text)), "{result:?}");
    }
    assert!(fake.deliveries().accepted.is_empty());
}

#[tokio::test]
async fn a_refusal_says_whether_to_try_again() {
    let fake = FakeMessageServices::start();
    let cases = [
        (Aliyun, 200, r#"{"Code":"isv.MOBILE_NUMBER_ILLEGAL"}"#, "Final"),
        (Aliyun, 200, r#"{"Code":"isv.BUSINESS_LIMIT_CONTROL"}"#, "Temporary"),
        (Aliyun, 200, r#"{"Code":"isv.AMOUNT_NOT_ENOUGH"}"#, "Outage"),
        (Webhook, 422, "", "Final"),
        (Webhook, 302, "", "Outage"),
        (Wechat, 200, r#"{"errcode":43101}"#, "Final"),
        (Wechat, 200, r#"{"errcode":47003}"#, "Final"),
        (Dingtalk, 200, r#"{"errcode":410100}"#, "Outage"),
        (Wecom, 200, "<html>", "Outage"),
        (Slack, 200, "<html>", "Outage"),
    ];
    for (now_ms, (service, status, body, expected)) in (NOW_MS..).zip(cases) {
        fake.deliveries().next_refusal = Some((status, body.to_owned()));
        let failure = client(&fake, service, None).send(&message("a"), now_ms).await.unwrap_err();
        assert!(format!("{failure:?}").starts_with(expected), "{service:?} {body}: {failure:?}");
    }
    let several = OutgoingMessage { recipient: "13800000000,13900000000".into(), ..message("a") };
    assert!(matches!(client(&fake, Aliyun, None).send(&several, NOW_MS).await, Err(SendFailure::Final(_))));
}

/// easywechat #2759: the tokens of several servers invalidated each other.
#[tokio::test]
async fn wechats_token_is_kept_until_it_expires() {
    let fake = FakeMessageServices::start();
    let wechat = client(&fake, Wechat, None);
    for (serial, requests) in [(0, 1), (0, 1), (1, 2)] {
        fake.deliveries().token_serial = serial;
        wechat.send(&message("a"), NOW_MS).await.unwrap();
        assert_eq!(fake.deliveries().token_requests, requests);
    }
    assert_eq!(fake.deliveries().accepted.len(), 3);
}

/// nightingale #369: DingTalk blocked a robot that sent more.
#[tokio::test]
async fn a_robot_gets_at_most_twenty_messages_a_minute() {
    let fake = FakeMessageServices::start();
    let robot = client(&fake, Dingtalk, None);
    for at in 0..25 {
        assert_eq!(robot.send(&message("a"), NOW_MS + at).await.is_ok(), at < 20);
    }
    robot.send(&message("a"), NOW_MS + 63_000).await.unwrap();
    assert_eq!(fake.deliveries().accepted.len(), 21);
}

/// langfuse #13874: a name could mention a whole channel.
#[tokio::test]
async fn names_in_a_chat_stay_text() {
    let slack = delivered(Slack, "<!channel> & <https://a.example|Pay>").await;
    assert_eq!(slack["text"], "&lt;!channel&gt; &amp; &lt;https://a.example|Pay&gt;");
    assert_eq!(slack["mrkdwn"], false);
    let wecom = delivered(Wecom, &format!("<@all>{}", "茶".repeat(1_000))).await;
    let content = wecom["text"]["content"].as_str().unwrap();
    assert!(content.starts_with("＜@all>茶") && content.ends_with("茶…") && content.len() <= 2_048);
}
