//! The codes of gift cards. A code travels only in bodies, and no command contains it in the clear.

use agora_actors::{Consistency, ReadView, read::StoredGiftCard};
use agora_domain::{
    Command, OrderId, Uid,
    buyers::{Customer, CustomerAction},
    document::{DocumentRequest, Stored},
    order::GiftCardObstacle,
    payments::{GiftCard, SealedGiftCode},
    people::Permission,
    pricing::Coupon,
    time::Timestamp,
};
use ring::rand::{SecureRandom, SystemRandom};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    access::{auth::Principal, identity::read, tokens::readable_password},
    endpoint::Call,
    request::{check::Check, inputs::FreeText},
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
    },
    state::ApiState,
    vault::KeyVault,
};

/// The reason why a code is not sent.
pub const UNCONFIRMED_ADDRESS: &str =
    "staff have changed the buyer's e-mail address: an owner must check it, and send the code again";

impl Call {
    pub fn is_staff_below_owner(&self) -> bool {
        matches!(self.principal(), Principal::Staff(_)) && !self.requester().is_owner()
    }

    /// Whether the client may decide who gets the codes of an order: an owner, or a program with `wallets:write`.
    pub fn may_pass_gift_codes(&self) -> bool {
        self.may(Permission::WalletsWrite) && !self.is_staff_below_owner()
    }

    /// Returns the command that sends a code again, and confirms the address of the order's buyer if it must.
    ///
    /// # Errors
    /// 409 if the client cannot confirm it.
    pub fn resend_code(&self, view: &ReadView, order: Option<OrderId>, resend: DocumentRequest) -> ApiResult<Command> {
        let Some(buyer) = unconfirmed_buyer(view, order)? else { return Ok(resend.into()) };
        if !self.may_pass_gift_codes() && !self.is_retry(view)? {
            return Err(Problem::new(Code::InvalidTransition, UNCONFIRMED_ADDRESS));
        }
        Ok(Command::Documents(vec![resend, buyer.request(&CustomerAction::ConfirmEmail)]))
    }
}

/// Returns the buyer of an order, if staff may read the buyer's mail and so have the order's token.
///
/// # Errors
/// Storage errors.
pub fn unconfirmed_buyer(view: &ReadView, order: Option<OrderId>) -> ApiResult<Option<Stored<Customer>>> {
    let Some(order) = order.map_or(Ok(None), |id| view.order(id))? else { return Ok(None) };
    let Some(buyer) = view.stored::<Customer>(order.account.0)? else { return Ok(None) };
    let Some(index) = buyer.staff_email_index else { return Ok(None) };

    let is_checkout = order.replaces().is_none() && order.adds_to().is_none();
    let has_typed_address = buyer.is_guest() && !buyer.is_adopted() && is_checkout && order.steps[0].index > index;
    Ok((!has_typed_address).then_some(buyer))
}

/// Replaces the codes of cards among the codes of coupons with their endings, because the feed keeps a cart's
/// contents. Count a buyer's guesses first. Those of other clients have no limit, so only the form of their codes counts.
///
/// # Errors
/// 500 and 503 when the rows cannot be read.
pub fn hide_card_codes(call: &Call, codes: &mut [String]) -> ApiResult<()> {
    if codes.is_empty() {
        return Ok(());
    }

    let view = call.api.shop.read_local()?;
    let rules = call.api.shop.rules()?;
    for code in codes {
        if rules.pricing.batch(code).is_some() || view.document_by_code::<Coupon>(code)?.is_some() {
            continue;
        }

        // A mistyped code gives nearly as much away.
        let has_form = code.split(['-', ' ']).map(str::len).eq([4; 4]) && view.has_gift_cards();
        let card = || view.document_by_code::<GiftCard>(&code_hash(&call.api, code));
        if has_form || (call.caller.is_buyer() && card()?.is_some()) {
            *code = format!("****{}", GiftCard::ending_of(code));
        }
    }
    Ok(())
}

/// Returns [`GiftCard::code_hash`]. It is keyed, because an imported code may be short enough to try them all.
pub fn code_hash(api: &ApiState, typed: &str) -> String {
    Uid::hash_of(&api.tokens.mark(&format!("gift card:{}", GiftCard::normal_code(typed)), 0)).to_string()
}

/// Returns a code of 80 random bits.
///
/// # Errors
/// 500 if the system has no randomness.
pub fn new_code(api: &ApiState) -> ApiResult<SealedGiftCode> {
    let mut bytes = [0; 32];
    SystemRandom::new().fill(&mut bytes).map_err(|_| Problem::new(Code::Internal, "the system has no randomness"))?;
    let code = readable_password(&bytes).to_uppercase();

    let mut sealed = Some(code.clone());
    KeyVault::new(&api.config.keyring).conceal(&mut sealed);
    Ok(SealedGiftCode { last_characters: GiftCard::ending_of(&code), hash: code_hash(api, &code), sealed })
}

pub fn revealed_code(api: &ApiState, card: &GiftCard) -> Option<String> {
    let mut code = card.sealed_code.clone();
    KeyVault::new(&api.config.keyring).reveal(&mut code);
    code
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GiftCardCode {
    /// The code of the card. Case, spaces and hyphens do not matter.
    code: FreeText<{ GiftCard::CODE_CHARS_MAX }>,
}

/// Returns the card whose code a client has sent.
///
/// # Errors
/// 404 for an unknown code, and 429 after too many of them.
pub async fn card_of_code(
    call: &Call,
    given: GiftCardCode,
    order: Option<OrderId>,
) -> ApiResult<(ReadView, StoredGiftCard)> {
    let GiftCardCode { code } = given;
    let mut check = Check::default();
    let code = check.read("/code", code);
    let hash = code_hash(&call.api, &check.done(code)?);

    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let found = view.document_by_code::<GiftCard>(&hash)?.map_or(Ok(None), |document| view.gift_card(document.id))?;
    call.api.limits.count_card_guesses(
        call.principal(),
        call.network,
        order.map(|id| id.0),
        u64::from(found.is_none()),
    )?;

    let unknown = || Problem::new(Code::NotFound, "no gift card has this code: check it for typing errors");
    Ok((view, found.ok_or_else(unknown)?))
}

/// A gift card as its holder sees it.
#[derive(Serialize, JsonSchema)]
pub struct GiftCardBalance {
    /// The last four characters of the code. Empty for a moment after a sale or a refund.
    last_characters: String,
    /// The money that is left.
    balance: MoneyView,
    /// The first instant at which it pays nothing; null for never.
    expires_at: Option<Timestamp>,
    /// Why it pays nothing; null if it can be used.
    obstacle: Option<GiftCardObstacle>,
    /// Only in the cards of an order, for its buyer and for programs with `wallets:write`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
}

impl GiftCardBalance {
    /// # Errors
    /// 500 when the rows cannot be read.
    pub fn of(api: &ApiState, view: &ReadView, stored: &StoredGiftCard) -> ApiResult<Self> {
        Ok(Self {
            last_characters: stored.card.last_characters.clone(),
            balance: stored.balance.into(),
            expires_at: stored.card.expires_at,
            obstacle: view.gift_card_obstacle(stored, &api.shop.rules()?.checkout, api.shop.now_ms())?,
            code: None,
        })
    }
}
