//! `/customers`: accounts with the number and the value of their orders, and how staff manage the
//! people behind them.

use std::{num::NonZeroU64, sync::Arc};

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity,
        tokens::readable_password,
    },
    endpoint::{Call, Endpoint},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        cursor::Cursor,
        fields::{nullable, present},
        headers::Reading,
        parameters,
    },
    response::{
        money::MoneyView,
        page::{self, CountedPageView, PageView, is_counted},
        problem::{ApiResult, Problem, Success, WasApplied},
        reply::Reply,
        schema::{self, about, body, boolean, code, count, id, object, of, one_of, or_null, string, time},
        text::Text,
        time::Time,
    },
    shared::{account_kind::account_kind, settings::settings_in},
};
use agora_domain::{
    Account, AccountId, Currency, Uid,
    agents::Agent,
    buyers::{
        Customer, CustomerAction, CustomerOrigin, CustomerStatus, PasswordReset, PastOrder, PastOrderList, Registration,
    },
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX, TEXT_CHARS_MAX},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
    quota::QuotaKey,
    time::Timestamp,
};
use agora_views::{
    ShopTables,
    customers::{CustomerEntry, CustomerSorting},
};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    account_search::AccountSelection,
    accounts::read_kind,
    buyers::{
        address_book::SavedAddressView,
        profile::{PHONE_CHARS_MAX, check_phone},
    },
    customer_actions::perform,
    identities::unlink_if_unverified,
    session_steps::salted_hash,
    wallets::{WalletView, wallets},
};

/// Maximum number of tags that a request can give a customer.
pub const TAGS_MAX: usize = 50;
/// Maximum number of a customer's past orders that are counted.
const PAST_ORDERS_MAX: usize = 10_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/customers", Access::Shop, "listCustomers", list)
            .needs(Permission::CustomersRead)
            .about("Lists accounts with the number and the value of their orders, by default the newest first.")
            .reads(&["q", "external_id", "kind", "sort", "count", "limit", "cursor"])
            .describes(parameter)
            .gives("CustomerPage"),
        Endpoint::get("/api/v2/customers/{account_id}", Access::Shop, "getCustomer", read)
            .needs(Permission::CustomersRead)
            .for_one_account()
            .about("Returns an account with the number and the value of its orders.")
            .gives("Customer"),
        Endpoint::write(Method::PATCH, "/api/v2/customers/{account_id}", "changeCustomer", patch)
            .needs(Permission::CustomersWrite)
            .about("Changes a customer's name, telephone number, level, status, consents to marketing, tags or note.")
            .takes("CustomerPatch")
            .gives("Customer"),
        Endpoint::write(
            Method::POST,
            "/api/v2/customers/{account_id}/reset-password",
            "resetCustomerPassword",
            reset_password,
        )
        .needs(Permission::CustomersWrite)
        .about("Gives a registered customer a new password, which only this response contains. All sessions end.")
        .may_take("Nothing")
        .gives("CustomerPassword"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "q" => {
            parameters::search("An id, a part of a name, or a whole e-mail address, telephone number or postal code.")
        }
        "kind" => about(one_of(&["customer", "house"]), "Selects by kind."),
        "sort" => parameters::sorting(&["-created_at", "created_at", "-last_order_at", "-spent"]),
        _ => return None,
    })
}

pub fn schemas() -> Value {
    let status = || one_of(&["ACTIVE", "DISABLED"]);
    json!({
        "CustomerPatch": body([
            ("name?", schema::label(NAME_CHARS_MAX)),
            ("phone?", schema::text(PHONE_CHARS_MAX)),
            ("level?", or_null(code(CODE_CHARS_MAX))),
            ("status?", status()),
            ("accepts_marketing?", boolean()),
            ("accepts_sms_marketing?", boolean()),
            ("tags?", schema::list_of(schema::label(NAME_CHARS_MAX), 0, TAGS_MAX)),
            ("note?", schema::text(TEXT_CHARS_MAX)),
        ]),
        "CustomerPassword": object([("password", string())]),
        "Customer": object([
            ("id", id("acc_")),
            ("name", string()),
            ("kind", one_of(&["customer", "house"])),
            ("wallets", schema::list("CurrencyWallet")),
            ("orders", count()),
            ("past_orders?", count()),
            ("related_ids?", json!({"type": "array", "items": id("acc_")})),
            ("spent", of("Money")),
            ("last_order_at?", time()),
            ("version", count()),
            ("log_index", count()),
            ("created_at", time()),
            ("level?", string()),
            ("growth?", count()), ("pending_growth?", count()),
            ("registration?", one_of(&["REGISTERED", "GUEST"])),
            ("email?", string()),
            ("phone?", string()),
            ("status?", status()),
            ("assigned_level?", string()),
            ("agent_id?", id(Agent::KIND.id_prefix)),
            ("referrer_id?", id(Agent::KIND.id_prefix)),
            ("addresses?", schema::list("SavedAddress")),
            ("needs_password?", boolean()),
            ("email_verified?", boolean()),
            ("invited_at?", time()),
            ("erased_at?", about(time(), "When the erasure of the personal data was requested.")),
            ("imported?", object([("number", or_null(string())), ("customer_since", or_null(time()))])),
            ("accepts_marketing?", boolean()),
            ("accepts_sms_marketing?", boolean()),
            ("tags?", json!({"type": "array", "items": string()})),
            ("note?", string()),
        ]),
        "CustomerPage": page::counted_schema("Customer"),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CustomerPatch {
    #[serde(default, deserialize_with = "present")]
    name: Option<String>,
    #[serde(default, deserialize_with = "present")]
    phone: Option<String>,
    #[serde(default, deserialize_with = "nullable")]
    level: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    status: Option<CustomerStatus>,
    #[serde(default, deserialize_with = "present")]
    accepts_marketing: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    accepts_sms_marketing: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    tags: Option<Vec<String>>,
    #[serde(default, deserialize_with = "present")]
    note: Option<String>,
}

#[derive(Serialize)]
pub struct CustomerView {
    id: Text<AccountId>,
    name: String,
    kind: &'static str,
    wallets: Vec<WalletView>,
    /// Orders that were not cancelled.
    orders: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    past_orders: Option<NonZeroU64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    related_ids: Vec<Text<AccountId>>,
    /// Total of the paid ones, in the currency of the shop.
    spent: MoneyView,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_order_at: Option<Time>,
    version: u64,
    log_index: u64,
    created_at: Time,
    /// The assigned level, or else the one reached with `growth`.
    #[serde(skip_serializing_if = "Option::is_none")]
    level: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    growth: Option<NonZeroU64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pending_growth: Option<NonZeroU64>,
    #[serde(flatten)]
    person: Option<CustomerPersonView>,
}

/// The fields of an account that has a [`Customer`].
#[derive(Serialize)]
struct CustomerPersonView {
    #[serde(skip_serializing_if = "Option::is_none")]
    registration: Option<Registration>,
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    phone: String,
    status: CustomerStatus,
    #[serde(skip_serializing_if = "Option::is_none")]
    assigned_level: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_id: Option<DocumentId<Agent>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    referrer_id: Option<DocumentId<Agent>>,
    addresses: Vec<SavedAddressView>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_password: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    email_verified: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    invited_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    erased_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    imported: Option<CustomerOrigin>,
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_marketing: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_sms_marketing: Option<bool>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    note: String,
}

impl CustomerView {
    fn read(
        call: &Call,
        rows: &ReadView,
        account: &Account,
        figures: &CustomerEntry,
        currency: Currency,
    ) -> ApiResult<Self> {
        let points = |quota| rows.quota_used(quota).map(NonZeroU64::new).map_err(Problem::storage);
        let rules = call.api.shop.rules()?;
        let mut view = Self {
            id: Text(account.id),
            name: account.name.clone(),
            kind: account_kind(account.kind),
            wallets: wallets(account),
            orders: figures.orders,
            past_orders: None,
            related_ids: Vec::new(),
            spent: MoneyView::from(figures.spent(currency)),
            last_order_at: figures.last_order_ms.map(Time),
            version: account.version,
            log_index: account.index,
            created_at: Time(account.created_ms),
            level: rows.customer_level(&rules, account.id)?,
            growth: points(QuotaKey::Growth(account.id))?,
            pending_growth: points(QuotaKey::PendingGrowth(account.id))?,
            person: None,
        };
        let customer = rows.content::<Customer>(account.id.0)?;
        let needs_password = customer.as_ref().is_some_and(Customer::needs_password);
        if let Some(Customer {
            registration,
            email,
            name,
            phone,
            status,
            level,
            agent_id,
            referrer_id,
            addresses,
            email_verified,
            invited_at,
            erased_at,
            imported,
            accepts_marketing,
            accepts_sms_marketing,
            tags,
            note,
            ..
        }) = customer
        {
            view.name = name.unwrap_or(view.name);
            let addresses = SavedAddressView::all(call, addresses);
            let (email, phone) = (email.map(|email| call.caller.shown_email(email)), call.caller.shown_phone(phone));
            view.person = Some(CustomerPersonView {
                registration,
                email,
                phone,
                status,
                assigned_level: level,
                agent_id,
                referrer_id,
                addresses,
                needs_password,
                email_verified,
                invited_at,
                erased_at,
                imported,
                accepts_marketing,
                accepts_sms_marketing,
                tags,
                note,
            });
        }
        Ok(view)
    }

    fn with_relations(self, rows: &ReadView) -> ApiResult<Self> {
        let (from, to) = PastOrderList::of_customer(self.id.0).keys_after(None);
        let mut ids = rows.document_ids_between::<PastOrder>(from, to).take(PAST_ORDERS_MAX);
        let count = ids.try_fold(0_u64, |count, id| id.map(|_| count + 1))?;
        let related_ids = rows.related_accounts(self.id.0)?.into_iter().map(Text).collect();
        Ok(Self { past_orders: NonZeroU64::new(count), related_ids, ..self })
    }
}

async fn list(call: Call) -> ApiResult<Reply> {
    let query = call.query()?;
    let (limit, is_counted) = (query.limit()?, is_counted(&query)?);
    let currency = settings_in(&call.api.shop.read_local()?, &call.api.shop)?.currency.unwrap_or(Currency::CNY);
    let (sorting, descending) = query.read_sorting([
        ("-created_at", (CustomerSorting::Created, true)),
        ("created_at", (CustomerSorting::Created, false)),
        ("-last_order_at", (CustomerSorting::LastOrder, true)),
        ("-spent", (CustomerSorting::Spent(currency), true)),
    ])?;
    let selection =
        Arc::new(AccountSelection { text: query.search_text()?, kind: read_kind(&query)?, sorting, descending });
    let name = format!("customers {selection:?}");
    let cursor = call.cursor(&query, &name)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let after = cursor.map(|cursor| AccountId(Uid(cursor.after)));
    let found = selection.page(&call, rows.index(), after, limit).await?;
    let seal = |after: AccountId| call.api.cursors.seal(&name, Cursor { after: after.0.0, index: found.index });
    let page = PageView {
        data: found
            .accounts
            .iter()
            .map(|(account, figures)| {
                CustomerView::read(&call, &rows, account, figures, currency)?.with_relations(&rows)
            })
            .collect::<ApiResult<_>>()?,
        has_more: found.next.is_some(),
        next_cursor: found.next.map(seal),
        as_of_index: found.index,
    };
    let body = CountedPageView { page, count: Some(found.count).filter(|_| is_counted) };
    Ok(Reply::json(Success::Ok, &body).read(found.index, rows.staleness()))
}

async fn read(call: Call) -> ApiResult<Reply> {
    let id = call.account_id()?;
    let rows = call.view(Reading::One).await?;
    let (body, index) = describe(&call, &rows, id).await?;
    Ok(Reply::json(Success::Ok, &body.with_relations(&rows)?).read(index, rows.staleness()))
}

/// Returns a customer, and the log index of the figures.
pub async fn describe(call: &Call, rows: &ReadView, id: AccountId) -> ApiResult<(CustomerView, u64)> {
    let account = rows.account(id)?;
    let account = account.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    let currency = settings_in(rows, &call.api.shop)?.currency.unwrap_or(Currency::CNY);
    let (figures, index) = call.tables(rows.index(), move |tables: &ShopTables| tables.customers.get(id)).await?;
    let figures = figures.unwrap_or_else(|| CustomerEntry::new(account.kind, &account.name));
    Ok((CustomerView::read(call, rows, &account, &figures, currency)?, index))
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let id = call.account_id()?;
    let CustomerPatch { name, phone, level, status, accepts_marketing, accepts_sms_marketing, tags, note } =
        parse(&call.body().await?)?;
    let mut check = Check::default();
    let annotates = accepts_marketing.or(accepts_sms_marketing).is_some()
        || tags.is_some()
        || [&note, &name, &phone].into_iter().any(Option::is_some);
    if level.is_none() && status.is_none() && !annotates && !call.has_annotation() {
        check.wrong(format_args!(""), "REQUIRED", format_args!("must have at least one field"));
    }
    let level = level.map(|level| level.and_then(|code| check.code(format_args!("/level"), &code, CODE_CHARS_MAX)));
    let level = level.map(Option::unwrap_or_default);
    let tags = tags.map(|tags| check_tags(&mut check, &tags));
    let note = note.and_then(|note| check.long_text(format_args!("/note"), note, TEXT_CHARS_MAX));
    let name = name.and_then(|name| check.label(format_args!("/name"), name.trim(), NAME_CHARS_MAX));
    let rules = call.api.shop.rules()?;
    let phone = phone.map(|phone| check_phone(&mut check, &rules, &phone));
    let action =
        CustomerAction::Manage { level, status, accepts_marketing, accepts_sms_marketing, tags, note, name, phone };
    let action = check.done(Some(action))?;
    let written = perform(&call, id, &action, &action).await?;
    show_changed(&call, id, &written).await
}

pub async fn show_changed(call: &Call, id: AccountId, written: &Written) -> ApiResult<Reply> {
    let shown =
        async { describe(call, &identity::read(&call.api, Consistency::Local, Some(written.index)).await?, id).await };
    // The change was applied, so an error must not claim otherwise.
    let (body, _) = shown.await.map_err(|problem| Box::new(Problem { applied: WasApplied::Unknown, ..*problem }))?;
    Ok(Reply::json(Success::Ok, &body).written(written.index, written.replayed))
}

pub fn check_tags(check: &mut Check, tags: &[String]) -> Vec<String> {
    if tags.len() > TAGS_MAX {
        check.wrong(format_args!("/tags"), "TOO_MANY", format_args!("must have at most {TAGS_MAX} items"));
    }
    let tags = tags.iter().take(TAGS_MAX).enumerate();
    tags.filter_map(|(at, tag)| check.label(format_args!("/tags/{at}"), tag, NAME_CHARS_MAX)).collect()
}

async fn reset_password(mut call: Call) -> ApiResult<Reply> {
    let id = call.account_id()?;
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    let password = readable_password(&call.secret("password", &id.to_string())?);
    let password_hash = salted_hash(&call, password.clone()).await?;
    let plain = CustomerAction::SetPassword { password_hash: password_hash.clone() };
    let (by, at) = (call.principal().public_name(), Timestamp::clamped(call.api.shop.wall_ms()));
    let by_staff = matches!(call.principal(), Principal::Staff(_)).then_some(PasswordReset { by, at });
    let reset = CustomerAction::ResetPassword { password_hash, by_staff };
    unlink_if_unverified(&call, id).await?;
    let written =
        perform(&call, id, &plain, if call.require_level(AUDIT_LEVEL).is_ok() { &reset } else { &plain }).await?;
    Ok(Reply::json(Success::Ok, &json!({"password": password})).written(written.index, written.replayed))
}
