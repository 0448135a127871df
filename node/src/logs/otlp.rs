//! Finished spans as requests of OTLP over HTTP, in Protocol Buffers.

use std::time::{SystemTime, UNIX_EPOCH};

use agora_actors::spans::{self, SpanRecord, SpanRole, SpanValue};
use agora_api::telemetry::TRACES;
use opentelemetry_proto::tonic::{
    collector::trace::v1::ExportTraceServiceRequest,
    common::v1::{AnyValue, InstrumentationScope, KeyValue, any_value::Value},
    resource::v1::Resource,
    trace::v1::{ResourceSpans, ScopeSpans, Span, Status, span::SpanKind, status::StatusCode},
};
use prost::Message;

use super::exporter::{Emitter, Exporter};

const BATCH_SPANS_MAX: usize = 2_048;

pub static COLLECTOR: Exporter = Exporter::new(&TRACES, "application/x-protobuf", next_batch);

fn next_batch(emitter: &Emitter) -> Option<(Vec<u8>, u64)> {
    let (finished, dropped) = spans::take_finished(BATCH_SPANS_MAX);
    TRACES.count_dropped(dropped);
    if finished.is_empty() {
        return None;
    }
    let (count, node) = (finished.len() as u64, emitter.node.to_string());
    let attributes = [
        ("service.name", "agora"),
        ("service.namespace", emitter.cluster.as_str()),
        ("service.instance.id", node.as_str()),
        ("service.version", env!("CARGO_PKG_VERSION")),
    ];
    let attributes = attributes.map(|(key, text)| attribute(key, Value::StringValue(text.to_owned()))).into();
    let scope = Some(InstrumentationScope { name: "agora".to_owned(), ..Default::default() });
    let resource_spans = vec![ResourceSpans {
        resource: Some(Resource { attributes, ..Default::default() }),
        scope_spans: vec![ScopeSpans { scope, spans: finished.iter().map(span).collect(), ..Default::default() }],
        ..Default::default()
    }];
    Some((ExportTraceServiceRequest { resource_spans }.encode_to_vec(), count))
}

fn span(record: &SpanRecord) -> Span {
    let nanos = |time: SystemTime| time.duration_since(UNIX_EPOCH).map_or(0, |time| time.as_nanos() as u64);
    let kind = match record.role {
        SpanRole::Server => SpanKind::Server,
        SpanRole::Client => SpanKind::Client,
        SpanRole::Internal => SpanKind::Internal,
    };
    let attributes = record.attributes.iter().map(|&(key, value)| match value {
        SpanValue::Text(text) => attribute(key, Value::StringValue(text.to_owned())),
        SpanValue::Number(number) => attribute(key, Value::IntValue(number.cast_signed())),
    });
    Span {
        trace_id: record.parent.trace.to_be_bytes().into(),
        span_id: record.id.to_be_bytes().into(),
        parent_span_id: if record.parent.id == 0 { Vec::new() } else { record.parent.id.to_be_bytes().into() },
        name: record.name.join(" ").trim_end().to_owned(),
        kind: kind.into(),
        start_time_unix_nano: nanos(record.started),
        end_time_unix_nano: nanos(record.ended),
        attributes: attributes.collect(),
        status: record.error.map(|error| Status { message: error.to_owned(), code: StatusCode::Error.into() }),
        ..Default::default()
    }
}

fn attribute(key: &str, value: Value) -> KeyValue {
    KeyValue { key: key.to_owned(), value: Some(AnyValue { value: Some(value) }), ..Default::default() }
}
