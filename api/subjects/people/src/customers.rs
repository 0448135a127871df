//! `/customers`: accounts with the number and the value of their orders, and how staff manage the
//! people behind them.

use std::{num::NonZeroU64, sync::Arc};

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity,
        misuse::WatchedClient,
        tokens::readable_password,
    },
    endpoint::{Call, Endpoint, Later, NoBody, SentBody},
    request::{
        check::Check,
        cursor::Cursor,
        headers::Reading,
        inputs::{FreeText, Omittable, UpperCode},
        parameters,
    },
    response::{
        money::MoneyView,
        page::{CountedPageView, PageView, is_counted},
        problem::{ApiResult, Problem},
        schema::{about, one_of},
        text::Text,
        time::Time,
        typed::Json,
    },
    shared::{
        account_kind::{ACCOUNT_KINDS, account_kind},
        buyers::mail_consent::follow_choice,
        settings::settings_in,
    },
};
use agora_domain::{
    Account, AccountId, Currency, Uid,
    agents::Agent,
    buyers::{
        Customer, CustomerAction, CustomerOrigin, CustomerStatus, PasswordReset, PastOrder, PastOrderList,
        Registration, TaxExemption,
    },
    command::CODE_CHARS_MAX,
    document::{AUDIT_LEVEL, DocumentId},
    fields::{FieldValues, GivenValues},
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
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    account_search::AccountSelection,
    accounts::read_kind,
    buyers::address_book::SavedAddressView,
    customer_actions::perform,
    customer_fields,
    identities::unlink_if_unverified,
    inputs::{CustomerTags, TypedLabel, TypedPhone, check_phone, check_tags},
    session_steps::salted_hash,
    tax_exemptions::GivenExemptions,
    wallets::{WalletView, wallets},
};

/// Maximum number of a customer's past orders that are counted.
const PAST_ORDERS_MAX: usize = 10_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/customers", Access::Shop, "listCustomers", list)
            .needs(Permission::CustomersRead)
            .about("Lists accounts with the number and the value of their orders, by default the newest first.")
            .reads(&["q", "external_id", "kind", "sort", "count", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/customers/{account_id}", Access::Shop, "getCustomer", read)
            .needs(Permission::CustomersRead)
            .for_one_account()
            .about("Returns an account with the number and the value of its orders."),
        Endpoint::write(Method::PATCH, "/api/v2/customers/{account_id}", "changeCustomer", patch)
            .needs(Permission::CustomersWrite)
            .about(
                "Changes a customer's name, telephone number, level, status, consents, tax exemptions, tags or note.",
            ),
        Endpoint::write(
            Method::POST,
            "/api/v2/customers/{account_id}/reset-password",
            "resetCustomerPassword",
            reset_password,
        )
        .needs(Permission::CustomersWrite)
        .about("Gives a registered customer a new password, which only this response contains. All sessions end."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "q" => {
            parameters::search("An id, a part of a name, or a whole e-mail address, telephone number or postal code.")
        }
        "kind" => about(one_of(&ACCOUNT_KINDS), "Selects by kind."),
        "sort" => parameters::sorting(&["-created_at", "created_at", "-last_order_at", "-spent"]),
        _ => return None,
    })
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct CustomerPatch {
    name: Omittable<TypedLabel>,
    /// An empty one removes the number.
    phone: Omittable<TypedPhone>,
    /// Assigns the level with this code. With null, the points decide.
    level: Omittable<Option<UpperCode<CODE_CHARS_MAX>>>,
    /// `DISABLED` ends the customer's sessions and prevents signing in.
    status: Omittable<CustomerStatus>,
    accepts_marketing: Omittable<bool>,
    accepts_sms_marketing: Omittable<bool>,
    tags: Omittable<CustomerTags>,
    note: Omittable<FreeText>,
    /// Replaces all exemptions. They apply to later orders, if the tax settings have a `policy`.
    tax_exemptions: Omittable<GivenExemptions>,
    /// Values of own fields, by their keys. Those that are not named stay, and null removes one.
    fields: Omittable<GivenValues>,
}

impl CustomerPatch {
    fn is_empty(&self) -> bool {
        self.name.0.is_none()
            && self.phone.0.is_none()
            && self.level.0.is_none()
            && self.status.0.is_none()
            && self.accepts_marketing.0.is_none()
            && self.accepts_sms_marketing.0.is_none()
            && self.tags.0.is_none()
            && self.note.0.is_none()
            && self.tax_exemptions.0.is_none()
            && self.fields.0.is_none()
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Customer")]
pub struct CustomerView {
    /// The id of the account.
    id: Text<AccountId>,
    name: String,
    #[schemars(extend("enum" = ACCOUNT_KINDS))]
    kind: &'static str,
    /// One for each currency.
    wallets: Vec<WalletView>,
    /// The number of orders that were not cancelled.
    orders: u64,
    /// The number of orders that another shop has taken, up to 10,000. Only in reads, and absent if
    /// there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    past_orders: Option<NonZeroU64>,
    /// The guest or registered customer with the same e-mail address, and the guests of former
    /// addresses. Only in reads, and absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    related_ids: Vec<Text<AccountId>>,
    /// The total of the paid orders, in the shop's currency.
    spent: MoneyView,
    /// Also of a cancelled order.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_order_at: Option<Time>,
    version: u64,
    log_index: u64,
    created_at: Time,
    /// The code of the assigned level, or else of the highest one reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    level: Option<String>,
    /// The points that paid orders have earned.
    #[serde(skip_serializing_if = "Option::is_none")]
    growth: Option<NonZeroU64>,
    /// The part of `growth` that does not count yet, because its orders are not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pending_growth: Option<NonZeroU64>,
    #[serde(flatten)]
    person: Option<CustomerPersonView>,
}

/// The fields of an account that has a [`Customer`].
#[derive(Serialize, JsonSchema)]
#[schemars(description = "")]
struct CustomerPersonView {
    /// Absent if staff or a program have created the account.
    #[serde(skip_serializing_if = "Option::is_none")]
    registration: Option<Registration>,
    /// Masked for the role `SUPPORT`.
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    /// Masked for the role `SUPPORT`.
    phone: String,
    status: CustomerStatus,
    /// The code of the level that staff have assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    assigned_level: Option<String>,
    /// The customer's own agent or application, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_id: Option<DocumentId<Agent>>,
    /// The agent to whom the customer is bound. An approved agent has a parent instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    referrer_id: Option<DocumentId<Agent>>,
    /// The saved addresses, the default first.
    addresses: Vec<SavedAddressView>,
    /// True for a customer who has an e-mail address and no password yet; otherwise absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_password: bool,
    /// True if the customer has proved the address with a link; otherwise absent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    email_verified: bool,
    /// When the latest invitation was or will be sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    invited_at: Option<Timestamp>,
    /// When the erasure of the personal data was requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    erased_at: Option<Timestamp>,
    /// What another shop knew. Absent unless the customer was imported.
    #[serde(skip_serializing_if = "Option::is_none")]
    imported: Option<CustomerOrigin>,
    /// The consent to marketing by e-mail. A response lacks it if it is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_marketing: Option<bool>,
    /// The consent to marketing by SMS. A response lacks it if it is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    accepts_sms_marketing: Option<bool>,
    /// Only staff see it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tags: Vec<String>,
    /// Only staff see it.
    #[serde(skip_serializing_if = "String::is_empty")]
    note: String,
    /// The places in which the customer pays no tax. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tax_exemptions: Vec<TaxExemption>,
    /// The values of own fields, by their keys. Texts and dates are masked for the role `SUPPORT`.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    fields: FieldValues,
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
        WatchedClient::new(&call.api, call.caller.principal).count_buyer(account.id.0);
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
            tax_exemptions,
            fields,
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
                tax_exemptions,
                fields: call.caller.shown_customer_fields(&rules.fields, fields),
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

async fn list(call: Call) -> ApiResult<Json<CountedPageView<CustomerView>>> {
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
    let body = CountedPageView { page, count: is_counted.then_some(found.count) };
    Ok(Json::new(&body).read_at(found.index, rows.staleness()))
}

async fn read(call: Call) -> ApiResult<Json<CustomerView>> {
    let id = call.account_id()?;
    let rows = call.view(Reading::One).await?;
    let (body, index) = describe(&call, &rows, id).await?;
    Ok(Json::new(&body.with_relations(&rows)?).read_at(index, rows.staleness()))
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

async fn patch(mut call: Call, sent: Later<SentBody<CustomerPatch>>) -> ApiResult<Json<CustomerView>> {
    let id = call.account_id()?;
    let given = sent.receive(&mut call).await?.parse()?;
    let mut check = Check::default();
    if given.is_empty() && !call.has_annotation() {
        check.wrong("", "REQUIRED", "must have at least one field");
    }

    let rules = call.api.shop.rules()?;
    let fields = given.fields.0.unwrap_or_default();
    let action = CustomerAction::Manage {
        level: check.value("/level", given.level).map(Option::unwrap_or_default),
        status: given.status.0,
        accepts_marketing: given.accepts_marketing.0,
        accepts_sms_marketing: given.accepts_sms_marketing.0,
        tags: given.tags.0.map(|tags| check_tags(&mut check, tags)),
        note: check.value("/note", given.note),
        name: check.value("/name", given.name),
        phone: given.phone.0.map(|phone| check_phone(&mut check, &rules, &phone)),
        tax_exemptions: check.value("/tax_exemptions", given.tax_exemptions),
        fields: fields.clone(),
    };
    let action = check.done(Some(action))?;
    customer_fields::check_change(&call, Some(id.0), &fields).await?;
    let written = perform(&call, id, &action, &action).await?;
    if given.accepts_marketing.0 == Some(false) {
        follow_choice(&call, id, &written).await?;
    }
    show_changed(&call, id, &written).await
}

pub async fn show_changed(call: &Call, id: AccountId, written: &Written) -> ApiResult<Json<CustomerView>> {
    let shown =
        async { describe(call, &identity::read(&call.api, Consistency::Local, Some(written.index)).await?, id).await };
    let (body, _) = shown.await.map_err(Problem::after_write)?;
    Ok(Json::new(&body).written(written))
}

#[derive(Serialize, JsonSchema)]
struct CustomerPassword {
    /// Made by the shop, and shown only in this response.
    password: String,
}

async fn reset_password(mut call: Call, body: Later<NoBody>) -> ApiResult<Json<CustomerPassword>> {
    let id = call.account_id()?;
    body.receive(&mut call).await?;
    let password = readable_password(&call.secret("password", &id.to_string())?);
    let password_hash = salted_hash(&call, password.clone()).await?;
    let plain = CustomerAction::SetPassword { password_hash: password_hash.clone() };
    let by = call.principal().public_name();
    let at = Timestamp::clamped(call.api.shop.now_ms());
    let by_staff = matches!(call.principal(), Principal::Staff(_)).then_some(PasswordReset { by, at });
    let reset = CustomerAction::ResetPassword { password_hash, by_staff };
    unlink_if_unverified(&call, id).await?;
    let written =
        perform(&call, id, &plain, if call.require_level(AUDIT_LEVEL).is_ok() { &reset } else { &plain }).await?;
    Ok(Json::new(&CustomerPassword { password }).written(&written))
}
