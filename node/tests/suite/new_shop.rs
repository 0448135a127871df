//! `agora run`, from an empty directory to the owner's second day.

use std::fs::{self, File};

use rustix::process::Signal;

use crate::machine::{Client, Process, agora, free_ports, wait_for};

#[test]
fn one_command_starts_a_closed_shop_that_keeps_its_owner() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports(2).to_string());
    let (shop, printed) = (dir.path().join("shop"), dir.path().join("printed"));
    let run = || {
        let mut command = agora(&[], &["run", "--dir", shop.to_str().unwrap(), "--http-port", &port]);
        let node = Process::start(command.stdout(File::create(&printed).unwrap()));
        let text = || fs::read_to_string(&printed).unwrap();
        wait_for("the addresses", || text().contains("console") && text().ends_with('\n'));
        (node, text(), Client::connect(&format!("127.0.0.1:{port}")).unwrap())
    };
    let (node, text, client) = run();
    assert_eq!(client.request("GET", "/api/v2/storefront/products", None, "").unwrap().0, 403);
    assert!(text.contains("/backups\n") && text.contains("connect a bucket and save the recovery file"), "{text}");
    let token = text.split_once("?owner=").unwrap().1.trim();
    let credentials = r#""email":"ada@example.com","password":"correct horse""#;
    let claim = format!(r#"{{"token":"{token}",{credentials}}}"#);
    assert_eq!(client.request("POST", "/api/v2/auth/first-owner", None, &claim).unwrap().0, 200);
    drop(client);
    assert_eq!(node.stop(Signal::TERM).code(), Some(0));

    let (_node, text, client) = run();
    assert!(!text.contains("?owner="), "{text}");
    assert_eq!(client.request("POST", "/api/v2/auth/login", None, &format!("{{{credentials}}}")).unwrap().0, 200);
}

#[test]
fn a_refused_domain_or_setting_leaves_no_shop() {
    let dir = tempfile::tempdir().unwrap();
    let port = free_ports(2).to_string();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let public = format!("--set=http.public=https://{}", taken.local_addr().unwrap());
    let authority = format!("--set=acme.directory=https://{}", taken.local_addr().unwrap());

    for (option, advice) in [
        ("--set=log.level=info", "stop what listens there"),
        ("--domain=*.shop.test", "list each name"),
        ("--set=acme.mail=a", "is not a key"),
        ("--set=outbound.ca_file=absent", "cannot read absent"),
    ] {
        let words =
            ["run", "--http-port", &port, "--domain=shop.test", "--skip-dns-check", &public, &authority, option];
        let error = String::from_utf8(agora(&[], &words).current_dir(&dir).output().unwrap().stderr).unwrap();
        assert!(error.contains(advice), "{error}");
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 0);
    }
}
