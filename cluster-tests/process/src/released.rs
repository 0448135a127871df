//! Earlier releases, and their binaries for upgrades and downgrades.

use std::{
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

/// A recorded release.
#[derive(Clone, Copy, Debug)]
pub struct Release {
    /// Commit and name of the folder in `cluster-tests/fixtures/released`.
    pub commit: &'static str,
    pub version: &'static str,
    /// Highest feature level that it supports.
    pub level: u32,
    /// Advice that it prints when it refuses the data of a later release.
    pub advice: &'static str,
}

/// All recorded releases, the oldest first.
pub const RELEASES: [Release; 8] = [
    Release { commit: "2149cbb", version: "0.1.0", level: 1, advice: "upgrade this node" },
    Release { commit: "8186e74", version: "0.3.0", level: 3, advice: "start the release that wrote it" },
    Release { commit: "1d23cbb", version: "0.4.0", level: 4, advice: "start the release that wrote it" },
    Release { commit: "78658ae", version: "0.5.0", level: 5, advice: "start the release that wrote it" },
    Release { commit: "1e5cd37", version: "0.6.0", level: 6, advice: "start the release that wrote it" },
    Release { commit: "2990244", version: "0.7.0", level: 7, advice: "start the release that wrote it" },
    Release { commit: "524dfca", version: "0.8.0", level: 8, advice: "start the release that wrote it" },
    Release { commit: "3123599", version: "0.9.0", level: 9, advice: "start the release that wrote it" },
];

pub const LAST: Release = RELEASES[RELEASES.len() - 1];

impl Release {
    /// Returns the path of the binary. The first call builds it from its commit, which takes minutes
    /// and may need the package registry.
    ///
    /// # Errors
    /// The repository lacks the commit, or the build has failed.
    pub fn binary(self) -> Result<PathBuf, String> {
        let script = fixtures().join("build.sh");
        let built = Command::new(&script).arg(self.commit).stdin(Stdio::null()).output();
        let built = built.map_err(|error| format!("{}: {error}", script.display()))?;
        if !built.status.success() {
            let printed = String::from_utf8_lossy(&built.stderr);
            return Err(format!("no binary of release {}:\n{}", self.version, printed.trim_end()));
        }
        Ok(PathBuf::from(String::from_utf8_lossy(&built.stdout).trim_end()))
    }
}

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../fixtures")
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs};

    use super::*;

    #[test]
    fn a_missing_commit_is_reported_with_advice() {
        let error = Release { commit: "0000000", ..LAST }.binary().unwrap_err();
        assert!(error.contains("lacks that commit") && error.contains("git fetch --unshallow"), "{error}");
    }

    #[test]
    fn every_release_has_recorded_data_and_no_binary() {
        let names = |dir: PathBuf| -> BTreeSet<String> {
            fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
        };
        let released = fixtures().join("released");
        let commits = RELEASES.iter().map(|release| release.commit);
        assert_eq!(names(released.clone()), commits.chain(["README.md"]).map(str::to_owned).collect());
        for release in RELEASES {
            let files = Vec::from_iter(names(released.join(release.commit)));
            assert_eq!(files, ["killed.json", "killed.tar.gz", "stopped.json", "stopped.tar.gz"]);
        }
    }

    #[test]
    fn ci_builds_the_last_release() {
        assert!(include_str!("../../../.ci/run").contains(&format!("\nlast_release={}\n", LAST.commit)));
    }
}
