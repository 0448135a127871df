//! Only C1 knows the rules of the shop, so a new rule changes no other checker.

use std::{fs, path::Path};

/// Fields whose meaning depends on the rules of the shop.
const OF_THE_SHOP: [&str; 12] = [
    ".price",
    ".unit_price",
    ".sellable",
    ".on_hand",
    ".reserved",
    ".available",
    ".balance",
    ".held",
    ".total",
    ".lines",
    ".steps",
    ".data",
];

#[test]
fn other_checkers_read_ids_versions_indexes_and_digests() {
    let mut read = 0;
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("src")).expect("sources") {
        let path = entry.expect("a source").path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let is_other = name.starts_with("c0") || name.starts_with("c1");
        if !is_other || name == "c01_model.rs" {
            continue;
        }
        read += 1;
        let text = fs::read_to_string(&path).expect("a source");
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
            let word = OF_THE_SHOP.iter().find(|word| {
                let is_end = |rest: &str| !rest.starts_with(|next: char| next.is_alphanumeric() || "_(".contains(next));
                line.match_indices(**word).any(|(at, _)| is_end(&line[at + word.len()..]))
            });
            // These two compare the data of events as a whole, or read to whom a notification goes.
            let is_of_messages = ["c14_webhooks.rs", "c15_notifications.rs"].contains(&name.as_str());
            let word = word.filter(|word| !(is_of_messages && **word == ".data"));
            assert!(word.is_none(), "{name} reads {word:?}: {line}");
        }
    }
    assert!(read > 5, "only {read} checkers were found; this test reads the wrong directory");
}
