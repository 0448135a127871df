//! Moves the shop of a folder to the service.
//!
//! Invariant: at most one of the two can start. The data is always copied, so another file system makes
//! no difference. Replacing `shop.toml` with a note decides the move. Until then, the copy has no
//! configuration, and a repetition discards it, because the folder may have sold since.

use std::{
    fs::{self, File},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

use super::{
    home::{Home, SERVICE_BACKUPS, TAKEOVER_FILE, TERMINAL_LOG_LEVEL},
    host_change::{HostChange, lock_stopped},
    systemd::execute,
};
use crate::{
    cli::HostArgs,
    config::{Config, moved, private_file, shared, write::with_keys},
    running::{fence, peer_mark},
    terminal::{output::print, stderr},
    tls,
};

const SERVICE: Home = Home::Service;
/// Maximum number of folders in the path of a copy.
const DEPTH_MAX: usize = 24;
/// The folders that the unit hides from the service.
const HIDDEN: [&str; 5] = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"];
/// The keys that name files or folders which the node only reads.
const READ_PATHS: [&str; 7] = [
    "tls.http_certificate",
    "tls.http_key",
    "tls.ca",
    "tls.peer_certificate",
    "tls.peer_key",
    "outbound.ca_file",
    "papers.font_dir",
];

/// The content of [`TAKEOVER_FILE`]: the folder's configuration and data.
#[derive(Serialize, Deserialize)]
pub struct Takeover {
    pub file: PathBuf,
    data_dir: PathBuf,
}

impl Takeover {
    pub fn interrupted() -> anyhow::Result<Option<Self>> {
        let Ok(text) = fs::read_to_string(TAKEOVER_FILE) else { return Ok(None) };
        serde_json::from_str(&text).with_context(|| format!("{TAKEOVER_FILE} is damaged"))
    }

    pub fn is_decided(&self) -> bool {
        moved::has_moved(&self.file) || SERVICE.config().exists()
    }

    /// `file` is absolute. The service's data directory is empty, or has an undecided copy of this shop.
    pub fn run(file: &Path, args: &HostArgs) -> anyhow::Result<()> {
        let config = Config::load(file)?;
        let _lock = lock_stopped(&config.data_dir)?;
        fence::check(&config)?;
        ensure!(
            peer_mark::has_data(&config.data_dir).unwrap_or(false),
            "{} has no data: mount its disk, or start the shop once with `agora run`",
            config.data_dir.display()
        );
        let text = fs::read_to_string(file)?;
        let change = HostChange::check(args, &config, &text, false)?;

        SERVICE.create()?;
        let takeover = Self { file: file.to_owned(), data_dir: config.data_dir.clone() };
        private_file::replace(Path::new(TAKEOVER_FILE), &serde_json::to_string(&takeover)?)?;
        discard_copy()?;
        print(&format!("copying the shop of {} …\n", file.display()))?;
        if let Err(error) = copy_shop(&config, &text, &change) {
            discard_copy()?;
            fs::remove_file(TAKEOVER_FILE)?;
            return Err(error.context("the shop stays in its folder"));
        }

        private_file::replace(file, &moved::note_in_place_of(&text))?;
        takeover.finish()
    }

    pub fn finish(&self) -> anyhow::Result<()> {
        if !SERVICE.config().exists() {
            // A saved copy of the configuration must not start the old data either.
            fence::set_on(&self.data_dir).with_context(|| format!("cannot write to {}", self.data_dir.display()))?;
            SERVICE.publish_draft()?;
        }

        // It can have the only key of the backups that is not on the data's disk.
        let former = shared::former_file(&SERVICE.draft());
        if former.exists() {
            fs::rename(former, shared::former_file(&SERVICE.config()))?;
        }
        fs::remove_file(TAKEOVER_FILE)?;

        let folder = self.file.with_file_name("");
        print(&format!(
            "the old copy in {} can no longer start: delete it after you have saved a recovery file\n",
            folder.display()
        ))?;
        Ok(())
    }
}

/// Returns the entries of the service's data directory, without that of an empty disk.
pub fn service_data() -> Vec<PathBuf> {
    let entries = fs::read_dir(SERVICE.data_dir()).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|path| !path.ends_with("lost+found")).collect()
}

fn discard_copy() -> anyhow::Result<()> {
    let drafts = [SERVICE.draft(), shared::former_file(&SERVICE.draft())];
    for path in drafts.into_iter().filter(|draft| draft.exists()).chain(service_data()) {
        let removed = if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        removed.with_context(|| format!("cannot delete {}", path.display()))?;
    }
    Ok(())
}

fn copy_shop(config: &Config, text: &str, change: &HostChange) -> anyhow::Result<()> {
    copy(&config.data_dir, &SERVICE.data_dir())?;
    let authority = config.path.with_file_name(tls::CA_FILE);
    if authority.exists() {
        copy(&authority, &SERVICE.folder().join(tls::CA_FILE))?;
    }

    let mut keys = copy_named_files(config, text)?;
    keys.push(("node.data_dir".to_owned(), SERVICE.data_dir_setting().into()));

    let draft = SERVICE.draft();
    let keys = Vec::from_iter(keys.iter().map(|(key, value)| (key.as_str(), Some(value.clone()))));
    private_file::replace(&draft, &with_keys(text, &keys)?)?;
    change.apply_to_draft(&draft)?;
    if Config::load(&draft)?.log_level == TERMINAL_LOG_LEVEL {
        shared::change(&draft, &[("log.level".to_owned(), None)].into())?;
    }
    tls::prepare(&draft)?;

    execute(Command::new("sync").arg("-f").args([SERVICE.folder(), &SERVICE.data_dir()])).map(drop)
}

/// Copies what the service could not use in its place. Returns the keys with the new paths.
fn copy_named_files(config: &Config, text: &str) -> anyhow::Result<Vec<(String, toml::Value)>> {
    let table: toml::Table = text.parse()?;
    let mut changed = Vec::new();
    for (section, values) in &table {
        for (name, value) in values.as_table().into_iter().flatten() {
            let key = format!("{section}.{name}");
            let secret_file = value.get("file");
            let Some(path) = secret_file.unwrap_or(value).as_str().filter(|path| !path.is_empty()) else { continue };

            let target = match key.as_str() {
                "backup.dir" => SERVICE_BACKUPS.into(),
                "tls.ca_key" => SERVICE.folder().join(tls::CA_KEY_FILE),
                "log.dir" => "/var/log/agora".into(),
                key if secret_file.is_some() || READ_PATHS.contains(&key) => SERVICE.folder().join(key),
                _ => continue,
            };
            let place = relocate(&config.path, path, target)?.display().to_string();
            let as_secret = |_| toml::Table::from_iter([("file".to_owned(), place.as_str().into())]).into();
            changed.push((key, secret_file.map_or_else(|| place.as_str().into(), as_secret)));
        }
    }
    Ok(changed)
}

/// Returns the place from which the service uses what `file` names as `path`.
fn relocate(file: &Path, path: &str, target: PathBuf) -> anyhow::Result<PathBuf> {
    let folder = file.with_file_name("");
    let source = folder.join(path);
    let real = fs::canonicalize(&source).unwrap_or_else(|_| source.clone());
    let is_out_of_reach = |path: &Path| path.starts_with(&folder) || HIDDEN.iter().any(|dir| path.starts_with(dir));

    if !is_out_of_reach(&real) {
        stderr::say(&format!(
            "warning: {} stays where it is: let the user agora use it; for writing, add it to ReadWritePaths with \
             `systemctl edit agora`",
            real.display()
        ));
        return Ok(if is_out_of_reach(&source) { real } else { source });
    }

    if source.exists() {
        copy(&source, &target)?;
    }
    Ok(target)
}

/// Copies a file or a folder with the times of its files, and follows links. A child process could
/// outlive this one, and write into the next attempt.
fn copy(source: &Path, target: &Path) -> anyhow::Result<()> {
    let failed = || format!("cannot copy {} to {}", source.display(), target.display());
    ensure!(target.components().count() <= DEPTH_MAX, "{}: a link leads in a circle", failed());

    let metadata = fs::metadata(source).with_context(failed)?;
    let link_owner = fs::symlink_metadata(source)?.uid();
    ensure!([0, metadata.uid()].contains(&link_owner), "{}: it is a link to a file of another user", failed());

    if !metadata.is_dir() {
        fs::copy(source, target).with_context(failed)?;
        return Ok(File::open(target)?.set_modified(metadata.modified()?)?);
    }

    fs::create_dir_all(target).with_context(failed)?;
    for entry in fs::read_dir(source).with_context(failed)? {
        let name = entry?.file_name();
        copy(&source.join(&name), &target.join(&name))?;
    }
    Ok(())
}
