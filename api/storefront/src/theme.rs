//! The style sheet with the colours of a look.
//!
//! Its address contains the chosen colours, so every node makes it without rows, also for a look that
//! was not saved.

use agora_api_base::{
    kinds::{Colour, LookColours, Palette},
    web::serve_text,
};
use axum::{extract::Request, response::Response};
use http::{HeaderValue, StatusCode, header::CACHE_CONTROL};

const BASE: &str = "/assets/theme/";

pub fn address(colours: &LookColours) -> String {
    let digits = |colour: Option<Colour>| colour.map(|colour| colour.to_string().replace('#', "")).unwrap_or_default();
    let chosen = [colours.accent(), Some(colours.background()), colours.header()].map(digits).join("-");
    let scheme = if colours.light_only { "light" } else { "both" };
    format!("{BASE}{chosen}-{scheme}.css?v={}", &blake3::hash(sheet(colours).as_bytes()).to_hex()[..16])
}

/// Returns `None` for the address of any other file.
pub fn serve(request: &Request) -> Option<Response> {
    let name = request.uri().path().strip_prefix(BASE)?.strip_suffix(".css")?;
    let parts: Vec<&str> = name.split('-').collect();
    let [accent, background, header, scheme] = parts[..] else { return None };
    let [accent, background, header] = [accent, background, header].map(|digits| Some(format!("#{digits}")));
    let colours = LookColours { accent, background, header, light_only: scheme == "light" };
    // During an upgrade, another release may derive other colours.
    let is_this_version = request.uri().path_and_query()?.as_str() == address(&colours);
    let caching = if is_this_version { "public, max-age=31536000, immutable" } else { "no-cache" };
    let mut response = serve_text(request.headers(), StatusCode::OK, "text/css; charset=utf-8", sheet(&colours));
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(caching));
    Some(response)
}

/// Its rules are in no layer, so they override those of the other sheets.
fn sheet(colours: &LookColours) -> String {
    let (day, accent) = (colours.background(), colours.accent());
    // A logo with dark letters keeps the background on which the merchant saw it.
    let mut rules = vec![format!(":root{{--plate:light-dark(transparent,{day})}}")];
    rules.push(rule(":root", day, colours.night(), accent));
    if colours.light_only {
        rules.push(".store{--lamp:1}".to_owned());
    }
    if let Some(header) = colours.header() {
        rules.push(rule(".store-head,.store-foot", header, header, None));
        rules.push(".store-head{--plate:transparent}".to_owned());
    }
    rules.join("\n")
}

fn rule(selector: &str, day: Colour, night: Colour, accent: Option<Colour>) -> String {
    let scheme = match (day == night, day.is_dark()) {
        (false, _) => "light dark",
        (true, false) => "only light",
        (true, true) => "dark",
    };
    let pairs = Palette::new(day, accent).0.into_iter().zip(Palette::new(night, accent).0);
    let tokens = Vec::from_iter(pairs.map(|((name, light), (_, dark))| format!("--{name}:light-dark({light},{dark})")));
    format!("{selector}{{color-scheme:{scheme};{}}}", tokens.join(";"))
}
