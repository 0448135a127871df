//! Retries of writes whose command depends on more than their request, such as on the shop's time
//! zone or on a stored document.
//!
//! The fingerprint of such a write is that of the request as it was sent, and a retry gets the
//! stored answer before anything is checked.

use agora_actors::{ReadView, Written};
use agora_domain::{
    AUDIT_LEVEL, Command, KeyRef, Uid,
    document::{DocumentOperation, DocumentRequest},
};
use serde_json::Value;

use crate::{
    documents::own_writes::accepted, endpoint::Call, request::headers::Expected, response::problem::ApiResult,
};

/// The idempotency key of a request, and what is stored under it.
pub struct SentRequest {
    pub key: KeyRef,
    /// The fingerprint and the result of an earlier request with this key.
    earlier: Option<(u128, Written)>,
}

impl SentRequest {
    /// `target` is the document in the path, with `If-Match`. `rows` must be linearizable.
    ///
    /// # Errors
    /// 400 for an invalid idempotency key, 500 for storage errors.
    pub fn find(call: &Call, rows: &ReadView, target: Option<(Uid, &Expected)>, sent: &Value) -> ApiResult<Self> {
        let (id, if_version) = target.map(|(id, expected)| (id, expected.fingerprint())).unzip();
        let mut sent = sent.clone();
        sent.sort_all_objects();
        let operation = DocumentOperation::Patch(sent.to_string());
        // The route is part of the key, so the fingerprint needs no kind.
        Self::under(rows, call.key(&DocumentRequest::of_kind(0, id, operation).if_version(if_version).into())?)
    }

    /// Returns a request with the fingerprint of its content. `rows` must be linearizable.
    ///
    /// # Errors
    /// Those of [`Self::find`].
    pub fn of_content(call: &Call, rows: &ReadView, content: &[u8]) -> ApiResult<Self> {
        Self::under(rows, call.key_of_content(content)?)
    }

    fn under(rows: &ReadView, key: KeyRef) -> ApiResult<Self> {
        let earlier = rows.outcome(key.hash)?.map(|(row, answer)| {
            (row.fingerprint, Written { answer, index: row.index, replayed: true, trace: row.trace })
        });
        Ok(Self { key, earlier })
    }

    /// Returns the stored answer, if this request was decided before.
    ///
    /// # Errors
    /// The stored rejection.
    pub fn answer(&self) -> ApiResult<Option<Written>> {
        let same = self.earlier.as_ref().filter(|(fingerprint, _)| *fingerprint == self.key.fingerprint);
        same.map(|(_, written)| accepted(written.clone())).transpose()
    }

    pub fn is_key_used(&self) -> bool {
        self.earlier.is_some()
    }

    /// Returns the key for a route on which release 0.7 takes the fingerprint of the command. `None`
    /// means that it must be taken in that way, because such a node has seen or may see the request.
    pub fn key_after_upgrade(&self, call: &Call) -> Option<KeyRef> {
        (!self.is_key_used() && call.require_level(AUDIT_LEVEL).is_ok()).then_some(self.key)
    }

    /// Submits a command on such a route.
    ///
    /// # Errors
    /// Those of [`Call::write`].
    pub async fn write(&self, call: &Call, command: Command) -> ApiResult<Written> {
        let key = self.key_after_upgrade(call).map_or_else(|| call.key(&command), Ok)?;
        call.write_under(key, command).await
    }
}
