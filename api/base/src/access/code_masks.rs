//! Hides the printed codes that a buyer has entered in a cart from staff, who could spend them.

use std::{cmp::Reverse, sync::Arc};

use agora_actors::ShopRules;
use agora_domain::pricing::Coupon;
use serde_json::{Value, json};

use crate::{
    access::readers::sees_unused_codes,
    endpoint::Call,
    response::problem::{ApiResult, Details, Problem},
};

/// Masks printed codes for a client that may not read them.
pub struct CodeMasks(Arc<ShopRules>);

impl CodeMasks {
    /// Returns `None` if the client may read all codes.
    ///
    /// # Errors
    /// 500 when the rules cannot be read.
    pub fn of(call: &Call) -> ApiResult<Option<Self>> {
        Ok(if sees_unused_codes(call.caller) { None } else { Some(Self(call.api.shop.rules()?)) })
    }

    /// Masks the `coupon_codes` of a cart wherever it repeats them.
    pub fn mask_cart(&self, cart: &mut Value) {
        let entered = cart["coupon_codes"].as_array().into_iter().flatten().filter_map(Value::as_str);
        replace(&self.masks(entered), cart);
    }

    /// Masks the codes of a cart in the rejection of its checkout. A stored rejection may also name
    /// codes that have left the cart since.
    pub fn mask_problem(&self, entered: &[String], problem: &mut Problem) {
        let mut details = json!(problem.details);
        let coupons = details["invalid_coupons"].as_array().into_iter().flatten().chain([&details]);
        let named = coupons.filter_map(|coupon| coupon["code"].as_str());
        let masks = self.masks(named.chain(entered.iter().map(String::as_str)));
        for (code, mask) in &masks {
            problem.detail = problem.detail.replace(code, mask).into();
        }
        if problem.details.is_some() && !masks.is_empty() {
            replace(&masks, &mut details);
            problem.details = Some(Box::new(Details::Coded(details)));
        }
    }

    /// Replaces the masks that a client has sent back with the stored codes. Equal masks stand for
    /// their codes in order.
    pub fn unmask(&self, sent: &mut [String], stored: &[String]) {
        for code in stored {
            let Some(mask) = self.mask(code) else { continue };
            if let Some(place) = sent.iter_mut().find(|one| **one == mask) {
                place.clone_from(code);
            }
        }
    }

    fn mask(&self, code: &str) -> Option<String> {
        Coupon::masked_code(code, self.0.pricing.set().batches.values().map(|batch| batch.code.as_str()))
    }

    /// Returns codes with their masks, the longest first, because one code may contain another.
    fn masks<'a>(&self, codes: impl Iterator<Item = &'a str>) -> Vec<(String, String)> {
        let mut masks: Vec<_> = codes.filter_map(|code| Some((code.to_owned(), self.mask(code)?))).collect();
        masks.sort_by_key(|(code, _)| Reverse(code.len()));
        masks
    }
}

fn replace(masks: &[(String, String)], value: &mut Value) {
    let mut pending = vec![value];
    while let Some(value) = pending.pop() {
        match value {
            Value::String(text) => masks.iter().for_each(|(code, mask)| *text = text.replace(code, mask)),
            Value::Array(items) => pending.extend(items),
            Value::Object(fields) => pending.extend(fields.values_mut()),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}
