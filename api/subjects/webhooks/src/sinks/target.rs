//! The connection of a sink to its broker or bucket.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Sink, WebhookFault},
    outlets::{OutletAccess, obstacle},
    response::{problem::ApiResult, time::Time},
    state::ApiState,
};
use agora_api_feed::events::TypeFilter;
use agora_brokers::{Broker, BrokerNetwork, connect_kafka, connect_nats};
use agora_connectors::{OutletError, OutletFault};
use agora_domain::document::DocumentId;
use agora_media::bucket::BucketWriter;

use super::batch::SinkBatch;

/// Maximum size of a batch for a broker. Kafka accepts 1 MB per partition by default.
const BROKER_BYTES_MAX: usize = 512 << 10;
/// Maximum size of an object in a bucket.
const OBJECT_BYTES_MAX: usize = 8 << 20;

pub enum SinkTarget {
    Broker(Box<dyn Broker>),
    Bucket(BucketWriter),
}

pub fn batch_bytes_max(sink: &Sink) -> usize {
    if sink.s3.is_some() { OBJECT_BYTES_MAX } else { BROKER_BYTES_MAX }
}

/// Returns the clear secret, which is empty if there is none, or the reason why nothing may be sent.
pub fn clearance(api: &ApiState, view: &ReadView, sink: &Sink) -> ApiResult<Result<String, WebhookFault>> {
    if let Some(fault) = obstacle(api, view, &sink.lineage, &sink.managed_by, &sink.permissions)? {
        return Ok(Err(fault));
    }
    let Some(sealed) = &sink.secret else { return Ok(Ok(String::new())) };
    Ok(api.part::<OutletAccess>().unseal(sealed).ok_or(WebhookFault::SecretUnreadable))
}

impl SinkTarget {
    pub async fn connect(api: &ApiState, sink: &Sink, secret: &str) -> Result<Self, OutletError> {
        let client = &api.part::<OutletAccess>().client;
        let network = BrokerNetwork { rules: client.rules(), outbound: api.config.services.client.clone() };
        match (&sink.nats, &sink.kafka, &sink.s3) {
            (Some(nats), _, _) => connect_nats(nats, secret, &network).await.map(Self::Broker),
            (_, Some(kafka), _) => connect_kafka(kafka, secret, &network).await.map(Self::Broker),
            (_, _, Some(s3)) => BucketWriter::new(s3, secret, client)
                .map(Self::Bucket)
                .map_err(|refusal| OutletFault::BadAddress.error(refusal)),
            (None, None, None) => Err(OutletFault::BadAddress.error("the sink has no target: give it one")),
        }
    }

    /// Sends no event. Engines that read a folder skip a file whose name begins with `_`.
    pub async fn check(&self, id: DocumentId<Sink>, sink: &Sink) -> Result<(), OutletError> {
        match self {
            Self::Broker(broker) => broker.check(&TypeFilter::parse(&sink.types).unwrap_or_default().types()).await,
            Self::Bucket(bucket) => bucket.put(&format!("{id}/_check"), Vec::new()).await,
        }
    }

    pub async fn send(&self, id: DocumentId<Sink>, batch: &mut SinkBatch, now_ms: i64) -> Result<(), OutletError> {
        match self {
            Self::Broker(broker) => broker.send(&mut batch.messages, now_ms).await,
            Self::Bucket(bucket) => {
                let mut lines = Vec::new();
                for message in &batch.messages {
                    lines.extend_from_slice(message.body.as_bytes());
                    lines.push(b'\n');
                }
                bucket.put(&object_name(id, batch), lines).await
            }
        }
    }
}

/// The name has both ends of the batch. Otherwise the late request of an earlier leader could replace an
/// object with a shorter one.
fn object_name(id: DocumentId<Sink>, batch: &SinkBatch) -> String {
    let ((first, time_ms), last) = (batch.first, batch.last_index);
    let time = serde_json::json!(Time(time_ms));
    let day = time.as_str().unwrap_or_default();
    // Only the announcement of a restore is about no object.
    let mark = if batch.messages.iter().all(|message| message.key.is_empty()) { "-restore" } else { "" };
    format!("{id}/date={day:.10}/{first:020}-{last:020}{mark}.ndjson")
}
