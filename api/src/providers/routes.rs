//! `/payment-providers`: endpoints, views and schemas.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, Written};
use agora_connectors::ProviderError;
use agora_domain::{
    Command, Document,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    order::PaymentMethod,
    payments::ProviderAccount,
};
use http::Method;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::{
    bodies::{KEY_BYTES_MAX, NewProviderAccount, PUBLIC_URL_CHARS_MAX, ProviderAccountPatch},
    registry::{active_account, callback_url, find_account},
};
use crate::{
    auth::Access,
    body::parse,
    documents::{self, DocumentView, json_text, path_id},
    endpoint::{Call, Endpoint, written_document},
    headers::{self, Reading},
    page,
    problem::{ApiResult, Code, Problem, Success},
    prometheus::MetricsPage,
    reply::Reply,
    schema::{body, boolean, label, object, one_of, or_null, string, text, time},
    state::ApiState,
    time::Time,
};

const PATH: &str = "/api/v2/payment-providers";
const ONE: &str = "/api/v2/payment-providers/{provider_account_id}";
const CHECK: &str = "/api/v2/payment-providers/{provider_account_id}/check";
/// Maximum time for the call that checks the keys.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createProviderAccount", create)
            .about("Adds an account at a payment provider, if its keys belong together. Secrets are never returned.")
            .takes("NewProviderAccount")
            .makes("ProviderAccount"),
        Endpoint::get(PATH, Access::Shop, "listProviderAccounts", list)
            .about("Lists the accounts at payment providers, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("ProviderAccountPage"),
        Endpoint::get(ONE, Access::Shop, "getProviderAccount", read)
            .about("Returns an account at a payment provider.")
            .gives("ProviderAccount"),
        Endpoint::write(Method::PATCH, ONE, "changeProviderAccount", change)
            .about("Changes or disables an account, if `If-Match` names its version. Omitted keys are kept.")
            .versioned()
            .takes("ProviderAccountPatch")
            .gives("ProviderAccount"),
        Endpoint::act(Method::POST, CHECK, "checkProviderAccount", check)
            .requires(Access::Shop)
            .about("Checks that the provider accepts the keys, with a call that moves no money.")
            .gives("ProviderAccountCheck"),
    ]
}

pub fn schemas() -> Value {
    let provider = || one_of(&providers().map(PaymentMethod::as_str).collect::<Vec<_>>());
    let status = || one_of(&["ACTIVE", "DISABLED"]);
    let map = |values: Value| json!({"type": "object", "additionalProperties": values});
    json!({
        "NewProviderAccount": body([
            ("provider", provider()),
            ("name", label(NAME_CHARS_MAX)),
            ("public_url", text(PUBLIC_URL_CHARS_MAX)),
            ("status?", status()),
            ("keys", map(text(KEY_BYTES_MAX))),
        ]),
        "ProviderAccountPatch": body([
            ("name?", label(NAME_CHARS_MAX)),
            ("public_url?", text(PUBLIC_URL_CHARS_MAX)),
            ("status?", status()),
            ("keys?", map(or_null(text(KEY_BYTES_MAX)))),
        ]),
        "ProviderAccount": documents::schema::<ProviderAccount>(object([
            ("provider", provider()),
            ("name", string()),
            ("status", status()),
            ("public_url", string()),
            ("ids", map(string())),
            ("callback_url", string()),
            ("secret_fields", json!({"type": "array", "items": string()})),
            ("keys_status", one_of(&["OK", "EXPIRED", "UNREADABLE"])),
            ("keys_expire_at", or_null(time())),
        ])),
        "ProviderAccountPage": page::schema("ProviderAccount"),
        "ProviderAccountCheck": object([("accepted", boolean())]),
    })
}

fn providers() -> impl Iterator<Item = PaymentMethod> {
    PaymentMethod::ALL.into_iter().filter(|method| method.needs_account())
}

#[derive(Serialize)]
struct ProviderAccountView {
    #[serde(flatten)]
    account: DocumentView<ProviderAccount>,
    callback_url: String,
    /// Names of the secrets that are stored.
    secret_fields: Vec<String>,
    keys_status: KeysStatus,
    keys_expire_at: Option<Time>,
}

#[derive(PartialEq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
enum KeysStatus {
    Ok,
    Expired,
    Unreadable,
}

fn show(api: &ApiState, document: &Document) -> ApiResult<ProviderAccountView> {
    let account: ProviderAccount = document.read().map_err(Problem::storage)?;
    let expiry = api.providers.client(document, &account).ok().map(|client| client.keys_expire_ms());
    Ok(ProviderAccountView {
        callback_url: callback_url(document.id.into(), &account),
        secret_fields: api.providers.vault.decrypt(&account.encrypted_keys).unwrap_or_default().0.into_keys().collect(),
        keys_status: match expiry {
            None => KeysStatus::Unreadable,
            Some(Some(at_ms)) if at_ms <= api.shop.wall_ms() => KeysStatus::Expired,
            Some(_) => KeysStatus::Ok,
        },
        keys_expire_at: expiry.flatten().map(Time),
        account: DocumentView::with(account, document, document.index),
    })
}

fn show_written(call: &Call, written: &Written, success: Success) -> ApiResult<Reply> {
    let document = written_document(written)?;
    let reply = Reply::json(success, &show(&call.api, document)?);
    Ok(reply.version(document.version).written(written.index, written.replayed))
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let account = parse::<NewProviderAccount>(&call.body().await?)?.check(&call.api)?;
    let operation = DocumentOperation::Create(json_text(&account));
    let request = DocumentRequest { kind: ProviderAccount::KIND.number, id: None, if_version: None, operation };
    let written = call.write(Command::Document(request)).await.map_err(explain_second_account)?;
    let id = DocumentId::<ProviderAccount>::from(written_document(&written)?.id);
    Ok(show_written(&call, &written, Success::Created)?.at(format!("{PATH}/{id}")))
}

async fn list(call: Call) -> ApiResult<Reply> {
    documents::page::<ProviderAccount, _>(&call, ListKey::ALL, |_, document| show(&call.api, document).map(Some)).await
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let (document, _) = find_account(&view, path_id(&call)?)?;
    let reply = Reply::json(Success::Ok, &show(&call.api, &document)?);
    Ok(reply.version(document.version).read(view.index(), view.staleness()))
}

/// Keys are checked as a whole, so the patch is merged here and written for the version it was merged
/// into.
async fn change(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id(&call)?, headers::if_match(&call.headers)?);
    let patch = parse::<ProviderAccountPatch>(&call.body().await?)?;
    let (document, account) =
        find_account(&call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?, id)?;
    let command = |version, operation| {
        Command::Document(DocumentRequest {
            kind: document.kind,
            id: Some(document.id),
            if_version: Some(version),
            operation,
        })
    };
    // The fingerprint is that of the patch, because a retry may find another content. It is stored, so
    // it covers only a keyed hash of the secrets.
    let patch_hash = json_text(&call.secret("provider account", &json_text(&patch))?);
    let key = call.key(&command(expected.fingerprint(), DocumentOperation::Patch(patch_hash)))?;
    let put = DocumentOperation::Put(json_text(&patch.apply(&call.api, account)?));
    let written = call.write_under(key, command(expected.choose(document.version), put)).await;
    show_written(&call, &written.map_err(explain_second_account)?, Success::Ok)
}

fn explain_second_account(mut problem: Box<Problem>) -> Box<Problem> {
    if problem.code == Code::DuplicateExternalId {
        problem.detail = "this provider already has an active account: change its keys, or disable it first".into();
    }
    problem
}

async fn check(call: Call) -> ApiResult<Reply> {
    let (document, account) = find_account(&call.view(Reading::One).await?, path_id(&call)?)?;
    let client = call.api.providers.client(&document, &account)?;
    match timeout(CHECK_TIMEOUT, client.check_keys(call.api.shop.wall_ms())).await {
        Ok(Ok(())) => Ok(Reply::json(Success::Ok, &json!({"accepted": true}))),
        Ok(Err(error @ ProviderError::Unavailable(_))) => {
            Err(Problem::new(Code::ProviderUnavailable, error.to_string()))
        }
        Ok(Err(error)) => Err(Problem::new(Code::ProviderError, error.to_string())),
        Err(_) => Err(Problem::new(Code::ProviderUnavailable, format!("no response within {CHECK_TIMEOUT:?}"))),
    }
}

/// Writes the state of the keys of the active accounts.
pub fn write_metrics(api: &ApiState, view: &ReadView, page: &mut MetricsPage) {
    const USABLE: &str = "agora_provider_keys_usable";
    const EXPIRY: &str = "agora_provider_keys_expiry_timestamp_seconds";
    let labelled = |method: PaymentMethod| {
        Some((format!("provider=\"{}\"", method.as_str()), show(api, &active_account(view, method).ok()??).ok()?))
    };
    let accounts: Vec<_> = providers().filter_map(labelled).collect();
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
}
