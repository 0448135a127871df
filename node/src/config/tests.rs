//! Tests of valid configurations, and of the messages for invalid ones.

use std::path::Path;

use agora_domain::shop::Rounding;

use super::*;
use crate::setup::init::{self, Plan};

const STRONG_A: &str = "sk_live_0123456789abcdefghijklmnopqrstuv";
const STRONG_B: &str = "sk_admin_0123456789abcdefghijklmnopqrstu";

fn good() -> String {
    let peer: String = (0..32).map(|byte: u8| format!("{byte:02x}")).collect();
    format!(
        "[node]\nid = 1\ndata_dir = 'data'\n[cluster]\nname = 'shop'\nlineage = '{}'\n\
         [[cluster.members]]\nid = 1\npeer = '127.0.0.1:7401'\nhttp = '127.0.0.1:8081'\n\
         [http]\nlisten = '127.0.0.1:8081'\n[peer]\nlisten = '127.0.0.1:7401'\n\
         [keys]\nshop = '{STRONG_A}'\nadmin = '{STRONG_B}'\npeer = '{peer}'\n",
        "9f".repeat(16)
    )
}

fn parse(text: &str) -> Result<Config, Vec<String>> {
    Config::parse(Path::new("conf/n1.toml"), text, &|_| None).map_err(|error| error.problems())
}

/// Checks that `text` is rejected with exactly these problems.
#[track_caller]
fn refused(text: &str, problems: &[&str]) {
    match parse(text) {
        Ok(_) => panic!("accepted"),
        Err(found) => assert_eq!(found, problems),
    }
}

#[test]
fn the_shortest_good_file_has_the_defaults() {
    let config = parse(&good()).unwrap();
    assert_eq!(config.data_dir, Path::new("conf/data"), "relative to the file");
    assert_eq!((config.worker_threads, config.shop.order_ttl_ms, config.raft.election_max_ms), (2, 900_000, 500));
    assert_eq!(config.http.advertise.to_string(), "127.0.0.1:8081");
    assert_eq!(config.own_member().map(|own| own.id), Some(1));
    assert_eq!(config.log_format, LogFormat::Json);
}

#[test]
fn a_header_timeout_raised_for_a_load_balancer_still_keeps_idle_connections() {
    let idle_ms =
        |keys: &str| parse(&good().replace("[http]\n", &format!("[http]\n{keys}"))).unwrap().http.idle_timeout_ms;
    assert_eq!(idle_ms(""), 75_000);
    assert_eq!(idle_ms("header_timeout_ms = 10_000\n"), 75_000);
    assert_eq!(idle_ms("header_timeout_ms = 360_000\n"), 360_000);
    assert_eq!(idle_ms("header_timeout_ms = 360_000\nidle_timeout_ms = 5_000\n"), 5_000);
}

#[test]
fn unknown_keys_are_refused_with_the_nearest_known_one() {
    refused(
        &good().replace("[http]\n", "[http]\nlisten_on = 'x'\n"),
        &["unknown key http.listen_on: did you mean http.listen"],
    );
    refused(&format!("{}[raf]\n", good()), &["unknown section [raf]: did you mean [raft]"]);
    refused(
        &format!("{}[outbound]\ncolour_of_the_sky = 1\n", good()),
        &["unknown key outbound.colour_of_the_sky: known are proxy, ca_file, ca, time_witness, vies_url, hmrc_url, \
           hmrc_client_id, hmrc_client_secret, hmrc_vat_number"],
    );
    refused(
        &good().replace("id = 1\npeer", "id = 1\npear = 2\npeer"),
        &["unknown key cluster.members[0].pear: did you mean cluster.members[0].peer"],
    );
}

#[test]
fn all_problems_are_listed_at_once() {
    let text = good()
        .replace("data_dir = 'data'", "")
        .replace("listen = '127.0.0.1:7401'", "listen = '7401'")
        .replace(STRONG_A, "secret")
        .replace("name = 'shop'", "name = 'My Shop'");
    refused(
        &format!("{text}[raft]\nheartbeat_ms = 200\nelection_max_ms = -5\n[shop]\nhosts = 0\n"),
        &[
            "node.data_dir is missing: directory for everything this node keeps. Relative to this file",
            "cluster.name is \"My Shop\": give 1 to 64 of a-z, 0-9 and '-'",
            "peer.listen is \"7401\": not host:port with a port from 1 to 65535, such as 10.0.0.1:8081 or [::1]:8081",
            "keys.shop has 6 characters, 32 to 512 are needed: run `agora init` to make a strong one",
            "shop.hosts is 0: give a whole number from 1 to 64 actors",
            "raft.election_max_ms is -5: give a whole number from 30 to 240000 ms",
        ],
    );
}

#[test]
fn the_settings_of_the_shop_are_checked() {
    let shop = |keys: &str| format!("{}[shop]\n{keys}", good());
    let general = parse(&shop("name = 'Tee & Co'\ntime_zone = 'europe/berlin'\n")).unwrap().shop.general;
    assert_eq!((general.name.as_deref(), general.time_zone.as_deref()), (Some("Tee & Co"), Some("Europe/Berlin")));
    for rounding in Rounding::ALL {
        let text = format!("rounding = '{}'\n", rounding.as_str());
        assert_eq!(parse(&shop(&text)).unwrap().shop.general.rounding, Some(rounding));
    }
    refused(
        &shop("name = ' '\ncurrency = 'yuan'\ntime_zone = 'Atlantis'\nrounding = 'UP'\n"),
        &[
            "shop.name is \" \": give 1 to 200 characters in one line, without spaces around them",
            "shop.currency is \"yuan\": give three capital letters such as CNY",
            "shop.time_zone is \"Atlantis\": give an IANA name such as Asia/Shanghai",
            "shop.rounding is \"UP\": give one of HALF_EVEN, HALF_UP, HALF_DOWN",
        ],
    );
}

#[test]
fn proxies_are_addresses_or_ranges() {
    let limits = |proxies: &str| format!("{}[limits]\nproxies = '{proxies}'\n", good());
    assert_eq!(parse(&limits(" 10.0.0.5  fd00::/8 ")).unwrap().limits.proxies.len(), 2);
    refused(
        &limits("10.0.0.5,10.0.0.6"),
        &[
            "limits.proxies contains \"10.0.0.5,10.0.0.6\": not an IP address such as 10.0.0.5, or a range such as 10.0.0.0/8",
        ],
    );
}

#[test]
fn figures_that_contradict_each_other_are_refused() {
    refused(
        &format!("{}[raft]\nheartbeat_ms = 200\nelection_max_ms = 300\nlog_bytes_max = 1048576\n", good()),
        &[
            "raft.election_min_ms is 300: give at least twice raft.heartbeat_ms, 400",
            "raft.election_max_ms is 300: give more than raft.election_min_ms, 300",
            "raft.snapshot_log_bytes is 67108864: give at most raft.log_bytes_max, 1048576",
        ],
    );
}

#[test]
fn weak_secrets_are_refused_without_being_shown() {
    let long = "a".repeat(40);
    refused(
        &good().replace(STRONG_A, &long),
        &["keys.shop has 1 different characters, 10 are needed: run `agora init` to make a strong one"],
    );
    refused(
        &good().replace(STRONG_A, STRONG_B),
        &["keys.shop and keys.admin are equal: give each its own, `agora init` makes strong ones"],
    );
    refused(
        &good()
            .replace("000102030405", "000000000000")
            .replace("060708090a0b0c0d0e0f10111213141516171819", &"0".repeat(40)),
        &["keys.peer is not 64 random hex digits: run `agora init` to make a strong one"],
    );
    assert!(!format!("{:?}", parse(&good()).unwrap()).contains(STRONG_A));
}

#[test]
fn a_secret_on_a_line_that_is_no_toml_is_not_shown() {
    for broken in [
        format!("[keys]\nshop = \"{STRONG_A}\n"),
        format!("[keys]\nshop = {STRONG_A}\n"),
        format!("[keys]\nshop = \"{STRONG_A}\"\nshop = \"{STRONG_A}\"\n"),
        format!("[keys]\nshop = \"{STRONG_A}\" \"\n"),
        format!("[keys]\n{STRONG_A}\n"),
    ] {
        let problems = parse(&broken).unwrap_err().join("\n");
        assert!(problems.contains("is not TOML: line ") && !problems.contains(STRONG_A), "{problems}");
    }
}

#[test]
fn members_must_be_distinct_and_agree_with_the_node() {
    let twice = good()
        .replace("[http]", "[[cluster.members]]\nid = 1\npeer = '127.0.0.1:7401'\nhttp = '127.0.0.1:8082'\n[http]");
    refused(
        &twice,
        &[
            "cluster.members names node 1 twice: every node has its own id",
            "cluster.members names 127.0.0.1:7401 twice: every port has its own address",
        ],
    );
    refused(
        &good().replace("[http]\n", "[http]\nadvertise = 'shop:80'\n"),
        &["http.advertise is shop:80, but cluster.members says 127.0.0.1:8081: make them equal, or leave it empty"],
    );
    refused(
        &good()
            .replace("[node]\nid = 1", "[node]\nid = 4")
            .replace("[http]\nlisten = '127.0.0.1:8081'", "[http]\nlisten = '0.0.0.0:8081'"),
        &[
            "http.advertise is empty and http.listen is 0.0.0.0:8081, to which others cannot connect: give the address at which they reach this node",
        ],
    );
}

#[test]
fn what_is_no_toml_says_where() {
    let problems = parse("[node]\nid = = 1\n").unwrap_err();
    assert_eq!(problems.len(), 1);
    assert!(problems[0].starts_with("is not TOML: ") && problems[0].contains("line 2"), "{problems:?}");
}

#[test]
fn a_pasted_line_is_refused_with_its_cause() {
    for (line, cause) in
        [("slow_ms =\u{a0}5", "U+00A0"), ("level = “info”", "U+201C"), ("slow_ms = '5'", "without quotes")]
    {
        let problems = parse(&format!("{}[log]\n{line}\n", good())).unwrap_err();
        assert!(problems[0].contains(cause), "{problems:?}");
    }
}

#[test]
fn files_of_other_systems_are_read() {
    let crlf = good().replace('\n', "\r\n");
    assert!(parse(&crlf).is_ok() && parse(&format!("\u{feff}{crlf}")).is_ok());
    let upper_case = format!("{}[log]\nformat = 'TEXT'\nlevel = 'Warning'\n", good());
    let config = parse(&upper_case).unwrap();
    assert_eq!((config.log_format, config.log_level.as_str()), (LogFormat::Text, "warn"));
}

#[test]
fn a_file_that_cannot_be_read_says_what_to_do() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("n1.toml");
    let problem = |path: &Path| Config::load(path).unwrap_err().problems()[0].clone();
    assert_eq!(
        problem(&path),
        "does not exist: `agora init` writes configuration files, and `agora restore FILE` a lost one of a shop"
    );
    assert_eq!(problem(dir.path()), "is a directory: name a file in it, such as n1.toml");
    let utf16: Vec<u8> = std::iter::once(0xfeff).chain(good().encode_utf16()).flat_map(u16::to_le_bytes).collect();
    std::fs::write(&path, utf16).unwrap();
    assert_eq!(problem(&path), "is not UTF-8 text: save it with the encoding UTF-8");
}

#[test]
fn a_level_that_would_silence_the_log_is_refused() {
    refused(
        &format!("{}[log]\nlevel = 'verbose'\n", good()),
        &[
            "log.level is \"verbose\": give error, warn, info, debug, trace or off, and per module if needed: info,agora_raft=debug",
        ],
    );
}

#[test]
fn names_for_acme_are_normalised_or_refused_with_advice() {
    assert!(parse(&good()).unwrap().acme.terms.domains.is_empty());
    let own = "[tls]\nhttp_certificate = 'a.crt'\nhttp_key = 'a.key'\n";
    let named = format!("{}{own}[acme]\ndomains = ' WWW.shop.test., shop.test,shop.test,'\n", good());
    assert_eq!(parse(&named).unwrap().acme.terms.domains, ["shop.test", "www.shop.test"]);
    for (keys, advice) in [
        ("domains = 'shop.test'", "make one with `agora certificate`"),
        ("domains = '*.shop.test'", "list each name"),
        ("domains = 'https://shop.test'", "without https://"),
        ("domains = '127.0.0.1'", "give a public host name"),
        ("domains = '茶.test'", "xn--"),
        ("eab_key_id = 'kid'", "give both, or none"),
        ("eab_hmac_key = 'AAAA'", "give both, or none"),
        ("eab_key_id = 'kid'\neab_hmac_key = 'AAAA…'", "copy the whole key"),
        ("email = 'nobody'", "give one e-mail address"),
        ("directory = 'http://127.0.0.1/dir'", "give the https:// address"),
    ] {
        let refusal = format!("{:?}", parse(&format!("{}[acme]\n{keys}\n", good())).unwrap_err());
        assert!(refusal.contains(advice), "{refusal}");
    }
}

#[test]
fn public_addresses_need_a_certificate_but_no_file() {
    let public = good().replace("[http]\n", "[http]\npublic = 'https://*:443'\n");
    assert!(parse(&format!("{public}[acme]\ndomains = 'shop.test'\n")).unwrap().tls.http.is_none());
    assert!(format!("{:?}", parse(&public).unwrap_err()).contains("set acme.domains, or tls.http_certificate"));
}

/// cert-manager/cert-manager#2897, acmesh-official/acme.sh#4082: a valid key could not be decoded.
#[test]
fn the_key_of_an_external_account_is_read_in_every_form_of_base64() {
    for key in ["-_8", "-_8=", "+/8=", " -_\\r\\n8 "] {
        let text = format!("{}[acme]\neab_key_id = 'kid '\neab_hmac_key = \"{key}\"\n", good());
        let binding = parse(&text).unwrap().acme.binding.unwrap();
        assert_eq!((binding.key_id.as_str(), binding.hmac_key), ("kid", vec![0xfb, 0xff]), "{key}");
    }
}

#[test]
fn certificates_are_complete_or_absent() {
    assert_eq!(parse(&good()).unwrap().tls, TlsSettings::default());
    let tls = |keys: &str| format!("{}[tls]\n{keys}", good());
    let files = "http_certificate = 'a.crt'\nhttp_key = '/etc/a.key'\nhttp_plain = 'accept'\n";
    let (certificate, key) = ("conf/a.crt".into(), "/etc/a.key".into());
    assert_eq!(parse(&tls(files)).unwrap().tls.http, Some(PortTls { certificate, key, accepts_plain: true }));
    refused(
        &tls("http_certificate = 'a.crt'\npeer_certificate = 'b.crt'\npeer_key = 'b.key'\nhttp_name = 'a b'\n"),
        &[
            "tls.http_key is empty, but tls.http_certificate is given: give both files, or none",
            "tls.ca is empty, but tls.peer_certificate is given: give the file with the CA of the nodes",
            "tls.http_name is \"a b\": give a host name such as shop.example",
        ],
    );
}

#[test]
fn clients_and_peers_need_different_ports() {
    refused(
        &good().replace("[peer]\nlisten = '127.0.0.1:7401'", "[peer]\nlisten = '0.0.0.0:8081'"),
        &["http.listen is 127.0.0.1:8081 and peer.listen is 0.0.0.0:8081: give each its own port"],
    );
}

#[test]
fn what_is_probably_not_meant_is_accepted_with_a_warning() {
    assert_eq!(parse(&good()).unwrap().warnings, [""; 0]);
    let peer: String = (0..32).map(|byte: u8| format!("{byte:02x}")).collect();
    let text = good().replace("'data'", "'~/data'").replace(STRONG_A, &peer);
    let warnings = parse(&format!("{text}[log]\nlevel = 'info,hyper'\n")).unwrap().warnings;
    let beginnings = [
        "node.data_dir is \"~/data\" and is taken literally",
        "keys.shop and keys.peer are equal",
        "log.level: \"hyper\"",
    ];
    assert_eq!(warnings.len(), beginnings.len(), "{warnings:?}");
    for (warning, beginning) in warnings.iter().zip(beginnings) {
        assert!(warning.starts_with(beginning), "{warning}");
    }
}

#[test]
fn secrets_are_noticed_only_where_the_file_holds_them() {
    let env = |name: &str| match name {
        "AGORA_SHOP_KEY" => Some(STRONG_A.to_owned()),
        "AGORA_ADMIN_KEY" => Some(STRONG_B.to_owned()),
        _ if name.starts_with("AGORA_NEXT_") || ["AGORA_PROFILE", operation::TRUSTS_CLOCKS].contains(&name) => None,
        _ => Some((0..32).map(|byte: u8| format!("{byte:02x}")).collect()),
    };
    let has_secrets = |text: &str| Config::parse(Path::new("n1.toml"), text, &env).unwrap().has_secrets;
    assert!(has_secrets(&good()), "also where the environment overrides them");
    let without = good().split("[keys]").next().unwrap().to_owned();
    assert!(!has_secrets(&without));
    assert!(!has_secrets(&format!("{without}[keys]\nshop = ''\nadmin = '{PLACEHOLDER}'\n")));
}

#[test]
fn secrets_may_come_from_the_environment() {
    let text = good().replace(&format!("shop = '{STRONG_A}'\n"), "");
    let env = |name: &str| (name == "AGORA_SHOP_KEY").then(|| STRONG_A.to_owned());
    let config = Config::parse(Path::new("n1.toml"), &text, &env).unwrap();
    assert_eq!(config.shop_key.reveal(), STRONG_A);
    let weak = |name: &str| (name == "AGORA_SHOP_KEY").then(|| "weak".to_owned());
    let error = Config::parse(Path::new("n1.toml"), &text, &weak).unwrap_err();
    assert!(error.problems()[0].starts_with("AGORA_SHOP_KEY (environment) has 4 characters"), "{error}");
}

#[test]
fn an_object_store_needs_a_bucket_and_a_key_that_is_never_shown() {
    assert!(parse(&good()).unwrap().media.s3.is_none());
    let media = |keys: &str| format!("{}[media]\nstore = 's3'\n{keys}", good());
    refused(&media("endpoint = 'minio:9000'\nsecret = 5\n"), &["media.secret is not text: give text in quotes"]);
    refused(
        &media("endpoint = 'minio:9000'\nports = '80 x'\n"),
        &[
            "media.bucket is empty: the store s3 needs it",
            "media.key_id is empty: the store s3 needs it",
            "media.secret is empty: the store s3 needs it",
            "media.endpoint is \"minio:9000\": give an address such as https://s3.example.com",
            "media.ports is \"80 x\": give numbers from 1 to 65535, separated by spaces",
        ],
    );
    let text = media("bucket = 'pictures'\nkey_id = 'shop'\nprivate_networks = 'allow'\naddressing = 'host'\n");
    let env = |name: &str| (name == "AGORA_S3_SECRET").then(|| "from-outside".to_owned());
    let config = Config::parse(Path::new("n1.toml"), &text, &env).unwrap();
    assert_eq!(config.media.s3.as_ref().map(|s3| s3.secret.as_str()), Some("from-outside"));
    assert_eq!(config.media.s3.as_ref().map(|s3| s3.addressing), Some(agora_api::S3Addressing::Host));
    assert_eq!(
        (config.media.downloads.ports.as_slice(), config.media.downloads.private_networks),
        (&[80, 443][..], true)
    );
    assert!(!format!("{config:?}").contains("from-outside"));
}

/// Returns the example in `deploy` with its expected text. `AGORA_UPDATE_DEPLOY=1` writes it.
fn deploy_file() -> (std::path::PathBuf, String) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/node.toml");
    let mut plan = Plan::new(3);
    plan.hosts = vec!["n1".to_owned(), "n2".to_owned(), "n3".to_owned()];
    plan.data_dir = Some("/var/lib/agora".to_owned());
    plan.header =
        "Example of a configuration: three nodes on hosts n1, n2, n3. The secrets are placeholders and are refused; \
                   `agora init --hosts n1,n2,n3` writes files like these with fresh ones."
            .to_owned();
    let secrets = init::Secrets {
        shop_key: PLACEHOLDER.to_owned(),
        admin_key: PLACEHOLDER.to_owned(),
        peer_secret: PLACEHOLDER.to_owned(),
        lineage: PLACEHOLDER.to_owned(),
    };
    let drafts = plan.drafts(&secrets).unwrap();
    (path, drafts[0].render())
}

#[test]
fn the_file_in_deploy_has_every_key_its_comment_and_its_default() {
    let (path, wanted) = deploy_file();
    if std::env::var("AGORA_UPDATE_DEPLOY").is_ok_and(|value| value == "1") {
        std::fs::write(&path, &wanted).unwrap();
    }
    let found = std::fs::read_to_string(&path).unwrap();
    assert!(found == wanted, "{} differs from the table of keys: AGORA_UPDATE_DEPLOY=1 rewrites it", path.display());
    let table: toml::Table = found.parse().unwrap();
    for key in keys::all().filter(|key| key.section != "cluster.members") {
        let value = table[key.section].as_table().and_then(|section| section.get(key.name));
        let value = value.unwrap_or_else(|| panic!("{}: no {}.{}", path.display(), key.section, key.name));
        match key.rule {
            keys::Rule::Number { default, .. } => assert_eq!(value.as_integer(), i64::try_from(default).ok()),
            keys::Rule::Choice { default, .. } | keys::Rule::Text { default } => {
                assert_eq!(value.as_str(), Some(default))
            }
            _ => {}
        }
    }
}

#[test]
fn placeholders_are_refused_with_what_to_do() {
    let (path, text) = deploy_file();
    let error = Config::parse(&path, &text, &|_| None).unwrap_err();
    assert_eq!(
        error.problems(),
        [
            "cluster.lineage is still the placeholder: run `agora init` to make a configuration of your own",
            "keys.shop is still the placeholder: run `agora init` to make a strong one",
            "keys.admin is still the placeholder: run `agora init` to make a strong one",
            "keys.peer is still the placeholder: run `agora init` to make a strong one",
        ]
    );
}

/// rancher/rancher #44802 and Altinity/clickhouse-backup #796: a forgotten key led to the metadata service.
#[test]
fn a_role_needs_its_source_and_its_address() {
    let with = |lines: &str| format!("{}[media]\nstore = 's3'\nbucket = 'shop'\n{lines}\n", good());
    let local = |source: &str| with(&format!("credentials = '{source}'\ncredentials_url = 'http://127.0.0.1:1'"));

    assert!(parse(&local("instance")).unwrap().media.s3.unwrap().role.is_some());
    refused(&with("key_id = 'id'"), &["media.secret is empty: the store s3 needs it"]);
    refused(
        &with("credentials = 'instance'"),
        &["media.credentials_url is no address: give that of the service for instance"],
    );
    refused(
        &local("pod_identity"),
        &["media.credentials is pod_identity: set AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE in the environment"],
    );
}

#[test]
fn the_outbound_proxy_and_authorities_are_checked() {
    let with = |line: &str| format!("{}[outbound]\n{line}\n", good());
    let config = parse(&with("proxy = 'http://shop:hidden@proxy.internal:3128'")).unwrap();
    assert!(!format!("{:?}", config.services).contains("hidden"));
    refused(
        &with("proxy = 'proxy.internal:3128'"),
        &["outbound.proxy is not the address of a proxy: give http:// or https://, a host and a port"],
    );
    refused(
        &format!("{}[outbound]\nhmrc_client_id = 'shop'\n", good()),
        &["outbound.hmrc_client_id needs outbound.hmrc_client_secret"],
    );
    refused(
        &format!("{}[outbound]\nhmrc_vat_number = 'GB123456789'\n", good()),
        &["outbound.hmrc_vat_number is no British VAT number: check its digits"],
    );
    refused(
        &with("ca_file = 'absent.pem'"),
        &["outbound.ca_file is \"absent.pem\": give a readable file with certificates in PEM"],
    );
}

#[test]
fn a_merchant_with_a_higher_quota_can_call_providers_more_often() {
    let with = |line: &str| format!("{}[payments]\n{line}\n", good());
    let calls_max = |line: &str| parse(&with(line)).unwrap().payment_calls_max;
    assert_eq!([calls_max(""), calls_max("calls_max = 300")], [32, 300]);
}

#[test]
fn keys_of_payment_providers_never_leave_the_host_without_tls() {
    let with = |url: &str| format!("{}[payments]\nstripe_url = '{url}'\n", good());
    assert_eq!(parse(&with("http://127.0.0.1:8420/")).unwrap().services.stripe, "http://127.0.0.1:8420");
    for url in ["", "http://pay.example", "http://localhost.example", "https://pay.example/v1"] {
        refused(&with(url), &[&format!("payments.stripe_url is {url:?}: give https:// and a host, without a path")]);
    }
}

#[test]
fn every_value_has_its_source_and_no_secret_is_shown() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("key"), STRONG_B).unwrap();
    let text = good().replace(&format!("'{STRONG_B}'"), "{ file = 'key' }")
        + "[media]\nendpoint = 'https://ann:private@s3.example'\nsecret = { command = ['echo', 'private'] }\n";
    let env = |name: &str| (name == "AGORA_PROFILE").then(|| "Production".to_owned());
    let config = Config::parse(&dir.path().join("n1.toml"), &text, &env).unwrap();
    assert!(config.operation.is_production);
    assert_eq!(config.values.revealed("keys.admin"), STRONG_B);
    let shown = serde_json::json!(config.values.shown());
    for (key, value, source) in [
        ("node.id", "1", "file"),
        ("node.profile", "production", "environment"),
        ("http.advertise", "127.0.0.1:8081", "default"),
        ("keys.shop", "(hidden)", "file"),
        ("keys.admin", "(hidden)", "secret_file"),
        ("keys.next_shop", "", "default"),
        ("media.secret", "(hidden)", "command"),
        ("media.endpoint", "(hidden)", "file"),
    ] {
        let row = shown.as_array().unwrap().iter().find(|row| row["key"] == key).unwrap();
        assert!(row["value"] == value && row["source"] == source, "{row}");
    }
    assert!(!shown.to_string().contains(STRONG_A));
}

#[test]
fn an_environment_that_turns_production_off_causes_a_warning() {
    let text = good().replace("[node]\n", "[node]\nprofile = 'production'\n");
    for (profile, warns) in [("standard", true), ("production", false)] {
        let env = |name: &str| (name == "AGORA_PROFILE").then(|| profile.to_owned());
        let config = Config::parse(Path::new("n1.toml"), &text, &env).unwrap();
        assert_eq!(config.warnings.iter().any(|warning| warning.contains("AGORA_PROFILE")), warns);
    }
}

#[test]
fn limits_name_existing_endpoints() {
    let with = |list: &str| format!("{}[limits]\nendpoints = \"{list}\"\n", good());
    assert_eq!(parse(&with("\\r\\n get  /api/v2/skus/ = 5,\\r\\n")).unwrap().limits.endpoints, [("listSkus", 5)]);
    let list = "POST /api/v2/order=1, GET /readyz=1, GET /api/v2/skus=-1, GET /api/v2/skus=1, GET /api/v2/skus=2";
    let problems = parse(&with(list)).unwrap_err();
    let advice = ["did you mean POST /api/v2/orders", "no endpoint that can be limited", "as in GET", "once"];
    assert!(
        problems.len() == 4 && problems.iter().zip(advice).all(|(found, part)| found.contains(part)),
        "{problems:?}"
    );
}

#[test]
fn a_cdn_is_one_secure_host() {
    let cdn = |url: &str| {
        parse(&good().replace("[http]\n", &format!("[http]\ncdn_url = '{url}'\n"))).map(|config| config.operation.cdn)
    };
    for url in ["cdn.example", " HTTPS://cdn.example/"] {
        assert_eq!(cdn(url).unwrap().as_deref(), Some("https://cdn.example"));
    }
    for url in ["http://cdn.example", "https://cdn.example/shop", "*.example", "a.example; script-src *", "https://"] {
        assert!(cdn(url).unwrap_err()[0].starts_with("http.cdn_url is"), "{url}");
    }
}

#[test]
fn keys_that_would_prevent_a_rollback_are_named() {
    let problems = |text: String| previous::problems("0.7", &text.parse().unwrap(), &parse(&text).unwrap().values);
    assert_eq!(problems(good()), [""; 0]);
    assert_eq!(
        problems(good() + "[limits]\nproxies = ''\nendpoints = ''\n[papers]\n"),
        [
            "release 0.7 does not know limits.endpoints: remove it",
            "release 0.7 does not know the section [papers]: remove it"
        ]
    );
}

#[test]
fn a_rollback_to_0_8_allows_its_keys_and_fetched_secrets() {
    let fetching = good().replace(&format!("'{STRONG_A}'"), &format!("{{ command = ['echo', '{STRONG_A}'] }}"));
    let values = Config::parse(Path::new("./n1.toml"), &fetching, &|_| None).unwrap().values;
    let problems = |release: &str, text: &str| previous::problems(release, &text.parse().unwrap(), &values);

    assert_eq!(problems("0.7", &fetching), ["release 0.7 cannot fetch keys.shop: give the secret itself"]);
    let newer = [
        "backup.credentials",
        "backup.credentials_url",
        "backup.private_networks",
        "cluster.reader_absence_ms",
        "cluster.replace_after_ms",
        "http.failover",
        "http.public",
        "limits.proxy_protocol",
        "media.credentials",
        "media.credentials_url",
        "node.memory_bytes",
        "outbound.ca",
        "outbound.hmrc_client_id",
        "outbound.hmrc_client_secret",
        "outbound.hmrc_url",
        "outbound.hmrc_vat_number",
        "outbound.time_witness",
        "outbound.vies_url",
        "payments.paypal_url",
        "payments.unionpay_url",
        "storage.encrypt",
        "storage.rewrite_after_ms",
        "tls.ca_key",
    ];
    let refused = newer.map(|key| format!("release 0.8 does not know {key}: remove it"));
    assert_eq!(problems("0.8", &deploy_file().1), refused, "the keys that are newer than 0.8");
    let refused = ["http.failover", "node.memory_bytes", "outbound.time_witness"]
        .map(|key| format!("release 0.9 does not know {key}: remove it"));
    assert_eq!(problems("0.9", &deploy_file().1), refused, "the keys that are newer than 0.9");
    assert_eq!(
        problems("0.8", "[later]\n[limits]\nproxies = ''\nendpoints = ''\nlater = 1\n"),
        [
            "release 0.8 does not know the section [later]: remove it",
            "release 0.8 does not know limits.later: remove it"
        ]
    );
}

#[test]
fn the_keys_of_the_release_before_this_one_are_known() {
    let minor: u32 = env!("CARGO_PKG_VERSION_MINOR").parse().unwrap();
    let before = format!("{}.{}", env!("CARGO_PKG_VERSION_MAJOR"), minor.saturating_sub(1));
    assert!(previous::RELEASES.contains(&before.as_str()), "add the keys of {before} to previous.rs");
}
