//! The columns that only Agora's own file of customers has: tax exemptions, further addresses and wallets.

use std::collections::BTreeMap;

use agora_domain::{
    Currency, Money,
    address::Address,
    buyers::{ADDRESSES_MAX, TaxExemption},
    pricing::{country_of_region, is_known_country},
};
use agora_tables::address_cells;

use crate::{
    amount::{DecimalMark, parse_decimal},
    contacts::{FieldColumns, FieldRow},
    delimited::Record,
    escape::{split_pair, unescape_code},
    field_cells::OwnFieldColumns,
    fields::{AddressPart, ColumnField},
    problem::ProblemCode,
    records::{ImportedAddress, ImportedCustomer},
    shelf::{Shelf, list},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

/// The names of those that are imported. Wallets are only reported.
pub const IMPORTED: [&str; 5] =
    ["tax_exemptions", "registration", "customer_since", "further_addresses", "consent_unconfirmed"];

/// Maximum number of exemptions of a customer, and of characters in a certificate, as in the API.
const EXEMPTIONS_MAX: usize = 60;
const CERTIFICATE_CHARS_MAX: usize = 80;
/// In the order of [`address_cells`], then the company.
const PARTS: [AddressPart; 10] = [
    AddressPart::Name,
    AddressPart::Phone,
    AddressPart::Country,
    AddressPart::Region,
    AddressPart::City,
    AddressPart::District,
    AddressPart::Line1,
    AddressPart::Line2,
    AddressPart::PostalCode,
    AddressPart::Company,
];

pub struct OwnCustomers {
    exemptions: Option<ColumnIndex>,
    registration: Option<ColumnIndex>,
    since: Option<ColumnIndex>,
    addresses: Option<ColumnIndex>,
    unconfirmed: Option<ColumnIndex>,
    wallet: Option<ColumnIndex>,
    currency: Option<ColumnIndex>,
    other_wallets: Option<ColumnIndex>,
    own_fields: OwnFieldColumns,
    /// Sums of the balances, in minor units.
    balances: BTreeMap<Currency, i64>,
    /// Number of balances that are no amount in a known currency.
    unreadable: u64,
    /// Row and line of the first balance.
    first_balance: Option<(u64, u64)>,
}

impl OwnCustomers {
    pub fn new(columns: &Columns) -> Self {
        let find = |name: &str| (0..columns.len()).find(|at| columns.key(*at) == name);
        let [exemptions, registration, since, addresses, unconfirmed] = IMPORTED.map(find);
        Self {
            exemptions,
            registration,
            since,
            addresses,
            unconfirmed,
            wallet: find("wallet"),
            currency: find("currency"),
            other_wallets: find("other_wallets"),
            own_fields: OwnFieldColumns::find(columns),
            balances: BTreeMap::new(),
            unreadable: 0,
            first_balance: None,
        }
    }

    pub fn is_guest(&self, cells: &Cells<'_>) -> bool {
        cells.text(self.registration).eq_ignore_ascii_case("guest")
    }

    pub fn complete(&self, customer: &mut ImportedCustomer, cells: &Cells<'_>, shelf: &mut Shelf) {
        customer.tax_exemptions = self.exemptions(cells, shelf);
        customer.field_cells = self.own_fields.read(cells, shelf);

        // The shop trusts the addresses of an import, and anybody could have registered this one.
        if customer.accepts_marketing == Some(true) && shelf.flag(cells, self.unconfirmed) == Some(true) {
            customer.accepts_marketing = None;
            let message = "the address was never verified: its consent to marketing is left out";
            shelf.problems.change(&cells.place(self.unconfirmed), ProblemCode::NotSupported, message);
        }

        customer.addresses.extend(self.further_addresses(cells, shelf));
        let fields = FieldColumns(self.since.map(|at| (at, ColumnField::Date)).into_iter().collect());
        let since = FieldRow { cells: *cells, fields: &fields, shelf }.moment(ColumnField::Date);
        customer.created_at = since.or(customer.created_at);
    }

    fn exemptions(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Vec<TaxExemption> {
        let place = cells.place(self.exemptions);
        let is_valid = |one: &TaxExemption| {
            is_known_country(country_of_region(&one.place).unwrap_or(&one.place))
                && (1..=CERTIFICATE_CHARS_MAX).contains(&one.certificate.chars().count())
        };
        let given = serde_json::from_str::<Vec<TaxExemption>>(place.value).ok();
        let given = given.filter(|all| all.len() <= EXEMPTIONS_MAX && all.iter().all(is_valid));
        if given.is_none() && !place.value.is_empty() {
            shelf.problems.change(
                &place,
                ProblemCode::NotSupported,
                "not a list of exemptions as exported: it is left out",
            );
        }
        given.unwrap_or_default()
    }

    /// Reads each address as a row of its own, so that it is checked like the default one.
    fn further_addresses(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> Vec<ImportedAddress> {
        let place = cells.place(self.addresses);
        if place.value.is_empty() {
            return Vec::new();
        }
        let given = serde_json::from_str::<Vec<Address>>(place.value).ok().filter(|all| all.len() < ADDRESSES_MAX);
        let Some(given) = given else {
            let message = format!("not a list of fewer than {ADDRESSES_MAX} addresses as exported: it is left out");
            shelf.problems.change(&place, ProblemCode::NotSupported, message);
            return Vec::new();
        };
        let columns = Columns::new(&PARTS.map(|_| place.column.to_owned()));
        let fields = FieldColumns(PARTS.into_iter().map(ColumnField::Shipping).enumerate().collect());
        let mut addresses = Vec::new();
        for address in given {
            let parts = address_cells(address.clone()).into_iter().chain([address.company]);
            let record = Record { row: place.row, line: place.line, cells: parts.collect() };
            let mut row = FieldRow { cells: Cells { columns: &columns, record: &record }, fields: &fields, shelf };
            addresses.extend(row.person().shipping);
        }
        addresses
    }

    pub fn count_wallets(&mut self, cells: &Cells<'_>) {
        self.count(cells, cells.text(self.currency), unescape_code(cells.text(self.wallet)));
        for pair in list(cells, self.other_wallets) {
            let (currency, amount) = split_pair(&pair).unwrap_or((String::new(), pair.as_str()));
            self.count(cells, &currency, amount);
        }
    }

    fn count(&mut self, cells: &Cells<'_>, currency: &str, amount: &str) {
        if amount.chars().all(|sign| matches!(sign, '0' | '.' | ',')) {
            return;
        }
        self.first_balance = self.first_balance.or(Some((cells.record.row, cells.record.line)));
        // An export has no separators of thousands, so a comma is the decimal mark of a spreadsheet.
        let mark = if amount.rfind(',') > amount.rfind('.') { DecimalMark::Comma } else { DecimalMark::Point };
        let currency = currency.to_ascii_uppercase().parse::<Currency>().ok();
        let minor = currency.and_then(|currency| parse_decimal(amount, mark, currency.exponent()).ok());
        if let Some((currency, minor)) = currency.zip(minor) {
            let sum = self.balances.entry(currency).or_default();
            *sum = sum.saturating_add(minor);
        } else {
            self.unreadable += 1;
        }
    }

    /// Reports the money that the customers of the file do not get.
    pub fn report_wallets(&self, shelf: &mut Shelf) {
        let Some((row, line)) = self.first_balance else { return };
        let mut sums = Vec::new();
        for (currency, minor) in &self.balances {
            sums.push(format!("{} {currency}", Money::new(*minor, *currency).major()));
        }
        let value = sums.join(", ");
        sums.extend((self.unreadable > 0).then(|| format!("{} that cannot be read", self.unreadable)));
        let message = format!(
            "an import credits no money. Balances in this file: {}. Credit those that the shop lacks with Change \
             wallet on each customer's page, or with POST /wallets/{{account_id}}/adjust",
            sums.join(", ")
        );
        let place = CellPlace { row, line, column: "wallet", value: &value };
        shelf.problems.change(&place, ProblemCode::WalletNotCredited, message);
    }
}
