use super::*;

#[test]
fn values_stay_as_they_were_typed() {
    for value in
        [r#"{"x":1}"#, r#"{ "a": "it's ] \" {", "b": [1, 2] }"#, r#"["a"]"#, "#fff", r"C:\dir", r"$'\xFF\''"]
    {
        assert_eq!(split(&format!("put b {value} --ttl 1h")).unwrap(), ["put", "b", value, "--ttl", "1h"]);
    }
}

#[test]
fn quotes_and_comments_work_as_in_sh() {
    let lines = [
        r#"put 'a b' "c \" \n" '' x\ y --type="a b" 'it'\''s'"#,
        "get a # why",
        "# note",
        r#"put b '{"x":1}' [a]b {"#,
    ];
    for line in lines {
        assert_eq!(split(line), shlex::split(line), "{line}");
    }
    assert_eq!(split("put a 'open"), None);
}
