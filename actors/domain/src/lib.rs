//! Commerce rules as pure functions: the commands that SKUs, orders and accounts accept, and their
//! effects.
//!
//! This crate does no I/O, reads no clock, draws no random numbers and never blocks. The leader's
//! actors call `decide`; every node calls `evolve` when it applies the log. Reading order:
//! [`entity`] (the trait that all entities implement), [`escrow`] (how pending grants are kept
//! apart from committed state), then one file per entity, then [`command`] and [`transaction`],
//! which connect a request with the events it causes. Everything without amounts that must add up
//! is a [`document`]; [`catalogue`], [`media`], [`stock`], [`people`] and [`shop`] contain one file
//! per kind of documents.

pub mod account;
pub mod address;
pub mod aftersales;
pub mod agents;
pub mod annotation;
pub mod app;
pub mod automations;
mod backoff;
pub mod books;
pub mod bucket;
pub mod buyers;
pub mod calls;
pub mod catalogue;
pub mod check;
pub mod claim;
pub mod command;
pub mod content;
pub mod country;
pub mod coupon_request;
pub mod document;
pub mod entity;
mod error_text;
pub mod escrow;
mod event_id;
pub mod external_account;
pub mod fact;
pub mod feed_cursor;
pub mod fields;
pub mod form;
pub mod fulfilment;
pub mod id;
pub mod invoices;
pub mod json_error;
pub mod json_reader;
pub mod json_text;
pub mod ledger;
mod lengths;
pub mod markdown;
pub mod media;
pub mod messages;
pub mod money;
pub mod order;
mod payment_method;
pub mod payments;
pub mod people;
pub mod pricing;
pub mod privacy;
pub mod purchase;
pub mod quota;
pub mod rejection;
pub mod reviews;
pub mod rewrite;
pub mod rule_request;
pub mod shop;
pub mod simplified;
pub mod sku;
pub mod stock;
mod text_parser;
pub mod time;
pub mod time_leaps;
pub mod time_returns;
pub mod transaction;
pub mod typed;
pub mod webhooks;

pub use account::{Account, AccountCommand, AccountEvent, AccountKind};
pub use backoff::Backoff;
pub use claim::{Claim, ClaimCommand, ClaimEvent};
pub use command::{Command, PlaceOrder};
pub use document::{
    AUDIT_LEVEL, Document, DocumentCommand, DocumentEvent, FULFILMENT_LEVEL, PAYMENTS_LEVEL, SELLING_LEVEL,
};
pub use entity::{At, Entity, Impossible, Kind};
pub use error_text::ErrorText;
pub use escrow::{Decision, Live};
pub use event_id::EventId;
pub use id::{AccountId, ClaimId, OrderId, SkuId, Uid};
pub use money::{Currency, Money};
pub use order::{Order, OrderCommand, OrderEvent, OrderStatus, ShippingDetails};
pub use quota::{Quota, QuotaCommand, QuotaEvent};
pub use rejection::Rejection;
pub use sku::{Sku, SkuCommand, SkuEvent, SkuTerms};
pub use transaction::{Answer, Change, ItemAnswer, KeyRef, StockLevel, Transaction};
