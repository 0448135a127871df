//! Queue tokens: sealed texts that prove from when a customer is admitted to a flash sale.

use agora_domain::{AccountId, Uid, purchase::QueuePass};

use crate::{
    request::seal::{number, open, seal},
    state::ApiState,
};

/// Two ids and two times.
const PASS_BYTES: usize = 48;

fn key(api: &ApiState) -> [u8; 32] {
    api.tokens.secret("queue tokens", 0)
}

pub fn seal_queue_token(api: &ApiState, pass: QueuePass) -> String {
    let ids = [pass.flash_sale.0, pass.account.0.0].map(u128::to_be_bytes);
    let times = [pass.from_ms, pass.until_ms].map(i64::to_be_bytes);
    seal(&key(api), [ids.as_flattened(), times.as_flattened()].concat())
}

/// Returns the content of a token, which may have expired, or `None` for any other text.
pub fn open_queue_token(api: &ApiState, text: &str) -> Option<QueuePass> {
    let bytes = open(&key(api), text)?;
    (bytes.len() == PASS_BYTES).then(|| QueuePass {
        flash_sale: Uid(number::<16>(&bytes, 0)),
        account: AccountId(Uid(number::<16>(&bytes, 16))),
        from_ms: number::<8>(&bytes, 32) as i64,
        until_ms: number::<8>(&bytes, 40) as i64,
    })
}
