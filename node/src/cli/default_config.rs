//! The configuration that a command uses without `--config`.
//!
//! The option is added to the words before they are parsed, so every command treats the default like
//! a given file. Deliberately absent: an order of preference between two shops.

use std::{
    ffi::OsString,
    fs::{self, File},
    io::ErrorKind,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use anyhow::{bail, ensure};
use clap::{ArgMatches, CommandFactory};
use rustix::process::geteuid;

use super::Cli;
use crate::{
    config::{SERVICE_FILE, moved::has_moved},
    terminal::stderr,
};

/// The files of `agora run` and `agora dev`, relative to the working directory.
const IN_FOLDER: [&str; 3] = ["shop.toml", "agora-shop/shop.toml", "agora-data/n1.toml"];
/// Commands that replace data, or add invented data.
const WITHOUT_DEFAULT: [&[&str]; 6] =
    [&["backup", "restore"], &["recover"], &["standby", "promote"], &["import"], &["bench"], &["demo-data"]];

#[derive(PartialEq)]
enum ConfigPurpose {
    ReachNodes,
    OpenData,
}

/// Returns the command line with `--config`, if it lacks that option and has a default.
pub fn add_to(words: Vec<OsString>) -> anyhow::Result<Vec<OsString>> {
    let has_endpoints = std::env::var("AGORA_ENDPOINTS").is_ok_and(|list| !list.trim().is_empty());
    let Some(purpose) = purpose_of_default(&words, has_endpoints) else { return Ok(words) };

    let file = match std::env::var_os("AGORA_CONFIG") {
        Some(named) => (!named.is_empty()).then(|| PathBuf::from(named)),
        None => find(Path::new("."), Path::new(SERVICE_FILE))?,
    };
    let Some(file) = file else { return Ok(words) };

    let is_root_in_service = file == Path::new(SERVICE_FILE) && geteuid().is_root();
    if is_root_in_service && purpose == ConfigPurpose::OpenData {
        bail!("root would leave files that the service cannot open: run the command with `sudo -u agora`");
    }

    if file.is_relative() {
        let other =
            if is_denied(Path::new(SERVICE_FILE)) { "; a shop in /etc/agora needs `sudo -u agora`" } else { "" };
        stderr::say(&format!("note: using {}{other}", file.display()));
    }
    Ok(with_config(words, &file))
}

fn with_config(mut words: Vec<OsString>, file: &Path) -> Vec<OsString> {
    let mut option = OsString::from("--config=");
    option.push(file);

    let end_of_options = words.iter().position(|word| word == "--").unwrap_or(words.len());
    words.insert(end_of_options, option);
    words
}

/// Returns nothing if the command line takes no default. `has_endpoints` is about the environment.
fn purpose_of_default(words: &[OsString], has_endpoints: bool) -> Option<ConfigPurpose> {
    // This fails if the command has no such option, or if it is given already.
    let trial = Cli::command().try_get_matches_from(with_config(words.to_vec(), Path::new(SERVICE_FILE)));
    let mut options = trial.as_ref().ok()?;

    let mut command = Vec::new();
    while let Some((name, inner)) = options.subcommand() {
        command.push(name);
        options = inner;
    }
    if WITHOUT_DEFAULT.iter().any(|one| command.starts_with(one)) || names_its_source(&command, options) {
        return None;
    }

    match command[..] {
        ["start" | "verify"] => Some(ConfigPurpose::OpenData),
        ["audit", _] if options.get_flag("stopped") => Some(ConfigPurpose::OpenData),
        _ => (!has_endpoints).then_some(ConfigPurpose::ReachNodes),
    }
}

/// Whether the options name a cluster or files of backups, which may belong to another shop.
fn names_its_source(command: &[&str], options: &ArgMatches) -> bool {
    let value = |name: &str| options.try_get_raw(name).ok().flatten().and_then(|mut values| values.next());
    let names_backup_file = value("backup").is_some_and(|backup| backup.to_string_lossy().contains('/'));
    let names_backup_folder = command == ["backup", "list"] && value("dir").is_some();
    value("endpoints").is_some() || names_backup_file || names_backup_folder
}

/// Returns the only configuration that exists.
fn find(folder: &Path, installed: &Path) -> anyhow::Result<Option<PathBuf>> {
    let mut places = vec![installed.to_owned()];
    places.extend(IN_FOLDER.map(|name| folder.join(name)));

    let mut found = Vec::from_iter(places.iter().filter(|file| file.is_file() && !has_moved(file)));
    found.dedup_by_key(|file| fs::canonicalize(file).ok());
    if found.is_empty() {
        // A closed folder may be empty, as /etc/agora is after the installation, so it counts last.
        found.extend(places.iter().find(|file| is_denied(file) && file.parent().is_some_and(Path::is_dir)));
    }

    let file = match found[..] {
        [] => return Ok(None),
        [file] => file,
        _ => {
            let options = Vec::from_iter(found.iter().map(|file| format!("--config {}", file.display())));
            bail!("there are several shops here: give {}, or set AGORA_CONFIG", options.join(" or "));
        }
    };

    let shown = file.display();
    if file == installed {
        ensure!(!is_denied(file), "you may not read {shown}: run the command with `sudo -u agora`");
    } else {
        ensure!(!is_denied(file), "you may not read {shown}: run the command as its owner, with `sudo -u NAME`");
        ensure!(
            is_trusted(file),
            "{shown} or its folder belongs to another user: run the command with `sudo -u NAME`, or give --config"
        );
        // A file that came with a download or a clone also belongs to the user, but is not private.
        let is_private = matches!(fs::metadata(file)?.mode() & 0o777, 0o600 | 0o400);
        ensure!(is_private, "{shown} is not private: if it is your shop's, give --config, or run `chmod 600` on it");
    }
    Ok(Some(file.clone()))
}

fn is_denied(file: &Path) -> bool {
    File::open(file).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)
}

/// Reading a configuration runs the commands of its secrets, and anybody can leave one in /tmp.
fn is_trusted(file: &Path) -> bool {
    let owners = [0, geteuid().as_raw()];
    file.ancestors().take(2).all(|path| fs::symlink_metadata(path).is_ok_and(|one| owners.contains(&one.uid())))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    fn has_default(line: &str) -> bool {
        purpose_of_default(&Vec::from_iter(format!("agora {line}").split(' ').map(OsString::from)), false).is_some()
    }

    #[test]
    fn commands_for_the_shop_of_this_host_have_a_default() {
        for line in [
            "doctor",
            "start",
            "verify",
            "actor inspect -- -TEA",
            "audit verify --stopped",
            "backup list --offline",
            "backup verify latest",
            "upgrade --to b --switch s --traffic t --dir d",
        ] {
            assert!(has_default(line), "{line}");
        }
    }

    /// remyla/damas-core#219: a command that named its server still demanded the file.
    #[test]
    fn a_named_source_and_commands_that_replace_or_invent_data_have_none() {
        for line in [
            "doctor --config other.toml",
            "doctor --endpoints a:1",
            "doctor --help",
            "keys generate",
            "backup list --dir d",
            "backup verify ./file",
            "audit books --backup ./file",
            "backup restore --to latest --yes",
            "recover --yes",
            "standby promote --yes",
            "import products.csv --yes",
            "bench orders",
            "demo-data --yes",
        ] {
            assert!(!has_default(line), "{line}");
        }
    }

    #[test]
    fn one_shop_is_found_and_two_are_named() {
        for name in IN_FOLDER {
            let dir = tempfile::tempdir().unwrap();
            let installed = dir.path().join("node.toml");
            let found = || find(dir.path(), &installed);
            assert_eq!(found().unwrap(), None);

            let own = dir.path().join(name);
            fs::create_dir_all(own.parent().unwrap()).unwrap();
            fs::write(&own, "").unwrap();
            fs::set_permissions(&own, fs::Permissions::from_mode(0o644)).unwrap();
            assert!(found().unwrap_err().to_string().contains("not private"));
            fs::set_permissions(&own, fs::Permissions::from_mode(0o600)).unwrap();
            assert_eq!(found().unwrap().as_ref(), Some(&own));

            symlink(&own, &installed).unwrap();
            assert_eq!(found().unwrap().as_ref(), Some(&installed));

            fs::remove_file(&installed).unwrap();
            fs::write(&installed, "").unwrap();
            let error = found().unwrap_err().to_string();
            assert!(error.contains("node.toml or --config") && error.contains(name), "{error}");
        }
    }
}
