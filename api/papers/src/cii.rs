//! An invoice or a credit note by EN 16931, in the syntax of UN/CEFACT's Cross Industry Invoice (D16B).
//!
//! The schema fixes the order of elements. `BR-…` are the business rules of the standard. A document that would
//! break one gets no XML: its amounts are those of the ledger, and are never adjusted.

use agora_domain::{
    Money,
    country::{Country, iso_code},
    document::CodedRefusal,
    invoices::{
        Invoice, InvoiceLine, InvoiceParty, InvoiceType, RateTotal, invoice_refusal, issues_eu_vat_ids, official_vat_id,
    },
    pricing::{TaxCategory, TaxReason, WHOLE_PPM},
};
use agora_language::{Language, TextArea::Papers};

use super::invoice_notes::{exemption, language_of, line_name, percent, remarks};

const BEGINNING: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<rsm:CrossIndustryInvoice xmlns:rsm="urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100"
 xmlns:ram="urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:100"
 xmlns:qdt="urn:un:unece:uncefact:data:standard:QualifiedDataType:100"
 xmlns:udt="urn:un:unece:uncefact:data:standard:UnqualifiedDataType:100">
"#;

/// Returns why a document has no XML. The buyer's VAT id must be decrypted.
pub fn xml_obstacle(invoice: &Invoice) -> Option<(&'static str, &'static str)> {
    let Invoice { seller, buyer, .. } = invoice;
    let has = |category| invoice.has_category(category);
    let breakdown = invoice.breakdown();

    let is_seller_unknown = Country::of(&seller.country).is_none() || tax_number(seller).is_none();
    let needs_buyer_id = has(TaxCategory::IntraCommunity) || has(TaxCategory::ReverseCharge);
    let needs_seller_id = needs_buyer_id || (has(TaxCategory::Export) && issues_eu_vat_ids(&seller.country));
    let is_buyer_unknown = name_of(buyer).trim().is_empty() || Country::of(&buyer.country).is_none();
    let is_recomputable = breakdown.iter().all(|(_, total)| is_within_tolerance(invoice, total));

    Some(if is_seller_unknown || (needs_seller_id && prefixed_vat_id(seller).is_none()) {
        ("SELLER_INCOMPLETE", "the XML needs the seller's VAT id or tax number: enter it, and correct the invoice")
    } else if is_buyer_unknown || (needs_buyer_id && prefixed_vat_id(buyer).is_none()) {
        ("BUYER_INCOMPLETE", "the XML needs the buyer's name, country and any VAT id: correct the invoice")
    } else if has_unexplained_line(invoice) && invoice.exemption_note.is_none() {
        (
            "TAX_UNEXPLAINED",
            "an amount has no tax and no reason: correct the tax, or set exemption_note and correct the invoice",
        )
    } else if breakdown.is_empty() || invoice.currency.exponent() > 2 || !is_recomputable {
        ("AMOUNTS", "EN 16931 needs a line, at most two decimals, and tax that is rounded per rate: use the PDF")
    } else {
        return None;
    })
}

/// # Errors
/// `INVALID_TRANSITION` with the reason of [`xml_obstacle`].
pub fn invoice_xml(invoice: &Invoice) -> Result<String, CodedRefusal> {
    if let Some((reason, detail)) = xml_obstacle(invoice) {
        return Err(invoice_refusal(reason, detail));
    }

    let invoice = &with_allowed_categories(invoice);
    let language = language_of(invoice);
    let cii = CiiWriter { invoice, language: &language };

    let guideline =
        group("ram:GuidelineSpecifiedDocumentContextParameter", &[text("ram:ID", "urn:cen.eu:en16931:2017")]);
    let context = group("rsm:ExchangedDocumentContext", &[guideline]);
    let lines = invoice.lines.iter().zip(1..).map(|(line, number)| cii.line(line, number)).collect();
    let trade = group("rsm:SupplyChainTradeTransaction", &[lines, cii.agreement(), cii.delivery(), cii.settlement()]);
    Ok(format!("{BEGINNING}{context}{}{trade}</rsm:CrossIndustryInvoice>\n", cii.head()))
}

/// BR-O-11 allows no other category beside `O`, and BR-G-02 needs a VAT id, which many countries do not issue.
/// Such lines become `E`, with their true reason as text.
fn with_allowed_categories(invoice: &Invoice) -> Invoice {
    let lacks_vat_id = prefixed_vat_id(&invoice.seller).is_none();
    let is_outside = |line: &InvoiceLine| line.category() == TaxCategory::OutOfScope;
    let is_mixed = !invoice.lines.iter().all(is_outside);

    let mut stated = invoice.clone();
    for line in &mut stated.lines {
        if (is_mixed && is_outside(line)) || (lacks_vat_id && line.category() == TaxCategory::Export) {
            line.tax_category = Some(TaxCategory::Exempt);
        }
    }
    stated
}

/// BR-CO-17 and BR-S-09: the tax differs by less than one unit of the currency from its base times its rate.
fn is_within_tolerance(invoice: &Invoice, total: &RateTotal) -> bool {
    let booked = i128::from(total.tax_minor) * i128::from(WHOLE_PPM);
    let exact = i128::from(total.net_minor) * i128::from(total.tax_rate_ppm);
    // The rules round the product to two decimals first.
    (booked - exact).abs() < 995_000 * 10_i128.pow(invoice.currency.exponent())
}

/// Such a line is not known to be zero-rated, so only the seller's note can explain it.
fn has_unexplained_line(invoice: &Invoice) -> bool {
    invoice.lines.iter().any(|line| {
        line.tax_rate_ppm == 0 && line.gross_minor != 0 && matches!(line.tax_reason, None | Some(TaxReason::NoRate))
    })
}

fn name_of(party: &InvoiceParty) -> &str {
    party.company.as_deref().unwrap_or(&party.name)
}

fn tax_number(party: &InvoiceParty) -> Option<&str> {
    party.tax_no.as_deref().or(party.vat_id.as_deref())
}

/// BR-CO-09: a VAT id begins with a country, which Japan's registration number does not.
fn prefixed_vat_id(party: &InvoiceParty) -> Option<String> {
    let is_country = |code: &str| code == "XI" || (code != "UK" && Country::of(code).is_some());
    official_vat_id(party.vat_id.as_deref()?).filter(|id| id.get(..2).is_some_and(is_country))
}

/// Returns an element with a text, or nothing for an empty one. `tag` may have attributes.
fn text(tag: &str, value: &str) -> String {
    let is_forbidden = |sign: char| (sign.is_control() && sign != '\n') || matches!(sign, '\u{fffe}' | '\u{ffff}');
    let value = value.replace(is_forbidden, " ").trim().replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");

    let name = tag.split(' ').next().unwrap_or(tag);
    if value.is_empty() { value } else { format!("<{tag}>{value}</{name}>\n") }
}

/// Returns an element with others, or nothing without any.
fn group(name: &str, children: &[String]) -> String {
    let content = children.concat();
    if content.is_empty() { content } else { format!("<{name}>\n{content}</{name}>\n") }
}

fn day(name: &str, namespace: &str, day: &str) -> String {
    group(name, &[text(&format!(r#"{namespace}:DateTimeString format="102""#), &day.replace('-', ""))])
}

/// The standard's list has a code of its own for Kosovo.
fn country(code: &str) -> String {
    text("ram:CountryID", if code == "XK" { "1A" } else { iso_code(code) })
}

/// Returns the postcode and the city of a line such as `80331 München`, in a country that writes them so.
fn postcode_and_city<'a>(line: &'a str, country: &str) -> Option<(&'a str, &'a str)> {
    let country = Country::of(country).filter(|one| one.layout.contains("%Z %C") && !one.postal_example.is_empty())?;
    let mut splits = line.match_indices(' ').take(2).map(|(at, _)| line.split_at(at));
    splits.find(|(postcode, _)| country.allows_postal_code(postcode))
}

/// An address from release 0.8, or of a seller who has not entered its parts, is only lines of text.
fn postal_address(party: &InvoiceParty) -> String {
    let mut postcode = "";
    let mut city = "";
    let mut region = "";
    let mut lines = Vec::from_iter(party.address_lines.iter().flat_map(|line| line.split(", ")).map(str::trim));
    if let Some(address) = &party.address {
        postcode = &address.postal_code;
        city = &address.city;
        region = address.region.as_deref().unwrap_or_default();
        lines =
            vec![address.line1.as_str(), address.line2.as_str(), address.company.as_str(), address.district.as_str()];
    } else if let Some(at) = lines.iter().rposition(|line| postcode_and_city(line, &party.country).is_some()) {
        (postcode, city) = postcode_and_city(lines.remove(at), &party.country).unwrap_or_default();
    }

    let mut lines = lines.into_iter().filter(|line| !line.is_empty());
    let fields = [
        text("ram:PostcodeCode", postcode),
        text("ram:LineOne", lines.next().unwrap_or_default()),
        text("ram:LineTwo", lines.next().unwrap_or_default()),
        text("ram:LineThree", &Vec::from_iter(lines).join(", ")),
        text("ram:CityName", city),
        country(&party.country),
        text("ram:CountrySubDivisionName", region),
    ];
    group("ram:PostalTradeAddress", &fields)
}

/// BR-O-05: an amount outside the scope of the tax has no rate.
fn rate(category: TaxCategory, ppm: u32) -> String {
    if category == TaxCategory::OutOfScope { String::new() } else { text("ram:RateApplicablePercent", &percent(ppm)) }
}

struct CiiWriter<'a> {
    invoice: &'a Invoice,
    language: &'a Language,
}

impl CiiWriter<'_> {
    fn amount(&self, tag: &str, minor: i64) -> String {
        text(tag, &Money::new(minor, self.invoice.currency).major().to_string())
    }

    fn is_exempt_by_note(&self, category: TaxCategory) -> bool {
        category == TaxCategory::Zero
            && has_unexplained_line(self.invoice)
            && !self.invoice.has_category(TaxCategory::Exempt)
    }

    fn category(&self, category: TaxCategory) -> String {
        text("ram:CategoryCode", if self.is_exempt_by_note(category) { "E" } else { category.as_str() })
    }

    fn head(&self) -> String {
        let invoice = self.invoice;
        let remarks = remarks(invoice, self.language);
        let notes = remarks.iter().chain(&invoice.exemption_note).chain(&invoice.footer);
        let fields = [
            text("ram:ID", &invoice.number),
            // UNTDID 1001. The amounts of a credit note are positive.
            text("ram:TypeCode", if invoice.kind == InvoiceType::Invoice { "380" } else { "381" }),
            day("ram:IssueDateTime", "udt", &invoice.issued_on),
            notes.map(|note| group("ram:IncludedNote", &[text("ram:Content", note)])).collect(),
        ];
        group("rsm:ExchangedDocument", &fields)
    }

    fn line(&self, line: &InvoiceLine, number: usize) -> String {
        let net_minor = line.gross_minor - line.tax_minor;
        let discount_minor = if line.quantity > 0 { line.discount_minor.max(0) } else { 0 };
        let priced_minor = net_minor + discount_minor;
        let units = line.quantity.abs().max(1);
        // BR-27: no price is negative.
        let quantity = if priced_minor < 0 { -units } else { units };
        // A price that included tax need not divide into cents, so it is then stated for all units.
        let priced_units = if priced_minor % units == 0 { 1 } else { units };
        let price = [
            self.amount("ram:ChargeAmount", priced_minor.abs() / (units / priced_units)),
            text(r#"ram:BasisQuantity unitCode="C62""#, &priced_units.to_string()),
        ];

        let tax =
            [text("ram:TypeCode", "VAT"), self.category(line.category()), rate(line.category(), line.tax_rate_ppm)];
        let discount = [
            group("ram:ChargeIndicator", &[text("udt:Indicator", "false")]),
            self.amount("ram:ActualAmount", discount_minor),
            text("ram:Reason", self.language.text(Papers, "Discount")),
        ];
        let settlement = [
            group("ram:ApplicableTradeTax", &tax),
            if discount_minor > 0 { group("ram:SpecifiedTradeAllowanceCharge", &discount) } else { String::new() },
            group(
                "ram:SpecifiedTradeSettlementLineMonetarySummation",
                &[self.amount("ram:LineTotalAmount", net_minor)],
            ),
        ];

        let product = [text("ram:SellerAssignedID", &line.sku_code), text("ram:Name", &line_name(line, self.language))];
        let fields = [
            group("ram:AssociatedDocumentLineDocument", &[text("ram:LineID", &number.to_string())]),
            group("ram:SpecifiedTradeProduct", &product),
            group("ram:SpecifiedLineTradeAgreement", &[group("ram:NetPriceProductTradePrice", &price)]),
            group(
                "ram:SpecifiedLineTradeDelivery",
                &[text(r#"ram:BilledQuantity unitCode="C62""#, &quantity.to_string())],
            ),
            group("ram:SpecifiedLineTradeSettlement", &settlement),
        ];
        group("ram:IncludedSupplyChainTradeLineItem", &fields)
    }

    fn agreement(&self) -> String {
        let Invoice { seller, buyer, order_number, .. } = self.invoice;
        // BR-O-02
        let vat_id = |party| prefixed_vat_id(party).filter(|_| !self.invoice.has_category(TaxCategory::OutOfScope));
        let registration = |scheme: &str, id: Option<&str>| {
            let id = text(&format!(r#"ram:ID schemeID="{scheme}""#), id.unwrap_or_default());
            group("ram:SpecifiedTaxRegistration", &[id])
        };

        // BR-CO-26: a seller without a VAT id needs another identifier.
        let other_id = tax_number(seller).filter(|_| vat_id(seller).is_none());
        let of_seller = [
            text("ram:ID", other_id.unwrap_or_default()),
            text("ram:Name", &seller.name),
            postal_address(seller),
            registration("FC", seller.tax_no.as_deref().or(other_id)),
            registration("VA", vat_id(seller).as_deref()),
        ];
        let contact = if buyer.company.is_some() { buyer.name.as_str() } else { "" };
        let of_buyer = [
            text("ram:Name", name_of(buyer)),
            group("ram:DefinedTradeContact", &[text("ram:PersonName", contact)]),
            postal_address(buyer),
            registration("VA", vat_id(buyer).as_deref()),
        ];

        let fields = [
            group("ram:SellerTradeParty", &of_seller),
            group("ram:BuyerTradeParty", &of_buyer),
            group("ram:SellerOrderReferencedDocument", &[text("ram:IssuerAssignedID", order_number)]),
        ];
        group("ram:ApplicableHeaderTradeAgreement", &fields)
    }

    fn delivery(&self) -> String {
        let invoice = self.invoice;
        let shipped_to = invoice.details.as_ref().and_then(|details| details.delivered_to.as_deref());
        // BR-IC-12. An order without an address is taxed where it is billed.
        let billed_to = invoice.has_category(TaxCategory::IntraCommunity).then_some(invoice.buyer.country.as_str());
        let address = group("ram:PostalTradeAddress", &[country(shipped_to.or(billed_to).unwrap_or_default())]);
        let date = day("ram:OccurrenceDateTime", "udt", invoice.supplied_on.as_deref().unwrap_or_default());

        // The schema requires this element even if it is empty.
        let content = group("ram:ShipToTradeParty", &[address]) + &group("ram:ActualDeliverySupplyChainEvent", &[date]);
        format!("<ram:ApplicableHeaderTradeDelivery>\n{content}</ram:ApplicableHeaderTradeDelivery>\n")
    }

    fn tax(&self, category: TaxCategory, total: &RateTotal) -> String {
        let own_note = self.invoice.exemption_note.clone().filter(|_| self.is_exempt_by_note(category));
        let reason = own_note.or_else(|| exemption(self.invoice, category, self.language));
        let code = match category {
            TaxCategory::ReverseCharge => "VATEX-EU-AE",
            TaxCategory::IntraCommunity => "VATEX-EU-IC",
            TaxCategory::Export => "VATEX-EU-G",
            TaxCategory::OutOfScope => "VATEX-EU-O",
            TaxCategory::Standard | TaxCategory::Zero | TaxCategory::Exempt => "",
        };

        let fields = [
            self.amount("ram:CalculatedAmount", total.tax_minor),
            text("ram:TypeCode", "VAT"),
            text("ram:ExemptionReason", &reason.unwrap_or_default()),
            self.amount("ram:BasisAmount", total.net_minor),
            self.category(category),
            text("ram:ExemptionReasonCode", code),
            rate(category, total.tax_rate_ppm),
        ];
        group("ram:ApplicableTradeTax", &fields)
    }

    /// BR-IC-11: an intra-community supply without its date needs a period. It begins with the invoice, and is open.
    fn period(&self) -> String {
        let invoice = self.invoice;
        if invoice.supplied_on.is_some() || !invoice.has_category(TaxCategory::IntraCommunity) {
            return String::new();
        }

        let invoiced_on = invoice.corrects.as_ref().map_or(&invoice.issued_on, |of| &of.issued_on);
        group("ram:BillingSpecifiedPeriod", &[day("ram:StartDateTime", "udt", invoiced_on)])
    }

    fn settlement(&self) -> String {
        let invoice = self.invoice;
        let paid_minor = match &invoice.details {
            Some(details) => details.paid_minor,
            None => invoice.paid_on.as_ref().map_or(0, |_| invoice.gross_minor),
        };
        let national_tax = invoice.national_tax().map(|(_, tax)| tax);
        let tax_total = |tax: Money| {
            text(&format!(r#"ram:TaxTotalAmount currencyID="{}""#, tax.currency), &tax.major().to_string())
        };
        let sums = [
            self.amount("ram:LineTotalAmount", invoice.net_minor),
            self.amount("ram:TaxBasisTotalAmount", invoice.net_minor),
            tax_total(Money::new(invoice.tax_minor, invoice.currency)),
            national_tax.map(tax_total).unwrap_or_default(),
            self.amount("ram:GrandTotalAmount", invoice.gross_minor),
            self.amount("ram:TotalPrepaidAmount", paid_minor),
            self.amount("ram:DuePayableAmount", invoice.gross_minor - paid_minor),
        ];

        let say = |key| self.language.text(Papers, key);
        let terms = match (&invoice.corrects, &invoice.paid_on) {
            (Some(of), _) if of.is_cancelled => format!("{} {}", say("Cancels invoice"), of.number),
            (Some(of), _) => format!("{} {}", say("Corrects invoice"), of.number),
            (None, Some(day)) => format!("{} {day}", say("Payment received")),
            (None, None) => say("Payable as agreed in the order").to_owned(),
        };
        let corrected = invoice.corrects.as_ref().map(|of| {
            [text("ram:IssuerAssignedID", &of.number), day("ram:FormattedIssueDateTime", "qdt", &of.issued_on)]
        });

        let fields = [
            national_tax.map(|tax| text("ram:TaxCurrencyCode", tax.currency.as_str())).unwrap_or_default(),
            text("ram:InvoiceCurrencyCode", invoice.currency.as_str()),
            invoice.breakdown().iter().map(|(category, total)| self.tax(*category, total)).collect(),
            self.period(),
            group("ram:SpecifiedTradePaymentTerms", &[text("ram:Description", &terms)]),
            group("ram:SpecifiedTradeSettlementHeaderMonetarySummation", &sums),
            group("ram:InvoiceReferencedDocument", &corrected.unwrap_or_default()),
        ];
        group("ram:ApplicableHeaderTradeSettlement", &fields)
    }
}
