//! The notice of a promotion, for old nodes that reach the store but not their standby.
//!
//! Only a promoted standby writes one. A copy of a standby's disk can be promoted too. The shop then
//! still reaches the real one, and marks the notice as void.

use serde::{Deserialize, Serialize};

use crate::{error::Result, repository::Repository};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromotionNotice {
    /// The lineage that was left, and the new one.
    pub(crate) parent: u128,
    pub(crate) lineage: u128,
    pub standby: u64,
    pub(crate) is_void: bool,
}

impl PromotionNotice {
    fn name(&self) -> String {
        format!("promotions/{:032x}/{:032x}", self.parent, self.lineage)
    }
}

impl Repository {
    /// Stores a notice once. Returns whether it is valid.
    pub(crate) fn announce(&self, notice: PromotionNotice) -> Result<bool> {
        match self.state::<PromotionNotice>(&notice.name())? {
            Some(stored) => Ok(!stored.is_void),
            None => self.put_json(&notice.name(), &notice).map(|()| true),
        }
    }

    /// Returns the valid notices for a lineage. One that cannot be read hides no other.
    pub fn promotions(&self, parent: u128) -> Result<Vec<PromotionNotice>> {
        let objects = self.store.list(&format!("promotions/{parent:032x}"))?;
        let notices = objects.iter().filter_map(|object| self.state::<PromotionNotice>(&object.name).ok()?);
        Ok(notices.filter(|notice| !notice.is_void).collect())
    }

    pub fn void(&self, notice: PromotionNotice) -> Result<()> {
        self.put_json(&notice.name(), &PromotionNotice { is_void: true, ..notice })
    }
}
