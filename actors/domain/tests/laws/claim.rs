//! A claimed name under test.

use agora_domain::{Claim, ClaimCommand, ClaimEvent, Uid, claim::ClaimRefusal};
use proptest::prelude::*;

use super::subject::Subject;

const NAME: &str = "sku_code:T-1";

#[derive(Clone, Debug)]
pub enum Action {
    Take(u128),
    Release(u128),
}

impl Subject for Claim {
    type Action = Action;
    type Book = ();

    fn action() -> BoxedStrategy<Action> {
        prop_oneof![2 => (0..4u128).prop_map(Action::Take), 1 => (0..4u128).prop_map(Action::Release)].boxed()
    }

    fn event() -> BoxedStrategy<ClaimEvent> {
        let event = |action| match action {
            Action::Take(owner) => ClaimEvent::Taken { name: NAME.into(), owner: Uid(owner) },
            Action::Release(owner) => ClaimEvent::Released { name: NAME.into(), owner: Uid(owner) },
        };
        Self::action().prop_map(event).boxed()
    }

    fn opening() -> Vec<ClaimEvent> {
        Vec::new()
    }

    fn command(action: &Action, _book: &mut (), _state: Option<&Self>) -> Option<ClaimCommand> {
        Some(match action {
            Action::Take(owner) => ClaimCommand::Take { name: NAME.into(), owner: Uid(*owner) },
            Action::Release(owner) => ClaimCommand::Release { name: NAME.into(), owner: Uid(*owner) },
        })
    }

    fn sound(&self) -> bool {
        self.name == NAME
    }

    fn removes(event: &ClaimEvent) -> bool {
        matches!(event, ClaimEvent::Released { .. })
    }

    fn again(_command: &ClaimCommand, after: &Self) -> Result<Vec<ClaimEvent>, ClaimRefusal> {
        Err(ClaimRefusal::Taken { owner: after.owner })
    }
}
