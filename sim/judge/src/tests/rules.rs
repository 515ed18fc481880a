use std::time::Duration;

use super::story::*;
use crate::*;

#[test]
fn an_acknowledged_write_outlives_fewer_lost_disks_than_it_has_copies() {
    let story = Story::lww().put_on(A, "v", 2).wipe(A).settle();
    story.clone().get(A, "v").passes();
    story.get(A, "").breaks(Rule::Durable);
}

#[test]
fn a_restored_node_has_the_writes_of_its_backup() {
    let story =
        Story::lww().put(A, "v").event(Event::BackedUp(A)).event(Event::DiskReplaced(A, NewDisk::Backup));
    story.settle().get(B, "").breaks(Rule::Durable);
}

#[test]
fn final_reads_agree_even_if_each_is_possible() {
    let maybe = Change::Put(bytes("v"), Lifetime::Forever);
    let story = Story::lww().write_with(A, maybe, Context::None, Outcome::Unknown).settle().get(A, "");
    story.clone().get(B, "").passes();
    story.get(B, "v").breaks(Rule::Converge);
}

#[test]
fn a_connected_node_gets_a_write_in_time() {
    let story = Story::lww().with(|settings| settings.delivery_time = Duration::from_secs(2));
    story.clone().put(A, "v").get(B, "").needs(Limit::StaleRead);
    story.clone().isolate(B).put(A, "v").wait(5).get(B, "").needs(Limit::StaleRead);
    story.put(A, "v").wait(5).get(B, "").breaks(Rule::Durable);
}

#[test]
fn a_node_shows_its_own_writes_of_placed_keys_while_all_are_connected() {
    let story =
        Story::lww().event(Event::Placed { prefix: bytes(""), partitions: 1, is_everywhere: false }).wait(60);
    story.clone().put(A, "v").get(B, "").needs(Limit::StaleRead);
    story.clone().put(A, "v").isolate(C).get(A, "").needs(Limit::StaleRead);
    story.clone().put(A, "v").get(A, "").breaks(Rule::OwnWrites);
    story.put(A, "v").get(B, "v").get(B, "").breaks(Rule::OwnWrites);
}

#[test]
fn a_deleted_value_does_not_return() {
    let story = Story::lww().put(A, "v").delete(B).settle();
    story.clone().get(C, "").passes();
    story.get(C, "v").breaks(Rule::StaysDeleted);
}

#[test]
fn a_majority_read_returns_a_majority_write_under_each_policy() {
    for policy in [Policy::Lww, Policy::Siblings, Policy::Counter, NETWORK] {
        let story = Story::new(policy).put_on(A, "1", 2);
        story.clone().read(C, true, "1").passes();
        story.read(C, true, "").breaks(Rule::MajorityRead);
    }
}

#[test]
fn only_a_later_edit_undoes_a_confirmed_one() {
    let story = Story::new(NETWORK).isolate(A);
    story
        .clone()
        .put(A, "stale")
        .put_on(B, "confirmed", 2)
        .settle()
        .get(A, "stale")
        .breaks(Rule::ConfirmedEdit);
    story.put_on(B, "confirmed", 2).heal().put(A, "later").settle().get(A, "later").passes();
}

#[test]
fn a_clock_that_is_far_ahead_hides_a_value_only_at_its_node() {
    let story = Story::lww().put_for(A, "v", 3600).skew(C, 7200);
    story.clone().get(C, "").passes();
    story.get(A, "").breaks(Rule::WrongClock);
}

#[test]
fn a_value_needs_a_write_that_can_have_arrived() {
    Story::lww().put(A, "v").get(A, "w").breaks(Rule::OnlyWritten);
    Story::lww().isolate(B).put(A, "v").get(B, "v").breaks(Rule::OnlyWritten);
}

#[test]
fn a_disk_has_room_long_after_all_keys_were_deleted() {
    let refusal = || Action::DiskFull { bytes: 1, capacity: 1000 };
    let story = Story::new(NETWORK).put(A, "v");
    story.clone().wait(100).act(A, refusal()).passes();
    story.clone().delete(A).isolate(C).wait(100).act(A, refusal()).passes();
    story.delete(A).wait(100).act(A, refusal()).breaks(Rule::SpaceReturns);
}

#[test]
fn the_later_timestamp_wins() {
    let story = Story::lww().isolate(A).put(A, "early").put(B, "late").settle();
    story.clone().get(C, "late").passes();
    story.get(C, "early").breaks(Rule::LastWriter);
}

fn collision(story: Story) -> Story {
    let put = |value| Change::Put(bytes(value), Lifetime::Forever);
    let stored = |copies| Outcome::Stored { stamp: Some(Stamp(7, 1)), copies, is_majority: false };
    let story = story.isolate(A).write_with(A, put("red"), Context::None, stored(1));
    story.write_with(B, put("blue"), Context::None, stored(2)).settle()
}

#[test]
fn the_larger_side_wins_a_vote_unless_age_decides() {
    collision(Story::lww()).get(A, "blue").passes();
    collision(Story::lww()).get(A, "red").breaks(Rule::Vote);
    collision(Story::lww().with(|settings| settings.decides_by_age = true)).get(A, "blue").breaks(Rule::Vote);
}

#[test]
fn equal_values_share_their_votes_among_three_rivals() {
    let stored = Outcome::Stored { stamp: Some(Stamp(7, 1)), copies: 1, is_majority: false };
    let apart = Event::Cuts(vec![(A, B), (A, C), (B, A), (B, C), (C, A), (C, B)]);
    let write = |story: Story, (node, value)| {
        story.write_with(node, Change::Put(bytes(value), Lifetime::Forever), Context::None, stored)
    };
    let ending = |last| {
        [(A, "red"), (B, "blue"), (C, last)]
            .into_iter()
            .fold(Story::lww().event(apart.clone()), write)
            .settle()
    };

    ending("blue").get(A, "blue").passes();
    ending("blue").get(A, "red").breaks(Rule::Vote);
    ending("green").get(A, "red").passes();
    ending("green").get(A, "green").breaks(Rule::Vote);
}

#[test]
fn an_answer_counts_only_the_nodes_that_its_write_can_have_reached() {
    Story::lww().isolate(C).put_on(A, "v", 2).get(A, "v").passes();
    Story::lww().isolate(C).put_on(A, "v", 3).breaks(Rule::Durable);
}

#[test]
fn a_del_also_ends_a_value_that_has_expired_only_at_its_node() {
    let story = Story::lww().put_for(A, "ann", 10).get(B, "ann").isolate(A).renew(B, seconds(900)).wait(20);
    let story = story.redis(A, "DEL k", Reply::Integer(0)).settle();

    story.clone().get(B, "").passes();
    story.get(B, "ann").breaks(Rule::StaysDeleted);
}

#[test]
fn an_increment_that_was_shown_with_a_deadline_ends_with_it() {
    let sum = |story: Story, node, sum: &str| {
        let mut story = story;
        let increment = story.history.operations.last().expect("an increment").clone();
        story.history.operations.push(Operation {
            node,
            action: Action::Sum(bytes("k"), bytes(sum)),
            ..increment
        });
        story
    };
    let story = sum(Story::lww().write(A, Change::Add(1, seconds(20)), 1), A, "1");
    let story = sum(story.add(C, 4), C, "5").isolate(C).renew(A, seconds(30)).wait(60).settle();

    story.clone().get(C, "").passes();
    story.get(C, "4").breaks(Rule::Sum);
}

#[test]
fn a_value_stands_beside_none_that_its_ancestors_have_replaced() {
    let replace = |story: Story, value| {
        let read = Context::Read(story.history.operations.len() - 1);
        let stored = Outcome::Stored { stamp: None, copies: 1, is_majority: false };
        story.write_with(A, Change::Put(bytes(value), Lifetime::Forever), read, stored)
    };
    let story = Story::new(Policy::Siblings).put(A, "one").get(A, "one");
    let story = replace(replace(story, "two").get(A, "two"), "three");

    story.clone().get(A, "three").passes();
    story.get(B, "one three").breaks(Rule::ContextReplaces);
}

#[test]
fn a_patch_that_has_missed_a_delete_leaves_the_new_value_alone() {
    let story = Story::new(Policy::History(Strategy::LocalOverNetwork)).put_on(A, "old", 3).isolate(C);
    let story = story.write(C, Change::Patch(0, bytes("X")), 1).delete(A).put(A, "new").settle();

    story.clone().get(A, "new").passes();
    story.clone().get(A, "Xew").breaks(Rule::Edits);
    story.get(A, "Xyz").breaks(Rule::OnlyWritten);
}

#[test]
fn only_one_write_finds_a_key_absent_among_connected_near_nodes() {
    let near = Story::lww().with(|settings| settings.share_a_keeper = true);
    let take = |story: Story, node| story.run(node, "SET k mine NX");

    take(take(near.clone(), A), B).breaks(Rule::OneWinner);
    take(take(near.clone(), A).delete(C), B).get(B, "mine").passes();
    take(take(near.isolate(B), A), B).get(B, "mine").passes();
    take(take(Story::lww(), A), B).get(B, "mine").passes();
}

#[test]
fn under_a_majority_prefix_a_lock_has_one_holder_even_in_a_partition() {
    let cut = Story::lww().with(|settings| settings.majority_prefixes = vec![bytes("k")]).isolate(B);
    let held = cut.run(A, "SET k mine NX");
    let unconfirmed = Action::Conditional {
        key: bytes("k"),
        change: Change::Put(bytes("late"), Lifetime::Forever),
        creates: true,
        outcome: Outcome::Unknown,
    };

    held.clone().run(B, "SET k mine NX").breaks(Rule::OneSuccessor);
    held.clone().delete(A).run(C, "SET k mine NX").get(C, "mine").passes();
    held.clone().act(B, unconfirmed.clone()).settle().get(B, "mine").passes();
    held.act(B, unconfirmed).settle().get(B, "late").breaks(Rule::OneSuccessor);
}

#[test]
fn no_id_is_given_twice_even_by_separated_nodes() {
    let add = |story: Story, node, id| story.redis(node, "XADD k * f v", Reply::Text(bytes(id)));
    let story = add(Story::lww().isolate(B), A, "7-0");

    add(story.clone(), B, "7-1").settle().redis(B, "XLEN k", Reply::Integer(2)).passes();
    add(story.clone(), B, "7-0").breaks(Rule::UniqueNumbers);
    let job = || Action::Numbered(bytes("k"), bytes("1"));
    Story::lww().isolate(B).act(A, job()).act(B, job()).breaks(Rule::UniqueNumbers);
}

#[test]
fn two_writers_that_race_on_the_larger_side_beat_a_stale_edit() {
    let cut =
        Story::new(NETWORK).with(|settings| settings.delivery_time = std::time::Duration::from_millis(1500));
    let cut = cut.isolate(A).put(A, "stale");
    let race = cut.clone().put(B, "left").put(C, "right").wait(5).settle();
    race.clone().get(A, "left").passes();
    race.get(A, "stale").breaks(Rule::LargerSide);

    let all_apart = Event::Cuts(vec![(A, B), (B, A), (A, C), (C, A), (B, C), (C, B)]);
    cut.event(all_apart).put(B, "left").put(C, "right").wait(5).settle().get(A, "stale").passes();
}

#[test]
fn a_write_replaces_exactly_the_siblings_of_its_context() {
    let stored = Outcome::Stored { stamp: None, copies: 1, is_majority: false };
    let story = Story::new(Policy::Siblings).put(A, "x").get(A, "x").put(A, "y");
    let story = story.write_with(A, Change::Put(bytes("z"), Lifetime::Forever), Context::Read(1), stored);
    story.clone().get(A, "y z").passes();
    story.clone().get(A, "x y z").breaks(Rule::ContextReplaces);
    story.get(A, "z").breaks(Rule::SiblingsStay);
}

#[test]
fn a_write_replaces_only_the_increments_that_it_has_seen() {
    let story = Story::new(Policy::Counter).add(A, 1).isolate(B).add(B, 5).put(A, "100").settle();
    story.clone().get(C, "105").passes();
    for wrong in ["100", "106", "110", ""] {
        story.clone().get(C, wrong).breaks(Rule::Sum);
    }
}

#[test]
fn a_deadline_ends_only_the_increments_before_it() {
    let story = Story::lww().add(A, 1).renew(A, seconds(5)).wait(10).add(A, 2);
    story.clone().get(A, "2").passes();
    story.clone().get(A, "3").breaks(Rule::Sum);
    story.get(A, "").breaks(Rule::Sum);
}

#[test]
fn a_value_ends_at_its_deadline() {
    for policy in [Policy::Lww, Policy::Siblings, NETWORK] {
        let story = Story::new(policy).put_for(A, "v", 5).get(A, "v").wait(10);
        story.clone().get(A, "").passes();
        story.get(A, "v").breaks(Rule::Expires);
    }
    let hash = Story::lww().run(A, "HSET k f v").run(A, "EXPIRE k 5").wait(10);
    hash.list(A, "HGETALL k", "f v").breaks(Rule::Expires);
}

#[test]
fn the_longest_of_concurrent_lives_wins() {
    let story = Story::lww()
        .put_on(A, "v", 3)
        .isolate(B)
        .renew(B, seconds(9000))
        .renew(A, seconds(5))
        .wait(10)
        .settle();
    story.clone().get(C, "v").passes();
    story.get(C, "").breaks(Rule::LongestLife);
}

#[test]
fn a_short_step_of_the_clock_revives_nothing() {
    let story = Story::lww().put_for(A, "v", 20).wait(25).get(A, "");
    story.skew(A, -30).get(A, "v").breaks(Rule::StaysExpired);
}

#[test]
fn a_removal_loses_to_the_elements_that_it_has_not_seen() {
    let story =
        Story::lww().run(A, "HSET k old 1").isolate(B).run(B, "HSET k new 2").run(A, "DEL k").settle();
    story.clone().list(C, "HGETALL k", "new 2").passes();
    story.clone().list(C, "HGETALL k", "").breaks(Rule::Elements);
    story.clone().list(C, "HGETALL k", "new 2 old 1").breaks(Rule::Elements);
    story.redis(C, "HLEN k", Reply::Integer(2)).breaks(Rule::Elements);
}

#[test]
fn each_type_keeps_its_elements() {
    for (write, count) in [
        ("SADD k m", "SCARD k"),
        ("ZADD k 1 m", "ZCARD k"),
        ("RPUSH k m", "LLEN k"),
        ("XADD k * f v", "XLEN k"),
    ] {
        let story = Story::lww().run(A, write).settle();
        story.clone().redis(B, count, Reply::Integer(1)).passes();
        story.redis(B, count, Reply::Integer(0)).breaks(Rule::Elements);
    }
}

#[test]
fn a_popped_item_is_gone() {
    let story = Story::lww().run(A, "RPUSH k job").redis(B, "LPOP k", Reply::Text(bytes("job"))).settle();
    story.clone().list(C, "LRANGE k 0 -1", "").passes();
    story.list(C, "LRANGE k 0 -1", "job").breaks(Rule::Elements);
}

#[test]
fn an_eviction_loses_to_a_write_that_its_node_has_not_seen() {
    let story = Story::lww().with(|settings| settings.caches = vec![(bytes("k"), 10)]);
    let story = story.run(A, "HSET k old 1").run(A, "EXPIRE k 9000").isolate(B).run(A, "HSET k unseen 2");
    let story = story.act(B, Action::Evict(bytes("k"))).settle();
    story.clone().list(A, "HGETALL k", "unseen 2").passes();
    story.list(A, "HGETALL k", "").breaks(Rule::Elements);
}

#[test]
fn concurrent_pushes_are_ordered_by_time() {
    let story = Story::lww().isolate(B).run(B, "RPUSH k first").run(A, "RPUSH k second").settle();
    story.clone().list(C, "LRANGE k 0 -1", "first second").passes();
    story.list(C, "LRANGE k 0 -1", "second first").breaks(Rule::PushOrder);
}

#[test]
fn only_an_earlier_type_hides_a_collection() {
    let wrong_type = || Reply::Error("WRONGTYPE".to_owned());
    let story = Story::lww().isolate(B).run(A, "SADD k m");
    story.clone().run(B, "HSET k f v").settle().redis(A, "SMEMBERS k", wrong_type()).passes();
    story.redis(A, "SMEMBERS k", wrong_type()).breaks(Rule::Types);
}

#[test]
fn an_edit_is_based_on_all_that_its_node_held() {
    let story = Story::new(NETWORK).put(A, "one").put(A, "two");
    story.clone().get(A, "one").breaks(Rule::Edits);
    let story = story.write(A, Change::Patch(1, bytes("x")), 1);
    story.clone().get(A, "txo").passes();
    story.get(A, "two").breaks(Rule::Edits);
}

#[test]
fn each_strategy_shows_its_branch() {
    let views = [
        (Strategy::PreferNetwork, "network", "local"),
        (Strategy::PreferLocal, "local", "network"),
        (Strategy::LocalOverNetwork, "local", "network"),
        (Strategy::NetworkOverLocal, "network", "local"),
    ];
    for (strategy, right, wrong) in views {
        let story =
            Story::new(Policy::History(strategy)).isolate(A).put_on(B, "network", 2).put(A, "local").settle();
        story.clone().get(C, right).passes();
        story.get(C, wrong).breaks(Rule::LargerSide);
    }
}

#[test]
fn the_strategy_fail_reports_forks_and_nothing_else() {
    let fork = || Action::Read { key: bytes("k"), is_majority: false, found: Found::Fork };
    let story = Story::new(Policy::History(Strategy::Fail)).isolate(A).put(A, "x");
    story.clone().put(B, "y").settle().act(C, fork()).passes();
    story.clone().put(B, "y").settle().get(C, "y").breaks(Rule::ForkFails);
    story.put(A, "y").settle().act(C, fork()).breaks(Rule::ForkFails);
}

#[test]
fn an_unknown_command_leaves_only_its_keys_without_a_verdict() {
    let story = Story::lww().put(A, "v");
    let verdict = judge(&story.clone().run(A, "APPEND k w").get(A, "vw").history);
    assert_eq!((verdict.violations, verdict.shares["lww"]), (vec![], Share { judged: 0, excused: 1 }));
    story.run(A, "APPEND other w").get(A, "vw").breaks(Rule::OnlyWritten);
}

#[test]
fn each_read_of_a_long_history_is_judged_within_its_steps() {
    for policy in [Policy::Lww, NETWORK] {
        let round = |story: Story, number: u32| story.put(A, &number.to_string()).get(A, &number.to_string());
        (0..3_000).fold(Story::new(policy), round).settle().get(B, "2999").passes();
    }
}

#[test]
fn a_node_with_an_empty_disk_calls_no_key_of_its_cluster_absent() {
    let story = |listens_for: Option<u64>| {
        let written =
            Story::lww().put_on(A, "v", 3).event(Event::Stopped(C)).wipe(C).event(Event::Started(C));
        let mut story = written.wait(0);
        let (started, _) = *story.history.events.last().unwrap();
        let listens_for = listens_for.map(std::time::Duration::from_secs);
        story.history.events.push((started, Event::BeganEmpty { node: C, listens_for }));
        story
    };
    story(None).wait(60).get(C, "").breaks(Rule::NewNode);
    story(None).get(C, "v").passes();
    story(Some(3)).get(C, "").breaks(Rule::NewNode);
    story(Some(3)).read(C, true, "").breaks(Rule::MajorityRead);
    story(Some(3)).event(Event::Met(C, A)).wait(60).get(C, "").breaks(Rule::NewNode);
    story(Some(3)).wait(60).get(C, "").needs(Limit::StaleRead);
}

#[test]
fn writes_of_a_former_policy_keep_their_order() {
    for (policy, rule) in [(Policy::Siblings, Rule::ContextReplaces), (NETWORK, Rule::LastWriter)] {
        let former = |story: Story, node, value: &str, millis| {
            let outcome = Outcome::Stored { stamp: Some(Stamp(millis, 0)), copies: 1, is_majority: false };
            story.write_with(
                node,
                Change::Put(bytes(value), Lifetime::Forever),
                Context::FormerPolicy,
                outcome,
            )
        };
        let story = former(former(Story::new(policy).isolate(A), A, "old", 1), B, "new", 2).settle();
        story.clone().get(C, "new").passes();
        story.get(C, "old").breaks(rule);
    }
}

#[test]
fn nodes_go_by_the_clock_of_most_and_one_wrong_clock_moves_nobody() {
    let story = Story::lww().with(|settings| settings.keep_one_time = true);
    let errors =
        |node, clock: i64, time: i64| Event::ClockErrors { node, clock: clock * 1000, time: time * 1000 };
    let ahead = story.clone().event(errors(C, 50, 50));

    ahead.clone().wait(5).event(errors(C, 50, 0)).wait(20).put(A, "v").get(A, "v").passes();
    ahead.clone().wait(20).breaks(Rule::OneTime);
    ahead.clone().isolate(C).wait(20).put(A, "v").get(A, "v").passes();
    ahead.clone().isolate(C).event(errors(A, 0, 50)).wait(1).breaks(Rule::OneTime);
    ahead.event(errors(B, 50, 50)).event(errors(A, 0, 50)).wait(20).put(A, "v").get(A, "v").passes();
}
