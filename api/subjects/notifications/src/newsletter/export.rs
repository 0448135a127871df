//! The addresses that may get offers, or those that have declined them. No file has both, so that a
//! program which ignores a column cannot write to the wrong ones.

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, misuse::WatchedClient},
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        download::{download, table_format},
        problem::{ApiResult, Code, Problem},
        reply::Reply,
    },
    shared::{buyers::mail_consent::MailConsent, settings::settings_in},
};
use agora_domain::{
    Uid,
    buyers::{Customer, Subscriber},
    document::{ListKey, TERMS_LEVEL},
    id::PrefixedId,
    people::Permission,
};
use agora_tables::{TableColumn, TableWriter};

use super::unsubscribe::StopLink;

const COLUMNS: &[TableColumn] = &[
    TableColumn::text("email"),
    TableColumn::text("name"),
    TableColumn::code("language"),
    TableColumn::code("accepts_marketing"),
    TableColumn::code("consent"),
    TableColumn::code("unsubscribe_url"),
    TableColumn::code("requested_at"),
    TableColumn::code("requested_from"),
    TableColumn::code("confirmed_at"),
    TableColumn::code("confirmed_from"),
    TableColumn::text("wording"),
];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/exports/subscribers", Access::Shop, "exportSubscribers", export)
            .needs(Permission::CustomersRead)
            .about("Returns the subscribers and the customers who have agreed to offers as a file, each address once.")
            .reads(&["format", "bom", "declined"])
            .describes(|name| {
                (name == "declined").then(|| parameters::switch("1 returns those who have declined instead."))
            }),
    ]
}

async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let wants_declined = call.query()?.read_switch("declined", "addresses that have declined")?;
    call.require_level(TERMS_LEVEL)?;
    if !call.caller.sees_contacts {
        return Err(Problem::new(Code::Forbidden, "the export needs unmasked contact data: ask an owner"));
    }

    let view = call.view(Reading::One).await?;
    let origin = settings_in(&view, &call.api.shop)?.public_url;
    let api = call.api.clone();
    let reader = WatchedClient::new(&call.api, call.caller.principal);
    let name = if wants_declined { "unsubscribed" } else { "subscribers" };
    download(&call, view, name, format, move |view, output| {
        let mut file = TableWriter::begin(output, format, "Newsletter", COLUMNS)?;
        let subscribers = view.document_ids::<Subscriber>(ListKey::ALL, None, false).map(|id| id.map(PrefixedId::uid));
        let customers = view.document_ids::<Customer>(ListKey::ALL, None, false).map(|id| id.map(PrefixedId::uid));

        for id in subscribers.chain(customers) {
            let id = id.map_err(std::io::Error::other)?;
            if let Some(consent) = consent_held_by(view, id)?
                && consent.is_declined() == wants_declined
                && let Some(source) = source_of(&consent)
            {
                reader.count_buyer(id);
                let account = consent.accounts.first().map(|account| account.account_id);
                let url = origin.as_deref().map(|origin| StopLink::new(&api, &consent.email, account).url(origin));
                file.row(&cells(view, consent, source, url.unwrap_or_default())?)?;
            }
        }
        file.finish()
    })
    .await
}

/// Up to three documents have the same address, and only one is its holder.
fn consent_held_by(view: &ReadView, id: Uid) -> ApiResult<Option<MailConsent>> {
    let email = match view.content::<Customer>(id)? {
        Some(customer) => customer.email,
        None => view.content::<Subscriber>(id)?.map(|subscriber| subscriber.email),
    };
    let Some(email) = email else { return Ok(None) };

    let consent = MailConsent::of(view, &email)?;
    let subscriber = consent.subscriber.as_ref().map(|(document, _)| document.id);
    let holder = subscriber.or(consent.accounts.first().map(|account| account.account_id.0));
    Ok((holder == Some(id)).then_some(consent))
}

/// Anybody can register with an address and agree, so that alone does not count. Only staff agree for a guest.
fn source_of(consent: &MailConsent) -> Option<&'static str> {
    if consent.is_declined() {
        return Some("DECLINED");
    }
    if consent.is_subscribed() {
        return Some("DOUBLE_OPT_IN");
    }

    let has_agreed =
        |one: &&Customer| one.accepts_marketing == Some(true) && (one.is_known_to_shop() || one.is_guest());
    consent.accounts.iter().find(has_agreed).map(|one| if one.imported.is_some() { "IMPORT" } else { "ACCOUNT" })
}

fn cells(view: &ReadView, consent: MailConsent, source: &str, url: String) -> ApiResult<Vec<String>> {
    let known = consent.accounts.iter().find(|account| account.is_known_to_shop());
    let name = known.map_or(Ok(None), |account| view.customer_name(account.account_id))?;
    let language = consent.language().map(|language| language.tag().to_owned());
    let accepts_marketing = if consent.is_declined() { "no" } else { "yes" };

    let mut cells = vec![consent.email, name.unwrap_or_default(), language.unwrap_or_default()];
    cells.extend([accepts_marketing.to_owned(), source.to_owned(), url]);
    if let Some(proof) = consent.subscriber.and_then(|(_, subscriber)| subscriber.proof) {
        cells.extend([proof.requested_at.to_string(), proof.requested_from]);
        cells.extend([proof.confirmed_at.to_string(), proof.confirmed_from, proof.wording]);
    }
    cells.resize(COLUMNS.len(), String::new());
    Ok(cells)
}
