//! Masks how customers can be reached. Support sees enough to recognize a caller, but cannot copy
//! the shop's contacts.

use agora_domain::{
    address::Address,
    fields::{FieldEntry, FieldOwner, FieldType, FieldValue, FieldValues, OwnFields},
    people::Permission,
};

use crate::access::auth::Caller;

const MASK: &str = "***";
/// Number of characters at the end of a telephone number that remain visible.
const PHONE_END_CHARS: usize = 4;

impl Caller {
    pub fn shown_email(&self, email: String) -> String {
        self.shown(email, masked_email)
    }

    /// A client that may only read or ship orders does not see who has filled a cart.
    pub fn shown_cart_email(&self, email: String) -> Option<String> {
        let needs = [Permission::CustomersRead, Permission::OrdersWrite];
        let may_see = self.is_buyer() || needs.into_iter().any(|permission| self.permissions.has(permission));
        may_see.then(|| self.shown_email(email))
    }

    pub fn shown_phone(&self, phone: String) -> String {
        self.shown(phone, |phone| {
            let hidden = phone.chars().count().saturating_sub(PHONE_END_CHARS).max(PHONE_END_CHARS);
            MASK.chars().chain(phone.chars().skip(hidden)).collect()
        })
    }

    /// The recipient and the town always remain visible.
    pub fn shown_address(&self, address: Address) -> Address {
        let line = |text| self.shown(text, |_| MASK.to_owned());
        Address {
            phone: self.shown_phone(address.phone),
            line1: line(address.line1),
            line2: line(address.line2),
            company: line(address.company),
            postal_code: line(address.postal_code),
            ..address
        }
    }

    /// A client that may only read orders sees the place of tax and shipping fee, and no person.
    fn sees_recipients(&self) -> bool {
        let needs = [Permission::CustomersRead, Permission::ShipmentsWrite, Permission::OrdersWrite];
        self.is_buyer() || needs.into_iter().any(|permission| self.permissions.has(permission))
    }

    /// An own text or date can be a further address, a door code or a birthday.
    fn hides_field(&self, on: FieldOwner, kind: FieldType) -> bool {
        let sees_people = self.sees_contacts && (on == FieldOwner::Customer || self.sees_recipients());
        !sees_people && matches!(kind, FieldType::Text | FieldType::Date)
    }

    pub fn mask_values(&self, all: &OwnFields, on: FieldOwner, values: &mut FieldValues) {
        for (key, value) in values {
            let kind = all.find(on, key).map_or(FieldType::Text, |field| field.kind);
            if self.hides_field(on, kind) {
                *value = FieldValue::Text(MASK.to_owned());
            }
        }
    }

    pub fn mask_entry(&self, entry: &mut FieldEntry) {
        if self.hides_field(FieldOwner::Order, entry.kind) {
            entry.mask(MASK);
        }
    }

    pub fn shown_entries(&self, entries: &[FieldEntry]) -> Vec<FieldEntry> {
        let mut shown = entries.to_vec();
        for entry in &mut shown {
            self.mask_entry(entry);
        }
        shown
    }

    pub fn shown_order_address(&self, address: Address) -> Address {
        if self.sees_recipients() {
            return self.shown_address(address);
        }
        Address { country: address.country, region: address.region, ..Address::default() }
    }

    pub fn shown_customer_fields(&self, all: &OwnFields, mut values: FieldValues) -> FieldValues {
        self.mask_values(all, FieldOwner::Customer, &mut values);
        values
    }

    fn shown(&self, text: String, mask: impl FnOnce(&str) -> String) -> String {
        if self.sees_contacts || text.is_empty() { text } else { mask(&text) }
    }
}

pub fn masked_email(email: &str) -> String {
    let (name, host) = email.split_once('@').unwrap_or_default();
    format!("{name:.1}{MASK}@{host}")
}
