//! The page between a front end and UnionPay. Browsers must post a form there, and post one back, but
//! front ends get an ordinary link and an ordinary return.
//!
//! A cookie remembers the `return_url`, which a paid attempt no longer has.

use agora_actors::Consistency;
use agora_api_base::{
    endpoint::Call,
    response::{problem::ApiResult, reply::Reply},
};
use agora_api_providers::callback_steps::callback_body;
use agora_domain::{
    Uid,
    order::PaymentMethod,
    payments::{PayerAction, Payment},
};
use http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, COOKIE, REFERRER_POLICY};
use maud::{DOCTYPE, Html, html};
use reqwest::Url;

const SCRIPT: &str = "document.forms[0].submit()";
/// Allows only [`SCRIPT`]. It has no `form-action`, because UnionPay redirects to further hosts.
const POLICY: &str = "default-src 'none'; base-uri 'none'; frame-ancestors 'none'; \
                      script-src 'sha256-ePniVEkSivX/c7XWBGafqh8tSpiRrKiqYeqbG7N1TOE='";
/// Time for which a browser remembers the way back, in seconds.
const COOKIE_AGE_S: u32 = 2 * 3_600;

pub async fn open(call: Call) -> ApiResult<Reply> {
    let Ok(id) = call.param("pay_no").parse::<Uid>() else { return Ok(forward("/")) };
    let given = call.query()?.read_given("form", "as in the link", |text| Some(blake3::hash(text.as_bytes())))?;
    let Some(given) = given else { return Ok(way_back(&call, id)) };

    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let Some(payment) = view.content::<Payment>(id)? else { return Ok(way_back(&call, id)) };
    // The signature in the form proves that the browser has the link. Hashes are compared in constant time.
    let form = form_of(&payment).filter(|form| blake3::hash(form.as_bytes()) == given);
    let Some((target, fields)) = form.as_ref().and_then(|form| form.split_once('?')) else {
        return Ok(way_back(&call, id));
    };

    let return_url = payment.return_url.as_deref().unwrap_or("/");
    if call.api.shop.now_ms() >= payment.action_expires_ms(id.time_ms()) {
        return Ok(forward(return_url));
    }

    let encoded: String = form_urlencoded::byte_serialize(return_url.as_bytes()).collect();
    let reply = page(&html! {
        form method="post" action=(target) {
            @for (name, value) in form_urlencoded::parse(fields.as_bytes()) {
                input type="hidden" name=(name) value=(value);
            }
            noscript { button { "银联 UnionPay" } }
        }
        script { (SCRIPT) }
    });

    // The link's scheme is known also behind a proxy that sets no `X-Forwarded-Proto`.
    let is_https = matches!(&payment.action, Some(PayerAction::Redirect { url }) if url.starts_with("https:"));
    let secure = if is_https { "; Secure" } else { "" };
    Ok(reply.cookie(format!("{id}={encoded}; Max-Age={COOKIE_AGE_S}; HttpOnly; SameSite=Lax{secure}")))
}

/// A form from another site comes without cookies, so the browser must request the page again.
pub async fn receive(mut call: Call) -> ApiResult<Reply> {
    callback_body(&mut call).await?;
    let Ok(id) = call.param("pay_no").parse::<Uid>() else { return Ok(forward("/")) };
    Ok(forward(&format!("{id}?")))
}

/// Returns the address of UnionPay with the fields as its query, while the attempt is open.
fn form_of(payment: &Payment) -> Option<String> {
    let (PaymentMethod::Unionpay, Some(PayerAction::Redirect { url })) = (payment.provider, &payment.action) else {
        return None;
    };
    Url::parse(url).ok()?.query_pairs().next().map(|(_, form)| form.into_owned())
}

fn way_back(call: &Call, id: Uid) -> Reply {
    let own = id.to_string();
    let headers = call.headers.get_all(COOKIE).iter().filter_map(|header| header.to_str().ok());
    let mut cookies =
        headers.flat_map(|all| all.split(';')).flat_map(|one| form_urlencoded::parse(one.trim().as_bytes()));

    let found = cookies.find(|(name, url)| *name == own && url.starts_with("http"));
    forward(&found.map_or("/".into(), |(_, url)| url))
}

/// Unlike a redirect, this continues as a visit from the shop, so the browser sends the buyer's session.
fn forward(url: &str) -> Reply {
    page(&html! { meta http-equiv="refresh" content={ "0;url=" (url) }; a href=(url) { "返回商户 Back to the shop" } })
}

fn page(content: &Html) -> Reply {
    let page = html! { (DOCTYPE) title { "银联 UnionPay" } (content) };
    Reply::text(page.into_string(), "text/html; charset=utf-8")
        .with_header(CONTENT_SECURITY_POLICY, POLICY)
        .with_header(REFERRER_POLICY, "origin")
        .with_header(CACHE_CONTROL, "no-store")
}
