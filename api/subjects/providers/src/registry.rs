//! The clients of payment providers and carriers, made from the stored accounts.

use std::{any::Any, collections::BTreeMap, sync::Arc};

use agora_actors::ReadView;
use agora_api_base::{
    config::{ApiConfig, ServiceUrls},
    keyring::{KeyUse, Keyring},
    parts::Part,
    response::problem::{ApiResult, Code, Problem},
    shared::{app_clients::app_client, settings::settings_in},
    state::ApiState,
    vault::KeyVault,
};
use agora_connectors::{CarrierClient, MockProvider, PaymentApp, PaymentProvider};
use agora_domain::{
    Document, Uid,
    document::{DocumentBody, DocumentId},
    external_account::ExternalAccount,
    fulfilment::CarrierService,
    id::PrefixedId,
    order::PaymentMethod,
    payments::{OwnPaymentMethod, ProviderAccount},
};
use parking_lot::Mutex;

use crate::families::ServiceFamily;

/// Maximum number of clients that are kept with their parsed keys and open connections.
const CLIENTS_MAX: usize = 64;

pub struct ProviderRegistry {
    keyring: Keyring,
    pub(super) vault: KeyVault,
    urls: ServiceUrls,
    clients: Mutex<BTreeMap<Uid, CachedClient>>,
}

struct CachedClient {
    account_version: u64,
    /// A [`ServiceFamily::Client`].
    client: Box<dyn Any + Send>,
}

impl Part for ProviderRegistry {
    fn new(config: &ApiConfig) -> Self {
        Self {
            keyring: config.keyring.clone(),
            vault: KeyVault::new(&config.keyring),
            urls: config.services.clone(),
            clients: Mutex::default(),
        }
    }
}

impl ProviderRegistry {
    pub fn mock(&self) -> MockProvider {
        MockProvider::new(self.keyring.keys().in_use().derived(KeyUse::MockProvider))
    }

    /// Returns the client for an account, also a disabled one. The mock has no account.
    ///
    /// # Errors
    /// 404 if the provider has no such account, 502 if its keys cannot be read.
    pub fn get(
        &self,
        view: &ReadView,
        method: PaymentMethod,
        account: Option<Uid>,
    ) -> ApiResult<Arc<dyn PaymentProvider>> {
        let id = match (method, account) {
            (PaymentMethod::Mock, _) => return Ok(Arc::new(self.mock())),
            (_, Some(id)) => DocumentId::from(id),
            (_, None) => return Err(Problem::not_found(ProviderAccount::KIND.name, method.as_str())),
        };
        let (document, account) = find_account::<PaymentMethod>(view, id)?;
        if account.provider != method {
            return Err(Problem::not_found(ProviderAccount::KIND.name, id.to_string()));
        }
        self.client(&document, &account)
    }

    /// Returns the client for the active account at a tracking service, if there is one.
    ///
    /// # Errors
    /// 502 if its keys cannot be read.
    pub fn carrier(&self, view: &ReadView, service: CarrierService) -> ApiResult<Option<Arc<dyn CarrierClient>>> {
        let Some(document) = active_account(view, service)? else { return Ok(None) };
        self.client::<CarrierService>(&document, &document.read()?).map(Some)
    }

    pub(super) fn client<S: ServiceFamily>(
        &self,
        document: &Document,
        account: &ExternalAccount<S>,
    ) -> ApiResult<S::Client> {
        if let Some(cached) = self.clients.lock().get(&document.id)
            && cached.account_version == document.version
            && let Some(client) = cached.client.downcast_ref::<S::Client>()
        {
            return Ok(client.clone());
        }
        let id = DocumentId::<ExternalAccount<S>>::from(document.id);
        let unreadable = || {
            let detail =
                format!("cannot read the keys of {id}: enter its secrets again, or restore the previous keys.peer");
            Problem::new(Code::ProviderUnavailable, detail)
        };
        let mut keys = self.vault.decrypt(&account.encrypted_keys).ok_or_else(unreadable)?;
        keys.0.extend(account.ids.clone());
        let notify_url = callback_url(document.id, account).unwrap_or_default();
        let client = account.provider.connect(&keys, &self.urls, notify_url).ok_or_else(unreadable)?;
        let mut clients = self.clients.lock();
        if clients.len() >= CLIENTS_MAX {
            clients.pop_first();
        }
        clients
            .insert(document.id, CachedClient { account_version: document.version, client: Box::new(client.clone()) });
        Ok(client)
    }
}

/// Returns the client of a built-in provider's account, or of a method's app.
///
/// # Errors
/// 404 if there is none, 502 if its keys cannot be read.
pub fn payment_provider(
    api: &ApiState,
    view: &ReadView,
    method: PaymentMethod,
    account: Option<Uid>,
) -> ApiResult<Arc<dyn PaymentProvider>> {
    if !method.is_app() {
        return api.part::<ProviderRegistry>().get(view, method, account);
    }

    let code = method.as_str();
    let id = view.own_method(method)?.and_then(|own| own.app_id);
    let id = id.ok_or_else(|| Problem::not_found(OwnPaymentMethod::KIND.name, code))?;
    let (_, client) = app_client(api, view, id.uid())?;
    let callback_url =
        settings_in(view, &api.shop)?.public_url.map(|url| format!("{url}/api/v2/callbacks/{code}/{id}"));
    Ok(Arc::new(PaymentApp::new(client, method, callback_url)))
}

/// Whether a method has an active account, or needs none. The mock is not connected in production.
///
/// # Errors
/// Storage errors.
pub fn is_connected(api: &ApiState, view: &ReadView, method: PaymentMethod) -> ApiResult<bool> {
    if method == PaymentMethod::Mock {
        return Ok(!api.config.is_production);
    }
    if method.is_own() {
        return Ok(view.is_own_method_usable(method)?);
    }
    Ok(!method.needs_account() || active_account(view, method)?.is_some())
}

/// Returns the account that takes a service's new payments or parcels.
///
/// # Errors
/// Storage errors.
pub fn active_account<S: ServiceFamily>(view: &ReadView, service: S) -> ApiResult<Option<Document>> {
    view.document_by_code::<ExternalAccount<S>>(service.name()).map_err(Problem::storage)
}

pub(super) fn find_account<S: ServiceFamily>(
    view: &ReadView,
    id: DocumentId<ExternalAccount<S>>,
) -> ApiResult<(Document, ExternalAccount<S>)> {
    let document = view.document(id)?;
    let document = document.ok_or_else(|| Problem::not_found(S::ACCOUNT_KIND.name, id.to_string()))?;
    let account = document.read()?;
    Ok((document, account))
}

pub(super) fn callback_url<S: ServiceFamily>(id: Uid, account: &ExternalAccount<S>) -> Option<String> {
    Some(format!("{}/api/v2/callbacks/{}", account.public_url, account.provider.callback_path(id)?))
}
