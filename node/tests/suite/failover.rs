//! A node that cannot sell closes its public port, so that browsers try the other hosts.

use rustix::process::Signal;

use crate::{
    diagnosis::{check, run},
    machine::{Client, Machine, Process, free_ports, wait_for},
};

/// Returns the address of the port. It answers the probes in plain HTTP, so it needs no authority that responds.
fn with_public_port(machine: &Machine) -> String {
    let address = format!("127.0.0.1:{}", free_ports(1));
    machine.edit(|table| {
        table["http"]["public"] = format!("https://{address}").into();
        table["acme"]["domains"] = "shop.test".into();
        table["acme"]["directory"] = format!("https://127.0.0.1:{}/directory", free_ports(1)).into();
    });
    address
}

fn status_at(client: &Client, path: &str) -> Option<u16> {
    client.request("GET", path, None, "").map(|(status, _)| status)
}

fn readiness(address: &str) -> Option<u16> {
    status_at(&Client::connect(address)?, "/readyz")
}

#[test]
fn a_cut_off_node_closes_its_public_port_unless_it_is_the_last_one() {
    let machines = Machine::cluster(3);
    let machine = &machines[0];
    let public = with_public_port(machine);
    let mut nodes = Vec::from_iter(machines.iter().map(|machine| Process::start(&mut machine.start(&[]))));
    machine.wait_ready(&mut nodes[0]);

    wait_for("the offer", || run(machine, "doctor").1.contains("http.failover=true"));
    machine.edit(|table| table["http"]["failover"] = true.into());
    check(machine, "config reload", true, "http.failover");
    let browser = Client::connect(&public).unwrap();
    assert_eq!(status_at(&browser, "/livez"), Some(200));

    // To the first node, this looks like a broken network.
    nodes[1..].iter().for_each(|node| node.signal(Signal::STOP));
    wait_for("the closed port", || Client::connect(&public).is_none());
    wait_for("the closed connection", || status_at(&browser, "/livez").is_none());
    assert_eq!(readiness(&machine.http), Some(503));

    nodes[1..].iter().for_each(|node| node.signal(Signal::CONT));
    wait_for("the open port", || readiness(&public) == Some(200));

    nodes[1..].iter().for_each(|node| node.signal(Signal::STOP));
    wait_for("the closed port", || Client::connect(&public).is_none());
    nodes.truncate(1);
    wait_for("the last node", || readiness(&public) == Some(503));
}

#[test]
fn a_node_that_its_leader_cannot_reach_leaves_buyers_to_the_nodes_that_sell() {
    let machines = Machine::cluster(3);
    let machine = &machines[0];
    let public = with_public_port(machine);
    machine.edit(|table| table["http"]["failover"] = true.into());
    let mut nodes = Vec::from_iter(machines.iter().map(|machine| Process::start(&mut machine.start(&[]))));
    machine.wait_ready(&mut nodes[0]);

    nodes.remove(0).stop(Signal::TERM);
    machine.edit(|table| table["peer"]["listen"] = format!("127.0.0.1:{}", free_ports(1)).into());
    let _node = Process::start(&mut machine.start(&[]));

    wait_for("the closed port", || machine.log().contains("public_ports_closed"));
    assert_eq!([readiness(&public), readiness(&machine.http)], [None, Some(503)]);
    assert_eq!(readiness(&machines[1].http), Some(200));
}
