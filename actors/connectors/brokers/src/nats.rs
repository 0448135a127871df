//! NATS JetStream. Publishing is a request whose reply is the stream's acknowledgement.
//!
//! The events of one key are sent one after another. If a later one were stored while an earlier one
//! failed, the stream would discard the later one's retry as a duplicate, and keep the wrong order.

use std::{future::ready, net::SocketAddr, time::Duration};

use agora_connectors::{OutletError, OutletFault};
use agora_domain::webhooks::{NatsAuth, NatsTarget, host_and_port};
use async_nats::{
    Auth, AuthError, Client, ConnectError, ConnectErrorKind, ConnectOptions, HeaderMap, Request, RequestErrorKind,
};
use futures_util::future::{BoxFuture, FutureExt, join_all};
use nkeys::KeyPair;
use serde_json::{Value, json};

use crate::{
    broker::{Broker, BrokerMessage, BrokerNetwork, BrokerResult, REQUEST_TIMEOUT, partitions},
    dial::{denied, dial, no_server, unreachable, untrusted},
};

/// Maximum number of messages in flight.
const LANES_MAX: usize = 256;
/// Maximum number of subjects whose stream is looked up at the same time.
const LOOKUPS_MAX: usize = 64;
/// JetStream's code for a message beyond the stream's `max_msg_size`.
const TOO_LARGE: u64 = 10_054;
const STREAM_NAMES: &str = "$JS.API.STREAM.NAMES";
/// Maximum time that a new connection waits for the limits of its account.
const LIMIT_WAIT: Duration = Duration::from_secs(1);

struct NatsBroker {
    client: Client,
    prefix: String,
}

/// Connects to the first server that accepts.
pub fn connect_nats<'a>(
    target: &'a NatsTarget,
    secret: &'a str,
    network: &'a BrokerNetwork,
) -> BoxFuture<'a, BrokerResult<Box<dyn Broker>>> {
    async move {
        let mut failure = no_server();
        for (host, port) in target.servers.iter().filter_map(|server| host_and_port(server)).collect::<Vec<_>>() {
            match dial(network, host, port, move |address| connect(target, secret, network, host, address).boxed())
                .await
            {
                Ok(client) => {
                    let broker = NatsBroker { client, prefix: target.subject_prefix.clone() };
                    return Ok(Box::new(broker) as Box<dyn Broker>);
                }
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }
    .boxed()
}

/// The library gets only the checked address, and ignores the servers that this one advertises.
async fn connect(
    target: &NatsTarget,
    secret: &str,
    network: &BrokerNetwork,
    host: &str,
    address: SocketAddr,
) -> BrokerResult<Client> {
    let (mut auth, mut key) = (Auth::new(), None);
    match target.auth {
        NatsAuth::None => {}
        NatsAuth::Password => (auth.username, auth.password) = (target.username.clone(), Some(secret.to_owned())),
        NatsAuth::Token => auth.token = Some(secret.to_owned()),
        NatsAuth::Jwt => auth.jwt = Some(secret.trim().to_owned()),
        NatsAuth::Nkey => {
            let message = "the secret has no valid seed: enter the user's whole .creds file, or the seed `SU…`";
            let (pair, jwt) = read_credentials(secret).ok_or_else(|| OutletFault::Denied.error(message))?;
            (auth.nkey, auth.jwt, key) = (jwt.is_none().then(|| pair.public_key()), jwt, Some(pair));
        }
    }
    let answer = move |nonce: Vec<u8>| {
        let signed = key.as_ref().map(|key| key.sign(&nonce)).transpose().map_err(AuthError::new);
        ready(signed.map(|signature| {
            let mut auth = auth.clone();
            auth.signature = signature;
            auth
        }))
    };
    let options = ConnectOptions::with_auth_callback(answer)
        .name("agora")
        .ignore_discovered_servers()
        .max_reconnects(1)
        .request_timeout(Some(REQUEST_TIMEOUT))
        .tls_client_config(network.outbound.tls())
        .tls_server_name(host);
    let options = if target.tls { options.require_tls(true) } else { options.tls_optional() };
    let client = options.connect(format!("nats://{address}")).await.map_err(explain)?;
    // The server announces an account's size limit only after the sign-in, and closes the connection at a
    // larger message. Any reply follows that announcement, and a user who may not ask gets none.
    let _ = client.send_request(STREAM_NAMES, Request::new().timeout(Some(LIMIT_WAIT))).await;
    Ok(client)
}

/// Returns the key and the JWT of a credentials file, or the key of a seed. The library's own parser
/// needs the line breaks, which a password field removes.
fn read_credentials(secret: &str) -> Option<(KeyPair, Option<String>)> {
    let words = || secret.split("-----").flat_map(str::split_whitespace).map(|word| word.trim_matches('-'));
    let key = words().filter(|word| word.starts_with("SU")).find_map(|word| KeyPair::from_seed(word).ok())?;
    Some((key, words().find(|word| word.starts_with("eyJ")).map(str::to_owned)))
}

fn explain(error: ConnectError) -> OutletError {
    match error.kind() {
        ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation => denied(error),
        ConnectErrorKind::Tls => untrusted(error),
        _ => unreachable(error),
    }
}

impl NatsBroker {
    fn no_stream(&self) -> OutletError {
        let message = format!("no stream stores the subjects {}.>: enable JetStream, and create one", self.prefix);
        OutletFault::Missing.error(message)
    }

    /// Returns JetStream's reply, or `None` if the message is too large.
    async fn request(&self, subject: String, request: Request) -> BrokerResult<Option<Value>> {
        let reply = match self.client.send_request(subject.clone(), request).await {
            Ok(reply) => serde_json::from_slice::<Value>(&reply.payload).unwrap_or_default(),
            Err(error) if error.kind() == RequestErrorKind::MaxPayloadExceeded => return Ok(None),
            Err(error) if error.kind() == RequestErrorKind::NoResponders => return Err(self.no_stream()),
            Err(error) => {
                return Err(OutletFault::Unreachable.error(format!(
                    "NATS does not answer: check that it runs, and that the user may publish to {subject} and \
                     subscribe to _INBOX.> ({error})"
                )));
            }
        };
        match (reply["error"]["err_code"].as_u64(), reply["error"]["description"].as_str()) {
            (Some(TOO_LARGE), _) => Ok(None),
            (_, Some(cause)) => Err(OutletFault::Rejected
                .error(format!("JetStream rejects {subject}: check the stream's limits ({cause:.200})"))),
            (_, None) => Ok(Some(reply)),
        }
    }

    async fn find_stream(&self, event_type: &str) -> BrokerResult<()> {
        let prefix = &self.prefix;
        let filter = json!({"subject": format!("{prefix}.{event_type}")}).to_string();
        let reply = self.request(STREAM_NAMES.to_owned(), Request::new().payload(filter.into())).await?;
        if reply.is_some_and(|reply| reply["streams"][0].is_string()) {
            return Ok(());
        }

        let message = format!("no stream stores {prefix}.{event_type}: create one for the subjects {prefix}.>");
        Err(OutletFault::Missing.error(message))
    }

    /// Nobody responds to an event without a stream, but also while its stream elects a leader.
    async fn explain_silence(&self, event_type: &str) -> OutletError {
        match self.find_stream(event_type).await {
            Err(error) if matches!(error.code, OutletFault::Missing) => error,
            _ => {
                OutletFault::Unreachable.error("the stream does not respond, as during an election: check its servers")
            }
        }
    }

    async fn send_in_order(&self, messages: Vec<&mut BrokerMessage>) -> BrokerResult<()> {
        for message in messages {
            while !message.is_sent {
                let mut headers = HeaderMap::new();
                // A stream compares this across all its subjects, and other shops have the same event ids.
                headers.insert("Nats-Msg-Id", format!("{}:{}:{}", self.prefix, message.lineage, message.id));
                let request = Request::new().headers(headers).payload(message.body.clone().into());
                match self.request(format!("{}.{}", self.prefix, message.event_type), request).await {
                    Ok(Some(reply)) if reply["stream"].is_string() => message.is_sent = true,
                    // An ordinary subscriber has replied.
                    Ok(Some(_)) => return Err(self.no_stream()),
                    Ok(None) => message.shorten()?,
                    Err(OutletError { code: OutletFault::Missing, .. }) => {
                        return Err(self.explain_silence(&message.event_type).await);
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(())
    }
}

impl Broker for NatsBroker {
    fn check<'a>(&'a self, event_types: &'a [String]) -> BoxFuture<'a, BrokerResult<()>> {
        async move {
            self.find_stream(">").await?;
            for some in event_types.chunks(LOOKUPS_MAX) {
                let lookups: Vec<_> = some.iter().map(|event_type| self.find_stream(event_type)).collect();
                join_all(lookups).await.into_iter().collect::<BrokerResult<()>>()?;
            }
            Ok(())
        }
        .boxed()
    }

    fn send<'a>(&'a self, messages: &'a mut [BrokerMessage], _: i64) -> BoxFuture<'a, BrokerResult<()>> {
        let lanes: Vec<_> =
            partitions(messages, LANES_MAX).into_values().map(|lane| self.send_in_order(lane)).collect();
        async move { join_all(lanes).await.into_iter().collect() }.boxed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_read_with_any_line_breaks_or_none() {
        let user = KeyPair::new_user();
        let seed = user.seed().unwrap();
        let read = |secret: &str| read_credentials(secret).map(|(key, jwt)| (key.public_key(), jwt));
        assert_eq!(read(&seed), Some((user.public_key(), None)));
        let file = format!(
            "-----BEGIN NATS USER JWT-----\neyJ0.e-_J.sg\n------END NATS USER JWT------\n\n*** IMPORTANT ***\n\n\
             -----BEGIN USER NKEY SEED-----\n{seed}\n------END USER NKEY SEED------\n"
        );
        for secret in [file.replace('\n', ""), file.replace('\n', "\r\n"), file] {
            assert_eq!(read(&secret), Some((user.public_key(), Some("eyJ0.e-_J.sg".to_owned()))));
        }
        for wrong in [&user.public_key(), &seed[..57], "SU", "SUAA", "eyJ0.e-_J.sg"] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }
}
