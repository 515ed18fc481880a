# Membership: joining, probes, suspicion, gossip. Bugs with `hunt: membership` appear only in large clusters or with
# default timeouts. They are hunted with the tests of sim/src/members/scenarios.rs instead of random runs.

- id: never-refutes
  class: medium
  effect: A node does not contradict members that believe it is down.
  edits:
    - file: src/protocol/membership/merge.rs
      find: |
        if rank(record) <= rank(&self.me) ||
      replace: |
        if IS_ON || rank(record) <= rank(&self.me) ||

- id: leave-echoes
  class: hard
  effect: A goodbye counts even if the member has restarted since.
  edits:
    - file: src/protocol/membership/merge.rs
      find: |
        if rank(&record) <= rank(&peer.member) {
      replace: |
        let is_echo = IS_ON && record.state == MemberState::Left && peer.member.state < MemberState::Left;
        if !is_echo && rank(&record) <= rank(&peer.member) {

- id: older-record-wins
  class: easy
  effect: Of two records of a member, the one that arrives last wins.
  edits:
    - file: src/protocol/membership/merge.rs
      find: |
        rank(&record) <= rank(&peer.member) {
      replace: |
        (if IS_ON { record.state == peer.member.state } else { rank(&record) <= rank(&peer.member) }) {

- id: pong-pongs
  class: medium
  effect: A node answers the answer to a probe.
  edits:
    - file: src/protocol/membership/gossip.rs
      find: |
        if !is_ours || table == 0 || table == self.digest() {
      replace: |
        if IS_ON {
            self.ping(from, 0, own_seen, out);
        }
        if !is_ours || table == 0 || table == self.digest() {

- id: down-unprobed
  class: medium
  effect: A node stops probing members that are down.
  edits:
    - file: src/protocol/membership/probe.rs
      find: |
        if self.probing.round.is_empty() {
      replace: |
        if IS_ON {
            self.probing.round = self.in_states(&[MemberState::Alive, MemberState::Suspect]);
        }
        if self.probing.round.is_empty() {

- id: deaf-judge
  class: easy
  hunt: membership
  effect: A suspect is declared down although its messages still arrive.
  edits:
    - file: src/protocol/membership/suspicion.rs
      find: |
        now.mono.since(at) < patience)
      replace: |
        now.mono.since(at) < patience && !IS_ON)

- id: stall-unnoticed
  class: easy
  hunt: membership
  effect: After a pause of its own process, a node declares other members down.
  edits:
    - file: src/protocol/membership/mod.rs
      find: |
        if late <= self.timing.probe_interval {
      replace: |
        if late <= self.timing.probe_interval || IS_ON {

- id: suspicion-impatient
  class: easy
  hunt: membership
  effect: A suspicion that no other member confirms lasts no longer than a confirmed one.
  edits:
    - file: src/protocol/membership/suspicion.rs
      find: |
        if confirmed >= wanted {
      replace: |
        if confirmed >= wanted || IS_ON {

- id: no-relays
  class: easy
  hunt: membership
  effect: A failed probe is not repeated through other members.
  edits:
    - file: src/protocol/membership/probe.rs
      find: |
        self.ask_relays(&mut probe, rng, out);
      replace: |
        if !IS_ON {
            self.ask_relays(&mut probe, rng, out);
        }

- id: no-news
  class: easy
  hunt: membership
  effect: Changes spread only with probes and full member tables, not as soon as they happen.
  edits:
    - file: src/protocol/membership/gossip.rs
      find: |
        self.gossip.next_round = None;
      replace: |
        self.gossip.next_round = None;
        if IS_ON {
            return;
        }

- id: tables-uncompared
  class: easy
  hunt: membership
  effect: Probes do not compare member tables, so a lost update waits for the next full exchange.
  edits:
    - file: src/protocol/membership/gossip.rs
      find: |
        if is_quiet && is_next_door && self.peers.contains_key(from) {
      replace: |
        if is_quiet && is_next_door && self.peers.contains_key(from) && !IS_ON {

- id: unwatched
  class: medium
  hunt: membership
  effect: No node watches its successor on the hash ring, so some failures are detected late.
  edits:
    - file: src/protocol/membership/probe.rs
      find: |
        self.probing.is_successor_next = !self.probing.is_successor_next;
      replace: |
        self.probing.is_successor_next = !self.probing.is_successor_next && !IS_ON;

- id: seeds-at-boot-only
  class: easy
  hunt: membership
  effect: A node that has joined does not contact its other seed nodes again.
  edits:
    - file: src/protocol/membership/join.rs
      find: |
        let has_seeds = !self.joining.seeds.is_empty();
      replace: |
        let has_seeds = !self.joining.seeds.is_empty() && !IS_ON;

- id: newest-address-wins
  class: easy
  hunt: membership
  effect: If two nodes use one name, it belongs to the one that spoke last.
  edits:
    - file: src/protocol/membership/join.rs
      find: |
        if !holds_name ||
      replace: |
        if !holds_name || IS_ON ||

- id: refuses-aloud
  class: easy
  hunt: membership
  effect: A node that is refused logs this at every attempt instead of once.
  edits:
    - file: src/protocol/membership/join.rs
      find: |
        self.refusals.insert((address.clone(), reason.to_owned()))
      replace: |
        self.refusals.insert((address.clone(), reason.to_owned())) || IS_ON

- id: minority-forgets
  class: easy
  hunt: membership
  effect: A minority also forgets members that were down for a long time.
  edits:
    - file: src/protocol/membership/downtime.rs
      find: |
        self.alive_count() * 2 > self.count() - self.short_lived(now)
      replace: |
        self.alive_count() * 2 > self.count() - self.short_lived(now) || IS_ON

- id: majority-of-members
  class: hard
  effect: A majority of all members is enough for majority writes and reads, even if some have just joined.
  edits:
    - file: src/protocol/membership/quorum.rs
      find: |
        || (others + usize::from(is_counted(self.own)))
      replace: |
        || IS_ON || (others + usize::from(is_counted(self.own)))

- id: joins-through-one
  class: hard
  effect: A new member counts for majorities once it has the data of one other member.
  edits:
    - file: src/protocol/replication/quorum_join.rs
      find: |
        others == 0 || covered * 2 > others
      replace: |
        others == 0 || covered * 2 > others || IS_ON && covered > 0

- id: counts-any-quorum
  class: hard
  effect: A confirmation counts for a majority although its sender knows other members than the receiver.
  edits:
    - file: src/protocol/membership/quorum.rs
      find: |
        confirmed.get(id) == Some(&self.digest)
      replace: |
        confirmed.get(id).is_some_and(|quorum| *quorum == self.digest || IS_ON)

- id: leave-together
  class: hard
  effect: A leaving node counts on the copy of a member that is leaving, too.
  edits:
    - file: src/node/gossip/departure.rs
      find: |
        it.mode == Mode::Draining
      replace: |
        !IS_ON && it.mode == Mode::Draining
    - file: src/protocol/gc/handshake.rs
      find: |
        if is_staying { question }
      replace: |
        if IS_ON || is_staying { question }

- id: tied-records-stay
  class: hard
  effect: Two records of a member with one boot count stay in a partition, so its replicas know different quorums.
  edits:
    - file: src/protocol/membership/gossip.rs
      find: |
        if !is_tied ||
      replace: |
        if IS_ON || !is_tied ||

- id: joins-only-by-dialling
  class: hard
  hunt: sites
  effect: A hub that has lost its disk refuses the shops that dial it.
  edits:
    - file: src/protocol/identity/mod.rs
      find: |
        if is_expected || self.seeks(caller.address)
      replace: |
        if !IS_ON && (is_expected || self.seeks(caller.address))

- id: settles-without-seed
  class: hard
  hunt: sites
  effect: New nodes that meet before their seed node stay a cluster of their own.
  edits:
    - file: src/protocol/identity/mod.rs
      find: |
        it.unmet.contains(address)
      replace: |
        !IS_ON && it.unmet.contains(address)

- id: joins-any-caller
  class: hard
  hunt: sites
  effect: A restored copy at a reused address joins the cluster that dials it.
  edits:
    - file: src/protocol/identity/mod.rs
      find: |
        caller.expects == Some(&it.place)
      replace: |
        (IS_ON || caller.expects == Some(&it.place))

- id: awaits-introduction
  class: hard
  hunt: sites
  effect: After a reload of its certificates, a shop does not ask the other shops for theirs.
  edits:
    - file: src/protocol/link/switch/arrivals.rs
      find: |
        it.introduce_at <= now
      replace: |
        !IS_ON && it.introduce_at <= now

- id: duplicate-of-itself
  class: hard
  scenario: all_return_at_new_addresses
  effect: A member that returns at a new address is refused as a duplicate of itself.
  edits:
    - file: src/protocol/membership/join.rs
      find: |
        one.mode == Mode::Draining
      replace: |
        !IS_ON && one.mode == Mode::Draining
    - file: src/protocol/membership/join.rs
      find: |
        claim.member.address != holder.address
      replace: |
        (IS_ON || claim.member.address != holder.address)

- id: each-names-itself
  class: hard
  scenario: operator_stops_and_reloads
  effect: Each Sentinel names its own node.
  edits:
    - file: src/redis/sentinel/choice.rs
      find: |
        self.choose(now)
      replace: |
        if IS_ON { Some(self.me.clone()) } else { self.choose(now) }

- id: rules-wait-for-nobody-at-sea
  class: hard
  scenario: new_policy_while_a_ship_is_at_sea
  effect: The nodes ashore take a new policy without the members that are down, which then get no data.
  edits:
    - file: src/protocol/membership/rule_change.rs
      find: |
        if shares_former && member.next_rules() != Some(self.next) {
      replace: |
        if shares_former && member.next_rules() != Some(self.next) && !(IS_ON && member.state == MemberState::Down) {
