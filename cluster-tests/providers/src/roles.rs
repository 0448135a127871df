//! A source of temporary credentials for a bucket, in the forms of EC2, STS and EKS Pod Identity.
//!
//! They are issued expired, so that a client must renew them for each request.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use serde_json::json;

use crate::{
    protocol::{Request, header, response},
    server::Server,
};

const EXPIRATION: &str = "2020-01-01T00:00:00Z";

pub struct FakeRoles(Server);

impl FakeRoles {
    /// Issues the tokens `session-1`, `session-2` and so on to clients that send `proof`.
    pub fn start(proof: &'static str) -> Self {
        let issued = Arc::new(AtomicU64::new(1));
        Self(Server::start(move |request: Request| {
            let token = || format!("session-{}", issued.fetch_add(1, Ordering::SeqCst));
            let has_proof =
                ["authorization", "x-aws-ec2-metadata-token"].iter().any(|name| header(&request, name) == proof);
            let query = request.uri().query().unwrap_or_default();

            let body = match request.uri().path() {
                "/latest/api/token" => proof.to_owned(),
                "/latest/meta-data/iam/security-credentials/" => "shop".to_owned(),
                _ if has_proof => {
                    json!({"AccessKeyId": "id", "SecretAccessKey": "s", "Token": token(), "Expiration": EXPIRATION})
                        .to_string()
                }
                _ if query.ends_with(&format!("WebIdentityToken={proof}")) => format!(
                    "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>\
                     <AccessKeyId>id</AccessKeyId><SecretAccessKey>s</SecretAccessKey>\
                     <SessionToken>{}</SessionToken><Expiration>{EXPIRATION}</Expiration>\
                     </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
                    token()
                ),
                _ => return Some(response(404, "text/plain", "")),
            };
            Some(response(200, "text/plain", body))
        }))
    }

    pub fn url(&self) -> &str {
        &self.0.url
    }
}
