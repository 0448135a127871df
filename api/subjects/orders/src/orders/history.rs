//! The history of an order in responses. Only staff and programs may learn the actors of its steps.

use agora_api_base::{
    response::{text::Text, time::Time},
    shared::actor_view::ActorView,
};
use agora_domain::{
    Order, ShippingDetails,
    order::{Cause, Part},
    people::Actor,
};
use serde::{Serialize, Serializer};

/// How an order was shipped, without the empty fields.
#[derive(Debug, Serialize)]
pub struct ShipmentView<'a> {
    #[serde(skip_serializing_if = "str::is_empty")]
    carrier: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    tracking_no: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    note: &'a str,
}

impl<'a> From<&'a ShippingDetails> for ShipmentView<'a> {
    fn from(details: &'a ShippingDetails) -> Self {
        Self { carrier: &details.carrier, tracking_no: &details.tracking_no, note: &details.note }
    }
}

/// An order, and the actors of its steps if they are shown.
#[derive(Debug)]
pub struct History<'a>(pub &'a Order, pub Vec<ActorView>);

impl Serialize for History<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct View<'a> {
            status: &'static str,
            time: Time,
            log_index: u64,
            cause: &'static str,
            #[serde(skip_serializing_if = "Option::is_none")]
            actor: Option<Text<Actor>>,
            #[serde(skip_serializing_if = "Option::is_none")]
            actor_name: Option<&'a str>,
            #[serde(skip_serializing_if = "Option::is_none")]
            actor_label: Option<&'a str>,
            #[serde(skip_serializing_if = "Option::is_none")]
            change: Option<&'static str>,
            #[serde(skip_serializing_if = "str::is_empty")]
            note: &'a str,
            #[serde(skip_serializing_if = "Option::is_none")]
            shipment: Option<ShipmentView<'a>>,
        }
        let mut previous = None;
        serializer.collect_seq((1..).zip(&self.0.steps).filter_map(|(number, step)| {
            let keeps_status = previous.replace(step.status) == Some(step.status);
            // Not flattened, because that would slow down the response to every order.
            let actor = self.1.get(number - 1);
            Some(View {
                status: step.status.as_str(),
                time: Time(step.at_ms),
                log_index: step.index,
                cause: cause(step.cause),
                actor: actor.and_then(|view| view.actor.as_ref().map(|actor| Text(actor.0))),
                actor_name: actor.and_then(|view| view.actor_name.as_deref()),
                actor_label: actor.and_then(|view| view.actor_label.as_deref()),
                change: if keeps_status {
                    Some(self.0.parts_of(number).find_map(change)?)
                } else {
                    self.0.parts_of(number).find(|part| matches!(part, Part::Replaced { .. })).and_then(change)
                },
                note: &step.note,
                shipment: self.0.shipping(number).map(ShipmentView::from),
            })
        }))
    }
}

/// Returns what a step changes that keeps the status. Steps that move no money and change
/// nothing for the buyer are left out.
fn change(part: &Part) -> Option<&'static str> {
    match part {
        Part::Replaced { .. } => Some("LINES"),
        Part::Address(_) => Some("ADDRESS"),
        Part::Receipt(_) | Part::PartialReceipt(_) => Some("PAYMENT"),
        Part::Reduction(_) => Some("REDUCTION"),
        Part::Refund(_) => Some("REFUND"),
        Part::Parcel(_) => Some("SHIPMENT"),
        _ => None,
    }
}

/// The reason of a change of status, as a name for the API.
pub fn cause(cause: Cause) -> &'static str {
    match cause {
        Cause::Request => "REQUEST",
        Cause::Expired => "EXPIRED",
    }
}
