//! A commission in a response. An agent sees neither who has bought, nor why it is flagged.

use agora_actors::ReadView;
use agora_api_base::{
    documents::DocumentView,
    endpoint::Call,
    response::{
        problem::{ApiResult, Problem},
        text::Text,
    },
};
use agora_domain::{
    AccountId, Document,
    agents::{Agent, Commission},
    id::PrefixedId,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Commission")]
pub(super) struct CommissionView {
    #[serde(flatten)]
    document: DocumentView<Commission>,
    order_no: String,
    /// The agent who earns it.
    agent_name: String,
    /// The buyer's account. Agents do not see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    customer_id: Option<Text<AccountId>>,
    /// The buyer. Without `customers:read`, and for agents, only the first character.
    customer_name: String,
    /// The names of the order's lines. The first is that of `line_id` 1.
    line_names: Vec<String>,
    /// Whether it is not released until staff accept it.
    flagged: bool,
}

impl CommissionView {
    pub(super) fn new(
        call: &Call,
        view: &ReadView,
        mut commission: Commission,
        document: &Document,
    ) -> ApiResult<Self> {
        let (order_id, flagged, is_agent) = (commission.order_id, commission.awaits_review(), call.caller.is_buyer());
        let order = view.order(order_id)?;
        let buyer =
            order.ok_or_else(|| Problem::storage(format!("a commission names {order_id}, which has no row")))?;
        let name = view.buyer_name(&buyer)?;
        let agent = view.content::<Agent>(commission.agent_id.uid())?;
        if is_agent {
            (commission.flags, commission.review) = (Vec::new(), None);
        }
        Ok(Self {
            document: DocumentView::with(commission, document, document.index),
            order_no: order_id.number(),
            agent_name: agent.map(|agent| agent.name).unwrap_or_default(),
            customer_id: (!is_agent).then_some(Text(buyer.account)),
            customer_name: if !is_agent && call.may(Permission::CustomersRead) {
                name
            } else {
                format!("{name:.1}***")
            },
            line_names: buyer
                .lines
                .iter()
                .map(|line| call.shown_sku_name(view, line.sku, &line.name))
                .collect::<ApiResult<_>>()?,
            flagged,
        })
    }
}
