//! The router, and the steps that every request goes through.
//!
//! The steps are: trace id, bearer key, limit of requests, query parameters, idempotency key, then the handler; its
//! result loses the coupon codes that the client may not read, and is converted to an HTTP response.
//! Middleware would spread the same steps over more places.

use std::{
    collections::BTreeMap,
    pin::pin,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_actors::{Consistency, network_of, noting_writes};
use agora_domain::people::{Credential, Requester};
use agora_language::Language;
use axum::{
    Router,
    body::Body,
    extract::{FromRequestParts, RawPathParams, Request},
    response::Response,
    routing::{MethodFilter, MethodRouter},
};
use http::{HeaderMap, Method, header::AUTHORIZATION};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{Call, Endpoint, disk_guard, maintenance, replay};
use crate::{
    access::{
        auth::{Access, Caller, Principal, key_hash},
        code_masks::mask_result,
        identity::{admit, identify},
        limits::Allowance,
        misuse::WatchedClient,
        report_scope::scope_of,
        revocation,
    },
    access_log::AccessEntry,
    hosts,
    http_metrics::RouteMetrics,
    request::{headers, language::request_language},
    response::{
        problem::{ApiResult, Code, Details, FieldError, Problem, WasApplied},
        reply::{Marks, Reply, refuse, respond},
        text::Trace,
        warnings,
    },
    state::ApiState,
};

/// What the router keeps of an endpoint. One `Arc` holds both parts, because every request clones it.
struct MeasuredEndpoint {
    endpoint: Arc<Endpoint>,
    metrics: Arc<RouteMetrics>,
}

/// Builds a router from the table. Its fallback must lead programs to [`unknown_path`].
pub fn router(endpoints: &[Endpoint], api: &ApiState) -> Router {
    let mut paths: BTreeMap<&'static str, (MethodRouter, Vec<String>)> = BTreeMap::new();
    let mut patches = BTreeMap::new();
    for endpoint in endpoints {
        let metrics = api.metrics.route(endpoint.method.as_str(), endpoint.path);
        let shared = Arc::new(MeasuredEndpoint { endpoint: Arc::new(endpoint.clone()), metrics });
        if endpoint.method == Method::PATCH {
            patches.insert(endpoint.path, Arc::clone(&shared));
        }
        let api = api.clone();
        let handler = move |request: Request| answer(api.clone(), Arc::clone(&shared), request);
        let filter = MethodFilter::try_from(endpoint.method.clone()).unwrap_or(MethodFilter::GET);
        let (router, methods) = paths.entry(endpoint.path).or_default();
        *router = std::mem::take(router).on(filter, handler);
        methods.push(endpoint.method.to_string());
    }
    let mut router = Router::new();
    for (path, (methods, names)) in paths {
        let allow = names.join(", ");
        let fallback_api = api.clone();
        let patch = patches.remove(path);
        let other_method = move |mut request: Request| async move {
            if let Some(patch) = patch.filter(|_| stands_for_patch(&request)) {
                *request.method_mut() = Method::PATCH;
                return answer(fallback_api, patch, request).await;
            }

            let mut problem = Problem::new(Code::MethodNotAllowed, format!("this path only supports {allow}"));
            problem.allow = Some(allow);
            nowhere(fallback_api, request, problem).await
        };
        router = router.route(path, methods.fallback(other_method));
    }
    router
}

/// Mini programs cannot send `PATCH`. No path has both that method and `POST`.
fn stands_for_patch(request: &Request) -> bool {
    let named = request.headers().get("x-http-method-override");
    request.method() == Method::POST && named.is_some_and(|method| method == "PATCH")
}

/// Responds to a program's request for a path that does not exist.
pub async fn unknown_path(api: ApiState, request: Request) -> Response {
    nowhere(api, request, Problem::new(Code::NotFound, "the path does not exist: see /api/v2/openapi.json")).await
}

/// Responds to a request that matches no endpoint. It also needs a valid key, so that clients without
/// one cannot find out which paths exist.
async fn nowhere(api: ApiState, request: Request, problem: Box<Problem>) -> Response {
    let cross_origin = match hosts::cross_origin(&api, request.headers(), false) {
        Some(cross_origin) if request.method() == Method::OPTIONS => return cross_origin.preflight(),
        other => other,
    };

    let started = Instant::now();
    let mut entry = AccessEntry::begin(&api, "unmatched", &request);
    let (parts, _) = request.into_parts();
    let trace = entry.trace;
    let caller = identify(&api, &parts.headers).await;
    let problem = match count(&api, "", &caller, &parts).and(caller) {
        Ok(_) => problem,
        Err(refused) => refused,
    };
    entry.code = Some(problem.code);
    let mut response = finish(&api, Err(problem), parts.uri.path(), trace, &request_language(&api, &parts.headers));
    if let Some(cross_origin) = cross_origin {
        cross_origin.write(response.headers_mut());
    }
    entry.end(response.status());
    api.metrics.unmatched.observe(response.status(), started.elapsed());
    response
}

async fn answer(api: ApiState, measured: Arc<MeasuredEndpoint>, request: Request) -> Response {
    let MeasuredEndpoint { endpoint, metrics } = &*measured;
    let started = Instant::now();
    let mut entry = AccessEntry::begin(&api, endpoint.path, &request);
    let (parts, body) = request.into_parts();
    let trace = entry.trace;
    let language = request_language(&api, &parts.headers);
    let uri = parts.uri.clone();
    let is_packed = endpoint.is_packed && crate::web::accepts_gzip(&parts.headers);
    let is_public = matches!(endpoint.access, Access::Visitor | Access::Public) && endpoint.method == Method::GET;
    let cross_origin = hosts::cross_origin(&api, &parts.headers, is_public);
    let admitted = admitted(&api, endpoint, &parts).await;
    let allowance = admitted.as_ref().ok().and_then(|(_, allowance)| *allowance);
    let result = match admitted {
        Ok((caller, _)) => {
            let running = pin!(run(&api, endpoint, caller, parts, body, (trace, &language, started)));
            match entry.span.around(pin!(noting_writes(running))).await {
                // A write may only prepare the request, or record a failed attempt. So a rejection stays definite.
                (Err(problem), true) if problem.code.status().is_server_error() => Err(problem.after_write()),
                (result, _) => result,
            }
        }
        Err(problem) => Err(problem),
    };
    let result = if is_packed { Box::pin(crate::web::pack(result)).await } else { result };
    entry.code = result.as_ref().err().map(|problem| problem.code);
    let is_early = result.as_ref().is_err_and(|problem| is_too_early(problem));
    let mut response = finish(&api, result, uri.path(), trace, &language);
    if let Some(cross_origin) = cross_origin {
        cross_origin.write(response.headers_mut());
    }
    if let Some(allowance) = allowance {
        allowance.write(response.headers_mut());
    }
    entry.end(response.status());
    if is_early {
        metrics.observe_time(response.status(), started.elapsed());
    } else {
        metrics.observe(response.status(), started.elapsed());
    }
    response
}

/// Whether a 503 is for a feature or a `Min-Index` that does not exist yet. Any client can cause these
/// in a healthy shop, so they do not count for the objectives.
fn is_too_early(problem: &Problem) -> bool {
    matches!(
        (problem.code, problem.details.as_deref()),
        (Code::Upgrading, _) | (Code::StaleRead, Some(Details::Progress { applied_index: Some(_), .. }))
    )
}

/// Returns who sends a request, and what this client may still send.
async fn admitted(
    api: &ApiState,
    endpoint: &Endpoint,
    parts: &http::request::Parts,
) -> ApiResult<(Caller, Option<Allowance>)> {
    let caller = admit(api, endpoint.access, endpoint.rules, &parts.headers).await;
    if endpoint.access == Access::Open {
        return Ok((caller?, None));
    }
    let allowance = count(api, endpoint.operation, &caller, parts)?;
    if let Err(problem) = &caller {
        Box::pin(count_denial(api, endpoint, &parts.headers, problem.code)).await;
    }
    Ok((caller?, allowance))
}

/// The tokens of buyers expire all the time, so an unknown key counts only where buyers have no access.
async fn count_denial(api: &ApiState, endpoint: &Endpoint, headers: &HeaderMap, code: Code) {
    let is_internal = matches!(endpoint.access, Access::Shop | Access::Admin) && endpoint.rules.open_to.is_none();
    let principal = match code {
        Code::Forbidden => identify(api, headers).await.ok().map(|caller| caller.principal),
        Code::Unauthenticated if is_internal && headers.contains_key(AUTHORIZATION) => Some(Principal::Anyone),
        _ => None,
    };

    if let Some(principal) = principal {
        WatchedClient::new(api, principal).count_denial();
    }
}

/// Counts a request. Wrong keys are counted, too, so that nobody can try many of them.
///
/// # Errors
/// 429 if the client has sent too many requests.
fn count(
    api: &ApiState,
    operation: &'static str,
    caller: &ApiResult<Caller>,
    parts: &http::request::Parts,
) -> ApiResult<Option<Allowance>> {
    let principal = caller.as_ref().map_or(Principal::Anyone, |caller| caller.principal);
    api.limits.count_request(operation, principal, &parts.headers, &parts.extensions)
}

async fn run(
    api: &ApiState,
    endpoint: &Arc<Endpoint>,
    caller: Caller,
    mut parts: http::request::Parts,
    body: Body,
    (trace, language, started): (u128, &Arc<Language>, Instant),
) -> ApiResult<Reply> {
    let uri_bytes = parts.uri.path().len() + parts.uri.query().map_or(0, str::len);
    if uri_bytes > api.config.uri_bytes_max {
        let detail = format!("path and query have {uri_bytes} bytes, at most {} are allowed", api.config.uri_bytes_max);
        return Err(Problem::new(Code::UriTooLong, detail));
    }
    if api.config.backups.is_copy && !is_open_in_copy(endpoint) {
        return Err(Problem::new(
            Code::Forbidden,
            "this is a copy from a backup, which is only read: use the live shop",
        ));
    }
    let is_dry_run = endpoint.parse_query(&parts.uri)?.get("dry_run") == Some("true");
    let client = api.limits.client_address(&parts.headers, &parts.extensions);
    let address = client.filter(|_| caller.is_buyer());
    let network = address.map(network_of);
    if endpoint.method != Method::GET && matches!(endpoint.access, Access::Shop | Access::Customer) {
        api.limits.count_write(caller.principal, network)?;
    }
    if endpoint.is_keyed && !is_dry_run {
        let key = headers::idempotency_key(&parts.headers)?;
        let hash = || key_hash(caller.principal, endpoint.method.as_str(), endpoint.path, key);
        if continues_purchase(endpoint) {
            api.shop.admit_purchase_step(hash)?;
        } else {
            api.shop.admit(hash)?;
        }
        // A file takes space before its write is submitted.
        if endpoint.takes_file && (api.shop.cluster().is_disk_guarded() || api.shop.cluster().is_disk_full()) {
            replay::admit(api, vec![hash()], disk_guard::disk_full(api)).await?;
        }
        if endpoint.takes_file && maintenance::applies(api, endpoint, &caller) {
            maintenance::admit_replay(api, vec![hash()]).await?;
        }
    }
    let params = if endpoint.path.contains('{') { path_params(&mut parts).await? } else { Vec::new() };
    let call = Call {
        api: api.clone(),
        caller,
        address,
        network,
        trace,
        language: Arc::clone(language),
        started,
        deadline: started + Duration::from_millis(api.config.request_timeout_ms),
        headers: parts.headers,
        extensions: parts.extensions,
        uri: parts.uri,
        requester: Requester { actor: caller.principal.actor(), address: client, credential: caller.credential },
        report_scope: scope_of(api, caller)?.map(Box::new),
        endpoint: Arc::clone(endpoint),
        params,
        body: Mutex::new(body),
        received: None,
        has_written: Arc::default(),
        annotation: None,
        batch_annotations: Vec::new(),
    };
    let deadline = call.deadline;
    let requester = call.requester;
    let has_written = Arc::clone(&call.has_written);

    let mut result = if endpoint.is_keyed && !is_dry_run && api.config.keyring.is_changing(|| api.shop.now_ms()) {
        Box::pin(super::key_change::handle(call)).await
    } else if caller.credential == Credential::Permanent || endpoint.is_keyed && !is_dry_run {
        (endpoint.handler)(call).await
    } else {
        Box::pin(handle_revocable(api, endpoint, call)).await
    };
    // A handler can fail after its write, such as when it reads its response on a node that is catching up.
    if let Err(problem) = &mut result
        && has_written.load(Ordering::Relaxed)
    {
        problem.applied = WasApplied::Unknown;
    }
    // The endpoints of the cluster have no codes, and must work while the rows cannot be read.
    if caller.may_be_staff && endpoint.access != Access::Admin {
        result = Box::pin(mask_result(api, caller, requester, result)).await;
    }
    let reply = result?;
    match endpoint.response_name().filter(|schema| endpoint.is_keyed && warnings::can_have(schema)) {
        Some(schema) => Box::pin(warnings::add(api, schema, reply, deadline)).await,
        None => Ok(reply),
    }
}

/// Under overload, new carts are rejected before these writes.
fn continues_purchase(endpoint: &Endpoint) -> bool {
    endpoint.path.starts_with("/api/v2/carts/")
        || matches!(endpoint.operation, "createPayment" | "createPaymentByAlias")
}

fn is_open_in_copy(endpoint: &Endpoint) -> bool {
    endpoint.method == Method::GET || endpoint.path.starts_with("/api/v2/auth/") || endpoint.path.ends_with("/graphql")
}

/// Handles a request whose credential can be revoked, and which the leader may never see.
async fn handle_revocable(api: &ApiState, endpoint: &Endpoint, call: Call) -> ApiResult<Reply> {
    let (credential, consistency) = (call.caller.credential, revocation::consistency_for(&call.headers));
    if endpoint.access == Access::Admin {
        // The status and the metrics of a node are needed most while it is cut off.
        if endpoint.method != Method::GET {
            revocation::confirm(api, credential, Consistency::Linearizable).await?;
        }
        return (endpoint.handler)(call).await;
    }
    let result = (endpoint.handler)(call).await;
    let consistency = match &result {
        Ok(reply) if reply.is_written() => return result,
        Ok(reply) if reply.is_fresh() => Consistency::Local,
        Ok(_) => consistency,
        Err(_) if endpoint.method == Method::GET => Consistency::Local,
        Err(_) => return result,
    };
    revocation::confirm(api, credential, consistency).await?;
    result
}

async fn path_params(parts: &mut http::request::Parts) -> ApiResult<Vec<(String, String)>> {
    let params = RawPathParams::from_request_parts(parts, &()).await.map_err(|_| {
        Problem::invalid(FieldError::parameter("path", "INVALID", "the path is not UTF-8 after percent decoding"))
    })?;
    Ok(params.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

fn finish(api: &ApiState, result: ApiResult<Reply>, path: &str, trace: u128, language: &Language) -> Response {
    let marks = Marks { trace, node: api.node, leader: api.leader() };
    match result {
        Ok(reply) => respond(reply, &marks),
        Err(problem) => {
            api.metrics.count_error(problem.code);
            // Without a quorum, thousands of requests fail per second. Only internal errors are
            // logged as errors.
            if problem.code == Code::Internal {
                tracing::error!(trace_id = %Trace(trace), path, detail = %problem.detail, "request failed");
            } else {
                let code = problem.code.as_str();
                tracing::debug!(trace_id = %Trace(trace), code, path, detail = %problem.detail, "request refused");
            }
            refuse(&problem, path, language, &marks)
        }
    }
}
