//! What has happened in the shop: the feed of changes, and the audit trail.

mod audit;
mod changes;
pub mod event_schemas;
pub mod events;
pub mod live;
mod lookup;
mod pages;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub use self::pages::from_hex;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, write_metrics: live::write_metrics, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[
        (
            "changes",
            "Change feed",
            "All events, in order and without gaps. Follow it to keep another system up to date.",
        ),
        ("events", "Events", "Finds events by type, object, trace id and time."),
        ("schemas", "Event schemas", "All event types, and the JSON Schema of the `data` of each."),
        ("ws", "WebSockets", "Changes as they happen, for order pages, lists and programs."),
        ("audit", "Audit trail", "Who changed what, with the values before and after."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [changes::endpoints(), lookup::endpoints(), event_schemas::endpoints(), live::endpoints(), audit::endpoints()]
        .concat()
}
