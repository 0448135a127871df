//! Examples of the commands that need feature level 5.

use agora_domain::{
    Command, Currency, Uid,
    address::Address,
    buyers::BuyerRequest,
    coupon_request::{CodeSeed, CouponRequest},
    document::{DocumentOperation, DocumentRequest},
    order::{Instalment, OrderAction, PaymentMethod, PaymentRequest, StaffNote, StaffOrderAction},
    purchase::{Destination, OrderEdit, Purchase, PurchaseRequest, QueuePass},
    rule_request::RuleRequest,
    shop::{FlatFee, HomeTax, ManualPayment, OpeningMode, ShopLanguage, ShopSetup},
};

use super::{ACCOUNT, AT, DOCUMENT, ORDER, SKU, cny};

fn address() -> Box<Address> {
    Box::new(Address { name: "Ada".into(), country: "CN".into(), ..Address::default() })
}

pub fn purchase() -> Purchase {
    Purchase {
        account: Some(ACCOUNT),
        items: vec![(SKU, 2)],
        coupon_codes: vec!["SPRING".into()],
        destination: Some(Destination::Address(address())),
        shipping_method: Some(Uid(5)),
        currency: Some(Currency::CNY),
        expected_total: Some(cny(900)),
        payment_method: Some(PaymentMethod::BankTransfer),
        manual: None,
        taxed_by: None,
        extras: None,
        queue_passes: vec![QueuePass {
            flash_sale: DOCUMENT,
            account: ACCOUNT,
            from_ms: AT.time_ms,
            until_ms: AT.time_ms + 1,
        }],
        note: "ring twice".into(),
    }
}

fn order_actions() -> impl Iterator<Item = OrderAction> {
    let expected_total = Some(cny(900));
    let pay = |instalment| {
        OrderAction::Pay(PaymentRequest {
            method: PaymentMethod::Mock,
            expected_total,
            instalment: Some(instalment),
            reference: "R-1".into(),
        })
    };
    let note = StaffNote { text: "check the address".into(), author: "Clerk".into() };
    let of_staff = [
        StaffOrderAction::Hold(Some(note.clone())),
        StaffOrderAction::Release,
        StaffOrderAction::Deliver,
        StaffOrderAction::Close,
        StaffOrderAction::CancelWithRefund { reason: "sold out".into() },
        StaffOrderAction::ConfirmRefund { reference: "R-2".into() },
        StaffOrderAction::Note(note),
        StaffOrderAction::Tag(vec!["vip".into()]),
    ];
    let others = [
        pay(Instalment::Deposit),
        pay(Instalment::Balance),
        OrderAction::PayOnDelivery { expected_total },
        OrderAction::ChangeAddress(address()),
        OrderAction::ProcessDue,
    ];
    others.into_iter().chain(of_staff.map(OrderAction::Staff))
}

pub(super) fn commands() -> impl Iterator<Item = Command> {
    let seed = CodeSeed([7; 32]);
    let put = |kind| DocumentRequest {
        kind,
        id: Some(DOCUMENT),
        if_version: Some(7),
        operation: DocumentOperation::Put("{}".into()),
    };
    let commands = [
        Command::Purchase(PurchaseRequest::Place(Box::new(purchase()))),
        Command::Purchase(PurchaseRequest::PlaceMany(vec![purchase(), Purchase::default()])),
        Command::Purchase(PurchaseRequest::Edit(Box::new(OrderEdit {
            order: ORDER,
            items: vec![(SKU, 3)],
            coupon_codes: Some(vec!["SPRING".into()]),
            destination: Some(Destination::Saved("adr_1".into())),
            shipping_method: Some(Uid(5)),
            expected_total: Some(cny(1_400)),
        }))),
        Command::Coupon(CouponRequest::CreateBatch { content: "{\"code\":\"SPRING\"}".into(), seed }),
        Command::Coupon(CouponRequest::Print { batch: DOCUMENT, count: 300, seed }),
        Command::Coupon(CouponRequest::Claim { batch_code: "SPRING".into(), customer: ACCOUNT, is_by_staff: true }),
        Command::Coupon(CouponRequest::Revoke { coupon: DOCUMENT, reason: "misprinted".into() }),
        Command::Rule(RuleRequest::ChangeTrade { trade: put(16), general: put(2) }),
        Command::Rule(RuleRequest::JoinQueue { flash_sale: DOCUMENT, customer: ACCOUNT }),
        Command::Buyer(BuyerRequest::Register {
            email: "ada@example.com".into(),
            name: "Ada".into(),
            phone: "0571 0000".into(),
            password_hash: Some("hash".into()),
        }),
        Command::Buyer(BuyerRequest::MergeCarts { from: DOCUMENT, into: Uid(6) }),
        Command::Buyer(BuyerRequest::CheckOut { cart: DOCUMENT, version: 3, purchase: Box::new(purchase()) }),
        Command::Buyer(BuyerRequest::MoveIn(Box::new(agora_domain::buyers::MovedCustomer {
            email: Some("ada@example.com".into()),
            name: "Ada".into(),
            phone: "030 0000003".into(),
            level: Some("GOLD".into()),
            addresses: vec![agora_domain::address::Address::default()],
            details: agora_domain::buyers::ImportedDetails { accepts_marketing: Some(true), ..Default::default() },
        }))),
    ];
    let fee = FlatFee {
        name: "快递".into(),
        fee_minor: 1_000,
        free_over_minor: Some(9_900),
        carrier: Some("sf".into()),
        regions: vec!["CN".into()],
    };
    let modes = [OpeningMode::Open, OpeningMode::ComingSoon, OpeningMode::Password];
    let setups =
        ShopLanguage::RELEASED.into_iter().chain(ShopLanguage::parse("pl")).enumerate().map(|(at, language)| {
            Command::Rule(RuleRequest::SetUp(Box::new(ShopSetup {
                name: Some("茶".into()),
                country: "CN".into(),
                currency: cny(0).currency,
                time_zone: "Asia/Shanghai".into(),
                language: Some(language),
                public_url: None,
                tax: Some(HomeTax { rate_ppm: 130_000, region: None, prices_include_tax: Some(true) }),
                shipping: Some(fee.clone()),
                payment: Some(ManualPayment { method: PaymentMethod::BankTransfer, bank_details: Some("1".into()) }),
                opening: modes.get(at).copied(),
            })))
        });
    commands
        .into_iter()
        .chain(Vec::from_iter(setups))
        .chain([Command::Rule(RuleRequest::ReviewDefaults(vec!["four_eyes".into()]))])
        .chain([Command::Rule(RuleRequest::ApplyCountry { request: "{}".into(), setup: None })])
        .chain([Command::Rule(RuleRequest::AddFlatFee(Box::new(fee)))])
        .chain(order_actions().map(|action| Command::OrderAction { order: ORDER, action }))
}
