//! Price lists: sale prices, and prices for certain markets, customers, quantities or currencies.
//!
//! A step compares one list of the file with the shop, and writes what is missing there. So it can be
//! repeated, also by another node, and importing the same file again changes nothing.

use std::{collections::HashMap, sync::Arc};

use agora_actors::{ReadView, Shop};
use agora_api_base::{
    documents::own_writes::write_once,
    request::body::parse,
    response::problem::{ApiResult, Problem},
    shared::settings::settings_in,
    state::ApiState,
};
use agora_api_catalogue::{price_lists::PriceListBody, prices::ACTIVE_LISTS_MAX};
use agora_domain::{
    Answer, Command, Document, SkuId, Uid,
    catalogue::{LIST_PRICES_MAX, PriceList, PriceListStatus},
    document::{DocumentBody, DocumentRequest},
    time::Timestamp,
};
use agora_files::{
    CellPlace, ExportedPriceList, ImportedPriceList, PriceListChange, ProblemCode, ProductRequest, ReadFile, RowIssue,
};

use super::{
    levels::unknown,
    writer::{ATTEMPTS_MAX, Done, ImportWriter, StoppedImport, is_conflict, issue_of},
};

/// Which SKUs get prices in lists.
#[derive(Clone, Copy)]
pub struct PriceRules {
    /// Whether SKUs that are older than the import get them, too.
    pub changes_prices: bool,
    /// Whether a SKU that the shop does not have is a problem. In a file with products, it is a
    /// consequence of another one: its product could not be imported.
    pub needs_skus: bool,
}

/// What has to be done for a list of the file.
#[derive(Default)]
struct PriceListPlan {
    /// Creations and changes of the shop's price lists.
    writes: Vec<(Command, Done)>,
    /// Problems of single prices, which are left out.
    issues: Vec<RowIssue>,
}

/// Writes the prices of a list that the shop does not have yet. Returns what became of the list, and
/// the problems of single prices.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write(
    writer: &ImportWriter,
    list: &Arc<ImportedPriceList>,
    rules: PriceRules,
) -> Result<(Result<Done, RowIssue>, Vec<RowIssue>), StoppedImport> {
    let (mut result, mut attempt) = (Done::Unchanged, 0);
    loop {
        let (api, import, wanted) = (writer.api.clone(), writer.import, Arc::clone(list));
        let plan = writer.api.shop.run_blocking(move || plan(&api, import, &wanted, rules)).await;
        let PriceListPlan { writes, mut issues } = match plan.map_err(Problem::storage)?? {
            Ok(plan) => plan,
            Err(issue) => return Ok((Err(issue), Vec::new())),
        };
        let mut is_outdated = false;
        for (command, done) in writes {
            let request = write_once(&writer.api, command);
            match writer.submit(request.key, request.command).await? {
                Ok(written) => match &written.answer {
                    Answer::Refused(rejection) if is_conflict(rejection) && attempt < ATTEMPTS_MAX => {
                        is_outdated = true;
                        break;
                    }
                    Answer::Refused(rejection) => return Ok((Err(issue_of(rejection)), issues)),
                    _ if result == Done::Created => {}
                    _ => result = done,
                },
                Err(error) => return Ok((Err(RowIssue::of("INTERNAL", error.to_string())), issues)),
            }
        }
        if !is_outdated {
            // The list as a whole has failed if the shop has none of its SKUs.
            let errors = issues.iter().filter(|issue| issue.is_error()).count();
            let is_failed = result == Done::Unchanged && errors >= list.prices.len().max(1);
            let result = if is_failed { Err(issues.remove(0)) } else { Ok(result) };
            return Ok((result, issues));
        }
        attempt += 1;
    }
}

/// Returns what the shop gets of an exported list: all of one that comes from another shop and is new here, and
/// otherwise the prices of SKUs that an undo has removed. So an old file does not bring back old prices, or a list
/// under its former code.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn missing_part(view: &ReadView, list: &ExportedPriceList) -> ApiResult<Option<ExportedPriceList>> {
    let sku = |id: Option<SkuId>| id.map_or(Ok(None), |id| view.sku(id));
    if sku(list.sample)?.is_none() && !is_stored(view, list)? {
        return Ok(Some(list.clone()));
    }

    let mut prices = Vec::new();
    for price in &list.prices {
        let is_undone = sku(price.exported_sku)?.is_some_and(|sku| sku.terms.is_discarded());
        prices.extend(is_undone.then(|| price.clone()));
    }
    Ok((!prices.is_empty()).then(|| ExportedPriceList { prices, body: list.body.clone(), ..*list }))
}

fn is_stored(view: &ReadView, list: &ExportedPriceList) -> ApiResult<bool> {
    Ok(view.document_by_code::<PriceList>(list.body["code"].as_str().unwrap_or_default())?.is_some())
}

/// Names the lists in the shop's own export that it no longer has, and does not get back as a whole.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn report_left_out(file: &mut ReadFile, view: &ReadView) -> ApiResult<()> {
    for (code, list) in &file.catalogue.exported_lists {
        let is_whole = missing_part(view, list)?.is_some_and(|part| part.prices.len() == list.prices.len());
        if !is_whole && !is_stored(view, list)? {
            let (row, line) = list.place;
            let place = CellPlace { row, line, column: "Price list", value: code };
            let message = "this shop has written the file, and has since renamed or removed the price list: its \
                           unedited prices are left out. To create it again, remove the column SKU id";
            file.problems.leave_out(&place, ProblemCode::ListLeftOut, message);
        }
    }
    Ok(())
}

/// Adds to a preview the lists whose terms the import would reject.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn rehearse(file: &mut ReadFile, shop: &Shop) -> ApiResult<()> {
    let settings = settings_in(&shop.read_local()?, shop)?;
    file.catalogue.check_price_lists(&mut file.problems, |code, body| {
        let content = parse::<PriceListBody>(body.to_string().as_bytes()).and_then(|body| body.into_new(&settings));
        content.err().map(|problem| impossible(code, &problem))
    });
    Ok(())
}

fn impossible(code: &str, problem: &Problem) -> String {
    let message = problem.errors.first().map_or_else(|| problem.detail.to_string(), |error| error.message.to_string());
    format!("the price list {code} is not possible: {message}")
}

/// Compares a list with the shop as it is now.
fn plan(
    api: &ApiState,
    import: Uid,
    list: &ImportedPriceList,
    rules: PriceRules,
) -> ApiResult<Result<PriceListPlan, RowIssue>> {
    let view = api.shop.read_local()?;
    let list = &list.for_shop(list.exported.as_ref().map_or(Ok(None), |exported| missing_part(&view, exported))?);
    let (mut skus, mut plan) = (HashMap::<&str, SkuId>::new(), PriceListPlan::default());
    for price in &list.prices {
        match view.sku_by_code(&price.sku_code)? {
            Some(sku) if rules.changes_prices || sku.id.0 > import => {
                skus.insert(&price.sku_code, sku.id);
            }
            None if rules.needs_skus => {
                plan.issues
                    .push(unknown(&view, &price.sku_code)?.at(price.row, price.line).for_value("SKU", &price.sku_code));
            }
            Some(_) | None => {}
        }
    }
    if skus.is_empty() && !(list.prices.is_empty() && list.exported.is_some()) {
        return Ok(Ok(plan));
    }
    // Ids and versions of the shop's price lists, by code.
    let mut known: HashMap<String, (Uid, u64)> = HashMap::new();
    let (mut other_currency, mut failure) = (None, None);
    let stored = |code: &str| {
        let (document, stored) = stored_list(&view, code).unwrap_or_else(|problem| {
            failure = Some(problem);
            None
        })?;
        known.insert(code.to_owned(), (document.id, document.version));
        if stored.currency != list.currency {
            other_currency = Some((code.to_owned(), stored.currency));
        }
        Some(stored.prices)
    };
    let changes = list.changes(stored, |code| skus.get(code).copied());
    if let Some(problem) = failure {
        return Err(problem);
    }
    if let Some((code, currency)) = other_currency {
        let own = list.currency;
        let message = format!("the price list {code} has prices in {currency}, not in {own}: use another price list");
        return Ok(Err(RowIssue::of("CURRENCY_MISMATCH", message)));
    }
    for change in changes {
        if change.prices.len() > LIST_PRICES_MAX {
            let (code, count) = (&change.code, change.prices.len());
            let message = format!(
                "the price list {code} would have {count} prices, but at most {LIST_PRICES_MAX} are possible: use several \
                 price lists"
            );
            return Ok(Err(RowIssue::of("LIMIT_EXCEEDED", message)));
        }
        let write = match (&change.create, known.get(&change.code)) {
            (_, Some((id, version))) => {
                let request = DocumentRequest::patch::<PriceList>(*id, &change.body()).if_version(*version);
                Ok(Some((request.into(), Done::Changed)))
            }
            (Some(new), None) => {
                let created = plan.writes.iter().filter(|(_, done)| *done == Done::Created).count();
                new_list(api, &view, &change, new, created)?.map(|new| new.map(|command| (command, Done::Created)))
            }
            (None, None) => return Err(Problem::storage("a price list has no request that creates it")),
        };
        match write {
            Ok(Some(write)) => plan.writes.push(write),
            Ok(None) => {
                // Further lists with the same terms would be new, too.
                let message = format!("{}: the last day has passed, so these prices are left out", list.name());
                plan.issues.push(RowIssue::warning("ENDED", message));
                break;
            }
            Err(issue) => return Ok(Err(*issue)),
        }
    }
    Ok(Ok(plan))
}

fn stored_list(view: &ReadView, code: &str) -> ApiResult<Option<(Document, PriceList)>> {
    let Some(document) = view.document_by_code::<PriceList>(code)? else { return Ok(None) };
    let list = document.read()?;
    Ok(Some((document, list)))
}

/// Returns the command that creates a price list with its prices, or `None` if its last day has passed.
/// `created` is the number of lists that are created before it.
fn new_list(
    api: &ApiState,
    view: &ReadView,
    change: &PriceListChange,
    new: &ProductRequest,
    created: usize,
) -> ApiResult<Result<Option<Command>, Box<RowIssue>>> {
    let settings = settings_in(view, &api.shop)?;
    let content = parse::<PriceListBody>(new.body.to_string().as_bytes()).and_then(|body| body.into_new(&settings));
    let content = match content {
        Ok(content) => content,
        Err(problem) => return Ok(Err(Box::new(RowIssue::of("INVALID", impossible(&change.code, &problem))))),
    };
    let list = PriceList::parse(&content).map_err(Problem::storage)?;
    if list.ends_at.is_some_and(|end| end <= Timestamp::clamped(api.shop.now_ms())) {
        return Ok(Ok(None));
    }
    let active = view.document_ids::<PriceList>(PriceList::ACTIVE, None, false).take(ACTIVE_LISTS_MAX).count();
    if list.status == PriceListStatus::Active && active + created >= ACTIVE_LISTS_MAX {
        let message =
            format!("the shop has {ACTIVE_LISTS_MAX} active price lists: pause some, and import the file again");
        return Ok(Err(Box::new(RowIssue::of("LIMIT_EXCEEDED", message))));
    }
    let list = PriceList { prices: change.prices.clone(), ..list };
    Ok(Ok(Some(DocumentRequest::create(&list).into())))
}
