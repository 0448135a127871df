//! The fields of a kind of documents that describe a buyer, and what an erasure does with them.

/// Lists of fields are separated by spaces. In a path, `*` stands for every item of a list.
#[derive(Debug, PartialEq, Eq)]
pub struct PersonalData {
    /// The fields with the id of the account, the order or the document to which it belongs.
    pub owners: &'static str,
    /// The field with the e-mail address by which one without an owner is found.
    pub email: Option<&'static str>,
    /// Whether an erasure also removes the document.
    pub is_removed: bool,
    /// Texts that show that they were erased.
    pub texts: &'static str,
    /// Texts, lists and objects that become empty.
    pub emptied: &'static str,
    pub nulls: &'static str,
    /// They keep country and region, by which tax is reported.
    pub addresses: &'static str,
}

impl PersonalData {
    pub const EMPTY: Self =
        Self { owners: "", email: None, is_removed: false, texts: "", emptied: "", nulls: "", addresses: "" };
}
