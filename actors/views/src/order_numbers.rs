//! The numbers of parcels, payments, refunds, reversals and after-sales cases, by which staff find their order.

use agora_domain::{
    OrderId, Uid,
    aftersales::Aftersale,
    document::{DocumentBody, state::parse_body},
    fulfilment::Shipment,
    payments::{Payment, Refund, Reversal},
};

use crate::{
    paged::{ALL_IDS, FieldPacker, PackedEntry, PagedTable, TableShape},
    text::compact,
};

/// Maximum number of documents in the table. Older ones are left out, which limits the time of a search.
const DOCUMENTS_MAX: usize = 1_000_000;
/// About 80,000 documents stay in memory.
const SHAPE: TableShape = TableShape { name: "numbers", memory_bytes_max: 4 << 20, is_personal: true };

const SHIPMENTS: u16 = Shipment::KIND.number;
const PAYMENTS: u16 = Payment::KIND.number;
const REFUNDS: u16 = Refund::KIND.number;
const REVERSALS: u16 = Reversal::KIND.number;
const CASES: u16 = Aftersale::KIND.number;

/// Stands for a number, whatever its case and separators, in 8 bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NumberHash(pub(crate) u64);

impl NumberHash {
    /// Returns `None` for a text without letters and digits.
    pub(crate) fn of(text: &str) -> Option<Self> {
        let number = compact(text);
        (!number.is_empty()).then(|| Self(Uid::hash_of(number.as_bytes()).0 as u64))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NumberedDocument {
    order: OrderId,
    numbers: Vec<NumberHash>,
}

impl PackedEntry for NumberedDocument {
    fn blank() -> Self {
        Self { order: OrderId(Uid(0)), numbers: Vec::new() }
    }

    fn fields(&mut self, packer: &mut impl FieldPacker) {
        packer.id(&mut self.order.0);
        packer.list(&mut self.numbers, NumberHash::default, |packer, number| packer.unsigned(&mut number.0));
    }
}

/// The order and the numbers of each document, by its id.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct OrderNumbers(pub PagedTable<NumberedDocument>);

impl Default for OrderNumbers {
    fn default() -> Self {
        Self(PagedTable::new(SHAPE))
    }
}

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
        let numbers = numbers.iter().filter_map(|number| NumberHash::of(number)).collect();
        self.0.insert(id.0, NumberedDocument { order, numbers });
        if self.0.count() > DOCUMENTS_MAX {
            self.0.pop_first();
        }
    }

    pub fn delete(&mut self, kind: u16, id: Uid) {
        if [SHIPMENTS, PAYMENTS, REFUNDS, REVERSALS, CASES].contains(&kind) {
            self.0.remove(id.0);
        }
    }

    /// Returns the orders of the documents with this id or number, in ascending order.
    pub fn orders(&self, text: &str) -> Vec<OrderId> {
        let id = compact(text.rsplit('_').next().unwrap_or_default()).parse::<Uid>().ok();
        let Some(number) = NumberHash::of(text) else { return Vec::new() };
        let found = self.0.pass(ALL_IDS).select(|known, document| {
            (id == Some(Uid(known)) || document.numbers.contains(&number)).then_some(document.order)
        });
        let mut orders: Vec<OrderId> = found.collect();
        orders.sort_unstable();
        orders
    }
}
