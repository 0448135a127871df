//! E-mail through the merchant's SMTP server.
//!
//! The commands are sent one by one, because the same status means different things after each.

use std::{
    error::Error,
    time::{Duration, UNIX_EPOCH},
};

use agora_domain::{ErrorText, messages::MessageFault, typed::with_ascii_domain};
use lettre::{
    Address, Message,
    address::Envelope,
    message::{
        Attachment, Body, Mailbox, Mailboxes, MultiPart, SinglePart,
        header::{self, ContentTransferEncoding, ContentType, HeaderName, HeaderValue},
    },
    transport::smtp::{
        Error as SmtpError,
        authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism},
        client::{AsyncSmtpConnection, Certificate, TlsParameters},
        commands::{Data, Mail, Rcpt, Rset},
        extension::{ClientId, Extension, MailBodyParameter, MailParameter},
    },
};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::{
    message::{OutgoingMessage, SendFailure},
    network::MessageNetwork,
    smtp_oauth::MailApplication,
    smtp_refusals::{SmtpStep, classify},
};
use crate::{
    address_scope::AddressScope,
    keys::{KeyField, KeyReader},
};

pub const FIELDS: &[KeyField] = &[
    KeyField::public("host"),
    KeyField::public("port").optional(),
    KeyField::public("security").optional(),
    KeyField::public("username").optional(),
    KeyField::secret("password").optional(),
    KeyField::public("from_address"),
    KeyField::public("from_name").optional(),
    KeyField::public("reply_to").optional(),
    KeyField::public("connections").optional(),
    KeyField::public("token_url").optional(),
    KeyField::public("client_id").optional(),
    KeyField::secret("client_secret").optional(),
];
/// Maximum and default number of simultaneous connections.
const CONNECTIONS_MAX: usize = 10;
const MICROSOFT_HOST: &str = "smtp.office365.com";
/// A mailbox at Microsoft 365 has three connections. One is left for the node that sends alerts.
const MICROSOFT_CONNECTIONS: usize = 2;
const IMPLICIT_TLS_PORT: u16 = 465;
const SUBMISSION_PORT: u16 = 587;
/// Maximum time for connecting to one address.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of a host's addresses that are tried.
const ADDRESSES_MAX: usize = 3;
/// Maximum number of connections that are kept for further messages. Providers limit sign-ins.
const IDLE_MAX: usize = 8;
/// Time after which a kept connection is no longer used.
const IDLE_MS_MAX: i64 = 30_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum SmtpSecurity {
    Starttls,
    Tls,
    None,
}

pub struct SmtpRelay {
    host: String,
    port: u16,
    security: SmtpSecurity,
    credentials: Option<Credentials>,
    /// With the username. It signs in instead of a password.
    application: Option<(String, MailApplication)>,
    pub(super) turns: Semaphore,
    from: Address,
    from_name: Option<String>,
    reply_to: Option<Address>,
    network: MessageNetwork,
    /// Each with the time of its last use.
    idle: Mutex<Vec<(i64, AsyncSmtpConnection)>>,
}

impl SmtpRelay {
    pub fn read(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<Self> {
        let host = read_host(reader, network);
        let port = reader.parse(
            "port",
            ErrorText::new("expected a number from {min} to {max}").with("min", 1).with("max", 65535),
            |text| text.parse::<u16>().ok().filter(|port| *port > 0),
        );
        let security = reader.parse("security", "expected STARTTLS, TLS or NONE", |text| match text {
            "STARTTLS" => Some(SmtpSecurity::Starttls),
            "TLS" => Some(SmtpSecurity::Tls),
            "NONE" => Some(SmtpSecurity::None),
            _ => None,
        });
        let port =
            port.unwrap_or(if security == Some(SmtpSecurity::Tls) { IMPLICIT_TLS_PORT } else { SUBMISSION_PORT });
        let security =
            security.unwrap_or(if port == IMPLICIT_TLS_PORT { SmtpSecurity::Tls } else { SmtpSecurity::Starttls });
        if port == IMPLICIT_TLS_PORT && security != SmtpSecurity::Tls {
            reader.fault("security", "must be TLS on port 465");
        } else if security == SmtpSecurity::None && !network.private_networks {
            let message = "NONE is only for a relay in a private network, which `private_networks` in the section \
                           [notifications] of the configuration must allow";
            reader.fault("security", message);
        }
        let (username, password) = (reader.text("username"), reader.text("password"));
        let has_oauth = MailApplication::is_given(reader);
        let application = if has_oauth { MailApplication::read(reader, network) } else { None };
        match (username, password) {
            (_, Some(_)) if has_oauth => reader.fault("password", "must be removed for OAuth"),
            (Some(_), None) if !has_oauth => reader.fault("password", "is required with a username"),
            (None, Some(_)) => reader.fault("username", "is required with a password"),
            _ => {}
        }
        let [from, reply_to] = ["from_address", "reply_to"].map(|field| {
            reader.parse(field, "expected an e-mail address without a name, such as shop@example.com", address)
        });
        let connections = reader.parse(
            "connections",
            ErrorText::new("expected a number from {min} to {max}").with("min", 1).with("max", CONNECTIONS_MAX),
            |text| text.parse::<usize>().ok().filter(|count| (1..=CONNECTIONS_MAX).contains(count)),
        );
        let usual = if host.as_deref() == Some(MICROSOFT_HOST) { MICROSOFT_CONNECTIONS } else { CONNECTIONS_MAX };
        Some(Self {
            host: host?,
            port,
            security,
            credentials: username.zip(password).map(|(name, password)| Credentials::new(name.into(), password.into())),
            application: username.map(str::to_owned).zip(application),
            turns: Semaphore::new(connections.unwrap_or(usual)),
            from: from?,
            from_name: reader.text("from_name").map(str::to_owned),
            reply_to,
            network: network.clone(),
            idle: Mutex::default(),
        })
    }

    pub async fn send(&self, message: &OutgoingMessage, now_ms: i64) -> Result<String, SendFailure> {
        let recipient = recipient_of(message)?;
        let content = self.compose(message, &recipient, now_ms)?;
        let mut connection = match self.reuse(now_ms).await {
            Some(connection) => connection,
            None => self.connect().await?,
        };
        let result = self.transfer(&mut connection, recipient, &content).await;

        // Otherwise each probe of an outage would be a sign-in.
        let is_usable = result.is_ok() || connection.command(Rset).await.is_ok();
        let mut idle = self.idle.lock();
        if is_usable && idle.len() < IDLE_MAX {
            idle.push((now_ms, connection));
        }
        result
    }

    fn compose(&self, message: &OutgoingMessage, recipient: &Address, now_ms: i64) -> Result<Vec<u8>, SendFailure> {
        let name = one_line(self.from_name.as_deref().unwrap_or(&message.sender_name));
        let id = message.id.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_', "-");
        let sender = Mailbox::new((!name.is_empty()).then_some(name), self.from.clone());
        let failed = |error| SendFailure::Final(format!("cannot write the e-mail: {error}").into());
        // The builder would check the addresses again, by stricter rules than `address`. The sender is set afterwards.
        let mut builder = Message::builder()
            .from(Address::new_dangerous("sender", "example.com").into())
            .envelope(Envelope::new(None, vec![recipient.clone()]).map_err(failed)?)
            .to(Mailbox::new(None, recipient.clone()))
            .subject(one_line(&message.subject))
            .message_id(Some(format!("<{id}@{}>", self.from.domain())))
            .date(UNIX_EPOCH + Duration::from_millis(now_ms.try_into().unwrap_or(0)))
            // RFC 3834: absence notices are not sent in reply.
            .raw_header(HeaderValue::new(HeaderName::new_from_ascii_str("Auto-Submitted"), "auto-generated".into()));
        if let Some(reply_to) = &self.reply_to {
            builder = builder.reply_to(Mailbox::new(None, reply_to.clone()));
        }
        if let Some(url) = &message.unsubscribe_url {
            let header =
                |name: &'static str, value: String| HeaderValue::new(HeaderName::new_from_ascii_str(name), value);
            builder = builder
                .raw_header(header("List-Unsubscribe", format!("<{url}>")))
                .raw_header(header("List-Unsubscribe-Post", "List-Unsubscribe=One-Click".into()));
        }
        let built = match &message.html {
            _ if !message.attachments.is_empty() => builder.multipart(with_attachments(message)),
            Some(html) => builder.multipart(MultiPart::alternative_plain_html(message.text.clone(), html.clone())),
            None => builder.singlepart(SinglePart::plain(message.text.clone())),
        };
        let mut mail = built.map_err(failed)?;
        mail.headers_mut().set(header::From::from(Mailboxes::from(sender)));
        Ok(mail.formatted())
    }

    async fn reuse(&self, now_ms: i64) -> Option<AsyncSmtpConnection> {
        let (_, mut connection) = {
            let mut idle = self.idle.lock();
            idle.retain(|(used_ms, _)| now_ms - used_ms < IDLE_MS_MAX);
            idle.pop()?
        };
        connection.test_connected().await.then_some(connection)
    }

    async fn connect(&self) -> Result<AsyncSmtpConnection, SendFailure> {
        let server = format!("{}:{}", self.host, self.port);
        let addresses = self
            .network
            .rules()
            .addresses_of(&self.host, self.port)
            .await
            .map_err(|refusal| SendFailure::Outage(refusal.into()))?;
        if self.security == SmtpSecurity::None
            && addresses.iter().any(|address| AddressScope::of(address.ip()) != AddressScope::Private)
        {
            return Err(SendFailure::Outage(format!("{server} is on the internet: choose STARTTLS or TLS").into()));
        }
        let hello = ClientId::Domain(self.from.domain().to_owned());
        let tls = self.tls().map_err(|error| outage("cannot prepare TLS", &error))?;
        let mut connected = Err(SendFailure::Outage(format!("{server} has no address").into()));
        for address in addresses.into_iter().take(ADDRESSES_MAX) {
            let implicit = (self.security == SmtpSecurity::Tls).then(|| tls.clone());
            connected = AsyncSmtpConnection::connect_tokio1(address, Some(CONNECT_TIMEOUT), &hello, implicit, None)
                .await
                .map_err(|error| {
                    outage(&format!("cannot connect to {server}"), &error).because(MessageFault::Unreachable)
                });
            if connected.is_ok() {
                break;
            }
        }
        let mut connection = connected?;
        if self.security == SmtpSecurity::Starttls {
            let encrypted = connection.starttls(tls, &hello).await;
            encrypted.map_err(|error| {
                outage(&format!("cannot encrypt the connection to {server}"), &error)
                    .because(MessageFault::NotEncrypted)
            })?;
        }
        if let Some(credentials) = &self.credentials {
            let accepted = connection.auth(DEFAULT_MECHANISMS, credentials).await;
            accepted.map_err(|error| {
                outage("the mail server did not accept the username and password", &error)
                    .because(MessageFault::PasswordRefused)
            })?;
        }
        if let Some((username, application)) = &self.application {
            let credentials = Credentials::new(username.clone(), application.token().await?);
            let accepted = connection.auth(&[Mechanism::Xoauth2], &credentials).await;
            accepted.map_err(|error| {
                outage("the mail server did not accept the application's token", &error)
                    .because(MessageFault::AppRefused)
            })?;
        }
        Ok(connection)
    }

    fn tls(&self) -> Result<TlsParameters, SmtpError> {
        let mut builder = TlsParameters::builder(self.host.clone());
        for authority in self.network.client.authorities() {
            builder = builder.add_root_certificate(Certificate::from_der(authority.to_vec())?);
        }
        builder.build_rustls()
    }

    async fn transfer(
        &self,
        connection: &mut AsyncSmtpConnection,
        recipient: Address,
        content: &[u8],
    ) -> Result<String, SendFailure> {
        let mut parameters = Vec::new();
        // Only an address can be outside ASCII: names, the subject and the body are encoded.
        if !content.is_ascii() {
            if !connection.server_info().supports_feature(Extension::SmtpUtfEight) {
                return Err(SendFailure::Final("the mail server accepts only addresses in ASCII".into())
                    .because(MessageFault::RecipientRefused));
            }
            parameters = vec![MailParameter::SmtpUtfEight, MailParameter::Body(MailBodyParameter::EightBitMime)];
        }
        let sender = connection.command(Mail::new(Some(self.from.clone()), parameters)).await;
        sender.map_err(|error| {
            outage("the mail server did not accept the sender", &error).because(MessageFault::SenderRefused)
        })?;
        connection
            .command(Rcpt::new(recipient, Vec::new()))
            .await
            .map_err(|error| refusal(SmtpStep::Recipient, &error))?;
        connection.command(Data).await.map_err(|error| refusal(SmtpStep::Data, &error))?;
        let response = connection.message(content).await.map_err(|error| refusal(SmtpStep::Content, &error))?;
        Ok(format!("{} {:.200}", response.code(), response.first_line().unwrap_or_default()))
    }
}

fn with_attachments(message: &OutgoingMessage) -> MultiPart {
    let text = message.text.clone();
    let letter = match &message.html {
        Some(html) => MultiPart::mixed().multipart(MultiPart::alternative_plain_html(text, html.clone())),
        None => MultiPart::mixed().singlepart(SinglePart::plain(text)),
    };

    message.attachments.iter().fold(letter, |mail, file| {
        let media_type = ContentType::parse(file.media_type).unwrap_or(ContentType::TEXT_PLAIN);
        // In any other encoding, a server may change the ends of lines.
        let body = Body::new_with_encoding(file.bytes.clone(), ContentTransferEncoding::Base64);
        mail.singlepart(Attachment::new(one_line(&file.name)).body(body.unwrap_or_else(Body::new), media_type))
    })
}

/// Returns the host in ASCII.
fn read_host(reader: &mut KeyReader<'_>, network: &MessageNetwork) -> Option<String> {
    let host = reader.parse("host", "expected a name without a port, such as smtp.example.com", |text| {
        text.chars().all(|letter| letter.is_alphanumeric() || ".-_".contains(letter)).then(|| text.to_owned())
    })?;
    let url = network.rules().check_url(&format!("https://{host}/")).map_err(|reason| reader.fault("host", reason));
    url.ok()?.host_str().map(str::to_owned)
}

pub fn recipient_of(message: &OutgoingMessage) -> Result<Address, SendFailure> {
    address(&message.recipient)
        .ok_or_else(|| SendFailure::Final("the recipient is no e-mail address".into()).because(MessageFault::NoAddress))
}

fn address(text: &str) -> Option<Address> {
    if text.contains(char::is_control) {
        return None;
    }

    // Private domains may have an underscore, which the library refuses.
    let text = with_ascii_domain(text);
    let (user, domain) = text.rsplit_once('@')?;
    Address::new(user, domain.replace('_', "x")).ok().map(|_| Address::new_dangerous(user, domain))
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

fn cause_of(error: &SmtpError) -> String {
    one_line(&error.source().map_or_else(|| error.to_string(), ToString::to_string))
}

fn describe(step: &str, error: &SmtpError) -> String {
    let cause = cause_of(error);
    match error.status() {
        Some(code) => format!("{step}: {code} {cause:.300}"),
        None => format!("{step}: {cause:.300}"),
    }
}

fn outage(step: &str, error: &SmtpError) -> SendFailure {
    SendFailure::Outage(describe(step, error).into())
}

fn refusal(step: SmtpStep, error: &SmtpError) -> SendFailure {
    match error.status() {
        Some(status) => classify(step, &format!("{status} {:.300}", cause_of(error))),
        None => outage("the connection to the mail server was lost", error),
    }
}
