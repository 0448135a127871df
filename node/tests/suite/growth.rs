//! The first node of a shop that has grown: its addresses, its start without a majority, and its empty disk.

use std::{fs, process::Stdio};

use crate::machine::{Machine, Process, agora, free_ports, wait_for};

/// Returns all that a command has printed.
pub fn run(machine: &Machine, line: &str) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    let done = agora(&[], &words).arg("--config").arg(&machine.config).output().unwrap();
    String::from_utf8([done.stdout, done.stderr].concat()).unwrap()
}

/// Returns two machines whose files name only the first as a member, and the peer address of the second.
fn founder_and_joiner() -> (Vec<Machine>, String) {
    let machines = Machine::cluster(2);
    let mut peer = String::new();
    for machine in &machines {
        machine.edit(|table| {
            let second = table["cluster"]["members"].as_array_mut().unwrap().remove(1);
            second["peer"].as_str().unwrap().clone_into(&mut peer);
        });
    }
    (machines, peer)
}

#[test]
fn the_first_node_starts_without_a_majority_but_not_without_its_data() {
    let (machines, peer) = founder_and_joiner();
    let first = &machines[0];
    let dir = first.config.parent().unwrap();
    let mut nodes = Vec::from_iter(machines.iter().map(|machine| Process::start(&mut machine.start(&[]))));
    let client = first.wait_ready(&mut nodes[0]);
    assert_eq!(first.create_sku(&client), Some(201));

    run(first, &format!("cluster add 2 --peer 127.0.0.1:{} --http {}", free_ports(1), machines[1].http));
    wait_for("the diagnosis", || run(first, "doctor").contains("node 1 cannot reach node 2"));
    run(first, &format!("cluster add 2 --peer {peer} --http {}", machines[1].http));
    wait_for("the promotion", || run(first, "cluster promote 2").contains("is a voter"));
    run(first, "backup create");
    drop(nodes);

    fs::copy(&first.config, dir.join("shop.toml")).unwrap();
    let alone = Process::start(agora(&[], &["run", "--dir"]).arg(dir).stdout(Stdio::null()).stderr(Stdio::null()));
    wait_for("the status", || run(first, "cluster status").contains("n1 is not ready"));
    assert!(run(first, "doctor").contains("not_ready"));
    drop(alone);

    let restored = run(first, "backup restore latest");
    assert!(restored.contains("cluster.members lacks node 2"), "{restored}");

    let data = dir.join("data/n1");
    fs::remove_dir_all(&data).unwrap();
    let refusal = refused_start(first);
    assert!(refusal.contains("has had peers") && !data.exists(), "{refusal}");

    // Starting over works, until the other node shows that the shop still exists.
    fs::remove_file(refusal.trim().rsplit_once("delete ").unwrap().1).unwrap();
    let mut second_shop = Process::start(&mut first.start(&[]));
    first.wait_ready(&mut second_shop);
    let member = Process::start(&mut machines[1].start(&[]));
    assert_eq!(second_shop.wait().code(), Some(1));
    drop(member);
    assert!(refused_start(first).contains("second shop"));
}

fn refused_start(machine: &Machine) -> String {
    assert_eq!(Process::start(&mut machine.start(&[])).wait().code(), Some(1));
    machine.log()
}
