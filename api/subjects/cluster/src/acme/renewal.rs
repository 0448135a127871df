//! The leader's job that orders the certificate when it is due.
//!
//! An order is stored with its key before the authority validates or signs anything. The next leader
//! continues it from the status that the authority reports.

use std::time::Duration;

use agora_api_base::{config::AcmeConfig, response::problem::ApiResult, state::ApiState};
use agora_domain::{
    AUDIT_LEVEL,
    document::DocumentBody,
    time::{MINUTE_MS, Timestamp},
};
use instant_acme::{
    Account, AuthorizationStatus, ChallengeStatus, ChallengeType, Error, ExternalAccountKey, Identifier, NewAccount,
    NewOrder, Order, OrderStatus, RetryPolicy,
};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use tokio::time::timeout;

use super::{
    authority::AcmeClient,
    certificate::{IssuedCertificate, PublicCertificate},
    stored::{ACCOUNT, BINDING_ID, CERTIFICATE_KEY, ORDER_KEY, StoredCertificate},
};

/// Limits the wait for the validation, and that for the signature.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_secs(180));

pub fn start(api: &ApiState, config: &AcmeConfig) {
    let (state, config) = (api.clone(), config.clone());
    api.shop.start_steady_job("certificate", move |_| {
        let (api, config) = (state.clone(), config.clone());
        async move { run(&api, &config).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState, config: &AcmeConfig) -> ApiResult<()> {
    let mut changes = api.shop.watch_document(PublicCertificate::KIND.only_id());
    while api.shop.cluster().journal().feature_level() >= AUDIT_LEVEL {
        let mut stored = StoredCertificate::read(api)?;
        if !stored.keys.0.contains_key(CERTIFICATE_KEY) {
            stored.content.issued = None;
        }
        let left_ms = stored.content.next_attempt_ms(&config.terms) - api.shop.wall_ms();
        if left_ms > 0 {
            // The clock is read again, because timers stand still while a machine sleeps.
            let _ = timeout(Duration::from_millis(left_ms.min(MINUTE_MS).unsigned_abs()), changes.changed()).await;
        } else {
            Renewal { api, config, client: AcmeClient::new(&api.config.services.client), stored }.attempt().await?;
        }
    }
    Ok(())
}

struct Renewal<'a> {
    api: &'a ApiState,
    config: &'a AcmeConfig,
    client: AcmeClient,
    stored: StoredCertificate,
}

impl Renewal<'_> {
    async fn attempt(mut self) -> ApiResult<()> {
        if self.stored.content.attempted.directory != self.config.terms.directory {
            self.stored.keys.0.remove(ACCOUNT);
        }
        self.stored.content.begin_attempt(&self.config.terms, self.api.shop.wall_ms());
        self.stored.write(self.api).await?;
        let outcome = match self.open_order().await {
            Ok(order) => {
                self.stored.write(self.api).await?;
                self.complete(order).await
            }
            Err(error) => Err(error),
        };
        if let Err(error) = outcome {
            tracing::error!(event = "certificate_order_failed", %error, "cannot get a public certificate; trying again later");
            // After any other error, the authority may have issued the certificate.
            if matches!(error, Error::Api(_) | Error::Str(_)) {
                self.stored.content.forget_order();
            }
            let now_ms = self.api.shop.wall_ms();
            self.stored.content.fail(&error.to_string(), now_ms, self.client.demanded_pause_ms(now_ms));
        }
        self.stored.write(self.api).await
    }

    async fn account(&mut self) -> Result<Account, Error> {
        let builder = Account::builder_with_http(Box::new(self.client.clone()));
        let binding = self.config.binding.as_ref();
        // A binding may work only once, so its account stays when it leaves the configuration.
        if binding.is_none_or(|binding| self.stored.keys.0.get(BINDING_ID) == Some(&binding.key_id))
            && let Some(credentials) = self.stored.keys.0.get(ACCOUNT)
        {
            return builder.from_credentials(serde_json::from_str(credentials)?).await;
        }
        let mailto = self.config.email.as_ref().map(|email| format!("mailto:{email}"));
        let contact = mailto.as_deref();
        let new =
            NewAccount { contact: contact.as_slice(), terms_of_service_agreed: true, only_return_existing: false };
        let key = binding.map(|binding| ExternalAccountKey::new(binding.key_id.clone(), &binding.hmac_key));
        let created = builder.create(&new, self.config.terms.directory.clone(), key.as_ref()).await;
        if key.is_none() && problem_name(&created) == Some("externalAccountRequired") {
            return Err(Error::Other(
                "the authority serves only its customers: set acme.eab_key_id and acme.eab_hmac_key".into(),
            ));
        }
        let (account, credentials) = created?;
        self.stored.keys.0.insert(BINDING_ID.to_owned(), binding.map(|one| one.key_id.clone()).unwrap_or_default());
        self.stored.keys.0.insert(ACCOUNT.to_owned(), serde_json::to_string(&credentials)?);
        self.stored.content.forget_order();
        Ok(account)
    }

    /// Returns the stored order or a new one, and notes its challenges.
    async fn open_order(&mut self) -> Result<Order, Error> {
        let account = self.account().await?;
        let mut order = match self.stored.content.order_url.clone() {
            Some(url) => account.order(url).await?,
            None => self.new_order(&account).await?,
        };
        let (mut responses, mut authorizations) = (Vec::new(), order.authorizations());
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status == AuthorizationStatus::Pending {
                let challenge = authorization.challenge(ChallengeType::Http01);
                let challenge = challenge.ok_or("the authority does not offer the challenge http-01")?;
                responses.push(challenge.key_authorization().as_str().to_owned());
            }
        }
        self.stored.content.open_order(order.url().to_owned(), responses);
        Ok(order)
    }

    async fn new_order(&mut self, account: &Account) -> Result<Order, Error> {
        self.stored
            .keys
            .0
            .insert(ORDER_KEY.to_owned(), KeyPair::generate().map_err(|_| Error::Crypto)?.serialize_pem());
        let names: Vec<_> = self.config.terms.domains.iter().cloned().map(Identifier::Dns).collect();
        let order = account.new_order(&NewOrder::new(&names)).await;
        // The authority has lost or deactivated the account, so the next attempt registers again.
        if matches!(problem_name(&order), Some("accountDoesNotExist" | "unauthorized")) {
            self.stored.keys.0.remove(ACCOUNT);
        }
        order
    }

    async fn complete(&mut self, mut order: Order) -> Result<(), Error> {
        let (terms, key) =
            (self.config.terms.clone(), self.stored.keys.0.get(ORDER_KEY).cloned().ok_or("the order has no key")?);
        validate(&mut order).await?;
        if order.state().status == OrderStatus::Ready {
            let request = signing_request(&terms.domains, &key).map_err(|_| Error::Crypto)?;
            order.finalize_csr(&request).await?;
        }
        let chain = order.poll_certificate(&POLLING).await?;
        let validity =
            self.config.port.validity(&chain, &key).ok_or("the authority has sent an unusable certificate")?;
        let [valid_from, expires_at] = [validity.start, validity.end].map(|at_s| Timestamp::clamped(at_s * 1_000));
        self.stored.content.issue(IssuedCertificate { terms, valid_from, expires_at }, chain, self.api.shop.wall_ms());
        self.stored.keys.0.remove(ORDER_KEY);
        self.stored.keys.0.insert(CERTIFICATE_KEY.to_owned(), key);
        Ok(())
    }
}

fn problem_name<T>(result: &Result<T, Error>) -> Option<&str> {
    let Err(Error::Api(problem)) = result else { return None };
    problem.r#type.as_deref()?.rsplit(':').next()
}

/// Lets the authority fetch the responses that it has not fetched yet, and waits for its verdict.
async fn validate(order: &mut Order) -> Result<(), Error> {
    if order.state().status == OrderStatus::Pending {
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            if authorization.status == AuthorizationStatus::Pending
                && let Some(mut challenge) = authorization.challenge(ChallengeType::Http01)
                && challenge.status == ChallengeStatus::Pending
            {
                challenge.set_ready().await?;
            }
        }
        order.poll_ready(&POLLING).await?;
    }
    if order.state().status != OrderStatus::Invalid {
        return Ok(());
    }
    // Only the challenge says which name has failed, and why.
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization?;
        if let Some(problem) = authorization.refresh().await?.challenges.iter().find_map(|one| one.error.clone()) {
            return Err(problem.into());
        }
    }
    Err("the authority has rejected the order".into())
}

fn signing_request(domains: &[String], key: &str) -> Result<Vec<u8>, rcgen::Error> {
    let mut parameters = CertificateParams::new(domains)?;
    parameters.distinguished_name = DistinguishedName::new();
    Ok(parameters.serialize_request(&KeyPair::from_pem(key)?)?.der().to_vec())
}
