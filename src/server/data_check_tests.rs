use std::collections::BTreeMap;

use super::*;
use crate::Server;
use crate::testing::golden;

const GOLDEN_POLICIES: (&str, &str) = ("policies", "=history,plain/=lww,siblings/=siblings,counter/=counter");

fn config(data_dir: &Path, flags: &[(&str, &str)]) -> Config {
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port().to_string();
    let own = [("data_dir", data_dir.to_str().unwrap()), ("node_id", "a"), ("port", &port)];
    Config::load(None, [], own.iter().chain(flags).map(|(name, value)| (name.to_string(), value.to_string())))
        .unwrap()
}

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(folder).into_iter().flatten().map(|file| file.unwrap().path());
    paths.map(|path| (path.clone(), std::fs::read(path).unwrap())).collect()
}

#[tokio::test]
async fn the_check_changes_nothing_and_fails_exactly_if_the_start_fails() {
    let cases: [(_, fn(&Path), _); 9] = [
        ("format-2/alone", |_| {}, None),
        ("format-2/alone", |dir| std::fs::remove_dir_all(dir).unwrap(), None),
        ("format-2/alone", |dir| std::fs::remove_file(dir.join("reknit.redb")).unwrap(), Some("is missing")),
        (
            "format-2/alone",
            |dir| std::fs::remove_file(dir.join("reknit.log.1")).unwrap(),
            Some("log is missing"),
        ),
        (
            "format-2/alone",
            |dir| std::fs::write(dir.join("reknit.redb"), [1; 9000]).unwrap(),
            Some("damaged"),
        ),
        (
            "format-2/alone",
            |dir| std::fs::write(dir.join("reknit.cluster"), "{").unwrap(),
            Some("reknit.cluster"),
        ),
        ("format-2/partitioned", |_| {}, Some("placement rules")),
        ("format-1/alone", |_| {}, Some("`policies`")),
        ("format-2/alone", |_| {}, Some("`policies`")),
    ];
    for (node, damage, words) in cases {
        let folder = tempfile::tempdir().unwrap();
        let data_dir = folder.path().join("data");
        golden::unpack(node, &data_dir);
        damage(&data_dir);
        let flags = if words == Some("`policies`") { &[][..] } else { &[GOLDEN_POLICIES] };
        let (config, before) = (config(&data_dir, flags), files(&data_dir));

        let checked = check_data(&config, None);

        assert!(files(&data_dir) == before, "{node}, {words:?}");
        match (Server::start(config).await, checked, words) {
            (Ok(server), Ok(None), None) => server.shut_down().await.unwrap(),
            (Err(start), Err(check), Some(words)) => {
                assert!(start.to_string().contains(words) && check.contains(words), "{start}; {check}");
            }
            other => panic!("{node}: {other:?}"),
        }
    }
}

#[tokio::test]
async fn the_check_works_beside_a_running_node() {
    let folder = tempfile::tempdir().unwrap();
    let with_rules = |rules| config(folder.path(), &[("placement", rules)]);
    let server = Server::start(with_rules("d/=4x1")).await.unwrap();

    assert!(
        check_data(&with_rules("d/=4x1"), None).is_ok() && check_data(&with_rules("d/=8x1"), None).is_ok()
    );
    assert!(check_data(&with_rules("d/=2x1"), None).unwrap_err().contains("placement rules"));

    server.shut_down().await.unwrap();
}

#[test]
fn a_restore_needs_an_intact_backup_and_a_directory_without_data() {
    let folder = tempfile::tempdir().unwrap();
    let (data_dir, file) = (folder.path().join("data"), folder.path().join("backup"));
    let check = |bytes: &[u8]| {
        std::fs::write(&file, bytes).unwrap();
        let bytes = &mut std::fs::File::open(&file).unwrap();
        check_data(&config(&data_dir, &[GOLDEN_POLICIES]), Some(NamedBackup { path: &file, bytes }))
    };
    let backup = golden::read("format-2/alone/backup");

    assert_eq!(check(&backup), Ok(None));
    assert!(check(&backup[..backup.len() - 1]).unwrap_err().contains("incomplete") && !data_dir.exists());
    assert!(check(&golden::read("format-2/partitioned/backup")).unwrap_err().contains("placement rules"));
    golden::unpack("format-2/alone", &data_dir);
    assert!(check(&backup).unwrap_err().contains("already contains data"));
}

#[test]
fn a_backup_and_a_directory_of_an_earlier_release_need_their_policies() {
    let folder = tempfile::tempdir().unwrap();
    let (data_dir, path) = (folder.path().join("data"), &folder.path().join("backup"));
    let others = "siblings/=siblings,prefer-=history,local-=history,network-=history,counter/=counter";
    let config = config(&data_dir, &[("policies", others)]);
    std::fs::write(path, golden::read("format-10/alone/backup")).unwrap();
    let bytes = &mut std::fs::File::open(path).unwrap();

    let of_backup = check_data(&config, Some(NamedBackup { path, bytes }));
    golden::unpack("format-10/alone", &data_dir);

    for refusal in [of_backup, check_data(&config, None)].map(Result::unwrap_err) {
        assert!(
            refusal.contains("the key fail/") && refusal.contains("give it the policy history"),
            "{refusal}"
        );
    }
}
