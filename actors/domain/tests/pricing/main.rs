//! Tests of pricing: [`examples`] with exact results, the cases that they leave out in [`details`],
//! and the [`invariants`] of [`random`] baskets.

mod cases;
mod details;
mod examples;
mod invariants;
mod random;
mod setup;
