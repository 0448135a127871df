//! Where the units of each line are: in the warehouse, with the buyer, in a case, or refunded.
//!
//! Invariant: each unit is shipped at most once, refunded at most once, and in at most one case.

use serde_json::json;

use super::{
    goods::{CaseHold, LineUnits, Parcel, Replaces},
    parts::Part,
    state::Order,
    status::OrderStatus,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::Uid,
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LineProgress {
    /// Units that were neither shipped, refunded nor removed.
    pub unshipped: u32,
    /// Includes units that were refunded afterwards.
    pub shipped: u32,
    /// Shipped units that were neither refunded nor removed.
    pub kept: u32,
    unshipped_in_cases: u32,
    kept_in_cases: u32,
}

impl LineProgress {
    /// Returns the shipped or the unshipped units that are neither refunded nor in a case.
    pub fn free(&self, is_shipped: bool) -> u32 {
        if is_shipped { self.kept - self.kept_in_cases } else { self.unshipped - self.unshipped_in_cases }
    }
}

impl Order {
    pub fn parcels(&self) -> impl Iterator<Item = &Parcel> {
        self.parts.iter().filter_map(|(_, part)| part.as_parcel())
    }

    pub fn is_parcel_delivered(&self, shipment: Uid) -> bool {
        self.parts.iter().any(|(_, part)| *part == Part::ParcelDelivered(shipment))
    }

    /// Returns the time at which the order first became ready to ship.
    pub fn shippable_since_ms(&self) -> Option<i64> {
        self.steps.iter().find(|step| OrderStatus::TO_SHIP.contains(&step.status)).map(|step| step.at_ms)
    }

    /// Returns the time at which the carrier or the buyer first reported the whole order as received.
    pub fn delivered_ms(&self) -> Option<i64> {
        self.step_to(OrderStatus::Delivered).or(self.step_to(OrderStatus::Completed)).map(|step| step.at_ms)
    }

    pub fn replaces(&self) -> Option<Replaces> {
        self.latest(|part| if let Part::Replaces(exchange) = part { Some(*exchange) } else { None })
    }

    /// Returns the present hold of each case, the oldest case first.
    pub fn cases(&self) -> Vec<&CaseHold> {
        let mut holds = self.holds();
        holds.retain(|hold| !hold.is_split());
        holds
    }

    /// Returns [`Self::cases`], and the holds that were split off them.
    pub(crate) fn holds(&self) -> Vec<&CaseHold> {
        let mut holds: Vec<&CaseHold> = Vec::new();
        for (_, part) in &self.parts {
            let Part::Case(hold) = part else { continue };
            match holds.iter_mut().find(|earlier| earlier.case == hold.case) {
                Some(earlier) => *earlier = hold,
                None => holds.push(hold),
            }
        }
        holds
    }

    /// Returns the progress of all lines, in their order.
    pub fn line_progress(&self) -> Vec<LineProgress> {
        self.progress_without(None)
    }

    /// Returns the progress as if a case held nothing.
    fn progress_without(&self, case: Option<Uid>) -> Vec<LineProgress> {
        let at = |line_id: u32| line_id as usize - 1;
        let ordered =
            self.lines.iter().map(|line| LineProgress { unshipped: line.quantity, ..LineProgress::default() });
        let mut lines: Vec<LineProgress> = ordered.collect();
        for (step, part) in &self.parts {
            match part {
                Part::Parcel(parcel) => {
                    for units in &parcel.lines {
                        lines[at(units.line_id)].unshipped -= units.quantity;
                        lines[at(units.line_id)].shipped += units.quantity;
                    }
                }
                Part::Refund(refund) if !self.was_shipped_by(*step) => {
                    refund.shares.lines.iter().for_each(|units| lines[at(units.line_id)].unshipped -= units.quantity);
                }
                Part::Withdrawn(withdrawn) => {
                    withdrawn.lines.iter().for_each(|units| lines[at(units.line_id)].unshipped -= units.quantity);
                }
                Part::Reduction(reduction) if !reduction.is_shipped => {
                    reduction
                        .shares
                        .lines
                        .iter()
                        .for_each(|units| lines[at(units.line_id)].unshipped -= units.quantity);
                }
                _ => {}
            }
        }
        let is_all_shipped = self.step_to(OrderStatus::Shipped).is_some();
        for ((line, ordered), line_id) in lines.iter_mut().zip(self.lines.iter()).zip(1..) {
            if is_all_shipped {
                line.shipped += std::mem::take(&mut line.unshipped);
            }
            line.kept = ordered.quantity - line.unshipped - self.unsold_quantity(line_id);
        }
        for hold in self.holds().into_iter().filter(|hold| Some(hold.case) != case) {
            for units in &hold.lines {
                let line = &mut lines[at(units.line_id)];
                let held = if hold.is_shipped { &mut line.kept_in_cases } else { &mut line.unshipped_in_cases };
                *held += units.quantity;
            }
        }
        lines
    }

    pub(super) fn unshipped_lines(&self) -> Vec<LineUnits> {
        LineUnits::list(self.line_progress().iter().map(|line| line.unshipped))
    }

    /// Checks that some shipped or unshipped units are neither refunded nor in another case than `own`.
    pub(super) fn check_free(
        &self,
        lines: &[LineUnits],
        is_shipped: bool,
        own: Option<Uid>,
    ) -> Result<(), CodedRefusal> {
        let mut free: Vec<u32> = self.progress_without(own).iter().map(|line| line.free(is_shipped)).collect();
        for &LineUnits { line_id, quantity } in lines {
            let left = free.get_mut((line_id as usize).wrapping_sub(1));
            let left = left.ok_or_else(|| CodedRefusal::not_found("line", &line_id.to_string()))?;
            if quantity > *left {
                self.check_no_open_case(|hold| {
                    let has_line = hold.lines.iter().any(|held| held.line_id == line_id);
                    has_line && hold.is_shipped == is_shipped && Some(hold.case) != own
                })?;
                let kind = if is_shipped { "shipped" } else { "unshipped" };
                let detail = format!("too many {kind} units of line {line_id}: requested {quantity}, left {left}");
                let details = json!({"line_id": line_id, "requested": quantity, "left": left});
                return Err(CodedRefusal::new(RefusalCode::QuantityExceeded, detail, &details));
            }
            *left -= quantity;
        }
        Ok(())
    }

    pub(super) fn check_no_open_case(&self, is_affected: impl Fn(&CaseHold) -> bool) -> Result<(), CodedRefusal> {
        self.cases().into_iter().find(|hold| hold.is_open && is_affected(hold)).map_or(Ok(()), |hold| {
            let id = format!("afs_{}", hold.case);
            let detail = format!("the after-sales case {id} is still open: finish or cancel it first");
            Err(CodedRefusal::new(RefusalCode::AftersaleOpen, detail, &json!({"aftersale_id": id})))
        })
    }
}
