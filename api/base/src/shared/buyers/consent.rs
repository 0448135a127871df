//! Checks that a visitor has accepted the shop's terms, if the merchant requires it.

use agora_actors::{Consistency, ReadView};
use agora_domain::content::{ConsentMode, LegalRole, PageLink};

use crate::{
    access::identity::read,
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};

impl Call {
    fn needs_consent(&self) -> ApiResult<bool> {
        Ok(self.caller.is_buyer() && self.api.shop.rules()?.checkout.consent == Some(ConsentMode::Checkbox))
    }

    /// Checks that `accepted` is the revision of the published terms.
    ///
    /// # Errors
    /// 422 if it is missing or another one.
    pub fn check_consent(&self, view: &ReadView, accepted: Option<&str>) -> ApiResult<()> {
        if !self.needs_consent()? {
            return Ok(());
        }
        let pages = view.pages_with(&LegalRole::ACCEPTED)?;
        if PageLink::are_accepted(&pages, accepted) {
            return Ok(());
        }
        let detail = if accepted.is_some() {
            "the terms have changed: show them again, and send the new `revision` of /storefront/pages"
        } else {
            "the terms must be accepted: check out a cart with `accepted_terms` from /storefront/pages"
        };
        Err(Problem::new(Code::ConsentRequired, detail))
    }

    /// Checks an order without a cart, with which a buyer cannot accept anything.
    ///
    /// # Errors
    /// Those of [`Self::check_consent`], unless the request is a retry.
    pub async fn check_without_consent(&self) -> ApiResult<()> {
        if !self.needs_consent()? {
            return Ok(());
        }
        let view = read(&self.api, Consistency::Linearizable, None).await?;
        if self.is_retry(&view)? { Ok(()) } else { self.check_consent(&view, None) }
    }
}
