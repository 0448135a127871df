//! The connectors against fake providers, and against callbacks signed elsewhere.

mod callbacks;
mod keys;
mod mock;
mod payments;
mod refunds;
mod setup;
