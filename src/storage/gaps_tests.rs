use super::*;

const ONE: PartitionId = PartitionId(7);
const OTHER: PartitionId = PartitionId(9);

fn lost(tables: &[Table]) -> StoreGaps {
    let rows = tables.iter().map(|table| RowGap::whole(*table, GapLayer::Blocks)).collect();
    StoreGaps { rows, lacks_turns: false }
}

fn between(layer: GapLayer, after: Vec<u8>, before: Vec<u8>) -> StoreGaps {
    let gap = RowGap { table: Table::Partitions, layer, after: Some(after), before: Some(before) };
    StoreGaps { rows: vec![gap], lacks_turns: false }
}

#[test]
fn the_harm_follows_from_the_tables_that_lack_rows() {
    use Table::*;
    for (tables, harm) in [
        (&[][..], Harm::None),
        (&[Dots, Chunks, GcCandidates, Checkpoints, Positions], Harm::None),
        (&[Log], Harm::None),
        (&[Records, Dots], Harm::NamedKeys),
        (&[Bodies], Harm::NamedKeys),
        (&[Versions, Log], Harm::UnknownKeys),
        (&[Seen], Harm::UnknownKeys),
        (&[GcWatermarks], Harm::UnknownKeys),
    ] {
        assert_eq!(lost(tables).harm(), harm, "{tables:?}");
    }
    assert_eq!(StoreGaps { lacks_turns: true, ..lost(&[]) }.harm(), Harm::UnknownKeys);
}

#[test]
fn a_gap_among_partitions_concerns_the_tables_between_its_bounds() {
    let row = partition::place;
    let in_records = between(GapLayer::Blocks, row(ONE, Table::Records, b"a"), row(ONE, Table::Dots, b"z"));
    let [in_blocks, in_a_run] = [GapLayer::Blocks, GapLayer::Run]
        .map(|layer| between(layer, row(ONE, Table::Dots, b"a"), row(ONE, Table::Chunks, b"")));
    let across = between(GapLayer::Blocks, row(ONE, Table::Positions, b"a"), row(OTHER, Table::Records, b""));

    assert_eq!([ONE, OTHER].map(|id| in_records.harm_to(id)), [Harm::NamedKeys, Harm::None]);
    assert_eq!(
        in_records.within(ONE, Table::Records)[0].range(),
        (Bound::Excluded(&b"a"[..]), Bound::Unbounded)
    );
    assert_eq!([in_blocks.harm(), in_a_run.harm()], [Harm::UnknownKeys, Harm::None]);
    assert_eq!([ONE, OTHER].map(|id| across.harm_to(id)), [Harm::None; 2]);
    assert_eq!(across.harm(), Harm::UnknownKeys, "a whole partition may have been in between");
}
