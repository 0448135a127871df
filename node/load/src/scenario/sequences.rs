//! Reads the requests of guests from `sequences.txt`.

use std::{collections::BTreeMap, sync::LazyLock};

/// Names of the steps. Those in [`WRITES`] come first.
pub const OPS: &[&str] = &[
    "cart", "line", "delivery", "order", "payment", "capture", "home", "category", "search", "product", "page",
    "visit", "quote", "ticket", "status", "refunds", "returns", "socket", "frame",
];
pub const WRITES: &[usize] = &[0, 1, 2, 3, 4];

static SEQUENCES: LazyLock<BTreeMap<&str, Vec<GuestStep>>> = LazyLock::new(|| read(include_str!("sequences.txt")));

#[derive(Clone)]
pub struct GuestStep {
    /// Index in [`OPS`].
    pub op: usize,
    pub method: &'static str,
    /// The path of a request, or the status in a frame.
    pub target: &'static str,
    pub headers: Vec<(&'static str, &'static str)>,
    pub body: &'static str,
}

impl GuestStep {
    fn parse(line: &'static str) -> GuestStep {
        let (head, body) = line.split_at(line.find('{').unwrap_or(line.len()));
        let mut words = head.split_whitespace();
        let mut word = || words.next().expect("a step is complete");

        let name = word();
        let op = OPS.iter().position(|op| *op == name).expect("a step has a known name");
        let method = if name == "frame" { "" } else { word() };
        let target = word();
        let headers = words.map(|header| header.split_once(':').expect("a header has a value")).collect();
        GuestStep { op, method, target, headers, body }
    }

    pub fn name(&self) -> &'static str {
        OPS[self.op]
    }
}

pub fn sequence(name: &str) -> &'static [GuestStep] {
    &SEQUENCES[name]
}

fn read(text: &'static str) -> BTreeMap<&'static str, Vec<GuestStep>> {
    let mut sequences = BTreeMap::<_, Vec<GuestStep>>::new();
    for section in text.split("\n[").skip(1) {
        let (name, lines) = section.split_once(']').expect("a sequence has a name");
        let mut steps = Vec::new();
        for line in lines.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            match line.strip_prefix("use ") {
                Some(other) => steps.extend_from_slice(&sequences[other]),
                None => steps.push(GuestStep::parse(line)),
            }
        }
        sequences.insert(name, steps);
    }
    sequences
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sequences_have_their_published_numbers_of_requests() {
        for (name, requests) in [("checkout", 7), ("fewest", 4), ("storefront", 12), ("storefront 0.8", 24)] {
            let is_counted = |step: &&GuestStep| step.target.starts_with("/api/") && step.name() != "visit";
            assert_eq!(sequence(name).iter().filter(is_counted).count(), requests, "{name}");
        }
    }
}
