//! The binary `agora` under another name. Integration tests find it through
//! `CARGO_BIN_EXE_agora-test-node`, so they start the program that was compiled with them.

use std::process::ExitCode;

fn main() -> ExitCode {
    agora_node::main()
}
