//! The records of a history: the run, calls and faults.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    agents::AgentOp,
    books::BooksOp,
    documents::{Category, CategoryPage, ScheduledStatus, Settings},
    feed::FeedPage,
    payments::{Payment, Refund, RefundScope},
    selling::{Cart, Rule},
    warehouse::{Shelf, Shelves, WarehouseOp},
};

/// Node id, from 1.
pub type NodeId = u64;
/// Microseconds since the beginning of the run.
pub type Micros = u64;

/// One line of `history.jsonl`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Record {
    Run(Run),
    /// A request with its result.
    Call(Box<Call>),
    /// A fault, written when it is healed or at the end.
    Fault(Fault),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// `simulation` or `processes`.
    pub harness: String,
    pub scenario: String,
    /// Seed of all random choices.
    pub seed: u64,
    /// Nodes at the beginning.
    pub nodes: Vec<NodeId>,
    #[serde(default)]
    pub settings: BTreeMap<String, String>,
}

impl Run {
    /// The setting that exists if the cluster has the feature level of the last release.
    pub const UPGRADING: &str = "upgrading";
}

/// An attempt of a client at one node. Attempts with the same key and body share `op`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Call {
    /// The operation, unique in the run.
    pub op: u64,
    /// Number of earlier attempts.
    pub attempt: u32,
    /// A client has one request in flight and reads its own writes.
    pub client: u32,
    pub node: NodeId,
    pub invoked: Micros,
    /// When the response arrived or the attempt was abandoned.
    pub returned: Micros,
    /// Idempotency key of a write.
    pub key: Option<String>,
    /// Id of the API key with which it was sent; `None` for the shop's own key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_key: Option<String>,
    /// Trace id, 32 hexadecimal digits. The feed contains it in every event of this request.
    pub trace: String,
    pub level: Option<Level>,
    /// `Min-Index` of a read.
    pub min_index: Option<u64>,
    pub request: Op,
    pub reply: Reply,
    /// `X-Log-Index` of the response: the entry of a write, or the state that a read returned.
    pub index: Option<u64>,
    /// `X-Staleness-Ms` of a read.
    pub staleness_ms: Option<u64>,
    /// `X-Leader` of any response: the leader known to the node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<NodeId>,
    /// The response is a stored result.
    pub replayed: bool,
    /// Hash of the body of a 2xx or a refusal, to compare replayed results.
    pub body_hash: Option<u64>,
}

/// The consistency level of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    /// Returns every write acknowledged before the request.
    Linearizable,
    /// Returns the state of the leader.
    Leader,
    /// Returns a state no older than two seconds.
    Bounded,
    /// Returns the state of the node.
    Local,
}

/// The buyer and lines of an order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Basket {
    /// `usr_…`.
    pub account: String,
    /// SKU and quantity; a SKU may be named twice.
    pub items: Vec<(String, u32)>,
    /// Whether the total is held in the wallet at once.
    pub hold: bool,
    /// Code of a coupon or of its batch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coupon: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Op {
    /// Creates a SKU without stock.
    CreateSku {
        code: String,
        price: i64,
        sellable: bool,
    },
    /// Changes price or sale state, if the version is the expected one.
    ChangeSku {
        sku: String,
        expected_version: u64,
        price: Option<i64>,
        sellable: Option<bool>,
    },
    /// Adds delivered units.
    Receive {
        lines: Vec<(String, u32)>,
    },
    /// Corrects a count.
    AdjustStock {
        sku: String,
        delta: i64,
    },
    CreateAccount {
        name: String,
    },
    /// Deposits or withdraws money.
    AdjustWallet {
        account: String,
        amount: i64,
    },
    Place(Basket),
    /// Places several independent orders.
    PlaceBatch(Vec<Basket>),
    /// Pays an order from the buyer's wallet.
    Pay {
        order: String,
    },
    /// Cancels an order; a paid one is refunded.
    Cancel {
        order: String,
    },
    Ship {
        order: String,
    },
    /// Confirms that an order has arrived.
    Confirm {
        order: String,
    },
    /// Creates a category at the top or below another one.
    CreateCategory {
        name: String,
        parent: Option<String>,
        schedule: Vec<ScheduledStatus>,
    },
    /// Changes name or schedule, if the version is the expected one.
    ChangeCategory {
        category: String,
        expected_version: u64,
        name: Option<String>,
        schedule: Option<Vec<ScheduledStatus>>,
    },
    /// Moves a category with everything below it to the top or below another one.
    MoveCategory {
        category: String,
        parent: Option<String>,
    },
    /// Removes a category, if nothing is below it and the version is the expected one.
    RemoveCategory {
        category: String,
        expected_version: u64,
    },
    /// Changes the name of the shop, if the version is the expected one.
    ChangeSettings {
        expected_version: u64,
        name: String,
    },
    /// Creates an API key for stock and wallets.
    CreateApiKey {
        name: String,
    },
    DeleteApiKey {
        api_key: String,
    },
    CreateRule(Rule),
    /// Replaces the terms of a rule, if the version is the expected one.
    ChangeRule {
        rule: String,
        expected_version: u64,
        terms: Rule,
    },
    /// Claims a coupon of the batch with this code.
    ClaimCoupon {
        batch: String,
        account: String,
    },
    /// Reads the open cart of an account, and creates one if there is none. It takes no idempotency
    /// key, so it is judged as a read and never repeated.
    OpenCart {
        account: String,
    },
    /// Sets the quantity of a SKU; 0 removes it.
    SetCartLine {
        cart: String,
        sku: String,
        quantity: u32,
    },
    SetCartCoupon {
        cart: String,
        coupon: Option<String>,
    },
    /// Orders the contents of a cart, and closes it.
    CheckOut {
        cart: String,
        expected_version: Option<u64>,
    },
    /// Adds the mock provider and cash on delivery to the payment methods of a new shop.
    OfferMock,
    /// Starts an attempt at the mock provider, or returns the open one with this scene.
    StartPayment {
        order: String,
        scene: String,
    },
    ClosePayment {
        payment: String,
    },
    /// Makes the shop query the provider now.
    QueryPayment {
        payment: String,
    },
    Refund {
        order: String,
        scope: RefundScope,
        /// Whether shipped units return to the stock.
        restock: bool,
    },
    RetryRefund {
        refund: String,
    },
    Warehouse(WarehouseOp),
    Books(BooksOp),
    Agents(AgentOp),
    /// Reads the stock of a SKU by location.
    ReadShelves {
        sku: String,
    },
    ReadStockCheck {
        check: String,
    },
    ReadPayment {
        payment: String,
    },
    ReadRefund {
        refund: String,
    },
    ReadUsage {
        promotion: String,
    },
    ReadSku {
        sku: String,
    },
    ReadStock {
        sku: String,
    },
    ReadOrder {
        order: String,
    },
    ReadWallet {
        account: String,
    },
    /// Reads the result stored under a key.
    ReadKey {
        key: String,
    },
    /// Reads the sums of debits and credits.
    ReadLedger,
    /// Reads events after an index.
    ReadFeed {
        after: u64,
        limit: u32,
    },
    ReadCategory {
        category: String,
    },
    /// Reads the first page of all categories, or of those directly below one.
    ReadCategories {
        parent: Option<String>,
    },
    ReadSettings,
}

impl From<WarehouseOp> for Op {
    fn from(request: WarehouseOp) -> Op {
        Op::Warehouse(request)
    }
}

impl From<BooksOp> for Op {
    fn from(request: BooksOp) -> Op {
        Op::Books(request)
    }
}

impl Op {
    /// Returns whether the request changes something under an idempotency key.
    pub fn is_write(&self) -> bool {
        !matches!(
            self,
            Op::ReadSku { .. }
                | Op::ReadStock { .. }
                | Op::ReadOrder { .. }
                | Op::ReadWallet { .. }
                | Op::ReadKey { .. }
                | Op::ReadLedger
                | Op::ReadFeed { .. }
                | Op::ReadCategory { .. }
                | Op::ReadCategories { .. }
                | Op::OpenCart { .. }
                | Op::ReadSettings
                | Op::ReadUsage { .. }
                | Op::ReadPayment { .. }
                | Op::ReadRefund { .. }
                | Op::ReadShelves { .. }
                | Op::ReadStockCheck { .. }
        )
    }
}

/// The result of a call for the client.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    Yes {
        status: u16,
        answer: Answer,
    },
    /// A rule of the shop forbids it. The refusal is an entry of the log.
    Refused {
        status: u16,
        refusal: Refusal,
    },
    /// It definitely has no effect, for a reason outside the shop: a 5xx with `applied: false`, an
    /// invalid request, or a read that could not be served.
    NotDone {
        status: u16,
        code: String,
    },
    /// It may have been applied: there was no response, or one with `applied: "unknown"`.
    Unknown {
        status: Option<u16>,
        why: String,
    },
}

/// The content of a 2xx.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    Sku(Sku),
    /// Stock of each SKU of the request.
    Stocks(Vec<Stock>),
    Account(Account),
    Order(Order),
    /// The results of a batch, one per item.
    Orders(Vec<Item>),
    /// Sums of debits and credits.
    Ledger {
        debits: i64,
        credits: i64,
    },
    Feed(FeedPage),
    Category(Category),
    Categories(CategoryPage),
    /// Id of the removed object.
    Removed(String),
    Settings(Settings),
    ApiKey(ApiKey),
    Rule {
        id: String,
        version: u64,
    },
    /// Code of the claimed coupon.
    Coupon(String),
    Cart(Cart),
    MockOffered,
    Payment(Payment),
    Refund(Refund),
    Shelf(Shelf),
    Shelves(Shelves),
    /// A document of the workloads W12, W14 and W15.
    Document {
        id: Option<String>,
        version: u64,
        status: Option<String>,
    },
    /// Number of orders with a promotion, and the sum of their discounts.
    Usage {
        uses: i64,
        spent: i64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKey {
    pub id: String,
    pub secret: String,
}

/// The result of one item of a batch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Item {
    Order(Order),
    Refused(Refusal),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sku {
    pub id: String,
    pub code: String,
    pub price: i64,
    pub sellable: bool,
    /// Increases with every change, including those of stock.
    pub version: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stock {
    pub sku: String,
    pub on_hand: u64,
    pub reserved: u64,
    pub available: u64,
    /// Number of changes of stock.
    pub version: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    pub id: String,
    pub balance: i64,
    pub held: i64,
    pub version: u64,
}

/// A line of an order. A SKU that was named twice has one line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderLine {
    pub sku: String,
    pub quantity: u32,
    pub unit_price: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub id: String,
    pub account: String,
    /// The status as in the API, such as `PAID`.
    pub status: String,
    pub total: i64,
    /// `None` if nothing is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<i64>,
    pub lines: Vec<OrderLine>,
    /// Number of steps, which is 1 after the order was placed.
    pub version: u64,
    /// The order already had the requested status.
    #[serde(default)]
    pub no_change: bool,
    /// Every status with the log index of its step.
    pub steps: Vec<(String, u64)>,
}

/// A refusal with the compared values, if there are any.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// `INVENTORY_SHORTAGE`, `INSUFFICIENT_BALANCE`, `INVALID_TRANSITION`, `VERSION_MISMATCH`, …
    pub code: String,
    /// Also the figures of `PURCHASE_CAP_EXCEEDED`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shortages: Vec<Shortage>,
    /// Requested and available amount of `INSUFFICIENT_BALANCE`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub money: Option<(i64, i64)>,
    /// Current and requested status of `INVALID_TRANSITION`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transition: Option<(String, String)>,
    /// Expected and current version of `VERSION_MISMATCH`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<(u64, u64)>,
    /// Id of an object that prevents a removal (`IN_USE`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_by: Option<String>,
    /// The reason why a coupon or a cart cannot be used, such as `USES_EXHAUSTED`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shortage {
    pub sku: String,
    pub requested: u64,
    pub available: u64,
}

/// The role of a node when a fault hit it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    Leader,
    Follower,
    /// No leader was known, or the node was not running.
    Neither,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    pub node: NodeId,
    pub role: Role,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// `N1` … `N18`.
    pub nemesis: String,
    /// The variant, such as `leader isolated` or `power loss of all`.
    pub kind: String,
    pub from: Micros,
    pub until: Option<Micros>,
    pub targets: Vec<Target>,
    /// The nodes hit by each of several combined attacks (N18).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hits: BTreeMap<String, Vec<NodeId>>,
    pub in_flight: u64,
    /// Parameters that are needed to repeat it.
    #[serde(default)]
    pub detail: String,
}

impl Fault {
    /// Returns whether the fault is this attack, or a combination that contains it. N18 lists all
    /// of its attacks in its kind: `N6 power loss of all + N15 clock jumps`.
    pub fn is_of(&self, nemesis: &str) -> bool {
        let among = || self.kind.split(" + ").any(|one| one.split(' ').next() == Some(nemesis));
        self.nemesis == nemesis || (self.nemesis == "N18" && among())
    }

    /// Returns whether this attack, alone or in a combination, hits the node.
    pub fn hits(&self, nemesis: &str, node: NodeId) -> bool {
        let is_target = || self.targets.iter().any(|target| target.node == node);
        self.is_of(nemesis) && self.hits.get(nemesis).map_or_else(is_target, |nodes| nodes.contains(&node))
    }
}
