//! The keys of the access log, log files, traces and error reports.

use super::{GIB, Key, MIB, Rule, key, number};

const ACCESS: Rule = Rule::Choice { default: "notable", allowed: &["notable", "all", "off"] };
const EMPTY: Rule = Rule::Text { default: "" };

pub const KEYS: &[Key] = &[
    key("log", "access", ACCESS, "Requests that are logged. Notable are refused, failed, slow and traced ones."),
    number("log", "slow_ms", 1_000, 1, 600_000, "ms", "Duration from which a request is slow."),
    key("log", "dir", EMPTY, "Directory for log files, relative to this file. Empty means standard error."),
    number(
        "log",
        "file_bytes_max",
        100 * MIB,
        MIB / 16,
        GIB,
        "bytes",
        "Size at which a file ends before its day does.",
    ),
    number("log", "files_max", 30, 1, 10_000, "files", "Maximum number of older, compressed files."),
    number("log", "retention_days", 30, 1, 3_660, "days", "Age after which a file is deleted."),
    key("traces", "url", EMPTY, "A collector for OTLP over HTTP, such as http://localhost:4318. Empty means none."),
    key("traces", "headers", Rule::OptionalSecret, "Headers for the collector, as name=value,name=value."),
    number(
        "traces",
        "sample_one_in",
        100,
        0,
        1_000_000,
        "requests",
        "Requests for each traced one. With 0, only those with a sampled traceparent are traced.",
    ),
    key("errors", "dsn", Rule::OptionalSecret, "The DSN of a project, https://KEY@HOST/PROJECT. Empty means none."),
    key("errors", "environment", Rule::Text { default: "production" }, "The environment that reports name."),
];
