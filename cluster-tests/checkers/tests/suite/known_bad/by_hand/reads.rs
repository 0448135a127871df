//! Reads of a state that never existed, or not at the index in the response.

use super::*;

/// Versions 0, 1 and 2 of the stock belong to the first, third and fourth entry. A local read
/// returns this stock at the index of the last entry, or of `entries_before` entries earlier.
fn shown(on_hand: u64, version: u64, entries_before: u64) -> RunData {
    let mut shop = open();
    shop.story.write((20, 30), shop.receive(5));
    let read = shop.story.read((40, 50), shop.read_stock());
    show(&mut read.reply, on_hand, 0, version);
    read.index = read.index.map(|index| index - entries_before);
    read.level = Some(Level::Local);
    shop.story.run()
}

#[test]
fn a_state_that_never_existed_is_rejected() {
    rejected(&shown(14, 2, 0), "was returned");
    rejected(&shown(15, 3, 0), "was returned");
    passes(&shown(15, 2, 0));
}

#[test]
fn a_state_of_another_index_is_rejected() {
    rejected(&shown(10, 1, 0), "was returned");
    rejected(&shown(10, 1, 2), "was returned");
    passes(&shown(10, 1, 1));
}

#[test]
fn a_read_that_misses_an_existing_object_is_rejected() {
    let with = |level, entries_before| {
        let mut shop = open();
        let created = shop.story.data.calls[0].index.expect("an index");
        let read = shop.story.read((20, 30), shop.read_stock());
        read.reply = Reply::NotDone { status: 404, code: "NOT_FOUND".to_owned() };
        (read.level, read.index) = (Some(level), Some(created - entries_before));
        shop.story.run()
    };
    rejected(&with(Level::Local, 0), "it found nothing, but the object existed");
    passes(&with(Level::Local, 1));
    rejected(&with(Level::Linearizable, 1), "had been returned before");
}

#[test]
fn a_stored_refusal_keeps_its_own_index() {
    let with = |is_refusal: bool| {
        let mut shop = open();
        let unknown = Basket { items: vec![("sku_9".to_owned(), 1)], ..shop.basket(1) };
        let refused = shop.story.write((20, 30), Op::Place(unknown)).clone();
        shop.story.write((32, 35), shop.receive(5));
        let Reply::Refused { refusal, .. } = refused.reply else { panic!("{refused:?}") };
        let reply = match is_refusal {
            true => Reply::Refused { status: 404, refusal },
            false => Reply::NotDone { status: 404, code: refusal.code },
        };
        let read = Op::ReadKey { key: refused.key.expect("a key") };
        shop.story.call((40, 50), read, reply, refused.index);
        shop.story.run()
    };
    rejected(&with(false), "had been returned before");
    passes(&with(true));
}

#[test]
fn pages_that_differ_from_the_feed_are_rejected() {
    let with = |after, places: &[(u64, u32)], next_after| {
        let mut shop = open();
        let page = FeedPage { places: places.to_vec(), head_index: 6, next_after };
        let reply = Reply::Yes { status: 200, answer: Answer::Feed(page) };
        shop.story.call((20, 30), Op::ReadFeed { after, limit: 100 }, reply, Some(6));
        shop.story.run()
    };
    let whole = [(4, 1), (4, 2), (5, 1), (6, 1)];
    assert!(open().story.shop.feed().iter().map(|event| (event.index, event.sub)).eq(whole));
    passes(&with(0, &whole, 6));
    passes(&with(4, &whole[2..], 6));
    passes(&with(0, &whole[..2], 4));
    rejected(&with(0, &[(4, 1), (5, 1), (6, 1)], 6), "3 events are returned");
    rejected(&with(4, &whole[3..], 6), "1 events are returned");
    rejected(&with(4, &whole, 6), "4 events are returned");
    rejected(&with(0, &whole[..3], 6), "3 events are returned");
    rejected(&with(0, &[(4, 1), (4, 2), (5, 1), (6, 1), (7, 1)], 7), "continues after 7");
    rejected(&with(0, &whole, 5), "continues after 5");
}
