//! `/api-keys`: the keys with which programs use the shop.

use agora_api_base::{
    access::{auth::Principal, identity::KEY_PREFIX},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, JsonBody, written_document},
    request::{
        check::Check,
        inputs::{GivenId, GivenTime, Label, Omittable},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Created,
    },
};
use agora_domain::{
    AccountId,
    command::NAME_CHARS_MAX,
    document::{DocumentRequest, ListKey},
    people::{ApiKey, Permission, Permissions},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::report_scopes::{ReportScopeBody, check_scoped_permissions};

const PATH: &str = "/api/v2/api-keys";
const ONE: &str = "/api/v2/api-keys/{api_key_id}";
/// Permissions that no program can have: a key that was copied could create others.
const PERSONAL: &[Permission] =
    &[Permission::StaffRead, Permission::StaffWrite, Permission::ApiKeysRead, Permission::ApiKeysWrite];
/// Number of the secret's last characters that people see.
const HINT_CHARS: usize = 4;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createApiKey", create).needs(Permission::ApiKeysWrite).about(
            "Creates a key for a program. The response contains its secret, which is never shown again. The secret \
             depends on the Idempotency-Key, so use a new random one.",
        ),
        documents::list::<ApiKey>(PATH, "listApiKeys", |_| Ok(ListKey::ALL))
            .needs(Permission::ApiKeysRead)
            .about("Lists the keys of programs, oldest first."),
        documents::read::<ApiKey>(ONE, "getApiKey")
            .needs(Permission::ApiKeysRead)
            .about("Returns a key, without its secret."),
        documents::delete::<ApiKey>(ONE, "deleteApiKey")
            .needs(Permission::ApiKeysWrite)
            .about("Deletes a key, if `If-Match` names its version. The programs that use it lose access at once."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewApiKey {
    name: Label<NAME_CHARS_MAX>,
    /// Only those that the client has itself.
    #[schemars(length(min = 1))]
    permissions: Vec<Permission>,
    #[serde(default)]
    expires_at: Omittable<GivenTime>,
    #[serde(default)]
    account_id: Omittable<GivenId<AccountId>>,
    #[serde(default)]
    report_scope: Omittable<ReportScopeBody>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ApiKeyWithSecret")]
struct WithSecretView {
    #[serde(flatten)]
    key: DocumentView<ApiKey>,
    /// The bearer key. It is shown only once.
    secret: String,
}

async fn create(call: Call, JsonBody(mut given): JsonBody<NewApiKey>) -> ApiResult<Created<WithSecretView>> {
    given.permissions.sort_unstable();
    given.permissions.dedup();
    let mut check = Check::default();
    let name = check.read("/name", given.name);
    if given.permissions.is_empty() {
        check.wrong("/permissions", "REQUIRED", "must have at least one permission");
    }
    let expires_at = check.value("/expires_at", given.expires_at);
    if expires_at.is_some_and(|at| at.ms() / 1_000 <= call.api.shop.now_s() as i64) {
        check.wrong("/expires_at", "OUT_OF_RANGE", "must be in the future");
    }
    let account_id = match given.account_id.0 {
        Some(account) => call.read_own_account(&mut check, &account.0).await?,
        None => None,
    };
    let report_scope = given.report_scope.0.map(|scope| scope.read(&mut check));
    if report_scope.is_some() {
        check_scoped_permissions(&mut check, &given.permissions);
    }
    let name = check.done(name)?;
    if let Some(personal) = given.permissions.iter().find(|permission| PERSONAL.contains(permission)) {
        let detail = format!("{} is only for people: create staff and keys in the console", personal.as_str());
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let asked = Permissions::of(&given.permissions);
    if let Some(missing) = asked.iter().find(|permission| !call.caller.permissions.has(*permission)) {
        let detail = format!("you do not have the permission {}, so a new key cannot have it", missing.as_str());
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let secret = URL_SAFE_NO_PAD.encode(&call.secret("api key", &name)?[..24]);
    let key = ApiKey {
        name,
        permissions: given.permissions,
        expires_at,
        created_by: match call.principal() {
            Principal::Staff(id) => Some(id.into()),
            _ => None,
        },
        hint: secret[secret.len() - HINT_CHARS..].to_owned(),
        secret_hash: blake3::hash(secret.as_bytes()).to_hex().to_string(),
        account_id,
        report_scope,
    };
    let written = call.write(DocumentRequest::create(&key)).await?;
    let document = written_document(&written)?;
    let location = documents::location::<ApiKey>(&written, PATH)?;
    let secret = format!("{KEY_PREFIX}{}_{secret}", document.id);
    let view = WithSecretView { key: DocumentView::new(document, written.index)?, secret };
    let reply = Created::new(&view).version(document.version).at(location);
    Ok(reply.written(&written))
}
