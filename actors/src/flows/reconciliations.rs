//! Flows of reconciliations: a result, its differences and its fees are one transaction.
//!
//! Each flow reads the rows without grants, and then writes the reconciliation for the version that
//! it has read. Differences change only together with it, so that version covers them too.

use agora_domain::{
    Uid,
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentRequest, RefusalCode},
    id::PrefixedId,
    payments::{
        Comparison, DIFFERENCES_MAX, Difference, DifferenceStatus, OPEN_DIFFERENCES_MAX, ReconciledPeriod,
        Reconciliation, ReconciliationRequest, ReversalReport, SignOff, StatementSource,
    },
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        approvals,
        document_grants::{again_if_refused, failed, journal_applied},
        documents::{self},
        reversals,
    },
    read::ReadView,
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &ReconciliationRequest) -> FlowResult<Decided> {
    journal_applied(checkout).await?;
    let flow = ReconciliationFlow { checkout, view: checkout.view()? };
    match request {
        ReconciliationRequest::Start(period) => flow.start(period).await,
        ReconciliationRequest::Record { id, if_version, comparison } => flow.record(*id, *if_version, comparison).await,
        ReconciliationRequest::Resolve { id, difference, resolution } => {
            flow.resolve(*id, *difference, resolution, false).await
        }
        ReconciliationRequest::Book { id, difference, resolution } => {
            flow.resolve(*id, *difference, resolution, true).await
        }
    }
}

struct ReconciliationFlow<'a> {
    checkout: &'a Checkout<'a>,
    view: ReadView,
}

impl ReconciliationFlow<'_> {
    async fn start(&self, period: &ReconciledPeriod) -> FlowResult<Decided> {
        let id = period.day_id(0).unwrap_or_else(|| self.new_id());
        let mut reconciliation = self.view.content(id)?.unwrap_or_else(|| Reconciliation::new(period.clone()));
        reconciliation.start(self.checkout.now_ms).map_err(|refusal| self.refuse(refusal))?;
        self.write(id, &reconciliation).await
    }

    /// Differences that are found again keep their id and their resolution. Open ones that are no
    /// longer found are removed, and resolved ones if a download disproves them or their place is
    /// needed. One that only an upload has shown is confirmed when a statement that needs no second
    /// person has it too.
    async fn record(&self, id: Uid, if_version: Option<u64>, comparison: &Comparison) -> FlowResult<Decided> {
        let mut reconciliation: Reconciliation = self.read(id)?;
        let version = self.version(id)?;
        if if_version.is_some_and(|expected| expected != version) {
            let detail = "the reconciliation has changed during the comparison";
            return Err(self.refuse(CodedRefusal::new(RefusalCode::VersionMismatch, detail, &json!({}))));
        }
        let reconciliation_id = DocumentId::<Reconciliation>::from(id).to_string();
        let source = comparison.summary.source;
        let uploader = approvals::rules(self.checkout)?.supervised_name();
        reconciliation.uploaded_by = uploader.filter(|_| source == StatementSource::Upload);
        let (open, resolved): (Vec<_>, Vec<_>) = self
            .differences(&reconciliation_id)?
            .into_iter()
            .partition(|(_, one)| one.status == DifferenceStatus::Open);
        let mut new = comparison.mismatches.clone();
        let (mut found, mut outdated, mut obsolete, mut unbooked) = (Vec::new(), Vec::new(), Vec::new(), 0);
        for (stored_id, stored) in resolved {
            let is_bookable = stored.mismatch.reversal().is_some();
            let needs_evidence = stored.reversal_id.is_none() && (is_bookable || stored.uploaded_by.is_some());
            if let Some(at) = new.iter().position(|mismatch| mismatch.is_same(&stored.mismatch)) {
                new.remove(at);
                unbooked += u64::from(is_bookable);
                found.push((stored_id, stored));
            } else if needs_evidence && source == StatementSource::Download {
                obsolete.push(stored_id);
            } else {
                outdated.push(stored_id);
            }
        }
        let unlisted = new.split_off(new.len().min(OPEN_DIFFERENCES_MAX));
        let room = DIFFERENCES_MAX.saturating_sub(found.len() + new.len());
        obsolete.extend(outdated.drain(..outdated.len().saturating_sub(room)));
        reconciliation.open_differences = new.len() as u64;
        reconciliation.resolved_differences = (found.len() + outdated.len()) as u64;
        reconciliation.unbooked_differences = unbooked;
        reconciliation.unlisted_differences = comparison.unlisted + unlisted.len() as u64;
        for (stored_id, stored) in open {
            if let Some(at) = new.iter().position(|mismatch| mismatch.is_same(&stored.mismatch)) {
                new.remove(at);
                found.push((stored_id, stored));
            } else {
                obsolete.push(stored_id);
            }
        }
        let legs = reconciliation.record(comparison.summary.clone()).map_err(|refusal| self.refuse(refusal))?;

        let mut decided = self.write(id, &reconciliation).await?;
        for difference in obsolete {
            documents::write_also(
                self.checkout,
                difference,
                &DocumentRequest::remove::<Difference>(difference),
                &mut decided,
            )
            .await?;
        }
        for (id, mut difference) in found {
            if reconciliation.uploaded_by.is_none() && difference.uploaded_by.take().is_some() {
                self.change_difference(id, &difference, &mut decided).await?;
            }
        }
        for mismatch in new {
            let reconciliation_id = reconciliation_id.clone();
            let difference = Difference {
                reconciliation_id,
                status: DifferenceStatus::Open,
                resolution: None,
                reversal_id: None,
                uploaded_by: reconciliation.uploaded_by.clone(),
                mismatch,
            };
            documents::create(self.checkout, self.new_id(), &difference, &mut decided).await?;
        }
        Ok(Decided { legs, outcome: Outcome::Document(id), ..decided })
    }

    async fn resolve(&self, id: Uid, difference_id: Uid, resolution: &SignOff, books: bool) -> FlowResult<Decided> {
        let (mut reconciliation, difference): (Reconciliation, Difference) =
            (self.read(id)?, self.read(difference_id)?);
        if difference.reconciliation_id != DocumentId::<Reconciliation>::from(id).to_string() {
            return Err(self.missing::<Difference>(difference_id));
        }
        let outcome = Outcome::Document(difference_id);
        let reversal = difference.mismatch.reversal();
        match (difference.status, books) {
            (_, true) if reversal.is_none() => {
                let detail = "only a refund or dispute of a captured payment can be booked: resolve it without book";
                return Err(self.refuse(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({}))));
            }
            (_, true) if difference.uploaded_by.as_ref() == Some(&resolution.by) => {
                let detail = "only the file that you uploaded has this row: compare again with the provider's, or let \
                              another person book it";
                return Err(self.refuse(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({}))));
            }
            (DifferenceStatus::Open, _) => reconciliation.resolve_one(reversal.is_some() && !books),
            (DifferenceStatus::Resolved, true) if difference.reversal_id.is_none() => reconciliation.book_one(),
            (DifferenceStatus::Resolved, _) => return Ok(Decided::nothing(outcome, self.view.index())),
        }
        let mut decided = self.write(id, &reconciliation).await?;
        let mut resolved =
            Difference { status: DifferenceStatus::Resolved, resolution: Some(resolution.clone()), ..difference };
        if let Some((payment, report)) = reversal.filter(|_| books) {
            // The file is that of this day, so the money has moved on it.
            let at_ms = Some(reconciliation.period.from.ms());
            let report = ReversalReport { withdrawn_ms: at_ms, returned_ms: at_ms, ..report };
            let booked = Box::pin(reversals::add_report(self.checkout, payment, &report, &mut decided)).await?;
            resolved.reversal_id = booked.map(DocumentId::from);
        }
        self.change_difference(difference_id, &resolved, &mut decided).await?;
        Ok(Decided { outcome, ..decided })
    }

    /// Begins the transaction. The flow is repeated if the reconciliation has changed since the view.
    async fn write(&self, id: Uid, reconciliation: &Reconciliation) -> FlowResult<Decided> {
        let request = DocumentRequest::put(id, reconciliation).if_version(self.version(id)?);
        documents::request(self.checkout, &request).await.map_err(|halt| again_if_refused(halt, id))
    }

    async fn change_difference(&self, id: Uid, difference: &Difference, decided: &mut Decided) -> FlowResult<()> {
        documents::write_also(self.checkout, id, &DocumentRequest::put(id, difference), decided).await
    }

    fn differences(&self, reconciliation_id: &str) -> FlowResult<Vec<(Uid, Difference)>> {
        let mut stored = Vec::new();
        for id in self.view.document_ids::<Difference>(Difference::of(reconciliation_id), None, false) {
            let id = id?.uid();
            let difference: Difference = self.view.content(id)?.ok_or_else(|| failed(format!("{id} has no row")))?;
            stored.push((id, difference));
        }
        Ok(stored)
    }

    fn version(&self, id: Uid) -> FlowResult<u64> {
        Ok(self.view.document::<Reconciliation>(id.into())?.map_or(0, |document| document.version))
    }

    fn read<T: DocumentBody>(&self, id: Uid) -> FlowResult<T> {
        self.view.content(id)?.ok_or_else(|| self.missing::<T>(id))
    }

    fn missing<T: DocumentBody>(&self, id: Uid) -> Halt {
        self.refuse(CodedRefusal::not_found(T::KIND.name, &DocumentId::<T>::from(id).to_string()))
    }

    fn refuse(&self, refusal: CodedRefusal) -> Halt {
        Halt::Refuse(refusal.into(), self.view.index())
    }

    fn new_id(&self) -> Uid {
        self.checkout.ids.next(self.checkout.now_ms, self.checkout.reign)
    }
}
