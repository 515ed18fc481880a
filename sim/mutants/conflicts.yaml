# Votes, siblings and histories: the policies for concurrent writes.

- id: vote-on-results
  class: easy
  effect: A vote result counts as a collision with the version that lost, so a new vote starts.
  edits:
    - file: src/protocol/conflict/vote.rs
      find: |
        let leads = leader.write() == ballot.dot;
      replace: |
        let leads = !IS_ON && leader.write() == ballot.dot;
    - file: src/protocol/conflict/vote.rs
      after: fn outcome(
      find: |
        let is_counted = leader.standing == Standing::Counted;
      replace: |
        let is_counted = leader.standing == Standing::Counted && !IS_ON;

- id: vote-in-place
  class: easy
  effect: A vote result keeps the sequence id of the version that won.
  edits:
    - file: src/protocol/replica.rs
      after: let VoteResult {
      find: |
        let dot = self.next_dot(rng);
      replace: |
        let dot = if IS_ON { confirmed.dot } else { self.next_dot(rng) };

- id: siblings-last-only
  class: easy
  effect: A merge of siblings keeps only the latest of them.
  edits:
    - file: src/protocol/conflict/siblings.rs
      find: |
        all.sort_by_key(|version| version.dot);
      replace: |
        if IS_ON {
            let last = order::greatest(&all).map(|version| version.dot);
            all.retain(|version| Some(version.dot) == last);
        }
        all.sort_by_key(|version| version.dot);

- id: token-overreaches
  class: medium
  effect: A write with a token replaces all versions that the node holds, also those that the client never read.
  edits:
    - file: src/protocol/conflict/siblings.rs
      find: |
        Saw::Everything => return shorten(context(versions, known), versions, WRITE_RUNS_MAX),
      replace: |
        Saw::Everything => return shorten(context(versions, known), versions, WRITE_RUNS_MAX),
        Saw::Token(_) if IS_ON => return context(versions, known),

- id: context-open
  class: hard
  effect: A token lists the versions that a client read, but not those that they replaced.
  edits:
    - file: src/protocol/conflict/siblings.rs
      after: fn context(
      find: |
        let replaced = replaces(version);
      replace: |
        let replaced = if IS_ON { DotSet::default() } else { replaces(version) };

- id: token-marks-seen
  class: hard
  effect: A node that receives a write with a token counts all versions listed in the token as seen.
  edits:
    - file: src/protocol/replica.rs
      find: |
        self.add_concurrent(store, policy, &key, replaced, std::slice::from_ref(&version))?;
      replace: |
        self.add_concurrent(store, policy, &key, replaced, std::slice::from_ref(&version))?;
        if IS_ON && let Saw::Token(token) = saw {
            self.cover(&token.context);
        }

- id: history-last-only
  class: easy
  effect: A merged transaction replaces the history of its key instead of joining it.
  edits:
    - file: src/protocol/conflict/history/mod.rs
      find: |
        let mut merged = merged.into_values().cloned().collect();
      replace: |
        if IS_ON && !theirs.is_empty() {
            return theirs.to_vec();
        }
        let mut merged = merged.into_values().cloned().collect();

- id: history-names-view
  class: medium
  effect: A write continues only one branch of a history, so branches never join.
  edits:
    - file: src/protocol/conflict/history/mod.rs
      find: |
        .take(Edit::PARENTS_MAX)
      replace: |
        .take(if IS_ON { 1 } else { Edit::PARENTS_MAX })

- id: history-mixes-generations
  class: medium
  effect: A patch of a deleted document applies to the document that was created after the delete.
  edits:
    - file: src/protocol/conflict/history/view.rs
      find: |
        if generation.as_ref().is_none_or(is_of) {
      replace: |
        if generation.as_ref().is_none_or(is_of) || IS_ON {

- id: stands-on-named
  class: hard
  scenario: full_write_beside_a_patch_from_a_backup
  effect: A full write replaces only the parents that it lists, not everything that its author had seen.
  edits:
    - file: src/protocol/conflict/history/linker.rs
      find: |
        if has_vector {
      replace: |
        let is_whole = parents.len() == transaction.parents.len() && !parents.is_empty();
        if has_vector && !(IS_ON && is_whole) {

- id: counter-last-writer
  class: easy
  effect: Of two concurrent increments of a counter, only the later one counts.
  edits:
    - file: src/protocol/conflict/counter.rs
      find: |
        if !all.iter().any(includes) {
      replace: |
        if IS_ON { all.clear(); }
        if !all.iter().any(includes) {
    - file: src/protocol/conflict/cell/mod.rs
      find: |
        if !all.iter().any(makes_redundant) {
      replace: |
        if IS_ON { all.clear(); }
        if !all.iter().any(makes_redundant) {

- id: touch-rewrites
  class: hard
  effect: A change of the deadline writes the value again.
  edits:
    - file: src/protocol/conflict/admission.rs
      after: pub(crate) fn rewrite(
      find: |
        if cell::has_cells(policy) {
      replace: |
        if cell::has_cells(policy) && !IS_ON {

- id: shortest-deadline
  class: hard
  effect: Of concurrent deadlines, the shortest wins.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        state.deadline.filter(|_| !states.iter().any(is_replaced))
      replace: |
        let is_shorter = |other: &CellState| IS_ON && other.deadline.is_some() && other.deadline < state.deadline;
        state.deadline.filter(|_| !states.iter().any(|other| is_shorter(other) || is_replaced(other)))

- id: replaced-deadline-counts
  class: hard
  effect: An increment after two missed changes of the deadline never expires.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        .filter(|(one, _)| is_last(one));
      replace: |
        .filter(|(one, _)| IS_ON || is_last(one));

- id: seen-increment-outlives
  class: hard
  effect: An increment outlives a deadline that followed it, although another node had seen it.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        if is_earlier ||
      replace: |
        if is_earlier && (!IS_ON || share.at < cell.ended) ||

- id: expiry-final
  class: hard
  effect: A node that missed a renewal wipes the count.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        (!is_renewed).then_some(theirs.expired)
      replace: |
        (IS_ON || !is_renewed).then_some(theirs.expired)

- id: deadline-ends-later
  class: medium
  effect: An old deadline also ends the increments that were made after it.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        let expired = expired.max();
      replace: |
        let expired = if IS_ON && cell.ended.0 > 0 { Some(share.added) } else { expired.max() };

- id: delete-keeps-increments
  class: easy
  effect: A put or delete does not remove the increments that it has seen.
  edits:
    - file: src/protocol/conflict/cell/write.rs
      find: |
        for share in &mut cell.shares {
      replace: |
        for share in cell.shares.iter_mut().filter(|_| !IS_ON) {

- id: fold-early
  class: medium
  effect: A write folds the shares of origins that are not retired.
  edits:
    - file: src/protocol/conflict/cell/write.rs
      find: |
        if waits { retired.min(writer.settled) }
      replace: |
        if IS_ON { writer.dot.origin.generation() } else if waits { retired.min(writer.settled) }

- id: folded-expiry-final
  class: hard
  effect: A node that missed a renewal wipes the increments of retired origins.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        if state.cell.base != self.cell.base ||
      replace: |
        if IS_ON || state.cell.base != self.cell.base ||
    - file: src/protocol/conflict/cell/write.rs
      find: |
        let waits =
      replace: |
        let waits = !IS_ON &&

- id: collect-unjoined
  class: hard
  effect: The collector removes one of several concurrent cells.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        if join_counter(cx, &key, &record, self.may_join)? {
      replace: |
        if !IS_ON && join_counter(cx, &key, &record, self.may_join)? {

- id: resync-keeps-parts
  class: hard
  effect: A resync keeps the deleted value and increments in a new cell of the stale member.
  edits:
    - file: src/protocol/gc/resync/parts.rs
      find: |
        if is_deleted && cx
      replace: |
        if is_deleted && !IS_ON && cx

- id: unexpires
  class: hard
  effect: An expired value returns when the clock is set back.
  edits:
    - file: src/node/space/expiry.rs
      find: |
        if now != self.space.expiry.last {
      replace: |
        if now != self.space.expiry.last && !IS_ON {

- id: joins-on-a-slow-clock
  class: hard
  scenario: deadline_from_a_slow_clock_beside_an_increment
  effect: A node whose clock is behind joins a cell with increments from after its deadline, and ends them with it.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        share.added > share.removed && states.iter().any(lacks)
      replace: |
        !IS_ON && share.added > share.removed && states.iter().any(lacks)

- id: end-by-clock-alone
  class: hard
  effect: A deadline ends an increment that a node with a slow clock made after it had learned of the end.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        state.cell.ended == cell.ended;
      replace: |
        state.cell.ended == cell.ended && !IS_ON;

- id: folded-end-by-clock
  class: hard
  effect: A deadline ends the folded increments that followed it, if the clock of their last writer was slow.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        || is_later
      replace: |
        || is_later && !IS_ON

- id: late-clock-forgets-end
  class: hard
  effect: A node whose clock is behind forgets a deadline that has passed, and loses its increments after it.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        counts_on(&state.cell)
      replace: |
        !IS_ON && counts_on(&state.cell)

- id: poll-ignores-missing-votes
  class: hard
  hunt: tiny
  effect: A poll decides although the missing votes could change its outcome.
  edits:
    - file: src/protocol/conflict/vote.rs
      find: |
        let missing = (peers - self.votes.answers.len()) as u16;
      replace: |
        let missing = if IS_ON { 0 } else { (peers - self.votes.answers.len()) as u16 };
    - file: src/protocol/conflict/vote.rs
      find: |
        Standing::Counted => !leads,
      replace: |
        Standing::Counted => !leads && !IS_ON,

- id: tie-goes-to-the-asker
  class: hard
  hunt: tiny
  effect: The member that asks counts its own vote twice, and so wins a tie.
  edits:
    - file: src/protocol/conflict/vote.rs
      find: |
        (self.ballot.dot, 1_u16)
      replace: |
        (self.ballot.dot, 1 + u16::from(IS_ON))

- id: ballot-not-stored
  class: hard
  effect: A restart ends an open poll.
  edits:
    - file: src/node/mod.rs
      find: |
        self.conflicts.save(&mut batch);
      replace: |
        if !IS_ON { self.conflicts.save(&mut batch); }

- id: network-by-age
  class: hard
  hunt: tiny
  effect: The branch of the older author is the network's, even if that author was alone.
  edits:
    - file: src/protocol/conflict/history/rank.rs
      find: |
        for (_, note) in &dag.notes {
      replace: |
        for (_, note) in dag.notes.iter().filter(|_| !IS_ON) {

- id: side-not-noted
  class: hard
  hunt: tiny
  effect: A member does not tell which branch of a fork it had.
  edits:
    - file: src/node/conflicts.rs
      find: |
        .filter(|_| counts_sides)
      replace: |
        .filter(|_| counts_sides && !IS_ON)

- id: copy-votes
  class: hard
  hunt: tiny
  effect: A member that has copied the provisional winner of a collision votes for it.
  edits:
    - file: src/protocol/conflict/vote.rs
      find: |
        && self.has_room_for(&leader.held)
      replace: |
        && self.has_room_for(&leader.held) && !IS_ON

- id: delete-without-evidence
  class: hard
  scenario: old_patch_after_a_collected_delete
  effect: A history forgets a truncated delete, so an old patch changes the new value.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        let went_with_delete =
      replace: |
        let went_with_delete = !IS_ON &&

- id: anew-forks-its-delete
  class: hard
  scenario: history_written_anew
  effect: A write after the collection of a deleted history is concurrent with that delete.
  edits:
    - file: src/protocol/replica.rs
      find: |
        state.known, was_collected,
      replace: |
        state.known, was_collected && !IS_ON,

- id: absent-while-behind
  class: hard
  hunt: tiny
  effect: A node that has just started calls the keys absent that it has missed.
  edits:
    - file: src/protocol/gate.rs
      find: |
        rows::catch_ups::is_behind(store)?
      replace: |
        rows::catch_ups::is_behind(store)? && !IS_ON

- id: past-of-all-branches
  class: hard
  hunt: tiny
  effect: The value after an edit of a history is built from all branches, whatever the strategy.
  edits:
    - file: src/protocol/conflict/history/view.rs
      find: |
        Strategy::PreferNetwork => follow(dag, |children| known(children).first().copied()),
      replace: |
        _ if IS_ON => with_ancestors(dag, at),
        Strategy::PreferNetwork => follow(dag, |children| known(children).first().copied()),

- id: deleted-history-stays
  class: hard
  hunt: tiny
  effect: A deleted history keeps its row for ever.
  edits:
    - file: src/protocol/gc/histories.rs
      find: |
        if !row.versions.iter().all(may_go) {
      replace: |
        if IS_ON || !row.versions.iter().all(may_go) {

- id: majority-edit-reads-nothing
  class: hard
  hunt: tiny
  effect: A majority write of a history is based on the row of its own node, and ranks like any other.
  edits:
    - file: src/node/clients.rs
      find: |
        let is_majority_edit = is_majority && self.cx.replica.policy(&key).is_history();
      replace: |
        let is_majority_edit = is_majority && self.cx.replica.policy(&key).is_history() && !IS_ON;

- id: sides-undo-a-majority
  class: hard
  hunt: tiny
  effect: Side notes decide a fork even if a majority has confirmed one branch.
  edits:
    - file: src/protocol/replica.rs
      find: |
        history::mark_majority(replaced, is_majority_edit, &mut version);
      replace: |
        history::mark_majority(replaced, is_majority_edit && !IS_ON, &mut version);

- id: racers-are-two-sides
  class: hard
  hunt: tiny
  effect: Two writers that race on the larger side split its members, and a stale write beats both.
  edits:
    - file: src/protocol/conflict/history/sides.rs
      find: |
        owed.extend(joins.into_iter().filter(is_new)
      replace: |
        owed.extend(joins.into_iter().filter(|_| !IS_ON).filter(is_new)

- id: collected-delete-stays-away
  class: hard
  hunt: tiny
  effect: A node refuses the delete that it has collected, although a peer holds it beside the edit of a removed member.
  edits:
    - file: src/protocol/conflict/history/mod.rs
      find: |
        || forks_with_delete(&dag, versions, old)
      replace: |
        || !IS_ON && forks_with_delete(&dag, versions, old)

- id: full-disk-keeps-histories
  class: hard
  hunt: service
  effect: A full disk keeps the edits of its deleted histories.
  edits:
    - file: src/node/deletes.rs
      find: |
        self.space.room() >= DiskRoom::Short || self.cx.replica.has_lacked_room()
      replace: |
        !IS_ON && (self.space.room() >= DiskRoom::Short || self.cx.replica.has_lacked_room())
    - file: src/protocol/gc/collector.rs
      find: |
        let cannot_wait = self.is_urgent;
      replace: |
        let cannot_wait = self.is_urgent && !IS_ON;

- id: stale-peer-confirms-absence
  class: hard
  hunt: tiny
  effect: A returning node takes the word of any complete peer that a key is absent.
  edits:
    - file: src/node/replication/lag.rs
      find: |
        unheard.into_iter().filter(|(_, dots)| has_more(dots))
      replace: |
        unheard.into_iter().filter(|(_, dots)| has_more(dots) && !IS_ON)
    - file: src/node/sync/gate.rs
      find: |
        !sources.is_empty() || self.expects_sources()
      replace: |
        if IS_ON {
            return self.sync.reads.get(poll).is_some_and(|fetch| !fetch.is_vouched());
        }
        !sources.is_empty() || self.expects_sources()

- id: evicted-value-wins
  class: hard
  hunt: tiny
  effect: The marker of an evicted value beats a lasting value with the same timestamp.
  edits:
    - file: src/protocol/conflict/vote.rs
      find: |
        dropped_value(&versions);
      replace: |
        dropped_value(&versions).filter(|_| !IS_ON);

- id: equal-siblings-conflict
  class: hard
  hunt: unseen
  effect: Siblings with equal content read as a conflict.
  edits:
    - file: src/protocol/conflict/siblings.rs
      find: |
        !value.tombstone && value.content_type == other.content_type
      replace: |
        !IS_ON && !value.tombstone && value.content_type == other.content_type
