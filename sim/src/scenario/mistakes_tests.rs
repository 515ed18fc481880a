use crate::scenario::parse::parse;

#[test]
fn a_setting_that_cannot_be_meant_is_an_error_at_its_line() {
    let config = |setting: &str| format!("cluster:\n  nodes: hub shop\n  config: {{ {setting} }}");
    let field = |field: &str| format!("about: x\nnodes: hub shop\n{field}");
    let step = |step: &str| field(&format!("timeline: [{step}]"));
    for (text, message) in [
        (config("seed_nodes: [hup]"), "did you mean 'hub'?"),
        (config("seed_nodes: [elsewhere:1]"), "can never meet"),
        (config("small_disk: shop"), "needs the field 'disk_size'"),
        (config("disk_size: 1"), "at least 10000 bytes"),
        (config("gossip_interval: 0s"), "at least 1ms"),
        (config("probe_interval: 100h"), "at most 3600s"),
        (field("workload: { clients: 4000000000 }"), "at most 10000"),
        (field("workload: { rate: 1e-300/s }"), "too low"),
        (field("network: { delay: 1h }"), "at most 600s"),
        (field("disks: { persist: 1h }"), "at most 600s"),
        (field("sites: { links: [shop -> hub, shop -> hub rate=1kbit] }"), "listed twice"),
        (field("sites: { links: [shop -> hub online=1s/1000h] }"), "at most 604800s"),
        ("about: x\nnodes: a b c\nsites: { links: [b -> a] }".to_owned(), "'c' has no link"),
        (step("1s configure shop seed_nodes hup"), "neither a node nor host:port"),
        (step("1s drop push hub -> hub"), "to itself"),
        (step("1s slow-disk hub 1h"), "at most 600s"),
        (step("100000h wait"), "too long"),
    ] {
        let error = parse("story.yaml", &text).unwrap_err();
        assert!(error.line == 3 && error.message.contains(message), "{error}");
    }
}

#[test]
fn a_seed_may_be_a_later_address_of_a_node_or_one_where_nobody_listens() {
    let text = "cluster: { nodes: a b, config: { seed_nodes: [moved, 'gone:7000'] } }\n\
                timeline: [0s configure a advertise_address moved]";
    assert_eq!(parse("story.yaml", text).map(|scenario| scenario.nodes.len()), Ok(2));
}
