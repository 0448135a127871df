//! The commands that annotate objects or create a customer, which need feature level 8.

use agora_domain::{
    Command,
    annotation::{AnnotatedKind, AnnotationChange},
    buyers::{BuyerRequest, MovedCustomer, PasswordReset},
    purchase::{Purchase, PurchaseRequest},
    time::Timestamp,
};

use super::DOCUMENT;

pub(super) fn commands() -> impl Iterator<Item = Command> {
    let change = |kind| {
        let metadata = [("channel".to_owned(), "phone".to_owned())].into();
        Box::new(AnnotationChange { kind, external_id: Some("X-1".into()), clears_metadata: true, metadata })
    };
    let create = Command::Buyer(BuyerRequest::Create {
        customer: Box::new(MovedCustomer { name: "Ada".into(), ..MovedCustomer::default() }),
        password_hash: Some("hash".into()),
        by_staff: Some(PasswordReset { by: "clerk".into(), at: Timestamp::clamped(7_000) }),
    });
    let created = Command::Annotated { command: Box::new(create), change: change(AnnotatedKind::Customer) };
    let changes = AnnotatedKind::ALL.map(|kind| Command::Annotate { object: DOCUMENT, change: change(kind) });
    let (purchases, annotations) = (vec![Purchase::default()], vec![*change(AnnotatedKind::Order)]);
    changes.into_iter().chain([created, Command::Purchase(PurchaseRequest::PlaceAnnotated { purchases, annotations })])
}
