//! Uses and releases of quotas, as parts of a larger transaction.

use agora_domain::{Change, Kind, QuotaCommand, Uid, quota::QuotaRefusal};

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
    let own = numbers_of(&decided.grants.quotas, id.0);
    match answer(checkout.hosts.quotas.ask(checkout.asker(), id.0, command, own, false)).await {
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
