//! The configuration of a joining node. It is not among its own `cluster.members`, so it never founds a shop.

use std::net::IpAddr;

use agora_api::{invitations::JoinAnswer, responses::MemberView};
use agora_raft::is_loopback;

use super::place::JoinPlace;
use crate::{
    cli::JoinArgs,
    config::{
        Address, MemberConfig,
        keys::{self, MEMBERS_MAX, Setting},
        shared::SharedValues,
        values::is_default,
        write::Draft,
    },
    setup::home::SERVICE_BACKUPS,
    tls::CA_KEY_FILE,
};

const HEADER: &str = "Written by `agora join`. Keep it private: it has the keys of the shop.\n\
                      Never add this node to cluster.members: the nodes in that list may found a shop.";

pub struct JoinerFile<'a> {
    args: &'a JoinArgs,
    place: &'a JoinPlace,
    /// The address from which this host has reached the shop.
    source: IpAddr,
    pub peer: Address,
    pub http: Address,
}

impl<'a> JoinerFile<'a> {
    pub fn new(args: &'a JoinArgs, place: &'a JoinPlace, source: IpAddr, inviter: &MemberView) -> anyhow::Result<Self> {
        let host = args.address.clone().unwrap_or_else(|| source.to_string());
        let address = |given: Option<u16>, section: &str, of_inviter: &str| {
            let usual = place.address(section, "listen").unwrap_or(of_inviter.parse()?);
            Address::of_host(&host, given.unwrap_or(usual.port()))
        };

        let peer = address(args.http_port.map(|port| port + 1), "peer", &inviter.peer)?;
        let http = address(args.http_port, "http", &inviter.http)?;
        anyhow::ensure!(
            source.is_loopback() || !is_loopback(&peer.to_string()),
            "other hosts cannot reach {host}: give another --address, or none"
        );
        Ok(Self { args, place, source, peer, http })
    }

    /// Before the node has an id, the text has a stand-in, and is only good for checks.
    pub fn render(&self, answer: &JoinAnswer, values: &SharedValues) -> anyhow::Result<String> {
        let others = answer.voters.iter().filter(|voter| Some(voter.id) != answer.node_id);
        let members = [&answer.inviter].into_iter().chain(others).take(MEMBERS_MAX);
        let members =
            members.map(|one| Ok(MemberConfig { id: one.id, peer: one.peer.parse()?, http: one.http.parse()? }));
        let members = members.collect::<anyhow::Result<Vec<_>>>()?;
        let unused_id = members.iter().map(|member| member.id + 1).max().unwrap_or(1);

        let value = |key: &str| values.get(key).cloned().unwrap_or_default();
        let draft = Draft {
            header: HEADER.to_owned(),
            node_id: answer.node_id.unwrap_or(unused_id),
            data_dir: self.place.data_dir_setting().to_owned(),
            cluster: answer.cluster.clone(),
            lineage: answer.lineage.clone(),
            members,
            http_listen: self.listener(&self.http)?,
            peer_listen: self.listener(&self.peer)?,
            shop_key: value("keys.shop"),
            admin_key: value("keys.admin"),
            peer_secret: value("keys.peer"),
            changed: self.settings(values.clone()),
        };
        Ok(draft.render_short())
    }

    fn listener(&self, advertised: &Address) -> anyhow::Result<Address> {
        if is_loopback(&advertised.to_string()) {
            return Ok(advertised.clone());
        }

        let is_ipv6 = self.source.is_ipv6() || advertised.host().contains(':');
        Ok(Address::new(if is_ipv6 { "[::]" } else { "0.0.0.0" }, advertised.port())?)
    }

    /// Returns the keys of the host. Of two with one name, the first counts.
    fn settings(&self, mut values: SharedValues) -> Vec<Setting> {
        // A certificate in the inviting host's files does not travel.
        if !values.contains_key("acme.domains") {
            values.remove("http.public");
        }
        if !values.get("backup.dir").is_some_and(|dir| may_be_shared(dir)) {
            values.remove("backup.dir");
        }
        values.extend(self.args.public.clone().map(|public| ("http.public".to_owned(), public)));
        values.insert("http.advertise".to_owned(), self.http.to_string());
        values.insert("tls.ca_key".to_owned(), CA_KEY_FILE.to_owned());

        let given = values.into_iter().filter(|(key, value)| !is_default(key, value));
        let given = given.filter_map(|(key, value)| keys::named(&key).map(|key| (key.section, key.name, value.into())));
        let all = given.chain(self.place.home.settings());
        all.filter(|(section, name, _)| !keys::is_shared(&format!("{section}.{name}"))).collect()
    }
}

/// Whether this `backup.dir` was chosen by an operator, who may have mounted it on all hosts.
pub fn may_be_shared(dir: &str) -> bool {
    dir.starts_with('/') && dir != SERVICE_BACKUPS
}
