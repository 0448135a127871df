//! The shop: entities held by actors, checkout, order expiry, and [`Shop`], the façade that the API
//! calls on any node.
//!
//! On the leader, each SKU, order, account and claimed name in use is an entity that decides one
//! command at a time. A fixed number of `ractor` actors, the *hosts*, hold the entities ([`host`]).
//! An entity's id determines its host. The entity is loaded on first use and evicted when it has no
//! pending grants and has not been used lately. One actor per entity would cost a spawn and a stop
//! (about 12 µs together) for every SKU of an order that is not in memory; a host costs one
//! message.
//!
//! The table is in reading order, which is also the order of imports: a module uses only modules
//! listed before it. Small, self-explanatory modules are omitted.
//!
//! | module | subject |
//! |---|---|
//! | [`spans`] | the parts of a sampled trace |
//! | `request` | write requests, consistency levels of reads, and their results |
//! | [`conditions`] | the language of the conditions that merchants write |
//! | [`read`] | queries on one state of the rows |
//! | `rules`, `rulebook`, `items`, `quote` | the rules in memory, their lock, and the price of a purchase |
//! | [`activity`] | what entities have decided lately, for operators |
//! | [`grant`], [`host`], [`hosts`] | one entity: messages and grants, its actor, the registry |
//! | [`checkout`], `refusals`, `flows` | one request: collecting grants, then a file per subject |
//! | `settings`, `stock_signals`, [`machine`] | applies log entries to the rows and to what is in memory |
//! | `purchase_gate`, [`admission`], `node` | the limit on pending writes, and state shared by the modules below |
//! | [`inflight`], `leader` | one write on the leader: idempotency, decision, journal |
//! | `due_rows`, `due_queues`, [`timers`] | work that is due at a certain time |
//! | [`external`] | calls to external services; `machine` and `node` use only its shared state |
//! | `jobs` | background work, on the leader or on every node |
//! | `stock_control` | the leader's jobs for stock alerts, safety stock and stock checks |
//! | `forward`, `submit` | one write on any node: forwarded to the leader, with retries |
//! | `leader_services` | queries for what a job keeps in the leader's memory |
//! | `freshness` | how fresh the rows must be for a query |
//! | [`shop`] | the façade |
//! | `feed_reader` | follows the feed, for sockets, webhooks and notifications |
//!
//! **Invariants**
//!
//! - Committed state enters an entity only from apply, in log order.
//! - A request never waits for an entity to change while it holds grants. If an entity replies
//!   *not now*, the request first drops all its grants.
//! - An unknown outcome becomes definite only through an outcome stored under the request's
//!   idempotency key, or through a decision in a later reign.
//! - Dropping a grant returns what it reserved. A grant is kept only if its transaction is in the
//!   journal.

pub mod activity;
pub mod admission;
mod blocking;
pub mod checkout;
mod cold_reads;
pub mod conditions;
mod config;
mod credentials;
mod document_lists;
mod document_watches;
mod doubt;
mod due_queues;
mod due_rows;
pub mod external;
mod feed_reader;
mod field_days;
mod flows;
mod forward;
mod freshness;
pub mod grant;
pub mod host;
pub mod hosts;
mod ids;
pub mod inflight;
mod items;
mod jobs;
mod leader;
mod leader_services;
pub mod machine;
pub mod metrics;
mod network;
mod node;
mod order_counter;
mod paced_checks;
mod payment_counts;
mod purchase_gate;
mod quote;
mod rate_cache;
pub mod read;
mod refusals;
mod request;
mod rulebook;
mod rules;
mod settings;
pub mod shop;
mod source;
pub mod spans;
mod stock_control;
mod stock_signals;
mod submit;
pub mod timers;
mod together;

pub use self::network::network_of;
pub use agora_domain as domain;
pub use agora_raft::{BoxFuture, JOURNAL_WAIT_MAX, Member, MembershipError, RaftConfig, StartError, World};
pub use blocking::{block_in_place, spawn_blocking};
pub use config::ShopConfig;
pub use document_lists::list_prefix;
pub use feed_reader::FeedReader;
pub use jobs::{Job, JobResult};
pub use leader_services::LeaderService;
pub use metrics::ShopMetrics;
pub use quote::{
    CartQuote, ConditionTrial, GuestPricing, ListedVariant, Quote, QuoteOptions, QuotedRates, Simulation,
    TrialFindings, VariantOffer, extras_of, purchase_of, shown_prices,
};
pub use rate_cache::RateCache;
pub use read::{CartPosition, CaseError, FeedItem, FeedSlice, Movement, OrderFilter, ReadView, RowPage, StoredEntity};
pub use request::{Consistency, ReadError, WriteError, WriteRequest, Written};
pub use rules::ShopRules;
pub use shop::Shop;
pub use submit::{forget_writes, noting_writes};
