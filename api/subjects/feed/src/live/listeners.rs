//! The queues of the sockets that wait for notices. Delivering never waits for a client.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use agora_api_base::access::{auth::Caller, guest_accounts::GuestAccounts};
use agora_domain::{AccountId, OrderId};
use tokio::sync::mpsc::{self, error::TrySendError};

use super::notices::LiveNotice;
use crate::events::TypeFilter;

/// Maximum number of log entries whose notices wait for one socket.
pub const QUEUE_ENTRIES_MAX: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LiveTopic {
    Account(AccountId),
    /// A customer's account, and the orders that the customer has placed as a guest.
    Accounts(AccountId, GuestAccounts),
    Order(OrderId),
    Hints,
}

impl LiveTopic {
    fn parts(self) -> impl Iterator<Item = Self> {
        let accounts = if let Self::Accounts(own, guests) = self { Some(guests.accounts().chain([own])) } else { None };
        accounts.into_iter().flatten().map(Self::Account)
    }

    /// Whether a notice of one of its parts is for this topic. A former address may have a new owner.
    pub fn takes(self, part: Self, notice: &LiveNotice) -> bool {
        let (Self::Accounts(own, guests), Self::Account(account)) = (self, part) else { return true };
        [own, guests.present].contains(&account)
            || matches!(notice, LiveNotice::Order(notice) if guests.has(notice.order, account))
    }
}

/// A log index, and all notices of that entry for one socket.
pub type EntryNotices = (u64, Vec<LiveNotice>);

pub struct LiveListener {
    pub caller: Caller,
    /// Only used for hints.
    pub types: TypeFilter,
    queue: mpsc::Sender<EntryNotices>,
}

#[derive(Default)]
pub struct LiveListeners {
    by_topic: HashMap<LiveTopic, BTreeMap<u64, LiveListener>>,
    /// The topics of several accounts that have listeners, by the topic of each account.
    joint: HashMap<LiveTopic, BTreeSet<LiveTopic>>,
    /// Number of topics in `by_topic` that are single orders.
    order_topics: usize,
    /// Number of listeners that were removed because their queue was full.
    pub overflowed: u64,
}

impl LiveListeners {
    /// Returns the listener's queue, which ends when the listener is removed.
    pub fn add(
        &mut self,
        topic: LiveTopic,
        id: u64,
        caller: Caller,
        types: TypeFilter,
    ) -> mpsc::Receiver<EntryNotices> {
        let (queue, receiver) = mpsc::channel(QUEUE_ENTRIES_MAX);
        let listeners = self.by_topic.entry(topic).or_default();
        self.order_topics += usize::from(listeners.is_empty() && matches!(topic, LiveTopic::Order(_)));
        listeners.insert(id, LiveListener { caller, types, queue });
        for part in topic.parts() {
            self.joint.entry(part).or_default().insert(topic);
        }
        receiver
    }

    pub fn remove(&mut self, topic: LiveTopic, id: u64) {
        let Some(listeners) = self.by_topic.get_mut(&topic) else { return };
        listeners.remove(&id);
        if !listeners.is_empty() {
            return;
        }
        self.by_topic.remove(&topic);
        self.order_topics -= usize::from(matches!(topic, LiveTopic::Order(_)));
        for part in topic.parts() {
            let mut others = self.joint.remove(&part).unwrap_or_default();
            others.remove(&topic);
            if !others.is_empty() {
                self.joint.insert(part, others);
            }
        }
    }

    /// Returns the topics that also receive the notices of this one.
    pub fn including(&self, topic: LiveTopic) -> impl Iterator<Item = LiveTopic> {
        self.joint.get(&topic).into_iter().flatten().copied()
    }

    pub fn clear(&mut self) {
        self.by_topic.clear();
        self.joint.clear();
        self.order_topics = 0;
    }

    pub fn want_hints(&self) -> bool {
        self.by_topic.contains_key(&LiveTopic::Hints)
    }

    pub fn want_orders(&self) -> bool {
        self.by_topic.len() > usize::from(self.want_hints())
    }

    /// Guests listen only to single orders.
    pub fn want_accounts(&self) -> bool {
        self.by_topic.len() > self.order_topics + usize::from(self.want_hints())
    }

    /// Removes a listener whose queue is full, so that it never receives what follows a lost notice.
    pub fn deliver(&mut self, topic: LiveTopic, index: u64, notices: impl Fn(&LiveListener) -> Vec<LiveNotice>) {
        let mut full = Vec::new();
        for (id, listener) in self.by_topic.get(&topic).into_iter().flatten() {
            let notices = notices(listener);
            if !notices.is_empty() && matches!(listener.queue.try_send((index, notices)), Err(TrySendError::Full(_))) {
                full.push(*id);
            }
        }
        for id in full {
            self.overflowed += 1;
            self.remove(topic, id);
        }
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::Uid;
    use tokio::sync::mpsc::error::TryRecvError;

    use super::*;

    #[test]
    fn accounts_are_wanted_only_while_one_has_a_listener() {
        let order = LiveTopic::Order(OrderId(Uid(1)));
        let account = LiveTopic::Account(AccountId(Uid(1)));
        let mut listeners = LiveListeners::default();
        listeners.add(order, 0, Caller::ANYONE, TypeFilter::default());
        listeners.clear();

        let sockets = [(order, 1), (order, 2), (LiveTopic::Hints, 3), (account, 4)];
        for (topic, id) in sockets {
            listeners.add(topic, id, Caller::ANYONE, TypeFilter::default());
            assert_eq!(listeners.want_accounts(), topic == account);
        }
        for (topic, id) in sockets {
            listeners.remove(topic, id);
            assert_eq!(listeners.want_accounts(), topic != account);
        }
    }

    #[test]
    fn a_queue_that_nobody_reads_ends_without_a_gap_and_delays_no_other() {
        let (mut listeners, topic) = (LiveListeners::default(), LiveTopic::Order(OrderId(Uid(1))));
        let mut unread = listeners.add(topic, 1, Caller::ANYONE, TypeFilter::default());
        let mut read = listeners.add(topic, 2, Caller::ANYONE, TypeFilter::default());
        for index in 0..1_000 {
            listeners.deliver(topic, index, |_| vec![LiveNotice::Inbox(Uid(1))]);
            assert_eq!(read.try_recv().unwrap().0, index);
        }
        for index in 0..QUEUE_ENTRIES_MAX as u64 {
            assert_eq!(unread.try_recv().unwrap().0, index);
        }
        assert_eq!((unread.try_recv().unwrap_err(), listeners.overflowed), (TryRecvError::Disconnected, 1));
        listeners.remove(topic, 2);
        assert!(!listeners.want_orders());
    }
}
