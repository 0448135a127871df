//! Flows of after-sales cases. Each step changes the case, its order, the stock and the replacement
//! in one transaction.

use agora_domain::{
    Money, OrderCommand,
    aftersales::{
        AftersaleRequest, CaseCommand, CaseLine, CaseStatus, CaseStep, CaseType, Disposition, Findings, NewCase,
        RefundTerms, SYSTEM,
    },
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentOperation, DocumentRequest, RefusalCode},
    fulfilment::NewShipment,
    order::{CaseHold, Removal},
    payments::{Refund, own_request},
    quota::{QuotaKey, QuotaRefusal},
    sku::{MoveKind, StockHolder, StockMovement},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        aftersale_change::{CaseChange, hold_orders},
        approvals,
        document_grants::failed,
        order_actions,
        order_replacements::{self, ReplacementLine},
        order_steps::add_step,
        rule_checks::refuse,
        shipments,
        units::move_units,
    },
    read::CaseError,
};

/// The kind and the sign of the movement for good units, and of that for damaged ones.
type InspectionMoves = [(MoveKind, i64); 2];

const INTO_STOCK: InspectionMoves = [(MoveKind::Returned, 1), (MoveKind::ReceivedDamaged, 1)];
const OUT_OF_STOCK: InspectionMoves = [(MoveKind::Adjusted, -1), (MoveKind::WrittenOff, 1)];

pub(super) async fn request(checkout: &Checkout<'_>, request: &AftersaleRequest) -> FlowResult<Decided> {
    let (id, step, note, expected) = match &request.command {
        CaseCommand::Step { case, step, note } => (*case, step, note, None),
        CaseCommand::StepAtAmount { case, step, note, expected_amount } => (*case, step, note, Some(*expected_amount)),
        CaseCommand::Open(new) => {
            return match open(checkout, new, &request.by, true).await {
                // If only the automatic approval is refused, as by a shortage, a person decides.
                Err(Halt::Refuse(..)) => open(checkout, new, &request.by, false).await,
                result => result,
            };
        }
    };
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let mut change = CaseChange::begin(checkout, id, &request.by, &mut decided).await?;
    let rules = checkout.applied_rules()?;
    checkout.view()?.restore_lower_prices(id, &mut change.case, &change.orders, &rules)?;
    checkout.view()?.join_revocation(id, &mut change.case)?;
    change.case.prepare(id, step, &change.orders).map_err(|why| refuse(checkout, why))?;
    if change.case.is_unsettled() && !matches!(step, CaseStep::Reject | CaseStep::Cancel) {
        change.review()?;
    }
    Refund::check_expected(expected, change.case.amount).map_err(|why| refuse(checkout, why))?;
    check_grant(&change, request, step, &mut decided).await?;
    change.take(step, note, &mut decided).await?;
    change.write(&mut decided).await?;
    Ok(decided)
}

/// Checks that the requester may take a prepared step of a case, and counts what support grants.
async fn check_grant(
    change: &CaseChange<'_>,
    request: &AftersaleRequest,
    step: &CaseStep,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (checkout, case) = (change.checkout, &change.case);
    let rules = approvals::rules(checkout)?;
    if case.is_own_approval(step, &request.by) && !rules.may_approve_own_case() {
        return Err(refuse(checkout, own_request("case")));
    }
    let exchanged_minor = checkout.view()?.exchanged_minor(case)?;
    if let Some(obstacle) = case.obstacle_to_step(step.as_str(), &rules, exchanged_minor) {
        let (detail, details) = (obstacle.detail(), json!({"from": case.status}));
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)));
    }
    if request.is_manager {
        return Ok(());
    }
    let settings = change.context.settings.clone().in_currency(case.amount.currency, &rules);
    let coupons_minor = change.coupons_minor()?;
    case.check_limit(step, &settings, &change.orders, coupons_minor).map_err(|why| refuse(checkout, why))?;
    let given = case.given_by(step, &change.orders, coupons_minor);
    let (Some(limit), Some(amount)) = (settings.support_daily_limit_minor, given) else { return Ok(()) };
    let allowance = rules.daily_use(QuotaKey::Granted, amount, limit, checkout.now_ms);
    approvals::take(checkout, change.id, allowance, decided).await?.map_err(
        |QuotaRefusal::Exhausted { available, .. }| {
            let left = Money::new(i64::try_from(available).unwrap_or(limit), amount.currency);
            let detail = format!("the case comes to {amount}, and {left} of your daily limit is left: ask a manager");
            refuse(checkout, CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({"limit": limit})))
        },
    )
}

/// Closes a case whose deadline has passed.
pub(super) async fn process_due(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let (Some(id), DocumentOperation::ProcessDue { at_ms }) = (request.id, &request.operation) else {
        return Err(failed("an after-sales case changes only by its steps".to_owned()));
    };
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let mut change = CaseChange::begin(checkout, id, SYSTEM, &mut decided).await?;
    if change.case.due().is_none_or(|due| due.at_ms != *at_ms) {
        return Err(refuse(checkout, CodedRefusal::not_found("deadline", &at_ms.to_string())));
    }
    change.end(CaseStatus::Closed, "", &mut decided).await?;
    change.write(&mut decided).await?;
    Ok(decided)
}

async fn open(checkout: &Checkout<'_>, request: &NewCase, by: &str, may_approve: bool) -> FlowResult<Decided> {
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let orders = hold_orders(checkout, request.order, &mut decided).await?;
    let (case, context) = {
        let (view, rules) = (checkout.view()?, checkout.applied_rules()?);
        let context = view.case_context(&orders, by, checkout.now_ms)?;
        (view.new_case(id, request, &orders, &rules, &context).map_err(|error| halt(checkout, error))?, context)
    };
    let approval = approvals::rules(checkout)?;
    let settings = context.settings.clone().in_currency(case.amount.currency, &approval);
    let mut change = CaseChange { checkout, id, case, version: None, orders, context };
    let is_approved = may_approve
        && !approval.needs_second_person()
        && change.case.is_approved_by(&settings, &change.orders, change.coupons_minor()?)
        && !takes_back_excepted_goods(&change)?;
    change.set_hold(change.case.hold(id), &mut decided).await?;
    if is_approved {
        change.context.by = SYSTEM.to_owned();
        change.approve("", &mut decided).await?;
    }
    change.write(&mut decided).await?;
    Ok(decided)
}

/// Personalised units go on sale as plain ones only if the inspection names their line.
fn check_not_resold(change: &CaseChange<'_>, findings: &Findings) -> FlowResult<()> {
    let personalised =
        change.case.lines.iter().map(|line| line.line_id).find(|id| change.orders[0].is_personalised(*id));
    let (Findings::All(Disposition::Good), Some(line_id)) = (findings, personalised) else { return Ok(()) };

    let detail =
        format!("line {line_id} is personalised: send lines, and count it as damaged unless it can be sold again");
    let details = json!({"reason": "PERSONALISED", "line_id": line_id});
    Err(refuse(change.checkout, CodedRefusal::new(RefusalCode::FieldInvalid, detail, &details)))
}

/// A claim is about a defect, for which a product's exception from returns does not matter.
fn takes_back_excepted_goods(change: &CaseChange<'_>) -> FlowResult<bool> {
    if change.case.kind == CaseType::Claim {
        return Ok(false);
    }

    let view = change.checkout.view()?;
    for line in &change.case.lines {
        if view.has_excepted_goods(&change.orders, line.line_id)? {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(super) fn halt(checkout: &Checkout<'_>, error: CaseError) -> Halt {
    match error {
        CaseError::Refused(why) => refuse(checkout, why),
        CaseError::Storage(error) => error.into(),
    }
}

impl CaseChange<'_> {
    /// Takes a step that the case allows.
    async fn take(&mut self, step: &CaseStep, note: &str, decided: &mut Decided) -> FlowResult<()> {
        let checkout = self.checkout;
        match step.clone() {
            CaseStep::Approve(_) => self.approve(note, decided).await?,
            CaseStep::Reject => self.reject(note, decided).await?,
            CaseStep::Appeal { evidence } => self.appeal(note, &evidence, decided).await?,
            CaseStep::Cancel => self.end(CaseStatus::Cancelled, note, decided).await?,
            CaseStep::BuyerShip(parcel) => {
                self.case.return_parcel = Some(parcel);
                self.enter(CaseStatus::InTransit, note);
            }
            CaseStep::Receive => self.enter(CaseStatus::Received, note),
            CaseStep::Inspect { findings, location } => {
                check_not_resold(self, &findings)?;
                let rules = checkout.applied_rules()?;
                let earlier = checkout.view()?.restocked_by_cases(&self.orders[0])?;
                let inspected = self.case.inspect(&findings, location, &self.orders[0], &earlier, &rules.policies);
                inspected.map_err(|why| refuse(checkout, why))?;
                self.move_restocked(INTO_STOCK, "returned from", decided).await?;
                // The carrier may have collected cash for delivered units, and not have remitted it yet.
                if self.case.has_refused_parcels(&self.orders[0]) {
                    self.waive_if_unpaid(decided).await?;
                }
                self.enter(CaseStatus::Inspected, note);
            }
            CaseStep::Refund(_) if self.case.status == CaseStatus::RefundFailed => {
                self.enter(CaseStatus::Refunding, note);
                self.retry_refunds(decided).await?;
            }
            CaseStep::Refund(_) => {
                self.cancel_replacement(note, decided).await?;
                self.enter(CaseStatus::Refunding, note);
                self.pay(decided).await?;
            }
            CaseStep::ShipReplacement { carrier, tracking_no, location } => {
                self.orders
                    .iter()
                    .try_for_each(|order| order.check_exchangeable())
                    .map_err(|why| refuse(checkout, why))?;
                let order =
                    self.case.replacement_order_id.ok_or_else(|| failed(format!("{} has no replacement", self.id)))?;
                let by = self.context.by.clone();
                let parcel =
                    NewShipment { order, lines: Vec::new(), location, carrier, tracking_no, note: note.to_owned(), by };
                self.send_replacement(parcel, decided).await?;
                self.set_hold(self.case.carrying_hold(self.id, &self.orders[0]), decided).await?;
                self.split_holds(decided).await?;
                self.enter(CaseStatus::ReplacementShipped, note);
                self.pay(decided).await?;
            }
            CaseStep::Close => {
                if self.case.status == CaseStatus::Inspected && self.case.is_unsettled() {
                    self.waive_if_unpaid(decided).await?;
                }
                self.end(CaseStatus::Closed, note, decided).await?;
            }
        }
        Ok(())
    }

    fn enter(&mut self, status: CaseStatus, note: &str) {
        self.case.enter(status, note, &self.context);
    }

    /// Takes inspected units out of an order that has not paid for them.
    async fn waive_if_unpaid(&mut self, decided: &mut Decided) -> FlowResult<()> {
        if self.orders[0].is_paid() || self.checkout.journal.feature_level() < AUDIT_LEVEL {
            return Ok(());
        }
        let (hold, lines) = (self.case.hold(self.id), self.case.units_not_owed(&self.orders[0]));
        if lines.is_empty() {
            return Ok(());
        }
        let removal = Removal { lines, is_shipped: true, shipping: false, reason: self.case.reason.clone() };
        self.set_hold(CaseHold { is_open: false, lines: Vec::new(), ..hold }, decided).await?;
        let step = order_actions::remove(self.checkout, self.case.order_id, removal, decided).await?;
        let (before, after) = (step.before.payable(), step.after.payable());
        self.case.waived = Some(Money::new(before.minor - after.minor, before.currency));
        self.orders[0] = step.after;
        Ok(())
    }

    pub(super) async fn approve(&mut self, note: &str, decided: &mut Decided) -> FlowResult<()> {
        self.enter(CaseStatus::Approved, note);
        if !self.case.kind.needs_goods() {
            self.enter(CaseStatus::Refunding, "");
            return self.pay(decided).await;
        }
        if self.case.kind == CaseType::Exchange {
            let lines: Vec<_> = self.case.lines.iter().filter_map(replacement_line).collect();
            let placing = order_replacements::place(self.checkout, &self.orders[0], self.id, &lines, decided);
            self.case.replacement_order_id = Some(Box::pin(placing).await?);
            self.enter(CaseStatus::ReplacementReserved, "");
        }
        let rules = self.checkout.applied_rules()?;
        let address = self.checkout.view()?.return_address(&rules)?;
        // An address that was entered for returns may be in any country.
        let is_own = self.context.settings.return_address.trim().is_empty();
        self.case.return_address = if is_own { rules.own_address_for(&self.orders[0], address) } else { address };
        self.enter(CaseStatus::AwaitingReturn, "");
        Ok(())
    }

    async fn reject(&mut self, reason: &str, decided: &mut Decided) -> FlowResult<()> {
        self.move_restocked(OUT_OF_STOCK, "sent back to the buyer of", decided).await?;
        self.case.restocked.clear();
        self.end(CaseStatus::Rejected, reason, decided).await
    }

    async fn appeal(&mut self, reason: &str, evidence: &[String], decided: &mut Decided) -> FlowResult<()> {
        let checkout = self.checkout;
        let rules = checkout.applied_rules()?;
        let window = checkout.view()?.return_window(&self.orders, &rules.checkout, checkout.now_ms)?;
        window.check(true).map_err(|why| refuse(checkout, why))?;
        checkout.view()?.add_evidence(&mut self.case, evidence).map_err(|error| halt(checkout, error))?;
        self.case.appeal(reason, &self.context);
        self.set_hold(self.case.hold(self.id), decided).await?;
        self.case.price(self.id, RefundTerms::default(), &self.orders).map_err(|why| refuse(checkout, why))?;
        self.review()
    }

    /// Adds the flags that other cases and refunds have caused since the case was opened.
    fn review(&mut self) -> FlowResult<()> {
        let (view, rules) = (self.checkout.view()?, self.checkout.applied_rules()?);
        Ok(view.review_case(self.id, &mut self.case, &self.orders, &rules)?)
    }

    /// Ends the case, and releases what it holds unless it is settled.
    async fn end(&mut self, status: CaseStatus, note: &str, decided: &mut Decided) -> FlowResult<()> {
        if self.case.is_unsettled() {
            self.cancel_replacement(note, decided).await?;
            self.set_hold(self.case.ended_hold(self.id, &self.orders[0]), decided).await?;
        }
        self.enter(status, note);
        Ok(())
    }

    /// Unless `whole` names a location, each one that has reserved units sends a parcel. The first
    /// gets the tracking number.
    async fn send_replacement(&self, mut whole: NewShipment, decided: &mut Decided) -> FlowResult<()> {
        let checkout = self.checkout;
        let order = Box::pin(add_step(checkout, whole.order, OrderCommand::Use, decided)).await?.after;
        if let Some(due) = order.amount_due() {
            let detail =
                format!("the buyer has not paid the difference of {due} yet: wait, or refund the goods instead");
            let details = json!({"from": self.case.status});
            return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)));
        }
        let parcels = order.proposed_parcels(&checkout.applied_rules()?.policies);
        // If nothing can be shipped, the order refuses with the reason.
        if whole.location.is_some() || parcels.is_empty() {
            return Box::pin(shipments::add(checkout, &whole, Some(self.id), decided)).await.map(drop);
        }
        for (location, lines) in parcels {
            let tracking_no = whole.tracking_no.take();
            let parcel = NewShipment { lines, location: Some(location), tracking_no, ..whole.clone() };
            Box::pin(shipments::add(checkout, &parcel, Some(self.id), decided)).await?;
        }
        Ok(())
    }

    async fn cancel_replacement(&self, reason: &str, decided: &mut Decided) -> FlowResult<()> {
        let Some(order) = self.case.replacement_order_id else { return Ok(()) };
        let cancel = OrderCommand::CancelReplacement { reason: reason.to_owned() };
        Box::pin(add_step(self.checkout, order, cancel, decided)).await.map(drop)
    }

    async fn move_restocked(&self, ways: InspectionMoves, reason: &str, decided: &mut Decided) -> FlowResult<()> {
        let (mut moves, reason) = (Vec::new(), format!("{reason} order {}", self.case.order_id.number()));
        for units in &self.case.restocked {
            for ((kind, sign), quantity) in ways.into_iter().zip([units.good, units.damaged]) {
                let movement = StockMovement::new(kind, units.location_id, sign * i64::from(quantity));
                moves.push((units.sku_id, movement.of(StockHolder::Case(self.id)).by(&self.context.by, &reason)));
            }
        }
        move_units(self.checkout, moves, decided).await
    }
}

fn replacement_line(line: &CaseLine) -> Option<ReplacementLine> {
    let (exchange, quantity) = (line.exchange.as_ref()?, line.quantity);
    let surcharge_minor = exchange.difference.minor.max(0) / i64::from(quantity);
    Some(ReplacementLine { line_id: line.line_id, sku: exchange.sku_id, quantity, surcharge_minor })
}
