//! Uses and releases of quotas, as parts of a larger transaction.

use std::sync::atomic::Ordering;

use agora_domain::{Change, Kind, Quota, QuotaCommand, Uid, quota::QuotaRefusal};
use tokio::sync::oneshot::Receiver;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, answer, undecided},
    grant::{HostReply, numbers_of},
};

/// Adds the change of a quota to a transaction. If a rule sets the limit, the transaction must hold
/// the lock of the rules.
pub(super) async fn change_quota(
    checkout: &Checkout<'_>,
    id: Uid,
    command: QuotaCommand,
    decided: &mut Decided,
) -> FlowResult<Result<(), QuotaRefusal>> {
    let reply = answer(ask_quota(checkout, id, command, decided)).await;
    add_reply(id, reply, decided)
}

/// Adds the changes of different quotas in their order, up to the first that refuses, and returns its id.
///
/// The first round requests all at once. Later ones do not, so that competing orders cannot each
/// hold a part of the grants again.
pub(super) async fn change_quotas(
    checkout: &Checkout<'_>,
    commands: &[(Uid, QuotaCommand)],
    decided: &mut Decided,
) -> FlowResult<Option<Uid>> {
    let at_once = if checkout.is_repeated.load(Ordering::Relaxed) { 1 } else { usize::MAX };
    for group in commands.chunks(at_once) {
        let asked: Vec<_> =
            group.iter().map(|(id, command)| ask_quota(checkout, *id, command.clone(), decided)).collect();

        // All replies are received first, so that no grant outlives a refusal.
        let mut replies = Vec::with_capacity(asked.len());
        for receiver in asked {
            replies.push(answer(receiver).await);
        }

        for (&(id, _), reply) in group.iter().zip(replies) {
            if add_reply(id, reply, decided)?.is_err() {
                return Ok(Some(id));
            }
        }
    }
    Ok(None)
}

fn ask_quota(checkout: &Checkout<'_>, id: Uid, command: QuotaCommand, decided: &Decided) -> Receiver<HostReply<Quota>> {
    let own = numbers_of(&decided.grants.quotas, id.0);
    checkout.hosts.quotas.ask(checkout.asker(), id.0, command, own, false)
}

fn add_reply(id: Uid, reply: HostReply<Quota>, decided: &mut Decided) -> FlowResult<Result<(), QuotaRefusal>> {
    match reply {
        HostReply::Granted(grant) => {
            decided.changes.extend(grant.events.iter().map(|event| Change::Quota(id, event.clone())));
            decided.grants.quotas.push(grant);
            Ok(Ok(()))
        }
        HostReply::Refused { refusal, .. } => Ok(Err(refusal)),
        HostReply::NotNow => Err(Halt::NotNow(Kind::Quota, id.0)),
        other => Err(undecided(other)),
    }
}
