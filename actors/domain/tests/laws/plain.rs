//! The laws of a single state: each command is applied before the next one is decided.

use super::subject::{Subject, evolve, opened};

/// Decides and evolves each action. `look` receives each command and the state before it.
fn fold<E: Subject>(
    actions: &[E::Action],
    mut look: impl FnMut(Option<&E>, &E::Command, u64) -> Result<(), String>,
) -> Result<(), String> {
    let (mut state, mut index) = opened::<E>();
    let mut book = E::Book::default();
    for action in actions {
        let Some(command) = E::command(action, &mut book, state.as_ref()) else {
            continue;
        };
        look(state.as_ref(), &command, index + 1)?;
        for event in E::decide(state.as_ref(), &command).unwrap_or_default() {
            index += 1;
            E::granted(&mut book, &event);
            evolve(&mut state, &event, index)?;
            E::committed(&mut book, &event);
        }
    }
    Ok(())
}

/// No sequence of commands makes `evolve` fail or breaks an invariant of the entity.
pub fn invariant<E: Subject>(actions: &[E::Action]) -> Result<(), String> {
    fold::<E>(actions, |_, _, _| Ok(()))
}

/// A decision depends only on state and command, and a change that does not commute is appended
/// once.
pub fn retry<E: Subject>(actions: &[E::Action]) -> Result<(), String> {
    fold::<E>(actions, |state, command, index| {
        let first = E::decide(state, command);
        let same = E::decide(state, command);
        if first != same {
            return Err(format!("{command:?} on one state gives {first:?}, then {same:?}"));
        }
        let events = first.unwrap_or_default();
        if E::commutes(command) || events.is_empty() {
            return Ok(());
        }
        let mut after = state.cloned();
        for event in &events {
            evolve(&mut after, event, index)?;
        }
        let second = E::decide(after.as_ref(), command);
        let is_expected = after.as_ref().is_none_or(|after| second == E::again(command, after));
        if !is_expected || second.as_ref().is_ok_and(|events| !events.is_empty()) {
            return Err(format!("{command:?} repeated on {after:?} gives {second:?}"));
        }
        Ok(())
    })
}

/// For every decision, `take` and `give` together have the same effect as the event. `take` alone
/// allows less.
pub fn shadow<E: Subject>(actions: &[E::Action]) -> Result<(), String> {
    let mut shadows: Option<(E, E)> = None;
    fold::<E>(actions, |state, command, _| {
        if !E::commutes(command) {
            // Such a change is never in flight with others.
            shadows = None;
            return Ok(());
        }
        let opened = state.expect("kinds with quantities begin with a state");
        let (tail, floor) = shadows.get_or_insert_with(|| (opened.clone(), opened.clone()));
        let plain = E::decide(state, command);
        let likewise = E::decide(Some(tail), command);
        if likewise != plain {
            return Err(format!("{command:?} gives {plain:?}, but {likewise:?} after take and give"));
        }
        let pessimist = E::decide(Some(floor), command);
        if pessimist.is_ok() && pessimist != plain && !(E::chooses(command) && plain.is_ok()) {
            return Err(format!("{command:?} gives {plain:?}, but {pessimist:?} after take alone"));
        }
        for event in plain.unwrap_or_default() {
            tail.take(&event);
            tail.give(&event);
            floor.take(&event);
        }
        Ok(())
    })
}

/// Any event on any state is applied correctly or rejected without an effect, and none panics.
pub fn total<E: Subject>(events: &[E::Event]) -> Result<(), String> {
    let (mut state, mut index) = opened::<E>();
    for event in events {
        index += 1;
        let before = state.clone();
        if E::evolve(&mut state, event, super::subject::at(index)).is_err() {
            if state != before {
                return Err(format!("{event:?} was rejected, but changed {before:?} to {state:?}"));
            }
        } else if !state.as_ref().map_or_else(|| E::removes(event), E::sound) {
            return Err(format!("{event:?} was accepted and changed {before:?} to {state:?}"));
        }
    }
    Ok(())
}
