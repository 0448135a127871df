//! The files of the console: headers, caching, and that all files that the pages load are served.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use axum::body::Body;
use http::{Method, Request};
use http_body_util::BodyExt;
use tower::ServiceExt;

use super::{Bench, Got, get};

pub async fn load(bench: &Bench, method: Method, path: &str, headers: &[(&str, &str)]) -> Got {
    let mut request = Request::builder().method(method).uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let response = bench.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    let (parts, body) = response.into_parts();
    Got { status: parts.status.as_u16(), headers: parts.headers, body: body.collect().await.unwrap().to_bytes() }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_console_is_served_without_a_key_and_with_a_strict_policy() {
    let bench = Bench::start().await;
    let page = load(&bench, Method::GET, "/console/", &[]).await;
    assert_eq!((page.status, page.header("content-type")), (200, Some("text/html; charset=utf-8")));
    assert_eq!(page.header("content-encoding"), None, "a client that does not ask for gzip gets plain text");
    assert!(page.body.starts_with(b"<!doctype html>"));
    let policy = page.header("content-security-policy").unwrap();
    assert!(policy.starts_with("default-src 'none'; script-src 'self';") && !policy.contains("unsafe"), "{policy}");
    assert_eq!(page.header("x-content-type-options"), Some("nosniff"));
    assert_eq!(page.header("referrer-policy"), Some("same-origin"));
    assert_eq!(page.header("cache-control"), Some("no-cache"));

    let packed = load(&bench, Method::GET, "/console/", &[("accept-encoding", "br, gzip;q=0.8")]).await;
    assert_eq!((packed.status, packed.header("content-encoding")), (200, Some("gzip")));
    assert!(packed.body.starts_with(&[0x1f, 0x8b]) && packed.body.len() < page.body.len());
    let refused = load(&bench, Method::GET, "/console/", &[("accept-encoding", "gzip;q=0")]).await;
    assert_eq!(refused.header("content-encoding"), None);

    let tag = page.header("etag").unwrap();
    for known in [tag, "*", &format!("\"other\", {tag}"), tag.trim_start_matches("W/")] {
        let again = load(&bench, Method::GET, "/console/", &[("if-none-match", known)]).await;
        assert_eq!((again.status, again.body.len(), again.header("etag")), (304, 0, Some(tag)), "{known}");
    }
    assert_eq!(load(&bench, Method::GET, "/console/", &[("if-none-match", "\"other\"")]).await.status, 200);

    let script = load(&bench, Method::GET, "/console/app.js", &[]).await;
    let headers = ["x-content-type-options", "content-security-policy"].map(|name| script.header(name));
    assert_eq!(headers, [Some("nosniff"), None], "a script is no page");
    let code = std::str::from_utf8(&script.body).unwrap();
    assert!(code.starts_with("import ") && !code.contains("\n//"), "comments are for developers");
    let icon = load(&bench, Method::GET, "/console/style/mark.svg", &[]).await;
    assert!(icon.header("content-security-policy").is_some(), "a picture in SVG can be opened as a page");

    let moved = load(&bench, Method::GET, "/console", &[]).await;
    assert_eq!((moved.status, moved.header("location")), (308, Some("console/")));
    assert_eq!(load(&bench, Method::POST, "/console/", &[]).await.status, 405);
    for path in ["/console/nothing.js", "/console/package.json", "/console/../Cargo.toml", "/console/lib"] {
        let missing = load(&bench, Method::GET, path, &[]).await;
        assert_eq!(
            (missing.status, missing.header("content-type")),
            (404, Some("text/plain; charset=utf-8")),
            "{path}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_file_that_the_console_loads_is_served() {
    let bench = Bench::start().await;
    let mut found = BTreeMap::from([("index.html".to_owned(), "the address".to_owned())]);
    let mut next = VecDeque::from(["index.html".to_owned()]);
    while let Some(path) = next.pop_front() {
        let file = load(&bench, Method::GET, &format!("/console/{path}"), &[]).await;
        assert_eq!(file.status, 200, "{path}, which {} loads", found[&path]);
        let Ok(text) = std::str::from_utf8(&file.body) else { continue };
        for target in targets(text) {
            let target = resolve(&path, target);
            if !found.contains_key(&target) {
                found.insert(target.clone(), path.clone());
                next.push_back(target);
            }
        }
    }
    let extensions: BTreeSet<&str> = found.keys().filter_map(|path| Some(path.rsplit_once('.')?.1)).collect();
    assert!(extensions.is_superset(&["css", "html", "js", "svg", "woff2"].into()), "{extensions:?}");
    assert!(found.len() > 30, "only {} files", found.len());
}

/// Paths that a file loads: links and scripts of a page, static and dynamic imports of a module, and
/// files of a style sheet.
fn targets(text: &str) -> Vec<&str> {
    let begins =
        ["href=\"", "src=\"", "from '", "from \"", "from\"", "import '", "import('", "url(\"", "url('", "url("];
    let after = begins.iter().flat_map(|begin| text.split(begin).skip(1));
    let paths = after.filter_map(|rest| rest.split(['"', '\'', ')', '\n']).next());
    let extensions = [".js", ".css", ".svg", ".woff2"];
    paths.filter(|path| !path.contains([' ', '$', ':']) && extensions.iter().any(|end| path.ends_with(end))).collect()
}

/// Resolves a relative path against the file that contains it.
fn resolve(from: &str, path: &str) -> String {
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    for part in path.split('/') {
        match part {
            "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_metrics_count_each_page_under_its_own_route() {
    let bench = Bench::start().await;
    let pages = [
        ("/console/app.js", "/console/{file}"),
        ("/api-docs/page/app.js", "/api-docs"),
        ("/robots.txt", "/robots.txt"),
        ("/nowhere", "/{page}"),
        ("/media/none", "/media/{hash}"),
        ("/media/none/160", "/media/{hash}/{width}"),
    ];
    for (path, route) in pages {
        let status = load(&bench, Method::GET, path, &[]).await.status;
        let labels = format!("method=\"GET\",route=\"{route}\",status_code=\"{status}\"");
        let line = format!("http_request_duration_seconds_count{{{labels}}} 1");
        let metrics = bench.send(get("/metrics")).await.body;
        assert!(String::from_utf8_lossy(&metrics).lines().any(|known| known == line), "{line}");
    }
}
