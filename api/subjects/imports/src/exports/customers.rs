//! Files of customers.

use std::{io, time::Duration};

use agora_api_base::{
    access::misuse::WatchedClient,
    endpoint::Call,
    request::headers::Reading,
    response::{
        download::{download, table_format},
        problem::ApiResult,
        reply::Reply,
        time::ShopZone,
    },
    shared::settings::settings_in,
};
use agora_domain::{Account, AccountKind, Currency, Money, address::Address, buyers::Customer, fields::FieldOwner};
use agora_files::{field_cell, join_list};
use agora_tables::{TableColumn, TableWriter, address_cells};
use agora_views::ShopTables;
use serde_json::json;
use tokio::runtime::Handle;

/// Number of accounts that are read at once.
const PAGE: usize = 200;

const COLUMNS: &[TableColumn] = &[
    TableColumn::code("customer_id"),
    TableColumn::text("name"),
    TableColumn::code("created_at"),
    TableColumn::number("orders"),
    TableColumn::number("spent"),
    TableColumn::number("wallet"),
    TableColumn::code("currency"),
    TableColumn::code("last_order_at"),
    TableColumn::text("email"),
    TableColumn::code("phone"),
    TableColumn::code("level"),
    TableColumn::text("recipient"),
    TableColumn::code("recipient_phone"),
    TableColumn::code("country"),
    TableColumn::code("region"),
    TableColumn::text("city"),
    TableColumn::text("district"),
    TableColumn::text("line1"),
    TableColumn::text("line2"),
    TableColumn::code("postal_code"),
    TableColumn::code("accepts_marketing"),
    TableColumn::code("accepts_sms_marketing"),
    TableColumn::text("tags"),
    TableColumn::text("note"),
    TableColumn::code("status"),
    TableColumn::code("registration"),
    TableColumn::code("customer_since"),
    TableColumn::text("further_addresses"),
    TableColumn::text("other_wallets"),
    TableColumn::text("company"),
    TableColumn::text("tax_exemptions"),
    TableColumn::code("consent_unconfirmed"),
];

/// Returns the balances in other currencies than that of the shop, such as `EUR=5.00, JPY=300`.
fn other_wallets(account: &Account, own: Currency) -> String {
    let others = account.wallets.iter().filter(|(currency, wallet)| **currency != own && wallet.balance_minor != 0);
    join_list(
        others.map(|(currency, wallet)| format!("{currency}={}", Money::new(wallet.balance_minor, *currency).major())),
    )
}

/// `GET /exports/customers`
pub async fn export(call: Call) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let rows = call.view(Reading::Many).await?;
    let settings = settings_in(&rows, &call.api.shop)?;
    let (currency, zone) = (settings.currency.unwrap_or(Currency::CNY), ShopZone::named(settings.time_zone.as_deref()));
    // The figures are there from now on.
    call.tables(rows.index(), |_| ()).await?;
    let (api, caller, rules) = (call.api.clone(), call.caller, call.api.shop.rules()?);
    let reader = WatchedClient::new(&call.api, call.caller.principal);
    download(&call, rows, "customers", format, move |rows, output| {
        let keys = rules.fields.keys(&[FieldOwner::Customer]);
        let mut file = TableWriter::with_fields(output, format, "Customers", COLUMNS, &keys)?;
        let mut after = None;
        loop {
            let page = rows.accounts(after, PAGE).map_err(io::Error::other)?;
            // Keeps the figures, which are discarded after some time without use.
            Handle::current().block_on(api.tables.reach(0, Duration::ZERO));
            let customers = page.items.iter().filter(|account| account.kind == AccountKind::Customer);
            let figures = api.tables.read(|tables: &ShopTables, _| {
                customers.clone().map(|account| tables.customers.get(account.id)).collect::<Vec<_>>()
            });
            let figures = figures.ok_or_else(|| io::Error::other("this node prepares its lists again"))?;
            for (account, figures) in customers.zip(figures) {
                reader.count_buyer(account.id.0);
                let figures = figures.as_ref();
                let customer = rows.content::<Customer>(account.id.0).map_err(io::Error::other)?;
                let customer = customer.unwrap_or_else(|| Customer::of_account(account.id));
                let is_proven = customer.is_known_to_shop() || customer.is_guest();
                let is_unconfirmed = customer.accepts_marketing == Some(true) && !is_proven;
                let mut addresses = customer.addresses.into_iter().map(|saved| caller.shown_address(saved.address));
                let address = addresses.next().unwrap_or_else(|| caller.shown_address(Address::default()));
                let further: Vec<Address> = addresses.collect();
                let since = customer.imported.and_then(|origin| origin.customer_since);
                let mut cells = vec![
                    account.id.to_string(),
                    customer.name.unwrap_or_else(|| account.name.clone()),
                    zone.local_text(account.created_ms),
                    figures.map_or(0, |figures| figures.orders).to_string(),
                    figures.map_or_else(|| "0".to_owned(), |figures| figures.spent(currency).major().to_string()),
                    Money::new(account.wallet(currency).balance_minor, currency).major().to_string(),
                    currency.to_string(),
                    figures.and_then(|figures| figures.last_order_ms).map(|at| zone.local_text(at)).unwrap_or_default(),
                    caller.shown_email(customer.email.unwrap_or_default()),
                    caller.shown_phone(customer.phone),
                    rows.customer_level(&rules, account.id).map_err(io::Error::other)?.unwrap_or_default(),
                ];
                cells.extend(address_cells(address.clone()));
                let consents = [customer.accepts_marketing, customer.accepts_sms_marketing];
                cells.extend(consents.map(|given| given.map_or("", |yes| if yes { "yes" } else { "no" }).to_owned()));
                cells.extend([
                    join_list(&customer.tags),
                    customer.note,
                    json!(customer.status).as_str().unwrap_or_default().to_owned(),
                    json!(customer.registration).as_str().unwrap_or_default().to_owned(),
                    since.map(|at| at.to_string()).unwrap_or_default(),
                    if further.is_empty() { String::new() } else { json!(further).to_string() },
                    other_wallets(account, currency),
                    address.company,
                    if customer.tax_exemptions.is_empty() {
                        String::new()
                    } else {
                        json!(customer.tax_exemptions).to_string()
                    },
                    if is_unconfirmed { "yes" } else { "" }.to_owned(),
                ]);
                let fields = caller.shown_customer_fields(&rules.fields, customer.fields);
                cells.extend(keys.iter().map(|key| field_cell(fields.get(key))));
                file.row(&cells)?;
            }
            after = page.items.last().map(|account| account.id);
            if !page.more {
                return file.finish();
            }
        }
    })
    .await
}
