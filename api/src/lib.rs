//! The HTTP API of the shop: `/api/v2`, JSON bodies, errors as `application/problem+json`. Staff sign
//! in, and programs have keys. The console and the storefront are served beside it.
//!
//! Reading order: [`resources`] (the list of resources), [`endpoint`] (the table of endpoints, and
//! the steps that every request goes through), [`permissions`] (what each endpoint requires),
//! [`limits`] (how many requests a client may send), [`problem`] (every error response), then one file or folder per resource, with its endpoints,
//! request bodies, views and schemas. [`documents`] has the endpoints that all kinds of documents
//! have in common. [`serve`] accepts the connections. A new resource needs its own file and a line
//! in [`resources`].
//!
//! **Invariants.** A response reports success (2xx), a definite rejection or error (4xx, and 5xx
//! with `applied: false`), or that the outcome is unknown. Only health probes, signing in, new carts,
//! pictures, the files of the console and the pages of the storefront work without a key. Every buffer, every
//! wait and the number of connections are bounded. Deliberately absent: caches, and any state that a
//! node would have to share with another.

mod account_kind;
mod account_search;
mod accounts;
mod actor_view;
mod addresses;
mod aftersales;
mod api_keys;
mod approvals;
mod as_sent;
mod audit;
mod auth;
mod backups;
mod bill_views;
mod body;
mod buyers;
mod callback_counts;
mod callback_steps;
mod carriers;
mod categories;
mod changes;
mod check;
mod cluster;
mod config;
mod console;
mod contact_data;
mod cors;
mod csv;
mod cursor;
mod customers;
mod documents;
mod download;
mod endpoint;
mod exports;
mod fields;
mod files;
mod fingerprint;
mod headers;
mod health;
mod http_metrics;
mod https;
mod identity;
mod imports;
mod items;
mod lanes;
mod language;
mod ledger;
mod limits;
mod media;
mod metrics;
mod money;
mod only_document;
mod openapi;
mod opening_stock;
mod order_lines;
mod order_status;
mod orders;
mod own_account;
mod own_writes;
mod page;
mod parts;
mod passwords;
mod payments;
mod permissions;
mod person;
mod postal_address;
mod price_lists;
mod prices;
mod problem;
mod product_bodies;
mod product_list;
mod product_search;
mod products;
mod prometheus;
mod providers;
mod purchase_body;
mod query;
mod queue_tokens;
mod quotes;
mod readers;
mod reconciliations;
mod refunds;
mod reply;
mod reports;
mod reservations;
mod resources;
mod reversals;
mod revocation;
mod rules;
mod schema;
mod scheme;
mod seal;
mod search;
mod serve;
mod session_steps;
mod sessions;
mod settings;
mod setup;
mod shipments;
mod sign_in;
mod simulator;
mod sku_view;
mod skus;
mod staff;
mod state;
mod stock;
mod stock_control;
mod storefront;
mod stream;
mod tables;
#[cfg(test)]
mod tests;
mod text;
mod time;
mod tokens;
mod transfers;
mod unlisted_proxy;
mod unread;
mod upgrade;
mod wallet_credits;
mod wallets;
mod warning_list;
mod warnings;
mod web;
mod wrong_passwords;

pub use agora_connectors::{ALIPAY_URL, KUAIDI100_URL, OutboundClient, SF_URL, STRIPE_URL, WECHAT_URL};
pub use backups::backups_view;
pub use config::{ApiConfig, BackupConfig, FirstOwner, MediaConfig, ServiceUrls};
pub use cors::{is_origin, is_secure_origin};
pub use https::{Expiry, HANDSHAKE, Https};
pub use limits::{AddressRange, LimitsConfig};
pub use media::{
    DownloadRules, MediaDirectory, MediaStore, PictureProgram, S3Addressing, S3Settings, S3Store, decode_picture,
};
pub use passwords::{hash_password, is_password_hash};
pub use resources::router;
pub use serve::serve;
pub use state::ApiState;
pub use time::time_zone_name;
pub use tokens::readable_password;
