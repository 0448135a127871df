//! `/config/console` and `/config/front-end`. Links that reset passwords lead to both, so only those who
//! may appoint staff can change them.

use agora_api_base::{
    access::auth::Principal,
    cors::secure_origin_of,
    documents::json_text,
    endpoint::{Call, Endpoint, SentBody},
    forms::{
        Form, NewBody, RuleReader, RuleWrite,
        replace::{self, ReplacedView},
    },
    request::{body::pointer_step, check::PUBLIC_URL_CHARS_MAX, headers::Expected},
    response::{
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
    web::shop_address,
};
use agora_domain::{
    Command, ErrorText,
    document::{DocumentBody, DocumentOperation},
    people::Permission,
    shop::{ConsoleSettings, FrontEnd},
};
use http::Method;

const CONSOLE: &str = "/api/v2/config/console";
const FRONT_END: &str = "/api/v2/config/front-end";

static CONSOLE_FORM: Form<ConsoleSettings> = Form::new(checked_console);
static FRONT_END_FORM: Form<FrontEnd> = Form::new(checked_front_end);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        replace::read::<ConsoleSettings>(CONSOLE, "getConsoleSettings")
            .needs(Permission::SettingsRead)
            .about("Returns the address of the console, if it has a host of its own."),
        Endpoint::write(Method::PUT, CONSOLE, "replaceConsoleSettings", move_console)
            .needs(Permission::StaffWrite)
            .about("Moves the console, and ends all sessions of staff. Staff must send it through the new host."),
        replace::read::<FrontEnd>(FRONT_END, "getFrontEnd")
            .needs(Permission::SettingsRead)
            .about("Returns the origins and the links of a storefront on another host."),
        replace::write(&FRONT_END_FORM, FRONT_END, "replaceFrontEnd")
            .needs(Permission::StaffWrite)
            .about("Sets the origins that may call the API, and where the links in messages to buyers lead."),
    ]
}

/// A key works on every host, so only staff could lock themselves out.
async fn move_console(
    call: Call,
    expected: Expected,
    sent: SentBody<NewBody<ConsoleSettings>>,
) -> ApiResult<Json<ReplacedView<ConsoleSettings>>> {
    let is_staff = matches!(call.principal(), Principal::Staff(_));
    let requested = shop_address(&call.headers);
    let command = |write: &RuleWrite| {
        let settings = write.content(&CONSOLE_FORM)?;
        if is_staff && settings.console_url.is_some() && settings.console_url != requested {
            let message = "must be the address through which you send this request, to prove that it works";
            return Err(Problem::invalid(FieldError::body("/console_url", "INVALID", message)));
        }

        // A patch with the same address writes no new version, so it ends no session.
        write.request::<ConsoleSettings>(DocumentOperation::Patch(json_text(&settings))).map(Command::Document)
    };

    let write = replace::begin(&call, ConsoleSettings::KIND.only_id(), expected, &sent).await?;
    replace::written(&write.submit(&call, command).await?, ())
}

/// Gives an origin the form in which browsers send it.
fn check_origin(reader: &mut RuleReader<'_>, at: &str, origin: &mut String) {
    *origin = origin.trim().trim_end_matches('/').trim_end_matches(":443").to_ascii_lowercase();
    if origin.len() > PUBLIC_URL_CHARS_MAX || secure_origin_of(origin) != Some(origin.as_str()) {
        reader.wrong(at, "INVALID", "must be an HTTPS address without a path");
    }
}

fn checked_console(mut settings: ConsoleSettings, reader: &mut RuleReader<'_>) -> ApiResult<ConsoleSettings> {
    let Some(url) = &mut settings.console_url else { return Ok(settings) };
    check_origin(reader, "/console_url", url);

    if reader.settings.public_url.as_deref().is_none_or(|shop| settings.is_at(shop)) {
        reader.wrong("/console_url", "INVALID", "needs the setting public_url, with another host name");
    }
    Ok(settings)
}

fn checked_front_end(mut front_end: FrontEnd, reader: &mut RuleReader<'_>) -> ApiResult<FrontEnd> {
    reader.check.list("/origins", &front_end.origins, FrontEnd::ORIGINS_MAX);
    for (row, origin) in front_end.origins.iter_mut().enumerate().take(FrontEnd::ORIGINS_MAX) {
        check_origin(reader, &format!("/origins/{row}"), origin);
    }

    front_end.links.retain(|_, pattern| !pattern.is_empty());
    for (name, pattern) in &front_end.links {
        if let Some(message) = link_fault(name, pattern) {
            reader.wrong(format!("/links{}", pointer_step(name)), "INVALID", message);
        }
    }
    Ok(front_end)
}

fn link_fault(name: &str, pattern: &str) -> Option<ErrorText> {
    let Some((_, built_in)) = FrontEnd::LINKS.into_iter().find(|(known, _)| *known == name) else {
        let names = FrontEnd::LINKS.map(|(known, _)| known).join(", ");
        return Some(ErrorText::new("must be one of {values}").with("values", names));
    };
    let sent_to_server = pattern.split('#').next().unwrap_or_default();

    if secure_origin_of(pattern).is_none() {
        Some(ErrorText::new("give a complete address that begins with https://"))
    } else if placeholders(pattern) != placeholders(built_in) {
        Some(ErrorText::new("must have the placeholders of {built_in}").with("built_in", built_in))
    } else {
        sent_to_server
            .contains("{token}")
            .then(|| ErrorText::new("must have the token after a #, so that no log gets it"))
    }
}

fn placeholders(pattern: &str) -> Vec<Option<&str>> {
    let mut names = Vec::from_iter(pattern.split('{').skip(1).map(|rest| Some(rest.split_once('}')?.0)));
    names.sort_unstable();
    names
}
