//! Passes each request that prices an order to its flow, under the lock of the rules.

use std::sync::Arc;

use agora_domain::purchase::{NamedAgent, Purchase, PurchaseRequest};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        order_additions,
        order_edits::{EditTerms, edit},
        purchase::{place_many, place_one},
        reservations,
    },
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &PurchaseRequest) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let mut decided = match request {
        PurchaseRequest::Place(purchase) => place_one(checkout, &rules, purchase, None, None).await?,
        PurchaseRequest::PlaceReserved { reservation, purchase } => {
            let reservation = reservations::named(checkout, *reservation).await?;
            place_one(checkout, &rules, purchase, Some(reservation), None).await?
        }
        PurchaseRequest::PlaceMany(purchases) => place_many(checkout, &rules, purchases, &[], &[]).await?,
        PurchaseRequest::PlaceAnnotated { purchases, annotations } => {
            place_many(checkout, &rules, purchases, annotations, &[]).await?
        }
        PurchaseRequest::PlaceWithAgent { purchase, agent, reservation } => {
            let reservation = match reservation {
                Some(id) => Some(reservations::named(checkout, *id).await?),
                None => None,
            };
            place_one(checkout, &rules, purchase, reservation, Some(*agent)).await?
        }
        PurchaseRequest::PlaceManyWithAgents { purchases, sellers, annotations } => {
            place_many(checkout, &rules, purchases, annotations, sellers).await?
        }
        PurchaseRequest::PlaceManual { purchase, terms, seller } => {
            let purchase = Purchase { manual: Some(Arc::clone(terms)), ..Purchase::clone(purchase) };
            place_one(checkout, &rules, &purchase, None, seller.map(NamedAgent::Seller)).await?
        }
        PurchaseRequest::Edit(changes) => Box::pin(edit(checkout, &rules, changes, EditTerms::Agreed)).await?,
        PurchaseRequest::Add(addition) => Box::pin(order_additions::add(checkout, &rules, addition)).await?,
        PurchaseRequest::Reprice(changes) => Box::pin(edit(checkout, &rules, changes, EditTerms::Current)).await?,
    };
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}
