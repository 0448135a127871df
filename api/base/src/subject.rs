//! What a subject adds to the API.

use agora_domain::document::DocumentRules;

use crate::{endpoint::Endpoint, paused::FindPaused, prometheus::MetricsPage, state::ApiState};

/// Each crate in `subjects/` exports one, and `resources.rs` of `agora-api` lists them.
pub struct Subject {
    pub endpoints: fn() -> Vec<Endpoint>,
    /// The kinds of documents that its crate declares.
    pub kinds: &'static [DocumentRules],
    /// Starts its lanes and jobs.
    pub start: fn(&ApiState),
    pub write_metrics: fn(&ApiState, &mut MetricsPage),
    /// Names its consumers of the feed on this node, each with the log index that it has reached.
    pub feed_positions: fn(&ApiState) -> Vec<(String, u64)>,
    pub paused: FindPaused,
    pub chapter: Chapter,
}

/// Where the endpoints of a subject are in the API reference.
pub struct Chapter {
    /// Subjects with the same title share a chapter.
    pub title: &'static str,
    /// Name, title and description of each tag. An endpoint's tag is the first part of its path below
    /// `/api/v2`. If several subjects use a tag, one of them lists it.
    pub tags: &'static [(&'static str, &'static str, &'static str)],
}

impl Subject {
    /// Returns a subject without kinds, jobs, metrics and tags.
    pub const fn of(endpoints: fn() -> Vec<Endpoint>) -> Self {
        Self {
            endpoints,
            kinds: &[],
            start: |_| {},
            write_metrics: |_, _| {},
            feed_positions: |_| Vec::new(),
            paused: |_, _| Ok(Vec::new()),
            chapter: Chapter { title: "", tags: &[] },
        }
    }
}
