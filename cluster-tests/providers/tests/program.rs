//! The program describes its servers. This test also makes `cargo test` build the program, which
//! the browser tests and the check of the SDKs need.

use std::{
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};

use agora_fake_providers::Brand;
use serde_json::Value;

#[test]
fn program_prints_the_address_and_keys_of_each_provider() {
    let mut program = Command::new(env!("CARGO_BIN_EXE_agora-fake-providers")).stdout(Stdio::piped()).spawn().unwrap();
    let line = BufReader::new(program.stdout.take().unwrap()).lines().next();
    program.kill().unwrap();
    program.wait().unwrap();
    let described: Value = serde_json::from_str(&line.unwrap().unwrap()).unwrap();
    for fake in Brand::ALL.map(|brand| &described[brand.name()]) {
        assert!(fake["url"].as_str().unwrap().starts_with("http://127.0.0.1:") && fake["keys"].is_object());
    }
}
