//! Columns of a plain table that are not imported, but change what the imported ones mean.

use crate::{
    catalogue::yes_or_no,
    fields::{ColumnField, PRICE_CONDITIONS, TableMode, UNITS},
    problem::ProblemCode,
};

const PRICE_UNITS: &str = "price unit|price per|preiseinheit|unité de prix";
const DISCOUNTS: &str = "discount|rabatt|remise|descuento|sconto|折扣|折扣率|割引率";
const REFUSALS: &str = "unsubscribed|opt out|opted out|do not email|abgemeldet|désabonné|退订|配信停止";
const DIRECTIONS: &str = "type|direction|movement|typ|art|bewegung|mouvement|tipo|类型|出入库|区分";
const OUTGOING: &str = "out|abgang|ausgang|sortie|salida|uscita|scarico|出库|出庫";

fn is_among(words: &str, word: &str) -> bool {
    words.split('|').any(|known| known == word)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caveat {
    /// A price is for some quantities, days or customers.
    Condition,
    /// A price is for several pieces.
    Pieces,
    Discount,
    /// A customer with consent has withdrawn it.
    Refusal,
    /// A quantity is a movement, not the stock.
    Direction,
    /// A second status keeps a product from sale.
    Status,
    /// Rows are variants of the products in other rows, as in an export of WooCommerce.
    Variation,
}

impl Caveat {
    /// Returns what a column with this name may say, in a table that `has` some fields.
    pub fn of(key: &str, mode: TableMode, has: impl Fn(ColumnField) -> bool) -> Option<Self> {
        let has_prices = mode.is_about_goods() && has(ColumnField::Price);
        let lacks_discount =
            has_prices && !has(ColumnField::SalePrice) || mode == TableMode::Orders && !has(ColumnField::Total);
        let has_status = mode == TableMode::Products && has(ColumnField::Status);
        let found = [
            (Self::Condition, has_prices && PRICE_CONDITIONS.contains(&key)),
            (Self::Pieces, has_prices && (is_among(PRICE_UNITS, key) || UNITS.contains(&key))),
            (Self::Discount, lacks_discount && is_among(DISCOUNTS, key.trim_end_matches([' ', '(', '%', ')']))),
            (Self::Refusal, mode == TableMode::Customers && has(ColumnField::Marketing) && is_among(REFUSALS, key)),
            (Self::Direction, mode.is_about_goods() && has(ColumnField::Stock) && is_among(DIRECTIONS, key)),
            (Self::Status, has_status && ColumnField::Status.first_names().contains(&key)),
        ];
        found.into_iter().find(|(_, is_found)| *is_found).map(|(caveat, _)| caveat)
    }

    pub fn applies(self, cell: &str) -> bool {
        match self {
            Self::Condition => !matches!(cell, "" | "0" | "1"),
            Self::Pieces => {
                let digits = cell.split(|sign: char| !sign.is_ascii_digit()).next().unwrap_or_default();
                !matches!(digits, "" | "0" | "1")
            }
            Self::Discount => cell.contains(|sign: char| ('1'..='9').contains(&sign)),
            Self::Refusal => !cell.is_empty() && yes_or_no(cell) != Some(false),
            Self::Direction => is_among(OUTGOING, &cell.to_lowercase()),
            Self::Status => yes_or_no(cell) == Some(false),
            Self::Variation => cell == "variation",
        }
    }

    pub fn problem(self) -> (ProblemCode, String) {
        let (code, effect) = match self {
            Self::Condition => {
                (ProblemCode::PriceCondition, "the prices apply at once, to all quantities and customers")
            }
            Self::Pieces => (ProblemCode::ColumnMatters, "each price is that of one unit of the stock"),
            Self::Discount => (ProblemCode::ColumnMatters, "the prices are not reduced"),
            Self::Refusal => (ProblemCode::ColumnMatters, "only the column for marketing decides the consent"),
            Self::Direction => (ProblemCode::ColumnMatters, "each quantity is the whole stock, not a movement"),
            Self::Status => (ProblemCode::ColumnMatters, "only the column for the status decides what is on sale"),
            Self::Variation => {
                (ProblemCode::ColumnMatters, "each variation becomes a product. In WooCommerce, export all columns")
            }
        };
        (code, format!("the column is not imported: {effect}"))
    }
}
