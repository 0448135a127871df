//! `/gift-cards`. A card pays at `/orders/{order_no}/gift-cards`.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, JsonBody, Valid, written_document},
    request::{
        body::Nothing,
        check::Check,
        checked_body::{Checked, CheckedRule, Patch, ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, GivenEmail, GivenTime, Omittable, Ranged},
        parameters,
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
    id::PrefixedId,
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
const ADJUST: &str = "/api/v2/gift-cards/{gift_card_id}/adjust";
const RESEND: &str = "/api/v2/gift-cards/{gift_card_id}/resend";

type GivenNote = FreeText<{ GiftCard::NOTE_CHARS_MAX }>;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(ALL, Access::Shop, "listGiftCards", list)
            .needs(CustomersRead)
            .about("Lists gift cards with their balances, newest first.")
            .reads(&["last_characters", "order_no", "withheld", "limit", "cursor"])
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
        documents::patch::<GiftCard, GiftCardPatch>(ONE, "changeGiftCard")
            .needs(WalletsWrite)
            .about("Disables or enables a gift card, or changes its expiry or its note."),
        documents::perform::<GiftCard, GiftCardAdjustment>(ADJUST, "adjustGiftCard", adjustment)
            .needs(WalletsWrite)
            .about("Adds an amount to a gift card, or takes it off if it is negative."),
        Endpoint::write(Method::POST, RESEND, "resendGiftCard", resend)
            .needs(WalletsWrite)
            .about("Sends the code of a gift card to its buyer or its recipient again."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    let text = match name {
        "last_characters" => "Selects by the last four characters of the code, or of one that an import has replaced.",
        "order_no" => "Selects the cards that this order has sold, or was refunded to.",
        "withheld" => return Some(parameters::switch("1 selects the cards whose buyer waits for a withheld code.")),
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
        obstacle: view.gift_card_obstacle(&stored, &shop.rules()?.checkout, shop.now_ms())?,
        balance: stored.balance.into(),
        card: DocumentView::with(stored.card, document, document.index),
        movements: None,
    })
}

async fn list(call: Call) -> ApiResult<Json<PageView<GiftCardDetails>>> {
    let ending = call.query()?.given("last_characters").map(|typed| GiftCard::ending_in(&GiftCard::ending_of(typed)));
    let withheld = call.query()?.read_switch("withheld", "cards whose code is withheld")?.then_some(GiftCard::WITHHELD);
    let key = call.order_in_query()?.map(GiftCard::of_order).or(ending).or(withheld).unwrap_or(ListKey::ALL);
    documents::sorted_page_of::<GiftCard, _>(&call, key, true, |view, document| {
        let is_wanted = [ending, withheld].iter().flatten().all(|key| document.keys.contains(key));
        is_wanted.then(|| details(&call, view, document)).transpose()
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

#[apply(ValidFields)]
#[errors_first(expires_at, email, note)]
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

async fn issue(call: Call, Valid(given): Valid<NewGiftCard>) -> ApiResult<Created<IssuedGiftCard>> {
    let card = GiftCard {
        expires_at: given.expires_at,
        email: given.email,
        note: given.note.unwrap_or_default(),
        ..GiftCard::new(GiftCardSource::Issued, given.amount)
    };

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

#[apply(Patch)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("minProperties" = 1))]
struct GiftCardPatch {
    disabled: Omittable<bool>,
    expires_at: Omittable<Option<GivenTime>>,
    note: Omittable<GivenNote>,
}

#[apply(ValidFields)]
#[errors_first(reason)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct GiftCardAdjustment {
    /// In minor units of the card's currency. Must not be zero.
    amount_minor: Ranged<i64, { -AMOUNT_MINOR_MAX }, AMOUNT_MINOR_MAX>,
    /// Shown among the card's movements.
    reason: Option<GivenNote>,
}

impl CheckedRule for GiftCardAdjustment {
    fn check_rules(&self, check: &mut Check) {
        check.require(self.amount_minor.0.0 != Some(0), "/amount_minor", "must not be zero");
    }
}

fn adjustment(given: Checked<GiftCardAdjustment>) -> GiftCardAction {
    GiftCardAction::Adjust { amount_minor: given.amount_minor, reason: given.reason.unwrap_or_default() }
}

async fn resend(call: Call, id: DocumentId<GiftCard>, _: JsonBody<Nothing>) -> ApiResult<Json<DocumentView<GiftCard>>> {
    let request = DocumentRequest::perform::<GiftCard>(id.uid(), &GiftCardAction::Resend);
    let key = call.key(&request.clone().into())?;

    let view = call.view(Reading::One).await?;
    let order = view.content::<GiftCard>(id.uid())?.and_then(|card| card.order_id);
    let command = call.resend_code(&view, order, request)?;
    drop(view);

    documents::shown(&call.write_under(key, command).await?)
}
