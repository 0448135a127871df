//! `GET /orders`: orders that match any combination of filters.
//!
//! Lists by customer and by a single status are read from the rows. All other conditions are
//! checked in the table of the newest million orders, and for older orders in their rows. There, a
//! request scans a limited number of orders, so a page can have fewer orders than requested, or
//! none, although more follow. A customer with a verified address also gets the orders of its guests.

use std::sync::Arc;

use agora_actors::{OrderFilter, ReadView};
use agora_api_base::{
    access::{auth::Caller, guest_accounts::GuestAccounts, misuse::WatchedClient},
    endpoint::Call,
    request::{as_of::log_time, cursor::Cursor, headers::Reading, parameters, query::Query},
    response::{
        page::{CountedPageView, PageView, is_counted},
        problem::{ApiResult, Code, FieldError, Problem},
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    AccountId, ErrorText, Order, OrderId, OrderStatus, SkuId, Uid, annotation::AnnotatedKind, id::PrefixedId,
    money::AMOUNT_MINOR_MAX, people::Permission, shop::GeneralSettings,
};
use agora_views::{
    OrderQuery,
    orders::{OrderEntry, first_id_at},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::views::{OrderView, sees_remarks};

/// Query parameters that [`Selection`] reads.
const SELECTION_PARAMETERS: &[&str] = &[
    "customer_id",
    "user_id",
    "status",
    "status_in",
    "q",
    "tag",
    "uncollected",
    "sku_id",
    "created_gte",
    "created_lt",
    "created_lte",
    "updated_gte",
    "total_gte",
    "total_lte",
    "sort",
];
pub const LIST_PARAMETERS: &[&str] = &with_selection::<20>(&["external_id", "limit", "cursor", "count", "expand"]);

/// Returns [`SELECTION_PARAMETERS`] followed by `others`. A constant with a wrong `N` does not compile.
pub const fn with_selection<const N: usize>(others: &[&'static str]) -> [&'static str; N] {
    parameters::joined(SELECTION_PARAMETERS, others)
}

/// The filters and the sorting of a request.
#[derive(Clone)]
pub struct Selection {
    pub query: OrderQuery,
    /// The search text. The tables say what it stands for.
    pub text: Option<String>,
    /// Whether the caller may read the names of customers.
    has_names: bool,
    sees_contacts: bool,
    pub newest_first: bool,
    /// Identifies the list in its cursors.
    name: String,
}

#[derive(Serialize, JsonSchema)]
pub struct PollPosition {
    /// Only with `updated_gte`. Send that of the last page as `updated_gte` of the next poll, which
    /// then misses no change.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_updated_gte: Option<Time>,
}

#[derive(Serialize)]
struct PolledPage<'a> {
    #[serde(flatten)]
    page: CountedPageView<OrderView<'a>>,
    #[serde(flatten)]
    position: PollPosition,
}

/// Orders in the order of the list.
struct FoundOrders {
    orders: Vec<Order>,
    /// The last order scanned, if more may follow.
    next: Option<OrderId>,
    /// Log index of the data from which they were selected.
    index: u64,
}

impl Selection {
    /// Reads the filters and the sorting. They select only orders that the caller may read.
    ///
    /// # Errors
    /// 400 for an invalid parameter, 403 for the orders of another customer than the caller's own.
    pub fn read(query: &Query<'_>, settings: &GeneralSettings, caller: Caller) -> ApiResult<Self> {
        let buyer =
            |name| query.read(name, "an account id such as acc_01…", |text| AccountId::parse_prefixed(text).ok());
        let (customer, user) = (buyer("customer_id")?, buyer("user_id")?);
        if customer.zip(user).is_some_and(|(customer, user)| customer != user) {
            let message = "customer_id differs from user_id, which means the same: send only one of them";
            return Err(Problem::invalid(FieldError::parameter("customer_id", "INVALID", message)));
        }
        let account = customer.or(user);
        if account.is_some_and(|account| !caller.may_use(account)) {
            return Err(Problem::new(Code::RowScope, "you may only list the orders of one customer"));
        }
        let (account, has_names) = (account.or(caller.account), caller.permissions.has(Permission::CustomersRead));
        let parse_status = |text: &str| OrderStatus::ALL.into_iter().find(|status| status.as_str() == text);
        let names = OrderStatus::ALL.map(OrderStatus::as_str).join(", ");
        let status = query.read("status", ErrorText::new("one of {values}").with("values", &names), parse_status)?;
        let mut statuses = query.read_list(
            "status_in",
            ErrorText::new("a comma-separated list of {values}").with("values", &names),
            parse_status,
        )?;
        if let Some(status) = status {
            let is_possible = statuses.is_empty() || statuses.contains(&status);
            if !is_possible {
                let message = "status must be one of status_in, or one of them must be left out";
                return Err(Problem::invalid(FieldError::parameter("status", "INVALID", message)));
            }
            statuses = vec![status];
        }
        statuses.sort_unstable();
        statuses.dedup();
        let newest_first = query.read("sort", "created_at or -created_at", |text| match text {
            "created_at" => Some(false),
            "-created_at" => Some(true),
            _ => None,
        })?;
        let newest_first = newest_first.unwrap_or(true);
        let sku = query.read_given("sku_id", "a SKU id such as sku_01…", |text| SkuId::parse_prefixed(text).ok())?;
        let zone = ShopZone::named(settings.time_zone.as_deref());
        let period =
            |name| query.read_given(name, "a date such as 2026-11-20, or a time in RFC 3339", |text| zone.period(text));
        let from = period("created_gte")?.map_or(0, |(first, _)| first_id_at(first));
        let ends = [period("created_lt")?.map(|(first, _)| first), period("created_lte")?.map(|(_, after)| after)];
        let end = ends.into_iter().flatten().map(first_id_at).min().unwrap_or(u128::MAX);
        let updated_from_ms = period("updated_gte")?.map(|(first, _)| first);
        let amount = |name| {
            query.read_given(name, "an amount in minor units, such as 4900 for 49.00", |text| {
                text.parse().ok().filter(|minor: &i64| (0..=AMOUNT_MINOR_MAX).contains(minor))
            })
        };
        let total_minor = amount("total_gte")?.unwrap_or(i64::MIN)..=amount("total_lte")?.unwrap_or(i64::MAX);
        let text = query.search_text()?;
        let tag = query.given("tag").map(str::to_owned);
        if tag.is_some() && !sees_remarks(caller) {
            return Err(Problem::new(Code::Forbidden, "only the shop's staff can filter orders by tag"));
        }
        let is_uncollected = query.read_switch("uncollected", "shipped orders that wait for their cash")?;
        let query = OrderQuery {
            ids: from..end,
            statuses,
            account,
            sku,
            total_minor,
            text: None,
            tag,
            is_uncollected,
            updated_from_ms,
        };
        // Cursors of older releases have the first part alone.
        let mut name = format!("orders {account:?} {:?} {newest_first}", query.single_status());
        if text.is_some() || !query.is_by_account_and_status() {
            // Cursors of releases without these filters stay valid.
            let filters = format!("{query:?}")
                .replace(", updated_from_ms: None }", " }")
                .replace(", is_uncollected: false }", " }")
                .replace(", tag: None }", " }");
            name = format!("{name} {filters} {text:?}");
        }
        Ok(Self { query, text, has_names, sees_contacts: caller.sees_contacts, newest_first, name })
    }

    /// Whether an index of the rows lists exactly these orders.
    fn is_in_rows(&self) -> bool {
        self.text.is_none() && self.query.is_by_account_and_status()
    }

    async fn find(
        self: &Arc<Self>,
        call: &Call,
        rows: &ReadView,
        after: Option<OrderId>,
        limit: usize,
    ) -> ApiResult<FoundOrders> {
        if self.is_in_rows() {
            let filter = OrderFilter { account: self.query.account, status: self.query.single_status() };
            let page = rows.orders(filter, after, self.newest_first, limit)?;
            return Ok(FoundOrders { next: page.1.filter(|_| page.0.more), orders: page.0.items, index: rows.index() });
        }

        // The tables can lag, and a program that does not find its order may place it again.
        let OrderQuery { ids, .. } = self.query.clone().after(after, self.newest_first);
        if self.text.is_none() && ids.end.saturating_sub(ids.start) <= 1 {
            let mut found = FoundOrders { orders: Vec::new(), next: None, index: rows.index() };
            found.scan(rows, &self.query, ids, self.newest_first, limit)?;
            return Ok(found);
        }

        let selection = Arc::clone(self);
        let selected = call.tables(rows.index(), move |tables| {
            let text = selection
                .text
                .as_ref()
                .map(|text| tables.order_text(text, selection.has_names, selection.sees_contacts));
            let query = OrderQuery { text, ..selection.query.clone() }.after(after, selection.newest_first);
            let ids = tables.orders.find(&query, selection.newest_first, limit.saturating_add(1));
            (query, ids, tables.orders.complete_from())
        });
        let ((query, ids, complete_from), index) = selected.await?;
        // The rows must not be older than the tables, or the newest orders would be missing.
        let rows = call.api.shop.read_local()?;
        let old = query.ids.start..query.ids.end.min(complete_from);
        let mut found = FoundOrders { orders: Vec::new(), next: None, index };
        if self.newest_first {
            found.take(&rows, &query, &ids, limit)?;
            if found.next.is_none() {
                found.scan(&rows, &query, old, true, limit)?;
            }
        } else {
            found.scan(&rows, &query, old, false, limit)?;
            if found.next.is_none() {
                found.take(&rows, &query, &ids, limit)?;
            }
        }
        Ok(found)
    }
}

impl FoundOrders {
    /// Merges the page of another account. The result ends where the first of both scans has ended.
    fn merge(&mut self, other: Self, newest_first: bool, limit: usize) {
        let rank = |id: OrderId| if newest_first { !id.0.0 } else { id.0.0 };
        let end = self.next.into_iter().chain(other.next).min_by_key(|id| rank(*id));
        self.index = self.index.min(other.index);
        self.orders.extend(other.orders);
        self.orders.retain(|order| end.is_none_or(|end| rank(order.id) <= rank(end)));
        self.orders.sort_by_key(|order| rank(order.id));
        let is_cut = self.orders.len() > limit;
        self.orders.truncate(limit);
        self.next = if is_cut { self.orders.last().map(|order| order.id) } else { end };
    }

    /// Adds the orders with these ids.
    fn take(&mut self, rows: &ReadView, query: &OrderQuery, ids: &[OrderId], limit: usize) -> ApiResult<()> {
        let mut last = self.orders.last().map(|order| order.id);
        for id in ids {
            if self.orders.len() >= limit {
                self.next = last;
                return Ok(());
            }
            last = Some(*id);
            let order = rows.order(*id)?;
            // An order may have changed since the tables were read.
            self.orders.extend(order.filter(|order| query.matches(&OrderEntry::from(order))));
        }
        if ids.len() > limit {
            self.next = last;
        }
        Ok(())
    }

    /// Adds orders that are too old for the tables.
    fn scan(
        &mut self,
        rows: &ReadView,
        query: &OrderQuery,
        ids: std::ops::Range<u128>,
        newest_first: bool,
        limit: usize,
    ) -> ApiResult<()> {
        if ids.is_empty() {
            return Ok(());
        }
        let room = limit.saturating_sub(self.orders.len());
        if room == 0 {
            self.next = self.orders.last().map(|order| order.id);
            return Ok(());
        }
        let matches = |order: &Order| query.matches(&OrderEntry::from(order));
        let (page, last) = rows.find_orders(ids, newest_first, room, matches)?;
        self.next = last.filter(|_| page.more);
        self.orders.extend(page.items);
        Ok(())
    }
}

/// Whether the request asks for the customer of each order, with `expand=customer`, and the client may
/// read customers.
///
/// # Errors
/// 400 for another value.
pub fn expands_customer(call: &Call, query: &Query<'_>) -> ApiResult<bool> {
    let is_asked = query.read_given("expand", "customer", |text| (text == "customer").then_some(true))?;
    Ok(is_asked.unwrap_or(false) && call.caller.permissions.has(Permission::CustomersRead))
}

fn for_guest(query: &OrderQuery, (account, end): (AccountId, u128)) -> OrderQuery {
    OrderQuery { account: Some(account), ids: query.ids.start..query.ids.end.min(end), ..query.clone() }
}

pub async fn list(call: Call) -> ApiResult<Json<CountedPageView<OrderView<'static>>>> {
    let query = call.query()?;
    let (limit, is_counted, expands_customer) = (query.limit()?, is_counted(&query)?, expands_customer(&call, &query)?);
    // The settings are only needed for dates, but the rows also decide how fresh the list is.
    let settings = settings_in(&call.api.shop.read_local()?, &call.api.shop)?;
    let mut selection = Selection::read(&query, &settings, call.caller)?;
    let cursor = call.cursor(&query, &selection.name)?;

    let external_id = query.get("external_id");
    let reading = if external_id.is_some() { Reading::One } else { Reading::Many };
    let rows = call.view_from(reading, cursor.map_or(0, |cursor| cursor.index)).await?;
    if let Some(external_id) = external_id {
        let ids = &mut selection.query.ids;
        let order = rows.by_external_id(AnnotatedKind::Order, external_id)?.filter(|order| ids.contains(&order.0));
        *ids = order.map_or(0..0, |order| order.0..order.0 + 1);
    }
    let selection = Arc::new(selection);

    let (index, staleness) = (rows.index(), rows.staleness());
    let after = cursor.map(|cursor| OrderId(Uid(cursor.after)));
    let mut found = selection.find(&call, &rows, after, limit).await?;
    let has_guests = query.given("user_id").or(query.given("customer_id")).is_none();
    let guests = if has_guests { call.caller.guests } else { GuestAccounts::NONE };
    for guest in guests.with_ends() {
        let query = for_guest(&selection.query, guest);
        let of_guest = Arc::new(Selection { query, ..Selection::clone(&selection) });
        found.merge(of_guest.find(&call, &rows, after, limit).await?, selection.newest_first, limit);
    }
    call.translate_orders(&rows, &mut found.orders)?;
    drop(rows);
    let count = if is_counted {
        let selection = Arc::clone(&selection);
        let counted = call.tables(index, move |tables| {
            let text = selection
                .text
                .as_ref()
                .map(|text| tables.order_text(text, selection.has_names, selection.sees_contacts));
            let query = OrderQuery { text, ..selection.query.clone() };
            let mut count = tables.orders.count_matches(&query);
            for guest in guests.with_ends() {
                count.value += tables.orders.count_matches(&for_guest(&query, guest)).value;
            }
            count
        });
        Some(counted.await?.0.into())
    } else {
        None
    };
    let mut data: Vec<OrderView<'_>> = found
        .orders
        .iter()
        .map(|order| OrderView::for_buyer(order, &call.language).numbered(&call.api.shop).seen_by(order, call.caller))
        .collect();
    let rows = call.api.shop.read_local()?;
    let reader = WatchedClient::new(&call.api, call.caller.principal);
    for (view, order) in data.iter_mut().zip(&found.orders) {
        reader.count_buyer_of_old_order(order);
        view.add_email(order, &rows, call.caller)?;
        view.add_agents(order, &rows, call.caller)?;
        if expands_customer {
            view.add_customer(order, &rows)?;
        }
    }

    // An order can change after its page was read, so the next poll starts at the oldest data of any page.
    let mut cursor_index = found.index;
    let mut position = PollPosition { next_updated_gte: None };
    if let Some(from_ms) = selection.query.updated_from_ms {
        cursor_index = cursor.map_or(found.index, |cursor| cursor.index.min(found.index));
        position.next_updated_gte = Some(Time(log_time(&rows, cursor_index)?.max(from_ms)));
    }

    let seal = |after: OrderId| {
        let cursor = Cursor { after: after.0.0, index: cursor_index };
        call.api.cursors.seal(&selection.name, cursor)
    };
    let page =
        PageView { data, has_more: found.next.is_some(), next_cursor: found.next.map(seal), as_of_index: found.index };
    let body = PolledPage { page: CountedPageView { page, count }, position };
    Ok(Json::unchecked(Json::new(&body).into()).read_at(found.index, staleness))
}
