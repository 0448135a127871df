//! Documents: business objects that are written and read as a whole, such as categories.
//!
//! Each kind is a plain struct that implements [`DocumentBody`] and is stored as JSON. The leader
//! produces the JSON, the list keys and the due time; all nodes store them unchanged. Releases that
//! know different fields therefore have identical rows, and a new kind changes neither apply nor
//! the change feed.
//!
//! Amounts that many requests change at once, or that must add up (stock, money, coupon uses), do
//! not belong into documents but into typed entities such as [`crate::Sku`] and [`crate::Quota`].
//!
//! Reading order: [`body`] (what a kind has to define), [`state`] (a stored document), `decide`
//! (the rules that all kinds share), [`kinds`] (the list of all kinds), `entity` (the
//! implementation of [`crate::Entity`]).

mod any_content;
pub mod body;
mod decide;
mod due;
mod entity;
mod id;
pub mod kind_numbers;
pub mod kinds;
mod lists;
mod merge_patch;
mod personal_data;
mod refusal;
mod request;
pub mod state;
mod stored;

pub use self::{
    body::{
        AUDIT_LEVEL, BODY_BYTES_MAX, DOCUMENTS_LEVEL, DocumentBody, DocumentKind, FULFILMENT_LEVEL, GUARDS_LEVEL,
        NoAction, PAYMENTS_LEVEL, SELLING_LEVEL, TERMS_LEVEL, hide_secrets, to_json,
    },
    decide::DocumentRefusal,
    due::Due,
    entity::{DocumentCommand, DocumentEvent},
    id::DocumentId,
    kinds::{DocumentRules, all_kinds},
    lists::{DocumentList, DocumentReference, LIST_KEYS_MAX, ListKey, ListLimit},
    personal_data::PersonalData,
    refusal::{CodedRefusal, RefusalCode},
    request::{DocumentOperation, DocumentRequest},
    state::{Document, TREE_LEVELS_MAX},
    stored::Stored,
};
