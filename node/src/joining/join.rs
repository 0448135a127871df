//! `agora join`: makes this host a member of a running shop.
//!
//! 1. The token and the host are checked. A refusal changes nothing on either side.
//! 2. The host stores a nonce, and takes the token with it. From then on, only this host can use it.
//! 3. If it can run with the shop's settings, it becomes a member. The same nonce gives the same id.
//! 4. It writes its files, the configuration last, and starts. The leader does the rest.
//!
//! Every step can be repeated, so the same command continues after a crash of either side.

use std::thread;

use agora_api::{
    invitations::{JoinAnswer, JoinStep},
    responses::ClusterStatus,
};
use anyhow::{Context, ensure};

use super::{
    inviter::{InvitingNode, reach},
    new_file::JoinerFile,
    place::{JoinPlace, JoinRecord},
    progress::{self, STATUS, local_client},
    token::{JoinToken, SECRET_BYTES},
};
use crate::{
    cli::{JoinArgs, StartArgs},
    config::{Config, private_file, shared},
    operation::{keys, shared_settings::read_input},
    running::ports::BoundPorts,
    setup::{home::Home, host_change::lock_stopped, init::random_hex},
    terminal::{
        output::{print, typed},
        runtime::on_one_thread,
        stderr,
    },
    tls::{self, Authority},
};

/// Returns when the service has joined. For a folder, returns how the caller runs the node.
pub fn run(args: &JoinArgs) -> anyhow::Result<Option<StartArgs>> {
    let given =
        if args.token == "-" { read_input().ok().context("standard input has no token")? } else { args.token.clone() };
    let token = JoinToken::parse(&given)?;
    let place = JoinPlace::read(Home::choose(args.dir.as_deref())?);

    let record = next_record(args, &token, &place)?;
    if !is_installed(args, &token, &place) {
        on_one_thread(enter(args, &token, &place, record))?;
    }

    let config = Config::load(&place.home.config())?;
    let Some(node) = place.home.start()? else {
        return on_one_thread(progress::follow(&config)).map(|()| None);
    };

    print(&format!("Ctrl-C stops this node, and `agora run --dir {}` continues it\n", place.home.folder().display()))?;
    thread::spawn(move || {
        if let Err(error) = on_one_thread(progress::follow(&config)) {
            stderr::say(&format!("agora: {error:#}"));
        }
    });
    Ok(Some(StartArgs { greets: false, ..node }))
}

/// Whether this token has written the present file, with the addresses that are wanted now.
fn is_installed(args: &JoinArgs, token: &JoinToken, place: &JoinPlace) -> bool {
    let Some((record, own)) = place.record.as_ref().zip(place.address("http", "advertise")) else { return false };

    let is_own_file = record.node_id.is_some() && record.node_id == place.node_id();
    let has_host = args.address.as_ref().is_none_or(|host| host == own.host());
    let has_port = args.http_port.is_none_or(|port| port == own.port());
    let has_public = args.public.as_ref().is_none_or(|public| public == place.value("http", "public").unwrap_or(""));
    record.token == token.fingerprint() && is_own_file && has_host && has_port && has_public
}

async fn enter(args: &JoinArgs, token: &JoinToken, place: &JoinPlace, record: JoinRecord) -> anyhow::Result<()> {
    let mut inviter = InvitingNode::connect(token, &record.nonce).await?;
    let shop = inviter.send(JoinStep::Check).await?;
    check_former_node(args, token, place, &shop).await?;
    reach(&shop.inviter.peer).await?;

    let file = JoinerFile::new(args, place, inviter.local.ip(), &shop.inviter)?;
    let is_taken = [&shop.inviter]
        .into_iter()
        .chain(&shop.voters)
        .any(|member| member.peer == file.peer.to_string() && Some(member.id) != place.node_id());
    ensure!(!is_taken, "a node of the shop runs at {}: use another host, or give --http-port", file.peer);
    inviter.request.peer = file.peer.to_string();
    inviter.request.http = file.http.to_string();
    inviter.request.is_reader = args.reader;

    let lock_failure = lock_stopped(&place.data_dir()).err();
    let is_running = lock_failure.is_some();
    if let Some(error) = lock_failure.filter(|_| !place.home.is_service()) {
        return Err(error);
    }
    let _alone = place.lock()?;
    place.save(&record)?;

    let taken = inviter.send(JoinStep::Take).await?;
    let values = &taken.secrets.as_ref().context("the shop has sent no keys")?.values;
    let config = Config::parse_with(&place.home.config(), &file.render(&taken, values)?, values)?;

    if is_running {
        print("stopping the former node; until its files are aside, `systemctl start agora` brings it back\n")?;
    }
    place.home.stop()?;
    let _stopped = lock_stopped(&place.data_dir())?;
    let advice = "free the port, or give --http-port or --public, and repeat this command with the same token";
    BoundPorts::try_all(&config).await.context(advice)?;

    install(place, &file, record, &inviter.send(JoinStep::Enrol).await?)
}

/// A new token continues an unfinished attempt, so that it leaves no second member behind.
fn next_record(args: &JoinArgs, token: &JoinToken, place: &JoinPlace) -> anyhow::Result<JoinRecord> {
    let new = JoinRecord {
        nonce: random_hex(SECRET_BYTES)?,
        token: token.fingerprint(),
        is_reader: args.reader,
        replaces: place.node_id(),
        node_id: None,
    };
    let is_continued = |earlier: &JoinRecord| earlier.token == new.token || !args.replace;
    let Some(earlier) = place.record.clone().filter(is_continued) else { return Ok(new) };

    ensure!(
        earlier.node_id.is_none() || earlier.is_reader == args.reader,
        "this host has joined {} --reader: to change that, stop its node, and use a new token and --replace",
        if earlier.is_reader { "with" } else { "without" }
    );
    Ok(JoinRecord { nonce: earlier.nonce, node_id: earlier.node_id, ..new })
}

/// Without `--replace`, only a node of the same shop that has no data may be replaced.
async fn check_former_node(
    args: &JoinArgs,
    token: &JoinToken,
    place: &JoinPlace,
    shop: &JoinAnswer,
) -> anyhow::Result<()> {
    let running = former_status(place).await;
    ensure!(
        running.as_ref().is_none_or(|status| !status.not_ready.is_empty()),
        "this host already has a shop that is running: use another host, or stop it and add --replace"
    );

    let is_repetition = place.record.as_ref().is_some_and(|earlier| {
        earlier.token == token.fingerprint() && [None, earlier.replaces, earlier.node_id].contains(&place.node_id())
    });
    let has_data = running.map_or_else(|| place.has_data(), |status| status.last_log_index > 0);
    ensure!(
        args.replace || !place.has_other_shop(&shop.lineage) && (is_repetition || !has_data),
        "this host already has a shop, in {}: use another host, or add --replace to move it aside",
        place.data_dir().display()
    );
    Ok(())
}

async fn former_status(place: &JoinPlace) -> Option<ClusterStatus> {
    if lock_stopped(&place.data_dir()).is_ok() {
        return None;
    }

    let node = local_client(&Config::load_access(&place.home.config())?).ok()?;
    typed(&node.get(STATUS).await.ok()?.body).ok()
}

fn install(place: &JoinPlace, file: &JoinerFile<'_>, record: JoinRecord, answer: &JoinAnswer) -> anyhow::Result<()> {
    let (secrets, id) = answer.secrets.as_ref().zip(answer.node_id).context("the shop has sent no id")?;
    let draft = place.home.draft();
    private_file::replace(&draft, &file.render(answer, &secrets.values)?)?;

    if record.node_id != Some(id) {
        place.move_aside(&record, &answer.lineage)?;
        place.save(&JoinRecord { node_id: Some(id), ..record })?;
    }

    tls::write_authority(&draft, &Authority::from_key(&secrets.ca_key)?)?;
    shared::store(&draft, &secrets.values)?;
    keys::inherit(&Config::load(&draft)?, secrets.keyring.as_bytes())?;
    place.home.publish_draft()?;

    print(&format!("this host is node {id} of the shop, at {}\n", file.http.host())).map(drop)
}
