//! An order takes each step once, and the first step in the log decides.

use agora_domain::Order;

use super::check;

#[test]
fn an_order_is_paid_shipped_and_completed() {
    check::<Order>(
        "
        pay     => Moved to PAID | PAID
        ship    => Moved to SHIPPED | SHIPPED
        confirm => Moved to COMPLETED | COMPLETED
        cancel  => refused: COMPLETED cannot become CANCELLED | COMPLETED
        ",
    );
}

#[test]
fn a_parcel_keeps_its_carrier_and_tracking_number() {
    check::<Order>(
        "
        ship with SF 123 => refused: CREATED cannot become SHIPPED | CREATED
        pay              => Moved to PAID | PAID
        ship with SF 123 => Shipped with SF 123 | SHIPPED
        ship with SF 124 => no change | SHIPPED
        ",
    );
}

#[test]
fn a_paid_order_cannot_expire() {
    check::<Order>(
        "
        pay          => Moved to PAID | PAID
        expire at 61 => refused: PAID cannot become CANCELLED | PAID
        ",
    );
}

#[test]
fn an_expired_order_cannot_be_paid() {
    check::<Order>(
        "
        expire at 60 => refused: not due | CREATED
        expire at 61 => Moved to CANCELLED, expired | CANCELLED
        pay          => refused: CANCELLED cannot become PAID | CANCELLED
        ",
    );
}

#[test]
fn a_payment_at_the_deadline_waits_for_the_timer() {
    check::<Order>(
        "
        g1: expire at 61 => Moved to CANCELLED, expired
        g2: pay          => not now
        journal g1       => in the journal
        g2: pay          => not now
        apply g1         => CANCELLED
        pay              => refused: CANCELLED cannot become PAID | CANCELLED
        ",
    );
}

#[test]
fn a_lost_expiry_leaves_the_order_payable() {
    check::<Order>(
        "
        g1: expire at 61 => Moved to CANCELLED, expired
        drop g1          => dropped
        pay              => Moved to PAID | PAID
        ",
    );
}

#[test]
fn a_repeated_command_changes_nothing() {
    check::<Order>(
        "
        g1: cancel   => Moved to CANCELLED
        g2: cancel   => not now
        journal g1   => in the journal
        apply g1     => CANCELLED
        cancel       => no change | CANCELLED
        expire at 61 => refused: CANCELLED cannot become CANCELLED | CANCELLED
        ",
    );
}

#[test]
fn an_unpaid_order_is_not_shipped() {
    check::<Order>(
        "
        ship    => refused: CREATED cannot become SHIPPED | CREATED
        confirm => refused: CREATED cannot become COMPLETED | CREATED
        pay     => Moved to PAID | PAID
        pay     => no change | PAID
        cancel  => Moved to CANCELLED | CANCELLED
        ship    => refused: CANCELLED cannot become SHIPPED | CANCELLED
        ",
    );
}

#[test]
fn retries_stay_harmless_after_the_timer_has_closed_the_order() {
    check::<Order>(
        "
        pay              => Moved to PAID | PAID
        ship with timers => Stepped to SHIPPED | SHIPPED, due at 13
        due at 12        => refused: not due | SHIPPED, due at 13
        deliver          => Stepped to DELIVERED | DELIVERED, due at 13
        due at 13        => Stepped to COMPLETED | COMPLETED, due at 25
        due at 25        => Stepped to CLOSED | CLOSED
        ship             => no change | CLOSED
        deliver          => no change | CLOSED
        confirm          => no change | CLOSED
        close            => no change | CLOSED
        ",
    );
}

#[test]
fn a_hold_blocks_only_the_shipment() {
    check::<Order>(
        "
        hold            => refused: CREATED cannot become ON_HOLD | CREATED
        pay on delivery => Stepped to CONFIRMED | CONFIRMED
        hold            => Stepped to ON_HOLD | ON_HOLD
        ship            => refused: the order is ON_HOLD and cannot become SHIPPED | ON_HOLD
        pay             => Stepped to ON_HOLD | ON_HOLD
        pay             => no change | ON_HOLD
        release         => Stepped to PAID | PAID
        ship            => Moved to SHIPPED | SHIPPED
        ",
    );
}

#[test]
fn cash_on_delivery_has_no_deadline_until_it_is_paid() {
    check::<Order>(
        "
        pay on delivery      => Stepped to CONFIRMED | CONFIRMED
        expire at 61         => refused: the order is CONFIRMED and cannot become CANCELLED | CONFIRMED
        ship with timers     => Stepped to SHIPPED | SHIPPED
        confirm              => Moved to COMPLETED | COMPLETED
        pay cash_on_delivery => Stepped to COMPLETED | COMPLETED, due at 24
        pay cash_on_delivery => no change | COMPLETED, due at 24
        ",
    );
}

#[test]
fn a_bank_transfer_is_owed_until_staff_have_paid_it_back() {
    check::<Order>(
        "
        pay bank_transfer => Stepped to PAID | PAID
        refund            => refused: the order is PAID and does not wait for a refund | PAID
        cancel            => Stepped to REFUNDING | REFUNDING
        cancel            => no change | REFUNDING
        refund            => Stepped to CANCELLED | CANCELLED
        refund            => no change | CANCELLED
        ",
    );
}

#[test]
fn a_plain_order_stays_completed_by_default_and_others_close() {
    check::<Order>(
        "
        pay                       => Moved to PAID | PAID
        ship under default timers => Stepped to SHIPPED | SHIPPED, due at 864003
        confirm                   => Moved to COMPLETED | COMPLETED
        ",
    );
    check::<Order>(
        "
        pay mock                  => Stepped to PAID | PAID
        ship under default timers => Stepped to SHIPPED | SHIPPED, due at 864003
        confirm                   => Moved to COMPLETED | COMPLETED, due at 604804
        ",
    );
}
