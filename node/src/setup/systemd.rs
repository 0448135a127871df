//! The unit `agora.service`, its user and its program.

use std::{
    fs,
    net::TcpStream,
    path::Path,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};

use crate::config::Address;

const UNIT: &str = include_str!("../../../deploy/agora.service");
/// Creates the user and its folders, unless they exist.
const PREPARATION: &str = include_str!("../../../deploy/package/postinst");
/// The folders of units, in the order in which systemd searches them.
const UNIT_DIRS: [&str; 4] =
    ["/etc/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];
/// Puts the program `$1` and the unit `$2` where the tarball does. The service cannot read home folders.
const INSTALLATION: &str = r#"
    umask 022
    program=/usr/local/bin/agora unit=/usr/local/lib/systemd/system/agora.service
    install -D "$1" $program.installing
    mkdir -p ${unit%/*}
    printf %s "$2" >$unit.installing
    for file in $program $unit; do sync $file.installing; mv -f $file.installing $file; done"#;
const START_TIMEOUT: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub fn is_present() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Runs a program of the system, and returns its output.
pub fn execute(command: &mut Command) -> anyhow::Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.output().with_context(|| format!("cannot run {program}"))?;
    ensure!(output.status.success(), "{program} failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn systemctl(verb: &str) -> anyhow::Result<()> {
    execute(Command::new("systemctl").args([verb, "agora"])).map(drop)
}

fn installed_unit() -> Option<String> {
    UNIT_DIRS.iter().find_map(|dir| fs::read_to_string(Path::new(dir).join("agora.service")).ok())
}

/// Adds what a package would have installed. Refuses a unit that would run another release.
pub fn install() -> anyhow::Result<()> {
    if let Some(unit) = installed_unit() {
        check_release(&unit)?;
    } else {
        execute(Command::new("sh").args(["-ec", INSTALLATION, "sh"]).arg(std::env::current_exe()?).arg(UNIT))?;
    }
    execute(Command::new("sh").args(["-c", PREPARATION, "sh", "configure"])).map(drop)
}

fn check_release(unit: &str) -> anyhow::Result<()> {
    let program = unit.lines().find_map(|line| line.strip_prefix("ExecStart=")?.split(' ').next());
    let program = program.context("agora.service starts no program: run `systemctl unmask agora`, or remove it")?;

    let own = concat!("agora ", env!("CARGO_PKG_VERSION"));
    let installed = execute(Command::new(program).arg("--version"))?;
    ensure!(installed == own, "the service would run {program}, which is {installed}: install the package of {own}");
    Ok(())
}

pub fn is_active() -> bool {
    systemctl("is-active").is_ok()
}

pub fn stop() -> anyhow::Result<()> {
    if installed_unit().is_some() { systemctl("stop") } else { Ok(()) }
}

/// Starts the service now and at every boot, and waits until it listens.
pub fn start(listen: &Address) -> anyhow::Result<()> {
    systemctl("enable")?;
    // This lifts the limit of starts, and fails for a unit that has never run.
    let _ = systemctl("reset-failed");
    systemctl("start")?;

    let deadline = Instant::now() + START_TIMEOUT;
    while is_active() && Instant::now() < deadline {
        if TcpStream::connect(listen.to_string()).is_ok() {
            return Ok(());
        }
        thread::sleep(POLL_INTERVAL);
    }

    let log = execute(Command::new("journalctl").args(["-u", "agora", "-n", "15", "-o", "cat"])).unwrap_or_default();
    bail!("the service has not started: correct what `journalctl -u agora` reports, and repeat this command\n{log}")
}
