//! `/metrics`: its format, and the figures of process, actors and sign-ins.

use std::collections::BTreeSet;

use agora_api_base::prometheus::samples;

use super::*;

// prometheus/prometheus#2974 and prometheus/client_java#262: escaped quotes, and a trailing comma.
#[test]
fn labels_may_contain_anything_and_broken_lines_are_skipped() {
    let page = ["# 1", r#"a{b="/{id}, \"x\" \\",le="+Inf",} 1e3 17"#, "<html>", "b{", "", "c -2"].join("\r\n");
    let found: Vec<_> = samples(&page).map(|one| (one.name, one.label("b"), one.label("le"), one.value)).collect();
    assert_eq!(found, [("a", Some(r#"/{id}, \"x\" \\"#), Some("+Inf"), 1e3), ("c", None, None, -2.0)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scrape_shows_what_has_happened_and_each_series_once() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("A", 525, 1).await, bench.account(900).await);
    let number = text(&bench.place(&buyer, &[(&sku, 1)]).await.expect(201)["order_no"]);
    bench.place(&buyer, &[(&sku, 1)]).await.expect(409);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    bench.sign_in("ada@example.com", &password).await;
    bench.send(post("/api/v2/auth/login", json!({"email": "ada@example.com", "password": "wrong"}))).await.expect(401);
    bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200);
    let page = String::from_utf8(bench.send(get("/metrics")).await.body.to_vec()).unwrap();
    for line in [
        r#"revenue{currency="CNY"} 5.25"#,
        r#"sign_ins_total{audience="staff",method="password",result="succeeded"} 1"#,
        r#"sign_ins_total{audience="staff",method="password",result="failed"} 1"#,
        r#"sign_ins_total{audience="customer",method="sms",result="failed"} 0"#,
        r#"actor_commands_total{kind="sku",result="refused"} 1"#,
        r#"actor_mailbox_depth{kind="sku"} 0"#,
        r#"http_errors_total{code="UNAUTHENTICATED"} 1"#,
        "access_changes_total 1",
        "chain_ok 1",
    ] {
        assert!(page.contains(&format!("\nagora_{line}\n")), "{line} is not in\n{page}");
    }
    let value = |name: &str| samples(&page).find(|one| one.name == name).expect(name).value;
    assert!((1e6..value("agora_memory_limit_bytes")).contains(&value("process_resident_memory_bytes")));
    assert!((1.0..value("process_max_fds")).contains(&value("process_open_fds")));

    // vernemq/vernemq#924: a second HELP line for a name made the whole scrape fail.
    let mut seen = BTreeSet::new();
    for line in page.lines().filter(|line| !line.starts_with("# HELP")) {
        assert!(seen.insert(line.rsplit_once(' ').unwrap().0), "{line} is repeated");
    }
    // cnieg/gitlab-tokens-exporter#112: a missing line break joined two lines.
    assert_eq!(samples(&page).count(), page.lines().filter(|line| !line.starts_with('#')).count());
}
