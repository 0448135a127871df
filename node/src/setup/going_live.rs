//! The steps after the start of a shop that gets a domain or a service. Each can be repeated.

use std::time::Duration;

use agora_api::responses::UpgradeView;
use agora_client::Client;
use agora_domain::shop::ConsoleSettings;
use anyhow::bail;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{host_change::own_node, init::random_hex};
use crate::{
    config::Config,
    terminal::{
        output::{print, text, typed},
        stderr,
    },
};

const CERTIFICATE: &str = "/api/v2/cluster/certificate";
const CONSOLE: &str = "/api/v2/config/console";
const SETTINGS: &str = "/api/v2/settings";
/// Longer than a node waits for the authority's validation and signature.
const ORDER_TIMEOUT: Duration = Duration::from_secs(420);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Interval at which a terminal checks whether a failed order has succeeded after all.
const FAILURE_INTERVAL: Duration = Duration::from_secs(5);

pub struct StartedNode {
    pub admin: Client,
    pub shop: Client,
    domains: Vec<String>,
}

impl StartedNode {
    pub fn of(config: &Config) -> anyhow::Result<Self> {
        let admin = own_node(config, config.admin_key.reveal())?;
        Ok(Self {
            admin,
            shop: own_node(config, config.shop_key.reveal())?,
            domains: config.acme.terms.domains.clone(),
        })
    }

    /// `origin` is that of `--domain`.
    pub async fn go_live(&self, origin: Option<&str>) -> anyhow::Result<()> {
        // This read waits for a leader.
        let former = self.shop.get(SETTINGS).await?.body["public_url"].take();
        if let Some(origin) = origin.filter(|origin| former != *origin) {
            self.shop.patch(SETTINGS, &random_hex(16)?, "*", &json!({"public_url": origin})).await?.success()?;
            if let Some(former) = former.as_str() {
                print(&format!(
                    "links in messages now begin with {origin}; if an account of a payment provider or carrier \
                     has {former}, change it in the console\n"
                ))?;
            }
        }

        if let Some(origin) = origin {
            self.offer_console_host(origin).await?;
        }

        // The cause may have been corrected since. A pause that the authority demands stays.
        let state = self.admin.get(CERTIFICATE).await?.body;
        if state["status"] == "FAILING" && state["renewable_at"].is_null() {
            self.admin.post(&format!("{CERTIFICATE}/renew"), &random_hex(16)?, &json!({})).await?;
        }
        self.finish_lone_upgrade().await
    }

    /// Only an owner moves the console, through the new name. A name that is no longer served would lock staff out.
    async fn offer_console_host(&self, origin: &str) -> anyhow::Result<()> {
        let settings = self.shop.get(CONSOLE).await?.body;
        let console = ConsoleSettings { console_url: settings["console_url"].as_str().map(str::to_owned) };
        let advice = match &console.console_url {
            Some(_) if self.domains.iter().any(|name| console.is_at(name)) => return Ok(()),
            Some(url) => format!("warning: staff sign in only at {url}: add its name to --domain\n"),
            None => format!(
                "themes and scripts need a second name in --domain, for the console: see {origin}/console/#/settings/console\n"
            ),
        };
        print(&advice).map(drop)
    }

    /// Joining, the bucket and the recovery file need the new level. A cluster keeps its way back.
    async fn finish_lone_upgrade(&self) -> anyhow::Result<()> {
        let upgrade: UpgradeView = typed(&self.admin.get("/api/v2/cluster/upgrade").await?.body)?;
        if !upgrade.finished && upgrade.members.len() == 1 {
            // Finishing restarts the jobs of the leader, which would interrupt an order.
            self.certificate_failure().await?;
            self.admin.post("/api/v2/cluster/upgrade/finish", &random_hex(16)?, &json!({})).await?.success()?;
            print("the shop's data is upgraded; earlier releases can no longer open it\n")?;
        }
        Ok(())
    }

    /// Waits for the end of an open order. Returns what to do if it has failed.
    pub async fn certificate_failure(&self) -> anyhow::Result<Option<String>> {
        let deadline = Instant::now() + ORDER_TIMEOUT;
        while Instant::now() < deadline {
            let state = self.admin.get(CERTIFICATE).await?.body;
            match state["status"].as_str() {
                Some("ORDERING") => sleep(POLL_INTERVAL).await,
                Some("FAILING") => {
                    return Ok(Some(format!(
                        "the shop runs, but cannot get its certificate: {}\ncheck the A and AAAA records, and open \
                         ports 80 and 443 in every firewall; then repeat this command, or wait for the attempt at {}",
                        text(&state, "last_error"),
                        text(&state, "next_attempt_at")
                    )));
                }
                _ => return Ok(None),
            }
        }
        bail!("the certificate is still being ordered: see `agora doctor`")
    }

    /// Prints each failure, until there is a certificate or the process exits.
    pub async fn report_certificate(&self) -> anyhow::Result<()> {
        let mut reported = String::new();
        while let Some(failure) = self.certificate_failure().await? {
            if failure != reported {
                stderr::say(&format!("agora: {failure}"));
                reported = failure;
            }
            sleep(FAILURE_INTERVAL).await;
        }
        print("the certificate is ready; if the links do not open, allow port 443 in the firewall\n").map(drop)
    }
}
