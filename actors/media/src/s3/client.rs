//! A bucket with Object Lock demands a checksum with each object, which not every other store accepts.
//! So a store gets checksums from its first demand on.

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::future::{BoxFuture, FutureExt};
use object_store::{
    ObjectStoreExt, Result,
    aws::{AmazonS3, AmazonS3Builder, Checksum},
    path::Path,
};

/// The headers that a refusal for lack of a checksum names.
const CHECKSUM_DEMANDS: [&str; 2] = ["Content-MD5", "x-amz-checksum"];

pub struct S3Client {
    /// For all requests but [`Self::put`].
    pub plain: AmazonS3,
    with_checksums: AmazonS3,
    sends_checksums: AtomicBool,
}

impl S3Client {
    pub(super) fn new(builder: AmazonS3Builder, sends_checksums: bool) -> Result<Self> {
        let plain = builder.clone().build()?;
        let builder = builder.with_credentials(plain.credentials().clone());
        let with_checksums = builder.with_checksum_algorithm(Checksum::SHA256).build()?;
        Ok(Self { plain, with_checksums, sends_checksums: sends_checksums.into() })
    }

    pub fn put<'a>(&'a self, path: &'a Path, bytes: Bytes) -> BoxFuture<'a, Result<()>> {
        async move {
            if !self.sends_checksums.load(Ordering::Relaxed) {
                match self.plain.put(path, bytes.clone().into()).await {
                    Err(error) if CHECKSUM_DEMANDS.iter().any(|header| error.to_string().contains(header)) => {}
                    result => return result.map(drop),
                }
            }

            self.with_checksums.put(path, bytes.into()).await?;
            self.sends_checksums.store(true, Ordering::Relaxed);
            Ok(())
        }
        .boxed()
    }
}
