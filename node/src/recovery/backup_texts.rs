//! The schedule, the status, a drill and the plan of a restore, as the commands print them.

use serde_json::Value;

use crate::terminal::output::{counted, list, text};

/// Returns the field that counts `noun`, with that noun.
fn count_of(object: &Value, noun: &str) -> String {
    counted(object[format!("{noun}s")].as_u64().unwrap_or(0), noun)
}

pub fn schedule_text(schedule: &Value) -> String {
    let [hours, hour, keep, drill] =
        ["every_hours", "hour", "keep_days", "drill_every_days"].map(|name| text(schedule, name));
    let drill = if drill == "0" { "drills only on request".to_owned() } else { format!("a drill every {drill} days") };
    format!("a backup every {hours} hours from {hour}:00 in the shop's time zone, kept for {keep} days; {drill}")
}

pub fn drill_text(drill: &Value) -> String {
    let [backup, index] = ["backup", "index"].map(|name| text(drill, name));
    let [rows, pictures] = ["row", "picture"].map(|noun| count_of(drill, noun));
    let seconds = drill["duration_ms"].as_f64().unwrap_or(0.0) / 1_000.0;
    if drill["ok"] == true {
        return format!(
            "{backup} was restored to index {index} and checked in {seconds:.1} s: {rows}, {pictures}\n\
             digest, audit chain, stock, ledger and pictures are correct\n"
        );
    }
    let problems: Vec<_> = list(drill, "problems").iter().filter_map(Value::as_str).collect();
    format!("{backup} has failed its drill after {seconds:.1} s:\n  {}\n", problems.join("\n  "))
}

pub fn status_text(status: &Value) -> String {
    let [store, key, last, next, from, until] =
        ["store", "key_id", "last_backup_at", "next_backup_at", "restorable_from", "archived_at"]
            .map(|name| text(status, name));
    let schedule = match &status["schedule"] {
        Value::Null if store == "node" => "none: set backup.store".to_owned(),
        Value::Null => "-".to_owned(),
        schedule => schedule_text(schedule),
    };
    let mut out = format!(
        "store         {store}\nkey           {key}\nschedule      {schedule}\nlast backup   {last}\n\
         next backup   {next}\nrestorable    {from} to {until}\ngood drill    {}\n",
        text(&status["last_good_drill"], "finished_at")
    );
    if status["last_drill"]["ok"] == false {
        out += &drill_text(&status["last_drill"]);
    }
    for failure in list(status, "failures") {
        out += &format!("{} fails: {}\n", text(failure, "work"), text(failure, "problem"));
    }
    out
}

pub fn plan_text(plan: &Value) -> String {
    let [backup, time, archived] = ["backup", "time", "archived_at"].map(|name| text(plan, name));
    let [writes, orders, payments] = ["write", "order", "payment"].map(|noun| count_of(&plan["lost"], noun));
    let erased: Vec<_> = list(&plan["lost"], "erased_customers").iter().filter_map(Value::as_str).collect();
    let erased = if erased.is_empty() {
        String::new()
    } else {
        format!("erase these customers again afterwards: {}\n", erased.join(" "))
    };
    let bound = if plan["lost"]["is_complete"] == true { "" } else { "at least " };
    format!(
        "restores   index {}, of {time}, from {backup}\n\
         loses      {bound}{writes} of the archive, with {orders} and {payments},\n           \
         and anything after the end of the archive, {archived}\n{erased}",
        plan["index"]
    )
}
