//! Each rule finds a fault that is put into a copy of a shop's rows.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
};

use agora_domain::{
    Document, Kind,
    books::{BooksDifference, BooksRule, BooksRule::*},
    document::DocumentRules,
    fact::EntryFact,
    ledger::LedgerRow,
};
use agora_storage::{Keyspace, MemRows, Rows, codec, key};

use super::*;

/// The format of rows without an extension.
const ROW_VERSION: u8 = 2;

#[derive(Clone)]
struct CopiedRows(BTreeMap<(Keyspace, Vec<u8>), Vec<u8>>);

impl CopiedRows {
    fn of(bench: &Bench) -> Self {
        let (view, mut rows) = (bench.state.shop.cluster().rows().view().unwrap(), BTreeMap::new());
        for space in [Keyspace::Meta, Keyspace::Entity, Keyspace::Index, Keyspace::Feed] {
            let all = view.scan(space, Bound::Unbounded, Bound::Unbounded, false).map(Result::unwrap);
            rows.extend(all.map(|(key, row)| ((space, key), row)));
        }
        Self(rows)
    }

    fn differences(self) -> Vec<BooksDifference> {
        let rows = MemRows::new();
        rows.ingest(self.0.into_iter().map(|((space, key), row)| (space, key, row)).collect()).unwrap();
        rows.ingest_finish(1).unwrap();
        ReadView::of(&rows).unwrap().check_books().unwrap().differences
    }

    /// Changes the entities of a kind, and removes those for which `change` returns false.
    fn changed(&self, kind: Kind, change: impl Fn(&mut Vec<u8>) -> bool) -> Self {
        let mut copy = self.clone();
        copy.0.retain(|(space, key), row| *space != Keyspace::Entity || key[0] != kind as u8 || change(row));
        copy
    }

    fn without(&self, kind: Kind) -> Self {
        self.changed(kind, |_| false)
    }

    /// Sets a field in all documents of a kind, or removes them.
    fn documents(&self, name: &str, field: Option<(&str, Value)>) -> Self {
        self.changed(Kind::Document, |row| {
            let document: Document = codec::unframe(ROW_VERSION, row).unwrap();
            if DocumentRules::find(document.kind).unwrap().kind.name != name {
                return true;
            }
            let Some((pointer, value)) = &field else { return false };
            let mut body: Value = serde_json::from_str(&document.body).unwrap();
            *body.pointer_mut(pointer).unwrap() = value.clone();
            *row = codec::frame(ROW_VERSION, &Document { body: body.to_string().into(), ..document });
            true
        })
    }

    fn with_credit(&self, account: LedgerAccount) -> Self {
        let (mut copy, row) = (self.clone(), LedgerRow { credit_minor: 1, ..LedgerRow::empty(account, Currency::CNY) });
        let key = key::entity(Kind::Ledger as u8, account.row_id(Currency::CNY));
        copy.0.insert((Keyspace::Entity, key.into()), codec::frame(ROW_VERSION, &row));
        copy
    }
}

/// A shop with an unpaid order that has a coupon, and an agent's order that is paid and partly refunded.
async fn trading_shop() -> CopiedRows {
    let bench = Bench::with_paused_clock().await;
    bench.offer_all_methods().await;
    let create = async |path: &str, body| bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201);
    let (tea, buyer) = (bench.sku("TEA", 50_000, 100).await, bench.account(1_000_000).await);
    let agent = text(&create("agents", json!({"customer_id": bench.account(0).await})).await["id"]);
    let promotion = create("promotions", rules::promotion(json!({"needs_coupon": true}))).await;
    create("coupons/batches", json!({"code": "NEW", "promotion_id": promotion["id"], "public": true})).await;
    let lines = items(&[(&tea, 2)]);
    create("orders", json!({"user_id": buyer, "items": lines, "coupon_codes": ["NEW"], "payment_provider": "balance"}))
        .await;
    let number =
        create("orders", json!({"user_id": buyer, "items": lines, "agent_id": agent})).await["order_no"].take();
    create("payments", json!({"order_no": number, "provider": "balance"})).await;
    create("refunds", json!({"order_no": number, "lines": [{"line_id": 1, "quantity": 1}]})).await;
    let seller = json!({"enabled": true, "issue_when": "MANUAL", "seller_name": "Tee", "seller_address": "Weg 1"});
    bench.write(ask(Method::PUT, "/api/v2/config/invoices").json(&seller).header("if-match", "*")).await.expect(200);
    // The job stores the counter first, so that no request is refused.
    sleep(Duration::from_secs(1)).await;
    bench.write(post("/api/v2/invoices", json!({"order_no": number}))).await.expect(200);
    let bonus = json!({"amount": money(500), "reason": "Bonus"});
    bench.write(post(&format!("/api/v2/agents/{agent}/adjust"), bonus)).await.expect(200);
    CopiedRows::of(&bench)
}

async fn shop_with_sold_card() -> CopiedRows {
    let bench = Bench::with_paused_clock().await;
    let variant = json!({"code": "CARD", "price": money(500), "gift_card": true});
    let product = json!({"title": "Gift card", "status": "ACTIVE", "variants": [variant]});
    let card = text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]);

    let order = bench.place(&bench.account(900).await, &[(&card, 1)]).await.expect(201);
    bench
        .write(post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": "balance"})))
        .await
        .expect(201);
    CopiedRows::of(&bench)
}

#[tokio::test(start_paused = true)]
async fn every_rule_finds_its_difference() {
    let rows = trading_shop().await;
    let cards = shop_with_sold_card().await;
    let set = |kind, pointer, value: Value| rows.documents(kind, Some((pointer, value)));
    let cases: Vec<(CopiedRows, &[BooksRule])> = vec![
        (rows.clone(), &[]),
        (rows.without(Kind::Sku), &[StockMovements, StockHolders]),
        (
            rows.without(Kind::Order),
            &[
                StockHolders,
                PaymentAmount,
                RefundAmount,
                WalletHolds,
                CouponUse,
                PromotionBudget,
                CommissionAmount,
                Revenue,
            ],
        ),
        (rows.without(Kind::Account), &[WalletHolds, WalletBalance]),
        (rows.without(Kind::Quota), &[CouponCount, PromotionBudget]),
        (rows.without(Kind::Ledger), &[Revenue, WalletBalance, AgentLedger]),
        (rows.documents("payment", None), &[PaymentAmount]),
        (set("payment", "/amount_minor", json!(99_999)), &[PaymentAmount]),
        (set("payment", "/status", json!("FAILED")), &[PaymentAmount]),
        (set("payment", "/refunded_minor", json!(0)), &[PaymentRefunds]),
        (rows.documents("refund", None), &[PaymentRefunds, RefundAmount]),
        (set("refund", "/amount/currency", json!("USD")), &[RefundAmount]),
        (set("refund", "/payouts/0/status", json!("FAILED")), &[PaymentRefunds, RefundsOwed]),
        (rows.documents("coupon", None), &[CouponUse, CouponCount]),
        (set("coupon", "/status", json!("AVAILABLE")), &[CouponUse]),
        (set("coupon", "/status", json!("REDEEMED")), &[CouponUse]),
        (rows.documents("commission", None), &[CommissionAmount, AgentLedger]),
        (set("commission", "/voided", json!(true)), &[CommissionAmount]),
        (set("commission", "/released_at", json!("2026-11-10T16:00:00.000Z")), &[AgentEarnings, AgentLedger]),
        (rows.documents("balance_entry", None), &[AgentEntries]),
        (set("agent_balance", "/withdrawing_minor", json!(1)), &[AgentEntries, AgentWithdrawals, AgentLedger]),
        (set("invoice", "/gross_minor", json!(1)), &[InvoiceTotal]),
        (set("invoice", "/tax_minor", json!(1)), &[InvoiceTax]),
        (cards.documents("gift_card", Some(("/revoked_minor", json!(1)))), &[GiftCardSale]),
        (cards.without(Kind::Ledger), &[WalletBalance, GiftCardBalance]),
        (rows.with_credit(LedgerAccount::Bank), &[TrialBalance]),
        (rows.with_credit(LedgerAccount::ShippingIncome), &[TrialBalance, Shipping]),
        (rows.with_credit(LedgerAccount::TaxPayable), &[TrialBalance, Tax]),
        (rows.with_credit(LedgerAccount::CustomerDeposits), &[TrialBalance, Deposits]),
        (rows.with_credit(LedgerAccount::RefundsPayable), &[TrialBalance, RefundsOwed]),
    ];
    // These have tests of their own.
    let mut tested = BTreeSet::from([AuditChain, ReportedSales, InvoiceUnpaid, InvoiceMissing]);
    for (case, (damaged, expected)) in cases.into_iter().enumerate() {
        let found: BTreeSet<BooksRule> = damaged.differences().iter().map(|difference| difference.rule).collect();
        assert_eq!(Vec::from_iter(found), expected, "case {case}");
        tested.extend(expected);
    }
    assert_eq!(Vec::from_iter(tested), BooksRule::ALL);
}

/// Reports of counts that stay after a cancellation: BrainWise-DEV/POSNext#195, hasgeek/boxoffice#103,
/// paynl/magento2-plugin#176, OpenMage/magento-lts#1031, OCA/sale-promotion#39.
#[tokio::test(start_paused = true)]
async fn a_budget_that_a_cancellation_has_not_released_is_a_difference() {
    let bench = Bench::with_paused_clock().await;
    let (tea, buyer) = (bench.sku("TEA", 1_000, 9).await, bench.account(0).await);
    bench.write(post("/api/v2/promotions", rules::promotion(json!({})))).await.expect(201);
    let order = || post("/api/v2/orders", json!({"user_id": buyer, "items": items(&[(&tea, 1)])}));
    bench.write(order()).await.expect(201);
    let number = text(&bench.write(order()).await.expect(201)["order_no"]);
    let mut quotas = CopiedRows::of(&bench).0;
    quotas.retain(|(space, key), _| *space == Keyspace::Entity && key[0] == Kind::Quota as u8);
    bench.write(post(&format!("/api/v2/orders/{number}/cancel"), json!({}))).await.expect(200);
    let mut damaged = CopiedRows::of(&bench);
    damaged.0.extend(quotas);
    let found: Vec<_> = damaged.differences().iter().map(|one| (one.rule, one.found, one.expected)).collect();
    assert_eq!(found, [(PromotionBudget, Some(200), Some(100))]);
}

/// Reports of removed entries that pass: block/buzz#2620 (the oldest), LegionIO/LegionIO#149 (some in
/// between), msaad00/agent-bom#3697 and agentrust-io/cmcp#427 (the newest),
/// flare19/payment-reconciliation-agent-platform#18 (all).
#[tokio::test(start_paused = true)]
async fn any_change_of_the_feed_names_its_entry() {
    let rows = trading_shop().await;
    let named = |damaged: CopiedRows| {
        let [difference] = &damaged.differences()[..] else { panic!("not exactly one difference") };
        assert_eq!(difference.rule, AuditChain);
        difference.subject.as_ref().unwrap().parse::<u64>().unwrap()
    };
    let mut indexes = Vec::new();
    for (place, row) in rows.0.iter().filter(|((space, _), _)| *space == Keyspace::Feed) {
        let (index, sub) = key::parse_feed(&place.1).unwrap();
        let mut forgeries = vec![Some([row.as_slice(), b"!"].concat()), None];
        if sub == 0 {
            indexes.push(index);
            let fact: EntryFact = codec::unframe(ROW_VERSION, row).unwrap();
            let facts = [EntryFact { time_ms: 1, ..fact }, EntryFact { prev_head: [1; 32], ..fact }];
            forgeries.extend(facts.map(|fact| Some(codec::frame(ROW_VERSION, &fact))));
        }
        for forgery in forgeries {
            let mut damaged = rows.clone();
            damaged.0.remove(place);
            damaged.0.extend(forgery.map(|row| (place.clone(), row)));
            assert_eq!(named(damaged), index, "row {sub}");
        }
    }
    assert!(indexes.len() > 10);
    for (at, index) in indexes.iter().enumerate() {
        let mut damaged = rows.clone();
        damaged
            .0
            .retain(|(space, row_key), _| *space != Keyspace::Feed || key::parse_feed(row_key).unwrap().0 != *index);
        assert_eq!(named(damaged), indexes[at.checked_sub(1).unwrap_or(1)], "without entry {index}");
    }
    let mut emptied = rows;
    emptied.0.retain(|(space, _), _| *space != Keyspace::Feed);
    assert_eq!(named(emptied), 0);
}
