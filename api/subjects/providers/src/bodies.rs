//! Request bodies for provider accounts, and the checks of their keys. No error quotes a value.

use std::collections::BTreeMap;

use agora_api_base::{
    request::{
        check::{Check, PUBLIC_URL_CHARS_MAX, check_public_url},
        fields::object_or_empty,
        inputs::{FreeText, Label, Omittable},
    },
    response::{problem::ApiResult, warnings::NameWarning},
    state::ApiState,
};
use agora_connectors::ProviderKeys;
use agora_domain::{
    ErrorText,
    command::NAME_CHARS_MAX,
    document::AUDIT_LEVEL,
    external_account::{ExternalAccount, ProviderStatus},
    form,
    order::PaymentMethod,
    payments::AccountOptions,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    families::ServiceFamily,
    options::{AccountOptionsPatch, check_account_options, check_wechat_options},
    registry::ProviderRegistry,
};

/// Maximum length of a field of the keys, in bytes. It is enough for several certificates.
const KEY_BYTES_MAX: usize = 12 * 1_024;

/// New values by the name of their field. `null` and empty text remove a field. The types are
/// checked by hand, because the parser's errors would quote secrets.
type KeyChanges = Value;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(bound = "S: ServiceFamily")]
pub struct NewProviderAccount<S> {
    #[schemars(with = "String", extend("enum" = Vec::from_iter(S::with_accounts())))]
    provider: S,
    name: Label<NAME_CHARS_MAX>,
    #[schemars(length(max = PUBLIC_URL_CHARS_MAX))]
    public_url: String,
    #[serde(default)]
    #[schemars(transform = form::optional)]
    status: ProviderStatus,
    /// The credentials from the service. Their names depend on `provider`, and an error lists them.
    #[schemars(with = "BTreeMap<String, FreeText<KEY_BYTES_MAX>>")]
    keys: KeyChanges,
    #[serde(default, deserialize_with = "object_or_empty::<_, AccountOptions, _>")]
    #[schemars(transform = form::optional)]
    options: AccountOptions,
}

#[derive(Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ProviderAccountPatch {
    #[schemars(with = "Label<NAME_CHARS_MAX>")]
    name: Omittable<String>,
    #[schemars(length(max = PUBLIC_URL_CHARS_MAX))]
    public_url: Omittable<String>,
    status: Omittable<ProviderStatus>,
    /// The credentials that change. Null removes an optional one.
    #[schemars(with = "BTreeMap<String, Option<FreeText<KEY_BYTES_MAX>>>")]
    keys: Omittable<KeyChanges>,
    #[serde(
        deserialize_with = "object_or_empty::<_, AccountOptionsPatch, _>",
        skip_serializing_if = "Option::is_none"
    )]
    #[schemars(with = "AccountOptionsPatch")]
    options: Option<AccountOptionsPatch>,
}

impl<S: ServiceFamily> NewProviderAccount<S> {
    pub fn check(self, api: &ApiState) -> ApiResult<ExternalAccount<S>> {
        let mut check = Check::default();
        let mut account = ExternalAccount {
            provider: self.provider,
            name: check.value("/name", self.name),
            status: self.status,
            public_url: check_public_url(&mut check, &self.public_url),
            ids: BTreeMap::new(),
            encrypted_keys: String::new(),
            options: self.options,
        };
        check_account_options(&mut check, self.provider.name(), &account.options);
        if S::with_accounts().any(|provider| provider == self.provider) {
            change_keys(&mut check, api, &mut account, self.keys);
        } else {
            let message = "needs no account: enable it in payment_methods of /config/checkout";
            check.wrong("/provider", "INVALID", message);
        }
        check_wechat_options(
            &mut check,
            account.provider.name(),
            &account.options,
            account.ids.get("app_id").map(String::as_str),
        );
        Ok(check.done(Some(account))?)
    }
}

impl ProviderAccountPatch {
    /// Returns a warning for each stored option that the patch omits: in release 0.8, that removed it.
    pub fn warnings(&self, stored: &AccountOptions) -> Vec<NameWarning> {
        let Some(options) = &self.options else { return Vec::new() };
        options.omitted(stored).into_iter().map(|name| NameWarning::option_kept(name.to_owned())).collect()
    }

    pub fn apply<S: ServiceFamily>(
        self,
        api: &ApiState,
        mut account: ExternalAccount<S>,
    ) -> ApiResult<ExternalAccount<S>> {
        let mut check = Check::default();
        if self == Self::default() {
            check.wrong("", "REQUIRED", "must have at least one field");
        }
        account.name = self.name.0.map_or(account.name, |text| check.value("/name", Label::<NAME_CHARS_MAX>(text)));
        account.public_url = self.public_url.0.map_or(account.public_url, |text| check_public_url(&mut check, &text));
        account.status = self.status.0.unwrap_or(account.status);
        account.options = self.options.unwrap_or_default().apply(account.options);
        check_account_options(&mut check, account.provider.name(), &account.options);
        if let Some(changes) = self.keys.0 {
            change_keys(&mut check, api, &mut account, changes);
        }
        check_wechat_options(
            &mut check,
            account.provider.name(),
            &account.options,
            account.ids.get("app_id").map(String::as_str),
        );
        Ok(check.done(Some(account))?)
    }
}

/// Merges changes into the keys of an account, and checks that all of them belong together. Stored
/// secrets that cannot be decrypted count as missing.
fn change_keys<S: ServiceFamily>(
    check: &mut Check,
    api: &ApiState,
    account: &mut ExternalAccount<S>,
    changes: KeyChanges,
) {
    let Value::Object(changes) = changes else {
        return check.wrong("/keys", "WRONG_TYPE", "must be an object");
    };
    let (vault, fields) = (&api.part::<ProviderRegistry>().vault, account.provider.key_fields());
    let mut keys = vault.decrypt(&account.encrypted_keys).unwrap_or_default();
    keys.0.extend(account.ids.clone());
    for (field, given) in changes {
        let value = given.as_str().unwrap_or_default().trim();
        if !fields.iter().any(|known| known.name == field) {
            let names = fields.iter().map(|known| known.name).collect::<Vec<_>>().join(", ");
            let message = ErrorText::new("may only have the fields {names}").with("names", names);
            check.wrong("/keys", "UNKNOWN_FIELD", message);
        } else if !given.is_string() && !given.is_null() {
            check.wrong(format_args!("/keys/{field}"), "WRONG_TYPE", "must be text in quotes");
        } else if value.len() > KEY_BYTES_MAX {
            let message = ErrorText::new("must have at most {max} bytes").with("max", KEY_BYTES_MAX);
            check.wrong(format_args!("/keys/{field}"), "TOO_LONG", message);
        } else if account.ids.get(&field).is_some_and(|stored| is_other_merchant(&field, stored, value)) {
            let message = "belongs to another account: disable this one and add a new one";
            check.wrong(format_args!("/keys/{field}"), "INVALID", message);
        } else if value.is_empty() {
            keys.0.remove(&field);
        } else {
            keys.0.insert(field, value.to_owned());
        }
    }
    for fault in account.provider.key_faults(&keys, api.shop.wall_ms()) {
        let code = if keys.0.contains_key(&fault.field) { "INVALID" } else { "REQUIRED" };
        check.wrong(format_args!("/keys/{}", fault.field), code, fault.message);
    }
    // Nodes of release 0.7 download no platform certificates.
    if account.provider.name() == PaymentMethod::Wechat.as_str()
        && !["public_key", "platform_certificates"].iter().any(|field| keys.0.contains_key(*field))
        && api.shop.cluster().journal().feature_level() < AUDIT_LEVEL
    {
        let message = "is required unless there are platform_certificates";
        check.wrong("/keys/public_key", "REQUIRED", message);
    }
    let is_public = |name: &str| fields.iter().any(|field| field.name == name && !field.is_secret);
    let (ids, secrets) = keys.0.into_iter().partition(|(name, _)| is_public(name));
    account.ids = ids;
    account.encrypted_keys = vault.encrypt(&ProviderKeys(secrets));
}

/// Whether the provider would no longer find the account's payments after a change.
fn is_other_merchant(field: &str, stored: &str, new: &str) -> bool {
    match field {
        "app_id" | "client_id" | "merchant_id" | "seller_id" => stored != new,
        "publishable_key" => stored.starts_with("pk_live_") != new.starts_with("pk_live_"),
        _ => false,
    }
}
