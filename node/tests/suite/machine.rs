//! One node on loopback, with its files in a temporary directory, and the little HTTP it takes to use it.

use std::{
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::PathBuf,
    process::{Child, Command, ExitStatus, Stdio},
    sync::{
        Arc,
        atomic::{AtomicU16, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tempfile::TempDir;

/// Time after which something that must happen has not. Only failures take this long.
const PATIENCE: Duration = Duration::from_secs(60);
/// Interval between two checks of a condition.
const STEP: Duration = Duration::from_millis(20);
/// Ports below those that the kernel gives to outgoing connections.
const PORTS: std::ops::Range<u16> = 10_000..27_000;

/// `agora` with arguments, started by another program if one is given, such as `nohup`.
pub fn agora(by: &[&str], words: &[&str]) -> Command {
    let line = [by, &[env!("CARGO_BIN_EXE_agora")], words].concat();
    let mut command = command(line[0]);
    command.args(&line[1..]);
    command
}

/// A program without input, and without the variables that a developer may have set for `agora`.
pub fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.stdin(Stdio::null());
    // A shop that is installed on this machine must not be found.
    command.env("AGORA_CONFIG", "");
    for name in ["AGORA_ENDPOINTS", "AGORA_SHOP_KEY", "AGORA_ADMIN_KEY", "AGORA_PEER_SECRET"] {
        command.env_remove(name);
    }
    command
}

/// Waits until a condition holds.
#[track_caller]
pub fn wait_for(what: &str, mut is_so: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !is_so() {
        assert!(Instant::now() < deadline, "waited in vain for {what}");
        thread::sleep(STEP);
    }
}

/// The first of that many free ports in a row, none of them returned before.
pub fn free_ports(count: u16) -> u16 {
    static NEXT: AtomicU16 = AtomicU16::new(0);
    // Neither may depend on `count`, or the ports of a stopped node would be given to another test.
    let span = PORTS.end - PORTS.start;
    let start = (std::process::id().wrapping_mul(193) % u32::from(span)) as u16;
    let mut bases =
        (0..span).map(|_| PORTS.start + start.wrapping_add(NEXT.fetch_add(count, Ordering::Relaxed)) % span);
    let is_free = |port: u16| PORTS.contains(&port) && TcpListener::bind(("127.0.0.1", port)).is_ok();
    bases.find(|base| (*base..*base + count).all(is_free)).expect("free ports")
}

#[test]
fn no_port_is_returned_twice() {
    let mut returned = std::collections::BTreeSet::new();
    for count in [1, 2, 4, 6, 10].repeat(100) {
        let base = free_ports(count);
        assert!((base..base + count).all(|port| returned.insert(port)), "{count} from {base}");
    }
}

/// A running process, killed with its test.
pub struct Process(pub Child);

impl Process {
    pub fn start(command: &mut Command) -> Process {
        Process(command.spawn().expect("a process"))
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.0), signal).expect("a signal to an own child");
    }

    /// Waits for the end of the process.
    #[track_caller]
    pub fn wait(&mut self) -> ExitStatus {
        let mut status = None;
        wait_for("the end of a process", || {
            status = self.0.try_wait().expect("an own child");
            status.is_some()
        });
        status.expect("waited for")
    }

    /// Waits for the end that a signal brings about.
    #[track_caller]
    pub fn stop(mut self, signal: Signal) -> ExitStatus {
        self.signal(signal);
        self.wait()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both fail if the process has ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The files of a node.
pub struct Machine {
    dir: Arc<TempDir>,
    /// The configuration file.
    pub config: PathBuf,
    /// Where clients reach the node.
    pub http: String,
    /// Bearer key of the shop.
    pub shop_key: String,
}

impl Machine {
    pub fn new() -> Machine {
        Machine::cluster(1).remove(0)
    }

    pub fn cluster(nodes: u16) -> Vec<Machine> {
        let dir = Arc::new(tempfile::tempdir().expect("a directory"));
        let port = free_ports(2 * nodes);
        let (count, http, peer) = (nodes.to_string(), port.to_string(), (port + nodes).to_string());
        let words = ["init", "--nodes", &count, "--http-port", &http, "--peer-port", &peer, "--dir"];
        let made = agora(&[], &words).arg(dir.path()).output().expect("agora init");
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        let config = dir.path().join("n1.toml");
        let text = fs::read_to_string(&config).expect("a file").replace("stop_delay_ms = 3000", "stop_delay_ms = 0");
        fs::write(&config, &text).expect("a file");
        let table: toml::Table = text.parse().expect("TOML");
        let shop_key = table["keys"]["shop"].as_str().expect("a key").to_owned();
        let machine = |at: u16| Machine {
            dir: Arc::clone(&dir),
            config: dir.path().join(format!("n{}.toml", at + 1)),
            http: format!("127.0.0.1:{}", port + at),
            shop_key: shop_key.clone(),
        };
        (0..nodes).map(machine).collect()
    }

    /// Changes the configuration file.
    pub fn edit(&self, change: impl FnOnce(&mut toml::Table)) {
        let mut table: toml::Table = fs::read_to_string(&self.config).expect("a file").parse().expect("TOML");
        change(&mut table);
        fs::write(&self.config, table.to_string()).expect("a file");
    }

    /// `agora start`, started by another program if one is given. Its logs are [`Machine::log`].
    pub fn start(&self, by: &[&str]) -> Command {
        let mut command = agora(by, &["start", "--config"]);
        let log = fs::File::create(self.log_path()).expect("a log file");
        command.arg(&self.config).stdout(Stdio::null()).stderr(log);
        command
    }

    pub fn log_path(&self) -> PathBuf {
        self.config.with_extension("log")
    }

    pub fn log(&self) -> String {
        fs::read_to_string(self.log_path()).unwrap_or_default()
    }

    /// Where the node keeps its rows.
    pub fn rows(&self) -> PathBuf {
        self.dir.path().join("data/n1/rows-1")
    }

    /// Waits until the node is ready; returns the connection that heard so.
    #[track_caller]
    pub fn wait_ready(&self, node: &mut Process) -> Client {
        let mut ready = None;
        wait_for("the node to be ready", || {
            if let Some(status) = node.0.try_wait().expect("an own child") {
                panic!("the node ended with {status}:\n{}", self.log());
            }
            let client = Client::connect(&self.http);
            ready = client
                .filter(|client| client.request("GET", "/readyz", None, "").is_some_and(|answer| answer.0 == 200));
            ready.is_some()
        });
        ready.expect("waited for")
    }

    /// Creates an SKU; returns the status of the response.
    pub fn create_sku(&self, client: &Client) -> Option<u16> {
        let body = json!({"sku_code": "A-1", "name": "one", "price": {"amount": 1, "currency": "CNY"}});
        client.request("POST", "/api/v2/skus", Some(&self.shop_key), &body.to_string()).map(|answer| answer.0)
    }
}

/// One connection to a node.
pub struct Client(TcpStream);

impl Client {
    pub fn connect(address: &str) -> Option<Client> {
        let stream = TcpStream::connect(address).ok()?;
        stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
        Some(Client(stream))
    }

    /// Status and body of the response; `None` if the connection is closed.
    pub fn request(&self, method: &str, path: &str, key: Option<&str>, body: &str) -> Option<(u16, String)> {
        let authorization = key.map(|key| format!("authorization: Bearer {key}\r\n")).unwrap_or_default();
        self.request_with(method, path, &authorization, body)
    }

    /// Each of `headers` ends with a line break.
    pub fn request_with(&self, method: &str, path: &str, headers: &str, body: &str) -> Option<(u16, String)> {
        let head = format!(
            "{method} {path} HTTP/1.1\r\nhost: node\r\ncontent-type: application/json\r\nidempotency-key: {path}\r\n\
             content-length: {}\r\n{headers}\r\n",
            body.len()
        );
        (&self.0).write_all((head + body).as_bytes()).ok()?;
        // One request at a time, so this holds nothing of the next response.
        let mut reader = BufReader::new(&self.0);
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            reader.read_line(&mut head).ok().filter(|bytes| *bytes > 0)?;
        }
        let head = head.to_ascii_lowercase();
        let status = head.split(' ').nth(1)?.parse().ok()?;
        if head.contains("transfer-encoding: chunked") {
            return Some((status, read_chunks(&mut reader)?));
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "))?.parse().ok()?;
        let mut body = vec![0; length];
        reader.read_exact(&mut body).ok()?;
        Some((status, String::from_utf8_lossy(&body).into_owned()))
    }
}

fn read_chunks(reader: &mut impl BufRead) -> Option<String> {
    let mut body = Vec::new();
    loop {
        let mut line = String::new();
        reader.read_line(&mut line).ok()?;
        let length = usize::from_str_radix(line.trim(), 16).ok()?;

        let mut chunk = vec![0; length + "\r\n".len()];
        reader.read_exact(&mut chunk).ok()?;
        if length == 0 {
            return String::from_utf8(body).ok();
        }
        body.extend_from_slice(&chunk[..length]);
    }
}
