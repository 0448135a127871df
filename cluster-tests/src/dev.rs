//! Runs `agora dev` as a child process.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::Path,
    process::Stdio,
    time::Duration,
};

use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::Value;

use crate::{
    client::{Client, Endpoint},
    cluster::{Killed, wait_exit},
    environment,
    shop::text,
};

/// A running `agora dev`.
pub struct Dev {
    pub child: Killed,
    /// The line that `--json` prints.
    pub ready: Value,
}

impl Dev {
    pub fn start(binary: &str, data: &Path, port: u16, more: &[&str]) -> Dev {
        let child = environment::command(binary)
            .args(["dev", "--json", "--http-port", &port.to_string(), "--data-dir"])
            .arg(data)
            .args(more)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(File::create(data.with_extension("log")).expect("a log file"))
            .spawn()
            .expect("agora dev");
        let mut child = Killed(child);
        let mut line = String::new();
        let out = child.0.stdout.take().expect("its output");
        BufReader::new(out).read_line(&mut line).expect("a line");
        let ready = serde_json::from_str(&line).unwrap_or_else(|error| {
            let printed = std::fs::read_to_string(data.with_extension("log")).unwrap_or_default();
            panic!("the output is not one line of JSON: {error}: {line:?}\n{printed}")
        });
        Dev { child, ready }
    }

    /// Starts with an empty shop in a new directory. The demo shop takes longer than most tests.
    pub fn without_demo(binary: &str, data: &Path, port: u16, more: &[&str]) -> Dev {
        std::fs::create_dir(data).expect("a new directory");
        std::fs::write(data.join("demo.json"), r#"{"account": "", "skus": []}"#).expect("the note of the demo");

        Dev::start(binary, data, port, more)
    }

    pub fn client(&self) -> Client {
        let nodes = self.ready["nodes"].as_array().expect("nodes");
        let endpoints: Vec<Endpoint> = nodes
            .iter()
            .map(|node| (node["id"].as_u64().expect("an id"), text(node, "http").replace("http://", "")))
            .collect();
        Client::new(endpoints, &text(&self.ready, "shop_key"), &text(&self.ready, "admin_key"))
    }

    pub fn pids(&self) -> Vec<Pid> {
        let nodes = self.ready["nodes"].as_array().expect("nodes");
        let raw = nodes.iter().map(|node| node["pid"].as_i64().expect("a pid") as i32);
        raw.map(|pid| Pid::from_raw(pid).expect("a pid")).collect()
    }

    pub fn stop(mut self, signal: Signal) {
        let pids = self.pids();
        kill_process(Pid::from_child(&self.child.0), signal).expect("a signal to an own child");
        let status = wait_exit(&mut self.child.0, Duration::from_secs(60)).expect("agora dev stops after a signal");
        assert!(status.success(), "agora dev exited with {status}");
        for pid in pids {
            assert!(test_kill_process(pid).is_err(), "a node outlived agora dev");
        }
    }
}
