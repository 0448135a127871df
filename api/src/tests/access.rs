//! Who may do what: every route, with every key.

use agora_api_base::access::auth::Access;
use http::Method;

use super::*;

pub fn example(template: &str) -> String {
    let template = template.replace("/events/{type}", "/events/order.order.paid");
    template.split('/').map(|part| if part.starts_with('{') { "1" } else { part }).collect::<Vec<_>>().join("/")
}

#[tokio::test(flavor = "multi_thread")]
async fn every_route_opens_with_its_own_key_and_no_other() {
    let bench = Bench::start().await;
    for endpoint in bench.endpoints {
        let path = example(endpoint.path);
        let with = |authorization: &str| {
            let ask = ask(endpoint.method.clone(), &path).without("authorization");
            if authorization.is_empty() { ask } else { ask.header("authorization", authorization) }
        };
        if endpoint.access == Access::SignIn {
            continue;
        }
        if matches!(endpoint.access, Access::Open | Access::Public) {
            for authorization in ["", "Bearer nonsense"] {
                let got = bench.send(with(authorization)).await;
                assert!([200, 503].contains(&got.status), "{path}: {}", got.status);
            }
            continue;
        }
        for authorization in ["", "Bearer", "Bearer wrong", "Basic c2hvcDpzaG9w", SHOP_KEY] {
            if authorization.is_empty() && endpoint.access == Access::Visitor {
                continue;
            }
            let got = bench.send(with(authorization)).await;
            got.problem(401, "UNAUTHENTICATED");
            assert_eq!(got.header("www-authenticate"), Some("Bearer"), "{path}");
        }
        let (own, other) = match endpoint.access {
            Access::Staff | Access::Customer => {
                for key in [SHOP_KEY, ADMIN_KEY] {
                    bench.send(with(&format!("Bearer {key}"))).await.problem(403, "FORBIDDEN");
                }
                continue;
            }
            Access::Shop | Access::Visitor => (SHOP_KEY, ADMIN_KEY),
            _ => (ADMIN_KEY, SHOP_KEY),
        };
        bench.send(with(&format!("Bearer {other}"))).await.problem(403, "FORBIDDEN");
        let got = bench.send(with(&format!("bearer {own}"))).await;
        assert!(![401, 403].contains(&got.status), "{path}: {}", got.status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn paths_and_methods_that_are_not_there_are_problems_too() {
    let bench = Bench::start().await;
    for path in ["/api/v2", "/api/v2/nothing", "/api/v2/skus/", "/api/v2/skus/a/b/c", "/api/v2/%ff", "/metrics/x"] {
        bench.send(get(path).without("authorization")).await.problem(401, "UNAUTHENTICATED");
        bench.send(get(path)).await.problem(404, "NOT_FOUND");
    }
    let got = bench.send(ask(Method::PUT, "/api/v2/orders")).await;
    got.problem(405, "METHOD_NOT_ALLOWED");
    let mut allowed: Vec<&str> = got.header("allow").unwrap().split(", ").collect();
    allowed.sort_unstable();
    assert_eq!(allowed, ["GET", "POST"]);
    bench.send(ask(Method::PUT, "/livez").without("authorization")).await.problem(401, "UNAUTHENTICATED");
    bench.send(ask(Method::DELETE, "/api/v2/cluster/status")).await.problem(405, "METHOD_NOT_ALLOWED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_tells_how_it_and_its_cluster_are() {
    let bench = Bench::start().await;
    bench.sku("A", 1, 1).await;
    let open = |path: &str| get(path).without("authorization");
    assert_eq!(bench.send(open("/livez")).await.expect(200)["status"], "ok");
    assert_eq!(bench.send(open("/readyz")).await.expect(200)["status"], "ready");
    assert_eq!(bench.send(open("/healthz?verbose")).await.expect(200)["leader"], 1);
    // Monitors add parameters of their own.
    for probe in ["/livez?probe=1", "/readyz?verbose", "/readyz?verbose=1&exclude=etcd", "/healthz?_=17&%", "/livez?"] {
        bench.send(open(probe)).await.expect(200);
    }

    let status = bench.send(get("/api/v2/cluster/status")).await.expect(200);
    assert_eq!((&status["leader"], &status["voters"], &status["quorum"]), (&json!(1), &json!(1), &json!(1)));
    assert_eq!(status["members"][0]["role"], "leader");
    assert_eq!(bench.send(get("/api/v2/cluster/members/1")).await.expect(200)["id"], 1);
    for id in ["2", "x", "-1", "99999999999999999999999", "%00"] {
        bench.send(get(&format!("/api/v2/cluster/members/{id}"))).await.problem(404, "NOT_FOUND");
    }
    let upgrade = bench.send(get("/api/v2/cluster/upgrade")).await.expect(200);
    assert_eq!((&upgrade["finished"], &upgrade["members"][0]["id"]), (&json!(true), &json!(1)));
    assert_eq!(upgrade["feature_level"], upgrade["newest_feature_level"]);
    let again = bench.send(post("/api/v2/cluster/upgrade/finish", json!({}))).await.expect(200);
    assert_eq!(again["finished"], true, "to finish what is finished changes nothing");
    bench.send(ask(Method::DELETE, "/api/v2/cluster/members/1")).await.problem(409, "WOULD_LOSE_QUORUM");
    bench.send(ask(Method::DELETE, "/api/v2/cluster/members/9")).await.problem(404, "NOT_FOUND");
    let bad = json!({"id": 0, "peer": "nowhere", "http_addr": "a:0"});
    let problem = bench.send(post("/api/v2/cluster/members", bad)).await.problem(400, "VALIDATION_FAILED");
    assert_eq!(problem["errors"].as_array().unwrap().len(), 3);

    let made = bench.send(ask(Method::POST, "/api/v2/cluster/snapshots")).await.expect(201);
    assert!(made["index"].as_u64() > Some(0), "{made}");
    let listed = bench.send(get("/api/v2/cluster/snapshots")).await.expect(200);
    assert_eq!(listed["data"], json!([made]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_is_made_verified_and_deleted_and_only_the_newest_are_kept() {
    let bench = Bench::start().await;
    let path = "/api/v2/cluster/backups";
    let mut names = Vec::new();
    for n in 0..3 {
        bench.sku(&format!("B-{n}"), 1, 1).await;
        let made = bench.send(post(path, json!({"keep": 2}))).await.expect(201);
        let deleted: Vec<&str> = names.iter().take(n / 2).map(String::as_str).collect();
        assert_eq!(made["deleted"], json!(deleted), "after {n} others");
        names.push(made["name"].as_str().unwrap().to_owned());
    }
    let checked = bench.send(ask(Method::POST, &format!("{path}/{}/verify", names[2]))).await.expect(200);
    assert!(checked["ok"] == true && checked["rows"].as_u64() > Some(3), "{checked}");
    let left = bench.send(ask(Method::DELETE, &format!("{path}/{}", names[1]))).await.expect(200);
    assert_eq!(left["data"].as_array().unwrap().len(), 1);
    assert_eq!(left["data"][0]["name"], names[2].as_str());
    for (method, gone) in [(Method::DELETE, ""), (Method::POST, "/verify")] {
        bench.send(ask(method, &format!("{path}/{}{gone}", names[1]))).await.problem(404, "NOT_FOUND");
    }
    bench.send(post(path, json!({"keep": 0}))).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn metrics_count_and_the_document_is_served() {
    let bench = Bench::start().await;
    let sku = bench.sku("A", 1, 1).await;
    let account = bench.account(0).await;
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    bench.place(&account, &[(&sku, 1)]).await.problem(409, "INVENTORY_SHORTAGE");
    let got = bench.send(get("/metrics")).await;
    assert_eq!(got.status, 200);
    let page = String::from_utf8(got.body.to_vec()).unwrap();
    for line in [
        "agora_ready 1",
        "agora_healthy 1",
        "agora_leader_known 1",
        "agora_voters_reached 1",
        "agora_voters_required 1",
        "agora_orders_total{result=\"placed\"} 1",
        "agora_raft_is_leader 1",
        "http_request_duration_seconds_count{method=\"POST\",route=\"/api/v2/orders\",status_code=\"201\"} 1",
        "http_request_duration_seconds_count{method=\"POST\",route=\"/api/v2/orders\",status_code=\"409\"} 1",
    ] {
        assert!(page.lines().any(|known| known == line), "{line} is not in\n{page}");
    }
    // Every write went through every stage once, on the only node there is; the refusal too, since it is a transaction.
    let count = |stage: &str| {
        let name = format!("agora_stage_seconds_count{{stage=\"{stage}\"}} ");
        let count =
            page.lines().find_map(|line| line.strip_prefix(&name)).unwrap_or_else(|| panic!("no stage {stage}"));
        count.parse::<u64>().unwrap()
    };
    let writes = count("receive");
    assert!(writes >= 4, "{writes}");
    for stage in ["submit", "decide", "queue", "append", "commit", "apply", "answer"] {
        assert_eq!(count(stage), writes, "{stage}");
    }
    assert_eq!((count("forward"), count("serve")), (0, 0));
    // The format: every sample is announced once, with its kind, and no series is there twice.
    let mut seen = std::collections::BTreeSet::new();
    for line in page.lines() {
        let key = if line.starts_with('#') { line } else { line.rsplit_once(' ').unwrap().0 };
        assert!(seen.insert(key.to_owned()), "{key} is there twice");
    }
    // Python's parser removes `_total` from the name of a counter, so no two names may differ in that alone.
    let names = page.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next());
    for name in names {
        let family = name.strip_suffix("_total").unwrap_or(name);
        assert!(seen.insert(format!("family {family}")), "two metrics are called {family}");
    }
    let document = bench.send(get("/api/v2/openapi.json")).await.expect(200);
    assert_eq!(document, *bench.document);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_pages_of_named_sites_may_use_the_api_from_a_browser() {
    let config = ApiConfig { cors_origins: vec!["https://shop.example".to_owned()], ..ApiConfig::default() };
    let bench = Bench::with(config).await;
    for (origin, allowed) in [("https://shop.example", Some("https://shop.example")), ("https://other.example", None)] {
        let got = bench.send(get("/api/v2/skus").header("origin", origin)).await;
        got.expect(200);
        assert_eq!(got.header("access-control-allow-origin"), allowed);
        assert_eq!(got.header("access-control-allow-credentials"), None);
        assert_eq!(got.header("x-content-type-options"), Some("nosniff"));
    }
}
