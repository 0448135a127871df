//! The call to a service that raises an alert when the calls end, such as Healthchecks or Uptime Kuma.

use crate::{exchange::receive, targets::TargetClient};

/// Maximum size of a response. Other services may return a page.
const RESPONSE_BYTES_MAX: usize = 256 * 1024;
/// The response of Healthchecks, with status 200, to an address that names no check.
const UNKNOWN_CHECK: &[u8] = b"OK (not found)";

/// # Errors
/// A text for the operator. It does not contain the address, which is a secret.
pub async fn send_heartbeat(client: &TargetClient, address: &str) -> Result<(), String> {
    let response = receive(client.get(address).await?, RESPONSE_BYTES_MAX).await;
    let response = response.map_err(|_| "cannot reach the service: check the address, and the node's firewall")?;
    match response.status.as_u16() {
        200..=299 if response.body.trim_ascii() != UNKNOWN_CHECK => Ok(()),
        200..=299 | 404 => Err("the service does not know this address, or its monitor is paused".to_owned()),
        status => Err(format!("the service responded with HTTP {status}")),
    }
}
