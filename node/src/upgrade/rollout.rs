//! The steps of an upgrade, forward and back. Each is safe to repeat.

use std::{fs, path::Path, time::Duration};

use agora_api::responses::{ClusterStatus, UpgradeView};
use anyhow::{Context, anyhow, ensure};
use tokio::time::sleep;

use super::{
    hooks::{FULL_WEIGHT, Hooks, weight},
    nodes::{NodeClients, STATE, STATUS, is_needed, is_seen, retry},
    progress::{RolloutNode, RolloutProgress, RolloutStage},
    thresholds::RollbackThresholds,
    trial::{self, TrialNode},
    watch::StepWatch,
};
use crate::{
    cli::UpgradeArgs,
    config::{Config, previous},
    operation::access::TIMEOUT,
    terminal::{output::typed, stderr::say},
};

/// Shares of its usual traffic that a switched voter receives, in percent.
const SHARES: [usize; 3] = [5, 20, 100];
/// Time for a balancer to apply a weight of 0. The node itself completes the requests in flight.
const DRAIN: Duration = Duration::from_millis(500);

pub struct Rollout<'a> {
    pub args: &'a UpgradeArgs,
    pub config: &'a Config,
    pub dir: &'a Path,
    pub hooks: Hooks,
    pub clients: NodeClients,
    pub progress: RolloutProgress,
}

impl Rollout<'_> {
    /// Continues towards the new binary, and goes back if it fails. Without a binary, only goes back.
    pub async fn run(&mut self, binary: Option<&Path>) -> anyhow::Result<()> {
        let Some(binary) = binary else { return self.undo().await };
        if self.progress.stage != RolloutStage::Undoing {
            let Err(error) = self.forward(binary).await else { return Ok(()) };
            say(&format!("going back: {error:#}"));
            self.progress.reason = Some(format!("{error:#}"));
        }
        self.undo().await?;
        Err(anyhow!("the upgrade was undone: {}", self.progress.reason.as_deref().unwrap_or("--undo was given")))
    }

    /// Checks that the cluster and this host are fit for an upgrade.
    pub async fn check(&self) -> anyhow::Result<()> {
        self.check_file()?;
        self.clients.await_agreement(None).await.context("repair the cluster first")?;
        for node in &self.progress.nodes {
            self.clients.probe(node.id).await?;
        }
        let status: ClusterStatus = typed(&self.clients.any()?.get(STATUS).await?.body)?;
        TrialNode::plan(self.config, self.dir, &status, self.args.port_offset).map(|_| ())
    }

    /// Checks that the old release would start with this host's configuration.
    fn check_file(&self) -> anyhow::Result<()> {
        let Some((release, _patch)) = self.progress.old_version.rsplit_once('.') else { return Ok(()) };
        let table: toml::Table = fs::read_to_string(&self.config.path)?.parse()?;
        let problems = previous::problems(release, &table, &self.config.values);
        ensure!(problems.is_empty(), "to be able to go back, correct the file of each node: {}", problems.join("; "));
        Ok(())
    }

    async fn forward(&mut self, binary: &Path) -> anyhow::Result<()> {
        if self.progress.stage == RolloutStage::Trial {
            self.try_out(binary).await.context("before any node was switched")?;
            self.progress.stage = RolloutStage::Switching;
        }
        for at in 0..self.progress.nodes.len() {
            if !self.progress.nodes[at].passed {
                self.upgrade_node(at).await?;
            }
        }
        for node in &self.progress.nodes {
            retry(TIMEOUT, async || self.clients.check_version(node.id, &self.progress.new_version).await).await?;
        }
        self.clients.await_agreement(None).await?;
        self.progress.stage = RolloutStage::Done;
        self.progress.save(self.dir)
    }

    async fn try_out(&mut self, binary: &Path) -> anyhow::Result<()> {
        self.remove_trial().await?;
        let status: ClusterStatus = typed(&self.clients.any()?.get(STATUS).await?.body)?;
        let trial = TrialNode::plan(self.config, self.dir, &status, self.args.port_offset)?;
        self.progress.trial_peer = Some(trial.peer.to_string());
        self.progress.save(self.dir)?;
        // A wrong command shows here, while nothing depends on it.
        for node in &self.progress.nodes {
            self.hooks.weigh(node, FULL_WEIGHT).await?;
            self.hooks.prepare(node.id, binary).await?;
        }
        say(&format!("trial: release {} joins without a vote at {}", self.progress.new_version, trial.peer));
        let compared = trial.run(&self.clients, binary, self.args).await?;
        say(&format!("trial: {compared}"));
        self.remove_trial().await
    }

    pub async fn remove_trial(&mut self) -> anyhow::Result<()> {
        if let Some(peer) = &self.progress.trial_peer {
            let cluster = self.clients.any()?;
            // After an interruption, its process may still be stopping.
            retry(TIMEOUT, async || trial::remove(self.config, self.dir, &cluster, peer).await).await?;
        }
        self.progress.trial_peer = None;
        Ok(())
    }

    async fn upgrade_node(&mut self, at: usize) -> anyhow::Result<()> {
        let node = self.progress.nodes[at].clone();
        let id = node.id;
        self.clients.await_agreement(Some(id)).await?;
        self.progress.nodes[at].touched = true;
        self.progress.save(self.dir)?;
        say(&format!("n{id}: switching to release {}", self.progress.new_version));
        self.hooks.weigh(&node, 0).await?;
        sleep(DRAIN).await;
        self.hooks.restart(id, "new").await?;
        self.clients.await_ready(id, &self.progress.new_version, Duration::from_secs(self.args.start_timeout)).await?;
        if node.votes {
            // In a large shop, searches are slow and lists fail until then, which would undo a good release.
            self.clients.await_tables(id).await?;
            for percent in SHARES {
                self.hooks.weigh(&node, weight(percent, self.progress.voters())).await?;
                self.watch(id, &format!("at {percent} %"), false).await?;
            }
        } else {
            self.watch(id, "as a standby", false).await?;
        }
        // Only a leader decides. The new release does so first while the old one has the majority.
        if at == 0 {
            self.watch(id, "as the leader", true).await?;
        }
        self.progress.nodes[at].passed = true;
        self.progress.save(self.dir)
    }

    async fn watch(&self, id: u64, step: &str, leads: bool) -> anyhow::Result<()> {
        let watch = StepWatch {
            clients: &self.clients,
            nodes: &self.progress.nodes,
            thresholds: RollbackThresholds { errors_percent: self.args.errors, latency_ms: self.args.latency },
            period: Duration::from_secs(self.args.watch),
        };
        let served = watch.run(id, leads).await.with_context(|| format!("with n{id} {step}"))?;
        say(&format!("n{id} {step}: {served}"));
        Ok(())
    }

    async fn undo(&mut self) -> anyhow::Result<()> {
        let upgrades: Vec<UpgradeView> = self.clients.get_all(STATE).await?;
        let level = upgrades.iter().map(|upgrade| upgrade.feature_level).max().unwrap_or_default();
        ensure!(
            level <= self.progress.old_level,
            "the upgrade is finished, and release {} refuses feature level {level}: only a restore leads back",
            self.progress.old_version
        );
        if self.args.undo {
            self.check_file().context("nothing was changed")?;
        }
        // The operator may have replaced a node that could not go back.
        let is_member = |id| upgrades.iter().flat_map(|upgrade| &upgrade.members).any(|member| member.id == id);
        self.progress.nodes.retain(|node| upgrades.is_empty() || is_member(node.id));
        self.progress.stage = RolloutStage::Undoing;
        tolerate(self.progress.save(self.dir));
        self.undo_nodes().await.context("going back is incomplete; correct this and repeat the command")?;
        self.progress.stage = RolloutStage::Undone;
        self.progress.save(self.dir)?;
        self.clients.await_agreement(None).await.context("all nodes are back, but the cluster needs repair")?;
        say(&format!("all nodes run release {} and have equal digests", self.progress.old_version));
        Ok(())
    }

    /// Takes back as many nodes as possible, and returns the first error.
    async fn undo_nodes(&mut self) -> anyhow::Result<()> {
        let mut result = self.remove_trial().await;
        let mut left: Vec<usize> =
            (0..self.progress.nodes.len()).filter(|at| self.progress.nodes[*at].touched).collect();
        while !left.is_empty() {
            let statuses = self.clients.statuses().await;
            let nodes = &self.progress.nodes;
            // Voters that are down come first, because the others are needed until they are back.
            left.sort_by_key(|at| (!nodes[*at].votes, is_seen(&statuses, nodes[*at].id), nodes[*at].passed));
            let at = left.remove(0);
            let old: Vec<u64> = nodes.iter().filter(|node| node.votes && !node.touched).map(|node| node.id).collect();
            let is_led_by_old = statuses.iter().any(|status| status.leader.is_some_and(|id| old.contains(&id)));
            // A broken balancer or leader must not keep a faulty release running.
            tolerate(self.hooks.weigh(&nodes[at], 0).await);
            match old.into_iter().find(|id| !is_led_by_old && is_seen(&statuses, *id)) {
                Some(id) => tolerate(self.clients.make_leader(id).await),
                None => sleep(DRAIN).await,
            }
            let restored = self.restore(&nodes[at]).await;
            // Also after a failure: otherwise a broken command would leave all nodes without traffic.
            let restored = restored.and(self.hooks.weigh(&nodes[at], FULL_WEIGHT).await);
            if restored.is_ok() {
                let node = &mut self.progress.nodes[at];
                (node.touched, node.passed) = (false, false);
                say(&format!("n{}: back at release {}", node.id, self.progress.old_version));
                tolerate(self.progress.save(self.dir));
            }
            result = result.and(restored);
        }
        result
    }

    async fn restore(&self, node: &RolloutNode) -> anyhow::Result<()> {
        let (id, version, limit) = (node.id, &self.progress.old_version, Duration::from_secs(self.args.start_timeout));
        let is_spare = async || -> anyhow::Result<()> {
            let is_needed = node.votes && is_needed(&self.clients.statuses().await, id);
            ensure!(!is_needed, "restarting node {id} would lose the majority: start the missing voter");
            Ok(())
        };
        retry(TIMEOUT, is_spare).await?;
        self.hooks.restart(id, "old").await?;
        let started = retry(limit, async || self.clients.check_version(id, version).await).await;
        started
            .with_context(|| format!("node {id} has not started with release {version}, and its log has the reason"))?;
        // If the new release has crashed on most voters, the first one back cannot become ready.
        let statuses = self.clients.statuses().await;
        let running = statuses.iter().filter(|status| status.role != "learner").count();
        if running > self.progress.voters() / 2 {
            self.clients.await_ready(id, version, limit).await?;
        }
        Ok(())
    }
}

fn tolerate(result: anyhow::Result<()>) {
    if let Err(error) = result {
        say(&format!("continuing despite this: {error:#}"));
    }
}
