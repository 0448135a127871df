//! Selects events by their types.

use std::{borrow::Cow, collections::BTreeSet};

use agora_domain::{Change, ErrorText, document::DocumentBody, feed_cursor::FeedCursor};

use super::types::{KnownEventType, PAYMENTS_ALIAS, all_types, event_type, without_alias};

/// Maximum number of names in one filter.
const NAMES_MAX: usize = 50;

/// A set of event types. It never has those of feed cursors: a consumer would otherwise receive the
/// event of its own progress, and write the next one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TypeFilter {
    types: BTreeSet<Cow<'static, str>>,
    has_payments: bool,
}

impl TypeFilter {
    /// Parses types, their aliases, prefixes such as `order.*`, and `*`. Patterns omit the types of
    /// bookkeeping, unless they have no others, as `buyers.cart.*`. Without names, nothing matches.
    ///
    /// # Errors
    /// A message for the client: there are too many names, or one of them selects nothing.
    pub fn parse(names: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self, ErrorText> {
        let (cursors, known): (Vec<_>, Vec<_>) = all_types().partition(|one| one.aggregate == FeedCursor::KIND.name);
        let mut filter = Self::default();
        for (count, name) in names.into_iter().enumerate() {
            if count == NAMES_MAX {
                return Err(ErrorText::new("at most {max} event types can be named: use a prefix such as order.*")
                    .with("max", NAMES_MAX));
            }
            if name.as_ref() == PAYMENTS_ALIAS {
                filter.has_payments = true;
                continue;
            }
            let selected = select(&known, name.as_ref());
            if selected.is_empty() {
                if !select(&cursors, name.as_ref()).is_empty() {
                    return Err("filters never select shop.feed_cursor.*: read /changes without a filter".into());
                }
                let all: Vec<&str> = known.iter().map(|one| &*one.name).collect();
                let message =
                    ErrorText::new("{name} is no event type; use *, a prefix such as order.*, or some of: {all}");
                return Err(message.with("name", format_args!("{:.80}", name.as_ref())).with("all", all.join(", ")));
            }
            filter.types.extend(selected.into_iter().map(|one| one.name.clone()));
        }
        Ok(filter)
    }

    /// Returns the types of which it selects all events.
    pub fn types(&self) -> Vec<String> {
        self.types.iter().map(ToString::to_string).collect()
    }

    /// Whether it selects all events of a type.
    pub fn matches(&self, event_type: &str) -> bool {
        self.types.contains(event_type)
    }

    pub fn selects(&self, change: &Change) -> bool {
        (self.has_payments && matches!(change, Change::Order(_, event) if event.is_payment()))
            || self.matches(&event_type(change))
    }
}

fn select<'a>(known: &'a [KnownEventType], name: &str) -> Vec<&'a KnownEventType> {
    let Some(prefix) = name.strip_suffix('*').filter(|prefix| prefix.is_empty() || prefix.ends_with('.')) else {
        let full = without_alias(name);
        return known.iter().filter(|one| one.name == full).collect();
    };
    let (bookkeeping, others): (Vec<_>, Vec<_>) =
        known.iter().filter(|one| one.name.starts_with(prefix)).partition(|one| one.is_bookkeeping);
    if others.is_empty() { bookkeeping } else { others }
}
