//! Sets up a shop. All of its settings change in one transaction.

use agora_domain::{
    document::{DocumentBody, DocumentKind, DocumentOperation, DocumentRequest},
    pricing::TradeSettings,
    shop::{GeneralSettings, PROTECTED, ShopLanguage, ShopSetup},
    time::Timestamp,
};
use serde_json::{Value, json};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::documents,
    read::ReadView,
};

fn request(kind: DocumentKind, operation: DocumentOperation) -> DocumentRequest {
    DocumentRequest { kind: kind.number, id: Some(kind.only_id()), if_version: None, operation }
}

pub(super) async fn set_up(checkout: &Checkout<'_>, setup: &ShopSetup) -> FlowResult<Decided> {
    let lock = checkout.change_rules().await?;
    let (general, others) = {
        let rows = ReadView::of(checkout.rows.as_ref())?;
        let before: GeneralSettings = rows.content(GeneralSettings::KIND.only_id())?.unwrap_or_default();
        let earlier = before.set_up_at.and(before.currency);
        let trade: TradeSettings = rows.content(TradeSettings::KIND.only_id())?.unwrap_or_default();
        let chosen = before.language.filter(|language| *language != ShopLanguage::of_country(&trade.country));
        let general = GeneralSettings {
            name: setup.name.clone().or(before.name),
            currency: Some(setup.currency),
            time_zone: Some(setup.time_zone.clone()),
            language: Some(setup.language.or(chosen).unwrap_or_else(|| ShopLanguage::of_country(&setup.country))),
            further_languages: before.further_languages.or_else(|| Some(vec![ShopLanguage::English])),
            public_url: setup.public_url.clone().or(before.public_url),
            set_up_at: before.set_up_at.or(Some(Timestamp::clamped(checkout.now_ms))),
            ..before
        };
        let mut others = Vec::new();
        for settings in PROTECTED {
            let mut content = rows.protected_content(settings)?;
            let patch = settings.set_up(&content, earlier, setup.currency);
            let operation = if settings.kind == TradeSettings::KIND {
                // A new version in any case, because clients read the currency with these settings.
                content["country"] = json!(setup.country);
                patch.into_iter().for_each(|(field, value)| content[field] = value);
                DocumentOperation::Put(content.to_string())
            } else {
                DocumentOperation::Patch(Value::from(patch).to_string())
            };
            others.push((settings.kind.only_id(), request(settings.kind, operation)));
        }
        (request(GeneralSettings::KIND, DocumentOperation::Put(documents::json_of(&general)?)), others)
    };
    let mut decided = documents::request(checkout, &general).await?;
    for (id, other) in &others {
        documents::write_also(checkout, *id, other, &mut decided).await?;
    }
    decided.grants.rules = Some(lock);
    Ok(decided)
}
