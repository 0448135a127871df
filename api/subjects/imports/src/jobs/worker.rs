//! Works on imports, in the background of the leader: the oldest one first, and one at a time.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use agora_actors::{JobResult, ReadView, block_in_place};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Import, ImportAction, ImportReport, ImportResults, ImportStatus},
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{
    Answer, Uid,
    catalogue::ImportCounts,
    document::DocumentRequest,
    id::PrefixedId,
    people::{Actor, Origin, Requester},
};
use agora_files::{
    Catalogue, ImportAnswers, ImportKind, ImportedPrice, ImportedPriceList, ReadFile, RowIssue, StockTarget,
};
use futures_util::{StreamExt, stream::FuturesOrdered};
use parking_lot::Mutex;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

use crate::imports::{
    access,
    categories::Categories,
    issues::{IssueLog, RowErrors},
    levels::{self, ShopLocations},
    omissions,
    pace::Pace,
    parts::{part_ids, stored_file},
    pictures::{self, PictureServers},
    policies, presentation,
    price_lists::{self, PriceRules},
    products,
    records::{self, Records},
    reviews,
    settings::MissingSettings,
    tables,
    writer::{Done, ImportWriter, StepPlan, StepResult, StoppedImport},
};

/// Interval at which the leader searches for new imports.
const SEARCH_INTERVAL: Duration = Duration::from_millis(250);
/// Pause before an import that could not continue is tried again.
const PAUSE: Duration = Duration::from_secs(2);
/// Interval between two reports.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_steady_job("imports", move |_| work_on_imports(state.clone()));
}

async fn work_on_imports(api: ApiState) -> JobResult {
    let mut unreadable = BTreeSet::new();
    loop {
        api.shop.cluster().pause(SEARCH_INTERVAL).await;
        let result = work_on_next(&api, &mut unreadable).await;
        if let Err(StoppedImport::Paused(reason) | StoppedImport::Failed(reason)) = result {
            tracing::info!(event = "import_paused", reason, "an import pauses; its next attempt continues it");
            sleep(PAUSE).await;
        }
    }
}

/// An undo comes first, because the next import may be the corrected file.
async fn work_on_next(api: &ApiState, unreadable: &mut BTreeSet<Uid>) -> Result<(), StoppedImport> {
    let waiting = next(api, unreadable)?;
    if crate::undo::work_on_next(api).await? {
        return Ok(());
    }

    let Some((id, import)) = waiting else { return Ok(()) };
    work(api, id, import).await
}

/// Returns the oldest import that has not ended. One that this release cannot read
/// does not delay the others; it is added to `unreadable`.
fn next(api: &ApiState, unreadable: &mut BTreeSet<Uid>) -> ApiResult<Option<(Uid, Import)>> {
    let view = api.shop.read_local()?;
    for id in view.document_ids::<Import>(Import::OPEN, None, false) {
        let Some(document) = view.document(id?)? else { continue };
        match document.read() {
            Ok(import) => return Ok(Some((document.id, import))),
            Err(error) if unreadable.insert(document.id) => {
                let import = document.id.to_string();
                tracing::error!(event = "import_unreadable", import, %error, "an import cannot be read; it is left out");
            }
            Err(_) => {}
        }
    }
    Ok(None)
}

/// Returns the number of steps of an import: products, changes of stock, changes of prices, price
/// lists, products with pictures, and records.
pub fn steps(catalogue: &Catalogue, with_pictures: bool) -> u64 {
    let pictured = if with_pictures { pictured(catalogue).count() } else { 0 };
    let prices = own_prices(catalogue).count() + catalogue.price_lists().len();
    (catalogue.products.len() + catalogue.stock_targets().len() + prices + pictured + records::count(catalogue)) as u64
}

/// Returns the positions of the products with pictures.
fn pictured(catalogue: &Catalogue) -> impl Iterator<Item = usize> {
    let products = catalogue.products().enumerate();
    products
        .filter(|(_, product)| !product.pictures.is_empty() || !product.further_pictures().is_empty())
        .map(|(at, _)| at)
}

/// Returns the prices that no price list contains.
fn own_prices(catalogue: &Catalogue) -> impl Iterator<Item = &ImportedPrice> {
    catalogue.prices.iter().filter(|price| price.list.is_none())
}

async fn work(api: &ApiState, id: Uid, import: Import) -> Result<(), StoppedImport> {
    let is_resumed = import.status == ImportStatus::Running;
    let origin = api.shop.read_local()?.creator_of(id)?;
    // An import from before feature level 8 has no origin.
    let actor = import.created_by.map_or(Actor::Shop, |staff| Actor::Staff(staff.uid()));
    let Origin { actor, address } = origin.unwrap_or(Origin { actor, address: None });
    let requester = Requester { address, ..Requester::of(actor) };
    let has_records = access::kind_of(&import).is_ok_and(access::has_records);
    let mut writer =
        ImportWriter { api: api.clone(), import: id, requester, pace: Pace::default(), has_records, is_resumed };
    // From now on, another node knows that some steps may have been done. A new leader can have read
    // an old version of the import: the response has the latest one, and so have the rows after it.
    let import = ImportProgress::after(&import, IssueLog::default()).report(&writer, None).await?;
    if !import.status.is_open() {
        return Ok(());
    }
    writer.is_resumed |= import.done > 0;
    let mut progress = ImportProgress::after(&import, IssueLog::resume(&writer, import.done).await?);
    let result = match load(&writer, &import).await {
        // Steps are known by their numbers, so others would be skipped in place of those that were done.
        Ok(file) if writer.is_resumed && block_in_place(|| steps(&file.catalogue, import.pictures)) != import.total => {
            let message = "the import was begun by a release that reads the file differently: start it again";
            Err(StoppedImport::Failed(message.to_owned()))
        }
        Ok(file) => steps_of(&writer, &mut progress, &file, &import).await,
        Err(halt) => Err(halt),
    };
    let end = match result {
        Ok(()) => End { error: None },
        Err(StoppedImport::Failed(error)) => End { error: Some(error) },
        Err(paused) => return Err(paused),
    };
    let import = progress.report(&writer, Some(end)).await?;
    if import.errors > 0 {
        return Ok(());
    }
    // Only the rows that failed are read again. Without this, regular imports would fill the disks.
    // If the epoch ends first, the parts expire.
    let owner = import.parts.parse().map_err(Problem::storage)?;
    let file = part_ids(&api.shop.read_local()?, owner)?;
    writer.remove_parts(file).await
}

/// Reads the file of an import again, with the same answers, and adds the settings that it needs.
async fn load(writer: &ImportWriter, import: &Import) -> Result<ReadFile, StoppedImport> {
    let api = &writer.api;
    let unreadable = || StoppedImport::Failed("the answers of the import cannot be read: start it again".to_owned());
    let mut answers = answers_of(import).ok_or_else(unreadable)?;
    answers.has_prior_prices = api.shop.rules()?.consumer.prior_price_days.is_some();
    let file = stored_file(api, import).await?;
    let file = file.ok_or_else(|| StoppedImport::Failed("the file has expired: start the import again".to_owned()))?;
    match file.into_contents(api, answers).await {
        Ok(mut file) => {
            let rules = api.shop.rules()?;
            file.accept_usual_columns();
            let missing = block_in_place(|| -> ApiResult<MissingSettings> {
                let view = api.shop.read_local()?;
                tables::follow_earlier_imports(&mut file, &view)?;
                file.accept_optional_questions();
                omissions::report(&mut file, &view, import.update_prices, import.answers.adds_costs)?;
                Ok(MissingSettings::find(&mut file, &rules, import.answers.adds_settings))
            })?;
            missing.add(writer).await?;
            Ok(file)
        }
        Err(problem) if problem.code == Code::Internal => Err(problem.into()),
        Err(problem) => Err(StoppedImport::Failed(problem.detail.into_owned())),
    }
}

/// Returns the answers with which a file was read first.
pub fn answers_of(import: &Import) -> Option<ImportAnswers> {
    let (reading, table) = (&import.answers, import.table.as_ref());
    Some(ImportAnswers {
        encoding: Some(reading.encoding.parse().ok()?),
        decimal: Some(reading.decimal.parse().ok()?),
        currency: reading.currency.as_ref().map(|currency| currency.parse()).transpose().ok()?,
        unit: Some(reading.unit.parse().ok()?),
        map: table.and_then(|table| table.map.as_deref()).map(str::parse).transpose().ok()?,
        mode: table.map(|table| table.mode.parse()).transpose().ok()?,
        dates: reading.dates.as_deref().map(str::parse).transpose().ok()?,
        compare_at: reading.compare_at,
        has_prior_prices: false,
        is_compare_at_unknown: false,
        markets: reading.markets.as_deref().unwrap_or_default().parse().ok()?,
        shop_currency: None,
        time_zone: reading.time_zone.clone(),
    })
}

/// Does all steps that were not reported yet. Returns early if the import is cancelled.
async fn steps_of(
    writer: &ImportWriter,
    progress: &mut ImportProgress,
    file: &ReadFile,
    import: &Import,
) -> Result<(), StoppedImport> {
    if progress.done == 0 {
        file.problems.listed().iter().for_each(|issue| progress.issues.add_issue(issue));
        (progress.errors, progress.warnings) = (file.problems.errors, file.problems.warnings);
    }
    let is_over = progress.done >= file.catalogue.products.len().max(1) as u64;
    let categories = if is_over { Categories::default() } else { Categories::make(writer, &file.catalogue).await? };
    let records = Records::prepare(&writer.api, file, writer.requester.actor.to_string()).await?;
    let locations = ShopLocations::of(&writer.api.shop)?;
    let failed = RowErrors::of(&writer.api.shop.read_local()?, writer.import)?;
    let contents = block_in_place(|| Contents {
        file,
        records,
        categories,
        stock: file.catalogue.stock_targets(),
        locations,
        prices: own_prices(&file.catalogue).collect(),
        price_lists: file.catalogue.price_lists(),
        pictured: if import.pictures { pictured(&file.catalogue).collect() } else { Vec::new() },
        servers: PictureServers::default(),
        downloads_pictures: import.pictures,
        changes_prices: import.update_prices,
        adds_costs: import.answers.adds_costs,
        failed_rows: Mutex::new(refused_rows(file, failed)),
    });
    let total = contents.total();
    let (mut next, mut is_open, mut pending) = (progress.done, true, FuturesOrdered::new());
    let mut reports = interval(REPORT_INTERVAL);
    reports.set_missed_tick_behavior(MissedTickBehavior::Delay);
    reports.tick().await;
    let products = file.catalogue.products.len() as u64;
    // No report is stored between the last product and the policies.
    let mut has_policies = is_over;
    loop {
        // The products are on sale already, also those of a cancelled import.
        if !has_policies && pending.is_empty() && (next >= products || !is_open) {
            progress.add_issues(&policies::write(writer, &file.catalogue).await?);
            let servers = (import.pictures && is_open).then_some(&contents.servers);
            progress.add_issues(&presentation::write(writer, &file.catalogue, &contents.categories, servers).await?);
            has_policies = true;
        }
        // Stock and prices may be those of SKUs that the products before them create.
        while is_open
            && next < total
            && pending.len() < contents.at_once(next, writer.pace.writes())
            && (pending.is_empty() || contents.subject(next) == contents.subject(next - 1))
        {
            pending.push_back(contents.step(writer, next));
            next += 1;
        }
        if pending.is_empty() {
            return Ok(());
        }
        tokio::select! {
            Some(done) = pending.next() => progress.count(contents.subject(progress.done), done?),
            _ = reports.tick() => is_open = progress.report(writer, None).await?.status.is_open(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Product,
    Stock,
    Price,
    PriceList,
    Picture,
    Record,
}

/// The contents of a file, as numbered steps.
struct Contents<'a> {
    file: &'a ReadFile,
    records: Records,
    categories: Categories,
    stock: Vec<StockTarget<'a>>,
    locations: ShopLocations,
    prices: Vec<&'a ImportedPrice>,
    price_lists: Vec<ImportedPriceList>,
    /// Positions of the products that get pictures.
    pictured: Vec<usize>,
    servers: PictureServers,
    downloads_pictures: bool,
    changes_prices: bool,
    adds_costs: bool,
    /// The rows whose product or stock the shop has refused, so that their prices stay too.
    failed_rows: Mutex<BTreeSet<u64>>,
}

/// Returns the rows that the shop has refused before a change of leader. A product's error names only its first row.
fn refused_rows(file: &ReadFile, errors: RowErrors) -> BTreeSet<u64> {
    let mut rows = BTreeSet::from_iter(errors.0.into_keys().filter(|row| !file.problems.failed_rows.contains(row)));
    if rows.is_empty() {
        return rows;
    }

    for product in file.catalogue.products() {
        if rows.contains(&product.row) {
            rows.extend(product.variants.iter().map(|variant| variant.row));
        }
    }
    rows
}

impl Contents<'_> {
    fn total(&self) -> u64 {
        self.sizes().iter().map(|(_, size)| *size as u64).sum()
    }

    /// Returns the number of steps of each subject, in the order in which they are done.
    fn sizes(&self) -> [(Subject, usize); 6] {
        [
            (Subject::Product, self.file.catalogue.products.len()),
            (Subject::Stock, self.stock.len()),
            (Subject::Price, self.prices.len()),
            (Subject::PriceList, self.price_lists.len()),
            (Subject::Picture, self.pictured.len()),
            (Subject::Record, records::count(&self.file.catalogue)),
        ]
    }

    /// Returns the subject of a step, and its position among those with the same subject.
    fn place(&self, number: u64) -> (Subject, usize) {
        let mut number = usize::try_from(number).unwrap_or(usize::MAX);
        for (subject, size) in self.sizes() {
            if number < size {
                return (subject, number);
            }
            number -= size;
        }
        (Subject::Picture, number)
    }

    /// Returns how many steps like this one may be in progress, of `writes` that the shop allows.
    fn at_once(&self, number: u64, writes: usize) -> usize {
        match self.subject(number) {
            // The row of a parcel depends on the earlier ones of its order.
            Subject::Record if self.file.kind == ImportKind::Tracking => 1,
            // The reviews of one product take turns for its rating, and may download pictures.
            Subject::Record if self.file.kind == ImportKind::Reviews => writes.min(pictures::PRODUCTS_AT_ONCE),
            Subject::Product | Subject::Stock | Subject::Price | Subject::Record => writes,
            // Each counts the lists of the shop before it creates another one.
            Subject::PriceList => 1,
            Subject::Picture => pictures::PRODUCTS_AT_ONCE,
        }
    }

    fn subject(&self, number: u64) -> Subject {
        self.place(number).0
    }

    async fn write_stock(
        &self,
        writer: &ImportWriter,
        number: u64,
        target: &StockTarget<'_>,
    ) -> Result<StepResult, StoppedImport> {
        let first = target.first;
        let place = |issue: RowIssue| issue.at(first.row, first.line).for_value("SKU", &first.sku_code);
        for row in &target.rows {
            let Ok(at) = self.prices.binary_search_by_key(&row.row, |price| price.row) else { continue };
            if let Some(issue) = levels::refused_price(&writer.api.shop.read_local()?, self.prices[at])? {
                return Ok((Err(place(issue)), Vec::new()));
            }
        }

        if self.locations.are_named_by(target) {
            return levels::write_by_location(writer, number, target, &self.locations).await;
        }
        let done = writer.write("stock", number, |view| levels::stock(view, target)).await?;
        Ok((done.map_err(place), Vec::new()))
    }

    async fn step(&self, writer: &ImportWriter, number: u64) -> Result<StepResult, StoppedImport> {
        let done = match self.place(number) {
            (Subject::Record, at) if self.file.kind == ImportKind::Reviews => {
                let servers = self.downloads_pictures.then_some(&self.servers);
                return reviews::write(writer, servers, at as u64, &self.file.catalogue.reviews[at]).await;
            }
            (Subject::Record, at) => return self.records.write(writer, self.file, at).await,
            (Subject::Picture, at) => {
                let at = self.pictured[at];
                return pictures::add(writer, &self.servers, at as u64, &self.file.catalogue.products[at].unpack())
                    .await;
            }
            (Subject::PriceList, at) => {
                let (list, is_catalogue) = (&self.price_lists[at], self.file.kind == ImportKind::Products);
                let changes_prices = self.changes_prices || !is_catalogue;
                let rules = PriceRules { changes_prices, needs_skus: !is_catalogue };
                let mut valid = list.clone();
                valid.prices.retain(|price| !self.failed_rows.lock().contains(&price.row));

                let (done, issues) = price_lists::write(writer, &Arc::new(valid), rules).await?;
                let (row, line) = list.place();
                let place = |issue: RowIssue| issue.at(row, line).for_value("", &list.name());
                return Ok((done.map_err(place), issues.into_iter().map(place).collect()));
            }
            (Subject::Product, at) => {
                let product = &self.file.catalogue.products[at].unpack();
                let known = (&self.categories, &self.locations);
                let (done, mut issues) = products::write(writer, number, product, known, self.changes_prices).await?;
                if done.is_err() {
                    self.failed_rows.lock().extend(product.variants.iter().map(|variant| variant.row));
                } else if self.adds_costs {
                    issues.extend(policies::write_costs(writer, number, product, self.changes_prices).await?);
                }
                return Ok((done, issues));
            }
            (Subject::Stock, at) => {
                let (done, issues) = self.write_stock(writer, number, &self.stock[at]).await?;
                self.failed_rows.lock().extend(done.as_ref().err().into_iter().chain(&issues).map(|issue| issue.row));
                return Ok((done, issues));
            }
            (Subject::Price, at) => {
                let row = self.prices[at];
                let has_failed = self.failed_rows.lock().contains(&row.row);
                let plan = |view: &ReadView| match levels::price(view, row) {
                    Ok(Ok(StepPlan::Write(..))) if has_failed => {
                        Ok(Err(RowIssue::of("ROW_FAILED", "the row has another error: its price stays")))
                    }
                    plan => plan,
                };
                let done = writer.write("price", number, plan).await?;
                done.map_err(|issue| issue.at(row.row, row.line).for_value("SKU", &row.sku_code))
            }
        };
        Ok((done, Vec::new()))
    }
}

/// The end of an import.
struct End {
    /// Why it has ended early.
    error: Option<String>,
}

struct ImportProgress {
    /// Number of steps that were tried, from the first one on without a gap.
    done: u64,
    /// `done` in the last report.
    reported: u64,
    results: ImportResults,
    errors: u64,
    warnings: u64,
    /// Time until this node began.
    took: Duration,
    started: Instant,
    issues: IssueLog,
}

impl ImportProgress {
    /// Continues after the last report of an import.
    fn after(import: &Import, issues: IssueLog) -> Self {
        Self {
            done: import.done,
            reported: import.done,
            results: import.results,
            errors: import.errors,
            warnings: import.warnings,
            took: Duration::from_millis(import.took_ms),
            started: Instant::now(),
            issues,
        }
    }

    fn count(&mut self, subject: Subject, (done, issues): StepResult) {
        let counts: &mut ImportCounts = match subject {
            Subject::Product => &mut self.results.products,
            Subject::Stock => &mut self.results.stock,
            // Each list counts as one price.
            Subject::Price | Subject::PriceList => &mut self.results.prices,
            Subject::Picture => &mut self.results.pictures,
            Subject::Record => &mut self.results.records,
        };
        match done {
            Ok(Done::Created) => counts.created += 1,
            Ok(Done::Changed) => counts.changed += 1,
            Ok(Done::Unchanged) => counts.unchanged += 1,
            Err(issue) => {
                counts.failed += 1;
                self.errors += 1;
                self.issues.add_issue(&issue);
            }
        }
        self.add_issues(&issues);
        self.done += 1;
    }

    fn add_issues(&mut self, issues: &[RowIssue]) {
        for issue in issues {
            *(if issue.is_error() { &mut self.errors } else { &mut self.warnings }) += 1;
            self.issues.add_issue(issue);
        }
    }

    /// Stores the progress. Returns the import as it is now.
    async fn report(&mut self, writer: &ImportWriter, end: Option<End>) -> Result<Import, StoppedImport> {
        self.issues.store(writer, self.reported).await?;
        let took = self.took + self.started.elapsed();
        let report = ImportReport {
            done: self.done,
            results: self.results,
            errors: self.errors,
            warnings: self.warnings,
            took_ms: u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
            is_last: end.is_some(),
            error: end.and_then(|end| end.error),
        };
        let request = DocumentRequest::perform::<Import>(writer.import, &ImportAction::Report(Box::new(report)));
        let request = write_once(&writer.api, request.into());
        let written = accepted(writer.submit(request.key, request.command).await??)?;
        self.reported = self.done;
        let Answer::Document(document) = &written.answer else {
            return Err(StoppedImport::Paused("a report of an import has another answer".to_owned()));
        };
        Ok(document.read()?)
    }
}
