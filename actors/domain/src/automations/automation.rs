//! The definition of an automation, and the changes of an order that start it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::step::{AutomationAction, AutomationStep};
use crate::{
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, ListLimit, NoAction, TERMS_LEVEL},
    form,
    lengths::NAME_CHARS_MAX,
    order::{Order, OrderStatus},
    people::{AuditTopic, Permission},
    pricing::{CONDITION_CHARS_MAX, RuleStatus},
    time::DAY_MS,
};

/// Maximum number of automations. The leader examines each for every change of an order.
const AUTOMATIONS_MAX: usize = 30;
pub(super) const STEPS_MAX: usize = 12;
/// Maximum wait of a cart's reminder, in milliseconds. After it, a cart may lose its e-mail address.
const CART_WAIT_MS_MAX: i64 = 2 * DAY_MS;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum AutomationTrigger {
    #[serde(rename = "order.placed")]
    Placed,
    #[serde(rename = "order.paid")]
    Paid,
    #[serde(rename = "order.ready")]
    Ready,
    #[serde(rename = "order.shipped")]
    Shipped,
    #[serde(rename = "order.delivered")]
    Delivered,
    #[serde(rename = "order.completed")]
    Completed,
    #[serde(rename = "order.cancelled")]
    Cancelled,
    #[serde(rename = "order.tagged")]
    Tagged,
    #[serde(rename = "cart.abandoned")]
    CartAbandoned,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Automation {
    /// Staff read it on the order, and as the reason of a hold.
    #[schemars(transform = form::name)]
    pub name: String,
    /// The event that starts it. An order is `ready` when it can be shipped: it is paid, or to be paid on delivery.
    pub trigger: AutomationTrigger,
    /// It starts only if this is true at the event. If it names `line`, one matching line is enough.
    #[schemars(length(max = CONDITION_CHARS_MAX), transform = form::example("cart.total_minor >= 50000"))]
    pub condition: Option<String>,
    /// They are taken in this order.
    #[schemars(length(min = 1, max = STEPS_MAX))]
    pub steps: Vec<AutomationStep>,
    /// While it is paused, no run starts, and a run whose wait ends is stopped.
    #[serde(default)]
    pub status: RuleStatus,
    /// The member of staff or the key that has saved it last, or `shop`. Pausing does not change it.
    #[serde(default)]
    #[schemars(skip_deserializing)]
    pub managed_by: String,
    /// While the client in `managed_by` lacks one of these, its runs only wait, check and hold.
    #[serde(default)]
    #[schemars(skip_deserializing)]
    pub permissions: Vec<Permission>,
    /// The history in which it was saved or resumed. In another one, no waiting run continues.
    #[serde(default)]
    #[schemars(skip_deserializing)]
    pub lineage: String,
}

impl Automation {
    pub fn is_active(&self) -> bool {
        self.status == RuleStatus::Active
    }

    /// Whether it waits for an owner, because the shop may be a restored copy.
    pub fn awaits_resumption(&self, lineage: u128) -> bool {
        self.is_active() && u128::from_str_radix(&self.lineage, 16) != Ok(lineage)
    }

    pub fn holds_at_once(&self) -> bool {
        self.steps.first().is_some_and(|step| step.action == AutomationAction::Hold)
    }

    pub fn is_about_carts(&self) -> bool {
        self.trigger == AutomationTrigger::CartAbandoned
    }

    /// Returns the time in milliseconds after which an unchanged cart is abandoned, and the message about it.
    pub fn cart_reminder(&self) -> Option<(i64, &AutomationStep)> {
        let [wait, message] = self.steps.as_slice() else { return None };
        let is_reminder = wait.action == AutomationAction::Wait && message.action == AutomationAction::MessageBuyer;
        (self.is_about_carts() && is_reminder).then(|| (wait.duration_ms(), message))
    }

    pub fn conditions(&self) -> impl Iterator<Item = &String> {
        self.conditions_before(self.steps.len())
    }

    /// Returns the conditions that a run has passed when it reaches a step, counted from 0.
    pub fn conditions_before(&self, position: usize) -> impl Iterator<Item = &String> {
        self.condition.iter().chain(self.steps.iter().take(position).flat_map(|step| &step.condition))
    }

    /// `before` is `None` for a new order.
    pub fn is_triggered(&self, before: Option<&Order>, after: &Order) -> bool {
        let becomes = |is: fn(&Order) -> bool| is(after) && !before.is_some_and(is);
        let has_other_tags = before.map(Order::tags).unwrap_or_default() != after.tags();

        match self.trigger {
            AutomationTrigger::Shipped => becomes(Order::was_shipped),
            // The replacement of an exchange is a parcel, but no sale.
            _ if after.replaces().is_some() => false,
            AutomationTrigger::Placed => before.is_none(),
            AutomationTrigger::Paid => becomes(Order::is_paid) && !after.status().is_cancelled(),
            // Neither a later edit nor the end of another hold may bypass a review.
            AutomationTrigger::Ready if self.holds_at_once() => {
                let is_edited = before.is_some_and(|before| {
                    before.address() != after.address()
                        || before.fields() != after.fields()
                        || before.units_left() != after.units_left()
                });
                becomes(can_ship) || (can_ship(after) && (is_edited || has_other_tags))
            }
            AutomationTrigger::Ready => becomes(|order| order.shippable_since_ms().is_some()),
            AutomationTrigger::Delivered => becomes(|order| order.delivered_ms().is_some()),
            AutomationTrigger::Completed => becomes(|order| order.step_to(OrderStatus::Completed).is_some()),
            AutomationTrigger::Cancelled => becomes(|order| order.status().is_cancelled() && !order.was_shipped()),
            AutomationTrigger::Tagged => has_other_tags,
            AutomationTrigger::CartAbandoned => false,
        }
    }
}

fn can_ship(order: &Order) -> bool {
    OrderStatus::TO_SHIP.contains(&order.status())
}

/// The conditions are checked by the API, which knows the shop's own fields.
impl CheckedRule for Automation {
    fn check_rules(&self, check: &mut Check) {
        check.label(format_args!("/name"), &self.name, NAME_CHARS_MAX);
        check.require(!self.steps.is_empty(), "/steps", "must not be empty");
        match self.cart_reminder() {
            Some((wait_ms, _)) => {
                check.require(wait_ms <= CART_WAIT_MS_MAX, "/steps/0/duration", "must be at most 2 days")
            }
            None => {
                check.require(!self.is_about_carts(), "/steps", "must be one WAIT and one MESSAGE_BUYER for a cart")
            }
        }

        for (at, step) in check.list("/steps", &self.steps, STEPS_MAX) {
            step.check(&format!("/steps/{at}"), check);

            // An unpaid order cannot be held, and an earlier step could fail.
            let follows_wait = self.steps[..at].iter().any(|earlier| earlier.action.is_wait());
            let is_in_time = at == 0 && self.trigger == AutomationTrigger::Ready;
            check.require(
                step.action != AutomationAction::Hold || follows_wait || is_in_time,
                format_args!("/steps/{at}/action"),
                "a hold must be the first step of the trigger order.ready, or follow a wait",
            );
        }
    }
}

impl DocumentBody for Automation {
    const KIND: DocumentKind = DocumentKind {
        number: 177,
        name: "automation",
        id_prefix: "aut_",
        event_prefix: "shop.automation",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Settings,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    /// The transaction of an order contains copies of steps.
    const BYTES_MAX: usize = 16 * 1024;
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of automations", AUTOMATIONS_MAX));
    type Action = NoAction;
}
