//! The company of an address, beside nodes of release 0.8.

use agora_domain::{AUDIT_LEVEL, address::Address};
use agora_storage::codec::{decode, encode};

use super::*;

#[test]
fn release_0_8_keeps_a_company_in_the_second_line_of_rows_and_documents() {
    for (stored, expected) in [("3\u{205f}Tea", ["3", "Tea"]), ("\u{205f}Tea", ["", "Tea"]), ("3, Tea", ["3, Tea", ""])]
    {
        let row = encode(&("Ada", "", "DE", None::<String>, "Berlin", "", "Weg 1", stored, "10115"));
        let read: Address = decode(&row).unwrap();
        assert_eq!([read.line2.as_str(), read.company.as_str()], expected);
        assert_eq!(encode(&read), row);

        let document = json!(Address { line2: stored.into(), company: String::new(), ..read.clone() });
        assert_eq!(serde_json::from_value::<Address>(document).unwrap(), read);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_book_takes_a_company_only_after_the_upgrade() {
    let bench = Bench::at_level(AUDIT_LEVEL).await;
    let office = json!({"name": "Ada", "company": "Tea Ltd", "country": "DE", "line1": "Weg 1"});
    let customer = json!({"name": "Ada", "email": "ada@example.com", "addresses": [office]});
    bench.write(post("/api/v2/customers", customer)).await.problem(503, "UPGRADING");
}
