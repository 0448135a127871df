//! The figures of a report: how each follows from the sums, and which orders it counts.

use std::collections::BTreeMap;

use agora_api_base::response::money::MoneyView;
use agora_domain::{Currency, Money};
use agora_facts::{FactKind, FactSeries, FactSums};
use schemars::{Schema, SchemaGenerator};
use serde_json::{Value, json};

use super::sums::{PeriodSums, StepReader, StepSums};
use crate::reading::{DrillCell, GroupKey, RatioView, ReportColumn, ReportDimension, StepSelection, declare_field};

/// In the measures of sales, `Some(true)` selects those of returning buyers, and `Some(false)` first sales.
#[derive(Clone, Copy)]
pub enum StepMeasure {
    /// The steps in the period.
    Dated(FactKind),
    /// The steps of the period's cohort, at any time.
    Followed(FactKind),
    /// The part of `Followed` whose carts began less than 24 hours ago.
    Young(FactKind),
    /// A percentile of the minutes, by nearest rank.
    Percentile(FactKind, i64),
    Gmv,
    Orders(Option<bool>),
    NetSales(Option<bool>),
    Discounts,
    NewCustomers,
    Buyers,
    Visitors,
    PageViews,
    Plus(&'static StepMeasure, &'static StepMeasure),
    Minus(&'static StepMeasure, &'static StepMeasure),
    Ratio(&'static StepMeasure, &'static StepMeasure),
}

pub struct StepFigure {
    pub column: ReportColumn,
    pub measure: StepMeasure,
    about: &'static str,
}

impl StepFigure {
    /// `names` are those of the field, and of the column in English.
    pub const fn new(names: [&'static str; 2], measure: StepMeasure, about: &'static str) -> Self {
        Self { column: ReportColumn::number(names[0], names[1]), measure, about }
    }

    pub fn is_amount(&self) -> bool {
        matches!(self.measure, StepMeasure::Gmv | StepMeasure::NetSales(_) | StepMeasure::Discounts)
    }
}

/// Returns the schema of an object with a further field for each figure.
pub fn with_figures(mut schema: Schema, figures: &[StepFigure], generator: &mut SchemaGenerator) -> Schema {
    for figure in figures {
        let field = match figure.measure {
            StepMeasure::Ratio(..) => generator.subschema_for::<RatioView>(),
            StepMeasure::Percentile(..) => generator.subschema_for::<Option<u32>>(),
            _ if figure.is_amount() => generator.subschema_for::<Vec<MoneyView>>(),
            _ => generator.subschema_for::<i64>(),
        };
        declare_field(&mut schema, figure.column.name, field, figure.about);
    }
    schema
}

pub enum StepValue {
    /// `None` for the percentile of nothing.
    Number(Option<i64>),
    Ratio(RatioView),
    Amounts(BTreeMap<Currency, i64>),
}

impl StepValue {
    pub fn to_json(&self) -> Value {
        let money = |(currency, minor): (&Currency, &i64)| json!(MoneyView::from(Money::new(*minor, *currency)));
        match self {
            Self::Number(number) => json!(number),
            Self::Ratio(ratio) => json!(ratio),
            Self::Amounts(amounts) => amounts.iter().map(money).collect(),
        }
    }
}

/// The sums of a period, or of one of its groups.
pub struct StepCell<'a> {
    pub reader: &'a StepReader<'a>,
    pub period: &'a PeriodSums,
    pub sums: &'a StepSums,
    pub group: Option<&'a GroupKey>,
}

/// Returns the value of which `percent` of all are not larger. `counts` are in ascending order.
fn nearest_rank(counts: impl Iterator<Item = (u32, i64)> + Clone, percent: i64) -> Option<i64> {
    let (all, mut seen) = (counts.clone().map(|(_, count)| count).sum::<i64>(), 0);
    for (value, count) in counts {
        seen += count;
        if seen > 0 && seen * 100 >= all * percent {
            return Some(value.into());
        }
    }
    None
}

impl StepCell<'_> {
    /// Whether the caller's scope can tell its own rows of a kind from those of others.
    fn can_count(&self, kind: FactKind) -> bool {
        let scope = &self.reader.reading.scope;
        let has_order = kind <= FactKind::AttemptClosed;
        scope.is_empty() || (has_order && !scope.dimensions().any(ReportDimension::divides_orders))
    }

    /// Returns the sums of a kind of steps, or those of all sales and returns.
    fn dated(&self, kind: FactKind, returning: Option<bool>) -> impl Iterator<Item = (Option<Currency>, &FactSums)> {
        let is_wanted = move |own: FactKind| own == kind || [own, kind].map(FactKind::series) == [FactSeries::Sales; 2];
        let all = self.sums.dated.iter();
        let own = all.filter(move |(key, _)| is_wanted(key.0) && (returning.is_none() || returning == key.1));
        own.map(|(key, sums)| (key.2, sums))
    }

    /// Returns `None` for a number that this cell cannot have.
    pub fn count(&self, measure: StepMeasure) -> Option<i64> {
        let sum = |kind: FactKind, returning: Option<bool>, field: fn(&FactSums) -> i64| -> Option<i64> {
            self.can_count(kind).then(|| self.dated(kind, returning).map(|(_, sums)| field(sums)).sum())
        };
        match measure {
            StepMeasure::Dated(kind) => sum(kind, None, |sums| sums.count),
            StepMeasure::Followed(kind) => (self.can_count(kind) && self.period.has_whole_days)
                .then(|| self.sums.followed.get(&kind).copied().unwrap_or(0)),
            StepMeasure::Young(kind) => {
                let young = self.period.young.as_ref().filter(|_| self.period.has_whole_days)?;
                Some(young.get(&kind).copied().unwrap_or(0))
            }
            StepMeasure::Orders(returning) => sum(FactKind::Sale, returning, |sums| sums.count),
            StepMeasure::NewCustomers => sum(FactKind::Sale, None, |sums| sums.new_customers),
            StepMeasure::Buyers => self.period.buyers,
            StepMeasure::Visitors => self.period.visitors,
            StepMeasure::PageViews => self.period.page_views,
            StepMeasure::Plus(a, b) => Some(self.count(*a)? + self.count(*b)?),
            StepMeasure::Minus(a, b) => Some(self.count(*a)? - self.count(*b)?),
            _ => None,
        }
    }

    /// Returns `None` for a figure that this cell cannot have.
    pub fn value(&self, measure: StepMeasure) -> Option<StepValue> {
        let amounts = |kind: FactKind, returning: Option<bool>, field: fn(&FactSums) -> i64| {
            let mut amounts = BTreeMap::<Currency, i64>::new();
            for (currency, sums) in self.dated(kind, returning) {
                let amount = amounts.entry(currency.unwrap_or(self.reader.reading.shop_currency)).or_default();
                *amount = amount.saturating_add(field(sums));
            }
            StepValue::Amounts(amounts)
        };
        match measure {
            StepMeasure::Gmv => {
                self.can_count(FactKind::Placed).then(|| amounts(FactKind::Placed, None, |sums| sums.amount))
            }
            StepMeasure::NetSales(returning) => Some(amounts(FactKind::Sale, returning, FactSums::net_sales)),
            StepMeasure::Discounts => Some(amounts(FactKind::Sale, None, |sums| sums.coupon_discounts)),
            StepMeasure::Percentile(kind, percent) => self.can_count(kind).then(|| {
                let counts = self.sums.durations.range((kind, 0)..=(kind, u32::MAX));
                StepValue::Number(nearest_rank(counts.map(|(key, count)| (key.1, *count)), percent))
            }),
            StepMeasure::Ratio(a, b) => Some(StepValue::Ratio(RatioView::new(self.count(*a)?, self.count(*b)?))),
            _ => self.count(measure).map(|count| StepValue::Number(Some(count))),
        }
    }

    /// Returns the drill token of a figure, if it has orders.
    pub fn drill(&self, measure: StepMeasure) -> Option<String> {
        let has_rows = match self.value(measure)? {
            StepValue::Number(number) => number > Some(0),
            StepValue::Amounts(amounts) => !amounts.is_empty(),
            StepValue::Ratio(_) => false,
        };
        let (reader, from_ms, mut to_ms) = (self.reader, self.period.from_ms, self.period.to_ms);
        let mut selection = reader.selection.clone();
        selection.exactly.extend(reader.sources.groups.zip(self.group.cloned()));
        let has_order = |kind: FactKind| kind <= FactKind::AttemptClosed || kind == FactKind::CouponRedeemed;
        let steps = match measure {
            _ if !has_rows => return None,
            StepMeasure::Dated(kind) if has_order(kind) => Some(StepSelection::new(&[kind], None)),
            StepMeasure::Followed(kind) if has_order(kind) => {
                let cohort_ms = (from_ms, to_ms);
                to_ms = reader.followed_until(to_ms);
                Some(StepSelection::new(&[kind], Some(cohort_ms)))
            }
            StepMeasure::Orders(returning) | StepMeasure::NetSales(returning) => {
                let key = returning.map(|is_returning| GroupKey::Number(is_returning.into()));
                selection.exactly.extend(key.map(|key| (ReportDimension::CustomerType, key)));
                selection = (reader.sources.sales?)(selection);
                None
            }
            StepMeasure::NewCustomers => {
                selection = selection.with(ReportDimension::CustomerType, GroupKey::Number(0));
                None
            }
            StepMeasure::Buyers => {
                selection = (reader.sources.buyers?)(selection);
                None
            }
            _ => return None,
        };
        Some(reader.reading.seal(&DrillCell { from_ms, to_ms, as_of: reader.reading.as_of, selection, steps }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_the_value_of_the_nearest_rank() {
        let of = |counts: &[(u32, i64)]| [50, 90, 95].map(|percent| nearest_rank(counts.iter().copied(), percent));
        assert_eq!(of(&[]), [None; 3]);
        assert_eq!(of(&[(5, 0)]), [None; 3], "a past order that was removed");
        assert_eq!(of(&[(5, 0), (7, 1)]), [Some(7); 3]);
        assert_eq!(of(&[(1, 10), (2, 8), (30, 1), (900, 1)]), [Some(1), Some(2), Some(30)]);
    }
}
