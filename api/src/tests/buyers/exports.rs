//! Buyers in exported files.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn exports_have_the_present_name_and_the_contact_data() {
    let (bench, tea) = open_shop().await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    ada.check_out(json!({"payment_provider": "mock"})).await.expect(201);
    ada.send(change("/api/v2/me/profile", json!({"name": "=Ada King", "phone": "+8613800001234"}))).await.expect(200);
    ada.send(post("/api/v2/me/addresses", json!({"address": address()}))).await.expect(201);

    let contact = json!(["=Ada King", "ada@example.com", "+8613800001234"]);
    let customer = bench.exported_rows("customers", "").await.remove(0);
    assert_eq!(json!([customer["name"], customer["email"], customer["phone"]]), contact);
    assert_eq!(customer["line1"], address()["line1"]);
    let order = bench.exported_rows("orders", "&details=1").await.remove(0);
    assert_eq!(json!([order["customer"], order["customer_email"], order["customer_phone"]]), contact);
    let listed = bench.send(get("/api/v2/orders?expand=customer")).await.expect(200);
    assert_eq!(listed["data"][0]["customer"]["name"], "=Ada King");

    let file = async |table: &str, key: &str| {
        let got = bench.send(with(get(&format!("/api/v2/exports/{table}")), key)).await;
        assert_eq!(got.status, 200, "{table}");
        String::from_utf8_lossy(&got.body).into_owned()
    };
    let customers = file("customers", SHOP_KEY).await;
    assert!(customers.contains(",'=Ada King,") && customers.contains(",'+8613800001234,"), "{customers}");
    let key = json!({"name": "warehouse", "permissions": ["orders:read"]});
    let key = text(&bench.write(post("/api/v2/api-keys", key)).await.expect(201)["secret"]);
    let orders = file("orders?details=1", &key).await;
    assert!(orders.contains(",postal_code,line_tax_percent,"), "{orders}");
    assert!(!orders.contains("example.com") && !orders.contains("+86138"), "{orders}");
}
