//! Staff, customers and programs: their accounts, wallets, passwords, sessions and keys.

mod access_counts;
mod account_search;
mod accounts;
mod api_keys;
mod buyers;
mod customer_actions;
mod customer_email;
mod customer_fields;
mod customer_notes;
mod customers;
mod first_owner;
mod gift_cards;
mod identities;
mod inputs;
mod invitations;
mod mails;
mod new_customers;
pub mod new_shop;
mod oidc;
mod password_links;
pub mod passwords;
pub mod privacy;
mod report_scopes;
mod second_factor;
mod session_hosts;
mod session_steps;
mod sessions;
mod sign_in;
mod staff;
mod staff_secrets;
mod tax_exemptions;
mod wallet_credits;
mod wallets;
mod wrong_passwords;

use agora_api_base::{
    endpoint::Endpoint,
    prometheus::MetricsPage,
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::document::DocumentRules;

pub const SUBJECT: Subject = Subject { kinds: KINDS, chapter: CHAPTER, start, write_metrics, ..Subject::of(endpoints) };

static KINDS: &[DocumentRules] = &[
    DocumentRules::of::<identities::sms_count::SmsCount>(),
    DocumentRules::of::<second_factor::kind::SecondFactor>(),
    DocumentRules::of::<oidc::identity_provider::IdentityProvider>(),
    DocumentRules::of::<customer_notes::kind::CustomerNote>(),
    DocumentRules::of::<privacy::settings::PrivacySettings>(),
];

const CHAPTER: Chapter = Chapter {
    title: "People and keys",
    tags: &[
        ("customers", "Customers", "Accounts with their level and the number and value of their orders."),
        ("erasures", "Erasures", "Requests to erase the personal data of a customer, and their progress."),
        ("accounts", "Accounts", "Every buyer has an account. Its id is the `user_id` of an order."),
        ("wallets", "Wallets", "The balance that an account can pay with."),
        ("gift-cards", "Gift cards", "Balances that anybody with their code can pay with."),
        ("wallet-credits", "Wallet credits", "Credits that wait for the approval of a second person."),
        (
            "auth",
            "Signing in",
            "Sessions of staff and customers: a short-lived access token, and a cookie that renews it.",
        ),
        ("me", "Own data", "What belongs to the person who has signed in."),
        ("api-keys", "API keys", "Keys of programs, each with only the permissions that it needs."),
        ("staff", "Staff", "The people who may use the console."),
        (
            "identity-providers",
            "Identity providers",
            "The servers at which staff or customers sign in by OpenID Connect.",
        ),
        ("roles", "Roles", "The permissions of each role."),
        ("sessions", "Sessions", "Where staff are signed in."),
    ],
};

fn start(api: &ApiState) {
    privacy::start(api);
    gift_cards::codes::start(api);
}

fn endpoints() -> Vec<Endpoint> {
    [
        accounts::endpoints(),
        customers::endpoints(),
        new_customers::endpoints(),
        customer_email::endpoints(),
        customer_notes::endpoints(),
        privacy::endpoints(),
        buyers::endpoints(),
        identities::endpoints(),
        wallets::endpoints(),
        wallet_credits::endpoints(),
        gift_cards::routes::endpoints(),
        sign_in::endpoints(),
        new_shop::endpoints(),
        password_links::endpoints(),
        invitations::endpoints(),
        staff::endpoints(),
        second_factor::routes::endpoints(),
        oidc::providers::endpoints(),
        identities::provider_removal::endpoints(),
        oidc::check::endpoints(),
        oidc::visits::endpoints(),
        sessions::endpoints(),
        api_keys::endpoints(),
    ]
    .into_iter()
    .flatten()
    .map(session_hosts::wrap)
    .map(access_counts::counted)
    .collect()
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    access_counts::write_metrics(api, page);
    let (wrong, paused) = api.part::<wrong_passwords::WrongPasswords>().totals();
    api.limits.write(page, paused);
    page.counter("agora_wrong_passwords_total", "Wrong passwords of staff and customers.", wrong);
}
