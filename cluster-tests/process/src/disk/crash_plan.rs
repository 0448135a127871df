//! The points at which a node is killed: every system call that writes, in every phase of its life.

use std::{fmt, path::Path};

use agora_scenario::rng::Rng;
use serde::{Deserialize, Serialize};

use super::inject::Hit;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Appending entries to the log.
    Append,
    Vote,
    /// Writing, syncing and rotating changed rows in the background.
    Apply,
    /// Building a snapshot for the engine, which makes rows durable and records it.
    SnapshotBuild,
    /// Writing a snapshot file for operators.
    SnapshotFile,
    /// Purging the beginning of the log.
    Purge,
    /// Receiving the leader's snapshot and switching to its rows.
    Install,
    /// Fetching lost rows from a peer before the engine starts.
    Rebuild,
    /// Opening the directory: reading the identity, truncating journals, checking tables.
    Open,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    Leader,
    Follower,
}

/// Kinds of system calls at which a node is killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Write,
    Sync,
    Rename,
    /// Removes, creates, truncates or extends a file or directory.
    Name,
}

impl Kind {
    /// Returns the names of the system calls.
    pub fn calls(self) -> Vec<&'static str> {
        match self {
            Kind::Write => vec!["write", "pwrite64", "writev"],
            Kind::Sync => vec!["fsync", "fdatasync"],
            Kind::Rename => vec!["rename", "renameat", "renameat2"],
            Kind::Name => vec!["unlink", "unlinkat", "rmdir", "mkdir", "ftruncate", "fallocate"],
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Point {
    pub phase: Phase,
    pub role: Role,
    pub kind: Kind,
    pub n: u64,
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |value: serde_json::Value| value.as_str().unwrap_or_default().to_owned();
        let name = |value: Result<serde_json::Value, _>| word(value.unwrap_or_default());
        let (phase, role) = (name(serde_json::to_value(self.phase)), name(serde_json::to_value(self.role)));
        write!(f, "{phase}/{role}/{}/{}", name(serde_json::to_value(self.kind)), self.n)
    }
}

impl std::str::FromStr for Point {
    type Err = String;

    fn from_str(text: &str) -> Result<Point, String> {
        let parts: Vec<&str> = text.split('/').collect();
        let [phase, role, kind, n] = parts[..] else {
            return Err(format!("{text} is no crash point: phase/role/kind/n, such as append/leader/write/3"));
        };
        let wrong = |error: serde_json::Error| format!("{text}: {error}");
        Ok(Point {
            phase: serde_json::from_value(phase.into()).map_err(wrong)?,
            role: serde_json::from_value(role.into()).map_err(wrong)?,
            kind: serde_json::from_value(kind.into()).map_err(wrong)?,
            n: n.parse().map_err(|error| format!("{text}: {error}"))?,
        })
    }
}

/// The highest N for each phase and kind of call. One commit of redb is 6 to 10 writes and one
/// sync.
const REACH: [(Phase, Kind, u64, &[Role]); 25] = {
    const BOTH: &[Role] = &[Role::Leader, Role::Follower];
    const ONE: &[Role] = &[Role::Follower];
    [
        (Phase::Append, Kind::Write, 16, BOTH),
        (Phase::Append, Kind::Sync, 4, BOTH),
        (Phase::Vote, Kind::Write, 12, BOTH),
        (Phase::Vote, Kind::Sync, 3, BOTH),
        (Phase::Apply, Kind::Write, 6, BOTH),
        (Phase::Apply, Kind::Sync, 4, BOTH),
        (Phase::SnapshotBuild, Kind::Write, 10, BOTH),
        (Phase::SnapshotBuild, Kind::Sync, 3, BOTH),
        (Phase::Purge, Kind::Write, 20, BOTH),
        (Phase::Purge, Kind::Sync, 4, BOTH),
        (Phase::Purge, Kind::Name, 1, BOTH),
        (Phase::SnapshotFile, Kind::Write, 4, BOTH),
        (Phase::SnapshotFile, Kind::Sync, 2, BOTH),
        (Phase::SnapshotFile, Kind::Rename, 1, BOTH),
        (Phase::Install, Kind::Write, 12, ONE),
        (Phase::Install, Kind::Sync, 30, ONE),
        (Phase::Install, Kind::Rename, 4, ONE),
        (Phase::Install, Kind::Name, 8, ONE),
        (Phase::Rebuild, Kind::Write, 12, ONE),
        (Phase::Rebuild, Kind::Sync, 30, ONE),
        (Phase::Rebuild, Kind::Rename, 4, ONE),
        (Phase::Rebuild, Kind::Name, 8, ONE),
        (Phase::Open, Kind::Write, 12, ONE),
        (Phase::Open, Kind::Sync, 6, ONE),
        (Phase::Open, Kind::Name, 4, ONE),
    ]
};

impl Phase {
    /// Returns whether the phase is part of a start. Then a node can be killed at several points in
    /// a row without serving in between.
    pub fn is_at_start(self) -> bool {
        matches!(self, Phase::Install | Phase::Rebuild | Phase::Open)
    }
}

/// Returns all points in an order that the seed decides. Those of one start phase and kind form
/// [`CHAIN`]s.
pub fn plan(seed: u64) -> Vec<Vec<Point>> {
    let mut chains: Vec<Vec<Point>> = Vec::new();
    for (phase, kind, reach, roles) in REACH {
        for role in roles {
            let points: Vec<Point> = (1..=reach).map(|n| Point { phase, role: *role, kind, n }).collect();
            let size = if phase.is_at_start() { CHAIN } else { 1 };
            chains.extend(points.chunks(size).map(<[Point]>::to_vec));
        }
    }
    let mut rng = Rng::new(seed).fork("crash points");
    for last in (1..chains.len()).rev() {
        chains.swap(last, rng.below(last as u64 + 1) as usize);
    }
    chains
}

/// Groups the chosen points. Consecutive ones of a start form a chain.
pub fn chains(points: &[Point]) -> Vec<Vec<Point>> {
    let together = |one: &Point, next: &Point| {
        one.phase.is_at_start() && (one.phase, one.role, one.kind) == (next.phase, next.role, next.kind)
    };
    points.chunk_by(together).map(<[Point]>::to_vec).collect()
}

/// Maximum number of points in a chain.
pub const CHAIN: usize = 10;

/// Returns the phase of a call, from the driven phase and the observed calls.
pub fn phase_met(driven: Phase, hit: &Hit, rows_synced: bool, purging: bool) -> Phase {
    match hit.thread.as_str() {
        "agora-apply" | "agora-flush" | "rows-sync" => Phase::Apply,
        "agora-snap-file" => Phase::SnapshotFile,
        "agora-snap-in" if driven.is_at_start() && driven != Phase::Rebuild => Phase::Install,
        "agora-snap-in" => Phase::Rebuild,
        "agora-log" => match driven {
            Phase::Append | Phase::Apply | Phase::SnapshotBuild | Phase::Purge | Phase::SnapshotFile if purging => {
                Phase::Purge
            }
            Phase::Append | Phase::Apply | Phase::SnapshotBuild | Phase::Purge | Phase::SnapshotFile if rows_synced => {
                Phase::SnapshotBuild
            }
            Phase::Vote => Phase::Vote,
            Phase::Install | Phase::Rebuild => driven,
            _ => Phase::Append,
        },
        _ if driven == Phase::Append || driven == Phase::Vote => Phase::SnapshotBuild,
        _ => driven,
    }
}

/// Returns the kind of file that a path names.
pub fn file_kind(path: &Path) -> &'static str {
    let text = path.to_string_lossy();
    let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    if name.starts_with("log.redb") || text.contains("/log.segments") {
        "log"
    } else if name.ends_with(".jnl") {
        "journal"
    } else if text.contains("/tables/") {
        "table"
    } else if text.contains("/snapshots") {
        "snapshot"
    } else if text.contains("/keyspaces") || name == "version" {
        "version"
    } else if text.starts_with("anon_inode") || text.starts_with("socket") || text.starts_with("pipe") {
        "no file"
    } else {
        "directory"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_plan_depends_on_the_seed_and_contains_every_point() {
        let all = |seed| {
            let mut points: Vec<Point> = plan(seed).into_iter().flatten().collect();
            points.sort_unstable();
            points
        };
        assert_eq!(plan(7), plan(7));
        assert_ne!(plan(7), plan(8));
        assert_eq!(all(7), all(8));
        let mut points = all(7);
        assert!(points.len() >= 300, "{}", points.len());
        points.dedup();
        assert_eq!(points.len(), all(7).len(), "all points are different");
    }

    #[test]
    fn chosen_points_of_one_start_stay_together() {
        let points = |text: &str| -> Vec<Point> { text.split(',').map(|name| name.parse().unwrap()).collect() };
        let chosen = points("open/follower/sync/1,open/follower/sync/2,append/leader/write/1,append/leader/write/2");
        let sizes: Vec<usize> = chains(&chosen).iter().map(Vec::len).collect();
        assert_eq!(sizes, [2, 1, 1]);
    }

    #[test]
    fn a_point_can_be_parsed_from_its_name() {
        for point in plan(1).into_iter().flatten() {
            assert_eq!(point.to_string().parse(), Ok(point));
        }
        let point = Point { phase: Phase::SnapshotBuild, role: Role::Leader, kind: Kind::Sync, n: 2 };
        assert_eq!(point.to_string(), "snapshot_build/leader/sync/2");
        for wrong in ["", "append/leader/write", "append/leader/write/x", "append/king/write/1"] {
            assert!(wrong.parse::<Point>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_phase_of_a_log_call_depends_on_the_calls_before_it() {
        let hit = |thread: &str| Hit { thread: thread.into(), call: "pwrite64".into(), path: "/d/log.redb".into() };
        let log = hit("agora-log");
        assert_eq!(phase_met(Phase::Purge, &log, false, false), Phase::Append);
        assert_eq!(phase_met(Phase::Purge, &log, true, false), Phase::SnapshotBuild);
        assert_eq!(phase_met(Phase::SnapshotBuild, &log, true, true), Phase::Purge);
        assert_eq!(phase_met(Phase::Vote, &log, true, false), Phase::Vote);
        assert_eq!(phase_met(Phase::Open, &hit("agora-raft"), false, false), Phase::Open);
        assert_eq!(phase_met(Phase::Append, &hit("agora-apply"), false, false), Phase::Apply);
        assert_eq!(phase_met(Phase::Purge, &hit("agora-flush"), true, false), Phase::Apply);
    }

    #[test]
    fn the_kind_of_a_file_follows_from_its_path() {
        for (path, kind) in [
            ("/d/log.redb", "log"),
            ("/d/log.segments/3", "log"),
            ("/d/log.redb.new", "log"),
            ("/d/rows-1/0.jnl", "journal"),
            ("/d/rows-1/keyspaces/3/tables/7", "table"),
            ("/d/rows-1/keyspaces/3/v2", "version"),
            ("/d/snapshots/s-1.new", "snapshot"),
            ("/d/rows-1", "directory"),
            ("anon_inode:[eventfd]", "no file"),
        ] {
            assert_eq!(file_kind(Path::new(path)), kind, "{path}");
        }
    }
}
