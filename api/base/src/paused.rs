//! The work that a restore, a recovery or a promotion has paused, so that a copy contacts nobody.
//!
//! A document names the lineage in which it may act. Each subject lists those that name another one.

use agora_actors::ReadView;
use agora_domain::{
    Uid,
    document::{DocumentBody, DocumentId, DocumentRequest},
    people::Permission,
};

use crate::response::problem::ApiResult;

/// Returns the paused work of one subject. The number is the cluster's lineage.
pub type FindPaused = fn(&ReadView, u128) -> ApiResult<Vec<PausedWork>>;

pub struct PausedWork {
    /// The name of its document's kind.
    pub kind: &'static str,
    pub id: String,
    pub name: String,
    pub resumption: Resumption,
}

pub enum Resumption {
    Write(DocumentRequest),
    /// A person must decide first. The text says what, and where to confirm it.
    Review(&'static str),
}

impl PausedWork {
    /// Returns work that one request for its document resumes.
    pub fn resumed_by<T: DocumentBody>(id: Uid, name: String, request: DocumentRequest) -> Self {
        let id = DocumentId::<T>::from(id).to_string();
        Self { kind: T::KIND.name, id, name, resumption: Resumption::Write(request) }
    }

    /// Requires a review if the client that manages the work has lost these permissions.
    ///
    /// # Errors
    /// Storage errors.
    pub fn managed_by(self, view: &ReadView, manager: &str, needed: &[Permission]) -> ApiResult<Self> {
        if view.has_manager(manager, needed, view.state().log_time_ms)? {
            return Ok(self);
        }
        let advice = "its manager has lost access, so an owner must check its address and resume it in the console";
        Ok(Self { resumption: Resumption::Review(advice), ..self })
    }

    /// Returns work that is guarded by the only document of a kind, and by an endpoint of its own.
    pub fn to_review<T: DocumentBody>(name: &str, advice: &'static str) -> Self {
        let id = DocumentId::<T>::from(T::KIND.only_id()).to_string();
        Self { kind: T::KIND.name, id, name: name.to_owned(), resumption: Resumption::Review(advice) }
    }
}
