//! Writes the tracking numbers of a file. A number goes to a shipment without one, or else ships its order.
//!
//! A file does not say which units are in which parcel. So the row that ships an order ships all of it,
//! and the order's further numbers are kept in the note of that shipment.

use std::collections::{HashMap, VecDeque};

use agora_actors::{ReadView, ShopRules};
use agora_api_base::response::problem::ApiResult;
use agora_domain::{
    Command, Order, OrderId, OrderStatus, Uid,
    fulfilment::{CarrierCode, NewShipment, Shipment, ShipmentRequest, TrackingNo, TrackingStatus},
    order::Part,
};
use agora_files::{ImportedParcel, RowIssue};

use super::writer::{Done, RowPlan, StepPlan};

/// Maximum number of rows of one order.
const ROWS_MAX: usize = 10;
/// Beginning of the note with further numbers.
const FURTHER: &str = "Further tracking numbers:";
/// The carrier of a row that names none.
const NO_CARRIER: &str = "manual";

struct ParcelRow {
    order: OrderId,
    carrier: CarrierCode,
    names_carrier: bool,
    number: TrackingNo,
}

/// The rows of a file, by their position.
#[derive(Default)]
pub struct ParcelRows {
    rows: Vec<Result<ParcelRow, Box<RowIssue>>>,
    of_order: HashMap<OrderId, Vec<usize>>,
}

fn unknown_order() -> RowIssue {
    let message = "no single order of this shop has this number: use the number in the export of orders. Past orders \
                   get their tracking numbers with their own file";
    RowIssue::of("UNKNOWN_ORDER", message)
}

fn number_taken() -> RowIssue {
    let message = "another order has the same carrier and tracking number: check both parcels";
    RowIssue::of("DUPLICATE_TRACKING_NO", message)
}

impl ParcelRow {
    fn read(parcel: &ImportedParcel, order: Option<OrderId>) -> Result<Self, Box<RowIssue>> {
        let invalid = |message: String| RowIssue::of("INVALID_PARCEL", message);
        let carrier = parcel.carrier.as_deref().unwrap_or(NO_CARRIER).parse::<CarrierCode>();
        let number = parcel.tracking_no.parse::<TrackingNo>();
        Ok(Self {
            order: order.ok_or_else(unknown_order)?,
            carrier: carrier.map_err(|error| invalid(format!("the carrier {error}")))?,
            names_carrier: parcel.carrier.is_some(),
            number: number.map_err(|error| invalid(format!("the tracking number {error}")))?,
        })
    }
}

impl ParcelRows {
    /// `orders` has the order of each parcel.
    pub fn new(parcels: &[ImportedParcel], orders: Vec<Option<OrderId>>) -> Self {
        let (mut all, mut owners) = (Self::default(), HashMap::new());
        for (at, (parcel, order)) in parcels.iter().zip(orders).enumerate() {
            let row = ParcelRow::read(parcel, order).and_then(|row| {
                if *owners.entry(row.number.claim_name(&row.carrier)).or_insert(row.order) != row.order {
                    return Err(number_taken().into());
                }
                let others = all.of_order.entry(row.order).or_default();
                if others.len() == ROWS_MAX {
                    return Err(
                        RowIssue::of("LIMIT_EXCEEDED", format!("an order can have at most {ROWS_MAX} rows")).into()
                    );
                }
                others.push(at);
                Ok(row)
            });
            all.rows.push(row);
        }
        all
    }

    /// Plans the row `at`. The rows from `first` on have not been written yet. `by` sends the file.
    ///
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn plan(&self, view: &ReadView, rules: &ShopRules, first: usize, at: usize, by: &str) -> ApiResult<RowPlan> {
        let row = match &self.rows[at] {
            Ok(row) => row,
            Err(issue) => return Ok((Err(RowIssue::clone(issue)), Vec::new())),
        };
        let Some(order) = view.order(row.order)? else { return Ok((Err(unknown_order()), Vec::new())) };
        let mut state = OrderParcels::read(view, &order, rules)?;
        let positions = self.of_order.get(&row.order).into_iter().flatten().filter(|other| **other >= first);
        let rows: Vec<(usize, &ParcelRow)> =
            positions.filter_map(|other| Some((*other, self.rows[*other].as_ref().ok()?))).collect();
        let mut plan = (Ok(StepPlan::Nothing), Vec::new());
        for (done, (_, row)) in rows.iter().enumerate().take_while(|(_, (other, _))| *other <= at) {
            let is_taken = view.document_by_code::<Shipment>(&row.number.claim_name(&row.carrier))?.is_some();
            let later: Vec<&str> = rows[done + 1..].iter().map(|(_, later)| later.number.as_str()).collect();
            plan = state.add(row, is_taken, &later, by);
        }
        Ok(plan)
    }
}

/// The parcels of an order, after the rows that were added.
struct OrderParcels {
    status: OrderStatus,
    numbers: Vec<String>,
    /// Numbers in the notes of shipments.
    noted: Vec<String>,
    without_number: VecDeque<(Uid, CarrierCode)>,
    /// Number of parcels that its unshipped units need.
    needed: usize,
}

impl OrderParcels {
    fn read(view: &ReadView, order: &Order, rules: &ShopRules) -> ApiResult<Self> {
        let (mut numbers, mut noted, mut without_number) = (Vec::new(), Vec::new(), VecDeque::new());
        for parcel in order.parcels() {
            let Some(Shipment { note, tracking, .. }) = view.content::<Shipment>(parcel.shipment)? else { continue };
            noted.extend(note.strip_prefix(FURTHER).unwrap_or_default().split_whitespace().map(str::to_owned));
            match tracking.tracking_no {
                Some(number) => numbers.push(number.to_string()),
                None if tracking.status == TrackingStatus::Returned => {}
                None => without_number.push_back((parcel.shipment, tracking.carrier)),
            }
        }
        for (_, part) in &order.parts {
            if let Part::ShippingDetails(details) = part {
                numbers.extend(details.tracking_no.parse::<TrackingNo>().ok().map(|number| number.to_string()));
            }
        }
        let status = order.status();
        let waits = OrderStatus::TO_SHIP.contains(&status);
        let needed = if waits { order.proposed_parcels(&rules.policies).len() } else { 0 };
        Ok(Self { status, numbers, noted, without_number, needed })
    }

    /// `later` has the numbers in the later rows of the order.
    fn add(&mut self, row: &ParcelRow, is_taken: bool, later: &[&str], by: &str) -> RowPlan {
        let number = row.number.to_string();
        if self.numbers.contains(&number) {
            return (Ok(StepPlan::Nothing), Vec::new());
        }
        if self.noted.contains(&number) {
            let message = "an earlier row ships the whole order: this number is in the note of that shipment, and is \
                           not tracked";
            return (Ok(StepPlan::Nothing), vec![RowIssue::warning("FURTHER_PARCEL", message)]);
        }
        if let Some(issue) = obstacle(self.status).or_else(|| is_taken.then(number_taken)) {
            return (Err(issue), Vec::new());
        }
        let (request, done) = if let Some((shipment, known)) = self.without_number.pop_front() {
            let carrier = if row.names_carrier { row.carrier.clone() } else { known };
            (ShipmentRequest::Correct { shipment, carrier, tracking_no: row.number.clone() }, Done::Changed)
        } else if self.needed == 1 {
            self.needed = 0;
            let is_new = |other: &&str| *other != number && self.numbers.iter().all(|known| known.as_str() != *other);
            let further: Vec<String> = later.iter().copied().filter(is_new).map(str::to_owned).collect();
            let note = if further.is_empty() { String::new() } else { format!("{FURTHER} {}", further.join(" ")) };
            self.noted.extend(further);
            let shipment = NewShipment {
                order: row.order,
                lines: Vec::new(),
                location: None,
                carrier: row.carrier.clone(),
                tracking_no: Some(row.number.clone()),
                note,
                by: by.to_owned(),
            };
            (ShipmentRequest::Create(shipment), Done::Created)
        } else {
            return (Err(self.why_not()), Vec::new());
        };
        self.numbers.push(number);
        (Ok(StepPlan::Write(Box::new(Command::Shipment(Box::new(request))), done)), Vec::new())
    }

    fn why_not(&self) -> RowIssue {
        if self.needed > 1 {
            let message = "the order needs several parcels, for different locations or backorders: ship it on its page";
            RowIssue::of("SEVERAL_PARCELS", message)
        } else if let Some(known) = self.numbers.first() {
            let message = format!(
                "the order has the tracking number {known}: if that is wrong, correct it on its shipment's page"
            );
            RowIssue::of("OTHER_TRACKING_NO", message)
        } else {
            let message = "the order has nothing left to ship, and no shipment that could get the number";
            RowIssue::of("NOTHING_TO_SHIP", message)
        }
    }
}

fn obstacle(status: OrderStatus) -> Option<RowIssue> {
    use OrderStatus as S;
    let (code, message) = match status {
        S::Created | S::Paying | S::DepositPaid | S::AwaitingBalance => {
            ("ORDER_UNPAID", "the order is not paid: import this row again when it is")
        }
        S::OnHold => ("ORDER_ON_HOLD", "the order is on hold: release it, and import this row again"),
        S::Cancelled | S::Refunding | S::Refunded => {
            ("ORDER_CANCELLED", "the order is cancelled or refunded: stop the parcel if it has not left")
        }
        S::Paid | S::Confirmed | S::PartiallyShipped | S::Shipped | S::Delivered | S::Completed | S::Closed => {
            return None;
        }
    };
    Some(RowIssue::of(code, message))
}
