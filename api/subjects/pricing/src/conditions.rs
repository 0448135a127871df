//! `/checkout-rules`, and `/conditions`: the variables of conditions, and trials on past orders.

use std::{collections::BTreeMap, ops::Range};

use agora_actors::{
    ConditionTrial, ReadView, TrialFindings,
    conditions::{ConditionPlace, ConditionVariable, DatumType, condition_variables},
    spawn_blocking,
};
use agora_api_base::{
    access::auth::Access,
    documents,
    endpoint::{Call, Endpoint, JsonBody},
    forms::{Form, RuleReader, routes},
    request::{
        check::Check,
        headers::Reading,
        inputs::{GivenId, GivenOrder, GivenTime},
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    shared::conditions::{check_condition, read_expression},
    slots::WorkSlots,
};
use agora_domain::{
    Currency, Money, OrderId, Uid,
    buyers::Cart,
    check::CheckedRule,
    document::DocumentId,
    form,
    people::Permission,
    pricing::{CONDITION_CHARS_MAX, CheckoutRule},
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::lists;

const RULES: &str = "/api/v2/checkout-rules";
const RULE: &str = "/api/v2/checkout-rules/{checkout_rule_id}";

/// Maximum number of matching orders in one response.
const EXAMPLES_MAX: usize = 20;
/// The trials that a node runs at the same time.
pub const TRIALS: WorkSlots = WorkSlots::new(2);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, RULES, "createCheckoutRule")
            .needs(Permission::SettingsWrite)
            .about("Creates a rule that rejects some orders, or some payment methods for them."),
        lists::list::<CheckoutRule, ()>(RULES, "listCheckoutRules", None)
            .needs(Permission::SettingsRead)
            .about("Lists checkout rules, oldest first."),
        documents::read::<CheckoutRule>(RULE, "getCheckoutRule")
            .needs(Permission::SettingsRead)
            .about("Returns a checkout rule."),
        routes::patch(&FORM, RULE, "changeCheckoutRule")
            .needs(Permission::SettingsWrite)
            .about("Changes, pauses or resumes a checkout rule, if `If-Match` names its version."),
        documents::delete::<CheckoutRule>(RULE, "deleteCheckoutRule")
            .needs(Permission::SettingsWrite)
            .about("Deletes a checkout rule."),
        Endpoint::get("/api/v2/conditions/variables", Access::Shop, "listConditionVariables", list_variables)
            .needs(Permission::SettingsRead)
            .about("Lists the names that conditions can read, including the shop's own fields."),
        Endpoint::act(Method::POST, "/api/v2/conditions/try", "tryCondition", try_condition)
            .needs(Permission::OrdersRead)
            .requires(Access::Shop)
            .about("Tries a condition on up to 1,000 past orders, newest first, or on a cart. It changes nothing."),
    ]
}

static FORM: Form<CheckoutRule> = Form::new(checked);

fn checked(rule: CheckoutRule, reader: &mut RuleReader<'_>) -> ApiResult<CheckoutRule> {
    reader.report(rule.faults());
    check_condition(reader, "/reject_if", Some(&rule.reject_if), ConditionPlace::CheckoutRule, rule.status)?;
    Ok(rule)
}

#[derive(Serialize, JsonSchema)]
struct ConditionVariables {
    data: Vec<ConditionVariableView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ConditionVariable")]
struct ConditionVariableView {
    #[schemars(transform = form::example("address.country"))]
    name: String,
    #[serde(rename = "type")]
    kind: DatumType,
    /// For an own field, its label.
    description: String,
    /// Its values, if they are a fixed set.
    #[schemars(transform = form::example("Oak"))]
    choices: Vec<String>,
    /// The expressions that can read it.
    places: Vec<ConditionPlace>,
}

async fn list_variables(call: Call) -> ApiResult<Json<ConditionVariables>> {
    let view = call.view(Reading::One).await?;
    let mut fields = view.own_fields()?;
    fields.0.retain(|_, field| !field.archived);

    let data = condition_variables(&fields).into_iter().map(|variable| ConditionVariableView {
        name: variable.name,
        kind: variable.kind,
        description: variable.description,
        choices: variable.choices,
        places: variable.group.places().to_vec(),
    });
    Ok(Json::new(&ConditionVariables { data: data.collect() }).read(&view))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ConditionTrialRequest {
    /// One on personal data also needs `customers:read`, and a role that sees contacts.
    #[schemars(length(max = CONDITION_CHARS_MAX), transform = form::example("address.country == 'GB'"))]
    condition: String,
    /// Decides its variables, and whether one line or all must match. `SURCHARGE` and `CATEGORY` cannot be tried.
    place: ConditionPlace,
    /// A cart to try instead of orders.
    cart_id: Option<GivenId<DocumentId<Cart>>>,
    /// Only orders that were placed at this time or later.
    created_gte: Option<GivenTime>,
    /// Only orders that were placed before this time.
    created_lt: Option<GivenTime>,
    /// The `next_cursor` of the previous response.
    cursor: Option<GivenOrder>,
}

#[derive(Serialize, JsonSchema)]
pub struct ConditionTrialResult {
    /// The orders of this call. The trial of a condition omits cancelled ones, additions and replacements.
    tried: usize,
    /// Those that the rule would have rejected, on which the automation would have acted, or to which the
    /// promotion, method or field would have been open.
    matched: usize,
    /// Those for which the arithmetic has overflowed, or divided by zero.
    failures: usize,
    /// The totals of the matches before refunds, for each currency.
    revenue: Vec<MoneyView>,
    /// The first 20 matches.
    examples: Vec<MatchedOrder>,
    /// The variables that have today's values, and not those at the time of the order.
    #[schemars(transform = form::example("customer.tags"))]
    current_variables: Vec<String>,
    /// The share of the period that is done.
    progress_percent: i64,
    next_cursor: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct MatchedOrder {
    order_no: String,
    short_no: String,
    /// The order's grand total.
    total: MoneyView,
}

/// A condition can spell out hidden data, one comparison at a time.
pub fn check_sees_people(call: &Call) -> ApiResult<()> {
    if call.may(Permission::CustomersRead) && call.caller.sees_contacts {
        return Ok(());
    }

    let detail = "trying a condition on personal data needs customers:read, and a role that sees contacts";
    Err(Problem::new(Code::Forbidden, detail))
}

async fn try_condition(
    call: Call,
    JsonBody(given): JsonBody<ConditionTrialRequest>,
) -> ApiResult<Json<ConditionTrialResult>> {
    let slot = TRIALS.take(&call.api).await;
    let view = call.view(Reading::One).await?;
    let rules = call.api.shop.rules()?;

    let place = given.place;
    let first_id = |time: Timestamp| Uid::new(time.ms(), 0, 0).0;
    let mut check = Check::default();
    if matches!(place, ConditionPlace::Surcharge | ConditionPlace::Category) {
        check.wrong("/place", "INVALID", "must be the place of a condition");
    }
    let cart = check.value("/cart_id", given.cart_id);
    let start = check.value("/created_gte", given.created_gte).map_or(0, first_id);
    let end = check.value("/created_lt", given.created_lt).map_or(u128::MAX, first_id);
    let cursor = check.value("/cursor", given.cursor).map_or(end, |order| order.0.0.min(end));
    let condition =
        read_expression(&mut check, "/condition", &given.condition, place, &condition_variables(&rules.fields));
    let condition = check.done(condition)?;
    if condition.variables.iter().any(ConditionVariable::is_personal) {
        check_sees_people(&call)?;
    }

    let shop = call.api.shop.clone();
    let work = spawn_blocking(move || {
        let _slot = slot;
        let trial = ConditionTrial { view: &view, rules: &rules, condition: &condition, place };
        let findings = match cart {
            Some(id) => {
                let cart: Cart = documents::find(&view, id)?.read()?;
                trial.on_cart(&shop.quote_cart(&view, &cart, true)?, shop.now_ms())?
            }
            None => trial.on_orders(start..cursor)?,
        };
        Ok(Json::new(&trial_result(&view, &condition.variables, &findings, start..end)?).read(&view))
    });
    work.await.map_err(Problem::storage)?
}

pub fn trial_result(
    view: &ReadView,
    variables: &[ConditionVariable],
    findings: &TrialFindings,
    ids: Range<u128>,
) -> ApiResult<ConditionTrialResult> {
    let mut revenue = BTreeMap::<Currency, i64>::new();
    let mut examples = Vec::new();
    for &(order, total) in &findings.matches {
        let sum = revenue.entry(total.currency).or_default();
        *sum = sum.saturating_add(total.minor);
        if let Some(order) = order.filter(|_| examples.len() < EXAMPLES_MAX) {
            let short_no = view.short_number(order)?;
            examples.push(MatchedOrder { order_no: order.number(), short_no, total: total.into() });
        }
    }

    let current = variables.iter().filter(|variable| variable.changes_after_order());
    Ok(ConditionTrialResult {
        tried: findings.tried,
        matched: findings.matches.len(),
        failures: findings.failures,
        revenue: revenue.into_iter().map(|(currency, minor)| Money::new(minor, currency).into()).collect(),
        examples,
        current_variables: current.map(|variable| variable.name.clone()).collect(),
        progress_percent: findings.next.map_or(Ok(100), |next| progress_percent(view, ids, next))?,
        next_cursor: findings.next.map(OrderId::number),
    })
}

fn progress_percent(view: &ReadView, ids: Range<u128>, reached: OrderId) -> ApiResult<i64> {
    let edge_ms = |is_newest| -> ApiResult<i64> {
        Ok(view.find_orders(ids.clone(), is_newest, 1, |_| true)?.1.unwrap_or(reached).0.time_ms())
    };
    let newest_ms = edge_ms(true)?;
    Ok(100 * (newest_ms - reached.0.time_ms()) / (newest_ms - edge_ms(false)? + 1))
}
