//! The section `[media]`.

use agora_api::{DownloadRules, S3Addressing, S3Settings};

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

pub fn media(reader: &mut ConfigReader<'_>, env: &dyn Fn(&str) -> Option<String>) -> Option<MediaSettings> {
    let is_s3 = reader.text("media", "store").map(|store| store == "s3");
    let s3 = s3(reader, "media", env(SECRET_VARIABLE), is_s3 == Some(true));
    let ports = ports(reader);
    let private_networks = reader.text("media", "private_networks").map(|choice| choice == "allow");
    let downloads = DownloadRules { ports: ports?, private_networks: private_networks? };
    Some(MediaSettings { s3: s3?.filter(|_| is_s3 == Some(true)), downloads })
}

/// Returns the settings of the object store. `None` within `Some` means that they are not needed.
pub fn s3(
    reader: &mut ConfigReader<'_>,
    section: &str,
    secret_of_environment: Option<String>,
    is_needed: bool,
) -> Option<Option<S3Settings>> {
    let [bucket, endpoint, region, prefix, key_id, addressing] =
        ["bucket", "endpoint", "region", "prefix", "key_id", "addressing"].map(|name| reader.text(section, name));
    let secret = match secret_of_environment {
        Some(secret) => {
            reader.skip(section, "secret");
            Some(secret)
        }
        None => reader.text(section, "secret"),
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
    };
    if !is_needed {
        return Some(None);
    }
    let needed = [
        ("bucket", &settings.bucket),
        ("region", &settings.region),
        ("key_id", &settings.key_id),
        ("secret", &settings.secret),
    ];
    let mut is_complete = true;
    for (name, _) in needed.iter().filter(|(_, value)| value.trim().is_empty()) {
        reader.problem(format!("{section}.{name} is empty: the store s3 needs it"));
        is_complete = false;
    }
    let is_address = |text: &String| text.starts_with("https://") || text.starts_with("http://");
    if let Some(endpoint) = settings.endpoint.as_ref().filter(|endpoint| !is_address(endpoint)) {
        reader.problem(format!("{section}.endpoint is {endpoint:?}: give an address such as https://s3.example.com"));
        is_complete = false;
    }
    is_complete.then_some(Some(settings))
}

fn ports(reader: &mut ConfigReader<'_>) -> Option<Vec<u16>> {
    let text = reader.text("media", "ports")?;
    let ports: Option<Vec<u16>> =
        text.split_whitespace().map(|port| port.parse().ok().filter(|port| *port > 0)).collect();
    if ports.is_none() {
        reader.problem(format!("media.ports is {text:?}: give numbers from 1 to 65535, separated by spaces"));
    }
    ports
}
