//! `/gift-cards`. A card pays at `/orders/{order_no}/gift-cards`.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, FieldChanges},
    endpoint::{Call, Endpoint, JsonBody, written_document},
    request::{
        body::Nothing,
        check::Check,
        headers::Reading,
        inputs::{FreeText, GivenEmail, GivenTime, Omittable, Ranged},
    },
    response::{
        money::{GivenMoney, MoneyView},
        page::PageView,
        problem::{ApiResult, Code, Problem},
        schema::about,
        typed::{Created, Json},
    },
    shared::gift_codes::{GiftCardBalance, GiftCardCode, card_of_code, new_code, revealed_code},
};
use agora_domain::{
    Document,
    document::{DocumentId, DocumentRequest, ListKey},
    money::AMOUNT_MINOR_MAX,
    order::GiftCardObstacle,
    payments::{GiftCard, GiftCardAction, GiftCardSource},
    people::Permission::{CustomersRead, WalletsWrite},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::movements::{GiftCardMovement, movements};

const ALL: &str = "/api/v2/gift-cards";
const ONE: &str = "/api/v2/gift-cards/{gift_card_id}";

type GivenNote = FreeText<{ GiftCard::NOTE_CHARS_MAX }>;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(ALL, Access::Shop, "listGiftCards", list)
            .needs(CustomersRead)
            .about("Lists gift cards with their balances, newest first.")
            .reads(&["last_characters", "order_no", "limit", "cursor"])
            .describes(parameter),
        Endpoint::write(Method::POST, ALL, "issueGiftCard", issue)
            .needs(WalletsWrite)
            .about("Issues a gift card. Only this response has its code."),
        Endpoint::sign_in("/api/v2/gift-cards/balance", "checkGiftCard", balance)
            .about("Returns the balance of a gift card to anybody who has its code.")
            .may_fail_with(&[Code::NotFound]),
        Endpoint::get(ONE, Access::Shop, "getGiftCard", read)
            .needs(CustomersRead)
            .about("Returns a gift card with its balance and its movements."),
        documents::patch::<GiftCard, _>(ONE, "changeGiftCard", GiftCardPatch::into_changes)
            .needs(WalletsWrite)
            .about("Disables or enables a gift card, or changes its expiry or its note."),
        documents::perform::<GiftCard, _>("/api/v2/gift-cards/{gift_card_id}/adjust", "adjustGiftCard", adjustment)
            .needs(WalletsWrite)
            .about("Adds an amount to a gift card, or takes it off if it is negative."),
        documents::perform::<GiftCard, _>("/api/v2/gift-cards/{gift_card_id}/resend", "resendGiftCard", resending)
            .needs(WalletsWrite)
            .about("Sends the code of a gift card to its buyer or its recipient again."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    let text = match name {
        "last_characters" => "Selects by the last four characters of the code, or of one that an import has replaced.",
        "order_no" => "Selects the cards that this order has sold, or was refunded to.",
        _ => return None,
    };
    Some(about(json!({"type": "string"}), text))
}

/// A gift card with its present balance.
#[derive(Serialize, JsonSchema)]
struct GiftCardDetails {
    #[serde(flatten)]
    card: DocumentView<GiftCard>,
    /// The money that is left.
    balance: MoneyView,
    /// Why it pays nothing; null if it can be used.
    obstacle: Option<GiftCardObstacle>,
    /// The latest changes of the balance, newest first. Not in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    movements: Option<Vec<GiftCardMovement>>,
}

fn details(call: &Call, view: &ReadView, document: &Document) -> ApiResult<GiftCardDetails> {
    let shop = &call.api.shop;
    let mut stored = view.gift_card(document.id)?.ok_or_else(|| Problem::storage("a gift card has no account"))?;
    stored.card.email = stored.card.email.map(|email| call.caller.shown_email(email));

    Ok(GiftCardDetails {
        obstacle: view.gift_card_obstacle(&stored, &shop.rules()?.checkout, shop.wall_ms())?,
        balance: stored.balance.into(),
        card: DocumentView::with(stored.card, document, document.index),
        movements: None,
    })
}

async fn list(call: Call) -> ApiResult<Json<PageView<GiftCardDetails>>> {
    let ending = call.query()?.given("last_characters").map(|typed| GiftCard::ending_in(&GiftCard::ending_of(typed)));
    let key = call.order_in_query()?.map(GiftCard::of_order).or(ending).unwrap_or(ListKey::ALL);
    documents::sorted_page_of::<GiftCard, _>(&call, key, true, |view, document| {
        ending.is_none_or(|key| document.keys.contains(&key)).then(|| details(&call, view, document)).transpose()
    })
    .await
}

async fn read(call: Call, id: DocumentId<GiftCard>) -> ApiResult<Json<GiftCardDetails>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;

    let body = GiftCardDetails { movements: Some(movements(&view, document.id)?), ..details(&call, &view, &document)? };
    Ok(Json::new(&body).version(document.version).read(&view))
}

async fn balance(call: Call, JsonBody(given): JsonBody<GiftCardCode>) -> ApiResult<Json<GiftCardBalance>> {
    let (view, stored) = card_of_code(&call, given, None).await?;
    Ok(Json::new(&GiftCardBalance::of(&call.api, &view, &stored)?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewGiftCard {
    amount: GivenMoney<1>,
    expires_at: Option<GivenTime>,
    email: Option<GivenEmail>,
    note: Option<GivenNote>,
}

/// A new gift card with its code.
#[derive(Serialize, JsonSchema)]
struct IssuedGiftCard {
    #[serde(flatten)]
    card: DocumentView<GiftCard>,
    /// Anybody who has it can spend the card.
    code: String,
}

async fn issue(call: Call, JsonBody(given): JsonBody<NewGiftCard>) -> ApiResult<Created<IssuedGiftCard>> {
    let mut check = Check::default();
    let expires_at = check.value("/expires_at", given.expires_at);
    let email = check.value("/email", given.email);
    let note = check.value("/note", given.note).unwrap_or_default();
    let amount = check.read("/amount", given.amount);
    let card = GiftCard { expires_at, email, note, ..GiftCard::new(GiftCardSource::Issued, check.done(amount)?) };

    // A retry draws another code, and gets the stored card with the first one.
    let key = call.key(&DocumentRequest::create(&card).into())?;
    let card = card.with_code(new_code(&call.api)?);
    let written = call.write_under(key, DocumentRequest::create(&card)).await?;

    let document = written_document(&written)?;
    let card: GiftCard = document.read()?;
    let code = revealed_code(&call.api, &card).ok_or_else(|| Problem::storage("no key opens the code"))?;
    let body = IssuedGiftCard { card: DocumentView::with(card, document, written.index), code };
    let reply = Created::new(&body).at(documents::location::<GiftCard>(&written, ALL)?);
    Ok(reply.version(document.version).written(&written))
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct GiftCardPatch {
    disabled: Omittable<bool>,
    expires_at: Omittable<Option<GivenTime>>,
    note: Omittable<GivenNote>,
}

impl GiftCardPatch {
    fn into_changes(self) -> ApiResult<FieldChanges> {
        let mut check = Check::default();
        let mut changes = FieldChanges::default();
        changes.set("disabled", self.disabled.0);
        changes.read(&mut check, "expires_at", self.expires_at);
        changes.read(&mut check, "note", self.note);
        changes.done(check)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardAdjustment {
    /// In minor units of the card's currency. Must not be zero.
    amount_minor: Ranged<i64, { -AMOUNT_MINOR_MAX }, AMOUNT_MINOR_MAX>,
    /// Shown among the card's movements.
    reason: Option<GivenNote>,
}

fn adjustment(given: GiftCardAdjustment) -> ApiResult<GiftCardAction> {
    let mut check = Check::default();
    let reason = check.value("/reason", given.reason).unwrap_or_default();
    let minor = check.read("/amount_minor", given.amount_minor);
    if minor == Some(0) {
        check.wrong("/amount_minor", "INVALID", "must not be zero");
    }
    Ok(GiftCardAction::Adjust { amount_minor: check.done(minor)?, reason })
}

fn resending(Nothing {}: Nothing) -> ApiResult<GiftCardAction> {
    Ok(GiftCardAction::Resend)
}
