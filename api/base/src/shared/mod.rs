//! Bodies, views and settings that at least two subjects need.

pub mod account_kind;
pub mod actor_view;
pub mod app_clients;
pub mod approvals;
pub mod bill_views;
pub mod billing;
pub mod buyers;
pub mod items;
pub mod opening;
pub mod opening_stock;
pub mod order_lines;
pub mod order_status;
pub mod own_fields;
pub mod pages;
pub mod past_orders;
pub mod postal_address;
pub mod prior_prices;
pub mod product_search;
pub mod purchase_body;
pub mod queue_tokens;
pub mod redirects;
pub mod settings;
pub mod sku_view;
mod tax_views;
pub mod taxed_billing;
pub mod vat_checks;
pub mod wechat_apps;
