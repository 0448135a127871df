//! Labels and packing slips of one or many shipments, as PDF.

use std::{sync::Arc, time::Duration};

use agora_actors::spawn_blocking;
use agora_api_base::{
    access::auth::Access,
    config::ApiConfig,
    documents,
    endpoint::{Call, Endpoint},
    parts::Part,
    request::{headers::Reading, parameters},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        reply::{Reply, X_MISSING_FONTS, X_REPLACED_LABELS, X_UNPRINTABLE_ORDERS},
        schema::{self, about, one_of, string},
    },
};
use agora_domain::{
    ErrorText,
    document::DocumentId,
    fulfilment::{Shipment, Tracking, TrackingReport},
    id::PrefixedId,
    people::Permission,
    shop::ShopLanguage,
};
use agora_language::Language;
use agora_papers::{FontFiles, PrintedPapers, labels, packing_slips};
use http::Method;
use serde_json::Value;
use tokio::time::timeout;

use super::{
    own_labels::{expects_own_label, own_labels},
    papers::{add_return_address, papers_of},
    tracking::{current, track},
};

const LABEL: &str = "/api/v2/shipments/{shipment_id}/label";
pub(super) const SLIPS_FILE: &str = "packing-slips.pdf";
/// Maximum number of shipments in one file.
const SHIPMENTS_MAX: usize = 100;
/// Maximum time for which a request waits for waybills.
const WAYBILL_WAIT: Duration = Duration::from_secs(8);

#[derive(Clone, Copy, PartialEq)]
enum PaperKind {
    Label,
    PackingSlip,
}

struct NodeFonts(FontFiles);

impl Part for NodeFonts {
    fn new(config: &ApiConfig) -> Self {
        Self(FontFiles::new(config.font_dirs.clone()))
    }
}

pub fn endpoints() -> Vec<Endpoint> {
    let one = |path, operation, kind| {
        let query: &[&str] = if kind == PaperKind::Label { &["language", "layout"] } else { &["language"] };
        Endpoint::get(path, Access::Shop, operation, move |call: Call, id: DocumentId<Shipment>| {
            print(call, vec![id], kind)
        })
        .reads(query)
    };
    let many = |path, operation, kind| {
        let query: &[&str] =
            if kind == PaperKind::Label { &["ids", "language", "layout"] } else { &["ids", "language"] };
        Endpoint::get(path, Access::Shop, operation, move |call: Call| print_many(call, kind)).reads(query)
    };
    [
        one(LABEL, "printLabel", PaperKind::Label)
            .needs(Permission::ShipmentsWrite)
            .about("Returns the label of a parcel as PDF."),
        one("/api/v2/shipments/{shipment_id}/packing-slip", "printPackingSlip", PaperKind::PackingSlip)
            .needs(Permission::ShipmentsWrite)
            .about("Returns the packing slip of a parcel as PDF."),
        many("/api/v2/shipments/labels", "printLabels", PaperKind::Label)
            .needs(Permission::ShipmentsWrite)
            .about("Returns the labels of up to 100 parcels as one PDF, in the order of `ids`."),
        many("/api/v2/shipments/packing-slips", "printPackingSlips", PaperKind::PackingSlip)
            .needs(Permission::ShipmentsWrite)
            .about("Returns the packing slips of up to 100 parcels as one PDF, in the order of `ids`."),
        Endpoint::act(Method::POST, LABEL, "printNewLabel", order_label)
            .needs(Permission::ShipmentsWrite)
            .requires(Access::Shop)
            .about("Orders the waybill if the parcel lacks one, and returns the label as PDF. Can be repeated.")
            .reads(&["language", "layout"]),
    ]
    .map(|endpoint| {
        endpoint.describes(parameter).gives_pdf().may_fail_with(&[
            Code::NotFound,
            Code::InvalidTransition,
            Code::ProviderError,
        ])
    })
    .into()
}

pub(super) fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "ids" => {
            let description = format!("Ids of 1 to {SHIPMENTS_MAX} shipments, separated by commas.");
            parameters::required(about(string(), &description))
        }
        "language" => {
            about(schema::language(), "Default: the shop's if the shop is set up, otherwise that of `Accept-Language`.")
        }
        "layout" => about(
            one_of(&["carrier", "shop"]),
            "Whose label an ordered waybill gets. Default: the carrier's, if it can print. The header \
             `X-Replaced-Labels` counts the parcels that got the shop's label instead.",
        ),
        _ => return None,
    })
}

async fn order_label(call: Call, id: DocumentId<Shipment>) -> ApiResult<Reply> {
    let (tracking, service) = current(&call, id).await?;
    if let (None, Some(service)) = (tracking.tracking_no, service.or(tracking.service)) {
        call.write_once(track(id.uid(), TrackingReport::CallNow(service))).await?;
    }
    print(call, vec![id], PaperKind::Label).await
}

async fn print_many(call: Call, kind: PaperKind) -> ApiResult<Reply> {
    let must_be = ErrorText::new("1 to {max} ids of shipments, separated by commas").with("max", SHIPMENTS_MAX);
    let ids = call.query()?.read_list("ids", must_be.clone(), |text| DocumentId::parse_prefixed(text).ok())?;
    if !(1..=SHIPMENTS_MAX).contains(&ids.len()) {
        let message = ErrorText::new("ids must be ").followed_by(must_be);
        return Err(Problem::invalid(FieldError::parameter("ids", "INVALID", message)));
    }
    print(call, ids, kind).await
}

async fn print(call: Call, ids: Vec<DocumentId<Shipment>>, kind: PaperKind) -> ApiResult<Reply> {
    let language = language_of(&call)?;
    let layout = call.query()?.read_choice("layout", &["carrier", "shop"], |name| name)?;
    if kind == PaperKind::Label {
        // After the timeout, `check_waybill` names the shipment that is not ready.
        timeout(WAYBILL_WAIT, wait_for_waybills(&call, &ids)).await.unwrap_or(Ok(()))?;
    }
    let view = call.view(Reading::One).await?;
    let (api, index, staleness) = (call.api.clone(), view.index(), view.staleness());
    let collect = move || {
        let papers = |id| {
            let mut parcel = papers_of(&api.shop, &view, &documents::find(&view, id)?)?;
            if kind == PaperKind::PackingSlip {
                add_return_address(&mut parcel.sender, &view, &*api.shop.rules()?)?;
            }
            Ok((id, parcel))
        };
        ids.into_iter().map(papers).collect::<ApiResult<Vec<_>>>()
    };
    let parcels = spawn_blocking(collect).await.map_err(Problem::storage)??;
    let mut file = None;
    let mut replaced = 0;
    if kind == PaperKind::Label {
        parcels.iter().try_for_each(|(id, parcel)| check_waybill(*id, &parcel.tracking))?;
        if layout != Some("shop") {
            file = own_labels(&call, &parcels, layout.is_some()).await?;
            if file.is_none() {
                replaced = parcels.iter().filter(|(_, parcel)| expects_own_label(&parcel.tracking)).count();
            }
        }
    }
    let parcels: Vec<_> = parcels.into_iter().map(|(_, parcel)| parcel).collect();
    let file = file.map(|pdf| PrintedPapers { pdf, ..PrintedPapers::default() });
    let reply = match kind {
        PaperKind::Label => {
            pdf(&call, "labels.pdf", move |fonts| file.unwrap_or_else(|| labels(&parcels, &language, fonts))).await?
        }
        PaperKind::PackingSlip => {
            pdf(&call, SLIPS_FILE, move |fonts| packing_slips(&parcels, &language, fonts)).await?
        }
    };
    let reply = if replaced > 0 { reply.with_header(X_REPLACED_LABELS, &replaced.to_string()) } else { reply };
    Ok(reply.read(index, staleness))
}

pub(super) async fn pdf(
    call: &Call,
    name: &'static str,
    print: impl FnOnce(&FontFiles) -> PrintedPapers + Send + 'static,
) -> ApiResult<Reply> {
    let api = call.api.clone();
    let file = spawn_blocking(move || print(&api.part::<NodeFonts>().0)).await.map_err(Problem::storage)?;
    for path in &file.damaged_fonts {
        tracing::warn!(path = %path.display(), "font is damaged; printing without it until the next restart");
    }
    let reply = Reply::stream(file.pdf.into(), "application/pdf")
        .with_header(X_UNPRINTABLE_ORDERS, &Vec::from_iter(file.incomplete_orders).join(","))
        .with_header(X_MISSING_FONTS, &Vec::from_iter(file.missing_packages).join(","));
    Ok(reply.saved_as(name))
}

pub(super) fn language_of(call: &Call) -> ApiResult<Arc<Language>> {
    let languages = call.api.languages();
    let known = |tag: &str| languages.find(ShopLanguage::parse(tag)?);
    let given = call.query()?.read_given("language", "a language of the shop, such as de", known)?;

    let rules = call.api.shop.rules()?;
    let default = if rules.is_set_up { languages.get(rules.languages.own) } else { &call.language };
    Ok(Arc::clone(given.unwrap_or(default)))
}

async fn wait_for_waybills(call: &Call, ids: &[DocumentId<Shipment>]) -> ApiResult<()> {
    let shop = &call.api.shop;
    // Lets this node catch up with a shipment that was just written on another one.
    drop(call.view(Reading::One).await?);
    let is_pending = |id| -> ApiResult<bool> {
        let Shipment { tracking, .. } = documents::find(&shop.read_local()?, id)?.read()?;
        Ok(tracking.tracking_no.is_none() && tracking.calls.next_at.is_some())
    };
    for id in ids {
        let mut watch = shop.watch_document(id.uid());
        while is_pending(*id)? {
            watch.changed().await;
        }
    }
    Ok(())
}

/// The carrier would not accept a label without the number that it is to issue.
fn check_waybill(id: DocumentId<Shipment>, Tracking { tracking_no, calls, .. }: &Tracking) -> ApiResult<()> {
    if tracking_no.is_some() || calls.is_idle() {
        return Ok(());
    }
    let code = if calls.is_dead() { Code::ProviderError } else { Code::ProviderUnavailable };
    let reason = calls.last_error.as_deref().unwrap_or("the carrier has not responded yet; try again");
    Err(Problem::new(code, format!("{id} has no waybill: {reason}")))
}
