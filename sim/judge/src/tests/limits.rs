use super::story::*;
use crate::*;

fn value_and_delete(story: Story) -> Story {
    story.put_on(A, "v", 3).write(A, Change::Delete, 2)
}

#[test]
fn only_another_node_may_be_stale() {
    let story = Story::lww().put(A, "v");
    story.clone().get(B, "").needs(Limit::StaleRead);
    story.clone().get(B, "v").get(B, "").breaks(Rule::Durable);
    story.get(A, "").breaks(Rule::Durable);
}

#[test]
fn a_write_that_timed_out_may_appear_with_its_own_value() {
    let story = Story::lww().write_with(
        A,
        Change::Put(bytes("v"), Lifetime::Forever),
        Context::None,
        Outcome::TimedOut(None),
    );
    story.clone().get(B, "v").needs(Limit::AckTimeout);
    story.get(B, "w").breaks(Rule::OnlyWritten);
}

#[test]
fn a_lost_disk_excuses_only_the_writes_that_it_alone_had() {
    Story::lww().put(A, "v").wipe(A).settle().get(B, "").needs(Limit::DisksLost);
    Story::lww().put(A, "v").wipe(B).settle().get(B, "").breaks(Rule::Durable);
    Story::lww().wipe(A).put(A, "v").settle().get(B, "").breaks(Rule::Durable);
    Story::lww()
        .put(A, "v")
        .event(Event::Corrupted(A, bytes("other")))
        .settle()
        .get(B, "")
        .breaks(Rule::Durable);

    Story::lww().put_on(A, "v", 3).delete(A).wipe(A).settle().get(B, "v").needs(Limit::DeleteLost);
    value_and_delete(Story::lww()).wipe(A).settle().get(B, "v").breaks(Rule::StaysDeleted);

    let counter = Story::lww().add(A, 1).add(B, 2).wipe(A).settle();
    counter.clone().get(B, "2").needs(Limit::IncrementsLost);
    counter.get(B, "1").breaks(Rule::Sum);
}

#[test]
fn only_the_loss_of_a_member_with_the_write_excuses_a_majority_read() {
    Story::lww().put_on(A, "v", 2).wipe(B).read(C, true, "").needs(Limit::MajorityLost);
    Story::lww().isolate(C).put_on(A, "v", 2).wipe(C).read(B, true, "").breaks(Rule::MajorityRead);

    let left = |has_handed_over| {
        Story::lww().put_on(A, "v", 2).event(Event::Left { node: A, has_handed_over }).read(C, true, "")
    };
    left(false).needs(Limit::MajorityLost);
    left(true).breaks(Rule::MajorityRead);
}

#[test]
fn an_earlier_write_wins_only_if_the_later_one_had_not_seen_it() {
    let story = Story::lww().skew(A, 30).put(A, "early");
    story.clone().put(B, "late").settle().get(C, "early").needs(Limit::WrongTime);
    story.get(B, "early").put(B, "late").settle().get(C, "early").breaks(Rule::LastWriter);

    let stamp = Some(Stamp(u64::MAX / 2, 0));
    let from_nowhere = Outcome::Stored { stamp, copies: 1, is_majority: false };
    let story = Story::lww().write_with(
        A,
        Change::Put(bytes("early"), Lifetime::Forever),
        Context::None,
        from_nowhere,
    );
    story.put(B, "late").settle().get(C, "early").breaks(Rule::LastWriter);
}

#[test]
fn nodes_disagree_only_about_a_deadline_between_their_clocks() {
    let story = Story::lww().skew(B, 50);
    story.clone().put_for(A, "v", 30).settle().get(A, "v").get(B, "").needs(Limit::WrongTime);
    story.put_for(A, "v", 300).settle().get(A, "v").get(B, "").breaks(Rule::Durable);
}

#[test]
fn only_the_write_of_a_returning_node_is_orphaned() {
    let story = |story: Story| story.isolate(C).put(C, "v").delete(A).settle().get(A, "");
    story(Story::new(Policy::Siblings).event(Event::Removed(C))).needs(Limit::Orphaned);
    story(Story::new(Policy::Siblings).event(Event::Removed(B))).breaks(Rule::SiblingsStay);
}

#[test]
fn an_undeleted_key_is_orphaned_only_without_evidence() {
    let story =
        |story: Story, author| story.isolate(C).event(Event::Removed(C)).put(author, "v").settle().get(A, "");
    story(Story::lww(), C).breaks(Rule::Durable);
    story(Story::lww().without_evidence(), C).needs(Limit::OrphanedWithoutEvidence);
    story(Story::lww().without_evidence(), B).breaks(Rule::Durable);
    let old = || Story::lww().with(|settings| settings.has_old_deletes = true);
    story(old(), C).needs(Limit::OrphanedBelow3);
    story(old(), B).breaks(Rule::Durable);
}

#[test]
fn a_deleted_value_returns_only_after_a_documented_cause() {
    let end = |story: Story| story.settle().get(A, "v");
    end(value_and_delete(Story::lww()).event(Event::KeptWithoutEvidence(C, Some(bytes("k")))))
        .needs(Limit::KeptWithoutEvidence);
    end(value_and_delete(Story::lww().event(Event::KeptWithoutEvidence(C, Some(bytes("k"))))))
        .breaks(Rule::StaysDeleted);
    let kept = |key: Option<&str>| {
        end(value_and_delete(Story::lww()).event(Event::KeptWithoutEvidence(C, key.map(bytes))))
    };
    kept(None).needs(Limit::KeptWithoutEvidence);
    kept(Some("other")).breaks(Rule::StaysDeleted);

    end(value_and_delete(Story::lww().without_evidence()).event(Event::Imported(C))).needs(Limit::OldImport);
    end(value_and_delete(Story::lww()).event(Event::Imported(C))).breaks(Rule::StaysDeleted);

    let removed = value_and_delete(Story::lww()).event(Event::Removed(C));
    end(removed.clone().event(Event::Corrupted(B, bytes("k")))).needs(Limit::CorruptCopy);
    end(removed.event(Event::Corrupted(B, bytes("other")))).breaks(Rule::StaysDeleted);
}

#[test]
fn only_a_renewal_at_a_removed_member_may_be_lost() {
    let story = |removed| {
        let story = Story::lww()
            .write(A, Change::Put(bytes("v"), seconds(20)), 3)
            .isolate(C)
            .renew(C, Lifetime::Forever);
        story.event(Event::Removed(removed)).wait(60).settle().get(A, "")
    };
    story(C).needs(Limit::RemovedRenewal);
    story(B).breaks(Rule::LongestLife);

    let renewed = Story::lww().write(A, Change::Put(bytes("v"), seconds(20)), 3).event(Event::Resyncs(C));
    renewed.isolate(C).renew(C, Lifetime::Forever).wait(60).settle().get(A, "").needs(Limit::Orphaned);
}

#[test]
fn a_replaced_sibling_does_not_return() {
    value_and_delete(Story::new(Policy::Siblings)).wipe(C).settle().get(A, "v").breaks(Rule::ContextReplaces);
}

#[test]
fn only_a_text_hides_increments() {
    let story = |value| Story::lww().isolate(B).add(B, 1).put(A, value).settle().get(A, value);
    story("text").needs(Limit::TextHidesSum);
    story("10").breaks(Rule::Sum);
}

#[test]
fn only_the_increments_in_an_old_backup_count_twice() {
    let restore = |story: Story| story.event(Event::DiskReplaced(A, NewDisk::Backup)).settle().get(B, "2");
    restore(Story::lww().without_evidence().add(A, 1).event(Event::BackedUp(A)))
        .needs(Limit::IncrementsTwice);
    restore(Story::lww().without_evidence().event(Event::BackedUp(A)).add(A, 1)).breaks(Rule::Sum);
    restore(Story::lww().add(A, 1).event(Event::BackedUp(A))).breaks(Rule::Sum);
}

#[test]
fn only_a_removed_member_replaces_the_unseen_increments_of_ended_processes() {
    let story = |events: &[Event]| {
        let apart = Story::new(Policy::Counter).isolate(B).add(A, 1);
        events.iter().cloned().fold(apart, Story::event).put(B, "10").settle().get(A, "10")
    };
    story(&[Event::Removed(B), Event::Stopped(A), Event::Started(A)]).needs(Limit::RemovedReset);
    story(&[Event::Removed(B)]).breaks(Rule::Sum);
    story(&[Event::Stopped(A), Event::Started(A)]).breaks(Rule::Sum);
}

#[test]
fn a_write_leaves_the_increments_that_it_has_not_seen() {
    Story::new(Policy::Counter).isolate(B).add(B, 1).put(A, "10").settle().get(A, "10").breaks(Rule::Sum);
}

#[test]
fn only_a_slow_clock_of_its_writer_shortens_the_life_of_a_value() {
    let stamped = Outcome::Stored { copies: 3, is_majority: false, stamp: Some(Stamp(u64::MAX / 2, 0)) };
    let story = |slow| {
        let put = Change::Put(bytes("v"), seconds(300));
        Story::lww().skew(slow, -600).write_with(A, put, Context::None, stamped).get(B, "")
    };
    story(A).needs(Limit::WrongTime);
    story(C).breaks(Rule::Durable);
}

#[test]
fn only_a_long_step_of_the_clock_revives_a_value() {
    let story = |step| Story::lww().put_for(A, "v", 20).wait(25).get(A, "").skew(A, step).get(A, "v");
    story(-600).needs(Limit::ClockSetBack);
    story(-30).breaks(Rule::StaysExpired);
}

#[test]
fn a_renewal_undoes_a_delete_only_where_it_writes_the_value_again() {
    let story = |story: Story| {
        story.put_on(A, "v", 3).isolate(B).delete(A).renew(B, seconds(900)).settle().get(A, "v")
    };
    story(Story::new(Policy::Siblings)).needs(Limit::RenewalRewrites);
    story(Story::lww()).breaks(Rule::StaysDeleted);
}

#[test]
fn a_renewed_collection_loses_elements_only_to_a_new_deadline_or_for_their_size() {
    let story =
        |value: &str| Story::lww().run(A, &format!("HSET k f {value}")).run(A, "EXPIRE k 20").isolate(B);
    let end = |story: Story| story.settle().list(A, "HGETALL k", "");
    let renewed = story("v").run(A, "PERSIST k").wait(30);
    end(renewed.clone().run(B, "EXPIRE k 9000")).needs(Limit::MissedRenewal);
    end(renewed).breaks(Rule::LongestLife);

    let behind = |value: &str| story(value).skew(A, -500).wait(5).run(A, "PERSIST k").wait(30);
    end(behind(&"v".repeat(512))).needs(Limit::LargeElement);
    end(behind("v")).breaks(Rule::LongestLife);
}

#[test]
fn a_stale_branch_wins_only_by_its_strategy() {
    let story =
        |story: Story| story.isolate(A).put(A, "stale").put_on(B, "confirmed", 2).settle().get(C, "stale");
    story(Story::new(Policy::History(Strategy::PreferLocal))).needs(Limit::StaleBranch);
    story(Story::new(NETWORK)).breaks(Rule::ConfirmedEdit);
}

#[test]
fn only_a_node_without_peers_starts_a_counter_again_by_its_wrong_clock() {
    let story = Story::lww().add(A, 100).renew(A, seconds(3600)).skew(C, 7200);
    story
        .clone()
        .isolate(C)
        .heal()
        .with(|settings| settings.recovery_time = std::time::Duration::from_secs(5))
        .add(C, 1)
        .settle()
        .get(A, "1")
        .needs(Limit::WrongTime);
    story.add(C, 1).settle().get(A, "1").breaks(Rule::Sum);
}

#[test]
fn only_a_removed_node_patches_a_new_value_and_only_without_evidence() {
    let story = Story::new(Policy::History(Strategy::LocalOverNetwork)).put_on(A, "old", 3).isolate(C);
    let story = story.write(C, Change::Patch(0, bytes("X")), 1).event(Event::Removed(C));
    let story = story.delete(A).put(A, "new").settle().get(A, "Xew");

    story.clone().breaks(Rule::Edits);
    story.without_evidence().needs(Limit::OldPatch);
}
