use super::*;

#[test]
fn a_node_repairs_itself_unless_only_an_operator_has_the_lost_data() {
    let member = RepairFacts {
        harm: Harm::UnknownKeys,
        harm_to_partitions: Harm::UnknownKeys,
        has_peers: true,
        has_only_copies: false,
        lacks_files: false,
        is_of_earlier_format: false,
        is_replaceable: true,
        recent_repairs: REPAIRS_MAX - 1,
    };
    for (facts, repairs) in [
        (member, true),
        (RepairFacts { has_peers: false, harm: Harm::NamedKeys, ..member }, false),
        (RepairFacts { has_peers: false, harm: Harm::None, ..member }, true),
        (RepairFacts { has_only_copies: true, ..member }, false),
        (RepairFacts { has_only_copies: true, harm_to_partitions: Harm::NamedKeys, ..member }, true),
        (RepairFacts { lacks_files: true, ..member }, false),
        (RepairFacts { is_of_earlier_format: true, ..member }, false),
        (RepairFacts { is_replaceable: false, ..member }, false),
        (RepairFacts { recent_repairs: REPAIRS_MAX, ..member }, false),
    ] {
        assert_eq!(refusal(facts).is_none(), repairs, "{facts:?}");
    }
}
