//! `agora owner reset-password`: lets an owner into the console again, with the shop's key.

use agora_api::responses::PageView;
use agora_client::Client;
use anyhow::{Context, bail};
use serde_json::{Value, json};

use crate::{
    cli::ResetPasswordArgs,
    operation::access::{self, KeyOf},
    setup::init::random_hex,
    terminal::output::{show, text, typed},
};

const STAFF: &str = "/api/v2/staff";
/// Maximum number of pages of staff that are read.
const PAGES_MAX: usize = 1_000;

pub async fn reset_password(args: &ResetPasswordArgs) -> anyhow::Result<()> {
    let env = |name: &str| std::env::var(name).ok();
    let (endpoints, key) = access::resolve(&args.access, args.shop_key.as_deref(), KeyOf::Shop, &env)?;
    let client = Client::new(endpoints, Some(&key), access::TIMEOUT)?;
    let owner = find_owner(&client, args.email.as_ref().map(|email| email.trim().to_lowercase())).await?;
    let (path, key) = (format!("{STAFF}/{}", text(&owner, "id")), random_hex(16)?);
    // The password comes first, so that the old one is never enough by itself.
    let mut answer = client.post(&format!("{path}/reset-password"), &key, &json!({})).await?.success()?;
    let note = match (answer.body["has_second_factor"] == true, args.remove_second_factor) {
        (false, _) => "",
        (true, false) => "Signing in also needs a one-time password. If that is lost, add --remove-second-factor.\n",
        (true, true) => {
            let password = answer.body["password"].take();
            answer = client.post(&format!("{path}/reset-mfa"), &key, &json!({})).await?.success()?;
            answer.body["password"] = password;
            answer.raw = answer.body.to_string().into();
            "The second factor was removed.\n"
        }
    };
    show(&args.access, &answer, |owner| {
        format!("e-mail    {}\npassword  {}   (shown only now)\n{note}", text(owner, "email"), text(owner, "password"))
    })
}

async fn find_owner(client: &Client, email: Option<String>) -> anyhow::Result<Value> {
    let staff = all_staff(client).await?;
    let owners: Vec<&Value> = staff.iter().filter(|one| one["role"] == "OWNER" && one["status"] == "ACTIVE").collect();
    let is_named = |one: &&Value| email.as_ref().is_none_or(|email| one["email"] == *email);
    if let [owner] = owners.iter().copied().filter(is_named).collect::<Vec<_>>()[..] {
        return Ok(owner.clone());
    }
    if !owners.is_empty() {
        let addresses: Vec<String> = owners.iter().map(|owner| text(owner, "email")).collect();
        bail!("give the e-mail address of an active owner: {}", addresses.join(", "));
    }
    let email = email.as_ref().context("the shop has no active owner: give the e-mail address of the new one")?;
    let answer = if let Some(member) = staff.iter().find(is_named) {
        let mut patch = json!({"role": "OWNER", "status": "ACTIVE"});
        for limit in ["account_id", "report_scope"].into_iter().filter(|limit| member.get(limit).is_some()) {
            patch[limit] = Value::Null;
        }
        client.patch(&format!("{STAFF}/{}", text(member, "id")), &random_hex(16)?, "*", &patch).await?
    } else {
        let owner = json!({"email": email, "name": email.split('@').next(), "role": "OWNER"});
        client.post(STAFF, &random_hex(16)?, &owner).await?
    };
    Ok(answer.success()?.body)
}

pub async fn all_staff(client: &Client) -> anyhow::Result<Vec<Value>> {
    let (mut staff, mut cursor) = (Vec::new(), String::new());
    for _ in 0..PAGES_MAX {
        let body = client.get(&format!("{STAFF}?limit=200&cursor={cursor}")).await?.success()?.body;
        // A member cannot be read as `Staff`, because responses omit its secrets.
        let page: PageView<Value> = typed(&body)?;
        staff.extend(page.data);

        let Some(next) = page.next_cursor else { return Ok(staff) };
        cursor = next;
    }
    bail!("the list of staff has more than {PAGES_MAX} pages")
}
