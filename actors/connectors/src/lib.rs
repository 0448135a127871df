//! Clients of external services: payment providers, `carriers`, and the HTTP client for all servers
//! outside the cluster.
//!
//! This crate stores nothing, reads no clock and never retries. Its callers pass the time, set
//! deadlines and record the reports. Reading order: `provider` (the trait), `callback`, `mock`,
//! then one folder per provider with its `keys`, `messages` and `calls`.

mod accounts;
mod address_scope;
mod alipay;
mod app_client;
mod app_statement;
mod callback;
mod carriers;
mod cause;
mod client;
mod exchange;
mod failure;
mod formats;
mod heartbeat;
mod hmrc;
mod keys;
mod messages;
mod mini_program_code;
mod mock;
mod oidc;
mod outlet;
mod payment_app;
mod paypal;
mod provider;
mod rsa;
mod standard_webhooks;
mod stripe;
mod targets;
mod time_witness;
mod unionpay;
mod vies;
mod wechat;
mod x509;

pub use accounts::{connect, key_faults, key_fields};
pub use address_scope::AddressScope;
pub use alipay::{ALIPAY_URL, AlipayApp, AlipayUser, alipay_expiry_ms};
pub use app_client::{AppClient, read_answer};
pub use app_statement::{AppStatement, AppStatementRequest};
pub use callback::{CallbackRefusal, ProviderNotice, callback_reply};
pub use carriers::{
    AppLabelRequest, AppLabels, AppParcel, AppParcelLine, AppParcelNumber, AppScans, AppWaybill, CARRIER_LABELS_MAX,
    CarrierClient, CarrierNotice, KUAIDI100_URL, SF_URL, TrackedParcel, WaybillRequest, carrier_key_fields,
    connect_carrier, kuaidi100_reply,
};
pub use cause::root_cause;
pub use client::{OutboundClient, http_client};
pub use failure::PaymentFailure;
pub use heartbeat::send_heartbeat;
pub use hmrc::{HMRC_URL, HmrcAccess, HmrcClient};
pub use keys::{KeyFault, KeyField, ProviderKeys};
pub use messages::{
    ALIYUN_SMS_URL, MailAttachment, MessageClient, MessageNetwork, OutgoingMessage, SendFailure, SendReason,
    WECHAT_MESSAGES_URL, WechatAppClient, WechatCodeFailure, WechatJsConfig, WechatUser, sms_number,
};
pub use mock::{MockCallback, MockCharge, MockProvider};
pub use oidc::{OidcClient, OidcDirectory, OidcUser, OidcVisit};
pub use outlet::{OutletError, OutletFault};
pub use payment_app::{AppPayment, AppPaymentState, AppRefund, AppRefundState, PaymentApp};
pub use paypal::PAYPAL_URL;
pub use provider::{
    DayFile, PaymentAnswer, PaymentProvider, PaymentStep, ProviderCall, ProviderError, ProviderPayment, ProviderRefund,
    ProviderTransfer, ProviderUrls,
};
pub use standard_webhooks::WebhookSecret;
pub use stripe::STRIPE_URL;
pub use targets::{TargetClient, TargetRules};
pub use time_witness::witnessed_ms;
pub use unionpay::UNIONPAY_URL;
pub use vies::{RegisterAnswer, VIES_MOCK, VIES_URL, ViesClient};
pub use wechat::WECHAT_URL;
pub use x509::Validity;
