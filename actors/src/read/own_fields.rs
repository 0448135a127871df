//! The definitions of own fields at the index of a view. [`crate::ShopRules`] has the latest ones in memory.

use std::sync::Arc;

use agora_domain::{
    document::ListKey,
    fields::{OwnField, OwnFields},
    id::PrefixedId,
};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    /// # Errors
    /// The rows cannot be read.
    pub fn own_fields(&self) -> Result<OwnFields> {
        let mut all = OwnFields::default();
        for id in self.document_ids::<OwnField>(ListKey::ALL, None, false) {
            let id = id?.uid();
            all.0.extend(self.content::<OwnField>(id)?.map(|field| (id, Arc::new(field))));
        }
        Ok(all)
    }
}
