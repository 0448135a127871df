//! The contents of documents as stored by every release.

use std::collections::BTreeSet;

use agora_domain::{
    aftersales::{Aftersale, AftersaleSettings},
    agents::{
        Agent, AgentBalance, AgentDelivery, AgentMovement, AgentSettings, AgentStock, BalanceAdjustment, BalanceEntry,
        Commission, CommissionSettings, PayoutGuard, Withdrawal,
    },
    annotation::Annotation,
    books::BooksCheck,
    buyers::{
        Cart, Customer, CustomerIdentity, CustomerLevels, CustomerNote, CustomerSession, PastOrder, SignInSettings,
        SmsChallenge, SmsCount,
    },
    catalogue::{BulkChange, Category, Import, ImportPart, PriceList, Product, Translation},
    content::ShopLook,
    content::{Page, PageLink, RootFiles, ShopWords},
    document::{DocumentBody, KINDS},
    feed_cursor::FeedCursor,
    fulfilment::{CarrierAccount, Shipment, ShippingReport},
    invoices::{Invoice, InvoiceCounter, InvoiceSettings, OrderBilling},
    keyring::KeyringState,
    media::MediaFile,
    messages::{MessageRecipient, Notification, NotificationChannel, NotificationTemplate, RestockRequest},
    payments::{Difference, Payment, ProviderAccount, Reconciliation, Refund, RefundSettings, Reversal, WalletCredit},
    people::{ApiKey, IdentityProvider, SecondFactor, Session, Staff, StaffSettings},
    pricing::{
        Coupon, CouponBatch, FlashSale, Promotion, ShippingMethod, ShippingTemplate, TaxSettings, TradeSettings,
    },
    privacy::{Erasure, PrivacySettings, Redaction},
    shop::{
        AlertRouting, AlertSilence, BackupChange, CheckoutSettings, Export, FeedRetention, GeneralSettings,
        MaintenancePlan, OpeningSettings, OrderNumbering, PublicCertificate, QueuePlace, Redirect, ReportExport,
        SalesDrop, VisitCount, VisitSettings,
    },
    stock::{
        AlertSettings, Location, Reservation, SafetyPolicy, SkuCost, SkuPolicy, StockAlert, StockCheck, StockSettings,
        Transfer,
    },
    webhooks::{ParkedDelivery, Sink, Webhook},
};
use serde_json::Value;

/// Checks stored contents of one kind, and returns the number of the kind. The first line has all
/// fields of the release that introduced the kind. Never change a line of a released kind. Add a
/// line for every new field.
fn check<T: DocumentBody>(stored: &[&str]) -> u16 {
    let name = T::KIND.name;
    for text in stored {
        let content: T = serde_json::from_str(text)
            .unwrap_or_else(|error| panic!("{name} {text}: {error}; a new field needs `#[serde(default)]`"));
        let written = serde_json::to_string(&content).unwrap();
        assert_eq!(written, *text, "{name}: a new field needs `skip_serializing_if` for its default");
    }
    let first: Value = serde_json::from_str(stored[0]).unwrap();
    let mut known: BTreeSet<&str> = first.as_object().unwrap().keys().map(String::as_str).collect();
    known.extend(T::KIND.additions.iter().map(|(name, _)| *name));
    // The error for an unknown field lists all others in backticks.
    let error = serde_json::from_str::<T>(r#"{"?":0}"#).expect_err("needs `deny_unknown_fields`").to_string();
    for field in error.split('`').skip(3).step_by(2) {
        assert!(known.contains(field), "{name}: {field} is new, so it needs a line in `additions`");
    }
    T::KIND.number
}

#[test]
fn stored_contents_are_read_and_written_unchanged() {
    let checked = [
        check::<Category>(&[
            r#"{"name":"茶","parent_id":null,"status":"ACTIVE","schedule":[]}"#,
            r#"{"name":"Tea","parent_id":"cat_01m7vzb9ad0000000100000005","status":"HIDDEN","schedule":[{"at":"2026-11-10T16:00:00.000Z","status":"ACTIVE"}]}"#,
            r#"{"name":"Tea","parent_id":null,"status":"ACTIVE","schedule":[],"description":"**Fresh**","picture":{"hash":"abababababababababababababababababababababababababababababababab","alt":"Leaves"}}"#,
        ]),
        check::<Translation>(&[
            r#"{"object_id":"prd_01m7vzb9ad0000000100000005","language":"de","name":"Tee","description":"**Frisch**","options":[{"option":"Size","value":null,"text":"Größe"}],"original_digest":"01m7vzb9ad0000000100000006"}"#,
        ]),
        check::<GeneralSettings>(&[
            r#"{"name":"Tea","currency":"CNY","time_zone":"Asia/Shanghai","rounding":"HALF_EVEN","normal_order_overtime":"15m"}"#,
            "{}",
            r#"{"set_up_at":"2026-11-10T16:00:00.000Z"}"#,
            r#"{"defaults_level":9}"#,
            r#"{"drop_alerts":false}"#,
            r#"{"language":"de","further_languages":["en","zh-CN"]}"#,
            r#"{"public_url":"https://shop.example"}"#,
        ]),
        check::<CheckoutSettings>(&[
            r#"{"payment_methods":["balance","cash_on_delivery","bank_transfer","mock"],"cash_on_delivery_max_minor":200000,"bank_details":"","flash_order_overtime":"5m","bank_transfer_overtime":"3d","confirm_overtime":"10d","finish_overtime":null,"public_checkout":true}"#,
            r#"{"payment_methods":["balance","cash_on_delivery","bank_transfer","mock"],"cash_on_delivery_max_minor":200000,"bank_details":"","flash_order_overtime":"5m","bank_transfer_overtime":"3d","confirm_overtime":"10d","finish_overtime":null,"public_checkout":true,"early_cash_needs_amount":true}"#,
            r#"{"payment_methods":["mock"],"cash_on_delivery_max_minor":200000,"bank_details":"","flash_order_overtime":"5m","bank_transfer_overtime":"3d","confirm_overtime":"10d","finish_overtime":null,"public_checkout":true,"cash_on_delivery_max":{"USD":30000},"cash_on_delivery_listed_only":true,"bank_transfer_max_minor":2000000,"unpaid_share_max_bps":5000,"unpaid_orders_per_network_max":10,"abandoned_holds_max":3,"line_quantity_max":100,"coupons_per_order_max":1,"free_skus_blocked":true,"paused_shipping_blocked":true,"countries":["CN","HK"],"consent":"CHECKBOX"}"#,
            r#"{"payment_methods":["mock"],"cash_on_delivery_max_minor":200000,"bank_details":"","flash_order_overtime":"5m","bank_transfer_overtime":"3d","confirm_overtime":"10d","finish_overtime":null,"public_checkout":true,"cash_on_delivery_max":{"USD":30000},"cash_on_delivery_listed_only":true,"bank_transfer_max_minor":2000000,"unpaid_share_max_bps":5000,"unpaid_orders_per_network_max":10,"abandoned_holds_max":3,"line_quantity_max":100,"coupons_per_order_max":1,"free_skus_blocked":true,"unproven_profiles_removed":true,"countries":["CN","HK"],"consent":"CHECKBOX"}"#,
            r#"{"payment_methods":["mock"],"cash_on_delivery_max_minor":200000,"bank_details":"","flash_order_overtime":"5m","bank_transfer_overtime":"7d","confirm_overtime":"10d","finish_overtime":null,"public_checkout":true,"unpaid_allowance_units":20}"#,
        ]),
        check::<Location>(&[
            r#"{"code":"WH-1","name":"warehouse","address":""}"#,
            r#"{"code":"HZ","name":"Hangzhou","address":"","priority":2,"place":{"country":"CN","region":"CN-ZJ","city":"Hangzhou","phone":"1","serves":["JP"]}}"#,
        ]),
        check::<StockSettings>(&[
            r#"{"strategy":"MOST_STOCK","allow_split":false,"default_location":{"name":"Shop","address":"","priority":1,"place":null}}"#,
            r#"{"strategy":"PRIORITY","allow_split":true,"default_location":{"name":"","address":"","priority":0,"place":null},"opening_stock_needs_permission":true}"#,
            r#"{"strategy":"PRIORITY","allow_split":true,"default_location":{"name":"","address":"","priority":0,"place":null},"requests_need_confirmation":true}"#,
        ]),
        check::<PriceList>(&[
            r#"{"code":"GOLD","name":"Gold members","currency":"CNY","customer_levels":["GOLD"],"agent_tiers":["A"],"starts_at":"2026-11-10T16:00:00.000Z","ends_at":null,"status":"ACTIVE","prices":[{"sku_id":"sku_01m7vzb9ad0000000100000006","min_quantity":1,"price_minor":9000}]}"#,
        ]),
        check::<Product>(&[
            r#"{"title":"龙井","slug":"龙井","description":"Spring\nharvest","status":"DRAFT","category_ids":["cat_01m7vzb9ad0000000100000005"],"tags":["spring"],"attributes":{"Origin":"Hangzhou"},"options":["Size"],"variants":[{"sku_id":"sku_01m7vzb9ad0000000100000006","options":["100 g"],"barcode":"6901234567892","weight_g":120,"picture":"00000000000000000000000000000000000000000000000000000000000000ff"}],"media":[{"hash":"00000000000000000000000000000000000000000000000000000000000000ff","alt":"a tin"}],"external_id":"17","paused_variants":[0]}"#,
            r#"{"title":"Tea","slug":"tea","description":"","status":"ACTIVE","category_ids":[],"tags":[],"attributes":{},"options":[],"variants":[{"sku_id":"sku_01m7vzb9ad0000000100000006","options":[],"barcode":null,"weight_g":null,"picture":null}],"media":[],"external_id":null}"#,
            r#"{"title":"Rice","slug":"rice","description":"","status":"DRAFT","category_ids":[],"tags":[],"attributes":{},"options":[],"variants":[],"media":[],"external_id":null,"tax_class":"food"}"#,
            r#"{"title":"Cup","slug":"cup","description":"**Thin**","description_format":"MARKDOWN","status":"DRAFT","category_ids":[],"tags":[],"attributes":{},"options":[],"variants":[],"media":[],"external_id":null}"#,
            r#"{"title":"Tasting","slug":"tasting","description":"","status":"ACTIVE","category_ids":[],"tags":[],"attributes":{},"options":[],"variants":[{"sku_id":"sku_01m7vzb9ad0000000100000006","options":[],"barcode":null,"weight_g":null,"picture":null,"counts_stock":false,"needs_shipping":false,"can_backorder":true}],"media":[],"external_id":null,"hidden":true}"#,
        ]),
        check::<Staff>(&[
            r#"{"email":"ada@example.com","name":"Ada","role":"OWNER","status":"ACTIVE","password_hash":"$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA","sign_in_epoch":0}"#,
            r#"{"email":"bob@example.com","name":"Bob","role":"SUPPORT","status":"ACTIVE","password_hash":"","sign_in_epoch":0,"account_id":"acc_01m7vzb9ad0000000100000007"}"#,
            r#"{"email":"bob@example.com","name":"Bob","role":"SUPPORT","status":"ACTIVE","password_hash":"","sign_in_epoch":0,"needs_password":true}"#,
            r#"{"email":"bob@example.com","name":"Bob","role":"OWNER","status":"ACTIVE","password_hash":"","sign_in_epoch":1,"has_second_factor":true,"identities":[{"issuer":"https://id.example","subject":"7"}],"is_first_owner":true}"#,
            r#"{"email":"eve@example.com","name":"Eve","role":"ANALYST","status":"ACTIVE","password_hash":"","sign_in_epoch":0,"report_scope":{"category_ids":["cat_01m7vzb9ad0000000100000005"],"regions":["CN-ZJ"],"agent_ids":["agt_01m7vzb9ad0000000100000008"]}}"#,
        ]),
        check::<ApiKey>(&[
            r#"{"name":"ERP","permissions":["orders:read","shipments:write"],"expires_at":"2027-01-01T00:00:00.000Z","created_by":"stf_01m7vzb9ad0000000100000005","hint":"7Qf2","secret_hash":"00"}"#,
            r#"{"name":"ERP","permissions":[],"expires_at":null,"created_by":null,"hint":"7Qf2","secret_hash":"00"}"#,
            r#"{"name":"App","permissions":["orders:read"],"expires_at":null,"created_by":null,"hint":"7Qf2","secret_hash":"00","account_id":"acc_01m7vzb9ad0000000100000007"}"#,
            r#"{"name":"BI","permissions":["reports:read"],"expires_at":null,"created_by":null,"hint":"7Qf2","secret_hash":"00","report_scope":{"regions":["DE"]}}"#,
        ]),
        check::<SecondFactor>(&[
            r#"{"staff_id":"stf_01m7vzb9ad0000000100000005","encrypted_seed":"AAAA","recovery_hashes":["ab"],"used_step":7,"failures":5,"paused_until_ms":9}"#,
        ]),
        check::<IdentityProvider>(&[
            r#"{"name":"Office","issuer":"https://id.example","client_id":"shop","encrypted_secret":"AAAA"}"#,
        ]),
        check::<StaffSettings>(&[r#"{"require_second_factor":true}"#]),
        check::<Session>(&[
            r#"{"staff_id":"stf_01m7vzb9ad0000000100000005","status":"ACTIVE","sign_in_epoch":0,"generation":1,"refreshed_at":"2026-11-10T16:00:00.000Z","expires_at":"2026-12-10T16:00:00.000Z","client":"Firefox"}"#,
        ]),
        check::<CustomerLevels>(&[
            r#"{"levels":[{"code":"GOLD","name":"Gold","min_growth":500}],"growth_per_unit":1}"#,
        ]),
        check::<Customer>(&[
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"REGISTERED","email":"ada@example.com","name":"Ada","phone":"","status":"ACTIVE","level":"GOLD","addresses":[{"id":"adr_1","address":{"name":"Ada","phone":"","country":"CN","region":"CN-33","city":"杭州","district":"","line1":"1","line2":"","postal_code":""}}],"addresses_added":1,"password_hash":"","sign_in_epoch":0,"code":"registered:ada@example.com"}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"GUEST","email":"ada@example.com","name":null,"phone":"","language":"de","status":"ACTIVE","level":null,"addresses":[],"addresses_added":0,"password_hash":null,"sign_in_epoch":0,"code":"guest:ada@example.com"}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"GUEST","email":"ada@example.com","name":null,"phone":"","status":"ACTIVE","level":null,"addresses":[],"addresses_added":0,"password_hash":null,"sign_in_epoch":1,"code":null,"revoked_index":7}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":null,"email":null,"name":null,"phone":"","status":"ACTIVE","level":null,"agent_id":"agt_01m7vzb9ad0000000100000008","referrer_id":"agt_01m7vzb9ad0000000100000006","addresses":[],"addresses_added":0,"password_hash":null,"sign_in_epoch":0,"code":null}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"REGISTERED","email":null,"name":null,"phone":"+8613800138000","status":"ACTIVE","level":null,"addresses":[],"addresses_added":0,"password_hash":null,"identities":1,"sign_in_epoch":0,"code":null}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"REGISTERED","email":"ada@example.com","name":"Ada","phone":"","status":"ACTIVE","level":"GOLD","addresses":[{"id":"adr_1","address":{"name":"Ada","phone":"","country":"CN","region":"CN-33","city":"杭州","district":"","line1":"1","line2":"","postal_code":""}}],"addresses_added":1,"password_hash":"","sign_in_epoch":0,"code":"registered:ada@example.com","password_reset":{"by":"stf_01m7vzb9ad0000000100000006","at":"2026-11-10T16:00:00.000Z"}}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"REGISTERED","email":"ada@example.com","name":null,"phone":"","status":"ACTIVE","level":null,"addresses":[],"addresses_added":0,"password_hash":"","sign_in_epoch":1,"code":"registered:ada@example.com","email_verified":true,"new_email":"ada@example.org","former_guests":[{"account_id":"acc_01m7vzb9ad0000000100000008","last_order_at":"2026-11-10T16:00:00.000Z"}],"invited_at":"2026-11-10T16:00:00.000Z"}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"REGISTERED","email":"ada@example.com","name":"Ada","phone":"","status":"ACTIVE","level":"GOLD","addresses":[{"id":"adr_1","address":{"name":"Ada","phone":"","country":"CN","region":"CN-33","city":"杭州","district":"","line1":"1","line2":"","postal_code":""}}],"addresses_added":1,"password_hash":"","sign_in_epoch":0,"code":"registered:ada@example.com","reset_by_program":true,"imported":{"number":"7001","customer_since":"2021-03-01T10:00:00.000Z"},"accepts_marketing":true,"accepts_sms_marketing":false,"tags":["VIP"],"note":"Calls first"}"#,
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","registration":"GUEST","email":null,"name":"(erased)","phone":"","status":"DISABLED","level":null,"addresses":[],"addresses_added":0,"password_hash":null,"sign_in_epoch":1,"code":null,"erased_at":"2026-11-10T16:00:00.000Z"}"#,
        ]),
        check::<Cart>(&[
            r#"{"user_id":"acc_01m7vzb9ad0000000100000007","status":"OPEN","lines":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":2,"seen_price":{"amount_minor":900,"currency":"CNY"}}],"coupon_codes":["NEW50"],"destination":{"country":"CN","region":"CN-33"},"shipping_method_id":null,"email":null,"order_no":null,"expires_at":"2026-12-10T16:00:00.000Z"}"#,
            r#"{"user_id":null,"status":"OPEN","lines":[],"coupon_codes":[],"destination":null,"shipping_method_id":null,"email":null,"invite_code":"0117K9ZQ2M","order_no":null,"expires_at":"2026-12-10T16:00:00.000Z"}"#,
        ]),
        check::<CustomerSession>(&[
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","state":{"status":"ACTIVE","sign_in_epoch":0,"generation":1,"refreshed_at":"2026-11-10T16:00:00.000Z","expires_at":"2026-12-10T16:00:00.000Z","client":"Firefox"}}"#,
        ]),
        check::<Promotion>(&[
            r#"{"code":"ALL","name":"Fields of all types","type":"BUY_X_GET_Y","status":"ACTIVE","currency":"CNY","scope":{"sku_ids":["sku_01m7vzb9ad0000000100000006"],"category_ids":["cat_01m7vzb9ad0000000100000006"],"except_sku_ids":[],"except_category_ids":[]},"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","customer_levels":["GOLD"],"agent_tiers":[],"stage":"ITEM","priority":0,"stack_group":"sale","exclusive":false,"needs_coupon":true,"goes_first":false,"budget_minor":9000,"uses_max":9,"uses_per_customer_max":null,"min_minor":1,"min_quantity":1,"off_max_minor":9,"off_bps":1000,"off_minor":5,"each":true,"prices":[{"sku_id":"sku_01m7vzb9ad0000000100000006","price_minor":90}],"buy_quantity":2,"get_quantity":1,"get_off_bps":10000,"get_scope":{"sku_ids":["sku_01m7vzb9ad0000000100000006"],"category_ids":["cat_01m7vzb9ad0000000100000006"],"except_sku_ids":[],"except_category_ids":[]},"times_max":1,"tiers":[{"min_minor":300,"off_minor":50},{"min_quantity":3,"off_bps":500}],"repeat":false,"gifts":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":1}],"gift_is_kept":false,"deposit_minor":50,"worth_minor":100,"balance_starts_at":"2026-11-10T16:00:00.000Z","balance_ends_at":"2026-11-10T16:00:00.000Z","missed":"FORFEIT"}"#,
            r#"{"code":"ALL","name":"All","type":"GIFT","status":"ACTIVE","currency":"CNY","scope":{"sku_ids":[],"category_ids":[],"except_sku_ids":[],"except_category_ids":[]},"starts_at":null,"ends_at":null,"customer_levels":[],"agent_tiers":[],"stage":"GIFT","priority":0,"stack_group":null,"exclusive":false,"needs_coupon":false,"goes_first":false,"budget_minor":null,"uses_max":null,"uses_per_customer_max":null,"gifts":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":1,"value_minor":20}],"allocation":"GET_LINES","covers":"ITS_LINES","minimum_after_coupons":true,"unit_min_minor":5,"except_components":true,"released_on_cancel":true}"#,
        ]),
        check::<CouponBatch>(&[
            r#"{"code":"NEW50","promotion_id":"pro_01m7vzb9ad0000000100000006","public":true,"print":0,"total_max":1000,"per_customer_max":1,"claim_starts_at":null,"claim_ends_at":null,"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","valid_for":"7d","return_on_refund":false}"#,
            r#"{"code":"NEW50","promotion_id":"pro_01m7vzb9ad0000000100000006","public":true,"print":0,"total_max":1000,"per_customer_max":1,"claim_starts_at":null,"claim_ends_at":null,"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","valid_for":"7d","return_on_refund":false,"extended_until":"2026-11-10T16:00:00.000Z"}"#,
        ]),
        check::<Coupon>(&[
            r#"{"code":"NEW50-7K3F9Q2M","batch_id":"cpb_01m7vzb9ad0000000100000006","batch":"NEW50","promotion":"NEW50","customer_id":"acc_01m7vzb9ad0000000100000006","status":"REVOKED","starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","order_no":null,"return_on_refund":false,"revoke_reason":"lost"}"#,
            r#"{"code":"NEW50-7K3F9Q2M","batch_id":"cpb_01m7vzb9ad0000000100000006","batch":"NEW50","promotion":"NEW50","customer_id":"acc_01m7vzb9ad0000000100000006","status":"RELEASED","starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","order_no":null,"return_on_refund":false,"provisional":true,"deferred":true}"#,
            r#"{"code":"NEW50-7K3F9Q2M","batch_id":"cpb_01m7vzb9ad0000000100000006","batch":"NEW50","promotion":"NEW50","customer_id":"acc_01m7vzb9ad0000000100000006","status":"RELEASED","starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","order_no":null,"return_on_refund":false,"provisional":true,"deferred":true,"printed_by":"stf_01m7vzb9ad0000000100000006"}"#,
        ]),
        check::<FlashSale>(&[
            r#"{"code":"NOON","name":"Noon","sku_id":"sku_01m7vzb9ad0000000100000006","price_minor":60,"currency":"CNY","quota":100,"per_user_cap":1,"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","queue":true,"admissions_per_second":50,"status":"PAUSED"}"#,
            r#"{"code":"NOON","name":"Noon","sku_id":"sku_01m7vzb9ad0000000100000006","price_minor":60,"currency":"CNY","quota":100,"per_user_cap":1,"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z","queue":true,"admissions_per_second":50,"status":"PAUSED","released_on_cancel":true}"#,
        ]),
        check::<QueuePlace>(&[
            r#"{"flash_sale":"NOON","customer_id":"acc_01m7vzb9ad0000000100000006","admitted_at":"2026-11-10T16:00:00.000Z","expires_at":"2026-11-10T16:10:00.000Z"}"#,
        ]),
        check::<CommissionSettings>(&[
            r#"{"levels":[{"level":1,"name":"direct","rate_bps":1000,"tier_rates":{"GOLD":1200}}],"cap_bps":2000,"without_tax":false,"self_purchase":"CREDIT","freeze_days":7}"#,
        ]),
        check::<TradeSettings>(&[
            r#"{"country":"CN","prices_include_tax":true,"tax_calculation":"LINE_ITEM_LEVEL","thresholds":"SEQUENTIAL","max_total_discount_bps":10000,"allow_free_orders":false}"#,
            r#"{"country":"CN","prices_include_tax":true,"tax_calculation":"RATE_LEVEL","thresholds":"SEQUENTIAL","max_total_discount_bps":10000,"allow_free_orders":false,"release_claimed_coupons":true}"#,
        ]),
        check::<FeedRetention>(&[r#"{"keep":"90d"}"#, r#"{"keep":null}"#]),
        check::<MaintenancePlan>(&[
            r#"{"windows":[{"name":"disks","reason":"New disks","translations":{"de":"Neue Platten"},"starts_at":"2026-11-10T16:00:00.000Z","ends_at":"2026-11-10T17:00:00.000Z","until_ended":true}]}"#,
        ]),
        check::<OpeningSettings>(&[r#"{"mode":"PASSWORD","message":"We open in March.","password_hash":"ab"}"#]),
        check::<TaxSettings>(&[
            r#"{"classes":[{"code":"standard","rates":[{"country":"US","region":"US-NY","rate_ppm":88750,"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z"}]}]}"#,
        ]),
        check::<ShippingTemplate>(&[
            r#"{"code":"PARCEL","by":"WEIGHT","currency":"CNY","tax_class":"standard","zones":[{"regions":["*"],"first":1000,"first_fee_minor":1000,"step":500,"step_fee_minor":400,"free_over_minor":9900,"never_free":false}]}"#,
            r#"{"code":"PARCEL","by":"WEIGHT","currency":"CNY","tax_class":"standard","zones":[{"regions":["*"],"first":1000,"first_fee_minor":1000,"step":500,"step_fee_minor":400,"free_over_minor":9900,"never_free":false}],"tax_like_goods":true}"#,
        ]),
        check::<ShippingMethod>(&[
            r#"{"code":"POST","name":"Post","template_id":"stp_01m7vzb9ad0000000100000006","carrier":"manual","status":"ACTIVE"}"#,
        ]),
        check::<SkuPolicy>(&[
            r#"{"purchase_cap_per_user":2,"backorder_cap":10,"presale_quota":null,"bundle":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":3}]}"#,
        ]),
        check::<Reservation>(&[
            r#"{"owner":"till-1","supersede_own":true,"status":"RELEASED","lines":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":2}],"units":[{"sku_id":"sku_01m7vzb9ad0000000100000006","location_id":"default","quantity":2}],"expires_at":"2026-11-10T16:00:00.000Z","order_id":"ord_01m7vzb9ad0000000100000006","superseded_by":"rsv_01m7vzb9ad0000000100000006"}"#,
        ]),
        check::<Transfer>(&[
            r#"{"from_location_id":"default","to_location_id":"loc_01m7vzb9ad0000000100000006","status":"PARTIALLY_RECEIVED","reference":"T-1","note":"By van","expected_at":"2026-11-10T16:00:00.000Z","lines":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":9,"received":4,"damaged":2,"lost":1,"cancelled":1}],"history":[{"step":"created","units":9,"by":"shop","at":"2026-11-10T16:00:00.000Z"}]}"#,
        ]),
        check::<Payment>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","provider":"wechat","provider_account_id":"pva_01m7vzb9ad0000000100000005","scene":"NATIVE","payer":{"openid":"o1","client_ip":null},"return_url":"https://shop.example/","amount_minor":900,"currency":"CNY","instalment":"DEPOSIT","status":"PARTIALLY_REFUNDED","expires_at":"2026-11-10T16:00:00.000Z","action":{"qr":{"code_url":"weixin://wxpay/1"}},"provider_ref":"wx1","transaction_id":"42","paid_at":"2026-11-10T16:00:01.000Z","failure_reason":"declined","refunded_minor":100,"late":true,"surplus":true,"calls":{"count":1,"last_error":"busy","next_at":"2026-11-10T16:00:00.000Z"}}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","provider":"wechat","provider_account_id":"pva_01m7vzb9ad0000000100000005","scene":"NATIVE","payer":{"openid":"o1","client_ip":null},"return_url":"https://shop.example/","amount_minor":900,"currency":"CNY","instalment":"DEPOSIT","status":"PARTIALLY_REFUNDED","expires_at":"2026-11-10T16:00:00.000Z","action":{"qr":{"code_url":"weixin://wxpay/1"}},"provider_ref":"wx1","transaction_id":"42","paid_at":"2026-11-10T16:00:01.000Z","failure_reason":"declined","refunded_minor":100,"late":true,"surplus":true,"calls":{"count":1,"last_error":"busy","next_at":"2026-11-10T16:00:00.000Z"},"in_transit":true,"test":true,"reversal_ids":["rev_01m7vzb9ad0000000100000006"]}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","provider":"alipay","scene":"PAGE","amount_minor":908,"currency":"CNY","status":"CREATED","expires_at":"2026-11-10T16:00:00.000Z","refunded_minor":0,"huabei":{"months":3,"interest_free":true,"min_minor":0},"rounding_minor":8,"excess_minor":10}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","provider":"wechat","scene":"JSAPI","amount_minor":908,"currency":"CNY","status":"CREATED","expires_at":"2026-11-10T16:00:00.000Z","refunded_minor":0,"app_id":"wx2"}"#,
        ]),
        check::<Refund>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","cause":"REQUEST","status":"FAILED","amount":{"amount":900,"currency":"CNY"},"tax":{"amount":110,"currency":"CNY"},"lines":[{"line_id":1,"quantity":1,"amount":{"amount":1000,"currency":"CNY"},"tax":{"amount":100,"currency":"CNY"}}],"shipping":{"amount":{"amount":100,"currency":"CNY"},"tax":{"amount":10,"currency":"CNY"}},"withheld":{"amount":200,"currency":"CNY"},"left":{"amount":1000,"currency":"CNY"},"coupons_returned":["NEW50-7K3F9Q2M"],"reason":"Too small","restock":true,"to":"ORIGINAL","requested_by":"shop","reviewed_by":"key_01m7vzb9ad0000000100000005","rejection":null,"scope":{"Units":{"lines":[[1,1]],"shipping":true}},"payouts":[{"refund_no":"01m7vzb9ad0000000100000009P0R1","provider":"wechat","payment_id":"pay_01m7vzb9ad0000000100000008","amount":{"amount":900,"currency":"CNY"},"status":"ABNORMAL","provider_ref":"5001","succeeded_at":"2026-11-10T16:00:00.000Z","failure":"card closed","retries":1,"by_hand":false,"bounced":true}],"calls":{"count":1,"last_error":"busy","next_at":"2026-11-10T16:00:00.000Z"},"void_successes":["01m7vzb9ad0000000100000009P0R0"],"needs_check":true}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","cause":"REQUEST","status":"FAILED","amount":{"amount":900,"currency":"CNY"},"tax":{"amount":110,"currency":"CNY"},"lines":[{"line_id":1,"quantity":1,"amount":{"amount":1000,"currency":"CNY"},"tax":{"amount":100,"currency":"CNY"}}],"shipping":{"amount":{"amount":100,"currency":"CNY"},"tax":{"amount":10,"currency":"CNY"}},"withheld":{"amount":200,"currency":"CNY"},"left":{"amount":1000,"currency":"CNY"},"coupons_returned":["NEW50-7K3F9Q2M"],"reason":"Too small","restock":true,"to":"ORIGINAL","requested_by":"shop","reviewed_by":"key_01m7vzb9ad0000000100000005","rejection":null,"scope":{"Units":{"lines":[[1,1]],"shipping":true}},"payouts":[{"refund_no":"01m7vzb9ad0000000100000009P0R1","provider":"wechat","payment_id":"pay_01m7vzb9ad0000000100000008","amount":{"amount":900,"currency":"CNY"},"status":"ABNORMAL","provider_ref":"5001","succeeded_at":"2026-11-10T16:00:00.000Z","failure":"card closed","retries":1,"by_hand":false,"bounced":true}],"calls":{"count":1,"last_error":"busy","next_at":"2026-11-10T16:00:00.000Z"},"void_successes":["01m7vzb9ad0000000100000009P0R0"],"needs_check":true,"aftersale_id":"afs_01m7vzb9ad0000000100000006"}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","cause":"REQUEST","status":"FAILED","amount":{"amount":900,"currency":"CNY"},"tax":{"amount":110,"currency":"CNY"},"lines":[{"line_id":1,"quantity":1,"amount":{"amount":1000,"currency":"CNY"},"tax":{"amount":100,"currency":"CNY"}}],"shipping":{"amount":{"amount":100,"currency":"CNY"},"tax":{"amount":10,"currency":"CNY"}},"withheld":{"amount":200,"currency":"CNY"},"left":{"amount":1000,"currency":"CNY"},"coupons_returned":["NEW50-7K3F9Q2M"],"reason":"Too small","restock":true,"to":"ORIGINAL","requested_by":"shop","reviewed_by":"key_01m7vzb9ad0000000100000005","rejection":null,"scope":{"Units":{"lines":[[1,1]],"shipping":true}},"payouts":[{"refund_no":"01m7vzb9ad0000000100000009P0R1","provider":"wechat","payment_id":"pay_01m7vzb9ad0000000100000008","amount":{"amount":900,"currency":"CNY"},"status":"ABNORMAL","provider_ref":"5001","succeeded_at":"2026-11-10T16:00:00.000Z","failure":"card closed","retries":1,"by_hand":false,"bounced":true}],"calls":{"count":1,"last_error":"busy","next_at":"2026-11-10T16:00:00.000Z"},"void_successes":["01m7vzb9ad0000000100000009P0R0"],"needs_check":true,"aftersale_id":"afs_01m7vzb9ad0000000100000006","gifts_kept":[{"line_id":2,"quantity":1}]}"#,
        ]),
        check::<RefundSettings>(&[
            r#"{"approval_above_minor":50000}"#,
            r#"{"approval_above_minor":50000,"refunds_daily_limit_minor":200000}"#,
            r#"{"approval_above_minor":50000,"waived_daily_limit_minor":200000}"#,
            r#"{"approval_above_minor":50000,"test_money_blocked":true}"#,
            r#"{"approval_above_minor":50000,"wechat_payouts_limited":true}"#,
            r#"{"approval_above_minor":50000,"wallet_approval_above_minor":100,"four_eyes":true}"#,
        ]),
        check::<WalletCredit>(&[
            r#"{"account_id":"acc_01m7vzb9ad0000000100000007","amount":{"amount":900,"currency":"CNY"},"reason":"Goodwill","status":"REJECTED","requested_by":"shop","reviewed_by":"shop","rejection":"Too much"}"#,
        ]),
        check::<AgentBalance>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000007","currency":"CNY","available_minor":0,"withdrawing_minor":900,"owed_minor":100,"totals":{"released_minor":900,"reversed_minor":100,"withdrawn_minor":0,"adjusted_minor":0},"day":"2026-11-20","day_minor":900,"booked_at":"2026-11-20T08:00:00.000Z"}"#,
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000007","currency":"CNY","available_minor":0,"withdrawing_minor":900,"owed_minor":100,"totals":{"released_minor":900,"reversed_minor":100,"withdrawn_minor":0,"adjusted_minor":0},"day":"2026-11-20","day_minor":900,"booked_at":"2026-11-20T08:00:00.000Z","from_wallet_minor":50}"#,
        ]),
        check::<BalanceEntry>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000007","cause":"REVERSED","amount":{"amount":100,"currency":"CNY"},"change":{"amount":-100,"currency":"CNY"},"balance":{"amount":800,"currency":"CNY"},"available":{"amount":0,"currency":"CNY"},"withdrawing":{"amount":900,"currency":"CNY"},"owed":{"amount":100,"currency":"CNY"},"totals":{"released_minor":900,"reversed_minor":100,"withdrawn_minor":0,"adjusted_minor":0},"booked_at":"2026-11-20T08:00:00.000Z","commission_id":"com_01m7vzb9ad0000000100000007","order_id":"ord_01m7vzb9ad0000000100000007","withdrawal_id":"wdr_01m7vzb9ad0000000100000007","adjustment_id":"adj_01m7vzb9ad0000000100000007","reason":"Fine"}"#,
        ]),
        check::<Withdrawal>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000007","amount":{"amount":900,"currency":"CNY"},"fee":{"amount":9,"currency":"CNY"},"payout":{"amount":891,"currency":"CNY"},"channel":"wechat","account":{"number":"****3445","name":"****三","bank":null,"app_id":"wx1"},"encrypted_account":"AAAA","payee_check":"CHANGED","previous_account":{"number":"****3445","name":"****三","bank":null,"app_id":"wx1"},"provider_account_id":"pva_01m7vzb9ad0000000100000007","status":"PAYING","day":"2026-11-20","requested_by":"acc_01m7vzb9ad0000000100000007","approvals_required":1,"approved_by":["shop"],"closed_by":null,"reason":null,"reference":"1330","paid_at":null,"payout_no":"01m7vzb9ad0000000100000007N2","attempt":2,"is_accepted":true,"action":{"package":"p"},"calls":{"count":1,"last_error":"busy","next_at":"2026-11-20T08:00:00.000Z"}}"#,
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000007","amount":{"amount":900,"currency":"CNY"},"fee":{"amount":9,"currency":"CNY"},"payout":{"amount":891,"currency":"CNY"},"channel":"wechat","account":{"number":"****3445","name":"****三","bank":null,"app_id":"wx1"},"encrypted_account":"AAAA","payee_check":"CHANGED","previous_account":{"number":"****3445","name":"****三","bank":null,"app_id":"wx1"},"provider_account_id":"pva_01m7vzb9ad0000000100000007","status":"PAYING","day":"2026-11-20","requested_by":"acc_01m7vzb9ad0000000100000007","approvals_required":1,"approved_by":["shop"],"closed_by":null,"reason":null,"reference":"1330","paid_at":null,"payout_no":"01m7vzb9ad0000000100000007N2","attempt":2,"is_accepted":true,"action":{"package":"p"},"calls":{"count":1,"last_error":"busy","next_at":"2026-11-20T08:00:00.000Z"},"is_account_unconfirmed":true}"#,
        ]),
        check::<BalanceAdjustment>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000007","amount":{"amount":900,"currency":"CNY"},"reason":"Bonus","status":"REJECTED","requested_by":"shop","reviewed_by":"shop","rejection":"Too much"}"#,
        ]),
        check::<OrderNumbering>(&[r#"{"prefix":"TEA","start_at":5000,"prefixes":["T","TEA"]}"#]),
        check::<KeyringState>(&[
            r#"{"cipher":"SM4_GCM","keys":[{"key_id":"0a1b","status":"RETIRED","since":"2026-11-21T08:00:00.000Z","since_index":7}],"wrapped_keys":{"0a1b":"AAAA"}}"#,
        ]),
        check::<PayoutGuard>(&[
            r#"{"lineage":"00000000000000000000000000000007","resumed_by":"shop","note":"Compared"}"#,
        ]),
        check::<InvoiceSettings>(&[
            r#"{"enabled":true,"issue_when":"SHIPPED","seller_name":"Tee AG","seller_address":"Weg 1","tax_no":"1/2","vat_id":"DE123456789","footer":"HRB 1","exemption_note":"§ 19","invoice_prefix":"R-","credit_note_prefix":"K-","yearly":true,"first_invoice_number":7,"first_credit_note_number":1,"collects_fapiao":true}"#,
        ]),
        check::<Invoice>(&[
            r#"{"type":"CREDIT_NOTE","number":"K-00001","issued_on":"2026-11-21","supplied_on":"2026-11-20","paid_on":null,"order_id":"ord_01m7vzb9ad0000000100000007","order_number":"1001","order_version":4,"customer_id":"acc_01m7vzb9ad0000000100000007","corrects":{"number":"R-00007","issued_on":"2026-11-20","is_cancelled":true},"refund_id":"ref_01m7vzb9ad0000000100000007","language":"de","seller":{"name":"Ada","company":"Tee AG","address_lines":["Weg 1"],"country":"DE","tax_no":"1/2","vat_id":"DE123456789"},"buyer":{"name":"Ada","company":"Tee AG","address_lines":["Weg 1"],"country":"DE","tax_no":"1/2","vat_id":"DE123456789"},"currency":"EUR","lines":[{"type":"ITEM","line_id":1,"sku_code":"TEA","name":"Tee","quantity":1,"unit_price_minor":110,"discount_minor":10,"tax_rate_ppm":70000,"tax_minor":7,"gross_minor":107}],"rates":[{"tax_rate_ppm":70000,"net_minor":100,"tax_minor":7,"gross_minor":107}],"net_minor":100,"tax_minor":7,"gross_minor":107,"exemption_note":null,"footer":"HRB 1"}"#,
        ]),
        check::<InvoiceCounter>(&[
            r#"{"series":[{"prefix":"R-","last":7}],"lineage":"00000000000000000000000000000007","resumed_by":"shop","enabled_after":9}"#,
        ]),
        check::<OrderBilling>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000007","details":{"address":{"name":"Ada","phone":"","country":"DE","region":null,"city":"Ulm","district":"","line1":"Weg 1","line2":"","postal_code":"89073"},"company":"Tee AG","vat_id":"DE123456789","fapiao":{"kind":"SPECIAL","holder":"COMPANY","title":"茶","tax_no":"91350100M000100Y43","registered_address":"1","registered_phone":"2","bank_name":"3","bank_account":"4","email":"a@example.com"}},"fapiao_no":"2633","fapiao_gross_minor":107}"#,
        ]),
        check::<ProviderAccount>(&[
            r#"{"provider":"stripe","name":"Cards","status":"ACTIVE","public_url":"https://shop.example","ids":{"publishable_key":"pk_test_1"},"encrypted_keys":"AAAA"}"#,
            r#"{"provider":"alipay","name":"Alipay","status":"ACTIVE","public_url":"https://shop.example","ids":{},"encrypted_keys":"AAAA","options":{"scenes":["PAGE"],"huabei":[{"months":3,"interest_free":true,"min_minor":10000}],"order_codes":true}}"#,
            r#"{"provider":"wechat","name":"WeChat Pay","status":"ACTIVE","public_url":"https://shop.example","ids":{},"encrypted_keys":"AAAA","options":{"app_ids":["wx2"],"shipping_app_ids":["wx2"],"transfer_scene":{"scene_id":"1005","report_infos":[{"info_type":"岗位类型","info_content":"推广员"}]}}}"#,
            r#"{"provider":"wechat","name":"WeChat Pay","status":"ACTIVE","public_url":"https://shop.example","ids":{},"encrypted_keys":"AAAA","options":{"transfer_limits":{"max_minor":20000,"daily_limit_minor":200000}}}"#,
        ]),
        check::<Reconciliation>(&[
            r#"{"provider":"wechat","provider_account_id":"pva_01m7vzb9ad0000000100000006","date":"2026-11-11","from":"2026-11-10T16:00:00.000Z","to":"2026-11-11T16:00:00.000Z","status":"CLOSED","result":{"source":"UPLOAD","compared_at":"2026-11-12T02:00:00.000Z","matched":1,"in_flight":0,"of_other_days":["a"],"deferred":["b"],"totals":[{"currency":"CNY","local":{"payments":1,"paid_minor":500,"refunds":0,"refunded_minor":0},"remote":{"payments":2,"paid_minor":900,"refunds":0,"refunded_minor":0},"fees_minor":5}]},"open_differences":0,"resolved_differences":1,"unlisted_differences":0,"failures":0,"last_error":null,"next_at":null,"closed":{"by":"shop","note":""}}"#,
            r#"{"provider":"wechat","provider_account_id":"pva_01m7vzb9ad0000000100000006","date":"2026-11-11","from":"2026-11-10T16:00:00.000Z","to":"2026-11-11T16:00:00.000Z","status":"CLOSED","result":{"source":"UPLOAD","compared_at":"2026-11-12T02:00:00.000Z","matched":1,"in_flight":0,"of_other_days":["a"],"deferred":["b"],"totals":[{"currency":"CNY","local":{"payments":1,"paid_minor":500,"refunds":0,"refunded_minor":0},"remote":{"payments":2,"paid_minor":900,"refunds":0,"refunded_minor":0},"fees_minor":5}]},"open_differences":0,"resolved_differences":1,"unlisted_differences":0,"unbooked_differences":1,"failures":0,"last_error":null,"next_at":null,"closed":{"by":"shop","note":""}}"#,
            r#"{"provider":"wechat","provider_account_id":"pva_01m7vzb9ad0000000100000006","date":"2026-11-11","from":"2026-11-10T16:00:00.000Z","to":"2026-11-11T16:00:00.000Z","status":"UNCONFIRMED","result":{"source":"UPLOAD","compared_at":"2026-11-12T02:00:00.000Z","matched":1,"in_flight":0,"of_other_days":["a"],"deferred":["b"],"totals":[{"currency":"CNY","local":{"payments":1,"paid_minor":500,"refunds":0,"refunded_minor":0},"remote":{"payments":2,"paid_minor":900,"refunds":0,"refunded_minor":0},"fees_minor":5}]},"open_differences":0,"resolved_differences":1,"unlisted_differences":0,"unbooked_differences":1,"uploaded_by":"stf_01m7vzb9ad0000000100000006","failures":0,"last_error":null,"next_at":null,"closed":{"by":"shop","note":""}}"#,
        ]),
        check::<Difference>(&[
            r#"{"reconciliation_id":"rec_01m7vzb9ad0000000100000006","status":"RESOLVED","resolution":{"by":"shop","note":"Till"},"class":"MISSING_LOCAL","kind":"PAYMENT","number":"T1","provider_ref":"42","order_no":null,"local":null,"remote":{"amount":400,"currency":"CNY"},"line":3,"suggested_action":"FIND_ORIGIN"}"#,
            r#"{"reconciliation_id":"rec_01m7vzb9ad0000000100000006","status":"RESOLVED","resolution":{"by":"shop","note":"Till"},"reversal_id":"rev_01m7vzb9ad0000000100000006","class":"MISSING_LOCAL","kind":"PAYMENT","number":"T1","provider_ref":"42","order_no":null,"local":null,"remote":{"amount":400,"currency":"CNY"},"line":3,"suggested_action":"FIND_ORIGIN"}"#,
            r#"{"reconciliation_id":"rec_01m7vzb9ad0000000100000006","status":"RESOLVED","resolution":{"by":"shop","note":"Till"},"reversal_id":"rev_01m7vzb9ad0000000100000006","uploaded_by":"stf_01m7vzb9ad0000000100000006","class":"MISSING_LOCAL","kind":"PAYMENT","number":"T1","provider_ref":"42","order_no":null,"local":null,"remote":{"amount":400,"currency":"CNY"},"line":3,"suggested_action":"FIND_ORIGIN"}"#,
        ]),
        check::<Commission>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000005","agent_id":"agt_01m7vzb9ad0000000100000006","level":1,"rate_bps":1000,"status":"AVAILABLE","lines":[{"line_id":1,"amount":{"amount":66,"currency":"CNY"}}],"earned":{"amount":100,"currency":"CNY"},"amount":{"amount":66,"currency":"CNY"},"clawback":{"amount":4,"currency":"CNY"},"release_at":"2026-11-10T16:00:00.000Z","released_at":"2026-11-10T16:00:00.100Z","voided":false,"flags":["OWN_PHONE"],"review":{"by":"shop","note":"Family"}}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000005","agent_id":"agt_01m7vzb9ad0000000100000006","level":1,"rate_bps":1000,"status":"AVAILABLE","lines":[{"line_id":1,"amount":{"amount":66,"currency":"CNY"}}],"earned":{"amount":100,"currency":"CNY"},"amount":{"amount":66,"currency":"CNY"},"clawback":{"amount":4,"currency":"CNY"},"release_at":"2026-11-10T16:00:00.000Z","released_at":"2026-11-10T16:00:00.100Z","voided":false,"flags":["OWN_PHONE"],"review":{"by":"shop","note":"Family"},"forfeited":[{"line_id":1,"amount":{"amount":34,"currency":"CNY"}}]}"#,
        ]),
        check::<Reversal>(&[
            r#"{"kind":"DISPUTE","status":"WON","order_id":"ord_01m7vzb9ad0000000100000006","payment_id":"pay_01m7vzb9ad0000000100000007","provider":"stripe","provider_ref":"du_1","amount":{"amount":400,"currency":"CNY"},"reason":"fraudulent","respond_by":null,"withdrawn_at":"2026-11-10T16:00:00.000Z","returned_at":"2026-11-12T16:00:00.000Z","refund_id":"ref_01m7vzb9ad0000000100000008","refund_nos":["01m7vzb9ad0000000100000008P0R0"],"excess_minor":0,"won_minor":1,"fee_minor":15,"unsettled_minor":1,"review":{"by":"shop","note":""}}"#,
        ]),
        check::<CarrierAccount>(&[
            r#"{"provider":"kuaidi100","name":"Main","status":"ACTIVE","public_url":"https://shop.example","ids":{"customer":"C1"},"encrypted_keys":"AAAA"}"#,
        ]),
        check::<ShippingReport>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","payment_id":"pay_01m7vzb9ad0000000100000007","app_id":"wx1","revision":2,"revised_at":"2026-11-10T16:00:00.000Z","calls":{"count":1,"last_error":"busy","next_at":"2026-11-10T16:00:01.000Z"}}"#,
        ]),
        check::<Shipment>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","location_id":"default","lines":[{"line_id":1,"quantity":2}],"note":"Fragile","created_by":"shop","tracking":{"carrier":"sf","tracking_no":"SF1","status":"PICKED_UP","events":[{"at":"2026-11-10T16:00:00.000Z","status":"PICKED_UP","code":"50","description":"已收件","place":"杭州"}],"routing_code":"571","service":"sf","is_subscribed":false,"calls":{"count":0,"next_at":"2026-11-10T18:00:00.000Z"}}}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","location_id":"default","lines":[{"line_id":1,"quantity":2}],"note":"Fragile","created_by":"shop","tracking":{"carrier":"sf","tracking_no":"SF1","status":"PICKED_UP","events":[{"at":"2026-11-10T16:00:00.000Z","status":"PICKED_UP","code":"50","description":"已收件","place":"杭州"}],"routing_code":"571","service":"sf","is_subscribed":false,"calls":{"count":0,"next_at":"2026-11-10T18:00:00.000Z"}},"packed_with":"shp_01m7vzb9ad0000000100000008"}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","location_id":"default","lines":[{"line_id":1,"quantity":2}],"note":"Fragile","created_by":"shop","tracking":{"carrier":"sf","tracking_no":"SF1","status":"PICKED_UP","events":[{"at":"2026-11-10T16:00:00.000Z","status":"PICKED_UP","code":"50","description":"已收件","place":"杭州"}],"routing_code":"571","service":"sf","is_subscribed":true,"lacks_callbacks":true,"calls":{"count":0,"next_at":"2026-11-10T18:00:00.000Z"}}}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000007","location_id":"default","lines":[{"line_id":1,"quantity":2}],"note":"Fragile","created_by":"shop","tracking":{"carrier":"sf","tracking_no":"SF1","status":"PICKED_UP","events":[{"at":"2026-11-10T16:00:00.000Z","status":"PICKED_UP","code":"50","description":"已收件","place":"杭州"}],"routing_code":"571","service":"sf","is_subscribed":true,"lacks_callbacks":true,"calls":{"count":0,"next_at":"2026-11-10T18:00:00.000Z"},"replaced_waybill":{"tracking_no":"SF0","calls":{"count":0}}}}"#,
        ]),
        check::<Aftersale>(&[
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000006","type":"EXCHANGE","status":"REPLACEMENT_SHIPPED","shipped":true,"reason":"Too small","evidence":["af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"],"lines":[{"line_id":1,"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","name":"Tea","picture":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262","quantity":3,"value":{"amount":900,"currency":"CNY"},"exchange":{"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","name":"Tea","difference":{"amount":-90,"currency":"CNY"}},"inspection":{"good":1,"damaged":1,"lost":1}}],"amount":{"amount":90,"currency":"CNY"},"surcharge":{"amount":0,"currency":"CNY"},"agreed_amount":{"amount":90,"currency":"CNY"},"shipping":false,"flags":["FREQUENT","HIGH_RATE","REUSED_PHOTO","LOST_GOODS"],"appealed":true,"deadline":"2026-11-10T16:00:00.000Z","return_address":"Gate 2","return_parcel":{"carrier":"sf","tracking_no":"SF1234"},"restocked":[{"sku_id":"sku_01m7vzb9ad0000000100000006","location_id":"default","good":1,"damaged":1}],"replacement_order_id":"ord_01m7vzb9ad0000000100000006","refunds":[{"id":"ref_01m7vzb9ad0000000100000006","status":"SUCCEEDED","amount":{"amount":90,"currency":"CNY"}}],"history":[{"status":"REQUESTED","at":"2026-11-10T16:00:00.000Z","by":"buyer","note":""}]}"#,
            r#"{"order_id":"ord_01m7vzb9ad0000000100000006","customer_id":"acc_01m7vzb9ad0000000100000006","type":"EXCHANGE","status":"REPLACEMENT_SHIPPED","shipped":true,"reason":"Too small","evidence":["af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"],"lines":[{"line_id":1,"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","name":"Tea","picture":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262","quantity":3,"value":{"amount":900,"currency":"CNY"},"exchange":{"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","name":"Tea","difference":{"amount":-90,"currency":"CNY"}},"inspection":{"good":1,"damaged":1,"lost":1}}],"amount":{"amount":90,"currency":"CNY"},"surcharge":{"amount":0,"currency":"CNY"},"agreed_amount":{"amount":90,"currency":"CNY"},"shipping":false,"flags":["FREQUENT","HIGH_RATE","REUSED_PHOTO","THRESHOLD_LOST"],"appealed":true,"deadline":"2026-11-10T16:00:00.000Z","return_address":"Gate 2","return_parcel":{"carrier":"sf","tracking_no":"SF1234"},"restocked":[{"sku_id":"sku_01m7vzb9ad0000000100000006","location_id":"default","good":1,"damaged":1}],"replacement_order_id":"ord_01m7vzb9ad0000000100000006","refunds":[{"id":"ref_01m7vzb9ad0000000100000006","status":"SUCCEEDED","amount":{"amount":90,"currency":"CNY"}}],"history":[{"status":"REQUESTED","at":"2026-11-10T16:00:00.000Z","by":"buyer","note":""}],"compensated":{"amount":5,"currency":"CNY"},"waived":{"amount":7,"currency":"CNY"}}"#,
        ]),
        check::<AftersaleSettings>(&[
            r#"{"return_address":"Gate 2","support_limit_minor":50000,"auto_approve_types":["REFUND_ONLY","RETURN_REFUND","CLAIM"],"auto_approve_max_minor":10000,"decide_within":"2d","return_within":"7d","close_after":"7d","flag_cases_per_month":5,"flag_rate_bps":5000}"#,
            r#"{"return_address":"Gate 2","support_limit_minor":50000,"auto_approve_types":["REFUND_ONLY","RETURN_REFUND","CLAIM"],"auto_approve_max_minor":10000,"decide_within":"2d","return_within":"7d","close_after":"7d","flag_cases_per_month":5,"flag_rate_bps":5000,"auto_approve_shipped":false,"return_window":"14d"}"#,
            r#"{"return_address":"","support_limit_minor":1,"auto_approve_types":[],"auto_approve_max_minor":1,"decide_within":"2d","return_within":"7d","close_after":"7d","flag_cases_per_month":5,"flag_rate_bps":5000,"support_daily_limit_minor":4,"private_photos":true}"#,
        ]),
        check::<NotificationTemplate>(&[
            r#"{"code":"order.paid/SMS/zh-CN","scene":"order.paid","medium":"SMS","language":"zh-CN","subject":"","body":"{{amount}}","provider_template_id":"SMS_1","parameters":{"no":"{{order_no}}"}}"#,
        ]),
        check::<Redirect>(&[r#"{"from":"/pages/tea","to":"/p/tea"}"#]),
        check::<VisitCount>(&[r#"{"starts_at":"2026-11-10T16:00:00.000Z","page_views":3,"sketch":"q8E"}"#]),
        check::<AlertRouting>(&[
            r#"{"routes":[{"channel_id":"nch_1","recipient":"oncall@example.com","level":"P1","after_minutes":15}],"disabled_rules":["DiskLow"],"pagerduty":{"url":"https://pager.example","level":"P2","after_minutes":0},"encrypted_routing_key":"AAAA","lineage":"06"}"#,
        ]),
        check::<AlertSilence>(&[
            r#"{"rules":["NodeLost"],"label":"node=2","reason":"New disk","ends_at":"2026-11-10T16:00:00.000Z"}"#,
        ]),
        check::<VisitSettings>(&[r#"{"enabled":false}"#]),
        check::<Page>(&[
            r#"{"title":"Terms","slug":"terms","body":"Pay.","description":"Ours","status":"PUBLISHED","role":"TERMS","translations":{"de":{"title":"AGB","body":"Zahlen.","description":"Unsere"}}}"#,
        ]),
        check::<PageLink>(&[
            r#"{"page_id":"pag_01m7vzb9ad0000000100000006","page_version":2,"page":{"title":"Terms","slug":"terms","status":"PUBLISHED"}}"#,
        ]),
        check::<RootFiles>(&[r#"{"files":[{"name":"MP_verify_a1.txt","text":"a1"}]}"#]),
        check::<ShopWords>(&[r#"{"texts":{"Cart":"Basket"}}"#]),
        check::<FeedCursor>(&[r#"{"consumer":"notifier","after":7,"events":2,"mail_until_ms":1000}"#]),
        check::<Webhook>(&[
            r#"{"name":"ERP","url":"https://erp.example.com/agora","types":["order.*"],"status":"DISABLED","disabled_reason":"ACCESS_LOST","failing_since":"2026-11-10T16:00:00.000Z","permissions":["orders:read"],"managed_by":"shop","lineage":"00000000000000000000000000000007","announces_restore":true,"start_index":7,"replay":{"from_index":1,"to_index":5,"number":9},"sealed_secret":"AAAA","sealed_previous_secret":"BBBB","previous_secret_expires_at":"2026-11-11T16:00:00.000Z"}"#,
        ]),
        check::<Sink>(&[
            r#"{"name":"Warehouse","types":["*"],"status":"DISABLED","nats":{"servers":["nats.example.com:4222"],"tls":true,"subject_prefix":"agora","auth":"PASSWORD","username":"shop"},"kafka":{"servers":["kafka.example.com:9093"],"tls":true,"topic":"events","auth":"SCRAM-SHA-512","username":"shop"},"s3":{"endpoint":"https://s3.example.com","region":"us-east-1","bucket":"lake","prefix":"agora/","addressing":"AUTO","key_id":"shop"},"batch_seconds":60,"secret":"c2VhbGVk","permissions":["orders:read"],"from_index":1,"managed_by":"shop","lineage":"00000000000000000000000000000007","announces_restore":true,"disabled_reason":"RESTORED","failing_since":"2026-11-10T16:00:00.000Z"}"#,
        ]),
        check::<ParkedDelivery>(&[
            r#"{"webhook_id":"whk_01m7vzb9ad0000000100000006","status":"DEAD","events":[{"id":"evt_9_2","previous_id":"evt_8_1"}],"attempts":15,"last_error":"status 500","next_attempt_at":null,"expires_at":"2026-12-10T16:00:00.000Z"}"#,
        ]),
        check::<NotificationChannel>(&[
            r#"{"medium":"EMAIL","service":"SMTP","name":"Mail","status":"ACTIVE","lineage":"00000000000000000000000000000007","scenes":["order.paid"],"staff_recipients":["ada@example.com"],"settings":{"host":"smtp.example.com"},"encrypted_keys":"AAAA"}"#,
        ]),
        check::<Notification>(&[
            r#"{"scene":"ops.alert","medium":"EMAIL","status":"PENDING","channel_id":"nch_01m7vzb9ad0000000100000005","customer_id":"acc_01m7vzb9ad0000000100000007","staff_id":"stf_01m7vzb9ad0000000100000006","address":"ada@example.com","language":"de","order_id":"ord_01m7vzb9ad0000000100000008","order_version":2,"about_id":"payment","detail":"1","problem":"DEAD_LETTER","event_id":"evt_7_1","resend_of":"ntf_01m7vzb9ad0000000100000009","lineage":"00000000000000000000000000000007","send_at":"2021-03-01T10:00:00.000Z","calls":{"count":1,"last_error":"busy","next_at":"2021-03-01T10:00:01.000Z"},"result":"250","code":"a"}"#,
        ]),
        check::<MessageRecipient>(&[r#"{"read_index":7,"openid":"o1","consents":{"t1":2}}"#]),
        check::<RestockRequest>(&[
            r#"{"sku_id":"sku_01m7vzb9ad0000000100000006","email":"ada@example.com","language":"de","status":"NOTIFIED","expires_at":"2021-08-28T10:00:00.000Z","ended_at":"2021-03-02T10:00:00.000Z","token_hash":"a","code":"b"}"#,
        ]),
        check::<Agent>(&[
            r#"{"customer_id":"acc_01m7vzb9ad0000000100000007","name":"Ada","tier":"GOLD","parent_id":"agt_01m7vzb9ad0000000100000006","status":"REJECTED","invite_code":"7K9ZQ2M4XD","application":"I sell tea","changed_by":"shop","reason":"Too far"}"#,
        ]),
        check::<AgentSettings>(&[
            r#"{"enabled":true,"applications_open":true,"withdrawals":{"channels":["wallet","wechat"],"min_minor":100,"max_minor":500000,"daily_limit_minor":1000000,"fee_bps":60,"approval_above_minor":200000}}"#,
            r#"{"enabled":true,"applications_open":true,"withdrawals":{"channels":["wallet","wechat"],"min_minor":100,"max_minor":500000,"daily_limit_minor":1000000,"fee_bps":60,"approval_above_minor":200000},"new_payees_confirmed":true,"unpaid_restocks_max_bps":5000}"#,
            r#"{"enabled":true,"applications_open":true,"withdrawals":{"channels":["wallet","wechat"],"min_minor":100,"max_minor":500000,"daily_limit_minor":1000000,"fee_bps":60,"approval_above_minor":200000},"release_after_returns":true,"debts_set_off":true}"#,
        ]),
        check::<CustomerIdentity>(&[
            r#"{"customer_id":"acc_01m7vzb9ad0000000100000006","kind":"WECHAT","app_id":"wx1","subject":"o1","code":"wechat:wx1:o1"}"#,
        ]),
        check::<CustomerNote>(&[
            r#"{"customer_id":"acc_01m7vzb9ad0000000100000006","text":"Call after six","author":"Ada"}"#,
        ]),
        check::<Redaction>(&[
            r#"{"entries":[{"index":7,"head":"ab","hash":"cd"}],"order_ids":["ord_01m7vzb9ad0000000100000006"],"archive":{"through_index":5,"rewritten":[2,4],"hash":"ef"}}"#,
        ]),
        check::<Erasure>(&[
            r#"{"customer_id":"acc_01m7vzb9ad0000000100000006","status":"COMPLETED","requested_by":"shop","last_order_at":null,"completed_at":"2026-11-10T16:00:00.000Z","invoice_year":2026,"waits_for":null,"resumes_at":null}"#,
        ]),
        check::<PrivacySettings>(&[
            r#"{"invoice_years":10,"cart_days":30,"dispute_days":120}"#,
            r#"{"invoice_years":10,"cart_days":30,"dispute_days":120,"guest_days":730}"#,
        ]),
        check::<SmsChallenge>(&[
            r#"{"number_hash":"a","nonce":"b","sent_at":"2026-11-10T16:00:00.000Z","earlier":["2026-11-10T15:00:00.000Z"],"tries":1,"is_used":false}"#,
            r#"{"number_hash":"a","nonce":"b","sent_at":"2026-11-10T16:00:00.000Z","earlier":[],"tries":0,"is_used":false,"networks":[7]}"#,
        ]),
        check::<ShopLook>(&[
            r##"{"logo":"abababababababababababababababababababababababababababababababab","icon":"abababababababababababababababababababababababababababababababab","share_picture":"abababababababababababababababababababababababababababababababab","colours":{"accent":"#9a3f1c","background":"#f7f0e3","header":"#23392c","light_only":true},"typeface":"BOOK","corners":"SHARP","tiles":"PORTRAIT","header_layout":"CENTRED","description":{"de":"Tea!","default":"Tea"},"announcement":{"label":{"de":"New!","default":"New"},"link":"/search"},"sections":[{"kind":"PRODUCTS","layout":"COVER","heading":{"de":"a!","default":"a"},"text":{"de":"b!","default":"b"},"picture":"abababababababababababababababababababababababababababababababab","alt":{"de":"c!","default":"c"},"button":{"link":"prd_01m7vzb9ad0000000100000005"},"category_ids":["cat_01m7vzb9ad0000000100000005"],"category_id":"cat_01m7vzb9ad0000000100000005","product_ids":["prd_01m7vzb9ad0000000100000005"],"limit":4}],"header_menu":[{"label":{"de":"d!","default":"d"},"children":[{"link":"pag_01m7vzb9ad0000000100000005"}]}],"footer_menu":[],"footer_text":{"de":"e!","default":"e"},"contact":{"email":"a@example.com","phone":"1","address":{"de":"f!","default":"f"},"hours":{"de":"g!","default":"g"},"social_links":["https://example.com"],"wechat_picture":"abababababababababababababababababababababababababababababababab"},"price_note":true,"tax_note":{"de":"h!","default":"h"},"icp_number":"1","public_security_number":"2"}"##,
        ]),
        check::<SignInSettings>(&[
            r#"{"sms_countries":["CN"],"sms_per_number_per_day":10,"sms_per_network_per_hour":30,"sms_per_day":1000,"wechat_apps":[{"app_id":"wx1","kind":"MINI_PROGRAM"}],"encrypted_keys":{"wx1":"AAAA"}}"#,
            r#"{"sms_countries":[],"sms_per_number_per_day":10,"sms_per_network_per_hour":30,"sms_per_day":1000,"sms_abuse_limited":true,"wechat_apps":[]}"#,
        ]),
        check::<SmsCount>(&[r#"{"day_ms":1794326400000,"sent":7}"#]),
        check::<PastOrder>(&[
            r##"{"source":"shopify","number":"#1001","customer_id":"acc_01m7vzb9ad0000000100000006","email":"ada@example.com","name":"Ada","phone":"030 0000003","placed_at":"2021-03-01T10:00:00.000Z","paid_at":"2021-03-01T10:01:00.000Z","shipped_at":"2021-03-02T10:00:00.000Z","cancelled_at":null,"cancelled":false,"payment_status":"PARTIALLY_REFUNDED","shipping_status":"SHIPPED","lines":[{"name":"Tea","sku_code":"TEA","quantity":2,"unit_price_minor":500}],"currency":"EUR","discount_minor":100,"shipping_minor":400,"tax_minor":85,"total_minor":1300,"refunded_minor":450,"coupon_codes":["SPRING"],"shipping_address":{"name":"Ada","phone":"030 0000003","country":"DE","region":null,"city":"Berlin","district":"","line1":"Weg 1","line2":"","postal_code":"10115"},"billing_address":null,"shipping_method":"Standard","payment_method":"Card","payment_reference":"c1.1","parcels":[{"carrier":"DHL","tracking_no":"JD01"}],"note":"Rang twice","code":"shopify\n1001"}"##,
        ]),
        check::<AlertSettings>(&[r#"{"low_threshold":5,"hysteresis":2}"#]),
        check::<StockAlert>(&[
            r#"{"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","name":"Tea","type":"LOW","status":"ACKNOWLEDGED","available":4,"threshold":5,"stock_index":90,"acknowledged_by":"shop"}"#,
        ]),
        check::<SafetyPolicy>(&[
            r#"{"sku_id":"sku_01m7vzb9ad0000000100000006","mode":"DYNAMIC","low_threshold":8,"service_level":0.95,"lead_time_days":4,"window_days":28,"quantity_max":50,"locations":[{"location_id":"default","quantity":18}],"inputs":[{"location_id":"default","days":7,"units_sold":14,"daily_mean":2.0,"daily_deviation":5.291,"service_factor":1.645,"lead_time_demand":8}],"computed":18}"#,
        ]),
        check::<SkuCost>(&[
            r#"{"sku_id":"sku_01m7vzb9ad0000000100000006","unit_cost":{"amount":40,"currency":"CNY"}}"#,
            r#"{"sku_id":"sku_01m7vzb9ad0000000100000006","unit_cost":null}"#,
        ]),
        check::<StockCheck>(&[
            r#"{"status":"REPAIRED","started_by":"shop","as_of_index":90,"checked":{"skus":1,"movements":3,"orders":1,"reservations":0,"transfers":0,"skus_without_history":0},"diff_count":1,"diffs":[{"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","location_id":"default","figure":"reserved","source":"HOLDERS","live":5,"expected":2,"repairable":true}],"earlier_repairs":0,"repair":{"note":"No order","requested_by":"shop","approved_by":"stf_01m7vzb9ad0000000100000007"}}"#,
            r#"{"status":"DIFFERENCES","started_by":"shop","as_of_index":90,"checked":{"skus":1,"movements":3,"orders":1,"reservations":0,"transfers":0,"skus_without_history":0,"agent_stocks":1,"agent_movements":2,"agent_deliveries":1},"diff_count":1,"diffs":[{"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","location_id":null,"figure":"reserved","source":"HOLDERS","live":5,"expected":2,"repairable":false,"agent_id":"agt_01m7vzb9ad0000000100000005"}],"earlier_repairs":0,"repair":null}"#,
        ]),
        check::<BooksCheck>(&[
            r#"{"status":"DIFFERENCES","started_by":"shop","result":{"as_of_index":90,"checked":{"orders":1,"skus":1,"payments":1,"refunds":0,"coupons":0,"commissions":0,"ledger_accounts":2,"audit_entries":7,"rewritten_entries":1},"difference_count":1,"differences":[{"area":"LEDGER","rule":"REVENUE","subject":null,"related":null,"currency":"CNY","found":1,"expected":2}]},"error":null}"#,
        ]),
        check::<PublicCertificate>(&[
            r#"{"issued":{"terms":{"directory":"https://ca.example/dir","domains":["shop.example"]},"valid_from":"2026-11-10T16:00:00.000Z","expires_at":"2027-02-08T16:00:00.000Z"},"chain":"pem","encrypted_keys":"AAAA","attempted":{"directory":"https://ca.example/dir","domains":["shop.example"]},"order_url":"https://ca.example/1","challenges":["a.b"],"attempts":1,"retry_at":"2027-01-10T16:00:00.000Z","last_error":"timed out","renewal_requested":false,"held_until_ms":1000,"refilled_ms":2000}"#,
        ]),
        check::<AgentStock>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000005","sku_id":"sku_01m7vzb9ad0000000100000006","on_hand":5,"reserved":2,"movement_count":2,"last_movement_id":"amv_01m7vzb9ad0000000100000007"}"#,
        ]),
        check::<AgentMovement>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000005","sku_id":"sku_01m7vzb9ad0000000100000006","type":"RETURNED","on_hand_delta":-1,"reserved_delta":0,"on_hand_after":5,"reserved_after":2,"order_id":"ord_01m7vzb9ad0000000100000008","delivery_id":null,"reason":"","created_by":"shop"}"#,
        ]),
        check::<AgentDelivery>(&[
            r#"{"agent_id":"agt_01m7vzb9ad0000000100000005","status":"SHIPPED","lines":[{"sku_id":"sku_01m7vzb9ad0000000100000006","sku_code":"TEA","name":"Tea","quantity":2}],"units":[{"sku_id":"sku_01m7vzb9ad0000000100000006","quantity":2}],"recipient":{"name":"Ada","phone":"","country":"CN","region":null,"city":"","district":"","line1":"","line2":"","postal_code":""},"carrier":"SF","tracking_no":"SF1","note":"Gift"}"#,
        ]),
        check::<MediaFile>(&[
            r#"{"hash":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262","name":"茶 🍵.jpg","media_type":"image/jpeg","bytes":48213,"width":1200,"height":900}"#,
            r#"{"hash":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262","name":"茶 🍵.jpg","media_type":"image/jpeg","bytes":48213,"width":1200,"height":900,"order_id":"ord_01m7vzb9ad0000000100000006"}"#,
            r#"{"hash":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262","name":"","media_type":"image/png","bytes":1,"width":1,"height":1,"is_deleting":true,"deleted_at":"2026-11-10T16:00:00.000Z"}"#,
        ]),
        check::<BulkChange>(&[
            r#"{"change":{"status":"ACTIVE","add_category_ids":["cat_01m7vzb9ad0000000100000005"],"remove_category_ids":[],"add_tags":["new"],"remove_tags":[],"tax_class":"reduced","price":{"to_minor":null,"by_minor":null,"by_bps":1000,"step_minor":100,"ending_minor":99},"sale":{"price":{"to_minor":null,"by_minor":-500,"by_bps":null,"step_minor":null,"ending_minor":null},"starts_at":null,"ends_at":"2026-11-10T16:00:00.000Z"},"remove_sale":false,"currency":"EUR"},"status":"RUNNING","total":9,"results":{"changed":2,"unchanged":1,"failed":1,"failures":[{"product_id":"prd_01m7vzb9ad0000000100000006","title":"茶","code":"OTHER_CURRENCY","message":"costs CNY"}]},"error":null,"parts":"01m7vzb9ad0000000100000009"}"#,
        ]),
        check::<Import>(&[
            r#"{"file_name":"茶.csv","bytes":48213,"kind":"PRODUCTS","format_name":"Shopify products","answers":{"encoding":"utf-8","decimal":"point","currency":"EUR","unit":"major"},"update_prices":true,"pictures":true,"created_by":"stf_01m7vzb9ad0000000100000005","parts":"01m7vzb9ad0000000100000009","status":"RUNNING","done":4,"total":9,"counts":{"created":1,"changed":1,"unchanged":1,"failed":1},"results":{"products":{"created":1,"changed":0,"unchanged":0,"failed":0},"stock":{"created":0,"changed":1,"unchanged":1,"failed":1},"prices":{"created":0,"changed":0,"unchanged":0,"failed":0},"pictures":{"created":0,"changed":0,"unchanged":0,"failed":0}},"errors":2,"warnings":3,"took_ms":1500,"error":null}"#,
            r#"{"file_name":"茶.csv","bytes":48213,"kind":"PRODUCTS","format_name":"Spreadsheet","answers":{"encoding":"utf-8","decimal":"point","currency":"EUR","unit":"major"},"table":{"header":"9f3a","file":"07c1","map":"1=title,2=price","mode":"products"},"update_prices":true,"pictures":true,"created_by":"stf_01m7vzb9ad0000000100000005","parts":"01m7vzb9ad0000000100000009","status":"RUNNING","done":4,"total":9,"counts":{"created":1,"changed":1,"unchanged":1,"failed":1},"results":{"products":{"created":1,"changed":0,"unchanged":0,"failed":0},"stock":{"created":0,"changed":1,"unchanged":1,"failed":1},"prices":{"created":0,"changed":0,"unchanged":0,"failed":0},"pictures":{"created":0,"changed":0,"unchanged":0,"failed":0}},"errors":2,"warnings":3,"took_ms":1500,"error":null}"#,
            r#"{"file_name":"茶.csv","bytes":48213,"kind":"ORDERS","format_name":"Spreadsheet","answers":{"encoding":"utf-8","decimal":"point","currency":"EUR","unit":"major","dates":"dmy","time_zone":"Europe/Berlin"},"table":{"header":"9f3a","file":"07c1","map":"1=title,2=price","mode":"orders"},"update_prices":true,"pictures":true,"created_by":"stf_01m7vzb9ad0000000100000005","parts":"01m7vzb9ad0000000100000009","status":"RUNNING","done":4,"total":9,"counts":{"created":1,"changed":1,"unchanged":1,"failed":1},"results":{"products":{"created":1,"changed":0,"unchanged":0,"failed":0},"stock":{"created":0,"changed":1,"unchanged":1,"failed":1},"prices":{"created":0,"changed":0,"unchanged":0,"failed":0},"pictures":{"created":0,"changed":0,"unchanged":0,"failed":0},"records":{"created":1,"changed":0,"unchanged":0,"failed":0}},"errors":2,"warnings":3,"took_ms":1500,"error":null}"#,
        ]),
        check::<Annotation>(&[
            r#"{"object":"order","object_id":"ord_01m7vzb9ad0000000100000005","external_id":"SO-17","metadata":{"channel":"ebay"}}"#,
        ]),
        check::<Export>(&[r#"{"file_name":"orders.csv","filters":"status_in=PAID"}"#]),
        check::<BackupChange>(&[
            r#"{"deleted_backups":["snapshot-1"],"schedule_changes":["hour: 2 → 3"],"restored_state_at":null}"#,
        ]),
        check::<ReportExport>(&[
            r#"{"s3":{"endpoint":"https://s3.example.com","region":"eu-west-1","bucket":"lake","prefix":"agora/","addressing":"AUTO","key_id":"shop"},"paused":true,"secret":"c2VhbGVk","managed_by":"shop","lineage":"0123456789abcdef0123456789abcdef","failing_since":"2026-11-10T16:00:00.000Z"}"#,
        ]),
        check::<SalesDrop>(&[
            r#"{"metric":"PAYMENT_SUCCESS","provider":"stripe","since":"2026-11-10T15:00:00.000Z","detected_at":"2026-11-10T16:00:00.000Z","observed":2,"usual":31,"ended_at":"2026-11-10T18:00:00.000Z"}"#,
        ]),
        check::<ImportPart>(&[
            r#"{"owner":"01m7vzb9ad0000000100000009","number":0,"data":"eJw","expires_at":"2026-11-10T16:00:00.000Z"}"#,
        ]),
    ];
    for kind in KINDS.iter().map(|rules| rules.kind) {
        assert!(checked.contains(&kind.number), "there is no stored content of a {}", kind.name);
    }
}
