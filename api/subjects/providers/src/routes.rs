//! `/payment-providers` and `/carrier-accounts`: endpoints and views.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, json_text, path_id},
    endpoint::{Call, Endpoint, JsonBody, written_document},
    prometheus::MetricsPage,
    request::headers::{Expected, Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem},
        schema::one_of,
        time::Time,
        typed::{Created, Json, TypedReply},
        warnings::NameWarning,
    },
    shared::wechat_apps::sign_in_settings,
    state::ApiState,
};
use agora_connectors::{ProviderError, alipay_expiry_ms};
use agora_domain::{
    Document,
    document::{AUDIT_LEVEL, DocumentId, DocumentRequest, ListKey},
    external_account::{ExternalAccount, ExternalService},
    fulfilment::CarrierService,
    order::PaymentMethod,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::timeout;

use crate::{
    bodies::{NewProviderAccount, ProviderAccountPatch},
    families::{InFamily, ServiceFamily, UNPROVEN},
    registry::{ProviderRegistry, active_account, callback_url, find_account},
};

/// The names of one family's endpoints.
struct AccountRoutes {
    /// Of all accounts, of one, and of its check.
    paths: [&'static str; 3],
    operations: [&'static str; 5],
    read_permission: Permission,
}

const PAYMENTS: AccountRoutes = AccountRoutes {
    paths: [
        "/api/v2/payment-providers",
        "/api/v2/payment-providers/{provider_account_id}",
        "/api/v2/payment-providers/{provider_account_id}/check",
    ],
    operations: [
        "createProviderAccount",
        "listProviderAccounts",
        "getProviderAccount",
        "changeProviderAccount",
        "checkProviderAccount",
    ],
    read_permission: Permission::PaymentsRead,
};
const CARRIERS: AccountRoutes = AccountRoutes {
    paths: [
        "/api/v2/carrier-accounts",
        "/api/v2/carrier-accounts/{carrier_account_id}",
        "/api/v2/carrier-accounts/{carrier_account_id}/check",
    ],
    operations: [
        "createCarrierAccount",
        "listCarrierAccounts",
        "getCarrierAccount",
        "changeCarrierAccount",
        "checkCarrierAccount",
    ],
    read_permission: Permission::SettingsRead,
};
/// Maximum time for the call that checks the keys.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);

pub fn endpoints() -> Vec<Endpoint> {
    [endpoints_of::<PaymentMethod>(&PAYMENTS), endpoints_of::<CarrierService>(&CARRIERS)].concat()
}

fn endpoints_of<S: ServiceFamily>(routes: &AccountRoutes) -> Vec<Endpoint> {
    let [all, one, its_check] = routes.paths;
    let [creating, listing, reading, changing, checking] = routes.operations;
    vec![
        Endpoint::write(Method::POST, all, creating, create::<S>)
            .needs(Permission::ProvidersWrite)
            .about("Adds an account at a provider, if its keys belong together. Secrets are never returned."),
        Endpoint::get(all, Access::Shop, listing, list::<S>)
            .needs(routes.read_permission)
            .about("Lists the accounts at providers, oldest first.")
            .reads(&["limit", "cursor"]),
        Endpoint::get(one, Access::Shop, reading, read::<S>)
            .needs(routes.read_permission)
            .about("Returns an account at a provider."),
        Endpoint::write(Method::PATCH, one, changing, change::<S>)
            .needs(Permission::ProvidersWrite)
            .about("Changes or disables an account, if `If-Match` names its version. Omitted keys are kept."),
        Endpoint::act(Method::POST, its_check, checking, check::<S>)
            .needs(Permission::ProvidersWrite)
            .requires(Access::Shop)
            .about("Checks that the provider accepts the keys, with a call that moves no money.")
            .may_fail_with(&[Code::ProviderError]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ProviderAccountCheck {
    /// Always true: keys that the service rejects get an error.
    accepted: bool,
    /// The services that only a real payment or parcel can test: callbacks to the shop, the
    /// contract's payment products, payouts to agents, or waybills.
    #[schemars(extend("items" = one_of(&UNPROVEN)))]
    unproven: &'static [&'static str],
}

type DeclaredAccount<S> = InFamily<S, ProviderAccountView<S>>;

#[derive(Serialize, JsonSchema)]
#[serde(bound = "")]
#[schemars(rename = "ProviderAccount")]
struct ProviderAccountView<S: ServiceFamily> {
    #[serde(flatten)]
    account: DocumentView<ExternalAccount<S>>,
    /// Where the service sends its callbacks.
    callback_url: Option<String>,
    /// The names of the secrets that are stored. Their values are never returned.
    secret_fields: Vec<String>,
    /// `UNREADABLE` if the secret of the nodes no longer decrypts them.
    keys_status: KeysStatus,
    /// When the keys stop working; null if they have no end.
    keys_expire_at: Option<Time>,
    /// Only after a patch: the options that it has omitted, and that keep their values.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<NameWarning>,
}

#[derive(PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
enum KeysStatus {
    Ok,
    Expired,
    Unreadable,
}

fn show<S: ServiceFamily>(api: &ApiState, document: &Document) -> ApiResult<ProviderAccountView<S>> {
    let account: ExternalAccount<S> = document.read()?;
    let expiry =
        api.part::<ProviderRegistry>().client(document, &account).ok().map(|client| S::keys_expire_ms(&client));
    Ok(ProviderAccountView {
        callback_url: callback_url(document.id, &account),
        secret_fields: api
            .part::<ProviderRegistry>()
            .vault
            .decrypt(&account.encrypted_keys)
            .unwrap_or_default()
            .0
            .into_keys()
            .collect(),
        keys_status: match expiry {
            None => KeysStatus::Unreadable,
            Some(Some(at_ms)) if at_ms <= api.shop.wall_ms() => KeysStatus::Expired,
            Some(_) => KeysStatus::Ok,
        },
        keys_expire_at: expiry.flatten().map(Time),
        warnings: Vec::new(),
        account: DocumentView::with(account, document, document.index),
    })
}

fn show_written<S: ServiceFamily, const STATUS: u16>(
    call: &Call,
    written: &Written,
    warnings: Vec<NameWarning>,
) -> ApiResult<TypedReply<DeclaredAccount<S>, STATUS>> {
    let document = written_document(written)?;
    let reply = TypedReply::new(&InFamily::new(ProviderAccountView { warnings, ..show(&call.api, document)? }));
    Ok(reply.version(document.version).written(written))
}

async fn create<S: ServiceFamily>(
    call: Call,
    JsonBody(given): JsonBody<InFamily<S, NewProviderAccount<S>>>,
) -> ApiResult<Created<DeclaredAccount<S>>> {
    let account = given.content.check(&call.api)?;
    check_level(&call, &account)?;
    let written = call.write(DocumentRequest::create(&account)).await.map_err(explain_second_account)?;
    Ok(show_written(&call, &written, Vec::new())?
        .at(documents::location::<ExternalAccount<S>>(&written, call.route())?))
}

async fn list<S: ServiceFamily>(call: Call) -> ApiResult<Json<PageView<DeclaredAccount<S>>>> {
    documents::page_of::<ExternalAccount<S>, _>(&call, ListKey::ALL, |_, document| {
        Ok(Some(InFamily::new(show(&call.api, document)?)))
    })
    .await
}

async fn read<S: ServiceFamily>(call: Call) -> ApiResult<Json<DeclaredAccount<S>>> {
    let view = call.view(Reading::One).await?;
    let (document, _) = find_account::<S>(&view, path_id(&call)?)?;
    let reply = Json::new(&InFamily::new(show(&call.api, &document)?));
    Ok(reply.version(document.version).read(&view))
}

/// Keys are checked as a whole, so the patch is merged here and written for the version it was merged
/// into.
async fn change<S: ServiceFamily>(
    call: Call,
    id: DocumentId<ExternalAccount<S>>,
    expected: Expected,
    JsonBody(given): JsonBody<InFamily<PaymentMethod, ProviderAccountPatch>>,
) -> ApiResult<Json<DeclaredAccount<S>>> {
    let patch = given.content;
    let (document, account) =
        find_account::<S>(&call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?, id)?;
    // The fingerprint is that of the patch, because a retry may find another content. It is stored, so
    // it covers only a keyed hash of the secrets.
    let patch_hash = call.secret("provider account", &json_text(&patch))?;
    let hashed = DocumentRequest::patch::<ExternalAccount<S>>(document.id, &patch_hash);
    let key = call.key(&hashed.if_version(expected.fingerprint()).into())?;
    let warnings = patch.warnings(&account.options);
    let account = patch.apply(&call.api, account)?;
    check_level(&call, &account)?;
    let put = DocumentRequest::put(document.id, &account).if_version(expected.choose(document.version));
    show_written(&call, &call.write_under(key, put).await.map_err(explain_second_account)?, warnings)
}

/// Nodes of release 0.7 cannot use an account with a key that they do not know.
fn check_level<S>(call: &Call, account: &ExternalAccount<S>) -> ApiResult<()> {
    if account.ids.contains_key("label_template") { call.require_level(AUDIT_LEVEL) } else { Ok(()) }
}

fn explain_second_account(mut problem: Box<Problem>) -> Box<Problem> {
    if problem.code == Code::DuplicateExternalId {
        problem.detail = "this provider already has an active account: change its keys, or disable it first".into();
    }
    problem
}

async fn check<S: ServiceFamily>(call: Call) -> ApiResult<Json<ProviderAccountCheck>> {
    let (document, account) = find_account::<S>(&call.view(Reading::One).await?, path_id(&call)?)?;
    let client = call.api.part::<ProviderRegistry>().client(&document, &account)?;
    match timeout(CHECK_TIMEOUT, S::check_keys(&client, call.api.shop.wall_ms())).await {
        Ok(Ok(())) => Ok(Json::new(&ProviderAccountCheck { accepted: true, unproven: account.provider.unproven() })),
        Ok(Err(error @ ProviderError::Unavailable(_))) => {
            Err(Problem::new(Code::ProviderUnavailable, error.to_string()))
        }
        Ok(Err(error)) => Err(Problem::new(Code::ProviderError, error.to_string())),
        Err(_) => Err(Problem::new(Code::ProviderUnavailable, format!("no response within {CHECK_TIMEOUT:?}"))),
    }
}

/// Returns the reasons why active payment accounts cannot collect real money.
///
/// # Errors
/// Storage errors.
pub fn account_faults(api: &ApiState, view: &ReadView) -> ApiResult<Vec<String>> {
    let mut faults = Vec::new();
    for method in PaymentMethod::with_accounts() {
        let Some(document) = active_account(view, method)? else { continue };
        let account: ExternalAccount<PaymentMethod> = document.read()?;
        let status = show::<PaymentMethod>(api, &document)?.keys_status;
        for (is_so, fault) in [
            (status == KeysStatus::Unreadable, "has keys that cannot be read: enter them again"),
            (status == KeysStatus::Expired, "has an expired certificate: enter a new one"),
            (account.has_test_keys(), "has test keys: enter the live ones"),
            (!account.public_url.starts_with("https://"), "gets callbacks without https://: change its public_url"),
        ] {
            faults.extend(is_so.then(|| format!("the account at {} {fault}", method.as_str())));
        }
    }
    Ok(faults)
}

/// Writes the state of the keys of the active accounts.
pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    const USABLE: &str = "agora_provider_keys_usable";
    const EXPIRY: &str = "agora_provider_keys_expiry_timestamp_seconds";
    let Ok(view) = api.shop.read_local() else { return };
    let labelled = |method: PaymentMethod| {
        Some((
            format!("provider=\"{}\"", method.as_str()),
            show::<PaymentMethod>(api, &active_account(&view, method).ok()??).ok()?,
        ))
    };
    let accounts: Vec<_> = PaymentMethod::with_accounts().filter_map(labelled).collect();
    page.head(USABLE, "gauge", "1 while the keys of a provider's active account are readable and have not expired.");
    for (labels, account) in &accounts {
        page.sample(USABLE, labels, u8::from(account.keys_status == KeysStatus::Ok));
    }
    page.head(EXPIRY, "gauge", "Time at which the keys of a provider's active account expire, since the Unix epoch.");
    for (labels, account) in &accounts {
        if let Some(Time(at_ms)) = account.keys_expire_at {
            page.sample(EXPIRY, labels, at_ms / 1_000);
        }
    }

    if let Some(app) = sign_in_settings(&view).ok().and_then(|settings| settings.alipay_app)
        && let Some(at_ms) = alipay_expiry_ms([Some(app.alipay_public_key.as_str()), app.app_certificate.as_deref()])
    {
        page.sample(EXPIRY, "provider=\"alipay_mini_program\"", at_ms / 1_000);
    }
}
