//! Where a node keeps pictures, and the process that decodes them for it.

use std::{
    io::{stdin, stdout},
    path::PathBuf,
    sync::Arc,
};

use agora_api::{MediaConfig, MediaDirectory, MediaStore, PictureProgram, S3Store, decode_picture};
use anyhow::Context;
use rustix::process::{Resource, getrlimit, setpriority_process, setrlimit};

use crate::config::Config;

/// Directory of the pictures, in that of the node.
const DIR: &str = "media";
/// Hidden command of `agora` that decodes one picture.
const COMMAND: &str = "decode-picture";
/// Maximum address space of the process that decodes a picture, in bytes. It needs less than a
/// quarter of it; the allocator reserves the rest without using it.
const MEMORY_MAX: u64 = 4 * 1_024 * 1_024 * 1_024;

/// Returns the settings of the API for pictures.
///
/// # Errors
/// If the settings of the object store are invalid.
pub fn settings(config: &Config) -> anyhow::Result<MediaConfig> {
    // After an upgrade, the file of this program may be that of another release. On Linux, this link
    // still leads to the running one.
    let running = PathBuf::from("/proc/self/exe");
    let program = if running.exists() { Some(running) } else { std::env::current_exe().ok() };
    let program = program.map(|program| PictureProgram { program, arguments: vec![COMMAND.into()] });
    let store: Arc<dyn MediaStore> = match &config.media.s3 {
        None => Arc::new(MediaDirectory::new(config.data_dir.join(DIR))),
        Some(settings) => {
            let store = S3Store::new(settings.clone()).map_err(anyhow::Error::msg);
            Arc::new(store.context("the section [media] of the configuration")?)
        }
    };
    Ok(MediaConfig { store, program, downloads: config.media.downloads.clone() })
}

/// Runs `agora decode-picture`: reads a picture from standard input and writes its thumbnails to
/// standard output.
pub fn decode() -> anyhow::Result<()> {
    // Orders are more urgent than pictures. If this fails, decoding still works.
    let _ = setpriority_process(None, 10);
    let mut memory = getrlimit(Resource::As);
    memory.current = Some(memory.maximum.map_or(MEMORY_MAX, |maximum| maximum.min(MEMORY_MAX)));
    setrlimit(Resource::As, memory).context("cannot limit the memory")?;
    decode_picture(stdin().lock(), stdout().lock()).context("cannot pass on the picture")
}
