//! Empty nodes without a mark, whose shop is in their bucket.

use std::fs;

use agora_fake_providers::FakeBucket;

use crate::{
    growth::refused_start,
    machine::{Machine, Process, wait_for},
};

#[test]
fn a_late_node_joins_its_running_shop_but_founds_no_second_one() {
    let bucket = FakeBucket::start("backups", true);
    let machines = Machine::cluster(3);
    let place = [("store", "s3"), ("endpoint", bucket.url()), ("bucket", "backups"), ("key_id", "a"), ("secret", "b")];
    for machine in &machines {
        machine.edit(|table| {
            table["backup"].as_table_mut().unwrap().extend(place.map(|(key, value)| (key.to_owned(), value.into())));
        });
    }
    let start = |at: usize| Process::start(&mut machines[at].start(&[]));

    let founders = [0, 1].map(start);
    wait_for("the archive", || bucket.files().keys().any(|name| name.ends_with("state/head")));
    drop(founders);

    assert!(refused_start(&machines[2]).contains("the bucket has backups"), "{}", machines[2].log());
    assert!(!fs::exists(machines[2].config.with_file_name("data/n3")).unwrap());

    let mut founders = [0, 1].map(start);
    machines[0].wait_ready(&mut founders[0]);
    machines[2].wait_ready(&mut start(2));
}
