use super::*;

const SECOND: Duration = Duration::from_secs(1);

fn names() -> Vec<String> {
    ["a", "b", "c"].map(str::to_owned).to_vec()
}

fn links(change: impl FnOnce(&mut NetworkModel)) -> SimLinks {
    let mut network = NetworkModel::default();
    change(&mut network);
    SimLinks::new(&network, &names(), 7)
}

fn frame() -> Bytes {
    Bytes::from_static(b"a frame of thirty-two characters")
}

fn arrivals(links: &mut SimLinks, at: Duration, to: usize) -> Vec<FrameCopy> {
    links.transmit(at, 0, to, frame()).into_iter().flatten().collect()
}

#[test]
fn a_quiet_link_delivers_every_frame_once_within_its_delay() {
    let mut links = links(|_| {});

    for n in 0..1000 {
        let arrivals = arrivals(&mut links, n * SECOND, 1);

        assert_eq!(arrivals.len(), 1);
        let took = arrivals[0].at - n * SECOND;
        assert!(took >= Duration::from_millis(1) && took <= Duration::from_millis(5));
        assert_eq!(arrivals[0].frame, frame());
    }
}

#[test]
fn the_shares_of_lost_and_duplicated_frames_are_as_configured() {
    let mut links = links(|network| (network.loss, network.duplicate) = (0.2, 0.1));

    for n in 0..10_000 {
        arrivals(&mut links, n * SECOND / 100, 1);
    }

    assert!((1_800..2_200).contains(&links.counts.lost), "{:?}", links.counts);
    assert!((650..950).contains(&links.counts.duplicated), "{:?}", links.counts);
}

#[test]
fn removing_a_frame_does_not_change_the_fate_of_the_others() {
    let noisy =
        |network: &mut NetworkModel| (network.loss, network.duplicate, network.tail) = (0.3, 0.3, 0.3);
    let (mut all, mut fewer) = (links(noisy), links(noisy));

    for n in 0..100 {
        let fate = arrivals(&mut all, n * SECOND, 1);
        if n % 3 != 0 {
            assert_eq!(fate, arrivals(&mut fewer, n * SECOND, 1));
        }
    }
}

#[test]
fn frames_sent_at_the_same_time_have_independent_delays() {
    let mut links = links(|_| {});

    let first = arrivals(&mut links, SECOND, 1);
    let second = arrivals(&mut links, SECOND, 1);

    assert_ne!(first[0].at, second[0].at);
}

#[test]
fn a_cut_loses_the_frames_of_one_direction_even_in_transit() {
    let mut links = links(|_| {});
    let in_transit = arrivals(&mut links, SECOND, 1);
    assert_eq!(in_transit.len(), 1);

    links.cut(0, 1);

    assert!(!links.arrives(0, 1));
    assert!(arrivals(&mut links, 2 * SECOND, 1).is_empty());
    assert!(links.arrives(1, 0));
}

#[test]
fn partitions_replace_each_other_and_heal_undoes_everything() {
    let mut links = links(|_| {});
    links.partition(&[vec![0], vec![1, 2]]);
    assert!(links.is_cut(0, 1) && links.is_cut(1, 0) && !links.is_cut(1, 2));

    links.partition(&[vec![0, 1], vec![2]]);
    assert!(!links.is_cut(0, 1) && links.is_cut(1, 2));

    links.isolate(0);
    assert!(links.is_cut(0, 1) && links.is_cut(1, 0));

    links.heal();
    assert!((0..3).all(|from| (0..3).all(|to| !links.is_cut(from, to))));
}

#[test]
fn a_clogged_node_receives_all_frames_when_it_is_unclogged() {
    let mut links = links(|_| {});
    links.clog(1, 9 * SECOND);

    let held: Vec<Duration> = (0..5).map(|n| arrivals(&mut links, n * SECOND, 1)[0].at).collect();
    let others = arrivals(&mut links, SECOND, 2)[0].at;
    links.unclog(1);
    let after = arrivals(&mut links, 10 * SECOND, 1)[0].at;

    assert!(
        held.iter().all(|at| (9 * SECOND..=9 * SECOND + Duration::from_millis(10)).contains(at)),
        "{held:?}"
    );
    assert!(others < 2 * SECOND && after < 11 * SECOND);
    assert_eq!(links.counts.clogged, 5);
}

#[test]
fn losses_come_in_bursts_if_configured() {
    let mut links = links(|network| (network.loss, network.burst) = (0.02, 10));
    let lost: Vec<bool> = (0..20_000).map(|n| arrivals(&mut links, n * SECOND / 100, 1).is_empty()).collect();

    let bursts = lost.windows(2).filter(|pair| !pair[0] && pair[1]).count();
    let all = lost.iter().filter(|lost| **lost).count();
    assert!((7..13).contains(&(all / bursts)), "{all} lost in {bursts} bursts");
}

#[test]
fn frames_wait_for_bandwidth_and_are_lost_after_half_a_second() {
    let bytes = frame().len() as u64;
    let mut links = links(|network| network.bandwidth = Some(bytes * 10));

    let arrived: Vec<Duration> =
        (0..20).flat_map(|_| arrivals(&mut links, SECOND, 1)).map(|one| one.at).collect();

    // The link carries ten frames per second. Frames that would wait longer than half a second are lost.
    assert_eq!(arrived.len(), 6);
    assert!(arrived[5] >= SECOND + Duration::from_millis(600), "{arrived:?}");
    assert_eq!(links.counts.overflowed, 14);
}

#[test]
fn damage_truncates_frames_or_flips_bits_and_is_always_marked() {
    let mut links = links(|network| network.corrupt = 1.0);
    let (mut short, mut flipped) = (0, 0);
    for n in 0..400 {
        for FrameCopy { frame: arrived, is_damaged, .. } in arrivals(&mut links, n * SECOND, 1) {
            assert_eq!(is_damaged, arrived != frame());
            short += u32::from(arrived.len() < frame().len());
            flipped += u32::from(is_damaged && arrived.len() == frame().len());
        }
    }
    assert!(short > 20 && flipped > 200, "{short} {flipped}");
}
