//! Deletes an identity provider, unless customers have no other way to sign in.

use agora_actors::Consistency;
use agora_api_base::{
    access::identity::read,
    documents::{DeletedView, write_expected},
    endpoint::{Call, Endpoint},
    kinds::NotificationChannel,
    request::headers::Expected,
    response::{
        problem::{ApiResult, Code, Details, Problem},
        schema::{about, boolean},
        typed::Json,
    },
};
use agora_domain::{
    buyers::{Customer, CustomerIdentity, CustomerStatus},
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    messages::Medium,
    people::Permission,
};
use http::Method;
use serde_json::{Value, json};

use super::ways::WorkingWays;
use crate::oidc::{identity_provider::IdentityProvider, providers::ONE};

/// Number of identities that are checked before other requests of the thread run.
const PAGE_SIZE: usize = 100;
/// Maximum number of pages that one request checks. A provider with more users needs `force`.
const PAGES_MAX: usize = 1_000;
/// Maximum number of customers that a rejection names.
const NAMED_MAX: usize = 10;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::DELETE, ONE, "deleteIdentityProvider", delete)
            .needs(Permission::StaffWrite)
            .about("Deletes an identity provider, unless customers depend on it. Sessions that began there continue.")
            .reads(&["force"])
            .describes(parameter)
            .may_fail_with(&[Code::InUse]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "force").then(|| about(boolean(), "Deletes it even if customers have no other way to sign in."))
}

async fn delete(call: Call, id: DocumentId<IdentityProvider>, expected: Expected) -> ApiResult<Json<DeletedView>> {
    let is_forced = call.query()?.read("force", "true or false", |text| text.parse().ok())? == Some(true);
    if !is_forced {
        check_dispensable(&call, id).await?;
    }

    let request = DocumentRequest::remove::<IdentityProvider>(id.uid());
    let written = write_expected(&call, None, request, Some(&expected)).await?;
    let deleted = DeletedView { id: id.to_string(), deleted: true, log_index: written.index };
    Ok(Json::new(&deleted).written(&written))
}

async fn check_dispensable(call: &Call, id: DocumentId<IdentityProvider>) -> ApiResult<()> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let mut ways = WorkingWays::read(&call.api, &view)?;
    let Some(at) = ways.providers.iter().position(|provider| provider.id.uid() == id.uid()) else { return Ok(()) };
    let users = CustomerIdentity::of_issuer(&ways.providers.remove(at).issuer);
    let sends_mail = view.document_by_code::<NotificationChannel>(Medium::Email.as_str())?.is_some();

    let mut dependent = Vec::new();
    let mut after = None;
    for _ in 0..PAGES_MAX {
        let page = view.documents::<CustomerIdentity>(users, after, PAGE_SIZE)?.items;
        for document in &page {
            let account = document.read::<CustomerIdentity>()?.customer_id;
            let Some(customer) = view.content::<Customer>(account.0)? else { continue };
            let can_use_password = customer.password_hash.is_some() || (sends_mail && customer.email.is_some());
            let has_other_way = can_use_password || ways.accept_any(&view.identities(account)?);
            if customer.status == CustomerStatus::Active && !has_other_way && dependent.len() < NAMED_MAX {
                dependent.push(account.to_string());
            }
        }

        after = page.last().map(|document| document.id);
        if after.is_none() || dependent.len() == NAMED_MAX {
            break;
        }
        tokio::task::yield_now().await;
    }

    if after.is_none() && dependent.is_empty() {
        return Ok(());
    }
    let detail = "customers may have no other way to sign in: let them add one first, or send force=true";
    Err(Problem::new(Code::InUse, detail).with(Details::Coded(json!({"customer_ids": dependent}))))
}
