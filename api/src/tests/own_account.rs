//! Keys and staff that may only use the data of one customer.

use agora_domain::people::Permission;

use super::*;

/// A request with this bearer key.
fn with(ask: Ask, bearer: &str) -> Ask {
    ask.without("authorization").header("authorization", &format!("Bearer {bearer}"))
}

struct Customers {
    bench: Bench,
    sku: String,
    own: String,
    other: String,
    other_order: String,
    /// Has every permission that a program can have, for the account `own`.
    key: String,
}

async fn customers() -> Customers {
    let bench = Bench::start().await;
    let sku = bench.sku("A", 100, 50).await;
    let (own, other) = (bench.account(1_000).await, bench.account(1_000).await);
    let other_order = text(&bench.place(&other, &[(&sku, 1)]).await.expect(201)["order_no"]);
    let personal = ["staff:", "api_keys:", "cluster:write"];
    let names = Permission::ALL.map(Permission::as_str).into_iter();
    let permissions: Vec<_> = names.filter(|name| !personal.iter().any(|start| name.starts_with(start))).collect();
    let body = json!({"name": "app", "permissions": permissions, "account_id": own});
    let created = bench.write(post("/api/v2/api-keys", body)).await.expect(201);
    assert_eq!(created["account_id"], own.as_str());
    Customers { bench, sku, own, other, other_order, key: text(&created["secret"]) }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_endpoint_shows_or_changes_the_data_of_another_customer() {
    let Customers { bench, sku, own, other, other_order, key } = customers().await;
    let (mut refused, mut hidden) = (0, 0);
    for endpoint in bench.endpoints.iter().filter(|one| matches!(one.access, Access::Shop | Access::Admin)) {
        let path = endpoint.path.replace("{account_id}", &other).replace("{order_no}", &other_order);
        let is_about_other = path != endpoint.path;
        let path = super::access::example(&path);
        let body = match endpoint.request_name() {
            Some("NewOrder") => order(&other, &[(&sku, 1)]),
            Some("NewOrders") => json!({"orders": [order(&own, &[(&sku, 1)]), order(&other, &[(&sku, 1)])]}),
            Some("Payment") => json!({"provider": "balance"}),
            _ => json!({}),
        };
        let ask = ask(endpoint.method.clone(), &path);
        let ask = if endpoint.method == Method::GET { ask } else { ask.json(&body).header("if-match", "*") };
        let got = bench.write(with(ask, &key)).await;
        let name = format!("{} {}: {}", endpoint.method, endpoint.path, got.status);
        if !endpoint.rules.is_for_one_account {
            assert_eq!(got.status, 403, "{name}");
            refused += 1;
        } else if is_about_other || matches!(endpoint.request_name(), Some("NewOrder" | "NewOrders")) {
            got.problem(404, "NOT_FOUND");
            hidden += 1;
        } else if got.status == 200 {
            let shown = String::from_utf8_lossy(&got.body);
            assert!(!shown.contains(&other) && !shown.contains(&other_order), "{name}: {shown}");
        }
    }
    assert!(refused > 50 && hidden >= 9, "{refused} {hidden}");
    let order = bench.send(get(&format!("/api/v2/orders/{other_order}"))).await.expect(200);
    assert_eq!((&order["status"], &order["version"]), (&json!("CREATED"), &json!(1)), "nothing has changed");
    assert_eq!(bench.stock(&sku).await, (50, 1, 49));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_of_one_customer_can_order_pay_and_cancel() {
    let Customers { bench, sku, own, other, key, .. } = customers().await;
    let write = async |ask: Ask| bench.write(with(ask, &key)).await;
    let read = async |path: &str| bench.send(with(get(path), &key).header("consistency", "leader")).await;
    let placed = write(post("/api/v2/orders", order(&own, &[(&sku, 2)])).key("k")).await.expect(201);
    let path = format!("/api/v2/orders/{}", text(&placed["order_no"]));
    write(post(&format!("{path}/pay"), json!({"provider": "balance"}))).await.expect(200);
    assert_eq!(read(&path).await.expect(200)["status"], "PAID");
    assert_eq!(read("/api/v2/orders/by-idempotency-key/k").await.expect(200)["id"], placed["id"]);
    for query in ["", "?q=goods", "?count=estimated&status_in=PAID,CREATED", &format!("?user_id={own}")] {
        let page = read(&format!("/api/v2/orders{query}")).await.expect(200);
        let ids: Vec<_> = page["data"].as_array().unwrap().iter().map(|order| &order["id"]).collect();
        assert_eq!(ids, [&placed["id"]], "{query}");
        assert!(page["count"].is_null() || page["count"]["value"] == 1, "{page}");
    }
    read(&format!("/api/v2/orders?user_id={other}")).await.problem(403, "ROW_SCOPE");
    let table = String::from_utf8(read("/api/v2/orders/export").await.body.to_vec()).unwrap();
    assert!(table.lines().count() == 2 && table.contains(&own), "{table}");
    assert_eq!(read(&format!("/api/v2/wallets/{own}")).await.expect(200)["account_id"], own.as_str());
    assert_eq!(read(&format!("/api/v2/customers/{own}")).await.expect(200)["orders"], 1);
    write(post(&format!("{path}/cancel"), json!({}))).await.expect(200);
    write(post(&format!("/api/v2/wallets/{own}/adjust"), json!({"amount": money(1)}))).await.problem(403, "ROW_SCOPE");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_of_staff_can_be_restricted_to_one_customer_for_some_time() {
    let Customers { bench, own, .. } = customers().await;
    let new =
        |account: &str| json!({"email": "bob@example.com", "name": "Bob", "role": "MANAGER", "account_id": account});
    for (bad, code) in [("acc_00000000000000000000000009", "NOT_FOUND"), ("bob", "INVALID_ID")] {
        let problem = bench.write(post("/api/v2/staff", new(bad))).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(
            (&problem["errors"][0]["pointer"], &problem["errors"][0]["code"]),
            (&json!("/account_id"), &json!(code))
        );
    }
    let bob = bench.write(post("/api/v2/staff", new(&own))).await.expect(201);
    let login = json!({"email": "bob@example.com", "password": bob["password"]});
    let token = text(&bench.send(post("/api/v2/auth/login", login)).await.expect(200)["access_token"]);
    let read = async |path: &str| bench.send(with(get(path), &token)).await;
    read("/api/v2/customers").await.problem(403, "ROW_SCOPE");
    assert_eq!(read("/api/v2/orders").await.expect(200)["data"], json!([]));
    read("/api/v2/me").await.expect(200);
    let path = format!("/api/v2/staff/{}", text(&bob["id"]));
    let changed = bench.write(patch(&path, 1, json!({"account_id": null}))).await.expect(200);
    assert_eq!(changed.get("account_id"), None);
    assert_eq!(read("/api/v2/orders").await.expect(200)["data"].as_array().unwrap().len(), 1);
    read("/api/v2/customers").await.expect(200);
}

/// Support may read customers, but not how to reach them. A schema with such data is listed here
/// once `support_sees_contact_data_only_masked` covers it.
#[test]
fn no_response_contains_unmasked_contact_data_of_customers() {
    let masked = [
        "Address",
        "SavedAddress",
        "Customer",
        "Cart",
        "Order",
        "PastOrder",
        "Identity",
        "Enquiry",
        "Subscriber",
        "GiftCardDetails",
    ];
    // The preview of a file with people needs `customers:write`.
    let closed_to_support = [
        "Profile",
        "MyPastOrder",
        "CartOrder",
        "AuditRecord",
        "ResetCustomer",
        "ImportedAddress",
        "ImportedCustomer",
        "ImportedOrder",
        "ImportedGiftCard",
        "IssuedGiftCard",
        "GiftCard",
        "InvoiceParty",
        "BillingDetails",
    ];
    let document = document();
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        // Staff have an e-mail address, locations are warehouses, and the last two describe the shop.
        let is_other = ["Staff", "Credentials", "SignedIn", "Me", "Location", "InvoiceSettings", "StorefrontContact"]
            .iter()
            .any(|known| name.contains(known));
        // The pages of products publish the addresses of their manufacturers.
        let is_other = is_other || ["Manufacturer", "StorefrontParty"].contains(&name.as_str());
        let is_request = schema["additionalProperties"] == false;
        let is_other = is_other || is_request || masked.iter().chain(&closed_to_support).any(|known| known == name);
        for field in
            schema["properties"].as_object().into_iter().flatten().map(|(field, _)| field).filter(|_| !is_other)
        {
            let is_contact = ["phone", "email", "address", "street"].iter().any(|word| field.contains(word));
            // Returns go to the shop's own address.
            let is_contact = is_contact && field != "return_address";
            assert!(!is_contact, "{name}.{field}: mask it for the role SUPPORT, also in lists, exports and the feed");
        }
    }
}
