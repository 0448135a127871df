//! Promise: a slow log does not slow down e-mails.

use std::{collections::BTreeSet, time::Duration};

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Notification, Scene},
};
use agora_domain::{Command, document::ListKey, messages::Medium};

use super::{
    lagging_node::{HeldNode, ReleaseOnDrop, held_disk},
    *,
};
use crate::tests::mailbox::Mailbox;

/// Stores copies of the shop's first e-mail.
async fn copy_mail(bench: &Bench, count: usize, due_ms: i64) {
    let shop = &bench.state.shop;
    let view = shop.read_local().unwrap();
    let ids = view.document_ids::<Notification>(ListKey::ALL, None, false);
    let mut all = ids.map(|id| view.document(id.unwrap()).unwrap().unwrap().read::<Notification>().unwrap());
    let mail = all.find(|message| message.medium == Medium::Email).unwrap();

    let lineage = bench.state.lineage().unwrap();
    let mut copy = Notification::new(Scene::OrderConfirmed, Medium::Email, lineage, due_ms);
    copy.customer_id = mail.customer_id;
    copy.order_id = mail.order_id;

    let request = write_once(&bench.state, Command::Documents(vec![copy.create(); count]));
    accepted(shop.submit(request, tokio::time::Instant::now() + Duration::from_secs(30)).await.unwrap()).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn mails_leave_while_the_results_of_earlier_ones_wait() {
    let held = HeldNode::default();
    let bench = Bench::in_world(Mailbox::config(), World::real(Arc::new(held_disk(1, &held)))).await;
    bench
        .write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["cash_on_delivery"]})))
        .await
        .expect(200);
    let mut mailbox = Mailbox::start();
    let mut channel = mailbox.channel();
    channel["scenes"] = json!(["order.confirmed"]);
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);

    let guest = Shopper::guest(&bench).await;
    guest.put(&bench.sku("TEA", 1_000, 500).await, 1).await;
    let body = json!({"email": "ada@example.com", "payment_provider": "cash_on_delivery", "address": address()});
    guest.check_out(body).await.expect(201);
    mailbox.next_mail().await;

    let _release = ReleaseOnDrop(Arc::clone(&held));
    let mut ids = BTreeSet::new();
    // A round proves nothing if its mails are due before the rows are held.
    for delay_ms in [500, 4_000, 20_000] {
        let due_ms = bench.state.shop.wall_ms() + delay_ms;
        copy_mail(&bench, 30, due_ms).await;
        held.store(1, Ordering::SeqCst);
        let is_held_in_time = bench.state.shop.wall_ms() < due_ms;

        for count in 1..=30 {
            assert!(ids.insert(mailbox.next_mail().await.headers["message-id"].clone()));
            if count == 20 {
                held.store(0, Ordering::SeqCst);
            }
        }
        if is_held_in_time {
            return;
        }
    }
    panic!("the rows were never held in time");
}
