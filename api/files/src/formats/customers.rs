//! Customers, one in each row. A further row of a customer can have a further address.

use std::collections::{HashMap, HashSet};

use agora_domain::buyers::ADDRESSES_MAX;

use super::{Properties, RowReader, own_customers::OwnCustomers};
use crate::{
    contacts::{FieldColumns, FieldRow},
    fields::{AddressPart, ColumnField},
    problem::ProblemCode,
    records::{ImportedAddress, ImportedCustomer},
    shelf::{Shelf, Skipped, split_list},
    table::{CellPlace, Cells},
};

#[rustfmt::skip]
const CONSENT: [(&str, bool); 19] = [
    ("subscribed", true), ("abonniert", true), ("abonné", true), ("suscrito", true), ("已订阅", true),
    ("unsubscribed", false), ("not subscribed", false), ("not_subscribed", false), ("never subscribed", false),
    ("abgemeldet", false), ("désabonné", false), ("dado de baja", false), ("已退订", false),
    ("iscritto", true), ("希望する", true), ("受け取る", true), ("non iscritto", false), ("希望しない", false), ("受け取らない", false),
];

/// Whether an account with this status is active.
#[rustfmt::skip]
const STATUSES: [(&str, bool); 14] = [
    ("active", true), ("enabled", true), ("aktiv", true), ("正常", true), ("启用", true), ("disabled", false), ("inactive", false),
    ("blocked", false), ("banned", false), ("gesperrt", false), ("inaktiv", false), ("禁用", false), ("停用", false), ("冻结", false),
];

pub struct Customers {
    properties: Properties,
    fields: FieldColumns,
    own: Option<OwnCustomers>,
    /// Positions of the customers that were guests in the shop that wrote the file.
    guests: HashSet<usize>,
    /// Position of each customer by the e-mail address or, without one, by the digits of the telephone number.
    by_contact: HashMap<String, usize>,
    /// Row of each id.
    ids: HashMap<String, u64>,
    /// Position of the customer in the last row that had one, if it was imported.
    last: Option<usize>,
}

impl Customers {
    pub fn new(properties: Properties, fields: FieldColumns, own: Option<OwnCustomers>) -> Self {
        Self {
            properties,
            fields,
            own,
            guests: HashSet::new(),
            by_contact: HashMap::new(),
            ids: HashMap::new(),
            last: None,
        }
    }

    fn is_further_address(&self, cells: &Cells<'_>) -> bool {
        let street = self.fields.find(ColumnField::Shipping(AddressPart::Line1));
        let person = [ColumnField::Email, ColumnField::FirstName, ColumnField::LastName];
        street.is_some_and(|at| cells.columns.key(at) == "_address_street")
            && self.fields.has(ColumnField::Email)
            && cells.are_empty(&person.map(|field| self.fields.find(field)))
    }

    fn add_address(&self, at: Option<usize>, address: Option<ImportedAddress>, cells: &Cells<'_>, shelf: &mut Shelf) {
        let place = cells.place(self.fields.find(ColumnField::Shipping(AddressPart::Line1)));
        let customer = at.and_then(|at| shelf.catalogue.customers.get_mut(at));
        let Some((customer, address)) = customer.zip(address) else {
            let message = "the row has no address, or its customer is not imported";
            return shelf.problems.skip(&place, ProblemCode::OrphanRow, message);
        };
        if customer.addresses.len() == ADDRESSES_MAX {
            let message = format!("a customer has at most {ADDRESSES_MAX} addresses");
            return shelf.problems.skip(&place, ProblemCode::TooManyValues, message);
        }
        let is_default = cells.text(cells.columns.peek(&["_address_default_shipping_"])) == "1";
        customer.addresses.insert(if is_default { 0 } else { customer.addresses.len() }, address);
    }

    /// Returns the position of the row's customer.
    fn read_customer(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<usize, Skipped> {
        let mut row = FieldRow { cells: *cells, fields: &self.fields, shelf };
        let message = "the e-mail address cannot exist: check its dots and its ending, as in ada@example.com";
        let email = row.email().map_err(|Skipped| row.skip(ColumnField::Email, ProblemCode::InvalidEmail, message))?;
        let mut person = row.person();
        // The number of a recipient may be somebody else's.
        if self.own.is_some() && email.is_some() && row.raw(ColumnField::Phone).is_empty() {
            person.phone = None;
        }
        let digits = || person.phone.as_ref().map(|phone| phone.replace(|sign: char| !sign.is_ascii_digit(), ""));
        let Some(contact) = email.clone().or_else(digits) else {
            let field = if self.fields.has(ColumnField::Email) { ColumnField::Email } else { ColumnField::Phone };
            let message = "the customer has neither an e-mail address nor a telephone number";
            return Err(row.skip(field, ProblemCode::MissingValue, message));
        };
        let [accepts_marketing, accepts_sms_marketing] = [ColumnField::Marketing, ColumnField::SmsMarketing]
            .map(|field| row.shelf.flag_or(cells, self.fields.find(field), &CONSENT));
        let is_guest = self.own.as_ref().is_some_and(|own| own.is_guest(cells));
        let earlier = self.by_contact.get(&contact).copied();
        if let Some(at) = earlier.filter(|at| is_guest || !self.guests.contains(at)) {
            let first = &mut row.shelf.catalogue.customers[at];
            let mut message = format!("row {} is the same customer, and is used", first.row);
            let mut is_refused = false;
            for (kept, other) in [
                (&mut first.accepts_marketing, accepts_marketing),
                (&mut first.accepts_sms_marketing, accepts_sms_marketing),
            ] {
                if other == Some(false) && *kept != other {
                    (*kept, is_refused) = (other, true);
                }
            }
            let is_same_person = self.own.is_none() && (person.name.is_empty() || person.name == first.name);
            let is_new = |address: &ImportedAddress| {
                is_same_person && !address.line1.is_empty() && !first.addresses.contains(address)
            };
            let further = person.shipping.into_iter().chain(person.billing).find(is_new);

            let field = if email.is_some() { ColumnField::Email } else { ColumnField::Phone };
            if is_refused {
                message.push_str(", but with this row's refusal of marketing");
                row.change(field, ProblemCode::DuplicateCustomer, message);
            } else if further.is_none() {
                return Err(row.skip(field, ProblemCode::DuplicateCustomer, message));
            }
            if further.is_some() {
                self.add_address(Some(at), further, cells, shelf);
            }
            return Ok(at);
        }
        // WooCommerce gives every guest the id 0.
        let external_id = row.code(ColumnField::Id).filter(|id| id != "0").unwrap_or_else(|| contact.clone());
        if let Some(first) = self.ids.get(&external_id) {
            return Err(row.skip(
                ColumnField::Id,
                ProblemCode::DuplicateCustomer,
                format!("row {first} has the same id"),
            ));
        }
        let mut addresses: Vec<_> = person.shipping.into_iter().chain(person.billing).collect();
        addresses.dedup();
        self.ids.insert(external_id.clone(), cells.record.row);
        let tags =
            if self.own.is_some() { row.items(ColumnField::Tags, split_list) } else { row.list(ColumnField::Tags) };
        let mut customer = ImportedCustomer {
            row: cells.record.row,
            line: cells.record.line,
            external_id,
            email,
            phone: person.phone,
            name: person.name,
            accepts_marketing,
            accepts_sms_marketing,
            tags,
            note: row.note(),
            created_at: row.moment(ColumnField::Date),
            addresses,
            ..ImportedCustomer::default()
        };
        self.read_standing(&mut customer, cells, shelf);
        if let Some(own) = &self.own {
            own.complete(&mut customer, cells, shelf);
        }
        if let Some(at) = earlier {
            self.guests.remove(&at);
            replace_guest(at, customer, shelf);
        } else {
            let at = shelf.catalogue.customers.len();
            self.by_contact.insert(contact, at);
            self.guests.extend(is_guest.then_some(at));
            shelf.catalogue.customers.push(customer);
        }
        Ok(earlier.unwrap_or(shelf.catalogue.customers.len() - 1))
    }

    /// Reads the level, the status and the exemption from tax.
    fn read_standing(&self, customer: &mut ImportedCustomer, cells: &Cells<'_>, shelf: &mut Shelf) {
        let fields = [ColumnField::Level, ColumnField::Status, ColumnField::Blocked, ColumnField::TaxExempt];
        let [level, status, blocked, exempt] = fields.map(|field| self.fields.find(field));
        customer.level = level.map(|_| shelf.text(cells, level)).filter(|name| self.own.is_some() || !name.is_empty());
        customer.is_disabled =
            shelf.flag_or(cells, status, &STATUSES) == Some(false) || shelf.flag(cells, blocked) == Some(true);

        // Other programs also use such words for a customer without a password, or without recent orders.
        let is_unclear = ["disabled", "inactive", "inaktiv"].contains(&cells.text(status).to_lowercase().as_str());
        if is_unclear && self.own.is_none() {
            let message = "a new customer with this status cannot order: remove the column if it means something else";
            shelf.problems.keep(&cells.place(status), ProblemCode::CustomerBlocked, message);
        }

        customer.is_tax_exempt = shelf.flag(cells, exempt) == Some(true);
        if customer.is_tax_exempt {
            let message =
                "a new customer pays no tax in the countries of the addresses, else yours: add the certificate";
            shelf.problems.keep(&cells.place(exempt), ProblemCode::TaxExempt, message);
        }
    }
}

/// Puts a registered customer in the place of the guest with the same address. A refusal of marketing stays.
fn replace_guest(at: usize, mut customer: ImportedCustomer, shelf: &mut Shelf) {
    let guest = &shelf.catalogue.customers[at];
    customer.accepts_marketing = guest.accepts_marketing.filter(|yes| !yes).or(customer.accepts_marketing);
    customer.accepts_sms_marketing = guest.accepts_sms_marketing.filter(|yes| !yes).or(customer.accepts_sms_marketing);
    let place = CellPlace {
        row: guest.row,
        line: guest.line,
        column: "email",
        value: guest.email.as_deref().unwrap_or_default(),
    };
    let message = format!("row {} is the registered customer with this guest's address, and is used", customer.row);
    shelf.problems.skip(&place, ProblemCode::DuplicateCustomer, message);
    shelf.catalogue.customers[at] = customer;
}

impl RowReader for Customers {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        if let Some(own) = &mut self.own {
            own.count_wallets(cells);
        }
        if self.is_further_address(cells) {
            let address = FieldRow { cells: *cells, fields: &self.fields, shelf }.person().shipping;
            self.add_address(self.last, address, cells, shelf);
        } else {
            self.last = self.read_customer(cells, shelf).ok();
        }
    }

    fn note_rejected(&mut self, _: &Cells<'_>) {
        self.last = None;
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        if let Some(own) = &self.own {
            own.report_wallets(shelf);
        }
    }
}
