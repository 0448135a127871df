//! E-mail over SMTP.

use agora_connectors::{MessageClient, MessageNetwork, OutboundClient, OutgoingMessage, ProviderKeys, SendFailure};
use agora_domain::messages::{ChannelService, MessageFault};
use agora_fake_providers::{FakeMailServer, MailSecurity};

use crate::setup::NOW_MS;

fn keys(server: &FakeMailServer, changes: &[(&str, &str)]) -> ProviderKeys {
    let port = server.port.to_string();
    let usual = [
        ("host", "127.0.0.1"),
        ("port", port.as_str()),
        ("security", "NONE"),
        ("username", "shop"),
        ("password", FakeMailServer::PASSWORD),
        ("from_address", "shop@example.com"),
    ];
    ProviderKeys(usual.iter().chain(changes).map(|(name, value)| (name.to_string(), value.to_string())).collect())
}

fn relay(server: &FakeMailServer, changes: &[(&str, &str)]) -> MessageClient {
    let client = OutboundClient::new("", vec![server.certificate.clone()]).unwrap();
    let network = MessageNetwork { client, private_networks: true, ..MessageNetwork::default() };
    MessageClient::new(ChannelService::Smtp, &keys(server, changes), &network).unwrap()
}

fn to(recipient: &str) -> OutgoingMessage {
    let (recipient, id) = (recipient.to_owned(), "ntf_1".to_owned());
    OutgoingMessage { recipient, id, subject: "Paid".into(), text: "Thank you".into(), ..OutgoingMessage::default() }
}

/// openreplay #3005: Gmail refuses mail without a `Message-ID`. Infisical #153: the username was
/// used as the sender.
#[tokio::test]
async fn a_mail_has_both_parts_and_the_headers_that_receivers_demand() {
    let mut server = FakeMailServer::start(MailSecurity::None);
    let (text, html) = (format!("Grüße\n.\n.dot\n{}", "a".repeat(2_000)), "<p>感谢您的订单</p>".to_owned());
    let message = OutgoingMessage { text: text.clone(), html: Some(html.clone()), ..to("ada@example.com") };
    let receipt = relay(&server, &[("reply_to", "help@example.com")]).send(&message, NOW_MS).await;
    assert_eq!(receipt.unwrap(), "250 2.0.0 Ok: queued");
    let mail = server.mails.try_recv().unwrap();
    assert_eq!((mail.text, mail.html), (text, html));
    assert_eq!(
        ["from", "to", "reply-to", "message-id", "auto-submitted"].map(|name| mail.headers[name].as_str()),
        ["shop@example.com", "ada@example.com", "help@example.com", "<ntf_1@example.com>", "auto-generated"]
    );
    assert!(mail.headers["date"].ends_with("+0000"));
}

/// listmonk #2599: a comma in the sender's name stopped all mail. magento-2-smtp #210 and frappe
/// #14522: names outside ASCII were lost or refused.
#[tokio::test]
async fn any_name_and_subject_stay_within_their_header() {
    let mut server = FakeMailServer::start(MailSecurity::None);
    let relay = relay(&server, &[]);
    for (given, shown) in [
        ("Tea, Coffee: <More>", "Tea, Coffee: <More>"),
        ("三山茶 Müller™", "三山茶 Müller™"),
        ("Tea\r\nBcc: eve@example.com", "Tea Bcc: eve@example.com"),
    ] {
        let message = OutgoingMessage { sender_name: given.into(), subject: given.into(), ..to("ada@example.com") };
        relay.send(&message, NOW_MS).await.unwrap();
        let mail = server.mails.try_recv().unwrap();
        assert_eq!(mail.headers["from"].replace('"', ""), format!("{shown} <shop@example.com>"));
        assert!(mail.subject == shown && !mail.headers.contains_key("bcc"), "{mail:?}");
    }
    assert_eq!(server.sign_ins(), 1, "the connection is used again");
}

/// zammad #2401 and Magento-SMTP-Pro #201: servers refused domains with umlauts.
#[tokio::test]
async fn an_international_domain_is_sent_in_ascii() {
    let mut server = FakeMailServer::start(MailSecurity::None);
    relay(&server, &[]).send(&to("ada@bücher.example"), NOW_MS).await.unwrap();
    assert_eq!(server.mails.try_recv().unwrap().recipient, "ada@xn--bcher-kva.example");
}

#[tokio::test]
async fn a_private_domain_may_have_an_underscore() {
    let mut server = FakeMailServer::start(MailSecurity::None);
    let shop = "shop@mail_relay.corp";
    let ada = "ada@front_office.corp";
    relay(&server, &[("from_address", shop), ("reply_to", shop)]).send(&to(ada), NOW_MS).await.unwrap();

    let mail = server.mails.try_recv().unwrap();
    assert_eq!(["from", "reply-to", "to"].map(|name| mail.headers[name].as_str()), [shop, shop, ada]);
    assert_eq!(mail.recipient, ada);
}

#[tokio::test]
async fn only_a_refusal_of_the_recipient_is_final() {
    let mut server = FakeMailServer::start(MailSecurity::None);
    let right = relay(&server, &[]);
    for recipient in ["550@example.com", "ada@example.com>\r\nDATA", "a@example.com, b@example.com", "茶@example.com"]
    {
        let result = right.send(&to(recipient), NOW_MS).await;
        assert!(matches!(result, Err(SendFailure::Final(_))), "{recipient}: {result:?}");
    }
    assert!(matches!(right.send(&to("451@example.com"), NOW_MS).await, Err(SendFailure::Temporary(_))));
    for (changes, expected, fault) in [
        (&[("password", "wrong")][..], "535 5.7.8 Wrong password", MessageFault::PasswordRefused),
        (&[("username", ""), ("password", "")][..], "530 5.7.0 Authentication required", MessageFault::AccountRefused),
    ] {
        let result = relay(&server, changes).send(&to("ada@example.com"), NOW_MS).await;
        assert!(matches!(&result, Err(SendFailure::Outage(reason)) if reason.text.ends_with(expected)), "{result:?}");
        assert_eq!(result.unwrap_err().reason().fault, Some(fault));
    }
    assert!(server.mails.try_recv().is_err());
}

#[tokio::test]
async fn the_password_goes_only_to_a_server_with_a_trusted_certificate() {
    let message = to("ada@example.com");
    for (security, name) in [(MailSecurity::Starttls, "STARTTLS"), (MailSecurity::Tls, "TLS")] {
        let mut server = FakeMailServer::start(security);
        let network = MessageNetwork { private_networks: true, ..MessageNetwork::default() };
        let wary = MessageClient::new(ChannelService::Smtp, &keys(&server, &[("security", name)]), &network).unwrap();
        let result = wary.send(&message, NOW_MS).await;
        assert!(
            matches!(&result, Err(SendFailure::Outage(reason)) if reason.text.contains("certificate")),
            "{result:?}"
        );
        assert_eq!(server.sign_ins(), 0);
        relay(&server, &[("security", name)]).send(&message, NOW_MS).await.unwrap();
        assert_eq!(server.mails.try_recv().unwrap().text, "Thank you");
    }
    let plain = FakeMailServer::start(MailSecurity::None);
    let result = relay(&plain, &[("security", "STARTTLS")]).send(&message, NOW_MS).await;
    assert!(matches!(&result, Err(SendFailure::Outage(reason)) if reason.text.contains("STARTTLS")), "{result:?}");
    assert_eq!(plain.sign_ins(), 0);
}

#[tokio::test]
async fn a_name_that_leads_to_a_private_network_is_refused() {
    let server = FakeMailServer::start(MailSecurity::Starttls);
    let keys = keys(&server, &[("host", "localhost"), ("security", "STARTTLS")]);
    let relay = MessageClient::new(ChannelService::Smtp, &keys, &MessageNetwork::default()).unwrap();
    let failure = relay.send(&to("ada@example.com"), NOW_MS).await.unwrap_err();
    assert!(failure.to_string().contains("section [notifications]"), "{failure}");
}

/// omegaup #711, projektzapisy #960 and Magento-SMTP-Pro #94: a quota lost mail. luxletter #207 and
/// Magento-SMTP-Pro #134 and #173: one address stopped all.
#[tokio::test]
async fn a_refusal_of_the_account_is_an_outage_and_an_unclear_one_is_repeated() {
    let server = FakeMailServer::start(MailSecurity::None);
    let relay = relay(&server, &[]);
    for (command, response, expected) in [
        ("DATA", "550 5.4.5 Daily user sending quota exceeded", "Outage"),
        (".", "554 5.2.0 STOREDRV.Submission.Exception", "Outage"),
        (".", "554 5.2.2 mailbox full", "Outage"),
        ("RCPT", "554 5.7.1 <shop@example.com>: Sender address rejected: Access denied", "Outage"),
        ("RCPT", "454 4.7.1 <ada@example.com>: Relay access denied", "Outage"),
        ("RCPT", "550 sorry, too many emails (#5.7.1)", "Outage"),
        ("RCPT", "450 4.7.1 Sending rate limit exceeded", "Outage"),
        ("RCPT", "550 Mailbox quota exceeded", "Temporary"),
        ("RCPT", "451 4.7.1 Greylisted, sender must try again", "Temporary"),
        ("RCPT", "550 Sender not found", "Temporary"),
        ("RCPT", "452 4.2.2 Mailbox over quota", "Temporary"),
        ("RCPT", "450 4.4.3 Cannot resolve relay.example", "Temporary"),
        ("RCPT", "550 No", "Temporary"),
        ("RCPT", "450 4.1.2 <sender@example.com>: Recipient address rejected: Domain not found", "Temporary"),
        (".", "554 5.7.1 Spam", "Temporary"),
        ("RCPT", "550 5.1.1 <sender@example.com>: User unknown in relay recipient table", "Final"),
        ("RCPT", "501 5.1.3 Invalid address", "Final"),
        ("RCPT", "552 5.2.2 Over quota", "Final"),
        ("RCPT", "550 Message was not accepted -- invalid mailbox", "Final"),
    ] {
        server.refuse(command, response);
        let failure = relay.send(&to("ada@example.com"), NOW_MS).await.unwrap_err();
        assert!(format!("{failure:?}").starts_with(expected), "{failure:?}");
    }
    assert_eq!(server.sign_ins(), 1);
}
