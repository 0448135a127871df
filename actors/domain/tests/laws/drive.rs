//! The escrow law: a [`Live`] entity with a coordinator and a journal that do everything they are
//! allowed to do.
//!
//! The run keeps the log and its state separately and compares them with the entity. A *refusal* is
//! a transaction like any other here: it goes through the journal, and when it is applied it must
//! be true at some place in the log, between the one it was decided on and its own.

use std::collections::VecDeque;

use agora_domain::{Decision, Entity, Live};
use proptest::{collection::vec, prelude::*, sample::Index};

use super::subject::{Subject, at, evolve, opened};

/// Maximum number of steps in a run.
const STEPS_MAX: usize = 60;

/// The order in which journalled transactions commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogOrder {
    /// The order of the journal. At the end of a reign only a first part commits. This is how a log
    /// behaves.
    AsJournalled,
    /// Any order and any part, which is more than a log does. Refusals are not checked, because
    /// they depend on earlier transactions.
    Any,
}

/// A deliberate bug of the coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    None,
    /// Drops grants without notifying the entity.
    IgnoresDrops,
    /// Loads the entity again while its grants are still in the journal.
    ReloadsInReign,
    /// Decides on the committed state instead of the entity.
    DecidesOnRows,
    /// Treats *not now* as a refusal.
    RefusesNotNow,
}

/// The next step of a run.
#[derive(Clone, Debug)]
pub enum Step<W> {
    /// Decides a request of one or more items.
    Decide(Vec<W>),
    /// Hands a decided transaction to the journal. The entity is notified now or later.
    Journal(Index, bool),
    /// Notifies the entity that a transaction is in the journal, perhaps after it was applied.
    Notify(Index),
    /// Drops a decided transaction.
    Drop(Index),
    /// Applies an entry of several transactions.
    Commit(Vec<Index>),
    /// Ends the reign: some journalled transactions still commit, the others are lost, and the
    /// entity is loaded again.
    EndReign(Vec<Index>),
}

pub fn scripts<E: Subject>() -> impl Strategy<Value = Vec<Step<E::Action>>> {
    let step = prop_oneof![
        10 => prop_oneof![8 => vec(E::action(), 1), 1 => vec(E::action(), 2..4)].prop_map(Step::Decide),
        8 => (any::<Index>(), prop::bool::weighted(0.8)).prop_map(|(at, is_notified)| Step::Journal(at, is_notified)),
        3 => any::<Index>().prop_map(Step::Notify),
        2 => any::<Index>().prop_map(Step::Drop),
        5 => vec(any::<Index>(), 1..4).prop_map(Step::Commit),
        1 => vec(any::<Index>(), 0..4).prop_map(Step::EndReign),
    ];
    vec(step, 1..STEPS_MAX)
}

/// An item of a transaction with the entity's decision.
#[derive(Clone, Debug)]
enum Item<E: Entity> {
    Granted { grant: u64, events: Vec<E::Event>, alone: bool },
    Refused { command: E::Command, refusal: E::Refusal, decided_at: u64 },
}

/// The decisions about one request.
#[derive(Clone, Debug)]
struct Transaction<E: Entity> {
    items: Vec<Item<E>>,
    is_notified: bool,
}

impl<E: Entity> Transaction<E> {
    fn grants(&self) -> impl Iterator<Item = (u64, &[E::Event])> {
        self.items.iter().filter_map(|item| match item {
            Item::Granted { grant, events, .. } => Some((*grant, &events[..])),
            Item::Refused { .. } => None,
        })
    }

    fn events(&self) -> impl Iterator<Item = &E::Event> {
        self.grants().flat_map(|(_, events)| events)
    }

    fn is_alone(&self) -> bool {
        self.items.iter().any(|item| matches!(item, Item::Granted { alone: true, .. }))
    }
}

struct Run<E: Subject> {
    live: Live<E>,
    book: E::Book,
    /// The committed state, independent of [`Live`].
    state: Option<E>,
    index: u64,
    /// The state after each item of each transaction, with its index.
    places: Vec<(u64, Option<E>)>,
    log: Vec<(u64, E::Event)>,
    /// Decided, but not in the journal.
    decided: Vec<Transaction<E>>,
    /// In the journal, but not applied.
    journal: VecDeque<Transaction<E>>,
    /// Applied before the entity was notified that they are in the journal.
    not_notified: Vec<Transaction<E>>,
    order: LogOrder,
    fault: Fault,
}

/// Runs a script, completes everything in flight, and checks after every step.
pub fn run<E: Subject>(script: &[Step<E::Action>], order: LogOrder, fault: Fault) -> Result<(), String> {
    let mut run = Run::<E>::new(order, fault);
    for step in script {
        run.step(step)?;
        run.check()?;
    }
    run.settle()?;
    for step in script {
        if let Step::Decide(actions) = step {
            run.ask(&actions[..1])?;
            run.drop_all();
            run.check()?;
        }
    }
    Ok(())
}

/// Checks that folding the events of the log gives the state that decisions used.
pub fn replay<E: Subject>(script: &[Step<E::Action>]) -> Result<(), String> {
    let mut run = Run::<E>::new(LogOrder::AsJournalled, Fault::None);
    for step in script {
        run.step(step)?;
        let mut folded = opened::<E>().0;
        for (index, event) in &run.log {
            evolve(&mut folded, event, *index)?;
        }
        if folded.as_ref() != run.live.committed() {
            return Err(format!("the log gives {folded:?}, in memory is {:?}", run.live.committed()));
        }
    }
    Ok(())
}

fn take<T>(from: &mut Vec<T>, index: Index) -> Option<T> {
    if from.is_empty() { None } else { Some(from.swap_remove(index.index(from.len()))) }
}

impl<E: Subject> Run<E> {
    fn new(order: LogOrder, fault: Fault) -> Self {
        let (state, index) = opened::<E>();
        Self {
            live: Live::new(state.clone(), index),
            book: E::Book::default(),
            places: vec![(index, state.clone())],
            state,
            index,
            log: Vec::new(),
            decided: Vec::new(),
            journal: VecDeque::new(),
            not_notified: Vec::new(),
            order,
            fault,
        }
    }

    fn step(&mut self, step: &Step<E::Action>) -> Result<(), String> {
        match step {
            Step::Decide(actions) => self.ask(actions)?,
            Step::Journal(index, is_notified) => {
                if let Some(transaction) = take(&mut self.decided, *index) {
                    self.journal.push_back(transaction);
                    if *is_notified {
                        let last = self.journal.len() - 1;
                        self.notify(last);
                    }
                }
            }
            Step::Notify(index) => {
                let waiting = self.not_notified.len() + self.journal.len();
                if waiting > 0 {
                    self.notify_any(index.index(waiting));
                }
            }
            Step::Drop(index) => {
                if let Some(transaction) = take(&mut self.decided, *index) {
                    self.drop_transaction(&transaction);
                }
            }
            Step::Commit(picks) => {
                let entry = self.entry(picks);
                self.apply(&entry)?;
            }
            Step::EndReign(picks) => self.end_reign(picks)?,
        }
        Ok(())
    }

    /// Decides a request. If one item is refused, all grants are dropped.
    fn ask(&mut self, actions: &[E::Action]) -> Result<(), String> {
        let mut transaction = Transaction { items: Vec::new(), is_notified: false };
        for action in actions {
            let Some(command) = E::command(action, &mut self.book, self.state.as_ref()) else {
                continue;
            };
            let own: Vec<u64> = transaction.grants().map(|(grant, _)| grant).collect();
            let settled = self.live.is_clean();
            let answer = self.decide(&command, &own);
            if settled {
                self.check_settled(&command, &answer)?;
            }
            match answer {
                Decision::Granted { grant, events } => {
                    events.iter().for_each(|event| E::granted(&mut self.book, event));
                    let alone = !E::commutes(&command) && !events.is_empty();
                    transaction.items.push(Item::Granted { grant, events, alone });
                }
                Decision::Refused { refusal, decided_at } => {
                    transaction.items.push(Item::Refused { command, refusal, decided_at });
                }
                Decision::NotNow => {
                    self.drop_transaction(&transaction);
                    return Ok(());
                }
            }
        }
        if !transaction.items.is_empty() {
            self.decided.push(transaction);
        }
        Ok(())
    }

    fn decide(&mut self, command: &E::Command, own: &[u64]) -> Decision<E> {
        match self.fault {
            Fault::DecidesOnRows => match E::decide(self.state.as_ref(), command) {
                Ok(events) => Decision::Granted { grant: 0, events },
                Err(refusal) => Decision::Refused { refusal, decided_at: self.index },
            },
            Fault::RefusesNotNow => match self.live.ask_after(command, own) {
                // Simulates a host that refuses too early, with the last known figures.
                Decision::NotNow => self.refuse_by_force(command),
                answer => answer,
            },
            _ => self.live.ask_after(command, own),
        }
    }

    /// Refuses what the committed state would grant, with the figures that would hold if all grants
    /// were kept.
    fn refuse_by_force(&self, command: &E::Command) -> Decision<E> {
        let mut floor = self.state.clone();
        if let Some(floor) = floor.as_mut() {
            let open = self.decided.iter().chain(&self.journal).flat_map(Transaction::events);
            open.for_each(|event| floor.take(event));
        }
        match E::decide(floor.as_ref(), command) {
            Err(refusal) => Decision::Refused { refusal, decided_at: self.index },
            Ok(_) => Decision::NotNow,
        }
    }

    /// With nothing in flight, the entity must decide like its row.
    fn check_settled(&self, command: &E::Command, answer: &Decision<E>) -> Result<(), String> {
        let plain = E::decide(self.state.as_ref(), command);
        let same = match (answer, &plain) {
            (Decision::Granted { events, .. }, Ok(plain)) => events == plain,
            (Decision::Refused { refusal, decided_at }, Err(plain)) => {
                refusal == plain && *decided_at == self.live.index()
            }
            _ => false,
        };
        if same {
            return Ok(());
        }
        Err(format!("with nothing in flight {command:?} gives {answer:?}, but its row gives {plain:?}"))
    }

    fn notify(&mut self, at: usize) {
        let transaction = &mut self.journal[at];
        if !transaction.is_notified {
            transaction.is_notified = true;
            transaction.grants().for_each(|(grant, _)| self.live.journalled(grant));
        }
    }

    fn notify_any(&mut self, at: usize) {
        if at < self.not_notified.len() {
            let transaction = self.not_notified.swap_remove(at);
            transaction.grants().for_each(|(grant, _)| self.live.journalled(grant));
        } else {
            self.notify(at - self.not_notified.len());
        }
    }

    fn drop_transaction(&mut self, transaction: &Transaction<E>) {
        for (grant, events) in transaction.grants() {
            if self.fault != Fault::IgnoresDrops {
                self.live.dropped(grant);
            }
            events.iter().for_each(|event| E::lost(&mut self.book, event));
        }
    }

    fn drop_all(&mut self) {
        for transaction in std::mem::take(&mut self.decided) {
            self.drop_transaction(&transaction);
        }
    }

    /// Takes the transactions of the next entry out of the journal.
    fn entry(&mut self, picks: &[Index]) -> Vec<Transaction<E>> {
        let mut entry = Vec::new();
        for pick in picks {
            let at = match self.order {
                LogOrder::AsJournalled => 0,
                // A change that does not commute must stay after everything that was granted before
                // it.
                LogOrder::Any => {
                    let commuting = self.journal.iter().take_while(|transaction| !transaction.is_alone()).count();
                    if commuting == 0 { 0 } else { pick.index(commuting) }
                }
            };
            entry.extend(self.journal.remove(at));
        }
        entry
    }

    /// Applies an entry to the separate state and then twice to the entity. The second time must
    /// have no effect.
    fn apply(&mut self, entry: &[Transaction<E>]) -> Result<(), String> {
        self.commit(entry)?;
        let events = || entry.iter().flat_map(Transaction::events);
        for _feed in 0..2 {
            self.live.applied(events(), at(self.index)).map_err(|impossible| impossible.to_string())?;
        }
        self.not_notified.extend(entry.iter().filter(|transaction| !transaction.is_notified).cloned());
        Ok(())
    }

    fn commit(&mut self, entry: &[Transaction<E>]) -> Result<(), String> {
        self.index += 1;
        for transaction in entry {
            let mut own = Vec::new();
            for item in &transaction.items {
                match item {
                    Item::Granted { events, .. } => {
                        own.extend(events);
                        events.iter().try_for_each(|event| self.append(event))?;
                    }
                    Item::Refused { command, refusal, decided_at } if self.order == LogOrder::AsJournalled => {
                        self.check_refusal(command, refusal, *decided_at, &own)?;
                    }
                    Item::Refused { .. } => {}
                }
            }
        }
        Ok(())
    }

    fn append(&mut self, event: &E::Event) -> Result<(), String> {
        evolve(&mut self.state, event, self.index)?;
        E::committed(&mut self.book, event);
        self.log.push((self.index, event.clone()));
        self.places.push((self.index, self.state.clone()));
        Ok(())
    }

    /// Checks that a refusal with its figures was true at some place from `decided_at` to the end
    /// of the log: for the state there, or, for a later item of a request, for that state with the
    /// request's own grants.
    fn check_refusal(
        &self,
        command: &E::Command,
        refusal: &E::Refusal,
        decided_at: u64,
        own: &[&E::Event],
    ) -> Result<(), String> {
        let decided_on = self.places.iter().rposition(|(index, _)| *index <= decided_at);
        let places = &self.places[decided_on.expect("decided after the start")..];
        let is_true = |state: Option<&E>| E::decide(state, command).as_ref() == Err(refusal);
        let with_own = |place: &Option<E>| {
            let mut state = place.clone();
            let fits = own.iter().all(|event| E::evolve(&mut state, event, at(self.index)).is_ok());
            fits && is_true(state.as_ref())
        };
        if places.iter().any(|(_, place)| is_true(place.as_ref()) || with_own(place)) {
            return Ok(());
        }
        Err(format!("{command:?} got {refusal:?}, which is true nowhere in {places:?}"))
    }

    /// Commits a part of the journal, loses the rest, and writes a fence before the entity is
    /// loaded again.
    fn end_reign(&mut self, picks: &[Index]) -> Result<(), String> {
        if self.fault == Fault::ReloadsInReign {
            // The entity and its flights are removed, but the journal remains.
            self.drop_all();
            for transaction in &mut self.journal {
                transaction.is_notified = true;
            }
            self.not_notified.clear();
            self.live = Live::new(self.state.clone(), self.index);
            return Ok(());
        }
        let entry = match self.order {
            LogOrder::AsJournalled => self.entry(picks),
            LogOrder::Any => picks
                .iter()
                .filter_map(|pick| {
                    let left = self.journal.len();
                    if left == 0 { None } else { self.journal.remove(pick.index(left)) }
                })
                .collect(),
        };
        self.commit(&entry)?;
        let lost = self.decided.drain(..).chain(self.journal.drain(..));
        for transaction in lost {
            transaction.events().for_each(|event| E::lost(&mut self.book, event));
        }
        self.not_notified.clear();
        self.index += 1;
        self.live = Live::new(self.state.clone(), self.index);
        Ok(())
    }

    /// Compares the entity with the log and the open grants after every step.
    fn check(&self) -> Result<(), String> {
        if self.fault == Fault::DecidesOnRows {
            return Ok(());
        }
        if self.live.committed() != self.state.as_ref() {
            return Err(format!("the entity has {:?}, committed is {:?}", self.live.committed(), self.state));
        }
        if self.fault == Fault::ReloadsInReign {
            return Ok(());
        }
        // Uses of terms and changes without an effect stay open until the entity is notified that
        // they are journalled.
        let decided = self.decided.iter().chain(&self.not_notified).flat_map(Transaction::grants).count();
        let waiting = |transaction: &Transaction<E>| {
            transaction.grants().filter(|(_, events)| !transaction.is_notified || !events.is_empty()).count()
        };
        let open = decided + self.journal.iter().map(waiting).sum::<usize>();
        // If equal events are in flight, the first notification completes the one that was applied
        // early, whichever it was.
        let swapped = self.not_notified.iter().flat_map(Transaction::events).count();
        if self.live.flights() <= open && self.live.flights() + swapped >= open {
            return Ok(());
        }
        Err(format!("{} flights are known, {open} are open", self.live.flights()))
    }

    /// Journals and applies everything, and notifies the entity.
    fn settle(&mut self) -> Result<(), String> {
        self.journal.extend(self.decided.drain(..));
        let entry: Vec<_> = self.journal.drain(..).collect();
        self.apply(&entry)?;
        while !self.not_notified.is_empty() {
            self.notify_any(0);
        }
        self.check()?;
        if self.fault == Fault::None && !self.live.is_clean() {
            return Err(format!("{} flights are left", self.live.flights()));
        }
        Ok(())
    }
}
