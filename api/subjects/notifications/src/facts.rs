//! Reads from the rows what a message says.

use agora_actors::ReadView;
use agora_api_base::{
    access::{mail_links, order_tokens::passed_token, sms_codes::code_in},
    kinds::{
        Audience, Import, Notification, NotificationChannel, NotificationStatus, OpsProblem, SalesDrop, Scene,
        StatusUpdate,
    },
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Money, Order,
    aftersales::{Aftersale, CaseStatus},
    agents::{Agent, AgentBalance, BalanceCause, BalanceEntry, Withdrawal},
    automations::AutomationRun,
    document::{DocumentBody, DocumentId},
    fulfilment::{CarrierCode, Shipment, TrackingNo},
    id::PrefixedId,
    invoices::{Invoice, InvoiceCounter, InvoiceSettings},
    messages::Medium,
    order::Cause,
    payments::{Reconciliation, Refund, RefundCause, Reversal},
    pricing::Bill,
    shop::{OrderNumbering, ShopLanguage},
    stock::StockAlert,
    time::Timestamp,
};
use agora_language::{Language, TextArea};

use crate::{
    agents::{credits, decisions},
    automations::with_step,
    card_shares::add_card_shares,
    cart_reminders, consumers,
    demands::{awaits_transfer, can_demand},
    gift_cards,
    invoices::with_invoice,
    newsletter,
    recipients::{customer_of, staff_of},
    remarks::{account_request, remarks},
    restock,
    templates::{MessageLine, MessageOrder, MessageParcel, Variables, default_text},
    typed_text,
};

/// Returns `None` if what the message is about no longer exists.
pub fn facts(
    api: &ApiState,
    view: &ReadView,
    message: &Notification,
    language: ShopLanguage,
) -> ApiResult<Option<Variables>> {
    let languages = api.languages();
    let language = languages.get(language);
    let order = message.order_id.map_or(Ok(None), |id| view.order(id))?;
    // A message that is yet to be sent asks only for what is due now.
    let is_present = can_demand(message.scene) && message.status == NotificationStatus::Pending;
    let version = message.order_version.filter(|_| !is_present);
    let order = order.map(|order| order.at_version(version.unwrap_or(u64::MAX)));
    let customer = customer_of(view, message)?;
    let of_buyer = order.as_ref().filter(|_| customer.is_some());
    let rules = api.shop.rules()?;
    let names = rules.names_in(language.id);
    let order = of_buyer.map_or(Ok(None), |order| view.translated_order(order, language.id, names))?.or(order);
    let order = order.map(|order| language.with_local_days(order));
    let mut facts = Variables::default();
    if let Some(account) = message.customer_id {
        facts.name = view.customer_name(account)?.unwrap_or_default();
    }
    if let Some(order) = &order {
        let number = order.id.number();
        facts.name = view.buyer_name(order)?;
        let signs_in = customer.as_ref().is_some_and(|buyer| buyer.has_credentials() || buyer.is_adopted());
        facts.link = Some(match &customer {
            None => console(&format!("/orders/{number}")),
            Some(_) if signs_in => format!("/o/{number}?lang={}", language.id.code()),
            Some(_) => {
                // Staff choose telephone numbers and gateways, and may know the password that opens an inbox.
                let token = passed_token(api, view, order.id, message.medium != Medium::Email)?;
                format!("/o/{number}?lang={}#{token}", language.id.code())
            }
        });
        facts.has_invoice = mentions_invoice(view, message.scene, order)?;

        let numbering = view.order_numbering()?;
        let shown = facts.order.insert(summary(order, &numbering));
        if shown.tax_parts.is_empty() && language.id.tag() == "en" {
            shown.tax_parts.extend(rules.consumer.tax_name.clone().zip(shown.tax));
        }
        if customer.is_some() {
            facts.remarks = remarks(message, order, &numbering, language);
            add_card_shares(view, message, order, language, &mut facts)?;
            consumers::add_terms(api, view, message, order, language, &mut facts)?;
        }
    }
    if customer.as_ref().is_some_and(|recipient| !typed_text::may_quote(message, recipient, order.as_ref())) {
        typed_text::remove(&mut facts, message.medium, language);
    }
    if message.scene.audience() == Audience::Mailbox {
        facts.email = customer.and_then(|customer| customer.email).unwrap_or_default();
        if let Some(staff) = staff_of(view, message)? {
            facts.role = (message.scene == Scene::Invitation).then_some(staff.role);
            (facts.name, facts.email) = (staff.name, staff.email);
        }
    }
    Ok(match message.scene {
        Scene::OrderConfirmed | Scene::OrderBankDetails | Scene::OrderReminder => {
            order.map(|order| with_payment(api, view, &order, language, facts)).transpose()?
        }
        Scene::PaymentLink => {
            // A buyer's own exchange causes this message, so an account still needs its password.
            let is_of_exchange = message.event_id.is_some() && order.as_ref().and_then(Order::replaces).is_some();
            let link = if is_of_exchange { facts.link.take() } else { mail_links::link(api, view, message)? };
            let due = order.filter(|order| link.is_some() && order.pay_until_ms().is_some());
            due.map(|order| Variables { link, amount: order.amount_due(), deadline_ms: deadline_ms(&order), ..facts })
        }
        Scene::OrderPaid | Scene::OrderNew => order.map(|order| Variables { amount: Some(order.payable()), ..facts }),
        Scene::OrderChanged => order
            .and(message.detail.as_deref())
            .map(|change| Variables { note: default_text(language, "changes", change).to_owned(), ..facts }),
        Scene::OrderCompleted | Scene::VatKept => order.map(|_| facts),
        Scene::ReviewRequest => {
            let is_awaited = order.map_or(Ok(false), |order| view.awaits_review(&order, api.shop.now_ms()))?;
            (is_awaited || message.status != NotificationStatus::Pending).then_some(facts)
        }
        // Like the order's page, the message does not repeat what staff have written about the step.
        Scene::OrderCancelled => order.map(|order| {
            let has_expired = order.steps.last().is_some_and(|step| step.cause == Cause::Expired);
            let note = if has_expired { default_text(language, "words", "expired") } else { "" };
            Variables { note: note.to_owned(), ..facts }
        }),
        Scene::OrderShipped => {
            let shipment = about::<Shipment>(view, message)?;
            order.map(|order| Variables { parcel: Some(parcel(&order, shipment, language)), ..facts })
        }
        Scene::RefundSucceeded => {
            about::<Refund>(view, message)?.map(|refund| with_refund(refund, order.as_ref(), facts))
        }
        Scene::InvoiceIssued => about::<Invoice>(view, message)?.map(|invoice| with_invoice(&invoice, language, facts)),
        Scene::AftersaleUpdated => about::<Aftersale>(view, message)?.and_then(|case| {
            let mut facts = with_case(message, &case, language, facts)?;
            let expects_refund = facts.amount.is_some();
            let request = order.filter(|_| expects_refund).and_then(|order| account_request(&order, language));
            facts.remarks.extend(request.filter(|request| !facts.remarks.contains(request)));
            Some(facts)
        }),
        Scene::AftersaleRequested => {
            about::<Aftersale>(view, message)?.map(|case| requested_case(message, &case, language, facts))
        }
        Scene::AutomationBuyer | Scene::AutomationStaff => match about::<AutomationRun>(view, message)? {
            Some(run) => with_step(view, message, &run, language, facts)?,
            None => None,
        },
        Scene::StockLow => about::<StockAlert>(view, message)?.map(|alert| Variables {
            link: Some(console(&format!("/stock/{}", alert.sku_id))),
            product: alert.name,
            sku: alert.sku_code,
            available: i64::try_from(alert.available).ok(),
            ..facts
        }),
        Scene::DisputeOpened => about::<Reversal>(view, message)?.map(|dispute| Variables {
            link: message.about_id.as_ref().map(|id| console(&format!("/reversals/{id}"))),
            amount: dispute.amount,
            deadline_ms: dispute.respond_by.map(Timestamp::ms),
            note: dispute.reason,
            ..facts
        }),
        Scene::OpsAlert => message.problem.map(|problem| alert(view, message, problem, language)).transpose()?,
        Scene::OpsStatus => about::<StatusUpdate>(view, message)?.map(|update| {
            let (title, text) = update.words_in(language.id.tag());
            Variables { link: Some("/-/status".to_owned()), title: title.to_owned(), note: text.to_owned(), ..facts }
        }),
        Scene::RevocationReceived | Scene::RevocationDeclined => {
            consumers::receipt_facts(view, message, order.as_ref(), language, facts)?
        }
        Scene::StockConfirm => restock::confirmation::variables(api, message, language.id),
        Scene::NewsletterConfirm => newsletter::sign_up::variables(api, view, message, language.id)?,
        Scene::CartReminder => cart_reminders::mail::variables(api, view, message, language)?,
        Scene::StockBack => restock::mail::variables(view, message, language.id)?,
        Scene::CommissionCredited => match about::<AgentBalance>(view, message)? {
            Some(balance) => credits::facts(view, message, &balance, to_portal(facts, language, "#commissions"))?,
            None => None,
        },
        Scene::BalanceCorrected => {
            about::<BalanceEntry>(view, message)?.map(|entry| with_entry(entry, language, facts))
        }
        Scene::WithdrawalReviewed => about::<Withdrawal>(view, message)?.and_then(|withdrawal| {
            decisions::withdrawal_facts(message, &withdrawal, to_portal(facts, language, "#withdrawals"), language)
        }),
        Scene::AgentReviewed => decisions::facts(message, to_portal(facts, language, "")),
        Scene::WithdrawalRequested => requested_withdrawal(view, message)?,
        Scene::AgentApplied => about::<Agent>(view, message)?.map(|agent| application(message, agent)),
        Scene::GiftCardIssued => gift_cards::variables(api, view, message, language)?,
        Scene::SignInCode => code_in(api, view, message)?.map(|code| Variables { code, ..facts }),
        Scene::PasswordReset
        | Scene::Invitation
        | Scene::VerifyEmail
        | Scene::ChangeEmail
        | Scene::EmailChanged
        | Scene::OrderLink => {
            if let (Scene::ChangeEmail, Some(address), _) | (Scene::EmailChanged, _, Some(address)) =
                (message.scene, &message.address, &message.detail)
            {
                facts.email.clone_from(address);
            }
            mail_links::link(api, view, message)?.map(|link| Variables { link: Some(link), ..facts })
        }
    })
}

fn console(page: &str) -> String {
    format!("/console/#{page}")
}

fn to_portal(facts: Variables, language: &Language, tab: &str) -> Variables {
    Variables { link: Some(format!("/agent?lang={}{tab}", language.id.code())), ..facts }
}

/// Only a correction by staff has a reason of its own.
fn with_entry(entry: BalanceEntry, language: &Language, facts: Variables) -> Variables {
    let cause = match (entry.cause, entry.order_id) {
        (BalanceCause::SetOff, Some(_)) => "set_off_refund",
        (BalanceCause::SetOff, None) => "set_off_wallet",
        _ => "reversed",
    };
    Variables {
        amount: Some(entry.change),
        balance: Some(entry.available),
        owed: (entry.owed.minor > 0).then_some(entry.owed),
        note: entry.reason.unwrap_or_else(|| default_text(language, "words", cause).to_owned()),
        ..to_portal(facts, language, "#statements")
    }
}

fn requested_withdrawal(view: &ReadView, message: &Notification) -> ApiResult<Option<Variables>> {
    let Some(withdrawal) = about::<Withdrawal>(view, message)? else { return Ok(None) };
    Ok(view.content::<Agent>(withdrawal.agent_id.uid())?.map(|agent| Variables {
        link: Some(console("/withdrawals")),
        name: agent.name,
        amount: Some(withdrawal.amount),
        ..Variables::default()
    }))
}

/// Anybody can apply, so the applicant's own words stay in the console.
fn application(message: &Notification, agent: Agent) -> Variables {
    let link = message.about_id.as_ref().map(|id| console(&format!("/agents/{id}")));
    Variables { link, name: agent.name, ..Variables::default() }
}

fn about<T: DocumentBody>(view: &ReadView, message: &Notification) -> ApiResult<Option<T>> {
    let id = message.about_id.as_deref().and_then(|id| DocumentId::<T>::parse_prefixed(id).ok());
    Ok(id.map_or(Ok(None), |id| view.content(id.uid()))?)
}

/// The invoice that the order's last step causes can be issued a moment after the message is sent.
fn mentions_invoice(view: &ReadView, scene: Scene, order: &Order) -> ApiResult<bool> {
    if !matches!(scene, Scene::OrderPaid | Scene::OrderShipped) {
        return Ok(false);
    }
    let settings = view.content::<InvoiceSettings>(InvoiceSettings::KIND.only_id())?.unwrap_or_default();
    let before = order.steps.last().map_or(0, |step| step.index.saturating_sub(1));
    let counter = view.content::<InvoiceCounter>(InvoiceCounter::KIND.only_id())?;
    let after = counter.and_then(|counter| counter.enabled_after).unwrap_or(before);
    Ok(settings.due_version(order, &view.chargebacks(order)?, after).is_some()
        || view.latest::<Invoice>(Invoice::of_order(order.id))?.is_some())
}

fn summary(order: &Order, numbering: &OrderNumbering) -> MessageOrder {
    let money = |minor| Money::new(minor, order.total.currency);
    let positive = |minor| (minor > 0).then(|| money(minor));
    let bill = order.bill();
    let lines = order.lines.iter().enumerate().map(|(at, line)| MessageLine {
        fields: order.line_fields(at).to_vec(),
        name: line.name.clone(),
        quantity: line.quantity,
        unit_price: line.unit_price,
        total: line.total,
    });
    MessageOrder {
        order_no: numbering.number_of(order.id),
        reference: numbering.reference_of(order.id),
        placed_ms: order.created_ms(),
        fields: order.order_fields().to_vec(),
        lines: lines.collect(),
        subtotal: bill.map_or(order.total, |bill| money(bill.items_minor())),
        discounts: bill.map(discounts).unwrap_or_default(),
        shipping_fee: bill.filter(|bill| bill.shipping.is_some()).map(|bill| money(bill.shipping_minor())),
        tax: bill.and_then(|bill| positive(bill.tax_minor())),
        tax_parts: tax_parts(order),
        prices_include_tax: bill.is_none_or(|bill| bill.settings.prices_include_tax),
        total: order.total,
        reduced: positive(order.total.minor - order.payable().minor),
        address: order.address().cloned(),
        is_restock: order.restock_of().is_some(),
    }
}

fn tax_parts(order: &Order) -> Vec<(String, Money)> {
    let Some((tax, bill)) = order.tax().zip(order.bill()) else { return Vec::new() };
    let bases = tax.lines.iter().chain(tax.fee.iter().map(|(_, basis)| basis));
    let mut parts: Vec<(String, Money)> = Vec::new();
    for component in bases.flat_map(|basis| &basis.components).filter(|one| one.tax_minor > 0) {
        match parts.iter_mut().find(|(name, _)| *name == component.name) {
            Some((_, sum)) => sum.minor += component.tax_minor,
            None => parts.push((component.name.clone(), Money::new(component.tax_minor, bill.currency))),
        }
    }

    let named_minor: i64 = parts.iter().map(|(_, sum)| sum.minor).sum();
    if named_minor == bill.tax_minor() { parts } else { Vec::new() }
}

/// The shipping fee already contains its own discounts.
fn discounts(bill: &Bill) -> Vec<(String, Money)> {
    let named = bill.promotions.iter().enumerate().map(|(at, promotion)| {
        let shares = bill.lines.iter().flat_map(|line| &line.discounts).filter(|share| share.promotion as usize == at);
        (promotion.name.clone(), Money::new(shares.map(|share| share.amount_minor).sum(), bill.currency))
    });
    named.filter(|(_, amount)| amount.minor > 0).collect()
}

/// The surcharge of an exchange is due for as long as its case is open.
fn deadline_ms(order: &Order) -> Option<i64> {
    order.pay_until_ms().filter(|_| order.replaces().is_none())
}

fn with_payment(
    api: &ApiState,
    view: &ReadView,
    order: &Order,
    language: &Language,
    mut facts: Variables,
) -> ApiResult<Variables> {
    (facts.amount, facts.deadline_ms) = (order.amount_due(), deadline_ms(order));
    let Some(method) = order.payment_method().filter(|_| awaits_transfer(order)) else { return Ok(facts) };

    if let Some(own) = view.own_method(method)? {
        let shown = own.shown_in(language.id.tag());
        facts.bank_details = shown.instructions;
        facts.own_method = Some(shown.label);
    } else {
        facts.bank_details.clone_from(&api.shop.rules()?.checkout.bank_details);
    }
    Ok(facts)
}

/// Staff write the reason of a refund or of removed units for the buyer, but not that of a cancelled order.
fn with_refund(refund: Refund, order: Option<&Order>, facts: Variables) -> Variables {
    let is_for_buyer = match refund.cause {
        // That of a case is the buyer's own.
        RefundCause::Request => refund.aftersale_id.is_none(),
        RefundCause::Cancellation => order.is_some_and(|order| !order.status().is_cancelled()),
        RefundCause::Surplus | RefundCause::External | RefundCause::Chargeback => false,
    };
    // An agent gets a message of its own about the part that has paid a debt.
    let debt_minor: i64 = refund.payouts.iter().map(|payout| payout.debt_minor).sum();
    let amount = Money::new(refund.amount.minor - debt_minor, refund.amount.currency);
    Variables { amount: Some(amount), note: if is_for_buyer { refund.reason } else { String::new() }, ..facts }
}

/// Returns `None` for a carrier that has only the name that staff have entered.
fn carrier_name(carrier: &CarrierCode, language: &Language) -> Option<String> {
    if carrier.as_str() == "manual" {
        return Some(default_text(language, "words", "own_delivery").to_owned());
    }
    carrier.known().map(|_| carrier.name(language.id == ShopLanguage::CHINESE).to_owned())
}

/// An order that was shipped as a whole may have no shipment. Sold gift cards come by e-mail.
fn parcel(order: &Order, shipment: Option<Shipment>, language: &Language) -> MessageParcel {
    let is_packed = |(at, _): &(usize, u32)| !order.is_gift_card(*at as u32 + 1);
    let Some(Shipment { lines, tracking, .. }) = shipment else {
        let details = order.shipping(order.steps.len()).cloned().unwrap_or_default();
        let contents = order.lines.iter().map(|line| line.quantity).enumerate().filter(is_packed).collect();
        let code = details.carrier.parse::<CarrierCode>().ok();
        let carrier = code.as_ref().and_then(|code| carrier_name(code, language)).unwrap_or(details.carrier);
        let parsed = code.zip(details.tracking_no.parse::<TrackingNo>().ok());
        let tracking_url = parsed.and_then(|(carrier, number)| carrier.tracking_url(&number));
        return MessageParcel { carrier, tracking_no: details.tracking_no, tracking_url, contents };
    };
    let contents = lines.iter().filter_map(|units| Some(((units.line_id as usize).checked_sub(1)?, units.quantity)));
    MessageParcel {
        carrier: carrier_name(&tracking.carrier, language).unwrap_or_else(|| tracking.carrier.as_str().to_owned()),
        tracking_url: tracking.tracking_no.as_ref().and_then(|number| tracking.carrier.tracking_url(number)),
        tracking_no: tracking.tracking_no.map(|number| number.as_str().to_owned()).unwrap_or_default(),
        contents: contents.filter(is_packed).collect(),
    }
}

fn goods_of(case: &Aftersale) -> String {
    Vec::from_iter(case.lines.iter().map(|line| format!("{} × {}", line.quantity, line.name))).join(", ")
}

/// The buyer's own words stay in the console.
fn requested_case(message: &Notification, case: &Aftersale, language: &Language, mut facts: Variables) -> Variables {
    let is_withdrawal = case.revocation.is_some() && case.reason.is_empty();
    facts.remarks.extend(is_withdrawal.then(|| default_text(language, "words", "withdrawn").to_owned()));
    let case_no = message.about_id.clone().unwrap_or_default();
    Variables {
        link: Some(console(&format!("/aftersales?case={case_no}"))),
        case_no,
        product: goods_of(case),
        deadline_ms: case.deadline.filter(|_| case.status == CaseStatus::Requested).map(Timestamp::ms),
        ..facts
    }
}

/// The detail of the message is the length that the case's history had.
fn with_case(message: &Notification, case: &Aftersale, language: &Language, mut facts: Variables) -> Option<Variables> {
    let history = case.history.get(..message.detail.as_deref()?.parse::<usize>().ok()?)?;
    let last = history.last()?;
    // One step can pass several statuses.
    let mut notes: Vec<&str> =
        history.iter().filter(|entry| entry.at == last.at).map(|entry| entry.note.as_str()).collect();
    let awaits_goods = last.status == CaseStatus::AwaitingReturn;
    if awaits_goods && !case.return_address.is_empty() {
        notes.extend([default_text(language, "words", "return_address"), case.return_address.as_str()]);
    }
    notes.retain(|note| !note.is_empty());
    facts.remarks.extend(Some(goods_of(case)).filter(|goods| !goods.is_empty()));

    if let Some(terms) = case.revocation.as_ref().filter(|_| awaits_goods) {
        let has_fee = facts.order.as_ref().and_then(|order| order.shipping_fee).is_some_and(|fee| fee.minor > 0);
        let keys = [(has_fee && terms.shipping_minor == 0).then_some("fee_kept"), Some("postage")];
        facts.remarks.extend(keys.into_iter().flatten().map(|key| default_text(language, "words", key).to_owned()));
    }
    Some(Variables {
        amount: Some(case.amount).filter(|amount| awaits_goods && amount.minor > 0),
        case_no: message.about_id.clone()?,
        case_status: Some(last.status),
        note: notes.join("\n"),
        deadline_ms: case.deadline.filter(|_| awaits_goods && case.status == last.status).map(Timestamp::ms),
        ..facts
    })
}

fn alert(view: &ReadView, message: &Notification, problem: OpsProblem, language: &Language) -> ApiResult<Variables> {
    let id = message.about_id.clone().unwrap_or_default();
    let (title, page, note) = match problem {
        OpsProblem::DeadLetter => ("A call to a payment provider or carrier has stopped", "/lanes".to_owned(), None),
        OpsProblem::ImportFailed => (
            "An import has failed",
            "/import".to_owned(),
            about::<Import>(view, message)?.and_then(|import| import.error),
        ),
        OpsProblem::ReconciliationFailed => (
            "A reconciliation has failed",
            format!("/reconciliations/{id}"),
            about::<Reconciliation>(view, message)?.and_then(|run| run.last_error),
        ),
        OpsProblem::BooksDiffer => ("The books do not add up (inbox)", format!("/books/{id}"), None),
        OpsProblem::BooksCheckFailed => ("The books could not be checked", format!("/books/{id}"), None),
        OpsProblem::CertificateFailing => {
            ("The shop cannot get its HTTPS certificate", "/certificate".to_owned(), None)
        }
        OpsProblem::WebhookFailing => ("A webhook keeps failing", format!("/webhooks/{id}"), Some(id)),
        OpsProblem::WebhookDisabled => ("A webhook was disabled", format!("/webhooks/{id}"), Some(id)),
        OpsProblem::SinkFailing => ("A sink keeps failing", format!("/sinks/{id}"), Some(id)),
        OpsProblem::SinkDisabled => ("A sink was disabled", format!("/sinks/{id}"), Some(id)),
        OpsProblem::ReportExportFailing => ("The hourly upload keeps failing", "/parquet".to_owned(), None),
        OpsProblem::RevocationOpen => {
            let number = message.order_id.map(|order| view.short_number(order)).transpose()?;
            let note = number.map(|number| format!("{} {number}", default_text(language, "words", "order")));
            (default_text(language, "words", "revocation_open"), "/aftersales/revocations".to_owned(), note)
        }
        OpsProblem::EnquiryOpen => (default_text(language, "words", "enquiry_open"), "/enquiries".to_owned(), None),
        OpsProblem::SmsCodesLow => {
            ("New numbers get no more sign-in codes today", "/settings/sign-in".to_owned(), None)
        }
        OpsProblem::SmsCodesExhausted => {
            ("All sign-in codes of today are used up", "/settings/sign-in".to_owned(), None)
        }
        OpsProblem::SalesDropped => {
            let provider = about::<SalesDrop>(view, message)?.and_then(|drop| drop.provider);
            let title = match provider {
                None => "Far fewer orders than usual",
                Some(_) => "Far more payments fail than usual",
            };
            (title, "/reports/drops".to_owned(), provider)
        }
        OpsProblem::ChannelFailing => {
            let name = about::<NotificationChannel>(view, message)?.map(|channel| channel.name);
            ("Messages cannot be sent", "/notifications".to_owned(), name)
        }
    };
    Ok(Variables {
        title: language.text(TextArea::Alerts, title).to_owned(),
        link: Some(console(&page)),
        note: note.unwrap_or_default(),
        ..Variables::default()
    })
}
