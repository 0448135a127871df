//! The codes on agents' posters, which open the shop's mini program with an invitation.
//!
//! The platforms limit the requests of the whole shop, and a code never expires, so a node keeps the
//! latest ones.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    config::ApiConfig,
    documents::path_id,
    endpoint::{Call, Endpoint},
    parts::Part,
    request::{headers::Reading, parameters},
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{about, one_of},
        typed::Json,
    },
    shared::{
        alipay_app::alipay_app,
        wechat_apps::{ShopWechatApp, wechat_apps},
    },
    slots::WorkSlots,
};
use agora_connectors::{AlipayApp, SendFailure};
use agora_domain::{buyers::WechatAppKind, people::Permission};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use tokio::time::timeout;

use crate::access::visible_agent;

/// The page that a code opens.
const HOME_PAGE: &str = "pages/home/index";
const VERSIONS: [&str; 2] = ["release", "trial"];
/// Maximum number of codes in a node's memory.
const KEPT_CODES_MAX: usize = 64;
/// Maximum time for a slot and the platform's response.
const PLATFORM_TIMEOUT: Duration = Duration::from_secs(8);
const PLATFORM_CALLS: WorkSlots = WorkSlots::new(4);

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/agents/{agent_id}/mini-program-code", Access::Shop, "getAgentMiniProgramCode", read)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Returns the picture that opens a mini program of WeChat or Alipay with an agent's invite code.")
            .reads(&["app_id", "version"])
            .describes(parameter)
            .may_fail_with(&[Code::SignInUnavailable, Code::ProviderUnavailable]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "app_id" => Some(parameters::like("wx8888888888888888", "Default: the first mini program, WeChat's first.")),
        "version" => Some(about(one_of(&VERSIONS), "The version that WeChat opens. Default: the released one.")),
        _ => None,
    }
}

#[derive(Clone, Serialize, JsonSchema)]
struct MiniProgramCode {
    /// The mini program that the picture opens.
    app_id: String,
    /// WeChat passes it to the home page as `scene`, and Alipay as `invite`.
    invite_code: String,
    /// Whether the picture opens WeChat's trial version.
    is_trial: bool,
    /// A JPEG or a PNG, as a `data:` URL.
    picture_url: String,
}

/// The newest code comes first.
struct KeptCodes(Mutex<VecDeque<MiniProgramCode>>);

impl Part for KeptCodes {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

impl KeptCodes {
    fn find(&self, app_id: &str, invite_code: &str, is_trial: bool) -> Option<MiniProgramCode> {
        let codes = self.0.lock();
        let mut of_agent = codes.iter().filter(|code| code.invite_code == invite_code);
        of_agent.find(|code| code.app_id == app_id && code.is_trial == is_trial).cloned()
    }

    fn keep(&self, code: MiniProgramCode) {
        let mut codes = self.0.lock();
        codes.push_front(code);
        codes.truncate(KEPT_CODES_MAX);
    }
}

enum MiniProgram {
    Wechat(ShopWechatApp),
    Alipay(Arc<AlipayApp>),
}

impl MiniProgram {
    fn find(call: &Call, view: &ReadView, app_id: Option<&str>) -> ApiResult<Self> {
        let of_wechat = wechat_apps(&call.api, view)?.into_iter().filter(|app| app.kind == WechatAppKind::MiniProgram);
        let of_alipay = alipay_app(&call.api, view)?;
        let mut programs = of_wechat.map(Self::Wechat).chain(of_alipay.map(Self::Alipay));

        programs.find(|program| app_id.is_none_or(|id| id == program.app_id())).ok_or_else(|| {
            Problem::new(Code::SignInUnavailable, "the shop has no such mini program: add it to /config/sign-in")
        })
    }

    fn app_id(&self) -> &str {
        match self {
            Self::Wechat(app) => &app.app_id,
            Self::Alipay(app) => app.app_id(),
        }
    }

    async fn draw_code(&self, call: &Call, invite_code: &str, is_trial: bool) -> Result<String, SendFailure> {
        let _slot = PLATFORM_CALLS.take(&call.api).await;
        let now_ms = call.api.shop.now_ms();
        match self {
            Self::Wechat(app) => app.client.mini_program_code(HOME_PAGE, invite_code, is_trial, now_ms).await,
            Self::Alipay(app) => {
                let query = format!("invite={invite_code}");
                app.mini_program_code(HOME_PAGE, &query, now_ms).await.map_err(SendFailure::from)
            }
        }
    }
}

async fn read(call: Call) -> ApiResult<Json<MiniProgramCode>> {
    let query = call.query()?;
    let wants_trial = query.read_choice("version", &VERSIONS, |version| version)? == Some("trial");
    let view = call.view(Reading::One).await?;
    let agent = visible_agent(&call, &view, path_id(&call)?)?;
    if !agent.is_active() {
        return Err(Problem::new(Code::Forbidden, "only an active agent can invite: ask the shop"));
    }

    let program = MiniProgram::find(&call, &view, query.given("app_id"))?;
    let is_trial = wants_trial && matches!(program, MiniProgram::Wechat(_));
    let index = view.index();
    let staleness = view.staleness();
    drop(view);

    let code = code_of(&call, &program, agent.invite_code, is_trial).await?;
    Ok(Json::new(&code).read_at(index, staleness))
}

async fn code_of(
    call: &Call,
    program: &MiniProgram,
    invite_code: String,
    is_trial: bool,
) -> ApiResult<MiniProgramCode> {
    let app_id = program.app_id();
    let kept = call.api.part::<KeptCodes>();
    if let Some(code) = kept.find(app_id, &invite_code, is_trial) {
        return Ok(code);
    }

    let drawn = timeout(PLATFORM_TIMEOUT, program.draw_code(call, &invite_code, is_trial)).await;
    let drawn = drawn.unwrap_or_else(|_| Err(SendFailure::Outage("no response in time".into())));
    let picture_url = drawn.map_err(|cause| {
        tracing::warn!(app_id, %cause, "the platform has issued no mini program code; rejecting the request");
        // The platform's own text can name the node's address.
        let advice = if call.caller.is_buyer() { "try again later".to_owned() } else { cause.to_string() };
        Problem::new(Code::ProviderUnavailable, format!("the platform has issued no code: {advice}"))
    })?;

    let code = MiniProgramCode { app_id: app_id.to_owned(), invite_code, is_trial, picture_url };
    kept.keep(code.clone());
    Ok(code)
}
