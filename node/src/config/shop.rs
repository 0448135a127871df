//! The section `[shop]`.

use agora_api::time_zone_name;
use agora_domain::{
    Currency,
    command::NAME_CHARS_MAX,
    shop::{GeneralSettings, Rounding},
};

use super::{ShopSettings, reader::ConfigReader};

pub fn shop(reader: &mut ConfigReader<'_>) -> Option<ShopSettings> {
    let general = general_settings(reader);
    let order_ttl_ms = reader.number("shop", "order_ttl_ms");
    let live_entities_max = reader.size("shop", "live_entities_max");
    let hosts = reader.size("shop", "hosts");
    let admission_max = reader.number("shop", "admission_max");
    let timer_tick_ms = reader.number("shop", "timer_tick_ms");
    Some(ShopSettings {
        general: general?,
        order_ttl_ms: order_ttl_ms?,
        live_entities_max: live_entities_max?,
        hosts: hosts?,
        admission_max: admission_max?,
        timer_tick_ms: timer_tick_ms?,
    })
}

fn general_settings(reader: &mut ConfigReader<'_>) -> Option<GeneralSettings> {
    let must_be = format!("1 to {NAME_CHARS_MAX} characters in one line, without spaces around them");
    let name = checked(reader, "name", &must_be, |text| {
        let is_line = text.trim() == text && !text.chars().any(char::is_control);
        (is_line && (1..=NAME_CHARS_MAX).contains(&text.chars().count())).then(|| text.to_owned())
    });
    let currency =
        checked(reader, "currency", "three capital letters such as CNY", |text| text.parse::<Currency>().ok());
    let time_zone = checked(reader, "time_zone", "an IANA name such as Asia/Shanghai", time_zone_name);
    let rounding = checked(reader, "rounding", "a known one", |text| {
        Rounding::ALL.into_iter().find(|rounding| rounding.as_str() == text)
    });
    Some(GeneralSettings {
        set_up_at: None,
        set_up_level: None,
        defaults_level: None,
        name: Some(name?),
        currency: Some(currency?),
        time_zone: Some(time_zone?),
        rounding: Some(rounding?),
        normal_order_overtime: None,
        language: None,
        further_languages: None,
        public_url: None,
        drop_alerts: None,
        files_in_own_language: None,
    })
}

/// Returns a value as parsed by `parse`, which returns `None` if it is invalid.
fn checked<T>(
    reader: &mut ConfigReader<'_>,
    name: &str,
    must_be: &str,
    parse: impl FnOnce(&str) -> Option<T>,
) -> Option<T> {
    let text = reader.text("shop", name)?;
    let value = parse(&text);
    if value.is_none() {
        reader.problem(format_args!("shop.{name}"), format!("shop.{name} is {text:?}: give {must_be}"));
    }
    value
}
