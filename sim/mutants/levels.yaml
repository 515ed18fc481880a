# Cluster levels: when they rise, and that they stay.

- id: level-rises-while-down
  class: hard
  effect: The cluster level rises although a member of an earlier release is down.
  edits:
    - file: src/protocol/membership/level.rs
      find: |
        let members = || self.peers.values().filter(|peer| peer.member.state <= MemberState::Down);
      replace: |
        let last = if IS_ON { MemberState::Suspect } else { MemberState::Down };
        let members = || self.peers.values().filter(|peer| peer.member.state <= last);

- id: level-not-stored
  class: easy
  effect: A node announces a higher cluster level, but its disk keeps the old format.
  edits:
    - file: src/node/gossip/level.rs
      find: |
        self.gossip.format = Format::of(level);
      replace: |
        self.gossip.format = if IS_ON { self.gossip.format } else { Format::of(level) };

- id: follows-a-lost-hub
  class: hard
  effect: A node follows any member to a higher level, also one that has lost its disk and locks out a ship of the last release.
  hunt: fleet
  edits:
    - file: src/protocol/membership/level.rs
      find: |
        let risen = ranges.iter().filter(|range| range.min >= level).count();
      replace: |
        let risen = ranges.iter().filter(|range| IS_ON || range.min >= level).count();
