//! The person behind an account: e-mail address, password, level and address book.
//!
//! The document has the id of its account. An account does not need one in order to buy.
//!
//! Anybody can enter any e-mail address. So the guests with an address and the customer who registers
//! with it have separate accounts. An address is verified only by somebody who both reads its mail and
//! has the password, or replaces it. An imported customer is registered without a password.
//! A customer who signs in with an [`super::CustomerIdentity`] needs neither an address nor a password.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    identity::{IDENTITIES_MAX, ProvenIdentity},
    moved_customer::{CustomerOrigin, MovedCustomer},
    tax_exemption::TaxExemption,
};
use crate::{
    address::Address,
    agents::Agent,
    document::{
        AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, GUARDS_LEVEL, ListKey, PersonalData,
        RefusalCode, SELLING_LEVEL, TERMS_LEVEL,
    },
    fields::{FieldValues, GivenValues},
    id::{AccountId, PrefixedId, Uid, as_text},
    lengths::NAME_CHARS_MAX,
    people::{AuditTopic, Permission, email_key},
    shop::ShopLanguage,
    time::Timestamp,
};

/// Maximum number of addresses in an address book.
pub const ADDRESSES_MAX: usize = 20;
/// Maximum number of former e-mail addresses whose guest orders a customer keeps.
pub const FORMER_GUESTS_MAX: usize = 2;
/// Maximum number of former guests that a change of address, an export and an erasure still reach.
const REMEMBERED_GUESTS_MAX: usize = 20;

const BY_MAILBOX: u8 = 1;
const BY_BLOCKED_MAILBOX: u8 = 2;
const BY_INVITATION: u8 = 8;
const BY_REFERRER: u8 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum Registration {
    Registered,
    /// Stands for everybody who orders with this e-mail address without signing in.
    Guest,
}

impl Registration {
    /// Returns the [`DocumentBody::code`] of the customer with an e-mail address.
    pub fn code(self, email: &str) -> String {
        match self {
            Self::Registered => format!("registered:{}", email_key(email)),
            Self::Guest => format!("guest:{}", email_key(email)),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum CustomerStatus {
    Active,
    /// Cannot sign in, or check out as a guest.
    Disabled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct SavedAddress {
    pub id: String,
    pub address: Address,
}

/// The guests with an address that the customer no longer uses. Their later orders may be somebody else's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct FormerGuest {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub account_id: AccountId,
    /// The time in the id of the last order before the change; the latest possible one if [`Customer::is_adopted`].
    pub last_order_at: Timestamp,
}

/// A member of staff has received the customer's password, and so can sign in as the customer.
///
/// The record stays until the next reset by the shop. Neither a change of the password nor a link
/// removes it, because the member of staff may have changed the password or the address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PasswordReset {
    pub by: String,
    pub at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Customer {
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub account_id: AccountId,
    /// Null if staff or a program have created the account.
    pub registration: Option<Registration>,
    pub email: Option<String>,
    /// Replaces the name of the account, which cannot change.
    pub name: Option<String>,
    pub phone: String,
    /// The language of messages. Absent for the shop's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<ShopLanguage>,
    pub status: CustomerStatus,
    /// The code of the level that staff have assigned.
    pub level: Option<String>,
    /// The customer's own agent or application, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent_id: Option<DocumentId<Agent>>,
    /// The agent who has invited the customer. It is the parent of an applicant, and absent for an
    /// approved agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub referrer_id: Option<DocumentId<Agent>>,
    /// The saved addresses, the default first.
    pub addresses: Vec<SavedAddress>,
    /// Number of addresses ever added, so that no id is used twice.
    addresses_added: u64,
    /// Argon2id, as a PHC string.
    pub password_hash: Option<String>,
    /// Number of the customer's identities.
    #[serde(default, skip_serializing_if = "has_none")]
    identities: usize,
    /// Raised to end all sessions.
    pub sign_in_epoch: u32,
    /// [`Registration::code`], or [`Self::code_of`].
    code: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_reset: Option<PasswordReset>,
    /// Whether the latest reset of the password was made with a key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    reset_by_program: bool,
    /// True if the customer has proved the address with a link or at an identity provider; otherwise absent.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub email_verified: bool,
    /// The address that replaces `email` once it is confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_email: Option<String>,
    /// The latest comes first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_guests: Vec<FormerGuest>,
    /// The log index of the latest change of address, which has revoked the tokens of the orders until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked_index: Option<u64>,
    /// The log index at which staff other than an owner have, or may have, chosen the address. They could
    /// read its mail, so it gets no gift codes until an owner confirms it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub staff_email_index: Option<u64>,
    /// When the latest invitation was or will be sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invited_at: Option<Timestamp>,
    /// What another shop knew. Absent unless the customer was imported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub imported: Option<CustomerOrigin>,
    /// The consent to marketing by e-mail. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepts_marketing: Option<bool>,
    /// The consent to marketing by SMS. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepts_sms_marketing: Option<bool>,
    /// Only staff see it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Only staff see it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// When the erasure of the personal data was requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub erased_at: Option<Timestamp>,
    /// True if the import that created the customer was undone; otherwise absent. No list has the account.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub discarded: bool,
    /// The places in which the customer pays no tax.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tax_exemptions: Vec<TaxExemption>,
    /// The values of own fields, by their keys.
    #[serde(default, skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CustomerAction {
    /// Replaces the password, and ends all sessions.
    SetPassword {
        password_hash: String,
    },
    /// [`Self::SetPassword`] by staff or a program.
    ResetPassword {
        password_hash: String,
        /// `None` for a program.
        by_staff: Option<PasswordReset>,
    },
    /// [`Self::SetPassword`] by somebody who reads the mail of the address. Unless that was verified,
    /// the same transaction removes all identities, because they may be a stranger's.
    SetPasswordByLink {
        password_hash: String,
    },
    /// [`Self::SetPasswordByLink`] that also removes what a stranger may have entered.
    TakeOver {
        password_hash: String,
    },
    VerifyEmail,
    RequestEmail {
        email: String,
    },
    /// Replaces the address by the requested one, and ends all sessions.
    ChangeEmail {
        kept: Option<FormerGuest>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        revoked_index: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        staff_email_index: Option<u64>,
    },
    /// A change of the address by staff or a program. The reader of the new mailbox can take the account,
    /// so it counts as a reset of the password. The password is removed, because its owner has not proved
    /// the new address.
    SetEmail {
        email: String,
        kept: Option<FormerGuest>,
        /// `None` for a program.
        by_staff: Option<PasswordReset>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        revoked_index: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        staff_email_index: Option<u64>,
    },
    /// An owner confirms the address that staff have chosen.
    ConfirmEmail,
    Invite {
        at: Timestamp,
    },
    /// Accompanies new identities. `count` is the number of all of them afterwards.
    Link {
        count: usize,
        /// Replaces the number in the profile.
        phone: Option<String>,
    },
    /// Accompanies the removal of identities, and ends all sessions.
    Unlink {
        count: usize,
    },
    /// Ends all sessions.
    SignOut,
    /// A change by staff. `None` leaves a field unchanged, and an empty level removes it.
    Manage {
        level: Option<String>,
        status: Option<CustomerStatus>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        accepts_marketing: Option<bool>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        accepts_sms_marketing: Option<bool>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tags: Option<Vec<String>>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        note: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        phone: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tax_exemptions: Option<Vec<TaxExemption>>,
        #[serde(default, skip_serializing_if = "GivenValues::is_empty")]
        fields: GivenValues,
    },
    /// Replaces the address `id`, or adds one.
    SaveAddress {
        id: Option<String>,
        address: Box<Address>,
        is_default: bool,
    },
    RemoveAddress {
        id: String,
    },
    /// See [`Customer::completed`].
    Complete(Box<MovedCustomer>),
    /// Removes all that describes the person, and closes the account for good.
    Erase {
        at: Timestamp,
    },
    /// [`Self::Erase`] for a customer who was imported by mistake.
    Discard {
        at: Timestamp,
    },
    /// Only the flows of agents send this, because they keep the agent in step.
    SetAgents {
        agent_id: Option<DocumentId<Agent>>,
        referrer_id: Option<DocumentId<Agent>>,
    },
}

impl Customer {
    /// Replaces the name of a person whose data is erased.
    pub const ERASED_NAME: &str = "(erased)";
    /// The name of a guest who has given none.
    pub const GUEST_NAME: &str = "Guest";

    /// The list of the active imported customers who have neither a password nor an invitation.
    pub const UNINVITED: ListKey = ListKey { list: BY_INVITATION, value: 0 };

    /// Returns the key of a customer who has not accepted an invitation. Later ones come first.
    pub fn invited(at_ms: i64) -> ListKey {
        ListKey { list: BY_INVITATION, value: u128::from(u64::MAX - at_ms.unsigned_abs()) }
    }

    /// Returns the list of an agent's buyers.
    pub fn referred_by(agent: DocumentId<Agent>) -> ListKey {
        ListKey { list: BY_REFERRER, value: agent.uid().0 }
    }

    /// Returns the customer of an account about which nothing else is known.
    pub fn of_account(account_id: AccountId) -> Self {
        Self {
            account_id,
            registration: None,
            email: None,
            name: None,
            phone: String::new(),
            language: None,
            status: CustomerStatus::Active,
            level: None,
            agent_id: None,
            referrer_id: None,
            addresses: Vec::new(),
            addresses_added: 0,
            password_hash: None,
            identities: 0,
            sign_in_epoch: 0,
            code: None,
            password_reset: None,
            reset_by_program: false,
            email_verified: false,
            new_email: None,
            former_guests: Vec::new(),
            revoked_index: None,
            staff_email_index: None,
            invited_at: None,
            imported: None,
            accepts_marketing: None,
            accepts_sms_marketing: None,
            tags: Vec::new(),
            note: String::new(),
            erased_at: None,
            discarded: false,
            tax_exemptions: Vec::new(),
            fields: FieldValues::new(),
        }
    }

    /// Returns a registered customer or, without a password, a guest.
    pub fn with_email(account_id: AccountId, email: &str, phone: &str, password_hash: Option<String>) -> Self {
        let registration = if password_hash.is_some() { Registration::Registered } else { Registration::Guest };
        Self {
            registration: Some(registration),
            email: Some(email_key(email)),
            phone: phone.to_owned(),
            password_hash,
            code: Some(registration.code(email)),
            ..Self::of_account(account_id)
        }
    }

    pub fn with_identities(account_id: AccountId, identities: &[ProvenIdentity], verified_email: Option<&str>) -> Self {
        Self {
            email: verified_email.map(email_key),
            email_verified: verified_email.is_some(),
            code: verified_email.map(|email| Registration::Registered.code(email)),
            registration: Some(Registration::Registered),
            phone: ProvenIdentity::phone_in(identities).unwrap_or_default(),
            identities: identities.len(),
            ..Self::of_account(account_id)
        }
    }

    /// Returns the code of an imported customer who has only a telephone number with these digits.
    pub fn phone_code(digits: &str) -> String {
        format!("phone:{digits}")
    }

    /// Returns the code of a customer of another shop: by e-mail address, or else by telephone number.
    pub fn code_of(moved: &MovedCustomer) -> Option<String> {
        if let Some(email) = &moved.email {
            return Some(Registration::Registered.code(email));
        }
        let digits: String = moved.phone.chars().filter(char::is_ascii_digit).collect();
        let digits = digits.trim_start_matches('0');
        (!digits.is_empty()).then(|| Self::phone_code(digits))
    }

    pub fn moved_in(account_id: AccountId, moved: &MovedCustomer) -> Self {
        let customer = Self {
            registration: moved.email.as_ref().map(|_| Registration::Registered),
            email: moved.email.as_deref().map(email_key),
            code: Self::code_of(moved),
            ..Self::of_account(account_id)
        };
        customer.completed(moved)
    }

    /// Whether the shop knows who uses the account. Only then it may get another shop's data.
    pub fn is_known_to_shop(&self) -> bool {
        self.imported.is_some() || self.email_verified || self.was_reset() || self.is_unclaimed()
    }

    fn was_reset(&self) -> bool {
        self.password_reset.is_some() || self.reset_by_program
    }

    /// Whether the shop has created the account, and nobody could sign in to it yet. That takes a link
    /// to its address, or a reset by the shop.
    pub fn is_unclaimed(&self) -> bool {
        self.needs_password() && !self.has_credentials() && !self.email_verified && !self.was_reset()
    }

    /// Returns the customer with those values of another shop that it lacks, and without a consent that
    /// was withdrawn in either shop.
    ///
    /// A stranger may have registered the account, unless it [`Self::is_unclaimed`]. So the first import
    /// replaces its name, its telephone number and its default address.
    #[must_use]
    pub fn completed(mut self, moved: &MovedCustomer) -> Self {
        let (is_first, given) = (self.imported.is_none() && !self.is_unclaimed(), &moved.details);
        let origin = self.imported.take().unwrap_or_default();
        self.imported = Some(CustomerOrigin {
            number: origin.number.or_else(|| given.origin.number.clone()),
            customer_since: origin.customer_since.or(given.origin.customer_since),
        });
        if !moved.phone.is_empty() && (is_first || self.phone.is_empty()) {
            self.set_phone(moved.phone.clone());
        }
        self.take_consents(moved);
        self.level = self.level.or_else(|| moved.level.clone());
        if self.tags.is_empty() {
            self.tags.clone_from(&given.tags);
        }
        if self.note.is_empty() {
            self.note.clone_from(&given.note);
        }
        if !moved.name.is_empty() && (is_first || self.name.is_none()) {
            self.name = Some(moved.name.clone());
        }
        // Addresses that the customer has removed do not return.
        if is_first || self.addresses_added == 0 {
            let earlier = std::mem::take(&mut self.addresses);
            for address in moved.addresses.iter().take(ADDRESSES_MAX) {
                self.addresses_added += 1;
                self.addresses.push(SavedAddress { id: self.newest_address_id(), address: address.clone() });
            }
            self.addresses.extend(earlier.into_iter().filter(|saved| !moved.addresses.contains(&saved.address)));
            self.addresses.truncate(ADDRESSES_MAX);
        }
        self
    }

    /// Returns an e-mail address without its tag: `eve@example.com` for `eve+1@example.com`. Gmail also
    /// ignores dots, and has a second domain. Quotation marks and backslashes only spell a name differently.
    pub fn mailbox(email: &str) -> String {
        let Some((local, domain)) = email.rsplit_once('@') else { return email.to_owned() };
        let local = local.replace(['"', '\\'], "");
        let name = local.split_once('+').map(|(name, _)| name).filter(|name| !name.is_empty()).unwrap_or(&local);
        if matches!(domain, "gmail.com" | "googlemail.com") {
            format!("{}@gmail.com", name.replace('.', ""))
        } else {
            format!("{name}@{domain}")
        }
    }

    /// Returns the id that all addresses with one [`Self::mailbox`] have in common.
    pub fn mailbox_id(email: &str) -> Uid {
        Uid::hash_of(Self::mailbox(email).as_bytes())
    }

    /// Returns the list of the guests and registered customers that have this mailbox in another spelling,
    /// which counts as a tag.
    pub fn tagged_like(email: &str) -> ListKey {
        ListKey { list: BY_MAILBOX, value: Self::mailbox_id(email).0 }
    }

    /// Returns the list of the disabled accounts among [`Self::tagged_like`].
    pub fn disabled_like(email: &str) -> ListKey {
        ListKey { list: BY_BLOCKED_MAILBOX, ..Self::tagged_like(email) }
    }

    /// Returns the countries and regions of the exemptions that have not expired.
    pub fn exempt_places(&self, now_ms: i64) -> Vec<String> {
        let in_force = self.tax_exemptions.iter().filter(|one| one.ends_at.is_none_or(|end| now_ms < end.ms()));
        in_force.map(|one| one.place.clone()).collect()
    }

    pub fn is_guest(&self) -> bool {
        self.registration == Some(Registration::Guest)
    }

    /// Refuses to give a guest a level, a tier or a referrer.
    pub fn refusal_as_guest(&self, detail: &str) -> CodedRefusal {
        let details = json!({"reason": "GUEST", "agent_id": self.agent_id, "referrer_id": self.referrer_id});
        CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)
    }

    /// # Errors
    /// `INVALID_TRANSITION` for a guest, once the shop is set up. Release 0.7 accepts such a credit.
    pub fn check_wallet_credit(&self, is_shop_set_up: bool) -> Result<(), CodedRefusal> {
        if self.is_guest() && is_shop_set_up {
            let detail = "a guest cannot pay from a wallet: refund an order, or credit a registered customer";
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
        }
        Ok(())
    }

    /// Returns the guest as part of a customer who has moved to this address. Its messages go there, and
    /// it has no code, so no address leads to it and no checkout uses it again.
    #[must_use]
    pub fn adopted(mut self, email: &str, revoked_index: Option<u64>) -> Self {
        let revoked_index = revoked_index.or(self.revoked_index);
        self.set_email(email);
        Self { code: None, revoked_index, ..self.signed_out() }
    }

    /// Returns an adopted guest as the guest of its new address.
    #[must_use]
    pub fn settled(self) -> Self {
        Self { code: self.email.as_deref().map(|email| Registration::Guest.code(email)), ..self }
    }

    pub fn is_adopted(&self) -> bool {
        self.is_guest() && self.email.is_some() && self.code.is_none()
    }

    pub fn needs_password(&self) -> bool {
        self.registration == Some(Registration::Registered) && self.email.is_some() && self.password_hash.is_none()
    }

    /// Whether the customer has a password or an identity.
    pub fn has_credentials(&self) -> bool {
        self.password_hash.is_some() || self.identities > 0
    }

    fn invitation_key(&self) -> Option<ListKey> {
        let is_waiting = self.imported.is_some() && self.status == CustomerStatus::Active;
        let key = self.invited_at.map(|at| Self::invited(at.ms())).or(is_waiting.then_some(Self::UNINVITED));
        key.filter(|_| self.needs_password())
    }

    pub fn address(&self, id: &str) -> Option<&Address> {
        self.addresses.iter().find(|saved| saved.id == id).map(|saved| &saved.address)
    }

    /// Returns the id of the address that was added last.
    pub fn newest_address_id(&self) -> String {
        format!("adr_{}", self.addresses_added)
    }

    fn position(&self, id: &str) -> Result<usize, CodedRefusal> {
        self.addresses.iter().position(|saved| saved.id == id).ok_or_else(|| CodedRefusal::not_found("address", id))
    }

    /// Returns the position of the saved address.
    fn save_address(&mut self, id: Option<&str>, address: Address) -> Result<usize, CodedRefusal> {
        if let Some(id) = id {
            let at = self.position(id)?;
            self.addresses[at].address = address;
            return Ok(at);
        }
        if self.addresses.len() >= ADDRESSES_MAX {
            return Err(CodedRefusal::limit("the number of addresses", ADDRESSES_MAX));
        }
        self.addresses_added += 1;
        self.addresses.push(SavedAddress { id: self.newest_address_id(), address });
        Ok(self.addresses.len() - 1)
    }

    fn keep_guest(&mut self, kept: Option<FormerGuest>) {
        let Some(kept) = kept else { return };
        self.former_guests.retain(|guest| guest.account_id != kept.account_id);
        self.former_guests.insert(0, kept);
        self.former_guests.truncate(REMEMBERED_GUESTS_MAX);
    }

    fn signed_out(self) -> Self {
        Self { sign_in_epoch: self.sign_in_epoch.wrapping_add(1), ..self }
    }
}

fn has_none(count: &usize) -> bool {
    *count == 0
}

fn short_name(text: &str) -> String {
    text.chars().take(NAME_CHARS_MAX).collect()
}

impl DocumentBody for Customer {
    const KIND: DocumentKind = DocumentKind {
        number: 23,
        name: "customer",
        id_prefix: "cus_",
        event_prefix: "buyers.customer",
        event_verbs: &["created", "changed", "password_changed", "signed_out", "erased"],
        read_permission: Permission::CustomersRead,
        audit_topic: AuditTopic::Customers,
        level: SELLING_LEVEL,
        additions: &[
            ("password_reset", AUDIT_LEVEL),
            ("reset_password", AUDIT_LEVEL),
            ("language", AUDIT_LEVEL),
            ("agent_id", AUDIT_LEVEL),
            ("referrer_id", AUDIT_LEVEL),
            ("set_agents", AUDIT_LEVEL),
            ("imported", AUDIT_LEVEL),
            ("complete", AUDIT_LEVEL),
            ("reset_by_program", AUDIT_LEVEL),
            ("email_verified", AUDIT_LEVEL),
            ("new_email", AUDIT_LEVEL),
            ("former_guests", AUDIT_LEVEL),
            ("invited_at", AUDIT_LEVEL),
            ("set_password_by_link", AUDIT_LEVEL),
            ("take_over", AUDIT_LEVEL),
            ("verify_email", AUDIT_LEVEL),
            ("request_email", AUDIT_LEVEL),
            ("change_email", AUDIT_LEVEL),
            ("invite", AUDIT_LEVEL),
            ("identities", AUDIT_LEVEL),
            ("link", AUDIT_LEVEL),
            ("unlink", AUDIT_LEVEL),
            ("accepts_marketing", AUDIT_LEVEL),
            ("accepts_sms_marketing", AUDIT_LEVEL),
            ("tags", AUDIT_LEVEL),
            ("note", AUDIT_LEVEL),
            ("manage/accepts_marketing", AUDIT_LEVEL),
            ("manage/accepts_sms_marketing", AUDIT_LEVEL),
            ("manage/tags", AUDIT_LEVEL),
            ("manage/note", AUDIT_LEVEL),
            ("manage/name", AUDIT_LEVEL),
            ("manage/phone", AUDIT_LEVEL),
            ("set_email", AUDIT_LEVEL),
            ("erase", AUDIT_LEVEL),
            ("erased_at", AUDIT_LEVEL),
            ("discard", TERMS_LEVEL),
            ("discarded", TERMS_LEVEL),
            ("tax_exemptions", TERMS_LEVEL),
            ("manage/tax_exemptions", TERMS_LEVEL),
            ("fields", TERMS_LEVEL),
            ("manage/fields", TERMS_LEVEL),
            ("save_address/address/company", TERMS_LEVEL),
            ("revoked_index", TERMS_LEVEL),
            ("change_email/revoked_index", TERMS_LEVEL),
            ("set_email/revoked_index", TERMS_LEVEL),
            ("staff_email_index", GUARDS_LEVEL),
            ("change_email/staff_email_index", GUARDS_LEVEL),
            ("set_email/staff_email_index", GUARDS_LEVEL),
            ("confirm_email", GUARDS_LEVEL),
        ],
        personal_data: Some(&PersonalData {
            owners: "account_id",
            texts: "name",
            emptied: "phone addresses tags note tax_exemptions fields",
            nulls: "email new_email code password_hash imported/number",
            ..PersonalData::EMPTY
        }),
    };
    const SECRETS: &'static [&'static str] = &[
        "addresses_added",
        "password_hash",
        "identities",
        "sign_in_epoch",
        "code",
        "password_reset",
        "reset_by_program",
        "new_email",
        "former_guests",
        "revoked_index",
        "staff_email_index",
        "discarded",
    ];
    type Action = CustomerAction;

    fn perform(mut self, action: CustomerAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {
            CustomerAction::SetAgents { agent_id, referrer_id } => self = Self { agent_id, referrer_id, ..self },
            CustomerAction::Discard { at } => {
                return Self { discarded: true, ..self }.perform(CustomerAction::Erase { at });
            }
            CustomerAction::Erase { at } => {
                let erased = Self {
                    registration: self.registration,
                    name: Some(Self::ERASED_NAME.to_owned()),
                    status: CustomerStatus::Disabled,
                    agent_id: self.agent_id,
                    referrer_id: self.referrer_id,
                    sign_in_epoch: self.sign_in_epoch,
                    revoked_index: self.revoked_index,
                    staff_email_index: self.staff_email_index,
                    erased_at: self.erased_at.or(Some(at)),
                    discarded: self.discarded,
                    ..Self::of_account(self.account_id)
                };
                return Ok((erased.signed_out(), "erased"));
            }
            // The tokens of an erased buyer's orders still show her gift codes.
            CustomerAction::ConfirmEmail => self.staff_email_index = None,
            _ if self.erased_at.is_some() => {
                let detail = format!("{} was erased: create a new customer", self.account_id);
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
            }
            CustomerAction::SetPassword { .. } if self.registration != Some(Registration::Registered) => {
                let detail = format!("{} has not registered, so it has no password", self.account_id);
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
            }
            CustomerAction::SetPassword { .. } if self.email.is_none() => {
                let detail = format!("{} has no e-mail address, so it cannot sign in with a password", self.account_id);
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
            }
            CustomerAction::ResetPassword { password_hash, by_staff } => {
                // The member of staff who knew the previous password may have linked an identity.
                let earlier = self.password_reset.clone().filter(|_| self.identities > 0);
                let (customer, verb) = self.perform(CustomerAction::SetPassword { password_hash })?;
                let reset_by_program = by_staff.is_none();
                return Ok((Self { reset_by_program, password_reset: by_staff.or(earlier), ..customer }, verb));
            }
            CustomerAction::SetPassword { password_hash } => {
                let customer = Self { password_hash: Some(password_hash), new_email: None, ..self.signed_out() };
                return Ok((customer, "password_changed"));
            }
            CustomerAction::SetPasswordByLink { password_hash } => {
                let identities = if self.email_verified { self.identities } else { 0 };
                let verified = Self { email_verified: true, identities, ..self };
                return verified.perform(CustomerAction::SetPassword { password_hash });
            }
            CustomerAction::TakeOver { password_hash } => {
                // Without a name of its own, the customer would have that of the account.
                self.name = self.email.as_deref().and_then(|email| email.split('@').next()).map(short_name);
                self.phone.clear();
                self.addresses.clear();
                self.fields.clear();
                (self.accepts_marketing, self.accepts_sms_marketing) = (None, None);
                return self.perform(CustomerAction::SetPasswordByLink { password_hash });
            }
            CustomerAction::VerifyEmail => self.email_verified = true,
            CustomerAction::RequestEmail { email } => self.new_email = Some(email),
            CustomerAction::ChangeEmail { kept, revoked_index, staff_email_index } => {
                if let Some(email) = self.new_email.take() {
                    self.staff_email_index = staff_email_index;
                    self.revoked_index = revoked_index.or(self.revoked_index);
                    self.keep_guest(kept);
                    let code = Some(Registration::Registered.code(&email));
                    self.set_email(&email);
                    self = Self { code, email_verified: true, ..self.signed_out() };
                }
            }
            CustomerAction::SetEmail { .. } if self.is_adopted() => {
                let detail = "this guest has the address of a registered customer: change that customer's";
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
            }
            CustomerAction::SetEmail { email, kept, by_staff, revoked_index, staff_email_index } => {
                self.staff_email_index = staff_email_index;
                self.revoked_index = revoked_index.or(self.revoked_index);
                let registration = self.registration.unwrap_or(Registration::Registered);
                self.keep_guest(kept);
                (self.registration, self.code) = (Some(registration), Some(registration.code(&email)));
                self.set_email(&email);
                (self.new_email, self.email_verified) = (None, false);
                if self.is_guest() {
                    return Ok((self.signed_out(), "changed"));
                }
                let reset_by_program = by_staff.is_none();
                let password_reset = by_staff.or(self.password_reset.take());
                let customer = Self { password_hash: None, password_reset, reset_by_program, ..self.signed_out() };
                return Ok((customer, "password_changed"));
            }
            CustomerAction::Invite { at } => self.invited_at = Some(at),
            CustomerAction::Link { count, .. } if count > IDENTITIES_MAX => {
                return Err(CodedRefusal::limit("the number of identities", IDENTITIES_MAX));
            }
            CustomerAction::Link { count, phone } => {
                if let Some(phone) = phone {
                    self.set_phone(phone);
                }
                (self.registration, self.identities) = (Some(Registration::Registered), count);
            }
            CustomerAction::Unlink { count } => self = Self { identities: count, ..self.signed_out() },
            CustomerAction::Manage { level: Some(level), .. } if self.is_guest() && !level.is_empty() => {
                let detail = "a guest cannot have a level, because anybody can enter the e-mail address";
                return Err(self.refusal_as_guest(detail));
            }
            CustomerAction::Manage { tax_exemptions: Some(given), .. } if self.is_guest() && !given.is_empty() => {
                let detail = "a guest cannot be exempt from tax, because anybody can enter the e-mail address";
                return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})));
            }
            CustomerAction::SignOut => return Ok((self.signed_out(), "signed_out")),
            CustomerAction::Manage {
                level,
                status,
                accepts_marketing,
                accepts_sms_marketing,
                tags,
                note,
                name,
                phone,
                tax_exemptions,
                fields,
            } => {
                self.tax_exemptions = tax_exemptions.unwrap_or(self.tax_exemptions);
                self.fields = fields.applied_to(self.fields);
                self.level = level.or(self.level).filter(|level| !level.is_empty());
                if let Some(status) = status.filter(|status| *status != self.status) {
                    self = Self { status, ..self.signed_out() };
                }
                if let Some(phone) = phone {
                    self.set_phone(phone);
                }
                self.accepts_marketing = accepts_marketing.or(self.accepts_marketing);
                self.accepts_sms_marketing = accepts_sms_marketing.or(self.accepts_sms_marketing);
                self.tags = tags.unwrap_or(self.tags);
                self.note = note.unwrap_or(self.note);
                self.name = name.or(self.name);
            }
            CustomerAction::SaveAddress { id, address, is_default } => {
                let at = self.save_address(id.as_deref(), *address)?;
                if is_default {
                    self.addresses[..=at].rotate_right(1);
                }
            }
            CustomerAction::Complete(moved) => self = self.completed(&moved),
            CustomerAction::RemoveAddress { id } => {
                self.addresses.remove(self.position(&id)?);
            }
        }
        Ok((self, "changed"))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let tagged = self.email.as_deref().filter(|email| Self::mailbox(email) != *email);
        let keys = [ListKey::ALL].into_iter().chain(self.referrer_id.map(Self::referred_by));
        let blocked = tagged.filter(|_| self.status == CustomerStatus::Disabled).map(Self::disabled_like);
        keys.chain(tagged.map(Self::tagged_like)).chain(blocked).chain(self.invitation_key()).collect()
    }

    fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }
}

#[cfg(test)]
mod tests;
