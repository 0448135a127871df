//! A cluster on loopback. Each node has a plain directory, or a disk of its own that can lose
//! power. It supports everything except attacks on network and clocks, and starts much faster than
//! the [`processes`](crate::processes) in network namespaces, which need root.
//!
//! The processes are killed with the lab, also in a panic. If this process is killed, they exit
//! because their standard input is closed. A node can be started *held*, which means stopped before
//! its first instruction, so that a tracer sees its whole life.

use std::{
    collections::BTreeMap,
    fs::{self, OpenOptions},
    io,
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Stdio},
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};

use crate::{
    config::{self, Founding, Overrides, Place},
    environment,
    machine::NodeProgram,
    ports,
    volume::Volume,
};

const POLL: Duration = Duration::from_millis(2);
/// Arguments for a node that does not outlive this process.
const START: &[&str] = &["start", "--exit-with-stdin"];
/// Time for a process to stop itself before its first instruction.
const HELD_TIMEOUT: Duration = Duration::from_secs(10);

struct Node {
    child: Option<Child>,
    volume: Option<Volume>,
}

pub struct Lab {
    program: NodeProgram,
    root: PathBuf,
    disk_bytes: Option<u64>,
    founding: Founding,
    overrides: Overrides,
    /// Of all nodes, including removed ones: addresses are never reused.
    places: Mutex<BTreeMap<u64, Place>>,
    nodes: Mutex<BTreeMap<u64, Node>>,
}

impl Lab {
    /// Writes the configurations of `count` nodes without starting them.
    ///
    /// With `disk_bytes`, every node has a disk of its own, which needs root.
    ///
    /// # Errors
    /// If the directory cannot be written, or a disk cannot be created.
    pub fn new(
        program: &NodeProgram,
        root: &Path,
        count: u64,
        disk_bytes: Option<u64>,
        overrides: Overrides,
    ) -> Result<Lab, String> {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        environment::raise_open_files();
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let lineage = u128::from(std::process::id()) << 32 | u128::from(number) | 1 << 100;
        let mut lab = Lab {
            program: program.clone(),
            root: root.to_path_buf(),
            disk_bytes,
            founding: Founding { name: "lab".to_owned(), lineage, members: Vec::new() },
            overrides,
            places: Mutex::default(),
            nodes: Mutex::default(),
        };
        for id in 1..=count {
            lab.place(id)?;
        }
        lab.founding.members = (1..=count).map(|id| lab.place_of(id)).collect();
        for id in 1..=count {
            lab.write(id)?;
        }
        Ok(lab)
    }

    /// Prepares one more node, which is not a founding member.
    ///
    /// # Errors
    /// If its configuration cannot be written.
    pub fn prepare_joiner(&self, id: u64) -> Result<(), String> {
        self.place(id)?;
        self.write(id)
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, BTreeMap<u64, Node>> {
        // After a panic elsewhere, the nodes must still be killed.
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn place(&self, id: u64) -> Result<(), String> {
        let dir = self.root.join(format!("n{id}"));
        fs::create_dir_all(&dir).map_err(|error| format!("{}: {error}", dir.display()))?;
        let disk = |bytes| Volume::create(&dir.join("disk.img"), &dir.join("disk"), bytes);
        let volume = self.disk_bytes.map(disk).transpose()?;
        let address = || format!("127.0.0.1:{}", ports::free());
        let place = Place { id, http: address(), peer: address() };
        self.places.lock().unwrap_or_else(PoisonError::into_inner).insert(id, place);
        self.lock().insert(id, Node { child: None, volume });
        Ok(())
    }

    fn place_of(&self, id: u64) -> Place {
        self.places.lock().unwrap_or_else(PoisonError::into_inner)[&id].clone()
    }

    fn write(&self, id: u64) -> Result<(), String> {
        let path = self.config_path(id);
        let text = config::render(&self.founding, &self.place_of(id), &self.data_dir(id), &self.overrides);
        fs::write(&path, text).map_err(|error| format!("{}: {error}", path.display()))
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn config_path(&self, id: u64) -> PathBuf {
        self.root.join(format!("n{id}/node.toml"))
    }

    pub fn data_dir(&self, id: u64) -> PathBuf {
        let disk = if self.disk_bytes.is_some() { "disk/" } else { "" };
        self.root.join(format!("n{id}/{disk}data"))
    }

    pub fn http(&self, id: u64) -> String {
        self.place_of(id).http
    }

    pub fn peer(&self, id: u64) -> String {
        self.place_of(id).peer
    }

    pub fn nodes(&self) -> Vec<u64> {
        self.lock().keys().copied().collect()
    }

    /// Removes a node from the lab.
    pub fn forget(&self, id: u64) {
        self.kill(id);
        if let Some(volume) = self.lock().remove(&id).and_then(|node| node.volume) {
            let _ = volume.unmount();
        }
    }

    /// Returns the process id of a running node.
    pub fn pid(&self, id: u64) -> Option<u32> {
        self.lock().get(&id)?.child.as_ref().map(Child::id)
    }

    /// Returns whether a node's process is running. Does not consume its exit status.
    pub fn runs(&self, id: u64) -> bool {
        self.pid(id).is_some_and(is_running)
    }

    /// Starts a node with its current directory.
    ///
    /// # Errors
    /// If the process cannot be started.
    pub fn start(&self, id: u64) -> Result<(), String> {
        self.start_with(id, &self.program)
    }

    /// Starts a node with another program, such as an earlier release.
    ///
    /// # Errors
    /// If the process cannot be started.
    pub fn start_with(&self, id: u64, program: &NodeProgram) -> Result<(), String> {
        self.spawn(id, self.command_of(program, id, START))
    }

    /// Starts a node that is stopped before its first instruction, until [`Lab::release`].
    ///
    /// # Errors
    /// If the process cannot be started or does not stop.
    pub fn start_held(&self, id: u64) -> Result<u32, String> {
        let begun = self.command(id, START);
        let mut command = environment::command("sh");
        command.args(["-c", "kill -STOP $$; exec \"$0\" \"$@\""]).arg(begun.get_program()).args(begun.get_args());
        command.envs(begun.get_envs().filter_map(|(name, value)| Some((name, value?))));
        self.spawn(id, command)?;
        let pid = self.pid(id).ok_or("no process")?;
        let deadline = Instant::now() + HELD_TIMEOUT;
        while state_of(pid) != Some('T') {
            if Instant::now() > deadline {
                return Err(format!("process {pid} does not stop itself"));
            }
            std::thread::sleep(POLL);
        }
        Ok(pid)
    }

    /// Resumes a node.
    pub fn release(&self, id: u64) {
        let _ = self.signal(id, Signal::CONT);
    }

    /// Pauses a node.
    pub fn pause(&self, id: u64) {
        let _ = self.signal(id, Signal::STOP);
    }

    /// Returns a command of the program with a node's configuration.
    pub fn command(&self, id: u64, words: &[&str]) -> Command {
        self.command_of(&self.program, id, words)
    }

    fn command_of(&self, program: &NodeProgram, id: u64, words: &[&str]) -> Command {
        let mut command = environment::command(&program.exe);
        command.args(&program.prefix).args(words).arg("--config").arg(self.config_path(id));
        command.envs(program.env.iter().map(|(name, value)| (name, value)));
        command
    }

    /// Cuts the power of a node's disk and kills the node. When this returns, the disk is mounted
    /// again with the data that had reached it.
    ///
    /// # Errors
    /// If it has no disk of its own, or the disk does not recover.
    pub fn power_loss(&self, id: u64) -> Result<(), String> {
        let volume = self.lock().get(&id).and_then(|node| node.volume.clone());
        let volume = volume.ok_or("a plain directory cannot lose power")?;
        volume.power_off()?;
        self.kill(id);
        volume.power_on()
    }

    /// Sends a signal to a node.
    ///
    /// # Errors
    /// If it is not running.
    pub fn signal(&self, id: u64, signal: Signal) -> io::Result<()> {
        let pid = self.pid(id).and_then(|pid| Pid::from_raw(pid as i32));
        let pid = pid.ok_or_else(|| io::Error::other(format!("node {id} is not running")))?;
        Ok(kill_process(pid, signal)?)
    }

    fn spawn(&self, id: u64, mut command: Command) -> Result<(), String> {
        let path = self.log_path(id);
        let log = OpenOptions::new().create(true).append(true).open(&path);
        let log = log.map_err(|error| format!("{}: {error}", path.display()))?;
        let other = log.try_clone().map_err(|error| error.to_string())?;
        let mut nodes = self.lock();
        let node = nodes.get_mut(&id).ok_or_else(|| format!("no node {id}"))?;
        if node.child.is_some() {
            return Err(format!("node {id} is already running"));
        }
        let child = command.stdin(Stdio::piped()).stdout(other).stderr(log).spawn();
        node.child = Some(child.map_err(|error| format!("{}: {error}", command.get_program().display()))?);
        Ok(())
    }

    /// Kills a node with SIGKILL and waits until it has exited. Does nothing if it is not running.
    pub fn kill(&self, id: u64) {
        let _ = self.kill_all(&[id]);
    }

    /// Kills several nodes with SIGKILL, and only then waits for them. Ignores those that are not
    /// running.
    ///
    /// # Errors
    /// If a signal cannot be sent.
    pub fn kill_all(&self, ids: &[u64]) -> io::Result<()> {
        let mut nodes = self.lock();
        let mut children: Vec<Child> = ids.iter().filter_map(|id| nodes.get_mut(id)?.child.take()).collect();
        drop(nodes);
        let mut done = Ok(());
        for child in &mut children {
            done = done.and(child.kill());
        }
        for child in &mut children {
            done = done.and(child.wait().map(drop));
        }
        done
    }

    /// Sends SIGTERM. Returns whether the node exited with 0 in time.
    pub async fn stop(&self, id: u64) -> bool {
        let _ = self.signal(id, Signal::TERM);
        let left = self.exited(id, Duration::from_secs(45)).await.is_some_and(|status| status.success());
        self.kill(id);
        left
    }

    /// Waits for a process to exit. Returns `None` if it still runs after `patience`.
    pub async fn exited(&self, id: u64, patience: Duration) -> Option<ExitStatus> {
        let deadline = Instant::now() + patience;
        loop {
            let left = self.left(id);
            if left.is_some() || self.pid(id).is_none() || Instant::now() >= deadline {
                return left;
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Returns the exit status of a node's process once, if it has exited.
    pub fn left(&self, id: u64) -> Option<ExitStatus> {
        let mut nodes = self.lock();
        let child = &mut nodes.get_mut(&id)?.child;
        let status = child.as_mut()?.try_wait().expect("the state of an own child")?;
        *child = None;
        Some(status)
    }

    fn log_path(&self, id: u64) -> PathBuf {
        self.root.join(format!("n{id}/node.log"))
    }

    /// Returns the length of a node's output.
    pub fn output_bytes(&self, id: u64) -> u64 {
        fs::metadata(self.log_path(id)).map_or(0, |file| file.len())
    }

    /// Returns a node's output from this offset on.
    pub fn output_since(&self, id: u64, since: u64) -> String {
        let all = fs::read(self.log_path(id)).unwrap_or_default();
        String::from_utf8_lossy(all.get(since as usize..).unwrap_or_default()).into_owned()
    }

    /// Runs `agora verify` on a stopped node. Returns whether it succeeded, and its output.
    pub async fn verify(&self, id: u64) -> (bool, String) {
        let mut command = self.command(id, &["verify", "--json"]);
        let done = tokio::task::spawn_blocking(move || command.output()).await;
        match done {
            Ok(Ok(done)) => {
                let output_bytes =
                    String::from_utf8_lossy(&done.stdout).into_owned() + &String::from_utf8_lossy(&done.stderr);
                (done.status.success(), output_bytes)
            }
            other => (false, format!("{other:?}")),
        }
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        for id in self.nodes() {
            self.forget(id);
        }
    }
}

/// Returns whether a process exists and has not exited. In a container without an init process, an
/// orphan stays a zombie permanently.
pub fn is_running(pid: u32) -> bool {
    state_of(pid).is_some_and(|state| state != 'Z')
}

fn state_of(pid: u32) -> Option<char> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit_once(')')?.1.trim_start().chars().next()
}
