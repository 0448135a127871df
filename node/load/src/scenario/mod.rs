//! The scenarios. Each creates the data that it needs, and the scripts of its connections.

pub mod agents;
mod alerts;
pub mod basket;
pub mod callbacks;
mod chores;
pub mod flash;
mod guest_mail;
mod guest_socket;
pub mod guests;
pub mod live;
pub mod marketplace;
pub mod mixed;
pub mod orders;
pub mod overload;
pub mod pages;
pub mod pay;
pub mod payments;
pub mod reads;
pub mod reports;
mod sequences;
mod side_work;
pub mod soak;
pub mod storefront;

use crate::engine::Script;

/// A scenario that is ready to run.
pub struct Prepared {
    /// Name of the counted unit in the singular, such as `order` or `request`.
    pub unit: &'static str,
    /// Names of the kinds of requests. Scripts refer to them by their index.
    pub ops: &'static [&'static str],
    /// Indexes of the kinds that write.
    pub writes: &'static [usize],
    /// One script per connection.
    pub scripts: Vec<Box<dyn Script>>,
    /// Sessions per second, or `None` for a closed loop.
    pub rate: Option<f64>,
    /// Whether every session counts, as when the scripts finish by themselves. There is then no default warm-up.
    pub ends: bool,
}

/// Returns the text in a JSON body between a name such as `"order_no":"` and the next quote.
pub fn text_after<'a>(body: &'a [u8], name: &[u8]) -> Option<&'a str> {
    let start = body.windows(name.len()).position(|window| window == name)? + name.len();
    let length = body[start..].iter().position(|byte| *byte == b'"')?;
    std::str::from_utf8(&body[start..start + length]).ok()
}

/// Returns the number in a JSON body after a name such as `"version":`.
pub fn number_after(body: &[u8], name: &[u8]) -> Option<u64> {
    let start = body.windows(name.len()).position(|window| window == name)? + name.len();
    let digits = body[start..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    std::str::from_utf8(&body[start..start + digits]).ok()?.parse().ok()
}

/// Returns the microseconds from a time in RFC 3339 to `until`, or 0 if that is earlier.
pub fn micros_since(time: &str, until: jiff::Timestamp) -> Option<u64> {
    let time: jiff::Timestamp = time.parse().ok()?;
    Some(u64::try_from(until.as_microsecond() - time.as_microsecond()).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_found_without_a_parser() {
        let body = br#"{"id":"ord_1","order_no":"1a","version":42,"log_index":7}"#;
        assert_eq!(text_after(body, b"\"order_no\":\""), Some("1a"));
        assert_eq!(number_after(body, b"\"version\":"), Some(42));
        assert_eq!(text_after(body, b"\"none\":\""), None);
        assert_eq!(text_after(b"{\"id\":\"ord", b"\"id\":\""), None);
        assert_eq!(number_after(body, b"\"id\":"), None);
    }
}
