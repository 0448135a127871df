//! The document of the certificate, with its keys decrypted.

use std::time::Duration;

use agora_actors::ReadView;
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    endpoint::written_document,
    response::problem::ApiResult,
    state::ApiState,
    vault::KeyVault,
};
use agora_connectors::ProviderKeys;
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentRequest, Stored},
};
use tokio::time::Instant;

use super::certificate::{CertificateAction, PublicCertificate};

/// The names in [`StoredCertificate::keys`].
pub const ACCOUNT: &str = "account";
pub const BINDING_ID: &str = "binding";
pub const CERTIFICATE_KEY: &str = "certificate";
pub const ORDER_KEY: &str = "order";

const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

pub struct StoredCertificate {
    pub content: PublicCertificate,
    /// Empty if another secret has encrypted them.
    pub keys: ProviderKeys,
    pub version: u64,
}

impl StoredCertificate {
    /// Reads this node's rows, however old they are.
    pub fn read(api: &ApiState) -> ApiResult<Self> {
        let id = PublicCertificate::KIND.only_id();
        let view = ReadView::of(api.shop.cluster().rows().as_ref())?;
        let Stored { mut content, version, .. } = view.stored_or(id, PublicCertificate::default)?;
        content.forget_postdated_waits(api.shop.wall_ms());
        let keys = vault(api).decrypt(&content.encrypted_keys).unwrap_or_default();
        Ok(Self { content, keys, version })
    }

    /// Fails if the document has changed since it was read, so a former leader overwrites nothing.
    pub async fn write(&mut self, api: &ApiState) -> ApiResult<()> {
        self.content.encrypted_keys = vault(api).encrypt(&self.keys);
        let command = command(&CertificateAction::Record(Box::new(self.content.clone())), self.version);
        let written = accepted(api.shop.submit(write_once(api, command), Instant::now() + WRITE_TIMEOUT).await?)?;
        self.version = written_document(&written)?.version;
        Ok(())
    }
}

pub fn content(view: &ReadView) -> ApiResult<PublicCertificate> {
    Ok(view.content(PublicCertificate::KIND.only_id())?.unwrap_or_default())
}

pub fn command(action: &CertificateAction, version: u64) -> Command {
    DocumentRequest::perform::<PublicCertificate>(PublicCertificate::KIND.only_id(), action).if_version(version).into()
}

fn vault(api: &ApiState) -> KeyVault {
    KeyVault::new(&api.config.keyring)
}
