//! An address on the web, as a merchant types it or a browser sends it.

use std::fmt::Write;

/// Maximum number of parameters by which a redirect is chosen.
pub const KEY_PARAMETERS_MAX: usize = 12;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebLink {
    /// Scheme and host. Empty for an address of the shop.
    pub origin: String,
    path: String,
    parameters: Vec<String>,
    /// With its `#`, or empty.
    fragment: String,
}

impl WebLink {
    /// Returns an address of the shop.
    pub fn local(path: &str, query: &str) -> Self {
        Self {
            origin: String::new(),
            path: format!("/{}", path.strip_prefix('/').unwrap_or(path)),
            parameters: query.split('&').filter(|pair| !pair.is_empty()).map(str::to_owned).collect(),
            fragment: String::new(),
        }
    }

    /// Reads a path that begins with a slash, or a complete HTTP or HTTPS address.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.starts_with("//") || text.contains(|letter: char| letter.is_control() || letter == '\\') {
            return None;
        }
        let mut origin_bytes = 0;
        if !text.starts_with('/') {
            let (scheme, rest) = text.split_once("://")?;
            let host = rest.split(['/', '?', '#']).next()?;
            let is_web = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
            let is_host = host.chars().all(|letter| letter.is_alphanumeric() || "-.:[]_".contains(letter));
            if !is_web || !is_host || host.is_empty() {
                return None;
            }
            origin_bytes = scheme.len() + "://".len() + host.len();
        }
        let (origin, rest) = text.split_at(origin_bytes);
        let (rest, fragment) = rest.split_at(rest.find('#').unwrap_or(rest.len()));
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        Some(Self { origin: origin.to_lowercase(), fragment: fragment.to_owned(), ..Self::local(path, query) })
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    pub fn parameter_count(&self) -> usize {
        self.parameters.len()
    }

    /// Returns the same parameters and fragment on another path of the shop.
    pub fn at_path(&self, path: &str) -> Self {
        Self { parameters: self.parameters.clone(), fragment: self.fragment.clone(), ..Self::local(path, "") }
    }

    /// Adds the parameters of `other` after its first `skipped`, except those that this link sets.
    pub fn with_parameters_of(mut self, other: &Self, skipped: usize) -> Self {
        let is_set = |pair: &str| self.parameters.iter().any(|own| own.split('=').next() == pair.split('=').next());
        let added: Vec<String> = other.parameters.iter().skip(skipped).filter(|pair| !is_set(pair)).cloned().collect();
        self.parameters.extend(added);
        self
    }

    /// Returns the path and the first `count` parameters in the form that all their spellings share:
    /// decoded, in lower case, without empty parts, and with sorted parameters.
    pub fn key(&self, count: usize) -> String {
        let parts: Vec<String> = self.path.split('/').filter(|part| !part.is_empty()).map(comparable).collect();
        let mut pairs: Vec<String> =
            self.parameters.iter().take(count).map(|pair| comparable(pair).replace(' ', "+")).collect();
        pairs.sort_unstable();
        format!("/{}{}{}", parts.join("/"), if pairs.is_empty() { "" } else { "?" }, pairs.join("&"))
    }

    /// Returns the address in visible ASCII characters, so that it is safe in a header.
    pub fn encoded(&self) -> String {
        let mark = if self.parameters.is_empty() { "" } else { "?" };
        // Browsers read `//name` as another host.
        let path = self.path.trim_start_matches('/');
        let text = format!("{}/{path}{mark}{}{}", self.origin, self.parameters.join("&"), self.fragment);
        let mut encoded = String::with_capacity(text.len());
        for byte in text.bytes() {
            if byte.is_ascii_graphic() && !b"\\\"<>".contains(&byte) {
                encoded.push(char::from(byte));
            } else {
                // Writing to a string cannot fail.
                let _ = write!(encoded, "%{byte:02X}");
            }
        }
        encoded
    }
}

/// Returns a text in lower case and decoded. Separators, and texts that are not UTF-8, stay encoded.
fn comparable(text: &str) -> String {
    let (mut bytes, mut at) = (Vec::with_capacity(text.len()), 0);
    while let Some(&byte) = text.as_bytes().get(at) {
        let digits = text.get(at + 1..at + 3).filter(|digits| byte == b'%' && !digits.starts_with('+'));
        let decoded = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        let decoded = decoded.filter(|byte| !byte.is_ascii_control() && !b"%/\\?#&".contains(byte));
        bytes.push(decoded.unwrap_or(byte));
        at += if decoded.is_some() { 3 } else { 1 };
    }
    String::from_utf8(bytes).as_deref().unwrap_or(text).to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_an_address_have_one_key() {
        for text in ["/Café/x/?b=2&a=1+1", "HTTPS://old.example/caf%C3%A9//x?a=1%201&b=2#top"] {
            assert_eq!(WebLink::parse(text).unwrap().key(2), "/café/x?a=1+1&b=2", "{text}");
        }
        assert_eq!(WebLink::local("/a%2Fb%0A/%FF/100%", "x=1").key(0), "/a%2fb%0a/%ff/100%");
    }

    #[test]
    fn a_path_never_names_another_host_or_ends_a_header() {
        assert_eq!(WebLink::local("//a.example", "").encoded(), "/a.example");
        assert_eq!(WebLink::local("/\\a.example", "q=茶\r\n").encoded(), "/%5Ca.example?q=%E8%8C%B6%0D%0A");
        for text in ["", "tea", "//a.example", "/\\a", "/a\nb", "ftp://a", "https://", "https://a@b.example"] {
            assert_eq!(WebLink::parse(text), None, "{text}");
        }
    }
}
