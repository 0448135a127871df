//! `POST /imports`: checks and stores a file. [`crate::jobs::worker`] imports it, unless it is cancelled.

use std::time::Duration;

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{
        auth::{Principal, key_hash},
        identity::read,
        mail_links::accepts_mail,
    },
    documents::{self, DocumentView},
    endpoint::{Call, NoBody},
    kinds::{Import, ImportAction, ImportResults, ImportStatus, ImportTable},
    request::{as_sent::SentRequest, headers},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::{Accepted, Json},
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    ErrorText, Uid,
    catalogue::{ImportCounts, ImportReading},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentRequest, GUARDS_LEVEL},
    id::PrefixedId,
    media::FILE_NAME_CHARS_MAX,
    payments::GiftCard,
    people::Permission,
    reviews::Review,
};
use agora_files::{ColumnField, ImportAnswers, ImportKind, ReadFile, TableMode};
use serde_json::json;
use tokio::time::Instant;

use super::{
    access, packed, parts,
    preview::{self, switch},
    tables,
};
use crate::jobs::worker::steps;

pub const PATH: &str = "/api/v2/imports";

/// What an import does, and what it cannot begin without.
struct FilePlan {
    kind: ImportKind,
    format_name: String,
    answers: ImportReading,
    total: u64,
    changes_stock: bool,
    /// Whether its products have stock, which new variants begin with.
    has_opening_stock: bool,
    /// Whether some gift cards get new codes, which leave the shop only by e-mail.
    sends_codes: bool,
    /// Whether `kind` is only a proposal.
    has_open_mode: bool,
    open: Vec<FieldError>,
}

impl FilePlan {
    fn of(file: &ReadFile, given: &ImportAnswers, pictures: bool) -> Self {
        let open = file.questions.iter().filter(|question| question.is_open);
        Self {
            kind: file.kind,
            format_name: file.format_title.to_owned(),
            // All answers are stored, so that the file is read in the same way whatever changes in the
            // shop in the meantime.
            answers: ImportReading {
                dates: given.dates.map(|order| order.name().to_owned()),
                time_zone: given.time_zone.clone().filter(|_| access::has_records(file.kind)),
                compare_at: given.compare_at,
                markets: Some(given.markets.to_string()).filter(|markets| !markets.is_empty()),
                adds_settings: !file.catalogue.fields.is_empty()
                    || file.catalogue.products().any(|product| product.tax_class.is_some()),
                adds_costs: file.catalogue.variants().any(|variant| variant.cost.is_some()),
                ..file.reading()
            },
            total: steps(&file.catalogue, pictures),
            changes_stock: !file.catalogue.stock.is_empty()
                || file.catalogue.variants().any(|one| one.safety.is_some()),
            has_opening_stock: file
                .catalogue
                .variants()
                .any(|variant| variant.on_hand > Some(0) || !variant.located.is_empty()),
            sends_codes: file.catalogue.gift_cards.iter().any(|card| card.email.is_some()),
            has_open_mode: file.has_open_mode(),
            open: open
                .map(|question| {
                    let name = question.id.name();
                    let message = ErrorText::new("{question} For example {name}={answer}")
                        .with("question", question.text)
                        .with("name", name)
                        .with("answer", &question.answer);
                    FieldError::parameter(name, "REQUIRED", message)
                })
                .collect(),
        }
    }
}

pub async fn start(mut call: Call) -> ApiResult<Accepted<DocumentView<Import>>> {
    let query = call.query()?;
    let mut answers = preview::answers(&query)?;
    let (update_prices, pictures) = (switch(&query, "update_prices")?, switch(&query, "pictures")?.unwrap_or(false));
    let file_name: String = query.get("name").unwrap_or_default().trim().chars().take(FILE_NAME_CHARS_MAX).collect();
    let _permit = packed::permit(&call.api)?;
    preview::add_settings(&call, &mut answers).await?;
    let file = packed::receive(&mut call).await?;
    let rows = read(&call.api, Consistency::Linearizable, None).await?;
    let sent = SentRequest::find(&call, &rows, None, &json!([call.uri.query(), file.hash.to_hex().as_str()]))?;
    if let Some(written) = sent.answer()? {
        return show(&written);
    }
    check_room(&rows)?;
    drop(rows);

    // A leader of an older release would read the file differently, and cannot store all its goods.
    call.require_level(AUDIT_LEVEL)?;
    let (shop, given) = (call.api.shop.clone(), answers.clone());
    let may_change_stock = call.may(Permission::StockWrite);
    let request = tables::TableRequest { update_prices, may_change_stock, is_preview: false };
    let planned = file.read(&call.api, answers, move |packed, file| -> ApiResult<(FilePlan, Option<ImportTable>)> {
        let (mut file, table) = tables::complete(&shop, packed, file, given.clone(), request)?;
        file.accept_optional_questions();
        Ok((FilePlan::of(&file, &given, pictures), table))
    });
    let (file, planned) = planned.await?;
    let (mut plan, table) = planned?;
    plan.answers.adds_settings &= access::may_also(&call, Permission::SettingsWrite);
    plan.answers.adds_costs &= access::may_also(&call, Permission::StockWrite);
    // What these kinds need would be the wrong reason to refuse a table of customers.
    if plan.has_open_mode && matches!(plan.kind, ImportKind::Reviews | ImportKind::GiftCards) {
        return Err(Problem::invalid_all(plan.open));
    }
    access::check_may_write(call.caller, plan.kind)?;
    if table.as_ref().is_some_and(has_new_assignment) {
        call.require_level(GUARDS_LEVEL)?;
    }
    if plan.kind == ImportKind::GiftCards {
        call.require_level(GiftCard::KIND.level)?;
        if !approval_rules(&call, &call.api.shop.read_local()?)?.is_owner() {
            return Err(Problem::new(Code::Forbidden, "a file with gift cards creates money: let an owner import it"));
        }
        if plan.sends_codes && !accepts_mail(&call.api, &call.api.shop.read_local()?)? {
            let detail = "gift cards without a usable code get a new one by e-mail: first connect an e-mail channel, \
                          and set public_url";
            return Err(Problem::new(Code::MailUnavailable, detail).because("GIFT_CODES"));
        }
    }
    if plan.kind == ImportKind::Reviews {
        call.require_level(Review::KIND.level)?;
    }
    if !plan.open.is_empty() {
        return Err(Problem::invalid_all(plan.open));
    }
    let is_protected = call.api.shop.rules()?.stock.opening_stock_needs_permission;
    if (plan.changes_stock || plan.has_opening_stock && is_protected) && !call.may(Permission::StockWrite) {
        let detail = format!("a file with stock requires the permission {}", Permission::StockWrite.as_str());
        return Err(Problem::new(Code::Forbidden, detail));
    }
    // A repeated request finds the parts that the first one has stored.
    let key =
        key_hash(call.principal(), call.method().as_str(), call.route(), headers::idempotency_key(&call.headers)?);
    let owner = Uid(parts::file_owner(key, &file.hash));
    let kept_ms = if access::has_records(plan.kind) { parts::RECORDS_KEPT_MS } else { parts::FILE_KEPT_MS };
    parts::store_file(&call.api, owner, &file, kept_ms, call.trace, call.requester()).await?;
    let import = Import {
        file_name,
        bytes: file.size,
        kind: access::name_of(plan.kind).to_owned(),
        format_name: plan.format_name,
        answers: plan.answers,
        table,
        update_prices: update_prices.unwrap_or(false),
        pictures,
        created_by: match call.principal() {
            Principal::Staff(id) => Some(id.into()),
            _ => None,
        },
        parts: owner.to_string(),
        status: ImportStatus::Waiting,
        done: 0,
        total: plan.total,
        counts: ImportCounts::default(),
        results: ImportResults::default(),
        errors: 0,
        warnings: 0,
        took_ms: 0,
        error: None,
        undo: None,
    };
    // Receiving and storing the file have time limits of their own.
    call.deadline = Instant::now() + Duration::from_millis(call.api.config.request_timeout_ms);
    show(&sent.write(&call, DocumentRequest::create(&import).into()).await?)
}

/// Whether a table has a mode or a field that a leader of release 0.9 does not know.
fn has_new_assignment(table: &ImportTable) -> bool {
    let has_new_mode = [TableMode::Reviews, TableMode::GiftCards].iter().any(|mode| mode.name() == table.mode);
    has_new_mode || table.map.as_ref().is_some_and(|map| map.contains(ColumnField::Attribute.name()))
}

/// Rejects a file before it is read and stored. The write decides the limit.
fn check_room(rows: &ReadView) -> ApiResult<()> {
    let max = Import::OPEN_MAX;
    if rows.document_ids::<Import>(Import::OPEN, None, false).take(max).count() < max {
        return Ok(());
    }
    let detail = format!("{max} imports are waiting already: repeat the request when some have ended");
    Err(Problem::new(Code::Overloaded, detail).after(Duration::from_secs(30)))
}

fn show(written: &Written) -> ApiResult<Accepted<DocumentView<Import>>> {
    Ok(documents::shown(written)?.at(documents::location::<Import>(written, PATH)?))
}

/// `POST /imports/{import_id}/cancel`
pub async fn cancel(call: Call, id: DocumentId<Import>, _: NoBody) -> ApiResult<Json<DocumentView<Import>>> {
    let rows = read(&call.api, Consistency::Linearizable, None).await?;
    let import: Option<Import> = rows.content(id.uid())?;
    drop(rows);
    if let Some(import) = import {
        access::check_may_write(call.caller, access::kind_of(&import)?)?;
    }
    documents::shown(&call.write(DocumentRequest::perform::<Import>(id.uid(), &ImportAction::Cancel)).await?)
}
