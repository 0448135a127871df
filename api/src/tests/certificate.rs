//! ACME with an authority that is busy. `deploy/tests/acme.py` has one that issues certificates.

use std::ops::Range;

use agora_api_base::config::CertificateTerms;
use agora_domain::time::{HOUR_MS, Timestamp};
use http::StatusCode;

use super::*;
use crate::{AcmeConfig, PublicPort};

const CERTIFICATE: &str = "/api/v2/cluster/certificate";

struct UnusedPort;

impl PublicPort for UnusedPort {
    fn validity(&self, _: &str, _: &str) -> Option<Range<i64>> {
        None
    }

    fn present(&self, _: &[String], _: &str, _: &str) -> Result<(), String> {
        Err("no certificate was issued".to_owned())
    }
}

fn renew() -> Ask {
    post(&format!("{CERTIFICATE}/renew"), json!({}))
}

#[tokio::test]
async fn acme_is_off_without_domains() {
    let bench = Bench::start().await;
    assert_eq!(bench.send(get(CERTIFICATE)).await.expect(200)["status"], "OFF");
    bench.send(renew()).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_counts_as_reachable_only_with_evidence() {
    let reach = || get("/api/v2/cluster/reachability");
    let bench = Bench::start().await;
    assert_eq!(bench.send(reach()).await.expect(200)["status"], "LOCAL");

    let address = ask(Method::PATCH, "/api/v2/settings").json(&json!({"public_url": "https://shop.test"}));
    bench.write(address.header("if-match", "*")).await.expect(200);
    for (host, client, expected) in [
        ("shop.test", "127.0.0.1", "UNCONFIRMED"),
        ("other.test", "203.0.113.1", "UNCONFIRMED"),
        ("shop.test", "203.0.113.1", "REACHABLE"),
    ] {
        let request = reach().header("host", host).header("x-forwarded-proto", "https").from(client);
        assert_eq!(bench.send(request).await.expect(200)["status"], expected, "{host} {client}");
    }

    let bench = with_busy_authority("0").await;
    let found = bench.until("/api/v2/cluster/reachability", |found| found.to_string().contains("slow down")).await;
    assert_eq!(found["status"], "UNREACHABLE");
}

async fn with_busy_authority(pause: &'static str) -> Bench {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let directory = format!("http://{}/dir", listener.local_addr().unwrap());
    let busy = Router::new()
        .fallback(move || async move { (StatusCode::TOO_MANY_REQUESTS, [("retry-after", pause)], "slow down") });
    tokio::spawn(axum::serve(listener, busy).into_future());
    let terms = CertificateTerms { directory, domains: vec!["shop.test".to_owned()] };
    let acme = Some(AcmeConfig { terms, email: None, binding: None, port: Arc::new(UnusedPort) });
    Bench::with(ApiConfig { acme, ..ApiConfig::default() }).await
}

/// `icing/mod_md#318`: the time that the authority had named was ignored.
#[tokio::test(flavor = "multi_thread")]
async fn a_busy_authority_gets_the_pause_that_it_demands() {
    for pause in ["7200", "Fri, 01 Jan 2100 00:00:00 GMT"] {
        let bench = with_busy_authority(pause).await;
        let state = bench.until(CERTIFICATE, |state| state["status"] == "FAILING").await;
        let next: Timestamp = serde_json::from_value(state["next_attempt_at"].clone()).unwrap();
        assert!(next.ms() > bench.state.shop.wall_ms() + HOUR_MS, "{state}");
        assert_eq!(state["renewable_at"], state["next_attempt_at"]);
        bench.send(renew()).await.problem(429, "RATE_LIMITED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_end_the_pause_until_five_attempts_have_failed() {
    let bench = with_busy_authority("0").await;
    for attempts in 1..=5 {
        let state = bench.until(CERTIFICATE, |state| state["status"] == "FAILING").await;
        assert!(state["attempts"] == attempts && text(&state["last_error"]).contains("slow down"), "{state}");
        bench.send(renew()).await.expect(if attempts < 5 { 202 } else { 429 });
    }
    let feed = bench.state.shop.read_local().unwrap().feed(0, 100).unwrap();
    assert_eq!(format!("{feed:?}").matches("shop.certificate.failing").count(), 3);
}
