use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use http_body_util::BodyExt;

use super::*;
use crate::api::testbed::{Bed, problem};
use crate::http::server::{ConnectionInfo, RequestHandler};
use crate::store::{TokensError, new_token, token_hash as hash};

const READER: &str = "reader-token";
const WRITER: &str = "writer-token";
const CART: &str = "cart-token";
const ADMIN: &str = "admin-token";

fn line(name: &str, scopes: &str, token: &str, prefix: &str) -> String {
    format!("{name} {scopes} {} {prefix}\n", blake3::Hash::from_bytes(hash(token.as_bytes())).to_hex())
}

fn guarded() -> Bed {
    let text = [
        line("reader", "read", READER, ""),
        line("writer", "read,write", WRITER, ""),
        line("cart", "read,write", CART, "cart/"),
        line("admin", "admin", ADMIN, ""),
    ];
    Bed::guarded(Tokens::parse(&text.concat()).unwrap())
}

async fn status(bed: &Bed, token: &str, line: &str) -> u16 {
    let bearer = format!("Bearer {token}");
    let body = if line.starts_with("PUT") { "1" } else { "" };
    bed.send(line, &[("authorization", &bearer)], body).await.status.as_u16()
}

#[tokio::test]
async fn without_a_valid_token_only_public_routes_answer() {
    let bed = guarded();
    for open in ["/health", "/livez", "/readyz", "/version"] {
        assert_eq!(bed.ask(&format!("GET {open}")).await.status, 200, "{open}");
    }
    for closed in ["/kv", "/kv/a", "/changes", "/members/", "/status", "/metrics", "/backup", "/export"] {
        let answer = bed.ask(&format!("GET {closed}")).await;
        assert_eq!(answer.problem(), problem(401, "unauthorized"), "{closed}");
        assert_eq!(answer.header("www-authenticate"), "Bearer");
    }
    assert_eq!(status(&bed, "guess", "GET /kv/a").await, 401);
    let basic = bed.send("GET /kv/a", &[("authorization", "Basic eDp5")], "").await;
    assert_eq!(basic.problem(), problem(401, "unauthorized"));
    let long = "x".repeat(TOKEN_BYTES_MAX + 1);
    assert_eq!(status(&bed, &long, "GET /kv/a").await, 401);
}

#[tokio::test]
async fn each_route_requires_its_scope() {
    let bed = guarded();

    assert_eq!(status(&bed, READER, "GET /kv/a").await, 404);
    assert_eq!(status(&bed, READER, "PUT /kv/a").await, 403);
    assert_eq!(status(&bed, READER, "GET /metrics").await, 200);
    assert_eq!(status(&bed, READER, "GET /export").await, 403);
    assert_eq!(status(&bed, READER, "POST /batch").await, 403);
    assert_eq!(status(&bed, WRITER, "PUT /kv/a").await, 200);
    assert_eq!(status(&bed, WRITER, "POST /members/leave").await, 403);
    assert_eq!(status(&bed, ADMIN, "PUT /kv/a").await, 200);
    assert_eq!(status(&bed, ADMIN, "GET /export").await, 200);
}

#[tokio::test]
async fn a_token_with_a_prefix_is_limited_to_its_keys() {
    let bed = guarded();

    assert_eq!(status(&bed, CART, "PUT /kv/cart/1").await, 200);
    assert_eq!(status(&bed, CART, "PUT /kv/%63art/2").await, 200);
    assert_eq!(status(&bed, CART, "PUT /kv/car").await, 403);
    assert_eq!(status(&bed, CART, "GET /kv/other").await, 403);
    assert_eq!(status(&bed, CART, "GET /kv?prefix=cart/").await, 200);
    assert_eq!(status(&bed, CART, "GET /kv").await, 403);
    assert_eq!(status(&bed, CART, "GET /kv?prefix=car").await, 403);
    assert_eq!(status(&bed, CART, "GET /changes").await, 403);
    assert_eq!(status(&bed, CART, "GET /status").await, 403);
    let body = "{\"op\":\"put\",\"key\":\"other\",\"value\":1}\n{\"op\":\"put\",\"key\":\"cart/3\",\"value\":1}\n{\"op\":\"get\",\"key\":\"other\"}";
    let bearer = format!("Bearer {CART}");
    let batch = bed.send("POST /batch", &[("authorization", &bearer)], body).await;
    let codes: Vec<_> = batch.text().lines().map(|line| line.contains("\"status\":403")).collect();
    assert_eq!(codes, [true, false, true], "{}", batch.text());
}

#[tokio::test]
async fn a_request_needs_the_scopes_for_what_it_reads_and_writes() {
    let text = line("writer", "write", WRITER, "") + &line("cart", "read", CART, "cart/");
    let bed = Bed::guarded(Tokens::parse(&text).unwrap());
    let (get, delete) = (r#"{"op":"get","key":"cart/n"}"#, r#"{"op":"delete","key":"cart/n"}"#);
    for (token, request, body, status, shows_value) in [
        (WRITER, "PUT /kv/cart/n", "73645190", 200, false),
        (WRITER, "POST /kv/cart/n?add=1", "", 204, false),
        (WRITER, "POST /batch", get, 200, false),
        (WRITER, "PUT /v1/txn", r#"[{"KV":{"Verb":"get","Key":"cart/n"}}]"#, 403, false),
        (CART, "POST /batch", &format!("{get}\n{delete}"), 403, false),
        (CART, "POST /batch", get, 200, true),
        (CART, "GET /v1/agent/self", "", 200, false),
    ] {
        let answer =
            bed.send(request, &[("authorization", &format!("Bearer {token}"))], body.to_owned()).await;
        let found = (answer.status.as_u16(), answer.text().contains("73645191"));
        assert_eq!(found, (status, shows_value), "{request}: {}", answer.text());
    }
}

#[test]
fn an_invalid_line_of_a_tokens_file_is_named_with_the_reason() {
    let error = |text: &str| Tokens::parse(text).map(drop).unwrap_err();

    assert_eq!(error("# fine\n\nci read").0, 3);
    assert_eq!(error("ci fly 00").1, "unknown scope `fly`; use read, write, script or admin");
    assert_eq!(error("ci read 00").1, "the hash must have 64 hexadecimal digits");
    let twice = line("ci", "read", "a", "") + &line("ci", "read", "b", "");
    assert_eq!(error(&twice).1, "the name ci is used twice");
    let twice = line("till", "write", "a", "shop/") + &line("prices", "read", "a", "prices/");
    assert!(error(&twice).1.starts_with("this is the token of till again"));
}

#[test]
fn a_new_token_matches_its_line() {
    let (token, line) = new_token("ci", "read,write", "cart/", [7; 32]).unwrap();
    let tokens = Tokens::parse(&line).unwrap();
    let mut headers = HeaderMap::new();
    headers.insert(AUTHORIZATION, format!("Bearer {token}").parse().unwrap());

    let grant = tokens.grant(&headers).unwrap();

    assert_eq!(grant.name(), Some("ci"));
    assert!(grant.check_keys(b"cart/1").is_ok() && grant.check_keys(b"other").is_err());
    assert!(new_token("ci", "fly", "", [7; 32]).is_err());
    assert!(new_token("#ci", "read", "", [7; 32]).is_err(), "its line would be a comment");
    assert!(new_token("ci", "read", " ", [7; 32]).is_err(), "its line would have no prefix");
    assert!(!line.contains(&token));
}

#[tokio::test]
async fn a_tokens_file_without_a_token_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("tokens");
    std::fs::write(&path, line("reader", "read", READER, "")).unwrap();
    let tokens = Tokens::read(&path).unwrap();
    let bed = Bed::guarded(tokens.clone());

    for empty in ["", "\n# everybody went\n"] {
        std::fs::write(&path, empty).unwrap();
        assert!(matches!(tokens.reload(&path), Err(TokensError::Empty(_))), "{empty:?}");
        assert!(matches!(Tokens::read(&path), Err(TokensError::Empty(_))), "{empty:?}");
        assert_eq!(bed.ask("GET /kv/a").await.status, 401, "the tokens are as before");
        assert_eq!(status(&bed, READER, "GET /kv/a").await, 404);
    }
}

#[tokio::test]
async fn a_prefix_is_compared_with_the_decoded_key() {
    let text = line("slash", "read,write", CART, "/") + &line("private", "read,write", WRITER, "private/");
    let bed = Bed::guarded(Tokens::parse(&text).unwrap());

    for path in ["/kv/private/x", "/kv/%2Fprivate/x"] {
        assert_eq!(status(&bed, CART, &format!("PUT {path}")).await, 403, "{path}");
        assert_eq!(status(&bed, WRITER, &format!("PUT {path}")).await, 200, "{path}");
    }
}

#[tokio::test]
async fn pages_of_other_sites_cannot_start_a_transfer() {
    let bed = Bed::new();
    for route in ["GET /backup", "GET /export"] {
        for (site, expected) in [("cross-site", 403), ("same-site", 403), ("same-origin", 200), ("none", 200)]
        {
            let answer = bed.send(route, &[("sec-fetch-site", site)], "").await;
            assert_eq!(answer.status, expected, "{route} from {site}");
        }
    }
}

#[tokio::test]
async fn a_revoked_token_ends_its_watch_and_leaves_others_open() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let (gone, kept) = (line("gone", "read", READER, ""), line("kept", "read", ADMIN, ""));
    std::fs::write(&file, format!("{gone}{kept}")).unwrap();
    let tokens = Tokens::read(file.path()).unwrap();
    let bed = Bed::guarded(tokens.clone());
    let watch = async |token: &str| {
        let request = Request::get("/changes?since=now")
            .header("accept", "text/event-stream")
            .header("authorization", format!("Bearer {token}"));
        let response = bed.respond(request.body(Body::empty()).unwrap()).await;
        assert_eq!(response.status(), 200);
        response.into_body()
    };
    let (mut gone, mut open) = (watch(READER).await, watch(ADMIN).await);

    std::fs::write(&file, kept).unwrap();
    tokens.reload(file.path()).unwrap();

    let cut = async { while gone.frame().await.is_some_and(|frame| frame.is_ok()) {} };
    tokio::time::timeout(Duration::from_secs(5), cut).await.expect("the watch of the revoked token ends");
    let more = async { while open.frame().await.is_some_and(|frame| frame.is_ok()) {} };
    tokio::time::timeout(Duration::from_millis(100), more).await.expect_err("the other watch stays open");
}

#[tokio::test]
async fn only_the_routes_of_consul_take_a_token_as_a_parameter() {
    let bed = guarded();
    assert_eq!(bed.send(&format!("PUT /v1/kv/a?token={WRITER}"), &[], "1").await.status, 200);
    assert_eq!(bed.send(&format!("PUT /v1/kv/a?token={READER}"), &[], "1").await.status, 403);
    assert_eq!(bed.ask("GET /v1/kv/a?token=other").await.status, 401);
    assert_eq!(bed.ask(&format!("GET /kv/a?token={READER}")).await.status, 401);
}

#[test]
fn a_byte_order_mark_changes_no_token_and_a_long_file_is_not_cut() {
    let (token, line) = new_token("web", "read", "", [7; 32]).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    for text in [format!("\u{FEFF}{line}\r\n"), format!("\u{FEFF}# shop\r{line}\r")] {
        std::fs::write(&file, text).unwrap();
        let grant = Tokens::read(file.path()).unwrap().grant_token(Some(token.as_bytes())).unwrap();
        assert_eq!(grant.name(), Some("web"));
    }
    // Cut at the limit, this line would lose its prefix.
    std::fs::write(&file, format!("{line}{} cart/", " ".repeat(1 << 20))).unwrap();
    assert!(Tokens::read(file.path()).unwrap_err().to_string().contains("limit"));
}

#[tokio::test]
async fn a_collection_needs_the_rights_for_its_key() {
    let bed = guarded();
    for (token, line, expected) in [
        (CART, "GET /collections/other", 403),
        (CART, "POST /collections/other", 403),
        (READER, "POST /collections/cart/x", 403),
        // These pass the check, and are invalid.
        (CART, "GET /collections/cart/x?limit=0", 400),
        (CART, "POST /collections/%2Fcart/x", 400),
    ] {
        assert_eq!(status(&bed, token, line).await, expected, "{line}");
    }
}

#[tokio::test]
async fn another_host_without_tls_is_refused_until_a_setting_allows_it() {
    let bed = guarded();
    let status = async |path: &str, header: &str, value: &str| {
        let request = Request::get(path).header("host", "node1").header(header, value);
        let connection = ConnectionInfo::new(([192, 0, 2, 7], 4000).into());
        bed.router.handle(&mut request.body(Body::empty()).unwrap(), &connection).await.status().as_u16()
    };
    let bearer = format!("Bearer {READER}");
    let with_parameter = format!("/v1/kv/a?token={READER}");
    let ways = [
        ("/kv/a", "authorization", bearer.as_str()),
        ("/collections/a", "authorization", &bearer),
        ("/v1/kv/a", "x-consul-token", READER),
        (&with_parameter, "accept", "*/*"),
    ];
    let problems =
        async || bed.send("GET /status", &[("authorization", &bearer)], "").await.text().to_owned();

    assert_eq!(status("/livez", "accept", "*/*").await, 200);
    assert_eq!(status("/kv/a", "accept", "*/*").await, 403);
    assert_eq!(status("/kv/a", "authorization", "Bearer guess").await, 403);
    assert!(!problems().await.contains("without TLS"), "a stranger cannot change the verdict");
    for (path, header, value) in ways {
        assert_eq!(status(path, header, value).await, 403, "{path}");
    }
    assert!(problems().await.contains("the token reader came from 192.0.2.7 without TLS"));

    bed.state.app.tokens.plain.allow(true);
    for (path, header, value) in ways {
        assert_eq!(status(path, header, value).await, 404, "{path}");
    }
}
