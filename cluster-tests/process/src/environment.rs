//! Keeps the shell in which tests were started from changing their results.

use std::{ffi::OsStr, process::Command};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Variables that replace the configuration of `agora`, and that a developer may have set.
const VARIABLES: [&str; 4] = ["AGORA_ENDPOINTS", "AGORA_SHOP_KEY", "AGORA_ADMIN_KEY", "AGORA_PEER_SECRET"];

/// Returns a command for `agora`, or for a program that starts it, without the developer's keys and
/// addresses.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    // A shop that is installed on this machine must not be found.
    command.env("AGORA_CONFIG", "");
    for name in VARIABLES {
        command.env_remove(name);
    }
    command
}

/// Raises the limit of open files, because clients have thousands of sockets and many shells allow
/// 1,024.
pub(crate) fn raise_open_files() {
    let limit = getrlimit(Resource::Nofile);
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum });
}
