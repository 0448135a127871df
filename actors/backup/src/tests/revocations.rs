//! The rules by which a restore repeats changes of staff and customers.

use agora_actors::ReadView;
use agora_domain::{
    AccountEvent, AccountId, Currency, Money,
    buyers::{Customer, CustomerStatus},
    ledger::{LedgerAccount, Leg},
    payments::{GiftCard, GiftCardSource},
    people::{Actor, Role, Staff, StaffStatus},
};
use serde_json::{Value, json};

use super::*;
use crate::{RevocationKind, segment::ArchivedWrite};

const ADA: Uid = Uid(1 << 100);
const BOB: Uid = Uid(2 << 100);
const INTRUDER: Actor = Actor::Staff(Uid(3 << 100));
const SKIPPED: Actor = Actor::Staff(Uid(4 << 100));

fn written<T: DocumentBody>(id: Uid, verb: &str, content: &T) -> Change {
    let event = DocumentEvent::Written {
        kind: T::KIND.number,
        id,
        version: 1,
        event_type: T::KIND.event_type(verb),
        body: serde_json::to_string(content).unwrap().into(),
        keys: vec![agora_domain::document::ListKey::ALL],
        due: None,
    };
    Change::Document(id, Box::new(event))
}

fn member(role: Role) -> Staff {
    let content = json!({
        "email": "a@example.com", "name": "A", "role": role, "status": "ACTIVE", "password_hash": "old",
        "sign_in_epoch": 0,
    });
    serde_json::from_value(content).unwrap()
}

/// Returns Ada and Bob after a restore to a point at which both are `original`. Each lost change has
/// its person, its actor and the fields that then differ from `original`.
fn restored<T: DocumentBody>(original: &T, lost: &[(Uid, Actor, Value)]) -> [T; 2] {
    let mut shop = TestShop::empty(Arc::default(), 1);
    shop.commit([ADA, BOB].map(|id| written(id, "created", original)).into(), Outcome::None);

    let mut revocations = Revocations::default();
    for (id, actor, fields) in lost {
        let mut later = json!(original);
        later.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let verb = if fields["password_hash"].is_null() { "changed" } else { "password_changed" };
        let changes = vec![written(*id, verb, &T::parse(&later.to_string()).unwrap())];
        revocations.add(&ArchivedWrite { changes, legs: Vec::new(), actor: *actor, time_ms: 1 });
        revocations.list.last_mut().unwrap().is_skipped = *actor == SKIPPED;
    }
    revocations.repeat(&*shop.rows, 1).unwrap();

    let view = ReadView::of(&*shop.rows).unwrap();
    [ADA, BOB].map(|id| view.content(id).unwrap().unwrap())
}

#[test]
fn a_restore_takes_rights_away_and_gives_none() {
    for (original, later, expected) in [
        (Role::Owner, Role::Finance, (Role::Finance, StaffStatus::Active)),
        (Role::Finance, Role::Owner, (Role::Finance, StaffStatus::Active)),
        (Role::Finance, Role::ClusterAdmin, (Role::Finance, StaffStatus::Disabled)),
    ] {
        let [ada, _] = restored(&member(original), &[(ADA, INTRUDER, json!({"role": later}))]);
        assert_eq!((ada.role, ada.status), expected);
    }

    let lost = ["DISABLED", "ACTIVE"].map(|status| (ADA, INTRUDER, json!({"status": status, "sign_in_epoch": 7})));
    for status in [StaffStatus::Active, StaffStatus::Disabled] {
        let [ada, _] = restored(&Staff { status, ..member(Role::Finance) }, &lost);
        assert_eq!((ada.status, ada.sign_in_epoch), (status, 1));
    }

    let customer = Customer::of_account(AccountId(ADA));
    assert_eq!(restored(&customer, &lost[..1])[0].status, CustomerStatus::Disabled);
    assert_eq!(restored(&customer, &lost)[0].status, CustomerStatus::Active);
}

#[test]
fn a_skipped_change_does_not_return_with_the_next_one() {
    let disabled = (ADA, SKIPPED, json!({"status": "DISABLED"}));
    let demoted = (ADA, Actor::Staff(BOB), json!({"status": "DISABLED", "role": "FINANCE"}));

    let [ada, _] = restored(&member(Role::Owner), &[disabled, demoted]);
    assert_eq!(ada, member(Role::Finance));
}

#[test]
fn a_later_imported_card_is_listed_only_if_something_has_happened_to_it() {
    let card = GiftCard::new(GiftCardSource::Imported, Money::new(100, Currency::CNY));
    let card = GiftCard { code_hash: Some("hash".into()), ..card };
    let mut revocations = Revocations::default();
    let changes = [ADA, BOB].map(|id| written(id, "created", &card)).into();
    revocations.add(&ArchivedWrite { changes, legs: Vec::new(), actor: INTRUDER, time_ms: 1 });
    assert!(revocations.list.is_empty());

    let paid = AccountEvent::Paid { order: Uid(7).into(), amount: card.amount };
    let changes = vec![Change::Account(AccountId(BOB), paid)];
    let legs = vec![Leg { account: LedgerAccount::GiftCard(AccountId(BOB)), amount: card.amount }];
    revocations.add(&ArchivedWrite { changes, legs, actor: INTRUDER, time_ms: 2 });
    let kinds = Vec::from_iter(revocations.list.iter().map(|one| one.kind));
    assert_eq!(kinds, [RevocationKind::CardCreated, RevocationKind::BalanceChanged]);
}

#[test]
fn more_later_cards_than_a_restore_keeps_are_reported_and_displace_no_payment() {
    let card = GiftCard::new(GiftCardSource::Issued, Money::new(100, Currency::CNY));
    let card = GiftCard { code_hash: Some("hash".into()), ..card };
    let mut revocations = Revocations::default();
    let changes = (1..=50_001).map(|id| written(Uid(id), "created", &card)).collect();
    revocations.add(&ArchivedWrite { changes, legs: Vec::new(), actor: INTRUDER, time_ms: 1 });
    assert!(revocations.is_partial);

    let paid = AccountEvent::Paid { order: Uid(7).into(), amount: card.amount };
    let changes = vec![Change::Account(AccountId(BOB), paid)];
    let legs = vec![Leg { account: LedgerAccount::GiftCard(AccountId(BOB)), amount: card.amount }];
    revocations.add(&ArchivedWrite { changes, legs, actor: INTRUDER, time_ms: 2 });
    assert_eq!(revocations.list.len(), 50_001);
    assert_eq!(revocations.list[50_000].kind, RevocationKind::BalanceChanged);
}

/// hashicorp/waypoint#3383 and pingcap/tidb#40418: nobody could sign in after a restore.
#[test]
fn the_last_owner_keeps_access() {
    let owner = member(Role::Owner);
    for fields in [json!({"status": "DISABLED"}), json!({"role": "AUDITOR"}), json!({"password_hash": "stolen"})] {
        let [ada, bob] = restored(&owner, &[ADA, BOB].map(|id| (id, INTRUDER, fields.clone())));
        assert_ne!(ada, owner);
        assert_eq!(bob, Staff { sign_in_epoch: 1, ..owner.clone() });
    }
}

#[test]
fn a_password_holds_only_if_its_owner_has_set_it() {
    let set_by = |actor| (ADA, actor, json!({"password_hash": "new"}));
    for (lost, expected) in [
        (vec![set_by(Actor::Staff(ADA))], "new"),
        (vec![set_by(INTRUDER), set_by(Actor::Staff(ADA))], ""),
        (vec![set_by(SKIPPED), set_by(Actor::Staff(ADA))], ""),
        (vec![set_by(SKIPPED)], "old"),
        (vec![set_by(Actor::Shop)], ""),
        (vec![(ADA, Actor::Staff(ADA), json!({"password_hash": "new", "email": "thief@example.com"}))], ""),
    ] {
        assert_eq!(restored(&member(Role::Finance), &lost)[0].password_hash, expected);
    }

    let customer = Customer::with_email(AccountId(ADA), "a@example.com", "", Some("old".to_owned()));
    for (actor, expected) in [(Actor::Customer(AccountId(ADA)), Some("new")), (INTRUDER, None)] {
        assert_eq!(restored(&customer, &[set_by(actor)])[0].password_hash.as_deref(), expected);
    }
}

#[test]
fn an_archive_that_cannot_be_read_is_reported() {
    let mut shop = TestShop::new();
    shop.upload(2).archive().unwrap();
    let point = shop.repository().plan(None, Index(1)).unwrap().header;

    for (failing, is_partial) in [(None, Some(false)), (Some("log/"), None), (Some("state/"), Some(true))] {
        *shop.store.failing.lock() = failing;
        let found = Revocations::after(&shop.repository(), &point, &mut |_| ());
        assert_eq!(found.ok().map(|found| found.is_partial), is_partial);
    }
}

#[test]
fn the_archive_of_a_plan_does_not_end_before_its_point() {
    let mut shop = TestShop::new();
    shop.upload(2).back_up().unwrap();

    let point = shop.repository().plan(None, Latest).unwrap();
    assert_eq!(point.lost().unwrap().archived_ms, Some(point.header.created_ms));
}
