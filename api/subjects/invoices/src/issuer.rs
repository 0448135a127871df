//! Turns orders into one transaction with their documents and the counter.
//!
//! All is decided on one view of the rows. If another transaction has issued anything since, the
//! counter's version rejects this one, and the caller decides again. An invoice also writes the billing
//! data of its order, so that an edit of that data is either on the invoice or rejected.

use agora_actors::ReadView;
use agora_api_base::{
    documents::find,
    kinds::ShopLook,
    response::{
        problem::{ApiResult, Code, Problem},
        time::ShopZone,
    },
    shared::settings::settings_in,
    state::ApiState,
    vault::KeyVault,
};
use agora_domain::{
    Document, Order, OrderId, Uid,
    address::Address,
    document::{BODY_BYTES_MAX, CodedRefusal, DocumentBody, DocumentRequest, Stored, TERMS_LEVEL},
    invoices::{
        BillingDetails, FapiaoHolder, Invoice, InvoiceCounter, InvoiceParty, InvoiceSettings, InvoiceType,
        OrderBilling, OrderInvoicing, invoice_refusal, issues_eu_vat_ids,
    },
    shop::{AppliedCountry, InvoiceTerms, OfferedLanguages, ShopLanguage},
};
use agora_papers::xml_obstacle;

pub const DAY_PATTERN: &str = "%Y-%m-%d";

pub fn shop_zone(api: &ApiState, view: &ReadView) -> ApiResult<ShopZone> {
    Ok(ShopZone::named(settings_in(view, &api.shop)?.time_zone.as_deref()))
}

pub fn refused(refusal: &CodedRefusal) -> Box<Problem> {
    Box::new(Problem::from(refusal))
}

pub fn lineage(api: &ApiState) -> ApiResult<u128> {
    api.lineage().ok_or_else(|| Problem::new(Code::Syncing, "this node has not joined its cluster"))
}

pub fn invoice_settings(view: &ReadView) -> ApiResult<InvoiceSettings> {
    Ok(view.content(InvoiceSettings::KIND.only_id())?.unwrap_or_default())
}

pub fn counter_in(view: &ReadView) -> ApiResult<Stored<InvoiceCounter>> {
    Ok(view.stored_or(InvoiceCounter::KIND.only_id(), InvoiceCounter::default)?)
}

/// Returns the billing data of an order and its version, which is 0 if none is stored. A replacement
/// then has that of its original, without the request for a fapiao. Goods are exchanged only a few times.
/// Its numbers are encrypted as a request would encrypt them now.
pub fn billing_of(api: &ApiState, view: &ReadView, order: &Order) -> ApiResult<(OrderBilling, u64)> {
    if let Some(document) = view.document::<OrderBilling>(order.id.0.into())? {
        let mut billing: OrderBilling = document.read()?;
        billing.details.numbers().for_each(|field| KeyVault::new(&api.config.keyring).renew(field));
        return Ok((billing, document.version));
    }
    let details = match order.replaces().map_or(Ok(None), |exchange| view.order(exchange.order))? {
        Some(original) => BillingDetails { fapiao: None, ..billing_of(api, view, &original)?.0.details },
        None => BillingDetails::default(),
    };
    Ok((OrderBilling::new(order.id, details), 0))
}

/// Returns the invoices and credit notes of an order, oldest first.
pub fn documents_of(view: &ReadView, order: OrderId) -> ApiResult<Vec<Document>> {
    let ids = view.document_ids::<Invoice>(Invoice::of_order(order), None, false);
    ids.take(Invoice::PER_ORDER_MAX).map(|id| find(view, id?)).collect()
}

pub fn contents(documents: &[Document]) -> ApiResult<Vec<Invoice>> {
    Ok(documents.iter().map(Document::read::<Invoice>).collect::<Result<Vec<_>, _>>()?)
}

/// Returns a stored invoice with the buyer's VAT id decrypted.
pub fn readable(api: &ApiState, mut invoice: Invoice) -> Invoice {
    KeyVault::new(&api.config.keyring).reveal(&mut invoice.buyer.vat_id);
    invoice
}

/// Consumers cannot read the XML, and its standard is European.
pub fn expects_xml(invoice: &Invoice) -> bool {
    invoice.buyer.is_business() && issues_eu_vat_ids(&invoice.seller.country)
}

fn mark_missing_xml(api: &ApiState, paper: &mut Invoice) {
    let is_due = paper.kind == InvoiceType::Invoice && expects_xml(paper);
    let lacks_xml = is_due && xml_obstacle(&readable(api, paper.clone())).is_some();
    if let Some(details) = &mut paper.details {
        details.lacks_xml = lacks_xml;
    }
}

pub struct InvoiceIssuer<'a> {
    api: &'a ApiState,
    view: &'a ReadView,
    vault: KeyVault,
    pub settings: InvoiceSettings,
    stored: Stored<InvoiceCounter>,
    counter: InvoiceCounter,
    languages: OfferedLanguages,
    zone: ShopZone,
    logo: Option<String>,
    terms: Option<InvoiceTerms>,
    now_ms: i64,
    pub requests: Vec<DocumentRequest>,
    /// Size of the invoices and credit notes in `requests`.
    pub paper_bytes: usize,
}

impl<'a> InvoiceIssuer<'a> {
    /// Fails with 409 after a restore, until an owner has stated the last numbers.
    pub fn new(api: &'a ApiState, view: &'a ReadView) -> ApiResult<Self> {
        let stored = counter_in(view)?;
        let (mut counter, lineage) = (stored.content.clone(), lineage(api)?);
        if counter.is_held(lineage) {
            let detail = "the shop was restored from a backup: an owner must state the last numbers that were issued";
            return Err(refused(&invoice_refusal("RESTORED", detail)));
        }
        counter.continue_in(lineage);
        Ok(Self {
            api,
            view,
            vault: KeyVault::new(&api.config.keyring),
            settings: invoice_settings(view)?,
            stored,
            counter,
            languages: api.shop.rules()?.languages.clone(),
            zone: shop_zone(api, view)?,
            logo: view.content::<ShopLook>(ShopLook::KIND.only_id())?.and_then(|look| look.logo),
            terms: view.content::<AppliedCountry>(AppliedCountry::KIND.only_id())?.and_then(|file| file.invoices),
            now_ms: api.shop.now_ms(),
            requests: Vec::new(),
            paper_bytes: 0,
        })
    }

    /// Returns the log index since which invoices are turned on, and stores `after` if there is none yet.
    pub fn enabled_after(&mut self, after: u64) -> u64 {
        let first = self.counter.enabled_after.unwrap_or(after);
        self.counter.enabled_after = self.settings.enabled.then_some(first);
        first
    }

    /// Adds the documents that `decide` appends to the `papers` of an order. After an error, nothing
    /// was added or counted.
    pub fn add(
        &mut self,
        order: &Order,
        mut papers: Vec<Invoice>,
        (billing, billing_version): (OrderBilling, u64),
        decide: impl FnOnce(&mut OrderInvoicing<'_>) -> Result<(), CodedRefusal>,
    ) -> ApiResult<()> {
        for paper in &mut papers {
            self.vault.renew(&mut paper.buyer.vat_id);
        }
        let (known, mut counter) = (papers.len(), self.counter.clone());
        let language = self.view.buyer_language(order)?.unwrap_or(self.languages.own);
        let day_of = |at_ms: i64| self.zone.written(at_ms, DAY_PATTERN);
        let chargebacks = self.chargebacks(order)?;
        let printed = self.printed_order(order, language, &papers)?;
        let mut invoicing = OrderInvoicing {
            settings: &self.settings,
            counter: &mut counter,
            order: &printed,
            chargebacks: &chargebacks,
            order_number: self.view.short_number(order.id)?,
            seller_country: &self.languages.country,
            buyer: self.buyer(order, billing.details.clone(), language)?,
            language,
            wording: self.api.languages().invoice_wording(language),
            stores_details: self.is_upgraded(),
            logo: self.logo.clone(),
            terms: self.terms.clone(),
            now_ms: self.now_ms,
            day_of: &day_of,
            papers,
        };
        decide(&mut invoicing).map_err(|refusal| refused(&refusal))?;
        for paper in &mut invoicing.papers[known..] {
            mark_missing_xml(self.api, paper);
        }

        let creations: Vec<_> = invoicing.papers[known..].iter().map(DocumentRequest::create).collect();
        if creations.iter().any(|creation| creation.json_bytes() > BODY_BYTES_MAX) {
            return Err(refused(&CodedRefusal::limit("the size of the invoice in bytes", BODY_BYTES_MAX)));
        }
        if invoicing.papers.len() > Invoice::PER_ORDER_MAX {
            return Err(refused(&CodedRefusal::limit("the number of the order's invoices", Invoice::PER_ORDER_MAX)));
        }
        if invoicing.papers[known..].iter().any(|paper| paper.kind == InvoiceType::Invoice) {
            self.requests.push(billing.put(billing_version));
        }
        self.paper_bytes += creations.iter().map(DocumentRequest::json_bytes).sum::<usize>();
        self.requests.extend(creations);
        self.counter = counter;
        Ok(())
    }

    /// Returns the order in its buyer's words. Goods keep the names that an earlier invoice has given them.
    fn printed_order(&self, order: &Order, language: ShopLanguage, papers: &[Invoice]) -> ApiResult<Order> {
        let rules = self.api.shop.rules()?;
        let translated = self.view.translated_order(order, language, rules.names_in(language))?;
        let mut printed =
            self.api.languages().get(language).with_local_days(translated.unwrap_or_else(|| order.clone()));

        let earlier = papers.iter().rfind(|paper| paper.kind == InvoiceType::Invoice && paper.language == language);
        let Some(earlier) = earlier else { return Ok(printed) };

        let mut lines = printed.lines.to_vec();
        for line in &mut lines {
            if let Some(named) = earlier.lines.iter().find(|named| named.line_id > 0 && named.sku_code == line.code) {
                line.name.clone_from(&named.name);
            }
        }
        printed.lines = lines.into();
        Ok(printed)
    }

    fn is_upgraded(&self) -> bool {
        self.view.state().feature_level >= TERMS_LEVEL
    }

    /// Returns none during an upgrade. An older leader credits every lost dispute, so the two would undo
    /// each other's documents.
    pub fn chargebacks(&self, order: &Order) -> ApiResult<Vec<Uid>> {
        if !self.is_upgraded() {
            return Ok(Vec::new());
        }
        Ok(self.view.chargebacks(order)?)
    }

    fn buyer(&self, order: &Order, details: BillingDetails, language: ShopLanguage) -> ApiResult<InvoiceParty> {
        let mut address = details.address.or_else(|| order.address().cloned()).unwrap_or_default();
        // Any other company is only a line of the address, because consumers have parcels sent to their office.
        if details.company.as_ref() == Some(&address.company) {
            address.company.clear();
        }

        // An older leader must arrive at the same buyer, or it would repeat a correction.
        let language = if self.is_upgraded() { language } else { ShopLanguage::ENGLISH };
        let lines = self.api.languages().get(language).address_lines(&address, &self.languages.country);
        // A place without a street is only that of the tax.
        let address_lines = if address.line1.is_empty() { Vec::new() } else { lines };
        let has_fields = self.is_upgraded() && !address_lines.is_empty();
        let fields = has_fields.then(|| Address { name: String::new(), phone: String::new(), ..address.clone() });
        let name = if address.name.is_empty() && details.company.is_none() {
            self.view.buyer_name(order)?
        } else {
            address.name
        };

        // A Chinese business names itself only in the title of its fapiao. Shops without a policy keep their invoices.
        let has_policy = self.api.shop.rules()?.pricing.set().tax.policy.is_some();
        let title = details.fapiao.filter(|title| has_policy && title.holder == FapiaoHolder::Company);
        let company = details.company.or(title.map(|title| title.title));
        Ok(InvoiceParty {
            name,
            company,
            address_lines,
            country: address.country,
            tax_no: None,
            vat_id: details.vat_id,
            address: fields,
        })
    }

    /// Returns the transaction. A counter that is not stored yet is written even without documents,
    /// so that every later backup has its lineage.
    pub fn finish(mut self) -> Vec<DocumentRequest> {
        if self.counter != self.stored.content {
            self.requests.insert(0, self.stored.replace_with(&self.counter));
        }
        self.requests
    }
}
