//! The keys of the stores for backups and pictures.

use agora_storage::backup::BACKUPS_MAX;

use super::{HOUR_MS, Key, Rule, key, number};

const CREDENTIALS: Rule =
    Rule::Choice { default: "key", allowed: &["key", "instance", "web_identity", "pod_identity"] };

pub const KEYS: &[Key] = &[
    key(
        "backup",
        "key",
        Rule::OptionalSecret,
        "64 hex digits that encrypt backups. Keep a copy elsewhere: nothing can be restored without it. Empty: \
         backups are readable and have no pictures. Environment: AGORA_BACKUP_KEY.",
    ),
    key("backup", "old_keys", Rule::OptionalSecret, "Further keys that only decrypt, separated by spaces."),
    key(
        "backup",
        "store",
        Rule::Choice { default: "node", allowed: &["node", "directory", "s3"] },
        "Where the cluster keeps scheduled backups and its log: in dir, which all nodes must share, or in a bucket. \
         node: nowhere; a backup is made on request, as a file in dir.",
    ),
    key(
        "backup",
        "dir",
        Rule::Text { default: "" },
        "Directory for backups, best on another disk. Relative to this file. Empty: snapshots in node.data_dir.",
    ),
    number(
        "backup",
        "keep",
        7,
        1,
        BACKUPS_MAX as u64,
        "backups",
        "Number of this cluster's newest backups that are kept when one more was made, with the store node.",
    ),
    key("backup", "bucket", Rule::Text { default: "" }, "Name of the bucket. It must exist."),
    key("backup", "endpoint", Rule::Text { default: "" }, "Address of the object store. Empty: Amazon."),
    key(
        "backup",
        "addressing",
        Rule::Choice { default: "auto", allowed: &["auto", "path", "host"] },
        "Whether requests name the bucket in the path or in the host, as for media.addressing.",
    ),
    key("backup", "region", Rule::Text { default: "us-east-1" }, "Region of the bucket."),
    key("backup", "prefix", Rule::Text { default: "" }, "Folder in the bucket. Each cluster needs its own."),
    key("backup", "key_id", Rule::Text { default: "" }, "Id of the key that may get, put, list and delete there."),
    key("backup", "secret", Rule::OptionalSecret, "Secret of that key. Environment: AGORA_BACKUP_S3_SECRET."),
    key("backup", "credentials", CREDENTIALS, "The key above, or temporary credentials of a role."),
    key("backup", "credentials_url", Rule::Text { default: "" }, "Address of the service that issues those of a role."),
    key(
        "backup",
        "private_networks",
        Rule::Choice { default: "auto", allowed: &["auto", "allow", "deny"] },
        "Whether the endpoint may be in a private network. auto: yes, unless it is entered in the console, which \
         then sets deny.",
    ),
    number("backup", "archive_interval_ms", 60_000, 500, HOUR_MS, "ms", "Time within which a write is archived."),
    key("backup", "copy", Rule::Flag, "Set by `agora backup restore --into`: the node is only read and calls nobody."),
    key(
        "media",
        "store",
        Rule::Choice { default: "directory", allowed: &["directory", "s3"] },
        "Where pictures are kept: in node.data_dir, or in a bucket of an object store like Amazon S3.",
    ),
    key("media", "bucket", Rule::Text { default: "" }, "Name of the bucket. It must exist."),
    key(
        "media",
        "endpoint",
        Rule::Text { default: "" },
        "Address of the object store, such as https://s3.example.com. Empty: Amazon.",
    ),
    key(
        "media",
        "addressing",
        Rule::Choice { default: "auto", allowed: &["auto", "path", "host"] },
        "Whether requests name the bucket in the path or in the host. auto: host for Aliyun OSS and Tencent COS.",
    ),
    key("media", "region", Rule::Text { default: "us-east-1" }, "Region of the bucket."),
    key("media", "prefix", Rule::Text { default: "" }, "Beginning of the names of all objects, such as agora/."),
    key("media", "key_id", Rule::Text { default: "" }, "Id of the key that may read and write the bucket."),
    key("media", "secret", Rule::OptionalSecret, "Secret of that key. Environment: AGORA_S3_SECRET."),
    key("media", "credentials", CREDENTIALS, "The key above, or temporary credentials of a role."),
    key("media", "credentials_url", Rule::Text { default: "" }, "Address of the service that issues those of a role."),
    key(
        "media",
        "ports",
        Rule::Text { default: "80 443" },
        "Ports of web servers from which the shop may download pictures, separated by spaces.",
    ),
    key(
        "media",
        "private_networks",
        Rule::Choice { default: "refuse", allowed: &["refuse", "allow"] },
        "Whether the shop may also download pictures from this host and from private networks. If so, everybody \
         who may upload pictures can make the node send requests to servers there.",
    ),
];
