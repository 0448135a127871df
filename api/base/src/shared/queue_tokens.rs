//! Queue tokens: sealed texts that prove from when a customer is admitted to a flash sale.

use agora_domain::{AccountId, Uid, purchase::QueuePass};

use crate::{
    request::seal::{number, open, seal},
    state::ApiState,
};

/// Two ids and two times.
const PASS_BYTES: usize = 48;
const PURPOSE: &str = "queue tokens";

pub fn seal_queue_token(api: &ApiState, pass: QueuePass) -> String {
    let ids = [pass.flash_sale.0, pass.account.0.0].map(u128::to_be_bytes);
    let times = [pass.from_ms, pass.until_ms].map(i64::to_be_bytes);
    seal(&api.tokens.secret(PURPOSE, 0), [ids.as_flattened(), times.as_flattened()].concat())
}

/// Returns the content of a token, which may have expired, or `None` for any other text.
pub fn open_queue_token(api: &ApiState, text: &str) -> Option<QueuePass> {
    api.config.keyring.verify(|key| {
        let bytes = open(&key.secret(PURPOSE, 0), text)?;
        let pass = (bytes.len() == PASS_BYTES).then(|| QueuePass {
            flash_sale: Uid(number::<16>(&bytes, 0)),
            account: AccountId(Uid(number::<16>(&bytes, 16))),
            from_ms: number::<8>(&bytes, 32) as i64,
            until_ms: number::<8>(&bytes, 40) as i64,
        })?;
        key.covers(pass.flash_sale.time_ms()).then_some(pass)
    })
}
