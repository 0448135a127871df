//! The activity download of PayPal's dashboard. It may cover many days, and has no totals. Its names, dates
//! and amounts depend on the account's country, so only the event code decides what a row is.

use agora_domain::{Money, payments::Statement};

use super::{
    error::StatementError,
    paypal::{NEEDED, PaypalTransaction, add},
    rows::{self, ExpectedStatement, StatementHeader},
};
use crate::{
    amount::{DecimalMark, Evidence},
    table::{Cells, ColumnIndex},
};

const ID: &[&str] = &["transaction id", "transaktionscode"];
/// Hours ahead of UTC. Other abbreviations, such as CST, can have several meanings.
const ZONES: [(&str, i64); 9] =
    [("UTC", 0), ("GMT", 0), ("BST", 1), ("CET", 1), ("CEST", 2), ("EST", -5), ("EDT", -4), ("PST", -8), ("PDT", -7)];

struct ActivityFile<'a> {
    text: &'a str,
    header: StatementHeader,
    code: Option<ColumnIndex>,
    /// Date, time of day and zone.
    time: [Option<ColumnIndex>; 3],
    status: Option<ColumnIndex>,
    currency: Option<ColumnIndex>,
    /// Gross and net.
    amounts: [Option<ColumnIndex>; 2],
    /// Transaction, related transaction, invoice number and custom number.
    ids: [Option<ColumnIndex>; 4],
    impact: Option<ColumnIndex>,
}

/// Returns the rows of the expected day, or `None` for another kind of file.
pub fn read(text: &str, expected: &ExpectedStatement<'_>) -> Result<Option<Statement>, StatementError> {
    let Some(header) = StatementHeader::find(text, ID) else { return Ok(None) };
    let file = ActivityFile::new(text, header)?;
    let mark = file.decimal_mark()?;

    // 03/04 is in March or in April. The wrong order scatters the rows over the year.
    let is_month_first = file.distance_ms(expected, true)? < file.distance_ms(expected, false)?;
    file.read_day(expected, mark, is_month_first).map(Some)
}

impl<'a> ActivityFile<'a> {
    fn new(text: &'a str, mut header: StatementHeader) -> Result<Self, StatementError> {
        let code = header.columns.take(&["transaction event code", "transaktionsereigniscode"]);
        if code.is_none() {
            return Err(StatementError::WrongFile { found: "without event codes", needed: NEEDED });
        }

        Ok(Self {
            time: [
                header.require(&["date", "datum"])?,
                header.require(&["time", "uhrzeit"])?,
                header.require(&["timezone", "time zone", "zeitzone"])?,
            ],
            status: header.require(&["status"])?,
            currency: header.require(&["currency", "währung"])?,
            amounts: [header.require(&["gross", "brutto"])?, header.require(&["net", "netto"])?],
            ids: [
                header.require(ID)?,
                header.require(&["reference txn id", "zugehöriger transaktionscode"])?,
                header.columns.take(&["invoice number", "rechnungsnummer"]),
                header.columns.take(&["custom number", "zollnummer"]),
            ],
            impact: header.columns.take(&["balance impact", "auswirkung auf guthaben"]),
            text,
            header,
            code,
        })
    }

    fn decimal_mark(&self) -> Result<DecimalMark, StatementError> {
        let mut evidence = Evidence::default();
        for record in rows::quoted_records(self.text, &self.header) {
            let record = record?;
            let cells = self.header.cells(&record, &[self.code, self.impact])?;
            self.amounts.iter().for_each(|column| evidence.add(cells.text(*column)));
        }
        Ok(evidence.mark())
    }

    /// Returns how far the rows are from the expected day in sum, or the maximum if a date is impossible.
    fn distance_ms(&self, expected: &ExpectedStatement<'_>, is_month_first: bool) -> Result<i64, StatementError> {
        let noon_ms = rows::parse_time(&format!("{} 12:00", expected.date)).unwrap_or_default();
        let mut sum_ms = 0_i64;
        for record in rows::quoted_records(self.text, &self.header) {
            let record = record?;
            let local_ms = self.local_ms(&self.header.cells(&record, &self.time)?, is_month_first);
            sum_ms = sum_ms.saturating_add(local_ms.map_or(i64::MAX, |local_ms| (local_ms - noon_ms).abs()));
        }
        Ok(sum_ms)
    }

    fn read_day(
        &self,
        expected: &ExpectedStatement<'_>,
        mark: DecimalMark,
        is_month_first: bool,
    ) -> Result<Statement, StatementError> {
        let mut statement = None;
        let mut other_day = None;
        for record in rows::quoted_records(self.text, &self.header) {
            let record = record?;
            let cells = self.header.cells(&record, &self.ids)?;
            let at_ms = utc_ms(self.local_ms(&cells, is_month_first)?, cells.text(self.time[2]), expected)?;
            match expected.check_day(&rows::day_of(at_ms)) {
                Ok(()) => self.read_row(&cells, mark, at_ms, statement.get_or_insert_default())?,
                Err(error) => other_day = Some(error),
            }
        }

        match (statement, other_day) {
            (None, Some(error)) => Err(error),
            (statement, _) => Ok(statement.unwrap_or_default()),
        }
    }

    fn local_ms(&self, cells: &Cells<'_>, is_month_first: bool) -> Result<i64, StatementError> {
        let [date, clock, _] = self.time.map(|column| cells.text(column));
        let local = match Vec::from_iter(date.splitn(3, ['/', '-'])).as_slice() {
            [month, day, year] if year.len() == 4 && is_month_first => format!("{year}-{month}-{day} {clock}"),
            [day, month, year] if year.len() == 4 => format!("{year}-{month}-{day} {clock}"),
            _ => format!("{date} {clock}"),
        };
        rows::parse_time(&local).ok_or_else(|| rows::bad_cell(cells, self.time[0], "a date"))
    }

    fn read_row(
        &self,
        cells: &Cells<'_>,
        mark: DecimalMark,
        at_ms: i64,
        statement: &mut Statement,
    ) -> Result<(), StatementError> {
        // The items of a cart repeat their payment.
        let moves_nothing = cells.text(self.impact) == "Memo" || cells.text(self.amounts[1]).is_empty();
        if moves_nothing {
            return Ok(());
        }

        let currency = rows::currency(cells, self.currency)?;
        let [gross, net] = self.amounts.map(|column| rows::money(cells, column, mark, currency));
        let gross = gross?;
        let [id, related, invoice, custom] = self.ids.map(|column| rows::reference(cells, column));
        let transaction = PaypalTransaction {
            code: cells.text(self.code).to_owned(),
            id: id?,
            related_id: related?,
            // Other systems write any text into these two.
            invoice: invoice.unwrap_or_default(),
            custom: custom.unwrap_or_default(),
            is_denied: matches!(cells.text(self.status), "Denied" | "Abgelehnt"),
            is_pending: matches!(cells.text(self.status), "Pending" | "Ausstehend"),
            gross,
            fee: Money::new(net?.minor - gross.minor, currency),
            at_ms,
            line: Some(cells.record.line),
        };
        add(statement, transaction)
    }
}

fn utc_ms(local_ms: i64, zone: &str, expected: &ExpectedStatement<'_>) -> Result<i64, StatementError> {
    match ZONES.iter().find(|(name, _)| *name == zone) {
        Some((_, hours)) => Ok(local_ms - hours * 3_600_000),
        None => expected.to_utc.map(|to_utc| to_utc(local_ms)).ok_or(StatementError::TimeZoneRequired),
    }
}
