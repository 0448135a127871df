//! `agora bench`: chooses or starts the nodes to measure. [`agora_load`] generates the load.
//!
//! Without `--endpoints` a benchmark starts three nodes itself and can then also measure their
//! processor time. With `--data` they begin with a large shop made by [`fill`].

mod cluster;
pub mod fill;
pub mod rehearsal;

use std::pin::pin;

use agora_load::{
    Cluster, Console,
    args::{CheckoutArgs, Scenario, SideWork, SoakArgs, StorefrontArgs},
    book::Book,
};
use anyhow::{anyhow, bail, ensure};
use tokio::sync::mpsc;

use self::cluster::OwnCluster;
pub use self::cluster::free_ports;
use crate::{
    cli::MeasureCommand,
    config::keys::Setting,
    operation::access::{self, KeyOf},
    running::limits,
    setup::init,
    terminal::{output, signals::Signals, stderr},
};

/// Time to pay in a benchmark that waits for orders to expire, in milliseconds.
const SHORT_ORDER_TTL_MS: i64 = 5_000;

/// Runs a benchmark. Must be called within a `LocalSet`.
pub async fn run(command: MeasureCommand) -> anyhow::Result<()> {
    let (scenario, mut nodes) = command.into_parts();
    agora_load::check(scenario.load())?;
    limits::raise_open_files(scenario.connections_max());
    let mut signals = Signals::receive()?;
    let console = console(nodes.access.json);
    let env = |name: &str| std::env::var(name).ok();
    let external =
        !nodes.access.endpoints.is_empty() || nodes.access.config.is_some() || env("AGORA_ENDPOINTS").is_some();
    if external {
        ensure!(
            nodes.set.is_empty(),
            "--set is for nodes that the benchmark starts itself: change the configuration files of your nodes instead"
        );
        ensure!(nodes.data.is_none(), "--data is for nodes that the benchmark starts itself");
        ensure!(nodes.program.is_none(), "--program is for nodes that the benchmark starts itself");
        let (endpoints, shop_key) = access::resolve(&nodes.access, nodes.shop_key.as_deref(), KeyOf::Shop, &env)?;
        let admin_key = access::resolve(&nodes.access, nodes.access.admin_key.as_deref(), KeyOf::Admin, &env)
            .ok()
            .map(|(_, key)| key);
        let cluster = Cluster { endpoints, shop_key, admin_key, pids: Vec::new(), book: None, mock_key: None };
        return tokio::select! {
            result = agora_load::run(&scenario, cluster, None, console) => result,
            _ = signals.stop() => bail!("interrupted"),
        };
    }
    console.progress("starting three nodes …");
    let mut needed = settings_for(&scenario)?;
    needed.retain(|(section, key, _)| !nodes.set.iter().any(|given| (given.0, given.1) == (*section, *key)));
    nodes.set.extend(needed);
    let book = nodes.data.as_deref().map(Book::read).transpose()?;
    let mut own = OwnCluster::start(&nodes.set, nodes.data.as_deref(), nodes.program.as_deref()).await?;
    let (shop_key, admin_key) = (own.shop_key.clone(), Some(own.admin_key.clone()));
    let cluster = Cluster {
        endpoints: own.endpoints(),
        shop_key,
        admin_key,
        pids: own.pids(),
        book,
        mock_key: Some(own.mock_key),
    };
    let is_soak = matches!(scenario, Scenario::Soak(_));
    let mut result = measure(&scenario, cluster, &mut own, &mut signals, console).await;
    if is_soak && result.is_ok() {
        console.progress("verifying the rows of each node …");
        result = tokio::select! {
            verified = own.verify_rows() => verified.inspect(|()| console.progress("the soak has passed")),
            _ = signals.stop() => Err(anyhow!("interrupted")),
        };
    }
    if is_soak && result.is_err() {
        match own.keep_logs() {
            Ok(dir) => stderr::say(&format!("agora: the logs of the nodes are in {}", dir.display())),
            Err(error) => stderr::say(&format!("agora: cannot keep the logs of the nodes: {error}")),
        }
    }
    own.stop().await;
    result
}

async fn measure(
    scenario: &Scenario,
    cluster: Cluster,
    own: &mut OwnCluster,
    signals: &mut Signals,
    console: Console,
) -> anyhow::Result<()> {
    let is_soak = matches!(scenario, Scenario::Soak(_));
    let (sender, outages) = mpsc::channel(1);
    let mut run = pin!(agora_load::run(scenario, cluster, is_soak.then_some(sender), console));
    let reason = tokio::select! {
        result = &mut run => return result,
        broken = own.supervise(outages) => broken,
        _ = signals.stop() => anyhow!("interrupted"),
    };

    // A soak may have run for days, so it still checks the books and prints its report.
    if is_soak {
        stderr::say("agora: ending early with the figures so far; interrupt to skip them");
        tokio::select! {
            result = run => result.unwrap_or_else(|error| stderr::say(&format!("agora: {error:#}"))),
            _ = signals.stop() => {}
        }
    }
    Err(reason)
}

/// Returns the settings that the nodes of a scenario have, unless `--set` gives others.
fn settings_for(scenario: &Scenario) -> anyhow::Result<Vec<Setting>> {
    let mut settings: Vec<Setting> = Vec::new();
    match scenario {
        Scenario::Checkout(CheckoutArgs { guests, .. })
        | Scenario::Storefront(StorefrontArgs { guests, .. })
        | Scenario::Soak(SoakArgs { guests, .. })
        | Scenario::Shop(guests) => {
            // The benchmark names the address of each guest.
            settings.push(("limits", "proxies", "127.0.0.1".into()));
            if matches!(scenario, Scenario::Storefront(_)) {
                // The benchmark is the mail server.
                settings.push(("notifications", "private_networks", "allow".into()));
            }
            if guests.retention.is_some() || matches!(scenario, Scenario::Soak(_)) {
                settings.extend(init::local_backups()?);
            }
        }
        Scenario::Live(args) => {
            // The benchmark receives the stock alerts and the webhook itself.
            settings.push(("notifications", "private_networks", "allow".into()));
            if args.with.contains(&SideWork::Webhook) {
                settings.push(("webhooks", "private_networks", "allow".into()));
            }
            if args.with.contains(&SideWork::Backups) {
                settings.extend(init::local_backups()?);
            }
        }
        // All pages go to one address.
        Scenario::Pages(_) => settings.push(("limits", "address_per_minute", 0_i64.into())),
        Scenario::Agents(args) if args.complete => settings.push(("shop", "order_ttl_ms", SHORT_ORDER_TTL_MS.into())),
        _ => {}
    }
    Ok(settings)
}

/// Returns functions that write to the standard streams of this process.
fn console(json: bool) -> Console {
    Console { print: |text| output::print(text).map(drop), say: stderr::say, push: stderr::push, json }
}

#[cfg(test)]
mod tests {
    use agora_load::check;
    use clap::Parser;

    use crate::cli::{BenchCommand, Cli, CliCommand, MeasureCommand};

    fn parse(line: &str) -> MeasureCommand {
        match Cli::try_parse_from(line.split(' ')).unwrap_or_else(|error| panic!("{line}: {error}")).command {
            CliCommand::Bench(BenchCommand::Measure(command)) => *command,
            other => panic!("{line}: {other:?}"),
        }
    }

    #[test]
    fn every_scenario_takes_the_load_and_its_own_words() {
        for line in [
            "agora bench orders --batch 50 --rate 1000 --distribution zipf --skus 100000 --lines 2 --orders 9",
            "agora bench pay --rate 1000 --connections 256 --on leader",
            "agora bench agents --complete --rate 1000",
            "agora bench live --sockets 100 --rate 50",
            "agora bench reads --what skus --consistency linearizable --placed 10 --on follower",
            "agora bench pages --skus 10000 --variants 4",
            "agora bench mixed --reads 80 --consistency local --closed",
            "agora bench flash --units 100 --accounts 5 --connections 1000",
            "agora bench overload --crowd 500 --skus 10",
            "agora bench marketplace --cart 5 --skus 100 --distribution uniform",
        ] {
            let more = " --seconds 3 --warmup 1 --json --plot out.svg --endpoints a:1 --shop-key k";
            let (scenario, nodes) = parse(&format!("{line}{more}")).into_parts();
            let load = scenario.load();
            assert_eq!((load.seconds, load.warmup, nodes.access.json), (3, Some(1), true), "{line}");
            check(load).unwrap();
        }
    }

    #[test]
    fn a_load_that_cannot_be_is_refused_with_its_name() {
        for (words, said) in [
            ("--connections 0", "--connections 0: give 1 to"),
            ("--seconds 0", "--seconds 0: give 1 to"),
            ("--period 0", "--period 0: give 1 to 10"),
            ("--period 11", "--period 11: give 1 to 10"),
            ("--rate 0", "--rate 0: give more than 0"),
            ("--rate inf", "--rate inf: give more than 0"),
            ("--rate NaN", "--rate NaN: give more than 0"),
            ("--plot out.png", "give a name that ends in .svg or .html"),
        ] {
            let error = check(parse(&format!("agora bench orders {words}")).into_parts().0.load()).unwrap_err();
            assert!(error.to_string().contains(said), "{words}: {error}");
        }
        assert!(Cli::try_parse_from("agora bench mixed --closed --rate 5".split(' ')).is_err());
    }
}
