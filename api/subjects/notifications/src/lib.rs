//! Messages to buyers and staff.
//!
//! The `jobs` turn events into notifications and send them: `recipients` says where to, `facts` and
//! `templates` what, and `channels` how. `log` and `inbox` show them. `restock` has the messages that
//! buyers request, and `agents` those about agents.

mod agents;
mod automations;
mod card_shares;
mod cart_reminders;
pub mod channels;
mod consumers;
mod demands;
mod facts;
mod gift_cards;
mod inbox;
mod invoices;
mod jobs;
mod log;
mod missed;
mod newsletter;
mod recipients;
mod remarks;
mod resend;
mod restock;
mod templates;
mod typed_text;

use agora_api_base::{
    endpoint::Endpoint,
    request::body::Nothing,
    response::typed::TypedReply,
    subject::{Chapter, Subject},
};

pub use self::templates::{Variables, render};

pub const SUBJECT: Subject = Subject {
    start: jobs::start,
    feed_positions: jobs::feed_positions,
    write_metrics: jobs::write_metrics,
    paused: channels::paused,
    chapter: CHAPTER,
    ..Subject::of(endpoints)
};

const CHAPTER: Chapter = Chapter {
    title: "Notifications",
    tags: &[
        ("notifications", "Notifications", "The log of the messages to buyers and staff."),
        ("notification-channels", "Notification channels", "The services that deliver messages, and their scenes."),
        ("notification-templates", "Notification templates", "The texts of messages, in each language."),
        ("subscribers", "Newsletter", "The addresses that have agreed to offers, with the proof of it."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    let restock =
        [restock::routes::endpoints(), restock::demand::endpoints(), restock::unsubscribe::endpoints()].concat();
    [
        log::endpoints(),
        newsletter::endpoints(),
        resend::endpoints(),
        inbox::endpoints(),
        channels::endpoints(),
        templates::endpoints(),
        restock,
    ]
    .concat()
}

/// Responds with `{}`.
fn empty_reply<const STATUS: u16>() -> TypedReply<Nothing, STATUS> {
    TypedReply::new(&Nothing {})
}
