//! The file with all that the shop stores about one customer.

use std::{
    collections::BTreeSet,
    io::{self, Write},
};

use agora_actors::ReadView;
use agora_api_base::{
    access::misuse::WatchedClient,
    endpoint::Call,
    kinds::{CartReminder, Enquiry, MessageRecipient, Notification, RestockRequest},
    response::{
        download::download_file,
        money::MoneyView,
        problem::{ApiResult, Problem},
        reply::Reply,
        time::Time,
    },
    shared::billing::revealed,
    state::ApiState,
};
use agora_domain::{
    AccountId, Money, Order, OrderId, Uid,
    aftersales::{Aftersale, OrderRevocation},
    agents::{AgentDelivery, Withdrawal},
    annotation::AnnotatedKind,
    buyers::{
        Cart, Customer, CustomerIdentity, CustomerSession, ExceptionConsent, PastOrder, PastOrderList, Subscriber,
        VatCheck,
    },
    document::{DocumentBody, ListKey},
    fields::{FieldOwner, OwnField},
    fields::{OrderFields, printed},
    fulfilment::Shipment,
    id::PrefixedId,
    invoices::{Invoice, OrderBilling},
    media::MediaFile,
    order::Part,
    payments::{Payment, Refund},
    people::SessionDocument,
    pricing::Coupon,
    reviews::Review,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use schemars::JsonSchema;
use serde_json::{Map, Value, json};
use tokio::runtime::Handle;

use super::holdings::{ITEMS_MAX, OwnAccount, ids_in, orders_of};
use crate::customer_notes::kind::CustomerNote;

const PROFILE: &str = "registration email new_email email_verified phone language status level addresses accepts_marketing accepts_sms_marketing tax_exemptions";
const PAST_ORDER: &str = "source number email name phone placed_at payment_status shipping_status lines currency \
    total_minor refunded_minor shipping_address billing_address payment_method parcels";
const REVIEW: &str = "product_id rating title text author_name pictures written_at status rejection_reason reply";
const CART: &str = "lines destination fields";
const INVOICE: &str = "type number issued_on currency gross_minor buyer/name buyer/company buyer/address_lines";

/// All that the shop stores about one customer.
///
/// The file is streamed, so this type only describes it.
#[derive(JsonSchema)]
#[schemars(rename = "PersonalData")]
pub struct PersonalDataFile {
    pub created_at: Time,
    /// The account and those of its guest orders, with profile, sign-ins, messages, coupons and
    /// past orders.
    pub accounts: Vec<Map<String, Value>>,
    /// Each with its addresses, payments, parcels, refunds, cases, reviews and invoices.
    pub orders: Vec<Map<String, Value>>,
    /// Those of after-sales cases and reviews, each with its `hash`, `media_type` and bytes in `base64`.
    pub photos: Vec<Map<String, Value>>,
}

/// Orders and photos are written one by one, so their number does not matter for memory.
pub async fn send(call: &Call, view: ReadView, accounts: Vec<OwnAccount>) -> ApiResult<Reply> {
    let (api, is_for_staff) = (call.api.clone(), !call.caller.is_buyer());
    WatchedClient::new(&call.api, call.caller.principal).count_buyer(accounts[0].0.0);
    let name = format!("personal-data-{}.json", accounts[0].0);
    download_file(call, view, name, "application/json", move |view, mut out| -> io::Result<()> {
        let reader = ExportReader { view, is_for_staff };
        let whole = accounts.iter().filter(|own| own.1.is_none()).map(|own| reader.account(own.0));
        let now = json!(Time(api.shop.now_ms()));
        let whole = whole.collect::<ApiResult<Value>>()?;
        write!(out, "{{\"created_at\": {now},\n\"accounts\": {whole:#},\n\"orders\": [")?;
        let (mut separator, mut photos) = ("", BTreeSet::new());
        for own in accounts {
            for id in orders_of(view, own)? {
                let Some(order) = view.order(id).map_err(io::Error::other)? else { continue };
                let billing = view.content::<OrderBilling>(id.0).map_err(io::Error::other)?;
                let mut shown = reader.order(&order)?;
                shown["short_no"] = json!(api.shop.short_no(id));
                shown["billing"] = json!(billing.map(|billing| revealed(&api, billing.details)));
                shown["vat_check"] = reader.document(VatCheck::id_of(id), "result checked_at consultation_number")?;
                shown["exception_consent"] = reader.document(ExceptionConsent::id_of(id), "sku_ids")?;
                write!(out, "{separator}\n{shown:#}")?;
                separator = ",";
                photos.extend(reader.photo_ids(id)?);
            }
        }
        write!(out, "],\n\"photos\": [")?;
        separator = "";
        for id in photos {
            let Some(photo) = reader.photo(&api, id)? else { continue };
            write!(out, "{separator}\n{photo:#}")?;
            separator = ",";
        }
        writeln!(out, "]}}")?;
        out.flush()
    })
    .await
}

struct ExportReader<'a> {
    view: &'a ReadView,
    /// The notes of staff can name other people, so staff check them before they pass them on.
    is_for_staff: bool,
}

impl ExportReader<'_> {
    /// Returns some fields of a document. Naming them keeps secrets and fraud checks out of the file.
    fn document(&self, id: Uid, paths: &str) -> ApiResult<Value> {
        let Some(document) = self.view.document_of_any_kind(id)? else { return Ok(Value::Null) };
        let content: Value = serde_json::from_str(&document.body).unwrap_or_default();
        let mut shown = json!({"created_at": Time(document.created_ms)});
        for path in paths.split_whitespace() {
            if let Some(value) = content.pointer(&format!("/{path}")) {
                shown[path.rsplit('/').next().unwrap_or(path)] = value.clone();
            }
        }
        Ok(shown)
    }

    fn list<T: DocumentBody>(&self, key: ListKey, paths: &str) -> ApiResult<Value> {
        ids_in::<T>(self.view, key)?.into_iter().map(|id| self.document(id, paths)).collect()
    }

    fn account(&self, id: AccountId) -> ApiResult<Value> {
        let view = self.view;
        let customer = view.content::<Customer>(id.0)?.unwrap_or_else(|| Customer::of_account(id));
        let wallets = view.account(id)?.into_iter().flat_map(|account| account.wallets);
        let wallets: Vec<_> =
            wallets.map(|(currency, wallet)| MoneyView::from(Money::new(wallet.balance_minor, currency))).collect();
        let (from, to) = PastOrderList::of_customer(id).keys_after(None);
        let past = view.document_ids_between::<PastOrder>(from, to).take(ITEMS_MAX);
        let past = past.map(|id| self.document(id?, PAST_ORDER)).collect::<ApiResult<Value>>()?;
        // Staff need another permission for the codes.
        let coupon = format!("batch promotion status ends_at order_no {}", if self.is_for_staff { "" } else { "code" });
        // Unlike the profile, the file has the values of archived fields.
        let defined = view.own_fields()?;
        let mut fields = customer.fields.clone();
        fields.retain(|key, _| defined.find(FieldOwner::Customer, key).is_some_and(OwnField::is_public));
        let mut shown = json!({
            "id": id.to_string(),
            "name": view.customer_name(id)?,
            "profile": self.document(id.0, PROFILE)?,
            "wallets": wallets,
            "fields": fields,
            "past_orders": past,
            "separate_carts": self.list::<Cart>(Cart::separate_of(id), CART)?,
            "coupons": self.list::<Coupon>(Coupon::of_customer(id), &coupon)?,
            "identities": self.list::<CustomerIdentity>(CustomerIdentity::of_customer(id), "kind app_id subject")?,
            "sessions": self.list::<CustomerSession>(CustomerSession::of(id.0), "state/client state/refreshed_at")?,
            "messages": self.list::<Notification>(Notification::of_customer(id), "scene medium status address")?,
            "message_consents": self.document(MessageRecipient::id_of(id.0), "openid consents alipay_consents")?,
        });
        if let Some(email) = customer.email.as_ref().filter(|_| customer.email_verified || self.is_for_staff) {
            let mailbox = RestockRequest::of_mailbox(Customer::mailbox_id(email));
            shown["restock_requests"] = self.list::<RestockRequest>(mailbox, "sku_id email status")?;
            shown["newsletter"] = self.list::<Subscriber>(Subscriber::with_email(email), "status language proof")?;
            shown["cart_reminders"] =
                self.list::<CartReminder>(CartReminder::to_address(email), "title restored_at")?;
            shown["enquiries"] = self.list::<Enquiry>(Enquiry::of_mailbox(email), "name email text")?;
            shown["imported_reviews"] = self.list::<Review>(Review::of_mailbox(email), REVIEW)?;
            shown["revocations"] =
                self.list::<OrderRevocation>(OrderRevocation::of_mailbox(email), "name stated_no items reply")?;
        }
        if let Some(cart) = view.document_by_code::<Cart>(&id.to_string())? {
            shown["cart"] = self.document(cart.id, CART)?;
        }
        if let Some(agent) = customer.agent_id {
            shown["agent"] = self.document(agent.uid(), "name tier status application")?;
            shown["withdrawals"] =
                self.list::<Withdrawal>(Withdrawal::of_agent(agent.uid()), "amount fee channel account status")?;
            shown["deliveries"] =
                self.list::<AgentDelivery>(AgentDelivery::of_agent(agent, None), "status lines note")?;
        }
        if self.is_for_staff {
            shown["internal"] = json!({
                "tags": customer.tags,
                "note": customer.note,
                "fields": customer.fields,
                "notes": self.list::<CustomerNote>(CustomerNote::of_customer(id), "text")?,
                "annotation": self.document(AnnotatedKind::Customer.annotation_id(id.0), "external_id metadata")?,
            });
        }
        Ok(shown)
    }

    /// A case can also name a photo of somebody else's order, which is left out.
    fn photo_ids(&self, order: OrderId) -> ApiResult<Vec<Uid>> {
        let mut ids = ids_in::<MediaFile>(self.view, MediaFile::of_order(order))?;
        for case in ids_in::<Aftersale>(self.view, Aftersale::of_order(order))? {
            for hash in self.view.content::<Aftersale>(case)?.into_iter().flat_map(|case| case.evidence) {
                if let Some(file) = self.view.document_by_code::<MediaFile>(&hash)?
                    && file.read::<MediaFile>()?.order_id.is_none()
                {
                    ids.push(file.id);
                }
            }
        }
        Ok(ids)
    }

    /// Blocks while the photo is fetched. One that no node has any more is returned without its bytes.
    fn photo(&self, api: &ApiState, id: Uid) -> ApiResult<Option<Value>> {
        let Some(file) = self.view.content::<MediaFile>(id)?.filter(|file| !file.is_removed()) else { return Ok(None) };
        let hash = blake3::Hash::from_hex(&file.hash).map_err(Problem::storage)?;
        let bytes = Handle::current().block_on(agora_api_pictures::original(api, hash))?;
        let encoded = bytes.map(|bytes| STANDARD.encode(bytes));
        Ok(Some(json!({"hash": file.hash, "media_type": file.media_type, "base64": encoded})))
    }

    fn order(&self, order: &Order) -> ApiResult<Value> {
        let (id, parts) = (order.id, || order.parts.iter().map(|(_, part)| part));
        let lines = order
            .lines
            .iter()
            .enumerate()
            .map(|(at, line)| {
                let fields = printed(order.line_fields(at));
                json!({"name": line.name, "quantity": line.quantity, "total": MoneyView::from(line.total), "fields": fields})
            });
        let addresses = parts().filter_map(|part| if let Part::Address(address) = part { Some(address) } else { None });
        let tracking = "tracking/carrier tracking/tracking_no tracking/events";
        let mut shown = json!({
            "order_no": id.number(),
            "created_at": Time(order.created_ms()),
            "status": order.status().as_str(),
            "lines": Vec::from_iter(lines),
            "total": MoneyView::from(order.total),
            "note": order.note,
            "fields": printed(order.order_fields()),
            "addresses": Vec::from_iter(addresses),
            "payments": self.list::<Payment>(Payment::of_order(id), "provider status amount_minor currency payer")?,
            "parcels": self.list::<Shipment>(Shipment::of_order(id), tracking)?,
            "refunds": self.list::<Refund>(Refund::of_order(id), "status amount")?,
            "cases": self.list::<Aftersale>(Aftersale::of_order(id), "type status reason evidence amount")?,
            "revocations": self.list::<OrderRevocation>(OrderRevocation::of_order(id), "status name email items lines")?,
            "reviews": self.list::<Review>(Review::of_order(id), REVIEW)?,
            "invoices": self.list::<Invoice>(Invoice::of_order(id), INVOICE)?,
        });
        if self.is_for_staff {
            let notes =
                parts().filter_map(|part| if let Part::StaffNote(note) = part { Some(&note.text) } else { None });
            let notes = notes.chain(order.steps.iter().map(|step| &step.note)).filter(|note| !note.is_empty());
            let hidden = order.fields().into_iter().flat_map(OrderFields::all).filter(|entry| !entry.is_public);
            shown["internal"] = json!({
                "tags": order.tags(),
                "fields": Vec::from_iter(hidden.map(|entry| (&entry.label, &entry.value))),
                "notes": Vec::from_iter(notes),
                "annotation": self.document(AnnotatedKind::Order.annotation_id(id.0), "external_id metadata")?,
            });
        }
        Ok(shown)
    }
}
