//! The text of `agora cluster time`.

use agora_api::responses::{ShopTime, TimeState};

use crate::recovery::restore;

const CONFIRM: &str = "`agora cluster time confirm`";
const WAITING: &str = "the time is in doubt: the shop sells, but expiry, payouts, invoices and deletions wait\n";

pub fn time_text(time: &ShopTime) -> String {
    let shop = restore::time_text(time.shop_at.ms());
    let clocks = restore::time_text(time.clock_at.ms());
    let witnesses = match time.witnesses.as_slice() {
        [] => "none: name a web server in outbound.time_witness".to_owned(),
        origins => origins.join(", "),
    };
    let waiting = if time.in_doubt { WAITING } else { "" };
    format!("shop       {shop}\nclocks     {clocks}\nwitnesses  {witnesses}\n\n{waiting}{}\n", advice(time))
}

fn advice(time: &ShopTime) -> String {
    let end = time.doubt_ends_at.map(|end| restore::time_text(end.ms())).unwrap_or_default();
    match time.state {
        TimeState::Agreed => "the shop follows its clocks".to_owned(),
        TimeState::ClockAhead => format!(
            "if the clocks are wrong, set them now: the shop follows them when they show {end}\n\
             if they are right, as after a long stop, {CONFIRM} ends the wait"
        ),
        TimeState::ClockBehind => format!(
            "if the clocks are wrong, set them\n\
             if they are right, {CONFIRM} lets the waiting work continue by the shop's time, which is too early"
        ),
        TimeState::ClockWrong => {
            "a witness contradicts the clocks, and the shop keeps the right time: repair NTP".to_owned()
        }
        TimeState::ShopAhead if time.in_doubt => format!(
            "the shop has followed a wrong clock, so its time runs at half speed until it is right\n\
             {CONFIRM} lets the waiting work continue by that time, which is too early"
        ),
        TimeState::ShopAhead => "the shop's time runs at half speed until it is right".to_owned(),
        TimeState::UnwitnessedLeap => format!(
            "the shop has followed its clocks by more than a day without a witness, and waits until {end}\n\
             if they are right, {CONFIRM} ends the wait"
        ),
    }
}
