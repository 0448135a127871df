//! Hides printed coupon codes from staff who could spend them.
//!
//! A printed code is worth money to anybody who reads it, until it belongs to an account that is not
//! a guest's: anybody can enter a guest's e-mail address. Its status does not matter, because a coupon
//! can become available again.
//!
//! A code that is no coupon may be that of a gift card, which only owners may read.
//!
//! Every JSON response and every problem passes through [`mask_result`], so handlers need not know
//! where a code can appear. Only streams, such as tables and sockets, mask their own contents.

use std::sync::Arc;

use agora_actors::{ReadView, ShopRules};
use agora_domain::{
    Uid,
    buyers::Customer,
    document::ListKey,
    people::{Permission, Requester},
    pricing::{Coupon, CouponBatch},
};
use serde_json::{Value, json};

use crate::{
    access::auth::Caller,
    response::{
        problem::{ApiResult, Details, Problem},
        reply::Reply,
    },
    state::ApiState,
};

/// Names of the fields with codes as buyers have typed them.
const TYPED_FIELDS: [&str; 3] = ["coupon_code", "coupon_codes", "invalid_coupons"];
/// Names of the maps whose keys users choose.
const USER_MAPS: [&str; 4] = ["attributes", "metadata", "options", "promotion_names"];

/// The meaning of a JSON value, by the names of the fields that lead to it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum JsonPlace {
    Text,
    TypedCode,
    InUserMap,
}

impl JsonPlace {
    fn of_field(self, name: &str) -> Self {
        if self == Self::InUserMap || USER_MAPS.contains(&name) {
            Self::InUserMap
        } else if TYPED_FIELDS.contains(&name) || (self == Self::TypedCode && name == "code") {
            Self::TypedCode
        } else {
            Self::Text
        }
    }
}

/// Masks printed codes for a client that may not read all of them.
pub struct CodeMasks {
    rules: Arc<ShopRules>,
    rows: ReadView,
    /// Whether the client may read all coupons, so that only unknown codes are hidden.
    reads_coupons: bool,
    /// The client's name in [`Coupon::printed_by`], if it may read the codes that it has printed.
    printer: Option<String>,
    /// Has the key for the tags of a customer's masks. `None` for staff.
    tagger: Option<ApiState>,
}

impl CodeMasks {
    /// Returns `None` if no code is hidden from the client.
    ///
    /// # Errors
    /// 500 and 503 when the rows cannot be read.
    pub fn new(api: &ApiState, caller: Caller, requester: Requester) -> ApiResult<Option<Self>> {
        if !caller.may_be_staff {
            return Ok(None);
        }
        let (rows, rules) = (api.shop.read_local()?, api.shop.rules()?);
        let supervised = rows.approval_rules(&rules, requester)?.supervised_name();
        let may_print = caller.permissions.has(Permission::PromotionsWrite);
        let reads_coupons = may_print && supervised.is_none();

        // The rules learn of a batch only after its codes are in the rows.
        let hides_coupons =
            !reads_coupons && rows.document_ids::<CouponBatch>(ListKey::ALL, None, false).next().is_some();
        let hides_cards = !requester.is_owner() && rows.has_gift_cards();
        if !hides_coupons && !hides_cards {
            return Ok(None);
        }
        let tagger = caller.is_buyer().then(|| api.clone());
        Ok(Some(Self { rules, rows, reads_coupons, printer: supervised.filter(|_| may_print), tagger }))
    }

    /// Returns the mask of a coupon's code, if it is hidden.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn of_coupon(&self, coupon: &Coupon) -> ApiResult<Option<String>> {
        if self.reads_coupons || !coupon.is_printed() || (self.printer.is_some() && self.printer == coupon.printed_by) {
            return Ok(None);
        }
        let is_usable = match coupon.customer_id {
            Some(owner) => self.rows.content::<Customer>(owner.0)?.is_some_and(|customer| customer.is_guest()),
            None => true,
        };
        Ok(is_usable.then(|| self.tagged(format!("{}-…", coupon.batch), &coupon.code)))
    }

    /// Returns the mask of a code that a buyer has typed, if it is hidden.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn of_typed(&self, typed: &str) -> ApiResult<Option<String>> {
        if let Some(coupon) = self.coupon(typed)? {
            return self.of_coupon(&coupon);
        }
        let set = self.rules.pricing.set();
        let batches = set.batches.values().map(|batch| batch.code.as_str());
        let known = batches.chain(set.promotions.values().map(|promotion| promotion.code.as_str()));
        let code = Coupon::normal_code(typed);
        Ok(Coupon::masked_code(&code, known).map(|mask| self.tagged(mask, &code)))
    }

    /// Returns a text with masks for the whole codes in it, if any of them is hidden.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn of_text(&self, text: &str) -> ApiResult<Option<String>> {
        let mut masked: Option<String> = None;
        let words = text.split(|one: char| !one.is_ascii_alphanumeric() && one != '-' && one != '_');
        for word in words.filter(|word| Coupon::has_printed_form(word)) {
            let Some(coupon) = self.coupon(word)? else { continue };
            if let Some(mask) = self.of_coupon(&coupon)? {
                masked = Some(masked.as_deref().unwrap_or(text).replace(word, &mask));
            }
        }
        Ok(masked)
    }

    /// Replaces the masks that a client has sent back with the stored codes. Equal masks stand for
    /// their codes in order.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn unmask(&self, sent: &mut [String], stored: &[String]) -> ApiResult<()> {
        for code in stored {
            let Some(mask) = self.of_typed(code)? else { continue };
            if let Some(place) = sent.iter_mut().find(|one| **one == mask) {
                place.clone_from(code);
            }
        }
        Ok(())
    }

    /// Makes a customer's masks distinct, so that a page can tell which code of a cart is rejected.
    fn tagged(&self, mask: String, code: &str) -> String {
        let Some(api) = &self.tagger else { return mask };
        let [high, low, ..] = api.tokens.mark("mask", Uid::hash_of(code.as_bytes()).0);
        format!("{mask}{high:02X}{low:02X}")
    }

    fn coupon(&self, code: &str) -> ApiResult<Option<Coupon>> {
        let Some(document) = self.rows.document_by_code::<Coupon>(&Coupon::normal_code(code))? else { return Ok(None) };
        Ok(Some(document.read()?))
    }

    /// Returns whether anything was masked.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn mask_json(&self, body: &mut Value) -> ApiResult<bool> {
        let (mut pending, mut is_masked) = (vec![(body, JsonPlace::Text)], false);
        while let Some((value, place)) = pending.pop() {
            match value {
                Value::String(text) => {
                    let masked = if place == JsonPlace::TypedCode { self.of_typed(text)? } else { self.of_text(text)? };
                    if let Some(masked) = masked {
                        *text = masked;
                        is_masked = true;
                    }
                }
                Value::Array(items) => pending.extend(items.iter_mut().map(|item| (item, place))),
                Value::Object(fields) => {
                    pending.extend(fields.iter_mut().map(|(name, field)| (field, place.of_field(name))))
                }
                Value::Null | Value::Bool(_) | Value::Number(_) => {}
            }
        }
        Ok(is_masked)
    }

    async fn mask_reply(&self, mut reply: Reply) -> ApiResult<Reply> {
        if !reply.is_json() {
            return Ok(reply);
        }
        let bytes = reply.take_body().await?;
        let mut body: Value = serde_json::from_slice(&bytes).map_err(Problem::storage)?;
        Ok(if self.mask_json(&mut body)? { reply.with_body(body.to_string()) } else { reply.with_body(bytes) })
    }

    fn mask_problem(&self, problem: &mut Problem) -> ApiResult<()> {
        let mut details = json!(problem.details);
        // The detail names only the first invalid coupon.
        if let Some(typed) = details["invalid_coupons"][0]["code"].as_str()
            && let Some(mask) = self.of_typed(typed)?
        {
            problem.detail = problem.detail.replace(typed, &mask).into();
        }
        if let Some(masked) = self.of_text(&problem.detail)? {
            problem.detail = masked.into();
        }
        if self.mask_json(&mut details)? {
            problem.details = Some(Box::new(Details::Coded(details)));
        }
        Ok(())
    }
}

/// Masks the codes in a message that no request has asked for, if staff may read it.
///
/// # Errors
/// 500 and 503 when the rows cannot be read.
pub fn mask_for_staff(api: &ApiState, reader: Caller, message: &mut Value) -> ApiResult<()> {
    let masks = CodeMasks::new(api, reader, Requester::of(reader.principal.actor()))?;
    masks.map_or(Ok(()), |masks| masks.mask_json(message).map(drop))
}

/// Masks the codes in the result of a handler.
///
/// # Errors
/// The handler's problem, and 500 or 503 when the rows cannot be read.
pub(crate) async fn mask_result(
    api: &ApiState,
    caller: Caller,
    requester: Requester,
    result: ApiResult<Reply>,
) -> ApiResult<Reply> {
    // The handler may have written something.
    match (CodeMasks::new(api, caller, requester), result) {
        (Ok(None), result) => result,
        (Ok(Some(masks)), Ok(reply)) => masks.mask_reply(reply).await.map_err(Problem::after_write),
        (Ok(Some(masks)), Err(mut problem)) => {
            masks.mask_problem(&mut problem).map_err(Problem::after_write)?;
            Err(problem)
        }
        (Err(problem), _) => Err(problem.after_write()),
    }
}
