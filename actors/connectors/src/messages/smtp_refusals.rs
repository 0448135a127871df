//! Decides whom the refusal of a mail server concerns: the recipient, this message, or the account.
//!
//! A 5xx does not tell. Gmail and Microsoft 365 use it for the account's quota, and Postfix reports a
//! refused sender only at `RCPT`. So a refusal is final only if it clearly blames the recipient.

use agora_domain::messages::MessageFault;

use super::message::SendFailure;

/// The enhanced statuses (RFC 3463, 7505) of a mailbox or a domain that does not exist.
const UNKNOWN_RECIPIENT: [&str; 5] = ["5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10"];
/// The enhanced statuses of a disabled and a full mailbox. After `RCPT`, it is the sender's.
const CLOSED_MAILBOX: [&str; 2] = ["5.2.1", "5.2.2"];
/// The enhanced statuses of a bad sender, and of the quotas of Microsoft 365 and Gmail.
const ACCOUNT_STATUSES: [&str; 4] = ["5.1.7", "5.1.8", "5.2.0", "5.4.5"];
const ACCOUNT_WORDS: [&str; 8] =
    ["sender", "sending", "client host", "relay", "authenticat", "quota", "rate limit", "too many"];
/// The words that blame the account even at `RCPT`, where a quota or a delay may be the recipient's.
const ACCESS_WORDS: [&str; 6] = ["sender address", "sending", "too many emails", "client host", "relay", "authenticat"];
/// The words with which servers without enhanced statuses blame the recipient.
const RECIPIENT_WORDS: [&str; 6] =
    ["mailbox unavailable", "invalid mailbox", "no such", "not found", "user unknown", "unknown user"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SmtpStep {
    Recipient,
    /// The command `DATA`, at which the server has not seen the message yet.
    Data,
    Content,
}

/// `response` begins with its status.
pub fn classify(step: SmtpStep, response: &str) -> SendFailure {
    // A buyer chooses the address and the domain that the response quotes.
    let is_name = |word: &str| {
        word.contains('@') || (word.trim_end_matches('.').contains('.') && word.contains(char::is_alphabetic))
    };
    let words: Vec<&str> = response.split(' ').filter(|word| !is_name(word)).collect();
    let text = words.join(" ").to_lowercase();
    let mentions = |known: &[&str]| known.iter().any(|word| text.contains(word));
    let enhanced = words.get(1).copied().unwrap_or_default();
    let is_at_recipient = step == SmtpStep::Recipient;

    let is_closed = CLOSED_MAILBOX.contains(&enhanced);
    let has_recipients_status = UNKNOWN_RECIPIENT.contains(&enhanced) || (is_closed && is_at_recipient);
    let has_accounts_words = if is_at_recipient { mentions(&ACCESS_WORDS) } else { mentions(&ACCOUNT_WORDS) };
    let blames_account = step == SmtpStep::Data
        || response.starts_with("421")
        || response.starts_with("530")
        || is_closed
        || ACCOUNT_STATUSES.contains(&enhanced)
        || has_accounts_words;
    let has_recipients_words =
        is_at_recipient && response.starts_with('5') && mentions(&RECIPIENT_WORDS) && !mentions(&ACCOUNT_WORDS);

    if (has_recipients_status && !mentions(&["sender"])) || (has_recipients_words && !blames_account) {
        SendFailure::Final(format!("the mail server did not accept the recipient: {response}").into())
            .because(MessageFault::RecipientRefused)
    } else if blames_account {
        SendFailure::Outage(format!("the mail server accepts no mail from this account: {response}").into())
            .because(MessageFault::AccountRefused)
    } else {
        SendFailure::Temporary(format!("the mail server did not accept the message: {response}").into())
    }
}
