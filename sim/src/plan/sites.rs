//! Random runs of sites: shops around one or two hubs, on links that stay slow.

use std::fmt::Write;

use super::draws::Draws;
use crate::scenario::parse::parse;
use crate::scenario::sites::{SiteLink, shapes_network};
use crate::scenario::{NetworkModel, Scenario};

const KBITS: [u64; 6] = [32, 64, 128, 512, 2000, 100_000];
const ROUND_TRIPS: [&str; 6] = ["2ms", "30ms", "200ms", "700ms", "1800ms", "3s"];

pub(super) fn sites_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "sites");
    if Draws::of(seed, "rough").chance(30) {
        return rough_run(seed, &mut rng);
    }
    let hubs = &["hub", "spare"][..rng.weighted(&[(2, 1), (1, 2)])];
    let shops = &["north", "south", "east"][..rng.number(1, 3) as usize];
    // The first shop may have further nodes, which share its line.
    let mates = &["till", "back"][..Draws::of(seed, "zone").weighted(&[(6, 0), (2, 1), (1, 2)])];
    let zone = [&shops[..1], mates].concat();
    let nodes = [hubs, shops, mates].concat();
    let (has_rules, is_mesh) = (rng.chance(30), rng.chance(15));
    let mut lines = vec![
        format!(
            "about: Sites of seed {seed}.\nseed: {seed}\ncluster:\n  nodes: {}\n  config:",
            nodes.join(" ")
        ),
        format!("    tombstone_grace: {}", rng.pick(&["1h", "2m"])),
    ];
    lines.extend(has_rules.then(|| format!("    placement: [={}x2]", rng.pick(&[1, 2, 4]))));
    let arrow = rng.weighted(&[(3, "->"), (1, "<->")]);
    let near = if is_mesh { &nodes } else { hubs }.join(" ");
    lines.push(format!("sites:\n  links:\n    - {near} <-> {near}"));
    for shop in shops.iter().filter(|_| !is_mesh) {
        let online = if !has_rules && rng.chance(15) { " online=1m/10m" } else { "" };
        let (rate, round_trip) = (rng.pick(&KBITS), rng.pick(&ROUND_TRIPS));
        let site = if *shop == zone[0] { zone.join(" ") } else { (*shop).to_owned() };
        lines.push(format!(
            "    - {site} {arrow} {} rate={rate}kbit rtt={round_trip}{online}",
            hubs.join(" ")
        ));
    }
    lines.extend((!is_mesh && !mates.is_empty()).then(|| format!("    - {0} <-> {0}", zone.join(" "))));
    lines.extend(rng.chance(25).then(|| format!("  metered: {}", zone.join(" "))));
    // The nodes of one shop need addresses at which they reach each other.
    let is_private = !is_mesh && arrow == "->" && rng.chance(50) && mates.is_empty();
    lines.extend(is_private.then(|| format!("  private: {}", shops.join(" "))));
    let away = (hubs.len() > 1 && !has_rules && rng.chance(40)).then(|| *rng.pick(hubs));
    lines.extend(away.map(|hub| format!("  away: {hub}")));
    lines.push("timeline:".to_owned());
    lines.extend(
        zone.iter().filter(|_| !mates.is_empty()).map(|node| format!("  - 0s label {node} zone=north")),
    );
    let text = format!("{}\n{}", lines.join("\n"), timeline(&mut rng, &nodes, away));
    let run = parse("random-sites.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    super::operations::add(seed, run)
}

/// A plain random run, with all its faults of machines and disks, through the link layer. Its cuts call for relays.
fn rough_run(seed: u64, rng: &mut Draws) -> Scenario {
    let mut run = super::run_without_storm(seed, rng.chance(40));
    let all = Vec::from_iter(run.all_nodes().cloned()).join(" ");
    run.sites.links = SiteLink::read_all(&format!("{all} <-> {all}")).expect("it is a link");
    run.timeline.retain(|timed| !shapes_network(&timed.step));
    Scenario { name: super::RANDOM_SITES.to_owned(), network: NetworkModel::default(), ..run }
}

fn timeline(rng: &mut Draws, nodes: &[&str], away: Option<&str>) -> String {
    let (mut text, mut now) = (String::new(), 90_000);
    let mut say = |rng: &mut Draws, step: String| {
        now += rng.weighted(&[(3, 10), (3, 700), (3, 5000), (1, 40_000)]);
        writeln!(text, "  - {now}ms {step}").expect("a string has room");
    };
    away.into_iter().for_each(|hub| say(rng, format!("crash {hub}")));
    let nodes: Vec<&str> = nodes.iter().copied().filter(|node| Some(*node) != away).collect();
    for round in 0..rng.number(1, 3) {
        let victim = rng.pick(&nodes);
        let fault = rng.weighted(&[
            (4, None),
            (4, Some(("isolate", "heal"))),
            (2, Some(("crash", "restart"))),
            (1, Some(("pause", "resume"))),
        ]);
        fault.into_iter().for_each(|(begin, _)| say(rng, format!("{begin} {victim}")));
        for number in 0..rng.number(1, 6) {
            let (node, key, name) = (rng.pick(&nodes), rng.number(0, 2), format!("v{round}.{number}"));
            let ack = rng.pick(&["local", "local", "2", "majority"]);
            let step = match rng.number(0, 7) {
                0 | 1 => format!(
                    "put {node} large/{name} {name} size={} ack={ack}",
                    rng.pick(&[20_000, 200_000, 600_000])
                ),
                2 => format!("put {node} {name}/1..{} size=200", rng.pick(&[10, 150])),
                3 => format!("delete {node} k{key} ack={ack}"),
                4 => format!("get {node} k{key} read=majority"),
                5 => {
                    say(rng, format!("put {node} cell/{key} {name} size=2000"));
                    format!("expire {} cell/{key} 100h", rng.pick(&nodes))
                }
                _ => format!("put {node} k{key} {name} ack={ack}"),
            };
            say(rng, step);
        }
        fault.into_iter().for_each(|(_, end)| {
            say(rng, if end == "heal" { end.to_owned() } else { format!("{end} {victim}") })
        });
    }
    text
}
