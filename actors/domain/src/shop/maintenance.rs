//! The times in which buyers and programs cannot write. There is always exactly one such document.
//!
//! A window begins and ends by the clock alone, so it needs neither a log entry nor a leader for that.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind},
    people::Permission,
    time::Timestamp,
};

/// Maximum number of windows. The oldest past one makes room for a new one.
const WINDOWS_MAX: usize = 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MaintenancePlan {
    /// Sorted by their start. They may overlap.
    pub windows: Vec<MaintenanceWindow>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MaintenanceWindow {
    pub name: String,
    /// Plain text that buyers see.
    pub reason: String,
    /// The reason in other languages, by their tags, such as `de`.
    pub translations: BTreeMap<String, String>,
    /// From when the writes of buyers and programs are refused.
    pub starts_at: Timestamp,
    /// The expected end, and the real one of a past window.
    pub ends_at: Timestamp,
    /// Whether it continues after its expected end, until somebody ends it.
    pub until_ended: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MaintenanceAction {
    /// Adds a window, or replaces the one with its name.
    Set { window: MaintenanceWindow, now: Timestamp },
    /// Ends an active window, or removes a planned one.
    End { name: String, now: Timestamp },
}

impl MaintenanceWindow {
    pub fn reason_in(&self, language_tag: &str) -> &str {
        self.translations.get(language_tag).unwrap_or(&self.reason)
    }

    /// Returns the time at which it ends by itself, which may be `i64::MAX`.
    pub fn until_ms(&self) -> i64 {
        if self.until_ended { i64::MAX } else { self.ends_at.ms() }
    }

    pub fn is_active(&self, now_ms: i64) -> bool {
        (self.starts_at.ms()..self.until_ms()).contains(&now_ms)
    }

    pub fn is_over(&self, now_ms: i64) -> bool {
        self.until_ms() <= now_ms
    }
}

impl MaintenancePlan {
    /// Returns the active window with the latest expected end.
    pub fn active(&self, now_ms: i64) -> Option<&MaintenanceWindow> {
        self.windows.iter().filter(|window| window.is_active(now_ms)).max_by_key(|window| window.ends_at)
    }

    /// Returns the windows that have not begun, the next one first.
    pub fn planned(&self, now_ms: i64) -> impl Iterator<Item = &MaintenanceWindow> {
        self.windows.iter().filter(move |window| now_ms < window.starts_at.ms())
    }

    fn take(&mut self, name: &str) -> Option<MaintenanceWindow> {
        let at = self.windows.iter().position(|window| window.name == name)?;
        Some(self.windows.remove(at))
    }
}

impl DocumentBody for MaintenancePlan {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        ..DocumentKind::settings(132, "maintenance_plan", "mnt_", "shop.maintenance", AUDIT_LEVEL)
    };
    const BYTES_MAX: usize = 128 * 1024;
    type Action = MaintenanceAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn perform(mut self, action: MaintenanceAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {
            MaintenanceAction::Set { mut window, now } => {
                let active = self.take(&window.name).filter(|before| before.is_active(now.ms()));
                // An outage cannot be declared as maintenance afterwards.
                if window.starts_at <= now {
                    window.starts_at = active.map_or(now, |before| before.starts_at);
                }
                if self.windows.len() >= WINDOWS_MAX {
                    let past = self.windows.iter().position(|other| other.is_over(now.ms()));
                    self.windows.remove(past.ok_or_else(|| CodedRefusal::limit("planned windows", WINDOWS_MAX))?);
                }
                self.windows.push(window);
            }
            MaintenanceAction::End { name, now } => {
                let window = self.take(&name).ok_or_else(|| CodedRefusal::not_found("maintenance window", &name))?;
                if window.is_active(now.ms()) {
                    self.windows.push(MaintenanceWindow { ends_at: now, until_ended: false, ..window });
                } else if window.is_over(now.ms()) {
                    self.windows.push(window);
                }
            }
        }
        self.windows.sort_by_key(|window| window.starts_at);
        Ok((self, "changed"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(plan: MaintenancePlan, name: &str, times_ms: [i64; 3]) -> Result<MaintenancePlan, CodedRefusal> {
        let [now, starts_at, ends_at] = times_ms.map(Timestamp::clamped);
        let (reason, translations, until_ended) = (String::new(), BTreeMap::new(), name == "held");
        let window = MaintenanceWindow { name: name.to_owned(), reason, translations, starts_at, ends_at, until_ended };
        plan.perform(MaintenanceAction::Set { window, now }).map(|done| done.0)
    }

    /// keephq/keep #5184: a planned window was active at once. elastic/kibana #234820: one that was moved
    /// beyond its former end counted as finished.
    #[test]
    fn a_window_is_active_from_its_start_to_its_end_also_after_a_move() {
        let plan = set(MaintenancePlan::default(), "a", [0, 10, 20]).unwrap();
        assert_eq!([9, 10, 19, 20].map(|now| plan.active(now).is_some()), [false, true, true, false]);
        let plan = set(plan, "a", [5, 30, 40]).unwrap();
        assert_eq!([15, 35].map(|now| plan.active(now).is_some()), [false, true]);
        let longer = set(plan, "a", [35, 0, 50]).unwrap();
        assert_eq!([29, 30, 49].map(|now| longer.active(now).is_some()), [false, true, true]);
    }

    #[test]
    fn of_overlapping_windows_the_later_end_is_shown_and_a_held_one_outlasts_it() {
        let plan = set(set(MaintenancePlan::default(), "held", [0, 0, 10]).unwrap(), "b", [0, 5, 20]).unwrap();
        assert_eq!([4, 5, 99].map(|now| plan.active(now).unwrap().name.as_str()), ["held", "b", "held"]);
    }

    #[test]
    fn only_past_windows_make_room() {
        let add = |plan, at: usize| set(plan, &at.to_string(), [0, 10, 20]);
        let full = (0..WINDOWS_MAX).try_fold(MaintenancePlan::default(), add).unwrap();
        assert!(set(full.clone(), "new", [19, 30, 40]).is_err());
        assert_eq!(set(full, "new", [20, 30, 40]).unwrap().windows.len(), WINDOWS_MAX);
    }
}
