//! The columns that only Agora's own file of products has: stock by location, policies, and the rows
//! of categories and of SKUs without a product.

use std::collections::HashSet;

use agora_domain::{
    catalogue::{CategoryStatus, SCHEDULE_MAX, ScheduledStatus},
    command::NAME_CHARS_MAX,
    fields::OwnField,
    sku::{QUANTITY_UNITS_MAX, SKU_LOCATIONS_MAX},
    stock::{BUNDLE_COMPONENTS_MAX, SAFETY_DAYS_MAX, WINDOW_DAYS_DEFAULT, WINDOW_DAYS_MIN, service_factor},
};
use serde_json::Number;

use crate::{
    catalogue::{
        ImportedCategory, ImportedPolicy, ImportedProduct, ImportedSafety, ImportedTranslation, ImportedVariant,
    },
    escape::{split_marked, split_pair, unescape_text},
    export::plain_columns,
    field_cells::OwnFieldColumns,
    problem::ProblemCode,
    shelf::{Shelf, filled, list, one_line},
    table::{Cells, ColumnIndex, Columns, key},
};

/// Maximum of a limit in a policy, as in the API.
const LIMIT_UNITS_MAX: u64 = 1_000_000_000;

#[derive(Default)]
pub struct OwnColumns {
    plain_fields: Vec<(&'static str, ColumnIndex)>,
    picture_texts: Option<ColumnIndex>,
    description_format: Option<ColumnIndex>,
    located: Option<ColumnIndex>,
    /// For each customer, for backorders and for presales.
    limits: [Option<ColumnIndex>; 3],
    bundle: Option<ColumnIndex>,
    safety_stock: Option<ColumnIndex>,
    threshold: Option<ColumnIndex>,
    /// Service level, lead time, window and limit of a calculated safety stock.
    calculation: [Option<ColumnIndex>; 4],
    sku_name: Option<ColumnIndex>,
    schedule: Option<ColumnIndex>,
    row_type: Option<ColumnIndex>,
    condition: Option<ColumnIndex>,
    condition_skus: Option<ColumnIndex>,
    product_order: Option<ColumnIndex>,
    own_fields: OwnFieldColumns,
}

/// Returns the items of a cell such as `NORTH=7, HZ=2`, or `None` if one is invalid or there twice.
fn quantities(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Option<Vec<(String, u32)>> {
    let mut seen = HashSet::new();
    let item = |pair: &String| {
        let (name, units) = split_pair(pair)?;
        let units = units.parse::<u32>().ok()?;
        (!name.is_empty() && seen.insert(name.clone())).then_some((name, units))
    };
    list(cells, column).iter().map(item).collect()
}

impl OwnColumns {
    pub fn take(columns: &mut Columns) -> Self {
        Self {
            plain_fields: plain_columns()
                .filter_map(|(name, field)| Some((field, columns.take(&[&key(name)])?)))
                .collect(),
            picture_texts: columns.take(&["picture descriptions"]),
            description_format: columns.take(&["description format"]),
            located: columns.take(&["stock by location"]),
            limits: ["limit per customer", "backorder limit", "presale quota"].map(|name| columns.take(&[name])),
            bundle: columns.take(&["bundle"]),
            safety_stock: columns.take(&["safety stock"]),
            threshold: columns.take(&["alert threshold"]),
            calculation: ["service level", "lead time (days)", "sales window (days)", "safety stock limit"]
                .map(|name| columns.take(&[name])),
            sku_name: columns.take(&["sku name"]),
            schedule: columns.take(&["category schedule"]),
            row_type: columns.take(&["row type"]),
            product_order: columns.take(&["product order"]),
            condition: columns.take(&["category condition"]),
            condition_skus: columns.take(&["condition skus"]),
            own_fields: OwnFieldColumns::take(columns),
        }
    }

    pub fn is_category(&self, cells: &Cells<'_>) -> bool {
        cells.text(self.row_type).eq_ignore_ascii_case("category")
    }

    /// Reads a row that has the definition of an own field in `column`. Returns false for other rows.
    pub fn read_field(&self, cells: &Cells<'_>, column: Option<ColumnIndex>, shelf: &mut Shelf) -> bool {
        if !cells.text(self.row_type).eq_ignore_ascii_case("field") {
            return false;
        }

        let place = cells.place(column);
        let field = serde_json::from_str::<OwnField>(place.value);
        if !field.is_ok_and(|field| shelf.need_field(&field, (place.row, place.line))) {
            shelf.problems.skip(&place, ProblemCode::NotSupported, "not an own field as exported, or one too many");
        }
        true
    }

    /// Reads a row that has a translation. Returns false for other rows.
    pub fn read_translation(
        &self,
        cells: &Cells<'_>,
        [slug, path, texts]: [Option<ColumnIndex>; 3],
        shelf: &mut Shelf,
    ) -> bool {
        if !cells.text(self.row_type).eq_ignore_ascii_case("translation") {
            return false;
        }

        let place = cells.place(texts);
        let slug = shelf.text(cells, slug);
        let path = list(cells, path).concat();
        match serde_json::from_str(place.value) {
            Ok(texts) => shelf.catalogue.translations.push(ImportedTranslation {
                place: (place.row, place.line),
                slug,
                path,
                texts,
            }),
            Err(_) => shelf.problems.skip(&place, ProblemCode::NotSupported, "not a translation as exported"),
        }
        true
    }

    pub fn read_category(
        &self,
        path: String,
        [id, description, picture]: [Option<ColumnIndex>; 3],
        is_hidden: bool,
        cells: &Cells<'_>,
        shelf: &mut Shelf,
    ) {
        let change = |pair: &String| {
            let (at, status) = split_pair(pair)?;
            let statuses = [("ACTIVE", CategoryStatus::Active), ("HIDDEN", CategoryStatus::Hidden)];
            let (_, status) = statuses.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(status))?;
            Some(ScheduledStatus { at: at.parse().ok()?, status })
        };
        let schedule: Option<Vec<ScheduledStatus>> = list(cells, self.schedule).iter().map(change).collect();
        let schedule =
            schedule.filter(|all| all.len() <= SCHEDULE_MAX && all.is_sorted_by(|one, next| one.at < next.at));
        if schedule.is_none() {
            let message = format!(
                "write up to {SCHEDULE_MAX} changes such as 2026-11-10T16:00:00.000Z=HIDDEN, the next one first: the \
                 schedule is left out"
            );
            shelf.problems.change(&cells.place(self.schedule), ProblemCode::InvalidDate, message);
        }
        let field_cells = self.own_fields.read(cells, shelf);
        let named_sku = |pair: &String| split_pair(pair).map(|(code, id)| (code, id.to_owned()));
        let category = ImportedCategory {
            external_id: shelf.text(cells, id),
            place: (cells.record.row, cells.record.line),
            path: one_line(&path),
            description: shelf.text(cells, description),
            picture: filled(cells, picture).map(|address| (address, shelf.text(cells, self.picture_texts))),
            product_order: list(cells, self.product_order),
            condition_skus: list(cells, self.condition_skus).iter().filter_map(named_sku).collect(),
            condition: Some(shelf.text(cells, self.condition)).filter(|text| !text.is_empty()),
            is_hidden,
            schedule: schedule.unwrap_or_default(),
            field_cells,
        };
        shelf.catalogue.categories.push(category);
    }

    /// Reads the first row of a product, which has the addresses of its `pictures`.
    pub fn read_head(
        &self,
        product: &mut ImportedProduct,
        pictures: Vec<String>,
        cells: &Cells<'_>,
        shelf: &mut Shelf,
    ) {
        product.is_bare_sku = cells.text(self.row_type).eq_ignore_ascii_case("sku");
        product.field_cells = self.own_fields.read(cells, shelf);
        let is_markdown = cells.text(self.description_format).eq_ignore_ascii_case("markdown");
        product.markdown = is_markdown.then(|| product.description.clone());
        for (field, column) in &self.plain_fields {
            let text = shelf.text(cells, Some(*column));
            // Defaults are left out, so that a new column does not change the keys of requests.
            if text != product.plain_field(field) {
                product.plain_fields.push((field, text));
            }
        }
        let texts = split_marked(unescape_text(cells.text(self.picture_texts)), ',');
        let texts = pictures.into_iter().zip(texts).filter(|(_, text)| !text.is_empty());
        product.picture_texts = texts.collect();
    }

    pub fn read_variant(&self, variant: &mut ImportedVariant, cells: &Cells<'_>, shelf: &mut Shelf) {
        variant.field_cells = self.own_fields.read(cells, shelf);
        let total = variant.on_hand.unwrap_or(0);
        let located = quantities(cells, self.located)
            .map(|all| all.into_iter().map(|(name, units)| (name, u64::from(units))).collect::<Vec<_>>());
        if let Some(located) = located.filter(|all| all.iter().map(|(_, units)| units).sum::<u64>() <= total) {
            variant.located = located;
        } else {
            variant.on_hand = None;
            let message = "write parts of the stock as NORTH=7, SOUTH=2: the stock is left out";
            shelf.problems.change(&cells.place(self.located), ProblemCode::InvalidNumber, message);
        }
        if !cells.are_empty(&self.limits) || !cells.are_empty(&[self.bundle]) {
            variant.policy = self.policy(&variant.sku_code, cells, shelf).map(Box::new);
            if variant.policy.is_none() {
                let message = format!(
                    "limits are whole numbers, and a bundle has up to {BUNDLE_COMPONENTS_MAX} other SKUs, as in CUP=2, \
                     and no limit for backorders or presales: limits and bundle are left out"
                );
                shelf.problems.change(&cells.place(self.bundle), ProblemCode::InvalidNumber, message);
            }
        }
        if !cells.are_empty(&self.calculation) || !cells.are_empty(&[self.safety_stock, self.threshold]) {
            variant.safety = self.safety(cells, shelf).map(Box::new);
            if variant.safety.is_none() {
                let message = "write the safety stock as default=4, NORTH=2, or give a service level such as 0.95 and \
                               a lead time; all else are whole numbers: safety stock and alert threshold are left out";
                shelf.problems.change(&cells.place(self.safety_stock), ProblemCode::InvalidNumber, message);
            }
        }
        let name = one_line(&shelf.text(cells, self.sku_name));
        if name.chars().count() > NAME_CHARS_MAX {
            let message = format!("it has more than {NAME_CHARS_MAX} characters: it is left out");
            shelf.problems.change(&cells.place(self.sku_name), ProblemCode::TextTooLong, message);
        } else if !name.is_empty() {
            variant.sku_name = Some(name);
        }
    }

    fn safety(&self, cells: &Cells<'_>, shelf: &Shelf) -> Option<ImportedSafety> {
        let [service_level, lead_time, window, limit] = self.calculation;
        let ranges = [
            (self.threshold, 0..=QUANTITY_UNITS_MAX),
            (lead_time, 1..=SAFETY_DAYS_MAX),
            (window, WINDOW_DAYS_MIN..=SAFETY_DAYS_MAX),
            (limit, 0..=QUANTITY_UNITS_MAX),
        ];
        let mut numbers = [None; 4];
        for (number, (column, range)) in numbers.iter_mut().zip(ranges) {
            if let Some(given) = shelf.whole(cells.text(column)).ok()? {
                *number = Some(u32::try_from(given).ok().filter(|given| range.contains(given))?);
            }
        }
        let [threshold, lead_time_days, window_days, quantity_max] = numbers;
        let (levels, low_threshold) = (quantities(cells, self.safety_stock)?, threshold.map(u64::from));
        if cells.are_empty(&self.calculation) {
            let is_valid =
                levels.len() <= SKU_LOCATIONS_MAX && levels.iter().all(|(_, units)| *units <= QUANTITY_UNITS_MAX);
            return is_valid.then(|| ImportedSafety { levels, low_threshold, ..ImportedSafety::default() });
        }
        let service_level = cells.text(service_level).replace(',', ".").parse::<Number>().ok()?;
        let is_valid = levels.is_empty() && lead_time_days.is_some() && service_factor(&service_level).is_some();
        let (service_level, window_days) = (Some(service_level), window_days.or(Some(WINDOW_DAYS_DEFAULT)));
        is_valid.then_some(ImportedSafety {
            levels,
            low_threshold,
            service_level,
            lead_time_days,
            window_days,
            quantity_max,
        })
    }

    fn policy(&self, sku_code: &str, cells: &Cells<'_>, shelf: &Shelf) -> Option<ImportedPolicy> {
        let mut limits = [None; 3];
        for (limit, column) in limits.iter_mut().zip(self.limits) {
            if let Some(units) = shelf.whole(cells.text(column)).ok()? {
                *limit = Some(u64::try_from(units).ok().filter(|units| *units <= LIMIT_UNITS_MAX)?);
            }
        }
        let ([purchase_cap_per_user, backorder_cap, presale_quota], bundle) = (limits, quantities(cells, self.bundle)?);
        let is_valid = bundle.len() <= BUNDLE_COMPONENTS_MAX
            && bundle.iter().all(|(code, units)| code != sku_code && (1..=QUANTITY_UNITS_MAX).contains(units))
            && (bundle.is_empty() || backorder_cap.or(presale_quota).is_none());
        is_valid.then_some(ImportedPolicy { purchase_cap_per_user, backorder_cap, presale_quota, bundle })
    }
}
