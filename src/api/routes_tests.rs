//! Rules that hold for each route of the table.

use itertools::iproduct;

use super::routes::{ROUTES, Route};
use super::testbed::{Bed, BedSetup};
use super::{Tokens, new_token};
use crate::model::{Policies, Policy, Strategy};

const HASH: &str = r#"{"type":"hash","put":[{"name":"a","value":"VALUE"}]}"#;
const FALSE_TAG: &str = "\"00000000-0000-8000-8000-000000000000\"";
const KEYS: [&str; 4] = ["text", "hash", "cart", "log"];

/// A node on which each folder has the policies for [`KEYS`].
fn setup(folders: &[&str]) -> BedSetup {
    let rules = [("cart", Policy::Siblings), ("log", Policy::History(Strategy::Fail))];
    let rules =
        iproduct!(folders, rules).map(|(folder, (key, policy))| (format!("{folder}{key}").into(), policy));
    let mut setup = BedSetup::new();
    (setup.value_bytes_max, setup.settings.policies) = (500, Policies::new(rules).unwrap());
    setup
}

async fn fill(bed: &Bed, headers: &[(&str, &str)], folder: &str, value: &str) {
    let hash =
        bed.send(&format!("POST /collections/{folder}hash"), headers, HASH.replace("VALUE", value)).await;
    assert_eq!(hash.status, 200, "{hash:?}");
    for key in ["text", "cart", "cart", "log"] {
        assert_eq!(
            bed.send(&format!("PUT /kv/{folder}{key}"), headers, format!("\"{value}\"")).await.status,
            200
        );
    }
}

/// A valid body first, and then bodies that go wrong after a valid beginning.
fn bodies(route: &Route, exported: &str) -> Vec<String> {
    let (start, ends): (&str, &[&str]) = match route.path {
        "/kv/" | "/kv/{*key}" | "/v1/kv/" | "/v1/kv/{*key}" => ("", &["1", "", "{", "\"LONG\""]),
        "/collections/" | "/collections/{*key}" => (
            r#"{"type":"hash","replace":true,"put":[{"name":"b","value":"1.5"}"#,
            &[
                "]}",
                r#",{"name":"c","value":"LONG"}]}"#,
                r#"],"add":[{"name":"b","by":1}]}"#,
                r#",{"value":"1"}]}"#,
            ],
        ),
        "/batch" => (
            "{\"op\":\"delete\",\"key\":\"hash\"}\n",
            &[
                "",
                "{",
                r#"{"op":"put","key":"a","text":"LONG"}"#,
                r#"{"op":"put","key":"log","value":1,"ttl":"1h"}"#,
                r#"{"op":"put","key":"text","value":1,"if_none_match":"*"}"#,
            ],
        ),
        "/v1/txn" => (
            r#"[{"KV":{"Verb":"delete-tree","Key":"t"}}"#,
            &[
                "]",
                r#",{"KV":{"Verb":"set","Key":"a","Value":"LONG"}}]"#,
                r#",{"KV":{"Verb":"get","Key":"a"}}]"#,
            ],
        ),
        // These write the lines before an invalid one.
        "/import" | "/restore" => return vec![exported.into(), format!("{{\n{exported}")],
        _ if route.needs_keys() => panic!("{} needs bodies here", route.path),
        _ => ("", &["{"]),
    };
    ends.iter().map(|end| format!("{start}{end}").replace("LONG", &"x".repeat(800))).collect()
}

/// Queries with a header: some valid ones, false conditions, and a bad value for each described parameter.
fn variations(route: &Route, method: &str) -> Vec<(String, Option<(&'static str, &'static str)>)> {
    let queries =
        ["", "atomic=true", "add=1&ttl=1h", "ttl=9999d", "ack=2", "offset=9999999", "cas=7", "recurse&cas=7"];
    let mut all = Vec::from_iter(queries.map(|query| (query.to_owned(), None)));
    all.extend([("if-match", FALSE_TAG), ("if-none-match", "*")].map(|header| (String::new(), Some(header))));
    let described = route.operations.iter().filter(|operation| operation.method.eq_ignore_ascii_case(method));
    all.extend(described.flat_map(|operation| operation.parameters).map(|parameter| match parameter.place {
        "query" => (format!("{}=nonsense", parameter.name), None),
        _ => (String::new(), Some((parameter.name, "nonsense"))),
    }));
    all
}

fn paths(route: &Route, keys: &[&str]) -> Vec<String> {
    let mut paths = Vec::from_iter(keys.iter().map(|key| route.path.replace("{*key}", key)));
    paths.dedup();
    paths
}

#[tokio::test(start_paused = true)]
async fn a_refused_request_changes_nothing() {
    let other = BedSetup::new().with_orphaned("other", 1, "1").start();
    let exported = other.ask("GET /export?orphaned=true").await.text().to_owned();
    let filled = || async {
        let bed = setup(&[""]).start();
        fill(&bed, &[], "", "x").await;
        (bed.ask("GET /export").await.body, bed)
    };
    let ((mut before, mut bed), mut faults) = (filled().await, Vec::new());
    for (route, method) in iproduct!(ROUTES, ["PUT", "POST", "DELETE"]) {
        if other.send(&format!("{method} {}", paths(route, &["k"])[0]), &[], "{").await.status == 405 {
            continue;
        }
        let (mut bodies, mut changes) = (bodies(route, &exported), 0);
        bodies.truncate(if method == "DELETE" { 1 } else { usize::MAX });
        for (path, (query, header), body) in
            iproduct!(paths(route, &KEYS), variations(route, method), &bodies)
        {
            let line = format!("{method} {path}?{query}");
            let answer = bed.send(&line, header.as_slice(), body.clone()).await;
            if bed.ask("GET /export").await.body != before {
                // Consul refuses with the body `false`. After 504, the write is stored but unconfirmed.
                let is_refused =
                    !answer.status.is_success() && answer.status != 504 || answer.text().trim() == "false";
                faults.extend(is_refused.then(|| format!("{line} {header:?} {body:.99}: {}", answer.text())));
                changes += 1;
                (before, bed) = filled().await;
            }
        }
        assert!(changes > 0 || !route.needs_keys() || route.path.ends_with('/'), "{method} {}", route.path);
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[tokio::test(start_paused = true)]
async fn no_route_shows_a_token_with_a_prefix_the_keys_and_values_of_others() {
    const SECRET: &str = "payroll";
    const QUERIES: [&str; 13] = [
        "",
        "start=a",
        "end=zz",
        "reverse=true",
        "limit=1",
        "limit=1&start=own/text",
        "delimiter=/",
        "orphaned=true",
        "collections=true",
        "explain",
        "versions",
        "recurse",
        "keys",
    ];
    let [(all, first), (own, second)] = [(1, ""), (2, "own/")]
        .map(|(at, prefix)| new_token(&format!("t{at}"), "admin", prefix, [at; 32]).unwrap());
    let [all, own] = [all, own].map(|token| format!("Bearer {token}"));
    let folders = ["a-payroll/", "own/", "payroll/"];
    let mut setup = setup(&folders).with_orphaned("payroll/old", 1, "1");
    setup.tokens = Tokens::parse(&format!("{first}\n{second}")).unwrap();
    let bed = setup.start();
    for folder in folders {
        fill(&bed, &[("authorization", &all)], folder, folder).await;
    }

    let mut shown_to_all = 0;
    for (route, prefix, query) in iproduct!(ROUTES, ["", "prefix=own/&"], QUERIES) {
        for path in paths(route, &["own/", "own/cart", "own/log", "own/..", "p"]) {
            let line = format!("GET {path}?{}", format!("{prefix}{query}").trim_end_matches('&'));
            let shows = async |token: &str| {
                format!("{:?}", bed.send(&line, &[("authorization", token)], "").await).contains(SECRET)
            };
            assert!(!shows(&own).await, "{line}");
            shown_to_all += usize::from(query.is_empty() && shows(&all).await);
        }
    }
    assert!(shown_to_all >= 5, "{shown_to_all}");
}
