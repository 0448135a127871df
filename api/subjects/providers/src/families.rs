//! The differences between accounts at payment providers and accounts at carriers.

use std::{borrow::Cow, marker::PhantomData, sync::Arc};

use agora_api_base::{components::require, config::ServiceUrls};
use agora_connectors::{
    CarrierClient, KeyFault, KeyField, PaymentProvider, ProviderCall, ProviderKeys, ProviderUrls, carrier_key_fields,
    connect, connect_carrier, key_faults, key_fields,
};
use agora_domain::{
    Uid, document::DocumentId, external_account::ExternalService, fulfilment::CarrierService, order::PaymentMethod,
    payments::ProviderAccount,
};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The services that a check may leave untested, because only a real payment or parcel uses them.
pub const UNPROVEN: [&str; 4] = ["CALLBACKS", "PRODUCTS", "PAYOUTS", "WAYBILLS"];

/// Declares a `T` under the name and with the fields that it has in the family `S`.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
pub struct InFamily<S, T> {
    pub content: T,
    #[serde(skip)]
    family: PhantomData<S>,
}

impl<S, T> InFamily<S, T> {
    pub fn new(content: T) -> Self {
        Self { content, family: PhantomData }
    }
}

impl<S: ServiceFamily, T: JsonSchema> JsonSchema for InFamily<S, T> {
    fn schema_name() -> Cow<'static, str> {
        T::schema_name().replace(PaymentMethod::NOUN, S::NOUN).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = T::json_schema(generator);
        S::adapt_schema(&mut schema);
        schema
    }
}

pub trait ServiceFamily: ExternalService {
    type Client: Clone + Send + Sync + 'static;

    /// The word for the family in the names of schemas.
    const NOUN: &str;

    /// Adapts a schema that both families share.
    fn adapt_schema(schema: &mut Schema);

    fn key_fields(self) -> &'static [KeyField];

    fn key_faults(self, keys: &ProviderKeys, now_ms: i64) -> Vec<KeyFault>;

    /// Returns the path below `/callbacks`, if the service sends any.
    fn callback_path(self, account: Uid) -> Option<String>;

    fn connect(self, keys: &ProviderKeys, urls: &ServiceUrls, notify_url: String) -> Option<Self::Client>;

    fn check_keys(client: &Self::Client, now_ms: i64) -> ProviderCall<'_, ()>;

    /// Returns those of [`UNPROVEN`] that can fail although the keys are accepted.
    fn unproven(self) -> &'static [&'static str];

    fn keys_expire_ms(_client: &Self::Client) -> Option<i64> {
        None
    }
}

impl ServiceFamily for PaymentMethod {
    type Client = Arc<dyn PaymentProvider>;

    const NOUN: &str = "Provider";

    fn adapt_schema(schema: &mut Schema) {
        if schema.pointer("/properties/callback_url").is_some() {
            require(schema, "callback_url");
        }
    }

    fn key_fields(self) -> &'static [KeyField] {
        key_fields(self)
    }

    fn key_faults(self, keys: &ProviderKeys, now_ms: i64) -> Vec<KeyFault> {
        key_faults(self, keys, now_ms)
    }

    fn callback_path(self, account: Uid) -> Option<String> {
        Some(format!("{}/{}", self.as_str(), DocumentId::<ProviderAccount>::from(account)))
    }

    fn connect(self, keys: &ProviderKeys, urls: &ServiceUrls, notify_url: String) -> Option<Self::Client> {
        let base_url = match self {
            Self::Wechat => &urls.wechat,
            Self::Alipay => &urls.alipay,
            Self::Stripe => &urls.stripe,
            Self::Paypal => &urls.paypal,
            Self::Unionpay => &urls.unionpay,
            _ => return None,
        };
        connect(self, keys, ProviderUrls { base_url: base_url.clone(), notify_url, client: urls.client.clone() }).ok()
    }

    fn check_keys(client: &Self::Client, now_ms: i64) -> ProviderCall<'_, ()> {
        client.check_keys(now_ms)
    }

    fn unproven(self) -> &'static [&'static str] {
        match self {
            Self::Wechat => &["CALLBACKS", "PRODUCTS", "PAYOUTS"],
            Self::Alipay | Self::Unionpay => &["CALLBACKS", "PRODUCTS"],
            _ => &["CALLBACKS"],
        }
    }

    fn keys_expire_ms(client: &Self::Client) -> Option<i64> {
        client.keys_expire_ms()
    }
}

impl ServiceFamily for CarrierService {
    type Client = Arc<dyn CarrierClient>;

    const NOUN: &str = "Carrier";

    /// Requests keep the field `options`, so that a client which validates them can still send `{}`.
    fn adapt_schema(schema: &mut Schema) {
        if let Some(options) = schema.pointer_mut("/properties/options") {
            let description = "Deprecated: carriers have no options. It is accepted if it sets none.";
            *options = json!({"type": "object", "additionalProperties": true, "description": description});
        }
    }

    fn key_fields(self) -> &'static [KeyField] {
        carrier_key_fields(self)
    }

    fn key_faults(self, keys: &ProviderKeys, _now_ms: i64) -> Vec<KeyFault> {
        connect_carrier(self, keys, ProviderUrls::default()).err().unwrap_or_default()
    }

    fn callback_path(self, _account: Uid) -> Option<String> {
        (self == Self::Kuaidi100).then(|| format!("carriers/{}", self.as_str()))
    }

    fn connect(self, keys: &ProviderKeys, urls: &ServiceUrls, notify_url: String) -> Option<Self::Client> {
        let base_url = match self {
            Self::Sf => &urls.sf,
            Self::Kuaidi100 | Self::Jd | Self::Cainiao => &urls.kuaidi100,
            Self::App => return None,
        };
        connect_carrier(
            self,
            keys,
            ProviderUrls { base_url: base_url.clone(), notify_url, client: urls.client.clone() },
        )
        .ok()
    }

    fn check_keys(client: &Self::Client, now_ms: i64) -> ProviderCall<'_, ()> {
        client.check_keys(now_ms)
    }

    fn unproven(self) -> &'static [&'static str] {
        match self {
            Self::Sf | Self::Jd | Self::Cainiao => &["WAYBILLS"],
            Self::Kuaidi100 => &["CALLBACKS"],
            Self::App => &[],
        }
    }
}
