//! Queries for what a job keeps in the leader's memory, from any node. They exist from feature level 8.

use std::{collections::BTreeMap, sync::Arc};

use parking_lot::Mutex;

/// Begins a query between nodes. A forwarded write begins with a hash, so it never begins like this.
const PREFIX: &[u8] = b"\0query of a leader's service\0";

/// Answers a query at a log time, without waiting. `None` means that it cannot read the query. It must
/// not hold the shop, which holds it.
pub type LeaderService = Arc<dyn Fn(&[u8], i64) -> Option<Vec<u8>> + Send + Sync>;

#[derive(Default)]
pub(crate) struct LeaderServices(Mutex<BTreeMap<&'static str, LeaderService>>);

impl LeaderServices {
    pub(crate) fn add(&self, name: &'static str, service: LeaderService) {
        self.0.lock().insert(name, service);
    }

    pub(crate) fn message(name: &str, query: &[u8]) -> Vec<u8> {
        [PREFIX, name.as_bytes(), b"\0".as_slice(), query].concat()
    }

    pub(crate) fn is_query(message: &[u8]) -> bool {
        message.starts_with(PREFIX)
    }

    pub(crate) fn answer(&self, message: &[u8], now_ms: i64) -> Option<Vec<u8>> {
        let mut parts = message.strip_prefix(PREFIX)?.splitn(2, |byte| *byte == 0);
        let name = str::from_utf8(parts.next()?).ok()?;
        let service = Arc::clone(self.0.lock().get(name)?);
        service(parts.next()?, now_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_reaches_the_service_that_it_names() {
        let services = LeaderServices::default();
        services.add("echo", Arc::new(|query: &[u8], _: i64| Some(query.to_vec())));
        assert_eq!(services.answer(&LeaderServices::message("echo", b"a\0b"), 0), Some(b"a\0b".to_vec()));
        assert_eq!(services.answer(&LeaderServices::message("other", b"a"), 0), None);
    }
}
