//! Labels that are behind a link at Kuaidi100. The link expires, so the first print keeps a copy.

use std::time::Duration;

use agora_api_base::{
    documents::{
        self,
        own_writes::{accepted, write_once},
    },
    response::problem::ApiResult,
    state::ApiState,
};
use agora_api_pictures::intake::smaller_copy;
use agora_connectors::{CarrierClient, ProviderError};
use agora_domain::{
    Command, OrderId,
    document::{DocumentId, DocumentRequest},
    fulfilment::Shipment,
    time::Timestamp,
};
use agora_papers::picture_labels;
use base64::{Engine, prelude::BASE64_STANDARD};
use tokio::time::Instant;

use super::label_copy::LabelCopy;

/// Time for which a copy is kept, in seconds.
const KEPT_S: u64 = 30 * 86_400;
/// Maximum size of a file that fits into a copy, in bytes.
const KEPT_BYTES_MAX: usize = 190 * 1_024;
/// Maximum time for which a print waits until its copies are stored.
const KEEP_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct LinkedLabel {
    order_id: OrderId,
    link: String,
    /// Empty until it is downloaded, unless the shop has a copy.
    file: Vec<u8>,
    has_copy: bool,
}

impl LinkedLabel {
    pub(super) fn of(api: &ApiState, id: DocumentId<Shipment>) -> ApiResult<Self> {
        let view = api.shop.read_local()?;
        let shipment: Shipment = documents::find(&view, id)?.read()?;
        let copy = view.content::<LabelCopy>(LabelCopy::id_of(&shipment.label_url))?;
        let file = copy.and_then(|copy| BASE64_STANDARD.decode(copy.data).ok()).unwrap_or_default();

        Ok(Self { order_id: shipment.order_id, link: shipment.label_url, has_copy: !file.is_empty(), file })
    }

    pub(super) async fn download(mut self, client: Option<&dyn CarrierClient>) -> Result<Self, ProviderError> {
        if !self.has_copy {
            let client = client.ok_or_else(|| ProviderError::Refused("its service is no longer connected".into()))?;
            self.file = client.linked_label(&self.link).await?;
        }
        Ok(self)
    }

    pub(super) fn is_pdf(&self) -> bool {
        self.file.starts_with(b"%PDF-")
    }

    async fn keep(&self, api: &ApiState, deadline: Instant) -> ApiResult<()> {
        if self.has_copy || self.file.len() > KEPT_BYTES_MAX {
            return Ok(());
        }

        let copy = LabelCopy {
            order_id: self.order_id,
            data: BASE64_STANDARD.encode(&self.file),
            expires_at: Timestamp::from_s(api.shop.now_s() + KEPT_S),
        };
        let request = DocumentRequest::put(LabelCopy::id_of(&self.link), &copy);
        let write = write_once(api, Command::Document(request));
        accepted(api.shop.submit(write, deadline).await?).map(drop)
    }
}

/// Returns one PDF, or joins any number of pictures. Only files that could be printed are kept.
pub(super) async fn print_linked(api: &ApiState, labels: &[LinkedLabel]) -> Result<Vec<u8>, ProviderError> {
    let pdf = match labels {
        [only] if only.is_pdf() => only.file.clone(),
        _ => join_pictures(api, labels).await?,
    };

    // One at a time, so that checkouts do not wait behind a large log entry.
    let deadline = Instant::now() + KEEP_TIMEOUT;
    for label in labels {
        if let Err(problem) = label.keep(api, deadline).await {
            tracing::warn!(error = %problem.detail, "a label was not kept; the next print downloads it again");
            break;
        }
    }
    Ok(pdf)
}

async fn join_pictures(api: &ApiState, labels: &[LinkedLabel]) -> Result<Vec<u8>, ProviderError> {
    let unreadable = || ProviderError::Refused("the label is no picture: its link may have expired".into());
    let mut pictures = Vec::new();
    for label in labels {
        pictures.push(smaller_copy(api, label.file.clone().into()).await.map_err(|_| unreadable())?.to_vec());
    }
    picture_labels(&pictures).ok_or_else(unreadable)
}
