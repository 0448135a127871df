//! Decodes pictures in a process of its own, one at a time.
//!
//! Decoders are the part of a node that handles the most complex untrusted data. If one of them
//! panics, or takes too much time or memory, only that process ends, and the picture is refused.
//! Otherwise one picture could stop the node, and then every other one that receives a copy.

use std::{
    ffi::OsString,
    io::{self, Read, Write},
    path::PathBuf,
    process::Stdio,
    time::Duration,
};

use bytes::Bytes;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    process::Command,
    runtime::{Handle, RuntimeFlavor},
    sync::Semaphore,
    time::timeout,
};

use crate::picture::{Scaled, WIDTHS, scale};

/// Maximum time for one picture.
const TIMEOUT: Duration = Duration::from_secs(30);
/// First byte of a result: the thumbnails follow, or a message.
const SCALED: u8 = 0;
const REFUSED: u8 = 1;

/// The program that decodes pictures. It must call [`decode_picture`].
#[derive(Clone, Debug)]
pub struct PictureProgram {
    pub program: PathBuf,
    pub arguments: Vec<OsString>,
}

/// The reason why there are no thumbnails.
#[derive(Debug)]
pub enum NotScaled {
    /// The picture cannot be used. Contains a message for people.
    Refused(String),
    /// This node cannot decode any picture at the moment.
    Failed(io::Error),
}

/// Decodes one picture at a time, which limits the memory and the processors in use.
pub struct PictureWorker {
    /// `None` decodes in this process: for tests.
    program: Option<PictureProgram>,
    turn: Semaphore,
}

impl PictureWorker {
    pub fn new(program: Option<PictureProgram>) -> Self {
        Self { program, turn: Semaphore::new(1) }
    }

    /// Decodes a picture and makes its thumbnails. Waits until other pictures are done.
    ///
    /// # Errors
    /// [`NotScaled`]
    pub async fn scale(&self, picture: Bytes) -> Result<Scaled, NotScaled> {
        let _turn = self.turn.acquire().await.map_err(|error| NotScaled::Failed(io::Error::other(error)))?;
        let Some(program) = &self.program else {
            // The simulation has one thread. With a second one, a seed would not always run the same way.
            if Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread {
                return scale(&picture).map_err(NotScaled::Refused);
            }
            let scaled = tokio::task::spawn_blocking(move || scale(&picture)).await;
            return scaled.map_err(|_| crashed())?.map_err(NotScaled::Refused);
        };
        match timeout(TIMEOUT, run(program, &picture)).await {
            Err(_) => Err(NotScaled::Refused("the picture takes too long to decode: make it smaller".to_owned())),
            Ok(Err(error)) => Err(NotScaled::Failed(error)),
            Ok(Ok(result)) => read_result(&result).unwrap_or_else(|| Err(crashed())),
        }
    }
}

fn crashed() -> NotScaled {
    NotScaled::Refused("the picture cannot be decoded: open it in a program for pictures and save it again".to_owned())
}

/// Returns what the program has written. It is incomplete if the program crashed.
async fn run(program: &PictureProgram, picture: &[u8]) -> io::Result<Vec<u8>> {
    let mut child = Command::new(&program.program)
        .args(&program.arguments)
        // The environment may contain the keys of the node.
        .env_clear()
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()?;
    let (Some(mut input), Some(mut output)) = (child.stdin.take(), child.stdout.take()) else {
        return Err(io::Error::other("the program has no pipes"));
    };
    // If the program ends early, its result says why.
    let _ = input.write_all(picture).await;
    drop(input);
    let mut result = Vec::new();
    output.read_to_end(&mut result).await?;
    child.wait().await?;
    Ok(result)
}

/// Decodes the picture in `input` and writes the result to `output`. This is all that a
/// [`PictureProgram`] does.
///
/// # Errors
/// Errors of `input` and `output`.
pub fn decode_picture(mut input: impl Read, mut output: impl Write) -> io::Result<()> {
    let mut picture = Vec::new();
    input.read_to_end(&mut picture)?;
    output.write_all(&write_result(&scale(&picture)))?;
    output.flush()
}

fn write_result(result: &Result<Scaled, String>) -> Vec<u8> {
    match result {
        Err(message) => [&[REFUSED], message.as_bytes()].concat(),
        Ok(scaled) => {
            let mut bytes = vec![SCALED];
            bytes.extend(scaled.width.to_le_bytes());
            bytes.extend(scaled.height.to_le_bytes());
            for thumbnail in &scaled.thumbnails {
                bytes.extend((thumbnail.len() as u64).to_le_bytes());
                bytes.extend(thumbnail);
            }
            bytes
        }
    }
}

/// Returns `None` if the result is incomplete.
fn read_result(bytes: &[u8]) -> Option<Result<Scaled, NotScaled>> {
    let (kind, mut rest) = bytes.split_first()?;
    if *kind == REFUSED {
        return Some(Err(NotScaled::Refused(String::from_utf8_lossy(rest).into_owned())));
    }
    let width = u32::from_le_bytes(take(&mut rest)?);
    let height = u32::from_le_bytes(take(&mut rest)?);
    let mut thumbnails = Vec::with_capacity(WIDTHS.len());
    for _ in WIDTHS {
        let length = usize::try_from(u64::from_le_bytes(take(&mut rest)?)).ok()?;
        let (thumbnail, after) = rest.split_at_checked(length)?;
        thumbnails.push(thumbnail.to_vec());
        rest = after;
    }
    rest.is_empty().then_some(Ok(Scaled { width, height, thumbnails }))
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (first, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*first)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> PictureWorker {
        let arguments = ["-c", script].map(OsString::from).to_vec();
        PictureWorker::new(Some(PictureProgram { program: "/bin/sh".into(), arguments }))
    }

    #[test]
    fn a_result_is_read_as_it_was_written_and_never_in_part() {
        let scaled = Scaled { width: 3, height: 70_000, thumbnails: vec![vec![1; 300], vec![], vec![7]] };
        let written = write_result(&Ok(scaled.clone()));
        assert_eq!(read_result(&written).unwrap().unwrap(), scaled);
        for length in 0..written.len() {
            assert!(read_result(&written[..length]).is_none(), "{length} of {} bytes", written.len());
        }
        let refused = read_result(&write_result(&Err("太大".to_owned()))).unwrap();
        assert!(matches!(refused, Err(NotScaled::Refused(message)) if message == "太大"));
    }

    #[tokio::test]
    async fn a_decoder_that_crashes_only_refuses_its_picture() {
        // Larger than a pipe, so that writing fails too.
        let picture = Bytes::from(vec![0; 1 << 20]);
        for script in ["kill -ABRT $$", "cat >/dev/null; printf '\\0abc'", "exit 0"] {
            let refused = shell(script).scale(picture.clone()).await;
            assert!(matches!(&refused, Err(NotScaled::Refused(why)) if why.contains("cannot be decoded")), "{script}");
        }
        let refused = shell("cat >/dev/null; printf '\\1too large'").scale(picture.clone()).await;
        assert!(matches!(refused, Err(NotScaled::Refused(why)) if why == "too large"));
        let missing = PictureProgram { program: "/nowhere/agora".into(), arguments: Vec::new() };
        let failed = PictureWorker::new(Some(missing)).scale(picture).await;
        assert!(matches!(failed, Err(NotScaled::Failed(_))));
    }
}
