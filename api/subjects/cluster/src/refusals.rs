//! The responses to membership changes that were refused.

use std::time::Duration;

use agora_actors::MembershipError;
use agora_api_base::response::problem::{Code, Details, Problem, WasApplied};

const SOON: Duration = Duration::from_secs(1);

pub(crate) fn refused(error: MembershipError) -> Box<Problem> {
    let detail = error.to_string();
    match error {
        MembershipError::WouldLoseQuorum { .. } | MembershipError::NotAnswering(_) => {
            Problem::new(Code::WouldLoseQuorum, detail)
        }
        MembershipError::NodeIdReused(id) => {
            Problem::new(Code::NodeIdReused, detail).with(Details::Id { kind: "node", id: id.to_string() })
        }
        MembershipError::NotFound(id) => Problem::not_found("member", id.to_string()),
        MembershipError::Learner(_) => Problem::new(Code::NotFound, detail),
        MembershipError::OnlyVoter(_) => Problem::new(Code::InvalidTransition, detail),
        MembershipError::InProgress => Problem::new(Code::ConfigChangeInProgress, detail).after(SOON),
        MembershipError::NotCaughtUp { .. } | MembershipError::NotConnected { .. } => {
            Problem::new(Code::Syncing, detail).after(SOON)
        }
        MembershipError::UpgradeBlocked(reasons) => {
            Problem::new(Code::UpgradeBlocked, detail).with(Details::Reasons { reasons })
        }
        MembershipError::NoLeader => Problem::new(Code::NoLeader, detail).after(SOON),
        MembershipError::NoQuorum => Problem::new(Code::NoQuorum, detail).after(SOON),
        MembershipError::Unknown(_) => {
            let mut problem = Problem::new(Code::OutcomeUnknown, detail).after(SOON);
            problem.applied = WasApplied::Unknown;
            problem
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_refusal_has_its_code_and_only_unknown_is_unknown() {
        for (error, code) in [
            (MembershipError::WouldLoseQuorum { live: 1, voters: 3, needed: 2 }, Code::WouldLoseQuorum),
            (MembershipError::NotAnswering(3), Code::WouldLoseQuorum),
            (MembershipError::NodeIdReused(3), Code::NodeIdReused),
            (MembershipError::NotFound(9), Code::NotFound),
            (MembershipError::Learner(9), Code::NotFound),
            (MembershipError::OnlyVoter(1), Code::InvalidTransition),
            (MembershipError::InProgress, Code::ConfigChangeInProgress),
            (MembershipError::NotCaughtUp { node: 4, lag: 9, lag_max: 1 }, Code::Syncing),
            (MembershipError::UpgradeBlocked(vec!["node 3 is older".into()]), Code::UpgradeBlocked),
            (MembershipError::NoLeader, Code::NoLeader),
            (MembershipError::NoQuorum, Code::NoQuorum),
            (MembershipError::Unknown("lost".into()), Code::OutcomeUnknown),
        ] {
            let problem = refused(error);
            assert_eq!(problem.code, code);
            assert_eq!(problem.applied == WasApplied::Unknown, code == Code::OutcomeUnknown);
        }
    }
}
