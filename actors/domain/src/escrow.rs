//! Escrow (O'Neil 1986) for one entity in the leader's memory: quantities are subtracted when a
//! command is granted, and added only when its transaction is applied.
//!
//! [`Live`] holds the committed state and the *flights*: grants whose transactions may still commit
//! or be dropped. Decisions are made on the *floor*: the committed state minus everything that the
//! flights take. What a flight gives becomes available only when its entry is applied. Any subset
//! of the flights may therefore commit, in any order, and nothing is promised twice. A change that
//! does not commute is granted only when every earlier flight is in the journal, and nothing else
//! is granted until it is applied or dropped.
//!
//! A refusal must be true at some position in the log between the state it was decided on and its
//! own entry. The floor alone therefore never justifies a refusal. A shortage is reported if the
//! committed state has it, or if every flight is in the journal and the state after all of them has
//! it: a refusal that is proposed later can only commit after them. Any other shortage exists only
//! because of grants that may still be dropped, and the result is [`Decision::NotNow`].

use std::collections::VecDeque;

use crate::entity::{At, Entity, Impossible};

/// Maximum number of flights of one entity; above it, the result is [`Decision::NotNow`]. The limit
/// bounds memory and is far above what admission control lets in.
pub const FLIGHTS_MAX: usize = 65_536;

/// The result of a command.
#[derive(Clone, Debug, PartialEq)]
pub enum Decision<E: Entity> {
    /// Granted. The grant exists until it is dropped or its events are applied.
    Granted {
        /// Identifies the flight in [`Live::journalled`] and [`Live::dropped`].
        grant: u64,
        /// The events that take effect when the transaction commits. Empty if the command only uses
        /// the entity's terms, or if nothing has to change.
        events: Vec<E::Event>,
    },
    /// Refused. The refusal is true at log index `decided_at` or later.
    Refused {
        /// The reason, with the compared values.
        refusal: E::Refusal,
        /// Log index of the committed state that the decision was based on.
        decided_at: u64,
    },
    /// The decision depends on transactions that may still commit or be dropped. Retry when none
    /// are pending for this entity.
    NotNow,
}

#[derive(Clone, Debug)]
struct Flight<E: Entity> {
    grant: u64,
    events: Vec<E::Event>,
    journalled: bool,
    alone: bool,
}

/// One entity in memory: its committed state, and the grants since then.
#[derive(Clone, Debug)]
pub struct Live<E: Entity> {
    committed: Option<E>,
    floor: Option<E>,
    index: u64,
    flights: VecDeque<Flight<E>>,
    /// Events that were applied before [`Live::journalled`] was called for their flight. Each
    /// belongs to a flight that is not known to be in the journal, so there are never more of them
    /// than events of such flights.
    early: Vec<E::Event>,
    next_grant: u64,
}

impl<E: Entity> Live<E> {
    /// Creates the entity from its row at log index `index`, or from `None` and 0 if it was never
    /// created.
    pub fn new(committed: Option<E>, index: u64) -> Self {
        let floor = committed.clone();
        Self { committed, floor, index, flights: VecDeque::new(), early: Vec::new(), next_grant: 1 }
    }

    pub fn committed(&self) -> Option<&E> {
        self.committed.as_ref()
    }

    /// Log index of the last applied entry that this copy includes.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns true if there are no flights, so that the entity may be removed from memory.
    pub fn is_clean(&self) -> bool {
        self.flights.is_empty()
    }
    pub fn flights(&self) -> usize {
        self.flights.len()
    }

    /// Decides a command. Granted quantities are subtracted from the floor immediately.
    pub fn ask(&mut self, command: &E::Command) -> Decision<E> {
        self.ask_after(command, &[])
    }

    /// Decides a further command of a transaction that already holds the grants `own`.
    ///
    /// The own grants precede this command in the same transaction, so what they take is certain
    /// and may cause a refusal. What they give is not available to it: a command that needs it
    /// would get [`Decision::NotNow`] every time. No request contains such commands.
    pub fn ask_after(&mut self, command: &E::Command, own: &[u64]) -> Decision<E> {
        if self.flights.back().is_some_and(|flight| flight.alone) || self.flights.len() >= FLIGHTS_MAX {
            return Decision::NotNow;
        }
        if !E::commutes(command) {
            return self.ask_alone(command, own);
        }
        match E::decide(self.floor.as_ref(), command) {
            Ok(events) => {
                if let Some(floor) = self.floor.as_mut() {
                    for event in &events {
                        floor.take(event);
                    }
                }
                self.grant(events, false)
            }
            Err(_) if self.flights.is_empty() => self.refuse_on(self.committed.as_ref(), command),
            Err(_) => {
                // A shortage in the committed state is true now, whatever happens to the flights
                // later. The transaction's own grants precede this command in any case, so the
                // refusal reports what they leave.
                let refused = match own {
                    [] => E::decide(self.committed.as_ref(), command),
                    own => E::decide(self.committed_after(own).as_ref(), command),
                };
                if let Err(refusal) = refused {
                    return Decision::Refused { refusal, decided_at: self.index };
                }
                if self.is_open(own) {
                    return Decision::NotNow;
                }
                let tail = self.tail();
                self.refuse_on(tail.as_ref(), command)
            }
        }
    }

    fn refuse_on(&self, state: Option<&E>, command: &E::Command) -> Decision<E> {
        match E::decide(state, command) {
            Err(refusal) => Decision::Refused { refusal, decided_at: self.index },
            Ok(_) => Decision::NotNow,
        }
    }

    /// Decides a change that does not commute. It is granted only when every earlier grant is in
    /// the journal, and blocks further grants until it is applied or dropped.
    fn ask_alone(&mut self, command: &E::Command, own: &[u64]) -> Decision<E> {
        if self.is_open(own) {
            return Decision::NotNow;
        }
        let tail = self.tail();
        match E::decide(tail.as_ref(), command) {
            Ok(events) => self.grant(events, true),
            Err(refusal) => Decision::Refused { refusal, decided_at: self.index },
        }
    }

    fn grant(&mut self, events: Vec<E::Event>, alone: bool) -> Decision<E> {
        let grant = self.next_grant;
        self.next_grant += 1;
        // Without events nothing changes, so other grants need not be blocked. The flight still
        // counts as open until it is in the journal.
        let alone = alone && !events.is_empty();
        self.flights.push_back(Flight { grant, events: events.clone(), journalled: false, alone });
        Decision::Granted { grant, events }
    }

    /// Returns true if a grant other than `own` is not known to be in the journal, so that its
    /// position in the log is still open.
    fn is_open(&self, own: &[u64]) -> bool {
        self.flights.iter().any(|flight| !flight.journalled && !own.contains(&flight.grant))
    }

    /// Returns the committed state with the events of the grants `own` applied to it.
    fn committed_after(&self, own: &[u64]) -> Option<E> {
        let mut after = self.committed.clone();
        if let Some(state) = after.as_mut() {
            let own = self.flights.iter().filter(|flight| own.contains(&flight.grant));
            for event in own.flat_map(|flight| &flight.events) {
                state.take(event);
                state.give(event);
            }
        }
        after
    }

    /// Returns the terms that the holder of a grant receives.
    pub fn terms(&self) -> Option<E::Terms> {
        E::terms(self.committed.as_ref())
    }

    /// Returns the state at the end of the journal: the committed state with the events of all
    /// flights. Called only when every flight is in the journal or belongs to the calling
    /// transaction.
    fn tail(&self) -> Option<E> {
        let mut tail = self.committed.clone();
        if let Some(state) = tail.as_mut() {
            for event in self.flights.iter().flat_map(|flight| &flight.events) {
                state.take(event);
                state.give(event);
            }
        }
        tail
    }

    /// Returns the position of a flight. Flights are sorted by grant number, because the numbers
    /// only grow.
    fn flight(&self, grant: u64) -> Option<usize> {
        self.flights.binary_search_by_key(&grant, |flight| flight.grant).ok()
    }

    /// Records that the grant is in the journal: its position in the log is after everything that
    /// was journalled before it.
    ///
    /// The call may come after [`Live::applied`] has processed the events, because the two
    /// notifications are sent by different threads.
    pub fn journalled(&mut self, grant: u64) {
        let Some(at) = self.flight(grant) else { return };
        let flight = &mut self.flights[at];
        flight.journalled = true;
        // A grant without events takes nothing, so the floor need not be rebuilt. This is the
        // common case for accounts: every order uses its buyer's account in this way.
        let took_nothing = flight.events.is_empty();
        let early = &mut self.early;
        flight.events.retain(|event| match early.iter().position(|landed| landed == event) {
            Some(landed) => {
                early.swap_remove(landed);
                false
            }
            None => true,
        });
        if flight.events.is_empty() {
            self.flights.remove(at);
            if !took_nothing {
                self.refloor();
            }
        }
    }

    /// Removes a grant that never reached the journal, and returns what it took to the floor.
    pub fn dropped(&mut self, grant: u64) {
        let Some(at) = self.flight(grant) else { return };
        assert!(!self.flights[at].journalled, "a grant that is in the journal cannot be dropped");
        let dropped = self.flights.remove(at);
        for event in dropped.iter().flat_map(|flight| &flight.events) {
            assert!(
                self.early_of(event) <= self.open_of(event),
                "a grant that was applied cannot be dropped: {event:?}"
            );
        }
        self.refloor();
    }

    /// Applies the events of one log entry, in log order. Entries that this copy already includes
    /// are ignored.
    ///
    /// # Errors
    /// [`Impossible`] if this copy cannot accept an event that the rows accepted. The copy is then
    /// wrong and must be discarded.
    pub fn applied<'a>(&mut self, events: impl Iterator<Item = &'a E::Event>, at: At) -> Result<(), Impossible> {
        if at.index <= self.index {
            return Ok(());
        }
        for event in events {
            E::evolve(&mut self.committed, event, at)?;
            self.land(event);
        }
        self.index = at.index;
        self.refloor();
        Ok(())
    }

    /// Replaces the committed state by its rewritten form, unless this copy is of another log index.
    pub fn rewritten(&mut self, state: E) {
        if self.committed.as_ref().is_some_and(|committed| committed.index() == state.index()) {
            self.committed = Some(state);
            self.refloor();
        }
    }

    /// Removes an applied event from its flight.
    ///
    /// Two requests may cause equal events, for example if the same delivery is booked twice. Among
    /// journalled flights equal events take the same quantities, so the first match is removed. A
    /// flight that is not known to be in the journal may still be dropped, so it is never matched
    /// here. If only such flights contain the event, it is kept in `early` until
    /// [`Live::journalled`] is called for one of them.
    fn land(&mut self, event: &E::Event) {
        let journalled = self.flights.iter().enumerate().filter(|(_, flight)| flight.journalled);
        let found = journalled
            .filter_map(|(at, flight)| flight.events.iter().position(|own| own == event).map(|inner| (at, inner)))
            .next();
        if let Some((at, inner)) = found {
            self.flights[at].events.remove(inner);
            if self.flights[at].events.is_empty() {
                self.flights.remove(at);
            }
        } else if self.early_of(event) < self.open_of(event) {
            self.early.push(event.clone());
        }
    }

    /// Number of equal events among those that were applied early.
    fn early_of(&self, event: &E::Event) -> usize {
        self.early.iter().filter(|landed| *landed == event).count()
    }

    /// Number of equal events in flights that are not known to be in the journal.
    fn open_of(&self, event: &E::Event) -> usize {
        let open = self.flights.iter().filter(|flight| !flight.journalled);
        open.flat_map(|flight| &flight.events).filter(|own| *own == event).count()
    }

    fn refloor(&mut self) {
        self.floor.clone_from(&self.committed);
        if let Some(floor) = self.floor.as_mut() {
            for event in self.flights.iter().filter(|flight| !flight.alone).flat_map(|flight| &flight.events) {
                floor.take(event);
            }
        }
    }
}
