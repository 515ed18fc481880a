use super::*;
use crate::protocol::identity::OwnPlace;

fn cluster(number: u8, is_provisional: bool) -> ClusterCredentials {
    ClusterCredentials::new([number; 32], is_provisional)
}

#[test]
fn an_identity_survives_a_restart_and_a_join() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");

    let first = ClusterIdentity::open(&data, cluster(1, true)).unwrap();
    let again = ClusterIdentity::open(&data, cluster(2, true)).unwrap();
    assert_eq!((first.get(), again.get()), (cluster(1, true), cluster(1, true)));

    again.replace(cluster(3, false)).unwrap();
    assert_eq!(ClusterIdentity::open(&data, cluster(4, true)).unwrap().get(), cluster(3, false));
}

#[test]
fn a_damaged_identity_is_an_error() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(FILE), "{").unwrap();

    assert!(ClusterIdentity::open(folder.path(), cluster(1, true)).is_err());
}

#[test]
fn a_founder_remembers_its_unmet_seed_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let [own, near, hub] = ["own:1", "near:1", "hub:1"].map(|it| crate::model::Address::new(it).unwrap());
    let start = || {
        let place =
            OwnPlace::new(&crate::model::NodeId::new("own").unwrap(), &own, &[near.clone(), hub.clone()]);
        ClusterIdentity::open_with(folder.path(), |stored| match stored {
            Some(stored) => stored.restarted(place),
            None => Belonging::found(place, [1; 32]),
        })
        .unwrap()
    };
    let first = start();
    first.update(|it| it.connected(Comparison::PeerJoins, &cluster(2, true), &[&near])).unwrap();
    first.update(Belonging::settle).unwrap();

    assert_eq!([&near, &hub].map(|seed| start().belonging().shown_to(seed).is_provisional), [false, true]);
}

#[test]
fn the_source_of_an_identity_is_stored_until_it_is_a_member() {
    let folder = tempfile::tempdir().unwrap();
    let [own, hub] = ["own:1", "hub:1"].map(|it| crate::model::Address::new(it).unwrap());
    let name = |name| crate::model::NodeId::new(name).unwrap();
    let start = || {
        let place = OwnPlace::new(&name("own"), &own, std::slice::from_ref(&hub));
        ClusterIdentity::open_with(folder.path(), |stored| match stored {
            Some(stored) => stored.restarted(place),
            None => Belonging::found(place, [1; 32]),
        })
        .unwrap()
    };

    start().update(|it| it.dialled(Comparison::Join, &hub, &name("hub"))).unwrap();
    assert!(start().belonging().is_stranger_to(&hub));

    start().update(|it| it.follow_members(|_| true)).unwrap();
    assert!(!start().belonging().is_stranger_to(&hub));
    assert!(!folder.path().join(SOURCE_FILE).exists());
}
