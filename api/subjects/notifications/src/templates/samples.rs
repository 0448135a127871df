//! Invented facts for previews and test messages. They never contain a customer's data or a token.

use agora_api_base::kinds::{Audience, Scene};
use agora_domain::{
    Currency, Money, address::Address, aftersales::CaseStatus, country::Country, shop::ShopLanguage, time::DAY_MS,
};

use super::{
    defaults::default_text,
    variables::{AgentDecision, MessageLine, MessageOrder, MessageParcel, MessageStatement, Variables},
    wording::SendingShop,
};

/// 2026-11-20T09:30:00Z
const PLACED_MS: i64 = 1_795_167_000_000;

pub(super) fn sample(scene: Scene, language: ShopLanguage, shop: &SendingShop) -> Variables {
    let text = |key: &'static str| default_text(shop.languages.get(language), "samples", key).to_owned();
    let money = |minor: i64| Money::new(minor, shop.currency.unwrap_or(Currency::CNY));
    let line = |key: &'static str, quantity: u32, minor: i64| MessageLine {
        name: text(key),
        fields: Vec::new(),
        quantity,
        unit_price: money(minor),
        total: money(minor * i64::from(quantity)),
    };
    let address = Address {
        name: text("name"),
        country: shop.country.clone(),
        city: text("city"),
        line1: text("street"),
        postal_code: Country::of(&shop.country).map(|country| country.postal_example.clone()).unwrap_or_default(),
        ..Address::default()
    };
    let order = MessageOrder {
        order_no: "TEA-1042".to_owned(),
        reference: "TEA-1042".to_owned(),
        placed_ms: PLACED_MS,
        fields: Vec::new(),
        lines: vec![line("product", 2, 2_400), line("other_product", 1, 6_800)],
        subtotal: money(11_600),
        discounts: vec![(String::new(), money(1_000))],
        shipping_fee: Some(money(400)),
        tax: Some(money(1_000)),
        tax_parts: Vec::new(),
        prices_include_tax: true,
        total: money(11_000),
        reduced: None,
        address: Some(address),
        is_restock: false,
    };
    let parcel = (scene == Scene::OrderShipped).then(|| MessageParcel {
        carrier: "DHL".to_owned(),
        tracking_no: "1234567890".to_owned(),
        tracking_url: Some("https://www.dhl.com/global-en/home/tracking.html?tracking-id=1234567890".to_owned()),
        contents: order.lines.iter().map(|line| line.quantity).enumerate().collect(),
    });
    let is_transfer = matches!(scene, Scene::OrderBankDetails | Scene::OrderReminder);
    let is_card = scene == Scene::GiftCardIssued;
    let own_page = if scene.is_about_agents() { "/agent" } else { "/account" };
    let decisions = [(Scene::WithdrawalReviewed, AgentDecision::Paid), (Scene::AgentReviewed, AgentDecision::Admitted)];
    Variables {
        link: Some(if scene.audience() == Audience::Staff { "/console/" } else { own_page }.to_owned()),
        stop_link: (scene == Scene::StockBack || scene.is_advertising()).then(|| "/account".to_owned()),
        name: text("name"),
        amount: Some(order.total),
        balance: Some(money(36_000)),
        owed: Some(money(500)),
        payout: Some(money(10_890)),
        decision: decisions.into_iter().find(|(of, _)| *of == scene).map(|(_, decision)| decision),
        order: Some(order),
        has_invoice: false,
        remarks: Vec::new(),
        money_remarks: Vec::new(),
        is_refund_to_card: false,
        deadline_ms: Some(if is_card { shop.zone.day_start(PLACED_MS, 365) } else { PLACED_MS + 3 * DAY_MS }),
        names_last_day: is_card,
        own_method: None,
        bank_details: if is_transfer { "Example Bank\n0000 0000 0000 0000".to_owned() } else { String::new() },
        parcel,
        case_no: "01m7vzb9ad0000000100000009".to_owned(),
        case_status: Some(CaseStatus::AwaitingReturn),
        note: text("note"),
        product: text("product"),
        sku: "TEA-001".to_owned(),
        available: Some(3),
        title: text(if scene == Scene::InvoiceIssued { "invoice" } else { "title" }),
        is_of_automation: false,
        email: "buyer@example.com".to_owned(),
        code: if is_card { "K7QM-4DTX-9HWA-B2VN" } else { "123456" }.to_owned(),
        role: None,
        legal_texts: Vec::new(),
        statement: scene.is_about_revocation().then(|| MessageStatement {
            received_ms: PLACED_MS + 3 * DAY_MS,
            order_no: Some("TEA-1042".to_owned()),
            items: vec![text("product")],
        }),
    }
}
