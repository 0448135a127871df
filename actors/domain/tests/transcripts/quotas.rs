//! A quota is never exceeded, however many orders use it at once.

use agora_domain::Quota;

use super::check;

#[test]
fn the_second_use_of_a_quota_of_one_is_refused() {
    check::<Quota>(
        "
        g1: use 1 of 1 => Used 1
        g2: use 1 of 1 => not now
        journal g1     => in the journal
        g2: use 1 of 1 => refused: requested 1, available 0
        apply g1       => 1 used
        use 1 of 1     => refused: requested 1, available 0 | 1 used
        ",
    );
}

#[test]
fn released_uses_are_available_again() {
    check::<Quota>(
        "
        use 3 of 3    => Used 3 | 3 used
        g1: release 2 => Released 2
        use 2 of 3    => refused: requested 2, available 0 | 3 used
        journal g1    => in the journal
        apply g1      => 1 used
        use 2 of 3    => Used 2 | 3 used
        ",
    );
}

#[test]
fn a_lower_limit_applies_only_to_new_uses() {
    check::<Quota>(
        "
        use 3 of 5 => Used 3 | 3 used
        use 1 of 2 => refused: requested 1, available 0 | 3 used
        release 3  => Released 3 | 0 used
        use 1 of 2 => Used 1 | 1 used
        ",
    );
}
