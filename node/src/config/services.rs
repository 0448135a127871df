//! The sections `[payments]`, `[carriers]`, `[notifications]` and `[outbound]`.

use std::path::Path;

use agora_api::{HmrcAccess, NotificationsConfig, OutboundClient, ServiceUrls, VIES_MOCK, is_secure_origin};
use agora_domain::invoices::is_british_vat_number;
use rustls::pki_types::{CertificateDer, pem::PemObject};

use super::{reader::ConfigReader, values::is_default};

pub fn urls(reader: &mut ConfigReader<'_>, folder: &Path) -> Option<ServiceUrls> {
    let [wechat, alipay, stripe, paypal, unionpay] =
        ["wechat_url", "alipay_url", "stripe_url", "paypal_url", "unionpay_url"]
            .map(|name| origin(reader, "payments", name));
    let [sf, kuaidi100] = ["sf_url", "kuaidi100_url"].map(|name| origin(reader, "carriers", name));
    let [aliyun, messages] = ["aliyun_url", "mini_program_url"].map(|name| origin(reader, "notifications", name));
    let vies = origin(reader, "outbound", "vies_url");
    let hmrc = hmrc(reader);
    let time_witness = origin(reader, "outbound", "time_witness");
    let client = outbound(reader, folder)?;
    Some(ServiceUrls {
        wechat: wechat?,
        alipay: alipay?,
        stripe: stripe?,
        paypal: paypal?,
        unionpay: unionpay?,
        sf: sf?,
        kuaidi100: kuaidi100?,
        aliyun_sms: aliyun?,
        wechat_messages: messages?,
        vies: vies?,
        hmrc: hmrc?,
        time_witness: time_witness?,
        client,
    })
}

pub fn notifications(reader: &mut ConfigReader<'_>) -> Option<NotificationsConfig> {
    let private_networks = reader.text("notifications", "private_networks").map(|choice| choice == "allow");
    let preview = reader.flag("notifications", "preview");
    Some(NotificationsConfig { private_networks: private_networks?, preview: preview? })
}

fn hmrc(reader: &mut ConfigReader<'_>) -> Option<HmrcAccess> {
    let [client_id, client_secret, own_number] =
        ["hmrc_client_id", "hmrc_client_secret", "hmrc_vat_number"].map(|name| reader.text("outbound", name));
    let access = HmrcAccess {
        origin: origin(reader, "outbound", "hmrc_url")?,
        client_id: client_id?,
        client_secret: client_secret?,
        own_number: own_number?.chars().filter(char::is_ascii_digit).collect(),
    };

    if !access.client_id.is_empty() && access.client_secret.is_empty() {
        reader.problem("outbound.hmrc_client_id", "outbound.hmrc_client_id needs outbound.hmrc_client_secret");
        return None;
    }

    // The numbers of HMRC's sandbox have no check digits.
    let is_mistyped = access.origin == agora_api::HMRC_URL && !is_british_vat_number(&access.own_number);
    if is_mistyped && !access.own_number.is_empty() {
        reader
            .problem("outbound.hmrc_vat_number", "outbound.hmrc_vat_number is no British VAT number: check its digits");
        return None;
    }
    Some(access)
}

fn outbound(reader: &mut ConfigReader<'_>, folder: &Path) -> Option<OutboundClient> {
    let (proxy, ca_file) = (reader.text("outbound", "proxy"), reader.text("outbound", "ca_file"));
    let (proxy, ca_file) = (proxy?, ca_file?);
    let mut authorities = Vec::new();
    if !ca_file.is_empty() {
        authorities =
            CertificateDer::pem_file_iter(folder.join(&ca_file)).and_then(Iterator::collect).unwrap_or_default();
        if authorities.is_empty() {
            reader.problem(
                "outbound.ca_file",
                format!("outbound.ca_file is {ca_file:?}: give a readable file with certificates in PEM"),
            );
            return None;
        }
    }

    let pem = reader.text("outbound", "ca")?;
    let given = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<Vec<_>, _>>().unwrap_or_default();
    if given.is_empty() && !pem.is_empty() {
        reader.problem("outbound.ca", "outbound.ca has no certificate: give the content of a PEM file");
        return None;
    }
    authorities.extend(given);

    let client = OutboundClient::new(&proxy, authorities);
    if client.is_none() {
        reader.problem(
            "outbound.proxy",
            "outbound.proxy is not the address of a proxy: give http:// or https://, a host and a port",
        );
    }
    client
}

fn origin(reader: &mut ConfigReader<'_>, section: &'static str, name: &'static str) -> Option<String> {
    let origin = reader.text(section, name)?.trim_end_matches('/').to_ascii_lowercase();
    let is_imitation = name == "vies_url" && origin == VIES_MOCK;
    let is_omitted = origin.is_empty() && is_default(&format!("{section}.{name}"), "");
    if !is_imitation && !is_omitted && !is_secure_origin(&origin) {
        reader.problem(
            format_args!("{section}.{name}"),
            format!("{section}.{name} is {origin:?}: give https:// and a host, without a path"),
        );
        return None;
    }
    Some(origin)
}
