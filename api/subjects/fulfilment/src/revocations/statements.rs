//! Takes a consumer's withdrawal, from the public form or from the page of an order.
//!
//! Invariant: the public form has one response, whatever it finds. It reaches an order only with both
//! its number and its buyer's e-mail address, and not after several wrong numbers. It never holds or cancels
//! unshipped goods: only the page of the order can, which the buyer's receipt links to.

use std::{fmt, time::Duration};

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::identity::read,
    config::ApiConfig,
    documents::json_text,
    endpoint::{Call, Later, OptionalValid, SentBody, Valid},
    parts::Part,
    request::{
        check::Check,
        checked_body::{Checked, ValidFields, apply},
        inputs::{BuyerEmail, FreeText, Label, Unchecked},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        time::Time,
        typed::{Accepted, Created},
    },
    shared::{
        buyers::language::accepted_language,
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, check_line_units, merged_lines},
    },
};
use agora_domain::{
    KeyRef, Order, OrderId, Uid,
    aftersales::{OrderRevocation, RevocationDoubt, RevocationStatus},
    buyers::Customer,
    id::PrefixedId,
    order::LineUnits,
    shop::bare_number,
    time::{DAY_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{sync::Mutex, time::timeout};

use super::{
    periods::RevocationPeriods,
    views::{RevocationView, store, write},
};

/// Number of unmatched statements of a mailbox after which they get no receipt, and a match needs a confirmation.
const WRONG_NUMBERS_MAX: usize = 3;
/// Maximum number of receipts that a mailbox gets for one order.
const RECEIPTS_MAX: usize = 10;
/// The period of both limits, in milliseconds.
const COUNTED_MS: i64 = 7 * DAY_MS;
/// Maximum number of a mailbox's statements that are read for them.
const READ_MAX: usize = 100;
/// Time in which the same words count as a retry of the form, in milliseconds.
const RETRY_MS: i64 = 120_000;

/// A node takes one statement of a mailbox at a time, so that simultaneous guesses count too.
#[derive(Default)]
struct StatementTurns([Mutex<()>; 32]);

impl Part for StatementTurns {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

#[apply(ValidFields)]
#[errors_first(name, order_no, items)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRevocation {
    /// The consumer's name.
    name: Label<100>,
    /// The short or the whole number, or other words by which staff can find the order.
    order_no: Label<100>,
    /// The buyer's address, as the shop has it now. It gets the receipt, in the language of `Accept-Language`.
    email: BuyerEmail,
    /// The items in the consumer's words. Default: the whole order.
    items: Option<FreeText<1_000>>,
}

#[derive(Serialize, JsonSchema)]
pub struct RevocationReceived {
    /// The time at which the shop has received the statement.
    received_at: Time,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RevokedLines {
    /// The units. Default: the whole order.
    #[schemars(length(min = 1, max = ITEMS_MAX))]
    lines: Option<RevokedUnits>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct RevokedUnits(Vec<LineUnitsBody>);

impl Unchecked for RevokedUnits {
    type Valid = Vec<LineUnits>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Vec<LineUnits>> {
        check.require(!self.0.is_empty(), at, "must not be empty");
        Some(merged_lines(check_line_units(check, at, &self.0)))
    }
}

pub async fn from_form(
    mut call: Call,
    sent: Later<SentBody<NewRevocation>>,
) -> ApiResult<Accepted<RevocationReceived>> {
    call.count_write()?;
    let Checked::<NewRevocation> { name, order_no: stated_no, email, items } =
        sent.receive(&mut call).await?.valid()?;
    let items = items.unwrap_or_default().trim().to_owned();
    call.count_revocation()?;

    let turns = &call.api.part::<StatementTurns>().0;
    let turn = turns[usize::from(Customer::mailbox_id(&email).0.to_be_bytes()[0]) % turns.len()].lock();
    let Ok(_turn) = timeout(Duration::from_millis(call.api.config.read_timeout_ms), turn).await else {
        return Err(Problem::new(Code::Overloaded, "too many requests wait: repeat this one"));
    };
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let order = matching_order(&call, &view, &stated_no, &email)?;
    let draft = draft(&call, &view, order.as_ref().map(|order| order.id), Some(email.clone()))?;
    let mut statement = OrderRevocation { name, stated_no, items, ..draft };
    if let Some(order) = &order {
        weigh_sender(&call, &view, order, &email, &mut statement)?;
    }

    let now_ms = call.api.shop.now_ms();
    let is_retry = view.latest::<OrderRevocation>(OrderRevocation::of_mailbox(&email))?.is_some_and(|(id, last)| {
        let has_same_words = (&last.name, &last.email, &last.stated_no, &last.items)
            == (&statement.name, &statement.email, &statement.stated_no, &statement.items);
        has_same_words && last.lines.is_empty() && last.decided_by.is_none() && now_ms - id.time_ms() < RETRY_MS
    });
    drop(view);

    if !is_retry {
        store(&call, KeyRef { hash: call.api.new_trace(), fingerprint: 0 }, None, &statement).await?;
    }
    Ok(Accepted::new(&RevocationReceived { received_at: Time(now_ms) }))
}

/// Decides whether a statement from the public form needs the confirmation of the order's buyer.
fn weigh_sender(
    call: &Call,
    view: &ReadView,
    order: &Order,
    email: &str,
    statement: &mut OrderRevocation,
) -> ApiResult<()> {
    let waiting = view.latest::<OrderRevocation>(OrderRevocation::unconfirmed_of(order.id))?;
    // A repetition is closed without a decision.
    let latest = latest_of(view, order.id, |one| one.status != RevocationStatus::Closed || one.decided_by.is_some())?;
    let was_disowned = waiting.is_none() && latest.is_some_and(|(_, one)| one.status == RevocationStatus::Closed);
    let is_guessed = was_disowned || recent_count(call, view, email, None)? >= WRONG_NUMBERS_MAX;
    let is_repeated = waiting.is_some_and(|(_, one)| one.items == statement.items);
    statement.needs_confirmation = is_guessed || OrderRevocation::could_stop(order);

    match statement.doubt {
        _ if is_repeated => statement.status = RevocationStatus::Closed,
        None if !statement.items.is_empty() => statement.refer(RevocationDoubt::ItemsInWords),
        None if is_guessed => statement.refer(RevocationDoubt::Guessed),
        None if statement.needs_confirmation => {
            statement.refer(RevocationDoubt::Unconfirmed);
            statement.effective_at = Some(Timestamp::clamped(call.api.shop.now_ms() + DAY_MS));
        }
        _ => {}
    }
    Ok(())
}

pub async fn from_order(
    call: Call,
    id: OrderId,
    Valid(given): OptionalValid<RevokedLines>,
) -> ApiResult<Created<RevocationView>> {
    let lines = given.lines.unwrap_or_default();

    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let order = call.own_order(view.order(id)?).ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    check_ordered(&lines, &order)?;
    let request = format!("revoke {id} {}", json_text(&lines));

    let email = view.content::<Customer>(order.account.0)?.and_then(|buyer| buyer.email);
    let mut statement = OrderRevocation {
        name: view.buyer_name(&order)?,
        stated_no: view.short_number(id)?,
        lines,
        ..draft(&call, &view, Some(id), email)?
    };
    if call.caller.is_buyer() {
        call.count_revocation()?;
    } else {
        // The consumer's letter has another date, so this time would be wrong in a receipt.
        statement.receipt_language = None;
        statement.status = RevocationStatus::Accepted;
        statement.decided_by = Some(call.principal().public_name());
    }
    drop(view);

    write(&call, &request, None, &statement).await
}

pub fn check_ordered(lines: &[LineUnits], order: &Order) -> ApiResult<()> {
    let is_ordered = |units: &LineUnits| {
        order.lines.get(units.line_id as usize - 1).is_some_and(|line| units.quantity <= line.quantity)
    };
    let mut check = Check::default();
    check.require(lines.iter().all(is_ordered), "/lines", "must be units of this order");
    Ok(check.done(Some(()))?)
}

fn no_right() -> Box<Problem> {
    Problem::new(Code::NotReturnable, "this shop has no right of withdrawal: request a return on the page of the order")
}

/// Returns a withdrawal from a whole order, without the consumer's words.
pub fn draft(
    call: &Call,
    view: &ReadView,
    order_id: Option<OrderId>,
    email: Option<String>,
) -> ApiResult<OrderRevocation> {
    let first = order_id.map_or(Ok(Vec::new()), |id| view.order_with_originals(id))?.pop();
    let periods = RevocationPeriods::of(&call.api, view, first.as_deref())?.ok_or_else(no_right)?;
    let doubt = match &first {
        None => Some(RevocationDoubt::Unmatched),
        Some(order) if view.is_bought_by_business(order)? => Some(RevocationDoubt::Business),
        Some(_) => periods.is_over.then_some(RevocationDoubt::Late),
    };

    let receipts_max = if order_id.is_some() { RECEIPTS_MAX } else { WRONG_NUMBERS_MAX };
    let receipts = email.as_deref().map(|email| recent_count(call, view, email, order_id)).transpose()?;
    let language = accepted_language(call)?.unwrap_or(call.api.shop.rules()?.languages.own);
    Ok(OrderRevocation {
        status: if doubt.is_some() { RevocationStatus::Open } else { RevocationStatus::Accepted },
        doubt,
        name: String::new(),
        email,
        stated_no: String::new(),
        items: String::new(),
        receipt_language: receipts.is_some_and(|count| count < receipts_max).then_some(language),
        order_id,
        lines: Vec::new(),
        until: periods.until,
        send_by: periods.send_by,
        decided_by: None,
        note: String::new(),
        reply: None,
        needs_confirmation: false,
        effective_at: None,
        held_version: None,
    })
}

/// Returns the newest of an order's statements that counts.
pub fn latest_of(
    view: &ReadView,
    order: OrderId,
    counts: fn(&OrderRevocation) -> bool,
) -> ApiResult<Option<(Uid, OrderRevocation)>> {
    for id in view.document_ids::<OrderRevocation>(OrderRevocation::of_order(order), None, true).take(READ_MAX) {
        let id = id?.uid();
        if let Some(statement) = view.content::<OrderRevocation>(id)?.filter(counts) {
            return Ok(Some((id, statement)));
        }
    }
    Ok(None)
}

/// Counts the recent statements of a mailbox about an order, or its unmatched ones. Too many to read exceed
/// every limit.
fn recent_count(call: &Call, view: &ReadView, email: &str, order: Option<OrderId>) -> ApiResult<usize> {
    let since_ms = call.api.shop.now_ms() - COUNTED_MS;
    let list = order.map_or_else(|| OrderRevocation::of_mailbox(email), OrderRevocation::of_order);
    let mut count = 0;
    for (earlier, id) in view.document_ids::<OrderRevocation>(list, None, true).enumerate() {
        let id = id?.uid();
        if id.time_ms() < since_ms {
            break;
        }
        if earlier == READ_MAX {
            return Ok(READ_MAX);
        }
        count += usize::from(view.content::<OrderRevocation>(id)?.is_some_and(|one| one.order_id == order));
    }
    Ok(count)
}

/// An order that was sold without the right does not match, so that the response stays the same.
fn matching_order(call: &Call, view: &ReadView, number: &str, email: &str) -> ApiResult<Option<Order>> {
    let whole = OrderId::parse_number_or_id(&bare_number(number)).ok();
    for id in whole.into_iter().chain(view.orders_numbered(number)?) {
        let Some(order) = view.order(id)? else { continue };
        let known = view.content::<Customer>(order.account.0)?.and_then(|buyer| buyer.email);
        if known.is_some_and(|known| known.eq_ignore_ascii_case(email)) {
            let first = view.order_with_originals(id)?.pop();
            return Ok(RevocationPeriods::of(&call.api, view, first.as_deref())?.map(|_| order));
        }
    }
    Ok(None)
}
