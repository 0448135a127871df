//! Kafka: one topic, whose partitions are chosen by the key, and acknowledgements from all replicas.
//!
//! The client of rskafka connects by itself to every address that a broker advertises. So only its
//! protocol is used, on connections that are checked here.

use std::{collections::BTreeMap, net::SocketAddr, sync::Arc};

use agora_connectors::{OutletError, OutletFault};
use agora_domain::webhooks::{KafkaAuth, KafkaTarget, host_and_port};
use futures_util::future::{BoxFuture, FutureExt, join_all};
use rskafka::{
    client::{Credentials, SaslConfig, error::ProtocolError},
    messenger::Messenger,
    protocol::{
        messages::{
            MetadataRequest, MetadataRequestTopic, MetadataResponse, ProduceRequest, ProduceRequestPartitionData,
            ProduceRequestTopicData,
        },
        primitives::{Boolean, Int16, Int32, NullableString, Records, String_},
        record::{
            ControlBatchOrRecords, Record, RecordBatch, RecordBatchCompression, RecordBatchTimestampType, RecordHeader,
        },
    },
};
use tokio::{io::BufStream, time::timeout};

use crate::{
    broker::{Broker, BrokerMessage, BrokerNetwork, BrokerResult, REQUEST_TIMEOUT, partitions},
    dial::{BrokerStream, denied, dial, encrypted, no_server, plain_stream, silent},
};

/// Maximum size of a response. The largest is the list of the topic's partitions.
const RESPONSE_BYTES_MAX: usize = 4 << 20;
/// Maximum number of brokers that lead the topic's partitions.
const LEADERS_MAX: usize = 100;
/// Maximum time for which a leader waits for its replicas. It is below the timeout of the request.
const REPLICATION_MS: i32 = 10_000;
const ALL_REPLICAS: i16 = -1;
/// A partition that no topic has.
const NO_PARTITION: usize = i32::MAX as usize;

type KafkaConnection = Messenger<BufStream<Box<dyn BrokerStream>>>;

struct KafkaDialer<'a> {
    target: &'a KafkaTarget,
    secret: &'a str,
    network: &'a BrokerNetwork,
}

struct KafkaBroker {
    topic: String,
    /// The leader of each partition.
    leaders: Vec<Arc<KafkaConnection>>,
}

/// Asks the first server that answers for the topic, and connects to the leaders of its partitions.
pub fn connect_kafka<'a>(
    target: &'a KafkaTarget,
    secret: &'a str,
    network: &'a BrokerNetwork,
) -> BoxFuture<'a, BrokerResult<Box<dyn Broker>>> {
    async move {
        let (dialer, mut failure) = (KafkaDialer { target, secret, network }, no_server());
        for (host, port) in target.servers.iter().filter_map(|server| host_and_port(server)).collect::<Vec<_>>() {
            match dialer.metadata(host, port).await {
                Ok(metadata) => {
                    let broker = KafkaBroker { topic: target.topic.clone(), leaders: dialer.leaders(metadata).await? };
                    return Ok(Box::new(broker) as Box<dyn Broker>);
                }
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }
    .boxed()
}

impl KafkaDialer<'_> {
    async fn metadata(&self, host: &str, port: u16) -> BrokerResult<MetadataResponse> {
        let connection = self.connect(host, port).await?;
        let topics = Some(vec![MetadataRequestTopic { name: String_(self.target.topic.clone()) }]);
        let request = connection.request(MetadataRequest { topics, allow_auto_topic_creation: Some(Boolean(false)) });
        let response = timeout(REQUEST_TIMEOUT, request).await.map_err(silent)?;
        // A broker that wants a sign-in closes the connection here.
        response.map_err(|error| {
            OutletFault::Denied.error(format!("{host}:{port} does not describe the topic: check `auth` ({error})"))
        })
    }

    async fn leaders(&self, metadata: MetadataResponse) -> BrokerResult<Vec<Arc<KafkaConnection>>> {
        let refusal = |error| explain(&self.target.topic, error);
        let Some(mut topic) = metadata.topics.into_iter().find(|topic| topic.name.0 == self.target.topic) else {
            return Err(refusal(ProtocolError::UnknownTopicOrPartition));
        };
        if let Some(error) = topic.error.or(topic.partitions.is_empty().then_some(ProtocolError::LeaderNotAvailable)) {
            return Err(refusal(error));
        }
        topic.partitions.sort_by_key(|partition| partition.partition_index.0);
        let (mut connections, mut leaders) = (BTreeMap::new(), Vec::new());
        for partition in topic.partitions {
            let id = partition.leader_id.0;
            let broker = metadata.brokers.iter().find(|broker| broker.node_id.0 == id);
            let broker = broker.ok_or_else(|| refusal(ProtocolError::LeaderNotAvailable))?;
            let connection = match connections.get(&id).cloned() {
                Some(connection) => connection,
                None if connections.len() == LEADERS_MAX => {
                    let message = format!("the topic is on more than {LEADERS_MAX} brokers: use fewer partitions");
                    return Err(OutletFault::Rejected.error(message));
                }
                None => {
                    let advertised = |OutletError { code, message }| {
                        code.error(format!("check `advertised.listeners` of broker {id}: {message:.400}"))
                    };
                    let port = u16::try_from(broker.port.0).unwrap_or_default();
                    Arc::new(self.connect(&broker.host.0, port).await.map_err(advertised)?)
                }
            };
            connections.insert(id, Arc::clone(&connection));
            leaders.push(connection);
        }
        Ok(leaders)
    }

    async fn connect(&self, host: &str, port: u16) -> BrokerResult<KafkaConnection> {
        dial(self.network, host, port, move |address| self.open(host, address).boxed()).await
    }

    async fn open(&self, host: &str, address: SocketAddr) -> BrokerResult<KafkaConnection> {
        let mut stream = plain_stream(address).await?;
        if self.target.tls {
            stream = encrypted(self.network, host, stream).await?;
        }
        let mut connection = Messenger::new(BufStream::new(stream), RESPONSE_BYTES_MAX, "agora".into());
        let versions = connection.sync_versions().await;
        versions.map_err(|error| {
            OutletFault::Unreachable
                .error(format!("does not speak Kafka's protocol: check the port and `tls` ({error})"))
        })?;
        let user = Credentials::new(self.target.username.clone().unwrap_or_default(), self.secret.to_owned());
        let sasl = match self.target.auth {
            KafkaAuth::None => return Ok(connection),
            KafkaAuth::Plain => SaslConfig::Plain(user),
            KafkaAuth::ScramSha256 => SaslConfig::ScramSha256(user),
            KafkaAuth::ScramSha512 => SaslConfig::ScramSha512(user),
        };
        connection.do_sasl(sasl).await.map_err(denied)?;
        Ok(connection)
    }
}

fn explain(topic: &str, error: ProtocolError) -> OutletError {
    let (code, advice) = match error {
        ProtocolError::UnknownTopicOrPartition => (OutletFault::Missing, "does not exist: create it"),
        ProtocolError::TopicAuthorizationFailed => {
            (OutletFault::Denied, "is closed to this user: allow Describe and Write")
        }
        ProtocolError::NotEnoughReplicas | ProtocolError::NotEnoughReplicasAfterAppend => {
            (OutletFault::Rejected, "has fewer replicas than `min.insync.replicas`: start the missing brokers")
        }
        _ => (OutletFault::Rejected, "accepts no messages now: check the brokers"),
    };
    code.error(format!("the topic {topic} {advice} ({error:?})"))
}

impl KafkaBroker {
    /// Sends one batch, and returns the broker's refusal, if any.
    async fn produce(&self, leader: usize, request: ProduceRequest) -> BrokerResult<Option<ProtocolError>> {
        let response = timeout(REQUEST_TIMEOUT, self.leaders[leader].request(request)).await.map_err(silent)?;
        let response = response.map_err(silent)?;
        let result = response.responses.first().and_then(|topic| topic.partition_responses.first());
        Ok(result.map_or(Some(ProtocolError::UnknownServerError), |result| result.error))
    }

    /// Halves a batch that is too large, and shortens a message that is too large alone.
    async fn send_in_order(&self, partition: usize, mut all: Vec<&mut BrokerMessage>, now_ms: i64) -> BrokerResult<()> {
        let (mut sent, mut batch_max) = (0, all.len());
        while sent < all.len() {
            let end = all.len().min(sent + batch_max);
            let request = self.request(partition, &all[sent..end], now_ms);
            match self.produce(partition, request).await? {
                None => {
                    all[sent..end].iter_mut().for_each(|message| message.is_sent = true);
                    (sent, batch_max) = (end, all.len().min(batch_max * 2));
                }
                Some(ProtocolError::MessageTooLarge | ProtocolError::RecordListTooLarge) => match (end - sent) / 2 {
                    0 => all[sent].shorten()?,
                    half => batch_max = half,
                },
                Some(error) => return Err(explain(&self.topic, error)),
            }
        }
        Ok(())
    }

    /// Records have the present time. With that of old events, the topic's retention would delete them at once.
    fn request(&self, partition: usize, messages: &[&mut BrokerMessage], now_ms: i64) -> ProduceRequest {
        let header = |key: &str, value: &str| RecordHeader { key: key.to_owned(), value: value.into() };
        let records = messages.iter().zip(0..).map(|(message, offset_delta)| Record {
            timestamp_delta: 0,
            offset_delta,
            key: Some(message.key.as_str().into()),
            value: Some(message.body.as_str().into()),
            headers: vec![header("id", &message.id), header("type", &message.event_type)],
        });
        let batch = RecordBatch {
            base_offset: 0,
            partition_leader_epoch: 0,
            last_offset_delta: messages.len() as i32 - 1,
            first_timestamp: now_ms,
            max_timestamp: now_ms,
            producer_id: -1,
            producer_epoch: -1,
            base_sequence: -1,
            records: ControlBatchOrRecords::Records(records.collect()),
            compression: RecordBatchCompression::NoCompression,
            is_transactional: false,
            timestamp_type: RecordBatchTimestampType::CreateTime,
        };
        let data = ProduceRequestPartitionData { index: Int32(partition as i32), records: Records(vec![batch]) };
        ProduceRequest {
            transactional_id: NullableString(None),
            acks: Int16(ALL_REPLICAS),
            timeout_ms: Int32(REPLICATION_MS),
            topic_data: vec![ProduceRequestTopicData { name: String_(self.topic.clone()), partition_data: vec![data] }],
        }
    }
}

impl Broker for KafkaBroker {
    /// Connecting has found the topic and reached its leaders. A broker tests the right to write before
    /// it looks for the partition (`KafkaApis.handleProduceRequest`), so this batch stores nothing.
    fn check<'a>(&'a self, _: &'a [String]) -> BoxFuture<'a, BrokerResult<()>> {
        let request = self.request(NO_PARTITION, &[], 0);
        async move {
            match self.produce(0, request).await? {
                Some(error @ ProtocolError::TopicAuthorizationFailed) => Err(explain(&self.topic, error)),
                _ => Ok(()),
            }
        }
        .boxed()
    }

    fn send<'a>(&'a self, messages: &'a mut [BrokerMessage], now_ms: i64) -> BoxFuture<'a, BrokerResult<()>> {
        let partitions = partitions(messages, self.leaders.len()).into_iter();
        let sends: Vec<_> = partitions.map(|(partition, all)| self.send_in_order(partition, all, now_ms)).collect();
        async move { join_all(sends).await.into_iter().collect() }.boxed()
    }
}
