//! Makes system calls of a running node fail, wait, or kill it, with strace.
//!
//! Attaching takes a few milliseconds and slows down every call a little, so a tracer is attached
//! for one fault and detached with it. A call that kills does not take place: the node dies on
//! entry. So the N-th and the (N+1)-th point are before and after the same call.
//!
//! strace counts the calls **of each thread** separately, and the first thread to reach N decides.
//! A selection by path covers the files that a call names or has open. Files that do not exist yet
//! can be selected if their names are known.

use std::{
    ffi::OsString,
    fs,
    io::Read,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use agora_scenario::cluster::Syscall;

/// Time to attach on a busy machine.
const ATTACH_TIMEOUT: Duration = Duration::from_secs(10);
/// Time for a tracer to detach before it is killed.
const DETACH_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of paths in a selection.
pub const PATHS_MAX: usize = 512;
const POLL: Duration = Duration::from_millis(1);

/// The effect on the selected calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The n-th call (from 1) kills the node on entry.
    KillAt(u64),
    /// The n-th call fails with this error and has no effect.
    ErrorAt(u64, &'static str),
    /// All calls fail with this error and have no effect.
    Error(&'static str),
    /// All calls are delayed.
    DelayUs(u64),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Injection {
    pub calls: Vec<&'static str>,
    /// Calls that are only recorded.
    pub seen: Vec<&'static str>,
    /// Only calls on these files; all if empty.
    pub paths: Vec<PathBuf>,
    pub effect: Effect,
}

/// Returns the names of the system calls of a kind.
pub fn calls_of(call: Syscall) -> Vec<&'static str> {
    match call {
        Syscall::Fsync => vec!["fsync", "fdatasync"],
        Syscall::Write => vec!["write", "pwrite64", "writev", "pwritev"],
        Syscall::Rename => vec!["rename", "renameat", "renameat2"],
    }
}

impl Injection {
    /// Returns the arguments of strace without the process. The calls are recorded in `trace`.
    pub fn arguments(&self, trace: &Path) -> Vec<OsString> {
        let calls = self.calls.join(",");
        let traced = [&self.calls[..], &self.seen[..]].concat().join(",");
        let effect = match self.effect {
            Effect::KillAt(n) => format!("signal=KILL:when={n}"),
            Effect::ErrorAt(n, error) => format!("error={error}:when={n}"),
            Effect::Error(error) => format!("error={error}"),
            Effect::DelayUs(us) => format!("delay_enter={us}"),
        };
        let mut arguments: Vec<OsString> =
            ["-f", "-y", "-Y", "-s", "0", "-o"].into_iter().map(OsString::from).collect();
        arguments.push(trace.into());
        for argument in
            ["-e".to_owned(), format!("trace={traced}"), "-e".to_owned(), format!("inject={calls}:{effect}")]
        {
            arguments.push(argument.into());
        }
        for path in &self.paths {
            arguments.push("-P".into());
            arguments.push(path.into());
        }
        arguments
    }

    /// Attaches to a running process. Returns when the fault is active in all threads. Writes the
    /// files `trace` and `trace` + `.err`.
    ///
    /// # Errors
    /// If strace is missing or not allowed, or the process has exited.
    pub fn attach(&self, pid: u32, trace: &Path) -> Result<Tracer, String> {
        if self.paths.len() > PATHS_MAX {
            return Err(format!("{} paths to watch, at most {PATHS_MAX}", self.paths.len()));
        }
        let errors = trace.with_extension("err");
        let output = fs::File::create(&errors).map_err(|error| format!("{}: {error}", errors.display()))?;
        let child = Command::new("strace")
            .args(self.arguments(trace))
            .args(["-p", &pid.to_string()])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(output)
            .spawn()
            .map_err(|error| format!("strace does not start ({error}): install it"))?;
        let mut tracer = Tracer { child, trace: trace.to_path_buf(), injection: self.clone() };
        let deadline = Instant::now() + ATTACH_TIMEOUT;
        loop {
            let mut output = String::new();
            fs::File::open(&errors).and_then(|mut file| file.read_to_string(&mut output)).map_err(|e| e.to_string())?;
            // The line is written when all threads are attached. The number of threads follows the
            // name.
            if output.lines().any(|line| line.contains(&format!("Process {pid} attached"))) {
                return Ok(tracer);
            }
            if let Ok(Some(status)) = tracer.child.try_wait() {
                return Err(format!("strace exited with {status}: {}", output.trim()));
            }
            if Instant::now() > deadline {
                return Err(format!("strace did not attach to {pid} within {ATTACH_TIMEOUT:?}: {}", output.trim()));
            }
            std::thread::sleep(POLL);
        }
    }
}

/// A running strace. [`Tracer::detach`] removes the fault from a running node. It blocks, so it
/// must not be called on the runtime of the clients.
///
/// Dropping it kills strace without waiting for the node, which may then see a wrong result of the
/// call that was being changed. That is for nodes that have exited or were killed.
pub struct Tracer {
    child: Child,
    trace: PathBuf,
    injection: Injection,
}

impl Tracer {
    pub fn injection(&self) -> &Injection {
        &self.injection
    }

    /// Detaches from the node. Returns the call that had the effect, if there was one.
    pub fn detach(self) -> Option<Hit> {
        self.detach_with_trace().0
    }

    /// Detaches from the node. Returns the call that had the effect, and the whole trace.
    pub fn detach_with_trace(mut self) -> (Option<Hit>, String) {
        self.end();
        let trace = fs::read_to_string(&self.trace).unwrap_or_default();
        let n = match self.injection.effect {
            Effect::KillAt(n) | Effect::ErrorAt(n, _) => n,
            Effect::Error(_) | Effect::DelayUs(_) => 1,
        };
        (nth_call(&trace, &self.injection.calls, n), trace)
    }

    fn end(&mut self) {
        if matches!(self.child.try_wait(), Ok(Some(_))) {
            return;
        }
        // When it is stopped, strace detaches from all threads. When it is killed, the kernel does.
        let pid = rustix::process::Pid::from_child(&self.child);
        let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        let deadline = Instant::now() + DETACH_TIMEOUT;
        while Instant::now() < deadline {
            if matches!(self.child.try_wait(), Ok(Some(_))) {
                return;
            }
            std::thread::sleep(POLL);
        }
        self.kill();
    }

    fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        self.kill();
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    pub thread: String,
    pub call: String,
    /// The file of the call, if the trace contains it.
    pub path: PathBuf,
}

/// Returns the first call that was the n-th of its kind in its thread.
pub fn nth_call(trace: &str, calls: &[&'static str], n: u64) -> Option<Hit> {
    let mut counts: std::collections::BTreeMap<(&str, &str), u64> = std::collections::BTreeMap::new();
    for line in trace.lines() {
        let Some((thread, rest)) = line.split_once(' ') else { continue };
        let rest = rest.trim_start();
        // `<... write resumed>` is the end of a call that was already counted, and `+++` the end of
        // a thread.
        let Some((call, arguments)) = rest.split_once('(') else { continue };
        if !calls.contains(&call) {
            continue;
        }
        let count = counts.entry((thread, call)).or_default();
        *count += 1;
        if *count == n {
            let name = thread.split_once('<').map_or(thread, |(_, name)| name.trim_end_matches('>'));
            return Some(Hit { thread: name.to_owned(), call: call.to_owned(), path: path_in(arguments) });
        }
    }
    None
}

/// Returns the first path in a call's arguments, from a descriptor (`17</a/b>`) or in quotes.
fn path_in(arguments: &str) -> PathBuf {
    let quoted = arguments.split_once('"').and_then(|(_, rest)| rest.split_once('"')).map(|(path, _)| path);
    let held = arguments.split_once('<').and_then(|(_, rest)| rest.split_once('>')).map(|(path, _)| path);
    // In calls such as `renameat`, the name after the descriptor of the directory is more precise.
    let is_name = |path: &&str| path.starts_with('/');
    PathBuf::from(quoted.filter(is_name).or(held).or(quoted).unwrap_or_default())
}

/// Tries on a process whether strace can attach.
///
/// # Errors
/// The missing requirement, and how to install it.
pub fn probe() -> Result<(), String> {
    let mut sleeper = Command::new("sleep")
        .arg("60")
        .stdin(Stdio::null())
        .spawn()
        .map_err(|error| format!("cannot start `sleep` to try strace on: {error}"))?;
    let dir = tempfile::tempdir().map_err(|error| error.to_string())?;
    let injection = Injection {
        calls: calls_of(Syscall::Fsync),
        seen: Vec::new(),
        paths: Vec::new(),
        effect: Effect::Error("EIO"),
    };
    let held = injection.attach(sleeper.id(), &dir.path().join("probe")).map(|tracer| drop(tracer.detach()));
    let _ = sleeper.kill();
    let _ = sleeper.wait();
    held.map_err(|error| {
        format!("strace cannot be used here: {error} (Debian: apt install strace; ptrace must be allowed)")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(injection: &Injection) -> String {
        let arguments = injection.arguments(Path::new("/t"));
        arguments.iter().map(|argument| argument.to_string_lossy().into_owned()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn every_effect_has_its_strace_arguments() {
        let mut injection = Injection {
            calls: calls_of(Syscall::Fsync),
            seen: Vec::new(),
            paths: vec!["/n1/log".into(), "/n1/log.new".into()],
            effect: Effect::KillAt(3),
        };
        assert_eq!(
            words(&injection),
            "-f -y -Y -s 0 -o /t -e trace=fsync,fdatasync -e inject=fsync,fdatasync:signal=KILL:when=3 \
             -P /n1/log -P /n1/log.new"
        );
        injection.seen = vec!["rename"];
        assert!(words(&injection).contains("trace=fsync,fdatasync,rename -e inject=fsync,fdatasync:"));
        for (effect, arguments) in [
            (Effect::ErrorAt(1, "EIO"), ":error=EIO:when=1"),
            (Effect::Error("ENOSPC"), ":error=ENOSPC"),
            (Effect::DelayUs(20_000), ":delay_enter=20000"),
        ] {
            injection.effect = effect;
            assert!(words(&injection).contains(&format!("inject=fsync,fdatasync{arguments} -P")), "{arguments}");
        }
    }

    const TRACE: &str = include_str!("inject_sample.trace");

    #[test]
    fn the_n_th_call_is_counted_per_thread() {
        let nth = |calls: &[&'static str], n| nth_call(TRACE, calls, n);
        let hit = |thread: &str, call: &str, path: &str| {
            Some(Hit { thread: thread.to_owned(), call: call.to_owned(), path: path.into() })
        };
        assert_eq!(nth(&["pwrite64"], 2), hit("agora-log", "pwrite64", "/d/log.redb"));
        assert_eq!(nth(&["fdatasync"], 2), hit("rows-sync", "fdatasync", "/d/rows-1/0.jnl"));
        assert_eq!(nth(&["fdatasync", "pwrite64"], 2), hit("rows-sync", "fdatasync", "/d/rows-1/0.jnl"));
        assert_eq!(nth(&["fdatasync"], 3), None, "a resumed call is not another one");
        assert_eq!(nth(&["rename"], 1), hit("agora-snap-file", "rename", "/d/snapshots/a.new"));
        assert_eq!(nth(&["renameat"], 1), hit("fjall:worker", "renameat", "/d/rows-1"));
        assert_eq!(nth(&["fsync"], 1), None);
    }
}
