//! The people who buy: customers and guests, their levels, sessions, carts and past orders.

mod cart;
mod customer;
mod exception_consent;
mod identity;
mod levels;
mod marketing_consent;
mod moved_customer;
mod past_order;
mod past_order_lists;
mod request;
mod session;
mod sign_in_settings;
mod subscriber;
mod tax_exemption;
mod vat_check;

pub use self::{
    cart::{Cart, CartAction, CartArea, CartBilling, CartChoice, CartLine, CartStatus, SeenPrice},
    customer::{
        ADDRESSES_MAX, Customer, CustomerAction, CustomerStatus, FORMER_GUESTS_MAX, FormerGuest, PasswordReset,
        Registration, SavedAddress,
    },
    exception_consent::ExceptionConsent,
    identity::{CustomerIdentity, IDENTITIES_MAX, IdentityKind, ProvenIdentity},
    levels::{CustomerLevel, CustomerLevels, LEVELS_MAX},
    moved_customer::{CustomerOrigin, ImportedDetails, MovedCustomer},
    past_order::{
        PAST_LINES_MAX, PAST_PARCELS_MAX, PastLine, PastOrder, PastParcel, PastPaymentStatus, PastShippingStatus,
    },
    past_order_lists::{PastOrderList, PastOrderTerm},
    request::{BuyerRequest, NewGuest, Registrant},
    session::CustomerSession,
    sign_in_settings::{AlipayMiniProgram, SignInSettings, WechatApp, WechatAppKind},
    subscriber::{ConsentProof, Subscriber, SubscriberStatus},
    tax_exemption::TaxExemption,
    vat_check::{VatCheck, VatCheckAction, VatFollowUp, VatResult},
};
