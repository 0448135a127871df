//! Responses about one object that fit no order of operations, or only one that disagrees with the
//! clients' clock.

use super::*;

#[test]
fn a_stale_read_is_rejected() {
    let with = |from, is_stale| {
        let mut shop = open();
        let old = shop.story.read((12, 14), shop.read_stock()).clone();
        shop.story.write((20, 30), shop.receive(5));
        let read = shop.story.read((from, from + 10), shop.read_stock());
        if is_stale {
            (read.reply, read.index) = (old.reply, old.index);
        }
        shop.story.run()
    };
    rejected(&with(40, true), "had been returned before");
    passes(&with(40, false));
    // The write had not been acknowledged yet.
    passes(&with(25, true));
}

#[test]
fn a_read_that_misses_or_repeats_an_order_is_rejected() {
    let with = |reserved, version| {
        let mut shop = open();
        shop.story.write((20, 30), shop.place(3));
        show(&mut shop.story.read((40, 50), shop.read_stock()).reply, 10, reserved, version);
        shop.story.run()
    };
    for (reserved, version) in [(0, 1), (3, 3), (6, 3)] {
        rejected(&with(reserved, version), "was returned");
    }
    passes(&with(3, 2));
}

#[test]
fn a_lost_write_missing_in_later_reads_is_rejected() {
    let with = |reserved, version| {
        let mut shop = open();
        shop.story.write((20, 30), shop.place(3));
        shop.story.write((40, 50), shop.place(4));
        let mut data = shop.story.run();
        let stock = data.finals.nodes.get_mut(&1).and_then(|node| node.stocks.values_mut().next()).expect("a SKU");
        (stock.reserved, stock.available, stock.version) = (reserved, 10 - reserved, version);
        data
    };
    rejected(&with(3, 2), "node 1 at the end");
    passes(&with(7, 3));
}

#[test]
fn an_oversold_sku_without_events_is_rejected() {
    let with = |units: u32| {
        let mut shop = open();
        let first = shop.story.write((20, 30), shop.place(6)).reply.clone();
        let second = shop.story.write((22, 32), shop.place(units));
        if is_refused(second) {
            second.reply = first;
            let order = order_of(&mut second.reply).expect("an order");
            (order.id, order.total) = ("ord_another".to_owned(), 100 * i64::from(units));
            order.lines[0].quantity = units;
        }
        shop.story.run()
    };
    rejected(&with(5), "not in the feed");
    passes(&with(4));
}

#[test]
fn an_unknown_write_with_two_effects_is_rejected() {
    let with = |effects_ms: &[u64]| {
        let mut shop = open();
        shop.story.lost((20, 30), shop.receive(5), effects_ms);
        shop.story.read((40, 50), shop.read_stock());
        shop.story.run()
    };
    rejected(&with(&[25, 35]), "took effect again");
    passes(&with(&[25]));
    passes(&with(&[]));
}

#[test]
fn an_effect_before_the_request_is_rejected() {
    let with = |from| {
        let mut shop = open();
        shop.story.lost((from, from + 10), shop.receive(5), &[20]);
        shop.story.read((40, 50), shop.read_stock());
        shop.story.run()
    };
    rejected(&with(55), "had been returned before the request");
    passes(&with(45));
}

#[test]
fn an_unknown_write_may_take_effect_much_later() {
    let mut shop = open();
    shop.story.read((40, 50), shop.read_stock());
    shop.story.lost((20, 30), shop.receive(5), &[55]);
    shop.story.read((60, 70), shop.read_stock());
    passes(&shop.story.run());
}

#[test]
fn a_false_refusal_is_rejected() {
    let with = |available| {
        let mut shop = open();
        shop.story.write((20, 30), shop.place(4));
        let Reply::Refused { refusal, .. } = &mut shop.story.write((25, 40), shop.place(12)).reply else {
            panic!("only ten units are available")
        };
        refusal.shortages[0].available = available;
        shop.story.run()
    };
    rejected(&with(0), "was never true");
    passes(&with(6));
    // The refused request may have been decided before the other order.
    passes(&with(10));
}

#[test]
fn a_false_not_found_is_rejected() {
    let with = |is_there: bool| {
        let mut shop = open();
        let sku = if is_there { shop.sku.clone() } else { "sku_never".to_owned() };
        let missing = Reply::NotDone { status: 404, code: "NOT_FOUND".to_owned() };
        shop.story.call((20, 30), Op::AdjustStock { sku, delta: 1 }, missing, None);
        shop.story.run()
    };
    rejected(&with(true), "the object in the request existed");
    passes(&with(false));
}

#[test]
fn an_order_both_paid_and_cancelled_is_rejected() {
    let with = |is_paid: bool| {
        let mut shop = open();
        shop.story.write((12, 15), shop.add_money(400));
        let order = shop.story.make((20, 30), shop.place(4));
        shop.story.write((40, 60), Op::Pay { order: order.clone() });
        let cancelled = order_of(&mut shop.story.write((40, 60), Op::Cancel { order }).reply).expect("an order");
        if !is_paid {
            cancelled.steps.remove(1);
            cancelled.version -= 1;
        }
        shop.story.run()
    };
    rejected(&with(false), "version 2 was returned");
    passes(&with(true));
}

#[test]
fn an_order_that_returns_to_an_earlier_status_is_rejected() {
    let with = |is_old| {
        let mut shop = open();
        let order = shop.story.make((20, 30), shop.place(4));
        let old = shop.story.read((32, 35), Op::ReadOrder { order: order.clone() }).reply.clone();
        shop.story.write((40, 50), Op::Cancel { order: order.clone() });
        let read = shop.story.read((60, 70), Op::ReadOrder { order });
        if is_old {
            read.reply = old;
        }
        shop.story.run()
    };
    rejected(&with(true), "version 1 was returned");
    passes(&with(false));
}

#[test]
fn a_missing_acknowledged_order_is_rejected() {
    let with = |from| {
        let mut shop = open();
        let order = shop.story.make((20, 30), shop.place(4));
        let read = shop.story.read((from, 70), Op::ReadOrder { order });
        read.reply = Reply::NotDone { status: 404, code: "NOT_FOUND".to_owned() };
        read.index = None;
        shop.story.run()
    };
    rejected(&with(60), "found nothing");
    passes(&with(25));
}

#[test]
fn money_spent_twice_is_rejected() {
    let with = |units| {
        let mut shop = open();
        shop.story.write((12, 15), shop.add_money(500));
        for order in [shop.story.make((20, 30), shop.place(units)), shop.story.make((20, 30), shop.place(3))] {
            let Some(Answer::Order(unpaid)) = shop.story.shop.read(&Op::ReadOrder { order: order.clone() }) else {
                panic!("the order must be placed")
            };
            let paid = shop.story.write((60, 80), Op::Pay { order });
            if is_refused(paid) {
                let steps = unpaid.steps.iter().cloned().chain([("PAID".to_owned(), paid.index.unwrap_or(0))]);
                let order = Order { status: "PAID".to_owned(), version: 2, steps: steps.collect(), ..unpaid };
                paid.reply = Reply::Yes { status: 200, answer: Answer::Order(order) };
            }
        }
        shop.story.run()
    };
    rejected(&with(3), "not in the feed");
    passes(&with(2));
}

#[test]
fn a_paid_order_refused_for_lack_of_money_is_rejected() {
    let with = |is_paid: bool| {
        let mut shop = open();
        let order = shop.story.make((20, 30), shop.place(4));
        if is_paid {
            shop.story.write((32, 34), shop.add_money(400));
            shop.story.write((36, 38), Op::Pay { order: order.clone() });
        }
        let refusal = Refusal { code: "INSUFFICIENT_BALANCE".to_owned(), money: Some((400, 0)), ..Refusal::default() };
        let index = shop.story.shop.begin_entry(1, 50);
        shop.story.call((40, 50), Op::Pay { order }, Reply::Refused { status: 409, refusal }, Some(index));
        shop.story.run()
    };
    rejected(&with(true), "was not unpaid");
    passes(&with(false));
}

#[test]
fn two_changes_of_one_version_are_rejected() {
    let with = |expected| {
        let mut shop = open();
        shop.story.write((20, 40), shop.change_sku(1, Some(120), None));
        let second = shop.story.write((20, 40), shop.change_sku(expected, Some(130), None));
        if is_refused(second) {
            let sku = Sku { id: shop.sku.clone(), code: "A".to_owned(), price: 130, sellable: true, version: 2 };
            second.reply = Reply::Yes { status: 200, answer: Answer::Sku(sku) };
        }
        shop.story.run()
    };
    rejected(&with(1), "neither in the feed nor already as requested");
    passes(&with(2));
}

#[test]
fn a_version_written_twice_is_rejected() {
    let with = |on_hand, version| {
        let mut shop = open();
        shop.story.write((20, 40), shop.receive(5));
        show(&mut shop.story.write((20, 40), shop.receive(5)).reply, on_hand, 0, version);
        shop.story.run()
    };
    rejected(&with(15, 2), "was returned");
    passes(&with(20, 3));
}

#[test]
fn a_sale_at_an_old_price_is_rejected() {
    let with = |from| {
        let mut shop = open();
        shop.story.write((from, from + 10), shop.place(2));
        shop.story.write((20, 40), shop.change_sku(1, Some(120), None));
        shop.story.run()
    };
    rejected(&with(50), "had been returned before the request");
    passes(&with(30));
}

#[test]
fn an_order_may_expire_after_the_last_call() {
    let with = |reserved, version| {
        let mut shop = open();
        let order = shop.story.make((20, 30), shop.place(4));
        let early = shop.story.shop.finals();
        shop.story.expire(TTL_MS + 30, &order);
        let mut data = shop.story.run();
        // A node may have returned its state before the order expired.
        data.finals.nodes.insert(2, early);
        let stock = data.finals.nodes.get_mut(&1).and_then(|node| node.stocks.values_mut().next()).expect("a SKU");
        (stock.reserved, stock.available, stock.version) = (reserved, 10 - reserved, version);
        data
    };
    passes(&with(0, 3));
    rejected(&with(0, 2), "node 1 at the end");
    rejected(&with(4, 3), "node 1 at the end");
}

#[test]
fn an_order_that_expired_early_is_rejected() {
    let with = |at_ms| {
        let mut shop = open();
        let order = shop.story.make((20, 30), shop.place(4));
        shop.story.expire(TTL_MS + 30, &order);
        shop.story.read((at_ms, at_ms + 10), Op::ReadOrder { order });
        shop.story.run()
    };
    rejected(&with(60_000), "ahead of the clients' clock");
    passes(&with(TTL_MS + 1_000));
}

#[test]
fn a_placed_order_reported_as_refused_is_rejected() {
    let with = |is_hidden: bool| {
        let mut shop = open();
        shop.story.write((12, 14), shop.change_sku(1, None, Some(false)));
        // The SKU is not on sale when the batch is sent, but when it is decided, so either response
        // could be true.
        shop.story.write((20, 22), shop.change_sku(2, None, Some(true)));
        let placed = shop.story.write((18, 30), Op::PlaceBatch(vec![shop.basket(3)]));
        if is_hidden {
            let refusal = Refusal { code: "SKU_NOT_SELLABLE".to_owned(), ..Refusal::default() };
            placed.reply = Reply::Yes { status: 200, answer: Answer::Orders(vec![Item::Refused(refusal)]) };
        }
        shop.story.run()
    };
    rejected(&with(true), "0 orders are returned, but 1 were placed");
    passes(&with(false));
}

#[test]
fn a_node_without_acknowledged_writes_is_rejected() {
    let with = |is_behind: bool, has_finals: bool| {
        let mut shop = open();
        let early = shop.story.shop.clone();
        if is_behind {
            shop.story.write((20, 30), shop.place(3));
        }
        let mut data = shop.story.run();
        data.feeds.insert(2, early.feed().to_vec());
        if has_finals {
            data.finals.nodes.insert(2, early.finals());
        }
        data
    };
    rejected(&with(true, false), "the feed of node 2 ends at");
    rejected(&with(true, true), "node 2 at the end: it ends at");
    passes(&with(false, true));
}
