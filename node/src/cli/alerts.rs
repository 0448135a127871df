//! The options of `agora alerts …`.

use clap::Subcommand;

use super::ClusterAccess;

#[derive(Debug, Subcommand)]
pub enum AlertsCommand {
    /// Show the active alerts with their runbooks, and who receives them
    List(ClusterAccess),
    /// Send a test alert to every receiver; fails unless all accept it
    Test(ClusterAccess),
    /// Stop the reminders and the escalation of an active alert; works without a majority
    Acknowledge {
        /// Its name, such as NodeLost
        rule: String,
        #[command(flatten)]
        access: ClusterAccess,
    },
}
