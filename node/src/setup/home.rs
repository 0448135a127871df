//! The place of this host's node: that of the service, or a folder as for `agora run`.

use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::Context;
use rustix::process::geteuid;

use super::systemd;
use crate::{
    cli::StartArgs,
    config::{
        Config, SERVICE_DATA, SERVICE_FOLDER,
        keys::{self, Setting},
    },
    running::peer_mark::has_data,
    tls::CA_KEY_FILE,
};

/// The value of `http.public` for a shop with a domain.
pub const PUBLIC_PORTS: &str = "http://*:80 https://*:443";
/// The value of `log.level` that keeps a terminal quiet.
pub const TERMINAL_LOG_LEVEL: &str = "warn,openraft=error";
pub const SERVICE_BACKUPS: &str = "/var/lib/agora/backups";
/// Exists while the service takes over the shop of a folder, and names that shop.
pub const TAKEOVER_FILE: &str = "/etc/agora/takeover.json";

#[derive(Clone, Debug)]
pub enum Home {
    Service,
    Folder(PathBuf),
}

impl Home {
    /// Refuses a forgotten `sudo`, which would leave the shop's keys or data in the working directory.
    pub fn choose(dir: Option<&Path>) -> anyhow::Result<Self> {
        if dir.is_some() || !systemd::is_present() {
            return Ok(Self::Folder(dir.unwrap_or(Path::new("agora-shop")).to_owned()));
        }

        anyhow::ensure!(geteuid().is_root(), "repeat the command with sudo, or give --dir to run the shop in a folder");
        Ok(Self::Service)
    }

    pub fn is_service(&self) -> bool {
        matches!(self, Self::Service)
    }

    /// Returns the folder of the configuration.
    pub fn folder(&self) -> &Path {
        match self {
            Self::Service => Path::new(SERVICE_FOLDER),
            Self::Folder(dir) => dir,
        }
    }

    pub fn config(&self) -> PathBuf {
        self.folder().join(if self.is_service() { "node.toml" } else { "shop.toml" })
    }

    /// Returns the file in which a configuration is completed before [`Self::publish_draft`].
    pub fn draft(&self) -> PathBuf {
        self.config().with_extension("draft")
    }

    pub fn publish_draft(&self) -> anyhow::Result<()> {
        fs::rename(self.draft(), self.config()).with_context(|| format!("cannot write {}", self.config().display()))?;
        Ok(fs::File::open(self.folder())?.sync_all()?)
    }

    pub fn has_shop(&self) -> bool {
        self.config().exists() || self.is_service() && Path::new(TAKEOVER_FILE).exists()
    }

    /// Returns `node.data_dir` for a new file.
    pub fn data_dir_setting(&self) -> &'static str {
        if self.is_service() { SERVICE_DATA } else { "data" }
    }

    pub fn data_dir(&self) -> PathBuf {
        self.folder().join(self.data_dir_setting())
    }

    /// Returns `node.data_dir` for data that is here without its file. In a folder, `agora run` has made a subfolder.
    pub fn found_data_setting(&self) -> Option<&'static str> {
        let settings = [Some(self.data_dir_setting()), (!self.is_service()).then_some("data/n1")];
        settings.into_iter().flatten().find(|setting| has_data(&self.folder().join(setting)).unwrap_or(false))
    }

    /// Returns the other keys of a new file that depend on the place.
    pub fn settings(&self) -> Vec<Setting> {
        match self {
            Self::Service => vec![("backup", "dir", SERVICE_BACKUPS.into())],
            Self::Folder(_) => vec![
                ("backup", "dir", "backups".into()),
                ("log", "format", "text".into()),
                ("log", "level", TERMINAL_LOG_LEVEL.into()),
            ],
        }
    }

    /// Creates the folders, and for the service its user and unit. It can be repeated.
    pub fn create(&self) -> anyhow::Result<()> {
        match self {
            Self::Service => systemd::install(),
            Self::Folder(dir) => fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display())),
        }
    }

    pub fn stop(&self) -> anyhow::Result<()> {
        if self.is_service() { systemd::stop() } else { Ok(()) }
    }

    /// Starts the service and waits until it listens. For a folder, returns how the caller runs the node.
    pub fn start(&self) -> anyhow::Result<Option<StartArgs>> {
        if !self.is_service() {
            return Ok(Some(self.in_foreground()));
        }

        let config = Config::load(&self.config())?;
        if !systemd::is_active() {
            self.give_to_service(&config.data_dir)?;
        }
        systemd::start(&config.http.listen)?;
        Ok(None)
    }

    pub fn in_foreground(&self) -> StartArgs {
        StartArgs { config: self.config(), exit_with_stdin: false, greets: true, origin: None }
    }

    /// Changes the owner only of what commands write. Links within the folders are not followed.
    fn give_to_service(&self, data_dir: &Path) -> anyhow::Result<()> {
        let mut paths = vec![self.config(), self.folder().join(CA_KEY_FILE), fs::canonicalize(self.data_dir())?];
        // A takeover names its copies after their keys.
        paths.extend(keys::all().map(|key| self.folder().join(format!("{}.{}", key.section, key.name))));
        paths.retain(|path| path.exists());

        // The service's user can edit the file, and name any folder there.
        let user: u32 = systemd::execute(Command::new("id").args(["-u", "agora"]))?.parse()?;
        paths.extend(fs::canonicalize(data_dir).ok().filter(|dir| dir.metadata().is_ok_and(|dir| dir.uid() == user)));
        systemd::execute(Command::new("chown").args(["-RPh", "agora:agora"]).args(paths)).map(drop)
    }
}
