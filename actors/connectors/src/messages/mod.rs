//! Clients of the services that deliver messages to people. Start with `client`.

mod alipay;
mod aliyun;
mod client;
mod message;
mod network;
mod order_shipping;
mod robots;
mod sms_gateway;
mod smtp;
mod smtp_oauth;
mod smtp_refusals;
mod wechat;
mod wechat_app;

pub use aliyun::ALIYUN_SMS_URL;
pub use client::MessageClient;
pub use message::{MailAttachment, OutgoingMessage, SendFailure, SendReason, sms_number};
pub use network::MessageNetwork;
pub use wechat::WECHAT_MESSAGES_URL;
pub use wechat_app::{WechatAppClient, WechatCodeFailure, WechatJsConfig, WechatUser};
