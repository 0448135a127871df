//! Sends the requests of `errands.txt`, and checks the books after each.
//!
//! The shop has a real clock, because signing in and imports need threads.

use super::*;

/// Returns the requests that have succeeded.
pub(super) async fn run(seed: u64) -> BTreeSet<String> {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let member = json!({"email": "mei@example.com", "password": "a long password", "name": "Mei"});
    let member = attempt(&bench, "", "auth/register", member).await.unwrap();
    let reviewer = new_reviewer(&bench).await;

    let units = 1 + Dice(Cell::new(seed)).below(5);
    let mut values = vec![
        ("$units".to_owned(), units.to_string()),
        ("$member".to_owned(), text(&member["customer"]["id"])),
        ("$address".to_owned(), address().to_string()),
    ];

    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/books/lives/errands.txt");
    for line in std::fs::read_to_string(script).unwrap().lines().filter(|line| line.starts_with(char::is_alphabetic)) {
        let (request, name) = line.split_once(" => ").unwrap_or((line, ""));
        let request = values.iter().rfold(request.to_owned(), |request, (name, value)| request.replace(name, value));
        let mut words = request.splitn(4, ' ');
        let token = match words.next().unwrap() {
            "shop" => SHOP_KEY.to_owned(),
            "reviewer" => reviewer.clone(),
            "member" => text(&member["access_token"]),
            other => panic!("unknown sender {other}"),
        };

        let method = words.next().unwrap().parse().unwrap();
        let mut ask = ask(method, &format!("/api/v2{}", words.next().unwrap()));
        if let Some(body) = words.next() {
            ask = ask.json(&serde_json::from_str(body).unwrap());
        }
        if [Method::PATCH, Method::PUT, Method::DELETE].contains(&ask.method) {
            ask = ask.header("if-match", "*");
        }
        let got = bench.write(sign_in::with(ask, &token)).await;
        let answer = got.json();
        assert!(got.status < 300, "{line}: {answer}");

        if !name.is_empty() {
            let resource = answer.pointer("/data/0").unwrap_or(&answer);
            let is_order = resource["totals"].is_object();
            let id = resource[if is_order { "order_no" } else { "id" }].as_str();
            values.push((name.to_owned(), id.unwrap_or_else(|| panic!("{line}: {answer}")).to_owned()));
        }
        bench.assert_books_agree();
    }

    let import = bench.import("?mode=changes", format!("SKU,Stock\nTEA,{}\n", 500 + units)).await;
    bench.assert_books_agree();
    bench.undo(&imports::path(&import)).await;
    bench.succeeded()
}
