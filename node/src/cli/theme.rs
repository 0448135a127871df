//! The options of `agora theme`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::ClusterAccess;

/// `agora theme`.
#[derive(Debug, Subcommand)]
pub enum ThemeCommand {
    /// Write the published theme to an empty folder, or begin a new theme there
    Pull(ThemeArgs),
    /// Send a folder to its theme, or to a copy if that is published, and print a preview link
    Push {
        /// The folder and its theme.
        #[command(flatten)]
        args: ThemeArgs,
        /// Show the theme to all buyers
        #[arg(long)]
        publish: bool,
    },
}

/// The options of `agora theme pull` and `push`.
#[derive(Debug, Args)]
pub struct ThemeArgs {
    /// The folder with the theme's files
    pub folder: PathBuf,
    /// Use this theme, thm_…; a push then replaces its files even if others have changed them
    #[arg(long, value_name = "ID")]
    pub theme: Option<String>,
    /// Shop key, or an API key with settings:read and themes:write [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach the cluster.
    #[command(flatten)]
    pub access: ClusterAccess,
}
