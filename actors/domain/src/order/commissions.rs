//! The commissions of an order, as a pure function of what is left of it.
//!
//! Invariants: no line earns more than it did when the order was paid, and a cancelled order earns
//! nothing. Shipping, deposits, gift cards and money that is withheld for gifts never count.

use super::{
    agents::{LevelAgent, OrderAgents},
    parts::Part,
    refund_calculation::Refundable,
    refund_shares::{LineShare, RefundShares},
    state::Order,
};
use crate::{
    id::Uid,
    money::Money,
    pricing::{WHOLE_BPS, WHOLE_PPM, round},
};

/// The commission of one agent for one order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LevelCommission {
    /// Id of its document.
    pub id: Uid,
    pub agent: Uid,
    /// Distance from the buyer; 0 for the credit of an agent's own purchase.
    pub level: u32,
    /// 0 at level 0.
    pub rate_bps: u32,
    /// One for each line of the order.
    pub lines: Vec<LineCommission>,
    /// The commission before any refund; above 0.
    pub earned: Money,
    /// The sum of the lines. It grows again when a lost dispute is won.
    pub amount: Money,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LineCommission {
    /// Position in the order, from 1.
    pub line_id: u32,
    /// The commission on what is left of the line.
    pub amount: Money,
}

impl Order {
    pub fn agents(&self) -> Option<&OrderAgents> {
        self.latest(|part| if let Part::Agents(agents) = part { Some(agents.as_ref()) } else { None })
    }

    /// Whether an agent has bought for the own account, and earns the difference to the tier's prices.
    pub fn has_credit(&self) -> bool {
        self.agents().is_some_and(|agents| agents.credit.is_some())
    }

    /// Returns the agent whose stock receives the goods.
    pub fn restock_of(&self) -> Option<Uid> {
        self.latest(|part| if let Part::Restock(agent) = part { Some(*agent) } else { None })
    }

    /// Returns the unit price that the buyer's tier would have had, if the difference is credited.
    /// The line must exist. A gift has no such price.
    pub fn agent_price(&self, line_id: u32) -> Option<Money> {
        let (prices, at) = (&self.agents()?.credit.as_ref()?.prices, line_id as usize - 1);
        let is_gift = self.bill().is_some_and(|bill| bill.lines[at].gift);
        // An edit can give a SKU several lines. Its prices are in the order of the lines.
        let (_, minor) =
            prices.get(at).into_iter().chain(prices).find(|(sku, _)| !is_gift && *sku == self.lines[at].sku)?;
        Some(Money::new(*minor, self.total.currency))
    }

    /// Returns the levels that have earned anything, the lowest first. There are none until the
    /// order is paid in full, and from then on always the same ones.
    ///
    /// Test payments count here: whether they earn depends on the shop's channels for withdrawals,
    /// so the step that creates the documents decides that.
    pub fn commissions(&self) -> Vec<LevelCommission> {
        self.commissions_after(None)
    }

    /// Returns the [`Self::commissions`] as they would be after one more refund.
    pub fn commissions_after(&self, refund: Option<&RefundShares>) -> Vec<LevelCommission> {
        let Some(agents) = self.agents().filter(|_| self.is_paid()) else { return Vec::new() };
        let bases = |shares: &Refundable<'_>| -> Vec<LineBase> {
            shares.lines().iter().map(|line| self.base_of(agents, line)).collect()
        };
        // A correction of the tax does not change what was earned.
        let uncorrected = self.tax_correction_versions().next().map(|version| self.clone().at_version(version - 1));
        let agreed = uncorrected.as_ref().unwrap_or(self);
        let sold = Vec::from_iter(Refundable::unpaid(agreed).lines().iter().map(|line| agreed.base_of(agents, line)));
        let left = bases(&Refundable::after(self, self.refunds().map(|earlier| &earlier.shares).chain(refund)));
        let money = |minor| Money::new(minor, self.total.currency);
        let of_level = |(level, LevelAgent { agent, rate_bps, commission }): (u32, LevelAgent)| {
            let earns = |base: &LineBase| base.commission_minor(level, rate_bps);
            let now = |((sold, left), line_id): ((&LineBase, &LineBase), u32)| {
                let minor = if self.status().is_cancelled() { 0 } else { earns(left).min(earns(sold)) };
                LineCommission { line_id, amount: money(minor) }
            };
            let lines: Vec<LineCommission> = sold.iter().zip(&left).zip(1..).map(now).collect();
            let earned = money(sold.iter().map(earns).sum());
            let amount = money(lines.iter().map(|line| line.amount.minor).sum());
            LevelCommission { id: commission, agent, level, rate_bps, lines, earned, amount }
        };
        agents.numbered().map(of_level).filter(|commission| commission.earned.minor > 0).collect()
    }

    /// Returns the credit that one unit of a line loses if it is exchanged for a SKU with another agent's
    /// price. The surcharge includes tax, and has paid a part of that price.
    pub fn exchanged_credit_minor(&self, line_id: u32, price_minor: i64, surcharge_minor: i64) -> i64 {
        let Some((agents, old_price)) = self.agents().zip(self.agent_price(line_id)) else { return 0 };
        let at = line_id as usize - 1;
        let added_tax = self.bill().filter(|bill| !bill.settings.prices_include_tax);
        let paid_minor = added_tax.map_or(surcharge_minor, |bill| {
            let whole = i64::from(WHOLE_PPM);
            round(surcharge_minor, whole, whole + i64::from(bill.lines[at].tax_rate_ppm), bill.settings.rounding)
        });

        let sold = Refundable::unpaid(self).lines()[at];
        let units = i64::from(sold.quantity.max(1));
        let earned_minor = (self.base_of(agents, &sold).credit_minor + units - 1) / units;
        (price_minor - old_price.minor - paid_minor).clamp(0, earned_minor)
    }

    fn base_of(&self, agents: &OrderAgents, &LineShare { line_id, quantity, share }: &LineShare) -> LineBase {
        if self.is_gift_card(line_id) {
            return LineBase { credit_minor: 0, rest_minor: 0 };
        }

        let bill = self.bill();
        let has_added_tax = bill.is_some_and(|bill| !bill.settings.prices_include_tax);
        let base_minor = (share.amount_minor - if has_added_tax { share.tax_minor } else { 0 }).max(0);
        // Without units, the money is what a case has deducted from a return. A credit would undo that.
        let price = self.agent_price(line_id).filter(|_| quantity > 0);
        let credit_minor = price.map_or(0, |price| (base_minor - price.minor.saturating_mul(quantity.into())).max(0));
        let rest_minor = base_minor - credit_minor;
        let rest_minor = bill.filter(|_| agents.without_tax && !has_added_tax).map_or(rest_minor, |bill| {
            let whole = i64::from(WHOLE_PPM);
            round(rest_minor, whole, whole + i64::from(self.lowest_rate_ppm(line_id)), bill.settings.rounding)
        });
        LineBase { credit_minor, rest_minor }
    }

    /// Returns the lowest tax rate of a line since the last edit, so that no agent pays for a correction.
    fn lowest_rate_ppm(&self, line_id: u32) -> u32 {
        let parts = self.parts.iter().rev().take_while(|(_, part)| !matches!(part, Part::Replaced { .. }));
        let bills = parts.filter_map(|(_, part)| if let Part::Bill(bill) = part { Some(bill) } else { None });
        bills.map(|bill| bill.lines[line_id as usize - 1].tax_rate_ppm).min().unwrap_or(0)
    }
}

/// The money of a line, divided into the credit of level 0 and the rest, to which the rates apply.
struct LineBase {
    credit_minor: i64,
    rest_minor: i64,
}

impl LineBase {
    fn commission_minor(&self, level: u32, rate_bps: u32) -> i64 {
        if level == 0 {
            return self.credit_minor;
        }
        let minor = i128::from(self.rest_minor) * i128::from(rate_bps) / i128::from(WHOLE_BPS);
        i64::try_from(minor).unwrap_or(self.rest_minor)
    }
}
