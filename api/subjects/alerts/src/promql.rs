//! The part of PromQL that the rules use, evaluated on the metrics of one node.
//!
//! Unlike Prometheus, `increase` does not extrapolate, and it counts the first value of
//! a new series. Only the table is ever parsed, so a mistake is a panic, which its tests find.

use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    sync::Arc,
};

use agora_api_base::prometheus::{MetricSample, samples};
use agora_domain::time::TimeSpan;

pub type SeriesLabels = BTreeMap<String, String>;
/// The labels are shared, because every rule copies its series each second.
type Vector = Vec<(Arc<SeriesLabels>, f64)>;
/// The series of each metric.
pub type MetricValues = HashMap<String, Vector>;

/// Binary operators, from the one that binds least.
const PRECEDENCE: [&[&str]; 5] = [&["or"], &["and", "unless"], &["==", ">=", ">", "<"], &["+", "-"], &["*", "/"]];

pub fn read_page(page: &str, is_wanted: &dyn Fn(&MetricSample<'_>) -> bool) -> MetricValues {
    let mut values = MetricValues::new();
    for sample in samples(page).filter(|sample| is_wanted(sample)) {
        let labels = sample.pairs().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        values.entry(sample.name.to_owned()).or_default().push((Arc::new(labels), sample.value));
    }
    values
}

/// Whether a series has the labels of a selector. A name ends in `!` if the value must differ. A regular
/// expression is only a list of values.
pub fn is_selected<'a>(selector: &SeriesLabels, label: impl Fn(&str) -> Option<&'a str>) -> bool {
    selector.iter().all(|(name, value)| {
        let own = label(name.trim_end_matches('!'));
        value.split('|').any(|one| own == Some(one)) != name.ends_with('!')
    })
}

fn read_labels(text: &str) -> SeriesLabels {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.trim_matches(['~', '"']).to_owned())).collect()
}

pub enum Promql {
    Number(f64),
    Time,
    Metric(&'static str, SeriesLabels),
    Abs(Box<Self>),
    Increase(Box<Self>, ChangeWindow),
    SumWithout(Vec<&'static str>, Box<Self>),
    Binary { operator: &'static str, on: Option<Vec<&'static str>>, left: Box<Self>, right: Box<Self> },
}

pub struct ChangeWindow {
    length_ms: u64,
    /// `None` before the first evaluation.
    series: Option<BTreeMap<Arc<SeriesLabels>, SeriesChanges>>,
}

/// The last value, and the time and size of each change within the window.
type SeriesChanges = (f64, VecDeque<(i64, f64)>);

impl ChangeWindow {
    fn add(&mut self, values: Vector, now_ms: i64) -> Vector {
        let begins_at_zero = self.series.is_some();
        let mut before = self.series.take().unwrap_or_default();
        let (mut after, mut sums) = (BTreeMap::new(), Vector::new());
        for (labels, value) in values {
            let first = if begins_at_zero { 0.0 } else { value };
            let (last, mut changes) = before.remove(&labels).unwrap_or((first, VecDeque::new()));
            if value != last {
                changes.push_back((now_ms, if value < last { value } else { value - last }));
            }
            changes.retain(|(at_ms, _)| now_ms.abs_diff(*at_ms) < self.length_ms);
            sums.push((labels.clone(), changes.iter().map(|change| change.1).sum::<f64>()));
            after.insert(labels, (value, changes));
        }
        self.series = Some(after);
        sums
    }
}

impl Promql {
    pub fn parse(text: &'static str) -> Self {
        let mut reader = PromqlReader(text);
        let expression = reader.binary(0);
        assert!(reader.0.is_empty(), "cannot read the end of {text}");
        expression
    }

    pub fn selectors(&self) -> Vec<(&'static str, SeriesLabels)> {
        match self {
            Self::Number(_) | Self::Time => Vec::new(),
            Self::Metric(name, labels) => vec![(*name, labels.clone())],
            Self::Abs(inner) | Self::Increase(inner, _) | Self::SumWithout(_, inner) => inner.selectors(),
            Self::Binary { left, right, .. } => [left.selectors(), right.selectors()].concat(),
        }
    }

    fn is_scalar(&self) -> bool {
        match self {
            Self::Number(_) | Self::Time => true,
            Self::Binary { left, right, .. } => left.is_scalar() && right.is_scalar(),
            Self::Metric(..) | Self::Abs(_) | Self::Increase(..) | Self::SumWithout(..) => false,
        }
    }

    /// A scalar is returned as one series without labels.
    pub fn evaluate(&mut self, values: &MetricValues, now_ms: i64) -> Vector {
        match self {
            Self::Number(number) => vec![(Arc::default(), *number)],
            Self::Time => vec![(Arc::default(), (now_ms / 1_000) as f64)],
            Self::Metric(name, wanted) => {
                let all = values.get(*name).into_iter().flatten();
                all.filter(|one| is_selected(wanted, |label| one.0.get(label).map(String::as_str))).cloned().collect()
            }
            Self::Abs(inner) => {
                inner.evaluate(values, now_ms).into_iter().map(|(labels, value)| (labels, value.abs())).collect()
            }
            Self::Increase(inner, window) => window.add(inner.evaluate(values, now_ms), now_ms),
            Self::SumWithout(dropped, inner) => {
                let mut sums = BTreeMap::<Arc<SeriesLabels>, f64>::new();
                for (labels, value) in inner.evaluate(values, now_ms) {
                    *sums.entry(reduced(&labels, |name| !dropped.contains(&name))).or_default() += value;
                }
                sums.into_iter().collect()
            }
            Self::Binary { operator, on, left, right } => {
                let (mut lefts, rights) = (left.evaluate(values, now_ms), right.evaluate(values, now_ms));
                if left.is_scalar() {
                    let scalar = lefts[0].1;
                    lefts = rights.iter().map(|(labels, _)| (labels.clone(), scalar)).collect();
                }
                if right.is_scalar() {
                    return operate(operator, lefts, &|_| Some(rights[0].1));
                }
                combine(operator, on.as_deref(), lefts, rights)
            }
        }
    }
}

fn reduced(labels: &SeriesLabels, is_kept: impl Fn(&str) -> bool) -> Arc<SeriesLabels> {
    let kept = labels.iter().filter(|(name, _)| is_kept(name));
    Arc::new(kept.map(|(name, value)| (name.clone(), value.clone())).collect())
}

fn combine(operator: &str, on: Option<&[&str]>, lefts: Vector, rights: Vector) -> Vector {
    if operator == "or" {
        return [lefts.clone(), combine("unless", on, rights, lefts)].concat();
    }
    if lefts.is_empty() {
        return lefts;
    }
    let key = |labels: &Arc<SeriesLabels>| match on {
        Some(names) => reduced(labels, |name| names.contains(&name)),
        None => Arc::clone(labels),
    };
    let rights: BTreeMap<_, f64> = rights.iter().map(|(labels, value)| (key(labels), *value)).collect();
    operate(operator, lefts, &|labels| rights.get(&key(labels)).copied())
}

fn operate(operator: &str, lefts: Vector, right_of: &dyn Fn(&Arc<SeriesLabels>) -> Option<f64>) -> Vector {
    let result = |(labels, left): (Arc<SeriesLabels>, f64)| {
        let value = match (operator, right_of(&labels)) {
            ("and", Some(_)) | ("unless", None) => left,
            ("==", Some(right)) if left == right => left,
            (">=", Some(right)) if left >= right => left,
            (">", Some(right)) if left > right => left,
            ("<", Some(right)) if left < right => left,
            ("+", Some(right)) => left + right,
            ("-", Some(right)) => left - right,
            ("*", Some(right)) => left * right,
            ("/", Some(right)) => left / right,
            _ => return None,
        };
        Some((labels, value))
    };
    lefts.into_iter().filter_map(result).collect()
}

/// Holds the text that is not read yet.
struct PromqlReader(&'static str);

impl PromqlReader {
    fn take(&mut self, word: &str) -> bool {
        let Some(rest) = self.0.trim_start().strip_prefix(word) else { return false };
        self.0 = rest;
        true
    }

    fn until(&mut self, end: &str) -> &'static str {
        let (text, rest) = self.0.split_once(end).expect("brackets are closed");
        self.0 = rest;
        text
    }

    fn binary(&mut self, level: usize) -> Promql {
        let Some(operators) = PRECEDENCE.get(level) else { return self.operand() };
        let mut left = self.binary(level + 1);
        while let Some(operator) = operators.iter().copied().find(|operator| self.take(operator)) {
            let on = if self.take("on (") { Some(self.until(")").split(", ").collect()) } else { None };
            left = Promql::Binary { operator, on, left: Box::new(left), right: Box::new(self.binary(level + 1)) };
        }
        left
    }

    fn operand(&mut self) -> Promql {
        if self.take("(") {
            let inner = self.binary(0);
            assert!(self.take(")"), "expected ) before {}", self.0);
            return inner;
        }
        let text = self.0.trim_start();
        let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && !"_.".contains(letter));
        let (word, rest) = text.split_at(end.unwrap_or(text.len()));
        assert!(!word.is_empty(), "expected a value before {rest}");
        self.0 = rest;
        if let Ok(number) = word.parse::<f64>() {
            Promql::Number(number)
        } else if word == "time" && self.take("()") {
            Promql::Time
        } else if word == "abs" {
            Promql::Abs(Box::new(self.operand()))
        } else if word == "sum" && self.take("without (") {
            Promql::SumWithout(self.until(")").split(", ").collect(), Box::new(self.operand()))
        } else if word == "increase" && self.take("(") {
            let inner = Box::new(self.operand());
            let length: TimeSpan = self.until("])").trim_start_matches('[').parse().expect("a range is a duration");
            Promql::Increase(inner, ChangeWindow { length_ms: length.ms, series: None })
        } else {
            Promql::Metric(word, read_labels(if self.take("{") { self.until("\"}") } else { "" }))
        }
    }
}
