//! Creates the e-mails about accounts, and limits those that anybody can request.
//!
//! A limited e-mail has a code made of its subject, the period and a number. Codes are unique in the
//! cluster, so the limit holds over all nodes. A period is as long as a reset link works: when the
//! limit is reached, the mailbox has a valid link, and so no flood locks its owner out.

use std::{collections::HashSet, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    access::mail_links::{RESET_MS, accepts_mail, sends_mail},
    config::ApiConfig,
    documents::own_writes::write_once,
    kinds::{Addressee, Notification, Scene},
    parts::Part,
    request::body::Nothing,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Accepted,
    },
    state::ApiState,
};
use agora_domain::{Command, Uid, buyers::Customer};
use parking_lot::Mutex;
use tokio::time::Instant;

/// Maximum number of e-mails of one scene and subject in a period.
const MAILS_MAX: u8 = 2;
/// Maximum number of codes that a node remembers.
const CODES_MAX: usize = 10_000;

/// The codes that this node has submitted. The rows show them only later, and each rejected duplicate
/// would be an entry in the log.
struct SubmittedCodes(Mutex<HashSet<String>>);

impl Part for SubmittedCodes {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

/// Proof that the shop can send e-mail.
pub struct Mails {
    api: ApiState,
    lineage: u128,
    pub now_ms: i64,
}

impl Mails {
    /// For the e-mails that accompany a change. They wait while a restore has paused the channel.
    pub fn available(api: &ApiState, view: &ReadView) -> ApiResult<Option<Self>> {
        let lineage = if accepts_mail(api, view)? { api.lineage() } else { None };
        Ok(lineage.map(|lineage| Self { api: api.clone(), lineage, now_ms: api.shop.now_ms() }))
    }

    /// # Errors
    /// 409 if the shop cannot send e-mail.
    pub fn new(api: &ApiState, view: &ReadView) -> ApiResult<Self> {
        let detail = "this shop cannot send e-mail: it needs an active e-mail channel and the setting public_url";
        let mails = Self::available(api, view)?.ok_or_else(|| Problem::new(Code::MailUnavailable, detail))?;

        let detail = "e-mail is paused after a restore: an owner must resume it";
        sends_mail(api, view)?.then_some(mails).ok_or_else(|| Problem::new(Code::MailUnavailable, detail))
    }

    /// Like [`Self::new`], but a retry gets its stored response even if the shop no longer sends e-mail.
    pub fn for_write(api: &ApiState, view: &ReadView, is_retry: bool) -> ApiResult<Self> {
        match api.lineage() {
            Some(lineage) if is_retry => Ok(Self { api: api.clone(), lineage, now_ms: api.shop.now_ms() }),
            _ => Self::new(api, view),
        }
    }

    pub fn to(&self, scene: Scene, to: Addressee, address: &str) -> Notification {
        let mail = Notification::to_mailbox(scene, to, self.lineage, self.now_ms);
        Notification { address: Some(address.to_owned()), ..mail }
    }

    pub fn to_customer(&self, scene: Scene, customer: &Customer) -> Notification {
        self.to(scene, Addressee::Customer(customer.account_id), customer.email.as_deref().unwrap_or_default())
    }

    /// Returns the e-mail with a code, or `None` if its scene has reached the limit for this subject.
    pub fn limited(&self, view: &ReadView, mail: Notification, subject: &str) -> ApiResult<Option<Notification>> {
        for number in 0..MAILS_MAX {
            // The feed shows codes, so they must not reveal an address.
            let name = format!("mail:{} {} {number} {subject}", mail.scene.as_str(), self.now_ms / RESET_MS);
            let code = Uid::hash_of(&self.api.tokens.mark(&name, self.lineage)).to_string();
            if view.document_by_code::<Notification>(&code)?.is_some() {
                continue;
            }
            let mut submitted = self.api.part::<SubmittedCodes>().0.lock();
            if submitted.len() >= CODES_MAX {
                submitted.clear();
            }
            if submitted.insert(code.clone()) {
                return Ok(Some(Notification { code: Some(code), ..mail }));
            }
        }
        Ok(None)
    }

    /// Limits an e-mail to an address that a stranger can choose, in all its spellings.
    pub fn limited_by_mailbox(&self, view: &ReadView, mail: Notification) -> ApiResult<Option<Notification>> {
        let mailbox = Customer::mailbox(mail.address.as_deref().unwrap_or_default());
        self.limited(view, mail, &mailbox)
    }

    /// Returns the rejection for somebody who has signed in, and so may learn of the limit.
    pub fn too_many(&self) -> Box<Problem> {
        let detail = "this address has just been sent several links: use one of them, or wait";
        let wait = Duration::from_millis((RESET_MS - self.now_ms % RESET_MS).unsigned_abs());
        Problem::new(Code::RateLimited, detail).after(wait)
    }

    /// Frees the code of an e-mail that could not be stored.
    pub fn release(&self, mail: &Notification) {
        release_code(&self.api, mail);
    }

    /// Stores an e-mail after the response, whose time must not show whether there is one.
    pub fn send_later(&self, mail: Option<Notification>) {
        let Some(mail) = mail else { return };
        let api = self.api.clone();
        tokio::spawn(async move {
            let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
            // A rejection means that another node has stored the same e-mail.
            if let Err(error) = api.shop.submit(write_once(&api, Command::Document(mail.create())), deadline).await {
                tracing::warn!(%error, scene = mail.scene.as_str(), "cannot store an e-mail; dropping it");
                release_code(&api, &mail);
            }
        });
    }
}

fn release_code(api: &ApiState, mail: &Notification) {
    if let Some(code) = &mail.code {
        api.part::<SubmittedCodes>().0.lock().remove(code);
    }
}

/// Replaces the rejection of an outdated version, which contains the whole account with the notes of staff.
pub fn busy_account(problem: Box<Problem>) -> Box<Problem> {
    if problem.code != Code::VersionMismatch {
        return problem;
    }
    Problem::new(Code::Overloaded, "the account has changed at the same time: repeat the request")
}

pub fn accepted_mail() -> Accepted<Nothing> {
    Accepted::new(&Nothing {})
}

pub fn cannot_invite() -> Box<Problem> {
    let detail = "only an active account with an e-mail address and without a password can be invited";
    Problem::new(Code::InvalidTransition, detail)
}
