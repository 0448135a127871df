//! Promise: a link by e-mail works once, for the reader of its mailbox, and gives a stranger nothing.

use agora_api_base::{
    access::tickets,
    kinds::{Notification, Scene},
};
use agora_api_people::privacy::OldGuests;
use agora_domain::time::DAY_MS;
use futures_util::future::join_all;

use super::*;
use crate::tests::{
    live::Client,
    mailbox::{Mail, Mailbox},
    reconciliations::shiftable_world,
    sockets::serve,
};

const ADA: &str = "ada@example.com";
const NEW: &str = "ada@example.org";
const NEW_PASSWORD: &str = "another long password";
const RESET: &str = "customer/password-reset";

/// The mails that have arrived and were not needed yet, because mails have no order.
struct Inboxes {
    server: Mailbox,
    unread: Vec<Mail>,
}

impl Inboxes {
    /// Returns the token after `marker` in a mail to this address.
    async fn token(&mut self, to: &str, marker: &str) -> String {
        loop {
            if let Some(at) = self.unread.iter().position(|mail| mail.recipient == to && mail.text.contains(marker)) {
                let mail = self.unread.remove(at);
                let rest = mail.text.split_once(marker).unwrap().1;
                return rest
                    .chars()
                    .take_while(|letter| letter.is_ascii_alphanumeric() || "-_".contains(*letter))
                    .collect();
            }
            let mail = self.server.next_mail().await;
            self.unread.push(mail);
        }
    }

    /// Returns the mail that a query finds in the log.
    async fn sent(&mut self, bench: &Bench, query: &str) -> Mail {
        let log = format!("/api/v2/notifications?medium=EMAIL&status=SENT&{query}");
        let page = bench.until(&log, |page| page["data"][0].is_object()).await;
        let path = format!("/api/v2/notifications/{}", text(&page["data"][0]["id"]));
        let subject = text(&bench.send(get(&path)).await.expect(200)["content"]["subject"]);
        loop {
            if let Some(at) = self.unread.iter().position(|mail| mail.subject == subject) {
                return self.unread.remove(at);
            }
            let mail = self.server.next_mail().await;
            self.unread.push(mail);
        }
    }

    async fn reset_link(&mut self, bench: &Bench, email: &str) -> String {
        bench.send(auth(RESET, json!({"email": email}))).await.expect(202);
        self.token(email, "#password=").await
    }
}

async fn mailing_shop() -> (Bench, Inboxes, String) {
    let bench = Bench::with(Mailbox::config()).await;
    let (inboxes, sku) = set_up(&bench).await;
    (bench, inboxes, sku)
}

async fn set_up(bench: &Bench) -> (Inboxes, String) {
    let inboxes = Inboxes { server: Mailbox::start(), unread: Vec::new() };
    inboxes.server.connect(bench).await;
    let url = change("/api/v2/settings", json!({"public_url": "https://shop.example"}));
    bench.write(url.header("if-match", "*")).await.expect(200);
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["balance", "mock"]}))).await.expect(200);
    let sku = bench.sku("TEA", 1_000, 10).await;
    (inboxes, sku)
}

fn auth(route: &str, body: Value) -> Ask {
    post(&format!("/api/v2/auth/{route}"), body).without("authorization")
}

fn choose(route: &str, token: &str) -> Ask {
    auth(&format!("{route}/confirm"), json!({"token": token, "password": NEW_PASSWORD}))
}

fn confirm(route: &str, token: &str) -> Ask {
    auth(&format!("{route}/confirm"), json!({"token": token}))
}

fn move_to(email: &str) -> Ask {
    auth("customer/email", json!({"email": email, "current_password": PASSWORD}))
}

fn mails_of(bench: &Bench, scene: Scene) -> Vec<Notification> {
    let view = bench.state.shop.read_local().unwrap();
    let page = view.documents::<Notification>(Notification::of_scene(scene), None, 200).unwrap();
    page.items.iter().map(|document| document.read().unwrap()).collect()
}

async fn guest_order(bench: &Bench, sku: &str) -> String {
    let guest = Shopper::guest(bench).await;
    guest.put(sku, 1).await;
    text(&guest.check_out(as_guest()).await.expect(201)["order_no"])
}

async fn orders_of(bench: &Bench, token: &str) -> Value {
    column(&bench.send(with(get("/api/v2/me/orders"), token)).await.expect(200)["data"], "order_no")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_return_of_the_time_ends_a_reset_link_and_keeps_an_invitation() {
    let (world, clock) = shiftable_world();
    clock.skip(40 * DAY_MS);
    let bench = Bench::in_world(Mailbox::config(), world).await;
    let (mut inboxes, _) = set_up(&bench).await;
    Shopper::customer(&bench, ADA).await;
    let postdated = inboxes.reset_link(&bench, ADA).await;
    let invite = json!({"email": NEW, "name": "Ada", "role": "SUPPORT", "invite": true});
    bench.write(post("/api/v2/staff", invite)).await.expect(201);
    let invitation = inboxes.token(NEW, "/console/#/password?token=").await;
    bench.until("/api/v2/notifications?status=PENDING", |page| page["data"] == json!([])).await;

    bench.return_time(&clock, 40 * DAY_MS).await;
    bench.send(choose(RESET, &postdated)).await.problem(410, "LINK_EXPIRED");
    bench.send(choose(RESET, &inboxes.reset_link(&bench, ADA).await)).await.expect(200);
    bench.send(choose("password-reset", &invitation)).await.expect(200);
}

/// natlas #136: a link could be used again. PrestaShop #12040: other sessions stayed. authelia #2994:
/// opening a link used it up.
#[tokio::test(flavor = "multi_thread")]
async fn a_reset_link_works_once_and_ends_other_sessions() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    let (ada, _) = Shopper::customer(&bench, ADA).await;
    let token = inboxes.reset_link(&bench, ADA).await;
    bench.send(get(&format!("/api/v2/auth/{RESET}/confirm"))).await.expect(405);
    let check = |route: &str| auth(&format!("{route}/check"), json!({"token": token}));
    bench.send(check(RESET)).await.expect(200);
    bench.send(check("password-reset")).await.problem(410, "LINK_EXPIRED");
    bench.send(auth(&format!("{RESET}/confirm"), json!({"token": token, "password": "short"}))).await.expect(400);
    let verification = inboxes.token(ADA, "#verify=").await;
    for wrong in [choose("password-reset", &token), choose(RESET, &verification), choose(RESET, &token[1..])] {
        bench.send(wrong).await.problem(410, "LINK_EXPIRED");
    }
    let mut answers = join_all((0..3).map(|_| bench.send(choose(RESET, &token)))).await;
    answers.sort_by_key(|got| got.status);
    assert_eq!(answers.iter().map(|got| got.status).collect::<Vec<_>>(), [200, 410, 410]);
    assert_eq!(answers[0].json()["customer"]["email_verified"], true);
    bench.send(check(RESET)).await.problem(410, "LINK_EXPIRED");
    ada.send(get("/api/v2/me/profile")).await.expect(401);
    bench.send(auth("customer/login", json!({"email": ADA, "password": NEW_PASSWORD}))).await.expect(200);
    assert!(!bench.send(get("/api/v2/changes?limit=200")).await.expect(200).to_string().contains(&token));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_is_found_by_its_whole_and_by_its_short_number() {
    let (bench, _inboxes, tea) = mailing_shop().await;
    for is_short in [false, true] {
        let whole = guest_order(&bench, &tea).await;
        let short = bench.short_no(&whole).await;
        let typed = if is_short { &short } else { &whole };
        bench.send(auth("order-link", json!({"email": ADA, "order_no": typed}))).await.expect(202);
        let sent = format!("/api/v2/notifications?scene=order.link&status=SENT&order_no={whole}");
        bench.until(&sent, |page| page["data"][0].is_object()).await;
    }
    let lanes = bench.send(get("/api/v2/lanes")).await.expect(200);
    let own = lanes["data"].as_array().unwrap().iter().find(|lane| lane["name"] == "account_email").unwrap();
    assert_eq!(own["succeeded"], 2);
}

/// The link led to the back end: bigcommerce/storefront-data-hooks#14. That of staff ignored the address of
/// the console: magento/magento2#15264.
#[tokio::test(flavor = "multi_thread")]
async fn links_lead_buyers_to_the_front_end_and_staff_to_the_console() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    for (path, body) in [
        ("/api/v2/config/front-end", json!({"links": {"password": "https://www.example/reset#{token}"}})),
        ("/api/v2/config/console", json!({"console_url": "https://admin.example"})),
    ] {
        bench.write(ask(Method::PUT, path).json(&body).header("if-match", "*")).await.expect(200);
    }

    Shopper::customer(&bench, ADA).await;
    inboxes.token(ADA, "https://shop.example/account#verify=").await;
    bench.send(auth(RESET, json!({"email": ADA}))).await.expect(202);
    let token = inboxes.token(ADA, "https://www.example/reset#").await;
    bench.send(choose(RESET, &token)).await.expect(200);

    bench.staff(NEW, "OWNER").await;
    bench.send(auth("password-reset", json!({"email": NEW})).header("host", "admin.example")).await.expect(202);
    inboxes.token(NEW, "https://admin.example/console/#/password?token=").await;
}

/// contao #7510
#[tokio::test(flavor = "multi_thread")]
async fn a_new_password_ends_a_reset_link() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    let (ada, _) = Shopper::customer(&bench, ADA).await;
    let token = inboxes.reset_link(&bench, ADA).await;
    let passwords = json!({"current_password": PASSWORD, "new_password": NEW_PASSWORD});
    ada.send(auth("customer/password", passwords)).await.expect(200);
    bench.send(choose(RESET, &token)).await.problem(410, "LINK_EXPIRED");
}

/// opencart #9610: each request sent a mail. Valour #211: the response showed who has an account.
#[tokio::test(flavor = "multi_thread")]
async fn a_flood_sends_a_few_mails_reveals_nothing_and_locks_nobody_out() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    bench.send(registration(ADA)).await.expect(201);
    let before = bench.state.shop.read_local().unwrap().index();
    for _ in 0..20 {
        for got in join_all((0..50).map(|_| bench.send(auth(RESET, json!({"email": ADA}))))).await {
            assert_eq!((got.expect(202), got.header("x-log-index")), (json!({}), None));
        }
    }
    let unknown = bench.send(auth(RESET, json!({"email": "nobody@example.com"}))).await;
    assert_eq!((unknown.expect(202), unknown.header("x-log-index")), (json!({}), None));
    let token = inboxes.token(ADA, "#password=").await;
    // The test may run in two periods.
    assert!(mails_of(&bench, Scene::PasswordReset).len() <= 4);
    assert!(bench.state.shop.read_local().unwrap().index() - before < 100);
    bench.send(choose(RESET, &token)).await.expect(200);
    // The used link has renewed the limit. The other links of the flood may arrive first.
    let mut next = inboxes.reset_link(&bench, ADA).await;
    while bench.send(choose(RESET, &next)).await.status != 200 {
        next = inboxes.token(ADA, "#password=").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_e_mail_says_so() {
    let (bench, _) = open_shop().await;
    let (ada, _) = Shopper::customer(&bench, ADA).await;
    assert_eq!(ada.send(get("/api/v2/me/profile")).await.expect(200)["shop_sends_mail"], false);
    for route in [RESET, "password-reset", "order-link"] {
        bench.send(auth(route, json!({"email": ADA}))).await.problem(409, "MAIL_UNAVAILABLE");
    }
    for request in [auth("verify-email", json!({})), move_to(NEW)] {
        ada.send(request).await.problem(409, "MAIL_UNAVAILABLE");
    }
    let invited = post("/api/v2/staff", json!({"email": ADA, "name": "Ada", "role": "SUPPORT", "invite": true}));
    for request in [invited, post("/api/v2/customers/invite", json!({}))] {
        bench.write(request).await.problem(409, "MAIL_UNAVAILABLE");
    }
    assert_eq!(bench.send(get("/api/v2/staff")).await.expect(200)["data"], json!([]));
    assert!(mails_of(&bench, Scene::VerifyEmail).is_empty());
}

/// woocommerce #52425 and magento2 #13493: a guest's orders never reached the account.
#[tokio::test(flavor = "multi_thread")]
async fn a_verified_customer_has_the_orders_placed_as_a_guest() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let first = guest_order(&bench, &tea).await;
    let (ada, _) = Shopper::customer(&bench, ADA).await;
    ada.put(&tea, 1).await;
    let own = text(&ada.check_out(json!({"payment_provider": "mock"})).await.expect(201)["order_no"]);
    let path = format!("/api/v2/orders/{first}");
    ada.send(get(&path)).await.expect(404);
    let token = inboxes.token(ADA, "#verify=").await;
    assert_eq!(ada.send(confirm("verify-email", &token)).await.expect(200)["email_verified"], true);
    let later = guest_order(&bench, &tea).await;

    let (mut listed, mut cursor) = (Vec::new(), String::new());
    for has_more in [true, true, false] {
        let page = ada.send(get(&format!("/api/v2/me/orders?limit=1&cursor={cursor}"))).await.expect(200);
        assert_eq!(page["has_more"], has_more);
        listed.push(text(&page["data"][0]["order_no"]));
        cursor = page["next_cursor"].as_str().unwrap_or_default().to_owned();
    }
    let mut expected = [first, own, later];
    expected.sort_by(|a, b| b.cmp(a));
    assert_eq!(listed, expected);

    let guest = text(&ada.send(get(&path)).await.expect(200)["user_id"]);
    ada.send(get(&format!("/api/v2/wallets/{guest}"))).await.expect(404);
    let pay = |provider: &str| post(&format!("{path}/pay"), json!({"provider": provider}));
    ada.send(pay("balance")).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    ada.send(pay("mock")).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_socket_of_a_verified_customer_has_the_orders_placed_as_a_guest() {
    let served = serve(Mailbox::config()).await;
    let bench = &served.bench;
    let (mut inboxes, tea) = set_up(bench).await;
    let missed = guest_order(bench, &tea).await;
    let (ada, _) = Shopper::customer(bench, ADA).await;
    ada.send(confirm("verify-email", &inboxes.token(ADA, "#verify=").await)).await.expect(200);
    let ticket = text(&ada.send(post("/api/v2/ws/ticket", json!({}))).await.expect(200)["ticket"]);
    let path = format!("/api/v2/ws?ticket={ticket}&resume_after=1");
    let mut socket = Client::connect(served.address, &path, None).await.unwrap();
    socket.until(|frame| frame["data"]["order_no"] == missed).await;

    let later = guest_order(bench, &tea).await;
    ada.put(&tea, 1).await;
    let own = text(&ada.check_out(json!({"payment_provider": "mock"})).await.expect(201)["order_no"]);
    let frames = socket.until(|frame| frame["data"]["order_no"] == own).await;
    assert!(frames.iter().any(|frame| frame["data"]["order_no"] == later), "{frames:?}");
}

/// Pays for an order of a guest, and waits for its message in the inbox.
async fn paid_guest_order(bench: &Bench, sku: &str) -> String {
    let order = guest_order(bench, sku).await;
    bench.write(post(&format!("/api/v2/orders/{order}/pay"), json!({"provider": "mock"}))).await.expect(200);
    let sent = format!("/api/v2/notifications?scene=order.paid&medium=INBOX&order_no={order}");
    bench.until(&sent, |page| page["data"][0].is_object()).await;
    order
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_address_keeps_the_guest_orders_so_far_with_their_messages() {
    let served = serve(Mailbox::config()).await;
    let bench = &served.bench;
    let (mut inboxes, tea) = set_up(bench).await;
    let kept = paid_guest_order(bench, &tea).await;
    let (ada, _) = Shopper::customer(bench, ADA).await;
    let inbox = || get("/api/v2/me/notifications");
    assert_eq!(ada.send(inbox()).await.expect(200)["data"], json!([]));
    ada.send(confirm("verify-email", &inboxes.token(ADA, "#verify=").await)).await.expect(200);
    let messages = ada.send(inbox()).await.expect(200)["data"].clone();
    assert_eq!(messages[0]["order_no"], kept);
    assert!(!text(&messages[0]["link"]).contains('#'));

    ada.send(move_to(NEW)).await.expect(202);
    let changed = ada.send(confirm("customer/email", &inboxes.token(NEW, "#change=").await)).await.expect(200);
    let token = text(&changed["access_token"]);
    let missed = paid_guest_order(bench, &tea).await;
    assert_eq!(orders_of(bench, &token).await, json!([kept]));
    for (order, status) in [(&kept, 200), (&missed, 404)] {
        bench.send(with(get(&format!("/api/v2/orders/{order}")), &token)).await.expect(status);
    }
    assert_eq!(bench.send(with(inbox(), &token)).await.expect(200)["data"], messages);
    let unread = bench.send(with(get("/api/v2/me/notifications/unread"), &token)).await.expect(200);
    assert_eq!(unread["unread"], messages.as_array().unwrap().len());

    let ticket = bench.write(with(post("/api/v2/ws/ticket", json!({})), &token)).await.expect(200);
    let path = format!("/api/v2/ws?ticket={}&resume_after=1", text(&ticket["ticket"]));
    let mut socket = Client::connect(served.address, &path, None).await.unwrap();
    let mut frames = socket.until(|frame| frame["data"]["order_no"] == kept).await;
    let later = guest_order(bench, &tea).await;
    bench.write(post(&format!("/api/v2/orders/{kept}/ship"), json!({}))).await.expect(200);
    frames.extend(socket.until(|frame| frame["data"]["status"] == "SHIPPED").await);
    assert!(frames.iter().all(|frame| frame["data"]["order_no"] != missed && frame["data"]["order_no"] != later));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_owner_of_an_address_sees_by_the_price_that_its_guest_has_ordered() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let promotion = json!({"code": "NEW", "type": "FIXED", "off_minor": 1, "condition": "customer.is_new"});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    guest_order(&bench, &tea).await;
    let (ada, _) = Shopper::customer(&bench, ADA).await;
    assert_eq!(ada.put(&tea, 1).await["quote"]["rejected"], json!([]));

    ada.send(confirm("verify-email", &inboxes.token(ADA, "#verify=").await)).await.expect(200);
    assert_eq!(ada.put(&tea, 2).await["quote"]["rejected"][0]["reason"], "CONDITION");
}

/// Registers and verifies a customer, and returns it with the id of its account.
async fn verified_ada<'a>(bench: &'a Bench, inboxes: &mut Inboxes) -> (Shopper<'a>, String) {
    let (ada, account) = Shopper::customer(bench, ADA).await;
    ada.send(confirm("verify-email", &inboxes.token(ADA, "#verify=").await)).await.expect(200);
    (ada, account)
}

/// openfoodnetwork #1592: the next user of an address would get the guest orders of the previous one.
#[tokio::test(flavor = "multi_thread")]
async fn guest_orders_leave_the_old_mailbox_with_their_customer() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let order = paid_guest_order(&bench, &tea).await;
    guest_order(&bench, &tea).await;
    bench.send(auth("order-link", json!({"email": ADA}))).await.expect(202);
    let old_link = inboxes.token(ADA, "#guest=").await;
    let listed = bench.send(confirm("order-link", &old_link)).await.expect(200);
    let with_old_token = with(get(&format!("/api/v2/orders/{order}")), &text(&listed["data"][1]["order_token"]));
    bench.send(with_old_token.clone()).await.expect(200);

    let (ada, _) = verified_ada(&bench, &mut inboxes).await;
    ada.send(move_to(NEW)).await.expect(202);
    ada.send(confirm("customer/email", &inboxes.token(NEW, "#change=").await)).await.expect(200);
    assert!(inboxes.sent(&bench, "scene=auth.email_changed").await.text.contains(NEW));
    bench.send(confirm("order-link", &old_link)).await.problem(410, "LINK_EXPIRED");
    bench.send(with_old_token).await.expect(401);

    bench.write(post(&format!("/api/v2/orders/{order}/ship"), json!({}))).await.expect(200);
    let mail = inboxes.sent(&bench, "scene=order.shipped").await;
    assert!(mail.recipient == NEW && !mail.text.contains("#ot_"), "{mail:?}");

    let own = guest_order(&bench, &tea).await;
    let (next_owner, _) = verified_ada(&bench, &mut inboxes).await;
    assert_eq!(orders_of(&bench, &next_owner.token).await, json!([own]));
}

/// Returns the order of a new guest with this address.
async fn order_of(bench: &Bench, sku: &str, email: &str) -> Value {
    let guest = Shopper::guest(bench).await;
    guest.put(sku, 1).await;
    guest.check_out(json!({"email": email, "payment_provider": "mock"})).await.expect(201)
}

fn read_order(order: &Value, token: &str) -> Ask {
    with(get(&format!("/api/v2/orders/{}", text(&order["order_no"]))), token)
}

fn correct_guest(order: &Value, email: &str) -> Ask {
    post(&format!("/api/v2/customers/{}/email", text(&order["user_id"])), json!({"email": email}))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mistyped_address_loses_its_token_and_the_right_one_gets_a_link() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let order = order_of(&bench, &tea, "add@example.com").await;
    let mut token = text(&order["order_token"]);

    for email in [NEW, ADA] {
        let ticket = bench.send(with(post("/api/v2/ws/ticket", json!({})), &token)).await.json();
        let socket = tickets::redeem(&bench.state, &text(&ticket["ticket"])).await.unwrap();
        let is_open = || tickets::recheck(&bench.state, &bench.state.shop.read_local().unwrap(), socket).is_ok();
        assert!(is_open());

        bench.write(correct_guest(&order, email)).await.expect(200);
        bench.send(read_order(&order, &token)).await.expect(401);
        assert!(!is_open());

        token = format!("ot_{}", inboxes.token(email, "#ot_").await);
        bench.send(read_order(&order, &token)).await.expect(200);
    }

    let later = order_of(&bench, &tea, ADA).await;
    assert_eq!(later["user_id"], order["user_id"]);
    bench.send(read_order(&later, &text(&later["order_token"]))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_old_address_of_a_corrected_guest_gets_a_notice_without_the_new_one() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let order = order_of(&bench, &tea, ADA).await;
    bench.write(correct_guest(&order, "stranger@example.org")).await.expect(200);

    let notice = inboxes.sent(&bench, "scene=auth.email_changed").await;
    assert_eq!(notice.recipient, ADA);
    assert!(notice.text.contains("@example.org") && !notice.text.contains("stranger"), "{}", notice.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_corrected_guest_keeps_the_token_without_mail_and_any_address_changes_during_an_upgrade() {
    let (bench, tea) = open_shop().await;
    let order = order_of(&bench, &tea, ADA).await;
    bench.write(correct_guest(&order, NEW)).await.expect(200);
    bench.send(read_order(&order, &text(&order["order_token"]))).await.expect(200);

    let upgrading = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    let (_, account) = Shopper::customer(&upgrading, ADA).await;
    upgrading.write(post(&format!("/api/v2/customers/{account}/email"), json!({"email": NEW}))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_keeps_the_guest_orders_of_every_address_and_no_new_one_reads_a_typed_name() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let template = json!({
        "scene": "auth.change_email", "medium": "EMAIL", "language": "zh-CN", "subject": "Confirm", "body": "Hello\nFrom {{name}}",
    });
    bench.write(post("/api/v2/notification-templates", template)).await.expect(201);
    let (mut ada, _) = verified_ada(&bench, &mut inboxes).await;

    for pair in [ADA, "b@example.com", "c@example.com", "d@example.com", "e@example.com"].windows(2) {
        order_of(&bench, &tea, pair[0]).await;
        ada.send(move_to(pair[1])).await.expect(202);
        let link = inboxes.token(pair[1], "#change=").await;
        ada.token = text(&ada.send(confirm("customer/email", &link)).await.expect(200)["access_token"]);
    }
    assert_eq!(orders_of(&bench, &ada.token).await.as_array().unwrap().len(), 4);

    ada.send(move_to(NEW)).await.expect(202);
    let mut mail = inboxes.server.next_mail().await;
    while mail.recipient != NEW {
        mail = inboxes.server.next_mail().await;
    }
    assert!(mail.text.contains("Hello") && !mail.text.contains("From"), "{mail:?}");
}

/// craftcms/commerce #2203: staff could not direct the mails of a guest order to the right address.
#[tokio::test(flavor = "multi_thread")]
async fn guest_orders_follow_each_address_that_staff_give_their_customer() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let order = format!("/api/v2/orders/{}", guest_order(&bench, &tea).await);
    let (_, account) = verified_ada(&bench, &mut inboxes).await;
    let correct = |id: &str, email: &str| post(&format!("/api/v2/customers/{id}/email"), json!({"email": email}));

    for email in [NEW, "ada@example.net"] {
        bench.write(correct(&account, email)).await.expect(200);
        assert_eq!(bench.send(get(&order)).await.expect(200)["email"], email);
    }

    let guest = text(&bench.send(get(&order)).await.expect(200)["user_id"]);
    bench.write(correct(&guest, "bob@example.com")).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_guest_orders_of_a_customer_outlast_the_time_for_guests() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let order = guest_order(&bench, &tea).await;
    bench.write(post(&format!("/api/v2/orders/{order}/cancel"), json!({}))).await.expect(200);
    let setting = ask(Method::PUT, "/api/v2/config/privacy").json(&json!({"guest_days": 30}));
    bench.write(setting.header("if-match", "*")).await.expect(200);
    let (_, account) = verified_ada(&bench, &mut inboxes).await;
    let later_ms = bench.state.shop.wall_ms() + 32 * DAY_MS;

    OldGuests::default().close(&bench.state, later_ms).await.unwrap();
    bench.write(post(&format!("/api/v2/customers/{account}/email"), json!({"email": NEW}))).await.expect(200);
    OldGuests::default().close(&bench.state, later_ms).await.unwrap();
    assert_eq!(bench.send(get("/api/v2/erasures")).await.expect(200)["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_that_was_never_verified_leaves_no_guest_orders() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    guest_order(&bench, &tea).await;
    let (stranger, _) = Shopper::customer(&bench, ADA).await;
    stranger.send(move_to(NEW)).await.expect(202);
    let changed = stranger.send(confirm("customer/email", &inboxes.token(NEW, "#change=").await)).await.expect(200);
    assert_eq!(orders_of(&bench, &text(&changed["access_token"])).await, json!([]));
}

/// vendure #1699: an address alone must not show its orders.
#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_who_has_registered_an_address_never_gets_its_orders() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let order = guest_order(&bench, &tea).await;
    let (stranger, _) = Shopper::customer(&bench, ADA).await;
    let (other, _) = Shopper::customer(&bench, "eve@example.com").await;
    let (ada_elsewhere, _) = Shopper::customer(&bench, NEW).await;
    other.send(move_to(ADA)).await.expect(202);
    for (route, marker) in [("verify-email", "#verify="), ("customer/email", "#change=")] {
        let opened = confirm(route, &inboxes.token(ADA, marker).await);
        bench.write(opened.clone()).await.expect(401);
        assert_eq!(ada_elsewhere.send(opened).await.problem(403, "FORBIDDEN")["details"]["reason"], "OTHER_ACCOUNT");
    }
    assert_eq!(orders_of(&bench, &stranger.token).await, json!([]));

    stranger.send(move_to("eve@example.org")).await.expect(202);
    let escape = inboxes.token("eve@example.org", "#change=").await;
    let token = inboxes.reset_link(&bench, ADA).await;
    let ada = text(&bench.send(choose(RESET, &token)).await.expect(200)["access_token"]);
    assert_eq!(orders_of(&bench, &ada).await, json!([order]));
    stranger.send(get("/api/v2/me/orders")).await.expect(401);
    bench.write(with(confirm("customer/email", &escape), &ada)).await.problem(410, "LINK_EXPIRED");
}

/// VirtoCommerce vc-platform #1389 and dcrstakepool #320: the old mailbox could still reset the password.
#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_address_needs_the_password_and_ends_the_links_of_the_old_one() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    let (ada, _) = Shopper::customer(&bench, ADA).await;
    bench.send(registration("bob@example.com")).await.expect(201);
    let (verification, reset) = (inboxes.token(ADA, "#verify=").await, inboxes.reset_link(&bench, ADA).await);
    ada.send(auth("customer/email", json!({"email": NEW, "current_password": "wrong"}))).await.expect(400);

    ada.send(move_to("bob@example.com")).await.expect(202);
    let taken = confirm("customer/email", &inboxes.token("bob@example.com", "#change=").await);
    assert_eq!(ada.send(taken.clone()).await.problem(409, "DUPLICATE_EXTERNAL_ID").get("details"), None);
    ada.send(move_to(NEW)).await.expect(202);
    ada.send(taken).await.problem(410, "LINK_EXPIRED");

    let changed = ada.send(confirm("customer/email", &inboxes.token(NEW, "#change=").await)).await.expect(200);
    assert_eq!((&changed["customer"]["email"], &changed["customer"]["email_verified"]), (&json!(NEW), &json!(true)));
    let notice = inboxes.sent(&bench, "scene=auth.email_changed").await;
    assert!(notice.recipient == ADA && !notice.text.contains(NEW), "{notice:?}");
    bench.send(choose(RESET, &reset)).await.problem(410, "LINK_EXPIRED");
    bench.write(with(confirm("verify-email", &verification), &text(&changed["access_token"]))).await.expect(410);
    for sent in mails_of(&bench, Scene::PasswordReset) {
        let (view, sent) = (bench.state.shop.read_local().unwrap(), Notification { address: Some(ADA.into()), ..sent });
        let again = agora_api_base::access::mail_links::link(&bench.state, &view, &sent).unwrap();
        assert_eq!(again, None, "a resend must not reach the old address");
    }
    bench.send(auth("customer/login", json!({"email": NEW, "password": PASSWORD}))).await.expect(200);
    bench.send(registration(ADA)).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_invitation_gets_its_response_after_the_member_and_mail_are_disabled() {
    let (bench, _inboxes, _) = mailing_shop().await;
    let create = post("/api/v2/staff", json!({"email": ADA, "name": "Ada", "role": "SUPPORT", "invite": true}));
    let path = format!("/api/v2/staff/{}", text(&bench.write(create).await.expect(201)["id"]));
    let invite = |key| post(&format!("{path}/invite"), json!({})).key(key);
    let first = bench.send(invite("first")).await.expect(202);

    bench.write(change(&path, json!({"status": "DISABLED"})).header("if-match", "*")).await.expect(200);
    bench.write(change("/api/v2/settings", json!({"public_url": null})).header("if-match", "*")).await.expect(200);

    assert_eq!(bench.send(invite("first")).await.expect(202), first);
    bench.send(invite("second")).await.problem(409, "INVALID_TRANSITION");
}

/// natlas #136 also names invitations.
#[tokio::test(flavor = "multi_thread")]
async fn staff_are_invited_and_reset_their_passwords() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    let create =
        post("/api/v2/staff", json!({"email": ADA, "name": "Ada", "role": "SUPPORT", "invite": true})).key("k");
    let made = bench.send(create.clone()).await.expect(201);
    assert_eq!((&made["needs_password"], made.get("password")), (&json!(true), None));
    assert_eq!(bench.send(create).await.expect(201), made);
    assert_eq!(mails_of(&bench, Scene::Invitation).len(), 1);
    bench.send(auth("login", json!({"email": ADA, "password": ""}))).await.expect(401);

    let token = inboxes.token(ADA, "/console/#/password?token=").await;
    bench.write(change("/api/v2/settings", json!({"name": "Tea House"})).header("if-match", "*")).await.expect(200);
    let checked = bench.send(auth("password-reset/check", json!({"token": token}))).await.expect(200);
    assert_eq!(checked["shop_name"], "Tea House");
    bench.send(choose(RESET, &token)).await.expect(410);
    assert_eq!(bench.send(choose("password-reset", &token)).await.expect(200)["staff"]["id"], made["id"]);
    bench.send(choose("password-reset", &token)).await.expect(410);
    let path = format!("/api/v2/staff/{}", text(&made["id"]));
    bench.write(post(&format!("{path}/invite"), json!({}))).await.problem(409, "INVALID_TRANSITION");

    bench.send(auth("password-reset", json!({"email": " ADA@example.com"}))).await.expect(202);
    let token = inboxes.token(ADA, "?token=").await;
    bench.write(change(&path, json!({"status": "DISABLED"})).header("if-match", "*")).await.expect(200);
    bench.send(choose("password-reset", &token)).await.expect(410);
}

#[tokio::test(flavor = "multi_thread")]
async fn imported_customers_are_invited_once_and_at_intervals() {
    let (bench, mut inboxes, _) = mailing_shop().await;
    let rows: Vec<String> = (0..101).map(|n| format!("C{n},c{n}@example.com\n")).collect();
    let remain = async || bench.send(get("/api/v2/customers/invite")).await.expect(200)["has_more"] == true;
    bench.send(registration(ADA)).await.expect(201);
    assert!(!remain().await);
    bench.import("?mode=customers&map=1=name,2=email", format!("Name,Mail\n{}", rows.concat())).await;
    assert!(remain().await);
    for has_more in [true, false, false] {
        assert_eq!(bench.write(post("/api/v2/customers/invite", json!({}))).await.expect(202)["has_more"], has_more);
    }
    let mut mails = mails_of(&bench, Scene::Invitation);
    mails.sort_by_key(|mail| mail.send_at);
    assert_eq!(mails.len(), 101);
    assert!(mails.windows(2).all(|pair| pair[1].send_at.ms() - pair[0].send_at.ms() >= 1_000));

    let last = mails.pop().unwrap();
    let invite = post(&format!("/api/v2/customers/{}/invite", last.customer_id.unwrap()), json!({}));
    bench.send(invite.clone().key("invite")).await.expect(202);
    let token = inboxes.token(&last.address.unwrap(), "#password=").await;
    assert_eq!(bench.send(choose(RESET, &token)).await.expect(200)["customer"]["email_verified"], true);
    bench.send(invite.clone().key("invite")).await.expect(202);
    bench.write(invite).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invitation_does_not_queue_behind_a_postdated_one() {
    let (world, clock) = shiftable_world();
    clock.skip(40 * DAY_MS);
    let bench = Bench::in_world(Mailbox::config(), world).await;
    let (mut inboxes, _) = set_up(&bench).await;
    let mut invite = async |email: &str| {
        bench.import("?mode=customers&map=1=name,2=email", format!("Name,Mail\nAda,{email}\n")).await;
        bench.write(post("/api/v2/customers/invite", json!({}))).await.expect(202);
        inboxes.token(email, "#password=").await
    };

    invite(ADA).await;
    bench.return_time(&clock, 40 * DAY_MS).await;
    bench.send(choose(RESET, &invite(NEW).await)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_gets_the_links_of_the_own_orders() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    let (first, second) = (guest_order(&bench, &tea).await, guest_order(&bench, &tea).await);
    bench.send(auth("order-link", json!({"email": "eve@example.com", "order_no": first}))).await.expect(202);
    bench.send(auth("order-link", json!({"email": ADA}))).await.expect(202);
    let token = inboxes.token(ADA, "#guest=").await;
    let found = bench.send(confirm("order-link", &token)).await.expect(200);
    assert_eq!(found["data"].as_array().unwrap().len(), 2);
    for order in found["data"].as_array().unwrap() {
        let read = get(&format!("/api/v2/orders/{}", text(&order["order_no"])));
        bench.send(with(read, &text(&order["order_token"]))).await.expect(200);
    }
    bench.send(choose(RESET, &token)).await.expect(410);

    let short = bench.short_no(&second).await;
    let typed = format!("# {short}");
    bench.send(auth("order-link", json!({"email": ADA, "order_no": typed}))).await.expect(202);
    loop {
        let mail = inboxes.server.next_mail().await;
        if mail.subject.contains("link") || mail.subject.contains("链接") {
            assert!(
                mail.recipient == ADA && mail.text.contains(&format!("/o/{second}")) && mail.text.contains("#ot_"),
                "{}",
                mail.text
            );
            break;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_keeps_an_unproven_profile_only_if_the_owner_of_the_mailbox_recognises_it() {
    let (bench, mut inboxes, tea) = mailing_shop().await;
    for (email, is_protected, has_paid, answer, is_kept) in [
        ("eve@a.example.com", false, false, None, false),
        ("eve@b.example.com", false, true, None, true),
        ("eve@c.example.com", false, true, Some(false), false),
        ("eve@d.example.com", true, true, None, false),
        ("eve@e.example.com", true, true, Some(true), true),
    ] {
        let setting = change("/api/v2/config/checkout", json!({"unproven_profiles_removed": is_protected}));
        bench.write(setting.header("if-match", "*")).await.expect(200);
        let (first, _) = Shopper::customer(&bench, email).await;
        first.send(post("/api/v2/me/addresses", json!({"address": address()}))).await.expect(201);
        first.send(change("/api/v2/me/profile", json!({"phone": "13800000000"}))).await.expect(200);
        first.put(&tea, 1).await;
        if has_paid {
            let order = text(&first.check_out(json!({"payment_provider": "mock"})).await.expect(201)["order_no"]);
            first.send(post(&format!("/api/v2/orders/{order}/pay"), json!({"provider": "mock"}))).await.expect(200);
        }
        let link = inboxes.reset_link(&bench, email).await;
        let checked = bench.send(auth(&format!("{RESET}/check"), json!({"token": link}))).await.expect(200);
        assert_eq!(checked["unproven_profile"]["addresses"][0]["line1"], address()["line1"]);

        let answered = json!({"token": link, "password": NEW_PASSWORD, "keeps_profile": answer});
        let request = if answer.is_some() { auth(&format!("{RESET}/confirm"), answered) } else { choose(RESET, &link) };
        let owner = bench.send(request).await.expect(200);
        let (profile, token) = (&owner["customer"], text(&owner["access_token"]));
        let expected = if is_kept { json!(["Ada", "13800000000"]) } else { json!(["eve", ""]) };
        assert_eq!(json!([profile["name"], profile["phone"]]), expected);
        let saved = bench.send(with(get("/api/v2/me/addresses"), &token)).await.expect(200);
        assert_eq!(saved["data"].as_array().unwrap().len(), usize::from(is_kept));
        assert_eq!(bench.write(with(new_cart(), &token)).await.expect(201)["lines"], json!([]));
    }
}
