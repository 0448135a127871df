//! The section `[payments]`.

use agora_api::{PaymentsConfig, is_secure_origin};

use super::reader::ConfigReader;

pub fn payments(reader: &mut ConfigReader<'_>) -> Option<PaymentsConfig> {
    let [wechat_url, alipay_url, stripe_url] =
        ["wechat_url", "alipay_url", "stripe_url"].map(|name| origin(reader, name));
    Some(PaymentsConfig { wechat_url: wechat_url?, alipay_url: alipay_url?, stripe_url: stripe_url? })
}

fn origin(reader: &mut ConfigReader<'_>, name: &'static str) -> Option<String> {
    let origin = reader.text("payments", name)?.trim_end_matches('/').to_ascii_lowercase();
    if !is_secure_origin(&origin) {
        reader.problem(format!("payments.{name} is {origin:?}: give https:// and a host, without a path"));
        return None;
    }
    Some(origin)
}
