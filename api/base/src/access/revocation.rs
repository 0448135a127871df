//! Makes a deleted key or an ended session stop at once, also on a node that lags or is cut off.
//!
//! [`crate::access::identity`] admits a client by this node's rows. The leader checks the credential of a
//! write again when it decides. For every other request, this module checks it before the response
//! is sent, in rows that are at least as new as those from which the response was made.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, WriteError};
use agora_domain::people::Credential;
use http::HeaderMap;

use crate::{
    access::identity::read,
    request::headers::{self, Reading},
    response::problem::ApiResult,
    state::ApiState,
};

/// Maximum age of the rows that confirm a credential, if the client has asked for a read that may
/// be stale. In a shop that is set up, a node that is cut off accepts the credential no longer than this.
const STALENESS_MAX: Duration = Duration::from_secs(1);

/// Returns the consistency with which the credential of a read is confirmed: linearizable, unless
/// the request's headers ask for less.
pub fn consistency_for(headers: &HeaderMap) -> Consistency {
    match headers::freshness(headers, Reading::One).map(|freshness| freshness.consistency) {
        Ok(Consistency::Linearizable) | Err(_) => Consistency::Linearizable,
        Ok(_) => Consistency::Bounded { max_staleness: STALENESS_MAX },
    }
}

/// Checks a credential in rows of this consistency.
///
/// # Errors
/// 401 if it was revoked, 503 if this node has no such rows.
pub async fn confirm(api: &ApiState, credential: Credential, consistency: Consistency) -> ApiResult<()> {
    if credential == Credential::Permanent {
        return Ok(());
    }
    // Release 0.7 answers such reads without a majority.
    let is_local = matches!(consistency, Consistency::Bounded { .. }) && !api.shop.read_local()?.is_set_up()?;
    check(&read(api, if is_local { Consistency::Local } else { consistency }, None).await?, credential)
}

/// Checks a credential in one view of the rows.
///
/// # Errors
/// 401 if it was revoked.
pub fn check(view: &ReadView, credential: Credential) -> ApiResult<()> {
    if view.accepts(credential)? { Ok(()) } else { Err(WriteError::Revoked.into()) }
}
