//! The form in which the products of a file wait in memory: all fields in one text, which takes half the space.
//!
//! It is never stored or sent, so it may change freely.

use std::{collections::BTreeMap, mem};

use agora_domain::{Currency, Money};

use super::{ImportedProduct, ImportedVariant, PriceTag, SalePrice, Visibility};

/// Numbers are written in this base, as ASCII. It is added to each digit that another one follows.
const BASE: u8 = 64;
const NO_PRICE: PriceTag = PriceTag(Money { minor: 0, currency: Currency::CNY });

/// An [`ImportedProduct`] that takes little memory.
#[derive(Clone, Debug, PartialEq)]
pub struct CompactProduct(ProductForm);

#[derive(Clone, Debug, PartialEq)]
enum ProductForm {
    Open(Box<ImportedProduct>),
    Packed { text: Box<str>, plain_fields: Vec<(&'static str, String)> },
}

impl CompactProduct {
    /// The product stays open until [`Self::pack`].
    pub(crate) fn new(product: ImportedProduct) -> Self {
        Self(ProductForm::Open(Box::new(product)))
    }

    /// Packs the product, unless it is one of the few with a policy.
    pub fn pack(&mut self) {
        let ProductForm::Open(product) = &mut self.0 else { return };
        if product.variants.iter().any(|variant| variant.policy.is_some() || variant.safety.is_some()) {
            return;
        }

        let mut text = String::new();
        FieldTape::Writing(&mut text).product(product);
        // A copy, because an allocator may keep the whole block of a text that shrinks.
        self.0 = ProductForm::Packed { text: text.as_str().into(), plain_fields: mem::take(&mut product.plain_fields) };
    }

    /// Returns a copy of the product.
    pub fn unpack(&self) -> ImportedProduct {
        match &self.0 {
            ProductForm::Open(product) => product.as_ref().clone(),
            ProductForm::Packed { text, plain_fields } => {
                let mut product = ImportedProduct { plain_fields: plain_fields.clone(), ..ImportedProduct::default() };
                FieldTape::Reading(text).product(&mut product);
                product
            }
        }
    }

    /// Returns the product for a change. It then takes its full memory.
    pub fn open(&mut self) -> &mut ImportedProduct {
        match self.0 {
            ProductForm::Open(ref mut product) => product,
            ProductForm::Packed { .. } => {
                *self = Self::new(self.unpack());
                self.open()
            }
        }
    }
}

/// Each method writes a value, or reads into an empty one. So one list of fields serves both directions.
enum FieldTape<'a> {
    Writing(&'a mut String),
    Reading(&'a str),
}

impl FieldTape<'_> {
    fn product(&mut self, product: &mut ImportedProduct) {
        self.each([&mut product.row, &mut product.line], Self::number);
        self.each([&mut product.external_id, &mut product.title, &mut product.description], Self::text);
        self.each([&mut product.slug, &mut product.markdown, &mut product.tax_class], Self::optional_text);
        self.each([&mut product.is_plain_text, &mut product.hidden, &mut product.is_bare_sku], Self::flag);
        self.each([&mut product.categories, &mut product.hidden_categories, &mut product.tags], Self::texts);
        self.each([&mut product.options, &mut product.pictures], Self::texts);
        self.each([&mut product.attributes, &mut product.picture_texts, &mut product.field_cells], Self::map);
        self.list(&mut product.variants, || ImportedVariant::new((0, 0), String::new(), NO_PRICE), Self::variant);

        let statuses = [Visibility::Draft, Visibility::Active, Visibility::Archived];
        product.status = statuses[self.count(product.status as usize)];
    }

    fn variant(&mut self, variant: &mut ImportedVariant) {
        self.each([&mut variant.row, &mut variant.line], Self::number);
        self.text(&mut variant.sku_code);
        self.texts(&mut variant.options);
        self.map(&mut variant.field_cells);
        self.price(&mut variant.price);
        self.each([&mut variant.is_tracked, &mut variant.can_backorder], Self::flag);
        self.each([&mut variant.needs_shipping, &mut variant.sellable], Self::flag);
        self.each([&mut variant.picture, &mut variant.barcode, &mut variant.sku_name], Self::optional_text);
        self.each([&mut variant.compare_at_kind, &mut variant.content, &mut variant.content_base], Self::optional_text);
        self.optional(&mut variant.on_hand, 0, Self::number);
        self.optional(&mut variant.weight_g, 0, Self::number);
        self.optional(&mut variant.compare_at, NO_PRICE, Self::price);
        self.optional(&mut variant.cost, NO_PRICE, Self::price);
        self.flag(&mut variant.is_gift_card);
        self.optional(&mut variant.sale, SalePrice { price: NO_PRICE, from: None, until: None }, |tape, sale| {
            tape.price(&mut sale.price);
            tape.each([&mut sale.from, &mut sale.until], Self::optional_text);
        });
        self.list(&mut variant.located, Default::default, |tape, (location, units)| {
            tape.text(location);
            tape.number(units);
        });
    }

    fn price(&mut self, PriceTag(price): &mut PriceTag) {
        let mut minor = price.minor.cast_unsigned();
        let mut currency = price.currency.as_str().to_owned();
        self.number(&mut minor);
        self.text(&mut currency);
        *price = Money::new(minor.cast_signed(), currency.parse().expect("it was written from a currency"));
    }

    fn map(&mut self, map: &mut BTreeMap<String, String>) {
        let mut pairs = Vec::from_iter(mem::take(map));
        self.list(&mut pairs, Default::default, |tape, (name, value)| tape.each([name, value], Self::text));
        map.extend(pairs);
    }

    fn texts(&mut self, texts: &mut Vec<String>) {
        self.list(texts, String::new, Self::text);
    }

    fn optional_text(&mut self, text: &mut Option<String>) {
        self.optional(text, String::new(), Self::text);
    }

    fn list<T>(&mut self, items: &mut Vec<T>, empty: fn() -> T, pass: fn(&mut Self, &mut T)) {
        let count = self.count(items.len());
        items.reserve_exact(count - items.len());
        items.resize_with(count, empty);
        self.each(items, pass);
    }

    fn optional<T>(&mut self, value: &mut Option<T>, empty: T, pass: fn(&mut Self, &mut T)) {
        if self.count(value.is_some().into()) > 0 {
            pass(self, value.get_or_insert(empty));
        }
    }

    fn each<'v, T: 'v>(&mut self, values: impl IntoIterator<Item = &'v mut T>, pass: fn(&mut Self, &mut T)) {
        for value in values {
            pass(self, value);
        }
    }

    fn flag(&mut self, flag: &mut bool) {
        *flag = self.count((*flag).into()) > 0;
    }

    fn count(&mut self, count: usize) -> usize {
        let mut number = count as u64;
        self.number(&mut number);
        usize::try_from(number).expect("it was written from a count")
    }

    fn text(&mut self, text: &mut String) {
        let bytes = self.count(text.len());
        match self {
            Self::Writing(tape) => tape.push_str(text),
            Self::Reading(tape) => {
                tape[..bytes].clone_into(text);
                *tape = &tape[bytes..];
            }
        }
    }

    fn number(&mut self, number: &mut u64) {
        let base = u64::from(BASE);
        match self {
            Self::Writing(tape) => {
                for place in (0..=number.checked_ilog(base).unwrap_or(0)).rev() {
                    let digit = (*number / base.pow(place)).to_le_bytes()[0] % BASE;
                    tape.push(char::from(if place > 0 { digit + BASE } else { digit }));
                }
            }
            Self::Reading(tape) => {
                let (digits, rest) = tape.split_at(tape.bytes().take_while(|digit| *digit >= BASE).count() + 1);
                *number = digits.bytes().fold(0, |sum, digit| sum * base + u64::from(digit % BASE));
                *tape = rest;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Names every field, so that a new one cannot be forgotten.
    fn full_product(status: Visibility) -> ImportedProduct {
        let price = |minor| PriceTag(Money::new(minor, "EUR".parse().unwrap()));
        let variant = ImportedVariant {
            row: 63,
            line: 64,
            sku_code: "T-1".into(),
            options: vec![String::new(), "L".into()],
            price: price(1_990),
            on_hand: Some(0),
            is_tracked: false,
            can_backorder: true,
            needs_shipping: false,
            sellable: false,
            picture: Some("own.png".into()),
            barcode: Some(String::new()),
            weight_g: Some(u64::MAX),
            compare_at: Some(price(-1)),
            cost: Some(PriceTag(Money::new(510, Currency::CNY))),
            is_gift_card: true,
            compare_at_kind: Some("PRIOR".into()),
            content: Some("250 g".into()),
            content_base: Some("100 g".into()),
            sale: Some(SalePrice {
                price: price(9),
                from: Some("2030-01-01".into()),
                until: Some("2030-02-01".into()),
            }),
            located: vec![("Köln".into(), 7)],
            policy: None,
            safety: None,
            sku_name: Some("Large tea".into()),
            field_cells: [("grade".into(), "A".into())].into(),
        };
        ImportedProduct {
            row: 4_095,
            line: 4_096,
            external_id: "17".into(),
            slug: Some("tea".into()),
            title: "龙井".into(),
            description: "\0茶@".repeat(1_000),
            is_plain_text: true,
            markdown: Some("*tea*".into()),
            status,
            hidden: true,
            tax_class: Some("food".into()),
            categories: vec!["Tea > Green".into()],
            hidden_categories: vec!["Tea".into()],
            tags: vec!["new".into()],
            attributes: [("Origin".into(), "Hangzhou".into())].into(),
            options: vec!["Colour".into(), "Size".into()],
            pictures: vec!["tea.png".into()],
            variants: vec![variant, ImportedVariant::new((1, 2), "T-2".into(), price(0))],
            picture_texts: [("tea.png".into(), "A cup".into())].into(),
            plain_fields: vec![("external_id", String::new())],
            is_bare_sku: true,
            field_cells: [("harvest".into(), "2026".into())].into(),
        }
    }

    #[test]
    fn a_packed_product_keeps_every_field() {
        let mut products =
            [Visibility::Archived, Visibility::Active, Visibility::Draft, Visibility::Draft].map(full_product);
        products[2].variants[1].policy = Some(Box::default());
        products[3].variants[1].safety = Some(Box::default());

        for product in products.into_iter().chain([ImportedProduct::default()]) {
            let mut compact = CompactProduct::new(product.clone());
            compact.pack();
            assert_eq!(compact.unpack(), product);
            assert_eq!(*compact.open(), product);
        }
    }
}
