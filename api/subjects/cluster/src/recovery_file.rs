//! `/recovery-file`: an owner saves the file that brings the shop back.
//!
//! It opens all data and keys, so no bearer key gets it. The operator's command makes it from the
//! configuration of its host, and sends only the fingerprint.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, JsonBody, NoBody},
    kinds::BackupChange,
    recovery::{NodeRecovery, RecoveryFile, RecoveryFileState, RecoveryStatus},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    document::{DocumentRequest, TERMS_LEVEL},
    people::Permission,
    time::Timestamp,
};
use http::{Method, header::CACHE_CONTROL};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::configuration::findings::ConfigFinding;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/recovery-file", Access::Admin, "getRecoveryFileState", read)
            .needs(Permission::ClusterRead)
            .about("Returns whether a current recovery file was saved."),
        Endpoint::act(Method::POST, "/api/v2/cluster/recovery-file", "saveRecoveryFile", save)
            .requires(Access::Staff)
            .about("Returns the recovery file, and records that. Only for an owner who has signed in.")
            .may_fail_with(&[Code::BackupRefused]),
        Endpoint::act(Method::PUT, "/api/v2/cluster/recovery-file", "recordRecoveryFile", confirm)
            .needs(Permission::ClusterWrite)
            .about("Records that the operator has saved the current recovery file on a host.")
            .may_fail_with(&[Code::BackupRefused]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct RecoveryFileText {
    /// The proposed name of the file.
    name: String,
    /// Its content, which opens all data and keys of the shop.
    text: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SavedRecoveryFile {
    /// The fingerprint that is printed in the file.
    #[schemars(example = &"0f8fc9d5-5e451112")]
    fingerprint: String,
}

async fn read(call: Call) -> ApiResult<Json<RecoveryFileState>> {
    let view = call.view(Reading::One).await?;
    Ok(Json::new(&RecoveryFileState::read(&call.api, &view)?).read(&view))
}

async fn save(call: Call, _: NoBody) -> ApiResult<Json<RecoveryFileText>> {
    if !call.requester().is_owner() {
        let detail =
            "only an owner who has signed in gets the recovery file; on a host, run `agora backup recovery-file`";
        return Err(Problem::new(Code::Forbidden, detail));
    }

    let file = current(&call.api)?;
    let index = record(&call, &file).await?;

    let now = Timestamp::clamped(call.api.shop.now_ms());
    let body = RecoveryFileText { name: format!("agora-recovery-{:.10}.txt", now.to_string()), text: file.text(now) };
    Ok(Json::new(&body).written_at(index, false).with_header(CACHE_CONTROL, "no-store"))
}

async fn confirm(call: Call, JsonBody(saved): JsonBody<SavedRecoveryFile>) -> ApiResult<Json<RecoveryFileState>> {
    let file = current(&call.api)?;
    if saved.fingerprint != file.fingerprint() {
        let detail = "this node runs with another [backup] or [outbound]: run `agora config reload`, and give the \
                      command the node's environment; or save the file in the console";
        return Err(Problem::new(Code::BackupRefused, detail));
    }

    let index = record(&call, &file).await?;
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    Ok(Json::new(&RecoveryFileState::read(&call.api, &view)?).written_at(index, false))
}

fn current(api: &ApiState) -> ApiResult<RecoveryFile> {
    let file = api.part::<NodeRecovery>().file.borrow().clone();
    file.ok_or_else(|| Problem::new(Code::BackupRefused, "the shop has no store for backups: connect a bucket first"))
}

/// Returns the index of the record. Below its feature level, backups also lack the settings.
async fn record(call: &Call, file: &RecoveryFile) -> ApiResult<u64> {
    call.require_level(TERMS_LEVEL)?;

    let change = BackupChange {
        saved_recovery_file: Some(file.fingerprint()),
        node: Some(call.api.node),
        ..BackupChange::default()
    };
    Ok(call.write_once(DocumentRequest::create(&change)).await?.index)
}

pub fn finding(api: &ApiState) -> Option<ConfigFinding> {
    let state = RecoveryFileState::read(api, &api.shop.read_local().ok()?).ok()?;
    let can_be_saved = api.shop.cluster().journal().feature_level() >= TERMS_LEVEL;
    let (check, problem) = match state.status {
        RecoveryStatus::Outdated => (
            ConfigFinding::RECOVERY_FILE_OUTDATED,
            "the recovery file is outdated, because the backup store, its key or the way to it has changed",
        ),
        // Backups beside the data have a finding of their own, which comes first.
        RecoveryStatus::Unsaved if can_be_saved && !state.is_on_data_disk => (
            ConfigFinding::RECOVERY_FILE,
            "no recovery file is saved, so the key of the backups may be lost with the hosts",
        ),
        RecoveryStatus::Unsaved | RecoveryStatus::Saved | RecoveryStatus::NoStore => return None,
    };

    let advice = "save a new one under Backups in the console, or with `agora backup recovery-file --output FILE`";
    Some(ConfigFinding::new(check, format!("{problem}: {advice}")))
}
