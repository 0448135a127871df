//! `/setup/checklist`: what a shop still needs before visitors can buy, and what is advised.
//!
//! It reads what the pages read and stores nothing, so a step is done as soon as its cause exists.

use std::sync::atomic::Ordering;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::{AlertRouting, NotificationChannel, Scene, ShopLook},
    long_work::WorkTurn,
    recovery::RecoveryFileState,
    request::headers::Reading,
    response::{problem::ApiResult, tables::catch_up, typed::Json},
    service_record::ServiceRecord,
    state::ApiState,
};
use agora_api_pricing::country::has_unapplied_file;
use agora_api_providers::registry::is_connected;
use agora_domain::{
    catalogue::{Manufacturer, ProductGap, ProductStatus},
    content::LegalRole,
    document::{DocumentBody, DocumentId, ListKey},
    id::PrefixedId,
    invoices::{InvoiceSettings, issues_eu_vat_ids},
    messages::Medium,
    order::PaymentMethod,
    people::Permission,
    pricing::{
        RuleSet, RuleStatus, STANDARD_TAX_CLASS, ShippingTemplate, TaxFacts, TaxReason, country_of_region,
        has_local_taxes,
    },
};
use agora_views::{
    ViewExtent,
    products::{ProductFilter, ProductSorting},
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    finding::find,
    list_choice::ListChoice,
    rows::{ProductTile, StoreRows, TILES_MAX},
};

/// The countries in which a shop is advised to have a page that says who runs it.
const WITH_IMPRINT: &str =
    "AT BE BG CH CN CY CZ DE DK EE ES FI FR GB GR HR HU IE IS IT JP LI LT LU LV MT NL NO PL PT RO SE SI SK";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/setup/checklist", Access::Shop, "getSetupChecklist", read)
            .needs(Permission::SettingsRead)
            .about("Lists what a shop needs before visitors can buy, and what is advised."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct SetupChecklist {
    /// Whether all required steps are done.
    is_ready: bool,
    /// Those that apply to the shop's country, in the order to take them.
    steps: Vec<ChecklistStep>,
    /// The roles that the country requires, or else the advised ones, which no published page has.
    missing_pages: Vec<LegalRole>,
    /// The published goods that need a manufacturer and name none.
    products_without_manufacturer: usize,
    /// The published goods whose title or options name a weight or volume, but which have no price per unit.
    products_without_content: usize,
    /// The manufacturers outside the EU that need a responsible person and name none.
    manufacturers_without_person: usize,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SetupStep")]
struct ChecklistStep {
    /// The subject of the step.
    code: SetupTopic,
    /// Whether a sale or a duty of the country needs it. False for advice.
    is_required: bool,
    /// Calculated for each request, so a step can become open again.
    is_done: bool,
}

#[derive(PartialEq, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
enum SetupTopic {
    Setup,
    Product,
    Payment,
    Shipping,
    Tax,
    Logo,
    LegalPages,
    IcpNumber,
    Contact,
    MailChannel,
    PublicUrl,
    AlertRecipient,
    SecondAlertChannel,
    Seller,
    SenderAddress,
    ReturnAddress,
    RecoveryFile,
    Open,
    LocalTax,
    DeliveryTimes,
    ProductSafety,
    GuaranteeNotice,
    UnitPrices,
    Country,
    Fapiao,
    Heartbeat,
}

async fn read(call: Call) -> ApiResult<Json<SetupChecklist>> {
    let view = call.view(Reading::One).await?;
    let (index, staleness) = (view.index(), view.staleness());
    catch_up(&call.api, ViewExtent::Catalogue, index, 0).await;
    let api = call.api.clone();
    let turn = WorkTurn::wait(&api, None).await?;
    let body = turn.run(move || checklist(&api, &StoreRows::new(&api, view, None)?)).await??;
    Ok(Json::new(&body).read_at(index, staleness))
}

fn checklist(api: &ApiState, rows: &StoreRows) -> ApiResult<SetupChecklist> {
    let (view, rules) = (rows.view(), &rows.offers.rules);
    let set = rules.pricing.set();
    let country = set.trade.country.as_str();
    let products = available_products(api, rows)?;
    let needs_shipping = products.is_empty() || has_goods_to_ship(rows, &products)?;

    let duties = &rules.consumer;
    let confirms_by_mail = !duties.confirmation_pages.is_empty();
    let needs_pages = confirms_by_mail || !duties.required_pages.is_empty();
    let missing_pages = missing_pages(rows, country)?;

    let look: ShopLook = view.content(ShopLook::KIND.only_id())?.unwrap_or_default();
    let invoices: InvoiceSettings = view.content(InvoiceSettings::KIND.only_id())?.unwrap_or_default();
    let sender = &rules.stock.default_location;
    let has_sender = sender.place.is_some()
        || !sender.address.trim().is_empty()
        || look.contact.address.is_some()
        || invoices.seller_address.is_some();
    let routing: AlertRouting = view.content(AlertRouting::KIND.only_id())?.unwrap_or_default();
    let alert_ways = alert_ways(api, rows, &routing)?;

    let without_manufacturer = duties.product_safety.then(|| count_lacking(api, ProductGap::Manufacturer)).flatten();
    let without_content = duties.unit_prices.then(|| count_lacking(api, ProductGap::Content)).flatten().unwrap_or(0);
    let without_person = if duties.product_safety { count_unrepresented(rows)? } else { 0 };
    let names_manufacturers = !products.is_empty() && without_manufacturer == Some(0) && without_person == 0;

    let steps = [
        (SetupTopic::Setup, false, rules.is_set_up),
        // As a required step, it would make a shop unready with each release that has a newer file.
        (SetupTopic::Country, false, !rules.is_set_up || !has_unapplied_file(view, set.currency)?),
        (SetupTopic::Product, true, !products.is_empty()),
        (SetupTopic::Payment, true, can_guests_pay(rows)?),
        (SetupTopic::Shipping, needs_shipping, ships_at_home(set)),
        (SetupTopic::Tax, false, has_tax_at_home(set) && has_rates_where_due(set, api.shop.now_ms())),
        (SetupTopic::LocalTax, false, has_local_rates(rows, api.shop.now_ms())?),
        (SetupTopic::Logo, false, look.logo.is_some()),
        (SetupTopic::LegalPages, needs_pages, missing_pages.is_empty()),
        (SetupTopic::IcpNumber, false, look.icp_number.is_some()),
        (SetupTopic::Contact, false, look.contact.email.is_some() || look.contact.phone.is_some()),
        (SetupTopic::MailChannel, confirms_by_mail, has_mail(api, rows, confirms_by_mail)?),
        (SetupTopic::PublicUrl, false, rows.settings.public_url.is_some()),
        (SetupTopic::AlertRecipient, false, !alert_ways.is_empty()),
        // An outage of the mail server cannot be reported by e-mail.
        (SetupTopic::SecondAlertChannel, false, alert_ways.iter().any(|way| *way != Medium::Email.as_str())),
        (SetupTopic::Heartbeat, false, has_heartbeat(api, &routing)),
        (SetupTopic::Seller, confirms_by_mail, has_seller(set, &invoices)),
        (SetupTopic::Fapiao, false, invoices.collects_fapiao),
        (SetupTopic::DeliveryTimes, needs_shipping, has_delivery_times(set)),
        (SetupTopic::ProductSafety, needs_shipping, names_manufacturers),
        (SetupTopic::UnitPrices, false, without_content == 0),
        (SetupTopic::GuaranteeNotice, needs_shipping, duties.guarantee_picture.is_some()),
        (SetupTopic::SenderAddress, false, has_sender),
        (SetupTopic::ReturnAddress, false, !view.return_address(rules)?.is_empty()),
        (SetupTopic::RecoveryFile, false, RecoveryFileState::read(api, view)?.protects()),
        (SetupTopic::Open, true, rules.opening.is_open() && rows.takes_orders),
    ];
    let mut steps = Vec::from(steps.map(|(code, is_required, is_done)| ChecklistStep { code, is_required, is_done }));
    steps.retain(|step| match step.code {
        SetupTopic::IcpNumber | SetupTopic::Fapiao => country == "CN",
        SetupTopic::LocalTax => set.tax.policy.as_ref().is_some_and(|policy| policy.needs_registration),
        SetupTopic::DeliveryTimes => duties.delivery_times,
        SetupTopic::UnitPrices | SetupTopic::Country => !step.is_done,
        SetupTopic::ProductSafety => duties.product_safety,
        SetupTopic::GuaranteeNotice => duties.guarantee_notice,
        _ => true,
    });

    let is_ready = steps.iter().all(|step| step.is_done || !step.is_required);
    Ok(SetupChecklist {
        is_ready,
        steps,
        missing_pages,
        products_without_manufacturer: without_manufacturer.unwrap_or(0),
        products_without_content: without_content,
        manufacturers_without_person: without_person,
    })
}

fn has_goods_to_ship(rows: &StoreRows, products: &[ProductTile]) -> ApiResult<bool> {
    for tile in products {
        let variants = rows.product(&tile.slug)?.map(|product| product.variants).unwrap_or_default();
        if variants.iter().any(|variant| !variant.handling.needs_no_shipping) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn missing_pages(rows: &StoreRows, country: &str) -> ApiResult<Vec<LegalRole>> {
    let duties = &rows.offers.rules.consumer;
    let only_sent = duties.confirmation_pages.iter().filter(|role| !duties.required_pages.contains(role));
    let required = Vec::from_iter(duties.required_pages.iter().chain(only_sent).copied());

    let imprint = WITH_IMPRINT.split(' ').any(|code| code == country).then_some(LegalRole::Imprint);
    let advised = imprint.into_iter().chain([LegalRole::Terms, LegalRole::Privacy, LegalRole::Returns]);

    let pages = rows.view().legal_pages()?;
    let mut missing: Vec<LegalRole> = if required.is_empty() { advised.collect() } else { required };
    missing.retain(|role| pages.iter().all(|page| page.role != Some(*role)));
    Ok(missing)
}

fn has_mail(api: &ApiState, rows: &StoreRows, confirms_by_mail: bool) -> ApiResult<bool> {
    // Only the active channel has the name of its medium as its code.
    let mail = rows.view().document_by_code::<NotificationChannel>(Medium::Email.as_str())?;
    let mail = mail.map(|document| document.read::<NotificationChannel>()).transpose()?;
    let lineage = api.lineage().unwrap_or_default();
    Ok(mail.is_some_and(|mail| !confirms_by_mail || (mail.carries(Scene::OrderConfirmed) && mail.may_send(lineage))))
}

fn has_seller(set: &RuleSet, invoices: &InvoiceSettings) -> bool {
    let needs_tax_number = set.tax.policy.is_some() && issues_eu_vat_ids(set.trade.country.as_str());
    let lacks_tax_number = needs_tax_number && invoices.vat_id.is_none() && invoices.tax_no.is_none();
    invoices.seller_name.is_some() && invoices.seller_address.is_some() && !lacks_tax_number
}

fn has_delivery_times(set: &RuleSet) -> bool {
    let mut zones = active_templates(set).flat_map(|template| &template.zones);
    ships_at_home(set) && zones.all(|zone| zone.no_delivery || zone.delivery_days.is_some())
}

/// Counts the published goods that lack a fact. `None` while the node prepares its lists.
fn count_lacking(api: &ApiState, gap: ProductGap) -> Option<usize> {
    let filter = ProductFilter { statuses: vec![ProductStatus::Active], lacks: Some(gap), ..ProductFilter::default() };
    api.tables.read_in(ViewExtent::Catalogue, |tables, _| {
        tables.products.page(&filter, (ProductSorting::Created, false), None, 1, &tables.skus).count
    })
}

/// Counts the manufacturers outside the EU that name nobody in it.
fn count_unrepresented(rows: &StoreRows) -> ApiResult<usize> {
    let mut count = 0;
    for id in rows.view().document_ids::<Manufacturer>(ListKey::ALL, None, false) {
        let Some(maker) = rows.view().content::<Manufacturer>(id?.uid())? else { continue };
        let is_outside = maker.country.is_some_and(|country| !issues_eu_vat_ids(&country));
        count += usize::from(is_outside && maker.responsible_person.is_none());
    }
    Ok(count)
}

fn is_resumed(api: &ApiState, routing: &AlertRouting) -> bool {
    routing.lineage == NotificationChannel::lineage_text(api.lineage().unwrap_or_default())
}

fn has_heartbeat(api: &ApiState, routing: &AlertRouting) -> bool {
    let is_failing = api.part::<ServiceRecord>().is_heartbeat_failing.load(Ordering::Relaxed);
    routing.heartbeat_host.is_some() && is_resumed(api, routing) && !is_failing
}

/// Returns the names of the media through which an alert reaches somebody.
fn alert_ways(api: &ApiState, rows: &StoreRows, routing: &AlertRouting) -> ApiResult<Vec<&'static str>> {
    let view = rows.view();
    let lineage = api.lineage().unwrap_or_default();
    let pages = routing.pagerduty.is_some() && is_resumed(api, routing);
    let mut ways = Vec::from_iter(pages.then_some("PAGERDUTY"));

    for document in view.documents::<NotificationChannel>(ListKey::ALL, None, NotificationChannel::CHANNELS_MAX)?.items
    {
        let channel: NotificationChannel = document.read()?;
        let id = DocumentId::<NotificationChannel>::from(document.id).to_string();
        let is_chat = matches!(channel.medium, Medium::Dingtalk | Medium::Wecom | Medium::Slack);
        let has_readers = is_chat || !channel.staff_recipients.is_empty();
        let is_routed =
            routing.routes.iter().any(|route| route.channel_id == id && (has_readers || route.recipient.is_some()));
        let reaches_somebody = is_routed || (has_readers && channel.carries(Scene::OpsAlert));
        if reaches_somebody && channel.may_send(lineage) {
            ways.push(channel.medium.as_str());
        }
    }
    Ok(ways)
}

/// Returns some products that a guest can order in the shop's currency.
fn available_products(api: &ApiState, rows: &StoreRows) -> ApiResult<Vec<ProductTile>> {
    let currency = rows.offers.rules.pricing.set().currency;
    let is_available =
        |tile: &ProductTile| tile.available_units > 0 && tile.price.is_some_and(|price| price.currency == currency);
    let (mut tiles, has_more) = rows.newest(None, None, TILES_MAX)?;
    if has_more && !tiles.iter().any(is_available) {
        let mut choice = ListChoice::PLAIN;
        choice.only_available = true;
        tiles = find(api, rows, None, choice.search_after(None, TILES_MAX))?.page.tiles;
    }
    tiles.retain(is_available);
    Ok(tiles)
}

fn can_guests_pay(rows: &StoreRows) -> ApiResult<bool> {
    let checkout = &rows.offers.rules.checkout;
    for &method in &checkout.payment_methods {
        let works = match method {
            PaymentMethod::GiftCard | PaymentMethod::Balance | PaymentMethod::Mock => false,
            PaymentMethod::CashOnDelivery => checkout.cash_on_delivery_max_minor > 0,
            PaymentMethod::BankTransfer => !checkout.bank_details.trim().is_empty(),
            PaymentMethod::Wechat
            | PaymentMethod::Alipay
            | PaymentMethod::Stripe
            | PaymentMethod::Paypal
            | PaymentMethod::Unionpay
            | PaymentMethod::App(_)
            | PaymentMethod::Manual(_) => is_connected(&rows.api, rows.view(), method)?,
        };
        if works {
            return Ok(true);
        }
    }
    Ok(false)
}

fn active_templates(set: &RuleSet) -> impl Iterator<Item = &ShippingTemplate> {
    let methods = set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
    let templates = methods.filter_map(move |method| set.shipping_templates.get(&method.template_id.uid()));
    templates.map(|template| &**template).filter(move |template| template.currency == set.currency)
}

/// Whether each state with local taxes in which the shop is registered has its table.
fn has_local_rates(rows: &StoreRows, now_ms: i64) -> ApiResult<bool> {
    let Some(policy) = &rows.offers.rules.pricing.set().tax.policy else { return Ok(true) };
    let places = policy.registrations_at(now_ms).map(|one| &one.place).chain(&policy.home_region);
    for place in places.filter(|place| has_local_taxes(place)) {
        if rows.view().postcode_import_time(place)?.is_none() {
            return Ok(false);
        }
    }
    Ok(!policy.collects_in.is_empty())
}

/// Whether the policy finds a rate at home, in each member state and for each registration.
fn has_rates_where_due(set: &RuleSet, now_ms: i64) -> bool {
    let Some(policy) = &set.tax.policy else { return true };
    let registered = policy.registrations_at(now_ms).map(|registration| &registration.place);
    registered.chain(&policy.members).chain([&set.trade.country]).map(String::as_str).all(|code| {
        let place = country_of_region(code).map_or((code, None, ""), |country| (country, Some(code), ""));
        let reason = set.decide_tax(STANDARD_TAX_CLASS, place, &TaxFacts::default(), now_ms).basis.reason;
        !matches!(reason, TaxReason::NoRate | TaxReason::NotRegistered)
    })
}

/// Whether an active method has a fee in the shop's currency for its country, or for a part of it.
fn ships_at_home(set: &RuleSet) -> bool {
    let country = set.trade.country.as_str();
    active_templates(set).any(|template| {
        let mut places = template.zones.iter().flat_map(|zone| &zone.regions);
        template.zone(country, None, "").is_some() || places.any(|place| country_of_region(place) == Some(country))
    })
}

/// A rate of 0 counts, because it is the choice of a shop that charges no tax.
fn has_tax_at_home(set: &RuleSet) -> bool {
    let classes = set.tax.classes.iter().filter(|class| class.code == STANDARD_TAX_CLASS);
    classes.flat_map(|class| &class.rates).any(|rate| {
        let country = rate.region.as_deref().and_then(country_of_region).or(rate.country.as_deref());
        country.is_none_or(|country| country == set.trade.country)
    })
}
