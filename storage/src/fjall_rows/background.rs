//! Background thread that syncs the journal, so that fjall's own syncs have little left to do.

use std::{
    fs::File,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    thread::JoinHandle,
    time::Duration,
};

use crate::journal_cut;

pub(super) struct Background {
    stop: mpsc::Sender<()>,
    thread: JoinHandle<()>,
}

impl Background {
    /// Starts the thread. If that fails, logs a warning and returns `None`: background syncs only
    /// improve speed.
    pub(super) fn start(
        dir: PathBuf,
        pause: Duration,
        commits: Arc<AtomicU64>,
        syncs: Arc<AtomicU64>,
    ) -> Option<Background> {
        let (stop, stopped) = mpsc::channel();
        std::thread::Builder::new()
            .name("rows-sync".into())
            .spawn(move || {
                let mut journal: Option<(u64, File)> = None;
                let mut seen = 0;
                loop {
                    if commits.load(Ordering::Relaxed) == seen {
                        std::thread::park();
                    }
                    if stopped.recv_timeout(pause) != Err(mpsc::RecvTimeoutError::Timeout) {
                        return;
                    }

                    let now = commits.load(Ordering::Relaxed);
                    if now == seen {
                        continue;
                    }
                    seen = now;
                    match sync_journal(&dir, &mut journal) {
                        Ok(()) => {
                            syncs.fetch_add(1, Ordering::Relaxed);
                        }
                        // fjall uses the same disk, and reports the error where it matters.
                        Err(error) => {
                            let dir = dir.display();
                            tracing::warn!(%dir, %error, "background sync failed; retrying after the next commit");
                        }
                    }
                }
            })
            .inspect_err(|error| tracing::warn!(%error, "background sync not started; syncs may take longer"))
            .ok()
            .map(|thread| Background { stop, thread })
    }

    /// Call it after a commit was counted: without one, the thread sleeps.
    pub(super) fn wake(&self) {
        self.thread.thread().unpark();
    }

    pub(super) fn stop(self) {
        drop(self.stop);
        self.thread.thread().unpark();
        // The panic hook has reported a panic of the thread, and nothing depends on its result.
        self.thread.join().ok();
    }
}

/// Syncs the newest journal. fjall has synced older ones when it sealed them.
pub(super) fn sync_journal(dir: &Path, open: &mut Option<(u64, File)>) -> std::io::Result<()> {
    let newest = match open {
        Some((number, _)) if !dir.join(format!("{}.jnl", *number + 1)).exists() => None,
        _ => journal_cut::journal_files(dir).map_err(std::io::Error::other)?.pop(),
    };
    if let Some((number, path)) = newest {
        *open = Some((number, File::open(path)?));
    }
    match open {
        Some((_, file)) => file.sync_data(),
        None => Ok(()),
    }
}
