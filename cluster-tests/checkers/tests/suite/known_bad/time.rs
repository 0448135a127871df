//! Responses from the past.

use super::*;

/// Moves an operation with one attempt to a later time.
fn later(data: &mut RunData, wanted: impl Fn(&Call) -> bool) -> Option<()> {
    let late = |call: &&mut Call| call.attempt == 0 && matches!(call.reply, Reply::Yes { .. }) && wanted(call);
    let call = data.calls.iter_mut().filter(late).nth(40)?;
    call.invoked += 60_000;
    call.returned += 60_000;
    Some(())
}

#[test]
fn a_write_before_an_index_already_returned_is_rejected() {
    caught_by(&["C1"], |data| later(data, |call| call.key.is_some()));
}

#[test]
fn a_stale_linearizable_read_is_rejected() {
    caught_by(&["C1"], |data| later(data, |call| call.level == Some(Level::Linearizable)));
}

#[test]
fn a_linearizable_read_that_misses_an_object_is_rejected() {
    caught_by(&["C1"], |data| {
        let late = data.calls.iter_mut().filter(|call| {
            call.level == Some(Level::Linearizable)
                && matches!(call.request, Op::ReadOrder { .. })
                && call.index.is_some()
        });
        let call = late.last()?;
        call.reply = Reply::NotDone { status: 404, code: "NOT_FOUND".to_owned() };
        call.index = None;
        Some(())
    });
}
