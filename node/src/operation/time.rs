//! The text of `agora cluster time`.

use agora_api::responses::{PostdatedList, ShopTime, TimeReturnPlan, TimeState};

use crate::recovery::restore;

const CONFIRM: &str = "`agora cluster time confirm`";
const RETURN: &str = "`agora cluster time return`";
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
             if they are right, the shop has followed a wrong one: {RETURN} sets it back"
        ),
        TimeState::ClockWrong => {
            "a witness contradicts the clocks, and the shop keeps the right time: repair NTP".to_owned()
        }
        TimeState::ShopAhead => format!("the shop has followed a wrong clock: {RETURN} sets it back"),
        TimeState::UnwitnessedLeap => format!(
            "the shop has followed its clocks by more than a day without a witness, and waits until {end}\n\
             if they are right, {CONFIRM} ends the wait"
        ),
    }
}

pub fn preview_text(plan: &TimeReturnPlan) -> String {
    let shop = restore::time_text(plan.from.ms());
    let right = restore::time_text(plan.to.ms());
    let ended = "a return loses no order; whoever has signed in by the wrong time signs in again";
    format!("shop        {shop}\nright time  {right}\n\n{ended}\n{}", left_text(plan))
}

pub fn returned_text(plan: &TimeReturnPlan) -> String {
    let polls = "programs that poll by id or by `updated_gte` must reset their position; the change feed continues";
    let again = "`agora cluster time postdated` shows what needs a look again";
    format!("the shop's time is {} again\n{polls}\n{again}\n{}", restore::time_text(plan.to.ms()), left_text(plan))
}

pub fn postdated_text(plan: &TimeReturnPlan) -> String {
    let from = restore::time_text(plan.from.ms());
    format!("the shop has returned from {from} to {}\n{}", restore::time_text(plan.to.ms()), left_text(plan))
}

fn left_text(plan: &TimeReturnPlan) -> String {
    let lists = [
        (&plan.orders, "orders that keep their wrong date, and stay above new ones in lists"),
        (&plan.unpaid_orders, "unpaid ones, which expire late: cancel them when their time to pay is over"),
        (&plan.cancelled_orders, "orders that have expired too early: tell their buyers"),
        (&plan.invoices, "invoices with a wrong date: correct them by credit notes"),
    ];
    let mut text = String::from_iter(lists.map(|(list, meaning)| list_text(list, meaning)));
    if !plan.is_complete {
        text.push_str("\nthere may be more: not all events of that time were read\n");
    }
    text
}

fn list_text(list: &PostdatedList, meaning: &str) -> String {
    if list.count == 0 {
        return String::new();
    }
    let rest = if list.count > list.numbers.len() as u64 { ", …" } else { "" };
    format!("\n{meaning} ({})\n  {}{rest}\n", list.count, list.numbers.join(", "))
}
