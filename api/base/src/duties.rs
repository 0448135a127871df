//! The purpose of each member. The status and alerts read it from memory, because they must work while
//! the disk hangs.

use agora_raft::{MemberStatus, Role, Status};
use tokio::sync::watch;

use crate::{
    config::ApiConfig,
    kinds::{JoinsAs, Roster},
    parts::Part,
    state::ApiState,
};

/// Lowest id of the learner with which `agora upgrade` tries a release.
pub const TRIAL_ID_MIN: u64 = 65_000;

pub const VOTER: &str = "voter";
pub const JOINING: &str = "joining";
pub const SPARE: &str = "spare";
pub const READER: &str = "reader";
pub const STANDBY: &str = "standby";

/// The roster in this node's rows.
pub struct KnownRoster(pub watch::Sender<Roster>);

impl Part for KnownRoster {
    fn new(_: &ApiConfig) -> Self {
        Self(watch::Sender::default())
    }
}

pub fn known_roster(api: &ApiState, status: &Status) -> Roster {
    api.part::<KnownRoster>().0.borrow().in_lineage(status.lineage)
}

pub fn duty(member: &MemberStatus, roster: &Roster) -> &'static str {
    match roster.node(member.id) {
        _ if member.role != Role::Learner => VOTER,
        None => STANDBY,
        Some(node) if node.joins_as == JoinsAs::Reader => READER,
        Some(node) if node.waits_for.is_some() => JOINING,
        Some(_) => SPARE,
    }
}
