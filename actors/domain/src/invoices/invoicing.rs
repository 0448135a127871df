//! Decides which documents an order needs.
//!
//! Invariants: an order has at most one valid invoice, and its invoices less its credit notes equal
//! its charges at the version that the last of them names. The documents follow from the order's
//! history, so deciding late or twice gives the same amounts.

use std::collections::BTreeSet;

use serde_json::json;

use super::{
    charges::fields_text,
    charges::{add_components, less},
    conversion::ConversionRate,
    counter::InvoiceCounter,
    invoice::{
        CorrectedInvoice, Invoice, InvoiceDetails, InvoiceLine, InvoiceParty, InvoiceReplacement, InvoiceType,
        InvoiceWording, RateTotal, ReplacementReason,
    },
    settings::{InvoiceSettings, InvoiceTrigger},
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::Uid,
    order::{Order, Part},
    pricing::{TaxCategory, TaxReason},
    shop::{InvoiceTerms, ShopLanguage},
};

pub fn invoice_refusal(reason: &str, detail: &str) -> CodedRefusal {
    CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"reason": reason}))
}

/// Returns the position of the valid invoice among the documents of an order, oldest first.
pub fn valid_invoice(papers: &[Invoice]) -> Option<usize> {
    let latest = papers.iter().rposition(|paper| paper.kind == InvoiceType::Invoice);
    latest.filter(|_| papers.last().is_some_and(|last| last.cancelled().is_none()))
}

fn gross_minor(lines: &[InvoiceLine]) -> i64 {
    lines.iter().map(|line| line.gross_minor).sum()
}

/// Returns the position of the step after which nothing is left to ship. That can also be a lost dispute
/// between two parcels, or a step of the same entry that takes cancelled units out of the sale.
fn end_of_shipping(order: &Order) -> Option<usize> {
    let next = order.steps.iter().rposition(|step| step.status.holds_stock())? + 1;
    let index = order.steps.get(next)?.index;

    let unsold = order.parts.iter().filter(|(_, part)| matches!(part, Part::Unsold(..)));
    let positions = unsold.map(|(step, _)| *step as usize - 1).filter(|at| order.steps[*at].index == index);
    Some(positions.fold(next, usize::max))
}

/// Returns the time of the last parcel, once no other one can follow.
fn supplied_ms(order: &Order) -> Option<i64> {
    let has_unshipped = |order: &Order| order.line_progress().iter().any(|line| line.unshipped > 0);
    let shipped = order.steps.iter().position(|step| step.status.is_shipped());
    let is_open = shipped.is_none() && !order.status().is_cancelled() && has_unshipped(order);
    if is_open || !order.was_shipped() {
        return None;
    }

    // A step can ship all that is left without a parcel.
    let of_rest = shipped.filter(|at| has_unshipped(&order.clone().at_version(*at as u64)));
    let parcels = order.parts.iter().filter(|(_, part)| part.as_parcel().is_some());
    let last_parcel = parcels.map(|(step, _)| *step as usize - 1).next_back();
    of_rest.or(last_parcel).or(shipped).map(|at| order.steps[at].at_ms)
}

/// Whether a step gets its documents together with the next one of its log entry. Tax that is
/// removed and refunded needs only one new invoice. Between the steps that settle a dispute, the
/// order charges amounts that the buyer never owes.
fn continues(then: &Order, present: &Order) -> bool {
    let [step, next, ..] = &present.steps[then.steps.len() - 1..] else { return false };
    if step.index != next.index {
        return false;
    }

    let mut parts = present.parts_with_steps().filter(|(own, _)| own.index == step.index).map(|(_, part)| part);
    let settles_dispute = parts.any(|part| matches!(part, Part::Unsold(..) | Part::RefundUndone(_)));
    settles_dispute || then.tax_corrected_version() == Some(then.version())
}

impl Order {
    pub(super) fn has_line_in(&self, category: TaxCategory) -> bool {
        self.tax().is_some_and(|tax| tax.lines.iter().any(|basis| basis.category == category))
    }
}

impl InvoiceSettings {
    /// Returns the version of an order that is invoiced automatically, if the order has reached it
    /// after the log index `after`. A test payment or a free order uses no number.
    pub fn due_version(&self, order: &Order, chargebacks: &[Uid], after: u64) -> Option<u64> {
        let at = |version: u64| order.clone().at_version(version);
        let mut version = match self.issue_when {
            _ if !self.enabled || order.is_test() => return None,
            InvoiceTrigger::Paid if order.is_paid() => (1..=order.version()).find(|version| at(*version).is_paid())?,
            InvoiceTrigger::Shipped => end_of_shipping(order)? as u64 + 1,
            InvoiceTrigger::Paid | InvoiceTrigger::Manual => return None,
        };
        // A prepayment does not make an intra-community supply chargeable: Directive 2006/112/EC, article 67.
        if order.has_line_in(TaxCategory::IntraCommunity) {
            version = version.max(end_of_shipping(order)? as u64 + 1);
        }

        (order.steps[version as usize - 1].index > after && gross_minor(&at(version).charges(chargebacks)) > 0)
            .then_some(version)
    }
}

/// One order, with all that its next documents need.
pub struct OrderInvoicing<'a> {
    pub settings: &'a InvoiceSettings,
    pub counter: &'a mut InvoiceCounter,
    pub order: &'a Order,
    pub chargebacks: &'a [Uid],
    pub order_number: String,
    pub seller_country: &'a str,
    pub buyer: InvoiceParty,
    pub language: ShopLanguage,
    pub wording: Option<InvoiceWording>,
    /// False while older nodes could not read [`InvoiceDetails`].
    pub stores_details: bool,
    pub logo: Option<String>,
    pub terms: Option<InvoiceTerms>,
    pub now_ms: i64,
    /// Returns the shop's day at a time, such as `2026-11-20`.
    pub day_of: &'a dyn Fn(i64) -> String,
    /// The order's documents, oldest first. New ones are appended.
    pub papers: Vec<Invoice>,
}

impl OrderInvoicing<'_> {
    /// Issues the first invoice at `due_version`, and the documents for all steps since the last one.
    /// Returns false if it has stopped between two steps, with at least `new_max` new documents.
    pub fn follow(&mut self, due_version: Option<u64>, new_max: usize) -> bool {
        let before = self.papers.len();
        if let Some(version) = due_version.filter(|_| self.papers.is_empty()) {
            self.invoice(&self.order.clone().at_version(version));
        }
        let Some(known) = self.papers.last().map(|last| last.order_version) else { return true };
        let mut parts = Vec::new();
        for version in known + 1..=self.order.version() {
            if self.papers.len() - before >= new_max {
                return false;
            }

            let then = self.order.clone().at_version(version);
            parts.extend(self.order.parts_of(version as usize));
            if !continues(&then, self.order) {
                self.follow_steps(&then, &parts);
                parts.clear();
            }
        }
        true
    }

    /// Issues an invoice for what the order charges for now, unless it has a valid one.
    ///
    /// # Errors
    /// The sale is undone.
    pub fn issue(&mut self) -> Result<(), CodedRefusal> {
        self.follow(None, usize::MAX);
        if self.order.kept_shares(self.chargebacks).is_none() {
            return Err(invoice_refusal("CANCELLED", "the order is cancelled or refunded, so it needs no invoice"));
        }
        // Release 0.8 has also credited disputes over shipped goods.
        let charged_minor = gross_minor(&self.order.charges(self.chargebacks));
        if let Some(at) = valid_invoice(&self.papers).filter(|at| gross_minor(&self.open_lines(*at)) < charged_minor) {
            self.replace(self.order, at, ReplacementReason::Order);
        }
        if valid_invoice(&self.papers).is_none() {
            self.invoice(self.order);
        }
        Ok(())
    }

    /// Replaces an invoice with one that has the present buyer and seller, unless that was done.
    /// `has_new_title` means that the fapiao title changes too, so the request is no repetition.
    ///
    /// # Errors
    /// The document is no valid invoice, and none has replaced it in this way.
    pub fn correct(&mut self, number: &str, has_new_title: bool) -> Result<(), CodedRefusal> {
        self.follow(None, usize::MAX);
        let was_cancelled = self.papers.iter().filter_map(Invoice::cancelled).any(|invoice| invoice.number == number);
        match valid_invoice(&self.papers) {
            Some(at) if self.papers[at].number == number => {
                self.replace(self.order, at, ReplacementReason::Details);
                Ok(())
            }
            Some(at) if was_cancelled && !has_new_title && self.papers[at].buyer == self.buyer => Ok(()),
            _ => Err(invoice_refusal("NOT_VALID", "only the valid invoice of an order can be corrected")),
        }
    }

    /// Issues the documents for the last steps of `then`, which have added `parts`.
    fn follow_steps(&mut self, then: &Order, parts: &[&Part]) {
        let known = self.papers.len();
        let is_undone = then.kept_shares(self.chargebacks).is_none();
        if let Some(at) = valid_invoice(&self.papers) {
            let open = self.open_lines(at);
            let credited = less(open.clone(), &then.charges(self.chargebacks));
            let is_repriced = parts.iter().any(|part| {
                matches!(part, Part::Replaced { .. })
                    || (matches!(part, Part::Bill(_) | Part::PromotionTerms(_) | Part::Tax(_)) && !credited.is_empty())
            });
            let has_new_tax = then.tax_corrected_version() > Some(self.papers[at].order_version);
            // A credit note cannot charge more, as after a dispute that was lost before the shipment and then won.
            let charges_more = gross_minor(&credited) < 0;

            if is_undone {
                self.credit(then, at, open, true);
            } else if has_new_tax {
                self.replace(then, at, ReplacementReason::Tax);
            } else if is_repriced || charges_more {
                self.replace(then, at, ReplacementReason::Order);
            } else if !credited.is_empty() {
                self.credit(then, at, credited, false);
            }

            let is_won = parts.iter().any(|part| matches!(part, Part::RefundUndone(_)));
            if let Some(note) = self.papers.get_mut(known).filter(|_| !is_won) {
                note.refund_id = parts.iter().rev().find_map(|part| part.as_refund()).map(|refund| refund.id.into());
            }
        }
        if !is_undone && valid_invoice(&self.papers).is_none() {
            self.invoice(then);
        }
    }

    /// Cancels the invoice at a position, and issues a new one.
    fn replace(&mut self, then: &Order, at: usize, reason: ReplacementReason) {
        let known = self.papers.len();
        self.credit(then, at, self.open_lines(at), true);
        self.invoice(then);

        let number = self.papers[at].number.clone();
        let replacement = self.stores_details.then_some(InvoiceReplacement { number, reason });
        for paper in &mut self.papers[known..] {
            paper.replacement.clone_from(&replacement);
        }
    }

    /// Returns the lines of the invoice at a position, less its credit notes.
    fn open_lines(&self, at: usize) -> Vec<InvoiceLine> {
        self.papers[at + 1..].iter().fold(self.papers[at].lines.clone(), |open, note| less(open, &note.lines))
    }

    fn seller(&self) -> InvoiceParty {
        let settings = self.settings;
        match (&settings.seller_name, &settings.seller_address) {
            (Some(name), Some(address)) => InvoiceParty {
                name: name.clone(),
                company: None,
                address_lines: address.lines().map(str::to_owned).collect(),
                country: self.seller_country.to_owned(),
                tax_no: settings.tax_no.clone(),
                vat_id: settings.vat_id.clone(),
                address: settings.address_fields(self.seller_country),
            },
            // Invoices were turned off since the order's first one.
            _ => self.papers.last().map(|last| last.seller.clone()).unwrap_or_default(),
        }
    }

    /// Returns the rate of the day on which the tax became chargeable: by payment, by supply, or by this invoice.
    fn exchange_rate(&self, then: &Order, taxed_in: &[String]) -> Option<ConversionRate> {
        let rates = self.settings.exchange_rates.as_ref()?;
        let paid_ms = then.receipts().map(|(step, _)| step.at_ms);
        let day = (self.day_of)(paid_ms.chain(supplied_ms(then)).min().unwrap_or(self.now_ms));

        let mut places = taxed_in.iter().map(String::as_str).chain([self.seller_country]);
        places.find_map(|place| ConversionRate::find(rates, then.total.currency, place, &day)).cloned()
    }

    fn details(&self, then: &Order, gross_minor: i64) -> InvoiceDetails {
        let includes_tax = then.bill().is_some_and(|bill| bill.settings.prices_include_tax);
        let unpaid_minor = then.payable().minor - then.received_minor().unwrap_or(0);
        let bases = then.tax().into_iter().flat_map(|tax| &tax.lines);
        let abroad = bases.filter(|basis| basis.reason == TaxReason::Destination).map(|basis| basis.place.clone());
        let taxed_in = Vec::from_iter(BTreeSet::from_iter(abroad));

        InvoiceDetails {
            gross_lines: includes_tax && !self.buyer.is_business(),
            logo: self.logo.clone(),
            terms: self.terms.clone(),
            lacks_xml: false,
            exchange_rate: self.exchange_rate(then, &taxed_in),
            taxed_in,
            delivered_to: then.address().map(|address| address.country.clone()),
            paid_minor: (gross_minor - unpaid_minor.max(0)).max(0),
            components: then.charged_components(self.chargebacks),
        }
    }

    fn invoice(&mut self, then: &Order) {
        let paid_ms = then.receipts().last().filter(|_| then.is_paid()).map(|(step, _)| step.at_ms);
        let lines = then.charges(self.chargebacks);
        let is_exempt = lines.iter().any(InvoiceLine::needs_own_note);
        let details = self.stores_details.then(|| self.details(then, gross_minor(&lines)));

        self.append(Invoice {
            kind: InvoiceType::Invoice,
            number: String::new(),
            issued_on: String::new(),
            supplied_on: supplied_ms(then).map(self.day_of),
            paid_on: paid_ms.map(self.day_of),
            order_id: then.id,
            order_number: self.order_number.clone(),
            order_version: then.version(),
            customer_id: then.account,
            corrects: None,
            refund_id: None,
            language: self.language,
            seller: self.seller(),
            buyer: self.buyer.clone(),
            currency: then.total.currency,
            lines,
            rates: Vec::new(),
            net_minor: 0,
            tax_minor: 0,
            gross_minor: 0,
            exemption_note: self.settings.exemption_note.clone().filter(|_| is_exempt),
            footer: self.settings.footer.clone(),
            wording: self.wording.clone(),
            details,
            replacement: None,
            fields_text: fields_text(then.order_fields(), usize::MAX),
        });
    }

    /// A credit note has the parties and the texts of its invoice, which is at the position `at`.
    fn credit(&mut self, then: &Order, at: usize, lines: Vec<InvoiceLine>, is_cancelled: bool) {
        let mut invoice = self.papers[at].clone();
        if let Some(details) = &mut invoice.details {
            details.paid_minor = 0;
            for note in &self.papers[at + 1..] {
                add_components(&mut details.components, note.components(), -1);
            }
            if !is_cancelled {
                add_components(&mut details.components, &then.charged_components(self.chargebacks), -1);
            }
        }

        let (number, issued_on) = (invoice.number.clone(), invoice.issued_on.clone());
        self.append(Invoice {
            kind: InvoiceType::CreditNote,
            paid_on: None,
            order_version: then.version(),
            corrects: Some(CorrectedInvoice { number, issued_on, is_cancelled }),
            lines,
            replacement: None,
            ..invoice
        });
    }

    /// Gives a document its date, its number and its sums.
    fn append(&mut self, mut paper: Invoice) {
        if !paper.has_gross_lines() {
            for line in &mut paper.lines {
                line.gross_price_minor = None;
            }
        }

        paper.issued_on = (self.day_of)(self.now_ms);
        let series = self.counter.next(self.settings, paper.kind, &paper.issued_on);
        paper.number = series.last_number();
        self.counter.raise(series);
        paper.rates = RateTotal::of(&paper.lines);
        paper.gross_minor = gross_minor(&paper.lines);
        paper.tax_minor = paper.lines.iter().map(|line| line.tax_minor).sum();
        paper.net_minor = paper.gross_minor - paper.tax_minor;
        self.papers.push(paper);
    }
}
