//! The checks that every node makes of parcels, cases and the units of refunds. A step of an order
//! without parcels and cases always passes them, as in releases before feature level 7.

use super::{
    goods::{LineUnits, Parcel},
    parts::Part,
    payment::OrderRefund,
    state::Order,
    status::OrderStatus,
};
use crate::entity::Impossible;

impl Order {
    pub(super) fn check_goods(&self, to: OrderStatus, parts: &[Part]) -> Result<(), Impossible> {
        let keeps_status = to == self.status();
        let is_checked = |part: &Part| {
            matches!(part, Part::Parcel(_) | Part::ParcelDelivered(_) | Part::Case(_) | Part::Withdrawn(_))
                || matches!(part, Part::Reduction(_) | Part::PartialReceipt(_) | Part::KeptDeposit(_))
        };
        let is_possible = match parts {
            [Part::Parcel(parcel)] | [Part::Parcel(parcel), Part::Overtimes(_)] => self.can_send(parcel, to),
            [Part::ParcelDelivered(id)] => keeps_status && self.parcels().any(|parcel| parcel.shipment == *id),
            [Part::Case(hold)] => keeps_status && self.check_case(hold).is_ok(),
            [Part::Refund(refund)] | [Part::Refund(refund), Part::Unsold(..)] => {
                self.check_free(&refund.lines(), self.was_shipped(), None).is_ok() && self.can_refund_into(to)
            }
            [Part::Refund(refund), Part::Withdrawn(withdrawn)] => {
                self.can_withdraw(refund, &withdrawn.lines) && self.can_refund_into(to)
            }
            [Part::Reduction(reduction)] | [Part::Reduction(reduction), Part::Growth(_)] => {
                self.can_reduce(reduction, to)
            }
            [Part::PartialReceipt(receipt)] | [Part::PartialReceipt(receipt), Part::PaidByCard(_), ..] => {
                self.can_receive_part(*receipt, to)
            }
            [Part::KeptDeposit(shares)] => keeps_status && self.can_keep_deposit(shares),
            _ if parts.iter().any(is_checked) => false,
            _ if to == OrderStatus::PartiallyShipped => self.was_shipped(),
            _ if self.status().holds_stock() && !to.holds_stock() => {
                self.cases().iter().all(|hold| hold.is_shipped || hold.lines.is_empty())
            }
            _ => true,
        };
        if is_possible {
            return Ok(());
        }
        Err(Impossible::because(format!("{} became {} by {parts:?} without the units", self.id, to.as_str())))
    }

    fn can_send(&self, parcel: &Parcel, to: OrderStatus) -> bool {
        let mut holdings = self.holdings();
        let taken = holdings.split_off(&parcel.units).units();
        OrderStatus::TO_SHIP.contains(&self.status())
            && to == self.status_after_parcel(&parcel.lines)
            && self.parcels().all(|earlier| earlier.shipment != parcel.shipment)
            && self.check_free(&parcel.lines, false, None).is_ok()
            && taken.into_iter().eq(parcel.units.iter().map(|&(sku, units)| (sku, units.into())))
            && (to != OrderStatus::Shipped || holdings.units().is_empty())
    }

    fn can_refund_into(&self, to: OrderStatus) -> bool {
        to == self.status() || to.is_cancelled()
    }

    fn can_withdraw(&self, refund: &OrderRefund, withdrawn: &[LineUnits]) -> bool {
        let mut shipped = refund.lines();
        let is_refunded = withdrawn.iter().all(|units| {
            let line = shipped.iter_mut().find(|line| line.line_id == units.line_id && line.quantity >= units.quantity);
            line.map(|line| line.quantity -= units.quantity).is_some()
        });
        is_refunded
            && self.was_shipped()
            && self.check_free(withdrawn, false, None).is_ok()
            && self.check_free(&shipped, true, None).is_ok()
    }
}
