//! Flows: the grants that each command needs, and from which entities. One file per subject.
//!
//! A flow requests grants from entities and returns one transaction, as a [`Decided`]. It never
//! waits for an entity to change while it holds grants, except in [`products`], which says why it
//! may. If an entity replies *not now*, the flow returns with `?`, which drops its grants, and
//! [`Checkout`] calls the flow again later.

mod aftersale_change;
mod aftersales;
mod agents;
mod annotations;
mod app_rates;
mod approvals;
mod automation_steps;
mod automations;
mod basket;
mod billing;
mod bulk_changes;
mod buyers;
mod categories;
mod coupon_claims;
mod coupons;
mod discards;
mod document_grants;
mod documents;
mod field_corrections;
mod flat_fees;
mod follow;
mod gift_card_money;
mod gift_card_sales;
mod gift_cards;
mod handling;
mod holdings;
mod holds;
mod languages;
mod listing;
mod old_slugs;
mod order_actions;
mod order_additions;
mod order_edits;
mod order_effects;
mod order_links;
mod order_payments;
mod order_replacements;
mod order_revival;
mod order_steps;
mod order_stock;
mod orders;
mod pages;
mod payments;
mod pictures;
mod products;
mod purchase;
mod purchase_agents;
mod purchase_checks;
mod purchase_manual;
mod purchase_requests;
mod queues;
mod quotas;
mod receipts;
mod reconciliations;
mod refund_creation;
mod refunds;
mod reservations;
mod reversals;
mod reviews;
mod revocations;
mod rule_checks;
mod rule_locks;
mod rules;
mod sales;
mod setup;
mod shipments;
mod shipping_reports;
mod shortfalls;
mod sku_codes;
mod stock;
mod stock_control;
mod take_back;
mod tax_corrections;
mod transfers;
mod tree;
mod units;
mod unpaid;
mod wallets;

use agora_domain::{
    Command, OrderCommand, ShippingDetails, SkuCommand, SkuEvent,
    aftersales::{Aftersale, OrderRevocation, Shortfall},
    agents::Commission,
    agents::{BalanceAdjustment, Withdrawal},
    automations::{Automation, AutomationRun},
    catalogue::{BulkChange, Category, PriceList, Product},
    content::Page,
    document::{DocumentBody, DocumentOperation},
    order::{PaymentMethod, Provider},
    payments::{GiftCard, WalletCredit},
    reviews::Review,
    stock::Reservation,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Round, Undecided},
    rulebook::RulesGrant,
    rules::is_rule,
};

impl Checkout<'_> {
    /// Decides a command. Waits if an entity replies *not now*. The caller enforces a deadline by
    /// dropping the future, which drops all grants.
    ///
    /// # Errors
    /// [`Undecided`]: nothing was decided, and no grants are held.
    pub async fn decide(&self, command: &Command) -> Result<Decided, Undecided> {
        let (command, change) = if let Command::Annotated { command, change } = command {
            (&**command, Some(&**change))
        } else {
            (command, None)
        };
        let (command, billing) = if let Command::Billed { command, details } = command {
            (&**command, Some(&**details))
        } else {
            (command, None)
        };
        let command = if let Command::Extended { command, .. } = command { &**command } else { command };
        let annotated = |round| async move {
            let mut decided = flow(self, command, round).await?;
            if let (Some(details), &Outcome::Order(order)) = (billing, &decided.outcome) {
                Box::pin(billing::store(self, order, None, details, &mut decided)).await?;
            }
            if follow::is_needed(self, &decided)? {
                Box::pin(follow::orders(self, &mut decided)).await?;
            }
            if let Some(RulesGrant::Change { .. }) = decided.grants.rules {
                Box::pin(agents::withdrawals::guard_payouts(self, &mut decided)).await?;
            }
            match change {
                Some(change) => Box::pin(annotations::add(self, change, decided)).await,
                None => Ok(decided),
            }
        };
        self.repeat(annotated).await
    }
}

async fn flow(checkout: &Checkout<'_>, command: &Command, round: Round) -> FlowResult<Decided> {
    match command {
        Command::CreateSku { code, name, price, sellable } => {
            stock::create_sku(checkout, code, name, *price, *sellable).await
        }
        Command::ChangeSku { sku, expected_version, price, name, sellable } => {
            let command = SkuCommand::Change {
                expected_version: *expected_version,
                price: *price,
                name: name.clone(),
                sellable: *sellable,
            };
            products::change_sku(checkout, *sku, command).await
        }
        Command::ListSku { sku, expected_version, price, name, sellable, listed } => {
            let command = SkuCommand::Revise {
                expected_version: *expected_version,
                price: *price,
                name: name.clone(),
                sellable: *sellable,
            };
            Box::pin(products::list_sku(checkout, *sku, command, *listed)).await
        }
        Command::RecodeSku { sku, code } => Box::pin(sku_codes::change(checkout, *sku, code)).await,
        Command::DiscardSku(sku) => Box::pin(discards::sku(checkout, *sku)).await,
        Command::AdjustStock { sku, delta, reason } => {
            let command = SkuCommand::Move(SkuEvent::Adjusted { delta: *delta, reason: reason.clone() });
            stock::one_sku(checkout, *sku, command, Outcome::Stocks(vec![*sku])).await
        }
        Command::ReceiveStock { lines, reason } => stock::receive(checkout, lines, reason, round).await,
        Command::Stock(request) => Box::pin(stock::request(checkout, request)).await,
        Command::CreateAccount { name, kind } => Ok(wallets::create_account(checkout, name, *kind)),
        Command::AdjustWallet { account, amount, reason } => {
            Box::pin(approvals::adjust_wallet(checkout, *account, *amount, reason)).await
        }
        Command::PlaceOrder(order) => purchase::place_order(checkout, order, round).await,
        Command::PlaceOrders(orders) => purchase::place_orders(checkout, orders, round).await,
        Command::Purchase(request) => Box::pin(purchase_requests::request(checkout, request)).await,
        Command::CancelOrder { order, reason } => {
            Box::pin(order_steps::move_order(checkout, *order, OrderCommand::Cancel { reason: reason.clone() })).await
        }
        Command::PayOrder { order, provider: Provider::Balance } => {
            Box::pin(order_steps::pay(checkout, *order, PaymentMethod::Balance.into())).await
        }
        Command::ShipOrder { order, note } => {
            let details = ShippingDetails { note: note.clone(), ..ShippingDetails::default() };
            Box::pin(order_steps::ship(checkout, *order, details)).await
        }
        Command::ShipOrderWith { order, details } => {
            Box::pin(order_steps::ship(checkout, *order, details.clone())).await
        }
        Command::ConfirmReceipt { order } => {
            Box::pin(order_steps::move_order(checkout, *order, OrderCommand::ConfirmReceipt)).await
        }
        Command::OrderAction { order, action } => Box::pin(order_actions::request(checkout, *order, action)).await,
        Command::ExpireOrder { order } => {
            Box::pin(order_steps::move_order(checkout, *order, OrderCommand::Expire { now_ms: checkout.now_ms })).await
        }
        Command::Reconciliation(request) => Box::pin(reconciliations::request(checkout, request)).await,
        Command::Buyer(request) => Box::pin(buyers::request(checkout, request)).await,
        Command::Coupon(request) => Box::pin(coupons::request(checkout, request)).await,
        Command::Payment(command) => Box::pin(payments::request(checkout, command)).await,
        Command::Refund(request) => Box::pin(refunds::request(checkout, request)).await,
        Command::Reversal(request) => Box::pin(reversals::request(checkout, request)).await,
        Command::Shipment(request) => Box::pin(shipments::request(checkout, request)).await,
        Command::Reservation(request) => Box::pin(reservations::request(checkout, request)).await,
        Command::Transfer(command) => Box::pin(transfers::request(checkout, command)).await,
        Command::AgentStock(request) => Box::pin(agents::deliveries::request(checkout, request)).await,
        Command::Rule(request) => Box::pin(rules::request(checkout, request)).await,
        Command::Aftersale(request) => Box::pin(aftersales::request(checkout, request)).await,
        Command::Document(request) if request.kind == Aftersale::KIND.number => {
            Box::pin(aftersales::process_due(checkout, request)).await
        }
        Command::Document(request) if request.kind == OrderRevocation::KIND.number => {
            Box::pin(revocations::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == Shortfall::KIND.number => {
            Box::pin(take_back::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == Commission::KIND.number => {
            Box::pin(agents::commissions::request(checkout, request)).await
        }
        Command::Document(request)
            if request.kind == Product::KIND.number && request.operation == DocumentOperation::Remove =>
        {
            Box::pin(discards::product(checkout, request)).await
        }
        Command::Document(request) if request.kind == Product::KIND.number => {
            products::request(checkout, request).await
        }
        Command::Document(request)
            if request.kind == Category::KIND.number && request.operation == DocumentOperation::Remove =>
        {
            Box::pin(categories::remove(checkout, request)).await
        }
        Command::Document(request) if request.kind == Review::KIND.number => {
            Box::pin(reviews::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == Page::KIND.number => {
            Box::pin(pages::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == BulkChange::KIND.number => {
            Box::pin(bulk_changes::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == Reservation::KIND.number => {
            Box::pin(reservations::expire(checkout, request)).await
        }
        Command::Document(request) if request.kind == WalletCredit::KIND.number => {
            Box::pin(approvals::review_credit(checkout, request)).await
        }
        Command::Document(request) if request.kind == GiftCard::KIND.number => {
            Box::pin(gift_cards::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == Withdrawal::KIND.number => {
            Box::pin(agents::withdrawals::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == BalanceAdjustment::KIND.number => {
            Box::pin(agents::adjustments::request(checkout, request)).await
        }
        Command::Document(request) if request.kind == AutomationRun::KIND.number => {
            Box::pin(automations::request(checkout, request)).await
        }
        Command::Document(request) if is_rule(request.kind) => {
            let lock = checkout.change_rules().await?;
            let mut decided = Box::pin(rules::document(checkout, request)).await?;
            if request.kind == PriceList::KIND.number {
                Box::pin(categories::follow_prices(checkout, &mut decided)).await?;
            }
            decided.grants.rules = Some(lock);
            Ok(decided)
        }
        Command::Document(request) if stock_control::decides(request.kind) => {
            Box::pin(stock_control::request(checkout, request)).await
        }
        Command::Document(request) => documents::request(checkout, request).await,
        Command::Documents(requests) if requests.iter().any(|request| request.kind == Automation::KIND.number) => {
            let lock = checkout.change_rules().await?;
            let mut decided = Box::pin(documents::together(checkout, requests)).await?;
            decided.grants.rules = Some(lock);
            Ok(decided)
        }
        Command::Documents(requests) => Box::pin(documents::together(checkout, requests)).await,
        Command::Annotate { object, change } => Box::pin(annotations::request(checkout, *object, change)).await,
        Command::Team(request) => Box::pin(agents::tree::request(checkout, request)).await,
        Command::Rated { .. } => Err(document_grants::failed("a command has answers twice".to_owned())),
        Command::Extended { .. } => Err(document_grants::failed("a command has extras twice".to_owned())),
        Command::Billed { .. } => Err(document_grants::failed("a command has billing data twice".to_owned())),
        Command::Annotated { .. } => Err(document_grants::failed("a command is annotated twice".to_owned())),
    }
}
