//! The kinds of documents that this crate or several subjects need, and no crate below the API.

mod alert_routing;
mod backup_change;
mod books_check;
mod cart_reminder;
mod channel;
mod enquiry;
mod export;
mod import;
mod keyring;
mod look;
mod look_check;
mod look_colours;
mod newsletter;
mod notification;
mod parked_delivery;
mod price_history;
mod recipient;
mod redirect;
mod restock_request;
mod roster;
mod sales_drop;
mod scene;
mod sink;
mod sku_cost;
mod sms_challenge;
mod status_update;
mod template;
mod template_text;
mod webhook;

use agora_domain::document::DocumentRules;

pub use self::{
    alert_routing::{AlertLevel, AlertRoute, AlertRouting, PagerDutyRoute},
    backup_change::BackupChange,
    books_check::{BooksCheck, BooksOutcome, BooksStatus},
    cart_reminder::CartReminder,
    channel::{ChannelAction, ChannelStatus, NotificationChannel},
    enquiry::{Enquiry, EnquiryAction},
    export::Export,
    import::{Import, ImportAction, ImportReport, ImportResults, ImportStatus, ImportTable},
    keyring::{KeyStage, KeyringKey, KeyringState, SecretCipher},
    look::{
        CornerStyle, HeaderLayout, HomeSection, LookContact, MenuEntry, PictureLayout, SectionKind, ShopLook,
        TileShape, TopMenuEntry, Typeface, logo_path,
    },
    look_check::LinkTarget,
    look_colours::{Colour, LookColours, Palette},
    newsletter::NewsletterSettings,
    notification::{Addressee, Notification, NotificationAction, NotificationStatus, OpsProblem},
    parked_delivery::{ParkedDelivery, ParkedStatus, WaitingEvent},
    price_history::{MistakenPrice, PriceCursor, PriceHistory, SkuHistory},
    recipient::{MessageRecipient, RecipientAction},
    redirect::{FIXED_PAGES, REDIRECT_HOPS_MAX, Redirect},
    restock_request::{RestockAction, RestockRequest, RestockStatus},
    roster::{Awaited, JoinedNode, JoinsAs, Roster},
    sales_drop::{DropEnd, DropMetric, SalesDrop},
    scene::{Audience, Scene},
    sink::{Sink, SinkAction},
    sku_cost::SkuCost,
    sms_challenge::{SmsChallenge, SmsChallengeAction},
    status_update::StatusUpdate,
    template::NotificationTemplate,
    template_text::{FIELD_PREFIX, LINK_VARIABLE, ORDER_VARIABLES, TemplateText, has_link_variable, scene_variables},
    webhook::{
        INDEX_MAX, TYPES_MAX, WEBHOOKS_MAX, Webhook, WebhookAction, WebhookChange, WebhookFault, WebhookReplay,
        WebhookStatus,
    },
};

pub(crate) static KINDS: &[DocumentRules] = &[
    DocumentRules::of::<BooksCheck>(),
    DocumentRules::of::<Export>(),
    DocumentRules::of::<BackupChange>(),
    DocumentRules::of::<Redirect>(),
    DocumentRules::of::<Webhook>(),
    DocumentRules::of::<ParkedDelivery>(),
    DocumentRules::of::<Sink>(),
    DocumentRules::of::<Notification>(),
    DocumentRules::of::<NotificationChannel>(),
    DocumentRules::of::<NotificationTemplate>(),
    DocumentRules::of::<MessageRecipient>(),
    DocumentRules::of::<RestockRequest>(),
    DocumentRules::of::<NewsletterSettings>(),
    DocumentRules::of::<CartReminder>(),
    DocumentRules::of::<Enquiry>(),
    DocumentRules::of::<SmsChallenge>(),
    DocumentRules::of::<Roster>(),
    DocumentRules::of::<SalesDrop>(),
    DocumentRules::of::<SkuCost>(),
    DocumentRules::of::<PriceHistory>(),
    DocumentRules::of::<PriceCursor>(),
    DocumentRules::of::<KeyringState>(),
    DocumentRules::of::<AlertRouting>(),
    DocumentRules::of::<StatusUpdate>(),
    DocumentRules::of::<Import>(),
    DocumentRules::of::<ShopLook>(),
];
