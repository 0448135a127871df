//! A name has one owner until it is released.

use agora_domain::Claim;

use super::check;

#[test]
fn a_name_is_taken_once_by_concurrent_requests() {
    check::<Claim>(
        "
        g1: take n1 => Taken by n1
        g2: take n2 => not now
        journal g1  => in the journal
        g2: take n2 => not now
        apply g1    => n1
        take n2     => refused: n1 has it | n1
        ",
    );
}

#[test]
fn a_released_name_is_free() {
    check::<Claim>(
        "
        g1: take n1 => Taken by n1
        drop g1     => dropped
        take n2     => Taken by n2 | n2
        ",
    );
}

#[test]
fn only_its_owner_releases_a_name() {
    check::<Claim>(
        "
        take n1        => Taken by n1 | n1
        release n2     => no change | n1
        g1: release n1 => Released by n1
        g2: take n2    => not now
        journal g1     => in the journal
        apply g1       => nothing
        take n2        => Taken by n2 | n2
        ",
    );
}
