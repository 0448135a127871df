//! What the erasure of personal data reads: entities of any kind, and the rows to rewrite.

use agora_apply::rewrite_plan::RewritePlan;
use agora_domain::{Claim, ClaimId, Document, Kind, Uid};
use agora_storage::Result;

use super::ReadView;

impl ReadView {
    pub fn plan_rewrite(&self) -> RewritePlan<'_> {
        RewritePlan::with_archive(&self.view)
    }

    /// # Errors
    /// Storage errors.
    pub fn document_of_any_kind(&self, id: Uid) -> Result<Option<Document>> {
        self.entity(Kind::Document, id.0)
    }

    /// # Errors
    /// Storage errors.
    pub fn claim_by_id(&self, id: ClaimId) -> Result<Option<Claim>> {
        self.entity(Kind::Claim, id.0.0)
    }
}
