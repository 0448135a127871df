//! Documents are changed one at a time, processed once when they are due, and removed permanently.

use agora_domain::Document;

use super::check;

#[test]
fn a_used_document_changes_only_after_its_user_is_journalled() {
    check::<Document>(
        "
        g1: use         => no change
        g2: rename tea  => not now
        journal g1      => in the journal
        g2: rename tea  => Written v2 changed
        g3: use         => not now
        journal g2      => in the journal
        apply g2        => v2 tea, ACTIVE
        use             => no change | v2 tea, ACTIVE
        rename tea      => no change | v2 tea, ACTIVE
        ",
    );
}

#[test]
fn the_second_change_of_a_version_is_refused() {
    check::<Document>(
        "
        rename tea if v1 => Written v2 changed | v2 tea, ACTIVE
        rename cup if v1 => refused: VERSION_MISMATCH expected version 1, current version 2: read the resource again | v2 tea, ACTIVE
        rename cup if v2 => Written v3 changed | v3 cup, ACTIVE
        ",
    );
}

#[test]
fn a_removed_document_cannot_be_changed() {
    check::<Document>(
        "
        g1: remove  => Removed v2 deleted
        g2: use     => not now
        journal g1  => in the journal
        apply g1    => nothing
        use         => refused: NOT_FOUND category cat_00000000000000000000000009 does not exist | nothing
        rename tea  => refused: NOT_FOUND category cat_00000000000000000000000009 does not exist | nothing
        remove      => refused: NOT_FOUND category cat_00000000000000000000000009 does not exist | nothing
        ",
    );
}

#[test]
fn a_scheduled_change_happens_once_at_its_time() {
    check::<Document>(
        "
        hide at 60 show at 90 => Written v2 changed | v2 new, ACTIVE, due at 60
        process 60            => Written v3 changed | v3 new, HIDDEN, due at 90
        process 60            => refused: NOT_FOUND category cat_00000000000000000000000009 does not exist | v3 new, HIDDEN, due at 90
        process 90            => Written v4 changed | v4 new, ACTIVE
        ",
    );
}

#[test]
fn a_change_scheduled_in_the_past_is_due_when_it_is_written() {
    check::<Document>(
        "
        rename tea            => Written v2 changed | v2 tea, ACTIVE
        hide at 0 show at 90  => Written v3 changed | v3 tea, ACTIVE, due at 3
        process 3             => Written v4 changed | v4 tea, HIDDEN, due at 90
        ",
    );
}

#[test]
fn a_document_has_a_maximum_size() {
    check::<Document>(
        "
        rename long => refused: LIMIT_EXCEEDED the size of the category in bytes would exceed the limit of 65536 | v1 new, ACTIVE
        ",
    );
}
