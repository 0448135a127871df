//! The pictures of new products, which are downloaded from the addresses in the file.

use std::{collections::HashMap, time::Duration};

use agora_api_base::{request::body::parse, response::problem::Code};
use agora_api_catalogue::product_bodies::ProductBody;
use agora_api_pictures::intake::store_from_url;
use agora_domain::{
    Answer, KeyRef, Uid,
    catalogue::Product,
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    media::MediaFile,
};
use agora_files::{ImportedProduct, RowIssue};
use parking_lot::Mutex;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{
    parts::step_key,
    writer::{ATTEMPTS_MAX, Done, ImportWriter, StepPlan, StoppedImport},
};

/// Products whose pictures are downloaded at the same time.
pub const PRODUCTS_AT_ONCE: usize = 4;
/// Number of times that a picture is downloaded again when the shop was too busy.
const RETRIES_MAX: u32 = 5;
/// Pause before that.
const PAUSE: Duration = Duration::from_secs(2);
/// Time for which the outcome of every step is kept, in milliseconds.
const OUTCOMES_KEPT_MS: i64 = 24 * 3_600_000;
/// Time that failed downloads from one server may take in a row. After that, its other pictures are
/// not tried, because the next import waits for this one.
const FAILING_MAX: Duration = Duration::from_secs(300);

/// The time that failed downloads took since the last picture of each server.
#[derive(Default)]
pub struct PictureServers(Mutex<HashMap<String, Duration>>);

impl PictureServers {
    fn name(url: &str) -> &str {
        url.split('/').nth(2).unwrap_or_default()
    }

    fn is_failing(&self, url: &str) -> bool {
        self.0.lock().get(Self::name(url)).is_some_and(|lost| *lost > FAILING_MAX)
    }

    fn record(&self, url: &str, took: Duration, has_picture: bool) {
        let mut lost = self.0.lock();
        if has_picture {
            lost.remove(Self::name(url));
        } else {
            *lost.entry(Self::name(url).to_owned()).or_default() += took;
        }
    }
}

/// Adds the pictures of the product `number` of the file, if this import has created it. Returns what
/// became of it, and a warning for each picture that is missing.
///
/// # Errors
/// [`StoppedImport`]
pub async fn add(
    writer: &ImportWriter,
    servers: &PictureServers,
    number: u64,
    product: &ImportedProduct,
) -> Result<(Result<Done, RowIssue>, Vec<RowIssue>), StoppedImport> {
    let Some(id) = created(writer, number, product)? else { return Ok((Ok(Done::Unchanged), Vec::new())) };
    let (mut media, mut warnings) = (Vec::new(), Vec::new());
    let mut hashes: HashMap<&String, String> = HashMap::new();
    let mut further = product.further_pictures();
    further.retain(|url| !product.pictures.contains(url));
    for (at, url) in (0..).zip(product.pictures.iter().chain(&further)) {
        match download(writer, servers, [number, at], url).await? {
            Ok(hash) => {
                if product.pictures.contains(url) && !hashes.values().any(|known| *known == hash) {
                    media.push(json!({"hash": hash, "alt": product.picture_texts.get(url).map_or("", String::as_str)}));
                }
                hashes.insert(url, hash);
            }
            Err(why) => {
                let warning = RowIssue::warning("PICTURE_MISSING", why);
                warnings.push(warning.at(product.row, product.line).for_value("", url));
            }
        }
    }
    if hashes.is_empty() {
        return Ok((Ok(Done::Unchanged), warnings));
    }
    let linked = product.markdown_with(|_| None);
    let hash_of = |url: &str| hashes.iter().find(|(known, _)| known.as_str() == url).map(|(_, hash)| hash.clone());
    let pictured = product.markdown_with(hash_of).filter(|text| Some(text) != linked.as_ref());
    let done = writer.write("pictures", number, |view| {
        let document = view.document(id)?;
        let Some(document) = document else { return Ok(Ok(StepPlan::Nothing)) };
        // Somebody may have added others in the meantime.
        let stored: Product = document.read()?;
        let has_new_media = stored.media.is_empty() && !media.is_empty();
        let description = pictured.as_ref().filter(|_| linked.as_ref() == Some(&stored.description));
        if !has_new_media && description.is_none() {
            return Ok(Ok(StepPlan::Nothing));
        }
        let mut variants = Vec::new();
        for own in &stored.variants {
            let sku = view.sku(own.sku_id)?;
            let imported =
                sku.and_then(|sku| product.variants.iter().find(|variant| variant.sku_code == sku.terms.code));
            let hash = imported.and_then(|variant| hashes.get(variant.picture.as_ref()?));
            variants.push(json!({"sku_id": own.sku_id.to_string(), "picture": own.picture.as_ref().or(hash)}));
        }
        let mut body = if has_new_media { json!({"media": media}) } else { json!({}) };
        if let Some(description) = description {
            body["description"] = description.as_str().into();
        }
        if has_new_media && variants.iter().any(|variant| !variant["picture"].is_null()) {
            body["variants"] = variants.into();
        }
        let body = body.to_string();
        let (mut change, omitted) = parse::<ProductBody>(body.as_bytes())?.into_changes(false)?;
        change.omitted = omitted;
        change.keep_omitted(&stored);
        let request = DocumentRequest::patch::<Product>(document.id, &change).if_version(document.version);
        Ok(Ok(StepPlan::write(request, Done::Changed)))
    });
    Ok((done.await?, warnings))
}

/// Returns the id of a product, if this import has created it.
fn created(
    writer: &ImportWriter,
    number: u64,
    product: &ImportedProduct,
) -> Result<Option<DocumentId<Product>>, StoppedImport> {
    let view = writer.api.shop.read_local()?;
    for attempt in 0..=ATTEMPTS_MAX {
        let outcome = view.outcome(step_key(writer.import, "product", [number, attempt]))?;
        match outcome {
            Some((_, Answer::Document(document))) => {
                return Ok((document.version == 1).then(|| document.id.into()));
            }
            Some(_) => {}
            None => break,
        }
    }
    // Of an import that takes longer, the first outcomes are deleted. Its products are newer than it.
    let age_ms = writer.api.shop.now_ms().saturating_sub(writer.import.time_ms());
    let first = product.variants.first().filter(|_| age_ms > OUTCOMES_KEPT_MS);
    let sku = first.map(|variant| view.sku_by_code(&variant.sku_code)).transpose()?.flatten();
    let owner = sku.map(|sku| view.product_of(sku.id)).transpose()?.flatten();
    Ok(owner.filter(|id| id.uid().0 > writer.import.0))
}

/// Downloads a picture, and returns its hash or the reason why there is none.
pub(super) async fn download(
    writer: &ImportWriter,
    servers: &PictureServers,
    [product, at]: [u64; 2],
    url: &str,
) -> Result<Result<String, String>, StoppedImport> {
    if servers.is_failing(url) {
        return Ok(Err("the server has not sent any of many pictures: the others were not tried".to_owned()));
    }

    let mut retries = 0;
    loop {
        writer.check_leader()?;
        // The fingerprint stands for the address, because the server may send another picture later.
        let hash = step_key(writer.import, "picture", [product, at]);
        let address = blake3::hash(url.as_bytes());
        let fingerprint = step_key(Uid(hash), &address.to_hex(), [0, 0]);
        let key = KeyRef { hash, fingerprint };
        let begun = Instant::now();
        let trace = writer.api.new_trace();
        let problem = match store_from_url(&writer.api, url, String::new(), key, trace, writer.requester).await {
            Ok(stored) => {
                servers.record(url, begun.elapsed(), true);
                let file: MediaFile = stored.document.read()?;
                return Ok(Ok(file.hash));
            }
            Err(problem) => problem,
        };
        let is_busy = matches!(problem.code, Code::Overloaded | Code::NoLeader | Code::NoQuorum | Code::OutcomeUnknown);
        if !is_busy {
            servers.record(url, begun.elapsed(), false);
        }
        if retries == RETRIES_MAX && matches!(problem.code, Code::NoLeader | Code::NoQuorum) {
            return Err(problem.into());
        }
        if !is_busy || retries == RETRIES_MAX {
            return Ok(Err(problem
                .errors
                .first()
                .map_or_else(|| problem.detail.to_string(), |error| error.message.to_string())));
        }
        retries += 1;
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_sends_no_pictures_is_not_tried_for_days() {
        let servers = PictureServers::default();
        let (tea, cup, other) = ("https://a.example/tea.png", "https://a.example/cup.png", "https://b.example/tea.png");
        servers.record(tea, FAILING_MAX, false);
        servers.record(tea, Duration::from_secs(1), true);
        servers.record(tea, FAILING_MAX, false);
        assert!(!servers.is_failing(cup));
        servers.record(cup, Duration::from_secs(1), false);
        assert_eq!([tea, cup, other].map(|url| servers.is_failing(url)), [true, true, false]);
    }
}
