//! The connection to the inviting node. Every handshake checks the token's pin before anything is sent.

use std::{io::ErrorKind, net::SocketAddr, time::Duration};

use agora_api::invitations::{JoinAnswer, JoinRequest, JoinStep};
use agora_client::{Client, http_port::HttpPort};
use anyhow::{anyhow, bail};
use http::Method;
use tokio::{
    net::TcpStream,
    time::{Instant, sleep, timeout},
};

use super::token::JoinToken;
use crate::{terminal::output::text, tls};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Long enough for an election, or a restart of the inviting node.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Time in which the cluster finishes another membership change, or notices that a node has stopped.
const CONFLICT_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

pub struct InvitingNode {
    client: Client,
    /// This host's end of a connection to it.
    pub local: SocketAddr,
    pub request: JoinRequest,
}

impl InvitingNode {
    pub async fn connect(token: &JoinToken, nonce: &str) -> anyhow::Result<Self> {
        let address = &token.address;
        let local = reach(&address.to_string()).await?;
        let port = HttpPort::new(address.clone(), Some(tls::pinned_client(token.pin)?));
        if let Ok(Err(error)) = timeout(CONNECT_TIMEOUT, port.connect()).await
            && error.kind() == ErrorKind::InvalidData
        {
            bail!(
                "the certificate at {address} is not that of the token's shop, so nothing was sent: check this \
                 host's date, and get a new token with `agora cluster invite`"
            );
        }

        let request = JoinRequest {
            step: JoinStep::Check,
            secret: token.secret.clone(),
            nonce: nonce.to_owned(),
            release: env!("CARGO_PKG_VERSION").to_owned(),
            peer: String::new(),
            http: String::new(),
            is_reader: false,
        };
        Ok(Self { client: Client::new(vec![port], None, REQUEST_TIMEOUT)?, local, request })
    }

    pub async fn send(&self, step: JoinStep) -> anyhow::Result<JoinAnswer> {
        let body = serde_json::to_value(JoinRequest { step, ..self.request.clone() })?;
        let deadline = Instant::now() + CONFLICT_TIMEOUT;
        loop {
            let answer = self.client.send(Method::POST, "/api/v2/cluster/join", None, Some(&body)).await;
            let answer = answer.map_err(|error| anyhow!("{error:#}: repeat this command when that host runs"))?;
            let detail = text(&answer.body, "detail");

            match answer.status {
                // The parser's own error could quote a key.
                200 => {
                    return serde_json::from_value(answer.body).map_err(|_| anyhow!("the shop runs another release"));
                }
                409 if answer.body["code"] == "NODE_ID_REUSED" => {
                    bail!("this host's node was removed from the shop: join with a new token and --replace")
                }
                409 if step == JoinStep::Enrol && Instant::now() < deadline => sleep(RETRY_INTERVAL).await,
                401 | 409 => bail!(detail),
                _ => bail!("{}; see `agora doctor` on the inviting host, and repeat this command", answer.complaint()),
            }
        }
    }
}

/// Tries a port of the inviting node, and returns this host's end of the connection.
pub async fn reach(address: &str) -> anyhow::Result<SocketAddr> {
    let reason = match timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
        Ok(Ok(stream)) => return Ok(stream.local_addr()?),
        Ok(Err(error)) => error.to_string(),
        Err(_) => "no response".to_owned(),
    };

    let port = address.rsplit(':').next().unwrap_or_default();
    bail!(
        "cannot reach {address} ({reason}): check that the shop runs there and that its firewall allows TCP port \
         {port} from this host, and repeat this command; if the address is wrong, run `agora cluster invite \
         --address HOST` there"
    )
}
