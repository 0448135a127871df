//! `/postcode-rates`: tables of US sales tax. A file replaces the rates of each of its states in one
//! transaction, so no order sees half a table, and sending a file again is harmless.

use std::{collections::BTreeMap, time::Duration};

use agora_actors::{Consistency, ReadView, WriteError, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        problem::{ApiResult, FieldError, Problem},
        time::Time,
        typed::Json,
    },
};
use agora_domain::{
    Command, Document, Uid,
    country::Country,
    document::{DocumentBody, DocumentRequest, TERMS_LEVEL},
    people::Permission,
    pricing::{PostcodeRate, PostcodeRates},
    time::Timestamp,
};
use agora_files::read_postcode_rates;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use tokio::time::Instant;

const FILE_BYTES_MAX: usize = 8 * 1_024 * 1_024;
/// Maximum time for receiving a file.
const FILE_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of documents of a state: one for each beginning of three digits.
const PREFIXES_MAX: usize = 1_000;
const REMARK_CODES: [&str; 7] =
    ["DUPLICATE", "NO_POSTCODE", "NO_RATE", "OTHER_CLASS", "OTHER_COUNTRY", "PARTS_DIFFER", "WHOLE_STATE"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/postcode-rates", Access::Shop, "listPostcodeRates", list)
            .needs(Permission::SettingsRead)
            .about("Lists the US states whose sales tax rates were imported by ZIP code.")
            .reads(&["postal_code"])
            .describes(parameter),
        Endpoint::act(Method::POST, "/api/v2/postcode-rates/import", "importPostcodeRates", import)
            .requires(Access::Shop)
            .needs(Permission::SettingsWrite)
            .about("Replaces the rates of the states in a table of US ZIP codes. Can be repeated.")
            .reads(&["dry_run", "merge"])
            .describes(parameter)
            .takes_file(),
        Endpoint::act(Method::DELETE, "/api/v2/postcode-rates/{region}", "deletePostcodeRates", delete)
            .requires(Access::Shop)
            .needs(Permission::SettingsWrite)
            .about("Deletes the imported rates of a state, so that its rate in `/config/tax` applies.")
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "postal_code" => Some(parameters::like("10001", "Counts only this ZIP code, to look up its rate.")),
        "merge" => Some(parameters::switch("Keeps the rates of the ZIP codes that the file lacks.")),
        "region" => Some(parameters::like("US-NY", "The ISO 3166-2 code of the state.")),
        _ => None,
    }
}

#[derive(Serialize, JsonSchema)]
struct StateRatesList {
    data: Vec<StateRates>,
}

#[derive(Serialize, JsonSchema)]
struct StateRates {
    /// The state, such as US-NY.
    region: String,
    /// The number of its ZIP codes with a rate.
    postcodes: usize,
    /// The lowest combined rate, in parts per million.
    rate_min_ppm: u32,
    /// The highest combined rate, in parts per million.
    rate_max_ppm: u32,
    /// The time of the last import. Absent for a file, and for one ZIP code.
    #[serde(skip_serializing_if = "Option::is_none")]
    imported_at: Option<Time>,
}

impl StateRates {
    fn of(region: &str, rates: &[PostcodeRate]) -> Option<Self> {
        let combined = || rates.iter().map(|rate| rate.rate_ppm());
        Some(Self {
            region: region.to_owned(),
            postcodes: rates.len(),
            rate_min_ppm: combined().min()?,
            rate_max_ppm: combined().max()?,
            imported_at: None,
        })
    }

    fn stored(region: &str, documents: &[Document]) -> ApiResult<Option<Self>> {
        let rates = Vec::from_iter(rates_in(documents)?.into_values());
        let imported_at = documents.iter().map(|document| document.updated_ms).max().map(Time);
        Ok(Self::of(region, &rates).map(|state| Self { imported_at, ..state }))
    }
}

#[derive(Serialize, JsonSchema)]
struct PostcodeRateImport {
    /// The states in the file.
    states: Vec<StateRates>,
    /// The number of ZIP codes of these states that lose their rate, because the file lacks them.
    dropped: usize,
    /// The rows that are not imported as they are written.
    remarks: Vec<RateRemark>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct RateRemark {
    /// The reason, for programs.
    #[schemars(extend("enum" = REMARK_CODES))]
    code: &'static str,
    /// The first such row as a spreadsheet shows it, from 1.
    row: u64,
    /// The number of such rows.
    count: u64,
}

fn documents_of(rows: &ReadView, region: &str) -> ApiResult<Vec<Document>> {
    let mut documents = Vec::new();
    for id in rows.document_ids::<PostcodeRates>(PostcodeRates::of_region(region), None, false).take(PREFIXES_MAX) {
        documents.extend(rows.document(id?)?);
    }
    Ok(documents)
}

fn rates_in(documents: &[Document]) -> ApiResult<BTreeMap<u32, PostcodeRate>> {
    let mut rates = BTreeMap::new();
    for document in documents {
        for group in document.read::<PostcodeRates>()?.rates {
            let zips = group.postcodes.split(' ').filter_map(|zip| zip.parse::<u32>().ok());
            rates.extend(zips.map(|zip| (zip, PostcodeRate { parts_ppm: group.parts_ppm })));
        }
    }
    Ok(rates)
}

/// Returns the command after which a state has exactly these rates.
fn replacement(
    region: &str,
    stored: &[Document],
    rates: &BTreeMap<u32, PostcodeRate>,
    imported_at: Option<Timestamp>,
) -> Command {
    let empty = |version: u64| (version, PostcodeRates { region: region.to_owned(), rates: Vec::new(), imported_at });
    let mut contents: BTreeMap<Uid, _> = stored.iter().map(|one| (one.id, empty(one.version))).collect();
    for (zip, rate) in rates {
        let zip = format!("{zip:05}");
        let (_, content) = contents.entry(PostcodeRates::id_of(region, &zip)).or_insert_with(|| empty(0));
        content.add(&zip, *rate);
    }

    let requests =
        contents.into_iter().map(|(id, (version, content))| DocumentRequest::put(id, &content).if_version(version));
    Command::Documents(requests.collect())
}

async fn list(call: Call) -> ApiResult<Json<StateRatesList>> {
    let postcode = call.query()?.given("postal_code").map(str::to_owned);
    let rows = call.view(Reading::One).await?;
    let listing = spawn_blocking(move || -> ApiResult<Json<StateRatesList>> {
        let mut data = Vec::new();
        for names in Country::of("US").into_iter().flat_map(|country| &country.regions) {
            let region = format!("US-{}", names[0]);
            data.extend(match &postcode {
                Some(postcode) => StateRates::of(&region, rows.postcode_rate(&region, postcode)?.as_slice()),
                None => StateRates::stored(&region, &documents_of(&rows, &region)?)?,
            });
        }
        Ok(Json::new(&StateRatesList { data }).read(&rows))
    });
    listing.await.map_err(Problem::storage)?
}

async fn delete(call: Call) -> ApiResult<Json<StateRates>> {
    let region = call.param("region");
    let documents = documents_of(&call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?, region)?;
    let state = StateRates::stored(region, &documents)?;
    let state = state.ok_or_else(|| Problem::not_found(PostcodeRates::KIND.name, region))?;

    let written = call.write_once(replacement(region, &documents, &BTreeMap::new(), None)).await?;
    Ok(Json::new(&state).written_at(written.index, false))
}

async fn import(mut call: Call) -> ApiResult<Json<PostcodeRateImport>> {
    call.require_level(TERMS_LEVEL)?;
    let is_dry_run = call.query()?.read("dry_run", "true or false", |text| text.parse().ok())? == Some(true);
    let merges = call.query()?.read_switch("merge", "replacing only the listed ZIP codes")?;
    let api = call.api.clone();
    let write_timeout = call.deadline - call.started;

    let file = call.file(FILE_BYTES_MAX, FILE_TIMEOUT, &api.bodies).await?;
    let rows = api.shop.read(Consistency::Linearizable, None, Instant::now() + write_timeout).await?;
    let now_ms = api.shop.now_ms();
    let (result, commands) =
        spawn_blocking(move || plan(&file, merges, &rows, now_ms)).await.map_err(Problem::storage)??;
    if is_dry_run {
        return Ok(Json::new(&result));
    }

    let mut log_index = 0;
    for command in commands {
        call.deadline = Instant::now() + write_timeout;
        log_index = match call.write_once(command).await {
            Ok(written) => written.index,
            // The earlier states are saved, so the response must not say that nothing was applied.
            Err(_) if log_index > 0 => return Err(WriteError::Unknown.into()),
            Err(problem) => return Err(problem),
        };
    }
    Ok(Json::new(&result).written_at(log_index, false))
}

/// Returns one command for each state.
fn plan(file: &[u8], merges: bool, rows: &ReadView, now_ms: i64) -> ApiResult<(PostcodeRateImport, Vec<Command>)> {
    let table = read_postcode_rates(file);
    let table = table.map_err(|error| Problem::invalid(FieldError::body("", "INVALID_FILE", error.text())))?;
    let mut states = Vec::new();
    let mut commands = Vec::new();
    let mut dropped = 0;

    for (state, rates) in table.states {
        let region = format!("US-{state}");
        let stored = documents_of(rows, &region)?;
        let mut merged = rates_in(&stored)?;
        merged.extend(rates.clone());

        let next = if merges { &merged } else { &rates };
        dropped += merged.len() - next.len();
        commands.push(replacement(&region, &stored, next, Timestamp::from_ms(now_ms)));
        states.extend(StateRates::of(&region, &Vec::from_iter(rates.into_values())));
    }

    let remarks = table.remarks.into_iter().map(|(code, (row, count))| RateRemark { code, row, count }).collect();
    Ok((PostcodeRateImport { states, dropped, remarks }, commands))
}
