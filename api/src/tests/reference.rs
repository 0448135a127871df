//! `/api-docs` and the OpenAPI document are public, and lead to every operation.

use std::{collections::BTreeSet, io::Read};

use agora_api_base::{access::limits::LimitsConfig, response::problem::Code};
use flate2::read::GzDecoder;

use super::{console::load, *};

const DOCUMENT: &str = "/api/v2/openapi.json";

#[tokio::test(flavor = "multi_thread")]
async fn the_page_and_its_files_need_no_key() {
    let bench = Bench::start().await;
    let page = load(&bench, Method::GET, "/api-docs", &[]).await;
    assert_eq!((page.status, page.header("content-type")), (200, Some("text/html; charset=utf-8")));
    let policy = page.header("content-security-policy").unwrap();
    assert!(policy.starts_with("default-src 'none';") && !policy.contains("unsafe"), "{policy}");
    let html = String::from_utf8(page.body.to_vec()).unwrap();
    let links = ["src=\"", "href=\""].map(|name| html.split(name).skip(1).filter_map(|rest| rest.split('"').next()));
    for link in links.into_iter().flatten().chain(["api-docs/page/recorded.json"]) {
        assert_eq!(load(&bench, Method::GET, &format!("/{link}"), &[]).await.status, 200, "{link}");
    }
    for path in ["/api-docs/", "/api-docs/index.html"] {
        let moved = load(&bench, Method::GET, path, &[]).await;
        assert_eq!((moved.status, moved.header("location")), (308, Some("../api-docs")));
    }
    assert_eq!(load(&bench, Method::GET, "/api-docs/tour/tour.mjs", &[]).await.status, 404);
    assert_eq!(load(&bench, Method::POST, "/api-docs", &[]).await.status, 405);

    let metrics = String::from_utf8(bench.send(get("/metrics")).await.body.to_vec()).unwrap();
    let line = "http_request_duration_seconds_count{method=\"GET\",route=\"/api-docs\",status_code=\"308\"} 2";
    assert!(metrics.lines().any(|known| known == line), "{metrics}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_document_is_the_same_with_any_key_and_can_be_compressed_and_cached() {
    let bench = Bench::start().await;
    let open = get(DOCUMENT).without("authorization");
    let plain = bench.send(open.clone()).await;
    assert_eq!(plain.expect(200), *bench.document);
    let headers = ["content-type", "cache-control", "vary"].map(|name| plain.header(name));
    assert_eq!(headers, ["application/json", "no-cache", "accept-encoding"].map(Some));
    for key in [SHOP_KEY, ADMIN_KEY, "wrong"] {
        let got = bench.send(open.clone().header("authorization", &format!("Bearer {key}"))).await;
        assert!(got.status == 200 && got.body == plain.body, "{key}");
    }

    let packed = bench.send(open.clone().header("accept-encoding", "gzip")).await;
    assert_eq!(packed.header("content-encoding"), Some("gzip"));
    let mut unpacked = Vec::new();
    GzDecoder::new(&packed.body[..]).read_to_end(&mut unpacked).unwrap();
    assert!(plain.body == unpacked && packed.body.len() < plain.body.len() / 5);
    let known = bench.send(open.header("if-none-match", plain.header("etag").unwrap())).await;
    assert_eq!((known.status, known.body.len()), (304, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn page_and_document_count_against_the_limit_of_an_address() {
    let limits = LimitsConfig { address_per_minute: 2, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    let peer = PeerAddress("203.0.113.7".parse().unwrap());
    for (path, status) in [("/api-docs", 200), (DOCUMENT, 200), ("/api-docs", 429), (DOCUMENT, 429)] {
        let request = Request::builder().uri(path).extension(peer).body(Body::empty()).unwrap();
        let response = bench.router.clone().oneshot(request).await.unwrap();
        let got = (response.status().as_u16(), response.headers().contains_key("retry-after"));
        assert_eq!(got, (status, status == 429), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_tag_is_in_one_chapter_and_every_code_is_listed() {
    let bench = Bench::start().await;
    let list = |value: &Value| value.as_array().unwrap().clone();
    let paths = bench.document["paths"].as_object().unwrap().values();
    let used: BTreeSet<String> = paths
        .flat_map(|path| path.as_object().unwrap().values())
        .map(|operation| text(&operation["tags"][0]))
        .collect();
    let groups = list(&bench.document["x-tagGroups"]);
    let mut listed: Vec<String> = groups.iter().flat_map(|group| list(&group["tags"])).map(|tag| text(&tag)).collect();
    listed.sort();
    assert_eq!(listed, Vec::from_iter(used), "each tag must be in the `chapter` of one subject");

    assert_eq!(list(&bench.document["x-error-codes"]).len(), Code::ALL.len());
    let refused = &bench.document["components"]["responses"]["Refused"]["content"]["application/problem+json"];
    bench.conforms(&refused["schema"], &refused["example"], "the example of an error");
}
