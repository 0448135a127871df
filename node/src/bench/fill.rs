//! `agora bench fill`: writes the configurations of the three nodes that [`agora_load::fill`]
//! fills.

use std::path::Path;

use agora_load::fill::{self, EmptyNode};

use super::{
    cluster::{NODES, free_ports, plan},
    console,
};
use crate::{
    cli::FillCommand,
    config::{Config, keys::Setting},
    recovery::neighbours,
    setup::init::{self, Secrets},
    start,
};

/// Runs `agora bench fill`.
pub fn run(command: &FillCommand) -> anyhow::Result<()> {
    fill::run(&command.shop, console(command.json), |dir| configure(dir, &command.set))
}

/// Writes the files `n1.toml` … into `dir`, with the given settings.
fn configure(dir: &Path, settings: &[Setting]) -> anyhow::Result<Vec<EmptyNode>> {
    let mut plan = plan(free_ports(2 * NODES)?, settings);
    plan.header = "One node of a filled shop, made by `agora bench fill`.".to_owned();
    init::write_files(dir, &plan.drafts(&Secrets::fresh()?)?)?;
    let configs = (1..=NODES).map(|id| Config::load(&dir.join(format!("n{id}.toml"))));
    let configs: Vec<Config> = configs.collect::<Result<_, _>>()?;
    let node = |config: &Config| EmptyNode {
        id: config.node_id,
        cluster: config.cluster.clone(),
        lineage: config.lineage,
        members: neighbours::members(config),
        data_dir: config.data_dir.clone(),
        rows: start::row_options(config),
    };
    Ok(configs.iter().map(node).collect())
}
