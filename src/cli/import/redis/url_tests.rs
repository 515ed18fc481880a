use super::*;

#[test]
fn a_url_is_read_or_refused_and_never_shows_its_password() {
    for (text, expected) in [
        ("redis://host", Some("host 6379 : None false")),
        ("valkeys://app:se/sa@me@[::1]:7/3", Some("::1 7 app:se/sa@me Some(3) true")),
        ("REDIS://host/?db=3&password=se%40same&timeout=5", Some("host 6379 :se@same Some(3) false")),
        ("redis://sesame@host/2?db=3", None),
        ("redis://:sesame@host:99999", None),
        ("redis://:se?same@host", None),
        ("redis://host?password=se@same", None),
        ("redis+sentinel://:sesame@host", None),
    ] {
        let read = RedisUrl::parse(text).ok().map(|url| {
            let (user, password) = (url.user.escape_ascii(), url.password.escape_ascii());
            format!("{} {} {user}:{password} {:?} {}", url.host, url.port, url.database, url.has_tls)
        });
        assert_eq!(read.as_deref(), expected, "{text}");
        let shown = without_password(text);
        assert!(is_url(text) && !shown.contains(":se") && !shown.contains("me"), "{shown}");
    }
}
