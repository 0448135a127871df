//! The merchant's accounts at payment providers and carriers: `families` for their differences,
//! `routes` and `bodies`, and `registry` for the clients that use them.

mod bodies;
pub mod callback_counts;
pub mod callback_steps;
mod families;
pub mod options;
pub mod registry;
mod routes;

use agora_api_base::subject::{Chapter, Subject};

pub use self::routes::account_faults;

pub const SUBJECT: Subject =
    Subject { chapter: CHAPTER, write_metrics: routes::write_metrics, ..Subject::of(routes::endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Providers",
    tags: &[
        ("payment-providers", "Payment accounts", "The accounts of the shop at WeChat Pay, Alipay and Stripe."),
        (
            "callbacks",
            "Callbacks",
            "Where providers and carriers send their signed reports. Your program never calls these.",
        ),
    ],
};
