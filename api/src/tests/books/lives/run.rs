//! Runs shops on two threads, until there have been enough steps and everything has succeeded once.

use std::{ops::Range, panic::catch_unwind, sync::Mutex, thread};

use agora_domain::time::DAY_MS;

use super::{Action::*, *};
use crate::tests::reconciliations::with_shiftable_clock;

const THREADS: usize = 2;
const STACK_BYTES: usize = 16 << 20;
const SHOPS_MIN: u64 = 10;
/// A normal run continues to this number of shops while an action or a route is missing.
const SHOPS_MAX: u64 = 40;
const LONG_RUN_STEPS: u64 = 100_000;
const FAILED_SHOPS_MAX: usize = 50;
/// One in this number of shops ends with a reading of its reports, which needs a thread.
const SHOPS_PER_READING: u64 = 10;
/// One in this number of seeds also opens the shops with a real clock, which need hashes of passwords.
const SEEDS_PER_TRIAL: u64 = 20;

/// The payment method of each life in a shop, or what else is special about it. Only the mock has disputes.
const KINDS: [&str; 7] = ["balance", "mock", "cash_on_delivery", "bank_transfer", "mock", "guest", "cards"];
/// The first steps of a life, so that the random ones reach every state. The seeds take them in turn.
const OPENINGS: [&[Action]; 9] = [
    &[],
    &[Pay, Ship],
    &[Pay],
    &[Pay, Ship, Exchange],
    &[Pay, SpendReward],
    &[],
    &[Pay, Ship, Deliver],
    &[Pay, RetryRefund],
    &[Pay, Ship, Exchange],
];
const CARD_OPENINGS: [&[Action]; 5] = [
    &[Pay, SpendCard, DisputeSpentCard],
    &[],
    &[Pay, SpendCard, DisputeSpentCard, WinSpentCard],
    &[Pay, SpendCard],
    &[Pay, SpendCard, LoseSpentCard],
];
const RANDOM_STEPS: usize = 10;
const AHEAD_MS: i64 = 40 * DAY_MS;

static GIVEN_SEEDS: LazyLock<Option<Range<u64>>> = LazyLock::new(|| {
    let given = std::env::var("AGORA_SEED").ok()?;
    let mut bounds = given.split("..").map(|bound| bound.parse::<u64>().unwrap());
    let first = bounds.next()?;
    Some(first..bounds.next().unwrap_or(first + 1))
});

pub(super) fn is_one_shop() -> bool {
    GIVEN_SEEDS.as_ref().is_some_and(|seeds| seeds.end == seeds.start + 1)
}

#[derive(Default)]
struct Progress {
    shops: u64,
    steps: u64,
    /// Actions and requests that have not succeeded yet.
    missing: BTreeSet<String>,
    failed_seeds: Vec<u64>,
}

impl Progress {
    fn next_seed(&mut self) -> Option<u64> {
        let number = self.shops;
        self.shops += 1;
        if let Some(seeds) = GIVEN_SEEDS.clone() {
            return Some(seeds.start + number).filter(|seed| seeds.contains(seed));
        }

        let continues = if std::env::var("AGORA_LONG").is_ok_and(|value| value == "1") {
            self.steps < LONG_RUN_STEPS && self.failed_seeds.len() < FAILED_SHOPS_MAX
        } else {
            number < SHOPS_MIN || (number < SHOPS_MAX && !self.missing.is_empty() && self.failed_seeds.is_empty())
        };
        continues.then_some(if number % 5 == 4 { markets::FIRST_SEED + number / 5 } else { number - number / 5 })
    }
}

impl RandomShop {
    /// Returns a new life of the kind at a position, with its first steps.
    async fn begin(&self, position: usize) -> (Life, &'static [Action]) {
        let lines = self.draw_basket(3);
        let turn = self.seed as usize + 4 * position;
        let opening = OPENINGS[turn % OPENINGS.len()];

        match KINDS[position] {
            "cards" => {
                let opening = CARD_OPENINGS[turn % CARD_OPENINGS.len()];
                let method = if opening.len() > 2 { "mock" } else { self.pick(&KINDS[..5]) };
                (self.place(method, lines, 1 + self.below(3) as u64).await, opening)
            }
            "guest" => (self.place_as_guest(self.pick(&KINDS[1..4]), lines).await, &opening[..opening.len().min(2)]),
            "cash_on_delivery" => (self.place(KINDS[position], lines, 0).await, &[]),
            method => (self.place(method, lines, 0).await, opening),
        }
    }

    fn has_ended(&self, lives: &[Life]) -> bool {
        lives.iter().flat_map(|life| self.orders(life.first)).all(|order| actions::has_ended(&order))
    }
}

/// Returns the number of steps, and the actions and requests that have succeeded.
async fn live(seed: u64) -> (u64, BTreeSet<String>) {
    let (world, clock) = with_shiftable_clock(pausable_world());
    let mut return_step = (seed % 4 == 3).then_some(5 + seed * 7 % 40);
    clock.skip(return_step.map_or(0, |_| AHEAD_MS));

    let (bench, mut old_order) = if seed % 8 == 5 && seed < markets::FIRST_SEED {
        let (bench, order) = Box::pin(old_order::upgraded_shop()).await;
        (bench, Some(order))
    } else {
        (Bench::in_world(with_vies(ApiConfig::default()), world).await, None)
    };
    let shop = Box::pin(RandomShop::open(bench, seed)).await;
    let mut reported = laws::ReportedSales::default();
    let mut granted = BTreeSet::new();
    let mut steps = 0;

    for position in 0..KINDS.len() {
        let (life, opening) = match old_order.take() {
            Some(order) => (shop.resume(order).await, [].as_slice()),
            None => Box::pin(shop.begin(position)).await,
        };
        let mut lives = vec![life];

        for number in 0..opening.len() + RANDOM_STEPS {
            if shop.below(2) == 0 {
                shop.change_rule().await;
            }
            if return_step.take_if(|step| *step <= steps).is_some() {
                shop.bench.return_time(&clock, AHEAD_MS).await;
            }
            let (action, at, order) = match opening.get(number) {
                Some(action) => (*action, 0, shop.orders(lives[0].first).remove(0)),
                None => shop.draw_step(&lives, &granted),
            };
            granted.extend(Box::pin(shop.take(action, &mut lives, at, &order)).await.then_some(action));
            shop.check_laws(&lives, &mut reported);

            steps += 1;
            if shop.has_ended(&lives) && shop.below(2) == 0 {
                break;
            }
        }
    }

    if seed >= markets::FIRST_SEED {
        Box::pin(shop.check_electronic_invoices()).await;
    }
    if seed.is_multiple_of(SHOPS_PER_READING) {
        shop.check_reports(&reported).await;
        Box::pin(shop.misbook_and_undo()).await;
    }
    (steps, granted.iter().map(|action| format!("{action:?}")).chain(shop.bench.succeeded()).collect())
}

fn run_shops(progress: &Mutex<Progress>) {
    let next_seed = || progress.lock().unwrap().next_seed();
    while let Some(seed) = next_seed() {
        let lived = catch_unwind(|| {
            let mut of_errands = BTreeSet::new();
            if seed % SEEDS_PER_TRIAL == 1 && seed < markets::FIRST_SEED {
                runtime(false).block_on(Box::pin(limits::try_limits(seed)));
                runtime(false).block_on(Box::pin(codes::try_tricks(seed)));
                runtime(false).block_on(Box::pin(wrong_imports::sell_and_undo(seed)));
                of_errands = runtime(false).block_on(Box::pin(errands::run(seed)));
            }
            let (steps, succeeded) = runtime(true).block_on(Box::pin(live(seed)));
            (steps, &succeeded | &of_errands)
        });

        let mut progress = progress.lock().unwrap();
        let Ok((steps, succeeded)) = lived else {
            println!("AGORA_SEED={seed} has failed");
            progress.failed_seeds.push(seed);
            continue;
        };
        progress.steps += steps;
        progress.missing.retain(|name| !succeeded.contains(name));
    }
}

#[test]
fn the_books_agree_and_nobody_is_ahead_after_every_step() {
    let missing = routes::required_requests().into_iter().chain(Action::names()).collect();
    let progress = Mutex::new(Progress { missing, ..Progress::default() });
    thread::scope(|scope| {
        for _ in 0..THREADS {
            thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, || run_shops(&progress)).unwrap();
        }
    });

    let Progress { shops, steps, missing, failed_seeds } = progress.into_inner().unwrap();
    println!("{steps} steps in {} shops", shops - THREADS as u64);
    assert!(failed_seeds.is_empty(), "these seeds have failed: {failed_seeds:?}; missing: {missing:?}");
    assert!(GIVEN_SEEDS.is_some() || missing.is_empty(), "these have never succeeded: {missing:?}");
}
