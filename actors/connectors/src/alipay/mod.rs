//! Alipay's open platform in mainland China, for an application with RSA2 public keys.

mod calls;
mod keys;
mod messages;

pub use calls::{ALIPAY_URL, Alipay};
pub use keys::AlipayKeys;
