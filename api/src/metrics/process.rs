//! The resources of the process and their limits, from `/proc` and control groups of both versions. A
//! figure that the system does not show is left out.

use std::{
    fs,
    path::{Path, PathBuf},
};

use agora_api_base::prometheus::MetricsPage;

/// The unit of times in `/proc`, whatever the kernel's own timer is.
const TICKS_PER_SECOND: f64 = 100.0;

pub fn write(data_dir: &Path, page: &mut MetricsPage) {
    let root = Path::new("/");
    let (stat, status) = (read(root, "proc/self/stat"), read(root, "proc/self/status"));
    // Field 2 is the program's name in parentheses, and may contain anything.
    let seconds = |field: usize| Some(number(stat.rsplit_once(')')?.1, field - 3)? / TICKS_PER_SECOND);
    let sum = |first: Option<f64>, second: Option<f64>| Some(first? + second?);
    let started = sum(named(&read(root, "proc/stat"), "btime"), seconds(22));
    let files_max = named(&read(root, "proc/self/limits"), "Max open files");
    let written = named(&read(root, "proc/self/io"), "write_bytes:");
    let cores = std::thread::available_parallelism().ok().map(|cores| cpu_limit(root, cores.get() as f64));
    for (name, help, value) in [
        ("process_cpu_seconds_total", "Processor time of all threads.", sum(seconds(14), seconds(15))),
        ("process_resident_memory_bytes", "Memory in use.", named_bytes(&status, "VmRSS:")),
        ("process_virtual_memory_bytes", "Address space in use.", named_bytes(&status, "VmSize:")),
        ("process_threads", "Threads of the process.", named(&status, "Threads:")),
        ("process_open_fds", "Open files and sockets.", open_files()),
        ("process_max_fds", "Limit of open files and sockets.", files_max),
        ("process_start_time_seconds", "Start of the process, since the Unix epoch.", started),
        ("agora_cpu_limit_cores", "Cores that the host and the control groups allow.", cores),
        ("agora_memory_limit_bytes", "Memory that the host and the control groups allow.", memory_limit(root)),
        ("agora_disk_size_bytes", "Usable size of the disk with the data directory.", disk_size(data_dir)),
        ("agora_disk_written_bytes_total", "Bytes that the process has written to disks.", written),
    ] {
        if let Some(value) = value {
            page.figure(name, if name.ends_with("_total") { "counter" } else { "gauge" }, help, value);
        }
    }
}

fn read(dir: &Path, file: &str) -> String {
    String::from_utf8_lossy(&fs::read(dir.join(file)).unwrap_or_default()).into_owned()
}

/// Returns a word as a number. `max` and -1, which mean that there is no limit, are none.
fn number(text: &str, place: usize) -> Option<f64> {
    Some(text.split_whitespace().nth(place)?.parse::<u64>().ok()? as f64)
}

fn named(text: &str, name: &str) -> Option<f64> {
    number(text.lines().find_map(|line| line.strip_prefix(name))?, 0)
}

/// Returns a size that the kernel states in kibibytes.
fn named_bytes(text: &str, name: &str) -> Option<f64> {
    Some(named(text, name)? * 1_024.0)
}

/// Returns the memory that this process uses, in bytes.
pub fn resident_bytes() -> Option<f64> {
    named_bytes(&read(Path::new("/"), "proc/self/status"), "VmRSS:")
}

fn open_files() -> Option<f64> {
    // Newer kernels give the count as the size, which saves listing thousands of connections.
    match fs::metadata("/proc/self/fd").ok()?.len() {
        0 => Some(fs::read_dir("/proc/self/fd").ok()?.count() as f64),
        count => Some(count as f64),
    }
}

/// Leaves out the blocks that only root may use, so that the used share is the one of `df`.
fn disk_size(dir: &Path) -> Option<f64> {
    let volume = rustix::fs::statvfs(dir).ok()?;
    Some((volume.f_blocks.saturating_sub(volume.f_bfree) as f64 + volume.f_bavail as f64) * volume.f_frsize as f64)
}

/// Returns the directories of the process's control group and of all above it, since each can have a limit.
fn groups(root: &Path, controller: &str) -> Vec<PathBuf> {
    let mut dirs = Vec::new();
    for line in read(root, "proc/self/cgroup").lines() {
        let mut fields = line.splitn(3, ':').skip(1);
        let (Some(controllers), Some(path)) = (fields.next(), fields.next()) else { continue };
        if let Some(name) = controllers.split(',').find(|name| name.is_empty() || *name == controller) {
            let mount = root.join("sys/fs/cgroup").join(name);
            dirs.extend(Path::new(path.trim_start_matches('/')).ancestors().map(|group| mount.join(group)));
        }
    }
    dirs
}

fn group_memory_limit(dir: &Path) -> Option<f64> {
    number(&read(dir, "memory.max"), 0).or_else(|| named(&read(dir, "memory.stat"), "hierarchical_memory_limit"))
}

/// Returns the memory that this process and its children can still get. Cached files count as free.
pub fn free_memory_bytes(root: &Path) -> Option<f64> {
    let of_groups = groups(root, "memory").into_iter().filter_map(|dir| {
        let stat = read(&dir, "memory.stat");
        Some(group_memory_limit(&dir)? - named(&stat, "anon ").or_else(|| named(&stat, "total_rss "))?)
    });
    let of_host = named_bytes(&read(root, "proc/meminfo"), "MemAvailable:");
    of_groups.chain(of_host).reduce(f64::min)
}

/// Returns the memory that the host and the control groups allow, in bytes.
pub fn memory_limit(root: &Path) -> Option<f64> {
    let of_groups = groups(root, "memory").into_iter().filter_map(|dir| group_memory_limit(&dir));
    let of_host = named_bytes(&read(root, "proc/meminfo"), "MemTotal:");
    // Version 1 writes the absence of a limit as a number near 2^63.
    of_groups.filter(|bytes| *bytes < 1e18).chain(of_host).reduce(f64::min)
}

/// `whole_cores` respects a quota too, but is rounded down.
fn cpu_limit(root: &Path, whole_cores: f64) -> f64 {
    let quotas = groups(root, "cpu").into_iter().filter_map(|dir| {
        let pair = ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"].map(|file| read(&dir, file)).join(" ");
        Some(number(&pair, 0)? / number(&pair, 1)?)
    });
    quotas.filter(|quota| *quota < whole_cores + 1.0).reduce(f64::min).unwrap_or(whole_cores)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The host has 8,192 bytes and two cores.
    #[track_caller]
    fn check(membership: &str, of_groups: &[(&str, &str)], bytes: f64, cores: f64) {
        let root = tempfile::tempdir().unwrap();
        let of_process = [("self/cgroup", membership), ("meminfo", "MemTotal:  8 kB")];
        for (dir, files) in [("proc", of_process.as_slice()), ("sys/fs/cgroup", of_groups)] {
            for (file, text) in files {
                let path = root.path().join(dir).join(file);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, format!("{text}\n")).unwrap();
            }
        }
        assert_eq!((memory_limit(root.path()), cpu_limit(root.path(), 2.0)), (Some(bytes), cores));
    }

    #[test]
    fn the_tightest_limit_counts() {
        // dginev/latexml-oxide#461: a container reported the memory of its host.
        check("0::/", &[("memory.max", "100"), ("cpu.max", "50000 100000")], 100.0, 0.5);
        // vertti/preflight#226: only the root of the hierarchy was read.
        check("0::/a:b", &[("a:b/memory.max", "100"), ("a:b/cpu.max", "max 100000")], 100.0, 2.0);
        // GuillaumeGomez/sysinfo#1651: `max` hid the limit of the parent.
        check("0::/a/b", &[("a/b/memory.max", "max"), ("a/memory.max", "100"), ("a/cpu.max", "64 1")], 100.0, 2.0);
        let first_version = |limit: &str, quota: &str, bytes: f64, cores: f64| {
            let stat = format!("rss 1\nhierarchical_memory_limit {limit}");
            let files = [
                ("memory/memory.stat", stat.as_str()),
                ("cpu/cpu.cfs_quota_us", quota),
                ("cpu/cpu.cfs_period_us", "10"),
            ];
            check("4:memory:/docker/a\n2:cpu,cpuacct:/docker/a\n0::/", &files, bytes, cores);
        };
        // VictoriaMetrics/VictoriaMetrics#699: the limit was set above what the container sees.
        first_version("100", "15", 100.0, 1.5);
        // moby/moby#18087: no limit was shown as 16 EiB.
        first_version("18446744073709551615", "-1", 8_192.0, 2.0);
    }
}
