//! Collects which types of events have occurred. Its size does not depend on their number.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use agora_actors::FeedItem;
use agora_api_base::access::{
    auth::{Caller, Principal},
    readers::may_read,
};
use agora_domain::{Change, Uid, document::DocumentRules, people::Permission};

use super::notices::{LiveNotice, new_in_inbox};
use crate::events::{TypeFilter, event_type};

#[derive(Default)]
pub struct PendingHints {
    /// Log index of the last event.
    pub index: u64,
    /// For each type, the kind of its objects and one event, which decides who may read the type.
    examples: BTreeMap<Cow<'static, str>, (&'static str, Change)>,
    /// The newest notification in each part of the staff's inbox, oldest first.
    inbox: Vec<(Permission, Uid)>,
}

impl PendingHints {
    pub fn is_empty(&self) -> bool {
        self.examples.is_empty()
    }

    pub fn add(&mut self, item: &FeedItem) {
        let change = &item.fact.change;
        let kind = match change {
            Change::Sku(..) => "sku",
            Change::Order(..) => "order",
            Change::Account(..) => "account",
            Change::Document(_, event) => DocumentRules::find(event.kind()).map_or("document", |rules| rules.kind.name),
            Change::Claim(..) | Change::Quota(..) => return,
        };
        self.index = item.index;
        let name = event_type(change);
        // A filter can select the payments among the events of a type.
        if !self.examples.contains_key(&name) || matches!(change, Change::Order(_, event) if event.is_payment()) {
            self.examples.insert(name, (kind, change.clone()));
        }
        if let Some((id, notification)) = new_in_inbox(item)
            && let Some(permission) = notification.staff_permission()
        {
            self.inbox.retain(|(known, _)| *known != permission);
            self.inbox.push((permission, id));
        }
    }

    pub fn notices(&self, caller: Caller, filter: &TypeFilter) -> Vec<LiveNotice> {
        let (mut kinds, mut types) = (BTreeSet::new(), Vec::new());
        for (name, (kind, change)) in &self.examples {
            if filter.selects(change) && may_read(caller, change) {
                kinds.insert(*kind);
                types.push(name.clone());
            }
        }
        let hint = (!types.is_empty()).then(|| LiveNotice::Hint { kinds: kinds.into_iter().collect(), types });
        let is_staff = matches!(caller.principal, Principal::Staff(_));
        let newest = self.inbox.iter().rfind(|(permission, _)| is_staff && caller.permissions.has(*permission));
        hint.into_iter().chain(newest.map(|(_, id)| LiveNotice::Inbox(*id))).collect()
    }
}
