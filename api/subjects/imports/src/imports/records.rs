//! The steps of a file with customers, past orders or tracking numbers. The preview makes the same plans
//! as the import, and so says what will happen.

use std::sync::Arc;

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_domain::catalogue::ImportCounts;
use agora_files::{Catalogue, FileReport, ReadFile, RecordOutcome, RowIssue};
use parking_lot::Mutex;

use super::{
    customers, gift_cards,
    issues::CodeExamples,
    order_numbers,
    parcels::ParcelRows,
    past_orders, reviews,
    writer::{Done, ImportWriter, RowPlan, StepPlan, StepResult, StoppedImport},
};

/// Maximum number of errors in a preview, and of warnings.
const ISSUES_MAX: u64 = 1_000;

/// Returns the number of steps. A file has only one kind of records.
pub fn count(catalogue: &Catalogue) -> usize {
    catalogue.customers.len()
        + catalogue.orders.len()
        + catalogue.parcels.len()
        + catalogue.reviews.len()
        + catalogue.gift_cards.len()
}

/// What the steps need to know of the shop, besides its rows.
pub struct Records {
    api: ApiState,
    rules: Arc<ShopRules>,
    parcels: ParcelRows,
    /// Who sends the file.
    by: String,
}

/// Returns the name of the shop system that has written a file, such as `shopify`.
fn source(file: &ReadFile) -> &'static str {
    file.format.split('_').next().unwrap_or_default()
}

/// Adds the row of a step to its problem, and the value by which people recognise it.
fn placed(catalogue: &Catalogue, at: usize, issue: RowIssue) -> RowIssue {
    let (row, line, value) = if let Some(customer) = catalogue.customers.get(at) {
        (customer.row, customer.line, customer.email.as_ref().unwrap_or(&customer.external_id))
    } else if let Some(order) = catalogue.orders.get(at) {
        (order.row, order.line, &order.number)
    } else if let Some(card) = catalogue.gift_cards.get(at) {
        (card.row, card.line, &card.last_characters)
    } else if let Some(review) = catalogue.reviews.get(at) {
        (review.row, review.line, review.product_name())
    } else {
        let parcel = &catalogue.parcels[at];
        (parcel.row, parcel.line, &parcel.order_no)
    };
    issue.at(row, line).for_value("", value)
}

impl Records {
    /// # Errors
    /// 500 when the rows cannot be read, 503 while the list of orders is being built.
    pub async fn prepare(api: &ApiState, file: &ReadFile, by: String) -> ApiResult<Self> {
        let parcels = &file.catalogue.parcels;
        let numbers: Vec<String> = parcels.iter().map(|parcel| parcel.order_no.clone()).collect();
        let orders = order_numbers::resolve(api, numbers).await?;
        Ok(Self { api: api.clone(), rules: api.shop.rules()?, parcels: ParcelRows::new(parcels, orders), by })
    }

    /// Plans the step `at`. The steps from `first` on have not been done yet.
    fn plan(&self, view: &ReadView, file: &ReadFile, first: usize, at: usize) -> ApiResult<RowPlan> {
        if let Some(customer) = file.catalogue.customers.get(at) {
            customers::plan(view, customer, &self.rules)
        } else if let Some(order) = file.catalogue.orders.get(at) {
            past_orders::plan(view, source(file), order)
        } else if let Some(card) = file.catalogue.gift_cards.get(at) {
            gift_cards::plan(&self.api, view, card)
        } else if let Some(review) = file.catalogue.reviews.get(at) {
            Ok((reviews::plan(view, review, &[])?, Vec::new()))
        } else {
            self.parcels.plan(view, &self.rules, first, at, &self.by)
        }
    }

    /// # Errors
    /// [`StoppedImport`]
    pub async fn write(&self, writer: &ImportWriter, file: &ReadFile, at: usize) -> Result<StepResult, StoppedImport> {
        let place = |issue: RowIssue| placed(&file.catalogue, at, issue);
        if let Some(order) = file.catalogue.orders.get(at) {
            let plan = |view: &ReadView| past_orders::plan_customer(view, source(file), order).map(Ok);
            if let Err(issue) = writer.write("buyer", at as u64, plan).await? {
                return Ok((Err(place(issue)), Vec::new()));
            }
        }
        let warnings = Mutex::new(None);
        let plan = |view: &ReadView| -> ApiResult<Result<StepPlan, RowIssue>> {
            let (plan, found) = self.plan(view, file, at, at)?;
            *warnings.lock() = Some(found);
            Ok(plan)
        };
        let mut done = writer.write("record", at as u64, plan).await?;
        let disabled = file.catalogue.customers.get(at).filter(|customer| customer.is_disabled);
        if let Some(customer) = disabled.filter(|_| done == Ok(Done::Created)) {
            let plan = |view: &ReadView| customers::plan_disabling(view, customer, &self.rules).map(Ok);
            done = writer.write("status", at as u64, plan).await?.and(done);
        }
        if let Some(customer) = file.catalogue.customers.get(at).filter(|_| done.is_ok()) {
            let plan =
                |view: &ReadView| customers::plan_fields(view, customer, &self.rules, Some(writer.import)).map(Ok);
            done = writer.write("fields", at as u64, plan).await?.and(done);
        }
        let warnings = warnings.into_inner().map_or_else(|| self.replayed_warnings(writer, file, at), Ok)?;
        Ok((done.map_err(place), warnings.into_iter().map(place).collect()))
    }

    /// Returns the warnings of a step that an earlier leader has done, but has not reported.
    fn replayed_warnings(
        &self,
        writer: &ImportWriter,
        file: &ReadFile,
        at: usize,
    ) -> Result<Vec<RowIssue>, StoppedImport> {
        let view = writer.api.shop.read_local()?;
        let (_, warnings) = match file.catalogue.customers.get(at) {
            Some(customer) => customers::earlier_plan(&view, customer, &self.rules)?,
            None => self.plan(&view, file, at, at)?,
        };
        Ok(warnings)
    }

    /// Returns the report of a file, with what the import would do in the shop as it is now.
    ///
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn preview<'a>(&self, view: &ReadView, file: &'a ReadFile, listed_max: usize) -> ApiResult<FileReport<'a>> {
        let mut report = file.report(listed_max);
        let mut issues = Vec::new();
        let mut examples = CodeExamples::default();
        let (mut counts, mut warnings) = (ImportCounts::default(), file.problems.warnings);
        for at in 0..count(&file.catalogue) {
            let (plan, found) = self.plan(view, file, 0, at)?;
            let (outcome, counted) = match &plan {
                Ok(StepPlan::Write(_, Done::Created)) => (RecordOutcome::Created, &mut counts.created),
                Ok(StepPlan::Write(..)) => (RecordOutcome::Changed, &mut counts.changed),
                Ok(StepPlan::Nothing) => (RecordOutcome::Unchanged, &mut counts.unchanged),
                Err(_) => (RecordOutcome::Failed, &mut counts.failed),
            };
            *counted += 1;
            warnings += found.len() as u64;
            for issue in plan.err().into_iter().chain(found) {
                let alike = if issue.is_error() { file.problems.errors + counts.failed } else { warnings };
                if examples.admit(&issue) || alike <= ISSUES_MAX {
                    issues.push(placed(&file.catalogue, at, issue));
                }
            }
            report.set_outcome(at, outcome);
        }

        report.add_plan(counts, warnings, issues);
        Ok(report)
    }
}
