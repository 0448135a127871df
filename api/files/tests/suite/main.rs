//! Reads files of every format, and exports of other shops.

mod formats;
mod shops;
