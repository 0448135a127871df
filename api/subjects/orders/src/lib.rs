//! Orders, and the carts from which buyers place them.

mod buyers;
mod numbering;
pub mod orders;
mod past_orders;
mod vat_checks;
mod whole_purchase;

use agora_api_base::{
    access::shop_pass::behind_gate,
    endpoint::Endpoint,
    shared::vat_checks::write_metrics,
    subject::{Chapter, Subject},
};

pub const SUBJECT: Subject =
    Subject { chapter: CHAPTER, start: vat_checks::follow_up::start, write_metrics, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Orders",
    tags: &[
        (
            "orders",
            "Orders",
            "An order reserves its stock when it is placed. `allowed_transitions` lists its next statuses.",
        ),
        ("past-orders", "Past orders", "The records of orders that another shop has taken."),
        ("carts", "Carts", "The purchase of a guest or a customer, up to its checkout."),
        ("vat-checks", "VAT checks", "The answers of VIES, the EU's register, about the VAT ids of buyers."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        buyers::refused_carts::endpoints(),
        behind_gate(buyers::carts::endpoints()),
        behind_gate(buyers::line_quote::endpoints()),
        buyers::checkout::endpoints(),
        orders::place::endpoints(),
        orders::endpoints(),
        past_orders::endpoints(),
        numbering::endpoints(),
        vat_checks::endpoints(),
    ]
    .concat()
}
