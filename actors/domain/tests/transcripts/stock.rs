//! A unit is reserved once and shipped once, and no order is refused because of a grant that may be
//! dropped.

use agora_domain::{Sku, sku::SKU_LOCATIONS_MAX};

use super::check;

#[test]
fn last_unit_goes_to_one_order_only() {
    check::<Sku>(
        "
        receive 1    => Received 1 | on hand 1, reserved 0
        reserve o1 1 => Reserved o1 1 | on hand 1, reserved 1
        reserve o2 1 => refused: requested 1, available 0 | on hand 1, reserved 1
        ",
    );
}

#[test]
fn the_last_unit_is_reserved_before_its_order_is_in_the_log() {
    check::<Sku>(
        "
        receive 1        => Received 1 | on hand 1, reserved 0
        g1: reserve o1 1 => Reserved o1 1
        journal g1       => in the journal
        g2: reserve o2 1 => refused: requested 1, available 0
        apply g1         => on hand 1, reserved 1
        ",
    );
}

#[test]
fn an_open_grant_causes_no_refusal() {
    check::<Sku>(
        "
        receive 1        => Received 1 | on hand 1, reserved 0
        g1: reserve o1 1 => Reserved o1 1
        g2: reserve o2 1 => not now
        drop g1          => dropped
        reserve o2 1     => Reserved o2 1 | on hand 1, reserved 1
        ",
    );
}

#[test]
fn a_release_is_not_granted_before_it_commits() {
    check::<Sku>(
        "
        receive 1        => Received 1 | on hand 1, reserved 0
        reserve o1 1     => Reserved o1 1 | on hand 1, reserved 1
        g1: release o1 1 => Released o1 1
        g2: reserve o2 1 => refused: requested 1, available 0
        journal g1       => in the journal
        g2: reserve o2 1 => refused: requested 1, available 0
        apply g1         => on hand 1, reserved 0
        reserve o2 1     => Reserved o2 1 | on hand 1, reserved 1
        ",
    );
}

#[test]
fn many_orders_reserve_a_sku_without_waiting() {
    check::<Sku>(
        "
        receive 3        => Received 3 | on hand 3, reserved 0
        g1: reserve o1 1 => Reserved o1 1
        g2: reserve o2 1 => Reserved o2 1
        g3: reserve o3 1 => Reserved o3 1
        journal g2       => in the journal
        journal g1       => in the journal
        apply g2         => on hand 3, reserved 1
        apply g1         => on hand 3, reserved 2
        drop g3          => dropped
        reserve o4 1     => Reserved o4 1 | on hand 3, reserved 3
        ",
    );
}

#[test]
fn reserved_units_cannot_be_removed_by_a_correction() {
    check::<Sku>(
        "
        receive 5    => Received 5 | on hand 5, reserved 0
        reserve o1 3 => Reserved o1 3 | on hand 5, reserved 3
        adjust -3    => refused: requested 3, available 2 | on hand 5, reserved 3
        adjust -2    => Adjusted -2 | on hand 3, reserved 3
        ship o1 3    => Shipped o1 3 | on hand 0, reserved 0
        ",
    );
}

#[test]
fn price_change_waits_for_open_grants() {
    check::<Sku>(
        "
        receive 2               => Received 2 | on hand 2, reserved 0
        g1: reserve o1 1        => Reserved o1 1
        g2: price 120 CNY if v1 => not now
        journal g1              => in the journal
        g2: price 120 CNY if v1 => Changed to 1.20 CNY, sellable
        apply g1                => on hand 2, reserved 1
        ",
    );
}

#[test]
fn orders_wait_while_the_price_changes() {
    check::<Sku>(
        "
        receive 2               => Received 2 | on hand 2, reserved 0
        g1: price 120 CNY if v1 => Changed to 1.20 CNY, sellable
        g2: reserve o1 1        => not now
        journal g1              => in the journal
        g2: reserve o1 1        => not now
        apply g1                => on hand 2, reserved 0
        reserve o1 1            => Reserved o1 1 | on hand 2, reserved 1
        ",
    );
}

#[test]
fn the_second_change_of_a_version_is_refused() {
    check::<Sku>(
        "
        g1: price 120 CNY if v1 => Changed to 1.20 CNY, sellable
        g2: price 130 CNY if v1 => not now
        journal g1              => in the journal
        g2: price 130 CNY if v1 => not now
        apply g1                => on hand 0, reserved 0
        price 130 CNY if v1     => refused: expected v1, current v2 with on hand 0, reserved 0 | on hand 0, reserved 0
        price 120 CNY if v2     => no change | on hand 0, reserved 0
        price 5 USD if v2       => refused: given 0.05 USD, current 1.20 CNY | on hand 0, reserved 0
        ",
    );
}

#[test]
fn a_sku_that_is_not_sellable_keeps_its_reservations() {
    check::<Sku>(
        "
        receive 2         => Received 2 | on hand 2, reserved 0
        reserve o1 1      => Reserved o1 1 | on hand 2, reserved 1
        sellable no if v1 => Changed to 1.00 CNY, not sellable | on hand 2, reserved 1
        reserve o2 1      => refused: not sellable | on hand 2, reserved 1
        ship o1 1         => Shipped o1 1 | on hand 1, reserved 0
        ",
    );
}

#[test]
fn two_deliveries_in_flight_share_the_remaining_limit() {
    check::<Sku>(
        "
        adjust 999999999998 => Adjusted 999999999998 | on hand 999999999998, reserved 0
        g1: receive 2       => Received 2
        g2: receive 1       => not now
        journal g1          => in the journal
        g2: receive 1       => refused: would hold 1000000000001
        apply g1            => on hand 1000000000000, reserved 0
        ",
    );
}

#[test]
fn the_journalled_one_of_two_equal_corrections_is_applied() {
    check::<Sku>(
        "
        receive 3     => Received 3 | on hand 3, reserved 0
        g1: adjust -1 => Adjusted -1
        g2: adjust -1 => Adjusted -1
        journal g2    => in the journal
        apply g2      => on hand 2, reserved 0
        drop g1       => dropped
        reserve o1 2  => Reserved o1 2 | on hand 2, reserved 2
        ",
    );
}

#[test]
fn an_event_may_be_applied_before_the_entity_knows_that_it_is_journalled() {
    check::<Sku>(
        "
        receive 2        => Received 2 | on hand 2, reserved 0
        g1: reserve o1 1 => Reserved o1 1
        apply g1         => on hand 2, reserved 1
        g2: reserve o2 1 => not now
        journal g1       => in the journal
        reserve o2 1     => Reserved o2 1 | on hand 2, reserved 2
        ",
    );
}

#[test]
fn an_order_takes_the_next_location_while_the_best_one_is_granted() {
    check::<Sku>(
        "
        receive 2         => Received 2 | on hand 2, reserved 0
        Received 2 at l1  => Received 2 at l1 | on hand 4, reserved 0
        reserve o1 1      => refused: NeedsAllocation | on hand 4, reserved 0
        g1: allocate o1 2 => Reserved 2 at l1
        g2: allocate o2 1 => Reserved o2 1
        g3: allocate o3 3 => not now
        drop g1           => dropped
        g3: allocate o3 3 => Reserved 2 at l1, Reserved o3 1
        ",
    );
}

#[test]
fn safety_stock_is_not_sold_but_can_be_transferred() {
    check::<Sku>(
        "
        receive 3          => Received 3 | on hand 3, reserved 0
        SafetySet 2 at l0  => SafetySet 2 at l0 | on hand 3, reserved 0
        reserve o1 2       => refused: requested 2, available 1 | on hand 3, reserved 0
        Reserved 3 at l0   => Reserved 3 at l0 | on hand 3, reserved 3
        Dispatched 3 at l0 => Dispatched 3 at l0 | on hand 0, reserved 0
        Expected 3 at l1   => Expected 3 at l1 | on hand 0, reserved 0
        Arrived 2 at l1    => Arrived 2 at l1 | on hand 2, reserved 0
        allocate o1 2      => Reserved 2 at l1 | on hand 2, reserved 2
        ",
    );
}

#[test]
fn a_count_is_compared_with_everything_before_it_in_the_journal() {
    check::<Sku>(
        "
        receive 5        => Received 5 | on hand 5, reserved 0
        reserve o1 2     => Reserved o1 2 | on hand 5, reserved 2
        g1: ship o1 1    => Shipped o1 1
        g2: count 3 if 5 => not now
        journal g1       => in the journal
        g2: count 3 if 5 => refused: CountOutdated { location: default, on_hand: 4, version: 3 }
        g2: count 0 if 4 => refused: CountBelowReserved { counted: 0, reserved: 1 }
        g2: count 3 if 4 => Counted -1 at l0
        g3: reserve o2 1 => not now
        ",
    );
}

#[test]
fn grants_in_flight_count_towards_the_limit_of_locations() {
    let expect = |n| format!("g{n}: Expected 1 at l{n} => Expected 1 at l{n}\njournal g{n} => in the journal\n");
    let all: String = (1..SKU_LOCATIONS_MAX).map(expect).collect();
    check::<Sku>(&format!("{all}g0: Received 1 at l{SKU_LOCATIONS_MAX} => refused: TooManyLocations"));
}
