//! The options of `agora config`.

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{Args, Subcommand};

use super::ClusterAccess;
use crate::config::{operation::PROFILES, previous::RELEASES};

#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// List all problems of a configuration file without starting a node; the exit code is then 78
    Check(ConfigCheckArgs),
    /// Show every value and where it comes from, without secrets
    Show {
        /// Show the values in force in the running node, not those of its file
        #[arg(long)]
        running: bool,
        /// Omit the values that equal their default
        #[arg(long)]
        changed: bool,
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Make the node of --config, or each of --endpoints, read its file again
    Reload(ClusterAccess),
    /// Change settings of the whole shop, on all its nodes
    Set {
        /// Such as log.level=debug; KEY=- reads a secret from standard input
        #[arg(value_name = "KEY=VALUE", required = true)]
        settings: Vec<String>,
        #[command(flatten)]
        node: OwnNodeArgs,
    },
    /// Return settings of the whole shop to their defaults
    Unset {
        /// Such as log.level
        #[arg(value_name = "KEY", required = true)]
        keys: Vec<String>,
        #[command(flatten)]
        node: OwnNodeArgs,
    },
    /// Move the shop's settings out of this node's file, so that `set` and the console can change them
    Share(OwnNodeArgs),
}

#[derive(Debug, Args)]
pub struct OwnNodeArgs {
    /// Configuration file of the node on this host [default: see `agora --help`]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl OwnNodeArgs {
    pub fn file(&self) -> anyhow::Result<&Path> {
        self.config.as_deref().context("no node was found: run this on a host of the shop, or give --config FILE")
    }
}

#[derive(Debug, Args)]
pub struct ConfigCheckArgs {
    /// Check for this profile [default: node.profile]
    #[arg(long, value_parser = PROFILES)]
    pub profile: Option<String>,
    /// Let the running node check its host and the shop's data, such as the keys of providers
    #[arg(long)]
    pub running: bool,
    /// Also check that this earlier release can read the file, before a rollback
    #[arg(long, value_parser = RELEASES)]
    pub release: Option<String>,
    #[command(flatten)]
    pub access: ClusterAccess,
}
