//! Themes: the templates that make the catalogue's pages and the frame of all others.
//!
//! The default theme is in `storefront/theme/`. A shop's theme has only the files that differ from it.
//! Reading order: [`kind`], [`syntax`], [`manifest`], [`compiled`], [`values`], [`serving`], [`routes`].

pub mod compiled;
pub mod kind;
mod manifest;
pub mod routes;
pub mod serving;
mod syntax;
#[cfg(test)]
mod tests;
pub mod values;
