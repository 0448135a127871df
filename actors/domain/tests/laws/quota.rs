//! A quota under test.

use std::collections::BTreeMap;

use agora_domain::{OrderId, Quota, QuotaCommand, QuotaEvent, quota::QuotaRefusal};
use proptest::{prelude::*, sample::Index};

use super::subject::{Subject, order_id, pick};

/// A small limit, so that the quota is often exhausted.
const LIMIT: u64 = 6;

#[derive(Clone, Debug)]
pub enum Action {
    Use(u64),
    Release(Index),
}

/// Uses by order.
#[derive(Clone, Debug, Default)]
pub struct Book {
    next: u128,
    used: BTreeMap<OrderId, u64>,
}

impl Subject for Quota {
    type Action = Action;
    type Book = Book;

    fn action() -> BoxedStrategy<Action> {
        prop_oneof![3 => (0..4u64).prop_map(Action::Use), 2 => any::<Index>().prop_map(Action::Release)].boxed()
    }

    fn event() -> BoxedStrategy<QuotaEvent> {
        let amount = || prop_oneof![4 => 0..=LIMIT, 1 => Just(u64::MAX)];
        let by = order_id(1).0;
        prop_oneof![
            2 => (amount(), amount()).prop_map(move |(amount, limit)| QuotaEvent::Used { by, amount, limit }),
            1 => amount().prop_map(move |amount| QuotaEvent::Released { by, amount }),
        ]
        .boxed()
    }

    fn opening() -> Vec<QuotaEvent> {
        Vec::new()
    }

    fn command(action: &Action, book: &mut Book, _state: Option<&Self>) -> Option<QuotaCommand> {
        Some(match *action {
            Action::Use(amount) => {
                book.next += 1;
                QuotaCommand::Use { by: order_id(book.next).0, amount, limit: LIMIT }
            }
            Action::Release(index) => {
                let order = pick(&book.used, index)?;
                QuotaCommand::Release { by: order.0, amount: book.used[&order] }
            }
        })
    }

    fn granted(book: &mut Book, event: &QuotaEvent) {
        if let QuotaEvent::Released { by, .. } = event {
            book.used.remove(&OrderId(*by));
        }
    }

    fn committed(book: &mut Book, event: &QuotaEvent) {
        if let QuotaEvent::Used { by, amount, .. } = event {
            book.used.insert(OrderId(*by), *amount);
        }
    }

    fn lost(book: &mut Book, event: &QuotaEvent) {
        if let QuotaEvent::Released { by, amount } = event {
            book.used.insert(OrderId(*by), *amount);
        }
    }

    fn sound(&self) -> bool {
        // A row equals a quota without grants in flight.
        let mut row = Quota::default();
        (row.used, row.index) = (self.used, self.index);
        *self == row
    }

    fn within_limits(&self) -> bool {
        self.used <= LIMIT
    }

    fn again(command: &QuotaCommand, _after: &Self) -> Result<Vec<QuotaEvent>, QuotaRefusal> {
        panic!("{command:?} commutes")
    }
}
