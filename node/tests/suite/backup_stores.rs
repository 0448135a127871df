//! What the operator's commands say about a store that protects nothing.

use crate::{
    diagnosis::{check, run},
    machine::{Machine, Process, wait_for},
};

const KEY: &str = "0f1e2d3c4b5a69788796a5b4c3d2e1f000112233445566778899aabbccddeeff";
const COMMANDS: [&str; 3] = ["backup status", "doctor", "config check --running"];

fn start(machine: &Machine, store: &str, dir: &std::path::Path) -> Process {
    machine.edit(|table| {
        table["backup"]["key"] = KEY.into();
        table["backup"]["store"] = store.into();
        table["backup"]["dir"] = dir.to_str().unwrap().into();
        table["backup"]["archive_interval_ms"] = 500.into();
    });
    Process::start(&mut machine.start(&[]))
}

/// crate/crate #9961 and elastic/elasticsearch #19954: each node had its own directory for backups.
#[test]
fn different_stores_are_an_error_on_every_node_and_the_disk_of_the_data_a_warning() {
    let machines = Machine::cluster(2);
    let shared = machines[0].config.with_file_name("shared");
    let _first = start(&machines[0], "directory", &shared);

    for (store, words) in [("node", "backup.store is not set on node 2"), ("directory", "is not the leader's")] {
        let _second = start(&machines[1], store, &shared.with_file_name("private"));
        for machine in &machines {
            wait_for(words, || run(machine, COMMANDS[0]).1.contains(words));
        }
        for command in COMMANDS {
            wait_for(command, || matches!(run(&machines[0], command), (false, printed) if printed.contains(words)));
        }
    }

    let _second = start(&machines[1], "directory", &shared);
    let warning = "same disk as the data, and would be lost with it: connect a bucket";
    wait_for(warning, || matches!(run(&machines[1], COMMANDS[0]), (true, printed) if printed.contains(warning)));
    check(&machines[1], "config check --running --profile production", false, "warning: the backups are on");
}
