//! The syntax of templates, and the variables of each scene. `{{name}}` is the only construct.

use agora_domain::{ErrorText, check::Check, messages::Medium};

use super::scene::Scene;

/// The variable for the main link, which can contain a token.
pub const LINK_VARIABLE: &str = "link";

/// The variables of every message about an order.
pub const ORDER_VARIABLES: [&str; 4] = ["order_no", "order_date", "order_total", "items"];
/// The start of the variables for an order's own fields, which the texts of automations have.
pub const FIELD_PREFIX: &str = "fields.";

/// A text that is split at its variables.
#[derive(Debug, PartialEq, Eq)]
pub struct TemplateText<'a> {
    /// The text before the first variable.
    pub start: &'a str,
    /// The name of each variable, and the text that follows it.
    pub variables: Vec<(&'a str, &'a str)>,
}

impl<'a> TemplateText<'a> {
    /// Returns `None` if a pair of braces has no counterpart.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut parts = text.split("{{");
        let start = parts.next().filter(|start| !start.contains("}}"))?;
        let split = |part: &'a str| {
            let (name, after) = part.split_once("}}").filter(|(_, after)| !after.contains("}}"))?;
            Some((name.trim_matches(' '), after))
        };
        Some(Self { start, variables: parts.map(split).collect::<Option<_>>()? })
    }

    /// Parses a text that has only `known` variables, or else notes an error. `has_button` is true for an e-mail.
    pub fn checked(check: &mut Check, at: &str, text: &'a str, known: &[&str], has_button: bool) -> Option<Self> {
        let list = known.join(", ");
        let Some(parsed) = Self::parse(text) else {
            let message = ErrorText::new("has unclosed braces: write {example} with one of {list}");
            check.wrong(at, "INVALID", message.with("example", "{{variable}}").with("list", list));
            return None;
        };
        let Some(&(name, _)) = parsed.variables.iter().find(|(name, _)| !known.contains(name)) else {
            return Some(parsed);
        };

        let advice = if name == LINK_VARIABLE && has_button { "; each e-mail has its link as a button" } else { "" };
        let message = ErrorText::new("has the unknown variable {name}: use one of {list}");
        check.wrong(at, "INVALID", message.with("name", name).with("list", format_args!("{list}{advice}")));
        None
    }

    /// Returns the text with the values of its variables. One without a value stays as it is.
    pub fn filled(&self, value: &dyn Fn(&str) -> Option<String>) -> String {
        let mut text = self.start.to_owned();
        for (name, after) in &self.variables {
            text.push_str(&value(name).unwrap_or_else(|| format!("{{{{{name}}}}}")));
            text.push_str(after);
        }
        text
    }

    /// Whether a reader's program could make a link that contains `{{code}}`, as of `example.com/{{code}}`.
    pub fn has_code_in_address(&self) -> bool {
        const CODE: &str = "{{code}}";
        let text = self.filled(&|name| (name != "code").then(|| "x".to_owned()));

        let is_address = |word: &str| has_host(word, char::is_alphanumeric);
        // Chinese has no spaces, so other letters end a host. They do not end its path.
        let is_in_host =
            text.split(|sign: char| !sign.is_ascii_graphic()).any(|run| run.contains(CODE) && is_address(run));
        let before_codes = text.split_whitespace().filter_map(|word| Some(word.rsplit_once(CODE)?.0));
        let mut before_paths = before_codes.filter_map(|start| Some(start.rsplit_once(['/', '?', '#'])?.0));
        is_in_host || before_paths.any(is_address)
    }

    /// Whether the link is a word of its own wherever it occurs. Otherwise its token could become
    /// part of another address.
    pub fn keeps_link_apart(&self) -> bool {
        let mut is_after_gap = self.start.is_empty() || self.start.ends_with([' ', '\n']);
        for (at, (name, after)) in self.variables.iter().enumerate() {
            let is_before_gap = after.starts_with([' ', '\n']) || (after.is_empty() && at + 1 == self.variables.len());
            if *name == LINK_VARIABLE && !(is_after_gap && is_before_gap) {
                return false;
            }
            is_after_gap = after.ends_with([' ', '\n']);
        }
        true
    }
}

/// Whether a text has a dot that a variable follows, or a character with which the label of a host starts.
pub(super) fn has_host(text: &str, starts_label: fn(char) -> bool) -> bool {
    text.split('.').skip(1).any(|rest| rest.starts_with(|next: char| starts_label(next) || next == '{'))
}

/// Returns the variables of a scene, without [`LINK_VARIABLE`].
pub fn scene_variables(scene: Scene) -> Vec<&'static str> {
    let (has_order, own): (bool, &[&'static str]) = match scene {
        Scene::OrderConfirmed | Scene::OrderCompleted | Scene::VatKept | Scene::OrderNew => (true, &["name"]),
        Scene::OrderBankDetails | Scene::OrderReminder => {
            (true, &["name", "amount", "deadline", "bank_details", "reference"])
        }
        Scene::OrderPaid => (true, &["name", "amount"]),
        Scene::OrderShipped => (true, &["name", "carrier", "tracking_no"]),
        Scene::OrderCancelled | Scene::OrderChanged => (true, &["name", "note"]),
        Scene::RefundSucceeded => (true, &["name", "amount", "note"]),
        Scene::InvoiceIssued => (true, &["name", "title", "amount"]),
        Scene::AftersaleUpdated => (true, &["name", "case_no", "status", "deadline", "note", "amount"]),
        Scene::AftersaleRequested => (true, &["name", "case_no", "product", "deadline"]),
        Scene::DisputeOpened => (true, &["name", "amount", "deadline", "note"]),
        Scene::AutomationBuyer | Scene::AutomationStaff => (true, &["name", "title", "note"]),
        Scene::OrderLink | Scene::ReviewRequest => (true, &["name"]),
        Scene::PaymentLink => (true, &["name", "amount", "deadline"]),
        Scene::RevocationReceived | Scene::RevocationDeclined => (false, &[]),
        Scene::StockConfirm | Scene::NewsletterConfirm => (false, &[]),
        Scene::CartReminder => (false, &["title", "note"]),
        Scene::GiftCardIssued => (false, &["code", "amount", "deadline"]),
        Scene::SignInCode => (false, &["code"]),
        Scene::StockBack => (false, &["name", "product"]),
        Scene::CommissionCredited => (false, &["name", "amount", "balance"]),
        Scene::BalanceCorrected => (false, &["name", "amount", "balance", "owed", "note"]),
        Scene::WithdrawalReviewed => (false, &["name", "amount", "payout", "status", "progress", "outcome", "note"]),
        Scene::AgentReviewed => (false, &["name", "status", "outcome", "note"]),
        Scene::WithdrawalRequested => (false, &["name", "amount"]),
        Scene::AgentApplied => (false, &["name"]),
        Scene::StockLow => (false, &["product", "sku", "available"]),
        Scene::OpsAlert | Scene::OpsStatus => (false, &["title", "note"]),
        Scene::PasswordReset | Scene::Invitation | Scene::VerifyEmail | Scene::ChangeEmail | Scene::EmailChanged => {
            (false, &["name", "email"])
        }
    };
    let of_order = ORDER_VARIABLES.into_iter().filter(|_| has_order);
    std::iter::once("shop_name").chain(own.iter().copied()).chain(of_order).collect()
}

/// Whether the body of a template places the link. The other media have it outside the template.
pub fn has_link_variable(scene: Scene, medium: Medium) -> bool {
    match medium {
        Medium::Sms | Medium::Dingtalk | Medium::Wecom | Medium::Slack => scene != Scene::SignInCode,
        Medium::Email | Medium::Wechat | Medium::Alipay | Medium::Inbox => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn braces_come_in_pairs() {
        let parsed = TemplateText::parse("a {x} {{ b }}{{c}}!").unwrap();
        assert_eq!(parsed, TemplateText { start: "a {x} ", variables: vec![("b", ""), ("c", "!")] });
        for text in ["{{a", "{{a}", "a}}", "{{a}} b}}", "{{a {{b}}"] {
            assert_eq!(TemplateText::parse(text), None, "{text}");
        }
    }

    #[test]
    fn the_link_is_never_part_of_a_word() {
        let is_apart = |text: &str| TemplateText::parse(text).unwrap().keeps_link_apart();
        for text in ["{{link}}", "See {{link}} now", "{{name}}\n{{link}}\n", "{{name}}!"] {
            assert!(is_apart(text), "{text}");
        }
        for text in ["https://a.example/?{{link}}", " {{name}}{{link}}", "{{link}}{{name}}", "{{link}}@a.example"] {
            assert!(!is_apart(text), "{text}");
        }
    }
}
