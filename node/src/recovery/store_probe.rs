//! Questions to a store of backups that may never respond.

use std::{sync::mpsc, thread, time::Duration};

use agora_api::{BackupPlace, open_library};

use super::backup::why_not_writable;
use crate::config::Config;

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns `None` after the timeout. A file server that does not respond blocks the thread permanently.
pub fn with_timeout<T: Send + 'static>(ask: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || sender.send(ask()).is_ok());
    receiver.recv_timeout(TIMEOUT).ok()
}

pub fn store_fault(config: &Config) -> Option<String> {
    let backup = config.backup.clone();
    let response = with_timeout(move || match &backup.place {
        BackupPlace::Bucket(_) => open_library(&backup).list().err().map(|error| error.to_string()),
        BackupPlace::Node | BackupPlace::Directory => backup.dir.as_deref().and_then(why_not_writable),
    });

    let failure = response.unwrap_or_else(|| Some(format!("no response within {TIMEOUT:?}")));
    failure.map(|reason| format!("the store of backups cannot be used ({reason}): check [backup]"))
}
