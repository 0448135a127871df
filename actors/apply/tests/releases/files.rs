//! The files of a recording: text, so that a difference shows which value has changed.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

/// The release in development. Its recording may change until it is released.
pub const CURRENT: &str = "0.10";

/// The folders of all releases, the oldest first.
pub fn releases(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut releases: Vec<PathBuf> = entries.filter(|path| path.is_dir()).collect();
    releases.sort_by_key(|release| release.extension().unwrap().to_str().unwrap().parse::<u32>().unwrap());
    assert!(releases.iter().any(|release| release.ends_with(CURRENT)), "{CURRENT} is not recorded");
    releases
}

/// The lines of one file.
pub fn read(release: &Path, name: &str) -> Vec<String> {
    let path = release.join(name);
    let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    text.lines().map(str::to_owned).collect()
}

/// Compares what this release writes with its recording. If `AGORA_RECORD` is set, it is recorded instead.
#[track_caller]
pub fn compare(folder: &Path, name: &str, lines: &[String]) {
    let release = folder.join(CURRENT);
    if env::var_os("AGORA_RECORD").is_some() {
        fs::create_dir_all(&release).unwrap();
        fs::write(release.join(name), lines.join("\n") + "\n").unwrap();
    }
    let recorded = read(&release, name);
    for (number, (line, recorded)) in (1..).zip(lines.iter().zip(&recorded)) {
        assert_eq!(line, recorded, "line {number} of {name}: the format of a released type has changed");
    }
    assert_eq!(lines.len(), recorded.len(), "lines of {name}");
}

/// Bytes as text.
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The reverse of [`hex`].
pub fn unhex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}
