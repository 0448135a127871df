//! Reasons why a provider's file cannot be compared.

/// The message says what the user can do.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    #[error("this provider has no daily files")]
    NoFiles,
    #[error("the file is {found}: upload {needed}")]
    WrongFile { found: &'static str, needed: &'static str },
    #[error("the file has transactions of {found}, expected {expected}: upload that day's file")]
    WrongDay { found: String, expected: String },
    #[error("the file belongs to the merchant {found}: upload the file of {expected}")]
    WrongAccount { found: String, expected: String },
    #[error("the file was truncated or edited, because {0}: download it again and upload it unchanged")]
    Incomplete(String),
    #[error("{0}: upload the original file, without saving it in a spreadsheet")]
    Damaged(String),
    #[error("the file has more than {max} {what}")]
    TooLarge { max: usize, what: &'static str },
    #[error("the file does not name its time zone: send time_zone, or export it from Stripe with created_utc")]
    TimeZoneRequired,
}

impl StatementError {
    /// Returns the name that the API uses.
    pub fn code(&self) -> &'static str {
        match self {
            Self::NoFiles | Self::WrongFile { .. } => "WRONG_FILE",
            Self::WrongDay { .. } => "WRONG_DAY",
            Self::WrongAccount { .. } => "WRONG_ACCOUNT",
            Self::Incomplete(_) => "INCOMPLETE",
            Self::Damaged(_) => "DAMAGED",
            Self::TooLarge { .. } => "TOO_LARGE",
            Self::TimeZoneRequired => "TIME_ZONE_REQUIRED",
        }
    }
}
