//! The returns of log time.

use agora_apply::schema;
use agora_domain::time_returns::TimeReturns;
use agora_storage::Result;

use super::ReadView;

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
}
