//! The page of a shop that is not open, and the two ways past it: the password and a preview link.

use std::{net::IpAddr, time::Duration};

use agora_api_base::{
    access::shop_pass::{self, PASS_COOKIE_START},
    request::{body, query::Query},
    response::{problem::ApiResult, reply::header_value},
    state::ApiState,
    web,
};
use agora_domain::shop::{OpeningMode, OpeningSettings, WebLink};
use axum::{body::Body, response::Response};
use http::{
    HeaderValue, StatusCode,
    header::{CACHE_CONTROL, SET_COOKIE},
};
use maud::{Html, html};

use crate::{
    layout::{PageHead, ShopFrame},
    rows::StoreRows,
    visit::Visit,
};

/// Time for which a visitor need not enter the password again, in seconds.
const PASSWORD_PASS_S: u64 = 30 * 24 * 60 * 60;
/// Maximum size of the form with the password, in bytes.
const FORM_BYTES_MAX: usize = 4_096;

pub const CLOSED_ROBOTS: &str = "User-agent: *\nDisallow: /\n";

/// The result of a request's attempt to get a pass.
pub enum Knock {
    NotTried,
    WrongPassword,
    /// A redirect that sets the cookie.
    Admitted(Box<Response>),
}

/// Checks the password in a `form`, or else the token of a preview link.
///
/// # Errors
/// 429 after too many wrong passwords, also for the right one.
pub async fn knock(api: &ApiState, visit: &Visit, form: Option<Body>, network: Option<IpAddr>) -> ApiResult<Knock> {
    let token = visit.preview_token();
    if form.is_none() && token.is_none() {
        return Ok(Knock::NotTried);
    }
    // Waits for a node that lags, whose password may be an old one.
    drop(StoreRows::recent_view(api).await?);
    let rules = api.shop.rules()?;
    let opening = &rules.opening;
    let Some(form) = form.filter(|_| opening.mode == OpeningMode::Password) else {
        let valid = token.and_then(|pass| Some((shop_pass::remaining_s(api, opening, &pass)?, pass)));
        let query = visit.given_language().map(|code| format!("lang={code}")).unwrap_or_default();
        let plain = WebLink::local(visit.path(), &query);
        return Ok(valid.map_or(Knock::NotTried, |(age_s, pass)| admitted(visit, &plain, &pass, age_s)));
    };
    let timeout = Duration::from_millis(api.config.body_timeout_ms);
    let bytes = body::receive(form, None, FORM_BYTES_MAX, timeout, &api.bodies).await?;
    let fields = Query::of_probe(std::str::from_utf8(&bytes).ok(), &["password"]);
    let is_right = shop_pass::is_password(api, opening, fields.get("password").unwrap_or_default().trim());
    api.limits.count_shop_passwords(network, u64::from(!is_right))?;
    if !is_right {
        return Ok(Knock::WrongPassword);
    }
    let pass = shop_pass::issue(api, opening, api.shop.now_s() + PASSWORD_PASS_S);
    Ok(admitted(visit, &visit.requested(), &pass, PASSWORD_PASS_S))
}

fn admitted(visit: &Visit, next: &WebLink, pass: &str, age_s: u64) -> Knock {
    Knock::Admitted(Box::new(redirect_with_cookie(
        visit,
        &next.encoded(),
        &format!("{PASS_COOKIE_START}{pass}"),
        age_s,
    )))
}

pub fn redirect_with_cookie(visit: &Visit, next: &str, cookie: &str, age_s: u64) -> Response {
    let cookie = visit.cookie(cookie, age_s);
    let mut response = uncached(web::redirect(StatusCode::SEE_OTHER, next));
    response.headers_mut().extend(header_value(&cookie).map(|cookie| (SET_COOKIE, cookie)));
    response
}

/// Keeps caches from showing a page to visitors on the other side of the gate.
pub fn uncached(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("private, no-store"));
    response
}

/// Returns the frame without what leads to the catalogue. Logo, colours, contact and legal links stay.
pub fn frame(rows: &StoreRows) -> ApiResult<ShopFrame> {
    let mut shop = ShopFrame::read(rows)?;
    shop.takes_orders = false;
    shop.categories.clear();
    shop.own.header_menu.clear();
    shop.own.footer_menu.clear();
    shop.own.announcement = None;
    shop.own.price_note = None;
    Ok(shop)
}

pub fn page(visit: &Visit, opening: &OpeningSettings, is_wrong: bool) -> (PageHead, Html) {
    let title = visit.say("Opening soon");
    let main = html! {
        div.empty.gate {
            h1 { (title) }
            @for line in opening.message.lines().filter(|line| !line.trim().is_empty()) { p dir="auto" { (line) } }
            @if opening.mode == OpeningMode::Password {
                form.stack method="post" {
                    @if is_wrong {
                        p #wrong.banner data-tone="bad" role="alert" {
                            (visit.say("This password is wrong. Please try again."))
                        }
                    }
                    div.field {
                        label for="password" { (visit.say("Password")) }
                        input #password.input type="password" name="password" required autocomplete="off"
                            aria-describedby=[is_wrong.then_some("wrong")];
                    }
                    button.btn data-kind="main" { (visit.say("Enter the shop")) }
                }
            }
        }
    };
    let description = if opening.message.trim().is_empty() { title } else { opening.message.as_str() };
    (PageHead { title: Some(title.to_owned()), is_listed: false, ..PageHead::new("/", description) }, main)
}
