use crate::plan::materialise;
use crate::run::{RunOptions, RunOutcome, WorldKind, run};
use crate::scenario::parse::parse;

fn play(timeline: &str, world: WorldKind) -> RunOutcome {
    let yaml = format!("cluster: {{ nodes: a b }}\ntimeline:\n{timeline}");
    let scenario = materialise(&parse("calls.yaml", &yaml).unwrap(), 1);
    let until = Some(scenario.end() + std::time::Duration::from_secs(1));
    run(&scenario, 1, world, RunOptions { until, ..RunOptions::default() }).unwrap()
}

#[test]
fn calls_get_the_same_answers_in_both_worlds() {
    let timeline = "
  - 1s apply a put k/1 red and put k/2 blue if=absent is done
  - 1100ms apply a put k/3 green and check k/1 if=absent is refused
  - 1500ms list b k/ limit=1 reverse is 2
  - 1500ms read b k/1 is red
  - 1600ms watch b k/ is 2
  - 1700ms apply b delete k/1 if=read is done
  - 2s watch a k/ is 1
  - 2s export a k/ is 2
  - 2100ms import b is 0
  - 2200ms purge a k/ is 1
  - 2200ms redis a SET color red and GET color is red
  - 2200ms redis a MULTI and INCR hits and EXPIRE hits 60 and EXEC is \"[1, 1]\"
  - 2400ms redis b INCR hits is 2
  - 2500ms crash b
  - 2600ms read b k/2 is unconfirmed
";
    for world in [WorldKind::Fast, WorldKind::Full] {
        assert_eq!(play(timeline, world).violations, [], "{world}");
    }
}

#[test]
fn another_answer_than_the_expected_one_is_a_violation() {
    let outcome = play("  - 1s put a k red\n  - 2s read b k is blue\n", WorldKind::Fast);

    let texts: Vec<&str> = outcome.violations.iter().map(|violation| violation.text.as_str()).collect();
    assert_eq!(texts, [r#"expected "blue" from read, but got "red""#]);
}

#[test]
fn the_full_world_takes_more_requests_at_once_than_a_mailbox_holds() {
    let last = reknit::internals::driver::MAILBOX_MAX + 1;
    let timeline =
        format!("  - 1s put a k/1..{last} offset=0\n  - 1s put a last red\n  - 1500ms read a last is red\n");

    assert_eq!(play(&timeline, WorldKind::Full).violations, []);
}
