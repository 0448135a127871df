//! Who may read the events of each kind of entity, and under which topic the audit trail lists them.
//!
//! A kind of documents declares both in its `KIND`. Nobody sees the data of an unknown kind.

use agora_actors::read::AuditSubject;
use agora_domain::{
    Change, ClaimEvent, DocumentEvent, SkuEvent,
    agents::{Agent, AgentSettings},
    annotation::Annotation,
    claim,
    document::{DocumentBody, DocumentRules, all_kinds},
    invoices::InvoiceCounter,
    media::MediaFile,
    people::{AuditTopic, Permission, Permissions},
};

use AuditTopic::{Access, Catalog, Customers, Exports, Money, Orders, Prices, Settings, SignIns, Stock};
use Permission::{CatalogRead, CustomersRead, OrdersRead, PromotionsRead, StockRead};

use crate::{
    access::auth::Caller,
    kinds::{Sink, Webhook},
};

/// Agents and their settings have other topics too, but decide who earns.
const MONEY_SUBJECTS: [AuditSubject; 4] = [
    AuditSubject::Ledger,
    AuditSubject::Losses,
    AuditSubject::Documents(Agent::KIND.number),
    AuditSubject::Documents(AgentSettings::KIND.number),
];

/// Returns the lists of the audit trail that belong to a topic.
pub fn subjects_of(topic: AuditTopic) -> impl Iterator<Item = AuditSubject> {
    let own: &[AuditSubject] = match topic {
        Money => &MONEY_SUBJECTS,
        Prices => &[AuditSubject::Prices],
        Stock => &[AuditSubject::Stock],
        Access => &[AuditSubject::Passwords],
        Orders => &[AuditSubject::Orders],
        Catalog => &[AuditSubject::Skus],
        Customers => &[AuditSubject::Accounts],
        Settings | SignIns | Exports => &[],
    };
    let kinds = all_kinds().filter(move |rules| rules.kind.audit_topic == topic);
    kinds.map(|rules| AuditSubject::Documents(rules.kind.number)).chain(own.iter().copied())
}

/// Whether a client may read the data of an event.
pub fn may_read(caller: Caller, change: &Change) -> bool {
    let has = |permission| caller.permissions.has(permission);
    match change {
        Change::Sku(_, SkuEvent::Created { .. } | SkuEvent::Changed { .. }) => has(CatalogRead),
        Change::Sku(..) => has(StockRead),
        Change::Order(..) => has(OrdersRead),
        Change::Account(..) => has(CustomersRead),
        // A quota counts what an order has used.
        Change::Quota(..) => has(PromotionsRead) || has(OrdersRead),
        // A claim reveals a code. Its realm is named after the kind of its owners, such as
        // `location_code`.
        Change::Claim(_, ClaimEvent::Taken { name, .. } | ClaimEvent::Released { name, .. }) => {
            match claim::parts(name).0.rsplit_once('_') {
                Some(("sku" | "unlisted", _)) => has(CatalogRead),
                Some(("order", _)) => has(OrdersRead),
                // The code is the hash of a picture, which may be a buyer's photo.
                Some(("file", _)) => has(CatalogRead) && has(OrdersRead),
                Some((kind, _)) => all_kinds().any(|rules| rules.kind.name == kind && has(rules.kind.read_permission)),
                None => false,
            }
        }
        Change::Document(_, event) if caller.has_report_scope && is_about_all_sales(event) => false,
        Change::Document(_, event) if is_photo(event) => has(OrdersRead),
        Change::Document(_, event) if is_wider_webhook(event, caller) => false,
        Change::Document(_, event) => {
            if let DocumentEvent::Written { kind, body, .. } = event.as_ref()
                && *kind == Annotation::KIND.number
            {
                return Annotation::parse(body).is_ok_and(|annotation| has(annotation.object.read_permission()));
            }
            DocumentRules::find(event.kind()).is_some_and(|rules| has(rules.kind.read_permission))
        }
    }
}

/// Whether an event tells how much the whole shop sells, if only by its occurrence.
fn is_about_all_sales(event: &DocumentEvent) -> bool {
    event.kind() == InvoiceCounter::KIND.number
        || DocumentRules::find(event.kind()).is_some_and(|rules| rules.kind.read_permission == Permission::ReportsRead)
}

/// Whether an event writes the file of a photo that a buyer has sent.
fn is_photo(event: &DocumentEvent) -> bool {
    let DocumentEvent::Written { kind, body, .. } = event else { return false };
    *kind == MediaFile::KIND.number && MediaFile::parse(body).is_ok_and(|file| file.order_id.is_some())
}

/// Whether an event writes a webhook or a sink that receives more than a client may read.
fn is_wider_webhook(event: &DocumentEvent, caller: Caller) -> bool {
    let DocumentEvent::Written { kind, body, .. } = event else { return false };
    if *kind == Sink::KIND.number {
        return !Sink::parse(body).is_ok_and(|sink| caller.permissions.include(Permissions::of(&sink.permissions)));
    }
    *kind == Webhook::KIND.number && !Webhook::parse(body).is_ok_and(|webhook| webhook.is_within(caller.permissions))
}

#[cfg(test)]
mod tests {
    use crate::kinds::SalesDrop;
    use agora_domain::{ClaimId, Uid, people::ReportScope};

    use super::*;

    #[test]
    fn a_client_with_a_report_scope_is_not_notified_of_invoices_or_drops() {
        agora_domain::document::kinds::set_further_kinds(&[crate::kinds::KINDS]);
        for kind in [InvoiceCounter::KIND.number, SalesDrop::KIND.number] {
            let removed = DocumentEvent::Removed { kind, version: 2, event_type: "a.b.deleted".into() };
            let change = Change::Document(Uid(1), Box::new(removed));
            for has_report_scope in [false, true] {
                let caller = Caller { permissions: ReportScope::PERMISSIONS, has_report_scope, ..Caller::ANYONE };
                assert_eq!(may_read(caller, &change), !has_report_scope, "{kind}");
            }
        }
    }

    #[test]
    fn nobody_reads_an_unknown_kind_or_realm() {
        let removed = DocumentEvent::Removed { kind: u16::MAX, version: 2, event_type: "a.b.deleted".into() };
        let taken = ClaimEvent::Taken { name: "unknown_code:secret".into(), owner: Uid(1) };
        let caller = Caller { permissions: Permissions::of(&Permission::ALL), ..Caller::ANYONE };
        for change in [Change::Document(Uid(1), Box::new(removed)), Change::Claim(ClaimId(Uid(2)), taken)] {
            assert!(!may_read(caller, &change), "{change:?}");
        }
    }
}
