//! Rust programs that use the paths of an earlier release.

use std::time::Duration;

use reknit::client::{Client, Options, Value, Written};
use reknit::model::Key;
use reknit::storage::Table;

use crate::server::Server;

#[test]
fn a_program_for_the_old_client_writes_and_reads() {
    let folder = tempfile::tempdir().unwrap();
    let node = Server::alone(&folder);
    let client = Client::new(&[format!("127.0.0.1:{}", node.http.port)], Duration::from_secs(60)).unwrap();
    let key = Key::from_path("a%20b").unwrap();

    let written: Written = client.put(&key, b"1", "application/json", &Options::default()).unwrap();
    let value: Value = client.get(&key).unwrap().unwrap();

    assert_eq!((value.bytes, value.uuid), (b"1".to_vec(), written.uuid));
}

#[test]
fn an_old_variant_matches_the_current_one() {
    assert!(matches!(Table::Orphans, Table::Aside));
    assert!(!matches!(Table::Orphans, Table::Tombs));
}

/// Fails to compile if a path is gone.
#[allow(unused_imports, reason = "the imports are the test")]
mod all {
    use reknit::api::openapi::{MemberRecord as _, ProtocolVersions as _, StampShape as _};
    use reknit::api::{
        Connections as _, Limits as _, Patience as _, listen as _, serve as _, serve_with as _,
    };
    use reknit::client::{Client as _, Options as _, Problem as _, Value as _, Written as _};
    use reknit::config::{Key as _, Origin as _};
    use reknit::driver::tokio_world::Refused as _;
    use reknit::driver::tokio_world::tls::Certified as _;
    use reknit::driver::{
        Ended as _, Letter as _, Noticed as _, NoticedSince as _, Observer as _, Pulse as _,
    };
    use reknit::model::request::{MemberView as _, PeerStatus as _, Status as _, SyncReport as _};
    use reknit::model::sums::{Summary as _, Sums as _};
    use reknit::model::version::{Dot as _, Origin as _, Stamp as _};
    use reknit::model::{Summary as _, Sums as _};
    use reknit::node::quirks::{Quirk as _, Quirks as _};
    use reknit::protocol::changes::{Bounds as _, Step as _};
    use reknit::protocol::chunks::{Chunks as _, Count as _, Scrubbed as _, count as _, judge as _};
    use reknit::protocol::collect::{
        CUTS_MAX as _, Collector as _, HELD_PATIENCE as _, LOOK_MAX as _, LOOK_MIN as _, STEP_ROWS_MAX as _,
    };
    use reknit::protocol::confirm::{
        Confirmations as _, PENDING_BYTES_MAX as _, PENDING_MAX as _, PUSH_AGAIN as _,
    };
    use reknit::protocol::decisions::{Decisions as _, KEYS_MAX as _, OF_KEY_MAX as _};
    use reknit::protocol::flight::{
        FLIGHT_BYTES_MAX as _, Flight as _, Part as _, Piece as _, Writer as _, read as _,
    };
    use reknit::protocol::history::dag::{Dag as _, Hidden as _};
    use reknit::protocol::history::transaction::{
        Kind as _, PARENTS_MAX as _, Parent as _, Transaction as _, TransactionId as _, VECTOR_MAX as _,
        Vector as _,
    };
    use reknit::protocol::history::view::{Fate as _, State as _, View as _, state_at as _};
    use reknit::protocol::history::{
        BYTES_MAX as _, Dag as _, Fate as _, Hidden as _, Kind as _, PARENTS_MAX as _, Parent as _,
        State as _, TRANSACTIONS_MAX as _, Transaction as _, TransactionId as _, VECTOR_MAX as _,
        Vector as _, View as _, ends as _, full as _, heads as _, is_well_formed as _, knows as _,
        merge as _, past as _, read as _, state_at as _, truncatable as _,
    };
    use reknit::protocol::meeting::{Meetings as _, STALE_PATIENCE as _};
    use reknit::protocol::membership::{
        GOSSIP_PEERS_MAX as _, GRAVES_MAX as _, GREETED_MAX as _, HAILED_MAX as _, LIFE_MAX as _,
        NEWS_PEERS as _, NEWS_RUMOURS_MAX as _,
    };
    use reknit::protocol::message::{Message as _, Scope as _};
    use reknit::protocol::order::{beats as _, collide as _, compare as _, greatest as _, rule as _};
    use reknit::protocol::outline::{
        Assembly as _, Outline as _, PART_RUNS_MAX as _, Part as _, RANGES as _, WHOLE_RUNS_MAX as _,
        Which as _, part_of as _, range_digests as _,
    };
    use reknit::protocol::pull::{
        Filling as _, GAP_PATIENCE as _, PULLS_MAX as _, Progress as _, Pulls as _, SLOW_AFTER as _,
        StreamState as _, backoff as _,
    };
    use reknit::protocol::push::{
        BATCH_BYTES_MAX as _, Pushes as _, WINDOW_BYTES_MAX as _, WINDOW_ENTRIES_MAX as _,
        WINDOW_PATIENCE as _, batches as _, size as _,
    };
    use reknit::protocol::reads::{READ_PATIENCE as _, READS_MAX as _, Reads as _};
    use reknit::protocol::rebase::{
        FAILURES_MAX as _, Fate as _, HORIZONS_MAX as _, Held as _, QUESTION_BYTES_MAX as _,
        QUESTION_VERSIONS_MAX as _, REFERENCE_PATIENCE as _, Rebase as _, judge as _,
    };
    use reknit::protocol::resolve::{conflict as _, heads as _, live as _, shown as _};
    use reknit::protocol::serve::STEP_BYTES_MAX as _;
    use reknit::protocol::sessions::{
        Ended as _, PUT_OFF as _, PUT_OFF_MAX as _, RATE_BYTES as _, SESSION_BYTES_MAX as _,
        SESSION_FLIGHTS_MAX as _, SESSION_TIME_MAX as _, SESSIONS_MAX as _, Sessions as _, WISHES_MAX as _,
    };
    use reknit::protocol::siblings::{
        Known as _, RUNS_MAX as _, SIBLINGS_MAX as _, Saw as _, context as _, count_after as _,
        is_well_formed as _, merge as _, origins as _, replaced_by as _, replaces as _,
    };
    use reknit::protocol::span::Span as _;
    use reknit::protocol::summary::SummaryKey as _;
    use reknit::protocol::talk::{
        Answer as _, Leave as _, PIECES as _, ROOM_MIN as _, ROWS_MAX as _, ROWS_READ_MAX as _,
        TASKS_MAX as _, Talk as _,
    };
    use reknit::protocol::vote::{
        ARRIVALS_MAX as _, ARRIVALS_OF_KEY_MAX as _, Collision as _, CollisionRule as _, POLL_BYTES_MAX as _,
        POLLS_MAX as _, Verdict as _, Votes as _,
    };
    use reknit::protocol::wire::{
        Assembler as _, FRAME_BYTES_MAX as _, MESSAGE_BYTES_MAX as _, PROTOCOL as _, PROTOCOL_VERSION as _,
        UNFINISHED_MAX as _, WireError as _, compressed as _, encode as _, frame_around as _,
        frame_around_compressed as _, is_data as _, is_frame as _, kind as _, name as _, name_of as _,
    };
    use reknit::storage::Row as _;
    use reknit::storage::backup::Counted as _;
    use reknit::storage::rows::{
        aside as _, horizon as _, horizons as _, put_aside as _, put_horizon as _, tombs as _,
    };
}
