//! `PUT /cluster/backup-bucket`: connects a bucket for the backups, or replaces its credentials.
//!
//! Only an owner may, because the bucket gets the only copy of archived events.

use std::fmt;

use agora_api_base::{
    access::auth::Access,
    config::BackupPlace,
    endpoint::{Call, Endpoint, Later, Valid},
    request::{check::Check, inputs::Unchecked},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
};
use agora_backup::{BucketStore, S3Settings, new_backup_key};
use agora_connectors::TargetRules;
use agora_domain::{
    ErrorText,
    bucket::{BucketAddressing, BucketTarget},
};
use http::Method;
use reqwest::Url;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    backups::{backups_in_force, try_bucket},
    shared_settings::{self, SharedChanges},
    wire::variant_name,
};

const SECRET_CHARS_MAX: usize = 200;
const PRIVATE_NETWORKS: &str = "backup.private_networks";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::PUT, "/api/v2/cluster/backup-bucket", "setBackupBucket", connect)
            .requires(Access::Staff)
            .about("Tries a bucket, and moves the backups of all nodes there. Only for an owner who has signed in."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct BackupBucket {
    /// The address of the service, without the bucket.
    #[schemars(example = &"http://localhost:9000")]
    endpoint: String,
    /// The region for which requests are signed.
    #[schemars(example = &"eu-west-1")]
    region: String,
    /// The name of a bucket that exists.
    #[schemars(example = &"shop-backups")]
    bucket: String,
    /// A folder in the bucket. Each cluster needs its own.
    #[schemars(example = &"shop")]
    prefix: Option<String>,
    /// Where requests name the bucket. Default: `AUTO`.
    addressing: Option<BucketAddressing>,
    /// The id of an access key that may get, put, list and delete objects.
    #[schemars(example = &"shop")]
    key_id: String,
    /// The secret of that key. It is stored encrypted, and never returned.
    #[schemars(example = &"not a real key", length(min = 1, max = SECRET_CHARS_MAX))]
    secret: String,
}

#[derive(Serialize, JsonSchema)]
struct ConnectedBucket {
    /// Whether the shop had no `backup.key`, and has made one. A new recovery file contains it.
    has_new_key: bool,
}

impl Unchecked for BackupBucket {
    type Valid = (BucketTarget, String);

    /// Returns the bucket and its secret, without the spaces that pasting adds.
    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<Self::Valid> {
        let target = BucketTarget {
            endpoint: self.endpoint.trim().trim_end_matches('/').to_owned(),
            region: self.region.trim().to_owned(),
            bucket: self.bucket.trim().to_owned(),
            prefix: self.prefix.unwrap_or_default().trim().to_owned(),
            addressing: self.addressing.unwrap_or(BucketAddressing::Auto),
            key_id: self.key_id.trim().to_owned(),
        };

        target.check("", check);
        let has_scheme = ["https://", "http://"].iter().any(|scheme| target.endpoint.starts_with(scheme));
        check.require(has_scheme, "/endpoint", "give a complete address that begins with https://");
        let is_ip = Url::parse(&target.endpoint).is_ok_and(|url| url.has_host() && url.domain().is_none());
        let is_in_host = target.addressing == BucketAddressing::Host;
        check.require(!(is_ip && is_in_host), "/addressing", "must be PATH for an IP address");
        let has_dots = target.prefix.split('/').any(|folder| matches!(folder, "." | ".."));
        check.require(!has_dots, "/prefix", "must not have a folder named . or ..");

        let secret = check.label(format_args!("/secret"), self.secret.trim(), SECRET_CHARS_MAX);
        Some((target, secret?))
    }
}

async fn connect(mut call: Call, body: Later<Valid<BackupBucket>>) -> ApiResult<Json<ConnectedBucket>> {
    if !call.requester().is_owner() {
        let detail = "only an owner who has signed in connects a bucket; on a host, run `agora config set`";
        return Err(Problem::new(Code::Forbidden, detail));
    }

    let Valid((target, secret)) = body.receive(&mut call).await?;
    let present = backups_in_force(&call.api);
    let mut changes = changes_for(&target, &secret);

    // An endpoint that the operator has set needs no permission for a new key.
    let is_known = matches!(&present.place, BackupPlace::Bucket(old) if BucketStore::endpoint(old) == target.endpoint);
    let is_allowed = shared_settings::in_force(&call.api).get(PRIVATE_NETWORKS).is_some_and(|choice| choice == "allow");
    if !is_known && !is_allowed {
        changes.insert(PRIVATE_NETWORKS.to_owned(), Some("deny".to_owned()));
    }

    // The shared settings can have a key that is not in force on this node.
    if present.keys.is_empty() && shared_settings::check(&call.api, &changes).await.is_err() {
        changes.insert("backup.key".to_owned(), Some(new_backup_key().map_err(Problem::storage)?));
    }

    let wanted = shared_settings::check(&call.api, &changes).await?;
    if let BackupPlace::Bucket(settings) = &wanted.place {
        let refusal = |message| Problem::invalid(FieldError::body("/endpoint", "INVALID", message));
        check_address(settings).await.map_err(refusal)?;
    }
    try_bucket(&call.api, wanted).await?;

    // Another request may have made a key during the trial.
    if !backups_in_force(&call.api).keys.is_empty() {
        changes.remove("backup.key");
    }
    shared_settings::change(&call, &changes).await?;
    Ok(Json::new(&ConnectedBucket { has_new_key: changes.contains_key("backup.key") }))
}

fn changes_for(target: &BucketTarget, secret: &str) -> SharedChanges {
    let addressing = variant_name(target.addressing).to_lowercase();
    let values = [
        ("store", "s3"),
        ("endpoint", &target.endpoint),
        ("region", &target.region),
        ("bucket", &target.bucket),
        ("prefix", &target.prefix),
        ("addressing", &addressing),
        ("credentials", "key"),
        ("key_id", &target.key_id),
        ("secret", secret),
    ];
    values.into_iter().map(|(name, value)| (format!("backup.{name}"), Some(value.to_owned()))).collect()
}

/// Each direct connection is checked again. This check also covers the proxy, and says what to do.
async fn check_address(settings: &S3Settings) -> Result<(), ErrorText> {
    let Some((rules, endpoint)) = settings.guard.zip(settings.request_endpoint()) else { return Ok(()) };
    let lenient = TargetRules { private_networks: true, ..rules };
    let url = lenient.check_url(&endpoint)?;
    if rules.private_networks {
        return Ok(());
    }

    let host = url.host_str().unwrap_or_default();
    if rules.addresses_of(host, 0).await.is_ok() {
        return Ok(());
    }
    lenient.addresses_of(host, 0).await?;
    Err(ErrorText::new("is in a private network: the operator can allow that with `agora config set {key}=allow`")
        .with("key", PRIVATE_NETWORKS))
}
