//! Secrets that the configuration only names: `{ file = "path" }` and `{ command = ["program", "argument"] }`.

use std::{
    fs::File,
    io::{self, Read},
    os::unix::{fs::MetadataExt, process::CommandExt},
    path::Path,
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

/// Maximum size of a secret, in bytes.
const SECRET_BYTES_MAX: u64 = 64 * 1024;
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);
const FORMS: &str = r#"give { file = "path" } or { command = ["program", "argument"] }"#;

/// Returns a secret. Paths are relative to `folder`. An error has no output and no argument of a
/// command, because it is logged.
pub fn fetch(source: &toml::Table, folder: &Path) -> Result<String, String> {
    let bytes = match (source.get("file"), source.get("command"), source.len()) {
        (Some(toml::Value::String(path)), _, 1) => {
            let path = folder.join(path);
            File::open(&path).and_then(read).map_err(|error| format!("cannot read {}: {error}", path.display()))?
        }
        (_, Some(toml::Value::Array(words)), 1) => {
            let words: Vec<&str> = words.iter().map(toml::Value::as_str).collect::<Option<_>>().ok_or(FORMS)?;
            let (program, arguments) = words.split_first().ok_or(FORMS)?;
            let output = run(program, arguments, folder, COMMAND_TIMEOUT);
            output
                .map_err(|error| format!("the command {program} failed: {error}; try it as the user that runs agora"))?
        }
        _ => return Err(FORMS.to_owned()),
    };
    // PowerShell saves what is redirected as UTF-16.
    let text = match bytes.strip_prefix(b"\xff\xfe") {
        Some(wide) => char::decode_utf16(wide.as_chunks().0.iter().map(|pair| u16::from_le_bytes(*pair)))
            .map(Result::ok)
            .collect(),
        None => String::from_utf8(bytes).ok(),
    };
    Ok(text
        .ok_or("the secret is not text: save it with the encoding UTF-8")?
        .trim_start_matches('\u{feff}')
        .trim()
        .to_owned())
}

fn read(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if source.take(SECRET_BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 > SECRET_BYTES_MAX {
        return Err(io::Error::other(format!("a secret has at most {SECRET_BYTES_MAX} bytes")));
    }
    Ok(bytes)
}

fn run(program: &str, arguments: &[&str], folder: &Path, timeout: Duration) -> io::Result<Vec<u8>> {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(folder.join(".")).stdin(Stdio::null()).stdout(Stdio::piped());

    // The service's user can edit its file, and must not gain root through `sudo agora`.
    let is_of_service = folder.join(".").canonicalize().is_ok_and(|folder| folder == Path::new(super::SERVICE_FOLDER));
    let is_root_in_service = is_of_service && rustix::process::geteuid().is_root();
    if is_root_in_service
        && let Ok(file) = folder.join("node.toml").symlink_metadata()
        && file.uid() != 0
    {
        command.uid(file.uid()).gid(file.gid());
    }

    let (mut child, deadline) = (command.spawn()?, Instant::now() + timeout);
    let output = child.stdout.take().expect("the output is a pipe");
    let reader = thread::Builder::new().spawn(|| read(output))?;
    while Instant::now() < deadline {
        if let Some(status) = child.try_wait()?.filter(|_| reader.is_finished()) {
            let bytes = reader.join().expect("reading does not panic")?;
            return if status.success() { Ok(bytes) } else { Err(io::Error::other(status.to_string())) };
        }
        thread::sleep(Duration::from_millis(5));
    }
    child.kill()?;
    child.wait()?;
    Err(io::Error::other(format!("it did not finish within {timeout:?}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_reads_the_same_however_it_was_saved() {
        let dir = tempfile::tempdir().unwrap();
        for saved in [&b"ab"[..], b"ab\n", b"\xef\xbb\xbfab \r\n\r\n", b"\xff\xfea\0b\0\r\0\n\0"] {
            std::fs::write(dir.path().join("a key"), saved).unwrap();
            for source in ["file = 'a key'", "command = ['cat', 'a key']"] {
                assert_eq!(fetch(&source.parse().unwrap(), dir.path()).as_deref(), Ok("ab"), "{source} {saved:?}");
            }
        }
    }

    #[test]
    fn a_failing_source_is_explained_without_its_output() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("large"), "hidden".repeat(20_000)).unwrap();
        for (source, expected) in [
            ("file = 'absent'", "cannot read"),
            ("file = 'large'", "at most 65536 bytes"),
            ("command = ['sh', '-c', 'echo hidden; exit 3']", "exit status: 3"),
            ("command = ['./absent']", "the command ./absent failed"),
            ("command = 'echo hidden'", FORMS),
            ("command = []", FORMS),
            ("file = 'large'\ncommand = ['true']", FORMS),
        ] {
            let error = fetch(&source.parse().unwrap(), dir.path()).unwrap_err();
            assert!(error.contains(expected) && !error.contains("hidden"), "{source}: {error}");
        }
        let slow = run("sleep", &["60"], dir.path(), Duration::from_millis(20)).unwrap_err();
        assert!(slow.to_string().contains("did not finish"), "{slow}");
    }
}
