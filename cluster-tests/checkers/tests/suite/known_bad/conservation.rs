//! Stock and money that appear or vanish.

use agora_checkers::Finding;

use super::*;

#[test]
fn an_oversold_sku_is_rejected() {
    caught_by(&["C1"], |data| {
        // No units were ever received, and all figures agree with that.
        let feed = &data.feeds[&1];
        let sku = feed.iter().find(|event| event.kind == "inventory.stock.received")?.aggregate_id.clone();
        each_feed(data, |feed| {
            let mut less = 0;
            for event in feed.iter_mut().filter(|event| event.aggregate_id == sku) {
                let Some(stock) = &mut event.stock else { continue };
                stock.on_hand_pre = stock.on_hand_pre.saturating_sub(less);
                if event.kind == "inventory.stock.received" {
                    less += event.data["quantity"].as_u64().unwrap_or_default();
                    event.data["quantity"] = json!(0);
                }
                stock.on_hand_post = stock.on_hand_post.saturating_sub(less);
            }
        });
        Some(())
    });
}

#[test]
fn a_jump_of_stock_between_events_is_rejected() {
    caught_by(&["C1"], |data| {
        change_event(data, "inventory.stock.reserved", 30, |event| {
            event.stock.as_mut().expect("figures").on_hand_pre += 1;
        })
    });
}

#[test]
fn wrong_stock_after_an_event_is_rejected() {
    caught_by(&["C1"], |data| {
        change_event(data, "inventory.stock.released", 10, |event| {
            event.stock.as_mut().expect("figures").reserved_post += 1;
        })
    });
}

#[test]
fn a_missing_release_is_rejected() {
    caught_by(&["C1"], |data| remove_event(data, "inventory.stock.released", 5));
}

#[test]
fn a_partial_release_is_rejected() {
    caught_by(&["C1"], |data| {
        change_event(data, "inventory.stock.released", 20, |event| {
            let units = event.data["quantity"].as_i64().unwrap_or_default();
            event.data["quantity"] = json!(units - 1);
        })
    });
}

#[test]
fn a_line_without_a_reservation_is_rejected() {
    caught_by(&["C1"], |data| remove_event(data, "inventory.stock.reserved", 25));
}

#[test]
fn an_order_without_its_hold_is_rejected() {
    caught_by(&["C1"], |data| remove_event(data, "wallet.balance.held", 5));
}

#[test]
fn a_hold_left_after_a_cancellation_is_rejected() {
    caught_by(&["C1"], |data| remove_event(data, "wallet.balance.released", 5));
}

#[test]
fn a_second_payment_of_a_hold_is_rejected() {
    caught_by(&["C1"], |data| {
        change_event(data, "wallet.balance.captured", 3, |event| event.kind = "wallet.balance.paid".to_owned())
    });
}

#[test]
fn a_second_refund_is_rejected() {
    caught_by(&["C1"], |data| {
        let mut done = None;
        each_feed(data, |feed| {
            let at = feed.iter().position(|event| event.kind == "wallet.balance.refunded");
            done = at.map(|at| {
                let again = feed[at].clone();
                feed.insert(at, again);
                renumber(feed);
            });
        });
        done
    });
}

#[test]
fn a_refund_beyond_the_payment_is_rejected() {
    caught_by(&["C1"], |data| {
        change_event(data, "wallet.balance.refunded", 1, |event| {
            let amount = event.data["amount"]["amount"].as_i64().unwrap_or_default();
            event.data["amount"]["amount"] = json!(amount + 100);
        })
    });
}

#[test]
fn money_without_a_source_is_rejected() {
    caught_by(&["C1"], |data| {
        change_event(data, "wallet.balance.adjusted", 10, |event| {
            let amount = event.data["amount"]["amount"].as_i64().unwrap_or_default();
            event.data["amount"]["amount"] = json!(amount + 100);
        })
    });
}

#[test]
fn an_order_paid_without_money_is_rejected() {
    caught_by(&["C1"], |data| remove_event(data, "wallet.balance.paid", 3));
}

#[test]
fn unequal_debits_and_credits_are_rejected() {
    caught_by(&["C1"], |data| {
        data.finals.nodes.values_mut().for_each(|node| node.debits += 1);
        Some(())
    });
}

#[test]
fn wrong_stock_at_the_end_is_rejected() {
    caught_by(&["C1"], |data| {
        data.finals.nodes.values_mut().for_each(|node| {
            let stock = node.stocks.values_mut().next().expect("a SKU");
            stock.reserved += 1;
            stock.available -= 1;
        });
        Some(())
    });
}

#[test]
fn stock_and_money_that_do_not_add_up_are_reported_as_such() {
    for kind in ["inventory.stock.reserved", "inventory.stock.released", "wallet.balance.held", "wallet.balance.paid"] {
        let mut data = perfect_run(&Plan { operations: 1_500, ..Plan::default() });
        remove_event(&mut data, kind, 3).expect("there are some");
        let findings = verdict("C1", &data).findings;
        let is_unbalanced = |finding: &Finding| finding.what.contains("does not add up");
        assert!(findings.iter().any(is_unbalanced), "{kind}: {findings:#?}");
    }
}
