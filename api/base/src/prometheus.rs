//! The text format of Prometheus.

use std::fmt::Write;

use agora_raft::{HISTOGRAM_BOUNDS_US, Histogram};

/// A page of metrics. Writing to a string cannot fail, so the results of writes are ignored.
#[derive(Default)]
pub struct MetricsPage(pub String, Option<SeriesFilter>);

/// Selects a series by its name and labels. A histogram is selected by its `_count`.
pub type SeriesFilter = fn(&MetricSample<'_>) -> bool;

impl MetricsPage {
    /// Makes a page that omits all other series, and the descriptions.
    pub fn only(filter: SeriesFilter) -> Self {
        Self(String::new(), Some(filter))
    }

    fn wants(&self, name: &str, labels: &str) -> bool {
        self.1.is_none_or(|filter| filter(&MetricSample { name, labels, value: 0.0 }))
    }

    pub fn head(&mut self, name: &str, kind: &str, help: &str) {
        if self.1.is_none() {
            let _ = write!(self.0, "# HELP {name} {help}\n# TYPE {name} {kind}\n");
        }
    }

    pub fn sample(&mut self, name: &str, labels: &str, value: impl std::fmt::Display) {
        if !self.wants(name, labels) {
            return;
        }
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
        let count_name = [name, "_count"].concat();
        if !self.wants(&count_name, labels) {
            return;
        }
        let start = [name, "_bucket{", labels, if labels.is_empty() { "" } else { "," }, "le=\""].concat();
        let mut total = 0;
        for (at, count) in counts.iter().enumerate() {
            total += count;
            self.0.push_str(&start);
            match bounds_us.get(at) {
                Some(bound) => push_seconds(&mut self.0, *bound),
                None => self.0.push_str("+Inf"),
            }
            let _ = writeln!(self.0, "\"}} {total}");
        }
        let mut sum = String::new();
        push_seconds(&mut sum, sum_us);
        self.sample(&[name, "_sum"].concat(), labels, sum);
        self.sample(&count_name, labels, total);
    }
}

/// Writes microseconds as seconds without rounding: 350000 becomes 0.35.
fn push_seconds(text: &mut String, us: u64) {
    let _ = write!(text, "{}", us / 1_000_000);
    let mut fraction = us % 1_000_000;
    if fraction > 0 {
        text.push('.');
    }
    while fraction > 0 {
        text.push(char::from(b'0' + (fraction / 100_000) as u8));
        fraction = fraction % 100_000 * 10;
    }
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
            let (name, quoted) = rest.split_once('"')?;
            let mut is_escaped = false;
            let end = quoted.bytes().position(|byte| {
                let is_end = byte == b'"' && !is_escaped;
                is_escaped = byte == b'\\' && !is_escaped;
                is_end
            })?;
            rest = &quoted[end + 1..];
            Some((name.strip_suffix('=')?.trim_start_matches([',', ' ']), &quoted[..end]))
        })
    }

    pub fn label(&self, name: &str) -> Option<&'a str> {
        self.pairs().find(|pair| pair.0 == name).map(|pair| pair.1)
    }
}

/// Returns the samples of a page, and skips all other lines.
pub fn samples(text: &str) -> impl Iterator<Item = MetricSample<'_>> {
    text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| {
        let (name, rest) = line.split_at(line.find('{').or_else(|| line.find(' '))?);
        let (labels, rest) = rest.strip_prefix('{').map_or(Some(("", rest)), |rest| rest.rsplit_once('}'))?;
        Some(MetricSample { name, labels, value: rest.split_whitespace().next()?.parse().ok()? })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filtered_page_has_only_its_series() {
        let mut page = MetricsPage::only(|one| one.name == "b" || one.label("at") == Some("x"));
        page.gauge("a", "Left out.", 1);
        page.gauge("b", "Kept.", 2);
        for labels in [r#"at="x""#, r#"at="y""#] {
            page.histogram("h", labels, &[50, 10_000_000], &[1, 0, 2], 30_000_001);
        }
        let expected = r#"b 2
h_bucket{at="x",le="0.00005"} 1
h_bucket{at="x",le="10"} 1
h_bucket{at="x",le="+Inf"} 3
h_sum{at="x"} 30.000001
h_count{at="x"} 3
"#;
        assert_eq!(page.0, expected);
    }
}
