use super::RecordSays::{Accounted, Beaten, Deleted, Nothing, OutlivesDeletes};
use super::ResyncVerdict::{Keep, Orphan, Reissue, Remove};
use super::*;

#[test]
fn a_missing_version_stays_only_if_no_collected_delete_can_have_beaten_it() {
    let table = [
        (Beaten, "", Remove),
        (Beaten, "logged", Remove),
        (Deleted, "seen", Remove),
        (Deleted, "late", Orphan),
        (Accounted, "", Keep),
        (Accounted, "seen retired", Keep),
        (Accounted, "retired", Reissue),
        (Accounted, "retired logged", Keep),
        (OutlivesDeletes, "", Keep),
        (OutlivesDeletes, "retired", Reissue),
        (OutlivesDeletes, "seen", Remove),
        (Nothing, "seen late", Remove),
        (Nothing, "seen logged", Keep),
        (Nothing, "", Orphan),
        (Nothing, "retired", Orphan),
        (Nothing, "late", Keep),
        (Nothing, "late retired", Reissue),
    ];
    for (record_says, facts, expected) in table {
        let version = StaleVersion {
            record_says,
            is_seen: facts.contains("seen"),
            is_retired: facts.contains("retired"),
        };
        let has = |fact| Ok::<bool, ()>(facts.contains(fact));
        assert_eq!(
            version.verdict(|| has("logged"), || has("late")),
            Ok(expected),
            "{record_says:?}, {facts}"
        );
    }
}
