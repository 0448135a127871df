//! Decides whether the last hours or days are a drop, compared with the same times of earlier weeks.
//!
//! A drop must be both large and improbable. The first condition protects large shops, whose ordinary
//! swings are all significant, and the second one nights and small shops.

use agora_api_base::kinds::DropMetric;

use crate::range::HOUR_MS;

/// The lengths of the counted windows, in hours. All end at the time of the check.
pub const WINDOW_HOURS: [i64; 7] = [1, 3, 6, 12, 24, 72, WEEK_HOURS];
const WEEK_HOURS: i64 = 168;
/// The longest window is the sum of the last two weeks, compared with the four weeks before both.
const FORTNIGHT_HOURS: i64 = 2 * WEEK_HOURS;
/// This week, and the earlier ones.
pub const WEEKS: usize = 6;
/// Time without a failed payment after which the drop of a provider that is no longer used ends.
const UNUSED_HOURS: i64 = 72;
/// Maximum probability of a result that counts as a drop, if the shop were just at the limit.
const CHANCE_MAX: f64 = 1e-4;
/// The limits, as shares of the usual orders and of the usual rate of success.
const ORDERS_LIMIT: f64 = 0.5;
const SUCCESS_LIMIT: f64 = 0.7;
/// Minimum number of attempts for a drop of payments, so that one buyer's retries are none.
const ATTEMPTS_MIN: u64 = 20;
/// Minimum number of usual orders or payments in a window that shows a recovery.
const USUAL_MIN: f64 = 10.0;
/// The share of the usual figure that ends a drop.
const RECOVERED: f64 = 0.8;

#[derive(Clone, Copy, Debug, Default)]
pub struct Outcomes {
    /// Placed orders, or captured payments.
    pub good: u64,
    pub failed: u64,
}

/// The outcomes of each window, in this week and then in each earlier one.
pub type WindowOutcomes = [[Outcomes; WEEKS]; WINDOW_HOURS.len()];

#[derive(Clone, Copy, Debug)]
pub struct JudgedWindow {
    pub length_ms: i64,
    pub observed: u64,
    pub usual: f64,
    failed: u64,
    is_drop: bool,
}

/// Returns the probability of at most `hits` in `trials`.
fn binomial_tail(hits: u64, trials: u64, chance: f64) -> f64 {
    let mut logarithm = trials as f64 * (1.0 - chance).ln();
    let mut sum = logarithm.exp();
    for hit in 0..hits.min(trials) {
        logarithm += ((trials - hit) as f64 / (hit + 1) as f64 * chance / (1.0 - chance)).ln();
        sum += logarithm.exp();
    }
    sum
}

fn judge(metric: DropMetric, hours: i64, now: Outcomes, earlier: [Outcomes; 4]) -> JudgedWindow {
    let (usual, limit, trials, chance) = match metric {
        DropMetric::Orders => {
            let mut orders = earlier.map(|week| week.good);
            orders.sort_unstable();
            // Campaigns in two of the weeks do not raise this, and an outage in one lowers it by a third.
            let in_three_weeks = (orders[0] + orders[1] + orders[2]).min(3 * orders[1]);
            let weeks: f64 = if hours == FORTNIGHT_HOURS { 2.0 } else { 1.0 };
            let chance = ORDERS_LIMIT * weeks / (ORDERS_LIMIT * weeks + 3.0);
            (in_three_weeks as f64 * weeks / 3.0, ORDERS_LIMIT, in_three_weeks + now.good, chance)
        }
        DropMetric::PaymentSuccess => {
            let (good, failed) = earlier.iter().fold((0, 0), |sum, week| (sum.0 + week.good, sum.1 + week.failed));
            let rate = if good + failed < ATTEMPTS_MIN { 0.0 } else { good as f64 / (good + failed) as f64 };
            let attempts = now.good + now.failed;
            let trials = if attempts < ATTEMPTS_MIN { 0 } else { attempts };
            (rate * attempts as f64, SUCCESS_LIMIT, trials, rate * SUCCESS_LIMIT)
        }
    };
    let is_drop = (now.good as f64) < usual * limit && binomial_tail(now.good, trials, chance) < CHANCE_MAX;
    JudgedWindow { length_ms: hours * HOUR_MS, observed: now.good, usual, failed: now.failed, is_drop }
}

/// Judges the windows that are no longer than `span_ms`, the shortest first.
fn windows(metric: DropMetric, outcomes: &WindowOutcomes, span_ms: i64) -> impl Iterator<Item = JudgedWindow> {
    let [.., [this, last, before @ ..]] = *outcomes;
    let both = Outcomes { good: this.good + last.good, failed: this.failed + last.failed };
    let counted = WINDOW_HOURS.into_iter().zip(*outcomes).map(|(hours, [now, earlier @ .., _])| (hours, now, earlier));
    let all = counted.chain([(FORTNIGHT_HOURS, both, before)]);
    let fitting = all.filter(move |(hours, ..)| hours * HOUR_MS <= span_ms);
    fitting.map(move |(hours, now, earlier)| judge(metric, hours, now, earlier))
}

/// Returns the shortest window that is a drop. Only the last `span_ms` count.
pub fn find_drop(metric: DropMetric, outcomes: &WindowOutcomes, span_ms: i64) -> Option<JudgedWindow> {
    windows(metric, outcomes, span_ms).find(|window| window.is_drop)
}

/// Returns whether a drop that was detected `age_ms` ago is over. A quiet night does not end it.
pub fn has_ended(metric: DropMetric, outcomes: &WindowOutcomes, age_ms: i64) -> bool {
    match windows(metric, outcomes, age_ms).find(|window| window.usual >= USUAL_MIN) {
        Some(window) => window.observed as f64 >= window.usual * RECOVERED,
        None if age_ms >= FORTNIGHT_HOURS * HOUR_MS => true,
        None => {
            let is_unused = |window: JudgedWindow| window.length_ms >= UNUSED_HOURS * HOUR_MS && window.failed == 0;
            metric == DropMetric::PaymentSuccess && windows(metric, outcomes, age_ms).any(is_unused)
        }
    }
}

#[cfg(test)]
mod tests {
    use DropMetric::{Orders, PaymentSuccess};

    use super::*;

    /// Quarters of an hour.
    const DAY: usize = 96;
    const WEEK: usize = 7 * DAY;

    struct SeededDice(u64);

    impl SeededDice {
        fn roll(&mut self) -> f64 {
            self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (self.0 >> 11) as f64 / (1_u64 << 53) as f64
        }

        fn poisson(&mut self, mean: f64) -> u64 {
            let (limit, mut product, mut count) = ((-mean).exp(), self.roll(), 0);
            while product > limit {
                product *= self.roll();
                count += 1;
            }
            count
        }
    }

    /// Returns the quarters at which drops begin and end in a shop that sleeps at night, rests on Sundays,
    /// swings by 30 % from day to day, and triples its orders on one day in twenty. `share` says how
    /// many of its orders or payments succeed.
    fn episodes(metric: DropMetric, per_day: f64, weeks: usize, share: impl Fn(usize) -> f64) -> Vec<usize> {
        let (mut dice, mut sums, mut swing) = (SeededDice(29), vec![Outcomes::default()], 1.0);
        let mut changes: Vec<usize> = Vec::new();
        for quarter in 0..weeks * WEEK {
            if quarter % DAY == 0 {
                swing = (0.7 + 0.6 * dice.roll()) * if dice.roll() < 0.05 { 3.0 } else { 1.0 };
            }
            let is_quiet = quarter % DAY < 32 || quarter % WEEK >= 6 * DAY;
            let mean = per_day / 64.0 * swing * if is_quiet { 0.02 } else { 1.0 };
            let (last, now) = (sums[quarter], quarter + 1);
            let good = last.good + dice.poisson(mean * share(quarter));
            sums.push(Outcomes { good, failed: last.failed + dice.poisson(mean * (1.0 - share(quarter))) });
            let before = |quarters: usize| sums[now.saturating_sub(quarters)];
            let outcomes = WINDOW_HOURS.map(|hours| {
                std::array::from_fn(|week| {
                    let (from, to) = (before(week * WEEK + 4 * hours as usize), before(week * WEEK));
                    Outcomes { good: to.good - from.good, failed: to.failed - from.failed }
                })
            });
            let span_ms = (now - changes.last().unwrap_or(&0)) as i64 * HOUR_MS / 4;
            let is_open = changes.len() % 2 == 1;
            if is_open && has_ended(metric, &outcomes, span_ms)
                || !is_open && find_drop(metric, &outcomes, span_ms).is_some()
            {
                changes.push(now);
            }
        }
        changes
    }

    /// netdata/netdata #1832 and department-of-veterans-affairs/va.gov-team #121314: quiet hours and
    /// small sites raised alarms.
    #[test]
    fn a_shop_of_any_size_has_at_most_one_false_alarm_a_year() {
        let years = if std::env::var_os("AGORA_LONG").is_some() { 50 } else { 1 };
        for metric in [Orders, PaymentSuccess] {
            for per_day in [3.0, 5.0, 100.0, 2_000.0] {
                let alarms = episodes(metric, per_day, 52 * years, |_| 0.85).len().div_ceil(2);
                println!("{metric:?}, {per_day} a day: {alarms} false alarms in {years} years");
                assert!(alarms <= years);
            }
        }
    }

    /// With their quiet Sundays, these shops place 2.4 and 4 orders a day.
    #[test]
    fn a_small_shop_learns_of_an_outage_within_two_weeks() {
        let outages: usize = if std::env::var_os("AGORA_LONG").is_some() { 100 } else { 5 };
        // The last two of every eight weeks are an outage.
        let into_outage = |quarter: usize| (quarter % (8 * WEEK)).checked_sub(6 * WEEK);
        let share = |quarter: usize| if into_outage(quarter).is_some() { 0.0 } else { 0.85 };
        for metric in [Orders, PaymentSuccess] {
            for (per_day, days_max) in [(3.0, 13.0), (5.0, 7.0)] {
                let beginnings = episodes(metric, per_day, 8 * outages, share).into_iter().step_by(2);
                let delays: Vec<usize> = beginnings.filter_map(|began| into_outage(began - 1)).collect();
                let (found, sum) = (delays.len(), delays.iter().sum::<usize>());
                let days = sum as f64 / (found * DAY) as f64;
                println!("{metric:?}, {per_day} a day: {found} alarms in {outages} outages, after {days:.1} days");
                assert!(found.abs_diff(outages) <= outages / 20 && days < days_max);
            }
        }
    }

    #[test]
    fn without_figures_a_drop_ends_after_two_weeks_and_that_of_an_unused_provider_after_three_days() {
        let (mut outcomes, day_ms) = (WindowOutcomes::default(), 24 * HOUR_MS);
        let last_day = |metric: DropMetric, outcomes: &WindowOutcomes| {
            (1..30_i64).find(|days| has_ended(metric, outcomes, days * day_ms))
        };
        assert_eq!([last_day(Orders, &outcomes), last_day(PaymentSuccess, &outcomes)], [Some(14), Some(3)]);
        for weeks in &mut outcomes {
            weeks[0].failed = 1;
        }
        assert_eq!(last_day(PaymentSuccess, &outcomes), Some(14));
    }

    /// simpleanalytics/roadmap #518: a broken release went unnoticed.
    #[test]
    fn an_outage_over_night_is_one_episode() {
        let outage = 5 * WEEK + 56..5 * WEEK + DAY + 56;
        for metric in [Orders, PaymentSuccess] {
            let changes = episodes(metric, 1_000.0, 6, |quarter| if outage.contains(&quarter) { 0.0 } else { 0.85 });
            let [began, ended] = changes[..] else { panic!("{metric:?}: {changes:?}") };
            assert!((outage.start..=outage.start + 4).contains(&began), "{metric:?}: {changes:?}");
            assert!((outage.end..outage.end + DAY).contains(&ended), "{metric:?}: {changes:?}");
        }
    }
}
