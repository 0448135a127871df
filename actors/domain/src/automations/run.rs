//! The progress of one automation for one order. It changes in one transaction with the effects of its steps.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    automation::{Automation, AutomationTrigger, STEPS_MAX},
    step::{AutomationAction, AutomationStep},
};
use crate::{
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentKind, Due, ListKey, RefusalCode, TERMS_LEVEL},
    id::{OrderId, PrefixedId, Uid, as_text},
    people::{AuditTopic, Permission},
    pricing::Coupon,
    time::Timestamp,
};

const BY_ORDER: u8 = 1;
const BY_AUTOMATION: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum AutomationRunStatus {
    Waiting,
    Done,
    Stopped,
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum AutomationRunReason {
    ConditionFalse,
    OrderCancelled,
    AutomationChanged,
    NoStuckParcel,
    OtherHold,
    CouponLimit,
    CouponSpent,
    BuyerErased,
    Requested,
    AccessLost,
    ConditionFailed,
    Refused,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TakenStep {
    /// As the automation had it at that time.
    pub step: AutomationStep,
    /// For a `WAIT`, its beginning.
    pub at: Timestamp,
    /// The coupon that it has issued.
    pub coupon_id: Option<DocumentId<Coupon>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AutomationRun {
    /// It may have been deleted since.
    pub automation_id: DocumentId<Automation>,
    /// The name that the automation had at the start.
    pub name: String,
    /// The event that has started it.
    pub trigger: AutomationTrigger,
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    /// One that is `STOPPED` had nothing more to do. One that has `FAILED` waits for staff.
    pub status: AutomationRunStatus,
    /// Why it has stopped or failed.
    pub reason: Option<AutomationRunReason>,
    /// With `REFUSED`, the rejection of the next step.
    pub error: Option<String>,
    /// The steps that were taken.
    pub steps: Vec<TakenStep>,
    /// The number of steps that earlier versions already had. The others are new in this one.
    pub earlier_steps: usize,
    /// The end of its wait. Null if it has ended, or continues at once.
    pub next_at: Option<Timestamp>,
    /// The version of the order that has the note of its hold. Null once staff have taken the hold over.
    pub held_version: Option<u64>,
    /// The version that the order had when the run last waited or ended.
    pub order_version: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AutomationRunAction {
    Advance(Box<AutomationRun>),
    Retry,
    Stop,
    HandOverHold,
}

impl AutomationRun {
    pub const FAILED: ListKey = ListKey { list: 3, value: 0 };
    /// The type of the events whose new steps call a webhook.
    pub const CALLED: &str = "shop.automation_run.called";

    pub fn new(id: Uid, automation: &Automation, order_id: OrderId) -> Self {
        Self {
            automation_id: id.into(),
            name: automation.name.clone(),
            trigger: automation.trigger,
            order_id,
            status: AutomationRunStatus::Waiting,
            reason: None,
            error: None,
            steps: Vec::new(),
            earlier_steps: 0,
            next_at: None,
            held_version: None,
            order_version: 0,
        }
    }

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }

    pub fn of_automation(automation: DocumentId<Automation>) -> ListKey {
        ListKey { list: BY_AUTOMATION, value: automation.uid().0 }
    }

    /// Returns the steps that this version has added, with their positions.
    pub fn new_steps(&self) -> impl Iterator<Item = (usize, &AutomationStep)> {
        self.steps.iter().map(|taken| &taken.step).enumerate().skip(self.earlier_steps)
    }

    /// Returns the beginning of the next version, which has no new steps yet.
    #[must_use]
    pub fn continued(self) -> Self {
        let status = AutomationRunStatus::Waiting;
        Self { status, reason: None, error: None, next_at: None, earlier_steps: self.steps.len(), ..self }
    }

    /// Whether it can continue with the present steps. After other edits, it would repeat or skip some.
    pub fn fits(&self, automation: &Automation) -> bool {
        let present = automation.steps.iter().take(self.steps.len()).map(|step| step.action);
        self.trigger == automation.trigger && self.steps.iter().map(|taken| taken.step.action).eq(present)
    }

    /// Returns the conditions on which its next step relies: those that it has passed since its last wait.
    pub fn premises<'a>(&self, automation: &'a Automation) -> Vec<&'a str> {
        let mut passed = Vec::from_iter(automation.condition.as_deref());
        for step in automation.steps.iter().take(self.steps.len() + 1) {
            if step.action.is_wait() {
                passed.clear();
            }
            passed.extend(step.condition.as_deref());
        }
        passed
    }

    /// Whether its steps are meant for a cancelled order.
    pub fn expects_cancellation(&self) -> bool {
        self.trigger == AutomationTrigger::Cancelled || self.has_taken(AutomationAction::Cancel)
    }

    pub fn has_taken(&self, action: AutomationAction) -> bool {
        self.steps.iter().any(|taken| taken.step.action == action)
    }

    /// Whether a release follows its last hold.
    pub fn has_released(&self) -> bool {
        let last = |action: AutomationAction| self.steps.iter().rposition(|taken| taken.step.action == action);
        last(AutomationAction::Release) > last(AutomationAction::Hold)
    }

    pub fn end(&mut self, reason: AutomationRunReason) {
        use AutomationRunReason::{AccessLost, ConditionFailed, Refused};
        let has_failed = matches!(reason, AccessLost | ConditionFailed | Refused);
        self.status = if has_failed { AutomationRunStatus::Failed } else { AutomationRunStatus::Stopped };
        self.reason = Some(reason);
    }

    fn verb_or(&self, usual: &'static str) -> &'static str {
        if self.new_steps().any(|(_, step)| step.webhook_id.is_some()) { "called" } else { usual }
    }
}

impl DocumentBody for AutomationRun {
    const KIND: DocumentKind = DocumentKind {
        number: 178,
        name: "automation_run",
        id_prefix: "run_",
        event_prefix: "shop.automation_run",
        event_verbs: &["created", "changed", "called"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    /// Each step can be from another version of the automation.
    const BYTES_MAX: usize = (STEPS_MAX + 1) * Automation::BYTES_MAX;
    const IS_BOOKKEEPING: bool = true;
    type Action = AutomationRunAction;

    fn creation_verb(&self) -> &'static str {
        self.verb_or("created")
    }

    fn perform(self, action: AutomationRunAction) -> Result<(Self, &'static str), CodedRefusal> {
        use AutomationRunStatus::{Done, Failed, Stopped, Waiting};
        let next = match (action, self.status) {
            (AutomationRunAction::Advance(next), _) => *next,
            (AutomationRunAction::HandOverHold, _) => {
                Self { held_version: None, earlier_steps: self.steps.len(), ..self }
            }
            (AutomationRunAction::Retry, Failed) => self.continued(),
            (AutomationRunAction::Stop, Waiting | Failed) => {
                let reason = self.reason.or(Some(AutomationRunReason::Requested));
                Self { status: Stopped, reason, error: self.error.clone(), ..self.continued() }
            }
            (AutomationRunAction::Stop, Done | Stopped) => self,
            (AutomationRunAction::Retry, status) => {
                let detail = "only a run that has failed can be retried";
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"status": status})));
            }
        };

        let verb = next.verb_or("changed");
        Ok((next, verb))
    }

    fn due(&self) -> Option<Due> {
        let at_ms = self.next_at.map_or(0, Timestamp::ms);
        (self.status == AutomationRunStatus::Waiting).then_some(Due { lane: Due::AUTOMATIONS, at_ms })
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::of_order(self.order_id), Self::of_automation(self.automation_id)];
        keys.extend((self.status == AutomationRunStatus::Failed).then_some(Self::FAILED));
        keys
    }
}
