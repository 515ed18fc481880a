//! The manual of the scenario language, generated from the tables of the parser.

use super::expectations::{EVENTS, READING_COMMANDS};
use super::fields::FIELDS;
use super::points::POINTS;
use super::verbs::{CHECKS, OPTIONS, VERBS};

/// An example that uses most of the language.
const EXAMPLE: &str = include_str!("../../../scenarios/rejoin_stale.yaml");

/// The content of `docs/scenarios.md`.
pub fn manual() -> String {
    let mut page = String::from(INTRODUCTION);
    page += &format!("```yaml\n{}```\n\n", EXAMPLE);
    page + RULES + "\n" + STEPS + "\n" + RECIPES
}

/// The content of `scenarios/REFERENCE.md`.
pub fn reference() -> String {
    let mut page = String::from(REFERENCE_INTRODUCTION);
    page += "\n## Steps\n\n| step | effect | examples |\n|---|---|---|\n";
    for verb in VERBS {
        let (forms, examples) = (codes(verb.forms, "<br>"), codes(verb.examples, "<br>"));
        page += &format!("| {forms} | {} | {examples} |\n", cell(verb.meaning));
    }
    page += "\nOptions of `put` and `delete`:\n\n| option | meaning |\n|---|---|\n";
    for (option, meaning) in OPTIONS {
        page += &format!("| {} | {} |\n", code(option), cell(meaning));
    }
    page += "\nPoints for `crash N on POINT` and `isolate N on POINT`:\n\n| point | strikes when N |\n|---|---|\n";
    for (point, meaning) in POINTS {
        page += &format!("| {} | {} |\n", code(point), cell(meaning));
    }
    let kinds: Vec<&str> = super::faults::kinds().collect();
    page += &format!(
        "\nKinds for `drop`, `delay` and `duplicate`: {}. A long message counts once per frame.\n",
        codes(&kinds, ", ")
    );
    page += "\n## Checks\n\n| check | condition | example |\n|---|---|---|\n";
    for check in CHECKS {
        page += &format!("| {} | {} | {} |\n", code(check.form), cell(check.meaning), code(check.example));
    }
    let words = |text: &str| codes(&Vec::from_iter(text.split(' ')), ", ");
    page += &format!("\nCommands for `redis`: {}.\n\nEvents: {}.\n", words(READING_COMMANDS), words(EVENTS));
    page + "\n" + &fields()
}

fn fields() -> String {
    let mut page = String::from("## Fields\n");
    let mut section = None;
    for field in FIELDS {
        if section != Some(field.section) {
            section = Some(field.section);
            let title = match field.section {
                "" => "Top level".to_owned(),
                "config" => "`cluster.config`".to_owned(),
                other => format!("`{other}`"),
            };
            page += &format!("\n### {title}\n\n| field | example | default | meaning |\n|---|---|---|---|\n");
        }
        let (name, example) = (code(field.name), code(field.example));
        page += &format!("| {name} | {example} | {} | {} |\n", cell(field.default), cell(field.meaning));
    }
    page
}

/// The verbs in short form, for a terminal.
pub fn verbs() -> String {
    let width = VERBS.iter().map(|verb| verb.forms[0].len()).max().unwrap_or_default();
    let line = |form: &str, meaning: &str| format!("  {form:width$}  {meaning}\n");
    VERBS.iter().map(|verb| line(verb.forms[0], verb.meaning)).collect()
}

fn codes(texts: &[&str], between: &str) -> String {
    texts.iter().map(|text| code(text)).collect::<Vec<_>>().join(between)
}

fn code(text: &str) -> String {
    format!("`{}`", cell(text))
}

fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}

const INTRODUCTION: &str = "\
# Scenarios

<!-- Generated from sim/src/scenario/ by `UPDATE_EXPECT=1 cargo test -p reknit-sim manual`. -->

A scenario describes a cluster, its network, clocks and disks, a timeline of steps, and checks.
The standing checks (convergence, no lost write, no resurrected delete, …) always run; a scenario adds its own.

```
just sim list tombstone                   the scenarios with this word in their name or text
just sim scenario=rejoin_stale            a scenario from scenarios/, by name or path
just sim scenario=rejoin_stale seed=7     with another random seed
just sim scenario=rejoin_stale seeds=0..50
```

Every run writes `plan.yaml`, a scenario in which every random choice is explicit.

Editors that support JSON Schema complete and explain the fields if the file begins with
`# yaml-language-server: $schema=../docs/scenario.schema.json`; `just sim schema` prints that schema.
`just sim help scenario` prints the steps and checks.

";

const STEPS: &str = "\
## Steps

The reference has every [step](../scenarios/REFERENCE.md#steps), [check](../scenarios/REFERENCE.md#checks) and
[field](../scenarios/REFERENCE.md#fields), each with an example.
";

const REFERENCE_INTRODUCTION: &str = "\
# Steps, checks and fields

<!-- Generated from sim/src/scenario/ by `UPDATE_EXPECT=1 cargo test -p reknit-sim manual`. -->

[Scenarios](../docs/scenarios.md) explains the language, and has recipes.
";

const RULES: &str = "\
Unknown words, nodes and fields are errors that name line and column. So are settings with which no run could pass or end, such as
a seed that is no node, a timer of 0s, or a delay of more than ten minutes.

- A step is one line: a time, a verb and its operands. Steps are in time order, and steps at the same time run in file
  order. A fault at the same time as a request takes effect first.
- Times are written `200ms`, `5s` or `1m30s`, shares `20%` or `0.2`. A range such as `1ms..20ms` is drawn each time it
  is needed, and `any of 0ms..500ms` once per seed.
- Keys are percent-encoded (`a%20b`) or quoted (`\"a b\"`), and values with blanks are quoted. Quotes follow the rules of
  JSON. `k/1..100` means the hundred keys `k/1` to `k/100`, unless it is quoted.
- A `put` of one key needs a value. A `put` of a range gives each key its own value `KEY@TIME@NODE`, such as `k/7@8s@a`.
- `put`, `delete` and `get` go straight to a node. The verbs from `read` to `redis` call its real `Store`, in both worlds.
  Any call can also answer `invalid` (a bad argument), `conflict` (concurrent values), `unavailable` (refused for now),
  `unconfirmed` (the outcome is unknown) or `failed` (any other error).
- After `redis`, a list of replies is one quoted text, with sets and maps sorted. An error is its first word: `is WRONGTYPE`.
  `corrupt a cart%00%01hsocks` names the row of the field `socks` in the hash `cart`.
  `redis a LPOP jobs and EXISTS <item>` is a worker: if it gets an item, it reads the key of that name, and the reply 0 fails the run.
- `repeat 20 every 400ms:` with a list of steps runs the list 20 times. The times in the list are those of the first
  repetition. `{n}` in a step is the number of the repetition, from 0.
- A line that contains `: ` or ` #` needs single quotes, because YAML would read it as a mapping or a comment.
- Nodes start in the listed order, 100 ms apart. The first one is the oldest member, unless their clocks tell another order.
- A step that is refused or gets no answer, such as the `remove` of a live node, fails no run. The verdict names it in a
  `note`, unless the step ends with the answer that it expects.
- An impossible step is an error, for example a restart of a running node. A node counts as down from its `crash` step
  on, even if the crash waits for a boundary or a point.
  If no such turn comes, it crashes right before its next power or disk step. `io-error` and `disk-full` end its process.
- `wipe` needs a node that is off, and `partition` must list every node that is up. With placement rules, `leave` first
  hands off the partitions.
- The steps from `crash` to `wait` are also those of [the simulator for actors](actor-simulator.md). `nodes` and `later` may stand
  at the top level. `before-persist`, `after-persist` and `tail` are other words for `before-sync`, `after-sync` and `late`.
- The faults end with the last step, and crashed nodes then restart. To let a last `remove` take effect, end with a later `wait`.
- `agree within` counts from the end of the timeline, with all faults off. The other checks run after the replicas
  agree. `everywhere` is every node that runs at that time. A removed node that still runs when the faults end must
  return and agree with the others. With placement rules, it is restarted for that.
- With `sites`, the field `network` and the steps `set`, `clog`, `drop`, `delay` and `duplicate` are errors.
- `skew` and `jump` change wall clocks only. Timers use the monotonic clock, which can drift but never jumps.
";

const RECIPES: &str = "\
## Conflicts

A timestamp collision needs two writes of a key within one tick of the clocks. Make the clocks coarse, and write at the same time on
both sides of a partition:

```yaml
nodes: a b c
clocks: { granularity: 100ms }
timeline: [3s partition a | b c, 5s put a k red, 5s put c k blue, 8s heal]
check: [get everywhere k is blue, event anywhere collision-vote is found]
```

A client resolves a fork, or merges siblings, with a `get` and a later write with `saw=last`:

```yaml
cluster: { nodes: a b, config: { policies: k=history:fail } }
timeline:
  - 2s isolate b
  - 3s put a k red
  - 3s put b k blue
  - 4s heal
  - 9s get a k is conflict
  - 10s put a k purple saw=last
check: [get everywhere k is purple]
```
";

#[cfg(test)]
#[path = "help_tests.rs"]
mod tests;
