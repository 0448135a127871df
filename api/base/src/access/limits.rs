//! Limits on the number of requests that one client may send to this node.
//!
//! A client is the key of a program, a member of staff, a customer, or the address of anybody else.
//! Each has a number of requests per minute, and may send them at any pace. For each client one time is
//! stored: when all its requests would be over if they were spread evenly (the generic cell rate
//! algorithm). After that time the client need not be remembered.

use std::{
    collections::HashMap,
    net::{IpAddr, SocketAddr},
    str::FromStr,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_actors::network_of;
use agora_domain::{AccountId, SkuId, Uid};
use http::{Extensions, HeaderMap, HeaderName, HeaderValue};
use parking_lot::{Mutex, RwLock};
use serde_json::json;
use tokio::time::Instant;

use crate::{
    access::{auth::Principal, unlisted_proxy::UnlistedProxy},
    prometheus::MetricsPage,
    response::problem::{ApiResult, Code, Details, Problem},
};

const MINUTE_NS: u64 = 60_000_000_000;
/// Number of proxies that one request may have passed.
const PROXIES_PASSED_MAX: usize = 16;
/// The long work of a network has priority while it takes one part in this many of a processor's time.
pub(crate) const WORK_SHARE: u32 = 50;
/// Time over which the share of long work is averaged.
const WORK_PERIOD_NS: u64 = MINUTE_NS / 6;
const X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// How many requests clients may send to one node. 0 means that there is no limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LimitsConfig {
    /// For the shop's key in the configuration.
    pub shop_key_per_minute: u64,
    /// For each key of a program.
    pub key_per_minute: u64,
    /// For each member of staff and each customer.
    pub staff_per_minute: u64,
    /// For each address that sends no valid key. An IPv6 client has a whole /64 network.
    pub address_per_minute: u64,
    /// Writes, quotes and reads of carts of each customer, and of the guests at each address.
    pub buyer_writes_per_minute: u64,
    /// Unknown coupon codes from each customer and from each address, and as many invite and gift card codes.
    pub coupon_guesses_per_minute: u64,
    /// Registrations and new guests from each address.
    pub new_accounts_per_hour: u64,
    /// KiB of carts that each customer and each address may write. Each change stores the whole cart.
    pub cart_kib_per_day: u64,
    /// Requests of each client to an endpoint in a minute, by the name of its operation.
    pub endpoints: Vec<(&'static str, u64)>,
    /// Orders and reservations of all clients for each SKU.
    pub sku_orders_per_minute: u64,
    /// Open WebSockets and event streams.
    pub sockets_max: usize,
    /// Open WebSockets and event streams of each person, guest's order and key of a program.
    pub sockets_per_client: usize,
    /// Open WebSockets of the buyers at each address.
    pub sockets_per_address: usize,
    /// Maximum number of clients whose requests are counted.
    pub clients_max: usize,
    /// Proxies whose `X-Forwarded-For` is trusted.
    pub proxies: Vec<AddressRange>,
    /// Balancers that must begin each connection with a header of the PROXY protocol.
    pub proxy_protocol: Vec<AddressRange>,
}

impl Default for LimitsConfig {
    fn default() -> Self {
        Self {
            shop_key_per_minute: 0,
            key_per_minute: 600_000,
            staff_per_minute: 12_000,
            address_per_minute: 60_000,
            buyer_writes_per_minute: 600,
            coupon_guesses_per_minute: 10,
            new_accounts_per_hour: 120,
            cart_kib_per_day: 20_000,
            endpoints: Vec::new(),
            sku_orders_per_minute: 0,
            sockets_max: 8_000,
            sockets_per_client: 100,
            sockets_per_address: 1_000,
            clients_max: 100_000,
            proxies: Vec::new(),
            proxy_protocol: Vec::new(),
        }
    }
}

impl LimitsConfig {
    fn has_optional_limits(&self) -> bool {
        self.shop_key_per_minute > 0 || self.sku_orders_per_minute > 0 || !self.endpoints.is_empty()
    }
}

/// An address, or all addresses that begin with the same bits, such as `10.0.0.0/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AddressRange {
    first: IpAddr,
    /// Number of bits that all addresses have in common.
    bits: u32,
}

impl AddressRange {
    pub fn any_contains(ranges: &[Self], address: IpAddr) -> bool {
        ranges.iter().any(|range| range.contains(address))
    }

    pub fn contains(self, address: IpAddr) -> bool {
        let (different, length) = match (self.first, address) {
            (IpAddr::V4(a), IpAddr::V4(b)) => (u128::from(a.to_bits() ^ b.to_bits()), 32),
            (IpAddr::V6(a), IpAddr::V6(b)) => (a.to_bits() ^ b.to_bits(), 128),
            _ => return false,
        };
        different.checked_shr(length - self.bits).unwrap_or(0) == 0
    }
}

impl FromStr for AddressRange {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, &'static str> {
        let wrong = "not an IP address such as 10.0.0.5, or a range such as 10.0.0.0/8";
        let (address, bits) = text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
        let first: IpAddr = address.parse().map_err(|_| wrong)?;
        let length = if first.is_ipv4() { 32 } else { 128 };
        let bits = bits.map_or(Ok(length), str::parse).map_err(|_| wrong)?;
        if bits <= length { Ok(Self { first, bits }) } else { Err(wrong) }
    }
}

/// Address of the other end of a connection. The server adds it to every request.
#[derive(Clone, Copy, Debug)]
pub struct PeerAddress(pub IpAddr);

/// Whose requests are counted together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum LimitedClient {
    ShopKey,
    Key(Uid),
    Person(Uid),
    Address(IpAddr),
    /// All who order this SKU.
    Sku(SkuId),
}

impl LimitedClient {
    /// Names of the kinds of clients, in the order of their numbers.
    const SCOPES: [&str; 6] = ["shop_key", "key", "user", "ip", "sku", "endpoint"];

    fn number(self, action: LimitedAction) -> usize {
        match self {
            _ if matches!(action, LimitedAction::Endpoint(_)) => 5,
            Self::ShopKey => 0,
            Self::Key(_) => 1,
            Self::Person(_) => 2,
            Self::Address(_) => 3,
            Self::Sku(_) => 4,
        }
    }
}

/// The things of which a client has a limited number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum LimitedAction {
    Request,
    Write,
    CouponGuess,
    InviteGuess,
    GiftCardGuess,
    ShopPassword,
    NewAccount,
    RestockRequest,
    Revocation,
    Enquiry,
    SmsCode,
    VatCheck,
    RateCall,
    CartKib,
    PageView,
    LongWork,
    Endpoint(&'static str),
    Order,
}

type CounterKey = (LimitedClient, LimitedAction);

/// What a client may still send, for the headers of the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    limit: u64,
    remaining: u64,
    /// Time after which the client has all its requests again.
    reset: Duration,
}

impl Allowance {
    /// Keeps the headers of a refusal, which are those of the limit that was reached.
    pub fn write(self, headers: &mut HeaderMap) {
        let reset_s = u64::try_from(self.reset.as_millis().div_ceil(1_000)).unwrap_or(u64::MAX);
        for (name, value) in
            [("ratelimit-limit", self.limit), ("ratelimit-remaining", self.remaining), ("ratelimit-reset", reset_s)]
        {
            headers.entry(HeaderName::from_static(name)).or_insert(HeaderValue::from(value));
        }
    }
}

/// For each client the time at which its requests are over, in nanoseconds since the start.
///
/// When `recent` is full, it replaces `earlier`. So a client is forgotten only after as many others
/// have sent requests, and no request has to search for one to forget.
#[derive(Default)]
struct BusyClients {
    recent: HashMap<CounterKey, u64>,
    earlier: HashMap<CounterKey, u64>,
}

impl BusyClients {
    fn get_mut(&mut self, client: CounterKey, clients_max: usize) -> &mut u64 {
        if !self.recent.contains_key(&client) {
            let busy_until = self.earlier.remove(&client).unwrap_or(0);
            if self.recent.len() >= (clients_max / 2).max(1) {
                self.earlier = std::mem::take(&mut self.recent);
            }
            self.recent.insert(client, busy_until);
        }
        self.recent.entry(client).or_default()
    }
}

/// Counts the requests of all clients of this node.
pub struct RequestLimits {
    config: RwLock<Arc<LimitsConfig>>,
    has_optional_limits: AtomicBool,
    started: Instant,
    busy: Mutex<BusyClients>,
    /// Apart from the clients, so that invented SKUs cannot displace the counts of guesses.
    busy_skus: Mutex<BusyClients>,
    /// Rejected requests by [`LimitedClient::number`].
    rejected: [AtomicU64; LimitedClient::SCOPES.len()],
    pub unlisted_proxy: UnlistedProxy,
}

impl RequestLimits {
    pub fn new(config: LimitsConfig) -> Self {
        Self {
            has_optional_limits: config.has_optional_limits().into(),
            config: RwLock::new(Arc::new(config)),
            busy_skus: Mutex::default(),
            started: Instant::now(),
            busy: Mutex::default(),
            rejected: Default::default(),
            unlisted_proxy: UnlistedProxy::default(),
        }
    }

    pub fn config(&self) -> Arc<LimitsConfig> {
        Arc::clone(&self.config.read())
    }

    /// Replaces the limits. Each client keeps the share of its limit that it has used.
    pub fn reconfigure(&self, config: LimitsConfig) {
        let mut current = self.config.write();
        self.has_optional_limits.store(config.has_optional_limits(), Ordering::Relaxed);
        *current = Arc::new(config);
    }

    /// Whether a limit is set that is off by default. Without any, the shop's key takes no lock.
    pub(crate) fn has_optional_limits(&self) -> bool {
        self.has_optional_limits.load(Ordering::Relaxed)
    }

    /// Counts a request. `None` if there is no limit for its client.
    ///
    /// # Errors
    /// 429 with the time until the next request is allowed.
    pub fn count(
        &self,
        principal: Principal,
        headers: &HeaderMap,
        extensions: &Extensions,
    ) -> ApiResult<Option<Allowance>> {
        self.count_request("", principal, headers, extensions)
    }

    /// Counts a request like [`Self::count`], and for its endpoint. Returns the smaller allowance.
    pub(crate) fn count_request(
        &self,
        operation: &'static str,
        principal: Principal,
        headers: &HeaderMap,
        extensions: &Extensions,
    ) -> ApiResult<Option<Allowance>> {
        if matches!(principal, Principal::Shop) && !self.has_optional_limits() {
            return Ok(None);
        }
        let config = self.config();
        let (client, limit) = match principal {
            Principal::Admin => return Ok(None),
            Principal::Shop => (LimitedClient::ShopKey, config.shop_key_per_minute),
            Principal::Program(id) => (LimitedClient::Key(id), config.key_per_minute),
            Principal::Staff(id) | Principal::Customer(AccountId(id)) => {
                (LimitedClient::Person(id), config.staff_per_minute)
            }
            Principal::Anyone | Principal::GuestCart(_) | Principal::GuestOrder(_) => {
                let Some(network) = self.client_network(headers, extensions) else { return Ok(None) };
                (LimitedClient::Address(network), config.address_per_minute)
            }
        };
        let of_client = self.count_client((client, LimitedAction::Request), limit, 1)?;
        let Some((_, limit)) = config.endpoints.iter().find(|(name, _)| *name == operation) else {
            return Ok(of_client);
        };
        let of_endpoint = self.count_client((client, LimitedAction::Endpoint(operation)), *limit, 1)?;
        Ok(of_client.into_iter().chain(of_endpoint).min_by_key(|allowance| allowance.remaining))
    }

    /// Counts the lines of a request for their SKUs. A refused request uses nothing of its other SKUs.
    pub(crate) fn count_skus(&self, mut skus: Vec<SkuId>) -> ApiResult<()> {
        let limit = self.config().sku_orders_per_minute;
        skus.sort_unstable();
        for is_counted in [false, true] {
            for lines in skus.chunk_by(|one, next| one == next) {
                // One batch must not close a SKU for longer than a minute.
                let times = if is_counted { limit.min(lines.len() as u64) } else { 0 };
                self.count_client((LimitedClient::Sku(lines[0]), LimitedAction::Order), limit, times)?;
            }
        }
        Ok(())
    }

    /// Counts a write of a buyer. Other clients have no `network`, and are not counted.
    ///
    /// # Errors
    /// 429 with the time until the next write is allowed.
    pub fn count_write(&self, principal: Principal, network: Option<IpAddr>) -> ApiResult<()> {
        let Some(client) = buyer_clients(principal, network).next() else { return Ok(()) };
        self.count_client((client, LimitedAction::Write), self.config().buyer_writes_per_minute, 1).map(drop)
    }

    /// Counts a page view like a write, with a counter of its own, so that browsing never delays a purchase.
    ///
    /// # Errors
    /// 429 with the time until the next page view is allowed.
    pub fn count_page_view(&self, network: Option<IpAddr>) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::PageView), self.config().buyer_writes_per_minute, 1).map(drop)
    }

    /// Counts an account that a buyer creates, because each one has its own limits.
    ///
    /// # Errors
    /// 429 with the time until the next account is allowed.
    pub fn count_new_account(&self, network: Option<IpAddr>) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::NewAccount), self.config().new_accounts_per_hour, 1).map(drop)
    }

    /// Takes back [`Self::count_new_account`] for an account that was not created.
    pub fn release_new_account(&self, network: Option<IpAddr>) {
        let Some(client) = network.map(LimitedClient::Address) else { return };
        let config = self.config();
        let Some(interval) = (60 * MINUTE_NS).checked_div(config.new_accounts_per_hour) else { return };

        let mut busy = self.busy.lock();
        let busy_until = busy.get_mut((client, LimitedAction::NewAccount), config.clients_max);
        *busy_until = busy_until.saturating_sub(interval);
    }

    /// Counts a request for an e-mail about a sold-out SKU or the newsletter. Like an account, it names any address.
    ///
    /// # Errors
    /// 429 with the time until the next request is allowed.
    pub fn count_restock_request(&self, network: Option<IpAddr>) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::RestockRequest), self.config().new_accounts_per_hour, 1).map(drop)
    }

    /// Counts a request to VIES, which can block a shop that sends too many.
    pub(crate) fn count_vat_check(&self, network: Option<IpAddr>, per_hour: u64) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::VatCheck), per_hour, 1).map(drop)
    }

    /// Counts a question to an app, for which the shop may pay.
    pub(crate) fn count_rate_call(&self, network: Option<IpAddr>, per_hour: u64) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::RateCall), per_hour, 1).map(drop)
    }

    /// Counts a consumer's withdrawal, which names any address and can become a task for staff.
    ///
    /// # Errors
    /// 429 with the time until the next one is allowed.
    pub fn count_revocation(&self, network: Option<IpAddr>) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::Revocation), self.config().new_accounts_per_hour, 1).map(drop)
    }

    /// Counts a message from the contact form.
    ///
    /// # Errors
    /// 429 with the time until the next one is allowed.
    pub fn count_enquiry(&self, network: Option<IpAddr>) -> ApiResult<()> {
        const PER_HOUR_MAX: u64 = 5;
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        let per_hour = self.config().new_accounts_per_hour.min(PER_HOUR_MAX);
        self.count_client((client, LimitedAction::Enquiry), per_hour, 1).map(drop)
    }

    /// Counts a code by SMS, for which the shop pays.
    ///
    /// # Errors
    /// 429 with the time until the next code is allowed.
    pub fn count_sms(&self, network: Option<IpAddr>, per_hour: u64) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::SmsCode), per_hour, 1).map(drop)
    }

    /// Counts unknown coupon codes. Those of a customer also count for the address, because anybody
    /// can register many times.
    ///
    /// # Errors
    /// 429 if the buyer had no guess left, whatever the value of `unknown`.
    pub fn count_guesses(&self, principal: Principal, network: Option<IpAddr>, unknown: u64) -> ApiResult<()> {
        for client in buyer_clients(principal, network) {
            self.count_client((client, LimitedAction::CouponGuess), self.config().coupon_guesses_per_minute, unknown)?;
        }
        Ok(())
    }

    /// Counts unknown invite codes like [`Self::count_guesses`], with a counter of their own.
    ///
    /// # Errors
    /// 429 if the buyer had no guess left, whatever the value of `unknown`.
    pub fn count_invite_guesses(&self, principal: Principal, network: Option<IpAddr>, unknown: u64) -> ApiResult<()> {
        for client in buyer_clients(principal, network) {
            self.count_client((client, LimitedAction::InviteGuess), self.config().coupon_guesses_per_minute, unknown)?;
        }
        Ok(())
    }

    /// Counts unknown codes of gift cards like [`Self::count_guesses`], with a counter of their own.
    ///
    /// # Errors
    /// 429 if the client had no guess left, whatever the value of `unknown`.
    pub fn count_card_guesses(
        &self,
        principal: Principal,
        network: Option<IpAddr>,
        order: Option<Uid>,
        unknown: u64,
    ) -> ApiResult<()> {
        /// A program passes on the typing errors of all its buyers.
        const BUYERS_PER_KEY: u64 = 10;

        let count = |client: LimitedClient, buyers: u64| {
            let limit = self.config().coupon_guesses_per_minute.saturating_mul(buyers);
            self.count_client((client, LimitedAction::GiftCardGuess), limit, unknown).map(drop)
        };
        // One buyer must not use up the guesses of a key.
        if let Some(order) = order.filter(|_| principal.actor().is_program()) {
            count(LimitedClient::Person(order), 1)?;
        }
        match principal {
            Principal::Shop => count(LimitedClient::ShopKey, BUYERS_PER_KEY),
            Principal::Program(id) => count(LimitedClient::Key(id), BUYERS_PER_KEY),
            Principal::Staff(id) => count(LimitedClient::Person(id), 1),
            _ => buyer_clients(principal, network).try_for_each(|client| count(client, 1)),
        }
    }

    /// Counts wrong passwords of a closed shop like [`Self::count_guesses`], with a counter of their own.
    ///
    /// # Errors
    /// 429 if the visitor had no guess left, whatever the value of `wrong`.
    pub fn count_shop_passwords(&self, network: Option<IpAddr>, wrong: u64) -> ApiResult<()> {
        let Some(client) = network.map(LimitedClient::Address) else { return Ok(()) };
        self.count_client((client, LimitedAction::ShopPassword), self.config().coupon_guesses_per_minute, wrong)
            .map(drop)
    }

    /// Counts the size of a cart that a buyer writes, because the change feed keeps it permanently.
    ///
    /// # Errors
    /// 429 with the time until the next change is allowed.
    pub fn count_cart(&self, principal: Principal, network: Option<IpAddr>, bytes: usize) -> ApiResult<()> {
        let kib = bytes.div_ceil(1_024) as u64;
        for client in buyer_clients(principal, network) {
            self.count_client((client, LimitedAction::CartKib), self.config().cart_kib_per_day, kib)?;
        }
        Ok(())
    }

    /// Whether a network is within its share of [long work](crate::long_work).
    pub fn has_work_left(&self, network: Option<IpAddr>) -> bool {
        self.charge_work(network, Duration::ZERO)
    }

    /// Adds processor time that a network has used, and returns whether it is still within its share.
    /// A minute without work clears any debt.
    pub fn charge_work(&self, network: Option<IpAddr>, used: Duration) -> bool {
        let Some(client) = network.map(LimitedClient::Address) else { return true };
        let now = nanos(self.started.elapsed());
        let clients_max = self.config.read().clients_max;

        let mut busy = self.busy.lock();
        let busy_until = busy.get_mut((client, LimitedAction::LongWork), clients_max);
        let ahead = busy_until.saturating_sub(now).saturating_add(nanos(used).saturating_mul(WORK_SHARE.into()));
        *busy_until = now.saturating_add(ahead.min(MINUTE_NS));
        ahead <= WORK_PERIOD_NS
    }

    /// Counts `times` actions, if the client is allowed at least one more.
    fn count_client(&self, (client, action): CounterKey, limit: u64, times: u64) -> ApiResult<Option<Allowance>> {
        if limit == 0 {
            return Ok(None);
        }
        let now = nanos(self.started.elapsed());
        let (period_ns, what) = match action {
            LimitedAction::Request | LimitedAction::LongWork => (MINUTE_NS, "requests in a minute"),
            LimitedAction::Endpoint(_) => (MINUTE_NS, "requests to this endpoint in a minute"),
            LimitedAction::Order => (MINUTE_NS, "orders of all buyers for one SKU in a minute"),
            LimitedAction::Write => (MINUTE_NS, "writes and quotes in a minute"),
            LimitedAction::PageView => (MINUTE_NS, "page views in a minute"),
            LimitedAction::CouponGuess => (MINUTE_NS, "unknown coupon codes in a minute"),
            LimitedAction::GiftCardGuess => (MINUTE_NS, "unknown gift card codes in a minute"),
            LimitedAction::InviteGuess => (MINUTE_NS, "unknown invite codes in a minute"),
            LimitedAction::ShopPassword => (MINUTE_NS, "wrong passwords of the shop in a minute"),
            LimitedAction::NewAccount => (60 * MINUTE_NS, "new accounts in an hour"),
            LimitedAction::Enquiry => (60 * MINUTE_NS, "enquiries in an hour"),
            LimitedAction::Revocation => (60 * MINUTE_NS, "withdrawals from orders in an hour"),
            LimitedAction::RestockRequest => (60 * MINUTE_NS, "requests for e-mails in an hour"),
            LimitedAction::SmsCode => (60 * MINUTE_NS, "codes by SMS in an hour"),
            LimitedAction::RateCall => (60 * MINUTE_NS, "requests for fees and tax rates in an hour"),
            LimitedAction::VatCheck => (60 * MINUTE_NS, "checks of VAT ids in an hour"),
            LimitedAction::CartKib => (24 * 60 * MINUTE_NS, "KiB of changed carts in a day"),
        };
        let interval = (period_ns / limit).max(1);
        let clients_max = self.config.read().clients_max;
        let mut busy = if action == LimitedAction::Order { self.busy_skus.lock() } else { self.busy.lock() };
        let busy_until = busy.get_mut((client, action), clients_max);
        let from = now.max(*busy_until);
        let ahead = from.saturating_add(interval).saturating_sub(now);
        if ahead <= period_ns {
            *busy_until = from.saturating_add(interval.saturating_mul(times));
            let remaining = (period_ns - ahead) / interval;
            return Ok(Some(Allowance { limit, remaining, reset: Duration::from_nanos(ahead) }));
        }
        drop(busy);
        let number = client.number(action);
        self.rejected[number].fetch_add(1, Ordering::Relaxed);
        let detail = format!("more than {limit} {what}: wait, and send them more slowly");
        let mut details = json!({"scope": LimitedClient::SCOPES[number], "limit": limit});
        if let LimitedClient::Sku(sku) = client {
            details["sku_id"] = sku.to_string().into();
        }
        let problem = Problem::new(Code::RateLimited, detail).with(Details::Coded(details));
        Err(problem.after(Duration::from_nanos(ahead - period_ns)))
    }

    /// Returns the part of the client's address by which it is counted.
    pub fn client_network(&self, headers: &HeaderMap, extensions: &Extensions) -> Option<IpAddr> {
        self.client_address(headers, extensions).map(network_of)
    }

    /// Returns the address of the client. Every proxy appends the address from which it has received
    /// the request, so the last one that is not a proxy of ours is right, and those before it may be
    /// invented.
    pub fn client_address(&self, headers: &HeaderMap, extensions: &Extensions) -> Option<IpAddr> {
        let mut client = extensions.get::<PeerAddress>()?.0.to_canonical();
        if !headers.contains_key(X_FORWARDED_FOR) {
            return Some(client);
        }
        let config = self.config();
        let is_proxy = |address: IpAddr| AddressRange::any_contains(&config.proxies, address);
        let lists = headers.get_all(X_FORWARDED_FOR).iter().rev().map(|list| list.to_str().unwrap_or_default());
        let mut passed = lists.flat_map(|list| list.rsplit(',')).map(str::trim).take(PROXIES_PASSED_MAX);
        while is_proxy(client) {
            let Some(before) = passed.next().and_then(read_address) else { break };
            client = before;
        }
        if !is_proxy(client) && passed.next().is_some() {
            self.unlisted_proxy.notice(client);
        }
        Some(client)
    }

    /// Writes the number of rejected requests, including the attempts during a pause for wrong
    /// passwords, and whether a proxy is missing in the configuration.
    pub fn write(&self, page: &mut MetricsPage, paused_passwords: u64) {
        const NAME: &str = "agora_requests_limited_total";
        page.head(NAME, "counter", "Requests rejected because their client had sent too many.");
        for (scope, rejected) in LimitedClient::SCOPES.iter().zip(&self.rejected) {
            page.sample(NAME, &format!("scope=\"{scope}\""), rejected.load(Ordering::Relaxed));
        }
        page.sample(NAME, "scope=\"password\"", paused_passwords);
        let help = "1 if a proxy that is not in limits.proxies has sent a request in the last hour.";
        page.gauge("agora_proxy_unlisted", help, self.unlisted_proxy.address().is_some().into());
    }
}

fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// Returns the customer, if one has signed in, and then the address.
fn buyer_clients(principal: Principal, network: Option<IpAddr>) -> impl Iterator<Item = LimitedClient> {
    let customer = if let Principal::Customer(id) = principal { Some(LimitedClient::Person(id.0)) } else { None };
    customer.into_iter().chain(network.map(LimitedClient::Address))
}

/// Reads an address from `X-Forwarded-For`. Some proxies add the port.
fn read_address(text: &str) -> Option<IpAddr> {
    let address = text.parse().ok().or_else(|| text.parse::<SocketAddr>().ok().map(|address| address.ip()));
    address.map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_has_all_its_requests_again_after_a_minute() {
        let limits = RequestLimits::new(LimitsConfig { staff_per_minute: 3, ..LimitsConfig::default() });
        let count = |id: u128| limits.count(Principal::Staff(Uid(id)), &HeaderMap::new(), &Extensions::new());
        let remaining = |id| count(id).map(|left| left.unwrap().remaining).map_err(|problem| problem.retry_after);
        assert_eq!([remaining(1), remaining(1), remaining(1)], [Ok(2), Ok(1), Ok(0)]);
        assert_eq!(remaining(1), Err(Some(Duration::from_secs(20))));
        assert_eq!(remaining(2), Ok(2), "another member of staff");
        tokio::time::advance(Duration::from_secs(20)).await;
        assert_eq!((remaining(1), remaining(1).is_err()), (Ok(0), true));
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!(remaining(1), Ok(2));
        let mut page = MetricsPage::default();
        limits.write(&mut page, 0);
        assert!(page.0.contains("agora_requests_limited_total{scope=\"user\"} 2"), "{}", page.0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_limited_number_of_clients_is_remembered_and_busy_ones_longest() {
        let config = LimitsConfig { key_per_minute: 1_000, clients_max: 100, ..LimitsConfig::default() };
        let limits = RequestLimits::new(config);
        let count = |id| limits.count(Principal::Program(Uid(id)), &HeaderMap::new(), &Extensions::new()).unwrap();
        for id in 1..=500 {
            count(id);
            assert_eq!(count(0).unwrap().remaining, 1_000 - u64::try_from(id).unwrap());
        }
        let busy = limits.busy.lock();
        assert!(busy.recent.len() + busy.earlier.len() <= 100);
    }

    #[test]
    fn only_listed_proxies_name_the_client() {
        let proxies = ["10.0.0.0/8", "2001:db8::7"].map(|range| range.parse().unwrap()).to_vec();
        let limits = RequestLimits::new(LimitsConfig { proxies, ..LimitsConfig::default() });
        let client = |peer: &str, forwarded: &[&'static str]| {
            let mut extensions = Extensions::new();
            extensions.insert(PeerAddress(address(peer)));
            let headers = forwarded.iter().map(|list| (X_FORWARDED_FOR, HeaderValue::from_static(list)));
            limits.client_address(&headers.collect(), &extensions).unwrap()
        };
        for (peer, forwarded, expected) in [
            ("203.0.113.9", &["198.51.100.1"][..], "203.0.113.9"),
            ("10.0.0.1", &[], "10.0.0.1"),
            ("10.0.0.1", &["198.51.100.1"], "198.51.100.1"),
            ("::ffff:10.0.0.1", &["198.51.100.1"], "198.51.100.1"),
            ("10.0.0.1", &["192.0.2.66, 198.51.100.1, 10.2.3.4"], "198.51.100.1"),
            ("10.0.0.1", &["192.0.2.66", "198.51.100.1:5000"], "198.51.100.1"),
            ("2001:db8::7", &["[2001:db8::9]:80"], "2001:db8::9"),
            ("10.0.0.1", &["198.51.100.1, unknown"], "10.0.0.1"),
        ] {
            assert_eq!(client(peer, forwarded), address(expected), "{peer} {forwarded:?}");
        }
        assert_eq!(limits.client_address(&HeaderMap::new(), &Extensions::new()), None);
    }

    #[test]
    fn ranges_contain_the_addresses_with_the_same_beginning() {
        for (range, inside, outside) in [
            ("10.1.2.3", "10.1.2.3", "10.1.2.2"),
            ("10.1.0.0/16", "10.1.255.255", "10.2.0.0"),
            ("2001:db8::/32", "2001:db8:ffff::1", "2001:db9::"),
            ("0.0.0.0/0", "255.255.255.255", "::1"),
            ("::/0", "::1", "127.0.0.1"),
        ] {
            let range: AddressRange = range.parse().unwrap();
            assert!(range.contains(address(inside)) && !range.contains(address(outside)), "{range:?}");
        }
        for bad in ["", "10.0.0", "10.0.0.0/33", "10.0.0.0/-1", "::/129", "proxy", "10.0.0.1:80"] {
            assert!(bad.parse::<AddressRange>().is_err(), "{bad}");
        }
        assert_eq!(network_of(address("2001:db8:1:2:3:4:5:6")), address("2001:db8:1:2::"));
    }
}
