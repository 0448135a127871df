//! Agents' invite codes in the requests of buyers.

use agora_actors::Consistency;
use agora_domain::{
    AccountId, Command,
    agents::{Agent, TeamRequest},
    document::DocumentId,
    id::PrefixedId,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    access::identity::read,
    endpoint::Call,
    request::check::Check,
    response::problem::{ApiResult, Code},
};

/// Maximum length of an invite code in a request, with spaces and hyphens.
pub const INVITE_CODE_CHARS_MAX: usize = 32;

/// What has become of the invite code of a sign-in.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum InvitationResult {
    Accepted,
    /// The code is not valid, or cannot bind this customer.
    Refused,
    /// The code was not looked up, because of too many guesses.
    TryLater,
}

impl Call {
    /// Returns the active agent who has an invite code. Any other code counts as a guess.
    ///
    /// # Errors
    /// 429 after too many guesses, also for a right code: otherwise the response would still tell
    /// which are right.
    pub async fn inviter(&self, code: &str) -> ApiResult<Option<(DocumentId<Agent>, Agent)>> {
        self.api.limits.count_invite_guesses(self.principal(), self.network, 0)?;
        let view = read(&self.api, Consistency::Linearizable, None).await?;
        let is_possible = self.api.shop.rules()?.agents.enabled && code.chars().count() <= INVITE_CODE_CHARS_MAX;
        let found = view.agent_by_invite_code(code)?.filter(|_| is_possible);
        self.api.limits.count_invite_guesses(self.principal(), self.network, found.is_none().into())?;
        Ok(found)
    }

    /// Returns the agent whom the field `invite_code` names.
    ///
    /// # Errors
    /// 400 if it is not the code of an active agent, and those of [`Self::inviter`].
    pub async fn check_invite_code(&self, code: &str) -> ApiResult<DocumentId<Agent>> {
        let (found, mut check) = (self.inviter(code).await?, Check::default());
        if found.is_none() {
            let message = "is not a valid invite code: check it, or continue without it";
            check.wrong("/invite_code", "NOT_FOUND", message);
        }
        Ok(check.done(found.map(|(id, _)| id))?)
    }

    /// Binds a customer who is signing in to the agent with a code. An old link must not prevent a
    /// sign-in, so a refusal is no error. Returns `None` without a code.
    ///
    /// # Errors
    /// 5xx if the shop cannot be read or written.
    pub async fn accept_invitation(
        &self,
        account: AccountId,
        code: Option<&str>,
    ) -> ApiResult<Option<InvitationResult>> {
        let Some(code) = code.filter(|code| !code.trim().is_empty()) else { return Ok(None) };
        let bind = async {
            let Some((agent, _)) = self.inviter(code).await? else { return Ok(InvitationResult::Refused) };
            let request = TeamRequest::Bind { account, referrer: agent.uid() };
            self.write_once(Command::Team(Box::new(request))).await.map(|_| InvitationResult::Accepted)
        };
        let result: ApiResult<InvitationResult> = bind.await;
        let refusals = [Code::AgentAlreadyBound, Code::ParentCycle, Code::InvalidTransition];
        match result {
            Err(problem) if problem.code == Code::RateLimited => Ok(Some(InvitationResult::TryLater)),
            Err(problem) if refusals.contains(&problem.code) => Ok(Some(InvitationResult::Refused)),
            other => other.map(Some),
        }
    }
}
