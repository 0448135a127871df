//! Codes, numbers and e-mail addresses as people type and paste them.

/// The zeros of the Arabic, Persian, Devanagari, Bengali and Thai digits.
const ZEROS: [u32; 5] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50];
/// Maximum length of an e-mail address before its `@`, in bytes (RFC 5321).
const MAILBOX_BYTES_MAX: usize = 64;
/// Maximum length of one part of a domain name, in bytes (RFC 1035).
const DOMAIN_LABEL_BYTES_MAX: usize = 63;
/// Japanese carriers that have issued addresses with dots in places that RFC 5321 forbids.
const LAX_DOMAINS: [&str; 2] = ["docomo.ne.jp", "ezweb.ne.jp"];

/// Returns a code or a number without invisible characters and outer spaces, and with ASCII in
/// place of full-width letters and of other digits, dashes and spaces.
pub fn plain_code(typed: &str) -> String {
    let plain: String = typed.chars().filter(|sign| !is_invisible(*sign)).map(narrow).collect();
    plain.trim().to_owned()
}

/// Unicode's default ignorable code points, and the marks that stand for embedded objects.
fn is_invisible(sign: char) -> bool {
    matches!(
        u32::from(sign),
        0xad | 0x34f | 0x61c | 0x115f..=0x1160 | 0x17b4..=0x17b5 | 0x180b..=0x180f | 0x200b..=0x200f | 0x202a..=0x202e
            | 0x2060..=0x206f | 0x3164 | 0xfe00..=0xfe0f | 0xfeff | 0xffa0 | 0xfff0..=0xfffc | 0x1_bca0..=0x1_bca3
            | 0x1_d173..=0x1_d17a | 0xe_0000..=0xe_0fff
    )
}

fn narrow(sign: char) -> char {
    let point = u32::from(sign);
    match point {
        0xff01..=0xff5e => char::from_u32(point - 0xfee0).unwrap_or(sign),
        // Japanese keyboards give the long vowel mark for the key of the hyphen.
        0x2010..=0x2015 | 0x2212 | 0x30fc | 0xff70 => '-',
        _ if sign.is_whitespace() && !sign.is_control() => ' ',
        _ => ZEROS.iter().find_map(|zero| char::from_digit(point.checked_sub(*zero)?, 10)).unwrap_or(sign),
    }
}

/// Returns a postal code of only letters and digits without its country or the extension of ZIP+4:
/// `01067` for `d01067`, and `09012` for `090121234`. `None` if it has neither.
pub fn short_postal_code(code: &str) -> Option<&str> {
    let digits = code.trim_start_matches(|sign: char| sign.is_ascii_alphabetic());
    let short = match (code.len() - digits.len(), digits.len()) {
        (0, 9) => digits.get(..5)?,
        (1..=3, 4..=6) => digits,
        _ => return None,
    };
    digits.bytes().all(|byte| byte.is_ascii_digit()).then_some(short)
}

/// Returns an e-mail address with an international domain in ASCII, as buyers' addresses are stored.
/// Any other text is unchanged. Not for apply: the result depends on the version of Unicode.
pub fn with_ascii_domain(email: &str) -> String {
    let international = email.rsplit_once('@').filter(|(_, domain)| !domain.is_ascii());
    international
        .and_then(|(mailbox, domain)| Some(format!("{mailbox}@{}", idna::domain_to_ascii(domain).ok()?)))
        .unwrap_or_else(|| email.to_owned())
}

/// Whether mail from the internet could reach an address in ASCII.
pub fn is_possible_email(text: &str) -> bool {
    let Some((mailbox, domain)) = text.rsplit_once('@') else { return false };
    let is_word = |word: &str| word.bytes().all(|byte| byte.is_ascii_graphic() && !br#"()<>[]:;@\,""#.contains(&byte));
    let is_quoted = mailbox.len() > 2 && mailbox.starts_with('"') && mailbox.ends_with('"');
    let has_stray_dot = mailbox.split('.').any(str::is_empty) && !LAX_DOMAINS.contains(&domain);
    let is_label = |label: &str| {
        (1..=DOMAIN_LABEL_BYTES_MAX).contains(&label.len())
            && label.trim_matches('-') == label
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let is_top = |top: &str| top.starts_with("xn--") || (top.len() > 1 && top.bytes().all(|b| b.is_ascii_alphabetic()));
    (1..=MAILBOX_BYTES_MAX).contains(&mailbox.len())
        && (is_quoted || (is_word(mailbox) && !has_stray_dot))
        && domain.split('.').all(is_label)
        && domain.rsplit_once('.').is_some_and(|(_, top)| is_top(top))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_loses_what_keyboards_and_documents_add() {
        for typed in ["ＴＥＡ－１０\u{3000}", "\u{200b} TEA\u{2011}10\u{feff}", "\u{202a}TE\u{ad}Aー١٠\u{fe0d}\u{202c}"]
        {
            assert_eq!(plain_code(typed), "TEA-10");
        }
    }

    #[test]
    fn all_spellings_of_a_domain_have_one_form_in_ascii() {
        for domain in ["müller.de", "MÜLLER.de", "mu\u{308}l\u{200b}ler。de", "xn--mller-kva.de"] {
            assert_eq!(with_ascii_domain(&format!("info@{domain}")), "info@xn--mller-kva.de");
        }
    }

    #[test]
    fn only_an_email_address_that_cannot_exist_is_impossible() {
        for text in ["o'neil+tea@mail.example.co.uk", "1@163.com", "a@xn--fsq.xn--fiqs8s", "a..b.@docomo.ne.jp"] {
            assert!(is_possible_email(text), "{text}");
        }
        for domain in ["gmail", "gmail,com", "gmail..com", "gmail.c", "-a.com", "a.com>", "1.2.3.4", "a.com;"] {
            assert!(!is_possible_email(&format!("ada@{domain}")), "{domain}");
        }
        for mailbox in ["", "ada.", ".ada", "a..b", "mailto:ada", "<ada", "a,b", &"a".repeat(65)] {
            assert!(!is_possible_email(&format!("{mailbox}@example.com")), "{mailbox}");
        }
    }
}
