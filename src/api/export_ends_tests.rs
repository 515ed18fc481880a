use super::*;
use crate::api::testbed::{Bed, problem};

proptest::proptest! {
    #![proptest_config(crate::testing::cases::of_property(64))]

    #[test]
    fn only_the_first_and_the_last_line_get_a_mark(pages in proptest::collection::vec(0..3_usize, 1..6)) {
        let mut marker = ExportMarker::default();
        let mut sent = Vec::new();
        for (number, lines) in pages.iter().enumerate() {
            let page = "{\"versions\":[{\"seq\":1}]}\n".repeat(*lines);
            sent.extend(marker.pass(page.into(), number + 1 == pages.len()));
        }

        let lines: Vec<serde_json::Value> =
            serde_json::Deserializer::from_slice(&sent).into_iter().map(Result::unwrap).collect();
        assert_eq!(lines.len(), pages.iter().sum::<usize>());
        for (number, line) in lines.iter().enumerate() {
            assert_eq!(line["versions"][0][BEGINS_EXPORT] == true, number == 0);
            assert_eq!(line["versions"][0][ENDS_EXPORT] == true, number + 1 == lines.len());
        }
    }
}

#[tokio::test]
async fn an_export_without_its_last_line_is_an_error_unless_a_part_is_allowed() {
    let source = Bed::new();
    for key in ["a", "b", "c"] {
        source.put(key, "1").await;
    }
    let whole = source.ask("GET /export").await.text().to_owned();
    let cut: String = whole.split_inclusive('\n').take(2).collect();

    for route in ["POST /import", "POST /restore"] {
        let target = Bed::new();
        for lines in [cut.clone(), cut.clone() + &whole] {
            let answer = target.send(route, &[], lines).await;
            assert_eq!(answer.problem(), problem(400, "bad-body"), "{route}");
            assert!(answer.text().contains("cut off"), "{}", answer.text());
        }
        assert_eq!(target.send(&format!("{route}?partial=true"), &[], cut.clone()).await.status, 200);
        assert_eq!(target.send(route, &[], whole.repeat(2)).await.status, 200);
    }
}
