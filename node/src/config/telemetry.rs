//! The access log and the files of `[log]`, and the sections `[traces]` and `[errors]`.

use std::{
    fmt,
    path::{Path, PathBuf},
};

use agora_api::RequestSampling;
use http::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::percent_decode_str;
use reqwest::Url;

use super::reader::ConfigReader;

#[derive(Clone, Debug)]
pub struct TelemetrySettings {
    pub sampling: RequestSampling,
    pub files: Option<LogFileSettings>,
    pub collector: Option<IngestAddress>,
    pub error_tracker: Option<IngestAddress>,
    pub environment: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFileSettings {
    pub dir: PathBuf,
    pub bytes_max: u64,
    pub files_max: usize,
    pub retention_days: u64,
}

#[derive(Clone, PartialEq, Eq)]
pub struct IngestAddress {
    pub url: Url,
    pub headers: HeaderMap,
}

/// Omits the headers, which contain credentials.
impl fmt::Debug for IngestAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.url.as_str())
    }
}

pub fn telemetry(reader: &mut ConfigReader<'_>, folder: &Path) -> Option<TelemetrySettings> {
    let [access, dir] = ["access", "dir"].map(|name| reader.text("log", name));
    let [slow_ms, bytes_max, retention_days] =
        ["slow_ms", "file_bytes_max", "retention_days"].map(|name| reader.number("log", name));
    let files_max = reader.size("log", "files_max");
    let [url, headers] = ["url", "headers"].map(|name| reader.text("traces", name));
    let trace_one_in = reader.number("traces", "sample_one_in");
    let [dsn, environment] = ["dsn", "environment"].map(|name| reader.text("errors", name));
    let collector = url.zip(headers).map(|(url, headers)| collector(&url, &headers));
    let [collector, error_tracker] =
        [collector, dsn.map(|dsn| error_tracker(&dsn).map_err(|problem| ("errors.dsn", problem)))]
            .map(|address| address?.map_err(|(key, problem)| reader.problem(key, problem)).ok());
    let (access, dir, collector) = (access?, dir?, collector?);
    if collector.as_ref().is_some_and(|collector| collector.url.port() == Some(4317)) {
        reader.warning("traces.url has the usual port of gRPC: give the collector's port for HTTP, usually 4318");
    }
    let (logs_notable, logs_all) = (access != "off", access == "all");
    let (bytes_max, files_max, retention_days) = (bytes_max?, files_max?, retention_days?);
    let files = LogFileSettings { dir: folder.join(&dir), bytes_max, files_max, retention_days };
    Some(TelemetrySettings {
        sampling: RequestSampling { logs_notable, logs_all, slow_ms: slow_ms?, trace_one_in: trace_one_in? },
        files: (!dir.trim().is_empty()).then_some(files),
        collector,
        error_tracker: error_tracker?,
        environment: environment?,
    })
}

fn web_address(text: &str) -> Option<Url> {
    Url::parse(text.trim()).ok().filter(|url| matches!(url.scheme(), "http" | "https"))
}

/// `headers` has the form of `OTEL_EXPORTER_OTLP_HEADERS`, in which vendors show them.
fn collector(url: &str, headers: &str) -> Result<Option<IngestAddress>, (&'static str, &'static str)> {
    if url.trim().is_empty() {
        return Ok(None);
    }
    let mut url =
        web_address(url).ok_or(("traces.url", "traces.url is not a URL: give one such as http://localhost:4318"))?;
    if !url.username().is_empty() || url.password().is_some() || url.query().is_some() {
        return Err(("traces.url", "traces.url has a user, a password or a query: give credentials in traces.headers"));
    }
    let path = format!("{}/v1/traces", url.path().trim_end_matches('/').trim_end_matches("/v1/traces"));
    url.set_path(&path);
    let header = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let value: Vec<u8> = percent_decode_str(value.trim()).collect();
        HeaderName::try_from(name.trim()).ok().zip(HeaderValue::from_bytes(&value).ok())
    };
    let headers: Option<HeaderMap> = headers.split(',').filter(|pair| !pair.trim().is_empty()).map(header).collect();
    let headers =
        headers.ok_or(("traces.headers", "traces.headers is not a list of headers: give name=value,name=value"))?;
    Ok(Some(IngestAddress { url, headers }))
}

fn error_tracker(dsn: &str) -> Result<Option<IngestAddress>, &'static str> {
    const WRONG: &str = "errors.dsn is not a DSN: copy https://KEY@HOST/PROJECT from the project's client keys";
    if dsn.trim().is_empty() {
        return Ok(None);
    }
    let dsn = web_address(dsn).filter(|dsn| !dsn.username().is_empty()).ok_or(WRONG)?;
    let (prefix, project) = dsn.path().trim_end_matches('/').rsplit_once('/').ok_or(WRONG)?;
    let origin = dsn.origin().ascii_serialization();
    let url = web_address(&format!("{origin}{prefix}/api/{project}/envelope/")).ok_or(WRONG)?;
    let client = concat!("agora/", env!("CARGO_PKG_VERSION"));
    let auth = format!("Sentry sentry_version=7, sentry_client={client}, sentry_key={}", dsn.username());
    let mut headers = HeaderMap::new();
    headers.insert("x-sentry-auth", HeaderValue::try_from(auth).map_err(|_| WRONG)?);
    Ok(Some(IngestAddress { url, headers }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// FriendsOfShopware/shopmon #822, SigNoz/signoz.io #1941: the path was missing, or added twice.
    #[test]
    fn a_collector_is_given_with_or_without_the_path_for_traces() {
        for base in ["http://localhost:4318", "https://localhost/otlp"] {
            for end in ["", "/", "/v1/traces", "/v1/traces/ "] {
                let address =
                    collector(&format!("{base}{end}"), "Authorization=Basic%20YQ==, a = b,").unwrap().unwrap();
                assert_eq!(address.url.as_str(), format!("{base}/v1/traces"));
                assert!(address.headers["authorization"] == "Basic YQ==" && address.headers["a"] == "b");
            }
        }
        for (url, headers) in [("localhost:4318", ""), ("http://a:b@localhost", ""), ("http://localhost", "a: b")] {
            assert!(collector(url, headers).is_err(), "{url} {headers}");
        }
    }

    /// aleph-im/aleph-vm #140: the DSN was logged.
    #[test]
    fn a_dsn_keeps_its_prefix_and_hides_its_key() {
        let address = error_tracker("https://key:old@localhost:9000/sentry/42/\n").unwrap().unwrap();
        assert_eq!(format!("{address:?}"), "https://localhost:9000/sentry/api/42/envelope/");
        for wrong in ["https://localhost/42", "https://key@localhost/", "key"] {
            assert!(error_tracker(wrong).is_err(), "{wrong}");
        }
    }
}
