//! The numbers of parcels, payments, refunds, reversals and after-sales cases, by which staff find their order.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    num::NonZeroU64,
};

use agora_domain::{
    OrderId, Uid,
    aftersales::Aftersale,
    document::{DocumentBody, state::parse_body},
    fulfilment::Shipment,
    payments::{Payment, Refund, Reversal},
};

use crate::text::compact;

/// Maximum number of documents in the table. Older ones are left out, which limits the table to about
/// 100 MB.
const DOCUMENTS_MAX: usize = 1_000_000;

const SHIPMENTS: u16 = Shipment::KIND.number;
const PAYMENTS: u16 = Payment::KIND.number;
const REFUNDS: u16 = Refund::KIND.number;
const REVERSALS: u16 = Reversal::KIND.number;
const CASES: u16 = Aftersale::KIND.number;

/// Stands for a number, whatever its case and separators, in 8 bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NumberHash(NonZeroU64);

impl NumberHash {
    /// Returns `None` for a text without letters and digits.
    pub(crate) fn of(text: &str) -> Option<Self> {
        let (number, mut hasher) = (compact(text), DefaultHasher::new());
        number.hash(&mut hasher);
        NonZeroU64::new(hasher.finish()).filter(|_| !number.is_empty()).map(Self)
    }
}

/// The order and the numbers of each document, by its id.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct OrderNumbers(BTreeMap<Uid, (OrderId, Box<[NumberHash]>)>);

impl OrderNumbers {
    /// Adds or replaces a document. Those of other kinds are ignored.
    pub fn write(&mut self, kind: u16, id: Uid, body: &str) {
        let read: Result<(OrderId, Vec<String>), _> = match kind {
            SHIPMENTS => parse_body::<Shipment>(id, body).map(|shipment| {
                (shipment.order_id, shipment.tracking.tracking_no.iter().map(|no| no.as_str().to_owned()).collect())
            }),
            PAYMENTS => parse_body::<Payment>(id, body)
                .map(|payment| (payment.order_id, payment.transaction_id.into_iter().collect())),
            REFUNDS => parse_body::<Refund>(id, body).map(|refund| {
                let numbers =
                    refund.payouts.into_iter().flat_map(|payout| [Some(payout.refund_no), payout.provider_ref]);
                (refund.order_id, numbers.flatten().collect())
            }),
            REVERSALS => {
                parse_body::<Reversal>(id, body).map(|reversal| (reversal.order_id, vec![reversal.provider_ref]))
            }
            CASES => parse_body::<Aftersale>(id, body).map(|case| {
                (
                    case.order_id,
                    case.return_parcel.iter().map(|parcel| parcel.tracking_no.as_str().to_owned()).collect(),
                )
            }),
            _ => return,
        };
        let Ok((order, numbers)) = read else { return };
        self.0.insert(id, (order, numbers.iter().filter_map(|number| NumberHash::of(number)).collect()));
        if self.0.len() > DOCUMENTS_MAX {
            self.0.pop_first();
        }
    }

    pub fn delete(&mut self, kind: u16, id: Uid) {
        if [SHIPMENTS, PAYMENTS, REFUNDS, REVERSALS, CASES].contains(&kind) {
            self.0.remove(&id);
        }
    }

    /// Returns the orders of the documents with this id or number, in ascending order.
    pub fn orders(&self, text: &str) -> Vec<OrderId> {
        let id = compact(text.rsplit('_').next().unwrap_or_default()).parse::<Uid>().ok();
        let Some(number) = NumberHash::of(text) else { return Vec::new() };
        let found = self.0.iter().filter(|(known, (_, numbers))| id == Some(**known) || numbers.contains(&number));
        let mut orders: Vec<OrderId> = found.map(|(_, (order, _))| *order).collect();
        orders.sort_unstable();
        orders
    }
}
