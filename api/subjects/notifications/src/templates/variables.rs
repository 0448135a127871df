//! The facts of one message. They are typed, so that each language writes them in its own format.

use agora_domain::{
    Money, address::Address, aftersales::CaseStatus, fields::FieldEntry, markdown::RenderedText, people::Role,
};

/// A fact that a scene does not have keeps its default. Texts are plain, never escaped.
#[derive(Clone, Debug, Default)]
pub struct Variables {
    /// The main link: a path that begins with `/`, with its fragment. It is appended to `public_url`.
    pub link: Option<String>,
    /// The path that withdraws the recipient's requests. Only the e-mail itself has it, not the log.
    pub stop_link: Option<String>,
    /// The recipient's name; in a message to staff, that of the buyer or the agent.
    pub name: String,
    pub order: Option<MessageOrder>,
    /// Whether the buyer finds an invoice on the order's page.
    pub has_invoice: bool,
    /// Paragraphs that an e-mail has after those of its template.
    pub remarks: Vec<String>,
    /// Paragraphs before the `remarks`, each with the value of its own `{{amount}}`.
    pub money_remarks: Vec<(String, Money)>,
    /// Whether gift cards have received a part of the refund. That money takes no days to arrive.
    pub is_refund_to_card: bool,
    /// The amount that is due, paid, refunded, disputed, credited or withdrawn.
    pub amount: Option<Money>,
    /// The money that an agent can withdraw.
    pub balance: Option<Money>,
    /// An agent's debt, if there is one.
    pub owed: Option<Money>,
    /// The part of a withdrawal that its payee receives, if there is a fee.
    pub payout: Option<Money>,
    pub decision: Option<AgentDecision>,
    /// The time by which to pay, to return goods or to answer a dispute, in Unix milliseconds.
    pub deadline_ms: Option<i64>,
    /// Whether a deadline at midnight is written as the day that it ends.
    pub names_last_day: bool,
    /// The shop's bank details, if the amount is to be transferred.
    pub bank_details: String,
    /// The label of an own payment method, whose instructions are then in `bank_details`.
    pub own_method: Option<String>,
    pub parcel: Option<MessageParcel>,
    /// The number of an after-sales case.
    pub case_no: String,
    pub case_status: Option<CaseStatus>,
    /// Words for the recipient, such as a reason, the address for a return, or the details of an alert.
    pub note: String,
    /// The name of a product or SKU.
    pub product: String,
    /// The code of a SKU.
    pub sku: String,
    /// Units that are available.
    pub available: Option<i64>,
    /// The summary of an alert in one line, or the title of an invoice.
    pub title: String,
    /// Whether `title` and `note` are a merchant's texts, which have variables themselves.
    pub is_of_automation: bool,
    /// The account's e-mail address; when that changes, the new one.
    pub email: String,
    /// The digits with which a customer signs in.
    pub code: String,
    /// The role of an invited member of staff.
    pub role: Option<Role>,
    /// Titles and texts at the end of an e-mail. Their HTML is the shop's own rendering.
    pub legal_texts: Vec<(String, RenderedText)>,
    pub statement: Option<MessageStatement>,
}

/// A consumer's withdrawal from an order.
#[derive(Clone, Debug)]
pub struct MessageStatement {
    /// Unix milliseconds.
    pub received_ms: i64,
    pub order_no: Option<String>,
    pub items: Vec<String>,
}

/// What has become of a withdrawal or an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AgentDecision {
    Approved,
    AwaitsConfirmation,
    ConfirmAccount,
    Paid,
    PaidToWallet,
    Rejected,
    Failed,
    Admitted,
    NotAdmitted,
}

impl AgentDecision {
    pub const ALL: [Self; 9] = [
        Self::Approved,
        Self::ConfirmAccount,
        Self::AwaitsConfirmation,
        Self::Paid,
        Self::PaidToWallet,
        Self::Rejected,
        Self::Failed,
        Self::Admitted,
        Self::NotAdmitted,
    ];

    /// Returns the key of its texts. Notifications store it.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Approved => "APPROVED",
            Self::AwaitsConfirmation => "AWAITS_CONFIRMATION",
            Self::ConfirmAccount => "CONFIRM_ACCOUNT",
            Self::Paid => "PAID",
            Self::PaidToWallet => "PAID_TO_WALLET",
            Self::Rejected => "REJECTED",
            Self::Failed => "FAILED",
            Self::Admitted => "ADMITTED",
            Self::NotAdmitted => "NOT_ADMITTED",
        }
    }
}

#[derive(Clone, Debug)]
pub struct MessageOrder {
    /// The short number that pages show.
    pub order_no: String,
    /// The reference of a bank transfer: the short number, or the long one of an order from before release 0.8.
    pub reference: String,
    /// Unix milliseconds.
    pub placed_ms: i64,
    pub fields: Vec<FieldEntry>,
    pub lines: Vec<MessageLine>,
    /// The sum of the lines.
    pub subtotal: Money,
    /// The name and the positive amount of each discount. An empty name becomes "Discount".
    pub discounts: Vec<(String, Money)>,
    /// `None` if nothing is shipped.
    pub shipping_fee: Option<Money>,
    pub tax: Option<Money>,
    /// The named parts of the tax, such as GST. Empty unless they add up to it.
    pub tax_parts: Vec<(String, Money)>,
    pub prices_include_tax: bool,
    pub total: Money,
    /// The positive amount that is no longer charged, because units were removed.
    pub reduced: Option<Money>,
    pub address: Option<Address>,
    /// Whether an agent buys it for resale.
    pub is_restock: bool,
}

#[derive(Clone, Debug)]
pub struct MessageLine {
    pub name: String,
    pub fields: Vec<FieldEntry>,
    pub quantity: u32,
    pub unit_price: Money,
    /// Before the order's discounts.
    pub total: Money,
}

#[derive(Clone, Debug, Default)]
pub struct MessageParcel {
    /// The carrier's name, as buyers know it.
    pub carrier: String,
    pub tracking_no: String,
    /// The carrier's page for this parcel. Without it, the main link leads to the tracking.
    pub tracking_url: Option<String>,
    /// The position in the order, from 0, and the quantity of each line in this parcel.
    pub contents: Vec<(usize, u32)>,
}

impl MessageOrder {
    /// Returns the total without what is no longer charged.
    pub(super) fn payable(&self) -> Money {
        Money::new(self.total.minor - self.reduced.map_or(0, |reduced| reduced.minor), self.total.currency)
    }
}
