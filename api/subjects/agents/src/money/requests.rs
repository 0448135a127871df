//! The request for a withdrawal, and the terms that its form shows.

use std::fmt;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        auth::{Access, Principal},
        identity,
        permissions::OpenTo,
    },
    documents::{self, json_text},
    endpoint::{Call, Endpoint, Valid, node_rules::mock_refusal},
    request::{
        check::Check,
        headers::Reading,
        inputs::{GivenId, Label, Unchecked},
    },
    response::{
        money::{GivenMoney, MoneyView},
        problem::{ApiResult, Code, Details, FieldError, Problem},
        text::Text,
        typed::{Created, Json},
    },
    vault::KeyVault,
};
use agora_connectors::ProviderKeys;
use agora_domain::{
    AccountId, Currency, ErrorText, Money,
    agents::{Agent, NewWithdrawal, PayeeAccount, Withdrawal, WithdrawalChannel, WithdrawalRules},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    payments::ProviderAccount,
    people::Permission,
};
use http::Method;
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    balances::{self, ChosenBalance, for_agents, shop_zone},
    withdrawals::{PATH, WithdrawalView, show_written},
};
use crate::{
    access::{own_agent, visible_agent},
    inputs::GivenAgent,
};

/// Maximum length of each field of a payee's account, in characters.
const ACCOUNT_CHARS_MAX: usize = 100;
/// Smallest payout that WeChat Pay transfers, in fen.
const WECHAT_PAYOUT_MINOR_MIN: i64 = 10;
/// Payout from which WeChat Pay requires the payee's name, in fen.
const WECHAT_NAME_FROM_MINOR: i64 = 200_000;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        for_agents(Endpoint::get(
            "/api/v2/agents/{agent_id}/withdrawal-terms",
            Access::Shop,
            "getWithdrawalTerms",
            terms,
        ))
        .about("Returns the channels, the limits and the fee of withdrawals, and what an agent can withdraw now.")
        .reads(&["currency"])
        .describes(balances::parameter),
        Endpoint::write(Method::POST, PATH, "createWithdrawal", create)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Requests a withdrawal, and moves its amount from `available` to `withdrawing`."),
    ]
}

/// Returns the present day of the shop, such as `2026-11-20`.
fn today(call: &Call, view: &ReadView) -> ApiResult<String> {
    Ok(shop_zone(call, view)?.0.written(call.api.shop.now_ms(), "%Y-%m-%d"))
}

/// What the form of a withdrawal needs. A limit is null if there is none.
#[derive(Serialize, JsonSchema)]
struct WithdrawalTerms {
    currency: Text<Currency>,
    /// The channels that the agent can choose.
    channels: Vec<WithdrawalChannel>,
    /// The fee in basis points of the amount, rounded down. The payee receives the rest.
    fee_bps: u32,
    /// The smallest withdrawal.
    min: Option<MoneyView>,
    /// The largest withdrawal.
    max: Option<MoneyView>,
    /// The maximum sum of an agent's withdrawals in a day of the shop.
    daily_limit: Option<MoneyView>,
    /// The part of `daily_limit` that is not used yet.
    left_today: Option<MoneyView>,
    /// Released money that no withdrawal has taken.
    available: MoneyView,
    /// The largest amount that the agent can request now; 0 if that is below `min`.
    withdrawable: MoneyView,
    /// WeChat Pay's own limits, as amounts that include the fee. Null unless `wechat` is among the channels.
    wechat: Option<WechatPayoutTerms>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct WechatPayoutTerms {
    /// The smallest withdrawal that WeChat Pay transfers.
    min: MoneyView,
    /// The largest withdrawal that WeChat Pay transfers; null if the shop knows no limit.
    max: Option<MoneyView>,
    /// WeChat Pay's daily limit for one payee, less the withdrawals that are open or were paid today; null if
    /// the shop knows no limit.
    left_today: Option<MoneyView>,
    /// From this amount, the request needs the payee's real name in `account.name`.
    account_name_required_from: MoneyView,
}

async fn terms(call: Call) -> ApiResult<Json<WithdrawalTerms>> {
    let view = call.view(Reading::One).await?;
    let ChosenBalance { id, currency, .. } = ChosenBalance::read(&call, &view)?;
    let (shop, balance) = (call.api.shop.rules()?, view.agent_balance(id.uid(), currency)?);
    let rules = &shop.agents.withdrawals;
    let limit = |minor: Option<i64>| minor.filter(|_| currency == shop.pricing.set().currency);
    let left_minor = limit(rules.left_today_minor(balance.requested_minor(&today(&call, &view)?)));
    let most_minor = limit(rules.max_minor).into_iter().chain(left_minor).fold(balance.available_minor, i64::min);
    let is_enough = limit(rules.min_minor).is_none_or(|min_minor| most_minor >= min_minor);
    let mut channels = rules.channels.clone();
    channels.retain(|channel| *channel != WithdrawalChannel::Mock || !call.api.config.is_production);
    if wechat_merchant(&view, currency)?.is_none() {
        channels.retain(|channel| *channel != WithdrawalChannel::Wechat);
    }
    let money = |minor| MoneyView::from(Money::new(minor, currency));
    let allowance = view.wechat_allowance(id.uid(), rules, call.api.shop.now_ms())?;
    let wechat = channels.contains(&WithdrawalChannel::Wechat).then(|| WechatPayoutTerms {
        min: money(rules.amount_minor_for(WECHAT_PAYOUT_MINOR_MIN)),
        max: allowance.max_minor.map(money),
        left_today: allowance.daily_limit_minor.map(money),
        account_name_required_from: money(rules.amount_minor_for(WECHAT_NAME_FROM_MINOR)),
    });
    let body = WithdrawalTerms {
        currency: Text(currency),
        channels,
        fee_bps: rules.fee_bps,
        min: limit(rules.min_minor).map(money),
        max: limit(rules.max_minor).map(money),
        daily_limit: limit(rules.daily_limit_minor).map(money),
        left_today: left_minor.map(money),
        available: money(balance.available_minor),
        withdrawable: money(if is_enough { most_minor } else { 0 }),
        wechat,
    };
    Ok(Json::new(&body).read(&view))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewWithdrawal")]
struct WithdrawalBody {
    /// Required for staff and programs.
    agent_id: Option<GivenAgent>,
    amount: GivenMoney<1>,
    #[schemars(with = "WithdrawalChannel")]
    channel: String,
    /// Required for `bank_transfer` and `alipay`. A text counts as `number`. `wechat` rejects a `number`, and
    /// needs the payee's real name in `name` for a payout from 2,000 yuan.
    account: Option<GivenPayee>,
    /// In place of `account`: an earlier withdrawal of this agent by the same channel, whose account is used
    /// again.
    same_account_as: Option<GivenId<DocumentId<Withdrawal>>>,
    /// For `wechat`: the app in which the agent will confirm the transfer. Default: the first of the merchant's
    /// apps in which the agent has signed in.
    app_id: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(untagged, deny_unknown_fields, expecting = "expected a text, or an object with number, name and bank")]
#[schemars(inline, transform = exclusive_variants)]
enum GivenPayee {
    /// A newtype variant would also accept an array.
    #[schemars(with = "PayeeDetails", description = "")]
    Details {
        number: PayeeLine,
        name: PayeeLine,
        bank: PayeeLine,
    },
    Number(Label<ACCOUNT_CHARS_MAX>),
}

fn exclusive_variants(schema: &mut Schema) {
    let variants = schema.remove("anyOf");
    schema.insert("oneOf".to_owned(), variants.into());
}

#[derive(Default, JsonSchema)]
#[schemars(deny_unknown_fields)]
struct PayeeDetails {
    /// The number at the bank, or the login at Alipay. For WeChat, the shop fills in the openid.
    number: PayeeLine,
    /// The holder of the account.
    name: PayeeLine,
    /// The name of the bank.
    bank: PayeeLine,
}

type PayeeLine = Option<Label<ACCOUNT_CHARS_MAX>>;

/// A checked body. The number of the account is empty if there was none.
struct WantedWithdrawal {
    agent_id: Option<DocumentId<Agent>>,
    amount: Money,
    channel: WithdrawalChannel,
    account: PayeeAccount,
    same_account_as: Option<DocumentId<Withdrawal>>,
}

impl Unchecked for WithdrawalBody {
    type Valid = WantedWithdrawal;

    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<WantedWithdrawal> {
        let agent_id = check.value("/agent_id", self.agent_id);
        let amount = check.read("/amount", self.amount);
        let channel = WithdrawalChannel::ALL.into_iter().find(|one| self.channel.eq_ignore_ascii_case(one.as_str()));
        if channel.is_none() {
            let names = WithdrawalChannel::ALL.map(WithdrawalChannel::as_str).join(", ");
            check.wrong("/channel", "INVALID", ErrorText::new("must be one of {values}").with("values", names));
        }
        let is_copied = self.same_account_as.is_some();
        let same_account_as = check.value("/same_account_as", self.same_account_as);
        if is_copied && self.account.is_some() {
            check.wrong("/account", "INVALID", "must be absent if an earlier account is used");
        }
        let (number_at, details) = match self.account {
            None => ("/account", PayeeDetails::default()),
            Some(GivenPayee::Number(number)) => {
                ("/account", PayeeDetails { number: Some(number), ..PayeeDetails::default() })
            }
            Some(GivenPayee::Details { number, name, bank }) => {
                ("/account/number", PayeeDetails { number, name, bank })
            }
        };
        if details.number.is_none() && !is_copied && channel.is_some_and(WithdrawalChannel::is_manual) {
            check.wrong(number_at, "REQUIRED", "is required for this channel");
        }
        if details.number.is_some() && channel == Some(WithdrawalChannel::Wechat) {
            let message = "must not be sent for wechat, which pays the agent's openid: send only account.name";
            check.wrong(number_at, "INVALID", message);
        }
        let account = PayeeAccount {
            number: check.value(number_at, details.number).unwrap_or_default(),
            name: check.value("/account/name", details.name),
            bank: check.value("/account/bank", details.bank),
            app_id: self.app_id.filter(|_| channel == Some(WithdrawalChannel::Wechat)),
        };
        if channel == Some(WithdrawalChannel::BankTransfer) && !account.number.is_empty() && !account.has_bank_number()
        {
            check.wrong(
                number_at,
                "INVALID",
                "must be a valid IBAN, or an account number of digits, letters, spaces and hyphens",
            );
        }
        Some(WantedWithdrawal { agent_id, amount: amount?, channel: channel?, account, same_account_as })
    }
}

/// Returns the account of an earlier withdrawal. The error does not reveal whether another agent has it.
fn earlier_account(
    view: &ReadView,
    vault: &KeyVault,
    id: DocumentId<Withdrawal>,
    (agent_id, channel): (DocumentId<Agent>, WithdrawalChannel),
) -> ApiResult<PayeeAccount> {
    let earlier = view.content::<Withdrawal>(id.uid())?.filter(|one| !one.is_account_unconfirmed);
    let earlier = earlier.filter(|one| one.agent_id == agent_id && one.channel == channel && channel.is_manual());
    let fields = earlier.and_then(|one| vault.decrypt(&one.encrypted_account?));
    fields.and_then(|fields| PayeeAccount::from_fields(fields.0)).ok_or_else(|| {
        let message = "must be a withdrawal of this agent to an account of this channel";
        Problem::invalid(FieldError::body("/same_account_as", "INVALID", message))
    })
}

/// Returns the shop's active account at WeChat Pay, if it can pay out this currency.
fn wechat_merchant(
    view: &ReadView,
    currency: Currency,
) -> ApiResult<Option<(DocumentId<ProviderAccount>, ProviderAccount)>> {
    let found = view.document_by_code::<ProviderAccount>(WithdrawalChannel::Wechat.as_str())?;
    let Some(document) = found.filter(|_| currency == Currency::CNY) else { return Ok(None) };
    Ok(Some((document.id.into(), document.read()?)))
}

/// Returns the merchant's account that pays, and the payee with an openid that a sign-in has proven.
fn wechat_payee(
    view: &ReadView,
    customer: AccountId,
    wanted: &WantedWithdrawal,
) -> ApiResult<(DocumentId<ProviderAccount>, PayeeAccount)> {
    let unavailable = |reason: &str, detail: &'static str| {
        let details = json!({"channel": WithdrawalChannel::Wechat, "reason": reason});
        Problem::new(Code::PaymentMethodUnavailable, detail).with(Details::Coded(details))
    };
    let Some((id, merchant)) = wechat_merchant(view, wanted.amount.currency)? else {
        return Err(unavailable("ACCOUNT", "the shop cannot pay this currency through WeChat: choose another channel"));
    };
    for app_id in merchant.app_ids() {
        let is_wanted = wanted.account.app_id.as_deref().is_none_or(|named| named == app_id);
        if is_wanted && let Some(number) = view.wechat_openid(customer, app_id)? {
            let name = wanted.account.name.clone();
            return Ok((id, PayeeAccount { number, name, bank: None, app_id: Some(app_id.to_owned()) }));
        }
    }
    Err(unavailable("OPENID", "the agent's account is not linked to WeChat: sign in with WeChat first"))
}

/// Refuses a transfer that WeChat Pay would refuse after the approval.
fn check_wechat_transfer(rules: &WithdrawalRules, wanted: &WantedWithdrawal) -> ApiResult<()> {
    let amount = wanted.amount;
    let [min, named] = [WECHAT_PAYOUT_MINOR_MIN, WECHAT_NAME_FROM_MINOR]
        .map(|payout_minor| Money::new(rules.amount_minor_for(payout_minor), amount.currency));
    if amount.minor < min.minor {
        let detail = format!("the smallest withdrawal by WeChat is {min}, requested {amount}");
        let details = json!({"requested": MoneyView::from(amount), "min": MoneyView::from(min)});
        return Err(Problem::new(Code::WithdrawalBelowMin, detail).with(Details::Coded(details)));
    }
    let mut check = Check::default();
    if amount.minor >= named.minor && wanted.account.name.is_none() {
        let message =
            ErrorText::new("is required for wechat from {named}: send the payee's real name").with("named", named);
        check.wrong("/account/name", "REQUIRED", message);
    }
    Ok(check.done(Some(()))?)
}

async fn create(call: Call, Valid(mut wanted): Valid<WithdrawalBody>) -> ApiResult<Created<WithdrawalView>> {
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let (agent_id, agent) = match (wanted.agent_id, call.principal()) {
        (Some(id), _) => (id, visible_agent(&call, &view, id)?),
        (None, Principal::Customer(_)) => own_agent(&call, &view)?,
        (None, _) => return Err(Problem::invalid(FieldError::body("/agent_id", "REQUIRED", "is required"))),
    };
    let vault = KeyVault::new(&call.api.config.keyring);
    if let Some(id) = wanted.same_account_as {
        wanted.account = earlier_account(&view, &vault, id, (agent_id, wanted.channel))?;
    }
    let encrypt = |account: &PayeeAccount| vault.encrypt(&ProviderKeys(account.clone().into_fields()));
    let WantedWithdrawal { amount, channel, .. } = wanted;
    // The command also depends on the day. The stored fingerprint must not allow guessing the account.
    let key = call.key_of_content(json_text(&(agent_id, amount, channel, encrypt(&wanted.account))).as_bytes())?;
    if channel == WithdrawalChannel::Mock && call.api.config.is_production && !call.is_retry(&view)? {
        return Err(mock_refusal());
    }
    // A retry gets its stored response, even if WeChat is no longer available.
    let (provider_account_id, account) = if channel == WithdrawalChannel::Wechat && !call.is_retry(&view)? {
        let (merchant, payee) = wechat_payee(&view, agent.customer_id, &wanted)?;
        check_wechat_transfer(&call.api.shop.rules()?.agents.withdrawals, &wanted)?;
        (Some(merchant), Some(payee))
    } else {
        (None, channel.is_manual().then_some(wanted.account))
    };
    // The flow compares texts, and that of the last payout may still have an earlier key.
    let last = view.latest::<Withdrawal>(Withdrawal::paid_payees_of(agent_id.uid()))?;
    let encrypted = account.as_ref().map(encrypt);
    let same = last
        .and_then(|(_, last)| last.encrypted_account)
        .filter(|text| encrypted.is_some() && vault.renewed(text) == encrypted);
    let new = NewWithdrawal {
        agent_id,
        amount,
        channel,
        encrypted_account: same.or(encrypted),
        account: account.as_ref().map(PayeeAccount::masked),
        provider_account_id,
        day: today(&call, &view)?,
    };
    drop(view);
    // The flow makes the content from this.
    let operation = DocumentOperation::Create(json_text(&new));
    let written = call.write_under(key, DocumentRequest::of_kind(Withdrawal::KIND.number, None, operation)).await?;
    Ok(show_written(&written)?.at(documents::location::<Withdrawal>(&written, PATH)?))
}
