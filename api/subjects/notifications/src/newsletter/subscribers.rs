//! `/subscribers` and `/config/newsletter` for staff, who can end a subscription but never begin one.

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, misuse::WatchedClient},
    documents::{self, DocumentView, path_id},
    endpoint::{Call, Endpoint, NoBody},
    forms::{Form, replace},
    kinds::NewsletterSettings,
    request::{body::Nothing, headers::Reading, parameters},
    response::{page::PageView, problem::ApiResult, text::Text, typed::Json},
    shared::buyers::mail_consent::MailConsent,
};
use agora_domain::{
    AccountId, Document,
    buyers::{ConsentProof, Subscriber, SubscriberStatus},
    document::ListKey,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

const SETTINGS: &str = "/api/v2/config/newsletter";
static FORM: Form<NewsletterSettings> = Form::plain();

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        replace::read::<NewsletterSettings>(SETTINGS, "getNewsletterSettings")
            .needs(Permission::SettingsRead)
            .about("Returns whether visitors can sign up for the newsletter."),
        replace::write(&FORM, SETTINGS, "replaceNewsletterSettings")
            .needs(Permission::SettingsWrite)
            .about("Turns the sign-up for the newsletter on or off. Links that were sent keep working."),
        Endpoint::get("/api/v2/subscribers", Access::Shop, "listSubscribers", list)
            .needs(Permission::CustomersRead)
            .about("Lists the addresses that have subscribed or unsubscribed, newest first.")
            .reads(&["email", "limit", "cursor"])
            .describes(|name| (name == "email").then(|| parameters::like("ada@example.com", "Selects one address."))),
        Endpoint::get("/api/v2/subscribers/{subscriber_id}", Access::Shop, "getSubscriber", read)
            .needs(Permission::CustomersRead)
            .about("Returns a subscriber with the proof of the consent."),
        Endpoint::act(Method::POST, "/api/v2/subscribers/{subscriber_id}/unsubscribe", "endSubscription", end)
            .needs(Permission::CustomersWrite)
            .requires(Access::Shop)
            .about("Stops all offers to an address, until its owner signs up again."),
    ]
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Subscriber")]
struct SubscriberView {
    #[serde(flatten)]
    subscriber: DocumentView<Subscriber>,
    email: String,
    /// The latest double opt-in. Null if there was none, or the client sees only masked contact data.
    proof: Option<ConsentProof>,
    /// The registered customer with this address, or else the guest.
    customer_id: Option<Text<AccountId>>,
}

fn shown(call: &Call, view: &ReadView, document: &Document) -> ApiResult<SubscriberView> {
    WatchedClient::new(&call.api, call.caller.principal).count_buyer(document.id);
    let mut subscriber: Subscriber = document.read()?;
    let consent = MailConsent::of(view, &subscriber.email)?;
    if consent.is_declined() {
        subscriber.status = SubscriberStatus::Unsubscribed;
    }

    Ok(SubscriberView {
        customer_id: consent.accounts.first().map(|account| Text(account.account_id)),
        email: call.caller.shown_email(consent.email),
        proof: subscriber.proof.take().filter(|_| call.caller.sees_contacts),
        subscriber: DocumentView::with(subscriber, document, document.index),
    })
}

async fn list(call: Call) -> ApiResult<Json<PageView<SubscriberView>>> {
    let key = call.query()?.given("email").map_or(ListKey::ALL, |email| Subscriber::with_email(email.trim()));
    documents::sorted_page_of::<Subscriber, _>(&call, key, true, |view, document| {
        shown(&call, view, document).map(Some)
    })
    .await
}

async fn read(call: Call) -> ApiResult<Json<SubscriberView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, path_id::<Subscriber>(&call)?)?;
    Ok(Json::new(&shown(&call, &view, &document)?).read(&view))
}

async fn end(call: Call, _: NoBody) -> ApiResult<Json<Nothing>> {
    let view = call.view(Reading::One).await?;
    let subscriber: Subscriber = documents::find(&view, path_id::<Subscriber>(&call)?)?.read()?;

    MailConsent::of(&view, &subscriber.email)?.unsubscribe(&call).await?;
    Ok(crate::empty_reply())
}
