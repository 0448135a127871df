//! Reads a file with what the shop knows: the assignment of an earlier table with the same header,
//! and the SKUs that exist.

use agora_actors::{ReadView, Shop};
use agora_api_base::{
    kinds::{Import, ImportTable},
    response::problem::{ApiResult, Problem},
    shared::settings::settings_in,
};
use agora_domain::{
    catalogue::{PriceList, PriceListStatus},
    document::GUARDS_LEVEL,
};
use agora_files::{ColumnField, ImportAnswers, ProblemCode, QuestionId, ReadFile, Severity, TableMode};

use super::{levels::ShopLocations, packed::PackedFile, shared_codes};

/// Number of the latest imports with the same header that are read.
const EARLIER_MAX: usize = 20;
/// Number of rows from which on a table is doubted if nine in ten of them fail.
const DOUBTED_ROWS_MIN: u64 = 5;

/// The parts of a request that show what a program of an earlier release expects.
#[derive(Clone, Copy)]
pub struct TableRequest {
    pub update_prices: Option<bool>,
    pub may_change_stock: bool,
    pub is_preview: bool,
}

/// Completes a file that was read with `answers`. Returns it with what its import stores of a plain table.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn complete(
    shop: &Shop,
    packed: &PackedFile,
    file: ReadFile,
    answers: ImportAnswers,
    request: TableRequest,
) -> ApiResult<(ReadFile, Option<ImportTable>)> {
    let may_have_own_currency = answers.currency.is_none();
    let own_currency = answers.shop_currency;
    let (mut file, table) = complete_table(shop, packed, file, answers, request)?;
    let view = shop.read_local()?;
    follow_earlier_imports(&mut file, &view)?;

    let has_other_signs = file.problems.count(ProblemCode::UnknownCurrency, Severity::Error) > 0;
    if may_have_own_currency && file.terms.currency == own_currency && !has_other_signs && view.is_set_up()? {
        file.accept(QuestionId::Currency);
    }

    Ok((file, table))
}

/// Reads a plain table again, in a mode that the client has not named.
///
/// # Errors
/// 500 when the file cannot be read again.
pub fn read_as(mode: TableMode, packed: &PackedFile, answers: ImportAnswers) -> ApiResult<ReadFile> {
    let answers = ImportAnswers { mode: Some(mode), ..answers };
    let mut file = agora_files::read(&|| Ok(packed.open()), &answers).map_err(Problem::storage)?;
    file.questions.retain(|question| question.id != QuestionId::Mode);
    Ok(file)
}

/// Whether the import waits for the newer questions. Programs from before these cannot answer them.
fn may_wait(view: &ReadView, update_prices: Option<bool>) -> ApiResult<bool> {
    Ok(update_prices.is_none() && view.is_set_up()?)
}

/// Continues what earlier imports have decided: the codes of shared SKUs, and the currencies of markets.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn follow_earlier_imports(file: &mut ReadFile, view: &ReadView) -> ApiResult<()> {
    for question in file.questions.iter_mut().filter(|question| question.id == QuestionId::Markets) {
        let Some(code) = file.catalogue.list_of_market(&question.answer) else { continue };
        let Some(list) = view.document_by_code::<PriceList>(&code)? else { continue };
        question.is_open &= list.read::<PriceList>()?.status != PriceListStatus::Active;
    }
    shared_codes::find(file, view)
}

/// Lets a preview ask what a plain table does, if nearly all of its rows fail.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn doubt_mode(file: &mut ReadFile, view: &ReadView, update_prices: Option<bool>) -> ApiResult<()> {
    let Some(table) = &file.table else { return Ok(()) };
    let mut failed = file.problems.failed_rows.clone();
    let has_titles = table.columns.iter().any(|column| column.field == ColumnField::Title);
    for stock in file.catalogue.stock.iter().filter(|_| has_titles) {
        failed.extend(view.sku_by_code(&stock.sku_code)?.is_none().then_some(stock.row));
    }

    if file.rows >= DOUBTED_ROWS_MIN && 10 * failed.len() as u64 >= 9 * file.rows {
        file.ask_for_mode(may_wait(view, update_prices)?);
    }
    Ok(())
}

fn complete_table(
    shop: &Shop,
    packed: &PackedFile,
    mut file: ReadFile,
    mut answers: ImportAnswers,
    request: TableRequest,
) -> ApiResult<(ReadFile, Option<ImportTable>)> {
    let TableRequest { update_prices, may_change_stock, is_preview } = request;
    let Some(header) = file.table.as_ref().map(|table| table.header) else { return Ok((file, None)) };
    let view = shop.read_local()?;
    let earlier = earlier(&view, header)?;
    // Each import stores the assignment again, so the latest one has it.
    let remembered = earlier.first().filter(|_| answers.map.is_none()).and_then(|table| table.map.as_deref());
    if let Some(map) = remembered {
        answers.map = Some(map.parse().map_err(Problem::storage)?);
        // The same fields can be those of customers, of their orders or of their parcels.
        let mode = earlier.first().and_then(|table| table.mode.parse::<TableMode>().ok());
        answers.mode = answers.mode.or(mode.filter(|mode| !mode.is_about_goods()));
        drop(file);
        file = agora_files::read(&|| Ok(packed.open()), &answers).map_err(Problem::storage)?;
    }

    // Repeating an import changes nothing, whatever was sold since.
    let hash = packed.hash.to_hex().to_string();
    let is_repeated = earlier.iter().any(|table| table.file == hash && table.mode == TableMode::Products.name());
    let mut added_price = None;
    if answers.mode.is_none() && !is_repeated && may_change_stock && is_former_list_of_changes(&view, &file)? {
        // With `update_prices`, a program of release 0.9 expects the prices to change.
        added_price = file.table.as_ref().and_then(|table| table.former_price).filter(|_| update_prices == Some(true));
        let mut map = answers.map.clone();
        if let Some(position) = added_price {
            map.get_or_insert_default().0.push((position.to_string(), ColumnField::Price));
        }

        drop(file);
        file = read_as(TableMode::Changes, packed, ImportAnswers { map, ..answers.clone() })?;
    }

    let may_be_customers = file.has_open_mode() && file.table.as_ref().is_some_and(|table| table.was_customers);
    if may_be_customers && !is_preview && settings_in(&view, shop)?.set_up_level < Some(GUARDS_LEVEL) {
        drop(file);
        file = read_as(TableMode::Customers, packed, answers.clone())?;
    }

    let Some(table) = &mut file.table else { return Ok((file, None)) };
    table.is_remembered = remembered.is_some();
    let stored = ImportTable {
        // A later import without `update_prices` must not change prices.
        header: if added_price.is_some() { String::new() } else { format!("{header:x}") },
        file: hash,
        map: (answers.map.is_some() || added_price.is_some()).then(|| table.settled_map().to_string()),
        mode: table.mode.name().to_owned(),
    };
    let has_both_modes = table.mode == TableMode::Products && table.allows(TableMode::Changes);
    if answers.map.is_none() {
        let locations = ShopLocations::of(shop)?;
        file.ask_for_locations(|name| locations.adds_up(name));
        file.ask_for_location_column(|name| locations.is_one_of_several(name));
    }
    let may_wait = may_wait(&view, update_prices)?;
    if !may_wait {
        file.accept_usual_columns();
    }
    let update_prices = update_prices.unwrap_or(false);
    if answers.mode.is_none() && has_both_modes && !is_repeated && has_unused_values(&view, &file, update_prices)? {
        file.ask_for_mode(may_wait);
    }
    Ok((file, Some(stored)))
}

/// Returns whether an earlier release reads a table of products as a list of changes, and the shop has all its
/// SKUs. A program then sends it for its stock.
fn is_former_list_of_changes(view: &ReadView, file: &ReadFile) -> ApiResult<bool> {
    if !file.table.as_ref().is_some_and(|table| table.was_list_of_changes) {
        return Ok(false);
    }

    for variant in file.catalogue.variants() {
        if view.sku_by_code(&variant.sku_code)?.is_none() {
            return Ok(false);
        }
    }
    Ok(!file.catalogue.products.is_empty())
}

/// Returns the latest tables with a header, newest first.
fn earlier(view: &ReadView, header: u128) -> ApiResult<Vec<ImportTable>> {
    let mut tables = Vec::new();
    for id in view.document_ids::<Import>(Import::with_header(header), None, true).take(EARLIER_MAX) {
        let Some(document) = view.document(id?)? else { continue };
        let import: Import = document.read()?;
        tables.extend(import.table);
    }
    Ok(tables)
}

/// Returns whether the file has a new stock or price of an existing SKU that an import of products
/// would not write.
fn has_unused_values(view: &ReadView, file: &ReadFile, update_prices: bool) -> ApiResult<bool> {
    for variant in file.catalogue.variants() {
        let Some(sku) = view.sku_by_code(&variant.sku_code)? else { continue };
        let has_price = !update_prices && variant.price.0 != sku.terms.price;
        if has_price || variant.on_hand.is_some_and(|units| units != sku.on_hand_units) {
            return Ok(true);
        }
    }
    Ok(false)
}
