//! Alipay's open platform in mainland China, for an application with RSA2 keys or certificates.

mod app;
mod calls;
mod certificates;
mod keys;
mod messages;

pub use app::{AlipayApp, AlipayUser};
pub use calls::{ALIPAY_URL, Alipay};
pub use certificates::alipay_expiry_ms;
pub use keys::AlipayKeys;
pub use messages::is_user_id;
