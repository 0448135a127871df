//! Writes the reviews that another shop has collected. None has an order, so none is verified.

use agora_actors::ReadView;
use agora_api_base::{documents::json_text, response::problem::ApiResult};
use agora_domain::{
    Uid,
    annotation::AnnotatedKind,
    catalogue::{Product, slug_of},
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    reviews::Review,
    time::MINUTE_MS,
};
use agora_files::{ImportedReview, RowIssue};

use super::{
    pictures::{PictureServers, download},
    writer::{Done, ImportWriter, StepPlan, StepResult, StoppedImport},
};

/// Tries the most reliable name first.
fn product_of(view: &ReadView, row: &ImportedReview) -> ApiResult<Option<DocumentId<Product>>> {
    let by_slug = |name: &str| -> ApiResult<Option<DocumentId<Product>>> {
        let slug = slug_of(name);
        let present = view.document_by_code::<Product>(&slug)?.map(|document| document.id.into());
        Ok(present.or(view.product_by_old_slug(&slug)?))
    };
    let by_sku = view.sku_by_code(&row.sku_code)?.map_or(Ok(None), |sku| view.product_of(sku.id))?;
    let by_id = view.by_external_id(AnnotatedKind::Product, &row.external_id)?.map(DocumentId::from);
    let has_only_title = row.handle.is_empty() && row.sku_code.is_empty();
    Ok(by_slug(&row.handle)?.or(by_id).or(by_sku).or(by_slug(&row.product_title)?.filter(|_| has_only_title)))
}

/// A review that the shop has already stays as staff have moderated it.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn plan(view: &ReadView, row: &ImportedReview, pictures: &[String]) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(product) = product_of(view, row)? else {
        let message = "the shop has no such product: import the products first, or enter one of its SKUs";
        return Ok(Err(RowIssue::of("UNKNOWN_PRODUCT", message)));
    };

    // A spreadsheet drops the seconds of a time.
    let minute = row.written_at.0.ms() / MINUTE_MS;
    // One byte tells anonymous authors apart. The feed shows the code, which must not confirm a guessed address.
    let author = row.email.as_ref().map(|email| Uid::hash_of(email.as_bytes()).0.to_be_bytes()[0]);
    let identity = json_text(&(product, minute, &row.author_name, author, row.rating, &row.text));

    // An export of Agora has ids. They tell equal rows apart, and are known to the shop that has written it.
    let exported = DocumentId::<Review>::parse_prefixed(&row.id).ok();
    let is_from_here = exported.map_or(Ok(None), |id| view.document(id))?.is_some();
    let code = Uid::hash_of(exported.map_or(identity, |id| id.to_string()).as_bytes()).to_string();
    if is_from_here || view.document_by_code::<Review>(&code)?.is_some() {
        return Ok(Ok(StepPlan::Nothing));
    }

    let review = Review {
        email: row.email.clone(),
        title: row.title.clone(),
        text: row.text.clone(),
        author_name: row.author_name.clone(),
        pictures: pictures.to_vec(),
        status: row.status,
        reply: row.reply.clone(),
        code,
        ..Review::new(product, row.rating, row.written_at.0)
    };
    Ok(Ok(StepPlan::write(DocumentRequest::create(&review), Done::Created)))
}

/// Downloads the pictures of a new review if there are `servers`, and writes it.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write(
    writer: &ImportWriter,
    servers: Option<&PictureServers>,
    number: u64,
    row: &ImportedReview,
) -> Result<StepResult, StoppedImport> {
    let mut pictures: Vec<String> = Vec::new();
    let mut warnings = Vec::new();
    if let Some(servers) = servers.filter(|_| !row.pictures.is_empty()) {
        let is_new = matches!(plan(&writer.api.shop.read_local()?, row, &[])?, Ok(StepPlan::Write(..)));
        let urls = if is_new { row.pictures.as_slice() } else { &[] };
        for (at, url) in (0..).zip(urls) {
            match download(writer, servers, [number, at], url).await? {
                Ok(hash) if pictures.contains(&hash) => {}
                Ok(hash) => pictures.push(hash),
                Err(why) => {
                    warnings.push(RowIssue::warning("PICTURE_MISSING", why).at(row.row, row.line).for_value("", url))
                }
            }
        }
    }

    let done = writer.write("record", number, |view| plan(view, row, &pictures)).await?;
    Ok((done.map_err(|issue| issue.at(row.row, row.line).for_value("", row.product_name())), warnings))
}
