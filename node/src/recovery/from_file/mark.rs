//! The file by which a repeated command recognizes its own work. It exists until the shop has started.

use std::{fs, path::PathBuf};

use agora_api::RecoveryFile;

use crate::{
    cli::RestoreFileArgs,
    config::{Config, private_file},
    setup::home::Home,
};

pub struct RestoreMark {
    path: PathBuf,
    command: String,
}

impl RestoreMark {
    pub fn of(args: &RestoreFileArgs, home: &Home, file: &RecoveryFile) -> Self {
        Self { path: home.folder().join("restoring"), command: format!("{} to {}", file.fingerprint(), args.to) }
    }

    fn text(&self, config: &Config) -> String {
        format!("{:032x} from {}\n", config.lineage, self.command)
    }

    pub fn set(&self, config: &Config) -> anyhow::Result<()> {
        private_file::replace(&self.path, &self.text(config))
    }

    pub fn exists(&self) -> bool {
        self.path.exists()
    }

    /// Whether the same command has restored the node of this host.
    pub fn awaits_start(&self, home: &Home) -> bool {
        let Ok(text) = fs::read_to_string(&self.path) else { return false };
        Config::load(&home.config()).is_ok_and(|config| text == self.text(&config))
    }

    pub fn remove(&self) -> std::io::Result<()> {
        fs::remove_file(&self.path)
    }
}
