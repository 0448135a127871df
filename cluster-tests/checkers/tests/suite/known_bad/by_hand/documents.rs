//! Categories that do not form a tree, lost changes, and schedules that were not followed.

use agora_checkers::testing::Shop;
use agora_history::{Category, ScheduledStatus};

use super::*;

/// A tree with two categories at the top, and one below the first, after 10 ms.
struct Tree {
    story: Story,
    food: String,
    toys: String,
    tea: String,
}

fn create(name: &str, parent: Option<&String>) -> Op {
    Op::CreateCategory { name: name.to_owned(), parent: parent.cloned(), schedule: Vec::new() }
}

fn rename(category: &str, expected_version: u64, name: &str) -> Op {
    let name = Some(name.to_owned());
    Op::ChangeCategory { category: category.to_owned(), expected_version, name, schedule: None }
}

fn schedule(category: &str, expected_version: u64, schedule: Vec<ScheduledStatus>) -> Op {
    Op::ChangeCategory { category: category.to_owned(), expected_version, name: None, schedule: Some(schedule) }
}

fn put(category: &str, parent: &str) -> Op {
    Op::MoveCategory { category: category.to_owned(), parent: Some(parent.to_owned()) }
}

fn remove(category: &str, expected_version: u64) -> Op {
    Op::RemoveCategory { category: category.to_owned(), expected_version }
}

fn create_tree() -> Tree {
    let mut story = Story::new(TTL_MS);
    let food = story.make((0, 1), create("food", None));
    let toys = story.make((2, 3), create("toys", None));
    let tea = story.make((4, 10), create("tea", Some(&food)));
    Tree { story, food, toys, tea }
}

fn category_of(reply: &mut Reply) -> &mut Category {
    match reply {
        Reply::Yes { answer: Answer::Category(category), .. } => category,
        other => panic!("no category: {other:?}"),
    }
}

/// Names another parent in the last event of the run, its request and its response.
fn put_elsewhere(mut data: RunData, parent: &str) -> RunData {
    let last = data.calls.last_mut().expect("a move");
    let Op::MoveCategory { parent: requested, .. } = &mut last.request else { panic!("no move: {last:?}") };
    *requested = Some(parent.to_owned());
    category_of(&mut last.reply).parent = Some(parent.to_owned());
    each_feed(&mut data, |feed| feed.last_mut().expect("a move").data["parent_id"] = json!(parent));
    data
}

#[test]
fn a_lost_update_is_rejected() {
    let with = |expected_version| {
        let mut tree = create_tree();
        tree.story.write((20, 30), rename(&tree.tea, 1, "green tea"));
        let second = tree.story.write((21, 31), rename(&tree.tea, 2, "black tea"));
        second.request = rename(&tree.tea, expected_version, "black tea");
        tree.story.run()
    };
    rejected(&with(1), "version 1 was expected, current is 2");
    passes(&with(2));
}

#[test]
fn a_change_that_resets_other_fields_is_rejected() {
    let with = |name: &str| {
        let mut tree = create_tree();
        tree.story.write((20, 30), rename(&tree.tea, 1, "green tea"));
        tree.story.write((40, 50), put(&tree.tea, &tree.toys));
        let mut data = tree.story.run();
        each_feed(&mut data, |feed| feed.last_mut().expect("a move").data["name"] = json!(name));
        data
    };
    rejected(&with("tea"), "should be moved with");
    passes(&with("green tea"));
}

#[test]
fn two_moves_that_form_a_cycle_are_rejected() {
    let with = |is_cycle: bool| {
        let mut tree = create_tree();
        tree.story.write((20, 30), put(&tree.food, &tree.toys));
        let other = tree.story.make((32, 35), create("other", None));
        tree.story.write((40, 50), put(&tree.toys, &other));
        let data = tree.story.run();
        if is_cycle { put_elsewhere(data, &tree.tea) } else { data }
    };
    rejected(&with(true), "it is below itself");
    passes(&with(false));
}

#[test]
fn a_move_below_a_removed_category_is_rejected() {
    let with = |is_removed: bool| {
        let mut tree = create_tree();
        let other = tree.story.make((12, 15), create("other", None));
        tree.story.write((20, 30), remove(&other, 1));
        tree.story.write((40, 50), put(&tree.tea, &tree.toys));
        let data = tree.story.run();
        if is_removed { put_elsewhere(data, &other) } else { data }
    };
    rejected(&with(true), "does not exist");
    passes(&with(false));
}

#[test]
fn a_tree_with_too_many_levels_is_rejected() {
    let with = |is_too_deep: bool| {
        let mut tree = create_tree();
        let mut last = tree.tea.clone();
        for level in 3..=10 {
            last = tree.story.make((4 * level, 4 * level + 1), create("deeper", Some(&last)));
        }
        assert!(is_refused(tree.story.write((50, 51), create("too deep", Some(&last)))));
        tree.story.write((60, 61), put(&tree.toys, &tree.tea));
        let data = tree.story.run();
        if is_too_deep { put_elsewhere(data, &last) } else { data }
    };
    rejected(&with(true), "it makes a tree of 11 levels");
    passes(&with(false));
}

#[test]
fn the_removal_of_a_parent_is_rejected() {
    let with = |is_used: bool| {
        let mut tree = create_tree();
        let parent = if is_used { &tree.toys } else { &tree.food };
        tree.story.write((20, 30), remove(&tree.toys, 1));
        let mut data = tree.story.run();
        // The category below the first one was created below the second one instead.
        data.calls[2].request = create("tea", Some(parent));
        category_of(&mut data.calls[2].reply).parent = Some(parent.clone());
        each_feed(&mut data, |feed| feed[2].data["parent_id"] = json!(parent));
        data
    };
    rejected(&with(true), "is still below it");
    passes(&with(false));
}

#[test]
fn a_change_after_a_removal_is_rejected() {
    let with = |version| {
        let mut tree = create_tree();
        tree.story.write((20, 30), remove(&tree.toys, 1));
        let mut data = tree.story.run();
        each_feed(&mut data, |feed| feed.last_mut().expect("a removal").aggregate_version = version);
        data
    };
    rejected(&with(1), "expected 2");
    passes(&with(2));
}

/// A run of 300 ms in which a category is to be hidden after 100 ms and shown again after 200 ms,
/// and changes at these times.
fn scheduled(changes_ms: &[u64]) -> RunData {
    let mut tree = create_tree();
    let changes = vec![Shop::status_at(100, "HIDDEN"), Shop::status_at(200, "ACTIVE")];
    tree.story.write((20, 30), schedule(&tree.tea, 1, changes));
    changes_ms.iter().for_each(|at_ms| tree.story.change_as_scheduled(*at_ms, &tree.tea));
    tree.story.write((290, 300), rename(&tree.food, 1, "the end"));
    tree.story.run()
}

#[test]
fn an_early_scheduled_change_is_rejected() {
    rejected(&scheduled(&[99, 200]), "the change scheduled for 2026-01-01T00:00:00.100Z was made at");
    passes(&scheduled(&[100, 200]));
}

#[test]
fn a_repeated_scheduled_change_is_rejected() {
    let with = |is_twice: bool| {
        let mut data = scheduled(&[100, 200]);
        let by_itself = |event: &FeedEvent| event.trace_id.bytes().all(|digit| digit == b'0');
        each_feed(&mut data, |feed| {
            let at = feed.iter().position(by_itself).expect("a scheduled change");
            if is_twice {
                let mut again = feed[at].clone();
                again.aggregate_version += 1;
                feed.insert(at + 1, again);
                feed[at + 2].aggregate_version += 1;
                renumber(feed);
            }
        });
        data
    };
    rejected(&with(true), "without a request or a schedule");
    passes(&with(false));
}

#[test]
fn a_missing_scheduled_change_is_rejected() {
    let with = |end_ms| {
        let mut tree = create_tree();
        tree.story.write((20, 30), schedule(&tree.tea, 1, vec![Shop::status_at(100, "HIDDEN")]));
        tree.story.write((end_ms - 10, end_ms), rename(&tree.food, 1, "the end"));
        tree.story.run()
    };
    rejected(&with(20_000), "was never changed as scheduled");
    passes(&with(10_000));
}

#[test]
fn a_change_without_a_schedule_is_rejected() {
    let with = |status: &str| {
        let mut data = scheduled(&[100, 200]);
        each_feed(&mut data, |feed| {
            let hidden = feed.iter_mut().find(|event| event.data["status"] == "HIDDEN").expect("a scheduled change");
            hidden.data["status"] = json!(status);
        });
        data
    };
    rejected(&with("ACTIVE"), "but should be changed with");
    passes(&with("HIDDEN"));
}

#[test]
fn a_stale_read_of_a_category_is_rejected() {
    let with = |is_stale: bool| {
        let mut tree = create_tree();
        let read = || Op::ReadCategory { category: tree.tea.clone() };
        let old = tree.story.read((12, 15), read()).reply.clone();
        tree.story.write((20, 30), rename(&tree.tea, 1, "green tea"));
        let again = tree.story.read((40, 50), read());
        if is_stale {
            again.reply = old;
        }
        tree.story.run()
    };
    rejected(&with(true), "was returned");
    passes(&with(false));
}

#[test]
fn an_incomplete_list_is_rejected() {
    let with = |is_missing: bool, parent: Option<&str>| {
        let mut tree = create_tree();
        let parent = parent.map(|_| tree.food.clone());
        let list = tree.story.read((20, 30), Op::ReadCategories { parent });
        let Reply::Yes { answer: Answer::Categories(page), .. } = &mut list.reply else { panic!("no list: {list:?}") };
        if is_missing {
            page.categories.pop();
        }
        tree.story.run()
    };
    for parent in [None, Some("food")] {
        rejected(&with(true, parent), "is missing from the list");
        passes(&with(false, parent));
    }
}

#[test]
fn a_category_is_found_exactly_while_it_exists() {
    let with = |is_there: bool, is_removed: bool| {
        let mut tree = create_tree();
        let read = Op::ReadCategory { category: tree.toys.clone() };
        let answer = tree.story.read((12, 15), read.clone()).reply.clone();
        if is_removed {
            tree.story.write((20, 30), remove(&tree.toys, 1));
        }
        let missing = Reply::NotDone { status: 404, code: "NOT_FOUND".to_owned() };
        let index = tree.story.shop.index();
        let (reply, index) = if is_there { (answer, Some(index)) } else { (missing, None) };
        tree.story.call((40, 50), read, reply, index);
        tree.story.run()
    };
    rejected(&with(true, true), "did not exist");
    rejected(&with(false, false), "found nothing");
    passes(&with(true, false));
    passes(&with(false, true));
}

#[test]
fn false_refusals_are_rejected() {
    let with = |request: &dyn Fn(&Tree) -> Op, refusal: Refusal| {
        let mut tree = create_tree();
        let request = request(&tree);
        let used_by = refusal.used_by.as_ref().map(|_| tree.tea.clone());
        let (reply, index) =
            (Reply::Refused { status: 409, refusal: Refusal { used_by, ..refusal } }, tree.story.shop.index());
        tree.story.call((20, 30), request, reply, Some(index + 1));
        tree.story.shop.begin_entry(1, 30);
        tree.story.run()
    };
    let code = |code: &str| Refusal { code: code.to_owned(), ..Refusal::default() };
    let used = || Refusal { used_by: Some(String::new()), ..code("IN_USE") };
    let versions = |versions| Refusal { versions: Some(versions), ..code("VERSION_MISMATCH") };
    rejected(&with(&|tree| put(&tree.food, &tree.toys), code("PARENT_CYCLE")), "the refusal was never true");
    passes(&with(&|tree| put(&tree.food, &tree.tea), code("PARENT_CYCLE")));
    passes(&with(&|tree| put(&tree.food, &tree.food), code("PARENT_CYCLE")));
    rejected(&with(&|tree| remove(&tree.toys, 1), used()), "the refusal was never true");
    passes(&with(&|tree| remove(&tree.food, 1), used()));
    rejected(&with(&|tree| rename(&tree.tea, 1, "x"), versions((1, 2))), "the refusal was never true");
    passes(&with(&|tree| rename(&tree.tea, 2, "x"), versions((2, 1))));
    rejected(&with(&|tree| put(&tree.tea, &tree.toys), code("NOT_FOUND")), "the refusal was never true");
    passes(&with(&|tree| put(&tree.tea, "cat_9"), code("NOT_FOUND")));
    rejected(&with(&|tree| put(&tree.tea, &tree.toys), code("LIMIT_EXCEEDED")), "the refusal was never true");
}

#[test]
fn a_lost_update_of_settings_is_rejected() {
    let change = |expected_version, name: &str| Op::ChangeSettings { expected_version, name: name.to_owned() };
    let with = |expected_version| {
        let mut tree = create_tree();
        tree.story.write((20, 30), change(1, "First"));
        let second = tree.story.write((21, 31), change(2, "Second"));
        second.request = change(expected_version, "Second");
        tree.story.read((40, 50), Op::ReadSettings);
        tree.story.run()
    };
    rejected(&with(1), "shop.settings.changed is impossible");
    passes(&with(2));
}
