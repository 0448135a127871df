//! The optional parts of a shop that are on or have data, so that the console can omit the others.

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    kinds::{Enquiry, NewsletterSettings, ShopLook},
    response::problem::ApiResult,
    shared::wechat_apps::sign_in_settings,
};
use agora_domain::{
    agents::Agent,
    buyers::Subscriber,
    document::{DocumentBody, DocumentList, ListKey},
    order::PaymentMethod,
    payments::{GiftCard, ProviderAccount, Reconciliation, Reversal},
    reviews::Review,
};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ShopModule {
    Agents,
    Enquiries,
    GiftCards,
    MiniPrograms,
    Newsletter,
    PaymentProviders,
    Reviews,
}

pub fn modules_in_use(rows: &ReadView, rules: &ShopRules) -> ApiResult<Vec<ShopModule>> {
    let has = |kind: u16| rows.ids_in_list(DocumentList { kind, key: ListKey::ALL }, None, false).next().is_some();
    let of_providers = [ProviderAccount::KIND.number, Reversal::KIND.number, Reconciliation::KIND.number];
    let takes_test_money = rules.checkout.payment_methods.contains(&PaymentMethod::Mock);
    let sign_in = sign_in_settings(rows)?;
    let look = rows.content::<ShopLook>(ShopLook::KIND.only_id())?;
    let newsletter = rows.content::<NewsletterSettings>(NewsletterSettings::KIND.only_id())?;

    let all = [
        (ShopModule::Agents, rules.agents.enabled || rules.agents.applications_open || has(Agent::KIND.number)),
        (ShopModule::Enquiries, look.is_some_and(|look| look.contact.form) || has(Enquiry::KIND.number)),
        (ShopModule::GiftCards, has(GiftCard::KIND.number)),
        (ShopModule::MiniPrograms, !sign_in.wechat_apps.is_empty() || sign_in.alipay_app.is_some()),
        (ShopModule::Newsletter, newsletter.is_some_and(|one| one.enabled) || has(Subscriber::KIND.number)),
        (ShopModule::PaymentProviders, takes_test_money || of_providers.into_iter().any(has)),
        (ShopModule::Reviews, rows.review_settings()?.enabled || has(Review::KIND.number)),
    ];
    Ok(all.into_iter().filter_map(|(module, is_used)| is_used.then_some(module)).collect())
}
