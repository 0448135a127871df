//! The steps that `agora restore` shares with `agora backup restore`.

use std::{fs, thread};

use agora_api::responses::RestorePlan;
use agora_backup::{BackupSource, Revocations};
use anyhow::{Context, anyhow};

use crate::{
    cli::{RestoreArgs, RestoreFileArgs},
    config::Config,
    recovery::{
        backup_texts::plan_text,
        restore::{self, say},
        revocations,
    },
    setup::home::Home,
};

pub struct PlannedRestore {
    pub args: RestoreArgs,
    pub source: BackupSource,
    pub revocations: Revocations,
}

impl PlannedRestore {
    /// Prints the point and what comes after it.
    pub fn announce(args: &RestoreFileArgs, config: &Config) -> anyhow::Result<Self> {
        let args = RestoreArgs {
            backup: args.from.clone(),
            to: Some(args.to.clone()),
            config: config.path.clone(),
            exceptions: args.exceptions.clone(),
            ..RestoreArgs::default()
        };
        let source = restore::source(&args, config)?;
        let revocations = revocations::chosen(&args, config, source.header())?;

        say(&plan_text(&RestorePlan::of(source.point().context("the backup has no archive")?)?));
        say(&revocations::preview_text(&revocations));
        Ok(Self { args, source, revocations })
    }
}

/// Runs work as the owner of the service's data, so that even a failure leaves no file of root there.
pub fn as_owner(home: &Home, config: &Config, work: impl FnOnce() -> anyhow::Result<()> + Send) -> anyhow::Result<()> {
    let Some(dir) = fs::metadata(&config.data_dir).ok().filter(|_| home.is_service()) else { return work() };

    let unprivileged = || change_user(&dir).and_then(|()| work());
    thread::scope(|scope| scope.spawn(unprivileged).join()).map_err(|_| anyhow!("the restore has panicked"))?
}

/// Each thread has its own user, and passes it on to the threads that it starts.
#[cfg(target_os = "linux")]
fn change_user(owned: &fs::Metadata) -> anyhow::Result<()> {
    use std::os::unix::fs::MetadataExt;

    use rustix::thread::{Gid, Uid, set_thread_gid, set_thread_groups, set_thread_uid};

    set_thread_groups(&[])?;
    set_thread_gid(Gid::from_raw(owned.gid()))?;
    Ok(set_thread_uid(Uid::from_raw(owned.uid()))?)
}

#[cfg(not(target_os = "linux"))]
fn change_user(_: &fs::Metadata) -> anyhow::Result<()> {
    Err(anyhow!("the service needs Linux: give --dir"))
}
