//! Responses that disagree with the log.

use super::*;

#[test]
fn a_wrong_total_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, is_place)?;
        order_of(&mut data.calls[at].reply)?.total += 1;
        Some(())
    });
}

#[test]
fn a_wrong_price_is_rejected() {
    // All figures agree, so only a checker that knows the price can find it.
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| matches!(&call.request, Op::Place(basket) if !basket.hold))?;
        let id = order_of(&mut data.calls[at].reply)?.id.clone();
        let paid = |event: &FeedEvent| event.aggregate_id == id && event.kind == "order.order.paid";
        let free = !data.feeds[&1].iter().any(paid);
        let cheaper = |order: &mut Order| {
            order.lines[0].unit_price -= 1;
            order.total -= i64::from(order.lines[0].quantity);
        };
        if !free {
            return None;
        }
        for call in &mut data.calls {
            order_of(&mut call.reply).filter(|order| order.id == id).into_iter().for_each(cheaper);
        }
        for node in data.finals.nodes.values_mut() {
            node.orders.get_mut(&id).into_iter().for_each(cheaper);
        }
        each_feed(data, |feed| {
            let placed = |event: &&mut FeedEvent| event.aggregate_id == id && event.kind == "order.order.created";
            for event in feed.iter_mut().filter(placed) {
                let units = event.data["lines"][0]["quantity"].as_i64().unwrap_or_default();
                let less = |value: &mut Value, by: i64| *value = json!(value.as_i64().unwrap_or_default() - by);
                less(&mut event.data["lines"][0]["unit_price"]["amount"], 1);
                less(&mut event.data["lines"][0]["total"]["amount"], units);
                less(&mut event.data["grand_total"]["amount"], units);
            }
        });
        Some(())
    });
}

#[test]
fn a_response_at_the_wrong_index_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, is_place)?;
        data.calls[at].index = data.calls[at].index.map(|index| index + 1);
        Some(())
    });
}

#[test]
fn wrong_stock_in_a_response_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| matches!(call.request, Op::AdjustStock { .. }))?;
        let Reply::Yes { answer: Answer::Stocks(stocks), .. } = &mut data.calls[at].reply else { return None };
        stocks[0].on_hand += 1;
        stocks[0].available += 1;
        Some(())
    });
}

#[test]
fn wrong_money_in_a_response_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| matches!(call.request, Op::AdjustWallet { .. }))?;
        let Reply::Yes { answer: Answer::Account(account), .. } = &mut data.calls[at].reply else { return None };
        account.balance += 1;
        Some(())
    });
}

#[test]
fn wrong_stock_in_a_read_is_rejected() {
    caught_by(&["C1"], |data| {
        let read = |call: &&mut Call| matches!(call.request, Op::ReadStock { .. });
        let call = data.calls.iter_mut().filter(read).filter(|call| call.index.is_some()).nth(5)?;
        let Reply::Yes { answer: Answer::Stocks(stocks), .. } = &mut call.reply else { return None };
        stocks[0].available += 1;
        Some(())
    });
}

#[test]
fn a_successful_read_without_an_index_is_rejected() {
    for level in [Level::Linearizable, Level::Leader, Level::Bounded, Level::Local] {
        caught_by(&["C1"], |data| {
            let read = |call: &&mut Call| call.level == Some(level) && matches!(call.reply, Reply::Yes { .. });
            data.calls.iter_mut().filter(read).nth(5)?.index = None;
            Some(())
        });
    }
}

#[test]
fn an_unbalanced_ledger_is_rejected() {
    caught_by(&["C1"], |data| {
        let ledgers = data.calls.iter_mut().filter_map(|call| match &mut call.reply {
            Reply::Yes { answer: Answer::Ledger { debits, .. }, .. } => Some(debits),
            _ => None,
        });
        *ledgers.into_iter().nth(3)? += 1;
        Some(())
    });
}

#[test]
fn a_change_reported_as_none_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| matches!(call.request, Op::Cancel { .. }))?;
        order_of(&mut data.calls[at].reply)?.no_change = true;
        Some(())
    });
}

#[test]
fn lines_in_the_wrong_order_are_rejected() {
    caught_by(&["C1"], |data| {
        let mut orders = data.calls.iter_mut().filter_map(|call| order_of(&mut call.reply));
        orders.find(|order| order.lines.len() > 1)?.lines.reverse();
        Some(())
    });
}

#[test]
fn a_read_that_reports_no_change_is_rejected() {
    for level in [Level::Linearizable, Level::Local] {
        caught_by(&["C1"], |data| {
            let read = |call: &&mut Call| call.level == Some(level);
            data.calls.iter_mut().filter(read).find_map(|call| order_of(&mut call.reply))?.no_change = true;
            Some(())
        });
    }
}

#[test]
fn no_change_reported_as_one_is_rejected() {
    caught_by(&["C1"], |data| {
        let none = data.calls.iter_mut().filter_map(|call| order_of(&mut call.reply)).find(|order| order.no_change);
        none?.no_change = false;
        Some(())
    });
}

#[test]
fn a_missing_item_of_a_batch_is_rejected() {
    caught_by(&["C1"], |data| {
        for call in &mut data.calls {
            let Reply::Yes { answer: Answer::Orders(items), .. } = &mut call.reply else { continue };
            let Some(at) = items.iter().position(|item| matches!(item, Item::Order(_))) else { continue };
            let refusal = Refusal { code: "SKU_NOT_SELLABLE".to_owned(), ..Refusal::default() };
            items[at] = Item::Refused(refusal);
            return Some(());
        }
        None
    });
}

#[test]
fn a_page_of_the_feed_with_a_gap_is_rejected() {
    caught_by(&["C1"], |data| {
        let pages = data.calls.iter_mut().filter_map(|call| match &mut call.reply {
            Reply::Yes { answer: Answer::Feed(page), .. } if page.places.len() > 3 => Some(page),
            _ => None,
        });
        pages.into_iter().nth(2)?.places.remove(1);
        Some(())
    });
}
