//! Automations, their trial on past orders, and their runs. The leader's flows take the steps.

mod automations;
mod cart_reminders;
mod form;
mod obstacles;
mod runs;
mod trial;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub const SUBJECT: Subject = Subject {
    chapter: CHAPTER,
    paused: obstacles::paused,
    write_metrics: obstacles::write_metrics,
    ..Subject::of(endpoints)
};

const CHAPTER: Chapter = Chapter {
    title: "Orders",
    tags: &[
        ("automations", "Automations", "Steps that the shop takes when something happens to an order."),
        ("automation-runs", "Automation runs", "The steps that automations have taken for each order."),
        ("cart-reminders", "Cart reminders", "The e-mails about abandoned carts, and the sales that they recovered."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [automations::endpoints(), trial::endpoints(), runs::endpoints(), cart_reminders::endpoints()].concat()
}
