//! Tables of gift cards. Shopify discloses only the end of a code, so the holder of such a card gets a new one.
//!
//! No problem repeats a code, because problems are kept longer than their file.

use std::collections::HashSet;

use agora_domain::{
    document::DocumentId,
    id::PrefixedId,
    payments::GiftCard,
    time::{DAY_MS, Timestamp},
};

use super::{CurrencyRule, ImportKind, Properties, RowReader};
use crate::{
    contacts::{FieldColumns, FieldRow},
    escape::unescape_code,
    fields::ColumnField,
    problem::ProblemCode,
    records::{ImportedGiftCard, Moment},
    shelf::{Shelf, fit_text, is_rounded, one_line},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

const CODE: &[&str] = &["gift card code", "gift card number", "gutscheincode", "礼品卡号"];
/// Lists of stock and of customers also have such columns, and a balance.
const ANY_CODE: &[&str] = &["code", "card number", "卡号"];
const ENDING: &[&str] = &["last characters", "masked code"];
const BALANCE: &[&str] = &["current balance", "remaining balance", "remaining", "balance", "guthaben", "余额"];
/// Never read as the balance, because that would refill the cards that were used.
const INITIAL: &[&str] = &["initial balance", "initial value"];
const EXPIRY: &[&str] =
    &["expires on", "expires at", "expires", "valid until", "expiration date", "expiry date", "gültig bis", "有效期至"];
/// A shorter code could be guessed in spite of the limit on tries.
const CODE_CHARS_MIN: usize = 8;

struct GiftCardRows {
    fields: FieldColumns,
    id: Option<ColumnIndex>,
    code: Option<ColumnIndex>,
    ending: Option<ColumnIndex>,
    balance: Option<ColumnIndex>,
    currency: Option<ColumnIndex>,
    expiry: Option<ColumnIndex>,
    enabled: Option<ColumnIndex>,
    disabled: Option<ColumnIndex>,
    disabled_at: Option<ColumnIndex>,
    note: Option<ColumnIndex>,
    identities: HashSet<String>,
    /// Its names, and the currency in the name of a column.
    format: Properties,
}

pub fn recognise(header: &mut Columns) -> Option<Box<dyn RowReader>> {
    let mut columns = header.separated_by(" ");
    let has_code =
        columns.has_any(CODE) || columns.has_any(ENDING) || (columns.has_any(ANY_CODE) && columns.has_any(INITIAL));
    if !has_code || !(columns.has_any(BALANCE) || columns.has_any(INITIAL)) {
        return None;
    }

    let email = columns.take(&["recipient email", "email", "customer email", "e-mail", "邮箱"]);
    let rows = GiftCardRows {
        fields: FieldColumns(Vec::from_iter(email.map(|at| (at, ColumnField::Email)))),
        id: columns.take(&["id"]),
        code: columns.take(&[CODE, ANY_CODE].concat()),
        ending: columns.take(ENDING),
        balance: columns.take(BALANCE),
        currency: columns.take(&["currency", "währung", "币种"]),
        expiry: columns.take(EXPIRY),
        enabled: columns.take(&["enabled", "enabled?", "active", "status"]),
        disabled: columns.take(&["disabled", "deactivated"]),
        disabled_at: columns.take(&["disabled at", "deactivated at"]),
        note: columns.take(&["note", "notiz", "备注"]),
        identities: HashSet::new(),
        format: Properties::new("gift_cards", "Gift cards", ImportKind::GiftCards),
    };

    header.take_only(|at| columns.is_used(at));
    Some(Box::new(rows))
}

/// Returns the reader of a plain table.
pub fn assigned(format: Properties, fields: FieldColumns) -> Box<dyn RowReader> {
    Box::new(GiftCardRows {
        id: fields.find(ColumnField::Id),
        code: fields.find(ColumnField::CardCode),
        ending: None,
        balance: fields.find(ColumnField::Balance),
        currency: fields.find(ColumnField::Currency),
        expiry: fields.find(ColumnField::Expires),
        enabled: fields.find(ColumnField::Status),
        disabled: fields.find(ColumnField::Blocked),
        disabled_at: fields.find(ColumnField::CancelledAt),
        note: fields.find(ColumnField::Note),
        identities: HashSet::new(),
        format,
        fields,
    })
}

impl RowReader for GiftCardRows {
    fn properties(&self) -> Properties {
        let currency = if self.currency.is_some() { CurrencyRule::InFile } else { self.format.currency.clone() };
        Properties {
            kind: ImportKind::GiftCards,
            prices: Vec::from_iter(self.balance),
            dates: Vec::from_iter(self.expiry),
            has_points: false,
            currency,
            ..self.format.clone()
        }
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let typed = unescape_code(cells.text(self.code));
        let named = if typed.is_empty() { cells.text(self.ending) } else { typed };
        let last_characters = GiftCard::ending_of(named);
        let place = CellPlace { value: &last_characters, ..cells.place(self.code.or(self.ending)) };

        let Ok(currency) = shelf.currency(cells, self.currency) else { return };
        let Ok(balance) = shelf.price_in(cells, self.balance, currency) else { return };
        let Some(balance) = balance else {
            return shelf.problems.skip(
                &cells.place(self.balance),
                ProblemCode::MissingValue,
                "enter what is left of the card, in a column named Balance",
            );
        };
        let words = [("enabled", true), ("active", true), ("disabled", false), ("inactive", false), ("expired", false)];
        let is_enabled = cells.are_empty(&[self.enabled]) || shelf.flag_or(cells, self.enabled, &words) == Some(true);
        let is_marked = !cells.are_empty(&[self.disabled]) && shelf.flag(cells, self.disabled) != Some(false);
        let is_disabled = is_marked || !cells.are_empty(&[self.disabled_at]);
        if balance.0.minor == 0 || !is_enabled || is_disabled {
            return shelf.problems.leave_out(
                &place,
                ProblemCode::CardUnusable,
                "the card is empty or disabled: it is left out",
            );
        }

        // A card is valid throughout its last day.
        let expiry = cells.text(self.expiry);
        let more_ms = if expiry.contains(':') && !expiry.ends_with(" 00:00:00") { 0 } else { DAY_MS };
        let expires_at = shelf.clock.read(expiry).map(|at| Moment(Timestamp::clamped(at.0.ms() + more_ms)));
        if expires_at.is_none() && !expiry.is_empty() {
            return shelf.problems.skip(
                &cells.place(self.expiry),
                ProblemCode::InvalidDate,
                "write the day as 2026-12-31",
            );
        }

        // The undamaged file may have been imported before, so a new code could double the money.
        let has_ending = !last_characters.trim_matches('X').is_empty();
        let id = if has_ending { "" } else { cells.text(self.id) };
        if is_rounded(named) || is_rounded(id) {
            let message = "a spreadsheet has rounded the code or the id: import the original file, or save it as text";
            return shelf.problems.skip(&place, ProblemCode::CodeDamaged, message);
        }

        let exported_id = DocumentId::<GiftCard>::parse_prefixed(cells.text(self.id)).ok().map(|id| id.to_string());
        let mut identity = GiftCard::normal_code(typed);
        let mut email = None;
        let is_masked = typed.contains(['*', '•']) || identity.starts_with("XXXX");
        if is_masked || !(CODE_CHARS_MIN..=GiftCard::CODE_CHARS_MAX).contains(&identity.chars().count()) {
            let row = FieldRow { cells: *cells, fields: &self.fields, shelf: &mut *shelf };
            let Ok(Some(address)) = row.email() else {
                let message = "enter the whole code of at least 8 characters, or a valid e-mail address for a new code";
                return shelf.problems.skip(&place, ProblemCode::CardCodeMissing, message);
            };
            // A spreadsheet drops leading zeros, and rounds long ids. Those of Agora also outlast a new address.
            let described = || format!("{id} {} {address}", last_characters.trim_start_matches('0'));
            identity = exported_id.clone().unwrap_or_else(described);
            email = Some(address);
        }

        if !self.identities.insert(identity.clone()) {
            return shelf.problems.skip(
                &place,
                ProblemCode::DuplicateCard,
                "an earlier row has this code, or this ending and e-mail address: if the card is another one, issue it",
            );
        }
        if email.is_some() {
            let message = "the file lacks a usable code: the card gets a new one, which is sent to its e-mail address";
            shelf.problems.change(&place, ProblemCode::CardCodeReplaced, message);
        }

        let CellPlace { row, line, .. } = place;
        let note = fit_text(&one_line(&shelf.text(cells, self.note)), GiftCard::NOTE_CHARS_MAX);
        let card =
            ImportedGiftCard { row, line, identity, exported_id, last_characters, email, balance, expires_at, note };
        shelf.catalogue.gift_cards.push(card);
    }

    fn finish(&mut self, _shelf: &mut Shelf) {}
}
