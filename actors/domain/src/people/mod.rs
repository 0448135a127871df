//! Who may use the shop: staff, their sessions, and the keys of programs.

mod actor;
mod api_key;
mod audit_topic;
mod own_account;
mod permission;
mod report_scope;
mod role;
mod session;
mod staff;
mod staff_settings;

pub use self::{
    actor::{Actor, BadActor, Credential, Origin, Requester},
    api_key::ApiKey,
    audit_topic::AuditTopic,
    permission::{Permission, Permissions},
    report_scope::ReportScope,
    role::Role,
    session::{
        REFRESH_AGAIN_MS, SESSION_MS, Session, SessionAction, SessionDocument, SessionEnd, SessionState, SessionStatus,
    },
    staff::{EMAIL_CHARS_MAX, Staff, StaffAction, StaffIdentity, StaffStatus, email_key},
    staff_settings::StaffSettings,
};
