//! The public status page. It waits for no other node, and does without the merchant's look if the rows
//! cannot be read.

use std::net::IpAddr;

use agora_api_base::{
    kinds::Redirect, long_work::WorkTurn, response::problem::ApiResult, shared::redirects::redirect_target,
    state::ApiState,
};
use agora_api_objectives::{
    services::ShopService,
    status::{PublicStatus, ServiceDay, ServiceState, ServiceStatus},
};
use maud::{Html, html};

use crate::{
    gate,
    layout::{self, PageHead, ShopFrame},
    own_words,
    rows::StoreRows,
    terms::time_text,
    visit::Visit,
};

/// The page has this address too, unless the merchant uses it.
pub const SHORT_PATH: &str = "/status";

/// Whether the merchant has a redirect from the requested address.
pub fn is_taken(api: &ApiState, visit: &Visit) -> bool {
    visit.path() == SHORT_PATH
        && api.shop.read_local().is_ok_and(|rows| {
            matches!(Redirect::follow(&visit.requested(), &|from: &str| redirect_target(&rows, from)), Ok(Some(_)))
        })
}

pub async fn page(api: &ApiState, visit: &Visit, network: Option<IpAddr>) -> String {
    let shop = frame(api, visit, network).await.unwrap_or_else(|| ShopFrame::plain(api));
    let shop = ShopFrame { disruption: None, ..shop };
    let status = PublicStatus::read(api, shop.time_zone.as_deref());
    let title = visit.say("Shop status");
    let summary = match status.status {
        ServiceState::Operational => visit.say("Everything is working."),
        ServiceState::Degraded => visit.say("Some services are disrupted."),
        ServiceState::Maintenance => visit.say("Maintenance is in progress."),
        ServiceState::Outage => visit.say("There is an outage. Please try again later."),
    };
    let time = |ms: i64| time_text(visit, &shop, ms);
    let now_ms = api.shop.wall_ms();
    let maintenance = |heading: &str, is_over: bool| {
        let windows: Vec<_> = status.maintenance.iter().filter(|window| window.is_over(now_ms) == is_over).collect();
        html! {
            @if !windows.is_empty() { h2 { (heading) } }
            @for window in &windows {
                p {
                    b dir="auto" { (window.reason_in(visit.language.tag())) }
                    small { (time(window.starts_at.ms())) " – " (time(window.ends_at.ms())) }
                }
            }
        }
    };
    let main = html! {
        div.status-page {
            h1 { (title) }
            p.banner data-tone=(state_words(visit, status.status).1) { (summary) }
            @if !status.updates.is_empty() { h2 { (visit.say("Updates from the shop")) } }
            @for published in &status.updates {
                @let (heading, text) = published.update.words_in(visit.language.tag());
                article {
                    h3 dir="auto" { (heading) }
                    small { (time(published.published_at.0)) }
                    @if !text.is_empty() { p dir="auto" { (text) } }
                }
            }
            (maintenance(visit.say("Planned maintenance"), false))
            h2 { (visit.say("The last 30 days")) }
            @for service in &status.services { (service_row(visit, service)) }
            @if !status.outages.is_empty() { h2 { (visit.say("Outages")) } }
            @for outage in &status.outages {
                @let names = Vec::from_iter(outage.services.iter().map(|one| service_name(visit, *one)));
                p {
                    b { (names.join(" · ")) }
                    small {
                        (time(outage.started_at.0)) " – "
                        @if let Some(end) = outage.ended_at { (time(end.0)) } @else { (visit.say("ongoing")) }
                    }
                }
            }
            (maintenance(visit.say("Completed maintenance"), true))
            small { (visit.fill("As of {time}", &[("time", &time(status.updated_at.0))])) }
        }
        // Hides the search: a closed shop has this page too.
        span #closed hidden {}
    };
    let head = PageHead {
        title: Some(title.to_owned()),
        is_listed: false,
        style_sheet: Some("status.css"),
        ..PageHead::new(layout::STATUS_PATH, summary)
    };
    layout::page(visit, &shop, &head, &main)
}

async fn frame(api: &ApiState, visit: &Visit, network: Option<IpAddr>) -> Option<ShopFrame> {
    let turn = WorkTurn::wait(api, network).await.ok()?;
    let (shared, view, language) = (api.clone(), api.shop.read_local().ok()?, visit.language);
    let read = turn.run(move || {
        let rows = StoreRows::new(&shared, view, None)?.in_language(language)?;
        ApiResult::Ok((gate::frame(&rows)?, rows))
    });
    let (shop, rows) = read.await.ok()?.ok()?;
    own_words::load(api, visit, Some(&rows)).ok()?;
    Some(shop)
}

fn service_row(visit: &Visit, service: &ServiceStatus) -> Html {
    let (state, tone) = state_words(visit, service.status);
    // Rounded down, so that only a service without an outage has 100 %.
    let percent =
        |share: f64| format!("{:.2}", (share * 1e4).floor() / 1e2).replace('.', &visit.formats.decimal.to_string());
    html! {
        section {
            h3 { (service_name(visit, service.name)) }
            span.badge data-tone=(tone) { (state) }
            div aria-hidden="true" { @for day in &service.days { (day_bar(visit, day)) } }
            @if let Some(share) = service.availability {
                small { (visit.fill("{percent}% available", &[("percent", &percent(share))])) }
            }
        }
    }
}

fn day_bar(visit: &Visit, day: &ServiceDay) -> Html {
    let (state, tone) = day.status.map_or(("–", "none"), |state| state_words(visit, state));
    html! { i data-tone=(tone) title={ (day.date) ": " (state) } {} }
}

/// Returns the name of a state and its colour.
fn state_words(visit: &Visit, state: ServiceState) -> (&str, &'static str) {
    match state {
        ServiceState::Operational => (visit.say("Working"), "good"),
        ServiceState::Degraded => (visit.say("Disrupted"), "warn"),
        ServiceState::Maintenance => (visit.say("In maintenance"), "info"),
        ServiceState::Outage => (visit.say("Outage"), "bad"),
    }
}

fn service_name(visit: &Visit, service: ShopService) -> &str {
    match service {
        ShopService::Shop => visit.say("Whole shop"),
        ShopService::Products => visit.say("Product pages"),
        ShopService::Search => visit.say("Product search"),
        ShopService::Orders => visit.say("Cart and orders"),
        ShopService::Payments => visit.say("Payments"),
        ShopService::Customers => visit.say("Customer accounts"),
    }
}
