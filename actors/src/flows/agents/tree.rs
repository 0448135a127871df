//! Agents, their tree, and the binding of buyers to them.
//!
//! The customer names its agent, and is written in the same transaction, so an account has one agent.
//! Only an approved agent can be a parent, and an approval is permanent. So a new agent or an
//! applicant cannot close a cycle, and needs no grant of its parent. A move holds all new ancestors
//! with `Use`: of two concurrent moves, one receives *not now*, and later sees the result of the other.

use agora_domain::{
    AccountId, Rejection, Uid,
    agents::{ANCESTORS_MAX, Agent, AgentAction, AgentEdit, AgentSettings, AgentStatus, NewAgent, TeamRequest},
    buyers::{Customer, CustomerAction},
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentRequest, ListKey, RefusalCode},
    id::PrefixedId,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        buyers::{check_approved, open_account},
        document_grants::{again_if_refused, failed, use_document},
        documents::{begin_with, create, perform, perform_on, write_also, written},
        rule_checks::refuse,
    },
    read::ReadView,
};

pub(in crate::flows) async fn request(checkout: &Checkout<'_>, request: &TeamRequest) -> FlowResult<Decided> {
    match request {
        TeamRequest::Appoint { agent, tier, is_at_top } => appoint(checkout, agent, tier.as_deref(), *is_at_top).await,
        TeamRequest::Apply { agent, application } => apply(checkout, agent, application).await,
        TeamRequest::Edit { agent, if_version, edit } => change(checkout, *agent, *if_version, edit).await,
        TeamRequest::Move { agent, parent, by, reason } => {
            let parent_id = parent.map(DocumentId::from);
            let action = AgentAction::Move { parent_id, by: by.clone(), reason: reason.clone() };
            move_below(checkout, *agent, parent_id, &action).await
        }
        TeamRequest::Bind { account, referrer } => bind(checkout, *account, (*referrer).into()).await,
        TeamRequest::Rebind { account, referrer, by } => {
            let person = AccountHolder::read(checkout, *account)?;
            set_referrer(checkout, &person, referrer.map(DocumentId::from), by).await
        }
        TeamRequest::Register { email, name, phone, password_hash, referrer } => {
            let account = AccountId(checkout.ids.next(checkout.now_ms, checkout.reign));
            let mut customer = Customer::with_email(account, email, phone, password_hash.clone());
            check_approved(checkout, (*referrer).into())?;
            customer.referrer_id = Some((*referrer).into());
            open_account(checkout, name, customer).await
        }
    }
}

/// An account as it is in the rows.
struct AccountHolder {
    customer: Customer,
    /// 0 if the account has no [`Customer`] yet.
    version: u64,
    name: String,
    /// The id, the content and the version of the account's agent.
    agent: Option<(DocumentId<Agent>, Agent, u64)>,
    /// Log index of the rows.
    index: u64,
}

impl AccountHolder {
    fn read(checkout: &Checkout<'_>, id: AccountId) -> FlowResult<Self> {
        let rows = checkout.view()?;
        let index = rows.index();
        let name = rows.customer_name(id)?.ok_or(Halt::Refuse(Rejection::AccountNotFound(id), index))?;
        let (customer, version) = versioned(&rows, id.0)?.unwrap_or_else(|| (Customer::of_account(id), 0));
        let agent = match customer.agent_id {
            Some(id) => versioned::<Agent>(&rows, id.uid())?.map(|(agent, version)| (id, agent, version)),
            None => None,
        };
        Ok(Self { customer, version, name, agent, index })
    }

    fn refuse(&self, code: RefusalCode, detail: &str) -> Halt {
        let details = json!({"agent_id": self.customer.agent_id, "referrer_id": self.customer.referrer_id});
        Halt::Refuse(CodedRefusal::new(code, detail, &details).into(), self.index)
    }

    fn check_tier(&self, tier: Option<&str>) -> FlowResult<()> {
        if self.customer.is_guest() && tier.is_some_and(|tier| !tier.is_empty()) {
            let detail = "a guest cannot have a tier, because anybody can enter the e-mail address";
            return Err(Halt::Refuse(self.customer.refusal_as_guest(detail).into(), self.index));
        }
        Ok(())
    }

    /// Writes both fields. If the customer has changed since it was read, the request begins again.
    async fn set_agents(
        &self,
        checkout: &Checkout<'_>,
        agent_id: Option<DocumentId<Agent>>,
        referrer_id: Option<DocumentId<Agent>>,
        decided: &mut Decided,
    ) -> FlowResult<()> {
        let id = self.customer.account_id.0;
        if self.version > 0 {
            let action = CustomerAction::SetAgents { agent_id, referrer_id };
            return perform_on::<Customer>(checkout, id, self.version, &action, decided).await;
        }
        let mut customer = self.customer.clone();
        (customer.agent_id, customer.referrer_id) = (agent_id, referrer_id);
        let request = DocumentRequest::put(id, &customer).if_version(0);
        write_also(checkout, id, &request, decided).await.map_err(|halt| again_if_refused(halt, id))
    }

    fn applicant(&self, new: &NewAgent, parent_id: Option<DocumentId<Agent>>, application: &str) -> Agent {
        Agent {
            customer_id: new.account,
            name: new.name.as_ref().unwrap_or(&self.name).clone(),
            tier: None,
            parent_id,
            status: AgentStatus::Applied,
            invite_code: new.invite_code.clone(),
            application: application.to_owned(),
            changed_by: new.by.clone(),
            reason: String::new(),
        }
    }
}

fn versioned<T: DocumentBody>(rows: &ReadView, id: Uid) -> FlowResult<Option<(T, u64)>> {
    let Some(document) = rows.document::<T>(id.into())? else { return Ok(None) };
    Ok(Some((document.read()?, document.version)))
}

async fn appoint(checkout: &Checkout<'_>, new: &NewAgent, tier: Option<&str>, is_at_top: bool) -> FlowResult<Decided> {
    let person = AccountHolder::read(checkout, new.account)?;
    if person.agent.is_some() {
        let detail = "the account already has an agent or an application: change that one";
        return Err(person.refuse(RefusalCode::AgentAlreadyBound, detail));
    }
    person.check_tier(tier)?;
    let parent_id = new.parent.map(DocumentId::from).or(person.customer.referrer_id).filter(|_| !is_at_top);
    let agent = person.applicant(new, parent_id, "");
    add(checkout, &person, Agent { status: AgentStatus::Active, tier: tier.map(str::to_owned), ..agent }).await
}

async fn apply(checkout: &Checkout<'_>, new: &NewAgent, application: &str) -> FlowResult<Decided> {
    let person = AccountHolder::read(checkout, new.account)?;
    if !checkout.applied_rules()?.agents.applications_open {
        let detail = "this shop takes no applications of agents: contact the shop";
        return Err(person.refuse(RefusalCode::InvalidTransition, detail));
    }
    let parent_id = person.customer.referrer_id.or(new.parent.map(DocumentId::from));
    let agent = person.applicant(new, parent_id, application);
    let Some(id) = person.customer.agent_id else { return add(checkout, &person, agent).await };
    let action =
        AgentAction::ApplyAgain { name: agent.name, application: agent.application, by: agent.changed_by, parent_id };
    let (before, mut decided) = begin_with::<Agent>(checkout, id.uid(), None, &action).await?;
    if let Some(parent) = parent_id.filter(|_| parent_id != before.parent_id) {
        check_approved(checkout, parent)?;
    }
    person.set_agents(checkout, Some(id), parent_id, &mut decided).await?;
    Ok(decided)
}

/// Creates an agent or an application. The first one enables agents, which changes the rules.
async fn add(checkout: &Checkout<'_>, person: &AccountHolder, agent: Agent) -> FlowResult<Decided> {
    if let Some(parent) = agent.parent_id {
        check_approved(checkout, parent)?;
    }
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let is_first = checkout.view()?.latest::<Agent>(ListKey::ALL)?.is_none();
    if is_first {
        decided.grants.rules = Some(checkout.change_rules().await?);
        let settings = AgentSettings::KIND.only_id();
        let request = DocumentRequest::patch::<AgentSettings>(settings, &json!({"enabled": true}));
        write_also(checkout, settings, &request, &mut decided).await?;
    }
    person.set_agents(checkout, Some(id.into()), agent.referrer(), &mut decided).await?;
    create(checkout, id, &agent, &mut decided).await?;
    Ok(decided)
}

async fn change(checkout: &Checkout<'_>, id: Uid, if_version: Option<u64>, edit: &AgentEdit) -> FlowResult<Decided> {
    let (before, mut decided) = begin_with::<Agent>(checkout, id, if_version, &AgentAction::Edit(edit.clone())).await?;
    AccountHolder::read(checkout, before.customer_id)?.check_tier(edit.tier.as_deref())?;
    update_applicant(checkout, &before, &mut decided).await?;
    Ok(decided)
}

/// Keeps an applicant's customer in step with the agent, which is the last change of the transaction.
async fn update_applicant(checkout: &Checkout<'_>, before: &Agent, decided: &mut Decided) -> FlowResult<()> {
    let Some((id, after)) = written::<Agent>(decided)?.filter(|_| !before.is_approved()) else { return Ok(()) };
    let action = CustomerAction::SetAgents { agent_id: Some(id.into()), referrer_id: after.referrer() };
    perform::<Customer>(checkout, after.customer_id.0, &action, decided).await
}

async fn move_below(
    checkout: &Checkout<'_>,
    id: Uid,
    parent_id: Option<DocumentId<Agent>>,
    action: &AgentAction,
) -> FlowResult<Decided> {
    let (before, mut decided) = begin_with::<Agent>(checkout, id, None, action).await?;
    if let Some(parent) = parent_id.filter(|_| parent_id != before.parent_id) {
        check_approved(checkout, parent)?;
        if before.is_approved() {
            hold_ancestors(checkout, id.into(), parent, &mut decided).await?;
        }
    }
    update_applicant(checkout, &before, &mut decided).await?;
    Ok(decided)
}

/// Holds `parent` and all agents above it, if `moved` is not among them.
async fn hold_ancestors(
    checkout: &Checkout<'_>,
    moved: DocumentId<Agent>,
    parent: DocumentId<Agent>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let mut ancestor = parent;
    for _ in 0..ANCESTORS_MAX {
        if ancestor == moved {
            let cycle = CodedRefusal::parent_cycle(Agent::KIND.name, &moved.to_string(), &parent.to_string());
            return Err(refuse(checkout, cycle));
        }
        let grant = use_document(checkout, Agent::KIND.number, ancestor.uid()).await?;
        let document = grant.terms.as_ref().ok_or_else(|| failed(format!("{ancestor} has no content")))?;
        let above = document.read::<Agent>()?.parent_id;
        decided.grants.documents.push(grant);
        let Some(above) = above else { return Ok(()) };
        ancestor = above;
    }
    Err(refuse(checkout, CodedRefusal::limit("the number of agents above the moved agent", ANCESTORS_MAX)))
}

async fn bind(checkout: &Checkout<'_>, account: AccountId, referrer: DocumentId<Agent>) -> FlowResult<Decided> {
    let person = AccountHolder::read(checkout, account)?;
    if person.customer.agent_id == Some(referrer) {
        return Err(person.refuse(RefusalCode::ParentCycle, "this is your own invite code: give it to others"));
    }
    match person.customer.referrer_id {
        Some(bound) if bound == referrer => Ok(Decided::nothing(Outcome::Document(account.0), person.index)),
        Some(_) => {
            let detail = "you have already accepted another invitation: only the shop can change that";
            Err(person.refuse(RefusalCode::AgentAlreadyBound, detail))
        }
        None => set_referrer(checkout, &person, Some(referrer), &account.to_string()).await,
    }
}

async fn set_referrer(
    checkout: &Checkout<'_>,
    person: &AccountHolder,
    referrer_id: Option<DocumentId<Agent>>,
    by: &str,
) -> FlowResult<Decided> {
    if person.agent.as_ref().is_some_and(|(_, agent, _)| agent.is_approved()) {
        let detail = "an agent has a parent instead of a referrer: only the shop can move it";
        return Err(person.refuse(RefusalCode::AgentAlreadyBound, detail));
    }
    if let Some(referrer) = referrer_id {
        if person.customer.is_guest() {
            let detail = "a guest cannot have a referrer, because anybody can enter the e-mail address";
            return Err(Halt::Refuse(person.customer.refusal_as_guest(detail).into(), person.index));
        }
        check_approved(checkout, referrer)?;
    }
    let mut decided = Decided::nothing(Outcome::Document(person.customer.account_id.0), 0);
    if let Some((id, _, version)) = person.agent {
        let action = AgentAction::Move { parent_id: referrer_id, by: by.to_owned(), reason: String::new() };
        perform_on::<Agent>(checkout, id.uid(), version, &action, &mut decided).await?;
    }
    person.set_agents(checkout, person.customer.agent_id, referrer_id, &mut decided).await?;
    Ok(decided)
}
