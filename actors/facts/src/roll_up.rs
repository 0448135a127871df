//! Decides which roll-ups are worth a file, and sums them.

use std::{
    collections::{BTreeMap, HashMap},
    ops::ControlFlow,
};

use bytes::Bytes;

use crate::{
    calendar::{DAY_MS, FactCalendar, QUARTER_MS, RollUpSpan},
    columns::{AGENT, FactEncoder, INDEX, PROVIDER, REGION, SINCE, SKU, SUMS, TIME, id_bits, time_cell},
    error::FactError,
    file::{FactLabel, LAYERS, RollUpKey, SERIES},
    row::{FactDetail, FactScan, FactSeries, FactSums},
    scan::FactContents,
};

/// A quarter needs this many times the rows of a day, because there are so many quarters.
const QUARTER_FACTOR: u64 = 5;
/// Number of rows between two calls of `pause`.
const ROWS_PER_PAUSE: u64 = 100_000;

/// Returns the spans that end by `now_ms` and have at least `rows_min` rows in segments that are newer than
/// `done`, the finest first. The rows of a segment are assumed to be spread evenly over its time.
pub fn due_roll_ups(
    contents: &FactContents,
    calendar: &FactCalendar,
    now_ms: i64,
    rows_min: u64,
    done: &dyn Fn(&RollUpKey) -> u64,
) -> Vec<(RollUpKey, i64)> {
    let mut spans = BTreeMap::<RollUpKey, (i64, u64)>::new();
    for (layer, (_, shape)) in LAYERS.into_iter().enumerate() {
        let Some((span, detail)) = shape else { continue };
        let (span_ms, factor) = match span {
            RollUpSpan::Quarter => (QUARTER_MS, QUARTER_FACTOR),
            RollUpSpan::DayByQuarter | RollUpSpan::Day => (DAY_MS, 1),
            RollUpSpan::Month => (31 * DAY_MS, 1),
        };
        for label in contents.segments.iter().map(|file| &file.label) {
            let width_ms = label.to_ms.abs_diff(label.from_ms).max(1);
            let share = |ms: i64| label.rows.saturating_mul(ms.unsigned_abs().min(width_ms)) / width_ms / factor;
            // Skipping what hardly counts also limits the number of spans of a segment.
            if share(span_ms) <= rows_min / 100
                || (matches!(detail, FactDetail::Skus | FactDetail::SkusAndKeys)
                    && SERIES[label.series].0 == FactSeries::Steps)
            {
                continue;
            }
            let mut at_ms = label.from_ms;
            while at_ms < label.to_ms
                && let Some((from_ms, to_ms)) = calendar.around(span, at_ms)
                && at_ms < to_ms
                && to_ms <= now_ms
            {
                let key = (layer, label.series, from_ms);
                if label.highest > done(&key) {
                    let rows = &mut spans.entry(key).or_insert((to_ms, 0)).1;
                    *rows = rows.saturating_add(share(to_ms.min(label.to_ms) - at_ms));
                }
                at_ms = to_ms;
            }
        }
    }
    spans.into_iter().filter(|(_, (_, rows))| *rows >= rows_min).map(|(key, (to_ms, _))| (key, to_ms)).collect()
}

/// Sums the rows of `label` from finer or older roll-ups and from segments, and completes the label.
/// Returns `None` if there are more than `groups_max` sums, or if `pause` breaks.
pub fn sum_up(
    contents: &FactContents,
    calendar: &FactCalendar,
    label: &mut FactLabel,
    groups_max: usize,
    pause: &mut dyn FnMut() -> ControlFlow<()>,
) -> Result<Option<Bytes>, FactError> {
    let Some((span, detail)) = LAYERS[label.layer].1 else { return Ok(None) };
    let mut edges = vec![label.from_ms];
    if span == RollUpSpan::DayByQuarter {
        let second_ms = (label.from_ms.div_euclid(QUARTER_MS) + 1) * QUARTER_MS;
        edges.extend((second_ms..label.to_ms).step_by(QUARTER_MS as usize));
    }
    edges.push(label.to_ms);

    let (mut encoder, mut groups) = (FactEncoder::default(), HashMap::<[i64; INDEX], FactSums>::new());
    let (mut highest, mut rows, mut is_complete) = (0, 0_u64, true);
    let scan = FactScan { series: SERIES[label.series].0, edges: &edges, as_of: label.through, detail };
    // Rows from files have no keys beyond the detail.
    contents.scan(&scan, None, u64::MAX, &mut |period, row| {
        let (cells, mut key) = (encoder.cells(row), [0; INDEX]);
        key.copy_from_slice(&cells[..INDEX]);
        key[TIME] = edges[period];
        key[SINCE] = time_cell(row.since_ms.map(|ms| calendar.around(RollUpSpan::Day, ms).map_or(ms, |day| day.0)));
        if detail == FactDetail::Skus && row.order_keys.provider.as_deref() != Some("mock") {
            key[PROVIDER] = 0;
        }
        groups.entry(key).or_default().add(&row.sums);
        (highest, rows) = (row.index.max(highest), rows + 1);
        is_complete = groups.len() <= groups_max && (!rows.is_multiple_of(ROWS_PER_PAUSE) || pause().is_continue());
        if is_complete { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    if !is_complete {
        return Ok(None);
    }
    (label.highest, label.rows) = (highest, groups.len() as u64);
    // A scan with a sieve then skips whole pages, and finds each SKU close to the last one.
    let mut groups: Vec<_> = groups.iter().collect();
    groups.sort_by_cached_key(|(key, _)| (key[AGENT], id_bits(key[SKU], key[SKU + 1]), key[REGION]));
    let column = |at: usize| -> Vec<i64> {
        match at {
            0..INDEX => groups.iter().map(|(key, _)| key[at]).collect(),
            INDEX => vec![highest as i64; groups.len()],
            SUMS.. => groups.iter().map(|group| *group.1).map(|mut sums| *sums.fields_mut()[at - SUMS]).collect(),
            _ => vec![0; groups.len()],
        }
    };
    encoder.finish(&column, true).map(Some).map_err(|error| FactError::Unreadable(error.to_string()))
}
