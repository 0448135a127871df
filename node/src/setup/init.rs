//! `agora init`: configuration files for a new cluster, with new secrets.
//!
//! Every secret is drawn from the operating system here and nowhere else. The files of all nodes
//! contain the same secrets, and only their owner can read them. An existing file is never
//! overwritten: it may hold the only copy of a running cluster's secrets.

use std::{
    fs::{self, OpenOptions},
    io::Write,
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, bail, ensure};

use crate::{
    cli::InitArgs,
    config::{
        Address, MemberConfig,
        keys::{MEMBERS_MAX, Setting},
        operation::PRODUCTION,
        write::Draft,
    },
    terminal::output,
    tls::Authority,
};

/// File with the key of the CA, which belongs to no node.
const CA_KEY: &str = "ca.key";
/// File with the certificate of the CA.
const CA: &str = "ca.crt";

/// The secrets and the lineage that all nodes of a cluster share.
pub struct Secrets {
    /// Bearer key of the shop, `sk_live_…`.
    pub shop_key: String,
    /// Bearer key of cluster administration, `sk_admin_…`.
    pub admin_key: String,
    /// Secret of the connections between nodes, as 64 hex digits.
    pub peer_secret: String,
    /// Identity of the cluster's history, as 32 hex digits. It is not secret, but must be drawn
    /// only once.
    pub lineage: String,
}

impl Secrets {
    /// Draws 256 random bits for each secret, and 128 for the lineage.
    pub fn fresh() -> anyhow::Result<Secrets> {
        Ok(Secrets {
            shop_key: format!("sk_live_{}", random_hex(32)?),
            admin_key: format!("sk_admin_{}", random_hex(32)?),
            peer_secret: random_hex(32)?,
            lineage: random_hex(16)?,
        })
    }
}

/// The first owner of a shop, with the password that is shown once.
pub struct Owner {
    pub email: String,
    pub password: String,
    password_hash: String,
}

impl Owner {
    /// Draws a password.
    pub fn fresh(email: &str) -> anyhow::Result<Owner> {
        let (mut secret, mut salt) = ([0; 32], [0; 16]);
        draw(&mut secret)?;
        draw(&mut salt)?;
        let password = agora_api::readable_password(&secret);
        let password_hash = agora_api::hash_password(&password, &salt).map_err(anyhow::Error::msg)?;
        Ok(Owner { email: email.to_owned(), password, password_hash })
    }

    /// Returns the settings that let the owner sign in.
    pub fn settings(&self) -> [Setting; 2] {
        [("owner", "email", self.email.as_str().into()), ("owner", "password_hash", self.password_hash.as_str().into())]
    }
}

/// Names, addresses and settings for the nodes of a new cluster.
#[derive(Clone, Debug)]
pub struct Plan {
    pub cluster: String,
    /// Number of nodes.
    pub nodes: u16,
    /// One host per node. If empty, all nodes are on 127.0.0.1, with consecutive ports.
    pub hosts: Vec<String>,
    /// HTTP port. Nodes on one host use this port and the following ones.
    pub http_port: u16,
    /// Port for connections between nodes. Nodes on one host use this port and the following ones.
    pub peer_port: u16,
    /// Data directory of every node. `None` means `data/n<id>` next to the file.
    pub data_dir: Option<String>,
    /// Comment at the top of the files.
    pub header: String,
    /// Settings that differ from their default: section, key and value.
    pub changed: Vec<Setting>,
}

impl Plan {
    /// A plan for `nodes` nodes on this machine.
    pub fn new(nodes: u16) -> Plan {
        Plan {
            cluster: "agora".to_owned(),
            nodes,
            hosts: Vec::new(),
            http_port: 8081,
            peer_port: 7401,
            data_dir: None,
            header: "Configuration of one Agora node, written by `agora init`. It holds secrets: keep it readable by the service alone."
                .to_owned(),
            changed: Vec::new(),
        }
    }

    /// Returns the configuration files, one per node.
    pub fn drafts(&self, secrets: &Secrets) -> anyhow::Result<Vec<Draft>> {
        let members = self.members()?;
        let draft = |member: &MemberConfig| -> anyhow::Result<Draft> {
            let host = if self.hosts.is_empty() { "127.0.0.1" } else { "0.0.0.0" };
            Ok(Draft {
                header: self.header.clone(),
                node_id: member.id,
                data_dir: self.data_dir.clone().unwrap_or_else(|| format!("data/n{}", member.id)),
                cluster: self.cluster.clone(),
                lineage: secrets.lineage.clone(),
                members: members.clone(),
                http_listen: Address::new(host, member.http.port())?,
                peer_listen: Address::new(host, member.peer.port())?,
                shop_key: secrets.shop_key.clone(),
                admin_key: secrets.admin_key.clone(),
                peer_secret: secrets.peer_secret.clone(),
                changed: self.changed.clone(),
            })
        };
        members.iter().map(draft).collect()
    }

    fn members(&self) -> anyhow::Result<Vec<MemberConfig>> {
        ensure!((1..=MEMBERS_MAX).contains(&usize::from(self.nodes)), "{} nodes: give 1 to {MEMBERS_MAX}", self.nodes);
        if !self.hosts.is_empty() && self.hosts.len() != usize::from(self.nodes) {
            bail!("{} hosts for {} nodes: name one host for each node", self.hosts.len(), self.nodes);
        }
        (0..self.nodes).map(|at| self.member(at)).collect()
    }

    fn member(&self, at: u16) -> anyhow::Result<MemberConfig> {
        let (host, step) = match self.hosts.get(usize::from(at)) {
            Some(host) => (host.as_str(), 0),
            None => ("127.0.0.1", at),
        };
        let address = |port: u16| -> anyhow::Result<Address> {
            let port = port.checked_add(step).with_context(|| format!("port {port} + {step} is above 65535"))?;
            Address::new(host, port).with_context(|| format!("{host}:{port}"))
        };
        Ok(MemberConfig { id: u64::from(at) + 1, peer: address(self.peer_port)?, http: address(self.http_port)? })
    }
}

fn draw(bytes: &mut [u8]) -> anyhow::Result<()> {
    getrandom::fill(bytes).map_err(|error| anyhow::anyhow!("the operating system returned no random bytes: {error}"))
}

/// Returns random bytes as hex digits, two per byte.
pub fn random_hex(bytes: usize) -> anyhow::Result<String> {
    let mut raw = vec![0_u8; bytes];
    draw(&mut raw)?;
    Ok(raw.iter().map(|byte| format!("{byte:02x}")).collect())
}

/// Draws the key that encrypts backups.
pub fn backup_key() -> anyhow::Result<Setting> {
    Ok(("backup", "key", random_hex(32)?.into()))
}

/// Returns the settings for scheduled backups next to the files of nodes on one machine.
pub fn local_backups() -> anyhow::Result<[Setting; 3]> {
    Ok([backup_key()?, ("backup", "store", "directory".into()), ("backup", "dir", "backups".into())])
}

/// Writes one file per node into `dir`, or none if one of them exists. Returns their paths, in the
/// order of the nodes.
pub fn write_files(dir: &Path, drafts: &[Draft]) -> anyhow::Result<Vec<PathBuf>> {
    write_with(dir, drafts, Vec::new())
}

/// Writes more files as well, if none of all exists.
fn write_with(dir: &Path, drafts: &[Draft], more: Vec<(PathBuf, String)>) -> anyhow::Result<Vec<PathBuf>> {
    fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display()))?;
    let paths: Vec<PathBuf> = drafts.iter().map(|draft| dir.join(format!("n{}.toml", draft.node_id))).collect();
    let mut files: Vec<_> = paths.iter().cloned().zip(drafts.iter().map(Draft::render)).collect();
    files.extend(more);
    write_new(&files)?;
    Ok(paths)
}

/// Writes files that only their owner can read, or none if one of them exists.
pub fn write_new(files: &[(PathBuf, String)]) -> anyhow::Result<()> {
    if let Some((path, _)) = files.iter().find(|(path, _)| path.exists()) {
        bail!(
            "{} exists and is not overwritten: it may hold the secrets of a running cluster; choose another place",
            path.display()
        );
    }
    for (path, text) in files {
        let mut file = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(path)
            .with_context(|| format!("cannot create {}", path.display()))?;
        file.write_all(text.as_bytes())
            .and_then(|()| file.sync_all())
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}

/// Makes a CA and a certificate for each node, and sets the section `[tls]` of each draft. Returns
/// the files, to be written next to the configurations.
fn add_tls(dir: &Path, drafts: &mut [Draft], names: &[String]) -> anyhow::Result<Vec<(PathBuf, String)>> {
    let authority = Authority::new()?;
    let mut files = vec![(dir.join(CA), authority.certificate()?), (dir.join(CA_KEY), authority.key())];
    for draft in drafts {
        let id = draft.node_id;
        let own = draft.members.iter().find(|member| member.id == id).context("a draft has its node as a member")?;
        let issued = authority.issue(&[&[own.http.host().to_owned()], names].concat())?;
        let (certificate, key) = (format!("n{id}.crt"), format!("n{id}.key"));
        for (name, value) in [
            ("http_certificate", &*certificate),
            ("http_key", &*key),
            ("ca", CA),
            ("peer_certificate", &*certificate),
            ("peer_key", &*key),
        ] {
            draft.changed.push(("tls", name, value.into()));
        }
        files.extend([(dir.join(certificate), issued.certificate), (dir.join(key), issued.key)]);
    }
    Ok(files)
}

/// Writes the configuration files and prints how to start the nodes.
pub fn run(args: &InitArgs) -> anyhow::Result<()> {
    let mut plan = Plan::new(args.nodes.unwrap_or(if args.hosts.is_empty() { 3 } else { args.hosts.len() as u16 }));
    plan.cluster.clone_from(&args.cluster);
    plan.hosts.clone_from(&args.hosts);
    plan.http_port = args.http_port;
    plan.peer_port = args.peer_port;
    plan.data_dir = args.data_dir.clone().or_else(|| (!args.hosts.is_empty()).then(|| "/var/lib/agora".to_owned()));
    let owner = Owner::fresh(&args.owner)?;
    plan.changed.extend(owner.settings());
    plan.changed.push(backup_key()?);
    if let Some(profile) = args.profile.as_deref() {
        ensure!(profile != PRODUCTION || args.tls || args.hosts.is_empty(), "in production, nodes need TLS: add --tls");
        plan.changed.push(("node", "profile", profile.into()));
    }
    let mut drafts = plan.drafts(&Secrets::fresh()?)?;
    let certificates = if args.tls { add_tls(&args.dir, &mut drafts, &args.names)? } else { Vec::new() };
    // Each file is validated before it is written, so that its node can start.
    for draft in &drafts {
        crate::config::Config::parse(&args.dir, &draft.render(), &|_| None)?;
    }
    let paths = write_with(&args.dir, &drafts, certificates)?;
    let text = if args.json {
        let files: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
        format!(
            "{}\n",
            serde_json::json!({
                "cluster": plan.cluster,
                "files": files,
                "owner": { "email": owner.email, "password": owner.password },
            })
        )
    } else {
        next_steps(&paths, &drafts, args, &owner)
    };
    output::print(&text)?;
    Ok(())
}

/// Returns the names of the written files, and how to start the nodes.
fn next_steps(paths: &[PathBuf], drafts: &[Draft], args: &InitArgs, owner: &Owner) -> String {
    use std::fmt::Write as _;
    let is_one_machine = args.hosts.is_empty();
    let mut out = format!("wrote {} configuration files with new secrets, readable only by you:\n", paths.len());
    for (path, draft) in paths.iter().zip(drafts) {
        let member = &draft.members[draft.node_id as usize - 1];
        let _ =
            writeln!(out, "  {}   node {}, http {}, peers {}", path.display(), draft.node_id, member.http, member.peer);
    }
    if args.tls {
        let _ = writeln!(
            out,
            "\nand certificates: n1.crt, n1.key and {CA} belong next to the configuration of node 1, and so on\n\
             keep {} where you keep passwords, and on no node: it signs certificates for new nodes",
            args.dir.join(CA_KEY).display()
        );
    }
    out.push_str(
        "\ncopy backup.key from a file to where you keep passwords: no backup can be restored without it\n\
         set backup.store in all files, so that the cluster backs itself up\n",
    );
    let _ = writeln!(out, "\nstart each node{}:", if is_one_machine { "" } else { " on its host" });
    for path in paths {
        let _ = writeln!(out, "  agora start --config {}", path.display());
    }
    if !is_one_machine {
        out.push_str(
            "with a package, install its file there as /etc/agora/node.toml for the user agora, and instead run:\n  \
             systemctl enable --now agora\n",
        );
    }
    let _ = writeln!(out, "then check the cluster:\n  agora cluster status --config {}", paths[0].display());
    let scheme = if args.tls { "https" } else { "http" };
    let console = drafts[0].members.first().map(|member| format!("{scheme}://{}/console/", member.http));
    let _ = writeln!(out, "\nand sign in to the console:\n  address   {}", console.unwrap_or_default());
    let _ = writeln!(out, "  e-mail    {}\n  password  {}   (shown only now)", owner.email, owner.password);
    out
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::config::Config;

    #[test]
    fn what_is_written_is_accepted_private_and_never_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let plan = Plan::new(3);
        let drafts = plan.drafts(&Secrets::fresh().unwrap()).unwrap();
        let paths = write_files(dir.path(), &drafts).unwrap();
        let configs: Vec<Config> = paths
            .iter()
            .map(|path| Config::parse(path, &fs::read_to_string(path).unwrap(), &|_| None).unwrap())
            .collect();
        assert_eq!(fs::metadata(&paths[0]).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(configs[2].http.listen.to_string(), "127.0.0.1:8083");
        assert_eq!(configs[1].data_dir, dir.path().join("data/n2"));
        for config in &configs {
            assert_eq!((config.lineage, &config.peer_secret), (configs[0].lineage, &configs[0].peer_secret));
            assert_eq!(config.members, configs[0].members);
        }
        let before = fs::read_to_string(&paths[0]).unwrap();
        let error = write_files(dir.path(), &plan.drafts(&Secrets::fresh().unwrap()).unwrap()).unwrap_err();
        assert!(error.to_string().contains("is not overwritten"), "{error}");
        assert_eq!(fs::read_to_string(&paths[0]).unwrap(), before);
    }

    #[test]
    fn two_draws_share_nothing() {
        let (a, b) = (Secrets::fresh().unwrap(), Secrets::fresh().unwrap());
        assert!(a.shop_key.starts_with("sk_live_") && a.shop_key != b.shop_key);
        assert!(a.admin_key != b.admin_key && a.peer_secret != b.peer_secret && a.lineage != b.lineage);
    }

    #[test]
    fn hosts_share_ports_and_listen_everywhere() {
        let mut plan = Plan::new(2);
        plan.hosts = vec!["a.example".to_owned(), "10.0.0.2".to_owned()];
        let drafts = plan.drafts(&Secrets::fresh().unwrap()).unwrap();
        assert_eq!(drafts[1].members[1].peer.to_string(), "10.0.0.2:7401");
        assert_eq!(drafts[1].http_listen.to_string(), "0.0.0.0:8081");
        plan.hosts.pop();
        assert_eq!(
            plan.drafts(&Secrets::fresh().unwrap()).err().unwrap().to_string(),
            "1 hosts for 2 nodes: name one host for each node"
        );
    }
}
