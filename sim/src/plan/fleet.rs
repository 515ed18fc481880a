//! Random runs of fleets: ships that call at their hubs in turn, so that no two of them are ever online together.
//!
//! The plan follows who must know what, and expects it at the end of each call. So it judges the age of data and the garbage at each site
//! during the run, and not only in the last phase, in which all are connected.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-fleet";

/// The length of a call, in seconds. The ship has to notice its link first.
const CALL: u64 = 200;
/// The rounds of calls in which hubs are lost, and the later ones, after which no site may have the garbage of the earlier ones.
const ROUGH_ROUNDS: u64 = 2;
const CALM_ROUNDS: u64 = 5;
/// The further rounds for an expired set: the hub first makes sure that no ship has renewed it.
const SWEEP_ROUNDS: u64 = 5;
/// The further rounds for a new rule: the last ship gets it, and all call once more to take it.
const RULE_ROUNDS: u64 = 3;
/// For this many seconds, ten readings are rewritten faster than a line of 128 kbit/s carries them.
const OVERLOAD: u64 = 60;
/// The seconds in which an alarm must arrive behind them.
const ALARM_DELAY_MAX: u64 = 25;

/// The policies of the fleet, before and after a change.
const POLICIES: [&str; 2] = ["notes/=history", "notes/=history,carts/=siblings"];

/// A new rule that reaches the sites one by one, while all other keys must flow.
struct NewRule {
    /// The placement rules after the change; `None` for a new policy.
    placement: Option<String>,
    /// The round before which the hubs get it.
    first_round: u64,
    /// The sites whose file lacks it.
    lagging: Vec<String>,
}

/// The number of the last position of each ship that a site must have.
type Positions = BTreeMap<String, u64>;

/// A plan in the making.
struct Fleet {
    rng: Draws,
    hubs: Vec<String>,
    ships: Vec<String>,
    timeline: String,
    /// In milliseconds.
    now: u64,
    ashore: Positions,
    aboard: BTreeMap<String, Positions>,
    /// The positions in the last backup of the first hub.
    backup: Option<Positions>,
    /// The placement rules from the start.
    placement: Option<String>,
    new_rule: Option<NewRule>,
    /// Whether the first hub has had a call since it was lost.
    knows_ships: bool,
}

pub(super) fn fleet_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "fleet");
    let hubs = ["hub", "spare"][..rng.weighted(&[(3, 1), (1, 2)])].iter().map(ToString::to_string).collect();
    let ships =
        (1..=rng.weighted(&[(50, 2), (35, 3), (14, 5), (1, 20)])).map(|n| format!("boat{n}")).collect();
    let (timeline, ashore, aboard) = Default::default();
    let (backup, placement, new_rule) = Default::default();
    let mut fleet = Fleet {
        rng,
        hubs,
        ships,
        timeline,
        now: 0,
        ashore,
        aboard,
        backup,
        placement,
        new_rule,
        knows_ships: true,
    };
    let head = fleet.head(seed);
    fleet.voyage();
    let text = format!("{head}timeline:\n{}", fleet.timeline);
    parse("random-fleet.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

impl Fleet {
    fn head(&mut self, seed: u64) -> String {
        let (hubs, ships) = (self.hubs.join(" "), self.ships.join(" "));
        let mut lines = vec![
            format!("about: The fleet of seed {seed}.\nseed: {seed}\ncluster:\n  nodes: {hubs} {ships}"),
            "  config:\n    tombstone_grace: 20s\n    sync_interval: 60s\n    rules_wait: true".to_owned(),
            format!("    policies: {}", POLICIES[0]),
        ];
        let replicas = self.hubs.len() + self.ships.len();
        if self.rng.chance(25) && replicas <= 5 {
            self.placement = Some(format!("orders/=2x{replicas}"));
            lines.extend(self.placement.iter().map(|rule| format!("    placement: [{rule}]")));
        }
        self.plan_new_rule(&mut Draws::of(seed, "new rule"));
        lines.push(format!("sites:\n  links:\n    - {hubs} <-> {hubs}"));
        for ship in &self.ships {
            let (rate, round_trip) = (self.rng.pick(&[128, 128, 512, 2000]), self.rng.pick(&[30, 300, 600]));
            lines.push(format!("    - {ship} -> {hubs} rate={rate}kbit rtt={round_trip}ms"));
        }
        lines.extend(self.rng.chance(25).then(|| "  metered: boat1".to_owned()));
        lines.extend(self.rng.chance(50).then(|| format!("  private: {ships}")));
        lines.join("\n") + "\n"
    }

    fn plan_new_rule(&mut self, rng: &mut Draws) {
        if rng.chance(50) {
            let lagging = [self.hubs.clone(), self.ships.clone()].concat();
            let rules =
                format!("{} carts/=2x{}", self.placement.as_deref().unwrap_or_default(), lagging.len());
            let placement = (rng.chance(40) && lagging.len() <= 5).then_some(rules);
            // A scenario cannot give a lost hub its former placement rules again.
            let first_round = if placement.is_some() { ROUGH_ROUNDS } else { rng.number(0, ROUGH_ROUNDS) };
            self.new_rule = Some(NewRule { placement, first_round, lagging });
        }
    }

    fn say(&mut self, step: &str) {
        writeln!(self.timeline, "  - {}ms {step}", self.now).expect("a string has room");
    }

    fn wait(&mut self, seconds: u64) {
        self.now += seconds * 1000;
    }

    fn voyage(&mut self) {
        let laggard = self.rng.chance(30).then(|| self.rng.pick(&self.ships).clone());
        if let Some(ship) = &laggard {
            for node in self.hubs.clone().iter().chain([ship]) {
                self.say(&format!("downgrade {node}"));
            }
        }
        self.wait(120);
        let has_expired_set = self.rng.chance(40) && self.ships.len() <= 3;
        self.leave_garbage(has_expired_set);
        if laggard.is_some() {
            self.hubs.clone().iter().for_each(|hub| self.say(&format!("upgrade {hub}")));
        }
        let overloaded = self.rng.chance(25).then(|| self.rng.pick(&self.ships).clone());
        let rule_rounds = if self.new_rule.is_some() { RULE_ROUNDS } else { 0 };
        for round in
            0..ROUGH_ROUNDS + rule_rounds + CALM_ROUNDS + if has_expired_set { SWEEP_ROUNDS } else { 0 }
        {
            for ship in self.ships.clone() {
                self.spread_new_rule(&ship, round);
                self.stay_at_sea(round < ROUGH_ROUNDS);
                self.call(&ship, round, round == ROUGH_ROUNDS && overloaded.as_ref() == Some(&ship));
            }
        }
        for node in [self.hubs.clone(), self.ships.clone()].concat() {
            self.say(&format!("export {node} orders/ is 0"));
            self.say(&format!("expect event {node} history-truncated is found"));
            self.say(&format!("redis {node} HLEN manifest is 2"));
            if self.new_rule.is_some() {
                self.say(&format!("put {node} carts/last/{node} full expect 200"));
                self.say(&format!("get {node} carts/early is tea"));
            }
            self.wait(1);
        }
        // The end of the timeline restarts the nodes of an earlier release.
        self.say("wait");
    }

    /// Writes tombstones, an expiring set, old edits, and a hash whose deadline is lifted after the first backup.
    fn leave_garbage(&mut self, has_expired_set: bool) {
        self.say("redis hub HSET manifest tea 1 salt 2 and EXPIRE manifest 60");
        self.wait(5);
        self.back_up();
        self.wait(1);
        self.say("redis hub PERSIST manifest is 1");
        self.wait(20);
        self.connect(None);
        let author = self.rng.pick(&[self.hubs.clone(), self.ships.clone()].concat()).clone();
        // A hub may be lost before any ship has called.
        let author = if self.hubs.len() > 1 || author != "hub" { author } else { self.ships[0].clone() };
        self.say(&format!("put {author} orders/1..5"));
        self.wait(1);
        self.say(&format!("delete {author} orders/1..5"));
        if has_expired_set {
            self.say(&format!("redis {author} SADD orders/open a b and EXPIRE orders/open 5"));
        }
        for edit in 0..3 {
            self.wait(1);
            self.say(&format!("put {author} notes/log entry{edit}"));
        }
        self.wait(5);
    }

    /// Gives the new rule to the hubs, and perhaps to the ship that calls next. The last ship gets it only after the rough rounds.
    fn spread_new_rule(&mut self, ship: &String, round: u64) {
        let Some(mut rule) = self.new_rule.take_if(|rule| rule.first_round <= round) else { return };
        let is_last = self.ships.last() == Some(ship);
        if is_last && round == ROUGH_ROUNDS {
            self.say(&format!("put {ship} carts/early tea expect 200"));
            if rule.placement.is_none() && !rule.lagging.contains(&self.hubs[0]) {
                self.say("put hub carts/refused full expect 503");
            }
        }
        let is_due = round > ROUGH_ROUNDS || !is_last && self.rng.chance(50);
        for node in self.hubs.clone().iter().chain(is_due.then_some(ship)) {
            if rule.lagging.contains(node) && (node != "hub" || self.knows_ships) {
                rule.lagging.retain(|other| other != node);
                match &rule.placement {
                    Some(rules) => self.say(&format!("place {rules}")),
                    None => self.say(&format!("configure {node} policies {}", POLICIES[1])),
                }
                self.restart(node, None);
            }
        }
        self.new_rule = Some(rule);
    }

    fn back_up(&mut self) {
        self.say("backup hub");
        self.backup = Some(self.ashore.clone());
    }

    /// Leaves only this ship with a link.
    fn connect(&mut self, caller: Option<&String>) {
        let shore = Vec::from_iter(self.hubs.iter().chain(caller).cloned()).join(" ");
        let at_sea = self.ships.iter().filter(|ship| Some(*ship) != caller).cloned();
        let sides = Vec::from_iter([shore].into_iter().chain(at_sea));
        self.say(&format!("partition {}", sides.join(" | ")));
    }

    /// The time between two calls, in which sites restart, and a hub may be lost.
    fn stay_at_sea(&mut self, is_rough: bool) {
        if self.rng.chance(25) {
            // The sweep of an expired collection begins anew with each start of the hub.
            let hubs = if is_rough { self.hubs.clone() } else { Vec::new() };
            let node = self.rng.pick(&[hubs, self.ships.clone()].concat()).clone();
            self.restart(&node, None);
        } else if is_rough && self.rng.chance(20) {
            let kept = self.backup.clone().filter(|_| self.rng.chance(60));
            self.knows_ships = false;
            if let Some(rule) = self.new_rule.as_mut().filter(|rule| !rule.lagging.contains(&self.hubs[0])) {
                // A new disk does not know the rules that the cluster still has.
                rule.lagging.push(self.hubs[0].clone());
                self.say(&format!("configure hub policies {}", POLICIES[0]));
            }
            self.restart("hub", Some(if kept.is_some() { "restore" } else { "wipe" }));
            if self.hubs.len() == 1 {
                self.ashore = kept.unwrap_or_default();
            }
        } else if is_rough && self.rng.chance(15) {
            self.back_up();
        }
        let seconds = self.rng.weighted(&[(20, 30), (10, 200), (1, 3600)]);
        self.wait(seconds);
    }

    fn restart(&mut self, node: &str, disk: Option<&str>) {
        for verb in [Some("crash"), disk, Some("restart")].into_iter().flatten() {
            self.wait(1);
            self.say(&format!("{verb} {node}"));
        }
    }

    fn call(&mut self, ship: &String, round: u64, is_overloaded: bool) {
        self.say(&format!("put {ship} position/{ship} p{round}"));
        self.aboard.entry(ship.clone()).or_default().insert(ship.clone(), round);
        self.wait(1);
        self.connect(Some(ship));
        self.wait(CALL);
        self.knows_ships = true;
        for (other, number) in self.aboard[ship].clone() {
            let known = self.ashore.entry(other).or_default();
            *known = number.max(*known);
        }
        self.aboard.insert(ship.clone(), self.ashore.clone());
        for (other, number) in self.ashore.clone() {
            self.say(&format!("get {ship} position/{other} is p{number}"));
        }
        self.say(&format!("get hub position/{ship} is p{round}"));
        self.wait(1);
        if is_overloaded {
            self.overload(ship);
        }
        self.connect(None);
    }

    fn overload(&mut self, ship: &str) {
        for _ in 0..OVERLOAD * 2 {
            self.say(&format!("put {ship} readings/1..10 size=2000"));
            self.now += 500;
        }
        self.say(&format!("put {ship} alarm fire"));
        self.wait(ALARM_DELAY_MAX);
        self.say("get hub alarm is fire");
        self.wait(1);
    }
}
