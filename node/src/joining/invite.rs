//! `agora cluster invite`. It needs the file of a running node, because the token gives all its keys.

use agora_api::{
    invitations::{JoinStep, invitation_hash},
    responses::{ClusterStatus, MemberAddress},
};
use agora_client::Client;
use agora_raft::is_loopback;
use anyhow::{Context, anyhow, ensure};
use http::Method;
use serde_json::json;

use super::{
    inviter::InvitingNode,
    progress::{STATUS, backup_advice, local_client},
    token::{JoinToken, SECRET_BYTES},
};
use crate::{
    cli::InviteArgs,
    config::{Address, Config, MemberConfig},
    operation::access::local_address,
    running::{peer_mark, routes},
    setup::init::random_hex,
    terminal::output::{counted, print, typed},
    tls,
};

pub async fn run(args: &InviteArgs) -> anyhow::Result<()> {
    let file = args.config.as_ref().context("run this on a host of the shop, or give its --config FILE")?;
    let config = Config::load(file)?;
    ensure!(!config.backup.is_copy, "this is a copy of a shop, which no host can join");
    let issuer = config.tls.issuer.as_ref().with_context(|| missing_step(&config))?;
    let pin = tls::pin(issuer, &config.tls).map_err(anyhow::Error::msg)?;

    let node = local_client(&config)?;
    let status =
        node.get(STATUS).await.context("this host's node must run with its present file: start or restart it")?;
    let status: ClusterStatus = typed(&status.body)?;

    let secret = random_hex(SECRET_BYTES)?;
    let hash = invitation_hash(&secret, &status.lineage.0, &|key| config.values.revealed(key).to_owned());
    let body = json!({"hash": format!("{hash:032x}"), "valid_s": args.valid_minutes * 60});
    let recorded = node.send(Method::POST, "/api/v2/cluster/invitations", None, Some(&body)).await?;
    ensure!(recorded.body["code"] != "UPGRADING", "finish the upgrade first, with `agora upgrade --finish`");
    let recorded = recorded.success()?;

    let token = JoinToken { address: local_address(&config)?, secret, pin };
    let trial = async { InvitingNode::connect(&token, "").await?.send(JoinStep::Check).await };
    trial.await.map_err(|error| anyhow!("the node runs with other keys or another program: restart it ({error})"))?;

    let own = publish_address(&config, &node, &status, args.address.as_deref()).await?;
    peer_mark::set_by_command(file);

    let token = JoinToken { address: own.http.clone(), ..token }.text();
    let text = if args.json {
        format!("{}\n", json!({"token": token, "expires_at": recorded.body["expires_at"]}))
    } else {
        instructions(&config, &own, &token, args.valid_minutes)
    };
    print(&text).map(drop)
}

fn missing_step(config: &Config) -> &'static str {
    if tls::can_prepare(config) {
        "other hosts cannot reach this shop yet: stop it, and start it with `sudo agora service install` or \
         `agora run --domain NAME`"
    } else if config.tls.peer.is_some() {
        "this node lacks the key of its CA: copy the ca.key of `agora init --tls` to this host, name it as \
         tls.ca_key, and restart the node"
    } else {
        "these nodes have no CA, so the keys cannot travel safely: use `agora cluster add`, or give them \
         tls.ca_key (deploy/docs/nodes.md#clusters-of-agora-init)"
    }
}

/// Gives this member addresses that other hosts reach, and returns them.
async fn publish_address(
    config: &Config,
    node: &Client,
    status: &ClusterStatus,
    given: Option<&str>,
) -> anyhow::Result<MemberConfig> {
    let id = config.node_id;
    let member = status.member(id).context("this node is no member yet: run the command on another host")?;
    let known = MemberConfig { id, peer: member.peer.parse()?, http: member.http.parse()? };

    let host = match given {
        Some(host) => host.to_owned(),
        None if is_loopback(&member.peer) && config.peer_listen.is_wildcard() => {
            routes::main_address().context("this host has no route to others: give --address HOST")?.to_string()
        }
        None => return Ok(known),
    };
    let peer = Address::of_host(&host, known.peer.port())?;
    let http = Address::of_host(&host, known.http.port())?;
    check_listener("peer.listen", &config.peer_listen, &peer)?;
    check_listener("http.listen", &config.http.listen, &http)?;

    let body = json!({"peer": peer.to_string(), "http": http.to_string()});
    let answer = node.send(Method::PUT, &format!("/api/v2/cluster/members/{id}/address"), None, Some(&body)).await?;
    let corrected: MemberAddress = typed(&answer.success()?.body)?;
    ensure!(corrected.replicated, "the other nodes do not reach this one at {peer}: see `agora cluster status`");
    Ok(MemberConfig { id, peer, http })
}

fn check_listener(key: &str, listen: &Address, wanted: &Address) -> anyhow::Result<()> {
    let lacks_ipv6 = wanted.host().contains(':') && !listen.host().contains(':');
    let is_only_local = is_loopback(&listen.to_string()) && !is_loopback(&wanted.to_string());
    ensure!(
        !lacks_ipv6 && !is_only_local,
        "{key} is {listen}, so nothing reaches {wanted}: set it to \"[::]:{}\", and restart the node",
        listen.port()
    );
    Ok(())
}

fn instructions(config: &Config, own: &MemberConfig, token: &str, valid_minutes: u32) -> String {
    let next = &config.next_keys;
    let is_changing_keys = next.shop.is_some() || next.admin.is_some() || next.peer.is_some();
    let of_keys =
        "a change of keys is in progress: the new host gets both keys, so finish the change in its file too\n";

    format!(
        "on the next host, install Agora {} and run:\n\n  sudo agora join {token}\n\n\
         the line works once, for {}; keep it secret, because it gives all keys of the shop\n\
         that host must reach this one at {}; for another address, repeat this command with --address HOST\n\
         firewalls must allow TCP ports {} and {} between all hosts of the shop\n{}{}",
        env!("CARGO_PKG_VERSION"),
        counted(valid_minutes.into(), "minute"),
        own.http.host(),
        own.http.port(),
        own.peer.port(),
        backup_advice(config),
        if is_changing_keys { of_keys } else { "" },
    )
}
