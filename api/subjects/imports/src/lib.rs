//! Files in and out: imports of catalogues, customers, orders and tracking numbers, and exports.

mod csv;
mod exports;
mod former_addresses;
mod imports;
mod jobs;
mod postcode_rates;
mod redirects;
mod undo;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub use self::imports::mentions::{can_name_buyers, matching_parts};

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, start: jobs::worker::start, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[
        ("imports", "Imports", "Products, stock, prices, customers, past orders and tracking numbers from files."),
        ("exports", "Exports", "The data of the shop as files."),
        ("postcode-rates", "Rates by ZIP code", "Tables of US sales tax."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [imports::endpoints(), undo::endpoints(), exports::endpoints(), redirects::endpoints(), postcode_rates::endpoints()]
        .concat()
}
