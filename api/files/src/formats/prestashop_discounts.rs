//! The discount in the row of a product of `PrestaShop`, which is valid for all its combinations.
//!
//! As in `PrestaShop`, an amount includes tax and wins over a percentage, and *On sale* is only a label.

use super::listing::Seen;
use crate::{
    amount::{parse_decimal, separate_currency},
    problem::ProblemCode,
    shelf::{Shelf, Skipped},
    table::{Cells, ColumnIndex, Columns},
};

/// Number of decimals that `PrestaShop` keeps of prices and discounts.
pub const DECIMALS: u32 = 6;
/// 100 percent, in millionths of a percent.
const WHOLE: i128 = 100_000_000;

pub struct DiscountColumns {
    pub amount: Option<ColumnIndex>,
    pub percent: Option<ColumnIndex>,
    pub days: [Option<ColumnIndex>; 2],
    label: Option<ColumnIndex>,
    /// The price with tax, if the one without tax is imported.
    gross: Option<ColumnIndex>,
}

pub struct Discount {
    reduction: Reduction,
    pub column: Option<ColumnIndex>,
    /// The first and the last day.
    pub days: [Option<String>; 2],
}

/// Both are in millionths.
#[derive(Clone, Copy)]
enum Reduction {
    Amount(i128),
    Percent(i128),
}

impl Discount {
    /// Returns what remains of a price in millionths, which can be less than nothing.
    pub fn reduce(&self, millionths: i128) -> i128 {
        match self.reduction {
            Reduction::Amount(amount) => millionths - amount,
            Reduction::Percent(percent) => millionths * (WHOLE - percent) / WHOLE,
        }
    }
}

impl DiscountColumns {
    /// Takes the columns, after that of the price.
    pub fn take(columns: &mut Columns) -> Self {
        // The hints in brackets differ: `(yyyy-mm-dd)`, `(yyy-mm-dd)`.
        let mut take = |name: &str| {
            let key = (0..columns.len()).map(|at| columns.key(at)).find(|key| key.split(" (").next() == Some(name));
            let key = key?.to_owned();
            columns.take(&[&key])
        };
        Self {
            amount: take("discount amount"),
            percent: take("discount percent"),
            days: [take("discount from"), take("discount to")],
            label: take("on sale"),
            gross: columns.peek(&["price tax included"]),
        }
    }

    /// Returns the discount of a product. `net` is its price in millionths, if that is without tax.
    pub fn read(&self, head: &Cells<'_>, net: Option<i128>, shelf: &mut Shelf, seen: &mut Seen) -> Option<Discount> {
        let amount = number(head, self.amount, separate_currency(head.text(self.amount)).number, i128::MAX, shelf);
        let percent = number(head, self.percent, head.text(self.percent).trim_end_matches(['%', ' ']), WHOLE, shelf);
        let (amount, percent) = (amount.ok()?, percent.ok()?);
        let converted = net.map_or(Some(amount), |net| {
            let gross = parse_decimal(separate_currency(head.text(self.gross)).number, shelf.terms.mark, DECIMALS);
            amount.checked_mul(net)?.checked_div(i128::from(gross.ok().filter(|gross| *gross > 0)?))
        });
        let mut note = |column, message| seen.note(&head.place(column), message, shelf);
        let reduction = match (amount, percent, converted) {
            (0, 0, _) => {
                if head.text(self.label) == "1" {
                    let message = "the product is marked as on sale, but the file has no discount for it: check its \
                                   price, and that of later such rows";
                    note(self.label, message);
                }
                return None;
            }
            (0, _, _) => Reduction::Percent(percent),
            (_, 0, Some(amount)) => Reduction::Amount(amount),
            (_, 0, None) => {
                let message = "the amount includes tax, whose rate is not in the file: all of it is taken from the \
                               price without tax, here and in later rows. Add the column Price tax included";
                note(self.amount, message);
                Reduction::Amount(amount)
            }
            (_, _, Some(amount)) => {
                note(self.percent, "the discount is also an amount, which is used, here and in later rows");
                Reduction::Amount(amount)
            }
            (_, _, None) => {
                let message = "the amount includes tax, whose rate is not in the file: the percentage is used, here \
                               and in later rows";
                note(self.amount, message);
                Reduction::Percent(percent)
            }
        };
        let column = if matches!(reduction, Reduction::Amount(_)) { self.amount } else { self.percent };
        // PrestaShop writes zeros for no date.
        let dates = self.days.map(|day| head.text(day)).map(|day| if day.starts_with("0000-00-00") { "" } else { day });
        Some(Discount { reduction, column, days: shelf.sale_days(&head.place(column), dates)? })
    }
}

/// Returns the millionths in the `digits` of a cell, or 0 for an empty cell.
fn number(
    head: &Cells<'_>,
    column: Option<ColumnIndex>,
    digits: &str,
    most: i128,
    shelf: &mut Shelf,
) -> Result<i128, Skipped> {
    if head.text(column).is_empty() {
        return Ok(0);
    }
    let number = parse_decimal(digits, shelf.terms.mark, DECIMALS).ok().map(i128::from);
    number.filter(|number| (0..=most).contains(number)).ok_or_else(|| {
        let message = "not an amount, or a percentage from 0 to 100: the discount is left out";
        shelf.problems.change(&head.place(column), ProblemCode::InvalidAmount, message);
        Skipped
    })
}
