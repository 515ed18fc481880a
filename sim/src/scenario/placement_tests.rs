use super::super::parse::parse;
use super::super::write::to_yaml;

fn steps(yaml: &str) -> Result<Vec<String>, String> {
    let scenario = parse("s.yaml", yaml).map_err(|error| error.message)?;
    assert_eq!(parse("s.yaml", &to_yaml(&scenario)).as_ref(), Ok(&scenario));
    Ok(scenario.timeline.iter().map(ToString::to_string).collect())
}

#[test]
fn the_fields_of_a_configuration_become_the_first_steps() {
    let yaml = "
timeline: [1s place =1x1 s/=1@site=x, 2s import-sparse a row/ 9, 3s copy a x acquainted]
cluster:
  capacity: { b: 4 }
  labels: { a: { site: x }, b: zone=1 rack=7 }
  config: { capacity: 2, placement: [{ prefix: '', partitions: 1, replicas: 2 }, s/=1@site=x] }
  nodes: a b
  later: x";
    let expected = [
        "0s capacity a 2",
        "0s capacity b 2",
        "0s capacity x 2",
        "0s place =1x2 s/=1@site=x",
        "0s capacity b 4",
        "0s label a site=x",
        "0s label b rack=7 zone=1",
        "1s place =1x1 s/=1@site=x",
        "2s import-sparse a row/ 9",
        "3s copy a x acquainted",
    ];

    assert_eq!(steps(yaml).unwrap(), expected);
}

#[test]
fn settings_that_a_node_would_refuse_are_errors() {
    for (cluster, timeline, error) in [
        ("config: { placement: =3 }", "", "use a power of two"),
        ("config: { placement: [{ prefix: a, replica: 2 }] }", "", "did you mean 'replicas'"),
        ("config: { placement: [{ partitions: 2 }] }", "", "needs a 'prefix'"),
        ("config: { placement: =4 }", "1s place =2", "at least 4 partitions"),
        ("config: { placement: a/=1 }", "1s place b/=1", "rules can be added, but not removed"),
        ("labels: { z: site=x }", "", "unknown node 'z'"),
        ("labels: { a: site }", "", "NAME=VALUE"),
        ("capacity: { a: 65 }", "", "not a capacity"),
        ("later: x", "1s copy a b", "b is running"),
    ] {
        let found =
            steps(&format!("cluster: {{ nodes: a b, {cluster} }}\ntimeline: [{timeline}]")).unwrap_err();

        assert!(found.contains(error), "{cluster}: {found}");
    }
}
