//! The interface of a broker, its messages, and their division by key.

use std::{collections::BTreeMap, time::Duration};

use agora_connectors::{OutboundClient, OutletError, OutletFault, TargetRules};
use futures_util::future::BoxFuture;
use serde_json::Value;

/// Maximum time until a request is acknowledged.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

pub type BrokerResult<T> = Result<T, OutletError>;

pub trait Broker: Send + Sync {
    /// Checks that events of these types would be stored, as far as possible without sending one.
    fn check<'a>(&'a self, event_types: &'a [String]) -> BoxFuture<'a, BrokerResult<()>>;

    /// Sends the messages that are not sent yet, and marks those that the broker has stored. None is sent
    /// before the earlier ones with its key are stored, or together with them.
    fn send<'a>(&'a self, messages: &'a mut [BrokerMessage], now_ms: i64) -> BoxFuture<'a, BrokerResult<()>>;
}

/// The addresses to which a node may connect, and the authorities that it trusts.
#[derive(Clone, Debug)]
pub struct BrokerNetwork {
    pub rules: TargetRules,
    pub outbound: OutboundClient,
}

#[derive(Debug)]
pub struct BrokerMessage {
    pub id: String,
    pub lineage: String,
    pub event_type: String,
    pub key: String,
    /// The event as JSON.
    pub body: String,
    pub is_sent: bool,
    /// Whether its data was removed, because the broker has rejected its size.
    pub is_shortened: bool,
}

impl BrokerMessage {
    pub fn new(event: &Value) -> Self {
        let text = |name: &str| event[name].as_str().unwrap_or_default().to_owned();
        let (id, lineage, event_type, key) = (text("id"), text("lineage"), text("type"), text("aggregate_id"));
        Self { id, lineage, event_type, key, body: event.to_string(), is_sent: false, is_shortened: false }
    }

    /// Removes the data, so that the event neither blocks later ones nor disappears.
    pub(crate) fn shorten(&mut self) -> BrokerResult<()> {
        let event = serde_json::from_str(&self.body).ok().filter(|_| !self.is_shortened);
        let Some(Value::Object(mut event)) = event else {
            let message = format!("the broker rejects a message of {} bytes: raise its limit", self.body.len());
            return Err(OutletFault::Rejected.error(message));
        };
        event.extend([("data".to_owned(), Value::Null), ("data_omitted".to_owned(), true.into())]);
        (self.body, self.is_shortened) = (Value::Object(event).to_string(), true);
        Ok(())
    }
}

/// Divides the unsent messages into `count` partitions, like Kafka's Java client. They keep their order.
pub fn partitions(messages: &mut [BrokerMessage], count: usize) -> BTreeMap<usize, Vec<&mut BrokerMessage>> {
    let mut partitions = BTreeMap::<_, Vec<_>>::new();
    for message in messages.iter_mut().filter(|message| !message.is_sent) {
        let hash = murmur2(message.key.as_bytes()) & 0x7fff_ffff;
        partitions.entry(hash as usize % count.max(1)).or_default().push(message);
    }
    partitions
}

/// Austin Appleby's MurmurHash2, with the seed of Kafka.
fn murmur2(key: &[u8]) -> u32 {
    const FACTOR: u32 = 0x5bd1_e995;
    let number = |bytes: &[u8]| bytes.iter().rfold(0, |number: u32, byte| (number << 8) | u32::from(*byte));
    let mut hash: u32 = 0x9747_b28c ^ key.len() as u32;
    for bytes in key.chunks(4) {
        hash = if bytes.len() == 4 {
            let word = number(bytes).wrapping_mul(FACTOR);
            hash.wrapping_mul(FACTOR) ^ (word ^ (word >> 24)).wrapping_mul(FACTOR)
        } else {
            (hash ^ number(bytes)).wrapping_mul(FACTOR)
        };
    }
    hash = (hash ^ (hash >> 13)).wrapping_mul(FACTOR);
    hash ^ (hash >> 15)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// node-sinek #39: the seed was missing. kafka_ex #398: the sign bit was kept. The expected
    /// partitions are those of librdkafka's `murmur2`.
    #[test]
    fn keys_have_the_partitions_of_the_java_client() {
        for (key, expected) in
            [("", 681), ("a", 524), ("wu", 560), ("tea", 578), ("sku_", 610), ("ord_01m7vzb9ad0000000100000005", 751)]
        {
            let mut messages = [BrokerMessage::new(&json!({"aggregate_id": key}))];
            assert_eq!(Vec::from_iter(partitions(&mut messages, 1_000).into_keys()), [expected], "{key}");
        }
    }

    /// mirus #44: each retry sent the whole batch again, and filled the broker's disk.
    #[test]
    fn a_retry_omits_what_is_stored() {
        let mut messages = ["a", "b"].map(|id| BrokerMessage::new(&json!({"id": id})));
        messages[0].is_sent = true;
        let left = partitions(&mut messages, 1);
        assert_eq!(Vec::from_iter(left[&0].iter().map(|message| message.id.as_str())), ["b"]);
    }

    /// logstash-output-kafka #190: a message that was too large was retried without end.
    #[test]
    fn an_event_that_is_too_large_loses_only_its_data() {
        let mut message = BrokerMessage::new(&json!({"id": "evt_7_0", "data": {"text": "long"}}));
        message.shorten().unwrap();
        let sent: Value = serde_json::from_str(&message.body).unwrap();
        assert_eq!(sent, json!({"id": "evt_7_0", "data": null, "data_omitted": true}));
        assert!(message.shorten().unwrap_err().message.contains("raise its limit"));
    }
}
