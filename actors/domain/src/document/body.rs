//! What a kind of documents has to define.

use std::fmt::Debug;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

use super::{
    due::Due,
    lists::{DocumentList, DocumentReference, ListKey, ListLimit},
    personal_data::PersonalData,
    refusal::CodedRefusal,
};
use crate::{
    id::Uid,
    json_reader::from_json,
    people::{AuditTopic, Permission},
};

/// Maximum size of a document's content as JSON in bytes, unless its kind has another. It is written
/// to the log, to the change feed, to the document's row and to the stored response.
pub const BODY_BYTES_MAX: usize = 64 * 1024;

/// Feature level from which there are documents, quotas, and claims that can be released.
pub const DOCUMENTS_LEVEL: u32 = 3;
/// Feature level from which orders are priced by rules, and there are customers and carts.
pub const SELLING_LEVEL: u32 = 5;
/// Feature level from which there are payment providers, refunds and reconciliations.
pub const PAYMENTS_LEVEL: u32 = 6;
/// Feature level from which stock has locations, and there are shipments and after-sales cases.
pub const FULFILMENT_LEVEL: u32 = 7;
/// Feature level from which events name their actor, and there are protections and disputes.
pub const AUDIT_LEVEL: u32 = 8;
/// Feature level of release 0.9, from which orders keep the terms on which they were placed.
pub const TERMS_LEVEL: u32 = 9;
/// Feature level of release 0.10, from which guards follow money and goods wherever they move.
pub const GUARDS_LEVEL: u32 = 10;

/// Identifies one kind of documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DocumentKind {
    /// Stored in rows and in the log: never change or reuse a number.
    pub number: u16,
    /// Singular noun for messages and the change feed, such as `category`.
    pub name: &'static str,
    /// Prefix of ids, such as `cat_`.
    pub id_prefix: &'static str,
    /// First two parts of the types of its events, such as `catalog.category`.
    pub event_prefix: &'static str,
    /// Last parts of the types of its events, such as `created`, or whole types with another prefix.
    pub event_verbs: &'static [&'static str],
    /// The permission that a client needs to see its data in the change feed and the audit trail.
    /// It must be that of the endpoints that read this kind.
    pub read_permission: Permission,
    /// The topic under which the audit trail lists its changes.
    pub audit_topic: AuditTopic,
    /// Feature level of the cluster from which there are documents of this kind. Below it, a node of
    /// an older release may lead, which could not decide requests for them.
    pub level: u32,
    /// Fields and actions that were added after the kind was released, each with the feature level
    /// from which requests may contain it. Older releases cannot read a document with a field that
    /// they do not know. `field=value` names a new value of a field or in a list, and `list/field` a
    /// new field of the items of a list, or of an action. `list=start*` names all items that begin so.
    pub additions: &'static [(&'static str, u32)],
    /// `None` if it has at most the id of a buyer, or a keyed hash.
    pub personal_data: Option<&'static PersonalData>,
}

impl DocumentKind {
    /// Returns the kind of a shop's only document with some settings, which is never created or removed.
    pub const fn settings(
        number: u16,
        name: &'static str,
        id_prefix: &'static str,
        event_prefix: &'static str,
        level: u32,
    ) -> Self {
        let (read_permission, audit_topic) = (Permission::SettingsRead, AuditTopic::Settings);
        Self {
            number,
            name,
            id_prefix,
            event_prefix,
            event_verbs: &["changed"],
            read_permission,
            audit_topic,
            level,
            additions: &[],
            personal_data: None,
        }
    }

    /// Returns the type of an event, such as `catalog.category.created`.
    pub fn event_type(&self, verb: &str) -> String {
        if verb.contains('.') { verb.to_owned() } else { format!("{}.{verb}", self.event_prefix) }
    }

    /// Returns the types of all events of this kind.
    pub fn event_types(&self) -> impl Iterator<Item = String> {
        self.event_verbs.iter().map(|verb| self.event_type(verb))
    }

    /// Returns the realm of [`crate::Claim`]s for the codes of this kind, such as `location_code`.
    pub fn code_realm(&self) -> String {
        format!("{}_code", self.name)
    }

    /// Returns the id of the only document of this kind, for a kind with [`DocumentBody::initial`].
    pub fn only_id(&self) -> Uid {
        Uid(self.number.into())
    }
}

/// Removes the fields with these names from the content of a document. `lines/text` names a field of each
/// item in a list, which also needs `#[schemars(skip)]`.
pub fn hide_secrets(content: &mut Value, secrets: &[&str]) {
    let Value::Object(fields) = content else { return };
    fields.retain(|name, _| !secrets.contains(&name.as_str()));

    for (list, name) in secrets.iter().filter_map(|secret| secret.split_once('/')) {
        for item in fields.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            hide_secrets(item, &[name]);
        }
    }
}

/// Returns a content, an action or a patch as JSON. As with [`DocumentBody::parse`], the code for a
/// content is compiled only in the crate that lists its kind.
///
/// # Errors
/// The value has a map whose keys are not text.
#[inline(never)]
pub fn to_json<T: Serialize>(value: &T) -> serde_json::Result<String> {
    serde_json::to_string(value)
}

/// The action type of kinds without actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoAction {}

/// The content and the rules of one kind of documents.
///
/// The content is stored as JSON, and the API and the change feed return the same JSON. So fields
/// have the names and forms of the API. A released field is never renamed. A new field needs
/// `#[serde(default)]`, `skip_serializing_if` for its default, and a line in
/// [`DocumentKind::additions`].
pub trait DocumentBody:
    Clone + Debug + PartialEq + Serialize + DeserializeOwned + JsonSchema + Send + Sync + 'static
{
    const KIND: DocumentKind;
    /// Names of the fields that responses and the change feed never contain, such as the hash of a
    /// password.
    const SECRETS: &'static [&'static str] = &[];
    /// JSON pointers to the fields whose texts `KeyVault` has encrypted. After a change of the key,
    /// the leader finds their documents in [`ListKey::ALL`] and rewrites them with the verb `changed`.
    const ENCRYPTED: &'static [&'static str] = &[];
    /// Maximum size of the content as JSON, in bytes.
    const BYTES_MAX: usize = BODY_BYTES_MAX;
    /// Maximum number of lists that contain a document.
    const LISTS_MAX: usize = super::LIST_KEYS_MAX;
    /// No document is created in a list that has reached this limit. Releases before 0.9 may have
    /// stored a few more, which can still be changed.
    const LIMIT: Option<ListLimit> = None;
    /// Whether the document is removed at its due time, instead of being processed.
    const IS_REMOVED_WHEN_DUE: bool = false;
    /// Whether it only records how the shop does its work, so that the event filter `*` omits it.
    const IS_BOOKKEEPING: bool = false;
    /// Operations other than creating, patching and removing, such as `move`; [`NoAction`] if there
    /// are none.
    type Action: Clone + Debug + Serialize + DeserializeOwned + Send + Sync + 'static;

    /// Parses a content. Use this instead of `serde_json`, which would compile the parser again in
    /// the calling crate.
    ///
    /// # Errors
    /// The text is no content of this kind.
    // Other crates link to an instance of a generic function that is never inlined, and
    // `DocumentRules::of` makes one for every kind.
    #[inline(never)]
    fn parse(text: &str) -> serde_json::Result<Self> {
        Ok(from_json(text)?)
    }

    /// Returns the content before the first change, if there is always exactly one document of this
    /// kind. Such a document is never created or removed.
    fn initial() -> Option<Self> {
        None
    }

    /// Returns the last part of the type of the event that creates the document.
    fn creation_verb(&self) -> &'static str {
        "created"
    }

    /// Performs an action. Returns the new content and the last part of the event type. A kind with
    /// actions does not build without it.
    ///
    /// # Errors
    /// The action is not allowed.
    fn perform(self, _action: Self::Action) -> Result<(Self, &'static str), CodedRefusal> {
        // An `Option` has no size only if `Some` cannot exist.
        const { assert!(size_of::<Option<Self::Action>>() == 0, "a kind with actions must define `perform`") };
        Ok((self, "changed"))
    }

    /// Returns the time at which the document must be processed next. There is only one: the
    /// earliest of all its deadlines.
    fn due(&self) -> Option<Due> {
        None
    }

    /// Processes the document, because its due time has come. Afterwards, [`Self::due`] must be
    /// later than `now_ms`, the current log time. Returns the new content and the last part of the
    /// event type.
    fn process_due(self, _now_ms: i64) -> (Self, &'static str) {
        (self, "changed")
    }

    /// Returns the lists that contain the document. [`ListKey::ALL`] must be among them if a route
    /// lists all documents of this kind. The only document of a kind is in no list.
    fn list_keys(&self) -> Vec<ListKey> {
        if Self::initial().is_some() { Vec::new() } else { vec![ListKey::ALL] }
    }

    /// Returns a code that no other document of this kind may have.
    fn code(&self) -> Option<&str> {
        None
    }

    /// Returns the documents that this one names. They must exist, and cannot be removed as long as
    /// it names them. At most one of them may be of the same kind: the parent, if the documents form
    /// a tree.
    fn references(&self) -> Vec<DocumentReference> {
        Vec::new()
    }

    /// Returns the lists of all documents that name the document `id` in their
    /// [`Self::references`].
    fn referrers(_id: Uid) -> Vec<DocumentList> {
        Vec::new()
    }
}
