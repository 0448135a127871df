//! The documents from which prices are calculated, and the checks that they must pass to be stored.

pub mod checkout_rule;
pub mod coupon;
pub mod coupon_batch;
pub mod faults;
pub mod flash_sale;
pub mod place;
pub mod postcode;
pub mod postcode_rates;
pub mod promotion;
mod promotion_check;
pub mod rate_apps;
pub mod scope;
pub mod shipping;
pub mod status;
pub mod tax;
pub mod tax_policy;
pub mod trade;
