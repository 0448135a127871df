//! The text format of Prometheus.

use std::fmt::Write;

use agora_raft::{HISTOGRAM_BOUNDS_US, Histogram};

/// A page of metrics. Writing to a string cannot fail, so the results of writes are ignored.
#[derive(Default)]
pub struct MetricsPage(pub String);

impl MetricsPage {
    pub fn head(&mut self, name: &str, kind: &str, help: &str) {
        let _ = write!(self.0, "# HELP {name} {help}\n# TYPE {name} {kind}\n");
    }

    pub fn sample(&mut self, name: &str, labels: &str, value: impl std::fmt::Display) {
        let _ = if labels.is_empty() {
            writeln!(self.0, "{name} {value}")
        } else {
            writeln!(self.0, "{name}{{{labels}}} {value}")
        };
    }

    /// Writes a metric that has one sample.
    pub fn figure(&mut self, name: &str, kind: &str, help: &str, value: impl std::fmt::Display) {
        self.head(name, kind, help);
        self.sample(name, "", value);
    }

    pub fn gauge(&mut self, name: &str, help: &str, value: u64) {
        self.figure(name, "gauge", help, value);
    }

    pub fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.figure(name, "counter", help, value);
    }

    /// Writes a histogram without labels.
    pub fn durations(&mut self, name: &str, help: &str, histogram: &Histogram) {
        self.head(name, "histogram", help);
        let (counts, sum_us) = histogram.read();
        self.histogram(name, "", &HISTOGRAM_BOUNDS_US, &counts, sum_us);
    }

    pub fn histogram(&mut self, name: &str, labels: &str, bounds_us: &[u64], counts: &[u64], sum_us: u64) {
        let comma = if labels.is_empty() { "" } else { "," };
        let mut total = 0;
        for (at, count) in counts.iter().enumerate() {
            total += count;
            let bound = bounds_us.get(at).map_or_else(|| "+Inf".to_owned(), |bound| seconds(*bound));
            let _ = writeln!(self.0, "{name}_bucket{{{labels}{comma}le=\"{bound}\"}} {total}");
        }
        self.sample(&format!("{name}_sum"), labels, seconds(sum_us));
        self.sample(&format!("{name}_count"), labels, total);
    }
}

/// Converts microseconds to seconds without rounding: 350000 becomes 0.35.
fn seconds(us: u64) -> String {
    let text = format!("{}.{:06}", us / 1_000_000, us % 1_000_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// One line of a page.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MetricSample<'a> {
    pub name: &'a str,
    /// The text between the braces.
    pub labels: &'a str,
    pub value: f64,
}

impl<'a> MetricSample<'a> {
    /// Returns the name and the value of each label. Values keep their escapes.
    pub fn pairs(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let mut rest = self.labels;
        std::iter::from_fn(move || {
            let (name, quoted) = rest.split_once("=\"")?;
            let mut is_escaped = false;
            let end = quoted.bytes().position(|byte| {
                let is_end = byte == b'"' && !is_escaped;
                is_escaped = byte == b'\\' && !is_escaped;
                is_end
            })?;
            rest = &quoted[end + 1..];
            Some((name.trim_start_matches([',', ' ']), &quoted[..end]))
        })
    }

    pub fn label(&self, name: &str) -> Option<&'a str> {
        self.pairs().find(|pair| pair.0 == name).map(|pair| pair.1)
    }
}

/// Returns the samples of a page, and skips all other lines.
pub fn samples(text: &str) -> impl Iterator<Item = MetricSample<'_>> {
    text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| {
        let (name, rest) = line.split_at(line.find(['{', ' '])?);
        let (labels, rest) = rest.strip_prefix('{').map_or(Some(("", rest)), |rest| rest.rsplit_once('}'))?;
        Some(MetricSample { name, labels, value: rest.split_whitespace().next()?.parse().ok()? })
    })
}
