//! Finds the buyer's openid for JSAPI of WeChat Pay and Alipay. A user has another one in each app.

use agora_api_base::{
    endpoint::Call,
    request::{check::Check, headers::Reading},
    response::problem::ApiResult,
    shared::wechat_apps::{proven_openid, sign_in_settings},
};
use agora_api_providers::registry::active_account;
use agora_domain::{
    order::PaymentMethod,
    payments::{NewPayment, PaymentScene, ProviderAccount},
};

/// Returns the app and the openid for a request that needs one and has none: those of the proof, or
/// those with which the order's customer has signed in.
///
/// # Errors
/// 400 if the proof is not valid, or if several apps are possible.
pub async fn find_openid(
    call: &Call,
    request: &NewPayment,
    app_id: Option<&str>,
    proof: Option<&str>,
) -> ApiResult<Option<(String, String)>> {
    let has_openids = matches!(request.provider, PaymentMethod::Wechat | PaymentMethod::Alipay);
    if !has_openids || request.scene != PaymentScene::Jsapi || request.payer.openid.is_some() {
        return Ok(None);
    }
    let mut found = match proof {
        Some(proof) => Vec::from_iter(proven_openid(&call.api, proof)),
        None => known_openids(call, request, app_id).await?,
    };
    found.retain(|(app, _)| app_id.is_none_or(|named| named == app.as_str()));
    let mut check = Check::default();
    if proof.is_some() && found.is_empty() {
        check.wrong("/openid_proof", "INVALID", "has expired or is of another app");
    } else if found.len() > 1 {
        check.wrong("/app_id", "REQUIRED", "is required for a buyer who uses several apps");
    }
    Ok(check.done(Some(found.pop()))?)
}

/// Returns the openids in the named app, or else in all apps of the merchant.
async fn known_openids(call: &Call, request: &NewPayment, named: Option<&str>) -> ApiResult<Vec<(String, String)>> {
    let view = call.view(Reading::One).await?;
    let order = view.order(request.order)?.filter(|order| call.may_use_order(order.id, order.account));
    let Some((order, account)) = order.zip(active_account(&view, request.provider)?) else {
        return Ok(Vec::new());
    };
    if request.provider == PaymentMethod::Alipay {
        let Some(app) = sign_in_settings(&view)?.alipay_app else { return Ok(Vec::new()) };
        let user = view.alipay_user(order.account, &app.app_id)?;
        return Ok(Vec::from_iter(user.map(|user| (app.app_id, user))));
    }

    let account: ProviderAccount = account.read()?;
    let mut apps: Vec<&str> = named.map_or_else(|| account.app_ids().collect(), |named| vec![named]);
    apps.sort_unstable();
    apps.dedup();
    let mut found = Vec::new();
    for app in apps {
        found.extend(view.wechat_openid(order.account, app)?.map(|openid| (app.to_owned(), openid)));
    }
    Ok(found)
}
