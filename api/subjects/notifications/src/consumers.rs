//! What a consumer must get in a form that lasts: the terms of the contract, and the receipt of a withdrawal.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, Scene, ShopLook},
    response::problem::ApiResult,
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{
    Order,
    aftersales::OrderRevocation,
    buyers::ExceptionConsent,
    document::DocumentId,
    id::PrefixedId,
    invoices::InvoiceSettings,
    markdown::RenderedText,
    messages::Medium,
    order::{Part, PaymentMethod},
    pricing::TaxReason,
    shop::ConsumerRules,
};
use agora_language::{Language, TextArea::Storefront};

use crate::{
    recipients::customer_of,
    templates::{MessageStatement, Variables, default_text},
    typed_text::may_quote,
};

/// Maximum length of an unmatched order number that a receipt repeats, in bytes.
const QUOTED_NUMBER_BYTES_MAX: usize = 26;

/// Returns the number of the step from which an order is more than a checkout that may be abandoned.
pub fn confirming_step(order: &Order) -> Option<usize> {
    let step = order.steps.iter().zip(1..).find(|(step, number)| {
        let is_transfer = |part: &Part| matches!(part, Part::PaymentMethod(method) if method.is_like_transfer());
        order.parts_of(*number).any(is_transfer) || !(step.status.awaits_payment() || step.status.is_cancelled())
    });
    step.map(|(_, number)| number)
}

pub fn is_bank_transfer(part: &Part) -> bool {
    matches!(part, Part::PaymentMethod(PaymentMethod::BankTransfer))
}

/// A message about the payment replaces the confirmation of the same step.
fn is_confirmation(message: &Notification, order: &Order) -> bool {
    let is_first = message.order_version == confirming_step(order).map(|step| step as u64);
    let confirms = matches!(message.scene, Scene::OrderConfirmed | Scene::OrderBankDetails)
        || (message.scene == Scene::OrderPaid && is_first);
    confirms && message.medium == Medium::Email && order.replaces().is_none()
}

/// Returns the sentences that the checkout has shown below the total.
fn checkout_notes(order: &Order) -> impl Iterator<Item = &'static str> {
    let has = |reason: TaxReason| order.tax().is_some_and(|tax| tax.lines.iter().any(|basis| basis.reason == reason));
    let is_presale = order.bill().is_some_and(|bill| bill.presale.is_some());
    let notes = [
        (is_presale && order.delivery_days().is_some(), "The delivery time begins when the balance is paid."),
        (has(TaxReason::Export), "We charge no tax on exports. Import taxes and duties may be due on delivery."),
        (has(TaxReason::IntraCommunity), "Tax-free intra-community supply: your business accounts for the VAT."),
        (has(TaxReason::ReverseCharge), "Reverse charge: your business accounts for the VAT."),
        (has(TaxReason::ExemptCustomer), "Your tax exemption applies."),
        (has(TaxReason::SmallBusiness), "As a small business, we charge no VAT."),
    ];
    notes.into_iter().filter_map(|(applies, note)| applies.then_some(note))
}

/// Adds the delivery time, the seller and the legal pages of the order's time to a confirmation.
pub fn add_terms(
    api: &ApiState,
    view: &ReadView,
    message: &Notification,
    order: &Order,
    language: &Language,
    facts: &mut Variables,
) -> ApiResult<()> {
    if !is_confirmation(message, order) {
        return Ok(());
    }
    let word = |key| default_text(language, "words", key);
    if let Some(days) = order.delivery_days() {
        let span = if days.min == days.max { days.max.to_string() } else { format!("{}–{}", days.min, days.max) };
        facts.remarks.push(word("delivery_days").replace("{{days}}", &span));
    }
    facts.remarks.extend(checkout_notes(order).map(|note| language.text(Storefront, note).to_owned()));

    let rules = api.shop.rules()?;
    let agreed: ConsumerRules = view.settings_at_sale(order)?;
    if let Some(right) = agreed.withdrawal
        && let Some(consent) = view.content::<ExceptionConsent>(ExceptionConsent::id_of(order.id))?
    {
        let sentence = word(if right.exceptions_need_confirmation { "agreed_exception" } else { "agreed_download" });
        let lines = order.lines.iter().filter(|line| consent.sku_ids.contains(&line.sku.to_string()));
        facts.remarks.extend(lines.map(|line| sentence.replace("{{product}}", &line.name)));
    }

    if agreed.confirmation_pages.is_empty() {
        return Ok(());
    }
    let settings = settings_in(view, &api.shop)?;
    let invoices: InvoiceSettings = view.settings_at_sale(order)?;
    let contact = view.settings_at_sale::<ShopLook>(order)?.contact;
    let address = invoices.seller_address.or(contact.address.map(|text| text.in_language(language.id).to_owned()));
    let address = address.map(|address| rules.own_address_for(order, address));
    let seller = [invoices.seller_name.or(settings.name), address, contact.phone, contact.email];
    let seller = Vec::from_iter(seller.into_iter().flatten()).join("\n");
    facts.legal_texts.push((word("seller").to_owned(), RenderedText::of_plain(&seller)));

    let origin = settings.public_url.unwrap_or_default();
    for page in view.pages_at_sale(order, &agreed.confirmation_pages)?.into_iter().filter_map(|link| link.page) {
        let (body, _) = page.body_in(language.id, rules.languages.own);
        // The source keeps the numbers of clauses and the addresses of links.
        let text = RenderedText { plain: body.to_owned(), ..page.render(body, &origin) };
        facts.legal_texts.push((page.title_in(language.id).to_owned(), text));
    }
    Ok(())
}

/// Addresses a message to the sender of a withdrawal.
pub fn receipt(view: &ReadView, statement: OrderRevocation, draft: Notification) -> ApiResult<Option<Notification>> {
    let order = statement.order_id.map_or(Ok(None), |id| view.order(id))?;
    Ok(statement.email.map(|email| Notification {
        customer_id: order.map(|order| order.account),
        order_id: statement.order_id,
        address: Some(email),
        language: statement.receipt_language,
        ..draft
    }))
}

/// Anybody can enter any address, so only a known buyer gets the typed words back.
pub fn receipt_facts(
    view: &ReadView,
    message: &Notification,
    order: Option<&Order>,
    language: &Language,
    facts: Variables,
) -> ApiResult<Option<Variables>> {
    let id = message.about_id.as_deref().and_then(|id| DocumentId::<OrderRevocation>::parse_prefixed(id).ok());
    let Some(document) = id.map_or(Ok(None), |id| view.document::<OrderRevocation>(id))? else { return Ok(None) };
    let stated: OrderRevocation = document.read()?;
    let is_pending = stated.awaits_buyer();
    let Some(email) = stated.email else { return Ok(None) };

    let word = |key| default_text(language, "words", key).to_owned();
    let is_quoted = customer_of(view, message)?.is_some_and(|buyer| may_quote(message, &buyer, order));
    let is_number = stated.stated_no.len() <= QUOTED_NUMBER_BYTES_MAX
        && stated.stated_no.bytes().all(|sign| sign.is_ascii_alphanumeric() || b"#-".contains(&sign));
    let order_no = facts.order.as_ref().map(|order| order.order_no.clone()).or(is_number.then_some(stated.stated_no));

    let chosen = stated.lines.iter().filter_map(|units| {
        Some(format!("{} × {}", units.quantity, order?.lines.get(units.line_id as usize - 1)?.name))
    });
    let mut items = Vec::from_iter(chosen);
    if !stated.items.is_empty() {
        items = vec![if is_quoted { stated.items } else { word("named_items") }];
    } else if items.is_empty() {
        items.push(word("whole_order"));
    }

    // The page of an unpaid order looks for a withdrawal only if its link says so.
    let link = facts.link.map(|link| link.replacen('?', "?withdrawal=1&", 1));
    let remark = if is_pending { Some("unconfirmed") } else { order.is_none().then_some("unmatched") };
    let remarks = match stated.reply.filter(|_| message.scene == Scene::RevocationDeclined) {
        Some(reply) => reply.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect(),
        None => Vec::from_iter(remark.map(word)),
    };
    Ok(Some(Variables {
        name: if is_quoted { stated.name } else { String::new() },
        email,
        link: link.or_else(|| Some(format!("/account?lang={}#find", language.id.code()))),
        remarks,
        statement: Some(MessageStatement { received_ms: document.created_ms, order_no, items }),
        ..Variables::default()
    }))
}
