//! The certificate that all nodes present to the public, and the state of its next order.
//!
//! Invariant: the pause after an attempt is stored before the attempt begins, so neither restarts nor
//! changes of leader make the cluster order more often.

use agora_api_base::config::CertificateTerms;
use agora_domain::{
    Backoff,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind},
    people::{AuditTopic, Permission},
    time::{DAY_MS, HOUR_MS, MINUTE_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Pause after an attempt, in milliseconds. The first hour has five attempts.
const PAUSE_MS: Backoff<i64> = Backoff { first: 2 * MINUTE_MS, max: 6 * HOUR_MS };
/// Longest pause that an authority can demand, in milliseconds.
const DEMANDED_PAUSE_MS_MAX: i64 = 2 * DAY_MS;
/// Number of failed attempts from which a request must wait for [`REQUEST_PAUSE_MS`]. Let's Encrypt
/// allows five failed validations in an hour.
const FREE_ATTEMPTS: u32 = 5;
const REQUEST_PAUSE_MS: i64 = 15 * MINUTE_MS;
/// Number of certificates that can be requested in a row, and the time in milliseconds that gives one
/// back. Let's Encrypt has five and 34 hours, which leaves room for the regular renewal.
const REQUESTS_MAX: i64 = 3;
const REQUEST_REFILL_MS: i64 = 2 * DAY_MS;
/// Maximum difference between the clocks of two leaders, in milliseconds.
const CLOCK_ERROR_MS: i64 = HOUR_MS;
/// Number of failed attempts from which staff are warned.
const WARNING_ATTEMPTS: u32 = 3;
const ERROR_CHARS_MAX: usize = 1_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct IssuedCertificate {
    /// What it was ordered for.
    pub terms: CertificateTerms,
    /// The beginning of its lifetime.
    pub valid_from: Timestamp,
    /// The end of its lifetime.
    pub expires_at: Timestamp,
}

impl IssuedCertificate {
    /// Returns the time at which a third of the lifetime is left, whether that is days or months.
    fn renew_ms(&self) -> i64 {
        self.expires_at.ms() - (self.expires_at.ms() - self.valid_from.ms()) / 3
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PublicCertificate {
    /// The certificate in use; null before the first one.
    pub issued: Option<IssuedCertificate>,
    /// The issued certificate and its intermediates, in PEM.
    pub chain: String,
    /// The account, the key of the certificate, and that of the open order.
    pub encrypted_keys: String,
    /// The terms of the latest attempt.
    pub attempted: CertificateTerms,
    /// The open order, which the next leader continues.
    pub order_url: Option<String>,
    /// The responses to the challenges of that order.
    pub challenges: Vec<String>,
    /// The number of attempts since the last success.
    pub attempts: u32,
    pub retry_at: Option<Timestamp>,
    /// Why the latest attempt has failed.
    pub last_error: Option<String>,
    /// Whether a requested renewal is still to be done.
    pub renewal_requested: bool,
    /// The end of that part of the pause which no request shortens.
    pub held_until_ms: i64,
    /// The time at which all requested certificates have been given back.
    pub refilled_ms: i64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CertificateAction {
    /// The next content, from the leader's job.
    Record(Box<PublicCertificate>),
    RenewNow,
}

impl PublicCertificate {
    /// Returns the time of the next attempt, which may have passed. Corrected terms end a pause.
    pub fn next_attempt_ms(&self, wanted: &CertificateTerms) -> i64 {
        let serves = |issued: &&IssuedCertificate| {
            issued.terms.directory == wanted.directory
                && wanted.domains.iter().all(|domain| issued.terms.domains.contains(domain))
                && !self.renewal_requested
        };
        let needed_ms = self.issued.as_ref().filter(serves).map_or(0, IssuedCertificate::renew_ms);
        needed_ms.max(self.retry_at.filter(|_| self.attempted == *wanted).map_or(0, Timestamp::ms))
    }

    /// Returns the time from which a renewal can be requested. A failed one can be repeated even if no
    /// further certificate could be requested.
    pub fn renewable_ms(&self) -> i64 {
        if self.attempts > 0 { self.held_until_ms } else { self.refilled_ms - (REQUESTS_MAX - 1) * REQUEST_REFILL_MS }
    }

    /// Ends the waits that are longer than any can be. A clock that was ahead has begun them.
    pub fn forget_postdated_waits(&mut self, now_ms: i64) {
        let latest_start_ms = now_ms + CLOCK_ERROR_MS;
        if self.retry_at.map_or(self.held_until_ms, Timestamp::ms) > latest_start_ms + DEMANDED_PAUSE_MS_MAX {
            self.retry_at = None;
            self.held_until_ms = 0;
        }
        if self.refilled_ms > latest_start_ms + REQUESTS_MAX * REQUEST_REFILL_MS {
            self.refilled_ms = 0;
        }
    }

    pub fn begin_attempt(&mut self, wanted: &CertificateTerms, now_ms: i64) {
        if self.attempted != *wanted {
            (self.attempted, self.attempts) = (wanted.clone(), 0);
            self.forget_order();
        }
        (self.attempts, self.last_error) = (self.attempts.saturating_add(1), None);
        // A request during the attempt would make its next write fail, and lose a new account.
        self.pause(now_ms, PAUSE_MS.first);
    }

    /// Continuing an order makes no new one, so the next leader need not wait.
    pub fn open_order(&mut self, url: String, challenges: Vec<String>) {
        (self.order_url, self.challenges, self.retry_at) = (Some(url), challenges, None);
    }

    pub fn forget_order(&mut self) {
        (self.order_url, self.challenges) = (None, Vec::new());
    }

    pub fn fail(&mut self, error: &str, now_ms: i64, demanded_pause_ms: i64) {
        self.last_error = Some(error.chars().take(ERROR_CHARS_MAX).collect());
        self.pause(now_ms, demanded_pause_ms);
    }

    pub fn issue(&mut self, issued: IssuedCertificate, chain: String, now_ms: i64) {
        if self.renewal_requested {
            self.refilled_ms = self.refilled_ms.max(now_ms) + REQUEST_REFILL_MS;
        }
        if issued.renew_ms() > now_ms {
            (self.attempts, self.retry_at) = (0, None);
        } else {
            self.fail("the new certificate is already due for renewal: check the clocks of the nodes", now_ms, 0);
        }
        (self.issued, self.chain, self.renewal_requested) = (Some(issued), chain, false);
        self.forget_order();
    }

    fn pause(&mut self, now_ms: i64, demanded_ms: i64) {
        let own_ms = PAUSE_MS.nth(self.attempts.saturating_sub(1));
        let least_ms = if self.attempts < FREE_ATTEMPTS { 0 } else { REQUEST_PAUSE_MS };
        let held_ms = demanded_ms.clamp(least_ms, DEMANDED_PAUSE_MS_MAX);
        self.held_until_ms = now_ms + held_ms;
        self.retry_at = Some(Timestamp::clamped(now_ms + own_ms.max(held_ms)));
    }
}

impl DocumentBody for PublicCertificate {
    const KIND: DocumentKind = DocumentKind {
        number: 114,
        name: "public_certificate",
        id_prefix: "pct_",
        event_prefix: "shop.certificate",
        event_verbs: &["changed", "issued", "failing"],
        read_permission: Permission::ClusterRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &[
        "encrypted_keys",
        "chain",
        "attempted",
        "order_url",
        "challenges",
        "retry_at",
        "held_until_ms",
        "refilled_ms",
    ];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_keys"];
    type Action = CertificateAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn perform(self, action: CertificateAction) -> Result<(Self, &'static str), CodedRefusal> {
        Ok(match action {
            CertificateAction::RenewNow => (Self { renewal_requested: true, retry_at: None, ..self }, "changed"),
            CertificateAction::Record(next) if next.last_error.is_some() && next.attempts >= WARNING_ATTEMPTS => {
                (*next, "failing")
            }
            CertificateAction::Record(next) if next.chain != self.chain => (*next, "issued"),
            CertificateAction::Record(next) => (*next, "changed"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn terms(directory: &str, domains: &[&str]) -> CertificateTerms {
        CertificateTerms { directory: directory.into(), domains: domains.iter().map(|&name| name.into()).collect() }
    }

    fn issued(terms: &CertificateTerms, days: i64, now_ms: i64) -> PublicCertificate {
        let (valid_from, expires_at) = (Timestamp::clamped(0), Timestamp::clamped(days * DAY_MS));
        let mut certificate = PublicCertificate::default();
        certificate.begin_attempt(terms, now_ms);
        certificate.issue(IssuedCertificate { terms: terms.clone(), valid_from, expires_at }, "pem".into(), now_ms);
        certificate
    }

    /// acmesh-official/acme.sh#3344, Dstack-TEE/dstack-examples#81: the certificate of the staging authority stayed.
    #[test]
    fn a_certificate_is_renewed_by_its_lifetime_for_a_new_name_and_for_another_authority() {
        let both = terms("staging", &["a", "b"]);
        assert_eq!(issued(&both, 6, 0).next_attempt_ms(&both), 4 * DAY_MS);
        let certificate = issued(&both, 90, 0);
        assert_eq!(certificate.next_attempt_ms(&terms("staging", &["a"])), 60 * DAY_MS);
        assert_eq!(certificate.next_attempt_ms(&terms("staging", &["a", "c"])), 0);
        assert_eq!(certificate.next_attempt_ms(&terms("production", &["a", "b"])), 0);
    }

    /// hlandau/acme.t#4, hiddify/Hiddify-Manager#3558: needless renewals used up the authority's limit.
    #[test]
    fn three_certificates_can_be_requested_at_once_and_then_one_in_two_days() {
        let mut certificate = issued(&terms("ca", &["a"]), 90, 0);
        let days = [(); 5].map(|()| {
            let now_ms = certificate.renewable_ms().max(0);
            certificate.renewal_requested = true;
            certificate.issue(certificate.issued.clone().unwrap(), "pem".into(), now_ms);
            now_ms / DAY_MS
        });
        assert_eq!(days, [0, 0, 0, 2, 4]);
    }

    /// nixpkgs #174172, #266155: the retries after a wrong configuration used up the authority's limit.
    #[test]
    fn attempts_become_rare_even_if_none_of_them_reports_a_result() {
        let (wanted, mut certificate) = (terms("ca", &["a"]), PublicCertificate::default());
        let minutes = [(); 100].map(|()| {
            let now_ms = certificate.next_attempt_ms(&wanted);
            certificate.begin_attempt(&wanted, now_ms);
            now_ms / MINUTE_MS
        });
        assert_eq!((&minutes[..6], minutes[99] - minutes[98]), (&[0, 2, 6, 14, 30, 62][..], 360));
        certificate.fail("rate limited", 0, i64::MAX);
        assert_eq!(certificate.next_attempt_ms(&wanted), 2 * DAY_MS);
        assert_eq!(certificate.next_attempt_ms(&terms("ca", &["corrected"])), 0);
    }

    #[test]
    fn a_clock_that_runs_ahead_causes_no_flood_of_orders() {
        let (wanted, now_ms) = (terms("ca", &["a"]), 400 * DAY_MS);
        assert!(issued(&wanted, 90, now_ms).next_attempt_ms(&wanted) > now_ms);
    }

    #[test]
    fn a_pause_from_a_clock_that_was_ahead_does_not_outlast_the_certificate() {
        let wanted = terms("ca", &["a"]);
        let wrong_ms = 400 * DAY_MS;
        let mut certificate = issued(&wanted, 90, wrong_ms);
        certificate.fail("rate limited", wrong_ms, i64::MAX);

        certificate.forget_postdated_waits(wrong_ms);
        assert_eq!(certificate.next_attempt_ms(&wanted), wrong_ms + DEMANDED_PAUSE_MS_MAX);

        certificate.forget_postdated_waits(DAY_MS);
        assert_eq!((certificate.next_attempt_ms(&wanted), certificate.renewable_ms()), (60 * DAY_MS, 0));
    }
}
