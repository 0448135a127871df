//! The daily work of staff: papers for packing, manual orders, changes of customers, and receipts.

use super::{mailbox::Mailbox, sign_in::with, *};

const ADA: &str = "ada@example.com";
const PASSWORD: &str = "a long password";

/// A shop with all payment methods, 20 units at 22,600, a method of DHL for 2,000, and a rich buyer.
struct Desk {
    bench: Bench,
    sku: String,
    buyer: String,
    method: Value,
}

impl Desk {
    async fn start() -> Self {
        let bench = Bench::with(Mailbox::config()).await;
        bench.offer_all_methods().await;
        let (sku, buyer) = (bench.sku("TEA", 22_600, 20).await, bench.account(1_000_000).await);
        let mut desk = Self { bench, sku, buyer, method: Value::Null };
        let zones = json!([{"regions": ["*"], "first_fee_minor": 2_000}]);
        let template = desk.post("shipping-templates", json!({"code": "T", "by": "QUANTITY", "zones": zones})).await;
        let method = json!({"code": "POST", "template_id": template.expect(201)["id"], "carrier": "DHL"});
        desk.method = desk.post("shipping-methods", method).await.expect(201)["id"].take();
        desk
    }

    async fn post(&self, path: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2/{path}"), body)).await
    }

    async fn get(&self, path: &str) -> Got {
        self.bench.send(get(&format!("/api/v2/{path}"))).await
    }

    async fn change(&self, method: Method, path: &str, body: Value) -> Value {
        self.bench.write(ask(method, &format!("/api/v2/{path}")).json(&body).header("if-match", "*")).await.expect(200)
    }

    async fn token_of(&self, role: &str) -> String {
        let email = format!("{role}@example.com");
        let (_, password) = self.bench.staff(&email, role).await;
        self.bench.sign_in(&email, &password).await.0
    }

    fn purchase(&self, quantity: u64) -> Value {
        let mut purchase = order(&self.buyer, &[(&self.sku, quantity)]);
        purchase["address"] = json!({"country": "CN", "name": "Ada", "line1": "Lake Road 1"});
        purchase["shipping_method_id"] = self.method.clone();
        purchase
    }

    /// Returns the request for a manual order of two units.
    fn manual(&self, mut terms: Value) -> Value {
        terms["order"] = self.purchase(2);
        terms
    }

    /// Returns the number of an order that the wallet has paid.
    async fn paid(&self, purchase: Value) -> String {
        let number = text(&self.post("orders", purchase).await.expect(201)["order_no"]);
        self.post(&format!("orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
        number
    }

    async fn paper(&self, name: &str, orders: &[&str]) -> String {
        let got = self.get(&format!("shipments/pending/{name}?language=en&order_nos={}", orders.join(","))).await;
        got.expect(200);
        String::from_utf8_lossy(&got.body).into_owned()
    }

    async fn mailbox(&self) -> Mailbox {
        let mailbox = Mailbox::start();
        mailbox.connect(&self.bench).await;
        self.change(Method::PATCH, "settings", json!({"public_url": "https://shop.example"})).await;
        mailbox
    }
}

/// Returns the token after `marker` in the next mail to an address that has one.
async fn mailed_token(mailbox: &mut Mailbox, to: &str, marker: &str) -> String {
    loop {
        let mail = mailbox.next_mail().await;
        if let Some((_, rest)) = mail.text.split_once(marker).filter(|_| mail.recipient == to) {
            return rest.split_whitespace().next().unwrap().to_owned();
        }
    }
}

fn first_unit(order_no: &str) -> Value {
    json!({"order_no": order_no, "lines": [{"line_id": 1, "quantity": 1}]})
}

/// PrestaShop/PrestaShop#27881, woocommerce/woocommerce#30425, Automattic/woocommerce-services#2371:
/// refunded units were packed. PrestaShop/PrestaShop#42773: they were subtracted from the wrong parcel.
#[tokio::test(flavor = "multi_thread")]
async fn a_slip_before_shipping_has_the_note_and_only_what_is_left() {
    let desk = Desk::start().await;
    desk.change(Method::PATCH, "config/stock", json!({"default_location": {"address": "Market 1"}})).await;
    let mut purchase = desk.purchase(5);
    purchase["note"] = json!("Gift wrap\nplease");
    let number = desk.paid(purchase).await;
    desk.post("refunds", first_unit(&number)).await.expect(201);
    let mut parcel = first_unit(&number);
    parcel["carrier"] = json!("manual");
    desk.post("shipments", parcel).await.expect(201);

    let before = desk.get(&format!("orders/{number}")).await.expect(200);
    let slip = desk.paper("packing-slips", &[&number, &number]).await;
    for part in ["/Count 1", "(3) Tj", "Gift wrap please", "DHL", "Market 1", "Lake Road 1"] {
        assert!(slip.contains(part), "{part}");
    }
    assert_eq!(desk.get(&format!("orders/{number}")).await.expect(200), before);
    assert_eq!(before["carrier"], "dhl");
    assert_eq!(desk.get("shipments/pending").await.expect(200)["data"][0]["carrier"], "dhl");
    assert_eq!(desk.get("orders").await.expect(200)["data"][0]["note"], "Gift wrap\nplease");
}

#[tokio::test(flavor = "multi_thread")]
async fn refusals_that_share_a_code_name_their_reason() {
    let desk = Desk::start().await;
    let unpaid = text(&desk.post("orders", desk.purchase(1)).await.expect(201)["order_no"]);
    let slips = desk.get(&format!("shipments/pending/packing-slips?order_nos={unpaid}")).await;
    assert_eq!(slips.problem(409, "INVALID_TRANSITION")["details"]["reason"], "NOTHING_TO_SHIP");

    let account = desk.post("accounts", json!({"kind": "customer", "name": "Bo"})).await.expect(201);
    let purchase = order(&text(&account["id"]), &[(&desk.sku, 1)]);
    let unpaid = text(&desk.post("orders", purchase).await.expect(201)["order_no"]);
    let mail = desk.post(&format!("orders/{unpaid}/payment-link/send"), json!({})).await;
    assert_eq!(mail.problem(409, "INVALID_TRANSITION")["details"]["reason"], "NO_ADDRESS");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slip_without_addresses_says_collected_and_has_the_seller_of_invoices() {
    let desk = Desk::start().await;
    desk.change(Method::PUT, "config/invoices", json!({"seller_address": "Weg 1\n20095 Hamburg"})).await;
    let number = desk.paid(order(&desk.buyer, &[(&desk.sku, 1)])).await;
    let slip = desk.paper("packing-slips", &[&number]).await;
    for part in ["Collected in person", "Weg 1", "20095 Hamburg"] {
        assert!(slip.contains(part), "{part}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_picking_list_sums_units_and_names_options_and_orders() {
    let desk = Desk::start().await;
    let variant = json!({"code": "RICE", "price": money(900), "on_hand": 9, "options": ["1 kg"]});
    let product = json!({"title": "Rice", "status": "ACTIVE", "options": ["Size"], "variants": [variant]});
    let rice = text(&desk.post("products", product).await.expect(201)["variants"][0]["sku_id"]);
    let one = desk.paid(order(&desk.buyer, &[(&rice, 2), (&desk.sku, 1)])).await;
    let other = desk.paid(order(&desk.buyer, &[(&rice, 5)])).await;
    let unpaid = text(&desk.post("orders", desk.purchase(9)).await.expect(201)["order_no"]);
    let list = desk.paper("picking-list", &[&one, &other, &unpaid]).await;
    for part in ["(7) Tj", "(1) Tj", "Size: 1 kg", "(RICE)", "(TEA)", "Nothing to ship"] {
        assert!(list.contains(part), "{part}");
    }
    let too_many = [&*one; 101].join(",");
    for (numbers, status) in [("", 400), ("x", 400), (&too_many, 400), (&"0".repeat(26), 404), (&unpaid, 409)] {
        desk.get(&format!("shipments/pending/picking-list?order_nos={numbers}")).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_picking_list_marks_the_units_that_were_ordered_without_stock() {
    let desk = Desk::start().await;
    let variant = json!({"code": "RICE", "price": money(900), "on_hand": 3, "can_backorder": true});
    let product = json!({"title": "Rice", "status": "ACTIVE", "variants": [variant]});
    let rice = text(&desk.post("products", product).await.expect(201)["variants"][0]["sku_id"]);
    let stocked = desk.paid(order(&desk.buyer, &[(&rice, 2)])).await;
    let waiting = desk.paid(order(&desk.buyer, &[(&rice, 5)])).await;
    assert!(!desk.paper("picking-list", &[&stocked]).await.contains("Backorder"));
    let marked = format!("Backorder: {}", desk.bench.short_no(&waiting).await);
    assert!(desk.paper("picking-list", &[&stocked, &waiting]).await.contains(&marked));
}

/// saleor/saleor#4675: an edit removed the discount. medusajs/admin#928: the own shipping fee was wrong.
#[tokio::test(flavor = "multi_thread")]
async fn own_prices_reach_tax_edits_ledger_and_refunds() {
    let desk = Desk::start().await;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
    desk.change(Method::PUT, "config/tax", tax).await;
    desk.post("promotions", json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000})).await.expect(201);
    let request = desk.manual(json!({
        "unit_prices": [{"sku_id": desk.sku, "price_minor": 11_300}],
        "discount": {"off_bps": 5_000, "reason": "Dented tin"},
        "shipping_fee_minor": 1_130,
    }));
    let quote = desk.post("orders/manual/quote", request.clone()).await.expect(200);
    assert_eq!(desk.bench.stock(&desk.sku).await, (20, 0, 20));
    let placed = desk.post("orders/manual", request).await.expect(201);
    assert_eq!(placed["totals"], quote["totals"]);
    assert_eq!((&placed["totals"]["grand_total"], &placed["totals"]["tax"]), (&money(12_430), &money(1_430)));
    assert_eq!(placed["promotion_names"], json!({"manual": "Dented tin"}));
    assert_eq!(placed["manual"]["waived_minor"], 22_600 + 11_300 + 870);

    let number = text(&placed["order_no"]);
    let edit = json!({"items": items(&[(&desk.sku, 4)])});
    let edited = desk.post(&format!("orders/{number}/lines:edit"), edit).await.expect(200);
    assert_eq!(edited["totals"]["grand_total"], money(23_730));
    desk.post(&format!("orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
    let books = json!({"sales_revenue": -20_000, "shipping_income": -1_000, "tax_payable": -2_730});
    assert_eq!(desk.bench.books().await, books);
    desk.post("refunds", first_unit(&number)).await.expect(201);
    assert_eq!(desk.get(&format!("orders/{number}")).await.expect(200)["refunded"], money(5_650));

    let discount = |off_minor: i64| desk.manual(json!({"discount": {"off_minor": off_minor, "reason": "Regular"}}));
    let after_promotion = desk.post("orders/manual/quote", discount(680)).await.expect(200);
    assert_eq!(after_promotion["totals"]["grand_total"], money(42_000));
    let mut free = discount(99_999);
    free["shipping_fee_minor"] = json!(0);
    assert_eq!(desk.post("orders/manual", free).await.expect(201)["status"], "PAID");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_own_price_is_a_discount_and_no_loss() {
    let desk = Desk::start().await;
    let request = desk.manual(json!({"unit_prices": [{"sku_id": desk.sku, "price_minor": 10_000}]}));
    let number = text(&desk.post("orders/manual", request).await.expect(201)["order_no"]);
    desk.post(&format!("orders/{number}/pay"), json!({"provider": "balance"})).await.expect(200);
    desk.post(&format!("orders/{number}/ship"), json!({})).await.expect(200);
    desk.post("refunds", first_unit(&number)).await.expect(201);
    let report = desk.bench.until("/api/v2/reports/losses", |report| report["data"][0].is_object()).await;
    let amounts = ["goods", "discount", "paid", "loss"].map(|name| report["data"][0][name].clone());
    assert_eq!(amounts, [45_200, 25_200, 10_000, 10_000].map(money));
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_waive_no_more_than_they_can_refund_alone() {
    let desk = Desk::start().await;
    desk.change(Method::PATCH, "config/refunds", json!({"approval_above_minor": 1_000})).await;
    let manager = desk.token_of("MANAGER").await;
    let key = json!({"name": "Till", "permissions": ["orders:write"]});
    let key = text(&desk.post("api-keys", key).await.expect(201)["secret"]);
    let send = async |bearer: &str, path: &str, body: Value| {
        desk.bench.write(with(post(&format!("/api/v2/orders/{path}"), body), bearer)).await
    };
    let price = |minor: i64| desk.manual(json!({"unit_prices": [{"sku_id": desk.sku, "price_minor": minor}]}));
    send(&key, "manual", price(22_599)).await.problem(403, "FORBIDDEN");
    send(&key, "manual", desk.manual(json!({}))).await.expect(201);
    let mut offset = price(22_099);
    offset["shipping_fee_minor"] = json!(9_000);
    let quote = send(&manager, "manual/quote", offset.clone()).await.expect(200);
    assert_eq!(quote["warnings"][0]["details"]["waived"], money(1_002));
    assert_eq!(send(&manager, "manual", offset).await.problem(409, "LIMIT_EXCEEDED")["details"]["max"], money(1_000));
    send(&manager, "manual", price(22_100)).await.expect(201);

    let number = text(&desk.post("orders/manual", price(1)).await.expect(201)["order_no"]);
    send(&key, &format!("{number}/lines:edit"), json!({"items": items(&[(&desk.sku, 2)])})).await.expect(403);
    for (quantity, status) in [(3, 409), (1, 200)] {
        let edit = json!({"items": items(&[(&desk.sku, quantity)])});
        send(&manager, &format!("{number}/lines:edit"), edit).await.expect(status);
    }
    let trail = desk.get("audit?topic_in=money").await.expect(200).to_string();
    assert!(trail.contains(&number) && trail.contains("waived_minor"), "{trail}");

    for (terms, pointer) in [
        (json!({"discount": {"reason": "Regular"}}), "/discount"),
        (json!({"discount": {"off_bps": 1, "reason": " "}}), "/discount/reason"),
        (json!({"unit_prices": [{"sku_id": format!("sku_{number}"), "price_minor": 1}]}), "/unit_prices/0/sku_id"),
        (json!({"time_to_pay": "31d"}), "/time_to_pay"),
    ] {
        assert_eq!(desk.post("orders/manual", desk.manual(terms)).await.expect(400)["errors"][0]["pointer"], pointer);
    }
}

/// medusajs/admin#421: the link of a manual order was broken.
#[tokio::test(flavor = "multi_thread")]
async fn the_link_to_pay_opens_the_order_for_days_without_signing_in() {
    let desk = Desk::start().await;
    let mut mailbox = desk.mailbox().await;
    let customer = json!({"email": ADA, "name": "Ada", "phone": "13800138000", "password": PASSWORD});
    let mut request = desk.manual(json!({"time_to_pay": "7d"}));
    request["order"]["user_id"] = desk.post("customers", customer).await.expect(201)["id"].take();
    let number = text(&desk.post("orders/manual", request).await.expect(201)["order_no"]);
    let stored = desk.bench.state.shop.read_local().unwrap().order(agora_domain::OrderId(number.parse().unwrap()));
    let stored = stored.unwrap().unwrap();
    assert_eq!(stored.expire_ms - stored.created_ms(), 7 * agora_domain::time::DAY_MS);

    let path = format!("orders/{number}/payment-link");
    desk.post(&format!("{path}/send"), json!({})).await.expect(202);
    let token = format!("ot_{}", mailed_token(&mut mailbox, ADA, "#ot_").await);
    assert_eq!(desk.get(&path).await.expect(200)["url"], format!("https://shop.example/o/{number}#{token}"));

    let choose =
        |provider: &str| with(post("/api/v2/payments", json!({"order_no": number, "provider": provider})), &token);
    desk.bench.write(choose("balance")).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    desk.bench.write(choose("bank_transfer")).await.expect(201);
    desk.post(&format!("orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"})).await.expect(200);
    desk.get(&path).await.problem(409, "INVALID_TRANSITION");
    desk.post(&format!("{path}/send"), json!({})).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_who_need_no_second_person_get_the_link_of_a_paid_order() {
    let desk = Desk::start().await;
    let number = text(&desk.post("orders", desk.purchase(1)).await.expect(201)["order_no"]);
    desk.post(&format!("orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"})).await.expect(200);
    let read = async |path: &str, bearer: &str| desk.bench.send(with(get(&format!("/api/v2/{path}")), bearer)).await;
    let path = format!("orders/{number}/link");

    let url = text(&desk.get(&path).await.expect(200)["url"]);
    let (page, token) = url.split_once('#').unwrap();
    assert_eq!(page, format!("/o/{number}"));
    assert_eq!(read(&format!("orders/{number}"), token).await.expect(200)["payment_status"], "PAID");

    desk.change(Method::PATCH, "config/refunds", json!({"four_eyes": true})).await;
    assert_eq!(read(&path, &desk.token_of("MANAGER").await).await.expect(200)["url"], Value::Null);
    read(&path, &desk.token_of("SUPPORT").await).await.problem(403, "FORBIDDEN");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_mail_about_a_payment_says_where_the_invoice_is() {
    let desk = Desk::start().await;
    let mut mailbox = desk.mailbox().await;
    let seller = json!({"enabled": true, "seller_name": "Tee GmbH", "seller_address": "Weg 1"});
    desk.change(Method::PUT, "config/invoices", seller).await;
    desk.change(Method::PATCH, "settings", json!({"language": "en"})).await;
    let buyer = text(&desk.post("customers", json!({"email": ADA, "name": "Ada"})).await.expect(201)["id"]);
    let mut purchase = order(&buyer, &[(&desk.sku, 1)]);
    purchase["payment_provider"] = json!("bank_transfer");
    let number = text(&desk.post("orders", purchase).await.expect(201)["order_no"]);
    desk.post(&format!("orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"})).await.expect(200);
    assert_eq!(mailed_token(&mut mailbox, ADA, "You can download the").await, "invoice");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_link_that_supervised_staff_copy_only_reads_and_pays() {
    let desk = Desk::start().await;
    desk.change(Method::PATCH, "config/refunds", json!({"four_eyes": true})).await;
    let manager = desk.token_of("MANAGER").await;
    let read = async |path: &str, bearer: &str| desk.bench.send(with(get(&format!("/api/v2/{path}")), bearer)).await;
    let other = text(&desk.post("orders", desk.purchase(1)).await.expect(201)["order_no"]);
    assert_eq!(read(&format!("orders/{other}/payment-link"), &manager).await.expect(200)["url"], Value::Null);

    let number = text(&desk.post("orders/manual", desk.manual(json!({}))).await.expect(201)["order_no"]);
    let url = text(&read(&format!("orders/{number}/payment-link"), &manager).await.expect(200)["url"]);
    let (_, token) = url.split_once('#').unwrap();
    read(&format!("orders/{number}"), token).await.expect(200);
    read(&format!("orders/{other}"), token).await.expect(404);
    read(&format!("aftersales?order_no={number}"), token).await.expect(403);
    let write =
        async |path: &str, body: Value| desk.bench.write(with(post(&format!("/api/v2/{path}"), body), token)).await;
    for step in ["pay", "cancel", "address", "confirm-receipt"] {
        write(&format!("orders/{number}/{step}"), json!({})).await.expect(403);
    }
    write("aftersales", json!({})).await.expect(403);
    write("payments", json!({"order_no": number, "provider": "balance"})).await.expect(409);
    write("payments", json!({"order_no": number, "provider": "bank_transfer"})).await.expect(201);

    let of_1970 = agora_domain::Uid(1);
    read(&format!("orders/{number}"), &desk.bench.state.tokens.payers.token(of_1970)).await.expect(401);
}

/// medusajs/admin#778: staff could not change the address. cubecart/v6#2294, OFFLINE-GmbH/oc-mall-plugin#882:
/// a taken one was accepted, or refused without a message.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_address_ends_all_access_until_its_mailbox_is_proved() {
    const NEW: &str = "ada@example.org";
    let desk = Desk::start().await;
    let mut mailbox = desk.mailbox().await;
    let auth = |route: &str, body: Value| post(&format!("/api/v2/auth/{route}"), body).without("authorization");
    let registration = auth("register", json!({"email": ADA, "password": PASSWORD, "name": "Ada"}));
    let signed_in = desk.bench.send(registration).await.expect(201);
    let path = format!("customers/{}/email", text(&signed_in["customer"]["id"]));
    let other = desk.post("customers", json!({"email": "bob@example.com", "name": "Bob"})).await.expect(201);
    let taken = desk.post(&path, json!({"email": "Bob@example.com"})).await.expect(409);
    assert_eq!(taken["details"]["existing_id"], other["id"]);

    let request = post(&format!("/api/v2/{path}"), json!({"email": NEW})).key("once");
    for _ in 0..2 {
        let changed = desk.bench.write(request.clone()).await.expect(200);
        assert_eq!((&changed["email"], &changed["needs_password"]), (&json!(NEW), &json!(true)));
    }
    desk.bench.send(with(get("/api/v2/me/profile"), &text(&signed_in["access_token"]))).await.expect(401);
    for email in [ADA, NEW] {
        desk.bench.send(auth("customer/login", json!({"email": email, "password": PASSWORD}))).await.expect(401);
    }
    let link = json!({"token": mailed_token(&mut mailbox, NEW, "#password=").await, "password": PASSWORD});
    let again = desk.bench.send(auth("customer/password-reset/confirm", link)).await.expect(200);
    assert_eq!((&again["customer"]["name"], &again["customer"]["email_verified"]), (&json!("Ada"), &json!(true)));
}

/// craftcms/commerce#2203
#[tokio::test(flavor = "multi_thread")]
async fn the_mistyped_address_of_a_guest_can_be_corrected() {
    let desk = Desk::start().await;
    let cart = desk.bench.send(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let cart = format!("carts/{}", text(&cart["id"]));
    let line = ask(Method::PUT, &format!("/api/v2/{cart}/lines/{}", desk.sku)).json(&json!({"quantity": 1}));
    desk.bench.write(line).await.expect(200);
    let checkout = json!({"email": "ada@exmaple.com", "payment_provider": "bank_transfer"});
    let placed = desk.post(&format!("{cart}/checkout"), checkout).await.expect(201);
    let guest = desk.post(&format!("customers/{}/email", text(&placed["user_id"])), json!({"email": ADA})).await;
    assert_eq!(guest.expect(200)["registration"], "GUEST");
    assert_eq!(desk.get(&format!("orders/{}", text(&placed["order_no"]))).await.expect(200)["email"], ADA);
}

/// awesomemotive/easy-digital-downloads#6043: a change of the customer rewrote earlier orders.
#[tokio::test(flavor = "multi_thread")]
async fn staff_edit_a_customer_and_keep_notes_that_only_they_see() {
    let desk = Desk::start().await;
    let customer = json!({"email": ADA, "password": PASSWORD, "name": "Ada"});
    let signed_in = desk.bench.send(post("/api/v2/auth/register", customer).without("authorization")).await.expect(201);
    let path = format!("customers/{}", text(&signed_in["customer"]["id"]));
    let address = |line1: &str| json!({"address": {"country": "CN", "name": "Ada", "line1": line1}});
    let saved = desk.post(&format!("{path}/addresses"), address("Old Road")).await.expect(201)["id"].take();
    let purchase =
        json!({"user_id": signed_in["customer"]["id"], "items": items(&[(&desk.sku, 1)]), "address_id": saved});
    let number = text(&desk.post("orders", purchase).await.expect(201)["order_no"]);
    desk.change(Method::PUT, &format!("{path}/addresses/{}", text(&saved)), address("New Road")).await;
    let changed = desk.change(Method::PATCH, &path, json!({"name": "Ada King", "phone": "13800138000"})).await;
    assert_eq!((&changed["name"], &changed["phone"]), (&json!("Ada King"), &json!("13800138000")));
    assert_eq!(changed["addresses"][0]["address"]["line1"], "New Road");
    assert_eq!(desk.get(&format!("orders/{number}")).await.expect(200)["address"]["line1"], "Old Road");

    let (support, notes) = (desk.token_of("SUPPORT").await, format!("/api/v2/{path}/notes"));
    let note = desk.bench.write(with(post(&notes, json!({"text": "Call after six"})), &support)).await.expect(201);
    assert_eq!(note["author"], "Ada");
    desk.bench.write(post(&notes, json!({"text": " "}))).await.expect(400);
    assert_eq!(desk.bench.send(get(&notes)).await.expect(200)["data"], json!([note]));
    desk.bench.send(with(get(&notes), &text(&signed_in["access_token"]))).await.expect(403);
    for closed in [format!("{path}/email"), "orders/manual".to_owned()] {
        desk.bench.write(with(post(&format!("/api/v2/{closed}"), json!({})), &support)).await.expect(403);
    }
    let removal = ask(Method::DELETE, &format!("/api/v2/customers/notes/{}", text(&note["id"])));
    desk.bench.write(removal.header("if-match", "*")).await.expect(200);
    assert_eq!(desk.bench.send(get(&notes)).await.expect(200)["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn receipts_of_every_method_are_listed_and_exported() {
    let desk = Desk::start().await;
    let by_wallet = desk.paid(order(&desk.buyer, &[(&desk.sku, 1)])).await;
    desk.post("refunds", first_unit(&by_wallet)).await.expect(201);
    for provider in ["bank_transfer", "cash_on_delivery"] {
        let mut purchase = desk.purchase(1);
        purchase["payment_provider"] = json!(provider);
        let number = text(&desk.post("orders", purchase).await.expect(201)["order_no"]);
        let receipt = json!({"provider": provider, "reference": format!("{provider} 7")});
        desk.post(&format!("orders/{number}/confirm-payment"), receipt).await.expect(200);
    }
    assert_eq!(desk.get("payments").await.expect(200)["data"], json!([]));
    let list = async |query: &str| desk.get(&format!("payments/receipts?{query}")).await.expect(200);
    let methods =
        |page: &Value| page["data"].as_array().unwrap().iter().map(|one| text(&one["provider"])).collect::<Vec<_>>();
    let first = list("limit=2").await;
    assert_eq!(methods(&first), ["cash_on_delivery", "bank_transfer"]);
    assert_eq!(methods(&list(&format!("cursor={}", text(&first["next_cursor"]))).await), ["balance"]);
    assert_eq!(methods(&list(&format!("order_no={by_wallet}")).await), ["balance"]);
    assert_eq!(list("created_lt=2001-01-01").await["data"], json!([]));
    let transfer = list("provider_in=bank_transfer").await["data"][0].take();
    assert_eq!((&transfer["amount"], &transfer["reference"]), (&money(24_600), &json!("bank_transfer 7")));
    let file = desk.get("exports/receipts?provider_in=balance,bank_transfer").await;
    let file = String::from_utf8_lossy(&file.body);
    assert!(file.lines().count() == 3 && file.contains("246.00") && file.contains(&by_wallet), "{file}");
    let (_, password) = desk.bench.staff("books@example.com", "FINANCE").await;
    let (finance, _) = desk.bench.sign_in("books@example.com", &password).await;
    let mut purchase = desk.purchase(1);
    purchase["payment_provider"] = json!("bank_transfer");
    let number = text(&desk.post("orders", purchase).await.expect(201)["order_no"]);
    let receipt = json!({"provider": "bank_transfer", "reference": "8"});
    let confirm = post(&format!("/api/v2/orders/{number}/confirm-payment"), receipt);
    desk.bench.write(with(confirm, &finance)).await.expect(200);
    let name = text(
        &desk.bench.send(with(get("/api/v2/payments/receipts"), &finance)).await.expect(200)["data"][0]["actor_name"],
    );
    let file = desk.bench.send(with(get(&format!("/api/v2/exports/receipts?order_no={number}")), &finance)).await;
    assert!(String::from_utf8_lossy(&file.body).ends_with(&format!(",{name}\r\n")));
}
