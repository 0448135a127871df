//! The section `[media]`.

use agora_api::{DownloadRules, OutboundClient, RoleSource, S3Addressing, S3Role, S3Settings, is_secure_origin};
use reqwest::Url;

use super::reader::ConfigReader;

/// Environment variable with the secret of the object store.
const SECRET_VARIABLE: &str = "AGORA_S3_SECRET";

/// Section `[media]`.
#[derive(Clone, Debug)]
pub struct MediaSettings {
    /// `None` means a directory of this node.
    pub s3: Option<S3Settings>,
    /// From where pictures may be downloaded.
    pub downloads: DownloadRules,
}

pub fn media(
    reader: &mut ConfigReader<'_>,
    env: &dyn Fn(&str) -> Option<String>,
    outbound: &OutboundClient,
) -> Option<MediaSettings> {
    let is_s3 = reader.text("media", "store").map(|store| store == "s3");
    let s3 = s3(reader, "media", env, SECRET_VARIABLE, outbound, is_s3 == Some(true));
    let ports = ports(reader);
    let private_networks = reader.text("media", "private_networks").map(|choice| choice == "allow");
    let downloads = DownloadRules { ports: ports?, private_networks: private_networks? };
    Some(MediaSettings { s3: s3?.filter(|_| is_s3 == Some(true)), downloads })
}

/// Returns the settings of the object store. `None` within `Some` means that they are not needed.
pub fn s3(
    reader: &mut ConfigReader<'_>,
    section: &str,
    env: &dyn Fn(&str) -> Option<String>,
    secret_variable: &str,
    outbound: &OutboundClient,
    is_needed: bool,
) -> Option<Option<S3Settings>> {
    let [bucket, endpoint, region, prefix, key_id, addressing] =
        ["bucket", "endpoint", "region", "prefix", "key_id", "addressing"].map(|name| reader.text(section, name));
    let [credentials, credentials_url] = ["credentials", "credentials_url"].map(|name| reader.text(section, name));
    let secret = match env(secret_variable) {
        Some(secret) => {
            reader.skip(section, "secret");
            Some(secret)
        }
        None => reader.text(section, "secret"),
    };
    let role = match credentials?.as_str() {
        source if is_needed && source != "key" => Some(role(reader, section, source, &credentials_url?, env)?),
        _ => None,
    };
    let settings = S3Settings {
        bucket: bucket?,
        endpoint: Some(endpoint?).filter(|endpoint| !endpoint.is_empty()),
        addressing: match addressing?.as_str() {
            "path" => S3Addressing::Path,
            "host" => S3Addressing::Host,
            _ => S3Addressing::Auto,
        },
        region: region?,
        prefix: prefix?,
        key_id: key_id?,
        secret: secret?,
        role,
        outbound: outbound.clone(),
        guard: None,
    };
    if !is_needed {
        return Some(None);
    }
    let mut needed = vec![("bucket", &settings.bucket), ("region", &settings.region)];
    if settings.role.is_none() {
        needed.extend([("key_id", &settings.key_id), ("secret", &settings.secret)]);
    }
    let mut is_complete = true;
    for (name, _) in needed.iter().filter(|(_, value)| value.trim().is_empty()) {
        reader.problem(format_args!("{section}.{name}"), format!("{section}.{name} is empty: the store s3 needs it"));
        is_complete = false;
    }
    let is_address = |text: &String| text.starts_with("https://") || text.starts_with("http://");
    if let Some(endpoint) = settings.endpoint.as_ref().filter(|endpoint| !is_address(endpoint)) {
        reader.problem(
            format_args!("{section}.endpoint"),
            format!("{section}.endpoint is {endpoint:?}: give an address such as https://s3.example.com"),
        );
        is_complete = false;
    }
    is_complete.then_some(Some(settings))
}

fn role(
    reader: &mut ConfigReader<'_>,
    section: &str,
    source: &str,
    url: &str,
    env: &dyn Fn(&str) -> Option<String>,
) -> Option<S3Role> {
    let Some(url) = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https")) else {
        reader.problem(
            format_args!("{section}.credentials_url"),
            format!("{section}.credentials_url is no address: give that of the service for {source}"),
        );
        return None;
    };
    if source == "web_identity" && !is_secure_origin(&url.origin().ascii_serialization()) {
        reader.problem(
            format_args!("{section}.credentials_url"),
            format!("{section}.credentials_url would send the token unencrypted: give https://"),
        );
        return None;
    }

    let mut variable = |name: &str| {
        let value = env(name).filter(|value| !value.is_empty());
        if value.is_none() {
            reader.problem(
                format_args!("{section}.credentials"),
                format!("{section}.credentials is {source}: set {name} in the environment"),
            );
        }
        value
    };
    let source = match source {
        "web_identity" => {
            let [token_file, role_arn] = ["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN"].map(variable);
            RoleSource::WebIdentity { token_file: token_file?, role_arn: role_arn? }
        }
        "pod_identity" => RoleSource::PodIdentity { token_file: variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")? },
        _ => RoleSource::Instance,
    };
    Some(S3Role { url: url.into(), source })
}

fn ports(reader: &mut ConfigReader<'_>) -> Option<Vec<u16>> {
    let text = reader.text("media", "ports")?;
    let ports: Option<Vec<u16>> =
        text.split_whitespace().map(|port| port.parse().ok().filter(|port| *port > 0)).collect();
    if ports.is_none() {
        reader.problem(
            "media.ports",
            format!("media.ports is {text:?}: give numbers from 1 to 65535, separated by spaces"),
        );
    }
    ports
}
