//! The part of the recorded history that release 0.8 adds: transactions with their origins.

use std::{net::IpAddr, sync::Arc};

use agora_apply::TransactionResult;
use agora_domain::{
    AccountEvent, Change, DocumentEvent, SkuEvent, SkuTerms, Uid,
    ledger::{self, LedgerAccount},
    people::{Actor, Origin},
    transaction::Outcome,
};
use agora_storage::{codec, entry::EntryKind};

use super::record::{ADA, CUP, Recorder, cny, transaction};

const STAFF: Uid = Uid(0x19a9_ef0b_2000_0000_0001_0000_0008_0001);
const KEY: Uid = Uid(0x19a9_ef0b_2000_0000_0001_0000_0008_0002);
const CATEGORY: Uid = Uid(0x19a9_ef0b_2000_0000_0001_0000_0008_0003);

pub fn record(shop: &mut Recorder) {
    let only = |change| transaction(vec![change], Vec::new(), Outcome::None);
    let written = |version| {
        let (event_type, body) = ("catalog.category.changed".into(), r#"{"name":"壶"}"#.into());
        let event =
            DocumentEvent::Written { kind: 1, id: CATEGORY, version, event_type, body, keys: Vec::new(), due: None };
        only(Change::Document(CATEGORY, Box::new(event)))
    };
    let terms = Arc::new(SkuTerms { code: "C-1".into(), name: "杯".into(), price: cny(1), sellable: true });
    let credited = Change::Account(ADA, AccountEvent::Adjusted { amount: cny(700), reason: "goodwill".into() });
    let legs = ledger::transfer(LedgerAccount::WalletFunding, LedgerAccount::Wallet(ADA), cny(700)).into();
    // More events than one fact holds.
    let delivery = (0..70).map(|_| Change::Sku(CUP, SkuEvent::Received { quantity: 1, reason: String::new() }));
    let (v4, v6) = (Some(IpAddr::from([203, 0, 113, 7])), Some(IpAddr::from([0x2001, 0xdb8, 0, 0, 0, 0, 0, 7])));
    let payloads = [
        (Actor::Staff(STAFF), v4, transaction(vec![credited], legs, Outcome::None)),
        (Actor::Key(KEY), v6, only(Change::Sku(CUP, SkuEvent::Changed { terms }))),
        (Actor::Shop, v4, transaction(delivery.collect(), Vec::new(), Outcome::None)),
        (Actor::Customer(ADA), v4, written(1)),
        (Actor::Guest, v6, written(2)),
        (Actor::Provider, None, written(3)),
        (Actor::Timer, None, written(4)),
    ]
    .map(|(actor, address, transaction)| codec::encode(&(transaction, Origin { actor, address })));
    for result in shop.apply(EntryKind::Transactions, &payloads) {
        assert!(matches!(result, TransactionResult::Applied(_)), "{result:?}");
    }
}
