//! Temporary credentials, which the library renews. They come only from the address that the
//! configuration names: there is no default, and no search among several sources.

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};

#[derive(Clone, PartialEq)]
pub struct S3Role {
    pub url: String,
    pub source: RoleSource,
}

#[derive(Clone, PartialEq)]
pub enum RoleSource {
    /// The metadata service of an EC2 instance, in version 2.
    Instance,
    /// A security token service, which exchanges the token of a service account.
    WebIdentity { token_file: String, role_arn: String },
    /// The agent of EKS Pod Identity.
    PodIdentity { token_file: String },
}

impl S3Role {
    pub(super) fn configure(&self, builder: AmazonS3Builder) -> AmazonS3Builder {
        // The library's last resort is the metadata service, so its address is replaced for every source.
        let builder = builder.with_metadata_endpoint(self.url.trim_end_matches('/'));
        match &self.source {
            RoleSource::Instance => builder,
            RoleSource::WebIdentity { token_file, role_arn } => builder
                .with_config(AmazonS3ConfigKey::StsEndpoint, &self.url)
                .with_config(AmazonS3ConfigKey::WebIdentityTokenFile, token_file)
                .with_config(AmazonS3ConfigKey::RoleArn, role_arn),
            RoleSource::PodIdentity { token_file } => builder
                .with_config(AmazonS3ConfigKey::ContainerCredentialsFullUri, &self.url)
                .with_config(AmazonS3ConfigKey::ContainerAuthorizationTokenFile, token_file),
        }
    }
}
