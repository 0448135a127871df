//! The webhooks and sinks that a restore has paused.
//!
//! They keep their managers, so that resuming all at once revives none whose key was revoked.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Sink, SinkAction, WEBHOOKS_MAX, Webhook, WebhookAction, WebhookFault, WebhookStatus},
    paused::PausedWork,
    response::{problem::ApiResult, text::Trace},
};
use agora_domain::document::{DocumentRequest, ListKey};

pub fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let lineage = Trace(lineage).to_string();
    let mut all = Vec::new();

    // Release 0.8 could exceed the limits by a few.
    for document in view.documents::<Webhook>(ListKey::ALL, None, 2 * WEBHOOKS_MAX)?.items {
        let webhook: Webhook = document.read()?;
        if webhook.lineage != lineage && was_active(webhook.status, webhook.disabled_reason) {
            // The path of an address can contain a secret.
            let host = webhook.url.split(['/', '?']).nth(2).unwrap_or_default();
            let name = webhook.name.unwrap_or_else(|| host.to_owned());
            let resume = DocumentRequest::perform::<Webhook>(
                document.id,
                &WebhookAction::Resume { lineage: lineage.clone(), by: webhook.managed_by.clone() },
            );
            let work = PausedWork::resumed_by::<Webhook>(document.id, name, resume);
            all.push(work.managed_by(view, &webhook.managed_by, &webhook.permissions)?);
        }
    }

    for document in view.documents::<Sink>(ListKey::ALL, None, 2 * Sink::SINKS_MAX)?.items {
        let sink: Sink = document.read()?;
        if sink.lineage != lineage && was_active(sink.status, sink.disabled_reason) {
            let resume = DocumentRequest::perform::<Sink>(
                document.id,
                &SinkAction::Resume { lineage: lineage.clone(), by: sink.managed_by.clone() },
            );
            let work = PausedWork::resumed_by::<Sink>(document.id, sink.name, resume);
            all.push(work.managed_by(view, &sink.managed_by, &sink.permissions)?);
        }
    }
    Ok(all)
}

fn was_active(status: WebhookStatus, disabled_reason: Option<WebhookFault>) -> bool {
    status == WebhookStatus::Active || disabled_reason == Some(WebhookFault::Restored)
}
