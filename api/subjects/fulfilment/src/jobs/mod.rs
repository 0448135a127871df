//! Work of the leader: the calls to carriers and tracking services, and the reports to WeChat.

pub mod carrier_calls;
mod label_apps;
pub mod shipping_reports;
