//! Clusters of three to five nodes in one process. They are one program, because the engine is
//! compiled into each test program, which takes longer than the tests.

mod common;

mod addresses;
mod cluster;
mod damage;
mod growth;
mod idle;
mod pace;
mod reach;
mod reads;
mod snapshots;
mod strangers;
mod supervision;
mod time;
mod upgrade;
