//! Writes objects into a bucket that a document describes. Unlike the store of the pictures, its address
//! comes from a user, so each connection is checked.

use std::{error::Error as _, iter::successors, time::Duration};

use agora_connectors::{OutletError, OutletFault, TargetClient, root_cause};
use agora_domain::{
    ErrorText,
    bucket::{BucketAddressing, BucketTarget},
};
use futures_util::future::{BoxFuture, FutureExt};
use object_store::{Error, path::Path};
use tokio::time::timeout;

use crate::s3::{PATH_REFUSALS, S3Addressing, S3Client, S3Settings, StoreRoutes, WRITE_TIMEOUT};

/// The slowest upload that still finishes in time, in bytes per second.
const UPLOAD_RATE_MIN: u64 = 250_000;

pub struct BucketWriter {
    store: S3Client,
    prefix: String,
}

impl BucketWriter {
    /// Connects to nothing yet. `target` has passed [`BucketTarget::check`].
    ///
    /// # Errors
    /// A message for the person who gave the endpoint.
    pub fn new(target: &BucketTarget, secret: &str, client: &TargetClient) -> Result<Self, ErrorText> {
        let BucketTarget { endpoint, region, bucket, prefix, addressing, key_id } = target.clone();
        let addressing = match addressing {
            BucketAddressing::Auto => S3Addressing::Auto,
            BucketAddressing::Path => S3Addressing::Path,
            BucketAddressing::Host => S3Addressing::Host,
        };
        let endpoint = Some(client.rules().check_url(&endpoint)?.as_str().trim_end_matches('/').to_owned());
        let secret = secret.to_owned();
        let settings =
            S3Settings { bucket, endpoint, addressing, region, prefix, key_id, secret, ..S3Settings::default() };
        let http = client.direct_to(&settings.request_endpoint().unwrap_or_default())?;
        Ok(Self {
            store: settings.store(StoreRoutes::direct(http)).map_err(ErrorText::verbatim)?,
            prefix: settings.prefix,
        })
    }

    /// Stores an object under the prefix, whole or not at all. It replaces one of the same name.
    ///
    /// # Errors
    /// A message that says what to do.
    pub fn put(&self, name: &str, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), OutletError>> {
        let path = Path::from(format!("{}{name}", self.prefix));
        let time = WRITE_TIMEOUT + Duration::from_secs(bytes.len() as u64 / UPLOAD_RATE_MIN);
        let late =
            format!("the store has not answered within {} s: check the endpoint and the firewall", time.as_secs());
        async move {
            let stored = timeout(time, self.store.put(&path, bytes.into()))
                .await
                .map_err(|_| OutletFault::Unreachable.error(late))?;
            stored.map_err(|error| explain(&error))
        }
        .boxed()
    }
}

fn explain(error: &Error) -> OutletError {
    let mut causes = successors(error.source(), |&cause| cause.source());
    if let Some(refusal) = causes.find_map(|cause| TargetClient::refusal(cause.downcast_ref::<reqwest::Error>()?)) {
        return OutletFault::BadAddress.error(refusal);
    }
    let cause = root_cause(error);
    let (code, advice) = match error {
        _ if PATH_REFUSALS.iter().any(|code| cause.contains(code)) => {
            (OutletFault::Rejected, "the store wants the bucket in the host name: set addressing to HOST")
        }
        Error::NotFound { .. } => (OutletFault::Missing, "the bucket does not exist: create it, or correct its name"),
        Error::PermissionDenied { .. } | Error::Unauthenticated { .. } => {
            (OutletFault::Denied, "the store denies access: check the key and its secret, which need s3:PutObject")
        }
        _ => (
            OutletFault::Unreachable,
            "the store does not accept the object: check that it runs, and the endpoint and the region",
        ),
    };
    code.error(format!("{advice} ({cause:.300})"))
}
