//! A node and its machine: process, disk, clock and configuration.
//!
//! All functions but [`Machine::is_up`] block. The lock of a machine is held for a single action,
//! never while waiting for a node's response.

use std::{
    ffi::OsString,
    fs::{self, File},
    io,
    os::unix::process::{CommandExt, ExitStatusExt},
    path::{Path, PathBuf},
    process::{Child, ExitStatus, Stdio},
    sync::{
        Mutex, MutexGuard,
        atomic::{AtomicI32, Ordering},
    },
    thread,
    time::{Duration, Instant, SystemTime},
};

use agora_history::{Micros, NodeId};
use agora_scenario::cluster::{Damage, DiskFault, Part, Syscall};
use rustix::process::{Pid, Signal, kill_process, test_kill_process};

use crate::{
    clock,
    config::{self, Overrides},
    disk::{
        corrupt,
        faults::{self, Broken, Target},
        inject::Tracer,
    },
    environment,
    exits::{self, BugReport, Exit},
    net::Network,
    volume::Volume,
};

/// Time for a node to exit after SIGTERM.
const STOP_MAX: Duration = Duration::from_secs(45);
/// Number of log lines that are shown when a run fails.
const TAIL_LINES: usize = 20;

/// The program of a node, and the arguments before `start --config …`.
#[derive(Clone, Debug)]
pub struct NodeProgram {
    pub exe: PathBuf,
    pub prefix: Vec<OsString>,
    pub env: Vec<(OsString, OsString)>,
}

impl NodeProgram {
    /// Returns this program, which runs a node as `node start …`.
    ///
    /// # Errors
    /// If its path is not known.
    pub fn own() -> io::Result<NodeProgram> {
        Ok(NodeProgram { exe: std::env::current_exe()?, prefix: vec!["node".into()], env: Vec::new() })
    }

    pub fn agora(exe: impl Into<PathBuf>) -> NodeProgram {
        NodeProgram { exe: exe.into(), prefix: Vec::new(), env: Vec::new() }
    }

    /// Adds an environment variable.
    pub fn env(mut self, name: impl Into<OsString>, value: impl Into<OsString>) -> NodeProgram {
        self.env.push((name.into(), value.into()));
        self
    }
}

/// The properties that all nodes of a cluster share.
#[derive(Clone, Debug)]
pub struct Common {
    /// Directory of the run.
    pub dir: PathBuf,
    /// Number of founding nodes, whose ids begin with 1.
    pub founders: u64,
    pub lineage: u128,
    /// One binary, or two to switch between.
    pub programs: Vec<NodeProgram>,
    pub overrides: Overrides,
    /// Keys that only the first binary gets.
    pub new_keys: Overrides,
    pub disk_bytes: u64,
}

pub struct Machine {
    node: NodeId,
    dir: PathBuf,
    volume: Volume,
    /// Length of its log before this machine was created.
    log_from: u64,
    state: Mutex<State>,
    /// Id of its latest process, or 0.
    last_pid: AtomicI32,
}

/// A process that exited although it was neither stopped nor killed.
#[derive(Clone, Debug)]
struct Left {
    /// Time of its last log line, which may be much earlier than the detection.
    at: Instant,
    status: ExitStatus,
    lines: Vec<String>,
}

/// The variable part of a machine.
pub struct State {
    child: Option<Child>,
    /// Unexpected exits.
    left: Vec<Left>,
    /// The log file, and its length before the current process.
    log: PathBuf,
    life_from: u64,
    /// The process was requested to stop.
    is_stopping: bool,
    /// A system call was to kill this process. Whether it did is known only after the tracer is
    /// detached.
    was_trapped: bool,
    /// The machine is losing power, so an exit of its process does not count.
    loses_power: bool,
    /// The power is off.
    dark: bool,
    program: usize,
    lineage: u128,
    broken: Option<Broken>,
    /// The tracer that will kill it at a system call.
    trap: Option<Tracer>,
    /// A fault that needs a process and is applied at the next start.
    pending: Option<Pending>,
}

#[derive(Clone, Copy)]
enum Pending {
    Fault(DiskFault),
    Crash { call: Syscall, n: u64 },
}

impl Machine {
    /// Creates directory, disk and configuration without starting the node.
    ///
    /// # Errors
    /// The error of the system.
    pub fn create(common: &Common, node: NodeId) -> Result<Machine, String> {
        let dir = common.dir.join(format!("n{node}"));
        fs::create_dir_all(&dir).map_err(|error| format!("{}: {error}", dir.display()))?;
        let volume = Volume::create(&dir.join("disk.img"), &dir.join("disk"), common.disk_bytes)?;
        let log = dir.join("log");
        let log_from = length(&log);
        let state = State {
            child: None,
            left: Vec::new(),
            log,
            life_from: log_from,
            is_stopping: false,
            was_trapped: false,
            loses_power: false,
            dark: false,
            program: 0,
            lineage: common.lineage,
            broken: None,
            trap: None,
            pending: None,
        };
        let machine = Machine { node, dir, volume, log_from, state: Mutex::new(state), last_pid: AtomicI32::new(0) };
        machine.empty_data()?;
        machine.set_clock(0)?;
        machine.configure(common, &machine.lock())?;
        Ok(machine)
    }

    /// Returns its directory on the disk that never loses power.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    pub fn volume(&self) -> &Volume {
        &self.volume
    }

    pub fn data(&self) -> PathBuf {
        self.volume.root().join("data")
    }

    pub fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Returns whether its process is running.
    ///
    /// The runtime of the clients calls this, so it does not wait for the lock. An action holds that
    /// for seconds while a tracer detaches or a disk is mounted, which would look like an outage.
    pub fn is_up(&self) -> bool {
        match self.state.try_lock() {
            Ok(mut state) => state.pid().is_some(),
            Err(_) => {
                Pid::from_raw(self.last_pid.load(Ordering::Relaxed)).is_some_and(|pid| test_kill_process(pid).is_ok())
            }
        }
    }

    fn configure(&self, common: &Common, state: &State) -> Result<(), String> {
        let lineage = state.lineage;
        // In the other cluster it is a founder.
        let stranger = Some(self.node).filter(|node| lineage != common.lineage && *node > common.founders);
        let founders = (1..=common.founders).chain(stranger);
        let new_keys = if state.program == 0 { common.new_keys.clone() } else { Overrides::none() };
        let file = config::render_machine(lineage, founders, self.node, &self.data(), &new_keys.and(&common.overrides));
        self.write("node.toml", &file)
    }

    fn write(&self, name: &str, text: &str) -> Result<(), String> {
        let path = self.dir.join(name);
        fs::write(&path, text).map_err(|error| format!("{}: {error}", path.display()))
    }

    /// Sets the offset of its wall clock.
    ///
    /// # Errors
    /// Those of the file system.
    pub fn set_clock(&self, offset_ms: i64) -> Result<(), String> {
        clock::set(&self.dir.join("clock"), offset_ms).map_err(|error| format!("clock of node {}: {error}", self.node))
    }

    /// Starts the process, unless it is running.
    ///
    /// # Errors
    /// The error of the system.
    pub fn start(&self, common: &Common, network: &Network) -> Result<(), String> {
        let mut state = self.lock();
        if state.pid().is_some() {
            return Ok(());
        }
        if state.dark {
            network.power_on(self.node)?;
            state.dark = false;
        }
        let log = File::options().create(true).append(true).open(&state.log);
        let log = log.map_err(|error| format!("{}: {error}", state.log.display()))?;
        state.life_from = length(&state.log);
        (state.is_stopping, state.was_trapped, state.loses_power) = (false, false, false);
        // The keys depend on the binary.
        self.configure(common, &state)?;
        let program = &common.programs[state.program];
        let mut command = environment::command("nsenter");
        // `ip netns exec` would keep a copy of all mounts, and so of other nodes' disks.
        command
            .arg(format!("--net={}", Network::space(self.node)))
            .arg("--")
            .arg(&program.exe)
            .args(&program.prefix)
            .args(["start", "--config"])
            .arg(self.dir.join("node.toml"))
            .current_dir(&self.dir)
            .envs(program.env.iter().map(|(name, value)| (name, value)))
            .env("RUST_BACKTRACE", "1")
            .stdin(Stdio::null())
            .stdout(log.try_clone().map_err(|error| error.to_string())?)
            .stderr(log)
            // Only this process handles Ctrl-C.
            .process_group(0);
        clock::follow(&mut command, &self.dir.join("clock"));
        let child = command.spawn().map_err(|error| format!("nsenter: {error}"))?;
        self.last_pid.store(Pid::from_child(&child).as_raw_nonzero().get(), Ordering::Relaxed);
        state.child = Some(child);
        match state.pending.take() {
            Some(Pending::Fault(fault)) => self.break_now(&mut state, fault),
            Some(Pending::Crash { call, n }) => self.trap_now(&mut state, call, n),
            None => Ok(()),
        }
    }

    /// Breaks its disk. A fault of system calls needs a process and otherwise waits for the next
    /// start. An earlier fault is healed.
    ///
    /// # Errors
    /// If the fault is not possible.
    pub fn break_disk(&self, fault: DiskFault) -> Result<(), String> {
        let mut state = self.lock();
        state.mend()?;
        self.break_now(&mut state, fault)
    }

    fn break_now(&self, state: &mut State, fault: DiskFault) -> Result<(), String> {
        let needs_process = !matches!(fault, DiskFault::Full | DiskFault::Hung);
        let pid = state.pid();
        if pid.is_none() && needs_process {
            state.pending = Some(Pending::Fault(fault));
            return Ok(());
        }
        match faults::break_disk(&self.target(pid), fault) {
            Ok(broken) => state.broken = Some(broken),
            // The process exited before the tracer was attached.
            Err(_) if needs_process && state.pid().is_none() => state.pending = Some(Pending::Fault(fault)),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Heals its disk.
    ///
    /// # Errors
    /// If the disk stays broken.
    pub fn mend_disk(&self) -> Result<(), String> {
        self.lock().mend()
    }

    /// Kills the process at the n-th such call, counted from now or from its next start. Replaces a
    /// fault of its disk.
    ///
    /// # Errors
    /// If that is not possible.
    pub fn crash_at(&self, call: Syscall, n: u64) -> Result<(), String> {
        let mut state = self.lock();
        // A process can have only one tracer.
        state.mend()?;
        self.trap_now(&mut state, call, n)
    }

    fn trap_now(&self, state: &mut State, call: Syscall, n: u64) -> Result<(), String> {
        let Some(pid) = state.pid() else {
            state.pending = Some(Pending::Crash { call, n });
            return Ok(());
        };
        state.was_trapped = true;
        match faults::crash_at(&self.target(Some(pid)), call, n) {
            Ok(trap) => state.trap = Some(trap),
            // The call may have happened while the tracer was attached.
            Err(_) if state.pid().is_none() => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn target(&self, pid: Option<Pid>) -> Target {
        Target {
            pid: pid.map_or(0, |pid| pid.as_raw_nonzero().get().unsigned_abs()),
            data_dir: self.data(),
            mount: Some(self.volume.root().to_owned()),
            scratch: self.dir.clone(),
        }
    }

    /// Damages bytes of a stopped node and returns a description.
    ///
    /// # Errors
    /// If it is running, or has no such bytes.
    pub fn corrupt(&self, part: Part, damage: Damage) -> Result<String, String> {
        self.while_down(|_| corrupt::corrupt(&self.data(), part, damage))
    }

    /// Stops the process with SIGTERM and waits for it.
    ///
    /// # Errors
    /// If it does not exit in time. Then it is killed.
    pub fn stop(&self) -> Result<(), String> {
        self.lock().is_stopping = true;
        self.signal(&[Signal::TERM, Signal::CONT])?;
        let until = Instant::now() + STOP_MAX;
        while Instant::now() < until {
            let mut state = self.lock();
            match state.child.as_mut().map(Child::try_wait) {
                None => return Ok(()),
                Some(Ok(Some(status))) => {
                    state.child = None;
                    state.ended(status);
                    state.remove_faults();
                    return if status.success() {
                        Ok(())
                    } else {
                        Err(format!("node {} exited with {status} after SIGTERM", self.node))
                    };
                }
                Some(_) => drop(state),
            }
            thread::sleep(Duration::from_millis(10));
        }
        let mut state = self.lock();
        state.kill();
        state.reap();
        Err(format!("node {} did not exit within {STOP_MAX:?} of SIGTERM", self.node))
    }

    /// Sends signals to the process, if it is running.
    ///
    /// # Errors
    /// If the kernel rejects them.
    pub fn signal(&self, signals: &[Signal]) -> Result<(), String> {
        let mut state = self.lock();
        let Some(pid) = state.pid() else { return Ok(()) };
        for signal in signals {
            kill_process(pid, *signal).map_err(|error| format!("{signal:?} to node {}: {error}", self.node))?;
        }
        Ok(())
    }

    /// Runs a function that needs the node to be stopped.
    ///
    /// # Errors
    /// If it is running.
    pub fn while_down<T>(&self, work: impl FnOnce(&mut State) -> Result<T, String>) -> Result<T, String> {
        let mut state = self.lock();
        if state.pid().is_some() {
            return Err(format!("node {} runs", self.node));
        }
        work(&mut state)
    }

    /// Empties the data directory of a stopped node.
    ///
    /// # Errors
    /// If it is running, or files cannot be removed.
    pub fn wipe(&self) -> Result<(), String> {
        self.while_down(|_| self.empty_data())
    }

    fn empty_data(&self) -> Result<(), String> {
        let data = self.data();
        remove(&data)?;
        config::remove_peer_marks(&self.dir.join("node.toml")).map_err(|error| error.to_string())?;
        fs::create_dir(&data).map_err(|error| format!("{}: {error}", data.display()))
    }

    /// Copies the data of a stopped node.
    ///
    /// # Errors
    /// If it is running, or the copy fails.
    pub fn keep(&self) -> Result<(), String> {
        self.while_down(|_| corrupt::copy_tree(&self.data(), &self.dir.join("kept")))
    }

    /// Restores the copy of the data.
    ///
    /// # Errors
    /// If it is running, there is no copy, or it cannot be restored.
    pub fn restore(&self) -> Result<(), String> {
        self.while_down(|_| {
            let kept = self.dir.join("kept");
            if !kept.is_dir() {
                return Err(format!("there is no copy of the data of node {}", self.node));
            }
            corrupt::copy_tree(&kept, &self.data())
        })
    }

    /// Turns a stopped node into a node of another cluster.
    ///
    /// # Errors
    /// If it is running, or files cannot be written.
    pub fn refound(&self, common: &Common) -> Result<(), String> {
        self.while_down(|state| {
            state.lineage = state.lineage.wrapping_add(1);
            self.empty_data()?;
            self.configure(common, state)
        })
    }

    /// Uses the other binary from the next start on.
    pub fn swap_program(&self, common: &Common) {
        let mut state = self.lock();
        state.program = (state.program + 1) % common.programs.len();
    }

    /// Returns the state of the process and the end of its log.
    pub fn evidence(&self) -> String {
        let (up, left) = {
            let mut state = self.lock();
            let up = if state.pid().is_some() { "up" } else { "down" };
            (up, state.left.iter().map(|left| left.status.to_string()).collect::<Vec<_>>())
        };
        let left = if left.is_empty() { String::new() } else { format!(", exited by itself: {}", left.join(", ")) };
        let log = fs::read(self.dir.join("log")).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let lines: Vec<&str> = log.lines().collect();
        let tail = lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n");
        format!("--- node {} is {up}{left}; the end of {}\n{tail}\n", self.node, self.dir.join("log").display())
    }

    /// Returns all unexpected exits, with times since `began`.
    pub fn exits(&self, began: Instant) -> Vec<Exit> {
        let mut state = self.lock();
        let _ = state.pid();
        let micros = |at: Instant| Micros::try_from(at.saturating_duration_since(began).as_micros());
        let end = |left: &Left| Exit {
            node: self.node,
            at: micros(left.at).unwrap_or(Micros::MAX),
            status: left.status,
            lines: left.lines.clone(),
        };
        state.left.iter().map(end).collect()
    }

    /// Returns the bugs that its log reports, over all starts.
    pub fn bug_reports(&self) -> Vec<BugReport> {
        let log = self.lock().log.clone();
        exits::bug_reports(self.node, &log, self.log_from)
    }
}

impl State {
    /// Returns the process id, if the process is running.
    pub fn pid(&mut self) -> Option<Pid> {
        let child = self.child.as_mut()?;
        match child.try_wait() {
            Ok(None) => Some(Pid::from_child(child)),
            Ok(Some(status)) => {
                self.child = None;
                self.ended(status);
                self.remove_faults();
                None
            }
            Err(_) => None,
        }
    }

    /// Records an exit, unless it was expected.
    fn ended(&mut self, status: ExitStatus) {
        let was_meant = (self.is_stopping && status.success())
            || (self.was_trapped && status.signal() == Some(Signal::KILL.as_raw()))
            || self.loses_power;
        if was_meant {
            return;
        }
        let written = fs::metadata(&self.log).and_then(|file| file.modified());
        let age = written.ok().and_then(|at| SystemTime::now().duration_since(at).ok()).unwrap_or_default();
        let now = Instant::now();
        let at = now.checked_sub(age).unwrap_or(now);
        self.left.push(Left { at, status, lines: exits::last_lines(&self.log, self.life_from) });
    }

    /// Sends SIGKILL without pending. Thaws the disk first, because a process that waits for a
    /// frozen disk cannot die.
    pub fn kill(&mut self) {
        if let Some(child) = &mut self.child {
            // It may have exited by itself.
            let _ = child.kill();
        }
        self.remove_faults();
    }

    /// Removes the faults that need the process, and thaws the disk.
    fn remove_faults(&mut self) {
        self.trap = None;
        if matches!(self.broken, Some(Broken::Traced(_) | Broken::Frozen(_))) {
            self.broken = None;
        }
    }

    fn mend(&mut self) -> Result<(), String> {
        self.pending = None;
        if let Some(trap) = self.trap.take() {
            trap.detach();
        }
        match self.broken.take() {
            // The file that filled it was lost with the power.
            Some(Broken::Full(filler)) if !filler.exists() => Ok(()),
            Some(broken) => faults::mend(broken),
            None => Ok(()),
        }
    }

    /// Waits for a process that was killed. If it had exited before, that is recorded.
    pub fn reap(&mut self) {
        if let Some(mut child) = self.child.take()
            && let Ok(status) = child.wait()
            && status.signal() != Some(Signal::KILL.as_raw())
        {
            self.ended(status);
        }
    }

    /// Expects the loss of power. If the process has exited before, that is recorded.
    pub fn expect_power_loss(&mut self) {
        let _ = self.pid();
        self.loses_power = true;
    }

    /// Marks the power as off until the next start.
    pub fn set_dark(&mut self) {
        self.dark = true;
    }
}

/// Returns the length of a file, or 0 if it does not exist.
fn length(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |file| file.len())
}

fn remove(path: &Path) -> Result<(), String> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(format!("{}: {error}", path.display())),
        _ => Ok(()),
    }
}
