//! Reads files of every format, and exports of other shops.

mod arrivals;
mod cells;
mod columns;
mod containers;
mod customers;
mod feed_attributes;
mod formats;
mod languages;
mod misreads;
mod platforms;
mod postcode_rates;
mod prestashop;
mod recognition;
mod records;
mod saved_forms;
mod shops;
