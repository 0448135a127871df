//! Converts the cells that customers and orders have in common: names, contact data, addresses and times.

use std::{collections::HashMap, sync::LazyLock};

use agora_domain::{
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    country::{Country, is_possible_phone},
    people::{EMAIL_CHARS_MAX, email_key},
    typed::{is_possible_email, plain_code, with_ascii_domain},
};

use crate::{
    escape::unescape_code,
    fields::{AddressPart, ColumnField},
    problem::ProblemCode,
    records::{ImportedAddress, Moment},
    shelf::{Shelf, Skipped, is_rounded, one_line},
    table::{CellPlace, Cells, ColumnIndex, key},
};

/// What Agora exports in place of contact data that the user may not see.
const MASK: &str = "***";
/// Countries that write the house number before the street.
const NUMBER_FIRST: &str =
    "AE AU CA DZ FR GB GF GG GP HK IE IL IM IN JE KE LK LU MA MC MQ MY NG NZ PH PK PR RE SA SG SN TH TN US VN ZA";

/// Codes of countries by their codes and names, in lower case.
static COUNTRIES: LazyLock<HashMap<String, &str>> = LazyLock::new(|| {
    let lines = include_str!("country_names.txt").lines().filter(|line| !line.starts_with('#'));
    lines.flat_map(|line| line.split('|').map(move |name| (key(name), &line[..2]))).collect()
});

/// The columns that have a field.
#[derive(Clone, Debug)]
pub struct FieldColumns(pub Vec<(ColumnIndex, ColumnField)>);

impl FieldColumns {
    pub fn find(&self, wanted: ColumnField) -> Option<ColumnIndex> {
        self.0.iter().find(|(_, field)| *field == wanted).map(|(at, _)| *at)
    }

    pub fn has(&self, wanted: ColumnField) -> bool {
        self.find(wanted).is_some()
    }

    pub fn all(&self, wanted: &[ColumnField]) -> Vec<ColumnIndex> {
        wanted.iter().filter_map(|field| self.find(*field)).collect()
    }
}

/// A row whose cells are found by their fields.
pub struct FieldRow<'a> {
    pub cells: Cells<'a>,
    pub fields: &'a FieldColumns,
    pub shelf: &'a mut Shelf,
}

impl<'a> FieldRow<'a> {
    pub fn place(&self, field: ColumnField) -> CellPlace<'a> {
        self.cells.place(self.fields.find(field))
    }

    /// Returns a cell without what programs put around codes.
    pub fn raw(&self, field: ColumnField) -> &'a str {
        unescape_code(self.place(field).value)
    }

    /// Reports that the row is not imported because of a cell.
    pub fn skip(&mut self, field: ColumnField, code: ProblemCode, message: impl Into<String>) -> Skipped {
        self.shelf.problems.skip(&self.place(field), code, message);
        Skipped
    }

    /// Reports that a cell is changed or left out.
    pub fn change(&mut self, field: ColumnField, code: ProblemCode, message: impl Into<String>) {
        self.shelf.problems.change(&self.place(field), code, message);
    }

    pub fn fit(&mut self, field: ColumnField, text: &str, chars_max: usize) -> String {
        let fitted: String = text.chars().take(chars_max).collect();
        if fitted.len() < text.len() {
            let message = format!("it has more than {chars_max} characters: the rest is left out");
            self.change(field, ProblemCode::TextTooLong, message);
        }
        fitted.trim().to_owned()
    }

    /// Returns a cell as one line.
    pub fn text(&mut self, field: ColumnField) -> String {
        let text = one_line(&self.shelf.text(&self.cells, self.fields.find(field)));
        self.fit(field, &text, NAME_CHARS_MAX)
    }

    pub fn filled(&mut self, field: ColumnField) -> Option<String> {
        Some(self.text(field)).filter(|text| !text.is_empty())
    }

    /// Returns the values of a cell that has several.
    pub fn list(&mut self, field: ColumnField) -> Vec<String> {
        self.items(field, |text| text.split([',', ';', '，']).map(str::to_owned).collect())
    }

    /// Returns the values into which `split` divides a cell.
    pub fn items(&mut self, field: ColumnField, split: fn(&str) -> Vec<String>) -> Vec<String> {
        let text = self.shelf.text(&self.cells, self.fields.find(field));
        let text = self.fit(field, &text, TEXT_CHARS_MAX);
        let items = split(&text).into_iter().map(|item| one_line(item.trim())).filter(|item| !item.is_empty());
        items.map(|item| self.fit(field, &item, NAME_CHARS_MAX)).collect()
    }

    pub fn note(&mut self) -> String {
        let mut text = self.shelf.text(&self.cells, self.fields.find(ColumnField::Note));
        text.retain(|letter| !letter.is_control() || letter == '\n');
        self.fit(ColumnField::Note, &text, TEXT_CHARS_MAX)
    }

    /// Returns a code, unless a spreadsheet has rounded it.
    pub fn code(&mut self, field: ColumnField) -> Option<String> {
        let code = one_line(&plain_code(self.raw(field)));
        if is_rounded(&code) {
            let message = "a spreadsheet has rounded the number, and its digits are lost: it is left out";
            self.change(field, ProblemCode::CodeDamaged, message);
            return None;
        }
        Some(self.fit(field, &code, NAME_CHARS_MAX)).filter(|code| !code.is_empty())
    }

    /// Returns the e-mail address, or `None` for an empty cell.
    ///
    /// # Errors
    /// When the address cannot exist. The problem is not recorded.
    pub fn email(&self) -> Result<Option<String>, Skipped> {
        let text = email_key(&plain_code(self.raw(ColumnField::Email)));
        // `Ada <ada@example.com>`
        let email = text.strip_suffix('>').and_then(|text| text.rsplit_once('<')).map_or(&*text, |(_, email)| email);
        let email = with_ascii_domain(email);
        let is_plain = email.len() <= EMAIL_CHARS_MAX && email.bytes().all(|byte| byte.is_ascii_graphic());
        match email.trim_start_matches("mailto:") {
            "" => Ok(None),
            email if is_plain && is_possible_email(email) && !email.contains(MASK) => Ok(Some(email.to_owned())),
            _ => Err(Skipped),
        }
    }

    pub fn phone(&mut self, field: ColumnField) -> Option<String> {
        let phone = self.code(field)?;
        if phone.contains('*') || !is_possible_phone(&phone, "") {
            self.change(field, ProblemCode::InvalidNumber, "not a whole telephone number: it is left out");
            return None;
        }
        Some(phone)
    }

    /// Returns a time that may be missing. An invalid one is reported and left out.
    pub fn moment(&mut self, field: ColumnField) -> Option<Moment> {
        let text = self.raw(field);
        let moment = self.shelf.clock.read(text);
        // WordPress writes zeros for no date.
        if moment.is_none() && !text.is_empty() && !text.starts_with("0000-00-00") {
            self.change(field, ProblemCode::InvalidDate, "write the time as 2026-12-31 14:30: it is left out");
        }
        moment
    }

    /// Returns a name from the columns for all of it, for the first name and for the last name. Beside a
    /// column for one part, `Name` is often the other part.
    pub fn name(&mut self, fields: [ColumnField; 3]) -> String {
        let [whole, mut first, mut last] = fields.map(|field| self.text(field));
        let has = |part: &str| {
            is_in_hanzi(part) && whole.contains(part) || format!(" {whole} ").contains(&format!(" {part} "))
        };
        if !whole.is_empty() && has(&first) && has(&last) {
            return whole;
        }
        match fields.map(|field| self.fields.has(field)) {
            [true, true, false] => last = whole,
            [true, false, true] => first = whole,
            _ => {}
        }
        let is_chinese = is_in_hanzi(&first) && is_in_hanzi(&last);
        let name = if is_chinese { format!("{last}{first}") } else { format!("{first} {last}") };
        self.fit(fields[2], name.trim(), NAME_CHARS_MAX)
    }

    fn country(&mut self, field: ColumnField) -> String {
        let text = self.raw(field);
        // `United States (US)`
        let name = key(text);
        let code = COUNTRIES.get(&name).or_else(|| COUNTRIES.get(name.strip_suffix(')')?.rsplit_once('(')?.1));
        if code.is_none() && !text.is_empty() {
            let message = "the country is not known: write its code, such as DE. It is left out";
            self.change(field, ProblemCode::UnknownCountry, message);
        }
        code.copied().unwrap_or_default().to_owned()
    }

    /// Returns the street with its house number. Without a country, the language of the column decides
    /// their order.
    fn street(&mut self, side: fn(AddressPart) -> ColumnField, country: &str) -> String {
        let field = side(AddressPart::Line1);
        let (street, number) = (self.text(field), self.text(side(AddressPart::HouseNumber)));
        if number.is_empty() {
            return street;
        }
        let is_number_first = if country.is_empty() {
            let column = key(self.place(field).column);
            ["street", "address", "rue"].iter().any(|word| column.contains(word))
        } else {
            NUMBER_FIRST.split(' ').any(|code| code == country)
        };
        let line = if street.rsplit_once(' ').is_some_and(|(_, last)| last == number) && !is_number_first
            || street.split_once(' ').is_some_and(|(first, _)| first == number) && is_number_first
        {
            street
        } else if street.ends_with(is_hanzi) {
            format!("{street}{number}")
        } else if is_number_first {
            format!("{number} {street}")
        } else {
            format!("{street} {number}")
        };
        self.fit(field, &line, NAME_CHARS_MAX)
    }

    /// Returns the parts of the shipping or of the billing address.
    fn address(&mut self, side: fn(AddressPart) -> ColumnField) -> ImportedAddress {
        let mut address = ImportedAddress {
            name: self.name([AddressPart::Name, AddressPart::FirstName, AddressPart::LastName].map(side)),
            company: self.text(side(AddressPart::Company)),
            phone: self.phone(side(AddressPart::Phone)).unwrap_or_default(),
            country: self.country(side(AddressPart::Country)),
            region: self.text(side(AddressPart::Region)),
            city: self.text(side(AddressPart::City)),
            district: self.text(side(AddressPart::District)),
            line1: String::new(),
            line2: self.text(side(AddressPart::Line2)),
            postal_code: self.code(side(AddressPart::PostalCode)).unwrap_or_default(),
        };
        address.line1 = self.street(side, &address.country);
        let code = &address.postal_code;
        if let Some(country) = Country::of(&address.country).filter(|_| !code.is_empty())
            && !country.allows_postal_code(code)
            && ["0", "00"].iter().any(|zeros| country.allows_postal_code(&format!("{zeros}{code}")))
        {
            let message = "the postal code is too short: a spreadsheet has probably removed a zero before it";
            self.shelf.problems.keep(&self.place(side(AddressPart::PostalCode)), ProblemCode::CodeDamaged, message);
        }
        address
    }

    /// Returns a customer or a buyer. Name and telephone number fall back to those of the addresses, and
    /// the name of an address to that of the person.
    pub fn person(&mut self) -> Person {
        let mut name = self.name([ColumnField::Name, ColumnField::FirstName, ColumnField::LastName]);
        let mut phone = self.phone(ColumnField::Phone);
        let (shipping, billing) = (self.address(ColumnField::Shipping), self.address(ColumnField::Billing));
        for address in [&billing, &shipping] {
            if name.is_empty() {
                name.clone_from(&address.name);
            }
            phone = phone.or_else(|| Some(address.phone.clone()).filter(|phone| !phone.is_empty()));
        }
        let [shipping, billing] = [shipping, billing].map(|mut address| {
            let ImportedAddress { company, country, region, city, district, line1, line2, postal_code, .. } = &address;
            let parts = [company, country, region, city, district, line1, line2, postal_code];
            let is_empty = parts.iter().all(|part| part.is_empty());
            if address.name.is_empty() {
                address.name.clone_from(&name);
            }
            (!is_empty).then_some(address)
        });
        Person { name, phone, shipping, billing }
    }
}

/// Returns whether a text has only Chinese or Japanese characters, which have no blanks between words.
fn is_in_hanzi(text: &str) -> bool {
    text.chars().all(|letter| is_hanzi(letter) || matches!(letter, '々' | '\u{3041}'..='\u{30ff}'))
}

fn is_hanzi(letter: char) -> bool {
    ('\u{3400}'..='\u{9fff}').contains(&letter)
}

pub struct Person {
    pub name: String,
    pub phone: Option<String>,
    pub shipping: Option<ImportedAddress>,
    pub billing: Option<ImportedAddress>,
}
