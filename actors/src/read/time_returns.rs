//! The returns of log time, and the order in which ids were made across them.

use agora_apply::schema;
use agora_domain::{Uid, document::DocumentList, time_returns::TimeReturns};
use agora_storage::Result;

use super::ReadView;
use crate::document_lists::documents_by_age;

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn time_returns(&self) -> Result<&TimeReturns> {
        if let Some(known) = self.returns.get() {
            return Ok(known);
        }
        let stored = schema::load_returns(|keyspace, key| self.view.get(keyspace, key))?;
        Ok(self.returns.get_or_init(|| stored))
    }

    /// Returns ids like [`Self::ids_in_list`], but also the oldest first in the order in which they were made.
    pub fn ids_by_age(
        &self,
        list: DocumentList,
        after: Option<Uid>,
        newest_first: bool,
    ) -> impl Iterator<Item = Result<Uid>> {
        let (returns, failure) = match self.time_returns() {
            Ok(returns) => (Some(returns), None),
            Err(error) => (None, Some(Err(error))),
        };
        let ids = returns.map(|returns| documents_by_age(self.view.as_ref(), list, after, newest_first, returns));
        failure.into_iter().chain(ids.into_iter().flatten())
    }
}
