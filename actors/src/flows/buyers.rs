//! Flows for customers and carts that change several entities in one transaction.

use agora_domain::{
    AccountEvent, AccountId, AccountKind, Change, Kind, SkuId, Uid,
    agents::Agent,
    buyers::{
        BuyerRequest, Cart, CartAction, CartLine, CartStatus, Customer, CustomerAction, ExceptionConsent,
        MovedCustomer, NewGuest, PasswordReset, ProvenIdentity, Registrant, Registration, SeenPrice,
    },
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentRequest, RefusalCode},
    id::PrefixedId,
    privacy::Redaction,
    purchase::{NamedAgent, Purchase},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::{failed, use_document},
        documents::{self, create, perform, perform_on},
        purchase::place_after,
    },
    ids::claim_id,
    quote::{CartQuote, OwnChanges, QuoteOptions, Supply},
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &BuyerRequest) -> FlowResult<Decided> {
    let new_id = || AccountId(checkout.ids.next(checkout.now_ms, checkout.reign));
    match request {
        BuyerRequest::Register { email, name, phone, password_hash } => {
            open_account(checkout, name, Customer::with_email(new_id(), email, phone, password_hash.clone())).await
        }
        BuyerRequest::MoveIn(moved) => {
            open_account(checkout, moved.account_name(), Customer::moved_in(new_id(), moved)).await
        }
        BuyerRequest::Create { customer: given, password_hash, by_staff } => {
            let customer = entered_by_shop(new_id(), given, password_hash.clone(), by_staff.clone())?;
            open_account(checkout, given.account_name(), customer).await
        }
        BuyerRequest::CreateWithFields { customer: given, password_hash, by_staff, fields } => {
            let mut customer = entered_by_shop(new_id(), given, password_hash.clone(), by_staff.clone())?;
            customer.fields.clone_from(fields);
            open_account(checkout, given.account_name(), customer).await
        }
        BuyerRequest::RegisterWithFields(given) => {
            let Registrant { email, name, phone, password_hash, referrer, fields } = &**given;
            let referrer_id = referrer.map(DocumentId::from);
            if let Some(agent) = referrer_id {
                check_approved(checkout, agent)?;
            }

            let mut customer = Customer::with_email(new_id(), email, phone, password_hash.clone());
            customer.referrer_id = referrer_id;
            customer.fields.clone_from(fields);
            open_account(checkout, name, customer).await
        }
        BuyerRequest::SignUp { name, identities } => sign_up(checkout, name, identities, None).await,
        BuyerRequest::SignUpWithEmail { name, identities, email } => {
            sign_up(checkout, name, identities, Some(email)).await
        }
        BuyerRequest::Rewrite { version, record, rewrite } => {
            let put = DocumentRequest::put::<Redaction>(Redaction::KIND.only_id(), record).if_version(*version);
            Ok(Decided { outcome: Outcome::Rewritten(rewrite.clone()), ..documents::request(checkout, &put).await? })
        }
        &BuyerRequest::SetCartLine { cart, sku_id, quantity, now_ms } => {
            let price = line_price(checkout, cart, sku_id, quantity, now_ms)?;
            let action = (CartAction::SetLine { sku_id, quantity, price }, now_ms);
            documents::request(checkout, &DocumentRequest::perform::<Cart>(cart, &action)).await
        }
        BuyerRequest::MergeCarts { from, into } => merge(checkout, *from, *into).await,
        BuyerRequest::CheckOut { cart, version, purchase } => {
            check_out(checkout, *cart, *version, purchase, None).await
        }
        BuyerRequest::CheckOutAsNewGuest { cart, version, purchase, guest } => {
            check_out(checkout, *cart, *version, purchase, Some(guest)).await
        }
    }
}

async fn sign_up(
    checkout: &Checkout<'_>,
    name: &str,
    identities: &[ProvenIdentity],
    verified_email: Option<&str>,
) -> FlowResult<Decided> {
    let account = AccountId(checkout.ids.next(checkout.now_ms, checkout.reign));
    let mut decided =
        open_account(checkout, name, Customer::with_identities(account, identities, verified_email)).await?;

    for identity in identities {
        let id = checkout.ids.next(checkout.now_ms, checkout.reign);
        create(checkout, id, &identity.owned_by(account), &mut decided).await?;
    }
    Ok(decided)
}

fn entered_by_shop(
    id: AccountId,
    given: &MovedCustomer,
    password_hash: Option<String>,
    by_staff: Option<PasswordReset>,
) -> FlowResult<Customer> {
    let mut customer = Customer::moved_in(id, given);
    customer.imported = None;
    let Some(password_hash) = password_hash else { return Ok(customer) };

    let set = customer.perform(CustomerAction::ResetPassword { password_hash, by_staff });
    Ok(set.map_err(|refusal| Halt::Refuse(refusal.into(), 0))?.0)
}

/// Checks that an agent can be a parent or a referrer.
pub(super) fn check_approved(checkout: &Checkout<'_>, id: DocumentId<Agent>) -> FlowResult<()> {
    let rows = checkout.view()?;
    let refusal = match rows.content::<Agent>(id.uid())? {
        Some(agent) if agent.is_approved() => return Ok(()),
        Some(_) => {
            let detail = format!("{id} has only applied, and cannot have a team or buyers: approve it first");
            CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"agent_id": id}))
        }
        None => CodedRefusal::not_found(Agent::KIND.name, &id.to_string()),
    };
    Err(Halt::Refuse(refusal.into(), rows.index()))
}

pub(super) async fn open_account(checkout: &Checkout<'_>, name: &str, customer: Customer) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Document(customer.account_id.0), 0);
    add_account(checkout, name, &customer, &mut decided).await?;
    Ok(decided)
}

async fn add_account(
    checkout: &Checkout<'_>,
    name: &str,
    customer: &Customer,
    decided: &mut Decided,
) -> FlowResult<()> {
    let id = customer.account_id;
    let created = AccountEvent::Created { id, kind: AccountKind::Customer, name: name.to_owned() };
    decided.changes.push(Change::Account(id, created));
    create(checkout, id.0, customer, decided).await
}

/// Returns `None` if a visitor cannot buy the SKU, or there is no such cart.
fn line_price(
    checkout: &Checkout<'_>,
    cart: Uid,
    sku_id: SkuId,
    quantity: u32,
    now_ms: i64,
) -> FlowResult<Option<SeenPrice>> {
    let view = checkout.view()?;
    let Some((mut cart, sku)) = view.content::<Cart>(cart)?.zip(view.sku(sku_id)?) else { return Ok(None) };
    if !view.is_for_sale(&sku, true)? {
        return Ok(None);
    }
    let line = CartLine::new(sku_id, quantity, sku.terms.price.into());
    cart.set_line(line.clone());

    let rules = checkout.applied_rules()?;
    let item = |sku| checkout.hosts.items.get(checkout.reign, sku, || checkout.view());
    let options = QuoteOptions { now_ms, simulation: None, for_visitor: true };
    let priced = CartQuote::new(&Supply::new(&view, &rules, &OwnChanges::default(), &item), &cart, &options)?;
    Ok(Some(priced.unit_price(&line).unwrap_or(sku.terms.price).into()))
}

async fn merge(checkout: &Checkout<'_>, from: Uid, into: Uid) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Document(into), 0);
    let guest = hold(checkout, from, &mut decided).await?.cart;
    if guest.status == CartStatus::Merged {
        hold(checkout, into, &mut decided).await?;
    } else {
        perform::<Cart>(checkout, from, &(CartAction::MarkMerged, checkout.now_ms), &mut decided).await?;
        perform::<Cart>(checkout, into, &(CartAction::Absorb(Box::new(guest)), checkout.now_ms), &mut decided).await?;
    }
    Ok(decided)
}

async fn check_out(
    checkout: &Checkout<'_>,
    id: Uid,
    version: u64,
    purchase: &Purchase,
    guest: Option<&NewGuest>,
) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let held = hold(checkout, id, &mut decided).await?;
    held.cart.check_orderable(held.version == version).map_err(|refusal| Halt::Refuse(refusal.into(), held.index))?;

    let mut purchase = purchase.clone();
    let mut own = OwnChanges::default();
    if let Some(guest) = guest {
        purchase.account = Some(guest_account(checkout, guest, &mut own, &mut decided).await?);
    }

    let invitation = match (&held.cart.invite_code, purchase.account) {
        (Some(code), Some(buyer)) if rules.agents.enabled => invitation(checkout, code, buyer)?,
        _ => None,
    };
    let seller = invitation.map(|invitation| NamedAgent::Seller(invitation.agent.uid()));
    let order = place_after(checkout, &rules, &purchase, None, seller, &own, &mut decided).await?;
    if let Some(CartInvitation { agent, binds: Some((buyer, version)) }) = invitation {
        let bind = CustomerAction::SetAgents { agent_id: None, referrer_id: Some(agent) };
        perform_on::<Customer>(checkout, buyer.0, version, &bind, &mut decided).await?;
    }
    if !held.cart.confirmed_exceptions.is_empty() {
        let request = ExceptionConsent { order_id: order, sku_ids: held.cart.confirmed_exceptions.clone() }.put();
        Box::pin(documents::write_also(checkout, ExceptionConsent::id_of(order), &request, &mut decided)).await?;
    }
    let close = (CartAction::CheckOut { order_no: order.number() }, checkout.now_ms);
    perform::<Cart>(checkout, id, &close, &mut decided).await?;
    decided.outcome = Outcome::Order(order);
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

/// Adds a guest's account to the transaction, unless another checkout with this address was faster.
async fn guest_account(
    checkout: &Checkout<'_>,
    guest: &NewGuest,
    own: &mut OwnChanges,
    decided: &mut Decided,
) -> FlowResult<AccountId> {
    let known = checkout.view()?.guest_with(&guest.email)?;
    if let Some(account) = known {
        return Ok(account);
    }

    let account = AccountId(checkout.ids.next(checkout.now_ms, checkout.reign));
    let customer = Customer::with_email(account, &guest.email, "", None);
    own.new_guest_email.clone_from(&customer.email);

    match add_account(checkout, &guest.name, &customer, decided).await {
        // The address was taken a moment ago. The next round finds its account in the rows.
        Err(Halt::Refuse(..)) => {
            let claim = claim_id(&Customer::KIND.code_realm(), &Registration::Guest.code(&guest.email));
            Err(Halt::NotNow(Kind::Claim, claim.0.0))
        }
        added => added.map(|()| account),
    }
}

/// The effect of a cart's invite code.
#[derive(Clone, Copy)]
struct CartInvitation {
    agent: DocumentId<Agent>,
    /// The customer, and the version that has no agent. `None` for a guest, whose account is shared,
    /// for an agent, and for an account without a customer.
    binds: Option<(AccountId, u64)>,
}

/// Returns `None` if the code is no longer valid, or if the buyer has a referrer. Neither
/// prevents the order.
fn invitation(checkout: &Checkout<'_>, code: &str, buyer: AccountId) -> FlowResult<Option<CartInvitation>> {
    let view = checkout.view()?;
    let Some((agent, _)) = view.agent_by_invite_code(code)? else {
        return Ok(None);
    };
    let Some(document) = view.document::<Customer>(buyer.0.into())? else {
        return Ok(Some(CartInvitation { agent, binds: None }));
    };
    let customer: Customer = document.read()?;
    let binds = (!customer.is_guest() && customer.agent_id.is_none()).then_some((buyer, document.version));
    Ok(customer.referrer_id.is_none().then_some(CartInvitation { agent, binds }))
}

/// A cart that no other request can change before the transaction is in the journal.
struct HeldCart {
    cart: Cart,
    version: u64,
    /// Log index of its last change.
    index: u64,
}

async fn hold(checkout: &Checkout<'_>, id: Uid, decided: &mut Decided) -> FlowResult<HeldCart> {
    let grant = use_document(checkout, Cart::KIND.number, id).await?;
    let document = grant.terms.as_ref().ok_or_else(|| failed(format!("cart {id} was granted without its content")))?;
    let cart = document.read()?;
    let held = HeldCart { cart, version: document.version, index: document.index };
    decided.grants.documents.push(grant);
    Ok(held)
}
