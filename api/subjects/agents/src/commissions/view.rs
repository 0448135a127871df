//! A commission in a response. An agent sees neither who has bought, nor why it is flagged.

use agora_actors::ReadView;
use agora_api_base::{
    documents::{self, DocumentView},
    endpoint::Call,
    response::{
        problem::{ApiResult, Problem},
        schema::{boolean, count, id, object, of, one_of, or_null, string, time},
    },
};
use agora_domain::{
    Document,
    agents::{Agent, Commission},
    document::DocumentBody,
    id::PrefixedId,
    people::Permission,
};
use serde::Serialize;
use serde_json::{Value, json};

pub(super) fn schema() -> Value {
    let array = |items: Value| json!({"type": "array", "items": items});
    documents::schema::<Commission>(object([
        ("order_id", id("ord_")),
        ("order_no", string()),
        ("agent_id", id(Agent::KIND.id_prefix)),
        ("agent_name", string()),
        ("customer_id?", id("acc_")),
        ("customer_name", string()),
        ("level", count()),
        ("rate_bps", count()),
        ("status", of("CommissionStatus")),
        ("lines", array(object([("line_id", count()), ("amount", of("Money"))]))),
        ("forfeited?", array(object([("line_id", count()), ("amount", of("Money"))]))),
        ("line_names", array(string())),
        ("earned", of("Money")),
        ("amount", of("Money")),
        ("clawback", of("Money")),
        ("release_at", or_null(time())),
        ("released_at", or_null(time())),
        ("voided", boolean()),
        ("flagged", boolean()),
        ("flags?", array(one_of(&["OWN_PHONE", "OWN_ADDRESS", "OWN_EMAIL", "OWN_PAYER"]))),
        ("review?", of("SignOff")),
    ]))
}

#[derive(Serialize)]
pub(super) struct CommissionView {
    #[serde(flatten)]
    document: DocumentView<Commission>,
    order_no: String,
    agent_name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    customer_id: Option<String>,
    customer_name: String,
    line_names: Vec<String>,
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
            customer_id: (!is_agent).then(|| buyer.account.to_string()),
            customer_name: if !is_agent && call.may(Permission::CustomersRead) {
                name
            } else {
                format!("{name:.1}***")
            },
            line_names: buyer.lines.iter().map(|line| line.name.clone()).collect(),
            flagged,
        })
    }
}
