//! The leader never calls an app. It returns its questions, and the node that has received the request sends the
//! command again with the answers. Nothing is locked or stored meanwhile.

use std::cell::RefCell;

use agora_domain::pricing::{RateAnswer, RateQuestion};

use crate::{
    checkout::{Checkout, FlowResult, Halt, Undecided},
    quote::Supply,
};

pub(super) fn has_failed_app(checkout: &Checkout<'_>) -> bool {
    checkout.rates.is_some_and(|answers| answers.values().any(|answer| *answer == RateAnswer::Failed))
}

/// Calls `read` with the answers that have come with the command. Its result counts only if none was missing.
pub(super) fn with_answers<T>(
    checkout: &Checkout<'_>,
    supply: &Supply<'_>,
    read: impl FnOnce(&Supply<'_>) -> T,
) -> FlowResult<T> {
    let open = RefCell::new(Vec::new());
    let answer = |question: RateQuestion| {
        let known = checkout.rates.and_then(|answers| answers.get(&question.key())).cloned();
        open.borrow_mut().extend(known.is_none().then_some(question));
        known
    };
    let result = read(&supply.answering(&answer));

    let open = open.take();
    if open.is_empty() { Ok(result) } else { Err(Halt::Undecided(Undecided::NeedsRates(open))) }
}
